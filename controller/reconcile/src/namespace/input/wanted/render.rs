//! Renders the revisions that [`Wanted::of`] has chosen, and collects all other facts of a pass.

use std::{collections::BTreeSet, sync::Arc};

use jiff::Timestamp;
use kube::ResourceExt;
use nsclass_shared::{
    class::{
        parse::{CompiledClass, inputs::BadValue},
        render::exception::{self, Exceptions},
    },
    identity::rank::Rank,
    text::first_few,
};

use super::{RuntimeFacts, Wanted, suspension};
use crate::{
    catalog::{Successor, is_deselected, successor},
    namespace::input::{
        exceptions::{keep_mistyped, without_exceptions},
        observed::{ClassState, NamespaceFacts, NamespaceState, Observed, Rendering, Waiting, allows_removals},
        own::OwnRevision,
        situation::{
            Situation,
            edit::{Edit, Undone},
            elsewhere::Elsewhere,
            items,
            items::Items,
            keys::Keys,
            leftovers::Leftovers,
            managed::Managed,
            switch::{Switch, WaitingSwitch},
        },
        target::Lookups,
        undone,
        version::Version,
    },
    object::Desired,
};

/// The class that a namespace requests, as rendered for it.
#[derive(Default)]
struct RequestedClass {
    /// The name and the state of the class. `None` if the namespace requests no class, or is not managed.
    state: Option<(String, ClassState)>,
    bad_values: Vec<BadValue>,
    waiting_switch: Option<WaitingSwitch>,
}

impl Wanted<'_> {
    /// The input of a pass.
    pub fn situation(&self, lookups: &Lookups<'_>, mut runtime: RuntimeFacts) -> Situation {
        let now = lookups.now;
        let classes_of_team = std::mem::take(&mut runtime.classes_of_team);
        let Self { catalog, settings, subject, target, .. } = *self;
        let latest = self.latest();
        let requested = self.render_requested(lookups, latest.as_deref());

        // The namespace keeps its own revision while the requested class cannot be applied.
        let applied_class = match &self.requested {
            Some((_, version)) if requested.waiting_switch.is_none() => version.class(),
            _ => None,
        };
        let own_revision = if applied_class.is_none() { self.own.as_ref() } else { None };
        let mut own_access = own_revision.and_then(|own| self.own_access(own, lookups, latest.as_deref()));

        let mut exceptions = self.exceptions(lookups, now);
        let status = subject.binding.and_then(|binding| binding.status.as_ref());
        keep_mistyped(&mut exceptions, requested.state.as_ref().map(|(_, state)| state), status);
        let state = requested.state.map(|(name, state)| (name, without_exceptions(&exceptions, state, status)));
        let observed = self.observed(state, own_revision, lookups, runtime, now);

        let gaining = match (own_revision, &mut own_access, target) {
            (Some(own), Some(access), Some(target)) if observed.loses_its_class() => {
                own.find_gaining(access, target, lookups, settings)
            }
            _ => BTreeSet::new(),
        };

        let class = applied_class.or(own_revision.map(|own| &*own.class));
        let managed = subject.namespace.zip(target).map(|(namespace, target)| Managed {
            catalog,
            settings,
            lookups,
            namespace,
            target,
            observed: &observed,
            class,
        });
        let keys = managed
            .map(|managed| Keys::of(managed, self.class(), requested.bad_values, &classes_of_team))
            .unwrap_or_default();
        let leftovers = managed.map(Leftovers::of).unwrap_or_default();

        let created = subject.namespace.and_then(|namespace| Some(namespace.creation_timestamp()?.0));

        Situation {
            next_end_of_override: target.and_then(|target| target.overrides(lookups).next_end()),
            gets_label: settings.config.controller.marks(created, now),
            spared: leftovers.spared,
            spared_fields: leftovers.spared_fields,
            guardrails_first: exceptions.is_claimed || settings.config.controller.guardrails_first,
            items: Items {
                failed: managed.map(|managed| items::failed(managed, &keys.bad_values)).unwrap_or_default(),
                left_their_list: leftovers.left_their_list,
                of_other_source: leftovers.of_other_source,
                deselected_copies: leftovers.deselected_copies,
                sources: managed.map(items::sources).unwrap_or_default(),
            },
            elsewhere: managed.map(Elsewhere::of).unwrap_or_default(),
            edit: Edit {
                of_canary: self.revision_as_canary(),
                previous: self.previous_objects(&observed, lookups),
                ..Edit::of(catalog, self.requested.as_ref(), self.undone(lookups))
            },
            switch: Switch {
                own_access: own_access.map(Arc::new),
                is_leaving_class: own_revision.is_some() && self.requests_another_class(),
                gaining,
                waiting: requested.waiting_switch,
                successor: self.successor(),
            },
            keys,
            exceptions,
            observed,
        }
    }

    fn render_requested(&self, lookups: &Lookups<'_>, latest: Option<&CompiledClass<'_>>) -> RequestedClass {
        let (Some((name, version)), Some(target)) = (&self.requested, self.target) else {
            return RequestedClass::default();
        };
        // The class name is empty, because the check reads only the keys of the namespace.
        let today = target.variables(lookups, "");
        let bad_values = version.class().map(|class| class.bad_values(&today)).unwrap_or_default();

        if self.is_about_to_leave(name, version, lookups) {
            // This state makes the namespace wait for the reconcile of its class.
            let state = Some(((*name).to_owned(), ClassState::AwaitsClass));
            return RequestedClass { state, bad_values, ..RequestedClass::default() };
        }

        let mut state = version.state(target, lookups, self.settings, latest);
        let waiting_switch = self.waiting_switch(name, &state, &bad_values);
        if let Some(WaitingSwitch { message, .. }) = &waiting_switch {
            state = ClassState::Invalid(message.clone());
        }
        RequestedClass { state: Some(((*name).to_owned(), state)), bad_values, waiting_switch }
    }

    fn observed(
        &self,
        requested: Option<(String, ClassState)>,
        own_revision: Option<&OwnRevision>,
        lookups: &Lookups<'_>,
        runtime: RuntimeFacts,
        now: Timestamp,
    ) -> Observed {
        let Self { catalog, settings, subject, target, .. } = *self;
        let last_applied = match (own_revision, target) {
            (Some(own), Some(target)) if subject.has_suspects => target.as_recorded(&own.class, lookups, settings),
            _ => Vec::new(),
        };
        let losing_class = subject.binding.and_then(|binding| catalog.get(binding.losing_class()));

        Observed {
            now,
            name: subject.name.to_owned(),
            instance: settings.config.instance.clone(),
            namespace: subject
                .namespace
                .map_or(NamespaceState::Gone, |namespace| NamespaceState::Present(NamespaceFacts::of(namespace))),
            scope: subject.scope,
            reserved: settings.is_reserved(subject.name),
            requested,
            bound: self.former_class.as_ref().map(|state| lookups.unless_definition_goes(state)),
            unlicensed: runtime.unlicensed,
            suspended: subject
                .namespace
                .and_then(|namespace| suspension(catalog, namespace, subject.binding.map(Arc::as_ref))),
            namespace_finalizer: settings.config.controller.namespace_finalizer,
            mark_protected: settings.config.controller.mark_protected,
            binding: subject.binding.cloned(),
            suspects: runtime.suspects,
            contested: runtime.contested,
            coverage: runtime.coverage,
            unpaced: subject.namespace.is_some_and(|namespace| allows_removals(namespace.annotations(), now))
                || losing_class.is_some_and(|class| allows_removals(class.annotations(), now)),
            last_applied,
            search: runtime.search,
            unrecorded: runtime.unrecorded,
        }
    }

    fn exceptions(&self, lookups: &Lookups<'_>, now: Timestamp) -> Exceptions {
        let Some(namespace) = self.subject.namespace else { return Exceptions::default() };
        // What was looked up is newer. Keys that changed together with an exception must not reach its object.
        let is_looked_up = lookups.annotations.keys().any(|key| exception::resembles_key(key));
        let annotations = if is_looked_up { lookups.annotations } else { namespace.annotations() };
        Exceptions::of(namespace.labels(), annotations, now).in_namespace(self.subject.name)
    }

    fn requests_another_class(&self) -> bool {
        self.former_class.is_some() && self.requested.is_some()
    }

    /// The access that the own revision gives.
    fn own_access(
        &self,
        own: &OwnRevision,
        lookups: &Lookups<'_>,
        latest: Option<&CompiledClass<'_>>,
    ) -> Option<Rendering> {
        if self.requests_another_class() {
            own.access_without_additions(self.target?, lookups, self.settings, latest)
        } else {
            own.access(self.target?, lookups, self.settings, latest)
        }
    }

    fn undone(&self, lookups: &Lookups<'_>) -> Option<Undone> {
        undone::contents(self.undone.as_ref()?, self.target?, lookups, self.settings)
    }

    fn successor(&self) -> Option<Successor> {
        let namespace = self.subject.namespace.filter(|_| self.former_class.is_none())?;
        successor(self.catalog, self.settings, namespace)
    }

    /// The latest revision of the requested class, if the namespace has inputs that it can judge differently.
    ///
    /// A key can be set for that revision before the rollout reaches the namespace. If an item then fails, such an
    /// early value does not count as a changed key.
    fn latest(&self) -> Option<Arc<CompiledClass<'static>>> {
        let (name, _) = self.requested.as_ref()?;
        if !self.classes().any(CompiledClass::has_inputs) {
            return None;
        }
        let guarded = &self.settings.guarded;
        self.catalog.composed(&*self.catalog.get(name)?, guarded).usable(guarded).ok().map(|(_, class)| class)
    }

    /// A namespace that has objects of one class gets another only with valid inputs. Otherwise it would lose its
    /// grants, and get no new ones (class.md C50, rule 4).
    fn waiting_switch(&self, class: &str, state: &ClassState, bad_values: &[BadValue]) -> Option<WaitingSwitch> {
        let ClassState::Accepted(_, new) = state else { return None };
        if self.former_class.is_none() || bad_values.is_empty() {
            return None;
        }
        let binding = self.subject.binding?;
        if binding.status.as_ref()?.is_empty() {
            return None;
        }

        let old = &binding.spec.class_name;
        let why = first_few(bad_values, "; ");
        let message = format!(
            "the switch to NamespaceClass {class} waits for valid inputs: {why}; the objects of NamespaceClass {old} stay meanwhile"
        );
        let is_guardrail = |item: &Waiting| Rank::of(&item.kind.group, &item.kind.kind) == Rank::Restriction;
        Some(WaitingSwitch { message, lacks_guardrail: new.lacks_key(None) || new.waiting.iter().any(is_guardrail) })
    }

    /// Whether the class lets the namespace go as soon as its status says that this version is accepted. The namespace
    /// then waits, or it would get an edit that is not meant for it (class.md C66).
    fn is_about_to_leave(&self, class: &str, version: &Version, lookups: &Lookups<'_>) -> bool {
        let Self { catalog, settings, subject, .. } = *self;
        if !subject.namespace.is_some_and(|namespace| is_deselected(catalog, settings, namespace)) {
            return false;
        }
        let Some(class) = catalog.get(class) else { return false };
        if catalog.is_accepted(&class) {
            return false;
        }

        let latest = catalog.composed(&class, &settings.guarded);
        version.revision() == Some(latest.revision) && latest.errors(settings, lookups.kinds).is_empty()
    }

    /// The objects as they were before the edit of this pass. A new revision makes an edit, and so does a changed key.
    fn previous_objects(&self, observed: &Observed, lookups: &Lookups<'_>) -> Vec<Desired> {
        let has_new_values = || {
            observed.rendering().zip(observed.status()).is_some_and(|(new, old)| {
                new.values != old.values || !new.overridden.is_empty() || !old.overrides.is_empty()
            })
        };
        let previous = if self.edit_needs_previous() {
            self.own.as_ref().map(|own| &*own.class)
        } else {
            self.class().filter(|_| self.compares_edits() && has_new_values())
        };
        let Some((class, target)) = previous.zip(self.target) else { return Vec::new() };
        target.as_recorded(class, lookups, self.settings)
    }
}
