//! Certificates: validates and issues serving certificates, and plans how a CA is replaced without a failed handshake.
//!
//! This crate has no I/O, no clock and no Kubernetes types.
//!
//! - The **authority** is the built-in CA, which issues certificates ([`authority`]).
//! - A **pair** is a serving certificate with its key ([`pair`]).
//! - A **bundle** has the CAs that the API server trusts ([`bundle`]). [`verify`] checks a pair against it.
//! - A **rotation** replaces the authority in steps, so that the bundle always trusts the pairs in use ([`rotation`]).
//!
//! [`certificate`] and [`fingerprint`] read the certificates of any issuer.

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
