//! Joins the results of namespaces with the same effect.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use nsclass_reconcile::namespace::pace::{AT_ONCE, WINDOW, rate};
use nsclass_shared::{scope::WatchedNamespace, text::first_few};

use crate::commands::plan::{
    change::state::Write,
    effects::{self, Effects, Group},
    findings::{
        access::{Access, LeftBehind, Orphan},
        effect::Effect,
        network::NetworkChanges,
        protection::Protection,
        workloads::Restrictions,
    },
};

/// All that there is to say about one namespace.
#[derive(Default)]
pub(crate) struct Compared {
    pub(crate) effect: Option<Effect>,
    /// Why the namespace differs from its class already, before the change.
    pub(crate) pending: Option<String>,
    /// The roles that stay in effect without a class.
    pub(crate) orphans: Vec<Orphan>,
    /// The role bindings from which an edit of the class takes the last subject.
    pub(crate) emptied: Vec<String>,
    /// The repeated lists of other objects that it empties.
    pub(crate) emptied_lists: BTreeSet<String>,
    /// The items whose objects change, if the namespace keeps a class that has canaries.
    pub(crate) items: BTreeSet<String>,
}

/// Collects the effects of many namespaces.
#[derive(Default)]
pub(crate) struct Groups {
    effects: HashMap<Effect, Vec<String>>,
    pending: BTreeMap<String, Vec<String>>,
    emptied: BTreeMap<String, Vec<String>>,
    emptied_lists: BTreeMap<String, Vec<String>>,
    pub(crate) key_notes: BTreeMap<String, Vec<String>>,
    /// The namespaces in which an item changes something, by class and item.
    pub(crate) items: BTreeMap<(String, String), Vec<String>>,
    pub(crate) restrictions: Restrictions,
    pub(crate) network: NetworkChanges,
    pub(crate) protection: Protection,
    /// What the operator does to guardrails until the rollouts arrive, and in the end.
    pub(crate) writes: [Vec<Write>; 2],
    orphans: BTreeMap<Orphan, Vec<String>>,
    pub(crate) other_instance: BTreeMap<String, Vec<String>>,
    pub(crate) other_class: BTreeMap<String, Vec<String>>,
    pub(crate) suspended: Vec<String>,
    pub(crate) out_of_scope: Vec<String>,
}

impl Groups {
    pub(crate) fn add(
        &mut self,
        namespace: &str,
        Compared { effect, pending, orphans, emptied, emptied_lists, items }: Compared,
    ) {
        for object in emptied {
            self.emptied.entry(object).or_default().push(namespace.to_owned());
        }
        for list in emptied_lists {
            self.emptied_lists.entry(list).or_default().push(namespace.to_owned());
        }
        for orphan in orphans {
            self.orphans.entry(orphan).or_default().push(namespace.to_owned());
        }
        if let Some(effect) = effect {
            for item in items {
                self.items.entry((effect.class.clone(), item)).or_default().push(namespace.to_owned());
            }
            self.effects.entry(effect).or_default().push(namespace.to_owned());
        }
        if let Some(reason) = pending {
            self.pending.entry(reason).or_default().push(namespace.to_owned());
        }
    }

    /// `meanwhile` is the namespace until the rollout arrives there.
    pub(crate) fn add_labels(
        &mut self,
        before: &WatchedNamespace,
        meanwhile: &WatchedNamespace,
        after: &WatchedNamespace,
    ) {
        self.protection.add_labels(before, meanwhile, after);
        self.network.before_rollout.add_labels(before, meanwhile);
        self.network.at_end.add_labels(before, after);
    }

    pub(crate) fn merge(&mut self, others: Self) {
        self.suspended.extend(others.suspended);
        self.out_of_scope.extend(others.out_of_scope);
        for (effect, namespaces) in others.effects {
            self.effects.entry(effect).or_default().extend(namespaces);
        }
        append(&mut self.pending, others.pending);
        append(&mut self.emptied, others.emptied);
        append(&mut self.emptied_lists, others.emptied_lists);
        append(&mut self.key_notes, others.key_notes);
        append(&mut self.items, others.items);
        self.restrictions.merge(others.restrictions);
        self.network.merge(others.network);
        self.protection.merge(others.protection);
        for (writes, more) in self.writes.iter_mut().zip(others.writes) {
            writes.extend(more);
        }
        append(&mut self.orphans, others.orphans);
        append(&mut self.other_class, others.other_class);
        append(&mut self.other_instance, others.other_instance);
    }

    /// `bound` counts the namespaces with objects of a class, and `percent` is the pace of removals.
    pub(crate) fn into_effects(mut self, bound: impl Fn(&str) -> usize, percent: u8) -> Effects {
        let groups = self.effects.into_iter().map(|(effect, namespaces)| Group { namespaces, effect });
        let shifts = std::mem::take(&mut self.protection.roles).into_iter();
        let access = shifts.map(|(shift, names)| Access { shift, namespaces: Vec::from_iter(names) });
        let left_behind = self.orphans.into_iter().map(|(orphan, namespaces)| LeftBehind { orphan, namespaces });
        let notes = self.key_notes.iter().map(|(note, names)| format!("in {}, {note}", first_few(names, ", ")));
        let mut effects = Effects {
            groups: groups.collect(),
            access: access.collect(),
            left_behind: left_behind.collect(),
            restrictions: self.restrictions,
            network_changes: self.network,
            protection: self.protection,
            emptied: self.emptied,
            emptied_lists: self.emptied_lists,
            notes: notes.collect(),
            other_class: self.other_class,
            other_instance: self.other_instance,
            suspended: self.suspended,
            out_of_scope: self.out_of_scope,
            ..Effects::default()
        };
        effects::sort(&mut effects.groups);

        let catching_up = effects.groups.iter().filter(|group| group.effect.earlier_revision.is_some());
        effects.catching_up = catching_up.flat_map(|group| group.namespaces.clone()).collect();
        effects.catching_up.sort();
        if !effects.catching_up.is_empty() {
            effects.notes.push(format!(
                "an earlier revision is applied in {} until the rollout arrives there. To skip it, remove spec.rollout for \
                 this change",
                first_few(&effects.catching_up, ", ")
            ));
        }

        effects.notes.extend(pace_notes(&effects.groups, bound, percent));
        effects.notes.extend(self.pending.into_iter().map(|(reason, namespaces)| {
            format!(
                "not up to date before this change ({reason}): {}. For the cause: nsclass explain {}",
                first_few(&namespaces, ", "),
                namespaces[0]
            )
        }));
        effects
    }
}

/// For each class whose removals are paced, a note on how long they take.
fn pace_notes(groups: &[Group], bound: impl Fn(&str) -> usize, percent: u8) -> Vec<String> {
    let mut paced_counts: BTreeMap<&str, usize> = BTreeMap::new();
    for group in groups {
        if let Some(class) = &group.effect.paced {
            *paced_counts.entry(class).or_default() += group.namespaces.len();
        }
    }

    let at_once = usize::try_from(AT_ONCE).unwrap_or_default();
    let mut notes = Vec::new();
    for (class, count) in paced_counts.into_iter().filter(|(_, count)| *count > at_once) {
        let windows = (count - at_once).div_ceil(rate(bound(class), percent));
        let duration = WINDOW * i32::try_from(windows).unwrap_or(i32::MAX);
        notes.push(format!(
            "{count} namespaces lose most of their objects of NamespaceClass {class}: {AT_ONCE} at once, and the others \
             one by one within {duration:#}. To remove them faster: nsclass allow-removals {class} --for 1h"
        ));
    }
    notes
}

fn append<K: Ord>(all: &mut BTreeMap<K, Vec<String>>, others: BTreeMap<K, Vec<String>>) {
    for (key, namespaces) in others {
        all.entry(key).or_default().extend(namespaces);
    }
}
