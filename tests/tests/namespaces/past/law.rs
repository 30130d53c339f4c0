//! The law: after any past, an edit leaves an object like that of a new namespace, with all that others have added.
//!
//! Each past has a namespace. kubectl and Helm are the real programs. Flux is a server-side apply with its field manager.

use std::{fs, path::PathBuf};

use anyhow::{Context, Result, ensure};
use kube::{
    Api,
    api::{DeleteParams, DynamicObject, Patch, PatchParams, PostParams},
};
use nsclass_shared::{
    names::{EXCEPT_ANNOTATION, FIELD_MANAGER, MANAGED_LABEL},
    reconcile::namespace::{content::content, fields::merge_patch},
};
use nsclass_testkit::{
    ControlPlane, Identity, Operator, OperatorOptions, ScratchDir, World, assets, eventually, helm::Helm,
};
use serde_json::{Value, json};
use tokio::process::Command;

use super::objects::{KINDS, NAME, NUMBER_OF_EDITS, add_own, change_by_hand, item, store_definition};
use crate::helpers::classes::{follows, objects};

/// The namespaces whose objects another tool has created.
const ADOPTED: [&str; 4] = ["kubectl", "server-side", "helm", "flux"];
/// The namespaces whose objects the operator has created.
const CREATED: [&str; 6] = ["untouched", "restored", "lost-managers", "exported", "repaired", "excepted"];

#[tokio::test]
async fn c148_after_any_past_an_edit_gives_what_a_new_namespace_gets() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    cp.apply_yaml(&store_definition().to_string()).await?;
    let operator = Operator::start(&cp, OperatorOptions::default()).await?;
    let fleet = Fleet {
        world: World::new(&cp, "past"),
        kubeconfig: cp.kubeconfig("past", &Identity::Admin)?,
        dir: ScratchDir::new("nsclass-past-")?,
    };

    fleet.set_class(0).await?;
    for short in CREATED {
        fleet.create_namespace(short).await?;
    }
    ensure!(operator.program().terminate().await?.success(), "it did not stop in order");
    fleet.restore("restored").await?;
    let operator = Operator::start(&cp, OperatorOptions::default()).await?;
    fleet.adopt().await?;
    fleet.lose_managers("lost-managers").await?;
    fleet.export_and_apply("exported").await?;
    fleet.edit_by_hand("repaired", change_by_hand).await?;
    fleet.except_and_take_back("excepted").await?;
    fleet.until_reconciled().await?;

    fleet.edit_and_compare(1).await?;

    // The next controller has seen none of this, and finds the edit when it starts.
    ensure!(operator.program().terminate().await?.success(), "it did not stop in order");
    fleet.set_class(NUMBER_OF_EDITS).await?;
    let _operator = Operator::start(&cp, OperatorOptions::default()).await?;
    fleet.edit_and_compare(NUMBER_OF_EDITS).await
}

struct Fleet {
    world: World,
    kubeconfig: PathBuf,
    dir: ScratchDir,
}

/// The pasts.
impl Fleet {
    async fn adopt(&self) -> Result<()> {
        for short in ADOPTED {
            self.world.namespace(short).create().await?;
        }

        let manifests = old_manifests();
        self.kubectl_apply("kubectl", &manifests, &[]).await?;
        self.kubectl_apply("server-side", &manifests, &["--server-side"]).await?;
        self.kubectl_apply("flux", &manifests, &["--server-side", "--field-manager=kustomize-controller"]).await?;

        let chart = self.dir.path().join("chart");
        fs::create_dir_all(chart.join("templates"))?;
        fs::write(chart.join("Chart.yaml"), "{ apiVersion: v2, name: shop, version: 1.0.0 }")?;
        fs::write(chart.join("templates/all.yaml"), documents(&manifests))?;
        let install = ["install", "shop", chart.to_str().context("a path")?, "-n", &self.world.name("helm")];
        Helm::find()?.on(&self.kubeconfig).run(install)?.ok()?;

        for short in ADOPTED {
            self.world.join(short, "shop").await?;
        }
        Ok(())
    }

    async fn restore(&self, short: &str) -> Result<()> {
        for kind in KINDS {
            let backup = serde_json::from_value(self.export(short, kind).await?)?;
            self.api(short, kind).delete(NAME, &DeleteParams::default()).await?;
            self.api(short, kind).create(&written_by("velero"), &backup).await?;
        }
        Ok(())
    }

    async fn lose_managers(&self, short: &str) -> Result<()> {
        let reset = Patch::Merge(json!({ "metadata": { "managedFields": [{}] } }));
        for kind in KINDS {
            self.api(short, kind).patch(NAME, &PatchParams::default(), &reset).await?;
        }
        Ok(())
    }

    async fn export_and_apply(&self, short: &str) -> Result<()> {
        let mut exported = Vec::new();
        for kind in KINDS {
            exported.push(self.export(short, kind).await?);
        }
        self.kubectl_apply(short, &exported, &["--server-side"]).await?;
        self.kubectl_apply(short, &exported, &[]).await
    }

    async fn except_and_take_back(&self, short: &str) -> Result<()> {
        let except = async |objects: Option<String>| {
            let patch = Patch::Merge(json!({ "metadata": { "annotations": { EXCEPT_ANNOTATION: objects } } }));
            self.world.namespaces().patch(&self.world.name(short), &PatchParams::default(), &patch).await
        };

        except(Some(KINDS.map(|[_, kind, _]| format!("{kind}/{NAME}")).join(","))).await?;
        for kind in KINDS {
            let is_released = async || {
                let labels = self.get(short, kind).await?["metadata"]["labels"].take();
                ensure!(labels[MANAGED_LABEL].is_null(), "{labels}");
                Ok(())
            };
            eventually("the object is released", is_released).await?;
        }

        self.kubectl_apply(short, &old_manifests(), &["--server-side"]).await?;
        self.edit_by_hand(short, |object| object["metadata"]["annotations"]["example.com/cloud-role"] = json!("other"))
            .await?;
        except(None).await?;
        Ok(())
    }

    async fn edit_by_hand(&self, short: &str, change: fn(&mut Value)) -> Result<()> {
        for kind in KINDS {
            let before = self.get(short, kind).await?;
            let mut after = before.clone();
            change(&mut after);
            let patch = Patch::Merge(merge_patch(&before, &after).context("no change")?);
            let params = PatchParams { field_manager: Some("kubectl-edit".into()), ..PatchParams::default() };
            self.api(short, kind).patch(NAME, &params, &patch).await?;
        }
        Ok(())
    }
}

/// The law.
impl Fleet {
    /// Waits for the reconcile that follows each past.
    async fn until_reconciled(&self) -> Result<()> {
        for (short, kind) in all_objects() {
            let is_applied = async || {
                let object = self.get(short, kind).await?;
                let entries = object["metadata"]["managedFields"].as_array().context("no managers")?;
                ensure!(entries.iter().any(|entry| entry["manager"] == FIELD_MANAGER && entry["operation"] == "Apply"));
                ensure!(object["metadata"]["annotations"]["example.com/cloud-role"] == "admin");
                ensure!(object["metadata"]["labels"][MANAGED_LABEL] == "true");
                Ok(())
            };
            eventually(format!("{kind:?} is applied in {short}"), is_applied).await?;
        }
        self.compare_with("untouched").await
    }

    async fn edit_and_compare(&self, edits: usize) -> Result<()> {
        let class = self.set_class(edits).await?;
        for short in ADOPTED.into_iter().chain(CREATED) {
            follows(&self.world, short, &class).await?;
        }

        let new = format!("new-{edits}");
        self.create_namespace(&new).await?;
        self.compare_with(&new).await
    }

    async fn compare_with(&self, reference: &str) -> Result<()> {
        let mut differences = Vec::new();
        for (short, kind) in all_objects() {
            let expected = comparable(&self.get(reference, kind).await?);
            let found = comparable(&self.get(short, kind).await?);
            differences.extend(merge_patch(&expected, &found).map(|found| format!("{short}, {}: {found}", kind[1])));
        }
        ensure!(differences.is_empty(), "these differ from {reference}:\n{}", differences.join("\n"));
        Ok(())
    }
}

impl Fleet {
    async fn set_class(&self, edits: usize) -> Result<DynamicObject> {
        self.world.class("shop", json!({ "adoption": "Adopt", "resources": KINDS.map(|kind| item(kind, edits)) })).await
    }

    /// A new namespace of the class, to whose objects the team has added its own.
    async fn create_namespace(&self, short: &str) -> Result<()> {
        self.world.namespace(short).of_class("shop").create().await?;
        self.world.ready(short, "shop").await?;
        self.edit_by_hand(short, add_own).await
    }

    fn api(&self, short: &str, [api_version, kind, plural]: [&str; 3]) -> Api<DynamicObject> {
        objects(&self.world, short, api_version, kind, plural)
    }

    async fn get(&self, short: &str, kind: [&str; 3]) -> Result<Value> {
        Ok(json!(self.api(short, kind).get(NAME).await?))
    }

    async fn export(&self, short: &str, kind: [&str; 3]) -> Result<Value> {
        let mut object = self.get(short, kind).await?;
        object.as_object_mut().context("an object")?.remove("status");
        let metadata = object["metadata"].as_object_mut().context("metadata")?;
        metadata.retain(|field, _| ["name", "labels", "annotations"].contains(&field.as_str()));
        Ok(object)
    }

    async fn kubectl_apply(&self, short: &str, manifests: &[Value], flags: &[&str]) -> Result<()> {
        let file = self.dir.path().join("manifests.yaml");
        fs::write(&file, documents(manifests))?;

        let mut kubectl = Command::new(assets::find(&assets::KUBECTL)?.join("kubectl"));
        kubectl.env("KUBECONFIG", &self.kubeconfig).env("KUBECACHEDIR", self.dir.path().join("cache"));
        kubectl.args(["apply", "--validate=false", "-n", &self.world.name(short), "-f"]).arg(file).args(flags);
        let output = kubectl.output().await?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Ok(())
    }
}

fn all_objects() -> impl Iterator<Item = (&'static str, [&'static str; 3])> {
    ADOPTED.into_iter().chain(CREATED).flat_map(|short| KINDS.map(|kind| (short, kind)))
}

/// What a team has applied without the operator: the items, and its own additions.
fn old_manifests() -> [Value; KINDS.len()] {
    KINDS.map(|kind| {
        let mut manifest = item(kind, 0);
        add_own(&mut manifest);
        manifest
    })
}

fn documents(manifests: &[Value]) -> String {
    manifests.iter().map(|manifest| format!("---\n{manifest:#}\n")).collect::<Vec<_>>().concat()
}

fn written_by(manager: &str) -> PostParams {
    PostParams { field_manager: Some(manager.into()), ..PostParams::default() }
}

/// The content and the annotations, without those by which tools track an object.
fn comparable(object: &Value) -> Value {
    let mut comparable = content(object);
    for (key, value) in object["metadata"]["annotations"].as_object().into_iter().flatten() {
        if key.starts_with("example.com/") {
            comparable["annotations"][key] = value.clone();
        }
    }
    comparable
}
