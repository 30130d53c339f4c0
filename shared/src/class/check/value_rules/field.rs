//! A value with its path, and the list of mistakes that the rules add to.

use serde_json::Value;

use crate::{
    class::{
        finding::Severity,
        path::{FieldPath, Step},
    },
    text::excerpt,
};

/// The most mistakes that are reported for one object, of each severity.
const MAX_MISTAKES: usize = 10;

/// A part of a manifest. Its value is null if the manifest lacks it.
pub(super) struct Field<'a> {
    pub(super) value: &'a Value,
    path: FieldPath,
}

impl<'a> Field<'a> {
    pub(super) fn root(value: &'a Value) -> Self {
        Self { value, path: FieldPath::default() }
    }

    pub(super) fn get(&self, key: &str) -> Self {
        Self { value: &self.value[key], path: self.path.key(key) }
    }

    pub(super) fn elements(&self) -> Vec<Self> {
        let elements = self.value.as_array().into_iter().flatten().enumerate();
        elements.map(|(index, value)| Self { value, path: self.path.then(Step::Index(index)) }).collect()
    }

    pub(super) fn entries(&self) -> Vec<(&'a str, Self)> {
        self.value.as_object().into_iter().flatten().map(|(key, _)| (key.as_str(), self.get(key))).collect()
    }

    pub(super) fn is_set(&self) -> bool {
        !self.value.is_null()
    }

    pub(super) fn is_empty_list(&self) -> bool {
        !self.is_set() || self.value.as_array().is_some_and(Vec::is_empty)
    }

    /// The text, which is empty if the field is missing. `None` for a value of another type.
    pub(super) fn text(&self) -> Option<&'a str> {
        if self.is_set() { self.value.as_str() } else { Some("") }
    }
}

pub(super) struct Mistake {
    pub(super) severity: Severity,
    pub(super) path: FieldPath,
    pub(super) message: String,
    pub(super) remedy: &'static str,
}

#[derive(Default)]
pub(super) struct Mistakes(Vec<Mistake>);

impl Mistakes {
    pub(super) fn refuse(&mut self, field: &Field<'_>, message: impl Into<String>, remedy: &'static str) {
        self.add(Severity::Error, field, message.into(), remedy);
    }

    pub(super) fn warn(&mut self, field: &Field<'_>, message: String, remedy: &'static str) {
        self.add(Severity::Warning, field, message, remedy);
    }

    pub(super) fn note(&mut self, field: &Field<'_>, message: String) {
        self.warn(field, message, "");
    }

    /// Refuses a text that is not valid. `wanted` says in words what is.
    pub(super) fn require(&mut self, field: &Field<'_>, is_valid: impl Fn(&str) -> bool, wanted: &str) {
        match field.text() {
            Some(text) if is_valid(text) => {}
            Some("") => self.refuse(field, format!("must be {wanted}"), "set the field"),
            Some(text) => self.refuse(field, format!("{} is not {wanted}", excerpt(text)), "correct the value"),
            None => {}
        }
    }

    /// Warns of a label or an amount that is null. A client-side apply drops such an entry, and a server-side apply
    /// makes it empty or zero.
    pub(super) fn require_value(&mut self, entry: &Field<'_>) {
        if !entry.is_set() {
            let message = "has no value, so its meaning depends on how the class is applied".to_owned();
            self.warn(entry, message, "write a value, or remove the entry");
        }
    }

    pub(super) fn require_values(&mut self, map: &Field<'_>) {
        for (_, entry) in map.entries() {
            self.require_value(&entry);
        }
    }

    pub(super) fn require_one_of(&mut self, field: &Field<'_>, allowed: &[&str]) {
        self.require(field, |text| allowed.contains(&text), &allowed.join(" or "));
    }

    pub(super) fn into_list(self) -> Vec<Mistake> {
        self.0
    }

    fn add(&mut self, severity: Severity, field: &Field<'_>, message: String, remedy: &'static str) {
        if self.0.iter().filter(|mistake| mistake.severity == severity).count() < MAX_MISTAKES {
            self.0.push(Mistake { severity, path: field.path.clone(), message, remedy });
        }
    }
}
