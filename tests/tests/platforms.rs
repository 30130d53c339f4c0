//! What other clusters are like: a busy API server, and IPv6.

use std::{
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
    sync::{Arc, Mutex},
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use axum::response::IntoResponse;
use futures::{StreamExt, TryStreamExt, stream};
use http::StatusCode;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::{
    Api,
    api::PostParams,
    runtime::watcher::{Config, Event},
};
use nsclass_runtime::{client_of, watch_cluster};
use nsclass_shared::mutex::lock;
use nsclass_testkit::{
    ControlPlane, Identity, OPERATOR_NAMESPACE, Program, World, http_get, lacks, webhook::ServingFiles,
};
use serde_json::json;

/// Lists `ConfigMap`s of these sizes through a server that refuses the requests with these numbers. Returns the page size
/// and the time of each request.
async fn pages(sizes: &[usize], refused: &'static [usize]) -> Result<Vec<(usize, Instant)>> {
    let cp = ControlPlane::shared("scope").await?;
    let world = World::new(cp, "pages");
    world.namespace("a").create().await?;
    let maps = &Api::<ConfigMap>::namespaced(cp.admin(), &world.name("a"));
    let create = async |(number, size): (usize, &usize)| {
        let metadata = json!({ "name": format!("map-{number:04}"), "labels": { "listed": "" } });
        let map = serde_json::from_value(json!({ "metadata": metadata, "data": { "text": "x".repeat(*size) } }))?;
        anyhow::Ok(maps.create(&PostParams::default(), &map).await.map(drop)?)
    };
    stream::iter(sizes.iter().enumerate().map(create)).buffer_unordered(8).try_collect::<()>().await?;

    let requests = Arc::new(Mutex::new(Vec::new()));
    let seen = requests.clone();
    let url = crate::helpers::front::start(cp.admin(), move |uri| {
        let limit = uri.query()?.split('&').find_map(|pair| pair.strip_prefix("limit=")?.parse().ok())?;
        lock(&seen).push((limit, Instant::now()));
        let busy = (StatusCode::TOO_MANY_REQUESTS, [("retry-after", "2")], "Too many requests");
        refused.contains(&lock(&seen).len()).then(|| busy.into_response())
    });
    let mut config = kube::Config::new(url.await?.parse()?);
    config.default_retry = false;
    let api = Api::<ConfigMap>::namespaced(client_of(config)?, &world.name("a"));
    let events = watch_cluster(api, Config::default().labels("listed"));
    let events: Vec<_> =
        events.take_while(|event| std::future::ready(!matches!(event, Ok(Event::InitDone)))).collect().await;
    let listed = events.iter().filter(|event| matches!(event, Ok(Event::InitApply(_)))).count();
    ensure!(listed == sizes.len(), "{listed} objects were listed");
    world.delete_namespace("a").await?;
    Ok(lock(&requests).clone())
}

#[tokio::test]
async fn fault10_a_refused_page_is_requested_again_after_the_time_that_the_server_names() -> Result<()> {
    let requests = pages(&[1; 150], &[1, 3, 5]).await?;
    ensure!(requests.iter().map(|it| it.0).eq([20, 20, 100, 100, 500, 500]), "{requests:?}");
    ensure!(requests.chunks(2).all(|pair| pair[1].1 - pair[0].1 >= Duration::from_secs(2)), "{requests:?}");
    Ok(())
}

#[tokio::test]
async fn a_large_page_of_large_objects_is_dropped_for_small_ones() -> Result<()> {
    let requests = pages(&[vec![1; 20], vec![100_000; 30]].concat(), &[]).await?;
    ensure!(requests.iter().map(|it| it.0).eq([20, 100, 20, 20]), "{requests:?}");
    Ok(())
}

#[tokio::test]
async fn both_processes_answer_over_ipv6_and_ipv4() -> Result<()> {
    let (cp, files) = (ControlPlane::shared("scope").await?, ServingFiles::new()?);
    cp.install_crds(&nsclass_shared::api::crds()).await?;
    nsclass_testkit::install::ensure_namespace(&cp.admin(), OPERATOR_NAMESPACE).await?;
    // The default addresses, with free ports.
    let mut config = nsclass_shared::config::Config::parse("{ instance: dual-stack, scope: { namespaces: [none] } }")?;
    for address in
        [&mut config.controller.admin_address, &mut config.webhook.admin_address, &mut config.webhook.address]
    {
        address.set_port(0);
    }
    config.webhook.certificate_directory = files.dir().to_owned();
    let file = cp.dir().join("dual-stack.yaml");
    std::fs::write(&file, config.to_string())?;
    let has_ipv6 = !lacks(std::net::TcpListener::bind((Ipv6Addr::LOCALHOST, 0)).context("loopback has no IPv6"));
    for (binary, port) in [("nsclass-controller", "starting address="), ("nsclass-webhook", "admission=")] {
        let program = Program::named(binary).args(["--log-format=text", "--config"]).arg(&file);
        let program = program.env("KUBECONFIG", cp.kubeconfig("dual-stack", &Identity::Admin)?).start().await?;
        let logged = |word: &str| {
            let log = program.stderr()?;
            let address = log.split_once(word).and_then(|(_, rest)| rest.split_whitespace().next());
            anyhow::Ok(address.context("no address")?.parse::<SocketAddr>()?.port())
        };
        for ip in has_ipv6.then_some(IpAddr::from(Ipv6Addr::LOCALHOST)).into_iter().chain([Ipv4Addr::LOCALHOST.into()])
        {
            let is_ready = async || {
                let (status, body) = http_get((ip, logged("starting address=")?).into(), "/readyz").await?;
                ensure!(status == 200, "{body}");
                Ok(tokio::net::TcpStream::connect((ip, logged(port)?)).await?)
            };
            program.eventually(format!("{binary} is ready on {ip}"), is_ready).await?;
        }
    }
    Ok(())
}
