//! The plan names the workloads that an edit would stop (class.md C127).

mod agreement;
mod cases;
mod limit_ranges;
mod plain;
mod values;

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{Identity, eventually, says};
use serde_json::{Value, json};

use crate::helpers::classes::{Stage, class_says, objects};

use crate::helpers::plans::{class, flags_of_the_guide, plan};

const ENFORCE: &str = "pod-security.kubernetes.io/enforce";

/// `calm` has no pod, and `full` has three.
async fn open(prefix: &str, spec: Value) -> Result<Stage> {
    let world = Stage::open(prefix).await?;
    world.class("std", spec).await?;
    for short in ["calm", "full"] {
        world.namespace(short).of_class("std").create().await?;
        world.ready(short, "std").await?;
    }
    for index in 0..3 {
        let metadata = json!({ "name": format!("api-{index}"), "namespace": world.name("full") });
        let spec = json!({ "containers": [{ "name": "api", "image": "example.invalid/api" }] });
        let pod = json!({ "apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec }).to_string();
        eventually("the namespace accepts pods", async || world.cp.apply_yaml(&pod).await).await?;
    }
    Ok(world)
}

/// A user with the rights that a plan needs without these checks.
async fn reader(world: &Stage) -> Result<Identity> {
    let (name, rbac) = (world.name("reader"), "rbac.authorization.k8s.io/v1");
    let resources = ["namespaces", "namespaceclasses", "namespaceclassbindings"];
    let allowed = json!({ "apiGroups": ["", "nsclass.io"], "resources": resources, "verbs": ["list"] });
    let role = json!({ "apiVersion": rbac, "kind": "ClusterRole", "metadata": { "name": name }, "rules": [allowed] });
    let binding = json!({
        "apiVersion": rbac, "kind": "ClusterRoleBinding", "metadata": { "name": name },
        "roleRef": { "kind": "ClusterRole", "name": name }, "subjects": [{ "kind": "User", "name": name }],
    });
    world.cp.apply_yaml(&format!("{role}\n---\n{binding}")).await?;
    Ok(Identity::user(name, &[]))
}

#[tokio::test]
async fn c127_a_quota_below_the_use_is_named_and_the_check_is_not_green_if_it_cannot_look() -> Result<()> {
    let quota = |hard: Value| json!({ "resources": [{ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "q" }, "spec": { "hard": hard } }] });
    let world = open("c127-quota", quota(json!({ "pods": "10" }))).await?;
    eventually("the quota counts the pods", async || {
        let quota = objects(&world, "full", "v1", "ResourceQuota", "resourcequotas").get("q").await?;
        ensure!(quota.data["status"]["used"]["pods"] == "3", "{quota:?}");
        Ok(())
    })
    .await?;
    let (admin, lower) = (&Identity::Admin, &class(&world, &quota(json!({ "pods": "2", "services": "1" }))));
    let finding = format!("{}: pods would be 2, but 3 are in use; new pods will be refused", world.name("full"));
    let said = plan(&world, admin, lower, "--fail-on blocked,removals", 0).await?;
    says(&said, &["Workloads", &finding])?;
    ensure!(said.matches("would be").count() == 1 && !said.contains("not checked"), "{said}");
    plan(&world, admin, &class(&world, &quota(json!({ "pods": "4" }))), "--fail-on workloads", 0).await?;

    // A suspension only delays the edit.
    nsclass_testkit::nsclass(world.cp, &["suspend", "-n", &world.name("full")]).await?;
    says(&plan(&world, admin, lower, "--fail-on workloads -o markdown", 3).await?, &["### Workloads", "3 are in use"])?;
    let report: Value = serde_json::from_str(&plan(&world, admin, lower, "-o json", 1).await?)?;
    let found = &report["workloads"][0];
    ensure!([&found["cause"], &found["limit"], &found["used"]] == ["Quota", "2", "3"], "{report}");

    let reader = reader(&world).await?;
    let said = eventually("the reader can plan", async || plan(&world, &reader, lower, "", 1).await).await?;
    says(&said, &["workloads are not checked", "the quotas cannot be listed"])?;
    says(&plan(&world, &reader, lower, "--fail-on workloads", 2).await?, &["error: workloads are not checked"])
}

#[tokio::test]
async fn c127_pods_that_violate_a_new_level_are_named_by_a_class_and_by_a_manifest() -> Result<()> {
    let level = |level: &str| json!({ "namespaceMetadata": { "labels": { ENFORCE: level } } });
    let world = open("c127-level", level("baseline")).await?;
    let (admin, name, stricter) = (&Identity::Admin, world.name("full"), &class(&world, &level("restricted")));
    says(&plan(&world, admin, stricter, "", 1).await?, &["not checked", "add --check"])?;
    plan(&world, admin, stricter, "--fail-on workloads", 2).await?;
    plan(&world, admin, &class(&world, &level("privileged")), "--fail-on workloads", 0).await?;
    let finding = format!(r#"{name}: api-0 (and 2 other pods) violates Pod Security "restricted": "#);
    let said = plan(&world, admin, stricter, "--check --fail-on workloads", 3).await?;
    says(&said, &[&finding, "runAsNonRoot != true"])?;
    let (verdict, rest) = said.split_once('\n').context("no verdict")?;
    ensure!(verdict.starts_with("Failed (workloads)") && rest.matches("violates").count() == 1, "{said}");

    let labels = json!({ "nsclass.io/name": world.name("std"), format!("{ENFORCE}-version"): "v1.30" });
    let pinned = json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name, "labels": labels } });
    plan(&world, admin, &pinned, "--fail-on workloads", 2).await?;
    plan(&world, admin, &pinned, "--check --fail-on workloads", 0).await?;

    let reader = reader(&world).await?;
    eventually("a dry run that is refused is not green", async || {
        says(
            &plan(&world, &reader, stricter, "--check --fail-on workloads", 2).await?,
            &["the dry run of the Pod Security level failed"],
        )
    })
    .await?;
    let labels = world.namespaces().get(&name).await?.metadata.labels.context("no labels")?;
    ensure!(labels[ENFORCE] == "baseline", "the plan has changed the namespace");
    Ok(())
}

#[tokio::test]
async fn c127_the_job_of_the_guide_checks_a_rollout_with_the_role_of_the_example() -> Result<()> {
    let spec = |hard: Value, most: &str| {
        let item = |kind: &str, spec: Value| json!({ "apiVersion": "v1", "kind": kind, "metadata": { "name": "own" }, "spec": spec });
        let bounds = json!([{ "type": "Container", "max": { "cpu": "1" } }, { "type": "PersistentVolumeClaim", "max": { "storage": most } }]);
        let viewers = json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": "viewers" },
            "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view" },
        });
        json!({ "resources": [item("ResourceQuota", json!({ "hard": hard })), item("LimitRange", json!({ "limits": bounds })), viewers] })
    };
    let paused = |mut spec: Value| {
        spec["rollout"] = json!({ "paused": true });
        spec
    };
    let world = open("c127-job", spec(json!({ "pods": "10" }), "9Gi")).await?;
    world.cp.apply_yaml(include_str!("../../../deploy/examples/pull-requests/plan-role.yaml")).await?;
    world.class("std", paused(spec(json!({ "pods": "2" }), "9Gi"))).await?;
    class_says(&world, "std", |status| status.rollout.as_ref().map(drop).context("no rollout")).await?;

    let flags = flags_of_the_guide()?;
    let job = Identity::user(world.name("job"), &["nsclass-plan"]);
    let counts = json!({ "pods": "2", "services": "5", "configmaps": "1", "count/jobs.batch": "5" });
    let change = class(&world, &paused(spec(counts, "8Gi")));
    eventually("the job can plan", async || {
        let said = plan(&world, &job, &change, flags, 3).await?;
        says(&said, &["pods would be 2, but 3 are in use", "configmaps would be 1, and 1 are in use"])?;
        ensure!(!said.contains("forbidden") && !said.contains("not checked"), "{said}");
        Ok(())
    })
    .await?;

    let secrets = class(&world, &spec(json!({ "pods": "10", "count/secrets": "5" }), "9Gi"));
    says(&plan(&world, &job, &secrets, flags, 2).await?, &["the secrets cannot be listed"])?;
    let (reader, same) = (reader(&world).await?, class(&world, &paused(spec(json!({ "pods": "2" }), "9Gi"))));
    eventually("without the revisions, the plan is not green", async || {
        says(&plan(&world, &reader, &same, flags, 2).await?, &["error: workloads are not checked", "earlier revisions"])
    })
    .await
}
