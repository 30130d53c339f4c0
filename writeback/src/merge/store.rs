//! Stores the agreed state of each target as `ControllerRevision`s in the operator's namespace (folders.md F57).
//!
//! Each save adds a revision with what has changed. From time to time everything is saved, and then the earlier revisions
//! are deleted, oldest first. Every object therefore has its old or its new record, wherever the process dies.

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
    api::{DeleteParams, ListParams, ObjectMeta, PostParams},
};
use nsclass_shared::{
    names::{AGREED_STATE_LABEL, INSTANCE_LABEL, MANAGED_BY_LABEL, agreed_state_key},
    runtime::Unscoped,
};
use ring::rand::{SystemRandom, generate};
use serde_json::json;
use thiserror::Error;
use tokio::sync::OnceCell;

use super::{Key, Owner, Records};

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
    #[error("the system provides no random numbers")]
    NoRandom,
}

/// The agreed states of one instance.
pub(crate) struct Store {
    revisions: Api<ControllerRevision>,
    secrets: Api<Secret>,
    instance: String,
    key: OnceCell<Key>,
}

/// What is stored for one target.
#[derive(Debug)]
pub(crate) struct Stored {
    /// The key of the target, which depends on its UID and on that of its namespace.
    pub(crate) key: Key,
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

    /// Reads the state of a target. It is empty if there is none.
    pub(crate) async fn load(&self, owner: &Owner) -> Result<Stored, StoreError> {
        let Owner { target_uid, namespace_uid } = owner.clone();
        let key = self.key.get_or_try_init(|| self.read_key()).await?.derive(&format!("{namespace_uid}/{target_uid}"));
        let selector = format!("{INSTANCE_LABEL}={},{AGREED_STATE_LABEL}={target_uid}", self.instance);
        let mut all = request(self.revisions.list(&ListParams::default().labels(&selector))).await?.items;
        all.sort_by_key(|one| one.revision);
        let numbers = all.iter().map(|one| one.revision).collect();
        let mut stored = Stored { key, records: Records::default(), target_uid, numbers, is_uncertain: false };
        for one in all {
            let data = one.data.as_ref().map(|data| &data.0).filter(|data| data["key"] == stored.key_id());
            let part = data.and_then(|data| data["records"].as_str());
            if part.is_none_or(|part| lines::decode(&mut stored.records, part).is_err()) {
                tracing::warn!(
                    name = one.name_any(),
                    "a revision of the agreed state is damaged or has another key; ignoring it and all earlier ones"
                );
                (stored.records, stored.is_uncertain) = (Records::default(), true);
            }
        }
        Ok(stored)
    }

    /// Saves records, unless they are stored already.
    pub(crate) async fn save(&self, stored: &mut Stored, records: &Records) -> Result<(), StoreError> {
        if !stored.is_uncertain && (stored.records.ptr_eq(records) || stored.records == *records) {
            stored.records = records.clone();
            return Ok(());
        }
        let earlier = stored.numbers.len();
        let is_complete = stored.is_uncertain || earlier >= MAX_REVISIONS + records.size() / OBJECTS_PER_REVISION;
        stored.is_uncertain = true;
        for part in lines::encode(&stored.records, records, is_complete) {
            let revision = stored.numbers.back().map_or(1, |last| last.saturating_add(1));
            let data = Some(RawExtension(json!({ "key": stored.key_id(), "records": part })));
            let mut new = ControllerRevision { metadata: self.metadata(self.name(stored, revision)), revision, data };
            new.labels_mut().insert(AGREED_STATE_LABEL.to_owned(), stored.target_uid.clone());
            let created = request(self.revisions.create(&PostParams::default(), &new)).await;
            // If only the response was lost, the next attempt finds that the revision exists.
            if created.as_ref().err().is_none_or(|error| error.has_code(409)) {
                stored.numbers.push_back(revision);
            }
            created?;
        }
        for _ in 0..if is_complete { earlier } else { 0 } {
            self.delete(&self.name(stored, stored.numbers[0])).await?;
            stored.numbers.pop_front();
        }
        (stored.records, stored.is_uncertain) = (records.clone(), false);
        Ok(())
    }

    /// Deletes the states of all targets but those with these UIDs.
    pub(crate) async fn retain(&self, uids: &HashSet<String>) -> Result<(), StoreError> {
        let selector = format!("{INSTANCE_LABEL}={},{AGREED_STATE_LABEL}", self.instance);
        for one in request(self.revisions.list_metadata(&ListParams::default().labels(&selector))).await? {
            if one.labels().get(AGREED_STATE_LABEL).is_some_and(|uid| !uids.contains(uid)) {
                self.delete(&one.name_any()).await?;
            }
        }
        Ok(())
    }

    /// Reads the key of the instance, or creates it. It is in a Secret, because more users may read revisions.
    async fn read_key(&self) -> Result<Key, StoreError> {
        let name = agreed_state_key(&self.instance);
        if let Some(secret) = request(self.secrets.get_opt(&name)).await? {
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
        match request(self.revisions.delete(name, &DeleteParams::default())).await {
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
