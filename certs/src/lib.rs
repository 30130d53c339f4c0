//! Certificates: validates and issues serving certificates, and plans how a CA is replaced without a failed handshake.
//!
//! This crate has no I/O, no clock and no Kubernetes types.

pub mod authority;
pub mod bundle;
pub mod certificate;
pub mod fingerprint;
pub mod pair;
pub mod rotation;
pub mod verify;

/// The cryptography of every TLS connection.
#[allow(
    deprecated,
    reason = "ring has no post-quantum key exchange, but kube and the licences use it too, and the build has one provider"
)]
pub fn tls_provider() -> rustls::crypto::CryptoProvider {
    rustls::crypto::ring::default_provider()
}
