//! What a binding says about a removal that waits for its turn: the condition `RemovalsWaiting`, and
//! `status.waitsUntil`.

use jiff::Timestamp;
use nsclass_shared::{
    api::{BindingStatus, NamespaceClassBinding, conditions, get_condition},
    reason::Remark,
    text::{first_few, with_remedy},
};

use super::set;
use crate::{
    inventory::{field::FieldRecord, lifecycle::Lifecycle},
    namespace::record::Records,
};

/// Comes before the time in the message. A stored binding without `status.waitsUntil` has the time only there.
const UNTIL: &str = "; the removal waits until ";

/// Writes into the status what waits for removal, and that it waits until `turn`. Without a `turn`, clears both.
pub(super) fn note(binding: &mut NamespaceClassBinding, records: &Records, turn: Option<Timestamp>, now: Timestamp) {
    // The time in the message must have no fraction, because `announced_turn` reads it only up to the first dot.
    let in_whole_seconds = |time: Timestamp| Timestamp::from_second(time.as_second()).ok();
    let Some(turn) = turn.and_then(in_whole_seconds) else {
        return clear(binding.status.get_or_insert_default());
    };
    let class = binding.losing_class().to_owned();
    let status = binding.status.get_or_insert_default();

    // `objects_go` is set while everything waits, because the namespace lost its class label or the class was deleted.
    let everything_waits = status.objects_go.is_some();
    // When a single object or field has to wait, its removal records the class whose pace delays it.
    let is_delayed_by_pace = |lifecycle: &Lifecycle| lifecycle.removal.class().is_some();
    let waits = |lifecycle: &Lifecycle| everything_waits || is_delayed_by_pace(lifecycle);
    let objects = records.objects.iter().filter(|object| waits(&object.lifecycle));
    let fields = records.fields.iter().filter(|field| waits(&field.lifecycle)).map(FieldRecord::readable);
    let what = first_few(objects.map(|object| object.identity.readable()).chain(fields).collect::<Vec<_>>(), ", ");

    let cause = format!("NamespaceClass {class} gave the namespace {what}{UNTIL}{turn}");
    let remedy = format!(
        "nothing to do if this is intended; run nsclass allow-removals {class} --for 1h to speed it up; \
         the removal stops if the class of the namespace gives these again"
    );
    let reason = Remark::RemovalsPaced.as_str();
    let message = with_remedy(&cause, &remedy);
    set(status, conditions::REMOVALS_WAITING, Some(true), reason, message, now);
    status.waits_until = Some(turn);
}

pub(super) fn clear(status: &mut BindingStatus) {
    status.conditions.retain(|condition| condition.type_ != conditions::REMOVALS_WAITING);
    status.waits_until = None;
}

/// The time that a binding has announced.
pub(crate) fn announced_turn(binding: &NamespaceClassBinding) -> Option<Timestamp> {
    let status = binding.status.as_ref()?;
    let waiting = get_condition(&status.conditions, conditions::REMOVALS_WAITING)?;
    // A stored binding can lack the field, or have the time of an earlier removal in it.
    let stored = status.waits_until.filter(|turn| *turn >= waiting.last_transition_time.0);
    stored.or_else(|| turn_in_message(&waiting.message))
}

/// Reads the time from a message such as `...; the removal waits until 2027-01-01T12:00:00Z. Remedy: ...`.
fn turn_in_message(message: &str) -> Option<Timestamp> {
    let (_, time_and_remedy) = message.rsplit_once(UNTIL)?;
    let rest_of_sentence = time_and_remedy.split('.').next()?;
    rest_of_sentence.parse().ok()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn turn(waits_until: &Value, message: &str) -> Option<String> {
        let waiting = json!({
            "type": "RemovalsWaiting", "status": "True", "reason": "RemovalsPaced", "message": message,
            "lastTransitionTime": "2027-01-01T10:00:00Z",
        });
        let status = json!({ "waitsUntil": waits_until, "conditions": [waiting] });
        let binding = json!({ "metadata": {}, "spec": { "namespaceName": "pay" }, "status": status });
        announced_turn(&serde_json::from_value(binding).unwrap()).map(|turn| turn.to_string())
    }

    #[test]
    fn c47_the_turn_is_read_from_its_field_and_only_without_a_current_one_from_the_message() {
        let eleven = "2027-01-01T11:00:00Z";
        let noon = "2027-01-01T12:00:00Z";
        let message =
            format!("NamespaceClass std gave the namespace Role a; the removal waits until {noon}. Remedy: wait.");
        assert_eq!(turn(&json!(eleven), "any other words").as_deref(), Some(eleven));
        assert_eq!(turn(&json!(eleven), &message).as_deref(), Some(eleven));
        assert_eq!(turn(&Value::Null, &message).as_deref(), Some(noon));
        assert_eq!(turn(&json!("2026-01-01T00:00:00Z"), &message).as_deref(), Some(noon));
    }
}
