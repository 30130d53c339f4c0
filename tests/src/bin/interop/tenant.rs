//! What a team's folder can do under the class in `deploy/examples/platforms/flux-tenant.yaml`.

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::{ConfigMap, Namespace};
use kube::Api;
use serde_json::json;

use crate::stage::{NAMESPACE, Stage};

const EXAMPLE: &str = include_str!("../../../../deploy/examples/platforms/flux-tenant.yaml");
/// An installation of Flux adds its kinds to the role `edit`.
const SET_UP: &str = r#"
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: flux-kinds, labels: { rbac.authorization.k8s.io/aggregate-to-edit: "true" } }
rules: [{ apiGroups: [kustomize.toolkit.fluxcd.io], resources: ["*"], verbs: ["*"] }]
---
apiVersion: v1
kind: Namespace
metadata: { name: blue, labels: { nsclass.io/name: flux-tenant } }
"#;
const FILE: &str = "blue/staging/app.yaml";

pub async fn play(stage: &Stage) -> Result<()> {
    stage.screen.step("A tenant's folder", "Flux applies it with the account of the example, and has no lockdown.");
    let example = EXAMPLE.replace("flux-system", NAMESPACE).replace("name: teams", "name: origin").replace("10m", "5s");
    let object = |version: &str, kind: &str, rest: &str| {
        format!("apiVersion: {version}\nkind: {kind}\nmetadata: {{ name: of-blue }}\n{rest}")
    };
    stage.repository.commit(FILE, &object("v1", "ConfigMap", "")).await?;
    stage.repository.commit("blue/beyond/namespace.yaml", &object("v1", "Namespace", "")).await?;
    stage.cp.apply_yaml(&format!("{example}---{SET_UP}")).await?;
    let maps = Api::<ConfigMap>::namespaced(stage.cp.admin(), "blue");
    stage.check("a ConfigMap is applied", async || Ok(maps.get("of-blue").await?)).await?;

    let source = json!({ "kind": "GitRepository", "name": "origin", "namespace": NAMESPACE });
    let nested =
        format!("spec: {}\n", json!({ "sourceRef": source, "path": "blue/beyond", "interval": "1h", "prune": false }));
    for (version, kind, resource, rest) in [
        ("v1", "ResourceQuota", "resourcequotas", ""),
        (
            "rbac.authorization.k8s.io/v1",
            "RoleBinding",
            "rolebindings",
            "roleRef: { kind: ClusterRole, name: admin }\n",
        ),
        ("kustomize.toolkit.fluxcd.io/v1", "Kustomization", "kustomizations", &nested),
    ] {
        stage.repository.commit(FILE, &object(version, kind, rest)).await?;
        let refusal = format!("cannot patch resource \"{resource}\"");
        stage
            .check(&format!("a {kind} is refused"), async || {
                stage.ready_says("Kustomization", "team-blue", "message", &refusal).await
            })
            .await?;
    }
    let namespaces = Api::<Namespace>::all(stage.cp.admin());
    ensure!(namespaces.get_opt("of-blue").await?.is_none(), "the team has created a Namespace");

    stage.cp.apply_yaml(&example.replace("ClusterRole, name: flux-tenant", "ClusterRole, name: edit")).await?;
    stage
        .check("with the role edit instead, the same folder creates a Namespace", async || {
            Ok(namespaces.get("of-blue").await.map(drop)?)
        })
        .await
}
