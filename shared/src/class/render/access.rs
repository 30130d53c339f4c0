//! Items that give access: grants, and the rules of network policies. Access ends as soon as its guarded key no longer
//! gives it (class.md C50, C69, C76).

use std::collections::BTreeSet;

use ipnet::IpNet;
use serde_json::Value;

use super::{filled, name};
use crate::{
    class::{
        budget::{MAX_OBJECT_BYTES, json_bytes},
        check::trust,
        parse::{
            CompiledItem,
            list::List,
            template::{Input, Variable},
            variables::Variables,
        },
        path::{FieldPath, Step},
    },
    identity::{RBAC_GROUP, rank::Rank},
    names::HOME_LABEL,
    text::excerpt,
    validity::is_label_value,
};

/// Whether an object of this kind follows its guarded keys also while its item fails, or its class cannot be applied.
pub fn gives_access(group: &str, kind: &str) -> bool {
    group == RBAC_GROUP || (Rank::of(group, kind) == Rank::Restriction && kind.ends_with("NetworkPolicy"))
}

pub(super) fn is_built_in_network_policy(group: &str, kind: &str) -> bool {
    (group, kind) == ("networking.k8s.io", "NetworkPolicy")
}

/// The names of the grants that the item gave with the `recorded` values, and that give less or nothing `today`.
/// `revokes_all` selects every grant of the item. A list that cannot be read takes nothing away.
pub(super) fn revoked(
    item: &CompiledItem<'_>,
    revokes_all: bool,
    today: &Variables<'_>,
    recorded: &Variables<'_>,
) -> Vec<String> {
    let removed_elements = |list: &List| match (list.elements(recorded), list.elements(today)) {
        (Ok(old_elements), Ok(new_elements)) => &old_elements - &new_elements,
        _ => BTreeSet::new(),
    };
    let revokes_all = revokes_all || item.repeated_lists().any(|(_, list)| !removed_elements(list).is_empty());
    if item.list().is_none() {
        return if revokes_all { name(item, recorded).into_iter().collect() } else { Vec::new() };
    }
    let elements =
        if revokes_all { item.list().elements(recorded).unwrap_or_default() } else { removed_elements(item.list()) };
    elements.iter().filter_map(|element| name(item, &recorded.at(Some(element)))).collect()
}

/// The subject that has this field.
pub(super) fn subject_of(path: &FieldPath) -> Option<&[Step]> {
    path.starts_with(&["subjects", "*"]).then(|| &path.steps()[..2])
}

/// The inputs that the subjects of a role binding read.
pub(super) fn subject_inputs<'i>(item: &'i CompiledItem<'_>) -> impl Iterator<Item = &'i Input> {
    let leaves = item.leaves().iter().filter(|leaf| subject_of(&leaf.path).is_some());
    leaves.flat_map(|leaf| leaf.template.inputs()).map(AsRef::as_ref)
}

/// The subjects of a role binding that need a key which the namespace lacks.
pub(super) fn unnamed_subjects<'i>(item: &'i CompiledItem<'_>, today: &Variables<'_>) -> Vec<&'i [Step]> {
    let lacking = item.leaves().iter().filter(|leaf| item.gvk().group == RBAC_GROUP && trust::lacks_key(leaf, today));
    lacking.filter_map(|leaf| subject_of(&leaf.path)).collect()
}

/// The subjects that read the name of a home which is gone. Anybody can have that name now.
pub(super) fn subjects_of_absent_home<'i>(item: &'i CompiledItem<'_>, variables: &Variables<'_>) -> Vec<&'i [Step]> {
    if !variables.lacks_home() || item.gvk().group != RBAC_GROUP {
        return Vec::new();
    }
    let reading =
        item.leaves().iter().filter(|leaf| leaf.template.variables().any(|read| read.key() == Some(HOME_LABEL)));
    reading.filter_map(|leaf| subject_of(&leaf.path)).collect()
}

/// The subjects that an item names, each rendered alone. The keys count as they are, so a stricter declaration removes
/// no subject. A list that cannot be read, and a subject that reads a missing team, are as `recorded`. `None` if the subjects are too large for an
/// object.
pub(super) fn named_subjects(
    item: &CompiledItem<'_>,
    today: &Variables<'_>,
    recorded: Option<&Variables<'_>>,
) -> Option<Vec<Value>> {
    let manifest = item.manifest().to_value();
    let mut named = Vec::new();
    let mut bytes_left = MAX_OBJECT_BYTES;
    for (index, subject) in manifest["subjects"].as_array().into_iter().flatten().enumerate() {
        let path = FieldPath::of(["subjects"]).then(Step::Index(index));
        if subjects_of_absent_home(item, today).contains(&path.steps()) {
            continue;
        }
        let list = item.repeated_lists().find(|(repeat, _)| repeat.path == path).map(|(_, list)| list);
        let elements = list.map(|list| list.in_order(today).ok().or_else(|| list.in_order(recorded?).ok()));
        let leaves = item.leaves().iter().filter(|leaf| leaf.path.below(&path).is_some());
        let is_unknown = leaves.flat_map(|leaf| leaf.template.inputs()).any(|input| input.is_unknown(today));
        let variables = if is_unknown { recorded?.at(today.get(&Variable::Item)) } else { *today };
        let views = match &elements {
            Some(elements) => elements.iter().flatten().map(|element| variables.at(Some(element))).collect(),
            None => vec![variables],
        };
        for subject in views.iter().filter_map(|view| filled(item, &path, subject.clone(), view)) {
            bytes_left = bytes_left.checked_sub(json_bytes(&subject))?;
            named.push(subject);
        }
    }
    Some(named)
}

/// Why the API server would refuse a rule or a peer, and its whole policy with it.
pub(super) fn bad_peer(element: &Value) -> Option<String> {
    if let Some(text) = element["cidr"].as_str()
        && parse_plain_range(text).is_none()
    {
        return Some(format!("{} is not a range of addresses such as 192.0.2.0/24", excerpt(text)));
    }
    if let Some(labels) = element["matchLabels"].as_object()
        && let Some(reason) = labels.values().filter_map(Value::as_str).find_map(bad_label)
    {
        return Some(reason);
    }
    match element {
        Value::Array(items) => items.iter().find_map(bad_peer),
        Value::Object(fields) => fields.values().find_map(bad_peer),
        _ => None,
    }
}

/// Reads a CIDR whose address has no leading zeros, which some programs read as octal.
///
/// It parses the two parts separately, because `IpNet::from_str` refuses a padded IPv4 length such as `/024`.
fn parse_plain_range(text: &str) -> Option<IpNet> {
    let (address, length) = text.split_once('/')?;
    IpNet::new(address.parse().ok()?, length.parse().ok()?).ok()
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
        Value::Array(items) => items.iter().find_map(|item| refused_range(item, is_refused)),
        _ => element.as_object()?.values().find_map(|value| refused_range(value, is_refused)),
    }
}

pub(super) fn bad_label(text: &str) -> Option<String> {
    (!is_label_value(text)).then(|| format!("{} is not a label value", excerpt(text)))
}
