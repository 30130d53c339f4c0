//! Reads go through the scoped client (scope.md S30).

use std::{fs, path::Path};

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::{ConfigMap, Namespace};
use kube::{ResourceExt, api::ListParams};
use nsclass_runtime::{Scope, Scoped, ScopedClient};
use nsclass_shared::{config::Config, scope::Verdict};
use nsclass_testkit::eventually;
use serde_json::json;
use tokio_util::sync::CancellationToken;

use crate::helpers::scope::Stage;

#[tokio::test]
async fn s30_out_of_scope_is_an_outcome_of_its_own_and_lists_are_filtered() -> Result<()> {
    let world = Stage::open("s30").await?;
    let [inside, outside, name] = ["in", "out", "map"].map(|short| world.name(short));
    for short in ["in", "out"] {
        world.namespace(short).create().await?;
        world.mark(short, Some(short)).await?;
        let metadata = json!({ "name": name, "namespace": world.name(short) });
        world
            .cp
            .apply_yaml(&json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata }).to_string())
            .await?;
    }
    let rule = Config::parse(&world.config("one", &["in"]))?.settings()?.scope;
    let (scope, task) = Scope::new(rule, None, &prometheus::Registry::new())?;
    let client = ScopedClient::new(world.client(), scope.handle().clone());
    let mark = world.cp.audit().mark().await?;
    ensure!(client.get::<ConfigMap>(&inside, &name).await? == Scoped::Unknown);
    ensure!(client.live_verdict(&inside).await? == Verdict::InScope);
    tokio::spawn(task.run(world.client(), CancellationToken::new()));
    scope.seeded().wait().await;

    ensure!(matches!(client.get::<ConfigMap>(&inside, &name).await?, Scoped::InScope(_)));
    let missing = client.get::<ConfigMap>(&inside, "missing").await;
    ensure!(matches!(missing, Err(kube::Error::Api(status)) if status.is_not_found()));
    ensure!(client.get::<ConfigMap>(&outside, &name).await? == Scoped::OutOfScope);
    let named = |name: &str| ListParams::default().fields(&format!("metadata.name={name}"));
    ensure!(matches!(client.list::<ConfigMap>(&(), Some(&outside), &named(&name)).await?, Scoped::OutOfScope));
    let sent = world.cp.audit().since(mark).await?.filter(|r| r.namespace == outside && r.name == name);
    ensure!(sent.is_empty(), "{sent}");

    let all = client.list::<ConfigMap>(&(), None, &named(&name)).await?;
    let places = all.map(|list| list.iter().filter_map(ResourceExt::namespace).collect::<Vec<_>>());
    ensure!(places == Scoped::InScope(vec![inside.clone()]), "{places:?}");
    let cluster_scoped = client.list::<Namespace>(&(), None, &named(&outside)).await?;
    ensure!(cluster_scoped.map(|list| list.items.len()) == Scoped::InScope(1));

    world.mark("in", None).await?;
    eventually("the client follows the scope", async || {
        ensure!(client.get::<ConfigMap>(&inside, &name).await? == Scoped::OutOfScope);
        Ok(())
    })
    .await
}

#[test]
fn s30_no_process_makes_a_namespaced_api_by_itself() -> Result<()> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let mut paths = ["controller/src", "webhook/src", "writeback/src"].map(|sources| root.join(sources)).to_vec();
    while let Some(path) = paths.pop() {
        if path.is_dir() {
            for entry in fs::read_dir(path)? {
                paths.push(entry?.path());
            }
        } else {
            let code = fs::read_to_string(&path)?;
            let is_direct =
                ["::namespaced(", "::namespaced_with(", "::default_namespaced"].iter().any(|call| code.contains(call));
            ensure!(!is_direct, "{}: use ScopedClient, or name the reason with Unscoped", path.display());
        }
    }
    Ok(())
}
