//! Finds the class whose `rollout` applies to a class (class.md C70).

use std::collections::BTreeSet;

/// What one class says itself.
pub struct OwnRollout {
    /// Whether it has `spec.rollout`, even an empty one.
    pub is_set: bool,
    /// Its `spec.includes`.
    pub includes: Vec<String>,
}

/// The name of the class whose `rollout` applies to the class `name`: its own, or else the one that applies to the first
/// included class that has one. `find` returns `None` for a missing class.
pub fn rollout_source(name: &str, find: impl Fn(&str) -> Option<OwnRollout>) -> Option<String> {
    let mut visited = BTreeSet::new();
    let mut to_visit = vec![name.to_owned()];
    while let Some(name) = to_visit.pop() {
        let is_first_visit = visited.insert(name.clone());
        if is_first_visit && let Some(own) = find(&name) {
            if own.is_set {
                return Some(name);
            }
            to_visit.extend(own.includes.into_iter().rev());
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Case {
        name: &'static str,
        includes: &'static [&'static str],
        source: Option<&'static str>,
    }

    #[test]
    fn c70_a_class_without_a_rollout_has_that_of_the_first_included_class_that_has_one() {
        let cases = [
            Case { name: "the order of includes counts", includes: &["slow", "fast"], source: Some("slow") },
            Case { name: "a class without one is passed over", includes: &["plain", "fast"], source: Some("fast") },
            Case { name: "an inherited one counts too", includes: &["above-slow", "fast"], source: Some("slow") },
            Case { name: "an own one hides those below it", includes: &["fast"], source: Some("fast") },
            Case { name: "a missing class is passed over", includes: &["missing", "slow"], source: Some("slow") },
            Case { name: "a circle ends", includes: &["team", "plain"], source: None },
        ];
        for Case { name, includes, source } in cases {
            let find = |class: &str| {
                let (is_set, includes): (bool, &[&str]) = match class {
                    "team" => (false, includes),
                    "plain" => (false, &[]),
                    "slow" => (true, &[]),
                    "above-slow" => (false, &["slow"]),
                    "fast" => (true, &["slow"]),
                    _ => return None,
                };
                Some(OwnRollout { is_set, includes: includes.iter().map(|&name| name.to_owned()).collect() })
            };

            assert_eq!(rollout_source("team", find).as_deref(), source, "{name}");
        }
    }
}
