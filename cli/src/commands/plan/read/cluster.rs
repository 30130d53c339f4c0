//! Reads the classes, namespaces, bindings and roles of a cluster, and makes an edit of the files.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use kube::{ResourceExt, api::DynamicObject};
use nsclass_shared::class::parse::team::team_of;
use serde_json::{Value, json};

use super::{Request, files::Files, keys, manifests};
use crate::{
    commands::plan::change::{Cluster, Edit, Input, homes},
    preview::{
        classes::{Classes, budgets},
        existing::ExistingObjects,
        reader::Reader,
        roles::KnownRoles,
    },
};

pub(crate) async fn read(request: &Request<'_>, files: &Files, reader: &mut Reader) -> Result<Input> {
    let classes = reader.classes().await?;
    let mut edit = Edit {
        changed: files.objects()?,
        deleted: request.delete.to_vec(),
        labelled: request.labelled.clone(),
        manifests: files.manifests.clone(),
        ..Edit::default()
    };
    if request.prune {
        reader.notes.extend(edit.prune(&classes));
    }
    if request.adopt {
        reader.with_data = true;
        if request.files.is_empty() {
            edit.changed = classes.clone();
        }
        let refusing = set_adoption(&mut edit.changed);
        if !refusing.is_empty() {
            let classes = refusing.join(", ");
            reader.notes.push(format!(
                "this plan assumes adoption: Adopt on {classes}; if no field changes, set adoption: IfEqual instead"
            ));
        }
    }

    let only = request.only_namespace();
    let (mut namespaces, (bindings, unreadable_bindings)) =
        tokio::try_join!(reader.namespaces(only), reader.bindings(only))?;
    reader.notes.extend(unreadable_bindings.values().cloned());

    if !edit.changed.is_empty() {
        reader.note_only_sources_of(edit.changed.values());
    }
    let mut environment = reader.environment(request.operator, classes.values().chain(edit.changed.values())).await?;
    if classes.values().chain(edit.changed.values()).any(has_role_bindings) {
        environment.roles = KnownRoles::read(&reader.client, &files.rbac(), |note| reader.notes.push(note)).await;
    }

    let guarded = &environment.settings.guarded;
    edit.namespaces =
        manifests::apply(&reader.client, files.namespaces()?, &mut namespaces, guarded, &mut reader.notes).await?;
    reader.notes.extend(keys::set_in_cluster(&reader.client, &files.keys, &mut edit.namespaces).await?);
    let removed_keys = manifests::removed(&namespaces, &edit.namespaces, guarded);
    if !edit.namespaces.is_empty() {
        homes::pass_keys_on(&namespaces, &mut edit.namespaces, &Classes::new(&classes, &environment));
    }

    environment.budgets = budgets(namespaces.iter().chain(edit.namespaces.values()));
    let teams = files.teams();
    if namespaces.iter().chain(edit.namespaces.values()).any(|namespace| team_of(namespace.labels()).is_some()) {
        environment.teams = reader.teams().await?.into();
    }
    edit.change_teams(&teams, &environment.teams, &namespaces);
    // Files without any team say nothing about teams, which can be kept elsewhere.
    if request.prune && teams.iter().next().is_some() {
        edit.prune_teams(&teams, &environment.teams);
    }

    let cluster = Cluster { classes, namespaces, bindings, unreadable_bindings, ..Cluster::default() };
    Ok(Input {
        cluster,
        edit,
        environment,
        removed_keys,
        existing: ExistingObjects::new(),
        listed_kinds: BTreeSet::new(),
    })
}

/// Sets `adoption: Adopt` on the classes that take nothing over, and returns their names.
fn set_adoption(classes: &mut BTreeMap<String, DynamicObject>) -> Vec<String> {
    let mut refusing = Vec::new();
    for (name, class) in classes {
        let Some(spec) = class.data.get_mut("spec").and_then(Value::as_object_mut) else { continue };
        if spec.get("adoption").is_none_or(|adoption| adoption.is_null() || adoption == "Refuse") {
            spec.insert("adoption".to_owned(), json!("Adopt"));
            refusing.push(name.clone());
        }
    }
    refusing
}

pub(super) fn has_role_bindings(class: &DynamicObject) -> bool {
    class.data["spec"]["resources"].as_array().into_iter().flatten().any(|item| item["roleRef"].is_object())
}
