//! A controller with another configuration: a periodic pass every ten seconds, and no finalizer on namespaces.

use anyhow::{Context, Result, ensure};
use kube::{
    Api, ResourceExt,
    api::{ApiResource, DeleteParams, DynamicObject, GroupVersionKind, Patch, PatchParams, PostParams},
};
use nsclass_shared::names::FIELD_MANAGER;
use nsclass_testkit::{ControlPlane, Operator, OperatorOptions, PATIENT_LEADER, World, eventually};
use serde_json::json;

use crate::helpers::deleting::{cluster_role, config_map, config_maps, ensure_held, role_of};

const CONFIG: &str = "controller: { periodicPassSeconds: 10, namespaceFinalizer: Never }\n";

/// The control plane of this file's tests.
async fn started() -> Result<&'static ControlPlane> {
    let cp = ControlPlane::shared("periodic").await?;
    let options = OperatorOptions { config: format!("{CONFIG}{PATIENT_LEADER}"), ..OperatorOptions::default() };
    cp.once("operator", async || Operator::start(cp, options).await).await?;
    Ok(cp)
}

/// A user who may write an object may also write its managedFields.
#[tokio::test]
async fn c34_a_change_with_forged_managed_fields_is_undone() -> Result<()> {
    let (cp, world) = (started().await?, World::new(started().await?, "c34-forged"));
    let policy = json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": "deny" },
        "spec": { "podSelector": {}, "policyTypes": ["Ingress"], "ingress": [{ "from": [{ "podSelector": {} }] }] },
    });
    world.class("std", json!({ "resources": [policy] })).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let mark = cp.audit().mark().await?;
    let kind = GroupVersionKind::gvk("networking.k8s.io", "v1", "NetworkPolicy");
    let resource = ApiResource::from_gvk_with_plural(&kind, "networkpolicies");
    let policies: Api<DynamicObject> = Api::namespaced_with(world.client(), &world.name("pay"), &resource);
    let mut forged = policies.get("deny").await?;
    let metadata = &mut forged.metadata;
    (metadata.managed_fields, metadata.resource_version, metadata.uid) = (None, None, None);
    (metadata.creation_timestamp, metadata.generation) = (None, None);
    forged.data["spec"]["ingress"] = json!([{}]);
    policies.patch("deny", &PatchParams::apply(FIELD_MANAGER).force(), &Patch::Apply(&forged)).await?;
    eventually("the policy allows only pods of the namespace again", async || {
        let ingress = policies.get("deny").await?.data["spec"]["ingress"].clone();
        ensure!(ingress == json!([{ "from": [{ "podSelector": {} }] }]), "{ingress}");
        Ok(())
    })
    .await?;
    // Dry runs show how the server stores the manifest. They use the policy itself, not a name that a tenant could create.
    let dry_runs = cp.audit().since(mark).await?.in_namespace(&world.name("pay")).dry_runs();
    ensure!(!dry_runs.is_empty() && dry_runs.named("deny").len() == dry_runs.len(), "{dry_runs}");
    Ok(())
}

/// Four `ConfigMap`s, and a quota that the API server stores in another form than in the class and that differs by namespace.
#[tokio::test]
async fn c31_a_periodic_pass_reads_each_object_once() -> Result<()> {
    let (cp, world) = (started().await?, World::new(started().await?, "c31-periodic"));
    let quota = |name: &str, cpu: &str| {
        json!({
            "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": name },
            "spec": { "hard": { "limits.cpu": cpu } },
        })
    };
    let items = [
        config_map("a", "1"),
        config_map("b", "{{ .Namespace.Name }}"),
        quota("same", "1000m"),
        quota("own", "{{ .Namespace.Labels.cpu }}"),
    ];
    world.class("std", json!({ "resources": items })).await?;
    for (short, cpu) in [("pay", "1000m"), ("shop", "2000m")] {
        world.namespace(short).of_class("std").label("cpu", cpu).create().await?;
        world.ready(short, "std").await?;
    }
    let asked = async |since| {
        let asked = cp.audit().since(since).await?.by_agent("nsclass-controller");
        anyhow::Ok(asked.filter(|r| ["configmaps", "resourcequotas"].contains(&&*r.resource) && !r.name.is_empty()))
    };
    let mark = cp.audit().mark().await?;
    let passes = async |short: &str, since| {
        let of_one = asked(since).await?.in_namespace(&world.name(short)).named("a");
        anyhow::Ok(of_one.verb("get").len())
    };
    eventually("a second periodic pass", async || {
        for short in ["pay", "shop"] {
            ensure!(passes(short, mark).await? >= 2, "{short}");
        }
        Ok(())
    })
    .await?;
    let mark = cp.audit().mark().await?;
    eventually("two more", async || {
        for short in ["pay", "shop"] {
            ensure!(passes(short, mark).await? >= 2, "{short}");
        }
        Ok(())
    })
    .await?;
    let requests = asked(mark).await?;
    let requests = requests.filter(|r| [world.name("pay"), world.name("shop")].contains(&r.namespace));
    ensure!(requests.verb("get").len() == requests.len(), "more than reads:\n{requests}");
    for count in requests.counts().values() {
        ensure!((1..=3).contains(count), "an object is read more than once in a pass:\n{requests}");
    }
    Ok(())
}

#[tokio::test]
async fn c34_a_recreated_object_is_no_longer_reported_as_deleted() -> Result<()> {
    let world = World::new(started().await?, "c34-again");
    world.class("std", json!({ "drift": "Report", "resources": [config_map("a", "1")] })).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let maps = config_maps(&world, "pay");
    maps.delete("a", &DeleteParams::default()).await?;
    world.not_ready("pay", "Drifted").await?;
    // A tenant may not set our marks, and the object is not watched without them.
    let again = json!({ "metadata": { "name": "a" }, "data": { "value": "1" } });
    maps.create(&PostParams::default(), &serde_json::from_value(again)?).await?;
    world.ready("pay", "std").await?;
    Ok(())
}

#[tokio::test]
async fn the_periodic_pass_repairs_deleted_and_changed_objects() -> Result<()> {
    let world = World::new(started().await?, "periodic");
    world.class("std", json!({ "resources": [config_map("deleted", "1"), config_map("changed", "1")] })).await?;
    world.class("lax", json!({ "drift": "Ignore", "resources": [config_map("changed", "1")] })).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.class("reported", json!({ "drift": "Report", "resources": [config_map("changed", "1")] })).await?;
    world.namespace("own").of_class("lax").create().await?;
    world.namespace("seen").of_class("reported").create().await?;
    world.ready("pay", "std").await?;
    world.ready("own", "lax").await?;
    world.ready("seen", "reported").await?;
    let change = json!({ "data": { "value": "2", "more": "mine" } });
    for namespace in ["pay", "own", "seen"] {
        let patch = Patch::Merge(&change);
        config_maps(&world, namespace).patch("changed", &PatchParams::default(), &patch).await?;
    }
    config_maps(&world, "pay").delete("deleted", &DeleteParams::default()).await?;
    eventually("both objects match the class", async || {
        let maps = config_maps(&world, "pay");
        ensure!(maps.get_opt("deleted").await?.is_some(), "not created again");
        let data = maps.get("changed").await?.data.context("no data")?;
        ensure!(data["value"] == "1" && data["more"] == "mine", "{data:?}");
        Ok(())
    })
    .await?;
    let ready = world.ready("pay", "std").await?.status.context("no status")?;
    let uid = config_maps(&world, "pay").get("deleted").await?.uid();
    ensure!(
        ready.inventory.iter().any(|e| e.name == "deleted" && Some(&e.uid) == uid.as_ref()),
        "{:?}",
        ready.inventory
    );
    eventually("the change is reported and not undone", async || {
        let message = world.not_ready("seen", "Drifted").await?;
        ensure!(message.contains("ConfigMap changed"), "{message}");
        let data = config_maps(&world, "seen").get("changed").await?.data.context("no data")?;
        ensure!(data["value"] == "2", "undone: {data:?}");
        Ok(())
    })
    .await?;
    let ignored = config_maps(&world, "own").get("changed").await?.data.context("no data")?;
    ensure!(ignored["value"] == "2", "drift: Ignore was not heeded: {ignored:?}");
    Ok(())
}

#[tokio::test]
async fn c42_without_namespace_finalizers_cluster_scoped_objects_are_still_deleted() -> Result<()> {
    let world = World::new(started().await?, "never");
    world.class("std", json!({ "resources": [cluster_role()] })).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    ensure_held(&world, "pay", false).await?;
    world.delete_namespace("pay").await?;
    world.gone("pay").await?;
    world.unbound("pay").await?;
    ensure!(role_of(&world, "pay").await?.is_none(), "the ClusterRole still exists");
    Ok(())
}

#[tokio::test]
async fn c31_a_namespace_that_waits_for_a_removal_keeps_its_periodic_pass() -> Result<()> {
    let cp = started().await?;
    let world = World::new(cp, "c31-waiting");
    let about = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "about" } });
    world.class("std", json!({ "resources": [about], "optOutDelay": "1h" })).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    world.leave("pay").await?;
    world.not_ready("pay", "OptingOut").await?;

    let mark = cp.audit().mark().await?;
    eventually("the object is read again and again", async || {
        let reads = cp.audit().since(mark).await?.in_namespace(&world.name("pay")).verb("get").named("about");
        ensure!(reads.len() >= 3, "{reads}");
        Ok(())
    })
    .await
}
