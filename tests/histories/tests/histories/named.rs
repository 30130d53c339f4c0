//! Histories that chance finds rarely. The laws are checked in them as in the random ones.

use nsclass_histories::World;
use nsclass_histories::events::{Event, Timing};
use nsclass_histories::model::Item::{Account, Data, Early, Grant, Level, Map, Policy, Quota, UserA};
use nsclass_histories::model::{CLASS, Item, NAMESPACES, Rollout, SIZE, Spec, USERS};

fn spec(items: &[Item]) -> Spec {
    Spec { items: items.to_vec(), ..Spec::default() }
}

fn rolling(items: &[Item]) -> Spec {
    Spec { rollout: Rollout::Halts, ..spec(items) }
}

/// All namespaces have a class with this spec.
fn world(one: Spec) -> World {
    World::new([spec(&[Data]), one, spec(&[Data])])
}

fn play(world: &mut World, events: impl IntoIterator<Item = Event>) {
    for event in events {
        world.play(&event, Timing::default());
    }
}

fn having(world: &World, thing: Item) -> Vec<&'static str> {
    NAMESPACES.into_iter().filter(|name| world.view(name).managed.contains_key(&thing)).collect()
}

#[test]
fn c47_the_rest_of_an_interrupted_small_removal_does_not_wait() {
    for cut in 0..16 {
        // The new grants make up for the old ones, until they are in the inventory.
        let mut world = world(spec(&[Map, UserA]));
        let timing = Timing { cut: Some(cut), killed: true, ..Timing::default() };
        world.play(&Event::Write("one", spec(&[Map, Grant])), timing);
        assert_eq!(having(&world, UserA), [""; 0], "interrupted after {cut} requests");
    }
}

#[test]
fn c47_a_new_leader_finishes_the_large_removals_that_have_begun() {
    for cut in 0..12 {
        let mut world = world(spec(&[Quota, Policy, Map, Level, Account, Early]));
        let timing = Timing { cut: Some(cut), killed: true, ..Timing::default() };
        world.play(&Event::Write("one", spec(&[Data])), timing);
        assert_eq!(having(&world, Policy), having(&world, Level), "interrupted after {cut} requests");
    }
}

#[test]
fn c69_a_grant_goes_with_its_element_after_the_namespace_nearly_left_a_class_that_orphans() {
    let mut world = world(Spec { orphans: true, ..spec(&[UserA]) });
    play(&mut world, [Event::Label(vec!["n4"], CLASS, None), Event::Suspend("one", true)]);
    play(&mut world, [Event::Label(vec!["n4"], CLASS, Some("one")), Event::Label(vec!["n4"], USERS, None)]);
    play(&mut world, [Event::Suspend("one", false)]);
    assert!(world.view("n4").things.is_empty());
}

#[test]
fn c31_c66_the_status_of_overlapping_selectors_does_not_depend_on_the_order_of_namespaces() {
    let selecting = || Spec { selects: true, ..spec(&[Map]) };
    let mut world = World::new([spec(&[Data]), selecting(), selecting()]);
    let all = || NAMESPACES.to_vec();
    play(&mut world, [Event::Label(all(), SIZE, Some("big")), Event::Label(all(), CLASS, None)]);
    let before = world.status("one");
    play(&mut world, [Event::NewLeader]);
    assert_eq!(world.status("one"), before);
}

#[test]
fn c33_c72_an_object_of_others_halts_a_rollout_while_namespaces_come_and_go() {
    let mut world = world(rolling(&[Map]));
    play(&mut world, [Event::Occupy(NAMESPACES.to_vec(), Policy), Event::Write("one", rolling(&[Map, Policy, Quota]))]);
    world.rest();
    let first = having(&world, Quota);
    assert!(world.is_halted("one") && first.len() == 1, "{first:?}");
    let other = vec![NAMESPACES.into_iter().find(|name| *name != first[0]).unwrap()];
    play(&mut world, [Event::Remove(other.clone()), Event::Create(other.clone(), "one"), Event::Later(15)]);
    play(&mut world, [Event::Label(other.clone(), CLASS, Some("two")), Event::Label(other, CLASS, Some("one"))]);
    assert_eq!((having(&world, Quota), having(&world, Map).len()), (first, 5));
    play(&mut world, [Event::Tidy(NAMESPACES.to_vec())]);
    world.rest();
    assert_eq!(having(&world, Policy), NAMESPACES);
}
