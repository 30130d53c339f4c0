//! Whether the controller has the rights for a change. The dry runs of `--check` cannot show that, because they have
//! the rights of the user.

use std::collections::BTreeMap;

use anyhow::Result;
use k8s_openapi::api::authorization::v1::ResourceAttributes;
use kube::Client;
use nsclass_reconcile::object::Refusal;
use nsclass_shared::{
    class::rights::{Verb, grant::Spelled, own::AGGREGATE_LABEL},
    config::Config,
    identity::RBAC_GROUP,
    names::GROUP,
    reason::Reason,
};
use serde::Deserialize;
use serde_json::Value;

use crate::{
    permissions::{
        ClassPermissions, account::account_may, describe_missing, holder::Holder, missing_rights, note_granted,
        rules::Rules,
    },
    preview::items::BlockedItem,
};

/// The rights of the controller after the change.
pub(crate) struct Controller {
    account: Holder,
    /// What the roles in the files add.
    added: Holder,
    instance: String,
}

impl Controller {
    /// `None` if the user may not ask for its rights, or if its account has another name than in the chart.
    pub(super) async fn find(client: &Client, config: &Config, in_files: &[Value]) -> Option<Self> {
        let account = account(config)?;
        let [group, resource, verb] = [GROUP, "namespaceclassbindings", "manage"].map(|text| Some(text.to_owned()));
        let manage = ResourceAttributes { group, resource, verb, ..ResourceAttributes::default() };
        // The name of the account is a guess. It is taken to be right if that account may manage bindings.
        let is_controller = account_may(client, &account, manage).await.ok()?;
        if !is_controller {
            return None;
        }
        Some(Self {
            added: added_rights(in_files, config),
            account: Holder::of_account(client, account),
            instance: config.instance.clone(),
        })
    }

    /// What `nsclass rbac-check` finds in these classes.
    pub(super) async fn missing(
        &self,
        client: &Client,
        specs: BTreeMap<String, Value>,
        notes: &mut Vec<String>,
    ) -> Result<Vec<BlockedItem>> {
        let missing = missing_rights(client, &self.instance, specs, &self.account, &self.added, notes).await?;
        Ok(missing.into_iter().map(|(class, message)| blocked_item(class, message)).collect())
    }

    /// Notes for each of these rights whether it is granted, and returns the others.
    pub(super) async fn lacking(&self, classes: &mut [ClassPermissions]) -> Result<Vec<BlockedItem>> {
        note_granted(classes, &self.account).await?;

        let blocked = classes.iter().flat_map(|class| {
            describe_missing(class).into_iter().map(|message| blocked_item(class.class.clone(), message))
        });
        Ok(blocked.collect())
    }

    /// Why it may not write this role binding.
    pub(super) async fn refusal(&self, binding: &Value) -> Option<Refusal> {
        let kind = binding["roleRef"]["kind"].as_str()?;
        let name = binding["roleRef"]["name"].as_str()?;
        let bind = Spelled {
            group: RBAC_GROUP.to_owned(),
            resource: format!("{}s", kind.to_lowercase()),
            namespace: binding["metadata"]["namespace"].as_str().map(str::to_owned),
            name: Some(name.to_owned()),
            verb: Verb::Bind,
        };
        let message = match self.account.has(&bind).await {
            Ok(may) if may || self.added.has(&bind).await.unwrap_or(false) => return None,
            Ok(_) => format!("the controller may not bind {kind} {name}"),
            Err(error) => format!("it is unknown whether the controller may bind {kind} {name}: {error}"),
        };
        Some(Refusal { reason: Reason::Forbidden, message })
    }
}

fn blocked_item(class: String, message: String) -> BlockedItem {
    BlockedItem { class, path: "spec".to_owned(), message, index: None }
}

/// The namespace and the name that the chart gives the account of the controller.
fn account(config: &Config) -> Option<[String; 2]> {
    let name = format!("{}-controller", config.certificates.service.strip_suffix("-webhook")?);
    Some([config.operator_namespace.clone(), name])
}

/// The command that grants missing rights. `files` are its flags for the files with the classes.
pub(super) fn remedy(config: &Config, files: &str) -> String {
    let flags = match (config.instance.as_str(), account(config).map(|account| account.join("/")).as_deref()) {
        ("default", None | Some("nsclass-system/nsclass-controller")) => String::new(),
        (instance, None) => format!(" --instance {instance}"),
        (instance, Some(account)) => format!(" --instance {instance} --service-account {account}"),
    };
    let cluster = crate::connection::same_cluster()
        .iter()
        .fold(String::new(), |all, flag| all + " " + &crate::escape::shell(flag));
    format!(
        "to give the controller its rights, run: nsclass rbac-check{files}{flags}{cluster} | kubectl apply -f -{cluster}"
    )
}

/// The rules that roles in the files give the controller, by their label or through a role binding in the files.
pub(super) fn added_rights(in_files: &[Value], config: &Config) -> Holder {
    let instance = config.instance.as_str();
    let [account_namespace, account] = &account(config).unwrap_or_default();
    let is_controller = |subject: &Value| {
        subject["kind"] == "ServiceAccount"
            && subject["name"] == **account
            && subject["namespace"] == **account_namespace
    };
    let namespace = |object: &Value| object["metadata"]["namespace"].as_str().unwrap_or("default").to_owned();
    let names_controller = |binding: &&Value| binding["subjects"].as_array().into_iter().flatten().any(is_controller);
    let own_bindings: Vec<&Value> = in_files.iter().filter(names_controller).collect();

    let mut added = Rules::default();
    for role in in_files {
        let is_cluster_role = role["kind"] == "ClusterRole";
        let is_aggregated = is_cluster_role
            && ["true", instance].iter().any(|value| role["metadata"]["labels"][AGGREGATE_LABEL] == *value);
        let bindings = own_bindings.iter().filter(|binding| {
            binding["roleRef"]["kind"] == role["kind"]
                && binding["roleRef"]["name"] == role["metadata"]["name"]
                && (is_cluster_role || namespace(binding) == namespace(role))
        });
        let places = bindings.map(|binding| (binding["kind"] == "RoleBinding").then(|| namespace(binding)));
        for place in places.chain(is_aggregated.then_some(None)) {
            let rules = Vec::deserialize(&role["rules"]).unwrap_or_default();
            added.add(place.as_deref(), "", rules);
        }
    }
    Holder::Rules(added)
}
