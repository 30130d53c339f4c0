//! Checks whether the author of a change has the permissions that the change requires (admission.md A01). Except for
//! reading a new namespace or role, this is the webhook's only request to the API server.
//!
//! If a tool applies classes from Git, its permissions are checked. Restrict who can merge there.

use std::time::Duration;

use futures::{StreamExt, TryStreamExt, stream};
use k8s_openapi::api::{
    authentication::v1::UserInfo,
    authorization::v1::{ResourceAttributes, SubjectAccessReview, SubjectAccessReviewSpec},
};
use kube::{Api, Client, api::PostParams};
use nsclass_shared::{
    class::{
        finding::{Finding, Reason, Severity},
        path::FieldPath,
        rights::{Missing, Needed, Object, account_review, missing, unlisted_resource},
    },
    identity::Gvk,
    names::GROUP,
};
use nsclass_writeback::rules::{
    access::{Question, VERBS},
    fault::Fault,
};
use serde_json::value::RawValue;
use tokio::time::timeout;

use crate::failure::Failure;

/// The deadline for all reviews of one request. The API server waits three seconds for the response.
const DEADLINE: Duration = Duration::from_secs(2);
/// The most concurrent reviews for one request. Each takes a connection.
const AT_ONCE: usize = 16;

/// Returns the resource name of a served kind, such as `networkpolicies`, which RBAC uses.
type ResourceOf = dyn Fn(&Gvk) -> Option<String> + Send + Sync;

/// Checks the permissions of authors with `SubjectAccessReviews`.
pub struct Authors {
    reviews: Api<SubjectAccessReview>,
    resource_of: Box<ResourceOf>,
    deadline: Duration,
}

impl Authors {
    /// The client must be allowed to create `SubjectAccessReviews`.
    pub fn new(client: Client, resource_of: impl Fn(&Gvk) -> Option<String> + Send + Sync + 'static) -> Self {
        let resource_of = move |gvk: &Gvk| unlisted_resource(gvk).or_else(|| resource_of(gvk));
        Self { reviews: Api::all(client), resource_of: Box::new(resource_of), deadline: DEADLINE }
    }

    /// A finding for each needed permission that the author does not have.
    ///
    /// # Errors
    /// When a review fails or takes too long, so that the result is unknown (A13).
    pub async fn check(&self, author: Option<&RawValue>, needed: Vec<Needed>) -> Result<Vec<Finding>, Failure> {
        let author = author.ok_or_else(|| Failure::Malformed("request.userInfo: missing".to_owned()))?;
        let author: UserInfo = serde_json::from_str(author.get())
            .map_err(|error| Failure::Malformed(format!("request.userInfo: {error}")))?;
        let asked =
            stream::iter(needed.into_iter().map(|needed| self.ask(&author, needed.right.verb.as_str(), needed)));
        let lacking: Vec<Option<Missing>> = self.in_time(asked.buffered(AT_ONCE).try_collect()).await?;
        let lacking: Vec<Missing> = lacking.into_iter().flatten().collect();
        Ok(missing(author.username.as_deref().unwrap_or_default(), &lacking))
    }

    /// A warning if the controller lacks one of these permissions (admission.md A27). `None` if the answers are late, or
    /// if this account is not the controller's, which always has the verb `manage`.
    pub(crate) async fn warn_of_controller(
        &self,
        [namespace, name]: [&str; 2],
        needed: Vec<Needed>,
    ) -> Option<Finding> {
        let review = account_review(namespace, name);
        let account = UserInfo { username: review.user.clone(), groups: review.groups.clone(), ..UserInfo::default() };
        let manage = ResourceAttributes {
            group: Some(GROUP.to_owned()),
            resource: Some("namespaceclassbindings".to_owned()),
            verb: Some("manage".to_owned()),
            ..ResourceAttributes::default()
        };
        let spec = SubjectAccessReviewSpec { resource_attributes: Some(manage), ..review };
        let lacking = async {
            self.is_allowed(spec).await.ok().filter(|is_controller| *is_controller)?;
            // A kind that is not served has a warning of its own.
            let is_served =
                |it: &Needed| matches!(&it.right.object, Object::Kind { gvk, .. } if (self.resource_of)(gvk).is_some());
            let asked = stream::iter(
                needed.into_iter().filter(is_served).map(|needed| self.ask_for_controller(&account, needed)),
            );
            asked.buffered(AT_ONCE).try_collect::<Vec<_>>().await.ok()
        };
        let lacking = timeout(self.deadline / 2, lacking).await.ok()??;
        let Missing { needed, resource } = lacking.into_iter().flatten().next()?;
        // Clients cut a warning at 120 characters.
        let (verb, resource) = (needed.right.verb.as_str(), resource.split('.').next().unwrap_or_default());
        let message = format!(
            "the controller may not {verb} {resource:.26}; run: nsclass rbac-check -f FILE | kubectl apply -f -"
        );
        let finding = Finding::of_class(Reason::Forbidden, &FieldPath::of(["spec"]), message, "");
        Some(Finding { severity: Severity::Warning, ..finding })
    }

    /// A fault for each kind that the author of a rule cannot read (folders.md F58).
    ///
    /// # Errors
    /// As [`Self::check`].
    pub async fn may_read(&self, questions: Vec<Question>) -> Result<Vec<Fault>, Failure> {
        let mut asked = Vec::new();
        for (index, question) in questions.iter().enumerate() {
            for verb in VERBS {
                asked.push(self.ask_verb(index, verb, question.review(verb)));
            }
        }
        let answers = self.in_time(stream::iter(asked).buffered(AT_ONCE).try_collect::<Vec<_>>()).await?;
        Ok(faults(&questions, &answers))
    }

    /// Whether the user may act as any user with any groups, and so gains nothing by naming another author (folders.md F58).
    pub(crate) async fn may_impersonate_all(&self, user: &UserInfo) -> Result<bool, Failure> {
        let ask = |resource: &str| {
            let (resource, verb) = (Some(resource.to_owned()), Some("impersonate".to_owned()));
            self.is_allowed(review_of(user, ResourceAttributes { resource, verb, ..ResourceAttributes::default() }))
        };
        Ok(self.in_time(futures::future::try_join(ask("users"), ask("groups"))).await? == (true, true))
    }

    async fn ask_verb(
        &self,
        index: usize,
        verb: &'static str,
        spec: SubjectAccessReviewSpec,
    ) -> Result<(usize, &'static str, bool), Failure> {
        Ok((index, verb, self.is_allowed(spec).await?))
    }

    /// Applies the deadline to all reviews of one request.
    async fn in_time<T>(&self, reviews: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
        timeout(self.deadline, reviews).await.map_err(|_| {
            Failure::ApiServer(format!("checking the permissions of the author took longer than {:?}", self.deadline))
        })?
    }

    async fn ask_for_controller(&self, account: &UserInfo, needed: Needed) -> Result<Option<Missing>, Failure> {
        let Object::Kind { gvk, .. } = &needed.right.object else { return Ok(None) };
        for verb in needed.right.verb.for_controller(&gvk.group, &(self.resource_of)(gvk).unwrap_or_default()) {
            if let Some(missing) = self.ask(account, verb, needed.clone()).await? {
                return Ok(Some(missing));
            }
        }
        Ok(None)
    }

    /// Checks one permission. Returns it if the author does not have it.
    async fn ask(&self, author: &UserInfo, verb: &str, needed: Needed) -> Result<Option<Missing>, Failure> {
        let (group, resource, namespace, name) = match &needed.right.object {
            Object::Everything => ("*", None, None, None),
            Object::Kind { gvk, namespace, name } => {
                (&*gvk.group, (self.resource_of)(gvk), namespace.clone(), name.clone())
            }
        };
        // The resource of a kind that is not served yet is unknown, so the permission for the whole group is required.
        let resource = resource.unwrap_or_else(|| "*".to_owned());
        let spelled = if group.is_empty() { resource.clone() } else { format!("{resource}.{group}") };
        let attributes = ResourceAttributes {
            group: Some(group.to_owned()),
            version: Some("*".to_owned()),
            resource: Some(resource),
            namespace,
            name,
            verb: Some(verb.to_owned()),
            ..ResourceAttributes::default()
        };
        let spec = review_of(author, attributes);
        Ok((!self.is_allowed(spec).await?).then_some(Missing { needed, resource: spelled }))
    }

    async fn is_allowed(&self, spec: SubjectAccessReviewSpec) -> Result<bool, Failure> {
        let review = SubjectAccessReview { spec, ..SubjectAccessReview::default() };
        let answer = self.reviews.create(&PostParams::default(), &review).await;
        let answer = answer.map_err(|error| Failure::ApiServer(format!("SubjectAccessReview: {error}")))?;
        let status = answer
            .status
            .ok_or_else(|| Failure::ApiServer("SubjectAccessReview: the response has no status".to_owned()))?;
        Ok(status.allowed)
    }
}

fn review_of(user: &UserInfo, attributes: ResourceAttributes) -> SubjectAccessReviewSpec {
    let UserInfo { username: user, uid, groups, extra } = user.clone();
    SubjectAccessReviewSpec {
        user,
        uid,
        groups,
        extra,
        resource_attributes: Some(attributes),
        non_resource_attributes: None,
    }
}

/// The faults about kinds for which some verbs are not allowed.
fn faults(questions: &[Question], answers: &[(usize, &'static str, bool)]) -> Vec<Fault> {
    let lacked = |index: usize| -> Vec<&str> {
        answers.iter().filter(|(asked, _, allowed)| *asked == index && !allowed).map(|(_, verb, _)| *verb).collect()
    };
    questions.iter().enumerate().filter_map(|(index, question)| question.missing(&lacked(index))).collect()
}

#[cfg(test)]
mod tests;
