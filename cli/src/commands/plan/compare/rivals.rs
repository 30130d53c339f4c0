//! Finds the manifests in the files whose apply the operator would undo, because a class has the same object
//! (class.md C80).

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use kube::ResourceExt;
use nsclass_manifests::live::{means_the_same, nanos};
use nsclass_reconcile::live::role_binding::is_role_binding;
use nsclass_shared::{
    api::{Adoption, Drift, NamespaceClassBinding},
    class::{parse::CompiledItem, render::exception},
    identity::ObjectIdentity,
    names::EXACT_ANNOTATION,
    scope::WatchedNamespace,
    text::first_few,
};
use serde_json::{Map, Value};

use crate::{
    alike::places,
    commands::plan::{
        change::{Cluster, Edit},
        effects::Rival,
    },
    guardrails::{
        Objects,
        grant::Grant,
        object::{Topic, is_same, reduced},
    },
    preview::classes::{Classes, class_of},
    secrets::with_encoded_data,
};

/// The fields of a manifest that differ from the object of a class, each with its value in the manifest.
type Differences = BTreeMap<String, Value>;

pub(super) fn find(cluster: &Cluster, edit: &Edit, [now, next]: [&Classes<'_>; 2]) -> Vec<Rival> {
    let inhabited: BTreeSet<&String> = edit.manifests.keys().filter_map(|object| object.namespace.as_ref()).collect();
    let mut found: BTreeMap<_, Vec<String>> = BTreeMap::new();
    for before in cluster.namespaces.iter().filter(|namespace| inhabited.contains(&namespace.name_any())) {
        let relabelled = edit.relabel(before);
        let after = next.labelled(relabelled.as_ref().unwrap_or(before));
        let new = differences_in(&after, next, cluster, &edit.manifests);
        if new.is_empty() {
            continue;
        }

        let old = differences_in(&now.labelled(before), now, cluster, &cluster.manifests);
        let class = class_of(&after).unwrap_or_default();
        for (object, fields) in new {
            let had =
                |(path, value): (&String, &Value)| old.get(&object).is_some_and(|old| old.get(path) == Some(value));
            let is_new = !fields.iter().all(had);
            let key = (is_new, object.readable(), class.to_owned(), first_few(fields.keys(), ", "));
            found.entry(key).or_default().push(before.name_any());
        }
    }

    let mut rivals = Vec::new();
    for ((is_new, object, class, fields), namespaces) in found {
        let words = format!(
            "{}: the manifest of {object} differs from NamespaceClass {class} in {fields}, so the operator undoes its \
             apply. Remove the manifest, give it the values of the class, or make the object an exception",
            places(&namespaces)
        );
        rivals.push(Rival { words, is_new });
    }
    rivals
}

/// The objects that the class repairs in a namespace, and whose manifests differ.
fn differences_in(
    namespace: &WatchedNamespace,
    classes: &Classes<'_>,
    cluster: &Cluster,
    manifests: &Objects,
) -> BTreeMap<ObjectIdentity, Differences> {
    let mut found = BTreeMap::new();
    let Some(class) = class_of(namespace).filter(|_| classes.is_in_scope(namespace)) else { return found };
    let binding = cluster.bindings.get(&namespace.name_any()).map(Arc::as_ref);
    let version = classes.version(class, namespace, binding);
    let exceptions = classes.exceptions(namespace);

    for (object, of_class) in classes.rendered(&version, namespace, binding) {
        let Some(manifest) = manifests.get(&object) else { continue };
        let Some(settings) = classes.item(&version, namespace, &object).map(CompiledItem::settings) else { continue };
        let is_managed = settings.adoption == Adoption::Adopt || !belongs_to_others(&object, binding, cluster);
        if !is_managed || settings.drift != Drift::Repair || exceptions.covers_object(&object) {
            continue;
        }

        let fields = differences(&object, manifest, &of_class);
        if !fields.is_empty() {
            found.insert(object, fields);
        }
    }
    found
}

/// Whether an object exists, and the class has neither created it nor left it to an exception, after which it takes the
/// object back.
fn belongs_to_others(object: &ObjectIdentity, binding: Option<&NamespaceClassBinding>, cluster: &Cluster) -> bool {
    let status = binding.and_then(|binding| binding.status.as_ref());
    let mut exceptions = status.into_iter().flat_map(|status| &status.exceptions);
    if exceptions.any(|entry| exception::names(&entry.object, &object.group_kind(), &object.name)) {
        return false;
    }
    let mut inventory = status.into_iter().flat_map(|status| &status.inventory);
    match inventory.find(|entry| entry.identity() == *object) {
        Some(entry) => entry.uid.is_empty(),
        None => cluster.manifests.contains_key(object) || cluster.objects.contains_key(object),
    }
}

fn differences(object: &ObjectIdentity, manifest: &Arc<Value>, of_class: &Arc<Value>) -> Differences {
    let mut found = Differences::new();
    // Its values are encrypted.
    if manifest.get("sops").is_some() {
        return found;
    }
    for field in ["labels", "annotations"] {
        compare(&format!("metadata.{field}"), &manifest["metadata"][field], &of_class["metadata"][field], &mut found);
    }

    if Topic::of(object).is_some() {
        if !is_same_guardrail(object, manifest, of_class) {
            let [written, wanted] = [manifest, of_class].map(|side| reduced(object, side));
            compare_whole("", &written, &wanted, &mut found);
        }
        return found;
    }

    let is_exact = of_class["metadata"]["annotations"][EXACT_ANNOTATION] == "true";
    let [manifest, of_class] = [manifest, of_class].map(|side| with_encoded_data(side));
    for (field, value) in manifest.as_object().into_iter().flatten() {
        if ["apiVersion", "kind", "metadata", "status"].contains(&field.as_str()) {
            continue;
        }
        compare(field, value, &of_class[field], &mut found);
        if is_exact {
            find_additions(field, value, &of_class[field], &mut found);
        }
    }
    found
}

/// All of a guardrail or grant is repaired. Only one side may have the defaults of the API server.
fn is_same_guardrail(object: &ObjectIdentity, manifest: &Arc<Value>, of_class: &Arc<Value>) -> bool {
    if is_role_binding(object) {
        let [written, wanted] = [manifest, of_class].map(|binding| BTreeSet::from_iter(Grant::all_in(binding)));
        return written == wanted;
    }
    is_same(object, Some(manifest), Some(of_class))
        || means_the_same(Some(&reduced(object, manifest)), Some(&reduced(object, of_class)))
}

/// Adds each field that differs, also if only one side has it. A list is one field.
fn compare_whole(path: &str, written: &Value, wanted: &Value, found: &mut Differences) {
    let keys: BTreeSet<&String> =
        [written, wanted].into_iter().filter_map(Value::as_object).flat_map(Map::keys).collect();
    for key in &keys {
        compare_whole(format!("{path}.{key}").trim_start_matches('.'), &written[key], &wanted[key], found);
    }
    let is_same_amount = nanos(written).is_some() && nanos(written) == nanos(wanted);
    if keys.is_empty() && !is_same_amount && written != wanted {
        found.insert(path.to_owned(), written.clone());
    }
}

/// Adds the fields that both sides set, with different values.
fn compare(path: &str, written: &Value, wanted: &Value, found: &mut Differences) {
    match (written, wanted) {
        (Value::Null, _) | (_, Value::Null) => {}
        (Value::Object(fields), Value::Object(_)) => {
            for (key, value) in fields {
                compare(&format!("{path}.{key}"), value, &wanted[key], found);
            }
        }
        (Value::Array(elements), Value::Array(of_class)) if elements.iter().all(|it| it["name"].is_string()) => {
            for element in elements {
                let name = element["name"].as_str().unwrap_or_default();
                let same_name = of_class.iter().find(|other| other["name"] == name);
                compare(&format!("{path}[{name}]"), element, same_name.unwrap_or(&Value::Null), found);
            }
        }
        (Value::Array(elements), Value::Array(of_class)) if elements.len() == of_class.len() => {
            for (index, (element, other)) in elements.iter().zip(of_class).enumerate() {
                compare(&format!("{path}[{index}]"), element, other, found);
            }
        }
        _ => {
            let is_amount = path.contains(".resources.") && nanos(written).is_some();
            let is_same_amount = is_amount && nanos(written) == nanos(wanted);
            if !is_same_amount && !means_the_same(Some(written), Some(wanted)) {
                found.insert(path.to_owned(), written.clone());
            }
        }
    }
}

/// Adds the fields that only the manifest has.
fn find_additions(path: &str, written: &Value, wanted: &Value, found: &mut Differences) {
    match written {
        Value::Null => {}
        Value::Object(fields) => {
            for (key, value) in fields {
                find_additions(&format!("{path}.{key}"), value, &wanted[key], found);
            }
        }
        _ if wanted.is_null() => drop(found.insert(path.to_owned(), written.clone())),
        _ => {}
    }
}
