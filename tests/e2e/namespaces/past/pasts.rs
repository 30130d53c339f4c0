//! What can have happened to the objects of a namespace before the law begins.
//!
//! kubectl and Helm are the real programs. Flux is a server-side apply with its field manager.

use std::{fs, path::Path};

use anyhow::{Context, Result, ensure};
use kube::{
    Api,
    api::{DeleteParams, DynamicObject, Patch, PatchParams, PostParams},
};
use nsclass_shared::names::{EXCEPT_ANNOTATION, MANAGED_LABEL};
use nsclass_testkit::{ScratchDir, World, assets, eventually, helm::Helm};
use serde_json::{Value, json};
use tokio::process::Command;

use super::model::{Kind, NAME};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Past {
    Kubectl,
    ServerSide,
    Helm,
    Flux,
    Untouched,
    Restored,
    LostManagers,
    Exported,
    Excepted,
}

impl Past {
    /// An object that is repaired is `Untouched` until a team changes it.
    pub(super) const ALL: [Self; 10] = [
        Self::Kubectl,
        Self::ServerSide,
        Self::Helm,
        Self::Flux,
        Self::Untouched,
        Self::Untouched,
        Self::Restored,
        Self::LostManagers,
        Self::Exported,
        Self::Excepted,
    ];

    /// Whether another tool has created the objects, with the first change of the team.
    pub(super) fn is_adopted(self) -> bool {
        matches!(self, Self::Kubectl | Self::ServerSide | Self::Helm | Self::Flux)
    }
}

/// The objects of one namespace.
#[derive(Clone, Copy)]
pub(super) struct Objects<'a> {
    pub(super) world: &'a World,
    pub(super) kubeconfig: &'a Path,
    pub(super) kinds: &'a [Kind],
    pub(super) short: &'a str,
}

impl Objects<'_> {
    /// A restore happens while no controller runs. An adopted namespace gets its class afterwards.
    pub(super) async fn live_through(self, past: Past) -> Result<()> {
        let deployed = || {
            let with_own = |kind: &Kind| {
                kind.manifest_of_team(&kind.item.clone().into_iter().chain(kind.team[0].sets.clone()).collect())
            };
            self.kinds.iter().map(with_own).collect::<Vec<_>>()
        };
        match past {
            Past::Kubectl => self.kubectl_apply(&deployed(), &[]).await,
            Past::ServerSide => self.kubectl_apply(&deployed(), &["--server-side"]).await,
            Past::Flux => {
                self.kubectl_apply(&deployed(), &["--server-side", "--field-manager=kustomize-controller"]).await
            }
            Past::Helm => self.helm_install(&deployed()),
            Past::Untouched => Ok(()),
            Past::Restored => self.restore().await,
            Past::LostManagers => self.patch_all(json!({ "metadata": { "managedFields": [{}] } })).await,
            Past::Exported => self.export_and_apply().await,
            Past::Excepted => self.except_and_take_back().await,
        }
    }

    pub(super) fn api(self, kind: &Kind) -> Api<DynamicObject> {
        Api::namespaced_with(self.world.client(), &self.world.name(self.short), &kind.resource())
    }

    fn helm_install(self, manifests: &[Value]) -> Result<()> {
        let dir = ScratchDir::new("nsclass-past-")?;
        let chart = dir.path().join("chart");
        fs::create_dir_all(chart.join("templates"))?;
        fs::write(chart.join("Chart.yaml"), "{ apiVersion: v2, name: shop, version: 1.0.0 }")?;
        fs::write(chart.join("templates/all.yaml"), documents(manifests))?;

        let install = ["install", "shop", chart.to_str().context("a path")?, "-n", &self.world.name(self.short)];
        Helm::find()?.on(self.kubeconfig).run(install)?.ok()?;
        Ok(())
    }

    async fn restore(self) -> Result<()> {
        let by_velero = PostParams { field_manager: Some("velero".into()), ..PostParams::default() };
        for kind in self.kinds {
            let backup = serde_json::from_value(self.export(kind).await?)?;
            self.api(kind).delete(NAME, &DeleteParams::default()).await?;
            self.api(kind).create(&by_velero, &backup).await?;
        }
        Ok(())
    }

    async fn export_and_apply(self) -> Result<()> {
        let mut exported = Vec::new();
        for kind in self.kinds {
            exported.push(self.export(kind).await?);
        }
        self.kubectl_apply(&exported, &["--server-side"]).await?;
        self.kubectl_apply(&exported, &[]).await
    }

    async fn except_and_take_back(self) -> Result<()> {
        let except = async |objects: Option<String>| {
            let patch = Patch::Merge(json!({ "metadata": { "annotations": { EXCEPT_ANNOTATION: objects } } }));
            self.world.namespaces().patch(&self.world.name(self.short), &PatchParams::default(), &patch).await
        };

        let names: Vec<String> = self.kinds.iter().map(|kind| format!("{}/{NAME}", kind.name())).collect();
        except(Some(names.join(","))).await?;
        for kind in self.kinds {
            let is_released = async || {
                let labels = self.api(kind).get(NAME).await?.metadata.labels.unwrap_or_default();
                ensure!(!labels.contains_key(MANAGED_LABEL), "{labels:?}");
                Ok(())
            };
            eventually("the object is released", is_released).await?;
        }

        let items: Vec<Value> = self.kinds.iter().map(|kind| kind.manifest(&kind.item)).collect();
        self.kubectl_apply(&items, &["--server-side"]).await?;
        self.patch_all(json!({ "metadata": { "annotations": { "cloud-role": "other" } } })).await?;
        except(None).await?;
        Ok(())
    }

    async fn patch_all(self, patch: Value) -> Result<()> {
        let params = PatchParams { field_manager: Some("kubectl-edit".into()), ..PatchParams::default() };
        for kind in self.kinds {
            self.api(kind).patch(NAME, &params, &Patch::Merge(&patch)).await?;
        }
        Ok(())
    }

    pub(super) async fn export(self, kind: &Kind) -> Result<Value> {
        let mut object = json!(self.api(kind).get(NAME).await?);
        object.as_object_mut().context("an object")?.remove("status");
        let metadata = object["metadata"].as_object_mut().context("metadata")?;
        metadata.retain(|field, _| ["name", "labels", "annotations"].contains(&field.as_str()));
        Ok(object)
    }

    async fn kubectl_apply(self, manifests: &[Value], flags: &[&str]) -> Result<()> {
        let dir = ScratchDir::new("nsclass-past-")?;
        let file = dir.path().join("manifests.yaml");
        fs::write(&file, documents(manifests))?;

        let mut kubectl = Command::new(assets::find(&assets::KUBECTL)?.join("kubectl"));
        kubectl.env("KUBECONFIG", self.kubeconfig).env("KUBECACHEDIR", dir.path().join("cache"));
        kubectl.args(["apply", "--validate=false", "-n", &self.world.name(self.short), "-f"]).arg(file).args(flags);
        let output = kubectl.output().await?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Ok(())
    }
}

fn documents(manifests: &[Value]) -> String {
    manifests.iter().map(|manifest| format!("---\n{manifest:#}\n")).collect::<Vec<_>>().concat()
}
