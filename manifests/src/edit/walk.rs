//! Walks through a document and the wanted value side by side, and collects the changes.

use super::{
    change::Change,
    emit::Formatting,
    path::Path,
    refused::{Reason, Refused},
};
use crate::{
    substitution::{can_become, has_variable, keeps_variables},
    yaml::{Content, Document, File, Node, Position, Reader, Style},
};
use serde_json::Value;

/// The position of a node, as far as it matters for replacing it.
#[derive(Clone, Copy, Debug)]
pub(super) enum Slot {
    /// The whole document.
    Root,
    /// After the colon of a key at `column`.
    Value { colon: usize, column: usize },
    /// After a dash at `column`.
    Item { dash: usize, column: usize },
    /// In a flow collection, after a colon if there is one.
    Flow { colon: Option<usize> },
}

impl Slot {
    /// The column of the key or dash that owns the node.
    pub(super) fn column(self) -> usize {
        match self {
            Self::Value { column, .. } | Self::Item { column, .. } => column,
            Self::Root | Self::Flow { .. } => 0,
        }
    }

    pub(super) fn is_flow(self) -> bool {
        matches!(self, Self::Flow { .. })
    }
}

/// Collects the changes that give a document the wanted value.
pub(super) struct Walk<'f, 'a> {
    pub file: &'f File<'a>,
    pub document: &'f Document<'a>,
    pub reader: Reader,
    pub formatting: Formatting<'a>,
    /// Whether nothing replaces a `${NAME}` in this document, so that a text with one can change.
    pub is_literal: bool,
    pub changes: Vec<Change>,
    pub refused: Vec<Refused>,
}

impl<'f, 'a> Walk<'f, 'a> {
    pub(super) fn text(&self) -> &'a str {
        self.file.text
    }

    pub(super) fn change(&mut self, range: std::ops::Range<usize>, text: impl Into<String>) {
        self.changes.push(Change::new(range, text));
    }

    /// Changes `node` to `wanted`. Returns its new value, which is `current` if the change is refused.
    pub(super) fn node(
        &mut self,
        path: Path<'_>,
        slot: Slot,
        node: &'f Node<'a>,
        current: &Value,
        wanted: &Value,
    ) -> Value {
        if same(current, wanted) {
            return current.clone();
        }
        if let Some(reason) = edit_blocker(node) {
            let needs_no_edit = !self.is_literal && differs_only_by_substitution(current, wanted);
            let reason = if needs_no_edit { Reason::SubstitutedValue } else { reason };
            return self.refuse(path, node, reason, current);
        }

        match (&node.content, current, wanted) {
            (Content::Mapping(mapping), Value::Object(current), Value::Object(wanted))
                if !wanted.is_empty() && !mapping.entries.is_empty() =>
            {
                if mapping.flow {
                    self.flow_mapping(path, node, mapping, current, wanted)
                } else {
                    self.block_mapping(path, slot, node, mapping, current, wanted)
                }
            }
            (Content::Sequence(sequence), Value::Array(current), Value::Array(wanted))
                if !wanted.is_empty() && !sequence.items.is_empty() =>
            {
                if sequence.flow {
                    self.flow_sequence(path, node, sequence, current, wanted)
                } else {
                    self.block_sequence(path, slot, node, sequence, current, wanted)
                }
            }
            (Content::Scalar(scalar), _, wanted) if !is_collection(wanted) => {
                if !self.is_literal && has_variable(&scalar.text) && !keeps_variables(&scalar.text, wanted) {
                    return self.refuse(path, node, variable_blocker(&scalar.text, wanted), current);
                }
                self.scalar(path, slot, node, scalar, current, wanted)
            }
            _ => self.replace(path, slot, node, current, wanted),
        }
    }

    /// Records why `node` is not edited, and returns its value.
    pub(super) fn refuse(&mut self, path: Path<'_>, node: &Node<'_>, reason: Reason, current: &Value) -> Value {
        self.refused.push(Refused { path: path.to_string(), position: Some(self.position(node)), reason });
        current.clone()
    }

    fn position(&self, node: &Node<'_>) -> Position {
        self.file.position(node.full_start())
    }

    /// Whether there is a comment in this range.
    pub(super) fn has_comment(&self, range: &std::ops::Range<usize>) -> bool {
        self.document.comments.iter().any(|comment| range.contains(&(comment.start as usize)))
    }
}

/// Why a node cannot be edited without changing other nodes.
pub(super) fn edit_blocker(node: &Node<'_>) -> Option<Reason> {
    if node.anchor().is_some() {
        return Some(Reason::Anchor);
    }
    if node.tag().is_some() {
        return Some(Reason::Tag);
    }
    match &node.content {
        Content::Alias(_) => Some(Reason::Alias),
        Content::Mapping(mapping) if mapping.entries.iter().any(|entry| entry.key.is_merge()) => Some(Reason::MergeKey),
        _ => None,
    }
}

/// Why a node cannot be removed or replaced as a whole: it contains a value that other nodes use, or a variable that is
/// substituted later.
pub(super) fn removal_blocker(node: &Node<'_>) -> Option<Reason> {
    // Tags inside the node are removed with it.
    match edit_blocker(node) {
        Some(Reason::Tag) | None => {}
        reason => return reason,
    }
    match &node.content {
        Content::Scalar(scalar) => has_variable(&scalar.text).then_some(Reason::LostVariable),
        Content::Mapping(mapping) => mapping
            .entries
            .iter()
            .find_map(|entry| removal_blocker(&entry.key).or_else(|| removal_blocker(&entry.value))),
        Content::Sequence(sequence) => sequence.items.iter().find_map(|item| removal_blocker(&item.node)),
        Content::Alias(_) => None,
    }
}

/// Why a text with variables keeps its value: either the live value follows from it, or a variable would be lost.
pub(super) fn variable_blocker(text: &str, live: &Value) -> Reason {
    if can_become(text, live) { Reason::SubstitutedValue } else { Reason::LostVariable }
}

/// Whether `live` is what `written` becomes when its variables are substituted.
fn differs_only_by_substitution(written: &Value, live: &Value) -> bool {
    match (written, live) {
        (Value::Object(written), Value::Object(live)) => written.keys().chain(live.keys()).all(|key| {
            differs_only_by_substitution(written.get(key).unwrap_or_default(), live.get(key).unwrap_or_default())
        }),
        (Value::Array(written), Value::Array(live)) => {
            written.len() == live.len()
                && written.iter().zip(live).all(|(written, live)| differs_only_by_substitution(written, live))
        }
        (Value::String(text), _) if can_become(text, live) => true,
        _ => same(written, live),
    }
}

pub(super) fn is_collection(value: &Value) -> bool {
    match value {
        Value::Object(object) => !object.is_empty(),
        Value::Array(items) => !items.is_empty(),
        _ => false,
    }
}

/// Compares values as the API server does: whole numbers equal their floats, and null equals an absent field.
pub(super) fn same(current: &Value, wanted: &Value) -> bool {
    match (current, wanted) {
        (Value::Object(current), Value::Object(wanted)) => {
            wanted.iter().all(|(key, wanted)| current.get(key).is_some_and(|current| same(current, wanted)))
                && current.iter().all(|(key, current)| current.is_null() || wanted.contains_key(key))
        }
        (Value::Array(current), Value::Array(wanted)) => {
            current.len() == wanted.len() && current.iter().zip(wanted).all(|(current, wanted)| same(current, wanted))
        }
        // Integers are compared exactly, all other numbers as floats, as the API server does.
        (Value::Number(current), Value::Number(wanted))
            if current.is_f64() || wanted.is_f64() || !current.is_i64() || !wanted.is_i64() =>
        {
            current.as_f64() == wanted.as_f64()
        }
        _ => current == wanted,
    }
}

/// Whether a scalar is a block scalar.
pub(super) fn is_block(style: Style) -> bool {
    matches!(style, Style::Literal | Style::Folded)
}
