//! Who has access to a namespace, and what its quotas allow. Both come from live objects.

use nsclass_reconcile::live::role_binding::is_role_binding;
use nsclass_shared::identity::{GroupKind, ObjectIdentity};
use serde::Serialize;
use serde_json::Value;

use super::{objects::InspectedObject, verdicts::Explained};
use crate::guardrails::grant::Grant;

/// The rows of the section "Access" or "Quotas", and the objects for which rows are missing.
#[derive(Serialize)]
pub(crate) struct Table<T> {
    pub(crate) entries: Vec<Entry<T>>,
    /// The objects or kinds that the user cannot read.
    pub(crate) unknown: Vec<String>,
    /// The objects that the class has, and that fail or wait.
    absent: Vec<String>,
}

#[derive(Serialize)]
pub(crate) struct Entry<T> {
    pub(crate) object: String,
    /// Whether the class manages the object.
    managed: bool,
    #[serde(flatten)]
    pub(crate) row: T,
}

impl<T> Entry<T> {
    /// The object, for people.
    pub(crate) fn source(&self) -> String {
        format!("{}{}", self.object, if self.managed { "" } else { ", not managed by the class" })
    }
}

/// The limit of one resource.
#[derive(Serialize)]
pub(crate) struct Quota {
    resource: String,
    hard: String,
    used: Option<String>,
}

/// A row for people.
pub(crate) trait Row {
    const TITLE: &str;
    /// What to say if there is no row.
    const NONE: &str;

    fn cells(&self) -> (&str, String);
}

impl Row for Grant {
    const TITLE: &str = "Access";
    const NONE: &str = "its class gives nobody a role";

    fn cells(&self) -> (&str, String) {
        (&self.subject, self.role.clone())
    }
}

impl Row for Quota {
    const TITLE: &str = "Quotas";
    const NONE: &str = "it has no quota from its class";

    fn cells(&self) -> (&str, String) {
        let used = self.used.as_ref().map(|used| format!(" allowed, {used} used")).unwrap_or_default();
        (&self.resource, format!("{}{used}", self.hard))
    }
}

pub(super) fn access(
    objects: [&[InspectedObject]; 2],
    explained: &[Explained],
    unlisted: &[GroupKind],
) -> Table<Grant> {
    Table::of(objects, explained, unlisted, is_role_binding, Grant::all_in)
}

pub(super) fn quotas(
    objects: [&[InspectedObject]; 2],
    explained: &[Explained],
    unlisted: &[GroupKind],
) -> Table<Quota> {
    let limits = |quota: &Value| {
        let limit = |(resource, hard): (&String, &Value)| Quota {
            resource: resource.clone(),
            hard: hard.as_str().unwrap_or_default().to_owned(),
            used: quota["status"]["used"][resource].as_str().map(str::to_owned),
        };
        quota["spec"]["hard"].as_object().into_iter().flatten().map(limit).collect()
    };
    Table::of(objects, explained, unlisted, |object| object.group_kind().is("", "ResourceQuota"), limits)
}

impl<T: Row> Table<T> {
    fn of(
        [of_class, others]: [&[InspectedObject]; 2],
        explained: &[Explained],
        unlisted: &[GroupKind],
        is_wanted: fn(&ObjectIdentity) -> bool,
        rows: fn(&Value) -> Vec<T>,
    ) -> Self {
        let is_among = |objects: &[InspectedObject], found: &InspectedObject| {
            objects.iter().any(|other| other.object.identity == found.object.identity)
        };
        let objects = || {
            let not_listed = of_class.iter().filter(|object| !is_among(others, object));
            let listed = others.iter().map(|object| (object, object.has_marks() && is_among(of_class, object)));
            not_listed.map(|object| (object, object.has_marks())).chain(listed)
        };
        let kinds = unlisted.iter().filter(|kind| is_wanted(&ObjectIdentity::new(kind, None, "")));
        let may_exist = |object: &ObjectIdentity| {
            objects().any(|(found, _)| {
                found.object.identity == *object && (found.content().is_some() || found.is_unreadable())
            })
        };
        let absent =
            explained.iter().filter(|item| is_wanted(&item.identity) && !item.is_leaving && !may_exist(&item.identity));
        let mut table = Self {
            entries: Vec::new(),
            unknown: kinds.map(|kind| format!("{}s", kind.kind)).collect(),
            absent: absent.map(|object| object.identity.readable()).collect(),
        };
        for (found, managed) in objects().filter(|(found, _)| is_wanted(&found.object.identity)) {
            let object = found.object.identity.readable();
            match found.content() {
                Some(content) => {
                    table.entries.extend(rows(content).into_iter().map(|row| Entry {
                        object: object.clone(),
                        managed,
                        row,
                    }));
                }
                None if found.is_unreadable() => table.unknown.push(object),
                None => {}
            }
        }
        table
    }

    /// Why the table is empty or not complete.
    pub(crate) fn remark(&self) -> Option<String> {
        let parts =
            [("not there, because it fails or waits:", &self.absent), ("unknown: you cannot read", &self.unknown)];
        let parts = parts.iter().filter(|(_, objects)| !objects.is_empty());
        let parts: Vec<_> = parts.map(|(words, objects)| format!("{words} {}", objects.join(", "))).collect();
        if parts.is_empty() { self.entries.is_empty().then(|| T::NONE.to_owned()) } else { Some(parts.join("; ")) }
    }
}
