//! Collects from the caches which namespaces use a class, and in which state they are.

use std::collections::BTreeMap;

use kube::{ResourceExt, api::DynamicObject};
use nsclass_shared::{
    api::NamespaceClassBinding,
    config::Settings,
    names,
    plan::{class_status::NamespaceSummary, is_suspended},
    reason::Reason,
    scope::Verdict,
    wanted::Catalog,
};

use crate::{
    namespace::scope,
    state::context::{Context, class_of},
};

/// The namespaces that use a class, and what their bindings report.
#[derive(Default)]
pub(super) struct ClassUsage {
    /// The namespaces that request the class, whether they have its objects or not.
    pub(super) namespaces: Vec<NamespaceSummary>,
    pub(super) elsewhere: Vec<(String, String)>,
    /// A managed namespace requests it.
    pub(super) requested: bool,
    /// A namespace that is not managed requests it.
    pub(super) requested_elsewhere: bool,
    /// A namespace has objects of the class. If the class is being deleted, only namespaces count that have not
    /// recorded yet when their objects will be deleted.
    pub(super) bound: bool,
}

impl ClassUsage {
    pub(super) fn of(context: &Context, class: &str, deleting: bool) -> Self {
        let (settings, scope) = (context.settings(), context.scope.handle().load_full());
        let (mut usage, mut asking) = (Self::default(), BTreeMap::new());
        for namespace in scope.namespaces() {
            let name = namespace.name_any();
            let asks = namespace.labels().get(names::CLASS_LABEL).is_some_and(|label| label == class);
            if !asks || settings.is_reserved(&name) {
                continue;
            }
            if scope.verdict(&name) == Verdict::InScope {
                // A namespace that is being deleted gets no new binding.
                if namespace.metadata.deletion_timestamp.is_none() {
                    asking.insert(name.clone(), NamespaceSummary { namespace: name, ..NamespaceSummary::default() });
                }
                usage.requested = true;
            } else {
                usage.requested_elsewhere = true;
            }
        }
        let others = scope::OtherInstances::of(context);
        context.bindings.visit(|binding| {
            let name = &binding.spec.namespace_name;
            let asked_for = binding.status.as_ref().map_or("", |status| status.requested_class.as_str());
            let asks = asked_for == class || (asked_for.is_empty() && binding.spec.class_name == class);
            // If a binding names no instance, the namespace is not managed.
            if asks && !binding.spec.instance.is_empty() {
                asking.insert(name.clone(), NamespaceSummary::of(binding));
            }
            if binding.spec.class_name == class {
                usage.bound |= !deleting || is_awaited(context, &settings, binding);
                usage.elsewhere.extend(others.manager_of(binding).map(|other| (name.clone(), other.to_owned())));
            }
        });
        // Nobody should wait for a namespace that is being deleted, because that can take any time.
        asking.retain(|_, summary| !summary.says(&[Reason::NamespaceTerminating]));
        let canary = context.classes.get(class).and_then(|class| context.classes.canary(&class));
        for summary in asking.values_mut() {
            let labels = scope.namespace(&summary.namespace).map(|namespace| namespace.labels());
            summary.is_canary = labels.zip(canary.as_ref()).is_some_and(|(labels, canary)| canary.matches(labels));
            if !deleting && is_outdated(context, class, summary) {
                summary.ready = None;
            }
        }
        usage.namespaces = asking.into_values().collect();
        usage
    }
}

/// Whether the finalizer of a deleted class waits for this binding to record when its objects will be deleted. It does
/// not wait for namespaces that are suspended, not managed or being deleted.
fn is_awaited(context: &Context, settings: &Settings, binding: &NamespaceClassBinding) -> bool {
    let Some(status) = &binding.status else { return false };
    let is_recorded = status.objects_go.as_ref().is_some_and(|gone| gone.class_deleted);
    let namespace = context.namespace(&binding.spec.namespace_name);
    let acts = namespace.is_some_and(|namespace| {
        namespace.metadata.deletion_timestamp.is_none()
            && !is_suspended(namespace.annotations())
            && !settings.is_reserved(&binding.spec.namespace_name)
    });
    let class = context.classes.get(&binding.spec.class_name);
    let is_suspended = class.is_some_and(|class| is_suspended(class.annotations()));
    acts && !is_suspended && !binding.spec.instance.is_empty() && !status.is_empty() && !is_recorded
}

/// Whether a class, or one that it includes, is suspended.
pub(super) fn is_class_suspended(context: &Context, class: &str) -> bool {
    context.classes.suspended_part(class).is_some()
}

fn has_suspended_class(context: &Context, binding: &NamespaceClassBinding) -> bool {
    binding.waiting_classes().chain([&*binding.spec.class_name]).any(|class| is_class_suspended(context, class))
}

/// Whether a binding reports a state that is over, so that it is not a failure of the class. Each class
/// that is created or resumed finds such bindings.
fn is_outdated(context: &Context, class: &str, summary: &NamespaceSummary) -> bool {
    let namespace = context.namespace(&summary.namespace).filter(|namespace| class_of(namespace) == class);
    let Some(namespace) = namespace else { return false };
    if !summary.says(&[Reason::Suspended]) {
        return summary.says(&[Reason::ClassNotFound, Reason::OptingOut]);
    }
    !(is_suspended(namespace.annotations())
        || is_class_suspended(context, class)
        || context.bindings.get(&summary.namespace).ok().flatten().is_some_and(|it| has_suspended_class(context, &it)))
}

/// The managed namespaces that a class selects and that have no class label yet.
pub(super) fn unlabelled(context: &Context, class: &DynamicObject) -> Vec<String> {
    let Some(selector) = context.classes.selector(class) else { return Vec::new() };
    let (settings, scope) = (context.settings(), context.scope.handle().load_full());
    let selected = scope.namespaces().filter(|namespace| {
        let labels = namespace.labels();
        namespace.metadata.deletion_timestamp.is_none()
            && !is_suspended(namespace.annotations())
            && !labels.contains_key(names::CLASS_LABEL)
            && selector.matches(labels)
    });
    let names = selected.map(|namespace| namespace.name_any());
    names.filter(|name| scope.verdict(name) == Verdict::InScope && !settings.is_reserved(name)).collect()
}
