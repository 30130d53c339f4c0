//! The rules for a role and a role binding.

use super::field::{Field, Mistakes};
use crate::{
    class::check::roles::SUBJECT_KINDS,
    identity::RBAC_GROUP,
    validity::{is_dns_subdomain, is_path_segment},
};

pub(super) fn check_role(role: &Field<'_>, mistakes: &mut Mistakes) {
    for rule in role.get("rules").elements() {
        let urls = rule.get("nonResourceURLs");
        if !urls.is_empty_list() {
            mistakes.refuse(&urls, "only a ClusterRole can have these", "remove the rule");
            continue;
        }
        for (name, remedy) in [
            ("apiGroups", r#"add one, such as "" for the core group"#),
            ("resources", "add one, such as pods"),
            ("verbs", "add one, such as get"),
        ] {
            let list = rule.get(name);
            if list.is_empty_list() {
                mistakes.refuse(&list, "needs at least one value", remedy);
            }
        }
    }
}

pub(super) fn check_binding(binding: &Field<'_>, mistakes: &mut Mistakes) {
    let role = binding.get("roleRef");
    mistakes.require(&role.get("apiGroup"), is_rbac_group, RBAC_GROUP);
    mistakes.require_one_of(&role.get("kind"), &["ClusterRole", "Role"]);
    mistakes.require(&role.get("name"), |name| !name.is_empty() && is_path_segment(name), "the name of a role");

    for subject in binding.get("subjects").elements() {
        let kind = subject.get("kind");
        let group = subject.get("apiGroup");
        let name = subject.get("name");
        match kind.text() {
            Some("ServiceAccount") => {
                mistakes.require(&group, str::is_empty, "empty, as it must be for a ServiceAccount");
                mistakes.require(&name, is_dns_subdomain, "the name of a ServiceAccount");
            }
            Some("User" | "Group") => {
                mistakes.require(&group, is_rbac_group, RBAC_GROUP);
                mistakes.require(&name, |name| !name.is_empty(), "a name");
            }
            _ => mistakes.require_one_of(&kind, &SUBJECT_KINDS),
        }
    }
}

/// The API server fills in an empty group.
fn is_rbac_group(group: &str) -> bool {
    group.is_empty() || group == RBAC_GROUP
}
