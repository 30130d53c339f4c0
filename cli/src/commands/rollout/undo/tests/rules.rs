//! Examples for the rules of an undo (class.md C74).

use std::sync::Arc;

use kube::ResourceExt;
use nsclass_shared::{
    api::{Revision, get_condition},
    names::{BECAME_LATEST_ANNOTATION, TAKEN_BACK_ANNOTATION, UNDO_ANNOTATION},
};

use super::{
    history, undo,
    world::{
        BASE,
        Content::{self, Adopting, Alone, Guarded, Invalid, Plain},
        Event::{self, Controller, Edit, EditField, Pause, PauseInFile, Promote, Undo, UndoTo, Wait},
        ONE, World, spec,
    },
};
use crate::commands::rollout::{revision::RevisionName, undo::decide::Pace};

const FINISH: Event = Promote { full: true };

impl World {
    #[track_caller]
    fn assert_has(&self, one: Content, base: Content) {
        assert_eq!([self.spec(ONE), self.spec(BASE)], [spec(ONE, one), spec(BASE, base)], "{:?}", self.answer);
    }

    #[track_caller]
    fn refusal(&self) -> &str {
        self.answer.as_ref().unwrap_err()
    }

    #[track_caller]
    fn pace(&self) -> Pace {
        self.answer.as_ref().unwrap().pace
    }
}

#[test]
fn c74_edits_and_pauses_during_an_undo_do_not_change_where_the_next_undo_goes() {
    for (named, edited) in [(ONE, ONE), (ONE, BASE), (BASE, BASE)] {
        for between in [Pause(true), PauseInFile(true), FINISH] {
            for (bad, pace) in [(Guarded(0), Pace::Lifted), (Adopting, Pace::KeptForAdoption)] {
                let mut world = World::new(true);
                world.play([Edit(edited, bad), FINISH, Undo(named), Edit(edited, Plain(1)), between, Undo(named)]);
                world.assert_has(Plain(0), Plain(0));
                assert_eq!(world.pace(), pace);
            }
        }
    }
}

#[test]
fn c74_a_refusal_offers_to_promote_a_revert_and_no_later_edit() {
    let mut world = World::new(true);
    world.play([Edit(ONE, Plain(1)), FINISH, Edit(ONE, Plain(0)), Undo(ONE)]);
    assert!(world.refusal().contains("rollout promote"), "{}", world.refusal());
    world.play([Edit(ONE, Plain(2)), Undo(ONE)]);
    assert!(world.refusal().ends_with("see nsclass rollout history one"), "{}", world.refusal());
}

#[test]
fn c74_an_undo_that_no_controller_has_seen_also_counts_for_the_included_class() {
    // While `one` is invalid, only `base` gets a revision for the edit.
    for one in [Plain(0), Invalid] {
        let mut world = World::new(false);
        world.play([Edit(ONE, one), Edit(BASE, Plain(1)), Controller(false), Undo(ONE)]);
        world.play([Edit(BASE, Plain(2)), Edit(ONE, Plain(2)), Controller(true), Undo(BASE)]);
        assert!(world.refusal().contains("of NamespaceClass base was taken back"), "{}", world.refusal());
        world.play([Undo(ONE)]).assert_has(Plain(0), Plain(0));
    }
}

#[test]
fn c74_a_second_undo_does_not_restore_the_class_that_the_first_has_left_alone() {
    for has_rollout in [false, true] {
        let mut world = World::new(has_rollout);
        world.play([Edit(ONE, Alone), Edit(BASE, Plain(1)), Undo(ONE), Undo(ONE)]).assert_has(Plain(0), Plain(1));
        let mut world = World::new(has_rollout);
        world.play([Edit(ONE, Alone), Undo(ONE), Edit(BASE, Plain(1)), Undo(ONE)]).assert_has(Plain(0), Plain(0));
    }
}

#[test]
fn c74_the_mark_of_release_0_6_stops_a_second_undo() {
    for (edit, refusal) in [(Plain(2), "was taken back"), (Invalid, "was undone already")] {
        let mut world = World::new(false);
        world.play([Edit(ONE, Plain(1)), Edit(ONE, edit), Undo(ONE)]);
        world.operator.classes.change(ONE, |class| {
            class.annotations_mut().retain(|key, _| key != TAKEN_BACK_ANNOTATION && key != UNDO_ANNOTATION);
        });
        assert!(world.play([Undo(ONE)]).refusal().contains(refusal), "{}", world.refusal());
    }
}

#[test]
fn c47_c74_what_an_earlier_undone_revision_has_adopted_keeps_the_pace_and_the_status_advises_no_undo() {
    for class in [ONE, BASE] {
        let mut world = World::new(false);
        world.create_older_policies();
        world.play([Edit(class, Adopting), Edit(class, Guarded(0)), UndoTo(class, 0)]);
        assert_eq!(world.count_policies(class), 2);

        let mut all = vec![world.status().conditions];
        all.extend(world.operator.servers.values().map(|server| server.status().unwrap().conditions.clone()));
        let waiting: Vec<_> =
            all.iter().filter_map(|conditions| get_condition(conditions, "RemovalsWaiting")).collect();
        assert_eq!(waiting.len(), 3);
        for message in waiting.iter().map(|condition| &condition.message) {
            assert!(message.contains("nsclass allow-removals one") && !message.contains("undo"), "{message}");
        }
        assert_eq!(world.play([Edit(class, Guarded(1)), Undo(class)]).pace(), Pace::KeptForAdoption);
    }
}

#[test]
fn c47_a_small_removal_of_adopted_objects_is_as_quick_after_an_undo_as_after_an_edit() {
    let mut undone = World::new(false);
    undone.create_older_policies();
    undone.play([Edit(ONE, Adopting), Wait(20), Edit(BASE, Adopting), Edit(BASE, Guarded(0))]);
    let mut edited = undone.clone();

    assert_eq!(undone.play([UndoTo(BASE, 0)]).pace(), Pace::KeptForAdoption);
    edited.play([Edit(BASE, Plain(0))]);
    for world in [undone, edited] {
        assert_eq!([world.count_policies(ONE), world.count_policies(BASE)], [5, 0]);
    }
}

#[test]
fn c74_an_item_can_have_moved_to_the_undone_class_from_an_including_class_that_adopted_it() {
    for without_item in [Plain(0), Plain(1)] {
        let mut world = World::new(false);
        world.play([Edit(ONE, Adopting), Edit(BASE, Guarded(0)), Edit(ONE, without_item), Undo(BASE)]);
        assert_eq!(world.pace(), Pace::KeptForAdoption);
    }
    let mut world = World::new(false);
    world.play([Edit(ONE, Adopting), Edit(ONE, Guarded(0)), Edit(BASE, Guarded(0)), Undo(BASE)]);
    assert_eq!(world.pace(), Pace::Lifted, "the adoption was over before the edit");
}

#[test]
fn c74_an_adoption_that_is_not_undone_does_not_keep_the_pace() {
    let mut world = World::new(false);
    assert_eq!(world.play([Edit(BASE, Adopting), Wait(20), Edit(ONE, Guarded(0)), Undo(ONE)]).pace(), Pace::Lifted);
}

#[test]
fn c74_after_close_edits_of_two_classes_the_user_chooses_between_two_commands() {
    let mut world = World::new(false);
    world.play([Edit(BASE, Plain(1)), Wait(10), Edit(ONE, Plain(1)), Wait(600), Undo(ONE)]);
    world.assert_has(Plain(1), Plain(1));
    assert_eq!(
        world.refusal().lines().skip(1).collect::<Vec<_>>(),
        [
            "To take back the edits of base, one, run:",
            "  nsclass rollout undo one --to-revision 1",
            "To take back only the edit of one, run:",
            "  nsclass rollout undo one --to-revision 2",
        ]
    );
    for (number, base) in [(1, Plain(0)), (2, Plain(1))] {
        let mut world = world.clone();
        assert_eq!(undo(&mut world.operator, ONE, Some(RevisionName::Number(number))).unwrap().pace, Pace::Lifted);
        world.assert_has(Plain(0), base);
    }
    world.play([Undo(BASE)]).assert_has(Plain(1), Plain(0));
}

#[test]
fn c74_other_edits_are_not_half_of_a_change() {
    let last = [Edit(ONE, Plain(2)), Undo(ONE)];
    World::new(false).play(last).assert_has(Plain(0), Plain(0));
    World::new(false).play([Edit(BASE, Plain(1)), Wait(11)]).play(last).assert_has(Plain(0), Plain(1));
    World::new(false).play([Edit(ONE, Plain(1))]).play(last).assert_has(Plain(1), Plain(0));
    World::new(false).play([Edit(BASE, Plain(1)), Undo(ONE)]).play(last).assert_has(Plain(0), Plain(0));
    World::new(true).play([Edit(BASE, Plain(1))]).play(last).assert_has(Plain(0), Plain(0));
    World::new(true).play([Edit(BASE, Plain(1)), FINISH]).play(last).assert_has(Plain(0), Plain(1));
}

#[test]
fn c74_a_second_attempt_at_one_apply_is_recognised() {
    let apply = [Wait(600), Edit(BASE, Plain(1)), Edit(ONE, Plain(1))];
    let mut world = World::new(false);
    world.play(apply).play([UndoTo(ONE, 0)]).play(apply).play([Undo(ONE)]).assert_has(Plain(1), Plain(1));
    assert!(
        world.refusal().contains("base, one, run:\n  nsclass rollout undo one --to-revision 4"),
        "{}",
        world.refusal()
    );
}

#[test]
fn c74_an_undo_does_not_skip_an_edit_of_a_field_that_is_in_no_revision() {
    for field in Revision::OTHER_FIELDS {
        let mut world = World::new(true);
        world.play([Edit(ONE, Plain(1)), EditField(field)]);
        world.clone().play([Undo(ONE)]).assert_has(Plain(0), Plain(0));

        world.play([FINISH, Undo(ONE)]).assert_has(Plain(1), Plain(0));
        let refusal = world.refusal();
        assert!(refusal.contains(&format!("give {field} the earlier value")), "{refusal}");
        assert!(refusal.ends_with("--to-revision 1. That changes:\n  Probe one of class one changes"), "{refusal}");
        world.clone().play([UndoTo(ONE, 0)]).assert_has(Plain(0), Plain(0));
        world.clone().play([Edit(ONE, Invalid), Undo(ONE)]).assert_has(Plain(1), Plain(0));
        world.play([EditField(field), Pause(true), Undo(ONE)]).assert_has(Plain(0), Plain(0));
    }
}

#[test]
fn c74_a_rollout_that_ends_with_a_resume_is_finished_like_any_other() {
    let mut world = World::new(true);
    world.play([Pause(true), Edit(ONE, Plain(1)), FINISH, EditField("rollout")]);
    world.clone().play([Undo(ONE)]).assert_has(Plain(0), Plain(0));

    assert_eq!(world.play([Pause(false)]).status().rollout, None);
    world.play([Undo(ONE)]).assert_has(Plain(1), Plain(0));
    assert!(world.refusal().contains("give rollout the earlier value"), "{}", world.refusal());
    world.play([UndoTo(ONE, 0)]).assert_has(Plain(0), Plain(0));
}

#[test]
fn c74_an_undo_names_the_fields_that_it_cannot_restore_and_refuses_for_the_selector() {
    for field in Revision::OTHER_FIELDS {
        let assert_warns = |world: &World| {
            world.assert_has(Plain(0), Plain(0));
            let warnings = &world.answer.as_ref().unwrap().warnings;
            assert!(matches!(&warnings[..], [warning] if warning.starts_with(field)), "{warnings:?}");
        };
        let mut world = World::new(true);
        world.play([Controller(false), Edit(ONE, Plain(1)), EditField(field), Controller(true)]);
        assert_warns(world.clone().play([Undo(ONE)]));
        assert_warns(world.play([FINISH]).clone().play([UndoTo(ONE, 0)]));

        world.play([Undo(ONE)]);
        if field != "namespaceSelector" {
            assert_warns(&world);
            continue;
        }
        world.assert_has(Plain(1), Plain(0));
        assert!(world.refusal().contains("The old items would reach today's namespaces"), "{}", world.refusal());

        world.play([EditField(field), UndoTo(ONE, 0)]).assert_has(Plain(0), Plain(0));
        assert!(world.answer.unwrap().warnings.is_empty());
    }
}

#[test]
fn c74_an_undo_says_what_changes_in_each_class_that_has_namespaces() {
    let mut world = World::new(false);
    world.play([Edit(BASE, Plain(1)), Undo(BASE)]);
    assert_eq!(
        world.answer.unwrap().difference,
        ["  Probe base changes", "In the namespaces of one, it changes:", "  Probe base of class base changes"]
    );
}

#[test]
fn c74_a_record_is_never_added_afterwards_and_counts_only_for_its_number() {
    for is_renumbered in [false, true] {
        let mut world = World::new(false);
        world.play([Edit(ONE, Plain(1))]);
        let latest = Arc::make_mut(world.operator.history.get_mut(ONE).unwrap().last_mut().unwrap());
        if is_renumbered {
            latest.spec.number += 1;
        } else {
            latest.annotations_mut().remove(BECAME_LATEST_ANNOTATION).unwrap();
        }
        world.play([Controller(true), EditField("claims"), Undo(ONE)]).assert_has(Plain(0), Plain(0));
    }
}

#[test]
fn c74_the_undo_of_an_included_class_names_the_undo_of_another_unfinished_edit() {
    let mut world = World::new(true);
    world.play([Edit(BASE, Plain(1))]);
    let advice = world.clone().play([FINISH, Undo(BASE)]).answer.clone().unwrap().advice;
    assert!(advice.ends_with("--full"), "{advice}");

    let advice = world.clone().play([FINISH, Edit(ONE, Plain(1)), Undo(BASE)]).answer.clone().unwrap().advice;
    assert!(advice.ends_with("nsclass rollout undo one --to-revision 1"), "{advice}");

    let advice = world.play([Edit(ONE, Plain(1)), Undo(BASE)]).answer.clone().unwrap().advice;
    assert!(
        advice.ends_with("an unfinished edit of one. To take that back, run:\n  nsclass rollout undo one"),
        "{advice}"
    );
    world.play([Undo(ONE)]).assert_has(Plain(0), Plain(0));
}

#[test]
fn c74_the_history_has_the_states_and_the_choice_of_the_undo() {
    let mut world = World::new(true);
    world.play([Edit(ONE, Plain(1)), Edit(ONE, Plain(2)), FINISH]);
    assert_eq!(history(&world.operator, ONE), [(1, true, true), (2, false, false), (3, true, false)]);
    // The restored revision is on its way again, and a second undo would refuse.
    world.play([Undo(ONE)]);
    assert_eq!(history(&world.operator, ONE), [(2, false, false), (3, true, false), (4, true, false)]);
}
