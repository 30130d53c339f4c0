//! Keeps the branch up to date with its base branch (folders.md F65, F66).

use std::{ops::Deref, sync::Arc};

use nsclass_shared::text::few;

use super::{Tip, Worker};
use crate::{
    change::Remote,
    git::{GitError, Pushed, SigningKey, Tips},
    report::{Notice, State, verdict},
    spec::failure::Failure,
};

/// How many times a merge is repeated because the branch has moved, before the worker pauses.
const MAX_ROUNDS: usize = 8;

/// A repository, and how one of its branches is written.
#[derive(Clone, Debug, PartialEq)]
pub struct BranchRemote {
    /// The repository.
    pub remote: Remote,
    /// The branch that it starts from and follows.
    pub base: Option<Arc<str>>,
    /// The options for pushes of live changes.
    pub push_options: Vec<String>,
    /// The key that signs its commits.
    pub signing_key: Option<SigningKey>,
}

impl Deref for BranchRemote {
    type Target = Remote;

    fn deref(&self) -> &Remote {
        &self.remote
    }
}

impl Worker {
    /// Merges new commits of the base into the branch, and returns the tip, which is then in the local copy.
    pub(super) async fn follow(&self, base: &str) -> Result<Tip, GitError> {
        for _ in 0..MAX_ROUNDS {
            let Some(tip) = self.try_follow(base).await? else { continue };
            if tip != self.tip
                && let Some(commit) = tip.commit()
            {
                self.copy()?.keep_tip(commit).await?;
            }
            return Ok(tip);
        }
        let detail = "the branch received new commits during every attempt to merge its base".to_owned();
        Err(GitError { failure: Failure::GitFailed, detail })
    }

    /// Returns `None` if the branch has moved meanwhile.
    async fn try_follow(&self, base: &str) -> Result<Option<Tip>, GitError> {
        let copy = self.copy()?;
        let branch_name = &*self.key.branch;
        let Tips { branch, head } = copy.tips(&self.remote, branch_name, &format!("refs/heads/{base}")).await?;
        let Some(base_tip) = head else { return Ok(Some(Tip::Missing(None))) };

        // This is also false if the copy lacks one of the commits.
        let is_current = copy.descends(&base_tip, branch.as_ref().unwrap_or(&base_tip)).await?;
        if !is_current {
            let existing_branch = if branch.is_some() { Some(branch_name) } else { None };
            copy.fetch_history(&self.remote, base, existing_branch).await?;
        }
        let Some(branch_tip) = branch else { return Ok(Some(Tip::Missing(Some(base_tip)))) };
        if is_current || copy.descends(&base_tip, &branch_tip).await? {
            return Ok(Some(Tip::At(branch_tip)));
        }

        let (new_tip, conflicts) = if copy.descends(&branch_tip, &base_tip).await? {
            (base_tip, Vec::new())
        } else {
            let merged = copy.merge(&branch_tip, &base_tip).await?;
            let message = merge_message(base, branch_name, &merged.conflicts);
            let commit = copy.commit_merge([&branch_tip, &base_tip], &merged, &self.remote.committer, &message).await?;
            let mut signed_commits = copy.signed(vec![commit], self.remote.signing_key.as_ref()).await?;
            (signed_commits.remove(0), merged.conflicts)
        };

        let Some(_permit) = self.settings.leadership.begin() else { return Ok(Some(Tip::At(branch_tip))) };
        // Without push options, which would open a merge request that proposes nothing.
        let pushed = copy.push(&self.remote, branch_name, Some(&branch_tip), &new_tip, &[]).await?;
        if pushed == Pushed::Moved {
            return Ok(None);
        }

        tracing::info!(repository = %self.key, base, commit = new_tip, ?conflicts, "merged the base branch");
        self.report_merge_conflicts(base, &new_tip, &conflicts);
        Ok(Some(Tip::At(new_tip)))
    }

    /// Tells every target of the branch, because a folder can depend on files outside of it.
    fn report_merge_conflicts(&self, base: &str, commit: &str, files: &[String]) {
        if files.is_empty() {
            return;
        }
        let branch = &self.key.branch;
        let files = few(files, 3, ", ");
        for key in self.targets.keys() {
            let message = format!(
                "{base} and {branch} have conflicting changes in {files}; commit {commit} keeps those of {base}"
            );
            self.settings.reports.notice(key, Notice { is_warning: true, reason: "MergeConflict", message });
        }
    }

    /// The condition if nothing can be written because the branch or its base does not exist.
    pub(super) fn missing_branch(&self) -> Option<State> {
        match (&self.tip, &self.remote.base) {
            (Tip::Missing(None), Some(base)) => {
                let message = format!("the base branch {base} does not exist; create it, or correct spec.baseBranch");
                Some(State { message, ..verdict::no_branch(base) })
            }
            (Tip::Missing(Some(_)), None) if !self.remote.creates_branches => {
                Some(verdict::no_branch(&self.key.branch))
            }
            _ => None,
        }
    }
}

fn merge_message(base: &str, branch: &str, conflicts: &[String]) -> String {
    let subject = format!("Merge {base} into {branch}\n");
    if conflicts.is_empty() {
        return subject;
    }
    format!("{subject}\nIn these files, {base} replaces conflicting changes:\n\n{}\n", conflicts.join("\n"))
}
