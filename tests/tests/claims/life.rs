//! From a claim to the end of its namespace.

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::{ConfigMap, Event};
use kube::api::{DeleteParams, ListParams};
use kube::{Api, ResourceExt};
use nsclass_testkit::claims::home;
use nsclass_testkit::install::ensure_namespace;
use nsclass_testkit::{Identity, Program, eventually, http_get, nsclass, says};
use serde_json::json;

use super::{Team, shared};

const CREATE: &str = "claim create a --class claimed-preview --ttl 24h --wait";

#[tokio::test]
async fn c110_c112_a_pipeline_claims_uses_renews_and_deletes_a_namespace() -> Result<()> {
    let (cp, _) = shared().await?;
    let team = Team::new(cp, "blue", 2, "cpu=9").await?;
    team.set("blue", json!({ "labels": { "var.nsclass.io/team": "a", "var.nsclass.io/old": "1" } })).await?;
    ensure!(team.nsclass(CREATE, 0).await?.starts_with("blue--a\n"));
    ensure!(team.namespaces.get("blue--a").await?.labels().contains_key("nsclass.io/protected"));
    let maps = Api::<ConfigMap>::namespaced(cp.client(&team.pipeline), "blue--a");
    eventually("the pipeline has access", async || Ok(maps.list(&ListParams::default()).await?)).await?;

    team.set("blue--a", json!({ "labels": { "var.nsclass.io/own": "1" } })).await?;
    team.set("blue", json!({ "labels": { "var.nsclass.io/team": "b", "var.nsclass.io/old": null } })).await?;
    team.nsclass(&format!("{CREATE} --renewal second"), 0).await?;
    let first = team.namespaces.get("blue--a").await?;
    let guarded =
        first.labels().iter().filter_map(|(key, value)| Some((key.strip_prefix("var.nsclass.io/")?, value.as_str())));
    ensure!(
        guarded.eq([("own", "1"), ("team", "b")]) && first.annotations()["nsclass.io/renewal"] == "second",
        "{first:?}"
    );
    says(&team.nsclass("claim create a --class claimed-preview", 2).await?, &["ttl 24h, which cannot change"])?;
    says(&team.nsclass("claim create b --class claimed-preview --wait", 1).await?, &["at most 72h"])?;
    team.nsclass("claim delete b", 0).await?;

    team.namespaces.delete("blue--a", &DeleteParams::default()).await?;
    team.says("a", "Lost").await?;
    team.nsclass(CREATE, 0).await?;
    ensure!(team.namespaces.get("blue--a").await?.uid() != first.uid());
    eventually("the pipeline has access", async || Ok(maps.list(&ListParams::default()).await?)).await?;
    says(&team.nsclass("claim delete a", 2).await?, &["--yes"])?;
    team.nsclass("claim delete blue--a --yes", 0).await?;
    ensure!(team.alive().await?.is_empty() && team.claims.list(&ListParams::default()).await?.items.is_empty());
    Ok(())
}

#[tokio::test]
async fn c113_a_namespace_uses_the_budget_until_it_is_gone() -> Result<()> {
    let (cp, operator) = shared().await?;
    let team = Team::new(cp, "red", 5, "cpu=plenty").await?;
    for short in ["a", "b", "c"] {
        team.claim(short, "1h").await?;
    }
    says(&team.says("c", "BudgetUnknown").await?, &["nsclass.io/budget", "cpu=plenty"])?;
    ensure!(team.alive().await?.is_empty());
    home(cp, "red", 5, "cpu=1500m").await?;
    team.says("a", "Usable").await?;
    team.drop_claim("a").await?;
    let used = ["requests.cpu: 1 of 1500m used, by red--a (no claim)"];
    eventually("the claim names the namespace", async || says(&team.says("b", "OverBudget").await?, &used)).await?;

    says(&nsclass(cp, &["explain", "red"]).await?, &used)?;
    let series = [
        r#"nsclass_home_budget{home="red",resource="requests.cpu",type="limit"} 1.5"#,
        r#"nsclass_claims{home="red",reason="OverBudget"} 2"#,
    ];
    says(&operator.get("/metrics").await?.1, &series)?;
    let dashboard = Program::named("nsclass")
        .arg("dashboard")
        .env("KUBECONFIG", cp.kubeconfig("dashboard", &Identity::Admin)?)
        .start()
        .await?;
    eventually("the dashboard shows the home", async || {
        let printed = dashboard.stdout()?;
        let url = printed.split_whitespace().find_map(|word| word.strip_prefix("http://")?.split_once('/'));
        let (address, root) = url.context("no address")?;
        for (page, words) in [
            ("", "/homes"),
            ("homes", "/namespaces/red"),
            ("namespaces/red", used[0]),
            ("namespaces/red--a", "claimed by red"),
        ] {
            says(&http_get(address.parse()?, &format!("/{root}{page}")).await?.1, &[words])?;
        }
        Ok(())
    })
    .await?;

    team.set("red--a", json!({ "finalizers": ["example.com/hold"] })).await?;
    team.nsclass("claim delete a --yes", 0).await?;
    eventually("it still counts", async || says(&team.says("b", "OverBudget").await?, &["red--a (being deleted)"]))
        .await?;
    team.set("red--a", json!({ "finalizers": null })).await?;
    team.says("b", "Usable").await?;
    ensure!(team.alive().await? == ["b"]);
    Ok(())
}

#[tokio::test]
async fn c111_a_restore_works_in_both_orders_and_takes_no_other_namespace() -> Result<()> {
    let (cp, _) = shared().await?;
    let backup = |short: &str| {
        json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": {
        "name": format!("green--{short}"), "labels": { "nsclass.io/home": "green", "nsclass.io/name": "claimed-preview" },
        "annotations": { "nsclass.io/ttl": "1h", "nsclass.io/expires-at": "2999-01-01T00:00:00Z" },
    } })
    };
    let restored = cp.apply_yaml(&backup("a").to_string()).await?.remove(0);
    ensure_namespace(&cp.admin(), "green--taken").await?;
    let team = Team::new(cp, "green", 3, "cpu=3").await?;
    for (short, reason) in [("a", "Usable"), ("b", "Usable"), ("taken", "NameTaken")] {
        team.claim(short, "1h").await?;
        team.says(short, reason).await?;
    }
    cp.apply_yaml(&backup("b").to_string()).await?;
    eventually("both have the restored expiry", async || {
        for name in ["green--a", "green--b"] {
            says(&json!(team.claims.get(name).await?.status).to_string(), &["2999-01-01", "Usable"])?;
        }
        Ok(())
    })
    .await?;
    ensure!(team.namespaces.get("green--a").await?.uid() == restored.uid());
    team.drop_claim("a").await?;
    team.claim("a", "1s").await?;
    says(&team.says("a", "Mismatch").await?, &["ttl 1h"])?;

    nsclass(cp, &["claim", "delete", "taken", "-n", "green", "--yes"]).await?;
    let taken = team.namespaces.get("green--taken").await?;
    ensure!(taken.labels().len() == 1 && taken.metadata.deletion_timestamp.is_none());
    team.claim("taken", "1h").await?;
    team.namespaces.delete("green--taken", &DeleteParams::default()).await?;
    team.says("taken", "Usable").await.map(drop)
}

#[tokio::test]
async fn c114_a_namespace_expires_unless_it_is_suspended_or_out_of_scope() -> Result<()> {
    let (cp, _) = shared().await?;
    let team = Team::new(cp, "grey", 3, "cpu=3").await?;
    for (short, metadata, reason) in [
        ("a", json!({ "annotations": { "nsclass.io/suspend": "true" } }), "Suspended"),
        ("b", json!({ "labels": { "outside": "yes" } }), "OutOfScope"),
    ] {
        team.claim(short, "1h").await?;
        team.says(short, "Usable").await?;
        team.set(&team.name(short), metadata).await?;
        team.age(short).await?;
        team.says(short, reason).await?;
    }
    team.claim("c", "1s").await?;
    team.says("c", "Expired").await?;
    ensure!(team.alive().await? == ["a", "b"]);
    let events = Api::<Event>::namespaced(cp.client(&team.pipeline), "grey");
    eventually("the team sees both events", async || {
        says(
            &json!(events.list(&ListParams::default()).await?.items).to_string(),
            &["grey--c will be deleted at", "deleted namespace grey--c"],
        )
    })
    .await?;
    team.set("grey--a", json!({ "annotations": { "nsclass.io/suspend": null } })).await?;
    team.says("a", "Expired").await.map(drop)
}
