//! The certificate that a server serves, learned from a TLS handshake.

use std::{
    io,
    sync::{Arc, Mutex},
};

use nsclass_shared::mutex::lock;
use rustls::{
    ClientConfig, DigitallySignedStruct, Error, SignatureScheme,
    client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
    crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature},
    pki_types::{CertificateDer, ServerName, UnixTime},
};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

/// Returns the certificate that the server proves to have the key of. Any certificate is accepted, so nothing may be
/// sent to the server: the connection is closed after the handshake.
///
/// # Errors
/// The handshake failed before the server proved that it has the key. A server that then refuses us for want of a
/// client certificate has shown its own.
pub async fn served_certificate(
    stream: TcpStream,
    host: ServerName<'static>,
) -> Result<CertificateDer<'static>, io::Error> {
    let provider = Arc::new(nsclass_certs::tls_provider());
    let algorithms = provider.signature_verification_algorithms;
    let verifier = Arc::new(AcceptAny { algorithms, proved: Mutex::default() });
    let config = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .map_err(io::Error::other)?
        .dangerous()
        .with_custom_certificate_verifier(verifier.clone())
        .with_no_client_auth();
    let handshake = TlsConnector::from(Arc::new(config)).connect(host, stream).await;
    let proved = lock(&verifier.proved).take();
    match (proved, handshake) {
        (Some(certificate), _) => Ok(certificate),
        (None, Err(error)) => Err(error),
        (None, Ok(_)) => Err(io::Error::other("the server showed no certificate")),
    }
}

/// Accepts any certificate whose key the server has, and keeps it.
#[derive(Debug)]
struct AcceptAny {
    algorithms: WebPkiSupportedAlgorithms,
    proved: Mutex<Option<CertificateDer<'static>>>,
}

impl AcceptAny {
    fn keep(&self, certificate: &CertificateDer<'_>) {
        *lock(&self.proved) = Some(certificate.clone().into_owned());
    }
}

impl ServerCertVerifier for AcceptAny {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, certificate, signature, &self.algorithms).inspect(|_| self.keep(certificate))
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, certificate, signature, &self.algorithms).inspect(|_| self.keep(certificate))
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
