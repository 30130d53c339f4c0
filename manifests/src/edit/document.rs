//! Edits, creates and removes documents.

use super::{
    change::{Change, apply, ordered},
    emit::{self, Formatting},
    path::Path,
    refused::{Reason, Refused},
    verify::{self, whole},
    walk::{Slot, Walk},
};
use crate::yaml::{Content, Document, File, Node, Reader, Style};
use serde_json::{Map, Value};

/// The result of an edit.
#[derive(Clone, Debug, PartialEq)]
pub struct Edited {
    /// The byte ranges that change, in file order. Empty if the document already has the wanted value.
    pub changes: Vec<Change>,
    /// The file's text with the changes made.
    pub text: String,
    /// Fields that were not changed, and why. They keep their bytes.
    pub refused: Vec<Refused>,
    /// The value of the edited document: the wanted one, except for refused fields and for nulls that were already
    /// there.
    pub value: Value,
}

/// Changes document `number` of `file` so that `reader` reads `wanted`. It changes as few bytes as possible. If the
/// document `is_literal`, a text that looks as if it had a variable is changed like any other.
///
/// # Errors
/// If the document cannot be edited at all: it is encrypted, unreadable or has an unknown layout, or the result failed
/// verification.
pub fn edit(
    file: &File<'_>,
    number: usize,
    wanted: &Value,
    reader: Reader,
    is_literal: bool,
) -> Result<Edited, Refused> {
    let document = document(file, number)?;
    if is_encrypted(&document.root) {
        return Err(whole(Reason::Encrypted));
    }

    let current = document.to_value(reader).map_err(|error| Refused {
        path: String::new(),
        position: Some(file.position(error.offset)),
        reason: Reason::Unreadable(error.kind),
    })?;
    if let Some(offset) = document.unknown_layout
        && !super::walk::same(&current, wanted)
    {
        return Err(Refused { path: String::new(), position: Some(file.position(offset)), reason: Reason::Layout });
    }
    if reader == Reader::Kustomize && has_merge_key(wanted) {
        return Err(whole(Reason::MergeKeyName));
    }

    // The lines after a block scalar can change its text, but never that of a quoted string. So if blocks do not work,
    // try quotes, and then also leave the lines below existing blocks alone.
    let as_written = formatting(file, document);
    let quoted = Formatting { blocks: false, ..as_written };
    let careful = Formatting { careful: true, ..quoted };
    let attempt = |formatting| attempt(file, document, reader, &current, wanted, formatting, is_literal);
    attempt(as_written).or_else(|_| attempt(quoted)).or_else(|_| attempt(careful))
}

fn attempt<'a>(
    file: &File<'a>,
    document: &Document<'a>,
    reader: Reader,
    current: &Value,
    wanted: &Value,
    formatting: Formatting<'a>,
    is_literal: bool,
) -> Result<Edited, Refused> {
    let mut walk = Walk { file, document, reader, formatting, is_literal, changes: Vec::new(), refused: Vec::new() };
    let value = walk.node(Path::Root, Slot::Root, &document.root, current, wanted);
    let changes = ordered(file.text, walk.changes);
    let text = apply(file.text, 0..file.text.len(), &changes).ok_or_else(|| whole(Reason::Mismatch))?;
    if !changes.is_empty() {
        verify::edited(file, document.number, &text, reader, &value)?;
    }
    Ok(Edited { changes, text, refused: walk.refused, value })
}

fn has_merge_key(value: &Value) -> bool {
    match value {
        Value::Object(object) => object.iter().any(|(key, value)| key == "<<" || has_merge_key(value)),
        Value::Array(items) => items.iter().any(has_merge_key),
        _ => false,
    }
}

/// Returns the file without document `number`. Comments outside of the document stay. Returns `None` if neither content
/// nor a comment is left, so that the file can be deleted.
///
/// # Errors
/// If the file has no such document, or if other documents would change.
pub fn remove_document(file: &File<'_>, number: usize) -> Result<Option<String>, Refused> {
    let removed = document(file, number)?;
    let header = comments_above(file, removed);
    let is_blank = |document: &Document<'_>| document.is_empty() && document.comments.is_empty();
    if header.is_empty() && file.documents.iter().all(|document| document.number == number || is_blank(document)) {
        return Ok(None);
    }

    let range = removed.range.range();
    let mut rest = format!("{}{}", &file.text[..range.start], &file.text[range.end..]);
    verify::removed(file, number, &rest)?;
    rest.insert_str(range.start, header);
    Ok(Some(rest))
}

/// The comments above the `---` of a document, such as a licence at the start of the file.
fn comments_above<'a>(file: &File<'a>, document: &Document<'a>) -> &'a str {
    let text = file.slice(document.range);
    let is_comment_or_blank = |line: &&str| line.trim().is_empty() || line.trim_start().starts_with('#');
    let length = text.split_inclusive('\n').take_while(is_comment_or_blank).map(str::len).sum();
    let above = &text[..length];
    if document.explicit && above.contains('#') { above } else { "" }
}

/// Formats an object as a new file. apiVersion, kind and metadata come first, and within metadata the name and
/// namespace.
pub fn new_file(value: &Value) -> String {
    let formatting = Formatting::default();
    let Value::Object(object) = value else { return format!("{}\n", emit::flow(value, Style::Plain)) };

    let mut text = String::new();
    for key in ordered_keys(object, &["apiVersion", "kind", "metadata"]) {
        let value = &object[key];
        match (key.as_str(), value) {
            ("metadata", Value::Object(metadata)) if !metadata.is_empty() => {
                text.push_str("metadata:\n");
                for key in ordered_keys(metadata, &["name", "namespace"]) {
                    text.push_str(&emit::entry(key, &metadata[key], Style::Plain, formatting.step, formatting));
                    text.push('\n');
                }
            }
            _ => {
                text.push_str(&emit::entry(key, value, Style::Plain, 0, formatting));
                text.push('\n');
            }
        }
    }
    text
}

/// The keys of an object, beginning with those that are in `first_keys`.
fn ordered_keys<'o>(object: &'o Map<String, Value>, first_keys: &[&str]) -> Vec<&'o String> {
    let rank = |key: &str| first_keys.iter().position(|first| *first == key).unwrap_or(first_keys.len());
    let mut keys: Vec<&String> = object.keys().collect();
    keys.sort_by_key(|key| rank(key));
    keys
}

/// As [`new_file`], but a list, such as a JSON patch, is in block style too.
pub(crate) fn new_document(value: &Value) -> String {
    let Value::Array(items) = value else { return new_file(value) };
    items.iter().map(|item| emit::item(item, 0, Formatting::default()) + "\n").collect()
}

pub(super) fn document<'f, 'a>(file: &'f File<'a>, number: usize) -> Result<&'f Document<'a>, Refused> {
    number.checked_sub(1).and_then(|index| file.documents.get(index)).ok_or_else(|| whole(Reason::NoDocument(number)))
}

/// Whether `sops` encrypted the document. It adds a mapping `sops` with a message authentication code or its own
/// version.
pub(crate) fn is_encrypted(root: &Node<'_>) -> bool {
    root.get("sops").is_some_and(|sops| sops.get("mac").is_some() || sops.get("version").is_some())
}

/// The formatting of a document, taken from its first line break, its first nested mapping and its first list below a
/// key.
pub(super) fn formatting<'a>(file: &File<'a>, document: &Document<'a>) -> Formatting<'a> {
    let text = file.slice(document.range);
    let first_line =
        text.split_once('\n').map(|(line, _)| line).or_else(|| file.text.split_once('\n').map(|(line, _)| line));
    let mut formatting = Formatting {
        eol: if first_line.is_some_and(|line| line.ends_with('\r')) { "\r\n" } else { "\n" },
        ..Formatting::default()
    };

    let mut step = None;
    let mut dash = None;
    indentation(file.text, &document.root, &mut step, &mut dash);
    formatting.step = step.unwrap_or(formatting.step);
    formatting.dash = dash.unwrap_or(formatting.dash);
    formatting
}

fn indentation(text: &str, node: &Node<'_>, step: &mut Option<usize>, dash: &mut Option<usize>) {
    let column = |offset: u32| super::extent::column(text, offset as usize);
    match &node.content {
        Content::Mapping(mapping) if !mapping.flow => {
            for entry in &mapping.entries {
                let key_column = column(entry.key.full_start());
                match &entry.value.content {
                    Content::Mapping(inner) if !inner.flow && step.is_none() => {
                        *step = column(entry.value.span.start).checked_sub(key_column);
                    }
                    Content::Sequence(inner) if !inner.flow && dash.is_none() => {
                        *dash = column(entry.value.span.start).checked_sub(key_column);
                    }
                    _ => {}
                }

                if step.is_some() && dash.is_some() {
                    return;
                }
                indentation(text, &entry.value, step, dash);
            }
        }
        Content::Sequence(sequence) if !sequence.flow => {
            for item in &sequence.items {
                indentation(text, &item.node, step, dash);
            }
        }
        _ => {}
    }
}
