//! The controller's caches are behind the API server, and it takes nothing away (class.md C53).

use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

use anyhow::{Result, ensure};
use http::request::Parts;
use kube::{
    ResourceExt,
    api::{Patch, PatchParams},
};
use nsclass_testkit::{
    ControlPlane, OPERATOR_NAMESPACE, Operator, PATIENT_LEADER, World, eventually, install::ensure_namespace,
};
use serde_json::json;

use super::{deny, policies};
use crate::helpers::{classes::follows, front};

#[tokio::test]
async fn c53_nothing_is_deleted_if_the_label_is_back_and_the_watch_has_not_said_so() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    ensure_namespace(&cp.admin(), OPERATOR_NAMESPACE).await?;
    let kubeconfig = front::holding_watches(cp.admin(), "held-back").await?;
    let operator = Operator::start_with(kubeconfig.path().to_owned(), PATIENT_LEADER, &[]).await?;
    let world = World::new(&cp, "c53-watch");
    world.class("std", json!({ "resources": [deny()], "optOutDelay": "0s" })).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let uid = policies(&world, "pay").get("deny").await?.uid();

    // The controller learns only of the first of these writes.
    operator.program().pause()?;
    world.leave("pay").await?;
    world.label("pay", "held-back", Some("true")).await?;
    world.join("pay", "std").await?;
    let log_start = operator.log()?.len();
    operator.program().resume()?;

    eventually("the controller has come to the removal", async || {
        let log = operator.log()?.split_off(log_start);
        ensure!(log.contains("the caches are behind") || log.contains("deleted an object"), "{log}");
        Ok(())
    })
    .await?;
    operator.program().terminate().await?;
    let policy = policies(&world, "pay").get_opt("deny").await?;
    ensure!(policy.and_then(|policy| policy.uid()) == uid, "the policy was deleted");
    Ok(())
}

#[tokio::test]
async fn c53_c66_a_label_stays_if_the_selector_is_back_when_the_controller_reads_the_class() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    ensure_namespace(&cp.admin(), OPERATOR_NAMESPACE).await?;
    let world = World::new(&cp, "c53-selector");
    let spec = |team| json!({ "resources": [deny()], "namespaceSelector": { "matchLabels": { "var.nsclass.io/team": team } } });
    let class = world.class("std", spec("pay")).await?;

    let has_typo = Arc::new(AtomicBool::new(false));
    let correct_before_the_read = {
        let (has_typo, classes, name) = (has_typo.clone(), world.classes(), class.name_any());
        move |request: &Parts| {
            let is_read = request.uri.path().ends_with("/namespaceclasses")
                && request.uri.query().is_some_and(|query| query.contains(&name));
            let is_due = is_read && has_typo.load(Ordering::Relaxed);
            let (classes, name) = (classes.clone(), name.clone());
            async move {
                if is_due {
                    let correction = Patch::Merge(json!({ "spec": spec("pay") }));
                    classes.patch(&name, &PatchParams::default(), &correction).await.ok()?;
                }
                None
            }
        }
    };
    let kubeconfig = front::kubeconfig(&front::serve(cp.admin(), correct_before_the_read).await?)?;
    let operator = Operator::start_with(kubeconfig.path().to_owned(), PATIENT_LEADER, &[]).await?;
    world.namespace("pay").label("var.nsclass.io/team", "pay").create().await?;
    follows(&world, "pay", &class).await?;

    has_typo.store(true, Ordering::Relaxed);
    world.class("std", spec("pya")).await?;
    let has_removed_label = || operator.log().map(|log| log.contains("removed the class label"));
    eventually("the controller has decided", async || {
        let status = world.classes().get(&class.name_any()).await?.data["status"].take();
        ensure!(status["observedGeneration"] == 3 || has_removed_label()?, "{status}");
        Ok(())
    })
    .await?;
    operator.program().terminate().await?;
    ensure!(!has_removed_label()?, "{}", operator.log()?);
    Ok(())
}
