//! Who has access to a namespace, and what its quotas allow. Both come from the live objects of its class.

use nsclass_shared::identity::{GroupKind, ObjectIdentity};
use nsclass_shared::plan::is_role_binding;
use serde::Serialize;
use serde_json::Value;

use super::objects::Found;
use crate::preview::grant::Grant;

/// What some objects say.
#[derive(Serialize)]
pub(crate) struct Table<T> {
    pub(crate) entries: Vec<Entry<T>>,
    /// The objects or kinds that the user cannot read.
    pub(crate) unknown: Vec<String>,
}

#[derive(Serialize)]
pub(crate) struct Entry<T> {
    pub(crate) object: String,
    #[serde(flatten)]
    pub(crate) row: T,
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

pub(super) fn access(objects: &[Found], unlisted: &[GroupKind]) -> Table<Grant> {
    Table::of(objects, unlisted, is_role_binding, Grant::all_in)
}

pub(super) fn quotas(objects: &[Found], unlisted: &[GroupKind]) -> Table<Quota> {
    let limits = |quota: &Value| {
        let limit = |(resource, hard): (&String, &Value)| Quota {
            resource: resource.clone(),
            hard: hard.as_str().unwrap_or_default().to_owned(),
            used: quota["status"]["used"][resource].as_str().map(str::to_owned),
        };
        quota["spec"]["hard"].as_object().into_iter().flatten().map(limit).collect()
    };
    Table::of(objects, unlisted, |object| object.group_kind().is("", "ResourceQuota"), limits)
}

impl<T: Row> Table<T> {
    fn of(
        objects: &[Found],
        unlisted: &[GroupKind],
        is_wanted: fn(&ObjectIdentity) -> bool,
        rows: fn(&Value) -> Vec<T>,
    ) -> Self {
        let kinds = unlisted.iter().filter(|kind| is_wanted(&ObjectIdentity::new(kind, None, "")));
        let mut table = Self { entries: Vec::new(), unknown: kinds.map(|kind| format!("{}s", kind.kind)).collect() };
        for found in objects.iter().filter(|found| is_wanted(&found.object.identity)) {
            let object = found.object.identity.readable();
            match found.content() {
                Some(content) => {
                    table.entries.extend(rows(content).into_iter().map(|row| Entry { object: object.clone(), row }));
                }
                None if found.is_unreadable() => table.unknown.push(object),
                None => {}
            }
        }
        table
    }

    /// Why the table is empty or not complete.
    pub(crate) fn remark(&self) -> Option<String> {
        if self.unknown.is_empty() {
            return self.entries.is_empty().then(|| T::NONE.to_owned());
        }
        Some(format!("unknown: you cannot read {}", self.unknown.join(", ")))
    }
}
