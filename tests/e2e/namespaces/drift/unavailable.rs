//! The API of a kind is unavailable (class.md C36, C37).

use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use axum::response::IntoResponse;
use http::{StatusCode, Uri};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::{
    Api, Client, ResourceExt,
    api::{DeleteParams, ListParams, Patch, PatchParams},
};
use nsclass_shared::{api::get_condition, names::MANAGED_LABEL};
use nsclass_testkit::{
    ControlPlane, Identity, OPERATOR_NAMESPACE, Operator, OperatorOptions, PATIENT_LEADER, World, eventually,
    eventually_within,
    install::{TEST_ADMIN, ensure_namespace},
    served::{definition, make_unavailable},
};
use serde_json::json;

use crate::helpers::{
    classes::{config_map, items, maps, objects},
    front,
};

const GROUP: &str = "meters.example.com";

async fn ensure_unreachable(world: &World, short: &str) -> Result<()> {
    let conditions = world.binding(short).await?.context("no binding")?.status.context("no status")?.conditions;
    let ready = get_condition(&conditions, "Ready").context("no condition Ready")?;
    ensure!(ready.status == "Unknown" && ready.reason == "KindUnreachable", "{ready:?}");
    ensure!(ready.message.contains("Meter power"), "{}", ready.message);
    Ok(())
}

#[tokio::test]
async fn c37_an_unavailable_api_affects_only_its_own_objects() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    cp.apply_yaml(&definition(GROUP, "Meter").to_string()).await?;
    let operator = Operator::start(&cp, OperatorOptions::default()).await?;
    let world = World::new(&cp, "c37-away");
    let meter = json!({ "apiVersion": format!("{GROUP}/v1"), "kind": "Meter", "metadata": { "name": "power" } });
    let class = |k: &str| {
        let mut class = items(&[meter.clone(), config_map("a", &json!({ "k": k })), config_map("b", &json!({}))]);
        class["optOutDelay"] = json!("0s");
        class
    };
    world.class("std", class("1")).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let meters = || objects(&world, "pay", &format!("{GROUP}/v1"), "Meter", "meters");
    let before = meters().get("power").await?.uid();

    let services = make_unavailable(&cp, GROUP).await?;
    ensure!(operator.program().terminate().await?.success(), "it did not stop in order");
    maps(&world, "pay").delete("b", &DeleteParams::default()).await?;
    let _operator = Operator::start(&cp, OperatorOptions::default()).await?;
    eventually("the deleted object is created again", async || Ok(maps(&world, "pay").get("b").await?)).await?;
    world.class("std", class("2")).await?;
    world.namespace("new").of_class("std").create().await?;
    eventually("the edit is applied in an old namespace and in a new one", async || {
        for short in ["pay", "new"] {
            let data = maps(&world, short).get("a").await?.data.context("no data")?;
            ensure!(data["k"] == "2", "{short}: {data:?}");
        }
        Ok(())
    })
    .await?;
    for short in ["pay", "new"] {
        eventually(format!("{short} reports the unavailable API"), async || ensure_unreachable(&world, short).await)
            .await?;
    }

    // Leaving the class works too, except for the object that cannot be reached.
    world.leave("pay").await?;
    eventually("the other objects are deleted", async || {
        let left = maps(&world, "pay").list(&ListParams::default().labels(MANAGED_LABEL)).await?.items;
        ensure!(left.is_empty(), "{left:?}");
        Ok(())
    })
    .await?;
    ensure_unreachable(&world, "pay").await?;
    world.join("pay", "std").await?;
    services.delete(&format!("v1.{GROUP}"), &DeleteParams::default()).await?;
    // It is retried at least once a minute.
    for short in ["pay", "new"] {
        eventually_within(Duration::from_secs(150), format!("{short} is ready again"), async || {
            let conditions = world.binding(short).await?.context("no binding")?.status.context("no status")?.conditions;
            let ready = get_condition(&conditions, "Ready").context("no condition Ready")?;
            ensure!(ready.status == "True", "{ready:?}");
            Ok(())
        })
        .await?;
    }
    ensure!(meters().get("power").await?.uid() == before, "it was recreated");
    Ok(())
}

#[tokio::test]
async fn c37_a_kind_whose_list_keeps_getting_429_is_unreachable_and_a_burst_changes_nothing() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let mut meters = definition(GROUP, "Meter");
    let mut old = meters["spec"]["versions"][0].clone();
    old["name"] = json!("v1beta1");
    meters["spec"]["versions"][0]["storage"] = json!(false);
    meters["spec"]["versions"].as_array_mut().context("versions")?.push(old);
    cp.apply_yaml(&meters.to_string()).await?;

    // The first lists of ConfigMaps are throttled.
    let throttled = Arc::new(AtomicUsize::new(0));
    let count = throttled.clone();
    let throttle = move |uri: &Uri| {
        let is_drift_watch = uri.path() == "/api/v1/configmaps" && uri.query()?.contains("managed");
        (is_drift_watch && count.fetch_add(1, Ordering::Relaxed) < 4)
            .then(|| (StatusCode::TOO_MANY_REQUESTS, [("retry-after", "1")]).into_response())
    };
    ensure_namespace(&cp.admin(), OPERATOR_NAMESPACE).await?;
    let mut config = cp.client_config(&Identity::Admin)?;
    config.default_retry = false;
    let kubeconfig = front::kubeconfig(&front::start(Client::try_from(config)?, throttle).await?)?;
    let operator = Operator::start_with(kubeconfig.path().into(), PATIENT_LEADER, &[]).await?;

    let world = World::new(&cp, "c37-429");
    let meter = json!({ "apiVersion": format!("{GROUP}/v1"), "kind": "Meter", "metadata": { "name": "power" } });
    world.class("meter", items(&[meter])).await?;
    world.class("map", items(&[config_map("a", &json!({}))])).await?;
    for short in ["meter", "map"] {
        world.namespace(short).of_class(short).create().await?;
    }
    world.ready("meter", "meter").await?;
    let before = world.ready("map", "map").await?.resource_version();

    // Each conversion fails, because no CA is given for the address.
    let webhook =
        json!({ "conversionReviewVersions": ["v1"], "clientConfig": { "url": format!("{}/convert", cp.url()) } });
    meters["spec"]["conversion"] = json!({ "strategy": "Webhook", "webhook": webhook });
    let definitions: Api<CustomResourceDefinition> = Api::all(cp.admin());
    let apply = PatchParams::apply(TEST_ADMIN).force();
    definitions.patch(&format!("meters.{GROUP}"), &apply, &Patch::Apply(&meters)).await?;
    eventually("the kind is unreachable", async || ensure_unreachable(&world, "meter").await).await?;

    ensure!(throttled.load(Ordering::Relaxed) > 4, "the burst is not over");
    ensure!(world.ready("map", "map").await?.resource_version() == before, "{}", operator.log()?);
    Ok(())
}
