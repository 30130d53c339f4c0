//! `nsclass audit` on a real API server (class.md C143 to C147).

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{ControlPlane, Identity, Operator, OperatorOptions, PATIENT_LEADER, Program, eventually, says};
use serde_json::{Value, json};

const ROLES: &str = include_str!("../../deploy/examples/audit/audit-role.yaml");
const ALL: &str = "--fail-on no-class,not-ready,ingress,egress,quota,pod-security";
const SCRATCH: &str = "apiVersion: v1\nkind: Namespace\nmetadata: { name: scratch }";
const INTENDED_GAPS: &str = "\
- { selector: nsclass.io/name=team, accept: { ingress: open }, reason: A public site. }
- { namespaces: [gone], accept: { quota: none }, reason: An old entry. }";
const UNAVAILABLE_API: &str = "
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: { name: v3.projectcalico.org }
spec:
  group: projectcalico.org
  version: v3
  groupPriorityMinimum: 1000
  versionPriority: 100
  service: { namespace: default, name: nowhere }
";

fn auditor() -> Identity {
    Identity::user("auditor", &["nsclass-audit"])
}

fn with_single_spaces(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

async fn run(cp: &ControlPlane, user: &Identity, arguments: &str, code: i32) -> Result<String> {
    let command = Program::named("nsclass").args(arguments.split(' ')).env("KUBECONFIG", cp.kubeconfig("audit", user)?);
    Ok(with_single_spaces(&command.exits_with(code).await?))
}

#[tokio::test]
async fn c143_c147_an_auditor_sees_the_table_of_the_readme_and_the_other_views_agree() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let options = OperatorOptions { config: PATIENT_LEADER.to_owned(), ..OperatorOptions::default() };
    let operator = Operator::start(&cp, options).await?;
    for manifests in [include_str!("../helpers/audit.yaml"), SCRATCH, ROLES] {
        cp.apply_yaml(manifests).await?;
    }
    let audit = async |flags: &str, code| run(&cp, &auditor(), &format!("audit {flags}"), code).await;
    eventually("both teams are ready", async || audit("--fail-on not-ready", 0).await).await?;

    let start = cp.audit().mark().await?;
    let table = audit("billing checkout scratch", 0).await?;
    let page = include_str!("../../docs/audit.md");
    let shown = page.split_once("$ nsclass audit\n").and_then(|(_, rest)| rest.split_once('…'));
    says(&table, &[&with_single_spaces(shown.context("the page has no table")?.0)])?;
    says(&audit(ALL, 3).await?, &["3 judged. Not judged: 5 reserved", "ingress fails in checkout, scratch"])?;

    let data: Value = serde_json::from_str(&audit("-l nsclass.io/name=team -o json", 0).await?)?;
    let checkout = &data["namespaces"][1];
    ensure!(checkout["roleBindings"][0]["subjects"][0]["name"] == "system:authenticated", "{checkout}");
    ensure!(checkout["ingress"]["peers"][0]["policy"] == "allow-all", "{checkout}");
    ensure!(checkout["quota"]["limits"][0]["hard"] == "8" && data["notes"] == json!([]), "{data}");

    let requests = cp.audit().since(start).await?.by_agent("nsclass/");
    ensure!(!requests.is_empty() && requests.writes().is_empty() && requests.forbidden().is_empty(), "{requests:?}");
    ensure!(requests.in_namespace("billing").is_empty(), "{requests:?}");

    audit(&format!("-n billing {ALL}"), 0).await?;
    says(&audit("billing biling", 2).await?, &["there is no namespace biling"])?;
    says(&audit("-l matches=nothing --fail-on ingress", 2).await?, &["nothing was judged"])?;

    let file = tempfile::NamedTempFile::new()?;
    std::fs::write(&file, INTENDED_GAPS)?;
    let accept = format!("--fail-on ingress --accept {}", file.path().display());
    let marked = ["checkout team ready open*", "ingress fails in scratch", "line 2 accepts nothing"];
    let said = audit(&accept, 3).await?;
    says(&said, &marked)?;
    let (_, failing_rows) = said.split_once("these rows do not pass:").context("no failing rows")?;
    ensure!(failing_rows.contains("scratch - no-class open") && !failing_rows.contains("checkout"), "{said}");
    ensure!(!audit(&format!("checkout {accept}"), 0).await?.contains("accepts nothing"));

    // An old copy of the configuration, whose name comes first, must not take a namespace out of the scope.
    let narrow = "scope: { namespaceSelector: { matchLabels: { nsclass.io/name: team } } }";
    let labels = json!({ "app.kubernetes.io/name": "nsclass" });
    let metadata = json!({ "name": "backup", "namespace": "nsclass-system", "labels": labels });
    let copy =
        json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": { "nsclass.yaml": narrow } });
    cp.apply_yaml(&copy.to_string()).await?;
    says(&audit("--fail-on quota", 2).await?, &["settings of ConfigMap backup are assumed", "quota is uncertain"])?;

    let explained = run(&cp, &Identity::Admin, "explain checkout", 0).await?;
    says(&explained, &["Ingress: open Egress: limited", "Pod Security: restricted", "allow-all (in no class)"])?;
    eventually("the gauge counts scratch", async || {
        let count = operator.metric("nsclass_namespaces_without_class").await?;
        ensure!((count - 1.0).abs() < f64::EPSILON, "{count}");
        Ok(())
    })
    .await?;

    operator.program().terminate().await?;
    says(&audit("billing --fail-on not-ready", 3).await?, &["billing team stale", "no controller leads"])
}

#[tokio::test]
async fn c145_it_works_without_the_operator_and_says_what_it_cannot_know() -> Result<()> {
    let cp = ControlPlane::exclusive_without_crds().await?;
    let cluster_roles = ROLES.split("---\n").take(2).collect::<Vec<_>>().join("---\n");
    cp.apply_yaml(&format!("{cluster_roles}---\n{SCRATCH}")).await?;
    let shows = async |user: &Identity, code, words: &[&str]| {
        eventually("the audit", async || says(&run(&cp, user, "audit --fail-on ingress", code).await?, words)).await
    };
    let plain = ["scratch - no-class open open none unset", "1 judged", "nsclass import namespaces -l"];
    shows(&auditor(), 3, &plain).await?;
    shows(&Identity::user("tenant", &[]), 2, &["run nsclass audit NAMESPACE"]).await?;
    says(&run(&cp, &Identity::Admin, "explain scratch", 2).await?, &["not installed", "nsclass audit scratch"])?;

    for (kind, plural, scope) in
        [("OtherNetworkPolicy", "otherpolicies", "Namespaced"), ("WideNetworkPolicy", "widepolicies", "Cluster")]
    {
        let version = json!({ "name": "v1", "served": true, "storage": true, "schema": { "openAPIV3Schema": { "type": "object" } } });
        let definition = json!({
            "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": { "name": format!("{plural}.example.com") },
            "spec": { "group": "example.com", "names": { "kind": kind, "plural": plural }, "scope": scope, "versions": [version] },
        });
        cp.install_crds(&[serde_json::from_value(definition)?]).await?;
    }
    shows(&auditor(), 2, &["scratch - no-class open? open?", "widepolicies.example.com are unknown"]).await?;
    shows(&Identity::Admin, 3, &plain).await?;

    cp.apply_yaml("apiVersion: example.com/v1\nkind: OtherNetworkPolicy\nmetadata: { name: a, namespace: scratch }")
        .await?;
    shows(&Identity::Admin, 2, &["scratch - no-class open? open?", "default - reserved open open"]).await?;
    cp.apply_yaml("apiVersion: example.com/v1\nkind: WideNetworkPolicy\nmetadata: { name: a }").await?;
    shows(&Identity::Admin, 2, &["default - reserved open? open?"]).await?;

    cp.apply_yaml(UNAVAILABLE_API).await?;
    shows(&auditor(), 2, &["globalnetworkpolicies.projectcalico.org are unknown"]).await?;

    cp.apply_yaml(&cluster_roles.replace("resources: [networkpolicies]", "resources: [ingresses]")).await?;
    shows(&auditor(), 2, &["scratch - no-class unknown unknown none", "networkpolicies are unknown"]).await
}
