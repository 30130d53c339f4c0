//! The data of Secrets: how it is stored, and how it is hidden in the spec of a class that is shown to people.

use data_encoding::BASE64;
use nsclass_shared::class::parse::secret_values::HIDDEN;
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
