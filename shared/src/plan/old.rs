//! The previous core. After each pass, [`compare`] gives it the same outcomes, and it must send the same requests.
#![allow(warnings, clippy::all, clippy::pedantic, clippy::restriction)]

mod apply;
mod binding_status;
mod emptying;
mod exceptions;
mod host_fields;
mod look;
mod pass;
mod protected;
mod prune;
mod tasks;
mod report {
    pub(crate) use crate::plan::status::report::*;
}

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use super::live::{drift, host};
use super::record::object::ObjectRecord;
use super::*;
use crate::api::{InventoryEntry, NamespaceClassBinding};
use crate::class::rank::Rank;

pub static PASSES: AtomicU64 = AtomicU64::new(0);
pub static STEPS: AtomicU64 = AtomicU64::new(0);
pub static CONFIRMED_ONLY_BY_OLD: AtomicU64 = AtomicU64::new(0);
pub static CONFIRMED_ONLY_BY_NEW: AtomicU64 = AtomicU64::new(0);

impl Desired {
    fn old_is_copy(&self) -> bool {
        !self.manifest["metadata"]["annotations"][crate::names::SOURCE_VERSION_ANNOTATION].is_null()
    }
}

impl Intent {
    fn old_withdraws(&self, entry: &InventoryEntry) -> bool {
        matches!(self, Self::Converge(goal) if goal.rendering.withdraws(entry))
    }
}

impl Rendering {
    fn keeps(&self, entry: &InventoryEntry) -> bool {
        let is_grant = Rank::of(&entry.group, &entry.kind) == Rank::Grant;
        let is_its = |(kind, name): &(crate::identity::GroupKind, String)| {
            kind.is(&entry.group, &entry.kind) && wildmatch::WildMatch::new(name).matches(&entry.name)
        };
        self.waiting.iter().any(|item| {
            let is_typo = item.kind.group == entry.group || item.kind.kind.eq_ignore_ascii_case(&entry.kind);
            let may_replace = self.unserved.contains(&item.kind)
                && item.name.as_ref() == Some(&entry.name)
                && (!is_grant || (is_typo && !item.withdrawn));
            may_replace || (item.keeps(entry) && (item.name.is_some() || !is_grant))
        }) || self.unnamed_grants.iter().any(is_its)
    }

    fn lacks_guardrail(&self) -> bool {
        self.waiting.iter().any(|Waiting { kind, .. }| {
            Rank::of(&kind.group, &kind.kind) == Rank::Restriction
                || (self.unserved.contains(kind) && Rank::resembles_guardrail(&kind.kind))
        })
    }

    fn revokes(&self, entry: &InventoryEntry) -> bool {
        let is_new =
            || self.revoked.iter().any(|(kind, name)| *name == entry.name && kind.is(&entry.group, &entry.kind));
        (entry.revoked || is_new()) && !self.desired.iter().any(|it| entry.is(&it.identity))
    }
}

/// Notes what a pass sends. `None` is a confirmation.
pub(super) struct Recorder<'a, C>(pub &'a mut C, pub Vec<Option<(Step, Outcome)>>, pub bool);

impl<C: Cluster> Cluster for Recorder<'_, C> {
    async fn send(&mut self, step: &Step) -> Outcome {
        let outcome = self.0.send(step).await;
        self.1.push(Some((step.clone(), outcome.clone())));
        outcome
    }

    async fn confirm(&mut self, binding: Option<&NamespaceClassBinding>) -> Confirmation {
        self.1.push(None);
        let confirmation = self.0.confirm(binding).await;
        self.2 = !matches!(confirmation, Confirmation::Confirmed);
        confirmation
    }
}

pub(super) fn compare(
    situation: &Situation,
    log: &[Option<(Step, Outcome)>],
    was_confirmed: bool,
    broke_off: bool,
    new: &Progress,
) {
    let (mut old, mut is_confirmed, mut old_confirms) = (pass::Pass::begin(situation.clone()), was_confirmed, false);
    let said = |log: &[Option<(Step, Outcome)>]| {
        let words: Vec<_> =
            log.iter().flatten().map(|(step, outcome)| format!("{} {}", step.word(), outcome.word())).collect();
        format!("after {words:?}, with {}", &format!("{:?}", new.intent)[..7])
    };
    for (at, entry) in log.iter().enumerate() {
        let Some((step, outcome)) = entry else {
            is_confirmed = true;
            continue;
        };
        let expected = old.next_step();
        if expected.as_ref() != Some(step) {
            let (old, new) = (format!("{expected:#?}"), format!("{:#?}", Some(step)));
            let trim = |text: &str| text.lines().map(|line| line.trim().to_owned()).collect::<Vec<_>>();
            let (old, new) = (trim(&old), trim(&new));
            let from = old.iter().zip(&new).take_while(|(a, b)| a == b).count();
            let part = |lines: &[String]| {
                lines.iter().skip(from.saturating_sub(12)).take(36).cloned().collect::<Vec<_>>().join(" ")
            };
            panic!("DIFFERENT STEP {}:\nold {}\nnew {}", said(&log[..at]), part(&old), part(&new));
        }
        old_confirms |= old.takes_away(step);
        assert!(is_confirmed || !old.takes_away_objects(step), "NOT CONFIRMED {}", said(&log[..=at]));
        old.record(outcome.clone());
    }
    PASSES.fetch_add(1, Relaxed);
    STEPS.fetch_add(log.len() as u64, Relaxed);
    if broke_off {
        return;
    }
    if !was_confirmed && new.has_ended() && old_confirms != is_confirmed {
        if old_confirms { &CONFIRMED_ONLY_BY_OLD } else { &CONFIRMED_ONLY_BY_NEW }.fetch_add(1, Relaxed);
    }
    let next = old.next_step();
    assert!(next.is_none(), "MORE STEPS {}: {next:?}", said(log));
    assert_eq!(old.has_ended(), new.has_ended(), "{}", said(log));
    assert_eq!(old.binding(), new.binding(), "{}", said(log));
    assert_eq!(old.waits_for_turn(), new.waits_for_turn(), "{}", said(log));
    if new.has_ended() {
        assert_eq!(old.report(), new.report(), "{}", said(log));
        assert_eq!(old.removal_has_begun(), new.removal_has_begun(), "BEGUN {}", said(log));
    } else {
        // The old core forgot what the interrupted part had done.
        assert_eq!(old.report().requeue, new.report().requeue, "{}", said(log));
        assert!(new.removal_has_begun() || !old.removal_has_begun(), "BEGUN {}", said(log));
    }
}
