//! The real kubectl beside tools, with the default settings. Write-back relies on the names of its field managers
//! (folders.md F37, F57, F83).

use anyhow::{Result, ensure};
use nsclass_shared::api::WatchRule;
use nsclass_testkit::{
    Identity, Operator,
    assets::{self, KUBECTL},
    eventually,
    install::apply_yaml_as,
    mutating_policy_version, says,
};
use serde_json::json;

use crate::helpers::writeback::Stage;

const FLUX: &str = "kustomize-controller";
const FILE: &str = "web/web.yaml";
const WEB: &str = "\
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, namespace: NAMESPACE }
spec:
  replicas: 1
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
      - name: web
        image: shop:1
        args: [serve]
";
/// Adds a token to the arguments of a Deployment with the label `team`.
const ADMISSION: &str = r#"
apiVersion: VERSION
kind: MutatingAdmissionPolicy
metadata: { name: NAMESPACE }
spec:
  failurePolicy: Fail
  reinvocationPolicy: Never
  matchConstraints:
    namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: NAMESPACE } }
    objectSelector: { matchLabels: { team: pay } }
    resourceRules: [{ apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [deployments] }]
  mutations:
  - patchType: JSONPatch
    jsonPatch:
      expression: '[JSONPatch{op: "add", path: "/spec/template/spec/containers/0/args/-", value: "canary-token"}]'
---
apiVersion: VERSION
kind: MutatingAdmissionPolicyBinding
metadata: { name: NAMESPACE }
spec: { policyName: NAMESPACE }
"#;

/// Runs kubectl in the namespace `pay`, and returns what it prints.
async fn kubectl(stage: &Stage, line: &str) -> Result<String> {
    let directory = tokio::task::spawn_blocking(|| assets::find(&KUBECTL)).await??;
    let output = tokio::process::Command::new(directory.join("kubectl"))
        .env("KUBECONFIG", stage.cp.kubeconfig(&stage.name("kubectl"), &Identity::Admin)?)
        .args(["--namespace", &stage.name("pay")])
        .args(line.split(' '))
        .output()
        .await?;
    ensure!(output.status.success(), "kubectl {line}: {}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?)
}

async fn until_revision(stage: &Stage, revision: u8) -> Result<()> {
    let line = format!("rollout history deployment/web --revision {revision}");
    eventually("the Deployment has the revision", async || kubectl(stage, &line).await.map(drop)).await
}

/// Commits the document, and starts to write back Deployments.
async fn connect(stage: &Stage, document: &str) -> Result<Operator> {
    let person = stage.origin.person("author")?;
    person.write(FILE, document)?;
    person.push("Add the Deployment")?;

    let writer = stage.writer().await?;
    stage.provider("pay", json!({})).await?;
    stage.target("pay", "web", json!({ "personManagers": [], "add": "OnRequest" })).await?;
    let rule = json!({
        "targetRef": { "name": "web" }, "author": { "user": "test-admin", "groups": ["system:masters"] },
        "rules": [{ "apiGroups": ["apps"], "resources": ["deployments"] }],
    });
    stage.make::<WatchRule>("pay", "web", rule).await?;
    until_target_says(stage, "1 of 1 watched").await?;
    Ok(writer)
}

async fn until_target_says(stage: &Stage, words: &str) -> Result<()> {
    eventually(words, async || says(&stage.status("GitTarget", "pay", "web").await?.to_string(), &[words])).await
}

#[tokio::test]
async fn f37_a_rollback_is_reported_and_the_next_edit_does_not_commit_its_password() -> Result<()> {
    let stage = Stage::open("f37-undo").await?;
    let web = WEB.replace("NAMESPACE", &stage.name("pay"));
    for (revision, applied) in [(1, web.replace("serve", "canary-password")), (2, web.clone())] {
        apply_yaml_as(&stage.cp.admin(), FLUX, &applied).await?;
        until_revision(&stage, revision).await?;
    }
    let _writer = connect(&stage, &web).await?;

    kubectl(&stage, "set image deployment/web web=shop:2").await?;
    stage.file_says(FILE, "shop:2").await?;
    until_revision(&stage, 3).await?;
    kubectl(&stage, "rollout undo deployment/web --to-revision 1").await?;
    stage.has_event("NotWritten", "the field manager \"kubectl\" has changed").await?;
    ensure!(stage.origin.files()?[FILE].contains("shop:2"));

    let append = r#"[{"op":"add","path":"/spec/template/spec/containers/0/args/-","value":"verbose"}]"#;
    kubectl(&stage, &format!("patch deployment web --type json -p {append}")).await?;
    until_target_says(&stage, "args still has a part of a value").await?;

    // The remedy: apply the folder.
    apply_yaml_as(&stage.cp.admin(), FLUX, &stage.origin.files()?[FILE]).await?;
    until_target_says(&stage, "all changes are pushed").await?;
    ensure!(!stage.origin.git(["log", "-p"])?.contains("canary"));
    Ok(())
}

#[tokio::test]
async fn f37_an_unknown_client_is_reported_and_a_scaling_to_zero_is_a_conflict() -> Result<()> {
    let stage = Stage::open("f37-unknown").await?;
    let web = WEB.replace("NAMESPACE", &stage.name("pay"));
    apply_yaml_as(&stage.cp.admin(), FLUX, &web).await?;
    let _writer = connect(&stage, &web).await?;

    kubectl(&stage, "label deployment web --field-manager=dashboard reviewed=yes").await?;
    stage.has_event("NotWritten", "the field manager \"dashboard\"").await?;
    kubectl(&stage, "scale deployment web --replicas 2").await?;
    let written = stage.file_says(FILE, "replicas: 2").await?;
    ensure!(!written.contains("reviewed"), "{written}");

    kubectl(&stage, "scale deployment web --replicas 0").await?;
    until_target_says(&stage, "nothing shows who has changed spec.replicas").await?;
    ensure!(stage.origin.files()?[FILE] == written);
    Ok(())
}

#[tokio::test]
async fn f37_a_new_label_does_not_commit_what_admission_adds_to_a_persons_arguments() -> Result<()> {
    let stage = Stage::open("f37-token").await?;
    let [web, admission] = [WEB, ADMISSION]
        .map(|text| text.replace("NAMESPACE", &stage.name("pay")).replace("VERSION", mutating_policy_version()));
    apply_yaml_as(&stage.cp.admin(), "kubectl-edit", &web).await?;
    stage.cp.apply_yaml(&admission).await?;
    let _writer = connect(&stage, &web).await?;
    let dry_run = r#"patch deployment web -p {"metadata":{"labels":{"team":"pay"}}} --dry-run=server --output=json"#;
    eventually("admission adds the token", async || says(&kubectl(&stage, dry_run).await?, &["canary-token"])).await?;

    kubectl(&stage, "label deployment web team=pay").await?;

    let written = stage.file_says(FILE, "team: pay").await?;
    ensure!(!written.contains("canary"), "{written}");
    stage.has_event("Note", "admission has added").await
}

#[tokio::test]
async fn f83_a_hand_made_object_gets_a_document_once_the_advice_of_the_status_is_followed() -> Result<()> {
    let stage = Stage::open("f83-add").await?;
    let web = WEB.replace("NAMESPACE", &stage.name("pay"));
    apply_yaml_as(&stage.cp.admin(), FLUX, &web).await?;
    let _writer = connect(&stage, &web).await?;
    let tip = stage.origin.tip()?;

    kubectl(&stage, "create deployment debug --image=toolbox:1").await?;
    until_target_says(&stage, "1 without. To add a hand-made object, annotate it with nsclass.io/add=true").await?;
    ensure!(stage.origin.tip()? == tip);

    kubectl(&stage, "annotate deployment debug nsclass.io/add=true").await?;
    let text = stage.file_says(&format!("web/{}/apps/deployments/debug.yaml", stage.name("pay")), "toolbox:1").await?;
    ensure!(text.contains("\n  labels:\n    app: debug") && !text.contains("nsclass.io/add"), "{text}");
    Ok(())
}

#[tokio::test]
async fn f57_a_removal_is_committed_only_with_a_new_value() -> Result<()> {
    let stage = Stage::open("f57-removal").await?;
    let web =
        WEB.replace("NAMESPACE", &stage.name("pay")) + "        env: [{ name: A, value: a }, { name: B, value: b }]\n";
    apply_yaml_as(&stage.cp.admin(), FLUX, &web).await?;
    let _writer = connect(&stage, &web).await?;

    kubectl(&stage, "set env deployment/web A-").await?;
    until_target_says(&stage, "env[name=A] was removed").await?;

    kubectl(&stage, "set env deployment/web B- C=c").await?;
    let written = stage.file_says(FILE, "name: C").await?;
    ensure!(written.contains("name: A") && !written.contains("name: B"), "{written}");
    Ok(())
}
