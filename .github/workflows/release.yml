name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  checks:
    uses: ./.github/workflows/ci.yml

  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    needs: checks
    permissions:
      # To create the release.
      contents: write
    steps:
      - uses: actions/checkout@v6.0.2
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      # Both use the same compiled programs, so the image that is tested is the one that is released.
      - run: sudo --preserve-env env "PATH=$PATH" .ci/run smoke --profile dist --compile-twice
      - run: sudo --preserve-env env "PATH=$PATH" cargo dist-files -- --writeback
      # The caches are saved without root.
      - run: sudo chown -R "$USER" target ~/.cache ~/.cargo ~/go
      - run: gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes dist/*
        env:
          GH_TOKEN: ${{ github.token }}
