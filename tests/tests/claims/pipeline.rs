//! What a pipeline meets over time: branches with any name, another ttl, and a full quota.

use anyhow::{Result, ensure};
use kube::{ResourceExt, api::ListParams};
use nsclass_testkit::{eventually, nsclass, says};
use serde_json::json;

use crate::helpers::claims::{Team, shared};

#[tokio::test]
async fn c114_a_branch_deletes_only_a_namespace_with_a_ttl_or_a_hashed_name() -> Result<()> {
    let (cp, _) = shared().await?;
    let team = Team::new(cp, "mint", 3, "cpu=3").await?;
    for short in ["staging", "a-c40bf6cc"] {
        let metadata = json!({ "name": team.name(short), "labels": { "nsclass.io/home": "mint" } });
        cp.apply_yaml(&json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": metadata }).to_string()).await?;
    }
    let delete = async |branch| nsclass(cp, &["claim", "delete", "--branch", branch, "-n", "mint", "--yes"]).await;
    delete("staging").await?;
    team.claim("staging", "").await?;
    team.says("staging", "Mismatch").await?;
    delete("staging").await?;
    team.claims.get("mint--staging").await?;
    delete("A").await?;
    ensure!(team.alive().await? == ["staging"]);

    nsclass(cp, &["claim", "delete", "staging", "-n", "mint", "--yes"]).await?;
    team.claim("fix", "1h").await?;
    team.says("fix", "Usable").await?;
    delete("fix").await?;
    ensure!(team.alive().await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn c116_a_push_changes_the_ttl_within_the_limit_unless_an_admin_has_set_it() -> Result<()> {
    let (cp, _) = shared().await?;
    let team = Team::new(cp, "sand", 1, "cpu=1").await?;
    let push = async |ttl: &str, code| {
        team.nsclass(&format!("claim create a --class claimed-preview --ttl {ttl} --wait"), code).await?;
        let namespace = team.namespaces.get("sand--a").await?;
        anyhow::Ok(["nsclass.io/ttl", "nsclass.io/expires-at"].map(|key| namespace.annotations()[key].clone()))
    };
    let [_, announced] = push("48h", 0).await?;
    ensure!(push("24h", 0).await? == ["24h", &announced]);
    ensure!(push("73h", 1).await? == ["24h", &announced]);
    team.set("sand--a", json!({ "annotations": { "nsclass.io/ttl": "30h" } })).await?;
    ensure!(push("12h", 0).await? == ["30h", &announced]);
    Ok(())
}

#[tokio::test]
async fn c114_the_oldest_expired_claim_makes_room_in_a_quota() -> Result<()> {
    let (cp, _) = shared().await?;
    let team = Team::new(cp, "full", 0, "cpu=1").await?;
    team.claim("waits", "1h").await?;
    for short in ["older", "newer"] {
        team.claim(short, "1s").await?;
        team.says(short, "Expired").await?;
    }
    // Kubernetes discovers a new kind late, and then counts it only when the quota changes.
    eventually("the quota counts the claims", async || {
        let hard = json!({ "count/namespaceclaims.nsclass.io": 3, "pods": jiff::Timestamp::now().as_second() });
        let metadata = json!({ "name": "home", "namespace": "full" });
        let quota =
            json!({ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": metadata, "spec": { "hard": hard } });
        says(
            &json!(cp.apply_yaml(&quota.to_string()).await?).to_string(),
            &[r#""used":{"count/namespaceclaims.nsclass.io":"3""#],
        )
    })
    .await?;
    let push =
        async |short, code| team.nsclass(&format!("claim create {short} --class claimed-preview --ttl 1h"), code).await;
    says(&push("a", 0).await?, &["deleted the expired claim full--older"])?;
    says(&push("b", 0).await?, &["deleted the expired claim full--newer"])?;
    says(&push("c", 2).await?, &["exceeded quota"])?;
    let left = team.claims.list(&ListParams::default()).await?;
    ensure!(left.iter().map(ResourceExt::name_any).eq(["full--a", "full--b", "full--waits"]));
    Ok(())
}
