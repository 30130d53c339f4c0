//! A claimed namespace whose home is out of scope or gone (class.md C112).

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::rbac::v1::RoleBinding;
use kube::{
    Api,
    api::{DeleteParams, PostParams},
};
use nsclass_shared::api::NamespaceClassBinding;
use nsclass_testkit::{eventually, says};
use serde_json::json;

use crate::helpers::claims::{Team, shared};

/// Waits until the namespace `a` has so many subjects for the role `edit`, and `AccessRemains` has these words. Without
/// words, that condition must be absent.
async fn until_access(team: &Team<'_>, subjects: usize, words: &[&str]) -> Result<()> {
    let name = team.name("a");
    eventually("the access is as expected", async || {
        let grant = Api::<RoleBinding>::namespaced(team.cp.admin(), &name).get("deploy").await?;
        ensure!(grant.subjects.iter().flatten().count() == subjects, "{grant:?}");

        let status =
            Api::<NamespaceClassBinding>::all(team.cp.admin()).get(&name).await?.status.context("no status")?;
        ensure!(status.remaining_access().is_none() == words.is_empty(), "{:?}", status.conditions);
        says(status.remaining_access().unwrap_or_default(), words)
    })
    .await
}

#[tokio::test]
async fn c112_a_home_that_is_not_served_is_reported_and_a_stranger_with_its_name_gets_no_access() -> Result<()> {
    let (cp, _operator) = shared().await?;
    let team = Team::new(cp, "moving", 1, "cpu=3").await?;
    team.claim("a", "1h").await?;
    until_access(&team, 1, &[]).await?;

    team.set("moving", json!({ "labels": { "outside": "yes" } })).await?;
    until_access(&team, 1, &["RoleBinding deploy does not follow the home moving, which is out of scope"]).await?;
    team.set("moving", json!({ "labels": { "outside": null } })).await?;
    until_access(&team, 1, &[]).await?;

    team.namespaces.delete("moving", &DeleteParams::default()).await?;
    until_access(&team, 0, &["the home moving, which is gone"]).await?;

    let stranger = serde_json::from_value(json!({ "metadata": { "name": "moving" } }))?;
    team.namespaces.create(&PostParams::default(), &stranger).await?;
    team.set("moving", json!({ "labels": { "outside": "yes" } })).await?;
    until_access(&team, 0, &["which is gone"]).await?;

    team.set("moving", json!({ "labels": { "outside": null, "claims.nsclass.io/claimed-preview": "1" } })).await?;
    until_access(&team, 1, &[]).await
}
