//! The own revision of a namespace (class.md C02, C50).
//!
//! It is used while the requested class cannot be applied, for example because that class is broken. Objects are then
//! repaired to the own revision. Objects that give *access*, such as role bindings and network policies, still follow
//! the guarded keys of the namespace, so that a group that is removed from a key loses its access.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use nsclass_shared::{
    api::NamespaceClassBinding,
    class::{
        parse::{
            CompiledClass, CompiledItem,
            team::{Absence, Team, Teams, team_of},
            template::Variable,
        },
        render::gives_access,
    },
    config::Settings,
    identity::{GroupKind, Gvk, ObjectIdentity, RBAC_GROUP},
    names::TEAM_LABEL,
};

use super::version::{History, Version};
use crate::{
    catalog::{Catalog, ClassFacts},
    live::role_binding::{is_role_binding, names, subjects},
    namespace::input::{
        observed::{ClassState, Rendering},
        target::{Lookups, Target},
    },
    object::Desired,
};

/// The class of a binding, as it was last applied.
pub(super) struct OwnRevision {
    pub(super) class: Arc<CompiledClass<'static>>,
    /// The revision is not stored, and this is the class as it is now.
    is_lost: bool,
}

/// The class of a binding in the revision that was last applied, or else as it is now. `None` if neither can be read.
///
/// # Errors
/// That of `history`.
pub fn last_applied<E>(
    catalog: &dyn Catalog,
    history: &History<'_, E>,
    settings: &Settings,
    binding: &NamespaceClassBinding,
) -> Result<Option<Arc<CompiledClass<'static>>>, E> {
    Ok(OwnRevision::of(catalog, history, settings, binding)?.map(|own| own.class))
}

impl OwnRevision {
    pub(super) fn of<E>(
        catalog: &dyn Catalog,
        history: &History<'_, E>,
        settings: &Settings,
        binding: &NamespaceClassBinding,
    ) -> Result<Option<Self>, E> {
        let name = &binding.spec.class_name;
        let applied_revision = binding.status.as_ref().and_then(|status| status.revision);
        let latest_class = catalog.get(name).map(|class| catalog.composed(&class, &settings.guarded));

        // An included class that is being deleted counts for the revision, but gives no items.
        let has_latest = latest_class.as_ref().is_some_and(|parsed| {
            Some(parsed.revision) == applied_revision && parsed.usable(&settings.guarded).is_ok()
        });
        let stored_class = match applied_revision {
            Some(revision) if !has_latest => history(name, revision)?,
            _ => None,
        };

        let Some(parsed) = stored_class.or(latest_class) else { return Ok(None) };
        Ok(parsed.compiled.ok().map(|class| Self { class, is_lost: Some(parsed.revision) != applied_revision }))
    }

    /// The access that it gives while a switch waits. Today's keys are meant for the new class, so they only take away:
    /// objects get the recorded keys, without the elements that a list has lost. The pass lets role bindings only lose
    /// subjects.
    pub(super) fn access_without_additions(
        &self,
        target: Target<'_>,
        lookups: &Lookups<'_>,
        settings: &Settings,
        latest: Option<&CompiledClass<'_>>,
    ) -> Option<Rendering> {
        let mut rendering = self.access(target, lookups, settings, latest)?;

        let mut labels = BTreeMap::new();
        let mut annotations = BTreeMap::new();
        let mut of_team = BTreeMap::new();
        let recorded = &target.binding?.status.as_ref()?.values;
        for (key, value) in self.class.without_additions(recorded, &target.variables(lookups, "")) {
            match Variable::of_record(&key) {
                Some(Variable::NamespaceLabel(key)) => {
                    labels.insert(key, value);
                }
                Some(Variable::TeamValue(key)) => {
                    of_team.insert(key, value);
                }
                Some(Variable::NamespaceAnnotation(key)) => {
                    annotations.insert(key, value);
                }
                _ => {}
            }
        }

        if !of_team.is_empty() && team_of(&labels).is_none() {
            labels.insert(TEAM_LABEL.to_owned(), "recorded".to_owned());
        }
        let teams = Teams::new(team_of(&labels).map(|name| Team::of_keys(name, of_team)), Absence::default());

        let target = Target { labels: &labels, ..target };
        let lookups = Lookups { annotations: &annotations, teams: &teams, ..*lookups };
        let narrow_rendering = self.access(target, &lookups, settings, latest)?;

        let narrowed = |object: Desired| {
            if is_role_binding(&object.identity) {
                return Some(object);
            }
            let mut candidates = narrow_rendering.desired.iter().chain(narrow_rendering.updated());
            candidates.find(|candidate| candidate.identity == object.identity).cloned()
        };
        rendering.desired = rendering.desired.into_iter().filter_map(narrowed).collect();
        for item in &mut rendering.waiting {
            item.last = item.last.take().and_then(narrowed);
        }
        rendering.values = narrow_rendering.values;
        Some(rendering)
    }

    /// Finds the role bindings in `access` that have a subject which the recorded keys do not name. The lists of subjects
    /// in its values lose their additions, so that the next pass finds the same.
    pub(super) fn find_gaining(
        &self,
        access: &mut Rendering,
        target: Target<'_>,
        lookups: &Lookups<'_>,
        settings: &Settings,
    ) -> BTreeSet<ObjectIdentity> {
        let Some(status) = target.binding.and_then(|binding| binding.status.as_ref()) else { return BTreeSet::new() };
        let narrowed = self.class.without_additions(&status.values, &target.variables(lookups, ""));
        let grants = self.class.items().iter().filter(|item| item.gvk().group == RBAC_GROUP);
        for key in grants.flat_map(CompiledItem::holders).map(ToString::to_string) {
            match narrowed.get(&key) {
                Some(value) => access.values.insert(key, value.clone()),
                None => access.values.remove(&key),
            };
        }

        let recorded = target.as_recorded(&self.class, lookups, settings);
        let gains = |binding: &&Desired| {
            let before = recorded.iter().find(|before| before.identity == binding.identity);
            let is_new = |subject| before.is_none_or(|before| !names(&before.manifest, subject));
            !target.has_applied(binding) && subjects(&binding.manifest).iter().any(is_new)
        };
        access.desired.iter().chain(access.updated()).filter(gains).map(|binding| binding.identity.clone()).collect()
    }

    /// The access that it gives with today's keys. The values are the recorded ones, with today's lists and peers.
    pub(super) fn access(
        &self,
        target: Target<'_>,
        lookups: &Lookups<'_>,
        settings: &Settings,
        latest: Option<&CompiledClass<'_>>,
    ) -> Option<Rendering> {
        let status = target.binding?.status.as_ref()?;
        let version = Version::Whole(ClassFacts::default(), self.class.clone());
        let state = version.state(target, lookups, settings, latest);
        let ClassState::Accepted(_, rendering) = state else { return None };
        let mut rendering = Arc::unwrap_or_clone(rendering);
        rendering
            .desired
            .retain(|desired| gives_access(&desired.identity.group, &desired.identity.kind) || desired.is_elsewhere());

        if self.is_lost {
            // The class may have been edited since. Keep only the items that still render exactly what was applied.
            let mut applied_objects = target.as_recorded(&self.class, lookups, settings);
            applied_objects.retain(|object| target.has_applied(object));
            let was_applied = |select: &dyn Fn(&ObjectIdentity) -> bool| {
                applied_objects.iter().any(|object| select(&object.identity))
            };
            let is_named = |(kind, name): &(GroupKind, String)| {
                was_applied(&|identity| identity.name == *name && kind.is(&identity.group, &identity.kind))
            };

            rendering.desired.retain(|desired| was_applied(&|identity| *identity == desired.identity));
            rendering.waiting.retain(|item| was_applied(&|identity| item.is_named(identity)));
            rendering.revoked.retain(is_named);
            rendering.fallbacks.retain(|object, _| is_named(object));
        }

        let todays_values = std::mem::replace(&mut rendering.values, status.values.clone());
        for key in self.keys_that_access_follows(target.name, settings) {
            match todays_values.get(&key) {
                Some(value) => rendering.values.insert(key, value.clone()),
                None => rendering.values.remove(&key),
            };
        }
        Some(rendering)
    }

    /// The entries of `status.values` that get today's values.
    fn keys_that_access_follows(&self, namespace: &str, settings: &Settings) -> Vec<String> {
        let mut followed_keys: Vec<String> = Vec::new();
        for item in self.class.items() {
            let Gvk { group, kind, .. } = item.gvk();
            if group == RBAC_GROUP {
                followed_keys.extend(item.holders().map(ToString::to_string));
            } else if gives_access(group, kind) || item.is_plain_elsewhere(namespace) {
                let keys = item.content_variables();
                followed_keys.extend(keys.filter(|key| settings.guarded.trusts(key)).map(ToString::to_string));
                followed_keys.extend(item.repeated_lists().map(|(_, list)| list.kept_key()));
            }
        }
        followed_keys
    }
}
