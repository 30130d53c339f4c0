//! Watches the template, the `Secret`s and the webhook configuration, to reconcile soon after a change. Nothing depends
//! on these events, because there is also a periodic reconcile.

use futures::{StreamExt, stream::BoxStream};
use k8s_openapi::api::{
    admissionregistration::v1::ValidatingWebhookConfiguration,
    core::v1::{ConfigMap, Secret},
};
use kube::{Api, Client, core::PartialObjectMeta, runtime::watcher};
use nsclass_runtime::{Unscoped, WATCH_SECONDS, watch_cluster, watch_own};
use nsclass_shared::config::Settings;

/// The watched objects: the template and, once it exists, the objects created from it. Only metadata is watched, so
/// that no private keys are transferred.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Subject {
    namespace: String,
    config_map: String,
    secrets: [String; 2],
    configuration: Option<String>,
}

/// The events of these watches.
pub struct Changes {
    client: Client,
    watched: Option<(Subject, BoxStream<'static, ()>)>,
}

impl Changes {
    /// Watches nothing until [`Self::follow`] is called.
    pub(crate) fn new(client: Client) -> Self {
        Self { client, watched: None }
    }

    /// Watches the objects that these settings name.
    pub(crate) fn follow(&mut self, settings: &Settings, configuration: Option<&str>) {
        let config = &settings.config;
        let certificates = &config.certificates;
        let subject = Subject {
            namespace: config.operator_namespace.clone(),
            config_map: certificates.template_config_map(),
            secrets: [certificates.authority_secret(), certificates.serving_secret()],
            configuration: configuration.map(str::to_owned),
        };
        if self.watched.as_ref().is_some_and(|(watched, _)| *watched == subject) {
            return;
        }

        let by_name =
            |name: &str| watcher::Config::default().timeout(WATCH_SECONDS).fields(&format!("metadata.name={name}"));
        let config_maps: Api<PartialObjectMeta<ConfigMap>> =
            Unscoped::OwnNamespace.api(self.client.clone(), &subject.namespace);
        let mut streams = vec![watch_own(config_maps, by_name(&subject.config_map)).map(drop).boxed()];
        if let Some(name) = &subject.configuration {
            for secret in &subject.secrets {
                let secrets: Api<PartialObjectMeta<Secret>> =
                    Unscoped::OwnNamespace.api(self.client.clone(), &subject.namespace);
                streams.push(watch_own(secrets, by_name(secret)).map(drop).boxed());
            }
            let api: Api<PartialObjectMeta<ValidatingWebhookConfiguration>> = Api::all(self.client.clone());
            streams.push(watch_cluster(api, by_name(name)).map(drop).boxed());
        }

        self.watched = Some((subject, futures::stream::select_all(streams).boxed()));
    }

    /// Waits for the next change.
    pub async fn next(&mut self) {
        match &mut self.watched {
            Some((_, stream)) => drop(stream.next().await),
            None => std::future::pending().await,
        }
    }
}
