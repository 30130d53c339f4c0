//! The second step of rendering: what a failed item keeps and loses (class.md C50).
//!
//! It keeps its object, which is rendered with the recorded keys so that it can be repaired. An object that gives access still loses
//! what today's keys no longer give.

use std::collections::BTreeSet;

use super::attempt::{Attempt, Cause, Failure, Rejection};
use super::object::{self, Made};
use super::{Rendered, RenderedObject, Renderer, Withheld, access, gives_access, name, unnamed, values};
use crate::class::finding::most_of;
use crate::class::rank::Rank;
use crate::class::rights::RBAC_GROUP;
use crate::class::roles::is_role_binding;
use crate::class::template::Variable;
use crate::class::variables::Variables;
use crate::class::{list, trust};
use crate::identity::{GroupKind, Gvk};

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
        for repeat in items.iter().flat_map(|item| item.repeats()) {
            all.record_list(&repeat.holders, &self.today, recorded);
        }
        if let Some(recorded) = recorded.filter(|recorded| self.class.values(recorded) != all.values) {
            all.revoked = self.revoked_grants(recorded);
        }
        for failure in failures {
            self.withhold(failure, recorded, &mut all);
        }
        all.withheld.extend(rejected.into_iter().map(|(object, rejection)| withhold_rejected(object, rejection)));
        all.withheld.sort_by_key(|withheld| withheld.item.index);
        for item in items {
            // What fails keeps its recorded values, but access follows its lists.
            let repeats = if gives_access(&item.gvk().group, &item.gvk().kind) { item.repeats() } else { &[] };
            for holders in repeats.iter().map(|repeat| &repeat.holders[..]).chain([item.list()]) {
                all.record_list(holders, &self.today, recorded);
            }
        }
        all
    }

    /// The grants that give less with today's keys than with the recorded ones.
    fn revoked_grants(&self, recorded: &Variables<'_>) -> BTreeSet<(GroupKind, String)> {
        let Self { class, kinds, guarded, today, .. } = self;
        // An unknown kind can be a mistyped one.
        let may_grant = |kind: &Gvk| kind.group == RBAC_GROUP || !kinds.scope(kind).is_served();
        let mut revoked = BTreeSet::new();
        for item in class.items().iter().filter(|item| may_grant(item.gvk())) {
            if trust::applies(item, recorded, guarded) && item.holders().all(|holder| guarded.trusts(holder)) {
                let applies = trust::applies(item, today, guarded);
                let names = access::revoked(item, applies, &item.variables(today), &item.variables(recorded));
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

        let kept = match (cause, gives_access(&gvk.group, &gvk.kind), recorded) {
            // After a switch of classes, nothing is recorded yet.
            (Cause::Keys, true, _) => object::make(item, self.kinds, &recorded.unwrap_or(today), Some(&today)),
            // This is only repaired. An object that gives access is updated, so its values must not be a tenant's.
            (Cause::Keys | Cause::NotAllowed, false, Some(recorded)) => object::make(item, self.kinds, &recorded, None),
            _ => Made::default(),
        };
        if let (Some(_), Some(recorded)) = (&kept.object, recorded) {
            all.values.extend(values(std::slice::from_ref(item), &recorded.at(None)));
        }

        let withdrawn = access::is_withdrawn(item, &today, recorded.as_ref(), kept.object.as_ref())
            || (gvk.group == RBAC_GROUP && (is_emptied || kept.is_emptied));
        let name = match name(item, &today) {
            None if withdrawn => recorded.and_then(|recorded| name(item, &recorded)),
            name => name,
        };
        if name.is_none() && !withdrawn && Rank::of(&gvk.group, &gvk.kind) == Rank::Grant {
            let names = unnamed::possible_names(item, &today, recorded.as_ref());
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

impl Rendered {
    /// Records the latest value of a list that could be read. The next rendering compares the list with that.
    fn record_list(&mut self, holders: &[Variable], today: &Variables<'_>, recorded: Option<&Variables<'_>>) {
        let readable = if list::in_order(holders, today).is_ok() { Some(today) } else { recorded };
        for holder in holders {
            self.values.remove(&holder.to_string());
            self.values.extend(readable.and_then(|keys| Some((holder.to_string(), keys.get(holder)?.to_owned()))));
        }
    }
}
