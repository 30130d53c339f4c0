//! Builds the bindings that a pass writes: ahead of its changes, and at the end.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use nsclass_shared::{
    api::{
        Assessment, BindingSpec, BindingStatus, Drift, FieldEntry, NamespaceClassBinding, OnDelete, Revision,
        conditions::{ACCESS_REMAINS, IN_SCOPE, MISTYPED_KEYS, READY},
        get_condition,
    },
    identity::ObjectIdentity,
    reason::{Hint, Reason, Remark},
    scope::Verdict,
    text::{few, first_few, with_remedy},
};

use super::{failures, report, set, waiting};
use crate::{
    catalog::Successor,
    namespace::{
        access::{condition, condition::Remaining},
        input::{
            intent::{Convergence, Departure, Intent, departure},
            observed::{LabelledBy, NamespaceState, Observed},
            situation::Situation,
        },
        record::Records,
        status::progress::Progress,
    },
    object::{Failure, UNWATCHED},
};

/// The most slips (keys that look mistyped) that a binding names.
const MAX_SLIPS: usize = 5;

/// The binding with the old and the new objects, which is written before anything is applied.
pub(crate) fn applying(
    observed: &Observed,
    stored: Option<&NamespaceClassBinding>,
    goal: &Convergence,
    intent: &Intent,
    records: &Records,
) -> NamespaceClassBinding {
    let mut binding = stored.cloned().unwrap_or_else(|| new_binding(observed));
    binding.spec.class_name.clone_from(&goal.class);

    let status = binding.status.get_or_insert_default();
    status.observed_namespace_uid.clone_from(&goal.namespace.uid);
    status.requested_class.clone_from(&goal.class);
    status.on_delete = goal.facts.on_delete;
    if observed.bound_class() != Some(&goal.class) {
        // It is a revision of the other class.
        status.revision = None;
    }
    status.switching = goal.namespace.protected && observed.is_switching();
    records.write(intent, status);
    note_selection(status, intent);

    // A new binding has no conditions yet, which means Unknown and saves the API server a third of the work. If another
    // client keeps deleting an object, the condition that says so stays.
    if stored.is_some() && observed.contested.is_empty() {
        let message = format!("the objects of NamespaceClass {} are being applied", goal.class);
        set(status, READY, None, Reason::Applying.as_str(), message, observed.now);
        note_scope(observed, status);
    }
    binding
}

/// The stored binding with other records, and nothing else changed.
pub(crate) fn with_records(
    stored: &NamespaceClassBinding,
    intent: &Intent,
    records: &Records,
) -> NamespaceClassBinding {
    let mut binding = stored.clone();
    records.write(intent, binding.status.get_or_insert_default());
    binding
}

/// The binding of a namespace that has left its class, with nothing but the exceptions whose grants are yet to go.
pub(crate) fn without_class(
    situation: &Situation,
    stored: &NamespaceClassBinding,
    intent: &Intent,
    records: &Records,
) -> NamespaceClassBinding {
    let observed = &situation.observed;
    let mut binding = with_records(stored, intent, records);
    binding.spec.class_name.clear();

    let BindingStatus { observed_namespace_uid, mut exceptions, mut conditions, .. } =
        binding.status.take().unwrap_or_default();
    exceptions.retain(|exception| exception.dropped);
    conditions.retain(|condition| [READY, IN_SCOPE].contains(&condition.type_.as_str()));
    let message = format!(
        "the namespace has no class; these grants are deleted when their exceptions end: {}",
        first_few(&exceptions, ", ")
    );

    let mut status = BindingStatus { observed_namespace_uid, exceptions, conditions, ..BindingStatus::default() };
    match situation.exceptions.unreadable.first() {
        Some(typo) => set(&mut status, READY, Some(false), Reason::RenderFailed.as_str(), typo.clone(), observed.now),
        None => set(&mut status, READY, Some(true), Reason::BindingRecorded.as_str(), message, observed.now),
    }
    note_scope(observed, &mut status);
    binding.status = Some(status);
    binding
}

/// The result of a pass.
#[derive(Clone, Copy)]
pub(crate) struct End<'a> {
    pub(crate) progress: &'a Progress,
    pub(crate) records: &'a Records,
    pub(crate) remaining_access: &'a [Remaining],
    pub(crate) situation: &'a Situation,
    /// Whether the namespace still has the label `nsclass.io/protected` for the guardrails of another class.
    pub(crate) is_switching: bool,
}

/// The binding at the end of a pass, or nothing if there is none and none is needed.
pub(crate) fn settled(observed: &Observed, end: End<'_>) -> Option<NamespaceClassBinding> {
    let Progress { intent, binding: stored, turn, .. } = end.progress;
    let mut binding = match (intent, stored.as_deref()) {
        (Intent::OutOfScope(_), Some(stored)) => return Some(out_of_scope(observed, stored)),
        (Intent::TakeOverBinding(_), Some(stored)) => return Some(adopted(observed, stored)),
        (_, Some(stored)) => stored.clone(),
        (Intent::Hold(..) | Intent::Converge(_), None) => new_binding(observed),
        (_, None) => return None,
    };

    let status = binding.status.get_or_insert_default();
    if let Intent::Converge(goal) = intent {
        binding.spec.class_name.clone_from(&goal.class);
        status.switching = end.is_switching;
    }
    status.requested_class = observed.requested.as_ref().map(|(name, _)| name.clone()).unwrap_or_default();
    if !matches!(intent, Intent::Damaged(_)) {
        end.records.write(intent, status);
        status.overrides = super::overrides::record(status, end.situation, intent);
    }

    note_intent(status, observed, end.progress);
    note_selection(status, intent);
    note_ready(status, &binding.spec.class_name, observed, end);
    note_scope(observed, status);
    note_access(status, observed, end);
    note_slips(status, observed, &end.situation.keys.slips);
    waiting::note(&mut binding, end.records, *turn, observed.now);
    Some(binding)
}

/// The binding of a namespace that left the scope. It has no instance, so that another instance can take it over. A
/// pending removal starts again from the beginning after that.
fn out_of_scope(observed: &Observed, stored: &NamespaceClassBinding) -> NamespaceClassBinding {
    let mut binding = stored.clone();
    binding.spec.instance.clear();
    let status = binding.status.get_or_insert_default();
    status.objects_go = None;
    status.left_instance = Some(observed.instance.clone());

    let kept = "existing objects are kept, but neither repaired nor deleted";
    let cause = format!("outside the scope of instance {}: {kept}", observed.instance);
    let message = with_remedy(&cause, Reason::OutOfScope.remedy());
    set(status, IN_SCOPE, Some(false), Remark::OutOfScope.as_str(), message.clone(), observed.now);
    // The objects are no longer checked.
    set(status, READY, None, Reason::OutOfScope.as_str(), message, observed.now);

    waiting::clear(status);
    status.conditions.retain(|condition| ![ACCESS_REMAINS, MISTYPED_KEYS].contains(&condition.type_.as_str()));
    binding
}

/// Takes over a binding without an instance. Its resourceVersion ensures that only one instance succeeds.
fn adopted(observed: &Observed, stored: &NamespaceClassBinding) -> NamespaceClassBinding {
    let mut binding = stored.clone();
    binding.spec.instance.clone_from(&observed.instance);
    note_scope(observed, binding.status.get_or_insert_default());
    binding
}

/// `AccessRemains` stays as it is while the pass may not write, because that ends no access.
fn note_access(status: &mut BindingStatus, observed: &Observed, End { progress, remaining_access, .. }: End<'_>) {
    let intent = &progress.intent;
    if let Some(first) = remaining_access.first() {
        set(status, ACCESS_REMAINS, Some(true), first.reason, condition::message(remaining_access), observed.now);
    } else if observed.allows_writes(intent) || matches!(intent, Intent::Terminate(_) | Intent::Renew(_)) {
        status.conditions.retain(|condition| condition.type_ != ACCESS_REMAINS);
    }
}

/// The controller removes its annotation together with the label, so afterwards only the binding knows who had set that.
fn note_selection(status: &mut BindingStatus, intent: &Intent) {
    if let Some(author) = intent.namespace().and_then(|namespace| namespace.labelled_by) {
        status.selected = author == LabelledBy::Selector;
    }
}

fn note_slips(status: &mut BindingStatus, observed: &Observed, slips: &[String]) {
    if slips.is_empty() {
        status.conditions.retain(|condition| condition.type_ != MISTYPED_KEYS);
    } else {
        set(status, MISTYPED_KEYS, Some(true), Hint::KeyNotRead.as_str(), few(slips, MAX_SLIPS, "\n"), observed.now);
    }
}

fn note_scope(observed: &Observed, status: &mut BindingStatus) {
    if observed.scope == Verdict::InScope {
        status.left_instance = None;
        let message = format!("the namespace is in the scope of instance {}", observed.instance);
        set(status, IN_SCOPE, Some(true), Remark::InScope.as_str(), message, observed.now);
    }
}

fn note_ready(status: &mut BindingStatus, class: &str, observed: &Observed, end: End<'_>) {
    let End { progress: Progress { report, intent, .. }, records, .. } = end;
    let mut failures: Vec<Failure> = report
        .failures
        .iter()
        .cloned()
        .chain(failures_from_watches(observed, intent, records, &report.failures))
        .collect();

    // No failure hides that the namespace is about to lose its objects.
    let verdict =
        why_not_ready(end.progress, class).filter(|(reason, _)| failures.is_empty() || *reason == Reason::OptingOut);
    let mut ready = if let Some((reason, cause)) = verdict {
        failures.insert(0, Failure { object: None, reason, message: cause });
        let message = with_remedy(&report::causes(&failures), reason.remedy());
        Assessment { status: Some(false), reason: reason.to_string(), message }
    } else {
        let of_class = records.objects.iter().filter(|object| object.lifecycle.removal.class().is_none());
        report::ready(&failures, &records.kept(&observed.name), of_class.count(), class)
    };
    if ready.status == Some(true) && !status.exceptions.is_empty() {
        ready.message = format!("{}; exceptions: {}", ready.message, first_few(&status.exceptions, ", "));
    }

    status.failing_since = failing_since(status, observed.status().and_then(|before| before.revision), &ready);
    // A pass that applies nothing, as during a suspension, leaves the record of a failing namespace as it is.
    if status.failing_since.is_none() {
        status.failures = None;
    } else if let Intent::Converge(goal) = intent {
        status.failures = failures::record(end.situation, goal, end.progress, &failures);
    }

    // Until all watches have listed their kinds, it is unknown whether what they had found is over.
    let may_still_fail = ready.status == Some(true) && observed.coverage.partial && is_doubtful(status);
    if !may_still_fail {
        status
            .conditions
            .retain(|condition| !nsclass_shared::api::conditions::RETIRED.contains(&condition.type_.as_str()));
        set(status, READY, ready.status, &ready.reason, ready.message, observed.now);
    }
}

/// The revision to blame. It equals the current one only if the failure began after the namespace got that
/// (class.md C72).
fn failing_since(status: &BindingStatus, previous: Option<Revision>, ready: &Assessment) -> Option<Revision> {
    let is_on_hold = Reason::ON_HOLD.iter().any(|reason| ready.reason == reason.as_str());
    match (ready.status, status.failing_since) {
        (Some(true), _) => None,
        (Some(false), None) if !is_on_hold => status.revision,
        // If an undo has just brought the blamed revision back, blame the revision before the undo instead. Without an
        // undo, `previous` is the current revision, and nothing changes.
        (_, Some(since)) if Some(since) == status.revision => previous.or(Some(since)),
        (_, since) => since,
    }
}

/// Whether the final binding only says that the objects of the stored one are applied. If such a write is lost, the
/// next pass finds the same objects, and at most applies them once more.
pub(crate) fn only_confirms(stored: &NamespaceClassBinding, settled: &NamespaceClassBinding) -> bool {
    let (Some(before), Some(after)) = (&stored.status, &settled.status) else { return false };
    let confirmed_fields = before.fields.iter().map(|field| FieldEntry { pending: false, ..field.clone() });
    stored.spec == settled.spec
        && before.requested_class == after.requested_class
        && before.on_delete == after.on_delete
        && before.selected == after.selected
        && before.objects_go == after.objects_go
        && before.observed_namespace_uid == after.observed_namespace_uid
        && before.values == after.values
        && before.exceptions == after.exceptions
        && before.switching == after.switching
        && confirmed_fields.eq(after.fields.iter().cloned())
        && before.inventory.iter().map(|entry| &entry.class).eq(after.inventory.iter().map(|entry| &entry.class))
        && get_condition(&after.conditions, READY).is_some_and(|ready| ready.status == "True")
}

/// Whether the final binding only has the stored refusal again, with other numbers in it. These can be the ID of each
/// request, a time or a port.
pub(crate) fn only_repeats(stored: &NamespaceClassBinding, settled: &NamespaceClassBinding) -> bool {
    let without_numbers = |binding: &NamespaceClassBinding| {
        let mut binding = binding.clone();
        let conditions = binding.status.as_mut()?.conditions.iter_mut();
        for condition in conditions.filter(|condition| [READY, ACCESS_REMAINS].contains(&condition.type_.as_str())) {
            let words =
                condition.message.split(' ').filter(|word| !word.contains(|letter: char| letter.is_ascii_digit()));
            condition.message = words.collect();
        }
        Some(binding)
    };

    let ready = stored.status.as_ref().and_then(|status| get_condition(&status.conditions, READY));
    let refusals = [Reason::AdmissionDenied, Reason::ApplyFailed, Reason::DeleteFailed];
    let is_refused = ready.is_some_and(|ready| refusals.iter().any(|reason| ready.reason == reason.as_str()));
    is_refused && without_numbers(stored) == without_numbers(settled)
}

/// Failures that the watches found: objects that are changed repeatedly, and objects whose kind cannot be watched.
fn failures_from_watches<'a>(
    observed: &'a Observed,
    intent: &'a Intent,
    records: &'a Records,
    failures: &'a [Failure],
) -> impl Iterator<Item = Failure> + 'a {
    let is_reported = |failure: &Failure| {
        failures.iter().any(|other| other.object == failure.object || other.phrase() == failure.phrase())
    };
    let is_still_repaired = move |object: &ObjectIdentity| {
        let mut desired = intent.rendering().into_iter().flat_map(|rendering| &rendering.desired);
        let is_left_alone = desired.any(|item| item.identity == *object && item.settings.drift != Drift::Repair);
        records.object(object).is_some() && observed.suspended.is_none() && !is_left_alone
    };

    let contested = observed.contested.iter().filter(move |(object, _)| is_still_repaired(object));
    let contested = contested.map(|(object, what)| {
        Failure::of(object, Reason::Drifted, format!("{what} repeatedly; it is repaired each time"))
    });

    let unreachable = records
        .objects
        .iter()
        .map(|object| &object.identity)
        .filter(|object| observed.coverage.unreachable.contains(&object.group_kind()));
    let unreachable = unreachable.map(|object| Failure::of(object, Reason::KindUnreachable, UNWATCHED.into()));

    contested.chain(unreachable).filter(move |failure| !is_reported(failure))
}

/// Whether the binding reports a failure whose end only a watch can detect.
pub fn is_doubtful(status: &BindingStatus) -> bool {
    let ready_reason = get_condition(&status.conditions, READY).map(|ready| ready.reason.as_str());
    [Reason::Drifted, Reason::KindUnreachable, Reason::Unrecorded]
        .iter()
        .any(|reason| ready_reason == Some(reason.as_str()))
}

fn note_intent(status: &mut BindingStatus, observed: &Observed, progress: &Progress) {
    match &progress.intent {
        Intent::Converge(goal) => {
            status.observed_namespace_uid.clone_from(&goal.namespace.uid);
            status.on_delete = goal.facts.on_delete;
            status.observed_class_generation = Some(goal.facts.generation);
            status.revision = goal.facts.revision;
            status.objects_go = None;
        }
        Intent::Hold(namespace, ..) => {
            status.observed_namespace_uid.clone_from(&namespace.uid);
            // The objects of a deleted class stay for now, but the class waits until its deletion is recorded.
            let may_depart = observed.suspended.is_none() && !status.is_empty();
            let departure = if may_depart { departure(observed, observed.status()) } else { None };
            status.on_delete = departure.as_ref().map_or(status.on_delete, |departure| departure.on_delete);
            status.objects_go = departure.map(|departure| departure.gone);
        }
        // Until all objects of the previous namespace are deleted, the inventory keeps its UID.
        Intent::Renew(namespace) if progress.report.failures.is_empty() => {
            status.observed_namespace_uid.clone_from(&namespace.uid);
        }
        Intent::LeaveLater(_, departure) => {
            status.objects_go = Some(departure.gone.clone());
            status.on_delete = departure.on_delete;
        }
        Intent::Rebuild(..) => {
            if let NamespaceState::Present(facts) = &observed.namespace
                && status.observed_namespace_uid.is_empty()
            {
                status.observed_namespace_uid.clone_from(&facts.uid);
            }
        }
        _ => {}
    }
}

/// Why the binding is not ready although nothing failed.
fn why_not_ready(Progress { intent, turn, successor, .. }: &Progress, class: &str) -> Option<(Reason, String)> {
    match intent {
        Intent::Renew(_) => {
            Some((Reason::NamespaceTerminating, "the namespace was recreated; applying its class again".into()))
        }
        Intent::Rebuild(_, why) => Some((Reason::InventoryCorrupted, why.clone())),
        Intent::Terminate(_) => Some((Reason::NamespaceTerminating, "the namespace is being deleted".into())),
        Intent::LeaveLater(_, Departure { gone, on_delete, is_deselected }) => {
            let why = if gone.class_deleted {
                format!("NamespaceClass {class} was deleted at {}", gone.since.0)
            } else {
                format!("the namespace lost its label nsclass.io/name at {}", gone.since.0)
            };
            let at = turn.unwrap_or(gone.at.0);
            let objects = format!("the objects of NamespaceClass {class}");
            let what = match (successor, on_delete) {
                (Some(Successor { class, is_usable: true }), _) => {
                    format!("the namespace gets NamespaceClass {class}, which selects it, at {at:.0}")
                }
                (Some(Successor { class, .. }), _) => {
                    format!(
                        "{objects} stay while NamespaceClass {class}, which selects the namespace, is suspended or not accepted"
                    )
                }
                (None, OnDelete::Delete) => format!("{objects} will be deleted at {at:.0}"),
                (None, OnDelete::Orphan) if *is_deselected => format!(
                    "no selector matches it, so the grants and copies of NamespaceClass {class} will be deleted at {at:.0}, \
                     and its other objects kept; to keep all, set that label to an empty value"
                ),
                (None, OnDelete::Orphan) => format!("{objects} will be kept and no longer managed at {at:.0}"),
            };
            Some((Reason::OptingOut, format!("{why}; {what}")))
        }
        _ => None,
    }
}

fn new_binding(observed: &Observed) -> NamespaceClassBinding {
    NamespaceClassBinding {
        metadata: ObjectMeta { name: Some(observed.name.clone()), ..ObjectMeta::default() },
        spec: BindingSpec {
            namespace_name: observed.name.clone(),
            class_name: String::new(),
            instance: observed.instance.clone(),
            ..BindingSpec::default()
        },
        status: None,
    }
}
