//! Prints the missing permissions as comments, and the roles to add. Each role has all permissions that its class
//! needs, so adding a role again never removes a permission.

use std::collections::BTreeMap;

use anyhow::Result;
use k8s_openapi::api::rbac::v1::{ClusterRole, Role, RoleBinding, RoleRef, Subject};
use kube::core::ObjectMeta;
use nsclass_shared::class::rights::RBAC_GROUP;
use nsclass_shared::class::rights::grant::{Spelled, rules};
use nsclass_shared::class::rights::own::AGGREGATE_LABEL;
use serde_json::{Value, json};

use super::{RbacCheck, Verdict, is_grant};
use crate::output::Output;

/// Prints every verdict, and a role for each class that lacks something.
pub(super) fn print(command: &RbacCheck, verdicts: &[Verdict], out: &mut Output) -> Result<()> {
    let mut all = Vec::new();
    if verdicts.is_empty() {
        out.line("# the cluster has no classes")?;
    }
    for verdict in verdicts {
        comment(verdict, out)?;
    }
    for verdict in
        verdicts.iter().filter(|verdict| verdict.requirements.iter().any(|requirement| !requirement.is_granted))
    {
        out.line("---")?;
        let rights: Vec<Spelled> = verdict.requirements.iter().map(|requirement| requirement.right.clone()).collect();
        if rights.iter().any(is_grant) {
            out.line("# With the verbs escalate and bind, everyone who can write classes can become cluster admin.")?;
        }
        let mut places: BTreeMap<Option<String>, Vec<Spelled>> = BTreeMap::new();
        for right in rights {
            places.entry(right.namespace.clone()).or_default().push(right);
        }
        let name = format!("nsclass-{}-class-{}", command.instance, verdict.class);
        let roles = places.into_iter().flat_map(|(namespace, rights)| match namespace {
            None => vec![cluster_role(command, &name, &rights)],
            Some(namespace) => role(command, &name, &namespace, &rights).to_vec(),
        });
        let roles: Vec<String> =
            roles.inspect(|role| all.push(role.clone())).map(|role| nsclass_manifests::edit::new_file(&role)).collect();
        out.line(roles.join("---\n").trim_end())?;
    }
    out.objects(&all)
}

/// A role for all namespaces. Its label grants it to the controller.
fn cluster_role(command: &RbacCheck, name: &str, rights: &[Spelled]) -> Value {
    json!(ClusterRole {
        metadata: ObjectMeta {
            name: Some(name.to_owned()),
            labels: Some([(AGGREGATE_LABEL.to_owned(), command.instance.clone())].into()),
            ..ObjectMeta::default()
        },
        rules: Some(rules(rights)),
        aggregation_rule: None,
    })
}

/// A role for one namespace, and the binding that grants it to the controller.
fn role(command: &RbacCheck, name: &str, namespace: &str, rights: &[Spelled]) -> [Value; 2] {
    let [of_account, account] = &command.service_account;
    let metadata =
        ObjectMeta { name: Some(name.to_owned()), namespace: Some(namespace.to_owned()), ..ObjectMeta::default() };
    let subject = Subject {
        kind: "ServiceAccount".to_owned(),
        name: account.clone(),
        namespace: Some(of_account.clone()),
        ..Subject::default()
    };
    let role_ref = RoleRef { api_group: RBAC_GROUP.to_owned(), kind: "Role".to_owned(), name: name.to_owned() };
    [
        json!(Role { metadata: metadata.clone(), rules: Some(rules(rights)) }),
        json!(RoleBinding { metadata, role_ref, subjects: Some(vec![subject]) }),
    ]
}

/// The missing verbs for a resource, and the items that need them.
#[derive(Default)]
struct Missing<'a> {
    verbs: Vec<&'a str>,
    items: Vec<&'a str>,
}

fn comment(verdict: &Verdict, out: &mut Output) -> Result<()> {
    let mut say = |text: String| out.line(crate::escape::comment(&format!("class {}: {text}", verdict.class)));
    for kind in &verdict.unknown {
        say(format!(
            "the kind {kind} is unknown, so its permissions cannot be checked; install its definition, or \
             pass --api-resources"
        ))?;
    }
    if verdict.is_fine() {
        return say("no permissions are missing".to_owned());
    }
    let mut missing: BTreeMap<String, Missing<'_>> = BTreeMap::new();
    for requirement in verdict.requirements.iter().filter(|requirement| !requirement.is_granted) {
        let Spelled { group, resource, namespace, name, verb } = &requirement.right;
        let resource = if group.is_empty() { resource.clone() } else { format!("{resource}.{group}") };
        let named = name.as_ref().map_or(resource.clone(), |name| format!("{resource}/{name}"));
        let named = namespace.as_ref().map_or(named.clone(), |namespace| format!("{named} in namespace {namespace}"));
        let Missing { verbs, items } = missing.entry(named).or_default();
        verbs.push(verb.as_str());
        for item in &requirement.needed.items {
            if !items.contains(&item.label.as_str()) {
                items.push(&item.label);
            }
        }
    }
    for (resource, Missing { verbs, items }) in missing {
        let line = format!("the controller cannot {} {resource}", verbs.join(", "));
        say(format!("{line}, which is needed for {}", items.join(", ")))?;
    }
    Ok(())
}
