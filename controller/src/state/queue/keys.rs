//! Decides which key is next: urgent keys first, then one key of each flow in turn, so that no key waits forever.
//!
//! A **key** is the name of an object to reconcile. A **flow** is a queue of keys with the same cause, such as the edit
//! of one class.

#[cfg(test)]
mod tests;

use std::{
    collections::{BTreeSet, HashMap, VecDeque},
    sync::Arc,
};

use tokio::time::Instant;

/// The number of urgent keys in a row before a key of a flow has its turn. So many urgent keys, for example from a
/// script that labels all namespaces, slow down the others but never block them.
pub(super) const URGENT_IN_A_ROW: u32 = 4;
/// The flow of delayed keys: retries and periodic reconciles.
const DELAYED_FLOW: &str = "";

/// The priority of a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Lane {
    /// Before all flows, for a change of a single object.
    Urgent,
    /// Behind the other keys of the same cause, such as the edit of a class. Flows take turns, so that ten keys of one
    /// flow do not wait for ten thousand of another.
    Flow(Arc<str>),
}

/// The keys that wait, are being processed, or are due later.
#[derive(Debug, Default)]
pub struct Keys {
    open: bool,
    urgent: VecDeque<String>,
    /// The keys of each flow. No flow is empty. Keys that became urgent since then are still here and are skipped.
    flows: HashMap<Arc<str>, VecDeque<String>>,
    /// Each flow once, in the order of their turns.
    turns: VecDeque<Arc<str>>,
    waiting: HashMap<String, Lane>,
    working: HashMap<String, Lane>,
    /// Keys that were added again while they are being processed.
    again: HashMap<String, Lane>,
    due: HashMap<String, Instant>,
    by_time: BTreeSet<(Instant, String)>,
    /// The number of urgent keys since the last turn of a flow.
    urgent_taken: u32,
}

impl Keys {
    /// Accepts keys from now on.
    pub(crate) fn open(&mut self) {
        self.open = true;
    }

    /// Adds an urgent key. This replaces a place in a flow and a later due time.
    pub(crate) fn add(&mut self, key: &str) {
        self.put(key, Lane::Urgent);
    }

    /// Adds a key behind the others of `flow`. A key that already waits keeps its place.
    pub(crate) fn add_to(&mut self, flow: &str, key: &str) {
        let lane = match self.flows.get_key_value(flow) {
            Some((flow, _)) => flow.clone(),
            None => flow.into(),
        };
        self.put(key, Lane::Flow(lane));
    }

    /// Adds a key that is due at a later time. An earlier due time of the key is kept. Does nothing if the key already
    /// waits.
    pub(crate) fn add_at(&mut self, key: &str, at: Instant) {
        let is_queued = self.waiting.contains_key(key) || self.again.contains_key(key);
        if !self.open || is_queued || self.due.get(key).is_some_and(|due| *due <= at) {
            return;
        }
        self.forget_due(key);
        self.due.insert(key.to_owned(), at);
        self.by_time.insert((at, key.to_owned()));
    }

    /// Takes the next key. It counts as being processed until [`Self::done`].
    pub(crate) fn take(&mut self, now: Instant) -> Option<String> {
        while self.by_time.first().is_some_and(|(at, _)| *at <= now) {
            if let Some((_, key)) = self.by_time.pop_first() {
                self.add_to(DELAYED_FLOW, &key);
            }
        }

        let key = if self.urgent_taken < URGENT_IN_A_ROW {
            self.take_urgent().or_else(|| self.take_from_flow())
        } else {
            self.take_from_flow().or_else(|| self.take_urgent())
        }?;

        let lane = self.waiting.remove(&key)?;
        self.working.insert(key.clone(), lane);
        Some(key)
    }

    /// Starts to process a key that does not wait. Returns `false` if it waits or is already being processed.
    pub(crate) fn begin(&mut self, key: &str) -> bool {
        let begins = !self.waiting.contains_key(key) && !self.working.contains_key(key);
        if begins {
            self.working.insert(key.to_owned(), Lane::Urgent);
        }
        begins
    }

    /// Whether other keys of its flow still wait while this key is being processed.
    pub(crate) fn is_followed(&self, key: &str) -> bool {
        matches!(self.working.get(key), Some(Lane::Flow(flow)) if self.flows.contains_key(flow))
    }

    /// Whether this key is being processed because of a change of a single object.
    pub(super) fn is_urgent(&self, key: &str) -> bool {
        self.working.get(key) == Some(&Lane::Urgent)
    }

    /// Whether keys wait, or the last ones of a flow are still being processed. Delayed keys that are being processed
    /// do not count, because with many namespaces there is always one.
    pub(crate) fn is_busy(&self) -> bool {
        let is_in_flow = |lane: &Lane| matches!(lane, Lane::Flow(flow) if **flow != *DELAYED_FLOW);
        self.depth() > 0 || self.working.values().any(is_in_flow)
    }

    /// Must be called after a key was processed.
    pub(crate) fn done(&mut self, key: &str) {
        self.working.remove(key);
        if let Some(lane) = self.again.remove(key) {
            self.put(key, lane);
        }
    }

    /// When the next delayed key is due.
    pub(crate) fn next_due(&self) -> Option<Instant> {
        self.by_time.first().map(|(at, _)| *at)
    }

    /// The number of keys that wait, without delayed ones.
    pub(crate) fn depth(&self) -> usize {
        self.waiting.len() + self.again.len()
    }

    fn put(&mut self, key: &str, lane: Lane) {
        if !self.open {
            return;
        }
        self.forget_due(key);

        let is_working = self.working.contains_key(key);
        let places = if is_working { &mut self.again } else { &mut self.waiting };
        match places.get(key) {
            Some(Lane::Urgent) => return,
            Some(Lane::Flow(_)) if lane != Lane::Urgent => return,
            _ => {}
        }
        places.insert(key.to_owned(), lane.clone());
        if is_working {
            return;
        }

        match lane {
            Lane::Urgent => self.urgent.push_back(key.to_owned()),
            Lane::Flow(flow) => {
                if !self.flows.contains_key(&flow) {
                    self.turns.push_back(flow.clone());
                }
                self.flows.entry(flow).or_default().push_back(key.to_owned());
            }
        }
    }

    fn take_urgent(&mut self) -> Option<String> {
        let key = self.urgent.pop_front()?;
        self.urgent_taken += 1;
        Some(key)
    }

    fn take_from_flow(&mut self) -> Option<String> {
        self.urgent_taken = 0;
        loop {
            let flow = self.turns.pop_front()?;
            let mut key = None;
            if let Some(keys) = self.flows.get_mut(&flow) {
                let waits_in_flow =
                    |key: &String| matches!(self.waiting.get(key), Some(Lane::Flow(its_flow)) if *its_flow == flow);
                while let Some(first) = keys.pop_front() {
                    if waits_in_flow(&first) {
                        key = Some(first);
                        break;
                    }
                }
                if keys.is_empty() {
                    self.flows.remove(&flow);
                } else {
                    self.turns.push_back(flow);
                }
            }
            if key.is_some() {
                return key;
            }
        }
    }

    fn forget_due(&mut self, key: &str) {
        if let Some(at) = self.due.remove(key) {
            self.by_time.remove(&(at, key.to_owned()));
        }
    }
}
