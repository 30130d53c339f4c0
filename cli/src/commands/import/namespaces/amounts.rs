//! Lets a quota or a LimitRange that has other amounts than its namesakes be a member of their item, with an override.

use std::collections::BTreeMap;

use nsclass_shared::{
    class::render::overrides::{
        amounts::{QUOTA, amounts, long_name, set_amount},
        key_of,
    },
    identity::ObjectIdentity,
    validity::is_qualified_name,
};
use serde_json::Value;

use super::{
    groups::groups,
    platform::{Conformed, Place},
    stored::has_quantities,
    votes::commonest,
};

/// Notes in each place which of its objects need an override.
pub(super) fn conform(places: &mut [Place]) {
    let mut found: BTreeMap<String, BTreeMap<ObjectIdentity, Conformed>> = BTreeMap::new();
    for group in groups(&places.iter().collect::<Vec<_>>(), places.len()).into_values() {
        let known = group.into_iter().filter_map(|(place, identity, object)| Some((place, identity, object?)));
        let objects: Vec<_> = known.filter(|(.., object)| has_quantities(object)).collect();
        let names_of = |object: &Value| amounts(object).into_iter().map(|(name, _)| name).collect::<Vec<_>>().join(" ");
        let Some((usual_names, _)) = commonest(objects.iter().map(|(.., object)| names_of(object))) else { continue };
        let Some((.., usual)) = objects.iter().find(|(.., object)| names_of(object) == usual_names) else { continue };

        for (place, identity, object) in objects.iter().filter(|(.., object)| names_of(object) != usual_names) {
            let conformed = conformed(identity, object, usual).map(|conformed| ((*identity).clone(), conformed));
            found.entry(place.name.clone()).or_default().extend(conformed);
        }
    }
    for place in places {
        place.conformed = found.remove(&place.name).unwrap_or_default();
    }
}

fn conformed(identity: &ObjectIdentity, object: &Value, usual: &Value) -> Option<Conformed> {
    let key = key_of(&identity.kind, &identity.name).filter(|key| is_qualified_name(key))?;
    let [own, of_usual] = [object, usual].map(|object| BTreeMap::from_iter(amounts(object)));

    let field = if identity.kind == QUOTA { "hard" } else { "limits" };
    let mut conformed = object.clone();
    conformed.get_mut("spec")?.as_object_mut()?.insert(field.to_owned(), usual["spec"][field].clone());
    let mut entries = Vec::new();
    for (name, value) in &own {
        if of_usual.contains_key(name) {
            set_amount(&mut conformed, name, Some(value));
        } else {
            entries.push(format!("{name}={value}"));
        }
    }

    let lacking = of_usual.keys().filter(|name| own.keys().all(|own| long_name(own) != long_name(name)));
    entries.extend(lacking.map(|name| format!("{name}=none")));
    (!entries.is_empty()).then(|| Conformed { object: conformed, key, entries: entries.join(", ") })
}
