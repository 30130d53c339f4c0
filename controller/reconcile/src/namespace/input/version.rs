//! Which revision of a class a namespace gets, and how much of it (class.md C61, C70).
//!
//! A [`Version`] is what one namespace gets: a whole revision, only its guardrails, or nothing.

use std::{collections::BTreeMap, sync::Arc};

use kube::{ResourceExt, core::DynamicObject};
use nsclass_shared::{
    api::{BindingStatus, ClassStatus, NamespaceClassBinding, OnDelete, Revision},
    class::{
        CompiledClass, CompiledItem, Leaf,
        copy::Sources,
        path::Step,
        rank::Rank,
        render::{Fallback, Fallbacks, RenderedItems, RenderedObject, Renderer, Withheld, gives_access},
        variables::Variables,
    },
    config::Settings,
    identity::{Gvk, ObjectIdentity},
    kinds::{Kinds, Scope},
    scope::{HomeState, WatchedNamespace},
    text::first_few,
};

use crate::{
    catalog::{Catalog, ClassFacts, ParsedClass, has_finalizer},
    live::marks::Owner,
    namespace::input::{
        observed::{ClassState, Rendering, Waiting},
        rendering::{as_last_applied, marked},
    },
    object::{Desired, ObjectRef},
    rollout::RolloutState,
};

/// Finds a revision of a class, or nothing if it was deleted. A caller that reads revisions on demand fails here, reads
/// the revision, and asks again.
pub type History<'h, E> = dyn Fn(&str, Revision) -> Result<Option<ParsedClass>, E> + 'h;

/// The namespace that a class is rendered for.
#[derive(Clone, Copy, Debug)]
pub struct Target<'a> {
    /// Its name.
    pub name: &'a str,
    /// Its UID.
    pub uid: &'a str,
    /// Its labels.
    pub labels: &'a BTreeMap<String, String>,
    /// What the binding says, if there is one.
    pub binding: Option<&'a NamespaceClassBinding>,
    /// The state of its home, if a claim has created it.
    pub home: HomeState,
}

/// What the caller looks up for a class.
pub struct Lookups<'a> {
    /// The kinds of its items.
    pub kinds: &'a dyn Kinds,
    /// The objects that it copies.
    pub sources: &'a Sources,
    /// The annotations of the namespace, if a template uses them.
    pub annotations: &'a BTreeMap<String, String>,
    /// Whether the CRD of classes is being deleted.
    pub definition_is_going: bool,
}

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
    /// The version of the class `name` for a namespace that requests it.
    ///
    /// # Errors
    /// That of `history`.
    pub fn of<E>(
        catalog: &dyn Catalog,
        history: &History<'_, E>,
        settings: &Settings,
        name: &str,
        target: Target<'_>,
    ) -> Result<Self, E> {
        let Some(object) = catalog.get(name).filter(|object| object.metadata.deletion_timestamp.is_none()) else {
            return Ok(Self::Unusable(former_class(catalog, name)));
        };

        let choice = RevisionChoice {
            history,
            settings,
            name,
            target,
            object: &object,
            latest: catalog.composed(&object, &settings.guarded),
            applied_revision: target.status_for(name).and_then(|status| status.revision),
        };
        let version = match choice.latest.usable(&settings.guarded) {
            Ok((facts, class)) => choice.of_usable_class(catalog, facts, class)?,
            Err(why) => choice.of_broken_class(why)?,
        };

        Ok(match version {
            Self::Whole(..) | Self::Guardrails(..) if !has_finalizer(&object) => {
                Self::Unusable(ClassState::AwaitsClass)
            }
            version => version,
        })
    }

    fn guardrails(facts: ClassFacts, class: Arc<CompiledClass<'static>>, why: String) -> Self {
        Self::Guardrails(ClassFacts { revision: None, ..facts }, class, why)
    }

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

/// A revision of a class, or why it cannot be used.
type UsableRevision = Result<(ClassFacts, Arc<CompiledClass<'static>>), String>;

/// What decides which revision of the class `name` a namespace gets.
struct RevisionChoice<'a, 'h, E> {
    history: &'a History<'h, E>,
    settings: &'a Settings,
    name: &'a str,
    target: Target<'a>,
    /// The class as the API server has it.
    object: &'a DynamicObject,
    latest: ParsedClass,
    applied_revision: Option<Revision>,
}

impl<E> RevisionChoice<'_, '_, E> {
    /// The latest revision, which has these `facts` and this `class`, unless a rollout has not reached the namespace.
    fn of_usable_class(
        &self,
        catalog: &dyn Catalog,
        facts: ClassFacts,
        class: Arc<CompiledClass<'static>>,
    ) -> Result<Version, E> {
        if self.latest.rollout.is_none() {
            return Ok(Version::Whole(facts, class));
        }
        if self.applied_revision.is_none() && catalog.is_starting(self.object) {
            return Ok(Version::Unusable(ClassState::AwaitsClass));
        }

        let due_revision = self.due_revision(&self.rollout_state()).unwrap_or(self.latest.revision);
        if due_revision == self.latest.revision {
            return Ok(Version::Whole(facts, class));
        }

        Ok(match self.read_revision(due_revision)? {
            Ok((earlier_facts, earlier_class)) => Version::Whole(earlier_facts, earlier_class),
            Err(why) if self.is_new_namespace() => Version::guardrails(facts, class, why),
            Err(why) => Version::Unusable(ClassState::Invalid(why)),
        })
    }

    /// While the latest revision cannot be used, a new namespace still gets the guardrails of an accepted one.
    fn of_broken_class(&self, why: String) -> Result<Version, E> {
        if self.is_new_namespace() {
            let rollout = self.rollout_state();
            for revision in [self.due_revision(&rollout), rollout.revision].into_iter().flatten() {
                if let Ok((facts, class)) = self.read_revision(revision)? {
                    return Ok(Version::guardrails(facts, class, why));
                }
            }
        }
        Ok(Version::Unusable(ClassState::Invalid(why)))
    }

    /// A namespace that is not new keeps what it has, of this class or of another one.
    fn is_new_namespace(&self) -> bool {
        self.applied_revision.is_none() && self.target.bound().is_none_or(|bound| bound == self.name)
    }

    fn rollout_state(&self) -> RolloutState {
        ClassStatus::of(self.object).as_ref().map(RolloutState::of).unwrap_or_default()
    }

    /// The revision that the rollout gives to the namespace now.
    fn due_revision(&self, rollout: &RolloutState) -> Option<Revision> {
        if rollout.revision != Some(self.latest.revision) {
            return rollout.before_edit(self.applied_revision);
        }
        let canary_selector = self.latest.compiled.as_ref().ok().and_then(|class| class.canary());
        let is_canary = canary_selector.is_some_and(|selector| selector.matches(self.target.labels));
        rollout.wanted(self.name, self.target.name, is_canary, self.applied_revision)
    }

    fn read_revision(&self, revision: Revision) -> Result<UsableRevision, E> {
        let name = self.name;
        let Some(stored_class) = (self.history)(name, revision)? else {
            let why = "was deleted; to record it again, apply the class as it was in that revision";
            return Ok(Err(format!("revision {revision} of NamespaceClass {name} {why}")));
        };

        let binding_status = self.target.status_for(name);
        Ok(stored_class.usable(&self.settings.guarded).map(|(facts, class)| (facts.seen_in(binding_status), class)))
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

impl Lookups<'_> {
    /// When the CRD is deleted, the API server deletes all classes. No one chose to delete each of them, so they count
    /// as absent (class.md C03).
    pub(super) fn unless_definition_goes(&self, state: &ClassState) -> ClassState {
        match state {
            ClassState::Deleting(_) if self.definition_is_going => ClassState::Absent,
            state => state.clone(),
        }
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

impl<'a> Target<'a> {
    /// This namespace.
    pub fn of(namespace: &'a WatchedNamespace, binding: Option<&'a NamespaceClassBinding>) -> Self {
        let [name, uid] =
            [&namespace.metadata.name, &namespace.metadata.uid].map(|field| field.as_deref().unwrap_or_default());
        Self { name, uid, labels: namespace.labels(), binding, home: HomeState::default() }
    }

    /// The objects of the bound class with the values of its last successful rendering.
    pub fn as_recorded(self, class: &CompiledClass<'_>, lookups: &Lookups<'_>, settings: &Settings) -> Vec<Desired> {
        let Some(variables) = self.recorded(class.name()) else { return Vec::new() };
        let mut rendered = class.render_under(&settings.policy, &variables, None, lookups.kinds, &settings.guarded);
        rendered.copy(lookups.sources);
        as_last_applied(rendered, &self.owner(class))
    }

    /// Its variables as they are today, for an item of this class.
    pub fn variables(self, lookups: &Lookups<'a>, class: &'a str) -> Variables<'a> {
        Variables::live(self.name, self.uid, self.labels, lookups.annotations, class)
            .with_absent_home(self.home == HomeState::Gone)
    }

    /// The class whose objects it has.
    pub(super) fn bound(self) -> Option<&'a str> {
        self.binding.map(|binding| binding.spec.class_name.as_str()).filter(|class| !class.is_empty())
    }

    /// The values of the last successful rendering, if that was of this class.
    pub(super) fn recorded(self, class: &'a str) -> Option<Variables<'a>> {
        self.status_for(class).map(|status| Variables::recorded(self.name, self.uid, &status.values, class))
    }

    /// Whether the inventory has this object with the hash of this manifest.
    pub fn has_applied(self, object: &Desired) -> bool {
        let mut inventory =
            self.binding.iter().flat_map(|binding| &binding.status).flat_map(|status| &status.inventory);
        inventory.any(|entry| entry.is(&object.identity) && entry.rendered_hash() == Some(&object.hash))
    }

    pub(super) fn status_for(self, class: &str) -> Option<&'a BindingStatus> {
        self.binding.filter(|binding| binding.spec.class_name == class)?.status.as_ref()
    }

    fn owner(self, class: &'a CompiledClass<'_>) -> Owner<'a> {
        Owner { class: class.name(), namespace: self.name, uid: self.uid }
    }
}
