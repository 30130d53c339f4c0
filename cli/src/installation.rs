//! Finds an installation of the operator.

use k8s_openapi::api::core::v1::{ConfigMap, Namespace};
use kube::{Api, Client, ResourceExt, api::ListParams};
use nsclass_shared::{config::Config, names::installation_label};

use crate::pages;

/// The key of the configuration in its `ConfigMap`.
const CONFIG_KEY: &str = "nsclass.yaml";

/// The flags that name an installation.
#[derive(Debug, Clone, PartialEq, Eq, clap::Args)]
pub(crate) struct Installation {
    /// The instance of the operator
    #[arg(long, env = "NSCLASS_INSTANCE", value_name = "NAME", default_value = "default")]
    pub(crate) instance: String,
    /// The operator's namespace
    #[arg(long, env = "NSCLASS_OPERATOR_NAMESPACE", value_name = "NAME", default_value = "nsclass-system")]
    pub(crate) operator_namespace: String,
}

impl Installation {
    /// Those whose controller has ever led. Tenants can forge a Lease or a configuration, but not the label by which
    /// these are found.
    pub(crate) async fn all(client: &Client) -> anyhow::Result<Vec<Self>> {
        let api = Api::<Namespace>::all(client.clone());
        let prefix = installation_label("");
        let mut all = Vec::new();
        for namespace in pages::served(async |page| api.list_metadata(&page).await).await? {
            let instances = namespace.labels().keys().filter_map(|key| key.strip_prefix(&prefix));
            all.extend(
                instances.map(|name| Self { instance: name.to_owned(), operator_namespace: namespace.name_any() }),
            );
        }
        Ok(all)
    }

    /// Its configuration, and the `ConfigMap` that holds it.
    pub(crate) async fn configuration(&self, client: &Client) -> kube::Result<Option<(Config, ConfigMap)>> {
        Ok(self.own_configurations(client).await?.into_iter().next())
    }

    /// All configurations that name this instance. There are several if somebody keeps a copy.
    pub(crate) async fn own_configurations(&self, client: &Client) -> kube::Result<Vec<(Config, ConfigMap)>> {
        let readable =
            self.configurations(client).await?.into_iter().filter_map(|(config, map)| Some((config.ok()?, map)));
        Ok(readable.filter(|(config, _)| config.instance == self.instance).collect())
    }

    /// All configurations in the operator's namespace, or why they cannot be parsed.
    pub(crate) async fn configurations(
        &self,
        client: &Client,
    ) -> kube::Result<Vec<(Result<Config, String>, ConfigMap)>> {
        let api: Api<ConfigMap> = Api::namespaced(client.clone(), &self.operator_namespace);
        let maps = api.list(&ListParams::default().labels("app.kubernetes.io/name=nsclass")).await?;
        let parse = |map: ConfigMap| {
            Some((Config::parse(map.data.as_ref()?.get(CONFIG_KEY)?).map_err(|error| error.to_string()), map))
        };
        Ok(maps.into_iter().filter_map(parse).collect())
    }

    /// The configuration to assume if the cluster has none.
    pub(crate) fn defaults(&self) -> Config {
        let Self { instance, operator_namespace } = self.clone();
        Config { instance, operator_namespace, ..Config::default() }
    }
}

/// Says so if the configurations of one instance differ. The commands then go by the first.
pub(crate) fn note_on_copies(configurations: &[(Config, ConfigMap)]) -> Option<String> {
    let ((_, first), others) = configurations.split_first()?;
    let (_, other) = others.iter().find(|(_, other)| other.data != first.data)?;
    Some(format!(
        "the settings of ConfigMap {} are assumed, but {} has others for the same instance. Remove the labels of the \
         one that is not in use",
        first.name_any(),
        other.name_any()
    ))
}
