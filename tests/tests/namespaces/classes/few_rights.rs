//! A controller without some permissions (class.md C37, fault 11), on an exclusive control plane.

use anyhow::{Result, ensure};
use k8s_openapi::api::{core::v1::Secret, rbac::v1::ClusterRoleBinding};
use kube::{Api, api::DeleteParams};
use nsclass_testkit::{ControlPlane, Identity, Operator, OperatorOptions, World, eventually};
use serde_json::{Value, json};

use crate::helpers::classes::{config_map, ensure_maps, items, maps, objects, says};

const USER: &str = "few-rights";

/// The permissions that it needs for itself and for `ConfigMap`s.
const ROLE: &str = r#"
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: few-rights }
rules:
- { apiGroups: [""], resources: [namespaces], verbs: [get, list, watch, patch] }
- { apiGroups: [nsclass.io], resources: ["*"], verbs: ["*"] }
- { apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], verbs: [get, list, watch] }
- { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, watch, create, patch] }
- { apiGroups: [""], resources: [configmaps], verbs: [get, create, patch, delete] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: few-rights }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: few-rights }
subjects: [{ apiGroup: rbac.authorization.k8s.io, kind: User, name: few-rights }]
"#;

/// A permission that is granted and revoked.
const SECRETS: &str = r#"
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: secrets }
rules: [{ apiGroups: [""], resources: [secrets], verbs: [get, create, patch, delete] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: secrets }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: secrets }
subjects: [{ apiGroup: rbac.authorization.k8s.io, kind: User, name: few-rights }]
"#;

/// The permissions for one `ConfigMap` that a class copies.
const SOURCE: &str = r#"
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: source, namespace: default }
rules: [{ apiGroups: [""], resources: [configmaps], resourceNames: [kube-root-ca.crt], verbs: [get, list, watch] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: source, namespace: default }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: source }
subjects: [{ apiGroup: rbac.authorization.k8s.io, kind: User, name: few-rights }]
"#;

fn secret(value: &str) -> Value {
    json!({ "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "s" }, "stringData": { "k": value } })
}

fn grant() -> Value {
    json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": "team" },
        "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "admin" },
        "subjects": [{ "apiGroup": "rbac.authorization.k8s.io", "kind": "Group", "name": "team" }],
    })
}

#[tokio::test]
async fn fault11_c49_a_missing_permission_affects_only_its_own_items() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    cp.apply_yaml(ROLE).await?;
    let identity = Some(Identity::user(USER, &[]));
    let operator = Operator::start(&cp, OperatorOptions { identity, ..OperatorOptions::default() }).await?;
    let world = World::new(&cp, "fault11");

    // Not granted yet: the message names the item and the missing permission, and the other objects are applied.
    let class = |v: &str| items(&[config_map("a", &json!({ "v": v })), secret(v)]);
    world.class("std", class("1")).await?;
    world.namespace("pay").of_class("std").create().await?;
    let message = world.not_ready("pay", "Forbidden").await?;
    says(&message, &["Secret s", USER, "secrets", "grant the controller's ServiceAccount the missing permission"])?;
    ensure_maps(&world, "pay", &["a"]).await?;

    // Granted: the next retry succeeds.
    cp.apply_yaml(SECRETS).await?;
    world.ready("pay", "std").await?;

    // Revoked while running, and the class is edited.
    let bindings: Api<ClusterRoleBinding> = Api::all(world.client());
    bindings.delete("secrets", &DeleteParams::default()).await?;
    let tenant = cp.impersonate(USER, &[]);
    let secrets: Api<Secret> = Api::namespaced(tenant, &world.name("pay"));
    eventually("the permission is revoked", async || {
        ensure!(secrets.get("s").await.is_err(), "it may still read");
        Ok(())
    })
    .await?;
    world.class("std", class("2")).await?;
    says(&world.not_ready("pay", "Forbidden").await?, &["Secret s", USER])?;
    let map = maps(&world, "pay").get("a").await?;
    ensure!(map.data.is_some_and(|d| d["v"] == "2"), "the ConfigMap did not follow the edit");
    world.class("other", items(&[config_map("b", &json!({}))])).await?;
    world.namespace("tax").of_class("other").create().await?;
    world.ready("tax", "other").await?;

    // Granted again.
    cp.apply_yaml(SECRETS).await?;
    world.ready("pay", "std").await?;

    // The server refuses to let the controller grant permissions that it lacks, and names them.
    let rights = SECRETS.replace("secrets", "rolebindings").replace("[\"\"]", "[rbac.authorization.k8s.io]");
    cp.apply_yaml(&rights).await?;
    world.class("granting", items(&[config_map("a", &json!({})), grant()])).await?;
    world.namespace("grant").of_class("granting").create().await?;
    eventually("the RoleBinding is refused because of its permissions", async || {
        let message = world.not_ready("grant", "Forbidden").await?;
        says(&message, &["RoleBinding team", "does not have and cannot grant", USER])
    })
    .await?;
    ensure_maps(&world, "grant", &["a"]).await?;
    let grants = objects(&world, "grant", "rbac.authorization.k8s.io/v1", "RoleBinding", "rolebindings");
    ensure!(grants.get_opt("team").await?.is_none(), "the RoleBinding was created");

    // A source of copies needs permissions only for that object (class.md C65).
    let mut copy = config_map("ca", &json!(null));
    copy["metadata"]["annotations"] = json!({ "nsclass.io/from": "default/kube-root-ca.crt" });
    world.class("copying", items(&[copy])).await?;
    world.namespace("copy").of_class("copying").create().await?;
    let message = world.not_ready("copy", "Forbidden").await?;
    says(&message, &["ConfigMap ca", "the controller cannot read ConfigMap default/kube-root-ca.crt", "rbac-check"])?;
    cp.apply_yaml(SOURCE).await?;
    world.ready("copy", "copying").await?;
    ensure!(maps(&world, "copy").get("ca").await?.data.is_some_and(|data| data.contains_key("ca.crt")), "no data");
    operator.program().ensure_running()
}

/// The API server looks up only a role that its client may not bind, so an admin would not meet these refusals. This controller may
/// not list roles either.
#[tokio::test]
async fn c50_a_role_binding_keeps_its_role_if_the_new_one_is_missing_or_may_not_be_bound() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let rules = "
- { apiGroups: [rbac.authorization.k8s.io], resources: [rolebindings], verbs: [get, list, watch, create, patch, delete] }
- { apiGroups: [rbac.authorization.k8s.io], resources: [clusterroles], resourceNames: [admin], verbs: [bind] }
---";
    cp.apply_yaml(&ROLE.replace("\n---", rules)).await?;
    let identity = Some(Identity::user(USER, &[]));
    let operator = Operator::start(&cp, OperatorOptions { identity, ..OperatorOptions::default() }).await?;
    let world = World::new(&cp, "c50");
    world.class("std", items(&[grant()])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;

    let grants = objects(&world, "pay", "rbac.authorization.k8s.io/v1", "RoleBinding", "rolebindings");
    let before = grants.get("team").await?;
    for (role, reason, words) in
        [("veiw", "ApplyFailed", "ClusterRole veiw does not exist"), ("edit", "Forbidden", "bind")]
    {
        let mut edit = grant();
        edit["roleRef"]["name"] = json!(role);
        world.class("std", items(&[edit])).await?;
        says(&world.not_ready("pay", reason).await?, &[words])?;
    }
    world.class("std", items(&[grant()])).await?;
    world.ready("pay", "std").await?;
    ensure!(grants.get("team").await? == before, "it was changed");
    says(&operator.log()?, &["grant list and watch on clusterroles"])
}
