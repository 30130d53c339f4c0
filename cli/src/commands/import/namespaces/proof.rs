//! Lets the operator render the class for each namespace, and keeps only what comes out as it was read.
//!
//! A **place** is a namespace that can get the new class, with its objects.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, ensure};
use kube::ResourceExt;
use nsclass_reconcile::namespace::ClassState;
use nsclass_shared::{
    api::InputType,
    class::parse::copy::Sources,
    config::Config,
    identity::{Gvk, ObjectIdentity},
    kinds::Scope,
    names::{CLASS_LABEL, EXCEPT_ANNOTATION},
};
use serde_json::{Value, json};

use super::{
    class::{self, Class},
    item::{Item, Key, Purpose, When},
    keys::input_name,
    platform::{Conformed, Place, Platform},
    sharing::Shared,
    stored::is_unchanged,
};
use crate::{
    namespace_keys,
    output::progress,
    preview::{
        classes::{Classes, Environment},
        roles::KnownRoles,
    },
};

/// A class that changes nothing in its namespaces.
pub(super) struct Import<'p> {
    pub(super) class: Class,
    pub(super) items: Vec<Item<'p>>,
    /// The namespaces that get it. It has nothing for the others, or cannot reproduce them.
    pub(super) places: Vec<&'p Place>,
    /// Why frequent objects cannot be items.
    pub(super) refused: Vec<String>,
}

/// Guesses a class, and guesses again without the objects and namespaces that it does not reproduce. The loop ends,
/// because every repetition leaves out at least one more of them.
pub(super) fn import<'p>(platform: &'p Platform, name: &str, shared: &Shared) -> Result<Import<'p>> {
    let environment = Environment {
        roles: KnownRoles::default(),
        teams: std::sync::Arc::default(),
        budgets: BTreeMap::new(),
        settings: Config::default().settings()?,
        kinds: Box::new(|_: &Gvk| Scope::Namespaced),
        sources: Sources::new(),
        revisions: BTreeMap::new(),
        now: jiff::Timestamp::now(),
    };

    let mut places: Vec<&Place> = platform.places.iter().filter(|place| !place.objects.is_empty()).collect();
    let mut wrong_objects = BTreeSet::new();
    loop {
        let (items, refused) = class::items(platform, shared, &places, &wrong_objects);
        let import = Import { class: Class::new(name, &items, &places)?, items, places, refused };
        if import.items.is_empty() {
            return Ok(Import { places: Vec::new(), ..import });
        }

        let class_object = serde_json::from_value(import.class.object.clone())?;
        let classes = Classes::new(&[(name.to_owned(), class_object)].into(), &environment);
        let errors: Vec<String> = classes.catalog.errors(name).iter().map(ToString::to_string).collect();
        ensure!(errors.is_empty(), "the class would not be valid: {}. Name fewer kinds", errors.join("; "));

        let wrong_count_before = wrong_objects.len();
        places = Vec::new();
        for (done, place) in import.places.iter().enumerate() {
            if done % 100 == 0 {
                progress(&format!("comparing namespace {} of {}", done + 1, import.places.len()));
            }
            if let Some(differing) = import.differing(place, name, &classes) {
                places.push(*place);
                wrong_objects.extend(differing);
            }
        }
        progress("");

        if wrong_objects.len() == wrong_count_before && places.len() == import.places.len() {
            return Ok(import);
        }
    }
}

impl<'p> Import<'p> {
    /// The objects of a namespace that the class takes over.
    pub(super) fn adopted(&self, place: &Place) -> impl Iterator<Item = &'p ObjectIdentity> {
        self.items.iter().filter_map(|item| item.members.get(place.name.as_str())).map(|member| member.identity)
    }

    /// The items that a namespace gets unless it says otherwise, and that do not reproduce what it has.
    pub(super) fn exceptions(&self, place: &Place) -> impl Iterator<Item = &Item<'p>> {
        self.items.iter().filter(|item| item.when == When::Always && !item.members.contains_key(place.name.as_str()))
    }

    /// The objects of a namespace that the class takes over with an override.
    pub(super) fn overrides<'a>(&self, place: &'a Place) -> impl Iterator<Item = &'a Conformed> {
        self.adopted(place).filter_map(|object| place.conformed.get(object))
    }

    /// Whether each namespace must have this key.
    pub(super) fn requires(&self, key: &Key) -> bool {
        self.class.object["spec"]["inputs"][input_name(&key.name)]["required"] == true
    }

    /// The document with the keys of each namespace. The class label never comes without the keys, because a missing list has no
    /// subjects.
    pub(super) fn patches(&self, class: &str) -> BTreeMap<String, Value> {
        let patch = |place| namespace_keys::document(&self.metadata(place, class));
        self.places.iter().map(|place| (place.name.clone(), patch(place))).collect()
    }

    fn metadata(&self, place: &Place, class: &str) -> Value {
        let mut metadata = json!({ "name": place.name, "labels": { CLASS_LABEL: class } });
        for item in &self.items {
            let member = item.members.get(place.name.as_str());
            match (&item.when, member) {
                (When::Only(key), Some(_)) => metadata["labels"][key] = json!("true"),
                (When::Unless(key), None) => metadata["labels"][key] = json!("false"),
                _ => {}
            }
            // A namespace that lacks a required list has an empty one.
            for key in item.keys.iter().filter(|key| key.kind == InputType::List && self.requires(key)) {
                metadata["annotations"][&key.name] = json!("");
            }
            for (key, value) in member.iter().flat_map(|member| &member.keys) {
                metadata["annotations"][key] = json!(value);
            }
            // A namespace without the object gets these keys too: its exception needs the name, and they can be required.
            for key in item.keys.iter().filter(|key| key.purpose == Purpose::Origin) {
                if let Some(value) = place.values.get(&key.name) {
                    metadata["annotations"][&key.name] = json!(value);
                }
            }
        }

        for Conformed { key, entries, .. } in self.overrides(place) {
            metadata["annotations"][key] = json!(entries);
        }
        let exceptions: Vec<String> = self.exceptions(place).filter_map(|item| item.exception_in(place)).collect();
        if !exceptions.is_empty() {
            metadata["annotations"][EXCEPT_ANNOTATION] = json!(exceptions.join(","));
        }
        metadata
    }

    /// The objects that should be taken over and are not rendered as they were read. `None` if the namespace cannot get
    /// the class: it has none of its objects, or would get another one.
    fn differing(&self, place: &Place, class: &str, classes: &Classes<'_>) -> Option<Vec<&'p ObjectIdentity>> {
        let mut namespace = place.namespace.clone();
        let patch = self.metadata(place, class);
        let keys =
            |map: &str| serde_json::from_value::<BTreeMap<String, String>>(patch[map].clone()).unwrap_or_default();
        namespace.labels_mut().extend(keys("labels"));
        namespace.annotations_mut().extend(keys("annotations"));

        let (_, ClassState::Accepted(_, rendering)) = classes.situation(&namespace, None).observed.requested? else {
            return None;
        };

        let is_reproduced = |object: &ObjectIdentity| {
            let rendered = rendering.desired.iter().find(|desired| desired.identity == *object);
            let read = place.objects.get(object).and_then(Option::as_ref);
            rendered.zip(read).is_some_and(|(rendered, read)| is_unchanged(read, &rendered.manifest))
        };
        let (reproduced, differing): (Vec<_>, Vec<_>) = self.adopted(place).partition(|object| is_reproduced(object));

        let gets_more = rendering.desired.len() > reproduced.len() || rendering.account.is_some();
        let is_clean = !gets_more && rendering.waiting.is_empty() && rendering.left_out.is_empty();
        (!differing.is_empty() || (is_clean && !reproduced.is_empty())).then_some(differing)
    }
}
