//! Reads a folder of a commit from the object store for the folder engine, without a checkout (folders.md F56).

use std::{
    collections::BTreeMap,
    io::{self, BufRead, BufReader, Read, Write},
    process::{Child, ChildStdin, ChildStdout},
    sync::{Arc, Mutex, PoisonError},
};

use nsclass_manifests::{
    path::FolderPath,
    source::{Entry, EntryKind, Source, SourceError},
};
use nsclass_shared::mutex::lock;

use super::Listing;

/// The files of a commit. Their contents come from `git cat-file --batch`.
#[derive(Debug)]
pub(crate) struct GitSource {
    listing: Arc<Listing>,
    directories: BTreeMap<FolderPath, BTreeMap<String, EntryKind>>,
    objects: Mutex<ObjectReader>,
}

#[derive(Debug)]
struct ObjectReader {
    child: Child,
    requests: ChildStdin,
    answers: BufReader<ChildStdout>,
    /// The first error of the program. After an error, everything that was read is invalid.
    failed: Option<String>,
}

impl GitSource {
    /// Reads contents with the process `child`.
    ///
    /// # Errors
    /// If its standard input or output is not a pipe.
    pub(super) fn new(listing: Arc<Listing>, mut child: Child) -> io::Result<Self> {
        let pipe = || io::Error::other("git cat-file has no pipes");
        let requests = child.stdin.take().ok_or_else(pipe)?;
        let answers = BufReader::new(child.stdout.take().ok_or_else(pipe)?);
        let objects = Mutex::new(ObjectReader { child, requests, answers, failed: None });
        Ok(Self { directories: directories(&listing), listing, objects })
    }

    /// Ends the program. What was read is valid only if this succeeds.
    ///
    /// # Errors
    /// The first error of the program.
    pub(super) fn finish(self) -> Result<(), String> {
        let ObjectReader { mut child, requests, answers, failed } =
            self.objects.into_inner().unwrap_or_else(PoisonError::into_inner);
        drop((requests, answers));
        let status = child.wait();
        match (failed, status) {
            (Some(failed), _) => Err(failed),
            (None, Ok(status)) if status.success() => Ok(()),
            (None, status) => Err(format!("git cat-file ended with {status:?}")),
        }
    }
}

/// The entries of each directory, derived from the paths of the files.
fn directories(listing: &Listing) -> BTreeMap<FolderPath, BTreeMap<String, EntryKind>> {
    let mut directories: BTreeMap<FolderPath, BTreeMap<String, EntryKind>> = BTreeMap::new();
    for (path, node) in &listing.files {
        let mut child = path.clone();
        let mut kind = node.kind();
        while !child.is_root() {
            let parent = child.parent();
            let is_known =
                directories.entry(parent.clone()).or_default().insert(child.name().to_owned(), kind).is_some();
            if is_known && kind == EntryKind::Directory {
                break;
            }
            child = parent;
            kind = EntryKind::Directory;
        }
    }
    directories
}

impl ObjectReader {
    /// The contents of an object, or `None` if it has more than `limit` bytes. Git answers with the line
    /// `OBJECT blob SIZE`, the contents, and a newline.
    fn read(&mut self, object: &str, limit: u64) -> io::Result<Option<Vec<u8>>> {
        writeln!(self.requests, "{object}")?;
        self.requests.flush()?;
        let mut head = String::new();
        self.answers.read_line(&mut head)?;
        let size = head.trim_end().split(' ').nth(2).and_then(|size| size.parse::<u64>().ok());
        let size = size.ok_or_else(|| io::Error::other(format!("unexpected answer from git cat-file: {head:?}")))?;
        let mut bytes = Vec::new();
        if size > limit {
            io::copy(&mut (&mut self.answers).take(size + 1), &mut io::sink())?;
            return Ok(None);
        }
        (&mut self.answers).take(size + 1).read_to_end(&mut bytes)?;
        if bytes.len() as u64 != size + 1 {
            return Err(io::Error::other("git cat-file ended too early"));
        }
        bytes.pop();
        Ok(Some(bytes))
    }
}

impl Source for GitSource {
    fn list(&self, directory: &FolderPath) -> Result<Vec<Entry>, SourceError> {
        if directory.is_root()
            && let Some(shown) = self.listing.unsupported.first()
        {
            return Err(SourceError::Name { shown: shown.clone() });
        }
        match self.directories.get(directory) {
            Some(entries) => Ok(entries.iter().map(|(name, kind)| Entry { name: name.clone(), kind: *kind }).collect()),
            None if directory.is_root() => Ok(Vec::new()),
            None => Err(SourceError::Gone),
        }
    }

    fn read(&self, file: &FolderPath, limit: u64) -> Result<Vec<u8>, SourceError> {
        let node = self.listing.files.get(file).ok_or(SourceError::Gone)?;
        match node.kind() {
            EntryKind::File => {}
            EntryKind::Symlink => return Err(SourceError::Symlink),
            _ => return Err(SourceError::Io("it is not a regular file".to_owned())),
        }
        let mut objects = lock(&self.objects);
        match objects.read(&node.object, limit) {
            Ok(Some(bytes)) => Ok(bytes),
            Ok(None) => Err(SourceError::TooLarge { limit }),
            Err(error) => {
                let text = error.to_string();
                objects.failed.get_or_insert_with(|| text.clone());
                Err(SourceError::Io(text))
            }
        }
    }

    fn kind(&self, path: &FolderPath) -> Result<Option<EntryKind>, SourceError> {
        let mut above = path.parent();
        while !above.is_root() {
            if self.listing.files.get(&above).is_some_and(|node| node.kind() == EntryKind::Symlink) {
                return Err(SourceError::Symlink);
            }
            above = above.parent();
        }
        if let Some(node) = self.listing.files.get(path) {
            return Ok(Some(node.kind()));
        }
        Ok((path.is_root() || self.directories.contains_key(path)).then_some(EntryKind::Directory))
    }
}
