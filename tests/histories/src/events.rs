//! What people do, and what happens to the operator meanwhile.

use proptest::{
    prelude::*,
    sample::{select, subsequence},
};

use crate::{
    claims,
    model::{
        CLASS, CLASSES, GRANTS, ITEMS, Item, Mistake, NAMESPACES, OUTSIDE, ROLE, Rollout, SIZE, Spec, THINGS, USERS,
    },
};

/// A list of namespaces is a script that changes them at once.
#[derive(Clone, Debug)]
pub enum Event {
    Write(&'static str, Spec),
    Orphan(&'static str),
    /// The class gets a `maxFailing` that nothing exceeds.
    GoOn(&'static str),
    Delete(&'static str),
    /// The second class is written as the first one is, and then the first one is deleted.
    Rename(&'static str, &'static str),
    Suspend(&'static str, bool),
    Label(Vec<&'static str>, &'static str, Option<&'static str>),
    /// The namespaces lose their class label, and get the label that selectors match.
    Select(Vec<&'static str>),
    /// People create an object or a label of their own, where a class may want one.
    Occupy(Vec<&'static str>, Item),
    /// These things become the exceptions of the namespaces.
    Except(Vec<&'static str>, Vec<Item>),
    /// Sets the exceptions that have an end.
    ExceptUntil(Vec<&'static str>, Vec<Item>),
    /// That time comes.
    ExceptionsEnd(Vec<&'static str>),
    /// People change their exceptions, and give a grant another role.
    Customise(Vec<&'static str>),
    /// People delete what the operator does not manage.
    Tidy(Vec<&'static str>),
    /// Namespaces that do not exist are created, with a class.
    Create(Vec<&'static str>, &'static str),
    Remove(Vec<&'static str>),
    /// The namespace is deleted and created again: from a backup or empty, with its binding or without.
    Recreate {
        namespace: &'static str,
        from_backup: bool,
        with_binding: bool,
    },
    /// The `NamespaceClassRevision`s of a class are deleted.
    LoseRevisions(&'static str),
    LoseStatus(&'static str),
    /// Everything is restored into an empty cluster, without bindings and without the status of classes.
    Restore,
    /// The watches miss an event. Namespaces are reconciled once, so many minutes later, before they catch up.
    Unseen(Box<Event>, i64),
    /// The data of etcd is copied.
    Backup,
    /// That copy is put back. Namespaces are reconciled once, so many minutes later, before the leader notices.
    Rewind(i64),
    NewLeader,
    /// So many minutes pass.
    Later(i64),
}

/// How the operator meets an event.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Timing {
    /// Whether classes are reconciled before namespaces.
    pub classes_first: bool,
    /// The first reconcile of each namespace is interrupted after so many requests.
    pub cut: Option<usize>,
    /// Whether another replica leads after that.
    pub killed: bool,
}

#[derive(Clone, Debug)]
pub struct History {
    /// The specs of [`CLASSES`] at the beginning, when all namespaces have the class `one`.
    pub first: [Spec; 3],
    pub(crate) events: Vec<(Event, Timing, Vec<claims::Event>)>,
}

pub fn spec() -> impl Strategy<Value = Spec> {
    let flags = [0.7, 0.3, 0.15, 0.3].map(prop::bool::weighted);
    let rollout = prop_oneof![5 => Just(Rollout::AtOnce), 4 => Just(Rollout::Halts), 1 => Just(Rollout::GoesOn)];
    let mistakes = [Mistake::Kind, Mistake::Field]
        .into_iter()
        .flat_map(|it| [(Item::Policy, it), (Item::Map, it), (Item::Crew, it)]);
    let mistake = prop::option::weighted(
        0.3,
        select(mistakes.chain([(Item::Policy, Mistake::Name), (Item::Crew, Mistake::Role)]).collect::<Vec<_>>()),
    );
    (subsequence(ITEMS.to_vec(), 1..=ITEMS.len()), 0..3_u8, flags, rollout, mistake).prop_map(
        |(items, value, [includes, adopts, orphans, selects], rollout, mistake)| Spec {
            items,
            value,
            includes,
            adopts,
            orphans,
            selects,
            rollout,
            mistake,
        },
    )
}

fn event() -> impl Strategy<Value = Event> {
    let (class, minutes) = (|| select(CLASSES.to_vec()), || select(vec![0, 1, 15]));
    prop_oneof![
        40 => of_people(),
        4 => (of_people(), minutes()).prop_map(|(event, minutes)| Event::Unseen(event.into(), minutes)),
        1 => class().prop_map(Event::LoseRevisions),
        1 => class().prop_map(Event::LoseStatus),
        1 => Just(Event::Restore),
        1 => Just(Event::Backup),
        2 => minutes().prop_map(Event::Rewind),
        1 => Just(Event::NewLeader),
        4 => select(vec![1, 4, 15, 15]).prop_map(Event::Later),
    ]
}

fn of_people() -> impl Strategy<Value = Event> {
    let class = || select(CLASSES.to_vec());
    let namespaces = |most| subsequence(NAMESPACES.to_vec(), 1..=most);
    let all = NAMESPACES.len();
    let label = |key: &'static str, values: &'static [Option<&'static str>]| {
        (namespaces(all), select(values)).prop_map(move |(namespaces, value)| Event::Label(namespaces, key, value))
    };
    let occupied = select(vec![Item::Quota, Item::Policy, Item::Map, Item::Grant, Item::Level]);
    let objects: Vec<Item> =
        THINGS.into_iter().filter(|thing| ![Item::Level, Item::PullSecret, Item::Project].contains(thing)).collect();
    let exceptions = prop_oneof![Just(Vec::new()), subsequence(objects.clone(), 1..=3), subsequence(objects, 6..=11)];
    let exceptions = exceptions.prop_map(without_slips);
    prop_oneof![
        5 => (namespaces(all), exceptions).prop_map(|(namespaces, things)| match namespaces.len() {
            // The exceptions of the larger groups have an end.
            ..=3 => Event::Except(namespaces, things),
            _ if things.is_empty() => Event::ExceptionsEnd(namespaces),
            _ => Event::ExceptUntil(namespaces, things),
        }),
        2 => namespaces(all).prop_map(Event::Customise),
        4 => namespaces(all).prop_map(|namespaces| Event::ExceptUntil(namespaces, GRANTS.to_vec())),
        3 => namespaces(all).prop_map(Event::ExceptionsEnd),
        8 => (select(vec!["base", "one", "one", "two"]), spec()).prop_map(|(class, spec)| Event::Write(class, spec)),
        2 => class().prop_map(Event::Orphan),
        1 => class().prop_map(Event::GoOn),
        2 => class().prop_map(Event::Delete),
        2 => select(vec![Event::Rename("one", "two"), Event::Rename("two", "one")]),
        2 => namespaces(all).prop_map(Event::Select),
        2 => (class(), any::<bool>()).prop_map(|(class, on)| Event::Suspend(class, on)),
        5 => label(CLASS, &[None, Some("one"), Some("two")]),
        2 => label(SIZE, &[None, Some("big")]),
        2 => label(ROLE, &[None, Some("view"), Some("edit")]),
        3 => label(USERS, &[None, Some("A"), Some("B, A"), Some(r#"["B"]"#), Some("A,/no/name")]),
        1 => label(OUTSIDE, &[None, Some("yes")]),
        3 => (namespaces(all), occupied).prop_map(|(namespaces, thing)| Event::Occupy(namespaces, thing)),
        1 => namespaces(all).prop_map(Event::Tidy),
        2 => (namespaces(all), select(vec!["one", "one", "two"])).prop_map(|(all, class)| Event::Create(all, class)),
        2 => namespaces(2).prop_map(Event::Remove),
        3 => (select(NAMESPACES.to_vec()), any::<[bool; 2]>()).prop_map(|(namespace, [from_backup, with_binding])| {
            Event::Recreate { namespace, from_backup, with_binding }
        }),
    ]
}

pub fn timing() -> impl Strategy<Value = Timing> {
    (any::<[bool; 2]>(), prop::option::weighted(0.3, 0..14_usize)).prop_map(|([classes_first, killed], cut)| Timing {
        classes_first,
        cut,
        killed: killed && cut.is_some(),
    })
}

pub fn history() -> impl Strategy<Value = History> {
    let events = prop::collection::vec((event(), timing(), claims::events()), 0..16);
    ([spec(), spec(), spec()], events).prop_map(|(first, events)| History { first, events })
}

/// An entry that replaces one with a similar name counts as a typo of it (class.md C77), and the model does not know
/// typos. So of two similar names, the second is an exception only beside the first.
fn without_slips(mut things: Vec<Item>) -> Vec<Item> {
    for (first, second) in [(Item::Policy, Item::Cilium), (Item::UserA, Item::UserB)] {
        if things.contains(&second) && !things.contains(&first) {
            things.push(first);
        }
    }
    things
}
