name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  checks:
    uses: ./.github/workflows/ci.yml

  linux:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    needs: checks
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
      - uses: actions/upload-artifact@v4.6.2
        with:
          name: ${{ matrix.runner }}
          path: dist/

  macos:
    strategy:
      matrix:
        arch: [aarch64, x86_64]
    runs-on: macos-15
    timeout-minutes: 60
    needs: checks
    env:
      ARCH: ${{ matrix.arch }}
    steps:
      - uses: actions/checkout@v6.0.2
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: |
          rustup target add "$ARCH-apple-darwin"
          cargo build --locked --profile dist --target "$ARCH-apple-darwin" --package nsclass-cli --bin nsclass
          mkdir dist
          cp "target/$ARCH-apple-darwin/dist/nsclass" "dist/nsclass-${GITHUB_REF_NAME#v}-macos-$ARCH"
      - uses: actions/upload-artifact@v4.6.2
        with:
          name: macos-${{ matrix.arch }}
          path: dist/

  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    needs: [linux, macos]
    permissions:
      # To create the release.
      contents: write
    steps:
      - uses: actions/download-artifact@v4.3.0
        with:
          path: parts
      # Both Linux jobs have the chart, so the parts are copied one by one.
      - run: |
          mkdir dist
          for part in parts/*; do cp "$part"/nsclass-* dist/; done
          (cd dist && sha256sum nsclass-* >SHA256SUMS)
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes dist/*
        env:
          GH_TOKEN: ${{ github.token }}
