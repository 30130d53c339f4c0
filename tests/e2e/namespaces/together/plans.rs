//! A plan while a rollout runs (class.md C80).

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{GENEROUS, Program};
use serde_json::json;

use super::{MAP, Object, item};
use crate::helpers::{
    classes::{Stage, class_says, follows, says},
    plans::planned,
};

#[tokio::test]
async fn c80_a_plan_compares_with_the_revision_that_each_namespace_has() -> Result<()> {
    let world = Stage::open("c80-rollout").await?;
    let rollout = json!({ "canary": { "matchLabels": { "var.nsclass.io/stage": "first" } }, "pause": "1h" });
    let spec =
        |value: &str| json!({ "resources": [item(MAP, "a", json!({ "data": { "v": value } }))], "rollout": rollout });
    world.class("std", spec("one")).await?;
    for short in ["first", "last"] {
        world.namespace(short).of_class("std").label("var.nsclass.io/stage", short).create().await?;
        world.ready(short, "std").await?;
    }
    class_says(&world, "std", |status| status.revision.map(drop).context("no revision")).await?;
    let edited = world.class("std", spec("two")).await?;
    follows(&world, "first", &edited).await?;
    Object(&world, "last", MAP, "a").has("/data/v", json!("one")).await?;

    ensure!(planned(&world, "std", &spec("two"), &[]).await?.1.is_empty());
    let (report, _) = planned(&world, "std", &spec("three"), &[]).await?;
    for (short, old) in [("first", "-  v: two"), ("last", "-  v: one")] {
        let group =
            report["groups"].as_array().into_iter().flatten().find(|it| it["namespaces"] == json!([world.name(short)]));
        says(&group.with_context(|| report.to_string())?.to_string(), &[old, "+  v: three"])?;
    }

    // Without the right to read revisions, it says so and goes on.
    let (user, rbac) = (world.name("reader"), "rbac.authorization.k8s.io");
    let lists = json!({ "apiGroups": ["", "nsclass.io"], "resources": ["namespaces", "namespaceclasses", "namespaceclassbindings"], "verbs": ["list"] });
    let role = json!({ "apiVersion": format!("{rbac}/v1"), "kind": "ClusterRole", "metadata": { "name": user }, "rules": [lists] });
    let binding = json!({
        "apiVersion": format!("{rbac}/v1"), "kind": "ClusterRoleBinding", "metadata": { "name": user },
        "roleRef": { "apiGroup": rbac, "kind": "ClusterRole", "name": user },
        "subjects": [{ "kind": "ServiceAccount", "namespace": world.name("last"), "name": "reader" }],
    });
    world.cp.apply_yaml(&format!("{role}\n---\n{binding}")).await?;
    let kubeconfig = world.cp.kubeconfig(&user, &world.cp.service_account(&world.name("last"), "reader").await?)?;
    let plan = Program::named("nsclass")
        .args(["plan", "--delete", &world.name("std")])
        .env("KUBECONFIG", kubeconfig)
        .start()
        .await?;
    ensure!(plan.wait(GENEROUS).await?.code() == Some(1), "{}", plan.stderr()?);
    says(&plan.stdout()?, &["2 namespaces", "assumed to have its latest revision", "namespaceclassrevisions"])
}
