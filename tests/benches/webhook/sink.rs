//! The controls: an axum server over rustls that reads a body and allows it; and the same server, which first parses the review with
//! `serde_json`, like most webhooks.

use std::{
    io,
    net::{Ipv4Addr, SocketAddr},
    path::Path,
    sync::Arc,
};

use anyhow::Result;
use axum::{
    Router,
    body::Bytes,
    extract::DefaultBodyLimit,
    http::{StatusCode, header::CONTENT_TYPE},
    response::IntoResponse,
    routing::post,
    serve::Listener,
};
use rustls::{
    ServerConfig,
    pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject},
};
use serde_json::Value;
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::{TlsAcceptor, server::TlsStream};

use crate::load;

/// The path for which the review is parsed.
pub(crate) const PARSED: &str = "/parsed";
const YES: &str = r#"{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","response":{"uid":"0df28fbd-5f5f-11e8-bc74-36e6bb280816","allowed":true}}"#;

struct Tls {
    listener: TcpListener,
    acceptor: TlsAcceptor,
}

impl Listener for Tls {
    type Io = TlsStream<TcpStream>;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (Self::Io, Self::Addr) {
        loop {
            let Ok((stream, address)) = self.listener.accept().await else { continue };
            let _ = stream.set_nodelay(true);
            if let Ok(stream) = self.acceptor.accept(stream).await {
                return (stream, address);
            }
        }
    }

    fn local_addr(&self) -> io::Result<Self::Addr> {
        self.listener.local_addr()
    }
}

/// Serves until it is killed; prints its address.
pub(crate) async fn serve(dir: &Path) -> Result<()> {
    let chain: Result<Vec<_>, _> = CertificateDer::pem_file_iter(dir.join("tls.crt"))?.collect();
    let key = PrivateKeyDer::from_pem_file(dir.join("tls.key"))?;
    let config = ServerConfig::builder_with_provider(Arc::new(nsclass_runtime::tls_provider()))
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(chain?, key)?;
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    println!("{}", listener.local_addr()?);
    let tls = Tls { listener, acceptor: TlsAcceptor::from(Arc::new(config)) };
    let yes = || ([(CONTENT_TYPE, "application/json")], YES).into_response();
    let read = async move |_: Bytes| yes();
    let parse = async move |body: Bytes| match serde_json::from_slice::<Value>(&body) {
        Ok(review) if review["request"]["uid"].is_string() => yes(),
        _ => StatusCode::BAD_REQUEST.into_response(),
    };
    let router = Router::new().route(load::PATH, post(read)).route(PARSED, post(parse));
    let router = router.layer(DefaultBodyLimit::disable());
    Ok(axum::serve(tls, router).await?)
}
