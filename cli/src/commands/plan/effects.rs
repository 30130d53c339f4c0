//! What the comparison has found: the namespaces with the same effect together. The checks read it.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::findings::{
    access::{Access, Direction, LeftBehind},
    effect::{Action, Effect, WrongOrder},
    exceptions::ExceptionFindings,
    network::NetworkChanges,
    protection::{PermissionShift, Protection},
    workloads::Restrictions,
};
use crate::guardrails::grant::Grant;

#[derive(Clone, Debug, Default)]
pub(crate) struct Effects {
    /// Set if the plan has read no cluster.
    pub(crate) from_files: Option<FromFiles>,
    /// By class, the largest group first.
    pub(crate) groups: Vec<Group>,
    /// Who gains and who loses which role.
    pub(crate) access: Vec<Access>,
    /// Who keeps which role through a role binding that is no longer managed.
    pub(crate) left_behind: Vec<LeftBehind>,
    /// The input of the check of workloads.
    pub(crate) restrictions: Restrictions,
    /// The input of the check of the network.
    pub(crate) network_changes: NetworkChanges,
    /// The levels, limits and permissions that are lost.
    pub(crate) protection: Protection,
    /// The roles that subjects lose only when a suspension ends, each with its namespaces.
    pub(crate) lost_on_resume: BTreeMap<Grant, Vec<String>>,
    /// The role bindings from which an edit of a class takes the last subject, each with its namespaces.
    pub(crate) emptied: BTreeMap<String, Vec<String>>,
    /// The repeated lists of other kinds that an edit of a class empties, each with its namespaces.
    pub(crate) emptied_lists: BTreeMap<String, Vec<String>>,
    /// For each changed class, the namespaces that its selector matches and that have another class.
    pub(crate) other_class: BTreeMap<String, Vec<String>>,
    /// The number of documents that are neither classes nor namespaces, by kind.
    pub(crate) skipped: BTreeMap<String, usize>,
    /// Namespaces of the changed classes in which the operator writes nothing for now.
    pub(crate) suspended: Vec<String>,
    pub(crate) out_of_scope: Vec<String>,
    /// For each other instance of the operator, its namespaces of the changed classes. The plan does not show what
    /// happens there.
    pub(crate) other_instance: BTreeMap<String, Vec<String>>,
    /// Namespaces that can get an earlier revision of their class first. Their groups say what that does.
    pub(crate) catching_up: Vec<String>,
    /// The labels and annotations that Namespace manifests can remove, each with its namespaces.
    pub(crate) removed_keys: BTreeMap<String, BTreeSet<String>>,
    /// The claimed namespaces that are deleted, because they get a ttl, or their time has passed after the change or
    /// comes earlier.
    pub(crate) expired: BTreeSet<String>,
    /// The objects that are deleted only when a suspension ends.
    pub(crate) removed_on_resume: Vec<String>,
    /// The parts of the change that must not be applied first.
    pub(crate) wrong_orders: Vec<WrongOrder>,
    /// What exceptions do to the change.
    pub(crate) exceptions: ExceptionFindings,
    pub(crate) rivals: Vec<Rival>,
    /// About teams and overrides.
    pub(crate) remarks: Vec<Remarks>,
    /// What else the comparison has to say.
    pub(crate) notes: Vec<String>,
}

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct FromFiles {
    /// How many namespaces the files have, on either side.
    pub(crate) namespaces: usize,
    /// The namespaces that only the base has.
    pub(crate) removed_namespaces: Vec<String>,
    /// Whether a manifest of a Namespace is new or edited.
    #[serde(skip)]
    pub(crate) edits_namespaces: bool,
}

#[derive(Debug, Serialize)]
pub(crate) struct Permissions {
    #[serde(flatten)]
    pub(crate) shift: PermissionShift,
    pub(crate) namespaces: Vec<String>,
}

/// A manifest whose apply the operator undoes, because a class has the same object.
#[derive(Clone, Debug)]
pub(crate) struct Rival {
    pub(crate) words: String,
    /// Whether the change makes the two differ.
    pub(crate) is_new: bool,
}

/// Sentences about what the groups do not show.
#[derive(Clone, Debug, Default)]
pub(crate) struct Remarks {
    pub(crate) notes: Vec<String>,
    pub(crate) losses: Vec<String>,
    pub(crate) blocked: Vec<String>,
    /// Why nothing is checked in some namespaces.
    pub(crate) unknown: Vec<String>,
}

/// How many objects are taken over in how many namespaces, and how many of their fields change.
#[derive(Debug, Default, PartialEq, Serialize)]
pub(crate) struct Adoption {
    pub(crate) objects: usize,
    pub(crate) namespaces: usize,
    pub(crate) fields: usize,
}

/// Namespaces in which the same happens.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Group {
    pub(crate) namespaces: Vec<String>,
    #[serde(flatten)]
    pub(crate) effect: Effect,
}

impl Effects {
    pub(crate) fn has_changes(&self) -> bool {
        !self.groups.is_empty() || !self.expired.is_empty() || !self.removed_namespaces().is_empty()
    }

    pub(crate) fn removed_namespaces(&self) -> &[String] {
        self.from_files.as_ref().map_or(&[], |files| &files.removed_namespaces)
    }

    /// Who gains and who loses which permission, because the rules of a role change.
    pub(crate) fn permissions(&self) -> Vec<Permissions> {
        let mut permissions = Vec::new();
        for (shift, namespaces) in &self.protection.permissions {
            permissions.push(Permissions { shift: shift.clone(), namespaces: namespaces.iter().cloned().collect() });
        }
        permissions
    }

    /// Counts the objects that are taken over.
    pub(crate) fn adoption(&self) -> Adoption {
        let mut adoption = Adoption::default();
        for Group { namespaces, effect } in &self.groups {
            let fields: Vec<usize> = effect.changes.iter().filter_map(|change| change.fields).collect();
            adoption.objects += fields.len() * namespaces.len();
            adoption.fields += fields.iter().sum::<usize>() * namespaces.len();
            adoption.namespaces += if fields.is_empty() { 0 } else { namespaces.len() };
        }
        adoption
    }

    /// How many namespaces lose which object.
    pub(crate) fn removals(&self) -> BTreeMap<&str, usize> {
        let mut removals = BTreeMap::new();
        for (object, _) in self.deletions() {
            *removals.entry(object).or_default() += 1;
        }
        removals
    }

    /// Each role that a subject loses, at the end or on the way, with its namespace.
    pub(crate) fn lost_roles(&self) -> impl Iterator<Item = (&Grant, &str)> {
        let losses = self.access.iter().filter(|access| access.shift.change == Direction::Loses);
        losses.flat_map(|Access { shift, namespaces }| namespaces.iter().map(|name| (&shift.grant, name.as_str())))
    }

    /// Each object that is deleted, with its namespace.
    pub(crate) fn deletions(&self) -> BTreeSet<(&str, &str)> {
        let mut deletions = BTreeSet::new();
        for group in &self.groups {
            for change in group.effect.all_changes().filter(|change| change.action == Action::Delete) {
                deletions.extend(group.namespaces.iter().map(|namespace| (&*change.object, namespace.as_str())));
            }
        }
        deletions
    }
}

/// By class, the largest group first.
pub(crate) fn sort(groups: &mut [Group]) {
    for group in groups.iter_mut() {
        group.namespaces.sort();
    }
    groups.sort_by(|a, b| {
        let size = |group: &Group| std::cmp::Reverse(group.namespaces.len());
        (&a.effect.class, size(a), &a.namespaces).cmp(&(&b.effect.class, size(b), &b.namespaces))
    });
}
