//! Decodes the metadata of an object, including its `managedFields`.
//!
//! Anyone who can change an object can write almost anything into its metadata. So each field is decoded by itself, and
//! an unreadable one counts as missing: without readable labels and annotations an object is not ours, and without
//! readable `managedFields` it counts as changed. Only the fields that we use are kept, and their size is limited.
//!
//! Each entry of `managedFields` lists the fields that one manager owns. This manager owns `data.color`:
//!
//! ```yaml
//! manager: kubectl-edit
//! operation: Update
//! fieldsV1: { "f:data": { "f:color": {} } }
//! ```

use std::{borrow::Cow, collections::BTreeMap};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::{
    Resource,
    core::{ApiResource, DynamicResourceScope, ObjectMeta},
};
use nsclass_reconcile::{
    live::{
        fields::Tree,
        object::{Held, LiveObject},
    },
    request::Outcome,
    write::transfer::shares_fields,
};
use nsclass_shared::{names, text::short_hash};
use serde::{Deserialize, Deserializer, de::DeserializeOwned};
use serde_json::{Value, json, value::RawValue};

/// The maximum size of `fieldsV1` that is parsed: of our own entry, and of all others together. Ordinary objects have a
/// tenth of it. Parsed, it can use a hundred times its size in memory, so only one entry is parsed at a time.
const MAX_FIELDS_BYTES: usize = 32 << 10;
/// The maximum length of a value that is kept. An object identity has up to 640 characters.
const MAX_VALUE_BYTES: usize = 1 << 10;
/// The maximum number of names in a list, for messages.
const MAX_NAMES: usize = 10;
/// The labels and annotations that show who owns an object, how it was applied, and whether it must stay.
const RELEVANT_KEYS: [&str; 13] = [
    names::ADOPT_FOR_ANNOTATION,
    names::DRIFT_ANNOTATION,
    names::ELSEWHERE_ANNOTATION,
    names::ON_DELETE_ANNOTATION,
    names::MANAGED_LABEL,
    names::OBJECT_CLASS_LABEL,
    names::OBJECT_NAMESPACE_LABEL,
    names::OBJECT_ANNOTATION,
    names::OWNER_UID_ANNOTATION,
    names::LEFT_BEHIND_ANNOTATION,
    names::RENDERED_ANNOTATION,
    names::EXACT_ANNOTATION,
    names::SOURCE_VERSION_ANNOTATION,
];

/// The decoded metadata of an object.
#[derive(Clone, Debug)]
pub struct Seen {
    /// The name, UID and resourceVersion, which a watch needs.
    metadata: ObjectMeta,
    /// The parts that decisions are based on.
    pub live: Box<LiveObject>,
    /// Whether `live` has our entry of `managedFields`, and all others.
    has_all_entries: bool,
    /// Whether there is an entry apart from ours and those of the status.
    has_other_writers: bool,
}

/// What other managers have to do with an object. Each variant includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum OtherManagers {
    /// They have written its status at most.
    None,
    HaveWritten,
    /// They may hold a field that we hold too.
    MayShare,
}

impl Seen {
    /// The resourceVersion.
    pub(crate) fn version(&self) -> Option<&str> {
        self.metadata.resource_version.as_deref()
    }

    pub(crate) fn other_managers(&self) -> OtherManagers {
        if self.may_be_shared() {
            OtherManagers::MayShare
        } else if self.has_other_writers {
            OtherManagers::HaveWritten
        } else {
            OtherManagers::None
        }
    }

    /// Whether another entry of `managedFields` may hold a field that ours holds too.
    pub(super) fn may_be_shared(&self) -> bool {
        let LiveObject { own, others, .. } = &*self.live;
        if !self.has_all_entries || others.is_empty() {
            return !self.has_all_entries;
        }
        let ours = own.read();
        others.iter().any(|held| shares_fields(&ours, &held.fields.read()))
    }

    /// The outcome of an apply with this response.
    pub(crate) fn applied(self) -> Outcome {
        let extended = !self.live.beside().is_empty();
        let live = *self.live;
        Outcome::Applied { uid: live.uid, fields: live.fields.unwrap_or_default(), extended, left_out: Vec::new() }
    }
}

impl<'de> Deserialize<'de> for Seen {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        struct Whole {
            metadata: Metadata,
        }
        let Whole { metadata } = Whole::deserialize(deserializer)?;
        let named = ObjectMeta {
            name: metadata.read("name"),
            namespace: metadata.read("namespace"),
            uid: metadata.read("uid"),
            resource_version: metadata.read("resourceVersion"),
            generation: metadata.read("generation"),
            ..ObjectMeta::default()
        };
        let entries: Vec<Entry> = metadata.read("managedFields");
        let live = Box::new(metadata.live(&entries));
        let has_all_entries = live.own != Tree::default() && live.others.len() + 1 == entries.len();
        let has_other_writers = entries.iter().filter(|entry| entry.subresource != "status").count() > 1;
        Ok(Self { metadata: named, live, has_all_entries, has_other_writers })
    }
}

/// The fields of the metadata as unparsed JSON.
#[derive(Deserialize)]
struct Metadata(BTreeMap<String, Box<RawValue>>);

#[derive(Deserialize)]
struct Owner {
    kind: String,
    name: String,
}

/// An entry of `managedFields`.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Entry {
    #[serde(default)]
    manager: String,
    #[serde(default)]
    operation: String,
    #[serde(default)]
    subresource: String,
    fields_v1: Option<Box<RawValue>>,
}

impl Metadata {
    fn read<T: DeserializeOwned + Default>(&self, field: &str) -> T {
        self.0.get(field).and_then(|text| serde_json::from_str(text.get()).ok()).unwrap_or_default()
    }

    fn relevant_entries(&self, field: &str) -> BTreeMap<String, String> {
        let mut entries: BTreeMap<String, String> = self.read(field);
        entries.retain(|key, value| RELEVANT_KEYS.contains(&key.as_str()) && value.len() <= MAX_VALUE_BYTES);
        entries
    }

    fn live(&self, entries: &[Entry]) -> LiveObject {
        let mut managers: Vec<String> = Vec::new();
        for entry in entries {
            if managers.len() < MAX_NAMES && !entry.manager.is_empty() && !managers.contains(&entry.manager) {
                managers.push(entry.manager.clone());
            }
        }
        let owners = self.read::<Vec<Owner>>("ownerReferences").into_iter().map(|o| format!("{}/{}", o.kind, o.name));
        let ManagedFields { hash, own, others } = managed_fields(entries);
        LiveObject {
            uid: self.read("uid"),
            labels: self.relevant_entries("labels"),
            annotations: self.relevant_entries("annotations"),
            deleting_since: self.read::<Option<Time>>("deletionTimestamp").map(|time| time.0),
            finalizers: self.read::<Vec<String>>("finalizers").into_iter().take(MAX_NAMES).collect(),
            managers,
            owners: owners.filter(|owner| owner.len() <= MAX_VALUE_BYTES).take(MAX_NAMES).collect(),
            fields: hash,
            own,
            others,
            whole: Value::Null,
        }
    }
}

/// The parsed `managedFields` of an object.
struct ManagedFields {
    /// The hash of our fields, or `None` if we own none. If entries are too large to parse, the hash includes their
    /// text, so that it changes with them.
    hash: Option<String>,
    own: Tree,
    others: Vec<Held>,
}

fn managed_fields(entries: &[Entry]) -> ManagedFields {
    let is_ours = |entry: &&Entry| {
        entry.manager == names::FIELD_MANAGER && entry.operation == "Apply" && entry.subresource.is_empty()
    };
    let own = entries.iter().find(is_ours).and_then(|entry| entry.fields_v1.as_ref());
    let mut others = Vec::new();
    let mut unparsed = Vec::new();
    let mut remaining_bytes = MAX_FIELDS_BYTES;
    for entry in entries.iter().filter(|entry| !is_ours(entry)) {
        let Some(text) = &entry.fields_v1 else { continue };
        match parse_within(text, &mut remaining_bytes) {
            Some(fields) => others.push(Held { manager: entry.manager.clone(), fields: fields.into() }),
            None => unparsed.push(as_hashed(text.get())),
        }
    }
    let Some(own) = own else { return ManagedFields { hash: None, own: Tree::default(), others } };
    let hash_of_texts = || short_hash(&json!([as_hashed(own.get()), unparsed]));
    match parse_within(own, &mut { MAX_FIELDS_BYTES }).map(Tree::from) {
        Some(fields) if unparsed.is_empty() => {
            let hash = match as_hashed(own.get()) {
                Cow::Borrowed(_) => fields.hash(),
                Cow::Owned(text) => short_hash(&serde_json::from_str(&text).unwrap_or_default()),
            };
            ManagedFields { hash: Some(hash), own: fields, others }
        }
        Some(fields) => ManagedFields { hash: Some(hash_of_texts()), own: fields, others },
        // Without our fields it is unknown which fields only others own.
        None => ManagedFields { hash: Some(hash_of_texts()), own: Tree::default(), others: vec![] },
    }
}

/// The hashes that bindings store are of texts with a `?` for each byte that is not ASCII.
fn as_hashed(text: &str) -> Cow<'_, str> {
    if text.is_ascii() {
        return Cow::Borrowed(text);
    }
    text.bytes().map(|byte| if byte.is_ascii() { char::from(byte) } else { '?' }).collect()
}

/// Parses a text and subtracts its length from `remaining_bytes`. Returns `None` if the text does not fit.
fn parse_within(text: &RawValue, remaining_bytes: &mut usize) -> Option<Value> {
    *remaining_bytes = remaining_bytes.checked_sub(text.get().len())?;
    serde_json::from_str(text.get()).ok()
}

impl Resource for Seen {
    type DynamicType = ApiResource;
    type Scope = DynamicResourceScope;

    fn kind(resource: &ApiResource) -> Cow<'_, str> {
        Cow::Borrowed(&resource.kind)
    }

    fn group(resource: &ApiResource) -> Cow<'_, str> {
        Cow::Borrowed(&resource.group)
    }

    fn version(resource: &ApiResource) -> Cow<'_, str> {
        Cow::Borrowed(&resource.version)
    }

    fn api_version(resource: &ApiResource) -> Cow<'_, str> {
        Cow::Borrowed(&resource.api_version)
    }

    fn plural(resource: &ApiResource) -> Cow<'_, str> {
        Cow::Borrowed(&resource.plural)
    }

    fn meta(&self) -> &ObjectMeta {
        &self.metadata
    }

    fn meta_mut(&mut self) -> &mut ObjectMeta {
        &mut self.metadata
    }
}

#[cfg(test)]
mod tests;
