//! The reasons of conditions, each with its meaning and remedy (class.md C37). [`Reason`]s belong to the condition
//! `Ready` of bindings, [`Remark`]s to all other conditions of classes and bindings. The write-back kinds have their
//! own reasons in the crate `writeback`.

mod by_kind;
mod hint;
mod remark;
mod vocabulary;

pub use by_kind::{FILLED_FIRST, REFUSED_REPAIR, REMOVE_THE_FIELD, UNDO_IN_THE_OBJECT};
pub use hint::Hint;
pub use remark::Remark;
pub use vocabulary::vocabulary;

vocabulary! {
    /// Reason of a binding's condition `Ready`, and label of the failure metrics. The set is closed.
    Reason {
        /// All objects are applied and recorded (Ready=True).
        BindingRecorded,
        /// The objects are being applied (Ready=Unknown).
        Applying,
        /// The class does not exist or is being deleted.
        ClassNotFound,
        /// The class is invalid as a whole, so namespaces keep what they have. A new one gets only the guardrails and
        /// namespace metadata of the latest accepted revision.
        ClassInvalid,
        /// The class label or the class was removed; after optOutDelay, the objects are deleted, or with onDelete: Orphan no longer managed.
        OptingOut,
        /// The team that the namespace names is missing. What depends on its values stays as it is.
        TeamNotFound,
        /// A variable has no value, or a rendered value is invalid.
        RenderFailed,
        /// Two items are the same object.
        DuplicateResource,
        /// The policy denies a kind.
        GVKDenied,
        /// The API server does not serve a kind.
        KindNotFound,
        /// The objects of a kind cannot be read or watched, or requests for them are very slow (Ready=Unknown).
        KindUnreachable,
        /// The object that an item copies does not exist. Existing copies are kept.
        SourceNotFound,
        /// An object with that name exists and does not belong to the class.
        NotOwned,
        /// An object has the operator's marks, but is neither in the class nor in the binding. It is never deleted.
        Unrecorded,
        /// An object differs from the class: it was changed again after a repair, or the class does not repair changes.
        Drifted,
        /// Another field manager owns a field, and the class does not take it over.
        ApplyConflict,
        /// The API server rejects the manifest as invalid.
        InvalidManifest,
        /// The object differs from its class in a field that cannot be changed.
        ImmutableField,
        /// The controller lacks an RBAC permission.
        Forbidden,
        /// A quota is exhausted.
        QuotaExceeded,
        /// An admission webhook or policy denied the request.
        AdmissionDenied,
        /// An admission webhook or policy changes a value that the class sets.
        AdmissionChanged,
        /// An apply failed for another reason, usually a temporary one.
        ApplyFailed,
        /// A delete failed.
        DeleteFailed,
        /// An object is being deleted, but its finalizers are not done.
        DeleteBlocked,
        /// The inventory cannot be read.
        InventoryCorrupted,
        /// Old and new objects together exceed the limit of the inventory.
        InventoryTooLarge,
        /// The namespace is being deleted.
        NamespaceTerminating,
        /// The namespace is outside the operator's scope. Its objects are kept and no longer reconciled
        /// (Ready=Unknown).
        OutOfScope,
        /// Another instance of the operator manages this namespace.
        OtherInstance,
        /// An annotation suspends all writes.
        Suspended,
        /// The namespace waits for a licence.
        LicenceRequired,
    }
}

impl Reason {
    /// With these, the operator does not try to apply the class, so they say nothing about a revision.
    pub const ON_HOLD: [Self; 5] =
        [Self::OptingOut, Self::Suspended, Self::LicenceRequired, Self::ClassNotFound, Self::ClassInvalid];

    /// Whether something is wrong that nobody has asked for. The alert `NsclassNamespacesFailing` and both dashboards
    /// count these. The licence has an alert of its own.
    pub fn is_failure(self) -> bool {
        !matches!(
            self,
            Self::BindingRecorded
                | Self::Applying
                | Self::OptingOut
                | Self::NamespaceTerminating
                | Self::OutOfScope
                | Self::Suspended
                | Self::LicenceRequired
        )
    }

    /// The one that a condition names, if this version knows it.
    pub fn named(word: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|reason| reason.as_str() == word)
    }

    /// What to do about it, for an object of any kind. See [`Self::remedy_for`].
    pub fn remedy(self) -> &'static str {
        match self {
            Self::BindingRecorded | Self::Applying => "nothing to do",
            Self::ClassNotFound => "create the class, or correct the namespace's label nsclass.io/name",
            Self::ClassInvalid => "correct the class; its condition Accepted says what is wrong",
            Self::OptingOut => "to keep the objects, restore the label nsclass.io/name or the class before that time",
            Self::TeamNotFound => "create the NamespaceTeam, or correct the namespace's label nsclass.io/team",
            Self::RenderFailed => {
                "set or correct the labels or annotations, give the variable a default, or correct the item"
            }
            Self::DuplicateResource => "remove or rename one of the two items",
            Self::GVKDenied => {
                "correct or remove the item; the message says whether the operator's configuration can allow it"
            }
            Self::KindNotFound => {
                "check the spelling of kind and apiVersion. If the kind is served in another version, change the item's \
                 apiVersion; otherwise install the CRD of that kind, or remove the item"
            }
            Self::KindUnreachable => {
                "repair the APIService or the webhooks of that kind, or run nsclass rbac-check to see whether the \
                 controller may watch it; no object of that kind is removed meanwhile"
            }
            Self::SourceNotFound => {
                "check the spelling in nsclass.io/from, or create that object; it is copied as soon as it exists"
            }
            Self::Drifted => "stop the other client, undo its change, or set drift: Ignore on the class",
            Self::NotOwned => {
                "rename the item, or let the class take the object over: with adoption: IfEqual if it is as the item says, \
                 or with adoption: Adopt, which overwrites it"
            }
            Self::Unrecorded => {
                "add the object to the class, or keep it by removing its labels and annotations under nsclass.io/"
            }
            Self::ApplyConflict => {
                "remove the field from the other manager's configuration, or undo its change. For namespaceMetadata and \
                 the ServiceAccount default, adoption: Adopt takes over a value that was there before the class"
            }
            Self::InvalidManifest => "correct the item, or the keys that it reads",
            Self::ImmutableField => {
                "give the item the value that the object has, or add the object to the namespace's annotation nsclass.io/except"
            }
            Self::Forbidden => {
                "grant the controller's ServiceAccount the missing permission; nsclass rbac-check prints a \
                 ClusterRole for it"
            }
            Self::QuotaExceeded => "raise the quota",
            Self::AdmissionDenied => {
                "change the item so that the webhook or policy accepts it, or exempt the namespace"
            }
            Self::AdmissionChanged => {
                "exempt the object from the mutating webhook or policy, or put its value into the class"
            }
            Self::ApplyFailed | Self::DeleteFailed => "wait for the next retry; if it keeps failing, fix the cause",
            Self::DeleteBlocked => "wait for the controllers behind these finalizers",
            Self::InventoryCorrupted => "nothing is deleted; the operator's log says what cannot be read",
            Self::InventoryTooLarge => "make the class smaller, or change it in two steps",
            Self::NamespaceTerminating => "nothing to do; the binding is deleted with the namespace",
            Self::OutOfScope => "change the namespace's labels or the scope so that the scope selects the namespace",
            Self::OtherInstance => "exclude the namespace from the scope of one of the two instances",
            Self::Suspended => {
                "run the command in the message, or remove the annotation nsclass.io/suspend from the manifest that has it"
            }
            Self::LicenceRequired => {
                "create a Secret with a valid licence and the label nsclass.io/licence in the operator's namespace; \
                 nsclass licence show checks it"
            }
        }
    }

    /// Whether a retry can succeed although nothing that we watch has changed.
    pub fn is_retried(self) -> bool {
        matches!(
            self,
            Self::KindNotFound
                | Self::KindUnreachable
                | Self::NotOwned
                | Self::ApplyConflict
                | Self::InvalidManifest
                | Self::ImmutableField
                | Self::Forbidden
                | Self::QuotaExceeded
                | Self::AdmissionDenied
                | Self::AdmissionChanged
                | Self::ApplyFailed
                | Self::DeleteFailed
                | Self::DeleteBlocked
                | Self::InventoryCorrupted
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c37_every_reason_is_one_word_and_says_what_to_do() {
        let words: std::collections::BTreeSet<_> = Reason::ALL.iter().map(|r| r.as_str()).collect();
        assert_eq!(words.len(), Reason::ALL.len());
        for reason in Reason::ALL {
            assert!(reason.as_str().chars().all(char::is_alphanumeric), "{reason}");
            assert!(reason.meaning().ends_with('.') && !reason.meaning().starts_with(' '), "{reason}");
            assert!(reason.remedy().len() > 10 && !reason.remedy().ends_with('.'), "{reason}");
        }
    }

    #[test]
    fn c37_the_remedy_for_a_missing_kind_or_source_begins_with_the_spelling() {
        for reason in [Reason::KindNotFound, Reason::SourceNotFound] {
            assert!(reason.remedy().starts_with("check the spelling"), "{reason}");
        }
    }

    /// The dashboard shows a meaning as plain text.
    #[test]
    fn c37_no_meaning_has_backticks() {
        for meaning in Reason::ALL.map(Reason::meaning).into_iter().chain(Remark::ALL.map(Remark::meaning)) {
            assert!(!meaning.contains('`'), "{meaning}");
        }
    }
}
