//! Keeps track of the bindings that cannot be written, so that their classes can report them (class.md C130).

use nsclass_reconcile::request::{Outcome, Step};
use tokio::time::Instant;

use crate::state::{
    context::{Context, class_or_empty},
    failed_writes::{Age, Write},
};

/// Records the step if it is a failed write of the binding. A conflict has another outcome, and does not count.
pub(super) fn note_failure(context: &Context, namespace: &str, step: &Step, outcome: &Outcome) {
    if !matches!(step, Step::WriteBinding(_) | Step::RecordSuccess(_) | Step::DeleteBinding(_)) {
        return;
    }
    let (Outcome::Refused(refusal) | Outcome::Busy { refusal, .. }) = outcome else { return };
    match context.failed_writes().add(Write::Binding, namespace, refusal.clone(), Instant::now()) {
        Age::RecentUntil(end) => context.namespace_queue.add_at(namespace, end),
        Age::Lasting => enqueue_classes(context, namespace),
    }
}

/// Records that the stored binding is up to date. One successful write does not show that: a policy can allow the
/// first write of a reconcile, and refuse the second.
pub(super) fn note_up_to_date(context: &Context, namespace: &str) {
    if context.failed_writes().remove(Write::Binding, namespace) == Some(Age::Lasting) {
        enqueue_classes(context, namespace);
    }
}

/// Enqueues the class that the namespace requests, and the one that its binding still names.
fn enqueue_classes(context: &Context, name: &str) {
    let requested = context.namespace(name).map(|namespace| class_or_empty(&namespace).to_owned());
    let bound = context.bindings.read(name, |binding| binding.spec.class_name.clone());
    for class in requested.iter().chain(&bound).filter(|class| !class.is_empty()) {
        context.class_queue.add(class);
    }
}
