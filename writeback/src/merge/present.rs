//! What is true now, when queued changes are written (folders.md F61).

use std::{
    collections::{BTreeSet, HashMap, HashSet},
    sync::Arc,
    time::{Duration, Instant},
};

use nsclass_manifests::identity::LiveId;
use nsclass_shared::class::render::exception::Exceptions;
use serde_json::Value;

use super::{
    managers::{Managers, Role},
    origin::Origin,
};
use crate::change::{Resync, Streamed, Unfit, What, batch::Step};

/// A queued version of an object.
#[derive(Debug)]
struct Arrived {
    object: Arc<Value>,
    /// When it came from a watch.
    seen: Option<Instant>,
}

/// One version of a live object, from an event or a list.
#[derive(Clone, Copy)]
#[allow(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub(super) struct LiveVersion<'a> {
    pub(super) id: &'a LiveId,
    pub(super) object: &'a Value,
    /// The latest version, if this one is not.
    pub(super) later: Option<&'a Value>,
    pub(super) is_listed: bool,
    /// Whether its texts must be escaped, because its document is substituted.
    pub(super) escapes: bool,
    /// Whether nothing replaces a `${NAME}` in its document.
    pub(super) is_literal: bool,
    /// Whether an applier has reset the object within the commit window. Then `later` is the last version before that.
    pub(super) is_healed: bool,
    /// Whether all changes but that of `spec.replicas` stay open.
    pub(super) only_replicas: bool,
}

impl<'a> LiveVersion<'a> {
    /// The latest version, from a watch.
    pub(super) fn of(id: &'a LiveId, object: &'a Value) -> Self {
        let [is_listed, escapes, is_literal, is_healed, only_replicas] = [false; 5];
        Self { id, object, later: None, is_listed, escapes, is_literal, is_healed, only_replicas }
    }

    /// Whether its kind is a custom one, whose defaults the folder engine does not know.
    pub(super) fn is_custom(&self) -> bool {
        self.id.group.contains('.') && !["networking.k8s.io", "rbac.authorization.k8s.io"].contains(&&*self.id.group)
    }
}

/// What has happened to an object after one of its versions.
#[derive(Default)]
pub(super) struct Afterwards<'a> {
    /// The latest version, or the last one before the reset if `is_healed`. `None` if that is the same version.
    pub(super) later: Option<&'a Value>,
    /// Whether an applier, such as Flux, has reset the object within the commit window.
    pub(super) is_healed: bool,
}

/// The latest state of the queued objects of a target, and what the API server says about their surroundings.
#[derive(Debug, Default)]
pub(crate) struct Present {
    pub(crate) objects: HashMap<LiveId, What>,
    /// The queued versions of each object since its last deletion or list, and when each arrived.
    versions: HashMap<LiveId, Vec<Arrived>>,
    /// When the queued deletions came from a watch.
    pub(super) deleted: HashMap<LiveId, Instant>,
    /// The commit window.
    pub(crate) window: Duration,
    listed: HashSet<Streamed>,
    /// The kinds whose watch has failed since their last list. Their objects can be gone without a queued deletion.
    pub(crate) interrupted: BTreeSet<Streamed>,
    /// The Secrets of all providers.
    pub(crate) credentials: Arc<HashSet<LiveId>>,
    /// Objects in the version of their documents, if that is not the watched one.
    pub(crate) converted: HashMap<LiveId, Arc<Value>>,
    /// Kind and name of what autoscalers scale in each namespace, or `None` if the operator may not list them.
    pub(crate) autoscaled: HashMap<Arc<str>, Option<Vec<(String, String)>>>,
    /// The UID of each namespace that has lost an object, or `None` if it is gone or being deleted.
    pub(crate) namespaces: HashMap<Arc<str>, Option<String>>,
    /// The exceptions of each namespace that has a class, and an object that could get a new document.
    pub(crate) class_exceptions: HashMap<Arc<str>, Exceptions>,
}

impl Present {
    /// Adds the next change.
    pub(crate) fn change(&mut self, Step { id, what, seen }: &Step) {
        match what {
            What::Put(version) => {
                self.versions.entry(id.clone()).or_default().push(Arrived { object: version.clone(), seen: *seen });
            }
            _ => drop(self.versions.remove(id)),
        }
        if what.is_deletion()
            && let Some(seen) = seen
        {
            self.deleted.insert(id.clone(), *seen);
        }
        self.objects.insert(id.clone(), what.clone());
    }

    /// Adds the next list.
    pub(crate) fn list(&mut self, list: &Resync) {
        self.listed.extend(list.streamed.iter().cloned());
        self.objects.retain(|id, _| !list.covers(id));
        self.versions.retain(|id, _| !list.covers(id));
        self.objects.extend(list.objects.iter().map(|(id, object)| (id.clone(), What::Put(object.clone()))));
        // These exist, and nothing more is known.
        let unread = list.unselected.iter().chain(list.refused.iter().map(|(id, _)| id));
        self.objects.extend(unread.map(|id| (id.clone(), What::Refuse(Unfit::Unreadable))));
    }

    /// Whether the object exists, and is not terminating.
    pub(super) fn exists(&self, id: &LiveId) -> bool {
        self.objects.get(id).is_some_and(|what| !what.is_deletion())
    }

    /// Whether the object is gone or terminating.
    pub(crate) fn is_deleted(&self, id: &LiveId) -> bool {
        !self.exists(id) && (self.objects.contains_key(id) || self.listed.contains(&Streamed::around(id)))
    }

    /// What has happened to an object after this version.
    pub(super) fn after(&self, id: &LiveId, version: &Arc<Value>, managers: &Managers) -> Afterwards<'_> {
        if self.converted.contains_key(id) {
            return Afterwards::default();
        }
        let Some(What::Put(latest)) = self.objects.get(id) else {
            return Afterwards::default();
        };

        let before_reset = self.last_before_reset(id, version, managers);
        let last = before_reset.unwrap_or(latest);
        let later = if Arc::ptr_eq(last, version) { None } else { Some(&**last) };
        Afterwards { later, is_healed: before_reset.is_some() }
    }

    /// The version that the next write of a tool after `version` has replaced. `None` if there is no such write,
    /// or if it came later than the commit window.
    fn last_before_reset(&self, id: &LiveId, version: &Arc<Value>, managers: &Managers) -> Option<&Arc<Value>> {
        let arrivals = self.versions.get(id)?;
        let position = arrivals.iter().position(|queued| Arc::ptr_eq(&queued.object, version))?;
        let from_version = &arrivals[position..];
        if from_version.len() == 1 {
            return None;
        }

        // The time of the last write only grows. Who runs `kubectl apply` or `rollout undo` means to undo the edit.
        let applied_at = |object: &Value| managers.last_write(&Origin::attached(object), Role::is_tool);
        let last_apply = applied_at(version);
        let reset_index = from_version.partition_point(|queued| applied_at(&queued.object) <= last_apply);
        let reset = from_version.get(reset_index)?;
        let edit = from_version[..reset_index].last()?;

        let delay = reset.seen?.duration_since(edit.seen?);
        (delay <= self.window).then_some(&edit.object)
    }

    /// Whether an autoscaler scales the object, if that is known.
    pub(super) fn is_autoscaled(&self, id: &LiveId, object: &Value) -> Option<bool> {
        let Some(all) = id.namespace.as_ref().and_then(|name| self.autoscaled.get(name)) else { return Some(false) };
        Some(all.as_ref()?.iter().any(|(kind, name)| object["kind"] == *kind && **name == *id.name))
    }
}
