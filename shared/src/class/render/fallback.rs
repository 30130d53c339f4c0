//! The second step of rendering: what a failed item keeps and loses (class.md C50, C121).
//!
//! It keeps its object, which is rendered with the recorded keys so that it can be repaired. An object that gives access, as any
//! in another namespace may, still loses what today's keys no longer give.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::attempt::{Attempt, Cause, Failure, Rejection};
use super::object::{self, Made};
use super::{NAME, Rendered, RenderedObject, Renderer, Withheld, access, gives_access, name, unnamed, values};
use crate::api::InputType;
use crate::class::CompiledItem;
use crate::class::condition::Holds;
use crate::class::finding::most_of;
use crate::class::list::List;
use crate::class::rank::Rank;
use crate::class::rights::RBAC_GROUP;
use crate::class::roles::is_role_binding;
use crate::class::template::{Input, Variable};
use crate::class::variables::Variables;
use crate::identity::{GroupKind, Gvk};

/// Variables by name, as a binding records them.
type Values = BTreeMap<String, String>;

impl Renderer<'_> {
    pub(super) fn decide_what_failed_items_keep(
        &self,
        attempt: Attempt<'_>,
        recorded: Option<&Variables<'_>>,
    ) -> Rendered {
        let Attempt { items, objects, failures, rejected, left_out } = attempt;
        let mut all = Rendered {
            objects: objects.into_iter().map(|(_, object)| object).collect(),
            faults: self.class.faults(self.guarded),
            values: self.class.values(&self.today),
            left_out,
            ..Rendered::default()
        };
        for (_, list) in items.iter().flat_map(|item| item.repeated_lists()) {
            self.record_list(list, recorded, &mut all.values);
        }
        if let Some(recorded) = recorded.filter(|recorded| self.class.values(recorded) != all.values) {
            all.revoked = self.revoked_grants(recorded);
        }
        for failure in failures {
            self.withhold(failure, recorded, &mut all);
        }
        merge_undecided_role_bindings(&mut all.withheld);
        all.withheld.extend(rejected.into_iter().map(|(object, rejection)| withhold_rejected(object, rejection)));
        all.withheld.sort_by_key(|withheld| withheld.item.index);
        // What fails keeps its recorded values, but access follows its lists and conditions.
        for item in items {
            for list in if self.follows_keys(item) { item.lists().collect() } else { vec![item.list()] } {
                self.record_list(list, recorded, &mut all.values);
            }
        }
        for input in
            self.class.items().iter().filter(|item| self.follows_keys(item)).flat_map(CompiledItem::condition_inputs)
        {
            copy_keys(&input.keys, Some(&self.today), &mut all.values);
        }
        self.replace_bad_values(&mut all.values);
        all
    }

    fn follows_keys(&self, item: &CompiledItem<'_>) -> bool {
        gives_access(&item.gvk().group, &item.gvk().kind) || item.is_plain_elsewhere(self.today.namespace())
    }

    /// Records the latest value of a list that could be read. The next rendering compares the list with that.
    fn record_list(&self, list: &List, recorded: Option<&Variables<'_>>, values: &mut Values) {
        let readable = if list.in_order(&self.today).is_ok() { Some(&self.today) } else { recorded };
        copy_keys(list.holders(), readable, values);
    }

    /// Puts the recorded keys in the place of bad ones. A bad value is never recorded, or the next rendering would trust it.
    fn replace_bad_values(&self, values: &mut Values) {
        for used in self.class.inputs.iter().filter(|used| used.input.is_bad(&self.today)) {
            copy_keys(&used.input.keys, self.keys_in_binding.as_ref(), values);
        }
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
                let names =
                    access::revoked(item, applies != Holds::No, &item.variables(today), &item.variables(recorded));
                revoked.extend(names.into_iter().map(|name| (item.gvk().group_kind(), name)));
            }
        }
        revoked
    }

    /// Adds a failed item with the object that it keeps, and says whether its grant is withdrawn.
    fn withhold(&self, failure: Failure<'_>, recorded: Option<&Variables<'_>>, all: &mut Rendered) {
        let Failure { item, element, cause, mut findings, refusal, is_emptied } = failure;
        let gvk = item.gvk();
        let today = item.variables(&self.today).at(element.as_deref());
        let recorded = recorded.map(|recorded| item.variables(recorded).at(element.as_deref()));
        let mut valid_values = self.class.values(&self.today);
        self.replace_bad_values(&mut valid_values);
        let failed = FailedItem { renderer: self, item, today, recorded, valid: today.with_recorded(&valid_values) };

        // What it keeps.
        let (kept, kept_values) = match (cause, self.follows_keys(item), recorded) {
            (Cause::Keys, true, _) => failed.follow_keys(),
            // This is only repaired. An object that gives access is updated, so its values must not be a tenant's.
            (Cause::Keys | Cause::NotAllowed, false, Some(recorded)) => {
                (object::make(item, self.kinds, &recorded, None), failed.values(&recorded))
            }
            _ => Default::default(),
        };
        let kept_with = kept.object.as_ref().map(|_| today.with_recorded(&kept_values));
        if kept_with.is_some() && recorded.is_some() {
            all.values.extend(kept_values.clone());
            copy_keys(item.content_inputs().flat_map(|input| &input.keys), kept_with.as_ref(), &mut all.values);
        }

        if kept.object.is_some() {
            all.values.extend(kept.kept_lists);
        }

        // What it loses.
        let withdrawn = access::is_withdrawn(item, &today, kept_with.or(recorded).as_ref(), kept.object.as_ref())
            || (gvk.group == RBAC_GROUP && (is_emptied || kept.is_emptied || failed.condition_became_bad()));
        let name = match failed.name() {
            None if withdrawn => recorded.and_then(|recorded| name(item, &recorded)),
            name => name,
        };
        if name.is_none() && !withdrawn && Rank::of(&gvk.group, &gvk.kind) == Rank::Grant {
            let names = unnamed::possible_names(item, &failed.valid, recorded.as_ref());
            all.unnamed_grants.extend(names.into_iter().map(|name| (gvk.group_kind(), name)));
        }

        let last = if refusal.is_none() || is_role_binding(gvk) { kept.object } else { None };
        findings.extend(refusal);
        all.withheld.push(Withheld {
            item: item.item_ref().clone(),
            gvk: gvk.clone(),
            name,
            findings: most_of(findings),
            withdrawn,
            last,
        });
    }
}

/// A failed item, or one element of its list, with the three views of the keys.
struct FailedItem<'a> {
    renderer: &'a Renderer<'a>,
    item: &'a CompiledItem<'a>,
    today: Variables<'a>,
    /// `None` in a new namespace, and after a switch of classes.
    recorded: Option<Variables<'a>>,
    /// Today's keys, with the recorded ones in the place of bad values.
    valid: Variables<'a>,
}

impl FailedItem<'_> {
    fn values(&self, variables: &Variables<'_>) -> Values {
        values(std::slice::from_ref(self.item), &variables.at(None))
    }

    /// What an object that gives access is updated to, and the values for that: the recorded ones, with today's lists. Today's valid
    /// inputs count too, unless they are why the item fails.
    fn follow_keys(&self) -> (Made, Values) {
        let Self { renderer, item, today, valid, .. } = self;
        let render = |values: Values| {
            let keys = item.repeated_lists().map(|(_, list)| list.kept_key());
            let kept = keys.filter_map(|key| Some((key.clone(), self.recorded?.note(&key)?.to_owned())));
            let with_kept = values.clone().into_iter().chain(kept).collect();
            (object::make(item, renderer.kinds, &today.with_recorded(&with_kept), Some(today)), values)
        };
        let recorded = self.values(&self.recorded.unwrap_or(*valid));
        let mut with_inputs = recorded.clone();
        copy_keys(item.inputs().into_iter().flat_map(|input| &input.keys), Some(valid), &mut with_inputs);
        let (mut made, values) =
            Some(render(with_inputs)).filter(|(made, _)| made.object.is_some()).unwrap_or_else(|| render(recorded));
        if self.is_known_to_fit() || self.gave_the_object(&made) {
            return (made, values);
        }
        // In doubt the object stays as it is, but groups can still leave a role binding.
        let knows_subjects = renderer
            .bad_inputs(item)
            .iter()
            .all(|input| input.kind != InputType::List || valid.keys_of(input) != [None, None]);
        match &mut made.object {
            Some(object) if is_role_binding(item.gvk()) && knows_subjects => object.manifest["roleRef"] = Value::Null,
            _ => return Default::default(),
        }
        (made, values)
    }

    /// Whether the recorded keys say that the namespace gets this item, and with which values. For that, each bad value needs a recorded
    /// one that is still allowed. A default may never have been in use here, and a value that the class has renamed would fall through
    /// to the next item. A role binding just loses the subjects that read a value which it never had.
    fn is_known_to_fit(&self) -> bool {
        let Self { renderer, item, valid, .. } = self;
        let is_known = |input: &Input| match valid.keys_of(input) {
            [None, None] => {
                is_role_binding(item.gvk())
                    && input.kind != InputType::List
                    && item.condition_inputs().all(|other| **other != *input)
            }
            [Some(annotation), Some(label)] if annotation != label && input.kind != InputType::List => false,
            [Some(value), _] | [_, Some(value)] => input.allows(value),
        };
        let bad = renderer.bad_inputs(item);
        bad.is_empty() || (item.applies(valid, renderer.guarded) == Holds::Yes && bad.into_iter().all(is_known))
    }

    /// Whether the hash in the inventory proves that the object is from this item and the recorded keys.
    fn gave_the_object(&self, updated: &Made) -> bool {
        let as_recorded =
            self.recorded.and_then(|recorded| object::make(self.item, self.renderer.kinds, &recorded, None).object);
        as_recorded.iter().chain(&updated.object).any(self.renderer.is_applied)
    }

    /// Whether a key that decides about the item has changed to a bad value. It has not if only its declaration has.
    fn condition_became_bad(&self) -> bool {
        let Self { renderer, item, today, valid, .. } = self;
        item.applies(today, renderer.guarded) == Holds::Undecided
            && item.condition_inputs().any(|input| input.is_bad(today) && today.keys_of(input) != valid.keys_of(input))
    }

    /// The name of the object today. One that is made from a bad value is unknown.
    fn name(&self) -> Option<String> {
        let template = self.item.leaves().iter().find(|leaf| leaf.path.matches(&NAME)).map(|leaf| &leaf.template);
        let is_bad = template.is_some_and(|template| template.inputs().any(|input| input.is_bad(&self.today)));
        if is_bad { None } else { name(self.item, &self.today) }
    }
}

/// Whether this is a role binding whose role a bad value leaves open. It is never applied, and only says which subjects may stay.
pub(crate) fn has_undecided_role(manifest: &Value) -> bool {
    manifest.get("roleRef") == Some(&Value::Null)
        && manifest["apiVersion"].as_str().is_some_and(|version| version.starts_with(RBAC_GROUP))
}

/// Several items can be that of one role binding. If it is not known which, a subject stays while one of them names it.
fn merge_undecided_role_bindings(withheld: &mut [Withheld]) {
    for at in 0..withheld.len() {
        let Some(object) = withheld[at].last.take_if(|object| has_undecided_role(&object.manifest)) else { continue };
        let mut others = withheld.iter_mut().filter(|other| !other.withdrawn).filter_map(|other| other.last.as_mut());
        match others.find(|other| other.identity == object.identity) {
            Some(other) if has_undecided_role(&other.manifest) => {
                let lists =
                    [&*other, &object].into_iter().filter_map(|binding| binding.manifest["subjects"].as_array());
                other.manifest["subjects"] = lists.flatten().cloned().collect();
            }
            Some(_) => {}
            None => withheld[at].last = Some(object),
        }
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
    for key in keys {
        match from.and_then(|from| from.get(key)) {
            Some(value) => to.insert(key.to_string(), value.to_owned()),
            None => to.remove(&key.to_string()),
        };
    }
}
