//! A damaged inventory and a deleted binding (class.md C45).

use anyhow::{Context, Result, ensure};
use kube::{
    ResourceExt,
    api::{DeleteParams, Patch, PatchParams},
};
use nsclass_testkit::{ControlPlane, Operator, OperatorOptions, World, audit::Requests, eventually, says};
use serde_json::json;

use crate::namespaces::recovery::{class, objects};

/// Waits until the inventory lists exactly these names in this order, each with its UID.
async fn listed(world: &World, namespace: &str, names: &[String]) -> Result<()> {
    eventually(format!("the inventory lists {names:?}"), async || {
        let status = world.binding(namespace).await?.context("no binding")?.status.context("no status")?;
        let mut found: Vec<_> = status.inventory.iter().filter(|e| !e.uid.is_empty()).map(|e| e.name.clone()).collect();
        found.sort();
        ensure!(found == names && status.objects as usize == names.len(), "{found:?} and {}", status.objects);
        Ok(())
    })
    .await
}

fn names(world: &World, maps: &[&str]) -> Vec<String> {
    let role = format!("reader-of-{}", world.name("pay"));
    let mut names: Vec<String> = maps.iter().map(|name| (*name).to_owned()).chain([role]).collect();
    names.sort();
    names
}

fn deletions(requests: &Requests, world: &World) -> Requests {
    requests.by_agent("nsclass-controller").verb("delete").filter(|r| {
        r.name != world.name("pay") && (r.namespace == world.name("pay") || r.name.contains(&world.name("pay")))
    })
}

#[tokio::test]
async fn c45_a_damaged_inventory_is_rebuilt_from_the_marks_of_live_objects() -> Result<()> {
    // Not beside other tests: while the binding is damaged, they could not list bindings.
    let cp = ControlPlane::exclusive().await?;
    let config = "controller: { periodicPassSeconds: 86400 }".to_owned();
    let _operator = Operator::start(&cp, OperatorOptions { config, ..OperatorOptions::default() }).await?;
    let world = World::new(&cp, "c45-damaged");
    world.class("std", class(&["a", "b"])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    listed(&world, "pay", &names(&world, &["a", "b"])).await?;
    let before = objects(&world, "pay").await?;
    let mark = cp.audit().mark().await?;
    let inventories = [
        json!({ "status": { "inventory": [] } }),
        json!({ "status": { "inventory": [{ "version": "v1", "kind": "ConfigMap", "namespace": "kube-system", "name": "a", "uid": "x" }], "objects": 1 } }),
        // The API server does not validate the entries.
        json!({ "status": { "inventory": [{ "version": 1, "kind": ["ConfigMap"], "name": "a" }], "objects": 1 } }),
        json!({ "status": { "inventory": "none", "conditions": [{ "type": "Ready" }, 7] } }),
        json!({ "status": null }),
    ];
    for damaged in inventories {
        // The response could not be decoded either.
        world.bindings().patch_metadata(&world.name("pay"), &PatchParams::default(), &Patch::Merge(&damaged)).await?;
        listed(&world, "pay", &names(&world, &["a", "b"])).await.with_context(|| damaged.to_string())?;
        world.ready("pay", "std").await?;
    }
    ensure!(objects(&world, "pay").await? == before, "something was recreated");
    let deleted = deletions(&cp.audit().since(mark).await?, &world);
    ensure!(deleted.is_empty(), "{deleted}");
    Ok(())
}

#[tokio::test]
async fn c45_removed_items_are_deleted_even_if_the_binding_was_lost() -> Result<()> {
    let (cp, operator) = Operator::shared().await?;
    let world = World::new(cp, "c45-lost");
    world.class("std", class(&["a", "b"])).await?;
    world.namespace("pay").of_class("std").create().await?;
    let lost = world.ready("pay", "std").await?;
    let before = objects(&world, "pay").await?;
    // While the controller is paused, the binding is deleted and the class edited: only the marks show that `b` is managed.
    operator.program().pause()?;
    let gone = world.bindings().delete(&world.name("pay"), &DeleteParams::default()).await;
    let edited = world.class("std", class(&["a"])).await;
    operator.program().resume()?;
    gone?;
    edited?;
    listed(&world, "pay", &names(&world, &["a"])).await?;
    eventually("the removed item is deleted, and the other objects are unchanged", async || {
        let binding = world.ready("pay", "std").await?;
        ensure!(binding.uid() != lost.uid(), "the old binding still exists");
        let kept: Vec<_> = before.iter().filter(|(name, _)| name != "b").cloned().collect();
        let after = objects(&world, "pay").await?;
        ensure!(after == kept, "{after:?} instead of {kept:?}");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c45_a_search_whose_result_is_refused_is_repeated() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let world = World::new(&cp, "c45-refused");
    let operator = Operator::start(&cp, OperatorOptions::default()).await?;
    world.class("std", class(&["a", "b"])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    operator.program().terminate().await?;
    world.bindings().delete(&world.name("pay"), &DeleteParams::default()).await?;
    world.class("std", class(&["a"])).await?;

    // The new binding has two objects, and the search finds a third.
    cp.apply_yaml(AT_MOST_TWO_OBJECTS).await?;
    let operator = Operator::start(&cp, OperatorOptions::default()).await?;
    eventually("the result is refused", async || says(&operator.log()?, &["too many objects"])).await?;
    cp.apply_yaml(&AT_MOST_TWO_OBJECTS.replace("<= 2", "<= 3")).await?;
    eventually("the removed item is deleted", async || {
        let left = objects(&world, "pay").await?;
        ensure!(left.iter().all(|(name, _)| name != "b"), "{left:?}");
        Ok(())
    })
    .await
}

const AT_MOST_TWO_OBJECTS: &str = "
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: small }
spec:
  matchConstraints:
    resourceRules: [{ apiGroups: [nsclass.io], apiVersions: ['*'], operations: [UPDATE], resources: [namespaceclassbindings] }]
  validations: [{ expression: 'object.status.objects <= 2', message: too many objects }]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: small }
spec: { policyName: small, validationActions: [Deny] }
";
