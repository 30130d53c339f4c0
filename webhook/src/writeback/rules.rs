//! Validates `WatchRule`s and `ClusterWatchRule`s: the selected kinds, the author, and the author's permissions.

use std::{collections::BTreeSet, sync::Arc};

use futures::{FutureExt, future::BoxFuture};
use k8s_openapi::api::authentication::v1::UserInfo;
use nsclass_shared::{
    api::{Author, ClusterWatchRuleSpec, KindRule, WatchRuleSpec},
    identity::GroupResource,
    kinds::Kinds,
    names::GROUP,
};
use nsclass_writeback::rules::{
    access::{Question, check_author},
    fault::Fault,
    kinds, served,
};
use serde::de::DeserializeOwned;

use super::{finding, sound::changed_spec};
use crate::{answer::Answer, author::Authors, failure::Failure, review::Request, validator::Validator};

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
    /// With what is asked about authors, and what the API server serves.
    pub fn new(authors: Arc<Authors>, served: impl Kinds<GroupResource> + Send + Sync + 'static) -> Self {
        Self { authors, served: Arc::new(served), kind: std::marker::PhantomData }
    }

    async fn decide(&self, request: &Request<'_>) -> Result<Answer, Failure> {
        let Some(spec) = changed_spec::<S>(request)? else { return Ok(Answer::Unjudged) };
        let mut faults = kinds::check(spec.rules());
        let is_named_well = faults.is_empty();
        let user = request.user_info.ok_or_else(|| Failure::Malformed("request.userInfo: missing".to_owned()))?;
        let user: UserInfo = serde_json::from_str(user.get())
            .map_err(|error| Failure::Malformed(format!("request.userInfo: {error}")))?;
        if let Some(fault) = check_author(spec.author(), &user) {
            let is_restore = request.old_object.is_none() && self.authors.may_impersonate_all(&user).await?;
            faults.extend((!is_restore).then_some(fault));
        }
        // Check permissions only if the selection is valid, which also limits the number of requests.
        if is_named_well {
            let kinds = kinds::selected(spec.rules(), &*self.served);
            faults.extend(self.unfit(&kinds, &request.namespace));
            faults.extend(self.authors.may_read(questions(spec.author(), kinds, &request.namespace)).await?);
        }
        Ok(Answer::of_findings(faults.into_iter().map(finding).collect()))
    }

    /// Faults about kinds that cannot be used in this rule.
    fn unfit(&self, kinds: &BTreeSet<GroupResource>, namespace: &str) -> Vec<Fault> {
        let check = |kind: &GroupResource| served::check(kind, self.served.scope(kind), namespace.is_empty());
        kinds.iter().filter_map(check).collect()
    }
}

/// The permissions that the author must have.
fn questions(author: &Author, kinds: BTreeSet<GroupResource>, namespace: &str) -> Vec<Question> {
    let namespace = Some(namespace.to_owned()).filter(|namespace| !namespace.is_empty());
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
