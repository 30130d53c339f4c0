//! Reads the webhook configuration, and replaces it if it differs from the desired one.

use k8s_openapi::{ByteString, api::admissionregistration::v1::ValidatingWebhookConfiguration};
use kube::{
    Api, Client,
    api::{ApiResource, DynamicObject, PostParams},
};
use nsclass_shared::names;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::api::requests::is_definitely_absent;

/// Why the configuration was written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Wrote {
    /// It did not exist when this process started.
    Created,
    /// The desired configuration changed.
    Changed,
    /// Another client changed or deleted it.
    Repaired,
}

impl Wrote {
    /// The label of this reason in metrics.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Created => "created",
            Self::Changed => "changed",
            Self::Repaired => "repaired",
        }
    }
}

/// The live configuration.
#[derive(Debug, Clone)]
pub struct Live(DynamicObject);

impl Live {
    /// The CA bundle of each webhook as PEM, or empty if it has none.
    pub(crate) fn bundles(&self) -> Vec<Vec<u8>> {
        let bundle = |webhook: &Value| ByteString::deserialize(&webhook["clientConfig"]["caBundle"]);
        self.webhooks().map(|webhook| bundle(webhook).map(|bytes| bytes.0).unwrap_or_default()).collect()
    }

    /// The namespace selectors of all webhooks that have one.
    pub(crate) fn selectors(&self) -> impl Iterator<Item = &Value> {
        let is_set = |selector: &&Value| selector.as_object().is_some_and(|selector| !selector.is_empty());
        self.webhooks().map(|webhook| &webhook["namespaceSelector"]).filter(is_set)
    }

    fn webhooks(&self) -> impl Iterator<Item = &Value> {
        self.0.data["webhooks"].as_array().into_iter().flatten()
    }
}

/// Reads and writes the configuration, and remembers the result of its last write.
pub struct Keeper {
    api: Api<DynamicObject>,
    last_write: Option<LastWrite>,
}

struct LastWrite {
    wanted: Value,
    /// The webhooks as the API server returned them, with its defaults. Comparing with these works for every version of
    /// the API server.
    webhooks: Value,
}

impl Keeper {
    /// Uses this client.
    pub(crate) fn new(client: Client) -> Self {
        let resource = ApiResource::erase::<ValidatingWebhookConfiguration>(&());
        Self { api: Api::all_with(client, &resource), last_write: None }
    }

    /// Reads the configuration with this name, if it exists.
    ///
    /// # Errors
    /// The request failed, so it is unknown whether the configuration exists.
    pub(crate) async fn read(&self, name: &str) -> Result<Option<Live>, kube::Error> {
        match self.api.get(name).await {
            Ok(found) => Ok(Some(Live(found))),
            Err(kube::Error::Api(status)) if is_definitely_absent(&status, name) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Writes the configuration if `live` differs from `wanted`. Returns why it was written, or `None`. Fails if the
    /// configuration changed since it was read.
    ///
    /// # Errors
    /// The request failed.
    pub(crate) async fn keep(&mut self, live: Option<&Live>, wanted: &Value) -> Result<Option<Wrote>, kube::Error> {
        let params = PostParams { field_manager: Some(names::CERTS_MANAGER.to_owned()), ..PostParams::default() };
        let is_same_wanted = self.last_write.as_ref().is_some_and(|last_write| last_write.wanted == *wanted);

        let (written, why) = match live {
            None => {
                let why = if self.last_write.is_some() { Wrote::Repaired } else { Wrote::Created };
                (self.api.create(&params, &object(wanted)?).await?, Some(why))
            }
            Some(live) => {
                if is_same_wanted && self.is_unchanged(live, wanted) {
                    return Ok(None);
                }

                let replacement = replacement(live, wanted)?;
                let name = replacement.metadata.name.as_deref().unwrap_or_default();
                let written = self.api.replace(name, &params, &replacement).await?;

                // If nothing changed, the API server keeps the resourceVersion.
                let is_written = written.metadata.resource_version != live.0.metadata.resource_version;
                let why = if is_same_wanted { Wrote::Repaired } else { Wrote::Changed };
                (written, is_written.then_some(why))
            }
        };

        self.last_write = Some(LastWrite { wanted: wanted.clone(), webhooks: written.data["webhooks"].clone() });
        Ok(why)
    }

    /// Whether another client has changed or deleted what [`Self::keep`] wrote.
    pub(crate) fn needs_repair(&self, live: Option<&Live>, wanted: &Value) -> bool {
        self.last_write.as_ref().is_some_and(|last_write| last_write.wanted == *wanted)
            && !live.is_some_and(|live| self.is_unchanged(live, wanted))
    }

    fn is_unchanged(&self, live: &Live, wanted: &Value) -> bool {
        let has_wanted = |field: &str, live: &Option<std::collections::BTreeMap<String, String>>| {
            let wanted = wanted["metadata"][field].as_object().into_iter().flatten();
            let live = live.clone().unwrap_or_default();
            wanted.into_iter().all(|(key, value)| live.get(key).is_some_and(|live_value| *value == json!(live_value)))
        };
        let metadata = &live.0.metadata;
        self.last_write.as_ref().is_some_and(|last_write| last_write.webhooks == live.0.data["webhooks"])
            && has_wanted("labels", &metadata.labels)
            && has_wanted("annotations", &metadata.annotations)
    }
}

/// The wanted configuration with the live metadata, to which the wanted labels and annotations are added.
fn replacement(live: &Live, wanted: &Value) -> Result<DynamicObject, kube::Error> {
    let mut configuration = object(wanted)?;
    let mut metadata = live.0.metadata.clone();
    metadata.labels.get_or_insert_default().extend(configuration.metadata.labels.unwrap_or_default());
    metadata.annotations.get_or_insert_default().extend(configuration.metadata.annotations.unwrap_or_default());
    configuration.metadata = metadata;
    Ok(configuration)
}

fn object(wanted: &Value) -> Result<DynamicObject, kube::Error> {
    serde_json::from_value(wanted.clone()).map_err(kube::Error::SerdeError)
}
