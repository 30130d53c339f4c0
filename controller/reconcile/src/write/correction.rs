//! The single request that gives a live object the content of its manifest. As a dry run, it shows whether the object
//! differs from the manifest (class.md C34).

use kube::core::params::Patch;
use nsclass_shared::identity::ObjectIdentity;
use serde_json::Value;

use super::{Request, Write, calico, encoded, params, with_entries_of_others};
use crate::live::{
    content::{content, correction},
    fields::merge_patch,
};

impl Write<'_> {
    /// The manifest that the whole object `live` is compared with.
    pub fn wanted(object: &ObjectIdentity, manifest: &Value, live: &Value) -> Value {
        with_entries_of_others(object, manifest, live)
    }

    /// The request that writes the manifest to `live`. If `exact`, it replaces the whole content. Otherwise it is an
    /// apply, which keeps the fields that others added.
    pub fn correction(object: &ObjectIdentity, manifest: &Value, live: &Value, exact: bool) -> Request {
        let uid = live["metadata"]["uid"].as_str().unwrap_or_default();
        let body = encoded(&correction(&content(live), uid, &Self::wanted(object, manifest, live), exact));
        if exact { (params(false), Patch::Merge(body)) } else { (params(true), Patch::Apply(body)) }
    }

    /// What a correction would change in the content, as a merge patch. `corrected` is the result of its dry run.
    pub fn difference(object: &ObjectIdentity, live: &Value, corrected: &Value) -> Option<Value> {
        let live = content(live);
        merge_patch(&live, &calico::with_defaults(object, content(corrected), &live))
    }
}
