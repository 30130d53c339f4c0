//! The promises of the README, as checks of what a user can see.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::World;
use super::model::{CLASS, ENFORCE, GUARDRAILS, ITEMS, Item, Model, NAMESPACES, OUTSIDE, ROLE, SIZE, Things, gives};
use super::operator::{Operator, Places};
use super::server::Place;
use crate::plan::effect::Action;
use crate::plan::report::Report;

/// A namespace as a user sees it.
#[derive(Debug)]
pub(super) struct View {
    labels: Value,
    things: Things,
    /// Those that the operator still manages.
    managed: Things,
    conditions: Value,
    /// The classes whose pace can apply. There are two if the class changes again while the objects of an earlier one wait.
    paced_by: Option<BTreeSet<String>>,
}

type Views = BTreeMap<&'static str, View>;

pub(super) fn observe(operator: &Operator) -> Views {
    operator.places.iter().map(|(name, place)| (*name, view(place))).collect()
}

fn view(place: &Place) -> View {
    let status = place.binding.as_ref().and_then(|binding| binding.status.as_ref());
    let (mut things, mut managed) = (Things::new(), Things::new());
    for (item, object) in ITEMS.iter().filter_map(|item| Some((*item, place.objects.get(item.name())?))) {
        let Some(content) =
            object["metadata"]["labels"][if item == Item::Level { ENFORCE } else { "content" }].as_str()
        else {
            continue;
        };
        let content = object["roleRef"]["name"].as_str().map_or(content.to_owned(), |role| format!("{content}-{role}"));
        let is_managed = match item {
            Item::Level => object["metadata"]["annotations"]["nsclass.io/locked-keys"] == ENFORCE,
            Item::PullSecret => {
                status.is_some_and(|it| it.fields.iter().any(|it| it.id.key == "login"))
                    && object["imagePullSecrets"][1]["name"] == "login"
            }
            _ => !object["metadata"]["annotations"]["nsclass.io/object"].is_null(),
        };
        managed.extend(is_managed.then(|| (item.name(), content.clone())));
        things.insert(item.name(), content);
    }
    let (labels, conditions) =
        (place.objects["Namespace"]["metadata"]["labels"].clone(), json!(status.map(|it| &it.conditions)));
    View {
        labels,
        things,
        managed,
        conditions,
        paced_by: place.binding.as_ref().map(|it| [it.losing_class().to_owned(), it.spec.class_name.clone()].into()),
    }
}

fn condition<'a>(conditions: &'a Value, kind: &str) -> &'a Value {
    conditions.as_array().into_iter().flatten().find(|it| it["type"] == kind).unwrap_or(&Value::Null)
}

impl View {
    fn class(&self) -> &str {
        self.labels[CLASS].as_str().unwrap_or_default()
    }

    fn says(&self, kind: &str) -> bool {
        condition(&self.conditions, kind)["status"] == "True"
    }

    fn has(&self, things: &Things) -> bool {
        things.iter().all(|(name, content)| self.managed.get(name) == Some(content))
    }
}

/// The views are those before the event, after it, and after the operator's work.
pub(super) fn check_event(world: &World, [earlier, before, after]: [&Views; 3]) {
    let (model, mut opened) = (&world.model, BTreeMap::new());
    for name in NAMESPACES {
        let (earlier, before, after) = (&earlier[name], &before[name], &after[name]);
        let law = |holds: bool, law: &str| assert!(holds, "{law}: {name} was {before:?} and is {after:?}");
        let lost = |item: &Item| before.things.contains_key(item.name()) && !after.things.contains_key(item.name());
        if model.is_suspended(before.class()) || !before.labels[OUTSIDE].is_null() {
            law(
                (&before.things, &before.labels) == (&after.things, &after.labels),
                "nothing changes while suspended or out of scope",
            );
            continue;
        }
        let was_left = !earlier.class().is_empty() && after.class().is_empty();
        law(!was_left || before.things == after.things, "leaving a class is delayed");
        // When one removal is finished, the next step of a rollout can bring another.
        let rolls = model.classes.get(after.class()).is_some_and(|spec| spec.rolls);
        let waits_anew = rolls && before.says("RemovalsWaiting") && world.operator.finished.contains(name);
        let is_withdrawn =
            |item: &Item| (*item == Item::Grant && after.labels[ROLE].is_null()) || item.is_unlisted(&after.labels);
        for item in ITEMS.iter().filter(|item| lost(item) && !is_withdrawn(item)) {
            // A namespace that joins during a rollout gets an earlier revision first, which takes its items over.
            let had_item = |classes| gives(classes, name, &after.labels).is_some_and(|it| it.contains_key(item.name()));
            let joins = !before.says("Ready") || earlier.class() != after.class();
            let is_taken_over = rolls && joins && model.history.iter().any(had_item);
            law(before.managed.contains_key(item.name()) || is_taken_over, "it deletes only what it manages");
            let content = if is_taken_over { after.class() } else { &before.things[item.name()] };
            law(!after.says("RemovalsWaiting") || waits_anew, "a namespace that waits has lost nothing");
            // A grant keeps its content if the class that takes it over has another role.
            let grants = |class: &&String| model.classes.get(class.as_str()).is_some_and(|it| it.items.contains(item));
            let is_outdated = *item == Item::Grant
                && !before.things[item.name()].ends_with(after.labels[ROLE].as_str().unwrap_or_default());
            let content =
                before.paced_by.iter().flatten().find(grants).filter(|_| is_outdated).map_or(content, String::as_str);
            let has_record = !world.unrecorded.contains(name);
            law(!(has_record && must_stay(model, name, *item, content, after.class())), "orphans and sources stay");
        }
        if GUARDRAILS.iter().any(lost) {
            *opened.entry(before.paced_by.clone().unwrap_or_default()).or_insert(0) += 1;
        }
        let has_given = |classes| gives(classes, name, &after.labels).is_some_and(|things| after.has(&things));

        let has_one = has_given(&model.classes) || (rolls && model.history.iter().any(has_given));
        law(has_one || !after.says("Ready"), "a ready namespace has one whole revision");
        let class = world.operator.classes.get(after.class()).map(|class| &class.data["status"]["conditions"]);
        let is_class_ready = class.is_some_and(|conditions| condition(conditions, "Ready")["status"] == "True");
        law(!is_class_ready || has_given(&model.classes), "a ready class is in all its namespaces");
        if earlier.says("Ready") && before.labels[ROLE] != earlier.labels[ROLE] && !earlier.says("RemovalsWaiting") {
            let role = after.managed.get(Item::Grant.name()).and_then(|grant| grant.rsplit('-').next());
            law(
                role.is_none() || role == after.labels[ROLE].as_str() || world.unrecorded.contains(name),
                "a grant follows its guarded key at once",
            );
        }
        if earlier.says("Ready") && !earlier.says("RemovalsWaiting") && !world.unrecorded.contains(name) {
            let mut unlisted =
                ITEMS.iter().filter(|item| item.is_unlisted(&after.labels) && !item.is_unlisted(&earlier.labels));
            law(
                unlisted.all(|item| !before.managed.contains_key(item.name()) || lost(item)),
                "a grant goes with its element",
            );
        }
        if before.paced_by.is_none()
            && before.things.is_empty()
            && !rolls
            && gives(&model.classes, name, &after.labels).is_none()
        {
            let mut life = model.history.iter().rev().take_while(|classes| classes.contains_key(after.class()));
            let mut accepted = life.find_map(|classes| gives(classes, name, &after.labels)).unwrap_or_default();
            accepted.retain(|name, _| GUARDRAILS.iter().any(|item| item.name() == *name));
            law(
                after.things.keys().eq(accepted.keys())
                    || model.history.iter().any(|it| it.get(after.class()).is_some_and(|it| it.rolls)),
                "a broken class gives a new namespace its guardrails",
            );
        }
    }
    for classes in opened.keys() {
        let count: usize = opened.iter().filter(|(own, _)| own.is_subset(classes)).map(|(_, count)| count).sum();
        assert!(count <= 3 * classes.len().max(1), "a mistake opens at most three namespaces at once: {opened:?}");
    }
}

fn must_stay(model: &Model, namespace: &str, item: Item, content: &str, requested: &str) -> bool {
    let is_source =
        item == Item::Login && model.classes.values().any(|it| it.items.contains(&item) && it.source() == namespace);
    let from = content.split('-').next().unwrap_or_default();
    let item = if item == Item::BigQuota && !content.ends_with("-big") { Item::Quota } else { item };
    let orphans = model.classes.get(from).is_some_and(|it| it.orphans && it.items.contains(&item));
    item == Item::Data || is_source || (orphans && from != requested)
}

/// In the end, every namespace has what its class says, and nothing else.
pub(super) fn check_rest(world: &World) {
    let classes = &world.model.classes;
    let is_whole = |class: &&str| {
        classes.get(class).is_some_and(|it| it.selects && (!it.includes || classes.contains_key("base")))
    };
    for (name, mut view) in observe(&world.operator) {
        let is_selected = view.labels[SIZE] == "big" && ["one", "two"].iter().any(is_whole);
        assert!(!is_selected || !view.class().is_empty(), "{name} is selected, but has no class");
        let Some(mut wanted) = gives(classes, name, &view.labels).or(view.class().is_empty().then(Things::new)) else {
            continue;
        };
        // These two need a person: a source that does not exist, and a grant of another class with another role.
        let message = condition(&view.conditions, "Ready")["message"].to_string();
        for (item, words) in [(Item::Login, "Secret n0/login"), (Item::Grant, "team: roleRef")] {
            if message.contains(words) {
                wanted.remove(item.name());
                view.managed.remove(item.name());
            }
        }
        let is_right = if world.unrecorded.contains(name) { view.has(&wanted) } else { view.managed == wanted };
        assert!(is_right, "{name} should have {wanted:?}, but is {view:?}");
    }
}

/// The plan equals what then happens, unless it says that it is not complete.
pub(super) fn check_plan(plan: &Report, before: &Places, after: &Places) {
    let has_source = |places: &Places| places["n0"].objects.contains_key(Item::Login.name());
    for name in NAMESPACES.into_iter().filter(|name| !plan.catching_up.iter().any(|it| it == name)) {
        let groups = plan.groups.iter().filter(|group| group.namespaces.iter().any(|it| it == name));
        let changes: Vec<_> = groups.flat_map(|group| &group.effect.changes).collect();
        let (old, new) = (view(&before[name]), view(&after[name]));
        let recorded = before[name].binding.iter().flat_map(|it| &it.status).flat_map(|it| &it.inventory);
        let recorded: BTreeSet<String> =
            recorded.filter(|it| !it.uid.is_empty()).map(|it| format!("{} {}", it.kind, it.name)).collect();
        for item in ITEMS {
            let thing = item.name();
            let planned = changes.iter().find(|change| change.object.starts_with(thing)).map(|change| change.action);
            // A plan reads no objects, and assumes that the API server accepts everything.
            let is_unseen = match item {
                Item::Level => false,
                Item::PullSecret => old.things.get(thing) != old.managed.get(thing),
                Item::Login if has_source(before) != has_source(after) => true,
                Item::Grant if [&old, &new].iter().any(|it| it.conditions.to_string().contains("team: roleRef")) => {
                    true
                }
                _ => old.things.contains_key(thing) && !recorded.contains(thing),
            };
            let happened = match (item, before[name].objects.get(thing), after[name].objects.get(thing)) {
                (Item::Level | Item::PullSecret, ..) if old.things.get(thing) != new.things.get(thing) => {
                    Some(Action::Update)
                }
                (Item::PullSecret, ..) => None,
                (_, None, Some(_)) => Some(Action::Create),
                (_, Some(_), None) => Some(Action::Delete),
                _ if old.managed.contains_key(thing) && !new.managed.contains_key(thing) => Some(Action::Release),
                (Item::Level, ..) => (old.managed.get(thing) != new.managed.get(thing)).then_some(Action::Update),
                (_, old, new) => (old != new).then_some(Action::Update),
            };
            assert!(
                is_unseen || planned == happened,
                "{thing} in {name}: planned {planned:?}, but {happened:?} happened; {old:?} {new:?}"
            );
        }
    }
}
