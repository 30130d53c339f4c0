//! One licence as text: `nsclass-licence.KEY.CONTENT.SIGNATURE`.
//!
//! `KEY` is the ID of the public key ([`PublicKey::id`]), `CONTENT` is JSON, and `SIGNATURE` is the Ed25519 signature
//! of everything before its dot; the last two are in URL-safe base64 without padding. Nothing of the content is read
//! before the signature is verified.

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use thiserror::Error;

use super::{PublicKey, SigningKey};

const PREFIX: &str = "nsclass-licence";
const VERSION: u64 = 1;
/// Longest name of a holder, in bytes.
const MAX_HOLDER: usize = 200;

/// What a licence says. Other fields are ignored; a change that an older operator must not ignore takes another
/// version.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct Licence {
    /// Who it was issued to, for people.
    pub holder: String,
    /// The first moment at which it is valid.
    pub not_before: Timestamp,
    /// The first moment at which it is no longer valid.
    pub expiry: Timestamp,
}

/// Why a licence cannot be issued or used.
#[derive(Error, Clone, Debug, PartialEq, Eq)]
pub enum LicenceError {
    /// Some other text.
    #[error("not a licence; paste the whole line that nsclass licence issue prints")]
    Malformed,
    /// The configuration does not have its key.
    #[error("signed with key {signed}, but gate.publicKeys has {configured}; ask the issuer, or add the key")]
    UnknownKey {
        /// ID of the key that the licence names.
        signed: String,
        /// IDs of the configured keys.
        configured: String,
    },
    /// It was not signed with the key that it names.
    #[error("invalid signature: the text was changed after it was issued")]
    InvalidSignature,
    /// Of a later version of the format.
    #[error("version {0} of the licence format is not supported; update the operator")]
    Version(Value),
    /// A field is missing or has the wrong type.
    #[error("invalid content: {0}")]
    Content(String),
    /// The name of the holder.
    #[error("the holder must have 1 to {MAX_HOLDER} bytes and no line breaks")]
    Holder,
    /// It would never be valid.
    #[error("the expiry {expiry} must be after the start {not_before}")]
    Times {
        /// When it becomes valid.
        not_before: Timestamp,
        /// When it expires.
        expiry: Timestamp,
    },
}

impl Licence {
    fn check(self) -> Result<Self, LicenceError> {
        let Self { holder, not_before, expiry } = &self;
        if holder.trim().is_empty() || holder.len() > MAX_HOLDER || holder.chars().any(char::is_control) {
            return Err(LicenceError::Holder);
        }
        if expiry <= not_before {
            return Err(LicenceError::Times { not_before: *not_before, expiry: *expiry });
        }
        Ok(self)
    }
}

/// Issues a licence.
///
/// # Errors
/// The holder or the times are invalid.
pub fn sign(licence: Licence, key: &SigningKey) -> Result<String, LicenceError> {
    let mut content = json!(licence.check()?);
    content["version"] = VERSION.into();
    Ok(sign_content(&content, key))
}

fn sign_content(content: &Value, key: &SigningKey) -> String {
    let signed = format!("{PREFIX}.{}.{}", key.public().id(), URL_SAFE_NO_PAD.encode(content.to_string()));
    let signature = URL_SAFE_NO_PAD.encode(key.sign(signed.as_bytes()));
    format!("{signed}.{signature}")
}

/// Reads a licence that was signed with one of these keys. Surrounding white space is ignored.
///
/// # Errors
/// Why it cannot be used.
pub fn verify(text: &[u8], keys: &[PublicKey]) -> Result<Licence, LicenceError> {
    let text = str::from_utf8(text.trim_ascii()).map_err(|_| LicenceError::Malformed)?;
    let (signed, signature) = text.rsplit_once('.').ok_or(LicenceError::Malformed)?;
    let [PREFIX, id, content] = signed.split('.').collect::<Vec<_>>()[..] else {
        return Err(LicenceError::Malformed);
    };
    let key = keys.iter().find(|key| key.id() == id).ok_or_else(|| LicenceError::UnknownKey {
        signed: crate::text::excerpt(id),
        configured: keys.iter().map(PublicKey::id).collect::<Vec<_>>().join(", "),
    })?;
    let signature = URL_SAFE_NO_PAD.decode(signature).map_err(|_| LicenceError::InvalidSignature)?;
    if !key.verifies(signed.as_bytes(), &signature) {
        return Err(LicenceError::InvalidSignature);
    }
    let invalid = |error: serde_json::Error| LicenceError::Content(error.to_string());
    let content = URL_SAFE_NO_PAD.decode(content).map_err(|_| LicenceError::Malformed)?;
    let mut content: Value = serde_json::from_slice(&content).map_err(invalid)?;
    if content["version"] != VERSION {
        return Err(LicenceError::Version(content["version"].take()));
    }
    serde_json::from_value::<Licence>(content).map_err(invalid)?.check()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn licence() -> Licence {
        let time = |text: &str| text.parse().unwrap();
        Licence {
            holder: "Team Blue".into(),
            not_before: time("2026-01-01T00:00:00Z"),
            expiry: time("2027-01-01T00:00:00Z"),
        }
    }

    #[test]
    fn a_licence_reads_back_as_it_was_signed_with_white_space_around_it() {
        let key = SigningKey::generate().unwrap();
        let other = SigningKey::generate().unwrap();
        let text = sign(licence(), &key).unwrap();
        let read = verify(format!("\n {text}\r\n").as_bytes(), &[other.public(), key.public()]);
        assert_eq!(read, Ok(licence()));
    }

    #[test]
    fn unknown_fields_are_ignored_such_as_the_number_of_namespaces_in_a_stored_licence() {
        let key = SigningKey::generate().unwrap();
        let mut content = json!(licence());
        content["version"] = json!(1);
        content["namespaces"] = json!(50);
        assert_eq!(verify(sign_content(&content, &key).as_bytes(), &[key.public()]), Ok(licence()));
    }

    #[test]
    fn every_error_says_what_is_wrong_and_what_to_do() {
        let key = SigningKey::generate().unwrap();
        let other = SigningKey::generate().unwrap();
        let error = |text: &str| verify(text.as_bytes(), &[key.public()]).unwrap_err().to_string();
        let text = sign(licence(), &other).unwrap();
        insta::assert_snapshot!(error(""), @"not a licence; paste the whole line that nsclass licence issue prints");
        assert_eq!(error("a.b.c.d"), error(""));
        let signed = other.public().id();
        let configured = key.public().id();
        let unknown = error(&text).replace(&signed, "SIGNED").replace(&configured, "CONFIGURED");
        insta::assert_snapshot!(unknown, @r#"signed with key "SIGNED", but gate.publicKeys has CONFIGURED; ask the issuer, or add the key"#);
        insta::assert_snapshot!(error(&text.replace(&signed, &configured)), @"invalid signature: the text was changed after it was issued");
        let content = |content: Value| error(&sign_content(&content, &key));
        insta::assert_snapshot!(content(json!({ "version": 2, "all": "new" })), @"version 2 of the licence format is not supported; update the operator");
        insta::assert_snapshot!(content(json!({ "version": 1, "holder": "a" })), @"invalid content: missing field `notBefore`");
        insta::assert_snapshot!(sign(Licence { holder: " ".into(), ..licence() }, &key).unwrap_err(), @"the holder must have 1 to 200 bytes and no line breaks");
        insta::assert_snapshot!(sign(Licence { expiry: licence().not_before, ..licence() }, &key).unwrap_err(), @"the expiry 2026-01-01T00:00:00Z must be after the start 2026-01-01T00:00:00Z");
    }

    proptest! {
        #[test]
        fn a_changed_byte_never_gives_another_licence(at in 0_usize..400, byte in any::<u8>()) {
            let key = SigningKey::generate().unwrap();
            let mut text = sign(licence(), &key).unwrap().into_bytes();
            let at = at % text.len();
            text[at] = byte;
            // It may still be valid: white space at the end, or unused bits of the signature's last character.
            prop_assert!(verify(&text, &[key.public()]).is_ok_and(|read| read == licence()) || verify(&text, &[key.public()]).is_err());
        }

        #[test]
        fn no_bytes_cause_a_panic(bytes in proptest::collection::vec(any::<u8>(), 0..5000)) {
            let key = SigningKey::generate().unwrap();
            prop_assert!(verify(&bytes, &[key.public()]).is_err());
        }
    }
}
