//! A few namespaces as a platform team keeps them by hand, for the move into a class.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use kube::{
    Api, Client, ResourceExt,
    api::{ApiResource, DynamicObject, GroupVersionKind, ListParams},
};
use serde_json::{Value, json};

use crate::{ControlPlane, Identity, Program, ScratchDir};

/// The label of these namespaces. Its value is their prefix.
pub const LABEL: &str = "example.com/platform";
/// Their names after the prefix. The last has a policy of another shape, and one that only it has.
pub const TEAMS: [&str; 4] = ["billing", "catalog", "search", "legacy"];

/// The manifest of a Namespace, with a comment.
pub fn namespace(prefix: &str, team: &str) -> String {
    format!(
        "apiVersion: v1\nkind: Namespace\nmetadata:\n  name: {prefix}-{team} # ask the team first\n  labels:\n    {LABEL}: {prefix}\n"
    )
}

/// The objects of a namespace, each with its name. They leave defaults out, and spell quantities as people do.
pub fn objects(prefix: &str, team: &str) -> Vec<(String, String)> {
    let namespace = format!("{prefix}-{team}");
    let object = |version: &str, kind: &str, name: &str, fields: &str| {
        let metadata = format!("metadata: {{ name: {name}, namespace: {namespace} }}");
        (name.to_owned(), format!("apiVersion: {version}\nkind: {kind}\n{metadata}\n{fields}\n"))
    };
    let (pods, more) = if team == "search" { (80, ", { kind: Group, name: data }") } else { (20, "") };
    let grant = format!(
        "roleRef: {{ apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: admin }}\n\
         subjects: [{{ kind: Group, name: {team}-team }}{more}, {{ kind: Group, name: on-call }}]"
    );
    let from = if team == "legacy" { "{}" } else { "{ from: [{ podSelector: {} }], ports: [{ port: 8080 }] }" };
    let policy = |name, rule| {
        object(
            "networking.k8s.io/v1",
            "NetworkPolicy",
            name,
            &format!("spec: {{ podSelector: {{}}, ingress: [{rule}] }}"),
        )
    };
    let mut all = vec![
        object("rbac.authorization.k8s.io/v1", "RoleBinding", &format!("{namespace}-admin"), &grant),
        object("v1", "ResourceQuota", "compute", &format!("spec: {{ hard: {{ pods: {pods} }} }}")),
        object(
            "v1",
            "LimitRange",
            "defaults",
            "spec: { limits: [{ type: Container, default: { cpu: 1000m, memory: 1024Mi } }] }",
        ),
        policy("default", from),
    ];
    all.extend((team == "legacy").then(|| policy("from-outside", "{ from: [{ namespaceSelector: {} }] }")));
    all
}

/// All manifests of a namespace, as one file.
pub fn file(prefix: &str, team: &str) -> String {
    objects(prefix, team).into_iter().fold(namespace(prefix, team), |file, (_, object)| file + "---\n" + &object)
}

/// The UID and the content of every guardrail and binding in these namespaces.
///
/// # Errors
/// When they cannot be listed.
pub async fn state(client: &Client, prefix: &str) -> Result<BTreeMap<String, Value>> {
    let mut all = BTreeMap::new();
    let kinds = [
        ("rbac.authorization.k8s.io", "RoleBinding"),
        ("", "ResourceQuota"),
        ("", "LimitRange"),
        ("networking.k8s.io", "NetworkPolicy"),
    ];
    for (team, (group, kind)) in TEAMS.into_iter().flat_map(|team| kinds.map(|kind| (team, kind))) {
        let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, "v1", kind));
        let api = Api::<DynamicObject>::namespaced_with(client.clone(), &format!("{prefix}-{team}"), &resource);
        for object in api.list(&ListParams::default()).await? {
            let content = ["spec", "roleRef", "subjects"].map(|field| &object.data[field]);
            all.insert(format!("{team} {kind} {}", object.name_any()), json!([object.uid(), content]));
        }
    }
    Ok(all)
}

/// Applies the class in the output of `nsclass import namespaces`, and runs `nsclass move-in` for its keys.
///
/// # Errors
/// When the API server refuses the class, or a namespace does not get its keys.
pub async fn apply(cp: &ControlPlane, output: &str) -> Result<()> {
    let (class, _) = output.split_once("\n---\n").context("the output has no keys")?;
    cp.apply_yaml(class).await?;

    let dir = ScratchDir::new("nsclass-keys-")?;
    let file = dir.path().join("move.yaml");
    std::fs::write(&file, output)?;
    let move_in = Program::named("nsclass").args(["move-in", "-f"]).arg(&file);
    move_in.env("KUBECONFIG", cp.kubeconfig("move-in", &Identity::Admin)?).exits_with(0).await.map(drop)
}
