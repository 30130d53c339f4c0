//! Which objects are guardrails, and which of their fields matter.

use std::sync::Arc;

use nsclass_reconcile::live::role_binding::is_role_binding;
use nsclass_shared::{
    class::{check::value_rules, finding::Finding, parse::ReadClass},
    identity::ObjectIdentity,
};
use serde_json::{Value, json};

use super::{
    grant::is_role,
    limits::{Limits, bad_amount, is_limit},
    traffic::{
        manifest,
        policy::{NETWORKING_GROUP, filters_traffic},
    },
};

/// The fields that say what an object allows. Cilium has `specs`.
const CONTENT: [&str; 6] = ["spec", "specs", "rules", "aggregationRule", "roleRef", "subjects"];

/// What a guardrail decides about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Topic {
    Access,
    Limits,
    Traffic,
}

impl Topic {
    pub(crate) fn of(object: &ObjectIdentity) -> Option<Self> {
        if is_role(object) || is_role_binding(object) {
            Some(Self::Access)
        } else if is_limit(object) {
            Some(Self::Limits)
        } else {
            filters_traffic(&object.kind).then_some(Self::Traffic)
        }
    }
}

/// The identity of a guardrail, and `None` for any other manifest.
pub(crate) fn identity(manifest: &Value) -> Option<ObjectIdentity> {
    identity_of_any_kind(manifest).filter(|object| Topic::of(object).is_some())
}

pub(crate) fn identity_of_any_kind(manifest: &Value) -> Option<ObjectIdentity> {
    let (group, _) = manifest["apiVersion"].as_str()?.split_once('/').unwrap_or_default();
    let namespace = manifest["metadata"]["namespace"].as_str().filter(|name| !name.is_empty());
    let mut object = ObjectIdentity {
        group: group.to_owned(),
        kind: manifest["kind"].as_str()?.to_owned(),
        namespace: namespace.map(str::to_owned),
        name: manifest["metadata"]["name"].as_str()?.to_owned(),
    };
    if is_cluster_scoped(&object) {
        object.namespace = None;
    }
    Some(object)
}

/// Whether the manifest says where its object is.
pub(crate) fn is_placed(object: &ObjectIdentity) -> bool {
    object.namespace.is_some() || is_cluster_scoped(object)
}

fn is_cluster_scoped(object: &ObjectIdentity) -> bool {
    ["ClusterRole", "ClusterRoleBinding"].contains(&object.kind.as_str())
}

/// The manifest with only the fields that matter. The labels of a `ClusterRole` make it a part of other roles.
pub(crate) fn reduced(object: &ObjectIdentity, manifest: &Value) -> Arc<Value> {
    let fields = CONTENT.into_iter().filter_map(|field| Some((field, manifest.get(field)?.clone())));
    let mut content: Value = fields.collect();
    if object.kind == "ClusterRole" {
        content["metadata"]["labels"] = manifest["metadata"]["labels"].clone();
    }
    Arc::new(content)
}

/// Whether two versions of an object are known to mean the same. Only one may have the defaults of the API server.
pub(crate) fn is_same(object: &ObjectIdentity, old: Option<&Arc<Value>>, new: Option<&Arc<Value>>) -> bool {
    let (Some(old), Some(new)) = (old, new) else { return old == new };
    if CONTENT.iter().all(|field| old[field] == new[field]) {
        return object.kind != "ClusterRole" || old["metadata"]["labels"] == new["metadata"]["labels"];
    }
    if is_limit(object) {
        return !may_refuse_more(object, old, new) && !may_refuse_more(object, new, old);
    }

    let home = object.namespace.as_deref().unwrap_or_default();
    let policies = [old, new].map(|policy| manifest::parse(&policy["spec"], home));
    object.group == NETWORKING_GROUP && matches!(policies, [Ok(old), Ok(new)] if old == new)
}

/// Whether the new version of a quota or a LimitRange can be stricter.
pub(crate) fn may_refuse_more(object: &ObjectIdentity, old: &Arc<Value>, new: &Arc<Value>) -> bool {
    if old != new && bad_amount(new).is_some() {
        return true;
    }
    let [Ok(old), Ok(new)] = [old, new].map(|manifest| Limits::of([(object, manifest)])) else { return true };
    !new.tightenings(&old).is_empty()
}

/// Why a plain manifest cannot be applied as it is written, by the rules for the values of items (class.md C132).
pub(crate) fn mistake(manifest: &Value) -> Option<String> {
    if let Some((resource, quantity)) = bad_amount(manifest) {
        return Some(format!("{quantity} is no amount of {resource}"));
    }

    // The item only chooses the rules.
    let item = json!({ "apiVersion": manifest["apiVersion"], "kind": manifest["kind"], "metadata": { "name": "any" } });
    let class = ReadClass::of_value("any", json!({ "resources": [item] })).ok()?;
    let error =
        value_rules::check_object(class.compiled.items().first()?, manifest).into_iter().find(Finding::is_error)?;
    Some(format!("{}: {}", error.path.trim_start_matches("spec.resources[0]."), error.message))
}
