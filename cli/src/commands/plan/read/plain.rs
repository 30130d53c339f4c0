//! Turns the plain guardrails of both sides into objects and writes, or says why it cannot (class.md C134).

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use kube::ResourceExt;
use nsclass_reconcile::live::role_binding::is_role_binding;
use nsclass_shared::{identity::ObjectIdentity, text::first_few};
use serde_json::Value;

use super::sides::Sides;
use crate::{
    commands::plan::{
        change::{Cluster, Edit},
        entry::{Entry, FailOn},
    },
    guardrails::{
        grant::{Grant, is_role},
        object::{Topic, is_placed, is_same, may_refuse_more},
        permissions::aggregation::selectors,
    },
};

pub(super) const NO_NAMESPACE: &str = "it names no namespace";
pub(super) const UNKNOWN_NAMESPACE: &str = "the base lacks its Namespace";

type Manifests = [Arc<Value>];

/// The objects that cannot be compared, by the reason and by the checks that they could fail.
#[derive(Default)]
pub(super) struct Unchecked(BTreeMap<(&'static str, Vec<FailOn>), Vec<String>>);

impl Unchecked {
    pub(super) fn add(&mut self, object: &ObjectIdentity, reason: &'static str, checks: Vec<FailOn>) {
        let place = object.namespace.as_ref().map(|namespace| format!("{namespace}/")).unwrap_or_default();
        self.0.entry((reason, checks)).or_default().push(format!("{} {place}{}", object.kind, object.name));
    }

    pub(super) fn into_gaps(self, what: &str) -> Vec<Entry> {
        let gaps = self.0.into_iter().map(|((reason, checks), names)| {
            Entry::not_checked(
                &checks,
                format!("{what} of {} is not checked, because {reason}", first_few(names, ", ")),
            )
        });
        gaps.collect()
    }
}

pub(super) fn add(sides: &Sides, cluster: &mut Cluster, edit: &mut Edit) -> Vec<Entry> {
    // A namespace in which the base has objects is not new, although only the new side has its manifest.
    let inhabited: BTreeSet<String> = sides.base.plain.keys().filter_map(|object| object.namespace.clone()).collect();
    let named: BTreeSet<String> = cluster.namespaces.iter().map(ResourceExt::name_any).collect();
    let known = &named - &(&inhabited & &cluster.new_namespaces());

    let mut unchecked = Unchecked::default();
    for object in sides.base.plain.keys().chain(sides.new.plain.keys()).collect::<BTreeSet<_>>() {
        let [old, new] = [&sides.base, &sides.new].map(|files| files.plain.get(object).map_or(&[][..], Vec::as_slice));
        if is_placed(object) {
            cluster.objects.extend(old.last().map(|manifest| (object.clone(), manifest.clone())));
        }

        let doubt = match &object.namespace {
            _ if !is_placed(object) => Some(NO_NAMESPACE),
            _ if is_role(object) => hides_parts(old, new).then_some("the aggregation of its rules changes"),
            Some(namespace) if !known.contains(namespace) => Some(UNKNOWN_NAMESPACE),
            _ => (old.len().max(new.len()) > 1).then_some("the files have it more than once"),
        };
        match doubt.map(|reason| (reason, checks_at_risk(object, old, new))) {
            Some((reason, checks)) if !checks.is_empty() => unchecked.add(object, reason, checks),
            _ if is_placed(object) => drop(edit.objects.insert(object.clone(), new.last().cloned())),
            _ => {}
        }
    }

    unchecked.into_gaps("the change")
}

/// Whether the result depends on parts of an aggregated role that the files may lack.
fn hides_parts(old: &Manifests, new: &Manifests) -> bool {
    let Some(old) = old.last() else { return false };
    let new = new.last().map_or(&Value::Null, Arc::as_ref);
    old["aggregationRule"].is_null() != new["aggregationRule"].is_null()
        || selectors(old).iter().any(|selector| !selectors(new).contains(selector))
}

/// The checks that an edit could fail, if nothing is known about the other objects of its namespace.
pub(super) fn checks_at_risk(object: &ObjectIdentity, old: &Manifests, new: &Manifests) -> Vec<FailOn> {
    // Of two manifests for one object, either can be applied last.
    let gains_a_rival = is_placed(object) && !old.is_empty() && new.len() > old.len();
    let keeps_all = !gains_a_rival
        && each_has_a_match(old, new, |old, new| {
            if is_role_binding(object) {
                let grants = Grant::all_in(new);
                Grant::all_in(old).iter().all(|grant| grants.contains(grant))
            } else {
                is_same(object, Some(old), Some(new))
            }
        });

    let mut checks = if keeps_all { Vec::new() } else { vec![FailOn::Losses] };
    match Topic::of(object) {
        // A new policy can open or cut traffic too.
        Some(Topic::Traffic) if !keeps_all || old.len() != new.len() => return FailOn::of(Topic::Traffic).to_vec(),
        Some(Topic::Limits) if !each_has_a_match(new, old, |new, old| !may_refuse_more(object, old, new)) => {
            checks.push(FailOn::Workloads);
        }
        _ => {}
    }
    checks
}

/// Only their order tells manifests with one identity apart.
fn each_has_a_match(side: &Manifests, others: &Manifests, matches: impl Fn(&Arc<Value>, &Arc<Value>) -> bool) -> bool {
    let mut others = others.iter();
    side.iter().all(|manifest| others.any(|other| matches(manifest, other)))
}
