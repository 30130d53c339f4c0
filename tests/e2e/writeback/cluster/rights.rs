//! Least privilege: the writer runs with only the chart's roles, and uses all of them, by the API server's audit log.

use anyhow::{Result, ensure};
use kube::{Api, api::PostParams};
use nsclass_shared::{api::ClusterWatchRule, class::rights::own::Grant, config::Config};
use nsclass_testkit::{OPERATOR_NAMESPACE, eventually, rights::unused};
use serde_json::json;

use crate::helpers::writeback::Stage;

/// Permissions that this test does not use, and why they are granted.
const UNUSED_HERE: [(&str, &str); 3] = [
    ("get namespaces", "new and deleted objects"),
    ("list horizontalpodautoscalers.autoscaling", "objects with replicas"),
    ("patch events.events.k8s.io", "an event that repeats for minutes"),
];

#[tokio::test]
async fn with_the_charts_roles_nothing_is_denied_and_no_permission_is_unused() -> Result<()> {
    let stage = Stage::open("writeback-rights").await?;
    let mark = stage.cp.audit().mark().await?;
    let _writer = stage.writer().await?;
    stage.wire().await?;
    stage.ready().await?;
    // Cluster-scoped objects are written to a folder of their own.
    stage.target("pay", "cluster", json!({})).await?;
    let name = stage.name("urgent");
    let class = json!({
        "apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "value": 7,
        "metadata": { "name": name, "labels": { "kept": name } },
    });
    stage.cp.apply_yaml(&class.to_string()).await?;
    let rule = json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "ClusterWatchRule", "metadata": { "name": name },
        "spec": {
            "targetRef": { "name": "cluster", "namespace": stage.name("pay") },
            "author": { "user": "test-admin", "groups": ["system:masters"] },
            "rules": [{
                "apiGroups": ["scheduling.k8s.io"], "resources": ["priorityclasses"],
                "labelSelector": { "matchLabels": { "kept": name } },
            }],
        },
    });
    let rules: Api<ClusterWatchRule> = Api::all(stage.cp.admin());
    rules.create(&PostParams::default(), &serde_json::from_value(rule)?).await?;
    let path = format!("cluster/_cluster/scheduling.k8s.io/priorityclasses/{name}.yaml");
    stage.file_says(&path, "value: 7").await?;
    stage.put("pay", "one", "debug").await?;
    stage.file_says("apps/settings.yaml", "level: debug # or debug").await?;
    stage.ready().await?;
    eventually("the cluster rule says that it streams", async || {
        let status = rules.get(&name).await?.status.unwrap_or_default();
        ensure!(status.streaming == 1, "{status:?}");
        Ok(())
    })
    .await?;

    let user = format!("system:serviceaccount:{OPERATOR_NAMESPACE}:{}", stage.name("writeback"));
    let granted = Grant::WritebackCluster.rules(&Config::default().own_objects(""));
    eventually("every right of it is used", async || {
        let requests = stage.cp.audit().since(mark).await?.by_user(&user);
        let mut left = unused(&granted, &requests);
        left.retain(|right| !UNUSED_HERE.iter().any(|(allowed, _)| allowed == right));
        ensure!(left.is_empty(), "the writer may do what no test does: {left:#?}");
        Ok(())
    })
    .await?;
    let requests = stage.cp.audit().since(mark).await?.by_user(&user);
    let denied = requests.filter(|request| matches!(request.code, 401 | 403));
    ensure!(denied.is_empty(), "denied:\n{denied}");
    rules.delete(&name, &kube::api::DeleteParams::default()).await?;
    Ok(())
}
