//! Parses the address of a repository (folders.md F55).

use std::net::{IpAddr, Ipv6Addr};

use super::{
    address::{is_local, is_unusual_ipv4},
    fault::{Fault, Reason},
};

/// The field name in messages.
const FIELD: &str = "spec.url";

/// A valid repository address. It never contains a secret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RepositoryUrl {
    /// The protocol.
    pub(crate) transport: Transport,
    /// The server in lower case, with the port if the address has one. Empty for a local repository.
    pub(crate) host: String,
    /// The normalized path on the server: percent-decoded, without empty components and `.`, so that each repository
    /// has exactly one path.
    pub(crate) path: String,
    text: String,
    allow_local: bool,
}

/// The protocol of a repository address.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Transport {
    /// HTTPS.
    Https,
    /// SSH, written as a URL or as `USER@HOST:PATH`.
    Ssh,
    /// A directory in the operator's own file system.
    Local,
}

impl RepositoryUrl {
    /// Parses an address. `allow_local` is the setting `writeback.allowLocal`.
    ///
    /// # Errors
    /// The first fault.
    pub fn parse(text: &str, allow_local: bool) -> Result<Self, Fault> {
        if text.chars().any(|c| c.is_whitespace() || c.is_control()) {
            return Err(invalid("contains a space or a control character"));
        }
        if text.contains(['?', '#']) {
            return Err(invalid("has a query or a fragment, which is not allowed"));
        }

        let (transport, authority, path) = split_address(text, allow_local)?;
        if transport != Transport::Local && !is_host(authority) {
            return Err(invalid("has no valid server name"));
        }
        let path = normal(path);
        if path.is_empty() || path.split('/').any(|part| part == ".." || part.starts_with('-')) {
            return Err(invalid("has no valid repository path"));
        }

        let url = Self { transport, host: authority.to_ascii_lowercase(), path, text: text.to_owned(), allow_local };
        match url.server().parse() {
            Ok(address) if !url.may_lead_to(address) => Err(Fault::new(
                Reason::LocalNotAllowed,
                FIELD,
                "is a loopback, link-local or cloud metadata address, which the operator's configuration does not allow",
                "use another server, or ask an admin to set writeback.allowLocal",
            )),
            _ => Ok(url),
        }
    }

    /// The address as written in the spec, for git.
    pub(crate) fn as_str(&self) -> &str {
        &self.text
    }

    /// The host name or IP address of the server, without the port.
    pub(crate) fn server(&self) -> &str {
        match self.host.strip_prefix('[') {
            Some(address) => address.split(']').next().unwrap_or_default(),
            None => self.host.split(':').next().unwrap_or_default(),
        }
    }

    /// The port of the server.
    pub(crate) fn port(&self) -> u16 {
        let stated = self.host.rsplit_once(':').and_then(|(_, port)| port.parse().ok());
        stated.unwrap_or(if self.transport == Transport::Ssh { 22 } else { 443 })
    }

    /// Whether the server may have this IP address. For a host name, this is checked each time it is resolved.
    pub(crate) fn may_lead_to(&self, address: IpAddr) -> bool {
        self.allow_local || !is_local(address)
    }

    /// Identifies the repository (folders.md F53). Addresses of the same server and path are equal, whatever their
    /// protocol. Upper and lower case are equal too, because most servers ignore case.
    pub(crate) fn repository(&self) -> String {
        let path = self.path.to_lowercase();
        format!("{}/{}", self.server(), path.strip_suffix(".git").unwrap_or(&path))
    }
}

/// Normalizes a path for [`RepositoryUrl::path`].
fn normal(path: &str) -> String {
    let mut bytes = Vec::new();
    let mut rest = path.as_bytes();
    while let Some((first, after)) = rest.split_first() {
        let code = if *first == b'%' { after.get(..2) } else { None };
        let code = code.and_then(|code| std::str::from_utf8(code).ok());
        let encoded = code.and_then(|code| u8::from_str_radix(code, 16).ok());
        bytes.push(encoded.unwrap_or(*first));
        rest = if encoded.is_some() { &after[2..] } else { after };
    }

    let decoded = String::from_utf8_lossy(&bytes);
    let parts = decoded.split('/').filter(|part| !part.is_empty() && *part != ".");
    parts.collect::<Vec<_>>().join("/")
}

/// Splits an address into its protocol, its server with the port, and its path.
fn split_address(text: &str, allow_local: bool) -> Result<(Transport, &str, &str), Fault> {
    if let Some(rest) = text.strip_prefix("https://") {
        let (authority, path) = rest.split_once('/').unwrap_or((rest, ""));
        if authority.contains('@') {
            return Err(credentials());
        }
        return Ok((Transport::Https, authority, path));
    }

    if let Some(rest) = text.strip_prefix("ssh://") {
        let (authority, path) = rest.split_once('/').unwrap_or((rest, ""));
        return Ok((Transport::Ssh, without_user(authority)?, path));
    }

    if let Some(path) = text.strip_prefix("file://") {
        if !allow_local {
            return Err(Fault::new(
                Reason::LocalNotAllowed,
                FIELD,
                "is a local path, which the operator's configuration does not allow",
                "use https:// or ssh://, or ask an admin to set writeback.allowLocal",
            ));
        }
        let Some(path) = path.strip_prefix('/') else {
            return Err(invalid("has a relative path, but file:// needs an absolute path"));
        };
        return Ok((Transport::Local, "", path));
    }

    // The short form for SSH: `USER@HOST:PATH`.
    if let Some((authority, path)) = text.split_once(':')
        && !path.starts_with("//")
        && authority.contains('@')
        && !authority.contains('/')
    {
        return Ok((Transport::Ssh, without_user(authority)?, path));
    }

    Err(invalid("is not a repository address"))
}

/// Returns the server of `USER@HOST`. The user must be a plain name without a password.
fn without_user(authority: &str) -> Result<&str, Fault> {
    match authority.rsplit_once('@') {
        Some((user, _)) if user.contains(':') => Err(credentials()),
        // Git decodes the address before it extracts the server, so that a user like `a%2F` would change the server.
        Some((user, _)) if user.is_empty() || user.starts_with('-') || !user.bytes().all(is_plain) => {
            Err(invalid("has an invalid user name before the @"))
        }
        Some((_, host)) => Ok(host),
        None => Ok(authority),
    }
}

/// Whether this is a valid server, with or without a port. A program must not be able to interpret it as an option.
fn is_host(authority: &str) -> bool {
    let (host, port) = match authority.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
        Some(parts) => parts,
        None => authority.find(':').map_or((authority, ""), |at| authority.split_at(at)),
    };
    let is_port_valid = port.is_empty() || port.strip_prefix(':').is_some_and(|port| port.parse::<u16>().is_ok());
    if !is_port_valid || host.is_empty() {
        return false;
    }

    if authority.starts_with('[') {
        return host.parse::<Ipv6Addr>().is_ok();
    }
    host.bytes().all(is_plain) && !host.starts_with(['-', '.']) && !host.ends_with('.') && !is_unusual_ipv4(host)
}

fn is_plain(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'-' | b'_')
}

fn invalid(what: &str) -> Fault {
    Fault::new(Reason::UrlInvalid, FIELD, what, "use https://HOST/PATH, ssh://USER@HOST/PATH or USER@HOST:PATH")
}

/// The fault for credentials in an address. It does not repeat them, because many users can read it.
fn credentials() -> Fault {
    Fault::new(
        Reason::UrlInvalid,
        FIELD,
        "has a user or credentials before the @, which every reader of this object can see",
        "remove the part before the @. Only if it is a token or a password, replace it, and put the new one into the Secret in spec.secretRef",
    )
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn read(text: &str) -> Result<RepositoryUrl, String> {
        RepositoryUrl::parse(text, false).map_err(|fault| fault.to_string())
    }

    #[test]
    fn f55_https_ssh_and_the_short_ssh_form_are_parsed() {
        for (text, transport, host, path) in [
            ("https://git.example.com/team/apps.git", Transport::Https, "git.example.com", "team/apps.git"),
            ("https://Git.Example.com:8443/apps", Transport::Https, "git.example.com:8443", "apps"),
            ("ssh://git@example.com:2222/team/apps", Transport::Ssh, "example.com:2222", "team/apps"),
            ("ssh://git@[2001:db8::1]:22/apps", Transport::Ssh, "[2001:db8::1]:22", "apps"),
            ("git@github.com:team/apps.git", Transport::Ssh, "github.com", "team/apps.git"),
        ] {
            let url = read(text).unwrap();
            assert_eq!((url.transport, &*url.host, &*url.path, url.as_str()), (transport, host, path, text));
        }
    }

    #[test]
    fn f55_local_paths_need_a_setting_in_the_configuration() {
        insta::assert_snapshot!(read("file:///srv/git/apps").unwrap_err(), @"spec.url: is a local path, which the operator's configuration does not allow; use https:// or ssh://, or ask an admin to set writeback.allowLocal");
        let url = RepositoryUrl::parse("file:///srv/git/apps", true).unwrap();
        assert_eq!((url.transport, &*url.path), (Transport::Local, "srv/git/apps"));
        assert!(RepositoryUrl::parse("file://srv/git", true).is_err());
        assert!(RepositoryUrl::parse("/srv/git", true).is_err());
    }

    #[test]
    fn f55_local_addresses_are_refused_in_every_notation_unless_the_configuration_allows_them() {
        insta::assert_snapshot!(read("https://127.0.0.1:8080/x").unwrap_err(), @"spec.url: is a loopback, link-local or cloud metadata address, which the operator's configuration does not allow; use another server, or ask an admin to set writeback.allowLocal");
        for host in [
            "169.254.169.254",
            "0.0.0.0",
            "[::1]",
            "[::ffff:127.0.0.1]",
            "[::ffff:7f00:1]",
            "[fe80::1]",
            "[0:0:0:0:0:0:0:1]",
        ] {
            let refused = read(&format!("https://{host}/x")).unwrap_err();
            assert!(refused.contains("writeback.allowLocal"), "{host}: {refused}");
            let refused = read(&format!("ssh://git@{host}:2222/x")).unwrap_err();
            assert!(refused.contains("writeback.allowLocal"), "{host}: {refused}");
            assert!(RepositoryUrl::parse(&format!("https://{host}/x"), true).is_ok(), "{host}");
        }
        // These are always refused, also addresses that Git would decode to another server.
        for host in [
            "127.1",
            "2130706433",
            "0177.0.0.1",
            "0x7f.0.0.1",
            "127.0.0.1.",
            "localhost.",
            "x%2F@127.0.0.1",
            "127.0.0.1%2F@a",
        ] {
            assert!(RepositoryUrl::parse(&format!("ssh://{host}/x"), true).is_err(), "{host}");
        }
    }

    #[test]
    fn bad20_a_url_with_credentials_is_refused_without_repeating_them() {
        for text in [
            "https://user:hunter2@example.com/a",
            "https://hunter2@example.com/a",
            "ssh://git:hunter2@example.com/a",
            "git:hunter2@example.com:a/b",
        ] {
            let refused = read(text).unwrap_err();
            assert!(!refused.contains("hunter2") && refused.contains("spec.url"), "{refused}");
        }
    }

    #[test]
    fn bad20_an_invalid_address_is_refused_with_one_message() {
        for text in [
            "",
            "apps",
            "http://example.com/a",
            "ftp://example.com/a",
            "git://example.com/a",
            "https://",
            "https:///a",
            "https://example.com",
            "https://example.com/",
            "https://example.com/../a",
            "https://example.com/%2e%2E/a",
            "https://example.com/a/%2e%2e%2fb",
            "https://example.com/%2D/a",
            "ssh://-oProxyCommand=x/a",
            "ssh://git@-oProxyCommand=x/a",
            "ssh://-l@example.com/a",
            "git@-x:a",
            "git@example.com:",
            "https://a b/c",
            "https://example.com:port/a",
            "https://example.com/a?x=1",
            "https://example.com/a#b",
            "-u@h:p",
            "ext::sh -c x",
            "https://example.com/-x",
        ] {
            let refused = read(text).unwrap_err();
            assert!(refused.starts_with("spec.url: ") && refused.contains("; "), "{text}: {refused}");
        }
    }

    #[test]
    fn f53_different_addresses_of_one_repository_are_equal() {
        let repository = |text: &str| read(text).unwrap().repository();
        let one = repository("https://example.com/team/apps.git");
        for other in [
            "https://EXAMPLE.com/team/apps",
            "https://example.com:8443/team/apps/",
            "git@example.com:team/apps.git",
            "ssh://git@example.com/team/apps",
            "https://example.com//team/./apps.git/",
            "https://example.com/./team/apps/.",
            "https://example.com/%74eam%2Fapps.git",
            "https://example.com/Team/Apps",
            "git@example.com:/team//apps",
        ] {
            assert_eq!(repository(other), one);
        }
        assert_ne!(repository("https://example.com/team/apps2"), one);
        assert_ne!(repository("ssh://git@[2001:db8::1]/a"), repository("ssh://git@[2001:db8::2]/a"));
    }

    proptest! {
        #[test]
        fn bad20_no_valid_address_can_be_interpreted_as_an_option(text in "(https://|ssh://|file://|)[-a-zA-Z0-9@:/._ ]{0,30}") {
            if let Ok(url) = RepositoryUrl::parse(&text, true) {
                prop_assert!(!url.as_str().starts_with('-') && !url.host.starts_with('-'));
                prop_assert!(!url.path.split('/').any(|part| part == ".." || part.starts_with('-')));
            }
        }
    }
}
