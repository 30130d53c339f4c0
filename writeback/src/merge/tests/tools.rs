//! The law that Git does not change without a named change or a request, in random histories of one Deployment with
//! tools, applies, rollbacks, removals and deletions. Every value is used once, and names its source.
//!
//! The one exception is a setting: `KeepLive` commits a write that only removes fields.

use std::collections::BTreeSet;

use nsclass_shared::api::{Add, Conflicts};
use proptest::{prelude::*, sample::Index, test_runner::TestRunner};
use serde_json::Value;

use super::{
    cluster::{APPLY, Client, EDIT, FLUX, Fields, ROLLBACK, Workload, deployment, fields},
    world::{World, list, with_request_to_add, with_request_to_prune},
};
use crate::change::batch::Work;

const NAMES: [&str; 4] = ["image", "args", "A", "B"];
const TOOLS: [Client; 4] =
    [Client::update("sleeper"), Client::update("Reloader"), Client::update("pipeline"), Client::update("k9s")];
const APPLIERS: [Client; 5] = [
    FLUX,
    Client { name: "deployer", operation: "Apply" },
    Client { name: "kubectl", operation: "Apply" },
    APPLY,
    Client::update("kubectl-replace"),
];

const FIRST_COMMIT: &str = "image=git-1 args=git-args A=git-a replicas=2";
/// A revision from before the target, with passwords that Git never had.
const OLD_REVISION: &str = "image=old args=secret-args A=git-a B=secret-b replicas=2";

#[derive(Clone, Copy, Debug)]
enum Event {
    /// A commit sets or removes a value.
    Commit(&'static str, bool),
    /// An applier applies any commit so far, and creates the object if it is gone.
    Apply(Client, Index),
    ToolSets(Client, &'static str),
    /// Anybody removes a value, and sets none.
    Removal(&'static str),
    /// Admission adds a token to `args` during the write of a tool.
    AdmissionAdds,
    ScaleToOrFromZero,
    ToolDeletes,
    /// Somebody rolls back to any revision so far.
    Rollback(Index),
    /// A commit deletes the document, and the object stays.
    CommitDeletes,
    /// A commit deletes the document, and somebody makes a new object of its name by hand.
    HandMakes,
    /// The operator stops, or starts and lists.
    StopOrStart,
    /// A person sets a value, and can remove another one in the same write.
    PersonSets(&'static str, Option<&'static str>),
    PersonAdds,
    PersonPrunes,
}

impl Event {
    fn is_named(self) -> bool {
        matches!(self, Self::PersonSets(..) | Self::PersonAdds | Self::PersonPrunes)
    }
}

fn event() -> impl Strategy<Value = Event> {
    let name = || prop::sample::select(&NAMES[..]);
    let applier = prop::sample::select(&APPLIERS[..]);
    let removable = || prop::sample::select(&NAMES[1..]);
    prop_oneof![
        3 => (name(), prop::bool::weighted(0.8)).prop_map(|(name, is_set)| Event::Commit(name, is_set)),
        5 => (applier, any::<Index>()).prop_map(|(client, commit)| Event::Apply(client, commit)),
        2 => (prop::sample::select(&TOOLS[..]), name()).prop_map(|(client, name)| Event::ToolSets(client, name)),
        1 => Just(Event::AdmissionAdds),
        1 => Just(Event::ScaleToOrFromZero),
        1 => Just(Event::ToolDeletes),
        2 => Just(Event::StopOrStart),
        2 => removable().prop_map(Event::Removal),
        1 => Just(Event::CommitDeletes),
        1 => Just(Event::HandMakes),
        5 => (name(), prop::option::weighted(0.3, removable())).prop_map(|(set, removed)| Event::PersonSets(set, removed)),
        2 => Just(Event::PersonAdds),
        3 => any::<Index>().prop_map(Event::Rollback),
        1 => Just(Event::PersonPrunes),
    ]
}

/// How often the premise of each law has held.
#[derive(Debug, Default)]
struct Premises {
    edits_written: usize,
    removals_written: usize,
    removals_withheld: usize,
    applies_reported: usize,
    documents_added: usize,
    documents_removed: usize,
    documents_kept: usize,
}

#[allow(clippy::struct_excessive_bools, reason = "independent facts, each with its own name")]
struct History<'p> {
    world: World,
    live: Option<Workload>,
    asks_to_add: bool,
    asks_to_prune: bool,
    is_watched: bool,
    has_person_acted: bool,
    /// What people have committed.
    commits: Vec<Fields>,
    /// Every state that was live.
    revisions: Vec<Fields>,
    /// The values that a person has set live, or has asked to add.
    wished: BTreeSet<String>,
    /// The values that the document has had.
    stated: BTreeSet<String>,
    /// The fields whose removal may be written.
    removed: BTreeSet<String>,
    clock: i64,
    premises: &'p mut Premises,
}

/// The inverse of [`deployment`].
fn fields_of(document: &Value) -> Fields {
    let container = &document["spec"]["template"]["spec"]["containers"][0];
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let env = container["env"].as_array().into_iter().flatten();
    let mut fields: Fields = env.map(|variable| (text(&variable["name"]), text(&variable["value"]))).collect();
    fields.insert("replicas".into(), document["spec"]["replicas"].as_u64().unwrap_or(2).to_string());
    fields.insert("image".into(), text(&container["image"]).replace("web:", ""));
    if let Some(args) = container["args"].as_array() {
        fields.insert("args".into(), args.iter().map(text).collect::<Vec<_>>().join(","));
    }
    fields
}

impl<'p> History<'p> {
    fn new(conflicts: Conflicts, premises: &'p mut Premises) -> Self {
        let first = fields(FIRST_COMMIT);
        let mut world = World::new(&[deployment(&first)]);
        world.options.conflicts = conflicts;
        world.options.add = Add::default();
        world.options.managers.ignored = vec!["pipeline".into()];
        let mut live = Workload::default();
        live.replace(FLUX, &first);
        world.put(&live.object());

        Self {
            world,
            live: Some(live),
            asks_to_add: false,
            asks_to_prune: false,
            is_watched: true,
            has_person_acted: false,
            stated: first.values().cloned().collect(),
            commits: vec![first],
            revisions: vec![fields(OLD_REVISION)],
            wished: BTreeSet::new(),
            removed: BTreeSet::new(),
            clock: 100,
            premises,
        }
    }

    fn document(&self) -> Option<Fields> {
        self.world.git.get("web").map(fields_of)
    }

    fn play(&mut self, event: Event) {
        self.clock += 100;
        self.has_person_acted |= event.is_named();
        let names_before: Vec<_> = self.live.iter().flat_map(|live| live.values.keys().cloned()).collect();
        self.change(event);

        self.asks_to_add &= self.live.is_some();
        if let Some(live) = &self.live
            && (event.is_named() || self.world.options.conflicts == Conflicts::KeepLive)
        {
            self.removed.extend(names_before.into_iter().filter(|name| !live.values.contains_key(name)));
        }
        self.revisions.extend(self.live.as_ref().map(|live| live.values.clone()));
        if !self.is_watched {
            return;
        }

        let before = self.document();
        self.stated.extend(before.iter().flat_map(Fields::values).cloned());
        self.observe(matches!(event, Event::StopOrStart));
        self.check(before.as_ref());
    }

    fn change(&mut self, event: Event) {
        let clock = self.clock;
        if let Some(live) = &mut self.live {
            live.clock = clock;
        }
        match (event, &mut self.live) {
            (Event::Commit(name, is_set), _) => self.commit(name, is_set),
            (Event::CommitDeletes, _) => self.world.git.clear(),
            (Event::StopOrStart, _) => {
                self.is_watched = !self.is_watched;
                self.world.restart();
            }
            (Event::Apply(client, commit), live) => {
                let live = live.get_or_insert_with(|| Workload::created_at(clock));
                live.clock = clock;
                live.replace(client, commit.get(&self.commits));
            }
            (Event::ToolSets(client, name), Some(live)) => live.set(client, name, &format!("tool-{clock}")),
            // If a person's edit of the list is missed too, nothing tells the two apart.
            (Event::AdmissionAdds, Some(live)) if self.is_watched => {
                live.set(TOOLS[0], "C", &format!("tool-{clock}"));
                live.values.entry("args".into()).and_modify(|args| *args = format!("{args},token-{clock}"));
            }
            (Event::ScaleToOrFromZero, Some(live)) => {
                live.scale_unrecorded(if live.values["replicas"] == "0" { 3 } else { 0 });
            }
            (Event::ToolDeletes, _) => self.live = None,
            (Event::Removal(name), Some(live)) => live.remove(name),
            (Event::HandMakes, live) => {
                let live = live.insert(Workload::created_at(clock));
                live.replace(Client::update("kubectl-create"), &fields(&format!("image=1 A=hand-{clock} replicas=2")));
                self.asks_to_add = false;
                self.world.git.clear();
            }
            (Event::PersonAdds, Some(_)) => self.asks_to_add = true,
            (Event::PersonSets(name, removed), Some(live)) => {
                if let Some(removed) = removed {
                    live.remove(removed);
                }
                let mut value = format!("person-{clock}");
                self.wished.insert(value.clone());
                // An edit of a list keeps the other elements.
                if name == "args" && self.is_watched && live.values.contains_key(name) {
                    value = format!("{},{value}", live.values[name]);
                }
                live.set(EDIT, name, &value);
            }
            (Event::Rollback(revision), Some(live)) => {
                let mut revision = revision.get(&self.revisions).clone();
                revision.insert("replicas".into(), live.values["replicas"].clone());
                live.replace(ROLLBACK, &revision);
            }
            (Event::PersonPrunes, Some(live)) => {
                if self.is_watched {
                    self.world.put(&with_request_to_prune(&live.object()));
                    self.asks_to_prune = true;
                }
                self.live = None;
            }
            (Event::AdmissionAdds, _) | (_, None) => {}
        }
    }

    fn commit(&mut self, name: &str, is_set: bool) {
        let mut document = self.document().unwrap_or_else(|| fields(FIRST_COMMIT));
        if is_set || name == "image" {
            document.insert(name.into(), format!("git-{}", self.clock));
        } else {
            document.remove(name);
        }
        self.world.git.insert("web".into(), deployment(&document));
        self.commits.push(document);
    }

    fn observe(&mut self, is_listed: bool) {
        let sample = deployment(&self.commits[0]);
        let object = self.live.as_ref().map(Workload::object);
        let object = if self.asks_to_add { object.as_ref().map(with_request_to_add) } else { object };
        match object {
            _ if is_listed => self.world.run(&Work::Resync(list(&sample, object.as_slice()))),
            Some(object) => self.world.put(&object),
            None => self.world.delete(&sample),
        }
    }

    /// Checks what the operator has made of the document `before`.
    fn check(&mut self, before: Option<&Fields>) {
        let after = self.document();
        let may_change = self.has_person_acted || !self.removed.is_empty();
        assert!(may_change || before == after.as_ref(), "Git has changed without a named change or a request");

        let asks_to_prune = std::mem::take(&mut self.asks_to_prune);
        self.premises.documents_kept += self.world.not_pruned.drain(..).count();
        self.premises.applies_reported += self.world.not_written.drain(..).count();
        self.premises.removals_withheld += usize::from(self.world.conflicts().contains("was removed"));
        let (before, after) = match (before, &after) {
            (Some(before), Some(after)) => (before, after),
            (Some(_), None) => {
                self.premises.documents_removed += 1;
                return assert!(asks_to_prune, "the document is removed without a request");
            }
            (None, Some(added)) => {
                self.premises.documents_added += 1;
                self.wished.extend(added.values().flat_map(|value| value.split(',')).map(str::to_owned));
                return assert!(self.asks_to_add, "a document is added without a request");
            }
            (None, None) => return,
        };

        for name in before.keys().filter(|name| !after.contains_key(*name)) {
            assert!(self.removed.contains(name), "no person has removed {name}");
            self.premises.removals_written += 1;
        }
        for (name, value) in after.iter().filter(|(name, value)| before.get(*name) != Some(value)) {
            assert_ne!(name, "replicas", "no person has scaled the object");
            assert!(value.contains("person"), "{name} has changed, and no person has named it");
            self.premises.edits_written += 1;
            let was_stated = |part| self.stated.iter().any(|stated| stated.split(',').any(|own| own == part));
            let was_committed =
                |part| self.commits.iter().any(|commit| commit.get(name).is_some_and(|own| own == part));
            for part in value.split(',') {
                assert!(
                    self.wished.contains(part) || was_stated(part) || was_committed(part),
                    "no person has set {part}"
                );
            }
        }
    }
}

/// Plays random histories, with or without named changes and requests.
fn play_histories(has_people: bool) -> Premises {
    let premises = std::cell::RefCell::new(Premises::default());
    let settings = prop::sample::select(vec![Conflicts::KeepGit, Conflicts::KeepLive]);
    let config =
        ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(nsclass_needs::size(200, 3000)) };

    let result =
        TestRunner::new(config).run(&(settings, prop::collection::vec(event(), 1..24)), |(conflicts, events)| {
            let mut premises = premises.borrow_mut();
            let mut history = History::new(conflicts, &mut premises);
            for event in events.into_iter().filter(|event| has_people || !event.is_named()) {
                history.play(event);
            }
            Ok(())
        });
    result.unwrap();
    premises.into_inner()
}

#[test]
fn f37_f50_f83_without_a_named_change_or_a_request_git_does_not_change() {
    let premises = play_histories(false);

    let counts = [premises.documents_kept, premises.removals_withheld, premises.applies_reported];
    assert!(!counts.contains(&0), "{premises:?}");
}

#[test]
fn f37_f50_f83_git_gets_only_what_people_have_named_or_requested() {
    let premises = play_histories(true);

    let Premises { edits_written, removals_written, documents_added, documents_removed, .. } = premises;
    assert!(![edits_written, removals_written, documents_added, documents_removed].contains(&0), "{premises:?}");
}
