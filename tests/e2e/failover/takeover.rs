//! The leader ends during a large change: the next one completes it, and repeats each write at most once.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use futures::{StreamExt, TryStreamExt, stream};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::{Api, ResourceExt, api::ListParams};
use nsclass_shared::api::get_condition;
use nsclass_testkit::{
    ControlPlane, Replica, World,
    audit::{Mark, Subject},
    eventually, eventually_within,
    replica::EVENTS,
};

use crate::helpers::leadership::class;

const NAMESPACES: usize = 500;
/// Without the usage report, which would be one more write. On a busy machine, the writes for so many namespaces can delay
/// a renewal of the Lease for longer than the default allows.
const CONFIG: &str = "{ controller: { periodicPassSeconds: 86400, workers: 16 }, usage: { enabled: false }, \
    leaderElection: { leaseDurationSeconds: 60, renewDeadlineSeconds: 50, requestTimeoutSeconds: 20 } }";
/// For all namespaces, on a busy machine.
const ALL: Duration = Duration::from_mins(4);

/// All namespaces of one class.
struct Crowd<'a> {
    cp: &'a ControlPlane,
    world: World,
}

impl Crowd<'_> {
    async fn gather(&self) -> Result<()> {
        let created = stream::iter(0..NAMESPACES)
            .map(async |i| self.world.namespace(&format!("n{i}")).of_class("std").create().await);
        created.buffer_unordered(32).try_for_each(async |_| Ok(())).await
    }

    /// Edits the class, and returns the generation that all must follow.
    async fn edit(&self, value: &str) -> Result<Option<i64>> {
        Ok(self.world.class("std", class(value)).await?.metadata.generation)
    }

    /// Waits until every namespace has this value of the class and its generation.
    async fn settle(&self, value: &str, generation: Option<i64>) -> Result<()> {
        let maps: Api<ConfigMap> = Api::all(self.world.client());
        let managed = ListParams::default().labels("nsclass.io/managed=true");
        eventually_within(ALL, format!("all namespaces have value {value}"), async || {
            let bindings = self.world.bindings().list(&ListParams::default()).await?;
            let follows = bindings.iter().filter_map(|binding| binding.status.as_ref()).filter(|status| {
                let ready = get_condition(&status.conditions, "Ready").is_some_and(|ready| ready.status == "True");
                ready && status.observed_class_generation == generation && status.inventory.len() == 1
            });
            let (follows, all) = (follows.count(), bindings.items.len());
            ensure!(follows == NAMESPACES && all == NAMESPACES, "{follows} of {all} bindings");
            let maps = maps.list(&managed).await?;
            let right = maps.iter().filter(|map| map.data.as_ref().is_some_and(|data| data["value"] == value)).count();
            ensure!(right == NAMESPACES && maps.items.len() == NAMESPACES, "{right} of {} objects", maps.items.len());
            Ok(())
        })
        .await
    }

    /// Writes of objects and bindings since `mark`, by object, from both replicas.
    async fn writes(&self, mark: Mark, replicas: [&Replica; 2]) -> Result<BTreeMap<Subject, usize>> {
        let requests = self.cp.audit().since(mark).await?;
        let mut counts: BTreeMap<Subject, usize> = BTreeMap::new();
        for replica in replicas {
            // Events, the status of classes and their revisions do not count.
            let ignored = ["namespaceclasses.nsclass.io", "namespaceclassrevisions.nsclass.io", EVENTS];
            let writes = replica.writes(&requests).filter(|r| !ignored.contains(&r.resource.as_str()));
            for (subject, count) in writes.counts() {
                *counts.entry(Subject { user: String::new(), ..subject }).or_default() += count;
            }
        }
        Ok(counts)
    }

    /// Waits until `leader` has done a good part of the work for an edit.
    async fn until_it_is_in_the_middle(&self, leader: &Replica, before: f64) -> Result<()> {
        eventually("the leader is in the middle", async || {
            let done = applied(leader).await - before;
            ensure!(done >= f64::from(u16::try_from(NAMESPACES / 5)?), "{done} applied");
            Ok(())
        })
        .await
    }
}

async fn applied(replica: &Replica) -> f64 {
    // The series does not exist before the first apply.
    replica.metric("nsclass_requests_total{outcome=\"done\",step=\"apply\"}").await.unwrap_or_default()
}

/// The namespace and the reason of each request that has failed, as it does if the API server stalls. A killed replica has no metrics,
/// so this reads the logs.
fn failed_requests(replicas: [&Replica; 2]) -> Result<Vec<(String, String)>> {
    let failure = |line: &str| {
        let field = |name: &str| Some(line.split_once(&format!(" {name}=\""))?.1.split_once('"')?.0.to_owned());
        field("namespace").zip(field("outcome").filter(|outcome| outcome.starts_with(char::is_uppercase)))
    };
    Ok((replicas[0].log()? + &replicas[1].log()?).lines().filter_map(failure).collect())
}

/// Each of `expected` was written once, and at most once more for each takeover (C31). Only a failed request in its namespace explains more:
/// the binding reports the failure and its end (C37), and an apply may be repeated unless the request was only held back (C36).
fn ensure_written_once(
    expected: &BTreeSet<Subject>,
    writes: &BTreeMap<Subject, usize>,
    takeovers: usize,
    failed: &[(String, String)],
) -> Result<()> {
    let missing: Vec<_> = expected.iter().filter(|subject| !writes.contains_key(subject)).collect();
    ensure!(missing.is_empty(), "not written: {missing:?}");
    for (subject, count) in writes {
        let is_binding = subject.resource.starts_with("namespaceclassbindings");
        let namespace = if is_binding { &subject.name } else { &subject.namespace };
        let reasons: Vec<_> = failed.iter().filter(|(name, _)| name == namespace).map(|(_, reason)| reason).collect();
        let explained =
            if is_binding { 2 * reasons.len() } else { reasons.iter().filter(|it| **it != "KindUnreachable").count() };
        let most = usize::from(expected.contains(subject)) + takeovers + explained;
        ensure!(*count <= most, "{count} times{subject}, after these failures: {reasons:?}");
    }
    Ok(())
}

#[tokio::test]
async fn c31_fault03_a_takeover_during_a_class_change_loses_no_write_and_repeats_each_at_most_once() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let (a, b) = Replica::pair(&cp, ["replica-a", "replica-b"], CONFIG).await?;
    let crowd = Crowd { cp: &cp, world: World::new(&cp, "crowd") };
    let generation = crowd.edit("0").await?;
    crowd.gather().await?;
    crowd.settle("0", generation).await?;

    // Without a fault.
    let mark = cp.audit().mark().await?;
    let generation = crowd.edit("1").await?;
    crowd.settle("1", generation).await?;
    let calm = crowd.writes(mark, [&a, &b]).await?;
    ensure!(calm.len() == 2 * NAMESPACES, "{} written", calm.len());
    let expected = calm.keys().cloned().collect();
    ensure_written_once(&expected, &calm, 0, &failed_requests([&a, &b])?).context("without a takeover")?;

    // SIGTERM.
    let (mark, before) = (cp.audit().mark().await?, applied(&a).await);
    let generation = crowd.edit("2").await?;
    crowd.until_it_is_in_the_middle(&a, before).await?;
    let ended = a.program().terminate();
    let (ended, leads) = tokio::join!(ended, b.until_it_leads());
    leads?;
    ensure!(
        ended?.success(),
        "it did not stop in order:\n{}",
        a.log()?.lines().rev().take(5).collect::<Vec<_>>().join("\n")
    );
    crowd.settle("2", generation).await?;
    let writes = crowd.writes(mark, [&a, &b]).await?;
    ensure_written_once(&expected, &writes, 1, &failed_requests([&a, &b])?).context("after SIGTERM")?;

    // SIGKILL.
    let c = Replica::start(&cp, "replica-c", CONFIG).await?;
    let (mark, before) = (cp.audit().mark().await?, applied(&b).await);
    let generation = crowd.edit("3").await?;
    crowd.until_it_is_in_the_middle(&b, before).await?;
    b.program().kill()?;
    c.until_it_leads().await?;
    crowd.settle("3", generation).await?;
    let writes = crowd.writes(mark, [&b, &c]).await?;
    ensure_written_once(&expected, &writes, 1, &failed_requests([&b, &c])?).context("after SIGKILL")?;
    let names: Vec<String> =
        crowd.world.bindings().list(&ListParams::default()).await?.iter().map(ResourceExt::name_any).collect();
    ensure!(names.len() == NAMESPACES, "{} bindings", names.len());
    Ok(())
}
