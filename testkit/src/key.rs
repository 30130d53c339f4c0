//! Keys for the certificates of tests.

use rcgen::{Error, KeyPair, PKCS_ECDSA_P256_SHA256};

/// A new key on P-256. The API server checks a client's certificate in each request, and rcgen's default curve is much slower.
pub(crate) fn new_key() -> Result<KeyPair, Error> {
    KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)
}
