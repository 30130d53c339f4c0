//! `cargo deploy-local`: builds the image of this checkout, and installs or upgrades the chart in kind or minikube.
#![expect(clippy::print_stderr, reason = "it reports to the person at the terminal")]

use std::process::{Command, ExitCode};
use std::time::UNIX_EPOCH;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

fn main() -> ExitCode {
    let Err(error) = deploy() else { return ExitCode::SUCCESS };
    eprintln!("error: {error}");
    ExitCode::FAILURE
}

fn deploy() -> Result<(), String> {
    if std::env::args_os().len() > 1 {
        return Err("this command takes no arguments. It installs the checkout in the current context of kubectl, \
            which must be of kind or minikube"
            .to_owned());
    }
    let context =
        output(&["kubectl", "config", "current-context"]).ok_or("kubectl is missing, or has no current context")?;
    let load = loader(&context).ok_or_else(|| {
        format!("the context {context:?} is not a running cluster of kind or minikube; choose one with kubectl config use-context")
    })?;
    // With the same tag, the pods would not restart.
    let tag = format!("dev-{}", UNIX_EPOCH.elapsed().unwrap_or_default().as_millis());
    let image = format!("nsclass:{tag}");
    run(&["docker", "build", "-f", &format!("{ROOT}/deploy/Dockerfile"), "-t", &image, ROOT]).map_err(with_remedy)?;
    run(&[&load[..], &[&image]].concat())?;
    // The current context can change during the build.
    let helm = ["helm", "upgrade", "--install", "nsclass", &format!("{ROOT}/deploy/chart"), "--kube-context", &context];
    let values = format!("--set=image.repository=nsclass,image.tag={tag},image.digest=,image.pullPolicy=IfNotPresent");
    let flags = ["--namespace=nsclass-system", "--create-namespace", "--reset-then-reuse-values", "--wait", &values];
    run(&[&helm[..], &flags].concat())
}

/// Adds to the error of a build what to install, if Docker has no `BuildKit`. That is not checked beforehand, because Docker before
/// version 23 has `BuildKit` without the plugin.
fn with_remedy(error: String) -> String {
    if output(&["docker", "--version"]).is_none() || output(&["docker", "buildx", "version"]).is_some() {
        return error;
    }
    format!(
        "{error}. The image needs BuildKit. Docker 23 and later has it only with the plugin buildx, which is missing: \
        install the package docker-buildx, or docker-buildx-plugin from Docker's own repositories"
    )
}

/// The command that loads an image into the cluster. The name of a context proves nothing, so the tool must know that cluster.
fn loader(context: &str) -> Option<[&str; 5]> {
    if let Some(name) = context.strip_prefix("kind-")
        && output(&["kind", "get", "clusters"]).is_some_and(|clusters| clusters.lines().any(|cluster| cluster == name))
    {
        return Some(["kind", "load", "docker-image", "--name", name]);
    }
    output(&["minikube", "status", "--profile", context])?;
    Some(["minikube", "image", "load", "--profile", context])
}

/// What a command prints, if it succeeds.
fn output(words: &[&str]) -> Option<String> {
    let output = Command::new(words[0]).args(&words[1..]).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

fn run(words: &[&str]) -> Result<(), String> {
    eprintln!("+ {}", words.join(" "));
    let mut command = Command::new(words[0]);
    // Docker's old builder refuses the Dockerfile.
    command.args(&words[1..]).env("DOCKER_BUILDKIT", "1");
    // That variable would send Helm to another server than that of the context.
    command.env_remove("HELM_KUBEAPISERVER");
    let status = command.status().map_err(|error| format!("cannot run {}: {error}", words[0]))?;
    if status.success() { Ok(()) } else { Err(format!("{} failed ({status})", words[0])) }
}
