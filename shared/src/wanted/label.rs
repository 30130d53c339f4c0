//! Which class label a namespace should have (class.md C66).

use kube::ResourceExt;
use kube::core::DynamicObject;

use super::catalog::Catalog;
use crate::api::ClassStatus;
use crate::class::path::FieldPath;
use crate::class::selection::{self, Choice, Selecting, choose};
use crate::config::Settings;
use crate::names::{CLASS_LABEL, SELECTED_ANNOTATION};
use crate::plan::is_suspended;
use crate::scope::{Verdict, WatchedNamespace};

/// The class that a namespace requests.
pub fn class_of(namespace: &WatchedNamespace) -> Option<&str> {
    namespace.labels().get(CLASS_LABEL).map(String::as_str).filter(|class| !class.is_empty())
}

/// The selector of a class, if it takes effect. A class that was accepted once goes on selecting, or a mistake in it would
/// leave new namespaces without guardrails.
pub fn selecting(catalog: &dyn Catalog, settings: &Settings, class: &DynamicObject) -> Option<Selecting> {
    let selector = catalog.parsed(class).compiled.ok()?.selector()?.clone();
    let was_accepted = catalog.is_accepted(class) || ClassStatus::of(class).is_some_and(|it| it.revision.is_some());
    let is_trusted = selection::check(&FieldPath::default(), Some(&selector), &settings.guarded).is_empty();
    let created = class.metadata.creation_timestamp.as_ref().map(|time| time.0);
    (was_accepted && is_trusted && class.metadata.deletion_timestamp.is_none()).then(|| Selecting {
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
    if scope != Verdict::InScope
        || settings.is_reserved(&namespace.name_any())
        || namespace.metadata.deletion_timestamp.is_some()
        || is_suspended(namespace.annotations())
    {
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
