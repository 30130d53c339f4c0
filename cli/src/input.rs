//! How every command reads files and standard input: as kubectl does (class.md C83).

mod definitions;
mod documents;
mod namespace;
mod outline;
pub(crate) mod schema;
mod teams;
mod url;

use std::{
    collections::BTreeSet,
    fs::File,
    io::{self, Read},
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, ensure};
use nsclass_manifests::kinds::KindTable;
use nsclass_shared::{
    config::{Config, Settings},
    text::nearest,
};

use crate::output::{print_warning, progress};
pub(crate) use definitions::{defined_schemas, definitions};
pub(crate) use documents::{Document, drop_empty_fields, parse};
pub(crate) use namespace::{copied_gate_label, namespace_mistakes};
pub(crate) use teams::teams;

/// The largest file, in MiB.
const MAX_MEBIBYTES: u64 = 128;
const FILES_BETWEEN_PROGRESS: usize = 200;

/// Whether `-f` reads the directories within a directory.
#[derive(Clone, Copy, Debug, Default, clap::Args)]
pub(crate) struct Recursion {
    /// Also read the directories within a directory
    #[arg(short = 'R', long)]
    recursive: bool,
}

/// The text of a file, of a URL, or of standard input.
pub(crate) fn text(path: &Path) -> Result<String> {
    read_text(path).with_context(|| format!("{} cannot be read", shown(path)))
}

fn read_text(path: &Path) -> Result<String> {
    let source: Box<dyn Read> = match url::of(path) {
        Some(url) => Box::new(url::open(url)?),
        None if path == Path::new("-") => Box::new(io::stdin()),
        None => Box::new(File::open(path)?),
    };
    // One byte more than the limit shows that the source is too large.
    let mut source = source.take((MAX_MEBIBYTES << 20) + 1);
    let mut bytes = Vec::new();
    source.read_to_end(&mut bytes)?;
    ensure!(source.limit() > 0, "it has more than {MAX_MEBIBYTES} MiB; split it");

    // A byte order mark overrides UTF-8.
    let (text, _, has_errors) = encoding_rs::UTF_8.decode(&bytes);
    ensure!(!has_errors, "it is neither UTF-8 nor UTF-16 with a byte order mark; save it as UTF-8");
    Ok(text.into_owned())
}

/// Reads a configuration file of the operator.
pub(crate) fn settings(path: &Path) -> Result<Settings> {
    Config::parse(&text(path)?).and_then(Config::settings).with_context(|| shown(path))
}

/// The built-in kinds, and those in a file with the output of `kubectl api-resources`.
pub(crate) fn kinds(path: Option<&Path>) -> Result<KindTable> {
    let mut table = KindTable::builtin();
    if let Some(path) = path {
        table.add_api_resources(&text(path)?).with_context(|| shown(path))?;
    }
    Ok(table)
}

/// The objects in these files and directories. Lists are replaced by their items.
pub(crate) fn read(paths: &[PathBuf], recursion: Recursion) -> Result<Vec<Document>> {
    read_or_skip(paths, recursion, None)
}

/// Fails for a directory in which nothing is read.
pub(crate) fn require_files(paths: &[PathBuf], recursion: Recursion) -> Result<()> {
    let remedy = if recursion.recursive { "" } else { "; add -R to read the directories within it" };
    for path in paths {
        let mut files = Vec::new();
        add_files(path, recursion, &mut files)?;
        ensure!(!files.is_empty(), "{} has no YAML or JSON file{remedy}", shown(path));
    }
    Ok(())
}

/// Notes on the files in these directories that a command does not read.
pub(crate) fn notes_on_unread_files(paths: &[PathBuf], recursion: Recursion) -> Vec<String> {
    [note_on_subdirectories(paths, recursion), note_on_links(paths)].into_iter().flatten().collect()
}

/// A note, if there are files that only `-R` would read.
fn note_on_subdirectories(paths: &[PathBuf], recursion: Recursion) -> Option<String> {
    let files = |recursion| {
        let mut files = Vec::new();
        for path in split_lists(paths) {
            // A subdirectory that cannot be read must not fail a command that does not need it.
            let _ = add_files(path, recursion, &mut files);
        }
        BTreeSet::from_iter(files)
    };
    let unread = &files(Recursion { recursive: true }) - &files(recursion);
    Some(format!("files in subdirectories are not checked, such as {}; add -R to check them", shown(unread.first()?)))
}

/// A note, if a link leads to a directory outside all of these paths.
fn note_on_links(paths: &[PathBuf]) -> Option<String> {
    let named = split_lists(paths);
    let roots: Vec<PathBuf> = named.iter().filter_map(|path| path.canonicalize().ok()).collect();
    let is_outside = |target: PathBuf| !roots.iter().any(|root| target.starts_with(root));
    let link = named.into_iter().flat_map(linked_directories).find(|link| link.canonicalize().is_ok_and(is_outside))?;
    Some(format!("links to directories are not followed, such as {}; name the link to check its files", shown(&link)))
}

/// The links to directories at any depth of this directory.
fn linked_directories(directory: &Path) -> Vec<PathBuf> {
    let mut links = Vec::new();
    for entry in sorted_entries(directory).unwrap_or_default().into_iter().filter(|entry| entry.is_dir()) {
        if entry.is_symlink() {
            links.push(entry);
        } else {
            links.extend(linked_directories(&entry));
        }
    }
    links
}

/// A file that was found in a directory, and is not YAML.
pub(crate) struct Skipped {
    pub(crate) file: String,
    pub(crate) text: String,
}

/// As [`read`], but `skipped` can collect the files in directories that are not YAML. A file that the user has named
/// is never skipped.
pub(crate) fn read_or_skip(
    paths: &[PathBuf],
    recursion: Recursion,
    mut skipped: Option<&mut Vec<Skipped>>,
) -> Result<Vec<Document>> {
    let named = split_lists(paths);
    let mut files = Vec::new();
    for path in &named {
        add_files(path, recursion, &mut files)?;
    }

    let mut documents = Vec::new();
    for (index, file) in files.iter().enumerate() {
        let number = index + 1;
        if number.is_multiple_of(FILES_BETWEEN_PROGRESS) {
            progress(&format!("reading file {number} of {}", files.len()));
        }
        let text = text(file)?;
        if let Some(skipped) = skipped.as_mut()
            && !named.contains(&file.as_path())
        {
            match parse_unless_helm_template(file, &text) {
                Ok(parsed) => documents.extend(parsed),
                Err(error) => {
                    print_warning(&format!("skipped, because it is not YAML: {error:#}"));
                    skipped.push(Skipped { file: shown(file), text });
                }
            }
        } else {
            documents.extend(parse(&shown(file), &text)?);
        }
    }
    if files.len() >= FILES_BETWEEN_PROGRESS {
        progress("");
    }
    warn_about_likely_mistakes(&documents);
    Ok(documents)
}

/// A template can be valid YAML, but its values are not those that Helm applies.
fn parse_unless_helm_template(file: &Path, text: &str) -> Result<Vec<Document>> {
    let is_template = text.contains("{{") && is_in_chart(file);
    ensure!(!is_template, "{}: a template of Helm", shown(file));
    parse(&shown(file), text)
}

fn warn_about_likely_mistakes(documents: &[Document]) {
    for document in documents {
        // A kustomization needs no kind.
        if !document.value["kind"].is_string() && !is_kustomization(document.file()) {
            print_warning(&format!("{}: this document has no kind, so it is not an object", document.place("")));
        }
        if let Some(kind) = document.value["kind"].as_str().filter(|kind| *kind != "Namespace")
            && document.value["apiVersion"] == "v1"
            && nearest(kind, ["Namespace"]).is_some()
        {
            print_warning(&format!("{}: v1 has no kind {kind:?}; did you mean Namespace?", document.place("kind")));
        }
    }
    for warning in documents.iter().flat_map(Document::changed_spellings) {
        print_warning(&warning);
    }
}

/// One flag can name several paths, with commas between them.
pub(crate) fn split_lists(paths: &[PathBuf]) -> Vec<&Path> {
    let mut named = Vec::new();
    for path in paths {
        match path.to_str() {
            Some(list) if !path.exists() => named.extend(list.split(',').map(Path::new)),
            _ => named.push(path.as_path()),
        }
    }
    named
}

pub(crate) fn is_kustomization(file: &str) -> bool {
    Path::new(file).file_stem().is_some_and(|stem| stem.eq_ignore_ascii_case("kustomization"))
}

fn is_in_chart(file: &Path) -> bool {
    file.ancestors()
        .any(|directory| directory.ends_with("templates") && directory.with_file_name("Chart.yaml").exists())
}

/// The names of files in messages.
pub(crate) fn all_shown(paths: &[PathBuf]) -> String {
    paths.iter().map(|path| shown(path)).collect::<Vec<_>>().join(", ")
}

/// The flags that give another command the same files, each after a space.
pub(crate) fn flags(paths: &[PathBuf], recursion: Recursion) -> String {
    let mut flags = String::new();
    for path in paths {
        flags.push_str(" -f ");
        flags.push_str(&crate::escape::shell(&without_secrets(path)));
    }
    if recursion.recursive {
        flags.push_str(" -R");
    }
    flags
}

/// The name of a file in messages.
pub(crate) fn shown(path: &Path) -> String {
    if path == Path::new("-") { "standard input".to_owned() } else { without_secrets(path) }
}

/// The argument as it was given, except for the user and the query of a URL.
pub(crate) fn without_secrets(path: &Path) -> String {
    url::of(path).map_or_else(|| path.display().to_string(), url::shown)
}

/// Adds the file, or the manifests of the directory. Links to other directories are not followed.
fn add_files(path: &Path, recursion: Recursion, files: &mut Vec<PathBuf>) -> Result<()> {
    if !path.is_dir() {
        files.push(path.to_owned());
        return Ok(());
    }
    for entry in sorted_entries(path).with_context(|| format!("{} cannot be read", shown(path)))? {
        let is_wanted = if entry.is_dir() { recursion.recursive && !entry.is_symlink() } else { is_manifest(&entry) };
        if is_wanted {
            add_files(&entry, recursion, files)?;
        }
    }
    Ok(())
}

fn sorted_entries(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut entries = directory.read_dir()?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    entries.sort();
    Ok(entries)
}

fn is_manifest(file: &Path) -> bool {
    let extension = file.extension().unwrap_or_default();
    matches!(extension.to_str(), Some("yaml" | "yml" | "json")) || file.ends_with("Kustomization")
}
