//! A team gives its values to its namespaces, and the commands read it from the cluster (class.md C153 to C156).

use anyhow::{Result, ensure};
use kube::{Api, api::DeleteParams};
use nsclass_shared::{
    api::{NamespaceTeam, conditions::MISTYPED_KEYS, get_condition},
    names::TEAM_LABEL,
};
use nsclass_testkit::{Identity, eventually, says};
use serde_json::{Value, json};

use crate::helpers::{
    classes::{Stage, objects},
    plans::{nsclass, plan},
};

const RBAC: &str = "rbac.authorization.k8s.io/v1";

fn class() -> Value {
    json!({
        "inputs": { "groups": { "type": "list", "default": ["platform"] }, "cpu": { "type": "quantity", "default": 2 } },
        "resources": [
            { "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "compute" }, "spec": { "hard": { "cpu": "{{ .Inputs.cpu }}" } } },
            {
                "apiVersion": RBAC, "kind": "RoleBinding", "metadata": { "name": "team" },
                "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view" },
                "subjects": [{ "nsclass.io/for-each": ".Inputs.groups", "kind": "Group", "name": "{{ .Item }}" }],
            },
        ],
    })
}

fn team(world: &Stage, inputs: &Value) -> Value {
    json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceTeam", "metadata": { "name": world.name("heron") }, "spec": { "inputs": inputs } })
}

async fn write_team(world: &Stage, inputs: Value) -> Result<()> {
    world.cp.apply_yaml(&team(world, &inputs).to_string()).await.map(drop)
}

async fn until_it_has(world: &Stage, namespace: &str, cpu: &str, groups: &[&str]) -> Result<()> {
    let quotas = objects(world, namespace, "v1", "ResourceQuota", "resourcequotas");
    let grants = objects(world, namespace, RBAC, "RoleBinding", "rolebindings");
    eventually(format!("{namespace} has {cpu} CPUs, and the groups {groups:?}"), async || {
        let (quota, grant) = (quotas.get("compute").await?, grants.get("team").await?);
        let names: Vec<_> = grant.data["subjects"].as_array().into_iter().flatten().map(|it| &it["name"]).collect();
        ensure!(quota.data["spec"]["hard"]["cpu"] == cpu && json!(names) == json!(groups), "{quota:?} {grant:?}");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c153_c154_a_namespace_waits_for_its_team_follows_it_and_keeps_everything_without_it() -> Result<()> {
    let world = Stage::open("c153").await?;
    world.class("project", class()).await?;
    let member = |short| world.namespace(short).of_class("project").label(TEAM_LABEL, world.name("heron"));
    member("dev").create().await?;
    member("prod").annotation("var.nsclass.io/cpu", "32").create().await?;
    says(&world.not_ready("prod", "TeamNotFound").await?, &[&world.name("heron"), "does not exist"])?;
    ensure!(objects(&world, "prod", RBAC, "RoleBinding", "rolebindings").get_opt("team").await?.is_none());

    write_team(&world, json!({ "groups": ["devs", "interns"], "cpu": 8 })).await?;
    until_it_has(&world, "dev", "8", &["devs", "interns"]).await?;
    write_team(&world, json!({ "groups": ["devs"], "cpu": 8 })).await?;
    until_it_has(&world, "prod", "32", &["devs"]).await?;

    write_team(&world, json!({ "groups": null, "cpu": 4 })).await?;
    says(&world.not_ready("dev", "RenderFailed").await?, &["has no value"])?;
    until_it_has(&world, "dev", "4", &["devs"]).await?;

    Api::<NamespaceTeam>::all(world.client()).delete(&world.name("heron"), &DeleteParams::default()).await?;
    world.not_ready("dev", "TeamNotFound").await?;
    until_it_has(&world, "dev", "4", &["devs"]).await?;
    world.label("dev", TEAM_LABEL, None).await?;
    until_it_has(&world, "dev", "2", &["platform"]).await
}

#[tokio::test]
async fn c155_an_input_is_mistyped_until_a_class_of_the_team_reads_it() -> Result<()> {
    let world = Stage::open("c155").await?;
    let about = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "a" }, "data": { "a": "{{ .Inputs.gpus }}" } });
    world.class("project", class()).await?;
    world.class("gpu", json!({ "inputs": { "gpus": {} }, "resources": [about] })).await?;
    write_team(&world, json!({ "gpus": 1 })).await?;
    let until_mistyped = async |is_mistyped: bool| {
        eventually(format!("the input is mistyped: {is_mistyped}"), async || {
            let status = world.binding("dev").await?.and_then(|binding| binding.status).unwrap_or_default();
            let condition = get_condition(&status.conditions, MISTYPED_KEYS);
            ensure!(condition.is_some_and(|it| it.message.contains("input gpus")) == is_mistyped, "{status:?}");
            Ok(())
        })
        .await
    };

    world.namespace("dev").of_class("project").label(TEAM_LABEL, world.name("heron")).create().await?;
    until_mistyped(true).await?;
    world.namespace("lab").of_class("gpu").label(TEAM_LABEL, world.name("heron")).create().await?;
    until_mistyped(false).await
}

#[tokio::test]
async fn c156_the_commands_read_the_team_and_never_take_the_default_for_one_that_they_may_not_read() -> Result<()> {
    let world = Stage::open("c156").await?;
    let dev = world.name("dev");
    world.class("project", class()).await?;
    write_team(&world, json!({ "groups": ["devs", "interns"], "cpu": 8 })).await?;
    world.namespace("dev").of_class("project").label(TEAM_LABEL, world.name("heron")).create().await?;
    until_it_has(&world, "dev", "8", &["devs", "interns"]).await?;

    let edit = team(&world, &json!({ "groups": ["devs"], "cpu": 8 }));
    let said = plan(&world, &Identity::Admin, &edit, "--fail-on losses", 3).await?;
    says(&said, &[&format!("Group interns loses ClusterRole view in {dev}")])?;
    says(&nsclass(world.cp, &Identity::Admin, &["explain", &dev]).await?.1, &[r#"cpu: "8" (team)"#])?;
    says(&nsclass(world.cp, &Identity::Admin, &["audit", &dev]).await?.1, &[&format!("team {}", world.name("heron"))])?;

    let user = world.name("reader");
    let roles = format!(
        "{{ apiVersion: {RBAC}, kind: ClusterRole, metadata: {{ name: {user} }}, rules: [
           {{ apiGroups: ['', nsclass.io], resources: [namespaces, namespaceclasses, namespaceclassbindings], verbs: [get, list] }}] }}"
    );
    let binding = format!(
        "{{ apiVersion: {RBAC}, kind: ClusterRoleBinding, metadata: {{ name: {user} }},
           roleRef: {{ kind: ClusterRole, name: {user} }}, subjects: [{{ kind: User, name: {user} }}] }}"
    );
    world.cp.apply_yaml(&format!("---\n{roles}\n---\n{binding}")).await?;
    let reader = Identity::user(&user, &[]);
    eventually("the team is unknown", async || {
        let said = plan(&world, &reader, &edit, "--fail-on removals", 2).await?;
        says(&said, &["cannot be read, so its values are unknown"])
    })
    .await?;
    let kubeconfig = world.cp.kubeconfig(&user, &reader)?;
    let explain = nsclass_testkit::Program::named("nsclass").args(["explain", &dev]).env("KUBECONFIG", kubeconfig);
    says(&explain.exits_with(0).await?, &["?? cpu (unknown)", "get namespaceteams"])
}
