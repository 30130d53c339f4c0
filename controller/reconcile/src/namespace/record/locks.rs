//! The two annotations of a namespace that list the keys of its class, for the admission policy that locks them
//! (class.md C57).
//!
//! Only trusted users can write them, and they are in every backup of the namespace. So they also tell which keys are
//! ours when the binding does not: after a restore, an upgrade or its loss.
//!
//! ```yaml
//! nsclass.io/locked-keys: team,example.com/owner   # the labels, then the annotations
//! nsclass.io/namespace-metadata: 5d41402abc4b2a76  # a hash of these keys with their values
//! ```

use nsclass_shared::{
    api::{FieldEntry, FieldId, Host, NamespaceMetadata},
    names::{LOCKED_KEYS_ANNOTATION, NAMESPACE_METADATA_ANNOTATION},
    text::short_hash,
};
use serde_json::{Value, json};

use crate::{inventory::field::FieldRecord, live::host};

fn metadata<'a>(entries: impl IntoIterator<Item = &'a FieldEntry>) -> NamespaceMetadata {
    let mut metadata = NamespaceMetadata::default();
    for FieldEntry { id, value, .. } in entries {
        let map = if id.field == "labels" { &mut metadata.labels } else { &mut metadata.annotations };
        map.insert(id.key.clone(), value.clone());
    }
    metadata
}

fn annotation(key: &str) -> FieldId {
    FieldId::new(Host::Namespace, "annotations", key)
}

/// Whether the namespace `live` lists this key as locked.
pub(super) fn is_locked(live: &Value, key: &str) -> bool {
    host::value(live, &annotation(LOCKED_KEYS_ANNOTATION)).is_some_and(|all| all.split(',').any(|locked| locked == key))
}

/// The hash of these keys with their values.
pub(crate) fn hash<'a>(entries: impl IntoIterator<Item = &'a FieldEntry>) -> String {
    short_hash(&json!(metadata(entries)))
}

/// Adds to a patch for the namespace `live` that exactly these keys are locked.
pub(crate) fn set(patch: &mut Value, live: &Value, entries: &[FieldEntry]) {
    let locked = metadata(entries);
    let keys: Vec<&str> = locked.labels.keys().chain(locked.annotations.keys()).map(String::as_str).collect();
    for (key, value) in
        [(LOCKED_KEYS_ANNOTATION, keys.join(",")), (NAMESPACE_METADATA_ANNOTATION, short_hash(&json!(locked)))]
    {
        let value = if keys.is_empty() { None } else { Some(value.as_str()) };
        host::set(patch, live, &annotation(key), value);
    }
}

/// Gives the records of the locked keys their live values, if the hash on the namespace proves that we have set these.
///
/// After a restore, the binding and the namespace can be from different times. Our own value would then look like that
/// of a trusted user, and would be neither changed nor removed.
pub(crate) fn recover_values(live: &Value, records: &mut [FieldRecord]) {
    let live_entries: Vec<FieldEntry> = records
        .iter()
        .filter(|record| record.id.kind == Host::Namespace && is_locked(live, &record.id.key))
        .filter_map(|record| Some(FieldEntry::new(record.id.clone(), host::value(live, &record.id)?)))
        .collect();
    if host::value(live, &annotation(NAMESPACE_METADATA_ANNOTATION)) != Some(hash(&live_entries)) {
        return;
    }

    for record in records.iter_mut().filter(|record| !record.is_pending) {
        if let Some(entry) = live_entries.iter().find(|entry| entry.id == record.id) {
            record.value.clone_from(&entry.value);
        }
    }
}

/// Entries for the locked keys of a namespace that are not `recorded`.
pub(crate) fn recover(live: &Value, recorded: &[FieldRecord], wanted: &[&FieldEntry]) -> Vec<FieldEntry> {
    let locked = host::value(live, &annotation(LOCKED_KEYS_ANNOTATION)).unwrap_or_default();
    // If the class did not change since, another value is that of a trusted user, and is not overwritten.
    let is_current =
        host::value(live, &annotation(NAMESPACE_METADATA_ANNOTATION)) == Some(hash(wanted.iter().copied()));
    let mut recovered: Vec<FieldEntry> = Vec::new();
    for key in locked
        .split(',')
        .filter(|key| !recorded.iter().any(|field| field.id.kind == Host::Namespace && field.id.key == *key))
    {
        // The list does not say whether a key is a label or an annotation. It has a key twice that is both.
        let mut ids = host::MAPS.map(|map| FieldId::new(Host::Namespace, map, key));
        let of_class = |id: &FieldId| wanted.iter().find(|entry| entry.id == *id);
        ids.sort_by_key(|id| of_class(id).is_none());
        let entry = ids.into_iter().filter(|id| !recovered.iter().any(|entry| entry.id == *id)).find_map(|id| {
            let value = host::value(live, &id)?;
            let value = match of_class(&id) {
                Some(entry) if is_current => entry.value.clone(),
                _ => value,
            };
            Some(FieldEntry::new(id, value))
        });
        recovered.extend(entry);
    }
    recovered
}
