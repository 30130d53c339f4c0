//! After a random history, the plan of one more edit equals what the operator then does (class.md C80).

use std::collections::BTreeSet;

use kube::api::{ApiResource, DynamicObject};
use nsclass_histories::{
    World,
    events::{Event, Timing, history, spec, timing},
    model::{CLASS, CLASSES, Classes, GRANTS, GUARDRAILS, Item, Mistake, NAMESPACES, Rollout, Spec, THINGS, gives},
    operator, play_random,
    server::Server,
    view::View,
};
use nsclass_shared::api::{Host, NamespaceClass};
use proptest::sample::select;
use serde_json::json;

use crate::{
    commands::plan::{
        change::{Cluster, Edit},
        compare::{compare, reach::Reach},
        effects::Effects,
        findings::effect::{Action, Change, Effect},
    },
    preview::{
        classes::Environment,
        existing::{Existing, ExistingObjects},
        roles::KnownRoles,
    },
};

/// The objects that no class manages, and whether their adoption by these classes would change them.
fn existing_objects(server: &Server, classes: &Classes) -> ExistingObjects {
    let view = View::of(server);
    let mut equal = gives(classes, server.name, &view.labels).unwrap_or_default();
    equal.retain(|thing, content| view.things.get(thing) == Some(content));

    let is_unmanaged =
        |object: &_| Host::of(object).is_none() && server.entry(object).is_none_or(|entry| entry.uid.is_empty());
    let mut existing = ExistingObjects::new();
    for (identity, object) in server.objects.iter().filter(|(identity, _)| is_unmanaged(identity)) {
        let differs = equal.keys().all(|thing| thing.identity(server.name) != *identity);
        let changed = differs.then(|| json!({ "f:spec": {} }));
        existing.insert(identity.clone(), Existing { live: object.live(identity), changed, ..Existing::default() });
    }
    existing
}

/// What `nsclass plan` says about this spec, if it can read the objects that no class manages.
fn plan(world: &World, name: &'static str, spec: &Spec) -> Effects {
    let operator = &world.operator;
    let environment = Environment {
        roles: KnownRoles(Some(BTreeSet::from(["view", "edit", "admin"].map(str::to_owned)).into())),
        settings: operator::settings(),
        kinds: Box::new(operator::kinds),
        sources: operator.sources(),
        revisions: operator.revisions.clone(),
        teams: operator.teams.clone().into(),
        budgets: std::collections::BTreeMap::new(),
        now: operator.now,
    };
    let servers = || operator.servers.values();
    let cluster = Cluster {
        classes: operator.classes.objects.iter().map(|(name, class)| (name.clone(), Clone::clone(&**class))).collect(),
        namespaces: servers().filter_map(Server::namespace).collect(),
        bindings: servers().filter_map(|server| Some((server.name.to_owned(), server.binding.clone()?))).collect(),
        ..Cluster::default()
    };
    let mut classes = world.model.classes.clone();
    classes.insert(name, spec.clone());
    let existing: ExistingObjects = servers().flat_map(|server| existing_objects(server, &classes)).collect();
    let mut changed = DynamicObject::new(name, &ApiResource::erase::<NamespaceClass>(&()));
    changed.data["spec"] = spec.manifest(name);
    let edit = Edit { changed: [(name.to_owned(), changed)].into(), ..Edit::default() };
    let (effects, next) = compare(&cluster, &edit, &environment, &existing).unwrap();

    // The check for wrong orders looks only at this part of the cluster.
    let reached = Reach::new(&cluster, &next.with(&cluster.classes), &next).of_class(name);
    let (in_reach, _) = compare(&reached, &edit, &environment, &existing).unwrap();
    assert_eq!(in_reach.deletions(), effects.deletions());
    assert_eq!(in_reach.lost_roles().collect::<BTreeSet<_>>(), effects.lost_roles().collect());
    effects
}

/// What a plan says about the object of a thing.
fn planned<'c>(changes: impl IntoIterator<Item = &'c Change>, thing: Item) -> Vec<Action> {
    let name = if thing == Item::Level { String::new() } else { thing.identity("").name };
    let object = format!("{} {name}", thing.kind());
    changes.into_iter().filter(|change| change.object.starts_with(&object)).map(|change| change.action).collect()
}

/// What happened to the object of a thing between two states.
fn happened(thing: Item, [(old, before), (new, after)]: [(&View, &Server); 2]) -> Option<Action> {
    let differs = |thing| old.things.get(thing) != new.things.get(thing);
    let [was_managed, is_managed] = [old, new].map(|view| view.managed.contains_key(&thing));
    let [was, is] = [before, after].map(|server| server.objects.get(&thing.identity(server.name)));
    match (thing, was, is) {
        (Item::Account | Item::PullSecret, ..) => {
            [Item::Account, Item::PullSecret].iter().any(differs).then_some(Action::Update)
        }
        (Item::Level, ..) if differs(&thing) => Some(Action::Update),
        (_, None, Some(_)) => Some(Action::Create),
        (_, Some(_), None) => Some(Action::Delete),
        _ if was_managed && !is_managed => Some(Action::Release),
        (Item::Level, ..) => (was_managed != is_managed).then_some(Action::Update),
        _ if is_managed && !was_managed => Some(Action::Adopt),
        _ if was.map(|object| &object.json) == is.map(|object| &object.json) => None,
        // The first write takes a restored object over (C44).
        _ if before.entry(&thing.identity(before.name)).is_some_and(|entry| entry.renewed) => Some(Action::Adopt),
        _ => Some(Action::Update),
    }
}

/// Whether a thing exists and is managed, after these actions.
fn state_after(view: &View, thing: Item, actions: &[Action]) -> [bool; 2] {
    match actions.last() {
        None => [view.things.contains_key(&thing), view.managed.contains_key(&thing)],
        Some(Action::Create | Action::Update | Action::Adopt) => [true, true],
        Some(Action::Release) => [true, false],
        Some(Action::Delete) => [false, false],
    }
}

/// The things that a plan cannot see. It assumes that the API server accepts every change, and reads neither the
/// account `default` nor what the plan itself does to a source.
fn unseen(states: &[View], mut unseen: BTreeSet<Item>) -> BTreeSet<Item> {
    for view in states {
        if view.has_unmanaged(Item::Account) || view.has_unmanaged(Item::PullSecret) {
            unseen.extend([Item::Account, Item::PullSecret]);
        }
    }
    unseen
}

fn check(world: &World, effect: &Effect, states: &[View], servers: [&Server; 2], everywhere: &BTreeSet<Item>) {
    let old = &states[0];
    let new = &states[states.len() - 1];
    let name = servers[0].name;
    let earlier = effect.earlier_revision.as_ref();
    let earlier = earlier.filter(|earlier| states[1..].iter().any(|view| view.revision == Some(earlier.revision)));
    let mut unseen = unseen(states, everywhere.clone());
    let has_grant = |view: &View| GRANTS.iter().any(|grant| view.managed.contains_key(grant));
    if world.model.had(Mistake::Field) && !states.iter().any(has_grant) {
        // The first grants wait for a guardrail that the API server refuses (C50).
        unseen.extend(GRANTS);
    }

    for thing in THINGS.into_iter().filter(|thing| !unseen.contains(thing)) {
        let law = |holds: bool, law: &str| {
            if !holds {
                world.fail(name, &format!("{law}: {thing:?}, with the plan {effect:?}"))
            }
        };
        let all = planned(effect.all_changes(), thing);
        let direct = planned(&effect.changes, thing);
        for (before, after) in states.iter().zip(&states[1..]) {
            let was = before.things.get(&thing);
            let is = after.things.get(&thing);
            law(was == is || !all.is_empty(), "the plan shows every object that changes");
            let is_deleted = was.is_some() && is.is_none() && !thing.is_field();
            law(!is_deleted || all.contains(&Action::Delete), "the plan shows every deletion");
        }
        let happened = happened(thing, [(old, servers[0]), (new, servers[1])]);
        // The binding no longer says what is in an object that was about to go, so the plan shows it as changed (C80).
        let is_unknown = servers[0].entry(&thing.identity(name)).is_some_and(|entry| entry.applied.is_empty());
        let is_direct =
            direct.first().copied() == happened || (is_unknown && direct == [Action::Update] && happened.is_none());
        // The rollout can arrive while a removal of the earlier revision waits for its turn (C47).
        let is_on_its_way = earlier.is_some_and(|earlier| {
            let actions = planned(earlier.changes.iter().chain(&earlier.then), thing);
            (thing.is_field() && !actions.is_empty())
                || state_after(old, thing, &actions) == state_after(new, thing, &[])
        });
        // The plan shows the new role of a role binding, and says that it is blocked (C50).
        let lacks_role = |problem: &String| problem.contains("RoleBinding crew: its ClusterRole admn does not exist");
        let is_blocked = thing == Item::Crew && happened.is_none() && effect.problems.iter().any(lacks_role);
        law(is_direct || is_on_its_way || is_blocked, "the plan equals what happens");
    }
}

/// Plans an edit, lets it happen, and compares.
fn plan_and_check(mut world: World, class: &'static str, spec: Spec, timing: Timing) -> Effects {
    let effects = plan(&world, class, &spec);
    let before = world.operator.clone();
    for name in NAMESPACES {
        world.take_trace(name);
    }
    world.play(&Event::Write(class, spec), timing);
    world.finish(CLASSES);
    let states = NAMESPACES.map(|name| [vec![View::of(&before.servers[name])], world.take_trace(name)].concat());
    let has_source = |view: &View| view.things.contains_key(&Item::Login);
    let source_changes = states[0].iter().any(|view| has_source(view) != has_source(&states[0][0]));
    let mut everywhere = BTreeSet::from_iter(source_changes.then_some(Item::Login));
    if world.model.had(Mistake::Field) {
        // Old guardrails stay while a new one is refused.
        everywhere.extend(GUARDRAILS.into_iter().chain([Item::Map, Item::Crew]));
    }
    for (name, states) in NAMESPACES.into_iter().zip(&states) {
        let group = effects.groups.iter().find(|group| group.namespaces.iter().any(|namespace| namespace == name));
        let effect = group.map(|group| group.effect.clone()).unwrap_or_default();
        check(&world, &effect, states, [&before.servers[name], &world.operator.servers[name]], &everywhere);
    }
    effects
}

#[test]
fn c80_the_plan_equals_what_happens_after_every_history() {
    play_random(
        nsclass_testkit::size(20, 60),
        &(history(), select(CLASSES.to_vec()), spec(), timing()),
        |(history, class, spec, timing)| {
            let mut world = World::after(history);
            // A plan refuses a class whose include is missing.
            let class = if world.model.classes.contains_key("base") { class } else { "base" };
            // A plan shows the end of the rollouts that its edit starts. Other halted rollouts go on first.
            let is_edited = world.model.classes.get(class).is_none_or(|old| old.value != spec.value);
            world.finish(CLASSES.into_iter().filter(|other| *other != class || !is_edited));
            plan_and_check(world, class, spec, timing);
        },
    );
}

#[test]
fn c80_a_plan_shows_that_an_earlier_revision_takes_over_and_deletes_what_the_last_one_would_release() {
    let spec = |items: &[Item]| Spec { items: items.to_vec(), includes: true, ..Spec::default() };
    let rolling = |items: &[Item]| Spec { rollout: Rollout::Halts, ..spec(items) };
    let orphaning = Spec { orphans: true, includes: false, ..spec(&[Item::Map]) };
    let mut world = World::new([spec(&[Item::Map]), orphaning, rolling(&[Item::Policy])]);
    // The namespaces ask for a class that is broken, and keep what they have.
    for event in [Event::Delete("base"), Event::Label(NAMESPACES.to_vec(), CLASS, Some("two"))] {
        world.play(&event, Timing::default());
    }
    let effects = plan_and_check(world, "base", spec(&[Item::Quota]), Timing::default());
    assert_eq!(planned(&effects.groups[0].effect.changes, Item::Map), [Action::Release]);
    assert_eq!(effects.removals(), [("ConfigMap about", NAMESPACES.len())].into());
}

#[test]
fn c50_c80_a_plan_shows_first_grants_that_only_a_refusal_of_the_api_server_holds_back() {
    let spec = |items: &[Item]| Spec { items: items.to_vec(), ..Spec::default() };
    let world = World::new([spec(&[Item::Map]), spec(&[Item::Map]), spec(&[Item::Map])]);
    let refused = Spec { mistake: Some((Item::Policy, Mistake::Field)), ..spec(&[Item::Policy, Item::UserA]) };
    let effects = plan_and_check(world, "one", refused, Timing::default());
    assert_eq!(planned(&effects.groups[0].effect.changes, Item::UserA), [Action::Create]);
}

#[test]
fn c50_c80_a_plan_shows_the_first_grants_that_come_when_a_refused_guardrail_is_corrected_or_removed() {
    let spec = |items: &[Item]| Spec { items: items.to_vec(), ..Spec::default() };
    for items in [&[Item::Policy, Item::Grant][..], &[Item::Grant]] {
        let refused = Spec { mistake: Some((Item::Policy, Mistake::Field)), ..spec(&[Item::Policy, Item::Grant]) };
        let world = World::new([spec(&[Item::Map]), refused, spec(&[Item::Map])]);
        let effects = plan_and_check(world, "one", spec(items), Timing::default());
        assert_eq!(planned(&effects.groups[0].effect.changes, Item::Grant), [Action::Create]);
    }
}

#[test]
fn c44_c80_a_plan_shows_that_a_restored_object_is_taken_over_when_its_typo_is_corrected() {
    let spec = |mistake| Spec { items: vec![Item::Policy], mistake, ..Spec::default() };
    let mut world = World::new([spec(None), spec(None), spec(None)]);
    let restore = Event::Recreate { namespace: "n3", from_backup: true, with_binding: true };
    for event in [Event::Write("one", spec(Some((Item::Policy, Mistake::Kind)))), restore] {
        world.play(&event, Timing::default());
    }
    let effects = plan_and_check(world, "one", spec(None), Timing::default());
    let restored = effects.groups.iter().find(|group| group.namespaces == ["n3"]).unwrap();
    assert_eq!(planned(&restored.effect.changes, Item::Policy), [Action::Adopt]);
}

#[test]
fn c33_c80_a_plan_shows_the_adoption_of_a_source_only_if_it_is_equal() {
    let spec = |value, items: &[Item]| Spec { value, items: items.to_vec(), adopts: true, ..Spec::default() };
    for (value, in_source) in [(0, &[][..]), (1, &[Action::Adopt])] {
        let mut world =
            World::new([spec(0, &[Item::Map]), spec(1, &[Item::Map, Item::Login]), spec(2, &[Item::Login])]);
        world.play(&Event::Write("one", spec(1, &[Item::Map])), Timing::default());

        let effects = plan_and_check(world, "one", spec(value, &[Item::Map, Item::Login]), Timing::default());

        let source = effects.groups.iter().find(|group| group.namespaces == ["n0"]).unwrap();
        assert_eq!(planned(&source.effect.changes, Item::Login), in_source);
    }
}
