//! The controller takes over what a release stored, with the configuration and the licence of that release.

use std::{collections::BTreeMap, path::Path};

use anyhow::{Context, Result, ensure};
use jiff::Timestamp;
use k8s_openapi::api::{apps::v1::ControllerRevision, core::v1::ConfigMap};
use kube::{
    Api, ResourceExt,
    api::{ListParams, Patch, PatchParams},
};
use nsclass_shared::{
    api::conditions::MISTYPED_KEYS,
    names::{AGREED_STATE_LABEL, RESTORED_ANNOTATION, REVISION_LABEL},
};
use nsclass_testkit::{
    ControlPlane, Identity, Operator, OperatorOptions, Program, ScratchDir, eventually,
    git_server::Origin,
    released::{
        export::{CLONES, Export, REPOSITORY, objects},
        read, releases,
    },
    says,
};
use serde_json::{Value, json};

use super::restore::{restore, times_in};

/// The fields that an upgrade must not change in any object that has them.
const KEPT: [&str; 42] = [
    "/metadata/uid",
    "/metadata/annotations/nsclass.io~1became-latest",
    "/metadata/annotations/nsclass.io~1drift",
    "/metadata/annotations/nsclass.io~1except-until",
    "/metadata/annotations/nsclass.io~1expired",
    "/metadata/annotations/nsclass.io~1expires-at",
    "/metadata/annotations/nsclass.io~1first-number",
    "/metadata/annotations/nsclass.io~1immutable",
    "/metadata/annotations/nsclass.io~1kept",
    "/metadata/annotations/nsclass.io~1known-uid",
    "/metadata/annotations/nsclass.io~1restored",
    "/metadata/annotations/nsclass.io~1selected",
    "/metadata/annotations/nsclass.io~1suspend",
    "/metadata/annotations/nsclass.io~1taken-back",
    "/metadata/annotations/nsclass.io~1undo",
    "/metadata/annotations/nsclass.io~1unfinished",
    "/metadata/labels/nsclass.io~1name",
    "/metadata/labels/pod-security.kubernetes.io~1enforce",
    "/data",
    "/imagePullSecrets",
    "/revision",
    "/rules",
    "/spec",
    "/subjects",
    "/status/exceptions",
    "/status/failures",
    "/status/fields",
    "/status/haltedBy",
    "/status/leftInstance",
    "/status/objectsGo/at",
    "/status/outOfScope",
    "/status/promotion",
    "/status/revision",
    "/status/rollout/previous",
    "/status/rollout/step",
    "/status/rolloutRecord/canaries",
    "/status/rolloutRecord/earlierRevisions",
    "/status/rolloutRecord/passed",
    "/status/rolloutRecord/replaced",
    "/status/rolloutRecord/startedAt",
    "/status/values",
    "/status/waitsUntil",
];

/// Fields inside the values of [`KEPT`], and of inventories, that only some objects have.
const INNER_FIELDS: [&str; 10] = [
    "asksToPrune",
    "endsGrant",
    "grantUid",
    "isFromGitops",
    "leftOut",
    "left_out",
    "reasonBefore",
    "unproven",
    r#""found":true"#,
    r#""mistyped":true"#,
];

#[tokio::test]
async fn nothing_that_a_release_stored_is_deleted_or_recreated() -> Result<()> {
    let mut stored = Vec::new();
    for release in releases()? {
        stored.extend(upgrade(&release).await.with_context(|| format!("upgrade from {}", release.display()))?);
    }
    for field in KEPT {
        ensure!(stored.iter().any(|object| object.pointer(field).is_some()), "no export has {field}");
    }
    ensure!(stored.iter().any(|object| condition(object, MISTYPED_KEYS).is_some()), "no export has a mistyped key");
    let text = json!(stored).to_string();
    for field in INNER_FIELDS {
        ensure!(text.contains(field), "no export has {field}");
    }
    Ok(())
}

/// Returns the objects that the release stored.
async fn upgrade(release: &Path) -> Result<Vec<Value>> {
    let text = read(&release.join("export.json"))?;
    let Export { files, .. } = serde_json::from_str(&text)?;
    let origin = Origin::with(&files.iter().map(|(path, text)| (&**path, &**text)).collect::<Vec<_>>())?;
    // Exports have the same cluster-scoped names, so each needs a control plane to itself.
    let cp = ControlPlane::exclusive().await?;
    let mut export: Export = serde_json::from_str(&text.replace(REPOSITORY, &origin.path().to_string_lossy()))?;
    add_retired_conditions(&mut export);
    restore(&cp, &export).await?;
    let (old_revisions, before): (BTreeMap<_, _>, BTreeMap<_, _>) =
        snapshot(&cp).await?.into_iter().partition(|(_, object)| is_revision_of_old_kind(object));
    let mark = cp.audit().mark().await?;
    if export.objects.iter().any(|object| object.labels().contains_key(AGREED_STATE_LABEL)) {
        // Without the stored state, a change during the upgrade would be a conflict and not reach Git.
        set_level(&cp, "debug").await?;
    }

    let clones = ScratchDir::new("nsclass-clones-")?;
    let config = read(&release.join("config.yaml"))?.replace(CLONES, &clones.path().to_string_lossy());
    let operator =
        Operator::start(&cp, OperatorOptions { config: config.clone(), ..OperatorOptions::default() }).await?;
    let writer = Operator::start_writer(cp.kubeconfig("writer", &Identity::Admin)?, &config).await?;
    ensure_working(&cp, [&operator, &writer], &origin).await?;
    ensure!(origin.files()? == files, "the folder has changed: {:?}", origin.files()?);
    // The status of a class follows its bindings a few seconds later.
    eventually("everything is as ready as before", async || ensure_as_ready(&before, &snapshot(&cp).await?)).await?;
    eventually("the revisions are moved", async || ensure_moved(&old_revisions, &snapshot(&cp).await?)).await?;
    ensure_undone_only_once(&cp, &before).await?;
    operator.program().terminate().await?;
    writer.program().terminate().await?;

    let mut after = snapshot(&cp).await?;
    take_marks_of_dropped_grants(&mut after)?;
    for (name, old) in &before {
        // A deleted class goes as soon as its bindings have recorded the deletion.
        if old["metadata"]["deletionTimestamp"].is_string() {
            continue;
        }
        let new = after.get(name).with_context(|| format!("{name} was deleted"))?;
        for field in KEPT.iter().filter(|field| old.pointer(field).is_some()) {
            ensure!(old.pointer(field) == new.pointer(field), "{field} of {name} has changed:\n{old}\n{new}");
        }
        ensure!(flagged(old) == flagged(new), "the inventory of {name} has other flags:\n{old}\n{new}");
        let [had, has] = [old, new].map(|object| condition(object, MISTYPED_KEYS));
        ensure!(had.is_none() || had == has, "{name} no longer reports its mistyped key:\n{old}\n{new}");
        ensure!(announced(old) == announced(new), "the removal of {name} has another time:\n{old}\n{new}");
    }
    for (name, object) in after.iter().filter(|(name, _)| !before.contains_key(*name)) {
        ensure!(object["metadata"]["namespace"] == "nsclass-system", "{name} was created");
    }
    ensure_moved(&old_revisions, &after)?;
    let is_moved = |name: &str| old_revisions.contains_key(&format!("ControllerRevision nsclass-system/{name}"));
    let deletes = cp.audit().since(mark).await?.verb("delete");
    let deletes = deletes.filter(|request| request.resource != "controllerrevisions.apps" || !is_moved(&request.name));
    ensure!(deletes.is_empty(), "{deletes:?}");
    Ok(before.into_values().chain(old_revisions.into_values()).collect())
}

/// The class of each timed grant in the exports has dropped it, and its exception now records that too (class.md C77).
fn take_marks_of_dropped_grants(objects: &mut BTreeMap<String, Value>) -> Result<()> {
    let lists = objects.values_mut().filter_map(|object| object.pointer_mut("/status/exceptions")?.as_array_mut());
    for exception in lists.flatten().filter_map(Value::as_object_mut) {
        let dropped = exception.remove("dropped");
        ensure!(dropped.as_ref() == exception.get("endsGrant"), "dropped is {dropped:?} in {exception:?}");
    }
    Ok(())
}

fn is_revision_of_old_kind(object: &Value) -> bool {
    object["kind"] == "ControllerRevision" && object["metadata"]["labels"][REVISION_LABEL].is_string()
}

/// Each revision has its own kind now, with the same content, time and annotations (class.md C71).
fn ensure_moved(old_revisions: &BTreeMap<String, Value>, after: &BTreeMap<String, Value>) -> Result<()> {
    for (name, old) in old_revisions {
        ensure!(!after.contains_key(name), "{name} still exists");
        let new_name = name.replacen("ControllerRevision", "NamespaceClassRevision", 1);
        let new = after.get(&new_name).with_context(|| format!("{name} was lost"))?;

        let first_stored_at = &old["metadata"]["creationTimestamp"];
        let spec = json!({ "number": old["revision"], "classes": old["data"], "firstStoredAt": first_stored_at });
        ensure!(new["spec"] == spec, "{name} has changed:\n{old}\n{new}");
        for (key, value) in old["metadata"]["annotations"].as_object().into_iter().flatten() {
            ensure!(new["metadata"]["annotations"][key] == *value, "{key} of {name} has changed:\n{old}\n{new}");
        }
    }
    Ok(())
}

/// The marks of the release's undo stop a second undo, which would bring the edit back or go further back.
async fn ensure_undone_only_once(cp: &ControlPlane, stored: &BTreeMap<String, Value>) -> Result<()> {
    for class in stored.values().filter(|object| object["metadata"]["annotations"][RESTORED_ANNOTATION].is_string()) {
        let name = class["metadata"]["name"].as_str().context("a class has no name")?;
        let undo = Program::named("nsclass").args(["rollout", "undo", name]);
        let said = undo.env("KUBECONFIG", cp.kubeconfig("undo", &Identity::Admin)?).exits_with(2).await?;
        says(&said, &["nothing was changed", "--to-revision"])?;
    }
    Ok(())
}

fn ensure_as_ready(before: &BTreeMap<String, Value>, after: &BTreeMap<String, Value>) -> Result<()> {
    for (name, old) in before.iter().filter(|(_, old)| old["metadata"]["deletionTimestamp"].is_null()) {
        let new = after.get(name).with_context(|| format!("{name} was deleted"))?;
        // Some exports have a class that is ready in the middle of a rollout.
        let unknown = json!("Unknown");
        let is_rolling = old["status"]["rollout"].is_object() && old["status"]["haltedBy"].is_null();
        let ready = condition(old, "Ready").map(|was| if is_rolling && was == "True" { &unknown } else { was });
        // A rollback was a conflict in 0.14. Now it is the write of an applier, and stays out of Git as well.
        let known = json!("True");
        let ready = if old["status"].to_string().contains("it was rolled back") { Some(&known) } else { ready };
        ensure!(ready == condition(new, "Ready"), "Ready of {name} is wrong:\n{old}\n{new}");
    }
    Ok(())
}

/// Adds the conditions that 7856488 leaves behind after a held removal and after drift.
fn add_retired_conditions(export: &mut Export) {
    for object in &mut export.objects {
        let kind = match object.name_any().as_str() {
            "staged" => "GuardEngaged",
            "steady" => "Drifted",
            _ => continue,
        };
        if let Some(Value::Array(conditions)) = object.data.pointer_mut("/status/conditions") {
            let mut condition = conditions[0].clone();
            condition["type"] = kind.into();
            conditions.push(condition);
        }
    }
}

/// Waits until the controller and the writer show that they work with the stored objects: they repair, commit and count.
async fn ensure_working(cp: &ControlPlane, [operator, writer]: [&Operator; 2], origin: &Origin) -> Result<()> {
    let (maps, params) = (|namespace| Api::<ConfigMap>::namespaced(cp.admin(), namespace), PatchParams::default());
    // In the middle of a rollout, `waiting` can be repaired only from the stored revision.
    for namespace in ["steady", "canary", "waiting"] {
        let data = maps(namespace).get("about").await?.data;
        maps(namespace).patch("about", &params, &Patch::Merge(json!({ "data": null }))).await?;
        eventually(format!("the ConfigMap in {namespace} is repaired"), async || {
            let now = maps(namespace).get("about").await?.data;
            ensure!(now == data, "{now:?}");
            Ok(())
        })
        .await?;
    }
    // Some exports have no agreed state, so a change before the first comparison would be a conflict.
    eventually("the agreed state is stored", async || {
        let stored =
            Api::<ControllerRevision>::all(cp.admin()).list(&ListParams::default().labels(AGREED_STATE_LABEL)).await?;
        ensure!(!stored.items.is_empty());
        Ok(())
    })
    .await?;
    for level in ["debug", "info"] {
        set_level(cp, level).await?;
        eventually("the change is in Git", async || {
            let files = origin.files()?;
            ensure!(files.values().any(|text| text.contains(&format!("level: {level}"))), "{files:?}");
            Ok(())
        })
        .await?;
    }
    eventually("the status and the metrics are current", async || {
        let all = snapshot(cp).await?;
        let counts = &all["NamespaceClass /staged"]["status"]["namespaces"];
        ensure!(*counts == json!({ "total": 2, "ready": 2, "failing": 0 }), "{counts}");
        for (name, retired) in
            [("NamespaceClass /staged", "GuardEngaged"), ("NamespaceClassBinding /steady", "Drifted")]
        {
            ensure!(condition(&all[name], retired).is_none(), "{name} still has the condition {retired}");
        }
        ensure!(writer.metric("nsclass_writeback_commits_total").await? >= 2.0, "the commits are not counted");
        ensure!(operator.metric("nsclass_licence_state{state=\"Valid\"}").await? > 0.0, "the licence is not valid");
        Ok(())
    })
    .await
}

async fn set_level(cp: &ControlPlane, level: &str) -> Result<()> {
    let patch = Patch::Merge(json!({ "data": { "level": level } }));
    let as_person = PatchParams { field_manager: Some("kubectl-patch".into()), ..PatchParams::default() };
    Api::<ConfigMap>::namespaced(cp.admin(), "steady").patch("settings", &as_person, &patch).await?;
    Ok(())
}

/// The objects by `Kind namespace/name`, without the usage report, which changes with time.
async fn snapshot(cp: &ControlPlane) -> Result<BTreeMap<String, Value>> {
    let mut all = BTreeMap::new();
    for object in objects(&cp.admin()).await?.iter().filter(|object| !object.name_any().contains("usage")) {
        let kind = &object.types.as_ref().context("an object has no kind")?.kind;
        all.insert(format!("{kind} {}/{}", object.namespace().unwrap_or_default(), object.name_any()), json!(object));
    }
    Ok(all)
}

/// For each optional field of an inventory, the names and values of the entries that have it.
fn flagged(object: &Value) -> [Vec<[&Value; 2]>; 5] {
    let entries = || object["status"]["inventory"].as_array().into_iter().flatten();
    ["elsewhere", "awaitsRole", "lost", "found", "left_out"]
        .map(|flag| entries().filter_map(|entry| Some([&entry["name"], entry.get(flag)?])).collect())
}

/// The times at which a binding says that its objects are removed.
fn announced(object: &Value) -> Vec<Timestamp> {
    let conditions = object["status"]["conditions"].as_array().filter(|_| object["kind"] == "NamespaceClassBinding");
    let waiting = conditions.into_iter().flatten().filter(|condition| condition["type"] == "RemovalsWaiting");
    waiting.filter_map(|condition| condition["message"].as_str()).flat_map(times_in).map(|(_, time)| time).collect()
}

fn condition<'a>(object: &'a Value, kind: &str) -> Option<&'a Value> {
    object["status"]["conditions"].as_array()?.iter().find(|it| it["type"] == kind).map(|it| &it["status"])
}
