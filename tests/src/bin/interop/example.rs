//! Flux applies the repository in `deploy/examples/gitops`.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::ResourceQuota;
use kube::Api;
use serde_json::{Value, json};

use crate::stage::Stage;
use crate::steps::has_applied;

const REPOSITORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../deploy/examples/gitops");
const VALUES: &str = "clusters/north/classes/kustomization.yaml";

pub async fn play(stage: &Stage) -> Result<()> {
    stage
        .screen
        .step("The example repository", "A namespace comes first, and then its class together with its ClusterRole.");
    let read = |file: &Path| fs::read_to_string(Path::new(REPOSITORY).join(file));
    for folder in ["classes", "clusters/north/classes", "clusters/north/namespaces"] {
        for entry in fs::read_dir(Path::new(REPOSITORY).join(folder))? {
            let file = PathBuf::from(folder).join(entry?.file_name());
            stage.repository.commit(&file.to_string_lossy(), &read(&file)?).await?;
        }
    }
    let applications: Vec<Value> = serde_saphyr::from_multiple(&read("flux/north.yaml".as_ref())?)?;
    for mut application in applications.into_iter().rev() {
        let name = format!("north-{}", application["metadata"]["name"].as_str().unwrap_or_default());
        application["spec"]["sourceRef"]["name"] = json!("origin");
        stage.apply("Kustomization", &name, application["spec"].take()).await?;
        has_applied(stage, &name).await?;
    }
    let has_pods = async |pods: &str| {
        let quota = json!(Api::<ResourceQuota>::namespaced(stage.cp.admin(), "shop").get("compute").await?.spec);
        ensure!(quota["hard"]["pods"] == pods, "{quota}");
        stage.ready_says("NamespaceClassBinding", "shop", "status", "True").await
    };
    stage.check("the namespace is ready, with the quota of its cluster", async || has_pods("50").await).await?;
    stage.repository.commit(VALUES, &read(VALUES.as_ref())?.replace("50", "60")).await?;
    stage.check("an edit of that value reaches it", async || has_pods("60").await).await
}
