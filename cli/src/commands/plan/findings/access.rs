//! Who gains and who loses which role in a namespace (class.md C86).

use std::{cell::LazyCell, collections::BTreeMap, sync::Arc};

use nsclass_reconcile::live::role_binding::is_role_binding;
use nsclass_shared::identity::ObjectIdentity;
use serde::Serialize;
use serde_json::Value;

use crate::{guardrails::grant::Grant, preview::simulation::Change};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(crate) enum Direction {
    Gains,
    Loses,
}

/// A role that a subject gains or loses.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Shift {
    pub(crate) change: Direction,
    #[serde(flatten)]
    pub(crate) grant: Grant,
    /// Whether it lasts only while the namespace has an earlier revision of its class.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) until_rollout: bool,
}

/// A shift, with the namespaces in which it happens. That of a plain `ClusterRoleBinding` has none.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Access {
    #[serde(flatten)]
    pub(crate) shift: Shift,
    pub(crate) namespaces: Vec<String>,
}

/// A role that a subject keeps through a role binding which its class no longer manages.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(crate) struct Orphan {
    pub(crate) object: String,
    #[serde(flatten)]
    pub(crate) grant: Grant,
}

/// An orphan, with the namespaces that have it.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct LeftBehind {
    #[serde(flatten)]
    pub(crate) orphan: Orphan,
    pub(crate) namespaces: Vec<String>,
}

/// What the role bindings give that these changes release. `rendered` gives the objects of the class before them.
pub(crate) fn orphans(
    changes: &[(&ObjectIdentity, &Change)],
    rendered: impl FnOnce() -> BTreeMap<ObjectIdentity, Arc<Value>>,
) -> Vec<Orphan> {
    let rendered = LazyCell::new(rendered);
    let mut orphans = Vec::new();
    for (object, _) in changes.iter().filter(|(object, change)| is_role_binding(object) && **change == Change::Released)
    {
        let grants = rendered.get(object).map(|manifest| Grant::all_in(manifest)).unwrap_or_default();
        orphans.extend(grants.into_iter().map(|grant| Orphan { object: object.readable(), grant }));
    }
    orphans
}

/// The role bindings that these changes leave without subjects. `rendered` gives the objects of the class before and
/// after its edit, both with the old keys of the namespace, so that a removed key does not count.
pub(crate) fn emptied(
    changes: &[(&ObjectIdentity, &Change)],
    rendered: impl FnOnce() -> [BTreeMap<ObjectIdentity, Arc<Value>>; 2],
) -> Vec<String> {
    let rendered = LazyCell::new(rendered);
    let is_empty = |binding: &Arc<Value>| binding["subjects"][0].is_null();
    let is_emptied = |(object, change): &&(&ObjectIdentity, &Change)| {
        is_role_binding(object)
            && matches!(change, Change::Updated(manifest) if is_empty(manifest))
            && rendered.each_ref().map(|all| all.get(object).map(is_empty)) == [Some(false), Some(true)]
    };
    changes.iter().filter(is_emptied).map(|(object, _)| object.readable()).collect()
}
