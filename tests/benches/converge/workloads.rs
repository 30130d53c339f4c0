//! The plan of a LimitRange that stops one Deployment and one pod in each namespace. The control lists the same objects.

use anyhow::{Result, ensure};
use futures::{StreamExt, TryStreamExt, stream};
use k8s_openapi::api::{apps::v1::Deployment, core::v1::Pod};
use kube::{
    Api,
    api::{ApiResource, DynamicObject, PostParams},
};
use nsclass_testkit::eventually;
use serde_json::{Value, json};

use crate::{Args, class, fleet::Fleet, plan};

const WORKLOADS: usize = 10;
const CREATED_AT_ONCE: usize = 24;

pub(crate) async fn measure(args: &Args) -> Result<()> {
    let mut fleet = Fleet::begin(args, None).await?;
    let namespaces = fleet.namespaces("all", args.namespaces, true).await?;
    let kinds = [ApiResource::erase::<Deployment>(&()), ApiResource::erase::<Pod>(&())];
    let create = async |(namespace, number): (&String, usize)| {
        let (name, memory) = (format!("app-{number}"), if number == 0 { "6Gi" } else { "1Gi" });
        let env: Vec<Value> =
            (0..10).map(|index| json!({ "name": format!("SETTING_{index}"), "value": "a value" })).collect();
        let resources = json!({ "requests": { "cpu": "100m" }, "limits": { "memory": memory } });
        let pod = json!({ "containers": [{ "name": "app", "image": "example.invalid/app", "env": env, "resources": resources }] });
        // It is paused, because the controller-manager would take long to make its pod.
        let template = json!({ "metadata": { "labels": { "app": name } }, "spec": pod });
        let deployment =
            json!({ "paused": true, "selector": { "matchLabels": { "app": name } }, "template": template });
        for (kind, spec) in kinds.iter().zip([deployment, pod]) {
            let object = DynamicObject::new(&name, kind).data(json!({ "spec": spec }));
            let api = Api::<DynamicObject>::namespaced_with(fleet.cp.admin(), namespace, kind);
            // No controller runs yet, so a namespace takes no pod in its first minute.
            eventually("the workload is created", async || Ok(api.create(&PostParams::default(), &object).await?))
                .await?;
        }
        anyhow::Ok(())
    };
    let all = namespaces.iter().flat_map(|(name, _)| (0..WORKLOADS).map(move |number| (name, number)));
    stream::iter(all).map(create).buffer_unordered(CREATED_AT_ONCE).try_collect::<()>().await?;
    let generation = fleet.revise(0, Value::Null).await?;
    fleet.start().await?;
    fleet.open("all", args.namespaces)?;
    fleet.settled(generation).await?;
    fleet.stop().await?;

    let mut items = class::items(0.into());
    for range in items.iter_mut().filter(|item| item["kind"] == "LimitRange") {
        range["spec"]["limits"][0]["max"] = json!({ "memory": "4Gi" });
    }
    let found = plan::time(&fleet, "plan_workloads", &items, &kinds).await?["workloads"].as_array().map_or(0, Vec::len);
    ensure!(found == 2 * args.namespaces, "the plan has named {found} workloads");
    Ok(())
}
