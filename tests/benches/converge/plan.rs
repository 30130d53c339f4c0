//! Measures `nsclass plan` for an edit that changes every namespace, and the three lists that it needs as the control. Then makes the edit,
//! and checks that exactly the planned objects are written.

use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::Namespace;
use kube::{
    Api, Resource,
    api::{ApiResource, DynamicObject, ListParams, ObjectList, Request},
};
use nsclass_shared::api::NamespaceClassBinding;
use nsclass_testkit::{Identity, Program, ScratchDir};
use serde::de::IgnoredAny;
use serde_json::{Value, json};

use crate::{class, fleet::Fleet, window::of_objects};

/// Prints the figures of the plan for these items, which is compared with the three lists and those of `kinds`. Returns its report.
pub(crate) async fn time(fleet: &Fleet, figure: &str, items: &[Value], kinds: &[ApiResource]) -> Result<Value> {
    let dir = ScratchDir::new("nsclass-plan-")?;
    let file = dir.path().join("class.yaml");
    let class = json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": fleet.world.name("std") },
        "spec": { "resources": items },
    });
    std::fs::write(&file, class.to_string())?;
    let kubeconfig = fleet.cp.kubeconfig("plan", &Identity::Admin)?;
    let plan = Program::named("nsclass").args(["plan", "-o", "json", "-f"]).arg(&file).env("KUBECONFIG", kubeconfig);
    let (mut lists, mut plans, mut peak, mut report) = (Duration::MAX, Duration::MAX, 0.0_f64, String::new());
    // The fastest run counts.
    for _ in 0..4 {
        let start = Instant::now();
        list(fleet, kinds).await?;
        lists = lists.min(start.elapsed());
        let program = plan.clone().start().await?;
        let start = Instant::now();
        while let Ok(memory) = program.peak_memory() {
            peak = peak.max(memory);
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        plans = plans.min(start.elapsed());
        let status = program.wait(Duration::from_secs(1)).await?;
        ensure!(status.code() == Some(1), "{status}: {}", program.stderr()?);
        report = program.stdout()?;
    }
    let (lists, plans) = (lists.as_secs_f64(), plans.as_secs_f64());
    eprintln!("plan for {} namespaces: {plans:.2} s; its lists alone: {lists:.2} s", fleet.bound);
    println!("figure {figure}.seconds {plans:.2} s");
    println!("figure {figure}.ratio_to_lists {:.2} ratio", plans / lists);
    println!("figure {figure}.rss_mb {peak:.0} MiB");
    Ok(serde_json::from_str(&report)?)
}

pub(crate) async fn measure(fleet: &Fleet) -> Result<()> {
    let planned = planned(&time(fleet, "plan", &class::items(1000.into()), &[]).await?)?;
    let mark = fleet.cp.audit().mark().await?;
    let generation = fleet.revise(1000, Value::Null).await?;
    fleet.settled(generation).await?;
    let writes = of_objects(&fleet.cp.audit().since(mark).await?).writes().accepted();
    let written = writes.iter().map(|request| {
        let resource = request.resource.split('.').next().unwrap_or_default();
        (request.namespace.clone(), resource.to_owned(), request.name.clone())
    });
    let written: BTreeSet<Written> = written.collect();
    let differs = planned.symmetric_difference(&written).take(5).collect::<Vec<_>>();
    ensure!(differs.is_empty(), "{} objects were planned, and {} written: {differs:?}", planned.len(), written.len());
    eprintln!("the edit has written exactly the {} objects that were planned", planned.len());
    Ok(())
}

/// Namespace, resource and name of an object.
type Written = (String, String, String);

/// The objects in the report of a plan.
fn planned(report: &Value) -> Result<BTreeSet<Written>> {
    let mut planned = BTreeSet::new();
    for group in report["groups"].as_array().context("no groups")? {
        let changes = group["changes"].as_array().context("no changes")?;
        for namespace in group["namespaces"].as_array().into_iter().flatten().filter_map(Value::as_str) {
            for object in changes.iter().filter_map(|change| change["object"].as_str()) {
                let (kind, name) = object.split_once(' ').context("no name")?;
                planned.insert((namespace.to_owned(), class::plural(kind), name.to_owned()));
            }
        }
    }
    Ok(planned)
}

/// Lists `kinds`, namespaces, bindings and classes in pages.
async fn list(fleet: &Fleet, kinds: &[ApiResource]) -> Result<()> {
    for kind in kinds {
        let request = Request::new(DynamicObject::url_path(kind, None));
        all::<IgnoredAny>(async |page| {
            fleet.cp.admin().request(request.list(&page).map_err(kube::Error::BuildRequest)?).await
        })
        .await?;
    }
    let (namespaces, bindings): (Api<Namespace>, Api<NamespaceClassBinding>) =
        (fleet.world.namespaces(), fleet.world.bindings());
    all(async |page| namespaces.list_metadata(&page).await).await?;
    all(async |page| bindings.list(&page).await).await?;
    let classes: Api<DynamicObject> = fleet.world.classes();
    all(async |page| classes.list(&page).await).await
}

async fn all<K: Clone>(list: impl AsyncFn(ListParams) -> kube::Result<ObjectList<K>>) -> Result<()> {
    let mut page = ListParams::default().limit(500);
    while let Some(token) = list(page.clone()).await?.metadata.continue_.filter(|token| !token.is_empty()) {
        page = page.continue_token(&token);
    }
    Ok(())
}
