//! The paces of all classes, and what the end of a pass means for them (class.md C47).

use std::collections::HashMap;

use jiff::Timestamp;

use super::Pass;
use super::pace::{Pace, Waits};

/// The namespaces that are losing objects, or wait for their turn. One leader has one of these.
#[derive(Clone, Debug, Default)]
pub struct Paces {
    /// The pace of each class.
    paces: HashMap<String, Pace>,
    /// The class whose objects each namespace is losing.
    classes: HashMap<String, String>,
}

impl Paces {
    /// Answers [`super::Step::AskPace`]: nothing if the namespace may lose the objects of the class now, or when to ask again.
    /// `having` counts the namespaces with objects of the class.
    pub fn ask(
        &mut self,
        namespace: &str,
        class: &str,
        having: impl FnOnce() -> usize,
        percent: u8,
        now: Timestamp,
    ) -> Option<Timestamp> {
        if self.classes.get(namespace).is_some_and(|other| other != class) {
            self.is_through(namespace);
        }
        self.classes.insert(namespace.to_owned(), class.to_owned());
        self.paces.entry(class.to_owned()).or_default().ask(namespace, having, percent, now)
    }

    /// Must be called after each pass. Returns the class whose status changes, because the namespace no longer waits.
    pub fn pass_ended(&mut self, namespace: &str, pass: &Pass) -> Option<String> {
        if pass.waits_for_turn() {
            return None;
        }
        // What is left of a removal that has begun needs no second turn.
        self.turn_ended(namespace, pass.removal_has_begun());
        self.is_through(namespace)
    }

    /// Ends a turn. If nothing was deleted in it, another namespace may go instead.
    pub fn turn_ended(&mut self, namespace: &str, has_deleted: bool) {
        let pace = self.classes.get(namespace).and_then(|class| self.paces.get_mut(class));
        if let Some(pace) = pace.filter(|_| !has_deleted) {
            pace.give_back(namespace);
        }
    }

    /// The namespace has nothing left to lose. If it was waiting for its turn, returns the class.
    pub fn is_through(&mut self, namespace: &str) -> Option<String> {
        let class = self.classes.remove(namespace)?;
        let waited = self.paces.get_mut(&class).is_some_and(|pace| pace.is_through(namespace));
        waited.then_some(class)
    }

    /// The namespaces that wait for their turn to lose the objects of a class.
    pub fn waits(&self, class: &str) -> Option<Waits> {
        self.paces.get(class)?.waits()
    }

    /// The number of waiting namespaces of all classes.
    pub fn waiting(&self) -> usize {
        self.paces.values().filter_map(Pace::waits).map(|waits| waits.namespaces).sum()
    }
}
