//! `nsclass check` at each stage of the installation that `rights` makes.

use anyhow::{Result, ensure};
use k8s_openapi::{
    api::{admissionregistration::v1::ValidatingAdmissionPolicyBinding, core::v1::ConfigMap, rbac::v1::ClusterRole},
    apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition,
};
use kube::{
    Api,
    api::{DeleteParams, Patch, PatchParams},
};
use nsclass_testkit::{Cache, ControlPlane, Identity, Program, World, says};
use serde_json::json;

async fn check(cp: &ControlPlane, user: &Identity, flags: &[&str], code: i32) -> Result<String> {
    let mark = cp.audit().mark().await?;
    let program = Program::named("nsclass").arg("check").args(flags).env("KUBECONFIG", cp.kubeconfig("check", user)?);
    let said = program.exits_with(code).await?;
    let own = cp.audit().since(mark).await?.filter(|request| request.agent.starts_with("nsclass/"));
    ensure!(!own.is_empty() && own.writes().iter().all(|it| it.resource.contains("accessreviews.")), "{own}");
    ensure!(said.matches("FAILED").count() == said.matches("Remedy: ").count(), "{said}");
    Ok(said)
}

pub(super) async fn before(cp: &ControlPlane) -> Result<()> {
    says(
        &check(cp, &Identity::Admin, &["--pre"], 0).await?,
        &["is supported", "you may install", "all checks passed"],
    )?;
    says(
        &check(cp, &Identity::user("tenant", &[]), &["--pre"], 1).await?,
        &["you may not create customresourcedefinitions"],
    )?;
    says(&check(cp, &Identity::Admin, &[], 1).await?, &["does not serve NamespaceClass", "install the chart"])
}

pub(super) async fn installed(cp: &ControlPlane, world: &World) -> Result<()> {
    let said = check(cp, &Identity::Admin, &[], 0).await?;
    ensure!(said.lines().filter(|line| line.starts_with("ok ")).count() == 12, "{said}");

    let roles = Api::<ClusterRole>::all(cp.admin());
    let set_rules = async |value| {
        let patch = Patch::Merge(json!({ "rules": value }));
        roles.patch("nsclass-default-webhook", &PatchParams::default(), &patch).await?;
        cp.until_current(Cache::Rights).await
    };
    let shipped = json!(roles.get("nsclass-default-webhook").await?.rules);
    set_rules(shipped.to_string().replace("subjectaccessreviews", "others").parse::<serde_json::Value>()?).await?;
    let said = check(cp, &Identity::Admin, &["--timeout", "10"], 1).await?;
    says(&said, &["the webhook's ServiceAccount", "may not create subjectaccessreviews"])?;
    set_rules(shipped).await?;

    // An older chart has no such field.
    let crds = Api::<CustomResourceDefinition>::all(cp.admin());
    let (name, params) = ("namespaceclasses.nsclass.io", PatchParams::default());
    let current = json!({ "spec": { "versions": crds.get(name).await?.spec.versions } });
    let older: serde_json::Value = current.to_string().replace("\"haltedBy\":", "\"other\":").parse()?;
    crds.patch(name, &params, &Patch::Merge(older)).await?;
    says(&check(cp, &Identity::Admin, &[], 0).await?, &["is older than this tool"])?;
    crds.patch(name, &params, &Patch::Merge(current)).await?;

    // The running pods keep their last valid configuration.
    let maps = Api::<ConfigMap>::namespaced(cp.admin(), "nsclass-system");
    let valid = maps.get("nsclass-config").await?.data;
    for invalid in ["scope: { namespaceSelector: { matchLabels: { env: 'prod,stage' } } }", "scpoe: {}"] {
        maps.patch("nsclass-config", &params, &Patch::Merge(json!({ "data": { "nsclass.yaml": invalid } }))).await?;
        says(&check(cp, &Identity::Admin, &[], 1).await?, &["nsclass-config is invalid"])?;
    }
    maps.patch("nsclass-config", &params, &Patch::Merge(json!({ "data": valid }))).await?;

    // One failure does not hide the next.
    let item = json!({ "apiVersion": "v1", "kind": "LimitRange", "metadata": { "name": "limits" } });
    world.class("limits", json!({ "resources": [item] })).await?;
    let bindings = Api::<ValidatingAdmissionPolicyBinding>::all(cp.admin());
    bindings.delete("nsclass-git-secrets", &DeleteParams::default()).await?;
    bindings.delete("nsclass-default-own-webhook", &DeleteParams::default()).await?;
    let said = check(cp, &Identity::Admin, &[], 1).await?;
    says(
        &said,
        &[
            "denies: nsclass-git-secrets, nsclass-default-own-webhook\n",
            &world.name("limits"),
            "nsclass rbac-check",
            "certificate is trusted",
        ],
    )
}

pub(super) async fn released(cp: &ControlPlane) -> Result<()> {
    says(&check(cp, &Identity::Admin, &["--pre"], 1).await?, &["nsclass release --undo"])?;
    says(&check(cp, &Identity::Admin, &[], 1).await?, &["nsclass release --undo", "has no webhook configuration"])
}
