//! Which changes of classes are validated.

use anyhow::{Context, Result, ensure};
use http::{Request, header::CONTENT_TYPE};
use kube::api::{DeleteParams, Patch, PatchParams};
use nsclass_shared::names::{ALLOW_REMOVALS_ANNOTATION, FINALIZER, SUSPEND_ANNOTATION};
use nsclass_testkit::eventually;
use serde_json::{Value, json};

use crate::helpers::webhook::{Stage, classes_of_author, config_map, denied, says};

#[tokio::test]
async fn a05_a_denial_lists_all_errors_of_a_class() -> Result<()> {
    let stage = Stage::open("a05-five").await?;
    let faults = [
        json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": "other" } }),
        json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "a", "finalizers": ["x/y"] } }),
        json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "b" }, "data": { "x": "{{ .Namespace.Nmae }}" } }),
        config_map("twice"),
        config_map("twice"),
        json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "Not_A_Name" } }),
    ];
    let status = stage.refused("std", &faults).await?;
    let places = [
        "spec.resources[0].kind",
        "spec.resources[1].metadata.finalizers",
        "spec.resources[2].data.x",
        "spec.resources[4]",
        "spec.resources[5].metadata.name",
    ];
    says(&status.message, &places)?;
    says(&status.message, &["namespaceclasses.nsclass.io", "remove the item", "or rename it"])?;
    let causes = &status.details.as_ref().context("no details")?.causes;
    let fields: Vec<&str> = causes.iter().map(|cause| cause.field.as_str()).collect();
    ensure!((status.code, fields.as_slice()) == (422, &places), "{} {fields:?}", status.code);
    Ok(())
}

#[tokio::test]
async fn a05_a_long_message_is_complete() -> Result<()> {
    let stage = Stage::open("a05-long").await?;
    let items: Vec<Value> = (0..100)
        .map(|i| json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": format!("n{i}") } }))
        .collect();
    let status = stage.refused("std", &items).await?;
    says(&status.message, &["spec.resources[0].kind", "spec.resources[60].kind", "more)"])?;
    ensure!(status.message.len() > 15_000, "{} bytes", status.message.len());
    Ok(())
}

#[tokio::test]
async fn a05_warnings_have_at_most_120_characters() -> Result<()> {
    let stage = Stage::open("a05-warn").await?;
    let widget = json!({ "apiVersion": "example.com/v1", "kind": "Widget", "metadata": { "name": "w" } });
    let class = stage.new_class("std", &[widget, config_map("a")])?;
    let uri = "/apis/nsclass.io/v1alpha1/namespaceclasses?dryRun=All";
    let request =
        Request::post(uri).header(CONTENT_TYPE, "application/json").body(serde_json::to_vec(&class)?.into())?;
    let answer = stage.client().send(request).await?;
    ensure!(answer.status() == 201, "{answer:?}");
    let warnings: Vec<&str> = answer.headers().get_all("warning").iter().filter_map(|w| w.to_str().ok()).collect();
    says(&warnings.join(" "), &["spec.resources[0].kind: the API server does not serve this kind"])?;
    ensure!(warnings.len() == 1 && warnings[0].len() <= 130, "{warnings:?}");
    Ok(())
}

#[tokio::test]
async fn a05_a_kind_is_known_soon_after_its_crd_is_installed() -> Result<()> {
    let stage = Stage::open("a05-late").await?;
    let gadget = json!({ "apiVersion": "late.example.com/v1", "kind": "Gadget", "metadata": { "name": "same" } });
    let class = stage.new_class("std", &[gadget])?;
    let body = serde_json::to_vec(&class)?;
    let warnings = async || {
        let uri = "/apis/nsclass.io/v1alpha1/namespaceclasses?dryRun=All";
        let request = Request::post(uri).header(CONTENT_TYPE, "application/json").body(body.clone().into())?;
        let answer = stage.client().send(request).await?;
        let warnings = answer.headers().get_all("warning").iter().map(|w| Ok(w.to_str()?.to_owned())).collect();
        let warnings: Result<Vec<String>> = warnings;
        anyhow::Ok(warnings?.join(" "))
    };
    says(&warnings().await?, &["does not serve this kind"])?;
    stage.cp.apply_yaml(GADGETS).await?;
    eventually("the kind is known to be cluster-scoped", async || {
        says(&warnings().await?, &["only one namespace can have"])
    })
    .await
}

const GADGETS: &str = r"
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: gadgets.late.example.com }
spec:
  group: late.example.com
  names: { kind: Gadget, plural: gadgets, singular: gadget }
  scope: Cluster
  versions:
  - name: v1
    served: true
    storage: true
    schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
";

#[tokio::test]
async fn a06_bad14_a_stored_invalid_class_can_be_edited_and_deleted_but_gets_no_further_error() -> Result<()> {
    let stage = Stage::unasked("a06").await?;
    let namespace = json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": "other" } });
    stage.create("std", &[namespace]).await??;
    stage.ask().await?;
    let (classes, name) = (stage.classes(), stage.name("std"));
    let patch = async |patch: Value| classes.patch(&name, &PatchParams::default(), &Patch::Merge(patch)).await;
    patch(json!({ "metadata": { "finalizers": ["nsclass.io/finalizer"], "labels": { "a": "b" } } })).await?;
    patch(json!({ "spec": { "drift": "Report" } })).await?;
    let changed = json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": "changed" } });
    says(&denied(patch(json!({ "spec": { "resources": [changed] } })).await)?.message, &["spec.resources[0].kind"])?;
    let status = json!({ "status": { "observedGeneration": 1 } });
    classes.patch_status(&name, &PatchParams::default(), &Patch::Merge(status)).await?;
    classes.delete(&name, &DeleteParams::default()).await?;
    patch(json!({ "metadata": { "finalizers": null } })).await?;
    eventually("the class is gone", async || {
        ensure!(classes.get_opt(&name).await?.is_none(), "it still exists");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn a01_suspending_marking_an_undo_and_removing_the_finalizer_require_permissions() -> Result<()> {
    let stage = Stage::open("a01-finalizer").await?;
    let (name, user) = (stage.name("std"), stage.name("author"));
    stage.create("std", &[config_map("a")]).await??;
    let set = |finalizers: Value| Patch::Merge(json!({ "metadata": { "finalizers": finalizers } }));
    let params = PatchParams::default();
    stage.classes().patch(&name, &params, &set(json!([FINALIZER]))).await?;

    let classes = classes_of_author(stage.cp, &user).await?;
    let suspended = Patch::Merge(json!({ "metadata": { "annotations": { SUSPEND_ANNOTATION: "true" } } }));
    let suspending = denied(classes.patch(&name, &params, &suspended).await)?;
    says(&suspending.message, &[&user, "(v1/ConfigMap a)", "cannot create, patch, delete configmaps"])?;
    let releasing = denied(classes.patch(&name, &params, &set(json!(null))).await)?;
    ensure!(releasing.message == suspending.message, "{}", releasing.message);
    let undone = Patch::Merge(json!({ "metadata": { "annotations": { "nsclass.io/undo": "any value" } } }));
    says(&denied(classes.patch(&name, &params, &undone).await)?.message, &["admission webhook", "delete configmaps"])?;
    // Other finalizers are not validated.
    classes.patch(&name, &params, &set(json!([FINALIZER, "example.com/hold"]))).await?;
    stage.classes().patch(&name, &params, &set(json!(null))).await?;
    Ok(())
}

#[tokio::test]
async fn c58_metadata_of_namespaces_requires_permission_to_patch_them() -> Result<()> {
    let stage = Stage::open("c58").await?;
    let (name, user) = (stage.name("std"), stage.name("author"));
    stage.create("std", &[config_map("a")]).await??;
    let set = |labels: Value| Patch::Merge(json!({ "spec": { "namespaceMetadata": { "labels": labels } } }));
    let params = PatchParams::default();
    let classes = classes_of_author(stage.cp, &user).await?;
    let says_so = ["spec.namespaceMetadata: user", &*user, "cannot patch namespaces"];
    let enforce = json!({ "pod-security.kubernetes.io/enforce": "baseline" });
    says(&denied(classes.patch(&name, &params, &set(enforce.clone())).await)?.message, &says_so)?;
    stage.classes().patch(&name, &params, &set(enforce)).await?;
    says(&denied(classes.patch(&name, &params, &set(json!(null))).await)?.message, &says_so)?;

    let guarded = denied(stage.classes().patch(&name, &params, &set(json!({ "var.nsclass.io/team": "blue" }))).await)?;
    says(&guarded.message, &["spec.namespaceMetadata.labels", "var.nsclass.io/team", "remove the key"])?;
    Ok(())
}

#[tokio::test]
async fn bad08_forbidden_items_are_denied_at_admission() -> Result<()> {
    let stage = Stage::open("bad08").await?;
    let map = |metadata: Value| {
        let mut map = config_map("a");
        for (key, value) in metadata.as_object().into_iter().flatten() {
            map["metadata"][key] = value.clone();
        }
        map
    };
    let kind = |api_version: &str, kind: &str| json!({ "apiVersion": api_version, "kind": kind, "metadata": { "name": "a" }, "items": [] });
    let owner = json!([{ "apiVersion": "v1", "kind": "ConfigMap", "name": "b", "uid": "u" }]);
    let refused = [
        (kind("v1", "List"), "spec.resources[0]"),
        (kind("v1", "Namespace"), "spec.resources[0].kind"),
        (kind("nsclass.io/v1alpha1", "NamespaceClass"), "spec.resources[0].kind"),
        (kind("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration"), "spec.resources[0].kind"),
        (map(json!({ "ownerReferences": owner })), "spec.resources[0].metadata.ownerReferences"),
        (map(json!({ "finalizers": ["x/y"] })), "spec.resources[0].metadata.finalizers"),
        (map(json!({ "generateName": "a-" })), "spec.resources[0].metadata.generateName"),
    ];
    for (item, place) in refused {
        says(&stage.refused("std", &[item]).await?.message, &[place])?;
    }
    let mut status = config_map("b");
    status["status"] = json!({ "x": 1 });
    // Only warnings.
    let foreign = map(json!({ "namespace": "elsewhere" }));
    stage.create("std", &[kind("example.com/v1", "Widget"), status, foreign]).await??;
    Ok(())
}

#[tokio::test]
async fn c47_an_invalid_time_is_denied_also_for_an_admin() -> Result<()> {
    let stage = Stage::open("c47-time").await?;
    stage.create("std", &[config_map("a")]).await??;
    let set = async |time: &str| {
        let patch = Patch::Merge(json!({ "metadata": { "annotations": { ALLOW_REMOVALS_ANNOTATION: time } } }));
        stage.classes().patch(&stage.name("std"), &PatchParams::default(), &patch).await
    };
    let refusal = denied(set("in an hour").await)?;
    says(&refusal.message, &[ALLOW_REMOVALS_ANNOTATION, "is not a valid time", "2026-12-17T18:00:00Z"])?;
    set("2100-01-01T00:00:00Z").await?;
    Ok(())
}

#[tokio::test]
async fn c65_a_copy_requires_permission_to_read_its_source() -> Result<()> {
    let stage = Stage::open("c65").await?;
    let (name, user) = (stage.name("std"), stage.name("author"));
    stage.create("std", &[config_map("a")]).await??;
    let mut copy = config_map("a");
    copy["metadata"]["annotations"] = json!({ "nsclass.io/from": "default/kube-root-ca.crt" });
    let edit = Patch::Merge(json!({ "spec": { "resources": [copy] } }));
    let refused = classes_of_author(stage.cp, &user).await?.patch(&name, &PatchParams::default(), &edit).await;
    says(&denied(refused)?.message, &[&user, "cannot get configmaps/kube-root-ca.crt in namespace default"])?;
    stage.classes().patch(&name, &PatchParams::default(), &edit).await?;
    Ok(())
}
