//! The pages of the list that a watch begins with (faults.md, fault 10).
//!
//! The size of a page follows the size of the objects, so small objects need few requests and large ones little memory.
//! A page that the API server is too busy for is requested again, because kube would start the whole list again.

use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering::Relaxed},
    },
    time::Duration,
};

use http::{Request, Response, StatusCode, header::RETRY_AFTER, request::Parts};
use http_body_util::{BodyExt, LengthLimitError, Limited};
use kube::{Client, client::Body};
use tower::BoxError;

/// The most objects on a page, as with kubectl.
const MAX_OBJECTS: usize = 500;
/// The size of a page that we aim at.
const WANTED_BYTES: usize = 512 * 1024;
/// A longer page is not read to its end, unless it has the smallest size.
const MAX_BYTES: usize = 4 * WANTED_BYTES;
/// How often one page is requested again.
const RETRIES: u32 = 10;
/// The API server forgets the position in a list after five minutes.
const LONGEST_WAIT: Duration = Duration::from_mins(2);

struct Pages {
    client: Client,
    smallest: usize,
    /// The size of the next page.
    next: AtomicUsize,
}

/// A client for one watch. Its pages have at least `smallest` objects.
pub(super) fn paging(client: Client, smallest: u32) -> Client {
    let namespace = client.default_namespace().to_owned();
    let smallest = smallest as usize;
    let pages = Arc::new(Pages { client, smallest, next: smallest.into() });
    Client::new(tower::service_fn(move |request| pages.clone().send(request)), namespace)
}

impl Pages {
    async fn send(self: Arc<Self>, request: Request<Body>) -> Result<Response<Body>, BoxError> {
        let (request, body) = request.into_parts();
        let has_parameter = |key| request.uri.query().unwrap_or_default().split('&').any(|pair| pair.starts_with(key));
        if !has_parameter("limit=") {
            return Ok(self.client.send(Request::from_parts(request, body)).await?);
        }

        let is_first_page = !has_parameter("continue=");
        let mut limit = if is_first_page { self.smallest } else { self.next.load(Relaxed) };
        // An error on the first page loses nothing, and the caller must learn that the kind cannot be listed.
        let mut retries_left = if is_first_page { 0 } else { RETRIES };

        loop {
            let response = self.client.send(with_limit(&request, limit)?).await?;
            if let Some(wait) = busy_for(&response)
                && retries_left > 0
                && wait <= LONGEST_WAIT
            {
                tracing::info!(path = request.uri.path(), ?wait, "the API server is busy; requesting the page again");
                retries_left -= 1;
                tokio::time::sleep(wait).await;
                continue;
            }

            let (response, body) = response.into_parts();
            let max_bytes = if limit > self.smallest { MAX_BYTES } else { usize::MAX };
            match Limited::new(body, max_bytes).collect().await {
                Ok(body) => {
                    let bytes = body.to_bytes();
                    self.next.store(next_limit(limit, bytes.len()).max(self.smallest), Relaxed);
                    return Ok(Response::from_parts(response, bytes.into()));
                }
                Err(error) if error.is::<LengthLimitError>() => limit = self.smallest,
                Err(error) => return Err(error),
            }
        }
    }
}

/// How many objects to request after a page of this size. Pages grow in steps, because large objects may follow.
fn next_limit(limit: usize, bytes: usize) -> usize {
    (limit * WANTED_BYTES / bytes.max(1)).min(5 * limit).min(MAX_OBJECTS)
}

fn with_limit(request: &Parts, limit: usize) -> Result<Request<Body>, BoxError> {
    let limit = format!("limit={limit}");
    let pairs = request.uri.query().unwrap_or_default().split('&');
    let pairs: Vec<&str> = pairs.map(|pair| if pair.starts_with("limit=") { &limit } else { pair }).collect();
    let mut changed = request.clone();
    changed.uri = format!("{}?{}", request.uri.path(), pairs.join("&")).parse()?;
    Ok(Request::from_parts(changed, Body::empty()))
}

/// How long to wait, if the API server is too busy.
fn busy_for(response: &Response<Body>) -> Option<Duration> {
    let retry_after =
        response.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok()?.trim().parse::<u64>().ok());
    let is_busy = response.status() == StatusCode::TOO_MANY_REQUESTS
        || (response.status().is_server_error() && retry_after.is_some());
    is_busy.then(|| Duration::from_secs(retry_after.unwrap_or_default().max(1)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_of_small_objects_grow_and_those_of_large_ones_shrink() {
        let after = |limit, each| next_limit(limit, limit * each);
        assert_eq!([after(20, 300), after(100, 300), after(500, 300)], [100, 500, 500]);
        assert_eq!([after(500, 4096), after(20, 256 * 1024), after(20, 0)], [128, 2, 100]);
    }
}
