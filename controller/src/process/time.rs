//! Makes sure that a new leader does not act on caches from before a restore of etcd (scope.md S12).

use std::time::Duration;

use kube::{Api, ResourceExt, api::ListParams};
use nsclass_shared::{
    api::v1alpha1::NamespaceClass,
    runtime::{Timeline, WentBack},
};

use crate::state::context::Context;

/// The pause before a retry.
const PAUSE: Duration = Duration::from_secs(1);

/// Waits until the API server has answered. In an ordinary failover that takes four small requests, and the caches
/// stay.
pub(super) async fn ensure_present(context: &Context, timelines: &[Timeline]) -> Result<(), WentBack> {
    for timeline in timelines.iter().chain([context.scope.timeline()]) {
        while !timeline.check(&context.client).await? {
            tokio::time::sleep(PAUSE).await;
        }
    }
    // After a restore with a revision bump, the watches list again within seconds. That is time enough to apply an edit
    // of a class that the restore has undone.
    let cached = context.classes.watched().state();
    let api = Api::<NamespaceClass>::all(context.client.clone());
    let look = || async {
        let listed = api.list_metadata(&ListParams::default()).await.ok()?;
        Some(listed.iter().try_for_each(|class| {
            let seen = cached.iter().find(|seen| seen.uid() == class.uid()).and_then(|seen| seen.resource_version());
            let what = format!("NamespaceClass {}", class.name_any());
            WentBack::check(&what, seen.as_deref(), class.resource_version().as_deref())
        }))
    };
    context.scope.timeline().compare(look).await.map(drop)
}
