//! Reads the credentials from the Secret of a `GitProvider` (folders.md F55). They are never shown.

use std::{collections::BTreeMap, fmt};

use thiserror::Error;

use super::{ssh_key, url::Transport};

/// The credentials for a repository. `Debug` does not show them.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Credentials {
    /// For HTTPS basic authentication: the user name, and the password or token.
    pub basic: Option<(String, String)>,
    /// For HTTPS: the token for the `Authorization: Bearer` header.
    pub bearer: Option<String>,
    /// For HTTPS: the CA certificates to trust (PEM), instead of those of the system.
    pub ca: Option<String>,
    /// For SSH: the private key and the known hosts.
    pub ssh: Option<SshIdentity>,
}

/// An SSH key, and the host keys of the servers that it may be used for.
#[derive(Clone, PartialEq, Eq)]
pub struct SshIdentity {
    /// The private key, without a passphrase, with a final newline.
    pub(crate) key: String,
    /// The contents of `known_hosts`.
    pub(crate) known_hosts: String,
}

/// Why a Secret is invalid. The messages never contain its values.
#[derive(Error, Clone, Debug, PartialEq, Eq)]
pub enum CredentialsError {
    /// A value is not valid UTF-8.
    #[error("its key {0} is not valid UTF-8; replace the value")]
    NoText(String),
    /// A value has a control character.
    #[error("its key {0} contains a newline or another control character; write the value on one line")]
    Control(&'static str),
    /// A value is empty.
    #[error("its key {0} is empty; set a value, or remove the key")]
    Empty(String),
    /// Two authentication methods are set.
    #[error("it contains {0}, which cannot be combined; keep only one")]
    Both(&'static str),
    /// There is a user name without a password.
    #[error("it contains a username but no password or token; add one")]
    NoPassword,
    /// The SSH key is missing.
    #[error("the key identity is missing; an SSH address needs a private key without a passphrase there")]
    NoIdentity,
    /// The known hosts are missing.
    #[error(
        "the key known_hosts is missing, so the server cannot be verified; add the output of `ssh-keyscan` after you have verified it"
    )]
    NoKnownHosts,
    /// The SSH key is encrypted.
    #[error(
        "its key {0} is protected by a passphrase, which the operator cannot enter; create a separate key without a passphrase"
    )]
    Passphrase(&'static str),
    /// The SSH key is not a private key.
    #[error("its key {0} is not a private key; a private key begins with -----BEGIN … PRIVATE KEY-----")]
    NoKey(&'static str),
    /// The CA bundle has no certificate.
    #[error("its key {0} is not a PEM certificate; a certificate begins with -----BEGIN CERTIFICATE-----")]
    NoCertificate(&'static str),
    /// An SSH address without a Secret.
    #[error("an SSH address needs credentials; set spec.secretRef to a Secret with the keys identity and known_hosts")]
    NoSecret,
}

impl Credentials {
    /// Reads the credentials from the data of a Secret, or from `None` if the provider has no Secret. Keys for other
    /// transports are ignored.
    ///
    /// # Errors
    /// If a key is missing or invalid.
    pub fn read(transport: Transport, data: Option<&BTreeMap<String, Vec<u8>>>) -> Result<Self, CredentialsError> {
        let Some(data) = data else {
            return if transport == Transport::Ssh { Err(CredentialsError::NoSecret) } else { Ok(Self::default()) };
        };
        match transport {
            Transport::Https => Self::https(data),
            Transport::Ssh => Self::ssh(data),
            Transport::Local => Ok(Self::default()),
        }
    }

    fn https(data: &BTreeMap<String, Vec<u8>>) -> Result<Self, CredentialsError> {
        let username = single_line(data, "username")?;
        let password = single_line(data, "password")?;
        let token = single_line(data, "token")?;
        let bearer = single_line(data, "bearerToken")?;

        let password = match (password, token) {
            (Some(_), Some(_)) => return Err(CredentialsError::Both("password and token")),
            (password, token) => password.or(token),
        };
        if bearer.is_some() && (username.is_some() || password.is_some()) {
            return Err(CredentialsError::Both("bearerToken and username, password or token"));
        }
        let basic = match (username, password) {
            (Some(_), None) => return Err(CredentialsError::NoPassword),
            (username, Some(password)) => Some((username.unwrap_or_else(|| "git".to_owned()), password)),
            (None, None) => None,
        };

        let ca = ca_bundle(data)?;
        Ok(Self { basic, bearer, ca, ssh: None })
    }

    fn ssh(data: &BTreeMap<String, Vec<u8>>) -> Result<Self, CredentialsError> {
        let name = if data.contains_key("identity") { "identity" } else { "ssh-privatekey" };
        let key = private_key(data, name)?.ok_or(CredentialsError::NoIdentity)?;
        let known_hosts = text(data, "known_hosts")?.filter(|text| !text.trim().is_empty());
        let known_hosts = known_hosts.ok_or(CredentialsError::NoKnownHosts)?.to_owned();
        Ok(Self { ssh: Some(SshIdentity { key, known_hosts }), ..Self::default() })
    }

    /// All values that must never be shown.
    pub(crate) fn secrets(&self) -> impl Iterator<Item = &str> {
        let basic = self.basic.iter().map(|(_, password)| password.as_str());
        let key = self.ssh.iter().map(|identity| identity.key.as_str());
        basic.chain(self.bearer.as_deref()).chain(key)
    }
}

/// An SSH key without a passphrase, if the Secret has this name.
pub(crate) fn private_key(
    data: &BTreeMap<String, Vec<u8>>,
    name: &'static str,
) -> Result<Option<String>, CredentialsError> {
    let Some(key) = text(data, name)? else { return Ok(None) };
    match ssh_key::kind(key) {
        // ssh refuses a key without a final newline.
        ssh_key::Kind::Plain => Ok(Some(format!("{}\n", key.replace("\r\n", "\n").trim()))),
        ssh_key::Kind::Encrypted => Err(CredentialsError::Passphrase(name)),
        ssh_key::Kind::NoKey => Err(CredentialsError::NoKey(name)),
    }
}

/// A value that must be one line that is not empty, if the Secret has this key.
fn single_line(data: &BTreeMap<String, Vec<u8>>, key: &'static str) -> Result<Option<String>, CredentialsError> {
    let Some(text) = text(data, key)? else { return Ok(None) };
    // Editors often add a final newline.
    let text = text.trim_end_matches(['\r', '\n']).to_owned();
    if text.is_empty() {
        return Err(CredentialsError::Empty(key.to_owned()));
    }
    if text.chars().any(char::is_control) { Err(CredentialsError::Control(key)) } else { Ok(Some(text)) }
}

/// The CA certificates, if the Secret has any.
fn ca_bundle(data: &BTreeMap<String, Vec<u8>>) -> Result<Option<String>, CredentialsError> {
    for key in ["ca.crt", "caFile"] {
        if let Some(text) = text(data, key)? {
            if !text.contains("-----BEGIN CERTIFICATE-----") {
                return Err(CredentialsError::NoCertificate(key));
            }
            return Ok(Some(text.to_owned()));
        }
    }
    Ok(None)
}

fn text<'d>(data: &'d BTreeMap<String, Vec<u8>>, key: &str) -> Result<Option<&'d str>, CredentialsError> {
    let Some(bytes) = data.get(key) else { return Ok(None) };
    std::str::from_utf8(bytes).map(Some).map_err(|_| CredentialsError::NoText(key.to_owned()))
}

impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Credentials(not shown)")
    }
}

impl fmt::Debug for SshIdentity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SshIdentity(not shown)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: &str = "-----BEGIN EC PRIVATE KEY-----\nMHcCAQEE\n-----END EC PRIVATE KEY-----";

    fn data(entries: &[(&str, &str)]) -> BTreeMap<String, Vec<u8>> {
        entries.iter().map(|(key, value)| ((*key).to_owned(), value.as_bytes().to_vec())).collect()
    }

    fn read(transport: Transport, entries: &[(&str, &str)]) -> Result<Credentials, CredentialsError> {
        Credentials::read(transport, Some(&data(entries)))
    }

    #[test]
    fn f55_https_accepts_a_password_or_a_token_and_ca_certificates() {
        let https = |entries: &[(&str, &str)]| read(Transport::Https, entries).unwrap();
        assert_eq!(https(&[("username", "bot"), ("password", "p w\n")]).basic, Some(("bot".into(), "p w".into())));
        assert_eq!(https(&[("token", "t")]).basic, Some(("git".into(), "t".into())));
        assert_eq!(https(&[("bearerToken", "t")]).bearer.as_deref(), Some("t"));
        assert_eq!(https(&[]), Credentials::default());
        assert!(https(&[("ca.crt", "-----BEGIN CERTIFICATE-----\n")]).ca.is_some());
    }

    #[test]
    fn f55_ssh_requires_a_private_key_and_known_hosts() {
        let ssh = read(Transport::Ssh, &[("identity", KEY), ("known_hosts", "h ssh-ed25519 A")]).unwrap();
        assert_eq!(ssh.ssh.unwrap().key, format!("{KEY}\n"));
    }

    #[test]
    fn f55_an_error_names_the_invalid_key_and_never_shows_its_value() {
        let refused = |transport, entries: &[(&str, &str)]| read(transport, entries).unwrap_err().to_string();
        let all = [
            refused(Transport::Https, &[("username", "bot")]),
            refused(Transport::Https, &[("password", "sesame"), ("token", "sesame")]),
            refused(Transport::Https, &[("password", "sesame"), ("bearerToken", "sesame")]),
            refused(Transport::Https, &[("token", "sesame\nsesame")]),
            refused(Transport::Https, &[("ca.crt", "sesame")]),
            refused(Transport::Https, &[("token", "")]),
            refused(Transport::Ssh, &[("known_hosts", "h ssh-ed25519 A")]),
            refused(Transport::Ssh, &[("identity", KEY)]),
            refused(Transport::Ssh, &[("identity", "sesame"), ("known_hosts", "h")]),
            Credentials::read(Transport::Ssh, None).unwrap_err().to_string(),
        ];
        insta::assert_snapshot!(all.join("\n"), @r"
        it contains a username but no password or token; add one
        it contains password and token, which cannot be combined; keep only one
        it contains bearerToken and username, password or token, which cannot be combined; keep only one
        its key token contains a newline or another control character; write the value on one line
        its key ca.crt is not a PEM certificate; a certificate begins with -----BEGIN CERTIFICATE-----
        its key token is empty; set a value, or remove the key
        the key identity is missing; an SSH address needs a private key without a passphrase there
        the key known_hosts is missing, so the server cannot be verified; add the output of `ssh-keyscan` after you have verified it
        its key identity is not a private key; a private key begins with -----BEGIN … PRIVATE KEY-----
        an SSH address needs credentials; set spec.secretRef to a Secret with the keys identity and known_hosts
        ");
    }

    #[test]
    fn f55_debug_output_does_not_show_credentials() {
        let shown = format!("{:?}", read(Transport::Https, &[("username", "bot"), ("password", "sesame")]).unwrap());
        assert_eq!(shown, "Credentials(not shown)");
    }
}
