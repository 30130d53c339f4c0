//! Finds the mistyped keys of a namespace from the caches alone (class.md C123).

use std::sync::Arc;

use kube::{ResourceExt, core::DynamicObject};

use crate::{
    catalog::Catalog,
    class::keys::{ClassKeys, KeyCatalog, Slip},
    config::Settings,
    names::GUARDED_PREFIX,
    scope::WatchedNamespace,
};

pub(super) fn of(catalog: &dyn Catalog, settings: &Settings, class: &str, namespace: &WatchedNamespace) -> Vec<Slip> {
    let labels = namespace.labels();
    let annotations = namespace.annotations();
    if !labels.keys().chain(annotations.keys()).any(|key| key.starts_with(GUARDED_PREFIX)) {
        return Vec::new();
    }
    let among = |classes: Vec<Arc<DynamicObject>>| {
        let compiled = classes.iter().filter_map(|class| catalog.parsed(class).compiled.ok());
        let keys: Vec<_> = compiled.map(|class| ClassKeys::of(&class)).collect();
        KeyCatalog::from_iter(&keys).slips(class, labels, annotations, &settings.guarded)
    };
    // Other classes can only excuse a key, so few namespaces need all of them.
    let suspects = among(catalog.included_in(class).iter().filter_map(|name| catalog.get(name)).collect());
    if suspects.is_empty() { suspects } else { among(catalog.all()) }
}
