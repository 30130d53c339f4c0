/// How severe a finding is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Severity {
    /// The folder is not valid, and nothing is written to it.
    Refusal,
    /// The folder is valid, but something needs attention.
    Warning,
    /// Information only.
    Note,
}

macro_rules! reasons {
    ($($(#[doc = $meaning:literal])+ $name:ident $severity:ident $remedy:literal,)*) => {
        /// The kind of a finding, also the `reason` of the condition `RepositoryValid`.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Reason {
            $($(#[doc = $meaning])+ $name,)*
        }

        impl Reason {
            /// Every reason.
            pub const ALL: &[Self] = &[$(Self::$name),*];

            /// The reason as a string, for conditions, metrics and JSON.
            pub fn as_str(self) -> &'static str {
                match self { $(Self::$name => stringify!($name),)* }
            }

            /// What it means, in a sentence.
            pub fn meaning(self) -> &'static str {
                match self { $(Self::$name => concat!($($meaning),+).trim(),)* }
            }

            /// What to do, in the imperative. The remedy of a finding is more specific.
            pub fn remedy(self) -> &'static str {
                match self { $(Self::$name => $remedy,)* }
            }

            /// How severe findings with this reason are.
            pub fn severity(self) -> Severity {
                match self { $(Self::$name => Severity::$severity,)* }
            }
        }
    };
}

reasons! {
    /// A file or a directory cannot be read.
    Unreadable Refusal "make it readable, or exclude it with .sourceignore",
    /// A file or the folder exceeds a size limit.
    TooLarge Refusal "make it smaller, choose a smaller path, or exclude it with .sourceignore",
    /// A file is needed, but the path is a symlink.
    Symlink Refusal "replace the symlink with the file itself",
    /// A file is not UTF-8.
    NotUtf8 Refusal "save the file as UTF-8",
    /// A file is not valid YAML, or readers would interpret it differently.
    MalformedYaml Refusal "correct the reported line",
    /// A file contains both objects and other documents.
    MixedFile Refusal "move the documents that are not objects to another file",
    /// A document does not describe exactly one object: it is a list, or has no name.
    UnsupportedDocument Refusal "write each object as its own document, with apiVersion, kind and metadata.name",
    /// A kustomization file is not valid.
    InvalidKustomization Refusal "correct the reported key",
    /// A kustomization uses an unsupported key.
    UnsupportedKustomization Refusal "remove the reported key, or choose a path without that kustomization",
    /// An entry of `resources` or `bases` is not valid.
    InvalidEntry Refusal "correct the reported entry, or copy what it refers to into the folder",
    /// A document gets several namespaces.
    AmbiguousNamespace Refusal "keep one of the reported namespaces",
    /// A kustomization replaces the namespace that a document sets.
    ConflictingNamespace Refusal "set the same namespace in both, or in only one of them",
    /// A namespaced document gets no namespace.
    NoNamespace Refusal "set metadata.namespace, or the namespace of the kustomization",
    /// Two documents describe the same live object.
    DuplicateIdentity Refusal "remove one of the two documents",
    /// A document is included more than once.
    ReachedTwice Refusal "give each kustomization its own copy",
    /// kustomize would render a document incorrectly, or its output cannot be predicted.
    UnsupportedRender Refusal "remove or correct the reported field",
    /// A name or namespace contains a variable that is substituted later.
    Substituted Refusal "replace the variable with its value",
    /// kustomize cannot render the overlay, or may not.
    RenderFailed Refusal "correct what the message reports",
    /// Another controller changes the manifests of this folder before it applies them.
    ForeignContext Refusal "choose another path, or set namespaceContext",
    /// A kustomization outside of the folder builds on it, and has patches, replacements or components.
    PatchedElsewhere Refusal "set overlays to Allowed (--overlays), so that kustomize checks each edit",
    /// `namespaceContext` contradicts the folder or its rules.
    ContextConflict Refusal "correct namespaceContext, or what contradicts it",
    /// The cluster does not have the kind of a document (`unresolved-mapping`).
    UnresolvedMapping Warning "install the CRD of that kind, or correct apiVersion and kind",
    /// A cluster-scoped document has a namespace (`scope-mismatch`).
    ScopeMismatch Warning "remove metadata.namespace",
    /// A Flux or Argo CD object in the folder applies the folder.
    AppliedElsewhere Warning "choose a path that it does not change",
    /// No kustomization deploys a new object.
    NotDeployed Warning "list it in the kustomization if it should be deployed",
    /// Some objects of an overlay cannot be written back. All others are.
    NotManaged Warning "nothing to do, or correct what the message reports",
    /// Changes to a field cannot be written, because it contains a variable that is substituted later
    /// (`substituted-value`).
    SubstitutedValue Note "nothing to do",
    /// Additional information.
    Note Note "nothing to do",
}

impl std::fmt::Display for Reason {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn f20_every_reason_has_a_meaning_and_a_remedy() {
        for reason in Reason::ALL {
            assert!(reason.meaning().ends_with('.') && !reason.meaning().starts_with(' '), "{reason}");
            assert!(reason.remedy().len() > 10 && !reason.remedy().ends_with('.'), "{reason}");
        }
    }
}
