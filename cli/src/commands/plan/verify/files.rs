//! Checks the result of a comparison as far as files allow (class.md C134).

use futures::FutureExt;
use nsclass_reconcile::live::role_binding::is_role_binding;
use nsclass_shared::{
    class::{check::Known, parse::ReadClass},
    identity::ObjectIdentity,
};

use super::{new_rights, protection, unknown};
use crate::{
    commands::plan::{
        change::Input,
        details::Details,
        effects::Effects,
        entry::{Entry, FailOn, Found, notes},
        findings::{network, workloads},
        read::{DEFAULT_SETTINGS, Request, base::Base, sides::Sides},
    },
    guardrails::object::{Topic, is_placed},
    permissions::kinds::ResourceNames,
    preview::{
        classes::{Classes, Environment},
        items::{self, Reviews},
        keys::SCHEMAS,
    },
};

pub(crate) fn verify(
    effects: &Effects,
    request: &Request<'_>,
    base: &Base,
    next: &Classes<'_>,
) -> (Details, Vec<Entry>) {
    let Base { input, sides, gaps, pruned, .. } = base;
    let mut entries: Vec<Entry> = notes(pruned.clone()).collect();

    let Reviews { blocked: blocked_items, notes: notes_on_items } = check_items(input, sides, next);
    entries.extend(notes(notes_on_items));

    let new = input.cluster.new_namespaces();
    let workloads = workloads::check_files(&effects.restrictions, &effects.protection, &new);
    let network = network::check_files(&effects.network_changes, &input.cluster.namespaces, &new);
    entries.extend(workloads.not_checked);
    entries.extend(network.not_checked);
    entries.extend(protection::gaps(&effects.protection));

    entries.extend_from_slice(gaps);
    entries.extend(gaps_of_adoptions(effects));
    entries.extend(gaps_of_unplaced_bindings(effects, sides));
    entries.extend(check_cluster_roles(input, sides));
    entries.extend(unknown::entries(effects, &network.findings, input, sides, next));
    entries.extend(check_new_rights(input, sides));
    if request.operator.config.is_none() {
        entries.push(Entry::note(DEFAULT_SETTINGS.to_owned()));
    }

    let details =
        Details { blocked_items, workloads: workloads.findings, network: network.findings, ..Details::default() };
    (details, entries)
}

fn check_new_rights(input: &Input, sides: &Sides) -> Option<Entry> {
    let resources = ResourceNames::File(sides.kinds.clone());
    // Without a cluster, there is no request to wait for or to fail.
    let classes = new_rights::find(input, &sides.new, &resources).now_or_never().and_then(Result::ok);
    let remedy = "give them before you apply this, or add the roles that nsclass rbac-check prints to the files";
    new_rights::condition(&classes.unwrap_or_default(), remedy)
}

fn check_items(input: &Input, sides: &Sides, next: &Classes<'_>) -> Reviews {
    let Environment { settings, kinds, .. } = &input.environment;
    let defined = &sides.new.schemas;
    let known = Known {
        schemas: &[defined, &*SCHEMAS],
        new_schemas: Some(defined),
        resources: Some(&sides.kinds.resources().collect()),
        ..Known::new(&settings.policy, &settings.guarded, &**kinds)
    };
    items::review_all(&input.cluster.classes, &input.edit.changed, next, known)
}

/// A namespace in which the base has objects is not new, so what these objects lose counts.
fn gaps_of_adoptions(effects: &Effects) -> Vec<Entry> {
    let gap = |object: &ObjectIdentity| {
        let namespace = object.namespace.as_deref()?;
        let words = format!(
            "the change of {} {namespace}/{} is not checked, because the base lacks its Namespace",
            object.kind, object.name
        );
        Some(Entry::not_checked(FailOn::of(Topic::of(object)?), words))
    };
    effects.protection.adopted_in_new_namespaces.iter().filter_map(gap).collect()
}

/// A binding that names no namespace is in no state, but its subjects lose what its role loses.
fn gaps_of_unplaced_bindings(effects: &Effects, sides: &Sides) -> Vec<Entry> {
    let mut gaps = Vec::new();
    let unplaced = sides.base.plain.iter().filter(|(object, _)| is_role_binding(object) && !is_placed(object));
    for (binding, manifests) in unplaced {
        let is_bound = |role: &&ObjectIdentity| {
            manifests
                .iter()
                .any(|manifest| manifest["roleRef"]["kind"] == role.kind && manifest["roleRef"]["name"] == role.name)
        };
        if let Some(role) = effects.protection.reduced_roles.keys().find(is_bound) {
            let words = format!(
                "{} {} loses permissions, and {} is not checked, because it names no namespace",
                role.kind,
                role.name,
                binding.readable()
            );
            gaps.push(Entry::not_checked(&[FailOn::Losses], words));
        }
    }
    gaps
}

/// A role that leaves the files takes all rights from the subjects that a class binds to it.
fn check_cluster_roles(input: &Input, sides: &Sides) -> Vec<Entry> {
    let mut entries = Vec::new();
    let removed = &sides.base.cluster_roles() - &sides.new.cluster_roles();
    for (name, class) in &input.edit.changed {
        let Ok(class) = ReadClass::of_value(name, class.data["spec"].clone()) else { continue };
        for (role, _) in class.compiled.cluster_roles().iter().filter(|(role, _)| removed.contains(role.as_str())) {
            let loss = format!("ClusterRole {role} leaves the files, but NamespaceClass {name} still binds it");
            entries.push(Entry::note(loss.clone()));
            entries.push(Entry::found(Found::Other, &[FailOn::Losses], loss));
        }
    }
    entries
}
