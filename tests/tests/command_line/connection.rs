//! The flags that choose a cluster, and what each command says when that fails.

use std::net::{Ipv4Addr, TcpListener};

use anyhow::{Result, ensure};
use axum::response::IntoResponse;
use http::StatusCode;
use nsclass_testkit::{GENEROUS, eventually, says};
use serde_json::{Value, json};

use super::{Terminal, WITH_CLUSTER};

#[tokio::test]
async fn c82_every_command_takes_the_flags_of_kubectl() -> Result<()> {
    let terminal = Terminal::open("flags").await?;
    let mut config = terminal.admin.clone();
    config["current-context"] = json!("missing");
    terminal.write("other", config.to_string())?;
    let unused = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    for (name, arguments) in WITH_CLUSTER {
        let line = format!("{name} {arguments} --kubeconfig @/other");
        says(&terminal.nsclass(&line).exits_with(2).await?, &["no context \"missing\"; it has nsclass-tests"])?;

        let (user, mark) = (name.replace(' ', "-"), terminal.cp.audit().mark().await?);
        let output = if *name == "dashboard" { "" } else { "-o json" };
        let line = format!(
            "--context nsclass-tests {line} --as {user} --as-group system:masters --request-timeout 2m {output}"
        );
        let program = terminal.nsclass(&line).env("HTTPS_PROXY", unused.local_addr()?.to_string()).start().await?;
        if !output.is_empty() && program.wait(GENEROUS).await?.code() != Some(2) {
            ensure!(serde_json::from_str::<Value>(&program.stdout()?).is_ok(), "{name}: {}", program.stdout()?);
        }
        ensure!(!program.stderr()?.contains("--help"), "{name}: {}", program.stderr()?);
        eventually(format!("{name} acts as another user"), async || {
            let requests = terminal.cp.audit().since(mark).await?.by_user(&user);
            ensure!(!requests.is_empty() && requests.forbidden().is_empty(), "{requests} {}", program.stderr()?);
            Ok(())
        })
        .await?;
    }
    Ok(())
}

#[tokio::test]
async fn c85_every_command_names_the_server_the_user_and_the_remedy() -> Result<()> {
    let terminal = Terminal::open("errors").await?;
    let silent = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let mut cases = vec![
        (terminal.cp.url().to_owned(), "0", "log in again"),
        (format!("https://{}", silent.local_addr()?), "100ms", "no answer within 100ms"),
    ];
    for (code, words) in [(403, "ask a cluster admin"), (404, "the right cluster"), (502, "HTTP status 502")] {
        let answer = (StatusCode::from_u16(code)?, "<html>a page</html>");
        cases.push((
            crate::helpers::front::start(terminal.cp.admin(), move |_| Some(answer.into_response())).await?,
            "0",
            words,
        ));
    }
    for (server, timeout, words) in cases {
        terminal.kubeconfig(&json!({ "server": server }), Some(json!({ "token": "expired" })))?;
        for (name, arguments) in WITH_CLUSTER {
            let line = format!("{name} {arguments} --kubeconfig @/changed --request-timeout {timeout}");
            let said = terminal.nsclass(&line).exits_with(2).await?;
            says(&said, &[words, &format!("Server: {server} "), "User:   nsclass-tests", "Remedy: "])?;
            ensure!(!said.contains(['{', '<']), "{said}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn c85_what_is_unknown_or_forbidden_is_not_a_success() -> Result<()> {
    let terminal = Terminal::open("unknown").await?;
    // These need only what every user may read.
    let is_open = |name: &str| ["folder", "import", "dashboard"].iter().any(|word| name.starts_with(word));
    for (name, arguments) in WITH_CLUSTER.iter().filter(|(name, _)| !is_open(name)) {
        let code = if ["check", "explain", "smoke"].contains(name) { 1 } else { 2 };
        let said = terminal.nsclass(&format!("{name} {arguments} --as stranger")).exits_with(code).await?;
        ensure!(said.contains("stranger") && !said.contains("Some("), "{said}");
    }
    for line in ["explain none", "rollout status none", "rollout history none", "rollout undo none"] {
        says(&terminal.nsclass(line).exits_with(2).await?, &["\"none\" not found\n", "check the name"])?;
    }
    Ok(())
}

#[tokio::test]
async fn c85_a_closed_pipe_ends_quietly() -> Result<()> {
    let (_, closed) = std::io::pipe()?;
    let mut nsclass = std::process::Command::new(nsclass_testkit::program::path("nsclass".to_owned()).await?);
    let output = nsclass.args(["completions", "bash"]).stdout(closed).output()?;
    ensure!(output.status.success() && output.stderr.is_empty(), "{output:?}");
    Ok(())
}
