//! Restarts the controller without changes: counts its requests, and measures how soon it is ready.

use std::time::Duration;

use anyhow::{Result, ensure};
use nsclass_testkit::OPERATOR_NAMESPACE;
use serde_json::Value;

use crate::{Args, class::Revision, cost::cpu_seconds, figure, fleet::Fleet};

/// Only what needs the most memory: all namespaces get the class at once, follow an edit, and are listed after a restart.
pub(crate) async fn memory(args: &Args) -> Result<()> {
    let mut fleet = Fleet::begin(args, None).await?;
    let generation = fleet.revise(1, Value::Null).await?;
    fleet.namespaces("all", args.namespaces, true).await?;
    fleet.rest().await?;
    fleet.open("all", args.namespaces)?;
    fleet.settled(generation).await?;
    fleet.settled(fleet.revise(Revision { all: 1, one: 1 }, Value::Null).await?).await?;
    measure(&mut fleet, args.rest_seconds).await
}

pub(crate) async fn measure(fleet: &mut Fleet, rest_seconds: u64) -> Result<()> {
    // Bindings of the last change may still wait to be written, and would count as writes of the restart.
    fleet.rest().await?;
    // Class status is written at most every five seconds.
    tokio::time::sleep(Duration::from_secs(7)).await;
    let mark = fleet.cp.audit().mark().await?;
    fleet.stop().await?;
    let ready = fleet.start().await?;
    let pid = fleet.pid()?;
    fleet.rest().await?;
    let cpu = cpu_seconds(pid)?;
    tokio::time::sleep(Duration::from_secs(rest_seconds)).await;
    let cpu_at_rest = cpu_seconds(pid)? - cpu;
    fleet.operator()?.program().ensure_running()?;
    let requests = fleet.cp.audit().since(mark).await?.by_agent("nsclass-controller");
    let writes = requests.writes().filter(|r| !r.resource.starts_with("leases."));
    // Lists in the operator's own namespace belong to certificates, which may use the same kinds.
    let lists = requests.verb("list").filter(|r| r.namespace != OPERATOR_NAMESPACE);
    // Lists are paginated; only the first page counts. Single objects are listed by their name, and installations by their label.
    let others = ["continue=", "fieldSelector=metadata.name", "installation."];
    // A list of one object only asks for the time of the cluster.
    let is_probe = |uri: &str| uri.split(['?', '&']).any(|pair| pair == "limit=1");
    let of_kinds = lists.filter(|r| !others.iter().any(|part| r.uri.contains(part)) && !is_probe(&r.uri));
    let kinds = of_kinds.count_by(|r| r.resource.clone());
    eprintln!(
        "over a restart: ready after {:.1} s, all passes took {cpu:.1} s of processor time; {} writes, lists by kind: {kinds:?}",
        ready.as_secs_f64(),
        writes.len()
    );
    fleet.note_memory()?;
    fleet.memory_figures();
    eprintln!("processor time in {rest_seconds} s without changes: {cpu_at_rest:.2} s");
    ensure!(writes.is_empty(), "a restart writes: {:?}", writes.count_by(|r| format!("{} {}", r.verb, r.resource)));
    // A new leader also lists the metadata of classes, to notice a restore of etcd.
    let expected = |kind: &str| 1 + usize::from(kind.starts_with("namespaceclasses."));
    ensure!(kinds.iter().all(|(kind, lists)| *lists == expected(kind)), "a kind is listed too often: {kinds:?}");
    figure("restart_writes", writes.len(), "writes");
    figure("restart_ready_s", format!("{:.1}", ready.as_secs_f64()), "s");
    figure(
        "rest_cpu_percent",
        format!("{:.1}", cpu_at_rest * 100.0 / f64::from(u32::try_from(rest_seconds.max(1))?)),
        "percent",
    );
    Ok(())
}
