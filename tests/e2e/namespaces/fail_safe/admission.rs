//! What the controller cannot see, and what admission changes, is not ready (class.md C37, C54, C55).

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::rbac::v1::ClusterRoleBinding;
use kube::{
    Api,
    api::{DeleteParams, Patch, PatchParams},
};
use nsclass_shared::api::get_condition;
use nsclass_testkit::{
    ControlPlane, Identity, Operator, OperatorOptions, Options, World, eventually, mutating_policy_version,
};
use serde_json::{Value, json};

use super::{deny, policies};
use crate::helpers::{
    classes::{Stage, config_map, follows, items, maps, objects, says},
    plans::nsclass,
};

/// Makes admission set a field in every write of a resource in the namespace `pay`.
async fn mutate(world: &Stage, resource: &str, path: &str, value: &str) -> Result<()> {
    let (api_version, name) = (mutating_policy_version(), world.name(resource));
    let rule = json!({ "apiGroups": ["*"], "apiVersions": ["v1"], "operations": ["CREATE", "UPDATE"], "resources": [resource] });
    let expression = format!(r#"[JSONPatch{{op: "add", path: "{path}", value: {value}}}]"#);
    let spec = json!({
        "reinvocationPolicy": "Never",
        "matchConstraints": {
            "namespaceSelector": { "matchLabels": { "kubernetes.io/metadata.name": world.name("pay") } },
            "resourceRules": [rule],
        },
        "mutations": [{ "patchType": "JSONPatch", "jsonPatch": { "expression": expression } }],
    });
    for (kind, spec) in
        [("MutatingAdmissionPolicy", spec), ("MutatingAdmissionPolicyBinding", json!({ "policyName": name }))]
    {
        let object = json!({ "apiVersion": api_version, "kind": kind, "metadata": { "name": name }, "spec": spec });
        world.cp.apply_yaml(&object.to_string()).await?;
    }
    Ok(())
}

fn account(name: &str, secret: &str) -> Value {
    json!({ "apiVersion": "v1", "kind": "ServiceAccount", "metadata": { "name": name }, "imagePullSecrets": [{ "name": secret }] })
}

#[tokio::test]
async fn c54_c55_a_guardrail_that_admission_changes_is_not_ready_and_is_logged_once() -> Result<()> {
    let world = Stage::open("c54").await?;
    world.namespace("pay").create().await?;
    mutate(&world, "configmaps", "/data", r#"{"v": "other"}"#).await?;
    mutate(&world, "serviceaccounts", "/imagePullSecrets", r#"[{"name": "mirror"}]"#).await?;
    mutate(&world, "networkpolicies", "/spec/ingress", "[{}]").await?;
    eventually("admission changes objects", async || {
        let dry = PatchParams::apply("test").dry_run();
        let stored = policies(&world, "pay").patch("deny", &dry, &Patch::Apply(deny())).await?;
        ensure!(stored.data["spec"]["ingress"] == json!([{}]), "not yet");
        Ok(())
    })
    .await?;
    let map = config_map("settings", &json!({ "v": "1" }));
    world.class("std", items(&[deny(), map, account("default", "ours")])).await?;
    let mark = world.mark().await?;
    world.join("pay", "std").await?;
    let message = world.not_ready("pay", "AdmissionChanged").await?;
    says(&message, &["NetworkPolicy deny", ".spec.ingress", "ServiceAccount default"])?;
    ensure!(!message.contains("settings") && !message.contains("nsclass-controller"), "{message}");
    eventually("it is retried", async || {
        ensure!(
            world.asked(mark, "pay").await?.on("networkpolicies.networking.k8s.io").verb("get").len() >= 3,
            "not yet"
        );
        Ok(())
    })
    .await?;
    let log = world.operator.log()?;
    let lines = log.lines().filter(|line| line.contains("reconcile failed") && line.contains(&world.name("pay")));
    ensure!(lines.filter(|line| line.contains("AdmissionChanged")).count() == 1, "{log}");

    // In other kinds it is only a note.
    ensure!(maps(&world, "pay").get("settings").await?.data.context("no data")?["v"] == "other", "not changed");
    let (_, said) = nsclass(world.cp, &Identity::Admin, &["explain", &world.name("pay")]).await?;
    says(&said, &["ConfigMap settings", "admission has changed .data.v"])?;

    // During a suspension, an edit of the class could be the cause too.
    let suspend = Patch::Merge(json!({ "metadata": { "annotations": { "nsclass.io/suspend": "true" } } }));
    world.classes().patch(&world.name("std"), &PatchParams::default(), &suspend).await?;
    world.not_ready("pay", "Suspended").await?;
    let (_, said) = nsclass(world.cp, &Identity::Admin, &["explain", &world.name("pay")]).await?;
    ensure!(said.contains("ConfigMap settings") && !said.contains("admission has changed .data.v"), "{said}");
    Ok(())
}

#[tokio::test]
async fn c54_pull_secrets_of_others_stay_in_an_account_of_the_class() -> Result<()> {
    let world = Stage::open("c54-secrets").await?;
    let class = world.class("std", items(&[account("ci", "old")])).await?;
    world.namespace("pay").of_class("std").create().await?;
    follows(&world, "pay", &class).await?;
    let accounts = objects(&world, "pay", "v1", "ServiceAccount", "serviceaccounts");
    let theirs = json!({ "imagePullSecrets": [{ "name": "old" }, { "name": "theirs" }] });
    accounts.patch("ci", &PatchParams::default(), &Patch::Merge(theirs)).await?;
    follows(&world, "pay", &world.class("std", items(&[account("ci", "new")])).await?).await?;
    let list = accounts.get("ci").await?.data["imagePullSecrets"].take();
    ensure!(list == json!([{ "name": "theirs" }, { "name": "new" }]), "{list}");
    Ok(())
}

const RIGHTS: &str = r#"
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: own }
rules:
- { apiGroups: [""], resources: [namespaces], verbs: ["*"] }
- { apiGroups: [nsclass.io, apiextensions.k8s.io, coordination.k8s.io, apps, events.k8s.io], resources: ["*"], verbs: ["*"] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: own }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: own }
subjects: [{ kind: User, name: blind }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: kinds }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin }
subjects: [{ kind: User, name: blind }]
"#;

#[tokio::test]
async fn c37_c55_objects_that_cannot_be_watched_are_unknown() -> Result<()> {
    let mut cp = ControlPlane::start(Options::default()).await?;
    cp.apply_yaml(RIGHTS).await?;
    let identity = Some(Identity::user("blind", &[]));
    let config = "leaderElection: { leaseDurationSeconds: 120, renewDeadlineSeconds: 100 }".to_owned();
    let operator = Operator::start(&cp, OperatorOptions { config, identity, ..OperatorOptions::default() }).await?;
    let world = World::new(&cp, "blind");
    world.class("std", items(&[deny()])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    Api::<ClusterRoleBinding>::all(world.client()).delete("kinds", &DeleteParams::default()).await?;
    // A watch that is open keeps its rights.
    cp.stop_api_server()?;
    cp.start_api_server().await?;
    eventually("the binding says that it does not know", async || {
        let conditions = world.binding("pay").await?.and_then(|it| it.status).context("no status")?.conditions;
        let ready = get_condition(&conditions, "Ready").context("no condition")?;
        ensure!(ready.status == "Unknown" && ready.reason == "KindUnreachable", "{ready:?}");
        Ok(())
    })
    .await?;
    let log = operator.log()?;
    ensure!(log.contains("networkpolicies.networking.k8s.io is forbidden") && !log.contains("Some("), "{log}");
    cp.apply_yaml(RIGHTS).await?;
    world.ready("pay", "std").await.map(drop)
}
