//! One row for each namespace, and the totals.

use std::collections::BTreeMap;

use clap::ValueEnum;
use k8s_openapi::api::rbac::v1::{RoleRef, Subject};
use kube::ResourceExt;
use nsclass_reconcile::catalog::class_of;
use nsclass_shared::{
    api::Override,
    class::parse::team::team_of,
    scope::WatchedNamespace,
    text::{counted, first_few},
};
use serde::Serialize;
use serde_json::Value;

use super::{
    management::{Management, State},
    verdicts::Verdicts,
};
use crate::{
    posture::{
        cell::{Cell, Grade},
        objects::{LiveObjects, Object},
    },
    readiness::State::{Failing, Ready},
};

/// The values of `--fail-on`, in the order of their columns.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Check {
    /// A namespace has no class
    NoClass,
    /// A namespace has a class, and is not ready
    NotReady,
    /// Ingress is open or exposed
    Ingress,
    /// Egress is open or exposed
    Egress,
    /// No quota without a scope limits CPU or memory
    Quota,
    /// The enforced level is neither baseline nor restricted
    PodSecurity,
}

impl Check {
    pub(crate) const ALL: [Self; 6] =
        [Self::NoClass, Self::NotReady, Self::Ingress, Self::Egress, Self::Quota, Self::PodSecurity];

    pub(crate) fn word(self) -> String {
        self.to_possible_value().map(|value| value.get_name().to_owned()).unwrap_or_default()
    }
}

/// Apart from `class` and `team`, a field is `None` if it is not known.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Row {
    pub(crate) name: String,
    pub(crate) class: Option<String>,
    pub(crate) team: Option<String>,
    pub(crate) state: State,
    pub(crate) judged: Option<bool>,
    #[serde(flatten)]
    pub(crate) verdicts: Verdicts,
    /// The reason for each accepted gap.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) accepted: BTreeMap<Check, String>,
    #[serde(skip)]
    pub(super) labels: BTreeMap<String, String>,
    exceptions: Option<Vec<String>>,
    overrides: Option<Vec<Override>>,
    limit_ranges: Option<Vec<LimitRange>>,
    role_bindings: Option<Vec<RoleBinding>>,
}

#[derive(Serialize)]
struct LimitRange {
    name: String,
    limits: Value,
}

#[derive(Serialize)]
struct RoleBinding {
    name: String,
    role: Option<RoleRef>,
    subjects: Vec<Subject>,
}

impl Row {
    fn new(namespace: &WatchedNamespace, objects: &LiveObjects, management: &Management) -> Self {
        let name = namespace.name_any();
        let state = management.state(namespace);
        let binding = management.binding(namespace);
        let exceptions = binding.map(|binding| binding.exceptions.clone()).unwrap_or_default();

        let mut verdicts = Verdicts::of(namespace, objects);
        let team = team_of(namespace.labels());
        verdicts.notes.extend(team.map(|team| format!("team {team}")));
        if !exceptions.is_empty() {
            let with_ends = exceptions.iter().map(|exception| format!("{}{}", exception.object, exception.end()));
            verdicts.notes.push(format!("exception for {}", first_few(with_ends, ", ")));
        }
        let overrides = binding.map(|binding| binding.overrides.clone()).unwrap_or_default();
        if !overrides.is_empty() {
            verdicts.notes.push(format!("override: {}", first_few(&overrides, ", ")));
        }
        if state == State::Readiness(Failing) {
            verdicts.notes.extend(binding.map(|binding| format!("fails with {}", binding.reason)));
        }

        let limit_range = |object: &Object| LimitRange {
            name: object.metadata.name.clone(),
            limits: object.spec::<Value>().unwrap_or_default()["limits"].clone(),
        };
        let role_binding = |object: &Object| RoleBinding {
            name: object.metadata.name.clone(),
            role: object.role_ref.clone(),
            subjects: object.subjects.clone().unwrap_or_default(),
        };
        Self {
            class: class_of(namespace).map(str::to_owned),
            team: team.map(str::to_owned),
            state,
            judged: management.is_judged(namespace),
            verdicts,
            accepted: BTreeMap::new(),
            labels: namespace.labels().clone(),
            exceptions: management
                .bindings
                .is_some()
                .then(|| exceptions.into_iter().map(|exception| exception.object).collect()),
            overrides: management.bindings.is_some().then_some(overrides),
            limit_ranges: objects.limit_ranges.in_namespace(&name).map(|all| all.iter().map(limit_range).collect()),
            role_bindings: objects.role_bindings.in_namespace(&name).map(|all| all.iter().map(role_binding).collect()),
            name,
        }
    }

    /// The text of a column.
    pub(crate) fn text(&self, check: Check) -> &str {
        match check {
            Check::NoClass => self.class.as_deref().unwrap_or("-"),
            Check::NotReady => self.state.word(),
            Check::Ingress => &self.verdicts.ingress.cell.verdict,
            Check::Egress => &self.verdicts.egress.cell.verdict,
            Check::Quota => self.verdicts.quota.short_verdict.as_ref().unwrap_or(&self.verdicts.quota.cell.verdict),
            Check::PodSecurity => &self.verdicts.pod_security.verdict,
        }
    }

    /// `None` if the column is not about a guardrail.
    pub(super) fn cell(&self, check: Check) -> Option<&Cell> {
        match check {
            Check::NoClass | Check::NotReady => None,
            Check::Ingress => Some(&self.verdicts.ingress.cell),
            Check::Egress => Some(&self.verdicts.egress.cell),
            Check::Quota => Some(&self.verdicts.quota.cell),
            Check::PodSecurity => Some(&self.verdicts.pod_security),
        }
    }

    /// `None` if the check does not apply to this namespace.
    pub(crate) fn grade(&self, check: Check) -> Option<Grade> {
        let grade = match (check, self.state) {
            (Check::NoClass, _) => Grade::pass_if(self.class.is_some()),
            (Check::NotReady, _) if self.class.is_none() => return None,
            (Check::NotReady, State::Unknown) => Grade::Uncertain,
            (Check::NotReady, state) => Grade::pass_if(state == State::Readiness(Ready)),
            _ => self.cell(check)?.result,
        };

        match self.judged {
            Some(false) => None,
            _ if self.accepted.contains_key(&check) => Some(Grade::Accepted),
            None if grade == Grade::Gap => Some(Grade::Uncertain),
            _ => Some(grade),
        }
    }
}

#[derive(Serialize)]
pub(crate) struct Table {
    #[serde(rename = "namespaces")]
    pub(crate) rows: Vec<Row>,
    totals: Totals,
    #[serde(skip)]
    pub(crate) lacks_operator: bool,
    pub(crate) notes: Vec<String>,
}

#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct Totals {
    judged: usize,
    /// By state.
    not_judged: BTreeMap<&'static str, usize>,
    gaps: BTreeMap<Check, usize>,
    uncertain: BTreeMap<Check, usize>,
    /// Empty without `--accept`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    accepted: BTreeMap<Check, usize>,
}

impl Table {
    pub(super) fn new(namespaces: &[WatchedNamespace], objects: &LiveObjects, management: &Management) -> Self {
        let rows = namespaces.iter().map(|namespace| Row::new(namespace, objects, management)).collect();
        let notes = [management.notes.as_slice(), &objects.notes].concat();
        let mut table = Self { rows, totals: Totals::default(), lacks_operator: management.is_absent, notes };

        for row in &table.rows {
            if row.judged == Some(false) {
                *table.totals.not_judged.entry(row.state.word()).or_default() += 1;
            } else {
                table.totals.judged += 1;
            }
        }
        table.totals.gaps = table.counts(Grade::Gap);
        table.totals.uncertain = table.counts(Grade::Uncertain);
        table
    }

    /// Moves what the rows have accepted into a total of its own.
    pub(super) fn count_accepted(&mut self) {
        self.totals.gaps = self.counts(Grade::Gap);
        self.totals.uncertain = self.counts(Grade::Uncertain);
        self.totals.accepted = self.counts(Grade::Accepted);
    }

    fn counts(&self, grade: Grade) -> BTreeMap<Check, usize> {
        Check::ALL.map(|check| (check, self.names(check, grade).len())).into()
    }

    pub(crate) fn titles() -> impl Iterator<Item = &'static str> {
        ["Namespace", "Class", "State"].into_iter().chain(Verdicts::TITLES).chain(["Notes"])
    }

    /// The totals for people.
    pub(crate) fn summary(&self) -> Vec<String> {
        let Totals { judged, not_judged, gaps, uncertain, accepted } = &self.totals;
        let skipped: Vec<String> = not_judged.iter().map(|(state, count)| format!("{count} {state}")).collect();
        let skipped = if skipped.is_empty() { String::new() } else { format!(" Not judged: {}.", skipped.join(", ")) };
        let mut lines = vec![format!("{}, {judged} judged.{skipped}", counted(self.rows.len(), "namespace"))];

        for (title, counts) in [("Gaps", gaps), ("Uncertain", uncertain), ("Accepted (*)", accepted)] {
            let found = counts.iter().filter(|(_, count)| **count > 0);
            let found: Vec<String> = found.map(|(check, count)| format!("{} in {count}", check.word())).collect();
            if !found.is_empty() {
                lines.push(format!("{title}: {}.", found.join(", ")));
            }
        }
        lines
    }

    /// The exit code for `--fail-on`, with its causes (class.md C146).
    pub(crate) fn judge(&self, checks: &[Check]) -> (u8, Vec<String>) {
        let mut code = 0;
        let mut causes = Vec::new();
        for (grade, verb, grade_code) in [(Grade::Gap, "fails", 3), (Grade::Uncertain, "is uncertain", 2)] {
            for check in Check::ALL.into_iter().filter(|check| checks.contains(check)) {
                let names = self.names(check, grade);
                if !names.is_empty() {
                    causes.push(format!("{} {verb} in {}", check.word(), first_few(names, ", ")));
                    code = code.max(grade_code);
                }
            }
        }

        let is_graded = |row: &Row| checks.iter().any(|check| row.grade(*check).is_some());
        if !checks.is_empty() && !self.rows.iter().any(is_graded) {
            return (2, vec!["these checks apply to no namespace, so nothing was judged".to_owned()]);
        }
        (code, causes)
    }

    /// The rows that [`Self::judge`] complains about. Those with a gap come first.
    pub(crate) fn failing_rows(&self, checks: &[Check]) -> Vec<&Row> {
        let has = |row: &Row, grade| checks.iter().any(|check| row.grade(*check) == Some(grade));
        let with_gap = self.rows.iter().filter(|row| has(row, Grade::Gap));
        let uncertain = self.rows.iter().filter(|row| has(row, Grade::Uncertain) && !has(row, Grade::Gap));
        with_gap.chain(uncertain).collect()
    }

    fn names(&self, check: Check, grade: Grade) -> Vec<&str> {
        self.rows.iter().filter(|row| row.grade(check) == Some(grade)).map(|row| row.name.as_str()).collect()
    }
}
