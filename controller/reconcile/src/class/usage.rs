//! Which namespaces use a class, and in which state they are.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use kube::{ResourceExt, core::DynamicObject};
use nsclass_shared::{
    api::{BindingSpec, BindingStatus, Failures, NamespaceClassBinding, conditions, get_condition},
    class::{check::selection::Selecting, finding::ItemRef, parse::CompiledClass},
    config::Settings,
    names::{CLASS_LABEL, SELECTED_ANNOTATION},
    reason::Reason,
    scope::{Selector, Snapshot, Verdict, WatchedNamespace},
    suspension::is_suspended,
};

use super::{Awaited, Caches, LeaderFacts};
use crate::{
    catalog::{ParsedClass, class_of},
    class::status::{NamespaceSummary, Selection},
    namespace::suspension,
};

/// The namespaces that use a class, and what their bindings report.
#[derive(Default)]
pub(super) struct ClassUsage {
    /// The namespaces that request the class, whether they have its objects or not, and those that have left the scope
    /// with it.
    pub(super) namespaces: Vec<NamespaceSummary>,
    /// Namespaces in our scope that another instance manages, with the name of that instance.
    pub(super) elsewhere: Vec<(String, String)>,
    /// The objects with `nsclass.io/wait-for` in those of our canaries that are ready with the latest revision.
    pub(super) awaited: Vec<Awaited>,
    /// The items of those objects, also in the canaries of other instances.
    pub(super) awaited_items: BTreeSet<ItemRef>,
    /// The failures that can halt a rollout, by namespace.
    pub(super) not_ready: BTreeMap<String, NotReady>,
    /// The items that fail, by namespace. Only for a class with rollouts.
    pub(super) failures: BTreeMap<String, Failures>,
    /// The instances that manage a namespace of the class, or are about to.
    pub(super) instances: BTreeSet<String>,
    /// A managed namespace requests it.
    pub(super) requested: bool,
    /// A namespace that is not managed requests it.
    pub(super) requested_elsewhere: bool,
    /// A namespace has objects of the class. If the class is being deleted, only namespaces count that have not
    /// recorded yet when their objects will be deleted.
    pub(super) bound: bool,
}

/// What a binding says about its failure.
pub(super) struct NotReady {
    pub(super) message: String,
    pub(super) since: Timestamp,
    /// Its recorded keys.
    pub(super) values: BTreeMap<String, String>,
}

impl NotReady {
    fn of(binding: &NamespaceClassBinding) -> Option<Self> {
        let status = binding.status.as_ref()?;
        let ready = get_condition(&status.conditions, conditions::READY)?;
        Some(Self {
            message: ready.message.clone(),
            since: ready.last_transition_time.0,
            values: status.values.clone(),
        })
    }
}

impl ClassUsage {
    pub(super) fn of(
        caches: Caches<'_>,
        object: &DynamicObject,
        latest: &ParsedClass,
        bindings: impl FnOnce(&mut dyn FnMut(&NamespaceClassBinding)),
    ) -> Self {
        let Caches { scope, settings, .. } = caches;
        let class = &*object.name_any();
        let deleting = object.metadata.deletion_timestamp.is_some();

        let mut usage = Self::default();
        let mut summaries = usage.note_requests(caches, class);
        let mut unbound: BTreeSet<String> = summaries.keys().cloned().collect();

        let waiting_class = latest.waiting_for_health();
        let canary = latest.compiled.as_ref().ok().and_then(|class| class.canary());
        let is_canary = |name: &str| {
            canary
                .is_some_and(|canary| scope.namespace(name).is_some_and(|namespace| canary.matches(namespace.labels())))
        };

        bindings(&mut |binding| {
            let name = &binding.spec.namespace_name;
            let requested_class = binding.status.as_ref().map_or("", |status| status.requested_class.as_str());
            let asks_for_class =
                requested_class == class || (requested_class.is_empty() && binding.spec.class_name == class);
            if asks_for_class
                && latest.rollout.is_some()
                && let Some(failures) = binding.status.as_ref().and_then(BindingStatus::current_failures)
            {
                usage.failures.insert(name.clone(), failures.clone());
            }

            if asks_for_class && has_left_scope(caches, binding) {
                summaries.insert(name.clone(), NamespaceSummary::of(binding).out_of_scope());
            } else if asks_for_class {
                let mut summary = NamespaceSummary::of(binding);
                if !deleting && is_outdated(caches, class, binding, &summary) {
                    summary.ready = None;
                    summary.reason.clear();
                }
                if let Some(class) = waiting_class
                    && summary.is_ready_with(latest.revision)
                    && is_canary(name)
                {
                    usage.note_awaited(caches, class, binding);
                }
                if latest.rollout.is_some()
                    && summary.ready == Some(false)
                    && !summary.is_on_hold()
                    && let Some(failure) = NotReady::of(binding)
                {
                    usage.not_ready.insert(name.clone(), failure);
                }
                summaries.insert(name.clone(), summary);
            }

            let instance = &binding.spec.instance;
            if (asks_for_class || binding.spec.class_name == class) && !instance.is_empty() {
                unbound.remove(name);
                if !usage.instances.contains(instance) {
                    usage.instances.insert(instance.clone());
                }
            }

            if binding.spec.class_name == class {
                usage.bound |= !deleting || is_awaited(caches, object, binding);
                if let Some(instance) = other_instance(scope, settings, binding) {
                    usage.elsewhere.push((name.clone(), instance.to_owned()));
                }
            }
        });

        if !unbound.is_empty() {
            usage.instances.insert(settings.config.instance.clone());
        }

        // Nobody should wait for a namespace that is being deleted, because that can take any time.
        summaries.retain(|_, summary| !summary.says(&[Reason::NamespaceTerminating]));
        for summary in summaries.values_mut() {
            summary.is_canary = is_canary(&summary.namespace);
        }
        usage.namespaces = summaries.into_values().collect();
        usage
    }

    /// Notes whether namespaces request the class. Returns an empty summary for each that should have a binding.
    fn note_requests(&mut self, caches: Caches<'_>, class: &str) -> BTreeMap<String, NamespaceSummary> {
        let Caches { scope, settings, .. } = caches;
        let mut summaries = BTreeMap::new();
        for namespace in scope.namespaces().filter(|namespace| class_of(namespace) == Some(class)) {
            let name = namespace.name_any();
            if settings.is_reserved(&name) {
                continue;
            }
            if scope.verdict(&name) == Verdict::InScope {
                // A namespace that is being deleted gets no new binding.
                if namespace.metadata.deletion_timestamp.is_none() {
                    summaries.insert(name.clone(), NamespaceSummary { namespace: name, ..NamespaceSummary::default() });
                }
                self.requested = true;
            } else {
                self.requested_elsewhere = true;
            }
        }
        summaries
    }

    /// Notes the objects with `nsclass.io/wait-for` in one canary.
    fn note_awaited(&mut self, caches: Caches<'_>, class: &CompiledClass<'_>, binding: &NamespaceClassBinding) {
        let awaited = Awaited::of(class, binding, &caches.settings.guarded);
        self.awaited_items.extend(awaited.iter().map(|object| object.item.clone()));
        if caches.scope.verdict(&binding.spec.namespace_name) == Verdict::InScope {
            self.awaited.extend(awaited);
        }
    }
}

/// Whether no instance manages the namespace. A new scope counts for all namespaces at once, although their bindings
/// are written one by one.
fn has_left_scope(Caches { scope, settings, .. }: Caches<'_>, binding: &NamespaceClassBinding) -> bool {
    let BindingSpec { namespace_name: name, instance, .. } = &binding.spec;
    if instance.is_empty() {
        scope.verdict(name) != Verdict::InScope || settings.is_reserved(name)
    } else {
        *instance == settings.config.instance && scope.verdict(name) == Verdict::OutOfScope
    }
}

/// The other instance that manages this namespace, if it is in our scope (scope.md S35).
pub fn other_instance<'b>(
    scope: &Snapshot,
    settings: &Settings,
    binding: &'b NamespaceClassBinding,
) -> Option<&'b str> {
    let other = &binding.spec.instance;
    let elsewhere = !other.is_empty() && *other != settings.config.instance;
    (elsewhere && scope.verdict(&binding.spec.namespace_name) == Verdict::InScope).then_some(other)
}

/// Whether the finalizer of a deleted class waits for this binding to record when its objects will be deleted. It does
/// not wait for namespaces that are suspended, not managed or being deleted.
fn is_awaited(caches: Caches<'_>, class: &DynamicObject, binding: &NamespaceClassBinding) -> bool {
    let Some(status) = &binding.status else { return false };
    let is_recorded = status.objects_go.as_ref().is_some_and(|gone| gone.class_deleted);
    let is_reconciled = caches.scope.namespace(&binding.spec.namespace_name).is_some_and(|namespace| {
        namespace.metadata.deletion_timestamp.is_none()
            && !is_suspended(namespace.annotations())
            && !caches.settings.is_reserved(&binding.spec.namespace_name)
    });
    is_reconciled
        && !is_suspended(class.annotations())
        && !binding.spec.instance.is_empty()
        && !status.is_empty()
        && !is_recorded
}

/// Whether a binding reports a state that is over, so that it says nothing about the class. Each class that is created
/// or resumed finds such bindings. So does a namespace that has the name of a deleted one.
fn is_outdated(caches: Caches<'_>, class: &str, binding: &NamespaceClassBinding, summary: &NamespaceSummary) -> bool {
    let namespace = caches.scope.namespace(&summary.namespace).filter(|namespace| class_of(namespace) == Some(class));
    let Some(namespace) = namespace else { return false };
    if summary.says(&[Reason::NamespaceTerminating]) {
        return namespace.metadata.deletion_timestamp.is_none();
    }
    if summary.ready == Some(true) {
        return binding.status.as_ref().map(|status| &status.observed_namespace_uid) != namespace.metadata.uid.as_ref();
    }
    if summary.says(&[Reason::Suspended]) {
        return suspension(caches.catalog, namespace, Some(binding)).is_none();
    }
    summary.says(&[Reason::ClassNotFound, Reason::OptingOut])
}

/// The managed namespaces that a class selects and that have no class label yet.
pub(super) fn unlabelled(Caches { catalog, scope, settings }: Caches<'_>, class: &DynamicObject) -> Vec<String> {
    let compiled = catalog.parsed(class).compiled.ok();
    let Some(selector) = compiled.as_ref().and_then(|class| class.selector()) else { return Vec::new() };
    let selected = scope.namespaces().filter(|namespace| awaits_label(namespace, selector));
    let names = selected.map(|namespace| namespace.name_any());
    names.filter(|name| scope.verdict(name) == Verdict::InScope && !settings.is_reserved(name)).collect()
}

/// Whether a class with this selector waits for the namespace to get a class label, provided that it is managed.
pub fn awaits_label(namespace: &WatchedNamespace, selector: &Selector) -> bool {
    namespace.metadata.deletion_timestamp.is_none()
        && !is_suspended(namespace.annotations())
        && !namespace.labels().contains_key(CLASS_LABEL)
        && selector.matches(namespace.labels())
}

/// What the selector of a class does, if it has one.
pub(super) fn selection(scope: &Snapshot, name: &str, leader: &LeaderFacts) -> Option<Selection> {
    let own_class = leader.selecting.get(name)?;
    let mut selection = Selection { refused: leader.label_refused.clone(), ..Selection::default() };
    for namespace in scope.namespaces() {
        let selected = namespace.annotations().get(SELECTED_ANNOTATION);
        let Some(class) = class_of(namespace).filter(|class| selected.is_some_and(|selected| selected == class)) else {
            continue;
        };
        selection.chosen += usize::from(class == name);

        let mut others = leader.selecting.values().filter(|other| other.name != name);
        let shares =
            |other: &&Selecting| (class == name || other.name == class) && other.selector.matches(namespace.labels());
        if let Some(other) = others.find(shares)
            && own_class.selector.matches(namespace.labels())
        {
            selection.shared.push((namespace.name_any(), other.name.clone()));
        }
    }

    // Replicas have their namespaces in different orders.
    selection.shared.sort();
    Some(selection)
}
