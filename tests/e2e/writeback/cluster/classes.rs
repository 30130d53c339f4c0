//! The move-in of `docs/move-in.md` beside a target, with the operator's admission policies (folders.md F37, F79).

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::{core::v1::Event, networking::v1::NetworkPolicy};
use kube::{
    Api, ResourceExt,
    api::{ApiResource, DynamicObject, GroupVersionKind, ListParams, Patch, PatchParams},
};
use nsclass_shared::{
    api::WatchRule,
    names::{CLASS_LABEL, EXCEPT_ANNOTATION, MANAGED_LABEL},
};
use nsclass_testkit::{OPERATOR_NAMESPACE, eventually, rights::for_kinds};
use serde_json::{Value, json};

use crate::helpers::{
    classes::follows,
    writeback::{KUSTOMIZATION, LABEL, Stage},
};

const TEAM: &str = "deployer";
const DENY: &str = "\
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: deny
spec:
  podSelector: {}
  policyTypes: [Ingress]
";

#[tokio::test]
async fn f37_f79_the_team_can_apply_its_folder_after_each_step_of_a_move_in() -> Result<()> {
    let stage = Stage::open_in_suite("writeback-beside-classes", "f79").await?;
    stage.cp.install_policies().await?;
    grant_rights(&stage).await?;
    push_manifests(&stage, true)?;
    eventually("the team's first apply passes", async || apply_folder(&stage).await).await?;
    let _controller = stage.controller().await?;
    let _writer = stage.writer().await?;
    watch_namespace(&stage).await?;
    check_folder(&stage, "start").await?;

    // The class adopts the policy. The label that a person has set is written, and the old manifest stays as it is.
    let class = stage.class("team", class_spec(&["Ingress"])).await?;
    stage.join("pay", "team").await?;
    follows(&stage, "pay", &class).await?;
    stage.file_says("apps/namespace.yaml", CLASS_LABEL).await?;
    stage.has_event("ManagedByClass", "/deny").await?;
    ensure!(check_folder(&stage, "adopted").await?.contains(DENY));

    push_manifests(&stage, false)?;
    ensure!(!check_folder(&stage, "manifest-removed").await?.contains("NetworkPolicy\n"));

    let class = stage.class("team", class_spec(&["Ingress", "Egress"])).await?;
    follows(&stage, "pay", &class).await?;
    ensure!(!check_folder(&stage, "class-edited").await?.contains("NetworkPolicy\n"));

    edit_namespace(&stage, "make", json!({ "annotations": { EXCEPT_ANNOTATION: "NetworkPolicy/deny" } })).await?;
    until_managed(&stage, false).await?;
    ensure!(!check_folder(&stage, "exception-made").await?.contains("NetworkPolicy\n"));

    // Without the applier's entry, nothing but the exception keeps the object from getting a document.
    let policies: Api<NetworkPolicy> = Api::namespaced(stage.cp.impersonate(TEAM, &[]), &stage.name("pay"));
    let edit = json!({ "metadata": { "managedFields": [{}] }, "spec": { "policyTypes": ["Egress"] } });
    policies.patch("deny", &PatchParams::default(), &Patch::Merge(edit)).await?;
    ensure!(!check_folder(&stage, "exception-edited").await?.contains("NetworkPolicy\n"));

    edit_namespace(&stage, "end", json!({ "annotations": { EXCEPT_ANNOTATION: null } })).await?;
    until_managed(&stage, true).await?;
    ensure!(!check_folder(&stage, "exception-ended").await?.contains("NetworkPolicy\n"));

    // The class has made the orphan, and no person has asked for its document.
    edit_namespace(&stage, "leave", json!({ "labels": { CLASS_LABEL: null } })).await?;
    until_managed(&stage, false).await?;
    let text = check_folder(&stage, "class-left").await?;
    ensure!(!text.contains(CLASS_LABEL) && !text.contains("NetworkPolicy\n"), "{text}");

    let events = stage.of::<Event>("pay").list(&ListParams::default()).await?;
    let count = |reason: &str| events.iter().filter(|event| event.reason.as_deref() == Some(reason)).count();
    ensure!(count("ManagedByClass") == 1 && count("Conflict") == 0 && count("NotWritten") == 0, "{events:?}");
    Ok(())
}

/// A class like an imported one, which also sets fields on the Namespace and on the account `default`.
fn class_spec(policy_types: &[&str]) -> Value {
    let policy = json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": "deny" },
        "spec": { "podSelector": {}, "policyTypes": policy_types },
    });
    let account = json!({
        "apiVersion": "v1", "kind": "ServiceAccount", "metadata": { "name": "default" },
        "imagePullSecrets": [{ "name": "platform-registry" }],
    });
    json!({
        "adoption": "Adopt", "onDelete": "Orphan", "optOutDelay": "0s", "resources": [policy, account],
        "namespaceMetadata": { "labels": { "platform-tier": "gold" } },
    })
}

/// Lets the operator and the team use the kinds of the folder. Only the controller has the verb `manage`.
async fn grant_rights(stage: &Stage) -> Result<()> {
    let name = stage.name("kinds");
    let rules = [
        for_kinds("", &["configmaps", "serviceaccounts", "namespaces"]),
        for_kinds("networking.k8s.io", &["networkpolicies"]),
    ];
    let role = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": { "name": name }, "rules": rules,
    });
    let binding = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding", "metadata": { "name": name },
        "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": name },
        "subjects": [
            { "kind": "User", "name": TEAM },
            { "kind": "ServiceAccount", "namespace": OPERATOR_NAMESPACE, "name": stage.name("controller") },
            { "kind": "ServiceAccount", "namespace": OPERATOR_NAMESPACE, "name": stage.name("writeback") },
        ],
    });
    stage.cp.apply_yaml(&format!("{role}\n---\n{binding}")).await.map(drop)
}

/// Pushes the folder with the manifests of the Namespace and the policy, or removes that of the policy again.
fn push_manifests(stage: &Stage, has_policy: bool) -> Result<()> {
    let namespace = stage.name("pay");
    let person = stage.origin.person(if has_policy { "jane" } else { "joe" })?;
    let mut kustomization = KUSTOMIZATION.replace("NAMESPACE", &namespace) + "- namespace.yaml\n";
    if has_policy {
        let labels = format!("  labels:\n    {LABEL}: {}\n", stage.name("in"));
        let manifest = format!("apiVersion: v1\nkind: Namespace\nmetadata:\n  name: {namespace}\n{labels}");
        person.write("apps/namespace.yaml", &manifest)?;
        person.write("apps/deny.yaml", DENY)?;
        kustomization += "- deny.yaml\n";
    } else {
        person.remove("apps/deny.yaml")?;
    }
    person.write("apps/kustomization.yaml", &kustomization)?;
    person.push("Edit the manifests")
}

/// Creates a target whose rules watch the Namespace, and the kinds of the class in it.
async fn watch_namespace(stage: &Stage) -> Result<()> {
    stage.provider("pay", json!({})).await?;
    stage.target("pay", "apps", json!({})).await?;

    let author = json!({ "user": "test-admin", "groups": ["system:masters"] });
    let kinds = json!([
        { "apiGroups": [""], "resources": ["configmaps", "serviceaccounts"] },
        { "apiGroups": ["networking.k8s.io"], "resources": ["networkpolicies"] },
    ]);
    let spec = json!({ "targetRef": { "name": "apps" }, "author": author, "rules": kinds });
    stage.make::<WatchRule>("pay", "objects", spec).await?;

    let selector = json!({ "matchLabels": { LABEL: stage.name("in") } });
    let cluster_rule = json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "ClusterWatchRule", "metadata": { "name": stage.name("namespace") },
        "spec": {
            "targetRef": { "name": "apps", "namespace": stage.name("pay") }, "author": author,
            "rules": [{ "apiGroups": [""], "resources": ["namespaces"], "labelSelector": selector }],
        },
    });
    stage.cp.apply_yaml(&cluster_rule.to_string()).await?;

    eventually("the target has compared the Namespace, the policy and both maps", async || {
        let status = stage.status("GitTarget", "pay", "apps").await?;
        ensure!(status.to_string().contains("all changes are pushed; 4 of 4"), "{status}");
        Ok(())
    })
    .await
}

/// Patches the metadata of the Namespace. A removal is committed only with a new value, so this also notes a `reason`.
async fn edit_namespace(stage: &Stage, reason: &str, mut metadata: Value) -> Result<()> {
    metadata["annotations"]["example.com/reason"] = json!(reason);
    let patch = json!({ "metadata": metadata });
    stage.namespaces().patch(&stage.name("pay"), &PatchParams::default(), &Patch::Merge(patch)).await?;
    Ok(())
}

async fn until_managed(stage: &Stage, is_managed: bool) -> Result<()> {
    eventually("the marks of the policy have changed", async || {
        let policy = stage.of::<NetworkPolicy>("pay").get("deny").await?;
        ensure!(policy.labels().contains_key(MANAGED_LABEL) == is_managed, "{:?}", policy.labels());
        Ok(())
    })
    .await
}

/// Waits until write-back has handled a step. Checks that the folder has nothing of the class, and that the team can
/// apply it. Returns the text of all files.
async fn check_folder(stage: &Stage, step: &str) -> Result<String> {
    // This edit comes after the changes of the step, so its commit does too.
    stage.put("pay", "one", step).await?;
    stage.file_says("apps/settings.yaml", step).await?;
    eventually("no edit waits", async || {
        let status = stage.status("GitTarget", "pay", "apps").await?;
        ensure!(status.to_string().contains("all changes are pushed"), "{step}: {status}");
        Ok(())
    })
    .await?;

    let text: String = stage.origin.files()?.into_values().collect();
    let without_keys_of_people = text.replace(CLASS_LABEL, "").replace(EXCEPT_ANNOTATION, "");
    for word in ["nsclass.io/", "platform-registry", "platform-tier"] {
        ensure!(!without_keys_of_people.contains(word), "{step}: the folder has {word}:\n{text}");
    }
    apply_folder(stage).await.with_context(|| format!("{step}: the team cannot apply\n{text}"))?;
    Ok(text)
}

/// Applies every document as Flux does, with the rights of the team.
async fn apply_folder(stage: &Stage) -> Result<()> {
    let client = stage.cp.impersonate(TEAM, &[]);
    let params = PatchParams::apply("kustomize-controller").force();
    let mut files = stage.origin.files()?;
    files.retain(|path, _| path.starts_with("apps/") && path != "apps/kustomization.yaml");

    for text in files.values() {
        for document in serde_saphyr::from_multiple::<DynamicObject>(text)? {
            let kind = GroupVersionKind::try_from(document.types.as_ref().context("no kind")?)?;
            let resource = ApiResource::from_gvk(&kind);
            let api: Api<DynamicObject> = if kind.kind == "Namespace" {
                Api::all_with(client.clone(), &resource)
            } else {
                Api::namespaced_with(client.clone(), &stage.name("pay"), &resource)
            };
            api.patch(&document.name_any(), &params, &Patch::Apply(&document)).await?;
        }
    }
    Ok(())
}
