//! What the classes, as they are now, say about the objects and fields that a binding records.

use std::collections::BTreeMap;

use super::catalog::Catalog;
use super::version::{Target, on_delete};
use crate::api::{Host, OnDelete};
use crate::class::copy::Source;
use crate::class::rank::Rank;
use crate::class::variables::Variables;
use crate::config::Settings;
use crate::identity::ObjectIdentity;
use crate::plan::record::field::FieldRecord;
use crate::plan::record::lifecycle::Lifecycle;
use crate::plan::record::object::ObjectRecord;
use crate::plan::{ClassState, Desired, Situation};

/// Finds what must not be deleted now: the source of a copy, and what its item or its class orphans. A rollout does not delay this.
/// The pass records `Orphan` for these, and `plan/record/rules.rs` then releases them (class.md C51).
pub(super) fn spare(situation: &mut Situation, catalog: &dyn Catalog, settings: &Settings, target: Target<'_>) {
    let Situation { observed, spared, spared_fields, .. } = situation;
    let (Some(status), Some(bound)) = (observed.status(), target.bound()) else { return };
    let rendering = match &observed.requested {
        Some((_, ClassState::Accepted(_, rendering))) => Some(rendering),
        _ => None,
    };
    let orphans = |class: &str| catalog.get(class).is_some_and(|class| on_delete(&class) == OnDelete::Orphan);
    let (mut classes, none) = (BTreeMap::new(), BTreeMap::new());
    let recorded_class_orphans = |record: &Lifecycle| record.retention.class().is_some_and(orphans);
    let mut is_orphaned = |object: &ObjectIdentity, record: &Lifecycle| {
        let name = record.removal.class().unwrap_or(bound);
        let compose = || catalog.composed(&*catalog.get(name)?, &settings.guarded).compiled.ok();
        let class = classes.entry(name.to_owned()).or_insert_with(compose);
        let variables = target
            .recorded(name)
            .unwrap_or_else(|| Variables::live(target.name, target.uid, target.labels, &none, name));
        let item = class.as_ref().and_then(|class| class.item_for(object, &variables, &settings.guarded));
        let class_of_item = match item.map(|item| (item.on_delete(), item.included_class())) {
            Some((Some(annotation), _)) => return annotation == OnDelete::Orphan,
            Some((None, Some(included))) => Some(included),
            Some((None, None)) if observed.requested.as_ref().is_none_or(|(class, _)| class != name) => Some(name),
            _ => None,
        };
        class_of_item.is_some_and(orphans) || recorded_class_orphans(record)
    };
    let is_source = |object: &ObjectIdentity| {
        let source =
            || Source { kind: object.kind.clone(), namespace: target.name.to_owned(), name: object.name.clone() };
        object.group.is_empty() && !catalog.that_copy(&source()).is_empty()
    };
    let desired = rendering.map_or(&[][..], |rendering| &rendering.desired);
    for entry in status.inventory.iter().filter(|entry| !desired.iter().any(|it| entry.is(&it.identity))) {
        let ObjectRecord { identity, lifecycle, .. } = ObjectRecord::read(entry);
        if is_orphaned(&identity, &lifecycle) || is_source(&identity) {
            spared.insert(identity);
        }
    }
    for field in status.fields.iter().map(|entry| FieldRecord::read(entry, target.name)) {
        let stays = match field.id.kind {
            Host::Namespace => recorded_class_orphans(&field.lifecycle),
            Host::ServiceAccount => is_orphaned(&field.host, &field.lifecycle),
        };
        spared_fields.extend(stays.then_some(field.id));
    }
}

/// Finds the role bindings whose role changes only because a guarded key did (class.md C50). `as_recorded` renders the same
/// revision with the previous values.
pub(super) fn regrant(situation: &mut Situation, as_recorded: impl FnOnce() -> Vec<Desired>) {
    let Situation { observed, regranted, .. } = situation;
    let (Some((_, ClassState::Accepted(facts, rendering))), Some(status)) = (&observed.requested, observed.status())
    else {
        return;
    };
    if status.values == rendering.values {
        return;
    }
    for before in as_recorded().into_iter().filter(|it| it.rank() == Rank::Grant) {
        let entry = status.inventory.iter().find(|entry| entry.is(&before.identity));
        let is_unedited =
            status.revision == facts.revision || entry.is_some_and(|it| it.rendered_hash() == Some(&before.hash));
        let now = rendering.desired.iter().find(|now| now.identity == before.identity);
        if is_unedited && now.is_some_and(|now| now.manifest["roleRef"] != before.manifest["roleRef"]) {
            regranted.insert(before.identity);
        }
    }
}
