//! Validates objects whose spec can be checked without a request to the API server: `GitProvider`s and `GitTarget`s.

use std::sync::Arc;

use arc_swap::ArcSwap;
use futures::{FutureExt, future::BoxFuture};
use nsclass_shared::{config::Settings, names::GROUP};
use nsclass_writeback::spec::fault::Fault;
use serde::de::DeserializeOwned;

use super::{disabled_warning, finding};
use crate::{
    answer::Answer,
    failure::Failure,
    review::{Operation, Request},
    reviewed_object::{is_same_spec, parse_object},
    validator::Validator,
};

/// Validates that a spec of type `S` is sound: `check` finds no fault in it under the current settings.
pub struct Sound<S> {
    kind: &'static str,
    settings: Arc<ArcSwap<Settings>>,
    check: fn(&S, &Settings) -> Vec<Fault>,
}

impl<S> Sound<S> {
    /// A validator for this kind that uses `check`.
    pub(super) fn new(
        kind: &'static str,
        settings: Arc<ArcSwap<Settings>>,
        check: fn(&S, &Settings) -> Vec<Fault>,
    ) -> Self {
        Self { kind, settings, check }
    }
}

impl<S: DeserializeOwned> Sound<S> {
    fn decide(&self, request: &Request<'_>) -> Result<Answer, Failure> {
        let Some(spec) = changed_spec::<S>(request)? else { return Ok(Answer::Unjudged) };
        let settings = self.settings.load();
        let faults = (self.check)(&spec, &settings);

        let mut findings: Vec<_> = faults.into_iter().map(finding).collect();
        findings.extend(disabled_warning(&settings));
        Ok(Answer::of_findings(findings))
    }
}

impl<S: DeserializeOwned + 'static> Validator for Sound<S> {
    fn kind(&self) -> (&'static str, &'static str) {
        (GROUP, self.kind)
    }

    fn judge<'a>(&'a self, request: &'a Request<'a>) -> BoxFuture<'a, Result<Answer, Failure>> {
        std::future::ready(self.decide(request)).boxed()
    }
}

/// The longest spec of a write-back kind, in bytes. The schema allows longer rules, but those select too many kinds.
const LONGEST_SPEC: usize = 64 * 1024;

/// The spec, if the request creates or changes it. An unchanged spec is not validated again, so that users can still
/// change the metadata of a stored object that has become invalid (admission.md A06).
pub(super) fn changed_spec<S: DeserializeOwned>(request: &Request<'_>) -> Result<Option<S>, Failure> {
    let is_judged = matches!(request.operation, Operation::Create | Operation::Update);
    if !is_judged || !request.sub_resource.is_empty() {
        return Ok(None);
    }

    let object = request.object.ok_or_else(|| Failure::Malformed("request.object: missing".to_owned()))?;
    let new = parse_object(object, "object")?.spec;
    if request.operation == Operation::Update
        && let Some(old) = request.old_object
        && is_same_spec(new, parse_object(old, "oldObject")?.spec)
    {
        return Ok(None);
    }

    let spec = new.map_or("null", |spec| spec.get());
    if spec.len() > LONGEST_SPEC {
        return Err(Failure::Malformed(format!(
            "request.object.spec: {} bytes, but at most {LONGEST_SPEC} are allowed",
            spec.len()
        )));
    }
    // The API server has already validated the spec with our schema.
    serde_json::from_str(spec).map(Some).map_err(|error| Failure::Malformed(format!("request.object.spec: {error}")))
}
