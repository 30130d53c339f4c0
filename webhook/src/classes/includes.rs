//! Checks a changed class against the stored classes (admission.md A01, class.md C61).
//!
//! A class **includes** the classes in its `spec.includes`, and through them all classes that they include. Suspending
//! a class also suspends every class that includes it. Throughout this module, `name` is the class under review.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use nsclass_shared::class::{
    finding::{Finding, Reason, Severity},
    path::FieldPath,
    render::keys::ClassKeys,
    rights::{Right, State},
};

/// The most includes that the CRD allows. Only a review that does not come from the API server can have more.
const MAX_INCLUDES: usize = 20;

/// The facts about a stored class that reviews of other classes and of namespaces need.
#[derive(Debug, Default)]
#[allow(clippy::struct_excessive_bools, reason = "independent facts, each with its own name")]
pub(super) struct Outline {
    pub(super) includes: Vec<String>,
    pub(super) suspended: bool,
    pub(super) deleting: bool,
    pub(super) has_max_ttl: bool,
    pub(super) waits_for_health: bool,
    /// The permissions that a user needs to suspend the class.
    pub(super) to_suspend: Vec<Right>,
    /// The labels and annotations that the class reads from namespaces. `None` if the class cannot be read.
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

/// Whether the class sets `claims.maxTTL`.
pub(super) fn has_max_ttl(class: &State<'_>) -> bool {
    class.class.as_ref().is_ok_and(|class| class.settings().claims.is_some_and(|rules| rules.max_ttl.is_some()))
}

/// Refuses a class that begins to include itself. A class that was stored like this can still be edited.
pub(super) fn new_self_include(name: &str, old: Option<&State<'_>>, new: &State<'_>) -> Option<Finding> {
    let has_itself = |class: &State<'_>| includes(class).iter().any(|included| included == name);
    if !has_itself(new) || old.is_some_and(has_itself) {
        return None;
    }
    Some(error(format!("NamespaceClass {name} includes itself"), "remove it from spec.includes"))
}

impl Graph {
    /// Warnings about circles, missing classes and limits that are not inherited. They are not errors, because tools
    /// apply classes in any order.
    pub(super) fn warnings(&self, name: &str, class: &State<'_>) -> Vec<Finding> {
        let direct = includes(class);
        let mut warnings = Vec::new();
        for first in direct {
            if self.leads_to(name, std::slice::from_ref(first)) {
                warnings.push(warning(format!("this class includes itself through NamespaceClass {first}")));
            }
        }

        let mut included = self.reached(name, direct);
        included.remove(name);
        for &other in &included {
            if self.0.get(other).is_none_or(|outline| outline.deleting) {
                warnings.push(warning(format!("NamespaceClass {other} does not exist")));
            }
        }
        for &other in &included {
            if self.0.get(other).is_some_and(|outline| outline.has_max_ttl) && !has_max_ttl(class) {
                warnings.push(warning(format!("claims.maxTTL is not inherited from NamespaceClass {other}")));
            }
        }

        warnings.extend(self.unused_wait_for(name, class));
        warnings
    }

    /// Warns if `nsclass.io/wait-for` has no effect, because the rollout of this class has no canary.
    fn unused_wait_for(&self, name: &str, state: &State<'_>) -> Option<Finding> {
        let class = &state.class.as_ref().ok()?.compiled;
        if class.rollout().is_none() || class.canary().is_some() {
            return None;
        }

        let mut included = self.reached(name, includes(state)).into_iter().filter_map(|other| self.0.get(other));
        let waits_for_health = class.waits_for_health() || included.any(|other| other.waits_for_health);
        let message = "without a canary, nsclass.io/wait-for has no effect".to_owned();
        waits_for_health.then(|| Finding { path: "spec.rollout".to_owned(), ..warning(message) })
    }

    /// The classes that a change suspends or resumes through an include.
    ///
    /// If the suspend annotation changes, these are the classes that include `name`. If `name` starts or stops
    /// including a suspended class, `name` itself is affected too. A class counts even if it is also suspended for
    /// another reason, because that reason can end first.
    pub(super) fn suspended_by(&self, name: &str, old: Option<&State<'_>>, new: &State<'_>) -> Vec<(&str, &Outline)> {
        let before = self.suspended_includes(name, old.map_or(&[][..], includes));
        let after = self.suspended_includes(name, includes(new));
        let changes_by_include = before != after;
        let changes_by_annotation = old.is_some_and(|old| old.suspended) != new.suspended;
        if !changes_by_include && !changes_by_annotation {
            return Vec::new();
        }

        let mut affected = Vec::new();
        for (other, outline) in &self.0 {
            let is_affected = if other == name { changes_by_include } else { self.leads_to(name, &outline.includes) };
            if is_affected {
                affected.push((other.as_str(), outline));
            }
        }
        affected
    }

    /// Whether these includes lead to the class `name`, directly or through other classes.
    fn leads_to(&self, name: &str, includes: &[String]) -> bool {
        self.reached(name, includes).contains(name)
    }

    /// The suspended classes that these includes lead to, without `name` itself.
    fn suspended_includes<'a>(&'a self, name: &str, includes: &'a [String]) -> BTreeSet<&'a str> {
        let mut classes = self.reached(name, includes);
        classes.retain(|other| *other != name && self.0.get(*other).is_some_and(|other| other.suspended));
        classes
    }

    /// These classes and all that they include. The stored includes of `changed` are not followed, because the request
    /// replaces them.
    fn reached<'a>(&'a self, changed: &str, classes: &'a [String]) -> BTreeSet<&'a str> {
        let mut reached = BTreeSet::new();
        let mut to_visit = classes.iter().collect::<Vec<_>>();
        while let Some(class) = to_visit.pop() {
            let is_first_visit = reached.insert(class.as_str());
            if is_first_visit
                && class != changed
                && let Some(outline) = self.0.get(class)
            {
                to_visit.extend(&outline.includes);
            }
        }
        reached
    }
}

fn warning(message: String) -> Finding {
    Finding { severity: Severity::Warning, ..error(message, "") }
}

fn error(message: String, remedy: &str) -> Finding {
    Finding::of_class(Reason::ClassInvalid, &FieldPath::of(["spec", "includes"]), message, remedy)
}

#[cfg(test)]
mod tests {
    use nsclass_shared::class::parse::ReadClass;
    use serde_json::json;

    use super::*;

    fn base(includes: &[&str], suspended: bool) -> State<'static> {
        let class = ReadClass::of_value("base", json!({ "includes": includes }));
        State { class, suspended, has_finalizer: true, owners: None, removals_until: Ok(None) }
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
        let sound = base(&[], false);
        let circle = base(&["base"], false);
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
    fn c78_a_rollout_that_has_no_canary_gets_a_warning() {
        let mut graph = graph();
        graph.0.insert("store".into(), Outline { waits_for_health: true, ..Outline::default() });
        let messages = |rollout| {
            let class = ReadClass::of_value("base", json!({ "includes": ["store"], "rollout": rollout }));
            graph
                .warnings("base", &State { class, ..base(&[], false) })
                .into_iter()
                .map(|warning| warning.message)
                .collect::<Vec<_>>()
        };
        assert_eq!(messages(json!({ "canary": {} })), [""; 0]);
        assert_eq!(messages(json!({})), ["without a canary, nsclass.io/wait-for has no effect"]);
    }

    #[test]
    fn a01_every_way_to_suspend_or_resume_a_class_concerns_those_that_include_it() {
        let graph = graph();
        let running = base(&[], false);
        let suspended = base(&[], true);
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
