name: Random seeds

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6.0.2
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      # Both print their seed.
      - run: PROPTEST_RNG_SEED=$SRANDOM .ci/run long
      - run: cargo soak
