//! The TLS configuration of the admission port.
//!
//! If `webhook.clientCA` is set, clients must present a certificate. The **self check** is the connection that this
//! process makes to its own port to test readiness.

use std::{
    net::SocketAddr,
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicU16, Ordering::Relaxed},
    },
};

use anyhow::Context;
use nsclass_runtime::Latch;
use rustls::{
    RootCertStore, ServerConfig,
    pki_types::{CertificateDer, pem::PemObject},
    server::{ResolvesServerCert, WebPkiClientVerifier},
};
use tokio_rustls::{TlsAcceptor, server::TlsStream};

/// The configuration for all connections. It always uses the current serving certificate (admission.md A20).
#[derive(Clone)]
pub struct Tls {
    acceptor: TlsAcceptor,
    /// Set by the first handshake with a client certificate. `None` if client certificates are not required.
    verified: Option<Latch>,
    /// The client port of the self check, which has no client certificate. Its failed handshake must not be counted.
    self_check_port: Arc<AtomicU16>,
}

impl Tls {
    /// Accepts clients with certificates from the CAs in the file `client_ca`. Without a file, accepts all clients.
    ///
    /// # Errors
    /// When the file cannot be read or has an invalid certificate.
    pub fn new(pair: Arc<dyn ResolvesServerCert>, client_ca: Option<&Path>) -> anyhow::Result<Self> {
        let provider = Arc::new(nsclass_runtime::tls_provider());
        let versions = ServerConfig::builder_with_provider(provider.clone()).with_safe_default_protocol_versions()?;
        let builder = match client_ca {
            None => versions.with_no_client_auth(),
            Some(file) => {
                let mut roots = RootCertStore::empty();
                let field = || format!("webhook.clientCA: {}", file.display());
                for certificate in CertificateDer::pem_file_iter(file).with_context(field)? {
                    roots.add(certificate.with_context(field)?).with_context(field)?;
                }
                let verifier = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider);
                versions.with_client_cert_verifier(verifier.build().with_context(field)?)
            }
        };

        let mut config = builder.with_cert_resolver(pair);
        // Without HTTP/2, a connection has only one request at a time, so clients cannot cause work by resetting
        // streams.
        config.alpn_protocols = vec![b"http/1.1".to_vec()];

        let verified = client_ca.map(|_| Latch::default());
        Ok(Self { acceptor: TlsAcceptor::from(Arc::new(config)), verified, self_check_port: Arc::default() })
    }

    /// The acceptor for handshakes.
    pub(crate) fn acceptor(&self) -> &TlsAcceptor {
        &self.acceptor
    }

    /// Sets the client port of the self check.
    pub(crate) fn expect_self_check(&self, from: SocketAddr) {
        self.self_check_port.store(from.port(), Relaxed);
    }

    /// Whether this is the connection of the self check.
    pub(crate) fn is_self_check(&self, peer: SocketAddr) -> bool {
        peer.ip().to_canonical().is_loopback() && peer.port() == self.self_check_port.load(Relaxed)
    }

    /// Records whether the client of a successful handshake presented a certificate.
    pub(crate) fn record_handshake<S>(&self, stream: &TlsStream<S>) {
        let (_, session) = stream.get_ref();
        if let Some(verified) = &self.verified
            && session.peer_certificates().is_some()
        {
            verified.set();
        }
    }

    /// Whether the API server has presented a client certificate, if one is required. Readiness does not wait for that,
    /// because the API server need not call a new replica while an old one answers (admission.md A17).
    ///
    /// # Errors
    /// When a client certificate is required and none was presented yet.
    pub fn is_verified(&self) -> Result<(), String> {
        match &self.verified {
            Some(verified) if !verified.is_set() => {
                Err("the API server has not presented a client certificate yet; check that it has an admission \
                     kubeconfig"
                    .into())
            }
            _ => Ok(()),
        }
    }
}
