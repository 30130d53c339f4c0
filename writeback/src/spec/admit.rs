//! Which rules may use a target (folders.md F58).

use super::fault::{Fault, Reason};
use nsclass_shared::api::GitTarget;

/// Checks that rules in a namespace may use a target. Rules in the target's own namespace always may, others only if
/// `allowedNamespaces` lists their namespace. Cluster rules always may, because only cluster admins can write them.
///
/// # Errors
/// If they may not.
pub(crate) fn check(target: &GitTarget, rule_namespace: Option<&str>) -> Result<(), Fault> {
    let own = target.metadata.namespace.as_deref();
    let is_allowed = rule_namespace
        .is_none_or(|from| own == Some(from) || target.spec.allowed_namespaces.iter().any(|allowed| allowed == from));
    if is_allowed {
        return Ok(());
    }
    let from = rule_namespace.unwrap_or_default();
    let own = own.unwrap_or_default();
    let name = target.metadata.name.as_deref().unwrap_or_default();
    Err(Fault::new(
        Reason::TargetForeign,
        "spec.targetRef",
        format!("GitTarget {own}/{name} does not allow rules in namespace {from}"),
        format!("ask its owner to add {from} to its spec.allowedNamespaces, or use a target in this namespace"),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::spec::testing::target;

    #[test]
    fn f58_rules_in_another_namespace_may_use_a_target_only_if_it_lists_the_namespace() {
        let mut target = target("pay", "prod", "main", "apps");
        assert_eq!(check(&target, Some("pay")), Ok(()));
        assert_eq!(check(&target, None), Ok(()));
        insta::assert_snapshot!(check(&target, Some("shop")).unwrap_err(), @"spec.targetRef: GitTarget pay/prod does not allow rules in namespace shop; ask its owner to add shop to its spec.allowedNamespaces, or use a target in this namespace");
        target.spec.allowed_namespaces.push("shop".to_owned());
        assert_eq!(check(&target, Some("shop")), Ok(()));
        assert!(check(&target, Some("sho")).is_err());
    }
}
