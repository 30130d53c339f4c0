//! Converts a document to JSON, as a reader would.

mod convert;

use super::{
    node::{Content, Document, Node},
    resolve::Reader,
};
use convert::Convert;
use serde_json::Value;
use std::collections::HashMap;

/// How many nodes the aliases of a document may expand to.
const ALIAS_BUDGET: usize = 100_000;

/// A value that a reader would refuse or change.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{kind}")]
pub struct ValueError {
    /// Its byte offset.
    pub offset: u32,
    /// What is wrong.
    pub kind: ValueErrorKind,
}

/// What is wrong with a value.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ValueErrorKind {
    /// A duplicate key.
    #[error("duplicate key `{0}`; remove one")]
    DuplicateKey(String),
    /// A key that is not a string for this reader.
    #[error("the key `{0}` is not a string; quote it")]
    Key(String),
    /// `.inf`, `.nan`, and times that Go cannot write.
    #[error("`{0}` cannot be written as JSON; quote it, or use another value")]
    NotJson(String),
    /// A tag that readers interpret differently.
    #[error("the tag `{0}` is not supported; write the value without it")]
    Tag(String),
    /// A `<<` that merges something other than a mapping.
    #[error("`<<` merges something that is not a mapping; write the keys out")]
    Merge,
    /// An alias that refers to itself, or is nested too deep.
    #[error("aliases are nested too deep, or refer to themselves; write the values out")]
    AliasDepth,
    /// Aliases that expand to too many values.
    #[error("aliases expand to more than {ALIAS_BUDGET} values; write them out, or use fewer")]
    AliasBudget,
    /// A value that kustomize changes. It writes every document again after reading it, and not all scalars survive
    /// that.
    #[error(
        "kustomize changes this value when it reads it (a folded line that begins with a space, several line breaks at the end, or an anchor without a value); use a literal block (`|`) or quotes"
    )]
    Rewritten,
}

impl<'a> Document<'a> {
    /// The document as `reader` reads it; null if it is empty.
    ///
    /// # Errors
    /// A value that the reader would refuse or change.
    pub fn to_value(&self, reader: Reader) -> Result<Value, ValueError> {
        self.node_value(&self.root, reader)
    }

    /// A key of this document as `reader` reads it.
    ///
    /// # Errors
    /// As [`Document::to_value`].
    pub(crate) fn key_text(&self, key: &Node<'a>, reader: Reader) -> Result<String, ValueError> {
        let anchors = if matches!(key.content, Content::Alias(_)) { self.anchors() } else { HashMap::new() };
        self.convert(anchors, reader).key(key)
    }

    fn convert<'n>(&self, anchors: HashMap<usize, &'n Node<'a>>, reader: Reader) -> Convert<'n, 'a> {
        let last_comment = self.comments.last().map_or(0, |comment| comment.start);
        Convert { anchors, reader, depth: 0, aliased: 0, budget: ALIAS_BUDGET, last_comment }
    }

    fn anchors<'n>(&'n self) -> HashMap<usize, &'n Node<'a>> {
        let mut anchors = HashMap::new();
        register(&self.root, &mut anchors);
        anchors
    }

    /// A node of this document as `reader` reads it.
    ///
    /// # Errors
    /// As [`Document::to_value`].
    pub(crate) fn node_value(&self, node: &Node<'a>, reader: Reader) -> Result<Value, ValueError> {
        self.convert(self.anchors(), reader).node(node, false)
    }
}

/// Collects the node of each anchor.
fn register<'n, 'a>(node: &'n Node<'a>, anchors: &mut HashMap<usize, &'n Node<'a>>) {
    if let Some(id) = node.anchor() {
        anchors.insert(id, node);
    }
    match &node.content {
        Content::Mapping(mapping) => mapping.entries.iter().for_each(|entry| {
            register(&entry.key, anchors);
            register(&entry.value, anchors);
        }),
        Content::Sequence(sequence) => sequence.items.iter().for_each(|item| register(&item.node, anchors)),
        Content::Scalar(_) | Content::Alias(_) => {}
    }
}
