//! Records the overrides that the objects of a namespace have (class.md C157).

use nsclass_shared::{
    api::{BindingStatus, Override, Revision},
    class::render::overrides::amounts::amount,
    identity::ObjectIdentity,
};

use crate::namespace::input::{intent::Intent, situation::Situation};

/// The overrides after a pass. `status` has its inventory, and the overrides before it. An object that has not got
/// today's manifest keeps those that it had.
pub(super) fn record(status: &BindingStatus, situation: &Situation, intent: &Intent) -> Vec<Override> {
    let rendering = intent.rendering();
    if status.overrides.is_empty() && rendering.is_none_or(|rendering| rendering.overridden.is_empty()) {
        return Vec::new();
    }

    let mut all = Vec::new();
    for entry in status.inventory.iter().filter(|entry| entry.group.is_empty() && !entry.elsewhere) {
        let object = entry.identity();
        let stored: Vec<&Override> = status.overrides.iter().filter(|it| it.is_for(&entry.kind, &entry.name)).collect();
        let desired = rendering.and_then(|rendering| rendering.desired.iter().find(|it| it.identity == object));
        let overridden = rendering.and_then(|rendering| rendering.overridden.get(&object));

        if desired.is_some_and(|desired| entry.rendered_hash() == Some(&desired.hash)) {
            let with_canary =
                |new: &Override| Override { left_out: left_out(new, &stored, &object, situation), ..new.clone() };
            all.extend(overridden.iter().flat_map(|it| it.result.iter().flatten()).map(with_canary));
        } else if overridden.is_none_or(|it| entry.rendered_hash() != Some(&it.of_class.hash)) {
            all.extend(stored.into_iter().cloned());
        }
    }
    all
}

/// In a canary: the last revision that has edited the amount, and that it has therefore not tried (class.md C131).
fn left_out(new: &Override, stored: &[&Override], object: &ObjectIdentity, situation: &Situation) -> Option<Revision> {
    let due = situation.edit.of_canary?;
    if let Some(old) = stored.iter().find(|old| old.amount == new.amount) {
        return if old.class_value == new.class_value { old.left_out } else { Some(due) };
    }
    let is_arriving = situation.observed.status()?.revision.is_some_and(|had| had != due);
    let before = situation.edit.previous_manifest(object).and_then(|previous| amount(previous, &new.amount));
    (is_arriving && before != new.class_value).then_some(due)
}
