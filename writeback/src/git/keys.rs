//! Writes the credentials of a repository to private files for the duration of one call (folders.md F55).

use std::{
    ffi::OsString,
    fs::{self, DirBuilder, OpenOptions},
    io::{self, Write},
    net::IpAddr,
    os::unix::fs::{DirBuilderExt, OpenOptionsExt},
    path::{Path, PathBuf},
};

use super::{
    GitError,
    environment::{CONFIGURATION, protocol},
    user::{self, SubstituteUser},
};
use crate::{
    change::Remote,
    spec::{redact::percent_encoded, url::Transport},
};

/// A private directory with the configuration of git and the credentials of one repository. It is deleted when this
/// value is dropped.
#[derive(Debug)]
pub(crate) struct Keys {
    dir: PathBuf,
    ssh: Option<OsString>,
}

impl Keys {
    /// Creates `dir`, replacing an existing one, and writes the files to it. `addresses` are the addresses of the
    /// server; if empty, git resolves the name itself.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub(super) fn write(dir: PathBuf, remote: Option<&Remote>, addresses: &[IpAddr]) -> Result<Self, GitError> {
        let mut keys = Self { dir, ssh: None };
        keys.fill(remote, addresses).map_err(|error| GitError::io(&error))?;
        Ok(keys)
    }

    fn fill(&mut self, remote: Option<&Remote>, addresses: &[IpAddr]) -> io::Result<()> {
        match fs::remove_dir_all(&self.dir) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => {}
        }
        DirBuilder::new().mode(0o700).create(&self.dir)?;

        let mut config = CONFIGURATION.to_owned();
        if let Some(remote) = remote {
            let transport = remote.url.transport;
            config.extend([format!("[protocol \"{}\"]\n\tallow = always\n", protocol(transport))]);
            match transport {
                Transport::Https => self.https(remote, addresses, &mut config)?,
                Transport::Ssh => self.ssh(remote)?,
                Transport::Local => {}
            }
        }
        self.file("config", &config)
    }

    fn https(&self, remote: &Remote, addresses: &[IpAddr], config: &mut String) -> io::Result<()> {
        if !addresses.is_empty() {
            let addresses: Vec<String> = addresses.iter().map(IpAddr::to_string).collect();
            let server = remote.url.server();
            let port = remote.url.port();
            config.extend([format!("[http]\n\tcurloptResolve = {server}:{port}:{}\n", addresses.join(","))]);
        }

        let credentials = &remote.credentials;
        let origin = format!("https://{}", remote.url.host);
        if let Some((user, password)) = &credentials.basic {
            let line = format!("https://{}:{}@{}\n", percent_encoded(user), percent_encoded(password), remote.url.host);
            self.file("credentials", &line)?;
            // Git runs the helper with a shell.
            let path = self.dir.join("credentials").display().to_string().replace('\'', r"'\''");
            let helper = format!("store --file='{path}'");
            config.extend([format!("[credential \"{origin}\"]\n\thelper = \"{}\"\n", quoted(&helper))]);
        }

        if let Some(token) = &credentials.bearer {
            // The token is sent only to this server, and redirects are not followed.
            config.extend([format!(
                "[http \"{origin}/\"]\n\textraHeader = \"Authorization: Bearer {}\"\n",
                quoted(token)
            )]);
        }

        if let Some(ca) = &credentials.ca {
            self.file("ca.crt", ca)?;
            let path = self.dir.join("ca.crt").display().to_string();
            config.extend([format!("[http]\n\tsslCAInfo = \"{}\"\n", quoted(&path))]);
        }
        Ok(())
    }

    fn ssh(&mut self, remote: &Remote) -> io::Result<()> {
        let Some(identity) = &remote.credentials.ssh else { return Ok(()) };
        self.file("identity", &identity.key)?;
        self.file("known_hosts", &identity.known_hosts)?;

        let shell_word = |path: PathBuf| format!("'{}'", path.display().to_string().replace('\'', r"'\''"));
        let [identity, known_hosts] = ["identity", "known_hosts"].map(|name| shell_word(self.dir.join(name)));
        let variables = self.user()?.into_iter().map(|(name, path)| format!("{name}={}", shell_word(path)));
        let ssh = variables.chain(["ssh".to_owned()]).collect::<Vec<_>>().join(" ");
        self.ssh = Some(
            format!(
                "{ssh} -F /dev/null -i {identity} -o UserKnownHostsFile={known_hosts} -o GlobalKnownHostsFile=/dev/null \
                 -o StrictHostKeyChecking=yes -o IdentitiesOnly=yes -o IdentityAgent=none -o BatchMode=yes \
                 -o PasswordAuthentication=no -o KbdInteractiveAuthentication=no -o ForwardAgent=no -o UpdateHostKeys=no \
                 -o PermitLocalCommand=no -o ControlPath=none -o ConnectTimeout=15 -o ServerAliveInterval=10 \
                 -o ServerAliveCountMax=3"
            )
            .into(),
        );
        Ok(())
    }

    /// The variables that give the programs of OpenSSH a user, if this process has none.
    pub(super) fn user(&self) -> io::Result<Vec<(&'static str, PathBuf)>> {
        let Some(SubstituteUser { library, passwd, group }) = user::substitute() else { return Ok(Vec::new()) };
        self.file("passwd", &passwd)?;
        self.file("group", &group)?;
        Ok(vec![
            ("LD_PRELOAD", library.into()),
            ("NSS_WRAPPER_PASSWD", self.dir.join("passwd")),
            ("NSS_WRAPPER_GROUP", self.dir.join("group")),
        ])
    }

    pub(super) fn file(&self, name: &str, text: &str) -> io::Result<()> {
        let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(self.dir.join(name))?;
        file.write_all(text.as_bytes())
    }

    /// The directory.
    pub(super) fn dir(&self) -> &Path {
        &self.dir
    }

    /// The `ssh` command, if the repository has an SSH address.
    pub(super) fn ssh_command(&self) -> Option<&OsString> {
        self.ssh.as_ref()
    }
}

impl Drop for Keys {
    fn drop(&mut self) {
        // If this fails, the next call replaces the directory.
        let _ = fs::remove_dir_all(&self.dir);
    }
}

/// Escapes a text for a quoted value in the configuration of git.
fn quoted(text: &str) -> String {
    text.replace('\\', "\\\\").replace('"', "\\\"")
}
