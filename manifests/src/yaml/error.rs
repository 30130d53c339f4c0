//! Why a file could not be parsed.

use super::{MAX_BYTES, MAX_DEPTH, MAX_DOCUMENTS, MAX_NODES, Position};

/// A parse error and its position. Line and column count from 1.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("document {document}, line {}, column {}: {kind}", position.line, position.column)]
pub struct Error {
    /// The document with the error, from 1.
    pub document: usize,
    /// The position in the file.
    pub position: Position,
    /// What is wrong.
    pub kind: ErrorKind,
}

/// What is wrong with a file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ErrorKind {
    /// The file is not UTF-8.
    #[error("the file is not UTF-8; save it as UTF-8")]
    NotUtf8,
    /// More than `MAX_BYTES`.
    #[error("the file has {0} bytes, but at most {MAX_BYTES} are supported; split it")]
    TooLarge(usize),
    /// More than [`MAX_DOCUMENTS`].
    #[error("the file has more than {MAX_DOCUMENTS} documents; split it")]
    TooManyDocuments,
    /// More than `MAX_NODES`.
    #[error("the file has more than {MAX_NODES} values; split it")]
    TooManyNodes,
    /// Nested deeper than [`MAX_DEPTH`].
    #[error("values are nested more than {MAX_DEPTH} levels deep; reduce the nesting")]
    TooDeep,
    /// A character that readers of YAML 1.1 refuse or treat as a line break.
    #[error("the character U+{:04X} is not allowed here; write it as an escape in double quotes", u32::from(*.0))]
    Character(char),
    /// An escape in double quotes that YAML 1.1 does not support.
    #[error("Kubernetes and kustomize do not support the escape `{0}`; write the character itself")]
    Escape(String),
    /// Content after `...` without a `---`, which kustomize silently drops.
    #[error("content follows `...` without a `---`, and kustomize would drop it; add `---` before it")]
    ContentAfterEnd,
    /// Text on the line of a `---`, or a line of text that begins with `---`.
    #[error(
        "text follows `---` on the same line, and tools that split files at `---` lose it; move it to the next line"
    )]
    SeparatorContent,
    /// Syntax that only YAML 1.2 supports.
    #[error(
        "Kubernetes and kustomize cannot read `{0}`, which only YAML 1.2 supports; put it in quotes, or write it in a simpler way"
    )]
    Unportable(String),
    /// A tab where indentation is expected.
    #[error("a tab is used for indentation; replace it with spaces")]
    Tab,
    /// The file is not valid YAML.
    #[error("{0}")]
    Syntax(String),
}
