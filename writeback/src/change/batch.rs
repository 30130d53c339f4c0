//! The changes that become one commit.

use std::{collections::HashSet, fmt, sync::Arc, time::Instant};

use nsclass_manifests::identity::LiveId;
use serde_json::Value;

use super::{Basis, Resync, TargetKey, What, window};
use crate::spec::person::{Person, UNKNOWN};

/// The author of a change (folders.md F52).
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Author {
    /// The operator, because the audit webhook is not configured.
    Operator,
    /// No audit event names the author with certainty.
    Unknown,
    /// A user of the API server.
    User(Arc<str>),
}

impl Author {
    /// The author as written in a commit.
    pub(crate) fn person(&self, operator: &Person) -> Person {
        match self {
            Self::Operator => operator.clone(),
            Self::Unknown => Person::unknown(),
            Self::User(user) => Person::of_user(user),
        }
    }
}

impl fmt::Display for Author {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Operator => f.write_str("the operator"),
            Self::Unknown => f.write_str(UNKNOWN),
            Self::User(user) => f.write_str(user),
        }
    }
}

/// A change of one object.
#[derive(Clone, Debug)]
pub(crate) struct Step {
    pub(crate) id: LiveId,
    pub(crate) what: What,
    /// When it arrived from a watch.
    pub(crate) seen: Option<Instant>,
}

/// The changes of a closed window, a resync, or deletions that have waited.
#[derive(Debug)]
pub(crate) struct Batch {
    pub(crate) target: TargetKey,
    pub(crate) author: Author,
    pub(crate) work: Work,
    /// The approximate size in memory, in bytes.
    pub(crate) bytes: usize,
}

#[derive(Debug)]
pub(crate) enum Work {
    Changes(Vec<Step>),
    Resync(Resync),
    /// Deletions from earlier batches that have waited long enough (F50).
    Deletions(Vec<Step>),
}

impl Batch {
    pub(crate) fn of_window(closed: window::Batch<Author, TargetKey, Step>) -> Self {
        Self::of_changes(closed.target, closed.author, closed.changes)
    }

    pub(crate) fn of_changes(target: TargetKey, author: Author, changes: Vec<Step>) -> Self {
        let bytes = changes.iter().map(Step::bytes).sum();
        Self { target, author, work: Work::Changes(changes), bytes }
    }

    pub(crate) fn of_deletions(target: TargetKey, author: Author, steps: Vec<Step>) -> Self {
        let bytes = steps.iter().map(Step::bytes).sum();
        Self { target, author, work: Work::Deletions(steps), bytes }
    }

    pub(crate) fn of_resync(resync: Resync, author: Author) -> Self {
        let bytes = resync.objects.iter().map(|(_, value)| weight(value)).sum();
        Self { target: resync.target.clone(), author, work: Work::Resync(resync), bytes }
    }

    /// Where and how a resync was listed.
    pub(crate) fn basis(&self) -> Option<&Arc<Basis>> {
        match &self.work {
            Work::Resync(resync) => resync.basis.as_ref(),
            Work::Changes(_) | Work::Deletions(_) => None,
        }
    }

    /// The objects that the batch names.
    pub(crate) fn ids(&self) -> HashSet<&LiveId> {
        match &self.work {
            Work::Changes(steps) | Work::Deletions(steps) => steps.iter().map(|step| &step.id).collect(),
            Work::Resync(resync) => resync.existing(),
        }
    }

    /// Its changes, unless it is a resync.
    pub(crate) fn steps(&self) -> &[Step] {
        if let Work::Changes(steps) | Work::Deletions(steps) = &self.work { steps } else { &[] }
    }

    /// The versions of objects in it, in order.
    pub(crate) fn versions(&self) -> impl Iterator<Item = (&LiveId, &Arc<Value>)> {
        let listed = if let Work::Resync(list) = &self.work { &list.objects[..] } else { &[] };
        let changed = self.steps().iter().filter_map(|step| match &step.what {
            What::Put(object) => Some((&step.id, object)),
            What::Delete | What::Refuse(_) => None,
        });
        listed.iter().map(|(id, object)| (id, object)).chain(changed)
    }

    /// The number of changes, or of objects in a resync.
    pub(crate) fn len(&self) -> usize {
        match &self.work {
            Work::Changes(changes) | Work::Deletions(changes) => changes.len(),
            Work::Resync(resync) => resync.objects.len(),
        }
    }
}

impl Step {
    /// The approximate size in memory, in bytes.
    pub(crate) fn bytes(&self) -> usize {
        match &self.what {
            What::Put(value) => weight(value),
            What::Delete | What::Refuse(_) => 256,
        }
    }
}

/// The approximate size of a value in memory, in bytes. Maps allocate memory for eleven entries at a time.
fn weight(value: &Value) -> usize {
    const VALUE: usize = 32;
    const ENTRIES: usize = 640;
    match value {
        Value::String(text) => VALUE + text.len(),
        Value::Array(items) => VALUE + items.iter().map(weight).sum::<usize>(),
        Value::Object(map) => {
            let entries = map.iter().map(|(key, value)| key.len() + weight(value)).sum::<usize>();
            VALUE + ENTRIES * map.len().div_ceil(11) + entries
        }
        _ => VALUE,
    }
}
