# The operator's image: nsclass-controller, nsclass-webhook and nsclass, linked statically, and nothing else: no shell, no library, no
# user but the number it runs as. It needs BuildKit, podman or buildah, because Docker's old builder refuses `--mount`. `--platform` is
# that of the nodes. From the root of the repository:
#
#   DOCKER_BUILDKIT=1 docker build --platform linux/amd64 -f deploy/Dockerfile -t nsclass .
#   docker buildx build --platform linux/amd64,linux/arm64 -f deploy/Dockerfile -t nsclass .   # each built where it runs, or emulated
#
# Write-back needs other programs too. The target `writeback` has git, ssh, CA roots, sops and kustomize, on Debian:
#
#   DOCKER_BUILDKIT=1 docker build --platform linux/amd64 -f deploy/Dockerfile --target writeback -t nsclass:writeback .
#
# The same source, builder and SOURCE_DATE_EPOCH give the same files: paths of the build are mapped away, dates are fixed. For the same
# digest fix the dates of the image's own record too: `buildah build --timestamp N`, or `docker buildx build
# --output type=image,rewrite-timestamp=true` with SOURCE_DATE_EPOCH set. `cargo smoke` builds this very file, with a builder made
# of the machine's own Rust, because it may pull nothing.

# What compiles: Rust and a C compiler with the static C library, for whichever architecture it is.
ARG BUILDER
# What it is put on: nothing, or a base that your house asks for.
ARG BASE=scratch
# For the target `writeback`: what compiles sops and kustomize, and its base.
ARG GO_BUILDER
ARG WRITEBACK_BASE

# The defaults are stages, because Dependabot updates only images that a FROM line names. A stage that is not used is not pulled.
# Do not move their names into the ARG lines: buildah 1.28 would then skip these stages, and look for images of those names.
FROM docker.io/library/rust:1.95.0-bookworm AS default-builder
FROM docker.io/library/golang:1.26-bookworm AS default-go-builder
FROM docker.io/library/debian:bookworm-slim AS default-writeback-base

FROM ${BUILDER:-default-builder} AS build
WORKDIR /src
COPY . .
# Seconds since 1970 that every file is dated with.
ARG SOURCE_DATE_EPOCH=0
# A profile of Cargo.toml: `dist` for a release, or `smoke`, which is not optimised and compiles much faster.
ARG PROFILE=dist
# Where the builder's Cargo keeps its downloads: `registry` in its CARGO_HOME.
ARG CARGO_DOWNLOADS=/usr/local/cargo/registry
# With `--target` the flags hold for what is put into the image and not for build scripts and macros, which cannot be static. These
# programs are only for the image: elsewhere, their glibc would load the plug-ins that nsswitch.conf names, and can crash.
# The caches keep the downloaded and the compiled dependencies. Our own crates are compiled each time, because Cargo knows files only by
# their dates.
# RUSTUP_TOOLCHAIN selects the Rust of rust-toolchain.toml without its components, or each build would download clippy and rustfmt.
ARG TARGETARCH
RUN --mount=type=cache,id=nsclass-downloads-${TARGETARCH},target=${CARGO_DOWNLOADS},sharing=locked \
    --mount=type=cache,id=nsclass-${TARGETARCH},target=/src/target,sharing=locked \
    set -eu; \
    [ -n "${CARGO_TARGET_DIR:-}" ] || touch ./*/src/lib.rs ./*/*/src/lib.rs; \
    export RUSTUP_TOOLCHAIN="$(sed -n 's/^channel = "\(.*\)".*/\1/p' rust-toolchain.toml)"; \
    host=$(rustc -vV | sed -n 's/^host: //p'); \
    cargo_home=${CARGO_HOME:-$HOME/.cargo}; \
    export CARGO_INCREMENTAL=0 CFLAGS="-ffile-prefix-map=$cargo_home=/cargo -ffile-prefix-map=/src=/nsclass"; \
    export RUSTFLAGS="-C target-feature=+crt-static --remap-path-prefix=$cargo_home=/cargo --remap-path-prefix=/src=/nsclass"; \
    cargo build --profile "$PROFILE" --locked --target "$host" --package nsclass-controller --package nsclass-webhook --package nsclass-cli \
        --bin nsclass-controller --bin nsclass-webhook --bin nsclass; \
    mkdir /out; \
    for program in nsclass-controller nsclass-webhook nsclass; do \
        cp "${CARGO_TARGET_DIR:-target}/$host/$PROFILE/$program" /out/; \
    done; \
    chmod 0755 /out/*; \
    touch -d "@$SOURCE_DATE_EPOCH" /out/*

# The versions and checksums are those that the tests run with.
FROM ${GO_BUILDER:-default-go-builder} AS tools
COPY testkit/control-plane/ /src/
RUN set -eu; \
    export CGO_ENABLED=0 GOFLAGS=-gcflags=all=-dwarf=false; \
    go build -C /src/sops -ldflags='-s -w' -o /out/sops github.com/getsops/sops/v3/cmd/sops; \
    go build -C /src/kustomize -ldflags='-s -w' -o /out/kustomize sigs.k8s.io/kustomize/kustomize/v5

FROM ${WRITEBACK_BASE:-default-writeback-base} AS writeback-base
# Set it to nothing for a base that has these already. With nss_wrapper, ssh runs under a UID that /etc/passwd lacks.
ARG PACKAGES="ca-certificates git libnss-wrapper openssh-client"
RUN set -eu; \
    if [ -n "${PACKAGES:-}" ]; then \
        apt-get update; \
        DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends $PACKAGES; \
        rm -rf /var/lib/apt/lists/*; \
    fi

FROM writeback-base AS writeback
COPY --from=tools /out/ /usr/local/bin/
COPY --from=build /out/ /
USER 65532:65532
CMD ["/nsclass", "--help"]

# The last stage is the default.
FROM ${BASE}
COPY --from=build /out/ /
# A number: Kubernetes cannot tell of a name whether it is root.
USER 65532:65532
CMD ["/nsclass", "--help"]
