//! Changes a `Secret` that a class copies into many namespaces, alternating with the bare loop.

use std::{collections::BTreeMap, time::Duration};

use anyhow::{Context, Result, ensure};
use futures::{StreamExt, TryStreamExt, stream};
use k8s_openapi::{ByteString, api::core::v1::Secret};
use kube::{Api, api::ListParams};
use nsclass_reconcile::object::Desired;
use nsclass_shared::names::OBJECT_CLASS_LABEL;
use nsclass_testkit::eventually_within;
use serde_json::json;

use crate::{bare::Bare, class, figure, fleet::Fleet, window::Window};

/// Namespaces with a copy, at most.
const MOST: usize = 1000;
const PATIENCE: Duration = Duration::from_mins(10);

pub(crate) async fn measure(fleet: &mut Fleet, namespaces: usize, concurrency: usize) -> Result<()> {
    let count = namespaces.min(MOST);
    let item = json!({
        "apiVersion": "v1", "kind": "Secret",
        "metadata": { "name": "copy", "annotations": { "nsclass.io/from": format!("{}/source", fleet.world.name("source")) } },
    });
    fleet.world.namespace("source").create().await?;
    set_source(fleet, "one").await?;
    fleet.world.class("copies", json!({ "resources": [item] })).await?;
    fleet.namespaces("copies", count, false).await?;
    // In a namespace with a class, the controller would report the marked objects of the bare loop as unrecorded.
    let made = fleet.namespaces("bare-copies", count, false).await?;
    let world = &fleet.world;
    let join = |i| async move { world.join(&format!("copies-{i}"), "copies").await.map(drop) };
    stream::iter((0..count).map(join)).buffer_unordered(concurrency).try_collect::<Vec<()>>().await?;
    until_copied(fleet, count, "one").await?;

    let bare = Bare::new(&fleet.cp, Some(concurrency))?;
    bare.send(&fleet.cp, &secrets(&made, "one")?, concurrency).await?;
    let (mut ours, mut control, mut latest) = (Window::default(), Window::default(), Duration::ZERO);
    // They alternate, because the speed of a machine changes within seconds.
    for value in ["two", "three", "four"] {
        fleet.rest().await?;
        control = control.and(bare.send(&fleet.cp, &secrets(&made, value)?, concurrency).await?);
        let (window, last) = change(fleet, count, value).await?;
        (ours, latest) = (ours.and(window), latest.max(last));
    }
    eprintln!("a changed Secret in {count} namespaces\n  controller {ours}\n  {bare} {control}");
    figure("copy_p99_s", format!("{:.2}", latest.as_secs_f64()), "s");
    figure("copy_ratio", format!("{:.2}", ours.rate() / control.rate()), "ratio");
    Ok(())
}

/// Changes the source. Returns how long the copies took, and after which time 99 of 100 were written.
async fn change(fleet: &Fleet, count: usize, value: &str) -> Result<(Window, Duration)> {
    let mark = fleet.cp.audit().mark().await?;
    set_source(fleet, value).await?;
    until_copied(fleet, count, value).await?;
    let requests = fleet.cp.audit().since(mark).await?;
    let changed = requests.named("source").writes().iter().map(|request| request.answered).min();
    let changed = changed.context("the source was not written")?;
    let copies = requests.by_agent("nsclass-controller").named("copy").writes();
    let mut answered: Vec<_> = copies.iter().map(|request| request.answered).collect();
    answered.sort();
    let last = answered.get(answered.len() * 99 / 100).context("no copy was written")?;
    Ok((Window::since(Some(changed), &copies, count)?, last.duration_since(changed).unsigned_abs()))
}

async fn set_source(fleet: &Fleet, value: &str) -> Result<()> {
    let metadata = json!({ "name": "source", "namespace": fleet.world.name("source") });
    let secret = json!({ "apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": { "a": value } });
    fleet.cp.apply_yaml(&secret.to_string()).await.map(drop)
}

async fn until_copied(fleet: &Fleet, count: usize, value: &str) -> Result<()> {
    let secrets: Api<Secret> = Api::all(fleet.world.client());
    let ours = ListParams::default().labels(&format!("{OBJECT_CLASS_LABEL}={}", fleet.world.name("copies")));
    eventually_within(PATIENCE, "every namespace has the value", async || {
        // Listing many objects slows the API server down.
        tokio::time::sleep(Duration::from_secs(3)).await;
        ensure!(fleet.is_queue_empty().await?, "namespaces wait");
        let is_right = |secret: &&Secret| {
            secret.data.as_ref().and_then(|data| data.get("a")) == Some(&ByteString(value.as_bytes().to_vec()))
        };
        let there = secrets.list(&ours).await?.iter().filter(is_right).count();
        ensure!(there == count, "{there} of {count}");
        Ok(())
    })
    .await
}

/// The `Secret`s for the bare loop: the same objects, with another name.
fn secrets(namespaces: &[(String, String)], value: &str) -> Result<Vec<Desired>> {
    let data = BTreeMap::from([("a", ByteString(value.as_bytes().to_vec()))]);
    let item = json!({ "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "bare" }, "data": data });
    let each = namespaces.iter().map(|(name, uid)| class::rendered("bare", std::slice::from_ref(&item), name, uid));
    Ok(each.collect::<Result<Vec<_>>>()?.into_iter().flatten().collect())
}
