//! The rows of the table in C50.

use serde_json::json;

use super::world::Event::{Edit, LoseBinding, Set, StartAgain, Switch};
use super::world::{APP, Class, Event, TEAM, UNREADABLE, World};

const STRICT: Event = Edit(Class { is_strict: true, ..Class::FIRST });
const NO_DEFAULT: Event = Edit(Class { has_default: false, ..Class::FIRST });
const BROKEN: Event = Edit(Class { is_broken: true, ..Class::FIRST });
const REFUSED_QUOTA: Event = Edit(Class { has_refused_quota: true, ..Class::FIRST });

fn after(events: &[Event]) -> World {
    let mut world = World::new(false);
    for event in events {
        world.play(*event, None);
    }
    world
}

/// The subjects or peers of an object, and "alert" if `AccessRemains` names it.
fn state(world: &World, object: &str) -> String {
    let holders = world.access().into_iter().filter(|access| access.object == object).map(|access| access.holder);
    holders.chain(world.reports(object).then(|| "alert".to_owned())).collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn check(rows: &[(&[Event], &str, &str)]) {
    for (events, object, expected) in rows {
        let world = after(events);
        assert_eq!(state(&world, object), *expected, "{object} after {events:?}\n{world}");
    }
}

#[test]
fn c50_offboarding_takes_effect_while_an_item_fails() {
    let (no_team, edit) = (Set(TEAM, None), Set("role", Some("edit")));
    check(&[
        (&[no_team, Set("admins", Some("b,c"))], "one-team", "b c x"),
        (&[no_team, Set("lead", None)], "one-team", "a b"),
        (&[no_team, Set("lead", Some("y"))], "one-team", "a b y"),
        (&[no_team, edit], "one-team", "a b x"),
        (&[Set("lead", None), edit], "one-team", "a b"),
        (&[no_team, edit, NO_DEFAULT, Set("role", None)], "one-team", ""),
        (&[Set("admins", Some(UNREADABLE)), Set("env", Some("prod"))], "one-debug", ""),
        (&[Set("env", Some("Dev"))], "one-debug", ""),
        (&[Set("role", Some("Edit"))], "one-team", ""),
        (&[edit, Set("role", Some(""))], "one-team", ""),
        (&[Set("admins", None)], "one-team", "x"),
    ]);
}

#[test]
fn c50_peers_follow_their_keys_or_are_reported() {
    let (no_app, only_p) = (Set(APP, None), Set("peers", Some("p")));
    check(&[
        (&[no_app, Set("partner", Some("new"))], "in", "new p q"),
        (&[no_app, Set("partner", Some("new")), Set("partner", None)], "in", "new p q alert"),
        (&[Set("partner", None), only_p], "in", "old p alert"),
        (&[Set(TEAM, Some("Data Science")), only_p], "in", "old p"),
        (&[no_app, only_p], "mesh", "p"),
        (&[BROKEN, only_p], "mesh", "p"),
        (&[BROKEN, Set("partner", Some("new")), Set("partner", None)], "in", "new p q alert"),
        (&[Set("peers", Some(UNREADABLE))], "in", "old p q alert"),
        (&[Set("env", Some("Dev"))], "open", "all alert"),
        (&[Set("cpu", Some("lots")), Set("env", Some("prod"))], "open", "all alert"),
        (&[no_app, Set("env", Some("prod"))], "open", ""),
        (&[Set("apps", None)], "isolate-db", "db alert"),
        (&[Set("apps", None), Set("apps", Some(""))], "isolate-db", ""),
    ]);
}

#[test]
fn c50_a_mistake_takes_no_role_and_lets_groups_only_leave() {
    let (edit, join) = (Set("role", Some("edit")), Set("admins", Some("b,c")));
    check(&[
        (&[Set("admins", Some(UNREADABLE))], "one-team", "a b x alert"),
        (&[Set("admins", Some(UNREADABLE)), Set("lead", None)], "one-team", "a b alert"),
        (&[Set("admins", Some(UNREADABLE)), LoseBinding], "one-team", "a b x alert"),
        (&[NO_DEFAULT], "one-team", "a b x alert"),
        (&[NO_DEFAULT, LoseBinding, join], "one-team", "b x alert"),
        (&[edit, STRICT, join], "one-team", "b x alert"),
        (&[edit, STRICT, join, Edit(Class::FIRST)], "one-team", "b c x"),
        (&[Set("env", Some("qa")), STRICT, LoseBinding, join], "one-debug", "b alert"),
    ]);
}

#[test]
fn c50_a_switch_waits_for_valid_inputs_and_the_old_class_follows_the_keys() {
    let (bad, good, leave) = (Set("cpu", Some("lots")), Set("cpu", None), Set("admins", Some("b")));
    check(&[
        (&[bad, Switch, leave], "one-team", "b x alert"),
        (&[bad, Switch], "two-team", ""),
        (&[bad, Switch, good], "one-team", ""),
        (&[bad, Switch, good], "two-team", "a b x"),
    ]);
    let ready = after(&[bad, Switch]).condition("Ready").unwrap().to_owned();
    assert!(
        ready.contains("the switch to NamespaceClass two waits") && ready.contains(r#"cannot be "lots""#),
        "{ready}"
    );
}

#[test]
fn c50_the_first_grants_name_what_they_wait_for_and_delay_no_offboarding() {
    for (cause, until) in [
        (REFUSED_QUOTA, "the namespace has ResourceQuota compute"),
        (Set(TEAM, Some("Data Science")), "the namespace has NetworkPolicy in"),
        (Set("apps", None), "all inputs are valid"),
    ] {
        let world = after(&[cause, StartAgain]);
        assert_eq!(state(&world, "one-debug"), "", "{world}");
        assert!(world.condition("Ready").unwrap().contains(&format!("role bindings wait until {until}")), "{world}");
        check(&[(&[cause, LoseBinding, Set("admins", Some("b,c"))], "one-debug", "b c")]);
    }
    let ready = after(&[REFUSED_QUOTA]).condition("Ready").unwrap().to_owned();
    assert!(ready.contains("unknown field; its item reads var.nsclass.io/cpu"), "{ready}");
}

#[test]
fn c50_a_value_that_only_the_latest_revision_allows_takes_no_role() {
    let mut world = after(&[STRICT]);
    let mut spec = Class::FIRST.spec("one");
    spec["rollout"] = json!({ "steps": [1], "paused": true });
    world.operator.classes.write("one", spec, world.operator.now);
    world.play(Set("env", Some("qa")), None);
    assert_eq!(state(&world, "one-debug"), "a b alert", "{world}");
    world.play(Set("env", Some("dev")), None);
    assert_eq!(state(&world, "one-debug"), "a b", "{world}");
    world.play(Set("env", Some("Qa")), None);
    assert_eq!(state(&world, "one-debug"), "", "{world}");
}
