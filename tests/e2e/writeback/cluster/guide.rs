//! The manifests of `docs/writeback.md`, applied by a namespace admin with the webhook running. Only the address of the
//! repository is replaced.

use anyhow::{Context, Result, ensure};
use k8s_openapi::ByteString;
use kube::Api;
use nsclass_shared::api::WatchRule;
use nsclass_testkit::{
    OPERATOR_NAMESPACE,
    assets::{self, KUSTOMIZE},
    eventually,
    install::{apply_yaml, apply_yaml_as},
    until_rule_denies,
    webhook::{ServingFiles, Timeout, Webhook, template_at},
};
use serde_json::{Value, json};

use crate::helpers::{
    markdown::blocks,
    writeback::{LABEL, Stage},
};

const PAGE: &str = include_str!("../../../../docs/writeback.md");
/// What the page expects to exist. The chart has such a role for write-back.
const GIVEN: &str = r#"
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: admins, namespace: pay }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: admin }
subjects: [{ kind: Group, name: pay-devs }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: guide-kinds }
aggregationRule: { clusterRoleSelectors: [{ matchLabels: { rbac.nsclass.io/aggregate-to-writeback: "true" } }] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: guide-kinds }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: guide-kinds }
subjects: [{ kind: User, name: "WRITER" }]
"#;
/// What a person has made in the namespace, and wants in Git.
const HAND_MADE: &str = r"
apiVersion: v1
kind: ConfigMap
metadata: { name: web, namespace: pay, annotations: { nsclass.io/add: 'true' } }
data: { level: info }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, namespace: pay, annotations: { nsclass.io/add: 'true' } }
spec:
  replicas: 0
  selector: { matchLabels: { app: web } }
  template: { metadata: { labels: { app: web } }, spec: { containers: [{ name: web, image: web }] } }
";

#[tokio::test]
async fn the_page_about_write_back_works_as_printed() -> Result<()> {
    let stage = Stage::open("guide").await?;
    let person = stage.origin.person("admin")?;
    person.write("apps/pay/kustomization.yaml", "resources: []\n")?;
    person.push("Add a folder")?;
    let kustomize = tokio::task::spawn_blocking(|| assets::find(&KUSTOMIZE)).await??;
    let _writer = stage.writer_with_programs(&[kustomize]).await?;
    let files = ServingFiles::new()?;
    let webhook = Webhook::start(stage.cp, &files, "writeback: { enabled: true, allowLocal: true }").await?;
    prepare(&stage, &webhook, &files).await?;

    let mut printed: Vec<Value> = serde_saphyr::from_multiple(&blocks(PAGE, "yaml").join("\n---\n"))?;
    printed.retain(|object| object["kind"].is_string());
    printed.sort_by_key(|object| object["kind"] != "ClusterRole");
    let rule = printed.iter().find(|object| object["kind"] == "WatchRule").context("the page has no rule")?;
    let entry = json!([{ "apiGroups": ["", "apps"], "resources": ["configmaps", "deployments"] }]);
    assert_eq!(rule["spec"]["rules"], entry, "released guides print this entry, so it must stay tested");

    let rules: Api<WatchRule> = Api::namespaced(stage.cp.admin(), "pay");
    let mut rule: WatchRule = serde_json::from_value(rule.clone())?;
    rule.spec.author.groups.clear();
    let dry = kube::api::PostParams { dry_run: true, ..Default::default() };
    // This author may read nothing, so this shows that the webhook is called.
    until_rule_denies("may not get", async || rules.create(&dry, &rule).await).await?;

    for mut object in printed {
        if object["kind"] == "GitProvider" {
            object["spec"]["url"] = json!(stage.server.url());
        }
        let user = if object["kind"] == "ClusterRole" {
            stage.cp.admin()
        } else {
            stage.cp.impersonate("jane", &["pay-devs"])
        };
        eventually("the manifest is accepted", async || apply_yaml(&user, &object.to_string()).await).await?;
    }
    eventually("the rule is ready with two kinds", async || {
        let status = rules.get("all").await?.status.context("no status")?;
        let is_ready = status.conditions.iter().any(|it| it.type_ == "Ready" && it.status == "True");
        ensure!(is_ready && status.kinds == 2, "{status:?}");
        Ok(())
    })
    .await?;
    stage.file_says("apps/pay/pay/apps/deployments/web.yaml", "image: web").await?;
    stage.file_says("apps/pay/kustomization.yaml", "configmaps/web.yaml").await.map(drop)
}

/// Creates the namespace `pay` with its objects, and registers the webhook for it.
async fn prepare(stage: &Stage, webhook: &Webhook, files: &ServingFiles) -> Result<()> {
    let mut configuration = template_at(webhook.address(), Timeout::Generous)?;
    configuration["metadata"]["name"] = json!(stage.name("pay"));
    for hook in configuration["webhooks"].as_array_mut().context("no webhooks")? {
        hook["clientConfig"]["caBundle"] = json!(ByteString(files.ca().into()));
        hook["matchConditions"] =
            json!([{ "name": "pay", "expression": "has(request.namespace) && request.namespace == 'pay'" }]);
    }
    let metadata = json!({ "name": "pay", "labels": { LABEL: stage.name("in") } });
    let namespace = json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": metadata });
    let secret = json!({
        "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "git", "namespace": "pay" },
        "stringData": { "username": "robot", "password": "opens-sesame", "ca.crt": stage.server.ca() },
    });
    let writer = format!("system:serviceaccount:{OPERATOR_NAMESPACE}:{}", stage.name("writeback"));
    let given = GIVEN.replace("WRITER", &writer);
    stage.cp.apply_yaml(&format!("{namespace}\n---\n{secret}\n---\n{configuration}\n---{given}")).await?;
    apply_yaml_as(&stage.cp.admin(), "kubectl", HAND_MADE).await.map(drop)
}
