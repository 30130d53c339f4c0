//! Which namespaces name which team, and with which classes.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::Mutex,
};

use kube::ResourceExt;
use nsclass_shared::{
    class::{parse::team::team_of, render::keys::classes_that_read_keys},
    mutex::lock,
    scope::WatchedNamespace,
};

/// An index of the labels of namespaces. The teams themselves are not cached.
#[derive(Debug, Default)]
pub struct TeamMembers(Mutex<Index>);

#[derive(Debug, Default)]
struct Index {
    /// The team of each namespace, and the classes that read its keys.
    namespaces: HashMap<String, (String, Vec<String>)>,
    teams: HashMap<String, Members>,
}

#[derive(Debug, Default)]
struct Members {
    namespaces: BTreeSet<String>,
    /// Each with the number of its namespaces.
    classes: BTreeMap<String, usize>,
}

impl TeamMembers {
    /// Notes a namespace, or that it is gone. Returns the teams that have gained or lost a class.
    pub(crate) fn note(&self, name: &str, namespace: Option<&WatchedNamespace>) -> BTreeSet<String> {
        let new = namespace.map(ResourceExt::labels).and_then(|labels| {
            Some((team_of(labels)?.to_owned(), classes_that_read_keys(labels).map(str::to_owned).collect::<Vec<_>>()))
        });
        let mut changed = BTreeSet::new();
        let Index { namespaces, teams } = &mut *lock(&self.0);
        if namespaces.get(name) == new.as_ref() {
            return changed;
        }

        if let Some((team, classes)) = namespaces.remove(name) {
            let members = teams.entry(team.clone()).or_default();
            members.namespaces.remove(name);
            for class in classes {
                members.classes.entry(class).and_modify(|count| *count -= 1);
            }
            let count_before = members.classes.len();
            members.classes.retain(|_, count| *count > 0);
            if members.namespaces.is_empty() {
                teams.remove(&team);
            } else if members.classes.len() < count_before {
                changed.insert(team);
            }
        }
        if let Some((team, classes)) = new {
            let members = teams.entry(team.clone()).or_default();
            members.namespaces.insert(name.to_owned());
            let count_before = members.classes.len();
            for class in &classes {
                *members.classes.entry(class.clone()).or_default() += 1;
            }
            if members.classes.len() > count_before {
                changed.insert(team.clone());
            }
            namespaces.insert(name.to_owned(), (team, classes));
        }
        changed
    }

    /// The teams that namespaces name.
    pub(crate) fn teams(&self) -> Vec<String> {
        lock(&self.0).teams.keys().cloned().collect()
    }

    pub(crate) fn namespaces(&self, team: &str) -> BTreeSet<String> {
        lock(&self.0).teams.get(team).map(|members| members.namespaces.clone()).unwrap_or_default()
    }

    pub(crate) fn classes(&self, team: &str) -> Vec<String> {
        lock(&self.0).teams.get(team).map(|members| members.classes.keys().cloned().collect()).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn c155_a_team_has_a_class_while_one_of_its_namespaces_has_it() {
        let members = TeamMembers::default();
        let note = |name: &str, team: &str, class: &str| {
            let labels = json!({ "nsclass.io/team": team, "nsclass.io/name": class });
            let namespace = serde_json::from_value(json!({ "metadata": { "labels": labels } })).unwrap();
            Vec::from_iter(members.note(name, Some(&namespace)))
        };

        assert_eq!(note("a", "heron", "small"), ["heron"]);
        assert_eq!(note("b", "heron", "small"), [""; 0]);
        assert_eq!(note("c", "heron", "large"), ["heron"]);
        assert_eq!(note("c", "crane", "large"), ["crane", "heron"]);
        assert!(members.note("a", None).is_empty());

        assert_eq!(members.classes("heron"), ["small"]);
        assert_eq!(Vec::from_iter(members.namespaces("heron")), ["b"]);
    }
}
