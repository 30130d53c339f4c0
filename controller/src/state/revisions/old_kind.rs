//! Moves revisions that are stored as `ControllerRevision`s into their own kind (class.md C71).
//!
//! Versions up to 0.14.0 stored them so, and a backup can bring them back at any time. The role `view` can read that
//! kind. The agreed states of write-back have the same kind, but not the label of a class, so they stay.

use std::cmp::Reverse;

use k8s_openapi::api::apps::v1::ControllerRevision;
use kube::{
    Api, ResourceExt,
    api::{ObjectMeta, PostParams},
};
use nsclass_runtime::{GetIfExists, Unscoped, deletion};
use nsclass_shared::{
    api::{NamespaceClassRevision, RevisionSpec},
    mutex::lock,
};

use super::{Revisions, of_class};

impl Revisions {
    /// Moves the old revisions of a class, unless that was done already. This must succeed before the history of the
    /// class is read or continued.
    pub(crate) async fn move_old(&self, namespace: &str, class: &str) -> Result<(), kube::Error> {
        // Record this before the requests. If an old revision appears meanwhile, the watch removes the record again.
        let is_due = lock(&self.moved).insert(class.to_owned());
        if !is_due {
            return Ok(());
        }

        let moved = self.copy_and_delete(namespace, class).await;
        moved.inspect_err(|_| self.note_old(class))
    }

    /// Notes that a class has an old revision.
    pub(crate) fn note_old(&self, class: &str) {
        lock(&self.moved).remove(class);
    }

    /// A revision that was not moved yet.
    pub(super) async fn get_old(
        &self,
        namespace: &str,
        name: &str,
    ) -> Result<Option<NamespaceClassRevision>, kube::Error> {
        Ok(self.old_api(namespace).get_if_exists(name).await?.as_ref().map(copy_of))
    }

    async fn copy_and_delete(&self, namespace: &str, class: &str) -> Result<(), kube::Error> {
        let old_api = self.old_api(namespace);
        let mut old_revisions = old_api.list(&of_class(class)).await?.items;
        // Another's finalizer can keep a revision that was moved already.
        old_revisions.retain(|old| old.metadata.deletion_timestamp.is_none());
        // The newest goes first. An undo during the move then sees a shorter history, but none with a gap.
        old_revisions.sort_by_key(|old| Reverse(old.revision));

        for old in &old_revisions {
            match self.api(namespace).create(&PostParams::default(), &copy_of(old)).await {
                // The one that exists wins, because its rollout can have gone on.
                Err(kube::Error::Api(status)) if status.reason == "AlreadyExists" => {}
                created => drop(created?),
            }
            match old_api.delete(&old.name_any(), &deletion::if_unchanged(&old.metadata)).await {
                Err(kube::Error::Api(status)) if status.code == 404 => {}
                deleted => drop(deleted?),
            }
        }

        if !old_revisions.is_empty() {
            tracing::info!(class, count = old_revisions.len(), "moved ControllerRevisions to NamespaceClassRevisions");
        }
        Ok(())
    }

    fn old_api(&self, namespace: &str) -> Api<ControllerRevision> {
        Unscoped::OwnNamespace.api(self.client.clone(), namespace)
    }
}

/// The same revision in its own kind. The annotations have the state of its rollout.
fn copy_of(old: &ControllerRevision) -> NamespaceClassRevision {
    let ObjectMeta { name, labels, annotations, creation_timestamp, .. } = old.metadata.clone();
    let classes = old.data.as_ref().and_then(|data| data.0.as_object()).cloned().unwrap_or_default();
    NamespaceClassRevision {
        metadata: ObjectMeta { name, labels, annotations, ..ObjectMeta::default() },
        spec: RevisionSpec { number: old.revision, classes, first_stored_at: creation_timestamp },
    }
}
