//! The values that a team gives to the inputs of its namespaces (class.md C153).

use std::{collections::BTreeMap, sync::Arc};

use kube::ResourceExt;
use serde_json::Value;

use super::template::OPEN;
use crate::{
    api::{Literal, NamespaceTeam},
    names::{GUARDED_PREFIX, TEAM_LABEL},
};

/// The text of an input whose team is missing, or gives it something that is no value. It is not a list that can be read.
pub(super) const UNKNOWN: &str = "[unknown]";

/// The team that these labels name.
pub fn team_of(labels: &BTreeMap<String, String>) -> Option<&str> {
    labels.get(TEAM_LABEL).map(String::as_str).filter(|name| !name.is_empty())
}

/// A named set of inputs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Team {
    name: String,
    /// By the name of the input.
    values: BTreeMap<String, TeamValue>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum TeamValue {
    /// As a key would have it.
    Text(String),
    /// A JSON array.
    List(String),
    /// What is wrong with it, and the remedy.
    Unusable(&'static str, &'static str),
}

impl TeamValue {
    fn of(written: &Value) -> Self {
        let elements = written.as_array().map_or(std::slice::from_ref(written), Vec::as_slice);
        if elements.iter().filter_map(Value::as_str).any(|text| text.contains(OPEN)) {
            return Self::Unusable("has a variable", "write the text itself");
        }
        match Literal::quoted(written) {
            Value::Null => Self::Unusable("has no value", "write [] for an empty list, or remove it"),
            Value::String(text) => Self::Text(text),
            Value::Bool(value) => Self::Text(value.to_string()),
            Value::Array(list) if list.iter().all(Value::is_string) => Self::List(Value::from(list).to_string()),
            Value::Array(_) => {
                Self::Unusable("has an element that is neither a string nor an integer", "put it in quotes")
            }
            Value::Number(_) | Value::Object(_) => {
                Self::Unusable("is neither a string nor an integer", "put it in quotes")
            }
        }
    }

    pub(super) fn text(&self) -> &str {
        match self {
            Self::Text(text) | Self::List(text) => text,
            Self::Unusable(..) => UNKNOWN,
        }
    }
}

impl Team {
    /// Reads a team. A wrong value concerns only the inputs with its name.
    pub fn of(team: &NamespaceTeam) -> Self {
        Self::new(team.name_any(), &team.spec.inputs)
    }

    /// A team with this `spec.inputs`.
    pub fn new<'v>(name: String, inputs: impl IntoIterator<Item = (&'v String, &'v Value)>) -> Self {
        Self { name, values: inputs.into_iter().map(|(input, value)| (input.clone(), TeamValue::of(value))).collect() }
    }

    /// A team that has these texts for the inputs with these keys.
    pub fn of_keys(name: &str, keys: BTreeMap<String, String>) -> Self {
        let value =
            |(key, text): (String, _)| Some((key.strip_prefix(GUARDED_PREFIX)?.to_owned(), TeamValue::Text(text)));
        Self { name: name.to_owned(), values: keys.into_iter().filter_map(value).collect() }
    }

    /// Its name.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The names of the inputs that it sets.
    pub fn inputs(&self) -> impl Iterator<Item = &str> {
        self.values.keys().map(String::as_str)
    }

    /// The inputs that it sets, changes or removes, compared with an `old` version.
    pub fn changed_inputs<'t>(&'t self, old: Option<&'t Self>) -> Vec<&'t str> {
        let changed =
            self.inputs().filter(|input| old.and_then(|old| old.values.get(*input)) != self.values.get(*input));
        let removed = old.into_iter().flat_map(Self::inputs).filter(|input| !self.values.contains_key(*input));
        changed.chain(removed).collect()
    }

    /// Its value for the input with this key.
    pub(super) fn value(&self, key: &str) -> Option<&TeamValue> {
        self.values.get(key.strip_prefix(GUARDED_PREFIX)?)
    }
}

/// Whether a namespace has a key of its own for an input, which hides the value of its team.
pub fn has_own_key(namespace: &impl ResourceExt, input: &str) -> bool {
    let key = format!("{GUARDED_PREFIX}{input}");
    namespace.annotations().contains_key(&key) || namespace.labels().contains_key(&key)
}

/// The teams that were read. The default has none.
#[derive(Debug, Clone, Default)]
pub struct Teams {
    by_name: BTreeMap<String, Arc<Team>>,
    /// Why any other team is not among them.
    pub absence: Absence,
}

/// Why a team is missing.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Absence {
    /// The cluster does not have it.
    #[default]
    DoesNotExist,
    /// Only files were read.
    NotInFiles,
    /// It may exist.
    Unreadable,
}

impl Absence {
    /// What follows the name of the team in a sentence.
    pub fn words(self) -> &'static str {
        match self {
            Self::DoesNotExist => "does not exist",
            Self::NotInFiles => "is not in the files",
            Self::Unreadable => "cannot be read",
        }
    }

    pub(super) fn remedy(self) -> &'static str {
        match self {
            Self::DoesNotExist => "create it, or correct the label nsclass.io/team",
            Self::NotInFiles => "add it, or correct the label nsclass.io/team",
            Self::Unreadable => "grant the right to read namespaceteams",
        }
    }
}

impl Teams {
    /// These teams.
    pub fn new(teams: impl IntoIterator<Item = Team>, absence: Absence) -> Self {
        let mut all = Self { by_name: BTreeMap::new(), absence };
        all.extend(teams);
        all
    }

    /// The team with this name.
    pub fn get(&self, name: &str) -> Option<&Team> {
        self.by_name.get(name).map(Arc::as_ref)
    }

    /// All teams, by name.
    pub fn iter(&self) -> impl Iterator<Item = &Team> {
        self.by_name.values().map(Arc::as_ref)
    }

    /// The team that these labels name, if that may exist and was not read.
    pub fn unknown<'l>(&self, labels: &'l BTreeMap<String, String>) -> Option<&'l str> {
        team_of(labels).filter(|name| self.absence != Absence::DoesNotExist && self.get(name).is_none())
    }
}

impl Extend<Team> for Teams {
    fn extend<I: IntoIterator<Item = Team>>(&mut self, teams: I) {
        self.by_name.extend(teams.into_iter().map(|team| (team.name.clone(), Arc::new(team))));
    }
}

#[cfg(test)]
mod tests;
