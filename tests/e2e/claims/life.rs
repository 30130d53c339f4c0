//! From a claim to the end of its namespace.

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::{ConfigMap, Event};
use kube::{
    Api, ResourceExt,
    api::{DeleteParams, ListParams, PostParams},
};
use nsclass_testkit::{
    Identity, Program, claims::home, eventually, http_get, install::ensure_namespace, nsclass, says,
};
use serde_json::json;

use crate::helpers::claims::{DRY, Team, shared};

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
    says(
        &team.nsclass("claim create a --class claimed-preview", 2).await?,
        &["ttl 24h", "cannot be added or removed"],
    )?;
    says(&team.nsclass("claim create b --class claimed-preview --wait", 1).await?, &["at most 72h"])?;
    team.nsclass("claim create b --class claimed-preview --ttl 2d --wait", 0).await?;
    eventually("the team sees what is left", async || {
        says(
            &team.nsclass("claim list", 0).await?,
            &["blue--b  claimed-preview  Usable", "0 of 2 left", "requests.cpu: 7 of 9 left"],
        )
    })
    .await?;
    for (typo, words) in [("blu", "namespace blu does not exist"), ("", "is empty")] {
        let list = Program::named("nsclass").args(["claim", "list", "-n", typo]);
        says(&list.env("KUBECONFIG", cp.kubeconfig("list", &Identity::Admin)?).exits_with(2).await?, &[words])?;
    }
    eventually("the pipeline may delete it", async || team.nsclass("claim delete b --yes", 0).await).await?;
    eventually("it is gone", async || says(&team.nsclass("claim list", 0).await?, &["1 of 2 left"])).await?;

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
    // The policy refuses what is no quantity. This one is too large.
    let team = Team::new(cp, "red", 5, "cpu=999999999999999999Ei").await?;
    for short in ["a", "b", "c"] {
        team.claim(short, "1h").await?;
    }
    says(&team.says("c", "BudgetUnknown").await?, &["nsclass.io/budget", "cpu=999"])?;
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
    dashboard
        .eventually("the dashboard shows the home", async || {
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
    let stuck = ["red--a (being deleted)", "example.com/hold", "a cluster admin can remove"];
    eventually("it still counts", async || says(&team.says("b", "OverBudget").await?, &stuck)).await?;
    team.set("red--a", json!({ "finalizers": null })).await?;
    team.says("b", "Usable").await?;
    ensure!(team.alive().await? == ["b"]);

    home(cp, "red", 5, "cpu=500m").await?;
    says(&team.says("b", "OverBudget").await?, &["the namespace can be used", "1 of 500m used"])?;
    says(&team.nsclass("claim create b --class claimed-preview --ttl 1h --wait", 0).await?, &["over its budget"])?;
    says(&nsclass(cp, &["explain", "red"]).await?, &["over the limit: requests.cpu"])
}

#[tokio::test]
async fn c117_a_kept_namespace_outlives_pushes_and_restores_until_it_gets_a_ttl() -> Result<()> {
    let (cp, _) = shared().await?;
    let team = Team::new(cp, "gold", 2, "cpu=9").await?;
    let annotations = async || anyhow::Ok(team.namespaces.get("gold--a").await?.annotations().clone());
    let is_kept = async || {
        eventually("both have the mark, and there is no expiry", async || {
            let (own, claim) = (annotations().await?, team.claims.get("gold--a").await?);
            ensure!(own.contains_key("nsclass.io/kept") && claim.annotations().contains_key("nsclass.io/kept"));
            ensure!(!own.contains_key("nsclass.io/ttl") && !own.contains_key("nsclass.io/expires-at"), "{own:?}");
            Ok(claim)
        })
        .await
    };
    team.nsclass(CREATE, 0).await?;
    team.set("gold--a", json!({ "annotations": { "nsclass.io/ttl": null } })).await?;
    team.nsclass(CREATE, 0).await?;
    let mut backup = is_kept().await?;
    says(
        &eventually("it may try", async || team.nsclass("claim delete a --yes", 0).await).await?,
        &["keeps it for good"],
    )?;
    ensure!(team.alive().await? == ["a"]);

    // An older backup brings the expiry back.
    let old =
        json!({ "nsclass.io/ttl": "24h", "nsclass.io/expires-at": "2020-01-01T00:00:00Z", "nsclass.io/renewal": "" });
    team.set("gold--a", json!({ "annotations": old })).await?;
    team.nsclass(CREATE, 0).await?;
    is_kept().await?;

    // The claim is restored before its namespace. A team cannot do that.
    team.drop_claim("a").await?;
    team.namespaces.delete("gold--a", &DeleteParams::default()).await?;
    (backup.metadata.uid, backup.metadata.resource_version, backup.status) = (None, None, None);
    says(&team.claims.create(&DRY, &backup).await.err().context("it is allowed")?.to_string(), &["only an admin"])?;
    Api::namespaced(cp.admin(), "gold").create(&PostParams::default(), &backup).await?;
    team.says("a", "Usable").await?;
    is_kept().await?;

    team.set("gold--a", json!({ "annotations": { "nsclass.io/ttl": "168h" } })).await?;
    let week = jiff::Timestamp::now() + jiff::SignedDuration::from_hours(167);
    team.nsclass(CREATE, 0).await?;
    let own = annotations().await?;
    ensure!(own["nsclass.io/expires-at"].parse::<jiff::Timestamp>()? > week && !own.contains_key("nsclass.io/kept"));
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
    team.claim("a", "").await?;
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

#[tokio::test]
async fn c112_a_former_home_withdraws_and_adds_nothing() -> Result<()> {
    let (cp, _) = shared().await?;
    let (team, key) = (Team::new(cp, "former", 1, "cpu=1").await?, "var.nsclass.io/readers");
    team.set("former", json!({ "annotations": { key: "left,stays" } })).await?;
    team.claim("a", "1h").await?;
    team.says("a", "Usable").await?;
    team.set("former", json!({ "labels": { "claims.nsclass.io/claimed-preview": null } })).await?;
    team.set("former", json!({ "annotations": { key: "stays,new" } })).await?;
    eventually("one group is left", async || {
        let namespace = team.namespaces.get("former--a").await?;
        ensure!(namespace.annotations()[key] == "stays", "{namespace:?}");
        Ok(())
    })
    .await
}
