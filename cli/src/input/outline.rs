//! Where the fields of a document are written, and how. The items of a List share one outline, so it is parsed once.

use std::collections::BTreeMap;

use nsclass_manifests::yaml::{self, Node};

/// A field with the fields in it.
#[derive(Debug)]
pub(super) struct Outline {
    /// The line of its key, or where an element of a list begins. The first is 1.
    pub(super) line: usize,
    content: Content,
}

#[derive(Debug)]
enum Content {
    /// `None` for an alias.
    Scalar(Option<Box<str>>),
    List(Vec<Outline>),
    Map(BTreeMap<Box<str>, Outline>),
}

impl Outline {
    /// The outline of the first document that is not empty. `None` if our own parser refuses the text.
    pub(super) fn of(text: &str) -> Option<Self> {
        let file = yaml::parse(text.as_bytes()).ok()?;
        let root = &file.documents.iter().find(|document| !document.is_empty())?.root;
        let line_breaks: Vec<usize> = text.match_indices('\n').map(|(offset, _)| offset).collect();
        Some(Self::of_node(root, root.span.start, &line_breaks))
    }

    fn of_node(node: &Node<'_>, offset: u32, line_breaks: &[usize]) -> Self {
        let content = if let Some(list) = node.as_sequence() {
            let items = list.items.iter().map(|item| Self::of_node(&item.node, item.node.span.start, line_breaks));
            Content::List(items.collect())
        } else if let Some(map) = node.as_mapping() {
            let mut fields = BTreeMap::new();
            for entry in &map.entries {
                let Some(key) = entry.key.as_str() else { continue };
                let field = || Self::of_node(&entry.value, entry.key.span.start, line_breaks);
                fields.entry(key.into()).or_insert_with(field);
            }
            Content::Map(fields)
        } else {
            Content::Scalar(node.as_str().map(Into::into))
        };
        Self { line: 1 + line_breaks.partition_point(|line_break| *line_break < offset as usize), content }
    }

    /// `step` is an index in a list, or a key in a map.
    pub(super) fn child(&self, step: &str) -> Option<&Self> {
        match &self.content {
            Content::Scalar(_) => None,
            Content::List(items) => items.get(step.parse::<usize>().ok()?),
            Content::Map(fields) => fields.get(step),
        }
    }

    pub(super) fn at<'s>(&self, mut steps: impl Iterator<Item = &'s str>) -> Option<&Self> {
        steps.try_fold(self, Self::child)
    }

    pub(super) fn items(&self) -> Option<&[Self]> {
        if let Content::List(items) = &self.content { Some(items) } else { None }
    }

    /// A scalar as it is spelt.
    pub(super) fn text(&self) -> Option<&str> {
        if let Content::Scalar(text) = &self.content { text.as_deref() } else { None }
    }
}
