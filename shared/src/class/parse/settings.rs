//! How the object of an item is managed.

use std::collections::BTreeMap;

use crate::api::{Adoption, Drift, FieldId, Immutable, OnDelete};

/// The settings of the class that an item is from, or of the item itself (class.md C151). The class that includes it cannot
/// change them (C62).
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ItemSettings {
    /// What to do if the object exists already.
    pub adoption: Adoption,
    /// What to do when others change the object.
    pub drift: Drift,
    /// What to do when an edit changes an immutable field.
    pub immutable: Immutable,
    /// What to do with the object when it is no longer needed, if the item or the class that it is included from says
    /// so. Otherwise the class of the namespace decides.
    pub on_delete: Option<OnDelete>,
}

/// The keys of `namespaceMetadata` that come from included classes, each with the name and the settings of its class.
pub type IncludedKeys = BTreeMap<FieldId, (String, ItemSettings)>;
