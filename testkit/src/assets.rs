//! The programs of the control plane: found on the machine, built with Go, or downloaded.
//!
//! Searched in this order: the directory in `KUBEBUILDER_ASSETS`, the user's cache directory, and a build from the Go modules under
//! `testkit/control-plane` into that cache. If all fail, the error says what to install; tests are never skipped. [`download`] does the same,
//! but downloads official releases instead of building.

mod build;
mod cache;
mod conda;
mod debian;
mod download;
mod machine;
mod module;

use std::path::{Path, PathBuf};
use std::thread;

use anyhow::{Result, anyhow};

pub(crate) use cache::cache_dir;
pub(crate) use conda::find_gitea;
pub use conda::{COSIGN, CondaProgram, KYVERNO, SYFT, find_conda};
pub(crate) use debian::{BROWSER, find_installed, find_nss_wrapper, install};
pub use debian::{CURL, PROMETHEUS, PS, Package, REGISTRY, SSH, SSHD, find_debian};
use machine::{Machine, Source};

/// Where Go modules are listed, relative to this crate.
const MODULES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/control-plane");

/// A program, the Go package that it is built from, and the Go module that gives it its version.
#[derive(Debug)]
struct Tool {
    program: &'static str,
    package: &'static str,
    module: &'static str,
}

/// Programs from one Go module, which are found and built together.
#[derive(Debug)]
pub struct Set {
    /// Directory under [`MODULES`].
    module: &'static str,
    tools: &'static [Tool],
    /// How long the first build takes on two cores; shown while it runs.
    first_build: &'static str,
    /// Whether a directory in `KUBEBUILDER_ASSETS` is expected to hold these programs.
    in_assets: bool,
    /// Flags for the linker, from the version of the first tool.
    ldflags: fn(&str) -> String,
}

/// kube-apiserver, kube-controller-manager and etcd.
pub static CONTROL_PLANE: Set = Set {
    module: "kubernetes",
    tools: &[
        Tool {
            program: "kube-apiserver",
            package: "k8s.io/kubernetes/cmd/kube-apiserver",
            module: "k8s.io/kubernetes",
        },
        Tool {
            program: "kube-controller-manager",
            package: "k8s.io/kubernetes/cmd/kube-controller-manager",
            module: "k8s.io/kubernetes",
        },
        Tool { program: "etcd", package: "go.etcd.io/etcd/server/v3", module: "go.etcd.io/etcd/server/v3" },
    ],
    first_build: "about ten minutes on two cores",
    in_assets: true,
    ldflags: module::component_base_version,
};

/// kubelet, kube-proxy and kube-scheduler, which a node needs besides [`CONTROL_PLANE`], and kubectl.
pub static NODE: Set = Set {
    module: "kubernetes",
    tools: &[
        Tool { program: "kubelet", package: "k8s.io/kubernetes/cmd/kubelet", module: "k8s.io/kubernetes" },
        Tool { program: "kube-proxy", package: "k8s.io/kubernetes/cmd/kube-proxy", module: "k8s.io/kubernetes" },
        Tool {
            program: "kube-scheduler",
            package: "k8s.io/kubernetes/cmd/kube-scheduler",
            module: "k8s.io/kubernetes",
        },
        Tool { program: "kubectl", package: "k8s.io/kubernetes/cmd/kubectl", module: "k8s.io/kubernetes" },
    ],
    first_build: "a minute once the control plane is built",
    in_assets: false,
    ldflags: module::component_base_version,
};

/// kustomize, which the folder engine is compared with.
pub static KUSTOMIZE: Set = Set {
    module: "kustomize",
    tools: &[Tool {
        program: "kustomize",
        package: "sigs.k8s.io/kustomize/kustomize/v5",
        module: "sigs.k8s.io/kustomize/kustomize/v5",
    }],
    first_build: "half a minute",
    in_assets: false,
    ldflags: |_| String::new(),
};

/// Helm, which renders and installs the chart.
pub static HELM: Set = Set {
    module: "helm",
    tools: &[Tool { program: "helm", package: "helm.sh/helm/v4/cmd/helm", module: "helm.sh/helm/v4" }],
    first_build: "about three minutes",
    in_assets: false,
    ldflags: |version| format!("-X helm.sh/helm/v4/internal/version.version={version}"),
};

/// actionlint, which checks the workflows of the code host.
pub static ACTIONLINT: Set = Set {
    module: "actionlint",
    tools: &[Tool {
        program: "actionlint",
        package: "github.com/rhysd/actionlint/cmd/actionlint",
        module: "github.com/rhysd/actionlint",
    }],
    first_build: "half a minute",
    in_assets: false,
    ldflags: |_| String::new(),
};

/// sops, which encrypts Secrets for Git, and age-keygen, which makes its keys.
pub static SOPS: Set = Set {
    module: "sops",
    tools: &[
        Tool { program: "sops", package: "github.com/getsops/sops/v3/cmd/sops", module: "github.com/getsops/sops/v3" },
        Tool { program: "age-keygen", package: "filippo.io/age/cmd/age-keygen", module: "filippo.io/age" },
    ],
    first_build: "about two minutes",
    in_assets: false,
    ldflags: |_| String::new(),
};

/// The controllers of Flux that apply a folder from Git.
pub static FLUX: Set = Set {
    module: "flux",
    tools: &[
        Tool {
            program: "source-controller",
            package: "github.com/fluxcd/source-controller",
            module: "github.com/fluxcd/source-controller",
        },
        Tool {
            program: "kustomize-controller",
            package: "github.com/fluxcd/kustomize-controller",
            module: "github.com/fluxcd/kustomize-controller",
        },
    ],
    first_build: "five to ten minutes on two cores",
    in_assets: false,
    ldflags: |_| String::new(),
};

impl Set {
    /// The programs that are missing in `dir`.
    fn missing_in(&self, dir: &Path) -> Vec<&'static str> {
        self.tools.iter().map(|tool| tool.program).filter(|program| !dir.join(program).is_file()).collect()
    }
}

/// The directory with every program of `set`; blocks while they are built.
///
/// # Errors
/// If a program is missing in the directory in `KUBEBUILDER_ASSETS`, if there is neither a cached build nor Go, or if the build fails.
pub fn find(set: &Set) -> Result<PathBuf> {
    Machine::this(Source::Go("go".into()))?.find(set)
}

/// As [`find`], but downloads the official releases instead of building with Go. Only for [`CONTROL_PLANE`] and [`NODE`].
///
/// # Errors
/// If a program is missing in the directory in `KUBEBUILDER_ASSETS`, if a download fails, or if a checksum does not match.
pub fn download(set: &Set) -> Result<PathBuf> {
    Machine::this(Source::Releases)?.find(set)
}

/// Puts every program that the tests need into the cache; blocks meanwhile. Otherwise the first test that needs one does that.
///
/// # Errors
/// As [`find`] and [`find_debian`].
pub fn find_all() -> Result<()> {
    // Downloading and unpacking leave most of the processor to Go.
    let packages = thread::spawn(|| {
        crate::browser::programs()?;
        [&CURL, &PROMETHEUS, &PS, &SSH, &SSHD].into_iter().try_for_each(|package| find_debian(package).map(drop))
    });
    for set in [&CONTROL_PLANE, &NODE, &HELM, &KUSTOMIZE, &SOPS, &ACTIONLINT] {
        find(set)?;
    }
    packages.join().map_err(|_| anyhow!("unpacking the Debian packages panicked"))?
}

/// The path of `sops`. `age-keygen` is beside it.
///
/// # Errors
/// As [`find`].
pub fn find_sops() -> Result<PathBuf> {
    Ok(find(&SOPS)?.join("sops"))
}
