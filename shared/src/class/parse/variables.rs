//! The values of variables for one namespace.

use std::{borrow::Cow, collections::BTreeMap};

use super::{
    team::{Absence, Team, TeamValue, Teams, UNKNOWN, team_of},
    template::{Input, Variable},
};

/// The values of variables for one namespace.
#[derive(Debug, Clone, Copy)]
pub struct Variables<'a> {
    namespace: &'a str,
    uid: &'a str,
    class: &'a str,
    element: Option<&'a str>,
    metadata: Metadata<'a>,
    lacks_home: bool,
    team: Membership<'a>,
}

/// The team of a namespace, with the name in its label.
#[derive(Debug, Clone, Copy)]
enum Membership<'a> {
    None,
    Missing(&'a str, Absence),
    Of(&'a Team),
}

#[derive(Debug, Clone, Copy)]
enum Metadata<'a> {
    Live { labels: &'a BTreeMap<String, String>, annotations: &'a BTreeMap<String, String> },
    Recorded(&'a BTreeMap<String, String>),
}

impl<'a> Variables<'a> {
    /// The current values of the namespace. Its team is missing until [`Self::with_teams`] gives it.
    pub fn live(
        namespace: &'a str,
        uid: &'a str,
        labels: &'a BTreeMap<String, String>,
        annotations: &'a BTreeMap<String, String>,
        class: &'a str,
    ) -> Self {
        Self {
            namespace,
            uid,
            class,
            element: None,
            metadata: Metadata::Live { labels, annotations },
            lacks_home: false,
            team: team_of(labels).map_or(Membership::None, |name| Membership::Missing(name, Absence::default())),
        }
    }

    /// The values that an earlier rendering recorded (class.md C50), without later changes by a tenant. Name and UID of
    /// a namespace never change, so they are not recorded.
    pub fn recorded(namespace: &'a str, uid: &'a str, values: &'a BTreeMap<String, String>, class: &'a str) -> Self {
        Self {
            namespace,
            uid,
            class,
            element: None,
            metadata: Metadata::Recorded(values),
            lacks_home: false,
            team: Membership::None,
        }
    }

    /// The value of a variable, or nothing if the namespace does not have the label or annotation.
    pub fn get(&self, variable: &Variable) -> Option<&'a str> {
        let value = match (variable, self.metadata) {
            (Variable::NamespaceName, _) => return Some(self.namespace),
            (Variable::NamespaceUid, _) => return Some(self.uid),
            (Variable::Item, _) => return self.element,
            (Variable::ClassName, _) => return Some(self.class),
            (Variable::NamespaceLabel(key), Metadata::Live { labels, .. }) => labels.get(key),
            (Variable::NamespaceAnnotation(key), Metadata::Live { annotations, .. }) => annotations.get(key),
            (Variable::TeamValue(key), Metadata::Live { .. }) => {
                return match self.team_for(key) {
                    Membership::None => None,
                    Membership::Missing(..) => Some(UNKNOWN),
                    Membership::Of(team) => team.value(key).map(TeamValue::text),
                };
            }
            (_, Metadata::Recorded(values)) => values.get(&variable.to_string()),
        };
        value.map(String::as_str)
    }

    /// The values with those of its team, if that is among these.
    #[must_use]
    pub fn with_teams(self, teams: &'a Teams) -> Self {
        let Membership::Missing(name, _) = self.team else { return self };
        Self { team: teams.get(name).map_or(Membership::Missing(name, teams.absence), Membership::Of), ..self }
    }

    /// The team, unless the namespace has this key itself.
    fn team_for(&self, key: &str) -> Membership<'a> {
        match self.metadata {
            Metadata::Live { labels, annotations } if !annotations.contains_key(key) && !labels.contains_key(key) => {
                self.team
            }
            _ => Membership::None,
        }
    }

    /// The missing team that would give this variable its value (class.md C154).
    pub fn missing_team(&self, variable: &Variable) -> Option<(&'a str, Absence)> {
        let Variable::TeamValue(key) = variable else { return None };
        if let Membership::Missing(name, absence) = self.team_for(key) { Some((name, absence)) } else { None }
    }

    /// The value that an input gets from the team, with the name of that team.
    pub(super) fn team_value(&self, input: &Input) -> Option<(&'a str, &'a TeamValue)> {
        let key = input.keys[0].key()?;
        if let Membership::Of(team) = self.team_for(key) { Some((team.name(), team.value(key)?)) } else { None }
    }

    /// The values for an item that is from this class.
    #[must_use]
    pub fn in_class(self, class: &'a str) -> Self {
        Self { class, ..self }
    }

    /// Says whether the home that the label `nsclass.io/home` names is gone (class.md C112).
    #[must_use]
    pub fn with_absent_home(self, lacks_home: bool) -> Self {
        Self { lacks_home, ..self }
    }

    pub(in crate::class) fn lacks_home(&self) -> bool {
        self.lacks_home
    }

    /// The values for one element of a list.
    pub(in crate::class) fn at(self, element: Option<&'a str>) -> Self {
        Self { element, ..self }
    }

    /// The same namespace with these recorded values.
    pub(in crate::class) fn with_recorded(self, values: &'a BTreeMap<String, String>) -> Self {
        Self { metadata: Metadata::Recorded(values), ..self }
    }

    /// Recorded values are never validated: objects were made from them, and must stay renderable under a stricter
    /// declaration.
    pub(in crate::class) fn are_recorded(&self) -> bool {
        matches!(self.metadata, Metadata::Recorded(_))
    }

    /// A recorded value that is not that of a variable.
    pub(in crate::class) fn note(&self, key: &str) -> Option<&'a str> {
        if let Metadata::Recorded(values) = self.metadata { values.get(key).map(String::as_str) } else { None }
    }

    pub(in crate::class) fn input(&self, input: &Input) -> Option<Cow<'a, str>> {
        input.value(&|variable| self.get(variable))
    }

    /// The annotation, the label and the team's value of an input. All are `None` if none gives it a value.
    pub(in crate::class) fn keys_of(&self, input: &Input) -> [Option<&'a str>; 3] {
        let keys = input.keys.each_ref().map(|key| self.get(key));
        if keys.iter().flatten().any(|text| input.is_set_by(text)) { keys } else { [None; 3] }
    }

    /// The name of the namespace.
    pub fn namespace(&self) -> &'a str {
        self.namespace
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn map(key: &str, value: &str) -> BTreeMap<String, String> {
        BTreeMap::from([(key.to_owned(), value.to_owned())])
    }

    #[test]
    fn c10_each_variable_reads_its_own_field() {
        let labels = map("team", "ops");
        let annotations = map("team", "sales");
        let facts = Variables::live("blue", "u-1", &labels, &annotations, "standard");
        let get = |name: &str| facts.get(&Variable::parse(name).unwrap());
        assert_eq!(get(".Namespace.Name"), Some("blue"));
        assert_eq!(get(".Namespace.UID"), Some("u-1"));
        assert_eq!(get(".Class.Name"), Some("standard"));
        assert_eq!(get(".Namespace.Labels.team"), Some("ops"));
        assert_eq!(get(".Namespace.Annotations.team"), Some("sales"));
        assert_eq!(get(".Namespace.Labels.other"), None);
    }

    #[test]
    fn c50_recorded_values_are_found_by_the_variables_name() {
        let values = map(".Namespace.Labels.team", "ops");
        let facts = Variables::recorded("blue", "u-1", &values, "standard");
        assert_eq!(facts.get(&Variable::NamespaceLabel("team".to_owned())), Some("ops"));
        assert_eq!(facts.get(&Variable::NamespaceAnnotation("team".to_owned())), None);
        assert_eq!(facts.get(&Variable::NamespaceName), Some("blue"));
    }
}
