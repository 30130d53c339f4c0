//! Checks `metadata.namespace` of an item (class.md C14, C26).
//!
//! An object normally goes into the namespace that has the class. An item can name a constant namespace instead, its
//! *target*. That needs an entry in `policy.permit`, such as `v1/ConfigMap in monitoring`.

use serde_json::Value;

use crate::{
    class::{
        check::policy::Policy,
        finding::{Finding, Reason, Severity},
        parse::CompiledItem,
        path::FieldPath,
    },
    identity::rank::Rank,
    kinds::Scope,
    manifest::Manifest,
    text::excerpt,
};

/// The path of the field.
const NAMESPACE: [&str; 2] = ["metadata", "namespace"];

/// Reports a namespace on a cluster-scoped object.
pub(crate) fn check(item: &CompiledItem<'_>, scope: Scope) -> Option<Finding> {
    let named = item.manifest().has(&NAMESPACE);
    (named && scope == Scope::ClusterScoped).then(|| {
        let message = format!("{} is cluster-scoped, so it cannot have a namespace", item.gvk());
        item.item_ref().error(Reason::InvalidManifest, &path(), message, "remove the field")
    })
}

/// Reports another namespace that comes from a variable, or whose `ServiceAccount` `default` the item would change.
pub(crate) fn check_rendered(item: &CompiledItem<'_>, rendered: &Value, namespace: &str) -> Option<Finding> {
    let named = rendered["metadata"].get("namespace")?.as_str().unwrap_or_default();
    let is_default_account =
        || item.gvk().group_kind().is("", "ServiceAccount") && rendered["metadata"]["name"] == "default";
    (named != namespace && (item.target().is_none() || is_default_account())).then(|| {
        let message = format!("{} is not {namespace}, the namespace that gets the object", excerpt(named));
        let remedy =
            if item.target().is_some() { "remove the field" } else { "remove the field, or name a constant target" };
        item.item_ref().error(Reason::RenderFailed, &path(), message, remedy)
    })
}

/// Why other namespaces may not put the object of this item into its target. `None` if they may, or if it has none.
pub(crate) fn refusal(item: &CompiledItem<'_>, policy: &Policy) -> Option<Finding> {
    let target = item.target()?;
    let gvk = item.gvk();
    let (message, remedy) = if Rank::of(&gvk.group, &gvk.kind) == Rank::Restriction {
        (format!("a guardrail works only in its own namespace, not in {}", excerpt(&target)), "remove the field")
    } else if policy.permits(gvk, &target) {
        return None;
    } else {
        // A warning of the API server has no room for a remedy.
        let line = format!("{}/*/{} in {target:.63}", gvk.group, gvk.kind);
        (
            format!("policy.permit lacks {:?}", line.trim_start_matches('/')),
            "add that line to the operator's settings, or remove the field",
        )
    };
    Some(item.item_ref().error(Reason::RenderFailed, &path(), message, remedy))
}

/// Reports a target that cannot work. A class without the permit still works in the target itself, so that is only a
/// warning.
pub(crate) fn warn(item: &CompiledItem<'_>, scope: Scope, policy: &Policy) -> Option<Finding> {
    if item.leaves().iter().any(|leaf| leaf.path.matches(&NAMESPACE) && leaf.template.extends_namespace_name()) {
        let message = "this is never the namespace that gets the object, and another one cannot come from a variable";
        let remedy = "remove the field, or name a constant target";
        return Some(item.item_ref().warning(Reason::InvalidManifest, &path(), message, remedy));
    }
    if scope == Scope::ClusterScoped {
        return None;
    }
    let target = item.target()?;
    let unguarded = || {
        let message = "the admission policies do not guard objects in kube-system";
        (target == "kube-system").then(|| item.item_ref().warning(Reason::InvalidManifest, &path(), message, ""))
    };
    let warning = |error| Finding { severity: Severity::Warning, reason: Reason::InvalidManifest, ..error };
    refusal(item, policy).map(warning).or_else(unguarded)
}

fn path() -> FieldPath {
    FieldPath::of(NAMESPACE)
}

#[cfg(test)]
mod tests {

    use serde_json::json;

    use crate::config::Config;

    #[test]
    fn c26_a_permit_names_neither_a_pattern_nor_the_namespace_of_the_operator() {
        for (target, words) in
            [("nsclass-system", "operator's namespace"), ("team-*", "one namespace"), ("", "one namespace")]
        {
            let config = json!({ "policy": { "permit": [format!("*/Secret in {target}")] } }).to_string();
            let said = Config::parse(&config).and_then(Config::settings).map(drop).unwrap_err().to_string();
            assert!(said.contains(words), "{said}");
        }
    }
}
