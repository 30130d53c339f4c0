//! The targets whose commits `nsclass.io/suspend` has stopped (folders.md F54).
//!
//! Such a target has no worker and no watches, like one that has left the scope. But it is still evaluated, so no other
//! target takes its folder over.

use std::{collections::BTreeMap, sync::Arc};

use kube::ResourceExt;
use nsclass_shared::{
    api::GitTarget, names::SUSPEND_ANNOTATION, reason::Remark, scope::Snapshot, suspension::is_suspended,
    text::with_remedy,
};

use crate::spec::{
    status::{self, Conditions},
    world::Name,
};

/// The suspended targets, by name.
pub(super) struct Suspended(BTreeMap<Name, Suspension>);

struct Suspension {
    provider: Name,
    message: String,
}

impl Suspended {
    pub(super) fn of(targets: &[Arc<GitTarget>], scope: &Snapshot) -> Self {
        let mut all = BTreeMap::new();
        for target in targets {
            let namespace = target.namespace().unwrap_or_default();
            let name = target.name_any();
            let mut commands = Vec::new();
            if scope.namespace(&namespace).is_some_and(|namespace| is_suspended(namespace.annotations())) {
                commands.push(format!("nsclass resume --namespace {namespace}"));
            }
            if is_suspended(target.annotations()) {
                commands.push(format!("kubectl annotate gittarget {name} -n {namespace} {SUSPEND_ANNOTATION}-"));
            }
            if commands.is_empty() {
                continue;
            }
            let cause = format!("GitTarget {namespace}/{name} is suspended, so nothing is watched or committed");
            let remedy = format!("undo the live edits that must not reach Git, and then run {}", commands.join(" && "));
            let provider = Name { namespace: namespace.clone(), name: target.spec.provider_ref.name.clone() };
            all.insert(Name { namespace, name }, Suspension { provider, message: with_remedy(&cause, &remedy) });
        }
        Self(all)
    }

    pub(super) fn contains(&self, target: &Name) -> bool {
        self.0.contains_key(target)
    }

    /// Makes the conditions of a target, or of one of its rules, say that the target is suspended, if it is.
    pub(super) fn report(&self, target: &Name, conditions: &mut Conditions) {
        let Some(suspension) = self.0.get(target) else { return };
        for (kind, stopped) in status::stopped(Remark::Suspended, &suspension.message) {
            if let Some((_, assessment)) = conditions.iter_mut().find(|(other, _)| *other == kind) {
                *assessment = stopped;
            }
        }
    }

    /// Marks a provider as suspended if all of its targets are, because nothing reads its repository then.
    ///
    /// `target_count` is the number of targets that use the provider. The conditions get the message of the first
    /// suspended target, since resuming one target is enough.
    pub(super) fn report_for_provider(&self, provider: &Name, target_count: usize, conditions: &mut Conditions) {
        let mut suspended_targets = Vec::new();
        for (target, suspension) in &self.0 {
            if suspension.provider == *provider {
                suspended_targets.push(target);
            }
        }
        let are_all_suspended = suspended_targets.len() >= target_count;
        if are_all_suspended && let Some(first) = suspended_targets.first() {
            self.report(first, conditions);
        }
    }
}
