//! A typo, a stale cache or a restore takes nothing away, and gives no access too early.

mod access;
mod admission;
mod backups;
mod lag;
mod old_caches;
mod time;
mod typos;

use anyhow::{Context, Result, ensure};
use kube::{
    Api, ResourceExt,
    api::{DynamicObject, ListParams},
};
use nsclass_shared::api::get_condition;
use nsclass_testkit::World;
use serde_json::{Value, json};

use crate::helpers::classes::{class_says, objects};

const RBAC: &str = "rbac.authorization.k8s.io";

fn deny() -> Value {
    let spec = json!({ "podSelector": {}, "policyTypes": ["Ingress"] });
    json!({ "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": "deny" }, "spec": spec })
}

fn grant(name: &str) -> Value {
    json!({
        "apiVersion": format!("{RBAC}/v1"), "kind": "RoleBinding", "metadata": { "name": name },
        "roleRef": { "apiGroup": RBAC, "kind": "ClusterRole", "name": "view" },
        "subjects": [{ "kind": "Group", "name": "team" }],
    })
}

fn policies(world: &World, short: &str) -> Api<DynamicObject> {
    objects(world, short, "networking.k8s.io/v1", "NetworkPolicy", "networkpolicies")
}

/// Checks that the namespace has exactly these role bindings.
async fn ensure_grants(world: &World, short: &str, expected: &[&str]) -> Result<()> {
    let grants = objects(world, short, &format!("{RBAC}/v1"), "RoleBinding", "rolebindings");
    let found: Vec<String> = grants.list(&ListParams::default()).await?.iter().map(ResourceExt::name_any).collect();
    ensure!(found == expected, "{found:?}");
    Ok(())
}

/// Waits until the rollout of the class `std` is halted.
async fn halted(world: &World) -> Result<()> {
    let status = class_says(world, "std", |status| {
        let said = get_condition(&status.conditions, "RolledOut").context("no condition")?;
        ensure!(said.reason == "RolloutHalted", "{}: {}", said.reason, said.message);
        let ready = get_condition(&status.conditions, "Ready").context("no condition")?;
        ensure!(ready.status == "False", "{ready:?}");
        Ok(())
    });
    status.await.map(drop)
}
