//! Reads the objects that a rollout waits for (class.md C78). No watch has their status.

use std::time::Duration;

use futures::{StreamExt, stream};
use nsclass_reconcile::class::{Awaited, Unhealthy};
use nsclass_runtime::{Scoped, sentence};
use serde_json::Value;
use tokio::time::{Instant, timeout_at};

use crate::{api::requests, state::context::Context};

/// How many objects of a class are read at the same time.
const AT_ONCE: usize = 16;
/// How long all reads may take, because the next edit of the class waits for them.
const DEADLINE: Duration = Duration::from_secs(10);

/// What is wrong with these objects. One that cannot be read is not healthy.
pub(super) async fn unhealthy(context: &Context, awaited: &[Awaited]) -> Vec<Unhealthy> {
    let deadline = Instant::now() + DEADLINE;
    let judge = |awaited: Awaited| async move {
        let live = timeout_at(deadline, read(context, &awaited)).await;
        awaited.judge(live.unwrap_or_else(|_| Err(format!("no response within {DEADLINE:?}"))))
    };
    stream::iter(awaited.to_vec()).map(judge).buffer_unordered(AT_ONCE).filter_map(std::future::ready).collect().await
}

async fn read(context: &Context, Awaited { namespace, object, .. }: &Awaited) -> Result<Value, String> {
    let resource = context.kinds.resource_in_any_version(&object.gvk()).await.map_err(|error| sentence(&error))?;
    let client = context.scoped().for_objects_of(namespace);
    let resource = resource.ok_or("its kind is not served")?;
    match requests::read_whole(&client, &object.identity, &resource).await.map_err(|error| sentence(&error))? {
        Scoped::InScope((_, whole)) => Ok(whole),
        Scoped::OutOfScope | Scoped::Unknown => Err("its namespace is no longer managed".to_owned()),
    }
}
