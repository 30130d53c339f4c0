//! A bare repository, and reads from it.

use std::{
    collections::BTreeMap,
    ffi::OsStr,
    fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::{Context, Result, ensure};

use crate::process::ScratchDir;

/// The name of the repository in every address.
pub(super) const NAME: &str = "apps.git";

/// A bare repository with the branch `main`. Removed on drop.
#[derive(Debug)]
pub struct Origin {
    dir: ScratchDir,
}

/// A commit, from `git log`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Logged {
    /// Its hash.
    pub id: String,
    /// Author: name and address.
    pub author: String,
    /// Committer's name.
    pub committer: String,
    /// First line of the message.
    pub subject: String,
    /// The rest of it.
    pub body: String,
}

impl Origin {
    /// An empty repository.
    ///
    /// # Errors
    /// When git is missing.
    pub fn empty() -> Result<Self> {
        let dir = ScratchDir::new("nsclass-origin-")?;
        // The server may run as another user.
        fs::set_permissions(dir.path(), fs::Permissions::from_mode(0o755))?;
        let origin = Self { dir };
        let path = origin.path();
        git(
            &origin.dir,
            ["init", "--quiet", "--bare", "--initial-branch=main"]
                .map(OsStr::new)
                .into_iter()
                .chain([path.as_os_str()]),
        )?;
        origin.git(["config", "uploadpack.allowAnySHA1InWant", "true"])?;
        Ok(origin)
    }

    /// A repository with these files on `main`, committed by a user `admin`.
    ///
    /// # Errors
    /// When git fails.
    pub fn with(files: &[(&str, &str)]) -> Result<Self> {
        let origin = Self::empty()?;
        let admin = origin.person("admin")?;
        for (path, text) in files {
            admin.write(path, text)?;
        }
        admin.push("Begin")?;
        Ok(origin)
    }

    /// The repository's directory.
    pub fn path(&self) -> PathBuf {
        self.dir.path().join(NAME)
    }

    /// The directory that the servers use.
    pub(super) fn root(&self) -> &Path {
        self.dir.path()
    }

    /// The commits of `main`, the newest first.
    ///
    /// # Errors
    /// When git fails.
    pub fn log(&self) -> Result<Vec<Logged>> {
        let printed = self.git(["log", "-z", "--format=%H%x01%an <%ae>%x01%cn%x01%s%x01%b", "main"])?;
        let read = |entry: &str| {
            let mut parts = entry.split('\u{1}').map(str::to_owned);
            let mut next = || parts.next().context("a field is missing");
            Ok(Logged {
                id: next()?,
                author: next()?,
                committer: next()?,
                subject: next()?,
                body: next()?.trim().to_owned(),
            })
        };
        printed.split('\0').filter(|entry| !entry.trim().is_empty()).map(read).collect()
    }

    /// The hash of the last commit on `main`.
    ///
    /// # Errors
    /// When there is no commit.
    pub fn tip(&self) -> Result<String> {
        Ok(self.git(["rev-parse", "refs/heads/main"])?.trim().to_owned())
    }

    /// Every file of `main`.
    ///
    /// # Errors
    /// When git fails.
    pub fn files(&self) -> Result<BTreeMap<String, String>> {
        self.files_of("main")
    }

    /// Every file of a branch.
    ///
    /// # Errors
    /// When git fails.
    pub fn files_of(&self, branch: &str) -> Result<BTreeMap<String, String>> {
        let names = self.git(["ls-tree", "-r", "-z", "--name-only", branch])?;
        let names = names.split('\0').filter(|name| !name.is_empty());
        names.map(|name| Ok((name.to_owned(), self.git(["show", &format!("{branch}:{name}")])?))).collect()
    }

    /// Makes the server reject every push with this message; `None` accepts pushes again.
    ///
    /// # Errors
    /// When the hook cannot be written.
    pub fn refuse_pushes(&self, words: Option<&str>) -> Result<()> {
        match words {
            Some(words) => self.set_hook("pre-receive", &format!("echo '{words}' >&2\nexit 1")),
            None => Ok(fs::remove_file(self.path().join("hooks/pre-receive"))?),
        }
    }

    /// Makes the server wait between moving a branch and answering the push.
    ///
    /// # Errors
    /// When the hook cannot be written.
    pub fn answer_pushes_after(&self, seconds: u32) -> Result<()> {
        self.set_hook("post-receive", &format!("sleep {seconds}"))
    }

    fn set_hook(&self, name: &str, script: &str) -> Result<()> {
        let hooks = self.path().join("hooks");
        fs::create_dir_all(&hooks)?;
        fs::write(hooks.join(name), format!("#!/bin/sh\n{script}\n"))?;
        Ok(fs::set_permissions(hooks.join(name), fs::Permissions::from_mode(0o755))?)
    }

    /// Runs git in the repository and returns what it printed.
    ///
    /// # Errors
    /// When it fails; with its output.
    pub fn git<const N: usize>(&self, args: [&str; N]) -> Result<String> {
        let path = self.path();
        git(&self.dir, [OsStr::new("-C"), path.as_os_str()].into_iter().chain(args.map(OsStr::new)))
    }
}

/// Runs git without any user's configuration.
pub(super) fn git<'a>(home: &ScratchDir, args: impl IntoIterator<Item = &'a OsStr>) -> Result<String> {
    let mut command = Command::new("git");
    command.args(args).env("HOME", home.path()).env("GIT_CONFIG_NOSYSTEM", "1").env("GIT_TERMINAL_PROMPT", "0");
    command.env_remove("GIT_DIR").env_remove("GIT_CONFIG_GLOBAL").env("LC_ALL", "C");
    let output = command.output().context("git cannot be run")?;
    ensure!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}
