//! What a change of a class means together with the other classes (admission.md A01, class.md C61).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use nsclass_shared::class::{
    finding::{Finding, Reason, Severity},
    keys::ClassKeys,
    path::FieldPath,
    rights::{Right, State},
};
use nsclass_shared::text::first_few;

/// The limit of the schema. Only a review that does not come from the API server can have more.
const MAX_INCLUDES: usize = 20;

/// The part of a stored class that concerns other classes, or the keys of its namespaces.
#[derive(Debug, Default)]
#[allow(clippy::struct_excessive_bools, reason = "independent facts, each with its own name")]
pub(super) struct Outline {
    pub(super) includes: Vec<String>,
    pub(super) suspended: bool,
    pub(super) deleting: bool,
    pub(super) has_max_ttl: bool,
    pub(super) has_rollout: bool,
    pub(super) waits_for_health: bool,
    /// The permissions to suspend it.
    pub(super) to_suspend: Vec<Right>,
    /// `None` if the class cannot be read.
    pub(super) keys: Option<Arc<ClassKeys>>,
}

/// The stored classes by name.
#[derive(Debug, Default)]
pub(super) struct Graph(pub(super) BTreeMap<String, Outline>);

/// The classes that a class includes directly.
pub(super) fn includes<'s>(class: &'s State<'_>) -> &'s [String] {
    let all = class.class.as_ref().map_or(&[][..], |class| class.compiled.includes());
    all.get(..MAX_INCLUDES).unwrap_or(all)
}

pub(super) fn has_max_ttl(class: &State<'_>) -> bool {
    class.class.as_ref().is_ok_and(|class| class.settings().claims.is_some_and(|rules| rules.max_ttl.is_some()))
}

/// Refuses a class that begins to include itself. One that was stored like this can still be edited.
pub(super) fn new_self_include(name: &str, old: Option<&State<'_>>, new: &State<'_>) -> Option<Finding> {
    let has_itself = |class: &State<'_>| includes(class).iter().any(|included| included == name);
    (has_itself(new) && !old.is_some_and(has_itself))
        .then(|| error(format!("NamespaceClass {name} includes itself"), "remove it from spec.includes"))
}

impl Graph {
    /// Warnings about circles, missing classes and limits that are not inherited. They are not errors, because tools apply classes in any order.
    pub(super) fn warnings(&self, name: &str, class: &State<'_>) -> Vec<Finding> {
        let direct = includes(class);
        let circles = direct.iter().filter(|first| self.reached(name, std::slice::from_ref(first)).contains(name));
        let circles = circles.map(|first| format!("this class includes itself through NamespaceClass {first}"));
        let is_missing = |other: &&str| *other != name && self.0.get(*other).is_none_or(|other| other.deleting);
        let missing = self.reached(name, direct).into_iter().filter(is_missing);
        let missing = missing.map(|other| format!("NamespaceClass {other} does not exist"));
        let is_limited = |other: &&str| *other != name && self.0.get(*other).is_some_and(|other| other.has_max_ttl);
        let limited = self.reached(name, direct).into_iter().filter(is_limited).filter(|_| !has_max_ttl(class));
        let limited = limited.map(|other| format!("claims.maxTTL is not inherited from NamespaceClass {other}"));
        circles
            .chain(missing)
            .chain(limited)
            .map(|message| Finding { severity: Severity::Warning, ..error(message, "") })
            .chain(self.rollout_warnings(name, class))
            .collect()
    }

    /// Warnings about a rollout that protects less than it seems to.
    fn rollout_warnings(&self, name: &str, state: &State<'_>) -> Vec<Finding> {
        let Some(class) = state.class.as_ref().ok().filter(|class| class.settings().rollout.is_some()) else {
            return Vec::new();
        };
        let skips = |(other, outline): &(&String, &Outline)| {
            *other != name && !outline.has_rollout && self.reached(name, &outline.includes).contains(name)
        };
        let skipping = first_few(self.0.iter().filter(skips).map(|(other, _)| other), ", ");
        let mut included = self.reached(name, includes(state)).into_iter().filter_map(|other| self.0.get(other));
        let waits = class.compiled.waits_for_health() || included.any(|other| other.waits_for_health);
        let messages = [
            (!skipping.is_empty())
                .then(|| format!("including classes without a rollout get each edit at once: {skipping}")),
            (waits && class.compiled.canary().is_none())
                .then(|| "without a canary, nsclass.io/wait-for has no effect".to_owned()),
        ];
        let warning =
            |message| Finding { severity: Severity::Warning, path: "spec.rollout".to_owned(), ..error(message, "") };
        messages.into_iter().flatten().map(warning).collect()
    }

    /// The classes that a change suspends or resumes through an include. A change does that by the annotation, or by
    /// including a suspended class. A class counts even if it is suspended for another cause too, which can end first.
    pub(super) fn suspended_by(&self, name: &str, old: Option<&State<'_>>, new: &State<'_>) -> Vec<(&str, &Outline)> {
        let before = self.suspended_below(name, old.map_or(&[][..], includes));
        let is_by_include = before != self.suspended_below(name, includes(new));
        if !is_by_include && old.is_some_and(|old| old.suspended) == new.suspended {
            return Vec::new();
        }
        let is_affected = |(other, outline): &(&str, &Outline)| {
            if *other == name { is_by_include } else { self.reached(name, &outline.includes).contains(name) }
        };
        self.0.iter().map(|(other, outline)| (other.as_str(), outline)).filter(is_affected).collect()
    }

    fn suspended_below<'a>(&'a self, name: &str, includes: &'a [String]) -> BTreeSet<&'a str> {
        let mut classes = self.reached(name, includes);
        classes.retain(|other| *other != name && self.0.get(*other).is_some_and(|other| other.suspended));
        classes
    }

    /// These classes and all that they include. The stored includes of `changed` are not followed, because the request
    /// replaces them.
    fn reached<'a>(&'a self, changed: &str, classes: &'a [String]) -> BTreeSet<&'a str> {
        let (mut reached, mut next) = (BTreeSet::new(), classes.iter().collect::<Vec<_>>());
        while let Some(class) = next.pop() {
            if reached.insert(class.as_str()) && class != changed {
                next.extend(self.0.get(class).into_iter().flat_map(|outline| &outline.includes));
            }
        }
        reached
    }
}

fn error(message: String, remedy: &str) -> Finding {
    Finding::of_class(Reason::ClassInvalid, &FieldPath::of(["spec", "includes"]), message, remedy)
}

#[cfg(test)]
mod tests {
    use nsclass_shared::class::ReadClass;
    use serde_json::json;

    use super::*;

    fn base(includes: &[&str], suspended: bool) -> State<'static> {
        let class = ReadClass::of_value("base", json!({ "includes": includes }));
        State { class, suspended, protected: true, owners: None, removals_until: Ok(None) }
    }

    fn graph() -> Graph {
        let edges = [("prod", "team"), ("team", "base"), ("base", "old"), ("outer", "stopped"), ("stopped", "gone")];
        let outlines = edges.map(|(name, included)| {
            let outline =
                Outline { includes: vec![included.to_owned()], suspended: name == "stopped", ..Outline::default() };
            (name.to_owned(), outline)
        });
        Graph(outlines.into())
    }

    #[test]
    fn c61_only_a_new_self_include_is_refused() {
        let (sound, circle) = (base(&[], false), base(&["base"], false));
        assert!(new_self_include("base", None, &circle).is_some());
        assert!(new_self_include("base", Some(&sound), &circle).is_some());
        assert_eq!(new_self_include("base", Some(&circle), &circle), None);
    }

    #[test]
    fn c61_circles_and_missing_classes_are_found_through_other_classes() {
        let warnings = graph().warnings("base", &base(&["prod", "outer"], false));
        let messages: Vec<_> = warnings.iter().map(|warning| warning.message.as_str()).collect();
        assert_eq!(
            messages,
            ["this class includes itself through NamespaceClass prod", "NamespaceClass gone does not exist"]
        );
    }

    #[test]
    fn c70_c78_a_rollout_that_others_skip_or_that_has_no_canary_gets_a_warning() {
        let mut graph = graph();
        graph.0.get_mut("team").unwrap().has_rollout = true;
        graph.0.insert("store".into(), Outline { waits_for_health: true, ..Outline::default() });
        let messages = |rollout| {
            let class = ReadClass::of_value("base", json!({ "includes": ["store"], "rollout": rollout }));
            graph
                .warnings("base", &State { class, ..base(&[], false) })
                .into_iter()
                .map(|it| it.message)
                .collect::<Vec<_>>()
        };
        let skipped = "including classes without a rollout get each edit at once: prod";
        assert_eq!(messages(json!({ "canary": {} })), [skipped]);
        assert_eq!(messages(json!({})), [skipped, "without a canary, nsclass.io/wait-for has no effect"]);
    }

    #[test]
    fn a01_every_way_to_suspend_or_resume_a_class_concerns_those_that_include_it() {
        let (graph, running, suspended) = (graph(), base(&[], false), base(&[], true));
        let affected = |old: Option<&State<'_>>, new: &State<'_>| {
            graph.suspended_by("base", old, new).iter().map(|(name, _)| *name).collect::<Vec<_>>().join(" ")
        };
        assert_eq!(affected(Some(&running), &suspended), "prod team");
        assert_eq!(affected(Some(&suspended), &running), "prod team");
        assert_eq!(affected(None, &suspended), "prod team");
        assert_eq!(affected(Some(&running), &base(&["outer"], false)), "base prod team");
        assert_eq!(affected(Some(&suspended), &base(&["old"], true)), "");
        assert_eq!(affected(None, &running), "");
    }
}
