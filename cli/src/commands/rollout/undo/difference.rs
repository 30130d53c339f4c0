//! Says which items and fields an undo brings back, removes or changes (class.md C74).
//!
//! It compares specs, and reads no object. It shows no content but roles and their subjects, because other content can
//! be the data of a Secret.

use std::collections::{BTreeMap, BTreeSet};

use nsclass_shared::names::WHEN_ANNOTATION;
use nsclass_shared::wanted::{ParsedClass, spec_of_revision};
use serde_json::Value;

use super::facts::Specs;
use crate::escape::one_line;

/// The fields of a spec whose keys are compared one by one.
const MAPS: [&str; 5] =
    ["values", "inputs", "namespaceMetadata", "namespaceMetadata.labels", "namespaceMetadata.annotations"];

/// One indented line for each difference between the classes as they are `now`, and as they are `restored`.
pub(super) fn describe(now: &Specs, restored: &Specs) -> Vec<String> {
    let classes: BTreeSet<&String> = now.keys().chain(restored.keys()).collect();
    let mut lines = Vec::new();
    for &class in &classes {
        let spec_now = now.get(class).map(spec_of_revision).unwrap_or_default();
        let spec_restored = restored.get(class).map(spec_of_revision).unwrap_or_default();
        let parsed_now = ParsedClass::of(class, 0, &spec_now);
        let parsed_restored = ParsedClass::of(class, 0, &spec_restored);
        let parts_now = parts(&parsed_now, &spec_now);
        let parts_restored = parts(&parsed_restored, &spec_restored);
        let readers = readers_of_edited_inputs(&parsed_restored, &spec_now, &spec_restored);
        let place = if classes.len() > 1 { format!(" of class {class}") } else { String::new() };

        let titles: BTreeSet<&String> = parts_now.keys().chain(parts_restored.keys()).collect();
        for title in titles {
            let through_input =
                readers.get(title).map(|input| format!("can change, because it reads the input {input}"));
            if let Some(change) = change(parts_now.get(title), parts_restored.get(title)).or(through_input) {
                lines.push(format!("  {}", one_line(&format!("{title}{place} {change}"))));
            }
        }
    }
    lines
}

/// The items and the other fields of a class, by their titles.
fn parts(parsed: &ParsedClass, spec: &Value) -> BTreeMap<String, Value> {
    // Compiled items have the values of the class in them, so an edit of a value shows in its items.
    let items = match &parsed.compiled {
        Ok(compiled) => compiled.items().iter().map(|item| item.manifest().to_value()).collect(),
        Err(_) => spec["resources"].as_array().cloned().unwrap_or_default(),
    };
    let mut parts = items.into_iter().map(|item| (title(&item), item)).collect();
    add_fields("", spec, &mut parts);
    parts
}

/// The titles of the items that read an input whose declaration differs, each with the name of that input. Only the keys
/// of a namespace tell whether such an item changes there.
fn readers_of_edited_inputs(parsed_restored: &ParsedClass, now: &Value, restored: &Value) -> BTreeMap<String, String> {
    let mut readers = BTreeMap::new();
    let Ok(compiled) = &parsed_restored.compiled else { return readers };
    for (name, input) in restored["inputs"].as_object().into_iter().flatten() {
        if now["inputs"][name] != *input {
            let items = compiled.items().iter().filter(|item| item.reads_input(name));
            readers.extend(items.map(|item| (title(&item.manifest().to_value()), name.clone())));
        }
    }
    readers
}

fn add_fields(prefix: &str, map: &Value, parts: &mut BTreeMap<String, Value>) {
    for (key, value) in map.as_object().into_iter().flatten() {
        let path = format!("{prefix}{key}");
        if MAPS.contains(&path.as_str()) {
            add_fields(&format!("{path}."), value, parts);
        } else if path != "resources" {
            parts.insert(format!("spec.{path}"), value.clone());
        }
    }
}

/// Several items can have the same kind and name, if they differ in their namespace or their condition.
fn title(item: &Value) -> String {
    let metadata = &item["metadata"];
    let name = reference(&item["kind"], metadata);
    match metadata["annotations"][WHEN_ANNOTATION].as_str() {
        Some(condition) => format!("{name} (when {condition})"),
        None => name,
    }
}

/// Such as `Group devs` or `ServiceAccount tools/deployer`.
fn reference(kind: &Value, named: &Value) -> String {
    let kind = kind.as_str().unwrap_or_default();
    let name = named["name"].as_str().unwrap_or_default();
    match named["namespace"].as_str() {
        Some(namespace) => format!("{kind} {namespace}/{name}"),
        None => format!("{kind} {name}"),
    }
}

fn change(now: Option<&Value>, restored: Option<&Value>) -> Option<String> {
    let verb = match (now, restored) {
        _ if now == restored => return None,
        (None, _) => "comes back",
        (_, None) => "goes",
        _ => "changes",
    };
    let granted_now = now.map(grants).unwrap_or_default();
    let granted_restored = restored.map(grants).unwrap_or_default();
    let gained = granted_restored.difference(&granted_now).map(|(subject, role)| format!("{subject} gets {role}"));
    let lost = granted_now.difference(&granted_restored).map(|(subject, role)| format!("{subject} loses {role}"));
    let access: Vec<String> = gained.chain(lost).collect();
    Some(if access.is_empty() { verb.to_owned() } else { format!("{verb}: {}", access.join(", ")) })
}

/// Each subject of a role binding, with the role.
fn grants(item: &Value) -> BTreeSet<(String, String)> {
    if item["kind"] != "RoleBinding" && item["kind"] != "ClusterRoleBinding" {
        return BTreeSet::new();
    }
    let role = reference(&item["roleRef"]["kind"], &item["roleRef"]);
    let subjects = item["subjects"].as_array().into_iter().flatten();
    subjects.map(|subject| (reference(&subject["kind"], subject), role.clone())).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn binding(name: &str, group: &str) -> Value {
        json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": name },
            "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "edit" },
            "subjects": [{ "kind": "Group", "name": group }],
        })
    }

    fn class(team: &str, password: &str, item: &Value) -> Specs {
        let data = json!({ "password": password });
        let login =
            json!({ "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "login" }, "stringData": data });
        let items = json!([binding("team", "{{ .Values.team }}"), binding("same", "ops"), login, item]);
        [("std".to_owned(), json!({ "values": { "team": team }, "resources": items }))].into()
    }

    #[test]
    fn c74_the_difference_names_items_and_subjects_and_has_no_data() {
        let about = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "about" } });
        assert_eq!(
            describe(&class("blue", "new", &about), &class("red", "old", &binding("vendor", "vendor"))),
            [
                "  ConfigMap about goes",
                "  RoleBinding team changes: Group red gets ClusterRole edit, Group blue loses ClusterRole edit",
                "  RoleBinding vendor comes back: Group vendor gets ClusterRole edit",
                "  Secret login changes",
                "  spec.values.team changes",
            ]
        );
    }

    #[test]
    fn c74_the_difference_names_the_items_that_read_an_edited_input() {
        let with_default = |team: &str| -> Specs {
            let items = [binding("team", "{{ .Inputs.team }}"), binding("same", "ops")];
            [("std".to_owned(), json!({ "inputs": { "team": { "default": team } }, "resources": items }))].into()
        };
        assert_eq!(
            describe(&with_default("blue"), &with_default("red")),
            ["  RoleBinding team can change, because it reads the input team", "  spec.inputs.team changes"]
        );
    }
}
