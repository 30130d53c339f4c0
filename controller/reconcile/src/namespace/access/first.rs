//! What the first grants of a namespace wait for (class.md C50, rule 6).

use nsclass_shared::{
    api::{FieldId, Host},
    class::check::value_rules::is_weaker_level,
    identity::{ObjectIdentity, rank::Rank},
    names::{EXCEPT_ANNOTATION, POD_SECURITY_LABEL},
    reason::Reason,
    text::first_few,
};

use crate::{
    namespace::{
        input::{
            observed::{Rendering, Waiting},
            situation::Situation,
        },
        record::Records,
    },
    object::Failure,
};

/// What must happen before a namespace without grants gets any, in words that follow "until". `failures` are those of
/// this pass, after it has written the guardrails and the labels.
pub(crate) fn awaited(
    situation: &Situation,
    class: &Rendering,
    records: &Records,
    failures: &[Failure],
) -> Option<String> {
    if !situation.keys.bad_values.is_empty() {
        return Some("all inputs are valid".to_owned());
    }

    let objects = absent_guardrails(class, records, failures);
    // In a claimed namespace, exceptions have no effect.
    let may_except = situation.keys.home.is_none() && !objects.is_empty();
    let or_exception =
        if may_except { format!(", or {EXCEPT_ANNOTATION} makes that an exception") } else { String::new() };

    let label = lacks_pod_security(situation, class, records).then(|| format!("the label {POD_SECURITY_LABEL}"));
    let absent = first_few(objects.into_iter().chain(label), ", ");
    (!absent.is_empty()).then(|| format!("the namespace has {absent}{or_exception}"))
}

/// The guardrails of the class that the namespace does not have, as a message names them.
fn absent_guardrails(class: &Rendering, records: &Records, failures: &[Failure]) -> Vec<String> {
    // A guardrail of others, or one that admission has changed, exists too. Otherwise moving in would stall.
    let exists = |object: &ObjectIdentity| {
        let is_other = |failure: &Failure| matches!(failure.reason, Reason::NotOwned | Reason::AdmissionChanged);
        records.object(object).is_some_and(|record| record.state.uid().is_some())
            || failures.iter().any(|failure| failure.object.as_ref() == Some(object) && is_other(failure))
    };
    let refused = class.desired.iter().filter(|object| object.rank() == Rank::Restriction && !exists(&object.identity));

    let is_absent = |item: &&Waiting| {
        if class.unserved.contains(&item.kind) && Rank::resembles_guardrail(&item.kind.kind) {
            return true;
        }
        let is_kept =
            || records.objects.iter().any(|record| item.is_named(&record.identity) && exists(&record.identity));
        Rank::of(&item.kind.group, &item.kind.kind) == Rank::Restriction
            && (item.reason == Reason::KindNotFound || !is_kept())
    };

    let readable = |item: &Waiting| match &item.name {
        Some(name) => ObjectIdentity::new(&item.kind, None, name).readable(),
        None => format!("a {}", item.kind.kind),
    };
    refused
        .map(|object| object.identity.readable())
        .chain(class.waiting.iter().filter(is_absent).map(readable))
        .collect()
}

/// Whether the class has a Pod Security level, and the namespace has none or a weaker one.
fn lacks_pod_security(situation: &Situation, class: &Rendering, records: &Records) -> bool {
    let label = FieldId::new(Host::Namespace, "labels", POD_SECURITY_LABEL);
    let wanted = class.namespace_metadata.labels.get(POD_SECURITY_LABEL);
    let is_lacking = match &situation.keys.pod_security {
        Some(level) => wanted.is_some_and(|wanted| is_weaker_level(level, wanted)),
        None => wanted.is_some() || class.lacks_key(Some(&label)),
    };
    let is_written = records.fields.iter().any(|field| field.id == label && !field.must_be_set && !field.is_pending);
    is_lacking && !is_written
}
