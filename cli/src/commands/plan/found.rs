//! Says which effects and details fail which value of `--fail-on`.

use std::collections::BTreeSet;

use clap::ValueEnum;
use nsclass_shared::{
    names::POD_SECURITY_LABEL,
    text::{counted, first_few},
};

use super::{
    details::Details,
    effects::{Effects, Group, Remarks, Rival},
    entry::{Entry, FailOn, Found},
    findings::{access::Direction, network},
    summary,
};
use crate::alike::places;

pub(super) fn entries(effects: &Effects, details: &Details) -> Vec<Entry> {
    let mut entries = blocked(effects, details);
    for Rival { words, is_new } in &effects.rivals {
        if *is_new {
            entries.push(Entry::found(Found::Other, &[FailOn::Blocked], words.clone()));
        }
        entries.push(Entry::note(if *is_new { format!("blocked: {words}") } else { words.clone() }));
    }
    entries.extend(removals(effects));
    entries.extend(effects.remarks.iter().flat_map(of_remarks));

    let workloads = details.workloads.iter().map(|finding| format!("{}: {}", finding.namespace, finding.message));
    entries.extend(all_of(Found::Other, FailOn::Workloads, workloads));
    entries.extend(details.network.iter().filter_map(|finding| traffic(finding, effects.from_files.is_some())));
    entries.extend(all_of(Found::Other, FailOn::Losses, losses(effects)));
    entries.extend(all_of(Found::KeptAccess, FailOn::Losses, effects.exceptions.losses()));
    entries
}

fn of_remarks(Remarks { notes, losses, blocked, unknown }: &Remarks) -> Vec<Entry> {
    let mut entries: Vec<Entry> = all_of(Found::Other, FailOn::Blocked, blocked.clone()).collect();
    entries.extend(all_of(Found::KeptAccess, FailOn::Losses, losses.clone()));
    entries.extend(unknown.iter().map(|words| Entry::not_checked(FailOn::value_variants(), words.clone())));

    let blocked = blocked.iter().map(|words| format!("blocked: {words}"));
    entries.extend(blocked.chain(losses.iter().chain(notes).cloned()).map(Entry::note));
    entries
}

fn all_of(found: Found, check: FailOn, sentences: impl IntoIterator<Item = String>) -> impl Iterator<Item = Entry> {
    sentences.into_iter().map(move |words| Entry::found(found, &[check], words))
}

fn blocked(effects: &Effects, details: &Details) -> Vec<Entry> {
    let items = details.blocked_items.iter().map(|item| format!("NamespaceClass {}: {}", item.class, item.message));
    let wrong_items: BTreeSet<_> = details.blocked_items.iter().map(|item| (&item.class, item.index)).collect();

    let mut causes: Vec<String> = effects.exceptions.blocked().collect();
    for Group { namespaces, effect } in &effects.groups {
        let on_the_way = effect.earlier_revision.iter().flat_map(|earlier| &earlier.problems);
        // One mistake counts once.
        let is_repeated = |problem: &&String| {
            let item = effect.wrong_items.get(*problem);
            item.is_some_and(|(class, index)| wrong_items.contains(&(class, Some(*index))))
        };
        let problems = effect.problems.iter().chain(on_the_way).filter(|problem| !is_repeated(problem));
        causes.extend(problems.map(|problem| format!("{}: {problem}", places(namespaces))));
    }
    all_of(Found::BlockedItem, FailOn::Blocked, items).chain(all_of(Found::Other, FailOn::Blocked, causes)).collect()
}

fn removals(effects: &Effects) -> Vec<Entry> {
    let objects = effects.removals().into_iter();
    let objects = objects.map(|(object, count)| format!("{object} is deleted from {}", counted(count, "namespace")));
    let mut others: Vec<String> = summary::other_removals(effects).collect();
    if let Some(namespaces) = effects.removed_keys.get(POD_SECURITY_LABEL) {
        others.push(format!("the label {POD_SECURITY_LABEL} is removed from {}", first_few(namespaces, ", ")));
    }

    let mut entries: Vec<Entry> = all_of(Found::Other, FailOn::Removals, objects).collect();
    entries.extend(all_of(Found::DeletedNamespace, FailOn::Removals, summary::deleted_namespaces(effects)));
    entries.extend(all_of(Found::Other, FailOn::Removals, others));

    if entries.is_empty() {
        let paced = effects.groups.iter().filter(|group| group.effect.paced.is_some());
        let paced = paced.map(|group| format!("most objects leave their class in {}", places(&group.namespaces)));
        entries.extend(all_of(Found::Other, FailOn::Removals, paced));
    }
    entries
}

fn traffic(finding: &network::Finding, is_from_files: bool) -> Option<Entry> {
    let checks: &[FailOn] = match (finding.is_cut(), finding.loss().is_some()) {
        (true, true) => &[FailOn::Network, FailOn::Losses],
        (true, false) => &[FailOn::Network],
        (false, true) => &[FailOn::Losses],
        (false, false) => return None,
    };
    let found = if finding.is_cut() {
        if is_from_files { Found::CutInFiles } else { Found::Cut }
    } else if finding.may_be_cut() {
        Found::PossibleLoss
    } else if finding.is_opening() {
        Found::Opening
    } else {
        Found::LostTraffic
    };
    Some(Entry::found(found, checks, finding.message().to_owned()))
}

/// The roles and the protection that existing namespaces lose (class.md C133).
fn losses(effects: &Effects) -> Vec<String> {
    let mut losses: Vec<String> = summary::fallen_levels(effects).collect();
    let lost_roles = effects.access.iter().filter(|access| access.shift.change == Direction::Loses);
    losses.extend(lost_roles.map(|access| summary::shift(access, str::to_owned)));
    losses.extend(summary::lost_on_resume(effects, str::to_owned));

    let lost_permissions = effects.permissions().into_iter().filter(|entry| entry.shift.change == Direction::Loses);
    losses.extend(lost_permissions.map(|entry| summary::permissions(&entry, str::to_owned)));
    losses.extend(summary::lost_limits(effects));

    let orders = effects.wrong_orders.iter().filter(|order| order.is_loss);
    losses.extend(orders.map(|order| summary::wrong_order(effects, order)));
    losses
}
