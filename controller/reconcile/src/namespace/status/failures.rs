//! Records each failing item in the binding, so that a rollout can tell new failures from old ones (class.md C72).
//!
//! If an edit replaces an unfinished one, both count as one rollout here.
//!
//! Each entry has a `hash` of the definition of its item. A failure is *old* if the item failed already before the
//! rollout. Then `before` has the hash of that time.

use nsclass_shared::{
    api::{BindingStatus, FailedItem, Failures, Revision},
    class::parse::CompiledItem,
    identity::{GroupKind, ObjectIdentity, rank::Rank},
    reason::Reason,
    text::short_hash,
};
use serde_json::{Value, json};

use crate::{
    namespace::{
        input::{intent::Convergence, observed::Rendering, situation::Situation},
        status::progress::Progress,
    },
    object::Failure,
};

/// The record for the `failures` of a pass. `None` if the namespace has no revision.
pub(super) fn record(
    situation: &Situation,
    goal: &Convergence,
    progress: &Progress,
    failures: &[Failure],
) -> Option<Failures> {
    let revision = goal.facts.revision?;
    let class = AppliedClass { situation, rendering: &goal.rendering };
    let mut items: Vec<FailedItem> = failures.iter().map(|failure| class.item_of(failure)).collect();
    if progress.wait_for_first_grants().is_some() {
        items.push(class.waiting_grants());
    }

    // Keep one entry per item. A definite failure sorts before a result that is still pending, so it is the one kept.
    items.sort_by_key(|item| (item.name.clone(), item.group.clone(), item.is_pending()));
    items.dedup_by(|one, other| one.is_same_item(other));

    mark_old_failures(&mut items, situation, revision);
    Some(Failures { revision, items })
}

/// Notes in each item how it has failed before the rollout. That needs a record which names the item.
fn mark_old_failures(items: &mut [FailedItem], situation: &Situation, revision: Revision) {
    let Some(recorded) = situation.observed.status().and_then(BindingStatus::current_failures) else { return };
    let is_of_this_rollout = recorded.revision == revision || situation.edit.replaced.contains(&recorded.revision);

    // Recorded failures become old only if their revision was finished. A namespace that missed an undo still has the
    // failures of the undone revision, and those must count again. Outside a rollout, every revision counts as finished.
    let was_finished = situation.edit.finished.as_ref().is_none_or(|finished| finished.contains(&recorded.revision));
    let recorded_before_rollout = was_finished && !is_of_this_rollout;
    for item in items {
        let Some(entry) = recorded.items.iter().find(|entry| entry.is_same_item(item)) else { continue };
        let (hash, reason) = if recorded_before_rollout {
            // The rollout arrives with this pass, and the item was failing already.
            (Some(&entry.hash), &entry.reason)
        } else {
            // An earlier pass has noted how it failed before, if it did.
            (entry.before.as_ref(), entry.reason_before.as_ref().unwrap_or(&entry.reason))
        };
        item.before = hash.cloned();
        item.reason_before = (hash.is_some() && *reason != item.reason).then(|| reason.clone());
    }
}

/// The class that a pass has applied.
struct AppliedClass<'a> {
    situation: &'a Situation,
    rendering: &'a Rendering,
}

impl AppliedClass<'_> {
    /// The part of the class that a failure is about.
    fn item_of(&self, failure: &Failure) -> FailedItem {
        let reason = failure.reason;
        if let Some(object) = &failure.object {
            return self.item_of_object(&object.group_kind(), Some(&object.name), reason);
        }
        let mut unrendered = self.rendering.waiting.iter().chain(&self.rendering.left_out);
        if let Some(item) = unrendered.find(|item| item.failure() == *failure) {
            return self.item_of_object(&item.kind, item.name.as_deref(), reason);
        }
        if let Some(bad) = self.situation.keys.bad_values.iter().find(|bad| bad.to_string() == failure.message) {
            let readers = self.definitions(|item| item.reads_input(&bad.name));
            return failed_item(format!("the input {}", bad.name), reason, &readers);
        }
        failed_item("the namespace itself".to_owned(), reason, &self.fields())
    }

    fn item_of_object(&self, kind: &GroupKind, name: Option<&str>, reason: Reason) -> FailedItem {
        // An item with variables in its name can give any object of its kind.
        let can_give_it = |item: &CompiledItem<'_>| {
            let constant_name = item.constant(&["metadata", "name"]);
            item.gvk().group_kind() == *kind && (constant_name.is_none() || constant_name.as_deref() == name)
        };
        // A failure on the Namespace object is about the labels and annotations that the class sets, not about an item.
        let namespace_kind = ObjectIdentity::of_namespace("").group_kind();
        let content = if *kind == namespace_kind { self.fields() } else { self.definitions(can_give_it) };
        let title = match name {
            Some(name) => ObjectIdentity::new(kind, None, name).readable(),
            None => kind.kind.clone(),
        };
        FailedItem { group: kind.group.clone(), ..failed_item(title, reason, &content) }
    }

    /// One entry for the *first grants*: objects that give access, such as role bindings, in a namespace that has none
    /// from its class yet. They wait for valid inputs and for the guardrails (class.md C50). Until then they are not
    /// tried, and so have no failure of their own.
    fn waiting_grants(&self) -> FailedItem {
        let grants = self.definitions(|item| Rank::of(&item.gvk().group, &item.gvk().kind) == Rank::Grant);
        failed_item("the first grants".to_owned(), Reason::ApplyFailed, &grants)
    }

    /// The selected items as the class defines them, with their variables not filled in. So their hash changes with an
    /// edit of the class, and not with a label or annotation of the namespace that they read.
    fn definitions(&self, is_wanted: impl Fn(&CompiledItem<'_>) -> bool) -> Value {
        let all = self.situation.edit.class.iter().flat_map(|class| class.items());
        all.filter(|item| is_wanted(item)).map(CompiledItem::definition).collect()
    }

    /// What the class sets on the namespace and on its account `default`.
    fn fields(&self) -> Value {
        let metadata = self.situation.edit.class.as_ref().map(|class| class.namespace_metadata());
        json!([metadata, self.rendering.account.as_ref().map(|account| &account.hash)])
    }
}

fn failed_item(name: String, reason: Reason, content: &Value) -> FailedItem {
    FailedItem {
        name,
        group: String::new(),
        reason: reason.to_string(),
        hash: short_hash(content),
        before: None,
        reason_before: None,
    }
}
