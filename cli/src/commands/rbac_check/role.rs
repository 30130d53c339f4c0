//! Prints the missing permissions as comments, and the roles to apply. Each role has all permissions that its class
//! needs and those that it has today, so applying it never removes a permission.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use k8s_openapi::api::rbac::v1::{ClusterRole, PolicyRule, Role, RoleBinding, RoleRef, Subject};
use kube::core::ObjectMeta;
use nsclass_shared::{
    class::rights::{
        Verb,
        grant::{Spelled, is_given, rules},
        own::AGGREGATE_LABEL,
    },
    identity::RBAC_GROUP,
};
use serde_json::{Value, json};

use super::RbacCheck;
use crate::{
    output::{Output, Style, print_warning},
    permissions::{ClassPermissions, describe_missing},
};

const ADMIN: &str = "with these roles, the controller can grant any permission. By default, the webhook accepts a class with roles \
    only from an author who may grant them too. Without that check, everyone who can write classes can become cluster admin; \
    --help says when it is off";

pub(super) fn name(command: &RbacCheck, class: &str) -> String {
    format!("nsclass-{}-class-{class}", command.instance)
}

/// Prints every verdict, and the roles of each class.
pub(super) fn print(command: &RbacCheck, verdicts: &[ClassPermissions], out: &mut Output) -> Result<()> {
    if verdicts.is_empty() {
        out.line("# the cluster has no classes")?;
    }
    for verdict in verdicts {
        comment(verdict, out)?;
        for kind in &verdict.unknown {
            print_warning(&format!("class {}: the kind {kind} is unknown, so no role has it", verdict.class));
        }
    }

    // The files can have several versions of a class.
    let mut by_class: BTreeMap<&str, Vec<&ClassPermissions>> = BTreeMap::new();
    for verdict in verdicts {
        by_class.entry(&verdict.class).or_default().push(verdict);
    }

    let mut all_roles = Vec::new();
    let mut warnings = BTreeSet::new();
    for (class, versions) in by_class {
        let name = name(command, class);
        let places = rules_by_namespace(&versions);
        let roles = places.iter().flat_map(|(namespace, rules)| match namespace {
            None => vec![cluster_role(command, &name, rules)],
            Some(namespace) => role(command, &name, namespace, rules).to_vec(),
        });
        let roles: Vec<Value> = roles.collect();

        let manifests: Vec<String> = roles.iter().map(nsclass_manifests::edit::new_file).collect();
        out.line("---")?;
        out.line(manifests.join("---\n").trim_end())?;
        all_roles.extend(roles);

        for (place, rules) in &places {
            print_grants(&name, place.as_deref(), rules, out);
            warnings.extend(dangers(place.as_deref(), rules));
        }
    }

    for warning in warnings {
        print_warning(&warning);
    }
    if !command.roles.is_empty() {
        print_warning("the cluster was not read, so applying these roles can remove rules that they have there");
    }
    out.objects(&all_roles)
}

/// The rules that the roles of a class have today, and those that any of its versions needs besides.
fn rules_by_namespace(versions: &[&ClassPermissions]) -> BTreeMap<Option<String>, Vec<PolicyRule>> {
    let mut places: BTreeMap<_, _> = versions.iter().flat_map(|verdict| verdict.existing.clone()).collect();
    for (place, existing) in &mut places {
        let rights = versions.iter().flat_map(|verdict| &verdict.requirements).map(|requirement| &requirement.right);
        let rights = rights.filter(|right| right.namespace == *place);
        let new_rights: Vec<Spelled> = rights.filter(|right| !is_given(existing, right)).cloned().collect();
        existing.extend(rules(&new_rights));
    }

    if versions.iter().any(|verdict| verdict.may_list_volume_claims) {
        allow_listing_volume_claims(places.entry(None).or_default());
    }
    places
}

fn allow_listing_volume_claims(cluster_rules: &mut Vec<PolicyRule>) {
    let resource = "persistentvolumeclaims".to_owned();
    let right = Spelled { group: String::new(), resource, namespace: None, name: None, verb: Verb::List };
    if !is_given(cluster_rules, &right) {
        cluster_rules.extend(rules(&[right]));
    }
}

/// What a person should know before these rules are granted.
fn dangers(namespace: Option<&str>, rules: &[PolicyRule]) -> Vec<String> {
    let mut warnings = Vec::new();
    for rule in rules {
        let covers_rbac = rule.api_groups.iter().flatten().any(|group| group == RBAC_GROUP || group == "*");
        if !covers_rbac {
            continue;
        }

        let has_verb = |verb: &str| rule.verbs.iter().any(|own| own == verb || own == "*");
        let names = rule.resource_names.as_deref().unwrap_or_default();
        let covers_admin = names.is_empty() || names.iter().any(|name| name == "cluster-admin");
        if has_verb("escalate") || (has_verb("bind") && covers_admin) {
            warnings.push(ADMIN.to_owned());
        } else if has_verb("bind") {
            warnings.extend(
                names.iter().map(|name| format!("with these roles, a class can give the role {name} to anybody")),
            );
        }
    }

    let place = place(namespace);
    let namespace = namespace.map(str::to_owned);
    let secrets = Spelled { group: String::new(), resource: "secrets".into(), namespace, name: None, verb: Verb::List };
    if is_given(rules, &secrets) {
        warnings.push(format!("with these roles, the controller can read every Secret in {place}"));
    }
    warnings
}

fn place(namespace: Option<&str>) -> String {
    namespace.map_or("all namespaces".to_owned(), |namespace| format!("namespace {namespace}"))
}

/// Says what a role grants where a pipe does not hide it.
fn print_grants(role: &str, namespace: Option<&str>, rules: &[PolicyRule], out: &Output) {
    let place = place(namespace);
    for rule in rules {
        let names = rule.resource_names.as_ref().map(|names| format!(" named {}", names.join(", ")));
        let verbs = rule.verbs.join(", ");
        let resources = rule.resources.clone().unwrap_or_default().join(", ");
        out.complain(Style::Strong, role, &format!("{verbs} on {resources}{} in {place}", names.unwrap_or_default()));
    }
}

/// A role for all namespaces. Its label grants it to the controller.
fn cluster_role(command: &RbacCheck, name: &str, rules: &[PolicyRule]) -> Value {
    json!(ClusterRole {
        metadata: ObjectMeta {
            name: Some(name.to_owned()),
            labels: Some([(AGGREGATE_LABEL.to_owned(), command.instance.clone())].into()),
            ..ObjectMeta::default()
        },
        rules: Some(rules.to_vec()),
        aggregation_rule: None,
    })
}

/// A role for one namespace, and the binding that grants it to the controller.
fn role(command: &RbacCheck, name: &str, namespace: &str, rules: &[PolicyRule]) -> [Value; 2] {
    let [account_namespace, account] = &command.service_account;
    let metadata =
        ObjectMeta { name: Some(name.to_owned()), namespace: Some(namespace.to_owned()), ..ObjectMeta::default() };
    let subject = Subject {
        kind: "ServiceAccount".to_owned(),
        name: account.clone(),
        namespace: Some(account_namespace.clone()),
        ..Subject::default()
    };
    let role_ref = RoleRef { api_group: RBAC_GROUP.to_owned(), kind: "Role".to_owned(), name: name.to_owned() };
    [
        json!(Role { metadata: metadata.clone(), rules: Some(rules.to_vec()) }),
        json!(RoleBinding { metadata, role_ref, subjects: Some(vec![subject]) }),
    ]
}

fn comment(verdict: &ClassPermissions, out: &mut Output) -> Result<()> {
    let mut say = |text: String| out.line(crate::escape::comment(&format!("class {}: {text}", verdict.class)));
    for kind in &verdict.unknown {
        say(format!(
            "the kind {kind} is unknown, so its permissions cannot be checked; install its CRD, or \
             pass --api-resources"
        ))?;
    }
    if verdict.may_list_volume_claims {
        let note = "to recreate a StatefulSet, the controller must list persistentvolumeclaims; the role below allows \
                    that, but this check does not require it";
        say(note.to_owned())?;
    }
    if verdict.is_fine(false) {
        return say("no permissions are missing".to_owned());
    }
    describe_missing(verdict).into_iter().try_for_each(say)
}
