use crate::path::FolderPath;

/// Why a change is not written.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The folder is not valid, so nothing is written to it.
    #[error("the folder is not valid: {0}")]
    NotValid(String),
    /// The object is a Secret, and there is nothing to encrypt it with (F39).
    #[error("{0} is a Secret, and Secrets are never written unencrypted; encrypt and commit it by hand")]
    Secret(String),
    /// The document was not encrypted by nsclass or shares its file with others, so that it cannot be replaced as a
    /// whole (F39).
    #[error(
        "{0} is a Secret that nsclass did not encrypt, or that shares its file with other documents; remove the document, and nsclass writes it to a new file"
    )]
    Clear(String),
    /// The live object is incomplete: a required field is missing or has the wrong type.
    #[error("the live object has no {0}; pass the complete object")]
    NoObject(&'static str),
    /// The kind is unknown.
    #[error(
        "the kind {0} is unknown, so its scope and its file cannot be determined; pass the API resources of the cluster"
    )]
    UnknownKind(String),
    /// The document and the live object have different API versions.
    #[error(
        "{document} has the apiVersion {written}, but the live object has {live}; read the live object as {written}, or \
         change the document if that version is no longer served"
    )]
    Version {
        /// The document.
        document: String,
        /// Its apiVersion.
        written: String,
        /// The live object's.
        live: String,
    },
    /// The context sets the field, so a change in the document would have no effect (F31).
    #[error("{document}: {field} is set by {by}; change it there")]
    Overridden {
        /// The document.
        document: String,
        /// The field.
        field: String,
        /// What sets it.
        by: String,
    },
    /// The document cannot be edited (F32, F42).
    #[error("{document}: {reason}")]
    Edit {
        /// The document.
        document: String,
        /// Why.
        reason: crate::edit::Refused,
    },
    /// No document describes this object.
    #[error("no document describes {0}; there is nothing to delete")]
    NotFound(String),
    /// A new file cannot be created.
    #[error("{path}: {what}")]
    NewFile {
        /// Its path.
        path: FolderPath,
        /// Why not, and what to change.
        what: String,
    },
    /// A document that kustomize omits describes the same object (F18).
    #[error(
        "{document} describes the same object, but its annotation config.kubernetes.io/local-config keeps it out of the cluster; rename or remove it"
    )]
    Local {
        /// The document.
        document: String,
    },
    /// The entry of a deleted file cannot be removed from its kustomization (F34).
    #[error("{kustomization}: the entry for {file} cannot be removed: {reason}")]
    Entry {
        /// The kustomization.
        kustomization: FolderPath,
        /// The deleted file.
        file: FolderPath,
        /// Why.
        reason: String,
    },
    /// The files of an overlay cannot express the change of an object (F72).
    #[error("{object}: {what}")]
    Overlay {
        /// The object.
        object: String,
        /// Why not, and what to change.
        what: String,
    },
    /// The new files would not render to the live objects, or would change other documents (F33).
    #[error("{document}: {what}")]
    Check {
        /// The document that would be wrong.
        document: String,
        /// What would be wrong, and what to change.
        what: String,
    },
}

impl Refusal {
    /// The category, for metrics and condition reasons.
    pub fn category(&self) -> &'static str {
        match self {
            Self::NotValid(_) => "folder-not-valid",
            Self::Secret(_) | Self::Clear(_) => "secret",
            Self::NoObject(_) => "no-object",
            Self::UnknownKind(_) => "unknown-kind",
            Self::Version { .. } => "other-version",
            Self::Overridden { .. } => "overridden",
            Self::Edit { reason, .. } => reason.reason.category(),
            Self::NotFound(_) => "not-found",
            Self::NewFile { .. } => "new-file",
            Self::Local { .. } => "local-config",
            Self::Entry { .. } => "entry",
            Self::Overlay { .. } => "overlay",
            Self::Check { .. } => "check",
        }
    }
}
