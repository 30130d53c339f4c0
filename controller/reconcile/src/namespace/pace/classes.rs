//! The paces of all classes, and what the end of a pass means for them (class.md C47).

use std::collections::{BTreeMap, BTreeSet, HashMap};

use jiff::Timestamp;
use nsclass_shared::api::NamespaceClassBinding;

use super::{Pace, Waits};
use crate::namespace::{
    input::intent::Intent,
    status::{progress::Progress, waiting::announced_turn},
};

/// The namespaces that are losing objects, or wait for their turn. One leader has one of these.
#[derive(Clone, Debug, Default)]
pub struct Paces {
    /// The pace of each class.
    paces: HashMap<String, Pace>,
    /// The class whose objects each namespace is losing.
    classes: HashMap<String, String>,
}

impl Paces {
    /// The paces of a new leader: each namespace keeps the time that its binding has announced. `bindings` calls its
    /// argument with each binding.
    pub fn resumed(bindings: impl FnOnce(&mut dyn FnMut(&NamespaceClassBinding)), instance: &str, percent: u8) -> Self {
        let mut all = Self::default();
        let mut bound = HashMap::<String, usize>::new();
        let mut waiting = HashMap::<String, BTreeMap<String, Timestamp>>::new();
        bindings(&mut |binding| {
            let namespace = &binding.spec.namespace_name;
            let class = binding.losing_class();
            for class in binding.waiting_classes().chain([&*binding.spec.class_name]).collect::<BTreeSet<_>>() {
                *bound.entry(class.to_owned()).or_default() += 1;
            }
            if let Some(turn) = announced_turn(binding)
                && binding.spec.instance == instance
            {
                waiting.entry(class.to_owned()).or_default().insert(namespace.clone(), turn);
                all.classes.insert(namespace.clone(), class.to_owned());
            }
        });
        for (class, waiting) in waiting {
            let pace = Pace::resumed(waiting, bound.get(&class).copied().unwrap_or_default(), percent);
            all.paces.insert(class, pace);
        }
        all
    }

    /// Answers [`crate::request::Step::AskPace`]: nothing if the namespace may lose the objects of the class now, or when
    /// to ask again. `having` counts the namespaces with objects of the class.
    pub fn ask(
        &mut self,
        namespace: &str,
        class: &str,
        having: impl FnOnce() -> usize,
        percent: u8,
        now: Timestamp,
    ) -> Option<Timestamp> {
        if self.classes.get(namespace).is_some_and(|other| other != class) {
            // The time that was announced holds, also if objects of a second class have begun to wait.
            if let Some(turn) = self.turn_of(namespace).filter(|turn| *turn > now) {
                return Some(turn);
            }
            self.is_through(namespace);
        }
        self.classes.insert(namespace.to_owned(), class.to_owned());
        self.paces.entry(class.to_owned()).or_default().ask(namespace, having, percent, now)
    }

    /// Must be called after each reconcile. Returns the class whose status changes, because the namespace no longer
    /// waits.
    pub fn reconciled(&mut self, namespace: &str, pass: &Progress) -> Option<String> {
        // A pass that broke off, or that waits for the finalizer of its class, has not found out whether the namespace
        // still waits.
        let has_decided = pass.has_ended() && !matches!(pass.intent(), Intent::AwaitsClass);
        if pass.waits_for_turn() || (!has_decided && self.turn_of(namespace).is_some()) {
            return None;
        }
        // What is left of a removal that has begun needs no second turn.
        self.turn_ended(namespace, pass.removal_has_begun());
        self.is_through(namespace)
    }

    fn turn_of(&self, namespace: &str) -> Option<Timestamp> {
        self.paces.get(self.classes.get(namespace)?)?.turn_of(namespace)
    }

    /// Ends a turn. If nothing was deleted in it, another namespace may go instead.
    pub(crate) fn turn_ended(&mut self, namespace: &str, has_deleted: bool) {
        let pace = self.classes.get(namespace).and_then(|class| self.paces.get_mut(class));
        if let Some(pace) = pace
            && !has_deleted
        {
            pace.give_back(namespace);
        }
    }

    /// The namespace has nothing left to lose. If it was waiting for its turn, returns the class.
    pub(crate) fn is_through(&mut self, namespace: &str) -> Option<String> {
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
