//! What a class says about its canaries, and about the cause of a halt (class.md C72, C78, C131).

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use kube::ResourceExt;
use nsclass_shared::{
    api::{CanaryRecord, FailedItem, conditions, get_condition},
    class::parse::variables::Variables,
    reason::{Reason, Remark},
    text::{and_more, before_remedy, first_few},
};

use super::{ClassPass, usage::NotReady};
use crate::rollout::{
    Wait,
    advance::{Facts, Standing},
    has_reached, promote_command,
    summary::{NamespaceSummary, Unhealthy},
};

/// The most characters of a binding's message. The commands after it must fit into the condition.
const MAX_CAUSE: usize = 350;

/// A rollout after its step.
pub(super) struct Messages<'a> {
    pub(super) pass: &'a ClassPass<'a>,
    pub(super) standing: &'a Standing,
    pub(super) facts: &'a Facts<'a>,
}

/// Why a namespace counts as failing.
enum HaltCause {
    /// It fails, possibly because of the edit.
    New(String),
    /// It has failed since before the edit.
    Older(String),
    /// It no longer shows whether the edit is right.
    Gone(String),
}

impl Messages<'_> {
    /// The condition `CanariesHealthy`, unless all are.
    pub(super) fn canaries_healthy(&self) -> Option<Condition> {
        let (canary, fault) = self.worst_canary()?;
        let when = if canary.timed_out.is_some() { "timed out" } else { "waiting" };
        Some(Condition {
            type_: conditions::CANARIES_HEALTHY.to_owned(),
            status: "False".to_owned(),
            reason: Remark::RollingOut.to_string(),
            message: format!("{when}: {}", self.with_quote(fault)),
            last_transition_time: self
                .stored_condition()
                .map_or(Time(self.facts.now), |stored| stored.last_transition_time.clone()),
            observed_generation: None,
        })
    }

    /// For the condition `RolledOut`: the cause and remedy of a halt, or else a remark about the canaries.
    pub(super) fn remark(&self, wait: &Wait) -> Option<String> {
        if let Wait::Halted(failing) = wait {
            return if failing.is_empty() { Some(self.untried()) } else { self.halt(failing) };
        }

        let progress = self.standing.state.progress.as_ref();
        if progress.is_some() && self.facts.have_all_left() {
            return None;
        }

        let is_trial = progress.is_some_and(|progress| self.standing.is_trial(progress.step, self.facts.revision));
        if is_trial && self.facts.has_last_canary_left() {
            let out_of_scope = self.pass.canaries().filter(|canary| canary.has_left_scope());
            let names = first_few(out_of_scope.map(|canary| &canary.namespace), ", ");
            return Some(format!(
                "no canary can get it, because these have left the scope: {names}. To go on without, run {}",
                self.promote()
            ));
        }

        if let Some(condition) = self.canaries_healthy() {
            return Some(condition.message + &and_more(self.unhealthy_canaries().count() - 1));
        }

        let class = self.pass.latest.waiting_for_health()?;
        let usage = &self.pass.usage;
        if self.pass.canaries().next().is_none() {
            Some("no namespace is a canary, so nsclass.io/wait-for has no effect".to_owned())
        } else if self.pass.canaries().all(|canary| canary.is_ready_with(self.facts.revision) || canary.is_on_hold()) {
            class.unchecked_items(|item| usage.awaited_items.contains(item))
        } else {
            None
        }
    }

    /// Why no canary has applied the edit.
    fn untried(&self) -> String {
        let why = |canary: &NamespaceSummary| {
            let NamespaceSummary { namespace, reason, .. } = canary;
            let has_edit = !canary.is_on_hold() && canary.revision == Some(self.facts.revision);
            let failed = self.facts.failures.get(namespace).and_then(|failures| failures.untried_items().next());
            match (failed, self.standing.left_out(canary, self.facts)) {
                (Some(item), _) if has_edit => format!("{namespace} cannot apply {}", with_reason(item)),
                (_, Some(object)) if has_edit => {
                    format!("{namespace} has left an edited value out of {object}")
                }
                _ if canary.has_left_scope() => format!("{namespace} has left the scope"),
                _ => format!("{namespace} is not updated ({reason})"),
            }
        };
        let mut reasons = first_few(self.pass.canaries().map(why), "; ");
        if reasons.is_empty() {
            reasons.push_str("no namespace is a canary; label one, or correct spec.rollout.canary");
        }
        let mut inherited = String::new();
        if let Some(included) = self.pass.latest.rollout_from() {
            inherited = format!(" This class has no spec.rollout, so that of NamespaceClass {included} applies.");
        }
        format!(
            "no canary could try the edit: {reasons}.{inherited} The rollout goes on when one canary has applied it. To go on without, run {}",
            self.promote()
        )
    }

    fn halt(&self, failing: &[String]) -> Option<String> {
        let class = self.facts.class;
        let unhealthy = self.worst_canary().map(|(canary, _)| &canary.namespace).filter(|name| failing.contains(name));
        let not_ready = self.facts.namespaces.iter().find(|summary| {
            self.standing.began_to_fail(summary, self.facts)
                && !summary.is_on_hold()
                && failing.binary_search(&summary.namespace).is_ok()
        });
        let first = not_ready.map(|summary| &summary.namespace).or(unhealthy).or(failing.first())?;

        let others = first_few(failing.iter().filter(|name| *name != first), ", ");
        let others = if others.is_empty() { others } else { format!(" Also failing: {others}.") };
        let undo = format!("To take the edit back, run nsclass rollout undo {class}");
        let promote = self.promote();
        Some(match self.cause(first) {
            HaltCause::New(cause) | HaltCause::Older(cause) | HaltCause::Gone(cause) if self.standing.is_undo() => {
                format!(
                    "{cause}.{others} This rollout restores an earlier revision. To finish it, run {promote} --full"
                )
            }
            HaltCause::New(cause) => format!("{cause}.{others} {undo}"),
            HaltCause::Older(cause) => format!("{cause}.{others} To go on in spite of that, run {promote}"),
            HaltCause::Gone(cause) => {
                format!("{cause}.{others} {undo}. If the edit is right, run nsclass rollout resume {class}")
            }
        })
    }

    fn cause(&self, name: &str) -> HaltCause {
        let Some(summary) = self.facts.namespaces.iter().find(|summary| summary.namespace == name) else {
            return HaltCause::Gone(format!("{name} failed, and is now deleted, out of scope or in another class"));
        };

        let dated = |cause: String, since: Option<Timestamp>| match since.zip(self.standing.record.started_at.as_ref())
        {
            Some((since, started)) if since < started.0 => {
                HaltCause::Older(format!("{cause}. That began at {since:.0}, before this edit"))
            }
            _ => HaltCause::New(cause),
        };

        if let Some(not_ready) = self.pass.usage.not_ready.get(name) {
            let cause = self.why_not_ready(summary, not_ready);
            if self.standing.began_to_fail(summary, self.facts) {
                return HaltCause::New(cause);
            }
            return match dated(cause.clone(), Some(not_ready.since)) {
                HaltCause::New(_) => HaltCause::Older(format!("{cause}. It also failed before this edit")),
                older => older,
            };
        }

        if let Some((_, fault)) = self.worst_canary().filter(|(canary, _)| canary.namespace == name) {
            let advice = fault.advice.map(|advice| format!(". {advice}")).unwrap_or_default();
            return dated(self.with_quote(fault) + &advice, fault.since);
        }

        // A namespace that the rollout has not reached cannot recover, because it does not get the edit.
        let progress = self.standing.state.progress.as_ref();
        let is_reached =
            progress.is_none_or(|progress| has_reached(progress, self.facts.class, name, summary.is_canary));

        match self.standing.record.canaries.iter().find(|canary| canary.namespace == name) {
            Some(CanaryRecord { healthy: true, timed_out: Some(cause), since, .. }) => HaltCause::New(format!(
                "a canary was unhealthy for too long ({cause}). It has been healthy since {:.0}, and must stay so for one pause",
                since.0
            )),
            _ if summary.is_on_hold() => {
                HaltCause::Gone(format!("{name} failed, and is now on hold ({})", summary.reason))
            }
            _ if !is_reached || (self.facts.unhealthy.is_some() && !summary.is_canary) => {
                HaltCause::Gone(format!("{name} failed, and is no longer a canary"))
            }
            _ => HaltCause::New(format!("{name} failed, and has not recovered yet")),
        }
    }

    fn why_not_ready(&self, summary: &NamespaceSummary, not_ready: &NotReady) -> String {
        let NamespaceSummary { namespace: name, reason, .. } = summary;
        // The message of the binding can begin with an old failure, which is not the cause.
        if let Some(failures) = self.facts.failures.get(name)
            && failures.items.iter().any(FailedItem::is_old)
            && failures.new_items().next().is_some()
        {
            let items = first_few(failures.new_items().map(with_reason), ", ");
            return format!("{name} has begun to fail with {items}; nsclass explain {name} shows why");
        }

        let ClassPass { caches, latest, .. } = self.pass;
        let items = || latest.compiled.iter().flat_map(|class| class.items());
        if summary.says(&[Reason::RenderFailed])
            && let Some(namespace) = caches.scope.namespace(name)
        {
            let recorded = Variables::recorded(name, "", &not_ready.values, self.facts.class);
            if let Some(key) =
                items().find_map(|item| item.lacking_label(&recorded, namespace.labels(), &caches.settings.guarded))
            {
                return format!("{name} lacks the label {key}");
            }
        }

        // A refusal can quote what was copied, and the readers of a class may not read that.
        let is_our_message =
            summary.says(&[Reason::RenderFailed, Reason::NotOwned, Reason::KindNotFound, Reason::SourceNotFound]);
        if !is_our_message && items().any(|item| item.source().is_some() || item.gvk().kind == "Secret") {
            return format!("{name} is not ready ({reason}); nsclass explain shows why");
        }

        let remedy = Reason::named(reason).map(|reason| reason.remedy_in(&not_ready.message));
        let message = before_remedy(&not_ready.message, remedy.unwrap_or_default());
        let cut = message.char_indices().nth(MAX_CAUSE).map_or(message.len(), |(at, _)| at);
        format!("{name} is not ready ({reason}): {}{}", &message[..cut], if cut < message.len() { "…" } else { "" })
    }

    fn promote(&self) -> String {
        promote_command(self.facts.class, self.facts.revision)
    }

    fn unhealthy_canaries(&self) -> impl Iterator<Item = &CanaryRecord> {
        self.standing.record.canaries.iter().filter(|canary| !canary.healthy)
    }

    /// The canary to quote. Of those that have timed out, a failure that the edit may have caused comes before an older
    /// one.
    fn worst_canary(&self) -> Option<(&CanaryRecord, &Unhealthy)> {
        let started = self.standing.record.started_at.as_ref().map(|time| time.0);
        let candidates = self.facts.unhealthy?.iter().filter_map(|fault| {
            Some((self.unhealthy_canaries().find(|canary| canary.namespace == fault.namespace)?, fault))
        });
        candidates
            .min_by_key(|(canary, fault)| (canary.timed_out.is_none(), fault.since.is_some() && fault.since < started))
    }

    fn stored_condition(&self) -> Option<&Condition> {
        let status = self.pass.stored.as_ref().filter(|status| status.revision == Some(self.facts.revision))?;
        get_condition(&status.conditions, conditions::CANARIES_HEALTHY)
    }

    /// The cause with its stored quote, so that an object whose message keeps changing causes no writes.
    fn with_quote(&self, fault: &Unhealthy) -> String {
        let stored = self.stored_condition().and_then(|stored| stored.message.split_once(&fault.cause));
        format!("{}{}", fault.cause, stored.map_or(fault.quote.as_str(), |(_, quote)| quote))
    }
}

fn with_reason(item: &FailedItem) -> String {
    format!("{} ({})", item.name, item.reason)
}
