//! Validates the kinds in a rule.
//!
//! A **rule** is a `WatchRule` or a `ClusterWatchRule`. An **entry** ([`KindRule`]) is one item of its `spec.rules`.
//! It names each of its resources in each of its groups:
//!
//! ```yaml
//! rules:
//!   - apiGroups: ["", apps]
//!     resources: [services, deployments]
//! ```
//!
//! This entry names four kinds. It selects the two that are served: `services` and `deployments.apps`.

use std::collections::BTreeSet;

use super::fault::{Fault, Reason};
use nsclass_shared::{
    api::KindRule,
    identity::GroupResource,
    kinds::{Kinds, Scope},
    names::GROUP,
    scope::Selector,
    validity,
};

/// The maximum number of kinds in a rule. Each needs its own watch.
pub(crate) const MAX_KINDS: usize = 64;
/// The maximum number of pairs of group and resource to check. The CRD schema allows 16 × 16 pairs in each of 32
/// entries.
const MAX_PAIRS: usize = 32 * 16 * 16;

/// The distinct kinds in a rule, in a stable order.
pub(crate) fn named(entries: &[KindRule]) -> BTreeSet<GroupResource> {
    entries.iter().flat_map(of_entry).collect()
}

/// The kinds that a rule selects: each resource in those groups of its entry that have it. A resource that none of
/// them has is selected in all of them, so that the rule reports it and waits for its CRD.
pub fn selected(entries: &[KindRule], served: &dyn Kinds<GroupResource>) -> BTreeSet<GroupResource> {
    let mut selected = BTreeSet::new();
    for entry in entries {
        for resource in &entry.resources {
            let kinds =
                entry.api_groups.iter().map(|group| GroupResource { group: group.clone(), resource: resource.clone() });
            let (missing, found): (Vec<_>, Vec<_>) = kinds.partition(|kind| served.scope(kind) == Scope::NotServed);
            selected.extend(if found.is_empty() { missing } else { found });
        }
    }
    selected
}

/// The kinds in one entry: each resource in each group.
pub(crate) fn of_entry(entry: &KindRule) -> impl Iterator<Item = GroupResource> {
    entry.api_groups.iter().flat_map(|group| {
        entry.resources.iter().map(|resource| GroupResource { group: group.clone(), resource: resource.clone() })
    })
}

/// Checks the kinds in a rule, without considering what the API server serves. Returns all faults.
pub fn check(entries: &[KindRule]) -> Vec<Fault> {
    let pairs: usize = entries.iter().map(|entry| entry.api_groups.len().saturating_mul(entry.resources.len())).sum();
    if pairs > MAX_PAIRS {
        return vec![too_many(pairs)];
    }

    let mut faults = Vec::new();
    for (index, entry) in entries.iter().enumerate() {
        let field = |rest: &str| format!("spec.rules[{index}].{rest}");
        for group in entry.api_groups.iter().filter(|group| !group.is_empty() && !validity::is_dns_subdomain(group)) {
            faults.push(Fault::new(
                Reason::KindRefused,
                field("apiGroups"),
                format!("{group:?} is not an API group"),
                "list the groups by name, as shown by kubectl api-resources",
            ));
        }
        for resource in entry.resources.iter().filter(|resource| !validity::is_dns_subdomain(resource)) {
            faults.push(Fault::new(
                Reason::KindRefused,
                field("resources"),
                format!("{resource:?} is not a resource"),
                "list the resources by their plural names, without subresources, as shown by kubectl api-resources",
            ));
        }

        for kind in of_entry(entry) {
            if let Some(why) = why_never_written(&kind) {
                let remedy = "remove it from the rule";
                faults.push(Fault::new(Reason::KindRefused, field("resources"), format!("{kind}: {why}"), remedy));
            }
        }

        if let Some(Err(error)) = entry.label_selector.as_ref().map(Selector::compile) {
            let remedy = "correct the selector, or remove it";
            faults.push(Fault::new(Reason::SelectorInvalid, field("labelSelector"), error.to_string(), remedy));
        }
    }

    let count = named(entries).len();
    if count > MAX_KINDS {
        faults.push(too_many(count));
    }
    faults
}

fn too_many(kinds: usize) -> Fault {
    Fault::new(
        Reason::TooManyKinds,
        "spec.rules",
        format!("names {kinds} kinds, but at most {MAX_KINDS} are allowed"),
        "split the rule, or remove groups that do not have the resource",
    )
}

/// Why a kind is never written to Git, or `None` if it can be written.
fn why_never_written(kind: &GroupResource) -> Option<&'static str> {
    match (kind.group.as_str(), kind.resource.as_str()) {
        ("" | "events.k8s.io", "events") => Some("events are never written to Git, because each would cause a commit"),
        ("coordination.k8s.io", "leases") => {
            Some("leases are never written to Git, because each renewal would cause a commit")
        }
        (GROUP, _) => Some("the operator's own kinds are never written to Git"),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};

    use super::*;

    fn entry(groups: &[&str], resources: &[&str]) -> KindRule {
        let owned = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect();
        KindRule { api_groups: owned(groups), resources: owned(resources), label_selector: None }
    }

    fn text(entries: &[KindRule]) -> String {
        check(entries).iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
    }

    #[test]
    fn a_resource_is_selected_in_the_groups_that_have_it() {
        let served = |kind: &GroupResource| match kind.to_string().as_str() {
            "services" | "services.knative.dev" | "deployments.apps" => Scope::Namespaced,
            "services.away.io" => Scope::Unreachable,
            _ => Scope::NotServed,
        };
        let names =
            |entries: &[KindRule]| selected(entries, &served).iter().map(ToString::to_string).collect::<Vec<_>>();
        assert_eq!(names(&[entry(&["", "apps"], &["services", "deployments"])]), ["services", "deployments.apps"]);
        assert_eq!(names(&[entry(&["", "knative.dev"], &["services"])]), ["services", "services.knative.dev"]);
        assert_eq!(names(&[entry(&["", "away.io"], &["services"])]), ["services", "services.away.io"]);
        assert_eq!(names(&[entry(&["", "apps"], &["typos"])]), ["typos", "typos.apps"]);
        assert_eq!(
            names(&[entry(&[""], &["services"]), entry(&["apps"], &["services"])]),
            ["services", "services.apps"]
        );
    }

    #[test]
    fn bad20_events_leases_and_our_own_kinds_are_refused() {
        insta::assert_snapshot!(text(&[entry(&[""], &["events", "configmaps"]), entry(&["coordination.k8s.io", "events.k8s.io"], &["leases", "events"]), entry(&["nsclass.io"], &["gittargets"])]), @"
        spec.rules[0].resources: events: events are never written to Git, because each would cause a commit; remove it from the rule
        spec.rules[1].resources: leases.coordination.k8s.io: leases are never written to Git, because each renewal would cause a commit; remove it from the rule
        spec.rules[1].resources: events.events.k8s.io: events are never written to Git, because each would cause a commit; remove it from the rule
        spec.rules[2].resources: gittargets.nsclass.io: the operator's own kinds are never written to Git; remove it from the rule
        ");
    }

    #[test]
    fn bad20_wildcards_subresources_and_invalid_names_are_refused() {
        insta::assert_snapshot!(text(&[entry(&["*"], &["*"]), entry(&["apps/v1"], &["deployments/scale"])]), @r#"
        spec.rules[0].apiGroups: "*" is not an API group; list the groups by name, as shown by kubectl api-resources
        spec.rules[0].resources: "*" is not a resource; list the resources by their plural names, without subresources, as shown by kubectl api-resources
        spec.rules[1].apiGroups: "apps/v1" is not an API group; list the groups by name, as shown by kubectl api-resources
        spec.rules[1].resources: "deployments/scale" is not a resource; list the resources by their plural names, without subresources, as shown by kubectl api-resources
        "#);
    }

    #[test]
    fn bad20_a_thousand_kinds_are_refused_with_one_message() {
        let names: Vec<String> = (0..100).map(|i| format!("r{i}")).collect();
        let names: Vec<&str> = names.iter().map(String::as_str).collect();
        let many = entry(&["a", "b", "c", "d", "e", "f", "g", "h", "i", "j"], &names);
        insta::assert_snapshot!(text(&[many]), @"spec.rules: names 1000 kinds, but at most 64 are allowed; split the rule, or remove groups that do not have the resource");
        assert_eq!(text(&[entry(&[""], &["configmaps"]), entry(&[""], &["configmaps", "secrets"])]), "");
        // Too many pairs to check each of them.
        let endless = vec!["a"; 10_000];
        assert!(text(&[entry(&endless, &endless)]).starts_with("spec.rules: names 100000000 kinds"));
    }

    #[test]
    fn bad20_an_invalid_selector_is_refused_with_its_field() {
        let expression = LabelSelectorRequirement { key: "a".to_owned(), operator: "Is".to_owned(), values: None };
        let selector = LabelSelector { match_expressions: Some(vec![expression]), match_labels: None };
        let entry = KindRule { label_selector: Some(selector), ..entry(&[""], &["configmaps"]) };
        insta::assert_snapshot!(text(&[entry]), @r#"spec.rules[0].labelSelector: matchExpressions[0].operator: "Is" is not an operator; use In, NotIn, Exists or DoesNotExist; correct the selector, or remove it"#);
    }
}
