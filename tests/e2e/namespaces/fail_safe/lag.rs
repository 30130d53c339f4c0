//! The lists of an API server lag behind its watches (scope.md S12).

use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use axum::{
    body::{Body, to_bytes},
    extract::Request,
    response::Response,
};
use kube::Client;
use nsclass_shared::mutex::lock;
use nsclass_testkit::{
    ControlPlane, GENEROUS, OPERATOR_NAMESPACE, Operator, ScratchDir, World, eventually, install::ensure_namespace,
};
use serde_json::json;
use tokio::{net::TcpListener, time::Instant};

use super::{deny, policies};

/// A proxy that answers the controller's look at the time of classes with an old list.
#[derive(Clone)]
struct Proxy {
    client: Client,
    /// For how long it does that, and since when.
    lag: Arc<Mutex<(Duration, Option<Instant>)>>,
}

impl Proxy {
    async fn answer(self, request: Request) -> Response {
        let (mut head, body) = request.into_parts();
        let is_look = head.uri.path().ends_with("/namespaceclasses") && head.uri.to_string().ends_with("limit=1");
        if is_look && self.lags() {
            return Response::new(json!({ "metadata": { "resourceVersion": "1" }, "items": [] }).to_string().into());
        }
        head.headers.remove(http::header::HOST);
        let body = to_bytes(body, usize::MAX).await.unwrap_or_default().to_vec();
        match self.client.send(Request::from_parts(head, body.into())).await {
            Ok(response) => response.map(Body::new),
            Err(error) => Response::builder().status(502).body(error.to_string().into()).unwrap_or_default(),
        }
    }

    fn lags(&self) -> bool {
        let (lag, since) = &mut *lock(&self.lag);
        since.get_or_insert_with(Instant::now).elapsed() < *lag
    }

    /// Lags from the next look on, and waits for that look.
    async fn lag_for(&self, lag: Duration) -> Result<Instant> {
        *lock(&self.lag) = (lag, None);
        eventually("the controller looks at the time", async || lock(&self.lag).1.context("not yet")).await
    }
}

#[tokio::test]
async fn s12_a_removal_waits_for_a_list_that_lags_and_none_happens_if_the_list_stays_behind() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    ensure_namespace(&cp.admin(), OPERATOR_NAMESPACE).await?;
    let (proxy, listener) =
        (Proxy { client: cp.admin(), lag: Arc::default() }, TcpListener::bind("127.0.0.1:0").await?);
    let dir = ScratchDir::new("nsclass-lag-")?;
    let (kubeconfig, server) = (dir.path().join("config"), format!("http://{}", listener.local_addr()?));
    let config = json!({
        "clusters": [{ "name": "a", "cluster": { "server": server } }], "users": [{ "name": "a", "user": {} }],
        "contexts": [{ "name": "a", "context": { "cluster": "a", "user": "a" } }], "current-context": "a",
    });
    std::fs::write(&kubeconfig, config.to_string())?;
    let handler = proxy.clone();
    let router = axum::Router::new().fallback(move |request| handler.clone().answer(request));
    tokio::spawn(axum::serve(listener, router).into_future());
    let operator = Operator::start_with(kubeconfig, "claims: { enabled: true }", &[]).await?;
    let world = World::new(&cp, "s12-lag");
    world.class("std", json!({ "resources": [deny()], "optOutDelay": "0s" })).await?;
    for short in ["first", "second"] {
        world.namespace(short).of_class("std").create().await?;
        world.ready(short, "std").await?;
    }

    let lag = Duration::from_secs(1);
    let since = proxy.lag_for(lag).await?;
    world.leave("first").await?;
    world.unbound("first").await?;
    ensure!(since.elapsed() >= lag, "the removal did not wait");
    operator.program().ensure_running()?;

    proxy.lag_for(Duration::MAX).await?;
    world.leave("second").await?;
    let member = format!("{}--old", world.name("first"));
    let annotations = json!({ "nsclass.io/ttl": "1h", "nsclass.io/expires-at": "2020-01-01T00:00:00Z" });
    let metadata =
        json!({ "name": member, "labels": { "nsclass.io/home": world.name("first") }, "annotations": annotations });
    cp.apply_yaml(&json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": metadata }).to_string()).await?;
    operator.program().wait(GENEROUS).await?;
    ensure!(operator.log()?.contains("has gone back in time"), "{}", operator.log()?);
    ensure!(policies(&world, "second").get_opt("deny").await?.is_some(), "the guardrail was deleted");
    let expired = world.namespaces().get(&member).await?;
    ensure!(expired.metadata.deletion_timestamp.is_none(), "the expired namespace was deleted");
    Ok(())
}
