//! Many classes: how soon the last of them has its first guardrail, and what they cost at rest.

use std::time::Duration;

use anyhow::{Context, Result};
use futures::{StreamExt, TryStreamExt, stream};
use serde_json::json;

use crate::{class, figure, fleet::Fleet};

const OTHERS: usize = 200;
/// Longer than the time after which the controller looks at each class again.
const REST: Duration = Duration::from_secs(65);

pub(crate) async fn measure(fleet: &mut Fleet) -> Result<()> {
    fleet.rest().await?;
    fleet.world.namespace("first").of_class("last").create().await?;
    // The control is the same class on its own.
    fleet.world.namespace("only").of_class("alone").create().await?;
    for (short, namespace, others, name) in
        [("alone", "only", 0, "new_class_alone_s"), ("last", "first", OTHERS, "new_class_amid_many_s")]
    {
        fleet.rest().await?;
        let (world, audit, spec) = (&fleet.world, fleet.cp.audit(), &json!({ "resources": class::items(0.into()) }));
        let mark = audit.mark().await?;
        let create = async |number| world.class(&format!("many-{number}"), spec.clone()).await.map(drop);
        stream::iter(0..others).map(create).buffer_unordered(16).try_collect::<()>().await?;
        world.class(short, spec.clone()).await?;
        world.ready(namespace, short).await?;
        let seconds = nsclass_testkit::eventually("the audit log has both requests", async || {
            let writes = audit.since(mark).await?.writes().accepted();
            let created = writes.named(&world.name(short)).iter().map(|it| it.answered).min().context("no class")?;
            let policies = writes.in_namespace(&world.name(namespace)).on("networkpolicies.networking.k8s.io");
            let guarded = policies.iter().map(|it| it.answered).min().context("no policy")?;
            Ok(guarded.duration_since(created).as_secs_f64())
        })
        .await?;
        figure(name, format!("{seconds:.2}"), "s");
    }
    // A status waits for up to five seconds.
    tokio::time::sleep(Duration::from_secs(6)).await;
    fleet.rest().await?;
    let mark = fleet.cp.audit().mark().await?;
    tokio::time::sleep(REST).await;
    let requests = fleet.cp.audit().since(mark).await?.by_agent("nsclass-controller");
    eprintln!("requests of the controller in {REST:?} with {OTHERS} classes at rest: {:?}", requests.counts());
    // The check for a restored etcd lists one class, however many there are.
    let of_classes = requests.filter(|it| match it.resource.split('.').next() {
        Some("namespaceclasses") => !it.name.is_empty(),
        resource => matches!(resource, Some("namespaceclassrevisions" | "controllerrevisions")) && it.verb != "watch",
    });
    figure("class_rest_requests", of_classes.len(), "requests");
    Ok(())
}
