//! A user with a clone, who edits files and pushes.

use std::{ffi::OsStr, fs, path::PathBuf};

use anyhow::{Context, Result};

use super::{Origin, origin::git};
use crate::process::ScratchDir;

/// A user with a clone. The clone is removed on drop.
#[derive(Debug)]
pub struct Person {
    dir: ScratchDir,
}

impl Origin {
    /// A user with a clone of their own.
    ///
    /// # Errors
    /// When git fails.
    pub fn person(&self, name: &str) -> Result<Person> {
        Person::new(self, name)
    }
}

impl Person {
    pub(super) fn new(origin: &Origin, name: &str) -> Result<Self> {
        let person = Self { dir: ScratchDir::new("nsclass-person-")? };
        let (from, to) = (origin.path(), person.clone_dir());
        git(&person.dir, ["clone", "--quiet"].map(OsStr::new).into_iter().chain([from.as_os_str(), to.as_os_str()]))?;
        person.git(["config", "user.name", name])?;
        person.git(["config", "user.email", &format!("{name}@people.example")])?;
        Ok(person)
    }

    /// Writes a file.
    ///
    /// # Errors
    /// When the file cannot be written.
    pub fn write(&self, path: &str, text: &str) -> Result<()> {
        let path = self.clone_dir().join(path);
        fs::create_dir_all(path.parent().context("a path has a parent")?)?;
        Ok(fs::write(path, text)?)
    }

    /// Reads a file as it is in the clone.
    ///
    /// # Errors
    /// When it does not exist.
    pub fn read(&self, path: &str) -> Result<String> {
        Ok(fs::read_to_string(self.clone_dir().join(path))?)
    }

    /// Removes a file or a directory.
    ///
    /// # Errors
    /// When it does not exist.
    pub fn remove(&self, path: &str) -> Result<()> {
        self.git(["rm", "-r", "--quiet", path]).map(drop)
    }

    /// Pulls.
    ///
    /// # Errors
    /// When git fails.
    pub fn pull(&self) -> Result<()> {
        self.git(["pull", "--quiet", "--rebase"]).map(drop)
    }

    /// Commits everything and pushes it, rebased on other users' commits.
    ///
    /// # Errors
    /// When git fails.
    pub fn push(&self, message: &str) -> Result<()> {
        self.git(["add", "-A"])?;
        self.git(["commit", "--quiet", "-m", message])?;
        let mut pushed = self.git(["push", "--quiet", "origin", "HEAD:main"]);
        // Other users push too, so pull and try again.
        for _ in 0..50 {
            if pushed.is_ok() {
                break;
            }
            self.pull()?;
            pushed = self.git(["push", "--quiet", "origin", "HEAD:main"]);
        }
        pushed.map(drop)
    }

    /// Rewrites the branch: `commit`, with the content of the clone in a new commit on top.
    ///
    /// # Errors
    /// When git fails.
    pub fn rewrite(&self, commit: &str) -> Result<()> {
        self.git(["fetch", "--quiet"])?;
        self.git(["reset", "--quiet", "--hard", commit])?;
        self.git(["push", "--quiet", "--force", "origin", "HEAD:main"]).map(drop)
    }

    /// Runs git in the clone.
    ///
    /// # Errors
    /// When it fails; with its output.
    pub fn git<const N: usize>(&self, args: [&str; N]) -> Result<String> {
        let clone = self.clone_dir();
        git(&self.dir, [OsStr::new("-C"), clone.as_os_str()].into_iter().chain(args.map(OsStr::new)))
    }

    fn clone_dir(&self) -> PathBuf {
        self.dir.path().join("clone")
    }
}
