//! Finds the edits of guardrails that are in no class, and that a plan from files does not follow (class.md C134).

use std::collections::{BTreeMap, BTreeSet};

use nsclass_shared::text::first_few;
use serde_json::Value;

use crate::commands::plan::{read::sides::Sides, report::Report};

/// The contents of manifests by a name such as `Role shop/dev`. Those without a namespace can share one name.
type Contents<'v> = BTreeMap<String, Vec<&'v Value>>;

pub(super) fn add_gaps(report: &mut Report, Sides { base, new, .. }: &Sides) {
    // A new policy can open or cut traffic, while a new limit or role takes none away.
    let [old_policies, new_policies] = [base, new].map(|files| contents(&files.policies, "spec"));
    let edited_policies = changed(&old_policies, &new_policies).chain(changed(&new_policies, &old_policies));
    if let Some(gap) = gap(edited_policies, "no class has it") {
        report.network_not_checked.push(gap.clone());
        report.add_gap_in_losses(gap);
    }

    let [old_limits, new_limits] = [base, new].map(|files| contents(&files.limits, "spec"));
    if let Some(gap) = gap(changed(&old_limits, &new_limits), "no class has it") {
        report.add_gap_in_losses(gap);
    }

    // The rules of all other roles are compared.
    let lacks_namespace = |role: &&Value| role["kind"] == "Role" && !role["metadata"]["namespace"].is_string();
    let [old_roles, new_roles] = [base, new].map(|files| contents(files.rbac.iter().filter(lacks_namespace), "rules"));
    if let Some(gap) = gap(changed(&old_roles, &new_roles), "it names no namespace") {
        report.add_gap_in_losses(gap);
    }
}

fn contents<'v>(objects: impl IntoIterator<Item = &'v Value>, field: &str) -> Contents<'v> {
    let mut contents = Contents::new();
    for object in objects {
        let kind = object["kind"].as_str().unwrap_or_default();
        let name = object["metadata"]["name"].as_str().unwrap_or_default();
        let full_name = match object["metadata"]["namespace"].as_str() {
            Some(namespace) => format!("{kind} {namespace}/{name}"),
            None => format!("{kind} {name}"),
        };
        contents.entry(full_name).or_default().push(&object[field]);
    }
    contents
}

/// The names of one side that the other side lacks, or has with other contents.
fn changed<'c>(side: &'c Contents<'c>, other_side: &'c Contents<'c>) -> impl Iterator<Item = &'c String> {
    side.keys().filter(|name| side.get(*name) != other_side.get(*name))
}

fn gap<'c>(edited: impl Iterator<Item = &'c String>, reason: &str) -> Option<String> {
    let names = first_few(edited.collect::<BTreeSet<_>>(), ", ");
    (!names.is_empty()).then(|| format!("the change of {names} is not checked, because {reason}"))
}
