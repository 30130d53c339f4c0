//! Validates a `GitTarget`, by itself and against its `GitProvider`.

use super::{
    base,
    branch::is_branch,
    fault::{Fault, Reason},
    path,
};
use nsclass_shared::{
    api::{GitProvider, GitTargetSpec},
    validity::is_dns_label,
};

/// Checks the spec by itself. Returns all faults.
pub fn check(spec: &GitTargetSpec) -> Vec<Fault> {
    let mut faults: Vec<Fault> = path::check(&spec.path).into_iter().collect();
    if !is_branch(&spec.branch) {
        let what = format!("{:?} is not a valid branch name", spec.branch.0);
        faults.push(Fault::new(Reason::BranchNotAllowed, "spec.branch", what, "use a name like main or team/prod"));
    }
    let fixed = spec.namespace_context.iter().map(|context| ("spec.namespaceContext.namespace", &context.namespace));
    let allowed = spec.allowed_namespaces.iter().map(|namespace| ("spec.allowedNamespaces", namespace));
    for (field, name) in fixed.chain(allowed).filter(|(_, name)| !is_dns_label(name)) {
        let what = format!("{name:?} is not a valid namespace name");
        faults.push(Fault::new(
            Reason::NamespaceInvalid,
            field,
            what,
            "list the namespaces by name; patterns are not supported",
        ));
    }
    faults
}

/// Checks that the provider exists and allows the branch.
pub(crate) fn check_provider(spec: &GitTargetSpec, provider: Option<&GitProvider>) -> Option<Fault> {
    let name = &spec.provider_ref.name;
    let Some(provider) = provider else {
        let what = format!("GitProvider {name} does not exist in this namespace");
        return Some(Fault::new(Reason::ProviderNotFound, "spec.providerRef", what, "create it, or correct the name"));
    };
    if provider.spec.branches.contains(&spec.branch) {
        return base::check(spec, &provider.spec);
    }
    let allowed: Vec<&str> = provider.spec.branches.iter().map(|branch| &**branch).collect();
    Some(Fault::new(
        Reason::BranchNotAllowed,
        "spec.branch",
        format!("GitProvider {name} does not allow branch {}", spec.branch),
        format!("use one of {}, or add the branch to spec.branches of the provider", allowed.join(", ")),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::spec::testing::{provider, target};
    use nsclass_shared::api::{BranchName, ContextKind, NamespaceContext};

    #[test]
    fn a05_all_faults_of_a_target_are_reported_together() {
        let mut target = target("pay", "prod", "main", "apps");
        assert_eq!(check(&target.spec), []);
        target.spec.path = "../etc".to_owned();
        target.spec.branch = BranchName("a b".to_owned());
        target.spec.allowed_namespaces = vec!["shop".to_owned(), "*".to_owned()];
        target.spec.namespace_context = Some(NamespaceContext { kind: ContextKind::Fixed, namespace: "A".to_owned() });
        let fields: Vec<_> = check(&target.spec).into_iter().map(|fault| fault.field).collect();
        assert_eq!(fields, ["spec.path", "spec.branch", "spec.namespaceContext.namespace", "spec.allowedNamespaces"]);
    }

    #[test]
    fn bad20_the_fault_about_a_forbidden_branch_lists_the_allowed_ones() {
        let target = target("pay", "prod", "next", "apps");
        insta::assert_snapshot!(check_provider(&target.spec, Some(&provider("pay", "origin"))).unwrap(), @"spec.branch: GitProvider origin does not allow branch next; use one of main, or add the branch to spec.branches of the provider");
        insta::assert_snapshot!(check_provider(&target.spec, None).unwrap(), @"spec.providerRef: GitProvider origin does not exist in this namespace; create it, or correct the name");
    }
}
