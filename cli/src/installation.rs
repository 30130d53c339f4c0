//! Finds an installation of the operator.

use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::ListParams;
use kube::{Api, Client};
use nsclass_shared::config::Config;

/// The key of the configuration in its `ConfigMap`.
const CONFIG_KEY: &str = "nsclass.yaml";

/// The flags that name an installation.
#[derive(Debug, Clone, clap::Args)]
pub(crate) struct Installation {
    /// The instance of the operator
    #[arg(long, env = "NSCLASS_INSTANCE", value_name = "NAME", default_value = "default")]
    pub(crate) instance: String,
    /// The operator's namespace
    #[arg(long, env = "NSCLASS_OPERATOR_NAMESPACE", value_name = "NAME", default_value = "nsclass-system")]
    pub(crate) operator_namespace: String,
}

impl Installation {
    /// Its configuration, and the `ConfigMap` that holds it.
    pub(crate) async fn configuration(&self, client: &Client) -> kube::Result<Option<(Config, ConfigMap)>> {
        let api: Api<ConfigMap> = Api::namespaced(client.clone(), &self.operator_namespace);
        let maps = api.list(&ListParams::default().labels("app.kubernetes.io/name=nsclass")).await?;
        let parse = |map: ConfigMap| Some((Config::parse(map.data.as_ref()?.get(CONFIG_KEY)?).ok()?, map));
        Ok(maps.into_iter().filter_map(parse).find(|(config, _)| config.instance == self.instance))
    }

    /// The configuration to assume if the cluster has none.
    pub(crate) fn defaults(&self) -> Config {
        let Self { instance, operator_namespace } = self.clone();
        Config { instance, operator_namespace, ..Config::default() }
    }
}
