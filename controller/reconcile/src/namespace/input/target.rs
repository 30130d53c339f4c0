//! What a class is rendered with: the namespace, and what the caller has looked up.

use std::collections::BTreeMap;

use jiff::Timestamp;
use kube::ResourceExt;
use nsclass_shared::{
    api::{BindingStatus, NamespaceClassBinding, Override},
    class::{
        parse::{CompiledClass, copy::Sources, team::Teams, variables::Variables},
        render::overrides::Overrides,
    },
    config::Settings,
    kinds::Kinds,
    scope::{HomeState, WatchedNamespace},
};

use crate::{
    live::marks::Owner,
    namespace::input::{observed::ClassState, rendering::as_last_applied},
    object::Desired,
};

/// The namespace that a class is rendered for.
#[derive(Clone, Copy, Debug)]
pub struct Target<'a> {
    /// Its name.
    pub name: &'a str,
    /// Its UID.
    pub uid: &'a str,
    /// Its labels.
    pub labels: &'a BTreeMap<String, String>,
    /// Its annotations, as far as the watch keeps them.
    pub annotations: &'a BTreeMap<String, String>,
    /// What the binding says, if there is one.
    pub binding: Option<&'a NamespaceClassBinding>,
    /// The state of its home, if a claim has created it.
    pub home: HomeState,
}

impl<'a> Target<'a> {
    /// This namespace.
    pub fn of(namespace: &'a WatchedNamespace, binding: Option<&'a NamespaceClassBinding>) -> Self {
        let [name, uid] =
            [&namespace.metadata.name, &namespace.metadata.uid].map(|field| field.as_deref().unwrap_or_default());
        Self {
            name,
            uid,
            labels: namespace.labels(),
            annotations: namespace.annotations(),
            binding,
            home: HomeState::default(),
        }
    }

    /// The objects of the bound class with the values of its last successful rendering.
    pub fn as_recorded(self, class: &CompiledClass<'_>, lookups: &Lookups<'_>, settings: &Settings) -> Vec<Desired> {
        let Some(variables) = self.recorded(class.name()) else { return Vec::new() };
        let mut rendered = class.render_under(&settings.policy, &variables, None, lookups.kinds, &settings.guarded);
        rendered.copy(lookups.sources);
        for object in &mut rendered.objects {
            object.restore_overrides(self.recorded_overrides(), self.name);
        }
        as_last_applied(rendered, &self.owner(class))
    }

    /// Its variables as they are today, for an item of this class.
    pub fn variables(self, lookups: &Lookups<'a>, class: &'a str) -> Variables<'a> {
        Variables::live(self.name, self.uid, self.labels, lookups.annotations, class)
            .with_teams(lookups.teams)
            .with_absent_home(self.home == HomeState::Gone)
    }

    /// Its overrides as they are now.
    pub fn overrides(self, lookups: &Lookups<'_>) -> Overrides {
        // What was looked up is newer, and belongs together with the keys.
        let annotations = if lookups.annotations.is_empty() { self.annotations } else { lookups.annotations };
        Overrides::of(annotations, lookups.now).within_budget(lookups.budget)
    }

    /// The overrides that its objects have.
    pub(super) fn recorded_overrides(self) -> &'a [Override] {
        self.binding.and_then(|binding| binding.status.as_ref()).map_or(&[], |status| &status.overrides)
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

    pub(super) fn owner(self, class: &'a CompiledClass<'_>) -> Owner<'a> {
        Owner { class: class.name(), namespace: self.name, uid: self.uid }
    }
}

/// What the caller looks up for a class.
pub struct Lookups<'a> {
    /// The kinds of its items.
    pub kinds: &'a dyn Kinds,
    /// The objects that it copies.
    pub sources: &'a Sources,
    /// The annotations of the namespace, if a template uses them.
    pub annotations: &'a BTreeMap<String, String>,
    /// The team of the namespace, if it has one.
    pub teams: &'a Teams,
    /// The budget of its home, if it has one and an override removes an amount.
    pub budget: Option<&'a str>,
    /// The time of the pass.
    pub now: Timestamp,
    /// Whether the CRD of classes is being deleted.
    pub definition_is_going: bool,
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
