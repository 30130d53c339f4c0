//! All validators. Each gets only requests for namespaces in scope (admission.md A02, A03).
//!
//! [`Validators::register`] is the only way to add a validator, so that none can skip this check.

use std::{collections::BTreeMap, sync::Arc};

use futures::future::BoxFuture;
use nsclass_shared::scope::Verdict;

use crate::{
    answer::Answer,
    failure::Failure,
    metrics::Metrics,
    namespaces::{self, NamespaceWarnings, NamespaceWrite},
    review::{Kind, Request},
    validator::Validator,
};

/// Tells whether a namespace is in scope.
pub trait ScopeView: Send + Sync + 'static {
    /// From the snapshot in memory.
    fn verdict(&self, namespace: &str) -> Verdict;

    /// By one read with a short deadline, if the snapshot does not have the namespace.
    fn settle<'a>(&'a self, namespace: &'a str) -> BoxFuture<'a, Result<Verdict, Failure>>;
}

/// The validators by path.
pub struct Validators {
    scope: Arc<dyn ScopeView>,
    metrics: Metrics,
    by_path: BTreeMap<&'static str, Box<dyn Validator>>,
    namespaces: Option<NamespaceWarnings>,
}

impl Validators {
    /// Creates an empty set.
    pub fn new(scope: Arc<dyn ScopeView>, metrics: Metrics) -> Self {
        Self { scope, metrics, by_path: BTreeMap::new(), namespaces: None }
    }

    /// Adds a validator, at a path such as `/admit/namespaceclasses`.
    #[must_use]
    pub fn register(mut self, path: &'static str, validator: impl Validator) -> Self {
        self.by_path.insert(path, Box::new(validator));
        self
    }

    /// Also warns about writes of namespaces.
    pub(crate) fn with_warnings(self, namespaces: NamespaceWarnings) -> Self {
        Self { namespaces: Some(namespaces), ..self }
    }

    /// The paths of all validators.
    pub fn paths(&self) -> impl Iterator<Item = &'static str> {
        self.by_path.keys().copied().chain(self.namespaces.is_some().then_some(namespaces::PATH))
    }

    /// Runs the validator at `path`, if the namespace is in scope.
    ///
    /// # Errors
    /// If there is no validator at this path, the request is about another kind, or the validator failed.
    pub async fn answer(&self, path: &str, request: &Request<'_>) -> Result<Answer, Failure> {
        if let (namespaces::PATH, Some(warnings)) = (path, &self.namespaces) {
            ensure_kind(&request.kind, ("", "Namespace"))?;
            return Ok(self.warn(warnings, request));
        }
        let validator = self.by_path.get(path).ok_or(Failure::NoSuchPath)?;
        ensure_kind(&request.kind, validator.kind())?;
        if !request.namespace.is_empty() && !self.is_ours(&request.namespace).await? {
            return Ok(Answer::Unjudged);
        }
        validator.judge(request).await
    }

    fn warn(&self, warnings: &NamespaceWarnings, request: &Request<'_>) -> Answer {
        let Some(write) = NamespaceWrite::of(request) else { return Answer::Unjudged };
        let is_ours = warnings.verdict(&write) == Verdict::InScope;
        self.metrics.gate.with_label_values(&[if is_ours { "in_scope" } else { "out_of_scope" }]).inc();
        if is_ours { Answer::Allowed { warnings: warnings.about(&write) } } else { Answer::Unjudged }
    }

    async fn is_ours(&self, namespace: &str) -> Result<bool, Failure> {
        let count = |outcome| self.metrics.gate.with_label_values(&[outcome]).inc();
        let verdict = self.scope.verdict(namespace);
        match verdict {
            Verdict::InScope => count("in_scope"),
            Verdict::OutOfScope => count("out_of_scope"),
            Verdict::Unknown => {
                let settled = self.scope.settle(namespace).await;
                count(match settled {
                    Ok(Verdict::InScope) => "settled_in_scope",
                    Ok(Verdict::OutOfScope) => "settled_out_of_scope",
                    Ok(Verdict::Unknown) | Err(_) => "unsettled",
                });
                return match settled? {
                    Verdict::InScope => Ok(true),
                    Verdict::OutOfScope => Ok(false),
                    Verdict::Unknown => Err(Failure::Unsettled {
                        namespace: namespace.to_owned(),
                        why: "the read was inconclusive".into(),
                    }),
                };
            }
        }
        Ok(verdict == Verdict::InScope)
    }
}

fn ensure_kind(asked: &Kind<'_>, (group, kind): (&str, &str)) -> Result<(), Failure> {
    if asked.group != group || asked.kind != kind {
        return Err(Failure::WrongKind { expected: format!("{kind} of group {group:?}") });
    }
    Ok(())
}
