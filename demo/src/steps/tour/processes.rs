//! The steps of the tour about the processes of the operator.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};

use crate::{
    demo::Demo,
    pair::ensure_leads,
    settings::{LEASE_SECONDS, UNMANAGED},
    shell::Shell,
    stage::Stage,
};

const OUT_OF_SCOPE: &str = r#"nsclass_scope_namespaces{verdict="OutOfScope"}"#;

pub(super) async fn scope(demo: &Demo<'_>, stage: &Stage, shell: &Shell<'_>) -> Result<()> {
    demo.screen.step(
        "A namespace leaves the scope and returns",
        &format!("This operator manages the namespaces without the label {UNMANAGED}."),
    );
    let agreed = async |out: Option<u32>| {
        let probe = async || same_metrics(stage, out).await;
        demo.screen.quietly(demo.check("all processes have the same scope", probe)).await
    };
    let (before, _) = agreed(None).await?;
    shell.show(&format!("kubectl label namespace payments {UNMANAGED}=true")).await?;
    let (_, rows) = agreed(Some(before + 1)).await?;
    demo.screen.command("curl 127.0.0.1:ADMIN_PORT/metrics   # of each process");
    demo.screen.table(&["PROCESS", "NAMESPACES OUT OF SCOPE"], &rows);
    shell.show(&format!("kubectl label namespace payments {UNMANAGED}-")).await?;
    agreed(Some(before)).await?;
    shell.until("payments is ready again", "kubectl wait nscb/payments --for=condition=Ready --timeout=1s").await?;
    demo.screen.tick("the metrics of all replicas agreed each time, and payments is ready again");
    Ok(())
}

/// How many namespaces are out of scope, and a row for each process. Fails unless they agree, also with `out`.
async fn same_metrics(stage: &Stage, out: Option<u32>) -> Result<(u32, Vec<Vec<String>>)> {
    let mut rows = Vec::new();
    let mut digests = BTreeSet::new();
    for process in stage.processes() {
        let (_, metrics) = process.get("/metrics").await?;
        let value = |name: &str| {
            let line = metrics.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
            line.map(str::to_owned).with_context(|| format!("{} has no {name}", process.name))
        };
        rows.push(vec![process.name.to_owned(), value(OUT_OF_SCOPE)?]);
        digests.insert(value("nsclass_scope_digest")?);
    }
    ensure!(digests.len() == 1, "the digests of the scope differ: {digests:?}");
    let found = rows.first().context("there is no process")?[1].parse()?;
    ensure!(rows.iter().all(|row| row[1..] == rows[0][1..]) && out.is_none_or(|out| out == found), "{rows:?}");
    Ok((found, rows))
}

pub(super) async fn takeover(demo: &Demo<'_>, stage: &Stage, shell: &Shell<'_>) -> Result<()> {
    demo.screen.step(
        "The leader is killed",
        &format!("The standby takes over when the lease of {LEASE_SECONDS} s has expired."),
    );
    let pair = stage.pair.get().context("no controllers")?;
    demo.screen.command(&format!("kill -KILL {}", pair.leader().program().pid()));
    pair.kill_leader()?;
    shell.run("kubectl create namespace search").await?;
    shell.show("kubectl label namespace search nsclass.io/name=team-standard").await?;
    demo.screen.quietly(demo.check("the standby leads", async || ensure_leads(pair.leader()).await)).await?;
    shell.check("the standby leads, and has filled the namespace", "kubectl get nscb search", &["True"]).await
}
