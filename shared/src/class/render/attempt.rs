//! The first step of rendering: what each item gives with today's keys.

use std::collections::{BTreeMap, BTreeSet};

use super::{NAME, RenderedObject, Renderer, Withheld, lists::Room, object};
use crate::{
    class::{
        budget::{self, MAX_CLASS_BYTES},
        check::{placement, trust},
        finding::{Finding, ItemRef, Reason, most_of},
        parse::{CompiledItem, condition::Holds, duplicates, template::Input},
        path::FieldPath,
    },
    identity::rank::Rank,
    kinds::Scope,
};

/// The result of the first step.
#[derive(Default)]
pub(super) struct RenderAttempt<'a> {
    /// The items that the namespace gets, or may get once a bad value is corrected.
    pub(super) items: Vec<&'a CompiledItem<'a>>,
    pub(super) objects: Vec<(&'a CompiledItem<'a>, RenderedObject)>,
    pub(super) failures: Vec<FailedItem<'a>>,
    /// Objects that were rendered, but may not be applied.
    pub(super) rejected: Vec<(RenderedObject, Rejection)>,
    /// Objects that lack an element which is not valid.
    pub(super) left_out: Vec<Withheld>,
}

/// An item, or one element of its list, that cannot be rendered.
#[derive(Clone)]
pub(super) struct FailedItem<'a> {
    pub(super) item: &'a CompiledItem<'a>,
    pub(super) element: Option<String>,
    pub(super) cause: Cause,
    pub(super) findings: Vec<Finding>,
    /// Why its objects may not be in their target.
    pub(super) refusal: Option<Finding>,
    /// Whether a list has ended up empty that must not.
    pub(super) is_emptied: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Cause {
    /// The item has a mistake, or its own list cannot be used.
    Unusable,
    /// The item takes a tenant's value where it may not, or is misplaced.
    NotAllowed,
    /// The keys of the namespace do not fit the item.
    Keys,
}

pub(super) enum Rejection {
    Target(Finding),
    Duplicate(Finding),
    TooLarge(Finding),
}

impl<'a> Renderer<'a> {
    pub(super) fn render_with_todays_keys(&self) -> RenderAttempt<'a> {
        let items: Vec<_> =
            self.class.items().iter().filter(|item| item.applies(&self.today, self.guarded) != Holds::No).collect();

        let mut attempt = RenderAttempt::default();
        let mut room = None;
        for item in &items {
            let mut checked = self.check(item);
            if item.list().is_none() {
                self.render_object(checked, &mut attempt);
                continue;
            }

            checked.findings.extend(self.missing_list_of_guardrails(item));
            let room = room.get_or_insert_with(|| Room::beside(&items));
            let elements = room.take(item, &self.today);
            match elements {
                Ok(elements) if checked.findings.is_empty() => {
                    for element in elements {
                        self.render_object(FailedItem { element: Some(element), ..checked.clone() }, &mut attempt);
                    }
                }
                elements => {
                    checked.findings.extend(elements.err().into_iter().flatten());
                    attempt.failures.push(FailedItem { cause: Cause::Unusable, ..checked });
                }
            }
        }

        attempt.keep_within_budget();
        RenderAttempt { items, ..attempt }
    }

    /// A required list that is missing is empty. But the guardrails of its elements stay, because the key may only be
    /// mistyped.
    fn missing_list_of_guardrails(&self, item: &CompiledItem<'_>) -> Option<Finding> {
        let input = item.list().0.first()?.input().filter(|input| input.is_missing(&self.today))?;
        let is_guardrail = Rank::of(&item.gvk().group, &item.gvk().kind) == Rank::Restriction;
        is_guardrail.then(|| reads_bad_value(item, input))
    }

    /// The inputs with bad values that keep an item from being rendered (class.md C121).
    pub(super) fn bad_inputs<'i>(&self, item: &'i CompiledItem<'_>) -> BTreeSet<&'i Input>
    where
        'a: 'i,
    {
        let kept_parts = item.kept(&self.today);
        let is_bad = |input: &&Input| input.is_bad(&self.today);
        let mut bad_inputs: BTreeSet<_> = kept_parts.content_inputs().map(AsRef::as_ref).filter(is_bad).collect();

        let is_open = |input: &&Input| input.leaves_condition_open(&self.today);
        bad_inputs.extend(kept_parts.condition_inputs().map(AsRef::as_ref).filter(is_open));
        if item.applies(&self.today, self.guarded) == Holds::Undecided {
            bad_inputs.extend(item.condition_inputs().map(AsRef::as_ref).filter(is_open));
        }
        bad_inputs
    }

    /// Prepares the record that is reported if the item fails, with the errors that are known before rendering. Usually
    /// there are none, and the record is dropped once the object is rendered.
    fn check(&self, item: &'a CompiledItem<'a>) -> FailedItem<'a> {
        let scope = self.kinds.scope(item.gvk());
        let is_elsewhere =
            scope != Scope::ClusterScoped && item.target().is_some_and(|target| target != self.today.namespace());
        let refusal = if is_elsewhere { placement::refusal(item, self.policy) } else { None };

        let mut findings: Vec<Finding> = self.class.errors_of(item).cloned().collect();
        let cause = if findings.is_empty() {
            findings.extend(trust::check(item, scope, is_elsewhere, self.guarded));
            findings.extend(placement::check(item, scope));
            if findings.is_empty() { Cause::Keys } else { Cause::NotAllowed }
        } else {
            Cause::Unusable
        };
        FailedItem { item, element: None, cause, findings, refusal, is_emptied: false }
    }

    /// Adds the object of an item or of one element, or else its failure.
    fn render_object(&self, mut checked: FailedItem<'a>, attempt: &mut RenderAttempt<'a>) {
        if checked.cause == Cause::Unusable {
            return attempt.failures.push(checked);
        }

        let item = checked.item;
        let variables = item.variables(&self.today).at(checked.element.as_deref());
        let made = object::make(item, self.kinds, &variables, None);
        let bad_inputs = self.bad_inputs(item);
        // The errors that follow from a bad value would only repeat it.
        if bad_inputs.is_empty() {
            checked.findings.extend(made.errors);
        }
        checked.findings.extend(bad_inputs.iter().map(|input| reads_bad_value(item, input)));
        let (Some(object), []) = (made.object, &checked.findings[..]) else {
            return attempt.failures.push(FailedItem { is_emptied: made.is_emptied, ..checked });
        };

        if let Some(refusal) = checked.refusal {
            return attempt.rejected.push((object, Rejection::Target(refusal)));
        }
        if !made.left_out.is_empty() {
            attempt.left_out.push(object.withheld(most_of(made.left_out)));
        }
        if !object.is_source() {
            attempt.objects.push((item, object));
        }
    }
}

fn reads_bad_value(item: &CompiledItem<'_>, input: &Input) -> Finding {
    item.item_ref().error(Reason::RenderFailed, &FieldPath::default(), input.why_readers_fail(), "")
}

impl RenderAttempt<'_> {
    /// Keeps the objects that fit into the size limit, each identity once.
    fn keep_within_budget(&mut self) {
        // Values that a tenant sets must not displace a guardrail, or take its name.
        self.objects.sort_by_cached_key(|(item, _)| {
            let is_named_by_variable = item.leaves().iter().any(|leaf| leaf.path.matches(&NAME));
            (Rank::of(&item.gvk().group, &item.gvk().kind), is_named_by_variable, item.item_ref().index)
        });

        let mut bytes_left = MAX_CLASS_BYTES;
        let mut item_by_identity: BTreeMap<_, ItemRef> = BTreeMap::new();
        for (item, object) in std::mem::take(&mut self.objects) {
            let namespace = object.manifest["metadata"]["namespace"].as_str().map(str::to_owned);
            let key = (object.gvk.group_kind(), namespace, object.name.clone());
            if let Some(other) = item_by_identity.get(&key) {
                self.rejected.push((object, Rejection::Duplicate(duplicates::finding(item.item_ref(), other))));
            } else if let Some(rest) = bytes_left.checked_sub(budget::json_bytes(&object.manifest)) {
                bytes_left = rest;
                item_by_identity.insert(key, object.item.clone());
                self.objects.push((item, object));
            } else {
                let message = format!("with this object, the class would exceed its limit of {MAX_CLASS_BYTES} bytes");
                let remedy = "shorten the values on the namespace, or split the class";
                let finding = object.item.error(Reason::RenderFailed, &FieldPath::default(), message, remedy);
                self.rejected.push((object, Rejection::TooLarge(finding)));
            }
        }

        self.objects.sort_by_key(|(_, object)| object.item.index);
    }
}
