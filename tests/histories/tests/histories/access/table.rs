//! The rows of the tables in C50. Each row is played, and its cells are written from the result.
//!
//! `NSCLASS_WRITE_TABLES=1 cargo test --workspace --test histories tables` writes both tables.

use std::{collections::BTreeSet, env, fs};

use serde_json::json;

use super::world::{
    APP, Class, Event,
    Event::{Edit, Leave, LoseBinding, Mistype, RestoreGrant, Set, StartAgain, Switch},
    TEAM, UNREADABLE, World,
};

const STRICT: Event = Edit(Class { is_strict: true, ..Class::FIRST });
const NO_DEFAULT: Event = Edit(Class { has_default: false, ..Class::FIRST });
const BROKEN: Event = Edit(Class { is_broken: true, ..Class::FIRST });
const ORPHANS: Event = Edit(Class { orphans: true, ..Class::FIRST });
const REFUSED_QUOTA: Event = Edit(Class { has_refused_quota: true, ..Class::FIRST });

/// The groups are `a` and `b` at first, and the peers `p` and `q`. This removes `a`, and adds `c`.
const SWAP: Event = Set("admins", Some("b,c"));
const BAD_LIST: Event = Set("admins", Some(UNREADABLE));
const ONLY_P: Event = Set("peers", Some("p"));
const EDIT: Event = Set("role", Some("edit"));
const BAD_CPU: Event = Set("cpu", Some("lots"));
const NO_TEAM: Event = Set(TEAM, None);
const NO_APP: Event = Set(APP, None);
const PROBE: Event = Set("probe", Some("true"));
const SUSPEND: Event = Set("nsclass.io/suspend", Some("true"));
const NO_PARTNER: Event = Set("partner", None);
const NEW_PARTNER: Event = Set("partner", Some("new"));

/// Events, an object, and its subjects or peers afterwards, with "alert" if `AccessRemains` names it.
type Case = (&'static [Event], &'static str, &'static str);

/// What happened, the subject or peer that this is about, and the cases. All cases of a row must have the same result.
type Row = (&'static str, &'static str, &'static [Case]);

const ORDINARY: &[Row] = &[
    ("You add the group to the annotation.", "c", &[(&[SWAP], "one-team", "b c x")]),
    ("You remove the group from the annotation.", "a", &[(&[SWAP], "one-team", "b c x")]),
    (
        "You remove the group, and a tenant has deleted a label or annotation that the role binding reads.",
        "a",
        &[(&[NO_TEAM, SWAP], "one-team", "b c x")],
    ),
    (
        "You remove the group while the class is invalid, for example because it includes a class that does not exist.",
        "a",
        &[(&[BROKEN, SWAP], "one-team", "b c x")],
    ),
    (
        "You remove the group, but write a list that cannot be read, such as `- devs` in place of `devs`.",
        "a",
        &[(&[Set("admins", Some("- b"))], "one-team", "a b x alert"), (&[BAD_LIST], "one-team", "a b x alert")],
    ),
    ("You remove the group while the namespace is suspended.", "a", &[(&[SUSPEND, SWAP], "one-team", "a b x")]),
    (
        "You remove the group, and the role binding is an exception in this namespace.",
        "a",
        &[(&[Set("nsclass.io/except", Some("RoleBinding/one-team")), SWAP], "one-team", "a b x")],
    ),
    (
        "The inputs were valid, and you mistype the one that chooses the role, such as `Edit` for `edit`.",
        "a",
        &[(&[Set("role", Some("Edit"))], "one-team", ""), (&[EDIT, Set("role", Some(""))], "one-team", "")],
    ),
    (
        "The inputs were valid, and you mistype one that `nsclass.io/when` of the role binding reads.",
        "a",
        &[(&[Set("env", Some("Dev"))], "one-debug", "")],
    ),
    (
        "An edit of the class no longer allows the role that the namespace has chosen, or takes away the default that it uses.",
        "a",
        &[(&[EDIT, STRICT], "one-team", "a b x alert"), (&[NO_DEFAULT], "one-team", "a b x alert")],
    ),
    ("You add the group after such an edit.", "c", &[(&[EDIT, STRICT, SWAP], "one-team", "b x alert")]),
    (
        "You give the namespace a class that does not exist, or whose inputs are not valid there. The group had a role from the old class.",
        "a",
        &[(&[Mistype], "one-team", "a b x alert"), (&[BAD_CPU, Switch], "one-team", "a b x alert")],
    ),
    (
        "You add the group while that switch waits.",
        "c",
        &[(&[Mistype, SWAP], "one-team", "b x alert"), (&[BAD_CPU, Switch, SWAP], "one-team", "b x alert")],
    ),
    (
        "You remove the group while that switch waits.",
        "a",
        &[
            (&[Mistype, SWAP], "one-team", "b x alert"),
            (&[BAD_CPU, Switch, Set("admins", Some("b"))], "one-team", "b x alert"),
        ],
    ),
    (
        "You give the namespace another class. The group had a role from the old class, which says `onDelete: Orphan`.",
        "a",
        &[(&[ORPHANS, Switch], "one-team", ""), (&[ORPHANS, Mistype, Leave, Switch, Switch], "one-debug", "")],
    ),
    (
        "You add the group while the namespace is leaving its class.",
        "c",
        &[
            (&[Leave, SWAP], "one-team", "b x"),
            (&[Mistype, SWAP, Leave], "one-team", "b x"),
            (&[Leave, Set("admins", Some("a,b,c")), Set("lead", Some("c"))], "one-team", "a b"),
        ],
    ),
    ("A restore brings back a role binding that the class no longer has.", "a", &[(&[RestoreGrant], "restored", "")]),
    (
        "The namespace gets its first class, and the API server refuses the quota of that class.",
        "a",
        &[(&[REFUSED_QUOTA, StartAgain], "one-debug", "")],
    ),
];

const RARE: &[Row] = &[
    (
        "a subject joins, or the role changes, while only tenants' keys are wrong",
        "b",
        &[
            (&[NO_TEAM, Set("lead", Some("y"))], "one-team", "a b y"),
            (&[NO_TEAM, EDIT], "one-team", "a b x"),
            (&[Set("lead", None), EDIT], "one-team", "a b"),
        ],
    ),
    ("the key of a single subject is deleted", "x", &[(&[NO_TEAM, Set("lead", None)], "one-team", "a b")]),
    (
        "the key of a role without a default is deleted",
        "a",
        &[(&[NO_TEAM, EDIT, NO_DEFAULT, Set("role", None)], "one-team", "")],
    ),
    (
        "`when` stops matching while a list cannot be read",
        "a",
        &[(&[BAD_LIST, Set("env", Some("prod"))], "one-debug", "")],
    ),
    ("a required list of subjects is missing", "a", &[(&[Set("admins", None)], "one-team", "x")]),
    (
        "a required list is missing, and its element has a policy",
        "db",
        &[(&[Set("apps", None)], "isolate-db", "db alert")],
    ),
    ("that list is then set, and empty", "db", &[(&[Set("apps", None), Set("apps", Some(""))], "isolate-db", "")]),
    (
        "a list of subjects cannot be read, and the key of another subject is deleted",
        "x",
        &[(&[BAD_LIST, Set("lead", None)], "one-team", "a b alert")],
    ),
    (
        "a list of subjects cannot be read, and the binding is lost",
        "a",
        &[(&[BAD_LIST, LoseBinding], "one-team", "a b x alert")],
    ),
    (
        "the binding is lost during a bad value, and a group joins",
        "c",
        &[
            (&[NO_DEFAULT, LoseBinding, SWAP], "one-team", "b x alert"),
            (&[Set("env", Some("qa")), STRICT, LoseBinding, SWAP], "one-debug", "b alert"),
        ],
    ),
    (
        "the binding is lost during a suspension, and `when` of a role binding stops matching",
        "a",
        &[(&[SUSPEND, LoseBinding, Set("env", Some("prod")), Set("nsclass.io/suspend", None)], "one-debug", "")],
    ),
    (
        "a group joins under a stricter `enum`, and that edit is undone",
        "c",
        &[(&[EDIT, STRICT, SWAP, Edit(Class::FIRST)], "one-team", "b c x")],
    ),
    (
        "a peer is removed, and only tenants' keys are wrong or the class cannot be used",
        "q",
        &[
            (&[Set(TEAM, Some("Data Science")), ONLY_P], "in", "old p"),
            (&[NO_APP, ONLY_P], "mesh", "p"),
            (&[BROKEN, ONLY_P], "mesh", "p"),
        ],
    ),
    (
        "the key of a single peer changes while only tenants' keys are wrong",
        "old",
        &[(&[NO_APP, NEW_PARTNER], "in", "new p q")],
    ),
    (
        "the key of a single peer is deleted",
        "new",
        &[(&[NO_APP, NEW_PARTNER, NO_PARTNER], "in", "p q"), (&[BROKEN, NEW_PARTNER, NO_PARTNER], "in", "p q")],
    ),
    (
        "the key of a single peer is deleted before or while a switch waits",
        "old",
        &[(&[NO_PARTNER, Mistype], "in", "p q alert"), (&[Mistype, NO_PARTNER], "in", "p q alert")],
    ),
    ("another peer is removed from that policy", "q", &[(&[NO_PARTNER, ONLY_P], "in", "p")]),
    ("a list of peers cannot be read", "q", &[(&[Set("peers", Some(UNREADABLE))], "in", "old p q alert")]),
    ("`when` of a policy reads a bad value", "all", &[(&[Set("env", Some("Dev"))], "open", "all alert")]),
    (
        "`when` of a policy stops matching while a quota fails, or only tenants' keys are wrong",
        "all",
        &[(&[BAD_CPU, Set("env", Some("prod"))], "open", ""), (&[NO_APP, Set("env", Some("prod"))], "open", "")],
    ),
    (
        "`when` of a peer stops matching while only tenants' keys are wrong, or the class cannot be used",
        "probe",
        &[
            (&[PROBE, NO_TEAM, Set("probe", None)], "in", "old p q"),
            (&[PROBE, BROKEN, Set("probe", None)], "in", "old p q"),
        ],
    ),
    (
        "`when` of a peer reads a bad value",
        "probe",
        &[(&[PROBE, Set("probe", Some("yes"))], "in", "old p probe q alert")],
    ),
    (
        "a peer is added while a switch waits",
        "r",
        &[
            (&[Mistype, Set("peers", Some("p,r"))], "in", "old p alert"),
            (&[BAD_CPU, Switch, Set("peers", Some("p,r"))], "mesh", "p alert"),
        ],
    ),
    (
        "the key of a single peer changes while a switch waits; the old peer",
        "old",
        &[(&[Mistype, NEW_PARTNER], "in", "old p q alert")],
    ),
    (
        "the key of a role changes while a switch waits; the old role",
        "a",
        &[(&[Mistype, EDIT], "one-team", "a b x alert")],
    ),
    ("a switch waits; a grant of the new class", "a", &[(&[BAD_CPU, Switch], "two-team", "")]),
    (
        "the switch gets valid inputs; a grant of the old class",
        "a",
        &[(&[BAD_CPU, Switch, Set("cpu", None)], "one-team", "")],
    ),
    ("the same; a grant of the new class", "a", &[(&[BAD_CPU, Switch, Set("cpu", None)], "two-team", "a b x")]),
    (
        "a group joins while a switch waits, and the switch is taken back",
        "c",
        &[(&[Mistype, SWAP, Switch], "one-team", "b c x")],
    ),
];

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

/// Plays a row, and returns its line of a table.
fn line((happened, holder, cases): &Row) -> String {
    let (mut results, mut reasons) = (BTreeSet::new(), BTreeSet::new());
    for (events, object, expected) in *cases {
        let world = after(events);
        let state = state(&world, object);
        assert_eq!(state, *expected, "{object} after {events:?}\n{world}");
        results.insert([*holder, "alert"].map(|word| state.split(' ').any(|it| it == word)));
        reasons.insert(world.why_not_ready().map_or("ready".to_owned(), |reason| format!("`{reason}`")));
    }
    let [[has_access, is_reported]] = Vec::from_iter(results)[..] else {
        panic!("the cases of this row differ: {happened}")
    };
    let (access, reported) =
        (if has_access { "yes" } else { "no" }, if is_reported { ", and `AccessRemains`" } else { "" });
    format!("| {happened} | {access} | {}{reported} |", Vec::from_iter(reasons).join(" or "))
}

#[test]
fn c50_the_tables_in_the_promises_say_what_happens() {
    let page = "promises/class.md";
    for (head, rows) in [
        ("| what happened | does the group have its role? | what `kubectl describe nscb` shows |", ORDINARY),
        ("| situation | does that subject or peer have access? | the binding |", RARE),
    ] {
        let lines = [head.to_owned(), "| --- | --- | --- |".to_owned()].into_iter().chain(rows.iter().map(line));
        let table: Vec<String> = lines.collect();
        let path = format!("{}/../../docs/{page}", env!("CARGO_MANIFEST_DIR"));
        let text = fs::read_to_string(&path).unwrap();
        let (before, rest) = text.split_once(&table[0]).unwrap();
        let written = format!("{before}{}\n\n{}", table.join("\n"), rest.split_once("\n\n").unwrap().1);
        if env::var_os("NSCLASS_WRITE_TABLES").is_some() {
            fs::write(path, written).unwrap();
        } else {
            assert!(
                text == written,
                "docs/{page} has another table. To write it, run this test with NSCLASS_WRITE_TABLES=1"
            );
        }
    }
}

#[test]
fn c50_a_switch_that_waits_says_why_and_keeps_the_old_role() {
    let world = after(&[BAD_CPU, Switch, EDIT]);
    let ready = world.condition("Ready").unwrap();
    assert!(
        ready.contains("the switch to NamespaceClass two waits") && ready.contains(r#"cannot be "lots""#),
        "{ready}"
    );
    assert!(world.condition("AccessRemains").unwrap().contains("one-team still gives ClusterRole view"), "{world}");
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
        assert_eq!(state(&after(&[cause, LoseBinding, SWAP]), "one-debug"), "b c");
    }
    let ready = after(&[REFUSED_QUOTA]).condition("Ready").unwrap().to_owned();
    assert!(ready.contains("unknown field; its item reads var.nsclass.io/cpu"), "{ready}");
}

#[test]
fn c50_c112_a_grant_through_a_key_that_a_former_home_has_withdrawn_is_reported() {
    let mut world = World::new(true);
    world.play(Set("env", Some("qa")), None);
    world.play(Set("nsclass.io/inherited-keys", Some("var.nsclass.io/env,withdrawn:var.nsclass.io/env")), None);
    assert_eq!([state(&world, "one-debug"), state(&world, "one-team")], ["a b alert", "a b x"], "{world}");
    assert!(
        world.condition("AccessRemains").unwrap().contains("var.nsclass.io/env, which the former home home has"),
        "{world}"
    );
    world.play(Set("env", Some("")), None);
    assert!(
        world.condition("Ready").unwrap().contains("because the former home home has deleted or changed it"),
        "{world}"
    );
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
