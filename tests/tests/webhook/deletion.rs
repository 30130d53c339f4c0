//! Deletion of a class, directly or by the garbage collector: the number of its namespaces gives a warning, and the author needs
//! permission to delete its objects.

use anyhow::{Result, ensure};
use http::Request;
use kube::api::{DeleteParams, ListParams, Patch, PatchParams, PropagationPolicy};
use nsclass_testkit::eventually;
use serde_json::json;

use crate::helpers::webhook::{Stage, classes_of_author, classes_of_collector, config_map, denied, says};

impl Stage {
    /// Creates a class whose status counts this many namespaces.
    async fn counted(&self, short: &str, namespaces: u32) -> Result<String> {
        let name = self.name(short);
        self.create(short, &[config_map("a")]).await??;
        self.count(&name, namespaces).await?;
        Ok(name)
    }

    /// Sets the number of namespaces in the status, because no controller is running.
    async fn count(&self, name: &str, total: u32) -> Result<()> {
        let status = json!({ "status": { "namespaces": { "total": total, "ready": total, "failing": 0 } } });
        self.classes().patch_status(name, &PatchParams::default(), &Patch::Merge(status)).await?;
        Ok(())
    }
}

#[tokio::test]
async fn c47_deleting_a_class_with_many_namespaces_gives_a_warning() -> Result<()> {
    let stage = Stage::open("c47-many").await?;
    let name = stage.counted("std", 120).await?;
    let uri = format!("/apis/nsclass.io/v1alpha1/namespaceclasses/{name}");
    let answer = stage.client().send(Request::delete(uri).body(Vec::new().into())?).await?;
    ensure!(answer.status() == 200, "{answer:?}");
    let warnings: Vec<&str> = answer.headers().get_all("warning").iter().filter_map(|w| w.to_str().ok()).collect();
    says(
        &warnings.join(" "),
        &["120 namespaces", "deleted after 1m", "to keep them, create the class again before that"],
    )?;
    ensure!(warnings.len() == 1 && stage.classes().get_opt(&name).await?.is_none(), "{warnings:?}");
    Ok(())
}

#[tokio::test]
async fn a01_deleting_a_class_requires_permission_to_delete_its_objects() -> Result<()> {
    let stage = Stage::open("a01-delete").await?;
    let (name, user) = (stage.counted("std", 1).await?, stage.name("author"));
    let classes = classes_of_author(stage.cp, &user).await?;
    let only = ListParams::default().fields(&format!("metadata.name={name}"));
    // A namespace that has its objects and the label of a missing class is not counted.
    for count in [1, 0] {
        stage.count(&name, count).await?;
        let refusal = denied(classes.delete(&name, &DeleteParams::default()).await)?;
        let parts = [&*user, "spec.resources (v1/ConfigMap a)", "cannot delete configmaps in all namespaces"];
        says(&refusal.message, &parts)?;
        denied(classes.delete_collection(&DeleteParams::default(), &only).await)?;
    }
    Ok(())
}

#[tokio::test]
async fn a01_adding_an_owner_to_a_class_requires_permission_to_delete_it() -> Result<()> {
    let stage = Stage::open("a01-owner").await?;
    let (name, user) = (stage.name("std"), stage.name("author"));
    stage.create("std", &[config_map("a")]).await??;
    let classes = classes_of_author(stage.cp, &user).await?;
    let missing = json!({ "apiVersion": "v1", "kind": "Namespace", "name": stage.name("missing"), "uid": "u" });
    let owned = Patch::Merge(json!({ "metadata": { "ownerReferences": [missing] } }));
    let refusal = denied(classes.patch(&name, &PatchParams::default(), &owned).await)?;
    says(&refusal.message, &[&user, "(v1/ConfigMap a)", "cannot delete configmaps in all namespaces"])?;

    stage.classes().patch(&name, &PatchParams::default(), &owned).await?;
    eventually("the garbage collector has deleted the class", async || {
        ensure!(classes.get_opt(&name).await?.is_none(), "it still exists");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn a01_garbage_collection_is_not_blocked() -> Result<()> {
    let stage = Stage::open("a01-garbage").await?;
    let classes = classes_of_collector(stage.cp);

    // After `kubectl delete --cascade=foreground`, the real collector removes its finalizer.
    let name = stage.counted("owner", 4).await?;
    let foreground =
        DeleteParams { propagation_policy: Some(PropagationPolicy::Foreground), ..DeleteParams::default() };
    let finalizers = stage.classes().delete(&name, &foreground).await?.left().and_then(|it| it.metadata.finalizers);
    ensure!(finalizers == Some(vec!["foregroundDeletion".to_owned()]), "{finalizers:?}");
    eventually("the class is collected", async || {
        ensure!(classes.get_opt(&name).await?.is_none(), "it still exists");
        Ok(())
    })
    .await?;

    // A class whose owner does not exist.
    let name = stage.counted("owned", 4).await?;
    classes.delete(&name, &DeleteParams::default()).await?;
    Ok(())
}
