//! The event that shows tenants why their namespace is not ready (class.md C38).
//!
//! It never has the message of a failure, which can quote a Secret or name another namespace.

use std::collections::BTreeSet;

use nsclass_shared::{
    api::{BindingStatus, conditions, get_condition},
    reason::Reason,
    text::first_few,
};

use crate::namespace::{input::situation::Situation, status::progress::Progress};

impl Situation {
    /// The reason and the message of an event in the namespace, if a pass has changed why it is not ready, or has ended
    /// a failure.
    pub fn notice_for_tenants(&self, pass: &Progress) -> Option<(Reason, String)> {
        if !pass.has_ended() {
            return None;
        }

        let before = self.observed.status();
        let status = pass.binding()?.status.as_ref()?;
        let old_reason = before.and_then(reason);
        let new_reason = reason(status)?;
        let was_failing =
            old_reason.is_some_and(is_failure) || before.is_some_and(|before| before.failing_since.is_some());
        let has_class = !pass.binding()?.spec.class_name.is_empty();
        if new_reason == Reason::BindingRecorded && was_failing && has_class {
            return Some((new_reason, "The namespace has everything that its class defines.".to_owned()));
        }
        if !is_failure(new_reason) || old_reason == Some(new_reason) {
            return None;
        }

        let name = &self.observed.name;
        let objects = pass.report.failures.iter().filter_map(|failure| failure.object.as_ref());
        let objects = objects.map(|object| {
            let is_inside = object.namespace.as_ref() == Some(name);
            if is_inside { object.readable() } else { object.kind.clone() }
        });
        let affected_names: BTreeSet<String> = objects.chain(self.items.failed.clone()).collect();

        let affected = if affected_names.is_empty() {
            String::new()
        } else {
            format!(" Affected: {}.", first_few(affected_names, "; "))
        };
        let wait = pass.wait_for_first_grants().map(|wait| format!(" Its {wait}.")).unwrap_or_default();
        let meaning = new_reason.meaning();
        Some((new_reason, format!("{meaning}{affected}{wait} A cluster admin sees more with: nsclass explain {name}")))
    }
}

fn reason(status: &BindingStatus) -> Option<Reason> {
    let ready = get_condition(&status.conditions, conditions::READY)?;
    Reason::named(&ready.reason)
}

/// Nothing is written in a namespace that is suspended, out of scope or being deleted.
fn is_failure(reason: Reason) -> bool {
    use Reason::{Applying, BindingRecorded, NamespaceTerminating, OutOfScope, Suspended};
    !matches!(reason, BindingRecorded | Applying | Suspended | OutOfScope | NamespaceTerminating)
}
