//! Finds what others have put in the place of a field of the class, and what is not valid beside that field: another
//! handler in a probe, a port with the same name and another number, a request that was raised with its limit, or a
//! privilege that the class forbids.

use serde_json::Value;

use super::{
    entries::{Entries, below, children},
    parts::is_choice,
};
use crate::live::fields::PathStep;

/// The paths of such fields.
pub(super) fn find(entries: &Entries<'_>, live: &Value, manifest: &Value) -> Vec<Vec<String>> {
    let mut found = Vec::new();
    for (_, theirs) in entries.others_at(&[]) {
        search(&[], theirs, live, manifest, &mut found);
    }
    found
}

fn search(parent: &[String], theirs: &Value, live: &Value, manifest: &Value, found: &mut Vec<Vec<String>>) {
    if parent.last().is_some_and(|key| key == "f:resources") {
        found.extend(
            counterparts(live, manifest)
                .map(|(side, name)| below(&below(parent, &format!("f:{side}")), &format!("f:{name}"))),
        );
        return;
    }
    if manifest["allowPrivilegeEscalation"] == false {
        found.extend(escalations(parent, live, manifest));
    }

    for (key, theirs) in children(theirs) {
        let step = PathStep::parse(key);
        let Some(value) = step.of(live) else { continue };
        let path = below(parent, key);
        if let Some(wanted) = step.of(manifest) {
            search(&path, theirs, value, wanted, found);
            continue;
        }

        let is_in_the_way = match step {
            PathStep::Field("localhostProfile") => live["type"] != manifest["type"],
            PathStep::Field(name) => {
                is_choice(parent) && is_alternative(name, value) && lacks_alternative(live, manifest)
            }
            PathStep::Keys(keys) => {
                let is_missing = |wanted: &&Value| PathStep::element_like(wanted, &keys).of(live).is_none();
                let mut missing = manifest.as_array().into_iter().flatten().filter(is_missing);
                missing.any(|wanted| are_rivals(wanted, value))
            }
            _ => false,
        };
        if is_in_the_way {
            found.push(path);
        }
    }
}

/// The requests of others for the limits that they have changed, and their limits for the requests.
fn counterparts<'v>(live: &'v Value, manifest: &'v Value) -> impl Iterator<Item = (&'static str, &'v String)> {
    [("requests", "limits"), ("limits", "requests")].into_iter().flat_map(move |(side, other)| {
        let amounts = manifest[other].as_object().into_iter().flatten();
        let changed = amounts.filter(move |(name, amount)| live[other][*name] != **amount).map(|(name, _)| name);
        changed
            .filter(move |name| manifest[side][*name].is_null() && !live[side][*name].is_null())
            .map(move |name| (side, name))
    })
}

/// What others have added to a `securityContext`, and what is invalid beside `allowPrivilegeEscalation: false`.
fn escalations(parent: &[String], live: &Value, manifest: &Value) -> Vec<Vec<String>> {
    let mut found = Vec::new();
    if live["privileged"] == true && manifest["privileged"].is_null() {
        found.push(below(parent, "f:privileged"));
    }
    let mut added = live["capabilities"]["add"].as_array().into_iter().flatten();
    if added.any(|capability| capability == "CAP_SYS_ADMIN") && manifest["capabilities"]["add"].is_null() {
        found.push(below(&below(parent, "f:capabilities"), "f:add"));
    }
    found
}

/// The other fields of a choice, such as the timeout of a probe, fit each alternative.
fn is_alternative(name: &str, value: &Value) -> bool {
    value.is_object() || name == "value"
}

fn lacks_alternative(live: &Value, manifest: &Value) -> bool {
    let mut fields = manifest.as_object().into_iter().flatten();
    fields.any(|(name, wanted)| is_alternative(name, wanted) && live.get(name).is_none())
}

/// The ports of a list need different names, and only a single port may have none.
fn are_rivals(wanted: &Value, theirs: &Value) -> bool {
    wanted["name"] == theirs["name"] || wanted["name"].is_null() || theirs["name"].is_null()
}
