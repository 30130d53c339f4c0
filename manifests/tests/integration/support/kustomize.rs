//! Finds the real kustomize, or builds it from its Go module, once per test process.

use std::env;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

use serde_json::Value;

const MODULE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../testkit/control-plane/kustomize");
const PACKAGE: &str = "sigs.k8s.io/kustomize/kustomize/v5";

/// The binary. Fails the test if it is not installed and cannot be built.
pub fn find() -> &'static Path {
    static FOUND: OnceLock<PathBuf> = OnceLock::new();
    FOUND.get_or_init(look)
}

/// Tries the variable `KUSTOMIZE`, then the cache of the test control plane, and then builds it into that cache.
fn look() -> PathBuf {
    if let Some(path) = env::var_os("KUSTOMIZE") {
        let path = PathBuf::from(path);
        assert!(path.is_file(), "KUSTOMIZE={} is no file", path.display());
        return path;
    }
    let go_mod = fs::read_to_string(Path::new(MODULE).join("go.mod")).unwrap();
    let version = go_mod.lines().find_map(|line| line.trim().strip_prefix(PACKAGE)?.strip_prefix(' ')).unwrap();
    let version = version.split_whitespace().next().unwrap();
    let home = || env::var_os("HOME").map(|home| PathBuf::from(home).join(".cache"));
    let cache = env::var_os("XDG_CACHE_HOME").map(PathBuf::from).or_else(home).unwrap().join("nsclass/control-plane");
    let directory = cache.join(format!("kustomize-{version}-{}-{}", env::consts::OS, env::consts::ARCH));
    let binary = directory.join("kustomize");
    if binary.is_file() {
        return binary;
    }
    fs::create_dir_all(&directory).unwrap();
    let lock = File::create(cache.join("kustomize.lock")).unwrap();
    lock.lock().unwrap();
    if !binary.is_file() {
        build(&binary);
    }
    binary
}

fn build(binary: &Path) {
    let unfinished = binary.with_extension("unfinished");
    let go = Command::new("go")
        .args(["build", "-o"])
        .arg(&unfinished)
        .arg(PACKAGE)
        .env("CGO_ENABLED", "0")
        .current_dir(MODULE)
        .output();
    let output = go.expect("kustomize is missing: install Go, which builds it, or set KUSTOMIZE to its path");
    assert!(output.status.success(), "kustomize does not build: {}", String::from_utf8_lossy(&output.stderr));
    fs::rename(unfinished, binary).unwrap();
}

/// Runs `kustomize build` on a directory. Returns its documents or its error.
pub fn build_directory(kustomize: &Path, directory: &Path) -> Result<Vec<Value>, String> {
    let output = Command::new(kustomize).arg("build").arg(directory).output().unwrap();
    if !output.status.success() {
        return Err(String::from_utf8_lossy(&output.stderr).into_owned());
    }
    Ok(documents(&String::from_utf8(output.stdout).unwrap()))
}

/// The documents of kustomize's output.
pub fn documents(text: &str) -> Vec<Value> {
    let file = nsclass_manifests::yaml::parse(text.as_bytes()).unwrap();
    let documents = file.documents.iter().filter(|document| !document.is_empty());
    documents.map(|document| document.to_value(nsclass_manifests::yaml::Reader::Kubernetes).unwrap()).collect()
}
