//! The stored form of the agreed state: a sequence of parts, each with the records that have changed.

use std::sync::Arc;

use nsclass_manifests::identity::LiveId;
use serde_json::json;

use crate::merge::{Record, Records};

/// The maximum size of a part in bytes. With its quotes escaped, it stays far below the limit of an API object.
const MAX_BYTES: usize = 700 << 10;

/// One line of a part: group, resource, namespace, name, and the record unless it was removed.
type Line = (Arc<str>, Arc<str>, Option<Arc<str>>, Arc<str>, Option<Record>);

/// The parts that turn `old` into `new`. If `is_complete`, they need no earlier parts.
pub(crate) fn encode(old: &Records, new: &Records, is_complete: bool) -> Vec<String> {
    let changed = new.iter().filter(|(id, record)| is_complete || old.get(*id) != Some(record));
    let removed = old.keys().filter(|id| !new.contains_key(*id)).map(|id| (id, None));
    let mut parts: Vec<String> = Vec::new();
    for (id, record) in changed.map(|(id, record)| (id, Some(record))).chain(removed) {
        let line =
            |record: Option<&Record>| format!("{}\n", json!([id.group, id.resource, id.namespace, id.name, record]));
        // Of an object with too many fields, only its existence is stored.
        let line =
            Some(line(record)).filter(|line| line.len() <= MAX_BYTES).unwrap_or_else(|| line(Some(&Record::default())));
        match parts.last_mut().filter(|part| part.len() + line.len() <= MAX_BYTES) {
            Some(part) => part.push_str(&line),
            None => parts.push(line),
        }
    }
    parts
}

/// Applies a part to the records of the earlier ones.
pub(crate) fn decode(records: &mut Records, part: &str) -> serde_json::Result<()> {
    for line in part.lines() {
        let (group, resource, namespace, name, record): Line = serde_json::from_str(line)?;
        let id = LiveId { group, resource, namespace, name };
        match record {
            Some(record) => records.insert_mut(id, record),
            None => drop(records.remove_mut(&id)),
        }
    }
    Ok(())
}
