//! Commands that use the network: read the tip of a branch, fetch it, and push to it.

use std::ffi::OsString;

use super::{GitError, Repository, repository::failed};
use crate::{
    change::Remote,
    spec::{
        failure::{Failure, PushAnswer},
        redact::redact,
    },
};

/// The local reference to the fetched tip.
pub(super) const TIP: &str = "refs/nsclass/tip";
/// The local reference to the fetched base branch.
const BASE: &str = "refs/nsclass/base";
/// How much history is fetched once we have a tip. If our tip is not within this history, more is fetched to tell
/// whether it is still part of the branch.
const DEPTH: &str = "--depth=64";
/// How much older than its parent a commit can be, in seconds, because the clocks of committers differ.
const CLOCK_SKEW: i64 = 86_400;

/// The tips of branches on the server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Tips {
    /// The tip of the requested branch, if it exists.
    pub branch: Option<String>,
    /// The tip of the default branch or of the base branch, if it exists.
    pub head: Option<String>,
}

/// The result of a push.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Pushed {
    /// The server accepted the commits.
    Accepted,
    /// The branch has new commits, so nothing was written.
    Moved,
}

impl Repository {
    /// Reads the tips from the server, in one round trip. `head` is `HEAD`, or the reference of a base branch.
    ///
    /// # Errors
    /// If the server cannot be read.
    pub(crate) async fn tips(&self, remote: &Remote, branch: &str, head: &str) -> Result<Tips, GitError> {
        let name = format!("refs/heads/{branch}");
        let args = ["ls-remote", "--quiet", "--", remote.url.as_str(), &name, head].map(OsString::from);
        let ended = self.run(Some(remote), args.into(), Vec::new(), self.budget.transfer).await?;
        let printed = String::from_utf8_lossy(&ended.stdout);
        let find = |wanted: &str| {
            let lines = printed.lines().filter_map(|line| line.split_once('\t'));
            lines.into_iter().find(|(_, name)| *name == wanted).map(|(object, _)| object.to_owned())
        };
        Ok(Tips { branch: find(&name), head: find(head) })
    }

    /// Fetches a branch, or the default branch for `None`, and returns its tip.
    ///
    /// # Errors
    /// If the fetch fails.
    pub async fn fetch(&self, remote: &Remote, branch: Option<&str>) -> Result<String, GitError> {
        let is_first = self.kept_tip().await?.is_none();
        let from = branch.map_or_else(|| "HEAD".to_owned(), |branch| format!("refs/heads/{branch}"));
        let depth = if is_first { "--depth=1" } else { DEPTH };
        // The `+` lets our own reference follow a branch whose history was rewritten.
        let refspec = format!("+{from}:{TIP}");
        self.fetch_references(remote, Some(depth), &[refspec]).await?;
        let tip = self.kept_tip().await?;
        tip.ok_or_else(|| GitError::new(Failure::CopyBroken, "the fetched commit is missing"))
    }

    /// Fetches the history of a branch back to the time of the commit `old`. If the branch descends from that commit,
    /// the copy then has all commits in between. Does nothing if the copy has its whole history, or lacks `old`.
    ///
    /// # Errors
    /// If the fetch fails, also because the branch has no commit since that time.
    pub(crate) async fn deepen(&self, remote: &Remote, branch: &str, old: &str) -> Result<(), GitError> {
        if !self.git_dir().join("shallow").exists() {
            return Ok(());
        }
        let args = ["log", "--max-count=1", "--format=%ct", old, "--"].map(OsString::from);
        let ended = self.try_run(None, args.into(), Vec::new(), self.budget.local).await?;
        let Ok(committed) = String::from_utf8_lossy(&ended.stdout).trim().parse::<i64>() else { return Ok(()) };

        let since = format!("--shallow-since=@{} +0000", (committed - CLOCK_SKEW).max(0));
        self.fetch_references(remote, Some(&since), &[format!("refs/heads/{branch}")]).await
    }

    /// Fetches a base branch and the branch that follows it, if that exists. A merge needs their whole history.
    pub(crate) async fn fetch_history(
        &self,
        remote: &Remote,
        base: &str,
        branch: Option<&str>,
    ) -> Result<(), GitError> {
        let mut refspecs = vec![format!("+refs/heads/{base}:{BASE}")];
        refspecs.extend(branch.map(|branch| format!("+refs/heads/{branch}:{TIP}")));
        let depth = self.git_dir().join("shallow").exists().then_some("--unshallow");
        self.fetch_references(remote, depth, &refspecs).await?;
        if self.size() > self.budget.repository { Err(GitError::new(Failure::TooLarge, "")) } else { Ok(()) }
    }

    async fn fetch_references(
        &self,
        remote: &Remote,
        depth: Option<&str>,
        refspecs: &[String],
    ) -> Result<(), GitError> {
        let fetch =
            ["fetch", "--quiet", "--no-tags", "--no-write-fetch-head", "--no-auto-maintenance", "--update-shallow"];
        let mut args: Vec<_> =
            fetch.into_iter().chain(depth).chain(["--", remote.url.as_str()]).map(OsString::from).collect();
        args.extend(refspecs.iter().map(OsString::from));
        self.run(Some(remote), args, Vec::new(), self.budget.transfer).await.map(drop)
    }

    /// The tip in the local copy.
    ///
    /// # Errors
    /// If git cannot be run.
    pub(crate) async fn kept_tip(&self) -> Result<Option<String>, GitError> {
        let args = ["rev-parse", "--quiet", "--verify", TIP].map(OsString::from);
        let ended = self.try_run(None, args.into(), Vec::new(), self.budget.local).await?;
        let tip = String::from_utf8_lossy(&ended.stdout).trim().to_owned();
        Ok((ended.success && !tip.is_empty()).then_some(tip))
    }

    /// Sets the tip in the local copy after a push.
    ///
    /// # Errors
    /// If git fails.
    pub(crate) async fn keep_tip(&self, tip: &str) -> Result<(), GitError> {
        let args = ["update-ref", TIP, tip].map(OsString::from);
        self.run(None, args.into(), Vec::new(), self.budget.local).await.map(drop)
    }

    /// Whether `old` is an ancestor of `new` in the fetched history.
    ///
    /// # Errors
    /// If git cannot be run.
    pub(crate) async fn descends(&self, old: &str, new: &str) -> Result<bool, GitError> {
        let args = ["merge-base", "--is-ancestor", old, new].map(OsString::from);
        let ended = self.try_run(None, args.into(), Vec::new(), self.budget.local).await?;
        Ok(ended.success)
    }

    /// Pushes `new`, which descends from `old`, to the branch. The server accepts it only if the branch is still at
    /// `old`, or does not exist if `old` is `None`. `--force-with-lease` adds this condition; because `new` is a
    /// descendant, nothing is forced. A plain push would restore commits that somebody has removed from the branch
    /// since the last fetch. The server gets `options` as push options.
    ///
    /// # Errors
    /// If the server refuses the push, or if it is unknown whether it accepted the commits.
    pub async fn push(
        &self,
        remote: &Remote,
        branch: &str,
        old: Option<&str>,
        new: &str,
        options: &[String],
    ) -> Result<Pushed, GitError> {
        let lease = format!("--force-with-lease=refs/heads/{branch}:{}", old.unwrap_or_default());
        let refspec = format!("{new}:refs/heads/{branch}");
        let args = ["push", "--quiet", "--porcelain", "--no-verify", "--no-signed", "--recurse-submodules=no", &lease];
        let mut args = args.map(OsString::from).to_vec();
        args.extend(options.iter().map(|option| format!("--push-option={option}").into()));
        args.extend(["--", remote.url.as_str(), &refspec].map(OsString::from));
        let ended = self.try_run(Some(remote), args, Vec::new(), self.budget.transfer).await?;
        match PushAnswer::of(&String::from_utf8_lossy(&ended.stdout)) {
            PushAnswer::Accepted => Ok(Pushed::Accepted),
            // With `--quiet`, a successful push prints nothing.
            PushAnswer::Unknown if ended.success => Ok(Pushed::Accepted),
            PushAnswer::Moved => Ok(Pushed::Moved),
            PushAnswer::Refused(summary) => {
                let output = format!("{summary} {}", ended.stderr);
                Err(GitError::new(Failure::PushRefused, redact(&output, remote.credentials.secrets())))
            }
            PushAnswer::Unknown if ended.stderr.contains("does not support push options") => {
                let detail = "the server does not support push options; remove spec.pushOptions from the GitProvider";
                Err(GitError::new(Failure::PushRefused, detail))
            }
            PushAnswer::Unknown => Err(failed(&ended, Some(remote))),
        }
    }
}
