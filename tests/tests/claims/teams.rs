//! A home passes its team on, and a claimed namespace is told about its copies (class.md C112).

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::Event;
use kube::{Api, ResourceExt, api::ListParams};
use nsclass_shared::names::{HOME_LABEL, INHERITED_ANNOTATION, TEAM_LABEL};
use nsclass_testkit::{eventually, says};
use serde_json::json;

use crate::helpers::claims::{Team, shared};

async fn until_event(home: &Team<'_>, reason: &str, words: &str) -> Result<()> {
    let selector = ListParams::default().fields(&format!("reason={reason},involvedObject.name={}", home.name("a")));
    eventually(reason, async || {
        let events = Api::<Event>::all(home.cp.admin()).list(&selector).await?;
        says(&events.into_iter().filter_map(|event| event.message).collect::<String>(), &[words])
    })
    .await
}

#[tokio::test]
async fn c112_the_label_of_the_team_is_a_copy_until_the_namespace_loses_its_home() -> Result<()> {
    let (cp, _operator) = shared().await?;
    let home = Team::new(cp, "teamed", 1, "cpu=3").await?;
    let name = home.name("a");
    let until_team = async |team: &str| {
        eventually(format!("it has the team {team}"), async || {
            let namespace = home.namespaces.get(&name).await?;
            ensure!(namespace.labels().get(TEAM_LABEL).is_some_and(|label| label == team), "{namespace:?}");
            Ok(namespace)
        })
        .await
    };
    home.set("teamed", json!({ "labels": { TEAM_LABEL: "heron" } })).await?;
    home.claim("a", "1h").await?;
    until_team("heron").await?;

    home.set(&name, json!({ "labels": { TEAM_LABEL: "crane" } })).await?;
    until_event(&home, "KeyRestored", "a copy from the home teamed").await?;
    until_team("heron").await?;

    home.set(&name, json!({ "labels": { HOME_LABEL: null } })).await?;
    until_event(&home, "KeysReleased", "now its own: nsclass.io/team").await?;
    ensure!(!until_team("heron").await?.annotations().contains_key(INHERITED_ANNOTATION));
    Ok(())
}
