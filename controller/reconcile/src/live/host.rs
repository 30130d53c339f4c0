//! Reads and writes single fields of hosts. A field has one of three forms:
//!
//! ```text
//! field                         key       value
//! labels                        team      shop     an entry of a map
//! imagePullSecrets              registry           a name in a list
//! automountServiceAccountToken            false    a boolean
//! ```

use nsclass_shared::{
    api::{FieldEntry, FieldId, Host},
    class::parse::is_item_annotation,
    text::excerpt,
};
use serde_json::{Value, json};

use crate::{live::object::LiveObject, object::ObjectRef};

pub(crate) const MAPS: [&str; 2] = ["labels", "annotations"];
/// Lists of names. A patch replaces such a list as a whole.
const LISTS: [&str; 2] = ["imagePullSecrets", "secrets"];
const AUTOMOUNT_TOKEN: &str = "automountServiceAccountToken";

pub(crate) fn object(host: Host, namespace: &str) -> ObjectRef {
    ObjectRef { identity: host.identity(namespace), version: "v1".to_owned() }
}

/// The fields of a manifest with their values, or what is wrong with it.
pub(crate) fn fields(host: Host, manifest: &Value) -> Result<Vec<(FieldId, String)>, String> {
    let mut all = Vec::new();
    for map in MAPS {
        let entries = manifest["metadata"][map].as_object().into_iter().flatten();
        for (key, value) in entries.filter(|(key, _)| !is_item_annotation(key)) {
            let value = value.as_str().ok_or_else(|| format!("the value of {} must be a string", excerpt(key)))?;
            all.push((FieldId::new(host, map, key), value.to_owned()));
        }
    }
    for (field, value) in manifest.as_object().into_iter().flatten() {
        match (field.as_str(), value) {
            ("apiVersion" | "kind" | "metadata", _) | (_, Value::Null) => {}
            (AUTOMOUNT_TOKEN, Value::Bool(on)) => all.push((FieldId::new(host, field, ""), on.to_string())),
            (list, Value::Array(entries)) if LISTS.contains(&list) => {
                for entry in entries {
                    let name = entry["name"].as_str().ok_or_else(|| format!("each entry of {list} needs a name"))?;
                    all.push((FieldId::new(host, list, name), String::new()));
                }
            }
            _ => return Err(format!("the field {} is unknown, or has the wrong type", excerpt(field))),
        }
    }
    Ok(all)
}

/// The value of a field, if the object has it.
pub(crate) fn value(object: &Value, id: &FieldId) -> Option<String> {
    match id.field.as_str() {
        AUTOMOUNT_TOKEN => object[AUTOMOUNT_TOKEN].as_bool().map(|on| on.to_string()),
        list if LISTS.contains(&list) => {
            object[list].as_array()?.iter().any(|entry| entry["name"] == id.key).then(String::new)
        }
        map => object["metadata"][map][&id.key].as_str().map(str::to_owned),
    }
}

/// Adds to a merge patch for `live` that a field gets this value, or is removed. Entries of others stay in a list.
pub(crate) fn set(patch: &mut Value, live: &Value, id: &FieldId, to: Option<&str>) {
    if value(live, id).as_deref() == to {
        return;
    }
    match id.field.as_str() {
        AUTOMOUNT_TOKEN => patch[AUTOMOUNT_TOKEN] = json!(to.map(|on| on == "true")),
        list if LISTS.contains(&list) => {
            let mut entries = patch.get(list).unwrap_or(&live[list]).as_array().cloned().unwrap_or_default();
            entries.retain(|entry| entry["name"] != id.key);
            entries.extend(to.map(|_| json!({ "name": id.key })));
            patch[list] = entries.into();
            // Otherwise an entry that was added since the read would be lost.
            patch["metadata"]["resourceVersion"] = live["metadata"]["resourceVersion"].clone();
        }
        map => patch["metadata"][map][&id.key] = json!(to),
    }
}

/// An object that has exactly the fields that were set on this host.
pub fn with_fields(host: Host, entries: &[FieldEntry]) -> Value {
    let mut object = Value::Null;
    for entry in entries.iter().filter(|entry| entry.id.kind == host && !entry.pending) {
        set(&mut object, &Value::Null, &entry.id, Some(&entry.value));
    }
    object
}

/// The field managers of a field.
pub(crate) fn owners<'a>(live: &'a LiveObject, id: &FieldId) -> Vec<&'a str> {
    let field = format!("f:{}", id.field);
    let key = format!("f:{}", id.key);
    let has_field = |fields: Value| !fields[&field].is_null() || !fields["f:metadata"][&field][&key].is_null();
    live.others.iter().filter(|held| has_field(held.fields.read())).map(|held| held.manager.as_str()).collect()
}

/// The path of a field, for messages.
pub(crate) fn path(id: &FieldId) -> String {
    match id.field.as_str() {
        AUTOMOUNT_TOKEN => format!(".{AUTOMOUNT_TOKEN}"),
        list if LISTS.contains(&list) => format!(".{list}[{}]", id.key),
        map => format!(".metadata.{map}.{}", id.key),
    }
}

/// The same for the log, which has no values. The key of an element of a list is its value.
pub(crate) fn path_without_value(id: &FieldId) -> String {
    if LISTS.contains(&id.field.as_str()) { format!(".{}", id.field) } else { path(id) }
}

/// The object, for messages.
pub(crate) fn readable(host: Host) -> &'static str {
    match host {
        Host::Namespace => "namespace metadata",
        Host::ServiceAccount => "ServiceAccount default",
    }
}
