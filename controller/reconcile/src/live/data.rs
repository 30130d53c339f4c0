//! The keys of a Secret or `ConfigMap`, and which of them are a team's (class.md C34, C48).
//!
//! These kinds have no defaults, so a key that we do not hold was set by somebody.

use nsclass_shared::{
    identity::ObjectIdentity,
    names::{
        ELSEWHERE_ANNOTATION, EXACT_ANNOTATION, FIELD_MANAGER, LEFT_BEHIND_ANNOTATION, ON_DELETE_ANNOTATION,
        SOURCE_VERSION_ANNOTATION,
    },
};
use serde_json::{Value, json};

use super::{marks, object::LiveObject};

/// Whether it is a Secret or a `ConfigMap`.
pub(crate) fn has_keys(object: &ObjectIdentity) -> bool {
    object.group.is_empty() && ["Secret", "ConfigMap"].contains(&&*object.kind)
}

/// The name of the map, the key and the value of each entry.
fn entries(object: &Value) -> impl Iterator<Item = (&'static str, &String, &Value)> {
    ["data", "binaryData"]
        .into_iter()
        .flat_map(move |map| object[map].as_object().into_iter().flatten().map(move |(key, value)| (map, key, value)))
}

/// `fields` has the format `FieldsV1`.
fn holds(fields: &Value, map: &str, key: &str) -> bool {
    !fields[format!("f:{map}")][format!("f:{key}")].is_null()
}

/// The keys that `manifest` begins to set and that have another value in `live`, as `FieldsV1`. The `previous` manifest
/// says which keys the class has set before. Without it, `our_fields` do.
pub(crate) fn filled_first(
    live: &Value,
    manifest: &Value,
    previous: Option<&Value>,
    our_fields: &Value,
) -> Option<Value> {
    let mut filled = Value::Null;
    for (map, key, wanted) in entries(manifest) {
        let has_other_value = live[map].get(key).is_some_and(|value| value != wanted);
        let was_set = previous.map_or_else(|| holds(our_fields, map, key), |previous| !previous[map][key].is_null());
        if has_other_value && !was_set {
            filled[format!("f:{map}")][format!("f:{key}")] = json!({});
        }
    }
    (!filled.is_null()).then_some(filled)
}

/// Whether the deletion of an object of ours would lose something that neither its class nor Kubernetes can make again,
/// and its item does not ask for that.
pub(crate) fn holds_data_of_others(object: &ObjectIdentity, live: &LiveObject) -> bool {
    let annotation = |key: &str| live.annotations.get(key).map(String::as_str);
    let goes_whole = annotation(EXACT_ANNOTATION) == Some("true")
        || annotation(ON_DELETE_ANNOTATION) == Some("Delete")
        || annotation(SOURCE_VERSION_ANNOTATION).is_some()
        || annotation(ELSEWHERE_ANNOTATION).is_some()
        || live.whole["type"] == "kubernetes.io/service-account-token";
    if !has_keys(object) || goes_whole {
        return false;
    }

    let ours = live.own.read();
    entries(&live.whole).any(|(map, key, _)| !holds(&ours, map, key)) || live.can_change_unseen()
}

/// The merge patch that releases an object with data of others as it is, so that its item can take it back.
pub(crate) fn release_whole(object: &ObjectIdentity, live: &LiveObject) -> Value {
    let mut patch = marks::removal(&live.uid);
    patch["metadata"]["annotations"][LEFT_BEHIND_ANNOTATION] = json!(object.to_string());
    patch
}

/// The same patch, which also removes the keys that only we hold. `None` if there are none.
pub(crate) fn release_without_our_keys(object: &ObjectIdentity, live: &LiveObject) -> Option<Value> {
    // An entry that was too large to analyse can hold any key.
    let is_known =
        |manager: &String| manager == FIELD_MANAGER || live.others.iter().any(|held| held.manager == *manager);
    if !live.managers.iter().all(is_known) {
        return None;
    }

    let ours = live.own.read();
    let others: Vec<Value> = live.others.iter().map(|held| held.fields.read()).collect();
    let mut patch = release_whole(object, live);
    for (map, key, _) in entries(&live.whole) {
        let is_theirs = others.iter().any(|theirs| holds(theirs, map, key) || holds(theirs, "stringData", key));
        if holds(&ours, map, key) && !is_theirs {
            patch[map][key] = Value::Null;
        }
    }

    // A team can take a key between the read and this patch.
    patch["metadata"]["resourceVersion"] = live.whole["metadata"]["resourceVersion"].clone();
    removes_keys(&patch).then_some(patch)
}

/// Whether a patch that releases an object also removes keys.
pub fn removes_keys(patch: &Value) -> bool {
    entries(patch).next().is_some()
}

/// Whether we have released this very object for the data of others.
pub(crate) fn was_released(object: &ObjectIdentity, live: &LiveObject) -> bool {
    has_keys(object) && live.annotations.get(LEFT_BEHIND_ANNOTATION) == Some(&object.to_string())
}

#[cfg(test)]
mod tests {
    use super::{super::object::Held, *};

    fn secret() -> ObjectIdentity {
        ObjectIdentity { group: String::new(), kind: "Secret".into(), namespace: None, name: "db".into() }
    }

    #[test]
    fn c34_a_key_is_a_teams_if_it_has_another_value_and_the_class_has_not_set_it() {
        let live = json!({ "data": { "host": "team", "token": "team", "same": "class" } });
        let manifest = json!({ "data": { "host": "class", "token": "class", "same": "class", "new": "class" } });
        let only = |key: &str| json!({ "f:data": { format!("f:{key}"): {} } });

        let previous = json!({ "data": { "host": "old" } });
        assert_eq!(filled_first(&live, &manifest, Some(&previous), &only("token")), Some(only("token")));
        assert_eq!(filled_first(&live, &manifest, None, &only("token")), Some(only("host")));
        assert_eq!(filled_first(&live, &manifest, Some(&manifest), &Value::Null), None);
    }

    #[test]
    fn c48_a_released_secret_loses_the_keys_that_only_we_hold() {
        let held = |fields: Value| Held { manager: "team".into(), fields: fields.into() };
        let live = LiveObject {
            own: json!({ "f:data": { "f:ours": {}, "f:shared": {}, "f:text": {} } }).into(),
            others: vec![
                held(json!({ "f:data": { "f:shared": {} } })),
                held(json!({ "f:stringData": { "f:text": {} } })),
            ],
            whole: json!({ "data": { "ours": "", "shared": "", "text": "", "unrecorded": "" } }),
            ..LiveObject::default()
        };
        assert_eq!(release_without_our_keys(&secret(), &live).unwrap()["data"], json!({ "ours": null }));

        let with_unknown_entry = LiveObject { managers: vec!["large".into()], ..live };
        assert_eq!(release_without_our_keys(&secret(), &with_unknown_entry), None);
    }

    #[test]
    fn c48_a_secret_holds_data_of_others_unless_we_hold_each_key_or_it_goes_whole() {
        let ours = LiveObject {
            own: json!({ "f:data": { "f:host": {} } }).into(),
            whole: json!({ "data": { "host": "ZGI=" } }),
            ..LiveObject::default()
        };
        assert!(!holds_data_of_others(&secret(), &ours));

        let as_text = Held { manager: "team".into(), fields: json!({ "f:stringData": { "f:host": {} } }).into() };
        assert!(holds_data_of_others(&secret(), &LiveObject { others: vec![as_text], ..ours.clone() }));

        let mut filled = ours;
        filled.whole["data"]["token"] = json!("eA==");
        assert!(holds_data_of_others(&secret(), &filled));

        for (key, value) in [
            (EXACT_ANNOTATION, "true"),
            (ON_DELETE_ANNOTATION, "Delete"),
            (SOURCE_VERSION_ANNOTATION, "7"),
            (ELSEWHERE_ANNOTATION, "true"),
        ] {
            let annotations = [(key.to_owned(), value.to_owned())].into();
            assert!(!holds_data_of_others(&secret(), &LiveObject { annotations, ..filled.clone() }), "{key}");
        }

        filled.whole["type"] = json!("kubernetes.io/service-account-token");
        assert!(!holds_data_of_others(&secret(), &filled));
    }
}
