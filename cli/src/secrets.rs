//! The data of Secrets: how it is stored, and how it is hidden in the spec of a class that is shown to people.

use data_encoding::BASE64;
use nsclass_shared::{class::parse::secret_values::HIDDEN, names::FOR_EACH_ANNOTATION, text::first_few};
use serde_json::Value;

/// The fields of a Secret that hold its data.
pub(crate) const DATA_FIELDS: [&str; 2] = ["data", "stringData"];

/// Hides the data of the Secrets in these specs, and each input and value that one of these Secrets reads, also through
/// another input or value.
pub(crate) fn hide<'a>(specs: impl IntoIterator<Item = &'a mut Value>) {
    let mut specs = Vec::from_iter(specs);
    let mut readers = String::new();
    let items = specs.iter_mut().filter_map(|spec| spec.get_mut("resources")?.as_array_mut()).flatten();
    for secret in items.filter(|item| item["kind"] == "Secret") {
        if DATA_FIELDS.iter().any(|field| reads(&secret[field].to_string(), ".Item")) {
            readers.push_str(&secret["metadata"]["annotations"][FOR_EACH_ANNOTATION].to_string());
        }
        for field in DATA_FIELDS {
            match secret.get_mut(field) {
                Some(Value::Object(data)) => data.values_mut().for_each(|value| take(value, &mut readers)),
                Some(data) => take(data, &mut readers),
                None => {}
            }
        }
    }

    let mut known = 0;
    while known < readers.len() {
        known = readers.len();
        for spec in &mut specs {
            for (field, variable) in [("inputs", ".Inputs"), ("values", ".Values")] {
                for (key, value) in spec.get_mut(field).and_then(Value::as_object_mut).into_iter().flatten() {
                    if *value != HIDDEN && reads(&readers, &format!("{variable}.{key}")) {
                        take(value, &mut readers);
                    }
                }
            }
        }
    }
}

/// A sentence for each change between two specs that `shown`, the second one after [`hide`], does not show.
pub(crate) fn hidden_changes(before: &Value, after: &Value, shown: &Value) -> Vec<String> {
    let items = |spec: &Value| spec["resources"].as_array().cloned().unwrap_or_default();
    let name = |item: &Value| {
        format!(
            "{} {}",
            item["kind"].as_str().unwrap_or_default(),
            item["metadata"]["name"].as_str().unwrap_or_default()
        )
    };
    let entries = |field: &str| after[field].as_object().into_iter().flatten();

    let mut changes = Vec::new();
    for (field, noun, prefix) in [("values", "value", ".Values"), ("inputs", "input", ".Inputs")] {
        for (key, _) in entries(field).filter(|(key, new)| shown[field][key] == HIDDEN && before[field][key] != **new) {
            let variable = format!("{prefix}.{key}");
            let defaults = entries("inputs").filter(|(_, input)| reads(&input.to_string(), &variable));
            let variables: Vec<String> =
                defaults.map(|(input, _)| format!(".Inputs.{input}")).chain([variable.clone()]).collect();
            let is_read = |text: &Value| variables.iter().any(|variable| reads(&text.to_string(), variable));

            let of_namespace = is_read(&after["namespaceMetadata"]).then(|| "the Namespace".to_owned());
            let objects: Vec<String> =
                items(after).iter().filter(|item| is_read(item)).map(name).chain(of_namespace).collect();
            let objects = if objects.is_empty() { "no object".to_owned() } else { objects.join(", ") };
            changes.push(format!("the hidden {noun} {key} has changed, which changes {objects}"));
        }
    }

    let old_items = items(before);
    let has_new_data = |new: &&Value| {
        let mut namesakes = old_items.iter().filter(|old| name(old) == name(new)).peekable();
        namesakes.peek().is_some() && namesakes.all(|old| DATA_FIELDS.iter().any(|field| old[field] != new[field]))
    };
    let secrets =
        first_few(items(after).iter().filter(|item| item["kind"] == "Secret").filter(has_new_data).map(name), ", ");
    changes.extend((!secrets.is_empty()).then(|| format!("the hidden data of {secrets} has changed")));
    changes
}

/// Whether a text has this variable, and not only one whose name begins with it.
fn reads(text: &str, variable: &str) -> bool {
    text.match_indices(variable).any(|(at, _)| !text[at + variable.len()..].starts_with(char::is_alphanumeric))
}

/// The manifest, with the `stringData` of a Secret in `data`, as the API server stores it.
pub(crate) fn with_encoded_data(manifest: &Value) -> Value {
    let mut manifest = manifest.clone();
    if manifest["kind"] == "Secret"
        && let Some(Value::Object(texts)) = manifest.as_object_mut().and_then(|fields| fields.remove("stringData"))
    {
        let mut data = manifest["data"].as_object().cloned().unwrap_or_default();
        for (key, text) in texts {
            data.insert(key, BASE64.encode(text.as_str().unwrap_or_default().as_bytes()).into());
        }
        manifest["data"] = data.into();
    }
    manifest
}

fn take(value: &mut Value, readers: &mut String) {
    readers.push_str(&std::mem::replace(value, HIDDEN.into()).to_string());
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn c101_a_hidden_change_names_its_value_and_all_that_read_it() {
        let spec = |group: &str, pin: &str| {
            let each = json!({ "name": "codes", "annotations": { FOR_EACH_ANNOTATION: ".Inputs.codes" } });
            json!({
                "values": { "group": group }, "inputs": { "codes": { "default": ["{{ .Values.group }}"] } },
                "resources": [
                    { "kind": "Secret", "metadata": each, "stringData": { "a": "{{ .Item }}" } },
                    { "kind": "Secret", "metadata": { "name": "login" }, "stringData": { "pin": pin } },
                    { "kind": "RoleBinding", "metadata": { "name": "team" }, "subjects": [{ "name": "{{ .Values.group }}" }] },
                ],
            })
        };
        let mut shown = spec("private-b", "private-2");
        hide([&mut shown]);

        assert!(!shown.to_string().contains("private"), "{shown}");
        assert_eq!(
            hidden_changes(&spec("private-a", "private-1"), &spec("private-b", "private-2"), &shown),
            [
                "the hidden value group has changed, which changes Secret codes, RoleBinding team",
                "the hidden data of Secret login has changed",
            ]
        );
    }

    #[test]
    fn c101_what_a_secret_of_any_spec_reads_is_hidden_and_nothing_else() {
        let mut before = json!({ "values": { "fallback": "private", "fall": "public" } });
        let mut after = json!({
            "values": { "fallback": "private" },
            "inputs": { "token": { "default": "{{ .Values.fallback }}" } },
            "resources": [{ "kind": "Secret", "data": { "a": "private" }, "stringData": { "b": "{{ .Inputs.token }}" } }],
        });

        hide([&mut before, &mut after]);

        assert_eq!(before, json!({ "values": { "fallback": HIDDEN, "fall": "public" } }));
        assert!(!after.to_string().contains("private"), "{after}");
        assert_eq!(after["resources"][0]["data"], json!({ "a": HIDDEN }));
    }
}
