//! Tells the workers what is watched, and deletes the agreed states of deleted targets.

use std::{collections::HashSet, sync::Arc};

use kube::ResourceExt;
use nsclass_manifests::identity::LiveId;
use nsclass_shared::api::{GitProvider, GitTarget};

use super::Reconciler;
use crate::{
    change::{Streamed, TargetKey},
    spec::world::Evaluation,
};

impl Reconciler {
    /// Publishes what the rules of each target watch, unless that still depends on an access check.
    pub(super) fn publish_watched(&self, evaluation: &Evaluation) {
        let known =
            evaluation.targets.iter().filter(|(_, target)| target.waiting == 0 || evaluation.questions.is_empty());
        let watched = known.map(|(name, target)| {
            let key = TargetKey { namespace: name.namespace.as_str().into(), name: name.name.as_str().into() };
            (key, Arc::new(target.streams.keys().map(Streamed::of).collect()))
        });
        self.parts.workers.set_watched(watched.collect());
    }

    /// Publishes the Secrets that providers name, valid or not.
    pub(super) fn publish_credentials(&self, providers: &[Arc<GitProvider>]) {
        let secret = |provider: &Arc<GitProvider>| {
            let namespace = provider.namespace()?.into();
            let name = provider.spec.secret_ref.as_ref()?.name.as_str();
            Some(LiveId { group: "".into(), resource: "secrets".into(), namespace: Some(namespace), name: name.into() })
        };
        self.parts.workers.set_credentials(providers.iter().filter_map(secret).collect());
    }

    /// Deletes the states without a target, at the start and after a target was deleted.
    pub(super) async fn delete_unused_states(&mut self, targets: &[Arc<GitTarget>]) {
        let uids: HashSet<String> = targets.iter().filter_map(|target| target.uid()).collect();
        if self.target_uids.as_ref().is_none_or(|before| !before.is_subset(&uids))
            && let Some(store) = self.parts.workers.store()
            && let Err(error) = store.retain(&uids).await
        {
            tracing::warn!(%error, "could not delete the agreed states of deleted targets; retrying");
            return;
        }
        self.target_uids = Some(uids);
    }
}
