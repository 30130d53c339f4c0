//! What the classes, as they are now, say about the objects and fields that a binding records.
//!
//! Each check adds its result to the [`Situation`], the input of a reconcile.
//!
//! - An object is *spared* if it must stay in the cluster although the namespace no longer gets it from a class.
//! - An object is *elsewhere* if it is in another namespace than the one that has the class.
//! - A claimed namespace inherits keys from its *home*, the namespace that claimed it. A key is *withdrawn* if that
//!   namespace is no longer a home, and has deleted or changed the key.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use super::version::{Target, on_delete};
use crate::{
    api::{Host, InventoryEntry, OnDelete},
    catalog::Catalog,
    class::{CompiledClass, copy::Source, rights::RBAC_GROUP, template::Variable, variables::Variables},
    config::Settings,
    identity::ObjectIdentity,
    names::GUARDED_PREFIX,
    reconcile::namespace::{
        ClassState, Observed, Situation,
        record::{field::FieldRecord, lifecycle::Lifecycle, object::ObjectRecord},
    },
};

/// Finds what must not be deleted now: the source of a copy, and what its item or its class orphans. A rollout does not
/// delay this. The pass records `Orphan` for these, and `plan/record/rules.rs` then releases them (class.md C51).
///
/// It also finds the objects whose element has left its list.
pub(super) fn spare(situation: &mut Situation, catalog: &dyn Catalog, settings: &Settings, target: Target<'_>) {
    let Situation { observed, spared, spared_fields, left_their_list, .. } = situation;
    let (Some(status), Some(bound)) = (observed.status(), target.bound()) else { return };
    let desired = match &observed.requested {
        Some((_, ClassState::Accepted(_, rendering))) => &rendering.desired[..],
        _ => &[],
    };
    let mut check = OrphanCheck {
        catalog,
        settings,
        target,
        observed,
        bound_class: bound,
        composed_classes: BTreeMap::new(),
        left_their_list,
    };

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

    for field in status.fields.iter().map(|entry| FieldRecord::read(entry, target.name)) {
        let is_orphaned = match field.id.kind {
            Host::Namespace => check.recorded_class_orphans(&field.lifecycle),
            Host::ServiceAccount => check.visit(&field.host, &field.lifecycle),
        };
        if is_orphaned {
            spared_fields.insert(field.id);
        }
    }
}

/// Finds the items of recorded objects, to see whether the objects are orphaned.
struct OrphanCheck<'a> {
    catalog: &'a dyn Catalog,
    settings: &'a Settings,
    target: Target<'a>,
    observed: &'a Observed,
    bound_class: &'a str,
    /// Each class is composed once. `None` if it is absent or cannot be read.
    composed_classes: BTreeMap<String, Option<Arc<CompiledClass<'static>>>>,
    left_their_list: &'a mut BTreeSet<ObjectIdentity>,
}

impl OrphanCheck<'_> {
    /// Returns whether its item or its class orphans the object. Also notes the object in `left_their_list`, if its
    /// item has a list and the namespace is not switching classes.
    fn visit(&mut self, object: &ObjectIdentity, record: &Lifecycle) -> bool {
        let Self { catalog, settings, target, observed, bound_class, .. } = *self;
        let class_name = record.removal.class().unwrap_or(bound_class);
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
        self.catalog.get(name).is_some_and(|class| on_delete(&class) == OnDelete::Orphan)
    }
}

/// Whether some class copies this object.
fn is_source(catalog: &dyn Catalog, object: &ObjectIdentity) -> bool {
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

/// Finds the recorded objects in other namespaces that the policy no longer permits there (class.md C26).
pub(super) fn check_permits(situation: &mut Situation, settings: &Settings) {
    let inventory = situation.observed.status().into_iter().flat_map(|status| &status.inventory);
    let unpermitted =
        inventory.filter(|entry| entry.is_elsewhere() && !settings.policy.permits(&entry.gvk(), &entry.namespace));
    situation.unpermitted = unpermitted.map(InventoryEntry::identity).collect();
}

/// Finds what the lists of objects in other namespaces have lost, and the items that should give such an object and
/// cannot.
pub(super) fn note_elsewhere(
    situation: &mut Situation,
    class: &CompiledClass<'_>,
    settings: &Settings,
    target: Target<'_>,
    today: &Variables<'_>,
) {
    let has_objects_elsewhere =
        situation.observed.status().is_some_and(|status| status.inventory.iter().any(InventoryEntry::is_elsewhere));
    if !has_objects_elsewhere {
        return;
    }

    let Some(recorded) = target.bound().and_then(|bound| target.recorded(bound)) else { return };
    situation.lists_elsewhere = class.lists_elsewhere(today, &recorded, &settings.guarded);

    let Some((_, ClassState::Accepted(_, rendering))) = &situation.observed.requested else { return };
    for item in class.items().iter().filter(|item| item.is_plain_elsewhere(target.name)) {
        let failed = rendering.waiting.iter().filter(|failed| failed.kind == item.gvk().group_kind());
        let objects = failed.filter_map(|failed| {
            Some(ObjectIdentity::new(&failed.kind, item.target().as_deref(), failed.name.as_ref()?))
        });
        situation
            .unrendered_elsewhere
            .extend(objects.filter(|object| class.item_for(object, today, &settings.guarded).is_some()));
    }
}

/// Finds the grants that depend on a key which a former home has `withdrawn`, and names that home where such a key is a
/// bad value (class.md C112). An emptied key gives nothing.
pub(super) fn note_withdrawn_keys(
    situation: &mut Situation,
    class: &CompiledClass<'_>,
    settings: &Settings,
    withdrawn: &BTreeSet<&str>,
    today: &Variables<'_>,
) {
    let Situation { observed, bad_values, of_former_home, home: Some(home), .. } = situation else { return };
    for bad in bad_values.iter_mut().filter(|bad| withdrawn.contains(&*format!("{GUARDED_PREFIX}{}", bad.name))) {
        bad.problem = format!("{}, because the former home {home} has deleted or changed it", bad.problem);
        bad.remedy = format!("give it the value that {home} has, or make {home} a home again");
    }

    if withdrawn.is_empty() {
        return;
    }
    let Some((_, ClassState::Accepted(_, rendering))) = &observed.requested else { return };
    let recorded_objects =
        observed.status().into_iter().flat_map(|status| &status.inventory).map(InventoryEntry::identity);
    let desired_objects = rendering.desired.iter().map(|object| object.identity.clone());
    let grants = recorded_objects.chain(desired_objects).filter(|identity| identity.group == RBAC_GROUP);

    for grant in grants {
        let Some(item) = class.item_for(&grant, today, &settings.guarded) else { continue };
        let is_emptied = |key: &str| {
            item.variables_read().any(|variable| variable.key() == Some(key) && today.get(variable) == Some(""))
        };
        let mut keys_read = item.variables_read().filter_map(Variable::key);
        if let Some(key) = keys_read.find(|key| withdrawn.contains(key) && !is_emptied(key)) {
            of_former_home.insert(grant, key.to_owned());
        }
    }
}

/// Compares the guarded keys that the binding has recorded with those of today. No grant waits for its turn after one
/// has changed, because nothing can tell any more whether it was built from that key (class.md C47).
pub(super) fn compare_keys(situation: &mut Situation, settings: &Settings, today: &Variables<'_>) {
    let Situation { observed, unchanged_keys, has_changed_keys, .. } = situation;
    let Some(status) = observed.status() else { return };
    let rendered_values = match &observed.requested {
        Some((_, ClassState::Accepted(_, rendering))) => Some(&rendering.values),
        _ => None,
    };

    for (key, value) in &status.values {
        let is_current = rendered_values.is_some_and(|values| values.get(key) == Some(value));
        if is_current {
            continue;
        }
        let Ok(variable) = Variable::parse(key) else { continue };
        if variable == Variable::ClassName || !settings.guarded.trusts(&variable) {
            continue;
        }

        if today.get(&variable) == Some(value) {
            unchanged_keys.insert(key.clone(), value.clone());
        } else {
            *has_changed_keys = true;
        }
    }
}
