//! Verifies a serving certificate against a CA bundle, as the API server does before it calls a webhook.

use std::{sync::Arc, time::Duration};

use jiff::Timestamp;
use rustls::{
    RootCertStore,
    client::{WebPkiServerVerifier, danger::ServerCertVerifier},
    pki_types::{CertificateDer, ServerName, UnixTime},
};
use thiserror::Error;

/// Why a certificate is not trusted.
#[derive(Error, Debug)]
pub enum VerifyError {
    /// The certificate chain or the CA bundle is empty.
    #[error("the certificate chain or the CA bundle is empty")]
    Empty,
    /// The host is neither a DNS name nor an IP address.
    #[error("{0:?} is neither a DNS name nor an IP address")]
    Name(String),
    /// The clock is before 1970.
    #[error("{0} is before 1970")]
    Time(Timestamp),
    /// The certificate is not trusted.
    #[error(transparent)]
    Refused(#[from] rustls::Error),
}

/// Verifies a certificate chain, serving certificate first, for the host `name` at the time `at`.
///
/// # Errors
/// If the certificate is not trusted.
pub fn verify(
    chain: &[CertificateDer<'_>],
    trusted: &[CertificateDer<'_>],
    name: &str,
    at: Timestamp,
) -> Result<(), VerifyError> {
    let (leaf, intermediates) = chain.split_first().ok_or(VerifyError::Empty)?;
    let mut roots = RootCertStore::empty();
    for certificate in trusted {
        roots.add(certificate.clone().into_owned())?;
    }
    let builder = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), Arc::new(crate::tls_provider())).build();
    let verifier = builder.map_err(|_| VerifyError::Empty)?;
    let host = ServerName::try_from(name).map_err(|_| VerifyError::Name(name.to_owned()))?;
    let seconds = u64::try_from(at.as_second()).map_err(|_| VerifyError::Time(at))?;
    let at = UnixTime::since_unix_epoch(Duration::from_secs(seconds));
    verifier.verify_server_cert(leaf, intermediates, &host, &[], at)?;
    Ok(())
}
