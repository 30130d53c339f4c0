//! Processes whose lists fail.

use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

use anyhow::{Result, ensure};
use axum::{body::Body, response::IntoResponse};
use http::{StatusCode, Uri};
use nsclass_testkit::{
    ControlPlane, Identity, OPERATOR_NAMESPACE, Operator, Program, Replica, World, eventually,
    install::ensure_namespace,
    webhook::{ServingFiles, Webhook},
};
use serde_json::json;

use crate::helpers::front;

#[tokio::test]
async fn s43_replicas_that_cannot_list_leave_the_lease_to_one_that_can() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    ensure_namespace(&cp.admin(), OPERATOR_NAMESPACE).await?;
    let mut cold = Vec::new();
    for resource in ["/namespaces", "/namespaceclasses", "/namespaceclassbindings"] {
        let refusals = Arc::new(AtomicUsize::new(0));
        let counted = Arc::clone(&refusals);
        let refuse = move |uri: &Uri| {
            if !uri.path().ends_with(resource) {
                return None;
            }
            counted.fetch_add(1, Ordering::Relaxed);
            Some(StatusCode::INTERNAL_SERVER_ERROR.into_response())
        };
        let kubeconfig = front::kubeconfig(&front::start(cp.admin(), refuse).await?)?;
        let controller = Program::named("nsclass-controller").arg("--admin-address=127.0.0.1:0");
        let controller = controller.env("KUBECONFIG", kubeconfig.path()).start().await?;
        let has_retried = async || {
            ensure!(refusals.load(Ordering::Relaxed) >= 3, "not yet");
            Ok(())
        };
        controller.eventually(format!("three lists of {resource} have failed"), has_retried).await?;
        cold.push(controller);
    }

    let healthy = Replica::start(&cp, "healthy", "").await?;
    ensure!(healthy.leads().await?, "{}", healthy.get("/readyz?verbose").await?.1);
    cold.iter().try_for_each(Program::ensure_running)
}

#[tokio::test]
async fn s52_the_webhook_counts_the_errors_of_its_watch_of_classes() -> Result<()> {
    let cp = ControlPlane::shared("leadership").await?;
    let files = ServingFiles::new()?;
    let webhook = Webhook::start_unready_as(cp, &files, "", &Identity::user("without-rights", &[])).await?;
    eventually("the errors are counted", async || {
        let errors = webhook.metric(r#"nsclass_watch_errors_total{kind="NamespaceClass"}"#).await?;
        ensure!(errors >= Some(2.0), "{errors:?}");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn s42_a_leader_stops_without_waiting_for_the_first_list_of_a_source() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    ensure_namespace(&cp.admin(), OPERATOR_NAMESPACE).await?;
    let world = World::new(&cp, "unlisted");
    let metadata = json!({ "name": "copy", "annotations": { "nsclass.io/from": "vault/source" } });
    world
        .class("std", json!({ "resources": [{ "apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata }] }))
        .await?;
    world.namespace("pay").of_class("std").create().await?;

    let lists = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&lists);
    let never_answer = move |uri: &Uri| {
        if !uri.path().ends_with("/vault/configmaps") {
            return None;
        }
        counted.fetch_add(1, Ordering::Relaxed);
        Some(Body::from_stream(futures::stream::pending::<std::io::Result<String>>()).into_response())
    };
    let kubeconfig = front::kubeconfig(&front::start(cp.admin(), never_answer).await?)?;
    let leader = Operator::start_with(kubeconfig.path().to_owned(), "", &["--log-format=json".to_owned()]).await?;
    eventually("a reconcile waits for the source", async || {
        ensure!(lists.load(Ordering::Relaxed) > 0);
        Ok(())
    })
    .await?;

    // A process whose tasks do not end in time exits with an error.
    ensure!(leader.program().terminate().await?.success(), "{}", leader.log()?);
    let binding = world.binding("pay").await?;
    ensure!(binding.is_none(), "the stop was recorded as a failure: {binding:?}");
    Ok(())
}
