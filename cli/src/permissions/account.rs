//! Asks the API server about the permissions and the roles of a `ServiceAccount`. It asks each question once.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Mutex,
};

use anyhow::{Context, Result};
use k8s_openapi::api::{
    authorization::v1::{ResourceAttributes, SubjectAccessReview, SubjectAccessReviewSpec},
    rbac::v1::{ClusterRole, PolicyRule, Role},
};
use kube::{Api, Client, ResourceExt, api::PostParams};
use nsclass_runtime::GetIfExists;
use nsclass_shared::{
    class::rights::{account_review, grant::Spelled},
    mutex::lock,
};
use tokio::sync::OnceCell;

use crate::{cluster::at_once, pages};

pub(crate) struct Account {
    pub(super) client: Client,
    /// Its namespace and its name.
    pub(super) name: [String; 2],
    answers: Mutex<BTreeMap<Question, bool>>,
    /// `None` if they cannot be listed.
    cluster_roles: OnceCell<Option<BTreeMap<String, ClusterRole>>>,
}

/// One verb of a permission.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Question {
    group: String,
    resource: String,
    namespace: Option<String>,
    name: Option<String>,
    verb: String,
}

impl Account {
    pub(super) fn new(client: Client, name: [String; 2]) -> Self {
        Self { client, name, answers: Mutex::default(), cluster_roles: OnceCell::new() }
    }

    /// Those of the permissions that it has.
    pub(super) async fn granted(&self, rights: BTreeSet<&Spelled>) -> Result<BTreeSet<Spelled>> {
        let mut open: BTreeSet<Question> = rights.iter().flat_map(|right| questions(right)).collect();
        open.retain(|question| !lock(&self.answers).contains_key(question));
        let ask = async |question: Question| {
            let is_allowed = account_may(&self.client, &self.name, question.clone().into()).await?;
            Ok((question, is_allowed))
        };
        let new_answers = at_once("asking about permissions", open.into_iter().collect(), ask).await?;

        let mut answers = lock(&self.answers);
        answers.extend(new_answers);
        let is_granted = |right: &&Spelled| questions(right).all(|question| answers.get(&question) == Some(&true));
        Ok(rights.into_iter().filter(is_granted).cloned().collect())
    }

    /// The rules of a `Role`, or without a namespace of a `ClusterRole`.
    pub(super) async fn read_role(&self, name: &str, namespace: Option<&str>) -> kube::Result<Option<Vec<PolicyRule>>> {
        if let Some(namespace) = namespace {
            let role = Api::<Role>::namespaced(self.client.clone(), namespace).get_if_exists(name).await?;
            return Ok(role.and_then(|role| role.rules));
        }

        let api = Api::<ClusterRole>::all(self.client.clone());
        let list = async || {
            let all = pages::served(async |page| api.list(&page).await).await.ok()?;
            Some(all.into_iter().map(|role| (role.name_any(), role)).collect())
        };
        let role = match self.cluster_roles.get_or_init(list).await {
            Some(all) => all.get(name).cloned(),
            None => api.get_if_exists(name).await?,
        };
        Ok(role.and_then(|role| role.rules))
    }
}

fn questions(right: &Spelled) -> impl Iterator<Item = Question> {
    right.verbs().into_iter().map(|verb| {
        let Spelled { group, resource, namespace, name, .. } = right.clone();
        Question { group, resource, namespace, name, verb: verb.to_owned() }
    })
}

impl From<Question> for ResourceAttributes {
    fn from(Question { group, resource, namespace, name, verb }: Question) -> Self {
        let version = Some("*".to_owned());
        Self {
            group: Some(group),
            version,
            resource: Some(resource),
            namespace,
            name,
            verb: Some(verb),
            ..Self::default()
        }
    }
}

/// Asks the API server whether a `ServiceAccount` has a permission.
pub(crate) async fn account_may(
    client: &Client,
    [namespace, name]: &[String; 2],
    attributes: ResourceAttributes,
) -> Result<bool> {
    let spec = SubjectAccessReviewSpec { resource_attributes: Some(attributes), ..account_review(namespace, name) };
    let review = SubjectAccessReview { spec, ..SubjectAccessReview::default() };
    let answer = Api::all(client.clone()).create(&PostParams::default(), &review).await;
    let status = answer.context("cannot create a SubjectAccessReview")?.status;
    Ok(status.context("the SubjectAccessReview has no status")?.allowed)
}
