//! Watches one kind, and reports the state of its objects for comparison with the inventories.
//!
//! An **inventory** is the list of managed objects in a namespace's binding. Our **marks** are the labels and
//! annotations that say for which namespace an object is managed.

use std::time::Duration;

use futures::{StreamExt, pin_mut};
use kube::{
    Api, Client, ResourceExt,
    core::{ApiResource, Status},
    runtime::watcher::{self, Event},
};
use nsclass_reconcile::{live::object::Ownership, namespace::is_doubtful, object::ObjectRef};
use nsclass_runtime::{FailureLog, WATCH_SECONDS, watch_cluster};
use nsclass_shared::{
    api::NamespaceClassBinding,
    backoff::Backoff,
    identity::{GroupKind, Gvk, ObjectIdentity},
    names,
    scope::Verdict,
};
use tokio_util::sync::CancellationToken;

use super::listing::Listing;
use crate::{
    api::seen::Seen,
    state::{context::Context, drift::ObjectState},
};

/// The pauses between checks whether the kind is served. They start again when a CRD of its group changes.
const PAUSES: Backoff = Backoff { first: Duration::from_millis(500), longest: Duration::from_secs(30) };

/// How many answers 429 in a row end a watch. Fewer are throttling, and a new list would only add to the load.
const MAX_THROTTLED: u8 = 3;

/// How a watch ended.
enum End {
    Stopped,
    /// The API server no longer serves the kind, or serves another version.
    Unserved,
    /// The API server refuses the watch. Only a new list can show that it works again.
    Refused,
}

/// Watches a kind until `stop`. While it is not served, this waits for a change of its group's CRDs, or for the next
/// check.
pub(super) async fn watch(context: &Context, client: &Client, kind: &GroupKind, gvk: &Gvk, stop: CancellationToken) {
    let mut attempts = 1;
    let mut groups = context.drift.group_changes();
    let mut seen_changes = 0;
    let mut log = FailureLog::default();

    loop {
        let changes = groups.borrow_and_update().get(&kind.group).copied().unwrap_or_default();
        if changes != seen_changes {
            seen_changes = changes;
            attempts = 1;
        }

        match context.kinds.resource_in_any_version(gvk).await {
            Ok(Some(resource)) => {
                let watch = Watch { context, kind, resource };
                match watch.run(client, &stop, &mut log).await {
                    End::Stopped => return,
                    End::Unserved => {
                        context.kinds.forget_group(&kind.group);
                        enqueue_namespaces(context, kind, |_| true);
                    }
                    End::Refused => {}
                }
            }
            Err(kube::Error::Api(status)) if is_refusal(&status) => on_refusal(context, kind),
            Ok(None) | Err(_) => {}
        }

        let group_changed = async {
            // invariant: the context holds the sender.
            while groups.changed().await.is_ok() {
                if groups.borrow().get(&kind.group).copied().unwrap_or_default() != seen_changes {
                    return;
                }
            }
        };
        tokio::select! {
            () = stop.cancelled() => return,
            () = group_changed => {}
            () = tokio::time::sleep(PAUSES.after(attempts)) => attempts += 1,
        }
    }
}

struct Watch<'a> {
    context: &'a Context,
    kind: &'a GroupKind,
    resource: ApiResource,
}

impl Watch<'_> {
    async fn run(&self, client: &Client, stop: &CancellationToken, log: &mut FailureLog) -> End {
        let api: Api<Seen> = Api::all_with(client.clone(), &self.resource);
        let selector = format!("{}=true", names::MANAGED_LABEL);
        let config = watcher::Config::default().labels(&selector).timeout(WATCH_SECONDS);
        // This includes namespaces out of scope. Their drift is recorded, and checked when they are in scope again.
        let stream = watch_cluster(api, config);
        pin_mut!(stream);

        let mut listing = Listing::default();
        let mut failures_in_a_row = 0_u8;
        loop {
            let event = tokio::select! {
                () = stop.cancelled() => return End::Stopped,
                event = stream.next() => event,
            };
            match event {
                Some(Ok(event)) => {
                    if !matches!(event, Event::Init) {
                        failures_in_a_row = 0;
                    }
                    self.on_event(event, &mut listing);
                }
                Some(Err(error)) => {
                    failures_in_a_row = failures_in_a_row.saturating_add(1);
                    let end = self.on_error(&error, failures_in_a_row, log);
                    if let Some(end) = end {
                        return end;
                    }
                }
                None => return End::Unserved,
            }
        }
    }

    /// Reports a failure. Returns `None` if the watch goes on.
    fn on_error(&self, error: &watcher::Error, failures_in_a_row: u8, log: &mut FailureLog) -> Option<End> {
        self.context.metrics.watch_errors.with_label_values(&["drift"]).inc();
        let is_news = log.is_news(error);
        if is_news {
            tracing::warn!(group = self.kind.group, kind = self.kind.kind, %error, "drift watch failed; restarting it");
        }

        let status = FailureLog::status(error);
        if status.is_some_and(|status| status.code == 404) {
            return Some(End::Unserved);
        }
        let is_list = matches!(error, watcher::Error::InitialListFailed(_));
        let is_throttled = status.is_some_and(|status| status.code == 429) && failures_in_a_row < MAX_THROTTLED;
        if status.is_some_and(is_refusal) && !is_throttled {
            on_refusal(self.context, self.kind);
            if !is_list {
                return Some(End::Refused);
            }
        }
        None
    }

    fn on_event(&self, event: Event<Seen>, listing: &mut Listing) {
        match event {
            Event::Init => listing.begins(),
            Event::InitApply(seen) => {
                listing.shows(&self.identity(&seen), &seen.uid().unwrap_or_default());
                self.observed(&seen);
            }
            Event::InitDone => self.on_listed(listing),
            Event::Apply(seen) => self.observed(&seen),
            Event::Delete(seen) => {
                let object = self.identity(&seen);
                self.track_unrecorded(&seen, &object, false);
                for namespace in self.namespaces(&seen, &object) {
                    self.context.drift.versions.forget_object(&namespace, &object);
                    self.report(&namespace, &object, ObjectState::Gone(seen.uid().unwrap_or_default()));
                }
            }
        }
    }

    /// Reports the objects that are in an inventory, but were not in the list.
    fn on_listed(&self, listing: &mut Listing) {
        let mut missing = vec![];
        self.context.bindings.visit(|binding| {
            let namespace = binding.name_any();
            let objects = listing.missing(self.kind, binding).into_iter();
            missing.extend(objects.map(|object| (namespace.clone(), object)));
        });
        for (namespace, object) in missing {
            self.report(&namespace, &object, ObjectState::Missing);
        }
        listing.begins();

        let is_first_list = self.context.drift.listed(self.kind);
        if is_first_list {
            let concerned = |binding: &NamespaceClassBinding| binding.status.as_ref().is_some_and(is_doubtful);
            enqueue_namespaces(self.context, self.kind, concerned);
        }
    }

    fn observed(&self, seen: &Seen) {
        let object = self.identity(seen);
        self.track_unrecorded(seen, &object, true);
        for namespace in self.namespaces(seen, &object) {
            self.context.drift.versions.note_seen(&namespace, &object, seen);
            self.report(&namespace, &object, ObjectState::of(seen));
        }
    }

    /// Keeps track of objects that have our marks and are in no inventory.
    fn track_unrecorded(&self, seen: &Seen, object: &ObjectIdentity, exists: bool) {
        let Some(namespace) = seen.live.belongs_to(object) else { return };

        // An object in another namespace counts only if the policy permits it there. Otherwise a user who can forge
        // marks in one namespace could make any other namespace fail.
        let is_permitted = |target| {
            let GroupKind { group, kind } = self.kind.clone();
            self.context.settings().policy.permits(&Gvk { group, kind, version: self.resource.version.clone() }, target)
        };
        let is_unrecorded = exists
            && !self.is_recorded(namespace, object)
            && object.elsewhere(namespace).is_none_or(is_permitted)
            && seen.live.ownership(None, object, namespace, "") == Ownership::Ours;

        let unrecorded = &self.context.drift.unrecorded;
        let is_news = if is_unrecorded {
            unrecorded.add(namespace, ObjectRef { identity: object.clone(), version: self.resource.version.clone() })
        } else {
            unrecorded.remove(namespace, object)
        };
        if is_news && self.context.scope.handle().verdict(namespace) == Verdict::InScope {
            self.context.namespace_queue.add_to(&self.kind.kind, namespace);
        }
    }

    fn report(&self, namespace: &str, object: &ObjectIdentity, state: ObjectState) {
        let entry = || {
            let find = |binding: &NamespaceClassBinding| {
                binding.status.as_ref()?.inventory.iter().find(|entry| entry.is(object)).cloned()
            };
            self.context.bindings.read(namespace, find).flatten()
        };
        let wake = self.context.drift.observed(namespace, object, state, entry);

        let is_out_of_scope = self.context.scope.handle().verdict(namespace) == Verdict::OutOfScope;
        if !is_out_of_scope && let Some(wake) = wake {
            tracing::debug!(
                namespace,
                object = object.to_string(),
                "an object may have drifted; enqueued its namespace"
            );
            wake.enqueue(&self.context.namespace_queue, namespace);
        }
    }

    fn identity(&self, seen: &Seen) -> ObjectIdentity {
        ObjectIdentity {
            group: self.kind.group.clone(),
            kind: self.kind.kind.clone(),
            namespace: seen.namespace(),
            name: seen.name_any(),
        }
    }

    /// The namespaces whose inventories may contain the object.
    fn namespaces(&self, seen: &Seen, object: &ObjectIdentity) -> impl Iterator<Item = String> {
        // A namespace that has left the scope is no known owner. The marks name it, and its inventory is the proof.
        let marked_owner = || {
            let namespace = seen.live.belongs_to(object)?;
            let is_outside = object.namespace.as_deref() != Some(namespace);
            (is_outside && self.is_recorded(namespace, object)).then(|| namespace.to_owned())
        };

        let owner = self.context.drift.owner_of(object).or_else(marked_owner);
        let containing_namespace =
            object.namespace.clone().filter(|namespace| owner.is_none() || self.is_recorded(namespace, object));
        owner.into_iter().chain(containing_namespace)
    }

    fn is_recorded(&self, namespace: &str, object: &ObjectIdentity) -> bool {
        let is_in_inventory = |binding: &NamespaceClassBinding| {
            binding.status.iter().flat_map(|status| &status.inventory).any(|entry| entry.is(object))
        };
        self.context.bindings.read(namespace, is_in_inventory) == Some(true)
    }
}

/// Whether an error can be specific to this kind and can last: a missing permission, or an unavailable aggregated API
/// server or conversion webhook. While that webhook is down, the API server cannot fill its cache, and answers with 429.
fn is_refusal(status: &Status) -> bool {
    matches!(status.code, 403 | 429) || status.code >= 500
}

/// If the kind has been refused for some time, enqueues the namespaces with objects of it, so that their bindings
/// report that.
fn on_refusal(context: &Context, kind: &GroupKind) {
    if context.drift.became_unreachable(kind) {
        tracing::warn!(%kind, "the watch of this kind keeps failing; the state of its objects is unknown");
        enqueue_namespaces(context, kind, |_| true);
    }
}

/// Enqueues the namespaces that have objects of the kind and whose binding is `concerned`.
fn enqueue_namespaces(context: &Context, kind: &GroupKind, concerned: impl Fn(&NamespaceClassBinding) -> bool) {
    context.bindings.visit(|binding| {
        let mut inventory = binding.status.iter().flat_map(|status| &status.inventory);
        if inventory.any(|entry| kind.is(&entry.group, &entry.kind)) && concerned(binding) {
            context.namespace_queue.add_to(&kind.kind, &binding.name_any());
        }
    });
}
