//! The Ed25519 keys that licences are signed and verified with.

use std::{fmt, str::FromStr};

use base64::{Engine, engine::general_purpose::STANDARD};
use data_encoding::HEXLOWER;
use ring::{
    rand::SystemRandom,
    signature::{ED25519, Ed25519KeyPair, KeyPair, UnparsedPublicKey},
};
use sha2::{Digest, Sha256};
use thiserror::Error;

const BEGIN: &str = "-----BEGIN PRIVATE KEY-----";
const END: &str = "-----END PRIVATE KEY-----";
/// Characters of one line of PEM.
const LINE: usize = 64;

/// Why a key cannot be read or made.
#[derive(Error, Clone, Debug, PartialEq, Eq)]
pub enum KeyError {
    /// Not a public key.
    #[error("{0} is not a public key; expected 32 bytes in base64, as nsclass licence keygen prints them")]
    Public(String),
    /// Not a private key.
    #[error("not an Ed25519 private key; expected a PKCS#8 file in PEM, as nsclass licence keygen writes it")]
    Private,
    /// The system has no source of random numbers.
    #[error("the system provides no random numbers")]
    Random,
}

/// The public key that verifies licences.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct PublicKey([u8; 32]);

impl PublicKey {
    /// A short name that people can compare: the first 32 bits of its SHA-256, in hex.
    pub fn id(&self) -> String {
        HEXLOWER.encode(&Sha256::digest(self.0)[..4])
    }

    /// Whether the message was signed with the private key.
    pub(super) fn verifies(&self, message: &[u8], signature: &[u8]) -> bool {
        UnparsedPublicKey::new(&ED25519, &self.0).verify(message, signature).is_ok()
    }
}

impl FromStr for PublicKey {
    type Err = KeyError;

    fn from_str(text: &str) -> Result<Self, KeyError> {
        let bytes = STANDARD.decode(text.trim()).ok().and_then(|bytes| bytes.try_into().ok());
        bytes.map(Self).ok_or_else(|| KeyError::Public(crate::text::excerpt(text)))
    }
}

impl fmt::Display for PublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&STANDARD.encode(self.0))
    }
}

impl fmt::Debug for PublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// The private key that signs licences. Its debug output shows only the public key.
pub struct SigningKey {
    pair: Ed25519KeyPair,
    pkcs8: Vec<u8>,
}

impl SigningKey {
    /// A new key.
    ///
    /// # Errors
    /// The system provides no random numbers.
    pub fn generate() -> Result<Self, KeyError> {
        let pkcs8 = Ed25519KeyPair::generate_pkcs8(&SystemRandom::new()).map_err(|_| KeyError::Random)?;
        Self::from_pkcs8(pkcs8.as_ref().to_vec())
    }

    /// Reads a PEM file, such as one of `openssl genpkey -algorithm ed25519`.
    ///
    /// # Errors
    /// It has no Ed25519 key.
    pub fn from_pem(text: &str) -> Result<Self, KeyError> {
        let body = text.split_once(BEGIN).and_then(|(_, rest)| rest.split_once(END)).map(|(body, _)| body);
        let body: String = body.ok_or(KeyError::Private)?.split_whitespace().collect();
        Self::from_pkcs8(STANDARD.decode(body).map_err(|_| KeyError::Private)?)
    }

    /// As a PEM file.
    pub fn to_pem(&self) -> String {
        let body = STANDARD.encode(&self.pkcs8);
        let mut pem = format!("{BEGIN}\n");
        let mut rest = body.as_str();
        while !rest.is_empty() {
            // invariant: base64 is ASCII, so every place is a boundary.
            let (line, after) = rest.split_at(rest.len().min(LINE));
            pem.push_str(line);
            pem.push('\n');
            rest = after;
        }
        pem + END + "\n"
    }

    /// Its public key.
    pub fn public(&self) -> PublicKey {
        let mut bytes = [0; 32];
        bytes.iter_mut().zip(self.pair.public_key().as_ref()).for_each(|(to, from)| *to = *from);
        PublicKey(bytes)
    }

    pub(super) fn sign(&self, message: &[u8]) -> Vec<u8> {
        self.pair.sign(message).as_ref().to_vec()
    }

    fn from_pkcs8(pkcs8: Vec<u8>) -> Result<Self, KeyError> {
        let pair = Ed25519KeyPair::from_pkcs8_maybe_unchecked(&pkcs8).map_err(|_| KeyError::Private)?;
        Ok(Self { pair, pkcs8 })
    }
}

impl fmt::Debug for SigningKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "SigningKey of {}", self.public())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `openssl genpkey -algorithm ed25519`, made for this test.
    const OPENSSL: &str = "-----BEGIN PRIVATE KEY-----
MC4CAQAwBQYDK2VwBCIEIFOS3Qmc9gZ4Tj90TMbaAAD3ewj4hNsw9z/TiKD40Z0u
-----END PRIVATE KEY-----
";

    #[test]
    fn a_key_that_is_written_reads_back_the_same() {
        let key = SigningKey::generate().unwrap();
        let again = SigningKey::from_pem(&key.to_pem()).unwrap();
        assert_eq!(again.public(), key.public());
        assert_eq!(key.public().to_string().parse(), Ok(key.public()));
        assert!(
            key.public().verifies(b"said", &again.sign(b"said")) && !key.public().verifies(b"sad", &key.sign(b"said"))
        );
        assert!(!format!("{key:?}").contains("PRIVATE"));
    }

    #[test]
    fn a_key_of_openssl_can_be_read() {
        let key = SigningKey::from_pem(OPENSSL).unwrap();
        insta::assert_snapshot!(key.public(), @"iyR5X33DBaBsZ3dK0n5e9mlwRuJz6kVfaTYd1zbj4FI=");
    }

    #[test]
    fn bad13_a_text_that_is_not_a_key_is_refused_with_what_is_expected() {
        insta::assert_snapshot!("short".parse::<PublicKey>().unwrap_err(), @r#""short" is not a public key; expected 32 bytes in base64, as nsclass licence keygen prints them"#);
        insta::assert_snapshot!(SigningKey::from_pem("nonsense").unwrap_err(), @"not an Ed25519 private key; expected a PKCS#8 file in PEM, as nsclass licence keygen writes it");
    }
}
