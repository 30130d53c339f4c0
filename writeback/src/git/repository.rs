//! The local copy of a repository: a bare clone that can be deleted at any time without losing anything.

use std::{
    ffi::OsString,
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    process::Stdio,
    sync::Arc,
    time::Duration,
};

use nsclass_manifests::path::FolderPath;
use tokio::time::timeout;

use super::{
    GitError, GitSource, Listing,
    address::look_up,
    call::{Call, Ended, Group, missing},
    environment::variables,
    keys::Keys,
    user,
};
use crate::{
    change::Remote,
    spec::{
        failure::{Failure, OF_OTHER_HASH},
        redact::redact,
    },
};

/// The maximum size of a file listing in bytes, which is enough for half a million long paths.
const MAX_LISTING: u64 = 128 << 20;

/// The limits for git.
#[derive(Clone, Copy, Debug)]
pub struct Budget {
    /// The maximum size of the local copy, in bytes.
    pub repository: u64,
    /// The deadline for a transfer.
    pub transfer: Duration,
    /// The deadline for a command that does not use the network.
    pub local: Duration,
}

impl Default for Budget {
    fn default() -> Self {
        Self { repository: 1 << 30, transfer: Duration::from_mins(2), local: Duration::from_mins(1) }
    }
}

/// The local copy of one branch.
#[derive(Debug)]
pub struct Repository {
    pub(super) program: PathBuf,
    /// Contains `repository.git` and, during calls, `keys`.
    dir: PathBuf,
    pub(super) budget: Budget,
    /// Held while this value exists, so that two processes never use the same copy.
    lock: File,
}

impl Drop for Repository {
    /// Closing the file is not enough: a program that is being started elsewhere in this process has a copy of the
    /// descriptor for a moment, and the next owner would have to fetch everything into a second copy.
    fn drop(&mut self) {
        // If this fails, the lock ends with the process.
        let _ = self.lock.unlock();
    }
}

impl Repository {
    /// Opens or creates the copy `name` in the directory `parent`. If another process uses it, a second copy is
    /// created.
    ///
    /// # Errors
    /// If the directory cannot be created.
    pub fn open(program: PathBuf, parent: &Path, name: &str, budget: Budget) -> Result<Self, GitError> {
        let open = || -> io::Result<(PathBuf, File)> {
            for turn in 0_u32.. {
                let dir = parent.join(format!("{name}-{turn}"));
                fs::create_dir_all(&dir)?;
                let lock = File::create(dir.join("lock"))?;
                match lock.try_lock() {
                    Ok(()) => return Ok((dir, lock)),
                    Err(fs::TryLockError::WouldBlock) => {}
                    Err(fs::TryLockError::Error(error)) => return Err(error),
                }
            }
            Err(io::Error::other("every copy is in use"))
        };
        let (dir, lock) = open().map_err(|error| {
            let error = GitError::io(&error);
            GitError { detail: format!("{}: {}", parent.display(), error.detail), ..error }
        })?;
        Ok(Self { program, dir, budget, lock })
    }

    /// The Git directory.
    pub(super) fn git_dir(&self) -> PathBuf {
        self.dir.join("repository.git")
    }

    /// The private files for one call.
    pub(super) fn keys(&self, remote: Option<&Remote>, addresses: &[std::net::IpAddr]) -> Result<Keys, GitError> {
        Keys::write(self.dir.join("keys"), remote, addresses)
    }

    /// Creates the copy if it does not exist, and removes temporary files of killed git processes.
    ///
    /// # Errors
    /// If the copy cannot be created or cleaned up.
    pub async fn prepare(&self) -> Result<(), GitError> {
        let git_dir = self.git_dir();
        if !git_dir.join("HEAD").exists() {
            self.delete()?;
            let args = ["init", "--quiet", "--bare", "--template=", "--initial-branch=main"].map(OsString::from);
            return self.run(None, args.into(), Vec::new(), self.budget.local).await.map(drop);
        }
        remove_temporary_files(&git_dir).map_err(|error| GitError::io(&error))
    }

    /// Deletes the copy.
    ///
    /// # Errors
    /// If it cannot be deleted.
    pub(crate) fn delete(&self) -> Result<(), GitError> {
        match fs::remove_dir_all(self.git_dir()) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(GitError::io(&error)),
            _ => Ok(()),
        }
    }

    /// The size of the copy on disk, in bytes.
    pub(crate) fn size(&self) -> u64 {
        size(&self.git_dir())
    }

    /// Lists the files of a commit in `folder`.
    ///
    /// # Errors
    /// If the commit cannot be read.
    pub(crate) async fn list(&self, commit: &str, folder: &FolderPath) -> Result<Listing, GitError> {
        let mut args: Vec<OsString> = ["ls-tree", "-r", "-z", "--full-tree", commit].map(OsString::from).into();
        if !folder.is_root() {
            args.extend(["--".into(), folder.as_str().into()]);
        }
        let ended = self.run(None, args, Vec::new(), self.budget.local).await?;
        Ok(Listing::read(&ended.stdout, folder))
    }

    /// Reads files from the object store with `read`, for example to scan a folder.
    ///
    /// # Errors
    /// If git fails or takes too long. Problems in the folder are findings, not errors.
    pub(crate) async fn read<T: Send + 'static>(
        &self,
        listing: Arc<Listing>,
        read: impl FnOnce(&GitSource) -> T + Send + 'static,
    ) -> Result<T, GitError> {
        use std::os::unix::process::CommandExt;
        let keys = self.keys(None, &[])?;
        let mut command = std::process::Command::new(&self.program);
        command.args(["cat-file", "--batch"]);
        command.env_clear().envs(variables(keys.dir(), &self.git_dir())).process_group(0).current_dir("/");
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        let child = command.spawn().map_err(|error| missing(&self.program, &error))?;
        let group = Group::of_id(child.id());
        let source = GitSource::new(listing, child).map_err(|error| GitError::io(&error))?;
        let mut reading = tokio::task::spawn_blocking(move || {
            let result = read(&source);
            source.finish().map(|()| result)
        });
        let read = timeout(self.budget.local, &mut reading).await;
        // After a timeout this ends git, and with it the thread that reads from it.
        group.kill();
        let Ok(read) = read else {
            drop(reading.await);
            return Err(GitError::new(Failure::TimedOut, "git cat-file was stopped"));
        };
        let read = read.map_err(|error| GitError::new(Failure::GitFailed, error.to_string()))?;
        read.map_err(|error| GitError::new(Failure::CopyBroken, redact(&error, [])))
    }

    /// Runs git, and returns an error if its exit code is not 0.
    pub(super) async fn run(
        &self,
        remote: Option<&Remote>,
        args: Vec<OsString>,
        input: Vec<u8>,
        deadline: Duration,
    ) -> Result<Ended, GitError> {
        let ended = self.try_run(remote, args, input, deadline).await?;
        if ended.success { Ok(ended) } else { Err(failed(&ended, remote)) }
    }

    /// Runs git, and returns its output whatever the exit code is.
    pub(super) async fn try_run(
        &self,
        remote: Option<&Remote>,
        args: Vec<OsString>,
        input: Vec<u8>,
        deadline: Duration,
    ) -> Result<Ended, GitError> {
        let addresses = match remote {
            Some(remote) => look_up(&remote.url).await?,
            None => Vec::new(),
        };
        let keys = self.keys(remote, &addresses)?;
        let mut variables = variables(keys.dir(), &self.git_dir());
        variables.extend(keys.ssh_command().map(|ssh| ("GIT_SSH_COMMAND".into(), ssh.clone())));
        let call = Call { program: &self.program, args, variables, input, deadline, max_output: MAX_LISTING };
        let watched = async {
            loop {
                tokio::time::sleep(Duration::from_millis(250)).await;
                let dir = self.git_dir();
                let used = tokio::task::spawn_blocking(move || size(&dir)).await.unwrap_or_default();
                if used > self.budget.repository {
                    return GitError::new(Failure::TooLarge, format!("the copy has reached {} MB", used >> 20));
                }
            }
        };
        tokio::select! {
            ended = call.run() => ended,
            // Dropping the call kills its process group.
            error = watched => Err(error),
        }
    }
}

/// The error for a failed git command. After a request to a server, the output of git contains the answer of that
/// server. It is only logged and not part of the error: users who may choose the server must not see in a status how it
/// answers the operator.
pub(super) fn failed(ended: &Ended, remote: Option<&Remote>) -> GitError {
    if ended.stderr.starts_with(user::MISSING) {
        return GitError::new(Failure::ProgramMissing, user::REMEDY);
    }
    let failure = if ended.code == Some(127) { Failure::ProgramMissing } else { Failure::of(&ended.stderr) };
    let Some(remote) = remote else { return GitError::new(failure, redact(&ended.stderr, [])) };
    let output = redact(&ended.stderr, remote.credentials.secrets());
    tracing::info!(url = remote.url.as_str(), output, "git failed");
    let status = http_status(&output).map(|status| format!("HTTP status {status}"));
    let of_hash = OF_OTHER_HASH.into_iter().find(|phrase| output.contains(phrase)).map(str::to_owned);
    GitError::new(failure, status.or(of_hash).unwrap_or_default())
}

/// The HTTP status in an error message of curl. This is the only part of a server's answer that users may see.
fn http_status(output: &str) -> Option<u16> {
    let (_, status) = output.rsplit_once("The requested URL returned error: ")?;
    status.get(..3)?.parse().ok()
}

/// Removes the lock files and incomplete packs of killed git processes. The caller must hold the lock of the copy.
fn remove_temporary_files(dir: &Path) -> io::Result<()> {
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        let path = entry.path();
        let name = entry.file_name();
        let name = name.to_string_lossy();
        if entry.file_type()?.is_dir() {
            remove_temporary_files(&path)?;
        } else if name.ends_with(".lock") || name.starts_with("tmp_") || name.starts_with(".tmp-") {
            fs::remove_file(&path)?;
        }
    }
    Ok(())
}

/// The total size of all files in a directory, in bytes. Files that disappear meanwhile are not counted.
fn size(dir: &Path) -> u64 {
    let Ok(entries) = fs::read_dir(dir) else { return 0 };
    let sizes = entries.flatten().map(|entry| match entry.metadata() {
        Ok(metadata) if metadata.is_dir() => size(&entry.path()),
        Ok(metadata) => metadata.len(),
        Err(_) => 0,
    });
    sizes.sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn f55_a_token_that_a_server_quotes_is_not_logged() {
        use crate::spec::{
            credentials::Credentials,
            person::Person,
            url::{RepositoryUrl, Transport},
        };

        let secret = [("token".to_owned(), b"t0k3n-s3cr3t".to_vec())].into();
        let remote = Remote {
            url: RepositoryUrl::parse("https://example.com/apps.git", false).unwrap(),
            credentials: Credentials::read(Transport::Https, Some(&secret)).unwrap(),
            creates_branches: false,
            window: Duration::ZERO,
            committer: Person::new("Namespace Class", "nsclass@localhost"),
            message: None,
        };
        let ended =
            Ended { success: false, code: Some(128), stdout: Vec::new(), stderr: "t0k3n-s3cr3t has expired".into() };

        let file = tempfile::NamedTempFile::new().unwrap();
        let logger = tracing_subscriber::fmt().with_writer(file.reopen().unwrap()).finish();
        tracing::subscriber::with_default(logger, || failed(&ended, Some(&remote)));

        let log = fs::read_to_string(&file).unwrap();
        assert!(log.contains("*** has expired"), "{log}");
    }
}
