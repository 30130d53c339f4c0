//! Watches the `Secret`s and `ConfigMap`s that classes copy (class.md C64).
//!
//! Each such object is a **source**. It has its own watch, by name, so that the controller needs no permission for
//! other objects in its namespace.

use std::{collections::HashMap, sync::Arc, time::Duration};

use futures::{StreamExt, pin_mut};
use kube::{
    Api,
    api::DynamicObject,
    runtime::watcher::{self, Event},
};
use nsclass_runtime::{FailureLog, Unscoped, WATCH_SECONDS, watch_cluster};
use nsclass_shared::{
    class::parse::copy::{Content, Source},
    reason::Reason,
};
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use crate::{state::context::Context, watch::watches::enqueue_users};

/// How often to stop the watches of sources that no class copies any more.
const TIDY_EVERY: Duration = Duration::from_mins(1);

/// Watches every source until shutdown.
///
/// # Errors
/// A watch panicked.
pub async fn run(context: Arc<Context>, shutdown: CancellationToken) -> anyhow::Result<()> {
    let sources = &context.classes.sources;
    let _wakes_readers = sources.unwatched.drop_guard_ref();
    let mut running = HashMap::<Source, CancellationToken>::new();
    let mut tasks = JoinSet::new();

    loop {
        for source in sources.known() {
            if running.contains_key(&source) {
                continue;
            }
            let stop = shutdown.child_token();
            running.insert(source.clone(), stop.clone());
            let context = context.clone();
            tasks.spawn(async move { follow(&context, &source, stop).await });
        }

        tokio::select! {
            () = shutdown.cancelled() => break,
            () = sources.added.notified() => {}
            Some(ended) = tasks.join_next() => ended?,
            () = tokio::time::sleep(TIDY_EVERY), if !running.is_empty() => stop_unused(&context, &mut running),
        }
    }

    while let Some(ended) = tasks.join_next().await {
        ended?;
    }
    Ok(())
}

/// Stops the watches of the sources that no class copies any more.
fn stop_unused(context: &Context, running: &mut HashMap<Source, CancellationToken>) {
    running.retain(|source, stop| {
        let is_used = !context.classes.that_copy(source).is_empty();
        if !is_used {
            stop.cancel();
            context.classes.sources.forget(source);
        }
        is_used
    });
}

/// Watches one source, and enqueues the namespaces with copies of it when its content changes.
async fn follow(context: &Context, source: &Source, stop: CancellationToken) {
    let resource = Source::resource_of(&source.kind);
    let api: Api<DynamicObject> = Unscoped::SourceOfCopy.api_with(context.client.clone(), &source.namespace, &resource);
    let config = watcher::Config::default().fields(&format!("metadata.name={}", source.name)).timeout(WATCH_SECONDS);
    let stream = watch_cluster(api, config);
    pin_mut!(stream);

    let mut is_listed = false;
    let mut log = FailureLog::default();
    loop {
        let event = tokio::select! {
            () = stop.cancelled() => return,
            event = stream.next() => event,
        };

        let source_content = match event {
            Some(Ok(Event::Apply(object) | Event::InitApply(object))) => {
                is_listed = true;
                let uid = object.metadata.uid.as_deref();
                let version = object.metadata.resource_version.as_deref();
                Ok(Arc::new(Content::of(uid.unwrap_or_default(), version.unwrap_or_default(), &object.data)))
            }
            Some(Ok(Event::Init)) => {
                is_listed = false;
                continue;
            }
            Some(Ok(Event::InitDone)) if is_listed => continue,
            Some(Ok(Event::InitDone | Event::Delete(_))) => {
                Err((Reason::SourceNotFound, format!("{source} does not exist")))
            }
            Some(Err(error)) => {
                context.metrics.watch_errors.with_label_values(&[&*source.kind]).inc();
                if log.is_news(&error) {
                    tracing::warn!(%source, %error, "watch of a copied object failed; restarting it");
                }
                Err(unreadable(source, &error))
            }
            None => return,
        };

        let is_changed = context.classes.sources.record(source, source_content);
        if is_changed {
            for class in context.classes.that_copy(source) {
                enqueue_users(context, &class);
            }
        }
    }
}

fn unreadable(source: &Source, error: &watcher::Error) -> (Reason, String) {
    match FailureLog::status(error) {
        Some(status) if status.code == 403 => (Reason::Forbidden, format!("the controller cannot read {source}")),
        _ => (Reason::ApplyFailed, format!("{source} could not be read: {error}")),
    }
}
