//! A server on loopback in front of the real API server, which answers some requests itself.

use std::net::Ipv4Addr;

use anyhow::Result;
use axum::body::{Body, Bytes};
use axum::response::{IntoResponse, Response};
use http::{Request, StatusCode, Uri, request::Parts};
use kube::Client;
use tokio::net::TcpListener;

/// Serves until the test ends, and returns the URL. Requests that `answer` does not take are sent with `client`.
pub(crate) async fn start(
    client: Client,
    answer: impl Fn(&Uri) -> Option<Response> + Clone + Send + Sync + 'static,
) -> Result<String> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let url = format!("http://{}", listener.local_addr()?);
    let handle = move |request: Parts, body: Bytes| async move {
        if let Some(response) = answer(&request.uri) {
            return response;
        }
        match client.send(Request::from_parts(request, body.into())).await {
            Ok(response) => response.map(Body::new),
            Err(error) => (StatusCode::BAD_GATEWAY, error.to_string()).into_response(),
        }
    };
    tokio::spawn(axum::serve(listener, axum::Router::new().fallback(handle)).into_future());
    Ok(url)
}
