//! The status of a class, and whether it needs our finalizer.

mod health;

use jiff::Timestamp;

pub use crate::rollout::summary::NamespaceSummary;
use crate::{
    namespace::pace::Waits,
    rollout::{RolloutState, Wait, left_scope_note},
};
use nsclass_shared::{
    api::{Assessment, ClassStatus, NamespaceCounts, conditions, get_condition, set_condition},
    reason::{Reason, Remark},
    text::{first_few, with_remedy},
};

/// The current state of a class, without its namespaces.
#[derive(Clone, Debug)]
pub struct ClassNow<'a> {
    /// The name of the class.
    pub name: &'a str,
    /// `metadata.generation`.
    pub generation: i64,
    /// The condition `Accepted`, from [`nsclass_shared::class::check::validate`].
    pub accepted: Assessment,
    /// The class that has the annotation `nsclass.io/suspend: "true"`: this one, or one that it includes.
    pub suspended: Option<&'a str>,
    /// Namespaces that wait for their objects to be removed.
    pub removals: Option<Waits>,
    /// What its `namespaceSelector` does, if it has one.
    pub selection: Option<Selection>,
    /// Which namespaces get its latest revision, and why not all.
    pub rollout: (RolloutState, Wait),
    /// The included class whose `rollout` it has.
    pub rollout_from: Option<&'a str>,
    /// The name of our instance.
    pub instance: &'a str,
    /// Namespaces in our scope that another instance manages, with the name of that instance (scope.md S35).
    pub elsewhere: &'a [(String, String)],
    /// For the condition `RolledOut`: the cause of a halt, or a note about the canaries.
    pub remark: Option<&'a str>,
    /// Why a binding cannot be written.
    pub unwritten: Option<&'a str>,
    /// Whether the removals that wait can be those of an undo.
    pub follows_undo: bool,
}

/// The namespaces that a class selects.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Selection {
    /// How many have the class because of its selector.
    pub chosen: usize,
    /// Those that another class selects too, each with that class.
    pub shared: Vec<(String, String)>,
    /// Why a label could not be set.
    pub refused: Option<String>,
}

/// Updates the status of a class. `all` are the namespaces that request it. Those that have left the scope are named in
/// the messages, and count nowhere else.
pub(super) fn updated_status(
    before: Option<&ClassStatus>,
    class: &ClassNow<'_>,
    all: &[NamespaceSummary],
    now: Timestamp,
) -> ClassStatus {
    let namespaces: Vec<&NamespaceSummary> = all.iter().filter(|summary| !summary.has_left_scope()).collect();
    let left = all.len() - namespaces.len();
    let generation = Some(class.generation);
    let count = |n: usize| u32::try_from(n).unwrap_or(u32::MAX);

    let mut failing: Vec<&NamespaceSummary> =
        namespaces.iter().copied().filter(|summary| summary.ready == Some(false)).collect();
    failing.sort_by(|a, b| a.namespace.cmp(&b.namespace));
    let unlicensed: Vec<&NamespaceSummary> =
        failing.iter().copied().filter(|summary| summary.reason == Reason::LicenceRequired.as_str()).collect();
    let ready_count = namespaces.iter().filter(|summary| summary.ready == Some(true)).count();

    let mut status = before.cloned().unwrap_or_default();
    status.observed_generation = generation;
    status.conditions.retain(|condition| !conditions::RETIRED.contains(&condition.type_.as_str()));
    let (RolloutState { revision, progress }, _) = &class.rollout;
    status.revision = *revision;
    status.rollout.clone_from(progress);
    status.namespaces =
        NamespaceCounts { total: count(namespaces.len()), ready: count(ready_count), failing: count(failing.len()) };
    status.exceptions = namespaces.iter().map(|namespace| namespace.exceptions).sum();

    let usage =
        health::ClassNamespaces { namespaces: &namespaces, failing: &failing, unwritten: class.unwritten, left };
    let rolled_out = rolled_out(class, &usage);
    let health::Health { ready, reconciling, stalled } = health::of(class, &usage, &rolled_out);

    // The other conditions are added only when they are first needed. The type can contain the name of the
    // instance, so that instances do not overwrite each other's conditions.
    let conditions = [
        (conditions::ACCEPTED.to_owned(), class.accepted.clone(), true),
        (conditions::READY.to_owned(), ready, true),
        (conditions::RECONCILING.to_owned(), reconciling, true),
        (conditions::STALLED.to_owned(), stalled, true),
        (conditions::NAMESPACES_SELECTED.to_owned(), selected(class.selection.as_ref()), class.selection.is_some()),
        (conditions::ROLLED_OUT.to_owned(), rolled_out, progress.is_some()),
        (
            conditions::REMOVALS_WAITING.to_owned(),
            removals(class.name, class.removals, class.follows_undo),
            class.removals.is_some(),
        ),
        (
            format!("{}.{}", conditions::OTHER_INSTANCE, class.instance),
            other_instance(class.instance, class.elsewhere),
            !class.elsewhere.is_empty(),
        ),
        (conditions::LICENCE_REQUIRED.to_owned(), licence_required(&unlicensed), !unlicensed.is_empty()),
    ];
    for (kind, verdict, is_news) in conditions {
        if is_news || get_condition(&status.conditions, &kind).is_some() {
            set_condition(&mut status.conditions, &kind, &verdict, generation, now);
        }
    }
    status
}

fn selected(selection: Option<&Selection>) -> Assessment {
    let Some(Selection { chosen, shared, refused }) = selection else {
        let message = "the class has no namespaceSelector, or is not accepted".to_owned();
        return Assessment { status: Some(false), reason: Remark::NoSelector.to_string(), message };
    };
    if let Some(why) = refused {
        let message = with_remedy(
            &format!("a namespace could not be put into a class: {why}"),
            Remark::SelectionRefused.remedy(),
        );
        return Assessment { status: Some(false), reason: Remark::SelectionRefused.to_string(), message };
    }

    let count = format!("namespaces that have this class by its namespaceSelector: {chosen}");
    if shared.is_empty() {
        return Assessment { status: Some(true), reason: Remark::Selected.to_string(), message: count };
    }
    let named = first_few(shared.iter().map(|(namespace, class)| format!("{namespace} ({class})")), ", ");
    let message = format!("{count}; other classes select some of its namespaces too: {named}");
    Assessment { status: Some(true), reason: Remark::SelectorsOverlap.to_string(), message }
}

fn rolled_out(class: &ClassNow<'_>, usage: &health::ClassNamespaces<'_>) -> Assessment {
    let (RolloutState { progress, .. }, wait) = &class.rollout;
    let cause = class.remark;
    let scope_note = left_scope_note(usage.left);
    let remark = cause.map(|cause| format!("; {cause}")).unwrap_or_default();
    let is_suspended = class.suspended.is_some();
    let rollout_source = class.rollout_from.unwrap_or(class.name);
    let reached = match progress.as_ref().map_or(0, |progress| progress.step) {
        0 => "the canaries".to_owned(),
        step => format!("the namespaces of step {step}"),
    };

    let (status, reason, message) = match wait {
        Wait::Over => (
            true,
            Remark::RolledOut,
            format!("all namespaces get the latest revision of the class{scope_note}{remark}"),
        ),
        _ if is_suspended => (
            false,
            Remark::RollingOut,
            format!("the rollout has reached {reached}, and waits while the class is suspended"),
        ),
        Wait::Applying if usage.have_all_left() => (
            false,
            Remark::RollingOut,
            format!("the rollout takes no step until a namespace is in the scope{scope_note}"),
        ),
        Wait::Applying => (false, Remark::RollingOut, format!("{reached} are getting the latest revision{remark}")),
        Wait::Holding(until) => {
            let until = until.strftime("%Y-%m-%dT%H:%M:%SZ");
            (
                false,
                Remark::RollingOut,
                format!("the rollout has reached {reached}; the next step begins at {until}{remark}"),
            )
        }
        Wait::Paused => (
            false,
            Remark::RolloutPaused,
            format!(
                "the rollout is paused after {reached}{remark}; to go on, run nsclass rollout resume {rollout_source}"
            ),
        ),
        Wait::Halted(failing) => {
            let cause = cause.map_or_else(|| format!("namespaces fail: {}", first_few(failing, ", ")), str::to_owned);
            (false, Remark::RolloutHalted, format!("Rollout halted: {cause}"))
        }
    };
    Assessment { status: Some(status), reason: reason.to_string(), message }
}

fn removals(class: &str, waits: Option<Waits>, follows_undo: bool) -> Assessment {
    let Some(Waits { namespaces, until }) = waits else {
        let message = "no namespace waits for its objects to be removed".to_owned();
        return Assessment { status: Some(false), reason: Remark::NothingRemoved.to_string(), message };
    };
    let count = if namespaces == 1 { "1 namespace waits".to_owned() } else { format!("{namespaces} namespaces wait") };
    let advice = if follows_undo { "To speed it up" } else { "To stop this, undo the change; to speed it up" };
    let message = format!(
        "{count} for the objects of this class to be removed; the last one is due at {}. \
         {advice}, run nsclass allow-removals {class} --for 1h",
        until.strftime("%Y-%m-%dT%H:%MZ")
    );
    Assessment { status: Some(true), reason: Remark::RemovalsPaced.to_string(), message }
}

fn licence_required(unlicensed: &[&NamespaceSummary]) -> Assessment {
    if unlicensed.is_empty() {
        let message = "no namespace with this class waits for a licence".to_owned();
        return Assessment { status: Some(false), reason: Remark::NothingWaits.to_string(), message };
    }
    let named = first_few(unlicensed.iter().map(|summary| summary.namespace.clone()), ", ");
    let message = with_remedy(&format!("namespaces wait for a licence: {named}"), Reason::LicenceRequired.remedy());
    Assessment { status: Some(true), reason: Remark::LicenceRequired.to_string(), message }
}

fn other_instance(ours: &str, elsewhere: &[(String, String)]) -> Assessment {
    if elsewhere.is_empty() {
        let message = format!("no other instance manages a namespace in the scope of instance {ours}");
        return Assessment { status: Some(false), reason: Remark::NoOverlap.to_string(), message };
    }
    let mut named: Vec<String> =
        elsewhere.iter().map(|(namespace, instance)| format!("{namespace} (by {instance})")).collect();
    named.sort();
    let message = format!(
        "instance {ours} skips namespaces that another instance manages: {}; exclude them from the scope of one of \
         the instances",
        first_few(named, ", ")
    );
    Assessment { status: Some(true), reason: Remark::KeptByAnother.to_string(), message }
}

/// The facts that decide whether a class needs our finalizer.
#[derive(Clone, Copy, Debug)]
#[allow(clippy::struct_excessive_bools, reason = "independent facts, each with its own name")]
pub struct FinalizerFacts {
    /// It has a deletionTimestamp.
    pub deleting: bool,
    /// Its CRD is being deleted. Nobody chose to delete this class, so its objects are kept (class.md C03).
    pub withdrawn: bool,
    /// It has our finalizer.
    pub has_finalizer: bool,
    /// A managed namespace requests it.
    pub requested: bool,
    /// A namespace outside our scope requests it. Another instance can manage that namespace and need the finalizer.
    pub requested_elsewhere: bool,
    /// Some namespaces have objects of it, and their bindings do not record the deletion of the class yet.
    pub bound: bool,
}

/// What to do about a class's finalizer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FinalizerChange {
    /// Add it.
    Protect,
    /// Remove it.
    Release,
    /// Do nothing.
    Keep,
}

impl FinalizerFacts {
    /// A class has the finalizer while it is in use or about to be used (class.md C03).
    pub fn change(self) -> FinalizerChange {
        let wanted = !self.withdrawn && (self.bound || (self.requested && !self.deleting));
        match (self.has_finalizer, wanted) {
            // The API server does not allow adding a finalizer to an object that is being deleted.
            (false, true) if !self.deleting => FinalizerChange::Protect,
            (true, false) if self.deleting || !self.requested_elsewhere => FinalizerChange::Release,
            _ => FinalizerChange::Keep,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn summary(namespace: &str, ready: bool) -> NamespaceSummary {
        NamespaceSummary {
            namespace: namespace.into(),
            ready: Some(ready),
            reason: "NotOwned".into(),
            ..NamespaceSummary::default()
        }
    }

    fn accepted() -> ClassNow<'static> {
        let accepted = Assessment { status: Some(true), reason: "Valid".into(), message: String::new() };
        ClassNow {
            name: "std",
            generation: 2,
            accepted,
            suspended: None,
            remark: None,
            unwritten: None,
            follows_undo: false,
            removals: None,
            selection: None,
            rollout: (RolloutState::default(), Wait::Over),
            rollout_from: None,
            instance: "blue",
            elsewhere: &[],
        }
    }

    #[test]
    fn the_message_names_the_first_few_failing_namespaces_and_counts_the_rest() {
        let bindings: Vec<_> = ["e", "d", "c", "b", "a", "z"].iter().map(|n| summary(n, *n == "z")).collect();
        let status = updated_status(None, &accepted(), &bindings, Timestamp::UNIX_EPOCH);
        assert_eq!(status.namespaces, NamespaceCounts { total: 6, ready: 1, failing: 5 });
        let ready = get_condition(&status.conditions, "Ready").unwrap();
        insta::assert_snapshot!(ready.message, @"5 of 6 namespaces are not ready: a (NotOwned), b (NotOwned), c (NotOwned) and 2 more");
        let again = updated_status(Some(&status), &accepted(), &bindings, Timestamp::MAX);
        assert_eq!(again, status, "nothing new writes nothing");
    }

    #[test]
    fn c75_ready_is_about_the_last_revision_and_follows_kstatus() {
        let [old, new] = [1, 2].map(|number| Some(nsclass_shared::api::Revision::of_spec(&number.into())));
        let has = |revision, ready| NamespaceSummary { revision, ..summary("a", ready) };
        let class = |wait| ClassNow { rollout: (RolloutState { revision: new, progress: None }, wait), ..accepted() };
        let invalid = Assessment { status: Some(false), ..accepted().accepted };
        for (class, namespace, expected) in [
            (class(Wait::Over), has(new, true), ["True", "False", "False"]),
            (class(Wait::Over), has(old, true), ["Unknown", "True", "False"]),
            (class(Wait::Paused), has(old, true), ["Unknown", "True", "False"]),
            (class(Wait::Over), has(old, false), ["False", "True", "False"]),
            (class(Wait::Over), has(new, false), ["False", "False", "False"]),
            (
                class(Wait::Over),
                NamespaceSummary { reason: "Suspended".into(), ..has(old, false) },
                ["False", "False", "False"],
            ),
            (class(Wait::Halted(vec!["a".into()])), has(new, false), ["False", "False", "True"]),
            (ClassNow { accepted: invalid, ..class(Wait::Applying) }, has(old, true), ["False", "False", "True"]),
            (ClassNow { suspended: Some("std"), ..class(Wait::Applying) }, has(old, true), ["False", "False", "False"]),
        ] {
            let status = updated_status(None, &class, &[has(new, true), namespace.clone()], Timestamp::UNIX_EPOCH);
            let said = ["Ready", "Reconciling", "Stalled"]
                .map(|kind| &get_condition(&status.conditions, kind).unwrap().status);
            assert_eq!(said, expected, "{class:?} with {namespace:?}");
        }
    }

    #[test]
    fn c47_the_condition_counts_waiting_namespaces_and_says_how_to_stop_or_speed_up() {
        let removals = Some(Waits { namespaces: 12, until: Timestamp::from_second(1_800_000_000).unwrap() });
        let status = updated_status(None, &ClassNow { removals, ..accepted() }, &[], Timestamp::UNIX_EPOCH);
        let said = get_condition(&status.conditions, "RemovalsWaiting").unwrap();
        insta::assert_snapshot!(said.message, @"12 namespaces wait for the objects of this class to be removed; the last one is due at 2027-01-15T08:00Z. To stop this, undo the change; to speed it up, run nsclass allow-removals std --for 1h");
        let over = updated_status(Some(&status), &accepted(), &[], Timestamp::MAX);
        assert_eq!(get_condition(&over.conditions, "RemovalsWaiting").unwrap().status, "False");
        let never = updated_status(None, &accepted(), &[], Timestamp::UNIX_EPOCH);
        assert!(get_condition(&never.conditions, "RemovalsWaiting").is_none());
    }

    #[test]
    fn s35_namespaces_of_another_instance_are_reported_in_a_condition_of_our_own() {
        let elsewhere: Vec<_> = ["d", "c", "b", "a"].map(|name| (name.to_owned(), "green".to_owned())).into();
        let overlaps = ClassNow { elsewhere: &elsewhere, ..accepted() };
        let status = updated_status(None, &overlaps, &[], Timestamp::UNIX_EPOCH);
        let said = get_condition(&status.conditions, "OtherInstance.blue").unwrap();
        insta::assert_snapshot!(said.message, @"instance blue skips namespaces that another instance manages: a (by green), b (by green), c (by green) and 1 more; exclude them from the scope of one of the instances");
        let theirs = ClassNow { instance: "green", ..accepted() };
        assert_eq!(updated_status(Some(&status), &theirs, &[], Timestamp::MAX), status, "the other leaves it as it is");
        let over = updated_status(Some(&status), &accepted(), &[], Timestamp::MAX);
        assert_eq!(get_condition(&over.conditions, "OtherInstance.blue").unwrap().status, "False");
        let never = updated_status(None, &accepted(), &[], Timestamp::UNIX_EPOCH);
        assert!(get_condition(&never.conditions, "OtherInstance.blue").is_none());
    }

    #[test]
    fn s60_a_class_names_the_namespaces_that_wait_for_a_licence() {
        let waits = |name: &str| NamespaceSummary { reason: "LicenceRequired".into(), ..summary(name, false) };
        let waiting = [waits("b"), waits("a"), summary("c", false)];
        let status = updated_status(None, &accepted(), &waiting, Timestamp::UNIX_EPOCH);
        let said = get_condition(&status.conditions, "LicenceRequired").unwrap();
        insta::assert_snapshot!(said.message, @"namespaces wait for a licence: a, b. Remedy: create a Secret with a valid licence and the label nsclass.io/licence in the operator's namespace; nsclass licence show checks it.");
        let over = updated_status(Some(&status), &accepted(), &[], Timestamp::MAX);
        assert_eq!(get_condition(&over.conditions, "LicenceRequired").unwrap().status, "False");
        let never = updated_status(None, &accepted(), &[], Timestamp::UNIX_EPOCH);
        assert!(get_condition(&never.conditions, "LicenceRequired").is_none());
    }

    #[test]
    fn c03_a_bound_class_is_protected_and_an_unused_one_is_not() {
        let facts = |deleting, has_finalizer, requested, bound| {
            let requested_elsewhere = false;
            FinalizerFacts { deleting, withdrawn: false, has_finalizer, requested, requested_elsewhere, bound }.change()
        };
        assert_eq!(facts(false, false, true, false), FinalizerChange::Protect);
        assert_eq!(facts(false, false, false, true), FinalizerChange::Protect);
        assert_eq!(facts(false, true, false, false), FinalizerChange::Release);
        assert_eq!(facts(true, true, true, true), FinalizerChange::Keep);
        assert_eq!(facts(true, true, true, false), FinalizerChange::Release);
        assert_eq!(facts(true, false, true, true), FinalizerChange::Keep);
        let withdrawn = FinalizerFacts {
            deleting: true,
            withdrawn: true,
            has_finalizer: true,
            requested: true,
            requested_elsewhere: true,
            bound: true,
        };
        assert_eq!(withdrawn.change(), FinalizerChange::Release, "the definition must be able to go");
    }

    #[test]
    fn s35_two_instances_do_not_fight_over_the_finalizer_of_a_class_that_one_of_them_needs() {
        let elsewhere = |deleting, has_finalizer| FinalizerFacts {
            deleting,
            withdrawn: false,
            has_finalizer,
            requested: false,
            requested_elsewhere: true,
            bound: false,
        };
        assert_eq!(elsewhere(false, true).change(), FinalizerChange::Keep, "the other one put it there");
        assert_eq!(elsewhere(false, false).change(), FinalizerChange::Keep, "the other one puts it there");
        assert_eq!(elsewhere(true, true).change(), FinalizerChange::Release);
    }
}
