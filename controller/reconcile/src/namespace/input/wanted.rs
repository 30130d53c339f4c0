//! What should this namespace have? The controller and every command get the answer here.
//!
//! ```text
//! classes, revisions, namespace, binding ──Wanted::of──▶ Wanted ──situation──▶ Situation ──▶ reconcile
//!                                                          └──▶ the caller looks up kinds and sources ──┘
//! ```
//! There is no I/O. It takes two calls, because the revision decides which kinds and sources the caller must look up. A
//! new feature of classes is an input here, and an event of the histories in `tests/histories`.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use jiff::Timestamp;
use kube::ResourceExt;
use nsclass_shared::{
    api::{NamespaceClassBinding, Revision},
    class::{CompiledClass, exception, exception::Exceptions, inputs::BadValue, rank::Rank, template::Variable},
    config::Settings,
    identity::ObjectIdentity,
    scope::{HomeState, Verdict, WatchedNamespace},
    suspension::is_suspended,
    text::first_few,
};

use super::{
    own::OwnRevision,
    situation::{
        edit::{Edit, Undone},
        elsewhere::Elsewhere,
        items::{self, Items},
        keys::Keys,
        leftovers::Leftovers,
        managed::Managed,
        switch::{Switch, WaitingSwitch},
    },
    undone,
    version::{self, History, Lookups, Target, Version},
};
use crate::{
    catalog::{Catalog, Successor, class_of, is_deselected, successor},
    namespace::input::{
        exceptions::without_exceptions,
        observed::{
            ClassState, Coverage, NamespaceFacts, NamespaceState, Observed, Rendering, Search, Suspect, Suspended,
            Waiting, allows_removals,
        },
        situation::Situation,
    },
    object::{Desired, ObjectRef},
};

/// A namespace and its binding.
#[derive(Clone, Copy, Debug)]
pub struct Subject<'a> {
    /// Its name.
    pub name: &'a str,
    /// `None` if it is proved to be gone.
    pub namespace: Option<&'a WatchedNamespace>,
    /// Whether it is in the scope, by the same version of its labels.
    pub scope: Verdict,
    /// Its binding.
    pub binding: Option<&'a Arc<NamespaceClassBinding>>,
    /// Whether some of its objects may need a repair.
    pub has_suspects: bool,
}

/// What only the running controller knows about a namespace: from its watches, its searches and the licence. The
/// default means that nothing was seen.
#[derive(Clone, Debug, Default)]
pub struct RuntimeFacts {
    /// See [`Observed::suspects`].
    pub suspects: BTreeMap<ObjectIdentity, Suspect>,
    /// See [`Observed::contested`].
    pub contested: BTreeMap<ObjectIdentity, String>,
    /// See [`Observed::coverage`].
    pub coverage: Coverage,
    /// See [`Observed::search`].
    pub search: Option<Search>,
    /// See [`Observed::unlicensed`].
    pub unlicensed: Option<String>,
    /// See [`Observed::unrecorded`].
    pub unrecorded: Vec<ObjectRef>,
}

/// The versions of classes that count for a namespace.
pub struct Wanted<'a> {
    catalog: &'a dyn Catalog,
    settings: &'a Settings,
    subject: Subject<'a>,
    /// `None` if the namespace is not managed.
    target: Option<Target<'a>>,
    requested: Option<(&'a str, Version)>,
    /// The class of the existing objects, if the namespace no longer requests it.
    former_class: Option<ClassState>,
    /// The last applied revision: if no class can be applied, if a bad value can make its switch wait, or if an edit
    /// meets objects that may have drifted.
    own: Option<OwnRevision>,
    /// The revision that the namespace has, if an undo reverts it.
    undone: Option<Version>,
}

/// The class that a namespace requests, as rendered for it.
#[derive(Default)]
struct RequestedClass {
    /// The name and the state of the class. `None` if the namespace requests no class, or is not managed.
    state: Option<(String, ClassState)>,
    bad_values: Vec<BadValue>,
    waiting_switch: Option<WaitingSwitch>,
}

impl<'a> Wanted<'a> {
    /// Chooses the class and the revision.
    ///
    /// # Errors
    /// That of `history`.
    pub fn of<E>(
        catalog: &'a dyn Catalog,
        history: &History<'_, E>,
        settings: &'a Settings,
        subject: Subject<'a>,
    ) -> Result<Self, E> {
        let mut wanted = Self {
            catalog,
            settings,
            subject,
            target: None,
            requested: None,
            former_class: None,
            own: None,
            undone: None,
        };
        let is_managed = subject.scope == Verdict::InScope && !settings.is_reserved(subject.name);
        if !is_managed {
            return Ok(wanted);
        }
        let Some(namespace) = subject.namespace else { return Ok(wanted) };

        let target = Target::of(namespace, subject.binding.map(Arc::as_ref));
        let label = class_of(namespace);
        wanted.target = Some(target);
        if let Some(class) = label {
            let version = Version::of(catalog, history, settings, class, target)?;
            wanted.undone = undone::revision(catalog, history, settings, target, &version)?;
            wanted.requested = Some((class, version));
        }

        wanted.former_class =
            target.bound().filter(|bound| Some(*bound) != label).map(|bound| version::former_class(catalog, bound));
        let may_wait = wanted.class().is_none_or(|class| wanted.former_class.is_some() && class.has_inputs());
        if let Some(binding) = target.binding
            && target.bound().is_some()
            && (may_wait || wanted.edit_needs_previous())
        {
            wanted.own = OwnRevision::of(catalog, history, settings, binding)?;
        }
        Ok(wanted)
    }

    /// Whether the namespace gets another revision, and its writes must know what that changes.
    fn edit_needs_previous(&self) -> bool {
        let applied = self.subject.binding.and_then(|binding| binding.status.as_ref()?.revision);
        self.compares_edits() && self.requested.as_ref().is_some_and(|(_, version)| version.revision() != applied)
    }

    /// Some of its objects may need a repair, or it is a canary and must tell whether each edited value has arrived.
    fn compares_edits(&self) -> bool {
        self.subject.has_suspects || self.revision_as_canary().is_some()
    }

    /// The revision that the namespace gets, if it is a canary.
    fn revision_as_canary(&self) -> Option<Revision> {
        let (_, version) = self.requested.as_ref()?;
        let labels = self.subject.namespace?.metadata.labels.as_ref()?;
        version
            .revision()
            .filter(|_| version.class().and_then(CompiledClass::canary).is_some_and(|canary| canary.matches(labels)))
    }

    /// The objects before such an edit, or before one that changed keys of the namespace cause.
    fn previous_objects(&self, observed: &Observed, lookups: &Lookups<'_>) -> Vec<Desired> {
        let has_new_values =
            || observed.rendering().zip(observed.status()).is_some_and(|(new, old)| new.values != old.values);
        let previous = if self.edit_needs_previous() {
            self.own.as_ref().map(|own| &*own.class)
        } else {
            self.class().filter(|_| self.compares_edits() && has_new_values())
        };
        let Some((class, target)) = previous.zip(self.target) else { return Vec::new() };
        target.as_recorded(class, lookups, self.settings)
    }

    /// The class that is rendered.
    pub fn class(&self) -> Option<&CompiledClass<'static>> {
        self.classes().next()
    }

    /// That class, during a switch the one that the namespace may have to keep, and during an undo the revision that it
    /// has. [`Lookups`] must have their kinds and sources.
    pub fn classes(&self) -> impl Iterator<Item = &CompiledClass<'static>> {
        let requested = self.requested.as_ref().and_then(|(_, version)| version.class());
        let undone = self.undone.as_ref().and_then(Version::class);
        requested.into_iter().chain(self.own.as_ref().map(|own| &*own.class)).chain(undone)
    }

    /// Whether [`Lookups::annotations`] matters: the class uses an annotation, or the one before it did.
    pub fn reads_annotations(&self) -> bool {
        let mut recorded =
            self.subject.binding.iter().flat_map(|binding| &binding.status).flat_map(|status| status.values.keys());
        self.classes().any(CompiledClass::reads_annotations)
            || (self.class().is_some()
                && recorded.any(|key| matches!(Variable::parse(key), Ok(Variable::NamespaceAnnotation(_)))))
    }

    /// Renders with the labels that were read together with [`Lookups::annotations`], if the class has inputs. With
    /// cached labels, a key that has just moved from an annotation to a label would seem absent, and give its default.
    #[must_use]
    pub fn with_labels(self, labels: &'a BTreeMap<String, String>) -> Self {
        if !self.class().is_some_and(CompiledClass::has_inputs) {
            return self;
        }
        Self { target: self.target.map(|target| Target { labels, ..target }), ..self }
    }

    /// Takes the state of the home into account. Without this call, the home counts as served.
    #[must_use]
    pub fn with_home(self, home: HomeState) -> Self {
        Self { target: self.target.map(|target| Target { home, ..target }), ..self }
    }

    /// Whether a class of the namespace is being deleted, so that [`Lookups::definition_is_going`] matters.
    pub fn has_deleted_class(&self) -> bool {
        matches!(self.former_class, Some(ClassState::Deleting(_)))
            || self.requested.as_ref().is_some_and(|(_, version)| version.is_deleting())
    }

    /// The input of a pass.
    pub fn situation(&self, lookups: &Lookups<'_>, runtime: RuntimeFacts, now: Timestamp) -> Situation {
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

        let exceptions = self.exceptions(lookups, now);
        let status = subject.binding.and_then(|binding| binding.status.as_ref());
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
        let keys = managed.map(|managed| Keys::of(managed, requested.bad_values)).unwrap_or_default();
        let leftovers = managed.map(Leftovers::of).unwrap_or_default();

        Situation {
            spared: leftovers.spared,
            spared_fields: leftovers.spared_fields,
            guardrails_first: exceptions.is_claimed || settings.config.controller.guardrails_first,
            items: Items {
                failed: managed.map(|managed| items::failed(managed, &keys.bad_values)).unwrap_or_default(),
                left_their_list: leftovers.left_their_list,
                of_other_source: leftovers.of_other_source,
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
        let is_looked_up = exception::ANNOTATIONS.iter().any(|key| lookups.annotations.contains_key(*key));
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
}

/// What is suspended: the namespace, a class that it requests or has objects of, or a class that one of them includes.
pub fn suspension(
    catalog: &dyn Catalog,
    namespace: &WatchedNamespace,
    binding: Option<&NamespaceClassBinding>,
) -> Option<Suspended> {
    if is_suspended(namespace.annotations()) {
        return Some(Suspended::Namespace);
    }
    let of_binding =
        binding.into_iter().flat_map(|binding| binding.waiting_classes().chain([binding.spec.class_name.as_str()]));
    let mut classes: Vec<&str> = of_binding.chain(class_of(namespace)).collect();
    classes.dedup();
    classes.into_iter().find_map(|class| catalog.suspended_part(class)).map(Suspended::Class)
}
