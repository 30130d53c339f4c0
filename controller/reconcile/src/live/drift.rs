//! Describes changes of objects by other clients (class.md C34, C35).

use std::collections::BTreeSet;

use nsclass_shared::{names::FIELD_MANAGER, reason::REFUSED_REPAIR, text::first_few};
use serde_json::Value;

use crate::{
    live::{
        fields,
        object::{Held, LiveObject, MAX_PATHS},
    },
    object::Desired,
};

/// Describes who changed what. `difference` has the fields that are not as desired. The same change always gives the
/// same text, so that repeated changes do not cause repeated writes of the condition.
pub(crate) fn phrase(desired: &Desired, live: &LiveObject, difference: Option<&Value>) -> String {
    let mut taken = live.taken(&desired.manifest);
    // We patch the marks of a restored object ourselves.
    taken.retain(|held| held.manager != FIELD_MANAGER);
    for held in difference.map(|fields| live.applying_as_text(fields)).unwrap_or_default() {
        if !taken.contains(&held) {
            taken.push(held);
        }
    }
    if !taken.is_empty() {
        return Held::phrase(&taken, "changed");
    }
    let added = if desired.exact { live.beside() } else { vec![] };
    if !added.is_empty() {
        return Held::phrase(&added, "added");
    }
    match difference {
        Some(fields) => format!("an unknown client changed {}", fields::paths(fields, MAX_PATHS)),
        None => "fields of the class were removed".into(),
    }
}

/// The message for a repair that the API server finds invalid. `drift` is from [`phrase`], and `writers` are the managers
/// that have added fields.
pub(crate) fn refused_repair(drift: Option<&str>, writers: &[String], refusal: &str) -> String {
    let drift = drift.unwrap_or("it differs from its item");
    let writers: BTreeSet<String> = writers.iter().map(|manager| format!("{manager:?}")).collect();
    if writers.is_empty() {
        return format!("{drift}; {REFUSED_REPAIR}: {refusal}");
    }
    format!("{drift}; {REFUSED_REPAIR} beside the fields of {}: {refusal}", first_few(writers, ", "))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use nsclass_shared::{class::parse::ItemSettings, identity::ObjectIdentity};

    fn desired(exact: bool) -> Desired {
        Desired {
            identity: ObjectIdentity {
                group: "networking.k8s.io".into(),
                kind: "NetworkPolicy".into(),
                namespace: Some("pay".into()),
                name: "deny".into(),
            },
            version: "v1".into(),
            manifest: json!({ "spec": { "podSelector": {}, "policyTypes": ["Ingress"] } }).into(),
            hash: "h".into(),
            settings: ItemSettings::default(),
            exact,
        }
    }

    #[test]
    fn c34_a_change_is_described_with_its_field_manager_if_known() {
        let live = |own: Value, others: &[(&str, Value)]| {
            let held =
                |(manager, fields): &(&str, Value)| Held { manager: (*manager).into(), fields: fields.clone().into() };
            LiveObject { own: own.into(), others: others.iter().map(held).collect(), ..LiveObject::default() }
        };
        let ours = json!({ "f:spec": { "f:podSelector": {}, "f:policyTypes": {} } });
        let lost = json!({ "f:spec": { "f:policyTypes": {} } });
        let theirs = |field: &str| [("kubectl-edit", json!({ "f:spec": { format!("f:{field}"): {} } }))];
        let opened = json!({ "f:spec": { "f:ingress": {} } });
        let said = [
            phrase(&desired(true), &live(lost.clone(), &theirs("podSelector")), None),
            phrase(&desired(true), &live(ours.clone(), &theirs("ingress")), Some(&opened)),
            phrase(&desired(true), &live(ours, &[]), Some(&opened)),
            phrase(&desired(false), &live(lost, &theirs("ingress")), None),
        ];
        insta::assert_snapshot!(said.join("\n"), @r#"
        "kubectl-edit" changed .spec.podSelector
        "kubectl-edit" added .spec.ingress
        an unknown client changed .spec.ingress
        fields of the class were removed
        "#);
    }
}
