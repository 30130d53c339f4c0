//! A report as JSON or YAML.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::Report;
use crate::{
    commands::plan::{
        details::{Asked, Overwritten},
        effects::{Adoption, FromFiles, Group, Permissions},
        entry::{FailOn, Kind},
        findings::{
            access::{Access, LeftBehind},
            effect::WrongOrder,
            exceptions::ExceptionFindings,
            network,
            workloads::Finding,
        },
        verdict::{self, CheckResult},
    },
    preview::items::BlockedItem,
};

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Json<'a> {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    verdict: &'a Vec<CheckResult>,
    #[serde(skip_serializing_if = "Option::is_none")]
    from_files: Option<&'a FromFiles>,
    groups: &'a Vec<Group>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    access: &'a Vec<Access>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    permissions: Vec<Permissions>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    left_behind: &'a Vec<LeftBehind>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    overwritten: &'a Vec<Overwritten>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    workloads: &'a Vec<Finding>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    workloads_not_checked: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    network: &'a Vec<network::Finding>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    network_not_checked: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    losses: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    losses_not_checked: Vec<String>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    emptied: &'a BTreeMap<String, Vec<String>>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    emptied_lists: &'a BTreeMap<String, Vec<String>>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    other_class: &'a BTreeMap<String, Vec<String>>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    skipped: &'a BTreeMap<String, usize>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    blocked_items: &'a Vec<BlockedItem>,
    #[serde(skip_serializing_if = "Option::is_none")]
    adoption: Option<&'a Adoption>,
    suspended: &'a Vec<String>,
    out_of_scope: &'a Vec<String>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    other_instance: &'a BTreeMap<String, Vec<String>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    catching_up: &'a Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    check: Option<&'a Asked>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    removed_keys: &'a BTreeMap<String, BTreeSet<String>>,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    expired: &'a BTreeSet<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    removals_not_checked: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    removed_on_resume: &'a Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    wrong_orders: &'a Vec<WrongOrder>,
    #[serde(skip_serializing_if = "ExceptionFindings::is_empty")]
    exceptions: &'a ExceptionFindings,
    notes: Vec<String>,
}

impl<'a> Json<'a> {
    pub(crate) fn of(report: &'a Report) -> Self {
        let Report { verdict, effects, details, entries } = report;
        let not_checked = |value| verdict::gaps(entries, value).iter().map(|gap| gap.line()).collect();
        let losses = entries
            .iter()
            .filter(|entry| matches!(entry.kind, Kind::Found(_)) && entry.checks.contains(&FailOn::Losses));
        Self {
            verdict: &verdict.results,
            from_files: effects.from_files.as_ref(),
            groups: &effects.groups,
            access: &effects.access,
            permissions: effects.permissions(),
            left_behind: &effects.left_behind,
            overwritten: &details.overwritten,
            workloads: &details.workloads,
            workloads_not_checked: not_checked(FailOn::Workloads),
            network: &details.network,
            network_not_checked: not_checked(FailOn::Network),
            losses: losses.map(|entry| entry.words.clone()).collect(),
            losses_not_checked: not_checked(FailOn::Losses),
            emptied: &effects.emptied,
            emptied_lists: &effects.emptied_lists,
            other_class: &effects.other_class,
            skipped: &effects.skipped,
            blocked_items: &details.blocked_items,
            adoption: details.adoption.as_ref(),
            suspended: &effects.suspended,
            out_of_scope: &effects.out_of_scope,
            other_instance: &effects.other_instance,
            catching_up: &effects.catching_up,
            check: details.check.as_ref(),
            removed_keys: &effects.removed_keys,
            expired: &effects.expired,
            removals_not_checked: not_checked(FailOn::Removals),
            removed_on_resume: &effects.removed_on_resume,
            wrong_orders: &effects.wrong_orders,
            exceptions: &effects.exceptions,
            notes: report.notes(),
        }
    }
}
