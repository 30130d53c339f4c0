//! Runs the controller of a release on a real control plane, and exports what it stored.

use std::{fs, path::Path};

use anyhow::{Context, Result, bail, ensure};
use jiff::Timestamp;
use k8s_openapi::api::{apps::v1::Deployment, core::v1::ConfigMap};
use kube::{
    Api, ResourceExt,
    api::{DeleteParams, Patch, PatchParams},
};
use nsclass_testkit::{
    ControlPlane, Identity, Options, ScratchDir, World, eventually,
    git_server::Origin,
    released::{
        entries,
        export::{CLONES, Export, REPOSITORY, objects},
        run,
    },
};
use serde_json::{Value, json};
use tokio::process::Command;

const CLASS: &str = "NamespaceClass";
const BINDING: &str = "NamespaceClassBinding";

const FIRST_FILES: [(&str, &str); 2] = [
    ("apps/README.md", "Settings.\n"),
    (
        "apps/applied.yaml",
        "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: applied, namespace: steady, labels: { app: shop } }\n",
    ),
];

const FURTHER_MANIFESTS: [&str; 6] = [
    include_str!("claims.yaml"),
    include_str!("exceptions.yaml"),
    include_str!("values.yaml"),
    include_str!("inputs.yaml"),
    include_str!("undo.yaml"),
    include_str!("optional.yaml"),
];

/// The texts of `config.yaml` and `export.json`.
pub(crate) async fn play(source: &Path, programs: &Path) -> Result<(String, String)> {
    let cp = ControlPlane::start(Options::default()).await?;
    let (dir, origin) = (ScratchDir::new("nsclass-record-")?, Origin::with(&FIRST_FILES)?);
    let [key, file, clones] =
        ["issuer.pem", "nsclass.yaml", "clones"].map(|it| dir.path().join(it).display().to_string());
    let repository = origin.path().display().to_string();
    for crd in entries(&source.join("deploy/crds"))? {
        cp.apply_file(crd).await?;
    }
    cp.apply_yaml(&include_str!("scenario.yaml").replace(REPOSITORY, &repository)).await?;

    let (cli, controller) = (programs.join("nsclass"), programs.join("nsclass-controller"));
    let (public_key, _) = run(&cli, ["licence", "keygen", "--key", &key])?;
    let mut issue = vec!["licence", "issue", "--key", &key, "--holder=Upgrade test", "--output=secret"];
    issue.extend(["--not-before=2020-01-01T00:00:00Z", "--expiry=2200-01-01T00:00:00Z"]);
    cp.apply_yaml(&run(&cli, issue)?.0).await?;

    let managed = json!({ "key": "unmanaged", "operator": "DoesNotExist" });
    let config = json!({
        "claims": { "enabled": true },
        "gate": { "mode": "Strict", "publicKeys": [public_key.trim()] },
        "policy": { "permit": ["v1/ConfigMap in tools", "v1/ServiceAccount in tools"] },
        "scope": { "namespaceSelector": { "matchExpressions": [managed] } },
        "writeback": { "enabled": true, "allowLocal": true, "directory": clones },
    });
    for manifests in FURTHER_MANIFESTS {
        cp.apply_yaml(manifests).await?;
    }
    fs::create_dir(&clones)?;
    fs::write(&file, config.to_string())?;
    let (config, _) = run(&controller, ["--config", &file, "--print-config"])?;
    let kubeconfig = cp.kubeconfig("release", &Identity::Admin)?;
    let start = |role: &str| {
        Command::new(&controller)
            .args(["--config", &file, "--admin-address=127.0.0.1:0", "--log=warn", "--role", role])
            .env("KUBECONFIG", &kubeconfig)
            .kill_on_drop(true)
            .spawn()
    };
    let mut process = start("controller")?;
    let mut writer = start("writeback")?;

    tokio::select! {
        changed = make_changes(&cp, &cli) => changed?,
        status = process.wait() => bail!("the controller has ended ({})", status?),
        status = writer.wait() => bail!("the writer has ended ({})", status?),
    }
    let committed = eventually("the ConfigMap is in Git", async || {
        let files = origin.files()?;
        ensure!(files.len() > FIRST_FILES.len(), "{files:?}");
        Ok(files)
    })
    .await?;
    until(&cp, "GitTarget", "apps", is_ready).await?;
    process.kill().await?;
    writer.kill().await?;

    let export = Export { time: Timestamp::now(), files: committed, objects: objects(&cp.admin()).await? };
    Ok((config.replace(&clones, CLONES), text(&export).replace(&repository, REPOSITORY)))
}

/// Changes the objects, so that the running controller stores what it otherwise would not.
async fn make_changes(cp: &ControlPlane, cli: &Path) -> Result<()> {
    begin_removal(cp).await?;

    World::new(cp, "record").classes().delete("retired", &DeleteParams::default()).await?;
    until(cp, BINDING, "retiring", |status| status["objectsGo"].is_object()).await?;

    begin_rollout(cp, "staged").await?;
    until(cp, CLASS, "staged", |status| status["rollout"]["readySince"].is_string()).await?;

    serve_claims(cp).await?;

    until(cp, CLASS, "halted", is_ready).await?;
    begin_rollout(cp, "halted").await?;
    until(cp, CLASS, "halted", |status| status["haltedBy"].is_array()).await?;
    expire_and_keep_claims(cp).await?;
    until(cp, CLASS, "production", |status| is_ready(status) && status["namespaces"]["ready"] == 2).await?;

    bind_missing_role(cp).await?;

    change_inputs(cp).await?;
    promote(cp, cli).await?;

    undo(cp, cli).await?;
    leave_scope(cp).await?;

    until(cp, CLASS, "optional", |status| is_ready(status) && status["namespaces"]["ready"] == 2).await?;

    suspend_target(cp).await?;

    await_canary(cp).await?;

    use_item_settings(cp).await?;

    adopt_equal_objects(cp).await?;
    use_timed_exception(cp).await?;
    leave_out_edits(cp).await?;
    roll_workload_back(cp).await?;

    // This comes last, so that the fourth namespace still has most of its wait in the export.
    begin_paced_removal(cp).await
}

async fn adopt_equal_objects(cp: &ControlPlane) -> Result<()> {
    cp.apply_yaml(include_str!("found.yaml")).await?;
    let join = Patch::Merge(json!({ "metadata": { "labels": { "nsclass.io/name": "imported" } } }));
    World::new(cp, "record").namespaces().patch("imported", &PatchParams::default(), &join).await?;

    until(cp, BINDING, "imported", |status| status["inventory"][0]["found"] == true).await?;
    until(cp, CLASS, "imported", |status| is_ready(status) && status["namespaces"]["ready"] == 1).await
}

/// The class drops a grant during an exception with an end. The entry of another exception is mistyped.
async fn use_timed_exception(cp: &ControlPlane) -> Result<()> {
    let world = World::new(cp, "record");
    let params = PatchParams::default();
    let annotate = |annotations: Value| Patch::Merge(json!({ "metadata": { "annotations": annotations } }));
    cp.apply_yaml(include_str!("timed.yaml")).await?;
    until(cp, BINDING, "timed", is_ready).await?;

    let exceptions = json!({
        "nsclass.io/except": "ConfigMap/about",
        "nsclass.io/except-until": "RoleBinding/vendor=2200-01-01T00:00:00Z",
    });
    world.namespaces().patch("timed", &params, &annotate(exceptions)).await?;
    until(cp, BINDING, "timed", |status| has_exception_with(status, "endsGrant")).await?;

    world.namespaces().patch("timed", &params, &annotate(json!({ "nsclass.io/except": "ConfigMap/abuot" }))).await?;
    until(cp, BINDING, "timed", |status| has_exception_with(status, "mistyped")).await?;

    let about = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "about" } });
    world.classes().patch("timed", &params, &Patch::Merge(json!({ "spec": { "resources": [about] } }))).await?;
    until(cp, CLASS, "timed", |status| is_ready(status) && status["observedGeneration"] == 2).await
}

/// One canary leaves an edit out, and another one fails with it for a new reason.
async fn leave_out_edits(cp: &ControlPlane) -> Result<()> {
    let manifests = include_str!("left_out.yaml");
    cp.apply_yaml(manifests).await?;
    until(cp, CLASS, "partial", |status| is_ready(status) && status["namespaces"]["ready"] == 2).await?;
    until(cp, CLASS, "refailed", |status| status["namespaces"]["ready"] == 1 && status["namespaces"]["failing"] == 1)
        .await?;

    let edit = Patch::Merge(json!({ "data": { "edition": "team" } }));
    Api::<ConfigMap>::namespaced(cp.admin(), "partial-1").patch("ignored", &PatchParams::default(), &edit).await?;
    let edited = manifests.replace("edition: first", "edition: second").replace("{{ .Namespace.Labels.owner }}", "all");
    cp.apply_yaml(&edited).await?;

    until(cp, BINDING, "partial-1", |status| status["inventory"][0]["left_out"].is_string()).await?;
    until(cp, BINDING, "partial-1", |status| has_exception_with(status, "leftOut")).await?;
    until(cp, BINDING, "refailed-1", |status| status["failures"]["items"][0]["reasonBefore"].is_string()).await?;
    for class in ["partial", "refailed"] {
        until(cp, CLASS, class, |status| is_true(status, "Stalled")).await?;
    }
    Ok(())
}

/// Writes a Deployment as `kubectl rollout undo` does, with a value that must not reach Git.
async fn roll_workload_back(cp: &ControlPlane) -> Result<()> {
    cp.apply_yaml(include_str!("workload.yaml")).await?;
    until(cp, "GitTarget", "workloads", |status| is_ready(status) && status["documents"] == 1).await?;

    let container = json!({ "name": "shop", "env": [{ "name": "PASSWORD", "value": "former" }] });
    let rollback = Patch::Strategic(json!({ "spec": { "template": { "spec": { "containers": [container] } } } }));
    let as_kubectl = PatchParams { field_manager: Some("kubectl".into()), ..PatchParams::default() };
    Api::<Deployment>::namespaced(cp.admin(), "steady").patch("shop", &as_kubectl, &rollback).await?;

    eventually("the rollback is in the agreed state", async || {
        ensure!(json!(objects(&cp.admin()).await?).to_string().contains(r#"\"words\""#));
        Ok(())
    })
    .await
}

/// An edit recreates an immutable object. Then a team changes two objects, which their items do not repair.
async fn use_item_settings(cp: &ControlPlane) -> Result<()> {
    let manifests = include_str!("item_settings.yaml");
    cp.apply_yaml(manifests).await?;
    until(cp, CLASS, "seeded", |status| is_ready(status) && status["namespaces"]["ready"] == 1).await?;

    cp.apply_yaml(&manifests.replace("edition: first", "edition: second")).await?;
    until(cp, CLASS, "seeded", |status| is_ready(status) && status["observedGeneration"] == 2).await?;

    let config_maps = Api::<ConfigMap>::namespaced(cp.admin(), "seeded");
    let edit = Patch::Merge(json!({ "data": { "owner": "team" } }));
    for name in ["ignored", "reported"] {
        config_maps.patch(name, &PatchParams::default(), &edit).await?;
    }
    until(cp, BINDING, "seeded", |status| has_reason(status, "Drifted")).await?;
    until(cp, CLASS, "seeded", |status| status["namespaces"]["failing"] == 1).await
}

/// The only canary has an old failure in the edited item, so the rollout waits for it.
async fn await_canary(cp: &ControlPlane) -> Result<()> {
    let manifests = include_str!("canaries.yaml");
    cp.apply_yaml(manifests).await?;
    until(cp, CLASS, "untried", |status| status["namespaces"]["ready"] == 1 && status["namespaces"]["failing"] == 1)
        .await?;

    cp.apply_yaml(&manifests.replace("edition: first", "edition: second")).await?;
    until(cp, CLASS, "untried", |status| status["conditions"].to_string().contains("no canary could try")).await
}

/// A target is suspended after its first commit. Then its object gets an edit, which must not reach Git.
async fn suspend_target(cp: &ControlPlane) -> Result<()> {
    let manifests = include_str!("suspended.yaml");
    cp.apply_yaml(manifests).await?;
    until(cp, "GitTarget", "held", |status| is_ready(status) && status["documents"] == 1).await?;

    let suspended = manifests.replace("annotations: {}", "annotations: { nsclass.io/suspend: 'true' }");
    cp.apply_yaml(&suspended).await?;
    for kind in ["GitTarget", "WatchRule"] {
        until(cp, kind, "held", |status| has_reason(status, "Suspended")).await?;
    }
    cp.apply_yaml(&suspended.replace("mode: normal", "mode: emergency")).await?;
    Ok(())
}

async fn begin_removal(cp: &ControlPlane) -> Result<()> {
    for namespace in ["steady", "leaving", "retiring", "canary", "waiting"] {
        until(cp, BINDING, namespace, is_ready).await?;
    }
    for class in ["team", "retired", "staged"] {
        until(cp, CLASS, class, is_ready).await?;
    }
    let world = World::new(cp, "record");
    let leave = Patch::Merge(json!({ "metadata": { "labels": { "nsclass.io/name": null } } }));
    world.namespaces().patch("leaving", &PatchParams::default(), &leave).await?;
    until(cp, BINDING, "leaving", |status| status["objectsGo"].is_object()).await?;
    until(cp, CLASS, "team", |status| status["namespaces"]["ready"] == 1).await
}

async fn begin_rollout(cp: &ControlPlane, class: &str) -> Result<()> {
    let edit = Patch::Merge(json!({ "spec": {
        "rollout": { "canary": { "matchLabels": { "var.nsclass.io/canary": "true" } }, "pause": "24h" },
        "resources": [
            { "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "news" }, "data": { "edition": "second" } },
            { "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "about" }, "data": { "edition": "second" } },
        ],
    } }));
    World::new(cp, "record").classes().patch(class, &PatchParams::default(), &edit).await?;
    Ok(())
}

/// Three namespaces lose their objects at once, and the fourth waits for its turn.
async fn begin_paced_removal(cp: &ControlPlane) -> Result<()> {
    until(cp, CLASS, "emptied", |status| is_ready(status) && status["namespaces"]["ready"] == 4).await?;
    let other = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "news" } });
    let edit = Patch::Merge(json!({ "spec": { "namespaceMetadata": null, "resources": [other] } }));
    World::new(cp, "record").classes().patch("emptied", &PatchParams::default(), &edit).await?;
    until(cp, CLASS, "emptied", |status| is_true(status, "RemovalsWaiting") && !is_true(status, "Reconciling")).await
}

async fn expire_and_keep_claims(cp: &ControlPlane) -> Result<()> {
    let changes = [
        ("green--expired", json!({ "nsclass.io/expires-at": Timestamp::now().strftime("%FT%TZ").to_string() })),
        ("green--kept", json!({ "nsclass.io/ttl": null })),
    ];
    for (name, annotations) in changes {
        until(cp, "NamespaceClaim", name, is_ready).await?;
        let edit = Patch::Merge(json!({ "metadata": { "annotations": annotations } }));
        World::new(cp, "record").namespaces().patch(name, &PatchParams::default(), &edit).await?;
    }
    until(cp, "NamespaceClaim", "green--kept", |status| status["expiresAt"].is_null()).await?;
    until(cp, "NamespaceClaim", "green--expired", |status| status["conditions"][0]["reason"] == "Expired").await?;
    until(cp, CLASS, "sandbox", |status| is_ready(status) && status["namespaces"]["total"] == 1).await?;
    eventually("the expired namespace is gone", async || {
        ensure!(World::new(cp, "record").namespaces().get_opt("green--expired").await?.is_none());
        Ok(())
    })
    .await
}

async fn bind_missing_role(cp: &ControlPlane) -> Result<()> {
    until(cp, CLASS, "regional", is_ready).await?;
    let edit = Patch::Merge(json!({ "spec": { "values": { "roleKind": "Role", "role": "missing" } } }));
    World::new(cp, "record").classes().patch("regional", &PatchParams::default(), &edit).await?;
    until(cp, CLASS, "regional", |status| status["namespaces"]["failing"] == 1).await
}

/// One input gets a bad value. A list loses an element, which another manager keeps in the object in `tools`.
async fn change_inputs(cp: &ControlPlane) -> Result<()> {
    until(cp, CLASS, "sized", is_ready).await?;
    let account = json!({
        "apiVersion": "v1", "kind": "ServiceAccount",
        "metadata": { "name": "sized", "namespace": "tools" }, "secrets": [{ "name": "testers" }],
    });
    cp.apply_yaml(&account.to_string()).await?;
    let keys = json!({ "var.nsclass.io/cpu": "lots", "var.nsclass.io/groups": "developers" });
    let edit = Patch::Merge(json!({ "metadata": { "annotations": keys } }));
    World::new(cp, "record").namespaces().patch("sized", &PatchParams::default(), &edit).await?;
    until(cp, BINDING, "sized", |status| is_true(status, "AccessRemains")).await?;
    until(cp, CLASS, "sized", |status| status["namespaces"]["failing"] == 1).await
}

/// One promotion passes a halt. A second one stays stored, as if a pause had overtaken it.
async fn promote(cp: &ControlPlane, cli: &Path) -> Result<()> {
    let (classes, params) = (World::new(cp, "record").classes(), PatchParams::default());
    let rollout = |fields: Value| Patch::Merge(json!({ "spec": { "rollout": fields } }));
    until(cp, CLASS, "promoted", |status| is_ready(status) && status["namespaces"]["ready"] == 3).await?;
    begin_rollout(cp, "promoted").await?;
    classes.patch("promoted", &params, &rollout(json!({ "steps": [1] }))).await?;
    until(cp, CLASS, "promoted", |status| status["haltedBy"].is_array() && status["observedGeneration"] == 3).await?;
    let kubeconfig = cp.kubeconfig("promote", &Identity::Admin)?.display().to_string();
    run(cli, ["rollout", "promote", "promoted", "--kubeconfig", &kubeconfig])?;
    until(cp, CLASS, "promoted", |status| status["rollout"]["readySince"].is_string()).await?;

    let class = classes.patch("promoted", &params, &rollout(json!({ "paused": true }))).await?;
    until(cp, CLASS, "promoted", |status| status["observedGeneration"] == 4).await?;
    let promotion = json!({ "revision": class.data["status"]["revision"], "step": 1 });
    classes.patch_status("promoted", &params, &Patch::Merge(json!({ "status": { "promotion": promotion } }))).await?;
    Ok(())
}

/// An undo marks its class. It also marks a revision, unless the edit that it takes back had none.
async fn undo(cp: &ControlPlane, cli: &Path) -> Result<()> {
    let kubeconfig = cp.kubeconfig("undo", &Identity::Admin)?.display().to_string();
    let edit = async |class: &str, edition: &str| {
        let data = json!({ "edition": edition });
        let about = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "about" }, "data": data });
        let patch = Patch::Merge(json!({ "spec": { "resources": [about] } }));
        World::new(cp, "record").classes().patch(class, &PatchParams::default(), &patch).await
    };
    for class in ["undone", "corrected"] {
        until(cp, CLASS, class, is_ready).await?;
        edit(class, "second").await?;
        until(cp, CLASS, class, |status| is_ready(status) && status["observedGeneration"] == 2).await?;
    }
    edit("corrected", "{{ .Unknown }}").await?;
    until(cp, CLASS, "corrected", |status| !is_true(status, "Accepted")).await?;
    for class in ["undone", "corrected"] {
        run(cli, ["rollout", "undo", class, "--kubeconfig", &kubeconfig])?;
    }
    until(cp, CLASS, "undone", |status| is_ready(status) && status["observedGeneration"] == 3).await?;
    until(cp, CLASS, "corrected", |status| is_ready(status) && status["observedGeneration"] == 4).await
}

/// One namespace of the class leaves the scope. The other has a mistyped key.
async fn leave_scope(cp: &ControlPlane) -> Result<()> {
    until(cp, BINDING, "mistyped", |status| is_true(status, "MistypedKeys")).await?;
    until(cp, BINDING, "departed", is_ready).await?;
    let leave = Patch::Merge(json!({ "metadata": { "labels": { "unmanaged": "true" } } }));
    World::new(cp, "record").namespaces().patch("departed", &PatchParams::default(), &leave).await?;
    until(cp, BINDING, "departed", |status| status["leftInstance"].is_string()).await?;
    until(cp, CLASS, "billed", |status| is_ready(status) && status["outOfScope"] == 1).await
}

async fn serve_claims(cp: &ControlPlane) -> Result<()> {
    for claim in ["blue--expiring", "blue--permanent"] {
        until(cp, "NamespaceClaim", claim, is_ready).await?;
    }
    until(cp, "NamespaceClaim", "blue--waiting", |status| status["conditions"].is_array()).await?;
    until(cp, CLASS, "preview", |status| is_ready(status) && status["namespaces"]["ready"] == 2).await
}

fn is_ready(status: &Value) -> bool {
    is_true(status, "Ready")
}

fn is_true(status: &Value, condition: &str) -> bool {
    status["conditions"].as_array().into_iter().flatten().any(|it| it["type"] == condition && it["status"] == "True")
}

fn has_reason(status: &Value, reason: &str) -> bool {
    status["conditions"].as_array().into_iter().flatten().any(|condition| condition["reason"] == reason)
}

fn has_exception_with(status: &Value, field: &str) -> bool {
    status["exceptions"].as_array().into_iter().flatten().any(|exception| exception.get(field).is_some())
}

/// Waits for the status of an object.
async fn until(cp: &ControlPlane, kind: &str, name: &str, wanted: fn(&Value) -> bool) -> Result<()> {
    eventually(format!("{kind} {name} has the expected status"), async || {
        let mut all = objects(&cp.admin()).await?.into_iter();
        let found = all.find(|it| it.name_any() == name && it.types.as_ref().is_some_and(|types| types.kind == kind));
        let status = found.context("it does not exist")?.data["status"].take();
        ensure!(wanted(&status), "{status}");
        Ok(())
    })
    .await
}

/// JSON with one object on each line.
fn text(Export { time, files, objects }: &Export) -> String {
    let objects: Vec<String> = objects.iter().map(|object| json!(object).to_string()).collect();
    format!("{{\"time\":\"{time}\",\n\"files\":{},\n\"objects\":[\n{}\n]}}\n", json!(files), objects.join(",\n"))
}
