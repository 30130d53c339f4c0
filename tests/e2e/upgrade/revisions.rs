//! The revisions of classes move from `ControllerRevision`s into a kind that `view` cannot read (class.md C71).

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::{admissionregistration::v1::ValidatingAdmissionPolicyBinding, apps::v1::ControllerRevision};
use kube::{
    Api, ResourceExt,
    api::{DeleteParams, ListParams, Patch, PatchParams, PostParams},
};
use nsclass_shared::api::{ClassStatus, NamespaceClassRevision};
use nsclass_testkit::{
    ControlPlane, Identity, OPERATOR_NAMESPACE, Operator, OperatorOptions, Program, World, eventually,
};
use serde_json::{Value, json};

use crate::helpers::classes::{class_says, config_map, follows, maps};

/// The number, the classes and the annotations of each revision, by name.
type History = BTreeMap<String, Value>;

fn old_kind(cp: &ControlPlane) -> Api<ControllerRevision> {
    Api::namespaced(cp.admin(), OPERATOR_NAMESPACE)
}

fn new_kind(cp: &ControlPlane) -> Api<NamespaceClassRevision> {
    Api::namespaced(cp.admin(), OPERATOR_NAMESPACE)
}

async fn history(cp: &ControlPlane) -> Result<History> {
    let stored = new_kind(cp).list(&ListParams::default()).await?;
    let content = |revision: &NamespaceClassRevision| {
        json!([revision.spec.number, revision.spec.classes, revision.annotations()])
    };
    Ok(stored.iter().map(|revision| (revision.name_any(), content(revision))).collect())
}

async fn count_old(cp: &ControlPlane) -> Result<usize> {
    Ok(old_kind(cp).list(&ListParams::default()).await?.items.len())
}

async fn until_all_are_moved(cp: &ControlPlane) -> Result<()> {
    eventually("no ControllerRevision is left", async || {
        ensure!(count_old(cp).await? == 0);
        Ok(())
    })
    .await
}

/// The revision as version 0.14.0 stored it.
fn as_old(revision: &NamespaceClassRevision) -> Result<ControllerRevision> {
    let metadata =
        json!({ "name": revision.name_any(), "labels": revision.labels(), "annotations": revision.annotations() });
    let old = json!({ "metadata": metadata, "revision": revision.spec.number, "data": revision.spec.classes });
    Ok(serde_json::from_value(old)?)
}

async fn store_all_as_old(cp: &ControlPlane) -> Result<()> {
    for revision in new_kind(cp).list(&ListParams::default()).await? {
        old_kind(cp).create(&PostParams::default(), &as_old(&revision)?).await?;
        new_kind(cp).delete(&revision.name_any(), &DeleteParams::default()).await?;
    }
    Ok(())
}

/// Has admission refuse one operation on one resource, in place of the one that it has refused before.
async fn refuse(cp: &ControlPlane, operation: &str, resource: &str) -> Result<()> {
    let policy = format!(
        "
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {{ name: refuse }}
spec:
  matchConstraints:
    resourceRules: [{{ apiGroups: ['*'], apiVersions: ['*'], operations: [{operation}], resources: [{resource}] }}]
  validations: [{{ expression: 'false' }}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {{ name: refuse }}
spec: {{ policyName: refuse, validationActions: [Deny] }}
"
    );
    cp.apply_yaml(&policy).await.map(drop)
}

fn spec(edition: &str) -> Value {
    let canary = json!({ "matchLabels": { "var.nsclass.io/stage": "canary" } });
    let about = config_map("about", &json!({ "edition": edition }));
    json!({ "resources": [about], "rollout": { "canary": canary, "pause": "0s" } })
}

async fn until_edition(world: &World, short: &str, edition: &str) -> Result<()> {
    eventually(format!("{short} has the edition {edition}"), async || {
        let data = maps(world, short).get("about").await?.data.context("no data")?;
        ensure!(data["edition"] == edition, "{data:?}");
        Ok(())
    })
    .await
}

/// The class `std` gets three revisions. The third fails in the canary, so `other` keeps the second.
async fn halt_third_revision(world: &World) -> Result<ClassStatus> {
    world.namespace("canary").of_class("std").label("var.nsclass.io/stage", "canary").create().await?;
    world.namespace("other").of_class("std").create().await?;
    for edition in ["first", "second"] {
        let class = world.class("std", spec(edition)).await?;
        follows(world, "canary", &class).await?;
        follows(world, "other", &class).await?;
        until_edition(world, "other", edition).await?;
    }

    world.class("std", spec("{{ .Namespace.Labels.absent }}")).await?;
    class_says(world, "std", |status| status.halted_by.as_ref().map(drop).context("it is not halted")).await
}

#[tokio::test]
async fn c71_a_kill_during_the_move_loses_no_revision_and_no_halt() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let start = async || Operator::start(&cp, OperatorOptions::default()).await;
    let world = World::new(&cp, "moved");
    let operator = start().await?;
    let halted = halt_third_revision(&world).await?;
    operator.kill_for_good(&cp).await?;
    let stored = history(&cp).await?;
    store_all_as_old(&cp).await?;

    // While no copy can be stored, the old revisions stay, and repairs use them.
    refuse(&cp, "CREATE", "namespaceclassrevisions").await?;
    let drift = Patch::Merge(json!({ "data": { "edition": "changed" } }));
    maps(&world, "other").patch("about", &PatchParams::default(), &drift).await?;
    let operator = start().await?;
    until_edition(&world, "other", "second").await?;
    eventually("the failure is counted", async || {
        ensure!(operator.metric("nsclass_writes_failing{write=\"revision\"}").await? > 0.0);
        Ok(())
    })
    .await?;
    ensure!(count_old(&cp).await? == 3);

    // The leader is killed between the first copy and the deletion of its original.
    refuse(&cp, "DELETE", "controllerrevisions").await?;
    eventually("one revision is copied", async || {
        ensure!(history(&cp).await?.len() == 1);
        Ok(())
    })
    .await?;
    operator.kill_for_good(&cp).await?;
    ensure!(count_old(&cp).await? == 3);

    Api::<ValidatingAdmissionPolicyBinding>::all(cp.admin()).delete("refuse", &DeleteParams::default()).await?;
    let _operator = start().await?;
    until_all_are_moved(&cp).await?;

    assert_eq!(history(&cp).await?, stored);
    let status = class_says(&world, "std", |status| status.halt().map(drop).context("it is not halted")).await?;
    assert_eq!((status.rollout, status.halted_by), (halted.rollout, halted.halted_by));
    until_edition(&world, "other", "second").await?;

    let undo = Program::named("nsclass").args(["rollout", "undo", &world.name("std"), "--to-revision=1"]);
    undo.env("KUBECONFIG", cp.kubeconfig("undo", &Identity::Admin)?).exits_with(0).await?;
    until_edition(&world, "other", "first").await
}

#[tokio::test]
async fn c71_a_restored_old_revision_is_moved_unless_one_of_the_new_kind_exists() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let _operator = Operator::start(&cp, OperatorOptions::default()).await?;
    halt_third_revision(&World::new(&cp, "restored")).await?;
    let mut expected = history(&cp).await?;
    let stored = new_kind(&cp).list(&ListParams::default()).await?;
    let latest = stored.iter().max_by_key(|revision| revision.spec.number).context("no revision")?;

    // The backup is from before the halt, and has a class that was deleted since.
    let mut outdated = as_old(latest)?;
    outdated.metadata.annotations = None;
    let metadata = json!({ "name": "gone-0123abcd", "labels": { "nsclass.io/revision-of": "gone" } });
    let of_deleted_class = json!({ "metadata": metadata, "revision": 7, "data": { "gone": { "drift": "Report" } } });
    for old in [outdated, serde_json::from_value(of_deleted_class)?] {
        old_kind(&cp).create(&PostParams::default(), &old).await?;
    }
    until_all_are_moved(&cp).await?;

    expected.insert("gone-0123abcd".to_owned(), json!([7, { "gone": { "drift": "Report" } }, {}]));
    assert_eq!(history(&cp).await?, expected);
    Ok(())
}

#[tokio::test]
async fn c71_the_roles_view_edit_and_admin_cannot_read_revisions() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    for role in ["view", "edit", "admin"] {
        let binding = json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding", "metadata": { "name": role },
            "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role },
            "subjects": [{ "kind": "User", "name": role }],
        });
        cp.apply_yaml(&binding.to_string()).await?;
        let client = cp.impersonate(role, &[]);
        let old_kind = Api::<ControllerRevision>::all(client.clone());
        eventually("the role is in effect", async || Ok(old_kind.list(&ListParams::default()).await?)).await?;

        let listed = Api::<NamespaceClassRevision>::all(client).list(&ListParams::default()).await;

        ensure!(matches!(&listed, Err(kube::Error::Api(status)) if status.code == 403), "{role}: {listed:?}");
    }
    Ok(())
}
