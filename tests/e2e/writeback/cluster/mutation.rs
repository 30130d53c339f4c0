//! Write-back beside mutating admission (folders.md F37, F63).

use anyhow::{Result, ensure};
use k8s_openapi::api::{apps::v1::Deployment, core::v1::Event};
use kube::api::{ListParams, Patch, PatchParams};
use nsclass_shared::api::WatchRule;
use nsclass_testkit::{eventually, mutating_policy_version, says};
use serde_json::{Value, json};

use crate::helpers::writeback::Stage;

const FILE: &str = "web/web.yaml";
const WEB: &str = "\
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, namespace: NAMESPACE }
spec:
  replicas: 2
  paused: true
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
      - name: web
        image: shop/checkout:1
";
/// Adds a sidecar, and puts a mirror before the first image.
const ADMISSION: &str = r#"
apiVersion: VERSION
kind: MutatingAdmissionPolicy
metadata: { name: NAMESPACE }
spec:
  failurePolicy: Fail
  reinvocationPolicy: Never
  matchConstraints:
    namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: NAMESPACE } }
    resourceRules: [{ apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [deployments] }]
  mutations:
  - patchType: ApplyConfiguration
    applyConfiguration:
      expression: >
        Object{spec: Object.spec{template: Object.spec.template{spec: Object.spec.template.spec{containers: [
          Object.spec.template.spec.containers{name: "web", image: "mirror/" + object.spec.template.spec.containers[0].image.replace("mirror/", "")},
          Object.spec.template.spec.containers{name: "proxy", image: "proxy:1"}]}}}}
---
apiVersion: VERSION
kind: MutatingAdmissionPolicyBinding
metadata: { name: NAMESPACE }
spec: { policyName: NAMESPACE }
"#;

#[tokio::test]
async fn f37_f63_git_gets_no_part_of_a_sidecar_and_the_replicas_pass_a_replaced_image() -> Result<()> {
    let stage = Stage::open("f37-mutation").await?;
    let [web, admission] = [WEB, ADMISSION]
        .map(|text| text.replace("NAMESPACE", &stage.name("pay")).replace("VERSION", mutating_policy_version()));
    let person = stage.origin.person("author")?;
    person.write(FILE, &web)?;
    person.push("Add the Deployment")?;
    stage.cp.apply_yaml(&admission).await?;
    let (api, applied) = (stage.of::<Deployment>("pay"), Patch::Apply(serde_saphyr::from_str::<Value>(&web)?));
    eventually("admission adds the sidecar", async || {
        says(
            &json!(api.patch("web", &PatchParams::apply("kustomize-controller"), &applied).await?).to_string(),
            &["proxy:1"],
        )
    })
    .await?;
    let _writer = stage.writer().await?;
    stage.provider("pay", json!({})).await?;
    stage.target("pay", "web", json!({})).await?;
    let author = json!({ "user": "test-admin", "groups": ["system:masters"] });
    let rule = json!({ "targetRef": { "name": "web" }, "author": author, "rules": [{ "apiGroups": ["apps"], "resources": ["deployments"] }] });
    stage.make::<WatchRule>("pay", "web", rule).await?;
    stage.until("GitTarget", "pay", "web", "Ready", "True", "Pushed").await?;

    let edit =
        async |spec: Value| api.patch("web", &PatchParams::default(), &Patch::Strategic(json!({ "spec": spec }))).await;
    let containers = |all: Value| json!({ "template": { "spec": { "containers": all } } });
    edit(containers(
        ["web", "proxy"].map(|name| json!({ "name": name, "env": [{ "name": "LOG", "value": "debug" }] })).into(),
    ))
    .await?;
    let written = stage.file_says(FILE, "LOG").await?;
    ensure!(written == format!("{web}        env:\n        - name: LOG\n          value: debug\n"), "{written}");
    eventually("an event says what was left out", async || {
        says(
            &json!(stage.of::<Event>("pay").list(&ListParams::default()).await?.items).to_string(),
            &["admission has added"],
        )
    })
    .await?;

    edit(containers(json!([{ "name": "web", "image": "shop/checkout:2" }]))).await?;
    for replicas in [3, 4] {
        edit(json!({ "replicas": replicas })).await?;
        stage.file_says(FILE, &written.replace("replicas: 2", &format!("replicas: {replicas}"))).await?;
    }
    says(
        &stage.until("GitTarget", "pay", "web", "Ready", "False", "Conflict").await?.to_string(),
        &["Admission may replace it"],
    )
}
