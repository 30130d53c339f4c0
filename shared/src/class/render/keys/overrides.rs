//! Compares the overrides of a namespace with its class (class.md C159).

use super::KeyCatalog;
use crate::{
    class::{
        parse::{condition::Holds, guarded::GuardedKeys, variables::Variables},
        render::{
            exception::UnmatchedException,
            object,
            overrides::{BadOverride, Overrides, key_of, object_of},
            unknown_keys::UnknownKey,
        },
    },
    identity::Gvk,
    kinds::Scope,
};

impl KeyCatalog<'_> {
    /// The overrides that no item of the class could match. There are none while the class is unknown.
    pub fn unmatched_overrides(&self, class: &str, namespace: &str, overrides: &Overrides) -> Vec<UnknownKey> {
        let Some(items) = (!overrides.is_empty()).then(|| self.item_names(class, namespace)).flatten() else {
            return Vec::new();
        };
        let mismatch = |key: &str| {
            let (kind, name) = object_of(key)?;
            UnmatchedException::of(&format!("{kind}/{name}"), class, &items)
        };
        let describe = |key: &str| {
            let meant = mismatch(key).and_then(|mismatch| {
                let (kind, name) = mismatch.meant()?.split_once('/')?;
                key_of(kind, name)
            });
            let offer = meant.map(|meant| format!("; did you mean {meant}?")).unwrap_or_default();
            UnknownKey {
                key: key.to_owned(),
                words: format!("the override {key} names no item of class {class}{offer}"),
            }
        };
        overrides.without_item(|key| mismatch(key).is_none()).into_iter().map(describe).collect()
    }

    /// The bad overrides, for classes that were read [with their items](super::ClassKeys::with_lists). Any pod can see
    /// them, so they quote no amount of a class.
    pub fn bad_overrides(
        &self,
        class: &str,
        overrides: &Overrides,
        variables: &Variables<'_>,
        guarded: &GuardedKeys,
    ) -> Vec<BadOverride> {
        let mut all: Vec<BadOverride> = overrides.bad_for_any_object().collect();
        if overrides.is_empty() {
            return all;
        }
        let items = self.readers(class).into_iter().filter_map(|reader| Some(&reader.item.as_ref()?.0));
        for item in items
            .filter(|item| key_of(&item.gvk().kind, "").is_some() && item.applies(variables, guarded) == Holds::Yes)
        {
            let Some(mut object) = object::make(item, &|_: &Gvk| Scope::Namespaced, variables, None).object else {
                continue;
            };
            let Some(key) = object.override_key(variables.namespace()) else { continue };
            let is_bad = matches!(overrides.apply(&key, &object.name, &mut object.manifest), Some(Err(_)));
            if is_bad && all.iter().all(|bad| bad.key != key) {
                let why = format!("{} does not fit the other fields of the object", overrides.written(&key));
                all.push(BadOverride { key, why });
            }
        }
        all
    }
}
