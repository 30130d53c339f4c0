//! Objects that a class does not manage in one namespace (class.md C77).
//!
//! An exception is taken out of the rendering before the pass begins, so it is neither applied nor repaired.

use std::{collections::BTreeMap, sync::Arc};

use nsclass_shared::{
    api::{Adoption, BindingStatus, Exception, ExceptionState},
    class::render::exception::{Exceptions, is_slip_of, names},
    identity::GroupKind,
};

use crate::{
    inventory::exceptions::{names_object, released},
    namespace::input::observed::{ClassState, Rendering, Waiting},
};

/// What the namespace should have, without its exceptions. `status` is that of its binding.
pub(super) fn without_exceptions(
    exceptions: &Exceptions,
    mut class: ClassState,
    status: Option<&BindingStatus>,
) -> ClassState {
    let mut released = released(status).peekable();
    let has_exceptions = !exceptions.entries.is_empty() || released.peek().is_some();

    if let ClassState::Accepted(_, rendering) = &mut class
        && has_exceptions
    {
        let Rendering { desired, waiting, left_out, account, excepted, excepted_objects, .. } =
            Arc::make_mut(rendering);
        let covered = desired.iter().filter(|object| exceptions.covers_object(&object.identity));
        excepted_objects.extend(covered.cloned());

        // Returns whether the object stays in the rendering. If not, it is recorded in `excepted`.
        let mut keep_or_record = |kind: GroupKind, name: &str| {
            let is_excepted = exceptions.covers(&kind, name);
            if is_excepted {
                excepted.push((kind, name.to_owned()));
            }
            !is_excepted
        };

        desired.retain(|object| {
            object.is_elsewhere() || keep_or_record(object.identity.group_kind(), &object.identity.name)
        });
        account.take_if(|object| !keep_or_record(object.identity.group_kind(), &object.identity.name));

        let inventory = status.into_iter().flat_map(|status| &status.inventory);
        let elsewhere = inventory.filter(|entry| entry.elsewhere);
        for items in [waiting, left_out] {
            items.retain(|item| {
                elsewhere.clone().any(|entry| item.is_named(&entry.identity()))
                    || item.name.as_ref().is_none_or(|name| keep_or_record(item.kind.clone(), name))
            });
        }

        if let Some(account) = account
            && released.any(|entry| names_object(entry, &account.identity))
        {
            account.settings.adoption = Adoption::Adopt;
        }
    }
    class
}

/// Keeps each active exception whose entry or key is now mistyped. Otherwise the typo would overwrite what a team has made of
/// its object. An entry is no typo if it names an item of the class, or if it was there beside the right one.
pub(super) fn keep_mistyped(exceptions: &mut Exceptions, class: Option<&ClassState>, status: Option<&BindingStatus>) {
    let rendering = if let Some(ClassState::Accepted(_, rendering)) = class { Some(rendering) } else { None };
    let names_an_item = |entry: &str| {
        rendering.is_some_and(|rendering| {
            let mut objects = rendering.desired.iter().chain(&rendering.account);
            let is_named = |item: &Waiting| item.name.as_ref().is_some_and(|name| names(entry, &item.kind, name));
            objects.any(|object| names_object(entry, &object.identity)) || rendering.waiting.iter().any(is_named)
        })
    };

    let recorded = status.into_iter().flat_map(|status| &status.exceptions);
    let was_there = |entry: &str| recorded.clone().any(|exception| exception.object == entry);
    let mut kept = BTreeMap::new();
    for Exception { object, mistyped, .. } in
        recorded.clone().filter(|exception| exception.state == ExceptionState::Active)
    {
        if exceptions.entries.contains_key(object) || exceptions.over.contains(object) {
            continue;
        }
        let is_slip =
            |entry: &str| is_slip_of(entry, object) && !names_an_item(entry) && (*mistyped || !was_there(entry));
        let slip = exceptions.entries.iter().find_map(|(entry, end)| is_slip(entry).then_some(end));
        if let Some(end) = slip.or_else(|| exceptions.under_mistyped_keys.get(object)) {
            kept.insert(object.clone(), *end);
        }
    }
    exceptions.mistyped = kept.keys().cloned().collect();
    exceptions.entries.extend(kept);
}

#[cfg(test)]
mod tests {
    use jiff::Timestamp;
    use nsclass_shared::{identity::GroupKind, names::EXCEPT_ANNOTATION, reason::Reason};

    use super::*;
    use crate::catalog::ClassFacts;

    #[test]
    fn c77_a_typo_ends_no_exception() {
        struct Case {
            name: &'static str,
            annotation: &'static str,
            stays: bool,
        }
        let quota = GroupKind { group: String::new(), kind: "ResourceQuota".into() };
        let item = |name: &str| Waiting {
            kind: quota.clone(),
            name: Some(name.into()),
            reason: Reason::RenderFailed,
            message: String::new(),
            withdrawn: false,
            last: None,
        };
        let rendering = Rendering { waiting: vec![item("compute"), item("compute2")], ..Rendering::default() };
        let class = ClassState::Accepted(ClassFacts::default(), rendering.into());
        let recorded = |entry: &str, state: &str| serde_json::json!({ "object": entry, "state": state });
        let status = serde_json::json!({
            "exceptions": [recorded("ResourceQuota/compute", "Active"), recorded("ResourceQuota/compute-next", "NoMatch")],
        });
        let status: BindingStatus = serde_json::from_value(status).unwrap();

        for Case { name, annotation, stays } in [
            Case { name: "a typo in the name", annotation: "ResourceQuota/comptue", stays: true },
            Case { name: "the short name of the kind", annotation: "quota/compute", stays: true },
            Case { name: "a missing comma", annotation: "ResourceQuota/compute LimitRange/defaults", stays: true },
            Case { name: "no separator", annotation: "ResourceQuota/computeLimitRange/defaults", stays: true },
            Case { name: "no kind", annotation: "compute", stays: true },
            Case { name: "two typos", annotation: "ResorceQouta/comptue", stays: true },
            Case {
                name: "an end in the wrong list",
                annotation: "ResourceQuota/compute=2099-01-01T00:00:00Z",
                stays: true,
            },
            Case { name: "a similar entry was there before", annotation: "ResourceQuota/compute-next", stays: false },
            Case { name: "the entry is removed", annotation: "", stays: false },
            Case { name: "a similar entry names another item", annotation: "ResourceQuota/compute2", stays: false },
            Case { name: "another entry waits for its item", annotation: "LimitRange/defaults", stays: false },
        ] {
            let annotations = BTreeMap::from([(EXCEPT_ANNOTATION.to_owned(), annotation.to_owned())]);
            let mut exceptions = Exceptions::of(&BTreeMap::new(), &annotations, Timestamp::UNIX_EPOCH);

            keep_mistyped(&mut exceptions, Some(&class), Some(&status));

            assert_eq!(exceptions.covers(&quota, "compute"), stays, "{name}");
        }
    }

    #[test]
    fn c77_a_typo_in_the_key_ends_no_exception_and_begins_none() {
        let quota = GroupKind { group: String::new(), kind: "ResourceQuota".into() };
        let status = serde_json::json!({ "exceptions": [{ "object": "ResourceQuota/compute", "state": "Active" }] });
        let status: BindingStatus = serde_json::from_value(status).unwrap();
        let now: Timestamp = "2027-01-01T00:00:00Z".parse().unwrap();

        for (key, end, stays) in [
            ("nsclass.io/excpet", "", true),
            ("nsclass.io/except-untill", "=2027-02-01T00:00:00Z", true),
            ("nsclass.io/except-untill", "=2026-12-01T00:00:00Z", false),
            // A tenant can write this key.
            ("nsclas.io/except", "", false),
            ("nsclass.io/kept", "", false),
        ] {
            let annotations = [(key.to_owned(), format!("ResourceQuota/compute{end}, ResourceQuota/new{end}"))];
            let mut exceptions = Exceptions::of(&BTreeMap::new(), &annotations.into(), now);

            keep_mistyped(&mut exceptions, None, Some(&status));

            assert_eq!(["compute", "new"].map(|name| exceptions.covers(&quota, name)), [stays, false], "{key}{end}");
        }
    }
}
