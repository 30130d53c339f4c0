//! The repository in `deploy/examples/gitops`, with a controller that has only the rights of the chart and of that repository.

use std::{fs, process::Command};

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::{ConfigMap, Namespace, ResourceQuota};
use kube::Api;
use nsclass_testkit::{
    ControlPlane, Identity, Operator,
    assets::{self, KUSTOMIZE},
    eventually,
    helm::{Helm, RELEASE},
    nsclass,
};
use serde_json::{Value, json};

use super::{installed::helm, stage::Rendered, values::FILES};

const REPOSITORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../deploy/examples/gitops");
/// No webhook runs here.
const VALUES: [&str; 3] =
    [r#"webhook={ "failurePolicy": "Ignore", "url": "https://127.0.0.1:9" }"#, r#"certificates.source="Files""#, FILES];

/// The folders that the applications in this file name.
fn folders(file: &str, field: &str) -> Result<Vec<String>> {
    let all: Vec<Value> = serde_saphyr::from_multiple(&fs::read_to_string(format!("{REPOSITORY}/{file}"))?)?;
    Ok(all.iter().filter_map(|it| Some(format!("{REPOSITORY}/{}", it.pointer(field)?.as_str()?))).collect())
}

#[tokio::test]
async fn c28_the_example_repository_gives_each_cluster_its_values_in_any_order() -> Result<()> {
    for (cluster, namespace, pods) in [("north", "shop", "50"), ("south", "ledger", "20")] {
        let cp = ControlPlane::exclusive_without_crds().await?;
        helm(&Helm::find()?.on(cp.kubeconfig("helm", &Identity::Admin)?), &["install"], RELEASE, &VALUES)?;
        let account = cp.kubeconfig("controller", &cp.service_account(RELEASE[1], "nsclass-controller").await?)?;
        let _operator = Operator::start_with(account, &Rendered::with(&VALUES)?.config()?, &[]).await?;

        let mut applied = folders(&format!("flux/{cluster}.yaml"), "/spec/path")?;
        ensure!(applied == folders(&format!("argo-cd/{cluster}.yaml"), "/spec/source/path")?, "the tools differ");
        applied.rotate_left(usize::from(cluster == "south"));
        for folder in applied {
            let built = Command::new(assets::find(&KUSTOMIZE)?.join("kustomize")).args(["build", &folder]).output()?;
            ensure!(built.status.success(), "{built:?}");
            cp.apply_yaml(&String::from_utf8(built.stdout)?).await?;
        }
        let annotations = json!(Api::<Namespace>::all(cp.admin()).get(namespace).await?.metadata.annotations);
        let protection =
            ["kustomize.toolkit.fluxcd.io/prune", "argocd.argoproj.io/sync-options"].map(|key| &annotations[key]);
        ensure!(protection == ["disabled", "Prune=false,Delete=false"], "{annotations}");
        let developer = cp.impersonate("somebody", &[&format!("{namespace}-devs")]);
        eventually("the namespace has its quota, its region and its team", async || {
            let quota = json!(Api::<ResourceQuota>::namespaced(cp.admin(), namespace).get("compute").await?.spec);
            let labels = json!(Api::<Namespace>::all(cp.admin()).get(namespace).await?.metadata.labels);
            ensure!(quota["hard"]["pods"] == pods && labels["region"] == cluster, "{quota} {labels}");
            Api::<ConfigMap>::namespaced(developer.clone(), namespace).get_opt("any").await?;
            nsclass(&cp, &["rbac-check"]).await
        })
        .await?;
    }
    Ok(())
}
