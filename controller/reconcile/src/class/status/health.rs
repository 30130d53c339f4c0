//! The conditions of a class that other tools wait for, as kstatus defines them (class.md C75).

use nsclass_shared::{api::Assessment, reason::Remark, text::first_few};

use super::{ClassNow, NamespaceSummary};
use crate::rollout::{Wait, left_scope_note};

pub(super) struct Health {
    /// Whether every namespace has the latest revision.
    pub(super) ready: Assessment,
    /// Whether that revision is still on its way to some namespaces.
    pub(super) reconciling: Assessment,
    /// Whether it cannot reach them until somebody acts.
    pub(super) stalled: Assessment,
}

/// The namespaces of the class.
pub(super) struct ClassNamespaces<'a> {
    /// Those in the scope.
    pub(super) namespaces: &'a [&'a NamespaceSummary],
    pub(super) failing: &'a [&'a NamespaceSummary],
    /// Why the binding of a failing namespace cannot be written. That binding cannot say so itself.
    pub(super) unwritten: Option<&'a str>,
    /// How many have left the scope. No condition waits for them.
    pub(super) left: usize,
}

impl ClassNamespaces<'_> {
    pub(super) fn have_all_left(&self) -> bool {
        self.left > 0 && self.namespaces.is_empty()
    }
}

pub(super) fn of(class: &ClassNow<'_>, usage: &ClassNamespaces<'_>, rolled_out: &Assessment) -> Health {
    let (state, wait) = &class.rollout;
    let namespaces = usage.namespaces;
    let total = namespaces.len();
    let has_steps = *wait != Wait::Over && !usage.have_all_left();
    let is_underway = has_steps || namespaces.iter().any(|summary| summary.awaits(state.revision));
    let underway = if is_underway {
        let updated =
            namespaces.iter().filter(|summary| summary.ready == Some(true) && summary.revision == state.revision);
        Some(format!("{} of {total} namespaces are ready with the latest revision", updated.count()))
    } else {
        None
    };

    let stalled = if class.accepted.status == Some(true) {
        matches!(wait, Wait::Halted(_)).then(|| (Remark::RolloutHalted, rolled_out.message.clone()))
    } else {
        Some((Remark::NotAccepted, class.accepted.message.clone()))
    };
    let ready = ready(class, usage, underway.as_deref());
    let can_advance = stalled.is_none() && class.suspended.is_none();
    let reconciling = if can_advance { underway.map(|text| (Remark::Applying, text)) } else { None };

    let condition = |cause: Option<(Remark, String)>| match cause {
        Some((reason, message)) => Assessment { status: Some(true), reason: reason.to_string(), message },
        None => Assessment { status: Some(false), reason: ready.reason.clone(), message: String::new() },
    };
    Health { reconciling: condition(reconciling), stalled: condition(stalled), ready }
}

fn ready(class: &ClassNow<'_>, usage: &ClassNamespaces<'_>, underway: Option<&str>) -> Assessment {
    let total = usage.namespaces.len();
    let failing = usage.failing;

    let (status, reason, message) = if let Some(suspended) = class.suspended {
        let message = format!(
            "NamespaceClass {suspended} has the annotation nsclass.io/suspend, so nothing is written in the namespaces of this \
             class; to go on, run nsclass resume {suspended}"
        );
        (Some(false), Remark::Suspended, message)
    } else if class.accepted.status != Some(true) {
        (Some(false), Remark::NotAccepted, "some items are not applied: see the condition Accepted".to_owned())
    } else if !failing.is_empty() {
        let named =
            first_few(failing.iter().map(|summary| format!("{} ({})", summary.namespace, summary.reason)), ", ");
        let cause = usage.unwritten.map(|cause| format!("; {cause}")).unwrap_or_default();
        let message = format!("{} of {total} namespaces are not ready: {named}{cause}", failing.len());
        (Some(false), Remark::NamespacesFailing, message)
    } else if let Wait::Halted(halted_by) = &class.rollout.1 {
        let message = if halted_by.is_empty() {
            "the rollout is halted, because no canary could try the edit".to_owned()
        } else {
            format!("the rollout is halted by namespaces that have failed: {}", first_few(halted_by, ", "))
        };
        (Some(false), Remark::RolloutHalted, message)
    } else if let Some(underway) = underway {
        (None, Remark::Applying, underway.to_owned())
    } else {
        let message = match total {
            0 if usage.left > 0 => "no namespace in the scope uses this class".to_owned(),
            0 => "no namespace uses this class".to_owned(),
            1 => "the one namespace with this class is ready".to_owned(),
            n => format!("all {n} namespaces with this class are ready"),
        };
        (Some(true), Remark::NamespacesReady, message)
    };

    Assessment { status, reason: reason.to_string(), message: message + &left_scope_note(usage.left) }
}
