//! The watches of classes, bindings and CRDs. Each fills its store, then enqueues the affected namespaces and classes.

mod binding_watch;
mod class_watch;

use std::{fmt::Debug, hash::Hash, sync::Arc};

use futures::Stream;
use kube::{
    ResourceExt,
    runtime::{
        reflector::{Lookup, store::Writer},
        watcher::{self, Event},
    },
};
use nsclass_runtime::{Latch, follow_watch};
use nsclass_shared::names;
use tokio_util::sync::CancellationToken;

use crate::state::context::{Context, WatchedDefinition};

pub(crate) use binding_watch::BindingWatch;
pub(crate) use class_watch::{ClassWatch, enqueue_users};

/// A watch of one kind.
pub struct WatchTask {
    /// The watched kind, for logs and metrics.
    pub kind: &'static str,
    /// The state that its events change.
    pub context: Arc<Context>,
    /// Set when the first complete list is in the store and its events were handled.
    pub listed: Option<Latch>,
    /// Ends the watch.
    pub shutdown: CancellationToken,
}

impl WatchTask {
    /// Writes each event of `stream` into the store, then calls `on` with it, until shutdown. The stream restarts a
    /// failed watch with backoff.
    ///
    /// # Errors
    /// The stream ended, which it never should.
    pub async fn run<K>(
        self,
        stream: impl Stream<Item = Result<Event<K>, watcher::Error>> + Send,
        mut writer: Option<Writer<K>>,
        mut on: impl FnMut(&Context, Event<K>) + Send,
    ) -> anyhow::Result<()>
    where
        K: Lookup + Clone + Debug + Send + 'static,
        K::DynamicType: Eq + Hash + Clone + Send,
    {
        let Self { kind, context, listed, shutdown } = self;
        follow_watch(kind, stream, &context.metrics.watch_errors, shutdown, |event| {
            if let Some(writer) = &mut writer {
                writer.apply_watcher_event(&event);
            }
            let is_complete = matches!(event, Event::InitDone);
            on(&context, event);
            if is_complete && let Some(listed) = &listed {
                listed.set();
            }
        })
        .await
    }
}

/// Enqueues every namespace that requests a class.
pub(crate) fn enqueue_labelled(context: &Context) {
    for namespace in context.scope.handle().load_full().namespaces() {
        if let Some(class) = namespace.labels().get(names::CLASS_LABEL) {
            context.namespace_queue.add_to(class, &namespace.name_any());
        }
    }
}

/// Enqueues every namespace that has a binding.
fn enqueue_bound(context: &Context) {
    context.bindings.visit(|binding| context.namespace_queue.add_to(&binding.spec.class_name, &binding.name_any()));
}

/// Enqueues all classes, and all namespaces that have or request a class. This includes namespaces whose binding cannot
/// be read.
pub(crate) fn enqueue_everything(context: &Context) {
    context.scope.notify_of_all();
    enqueue_bound(context);
    for namespace in context.bindings.damaged() {
        context.namespace_queue.add(&namespace);
    }
    context.classes.watched().state().iter().for_each(|class| context.class_queue.add(&class.name_any()));
}

/// Enqueues every namespace that requests the class or has its objects.
fn enqueue_namespaces(context: &Context, class: &str) {
    for namespace in context.scope.handle().load_full().namespaces() {
        if namespace.labels().get(names::CLASS_LABEL).is_some_and(|l| l == class) {
            context.namespace_queue.add_to(class, &namespace.name_any());
        }
    }
    context.bindings.visit(|binding| {
        if binding.has_objects_of(class) {
            context.namespace_queue.add_to(class, &binding.name_any());
        }
    });
}

/// Handles a change of a CRD: enqueues the namespaces that wait for its API group.
pub(crate) fn on_crd(context: &Context, event: Event<WatchedDefinition>) {
    let (crd, removed) = match event {
        Event::Apply(crd) => (crd, false),
        Event::Delete(crd) => (crd, true),
        _ => return,
    };
    // A CRD's name is `<plural>.<group>`.
    let name = crd.name_any();
    let Some((_, group)) = name.split_once('.') else { return };
    context.kinds.forget_group(group);
    context.drift.group_changed(group);
    for namespace in context.retry_state.waiting_for(group) {
        context.namespace_queue.add_to(group, &namespace);
    }
    if removed {
        // Its objects were deleted too. Check them even if the CRD is created again before the reconcile.
        context.bindings.visit(|binding| {
            if binding.status.as_ref().is_some_and(|s| s.inventory.iter().any(|e| e.group == group)) {
                context.retry_state.check_now(&binding.name_any());
                context.namespace_queue.add_to(group, &binding.name_any());
            }
        });
    }
}

#[cfg(test)]
mod tests;
