//! The records of exceptions. The binding records an exception before its object is released, because only that record
//! allows a later pass to take the object back (class.md C77).
//!
//! After its entry in the annotation is removed or over, the record is `Ending` until the object is ours again.
//! If the class has dropped a grant during an exception with an end, the grant returns to the inventory, and is removed
//! like any other. The binding of a namespace without a class stays for that.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use nsclass_shared::{
    api::{
        BindingStatus, Exception,
        ExceptionState::{Active, Ending, Ignored, NoMatch},
        Host, OnDelete, Revision,
    },
    class::render::exception::{Exceptions, names},
    identity::{
        GroupKind, ObjectIdentity,
        rank::{RANKED_KINDS, Rank},
    },
};

use super::Records;
use crate::{
    inventory::{
        exceptions::{names_object, released},
        lifecycle::{Lifecycle, Removal, Retention},
        object::{ObjectRecord, State},
    },
    live::host,
    namespace::input::{intent::Intent, observed::Waiting, situation::Situation},
    object::{Desired, ObjectRef},
};

/// The most exceptions without effect that a binding records, and the most characters of each.
const MAX_UNUSED: usize = 50;
const LONGEST_UNUSED: usize = 320;

impl Records {
    /// Marks the records that are exceptions, and records the exceptions themselves. While writes are stopped, those
    /// stay as they are.
    pub(super) fn note_exceptions(&mut self, situation: &Situation, intent: &Intent) {
        let allows_writes = situation.observed.allows_writes(intent);
        let mark = |object: &ObjectIdentity, lifecycle: &mut Lifecycle| {
            lifecycle.is_exception = situation.exceptions.covers_object(object);
            if lifecycle.is_exception && allows_writes {
                lifecycle.removal = Removal::None;
            }
        };
        for object in &mut self.objects {
            mark(&object.identity, &mut object.lifecycle);
        }
        for field in self.fields.iter_mut().filter(|field| field.id.kind == Host::ServiceAccount) {
            mark(&field.host, &mut field.lifecycle);
        }

        if allows_writes {
            self.exceptions = self.current_exceptions(situation, intent);
            self.record_ended_grants(situation, intent);
        }
    }

    /// Records the grants whose exception has come to its end, and that no apply takes back. The usual rules then delete
    /// them, or keep them for a failed item.
    fn record_ended_grants(&mut self, situation: &Situation, intent: &Intent) {
        let home = &situation.observed.name;
        for exception in self.exceptions.iter().filter(|exception| exception.state == Ending && exception.ends_grant) {
            let Some((grant, uid)) = grant_named_by(&exception.object, home).zip(exception.grant_uid.clone()) else {
                continue;
            };
            let is_not_applied = match intent.rendering() {
                Some(class) => !class.has(&grant.identity),
                None => exception.dropped || matches!(intent, Intent::LeaveNow(..)),
            };
            if !is_not_applied || situation.exceptions.covers_object(&grant.identity) {
                continue;
            }

            if self.object(&grant.identity).is_none() {
                self.objects.push(ObjectRecord { state: State::Unverified { uid }, ..ObjectRecord::new(&grant, home) });
            }
            // Without a class to apply, the usual rules would keep it, or leave it to `Orphan`.
            if intent.rendering().is_none()
                && was_dropped(&exception.object, situation)
                && let Some(record) = self.objects.iter_mut().find(|record| record.identity == grant.identity)
            {
                record.is_withdrawn = true;
                record.lifecycle.retention = Retention::Fixed(OnDelete::Delete);
            }
            self.ended_grants.push(grant.identity);
        }
    }

    /// Whether a grant will go at the end of its exception, although no class has it.
    pub(crate) fn awaits_end_of_grant(&self) -> bool {
        self.exceptions.iter().any(|exception| exception.state == Active && exception.dropped)
    }

    /// The UID of the grant that an entry names, if the class has given it, and its item does not say `Orphan`.
    fn grant_uid(&self, entry: &str, situation: &Situation, intent: &Intent) -> Option<String> {
        let identity = grant_named_by(entry, &situation.observed.name)?.identity;
        let record = self.object(&identity);
        let mut items = intent.rendering().into_iter().flat_map(|class| &class.excepted_objects);
        let is_orphaned = match items.find(|item| item.identity == identity) {
            Some(item) => item.settings.on_delete == Some(OnDelete::Orphan),
            None => record.is_some_and(|record| record.lifecycle.retention == Retention::Fixed(OnDelete::Orphan)),
        };
        if is_orphaned {
            return None;
        }

        // `self.exceptions` are still the stored ones.
        let stored = self.exceptions.iter().filter(|stored| names_object(&stored.object, &identity));
        let mut uids = stored.filter_map(|stored| stored.grant_uid.as_deref());
        record.and_then(|record| record.state.uid()).or_else(|| uids.next()).map(str::to_owned)
    }

    fn current_exceptions(&self, situation: &Situation, intent: &Intent) -> Vec<Exception> {
        let Exceptions { entries, is_claimed, mistyped, temporary, .. } = &situation.exceptions;
        let status = situation.observed.status();
        let account = status.is_some_and(BindingStatus::has_account_fields).then(|| Host::ServiceAccount.identity(""));
        let in_class = intent.rendering().map_or(&[][..], |rendering| &rendering.excepted);

        let grant_uid = |entry: &str| self.grant_uid(entry, situation, intent);
        // Without an end, the exception is meant to last, so a grant that the class has dropped stays. If the entry is
        // gone or mistyped, its record tells.
        let ends_grant = |entry: &str| {
            let is_written = entries.contains_key(entry) && !mistyped.contains(entry);
            let was_temporary = || self.exceptions.iter().any(|stored| stored.object == entry && stored.ends_grant);
            let is_temporary = if is_written { temporary.contains(entry) } else { was_temporary() };
            is_temporary && grant_uid(entry).is_some()
        };
        let dropped = |entry: &str| ends_grant(entry) && is_dropped(entry, situation, intent);
        let is_active = |entry: &str| {
            // If only a part of the class is known, an entry is also active if its object is recorded or was released.
            let was_ours = || {
                let local_records = self.objects.iter().filter(|record| !record.is_elsewhere);
                let mut recorded = local_records.map(|record| &record.identity).chain(&account);
                released(status).any(|released| released == entry) || recorded.any(|object| names_object(entry, object))
            };
            let is_in_class = in_class.iter().any(|(kind, name)| names(entry, kind, name));
            !is_claimed && (is_in_class || ends_grant(entry) || (!knows_class(intent) && was_ours()))
        };
        let (active, unused): (Vec<&str>, Vec<&str>) =
            entries.keys().map(String::as_str).partition(|entry| is_active(entry));
        let ended = released(status).filter(|entry| *is_claimed || !entries.contains_key(*entry));

        let unused = unused.into_iter().take(MAX_UNUSED).map(|entry| Exception {
            object: entry.chars().take(LONGEST_UNUSED).collect(),
            state: if *is_claimed { Ignored } else { NoMatch },
            left_out: None,
            mistyped: false,
            grant_uid: grant_uid(entry),
            ends_grant: false,
            dropped: false,
            until: entries[entry].map(Time),
        });
        let active = active.into_iter().map(|entry| Exception {
            object: entry.to_owned(),
            state: Active,
            left_out: left_out(entry, situation, intent),
            mistyped: mistyped.contains(entry),
            grant_uid: grant_uid(entry),
            ends_grant: ends_grant(entry),
            dropped: dropped(entry),
            until: entries[entry].map(Time),
        });
        let ended = ended.map(|entry| Exception {
            object: entry.to_owned(),
            state: Ending,
            left_out: None,
            until: None,
            mistyped: false,
            grant_uid: grant_uid(entry),
            ends_grant: ends_grant(entry),
            dropped: dropped(entry),
        });
        active.chain(ended).chain(unused).collect()
    }

    /// The exceptions to store now: without the ended ones whose objects are ours again, or are removed.
    pub(super) fn open_exceptions(&self, intent: &Intent) -> Vec<Exception> {
        let is_ours =
            |desired: &Desired| self.object(&desired.identity).is_some_and(|object| object.state.hashes().is_some());
        let is_set = |account: &Desired| {
            self.fields.iter().any(|field| field.id.kind == Host::ServiceAccount && !field.is_pending)
                || host::fields(Host::ServiceAccount, &account.manifest).is_ok_and(|fields| fields.is_empty())
        };

        let is_open = |exception: &&Exception| {
            if let Some(grant) = self.ended_grants.iter().find(|grant| names_object(&exception.object, grant)) {
                return self.object(grant).is_some();
            }
            let (Some(rendering), Ending) = (intent.rendering(), exception.state) else { return true };
            let is_named = |desired: &&Desired| names_object(&exception.object, &desired.identity);
            let objects = rendering.desired.iter().filter(is_named).map(is_ours);
            let fields = rendering.account.iter().filter(is_named).map(is_set);
            let waits =
                |item: &Waiting| item.name.as_ref().is_some_and(|name| names(&exception.object, &item.kind, name));
            let is_done = objects.chain(fields).reduce(|all, one| all && one).unwrap_or(knows_class(intent));
            !is_done || rendering.waiting.iter().any(waits)
        };
        self.exceptions.iter().filter(is_open).cloned().collect()
    }

    /// Whether there is an exception that `stored` lacks.
    pub(super) fn begins_exception(&self, stored: Option<&BindingStatus>) -> bool {
        let is_new = |exception: &Exception| !released(stored).any(|entry| entry == exception.object);
        self.exceptions.iter().any(|exception| exception.state == Active && is_new(exception))
    }

    /// Whether the pass may take an object back, and so overwrite what others have made of it.
    pub(crate) fn ends_exception(&self, intent: &Intent) -> bool {
        intent.rendering().is_some() && self.exceptions.iter().any(|exception| exception.state == Ending)
    }
}

/// Whether the namespace no longer gets the grant of this exception from a class.
fn is_dropped(entry: &str, situation: &Situation, intent: &Intent) -> bool {
    let Some(grant) = grant_named_by(entry, &situation.observed.name) else { return false };
    match intent {
        Intent::Converge(goal) if goal.rendering.partial.is_none() => {
            let class = &goal.rendering;
            let is_excepted = class.excepted.iter().any(|(kind, name)| names(entry, kind, name));
            !is_excepted && !class.has(&grant.identity) && !class.may_still_have(&grant.identity)
        }
        Intent::LeaveNow(_, departure) if !departure.keeps_access() => true,
        _ => was_dropped(entry, situation),
    }
}

/// The same, as the binding has recorded it.
fn was_dropped(entry: &str, situation: &Situation) -> bool {
    let mut stored = situation.observed.status().into_iter().flat_map(|status| &status.exceptions);
    stored.any(|exception| exception.object == entry && exception.dropped)
}

/// In a canary: the last revision that has edited the item of this exception, and that it has therefore not tried
/// (class.md C131).
fn left_out(entry: &str, situation: &Situation, intent: &Intent) -> Option<Revision> {
    let status = situation.observed.status()?;
    let is_edited = |object: &Desired| {
        let is_same = |previous: &Desired| previous.identity == object.identity && previous.hash == object.hash;
        names_object(entry, &object.identity) && !situation.edit.previous.iter().any(is_same)
    };
    let arriving = situation.edit.of_canary.filter(|due| status.revision.is_some_and(|had| had != *due));
    let edit =
        arriving.filter(|_| intent.rendering().is_some_and(|class| class.excepted_objects.iter().any(is_edited)));
    edit.or_else(|| status.exceptions.iter().find(|stored| stored.object == entry)?.left_out)
}

/// The grant that an entry of this namespace names, if it names one.
fn grant_named_by(entry: &str, home: &str) -> Option<ObjectRef> {
    let (_, name) = entry.split_once('/')?;
    let grants = RANKED_KINDS.iter().filter(|ranked| ranked.rank == Rank::Grant);
    let mut kinds = grants.map(|ranked| GroupKind { group: ranked.group.into(), kind: ranked.kind.into() });
    let kind = kinds.find(|kind| names(entry, kind, name))?;

    let namespace = if kind.kind.starts_with("Cluster") { None } else { Some(home) };
    Some(ObjectRef { identity: ObjectIdentity::new(&kind, namespace, name), version: "v1".into() })
}

/// Whether all objects of the class are known by kind and name.
fn knows_class(intent: &Intent) -> bool {
    intent.rendering().is_some_and(|rendering| {
        rendering.partial.is_none()
            && rendering.unserved.is_empty()
            && rendering.waiting.iter().all(|item| item.name.is_some())
    })
}
