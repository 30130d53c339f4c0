//! The log of a class's life, with the audit log of the API server as its judge (class.md C135, C136).

use std::{collections::BTreeSet, fs, path::Path};

use anyhow::{Context, Result, ensure};
use kube::api::{DeleteParams, Patch, PatchParams};
use nsclass_testkit::{
    ControlPlane, Operator, OperatorOptions, Options, PATIENT_LEADER, ScratchDir, World, eventually,
};
use serde_json::{Value, json};

use super::{ACCOUNT, GRANT, Kind, MAP, Object, POLICY, annotated, deny, item, map};
use crate::helpers::classes::follows;

const CLAIM: Kind = ["nsclass.io/v1alpha1", "NamespaceClaim", "namespaceclaims"];
const NAMESPACE: Kind = ["v1", "Namespace", "namespaces"];

/// A value of objects, which must not reach the log.
const PRIVATE: &str = "private-words";

const CONFIG: &str = "
claims: { enabled: true }
controller: { markProtected: true }
";

/// Only the response shows whether a write has changed its object. The rest is what the operator keeps for itself.
const AUDIT_POLICY: &str = "
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
- { level: None, namespaces: [nsclass-system] }
- level: None
  resources:
  - { group: events.k8s.io }
  - { group: authentication.k8s.io }
  - { group: authorization.k8s.io }
- { level: RequestResponse, verbs: [create, update, patch, delete] }
";

#[tokio::test]
async fn c40_c135_c136_each_write_has_a_precondition_and_one_line_in_the_log_if_it_changed_an_object() -> Result<()> {
    let dir = ScratchDir::new("nsclass-audit-")?;
    let policy = dir.path().join("policy.yaml");
    let audit_log = dir.path().join("audit.log");
    fs::write(&policy, AUDIT_POLICY)?;
    let options = Options::default()
        .api_server_flag(format!("--audit-policy-file={}", policy.display()))
        .api_server_flag(format!("--audit-log-path={}", audit_log.display()));
    let cp = ControlPlane::start(options).await?;

    let world = World::new(&cp, "log");
    let args = ["--log-format=json", "--log", "info"].map(str::to_owned).into();
    let config = format!("{CONFIG}policy: {{ permit: [v1/ConfigMap in {}] }}\n{PATIENT_LEADER}", world.name("hub"));
    let operator = Operator::start(&cp, OperatorOptions { config, args, identity: None }).await?;

    join(&world).await?;
    drift_and_lose_the_binding(&world).await?;
    edit_and_leave(&world).await?;
    claim_and_expire(&world).await?;

    eventually("both logs have the same changes", async || {
        let audited = audited_changes(&audit_log)?;
        let logged = logged_changes(&json_lines(&operator.log()?)?)?;
        ensure!(logged == audited.changes, "logged: {logged:#?}\naudited: {:#?}", audited.changes);
        ensure!(audited.without_effect > 0, "no write has left its object unchanged");
        Ok(())
    })
    .await?;

    ensure_preconditions(&audit_log)?;

    let log = operator.log()?;
    ensure!(!log.contains(PRIVATE), "{log}");
    ensure!(log.contains("was changed or removed: .imagePullSecrets"), "{log}");
    ensure_fields(&world, &json_lines(&log)?).context(log)
}

fn spec(world: &World, edition: &str, more_items: &[Value]) -> Value {
    let hub = world.name("hub");
    let mut items = vec![
        deny(),
        item(MAP, "about", json!({ "data": { "edition": edition, "note": PRIVATE } })),
        item(MAP, "{{ .Namespace.Name }}", json!({ "metadata": { "namespace": hub } })),
        item(ACCOUNT, "default", json!({ "imagePullSecrets": [{ "name": PRIVATE }] })),
        annotated(map("copy"), "from", &format!("{hub}/source")),
        annotated(map("kept"), "on-delete", "Orphan"),
    ];
    items.extend_from_slice(more_items);

    json!({
        "adoption": "Adopt", "optOutDelay": "1s",
        "namespaceSelector": { "matchLabels": { "var.nsclass.io/team": "pay" } },
        "namespaceMetadata": { "labels": { "note": PRIVATE } },
        "resources": items,
    })
}

async fn join(world: &World) -> Result<()> {
    world.namespace("hub").label(format!("claims.nsclass.io/{}", world.name("preview")), "1").create().await?;
    Object(world, "hub", MAP, "source").create(json!({ "data": { "note": PRIVATE } })).await?;
    world.namespace("pay").label("var.nsclass.io/team", "pay").create().await?;
    Object(world, "pay", MAP, "kept").create(json!({})).await?;

    let role = json!({ "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view" });
    let grant = item(GRANT, "team", json!({ "roleRef": role, "subjects": [{ "kind": "Group", "name": PRIVATE }] }));
    let class = world.class("std", spec(world, "first", &[grant])).await?;
    follows(world, "pay", &class).await.map(drop)
}

async fn drift_and_lose_the_binding(world: &World) -> Result<()> {
    let policy = Object(world, "pay", POLICY, "deny");
    policy.patch(json!({ "spec": { "ingress": [{}] } })).await?;
    policy.has("/spec/ingress", Value::Null).await?;

    let account = Object(world, "pay", ACCOUNT, "default");
    account.patch(json!({ "imagePullSecrets": null })).await?;
    account.has("/imagePullSecrets/0/name", json!(PRIVATE)).await?;

    Object(world, "hub", MAP, "source").patch(json!({ "data": { "more": PRIVATE } })).await?;
    Object(world, "pay", MAP, "copy").has("/data/more", json!(PRIVATE)).await?;

    // The controller then applies objects again that are right already.
    world.bindings().delete(&world.name("pay"), &DeleteParams::default()).await?;
    follows(world, "pay", &world.classes().get(&world.name("std")).await?).await.map(drop)
}

async fn edit_and_leave(world: &World) -> Result<()> {
    let grant = Object(world, "pay", GRANT, "team");
    grant.patch(json!({ "metadata": { "finalizers": ["example.com/hold"] } })).await?;
    let class = world.class("std", spec(world, "second", &[])).await?;
    grant.has("/metadata/deletionGracePeriodSeconds", json!(0)).await?;
    grant.patch(json!({ "metadata": { "finalizers": null } })).await?;
    follows(world, "pay", &class).await?;

    world.label("pay", "var.nsclass.io/team", None).await?;
    eventually("the binding is gone", async || world.binding("pay").await?.is_none().then_some(()).context("it exists"))
        .await
}

async fn claim_and_expire(world: &World) -> Result<()> {
    world.class("preview", json!({ "resources": [map("about")], "rollout": { "steps": [1] } })).await?;
    let name = format!("{}--one", world.name("hub"));
    let claim = Object(world, "hub", CLAIM, &name);
    claim.create(json!({ "spec": { "className": world.name("preview"), "ttl": "1h" } })).await?;
    claim.has("/status/conditions/0/status", json!("True")).await?;

    claim.patch(json!({ "spec": { "renewal": "again" } })).await?;
    claim.has("/status/servedRenewal", json!("again")).await?;

    let now = format!("{:.0}", jiff::Timestamp::now());
    let patch = Patch::Merge(json!({ "metadata": { "annotations": { "nsclass.io/expires-at": now } } }));
    world.namespaces().patch(&name, &PatchParams::default(), &patch).await?;
    claim.has("/status/conditions/0/reason", json!("Expired")).await?;

    // A claim that expired long ago is deleted.
    let annotations = json!({ "nsclass.io/expired": "2020-01-01T00:00:00Z again" });
    claim.patch(json!({ "metadata": { "annotations": annotations } })).await?;
    claim.goes().await
}

fn json_lines(text: &str) -> Result<Vec<Value>> {
    let complete = text.split_inclusive('\n').filter(|line| line.ends_with('\n'));
    Ok(complete.map(serde_json::from_str).collect::<Result<_, _>>()?)
}

/// A change in the form in which both logs are compared.
fn change(deletes: bool, resource: &str, object: &Value) -> String {
    let namespace = if resource == "namespaces" { &object["name"] } else { &object["namespace"] };
    format!("{resource} {namespace} {} {}", object["name"], if deletes { "deleted" } else { "written" })
}

fn logged_changes(lines: &[Value]) -> Result<Vec<String>> {
    let mut changes = Vec::new();
    for line in lines.iter().filter(|line| line["change"].is_string()) {
        let mut kinds = [ACCOUNT, CLAIM, GRANT, MAP, NAMESPACE, POLICY].into_iter();
        let [.., resource] = kinds.find(|[_, kind, _]| line["kind"] == *kind).context("an unexpected kind")?;
        changes.push(change(line["change"] == "deleted", resource, line));
    }
    changes.sort();
    Ok(changes)
}

/// The successful writes of the controller.
#[derive(Default)]
struct Audited {
    changes: Vec<String>,
    without_effect: usize,
}

/// A write has changed its object if no earlier response had the same resourceVersion.
fn audited_changes(audit_log: &Path) -> Result<Audited> {
    let mut audited = Audited::default();
    let mut versions = BTreeSet::new();
    for event in json_lines(&fs::read_to_string(audit_log)?)? {
        let text = |pointer| event.pointer(pointer).and_then(Value::as_str).unwrap_or_default();
        if event["responseStatus"]["code"].as_u64() >= Some(300) || text("/requestURI").contains("dryRun") {
            continue;
        }
        let is_new_version = versions.insert(text("/responseObject/metadata/resourceVersion").to_owned());

        let is_bookkeeping = text("/objectRef/resource").starts_with("namespaceclass")
            || text("/objectRef/subresource") == "status"
            || event["requestObject"]["metadata"]["finalizers"].is_array();
        if is_bookkeeping || !text("/userAgent").starts_with("nsclass-controller") {
            continue;
        }

        let deletes = event["verb"] == "delete";
        if deletes || is_new_version {
            audited.changes.push(change(deletes, text("/objectRef/resource"), &event["objectRef"]));
        } else {
            audited.without_effect += 1;
        }
    }
    audited.changes.sort();
    Ok(audited)
}

/// No write of the controller can hit another object with the same name. One that could undo the change of another
/// client also names the version that it has read.
fn ensure_preconditions(audit_log: &Path) -> Result<()> {
    let mut unguarded = BTreeSet::new();
    for event in json_lines(&fs::read_to_string(audit_log)?)? {
        let text = |pointer| event.pointer(pointer).and_then(Value::as_str).unwrap_or_default();
        let has_no_effect =
            text("/requestURI").contains("dryRun") || event["responseStatus"]["code"].as_u64() >= Some(300);
        if !text("/userAgent").starts_with("nsclass-controller") || event["verb"] == "create" || has_no_effect {
            continue;
        }

        let deletes = event["verb"] == "delete";
        let stated = &event["requestObject"][if deletes { "preconditions" } else { "metadata" }];
        let needs_version = stated["finalizers"].is_array()
            || (event["requestObject"]["imagePullSecrets"].is_array() && event["requestObject"]["kind"].is_null())
            || stated["labels"].get("nsclass.io/name").is_some()
            || event["responseObject"]["spec"]["rollout"].is_object()
            || (deletes && text("/objectRef/resource").starts_with("namespace"));
        let is_guarded = stated["resourceVersion"].is_string() || (stated["uid"].is_string() && !needs_version);
        if !is_guarded {
            unguarded.insert(format!(
                "{} {} {:.100}",
                text("/verb"),
                text("/requestURI"),
                event["requestObject"].to_string()
            ));
        }
    }
    ensure!(unguarded.is_empty(), "these writes lack a precondition: {unguarded:#?}");
    Ok(())
}

fn ensure_fields(world: &World, lines: &[Value]) -> Result<()> {
    let names = ["std", "pay", "hub"].map(|short| world.name(short));
    let [class, pay, hub] = names.each_ref().map(String::as_str);
    let rollouts = lines.iter().filter(|line| line["span"]["class"] == class && line["rollout"] == "finished");
    let [first, second] = rollouts.map(|line| &line["revision"]).collect::<Vec<_>>()[..] else {
        anyhow::bail!("the class should have finished two rollouts");
    };

    for (change, name, reason) in [
        ("revoked", "team", "the class of the namespace does not have it"),
        ("deleted", "deny", "the namespace has no class any more"),
        ("released", "kept", "onDelete: Orphan applies to it, or a class copies it"),
    ] {
        let line = lines.iter().find(|line| line["change"] == change && line["name"] == name).context(name)?;
        ensure!(line["reason"] == reason, "{line}");
    }

    for (change, namespace, name, revision) in [
        ("created", pay, "deny", first),
        ("created", hub, pay, first),
        ("adopted", pay, "kept", first),
        ("repaired", pay, "deny", first),
        ("updated", pay, "copy", first),
        ("updated", pay, "about", second),
        ("revoked", pay, "team", second),
        ("deleted", pay, "deny", second),
        ("released", pay, "kept", second),
    ] {
        let is_wanted =
            |line: &&Value| line["change"] == change && line["namespace"] == namespace && line["name"] == name;
        let line = lines.iter().find(is_wanted).with_context(|| format!("no line says {change} {name}"))?;
        ensure!(line["level"] == "INFO" && line["class"] == class && line["revision"] == *revision, "{line}");
        ensure!(line["span"]["namespace"] == pay && line["span"]["class"] == class, "{line}");
    }
    Ok(())
}
