//! Items that give access: grants, and the rules of a `NetworkPolicy`. Access ends as soon as its guarded key no longer gives it
//! (class.md C50, C69, C76).

use std::collections::BTreeSet;
use std::net::IpAddr;

use serde_json::{Map, Value};

use super::{RenderedObject, name};
use crate::class::list::List;
use crate::class::path::{FieldPath, Step};
use crate::class::rights::RBAC_GROUP;
use crate::class::variables::Variables;
use crate::class::{CompiledItem, trust};
use crate::text::excerpt;
use crate::validity::is_label_value;

/// Whether an object of this kind follows its lists while its item fails, and its keys while its class cannot be applied.
pub(crate) fn gives_access(group: &str, kind: &str) -> bool {
    group == RBAC_GROUP || is_built_in_network_policy(group, kind)
}

pub(super) fn is_built_in_network_policy(group: &str, kind: &str) -> bool {
    (group, kind) == ("networking.k8s.io", "NetworkPolicy")
}

/// The names of the grants that the item gave with the `last` values, and that give less or nothing now. `applies` says whether the
/// namespace still gets the item. A list that cannot be read takes nothing away.
pub(super) fn revoked(
    item: &CompiledItem<'_>,
    applies: bool,
    now: &Variables<'_>,
    last: &Variables<'_>,
) -> Vec<String> {
    let removed = |list: &List| match (list.elements(last), list.elements(now)) {
        (Ok(had), Ok(has)) => &had - &has,
        _ => BTreeSet::new(),
    };
    let all_lose = !applies
        || trust::grants_differ(item, now, last)
        || item.repeated_lists().any(|(_, list)| !removed(list).is_empty());
    if item.list().is_none() {
        return name(item, last).filter(|_| all_lose).into_iter().collect();
    }
    let elements = if all_lose { item.list().elements(last).unwrap_or_default() } else { removed(item.list()) };
    elements.iter().filter_map(|element| name(item, &last.at(Some(element)))).collect()
}

/// The subject that has this field.
pub(super) fn subject_of(path: &FieldPath) -> Option<&[Step]> {
    path.starts_with(&["subjects", "*"]).then(|| &path.steps()[..2])
}

/// Whether the keys have withdrawn the whole grant of an item that has failed. `reduced` is that grant without the withdrawn subjects.
pub(super) fn is_withdrawn(
    item: &CompiledItem<'_>,
    now: &Variables<'_>,
    last: Option<&Variables<'_>>,
    reduced: Option<&RenderedObject>,
) -> bool {
    let names_others =
        reduced.is_some_and(|it| it.manifest["subjects"][0].is_object() && name(item, now).as_ref() == Some(&it.name));
    trust::withdrawn(item, now, last).into_iter().any(|path| !names_others || subject_of(path).is_none())
}

/// Why the API server would refuse a rule or a peer, and its whole policy with it.
pub(super) fn bad_peer(element: &Value) -> Option<String> {
    let is_range = |text: &str| {
        let (address, bits) = text.split_once('/')?;
        let most = if address.parse::<IpAddr>().ok()?.is_ipv4() { 32 } else { 128 };
        bits.parse::<u8>().ok().filter(|bits| *bits <= most)
    };
    let range = element["cidr"].as_str().filter(|text| is_range(text).is_none());
    let mut labels = element["matchLabels"].as_object().into_iter().flatten().filter_map(|(_, value)| value.as_str());
    let mut inner =
        element.as_array().into_iter().flatten().chain(element.as_object().into_iter().flat_map(Map::values));
    (range.map(|text| format!("{} is not a range of addresses such as 192.0.2.0/24", excerpt(text))))
        .or_else(|| labels.find_map(bad_label))
        .or_else(|| inner.find_map(bad_peer))
}

/// Names a range in a rule or a peer that this API server has refused.
pub(super) fn refused_range(element: &Value, is_refused: &dyn Fn(&str) -> bool) -> Option<String> {
    match element {
        Value::String(text) => is_refused(text).then(|| {
            format!(
                "the API server refuses {}; it wants the address of a network and its length, as in 192.0.2.0/24",
                excerpt(text)
            )
        }),
        Value::Array(items) => items.iter().find_map(|it| refused_range(it, is_refused)),
        _ => element.as_object()?.values().find_map(|it| refused_range(it, is_refused)),
    }
}

pub(super) fn bad_label(text: &str) -> Option<String> {
    (!is_label_value(text)).then(|| format!("{} is not a label value", excerpt(text)))
}
