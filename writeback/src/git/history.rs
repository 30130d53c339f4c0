//! Reads which versions files had between two commits.

use std::{collections::BTreeMap, ffi::OsString};

use super::{GitError, Repository};

/// A version of a file, as git prints it. Both fields are zeros if the file does not exist.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct FileVersion {
    pub mode: String,
    pub object: String,
}

impl FileVersion {
    pub(super) fn exists(&self) -> bool {
        self.mode != "000000"
    }

    pub(super) fn is_regular_file(&self) -> bool {
        self.mode.starts_with("100")
    }
}

/// One change of a file.
pub(super) struct Edit {
    pub old: FileVersion,
    pub new: FileVersion,
}

/// The changes of each file, oldest first. Unusual paths are in the quotes of git, which fast-import reads too.
pub(super) type Edits = BTreeMap<String, Vec<Edit>>;

impl Repository {
    /// The difference between two commits, as one edit for each file.
    pub(super) async fn difference(&self, from: &str, to: &str) -> Result<Edits, GitError> {
        Ok(parse(&self.text(&["diff-tree", "-r", "--no-renames", from, to], Vec::new()).await?))
    }

    /// The edits of the commits that lead from `from` to `to`. `filter` is an option of `git log`.
    pub(super) async fn edits(&self, from: &str, to: &str, filter: &str) -> Result<Edits, GitError> {
        let range = format!("{from}..{to}");
        let commits = ["log", "--reverse", "--topo-order", "--ancestry-path", filter, &range];
        let format = ["--format=", "--raw", "-m", "--no-abbrev", "--no-renames"];
        Ok(parse(&self.text(&[&commits[..], &format].concat(), Vec::new()).await?))
    }

    /// Runs a command that needs no network, and returns its output.
    pub(super) async fn bytes(&self, args: &[&str], input: Vec<u8>) -> Result<Vec<u8>, GitError> {
        Ok(self.run(None, args.iter().map(OsString::from).collect(), input, self.budget.local).await?.stdout)
    }

    /// As [`Self::bytes`], without the last line break.
    pub(super) async fn text(&self, args: &[&str], input: Vec<u8>) -> Result<String, GitError> {
        Ok(String::from_utf8_lossy(&self.bytes(args, input).await?).trim_end_matches('\n').to_owned())
    }
}

/// Parses lines of the form `:MODE MODE OBJECT OBJECT STATUS`, a tab, and the path.
fn parse(printed: &str) -> Edits {
    let version = |mode: &str, object: &str| FileVersion { mode: mode.to_owned(), object: object.to_owned() };
    let mut edits = Edits::new();
    for (fields, path) in printed.lines().filter_map(|line| line.strip_prefix(':')?.split_once('\t')) {
        if let [old_mode, new_mode, old, new, _] = fields.split(' ').collect::<Vec<_>>()[..] {
            let edit = Edit { old: version(old_mode, old), new: version(new_mode, new) };
            edits.entry(path.to_owned()).or_default().push(edit);
        }
    }
    edits
}
