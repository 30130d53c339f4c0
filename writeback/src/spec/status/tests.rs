use std::collections::BTreeMap;

use super::{rule::RuleCounts, *};
use crate::spec::{
    fault::Reason,
    world::{KindState, Name, RuleEvaluation, RuleId, Selection, StreamId, TargetEvaluation},
};
use nsclass_shared::identity::GroupResource;

fn shown(conditions: &Conditions) -> String {
    let word = |status: Option<bool>| status.map_or("Unknown", |status| if status { "True" } else { "False" });
    conditions
        .iter()
        .map(|(kind, is)| format!("{kind}={} {} {}", word(is.status), is.reason, is.message).trim_end().to_owned())
        .collect::<Vec<_>>()
        .join("\n")
}

fn stream(resource: &str) -> StreamId {
    let kind = GroupResource { group: String::new(), resource: resource.to_owned() };
    StreamId { kind, namespace: Some("pay".to_owned()) }
}

fn fault(reason: Reason) -> Fault {
    Fault::new(reason, "spec.x", "is wrong", "fix it")
}

fn rule_of(states: Vec<(&str, KindState)>) -> RuleEvaluation {
    let target = Name { namespace: "pay".to_owned(), name: "prod".to_owned() };
    let kinds = states.into_iter().map(|(resource, state)| (stream(resource).kind, state)).collect();
    RuleEvaluation { target, faults: vec![], waits: None, kinds }
}

#[test]
fn a_rule_is_ready_when_all_of_its_kinds_are_watched() {
    let rule_of = rule_of(vec![("configmaps", KindState::Streams(stream("configmaps")))]);
    let (counts, conditions) = rule(&rule_of, |_| Progress::Live);
    assert_eq!(counts, RuleCounts { kinds: 1, streaming: 1 });
    insta::assert_snapshot!(shown(&conditions), @"
    Validated=True Valid the spec is valid, and the target allows the rule
    Streaming=True Streaming 1 of 1 kinds are watched
    Ready=True Streaming watching 1 kind
    Reconciling=False Ready
    Stalled=False Ready
    ");
    let (_, conditions) = rule(&rule_of, |_| Progress::Broken("no route".to_owned()));
    assert!(shown(&conditions).contains("Reconciling=True WatchBroken configmaps: no route"));
}

#[test]
fn f54_a_rule_whose_target_left_the_scope_is_pending() {
    let waits = RuleEvaluation { waits: Some(fault(Reason::TargetOutOfScope)), ..rule_of(vec![]) };
    insta::assert_snapshot!(shown(&rule(&waits, |_| Progress::Live).1), @"
    Validated=Unknown TargetOutOfScope spec.x: is wrong; fix it
    Streaming=False NotStarted nothing is watched
    Ready=False Pending spec.x: is wrong; fix it
    Reconciling=True Pending spec.x: is wrong; fix it
    Stalled=False Reconciling
    ");
}

#[test]
fn f58_a_refused_kind_stalls_the_rule_and_the_other_kinds_are_still_watched() {
    let states = vec![
        ("configmaps", KindState::Streams(stream("configmaps"))),
        ("secrets", KindState::Refused(fault(Reason::Forbidden))),
        ("widgets", KindState::Waits(fault(Reason::KindNotFound))),
    ];
    insta::assert_snapshot!(shown(&rule(&rule_of(states), |_| Progress::Live).1), @"
    Validated=False Forbidden spec.x: is wrong; fix it
    Streaming=False Incomplete 1 of 3 kinds are watched
    Ready=False Forbidden spec.x: is wrong; fix it
    Reconciling=False Stalled
    Stalled=True Forbidden spec.x: is wrong; fix it
    ");
}

fn facts(valid: Option<bool>, synced: Option<bool>) -> TargetFacts {
    let is = |status, reason| Explanation::new(reason, "reported by the worker").with_status(status);
    let reason = if valid == Some(false) { WritebackReason::NoDirectory } else { WritebackReason::Valid };
    TargetFacts { repository_valid: is(valid, reason), synced: is(synced, WritebackReason::Pushed) }
}

#[test]
fn f20_an_invalid_folder_always_stalls_its_target() {
    let bound = vec![RuleId::Cluster("all".to_owned())];
    let evaluation = TargetEvaluation {
        bound,
        streams: [(stream("configmaps"), Selection::default())].into(),
        ..TargetEvaluation::default()
    };
    let ready = |facts: Option<&TargetFacts>, progress: Progress| {
        let conditions: BTreeMap<_, _> = target(&evaluation, |_| progress.clone(), facts).into_iter().collect();
        let stalled = conditions["Stalled"].status == Some(true);
        (conditions["Ready"].status, conditions["Ready"].reason.clone(), stalled)
    };
    let is = |status, reason: &str, stalled| (status, reason.to_owned(), stalled);
    assert_eq!(ready(None, Progress::Live), is(Some(false), "Scanning", false));
    assert_eq!(ready(Some(&facts(Some(false), Some(true))), Progress::Live), is(Some(false), "NoDirectory", true));
    assert_eq!(ready(Some(&facts(Some(true), Some(true))), Progress::Live), is(Some(true), "Pushed", false));
    assert_eq!(ready(Some(&facts(Some(true), Some(true))), Progress::Listing), is(Some(false), "Incomplete", false));
    assert_eq!(ready(Some(&facts(Some(true), Some(false))), Progress::Live), is(Some(false), "Pushed", true));
    assert_eq!(ready(Some(&facts(Some(true), None)), Progress::Live), is(Some(false), "Pushed", false));
}

#[test]
fn f56_a_failed_first_fetch_is_the_reason_of_the_target() {
    let ready = |reason: &str| {
        let mut facts = facts(None, Some(false));
        facts.repository_valid.reason = "Scanning".to_owned();
        facts.synced.reason = reason.to_owned();
        shown(&target(&TargetEvaluation::default(), |_| Progress::Live, Some(&facts)))
    };
    assert!(ready("AuthenticationFailed").contains("Ready=False AuthenticationFailed"));
    assert!(ready("FolderNotValid").contains("Ready=False Scanning"));
}

#[test]
fn an_invalid_target_has_the_fault_in_its_conditions_and_is_not_written() {
    let evaluation = TargetEvaluation { faults: vec![fault(Reason::TargetConflict)], ..TargetEvaluation::default() };
    insta::assert_snapshot!(shown(&target(&evaluation, |_| Progress::Live, None)), @"
    Validated=False TargetConflict spec.x: is wrong; fix it
    RepositoryValid=Unknown NotStarted nothing is read or written
    Streaming=False NotStarted nothing is watched
    Ready=False TargetConflict spec.x: is wrong; fix it
    Reconciling=False Stalled
    Stalled=True TargetConflict spec.x: is wrong; fix it
    ");
}

#[test]
fn a_provider_is_ready_when_its_repository_was_read_or_is_not_used() {
    let ready = |targets, reachable: Option<Option<bool>>| {
        let reachable =
            reachable.map(|status| Explanation::new(WritebackReason::Reachable, "message").with_status(status));
        let conditions: BTreeMap<_, _> = provider(&[], targets, reachable.as_ref()).into_iter().collect();
        (conditions["Ready"].status, conditions["Ready"].reason.clone())
    };
    assert_eq!(ready(0, None), (Some(true), "Unused".to_owned()));
    assert_eq!(ready(1, None), (Some(false), "Connecting".to_owned()));
    assert_eq!(ready(1, Some(Some(true))), (Some(true), "Reachable".to_owned()));
    assert_eq!(ready(1, Some(Some(false))), (Some(false), "Reachable".to_owned()));
}

#[test]
fn a_message_names_three_faults_and_counts_the_rest() {
    let faults: Vec<Fault> = (0..5).map(|_| fault(Reason::KindRefused)).collect();
    let word = Explanation::of_faults(&faults).unwrap();
    assert_eq!(word.message.matches("is wrong").count(), 3);
    assert!(word.message.ends_with("(and 2 more)"), "{}", word.message);
}
