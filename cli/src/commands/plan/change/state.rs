//! The guardrails of a cluster at one time, and the writes that lead to the next state.
//!
//! An object is **plain** if no class manages it. Otherwise its **home** is the namespace whose class has it.

use std::{collections::BTreeMap, sync::Arc};

use nsclass_reconcile::live::role_binding::is_role_binding;
use nsclass_shared::identity::ObjectIdentity;
use serde_json::{Value, json};

use crate::{guardrails::Objects, preview::simulation::Change};

#[derive(Clone, Debug, Default)]
pub(crate) struct State {
    pub(crate) objects: Objects,
    pub(crate) homes: BTreeMap<ObjectIdentity, String>,
}

/// What the files or the operator do to a guardrail.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Write {
    pub(crate) object: ObjectIdentity,
    pub(crate) change: Change,
    /// `None` for a write of the files.
    pub(crate) home: Option<String>,
    /// False if the operator would also do it without the edit.
    pub(crate) is_caused: bool,
    /// Whether the class leaves a plain object of this name alone.
    pub(crate) only_if_absent: bool,
    pub(crate) has_failed: bool,
    /// The class whose pace can delay a deletion.
    pub(crate) paced: Option<String>,
}

impl Write {
    pub(crate) fn of_files(object: ObjectIdentity, manifest: Option<Arc<Value>>) -> Self {
        let change = manifest.map_or(Change::Deleted, Change::Updated);
        Self { object, change, home: None, is_caused: true, only_if_absent: false, has_failed: false, paced: None }
    }
}

impl State {
    pub(crate) fn is_plain(&self, object: &ObjectIdentity) -> bool {
        self.objects.contains_key(object) && !self.homes.contains_key(object)
    }

    pub(crate) fn insert(&mut self, object: &ObjectIdentity, manifest: Arc<Value>, home: Option<&String>) {
        self.objects.insert(object.clone(), manifest);
        self.homes.extend(home.map(|home| (object.clone(), home.clone())));
    }

    /// An object that is released stays in effect, and still counts for its class.
    pub(crate) fn after<'w>(mut self, writes: impl Iterator<Item = &'w Write>) -> Self {
        for Write { object, change, home, only_if_absent, has_failed, .. } in writes {
            match change {
                Change::Released => {}
                Change::Created(_) if *only_if_absent && self.is_plain(object) => {}
                Change::Deleted => {
                    self.objects.remove(object);
                    self.homes.remove(object);
                }
                Change::Updated(new) if *has_failed && is_role_binding(object) => {
                    self.objects.entry(object.clone()).and_modify(|old| *old = with_common_subjects(old, new));
                }
                Change::Created(new) | Change::Updated(new) | Change::Adopted(new) => {
                    self.insert(object, new.clone(), home.as_ref());
                }
            }
        }
        self
    }
}

/// A role binding whose update fails keeps its old role, for the subjects that are still named (class.md C50).
fn with_common_subjects(old: &Value, new: &Value) -> Arc<Value> {
    let [mut subjects, named] = [old, new].map(|binding| binding["subjects"].as_array().cloned().unwrap_or_default());
    subjects.retain(|old| named.iter().any(|new| ["kind", "namespace", "name"].iter().all(|key| old[key] == new[key])));
    Arc::new(json!({ "roleRef": old["roleRef"], "subjects": subjects }))
}
