//! Asks the cluster about the result of a comparison.
//!
//! The comparison decides what else must be read. Otherwise each plan would list every pod.

use std::collections::BTreeSet;

use anyhow::Result;
use kube::{Client, ResourceExt};
use nsclass_reconcile::catalog::Catalog;
use nsclass_shared::{class::check::Known, identity::ObjectIdentity};

use super::{
    dry_runs::{self, Check, Server},
    new_rights, protection, rights,
};
use crate::{
    commands::plan::{
        change::Input,
        details::Details,
        effects::{Effects, Group},
        entry::{Entry, FailOn, notes},
        findings::{network, workloads},
        read::{Request, files::Files},
    },
    permissions::kinds::ResourceNames,
    preview::{
        classes::{Classes, Environment, class_of},
        items::{self, BlockedItem},
        reader::Reader,
    },
};

/// What the cluster has answered.
#[derive(Default)]
pub(crate) struct Verified {
    /// The groups with the results of dry runs, if there were any.
    pub(crate) groups: Option<Vec<Group>>,
    pub(crate) details: Details,
    pub(crate) entries: Vec<Entry>,
}

/// What a check of items or rights has found.
#[derive(Default)]
struct Blocked {
    items: Vec<BlockedItem>,
    entries: Vec<Entry>,
}

impl Verified {
    fn add(&mut self, Blocked { items, entries }: Blocked) {
        self.details.blocked_items.extend(items);
        self.entries.extend(entries);
    }
}

pub(crate) async fn verify(
    effects: &Effects,
    request: &Request<'_>,
    check: Option<Check>,
    server: &Server,
    input: &Input,
    files: &Files,
    next: &Classes<'_>,
) -> Result<Verified> {
    let Server { client, new_namespaces, .. } = server;
    let mut verified = Verified::default();
    verified.add(check_items(client, input, files, next).await);
    if request.adopt {
        verified.details.adoption = Some(effects.adoption());
    } else {
        verified.entries.extend(notes(input.note_on_adoption("add --adopt")));
    }

    let mut has_checked_rights = false;
    if let Some(check) = check {
        verified.entries.extend(notes(files.dry_run(client, &verified.details.blocked_items).await?));
        let answers = dry_runs::ask(effects, check, server, &input.cluster, &input.edit, next).await;
        verified.groups = Some(answers.groups);
        verified.details.check = Some(answers.asked);
        verified.details.overwritten = answers.overwritten;
        verified.entries.extend(answers.entries);

        let rights = check_all_rights(request, server, input, next).await;
        has_checked_rights = rights.is_ok();
        verified.add(rights.unwrap_or_else(|entries| Blocked { entries, ..Blocked::default() }));
    } else {
        verified.entries.extend(notes(dry_runs::unchecked_recreations(&effects.groups)));
    }
    verified.add(check_new_rights(request, server, input, files, has_checked_rights).await);

    let workloads = workloads::check(&effects.restrictions, client, check.is_some(), new_namespaces).await;
    verified.details.workloads = workloads.findings;
    verified.entries.extend(workloads.not_checked);

    let listed = request.only_namespace().is_none().then_some(input.cluster.namespaces.as_slice());
    let network = network::check(&effects.network_changes, client, listed, new_namespaces).await;
    verified.details.network = network.findings;
    verified.entries.extend(network.not_checked);

    verified.entries.extend(protection::gaps(&effects.protection));
    Ok(verified)
}

/// The configuration and the bindings that cannot be read, if the edit depends on them (class.md C133).
pub(crate) fn unreadable_inputs(
    effects: &Effects,
    settings_error: Option<&String>,
    input: &Input,
    next: &Classes<'_>,
) -> Vec<Entry> {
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
            || effects.protection.reduced_roles.keys().any(applies)
        {
            causes.push(cause);
        }
    }

    let checks = [FailOn::Removals, FailOn::Workloads, FailOn::Network, FailOn::Losses];
    causes
        .into_iter()
        .map(|cause| Entry::not_checked(&checks, format!("the change is not checked, because {cause}")))
        .collect()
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

/// The mistakes in the changed classes, whether or not a namespace has them.
async fn check_items(client: &Client, input: &Input, files: &Files, next: &Classes<'_>) -> Blocked {
    let Environment { settings, kinds, roles, .. } = &input.environment;
    let changed = &input.edit.changed;
    let served = items::read_schemas(client, &**kinds, changed).await;
    let resources = items::read_resources(client, changed).await.map(|served| &served | &files.defined_resources());
    let failures = served.as_ref().err().into_iter().chain(resources.as_ref().err()).cloned();

    let schemas = served.as_ref().ok();
    let known = Known {
        schemas: schemas.as_slice(),
        new_schemas: Some(&files.schemas),
        resources: resources.as_ref().ok(),
        ..Known::new(&settings.policy, &settings.guarded, &**kinds)
    };
    let mut reviews = items::review_all(&input.cluster.classes, changed, next, known);
    reviews.blocked.extend(items::missing_roles(roles, changed));
    Blocked { items: reviews.blocked, entries: notes(failures.chain(reviews.notes)).collect() }
}

/// Asks what `nsclass rbac-check` asks, for the changed classes and those of changed namespaces. The error says why
/// it could not ask.
async fn check_all_rights(
    request: &Request<'_>,
    server: &Server,
    input: &Input,
    next: &Classes<'_>,
) -> Result<Blocked, Vec<Entry>> {
    let edit = &input.edit;
    let unchecked =
        |why: &str| format!("the controller's rights are not checked, because {why}; nsclass rbac-check checks them");
    let Some(controller) = &server.controller else {
        let why = "you may not create SubjectAccessReviews, or its account is not that of the chart";
        return Err(vec![Entry::note(unchecked(why))]);
    };
    let with_included = |class: &str| next.catalog.included_in(class);
    let in_files: BTreeSet<String> = edit.changed.keys().map(String::as_str).flat_map(with_included).collect();
    let requested =
        edit.namespaces.values().filter_map(class_of).chain(edit.labelled.iter().map(|(_, class)| class.as_str()));
    let names: BTreeSet<String> = requested.flat_map(with_included).chain(in_files.clone()).collect();
    let spec = |name: String| next.catalog.get(&name).map(|class| (name, class.data["spec"].clone()));
    let specs = names.into_iter().filter_map(spec).collect();
    let mut texts = Vec::new();
    let missing = match controller.missing(&server.client, specs, &mut texts).await {
        Ok(missing) => missing,
        Err(error) => {
            texts.push(unchecked(&format!("a request failed ({error:#})")));
            return Err(notes(texts).collect());
        }
    };
    let files = crate::input::flags(request.files, request.recursion);
    let config = &input.environment.settings.config;
    let remedies =
        missing.iter().map(|item| rights::remedy(config, if in_files.contains(&item.class) { &files } else { "" }));
    texts.extend(remedies.collect::<BTreeSet<_>>());
    Ok(Blocked { items: missing, entries: notes(texts).collect() })
}

/// Blocks the edit if the controller lacks a right that it newly needs. What cannot be asked goes into the verdict.
async fn check_new_rights(
    request: &Request<'_>,
    server: &Server,
    input: &Input,
    files: &Files,
    has_checked_rights: bool,
) -> Blocked {
    let unknown = |error| Blocked { items: Vec::new(), entries: vec![new_rights::unknown(&error)] };
    let config = &input.environment.settings.config;
    let remedy = rights::remedy(config, &crate::input::flags(request.files, request.recursion));
    let mut classes = match new_rights::find(input, files, &ResourceNames::Cluster(server.kinds.clone())).await {
        Ok(classes) => classes,
        Err(error) => return unknown(error),
    };

    let mut blocked = Blocked::default();
    let mut are_checked = has_checked_rights;
    if !are_checked
        && !classes.is_empty()
        && let Some(controller) = rights::Controller::find(&server.client, config, &[]).await
    {
        match controller.lacking(&mut classes).await {
            Ok(lacking) if lacking.is_empty() => {}
            Ok(items) => blocked = Blocked { items, entries: vec![Entry::note(remedy.clone())] },
            Err(error) => return unknown(error),
        }
        are_checked = true;
    }

    // Then only the kinds whose resource is unknown remain open.
    if are_checked {
        for class in &mut classes {
            class.requirements.clear();
        }
    }
    blocked.entries.extend(new_rights::condition(&classes, &remedy));
    blocked
}
