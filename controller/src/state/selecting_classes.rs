//! The classes with a `namespaceSelector` (class.md C66).

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Mutex, MutexGuard},
};

use nsclass_shared::{class::check::selection::Selecting, mutex::lock};

/// The classes that select namespaces.
#[derive(Debug, Default)]
pub struct SelectingClasses {
    classes: Mutex<BTreeMap<String, Selecting>>,
    /// All classes that are accepted and not suspended. Only these let a selected namespace go.
    active: Mutex<BTreeSet<String>>,
    /// Why the last label could not be set.
    pub refused: Mutex<Option<String>>,
}

impl SelectingClasses {
    /// Whether a class selects a namespace with these labels.
    pub(crate) fn select(&self, labels: &BTreeMap<String, String>) -> bool {
        self.matching(labels).next().is_some()
    }

    /// The names of the classes that select a namespace with these labels.
    pub(crate) fn matching(&self, labels: &BTreeMap<String, String>) -> impl Iterator<Item = String> {
        let matching = |class: &&Selecting| class.selector.matches(labels);
        lock(&self.classes).values().filter(matching).map(|class| class.name.clone()).collect::<Vec<_>>().into_iter()
    }

    /// Records whether a class is accepted and not suspended. Returns whether it was.
    pub(crate) fn set_active(&self, class: &str, is_active: bool) -> bool {
        let mut active = lock(&self.active);
        if is_active { !active.insert(class.to_owned()) } else { active.remove(class) }
    }

    /// The classes by name.
    pub(crate) fn classes(&self) -> MutexGuard<'_, BTreeMap<String, Selecting>> {
        lock(&self.classes)
    }
}
