name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  tag:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6.0.2
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: cargo dist-files -- check-tag "$GITHUB_REF_NAME"

  checks:
    needs: tag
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
      # For the command-line tool.
      - run: |
          sudo apt-get update
          sudo apt-get install --yes musl-tools
          rustup target add "$(uname -m)-unknown-linux-musl"
      # Both use the same compiled programs, so the image that is tested is the one that is released.
      - run: sudo --preserve-env env "PATH=$PATH" .ci/run smoke --profile dist --compile-twice
      - run: sudo --preserve-env env "PATH=$PATH" cargo dist-files -- --writeback
      # The caches are saved without root.
      - run: sudo chown -R "$USER" target ~/.cache ~/.cargo ~/go
      - uses: actions/upload-artifact@v7.0.1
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
          cargo dist-files -- tool "$ARCH-apple-darwin"
      - uses: actions/upload-artifact@v7.0.1
        with:
          name: macos-${{ matrix.arch }}
          path: dist/

  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    needs: [linux, macos]
    permissions:
      # To create the release, to push to the repository's registry, and to sign as this workflow.
      contents: write
      packages: write
      id-token: write
    steps:
      - uses: actions/checkout@v6.0.2
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - uses: sigstore/cosign-installer@v4.0.0
        with:
          cosign-release: v3.0.4
      - run: go install github.com/anchore/syft/cmd/syft@v1.44.0
      # Both Linux jobs have the chart and checksums, which the last step replaces.
      - uses: actions/download-artifact@v8.0.1
        with:
          path: dist
          merge-multiple: true
      - run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          cargo dist-files -- publish --tag "$GITHUB_REF_NAME" --repository "ghcr.io/$GITHUB_REPOSITORY" --github "$GITHUB_REPOSITORY" \
            --downloads "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/$GITHUB_REF_NAME"
        env:
          GH_TOKEN: ${{ github.token }}
