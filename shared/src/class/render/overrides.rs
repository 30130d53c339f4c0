//! Gives one namespace other amounts in its quotas and LimitRanges (class.md C157 to C159).
//!
//! ```yaml
//! quota.nsclass.io/compute: requests.cpu=16, requests.cpu=64 until 2027-02-01T08:00:00Z, pods=none
//! limits.nsclass.io/defaults: Container.max.memory=4Gi
//! ```

pub mod amounts;
mod entries;

use std::{collections::BTreeMap, fmt};

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use serde_json::{Value, json};

use super::{RenderedItems, RenderedObject};
use crate::{
    api::Override,
    class::check::value_rules::refusals_of_limits,
    names::{LIMITS_PREFIX, QUOTA_PREFIX},
    text::{excerpt, first_few},
};
use amounts::{QUOTA, RANGE, amount, long_name, set_amount};
use entries::Entry;

const KINDS: [(&str, &str); 2] = [(QUOTA_PREFIX, QUOTA), (LIMITS_PREFIX, RANGE)];

/// The kind and the name of the object that an annotation with this key overrides.
pub fn object_of(key: &str) -> Option<(&'static str, &str)> {
    KINDS.iter().find_map(|(prefix, kind)| Some((*kind, key.strip_prefix(prefix)?)))
}

/// The key of the annotation for an object of the core group, if its kind has amounts.
pub fn key_of(kind: &str, name: &str) -> Option<String> {
    KINDS.iter().find(|known| known.1 == kind).map(|(prefix, _)| format!("{prefix}{name}"))
}

/// The overrides of a namespace at one time.
#[derive(Clone, Debug, Default)]
pub struct Overrides(BTreeMap<String, Result<Vec<Entry>, String>>);

/// An annotation whose overrides are not applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BadOverride {
    /// Its key.
    pub key: String,
    /// The entry, what is wrong with it, and the remedy.
    pub why: String,
}

impl fmt::Display for BadOverride {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the override {} is not applied: {}", self.key, self.why)
    }
}

/// An object for which the namespace has an annotation with overrides.
#[derive(Clone, Debug, PartialEq)]
pub struct Overridden {
    /// The object with the amounts of the class.
    pub of_class: RenderedObject,
    /// What the rendered object has instead. After an error, it has the amounts of the class.
    pub result: Result<Vec<Override>, BadOverride>,
}

impl Overrides {
    /// Reads the annotations of a namespace.
    pub fn of(annotations: &BTreeMap<String, String>, now: Timestamp) -> Self {
        let read = |(key, text): (&String, &String)| {
            let (kind, _) = object_of(key)?;
            Some((key.clone(), entries::in_effect(kind, text, now)))
        };
        Self(annotations.iter().filter_map(read).collect())
    }

    /// The same in a claimed namespace, whose home has this annotation `nsclass.io/budget`.
    #[must_use]
    pub fn within_budget(mut self, budget: Option<&str>) -> Self {
        let budgeted = budget.into_iter().flat_map(|text| text.split(',')).filter_map(|entry| entry.split_once('='));
        let budgeted: Vec<String> = budgeted.map(|(resource, _)| long_name(resource.trim())).collect();
        for result in self.0.values_mut() {
            let lifts = |entry: &&Entry| entry.value.is_none() && budgeted.contains(&long_name(&entry.amount));
            if let Some(entry) = result.iter().flatten().find(lifts) {
                *result = Err(format!(
                    "{} lifts a limit that the budget of the home needs; write an amount",
                    excerpt(&entry.text)
                ));
            }
        }
        self
    }

    /// Whether the namespace has no such annotation.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether an entry removes an amount, so that a budget matters.
    pub fn removes_an_amount(&self) -> bool {
        self.entries().any(|entry| entry.value.is_none())
    }

    /// When the next entry ends.
    pub fn next_end(&self) -> Option<Timestamp> {
        self.entries().filter_map(|entry| entry.end.time()).min()
    }

    /// The entries of one annotation that count, in quotes.
    pub(super) fn written(&self, key: &str) -> String {
        let entries = self.0.get(key).into_iter().flatten().flatten();
        excerpt(&entries.map(|entry| entry.text.as_str()).collect::<Vec<_>>().join(", "))
    }

    fn entries(&self) -> impl Iterator<Item = &Entry> {
        self.0.values().flatten().flatten()
    }

    /// The keys that have an entry which counts or is bad, and for which `has_item` is false. A key is left out if one with
    /// an item has the same entries, as during a rename.
    pub fn without_item(&self, has_item: impl Fn(&str) -> bool) -> Vec<&str> {
        let (matched, others): (Vec<_>, Vec<_>) = self.0.iter().partition(|(key, _)| has_item(key));
        let kind = |key: &str| object_of(key).map(|(kind, _)| kind);
        let is_idle = |key: &str, entries: &Result<Vec<Entry>, String>| {
            entries.as_ref().is_ok_and(Vec::is_empty)
                || matched.iter().any(|other| kind(other.0) == kind(key) && other.1 == entries)
        };
        others.into_iter().filter(|(key, entries)| !is_idle(key, entries)).map(|(key, _)| key.as_str()).collect()
    }

    /// The annotations that are bad for any object.
    pub fn bad_for_any_object(&self) -> impl Iterator<Item = BadOverride> {
        self.0.keys().filter_map(|key| {
            let (kind, name) = object_of(key)?;
            self.apply(key, name, &mut json!({ "kind": kind }))?.err()
        })
    }

    /// Changes the amounts of a manifest, unless the annotation is bad. `None` if there is no such annotation.
    pub(super) fn apply(
        &self,
        key: &str,
        name: &str,
        manifest: &mut Value,
    ) -> Option<Result<Vec<Override>, BadOverride>> {
        let applied = match self.0.get(key)? {
            Ok(entries) => apply_entries(entries, name, manifest),
            Err(why) => Err(why.clone()),
        };
        Some(applied.map_err(|why| BadOverride { key: key.to_owned(), why }))
    }
}

fn apply_entries(entries: &[Entry], name: &str, manifest: &mut Value) -> Result<Vec<Override>, String> {
    let mut changed = manifest.clone();
    let record = |Entry { amount: written, value, end, .. }: &Entry| Override {
        kind: manifest["kind"].as_str().unwrap_or_default().to_owned(),
        name: name.to_owned(),
        amount: written.clone(),
        value: value.clone(),
        class_value: amount(manifest, written),
        until: end.time().map(Time),
        left_out: None,
    };
    let records: Vec<Override> = entries.iter().map(record).collect();
    restore(&records, &mut changed);

    let of_class = refusals_of_limits(manifest);
    if let Some(refusal) = refusals_of_limits(&changed).into_iter().find(|refusal| !of_class.contains(refusal)) {
        let words = format!("{} {}", refusal.path, refusal.message);
        let is_named = |entry: &&Entry| words.contains(entry.amount.rsplit('.').next().unwrap_or_default());
        let named: Vec<&Entry> = entries.iter().filter(is_named).collect();
        let blamed = if named.is_empty() { entries.iter().collect() } else { named };
        let blamed = first_few(blamed.iter().map(|entry| excerpt(&entry.text)), ", ");
        return Err(format!(
            "with {blamed}, the API server would refuse the object: {}; {}",
            refusal.message, refusal.remedy
        ));
    }
    *manifest = changed;
    Ok(records)
}

fn restore<'o>(overrides: impl IntoIterator<Item = &'o Override>, manifest: &mut Value) {
    for Override { amount, value, .. } in overrides {
        set_amount(manifest, amount, value.as_deref());
    }
}

impl RenderedObject {
    /// The key of its annotation, if it is a quota or a LimitRange of this namespace.
    pub(super) fn override_key(&self, namespace: &str) -> Option<String> {
        let is_here = self.manifest["metadata"]["namespace"].as_str().is_none_or(|stated| stated == namespace);
        key_of(&self.gvk.kind, &self.name).filter(|_| self.gvk.group.is_empty() && is_here)
    }

    /// Gives it the amounts that a binding has recorded.
    pub fn restore_overrides(&mut self, recorded: &[Override], namespace: &str) {
        if !recorded.is_empty() && self.override_key(namespace).is_some() {
            restore(recorded.iter().filter(|it| it.is_for(&self.gvk.kind, &self.name)), &mut self.manifest);
        }
    }
}

impl RenderedItems {
    /// Gives the objects of a namespace its overrides. The last objects of failed items get the `recorded` ones.
    pub fn apply_overrides(&mut self, overrides: &Overrides, recorded: &[Override], namespace: &str) {
        for last in self.withheld.iter_mut().filter_map(|item| item.last.as_mut()) {
            last.restore_overrides(recorded, namespace);
        }
        if overrides.is_empty() {
            return;
        }
        for object in &mut self.objects {
            let Some(key) = object.override_key(namespace) else { continue };
            let of_class = object.clone();
            let result = overrides.apply(&key, &object.name, &mut object.manifest);
            self.overridden.extend(result.map(|result| Overridden { of_class, result }));
        }
    }
}

#[cfg(test)]
mod tests;
