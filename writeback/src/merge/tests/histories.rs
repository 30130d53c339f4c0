//! Random histories of commits, a late applier, live edits and restarts. Every value is used once and begins with its
//! source, so the laws need no second merge to compare with.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use fastrand::Rng;
use serde_json::{Map, Value, json};

use super::world::{FLUX, Objects, World, id, manager, map};
use crate::change::{
    What,
    batch::{Step, Work},
};

const NAMES: [&str; 2] = ["one", "two"];
const KEYS: [&str; 3] = ["a", "b", "c"];

/// The name of an object and a key in its data.
type Place = (&'static str, &'static str);

#[derive(Clone, Default, PartialEq)]
struct Live {
    uid: i64,
    /// Each value, and whether the applier owns it.
    data: BTreeMap<&'static str, (Value, bool)>,
    applied: Option<i64>,
}

struct History {
    world: World,
    live: BTreeMap<&'static str, Live>,
    /// The revisions that the applier has yet to apply.
    revisions: Vec<Objects>,
    /// The events that the operator has yet to handle, or `None` while it is down.
    events: Option<Vec<Step>>,
    clock: i64,
    /// Values that were live at some time.
    were_live: BTreeSet<String>,
    /// Values that were in Git at some time.
    were_in_git: BTreeSet<String>,
    /// Fields that a person has removed live, and that the operator may therefore remove.
    removed: BTreeSet<Place>,
    /// Live edits that the operator has yet to write or report.
    open: BTreeMap<Place, Option<Value>>,
    written: usize,
    reported: usize,
}

fn value(git: &Objects, (name, key): Place) -> Option<&Value> {
    git.get(name)?["data"].get(key)
}

impl History {
    fn new() -> Self {
        let world = World::new(&NAMES.map(|name| map(name, &json!({"a": format!("git-{name}")}))));
        let (live, were_live, were_in_git, removed, open) = Default::default();
        let revisions = vec![world.git.clone()];
        Self {
            world,
            live,
            revisions,
            events: None,
            clock: 1,
            were_live,
            were_in_git,
            removed,
            open,
            written: 0,
            reported: 0,
        }
    }

    fn object(&self, name: &str) -> Option<Value> {
        let live = self.live.get(name)?;
        let mut object = map(name, &live.data.iter().map(|(key, (value, _))| (*key, value.clone())).collect());
        let fields = |of_applier| {
            let own = live.data.iter().filter(|(_, (_, is_applied))| *is_applied == of_applier);
            let own: Map<_, _> = own.map(|(key, _)| (format!("f:{key}"), json!({}))).collect();
            json!({"f:data": own})
        };
        let applier = live.applied.map(|time| manager(FLUX, time, &fields(true)));
        object["metadata"]["managedFields"] =
            applier.into_iter().chain([manager("kubectl", 1, &fields(false))]).collect();
        object["metadata"]["uid"] = json!(live.uid.to_string());
        Some(object)
    }

    fn changed(&mut self, name: &'static str) {
        let what = self.object(name).map_or(What::Delete, |object| What::Put(Arc::new(object)));
        let data = self.live.get(name).into_iter().flat_map(|live| live.data.values());
        self.were_live.extend(data.map(|(value, _)| value.to_string()));
        if let Some(events) = &mut self.events {
            events.push(Step { id: id(&map(name, &json!({}))), what });
        }
    }

    fn commit(&mut self, (name, key): Place, dice: &mut Rng) {
        let document = self.world.git.entry(name.into()).or_insert_with(|| map(name, &json!({})));
        document["data"][key] = json!(format!("git-{}", self.clock));
        match dice.u8(..10) {
            0 => drop(self.world.git.remove(name)),
            1 | 2 => drop(document["data"].as_object_mut().unwrap().remove(key)),
            _ => {}
        }
        self.revisions.push(self.world.git.clone());
    }

    fn edit(&mut self, (name, key): Place, dice: &mut Rng) {
        let live = self.live.entry(name).or_insert_with(|| Live { uid: self.clock, ..Live::default() });
        match dice.u8(..12) {
            0 => self.delete(name),
            1 | 2 => {
                if live.data.remove(key).is_some() {
                    self.removed.insert((name, key));
                    // While the operator is down, it cannot see a value that comes and goes.
                    self.open.remove(&(name, key));
                    self.open.extend(self.events.as_ref().map(|_| ((name, key), None)));
                }
            }
            _ => {
                let value = json!(format!("live-{}", self.clock));
                live.data.insert(key, (value.clone(), false));
                self.open.insert((name, key), Some(value));
            }
        }
        self.changed(name);
    }

    fn delete(&mut self, name: &'static str) {
        self.live.remove(name);
        self.removed.extend(KEYS.map(|key| (name, key)));
        self.open.retain(|place, _| place.0 != name);
    }

    /// Applies the oldest waiting revision as server-side apply does, and prunes.
    fn apply(&mut self) {
        let revision = if self.revisions.len() > 1 { self.revisions.remove(0) } else { self.revisions[0].clone() };
        for name in NAMES {
            let before = self.live.get(name).cloned();
            if revision.contains_key(name) {
                let live = self.live.entry(name).or_insert_with(|| Live { uid: self.clock, ..Live::default() });
                live.data.retain(|_, (_, is_applied)| !*is_applied);
                live.data
                    .extend(KEYS.iter().filter_map(|key| Some((*key, (value(&revision, (name, key))?.clone(), true)))));
                self.open.retain(|place, edit| place.0 != name || edit.is_some() && value(&revision, *place).is_none());
                if before.as_ref() != Some(live) {
                    live.applied = Some(self.clock);
                    self.changed(name);
                }
            } else if before.is_some_and(|live| live.applied.is_some()) {
                self.delete(name);
                self.changed(name);
            }
        }
    }

    /// Lets the operator work, and checks the laws.
    fn operate(&mut self) {
        let before = self.world.git.clone();
        match self.events.replace(Vec::new()) {
            Some(events) => self.world.run(&Work::Changes(events)),
            None => self.world.list_maps(&NAMES.iter().filter_map(|name| self.object(name)).collect::<Vec<_>>()),
        }
        assert_eq!(self.world.refused, [""; 0]);
        for place in NAMES.into_iter().flat_map(|name| KEYS.map(|key| (name, key))) {
            let [old, new] = [&before, &self.world.git].map(|git| value(git, place).map(Value::to_string));
            if old == new {
                continue;
            }
            self.written += 1;
            assert!(
                old.as_ref().is_none_or(|old| self.were_live.contains(old)),
                "{old:?} was undone before it was applied"
            );
            match new {
                Some(new) => assert!(new.contains("live") && self.were_in_git.insert(new.clone()), "{new} came back"),
                None => assert!(self.removed.contains(&place), "no person has removed {place:?}"),
            }
        }
        for (place, edit) in std::mem::take(&mut self.open) {
            let is_reported = self.world.conflicts().contains(&format!("pay/{}", place.0));
            // An object of the applier that has no document belongs to another folder, as far as anyone can tell.
            let is_foreign = !self.world.git.contains_key(place.0)
                && self.live[place.0].applied.is_some()
                && !self.world.agreed.records.contains_key(&id(&map(place.0, &json!({}))));
            assert!(
                value(&self.world.git, place) == edit.as_ref() || is_reported || is_foreign,
                "{edit:?} in {place:?} is lost"
            );
            self.reported += usize::from(is_reported);
        }
        if before != self.world.git {
            self.revisions.push(self.world.git.clone());
        }
    }

    fn stop(&mut self) {
        self.events = None;
        self.open.retain(|_, edit| edit.is_some());
        self.world.restart();
    }

    /// Without people, the applier catches up, and then even a restart writes nothing.
    fn settle(&mut self) {
        self.operate();
        for _ in 0..self.revisions.len() + NAMES.len() {
            self.clock += 1;
            self.apply();
            self.operate();
        }
        let git = self.world.git.clone();
        self.stop();
        self.operate();
        assert_eq!((self.revisions.len(), &self.world.git), (1, &git), "it does not come to rest");
        for (name, document) in &git {
            let is_equal = self.object(name).unwrap()["data"] == document["data"];
            assert!(!is_equal || !self.world.conflicts().contains(&format!("pay/{name}")), "{name} agrees");
        }
    }
}

#[test]
fn f57_no_commit_is_undone_no_live_change_is_lost_and_it_comes_to_rest() {
    let seeds = std::env::var("PROPTEST_CASES").map_or(200, |cases| cases.parse().unwrap());
    let (mut written, mut reported) = (0, 0);
    for seed in 0..seeds {
        println!("seed {seed}");
        let (mut history, mut dice) = (History::new(), Rng::with_seed(seed));
        history.apply();
        history.operate();
        for _ in 0..40 {
            history.clock += 1;
            let place = (dice.choice(NAMES).unwrap(), dice.choice(KEYS).unwrap());
            match dice.u8(..14) {
                0 | 1 => history.commit(place, &mut dice),
                2..=4 => history.edit(place, &mut dice),
                5..=8 => history.apply(),
                9 => history.stop(),
                _ => history.operate(),
            }
        }
        history.settle();
        (written, reported) = (written + history.written, reported + history.reported);
    }
    assert!(written > reported && reported > 0, "{written} changes were written, and {reported} reported");
}
