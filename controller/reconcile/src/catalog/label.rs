//! Which class label a namespace should have (class.md C66).

use jiff::Timestamp;
use kube::{ResourceExt, core::DynamicObject};
use nsclass_shared::{
    api::{ClassStatus, NamespaceClassBinding},
    class::{
        check::selection::{self, Choice, Selecting, choose},
        path::FieldPath,
    },
    config::Settings,
    names::{CLASS_LABEL, SELECTED_ANNOTATION},
    scope::{Verdict, WatchedNamespace},
    suspension::is_suspended,
};

use super::Catalog;

/// The class that takes over a selected namespace after its class is deleted (class.md C66).
#[derive(Clone, Debug)]
pub(crate) struct Successor {
    pub(crate) class: String,
    /// Whether it is accepted and not suspended.
    pub(crate) is_usable: bool,
}

/// The class that a namespace requests.
pub fn class_of(namespace: &WatchedNamespace) -> Option<&str> {
    namespace.labels().get(CLASS_LABEL).map(String::as_str).filter(|class| !class.is_empty())
}

/// The selector of a class, if it takes effect. A class that was accepted once goes on selecting, or a mistake in it
/// would leave new namespaces without guardrails.
pub fn selecting(catalog: &dyn Catalog, settings: &Settings, class: &DynamicObject) -> Option<Selecting> {
    let selecting = selector(catalog, settings, class)?;
    let was_accepted =
        catalog.is_accepted(class) || ClassStatus::of(class).is_some_and(|status| status.revision.is_some());
    was_accepted.then_some(selecting)
}

/// The selector of a class, unless the class is being deleted or tenants can set its labels.
fn selector(catalog: &dyn Catalog, settings: &Settings, class: &DynamicObject) -> Option<Selecting> {
    let selector = catalog.parsed(class).compiled.ok()?.selector()?.clone();
    let is_trusted = selection::check(&FieldPath::default(), Some(&selector), &settings.guarded).is_empty();
    let created = class.metadata.creation_timestamp.as_ref().map(|time| time.0);
    (is_trusted && class.metadata.deletion_timestamp.is_none()).then(|| Selecting {
        name: class.name_any(),
        created,
        selector,
    })
}

/// What to do with the class label of a namespace. `classes` are all that are [`selecting`].
pub fn class_label<'c>(
    catalog: &dyn Catalog,
    settings: &Settings,
    namespace: &WatchedNamespace,
    scope: Verdict,
    classes: impl IntoIterator<Item = &'c Selecting>,
) -> Choice<'c> {
    if !may_be_labelled(settings, namespace, scope) {
        return Choice::Keep;
    }
    let selected = namespace.annotations().get(SELECTED_ANNOTATION).map(String::as_str);
    let choice = choose(namespace.labels(), selected, |_| true, classes);
    let lets_go = |name: &str| {
        let class = catalog.get(name).filter(|class| class.metadata.deletion_timestamp.is_none());
        class.is_some_and(|class| catalog.is_accepted(&class)) && catalog.suspended_part(name).is_none()
    };
    match choice {
        Choice::Set(class) if catalog.suspended_part(class).is_some() => Choice::Keep,
        Choice::Set(_) | Choice::Remove if class_of(namespace).is_none_or(lets_go) => choice,
        _ => Choice::Keep,
    }
}

/// Whether the class that selected a namespace no longer does.
pub fn is_deselected(catalog: &dyn Catalog, settings: &Settings, namespace: &WatchedNamespace) -> bool {
    let class = selected_by(namespace).and_then(|class| catalog.get(class));
    class.is_some_and(|class| {
        selector(catalog, settings, &class).is_none_or(|selecting| !selecting.selector.matches(namespace.labels()))
    })
}

/// The class in the label, if the controller has set it.
fn selected_by(namespace: &WatchedNamespace) -> Option<&str> {
    class_of(namespace)
        .filter(|class| namespace.annotations().get(SELECTED_ANNOTATION).is_some_and(|selected| selected == class))
}

/// The class to which the label moves now, because the class that had selected the namespace is deleted and its
/// `optOutDelay` has ended. Only the binding can tell a deleted class from an absent one (class.md C03).
pub fn next_class(
    catalog: &dyn Catalog,
    settings: &Settings,
    (namespace, scope): (&WatchedNamespace, Verdict),
    binding: &NamespaceClassBinding,
    now: Timestamp,
) -> Option<String> {
    let class = &binding.spec.class_name;
    let gone = binding.status.as_ref()?.objects_go.as_ref()?;
    let is_due = gone.class_deleted && gone.at.0 <= now && class_of(namespace) == Some(class);
    if is_due { class_after_deletion(catalog, settings, namespace, scope) } else { None }
}

/// The class to which the label moves, provided that the class in the label has been deleted.
pub fn class_after_deletion(
    catalog: &dyn Catalog,
    settings: &Settings,
    namespace: &WatchedNamespace,
    scope: Verdict,
) -> Option<String> {
    let may_move =
        may_be_labelled(settings, namespace, scope) && catalog.suspended_part(class_of(namespace)?).is_none();
    if !may_move {
        return None;
    }
    successor(catalog, settings, namespace).filter(|next| next.is_usable).map(|next| next.class)
}

/// Another class that selects the namespace, if the one that had selected it is deleted or absent.
pub(crate) fn successor(catalog: &dyn Catalog, settings: &Settings, namespace: &WatchedNamespace) -> Option<Successor> {
    let class = selected_by(namespace)?;
    if catalog.get(class).is_some_and(|class| class.metadata.deletion_timestamp.is_none()) {
        return None;
    }
    let candidate = |class: &DynamicObject| {
        let found =
            selector(catalog, settings, class).filter(|selecting| selecting.selector.matches(namespace.labels()))?;
        let is_usable = catalog.is_accepted(class) && catalog.suspended_part(&found.name).is_none();
        Some((!is_usable, found.created, found.name))
    };
    let (is_unusable, _, class) = catalog.all().iter().filter_map(|class| candidate(class)).min()?;
    Some(Successor { class, is_usable: !is_unusable })
}

fn may_be_labelled(settings: &Settings, namespace: &WatchedNamespace, scope: Verdict) -> bool {
    scope == Verdict::InScope
        && !settings.is_reserved(&namespace.name_any())
        && namespace.metadata.deletion_timestamp.is_none()
        && !is_suspended(namespace.annotations())
}
