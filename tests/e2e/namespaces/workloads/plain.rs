//! The plan against a cluster compares the guardrails that are in no class (class.md C133).

use anyhow::{Result, ensure};
use nsclass_testkit::{Identity, eventually, says};
use serde_json::{Value, json};

use super::{open, reader};
use crate::helpers::plans::{class, plan};

const CHECKS: &str = "--fail-on losses,workloads,network";

fn object(version: &str, kind: &str, mut fields: Value) -> Value {
    fields["apiVersion"] = json!(version);
    fields["kind"] = json!(kind);
    fields["metadata"]["name"] = json!("own");
    fields
}

fn binding(group: &str) -> Value {
    let fields = json!({ "roleRef": { "kind": "ClusterRole", "name": "view" }, "subjects": [{ "kind": "Group", "name": group }] });
    object("rbac.authorization.k8s.io/v1", "RoleBinding", fields)
}

fn quota(pods: u8) -> Value {
    object("v1", "ResourceQuota", json!({ "spec": { "hard": { "pods": pods } } }))
}

fn policy(spec: &Value) -> Value {
    object("networking.k8s.io/v1", "NetworkPolicy", json!({ "spec": spec }))
}

#[tokio::test]
async fn c133_plain_objects_are_compared_with_the_role_of_the_example_and_named_without_it() -> Result<()> {
    let spec = json!({ "resources": [object("v1", "ConfigMap", json!({}))] });
    let world = open("c133-plain", spec.clone()).await?;
    world.cp.apply_yaml(include_str!("../../../../deploy/examples/pull-requests/plan-role.yaml")).await?;
    let job = Identity::user(world.name("job"), &["nsclass-plan"]);
    let reader = reader(&world).await?;
    let placed = |mut object: Value| {
        object["metadata"]["namespace"] = json!(world.name("full"));
        object
    };
    let files = |object: Value| json!({ "apiVersion": "v1", "kind": "List", "items": [class(&world, &spec), object] });

    for (good, bad, words, resource) in [
        (binding("devs"), binding("dves"), "Group devs loses ClusterRole view", "rolebindings"),
        (quota(9), quota(2), "pods would be 2, but 3 are in use", "resourcequotas"),
        (policy(&json!({})), policy(&json!({ "policyTypes": ["Egress"] })), "cut: DNS", "networkpolicies"),
    ] {
        let good = placed(good);
        world.cp.apply_yaml(&good.to_string()).await?;
        let said = plan(&world, &job, &files(good), CHECKS, 0).await?;
        ensure!(!said.contains("Not compared"), "{said}");

        says(&plan(&world, &job, &files(bad.clone()), CHECKS, 0).await?, &["Not compared", "names no namespace"])?;
        let harmful = files(placed(bad));
        eventually("the plan fails", async || says(&plan(&world, &job, &harmful, CHECKS, 3).await?, &[words])).await?;
        says(
            &plan(&world, &reader, &harmful, CHECKS, 2).await?,
            &["Not compared", &format!("{resource} outside classes")],
        )?;
    }

    // A limit that the manifest lacks counts as removed. Helm leaves kubectl's record of an earlier apply as it is.
    let mut extended = placed(quota(9));
    extended["spec"]["hard"]["services"] = json!(5);
    extended["metadata"]["annotations"]["kubectl.kubernetes.io/last-applied-configuration"] =
        json!(quota(9).to_string());
    world.cp.apply_yaml(&extended.to_string()).await?;
    says(&plan(&world, &job, &files(placed(quota(9))), CHECKS, 3).await?, &["no quota limits services any more"])?;

    // A manifest that the files lack is no deletion, and its kind is not read.
    let said = plan(&world, &reader, &class(&world, &spec), CHECKS, 0).await?;
    ensure!(!said.contains("Not compared"), "{said}");

    let adopting = |group| class(&world, &json!({ "adoption": "Adopt", "resources": [binding(group)] }));
    plan(&world, &job, &adopting("devs"), CHECKS, 0).await?;
    says(&plan(&world, &job, &adopting("dves"), CHECKS, 3).await?, &["Group devs loses ClusterRole view"])?;

    // The class has the item already, and the edit only begins to adopt.
    world.class("std", json!({ "resources": [binding("dves")] })).await?;
    world.not_ready("full", "NotOwned").await?;
    says(&plan(&world, &job, &adopting("dves"), CHECKS, 3).await?, &["Group devs loses ClusterRole view"])
}

#[tokio::test]
async fn c133_an_edit_is_not_checked_if_the_configuration_cannot_be_read() -> Result<()> {
    let spec = |pods| json!({ "resources": [quota(pods)] });
    let world = open("c133-config", spec(8)).await?;
    let flags = format!("{CHECKS} --operator-namespace {}", world.name("calm"));
    plan(&world, &Identity::Admin, &class(&world, &spec(9)), &flags, 0).await?;

    let metadata = json!({ "namespace": world.name("calm"), "labels": { "app.kubernetes.io/name": "nsclass" } });
    let broken = object("v1", "ConfigMap", json!({ "metadata": metadata, "data": { "nsclass.yaml": "[" } }));
    world.cp.apply_yaml(&broken.to_string()).await?;
    plan(&world, &Identity::Admin, &class(&world, &spec(8)), &flags, 0).await?;
    says(
        &plan(&world, &Identity::Admin, &class(&world, &spec(9)), &flags, 2).await?,
        &["because ConfigMap own cannot be read"],
    )
}
