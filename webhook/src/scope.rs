//! Tells whether a namespace is in scope, which means that the operator manages it.
//!
//! The verdict normally comes from the snapshot in memory. A new namespace can be missing there. Its verdict is then
//! **settled** by reading the namespace from the API server.

use std::time::Duration;

use futures::{FutureExt, future::BoxFuture};
use kube::Client;
use nsclass_runtime::{ScopeHandle, ScopedClient};
use nsclass_shared::scope::Verdict;
use tokio::time::timeout;

use crate::{failure::Failure, validators::ScopeView};

/// The deadline for reading a namespace. The API server waits three seconds for the webhook's response.
const READ_TIMEOUT: Duration = Duration::from_secs(1);

/// The scope of this process.
pub struct LiveScope {
    client: ScopedClient,
}

impl LiveScope {
    /// `snapshot` is updated by the watch of namespaces.
    pub(crate) fn new(snapshot: ScopeHandle, client: Client) -> Self {
        Self { client: ScopedClient::new(client, snapshot) }
    }

    async fn read(&self, name: &str) -> Result<Verdict, String> {
        match timeout(READ_TIMEOUT, self.client.live_verdict(name)).await {
            Err(_) => Err("no response in time".to_owned()),
            Ok(Ok(verdict)) => Ok(verdict),
            // Nothing can be created in a missing namespace. Validating the request anyway is safe.
            Ok(Err(kube::Error::Api(status))) if status.is_not_found() => Ok(Verdict::InScope),
            Ok(Err(error)) => Err(error.to_string()),
        }
    }
}

impl ScopeView for LiveScope {
    fn verdict(&self, namespace: &str) -> Verdict {
        self.client.verdict(namespace)
    }

    fn settle<'a>(&'a self, namespace: &'a str) -> BoxFuture<'a, Result<Verdict, Failure>> {
        let unsettled = |why| Failure::Unsettled { namespace: namespace.to_owned(), why };
        self.read(namespace).map(move |verdict| verdict.map_err(unsettled)).boxed()
    }
}
