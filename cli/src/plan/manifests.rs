//! What the manifest of a Namespace does to its labels and annotations when it is applied (class.md C86).

use std::collections::{BTreeMap, BTreeSet, HashMap};

use anyhow::Result;
use kube::core::{ObjectMeta, PartialObjectMetaExt};
use kube::{Client, ResourceExt};
use nsclass_shared::class::guarded::GuardedKeys;
use nsclass_shared::names::{
    CLASS_LABEL, EXCEPT_ANNOTATION, FIELD_MANAGER, NAMESPACE_NAME_LABEL, POD_SECURITY_LABEL, SUSPEND_ANNOTATION,
};
use nsclass_shared::scope::WatchedNamespace;
use nsclass_shared::text::{few, first_few};

use crate::applier::IMPORT_MANAGER;
use crate::managers::{self, LAST_APPLIED};

/// The field manager of Flux, which also removes what kubectl has set.
const FLUX: &str = "kustomize-controller";

/// The namespaces that the manifests change, as they are afterwards. A new one is added to `namespaces` without keys.
pub(super) async fn apply(
    client: &Client,
    manifests: Vec<WatchedNamespace>,
    namespaces: &mut Vec<WatchedNamespace>,
    guarded: &GuardedKeys,
) -> Result<HashMap<String, WatchedNamespace>> {
    if manifests.is_empty() {
        return Ok(HashMap::new());
    }
    let live = managers::namespaces(client).await?;
    let mut live: HashMap<_, _> = live.into_iter().map(|namespace| (namespace.name_any(), namespace)).collect();
    let mut changed = HashMap::new();
    for manifest in manifests {
        let name = manifest.name_any();
        let before = live.remove(&name).unwrap_or_else(|| {
            let labels = Some([(NAMESPACE_NAME_LABEL.to_owned(), name.clone())].into());
            let new =
                ObjectMeta { name: Some(name.clone()), uid: Some("new".to_owned()), labels, ..ObjectMeta::default() };
            namespaces.push(new.clone().into_response_partial());
            new.into_response_partial()
        });
        let after = applied(&before, &manifest, guarded);
        if (after.labels(), after.annotations()) != (before.labels(), before.annotations()) {
            changed.insert(name, after);
        }
    }
    Ok(changed)
}

/// The keys that namespaces lose and that mean nothing to classes, each with these namespaces.
pub(super) fn removed(
    namespaces: &[WatchedNamespace],
    changed: &HashMap<String, WatchedNamespace>,
    guarded: &GuardedKeys,
) -> BTreeMap<String, BTreeSet<String>> {
    let mut removed: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for (before, after) in namespaces.iter().filter_map(|it| Some((it, changed.get(&it.name_any())?))) {
        for (old, new) in [(before.labels(), after.labels()), (before.annotations(), after.annotations())] {
            let is_other = |key: &str| key != LAST_APPLIED && !key.starts_with("nsclass.io/") && !guarded.contains(key);
            for key in old.keys().filter(|key| !new.contains_key(*key) && (is_other(key) || *key == POD_SECURITY_LABEL))
            {
                removed.entry(key.clone()).or_default().insert(before.name_any());
            }
        }
    }
    removed
}

/// The note about them. It begins with the Pod Security level.
pub(super) fn warning(removed: &BTreeMap<String, BTreeSet<String>>) -> Option<String> {
    let mut keys: Vec<_> = removed.iter().collect();
    keys.sort_by_key(|(key, _)| *key != POD_SECURITY_LABEL);
    let keys = few(keys.into_iter().map(|(key, names)| format!("{key} (from {})", first_few(names, ", "))), 20, ", ");
    let remedy = "To keep them, add them to the manifests. For the patches of an import, import from the cluster";
    (!removed.is_empty())
        .then(|| format!("applying the Namespace manifests can remove labels or annotations: {keys}. {remedy}"))
}

/// A key that the manifest lacks goes if only the appliers of the manifest own it. They are the managers of the keys that it
/// has. If there are none, any manager can be its applier, and the keys that decide about access are assumed to go.
fn applied(live: &WatchedNamespace, manifest: &WatchedNamespace, guarded: &GuardedKeys) -> WatchedNamespace {
    let owners = |map: &str, key: &str| managers::owners(live, &[map, key]);
    let labels =
        manifest.labels().keys().filter(|key| *key != NAMESPACE_NAME_LABEL).flat_map(|key| owners("labels", key));
    let mut appliers: BTreeSet<&str> =
        labels.chain(manifest.annotations().keys().flat_map(|key| owners("annotations", key))).collect();
    // Every patch of an import has the class label.
    let is_other = |owner: &str| {
        owner == FIELD_MANAGER || (owner == IMPORT_MANAGER && !manifest.labels().contains_key(CLASS_LABEL))
    };
    appliers.retain(|applier| !is_other(applier));
    let is_moving_in = manifest.labels().contains_key(CLASS_LABEL) && !live.labels().contains_key(CLASS_LABEL);
    let replaced = if is_moving_in { managers::replaced_by_import(live) } else { Vec::new() };
    let goes = |map: &str, key: &str| {
        let decides = guarded.contains(key) || [CLASS_LABEL, EXCEPT_ANNOTATION, SUSPEND_ANNOTATION].contains(&key);
        let is_applier = |owner: &&str| match appliers.len() {
            _ if replaced.contains(owner) => true,
            0 => decides && !is_other(owner),
            _ => appliers.contains(owner) || (appliers.contains(FLUX) && owner.starts_with("kubectl")),
        };
        let owners = owners(map, key);
        key != NAMESPACE_NAME_LABEL && !owners.is_empty() && owners.iter().all(is_applier)
    };
    let merged = |map: &str, live: &BTreeMap<String, String>, written: &BTreeMap<String, String>| {
        let kept = live.iter().filter(|(key, _)| !goes(map, key));
        Some(kept.chain(written).map(|(key, value)| (key.clone(), value.clone())).collect())
    };
    let labels = merged("labels", live.labels(), manifest.labels());
    let annotations = merged("annotations", live.annotations(), manifest.annotations());
    ObjectMeta { labels, annotations, managed_fields: None, ..live.metadata.clone() }.into_response_partial()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn c86_a_key_goes_with_its_line_unless_another_manager_has_set_it() {
        let namespace =
            |metadata: Value| serde_json::from_value::<WatchedNamespace>(json!({ "metadata": metadata })).unwrap();
        let owned = [("team", FLUX), ("var.nsclass.io/a", FLUX), ("var.nsclass.io/b", "nsclass-import")];
        let owned = [&owned[..], &[("var.nsclass.io/c", "kubectl-label"), (CLASS_LABEL, FIELD_MANAGER)]].concat();
        let entry = |(key, manager): &(&str, &str)| json!({ "manager": manager, "fieldsV1": { "f:metadata": { "f:labels": { format!("f:{key}"): {} } } } });
        let labels: BTreeMap<_, _> = owned.iter().map(|(key, _)| (key, "x")).collect();
        let live = namespace(json!({ "labels": labels, "managedFields": owned.iter().map(entry).collect::<Value>() }));
        for (written, expected) in [
            ("team", "nsclass.io/name team var.nsclass.io/b"),
            ("var.nsclass.io/b", "nsclass.io/name team var.nsclass.io/b"),
            ("new", "new nsclass.io/name team var.nsclass.io/b"),
        ] {
            let after = applied(&live, &namespace(json!({ "labels": { written: "y" } })), &GuardedKeys::default());
            assert_eq!(after.labels().keys().cloned().collect::<Vec<_>>().join(" "), expected);
            assert_eq!(after.labels()[written], "y");
        }
    }
}
