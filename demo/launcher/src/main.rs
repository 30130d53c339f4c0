//! The first program of `cargo demo`. It has no dependencies, so it is compiled within seconds. Before the first demo it says how long the
//! builds take, and Go compiles the control plane while Cargo compiles the operator.

#![allow(clippy::print_stdout, reason = "it reports to the person at the terminal")]

use std::env;
use std::ffi::{OsStr, OsString};
use std::io;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Child, Command, ExitCode, Stdio};

/// Where Go finds the versions of Kubernetes and etcd.
const GO_MODULE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../testkit/control-plane/kubernetes");
/// The packages that take most of the time when `testkit/src/assets/build.rs` builds the control plane. Go caches them for that build.
const PACKAGES: [&str; 3] = [
    "k8s.io/kubernetes/cmd/kube-apiserver/app",
    "k8s.io/kubernetes/cmd/kube-controller-manager/app",
    "go.etcd.io/etcd/server/v3/etcdmain",
];

fn main() -> io::Result<ExitCode> {
    let args: Vec<OsString> = env::args_os().skip(1).collect();
    if !env::current_exe()?.with_file_name("demo").exists() {
        println!("The demo takes less than a minute. Before the first run:");
        println!("  Rust compiles the operator, about five minutes on two cores");
        let go = if needs_control_plane(&args) {
            println!("  Go builds kube-apiserver, kube-controller-manager and etcd, about twelve minutes more");
            println!("  (`cargo demo -- --download` downloads them instead)");
            compile_control_plane().ok()
        } else {
            None
        };
        let programs = ["--bin", "demo", "--bin", "nsclass-controller", "--bin", "nsclass-webhook"];
        let built = cargo().args(["build", "--workspace"]).args(programs).status()?;
        if let Some(go) = go {
            // Go finishes the packages that it is compiling. The demo builds the others, and shows the progress.
            Command::new("sh").args(["-c", "kill -INT $0", &go.id().to_string()]).stderr(Stdio::null()).status()?;
        }
        if !built.success() {
            return Ok(ExitCode::FAILURE);
        }
    }
    Err(cargo().args(["run", "--bin", "demo", "--"]).args(args).exec())
}

/// Whether the demo will build a control plane. A wrong result costs only time.
fn needs_control_plane(args: &[OsString]) -> bool {
    let needs_no_build =
        |arg: &OsString| ["--download", "--kubeconfig"].iter().any(|flag| arg.to_string_lossy().starts_with(flag));
    let cache = env::var_os("XDG_CACHE_HOME").map(PathBuf::from);
    let cache = cache.or_else(|| Some(env::home_dir()?.join(".cache"))).unwrap_or_default();
    env::var_os("KUBEBUILDER_ASSETS").is_none()
        && !args.iter().any(needs_no_build)
        && !cache.join("nsclass/control-plane").exists()
}

fn compile_control_plane() -> io::Result<Child> {
    let mut go = Command::new("go");
    go.arg("build").args(PACKAGES).current_dir(GO_MODULE).envs([
        ("CGO_ENABLED", "0"),
        ("GOWORK", "off"),
        ("GOGC", "400"),
    ]);
    go.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn()
}

/// Cargo, without the environment variables that it has set for this package. Build scripts of other packages would see them, and run again
/// in the next build.
fn cargo() -> Command {
    let mut cargo = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    let is_of_this_package =
        |name: &OsStr| ["CARGO_PKG_", "CARGO_MANIFEST_"].iter().any(|it| name.to_string_lossy().starts_with(it));
    env::vars_os().map(|(name, _)| name).filter(|name| is_of_this_package(name)).for_each(|name| {
        cargo.env_remove(name);
    });
    cargo
}
