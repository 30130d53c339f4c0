//! Which revision of a class a namespace gets, and how much of it (class.md C61, C70).
//!
//! A [`Version`] is what one namespace gets: a whole revision, only its guardrails, or nothing.
//! `version/choice.rs` chooses it, and this file renders it.

mod choice;

use std::sync::Arc;

use super::target::{Lookups, Target};
use kube::core::DynamicObject;
use nsclass_shared::{
    api::{OnDelete, Revision},
    class::{
        parse::{CompiledClass, CompiledItem, Leaf},
        path::Step,
        render::{Fallback, Fallbacks, RenderedItems, RenderedObject, Renderer, Withheld, gives_access},
    },
    config::Settings,
    identity::{Gvk, ObjectIdentity, rank::Rank},
    kinds::Scope,
    text::first_few,
};

use crate::{
    catalog::{Catalog, ClassFacts, ParsedClass},
    namespace::input::{
        observed::{ClassState, Rendering, Waiting},
        rendering::marked,
    },
    object::ObjectRef,
};

/// Finds a revision of a class, or nothing if it was deleted. A caller that reads revisions on demand fails here, reads
/// the revision, and asks again.
pub type History<'h, E> = dyn Fn(&str, Revision) -> Result<Option<ParsedClass>, E> + 'h;

/// A class as a namespace gets it.
#[derive(Clone, Debug)]
pub enum Version {
    /// Nothing of it can be applied.
    Unusable(ClassState),
    /// All of this revision.
    Whole(ClassFacts, Arc<CompiledClass<'static>>),
    /// The guardrails and `namespaceMetadata` of this revision, because the class is broken or the revision that is due
    /// was deleted, as the text says.
    Guardrails(ClassFacts, Arc<CompiledClass<'static>>, String),
}

impl Version {
    /// The class, if something of it can be applied.
    pub fn class(&self) -> Option<&CompiledClass<'static>> {
        match self {
            Self::Whole(_, class) | Self::Guardrails(_, class, _) => Some(class),
            Self::Unusable(_) => None,
        }
    }

    /// The revision, if all of it is applied.
    pub fn revision(&self) -> Option<Revision> {
        if let Self::Whole(facts, _) = self { facts.revision } else { None }
    }

    /// Whether the class is being deleted.
    pub fn is_deleting(&self) -> bool {
        matches!(self, Self::Unusable(ClassState::Deleting(_)))
    }

    /// The objects, without marks and without the content of sources.
    pub fn rendered(&self, target: Target<'_>, lookups: &Lookups<'_>, settings: &Settings) -> RenderedItems {
        self.render(target, lookups, settings, None).0
    }

    fn render(
        &self,
        target: Target<'_>,
        lookups: &Lookups<'_>,
        settings: &Settings,
        latest: Option<&CompiledClass<'_>>,
    ) -> (RenderedItems, Fallbacks<RenderedObject>) {
        let Some(class) = self.class() else { return Default::default() };

        // Another revision can read other keys.
        let status = target.status_for(class.name());
        let status = status.filter(|status| self.revision().is_none_or(|revision| status.revision == Some(revision)));
        let has_recorded_all = |gvk: &Gvk, name: &str| {
            let mut inventory = status.into_iter().flat_map(|status| &status.inventory);
            inventory.any(|entry| {
                entry.name == name && entry.group_kind() == gvk.group_kind() && entry.rendered_hash().is_some()
            })
        };

        let keys_in_binding = target.bound().and_then(|bound| target.recorded(bound));
        let class_renderer = Renderer {
            class,
            policy: &settings.policy,
            kinds: lookups.kinds,
            guarded: &settings.guarded,
            today: target.variables(lookups, class.name()),
            keys_in_binding: keys_in_binding.map(|recorded| recorded.in_class(class.name())),
            has_recorded_all: &has_recorded_all,
            latest,
        };
        let (mut rendered, mut fallbacks) = class_renderer.render(target.recorded(class.name()).as_ref());
        rendered.apply_overrides(&target.overrides(lookups), target.recorded_overrides(), target.name);

        if matches!(self, Self::Guardrails(..)) {
            let is_guardrail = |gvk: &Gvk| Rank::of(&gvk.group, &gvk.kind) == Rank::Restriction;
            rendered.objects.retain(|object| is_guardrail(&object.gvk));
            rendered.withheld.retain(|item| is_guardrail(&item.gvk));
            fallbacks.retain(|(kind, _), _| Rank::of(&kind.group, &kind.kind) == Rank::Restriction);
        }
        (rendered, fallbacks)
    }

    /// The class as a pass needs it. `latest` is the revision or the class that the namespace gets next.
    pub fn state(
        &self,
        target: Target<'_>,
        lookups: &Lookups<'_>,
        settings: &Settings,
        latest: Option<&CompiledClass<'_>>,
    ) -> ClassState {
        let (facts, class, partial) = match self {
            Self::Unusable(state) => return lookups.unless_definition_goes(state),
            Self::Whole(facts, class) => (facts, class, None),
            Self::Guardrails(facts, class, why) => {
                let only = "only the guardrails and namespaceMetadata of its latest accepted revision are applied";
                (facts, class, Some(format!("NamespaceClass {} cannot be used, so {only}: {why}", class.name())))
            }
        };

        let (mut rendered, fallbacks) = self.render(target, lookups, settings, latest);
        rendered.copy(lookups.sources);
        let about_items = about_items(class, &rendered, fallbacks, target, lookups);

        let kinds = class.items().iter().map(CompiledItem::gvk);
        let included = |object: &RenderedObject| {
            let item = class.items().iter().find(|item| *item.item_ref() == object.item)?;
            if item.on_delete().is_some() {
                return None;
            }
            let from = item.included_class()?;
            Some((object.identity.clone()?, from.to_owned()))
        };

        let (namespace_metadata, failed_keys) = class.render_metadata(&target.variables(lookups, class.name()));
        let mut rendering = Rendering {
            included: rendered.objects.iter().filter_map(included).collect(),
            namespace_metadata,
            included_keys: class.included_keys().clone(),
            partial,
            unserved: kinds.filter(|kind| !lookups.kinds.scope(kind).is_served()).map(Gvk::group_kind).collect(),
            ..about_items
        };
        rendering.add(rendered, &settings.policy, &target.owner(class));
        rendering.left_out.extend(failed_keys.iter().map(|(key, finding)| Waiting::of_key(key, finding)));
        ClassState::Accepted(*facts, Arc::new(rendering))
    }
}

/// A rendering that has only what is known about the items, and no objects yet.
fn about_items(
    class: &CompiledClass<'_>,
    rendered: &RenderedItems,
    fallbacks: Fallbacks<RenderedObject>,
    target: Target<'_>,
    lookups: &Lookups<'_>,
) -> Rendering {
    let with_marks = |fallback| match fallback {
        Fallback::Updated { has_old_keys } => Fallback::Updated { has_old_keys },
        Fallback::SubjectsOnly { named, keeps_all } => marked(named, &target.owner(class))
            .map_or(Fallback::Frozen, |named| Fallback::SubjectsOnly { named, keeps_all }),
        Fallback::Frozen => Fallback::Frozen,
    };

    let failed_access = |Withheld { gvk, name, .. }: &Withheld| {
        let is_here = gives_access(&gvk.group, &gvk.kind) && lookups.kinds.scope(gvk) == Scope::Namespaced;
        if !is_here {
            return None;
        }
        let identity = ObjectIdentity::new(&gvk.group_kind(), Some(target.name), name.as_ref()?);
        Some(ObjectRef { identity, version: gvk.version.clone() })
    };

    let inputs = |object: &RenderedObject| {
        let mut keys = Vec::from_iter(class.items().iter().find(|item| *item.item_ref() == object.item)?.input_keys());
        if keys.is_empty() {
            return None;
        }
        // A message names only a few, and an empty key is the likeliest cause, and then a missing one.
        keys.sort_by_key(|key| match lookups.annotations.get(key).or(target.labels.get(key)) {
            Some(value) if value.is_empty() => 0,
            None => 1,
            Some(_) => 2,
        });
        Some((object.identity.clone()?, first_few(keys, ", ")))
    };

    let lacking_casts = |object: &RenderedObject| {
        let leaves = class.items().iter().find(|item| *item.item_ref() == object.item)?.leaves();
        let field = |leaf: &Leaf| match leaf.path.steps() {
            [.., Step::Key(key)] => Some((key.clone(), leaf.template.lacking_cast()?)),
            _ => None,
        };
        let fields: Vec<_> = leaves.iter().filter_map(field).collect();
        if fields.is_empty() {
            return None;
        }
        Some((object.identity.clone()?, fields))
    };

    let objects_with_inputs = if class.has_inputs() { &rendered.objects[..] } else { &[] };
    Rendering {
        lacking_casts: objects_with_inputs.iter().filter_map(lacking_casts).collect(),
        fallbacks: fallbacks.into_iter().map(|(object, fallback)| (object, with_marks(fallback))).collect(),
        failed_access: rendered.withheld.iter().filter_map(failed_access).collect(),
        inputs: objects_with_inputs.iter().filter_map(inputs).collect(),
        ..Rendering::default()
    }
}

/// A class that a namespace leaves. Only its settings count, as they are now.
pub(super) fn former_class(catalog: &dyn Catalog, name: &str) -> ClassState {
    let Some(class) = catalog.get(name) else { return ClassState::Absent };
    let facts = catalog
        .parsed(&class)
        .facts
        .unwrap_or_else(|| ClassFacts { on_delete: on_delete(&class), ..ClassFacts::default() });
    if class.metadata.deletion_timestamp.is_some() {
        ClassState::Deleting(facts)
    } else {
        ClassState::Accepted(facts, Arc::default())
    }
}

/// `spec.onDelete`, also of a class that cannot be read otherwise.
pub(super) fn on_delete(class: &DynamicObject) -> OnDelete {
    if class.data["spec"]["onDelete"] == "Orphan" { OnDelete::Orphan } else { OnDelete::Delete }
}
