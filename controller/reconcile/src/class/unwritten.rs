//! What a class says about bindings and revisions that cannot be written (class.md C130).

use std::collections::BTreeMap;

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube::core::DynamicObject;
use nsclass_shared::api::{Assessment, ClassStatus, conditions::READY, get_condition, set_condition};

use super::status::NamespaceSummary;
use crate::object::Refusal;

/// How the sentences about a refused write begin. The status has no field for it, so [`refused_write`] looks for these.
const ABOUT_BINDING: &str = "the NamespaceClassBinding of ";
const ABOUT_REVISION: &str = "a NamespaceClassRevision of this class cannot be written";

/// What a class of this generation says about a binding or a revision that cannot be written.
pub fn refused_write(status: &ClassStatus, generation: Option<i64>) -> Option<&str> {
    let ready = get_condition(&status.conditions, READY).filter(|ready| ready.observed_generation == generation)?;
    let start = ready.message.find(ABOUT_REVISION).or_else(|| ready.message.find(ABOUT_BINDING))?;
    Some(&ready.message[start..])
}

/// Makes the namespaces fail whose binding cannot be written, whatever their stored binding says. Returns a sentence
/// with the cause in the first one.
pub(super) fn mark_as_failing(
    namespaces: &mut [NamespaceSummary],
    unwritten: &BTreeMap<String, Refusal>,
) -> Option<String> {
    let mut cause = None;
    for summary in namespaces.iter_mut().filter(|summary| !summary.has_left_scope()) {
        let name = &summary.namespace;
        let Some(Refusal { reason, message }) = unwritten.get(name) else { continue };
        summary.ready = Some(false);
        summary.reason = reason.to_string();
        cause.get_or_insert_with(|| format!("{ABOUT_BINDING}{name} cannot be written: {message}"));
    }
    cause
}

/// The conditions of a class whose revision cannot be stored, unless the class says that already. The rest of its status
/// must stay as it is, because a status may name only stored revisions.
pub fn without_stored_revision(class: &DynamicObject, refusal: &Refusal, now: Timestamp) -> Option<Vec<Condition>> {
    let mut conditions = ClassStatus::of(class).unwrap_or_default().conditions;
    let reason = refusal.reason.to_string();
    let generation = class.metadata.generation;
    let stored = get_condition(&conditions, READY);
    if stored.is_some_and(|ready| ready.reason == reason && ready.observed_generation == generation) {
        return None;
    }
    let message = format!("{ABOUT_REVISION}, so its rollout and its status wait: {}", refusal.message);
    set_condition(&mut conditions, READY, &Assessment { status: Some(false), reason, message }, generation, now);
    Some(conditions)
}
