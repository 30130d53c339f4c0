//! The second step of rendering: what a failed item keeps and loses (class.md C50, rules 1 to 4).
//!
//! An object that gives access gets a [`Fallback`]. Any other object is rendered with the recorded keys, so that it can
//! be repaired.
//!
//! - *Keys* are the labels and annotations of the namespace. *Today's* keys are the current ones. The *recorded* keys
//!   are those of the previous rendering, from `status.values` of the binding.
//! - RBAC objects, network policies and objects in other namespaces *give access*. They must *follow* their guarded
//!   keys even while their item fails: a group that is removed from a key must lose its access.
//! - A failed item is *withheld*, and its object normally stays. A *withdrawn* grant is deleted.

use std::collections::{BTreeMap, BTreeSet, btree_map::Entry};

use serde_json::Value;

use super::{
    NAME, RenderedItems, RenderedObject, Renderer, Withheld, access,
    attempt::{Cause, FailedItem, Rejection, RenderAttempt},
    name,
    object::{self, Made},
    peers, unnamed, values,
};
use crate::{
    class::{
        check::{roles::is_role_binding, trust},
        finding::most_of,
        parse::{
            CompiledItem, Leaf,
            condition::Holds,
            template::{Input, Operand, Variable},
            variables::Variables,
        },
    },
    identity::{GroupKind, Gvk, RBAC_GROUP, rank::Rank},
};

/// Variables by name, as a binding records them.
type Values = BTreeMap<String, String>;

/// What happens to an object that gives access, while the keys of its namespace do not fit its item.
#[derive(Clone, Debug)]
pub enum Fallback<Object> {
    /// It is updated to [`Withheld::last`].
    Updated {
        /// Whether that is built on a guarded value which the namespace no longer has.
        has_old_keys: bool,
    },
    /// A role binding keeps its role and the subjects that `named` has, and gains none.
    SubjectsOnly {
        /// The role binding with today's subjects. It is never applied.
        named: Object,
        /// Whether today's subjects are not all known, so that none is removed.
        keeps_all: bool,
    },
    /// It stays as it is.
    Frozen,
}

/// By kind and name of the object.
pub type Fallbacks<Object> = BTreeMap<(GroupKind, String), Fallback<Object>>;

/// The result of the second step, while it is being built.
#[derive(Default)]
struct Decided<'a> {
    rendered: RenderedItems,
    fallbacks: Fallbacks<RenderedObject>,
    /// The items whose objects are repaired with their recorded values.
    repaired: Vec<&'a CompiledItem<'a>>,
    /// The recorded keys that the other failed items use in place of today's.
    old_keys: Vec<Variable>,
}

impl<'a> Renderer<'a> {
    pub(super) fn decide_what_failed_items_keep(
        &self,
        attempt: RenderAttempt<'a>,
        recorded: Option<&Variables<'_>>,
    ) -> (RenderedItems, Fallbacks<RenderedObject>) {
        let RenderAttempt { items, objects, failures, rejected, left_out } = attempt;
        let rendered = RenderedItems {
            objects: objects.into_iter().map(|(_, object)| object).collect(),
            faults: self.class.faults(self.guarded),
            values: self.class.values(&self.today),
            left_out,
            ..RenderedItems::default()
        };
        let mut decided = Decided { rendered, ..Decided::default() };

        if let Some(recorded) = recorded
            && self.class.values(recorded) != decided.rendered.values
        {
            decided.rendered.revoked = self.revoked_grants(recorded);
        }
        for failure in failures {
            self.withhold(failure, recorded, &mut decided);
        }
        self.record_keys_of_access(&items, &mut decided);

        let Decided { mut rendered, mut fallbacks, repaired, .. } = decided;
        // Of several items for one object, only the one that is updated counts.
        for withheld in &mut rendered.withheld {
            let is_repaired = repaired.iter().any(|item| *item.item_ref() == withheld.item);
            if is_repaired {
                withheld
                    .last
                    .take_if(|last| matches!(fallbacks.get(&kind_and_name(last)), Some(Fallback::Updated { .. })));
            }
        }

        rendered.withheld.extend(rejected.into_iter().map(|(object, rejection)| withhold_rejected(object, rejection)));
        rendered.withheld.sort_by_key(|withheld| withheld.item.index);
        fallbacks.retain(|failed, _| rendered.objects.iter().all(|object| kind_and_name(object) != *failed));
        (rendered, fallbacks)
    }

    fn gives_access(&self, item: &CompiledItem<'_>) -> bool {
        access::gives_access(&item.gvk().group, &item.gvk().kind) || item.is_plain_elsewhere(self.today.namespace())
    }

    /// Records the guarded keys that access has followed, also those that a failed item reads. Otherwise a later
    /// fallback would bring a removed subject back. A bad value is never recorded, or the next rendering would trust
    /// it.
    fn record_keys_of_access(&self, items: &[&CompiledItem<'_>], decided: &mut Decided<'_>) {
        let today = &self.today;
        let in_binding = self.keys_in_binding.as_ref();
        let values = &mut decided.rendered.values;
        let follows_keys = |item: &CompiledItem<'_>| {
            self.gives_access(item) && decided.repaired.iter().all(|repaired| repaired.item_ref() != item.item_ref())
        };

        for item in self.class.items().iter().filter(|item| follows_keys(item)) {
            copy_keys(item.variables_read().filter(|key| self.guarded.trusts(key)), Some(today), values);
        }

        for item in items {
            let lists = if follows_keys(item) { item.lists().collect() } else { vec![item.list()] };
            for list in lists {
                let source = if list.in_order(today).is_ok() { Some(today) } else { in_binding };
                copy_keys(list.holders(), source, values);
            }
        }

        let bad_keys =
            self.class.inputs.iter().filter(|used| used.input.is_bad(today)).flat_map(|used| &used.input.keys);
        copy_keys(decided.old_keys.iter().chain(bad_keys), in_binding, values);
    }

    /// The grants that give less with today's keys than with the recorded ones.
    fn revoked_grants(&self, recorded: &Variables<'_>) -> BTreeSet<(GroupKind, String)> {
        let Self { class, kinds, guarded, today, .. } = self;
        // An unknown kind can be a mistyped one.
        let may_grant = |kind: &Gvk| kind.group == RBAC_GROUP || !kinds.scope(kind).is_served();
        let mut revoked = BTreeSet::new();
        for item in class.items().iter().filter(|item| may_grant(item.gvk())) {
            let applies = item.applies(today, guarded);
            let may_exist = applies == Holds::Undecided || item.applies(recorded, guarded) == Holds::Yes;
            if may_exist && item.holders().all(|holder| guarded.trusts(holder)) {
                let keys = ItemKeys::new(self, item, None);
                let revokes_all = applies == Holds::No || keys.have_changed_in(trust::granting(item));
                let names = access::revoked(item, revokes_all, &keys.today, &item.variables(recorded));
                revoked.extend(names.into_iter().map(|name| (item.gvk().group_kind(), name)));
            }
        }
        revoked
    }

    /// Adds a failed item with the object that it keeps, and says whether its grant is withdrawn.
    fn withhold(&self, failure: FailedItem<'a>, recorded: Option<&Variables<'_>>, decided: &mut Decided<'a>) {
        let FailedItem { item, element, cause, mut findings, refusal, is_emptied } = failure;
        let gvk = item.gvk();
        let keys = ItemKeys::new(self, item, element.as_deref());
        let recorded = recorded.map(|recorded| item.variables(recorded).at(element.as_deref()));

        // What it keeps.
        let old_keys = keys.unusable();
        let (kept, fallback) = self.keep_object(item, cause, &keys, &old_keys, recorded.as_ref(), decided);

        // What it loses.
        let has_todays_role = matches!(fallback, Some(Fallback::Updated { .. })) && !keys.role_reads(&old_keys);
        let granted = match &fallback {
            Some(Fallback::SubjectsOnly { named, .. }) => Some(named),
            _ => kept.object.as_ref(),
        };
        let withdrawn = gvk.group == RBAC_GROUP
            && (is_emptied
                || kept.is_emptied
                || keys.condition_became_bad()
                || keys.have_taken_last_subject(granted)
                || (!has_todays_role && keys.have_changed_role()));

        let name = keys.name().or_else(|| if withdrawn { keys.recorded_name() } else { None });
        if name.is_none() && !withdrawn && Rank::of(&gvk.group, &gvk.kind) == Rank::Grant {
            let names = unnamed::possible_names(item, &keys.today, recorded.as_ref());
            decided.rendered.unnamed_grants.extend(names.into_iter().map(|name| (gvk.group_kind(), name)));
        }

        let object_name = granted.map(|object| object.name.clone()).or_else(|| name.clone());
        if !withdrawn && let Some((name, fallback)) = object_name.zip(fallback) {
            merge_fallback(decided.fallbacks.entry((gvk.group_kind(), name)), fallback);
        }

        let last = if refusal.is_none() || is_role_binding(gvk) { kept.object } else { None };
        findings.extend(refusal);
        let item = item.item_ref().clone();
        let gvk = gvk.clone();
        let findings = most_of(findings);
        decided.rendered.withheld.push(Withheld { item, gvk, name, findings, withdrawn, last });
    }

    /// Renders the object that a failed item keeps, and records the values that the object is made from. `old_keys` are
    /// the keys that cannot be used today.
    fn keep_object<'k>(
        &self,
        item: &'a CompiledItem<'a>,
        cause: Cause,
        keys: &ItemKeys<'k>,
        old_keys: &[&'k Variable],
        recorded: Option<&Variables<'_>>,
        decided: &mut Decided<'a>,
    ) -> (Made, Option<Fallback<RenderedObject>>) {
        let mut kept = Made::default();
        let mut fallback = None;
        if cause == Cause::Keys && self.gives_access(item) {
            let tenant_keys: Vec<_> = if recorded.is_some() {
                keys.item.variables_read().filter(|key| !self.guarded.trusts(key)).collect()
            } else {
                Vec::new()
            };
            kept = keys.render_with_recorded(old_keys.iter().chain(&tenant_keys).copied());
            let has_old_guarded_keys =
                old_keys.iter().any(|key| self.guarded.trusts(key) && !keys.only_names_lost_peers(key));
            fallback = Some(keys.fallback(&kept, has_old_guarded_keys));
            if !matches!(fallback, Some(Fallback::Updated { .. })) {
                kept.object = None;
            }
            decided.old_keys.extend(old_keys.iter().chain(&tenant_keys).copied().cloned());
        }

        // A repair must not give access again that an admin has ended by hand. But a network policy also isolates.
        let is_repaired = match fallback {
            Some(Fallback::Frozen) => Rank::is_network_policy(&item.gvk().group_kind()),
            _ => cause != Cause::Unusable && !self.gives_access(item),
        };
        if is_repaired && let Some(recorded) = recorded {
            kept = object::make(item, self.kinds, recorded, None);
            if kept.object.is_some() {
                let values_to_record = &mut decided.rendered.values;
                values_to_record.extend(values(std::slice::from_ref(item), &recorded.at(None)));
                copy_keys(item.content_inputs().flat_map(|input| &input.keys), Some(recorded), values_to_record);
                decided.repaired.push(item);
            }
        }

        if kept.object.is_some() {
            decided.rendered.values.extend(std::mem::take(&mut kept.kept_lists));
        }
        (kept, fallback)
    }
}

fn kind_and_name(object: &RenderedObject) -> (GroupKind, String) {
    (object.gvk.group_kind(), object.name.clone())
}

/// Several items can be for one object. If a bad value leaves open which of them counts, a subject stays while one of
/// them names it.
fn merge_fallback(entry: Entry<'_, (GroupKind, String), Fallback<RenderedObject>>, new: Fallback<RenderedObject>) {
    match (entry.or_insert(Fallback::Frozen), new) {
        (Fallback::SubjectsOnly { named, keeps_all }, Fallback::SubjectsOnly { named: other, keeps_all: also }) => {
            let lists = [&*named, &other].into_iter().filter_map(|binding| binding.manifest["subjects"].as_array());
            named.manifest["subjects"] = lists.flatten().cloned().collect();
            *keeps_all |= also;
        }
        (existing @ Fallback::Frozen, new) => *existing = new,
        _ => {}
    }
}

/// The keys of a namespace as one item reads them, or one element of its list. Two classes can declare one key
/// differently, so each item is judged alone.
struct ItemKeys<'a> {
    renderer: &'a Renderer<'a>,
    item: &'a CompiledItem<'a>,
    today: Variables<'a>,
    /// `None` in a new namespace.
    in_binding: Option<Variables<'a>>,
}

impl<'a> ItemKeys<'a> {
    fn new(renderer: &'a Renderer<'a>, item: &'a CompiledItem<'a>, element: Option<&'a str>) -> Self {
        let of_item = |variables: Variables<'a>| item.variables(&variables).at(element);
        Self { renderer, item, today: of_item(renderer.today), in_binding: renderer.keys_in_binding.map(of_item) }
    }

    /// The lists that cannot be read today, each as the keys that can hold it.
    fn unreadable_lists(&self) -> impl Iterator<Item = Vec<&'a Variable>> {
        let lists: Vec<_> = self.item.kept(&self.today).lists().collect();
        lists.into_iter().filter(|list| list.in_order(&self.today).is_err()).map(|list| list.holders().collect())
    }

    /// The keys that are missing, bad or unreadable today.
    fn unusable(&self) -> Vec<&'a Variable> {
        let Self { renderer, item, today, .. } = self;
        let kept_parts = item.kept(today);
        let lacking_leaves = kept_parts.leaves().filter(|leaf| trust::lacks_key(leaf, today));
        let missing_keys = lacking_leaves
            .flat_map(|leaf| leaf.template.single_operands())
            .filter(|operand| operand.value(&|key| today.get(key)).is_none())
            .flat_map(Operand::variables)
            .filter(|key| **key != Variable::Item);
        let bad_keys = renderer.bad_inputs(item).into_iter().flat_map(|input| &input.keys);
        missing_keys.chain(bad_keys).chain(self.unreadable_lists().flatten()).collect()
    }

    /// Whether nothing in the object reads this key any more, because its peers are left out.
    fn only_names_lost_peers(&self, key: &Variable) -> bool {
        let Self { item, today, in_binding: Some(recorded), .. } = self else { return false };
        let lost = peers::lost(item, today, recorded);
        let is_left_out = |leaf: &Leaf| lost.iter().any(|peer| leaf.path.below(peer).is_some());
        let mut readers =
            item.leaves().iter().filter(|leaf| leaf.template.variables().any(|read| read == key)).peekable();
        let decides = item.condition_inputs().any(|input| input.keys.contains(key));
        readers.peek().is_some() && readers.all(is_left_out) && !decides
    }

    fn has_recorded<'k>(&self, keys: impl IntoIterator<Item = &'k Variable>) -> bool {
        keys.into_iter().any(|key| self.in_binding.is_some_and(|recorded| recorded.get(key).is_some()))
    }

    fn has_recorded_unreadable_lists(&self) -> bool {
        self.unreadable_lists().all(|holders| self.has_recorded(holders))
    }

    /// The object with the recorded values of these keys, and today's values of all others (rule 3).
    ///
    /// A bad value needs a recorded one that is still allowed. A default may never have been in use here, and a value
    /// that the class has renamed would select the next item for the object.
    fn render_with_recorded(&self, keys: impl Iterator<Item = &'a Variable>) -> Made {
        let Self { renderer, item, today, in_binding } = self;
        let mut values = renderer.class.values(&renderer.today);
        copy_keys(keys, in_binding.as_ref(), &mut values);
        // A list that must not be empty keeps the elements that it gave last.
        if let Some(recorded) = in_binding {
            for (_, list) in item.repeated_lists() {
                values.insert(list.kept_key(), Value::from(list.last_given(recorded)).to_string());
            }
        }

        let variables = today.with_recorded(&values);
        let is_known = |input: &Input| {
            variables.keys_of(input).into_iter().flatten().next().is_some_and(|value| input.allows(value))
        };
        let fits = renderer.bad_inputs(item).into_iter().all(is_known)
            && self.has_recorded_unreadable_lists()
            && item.applies(&variables, renderer.guarded) == Holds::Yes;
        if fits { object::make(item, renderer.kinds, &variables, Some(today)) } else { Made::default() }
    }

    fn fallback(&self, updated: &Made, has_old_keys: bool) -> Fallback<RenderedObject> {
        let Self { renderer, item, today, in_binding } = self;
        let is_role_binding = is_role_binding(item.gvk());
        let reads_bad_value = !renderer.bad_inputs(item).is_empty() || self.unreadable_lists().next().is_some();
        if updated.object.is_some() && !(is_role_binding && reads_bad_value) {
            // A role binding has lost the subjects whose keys are missing.
            return Fallback::Updated { has_old_keys: has_old_keys && !is_role_binding };
        }

        // The recorded role could make admins of new subjects (rule 2).
        let object_name = self.name().or_else(|| self.recorded_name()).or_else(|| name(item, today));
        let Some(object_name) = object_name else { return Fallback::Frozen };
        if !is_role_binding {
            return Fallback::Frozen;
        }

        let mut unknown_inputs = access::subject_inputs(item).filter(|input| input.is_unknown(today));
        let is_recorded =
            self.has_recorded_unreadable_lists() && unknown_inputs.all(|input| self.has_recorded(&input.keys));
        let subjects = if is_recorded { access::named_subjects(item, today, in_binding.as_ref()) } else { None };
        let keeps_all = subjects.is_none();
        let named = object::of_subjects(item, renderer.kinds, &object_name, subjects.unwrap_or_default(), today);
        Fallback::SubjectsOnly { named, keeps_all }
    }

    /// Whether a key that decides about the item has changed to a bad value. It has not if only its declaration has.
    fn condition_became_bad(&self) -> bool {
        let Self { renderer, item, today, .. } = self;
        item.applies(today, renderer.guarded) == Holds::Undecided
            && item
                .condition_inputs()
                .any(|input| input.ends_conditional_grants(today) && self.has_changed(&Operand::Input(input.clone())))
    }

    /// The fields of the role or the rules of the item.
    fn role(&self) -> impl Iterator<Item = &'a Leaf> {
        trust::granting(self.item).filter(|leaf| access::subject_of(&leaf.path).is_none())
    }

    fn role_reads(&self, keys: &[&Variable]) -> bool {
        let operands = self.role().flat_map(|leaf| leaf.template.single_operands());
        operands.flat_map(Operand::variables).any(|key| keys.contains(&key))
    }

    fn have_changed_role(&self) -> bool {
        self.have_changed_in(self.role())
    }

    /// Whether a subject lacks its key, and the grant has no other subject or cannot be named without that key.
    fn have_taken_last_subject(&self, granted: Option<&RenderedObject>) -> bool {
        let names_others = |grant: &RenderedObject| {
            grant.manifest["subjects"][0].is_object() && name(self.item, &self.today).as_ref() == Some(&grant.name)
        };
        !access::unnamed_subjects(self.item, &self.today).is_empty() && !granted.is_some_and(names_others)
    }

    fn have_changed_in<'l>(&self, leaves: impl Iterator<Item = &'l Leaf>) -> bool {
        leaves.flat_map(|leaf| leaf.template.single_operands()).any(|operand| self.has_changed(operand))
    }

    /// Whether a key has another value than the binding has recorded. A value that the latest revision allows does not
    /// count, because it may have been set for a rollout that has yet to reach the namespace.
    fn has_changed(&self, operand: &Operand) -> bool {
        let Self { renderer, item, today, in_binding: Some(recorded) } = self else { return false };
        // That the binding lacks a key means nothing if the binding was lost, or the item reads the key only since an
        // edit.
        let is_complete = || self.recorded_name().is_some_and(|name| (renderer.has_recorded_all)(item.gvk(), &name));
        let is_early = |input: &Input| {
            today.keys_of(input) != [None; 3] && renderer.latest.is_some_and(|latest| latest.allows(input, today))
        };

        let differs = match operand.input() {
            Some(input) if input.is_unknown(today) => false,
            Some(input) if input.is_bad(today) => today.keys_of(input) != recorded.keys_of(input) && !is_early(input),
            _ => {
                let [todays_value, recorded_value] =
                    [today, recorded].map(|variables| operand.value(&|key| variables.get(key)));
                recorded_value.is_some() && todays_value != recorded_value
            }
        };
        differs && (self.has_recorded(operand.variables()) || is_complete())
    }

    /// The name of the object today. One that is made from a bad value is unknown.
    fn name(&self) -> Option<String> {
        let template = self.item.leaves().iter().find(|leaf| leaf.path.matches(&NAME)).map(|leaf| &leaf.template);
        let is_bad = template.is_some_and(|template| template.inputs().any(|input| input.is_bad(&self.today)));
        if is_bad { None } else { name(self.item, &self.today) }
    }

    fn recorded_name(&self) -> Option<String> {
        name(self.item, self.in_binding.as_ref()?)
    }
}

fn withhold_rejected(object: RenderedObject, rejection: Rejection) -> Withheld {
    let (finding, follows_keys) = match rejection {
        // A role binding that is there already must still lose the subjects that this one lacks.
        Rejection::Target(finding) => (finding, is_role_binding(&object.gvk)),
        // Otherwise a tenant could keep a subject by making other objects large.
        Rejection::TooLarge(finding) => (finding, object.gvk.group == RBAC_GROUP),
        Rejection::Duplicate(finding) => (finding, false),
    };
    let withheld = object.withheld(vec![finding]);
    Withheld { last: follows_keys.then_some(object), ..withheld }
}

/// Gives these keys the values that they have in `from`, and removes those that it lacks.
fn copy_keys<'k>(keys: impl IntoIterator<Item = &'k Variable>, from: Option<&Variables<'_>>, to: &mut Values) {
    for key in keys.into_iter().filter(|key| key.key().is_some()) {
        match from.and_then(|from| from.get(key)) {
            Some(value) => to.insert(key.to_string(), value.to_owned()),
            None => to.remove(&key.to_string()),
        };
    }
}
