//! A namespace gets an object in another one.

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{ControlPlane, install::STAND_INS};
use serde_json::json;

use crate::demo::Demo;

const NAMESPACE: &str = "bookshop";
const REPOS: &str = "var.nsclass.io/repos";

/// Only on a control plane of our own.
pub async fn play(demo: &Demo<'_>, plane: &ControlPlane) -> Result<()> {
    demo.screen.step(
        "A namespace gets its project in Argo CD",
        "The admin has permitted AppProjects in the namespace argocd. This demo has only their definition, and no Argo CD.",
    );
    plane.apply_yaml(STAND_INS).await?;
    demo.apply(&["platforms/argo-project.yaml"]).await?;
    demo.screen
        .command(&format!("kubectl create namespace {NAMESPACE}   # with the label nsclass.io/name=argo-project"));
    for repos in ["web,cart", "web"] {
        demo.screen.command(&format!("kubectl annotate --overwrite namespace {NAMESPACE} {REPOS}={repos}"));
        let labels = json!({ "nsclass.io/name": "argo-project" });
        let metadata = json!({ "name": NAMESPACE, "labels": labels, "annotations": { REPOS: repos } });
        plane.apply_yaml(&json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": metadata }).to_string()).await?;
        let urls: Vec<_> = repos.split(',').map(|repo| format!("https://git.example.com/{repo}.git")).collect();
        demo.check(format!("AppProject team-{NAMESPACE} in argocd may deploy only from: {repos}"), async || {
            let entry = demo.cluster.inventory(NAMESPACE).await?.into_iter().find(|entry| entry.elsewhere);
            let project =
                demo.cluster.object(&entry.context("it is not recorded")?).await?.context("it does not exist")?;
            ensure!(project.data["spec"]["sourceRepos"] == json!(urls), "{}", project.data);
            Ok(())
        })
        .await?;
    }
    Ok(())
}
