//! The `nsclass` command.

fn main() -> std::process::ExitCode {
    nsclass_cli::run_as_called()
}
