//! Namespaces by state and reason, and what needs attention first.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use nsclass_shared::{
    api::conditions,
    reason::{Reason, Remark},
    text::before_remedy,
};

use super::{
    advice::{self, Advice},
    cluster::{Class, Cluster, Namespace, State},
};

/// How many namespaces of a group are shown.
pub(super) const MAX_ROWS: usize = 12;

/// How many namespaces have each state, in the order of [`State::ALL`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Counts(pub(super) [usize; State::ALL.len()]);

impl Counts {
    pub(super) fn of<'c>(namespaces: impl Iterator<Item = &'c Namespace>) -> Self {
        let mut counts = Self::default();
        namespaces.for_each(|namespace| counts.0[namespace.state as usize] += 1);
        counts
    }

    /// The same as a class counts them, except that a namespace which is leaving does not also fail.
    pub(super) fn of_class<'c>(namespaces: impl Iterator<Item = &'c Namespace>) -> Self {
        let mut counts = Self::default();
        namespaces.for_each(|namespace| counts.0[namespace.state_in_class() as usize] += 1);
        counts
    }

    pub(super) fn total(self) -> usize {
        self.0.iter().sum()
    }

    pub(super) fn get(self, state: State) -> usize {
        self.0[state as usize]
    }
}

/// Namespaces of a class that have the same state for the same reason.
pub(super) struct NamespaceGroup<'c> {
    pub(super) state: State,
    pub(super) class: &'c str,
    pub(super) reason: &'c str,
    /// Never empty.
    pub(super) namespaces: Vec<&'c Namespace>,
}

impl NamespaceGroup<'_> {
    /// Its command names only the namespaces that a page shows.
    pub(super) fn advice(&self, cluster: &Cluster) -> Option<Advice> {
        let names: Vec<&str> = self.namespaces.iter().take(MAX_ROWS).map(|it| it.summary.namespace.as_str()).collect();
        advice::of_namespaces(cluster, self.reason, &self.namespaces[0].message, self.class, &names)
    }
}

/// The groups, the most urgent and largest first.
pub(super) fn groups<'c>(namespaces: impl Iterator<Item = &'c Namespace>) -> Vec<NamespaceGroup<'c>> {
    let mut groups: BTreeMap<_, Vec<&Namespace>> = BTreeMap::new();
    for namespace in namespaces {
        let reason = namespace.summary.reason.as_str();
        // The remedy depends on the kind of the object.
        let remedy = Reason::named(reason).map(|known| known.remedy_in(&namespace.message));
        let key = (namespace.state, namespace.class.as_str(), reason, remedy);
        groups.entry(key).or_default().push(namespace);
    }
    let group = |((state, class, reason, _), namespaces)| NamespaceGroup { state, class, reason, namespaces };
    let mut groups: Vec<NamespaceGroup<'_>> = groups.into_iter().map(group).collect();
    groups.sort_by_key(|group| (group.state, Reverse(group.namespaces.len())));
    groups
}

/// Something that a person should look at.
pub(super) struct Notice<'c> {
    pub(super) state: State,
    pub(super) class: &'c str,
    /// The reason of the namespaces, or nothing if it is about the class.
    pub(super) reason: Option<&'c str>,
    /// Whether this is the class's own report that it is invalid.
    is_rejection: bool,
    pub(super) advice: Advice,
    pub(super) message: &'c str,
    pub(super) namespaces: Vec<&'c str>,
}

impl Notice<'_> {
    /// Whether it is about namespaces that fail because their class is invalid.
    fn blames_class(&self) -> bool {
        self.reason == Some(Reason::ClassInvalid.as_str())
    }
}

/// The conditions of a class that need attention.
pub(super) fn of_class<'c>(cluster: &'c Cluster, name: &'c str, class: &'c Class) -> impl Iterator<Item = Notice<'c>> {
    // Several conditions can have one reason.
    let mut reasons = BTreeSet::new();
    let conditions = class
        .status
        .conditions
        .iter()
        .filter(|condition| ![conditions::RECONCILING, conditions::STALLED].contains(&condition.type_.as_str()));
    conditions.filter(move |condition| reasons.insert(&condition.reason)).filter_map(move |condition| {
        let (state, advice) = advice::of_class(cluster, &condition.reason, name, &class.status)?;
        let message = before_remedy(&condition.message, advice.remedy);
        let is_rejection = condition.reason == Remark::Invalid.as_str();
        Some(Notice { state, class: name, reason: None, is_rejection, advice, message, namespaces: Vec::new() })
    })
}

/// What needs attention in the whole cluster, the most urgent first.
pub(super) fn attention(cluster: &Cluster) -> Vec<Notice<'_>> {
    let mut notices: Vec<Notice<'_>> =
        cluster.classes.by_name.iter().flat_map(|(name, class)| of_class(cluster, name, class)).collect();
    let troubled = cluster.namespaces().filter(|namespace| namespace.needs_attention());
    notices.extend(groups(troubled).into_iter().filter_map(|group| {
        Some(Notice {
            state: group.state,
            class: group.class,
            reason: Some(group.reason),
            is_rejection: false,
            advice: group.advice(cluster)?,
            message: &group.namespaces[0].message,
            namespaces: group.namespaces.iter().map(|namespace| namespace.summary.namespace.as_str()).collect(),
        })
    }));
    // An invalid class and its namespaces report the same error. Keep the notice that names the namespaces.
    let blamed: BTreeSet<&str> =
        notices.iter().filter(|notice| notice.blames_class()).map(|notice| notice.class).collect();
    notices.retain(|notice| !(notice.is_rejection && blamed.contains(notice.class)));
    // What will be deleted comes first, and then what stops a whole class.
    notices.sort_by_key(|notice| {
        let is_about_class = notice.reason.is_none() || notice.blames_class();
        (notice.state != State::Leaving, notice.state, !is_about_class, Reverse(notice.namespaces.len()))
    });
    notices
}

#[cfg(test)]
mod tests {
    use kube::runtime::watcher::Event;
    use serde_json::json;

    use super::{super::cluster::tests::namespace, *};

    #[test]
    fn c101_what_stops_a_class_comes_first_then_the_largest_group() {
        let mut cluster = Cluster::default();
        for (name, ready, reason) in [
            ("a", "False", "QuotaExceeded"),
            ("b", "False", "NotOwned"),
            ("c", "False", "NotOwned"),
            ("d", "True", "BindingRecorded"),
            ("e", "Unknown", "Applying"),
        ] {
            cluster.on_binding(Ok(Event::Apply(namespace(name, "std", ready, reason))));
        }
        for (name, reason) in [("other", "RolloutPaused"), ("std", "RolloutHalted")] {
            let time = "2026-12-01T00:00:00Z";
            let condition = json!({ "type": "RolledOut", "status": "False", "reason": reason, "message": "", "lastTransitionTime": time });
            let class = json!({ "metadata": { "name": name }, "spec": {}, "status": { "conditions": [condition] } });
            cluster.on_class(Ok(Event::Apply(serde_json::from_value(class).unwrap())));
        }
        let found: Vec<_> =
            attention(&cluster).iter().map(|group| (group.class, group.reason, group.namespaces.len())).collect();
        let wanted =
            [("std", None, 0), ("std", Some("NotOwned"), 2), ("std", Some("QuotaExceeded"), 1), ("other", None, 0)];
        assert_eq!(found, wanted);
        let counts = Counts::of(cluster.of_class("std"));
        assert_eq!((counts, counts.total()), (Counts([3, 1, 0, 0, 1]), 5));
    }

    #[test]
    fn c101_an_invalid_class_has_one_notice() {
        let mut cluster = Cluster::default();
        let condition = json!({
            "type": "Accepted", "status": "False", "reason": "Invalid", "message": "",
            "lastTransitionTime": "2026-12-01T00:00:00Z",
        });
        for name in ["std", "unused"] {
            let class = json!({ "metadata": { "name": name }, "spec": {}, "status": { "conditions": [condition] } });
            cluster.on_class(Ok(Event::Apply(serde_json::from_value(class).unwrap())));
        }
        cluster.on_binding(Ok(Event::Apply(namespace("a", "std", "False", "ClassInvalid"))));
        let found: Vec<_> = attention(&cluster).iter().map(|notice| (notice.class, notice.reason)).collect();
        assert_eq!(found, [("std", Some("ClassInvalid")), ("unused", None)]);
    }
}
