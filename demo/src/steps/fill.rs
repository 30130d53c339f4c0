//! Labelled namespaces get the objects of their classes.

use anyhow::{Context, Result, ensure};
use nsclass_shared::api::get_condition;
use serde_json::json;

use crate::{
    contents::value,
    demo::Demo,
    examples::{CLASSES, NAMESPACES},
};

pub async fn play(demo: &Demo<'_>) -> Result<()> {
    demo.screen.step(
        "Labelled namespaces get their objects",
        "Five classes, each a list of ordinary manifests, and a namespace for each. The label nsclass.io/name selects the class.",
    );
    if !demo.examples.prefix().is_empty() {
        demo.screen.say(&format!(
            "In this cluster, the names of the example namespaces and classes get the prefix {}.",
            demo.examples.prefix()
        ));
    }
    demo.apply(&CLASSES).await?;
    demo.check("all five classes are Accepted", async || {
        for file in CLASSES {
            for name in demo.examples.names_in(file)? {
                let class = demo.cluster.class(&name).await?.context("a class does not exist")?;
                let conditions = class.status.unwrap_or_default().conditions;
                let accepted = get_condition(&conditions, "Accepted").context("no condition Accepted yet")?;
                ensure!(accepted.status == "True", "{name}: {}", accepted.message);
            }
        }
        Ok(())
    })
    .await?;
    demo.apply(&[NAMESPACES]).await?;
    let payments = demo.filled("payments", "baseline").await?;
    demo.filled("playground", "sandbox").await?;
    let registry = demo.filled("registry", "shared-services").await?;
    let checkout = demo.filled("checkout", "typed-values").await?;

    demo.screen.say(&format!("What {} has now:", demo.name("payments")));
    demo.show_contents(&payments);
    demo.check_now("the group in RoleBinding team-edit came from an input of the namespace: team-blue", async || {
        let group = value(&payments, "RoleBinding team-edit", "/subjects/0/name")?;
        ensure!(group == "team-blue", "{group}");
        Ok(())
    })
    .await?;
    demo.check_now("the text of ConfigMap about-this-namespace names its namespace", async || {
        let name = value(&registry, "ConfigMap about-this-namespace", "/data/namespace")?;
        ensure!(*name == demo.name("registry"), "{name}");
        Ok(())
    })
    .await?;
    demo.check_now("minReplicas of HorizontalPodAutoscaler web is the number 4, from an annotation", async || {
        let replicas = value(&checkout, "HorizontalPodAutoscaler web", "/spec/minReplicas")?;
        ensure!(*replicas == json!(4), "{replicas}");
        Ok(())
    })
    .await
}
