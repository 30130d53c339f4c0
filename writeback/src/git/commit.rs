//! Creates commits with `git fast-import`, without an index or a checkout. No reference points to them until all are
//! complete.

use std::{collections::BTreeMap, ffi::OsString, fmt::Write as _, sync::Arc};

use jiff::Timestamp;

use super::{GitError, Repository};
use crate::spec::{failure::Failure, person::Person};

/// The local reference to new commits until they are pushed.
pub(super) const NEW: &str = "refs/nsclass/new";

/// The mode and contents of a file, or `None` to delete it.
pub(crate) type NewFile = Option<(u32, Arc<[u8]>)>;

/// A commit to create.
#[derive(Clone, Debug)]
pub(crate) struct NewCommit {
    /// The author of the change.
    pub author: Person,
    /// The committer.
    pub committer: Person,
    /// The time of the commit.
    pub time: Timestamp,
    /// The message.
    pub message: String,
    /// The changed files by their path in the repository. Never empty.
    pub files: BTreeMap<String, NewFile>,
}

impl Repository {
    /// Creates these commits in order, the first on top of `base`. Without `base` it starts a new history. Returns
    /// their object names.
    ///
    /// # Errors
    /// If git fails, for example because the disk is full. Then no commit is created.
    pub(crate) async fn commit(&self, base: Option<&str>, commits: &[NewCommit]) -> Result<Vec<String>, GitError> {
        let marks_file = self.git_dir().join("nsclass-marks");
        let mut option = OsString::from("--export-marks=");
        option.push(&marks_file);
        // `--force` allows our own reference to move to commits that do not descend from the previous ones.
        let mut args =
            ["fast-import", "--quiet", "--done", "--force", "--date-format=raw"].map(OsString::from).to_vec();
        args.push(option);
        self.run(None, args, stream(base, commits), self.budget.local).await?;

        let marks = std::fs::read_to_string(&marks_file).map_err(|error| GitError::io(&error))?;
        let commit_names = read_marks(&marks, commits.len());
        commit_names.ok_or_else(|| {
            GitError::new(Failure::GitFailed, "git fast-import did not return the names of the new commits")
        })
    }
}

/// Parses lines of the form `:MARK OBJECT`, in any order.
fn read_marks(printed: &str, count: usize) -> Option<Vec<String>> {
    let marks: BTreeMap<usize, String> = printed
        .lines()
        .filter_map(|line| {
            let (mark, object) = line.strip_prefix(':')?.split_once(' ')?;
            Some((mark.parse().ok()?, object.to_owned()))
        })
        .collect();
    (1..=count).map(|mark| marks.get(&mark).cloned()).collect()
}

/// The input of `git fast-import`. A mark numbers a commit, `data` gives a length in bytes, `M` writes a file, and `D`
/// deletes one:
///
/// ```text
/// commit refs/nsclass/new
/// mark :2
/// author Ann <ann@example.com> 1700000000 +0000
/// committer Bot <bot@example.com> 1700000000 +0000
/// data 6
/// Update
/// from :1
/// M 100644 inline "new.yaml"
/// data 4
/// a: 1
/// D "old.yaml"
/// ```
fn stream(base: Option<&str>, commits: &[NewCommit]) -> Vec<u8> {
    let mut stream = Vec::new();
    if base.is_none() {
        stream.extend(format!("reset {NEW}\n\n").into_bytes());
    }

    for (index, commit) in commits.iter().enumerate() {
        let seconds = commit.time.as_second();
        let mut head = format!("commit {NEW}\nmark :{}\n", index + 1);
        // invariant: writing to a String cannot fail.
        let _ = writeln!(head, "author {} {seconds} +0000", commit.author);
        let _ = writeln!(head, "committer {} {seconds} +0000", commit.committer);
        stream.extend(head.into_bytes());
        data(&mut stream, commit.message.as_bytes());

        if index > 0 {
            stream.extend(format!("from :{index}\n").into_bytes());
        } else if let Some(base) = base {
            stream.extend(format!("from {base}\n").into_bytes());
        }

        for (path, file) in &commit.files {
            let path = quoted(path);
            match file {
                Some((mode, bytes)) => {
                    stream.extend(format!("M {mode:o} inline {path}\n").into_bytes());
                    data(&mut stream, bytes);
                }
                None => stream.extend(format!("D {path}\n").into_bytes()),
            }
        }
        stream.push(b'\n');
    }

    stream.extend(b"done\n");
    stream
}

fn data(stream: &mut Vec<u8>, bytes: &[u8]) {
    stream.extend(format!("data {}\n", bytes.len()).into_bytes());
    stream.extend(bytes);
    stream.push(b'\n');
}

/// Quotes a path for fast-import.
fn quoted(path: &str) -> String {
    format!("\"{}\"", path.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn f51_each_commit_follows_the_previous_one_with_its_author_committer_and_exact_bytes() {
        let commit = |name: &str| NewCommit {
            author: Person::of_user(name),
            committer: Person::new("Operator", "o@x"),
            time: Timestamp::UNIX_EPOCH,
            message: "m\nn".into(),
            files: [
                ("a \"b\".yaml".to_owned(), Some((0o100_644, Arc::from(b"x\r\n".as_slice())))),
                ("c".to_owned(), None),
            ]
            .into(),
        };
        let text = String::from_utf8(stream(Some("abc"), &[commit("ann"), commit("bob")])).unwrap();
        let one = |mark: u32, name: &str, from: &str| {
            format!(
                "commit refs/nsclass/new\nmark :{mark}\nauthor {name} <{name}@users.invalid> 0 +0000\n\
                 committer Operator <o@x> 0 +0000\ndata 3\nm\nn\nfrom {from}\n\
                 M 100644 inline \"a \\\"b\\\".yaml\"\ndata 3\nx\r\n\nD \"c\"\n\n"
            )
        };
        assert_eq!(text, one(1, "ann", "abc") + &one(2, "bob", ":1") + "done\n");
    }
}
