//! Objects that the API server accepts and the operator cannot decode: each affects only itself (class.md C34, scope.md S08).

use anyhow::{Context, Result, ensure};
use http::Request;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::{
    Api, Client,
    api::{Patch, PatchParams},
    client::ClientBuilder,
};
use nsclass_runtime::TrimAnswers;
use nsclass_shared::{api::get_condition, names::controller_lease};
use nsclass_testkit::{
    ControlPlane, Identity, Operator, OperatorOptions, World, eventually, nsclass,
    webhook::{ServingFiles, Webhook},
};
use serde_json::{Value, json};

use crate::namespaces::recovery::class;

/// Deeper than `serde_json` reads.
const LEVELS: usize = 200;

fn nested() -> Value {
    (0..LEVELS).fold(json!({}), |inner, _| json!({ "f:a": inner }))
}

/// Writes `managedFields` that are nested too deeply, with a time at the end of the year 9999.
async fn spoil(cp: &ControlPlane, api_version: &str, path: &str) -> Result<()> {
    let entry = json!({
        "manager": "tess", "operation": "Update", "apiVersion": api_version, "time": "9999-12-31T23:59:59Z",
        "fieldsType": "FieldsV1", "fieldsV1": nested(),
    });
    let body = json!({ "metadata": { "managedFields": [entry] } }).to_string();
    let request =
        Request::patch(path).header("content-type", "application/merge-patch+json").body(body.into_bytes())?;
    let answer = cp.admin().request_text(request).await?;
    ensure!(answer.contains(&r#"{"f:a":"#.repeat(LEVELS)), "the API server did not keep it: {answer}");
    Ok(())
}

/// Creates an object whose `managedFields` are not UTF-8, so that a whole list is not. Reads the response as the operator does.
async fn garble(client: &Client, path: &str, metadata: &str) -> Result<()> {
    let entry =
        r#"{"manager":"tess","operation":"Update","apiVersion":"v1","fieldsType":"FieldsV1","fieldsV1":{"f:~":{}}}"#;
    let body = format!(r#"{{"metadata":{{{metadata},"managedFields":[{entry}]}}}}"#).into_bytes();
    let body = body.into_iter().map(|byte| if byte == b'~' { 0xff } else { byte }).collect();
    client.request_text(Request::post(path).header("content-type", "application/json").body(body)?).await?;
    Ok(())
}

/// Creates a Lease that looks like that of another installation, as a tenant with the role `edit` in her namespace.
async fn create_foreign_lease(cp: &ControlPlane, namespace: &str) -> Result<()> {
    let tess = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": "tess", "namespace": namespace },
        "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "edit" },
        "subjects": [{ "apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": "tess" }],
    });
    cp.apply_yaml(&tess.to_string()).await?;
    let lease = json!({
        "apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": { "name": controller_lease("default") },
        "spec": { "holderIdentity": "tess", "renewTime": "9999-12-31T23:59:59.000000Z" },
    });
    let path = format!("/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases");
    let request =
        Request::post(path).header("content-type", "application/json").body(lease.to_string().into_bytes())?;
    cp.impersonate("tess", &[]).request_text(request).await?;
    Ok(())
}

#[tokio::test]
async fn fault12_objects_that_cannot_be_decoded_affect_only_themselves() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let operator = Operator::start(&cp, OperatorOptions::default()).await?;
    // The test itself has to read these objects too.
    let client = ClientBuilder::try_from(cp.client_config(&Identity::Admin)?)?.with_layer(&TrimAnswers).build();
    let world = World::on(client, "unreadable");
    world.class("std", class(&["a"])).await?;
    for short in ["tess", "pay"] {
        world.namespace(short).of_class("std").create().await?;
        world.ready(short, "std").await?;
    }
    let (tess, std) = (world.name("tess"), world.name("std"));
    spoil(&cp, "v1", &format!("/api/v1/namespaces/{tess}")).await?;
    spoil(&cp, "v1", &format!("/api/v1/namespaces/{tess}/configmaps/a")).await?;
    spoil(&cp, "nsclass.io/v1alpha1", &format!("/apis/nsclass.io/v1alpha1/namespaceclasses/{std}")).await?;
    garble(&world.client(), "/api/v1/namespaces", r#""name":"garbled""#).await?;
    let managed = r#""name":"garbled","labels":{"nsclass.io/managed":"true"}"#;
    garble(&world.client(), &format!("/api/v1/namespaces/{tess}/configmaps"), managed).await?;
    let item =
        json!({ "apiVersion": "example.com/v1", "kind": "Deep", "metadata": { "name": "deep" }, "spec": nested() });
    world.class("deep", json!({ "resources": [item] })).await?;
    create_foreign_lease(&cp, &tess).await?;
    ensure!(operator.program().terminate().await?.success(), "it did not stop in order");

    // Both processes start with lists of all these objects. The harness could not read them to install the CRDs again.
    let operator = Operator::start_with(cp.kubeconfig("again", &Identity::Admin)?, "", &[]).await?;
    let pair = ServingFiles::new()?;
    let webhook = Webhook::start_unready(&cp, &pair, "").await?;
    webhook.until_ready().await?;
    for short in ["tess", "pay"] {
        let maps: Api<ConfigMap> = Api::namespaced(world.client(), &world.name(short));
        let change = Patch::Merge(
            json!({ "data": { "added": "by tess" }, "metadata": { "labels": { "nsclass.io/class": "x" } } }),
        );
        maps.patch("a", &PatchParams::default(), &change).await?;
        eventually(format!("the object in {short} is repaired"), async || {
            let labels = maps.get("a").await?.metadata.labels.context("no labels")?;
            ensure!(labels["nsclass.io/class"] == std, "{labels:?}");
            Ok(())
        })
        .await?;
    }
    eventually("the class that is nested too deeply has a condition", async || {
        let status = world.classes().get(&world.name("deep")).await?.data["status"].clone();
        let conditions: Vec<_> = serde_json::from_value(status["conditions"].clone()).context("no conditions")?;
        let accepted = get_condition(&conditions, "Accepted").context("no condition")?;
        ensure!(accepted.message.contains("more than 64 levels"), "{}", accepted.message);
        Ok(())
    })
    .await?;
    world.class("std", class(&["a", "b"])).await?;
    for short in ["tess", "pay"] {
        let maps: Api<ConfigMap> = Api::namespaced(world.client(), &world.name(short));
        eventually(format!("{short} follows the class"), async || Ok(maps.get("b").await.map(drop)?)).await?;
    }
    let said = nsclass(&cp, &["release"]).await?;
    ensure!(said.contains("2 namespaces"), "{said}");
    operator.program().wait(nsclass_testkit::GENEROUS).await?;
    Ok(())
}
