//! Keeps the entries of others in `imagePullSecrets` of a `ServiceAccount` that a class defines (class.md C54). An
//! apply replaces this list as a whole, and some platforms add an entry to every account.

use nsclass_shared::{identity::ObjectIdentity, names::PULL_SECRETS_ANNOTATION};
use serde_json::{Value, json};

const LIST: &str = "imagePullSecrets";

/// Whether the manifest of this object must go through [`with_pull_secrets`].
pub(crate) fn has_pull_secrets(object: &ObjectIdentity) -> bool {
    object.group.is_empty() && object.kind == "ServiceAccount"
}

/// The manifest without that list, in which an edit overwrites nothing.
pub(super) fn without_list(object: &ObjectIdentity, manifest: &Value) -> Value {
    let mut rest = manifest.clone();
    if let Some(fields) = rest.as_object_mut()
        && has_pull_secrets(object)
    {
        fields.remove(LIST);
    }
    rest
}

/// The manifest to send, with the entries of others. An annotation says which entries are the class's, because
/// `managedFields` cannot. `our_fields` is our entry in the `managedFields` of `live`.
pub(super) fn with_pull_secrets(manifest: &Value, live: &Value, our_fields: &Value) -> Value {
    let names = |object: &Value| -> Vec<String> {
        let entries = object[LIST].as_array().into_iter().flatten();
        entries.filter_map(|entry| Some(entry["name"].as_str()?.to_owned())).collect()
    };

    let wanted_names = names(manifest);
    let mut sent = manifest.clone();
    if !wanted_names.is_empty() {
        sent["metadata"]["annotations"][PULL_SECRETS_ANNOTATION] = json!(wanted_names.join(","));
    }

    let mut live_names = names(live);
    let owns_list = our_fields.get(format!("f:{LIST}")).is_some();
    let our_names: Vec<String> = match live["metadata"]["annotations"][PULL_SECRETS_ANNOTATION].as_str() {
        Some(our_names) => our_names.split(',').map(str::to_owned).collect(),
        // We applied the list without the annotation, and no one has changed it since.
        None if owns_list => live_names.clone(),
        None => Vec::new(),
    };
    if wanted_names.is_empty() && our_names.is_empty() {
        return sent;
    }

    live_names.retain(|name| wanted_names.contains(name) || !our_names.contains(name));
    if live_names.iter().any(|name| !wanted_names.contains(name)) {
        let new_names: Vec<String> = wanted_names.iter().filter(|name| !live_names.contains(name)).cloned().collect();
        sent[LIST] = live_names.into_iter().chain(new_names).map(|name| json!({ "name": name })).collect();
        sent["metadata"]["annotations"][PULL_SECRETS_ANNOTATION] = json!(wanted_names.join(","));
    }
    sent
}

#[cfg(test)]
mod tests {
    use super::*;

    fn account(names: &[&str]) -> Value {
        json!({ LIST: names.iter().map(|name| json!({ "name": name })).collect::<Value>() })
    }

    #[test]
    fn c54_entries_of_others_stay_while_those_of_the_class_come_and_go() {
        let mut live = with_pull_secrets(&account(&["old"]), &Value::Null, &Value::Null);
        live[LIST] = account(&["theirs", "old"])[LIST].take();
        for (wanted, expected) in [
            (&["old"][..], &["theirs", "old"][..]),
            (&["new"], &["theirs", "new"]),
            (&[], &["theirs"]),
            (&[], &["theirs"]),
        ] {
            live = with_pull_secrets(&account(wanted), &live, &Value::Null);
            assert_eq!(live[LIST], account(expected)[LIST]);
        }
        let our_fields = json!({ "f:imagePullSecrets": {} });
        let sent = with_pull_secrets(&account(&["new"]), &account(&["old"]), &our_fields);
        assert_eq!(sent[LIST], account(&["new"])[LIST], "a stored account can lack the annotation");
    }
}
