//! An undo lifts the pace of removals for its own change of revision, and for nothing else (C47).

use jiff::SignedDuration;
use nsclass_histories::{
    model::{CLASS, Item, NAMESPACES, SUSPEND},
    operator::Operator,
};
use nsclass_reconcile::catalog::Catalog;
use nsclass_shared::{api::Host, names::POD_SECURITY_LABEL};
use serde_json::{Value, json};

use Item::{Data, Level, Map, Policy, Quota};

/// The namespaces that wait if all five are about to lose a guardrail.
const PACED: usize = 2;

/// Five namespaces with the class `one`, which includes `base`.
struct World(Operator);

fn spec(class: &str, items: &[Item]) -> Value {
    let manifest = |item: &Item| {
        let version = if *item == Policy { "networking.k8s.io/v1" } else { "v1" };
        let metadata = json!({ "name": item.identity("").name, "annotations": { "nsclass.io/when": format!("!var.nsclass.io/no-{}", item.kind()) } });
        json!({ "apiVersion": version, "kind": item.kind(), "metadata": metadata })
    };
    let mut spec =
        json!({ "resources": items.iter().filter(|item| **item != Level).map(manifest).collect::<Vec<_>>() });
    if items.contains(&Level) {
        spec["namespaceMetadata"] = json!({ "labels": { POD_SECURITY_LABEL: "restricted" } });
    }
    if class == "one" {
        spec["includes"] = json!(["base"]);
    } else {
        // A class cannot be empty.
        spec["resources"].as_array_mut().unwrap().push(manifest(&Data));
    }
    spec
}

impl World {
    fn new(one: &[Item], base: &[Item]) -> Self {
        let mut world = Self(Operator::new());
        for server in world.0.servers.values_mut() {
            server.create_namespace(&json!({ CLASS: "one" }));
        }
        world.edit("base", base).edit("one", one).settle();
        world
    }

    fn edit(&mut self, class: &str, items: &[Item]) -> &mut Self {
        super::apply(&mut self.0, class, spec(class, items));
        self
    }

    fn undo(&mut self, class: &str) -> &mut Self {
        super::undo(&mut self.0, class, None).unwrap();
        self
    }

    fn patch_namespaces(&mut self, metadata: &Value) -> &mut Self {
        for (name, server) in &mut self.0.servers {
            server.patch(&Host::Namespace.identity(name), &json!({ "metadata": metadata }));
        }
        self
    }

    fn settle(&mut self) -> &mut Self {
        super::settle(&mut self.0);
        let class = &self.0.classes.objects["one"];
        assert!(self.0.classes.is_accepted(class), "{}", class.data["status"]);
        self
    }

    /// How many namespaces have the item.
    fn having(&self, item: Item) -> usize {
        let has = |name: &&&str| {
            let object = self.0.servers[**name].objects.get(&item.identity(name));
            object.is_some_and(|object| {
                item != Level || object.json["metadata"]["labels"][POD_SECURITY_LABEL].is_string()
            })
        };
        NAMESPACES.iter().filter(has).count()
    }
}

#[test]
fn c47_an_undo_removes_at_once_what_a_revert_removes_at_the_pace() {
    for (class, item) in [("one", Policy), ("one", Level), ("base", Quota), ("base", Level)] {
        let mut world = World::new(&[], &[]);
        assert_eq!(world.edit(class, &[item]).settle().having(item), 5);
        assert_eq!(world.undo(class).settle().having(item), 0, "{item:?} of {class}");

        // The annotation of the undo is still on the class.
        world.0.now += SignedDuration::from_hours(2000);
        assert_eq!(
            world.edit(class, &[item]).settle().edit(class, &[]).settle().having(item),
            PACED,
            "{item:?} of {class}"
        );
    }
}

#[test]
fn c47_an_undo_goes_on_after_a_crash_at_any_request() {
    for requests in 0..12 {
        let mut world = World::new(&[Map], &[]);
        world.edit("one", &[Map, Policy, Quota, Level]).settle().undo("one");
        assert_eq!([Policy, Quota, Level].map(|item| world.having(item)), [5; 3]);
        for name in NAMESPACES {
            world.0.reconcile_namespace(name, requests, None);
        }
        world.0.change_leader();
        world.settle();
        assert_eq!([Policy, Quota, Level].map(|item| world.having(item)), [0; 3], "after {requests} requests");
    }
}

#[test]
fn c47_what_an_undo_could_not_delete_at_first_does_not_wait_afterwards() {
    let mut world = World::new(&[Map], &[]);
    world.edit("one", &[Map, Policy]).settle();
    for (name, server) in &mut world.0.servers {
        server.patch(&Policy.identity(name), &json!({ "metadata": { "finalizers": ["example.com/slow"] } }));
    }
    assert_eq!(world.undo("one").settle().having(Policy), 5);
    assert!(world.0.servers.values().all(|server| server.status().unwrap().waits_until.is_none()));
}

#[test]
fn c47_a_removal_right_after_an_undo_keeps_its_pace() {
    for (class, is_seen) in [("one", true), ("one", false), ("base", true), ("base", false)] {
        let (one, base): (&[Item], &[Item]) = if class == "one" { (&[Quota], &[]) } else { (&[], &[Quota]) };
        let mut world = World::new(one, base);
        world.edit("one", &[one, &[Policy]].concat()).settle().undo("one");
        if is_seen {
            world.settle();
        }
        assert_eq!(world.edit(class, &[]).settle().having(Quota), PACED, "{class}, {is_seen}");
    }
}

#[test]
fn c47_a_removal_from_before_the_undone_edit_keeps_its_pace() {
    let mut world = World::new(&[Map, Quota], &[]);
    world.edit("one", &[Map]).settle().edit("one", &[Map, Policy]).settle().undo("one").settle();
    assert_eq!([world.having(Quota), world.having(Policy)], [PACED, 0]);

    // These namespaces have seen neither edit.
    let mut world = World::new(&[Map, Quota], &[]);
    world.patch_namespaces(&json!({ "annotations": { SUSPEND: "true" } }));
    world.edit("one", &[Map]).settle().edit("one", &[Map, Policy]).settle().undo("one").settle();
    assert_eq!(world.patch_namespaces(&json!({ "annotations": { SUSPEND: null } })).settle().having(Quota), PACED);
}

#[test]
fn c47_what_a_key_removes_together_with_an_undo_keeps_its_pace() {
    let mut world = World::new(&[Map, Quota], &[]);
    world.edit("one", &[Map, Quota, Policy]).settle().undo("one");
    world.patch_namespaces(&json!({ "labels": { "var.nsclass.io/no-ResourceQuota": "true" } })).settle();
    assert_eq!([world.having(Quota), world.having(Policy)], [PACED, 0]);
}

#[test]
fn c47_a_class_from_a_backup_lifts_no_pace() {
    let mut world = World::new(&[Map], &[]);
    world.edit("one", &[Map, Policy]).settle().undo("one");
    world.0.classes.change("one", |class| class.metadata.uid = Some("restored".into()));
    assert_eq!(world.settle().having(Policy), PACED);
}
