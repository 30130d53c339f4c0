//! Makes sure that a new leader does not act on caches from before a restore of etcd (scope.md S12).

use std::{sync::Arc, time::Duration};

use kube::{
    Api, ResourceExt,
    api::{DynamicObject, ListParams, PartialObjectMeta},
};
use nsclass_runtime::{Timeline, WentBack};
use nsclass_shared::api::NamespaceClass;

use crate::state::context::Context;

/// The pause before a retry.
const PAUSE: Duration = Duration::from_secs(1);

/// Fails if the API server has older data than our caches. Waits until it answers. In an ordinary failover that takes
/// four small requests, and the caches stay.
///
/// A *timeline* remembers the highest resourceVersion that we have seen of one kind.
pub(super) async fn ensure_not_restored(context: &Context, timelines: &[Timeline]) -> Result<(), WentBack> {
    for timeline in timelines.iter().chain([context.scope.timeline()]) {
        loop {
            let has_answered = timeline.check(&context.client).await?;
            if has_answered {
                break;
            }
            tokio::time::sleep(PAUSE).await;
        }
    }
    ensure_classes_not_restored(context).await
}

/// A restore can raise the revision of etcd, and the timelines then notice nothing. The watches list again within
/// seconds, but that is time enough to apply an edit that the restore has undone. So this compares each class.
async fn ensure_classes_not_restored(context: &Context) -> Result<(), WentBack> {
    let cached = context.classes.watched().state();
    let api = Api::<NamespaceClass>::all(context.client.clone());
    let list_and_compare = || async {
        let live = api.list_metadata(&ListParams::default()).await.ok()?;
        Some(ensure_none_is_older(&live.items, &cached))
    };
    // Any timeline will do: it only repeats a comparison that fails, because a server can lag.
    context.scope.timeline().compare(list_and_compare).await?;
    Ok(())
}

fn ensure_none_is_older(
    live: &[PartialObjectMeta<NamespaceClass>],
    cached: &[Arc<DynamicObject>],
) -> Result<(), WentBack> {
    for class in live {
        let in_cache = cached.iter().find(|other| other.uid() == class.uid());
        let cached_version = in_cache.and_then(|other| other.resource_version());
        let name = format!("NamespaceClass {}", class.name_any());
        WentBack::check(&name, cached_version.as_deref(), class.resource_version().as_deref())?;
    }
    Ok(())
}
