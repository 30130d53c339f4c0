//! Validates the `namespaceContext` of a target (folders.md F36).

use super::fault::{Fault, Reason};

/// Checks that all rules of a target select only the namespace of its `Fixed` context. `rules` are their names and
/// namespaces; a cluster rule has no namespace. The fault names the first conflicting rule.
pub(crate) fn check<'a>(namespace: &str, rules: impl IntoIterator<Item = (&'a str, Option<&'a str>)>) -> Option<Fault> {
    let (rule, selects) = rules.into_iter().find(|(_, selects)| *selects != Some(namespace))?;
    let what = match selects {
        Some(other) => format!("is {namespace}, but WatchRule {rule} selects namespace {other}"),
        None => format!("is {namespace}, but ClusterWatchRule {rule} selects cluster-scoped objects"),
    };
    let remedy = "remove namespaceContext, or use this target only in rules of that namespace";
    Some(Fault::new(Reason::NamespaceContextConflict, "spec.namespaceContext", what, remedy))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn f36_a_fixed_context_is_valid_only_if_every_rule_selects_that_namespace() {
        assert_eq!(check("pay", []), None);
        assert_eq!(check("pay", [("pay/a", Some("pay")), ("pay/b", Some("pay"))]), None);
        insta::assert_snapshot!(check("pay", [("pay/a", Some("pay")), ("shop/b", Some("shop"))]).unwrap(), @"spec.namespaceContext: is pay, but WatchRule shop/b selects namespace shop; remove namespaceContext, or use this target only in rules of that namespace");
        insta::assert_snapshot!(check("pay", [("all", None)]).unwrap(), @"spec.namespaceContext: is pay, but ClusterWatchRule all selects cluster-scoped objects; remove namespaceContext, or use this target only in rules of that namespace");
    }
}
