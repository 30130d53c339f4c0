//! Chooses the validator for a request by its path. A request in a namespace that is out of scope is allowed without
//! validation. A request for a cluster-scoped object always reaches its validator (admission.md A02, A03).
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
    /// The verdict of the snapshot in memory.
    fn verdict(&self, namespace: &str) -> Verdict;

    /// The verdict for a namespace that the snapshot does not have. Reads the namespace once, with a short deadline.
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
    pub(crate) fn paths(&self) -> impl Iterator<Item = &'static str> {
        let namespace_path = if self.namespaces.is_some() { Some(namespaces::PATH) } else { None };
        self.by_path.keys().copied().chain(namespace_path)
    }

    /// Runs the validator at `path`, if the namespace is in scope.
    ///
    /// # Errors
    /// If there is no validator at this path, the request is about another kind, or the validator failed.
    pub async fn answer(&self, path: &str, request: &Request<'_>) -> Result<Answer, Failure> {
        if path == namespaces::PATH
            && let Some(warnings) = &self.namespaces
        {
            ensure_kind(&request.kind, ("", "Namespace"))?;
            return Ok(self.warn(warnings, request));
        }

        let validator = self.by_path.get(path).ok_or(Failure::NoSuchPath)?;
        ensure_kind(&request.kind, validator.kind())?;
        if !request.namespace.is_empty() && !self.is_in_scope(&request.namespace).await? {
            return Ok(Answer::Unjudged);
        }
        validator.judge(request).await
    }

    /// Answers a review of a Namespace object. The answer can have warnings, but is never a denial.
    fn warn(&self, warnings: &NamespaceWarnings, request: &Request<'_>) -> Answer {
        let Some(write) = NamespaceWrite::of(request) else { return Answer::Unjudged };
        if warnings.verdict(&write) != Verdict::InScope {
            self.count_verdict("out_of_scope");
            return Answer::Unjudged;
        }
        self.count_verdict("in_scope");
        Answer::Allowed { warnings: warnings.about(&write) }
    }

    /// Whether the namespace is managed. Asks the API server only if the snapshot does not have the namespace.
    async fn is_in_scope(&self, namespace: &str) -> Result<bool, Failure> {
        match self.scope.verdict(namespace) {
            Verdict::InScope => {
                self.count_verdict("in_scope");
                Ok(true)
            }
            Verdict::OutOfScope => {
                self.count_verdict("out_of_scope");
                Ok(false)
            }
            Verdict::Unknown => self.is_in_scope_after_read(namespace).await,
        }
    }

    async fn is_in_scope_after_read(&self, namespace: &str) -> Result<bool, Failure> {
        match self.scope.settle(namespace).await {
            Ok(Verdict::InScope) => {
                self.count_verdict("settled_in_scope");
                Ok(true)
            }
            Ok(Verdict::OutOfScope) => {
                self.count_verdict("settled_out_of_scope");
                Ok(false)
            }
            Ok(Verdict::Unknown) => {
                self.count_verdict("unsettled");
                Err(Failure::Unsettled { namespace: namespace.to_owned(), why: "the read was inconclusive".into() })
            }
            Err(failure) => {
                self.count_verdict("unsettled");
                Err(failure)
            }
        }
    }

    fn count_verdict(&self, outcome: &str) {
        self.metrics.gate.with_label_values(&[outcome]).inc();
    }
}

/// Fails if the request is about another kind than its path expects.
fn ensure_kind(asked: &Kind<'_>, (group, kind): (&str, &str)) -> Result<(), Failure> {
    if asked.group != group || asked.kind != kind {
        return Err(Failure::WrongKind { expected: format!("{kind} of group {group:?}") });
    }
    Ok(())
}
