//! Works around two differences between the Kubernetes API server and Calico's, which serves `projectcalico.org`.

use kube::core::Status;
use nsclass_shared::identity::ObjectIdentity;
use serde_json::{Value, json};

const GROUP: &str = "projectcalico.org";

/// Adds Calico's defaults to the result of a dry run of a network policy.
///
/// Calico sets the defaults only when it stores a policy. Compared with a dry run, a correct policy would therefore
/// seem to have fields that others added. A default is added only if the `live` policy has it, because old versions of
/// Calico have no tiers.
pub(super) fn with_defaults(object: &ObjectIdentity, mut dry_run: Value, live: &Value) -> Value {
    if object.group != GROUP || object.kind != "NetworkPolicy" {
        return dry_run;
    }

    let has_rules = |direction: &str| dry_run["spec"][direction].as_array().is_some_and(|rules| !rules.is_empty());
    let default_types = match (has_rules("ingress"), has_rules("egress")) {
        (_, false) => json!(["Ingress"]),
        (false, true) => json!(["Egress"]),
        (true, true) => json!(["Ingress", "Egress"]),
    };
    for (field, default) in [("types", default_types), ("tier", json!("default"))] {
        if dry_run["spec"][field].is_null() && live["spec"][field] == default {
            dry_run["spec"][field] = default;
        }
    }
    dry_run
}

/// Whether Calico refused to create an object because the apply has a resourceVersion. This error proves that the
/// object does not exist, because an existing object would cause a conflict.
pub(super) fn refuses_version(object: &ObjectIdentity, error: &Status) -> bool {
    object.group == GROUP && error.message.contains("must not be set for a Create request")
}
