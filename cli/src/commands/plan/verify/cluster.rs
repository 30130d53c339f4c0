//! Asks the cluster about the result of a comparison.
//!
//! The comparison decides what else must be read. Otherwise each plan would list every pod.

use std::collections::BTreeSet;

use anyhow::Result;
use kube::{Client, ResourceExt};
use nsclass_reconcile::catalog::Catalog;
use nsclass_runtime::sentence;
use nsclass_shared::identity::ObjectIdentity;

use super::{
    counts,
    dry_runs::{self, Check, Server},
    new_rights, rights,
};
use crate::{
    commands::plan::{
        change::{Cluster, Input},
        findings::{network, workloads},
        read::{Request, files::Files},
        report::{
            Report,
            fail_on::{FailOn, Gap},
            losses,
        },
    },
    permissions::kinds::ResourceNames,
    preview::{
        classes::{Classes, class_of},
        items,
        reader::Reader,
    },
};

pub(crate) async fn verify(
    report: &mut Report,
    request: &Request<'_>,
    check: Option<Check>,
    server: &Server,
    input: &Input,
    files: &Files,
    next: &Classes<'_>,
) -> Result<()> {
    check_items(report, &server.client, input, files).await;
    if request.adopt {
        report.adoption = Some(report.adoption());
    } else {
        report.notes.extend(input.note_on_adoption("add --adopt"));
    }

    if let Some(check) = check {
        report.notes.extend(files.dry_run(&server.client, &report.blocked_items).await?);
        dry_runs::ask(report, check, server, &input.cluster, &input.edit, next).await;
    } else {
        report.notes.extend(dry_runs::unchecked_recreations(report));
    }

    let has_checked_rights = check.is_some() && check_all_rights(request, report, server, input, next).await;
    check_new_rights(request, report, server, input, files, has_checked_rights).await;

    check_pods(request, check, report, server, &input.cluster).await;
    losses::sum_up(report);
    Ok(())
}

/// The configuration and the bindings that cannot be read, if the edit depends on them (class.md C133).
pub(crate) fn unreadable_inputs(
    report: &Report,
    settings_error: Option<&String>,
    input: &Input,
    next: &Classes<'_>,
) -> Vec<Gap> {
    let Input { cluster, edit, .. } = input;
    let is_edited = |name: &String| {
        let stored = cluster.classes.get(name).map(|class| &class.data["spec"]);
        edit.deleted.contains(name) || next.catalog.get(name).is_none_or(|new| Some(&new.data["spec"]) != stored)
    };
    let edited_classes: BTreeSet<String> = edit.classes().into_iter().filter(is_edited).collect();

    let mut causes = Vec::new();
    if !edited_classes.is_empty() || edit.labelled.is_some() || !edit.namespaces.is_empty() {
        causes.extend(settings_error);
    }

    for namespace in &cluster.namespaces {
        let Some(cause) = cluster.unreadable_bindings.get(&namespace.name_any()) else { continue };
        let applies = |role: &ObjectIdentity| role.namespace.is_none() || role.namespace == namespace.metadata.name;
        if edit.relabel(namespace).is_some()
            || class_of(namespace).is_some_and(|class| next.has_part(class, &edited_classes))
            || report.protection.reduced_roles.keys().any(applies)
        {
            causes.push(cause);
        }
    }

    let checks = [FailOn::Removals, FailOn::Workloads, FailOn::Network, FailOn::Losses];
    causes.into_iter().map(|cause| Gap::new(&checks, format!("the change is not checked, because {cause}"))).collect()
}

pub(crate) async fn server(check: Option<Check>, files: &Files, reader: &Reader, input: &Input) -> Server {
    let config = &input.environment.settings.config;
    let controller = match check {
        Some(_) => rights::Controller::find(&reader.client, config, &files.rbac()).await,
        None => None,
    };
    Server {
        client: reader.client.clone(),
        kinds: reader.kinds.clone(),
        controller,
        new_schemas: files.schemas.clone(),
        new_namespaces: input.cluster.new_namespaces(),
    }
}

/// Adds the mistakes in the changed classes, whether or not a namespace has them.
async fn check_items(report: &mut Report, client: &Client, input: &Input, files: &Files) {
    let stored = &input.cluster.classes;
    let changed = &input.edit.changed;
    let notes = &mut report.notes;
    let mut blocked = items::check(client, &*input.environment.kinds, stored, changed, &files.schemas, notes).await;
    blocked.extend(items::wrong_values(stored, changed, &blocked, &input.environment.settings.guarded, notes));
    blocked.extend(items::missing_roles(&input.environment.roles, changed));

    let new_keys = counts::new_keys(stored, changed);
    if !new_keys.is_empty() {
        match counts::served_resources(client).await {
            Ok(served) => blocked.extend(counts::mistyped(&new_keys, &(&served | &files.defined_resources()))),
            Err(error) => notes.push(format!("the count/ keys of quotas are not checked: {}", sentence(&error))),
        }
    }
    report.add_blocked(blocked);
}

/// Adds what the change does to workloads and to their traffic.
async fn check_pods(
    request: &Request<'_>,
    check: Option<Check>,
    report: &mut Report,
    server: &Server,
    cluster: &Cluster,
) {
    let Server { client, new_namespaces, .. } = server;
    let restrictions = std::mem::take(&mut report.restrictions);
    report.set_workloads(workloads::check(restrictions, client, check.is_some(), new_namespaces).await);

    let listed = request.only_namespace().is_none().then_some(cluster.namespaces.as_slice());
    let changes = std::mem::take(&mut report.network_changes);
    report.set_network(network::check(changes, client, listed, new_namespaces).await);
}

/// Asks what `nsclass rbac-check` asks, for the changed classes and those of changed namespaces. Returns whether it
/// could ask.
async fn check_all_rights(
    request: &Request<'_>,
    report: &mut Report,
    server: &Server,
    input: &Input,
    next: &Classes<'_>,
) -> bool {
    let edit = &input.edit;
    let unchecked =
        |why: &str| format!("the controller's rights are not checked, because {why}; nsclass rbac-check checks them");
    let Some(controller) = &server.controller else {
        report
            .notes
            .push(unchecked("you may not create SubjectAccessReviews, or its account is not that of the chart"));
        return false;
    };
    let with_included = |class: &str| next.catalog.included_in(class);
    let in_files: BTreeSet<String> = edit.changed.keys().map(String::as_str).flat_map(with_included).collect();
    let requested =
        edit.namespaces.values().filter_map(class_of).chain(edit.labelled.iter().map(|(_, class)| class.as_str()));
    let names: BTreeSet<String> = requested.flat_map(with_included).chain(in_files.clone()).collect();
    let spec = |name: String| next.catalog.get(&name).map(|class| (name, class.data["spec"].clone()));
    let specs = names.into_iter().filter_map(spec).collect();
    let missing = match controller.missing(&server.client, specs, &mut report.notes).await {
        Ok(missing) => missing,
        Err(error) => {
            report.notes.push(unchecked(&format!("a request failed ({error:#})")));
            return false;
        }
    };
    let files = crate::input::flags(request.files, request.recursion);
    let config = &input.environment.settings.config;
    let remedies =
        missing.iter().map(|item| rights::remedy(config, if in_files.contains(&item.class) { &files } else { "" }));
    report.notes.extend(remedies.collect::<BTreeSet<_>>());
    report.add_blocked(missing);
    true
}

/// Blocks the edit if the controller lacks a right that it newly needs. What cannot be asked goes into the verdict.
async fn check_new_rights(
    request: &Request<'_>,
    report: &mut Report,
    server: &Server,
    input: &Input,
    files: &Files,
    has_checked_rights: bool,
) {
    let config = &input.environment.settings.config;
    let remedy = rights::remedy(config, &crate::input::flags(request.files, request.recursion));
    let mut classes = match new_rights::find(input, files, &ResourceNames::Cluster(server.kinds.clone())).await {
        Ok(classes) => classes,
        Err(error) => return report.depend_on(new_rights::unknown(&error)),
    };

    let mut are_checked = has_checked_rights;
    if !are_checked
        && !classes.is_empty()
        && let Some(controller) = rights::Controller::find(&server.client, config, &[]).await
    {
        match controller.lacking(&mut classes).await {
            Ok(lacking) if lacking.is_empty() => {}
            Ok(lacking) => {
                report.notes.push(remedy.clone());
                report.add_blocked(lacking);
            }
            Err(error) => return report.depend_on(new_rights::unknown(&error)),
        }
        are_checked = true;
    }

    // Then only the kinds whose resource is unknown remain open.
    if are_checked {
        for class in &mut classes {
            class.requirements.clear();
        }
    }
    if let Some(condition) = new_rights::condition(&classes, &remedy) {
        report.depend_on(condition);
    }
}
