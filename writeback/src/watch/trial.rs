//! Tests once whether the API server can stream the initial list in a watch (folders.md F50). On a server that cannot,
//! such a watch would be retried forever.

use std::time::Duration;

use http::Request;
use kube::Client;
use tokio::time::timeout;

/// A request for a watch with initial events. It selects no objects and ends after one second.
const TRIAL: &str = "/api/v1/namespaces?watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true\
                     &timeoutSeconds=1&labelSelector=nsclass.io%2Ftrial%3Dnone";
/// The annotation of the bookmark after the initial events.
const END: &str = "k8s.io/initial-events-end";
/// The deadline for the test.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Whether the API server can stream lists. If the test fails, returns `false`, because separate lists always work.
pub(crate) async fn can_stream_lists(client: &Client) -> bool {
    let Ok(request) = Request::get(TRIAL).body(Vec::new()) else { return false };
    let is_supported = match timeout(TIMEOUT, client.request_text(request)).await {
        Ok(Ok(text)) => text.contains(END),
        Ok(Err(error)) => {
            tracing::debug!(%error, "the API server does not support watches with initial events");
            false
        }
        Err(_) => false,
    };
    tracing::info!(
        initial_events = is_supported,
        "checked whether the API server can stream lists to the watches of write-back"
    );
    is_supported
}
