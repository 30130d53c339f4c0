//! Limits how many namespaces lose the objects of a class at the same time (class.md C47).
//! [`nsclass_shared::plan::pace`] has the rule for one class. This keeps its state for all classes.

use std::{
    collections::HashMap,
    sync::{Mutex, MutexGuard},
};

use jiff::Timestamp;
use nsclass_shared::{
    mutex::lock,
    plan::pace::{Pace, Waits},
};

/// The namespaces that are losing objects, or wait for their turn.
#[derive(Debug, Default)]
pub struct Removals(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// The pace of each class.
    paces: HashMap<String, Pace>,
    /// The class whose objects each namespace is losing.
    classes: HashMap<String, String>,
}

impl Removals {
    /// Asks whether a namespace may lose the objects of a class now. `having` returns how many namespaces have objects
    /// of the class. Returns `None` if it may, or when to ask again.
    pub fn ask(&self, namespace: &str, class: &str, having: impl FnOnce() -> usize, percent: u8) -> Option<Timestamp> {
        let mut state = self.state();
        state.classes.insert(namespace.to_owned(), class.to_owned());
        state.paces.entry(class.to_owned()).or_default().ask(namespace, having, percent, Timestamp::now())
    }

    /// Must be called after a reconcile that was allowed to delete objects. If it deleted none, another namespace may
    /// go instead.
    pub fn turn_ended(&self, namespace: &str, has_deleted: bool) {
        let mut state = self.state();
        if let Some(class) = state.classes.get(namespace).filter(|_| !has_deleted).cloned()
            && let Some(pace) = state.paces.get_mut(&class)
        {
            pace.give_back(namespace);
        }
    }

    /// Must be called after a reconcile that had nothing to delete, because all objects are deleted or the change was
    /// undone. If the namespace was waiting for its turn, returns the class.
    pub fn is_through(&self, namespace: &str) -> Option<String> {
        let mut state = self.state();
        let class = state.classes.remove(namespace)?;
        let waited = state.paces.get_mut(&class).is_some_and(|pace| pace.is_through(namespace));
        waited.then_some(class)
    }

    /// The namespaces that wait for their turn to lose the objects of a class.
    pub fn waits(&self, class: &str) -> Option<Waits> {
        self.state().paces.get(class)?.waits()
    }

    /// The number of waiting namespaces of all classes.
    pub fn waiting(&self) -> usize {
        self.state().paces.values().filter_map(Pace::waits).map(|waits| waits.namespaces).sum()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.0)
    }
}
