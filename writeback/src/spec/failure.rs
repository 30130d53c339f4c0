//! Translates the error messages of git into reasons and instructions for users (folders.md F55, F56).

use nsclass_shared::reason::vocabulary;

vocabulary! {
    /// Why a repository could not be read or written. Used as the reason of conditions and as the label of a metric.
    Failure {
        /// The server rejected the credentials, or requires some.
        AuthenticationFailed,
        /// The server accepted the credentials, but they do not have the necessary permissions.
        PermissionDenied,
        /// The server's host key is not in known_hosts.
        HostKeyMismatch,
        /// The server's certificate is not trusted.
        CertificateNotTrusted,
        /// The repository does not exist, or the credentials do not give access to it.
        RepositoryNotFound,
        /// The server redirects to another address. Redirects are not followed.
        Redirected,
        /// The server's name resolves to a loopback, link-local or cloud metadata address.
        LocalNotAllowed,
        /// The server cannot be reached, or the connection was interrupted.
        ServerUnreachable,
        /// The server did not respond in time.
        TimedOut,
        /// The repository is larger than writeback.repositoryMegabytes allows.
        TooLarge,
        /// The disk is full.
        DiskFull,
        /// The local copy of the repository is damaged.
        CopyBroken,
        /// The server rejected the push, for example because of a hook, a protected branch or a quota.
        PushRefused,
        /// The program git, or ssh for SSH addresses, is not installed in the image.
        ProgramMissing,
        /// Git failed for another reason.
        GitFailed,
    }
}

/// What git says about a repository with SHA-256 names, when it fetches and when it pushes.
pub(crate) const OF_OTHER_HASH: [&str; 2] =
    ["mismatched algorithms", "does not support this repository's hash algorithm"];
/// What Gitea, GitHub, GitLab and others say about a commit without a signature that they trust.
const OF_SIGNATURES: [&str; 5] =
    ["unverified commit", "verified signature", "must be signed", "not signed", "unsigned commit"];
/// What GitHub, GitLab, Bitbucket and Gitea say about a push with a key or token that may only read.
const OF_READ_ONLY: [&str; 6] = [
    "marked as read only",
    "denied to deploy key",
    "write access to repository not granted",
    "does not have write access",
    "key is read-only",
    "not authorized to write",
];

/// Parts of git's error messages in lower case. The first match counts.
const PHRASES: &[(&str, Failure)] = &[
    ("no space left on device", Failure::DiskFull),
    (OF_OTHER_HASH[0], Failure::GitFailed),
    (OF_OTHER_HASH[1], Failure::GitFailed),
    ("disk quota exceeded", Failure::DiskFull),
    ("host key verification failed", Failure::HostKeyMismatch),
    ("remote host identification has changed", Failure::HostKeyMismatch),
    ("host key is known for", Failure::HostKeyMismatch),
    ("ssl certificate problem", Failure::CertificateNotTrusted),
    ("certificate verification failed", Failure::CertificateNotTrusted),
    ("certificate verify failed", Failure::CertificateNotTrusted),
    ("error setting certificate", Failure::CertificateNotTrusted),
    ("authentication failed", Failure::AuthenticationFailed),
    ("could not read username", Failure::AuthenticationFailed),
    ("could not read password", Failure::AuthenticationFailed),
    ("returned error: 401", Failure::AuthenticationFailed),
    ("permission denied (publickey", Failure::AuthenticationFailed),
    ("no supported authentication methods", Failure::AuthenticationFailed),
    ("returned error: 403", Failure::PermissionDenied),
    ("access denied", Failure::PermissionDenied),
    ("returned error: 30", Failure::Redirected),
    ("unable to update url base from redirection", Failure::Redirected),
    ("returned error: 404", Failure::RepositoryNotFound),
    ("repository not found", Failure::RepositoryNotFound),
    ("does not appear to be a git repository", Failure::RepositoryNotFound),
    ("' not found", Failure::RepositoryNotFound),
    ("no such file or directory", Failure::RepositoryNotFound),
    ("could not resolve host", Failure::ServerUnreachable),
    ("could not connect", Failure::ServerUnreachable),
    ("failed to connect", Failure::ServerUnreachable),
    ("couldn't connect", Failure::ServerUnreachable),
    ("connection refused", Failure::ServerUnreachable),
    ("connection reset", Failure::ServerUnreachable),
    ("connection timed out", Failure::ServerUnreachable),
    ("connection closed", Failure::ServerUnreachable),
    ("operation too slow", Failure::TimedOut),
    ("timeout, server", Failure::TimedOut),
    ("returned error: 5", Failure::ServerUnreachable),
    ("empty reply from server", Failure::ServerUnreachable),
    ("the remote end hung up", Failure::ServerUnreachable),
    ("unexpected disconnect", Failure::ServerUnreachable),
    ("early eof", Failure::ServerUnreachable),
    ("rpc failed", Failure::ServerUnreachable),
    ("gnutls_handshake", Failure::ServerUnreachable),
    ("unable to access", Failure::ServerUnreachable),
    ("bad object", Failure::CopyBroken),
    ("not a tree object", Failure::CopyBroken),
    ("not a valid object name", Failure::CopyBroken),
    ("could not parse object", Failure::CopyBroken),
    ("not a valid commit", Failure::CopyBroken),
    ("object file", Failure::CopyBroken),
    ("loose object", Failure::CopyBroken),
    ("missing blob", Failure::CopyBroken),
    ("missing tree", Failure::CopyBroken),
    ("unable to read tree", Failure::CopyBroken),
    ("packfile", Failure::CopyBroken),
    ("shallow file has changed", Failure::CopyBroken),
    ("not a git repository", Failure::CopyBroken),
    (".lock': file exists", Failure::CopyBroken),
    ("permission denied", Failure::PermissionDenied),
];

impl Failure {
    /// The failure that an error message of git stands for.
    pub fn of(message: &str) -> Self {
        let message = message.to_lowercase();
        if OF_READ_ONLY.iter().any(|phrase| message.contains(phrase)) {
            return Self::PermissionDenied;
        }
        PHRASES.iter().find(|(phrase, _)| message.contains(phrase)).map_or(Self::GitFailed, |(_, failure)| *failure)
    }

    /// [`Self::sentence`], or a more exact one for this message of git.
    pub(crate) fn sentence_for(self, message: &str) -> &'static str {
        let says = |phrases: &[&str]| phrases.iter().any(|phrase| message.to_lowercase().contains(phrase));
        match self {
            Self::PushRefused if says(&OF_SIGNATURES) => {
                "the server requires a signature that it trusts; add signing.key to the Secret, register its public key for an account, \
                 and set spec.commit.email to the address of that account"
            }
            Self::PermissionDenied | Self::PushRefused if says(&OF_READ_ONLY) => {
                "the key or token may only read; give it write access to the repository on the server"
            }
            Self::GitFailed if says(&OF_OTHER_HASH) => {
                "the repository has SHA-256 names, which the operator does not support; use a repository with SHA-1 names"
            }
            _ => self.sentence(),
        }
    }

    /// A message that says what is wrong and how to fix it.
    pub fn sentence(self) -> &'static str {
        match self {
            Self::AuthenticationFailed => "the server rejected the credentials; update them in the Secret",
            Self::PermissionDenied => {
                "the credentials do not have the necessary permissions; grant them on the server, or use other credentials"
            }
            Self::HostKeyMismatch => {
                "the server's host key is not in known_hosts; find out why, then update known_hosts in the Secret"
            }
            Self::CertificateNotTrusted => {
                "the server's certificate is not trusted; add the CA certificate to the Secret as ca.crt"
            }
            Self::RepositoryNotFound => {
                "the repository does not exist, or the credentials do not give access to it; correct the credentials, or create the GitProvider again with the right spec.url"
            }
            Self::Redirected => {
                "the server redirects to another address, and redirects are not followed to protect the credentials; create the GitProvider again with the new address, which often only adds .git at the end"
            }
            Self::LocalNotAllowed => {
                "the server's name resolves to a loopback, link-local or cloud metadata address; create the GitProvider again with another spec.url, or set \
                 writeback.allowLocal in the operator's configuration"
            }
            Self::ServerUnreachable => {
                "the server cannot be reached, or the connection was interrupted; the operator retries"
            }
            Self::TimedOut => "the server did not respond in time; the operator retries",
            Self::TooLarge => {
                "the repository is larger than writeback.repositoryMegabytes allows; use a smaller repository, or increase the limit"
            }
            Self::DiskFull => "the disk is full; increase the size of the volume for writeback.directory",
            Self::CopyBroken => "the local copy of the repository is damaged; the operator fetches it again",
            Self::PushRefused => {
                "the server rejected the push; allow this user to push to the branch, or create the GitTarget again with another branch and this one as its baseBranch"
            }
            Self::ProgramMissing => {
                "the program git, or ssh for SSH addresses, is not installed in the image; use an image that has it"
            }
            Self::GitFailed => "git failed; see the log of write-back for the reason",
        }
    }

    /// The conditions that can have this reason, in the format of
    /// [`WritebackReason::conditions`](crate::spec::WritebackReason::conditions).
    pub fn conditions(self) -> &'static str {
        match self {
            Self::PushRefused => "target: Ready",
            _ => "provider, target: Ready",
        }
    }

    /// The part of [`Self::sentence`] that says what to do.
    pub fn remedy(self) -> &'static str {
        self.sentence().rsplit("; ").next().unwrap_or_default()
    }
}

/// The server's answer to a push, from the output of `git push --porcelain`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum PushAnswer {
    /// The server accepted the push.
    Accepted,
    /// The branch has new commits. Fetch them and try again.
    Moved,
    /// The server rejected the push with this message.
    Refused(String),
    /// There is no answer about the branch. The push may or may not have been accepted.
    Unknown,
}

impl PushAnswer {
    /// Parses the line about the pushed branch.
    pub fn of(porcelain: &str) -> Self {
        for line in porcelain.lines() {
            let mut parts = line.split('\t');
            let (Some(flag), Some(_refs), Some(summary)) = (parts.next(), parts.next(), parts.next()) else { continue };
            return match flag {
                "!" => Self::of_rejection(summary),
                " " | "*" | "=" | "+" => Self::Accepted,
                _ => Self::Unknown,
            };
        }
        Self::Unknown
    }

    /// Interprets the summary of a push that git has flagged as rejected or failed.
    fn of_rejection(summary: &str) -> Self {
        let lowercase_summary = summary.to_lowercase();
        let moved_phrases = [
            "stale info",
            "fetch first",
            "non-fast-forward",
            "cannot lock ref",
            "failed to update ref",
            "incorrect old value",
            "reference already exists",
            "needs force",
            "remote ref updated since checkout",
        ];

        if moved_phrases.iter().any(|phrase| lowercase_summary.contains(phrase)) {
            Self::Moved
        } else if lowercase_summary.contains("[remote failure]") || lowercase_summary.contains("did not report status")
        {
            Self::Unknown
        } else {
            Self::Refused(summary.to_owned())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn f55_error_messages_of_git_are_translated_into_reasons() {
        for (message, failure) in [
            ("fatal: Authentication failed for 'https://h/a.git/'", Failure::AuthenticationFailed),
            (
                "fatal: could not read Username for 'https://h': terminal prompts disabled",
                Failure::AuthenticationFailed,
            ),
            (
                "git@h: Permission denied (publickey).\nfatal: Could not read from remote repository.",
                Failure::AuthenticationFailed,
            ),
            (
                "fatal: unable to access 'https://h/a.git/': The requested URL returned error: 403",
                Failure::PermissionDenied,
            ),
            ("fatal: unable to access 'https://h/a.git/': The requested URL returned error: 301", Failure::Redirected),
            ("Host key verification failed.\nfatal: Could not read from remote repository.", Failure::HostKeyMismatch),
            ("fatal: repository 'https://h/a.git/' not found", Failure::RepositoryNotFound),
            ("fatal: unable to access 'https://h/': Could not resolve host: h", Failure::ServerUnreachable),
            (
                "fatal: unable to access 'https://h/': SSL certificate problem: unable to get local issuer certificate",
                Failure::CertificateNotTrusted,
            ),
            ("fatal: write error: No space left on device", Failure::DiskFull),
            ("error: RPC failed; curl 28 Operation too slow.", Failure::TimedOut),
            ("something new", Failure::GitFailed),
        ] {
            assert_eq!(Failure::of(message), failure, "{message}");
        }
    }

    #[test]
    fn f55_a_key_that_may_only_read_asks_for_write_access() {
        for message in [
            "ERROR: The key you are authenticating with has been marked as read only.",
            "remote: This deploy key does not have write access to this project.\nfatal: the remote end hung up",
        ] {
            assert!(Failure::of(message).sentence_for(message).contains("give it write access"), "{message}");
        }
    }

    #[test]
    fn f69_only_a_refusal_about_signatures_asks_for_a_key() {
        for (message, asks) in [
            ("remote: Gitea: branch live is protected from unverified commit 1234", true),
            ("remote: - Commits must have verified signatures.", true),
            ("remote: GitLab: Commit must be signed with a GPG key", true),
            ("remote: branch redesigned needs a Signed-off-by line", false),
        ] {
            assert_eq!(Failure::PushRefused.sentence_for(message).contains("signing.key"), asks, "{message}");
        }
    }

    #[test]
    fn f51_a_push_is_accepted_moved_refused_or_unknown() {
        let answer = |line: &str| PushAnswer::of(&format!("To https://h/a.git\n{line}\nDone\n"));
        assert_eq!(answer(" \tabc:refs/heads/main\t1..2"), PushAnswer::Accepted);
        assert_eq!(answer("*\tabc:refs/heads/main\t[new branch]"), PushAnswer::Accepted);
        assert_eq!(answer("=\tabc:refs/heads/main\t[up to date]"), PushAnswer::Accepted);
        assert_eq!(answer("!\tabc:refs/heads/main\t[rejected] (stale info)"), PushAnswer::Moved);
        assert_eq!(
            answer(
                "!\tabc:refs/heads/main\t[remote rejected] (cannot lock ref 'refs/heads/main': is at 1 but expected 2)"
            ),
            PushAnswer::Moved
        );
        assert_eq!(
            answer("!\tabc:refs/heads/main\t[remote rejected] (pre-receive hook declined)"),
            PushAnswer::Refused("[remote rejected] (pre-receive hook declined)".into())
        );
        assert_eq!(
            answer("!\tabc:refs/heads/main\t[remote failure] (remote failed to report status)"),
            PushAnswer::Unknown
        );
        assert_eq!(
            answer("!\tabc:refs/heads/main\t[remote rejected] (incorrect old value provided)"),
            PushAnswer::Moved
        );
        assert_eq!(answer(""), PushAnswer::Unknown);
    }
}
