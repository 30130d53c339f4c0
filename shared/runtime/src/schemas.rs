//! Reads the `OpenAPI` v3 documents of the API server. Every authenticated user may read them.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use anyhow::{Context, Result, anyhow, ensure};
use bytes::Bytes;
use http::{Request, header::ACCEPT};
use http_body_util::{BodyExt, LengthLimitError, Limited};
use kube::{Client, client::Body};
use nsclass_shared::{
    class::check::schema::{Document, Schemas},
    identity::is_built_in,
};
use serde::Deserialize;
use tokio::{task::spawn_blocking, time::timeout};

/// The deadline of one request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// The largest document that is read, in bytes. The largest built-in one has less than two megabytes.
const MAX_DOCUMENT_BYTES: usize = 6 * 1024 * 1024;
/// No further custom group is read when those that were read have this many fields.
const MAX_CUSTOM_FIELDS: usize = 100_000;

/// Reads schemas, and keeps them so that only changed documents are requested again.
pub struct SchemaReader {
    client: Client,
    /// By their address, which has a hash of the content. `None` for a document that cannot be used.
    documents: BTreeMap<String, Option<Arc<Document>>>,
}

#[derive(Deserialize)]
struct Index {
    paths: BTreeMap<String, Entry>,
}

#[derive(Deserialize)]
struct Entry {
    #[serde(rename = "serverRelativeURL")]
    address: String,
}

impl SchemaReader {
    /// Creates a reader that has read nothing.
    pub fn new(client: Client) -> Self {
        Self { client, documents: BTreeMap::new() }
    }

    /// The current schemas of the groups that are `wanted`. Custom groups are left out if they cannot be read or are
    /// too large.
    ///
    /// # Errors
    /// When the list of documents, or the document of a built-in group, cannot be read.
    pub async fn read(&mut self, wanted: impl Fn(&str) -> bool) -> Result<Schemas> {
        let index = self.get("/openapi/v3").await?.context("/openapi/v3 is too large")?;
        let Index { paths } = serde_json::from_slice(&index).context("/openapi/v3 is not a list of documents")?;

        let mut documents = BTreeMap::new();
        let mut custom_fields = 0;
        for (path, Entry { address }) in paths {
            let Some((group, version)) = group_and_version(&path) else { continue };
            let is_custom = !is_built_in(group);
            if !wanted(group) || (is_custom && custom_fields >= MAX_CUSTOM_FIELDS) {
                continue;
            }

            let document = match self.documents.get(&address) {
                Some(cached) => Ok(cached.clone()),
                None => self.document(&path, group, version).await,
            };
            let document = match document {
                // The server of an aggregated API can be down.
                Err(_) if is_custom => continue,
                document => document?,
            };

            if is_custom {
                custom_fields += document.as_deref().map_or(0, Document::size);
            } else {
                ensure!(document.is_some(), "the schemas of {path} are invalid or too large");
            }
            documents.insert(address, document);
        }

        self.documents = documents;
        Ok(self.documents.values().flatten().cloned().collect())
    }

    async fn document(&self, path: &str, group: &str, version: &str) -> Result<Option<Arc<Document>>> {
        // An address with a hash that has just become old would be redirected.
        let Some(text) = self.get(&format!("/openapi/v3/{path}")).await? else { return Ok(None) };
        let group = group.to_owned();
        let version = version.to_owned();
        Ok(spawn_blocking(move || Document::parse(&group, &version, &text)).await?.ok().map(Arc::new))
    }

    /// `None` if the response is too large.
    async fn get(&self, path: &str) -> Result<Option<Bytes>> {
        let request = Request::get(path).header(ACCEPT, "application/json").body(Body::empty())?;
        let read = async {
            let response = self.client.send(request).await?;
            ensure!(response.status().is_success(), "{path} has the HTTP status {}", response.status());
            match Limited::new(response.into_body(), MAX_DOCUMENT_BYTES).collect().await {
                Ok(body) => Ok(Some(body.to_bytes())),
                Err(error) if error.is::<LengthLimitError>() => Ok(None),
                Err(error) => Err(anyhow!(error)),
            }
        };
        timeout(REQUEST_TIMEOUT, read).await.map_err(|_| anyhow!("{path} did not respond in time"))?
    }
}

/// Parses a path of the index, such as `api/v1` or `apis/apps/v1`.
fn group_and_version(path: &str) -> Option<(&str, &str)> {
    match path.strip_prefix("api/") {
        Some(version) => Some(("", version)),
        None => path.strip_prefix("apis/")?.split_once('/'),
    }
}
