//! The result of a plan: namespaces with the same effect together.

pub(super) mod fail_on;
pub(super) mod losses;
pub(super) mod print;
pub(super) mod summary;
mod variants;

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::findings::{
    access::{Access, Direction, LeftBehind},
    effect::{Action, Effect, WrongOrder},
    exceptions::ExceptionFindings,
    network::{self, Network, NetworkChanges},
    protection::{PermissionShift, Protection},
    workloads::{Finding, Restrictions, Workloads},
};
use crate::{guardrails::grant::Grant, preview::items::BlockedItem};
use fail_on::{Condition, FailOn, Gap};

/// A note of nearly every plan from files. Markdown leaves it out, because it would teach reviewers to skip notes.
pub(crate) const DEFAULT_SETTINGS: &str = "the operator's default settings are assumed; for yours, pass --config";

/// The result of a plan.
#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Report {
    /// The result for each value of `--fail-on`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) verdict: Vec<Verdict>,
    /// Set if the plan has read no cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) from_files: Option<FromFiles>,
    /// By class, the largest group first.
    pub(crate) groups: Vec<Group>,
    /// Who gains and who loses which role.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) access: Vec<Access>,
    /// Who gains and who loses which permission, because the rules of a role change.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) permissions: Vec<Permissions>,
    /// Who keeps which role through a role binding that is no longer managed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) left_behind: Vec<LeftBehind>,
    /// The values of other managers that `--check` has found to change or go.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) overwritten: Vec<Overwritten>,
    /// The workloads that the change would stop, the worst first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) workloads: Vec<Finding>,
    /// Where that could not be checked, and why.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) workloads_not_checked: Vec<String>,
    /// What is to be checked for that.
    #[serde(skip)]
    pub(crate) restrictions: Restrictions,
    /// What the change does to the traffic between pods, the worst first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) network: Vec<network::Finding>,
    /// Where the network could not be checked, and why.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) network_not_checked: Vec<String>,
    /// The input of that check.
    #[serde(skip)]
    pub(crate) network_changes: NetworkChanges,
    /// Each loss of traffic, of a role or of protection, as a sentence.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) losses: Vec<String>,
    /// Where losses could not be checked, and why.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) losses_not_checked: Vec<String>,
    /// The objects that are left out.
    #[serde(skip)]
    pub(crate) not_compared: Vec<Gap>,
    /// What the checks take to be true.
    #[serde(skip)]
    pub(crate) conditions: Vec<Condition>,
    /// The levels, limits and permissions that are lost.
    #[serde(skip)]
    pub(crate) protection: Protection,
    /// The roles that subjects lose only when a suspension ends, each with its namespaces.
    #[serde(skip)]
    pub(crate) lost_on_resume: BTreeMap<Grant, Vec<String>>,
    /// The role bindings from which an edit of a class takes the last subject, each with its namespaces.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) emptied: BTreeMap<String, Vec<String>>,
    /// The repeated lists of other kinds that an edit of a class empties, each with its namespaces.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) emptied_lists: BTreeMap<String, Vec<String>>,
    /// For each changed class, the namespaces that its selector matches and that have another class.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) other_class: BTreeMap<String, Vec<String>>,
    /// The number of documents that are neither classes nor namespaces, by kind.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) skipped: BTreeMap<String, usize>,
    /// New and changed items that can never be applied, by class.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) blocked_items: Vec<BlockedItem>,
    /// The objects that exist already and are taken over, if they were looked for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) adoption: Option<Adoption>,
    /// Namespaces of the changed classes in which the operator writes nothing for now.
    pub(crate) suspended: Vec<String>,
    pub(crate) out_of_scope: Vec<String>,
    /// For each other instance of the operator, its namespaces of the changed classes. The plan does not show what
    /// happens there.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) other_instance: BTreeMap<String, Vec<String>>,
    /// Namespaces that can get an earlier revision of their class first. Their groups say what that does.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) catching_up: Vec<String>,
    /// What `--check` has asked the API server about.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) check: Option<Asked>,
    /// The labels and annotations that Namespace manifests can remove, each with its namespaces.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) removed_keys: BTreeMap<String, BTreeSet<String>>,
    /// The claimed namespaces that are deleted, because they get a ttl, or their time has passed after the change or
    /// comes earlier.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) expired: BTreeSet<String>,
    /// Why removals could not be checked.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) removals_not_checked: Vec<String>,
    /// The objects that are deleted only when a suspension ends.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) removed_on_resume: Vec<String>,
    /// The parts of the change that must not be applied first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) wrong_orders: Vec<WrongOrder>,
    /// What exceptions do to the change.
    #[serde(skip_serializing_if = "ExceptionFindings::is_empty")]
    pub(crate) exceptions: ExceptionFindings,
    /// What else to know.
    pub(crate) notes: Vec<String>,
}

#[derive(Debug, Serialize)]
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
pub(crate) struct Verdict {
    /// A value of `--fail-on`.
    pub(crate) check: String,
    #[serde(flatten)]
    pub(crate) outcome: Outcome,
    /// What the outcome does not cover.
    #[serde(rename = "notCompared", skip_serializing_if = "Vec::is_empty")]
    pub(crate) not_compared: Vec<String>,
    /// What a pass depends on.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) assumptions: Vec<String>,
}

/// With the first cause.
#[derive(Debug, Serialize)]
#[serde(tag = "result", content = "cause")]
pub(crate) enum Outcome {
    Passed,
    Failed(String),
    NotChecked(String),
}

#[derive(Debug, Serialize)]
pub(crate) struct Permissions {
    #[serde(flatten)]
    pub(crate) shift: PermissionShift,
    pub(crate) namespaces: Vec<String>,
}

/// A field that another manager holds and the operator does not. Its value can be secret.
#[derive(Debug, Serialize)]
pub(crate) struct Overwritten {
    pub(crate) object: String,
    pub(crate) field: String,
    pub(crate) manager: String,
    pub(crate) namespaces: Vec<String>,
}

/// The namespaces with changes that got dry runs, and the number of the others.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Asked {
    pub(crate) asked: Vec<String>,
    pub(crate) not_asked: usize,
}

/// How many objects are taken over in how many namespaces, and how many of their fields change.
#[derive(Debug, Default, PartialEq, Serialize)]
pub(crate) struct Adoption {
    pub(crate) objects: usize,
    pub(crate) namespaces: usize,
    pub(crate) fields: usize,
}

/// Namespaces in which the same happens.
#[derive(Debug, Serialize)]
pub(crate) struct Group {
    pub(crate) namespaces: Vec<String>,
    #[serde(flatten)]
    pub(crate) effect: Effect,
}

impl Report {
    pub(crate) fn has_changes(&self) -> bool {
        !self.groups.is_empty() || !self.expired.is_empty() || !self.removed_namespaces().is_empty()
    }

    pub(crate) fn removed_namespaces(&self) -> &[String] {
        self.from_files.as_ref().map_or(&[], |files| &files.removed_namespaces)
    }

    pub(crate) fn add_gaps(&mut self, gaps: impl IntoIterator<Item = Gap>) {
        for gap in gaps {
            let words = if gap.is_left_out { format!("not compared: {}", gap.words) } else { gap.words.clone() };
            for check in gap.checks.iter().filter(|_| !gap.is_tolerated) {
                match check {
                    FailOn::Removals => self.removals_not_checked.push(words.clone()),
                    FailOn::Workloads => self.workloads_not_checked.push(words.clone()),
                    FailOn::Network => self.network_not_checked.push(words.clone()),
                    FailOn::Losses => self.losses_not_checked.push(words.clone()),
                    FailOn::Blocked => {}
                }
            }
            self.notes.push(words);
            if gap.is_left_out {
                self.not_compared.push(gap);
            }
        }
    }

    /// Adds a condition. It is a note too, for plans without a verdict.
    pub(crate) fn depend_on(&mut self, condition: Condition) {
        if !self.notes.contains(&condition.words) {
            self.notes.push(condition.words.clone());
        }
        self.conditions.push(condition);
    }

    /// The conditions on which a value of the verdict has passed.
    pub(crate) fn conditions_of_verdict(&self) -> impl Iterator<Item = &Condition> {
        let is_assumed = |words| self.verdict.iter().any(|verdict| verdict.assumptions.contains(words));
        self.conditions.iter().filter(move |condition| is_assumed(&condition.words))
    }

    pub(crate) fn add_blocked(&mut self, items: Vec<BlockedItem>) {
        self.blocked_items.extend(items);
        self.blocked_items.sort_by(|a, b| a.class.cmp(&b.class));
    }

    pub(crate) fn set_workloads(&mut self, Workloads { findings, not_checked }: Workloads) {
        self.notes.extend_from_slice(&not_checked);
        self.workloads = findings;
        self.workloads_not_checked = not_checked;
    }

    pub(crate) fn set_network(&mut self, Network { findings, not_checked }: Network) {
        self.notes.extend_from_slice(&not_checked);
        self.network = findings;
        self.network_not_checked = not_checked;
    }

    pub(crate) fn sort(&mut self) {
        sort(&mut self.groups);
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
fn sort(groups: &mut [Group]) {
    for group in groups.iter_mut() {
        group.namespaces.sort();
    }
    groups.sort_by(|a, b| {
        let size = |group: &Group| std::cmp::Reverse(group.namespaces.len());
        (&a.effect.class, size(a), &a.namespaces).cmp(&(&b.effect.class, size(b), &b.namespaces))
    });
}
