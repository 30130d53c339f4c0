//! Warns if the canaries of a class prove nothing about an edit (class.md C78, C80).
//!
//! The **canaries** are the namespaces that `spec.rollout.canary` selects. They get an edit first.

use std::collections::{BTreeMap, BTreeSet};

use kube::ResourceExt;
use nsclass_reconcile::catalog::{Catalog, ParsedClass};
use nsclass_shared::{
    class::parse::CompiledClass,
    scope::WatchedNamespace,
    text::{few, first_few},
};

use crate::{
    commands::plan::change::{Cluster, Edit},
    preview::classes::{Classes, Environment, class_of},
};

/// The most items in one note.
const MAX_ITEMS: usize = 20;

/// A change, and what it does by class and item.
pub(super) struct Change<'a> {
    pub(super) cluster: &'a Cluster,
    pub(super) edit: &'a Edit,
    pub(super) environment: &'a Environment,
    pub(super) now: &'a Classes<'a>,
    pub(super) next: &'a Classes<'a>,
    pub(super) items: &'a BTreeMap<(String, String), Vec<String>>,
}

/// The canaries of a class, as the controller finds them.
#[derive(Default)]
struct Canaries {
    managed: Vec<WatchedNamespace>,
    /// They have a binding, and are out of scope.
    out_of_scope: Vec<String>,
    /// Whether another instance manages one. This plan does not show what happens there.
    are_elsewhere: bool,
}

impl Change<'_> {
    /// The notes about one class.
    pub(super) fn notes(&self, class: &str) -> Vec<String> {
        let composed = |classes: &Classes<'_>| {
            Some(classes.catalog.composed(&*classes.catalog.get(class)?, &self.environment.settings.guarded))
        };
        let Some(latest) = composed(self.next).filter(|latest| latest.rollout.is_some()) else { return Vec::new() };
        let canaries = self.canaries(class, &latest);
        let is_edited = composed(self.now).is_some_and(|old| old.revision != latest.revision);
        if canaries.are_elsewhere {
            return Vec::new();
        }

        if canaries.managed.is_empty() && !canaries.out_of_scope.is_empty() {
            if !is_edited {
                return Vec::new();
            }
            let names = first_few(&canaries.out_of_scope, ", ");
            return vec![format!(
                "the rollout of NamespaceClass {class} will wait for a promotion, because its canaries have left the scope: {names}"
            )];
        }

        let mut notes = Vec::new();
        if is_edited {
            notes.extend(self.untried_items(class, &canaries.managed));
        }
        notes.extend(self.unchecked_health(class, &latest, &canaries.managed));
        notes
    }

    fn canaries(&self, class: &str, latest: &ParsedClass) -> Canaries {
        let Self { cluster, edit, next, .. } = self;
        let mut canaries = Canaries::default();
        let Some(selector) = latest.compiled.as_ref().ok().and_then(|compiled| compiled.canary()) else {
            return canaries;
        };

        for namespace in cluster.namespaces.iter().filter(|namespace| namespace.metadata.deletion_timestamp.is_none()) {
            let relabelled = edit.relabel(namespace);
            let after = next.labelled(relabelled.as_ref().unwrap_or(namespace));
            if class_of(&after) != Some(class) || !selector.matches(after.labels()) {
                continue;
            }
            match cluster.bindings.get(&after.name_any()) {
                Some(binding) if next.other_instance(binding).is_some() => canaries.are_elsewhere = true,
                _ if next.is_in_scope(&after) && !next.is_reserved(&after) => canaries.managed.push(after.into_owned()),
                Some(_) => canaries.out_of_scope.push(after.name_any()),
                None => {}
            }
        }
        canaries
    }

    /// Names the items that change other namespaces and no canary.
    fn untried_items(&self, class: &str, canaries: &[WatchedNamespace]) -> Option<String> {
        let canaries: BTreeSet<String> = canaries.iter().map(ResourceExt::name_any).collect();
        let is_untried = |names: &[String]| {
            // The keys in the manifest of a namespace take effect at once, whatever the canaries do.
            names.iter().all(|name| !canaries.contains(name))
                && names.iter().any(|name| !self.edit.namespaces.contains_key(name))
        };
        let untried = self.items.iter().filter(|((item_class, _), names)| item_class == class && is_untried(names));
        let items = few(untried.map(|((_, item), _)| item), MAX_ITEMS, ", ");
        if items.is_empty() {
            return None;
        }

        Some(format!(
            "no canary of NamespaceClass {class} tries the edit of {items}, which changes only other namespaces"
        ))
    }

    /// Warns if the rollout waits for health, and has too few canaries to halt, or none with an awaited item.
    fn unchecked_health(&self, class: &str, latest: &ParsedClass, canaries: &[WatchedNamespace]) -> Option<String> {
        let compiled = latest.waiting_for_health()?;
        let max_failing = latest.rollout.as_ref()?.max_failing;

        let reason = match u32::try_from(canaries.len()) {
            Ok(0) => "none of its namespaces is a canary",
            Ok(count) if count <= max_failing => "maxFailing lets all its canaries fail",
            _ => return self.awaited_items_without_canary(class, compiled, canaries),
        };
        Some(format!("nsclass.io/wait-for cannot halt the rollout of NamespaceClass {class}, because {reason}"))
    }

    /// Names the items with `nsclass.io/wait-for` that give no object to a canary.
    fn awaited_items_without_canary(
        &self,
        class: &str,
        compiled: &CompiledClass<'static>,
        canaries: &[WatchedNamespace],
    ) -> Option<String> {
        let Environment { settings, kinds, .. } = self.environment;
        let mut canary_items = BTreeSet::new();
        for canary in canaries {
            let rendered = compiled.render_under(
                &settings.policy,
                &self.next.variables(canary, compiled),
                None,
                &**kinds,
                &settings.guarded,
            );
            canary_items.extend(rendered.objects.into_iter().map(|object| object.item));
            canary_items.extend(rendered.withheld.into_iter().map(|failed| failed.item));
        }

        let warning = compiled.unchecked_items(|item| canary_items.contains(item))?;
        Some(format!("NamespaceClass {class}: {warning}"))
    }
}
