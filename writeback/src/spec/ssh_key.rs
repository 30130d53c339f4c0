//! Detects whether an SSH private key needs a passphrase.

use base64::{
    Engine as _,
    alphabet::STANDARD,
    engine::general_purpose::{GeneralPurpose, NO_PAD},
};

/// The result of [`kind`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    /// A private key without a passphrase.
    Plain,
    /// A private key with a passphrase.
    Encrypted,
    /// Not a private key.
    NoKey,
}

/// The first bytes of a key in the OpenSSH format. They are followed by the length of the cipher name in four bytes,
/// and the name.
const MAGIC: &[u8] = b"openssh-key-v1\0";

/// Reads the PEM label and, for the OpenSSH format, the cipher name.
pub(crate) fn kind(text: &str) -> Kind {
    let mut lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    let Some(label) = lines.next().and_then(|line| line.strip_prefix("-----BEGIN ")?.strip_suffix("-----")) else {
        return Kind::NoKey;
    };
    if !label.ends_with("PRIVATE KEY") || !text.contains("-----END ") {
        return Kind::NoKey;
    }
    if label == "ENCRYPTED PRIVATE KEY" {
        return Kind::Encrypted;
    }

    let body: String = lines.take_while(|line| !line.starts_with("-----END ")).collect();
    if label != "OPENSSH PRIVATE KEY" {
        // The older PEM format has a header for this.
        let is_encrypted = body.contains("Proc-Type:4,ENCRYPTED") || body.contains("Proc-Type: 4,ENCRYPTED");
        return if is_encrypted { Kind::Encrypted } else { Kind::Plain };
    }

    let bytes = header(&body).unwrap_or_default();
    match bytes.strip_prefix(MAGIC).and_then(|rest| rest.get(..8)) {
        Some([0, 0, 0, 4, b'n', b'o', b'n', b'e']) => Kind::Plain,
        Some(_) => Kind::Encrypted,
        None => Kind::NoKey,
    }
}

/// Decodes the first bytes of a key in the OpenSSH format, as far as the cipher name `none` would reach. ssh judges
/// the rest.
fn header(body: &str) -> Option<Vec<u8>> {
    // The header ends in the middle of the base64 text, so it has no padding, and its last character has spare bits.
    const BASE64: GeneralPurpose = GeneralPurpose::new(&STANDARD, NO_PAD.with_decode_allow_trailing_bits(true));
    let characters = base64::encoded_len(MAGIC.len() + 8, false)?;
    BASE64.decode(body.get(..characters)?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    // The first bytes of keys from `ssh-keygen -t ed25519`, without and with `-N secret`. They contain no key material.
    const PLAIN: &str = "b3BlbnNzaC1rZXktdjEAAAAABG5vbmUAAAAEbm9uZQAAAAAAAAABAAAAMwAAAAtzc2gtZW";
    const LOCKED: &str = "b3BlbnNzaC1rZXktdjEAAAAACmFlczI1Ni1jdHIAAAAGYmNyeXB0AAAAGAAAABCZ";

    fn armoured(label: &str, body: &str) -> String {
        format!("-----BEGIN {label}-----\n{body}\n-----END {label}-----\n")
    }

    #[test]
    fn f55_a_passphrase_is_detected_in_every_key_format() {
        assert_eq!(kind(&armoured("OPENSSH PRIVATE KEY", PLAIN)), Kind::Plain);
        assert_eq!(kind(&armoured("OPENSSH PRIVATE KEY", LOCKED)), Kind::Encrypted);
        assert_eq!(kind(&armoured("RSA PRIVATE KEY", "MII")), Kind::Plain);
        assert_eq!(kind(&armoured("RSA PRIVATE KEY", "Proc-Type: 4,ENCRYPTED\nDEK-Info: x\n\nMII")), Kind::Encrypted);
        assert_eq!(kind(&armoured("ENCRYPTED PRIVATE KEY", "MII")), Kind::Encrypted);
        assert_eq!(kind(&armoured("PRIVATE KEY", "MII")), Kind::Plain);
    }

    #[test]
    fn f55_other_texts_are_not_private_keys() {
        for text in ["", "ssh-ed25519 AAAA me", "-----BEGIN OPENSSH PRIVATE KEY-----", "PuTTY-User-Key-File-3: x"] {
            assert_eq!(kind(text), Kind::NoKey, "{text}");
        }
        assert_eq!(kind(&armoured("PUBLIC KEY", "MII")), Kind::NoKey);
        assert_eq!(kind(&armoured("OPENSSH PRIVATE KEY", "AAAA")), Kind::NoKey);
    }
}
