//! Allows only requests from a browser that was given the dashboard's address.
//!
//! Every page in the user's browser can send requests to 127.0.0.1. So each path begins with a token, which others do
//! not know. It is not in a cookie, because browsers send the cookies of 127.0.0.1 to all of its ports. The `Host`
//! header shows requests of a page whose own name leads to 127.0.0.1.

use std::net::SocketAddr;

use anyhow::{Result, anyhow};
use axum::{
    extract::{Request, State},
    http::{
        HeaderValue, StatusCode,
        header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY, HOST, HeaderName, REFERRER_POLICY, X_CONTENT_TYPE_OPTIONS},
    },
    middleware::Next,
    response::{IntoResponse, Response},
};
use data_encoding::HEXLOWER;
use subtle::ConstantTimeEq;

/// Only what this server sends is loaded or run, and no other page can embed it.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; \
                      form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

/// Headers of every response.
const HEADERS: [(HeaderName, HeaderValue); 5] = [
    (CONTENT_SECURITY_POLICY, HeaderValue::from_static(POLICY)),
    (CACHE_CONTROL, HeaderValue::from_static("no-store")),
    (REFERRER_POLICY, HeaderValue::from_static("no-referrer")),
    (X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff")),
    (HeaderName::from_static("cross-origin-resource-policy"), HeaderValue::from_static("same-origin")),
];

/// The address of the dashboard, and its secret.
#[derive(Clone)]
pub(super) struct Access {
    listens: SocketAddr,
    token: String,
}

impl Access {
    /// Creates a random token.
    pub(super) fn new(listens: SocketAddr) -> Result<Self> {
        let mut bytes = [0; 16];
        let random = nsclass_certs::tls_provider().secure_random;
        random.fill(&mut bytes).map_err(|_| anyhow!("the operating system has no random numbers"))?;
        Ok(Self { listens, token: HEXLOWER.encode(&bytes) })
    }

    /// What the user opens in a browser.
    pub(super) fn address(&self) -> String {
        format!("http://{}{}/", self.listens, self.root())
    }

    /// What all paths begin with.
    pub(super) fn root(&self) -> String {
        format!("/{}", self.token)
    }

    fn allows(&self, host: Option<&str>, path: &str) -> bool {
        let hosts = [self.listens.to_string(), format!("localhost:{}", self.listens.port())];
        let is_here = host.is_some_and(|host| hosts.iter().any(|ours| ours == host));
        let token = path.split('/').nth(1).unwrap_or_default();
        is_here && bool::from(token.as_bytes().ct_eq(self.token.as_bytes()))
    }
}

/// Refuses requests that do not come from the dashboard's own address.
pub(super) async fn guard(State(access): State<Access>, request: Request, next: Next) -> Response {
    let host = request.headers().get(HOST).and_then(|host| host.to_str().ok());
    let mut response = if access.allows(host, request.uri().path()) {
        next.run(request).await
    } else {
        (StatusCode::FORBIDDEN, "Open the address that nsclass dashboard printed.\n").into_response()
    };
    response.headers_mut().extend(HEADERS);
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c100_only_the_printed_address_is_allowed() {
        let access = Access::new("127.0.0.1:8080".parse().unwrap()).unwrap();
        let here = Some("127.0.0.1:8080");
        let page = format!("{}/classes/a", access.root());
        assert!(access.allows(here, &page) && access.allows(Some("localhost:8080"), &page));
        for host in [None, Some("evil.example:8080"), Some("127.0.0.1"), Some("127.0.0.1:80")] {
            assert!(!access.allows(host, &page), "{host:?}");
        }
        for path in ["/", "", "/classes/a", &page[..page.len() / 2], &format!("/x{page}")] {
            assert!(!access.allows(here, path), "{path}");
        }
        assert_ne!(Access::new(access.listens).unwrap().token, access.token);
    }
}
