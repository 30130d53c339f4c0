//! A class is deleted while a namespace has it, and is created again in time.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use kube::{Api, api::DeleteParams};
use nsclass_shared::api::NamespaceClass;

use crate::{
    contents::Contents,
    demo::{Demo, ready},
};

pub async fn play(demo: &Demo<'_>) -> Result<()> {
    let (namespace, class) = (demo.name("registry"), demo.name("shared-services"));
    demo.screen.step(
        "A class is deleted by mistake",
        &format!(
            "{namespace} has it. Its objects are kept for the class's optOutDelay, so that you can undo the mistake."
        ),
    );
    let uids = |contents: &Contents| -> BTreeMap<String, String> {
        contents.iter().map(|(title, found)| (title.clone(), found.entry.uid.clone())).collect()
    };
    let before = uids(&demo.contents("registry", "shared-services").await?);
    demo.screen.command(&format!("kubectl delete namespaceclass {class}"));
    let classes: Api<NamespaceClass> = Api::all(demo.cluster.client());
    classes.delete(&class, &DeleteParams::default()).await?;
    demo.check(format!("class {class} is gone"), async || {
        ensure!(demo.cluster.class(&class).await?.is_none(), "it still exists");
        Ok(())
    })
    .await?;
    demo.check(
        format!("the binding of {namespace} says when its {} objects will be deleted", before.len()),
        async || {
            let ready = ready(&demo.cluster.binding(&namespace).await?.context("no binding")?)?;
            ensure!(ready.reason == "OptingOut", "{}: {}", ready.reason, ready.message);
            Ok(())
        },
    )
    .await?;
    demo.show_bindings(&["registry"]).await?;
    demo.apply(&["shared-services.yaml"]).await?;
    let after = uids(&demo.filled("registry", "shared-services").await?);
    demo.check_now("all of them still exist, with the same UIDs", async || {
        ensure!(after == before, "{after:?} instead of {before:?}");
        Ok(())
    })
    .await
}
