//! Whether the controller may bind a role. The dry runs of `--check` cannot show that, because they have the rights of the user.

use k8s_openapi::api::authorization::v1::ResourceAttributes;
use k8s_openapi::api::rbac::v1::PolicyRule;
use kube::Client;
use nsclass_shared::class::rights::grant::{Spelled, is_given};
use nsclass_shared::class::rights::own::AGGREGATE_LABEL;
use nsclass_shared::class::rights::{RBAC_GROUP, Verb};
use nsclass_shared::config::Config;
use nsclass_shared::names::GROUP;
use nsclass_shared::plan::Refusal;
use nsclass_shared::reason::Reason;
use serde::Deserialize;
use serde_json::Value;

use crate::rbac_check::holder::{Holder, account_may};

/// The rights of the controller after the change.
pub(super) struct Controller {
    account: Holder,
    /// What the roles in the files add.
    granted: Vec<PolicyRule>,
}

impl Controller {
    /// Nothing if the user may not ask for its rights, or if its account has another name than in the chart.
    pub(super) async fn find(client: &Client, config: &Config, in_files: &[Value]) -> Option<Self> {
        let name = format!("{}-controller", config.certificates.service.strip_suffix("-webhook")?);
        let account = [config.operator_namespace.clone(), name];
        let [group, resource, verb] = [GROUP, "namespaceclassbindings", "manage"].map(|it| Some(it.to_owned()));
        let manage = ResourceAttributes { group, resource, verb, ..ResourceAttributes::default() };
        account_may(client, &account, manage).await.ok()?.then_some(())?;
        let is_its = |role: &&Value| {
            ["true", &config.instance].iter().any(|it| role["metadata"]["labels"][AGGREGATE_LABEL] == *it)
        };
        let granted =
            in_files.iter().filter(is_its).flat_map(|role| Vec::deserialize(&role["rules"]).unwrap_or_default());
        Some(Self { account: Holder::Account(client.clone(), account), granted: granted.collect() })
    }

    /// Why it may not write this role binding.
    pub(super) async fn refusal(&self, binding: &Value) -> Option<Refusal> {
        let (kind, name) = (binding["roleRef"]["kind"].as_str()?, binding["roleRef"]["name"].as_str()?);
        let bind = Spelled {
            group: RBAC_GROUP.to_owned(),
            resource: format!("{}s", kind.to_lowercase()),
            namespace: binding["metadata"]["namespace"].as_str().map(str::to_owned),
            name: Some(name.to_owned()),
            verb: Verb::Bind,
        };
        let message = match self.account.has(&bind).await {
            Ok(may) if may || is_given(&self.granted, &bind) => return None,
            Ok(_) => format!("the controller may not bind {kind} {name}; nsclass rbac-check -f prints a role for that"),
            Err(error) => format!("it is unknown whether the controller may bind {kind} {name}: {error}"),
        };
        Some(Refusal { reason: Reason::Forbidden, message })
    }
}
