//! Histories of the access in one namespace: subjects, roles and network peers, under typos, edits, switches and lost bindings (C50).

mod table;
mod world;

use std::collections::BTreeSet;

use nsclass_histories::{Law, Suite, Verdict, check_premises, play_random};
use proptest::{prelude::*, sample::select};
use world::{APP, Access, Class, Event, TEAM, UNREADABLE, World};

fn event() -> impl Strategy<Value = Event> {
    let set = |key: &'static str, values: &'static [&'static str]| {
        prop::option::weighted(0.8, select(values)).prop_map(move |value| Event::Set(key, value))
    };
    let class = [0.8, 0.2, 0.15, 0.15, 0.3].map(prop::bool::weighted).prop_map(
        |[has_default, is_strict, is_broken, has_refused_quota, orphans]| Class {
            has_default,
            is_strict,
            is_broken,
            has_refused_quota,
            orphans,
        },
    );
    // A former home withdraws a key by emptying it (C112).
    prop_oneof![
        4 => set("admins", &["a", "b", "a,b", "b,c", "", UNREADABLE]),
        1 => set("lead", &["x", "y"]),
        5 => set("role", &["view", "edit", "edit", "Edit", ""]),
        3 => set("env", &["dev", "prod", "qa", "Dev"]),
        2 => set("cpu", &["2", "4", "lots"]),
        3 => set("peers", &["p", "q", "p,q", "", UNREADABLE]),
        2 => set("partner", &["old", "new"]),
        2 => set("probe", &["true", "true", "false", "yes"]),
        1 => set("gpus", &["1", "1", "lots"]),
        1 => set("apps", &["db", "api,db", ""]),
        2 => set(APP, &["shop", "cart"]),
        3 => set(TEAM, &["blue", "Data Science"]),
        4 => class.prop_map(Event::Edit),
        2 => Just(Event::Switch),
        1 => Just(Event::Mistype),
        1 => Just(Event::LoseBinding),
        1 => Just(Event::StartAgain),
    ]
}

/// Law 1: what the class does not give is gone, or reported.
fn gone_or_reported(after: &World) -> Vec<Verdict> {
    let excess: Vec<Access> = after.access().into_iter().filter(|access| !after.is_given(access)).collect();
    let subjects = || after.access().into_iter().filter(|access| access.role.is_some());
    let has_only_tenants_typos = after.has_valid_guarded_keys() && after.has_recorded_app();
    vec![
        (Law::GivenOrReported, !excess.is_empty(), excess.iter().all(|it| after.reports(&it.object))),
        (
            Law::RemovedSubjectIsGone,
            after.key("admins") != Some(UNREADABLE) && after.follows_keys() && subjects().next().is_some(),
            subjects().all(|access| after.names(&access.holder)),
        ),
        (
            Law::TenantsKeepNoAccess,
            has_only_tenants_typos && after.follows_keys() && after.has_tenants_typo(),
            excess.is_empty() && !after.has_alert(),
        ),
        (
            Law::OptionalPartsFollowKeys,
            after.is_ready(),
            after.guardrails().contains("gpus") == after.key("gpus").is_some()
                && after.access().iter().any(|it| it.holder == "probe") == (after.key("probe") == Some("true")),
        ),
        (Law::NoFalseAlert, after.is_ready(), !after.has_alert() && excess.is_empty()),
    ]
}

/// Law 2: a mistake removes no guardrail, gives no role, and takes a role only as rule 1 says.
fn a_mistake_takes_nothing(before: &World, event: Event, after: &World) -> Vec<Verdict> {
    let is_mistake = match event {
        Event::Set(key, _) => after.bad_keys().contains(&key) || [APP, TEAM].contains(&key),
        Event::Edit(class) => after.bad_keys().len() > before.bad_keys().len() || class.is_broken,
        Event::Switch => !after.bad_keys().is_empty(),
        Event::LoseBinding | Event::Mistype => true,
        Event::StartAgain | Event::Leave | Event::RestoreGrant => false,
    };
    // Otherwise the event can also end an earlier mistake.
    let is_mistake = is_mistake && before.is_ready();
    let roles =
        |world: &World| -> BTreeSet<Access> { world.access().into_iter().filter(|it| it.role.is_some()).collect() };
    let (had, has) = (roles(before), roles(after));
    let lost: BTreeSet<&str> = had.difference(&has).map(|access| &*access.object).collect();
    let offboarded: BTreeSet<&str> = match event {
        Event::Set("admins", None) => {
            had.iter().filter(|it| before.list("admins").contains(&&*it.holder)).map(|it| &*it.object).collect()
        }
        Event::Set("role", _) => had.iter().map(|it| &*it.object).filter(|object| object.ends_with("team")).collect(),
        Event::Set("env", _) => had.iter().map(|it| &*it.object).filter(|object| object.ends_with("debug")).collect(),
        _ => BTreeSet::new(),
    };
    let reads_bad_value = |access: &Access| after.reads_bad_value(&access.object);
    vec![
        (Law::MistakeKeepsGuardrails, is_mistake, before.guardrails().is_subset(&after.guardrails())),
        (
            Law::LeftClassGivesNothing,
            after.is_leaving() && !matches!(event, Event::LoseBinding | Event::StartAgain),
            after.access().is_subset(&before.access()),
        ),
        (Law::MistakeGivesNoRole, is_mistake, has.is_subset(&had)),
        (Law::MistakeTakesOnlyItsRole, is_mistake && !had.is_empty(), lost == offboarded),
        (
            Law::RoleChangeLocksNobodyOut,
            matches!(event, Event::Set("role", Some(_))) && after.bad_keys().is_empty() && after.has_tenants_typo(),
            had.iter().all(|old| has.iter().any(|new| (&new.object, &new.holder) == (&old.object, &old.holder)))
                || !before.bad_keys().is_empty(),
        ),
        (
            Law::BadValueGainsNoSubject,
            has.iter().any(reads_bad_value),
            has.difference(&had).all(|access| !reads_bad_value(access)),
        ),
    ]
}

#[test]
fn c50_c121_the_rules_of_access_hold_in_every_history() {
    let events = prop::collection::vec((event(), prop::option::weighted(0.2, 0..12_usize)), 0..10);
    let starts = [false, true].map(World::new);
    play_random(nsclass_needs::size(60, 200), &(prop::bool::weighted(0.2), events), |(is_claimed, events)| {
        let mut world = starts[usize::from(is_claimed)].clone();
        for (event, cut) in events {
            let before = world.clone();
            let first_grants = world.play(event, cut);
            // Law 3.
            let is_guarded = (Law::GuardrailsComeFirst, first_grants.is_some(), first_grants == Some(true));
            let laws = [gone_or_reported(&world), a_mistake_takes_nothing(&before, event, &world), vec![is_guarded]];
            for (law, premise, conclusion) in laws.concat() {
                law.assert(format_args!("before: {before}\nafter: {world}\n{event:?}"), premise, conclusion);
            }
        }
    });
    check_premises(Suite::Access);
}
