//! Compares what the guardrails of a namespace allow before and after a change: its level of Pod Security, its limits,
//! and the roles and permissions of its subjects (class.md C86, C133, C140, C141).

use std::collections::{BTreeMap, BTreeSet};

use kube::ResourceExt;
use nsclass_reconcile::live::role_binding::is_role_binding;
use nsclass_shared::{identity::ObjectIdentity, scope::WatchedNamespace};
use serde::Serialize;

use super::{
    access::{Direction, Shift},
    assumption::Assumption,
};
use crate::{
    commands::plan::change::state::{State, Write},
    guardrails::{
        Objects,
        grant::Grant,
        level::{Level, LevelVersion},
        limits::{Limits, Tightening, is_limit},
        object::{Topic, mistake},
        permissions::{self, Access, Holder, MAX_PERMISSIONS, Permission, Rules},
    },
    preview::simulation::Change,
};

const UNTIL_ROLLOUT: &str = ", until the rollout arrives";

/// Findings, each with its namespaces. One that applies in the whole cluster has none.
pub(crate) type Places<Finding> = BTreeMap<Finding, BTreeSet<String>>;

/// Collects what the comparison of guardrails finds.
#[derive(Clone, Debug, Default)]
pub(crate) struct Protection {
    /// The levels of Pod Security that fall, in words.
    pub(crate) falls: Places<String>,
    pub(crate) lost_limits: Places<String>,
    pub(crate) tightenings: Places<Tightening>,
    /// The limits that cannot be parsed, in words.
    pub(crate) unreadable_limits: Places<String>,
    pub(crate) roles: Places<Shift>,
    pub(crate) permissions: Places<PermissionShift>,
    /// The roles that lose a permission, and whether each has a subject in some namespace.
    pub(crate) reduced_roles: BTreeMap<ObjectIdentity, bool>,
    /// The plain policies and limits that a class adopts and changes, in namespaces that count as new.
    pub(crate) adopted_in_new_namespaces: BTreeSet<ObjectIdentity>,
    /// Why the plan does not know whether something is lost.
    pub(crate) gaps: Places<String>,
    /// The kinds whose plain objects can change the result.
    pub(crate) needs: BTreeSet<String>,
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
            self.falls.entry(words).or_default().insert(before.name_any());
        }
    }

    /// Notes what must be known to judge a write of the operator.
    pub(crate) fn add_needs(&mut self, Write { object, change, home, .. }: &Write, before: &State) {
        let is_known = before.objects.contains_key(object);
        let is_needed = Topic::of(object) == Some(Topic::Access) || (is_limit(object) && !is_known);
        if !is_needed {
            return;
        }
        self.needs.insert(object.kind.clone());

        if !is_known && !is_role_binding(object) && matches!(change, Change::Updated(_) | Change::Deleted) {
            let cause = format!("{} is from an earlier version of its class", object.readable());
            self.gaps.entry(cause).or_default().extend(home.clone());
        }
    }

    /// A plain manifest that may be refused must not make up for a loss.
    pub(crate) fn add_mistake(&mut self, Write { object, change, .. }: &Write) {
        if let Some(why) = change.manifest().and_then(|manifest| mistake(manifest)) {
            let gaps = if is_limit(object) { &mut self.unreadable_limits } else { &mut self.gaps };
            gaps.entry(format!("{} is not valid: {why}", object.readable()))
                .or_default()
                .extend(object.namespace.clone());
        }
    }

    /// `meanwhile` lasts until the rollouts arrive. An `unseen` role binding shows losses, and makes up for none.
    pub(crate) fn add_states(&mut self, before: &State, meanwhile: Option<&State>, after: &State, unseen: &State) {
        let lasting = Self::between(before, after, unseen);
        if let Some(meanwhile) = meanwhile {
            let mut found = Self::between(before, meanwhile, unseen);
            found.lost_limits = temporary(found.lost_limits, &lasting.lost_limits, |words| words + UNTIL_ROLLOUT);
            found.roles = temporary(found.roles, &lasting.roles, |shift| Shift { until_rollout: true, ..shift });
            found.permissions = temporary(found.permissions, &lasting.permissions, |shift| PermissionShift {
                until_rollout: true,
                ..shift
            });
            self.merge(found);
        }
        self.merge(lasting);
    }

    pub(crate) fn add_assumption(&mut self, namespace: &str, assumption: &Assumption) {
        let Assumption { old_objects, new_objects, unknown_objects, old_labels, new_labels, cause } = assumption;
        let [old, new] =
            [old_objects, new_objects].map(|objects| State { objects: objects.clone(), ..State::default() });
        let assumed = Self::between(&old, &new, &State::default());
        let may_lose = assumed.has_losses()
            || !(assumed.gaps.is_empty() && assumed.unreadable_limits.is_empty() && assumed.reduced_roles.is_empty())
            || unknown_objects.iter().any(|object| matches!(Topic::of(object), Some(Topic::Access | Topic::Limits)))
            || fall(old_labels, new_labels).is_some();
        if may_lose {
            self.gaps.entry(cause.clone()).or_default().insert(namespace.to_owned());
        }
    }

    pub(crate) fn merge(&mut self, others: Self) {
        append(&mut self.falls, others.falls);
        append(&mut self.lost_limits, others.lost_limits);
        append(&mut self.tightenings, others.tightenings);
        append(&mut self.unreadable_limits, others.unreadable_limits);
        append(&mut self.roles, others.roles);
        append(&mut self.permissions, others.permissions);
        append(&mut self.gaps, others.gaps);
        self.reduced_roles.extend(others.reduced_roles);
        self.needs.extend(others.needs);
    }

    pub(crate) fn has_losses(&self) -> bool {
        !self.falls.is_empty()
            || !self.lost_limits.is_empty()
            || self.roles.keys().any(|shift| shift.change == Direction::Loses)
            || self.permissions.keys().any(|shift| shift.change == Direction::Loses)
    }

    fn between(before: &State, after: &State, unseen: &State) -> Self {
        let mut limits: BTreeMap<&str, [Objects; 2]> = BTreeMap::new();
        for (side, state) in [before, after].into_iter().enumerate() {
            for (object, manifest) in state.objects.iter().filter(|(object, _)| is_limit(object)) {
                let namespace = object.namespace.as_deref().unwrap_or_default();
                limits.entry(namespace).or_default()[side].insert(object.clone(), manifest.clone());
            }
        }

        let mut found = Self::default();
        for (namespace, [old, new]) in limits.into_iter().filter(|(_, [old, new])| old != new) {
            if let Err(error) = found.compare_limits(namespace, [(&old, before), (&new, after)]) {
                let words = format!("a quota or a LimitRange cannot be read: {error}");
                found.unreadable_limits.entry(words).or_default().insert(namespace.to_owned());
            }
        }
        found.compare_access(before, after, unseen);
        found
    }

    fn compare_limits(&mut self, namespace: &str, sides: [(&Objects, &State); 2]) -> serde_json::Result<()> {
        let [(old_objects, _), (new_objects, _)] = sides;
        let old = Limits::of(old_objects)?;
        let new = Limits::of(new_objects)?;
        for tightening in new.tightenings(&old) {
            self.tightenings.entry(tightening).or_default().insert(namespace.to_owned());
        }

        // Nothing protects a plain limit, so it replaces none of a class.
        let [old_of_class, new_of_class] =
            sides.map(|(objects, state)| Limits::of(objects.iter().filter(|(object, _)| !state.is_plain(object))));
        let lost = old.lacking_in(&new);
        let only_plain = &old_of_class?.lacking_in(&new_of_class?) - &lost;
        for words in lost.into_iter().chain(only_plain.into_iter().map(|words| words + " in the class")) {
            self.lost_limits.entry(words).or_default().insert(namespace.to_owned());
        }
        Ok(())
    }

    fn compare_access(&mut self, before: &State, after: &State, unseen: &State) {
        let [old, new] = [before, after].map(|state| Access::new(&state.objects));
        let differences = self.compare_rules(&old, &new);
        // A class that deletes a role takes it from its subjects, even if their binding stays.
        let is_void = |holder: &Holder<'_>, state: &State| {
            !state.is_plain(holder.binding)
                && before.homes.contains_key(&holder.role)
                && !after.objects.contains_key(&holder.role)
        };

        for holder in &old.holders {
            if !(new.has(holder) || new.has_in_whole_cluster(holder)) || is_void(holder, before) {
                self.add_role(Direction::Loses, holder, before);
            } else if let Some([lost, gained]) = differences.get(&holder.role) {
                self.add_permissions(Direction::Loses, holder, &new.lacking(holder, lost));
                self.add_permissions(Direction::Gains, holder, &old.lacking(holder, gained));
            }
        }
        for holder in new.holders.iter().filter(|holder| !old.has(holder) && !is_void(holder, after)) {
            self.add_role(Direction::Gains, holder, after);
        }

        for holder in Holder::all_in(&unseen.objects) {
            if is_void(&holder, unseen) {
                self.add_role(Direction::Loses, &holder, unseen);
            } else if let Some([lost, _]) = differences.get(&holder.role) {
                self.add_permissions(Direction::Loses, &holder, &new.lacking(&holder, lost));
            }
        }
    }

    /// What each known role loses and gains. A deleted role has no rules.
    fn compare_rules<'a>(
        &mut self,
        old: &Access<'a>,
        new: &Access<'a>,
    ) -> BTreeMap<&'a ObjectIdentity, [BTreeSet<Permission<'a>>; 2]> {
        let no_rules = Rules::default();
        let mut differences = BTreeMap::new();
        for (&role, old_rules) in &old.rules {
            let new_rules = new.rules.get(role).unwrap_or(&no_rules);
            let Some((lost, gained)) = old_rules.without(new_rules).zip(new_rules.without(old_rules)) else {
                let cause = format!("the changed rules of {} have over {MAX_PERMISSIONS} permissions", role.readable());
                self.gaps.entry(cause).or_default().extend(role.namespace.clone());
                continue;
            };

            if !lost.is_empty() {
                self.reduced_roles.insert(role.clone(), false);
            }
            differences.insert(role, [lost, gained]);
        }
        differences
    }

    /// The role of a class is shown at the home of its binding.
    fn add_role(&mut self, change: Direction, holder: &Holder<'_>, state: &State) {
        let home = state.homes.get(holder.binding).map(String::as_str).or(holder.namespace());
        let place = match holder.namespace() {
            None => " for the whole cluster".to_owned(),
            Some(namespace) if Some(namespace) != home => format!(" for namespace {namespace}"),
            Some(_) => String::new(),
        };
        let role = format!("{} {}{place}", holder.role.kind, holder.role.name);
        let shift = Shift { change, grant: Grant { subject: holder.subject.clone(), role }, until_rollout: false };
        self.roles.entry(shift).or_default().extend(home.map(str::to_owned));
    }

    fn add_permissions(&mut self, change: Direction, holder: &Holder<'_>, permissions: &BTreeSet<Permission<'_>>) {
        if let Some(is_held) = self.reduced_roles.get_mut(&holder.role) {
            *is_held |= holder.namespace().is_some();
        }

        for permission in permissions::in_words(permissions) {
            let shift = PermissionShift {
                change,
                subject: holder.subject.clone(),
                role: format!("{} {}", holder.role.kind, holder.role.name),
                permission,
                whole_cluster: holder.namespace().is_none(),
                until_rollout: false,
            };
            self.permissions.entry(shift).or_default().extend(holder.binding.namespace.clone());
        }
    }
}

fn append<F: Ord>(all: &mut Places<F>, more: Places<F>) {
    for (finding, namespaces) in more {
        all.entry(finding).or_default().extend(namespaces);
    }
}

/// The findings that do not last, each with a `mark` that says so.
fn temporary<F: Ord>(mut found: Places<F>, lasting: &Places<F>, mark: impl Fn(F) -> F) -> Places<F> {
    found.retain(|finding, namespaces| {
        let Some(for_good) = lasting.get(finding) else { return true };
        namespaces.retain(|name| !for_good.contains(name));
        !namespaces.is_empty()
    });
    found.into_iter().map(|(finding, namespaces)| (mark(finding), namespaces)).collect()
}

/// Says how the enforced level or its version falls, if it does.
fn fall(before: &BTreeMap<String, String>, after: &BTreeMap<String, String>) -> Option<String> {
    let [old, new] = [before, after].map(Level::of);
    if new.is_below(old) {
        return Some(format!("the enforced level falls from {} to {}", old.in_words(), new.in_words()));
    }

    // The level `privileged` has no checks in any version.
    let [old_version, new_version] = [before, after].map(LevelVersion::of);
    (old.rank() > Some(0) && new_version.is_below(old_version))
        .then(|| format!("the version of the enforced level falls from {} to {}", old_version.0, new_version.0))
}
