//! Stores the agreed state of each target as `ControllerRevision`s in the operator's namespace (folders.md F57).
//!
//! Each save adds a revision with what has changed. From time to time everything is saved, and then the earlier
//! revisions are deleted, oldest first. Every object therefore has its old or its new record, wherever the process
//! dies.
//!
//! The records hold keyed hashes instead of values, so they are useful only with the key that they were written with.
//!
//! A **hidden place** is a field whose live value must not reach Git in clear: its document had a variable or encrypted
//! text there, or an applier has set another value (F62, F63). The folder may no longer show this, so a state with
//! hidden places outlives its target. The next target of that name takes over these places and their key.

pub(crate) mod lines;

use std::{
    collections::{HashSet, VecDeque},
    time::Duration,
};

use k8s_openapi::{
    ByteString,
    api::{apps::v1::ControllerRevision, core::v1::Secret},
    apimachinery::pkg::runtime::RawExtension,
};
use kube::{
    Api, Client, ResourceExt,
    api::{ListParams, ObjectMeta, PostParams},
};
use nsclass_runtime::{GetIfExists, Unscoped, deletion};
use nsclass_shared::{
    names::{AGREED_STATE_LABEL, INSTANCE_LABEL, MANAGED_BY_LABEL, agreed_state_key},
    text::short_hash,
};
use ring::rand::{SystemRandom, generate};
use serde_json::json;
use thiserror::Error;
use tokio::sync::OnceCell;

use crate::merge::{Key, Owner, Records, hides};

/// The label with a hash of the namespace and the name of the target. Only states with hidden places have it.
const HIDDEN_LABEL: &str = "nsclass.io/hidden-places-of";

/// The deadline for one request.
const TIMEOUT: Duration = Duration::from_secs(20);
/// How many revisions a small state can have before it is saved completely.
const MAX_REVISIONS: usize = 16;
/// A state can have one more revision for each so many objects, because saving all of it takes longer.
const OBJECTS_PER_REVISION: usize = 100;

/// Why the agreed state cannot be read or saved.
#[derive(Debug, Error)]
pub(crate) enum StoreError {
    #[error(transparent)]
    Request(#[from] Box<kube::Error>),
    #[error("the API server did not answer in time")]
    TimedOut,
    #[error("the Secret {0} has no key; delete it to get a new one")]
    NoKey(String),
    #[error(
        "the target has values to hide, but the Secret {secret} is not the key of its state; restore that Secret and restart write-back, \
         or delete the operator's ControllerRevisions with the label {AGREED_STATE_LABEL}={uid} to forget which values these are"
    )]
    OtherKey { secret: String, uid: String },
    #[error("the system provides no random numbers")]
    NoRandom,
}

/// The agreed states of one instance.
pub struct Store {
    revisions: Api<ControllerRevision>,
    secrets: Api<Secret>,
    instance: String,
    key: OnceCell<Key>,
}

/// What is stored for one target.
#[derive(Debug)]
pub(crate) struct Stored {
    pub(crate) key: Key,
    /// What the key is derived from: the UIDs of the target and its namespace, or those of the target that it has taken
    /// over from.
    salt: String,
    /// The value of [`HIDDEN_LABEL`].
    name_hash: String,
    /// The names of the revisions of that earlier target, which go after the first save.
    inherited: Vec<String>,
    pub(crate) records: Records,
    target_uid: String,
    /// The numbers of the revisions that may exist, oldest first.
    numbers: VecDeque<i64>,
    /// Whether the revisions may differ from `records`, because a save has failed.
    is_uncertain: bool,
}

impl Stored {
    /// Shows which key a revision was written with.
    fn key_id(&self) -> String {
        format!("{:016x}", self.key.text(0, "key"))
    }

    /// Reads the records from revisions, oldest first.
    fn decode(&mut self, revisions: &[ControllerRevision]) {
        for revision in revisions {
            let data = revision.data.as_ref().map(|data| &data.0).filter(|data| data["key"] == self.key_id());
            let part = data.and_then(|data| data["records"].as_str());
            let is_decoded = match part {
                Some(part) => lines::decode(&mut self.records, part).is_ok(),
                None => false,
            };
            if !is_decoded {
                tracing::warn!(
                    name = revision.name_any(),
                    "a revision of the agreed state is damaged or has another key; ignoring it and all earlier ones"
                );
                self.records = Records::default();
                self.is_uncertain = true;
            }
        }
    }
}

impl Store {
    pub(crate) fn new(client: Client, namespace: &str, instance: &str) -> Self {
        Self {
            revisions: Unscoped::OwnNamespace.api(client.clone(), namespace),
            secrets: Unscoped::OwnNamespace.api(client, namespace),
            instance: instance.to_owned(),
            key: OnceCell::new(),
        }
    }

    /// Reads the state of a target. If there is none, it has only the hidden places of an earlier target with its name.
    /// A state under another key is ignored, unless it has hidden places.
    pub(crate) async fn load(&self, owner: &Owner) -> Result<Stored, StoreError> {
        let name_hash = short_hash(&json!(owner.name));
        let mut revisions = self.list(AGREED_STATE_LABEL, &owner.target_uid).await?;
        let numbers = revisions.iter().map(|revision| revision.revision).collect();
        let is_new = revisions.is_empty();
        if is_new {
            let same_name = self.list(HIDDEN_LABEL, &name_hash).await?;
            let last = same_name.iter().max_by_key(|revision| revision.creation_timestamp());
            if let Some(uid) = last.and_then(|last| last.labels().get(AGREED_STATE_LABEL)) {
                revisions = self.list(AGREED_STATE_LABEL, uid).await?;
            }
        }

        let stored_salt = revisions.last().and_then(|last| last.data.as_ref()?.0["salt"].as_str());
        let salt = stored_salt.map_or_else(|| format!("{}/{}", owner.namespace_uid, owner.target_uid), str::to_owned);
        let key = self.key.get_or_try_init(|| self.read_key()).await?.derive(&salt);
        let records = Records::default();
        let target_uid = owner.target_uid.clone();
        let inherited = Vec::new();
        let mut stored = Stored { key, salt, name_hash, inherited, records, target_uid, numbers, is_uncertain: false };

        if let Some(last) = revisions.last()
            && last.labels().contains_key(HIDDEN_LABEL)
            && last.data.as_ref().is_some_and(|data| data.0["key"] != stored.key_id())
        {
            let uid = last.labels().get(AGREED_STATE_LABEL).cloned().unwrap_or_default();
            return Err(StoreError::OtherKey { secret: agreed_state_key(&self.instance), uid });
        }
        stored.decode(&revisions);

        if is_new {
            stored.records = stored
                .records
                .iter()
                .filter(|(_, record)| hides(record))
                .map(|(id, record)| (id.clone(), record.clone()))
                .collect();
            stored.inherited = revisions.iter().map(ResourceExt::name_any).collect();
        }

        // A stored state can have hidden places without their label. The next save adds it, so that a new target with
        // this name finds them.
        let lacks_label = stored.records.values().any(hides)
            && !revisions.iter().any(|revision| revision.labels().contains_key(HIDDEN_LABEL));
        stored.is_uncertain |= lacks_label || !stored.inherited.is_empty();
        Ok(stored)
    }

    /// The revisions with this label, oldest first.
    async fn list(&self, label: &str, value: &str) -> Result<Vec<ControllerRevision>, StoreError> {
        let selector = format!("{INSTANCE_LABEL}={},{label}={value}", self.instance);
        let mut revisions = request(self.revisions.list(&ListParams::default().labels(&selector))).await?.items;
        revisions.sort_by_key(|revision| revision.revision);
        Ok(revisions)
    }

    /// Saves records, unless they are stored already.
    pub(crate) async fn save(&self, stored: &mut Stored, records: &Records) -> Result<(), StoreError> {
        if !stored.is_uncertain && (stored.records.ptr_eq(records) || stored.records == *records) {
            stored.records = records.clone();
            return Ok(());
        }

        let earlier_count = stored.numbers.len();
        let is_complete = stored.is_uncertain || earlier_count >= MAX_REVISIONS + records.size() / OBJECTS_PER_REVISION;
        stored.is_uncertain = true;

        for part in lines::encode(&stored.records, records, is_complete) {
            let revision = stored.numbers.back().map_or(1, |last| last.saturating_add(1));
            let data = Some(RawExtension(json!({ "key": stored.key_id(), "salt": stored.salt, "records": part })));
            let mut new_revision =
                ControllerRevision { metadata: self.metadata(self.name(stored, revision)), revision, data };
            new_revision.labels_mut().insert(AGREED_STATE_LABEL.to_owned(), stored.target_uid.clone());
            if records.values().any(hides) {
                new_revision.labels_mut().insert(HIDDEN_LABEL.to_owned(), stored.name_hash.clone());
            }

            let created = request(self.revisions.create(&PostParams::default(), &new_revision)).await;
            // If only the response was lost, the next attempt finds that the revision exists.
            if created.as_ref().err().is_none_or(|error| error.has_code(409)) {
                stored.numbers.push_back(revision);
            }
            created?;
        }

        if is_complete {
            for _ in 0..earlier_count {
                self.delete(&self.name(stored, stored.numbers[0])).await?;
                stored.numbers.pop_front();
            }
        }
        while let Some(name) = stored.inherited.last() {
            self.delete(name).await?;
            stored.inherited.pop();
        }

        stored.records = records.clone();
        stored.is_uncertain = false;
        Ok(())
    }

    /// Deletes the states of all targets but those with these UIDs, and those with hidden places.
    pub(crate) async fn retain(&self, uids: &HashSet<String>) -> Result<(), StoreError> {
        let selector = format!("{INSTANCE_LABEL}={},{AGREED_STATE_LABEL}", self.instance);
        let revisions = request(self.revisions.list_metadata(&ListParams::default().labels(&selector))).await?.items;
        let hiding = revisions.iter().filter(|revision| revision.labels().contains_key(HIDDEN_LABEL));
        let hiding_uids: HashSet<&String> =
            hiding.filter_map(|revision| revision.labels().get(AGREED_STATE_LABEL)).collect();

        for revision in &revisions {
            let Some(uid) = revision.labels().get(AGREED_STATE_LABEL) else { continue };
            if !uids.contains(uid) && !hiding_uids.contains(uid) {
                self.delete(&revision.name_any()).await?;
            }
        }
        Ok(())
    }

    /// Reads the key of the instance, or creates it. It is in a Secret, because more users may read revisions.
    pub(crate) async fn read_key(&self) -> Result<Key, StoreError> {
        let name = agreed_state_key(&self.instance);
        if let Some(secret) = request(self.secrets.get_if_exists(&name)).await? {
            let key = secret.data.and_then(|mut data| data.remove("key")).filter(|key| !key.0.is_empty());
            return key.map(|key| Key::new(&key.0)).ok_or(StoreError::NoKey(name));
        }

        let key: [u8; 32] = generate(&SystemRandom::new()).map_err(|_| StoreError::NoRandom)?.expose();
        let data = Some([("key".to_owned(), ByteString(key.to_vec()))].into());
        let secret = Secret { metadata: self.metadata(name), data, immutable: Some(true), ..Secret::default() };
        request(self.secrets.create(&PostParams::default(), &secret)).await?;
        Ok(Key::new(&key))
    }

    async fn delete(&self, name: &str) -> Result<(), StoreError> {
        match request(self.revisions.delete(name, &deletion::of_own_object())).await {
            Err(error) if !error.has_code(404) => Err(error),
            _ => Ok(()),
        }
    }

    fn name(&self, stored: &Stored, revision: i64) -> String {
        format!("nsclass-agreed-{}-{}-{revision}", self.instance, stored.target_uid)
    }

    fn metadata(&self, name: String) -> ObjectMeta {
        let labels = [(INSTANCE_LABEL, &*self.instance), (MANAGED_BY_LABEL, "nsclass")];
        let labels = Some(labels.map(|(key, value)| (key.to_owned(), value.to_owned())).into());
        ObjectMeta { name: Some(name), labels, ..ObjectMeta::default() }
    }
}

impl StoreError {
    pub(crate) fn has_code(&self, code: u16) -> bool {
        matches!(self, Self::Request(error) if matches!(&**error, kube::Error::Api(status) if status.code == code))
    }
}

pub(crate) async fn request<T>(request: impl Future<Output = kube::Result<T>>) -> Result<T, StoreError> {
    Ok(tokio::time::timeout(TIMEOUT, Box::pin(request)).await.map_err(|_| StoreError::TimedOut)?.map_err(Box::new)?)
}
