//! The rules for a ResourceQuota.

use super::{
    field::{Field, Mistakes},
    labels::check_operator,
    resources::{COUNTED, is_extended, is_of_quotas, thousandths},
};
use crate::validity::is_qualified_name;

const OF_PODS: &[&str] = &["pods", "cpu", "memory", "requests.cpu", "requests.memory", "limits.cpu", "limits.memory"];

struct Scope {
    name: &'static str,
    /// Of the names without a domain, a quota with this scope can have only these.
    resources: &'static [&'static str],
    has_values: bool,
}

const SCOPES: [Scope; 7] = [
    Scope { name: "Terminating", resources: OF_PODS, has_values: false },
    Scope { name: "NotTerminating", resources: OF_PODS, has_values: false },
    Scope { name: "BestEffort", resources: &["pods"], has_values: false },
    Scope { name: "NotBestEffort", resources: OF_PODS, has_values: false },
    Scope { name: "CrossNamespacePodAffinity", resources: OF_PODS, has_values: false },
    Scope { name: "PriorityClass", resources: OF_PODS, has_values: true },
    Scope {
        name: "VolumeAttributesClass",
        resources: &["persistentvolumeclaims", "requests.storage"],
        has_values: true,
    },
];

pub(super) fn check(quota: &Field<'_>, mistakes: &mut Mistakes) {
    let spec = quota.get("spec");
    let hard = spec.get("hard");
    for (resource, amount) in hard.entries() {
        mistakes.require_value(&amount);
        check_limit(resource, &amount, mistakes);
    }
    check_scopes(&spec.get("scopes").elements(), &hard, mistakes);

    let expressions = spec.get("scopeSelector").get("matchExpressions").elements();
    let names: Vec<_> = expressions.iter().map(|expression| expression.get("scopeName")).collect();
    check_scopes(&names, &hard, mistakes);
    for (expression, name) in expressions.iter().zip(&names) {
        let operator = expression.get("operator");
        if scope_named(name).is_some_and(|scope| !scope.has_values) && operator.text() != Some("Exists") {
            mistakes.require_one_of(&operator, &["Exists"]);
        } else {
            check_operator(expression, mistakes);
        }
    }
}

fn check_limit(resource: &str, amount: &Field<'_>, mistakes: &mut Mistakes) {
    let is_known = resource.contains('/') || is_of_quotas(resource);
    if !is_known || !is_qualified_name(resource) {
        let remedy = "write a name such as requests.cpu, pods or count/jobs.batch";
        mistakes.refuse(amount, "a quota cannot limit a resource of this name", remedy);
    }
    let is_counted = COUNTED.contains(&resource) || (is_extended(resource) && !resource.starts_with("requests."));
    match thousandths(amount.value) {
        Some(..0) => mistakes.refuse(amount, format!("{} is negative", amount.value), "correct the value"),
        Some(thousandths) if is_counted && thousandths % 1000 != 0 => {
            mistakes.refuse(amount, format!("{} is not a whole number", amount.value), "correct the value");
        }
        _ => {}
    }
}

fn check_scopes(names: &[Field<'_>], hard: &Field<'_>, mistakes: &mut Mistakes) {
    for name in names {
        mistakes.require_one_of(name, &SCOPES.map(|scope| scope.name));
    }
    let find = |wanted: &str| names.iter().find(|name| name.text() == Some(wanted));
    for Scope { name, resources, .. } in SCOPES.iter().filter(|scope| find(scope.name).is_some()) {
        if let Some(opposite) = find(&format!("Not{name}")) {
            mistakes.refuse(opposite, format!("contradicts the scope {name}"), "remove one of them");
        }
        for (resource, amount) in hard.entries() {
            if is_of_quotas(resource) && !resources.contains(&resource) {
                mistakes.refuse(&amount, format!("the scope {name} cannot limit this"), "move it to another quota");
            }
        }
    }
}

fn scope_named(name: &Field<'_>) -> Option<&'static Scope> {
    SCOPES.iter().find(|scope| name.text() == Some(scope.name))
}
