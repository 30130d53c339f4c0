//! Decides which namespaces get an item, and so whether a new namespace gets it.
//!
//! The **members** of an item are the existing objects that it should reproduce. A **place** is a namespace that can
//! get the new class, with its objects.

use nsclass_shared::{
    api::InputType,
    identity::{ObjectIdentity, RBAC_GROUP, rank::Rank},
};

use super::{
    item::{Item, When},
    keys::Keys,
    peers::may_admit_everybody,
    platform::{Member, Place},
    sharing::{Candidate, Treatment},
    subjects::has_subjects,
    votes::is_common,
};

/// The condition of an item. Of the `selected` namespaces, `with_object` have an object of its kind and name. The
/// `earlier_items` are at least as common.
pub(super) fn choose(
    item: &Item<'_>,
    earlier_items: &[Item<'_>],
    places: &[&Place],
    with_object: usize,
    selected: usize,
    keys: &mut Keys,
) -> When {
    let mut new_key = || keys.take(&[&item.name, &format!("{}-{}", item.name, item.kind.kind)]);
    let mut switched_off = || twin(item, earlier_items).map_or_else(|| When::Only(new_key()), |twin| twin.when.clone());
    if item.candidates.iter().any(|candidate| candidate.treatment == Treatment::BehindSwitch) {
        return switched_off();
    }

    let is_open = may_admit_everybody(&item.kind, &item.manifest);
    let is_usual = if is_open { is_common(item.members.len(), selected) } else { item.members.len() * 2 > selected };
    let is_for_all = is_usual && is_common(with_object, selected);
    // An exception names its object, so it cannot help a namespace that lacks an input in the name.
    let is_covered =
        |place: &&Place| item.members.contains_key(place.name.as_str()) || item.exception_in(place).is_some();
    if is_for_all && places.iter().all(is_covered) {
        return When::Always;
    }

    let is_on = is_for_all || (is_usual && is_guardrail(item)) || (!is_open && is_first_to_share(item, earlier_items));
    if is_on {
        return When::Unless(new_key());
    }
    only_list_of_subjects(item).map_or_else(switched_off, When::Filled)
}

fn is_guardrail(item: &Item<'_>) -> bool {
    Rank::of(&item.kind.group, &item.kind.kind) == Rank::Restriction
}

/// Whether a new namespace needs this item to get something that `--shared` names. A group that has `view` everywhere
/// and `admin` in some namespaces must get only `view`.
fn is_first_to_share(item: &Item<'_>, earlier_items: &[Item<'_>]) -> bool {
    let is_given = |candidate: &Candidate| {
        let given_items = earlier_items.iter().filter(|earlier| earlier.when.is_on_by_default());
        given_items.flat_map(|earlier| &earlier.candidates).any(|given| given.name == candidate.name)
    };
    item.candidates.iter().any(|candidate| candidate.is_shared() && !is_given(candidate))
}

/// An earlier item whose label this item can share, as an account and its role binding do.
fn twin<'i, 'p>(item: &Item<'_>, earlier_items: &'i [Item<'p>]) -> Option<&'i Item<'p>> {
    earlier_items.iter().find(|other| {
        matches!(other.when, When::Only(_))
            && other.name == item.name
            && !is_guardrail(other)
            && other.members.keys().eq(item.members.keys())
    })
}

/// The key of the list that has all subjects of a role binding. With other subjects beside it, offboarding its last
/// group would take their role too. A list of peers never counts, because its policy also isolates.
fn only_list_of_subjects(item: &Item<'_>) -> Option<String> {
    let has_one_element = item.manifest["subjects"].as_array().is_some_and(|subjects| subjects.len() == 1);
    let list = item.keys.iter().find(|key| key.kind == InputType::List && key.default.is_none())?;
    (has_one_element && item.holders(list) == item.members.len()).then(|| list.name.clone())
}

/// Gives each Role that is off by default the condition of its role binding, if nothing else refers to the Role.
pub(super) fn join_roles(items: &mut [Item<'_>]) {
    for index in 0..items.len() {
        let role = &items[index];
        if !role.kind.is(RBAC_GROUP, "Role") || !matches!(role.when, When::Only(_)) {
            continue;
        }

        let is_only_binding = |binding: &&Item<'_>| {
            let is_only_in = |(role, binding): (&Member<'_>, &Member<'_>)| bindings_of(role) == [binding.identity];
            matches!(binding.when, When::Filled(_) | When::Unless(_))
                && binding.members.keys().eq(role.members.keys())
                && role.members.values().zip(binding.members.values()).all(is_only_in)
        };
        if let Some(binding) = items.iter().find(is_only_binding) {
            items[index].when = binding.when.clone();
        }
    }
}

/// The role bindings in the namespace of a Role that refer to it. One whose content is unknown may do so.
fn bindings_of<'p>(role: &Member<'p>) -> Vec<&'p ObjectIdentity> {
    let mut bindings = Vec::new();
    for (identity, object) in &role.place.objects {
        let reference = object.as_ref().map(|object| &object["roleRef"]);
        let refers = reference.is_none_or(|to| to["kind"] == "Role" && to["name"] == role.identity.name);
        if has_subjects(&identity.group_kind()) && refers {
            bindings.push(identity);
        }
    }
    bindings
}
