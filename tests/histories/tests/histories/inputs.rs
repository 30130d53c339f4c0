//! Histories of one namespace with typos in its keys, and edits of the declarations of its class (C120 to C122).

use nsclass_histories::{
    Law, Suite, Verdict, check_premises,
    model::{CLASS, Item},
    operator::Operator,
    play_random,
    server::Server,
};
use nsclass_needs::size;
use nsclass_shared::api::{Host, get_condition};
use proptest::{prelude::*, sample::select};
use serde_json::{Value, json};

const NAMESPACE: &str = "n1";
const PLACES: [&str; 2] = ["annotations", "labels"];
const YAML_LIST: &str = "- a";

/// How the class declares the input `size`.
#[derive(Clone, Copy, Debug)]
struct Size {
    /// Without one, it is required.
    default: Option<&'static str>,
    /// The name of the largest size.
    large: &'static str,
    allows_tiny: bool,
}

impl Size {
    const FIRST: Self = Self { default: Some("large"), large: "large", allows_tiny: true };

    fn choices(self) -> Vec<&'static str> {
        ["small", self.large].into_iter().chain(self.allows_tiny.then_some("tiny")).collect()
    }

    /// The policy, the quota and the role binding `team` depend on the size, and the role binding `crew` does not.
    fn class(self) -> Value {
        let large = json!({ "nsclass.io/when": format!(".Inputs.size={}", self.large) });
        let quota = |annotations: &Value, pods: u8| {
            json!({
                "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "compute", "annotations": annotations },
                "spec": { "hard": { "pods": pods, "cpu": "{{ .Inputs.cpu }}" } },
            })
        };
        let grant = |name: &str, annotations: &Value, role: &str| {
            json!({
                "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": name, "annotations": annotations },
                "roleRef": { "kind": "ClusterRole", "name": role },
                "subjects": [{ "nsclass.io/for-each": ".Inputs.admins", "kind": "Group", "name": "{{ .Item }}" }],
            })
        };
        let always = json!({});
        json!({
            "inputs": {
                "size": { "enum": self.choices(), "default": self.default, "required": self.default.is_none() },
                "cpu": { "type": "quantity", "default": 8 },
                "admins": { "type": "list", "required": true },
            },
            "resources": [
                { "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": "deny", "annotations": large } },
                quota(&large, 9), quota(&always, 1),
                grant("team", &large, "view"), grant("team", &always, "admin"), grant("crew", &always, "view"),
            ],
        })
    }
}

#[derive(Clone, Copy, Debug)]
enum Event {
    Set { place: &'static str, name: &'static str, value: Option<&'static str> },
    Declare(Size),
    Undo,
}

fn annotate(name: &'static str, value: &'static str) -> Event {
    Event::Set { place: "annotations", name, value: Some(value) }
}

fn event() -> impl Strategy<Value = Event> {
    let set = |name: &'static str, values: &'static [&'static str]| {
        (prop::bool::weighted(0.15), prop::option::weighted(0.8, select(values)))
            .prop_map(move |(is_label, value)| Event::Set { place: PLACES[usize::from(is_label)], name, value })
    };
    let size = (0..3_usize, select(&["large", "large", "big"][..]), any::<bool>()).prop_map(
        |(default, large, allows_tiny)| Size {
            default: [None, Some("small"), Some(large)][default],
            large,
            allows_tiny,
        },
    );
    prop_oneof![
        3 => set("size", &["small", "large", "tiny", "Large"]),
        2 => set("cpu", &["2", "4", "lots"]),
        4 => set("admins", &["a", "b", "a,b", "b,c", "", YAML_LIST]),
        3 => size.prop_map(Event::Declare),
        1 => Just(Event::Undo),
    ]
}

#[derive(Clone)]
struct World {
    operator: Operator,
    /// The class as it is, and as it was before its last edit.
    declared: [Size; 2],
}

impl World {
    fn new() -> Self {
        let size = Size::FIRST;
        let mut world = Self { operator: Operator::new(), declared: [size; 2] };
        world.server().create_namespace(&json!({ CLASS: "one" }));
        world.play(Event::Declare(size), None);
        world
    }

    fn server(&mut self) -> &mut Server {
        self.operator.servers.get_mut(NAMESPACE).unwrap()
    }

    /// With `cut`, the leader is killed after so many requests.
    fn play(&mut self, event: Event, cut: Option<usize>) {
        match event {
            Event::Set { place, name, value } => {
                let patch = json!({ "metadata": { place: { format!("var.nsclass.io/{name}"): value } } });
                self.server().patch(&Host::Namespace.identity(NAMESPACE), &patch);
            }
            Event::Declare(size) => self.declared = [size, self.declared[0]],
            Event::Undo => self.declared.reverse(),
        }
        let operator = &mut self.operator;
        operator.classes.write("one", self.declared[0].class(), operator.now);
        if let Some(requests) = cut {
            operator.reconcile_namespace(NAMESPACE, requests, None);
            operator.change_leader();
        }
        for _ in 0..3 {
            operator.reconcile_class("one", &operator.scope());
            operator.reconcile_namespace(NAMESPACE, usize::MAX, None);
        }
    }

    fn object(&self, item: Item) -> Option<&Value> {
        self.operator.servers[NAMESPACE].objects.get(&item.identity(NAMESPACE)).map(|object| &object.json)
    }

    fn keys(&self, name: &str) -> [Option<&str>; 2] {
        PLACES.map(|place| {
            self.object(Item::Level).unwrap()["metadata"][place][format!("var.nsclass.io/{name}")].as_str()
        })
    }

    /// The value that the manual gives an input, unless it is bad.
    fn valid(&self, name: &str) -> Option<&str> {
        let size = self.declared[0];
        let value = match (self.keys(name), name) {
            ([Some(annotation), Some(label)], _) if annotation != label => None,
            ([None, None], "size") => size.default,
            ([None, None], "cpu") => Some("8"),
            ([annotation, label], _) => annotation.or(label),
        };
        value.filter(
            |value| if name == "size" { size.choices().contains(value) } else { !["lots", YAML_LIST].contains(value) },
        )
    }

    fn role(&self) -> Option<&str> {
        self.object(Item::Grant)?["roleRef"]["name"].as_str()
    }

    fn subjects(&self, grant: Item) -> Option<String> {
        let subjects = self.object(grant)?["subjects"].as_array().into_iter().flatten();
        Some(subjects.map(|subject| subject["name"].as_str().unwrap()).collect::<Vec<_>>().join(","))
    }

    fn says(&self, condition: &str, words: &str) -> bool {
        let conditions = &self.operator.servers[NAMESPACE].status().unwrap().conditions;
        get_condition(conditions, condition)
            .is_some_and(|found| format!("{} {}", found.status, found.message).contains(words))
    }
}

fn laws(before: &World, after: &World) -> [Verdict; 10] {
    let bad: Vec<_> = ["admins", "cpu", "size"].into_iter().filter(|name| after.valid(name).is_none()).collect();
    let (size, cpu) = (after.valid("size"), after.valid("cpu"));
    let (pods, role) = if size == Some(after.declared[0].large) { (9, "view") } else { (1, "admin") };
    let list = after.keys("admins").into_iter().flatten().next().unwrap_or_default();
    let admins = if list == YAML_LIST { before.subjects(Item::Crew) } else { Some(list.to_owned()) };
    let had_access = before.object(Item::Crew).is_some();
    let has_other_size = before.keys("size") != after.keys("size");
    let has_quota =
        after.object(Item::Quota).is_some_and(|quota| quota["spec"]["hard"] == json!({ "pods": pods, "cpu": cpu }));
    let follows_list = after.subjects(Item::Grant) == admins;
    // While its item reads a bad value, groups only leave (C50).
    let is_named = |group: &str| admins.as_ref().is_some_and(|admins| admins.contains(group));
    let [had, has] = [before, after].map(|world| world.subjects(Item::Grant).unwrap_or_default());
    let is_reduced =
        has.split(',').all(is_named) && had.split(',').filter(|group| is_named(group)).all(|group| has.contains(group));
    let is_reported = size.is_none() && after.says("AccessRemains", "RoleBinding team");
    [
        (
            Law::ValidKeysGiveAll,
            bad.is_empty(),
            after.says("Ready", "True") && after.role() == Some(role) && follows_list,
        ),
        (
            Law::BadKeysAreNamed,
            !bad.is_empty(),
            after.says("Ready", "False")
                && bad.iter().take(2).all(|name| after.says("Ready", &format!("var.nsclass.io/{name}"))),
        ),
        (Law::ValidItemIsApplied, size.and(cpu).is_some(), has_quota),
        (
            Law::BadValueKeepsGuardrails,
            size.and(cpu).is_none(),
            before.object(Item::Quota) == after.object(Item::Quota),
        ),
        (
            Law::FirstGrantsWait,
            !had_access && !bad.is_empty(),
            after.object(Item::Crew).is_none() && after.role().is_none(),
        ),
        (Law::ListIsFollowed, had_access && !bad.is_empty(), after.subjects(Item::Crew) == admins),
        (Law::BadValueGivesNoRole, size.is_none(), after.role().is_none() || after.role() == before.role()),
        (
            Law::GrantGoesWithBadKey,
            size.is_none() && has_other_size && before.valid("size").is_some() && before.role().is_some(),
            after.role().is_none() || (list == YAML_LIST && (is_reported || has.is_empty())),
        ),
        (
            Law::GrantOutlastsDeclaration,
            size.is_none() && !has_other_size && before.role().is_some(),
            after.role().is_some(),
        ),
        (
            Law::KeptGrantFollowsList,
            !bad.is_empty() && after.role().is_some(),
            follows_list
                || (is_reduced && is_reported)
                || (size.is_none() && has.is_empty())
                || (list == YAML_LIST && has == had),
        ),
    ]
}

#[test]
fn c121_a_bad_value_gives_no_access_and_removes_no_guardrail_in_every_history() {
    let events = prop::collection::vec((event(), prop::option::weighted(0.2, 0..8_usize)), 0..14);
    let start = World::new();
    play_random(size(60, 200), &events, |events| {
        let mut world = start.clone();
        for (event, cut) in events {
            let before = world.clone();
            world.play(event, cut);
            for (law, premise, conclusion) in laws(&before, &world) {
                law.assert(format_args!("{event:?}"), premise, conclusion);
            }
        }
    });
    check_premises(Suite::Inputs);
}

#[test]
fn c121_a_grant_keeps_its_role_and_groups_only_leave_when_its_default_is_taken_away() {
    let mut world = World::new();
    for event in
        [annotate("admins", "a,b"), Event::Declare(Size { default: None, ..Size::FIRST }), annotate("admins", "b,c")]
    {
        world.play(event, None);
    }
    assert_eq!((world.role(), world.subjects(Item::Grant).as_deref()), (Some("view"), Some("b")));
    assert!(world.says("AccessRemains", "RoleBinding team"));
}

#[test]
fn c121_a_role_binding_that_outlasts_a_second_bad_value_is_reported_if_it_has_subjects() {
    for admins in ["a", ""] {
        let mut world = World::new();
        let stricter = Event::Declare(Size { default: Some("small"), allows_tiny: false, ..Size::FIRST });
        for event in [annotate("admins", admins), annotate("admins", YAML_LIST), stricter, annotate("size", "tiny")] {
            world.play(event, None);
        }
        assert_eq!(world.subjects(Item::Grant).as_deref(), Some(admins));
        assert_eq!(world.says("AccessRemains", "RoleBinding team"), !admins.is_empty());
    }
}

#[test]
fn c121_a_group_leaves_although_a_value_is_bad_and_the_binding_is_lost() {
    let mut world = World::new();
    world.play(annotate("admins", "a,b"), None);
    world.play(annotate("cpu", "lots"), None);
    world.operator.change_leader();
    world.server().restore();
    world.server().binding = None;
    world.play(annotate("admins", "a"), None);
    assert_eq!(world.subjects(Item::Crew).as_deref(), Some("a"));
}

#[test]
fn c121_a_value_that_an_edit_or_a_switch_renames_gives_no_other_role_and_locks_no_group_out() {
    let renamed = Size { default: None, large: "big", ..Size::FIRST };
    for is_switch in [false, true] {
        let mut world = World::new();
        world.play(annotate("admins", "a,b"), None);
        world.play(annotate("size", "large"), None);
        if is_switch {
            let operator = &mut world.operator;
            operator.classes.write("two", renamed.class(), operator.now);
            world
                .server()
                .patch(&Host::Namespace.identity(NAMESPACE), &json!({ "metadata": { "labels": { CLASS: "two" } } }));
            world.operator.reconcile_class("two", &world.operator.scope());
        }
        world.play(Event::Declare(renamed), None);
        world.play(annotate("admins", "b,c"), None);
        assert_eq!((world.role(), world.subjects(Item::Grant).as_deref()), (Some("view"), Some("b")));
        assert!(world.says("AccessRemains", "RoleBinding team"));
    }
}

#[test]
fn c121_groups_only_leave_under_a_stricter_enum() {
    let mut world = World::new();
    let stricter = Event::Declare(Size { allows_tiny: false, ..Size::FIRST });
    for event in [annotate("admins", "a,b"), annotate("size", "tiny"), stricter, annotate("admins", "b,c")] {
        world.play(event, None);
    }
    assert_eq!((world.role(), world.subjects(Item::Grant).as_deref()), (Some("admin"), Some("b")));
}

#[test]
fn c36_c121_a_bad_value_of_a_quota_keeps_no_network_policy() {
    let mut world = World::new();
    world.play(annotate("cpu", "lots"), None);
    world.play(annotate("size", "small"), None);
    assert!(world.object(Item::Policy).is_none() && !world.says("AccessRemains", "True"));
}
