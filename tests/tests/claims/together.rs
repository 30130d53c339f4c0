//! Claims with the licence gate, a second instance and write-back. Each test has instances of its own, with the rights of an admin.

use std::time::Duration;

use anyhow::{Result, ensure};
use jiff::{SignedDuration, Timestamp};
use nsclass_shared::licence::{Licence, SigningKey, sign};
use nsclass_testkit::{
    Identity, OPERATOR_NAMESPACE, Operator, eventually,
    git_server::{Https, Origin, Right},
    holds_for, says,
};
use serde_json::{Value, json};

use crate::helpers::claims::{Team, shared};

/// A home outside the scope of the shared instance.
async fn team(home: &str) -> Result<Team<'_>> {
    let team = Team::new(shared().await?.0, home, 3, "cpu=3").await?;
    team.set(home, json!({ "labels": { "outside": home } })).await?;
    Ok(team)
}

fn config(team: &Team<'_>, instance: &str) -> Value {
    json!({
        "instance": instance,
        "claims": { "enabled": true },
        "scope": { "namespaceSelector": { "matchLabels": { "outside": team.home } } },
    })
}

async fn start(team: &Team<'_>, config: &Value) -> Result<Operator> {
    Operator::start_with(team.cp.kubeconfig(team.home, &Identity::Admin)?, &config.to_string(), &[]).await
}

#[tokio::test]
async fn s60_s61_without_a_licence_claims_wait_and_strict_also_stops_expiry() -> Result<()> {
    let (team, key) = (team("gated").await?, SigningKey::generate()?);
    let mut config = config(&team, "gated");
    let operator = start(&team, &config).await?;
    for short in ["a", "b"] {
        team.claim(short, "1h").await?;
        team.says(short, "Usable").await?;
    }
    let mut switch = |mode: &str| {
        config["gate"] = json!({ "mode": mode, "publicKeys": [key.public().to_string()] });
        operator.reconfigure(&config.to_string())
    };

    switch("Strict")?;
    team.says("a", "LicenceRequired").await?;
    team.age("a").await?;
    team.claim("c", "1h").await?;
    says(&team.says("c", "LicenceRequired").await?, &["reconciling is paused"])?;
    ensure!(team.alive().await? == ["a", "b"]);

    switch("Hybrid")?;
    team.says("a", "Expired").await?;
    team.says("b", "Usable").await?;
    eventually("the claim still waits", async || says(&team.says("c", "LicenceRequired").await?, &["new ones wait"]))
        .await?;
    ensure!(team.alive().await? == ["b"]);

    let expiry = Timestamp::now() + SignedDuration::from_hours(1);
    let licence = sign(Licence { holder: "Team Blue".into(), not_before: Timestamp::UNIX_EPOCH, expiry }, &key)?;
    let secret = json!({
        "apiVersion": "v1", "kind": "Secret", "stringData": { "licence": licence },
        "metadata": { "name": "licence", "namespace": OPERATOR_NAMESPACE, "labels": { "nsclass.io/licence": "true" } },
    });
    team.cp.apply_yaml(&secret.to_string()).await?;
    team.says("c", "Usable").await.map(drop)
}

#[tokio::test]
async fn c114_c115_it_does_not_matter_which_instance_applies_the_class() -> Result<()> {
    let team = team("both").await?;
    let first = start(&team, &config(&team, "first")).await?;
    team.claim("a", "1h").await?;
    team.says("a", "Usable").await?;

    let second = start(&team, &config(&team, "second")).await?;
    eventually("it has reconciled the home", async || says(&second.get("/metrics").await?.1, &[r#"home="both""#]))
        .await?;
    let rested = team.claims.get("both--a").await?.metadata.resource_version;
    holds_for(Duration::from_secs(2), "the two agree", async || {
        ensure!(team.claims.get("both--a").await?.metadata.resource_version == rested);
        Ok(())
    })
    .await?;

    // The binding still names the first instance.
    first.program().terminate().await?;
    team.age("a").await?;
    team.says("a", "Expired").await.map(drop)
}

#[tokio::test]
async fn f50_c114_with_prune_never_the_files_of_an_expired_namespace_stay_in_git() -> Result<()> {
    let (team, directory) = (team("kept").await?, tempfile::tempdir()?);
    let origin = Origin::with(&[("apps/README.md", "Previews\n")])?;
    let server = Https::start(&origin).await?;
    server.admit("robot", "password", Right::Write);
    let mut config = config(&team, "kept");
    config["writeback"] = json!({ "enabled": true, "allowLocal": true, "directory": directory.path() });
    let _operator = start(&team, &config).await?;
    let _writer =
        Operator::start_writer(team.cp.kubeconfig("kept-writer", &Identity::Admin)?, &config.to_string()).await?;
    team.claim("a", "1h").await?;
    team.says("a", "Usable").await?;

    let (url, ca) = (server.url(), json!(server.ca()));
    let target = format!(
        "
apiVersion: v1
kind: Secret
metadata: {{ name: git, namespace: kept }}
stringData: {{ username: robot, password: password, ca.crt: {ca} }}
---
apiVersion: nsclass.io/v1alpha1
kind: GitProvider
metadata: {{ name: origin, namespace: kept }}
spec: {{ url: '{url}', secretRef: {{ name: git }}, commit: {{ window: 1s }} }}
---
apiVersion: nsclass.io/v1alpha1
kind: GitTarget
metadata: {{ name: apps, namespace: kept }}
spec: {{ providerRef: {{ name: origin }}, branch: main, path: apps, add: Always, personManagers: [test-admin], allowedNamespaces: [kept--a] }}"
    );
    team.cp.apply_yaml(&target).await?;
    let write = async |namespace: &str, name: &str| {
        let objects = format!(
            "
apiVersion: nsclass.io/v1alpha1
kind: WatchRule
metadata: {{ name: all, namespace: {namespace} }}
spec:
  targetRef: {{ name: apps, namespace: kept }}
  author: {{ user: test-admin, groups: ['system:masters'] }}
  rules: [{{ apiGroups: [''], resources: [configmaps, resourcequotas] }}]
---
apiVersion: v1
kind: ConfigMap
metadata: {{ name: {name}, namespace: {namespace} }}"
        );
        team.cp.apply_yaml(&objects).await?;
        eventually("it is in Git", async || {
            let all: String = origin.files()?.into_values().collect();
            says(&all, &[name]).map(|()| all)
        })
        .await
    };
    write("kept--a", "before-expiry").await?;

    team.age("a").await?;
    eventually("the namespace is gone", async || {
        ensure!(team.namespaces.get_opt("kept--a").await?.is_none());
        Ok(())
    })
    .await?;
    team.drop_claim("a").await?;
    team.claim("a", "1h").await?;
    team.says("a", "Usable").await?;
    let all = write("kept--a", "after-expiry").await?;
    ensure!(all.contains("before-expiry") && !all.contains("ResourceQuota"), "{all}");
    Ok(())
}
