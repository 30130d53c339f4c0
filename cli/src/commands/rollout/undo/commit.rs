//! What to commit in place of an undo, if Flux or Argo CD manages the class (class.md C74).

use kube::{ResourceExt, api::DynamicObject};
use nsclass_manifests::appliers::{TOOLS, Tool};
use nsclass_shared::names::{RESTORED_ANNOTATION, TAKEN_BACK_ANNOTATION, UNDO_ANNOTATION};
use serde_json::Value;
use similar::TextDiff;

use crate::{
    commands::rollout::appliers::{Applied, PAUSED, handover_patch},
    managers::LAST_APPLIED,
    revisions::{manifest, object},
};

/// The commit that added an item can also have added the rights for its kind.
pub(super) const KEEP_RIGHTS: &str = "If the commit also gave the controller rights, keep them until the objects that go are \
                                      gone, and remove them in a later commit. The controller needs them to delete these objects.";

/// A revert comes first, because the class in the cluster can be made of several files.
pub(super) fn advice(tool: &str, class: &DynamicObject, spec: &Value) -> String {
    let name = class.name_any();
    let mut specs = [class.data["spec"].clone(), spec.clone()];
    crate::secrets::hide(&mut specs);
    let [now, restored] = specs.map(|spec| manifest(&name, &spec));
    let difference = TextDiff::from_lines(&now, &restored).unified_diff().context_radius(3).to_string();
    let difference = if difference.is_empty() { "(only such data differs)\n" } else { &difference };
    let handover = handover_patch(class).map(|patch| {
        format!(
            "\nOthers have written this class too. If {tool} no longer applies it, remove its field manager, and run the undo again:\n  \
             kubectl patch namespaceclass {name} --type=json --patch='{patch}'"
        )
    });
    format!(
        "{tool} manages NamespaceClass {name}, so it was not changed. Revert the commit that made the edit, which can also be \
         in a patch for this cluster. The revert must change these lines, which omit the data of Secrets:\n{difference}\
         If you cannot revert, commit the manifest on standard output. It includes the patches of this cluster.{}",
        handover.unwrap_or_default()
    )
}

/// The class with this spec, and with the labels, the annotations and the pause that Git has.
pub(super) fn manifest_for_git(class: &DynamicObject, applied: &Applied, spec: &Value) -> Value {
    let mut manifest = object(&class.name_any(), spec);
    let is_added = |key: &str| {
        [LAST_APPLIED, RESTORED_ANNOTATION, TAKEN_BACK_ANNOTATION, UNDO_ANNOTATION].contains(&key)
            || applied.tool.adds(key)
            || TOOLS.iter().flat_map(Tool::own_keys).any(|(_, own)| *own == key)
    };
    for (map, live) in [("labels", class.labels()), ("annotations", class.annotations())] {
        for key in live.keys().filter(|key| !is_added(key)) {
            if let Some(value) = applied.value(&["metadata", map, key]) {
                manifest["metadata"][map][key] = value.clone();
            }
        }
    }
    if let Some(rollout) = manifest["spec"].get_mut("rollout").and_then(Value::as_object_mut) {
        rollout.remove("paused");
        rollout.extend(applied.value(&PAUSED).map(|paused| ("paused".to_owned(), paused.clone())));
    }
    manifest
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn c74_the_lines_to_revert_have_no_data_of_a_secret() {
        let spec = |edition: &str| {
            let private = format!("private-{edition}");
            let data = json!({ "plain": private, "indirect": "{{ .Inputs.token }}" });
            json!({
                "values": { "fallback": private, "edition": edition },
                "inputs": { "token": { "default": "{{ .Values.fallback }}" } },
                "resources": [{ "kind": "Secret", "stringData": data }],
            })
        };
        let said = advice("Flux", &serde_json::from_value(object("std", &spec("new"))).unwrap(), &spec("old"));
        assert!(said.contains("edition: old") && !said.contains("private"), "{said}");
    }

    /// The manifest for a paused and suspended class, of which `manager` has these keys and fields.
    fn printed(manager: &str, annotations: &[&str], rollout: &Value, last_applied: &Value) -> Value {
        let annotations: Value = annotations.iter().map(|key| (format!("f:{key}"), json!({}))).collect();
        let labels =
            json!({ "f:team": {}, "f:app.kubernetes.io/instance": {}, "f:kustomize.toolkit.fluxcd.io/name": {} });
        let fields = json!({
            "f:metadata": { "f:labels": labels, "f:annotations": annotations }, "f:spec": { "f:rollout": rollout },
        });
        let metadata = json!({
            "name": "std", "managedFields": [{ "manager": manager, "fieldsV1": fields }],
            "labels": { "team": "a", "by-hand": "a", "app.kubernetes.io/instance": "a", "kustomize.toolkit.fluxcd.io/name": "a" },
            "annotations": {
                "wave": "1", "nsclass.io/suspend": "true", "argocd.argoproj.io/tracking-id": "a", LAST_APPLIED: last_applied.to_string(),
            },
        });
        let spec = json!({ "rollout": { "paused": true } });
        let class = serde_json::from_value(json!({ "metadata": metadata, "spec": spec })).unwrap();
        let manifest = manifest_for_git(&class, &Applied::of(&class).unwrap(), &spec);
        json!([manifest["metadata"]["labels"], manifest["metadata"]["annotations"], manifest["spec"]["rollout"]])
    }

    #[test]
    fn c74_the_manifest_has_what_git_has_and_nothing_that_a_tool_or_a_person_has_added() {
        let none = json!({});
        let tracking = "argocd.argoproj.io/tracking-id";
        let in_git =
            json!({ "metadata": { "annotations": { "wave": "1" } }, "spec": { "rollout": { "paused": false } } });
        assert_eq!(
            printed("argocd-controller", &["wave", tracking], &none, &in_git),
            json!([{ "team": "a" }, { "wave": "1" }, {}]),
            "a person has run kubectl apply"
        );
        assert_eq!(
            printed("argocd-controller", &[LAST_APPLIED, tracking], &none, &in_git),
            json!([{ "team": "a" }, { "wave": "1" }, { "paused": false }]),
            "a client-side apply"
        );
        assert_eq!(
            printed("kustomize-controller", &["nsclass.io/suspend"], &json!({ "f:paused": {} }), &none),
            json!([{ "team": "a", "app.kubernetes.io/instance": "a" }, { "nsclass.io/suspend": "true" }, { "paused": true }])
        );
    }
}
