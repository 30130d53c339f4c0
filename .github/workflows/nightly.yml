name: Nightly

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  random-seeds:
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

  # Compares the plan with network-config-analyzer, which it installs with the runner's Python. It prints each seed.
  network-plan:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6.0.2
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: cargo interop -- --network-only --seed "$SRANDOM"

  # Builds the image with Docker, and installs the chart. The runner has kind, Helm and kubectl.
  deploy-local:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6.0.2
        with:
          persist-credentials: false
      - run: kind create cluster --wait 5m
      - run: cargo deploy-local
      - if: failure()
        run: kubectl describe pods --namespace nsclass-system

  # They are outside the workspace, so no other job compiles them. Only running them needs a nightly compiler.
  fuzz-targets:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6.0.2
        with:
          persist-credentials: false
      - run: cargo check --manifest-path manifests/fuzz/Cargo.toml --bins

  # The commands of the README, with only the compilers and no cache.
  new-user-on-macos:
    runs-on: macos-15
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v6.0.2
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6.4.0
        with:
          go-version: "1.26"
          cache: false
      - run: cargo demo
      - run: cargo test --workspace --no-fail-fast
      - run: cargo e2e --no-fail-fast
