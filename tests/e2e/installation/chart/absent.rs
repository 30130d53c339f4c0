//! The commands, while the controller lacks its rights or is gone.

use anyhow::{Result, ensure};
use k8s_openapi::api::{coordination::v1::Lease, rbac::v1::ClusterRoleBinding};
use kube::{
    Api,
    api::{DeleteParams, PostParams},
};
use nsclass_shared::names::controller_lease;
use nsclass_testkit::{
    ControlPlane, GENEROUS, Identity, Operator, Program, World, eventually,
    helm::{Helm, RELEASE},
    says,
};
use serde_json::json;

use super::{installed::helm, stage::Rendered};

const VALUES: &[&str] =
    &[r#"rbac.kinds=[{ "apiGroups": [""], "resources": ["configmaps"] }]"#, r#"webhook.failurePolicy="Ignore""#];

#[tokio::test]
async fn s45_c75_no_command_passes_while_the_leader_lacks_its_rights_or_there_is_no_lease() -> Result<()> {
    let cp = ControlPlane::exclusive_without_crds().await?;
    let admin = cp.kubeconfig("admin", &Identity::Admin)?;
    helm(&Helm::find()?.on(&admin), &["install"], RELEASE, VALUES)?;
    let account = cp.service_account(RELEASE[1], "nsclass-controller").await?;
    let config = Rendered::with(VALUES)?.config()?;
    let operator = Operator::start_with(cp.kubeconfig("controller", &account)?, &config, &[]).await?;

    let world = World::new(&cp, "absent");
    let item = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "about" } });
    world.class("team", json!({ "resources": [item] })).await?;
    world.namespace("shop").of_class("team").create().await?;
    let nsclass = async |arguments: String, code: i32, words: &[&str]| {
        let program = Program::named("nsclass").args(arguments.split(' ')).env("KUBECONFIG", &admin).start().await?;
        let status = program.wait(GENEROUS).await?;
        let said = program.stdout()? + &program.stderr()?;
        ensure!(status.code() == Some(code), "{arguments}: {status}: {said}");
        says(&said, words)
    };
    let status = format!("rollout status {} --timeout 1s", world.name("team"));
    eventually("the class is ready", async || nsclass(status.clone(), 0, &[]).await).await?;
    nsclass(
        format!("{status} --operator-namespace other"),
        0,
        &["--instance default --operator-namespace nsclass-system"],
    )
    .await?;

    let bindings = Api::<ClusterRoleBinding>::all(cp.admin());
    let mut binding = bindings.get("nsclass-default-controller").await?;
    bindings.delete("nsclass-default-controller", &DeleteParams::default()).await?;
    let cause = ["cannot watch", "lacks the permission (403)"];
    eventually("the status names the cause", async || nsclass(status.clone(), 1, &cause).await).await?;
    nsclass(format!("audit {} --fail-on not-ready", world.name("shop")), 3, &cause).await?;
    nsclass("check --timeout 1".to_owned(), 1, &cause).await?;
    operator.program().ensure_running()?;

    binding.metadata.resource_version = None;
    bindings.create(&PostParams::default(), &binding).await?;
    eventually("the leader works again", async || nsclass(status.clone(), 0, &[]).await).await?;

    drop(operator);
    let leases = Api::<Lease>::namespaced(cp.admin(), RELEASE[1]);
    leases.delete(&controller_lease("default"), &DeleteParams::default()).await?;
    nsclass(status, 1, &["no controller leads", "there is no Lease"]).await
}
