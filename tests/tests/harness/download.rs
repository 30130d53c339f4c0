//! `cargo demo -- --download` with a server on loopback.

use std::ffi::OsString;
use std::fs::{self, File, Permissions};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;
use std::process::Command;
use std::time::Instant;
use std::{env, thread};

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{GENEROUS, Program, assets, eventually};
use tempfile::TempDir;

const GO_MOD: &str = include_str!("../../../testkit/control-plane/kubernetes/go.mod");
const ARCH: &str = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };

/// A machine with an empty cache, a `go` that always fails, and a server for releases.
struct Machine {
    dir: TempDir,
    server: TcpListener,
}

impl Machine {
    fn new() -> Result<Self> {
        let dir = tempfile::tempdir()?;
        fs::write(dir.path().join("go"), "#!/bin/sh\nexit 1\n")?;
        fs::set_permissions(dir.path().join("go"), Permissions::from_mode(0o755))?;
        Ok(Self { dir, server: TcpListener::bind((Ipv4Addr::LOCALHOST, 0))? })
    }

    /// Puts a file into a directory of the server, and returns its checksum.
    fn publish(&self, directory: &str, file: &Path) -> Result<String> {
        let directory = self.dir.path().join(directory);
        fs::create_dir_all(&directory)?;
        symlink(file, directory.join(file.file_name().context("no name")?))?;
        let output = Command::new("sha256sum").arg(file).output()?;
        Ok(String::from_utf8(output.stdout)?.split(' ').next().context("no checksum")?.to_owned())
    }

    /// Publishes a program of Kubernetes with `checksum`, or with the correct one.
    fn publish_kubernetes(&self, program: &Path, checksum: Option<&str>) -> Result<()> {
        let directory = format!("kubernetes/{}/bin/linux/{ARCH}", version_of("k8s.io/kubernetes")?);
        let correct = self.publish(&directory, program)?;
        let name = program.file_name().context("no name")?.display();
        Ok(fs::write(self.dir.path().join(format!("{directory}/{name}.sha256")), checksum.unwrap_or(&correct))?)
    }

    /// Serves the files, but at most the first `limit` bytes of each.
    fn serve(&self, limit: u64) -> Result<()> {
        let (server, dir) = (self.server.try_clone()?, self.dir.path().to_owned());
        thread::spawn(move || server.incoming().try_for_each(|client| respond(&client?, &dir, limit)));
        Ok(())
    }

    async fn demo(&self) -> Result<Program> {
        let path = env::var_os("PATH").unwrap_or_default();
        // With its empty cache, the demo would download curl too if that is not installed.
        let first = [self.dir.path().to_owned(), assets::find_debian(&assets::CURL)?];
        let path = env::join_paths(first.into_iter().chain(env::split_paths(&path)))?;
        let server = format!("http://{}", self.server.local_addr()?);
        let demo = Program::named("demo").arg("--download").env("PATH", path).env("NO_PROXY", "127.0.0.1");
        let demo = demo.env("KUBEBUILDER_ASSETS", "").env("XDG_CACHE_HOME", self.dir.path().join("cache"));
        let demo = demo.env("KUBERNETES_RELEASES", format!("{server}/kubernetes"));
        demo.env("ETCD_RELEASES", format!("{server}/etcd")).start().await
    }

    /// Runs the demo, which must fail and leave no programs in the cache. Returns its error message.
    async fn failure(&self) -> Result<String> {
        let demo = self.demo().await?;
        let status = demo.wait(GENEROUS).await?;
        let error = demo.stderr()?;
        ensure!(status.code() == Some(1) && error.contains("leave out --download"), "{status}: {error}");
        ensure!(self.cached()? == ["kubernetes.lock"], "{:?}", self.cached()?);
        Ok(error)
    }

    /// Interrupts the demo, which must leave no programs in the cache.
    async fn interrupt(&self, demo: &Program) -> Result<()> {
        let status = demo.terminate().await?;
        ensure!(status.code() == Some(130), "{status}");
        eventually("the partial download is removed", async || {
            ensure!(self.cached()? == ["kubernetes.lock"], "{:?}", self.cached()?);
            Ok(())
        })
        .await
    }

    /// The names of the files in the cache.
    fn cached(&self) -> io::Result<Vec<OsString>> {
        self.dir.path().join("cache/nsclass/control-plane").read_dir()?.map(|entry| Ok(entry?.file_name())).collect()
    }
}

fn respond(mut client: &TcpStream, dir: &Path, limit: u64) -> io::Result<()> {
    let mut request =
        BufReader::new(client).lines().take_while(|line| line.as_ref().is_ok_and(|line| !line.is_empty()));
    let path = request.next().unwrap_or_else(|| Ok(String::new()))?;
    request.for_each(drop);
    let path = path.split(' ').nth(1).unwrap_or_default().trim_start_matches('/');
    let Ok(file) = File::open(dir.join(path)) else {
        return client.write_all(b"HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
    };
    let size = file.metadata()?.len();
    write!(client, "HTTP/1.1 200 OK\r\nContent-Length: {size}\r\nConnection: close\r\n\r\n")?;
    io::copy(&mut file.take(limit), &mut client).map(drop)
}

fn version_of(module: &str) -> Result<&'static str> {
    let version = |line: &'static str| line.trim().strip_prefix(module)?.trim().split(' ').next();
    GO_MOD.lines().filter_map(version).find(|version| version.starts_with('v')).context("no version")
}

#[tokio::test]
async fn the_demo_runs_on_a_downloaded_control_plane_without_go() -> Result<()> {
    let machine = Machine::new()?;
    let programs = tokio::task::spawn_blocking(|| assets::find(&assets::CONTROL_PLANE)).await??;
    machine.publish_kubernetes(&programs.join("kube-apiserver"), None)?;
    machine.publish_kubernetes(&programs.join("kube-controller-manager"), None)?;
    let version = version_of("go.etcd.io/etcd/server/v3")?;
    let name = format!("etcd-{version}-linux-{ARCH}");
    let archive = machine.dir.path().join(format!("{name}.tar.gz"));
    let rename = format!("--transform=s,^,{name}/,");
    let mut tar = Command::new("tar");
    tar.args(["--use-compress-program=gzip --fast", &rename, "-cf"]).arg(&archive);
    let packed = tar.arg("-C").arg(programs).arg("etcd").status()?;
    ensure!(packed.success(), "{packed}");
    let checksum = machine.publish(&format!("etcd/{version}"), &archive)?;
    let sums = format!("00  {name}.zip\n{checksum}  {name}.tar.gz\n");
    fs::write(machine.dir.path().join(format!("etcd/{version}/SHA256SUMS")), sums)?;
    machine.serve(u64::MAX)?;
    let demo = machine.demo().await?;
    demo.eventually("the API server runs", async || {
        let out = demo.stdout()?;
        ensure!(out.contains("✓ the API server runs Kubernetes"), "{out}");
        Ok(())
    })
    .await?;
    demo.terminate().await?;
    Ok(())
}

#[tokio::test]
async fn the_error_for_a_missing_release_has_its_address() -> Result<()> {
    let machine = Machine::new()?;
    machine.serve(u64::MAX)?;
    let error = machine.failure().await?;
    ensure!(error.contains("/kube-apiserver.sha256") && error.contains("404"), "{error}");
    Ok(())
}

#[tokio::test]
async fn a_wrong_checksum_is_an_error() -> Result<()> {
    let machine = Machine::new()?;
    let program = machine.dir.path().join("kube-apiserver");
    fs::write(&program, "something else")?;
    machine.publish_kubernetes(&program, Some("1234"))?;
    machine.serve(u64::MAX)?;
    let error = machine.failure().await?;
    ensure!(error.contains("wrong checksum of ") && error.contains("expected 1234"), "{error}");
    Ok(())
}

#[tokio::test]
async fn an_incomplete_download_is_an_error_and_leaves_no_files() -> Result<()> {
    let machine = Machine::new()?;
    let program = machine.dir.path().join("kube-apiserver");
    fs::write(&program, [0; 2000])?;
    machine.publish_kubernetes(&program, None)?;
    machine.serve(1000)?;
    let error = machine.failure().await?;
    ensure!(error.contains("/kube-apiserver") && error.contains("1000 bytes"), "{error}");
    Ok(())
}

#[tokio::test]
async fn an_interrupted_download_ends_at_once_and_leaves_no_files() -> Result<()> {
    // Without `serve`, the server never responds.
    let machine = Machine::new()?;
    let demo = machine.demo().await?;
    machine.server.set_nonblocking(true)?;
    let _connection = demo.eventually("the download has begun", async || Ok(machine.server.accept()?)).await?;
    machine.interrupt(&demo).await
}

#[tokio::test]
async fn a_directory_is_removed_however_soon_after_its_creation_the_interrupt_comes() -> Result<()> {
    for _ in 0..10 {
        let machine = Machine::new()?;
        let demo = machine.demo().await?;
        let deadline = Instant::now() + GENEROUS;
        // `eventually` would pause, and miss the first moment.
        while !machine.cached().is_ok_and(|files| files.len() == 2) {
            demo.ensure_running()?;
            ensure!(Instant::now() < deadline, "the demo creates no directory");
        }
        machine.interrupt(&demo).await?;
    }
    Ok(())
}
