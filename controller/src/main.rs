//! `nsclass-controller`: see `--help`.

use clap::Parser;
use nsclass_controller::{args::CommandLine, run::run};
use nsclass_runtime::run_process;
use tokio_util::sync::CancellationToken;

/// With the allocator of glibc, the controller took a fifth more processor time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    // With huge pages, the allocator needs twice the memory. An error means that the kernel has none.
    #[cfg(target_os = "linux")]
    let _ = rustix::thread::disable_transparent_huge_pages(true);
    // An error means that the process already has a TLS provider.
    let _ = nsclass_certs::tls_provider().install_default();
    let CommandLine { args, role, .. } = CommandLine::parse();
    run_process("nsclass-controller", args, |args, settings| run(role, args, settings, CancellationToken::new()))
}
