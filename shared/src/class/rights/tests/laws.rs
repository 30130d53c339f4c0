//! Property tests for any two states of a class.

use std::collections::BTreeSet;

use proptest::{collection::vec, prelude::*, sample::Index};

use super::*;

/// Items with few kinds and names, so that they often coincide.
fn item() -> impl Strategy<Value = Value> {
    let role_name = prop_oneof![Just("edit"), Just("view"), Just("{{ .Namespace.Name }}")];
    prop_oneof![
        (0..3_u8, 0..2_u8).prop_map(|(name, data)| config_map(&format!("m{name}"), json!({ "x": data.to_string() }))),
        (0..40_u8, 0..2_u8).prop_map(|(kind, version)| {
            manifest(&format!("example.com/v{}", version + 1), &format!("Kind{kind}"), "x", json!({}))
        }),
        (0..3_u8).prop_map(|name| role(&format!("r{name}"))),
        (any::<bool>(), role_name).prop_map(|(cluster, name)| {
            let kind = if cluster { "ClusterRole" } else { "Role" };
            binding("RoleBinding", json!({ "kind": kind, "name": name }))
        }),
    ]
}

/// A permission without the version of its kind.
fn set(needed: &[Needed]) -> BTreeSet<String> {
    needed.iter().map(|one| lines(&[Needed::new(one.right.clone())])).collect()
}

fn everything(needed: &[Needed]) -> bool {
    needed.iter().any(|one| one.right.object == Object::Everything)
}

/// Any state of a class, with few settings, so that they often coincide.
fn state() -> impl Strategy<Value = Option<State<'static>>> {
    let settings = prop_oneof![
        Just(json!({})),
        Just(json!({ "drift": "Ignore" })),
        Just(json!({ "onDelete": "Orphan" })),
        Just(json!({ "includes": ["base"] })),
        Just(json!({ "includes": ["base", "more"], "drift": "Ignore" }))
    ];
    let until = proptest::option::of((1..3_i64).prop_map(|second| Timestamp::from_second(second).unwrap()));
    let owners = proptest::option::of(prop_oneof![Just("[1]"), Just("[2]")]);
    let handling = (any::<bool>(), any::<bool>(), owners, until);
    let alternative = ("[ab]", "edit|view").prop_map(|(key, role)| grant_when(&key, &role));
    proptest::option::of((vec(prop_oneof![item(), alternative], 0..5), settings, handling).prop_map(
        |(items, settings, (suspended, has_finalizer, owners, until))| State {
            suspended,
            has_finalizer,
            owners,
            removals_until: Ok(until),
            ..with(&items, &settings)
        },
    ))
}

proptest! {
    /// There are few permissions, none of them twice, each belongs to an item, and a new item requires at least one.
    #[test]
    fn a01_permissions_are_few_and_distinct(old in vec(item(), 0..12), new in vec(item(), 0..40)) {
        let needed = needed(Some(&class(&old)), Some(&class(&new)));
        prop_assert!(needed.len() <= crate::class::rights::change::MAX_RIGHTS);
        prop_assume!(!everything(&needed));
        prop_assert_eq!(set(&needed).len(), needed.len());
        prop_assert!(needed.iter().all(|one| one.items.len() + one.gone.len() > 0));
        let is_new = |index: &usize| !old.contains(&new[*index]);
        let judged: BTreeSet<usize> = needed.iter().flat_map(|one| &one.items).map(|item| item.index).collect();
        prop_assert_eq!(judged, (0..new.len()).filter(is_new).collect::<BTreeSet<_>>());
    }

    /// A class requires exactly the permissions that its items require one by one.
    #[test]
    fn a01_a_class_requires_what_its_items_require(items in vec(item(), 1..12)) {
        let whole = needed(None, Some(&class(&items)));
        let parts: BTreeSet<String> =
            items.iter().flat_map(|item| set(&needed(None, Some(&class(std::slice::from_ref(item)))))).collect();
        prop_assume!(!everything(&whole));
        prop_assert_eq!(set(&whole), parts);
    }

    /// A change of a class requires at least the permissions for the same change of its objects.
    #[test]
    fn a01_a_change_requires_the_permissions_to_change_the_objects_directly(old in state(), new in state()) {
        let taken = set(&needed(old.as_ref(), new.as_ref()));
        let takes = |verb: &str, item: &CompiledItem<'_>| taken.contains(&format!("{verb} {} <- ", item.gvk().group_kind()));
        let items = |state: &Option<State<'static>>| {
            state.as_ref().map_or(Vec::new(), |state| state.class.as_ref().unwrap().compiled.items().to_vec())
        };
        let before = items(&old);
        let after = items(&new);
        let has = |items: &[CompiledItem<'_>], item: &CompiledItem<'_>| items.iter().any(|other| other.manifest() == item.manifest());
        for gone in before.iter().filter(|item| !has(&after, item)) {
            prop_assert!(takes("delete", gone), "{gone:?}: {taken:?}");
        }
        let Some((old, new)) = old.zip(new) else { return Ok(()) };
        let spec = |state: &State<'_>| state.class.as_ref().unwrap().settings().clone();
        if spec(&old) != spec(&new) || (old.suspended, old.has_finalizer) != (new.suspended, new.has_finalizer) {
            for kept in &after {
                prop_assert!(["create", "patch", "delete"].iter().all(|verb| takes(verb, kept)), "{kept:?}: {taken:?}");
            }
        }
        if old.removals_until.unwrap() < new.removals_until.unwrap() || old.owners != new.owners {
            for concerned in before.iter().chain(&after) {
                prop_assert!(takes("delete", concerned), "{concerned:?}: {taken:?}");
            }
        }
    }

    /// Two small changes never require less than one change with the same result.
    #[test]
    fn a01_splitting_a_change_does_not_require_fewer_permissions(old in state(), between in state(), new in state()) {
        let steps = [needed(old.as_ref(), between.as_ref()), needed(between.as_ref(), new.as_ref())].concat();
        let at_once = needed(old.as_ref(), new.as_ref());
        prop_assert!(set(&at_once).is_subset(&set(&steps)), "{}\nis more than\n{}", lines(&at_once), lines(&steps));
    }

    /// Reordering items without conditions requires nothing.
    #[test]
    fn a01_reordering_items_requires_nothing(items in vec(item(), 1..12), turn in any::<Index>()) {
        let mut turned = items.clone();
        turned.rotate_left(turn.index(items.len()));
        prop_assert_eq!(needed(Some(&class(&turned)), Some(&class(&items))), vec![]);
    }
}
