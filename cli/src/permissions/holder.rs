//! Determines the permissions of the controller.

use std::{collections::BTreeSet, path::PathBuf};

use anyhow::{Context, Result, bail, ensure};
use k8s_openapi::api::{
    core::v1::ServiceAccount,
    rbac::v1::{PolicyRule, RoleBinding},
};
use kube::{Api, Client};
use nsclass_runtime::GetIfExists;
use nsclass_shared::class::rights::grant::Spelled;

use super::{account::Account, rules::Rules};
use crate::{input, output::print_warning};

/// The controller, as an account in a cluster or with rules from files.
pub(crate) enum Holder {
    /// A `ServiceAccount`, whose permissions the API server checks.
    Account(Box<Account>),
    Rules(Rules),
}

impl Holder {
    pub(crate) fn of_account(client: &Client, name: [String; 2]) -> Self {
        Self::Account(Box::new(Account::new(client.clone(), name)))
    }

    /// Reads the rules of every `ClusterRole` and `Role` in these files.
    pub(crate) fn of_files(files: &[PathBuf], recursion: input::Recursion) -> Result<Self> {
        let mut rules = Rules::default();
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
            rules.add(namespace.as_deref(), name, list.unwrap_or_default());
        }

        if count == 0 {
            bail!("there is no ClusterRole or Role in the files of --roles");
        }
        Ok(Self::Rules(rules))
    }

    /// The rules of a `Role`, or without a namespace of a `ClusterRole`. None if there is no such role.
    pub(crate) async fn role(&self, name: &str, namespace: Option<&str>) -> Result<Vec<PolicyRule>> {
        let rules = match self {
            Self::Rules(rules) => return Ok(rules.of_role(namespace, name)),
            Self::Account(account) => account.read_role(name, namespace).await,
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
        let Self::Account(account) = self else { return Ok(()) };
        let Account { client, name: [account_namespace, account], .. } = &**account;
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
        Ok(self.granted([right]).await?.contains(right))
    }

    /// Those of the permissions that it has.
    pub(crate) async fn granted<'r>(&self, rights: impl IntoIterator<Item = &'r Spelled>) -> Result<BTreeSet<Spelled>> {
        let rights: BTreeSet<&Spelled> = rights.into_iter().collect();
        match self {
            Self::Rules(rules) => Ok(rights.into_iter().filter(|right| rules.give(right)).cloned().collect()),
            Self::Account(account) => account.granted(rights).await,
        }
    }
}
