//! What `nsclass move-in` does with the keys of an import (class.md C93).

use std::collections::{BTreeMap, HashMap};

use anyhow::Result;
use kube::{Client, ResourceExt};
use nsclass_shared::{scope::WatchedNamespace, text::first_few};

use super::manifests::not_yet_created;
use crate::{
    managers,
    namespace_keys::{Decision, NamespaceKeys},
};

/// Adds the keys to the `changed` namespaces of a cluster. Returns notes about those that would be skipped.
pub(super) async fn set_in_cluster(
    client: &Client,
    all_keys: &BTreeMap<String, NamespaceKeys>,
    changed: &mut HashMap<String, WatchedNamespace>,
) -> Result<Vec<String>> {
    if all_keys.is_empty() {
        return Ok(Vec::new());
    }
    let mut live = HashMap::new();
    for mut namespace in managers::namespaces(client).await? {
        namespace.metadata.managed_fields = None;
        live.insert(namespace.name_any(), namespace);
    }

    let mut skipped: BTreeMap<String, Vec<&String>> = BTreeMap::new();
    for (name, keys) in all_keys {
        let before = changed.get(name).or(live.get(name));
        match (keys.decide(before), before) {
            (Decision::Set, Some(before)) => drop(changed.insert(name.clone(), keys.set_on(before))),
            (Decision::Skip(why), _) => skipped.entry(why).or_default().push(name),
            _ => {}
        }
    }

    Ok(skipped.iter().map(|(why, names)| format!("nsclass move-in skips {}: {why}", first_few(names, ", "))).collect())
}

/// Adds the keys to the Namespaces of the new side. One that has no manifest there is taken from the `base`.
pub(super) fn set_in_files(
    all_keys: &BTreeMap<String, NamespaceKeys>,
    base: &[WatchedNamespace],
    new: Vec<WatchedNamespace>,
) -> Vec<WatchedNamespace> {
    let base: HashMap<_, _> = base.iter().map(|namespace| (namespace.name_any(), namespace)).collect();
    let mut new: BTreeMap<_, _> = new.into_iter().map(|namespace| (namespace.name_any(), namespace)).collect();

    for (name, keys) in all_keys {
        let of_base = || base.get(name).map_or_else(|| not_yet_created(name), |&namespace| namespace.clone());
        let namespace = new.entry(name.clone()).or_insert_with(of_base);
        if keys.decide(Some(&*namespace)) == Decision::Set {
            *namespace = keys.set_on(namespace);
        }
    }
    new.into_values().collect()
}
