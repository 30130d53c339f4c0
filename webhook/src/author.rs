//! Checks whether the author of a change has the permissions that the change requires (admission.md A01). Except for
//! reading a new namespace or role, this is the webhook's only request to the API server.
//!
//! The **author** is the user who makes the change. In this module, a **review** is a `SubjectAccessReview`, which asks
//! the API server about one permission of one user.
//!
//! If a tool applies classes from Git, the tool is the author. Restrict who can merge into that repository.

mod shared_answers;

use std::{pin::pin, time::Duration};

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
use nsclass_writeback::spec::{
    access::{Question, VERBS},
    fault::Fault,
};
use serde_json::{json, value::RawValue};
use tokio::time::timeout;

use crate::failure::Failure;
use shared_answers::SharedAnswers;

/// The deadline for all reviews of one request. The API server waits three seconds for the response.
const DEADLINE: Duration = Duration::from_secs(2);
/// The most concurrent reviews for one request. Each takes a connection.
const MAX_CONCURRENT_REVIEWS: usize = 16;

/// Returns the resource name of a served kind, such as `networkpolicies`, which RBAC uses.
type ResourceOf = dyn Fn(&Gvk) -> Option<String> + Send + Sync;

/// Checks the permissions of authors with `SubjectAccessReviews`.
pub struct Authors {
    reviews: Api<SubjectAccessReview>,
    resource_of: Box<ResourceOf>,
    deadline: Duration,
    about_controller: SharedAnswers,
}

impl Authors {
    /// The client must be allowed to create `SubjectAccessReviews`.
    pub(crate) fn new(client: Client, resource_of: impl Fn(&Gvk) -> Option<String> + Send + Sync + 'static) -> Self {
        let resource_of = move |gvk: &Gvk| unlisted_resource(gvk).or_else(|| resource_of(gvk));
        Self {
            reviews: Api::all(client),
            resource_of: Box::new(resource_of),
            deadline: DEADLINE,
            about_controller: SharedAnswers::default(),
        }
    }

    /// A finding for each needed permission that the author does not have.
    ///
    /// # Errors
    /// When a review fails or takes too long, so that the result is unknown (A13).
    pub(crate) async fn check(&self, author: Option<&RawValue>, needed: Vec<Needed>) -> Result<Vec<Finding>, Failure> {
        let author = parse_user(author)?;
        let lacking = self.with_deadline(Box::pin(self.lacking(&author, needed))).await?;
        Ok(missing(author.username.as_deref().unwrap_or_default(), &lacking))
    }

    /// These answers decide about a write, so each request gets its own.
    async fn lacking(&self, author: &UserInfo, needed: Vec<Needed>) -> Result<Vec<Missing>, Failure> {
        if needed.len() <= 1 {
            return self.ask_each(author, needed).await;
        }

        // Most authors are cluster admins, and one review answers all questions about them. It is only a shortcut: an
        // authorizer of a cloud can be slow with it, or fail.
        let mut is_admin = pin!(self.is_allowed(review_of(author, everything())));
        match timeout(self.deadline / 2, &mut is_admin).await {
            Ok(Ok(true)) => Ok(Vec::new()),
            Ok(_) => self.ask_each(author, needed).await,
            Err(_) => tokio::select! {
                Ok(true) = is_admin => Ok(Vec::new()),
                lacking = self.ask_each(author, needed) => lacking,
            },
        }
    }

    async fn ask_each(&self, author: &UserInfo, needed: Vec<Needed>) -> Result<Vec<Missing>, Failure> {
        let asked = stream::iter(needed.into_iter().map(|needed| self.ask(author, needed)));
        let lacking: Vec<Option<Missing>> = asked.buffered(MAX_CONCURRENT_REVIEWS).try_collect().await?;
        Ok(lacking.into_iter().flatten().collect())
    }

    /// A warning about the first needed permission that the controller's service account lacks (admission.md A27).
    /// Returns `None` if a review fails or is late, or if the account turns out not to be the controller's.
    pub(crate) async fn warn_of_controller(
        &self,
        namespace: &str,
        account_name: &str,
        needed: Vec<Needed>,
    ) -> Option<Finding> {
        let review = account_review(namespace, account_name);
        let account = UserInfo { username: review.user.clone(), groups: review.groups.clone(), ..UserInfo::default() };
        let manage = ResourceAttributes {
            group: Some(GROUP.to_owned()),
            resource: Some("namespaceclassbindings".to_owned()),
            verb: Some("manage".to_owned()),
            ..ResourceAttributes::default()
        };
        let spec = SubjectAccessReviewSpec { resource_attributes: Some(manage), ..review };

        let lacking = async {
            // The caller guesses the account's name. The real controller always has the verb `manage`.
            let is_controller = self.controller_may(spec).await.ok()?;
            if !is_controller {
                return None;
            }

            // A kind that is not served has a warning of its own.
            let is_served = |needed: &Needed| match &needed.right.object {
                Object::Kind { gvk, .. } => (self.resource_of)(gvk).is_some(),
                Object::Everything => false,
            };
            let asked = stream::iter(
                needed.into_iter().filter(is_served).map(|needed| self.ask_for_controller(&account, needed)),
            );
            asked.buffered(MAX_CONCURRENT_REVIEWS).try_collect::<Vec<_>>().await.ok()
        };

        let lacking = timeout(self.deadline / 2, Box::pin(lacking)).await.ok()??;
        let first = lacking.into_iter().flatten().next()?;
        Some(controller_warning(&first))
    }

    /// A fault for each kind that the author of a watch rule cannot read (folders.md F58).
    ///
    /// # Errors
    /// As [`Self::check`].
    pub(crate) async fn may_read(&self, questions: Vec<Question>) -> Result<Vec<Fault>, Failure> {
        let mut asked = Vec::new();
        for (index, question) in questions.iter().enumerate() {
            for verb in VERBS {
                asked.push(self.ask_verb(index, verb, question.review(verb)));
            }
        }
        let answers =
            self.with_deadline(stream::iter(asked).buffered(MAX_CONCURRENT_REVIEWS).try_collect::<Vec<_>>()).await?;
        Ok(faults(&questions, &answers))
    }

    /// Whether the user may act as any user with any groups, and so gains nothing by naming another author
    /// (folders.md F58).
    pub(crate) async fn may_impersonate_all(&self, user: &UserInfo) -> Result<bool, Failure> {
        let ask = |resource: &str| {
            let resource = Some(resource.to_owned());
            let verb = Some("impersonate".to_owned());
            self.is_allowed(review_of(user, ResourceAttributes { resource, verb, ..ResourceAttributes::default() }))
        };
        let both = futures::future::try_join(ask("users"), ask("groups"));
        let (any_user, any_group) = self.with_deadline(both).await?;
        Ok(any_user && any_group)
    }

    /// Checks one verb of the question at `index`.
    async fn ask_verb(
        &self,
        index: usize,
        verb: &'static str,
        spec: SubjectAccessReviewSpec,
    ) -> Result<VerbAnswer, Failure> {
        let is_allowed = self.is_allowed(spec).await?;
        Ok(VerbAnswer { question_index: index, verb, is_allowed })
    }

    /// Applies the deadline to all reviews of one request.
    async fn with_deadline<T>(&self, reviews: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
        timeout(self.deadline, reviews).await.map_err(|_| {
            Failure::ApiServer(format!("checking the permissions of the author took longer than {:?}", self.deadline))
        })?
    }

    /// Checks one permission of the controller, which can take several RBAC verbs. Returns the permission if it is
    /// missing.
    async fn ask_for_controller(&self, account: &UserInfo, needed: Needed) -> Result<Option<Missing>, Failure> {
        let Object::Kind { gvk, .. } = &needed.right.object else { return Ok(None) };
        let resource = (self.resource_of)(gvk).unwrap_or_default();
        for verb in needed.right.verb.for_controller(&gvk.group, &resource) {
            let is_allowed = self.controller_may(review_of(account, self.attributes(verb, &needed))).await?;
            if !is_allowed {
                return Ok(Some(self.as_missing(needed)));
            }
        }
        Ok(None)
    }

    /// Checks one permission. Returns the permission if the author does not have it.
    async fn ask(&self, author: &UserInfo, needed: Needed) -> Result<Option<Missing>, Failure> {
        let is_allowed =
            self.is_allowed(review_of(author, self.attributes(needed.right.verb.as_str(), &needed))).await?;
        Ok(if is_allowed { None } else { Some(self.as_missing(needed)) })
    }

    fn attributes(&self, verb: &str, needed: &Needed) -> ResourceAttributes {
        let on_everything = ResourceAttributes { verb: Some(verb.to_owned()), ..everything() };
        let Object::Kind { gvk, namespace, name } = &needed.right.object else { return on_everything };
        ResourceAttributes {
            group: Some(gvk.group.clone()),
            // The resource of a kind that is not served yet is unknown, so the permission for the whole group is required.
            resource: (self.resource_of)(gvk).or(on_everything.resource),
            namespace: namespace.clone(),
            name: name.clone(),
            ..on_everything
        }
    }

    fn as_missing(&self, needed: Needed) -> Missing {
        let ResourceAttributes { group, resource, .. } = self.attributes("", &needed);
        let resource = resource.unwrap_or_default();
        let resource = match group.as_deref() {
            None | Some("") => resource,
            Some(group) => format!("{resource}.{group}"),
        };
        Missing { needed, resource }
    }

    async fn is_allowed(&self, spec: SubjectAccessReviewSpec) -> Result<bool, Failure> {
        review(&self.reviews, spec).await
    }

    /// Such an answer only gives a warning, so requests share it.
    async fn controller_may(&self, spec: SubjectAccessReviewSpec) -> Result<bool, Failure> {
        let question = json!(spec).to_string();
        let reviews = self.reviews.clone();
        let answer = self.about_controller.get(question, async move { review(&reviews, spec).await.ok() });
        answer.await.ok_or_else(|| Failure::ApiServer("a review of the controller has failed".to_owned()))
    }
}

/// Sends one review to the API server.
async fn review(reviews: &Api<SubjectAccessReview>, spec: SubjectAccessReviewSpec) -> Result<bool, Failure> {
    let review = SubjectAccessReview { spec, ..SubjectAccessReview::default() };
    let answer = reviews.create(&PostParams::default(), &review).await;
    let answer = answer.map_err(|error| Failure::ApiServer(format!("SubjectAccessReview: {error}")))?;
    let status = answer
        .status
        .ok_or_else(|| Failure::ApiServer("SubjectAccessReview: the response has no status".to_owned()))?;
    Ok(status.allowed)
}

/// Every verb on every resource, in all namespaces.
fn everything() -> ResourceAttributes {
    let any = || Some("*".to_owned());
    ResourceAttributes { group: any(), version: any(), resource: any(), verb: any(), ..ResourceAttributes::default() }
}

/// Parses the `userInfo` of an admission request.
pub(crate) fn parse_user(user_info: Option<&RawValue>) -> Result<UserInfo, Failure> {
    let user_info = user_info.ok_or_else(|| Failure::Malformed("request.userInfo: missing".to_owned()))?;
    serde_json::from_str(user_info.get()).map_err(|error| Failure::Malformed(format!("request.userInfo: {error}")))
}

/// The warning about a permission that the controller lacks.
fn controller_warning(permission: &Missing) -> Finding {
    let verb = permission.needed.right.verb.as_str();
    // Clients cut a warning at 120 characters, so leave out the group and shorten the resource.
    let resource = permission.resource.split('.').next().unwrap_or_default();
    let action = format!("{verb} {resource}");
    let message =
        format!("controller may not {action:.29}; run: nsclass rbac-check -f FILE --for-apply | kubectl apply -f -");
    let finding = Finding::of_class(Reason::Forbidden, &FieldPath::of(["spec"]), message, "");
    Finding { severity: Severity::Warning, ..finding }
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

/// Whether the author may use one verb on the kind that a [`Question`] asks about.
struct VerbAnswer {
    question_index: usize,
    verb: &'static str,
    is_allowed: bool,
}

/// The faults about kinds for which some verbs are not allowed.
fn faults(questions: &[Question], answers: &[VerbAnswer]) -> Vec<Fault> {
    let mut faults = Vec::new();
    for (index, question) in questions.iter().enumerate() {
        let denied = answers.iter().filter(|answer| answer.question_index == index && !answer.is_allowed);
        let denied_verbs: Vec<&str> = denied.map(|answer| answer.verb).collect();
        faults.extend(question.missing(&denied_verbs));
    }
    faults
}

#[cfg(test)]
mod tests;
