//! Moving from Kyverno to a class, and back, on a real API server (class.md C91, C92).

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use kube::{
    ResourceExt,
    api::{DynamicObject, ListParams, Patch, PatchParams, PostParams},
};
use nsclass_shared::names::CLASS_LABEL;
use nsclass_testkit::{Identity, ScratchDir, audit::Mark, eventually};
use serde_json::{Value, json};

use crate::helpers::{
    classes::{Stage, objects, says},
    plans::nsclass,
};

/// Namespaces that have the objects.
const MANY: usize = 12;
const TIER: &str = "var.nsclass.io/tier";

/// What the policies generate: apiVersion, kind, resource, name, and content.
fn generated() -> [(&'static str, &'static str, &'static str, &'static str, Value); 5] {
    // The API server adds the protocol, and the default request.
    let policy = json!({ "podSelector": {}, "policyTypes": ["Egress"], "egress": [{ "ports": [{ "port": 53 }] }] });
    let limits = json!({ "limits": [{ "type": "Container", "default": { "cpu": "500m" } }] });
    [
        ("networking.k8s.io/v1", "NetworkPolicy", "networkpolicies", "allow-dns", json!({ "spec": policy })),
        ("v1", "ResourceQuota", "resourcequotas", "compute", json!({ "spec": { "hard": { "pods": "20" } } })),
        ("v1", "LimitRange", "limitranges", "defaults", json!({ "spec": limits })),
        ("v1", "ConfigMap", "configmaps", "about", json!({ "data": { "of": "{{request.object.metadata.name}}" } })),
        ("v1", "Secret", "secrets", "regcred", json!({ "data": { "token": "YQ==" } })),
    ]
}

/// The policies. `ConfigMap`s are not synchronized, and the Secret is a copy.
fn policies(world: &Stage) -> Value {
    let matches = json!({ "any": [{ "resources": {
        "kinds": ["Namespace"], "selector": { "matchLabels": { TIER: world.name("gold") } },
    } }] });
    let rules = generated().map(|(version, kind, _, name, content)| {
        let mut generate = json!({
            "apiVersion": version, "kind": kind, "name": name, "namespace": "{{request.object.metadata.name}}",
            "synchronize": kind != "ConfigMap",
        });
        if kind == "Secret" {
            generate["clone"] = json!({ "namespace": world.name("platform"), "name": name });
        } else {
            generate["data"] = content;
        }
        json!({ "name": name, "match": matches, "generate": generate })
    });
    json!({ "apiVersion": "kyverno.io/v1", "kind": "ClusterPolicy", "metadata": { "name": "team" }, "spec": { "rules": rules } })
}

/// Creates the objects of a namespace as Kyverno does.
async fn generate(world: &Stage, short: &str, uid: &str) -> Result<()> {
    for (version, kind, resource, name, mut object) in generated() {
        if kind == "ConfigMap" {
            object["data"]["of"] = json!(world.name(short));
        }
        object["apiVersion"] = json!(version);
        object["kind"] = json!(kind);
        object["metadata"] = json!({ "name": name, "labels": {
            "app.kubernetes.io/managed-by": "kyverno",
            "generate.kyverno.io/policy-name": "team",
            "generate.kyverno.io/policy-namespace": "",
            "generate.kyverno.io/rule-name": name,
            "generate.kyverno.io/trigger-group": "",
            "generate.kyverno.io/trigger-kind": "Namespace",
            "generate.kyverno.io/trigger-namespace": "",
            "generate.kyverno.io/trigger-uid": uid,
            "generate.kyverno.io/trigger-version": "v1",
        } });
        let params = PostParams { field_manager: Some("background-controller".to_owned()), ..PostParams::default() };
        objects(world, short, version, kind, resource).create(&params, &serde_json::from_value(object)?).await?;
    }
    Ok(())
}

/// The objects in all namespaces, by namespace and name.
async fn existing(world: &Stage) -> Result<BTreeMap<(usize, &'static str), DynamicObject>> {
    let mut all = BTreeMap::new();
    for index in 0..MANY {
        for (version, kind, resource, name, _) in generated() {
            let api = objects(world, &format!("n{index}"), version, kind, resource);
            all.insert((index, name), api.get(name).await.with_context(|| format!("{name} in n{index}"))?);
        }
    }
    Ok(all)
}

/// Checks in the audit log that no object in the namespaces was created or deleted.
async fn nothing_came_or_went(world: &Stage, since: Mark) -> Result<()> {
    let names: Vec<String> = (0..MANY).map(|index| world.name(&format!("n{index}"))).collect();
    let all = world.cp.audit().since(since).await?.writes().accepted();
    let all = all.filter(|request| names.contains(&request.namespace) && !request.resource.starts_with("events"));
    // An apply that creates an object is answered with 201.
    let wrong = all.filter(|request| request.verb.starts_with("delete") || request.code == 201);
    ensure!(wrong.is_empty(), "objects were created or deleted:\n{wrong}");
    Ok(())
}

#[tokio::test]
async fn c92_a_class_takes_over_what_kyverno_generated_and_gives_it_back() -> Result<()> {
    let world = Stage::open("c92").await?;
    world.namespace("platform").create().await?;
    let source =
        json!({ "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "regcred" }, "data": { "token": "YQ==" } });
    let secrets = objects(&world, "platform", "v1", "Secret", "secrets");
    secrets.create(&PostParams::default(), &serde_json::from_value(source)?).await?;
    for index in 0..MANY {
        let short = format!("n{index}");
        let namespace = world.namespace(&short).label(TIER, world.name("gold")).create().await?;
        generate(&world, &short, &namespace.uid().context("a UID")?).await?;
    }
    // One differs from its rule.
    let quotas = objects(&world, "n7", "v1", "ResourceQuota", "resourcequotas");
    let set_pods = async |pods: &str| {
        quotas
            .patch("compute", &PatchParams::default(), &Patch::Merge(json!({ "spec": { "hard": { "pods": pods } } })))
            .await
    };
    set_pods("99").await?;

    let dir = ScratchDir::new("nsclass-kyverno-")?;
    let path = |name: &str| dir.path().join(name).display().to_string();
    std::fs::write(path("policies.yaml"), policies(&world).to_string())?;
    let (code, classes) = nsclass(
        world.cp,
        &Identity::Admin,
        &["import", "kyverno", "-f", &path("policies.yaml"), "--name", &world.name("std")],
    )
    .await?;
    ensure!(code == 0, "{classes}");
    std::fs::write(path("classes.yaml"), &classes)?;

    let mark = world.mark().await?;
    let (_, plan) = nsclass(world.cp, &Identity::Admin, &["plan", "--adopt", "-f", &path("classes.yaml")]).await?;
    let objects_count = MANY * generated().len() - 1;
    says(
        &plan,
        &[
            &format!("{objects_count} objects in {MANY} namespaces are taken over, 0 fields change"),
            "blocked: ResourceQuota compute: it already exists",
            "differs in .spec.hard.pods",
        ],
    )?;
    let planned = world.cp.audit().since(mark).await?.writes().by_agent("nsclass/");
    // Other tests run commands on this control plane too.
    let own: Vec<String> =
        (0..MANY).map(|index| format!("n{index}")).chain(["std".into(), "platform".into()]).collect();
    let planned = planned.filter(|it| own.iter().any(|short| [&it.namespace, &it.name].contains(&&world.name(short))));
    ensure!(planned.is_empty(), "the plan wrote something:\n{planned}");

    set_pods("20").await?;
    let before = existing(&world).await?;
    world.cp.apply_yaml(&classes).await?;
    for index in 0..MANY {
        world.ready(&format!("n{index}"), "std").await?;
    }
    nothing_came_or_went(&world, mark).await?;
    let after = existing(&world).await?;
    for (key, before) in &before {
        let after = &after[key];
        ensure!(after.uid() == before.uid() && after.labels().contains_key("nsclass.io/managed"), "{after:?}");
        let content = |object: &DynamicObject| [object.data["spec"].clone(), object.data["data"].clone()];
        ensure!(content(after) == content(before), "{before:?}\n{after:?}");
        ensure!(before.labels().iter().all(|(name, value)| after.labels().get(name) == Some(value)), "{after:?}");
    }

    // Back to Kyverno: the class is deleted, and everything stays.
    let soon = Patch::Merge(json!({ "spec": { "optOutDelay": "0s" } }));
    world.classes().patch(&world.name("std"), &PatchParams::default(), &soon).await?;
    world.delete_class("std").await?;
    eventually("the objects are no longer managed", async || {
        for (key, object) in existing(&world).await? {
            ensure!(!object.labels().contains_key("nsclass.io/managed"), "{key:?} is still managed");
            ensure!(object.uid() == after[&key].uid(), "{key:?} is another object");
        }
        Ok(())
    })
    .await?;
    let labelled = ListParams::default().labels(&format!("{CLASS_LABEL}={}", world.name("std")));
    let (namespaces, unlabel) =
        (world.namespaces(), Patch::Merge(json!({ "metadata": { "labels": { CLASS_LABEL: null } } })));
    for name in namespaces.list(&labelled).await?.iter().map(ResourceExt::name_any) {
        namespaces.patch(&name, &PatchParams::default(), &unlabel).await?;
        eventually(format!("{name} has no binding that could fail"), async || {
            ensure!(world.bindings().get_opt(&name).await?.is_none(), "it has one");
            Ok(())
        })
        .await?;
    }
    nothing_came_or_went(&world, mark).await
}
