//! A Service stays headless when its item drops `clusterIP: None` (class.md C148).
//!
//! The API server fills an absent `clusterIP` from the stored object. The apply would pass, and change nothing.

use nsclass_shared::{identity::ObjectIdentity, reason::Reason};
use serde_json::Value;

use crate::object::Refusal;

/// Whether this is a Service that asks for an address of its own.
pub(super) fn wants_an_address(object: &ObjectIdentity, manifest: &Value) -> bool {
    let spec = &manifest["spec"];
    object.group_kind().is("", "Service")
        && spec["type"] != "ExternalName"
        && spec["clusterIP"].as_str().is_none_or(str::is_empty)
        && spec["clusterIPs"][0].is_null()
}

/// The refusal of an edit that [wants an address](wants_an_address), if the class has made the live Service headless.
pub(super) fn refusal(live: &Value, our_fields: &Value) -> Option<Refusal> {
    let is_ours = ["f:clusterIP", "f:clusterIPs"].iter().any(|field| our_fields["f:spec"].get(field).is_some());
    let message = "spec.clusterIP: a headless Service cannot get an address".to_owned();
    (is_ours && live["spec"]["clusterIP"] == "None").then_some(Refusal { reason: Reason::ImmutableField, message })
}
