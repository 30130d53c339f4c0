//! What the classes, as they are now, say about the recorded objects and fields that the namespace no longer gets.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use super::managed::Managed;
use crate::{
    api::{FieldId, Host, OnDelete},
    catalog::Catalog,
    class::{CompiledClass, copy::Source, variables::Variables},
    identity::ObjectIdentity,
    reconcile::namespace::{
        input::version::on_delete,
        record::{field::FieldRecord, lifecycle::Lifecycle, object::ObjectRecord},
    },
};

#[derive(Default)]
pub(crate) struct Leftovers {
    /// What must not be deleted now: the source of a copy, and what its item or its class orphans. A rollout does not
    /// delay this. The pass records `Orphan` for these, and `record/rules.rs` then releases them (class.md C51).
    pub(crate) spared: BTreeSet<ObjectIdentity>,
    pub(crate) spared_fields: BTreeSet<FieldId>,
    pub(crate) left_their_list: BTreeSet<ObjectIdentity>,
}

impl Leftovers {
    pub(crate) fn of(managed: Managed<'_>) -> Self {
        let Managed { catalog, observed, target, .. } = managed;
        let (Some(status), Some(bound_class)) = (observed.status(), target.bound()) else { return Self::default() };
        let desired = observed.rendering().map_or(&[][..], |rendering| &rendering.desired);
        let mut check =
            OrphanCheck { managed, bound_class, composed_classes: BTreeMap::new(), left_their_list: BTreeSet::new() };

        let mut spared = BTreeSet::new();
        for entry in &status.inventory {
            if desired.iter().any(|object| entry.is(&object.identity)) {
                continue;
            }
            let ObjectRecord { identity, lifecycle, .. } = ObjectRecord::read(entry);
            let is_orphaned = check.visit(&identity, &lifecycle);
            if is_orphaned || is_source(catalog, &identity) {
                spared.insert(identity);
            }
        }

        let mut spared_fields = BTreeSet::new();
        for field in status.fields.iter().map(|entry| FieldRecord::read(entry, target.name)) {
            let is_orphaned = match field.id.kind {
                Host::Namespace => check.recorded_class_orphans(&field.lifecycle),
                Host::ServiceAccount => check.visit(&field.host, &field.lifecycle),
            };
            if is_orphaned {
                spared_fields.insert(field.id);
            }
        }
        Self { spared, spared_fields, left_their_list: check.left_their_list }
    }
}

/// Finds the items of recorded objects, to see whether the objects are orphaned.
struct OrphanCheck<'a> {
    managed: Managed<'a>,
    bound_class: &'a str,
    /// Each class is composed once. `None` if it is absent or cannot be read.
    composed_classes: BTreeMap<String, Option<Arc<CompiledClass<'static>>>>,
    left_their_list: BTreeSet<ObjectIdentity>,
}

impl OrphanCheck<'_> {
    /// Returns whether its item or its class orphans the object. Also notes the object in `left_their_list`, if its
    /// item has a list and the namespace is not switching classes.
    fn visit(&mut self, object: &ObjectIdentity, record: &Lifecycle) -> bool {
        let Managed { catalog, settings, target, observed, .. } = self.managed;
        let class_name = record.removal.class().unwrap_or(self.bound_class);
        let compose = || catalog.composed(&*catalog.get(class_name)?, &settings.guarded).compiled.ok();
        let class = self.composed_classes.entry(class_name.to_owned()).or_insert_with(compose).clone();

        let no_annotations = BTreeMap::new();
        let variables = target
            .recorded(class_name)
            .unwrap_or_else(|| Variables::live(target.name, target.uid, target.labels, &no_annotations, class_name));
        let item = class.as_ref().and_then(|class| class.item_for(object, &variables, &settings.guarded));
        let Some(item) = item else { return self.recorded_class_orphans(record) };

        if !item.list().is_none() && !observed.is_switching() {
            self.left_their_list.insert(object.clone());
        }

        if let Some(annotation) = item.on_delete() {
            return annotation == OnDelete::Orphan;
        }
        let is_requested = observed.requested.as_ref().is_some_and(|(requested, _)| requested == class_name);
        let class_of_item_orphans = match item.included_class() {
            Some(included_class) => self.class_orphans(included_class),
            None => !is_requested && self.class_orphans(class_name),
        };
        class_of_item_orphans || self.recorded_class_orphans(record)
    }

    fn recorded_class_orphans(&self, record: &Lifecycle) -> bool {
        record.retention.class().is_some_and(|class| self.class_orphans(class))
    }

    fn class_orphans(&self, name: &str) -> bool {
        self.managed.catalog.get(name).is_some_and(|class| on_delete(&class) == OnDelete::Orphan)
    }
}

/// Whether some class copies this object.
pub(super) fn is_source(catalog: &dyn Catalog, object: &ObjectIdentity) -> bool {
    if !object.group.is_empty() {
        return false;
    }
    let source = Source {
        kind: object.kind.clone(),
        namespace: object.namespace.clone().unwrap_or_default(),
        name: object.name.clone(),
    };
    !catalog.that_copy(&source).is_empty()
}
