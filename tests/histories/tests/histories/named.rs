//! Histories that chance finds rarely. The laws are checked in them as in the random ones.

use nsclass_histories::{
    World,
    events::{Event, Timing},
    model::{
        CLASS, Item,
        Item::{Account, Crew, Data, Early, Grant, Level, Login, Map, Policy, Project, Quota, UserA, UserB},
        Mistake, NAMESPACES, ROLE, Rollout, SIZE, Spec, USERS,
    },
};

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

/// The namespaces that have the thing, managed or not.
fn keeping(world: &World, thing: Item) -> Vec<&'static str> {
    NAMESPACES.into_iter().filter(|name| world.view(name).things.contains_key(&thing)).collect()
}

#[test]
fn c03_a_class_that_comes_back_without_its_selector_keeps_only_the_labelled_namespaces() {
    let mut world = world(Spec { selects: true, ..spec(&[Map]) });
    let back = Event::Unseen(Event::Write("one", spec(&[Map])).into(), 1);
    play(&mut world, [Event::Select(vec!["n2"]), Event::Delete("one")]);
    assert!(world.view("n2").mentions("Ready", "will be deleted at 2027-01-01T00:01:00Z"));
    play(&mut world, [back]);
    assert_eq!(having(&world, Map), ["n0", "n1", "n3", "n4"]);
}

#[test]
fn c42_an_orphan_elsewhere_outlasts_its_namespace_while_the_class_is_broken() {
    let (base, one) = (Spec { orphans: true, ..spec(&[Project]) }, Spec { includes: true, ..spec(&[Early]) });
    let mut world = World::new([base, one, spec(&[Data])]);
    let uid = |world: &World| world.operator.servers["n1"].objects[&Project.identity("n1")].uid().to_owned();
    let (before, again) = (uid(&world), Event::Recreate { namespace: "n1", from_backup: false, with_binding: true });
    play(&mut world, [Event::Delete("base"), Event::Unseen(again.into(), 0)]);
    assert!(world.view("n1").has_unmanaged(Project));
    assert_eq!(uid(&world), before);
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
fn c47_a_later_edit_takes_its_grant_at_once_also_if_the_class_was_gone_in_between() {
    let mut world = World::new([spec(&[Policy]), Spec { includes: true, ..spec(&[Map]) }, spec(&[Data])]);
    play(&mut world, [Event::Write("base", spec(&[Grant])), Event::Rename("one", "two")]);
    assert_eq!((having(&world, Policy), having(&world, Grant)), (vec!["n3", "n4"], NAMESPACES.to_vec()));
    play(&mut world, [Event::Write("one", spec(&[Map]))]);
    assert_eq!((having(&world, Policy), having(&world, Grant)), (vec!["n3", "n4"], vec![]));
}

#[test]
fn c47_labels_that_stay_do_not_make_the_loss_of_all_objects_small() {
    let mut world = world(spec(&[Map, Level, Account]));
    play(&mut world, [Event::Write("one", spec(&[Level, Account]))]);
    assert_eq!(having(&world, Map), ["n3", "n4"]);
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
fn c47_the_level_goes_also_if_an_interrupted_pass_had_removed_it_after_its_grant() {
    for cut in 0..12 {
        let mut world = world(spec(&[Map, Grant, Level]));
        play(&mut world, [Event::Write("one", spec(&[Map]))]);
        assert_ne!(having(&world, Level), [""; 0]);
        world.play(&Event::Later(60), Timing { cut: Some(cut), killed: true, ..Timing::default() });
        play(&mut world, [Event::Later(60)]);
        assert_eq!(having(&world, Level), [""; 0], "interrupted after {cut} requests");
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

#[test]
fn c36_a_typo_in_a_kind_deletes_nothing_and_a_bad_element_keeps_no_other_grant() {
    let mut world = world(spec(&[Policy, Map, Grant, UserA, Data]));
    play(&mut world, [Event::Label(NAMESPACES.to_vec(), USERS, Some("A,/no/name"))]);
    play(&mut world, [Event::Write("one", Spec { mistake: Some((Policy, Mistake::Kind)), ..spec(&[Policy, UserA]) })]);
    world.rest();
    let counts = [Policy, UserA, UserB, Grant, Map].map(|thing| having(&world, thing).len());
    assert_eq!(counts, [5, 5, 0, 0, 5]);
}

#[test]
fn c53_a_leader_with_caches_from_the_lost_future_deletes_nothing() {
    let mut world = world(spec(&[Policy, Map]));
    play(&mut world, [Event::Label(vec!["n0"], CLASS, None), Event::Write("one", spec(&[Map])), Event::Rewind(1)]);
    assert_eq!(having(&world, Policy), NAMESPACES);
}

#[test]
fn c47_a_new_leader_lets_no_waiting_namespace_go_early() {
    let mut world = world(spec(&[Policy, Map]));
    play(&mut world, [Event::Write("one", spec(&[Map])), Event::NewLeader, Event::Later(1), Event::NewLeader]);
    assert_eq!(having(&world, Policy).len(), 2);
    play(&mut world, [Event::Later(4)]);
    assert_eq!(having(&world, Policy).len(), 1);
}

#[test]
fn c71_c72_a_halted_rollout_stays_halted_without_its_namespace_and_after_a_restore() {
    let mut world = world(rolling(&[Map]));
    let wrong = Spec { mistake: Some((Policy, Mistake::Field)), ..rolling(&[Map, Policy, Quota]) };
    play(&mut world, [Event::Write("one", wrong)]);
    let first = having(&world, Quota);
    play(&mut world, [Event::Remove(first), Event::Later(15), Event::Restore, Event::Later(15)]);
    assert!(world.is_halted("one"));
    assert!(having(&world, Quota).len() <= 1, "at most the first step has it");
}

#[test]
fn c71_a_class_that_is_restored_without_status_finds_its_step() {
    let mut world = world(rolling(&[Map]));
    play(&mut world, [Event::Write("one", rolling(&[Map, Quota]))]);
    for count in [1, 3, 5] {
        let before = having(&world, Quota);
        play(&mut world, [Event::Restore]);
        assert_eq!((having(&world, Quota), before.len()), (before, count));
        play(&mut world, [Event::Later(15)]);
    }
}

#[test]
fn c71_a_new_namespace_gets_guardrails_although_its_revision_was_deleted() {
    let mut world = world(rolling(&[Policy, Map]));
    play(&mut world, [Event::Write("one", rolling(&[Policy, Map, Early])), Event::LoseRevisions("one")]);
    let others: Vec<_> =
        NAMESPACES.into_iter().filter(|it| world.view(it).revision != world.last_revision("one")).collect();
    play(&mut world, [Event::Remove(others.clone()), Event::Create(others, "one")]);
    assert_eq!((having(&world, Policy).len(), having(&world, Map).len()), (5, 1));
}

#[test]
fn c47_a_namespace_that_returns_while_it_waits_keeps_to_the_time_that_it_is_told() {
    let mut world = World::new([spec(&[Data]), spec(&[Quota]), spec(&[Account])]);
    play(&mut world, [Event::Label(vec!["n3", "n4"], CLASS, Some("two")), Event::Rewind(0), Event::Later(15)]);
    assert_eq!((having(&world, Quota).len(), having(&world, Account).len()), (5, 0));
}

#[test]
fn c69_a_withdrawn_grant_is_deleted_when_a_class_with_orphan_is_created_again() {
    let mut world = world(spec(&[UserA]));
    let withdraw = Event::Label(vec!["n3"], USERS, None);
    play(&mut world, [Event::Orphan("one"), Event::Delete("one"), withdraw, Event::Write("one", spec(&[UserA]))]);
    assert!(world.view("n3").things.is_empty());
}

#[test]
fn c45_c51_an_orphan_that_waits_outlives_the_loss_of_its_binding() {
    let mut world = World::new([spec(&[Early]), spec(&[Data, Level, Account]), spec(&[Grant])]);
    let restore = Event::Recreate { namespace: "n4", from_backup: true, with_binding: false };
    play(
        &mut world,
        [Event::Label(NAMESPACES.to_vec(), CLASS, Some("two")), Event::Unseen(restore.into(), 0), Event::Later(15)],
    );
    assert!(world.view("n4").things.contains_key(&Data));
}

#[test]
fn c47_a_restored_guardrail_that_cannot_be_updated_is_paced_too() {
    let mut world = world(spec(&[Policy]));
    let wrong = Spec { mistake: Some((Policy, Mistake::Field)), value: 1, ..spec(&[Policy]) };
    play(
        &mut world,
        [Event::Write("one", wrong), Event::Restore, Event::Label(NAMESPACES.to_vec(), CLASS, None), Event::Later(1)],
    );
    assert_eq!(having(&world, Policy).len(), 2);
}

#[test]
fn c47_a_removal_of_a_second_class_does_not_bring_the_turn_forward() {
    let mut world = World::new([spec(&[UserA]), spec(&[Level]), spec(&[Data])]);
    play(
        &mut world,
        [Event::Label(vec!["n1", "n2", "n3", "n4"], CLASS, Some("two")), Event::Write("two", spec(&[UserA]))],
    );
    assert_eq!(having(&world, Level), ["n0", "n4"]);
}

#[test]
fn c47_an_object_whose_creation_was_not_recorded_keeps_its_time() {
    let mut world = World::new([spec(&[Data]), spec(&[Item::Login, Account, Item::Crew]), spec(&[Level, Item::Crew])]);
    let switch = Event::Label(vec!["n4"], CLASS, Some("two"));
    play(&mut world, [Event::Write("one", spec(&[Level, Account, UserA])), Event::Rewind(0), switch]);
    assert_eq!(having(&world, UserA), ["n3", "n4"]);
    play(&mut world, [Event::Later(15)]);
    assert_eq!(having(&world, UserA), [""; 0]);
}

#[test]
fn c50_a_subject_that_is_removed_with_a_switch_goes_although_the_new_class_has_a_typo() {
    for (users, remaining) in [("A,B", 5), ("A", 4)] {
        let two = Spec { mistake: Some((Crew, Mistake::Kind)), ..spec(&[Crew]) };
        let mut world = World::new([spec(&[Data]), spec(&[Crew]), two]);
        let (key, class) = (Event::Label(vec!["n1"], USERS, Some(users)), Event::Label(vec!["n1"], CLASS, Some("two")));
        play(&mut world, [Event::Suspend("one", true), key, class, Event::Suspend("one", false)]);
        assert_eq!(having(&world, Crew).len(), remaining, "with the users {users}");
    }
}

#[test]
fn c50_a_grant_that_an_included_class_orphans_is_withdrawn_when_its_namespace_returns() {
    let (base, one) = (Spec { orphans: true, ..spec(&[UserA]) }, Spec { includes: true, ..spec(&[Crew]) });
    let mut world = World::new([base, one, spec(&[Crew])]);
    let label = |key, value| Event::Label(vec!["n2"], key, value);
    play(&mut world, [label(CLASS, None), label(USERS, Some("B"))]);
    assert!(world.view("n2").things.contains_key(&UserA));
    play(&mut world, [label(CLASS, Some("one"))]);
    assert_eq!(world.view("n2").things.get(&UserA), None);
}

#[test]
fn c50_a_restored_role_binding_keeps_its_old_role_while_the_new_one_is_refused() {
    let mut world = world(spec(&[Policy, Crew]));
    let restore = Event::Recreate { namespace: "n3", from_backup: true, with_binding: false };
    let refused = Spec { value: 1, mistake: Some((Crew, Mistake::Field)), ..spec(&[Crew]) };
    play(&mut world, [Event::Write("one", refused), restore]);
    assert_eq!(world.view("n3").things[&Crew], "one-0-admin:a,b,ops");
    assert!(world.view("n3").mentions("AccessRemains", "ClusterRole admin"));
}

#[test]
fn c53_an_outdated_cache_records_no_withdrawal() {
    let mut world = World::new([spec(&[Crew]), Spec { includes: true, ..spec(&[Grant]) }, spec(&[Early])]);
    let (key, class) = (Event::Label(vec!["n1"], USERS, None), Event::Label(vec!["n1"], CLASS, Some("two")));
    play(&mut world, [Event::Delete("base"), Event::Backup, Event::Unseen(key.into(), 0), class, Event::Rewind(0)]);
    assert_eq!((having(&world, Crew).len(), having(&world, Grant).len()), (5, 5));
}

#[test]
fn c53_a_field_is_not_released_for_an_edit_that_a_restore_has_undone() {
    let (base, one) = (Spec { orphans: true, ..spec(&[Account]) }, Spec { includes: true, ..spec(&[Grant]) });
    let mut world = World::new([base, one, spec(&[Early])]);
    play(&mut world, [Event::Write("base", spec(&[Early])), Event::Rewind(0)]);
    assert_eq!(having(&world, Account).len(), 5);
}

#[test]
fn c77_an_exception_is_taken_back_wherever_its_release_was_interrupted() {
    let things = [Quota, Map, Grant, Account, Item::Crew];
    for cut in 0..14 {
        let mut world = world(spec(&things));
        let before = world.view("n0").managed;
        let timing = Timing { cut: Some(cut), killed: true, ..Timing::default() };
        world.play(&Event::Except(vec!["n0"], things.to_vec()), timing);
        play(&mut world, [Event::Customise(vec!["n0"])]);
        assert!(world.view("n0").managed.is_empty() && world.view("n0").says("Ready", "True"));
        assert_eq!(world.status("one").unwrap().exceptions.active, 5);
        world.play(&Event::Except(vec!["n0"], Vec::new()), timing);
        assert_eq!(world.view("n0").managed, before, "interrupted after {cut} requests");
    }
}

#[test]
fn c77_an_exception_outlives_its_key_and_its_class() {
    let mut world = world(spec(&[Policy, UserA, Item::Crew]));
    let before = world.view("n0").things;
    let except = Event::Except(vec!["n0"], vec![Policy, UserA, UserB, Item::Crew]);
    play(&mut world, [Event::Suspend("one", true), except, Event::Label(vec!["n0"], USERS, None)]);
    play(&mut world, [Event::Suspend("one", false), Event::Delete("one")]);
    world.rest();
    assert_eq!((world.view("n0").things, world.view("n1").things.len()), (before, 0));
}

#[test]
fn c47_c50_a_grant_waits_only_with_its_own_removal_and_until_a_key_changes() {
    let mut world = World::new([spec(&[Data]), spec(&[Policy, Map, Grant, UserA]), spec(&[Data])]);
    play(&mut world, [Event::Write("one", spec(&[Map, Grant]))]);
    assert_eq!([Policy, UserA].map(|thing| having(&world, thing)), [["n3", "n4"], ["n3", "n4"]]);
    play(&mut world, [Event::Write("one", spec(&[Map]))]);
    assert_eq!([Grant, UserA].map(|thing| having(&world, thing).len()), [0, 2]);
    play(&mut world, [Event::Label(vec!["n3"], USERS, Some("B"))]);
    assert_eq!((having(&world, Policy), having(&world, UserA)), (vec!["n3", "n4"], vec!["n4"]));
}

#[test]
fn c50_a_restored_grant_loses_a_subject_while_its_class_is_deleted_and_a_new_namespace_gets_none() {
    for (from_backup, expected) in [(true, Some("one-0-admin:b,ops")), (false, None)] {
        let mut world = world(spec(&[Crew]));
        let recreate = Event::Recreate { namespace: "n3", from_backup, with_binding: true };
        play(&mut world, [Event::Delete("one"), recreate, Event::Label(vec!["n3"], USERS, Some("B"))]);
        assert_eq!(world.view("n3").things.get(&Crew).map(String::as_str), expected);
    }
}

#[test]
fn c50_a_subject_keeps_its_orphaned_role_binding_when_the_next_class_names_it_too() {
    let one = Spec { includes: true, selects: true, ..spec(&[Map]) };
    let mut world =
        World::new([Spec { orphans: true, ..spec(&[Grant]) }, one, Spec { selects: true, ..spec(&[Grant]) }]);
    play(&mut world, [Event::Select(vec!["n3"]), Event::Write("one", spec(&[Map]))]);
    let view = world.view("n3");
    assert_eq!((view.class(), view.role()), ("two", Some("view")));
}

#[test]
fn c50_adoption_deletes_no_role_binding_that_has_another_role() {
    let mut world = World::new([spec(&[Data]), spec(&[Crew]), Spec { value: 1, adopts: true, ..spec(&[Crew]) }]);
    let label = |class| Event::Label(vec!["n3"], CLASS, class);
    play(&mut world, [Event::Orphan("one"), label(None), Event::Later(15), label(Some("two"))]);
    let view = world.view("n3");
    assert_eq!(view.things[&Crew], "one-0-admin:a,b,ops");
    assert!(view.has_reason("ImmutableField"), "{view:?}");
}

#[test]
fn c51_orphan_saves_what_is_kept_for_an_unknown_kind() {
    let mut world = world(spec(&[Map]));
    let typo = Spec { mistake: Some((Crew, Mistake::Kind)), ..spec(&[Crew]) };
    play(&mut world, [Event::Write("one", typo), Event::Write("one", Spec { orphans: true, ..spec(&[Crew]) })]);
    assert!(NAMESPACES.iter().all(|name| world.view(name).has_unmanaged(Map)));
}

#[test]
fn c50_a_grant_that_waits_for_its_turn_goes_with_its_key_also_when_its_class_is_deleted() {
    let mut world = world(spec(&[Policy, Map, UserA]));
    play(&mut world, [Event::Write("one", spec(&[Data])), Event::Delete("one")]);
    assert_eq!(having(&world, UserA), ["n3", "n4"]);
    play(&mut world, [Event::Label(vec!["n3"], USERS, Some("B"))]);
    assert_eq!((having(&world, Policy), having(&world, UserA)), (vec!["n3", "n4"], vec!["n4"]));
}

#[test]
fn c53_an_outdated_cache_takes_no_subject_from_a_binding_whose_manifest_is_refused() {
    let refused = Spec { mistake: Some((Crew, Mistake::Field)), ..spec(&[Crew]) };
    let mut world = World::new([spec(&[Data]), spec(&[Crew]), refused]);
    let label = |key, value| Event::Label(vec!["n0"], key, value);
    play(&mut world, [Event::Backup, label(CLASS, Some("two")), label(USERS, None), Event::Rewind(0)]);
    assert_eq!(world.view("n0").things[&Crew], "one-0-admin:a,b,ops");
}

#[test]
fn c66_the_label_of_a_renamed_class_moves_after_the_delay() {
    let mut world = world(Spec { selects: true, ..spec(&[Policy, Map]) });
    play(&mut world, [Event::Select(NAMESPACES.to_vec()), Event::Rename("one", "two")]);
    assert_eq!(world.view("n0").class(), "one");
    play(&mut world, [Event::Later(1)]);
    assert_eq!((world.view("n0").class(), having(&world, Policy)), ("two", NAMESPACES.to_vec()));
}

#[test]
fn c66_an_edit_does_not_reach_the_namespaces_that_it_no_longer_selects() {
    let mut world = world(Spec { selects: true, ..spec(&[Map, Policy]) });
    play(&mut world, [Event::Select(vec!["n4"])]);
    world.play(&Event::Write("one", spec(&[Grant, Policy])), Timing { classes_first: false, ..Timing::default() });
    assert_eq!((having(&world, Grant), having(&world, Map)), (vec!["n0", "n1", "n2", "n3"], vec!["n4"]));
}

#[test]
fn c66_an_edit_that_waited_for_an_included_class_does_not_reach_the_namespaces_that_it_no_longer_selects() {
    let mut world = world(Spec { selects: true, ..spec(&[Map, Policy]) });
    let edit = Event::Write("one", Spec { includes: true, ..spec(&[Map, Policy]) });
    play(&mut world, [Event::Select(vec!["n4"]), Event::Delete("base"), edit]);
    world.play(&Event::Write("base", spec(&[Grant])), Timing { classes_first: false, ..Timing::default() });
    assert_eq!(having(&world, Grant), ["n0", "n1", "n2", "n3"]);
}

#[test]
fn c44_c53_a_restored_object_elsewhere_stays_when_the_turn_of_the_earlier_namespace_comes() {
    let mut world = world(spec(&[Level]));
    let restore = Event::Recreate { namespace: "n3", from_backup: true, with_binding: true };
    play(&mut world, [Event::Write("one", spec(&[Project])), Event::Unseen(restore.into(), 15)]);
    assert_eq!(having(&world, Project), NAMESPACES);
}

#[test]
fn c47_a_removed_key_counts_as_changed_although_an_exception_makes_the_namespace_ready() {
    let mut world = world(spec(&[Grant, Level, UserA]));
    play(&mut world, [Event::Label(vec!["n4"], ROLE, None), Event::Except(vec!["n4"], vec![Grant])]);
    assert!(world.view("n4").says("Ready", "True"));
    play(&mut world, [Event::Label(NAMESPACES.to_vec(), CLASS, Some("two"))]);
    assert_eq!((having(&world, Level), having(&world, UserA)), (vec!["n3", "n4"], vec!["n3"]));
}

#[test]
fn c44_c53_a_new_namespace_gets_its_object_elsewhere_although_the_cache_has_the_earlier_one() {
    let mut world = world(spec(&[Project]));
    let again = Event::Recreate { namespace: "n1", from_backup: false, with_binding: false };
    play(&mut world, [Event::Unseen(again.into(), 0)]);
    assert_eq!(having(&world, Project), NAMESPACES);
}

#[test]
fn c39_c50_a_suspension_holds_a_withdrawal_back_also_while_the_class_is_being_deleted() {
    let mut world = world(Spec { includes: true, ..spec(&[Crew]) });
    play(&mut world, [Event::Suspend("base", true), Event::Delete("one"), Event::Label(vec!["n4"], USERS, None)]);
    assert_eq!(world.view("n4").things[&Crew], "one-0-admin:a,b,ops");
}

#[test]
fn c01_c66_a_namespace_that_is_selected_as_its_delay_ends_gets_the_new_class() {
    let two = Spec { selects: true, mistake: Some((Crew, Mistake::Field)), ..spec(&[Map, Crew]) };
    let mut world = World::new([spec(&[Data]), spec(&[Crew]), two]);
    play(&mut world, [Event::Label(vec!["n3"], CLASS, None), Event::Unseen(Event::Select(vec!["n3"]).into(), 1)]);
    assert_eq!(having(&world, Map), ["n3"]);
}

#[test]
fn c50_an_interrupted_change_of_a_role_is_finished_although_the_class_is_broken_and_its_revision_is_lost() {
    let mut start = world(Spec { includes: true, ..spec(&[Grant]) });
    play(&mut start, [Event::Delete("base"), Event::LoseRevisions("one")]);
    for cut in 0..10 {
        let mut world = start.clone();
        world.play(&Event::Label(vec!["n2"], ROLE, Some("edit")), Timing { cut: Some(cut), ..Timing::default() });
        assert_eq!(world.view("n2").role(), Some("edit"), "interrupted after {cut} requests");
    }
}

#[test]
fn c51_orphan_of_an_included_class_keeps_a_grant_before_the_rollout_arrives() {
    let mut world = World::new([Spec { orphans: true, ..spec(&[UserA]) }, spec(&[UserA]), spec(&[Data])]);
    let edit = Event::Write("one", Spec { includes: true, ..rolling(&[Crew]) });
    play(&mut world, [edit, Event::Delete("one"), Event::Label(NAMESPACES.to_vec(), USERS, None)]);
    assert_eq!(having(&world, UserA), NAMESPACES);
}

#[test]
fn c47_a_guardrail_that_an_interrupted_pass_has_created_counts_for_the_pace() {
    let base = Spec { mistake: Some((Crew, Mistake::Kind)), ..spec(&[Crew]) };
    let including = |item| Spec { includes: true, ..spec(&[item]) };
    let mut world = World::new([base, including(Early), including(Crew)]);
    play(&mut world, [Event::Write("base", spec(&[Policy])), Event::Label(vec!["n0"], CLASS, Some("two"))]);
    play(&mut world, [Event::Rewind(0), Event::Write("base", spec(&[Map]))]);
    assert_eq!(having(&world, Policy), ["n3", "n4"]);
}

#[test]
fn c47_a_grant_does_not_wait_because_a_new_object_is_refused() {
    let two = Spec { mistake: Some((Map, Mistake::Field)), ..spec(&[Map]) };
    let mut world = World::new([spec(&[Data]), spec(&[Early, Crew]), two]);
    let exchange = Event::Label(vec!["n0", "n1", "n2"], CLASS, Some("two"));
    // These two use up turns, so that only one is left.
    let leave = Event::Label(vec!["n3", "n4"], CLASS, Some("base"));
    play(&mut world, [leave, exchange]);
    assert_eq!((having(&world, Early), having(&world, Crew)), (vec!["n1", "n2"], vec![]));
}

#[test]
fn c45_a_restored_object_elsewhere_is_not_deleted_with_the_earlier_namespace() {
    let including = Spec { includes: true, ..spec(&[Grant]) };
    let mut world = World::new([spec(&[Item::Cilium, Project]), including, spec(&[Data])]);
    let restore = Event::Recreate { namespace: "n1", from_backup: true, with_binding: false };
    play(&mut world, [Event::Delete("base"), Event::Unseen(restore.into(), 15)]);
    assert!(world.view("n1").things.contains_key(&Project));
}

#[test]
fn c50_c52_restored_grants_go_unless_their_item_fails_and_that_access_is_named() {
    let mut world = world(spec(&[Grant, Level, Policy, Map, Crew]));
    let typo = Event::Write("one", Spec { mistake: Some((Crew, Mistake::Role)), ..spec(&[Level, Policy, Map, Crew]) });
    play(
        &mut world,
        [Event::Backup, typo, Event::Recreate { namespace: "n3", from_backup: true, with_binding: false }],
    );
    let view = world.view("n3");
    assert!(!view.things.contains_key(&Grant));
    assert!(view.mentions("AccessRemains", "\"ops\""));
}

#[test]
fn c50_c77_a_former_exception_keeps_its_role_until_that_of_its_class_exists() {
    let mut world = world(spec(&[Crew]));
    let typo = Event::Write("one", Spec { mistake: Some((Crew, Mistake::Role)), ..spec(&[Crew]) });
    play(&mut world, [Event::Except(vec!["n1"], vec![Crew]), typo, Event::Except(vec!["n1"], vec![])]);
    play(&mut world, [Event::Label(vec!["n1"], USERS, Some("A"))]);
    assert_eq!(world.view("n1").things[&Crew], "one-0-admin:a,ops");
    play(&mut world, [Event::Write("one", Spec { value: 1, ..spec(&[Crew]) })]);
    assert_eq!(world.view("n1").managed[&Crew], "one-1-view:a,ops");
}

#[test]
fn c50_a_class_that_is_being_left_gives_no_other_role_and_locks_nobody_out() {
    let mut world = world(spec(&[Policy, Grant]));
    let label = |key, value| Event::Label(vec!["n1"], key, Some(value));
    play(&mut world, [label(ROLE, "view"), Event::Delete("two"), label(CLASS, "two"), label(ROLE, "edit")]);
    assert_eq!(world.view("n1").role(), Some("view"));
    assert!(world.view("n1").says("AccessRemains", "True"));
    play(&mut world, [label(CLASS, "one")]);
    assert_eq!(world.view("n1").role(), Some("edit"));
}

#[test]
fn c77_an_exception_that_is_over_gives_its_object_back_unless_it_is_also_in_the_first_list() {
    let mut world = world(spec(&[Policy, Map]));
    play(&mut world, [Event::ExceptUntil(vec!["n0"], vec![Policy, Map]), Event::Except(vec!["n0"], vec![Map])]);
    assert!(world.view("n0").has_unmanaged(Policy));
    play(&mut world, [Event::Customise(vec!["n0"]), Event::NewLeader, Event::ExceptionsEnd(vec!["n0"])]);
    assert_eq!(world.view("n0").managed.get(&Policy), world.view("n1").managed.get(&Policy));
    assert!(!world.view("n0").managed.contains_key(&Map));
}

#[test]
fn c77_a_grant_that_its_class_has_dropped_goes_when_its_exception_is_over() {
    for cut in 0..8 {
        let mut world = world(spec(&[Policy, Map, Grant]));
        play(&mut world, [Event::ExceptUntil(vec!["n0"], vec![Map, Grant]), Event::Except(vec!["n1"], vec![Grant])]);
        play(&mut world, [Event::Customise(vec!["n0"]), Event::Write("one", spec(&[Policy]))]);
        world.rest();
        assert_eq!(keeping(&world, Grant), ["n0", "n1"]);

        let timing = Timing { cut: Some(cut), killed: true, ..Timing::default() };
        world.play(&Event::ExceptionsEnd(vec!["n0"]), timing);
        play(&mut world, [Event::Except(vec!["n1"], Vec::new())]);

        // The exception of n1 had no end, and a ConfigMap can hold data.
        assert_eq!(keeping(&world, Grant), ["n1"], "interrupted after {cut} requests");
        assert_eq!(keeping(&world, Map), ["n0"]);
        assert!(world.view("n0").says("Ready", "True"));
    }
}

#[test]
fn c51_c64_a_copy_goes_in_a_switch_to_a_missing_source_although_its_old_class_orphans() {
    let of_missing_source = Spec { value: 2, ..spec(&[Item::Login]) };
    let mut world = World::new([spec(&[Data]), Spec { orphans: true, ..spec(&[Item::Login, Map]) }, of_missing_source]);

    play(&mut world, [Event::Remove(vec!["n0"]), Event::Label(vec!["n2"], CLASS, Some("two"))]);

    assert!(!world.view("n2").things.contains_key(&Item::Login));
    assert!(world.view("n2").has_unmanaged(Map));
}

#[test]
fn c36_c64_a_copy_goes_in_a_switch_to_a_missing_source_although_a_kind_is_unknown() {
    let two = Spec { value: 2, mistake: Some((Policy, Mistake::Kind)), ..spec(&[Item::Login, Policy]) };
    let mut world = World::new([spec(&[Data]), spec(&[Item::Login, Map]), two]);

    play(&mut world, [Event::Remove(vec!["n0"]), Event::Label(vec!["n2"], CLASS, Some("two"))]);

    // The item of the copy is understood, and says that the old credential is not for this namespace.
    assert!(!world.view("n2").things.contains_key(&Item::Login));
    assert!(world.view("n2").managed.contains_key(&Map));
}

#[test]
fn c50_c77_a_grant_that_a_failed_item_keeps_beyond_its_exception_is_reported() {
    let mut world = world(spec(&[Policy, Map, Grant]));
    let mistyped = Spec { mistake: Some((Grant, Mistake::Kind)), ..spec(&[Policy, Map, Grant]) };
    play(&mut world, [Event::ExceptUntil(vec!["n0"], vec![Grant]), Event::Write("one", mistyped)]);

    play(&mut world, [Event::ExceptionsEnd(vec!["n0"])]);

    assert!(world.view("n0").things.contains_key(&Grant));
    assert!(world.view("n0").says("AccessRemains", "True"));
}

/// All namespaces are selected by a class with `Orphan`, of whose objects few give access.
fn selected_by_orphaning_class() -> (World, Spec) {
    let one = Spec { selects: true, orphans: true, ..spec(&[Quota, Policy, Map, Level, Item::Login, Crew]) };
    let mut world = world(one.clone());
    play(&mut world, [Event::Select(NAMESPACES.to_vec())]);
    (world, one)
}

#[test]
fn c47_c51_a_selector_that_matches_nothing_takes_grants_and_copies_at_the_pace() {
    let (mut world, one) = selected_by_orphaning_class();

    play(&mut world, [Event::Write("one", Spec { selects: false, ..one })]);
    assert_eq!(keeping(&world, Crew), NAMESPACES);
    assert!(world.view("n0").mentions("Ready", "the grants and copies of NamespaceClass one will be deleted"));

    play(&mut world, [Event::Later(1)]);
    assert_eq!(keeping(&world, Crew), ["n3", "n4"]);
    assert_eq!(keeping(&world, Item::Login), ["n3", "n4"]);

    world.rest();
    assert_eq!(keeping(&world, Crew), [""; 0]);
    assert_eq!(keeping(&world, Policy), NAMESPACES);
}

#[test]
fn c51_an_empty_label_or_the_deletion_of_the_class_keeps_the_grants_of_a_deselected_namespace() {
    for way_back in [Event::Label(NAMESPACES.to_vec(), CLASS, Some("")), Event::Delete("one")] {
        let (mut world, one) = selected_by_orphaning_class();

        play(&mut world, [Event::Write("one", Spec { selects: false, ..one }), way_back, Event::Later(60)]);

        assert_eq!(keeping(&world, Crew), NAMESPACES);
        assert_eq!(keeping(&world, Item::Login), NAMESPACES);
        assert_eq!(having(&world, Crew), [""; 0]);
    }
}

#[test]
fn c36_a_failed_quota_holds_back_the_level_but_no_policy() {
    let mut world = world(spec(&[Policy, Item::Cilium, Level, Map, Early]));

    play(&mut world, [Event::Occupy(vec!["n0"], Quota), Event::Write("one", spec(&[Quota, Map, Early]))]);
    world.rest();

    assert!(world.view("n0").has_reason("NotOwned"));
    assert_eq!(keeping(&world, Policy), [""; 0]);
    assert_eq!(keeping(&world, Level), ["n0"]);
}

#[test]
fn c77_a_timed_grant_goes_after_its_namespace_has_left_unless_orphan_keeps_it() {
    struct Case {
        name: &'static str,
        orphans: bool,
        is_dropped: bool,
        stays: bool,
    }
    let cases = [
        Case { name: "a dropped grant goes under Orphan too", orphans: true, is_dropped: true, stays: false },
        Case { name: "Orphan keeps what the class had", orphans: true, is_dropped: false, stays: true },
        Case { name: "Delete keeps nothing", orphans: false, is_dropped: false, stays: false },
    ];
    for Case { name, orphans, is_dropped, stays } in cases {
        for leave in [Event::Label(vec!["n0"], CLASS, None), Event::Delete("one")] {
            let with = |items: &[Item]| Spec { orphans, ..spec(items) };
            let mut world = world(with(&[Policy, Map, Grant]));
            play(&mut world, [Event::ExceptUntil(vec!["n0"], vec![Grant])]);
            play(&mut world, is_dropped.then(|| Event::Write("one", with(&[Policy, Map]))));

            play(&mut world, [leave, Event::Later(60), Event::NewLeader]);
            let view = world.view("n0");
            assert!(view.things.contains_key(&Grant) && view.bound.is_empty(), "{name}");
            assert!(!view.class().is_empty() || !view.says("Ready", "False"), "{name}");

            play(&mut world, [Event::ExceptionsEnd(vec!["n0"])]);
            assert_eq!(world.view("n0").things.contains_key(&Grant), stays, "{name}");
            assert!(!view.class().is_empty() || world.operator.servers["n0"].binding.is_none(), "{name}");
        }
    }
}

#[test]
fn c47_c52_after_a_restore_without_bindings_a_few_dropped_grants_are_no_large_removal() {
    let kept = [Policy, Map, Data, Early, Quota];
    let mut world = world(spec(&[&kept[..], &[Grant]].concat()));
    play(&mut world, [Event::Backup, Event::Write("one", spec(&kept))]);

    play(&mut world, NAMESPACES.map(|namespace| Event::Recreate { namespace, from_backup: true, with_binding: false }));

    assert_eq!(keeping(&world, Grant), [""; 0]);
    assert_eq!(having(&world, Map), NAMESPACES);
}

#[test]
fn c33_adopt_does_not_overwrite_a_released_copy_that_another_class_copies() {
    let copies_from_n0 = Spec { value: 2, ..spec(&[Login]) };
    let mut world = World::new([spec(&[Data]), Spec { value: 1, ..spec(&[Map, Login]) }, copies_from_n0]);
    play(&mut world, [Event::Write("one", spec(&[Map]))]);
    assert!(world.view("n0").has_unmanaged(Login));

    play(&mut world, [Event::Write("one", Spec { adopts: true, ..spec(&[Map, Login]) })]);
    world.rest();

    assert!(world.view("n0").has_reason("NotOwned"));
    assert_eq!(world.view("n0").things[&Login], "one-1");
    assert_eq!(world.view("n1").managed[&Login], "one-0");
}
