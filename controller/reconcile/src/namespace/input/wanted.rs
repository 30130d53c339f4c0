//! What should this namespace have? The controller and every command get the answer here.
//!
//! ```text
//! classes, revisions, namespace, binding ──Wanted::of──▶ Wanted ──situation──▶ Situation ──▶ reconcile
//!                                                          └──▶ the caller looks up kinds and sources ──┘
//! ```
//! There is no I/O. It takes two calls, because the revision decides which kinds and sources the caller must look up. A
//! new feature of classes is an input here, and an event of the histories in `tests/histories`.
//!
//! This file has the first call, and `wanted/render.rs` the second.

mod render;

use std::{collections::BTreeMap, sync::Arc};

use kube::ResourceExt;
use nsclass_shared::{
    api::{NamespaceClassBinding, Revision},
    class::parse::{CompiledClass, template::Variable},
    config::Settings,
    identity::ObjectIdentity,
    scope::{HomeState, Verdict, WatchedNamespace},
    suspension::is_suspended,
};

use super::{
    own::OwnRevision,
    undone, version,
    version::{History, Version},
};
use crate::{
    catalog::{Catalog, class_of},
    namespace::input::{
        observed::{ClassState, Coverage, Search, Suspect, Suspended},
        target::Target,
    },
    object::ObjectRef,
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
    /// See [`Observed::suspects`](crate::namespace::Observed::suspects).
    pub suspects: BTreeMap<ObjectIdentity, Suspect>,
    /// See [`Observed::contested`](crate::namespace::Observed::contested).
    pub contested: BTreeMap<ObjectIdentity, String>,
    /// See [`Observed::coverage`](crate::namespace::Observed::coverage).
    pub coverage: Coverage,
    /// See [`Observed::search`](crate::namespace::Observed::search).
    pub search: Option<Search>,
    /// See [`Observed::unlicensed`](crate::namespace::Observed::unlicensed).
    pub unlicensed: Option<String>,
    /// See [`Observed::unrecorded`](crate::namespace::Observed::unrecorded).
    pub unrecorded: Vec<ObjectRef>,
    /// The classes of all namespaces of its team.
    pub classes_of_team: Vec<String>,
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

    /// The class that is rendered.
    pub fn class(&self) -> Option<&CompiledClass<'static>> {
        self.classes().next()
    }

    /// That class, during a switch the one that the namespace may have to keep, and during an undo the revision that it
    /// has. [`Lookups`](crate::namespace::Lookups) must have their kinds and sources.
    pub fn classes(&self) -> impl Iterator<Item = &CompiledClass<'static>> {
        let requested = self.requested.as_ref().and_then(|(_, version)| version.class());
        let undone = self.undone.as_ref().and_then(Version::class);
        requested.into_iter().chain(self.own.as_ref().map(|own| &*own.class)).chain(undone)
    }

    /// Whether [`Lookups::annotations`](crate::namespace::Lookups::annotations) matters: the class uses an annotation, or the one before it did.
    pub fn reads_annotations(&self) -> bool {
        let mut recorded =
            self.subject.binding.iter().flat_map(|binding| &binding.status).flat_map(|status| status.values.keys());
        self.classes().any(CompiledClass::reads_annotations)
            || (self.class().is_some()
                && recorded.any(|key| matches!(Variable::parse(key), Ok(Variable::NamespaceAnnotation(_)))))
    }

    /// Renders with the labels that were read together with [`Lookups::annotations`](crate::namespace::Lookups::annotations), if the class has inputs. With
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

    /// Whether a class of the namespace is being deleted, so that [`Lookups::definition_is_going`](crate::namespace::Lookups::definition_is_going) matters.
    pub fn has_deleted_class(&self) -> bool {
        matches!(self.former_class, Some(ClassState::Deleting(_)))
            || self.requested.as_ref().is_some_and(|(_, version)| version.is_deleting())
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
