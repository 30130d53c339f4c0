//! Compares a team with the classes of its namespaces (class.md C155).

use std::collections::{BTreeMap, BTreeSet};

use super::{KeyCatalog, MAX_CHECKED};
use crate::{
    class::parse::{
        inputs::{self, BadValue},
        team::{Absence, Team, Teams},
        variables::Variables,
    },
    names::TEAM_LABEL,
    text::nearest,
};

/// An input of a team that none of its classes reads.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnreadInput {
    /// The name of the input.
    pub name: String,
    /// What is wrong, and what may have been meant.
    pub words: String,
}

impl KeyCatalog<'_> {
    /// The names of all classes.
    pub fn classes(&self) -> Vec<&str> {
        self.0.keys().copied().collect()
    }

    /// The inputs that a class reads, also through those that it includes.
    pub fn inputs(&self, class: &str) -> BTreeSet<&str> {
        self.readers(class).into_iter().flat_map(|reader| &reader.inputs).map(|input| input.name.as_str()).collect()
    }

    /// The inputs of a team that none of these classes reads. There are none while one of the classes is unknown.
    pub fn unread_inputs(&self, team: &Team, classes: &[&str]) -> Vec<UnreadInput> {
        let parts = self.with_included(classes.iter().copied());
        let mut names = classes.iter().copied().chain(parts.iter().flat_map(|part| &part.includes).map(String::as_str));
        if classes.is_empty() || names.any(|name| !self.0.contains_key(name)) {
            return Vec::new();
        }

        let read: BTreeSet<&str> = classes.iter().flat_map(|class| self.inputs(class)).collect();
        let unset = &read - &team.inputs().collect();
        let describe = |name: &str| {
            let offer = nearest(name, unset.iter().copied()).map(|meant| format!("; did you mean {meant}?"));
            let words = format!("no class of NamespaceTeam {} reads its input {name:.63}", team.name());
            UnreadInput { name: name.to_owned(), words: words + &offer.unwrap_or_default() }
        };
        team.inputs().filter(|name| !read.contains(name)).take(MAX_CHECKED).map(describe).collect()
    }

    /// The values of a team that one of these classes refuses. Without classes, those that every class refuses which
    /// reads them.
    pub fn bad_values_of_team(&self, team: &Team, classes: &[&str]) -> Vec<BadValue> {
        let teams = Teams::new([team.clone()], Absence::default());
        let (labels, no_keys) = ([(TEAM_LABEL.to_owned(), team.name().to_owned())].into(), BTreeMap::new());
        let variables = Variables::live("", "", &labels, &no_keys, "").with_teams(&teams);

        let all = if classes.is_empty() { self.classes() } else { classes.to_vec() };
        let set: BTreeSet<&str> = team.inputs().collect();
        let read = all.iter().flat_map(|class| self.readers(class)).flat_map(|reader| &reader.inputs);
        let read: BTreeSet<_> = read.filter(|input| set.contains(input.name.as_str())).collect();

        let mut bad_values = inputs::bad_values(read.iter().copied(), &variables);
        if classes.is_empty() {
            bad_values.retain(|bad| read.iter().all(|input| input.name != bad.name || input.is_bad(&variables)));
        }
        bad_values
    }
}
