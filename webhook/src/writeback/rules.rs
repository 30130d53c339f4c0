//! Validates `WatchRule`s and `ClusterWatchRule`s: the selected kinds, the author, and the author's permissions.
//!
//! A rule selects kinds whose objects are written to Git. Its spec names an **author**, who must be the user that
//! sends the request, and who must be allowed to read those kinds.

use std::{collections::BTreeSet, sync::Arc};

use futures::{FutureExt, future::BoxFuture};
use nsclass_shared::{
    api::{Author, ClusterWatchRuleSpec, KindRule, WatchRuleSpec},
    identity::GroupResource,
    kinds::Kinds,
    names::GROUP,
};
use nsclass_writeback::spec::{
    access::{Question, check_author},
    fault::Fault,
    kinds, served,
};
use serde::de::DeserializeOwned;

use super::{finding, sound::changed_spec};
use crate::{
    answer::Answer,
    author::{Authors, parse_user},
    failure::Failure,
    review::Request,
    validator::Validator,
};

/// The validator of rules of one kind.
pub struct Rules<S> {
    authors: Arc<Authors>,
    served: Arc<dyn Kinds<GroupResource> + Send + Sync>,
    kind: std::marker::PhantomData<fn() -> S>,
}

/// The spec of a rule of either kind.
pub trait RuleSpec: DeserializeOwned + Send + Sync + 'static {
    /// The kind.
    const KIND: &'static str;

    /// The author.
    fn author(&self) -> &Author;

    /// The selected kinds.
    fn rules(&self) -> &[KindRule];
}

impl RuleSpec for WatchRuleSpec {
    const KIND: &'static str = "WatchRule";

    fn author(&self) -> &Author {
        &self.author
    }

    fn rules(&self) -> &[KindRule] {
        &self.rules
    }
}

impl RuleSpec for ClusterWatchRuleSpec {
    const KIND: &'static str = "ClusterWatchRule";

    fn author(&self) -> &Author {
        &self.author
    }

    fn rules(&self) -> &[KindRule] {
        &self.rules
    }
}

impl<S: RuleSpec> Rules<S> {
    /// `authors` checks permissions, and `served` has the kinds that the API server serves.
    pub(crate) fn new(authors: Arc<Authors>, served: impl Kinds<GroupResource> + Send + Sync + 'static) -> Self {
        Self { authors, served: Arc::new(served), kind: std::marker::PhantomData }
    }

    async fn decide(&self, request: &Request<'_>) -> Result<Answer, Failure> {
        let Some(spec) = changed_spec::<S>(request)? else { return Ok(Answer::Unjudged) };
        let mut faults = kinds::check(spec.rules());
        let is_selection_valid = faults.is_empty();

        let user = parse_user(request.user_info)?;
        if let Some(fault) = check_author(spec.author(), &user) {
            // A user who may impersonate everybody, such as Flux or a backup tool, could also act as that author.
            let may_name_anybody = self.authors.may_impersonate_all(&user).await?;
            if !may_name_anybody {
                faults.push(fault);
            }
        }

        // Check permissions only if the selection is valid, which also limits the number of requests.
        if is_selection_valid {
            let kinds = kinds::selected(spec.rules(), &*self.served);
            faults.extend(self.unusable_kinds(&kinds, &request.namespace));
            let permissions = questions(spec.author(), kinds, &request.namespace);
            faults.extend(self.authors.may_read(permissions).await?);
        }
        Ok(Answer::of_findings(faults.into_iter().map(finding).collect()))
    }

    /// Faults about kinds that cannot be used in this rule. `namespace` is empty for a `ClusterWatchRule`.
    fn unusable_kinds(&self, kinds: &BTreeSet<GroupResource>, namespace: &str) -> Vec<Fault> {
        let check = |kind: &GroupResource| served::check(kind, self.served.scope(kind), namespace.is_empty());
        kinds.iter().filter_map(check).collect()
    }
}

/// The permissions that the author must have.
fn questions(author: &Author, kinds: BTreeSet<GroupResource>, namespace: &str) -> Vec<Question> {
    let namespace = if namespace.is_empty() { None } else { Some(namespace.to_owned()) };
    let question = |kind| Question { author: author.clone(), kind, namespace: namespace.clone() };
    kinds.into_iter().map(question).collect()
}

impl<S: RuleSpec> Validator for Rules<S> {
    fn kind(&self) -> (&'static str, &'static str) {
        (GROUP, S::KIND)
    }

    fn judge<'a>(&'a self, request: &'a Request<'a>) -> BoxFuture<'a, Result<Answer, Failure>> {
        self.decide(request).boxed()
    }
}
