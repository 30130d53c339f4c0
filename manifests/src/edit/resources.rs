//! Adds and removes entries of a kustomization's `resources`. Nothing else in a kustomization is ever changed (F34,
//! F35).

use std::collections::HashSet;

use serde_json::Value;

use super::{
    document::{document, edit},
    extent::column,
    quote::{self, ScalarContext},
    refused::{Reason, Refused},
    verify::whole,
};
use crate::yaml::{File, Reader, Sequence, Style, parse};

/// Returns the kustomization with `entry` after the last entry of `resources`, in the same style. Entries that are
/// commented out stay. A kustomization without `resources` gets that key.
///
/// # Errors
/// If `resources` is not a list, already contains the entry, or cannot be edited without changing the text around it.
pub fn add_resource(file: &File<'_>, entry: &str) -> Result<String, Refused> {
    if let Ok(mut wanted) = document(file, 1)?.to_value(Reader::Kustomize)
        && wanted.is_object()
        && wanted["resources"].is_null()
    {
        wanted["resources"] = vec![entry].into();
        return rewritten(file, &wanted);
    }

    add_resources(file, &[entry])
}

/// Like [`add_resource`] for several entries, in a kustomization that has a list of `resources`.
pub(crate) fn add_resources(file: &File<'_>, entries: &[&str]) -> Result<String, Refused> {
    let list = resources(file)?;
    let listed: HashSet<&str> = list.items.iter().filter_map(|item| item.node.as_str()).collect();
    if let Some(entry) = entries.iter().find(|entry| listed.contains(*entry)) {
        return Err(whole(Reason::EntryExists((*entry).to_owned())));
    }
    let append = |values: &mut Vec<Value>| values.extend(entries.iter().copied().map(Value::from));
    let Some(final_item) = list.items.last() else { return edit_entries(file, append) };

    let text = file.text;
    let end = final_item.node.span.end as usize;
    let (position, separator, context) = if list.flow {
        (end, ", ".to_owned(), ScalarContext::Flow)
    } else {
        let dash = final_item.dash as usize;
        let eol = if text.contains("\r\n") { "\r\n" } else { "\n" };
        let indent = " ".repeat(column(text, dash));
        let blanks = &text[dash + 1..final_item.node.span.start as usize];
        (crate::yaml::lines::line_end(text, end), format!("{eol}{indent}-{blanks}"), ScalarContext::Block)
    };

    let style = final_item.node.as_scalar().map_or(Style::Plain, |scalar| scalar.style);
    let mut edited = text[..position].to_owned();
    for entry in entries {
        edited.push_str(&separator);
        edited.push_str(&quote::string(entry, style, context));
    }
    edited.push_str(&text[position..]);
    checked(file, edited, append)
}

/// Returns the kustomization without the line of `entry` and its comments. Without the last entry, the list becomes
/// `[]`, which kustomize accepts.
///
/// # Errors
/// If `resources` is not a list, does not contain the entry exactly once, or cannot be edited without changing the text
/// around it.
pub fn remove_resource(file: &File<'_>, entry: &str) -> Result<String, Refused> {
    let list = resources(file)?;
    match list.items.iter().filter(|item| item.node.as_str() == Some(entry)).count() {
        1 => edit_entries(file, |entries| entries.retain(|value| value.as_str() != Some(entry))),
        count => Err(whole(Reason::EntryCount(entry.to_owned(), count))),
    }
}

/// Changes the list with [`edit`], where the formatting needs no special care.
fn edit_entries(file: &File<'_>, change: impl FnOnce(&mut Vec<Value>)) -> Result<String, Refused> {
    let document = document(file, 1)?;
    let mut wanted = document.to_value(Reader::Kustomize).map_err(|error| whole(Reason::Unreadable(error.kind)))?;
    match wanted.get_mut("resources") {
        Some(Value::Array(entries)) => change(entries),
        _ => return Err(whole(Reason::NoResources)),
    }
    rewritten(file, &wanted)
}

fn rewritten(file: &File<'_>, wanted: &Value) -> Result<String, Refused> {
    let edited = edit(file, 1, wanted, Reader::Kustomize, false)?;
    match edited.refused.first() {
        Some(refused) => Err(refused.clone()),
        None => Ok(edited.text),
    }
}

fn resources<'f, 'a>(file: &'f File<'a>) -> Result<&'f Sequence<'a>, Refused> {
    let document = document(file, 1)?;
    let list =
        document.root.get("resources").filter(|node| node.properties.is_none()).and_then(|node| node.as_sequence());
    let list = list.filter(|list| {
        list.items.iter().all(|item| {
            item.node.as_scalar().is_some_and(|scalar| single_line(scalar.style)) && item.node.properties.is_none()
        })
    });
    match list {
        Some(list) if document.unknown_layout.is_none() => Ok(list),
        Some(_) => Err(whole(Reason::Layout)),
        None => Err(whole(Reason::NoResources)),
    }
}

fn single_line(style: Style) -> bool {
    matches!(style, Style::Plain | Style::Single | Style::Double)
}

/// Returns the edited text, if it differs from the old one only by this change to the list.
fn checked(file: &File<'_>, edited: String, change: impl FnOnce(&mut Vec<Value>)) -> Result<String, Refused> {
    let mismatch = || whole(Reason::Mismatch);
    let read = |file: &File<'_>| {
        file.documents.iter().map(|document| document.to_value(Reader::Kustomize)).collect::<Result<Vec<_>, _>>()
    };
    let mut wanted = read(file).map_err(|error| whole(Reason::Unreadable(error.kind)))?;
    match wanted.first_mut().and_then(|value| value.get_mut("resources")) {
        Some(Value::Array(entries)) => change(entries),
        _ => return Err(whole(Reason::NoResources)),
    }
    let read_back = parse(edited.as_bytes()).ok().and_then(|result| read(&result).ok());
    if read_back == Some(wanted) { Ok(edited) } else { Err(mismatch()) }
}
