//! The tools that apply a class, and what an undo means for them (class.md C74).
//!
//! An **applier** is a field manager that has written the spec with a server-side apply. Each entry of `managedFields`
//! lists the fields of one manager as a tree:
//!
//! ```yaml
//! manager: kustomize-controller
//! operation: Apply
//! fieldsV1: { "f:spec": { "f:rollout": { "f:paused": {} } } }
//! ```

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{FieldsV1, ManagedFieldsEntry};
use kube::{
    Client, ResourceExt,
    api::{DynamicObject, Patch, PatchParams},
};
use nsclass_manifests::appliers::{HELM, Tool};
use nsclass_reconcile::live::fields::merge_patch;
use nsclass_shared::class::budget::MAX_CLIENT_SIDE_BYTES;
use serde_json::{Value, json};

use crate::{
    classes::classes,
    cluster::with_managers,
    conflict::write_while_unchanged,
    escape::shell,
    input::drop_empty_fields,
    managers::{HAND_MANAGER, LAST_APPLIED},
};

/// The field manager of an undo.
pub(super) const UNDO_MANAGER: &str = "nsclass-undo";
/// The longest record of `kubectl apply` that an undo writes. It leaves room for the other annotations.
const MAX_RECORD_BYTES: usize = MAX_CLIENT_SIDE_BYTES - 6 * 1024;

/// The field that `pause` and `resume` set.
pub(super) const PAUSED: [&str; 3] = ["spec", "rollout", "paused"];

/// The tool that would undo a change of the class.
pub(super) fn gitops_tool(class: &DynamicObject) -> Option<&'static Tool> {
    class.managed_fields().iter().find_map(gitops_tool_of)
}

fn gitops_tool_of(entry: &ManagedFieldsEntry) -> Option<&'static Tool> {
    Tool::of_manager(entry.manager.as_deref()?).filter(|tool| tool.is_gitops)
}

/// The JSON patch that removes the entries of Flux and Argo CD from `managedFields`. An entry stays after its tool has
/// stopped applying the class. `None` unless another manager has written the spec, which is a sign of that.
pub(super) fn handover_patch(class: &DynamicObject) -> Option<Value> {
    let entries = class.managed_fields().iter().enumerate().rev();
    let (of_tools, others): (Vec<_>, Vec<_>) = entries.partition(|(_, entry)| gitops_tool_of(entry).is_some());
    let remove = |(index, entry): (usize, &ManagedFieldsEntry)| {
        let path = format!("/metadata/managedFields/{index}");
        [
            json!({ "op": "test", "path": format!("{path}/manager"), "value": entry.manager }),
            json!({ "op": "remove", "path": path }),
        ]
    };
    let has_others =
        others.iter().any(|(_, entry)| writes_spec(entry) && entry.manager.as_deref() != Some(HAND_MANAGER));
    has_others.then(|| of_tools.into_iter().flat_map(remove).collect())
}

/// What Flux or Argo CD has applied of a class.
pub(super) struct Applied {
    pub(super) tool: &'static Tool,
    live: Value,
    /// The fields that the tool owns.
    owned: Value,
    /// Its last client-side apply. That does not make it the owner of a field which had its value already.
    client_side: Value,
}

impl Applied {
    pub(super) fn of(class: &DynamicObject) -> Option<Self> {
        let mut applied =
            Self { tool: gitops_tool(class)?, live: json!(class), owned: json!({}), client_side: Value::Null };
        for entry in class.managed_fields().iter().filter(|entry| gitops_tool_of(entry).is_some()) {
            add(&mut applied.owned, fields(entry));
        }
        let text = applied.value(&["metadata", "annotations", LAST_APPLIED]).and_then(Value::as_str);
        applied.client_side = text.and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default();
        Some(applied)
    }

    /// Whether a command has taken the pause over from a server-side apply, so that the value in Git is unknown.
    pub(super) fn may_have_lost_pause(&self, class: &DynamicObject) -> bool {
        let mut by_hand = class.managed_fields().iter().filter(|entry| entry.manager.as_deref() == Some(HAND_MANAGER));
        self.client_side.is_null() && by_hand.any(|entry| fields(entry)["f:spec"]["f:rollout"]["f:paused"].is_object())
    }

    /// The value that Git has for a field.
    pub(super) fn value(&self, path: &[&str]) -> Option<&Value> {
        let is_owned = path.iter().try_fold(&self.owned, |fields, key| fields.get(format!("f:{key}"))).is_some();
        path.iter().try_fold(if is_owned { &self.live } else { &self.client_side }, |value, key| value.get(key))
    }
}

/// An undo owns the fields that it changes, so the next server-side apply would meet a conflict. If only one manager
/// has applied the spec `before`, this hands the fields to that manager. Returns whether no conflict is left.
pub(super) async fn hand_back(client: &Client, before: &DynamicObject, is_dry_run: bool) -> bool {
    let appliers: Vec<_> = spec_writers(before, "Apply").collect();
    match appliers[..] {
        [] => true,
        [only] => is_dry_run || transfer(client, &before.name_any(), only).await.is_ok(),
        _ => false,
    }
}

/// Says how those who have written the spec of a class can spoil its undo.
pub(super) fn notes_on_writers(class: &DynamicObject, is_handed_back: bool) -> Vec<String> {
    let name = class.name_any();
    let managers = |operation| spec_writers(class, operation).filter_map(|entry| entry.manager.as_deref());
    let reminder = |manager: &str| {
        format!("{manager} applies NamespaceClass {name}. Correct its file, or a later apply can bring the edit back")
    };
    let appliers: Vec<&str> = managers("Apply").collect();
    let mut notes: Vec<String> = appliers.iter().copied().map(reminder).collect();
    if !is_handed_back {
        let appliers = appliers.join(" and ");
        notes.push(format!("the next apply of NamespaceClass {name} by {appliers} needs --force-conflicts"));
    }
    for manager in managers("Update").filter(|manager| !appliers.contains(manager) && !is_run_by_hand(manager)) {
        if HELM.managers.contains(&manager) {
            notes.push(reminder(manager));
            notes.extend(notes_on_client_side_helm(class));
        } else {
            notes.push(format!(
                "{manager} has written the spec of NamespaceClass {name}. If it applies the class again, it can bring \
                 the edit back, so correct its source"
            ));
        }
    }
    notes
}

fn is_run_by_hand(manager: &str) -> bool {
    manager.starts_with("kubectl") || [HAND_MANAGER, UNDO_MANAGER].contains(&manager)
}

/// The remedy touches only the class. A rollback of the release would delete the Namespaces that later releases have
/// added, and `kubectl apply` would not remove a field that the undo has brought back.
fn notes_on_client_side_helm(class: &DynamicObject) -> [String; 2] {
    let annotation = |key: &str| class.annotations().get(key).map(String::as_str).map(shell);
    let release = annotation("meta.helm.sh/release-name").unwrap_or_else(|| "RELEASE".to_owned());
    let namespace = annotation("meta.helm.sh/release-namespace").map(|name| format!(" -n {name}")).unwrap_or_default();
    [
        format!(
            "the next helm upgrade can be partial, because Helm sends only what differs between two releases. \
             To see what is missing after that upgrade, run: helm get manifest {release}{namespace} | nsclass plan -f -"
        ),
        format!(
            "to complete a partial upgrade, replace the spec with the one in that manifest: \
             kubectl edit namespaceclass {}",
            class.name_any()
        ),
    ]
}

/// The managers that have written the spec with this operation: `Apply` on the server side, or else `Update`.
fn spec_writers<'c>(class: &'c DynamicObject, operation: &'c str) -> impl Iterator<Item = &'c ManagedFieldsEntry> {
    let entries = class.managed_fields().iter();
    entries.filter(move |entry| writes_spec(entry) && entry.operation.as_deref() == Some(operation))
}

async fn transfer(client: &Client, name: &str, applier: &ManagedFieldsEntry) -> kube::Result<()> {
    let api = classes(client);
    let write = async |class: DynamicObject| {
        let is_applier =
            |entry: &ManagedFieldsEntry| (&entry.manager, &entry.operation) == (&applier.manager, &applier.operation);
        let (own, mut entries): (Vec<_>, Vec<_>) = class.managed_fields().iter().cloned().partition(is_applier);
        let mut all = own.first().map_or_else(|| json!({}), |entry| fields(entry).clone());
        // The undo keeps its annotations, or the next apply would remove them.
        for entry in entries.iter_mut().filter(|entry| entry.manager.as_deref() == Some(UNDO_MANAGER)) {
            if let Some(spec) = entry.fields_v1.as_mut().and_then(|fields| fields.0.as_object_mut()?.remove("f:spec")) {
                add(&mut all, &json!({ "f:spec": spec }));
            }
        }
        entries.push(ManagedFieldsEntry { fields_v1: Some(FieldsV1(all)), ..applier.clone() });
        let metadata = json!({ "resourceVersion": class.resource_version(), "managedFields": entries });
        api.patch_metadata(name, &PatchParams::default(), &Patch::Merge(json!({ "metadata": metadata })))
            .await
            .map(drop)
    };
    let read = async || with_managers(client, &api, name).await;
    write_while_unchanged(read().await?, read, |class| class.metadata.generation, write).await
}

/// The new record of a client-side `kubectl apply`, with the fields that an undo to `spec` changes. That apply removes
/// only the fields in its record, so it could never remove one that the undo has brought back.
pub(super) fn last_applied_after_undo(class: &DynamicObject, spec: &Value) -> Option<String> {
    let mut record: Value = serde_json::from_str(class.annotations().get(LAST_APPLIED)?).ok()?;
    json_patch::merge(record.get_mut("spec")?, &merge_patch(&class.data["spec"], spec)?);
    // The webhook refuses a new record with a null in a selector.
    drop_empty_fields(record.get_mut("spec")?);
    // The undo must not fail because its annotations are too large.
    Some(format!("{record}\n")).filter(|text| text.len() <= MAX_RECORD_BYTES)
}

fn writes_spec(entry: &ManagedFieldsEntry) -> bool {
    fields(entry)["f:spec"].is_object()
}

fn fields(entry: &ManagedFieldsEntry) -> &Value {
    entry.fields_v1.as_ref().map_or(&Value::Null, |fields| &fields.0)
}

/// Adds one set of fields to another.
fn add(all: &mut Value, more: &Value) {
    for (field, below) in more.as_object().into_iter().flatten() {
        if all[field].is_null() {
            all[field] = json!({});
        }
        add(&mut all[field], below);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c74_the_record_of_kubectl_gets_what_an_undo_changes_and_no_field_of_others() {
        let record = |spec: Value| format!("{}\n", json!({ "spec": spec }));
        let applied = record(json!({ "adoption": "Adopt", "values": { "a": "1", "b": "2" } }));
        let live = json!({ "adoption": "Adopt", "drift": "Report", "values": { "a": "1", "b": "2", "own": "x" } });
        let class = json!({ "metadata": { "annotations": { LAST_APPLIED: applied } }, "spec": live });
        let class = serde_json::from_value(class).unwrap();
        let restored = json!({ "drift": "Report", "includes": ["base"], "values": { "a": "1", "c": "3", "own": "x" } });
        let recorded = last_applied_after_undo(&class, &restored).map(|text| serde_json::from_str(&text).unwrap());
        assert_eq!(recorded, Some(json!({ "spec": { "includes": ["base"], "values": { "a": "1", "c": "3" } } })));
        assert_eq!(last_applied_after_undo(&class, &json!({ "values": { "a": "x".repeat(256 * 1024) } })), None);
    }

    /// The notes for a class whose spec these managers have written, each with its operation.
    fn notes(writers: &[(&str, &str)], is_handed_back: bool) -> String {
        let mut entries =
            vec![json!({ "manager": "labeller", "operation": "Update", "fieldsV1": { "f:metadata": {} } })];
        for (manager, operation) in writers {
            entries.push(json!({ "manager": manager, "operation": operation, "fieldsV1": { "f:spec": {} } }));
        }
        let annotations = json!({ "meta.helm.sh/release-name": "teams", "meta.helm.sh/release-namespace": "a;b" });
        let class = json!({ "metadata": { "name": "std", "annotations": annotations, "managedFields": entries } });
        notes_on_writers(&serde_json::from_value(class).unwrap(), is_handed_back).join("\n")
    }

    #[test]
    fn c74_only_client_side_helm_can_make_a_partial_upgrade() {
        let said = notes(&[("helm", "Update"), ("other", "Apply")], true);
        assert!(said.contains("helm get manifest teams -n 'a;b' | nsclass plan -f -\n"), "{said}");
        assert!(said.ends_with("kubectl edit namespaceclass std") && !said.contains("rollback"), "{said}");
        assert_eq!(
            notes(&[("helm", "Update"), ("helm", "Apply")], true),
            "helm applies NamespaceClass std. Correct its file, or a later apply can bring the edit back"
        );
    }

    #[test]
    fn c74_each_unknown_writer_of_the_spec_is_named() {
        let writers = [("fleetagent", "Update"), ("configsync.gke.io", "Apply"), ("other", "Apply")];
        let said = notes(&writers, false);
        for (manager, _) in writers {
            assert!(
                said.lines().any(|note| note.starts_with(manager) && note.contains("bring the edit back")),
                "{said}"
            );
        }
        assert!(said.contains("by configsync.gke.io and other needs --force-conflicts"), "{said}");
        assert_eq!(notes(&[("kubectl-edit", "Update"), (HAND_MANAGER, "Update"), (UNDO_MANAGER, "Update")], true), "");
    }

    #[test]
    fn c74_only_flux_and_argo_cd_would_take_an_undo_back() {
        for (manager, expected) in [
            ("argocd-controller", Some("Argo CD")),
            ("argocd-application-controller", Some("Argo CD")),
            ("kustomize-controller", Some("Flux")),
            ("helm-controller", Some("Flux")),
            ("helm", None),
            ("kubectl", None),
        ] {
            let class = serde_json::from_value(json!({ "metadata": { "managedFields": [{ "manager": manager }] } }));
            assert_eq!(gitops_tool(&class.unwrap()).map(|tool| tool.name), expected, "{manager}");
        }
    }
}
