//! Adds what included classes define to a class (class.md C61).

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use super::{
    CompiledClass, CompiledItem, IncludedKeys, ItemSettings, OwnRollout, duplicates, rollout_source, too_many_bytes,
    too_many_items,
};
use crate::{
    api::{ClassSpec, FieldId, Host, NamespaceMetadata, OnDelete},
    class::{
        budget::MAX_CLASS_BYTES,
        finding::{Finding, Reason, sentences},
        parse::guarded::GuardedKeys,
        path::FieldPath,
    },
    json::Json,
};

/// The most classes between a class and one that it includes through others.
const MAX_BETWEEN: usize = 10;

/// A class that several classes can include.
type Shared = Arc<CompiledClass<'static>>;

/// Finds a class by its name, or says why there is none.
pub type Find<'f> = dyn Fn(&str) -> Result<Shared, String> + 'f;

/// A class with its own items and `namespaceMetadata`, and those of all classes that it includes, each class once.
///
/// An included class that cannot be used is an error of the whole class. The items of the others are there
/// nevertheless, so that their objects are still repaired.
pub fn compose(class: &Shared, guarded: &GuardedKeys, find: &Find<'_>) -> Shared {
    if class.includes.is_empty() {
        return class.clone();
    }

    let mut composition = Composition { find, guarded, path: Vec::new(), parts: BTreeMap::new(), findings: Vec::new() };
    composition.add(class);
    Arc::new(composition.merge(class))
}

struct Composition<'f> {
    find: &'f Find<'f>,
    guarded: &'f GuardedKeys,
    /// The names of the classes that are being added. Each includes the next one.
    path: Vec<String>,
    parts: BTreeMap<String, ClassPart>,
    findings: Vec<Finding>,
}

struct ClassPart {
    class: Shared,
    /// The names of all classes that it includes, directly or through others.
    includes: BTreeSet<String>,
}

impl Composition<'_> {
    /// Adds the classes that a class includes, then the class.
    fn add(&mut self, class: &Shared) {
        self.path.push(class.name.clone());

        let mut included_names = BTreeSet::new();
        for name in &class.includes {
            if !self.parts.contains_key(name) {
                match self.find(name) {
                    Ok(included) => self.add(&included),
                    Err(message) => {
                        let path = FieldPath::of(["spec", "includes"]);
                        let remedy = "create or correct that class, or remove it from spec.includes";
                        self.findings.push(Finding::of_class(Reason::ClassInvalid, &path, message, remedy));
                    }
                }
            }
            if let Some(part) = self.parts.get(name) {
                included_names.extend(part.includes.iter().chain([name]).cloned());
            }
        }

        self.path.pop();
        self.parts.insert(class.name.clone(), ClassPart { class: class.clone(), includes: included_names });
    }

    /// The class to include, or why it cannot be included.
    fn find(&self, name: &str) -> Result<Shared, String> {
        if self.path.iter().any(|above| above == name) {
            return Err(format!("NamespaceClass {name} includes itself: {} > {name}", self.path.join(" > ")));
        }
        if self.path.len() > MAX_BETWEEN {
            return Err(format!("NamespaceClass {name} is included through more than {MAX_BETWEEN} others"));
        }

        let class = (self.find)(name).map_err(|why| format!("NamespaceClass {name} {why}"))?;
        let faults = class.faults(self.guarded);
        if faults.is_empty() {
            return Ok(class);
        }
        Err(format!("NamespaceClass {name} is invalid: {}", sentences(&faults)))
    }

    fn merge(mut self, class: &Shared) -> CompiledClass<'static> {
        let mut findings = class.findings.clone();
        let mut items = class.items.clone();
        findings.append(&mut self.findings);

        let item_count = self.parts.values().map(|part| part.class.items.len()).sum();
        if let Some(error) = too_many_items(item_count) {
            findings.push(error);
            return CompiledClass { items, findings, ..CompiledClass::clone(class) };
        }
        self.add_included_items(class, &mut items, &mut findings);

        let mut included_keys = IncludedKeys::new();
        let labels = self.entries("labels", |metadata| &metadata.labels, &mut included_keys, &mut findings);
        let annotations =
            self.entries("annotations", |metadata| &metadata.annotations, &mut included_keys, &mut findings);
        let namespace_metadata = NamespaceMetadata { labels, annotations };

        let is_used = |class: &String, id: &FieldId| included_keys.get(id).is_some_and(|(from, _)| from == class);
        let key_templates = self
            .parts
            .iter()
            .flat_map(|(name, part)| part.class.key_templates.iter().filter(|(id, _)| is_used(name, id)))
            .cloned()
            .collect();
        included_keys.retain(|_, (from, _)| *from != class.name);

        let mut merged = CompiledClass {
            items,
            namespace_metadata,
            key_templates,
            included_keys,
            findings,
            specs: self.parts.values().flat_map(|part| part.class.specs.clone()).collect(),
            ..CompiledClass::clone(class)
        };
        merged.keep_used_inputs(self.parts.values().flat_map(|part| part.class.inputs.clone()));
        self.inherit_rollout(&mut merged);
        merged
    }

    /// Gives a class without `rollout` that of an included class (class.md C70).
    fn inherit_rollout(&self, merged: &mut CompiledClass<'static>) {
        let source = rollout_source(&merged.name, |name| {
            let class = &self.parts.get(name)?.class;
            Some(OwnRollout { is_set: class.rollout().is_some(), includes: class.includes.clone() })
        });
        if let Some(source) = source
            && source != merged.name
        {
            let included = &self.parts[&source].class;
            merged.settings.rollout.clone_from(&included.settings.rollout);
            merged.canary.clone_from(&included.canary);
            merged.rollout_from = Some(source);
        }
    }

    /// Adds the items of the included classes to those of `class`, and checks all of them for duplicates and size.
    fn add_included_items(&self, class: &Shared, items: &mut Vec<CompiledItem<'static>>, findings: &mut Vec<Finding>) {
        for (name, part) in self.parts.iter().filter(|(name, _)| **name != class.name) {
            for item in part.class.items.iter().filter(|item| !is_replaced(item, name, &self.parts)) {
                let included = item.included_from(&part.class);
                findings.extend(part.class.errors_of(item).map(|error| {
                    let item = Some(included.item_ref().clone());
                    Finding { item, ..error.clone() }
                }));
                items.push(included);
            }
        }

        // The duplicates within each class are found again.
        findings.retain(|finding| finding.reason != Reason::DuplicateResource);
        let part = |item: &CompiledItem<'_>| &self.parts[item.included_class().unwrap_or(&class.name)];
        findings.extend(duplicates::resolve(items, |a, b| part(a).includes.contains(&part(b).class.name)));

        let size = |of: fn(&Json<'static>) -> usize| items.iter().map(|item| of(item.manifest())).sum::<usize>();
        if size(Json::most_bytes) > MAX_CLASS_BYTES && size(Json::bytes) > MAX_CLASS_BYTES {
            findings.push(too_many_bytes(size(Json::bytes)));
        }
    }

    /// The labels or annotations that the classes set on the namespace.
    fn entries(
        &self,
        field: &str,
        keys_of: fn(&NamespaceMetadata) -> &BTreeMap<String, String>,
        origins: &mut IncludedKeys,
        findings: &mut Vec<Finding>,
    ) -> BTreeMap<String, String> {
        let mut merged = BTreeMap::new();
        for (name, part) in &self.parts {
            for (key, value) in keys_of(&part.class.namespace_metadata) {
                let mut including_parts = self.parts.values().filter(|other| other.includes.contains(name));
                let is_overridden =
                    including_parts.any(|other| keys_of(&other.class.namespace_metadata).contains_key(key));
                if is_overridden {
                    continue;
                }

                let ClassSpec { adoption, on_delete, .. } = part.class.settings;
                let settings = ItemSettings { adoption, on_delete: Some(on_delete), ..ItemSettings::default() };
                let id = FieldId::new(Host::Namespace, field, key);
                // If two classes set the same value, the one that keeps it decides.
                if on_delete == OnDelete::Orphan || !origins.contains_key(&id) {
                    origins.insert(id, (name.clone(), settings));
                }

                // The same text can read inputs with different declarations.
                let entry = (value, part.class.key_template(field, key));
                let earlier_entry = merged.insert(key, entry);
                if earlier_entry.is_some_and(|other| other != entry) {
                    let path = FieldPath::of(["spec", "namespaceMetadata", field, key]);
                    let message = "two included classes set different values";
                    let remedy = "set the value in this class";
                    findings.push(Finding::of_class(Reason::ClassInvalid, &path, message, remedy));
                }
            }
        }
        merged.into_iter().map(|(key, (value, _))| (key.clone(), value.clone())).collect()
    }
}

/// Whether a class that includes the class `from` of this item replaces it in all namespaces.
fn is_replaced(item: &CompiledItem<'static>, from: &str, parts: &BTreeMap<String, ClassPart>) -> bool {
    let mut above = parts.values().filter(|part| part.includes.contains(from));
    above.any(|part| part.class.items.iter().any(|other| other.hides(item)))
}

#[cfg(test)]
mod tests;
