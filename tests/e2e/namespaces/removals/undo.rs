//! The undo of an edit that has added a first guardrail (class.md C47, C74, C75).

use std::path::PathBuf;

use anyhow::{Result, ensure};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::{Api, ResourceExt, api::ListParams};
use nsclass_shared::names::{OBJECT_CLASS_LABEL, ON_DELETE_ANNOTATION};
use nsclass_testkit::{
    ControlPlane, Identity, Operator, Program, World, eventually, nsclass,
    webhook::{ServingFiles, Webhook, ask_about_classes},
};
use serde_json::{Value, json};

use crate::{
    helpers::classes::says,
    namespaces::removals::{allow_removals, class, fill, waiting},
};

const NAMESPACES: usize = 5;

fn with_policy(mut spec: Value) -> Value {
    spec["resources"].as_array_mut().into_iter().for_each(|items| {
        items.push(json!({
            "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": "deny" },
            "spec": { "podSelector": {}, "policyTypes": ["Ingress"] },
        }));
    });
    spec
}

/// Waits until so many namespaces of the class `std` have the policy.
async fn have_policy(world: &World, count: usize) -> Result<()> {
    let of_class = ListParams::default().labels(&format!("{OBJECT_CLASS_LABEL}={}", world.name("std")));
    eventually(format!("{count} namespaces have the policy"), async || {
        let found = Api::<NetworkPolicy>::all(world.client()).list(&of_class).await?.items.len();
        ensure!(found == count, "{found} have it");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c47_c74_c75_an_undo_lifts_the_pace_once_also_in_an_including_class_that_was_paused() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let world = World::new(cp, "c47-undo");
    let name = world.name("std");
    let rollout = async |line: &str| {
        let arguments: Vec<&str> = ["rollout"].into_iter().chain(line.split(' ')).chain([name.as_str()]).collect();
        nsclass(cp, &arguments).await
    };
    let base = world.class("base", class(&["a"])).await?.name_any();
    world.class("std", json!({ "includes": [base], "rollout": { "pause": "0s" } })).await?;
    fill(&world, NAMESPACES).await?;
    rollout("status").await?;
    let add_policy = async || {
        world.class("base", with_policy(class(&["a"]))).await?;
        have_policy(&world, NAMESPACES).await?;
        rollout("status").await
    };

    add_policy().await?;
    rollout("pause").await?;
    says(&rollout("undo").await?, &["removes these guardrails: NetworkPolicy deny", "is paused"])?;
    rollout("resume").await?;
    have_policy(&world, 0).await?;
    ensure!(!rollout("status").await?.contains("allow-removals"));

    add_policy().await?;
    world.class("base", class(&["a"])).await?;
    waiting(&world, NAMESPACES - 3).await?;
    says(&rollout("status").await?, &["2 namespaces wait", "is due at", &format!("nsclass allow-removals {name}")])?;
    allow_removals(cp, &world, "std").await?;
    have_policy(&world, 0).await
}

#[tokio::test]
async fn c51_c74_an_undo_names_the_guardrails_that_it_removes_and_those_that_orphan_keeps() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let world = World::new(cp, "c51-undo");
    let name = world.name("std");
    let edit = async |own: &[Value], included: &[Value], policies| {
        world.class("base", json!({ "onDelete": "Orphan", "resources": included })).await?;
        world.class("std", json!({ "onDelete": "Orphan", "includes": [world.name("base")], "resources": own })).await?;
        have_policy(&world, policies).await?;
        nsclass(cp, &["rollout", "status", &name]).await
    };
    let policy = |name: &str, on_delete: Option<&str>| {
        let mut policy = with_policy(class(&[]))["resources"][0].take();
        let annotations: Value = on_delete.into_iter().map(|rule| (ON_DELETE_ANNOTATION, rule)).collect();
        policy["metadata"] = json!({ "name": name, "annotations": annotations });
        policy
    };
    edit(&[policy("first", None)], &[policy("old", None)], 0).await?;
    fill(&world, 1).await?;
    nsclass(cp, &["rollout", "status", &name]).await?;
    let included = [policy("old", None), policy("included", None), policy("included-delete", Some("Delete"))];
    edit(&[policy("first", None), policy("own", None), policy("own-orphan", Some("Orphan"))], &included, 6).await?;

    says(
        &nsclass(cp, &["rollout", "undo", &name, "--to-revision", "1"]).await?,
        &[
            "removes these guardrails: NetworkPolicy included-delete, NetworkPolicy own\n",
            "leaves these guardrails in effect: NetworkPolicy included, NetworkPolicy own-orphan. ",
        ],
    )?;
    have_policy(&world, 2).await?;
    let left = Api::<NetworkPolicy>::namespaced(world.client(), &world.name("n0")).list(&ListParams::default()).await?;
    let left: Vec<String> = left.iter().map(ResourceExt::name_any).collect();
    ensure!(left == ["first", "included", "old", "own-orphan"], "{left:?}");
    Ok(())
}

/// The kubeconfig of a user who may edit one class, but may neither list classes nor delete config maps.
async fn author(cp: &ControlPlane, world: &World, class: &str) -> Result<PathBuf> {
    let (user, rbac) = (world.name("author"), "rbac.authorization.k8s.io");
    let rules = json!([
        { "apiGroups": ["nsclass.io"], "resources": ["namespaceclasses"], "verbs": ["get"] },
        {
            "apiGroups": ["nsclass.io"], "resources": ["namespaceclasses"], "verbs": ["update"],
            "resourceNames": [world.name(class)],
        },
        { "apiGroups": ["nsclass.io"], "resources": ["namespaceclassrevisions"], "verbs": ["list"] },
        { "apiGroups": ["networking.k8s.io"], "resources": ["networkpolicies"], "verbs": ["delete"] },
    ]);
    let (version, metadata) = (format!("{rbac}/v1"), json!({ "name": user }));
    let role = json!({ "apiVersion": version, "kind": "ClusterRole", "metadata": metadata, "rules": rules });
    let binding = json!({
        "apiVersion": version, "kind": "ClusterRoleBinding", "metadata": metadata,
        "roleRef": { "apiGroup": rbac, "kind": "ClusterRole", "name": user }, "subjects": [{ "kind": "User", "name": user }],
    });
    cp.apply_yaml(&format!("{role}\n---\n{binding}")).await?;
    cp.kubeconfig(&user, &Identity::user(&user, &[]))
}

#[tokio::test]
async fn c74_the_undo_of_an_included_class_needs_no_right_to_list_classes() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let world = World::new(cp, "c74-undo-list");
    let name = world.name("std");
    let undo =
        Program::named("nsclass").args(["rollout", "undo", &name]).env("KUBECONFIG", author(cp, &world, "base").await?);
    world.class("base", class(&["a"])).await?;
    world.class("std", json!({ "includes": [world.name("base")] })).await?;
    fill(&world, 1).await?;
    nsclass(cp, &["rollout", "status", &name]).await?;
    world.class("base", with_policy(class(&["a"]))).await?;
    have_policy(&world, 1).await?;
    nsclass(cp, &["rollout", "status", &name]).await?;

    let restored = format!("NamespaceClass {} restored", world.name("base"));
    says(&undo.exits_with(0).await?, &[&restored, "can also change other classes, which cannot be listed"])?;
    have_policy(&world, 0).await
}

#[tokio::test]
async fn c47_a_user_who_may_not_hurry_removals_gets_a_paced_undo_and_is_told() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let (world, files) = (World::new(cp, "c47-undo-rights"), ServingFiles::new()?);
    let webhook = Webhook::start(cp, &files, "").await?;
    ask_about_classes(cp, "c47-undo-rights-", webhook.address(), files.ca()).await?;
    let name = world.name("std");
    let undo =
        Program::named("nsclass").args(["rollout", "undo", &name]).env("KUBECONFIG", author(cp, &world, "std").await?);

    let mut spec = class(&["a"]);
    spec["rollout"] = json!({ "pause": "0s" });
    world.class("std", spec.clone()).await?;
    fill(&world, NAMESPACES).await?;
    nsclass(cp, &["rollout", "status", &name]).await?;
    let add_policy = async || {
        world.class("std", with_policy(spec.clone())).await?;
        have_policy(&world, NAMESPACES).await?;
        nsclass(cp, &["rollout", "status", &name]).await
    };

    // An admin has the rights, and resuming the rollout keeps the undo in effect.
    add_policy().await?;
    nsclass(cp, &["rollout", "pause", &name]).await?;
    nsclass(cp, &["rollout", "undo", &name]).await?;
    nsclass(cp, &["rollout", "resume", &name]).await?;
    have_policy(&world, 0).await?;

    add_policy().await?;
    says(
        &undo.exits_with(0).await?,
        &["restored", "does not lift the pace", "cannot delete configmaps", "allow-removals"],
    )?;
    let message = waiting(&world, NAMESPACES - 3).await?;
    ensure!(!message.contains("undo the change"), "{message}");
    allow_removals(cp, &world, "std").await
}

#[tokio::test]
async fn c74_an_undo_of_two_classes_changes_neither_if_one_is_refused() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let world = World::new(cp, "c74-undo-both");
    let name = world.name("std");
    let kubeconfig = author(cp, &world, "base").await?;
    for version in ["first", "second"] {
        world.class("base", class(&[version])).await?;
        world.class("std", json!({ "includes": [world.name("base")], "values": { "version": version } })).await?;
        nsclass(cp, &["rollout", "status", &name]).await?;
    }
    let item_of_base = async || {
        let base = world.classes().get(&world.name("base")).await?;
        anyhow::Ok(base.data["spec"]["resources"][0]["metadata"]["name"].clone())
    };

    let undo = ["rollout", "undo", &name, "--to-revision", "1"];
    let said = Program::named("nsclass").args(undo).env("KUBECONFIG", kubeconfig).exits_with(2).await?;
    says(&said, &["nothing was changed", &format!("NamespaceClass {name} cannot be restored")])?;
    ensure!(item_of_base().await? == "second");
    nsclass(cp, &undo).await?;
    ensure!(item_of_base().await? == "first");
    Ok(())
}
