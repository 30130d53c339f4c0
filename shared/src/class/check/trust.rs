//! Keeps tenants' input out of grants and guardrails (class.md C19).
//!
//! Tenants can set most labels and annotations of their namespaces. Grants, objects in other namespaces and the names
//! of cluster-scoped objects are therefore built only from values that tenants cannot set. A variable can never produce
//! the name of a `system:` user or group, even if its key is guarded. For the same reason, tenants cannot choose which
//! items their namespaces get.

use crate::{
    class::{
        finding::{Finding, Reason, most_of},
        parse::{
            CompiledItem, Leaf, condition,
            guarded::GuardedKeys,
            list,
            template::{EvaluateError, Operand, Variable},
            variables::Variables,
        },
        path::FieldPath,
    },
    identity::{RBAC_GROUP, rank::Rank},
    kinds::Scope,
    names::{FOR_EACH_ANNOTATION, GUARDED_PREFIX, WHEN_ANNOTATION},
    text::excerpt,
};

const SYSTEM: &str = "system:";

/// Reports untrusted variables in fields that allow only trusted ones.
///
/// A default does not make a variable trusted, because a tenant can still set the variable.
pub(crate) fn check(item: &CompiledItem<'_>, scope: Scope, is_elsewhere: bool, guarded: &GuardedKeys) -> Vec<Finding> {
    let mut findings = check_conditions(item, guarded);
    findings.extend(check_lists(item, guarded));
    findings.extend(check_templates(item, scope, is_elsewhere, guarded));
    findings
}

fn check_conditions(item: &CompiledItem<'_>, guarded: &GuardedKeys) -> Vec<Finding> {
    let mut findings = Vec::new();
    let elements = item.optional.iter().map(|element| (Some(&element.place.path), &element.when));
    for (element, when) in [(None, &item.when)].into_iter().chain(elements) {
        for variable in when.variables().filter(|variable| !guarded.trusts(variable)) {
            let (what, path) = match element {
                Some(path) => ("an element", path.key(WHEN_ANNOTATION)),
                None => ("an item", FieldPath::of(condition::PATH)),
            };
            let message = format!("{what} can depend only on guarded keys, not on {variable}");
            findings.push(item.item_ref().error(Reason::RenderFailed, &path, message, remedy(variable)));
        }
    }
    findings
}

fn check_lists(item: &CompiledItem<'_>, guarded: &GuardedKeys) -> Vec<Finding> {
    let mut findings = Vec::new();
    let repeats = item.repeated_lists().map(|(repeat, list)| (Some(&repeat.path), list));
    for (element, list) in [(None, item.list())].into_iter().chain(repeats) {
        if let Some(variable) = list.holders().find(|variable| !guarded.trusts(variable)) {
            let path = match element {
                Some(path) if item.leaves().iter().any(|string| string.path == *path) => path.clone(),
                Some(path) => path.key(FOR_EACH_ANNOTATION),
                None => FieldPath::of(list::PATH),
            };
            let message = format!("a list can come only from a guarded key, not from {variable}");
            findings.push(item.item_ref().error(Reason::RenderFailed, &path, message, remedy(variable)));
        }
    }
    findings
}

fn check_templates(item: &CompiledItem<'_>, scope: Scope, is_elsewhere: bool, guarded: &GuardedKeys) -> Vec<Finding> {
    let mut findings = Vec::new();
    for leaf in item.leaves() {
        let place = match trusted_place(item, scope, leaf) {
            Some(place) => place,
            None if is_elsewhere => "an object in another namespace",
            None => continue,
        };

        let variables = leaf.template.single_operands().flat_map(Operand::variables);
        for variable in variables.filter(|variable| !guarded.trusts(variable)) {
            let message = format!("{place} can use only .Namespace.Name, .Class.Name and guarded keys, not {variable}");
            findings.push(item.item_ref().error(Reason::RenderFailed, &leaf.path, message, remedy(variable)));
        }
    }
    findings
}

impl CompiledItem<'_> {
    /// The keys that tenants can set, if it is a guardrail and reads them outside its own labels and annotations. Each has
    /// the field that reads it.
    pub fn keys_of_tenants<'i>(
        &'i self,
        guarded: &'i GuardedKeys,
    ) -> impl Iterator<Item = (&'i FieldPath, &'i Variable)> {
        let is_guardrail = Rank::of(&self.gvk().group, &self.gvk().kind) == Rank::Restriction;
        let is_free =
            |leaf: &Leaf| ["labels", "annotations"].iter().any(|map| leaf.path.starts_with(&["metadata", map]));
        let leaves = self.leaves().iter().filter(move |leaf| is_guardrail && !is_free(leaf));
        let read = leaves.flat_map(|leaf| {
            leaf.template.single_operands().flat_map(Operand::variables).map(|variable| (&leaf.path, variable))
        });
        read.filter(|(_, variable)| variable.key().is_some() && !guarded.trusts(variable))
    }

    /// An error for each of [these keys](Self::keys_of_tenants). Authors are held to this, and the controller is not, so
    /// that a stored class loses no guardrail.
    pub fn check_keys_of_guardrail(&self, guarded: &GuardedKeys) -> Vec<Finding> {
        let error = |(path, variable): (&FieldPath, &Variable)| {
            let message = format!("a guardrail can read only keys that tenants cannot set, not {variable}");
            self.item_ref().error(Reason::RenderFailed, path, message, remedy(variable))
        };
        most_of(self.keys_of_tenants(guarded).map(error).collect())
    }
}

/// Reports templates whose constant beginning already makes a `system:` name.
pub(crate) fn system_prefixes(item: &CompiledItem<'_>) -> Vec<Finding> {
    let named = |leaf: &Leaf| system_name(item, leaf, &leaf.template.constant_prefix());
    item.leaves().iter().filter_map(named).collect()
}

/// Whether a template needs a label or an annotation that the namespace lacks.
pub(crate) fn lacks_key(leaf: &Leaf, variables: &Variables<'_>) -> bool {
    leaf.template.evaluate(0, |variable| variables.get(variable)).is_err_and(|errors| {
        errors.iter().any(|error| matches!(error, EvaluateError::Missing(variable) if *variable != Variable::Item))
    })
}

/// The templates in the subjects, the role and the rules of an item. They can read only guarded keys.
pub(crate) fn granting<'i>(item: &'i CompiledItem<'_>) -> impl Iterator<Item = &'i Leaf> {
    item.leaves()
        .iter()
        .filter(|leaf| ["subjects", "roleRef", "rules"].iter().any(|root| leaf.path.starts_with(&[root])))
}

/// Describes the field of a template if it allows only trusted variables.
fn trusted_place(item: &CompiledItem<'_>, scope: Scope, leaf: &Leaf) -> Option<&'static str> {
    let path = &leaf.path;
    let kind = item.gvk();
    if scope == Scope::ClusterScoped && path.matches(&["metadata", "name"]) {
        return Some("the name of a cluster-scoped object");
    }
    if kind.group != RBAC_GROUP {
        return None;
    }
    let is_cluster_role = kind.kind == "ClusterRole";
    [
        (path.starts_with(&["subjects"]), "a list of subjects"),
        (path.starts_with(&["roleRef"]), "a reference to a role"),
        (path.starts_with(&["rules"]), "a list of rules"),
        (path.starts_with(&["aggregationRule"]), "an aggregation rule"),
        (is_cluster_role && path.starts_with(&["metadata", "labels"]), "a label of a ClusterRole"),
    ]
    .into_iter()
    .find_map(|(here, place)| here.then_some(place))
}

/// Reports a `system:` user or group, as a subject or as a name that a rule allows to impersonate.
pub(crate) fn system_name(item: &CompiledItem<'_>, leaf: &Leaf, text: &str) -> Option<Finding> {
    let names_somebody = item.gvk().group == RBAC_GROUP
        && (leaf.path.matches(&["subjects", "*", "name"]) || leaf.path.matches(&["rules", "*", "resourceNames", "*"]));
    // Constant text comes from the author of the class, who is trusted.
    if !names_somebody || !text.starts_with(SYSTEM) || leaf.template.constant().is_some() {
        return None;
    }
    let message = format!("{} is a system user or group, which a variable cannot produce", excerpt(text));
    let remedy = "write the name without variables; for a ServiceAccount, use a subject of that kind";
    Some(item.item_ref().error(Reason::RenderFailed, &leaf.path, message, remedy))
}

fn remedy(variable: &Variable) -> String {
    match variable.key() {
        Some(key) => {
            format!(
                "use a key under {GUARDED_PREFIX}, which tenants cannot set, or ask the operator's administrator to \
                 add {key} to policy.guardedKeys"
            )
        }
        None => "use .Namespace.Name".to_owned(),
    }
}
