name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6.0.2
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: .ci/run lint

  test:
    runs-on: ubuntu-24.04
    # For the first run on two cores. The caches are saved only after a success.
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6.0.2
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      # Both tiers.
      - run: .ci/run test

  smoke:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6.0.2
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      # A node needs root.
      - run: sudo --preserve-env env "PATH=$PATH" .ci/run smoke
      # The caches are saved without root.
      - run: sudo chown -R "$USER" target ~/.cache ~/.cargo ~/go

  oldest-kubernetes:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6.0.2
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - name: Get the newest patch of the oldest Kubernetes that the chart accepts
        run: |
          minor=$(sed -n 's/^kubeVersion: ">=\([0-9]*\.[0-9]*\).*/\1/p' deploy/chart/Chart.yaml)
          version=$(curl --fail --silent --show-error --location "https://dl.k8s.io/release/stable-$minor.txt")
          assets=$RUNNER_TEMP/assets
          go build -C testkit/control-plane/kubernetes -o "$assets/etcd" go.etcd.io/etcd/server/v3
          for program in kube-apiserver kube-controller-manager; do
            url=https://dl.k8s.io/release/$version/bin/linux/amd64/$program
            curl --fail --silent --show-error --location --output "$assets/$program" "$url"
            echo "$(curl --fail --silent --show-error --location "$url.sha256")  $assets/$program" | sha256sum --check
            chmod +x "$assets/$program"
          done
          echo "KUBEBUILDER_ASSETS=$assets" >>"$GITHUB_ENV"
      - run: cargo demo

  oldest-rust:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6.0.2
        with:
          persist-credentials: false
      - name: Build with the rust-version of Cargo.toml
        run: |
          version=$(sed -n 's/^rust-version = "\(.*\)"/\1/p' Cargo.toml)
          rustup toolchain install "$version" --profile minimal
          cargo "+$version" build --workspace --locked --bins

  macos:
    runs-on: macos-15
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6.0.2
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: .ci/run quick
