//! Installs, deletes and installs the chart again as Argo CD does: it ignores Leases, and runs hooks after an install only
//! when the pods are healthy. The jobs and the controller run as processes, with the accounts of the chart.

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::Secret;
use kube::{
    Api,
    api::{ApiResource, DeleteParams, DynamicObject, GroupVersionKind},
};
use nsclass_testkit::{
    ControlPlane, OPERATOR_NAMESPACE, Operator, Options, Program, eventually, install::ensure_namespace, nsclass,
};
use serde_json::Value;

use super::stage::Rendered;

struct Application {
    cp: ControlPlane,
    chart: Rendered,
}

fn hook_of(object: &Value) -> &str {
    object["metadata"]["annotations"]["helm.sh/hook"].as_str().unwrap_or_default()
}

impl Application {
    /// Applies the objects whose hook annotation is selected, and runs the jobs among them.
    async fn apply(&self, is_selected: fn(&str) -> bool) -> Result<Vec<DynamicObject>> {
        let selected = self.chart.all().iter().filter(|it| is_selected(hook_of(it)) && it["kind"] != "Lease");
        let (jobs, others): (Vec<_>, Vec<_>) = selected.partition(|object| object["kind"] == "Job");
        let documents: Vec<String> = others.iter().map(ToString::to_string).collect();
        let applied = self.cp.apply_yaml(&documents.join("\n---\n")).await?;
        for pod in jobs.iter().map(|job| &job["spec"]["template"]["spec"]) {
            let account = pod["serviceAccountName"].as_str().context("no account")?;
            let kubeconfig = self.cp.kubeconfig("job", &self.cp.service_account(OPERATOR_NAMESPACE, account).await?)?;
            let args: Vec<String> = serde_json::from_value(pod["containers"][0]["args"].clone())?;
            let job = Program::named("nsclass").args(args).env("KUBECONFIG", kubeconfig);
            let said = eventually("the job succeeds", async || job.clone().exits_with(0).await).await?;
            ensure!(!said.contains("cannot"), "{said}");
        }
        Ok(applied)
    }

    async fn hooks(&self, is_selected: fn(&str) -> bool) -> Result<()> {
        let applied = self.apply(is_selected).await?;
        ensure!(!applied.is_empty(), "there is no such hook");
        self.delete(applied).await
    }

    async fn delete(&self, objects: Vec<DynamicObject>) -> Result<()> {
        for DynamicObject { types, metadata, .. } in objects {
            let options = metadata.annotations.unwrap_or_default().remove("argocd.argoproj.io/sync-options");
            if options.is_some_and(|options| options.contains("Delete=false")) {
                continue;
            }
            let kind = ApiResource::from_gvk(&GroupVersionKind::try_from(types.context("no kind")?)?);
            let api: Api<DynamicObject> = match metadata.namespace {
                Some(namespace) => Api::namespaced_with(self.cp.admin(), &namespace, &kind),
                None => Api::all_with(self.cp.admin(), &kind),
            };
            api.delete(&metadata.name.unwrap_or_default(), &DeleteParams::default()).await?;
        }
        Ok(())
    }

    /// Applies the ordinary objects, and waits until a controller leads and the webhook's pods could start.
    async fn sync(&self) -> Result<(Vec<DynamicObject>, Operator)> {
        let applied = self.apply(str::is_empty).await?;
        let account = self.cp.service_account(OPERATOR_NAMESPACE, "nsclass-controller").await?;
        let operator =
            Operator::start_with(self.cp.kubeconfig("controller", &account)?, &self.chart.config()?, &[]).await?;
        eventually("the application is healthy", async || {
            ensure!(operator.metric("nsclass_leader").await? > 0.5, "no controller leads");
            Ok(Api::<Secret>::namespaced(self.cp.admin(), OPERATOR_NAMESPACE).get("nsclass-webhook-tls").await?)
        })
        .await?;
        Ok((applied, operator))
    }
}

#[tokio::test]
async fn c46_argo_cd_can_install_again_with_and_without_hooks() -> Result<()> {
    // As on OpenShift.
    let strict = Options::default().api_server_flag("--enable-admission-plugins=OwnerReferencesPermissionEnforcement");
    let app = Application { cp: ControlPlane::start(strict).await?, chart: Rendered::with(&[])? };
    let leases = nsclass_testkit::replica::leases(&app.cp);
    ensure_namespace(&app.cp.admin(), OPERATOR_NAMESPACE).await?;
    app.hooks(|hook| hook.contains("pre-install")).await?;
    ensure!(leases.get_opt("nsclass-controller-default").await?.is_none(), "Helm could not create the Lease now");

    // This mark has no owner, like that of an earlier version. The hook removes it.
    nsclass(&app.cp, &["release"]).await?;
    app.hooks(|hook| hook.contains("pre-install")).await?;
    let (objects, _operator) = app.sync().await?;
    // Some versions compare the whole annotation.
    app.hooks(|hook| hook == "pre-delete").await?;
    app.delete(objects).await?;
    eventually("the Lease is deleted with the application", async || {
        ensure!(leases.get_opt("nsclass-controller-default").await?.is_none(), "it exists");
        Ok(())
    })
    .await?;

    // Without hooks: after a release, and then without one.
    let (objects, operator) = app.sync().await?;
    operator.program().terminate().await?;
    app.delete(objects).await?;
    app.sync().await.map(drop)
}
