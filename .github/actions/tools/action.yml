name: Tools
description: Sets up Go and the caches. Rust comes from rust-toolchain.toml.

runs:
  using: composite
  steps:
    - uses: actions/setup-go@v6.4.0
      with:
        go-version: "1.26"
        cache-dependency-path: testkit/control-plane/*/go.sum
    - uses: Swatinem/rust-cache@v2.9.1
    - uses: actions/cache@v5.0.1
      with:
        path: ~/.cache/nsclass
        key: programs-${{ runner.os }}-${{ runner.arch }}-${{ github.job }}-${{ hashFiles('testkit/control-plane/*/go.sum', 'testkit/control-plane/checksums.txt') }}
    # The test of a full disk mounts one in a user namespace.
    - if: runner.os == 'Linux'
      run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      shell: bash
