//! What the classes, as they are now, say about the recorded objects and fields that the namespace no longer gets.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use nsclass_shared::{
    api::{FieldId, Host, OnDelete},
    class::parse::{CompiledClass, CompiledItem, copy::Source, variables::Variables},
    identity::{ObjectIdentity, rank::Rank},
};

use super::managed::Managed;
use crate::{
    catalog::Catalog,
    inventory::{field::FieldRecord, lifecycle::Lifecycle, object::ObjectRecord},
    namespace::input::version::on_delete,
};

#[derive(Default)]
pub(crate) struct Leftovers {
    /// What must not be deleted now: the source of a copy, and what its item or its class orphans. A rollout does not
    /// delay this. The pass records `Orphan` for these, and `record/rules.rs` then releases them (class.md C51).
    pub(crate) spared: BTreeSet<ObjectIdentity>,
    pub(crate) spared_fields: BTreeSet<FieldId>,
    pub(crate) left_their_list: BTreeSet<ObjectIdentity>,
    pub(crate) of_other_source: BTreeSet<ObjectIdentity>,
    pub(crate) deselected_copies: BTreeSet<ObjectIdentity>,
}

impl Leftovers {
    pub(crate) fn of(managed: Managed<'_>) -> Self {
        let Managed { catalog, observed, target, .. } = managed;
        let (Some(status), Some(bound_class)) = (observed.status(), target.bound()) else { return Self::default() };
        let desired = observed.rendering().map_or(&[][..], |rendering| &rendering.desired);
        let mut check =
            OrphanCheck { managed, bound_class, composed_classes: BTreeMap::new(), left_their_list: BTreeSet::new() };

        let mut spared = BTreeSet::new();
        let mut of_other_source = BTreeSet::new();
        let mut deselected_copies = BTreeSet::new();
        for entry in &status.inventory {
            if desired.iter().any(|object| entry.is(&object.identity)) {
                continue;
            }
            let ObjectRecord { identity, lifecycle, .. } = ObjectRecord::read(entry);
            let is_orphaned = check.visit(&identity, &lifecycle);
            let is_source = is_source(catalog, &identity);
            if !is_source && check.has_other_source(&identity) {
                of_other_source.insert(identity.clone());
            }
            if !is_source && check.is_deselected_copy(&identity) {
                deselected_copies.insert(identity.clone());
            }
            if is_orphaned || is_source {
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
        Self { spared, spared_fields, left_their_list: check.left_their_list, of_other_source, deselected_copies }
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
        let Managed { settings, target, observed, .. } = self.managed;
        let class_name = record.removal.class().unwrap_or(self.bound_class);
        let class = self.composed(class_name);

        let no_annotations = BTreeMap::new();
        let variables = target
            .recorded(class_name)
            .unwrap_or_else(|| Variables::live(target.name, target.uid, target.labels, &no_annotations, class_name));
        let item = class.as_ref().and_then(|class| class.item_for(object, &variables, &settings.guarded));
        let classes_have_a_say = match Rank::of(&object.group, &object.kind) {
            Rank::Grant => observed.may_orphan_grants(),
            _ => !self.is_deselected_copy(object),
        };
        let Some(item) = item else { return classes_have_a_say && self.recorded_class_orphans(record) };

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
        classes_have_a_say && (class_of_item_orphans || self.recorded_class_orphans(record))
    }

    /// Whether it is a copy in a namespace that a selector has let go. The revision that the namespace has says so,
    /// because the same edit can drop the item.
    fn is_deselected_copy(&self, object: &ObjectIdentity) -> bool {
        let Managed { settings, target, observed, class, .. } = self.managed;
        let (Some(class), true) = (class, observed.is_deselected()) else { return false };
        let item =
            target.recorded(class.name()).and_then(|recorded| class.item_for(object, &recorded, &settings.guarded));
        item.is_some_and(|item| item.source().is_some())
    }

    /// Whether it is a copy, and the keys or the class label of the namespace now select another source for it. Within one
    /// class, both sources are read from the same revision, so that a typo in an edit changes nothing.
    fn has_other_source(&mut self, object: &ObjectIdentity) -> bool {
        let Managed { settings, lookups, target, observed, class, .. } = self.managed;
        let Some(class) = class.filter(|_| observed.rendering().is_some()) else { return false };
        let source = |class: &CompiledClass<'_>, variables: Variables<'_>| {
            class.item_for(object, &variables, &settings.guarded).and_then(CompiledItem::source)
        };
        let Some(new_source) = source(class, target.variables(lookups, class.name())) else { return false };

        let former_class = if class.name() == self.bound_class { None } else { self.composed(self.bound_class) };
        let old_class = former_class.as_deref().unwrap_or(class);
        let old_source = target.recorded(old_class.name()).and_then(|recorded| source(old_class, recorded));
        // Another revision can read keys that the binding has never recorded.
        let is_same_revision = || {
            let due = observed.requested.as_ref().and_then(|(_, state)| state.facts()?.revision);
            observed.status().is_some_and(|status| status.revision == due)
        };
        old_source.is_some_and(|old_source| old_source != new_source) && (former_class.is_some() || is_same_revision())
    }

    fn composed(&mut self, name: &str) -> Option<Arc<CompiledClass<'static>>> {
        let Managed { catalog, settings, .. } = self.managed;
        let compose = || catalog.composed(&*catalog.get(name)?, &settings.guarded).compiled.ok();
        self.composed_classes.entry(name.to_owned()).or_insert_with(compose).clone()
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
