//! `cargo demo -- --licence`: the licence gate and the usage report.

mod issuer;

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{ConfigMap, Namespace};
use kube::{Api, api::DeleteParams};
use nsclass_shared::{
    api::crds,
    names::usage_report,
    usage::{REPORT_KEY, UsageReport},
};
use nsclass_testkit::{
    OPERATOR_NAMESPACE,
    install::{apply_config, ensure_namespace, install_crds},
};
use serde_json::{Value, json};

use super::operator::start_controllers;
use crate::{
    demo::{Demo, ready},
    settings::config,
    stage::Stage,
};
use issuer::Issuer;

/// How long the licence is valid that expires during the demo.
const SHORT: SignedDuration = SignedDuration::from_secs(6);
const CLASS: &str = "baseline";

/// Plays all of it.
///
/// # Errors
/// At the first check that fails, and when a request fails.
pub async fn play(demo: &Demo<'_>, stage: &Stage) -> Result<()> {
    let issuer = Issuer::new(stage).await?;
    start(demo, stage, &issuer).await?;
    without_licence(demo, &issuer).await?;
    with_licence(demo, &issuer).await?;
    after_expiry(demo, &issuer).await?;
    reports(demo, &issuer).await?;
    demo.screen.end_step();
    Ok(())
}

async fn start(demo: &Demo<'_>, stage: &Stage, issuer: &Issuer) -> Result<()> {
    demo.screen.step(
        "An operator that needs a licence",
        "Its configuration has gate.mode: Hybrid, and the public key of the licence issuer. One namespace has a class before the \
         operator is installed.",
    );
    demo.screen.command("nsclass licence keygen --key issuer.pem");
    demo.screen.say(issuer.public_key());
    demo.screen.command("kubectl apply -f deploy/crds");
    install_crds(&demo.cluster.client(), &crds()).await?;
    demo.screen.command(&format!("kubectl create namespace {OPERATOR_NAMESPACE}"));
    ensure_namespace(&demo.cluster.client(), OPERATOR_NAMESPACE).await?;
    demo.apply(&["baseline.yaml"]).await?;
    namespace(demo, "old").await?;
    let mut config: Value = serde_json::from_str(&config(&[], stage.repositories.path()))?;
    config["gate"] = json!({ "mode": "Hybrid", "publicKeys": [issuer.public_key()] });
    config["usage"] = json!({ "intervalSeconds": 2 });
    demo.screen.say(&format!("gate: {}", config["gate"]));
    apply_config(&demo.cluster.client(), OPERATOR_NAMESPACE, &config.to_string()).await?;
    start_controllers(demo, stage, &config.to_string()).await?;
    demo.filled("old", CLASS).await?;
    Ok(())
}

async fn without_licence(demo: &Demo<'_>, issuer: &Issuer) -> Result<()> {
    demo.screen
        .step("Without a licence, new namespaces wait", "Namespaces that are older than the operator are reconciled.");
    // Creation times are whole seconds, so a namespace of the same second as the operator would count as older.
    tokio::time::sleep(Duration::from_secs(1)).await;
    namespace(demo, "new").await?;
    waits(demo, "new").await?;
    demo.show_bindings(&["old", "new"]).await?;
    repaired(demo, "allow-dns").await?;
    issuer.show(demo, "no valid licence").await
}

async fn with_licence(demo: &Demo<'_>, issuer: &Issuer) -> Result<()> {
    demo.screen.step(
        "A licence takes effect at once",
        "It is one line of text, in a Secret with the label nsclass.io/licence in the operator's namespace.",
    );
    issuer.put(demo, ["--days", "365"]).await?;
    demo.filled("new", CLASS).await?;
    issuer.show(demo, "the licence of Team Blue is valid until").await
}

async fn after_expiry(demo: &Demo<'_>, issuer: &Issuer) -> Result<()> {
    demo.screen.step(
        "The licence expires",
        "Another one replaces it, which is valid for a few seconds. Afterwards, new namespaces wait again, and existing ones are reconciled.",
    );
    let expiry = Timestamp::from_second((Timestamp::now() + SHORT).as_second())?;
    issuer.put(demo, ["--expiry", &expiry.to_string()]).await?;
    issuer.show(demo, "the licence of Team Blue expired at").await?;
    namespace(demo, "newest").await?;
    waits(demo, "newest").await?;
    demo.filled("new", CLASS).await?;
    repaired(demo, "default-deny").await
}

async fn reports(demo: &Demo<'_>, issuer: &Issuer) -> Result<()> {
    demo.screen.step(
        "Usage is reported, and stays in the cluster",
        "One ConfigMap in the operator's namespace, every ten minutes; here every two seconds.",
    );
    let maps: Api<ConfigMap> = Api::namespaced(demo.cluster.client(), OPERATOR_NAMESPACE);
    demo.check("it counts two namespaces with the class, and one that waits", async || {
        let data = maps.get(&usage_report("default")).await?.data.context("no data")?;
        let report: UsageReport = serde_json::from_str(&data[REPORT_KEY])?;
        let ready = report.classes.get(&demo.name(CLASS)).map(|class| class.ready);
        ensure!(ready == Some(2) && report.unlicensed == 1, "{report:?}");
        Ok(())
    })
    .await?;
    demo.screen.command("nsclass usage");
    say_lines(demo, &issuer.nsclass(&["usage"]).await?);
    Ok(())
}

/// Creates a namespace with the class.
async fn namespace(demo: &Demo<'_>, short: &str) -> Result<()> {
    let name = demo.name(short);
    demo.screen.command(&format!("kubectl create namespace {name}"));
    let namespaces: Api<Namespace> = Api::all(demo.cluster.client());
    let namespace: Namespace = serde_json::from_value(json!({ "metadata": { "name": name } }))?;
    namespaces.create(&kube::api::PostParams::default(), &namespace).await?;
    demo.label(short, Some(CLASS)).await
}

/// Checks that a namespace waits for a licence, and shows its message.
async fn waits(demo: &Demo<'_>, short: &str) -> Result<()> {
    let name = demo.name(short);
    let binding = demo
        .check(format!("{name} waits: LicenceRequired"), async || {
            let binding = demo.cluster.binding(&name).await?.context("it has no binding yet")?;
            let said = ready(&binding)?;
            ensure!(said.reason == "LicenceRequired", "{}: {}", said.reason, said.message);
            Ok(binding)
        })
        .await?;
    demo.screen.say(&ready(&binding)?.message);
    demo.check_now("it has no objects of the class", async || {
        let inventory = demo.cluster.inventory(&name).await?;
        ensure!(inventory.is_empty(), "{inventory:?}");
        Ok(())
    })
    .await
}

/// Deletes a policy of the old namespace, and checks that it is created again.
async fn repaired(demo: &Demo<'_>, policy: &str) -> Result<()> {
    let name = demo.name("old");
    let entry = demo.cluster.inventory(&name).await?.into_iter().find(|entry| entry.name == policy);
    let entry = entry.with_context(|| format!("it has no {policy}"))?;
    demo.screen.command(&format!("kubectl -n {name} delete networkpolicy {}", entry.name));
    let policies: Api<k8s_openapi::api::networking::v1::NetworkPolicy> = Api::namespaced(demo.cluster.client(), &name);
    policies.delete(&entry.name, &DeleteParams::default()).await?;
    demo.check(format!("the policy in {name} is created again"), async || {
        let there = demo.cluster.object(&entry).await?.context("it does not exist")?;
        ensure!(there.metadata.uid.as_deref() != Some(entry.uid.as_str()), "the old one is still there");
        Ok(())
    })
    .await
}

fn say_lines(demo: &Demo<'_>, text: &str) {
    text.lines().filter(|line| !line.is_empty()).for_each(|line| demo.screen.say(line));
}
