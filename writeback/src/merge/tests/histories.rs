//! Random histories of commits, a late applier, live edits, admission, outages and restarts. Every value is used once
//! and names its source, so the laws need no second merge to compare with.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use fastrand::Rng;
use nsclass_shared::api::Conflicts;
use serde_json::{Map, Value, json};

use super::world::{FLUX, Objects, WINDOW, World, id, list, manager, map, with_request_to_prune};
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
    /// When admission added a value.
    injected: Option<i64>,
    /// When a person last set a value.
    edited: i64,
    asks_to_prune: bool,
}

/// The documents of a commit, and whether the operator has fetched it. It cannot know one that came and went while it
/// was down, so such a commit has no variables, and is not applied by replacing.
#[derive(Clone)]
struct Revision(Objects, bool);

struct History {
    world: World,
    live: BTreeMap<&'static str, Live>,
    /// The revisions that the applier has yet to apply.
    revisions: Vec<Revision>,
    /// The batches that the operator has yet to push, or `None` while it is down.
    queue: Option<Vec<Work>>,
    clock: i64,
    /// Values that were live at some time.
    were_live: BTreeSet<String>,
    /// Values that were in Git at some time.
    were_in_git: BTreeSet<String>,
    /// The last value of a variable in each place.
    marked: BTreeMap<Place, Value>,
    /// The places where a person has committed a literal after the last variable.
    freed: BTreeSet<Place>,
    /// Fields that a person has removed live, and that the operator may therefore remove.
    removed: BTreeSet<Place>,
    /// The objects whose documents a person has asked to remove.
    requested: BTreeSet<&'static str>,
    /// Live edits that the operator has yet to write or report.
    open: BTreeMap<Place, Option<Value>>,
    /// Fields that a person has added since the last push. Removing one again is no edit.
    added: BTreeSet<Place>,
    /// What the applier adds to every revision, without a placeholder in the folder.
    patches: BTreeMap<Place, Value>,
    is_healing: bool,
    /// How many changes were written, reported, and withheld because they had a marked value.
    counts: [usize; 3],
}

fn value(git: &Objects, (name, key): Place) -> Option<&Value> {
    git.get(name)?["data"].get(key)
}

fn places() -> impl Iterator<Item = Place> {
    NAMES.into_iter().flat_map(|name| KEYS.map(|key| (name, key)))
}

fn substituted(value: &Value) -> Value {
    json!(value.as_str().unwrap().replace("${V", "marked-").replace('}', ""))
}

impl History {
    fn new(conflicts: Conflicts) -> Self {
        let mut world = World::new(&NAMES.map(|name| map(name, &json!({"a": format!("git-{name}")}))));
        world.options.conflicts = conflicts;
        let (live, were_live, were_in_git, marked, freed, removed, open, counts, patches) = Default::default();
        let revisions = vec![Revision(world.git.clone(), true)];
        let queue = None;
        Self {
            world,
            live,
            revisions,
            queue,
            clock: 1,
            were_live,
            were_in_git,
            marked,
            freed,
            removed,
            open,
            counts,
            added: BTreeSet::new(),
            requested: BTreeSet::new(),
            patches,
            is_healing: false,
        }
    }

    fn object(&self, name: &str) -> Option<Value> {
        let live = self.live.get(name)?;
        let mut object = map(name, &live.data.iter().map(|(key, (value, _))| (*key, value.clone())).collect());
        let fields = |of_applier| {
            let own = live.data.iter().filter(|(_, (_, is_applied))| *is_applied == of_applier);
            let own = own.map(|(key, _)| format!("f:{key}")).chain([".".to_owned()]);
            json!({"f:data": own.map(|key| (key, json!({}))).collect::<Map<_, _>>()})
        };
        let applier = live.applied.map(|time| manager(FLUX, time, &fields(true)));
        object["metadata"]["managedFields"] =
            applier.into_iter().chain([manager("kubectl-edit", live.edited, &fields(false))]).collect();
        object["metadata"]["uid"] = json!(live.uid.to_string());
        if let Some(time) = live.injected {
            object["data"]["injected"] = json!(format!("admission-{time}"));
        }
        Some(if live.asks_to_prune { with_request_to_prune(&object) } else { object })
    }

    fn describe(&self) -> String {
        let git: Vec<_> =
            self.world.git.iter().map(|(name, document)| format!("{name} {}", document["data"])).collect();
        let live: Vec<_> = self
            .live
            .iter()
            .map(|(name, object)| format!("{name} {} {:?}", json!(object.data), object.applied))
            .collect();
        format!("{}: git {}; live {}", self.clock, git.join(" "), live.join(" "))
    }

    fn listed(&self) -> Work {
        let objects: Vec<_> = NAMES.iter().filter_map(|name| self.object(name)).collect();
        Work::Resync(list(&map("any", &json!({})), &objects))
    }

    fn changed(&mut self, name: &'static str) {
        // Only a reset at the time of its edit is within the commit window.
        let seen = Some(self.world.now + WINDOW * 2 * u32::try_from(self.clock - i64::from(self.is_healing)).unwrap());
        let what = self.object(name).map_or(What::Delete, |object| What::Put(Arc::new(object)));
        let data = self.live.get(name).into_iter().flat_map(|live| live.data.values());
        self.were_live.extend(data.map(|(value, _)| value.to_string()));
        if let Some(Work::Changes(steps)) = self.queue.as_mut().and_then(|queue| queue.last_mut()) {
            steps.push(Step { id: id(&map(name, &json!({}))), what, seen });
        }
    }

    /// A window closes, but Git is away or refuses the push.
    fn stall(&mut self) {
        self.queue.iter_mut().for_each(|queue| queue.push(Work::Changes(Vec::new())));
    }

    fn commit(&mut self, (name, key): Place, dice: &mut Rng) {
        let document = self.world.git.entry(name.into()).or_insert_with(|| map(name, &json!({})));
        document["data"][key] = json!(format!("git-{}", self.clock));
        match dice.u8(..10) {
            0 => drop(self.world.git.remove(name)),
            1 | 2 => drop(document["data"].as_object_mut().unwrap().remove(key)),
            3 | 4 if self.queue.is_some() => {
                document["data"][key] = json!(format!("pw{0}-${{V{0}}}", self.clock));
                self.freed.remove(&(name, key));
            }
            // A revert.
            5 => self.world.git = dice.choice(&self.revisions).unwrap().0.clone(),
            _ => {}
        }
        let is_literal = |place: &Place| value(&self.world.git, *place).is_some_and(|own| *own == substituted(own));
        self.freed.extend(places().filter(is_literal).collect::<Vec<_>>());
        self.pushed();
    }

    fn pushed(&mut self) {
        if self.queue.is_some() {
            self.world.fetch();
        }
        self.revisions.push(Revision(self.world.git.clone(), self.queue.is_some()));
    }

    fn edit(&mut self, (name, key): Place, dice: &mut Rng) {
        let live = self.live.entry(name).or_insert_with(|| Live { uid: self.clock, ..Live::default() });
        let was_absent = !live.data.contains_key(key);
        match (dice.u8(..16), self.marked.get(&(name, key))) {
            (0, _) => {
                live.asks_to_prune = true;
                self.requested.insert(name);
                self.changed(name);
                self.delete(name);
            }
            (1 | 2, _) => {
                if live.data.remove(key).is_some() {
                    self.removed.insert((name, key));
                    // While the operator is down, it cannot see a value that comes and goes.
                    self.open.remove(&(name, key));
                    let is_edit = !self.added.remove(&(name, key)) && self.queue.is_some();
                    self.open.extend(is_edit.then_some(((name, key), None)));
                }
            }
            (3, _) => live.injected = Some(self.clock),
            // As `kubectl rollout undo` does, or a saved copy of the object.
            (4..=9, Some(value)) => {
                live.data.insert(key, (value.clone(), false));
                live.edited = self.clock;
                self.open.remove(&(name, key));
            }
            _ => {
                let value = json!(format!("live-{}", self.clock));
                live.data.insert(key, (value.clone(), false));
                live.edited = self.clock;
                self.open.insert((name, key), Some(value));
            }
        }
        let exists = self.live.get(name).is_some_and(|live| live.data.contains_key(key));
        self.added.extend((was_absent && exists).then_some((name, key)));
        self.changed(name);
    }

    fn delete(&mut self, name: &'static str) {
        self.live.remove(name);
        self.removed.extend(KEYS.map(|key| (name, key)));
        self.open.retain(|place, _| place.0 != name);
    }

    /// Applies the oldest waiting revision, and prunes. It applies on the server, or replaces. Kubernetes records no
    /// time for a replacement that only removes.
    fn apply(&mut self, replaces: bool) {
        let Revision(revision, is_fetched) =
            if self.revisions.len() > 1 { self.revisions.remove(0) } else { self.revisions[0].clone() };
        let replaces = replaces && is_fetched;
        for name in NAMES {
            let before = self.live.get(name).cloned();
            if revision.contains_key(name) {
                let live = self.live.entry(name).or_insert_with(|| Live { uid: self.clock, ..Live::default() });
                // Nothing tells the removal of a value that only the operator has committed from a person's.
                let of_people = live.data.iter().filter(|(_, (_, is_applied))| replaces && !is_applied);
                self.removed.extend(of_people.map(|(key, _)| (name, *key)));
                live.data.retain(|_, (_, is_applied)| !*is_applied && !replaces);
                for (key, own) in KEYS.iter().filter_map(|key| Some((*key, value(&revision, (name, key))?))) {
                    self.marked.extend((substituted(own) != *own).then(|| ((name, key), substituted(own))));
                    live.data.insert(key, (substituted(own), true));
                    self.added.remove(&(name, key));
                }
                for (place, value) in self.patches.iter().filter(|(place, _)| place.0 == name) {
                    live.data.insert(place.1, (value.clone(), true));
                    self.marked.insert(*place, value.clone());
                    self.open.remove(place);
                }
                let stays = |place: &Place| !replaces && value(&revision, *place).is_none();
                self.open.retain(|place, edit| place.0 != name || edit.is_some() && stays(place));
                if before.as_ref() != Some(live) {
                    let is_kept =
                        |(key, value)| before.as_ref().is_some_and(|object| object.data.get(key) == Some(value));
                    if !replaces || !live.data.iter().all(is_kept) || live.applied.is_none() {
                        live.applied = Some(self.clock);
                    }
                    self.changed(name);
                }
            } else if before.is_some_and(|live| live.applied.is_some()) {
                self.delete(name);
                self.changed(name);
            }
        }
    }

    /// Lets the applier and the operator catch up. Returns whether the object then agrees with its document.
    fn catch_up(&mut self, name: &str) -> bool {
        self.settle();
        self.world.git.contains_key(name)
            && self.live.get(name).is_some_and(|object| object.applied.is_some())
            && self.world.conflicts().is_empty()
    }

    /// From now on the applier sets a secret value, which the folder knows nothing of.
    fn inject(&mut self, place: Place) {
        if self.catch_up(place.0) && !self.patches.contains_key(&place) {
            self.clock += 1;
            self.patches.insert(place, json!(format!("patched-{}", self.clock)));
            self.apply(false);
            self.operate();
        }
    }

    /// A person changes a value, and the applier resets it at once.
    fn edit_and_heal(&mut self, place @ (name, key): Place) {
        if !self.catch_up(name) || value(&self.world.git, place).is_none() {
            return;
        }
        self.clock += 1;
        let edit = json!(format!("live-{}", self.clock));
        let live = self.live.get_mut(name).unwrap();
        live.data.insert(key, (edit.clone(), false));
        live.edited = self.clock;
        self.changed(name);
        self.clock += 1;
        self.is_healing = true;
        self.apply(false);
        self.is_healing = false;
        self.open.insert(place, Some(edit));
        self.operate();
    }

    /// The namespace is deleted, and comes back empty.
    fn renew_namespace(&mut self, is_watched: bool) {
        self.operate();
        let git = self.world.git.clone();
        if !is_watched {
            self.stop();
        }
        for name in NAMES {
            self.live.remove(name);
            self.changed(name);
        }
        self.world.basis.namespace_uid = Some(self.clock.to_string());
        let list = self.listed();
        self.queue.iter_mut().zip([list]).for_each(|(queue, list)| queue.push(list));
        self.operate();
        assert_eq!(self.world.git, git, "a namespace is restored from its documents");
    }

    /// Lets the operator push what is queued, and checks the laws for each commit.
    fn operate(&mut self) {
        let first = self.world.git.clone();
        let mut said = String::new();
        let queue = self.queue.replace(vec![Work::Changes(Vec::new())]).unwrap_or_else(|| vec![self.listed()]);
        for (at, work) in queue.iter().enumerate() {
            let before = self.world.git.clone();
            self.world.run_before(work, &queue[at + 1..]);
            said.extend(self.world.refused.drain(..).chain(self.world.notes.drain(..)));
            self.check_commit(&before);
        }
        self.added.clear();
        let conflicts = self.world.conflicts();
        self.counts[2] += conflicts.matches("had a variable").count();
        for (place, edit) in std::mem::take(&mut self.open) {
            let is_reported = [&conflicts, &said].iter().any(|text| text.contains(&format!("pay/{}", place.0)));
            // An object of the applier that has no document belongs to another folder, as far as anyone can tell.
            let is_foreign = !self.world.git.contains_key(place.0)
                && self.live[place.0].applied.is_some()
                && !self.world.agreed.records.contains_key(&id(&map(place.0, &json!({}))));
            let is_written = value(&self.world.git, place) == edit.as_ref();
            assert!(is_written || is_reported || is_foreign, "{edit:?} in {place:?} is lost");
            self.counts[1] += usize::from(is_reported);
        }
        if first != self.world.git {
            self.pushed();
        }
    }

    fn check_commit(&mut self, before: &Objects) {
        let git = &self.world.git;
        assert!(!json!(git).to_string().contains("admission"), "a value without an author is written");
        for name in NAMES.into_iter().filter(|name| self.live.contains_key(name)) {
            assert!(git.contains_key(name) || !before.contains_key(name), "{name} exists, and has lost its document");
        }
        for name in NAMES.into_iter().filter(|name| before.contains_key(*name) && !git.contains_key(*name)) {
            assert!(self.requested.contains(name), "{name} has lost its document without a request");
        }
        for place in places().filter(|place| value(before, *place) != value(git, *place)) {
            self.counts[0] += 1;
            let keeps_git = self.world.options.conflicts == Conflicts::KeepGit;
            let old = value(before, place).filter(|_| keeps_git).map(|old| substituted(old).to_string());
            assert!(
                old.as_ref().is_none_or(|old| self.were_live.contains(old)),
                "{old:?} was undone before it was applied"
            );
            match value(git, place).map(Value::to_string) {
                Some(new) if new.contains("patched") => panic!("{new} is revealed"),
                Some(new) if new.contains("marked") => assert!(self.freed.contains(&place), "{new} is revealed"),
                Some(new) if keeps_git => {
                    assert!(new.contains("live") && self.were_in_git.insert(new.clone()), "{new} came back");
                }
                None if keeps_git => assert!(self.removed.contains(&place), "no person has removed {place:?}"),
                _ => {}
            }
        }
    }

    fn stop(&mut self) {
        self.queue = None;
        self.open.retain(|_, edit| edit.is_some());
        self.world.restart();
    }

    /// Without people, the applier catches up, and then even a restart writes nothing.
    fn settle(&mut self) {
        // A commit can end a conflict without an event, so a worker lists the objects again while it has one.
        let list = (!self.world.conflicts().is_empty()).then(|| self.listed());
        self.queue.iter_mut().zip(list).for_each(|(queue, list)| queue.push(list));
        self.operate();
        for _ in 0..self.revisions.len() + NAMES.len() {
            self.clock += 1;
            self.apply(false);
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
fn f57_f61_f62_no_commit_is_undone_nothing_is_lost_or_revealed_and_it_comes_to_rest() {
    let seeds = std::env::var("PROPTEST_CASES").map_or(nsclass_needs::size(100, 300), |cases| cases.parse().unwrap());
    let mut counts = [0; 3];
    for seed in 0..seeds {
        println!("seed {seed}");
        let conflicts = if seed % 4 == 3 { Conflicts::KeepLive } else { Conflicts::KeepGit };
        let mut history = History::new(conflicts);
        let mut dice = Rng::with_seed(seed);
        history.apply(false);
        history.operate();
        for _ in 0..50 {
            history.clock += 1;
            let place = (dice.choice(NAMES).unwrap(), dice.choice(KEYS).unwrap());
            let event = dice.u8(..38);
            println!("{}\n  event {event} at {place:?}", history.describe());
            match event {
                0..=5 => history.commit(place, &mut dice),
                6..=13 => history.edit(place, &mut dice),
                14..=21 => history.apply(dice.u8(..4) == 0),
                22 | 23 => history.stop(),
                24..=27 => history.stall(),
                28 => history.renew_namespace(dice.bool()),
                29 => history.inject(place),
                30 => history.edit_and_heal(place),
                _ => history.operate(),
            }
        }
        history.settle();
        counts = std::array::from_fn(|at| counts[at] + history.counts[at]);
    }
    assert!(counts.iter().all(|count| *count > 0), "written, reported and withheld: {counts:?}");
}
