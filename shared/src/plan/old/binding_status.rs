//! Builds the bindings that a pass writes before the applies and at the end.

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use super::{Convergence, Departure, Failure, Intent, NamespaceState, Observed, host, protected, report, tasks::Tasks};
use crate::{
    api::{
        Assessment, BindingSpec, BindingStatus, FieldEntry, InventoryEntry, NamespaceClassBinding, OnDelete,
        get_condition, set_condition,
    },
    identity::ObjectIdentity,
    reason::{Reason, Remark},
    scope::Verdict,
    text::first_few,
};

/// Conditions of a binding have no `observedGeneration`. A binding has no status subresource, so each write of its
/// status raises its generation, and the value would always be one behind. `status.observedClassGeneration` is the
/// generation of the applied class.
const NO_GENERATION: Option<i64> = None;

const WAITING: &str = "RemovalsWaiting";
/// Comes before the time in the message of that condition.
const UNTIL: &str = "; the removal waits until ";

/// The binding with the union of old and new objects, which is written before anything is applied.
pub(super) fn reserved(
    observed: &Observed,
    stored: Option<&NamespaceClassBinding>,
    goal: &Convergence,
    union: &Tasks,
) -> NamespaceClassBinding {
    let mut binding = stored.cloned().unwrap_or_else(|| fresh(observed));
    binding.spec.class_name.clone_from(&goal.class);
    let status = binding.status.get_or_insert_default();
    status.observed_namespace_uid.clone_from(&goal.namespace.uid);
    status.requested_class.clone_from(&goal.class);
    status.on_delete = goal.facts.on_delete;
    status.values.clone_from(&goal.rendering.values);
    if observed.bound_class() != Some(&goal.class) {
        // It is a revision of the other class.
        status.revision = None;
    }
    status.switching = goal.namespace.protected && protected::is_switching(observed);
    set_records(status, union);
    // A new binding has no conditions yet, which means Unknown and saves the API server a third of the work. If another
    // client keeps deleting an object, the condition that says so stays.
    if stored.is_some() && observed.contested.is_empty() {
        // The namespace is no longer ready, because new objects are being applied.
        let message = format!("the objects of NamespaceClass {} are being applied", goal.class);
        let applying = Assessment { status: None, reason: Reason::Applying.to_string(), message };
        set_condition(&mut status.conditions, "Ready", &applying, NO_GENERATION, observed.now);
        note_scope(observed, status);
    }
    binding
}

/// The binding of a namespace that left the scope. It has no instance, so that another instance can take it over
/// (scope.md S35). A pending removal starts again from the beginning after that.
fn given_up(observed: &Observed, stored: &NamespaceClassBinding) -> NamespaceClassBinding {
    let mut binding = stored.clone();
    binding.spec.instance.clear();
    let status = binding.status.get_or_insert_default();
    status.objects_go = None;
    let message = format!(
        "outside the scope of instance {}: existing objects are kept, but neither repaired nor deleted. Remedy: {}.",
        observed.instance,
        Reason::OutOfScope.remedy()
    );
    let out = Assessment { status: Some(false), reason: Remark::OutOfScope.to_string(), message };
    set_condition(&mut status.conditions, "InScope", &out, NO_GENERATION, observed.now);
    // The objects are no longer checked.
    let ready = Assessment { status: None, reason: Reason::OutOfScope.to_string(), message: out.message };
    set_condition(&mut status.conditions, "Ready", &ready, NO_GENERATION, observed.now);
    note_waiting(&mut binding, None, observed.now);
    binding
}

/// Takes over a binding without an instance. Its resourceVersion ensures that only one instance succeeds.
fn adopted(observed: &Observed, stored: &NamespaceClassBinding) -> NamespaceClassBinding {
    let mut binding = stored.clone();
    binding.spec.instance.clone_from(&observed.instance);
    note_scope(observed, binding.status.get_or_insert_default());
    binding
}

fn note_scope(observed: &Observed, status: &mut BindingStatus) {
    if observed.scope == Verdict::InScope {
        let message = format!("the namespace is in the scope of instance {}", observed.instance);
        let picked = Assessment { status: Some(true), reason: Remark::InScope.to_string(), message };
        set_condition(&mut status.conditions, "InScope", &picked, NO_GENERATION, observed.now);
    }
}

/// The binding that is written before objects are deleted.
pub(super) fn announced(stored: &NamespaceClassBinding, tasks: &Tasks) -> NamespaceClassBinding {
    let mut binding = stored.clone();
    set_records(binding.status.get_or_insert_default(), tasks);
    binding
}

/// The result of a pass.
#[derive(Clone, Copy)]
pub(super) struct End<'a> {
    pub(super) tasks: &'a Tasks,
    /// Whether the namespace still has the label `nsclass.io/protected` for the guardrails of another class.
    pub(super) switching: bool,
    /// Old guardrails that are kept until the new ones are applied.
    pub(super) kept: &'a [ObjectIdentity],
    /// When the namespace can be emptied.
    pub(super) turn: Option<Timestamp>,
}

/// The binding at the end of a pass, or nothing if there is none and none is needed.
pub(super) fn settled(
    observed: &Observed,
    stored: Option<&NamespaceClassBinding>,
    end: End<'_>,
) -> Option<NamespaceClassBinding> {
    let End { tasks, switching, kept, turn } = end;
    let Tasks { intent, inventory, failures, .. } = tasks;
    match intent {
        Intent::OutOfScope(_) => return stored.map(|stored| given_up(observed, stored)),
        Intent::Adopt(_) => return stored.map(|stored| adopted(observed, stored)),
        _ => {}
    }
    if stored.is_none() && !matches!(intent, Intent::Hold(..) | Intent::Converge(_)) {
        return None;
    }
    let mut binding = stored.cloned().unwrap_or_else(|| fresh(observed));
    if let Intent::Converge(goal) = intent {
        binding.spec.class_name.clone_from(&goal.class);
    }
    let status = binding.status.get_or_insert_default();
    status.requested_class = observed.requested.as_ref().map(|(name, _)| name.clone()).unwrap_or_default();
    if !matches!(intent, Intent::Damaged(_)) {
        set_records(status, tasks);
    }
    if matches!(intent, Intent::Converge(_)) {
        status.switching = switching;
    }
    note_intent(status, observed, intent, failures);
    let seen = seen(observed, inventory, failures);
    let failures: Vec<Failure> = failures.iter().cloned().chain(seen).collect();
    let mut verdict = match quiet_verdict(intent, &binding.spec.class_name, turn) {
        Some((reason, message)) if failures.is_empty() => Assessment {
            status: Some(false),
            reason: reason.to_string(),
            message: format!("{message}. Remedy: {}.", reason.remedy()),
        },
        _ => report::ready(
            &failures,
            kept,
            inventory.iter().filter(|entry| entry.class.is_empty()).count(),
            &binding.spec.class_name,
        ),
    };
    if verdict.status == Some(true) && !status.exceptions.is_empty() {
        verdict.message = format!("{}; exceptions: {}", verdict.message, first_few(&status.exceptions, ", "));
    }
    status.failing_since = match verdict.status {
        Some(true) => None,
        Some(false) => status.failing_since.or(status.revision),
        None => status.failing_since,
    };
    if !(verdict.status == Some(true) && observed.coverage.partial && is_doubtful(status)) {
        status.conditions.retain(|condition| !crate::deprecated::CONDITIONS.contains(&condition.type_.as_str()));
        set_condition(&mut status.conditions, "Ready", &verdict, NO_GENERATION, observed.now);
    }
    note_scope(observed, status);
    note_waiting(&mut binding, turn, observed.now);
    Some(binding)
}

/// The time that the condition `RemovalsWaiting` names. Every release has stored it there, and only there.
pub(super) fn announced_turn(binding: &NamespaceClassBinding) -> Option<Timestamp> {
    let message = &get_condition(&binding.status.as_ref()?.conditions, WAITING)?.message;
    message.rsplit_once(UNTIL)?.1.split('.').next()?.parse().ok()
}

/// Says what waits for its turn to be removed (class.md C47). The condition exists only for that time.
fn note_waiting(binding: &mut NamespaceClassBinding, turn: Option<Timestamp>, now: Timestamp) {
    // DIFFERENCE: the time has a field.
    binding
        .status
        .get_or_insert_default()
        .set_waits_until(turn.map(|turn| Timestamp::from_second(turn.as_second()).unwrap()));
    let class = turn.map(|turn| (binding.losing_class().to_owned(), turn.strftime("%Y-%m-%dT%H:%M:%SZ")));
    let status = binding.status.get_or_insert_default();
    let Some((class, turn)) = class else { return status.conditions.retain(|condition| condition.type_ != WAITING) };
    let waits = |class: &str| status.objects_go.is_some() || !class.is_empty();
    let objects = status.inventory.iter().filter(|it| waits(&it.class)).map(|it| it.identity().readable());
    let fields = status.fields.iter().filter(|it| waits(&it.class));
    let fields = fields.map(|it| format!("{} {}", host::readable(it.id.kind), host::path(&it.id)));
    let message = format!(
        "NamespaceClass {class} gave the namespace {}{UNTIL}{turn}. Remedy: {}.",
        first_few(objects.chain(fields).collect::<Vec<_>>(), ", "),
        Remark::RemovalsPaced.remedy()
    );
    let waiting = Assessment { status: Some(true), reason: Remark::RemovalsPaced.to_string(), message };
    set_condition(&mut status.conditions, WAITING, &waiting, NO_GENERATION, now);
}

/// Whether the final binding only says that the objects of the stored one are applied. If such a write is lost, the next
/// pass finds the same objects, and at most applies them once more.
pub(super) fn only_confirms(stored: &NamespaceClassBinding, settled: &NamespaceClassBinding) -> bool {
    let (Some(before), Some(after)) = (&stored.status, &settled.status) else { return false };
    stored.spec == settled.spec
        && before.requested_class == after.requested_class
        && before.on_delete == after.on_delete
        && before.objects_go == after.objects_go
        && before.observed_namespace_uid == after.observed_namespace_uid
        && before.values == after.values
        && before.exceptions == after.exceptions
        && before.switching == after.switching
        && before.fields.iter().map(|it| FieldEntry { pending: false, ..it.clone() }).eq(after.fields.iter().cloned())
        && before.inventory.iter().map(|entry| &entry.class).eq(after.inventory.iter().map(|entry| &entry.class))
        && get_condition(&after.conditions, "Ready").is_some_and(|ready| ready.status == "True")
}

/// Failures that the watches found: objects that are changed repeatedly, and objects whose kind cannot be watched.
fn seen<'a>(
    observed: &'a Observed,
    inventory: &'a [InventoryEntry],
    failures: &'a [Failure],
) -> impl Iterator<Item = Failure> + 'a {
    let is_told = |failure: &Failure| {
        failures.iter().any(|told| told.object == failure.object || told.phrase() == failure.phrase())
    };
    let contested = observed.contested.iter().filter(|(object, _)| inventory.iter().any(|entry| entry.is(object)));
    let contested = contested.map(|(object, what)| {
        Failure::of(object, Reason::Drifted, format!("{what} repeatedly; it is repaired each time"))
    });
    let unreachable = inventory
        .iter()
        .map(InventoryEntry::identity)
        .filter(|object| observed.coverage.unreachable.contains(&object.group_kind()));
    let unreachable = unreachable.map(|object| Failure::of(&object, Reason::KindUnreachable, report::UNWATCHED.into()));
    contested.chain(unreachable).filter(move |failure| !is_told(failure))
}

/// Whether the binding reports a failure whose end only a watch can detect.
pub fn is_doubtful(status: &BindingStatus) -> bool {
    let said = get_condition(&status.conditions, "Ready").map(|ready| ready.reason.as_str());
    [Reason::Drifted, Reason::KindUnreachable, Reason::Unrecorded].iter().any(|reason| said == Some(reason.as_str()))
}

fn note_intent(status: &mut BindingStatus, observed: &Observed, intent: &Intent, failures: &[Failure]) {
    match intent {
        Intent::Converge(goal) => {
            status.observed_namespace_uid.clone_from(&goal.namespace.uid);
            status.on_delete = goal.facts.on_delete;
            status.observed_class_generation = Some(goal.facts.generation);
            status.revision = goal.facts.revision;
            status.values.clone_from(&goal.rendering.values);
            status.objects_go = None;
        }
        Intent::Hold(namespace, ..) => {
            status.observed_namespace_uid.clone_from(&namespace.uid);
            status.objects_go = None;
        }
        // Until all objects of the previous namespace are deleted, the inventory keeps its UID.
        Intent::Renew(namespace) if failures.is_empty() => status.observed_namespace_uid.clone_from(&namespace.uid),
        Intent::Depart(_, departure) => {
            status.objects_go = Some(departure.gone.clone());
            status.on_delete = departure.on_delete;
        }
        Intent::Rebuild(..) => {
            if let (NamespaceState::Present(facts), true) =
                (&observed.namespace, status.observed_namespace_uid.is_empty())
            {
                status.observed_namespace_uid.clone_from(&facts.uid);
            }
        }
        _ => {}
    }
}

/// Why the binding is not ready although nothing failed.
fn quiet_verdict(intent: &Intent, class: &str, turn: Option<Timestamp>) -> Option<(Reason, String)> {
    match intent {
        Intent::Renew(_) => {
            Some((Reason::NamespaceTerminating, "the namespace was recreated; applying its class again".into()))
        }
        Intent::Rebuild(_, why) => Some((Reason::InventoryCorrupted, why.clone())),
        Intent::Terminate(_) => Some((Reason::NamespaceTerminating, "the namespace is being deleted".into())),
        Intent::Depart(_, Departure { gone, on_delete }) => {
            let why = if gone.class_deleted {
                format!("NamespaceClass {class} was deleted at {}", gone.since.0)
            } else {
                format!("the namespace lost its label nsclass.io/name at {}", gone.since.0)
            };
            let what = match on_delete {
                OnDelete::Delete => "will be deleted",
                OnDelete::Orphan => "will be kept and no longer managed",
            };
            let at = turn.unwrap_or(gone.at.0);
            Some((Reason::OptingOut, format!("{why}; the objects of NamespaceClass {class} {what} at {at}")))
        }
        _ => None,
    }
}

fn set_records(status: &mut BindingStatus, tasks: &Tasks) {
    let Tasks { inventory, fields, .. } = tasks;
    status.exceptions = tasks.open_exceptions();
    status.inventory.clone_from(inventory);
    status.fields.clone_from(&fields.entries);
    // invariant: an inventory has at most MAX_INVENTORY entries.
    status.objects = u32::try_from(inventory.len()).unwrap_or(u32::MAX);
}

fn fresh(observed: &Observed) -> NamespaceClassBinding {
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
