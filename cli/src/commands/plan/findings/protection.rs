//! Compares what the guardrails of a namespace allow before and after a change: its level of Pod Security, its limits,
//! and the permissions of its subjects (class.md C133, C140, C141).

use std::collections::{BTreeMap, BTreeSet};

use kube::ResourceExt;
use nsclass_shared::{identity::ObjectIdentity, plan::is_role_binding, scope::WatchedNamespace};
use serde::Serialize;

use super::{access::Direction, assumption::Assumption};
use crate::{
    commands::plan::change::other_roles::OtherRoles,
    guardrails::{
        Objects,
        grant::{Grant, is_role},
        level::Level,
        limits::{Limits, is_limit},
        permissions::{self, Access, Holder},
    },
};

const UNTIL_ROLLOUT: &str = ", until the rollout arrives";

/// Collects what the comparison of namespaces finds.
#[derive(Debug, Default)]
pub(crate) struct Protection {
    /// The namespaces whose level of Pod Security falls, by the words for that.
    pub(crate) falls: BTreeMap<String, Vec<String>>,
    /// The namespaces that lose a limit, by the words for that.
    pub(crate) lost_limits: BTreeMap<String, Vec<String>>,
    /// Each with the namespaces in which it applies. One that applies in the whole cluster has none.
    pub(crate) permissions: BTreeMap<PermissionShift, BTreeSet<String>>,
    /// The reduced roles outside classes that have a subject in some namespace with a class.
    pub(crate) held_roles: BTreeSet<ObjectIdentity>,
    /// The namespaces that could lose something, by the cause for which the plan does not know.
    pub(crate) gaps: BTreeMap<String, Vec<String>>,
}

/// What a subject gains or loses, because the rules of one of its roles change.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct PermissionShift {
    pub(crate) change: Direction,
    pub(crate) subject: String,
    pub(crate) role: String,
    /// Such as `get, list on pods`.
    pub(crate) permission: String,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) whole_cluster: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) until_rollout: bool,
}

/// The roles and role bindings that apply beside those of a class.
pub(crate) struct Surroundings<'a> {
    pub(crate) roles: &'a OtherRoles,
    /// Before and after the change.
    cluster: [Access<'a>; 2],
}

impl<'a> Surroundings<'a> {
    pub(crate) fn new(roles: &'a OtherRoles) -> Self {
        Self { roles, cluster: roles.cluster_scoped().each_ref().map(|objects| Access::new(objects, None)) }
    }
}

/// Whether the content of such an object is compared.
pub(crate) fn is_compared(object: &ObjectIdentity) -> bool {
    is_limit(object) || is_role(object)
}

impl Protection {
    /// `meanwhile` is the namespace until the rollout arrives there.
    pub(crate) fn add_labels(
        &mut self,
        before: &WatchedNamespace,
        meanwhile: &WatchedNamespace,
        after: &WatchedNamespace,
    ) {
        // The default of the cluster has never applied to a new namespace.
        if before.creation_timestamp().is_none() && Level::of(before.labels()).0.is_none() {
            return;
        }

        let temporary = || Some(fall(before.labels(), meanwhile.labels())? + UNTIL_ROLLOUT);
        if let Some(words) = fall(before.labels(), after.labels()).or_else(temporary) {
            self.falls.entry(words).or_default().push(before.name_any());
        }
    }

    /// Takes the objects of a namespace's class before the change, until its rollout arrives, and at the end.
    pub(crate) fn add_objects(
        &mut self,
        home: &str,
        [before, meanwhile, after]: [&Objects; 3],
        around: &Surroundings<'_>,
    ) {
        let mut lasting = Self::of_step(home, [before, after], around);

        if meanwhile != after {
            let temporary = Self::of_step(home, [before, meanwhile], around);
            for (words, namespaces) in temporary.lost_limits {
                if !lasting.lost_limits.contains_key(&words) {
                    lasting.lost_limits.insert(words + UNTIL_ROLLOUT, namespaces);
                }
            }
            for (shift, namespaces) in temporary.permissions {
                if !lasting.permissions.contains_key(&shift) {
                    lasting.permissions.insert(PermissionShift { until_rollout: true, ..shift }, namespaces);
                }
            }
        }
        self.merge(lasting);
    }

    /// Adds the bindings of the files that are in none of the `compared` namespaces.
    pub(crate) fn add_other_bindings(&mut self, compared: &[WatchedNamespace], around: &Surroundings<'_>) {
        let compared: BTreeSet<String> = compared.iter().map(ResourceExt::name_any).collect();
        for namespace in around.roles.namespaces().filter(|name| !compared.contains(*name)) {
            self.compare_permissions(namespace, [&Objects::new(); 2], around);
        }
    }

    pub(crate) fn add_assumption(&mut self, namespace: &str, assumption: &Assumption, around: &Surroundings<'_>) {
        let Assumption { old_objects, new_objects, unknown_objects, old_labels, new_labels, cause } = assumption;
        let assumed = Self::of_step(namespace, [old_objects, new_objects], around);
        let may_lose = assumed.has_losses()
            || !assumed.gaps.is_empty()
            || unknown_objects.iter().any(|object| is_role_binding(object) || is_compared(object))
            || !grants(old_objects).is_subset(&grants(new_objects))
            || fall(old_labels, new_labels).is_some();
        if may_lose {
            self.add_gap(namespace, cause.clone());
        }
    }

    pub(crate) fn add_gap(&mut self, namespace: &str, cause: String) {
        self.gaps.entry(cause).or_default().push(namespace.to_owned());
    }

    pub(crate) fn merge(&mut self, others: Self) {
        let lists = [
            (&mut self.falls, others.falls),
            (&mut self.lost_limits, others.lost_limits),
            (&mut self.gaps, others.gaps),
        ];
        for (all, more) in lists {
            for (words, namespaces) in more {
                all.entry(words).or_default().extend(namespaces);
            }
        }

        for (shift, namespaces) in others.permissions {
            self.permissions.entry(shift).or_default().extend(namespaces);
        }
        self.held_roles.extend(others.held_roles);
    }

    pub(crate) fn has_losses(&self) -> bool {
        !self.falls.is_empty()
            || !self.lost_limits.is_empty()
            || self.permissions.keys().any(|shift| shift.change == Direction::Loses)
    }

    fn of_step(home: &str, sides: [&Objects; 2], around: &Surroundings<'_>) -> Self {
        let mut found = Self::default();
        if let Err(error) = found.compare_limits(sides) {
            found.add_gap(home, format!("a quota or a LimitRange cannot be read: {error}"));
        }
        found.compare_permissions(home, sides, around);
        found
    }

    /// A class can also have objects in other namespaces, and a limit there replaces none at home.
    fn compare_limits(&mut self, [before, after]: [&Objects; 2]) -> serde_json::Result<()> {
        let limits = before.keys().filter(|object| is_limit(object));
        let namespaces: BTreeSet<&String> = limits.filter_map(|object| object.namespace.as_ref()).collect();

        for namespace in namespaces {
            let limits_in = |objects: &Objects| {
                Limits::of(objects.iter().filter(|(object, _)| object.namespace.as_ref() == Some(namespace)))
            };
            for words in limits_in(before)?.lacking_in(&limits_in(after)?) {
                self.lost_limits.entry(words).or_default().push(namespace.clone());
            }
        }
        Ok(())
    }

    /// A subject that gains or loses a whole role is left to `access`.
    fn compare_permissions(&mut self, home: &str, [before, after]: [&Objects; 2], around: &Surroundings<'_>) {
        let [mut old_objects, mut new_objects] = around.roles.in_namespace(home).clone();

        // `access` knows only the bindings of the class. For the others, a deleted role is one without rules.
        for Holder { role, .. } in Holder::all_in(&new_objects) {
            if before.contains_key(&role) {
                new_objects.entry(role).or_default();
            }
        }

        old_objects.extend(before.clone());
        new_objects.extend(after.clone());
        let old = Access::new(&old_objects, Some(&around.cluster[0]));
        let new = Access::new(&new_objects, Some(&around.cluster[1]));

        for holder in old.common_holders(&new) {
            if !before.is_empty() && around.roles.reduced.contains(&holder.role) {
                self.held_roles.insert(holder.role.clone());
            }

            for (change, with, without) in [(Direction::Loses, &old, &new), (Direction::Gains, &new, &old)] {
                for permission in permissions::in_words(&with.lacking_in(without, holder)) {
                    let shift = PermissionShift {
                        change,
                        subject: holder.subject.clone(),
                        role: format!("{} {}", holder.role.kind, holder.role.name),
                        permission,
                        whole_cluster: holder.namespace.is_none(),
                        until_rollout: false,
                    };
                    self.permissions.entry(shift).or_default().extend(holder.namespace.clone());
                }
            }
        }
    }
}

/// Says how the enforced level falls, if it does.
fn fall(before: &BTreeMap<String, String>, after: &BTreeMap<String, String>) -> Option<String> {
    let [old, new] = [before, after].map(Level::of);
    new.is_below(old).then(|| format!("the enforced level falls from {} to {}", old.in_words(), new.in_words()))
}

fn grants(objects: &Objects) -> BTreeSet<Grant> {
    let bindings = objects.iter().filter(|(object, _)| is_role_binding(object));
    bindings.flat_map(|(_, manifest)| Grant::all_in(manifest)).collect()
}
