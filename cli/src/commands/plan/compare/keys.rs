//! Notes about the labels and annotations that classes read (class.md C123).

use std::collections::{BTreeMap, BTreeSet};

use kube::{ResourceExt, api::DynamicObject};
use nsclass_shared::{
    api::NamespaceClassBinding,
    class::parse::{ReadClass, team::Team, template::Variable},
    identity::RBAC_GROUP,
    names::GUARDED_PREFIX,
    scope::WatchedNamespace,
};

use crate::preview::classes::{Classes, class_of};

/// The notes for one namespace, before and after the change. If the change names it, they have the bad values that it
/// has already.
pub(super) fn notes(
    [(now, old), (next, new)]: [(&Classes<'_>, &WatchedNamespace); 2],
    binding: Option<&NamespaceClassBinding>,
    is_named: bool,
) -> Vec<String> {
    let mut notes: Vec<String> = next.slips(new).iter().map(ToString::to_string).collect();
    if let Some(class) = class_of(new) {
        let mut unknown_keys = next.keys().unknown(class, new, &next.settings().guarded);
        unknown_keys.extend(next.keys().catalog().unmatched_overrides(class, &new.name_any(), &next.overrides(new)));
        notes.extend(unknown_keys.into_iter().map(|unknown| unknown.words));
        notes.extend(next.keys().unmatched_exceptions(class, new).iter().map(ToString::to_string));
    }
    if let Some(class) = class_of(new).filter(|class| class_of(old) == Some(class)) {
        let unread = next.unread_keys(new);
        let dropped = unread.iter().filter_map(Variable::key).filter(|key| now.keys().reads(class, key));
        notes.extend(dropped.map(|key| format!("class {class} no longer reads the key {key}")));
    }
    if is_named {
        let had = now.bad_values(old, binding);
        let staying = next.bad_values(new, binding).into_iter().filter(|bad| had.contains(bad));
        notes.extend(staying.map(|bad| format!("a bad value stays: {bad}")));
    }
    notes
}

/// Notes about the keys in grants and lists that no namespace has.
pub(super) fn lacking_everywhere<'n>(
    classes: &BTreeMap<String, DynamicObject>,
    next: &Classes<'_>,
    namespaces: impl Iterator<Item = &'n WatchedNamespace>,
) -> BTreeSet<String> {
    let keys = namespaces.flat_map(|namespace| namespace.labels().keys().chain(namespace.annotations().keys()));
    let of_teams: BTreeSet<&str> = next.teams().iter().flat_map(Team::inputs).collect();
    let of_teams: Vec<String> = of_teams.iter().map(|input| format!("{GUARDED_PREFIX}{input}")).collect();
    let mut keys: BTreeSet<&str> = keys.map(String::as_str).collect();
    keys.extend(of_teams.iter().map(String::as_str));
    let mut notes = BTreeSet::new();
    for (name, class) in classes {
        let Ok(class) = ReadClass::of_value(name, class.data["spec"].clone()) else { continue };
        for item in class.compiled.items() {
            let leaves = item.leaves().iter().filter(|_| item.gvk().group == RBAC_GROUP);
            let used = item.holders().chain(leaves.flat_map(|leaf| leaf.template.variables()));
            for key in used.filter_map(|variable| variable.key()).filter(|key| !keys.contains(key)) {
                let offer = next
                    .keys()
                    .written_for(name, key, keys.iter().copied())
                    .map(|similar| format!("; did you mean {similar}?"));
                notes.insert(format!(
                    "NamespaceClass {name}: no namespace has the key {key}{}",
                    offer.unwrap_or_default()
                ));
            }
        }
    }
    notes
}
