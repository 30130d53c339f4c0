//! Determines the permissions of the controller.

use std::path::PathBuf;

use anyhow::{Context, Result, bail, ensure};
use k8s_openapi::api::{
    authorization::v1::{ResourceAttributes, SubjectAccessReview, SubjectAccessReviewSpec},
    core::v1::ServiceAccount,
    rbac::v1::{ClusterRole, PolicyRule, Role, RoleBinding},
};
use kube::{Api, Client, api::PostParams};
use nsclass_runtime::GetIfExists;
use nsclass_shared::class::rights::{
    account_review,
    grant::{Spelled, is_given},
};

use crate::{input, output::print_warning};

/// The controller, as an account in a cluster or with rules from files.
pub(crate) enum Holder {
    /// A `ServiceAccount`, whose permissions the API server checks.
    Account(Client, [String; 2]),
    /// Rules, each with the namespace in which it applies, or for all, and with the name of its role.
    Rules(Vec<(Option<String>, String, PolicyRule)>),
}

impl Holder {
    /// Reads the rules of every `ClusterRole` and `Role` in these files.
    pub(crate) fn of_files(files: &[PathBuf], recursion: input::Recursion) -> Result<Self> {
        let mut rules = Vec::new();
        let mut count = 0;
        for document in input::read(files, recursion)? {
            let role = &document.value;
            if role["kind"] != "ClusterRole" && role["kind"] != "Role" {
                continue;
            }
            count += 1;
            let namespace = role["metadata"]["namespace"].as_str().map(str::to_owned);
            let list: Option<Vec<PolicyRule>> = serde_json::from_value(role["rules"].clone())
                .with_context(|| format!("{}: a role has invalid rules", document.place("rules")))?;
            let name = role["metadata"]["name"].as_str().unwrap_or_default();
            rules.extend(list.into_iter().flatten().map(|rule| (namespace.clone(), name.to_owned(), rule)));
        }

        if count == 0 {
            bail!("there is no ClusterRole or Role in the files of --roles");
        }
        Ok(Self::Rules(rules))
    }

    /// The rules of a `Role`, or without a namespace of a `ClusterRole`. None if there is no such role.
    pub(crate) async fn role(&self, name: &str, namespace: Option<&str>) -> Result<Vec<PolicyRule>> {
        let rules = match (self, namespace) {
            (Self::Rules(rules), _) => {
                let of_role = rules.iter().filter(|(place, role, _)| place.as_deref() == namespace && role == name);
                return Ok(of_role.map(|(.., rule)| rule.clone()).collect());
            }
            (Self::Account(client, _), Some(namespace)) => {
                Api::<Role>::namespaced(client.clone(), namespace).get_if_exists(name).await.map(|role| role?.rules)
            }
            (Self::Account(client, _), None) => {
                Api::<ClusterRole>::all(client.clone()).get_if_exists(name).await.map(|role| role?.rules)
            }
        };

        match rules {
            // Such a user cannot apply the role either.
            Err(kube::Error::Api(status)) if status.code == 403 => {
                print_warning(&format!("you may not read the role {name}; if it exists, keep its rules"));
                Ok(Vec::new())
            }
            rules => Ok(rules.with_context(|| format!("cannot read the role {name}"))?.unwrap_or_default()),
        }
    }

    /// Fails if the printed `RoleBinding` would replace the subject of an existing one by an account that does not
    /// exist.
    pub(crate) async fn check_binding(&self, name: &str, namespace: &str) -> Result<()> {
        let Self::Account(client, [account_namespace, account]) = self else { return Ok(()) };
        // A user who may not read the binding cannot apply it either.
        let binding = Api::<RoleBinding>::namespaced(client.clone(), namespace).get(name).await.ok();
        let mut subjects = binding.and_then(|binding| binding.subjects).into_iter().flatten();
        let Some(other) =
            subjects.find(|subject| subject.name != *account || subject.namespace.as_ref() != Some(account_namespace))
        else {
            return Ok(());
        };

        let found = Api::<ServiceAccount>::namespaced(client.clone(), account_namespace).get_if_exists(account).await;
        ensure!(
            !matches!(found, Ok(None)),
            "there is no ServiceAccount {account_namespace}/{account}, and the RoleBinding {name} in namespace \
             {namespace} is for {}/{}; name the controller's account with --service-account",
            other.namespace.unwrap_or_default(),
            other.name
        );
        Ok(())
    }

    /// Whether it has the permission.
    pub(crate) async fn has(&self, right: &Spelled) -> Result<bool> {
        let (client, account) = match self {
            Self::Rules(rules) => {
                let applies = |place: &Option<String>| place.is_none() || *place == right.namespace;
                let rules: Vec<_> =
                    rules.iter().filter(|(place, ..)| applies(place)).map(|(.., rule)| rule.clone()).collect();
                return Ok(is_given(&rules, right));
            }
            Self::Account(client, account) => (client, account),
        };

        let attributes = ResourceAttributes {
            group: Some(right.group.clone()),
            resource: Some(right.resource.clone()),
            namespace: right.namespace.clone(),
            name: right.name.clone(),
            version: Some("*".to_owned()),
            ..ResourceAttributes::default()
        };
        for verb in right.verbs() {
            let with_verb = ResourceAttributes { verb: Some(verb.to_owned()), ..attributes.clone() };
            let is_allowed = account_may(client, account, with_verb).await?;
            if !is_allowed {
                return Ok(false);
            }
        }
        Ok(true)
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
