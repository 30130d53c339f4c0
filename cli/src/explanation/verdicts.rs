//! Whether each object of a namespace follows its class now.

use std::collections::BTreeMap;

use nsclass_reconcile::{inventory::fate::Decision, namespace::Waiting, object::Failure};
use nsclass_shared::{
    api::{BindingStatus, conditions, get_condition},
    identity::{ObjectIdentity, rank::Rank},
    names::{DRIFT_ANNOTATION, EXCEPT_ANNOTATION, SOURCE_VERSION_ANNOTATION},
};
use serde::Serialize;
use serde_json::Value;

use super::objects::InspectedObject;
use crate::preview::simulation::Change;

/// The state of an object.
#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Verdict {
    Ok,
    Failing,
    /// It does not follow its class, which can be intended.
    Differs,
    /// The user cannot read enough to tell.
    Unknown,
}

/// An object of the namespace's class.
pub(crate) struct Explained {
    pub(crate) identity: ObjectIdentity,
    /// The class that it is from. It can be an included one, and is empty if the user cannot see it.
    pub(crate) class: String,
    pub(crate) verdict: Verdict,
    /// What is not as it should be.
    pub(crate) faults: Vec<String>,
    /// Why else it does not follow its class. These do not change the exit code.
    pub(crate) remarks: Vec<String>,
    /// Other managers that write fields of it.
    pub(crate) others: Vec<String>,
    pub(crate) is_leaving: bool,
    pub(crate) protection: Protection,
}

/// What happens to a tenant's change of an object, with the default `policies.lock`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Protection {
    Locked,
    Repaired,
    None,
}

impl Protection {
    fn of(found: &InspectedObject) -> Self {
        let ObjectIdentity { group, kind, .. } = &found.object.identity;
        match found.content().map(|object| &object["metadata"]["annotations"][DRIFT_ANNOTATION]) {
            Some(drift) if drift == "Repair" && Rank::of(group, kind) == Rank::Plain => Self::Repaired,
            Some(drift) if drift == "Repair" => Self::Locked,
            _ => Self::None,
        }
    }
}

/// What the operator has said about a namespace, and what it would do there now.
pub(super) struct Evidence<'a> {
    pub(super) namespace: &'a str,
    pub(super) status: Option<&'a BindingStatus>,
    /// Whether the user can read enough to tell what the operator would do.
    pub(super) is_known: bool,
    /// Whether the operator applies no class in the namespace.
    pub(super) is_held: bool,
    pub(super) changes: &'a BTreeMap<ObjectIdentity, Change>,
    pub(super) decisions: &'a BTreeMap<ObjectIdentity, Decision>,
    pub(super) waiting: &'a [Waiting],
    pub(super) failures: &'a [Failure],
}

impl Evidence<'_> {
    /// `difference` says where the live object differs from its manifest.
    pub(super) fn existing(&self, found: &InspectedObject, class: String, difference: Option<String>) -> Explained {
        let identity = found.object.identity.clone();
        let decision = self.decisions.get(&identity).copied();
        let mut faults =
            found.faults(self.namespace, self.changes, decision.filter(|decision| decision.fate().leaves()));
        faults.extend(found.unserved_version(self.waiting));

        let failure = self.failure(&identity);
        let kept_remark = decision
            .filter(|decision| !decision.fate().leaves())
            .map(|decision| format!("it is kept, because {}", decision.reason()));
        let held_remark = self.is_held.then(|| "the operator does not update it now".to_owned());
        let mut remarks: Vec<String> =
            failure.clone().or(kept_remark).or(held_remark).into_iter().chain(difference).collect();

        let verdict = if found.is_unreadable() && failure.is_none() {
            if faults.is_empty() {
                remarks.push("you may not read it".to_owned());
            }
            Verdict::Unknown
        } else if failure.is_some() || !faults.is_empty() {
            Verdict::Failing
        } else if !remarks.is_empty() {
            Verdict::Differs
        } else if self.may_differ_from_source(found) {
            remarks.push("the copy may differ from its source; their data is not compared".to_owned());
            Verdict::Unknown
        } else if self.is_known {
            Verdict::Ok
        } else {
            Verdict::Unknown
        };

        Explained {
            identity,
            class,
            verdict,
            faults,
            remarks,
            others: found.other_managers(),
            is_leaving: found.is_leaving(self.changes),
            protection: Protection::of(found),
        }
    }

    /// An object with `drift: Ignore`, if others have deleted or replaced it, and the operator leaves it at that.
    pub(super) fn left_alone(&self, found: &InspectedObject, class: &str) -> Option<Explained> {
        let identity = found.object.identity.clone();
        let what = found.deleted_or_replaced(self.namespace)?;
        if self.failure(&identity).is_some()
            || (self.changes.contains_key(&identity) && !self.changes[&identity].is_copy())
        {
            return None;
        }

        let action = if found.live.is_ok() { "overwrite it with the item" } else { "get it from the class again" };
        let remark = format!(
            "it was {what}, and stays so because of drift: Ignore. To {action}, add {}/{} to the \
             annotation {EXCEPT_ANNOTATION} of the namespace, and then remove it there",
            identity.kind, identity.name
        );
        Some(Explained {
            identity,
            class: class.to_owned(),
            verdict: Verdict::Differs,
            faults: Vec::new(),
            remarks: vec![remark],
            others: Vec::new(),
            is_leaving: false,
            protection: Protection::None,
        })
    }

    /// What the class has and the binding does not record, also the items that cannot be rendered. `planned` is the
    /// next inventory.
    pub(super) fn absent(
        &self,
        found: &[InspectedObject],
        planned: &[ObjectIdentity],
        class_of: impl Fn(&ObjectIdentity) -> String,
    ) -> Vec<Explained> {
        let recorded = || found.iter().map(|found| &found.object.identity);
        let items = self.waiting.iter().filter(|item| !recorded().any(|object| item.is_named(object))).map(|item| {
            let name = item.name.as_deref().unwrap_or("(name unknown)");
            (ObjectIdentity::new(&item.kind, Some(self.namespace), name), fails(item.reason.as_str()))
        });

        let objects = self
            .changes
            .keys()
            .chain(planned)
            .chain(self.failures.iter().filter_map(|failure| failure.object.as_ref()));
        let objects = objects
            .filter(|object| !recorded().any(|other| other == *object))
            .map(|object| (object.clone(), self.failure(object).unwrap_or_else(|| "not applied yet".to_owned())));

        let absent = |(identity, fault)| Explained {
            class: class_of(&identity),
            identity,
            verdict: Verdict::Failing,
            faults: vec![fault],
            remarks: Vec::new(),
            others: Vec::new(),
            is_leaving: false,
            protection: Protection::None,
        };
        objects.chain(items).collect::<BTreeMap<_, _>>().into_iter().map(absent).collect()
    }

    /// Whether it is a copy that others write to, or that was made from another version of its source.
    fn may_differ_from_source(&self, found: &InspectedObject) -> bool {
        let version = |object: &Value| object["metadata"]["annotations"].get(SOURCE_VERSION_ANNOTATION).cloned();
        let Some(copied) = found.content().and_then(version) else { return false };
        !found.other_managers().is_empty()
            || matches!(self.changes.get(&found.object.identity), Some(Change::Updated(next)) if version(next) != Some(copied))
    }

    /// A short remark if the object fails. The full cause is shown once, for the whole namespace.
    fn failure(&self, object: &ObjectIdentity) -> Option<String> {
        let of_item = self.waiting.iter().find(|item| item.is_named(object)).map(|item| item.reason);
        let of_object = self.failures.iter().find(|failure| failure.object.as_ref() == Some(object));
        if let Some(reason) = of_item.or(of_object.map(|failure| failure.reason)) {
            return Some(fails(reason.as_str()));
        }

        // Only the controller sees what the API server refuses.
        let status = self.status?;
        let name = object.readable();
        let mut remaining_access = status.remaining_access().unwrap_or_default().lines();
        if remaining_access.any(|line| line.starts_with(&format!("{name} "))) {
            return Some(fails(conditions::ACCESS_REMAINS));
        }

        let ready = get_condition(&status.conditions, conditions::READY)?;
        (ready.status != "True" && ready.message.contains(&format!("{name}: ")))
            .then(|| "it fails, as said above".to_owned())
    }
}

fn fails(reason: &str) -> String {
    format!("it does not follow its class ({reason})")
}
