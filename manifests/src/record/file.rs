use std::sync::Arc;

use super::{
    Fault, FileContent, FileRecord, Interner, When,
    document::{Classified, classify},
};
use crate::{
    path::FolderPath,
    verdict::{Reason, what_and_remedy},
    yaml::{self, ErrorKind},
};

/// Converts an error of the parser to a fault.
fn yaml_fault(error: &yaml::Error, remedy: &str) -> Fault {
    let kind = error.kind.to_string();
    let (what, remedy) = what_and_remedy(&kind, remedy);
    let reason = match error.kind {
        ErrorKind::NotUtf8 => Reason::NotUtf8,
        ErrorKind::TooLarge(_) | ErrorKind::TooManyDocuments | ErrorKind::TooManyNodes => Reason::TooLarge,
        _ => Reason::MalformedYaml,
    };
    Fault {
        when: When::Always,
        document: u32::try_from(error.document).ok(),
        reason,
        what: format!("line {}, column {}: {what}", error.position.line, error.position.column),
        remedy: remedy.to_owned(),
    }
}

/// Parses a file. A `...` before any content is refused, because Go's YAML readers fail on it.
///
/// # Errors
/// The error of the parser as a fault.
pub(crate) fn parse<'b>(bytes: &'b [u8], remedy: &str) -> Result<yaml::File<'b>, Fault> {
    let file = yaml::parse(bytes).map_err(|error| yaml_fault(&error, remedy))?;
    let mut lines = file.text.trim_start_matches('\u{feff}').lines();
    let first_line = lines.find(|line| !line.trim_start().is_empty() && !line.trim_start().starts_with('#'));
    if first_line.is_some_and(|line| line.trim_end() == "..." || line.starts_with("... ")) {
        return Err(Fault {
            when: When::Always,
            document: Some(1),
            reason: Reason::MalformedYaml,
            what: "the file begins with `...`, but there is no document to end".to_owned(),
            remedy: "remove the line".to_owned(),
        });
    }
    Ok(file)
}

impl FileRecord {
    /// Reads a file that is not a kustomization.
    pub(crate) fn read(path: FolderPath, bytes: Arc<[u8]>, interner: &mut Interner) -> Self {
        let content = content(&bytes, interner);
        Self { path, bytes, content }
    }
}

fn content(bytes: &[u8], interner: &mut Interner) -> FileContent {
    let file = match parse(bytes, "correct the YAML, or add the file to .sourceignore if it is not a manifest") {
        Ok(file) => file,
        Err(fault) => return FileContent::Faulty(vec![fault]),
    };

    let mut documents = Vec::new();
    let mut first_foreign = None;
    for document in &file.documents {
        match classify(document, file.slice(document.range), interner) {
            Classified::Empty => {}
            Classified::Foreign => {
                first_foreign.get_or_insert(u32::try_from(document.number).unwrap_or(u32::MAX));
            }
            Classified::Object(record) => documents.push(record),
        }
    }

    match first_foreign {
        None => {
            documents.shrink_to_fit();
            FileContent::Objects(documents)
        }
        Some(_) if documents.is_empty() => FileContent::Foreign,
        Some(document) => FileContent::Faulty(vec![Fault {
            when: When::Always,
            document: Some(document),
            reason: Reason::MixedFile,
            what: "the document has no apiVersion and kind, but others in the file do".to_owned(),
            remedy: "move it to a file of its own".to_owned(),
        }]),
    }
}
