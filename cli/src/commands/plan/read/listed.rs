//! Lists the guardrails of a cluster, and turns those of the files into writes (class.md C133).

use std::collections::BTreeSet;

use kube::{
    Api, Client, ResourceExt,
    api::{ApiResource, DynamicObject, GroupVersionKind, ObjectList},
};
use nsclass_reconcile::live::role_binding::is_role_binding;
use nsclass_runtime::sentence;
use nsclass_shared::{
    identity::{ObjectIdentity, RBAC_GROUP},
    text::first_few,
};
use serde_json::json;

use super::{cluster::has_role_bindings, files::Files};
use crate::{
    commands::plan::{
        change::Input,
        entry::{Entry, FailOn, Gap},
    },
    guardrails::{
        Objects,
        limits::{QUOTA, RANGE},
        object::{Topic, is_placed, reduced},
        traffic::policy::NETWORKING_GROUP,
    },
    pages,
};

/// The kinds that are read together, with their API group.
const KINDS: [(Topic, &str, &[&str]); 4] = [
    (Topic::Access, RBAC_GROUP, &["ClusterRole", "ClusterRoleBinding", "Role", "RoleBinding"]),
    (Topic::Limits, "", &[QUOTA]),
    (Topic::Limits, "", &[RANGE]),
    (Topic::Traffic, NETWORKING_GROUP, &["NetworkPolicy"]),
];

/// Reads what is needed to judge changes of these `kinds`, unless it was read before.
pub(crate) async fn add(client: &Client, kinds: &BTreeSet<String>, files: &Files, input: &mut Input) -> Vec<Entry> {
    let mut gaps = Vec::new();
    for (topic, group, together) in KINDS {
        if together.iter().all(|kind| !kinds.contains(*kind) || input.listed_kinds.contains(*kind)) {
            continue;
        }

        let mut forbidden = Vec::new();
        for &kind in together {
            input.listed_kinds.insert(kind.to_owned());
            let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, "v1", kind));
            match add_kind(client, &resource, files, input).await {
                Ok(()) => {}
                Err(error) if kind == "ClusterRole" && needs_cluster_roles(files, input) => {
                    let names = first_few(files.cluster_roles(), ", ");
                    let cause = format!("the rules of ClusterRole {names} are not compared: {}", sentence(&error));
                    gaps.push(Entry::not_checked(FailOn::of(topic), cause));
                }
                Err(error) if pages::is_forbidden(&error) => forbidden.push(resource.plural),
                Err(error) => {
                    let cause = format!("the {} cannot be listed: {}", resource.plural, sentence(&error));
                    gaps.push(Entry::not_checked(FailOn::of(topic), cause));
                }
            }
        }
        if !forbidden.is_empty() {
            let what = format!("{} outside classes, because you may not list them", forbidden.join(", "));
            gaps.push(Entry::gap(Gap::LeftOut, FailOn::of(topic), what));
        }
    }
    input.listed_kinds.extend(kinds.iter().cloned());
    gaps
}

/// Names the guardrails of the files that could not be looked up. Nothing says that they are edited.
pub(crate) fn left_out(files: &Files, input: &Input) -> Vec<Entry> {
    let mut gaps = Vec::new();
    for topic in [Topic::Access, Topic::Limits, Topic::Traffic] {
        let of_topic = files.plain.keys().filter(|object| Topic::of(object) == Some(topic));
        let names = first_few(
            of_topic.filter(|object| !input.edit.objects.contains_key(object)).map(ObjectIdentity::readable),
            ", ",
        );
        if !names.is_empty() {
            let or_plugin = if topic == Topic::Traffic { ", or is for a network plugin" } else { "" };
            let what = format!("{names}, because the manifest names no namespace{or_plugin}");
            gaps.push(Entry::gap(Gap::Tolerated, FailOn::of(topic), what));
        }
    }
    gaps
}

fn needs_cluster_roles(files: &Files, input: &Input) -> bool {
    !files.cluster_roles().is_empty()
        && (files.plain.keys().any(is_role_binding) || input.cluster.classes.values().any(has_role_bindings))
}

/// If the list fails, the manifests of the files are taken to be applied already.
async fn add_kind(client: &Client, resource: &ApiResource, files: &Files, input: &mut Input) -> kube::Result<()> {
    let listed = list(client, resource).await;
    for (object, manifests) in &files.plain {
        if is_placed(object) && object.group == resource.group && object.kind == resource.kind {
            input.edit.objects.insert(object.clone(), manifests.last().cloned());
            if listed.is_err() {
                input.cluster.objects.extend(manifests.last().map(|manifest| (object.clone(), manifest.clone())));
            }
        }
    }

    input.cluster.objects.extend(listed?);
    input.cluster.has_all_role_bindings |= resource.kind == "RoleBinding";
    Ok(())
}

/// Each page is reduced before the next one is read, to save memory.
async fn list(client: &Client, resource: &ApiResource) -> kube::Result<Objects> {
    let reduce = |mut live: DynamicObject| {
        let ApiResource { group, kind, .. } = resource.clone();
        let object = ObjectIdentity { group, kind, namespace: live.namespace(), name: live.name_any() };
        live.data["metadata"] = json!({ "labels": live.metadata.labels });
        let content = reduced(&object, &live.data);
        (object, content)
    };

    let api = Api::<DynamicObject>::all_with(client.clone(), resource);
    let objects = pages::served(async |page| {
        let ObjectList { types, metadata, items } = api.list(&page).await?;
        Ok(ObjectList { types, metadata, items: items.into_iter().map(reduce).collect() })
    });
    Ok(objects.await?.into_iter().collect())
}
