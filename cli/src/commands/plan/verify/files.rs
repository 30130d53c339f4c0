//! Checks the result of a comparison as far as files allow (class.md C134).

use futures::FutureExt;
use nsclass_reconcile::live::role_binding::is_role_binding;
use nsclass_shared::{
    class::ReadClass,
    identity::{Gvk, ObjectIdentity},
};

use super::{counts, new_rights, unknown};
use crate::{
    commands::plan::{
        change::Input,
        findings::{network, workloads},
        read::{Request, base::Base, sides::Sides},
        report::{
            DEFAULT_SETTINGS, FromFiles, Report,
            fail_on::{FailOn, Gap},
            losses,
        },
    },
    guardrails::object::{Topic, is_placed},
    permissions::kinds::ResourceNames,
    preview::{classes::Classes, items, keys::SCHEMAS},
};

pub(crate) fn verify(report: &mut Report, request: &Request<'_>, base: &Base, next: &Classes<'_>) {
    let Base { input, sides, gaps, removed_namespaces, pruned } = base;
    report.from_files = Some(FromFiles {
        namespaces: input.cluster.namespaces.len(),
        removed_namespaces: removed_namespaces.clone(),
        edits_namespaces: !input.edit.namespaces.is_empty(),
    });
    report.notes.extend(pruned.clone());

    check_items(report, input, sides);
    let new = input.cluster.new_namespaces();
    report.set_workloads(workloads::check_files(&report.restrictions, &report.protection, &new));
    report.set_network(network::check_files(&report.network_changes, &input.cluster.namespaces, &new));
    losses::sum_up(report);
    report.add_gaps(gaps.clone());
    report.add_gaps(gaps_of_adoptions(report));
    report.add_gaps(gaps_of_unplaced_bindings(report, sides));
    check_cluster_roles(report, input, sides);
    unknown::add_to(report, input, sides, next);
    check_new_rights(report, input, sides);
    if request.operator.config.is_none() {
        report.notes.push(DEFAULT_SETTINGS.to_owned());
    }
}

fn check_new_rights(report: &mut Report, input: &Input, sides: &Sides) {
    let resources = ResourceNames::File(sides.kinds.clone());
    // Without a cluster, there is no request to wait for or to fail.
    let classes = new_rights::find(input, &sides.new, &resources).now_or_never().and_then(Result::ok);
    let remedy = "give them before you apply this, or add the roles that nsclass rbac-check prints to the files";
    if let Some(condition) = new_rights::condition(&classes.unwrap_or_default(), remedy) {
        report.depend_on(condition);
    }
}

fn check_items(report: &mut Report, input: &Input, sides: &Sides) {
    let stored = &input.cluster.classes;
    let changed = &input.edit.changed;
    let defined = &sides.new.schemas;
    let schemas = |gvk: &Gvk| if defined.has(gvk) { defined } else { &*SCHEMAS };
    let notes = &mut report.notes;
    let mut blocked = items::check_against(schemas, &*input.environment.kinds, stored, changed, defined, notes);
    blocked.extend(items::wrong_values(stored, changed, &blocked, &input.environment.settings.guarded, notes));
    blocked.extend(counts::mistyped(&counts::new_keys(stored, changed), &sides.kinds.resources().collect()));
    report.add_blocked(blocked);
}

/// A namespace in which the base has objects is not new, so what these objects lose counts.
fn gaps_of_adoptions(report: &Report) -> Vec<Gap> {
    let gap = |object: &ObjectIdentity| {
        let namespace = object.namespace.as_deref()?;
        let words = format!(
            "the change of {} {namespace}/{} is not checked, because the base lacks its Namespace",
            object.kind, object.name
        );
        Some(Gap::new(FailOn::of(Topic::of(object)?), words))
    };
    report.protection.adopted_in_new_namespaces.iter().filter_map(gap).collect()
}

/// A binding that names no namespace is in no state, but its subjects lose what its role loses.
fn gaps_of_unplaced_bindings(report: &Report, sides: &Sides) -> Vec<Gap> {
    let mut gaps = Vec::new();
    let unplaced = sides.base.plain.iter().filter(|(object, _)| is_role_binding(object) && !is_placed(object));
    for (binding, manifests) in unplaced {
        let is_bound = |role: &&ObjectIdentity| {
            manifests
                .iter()
                .any(|manifest| manifest["roleRef"]["kind"] == role.kind && manifest["roleRef"]["name"] == role.name)
        };
        if let Some(role) = report.protection.reduced_roles.keys().find(is_bound) {
            let words = format!(
                "{} {} loses permissions, and {} is not checked, because it names no namespace",
                role.kind,
                role.name,
                binding.readable()
            );
            gaps.push(Gap::new(&[FailOn::Losses], words));
        }
    }
    gaps
}

/// A role that leaves the files takes all rights from the subjects that a class binds to it.
fn check_cluster_roles(report: &mut Report, input: &Input, sides: &Sides) {
    let removed = &sides.base.cluster_roles() - &sides.new.cluster_roles();
    for (name, class) in &input.edit.changed {
        let Ok(class) = ReadClass::of_value(name, class.data["spec"].clone()) else { continue };
        for (role, _) in class.compiled.cluster_roles().iter().filter(|(role, _)| removed.contains(role.as_str())) {
            let loss = format!("ClusterRole {role} leaves the files, but NamespaceClass {name} still binds it");
            report.notes.push(loss.clone());
            report.losses.push(loss);
        }
    }
}
