//! The entries of `managedFields`, and changes to their fields. A *path* is a list of keys of `FieldsV1`.

use nsclass_shared::names::{DEPLOYING_MANAGERS, FIELD_MANAGER, PULUMI_MANAGER_PREFIX};
use serde_json::{Value, json};

use crate::live::fields::PathStep;

/// A field, and a manager that holds it.
#[derive(Clone, Debug)]
pub(super) struct HeldField {
    pub(super) manager: String,
    pub(super) path: Vec<String>,
}

impl HeldField {
    pub(super) fn is_metadata(&self) -> bool {
        self.path.first().is_some_and(|key| key == "f:metadata")
    }

    pub(super) fn readable(&self) -> String {
        self.path.iter().map(|key| PathStep::parse(key).readable()).collect()
    }
}

/// One entry, as the API server has sent it.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Entry(Value);

impl Entry {
    /// An empty entry of the subresource `scale`.
    pub(super) fn of_scaling(live: &Value) -> Self {
        Self(json!({
            "manager": "scale", "operation": "Update", "subresource": "scale",
            "apiVersion": live["apiVersion"], "fieldsType": "FieldsV1", "fieldsV1": {},
        }))
    }

    fn manager(&self) -> &str {
        self.0["manager"].as_str().unwrap_or_default()
    }

    fn is_of_subresource(&self) -> bool {
        self.0["subresource"].as_str().is_some_and(|name| !name.is_empty())
    }

    fn is_ours(&self) -> bool {
        self.manager() == FIELD_MANAGER && self.0["operation"] == "Apply" && !self.is_of_subresource()
    }

    /// Whether its manager may still want the fields that it shares with us. An update only says who wrote a field
    /// last, and a tool that deploys manifests is what a class replaces. Any other apply is a claim of its own.
    pub(super) fn keeps_its_fields(&self) -> bool {
        let deploys = DEPLOYING_MANAGERS.contains(&self.manager()) || self.manager().starts_with(PULUMI_MANAGER_PREFIX);
        self.is_of_subresource() || !(self.0["operation"] == "Update" || deploys)
    }

    /// Whether it names its fields in another version of the kind. The status is never written.
    pub(super) fn has_other_version_than(&self, api_version: &str) -> bool {
        self.0["apiVersion"].as_str().is_some_and(|own| own != api_version) && self.0["subresource"] != "status"
    }

    /// What it has at a path.
    pub(super) fn at(&self, path: &[String]) -> Option<&Value> {
        path.iter().try_fold(self.0.get("fieldsV1")?, |fields, key| fields.get(key))
    }

    pub(super) fn holding(&self, path: &[String]) -> HeldField {
        HeldField { manager: self.manager().to_owned(), path: path.to_vec() }
    }

    /// Gives up a field, if it has that.
    pub(super) fn remove(&mut self, path: &[String]) {
        if self.at(path).is_some() {
            self.set(path, None);
        }
    }

    /// Adds to what it has at a path.
    pub(super) fn add(&mut self, path: &[String], fields: &Value) {
        let mut all = self.at(path).unwrap_or(fields).clone();
        add(&mut all, fields);
        self.set(path, Some(all));
    }

    /// Replaces what it has at a path. With `None`, the parents go too if they have nothing else, because an empty map
    /// would say that the entry holds the parent.
    pub(super) fn set(&mut self, path: &[String], fields: Option<Value>) {
        let all = set(self.0["fieldsV1"].take(), path, fields);
        self.0["fieldsV1"] = all.unwrap_or_else(|| json!({}));
    }
}

/// Adds fields to others.
pub(super) fn add(into: &mut Value, fields: &Value) {
    if holds_itself(into) != holds_itself(fields) || into.get(".").is_some() {
        into["."] = json!({});
    }
    for (key, child) in children(fields) {
        match into.get_mut(key) {
            Some(existing) => add(existing, child),
            None => into[key] = child.clone(),
        }
    }
}

fn set(parent: Value, path: &[String], fields: Option<Value>) -> Option<Value> {
    let Some((key, rest)) = path.split_first() else { return fields };
    let Value::Object(mut children) = parent else { return set(json!({}), path, fields) };
    if !children.contains_key(key) && fields.is_none() {
        return Some(Value::Object(children));
    }

    let child = set(children.remove(key).unwrap_or_default(), rest, fields);
    children.extend(child.map(|child| (key.clone(), child)));
    (!children.is_empty()).then_some(Value::Object(children))
}

/// The entries of an object.
pub(super) struct Entries<'a> {
    before: &'a [Value],
    /// Where our entry is among them.
    position: Option<usize>,
    pub(super) ours: Entry,
    pub(super) others: Vec<Entry>,
    /// Whether a change keeps the apply from removing or overwriting what others have set.
    pub(super) protects: bool,
}

impl<'a> Entries<'a> {
    /// `None` if we have no entry. An apply then removes nothing.
    pub(super) fn of(live: &'a Value) -> Option<Self> {
        Self::even_without_ours(live).filter(|entries| entries.ours.is_ours())
    }

    /// If we have no entry, `ours` is empty, and must stay so.
    pub(super) fn even_without_ours(live: &'a Value) -> Option<Self> {
        let before = live["metadata"]["managedFields"].as_array()?;
        if !before.iter().all(Value::is_object) {
            return None;
        }
        let mut others: Vec<Entry> = before.iter().cloned().map(Entry).collect();
        let position = others.iter().position(Entry::is_ours);
        let ours = position.map_or(Entry(Value::Null), |position| others.remove(position));
        Some(Self { before, position, ours, others, protects: false })
    }

    /// Those of an object that has lost its `managedFields`.
    pub(super) fn none() -> Self {
        Self { before: &[], position: None, ours: Entry(Value::Null), others: Vec::new(), protects: false }
    }

    /// The other entries that have something at a path.
    pub(super) fn others_at(&self, path: &[String]) -> impl Iterator<Item = (&Entry, &Value)> {
        self.others.iter().filter_map(|entry| Some((entry, entry.at(path)?)))
    }

    /// Whether an entry has a field below this one. Otherwise it can be a map or list that is held as one value.
    pub(super) fn is_container(&self, path: &[String]) -> bool {
        self.all_at(path).any(|fields| children(fields).next().is_some())
    }

    /// What each entry has at a path.
    pub(super) fn all_at(&self, path: &[String]) -> impl Iterator<Item = &Value> {
        self.others.iter().chain([&self.ours]).filter_map(|entry| entry.at(path))
    }

    /// Makes a field ours alone, with all below it.
    pub(super) fn take(&mut self, path: &[String]) {
        for entry in &mut self.others {
            entry.set(path, None);
        }
        if self.ours.at(path).is_none() {
            self.ours.set(path, Some(json!({})));
        }
    }

    /// The new `managedFields`, or `None` if nothing has changed.
    pub(super) fn into_changed(self) -> Option<Vec<Value>> {
        let mut entries: Vec<Value> = self.others.into_iter().map(|entry| entry.0).collect();
        if let Some(position) = self.position {
            entries.insert(position, self.ours.0);
        }
        if entries == self.before {
            return None;
        }
        entries.retain(|entry| entry["fieldsV1"] != json!({}));
        Some(entries)
    }
}

/// The fields of our entry in a whole object, or null.
pub(in crate::write) fn our_fields(live: &Value) -> Value {
    Entries::of(live).and_then(|entries| entries.ours.at(&[]).cloned()).unwrap_or_default()
}

/// The fields below a field.
pub(super) fn children(fields: &Value) -> impl Iterator<Item = (&String, &Value)> {
    fields.as_object().into_iter().flatten().filter(|(key, _)| *key != ".")
}

/// Whether the entry holds the field itself, and not only fields below it.
pub(super) fn holds_itself(fields: &Value) -> bool {
    fields.get(".").is_some() || children(fields).next().is_none()
}

/// A path that is one step longer.
pub(super) fn below(path: &[String], key: &str) -> Vec<String> {
    [path, &[key.to_owned()]].concat()
}
