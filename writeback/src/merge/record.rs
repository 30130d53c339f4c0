//! The agreed state of one object: what its document and the live object had when they last agreed. It is the base of
//! the three-way merge. It has hashes only, also of the names of fields.

use base64::{Engine, engine::general_purpose::STANDARD};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error};

use super::{
    hidden::Hidden,
    key::{Key, UNKNOWN},
};

/// The hash of the path of the whole object.
pub(super) const ROOT: u64 = 0;
/// How many earlier values of one document are remembered.
const MAX_EARLIER: usize = 128;
/// The size of a stored field, in bytes.
const FIELD_BYTES: usize = 26;

/// The agreed state of an object. The default means that the object was seen, and that nothing is agreed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
#[allow(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub(crate) struct Record {
    /// The hash of the object's UID.
    pub(super) uid: u64,
    /// The hash of the last document that had no change waiting for an applier.
    pub(super) document: u64,
    /// When a tool last wrote the object, in seconds.
    pub(super) applied: i64,
    /// When somebody last wrote it by hand, in seconds, or 0.
    pub(super) edited: i64,
    /// The hash of the last write of each field manager, as of the last version without an open change. Empty if they
    /// are not known.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) writes: Vec<u64>,
    /// The same for the last version that was seen. Empty if this record is that of an earlier version.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) seen_writes: Vec<u64>,
    /// Whether the document stays if the object is deleted, because that may not be what a person wanted.
    pub(super) is_held: bool,
    /// Whether no rule selects the object any longer.
    pub(super) is_unselected: bool,
    /// Whether Flux or Argo CD has applied the object.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_from_gitops: bool,
    /// Whether the last version that was seen asked for a document.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) asks_to_add: bool,
    /// Whether the last version that was seen asked that the document be removed with the object.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) asks_to_prune: bool,
    /// The hash of the UID of its namespace, if that is known.
    #[serde(with = "zero_for_none")]
    pub(super) namespace: Option<u64>,
    /// The hash of the selectors with which it was last seen, if they are known.
    #[serde(with = "zero_for_none")]
    pub(super) selection: Option<u64>,
    /// The hash of the outermost kustomization that included its document, if one did.
    #[serde(with = "zero_for_none")]
    pub(super) includer: Option<u64>,
    /// The paths of live fields that a commit has removed. An applier can still remove them, also after a revert.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) withdrawn: Vec<u64>,
    /// The hashes of values that the document had before, oldest first. A late applier can still set them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) earlier: Vec<u64>,
    /// Only version 0.14 has stored these: the paths to which a rollback gave a value that can be secret. The next
    /// merge hides their words instead.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) unproven: Vec<u64>,
    /// What the object has hidden. This is stored in a record of its own, in which all other fields are empty, because it
    /// must outlive the agreed state and the target.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) hidden: Option<Box<Hidden>>,
    /// In a stored record: the commit on top of which a change of this object is being pushed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) pushing: Option<Box<str>>,
    /// Ordered by path.
    #[serde(serialize_with = "encode", deserialize_with = "decode")]
    pub(super) fields: Box<[Field]>,
}

/// The agreed state of a field. Each side has its own hash, because equal values can have different forms.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Field {
    pub(super) path: u64,
    pub(super) live: u64,
    pub(super) git: u64,
    /// How the field was divided into fields with their own state, or 0 if it was not.
    pub(super) shape: u8,
    /// Whether both sides meant the same.
    pub(super) is_equal: bool,
}

impl Field {
    /// A field of which nothing is agreed. If its sides differ, that is a conflict.
    pub(super) fn unknown(path: u64) -> Self {
        Self { path, live: UNKNOWN, git: UNKNOWN, shape: 0, is_equal: false }
    }
}

impl Record {
    pub(super) fn field(&self, path: u64) -> Option<Field> {
        self.fields.binary_search_by_key(&path, |field| field.path).ok().map(|at| self.fields[at])
    }

    /// Whether the object was seen in the namespace with this UID. A record that does not say matches every UID.
    pub(super) fn is_in(&self, key: &Key, uid: &str) -> bool {
        self.namespace.is_none_or(|seen| seen == key.text(ROOT, uid))
    }

    /// Whether a commit has taken the document out of its kustomization. `includers` include it now.
    pub(super) fn is_switched_off(&self, includers: &[u64]) -> bool {
        self.includer.is_some_and(|includer| !includers.contains(&includer))
    }

    /// This record, when it stays although a later version was seen.
    pub(super) fn kept(&self) -> Self {
        Self { seen_writes: Vec::new(), ..self.clone() }
    }

    /// Adds to the earlier values.
    pub(super) fn remember(&mut self, values: impl IntoIterator<Item = u64>) {
        for value in values.into_iter().filter(|value| *value > UNKNOWN) {
            self.earlier.retain(|known| *known != value);
            self.earlier.push(value);
        }
        self.earlier.drain(..self.earlier.len().saturating_sub(MAX_EARLIER));
    }

    pub(super) fn root(&self) -> Field {
        self.field(ROOT).unwrap_or(Field::unknown(ROOT))
    }
}

/// The stored form of a hash that can be missing.
mod zero_for_none {
    use serde::{Deserialize, Deserializer, Serializer};

    #[allow(clippy::ref_option, reason = "serde passes a reference")]
    pub(super) fn serialize<S: Serializer>(hash: &Option<u64>, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_u64(hash.unwrap_or(0))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
        u64::deserialize(deserializer).map(|hash| (hash != 0).then_some(hash))
    }
}

/// Writes the fields as base64. Each has three little-endian hashes, and one byte each for `shape` and `is_equal`.
fn encode<S: Serializer>(fields: &[Field], serializer: S) -> Result<S::Ok, S::Error> {
    let mut bytes = Vec::with_capacity(fields.len() * FIELD_BYTES);
    for field in fields {
        bytes.extend([field.path, field.live, field.git].map(u64::to_le_bytes).as_flattened());
        bytes.extend([field.shape, field.is_equal.into()]);
    }
    serializer.serialize_str(&STANDARD.encode(bytes))
}

fn decode<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Box<[Field]>, D::Error> {
    let bytes = STANDARD.decode(String::deserialize(deserializer)?).map_err(Error::custom)?;
    let field = |bytes: &[u8]| {
        let (&[path, live, git], &[shape, is_equal]) = bytes.as_chunks() else { return None };
        let [path, live, git] = [path, live, git].map(u64::from_le_bytes);
        Some(Field { path, live, git, shape, is_equal: is_equal != 0 })
    };
    bytes.chunks(FIELD_BYTES).map(field).collect::<Option<_>>().ok_or_else(|| Error::custom("a field is incomplete"))
}
