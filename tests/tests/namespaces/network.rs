//! The plan says what a network policy would cut (class.md C129). It reads all policies, so it needs a whole cluster.

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::rbac::v1::ClusterRole;
use kube::{
    Api,
    api::{Patch, PatchParams},
};
use nsclass_testkit::{
    ControlPlane, Identity, Operator, OperatorOptions, Program, ScratchDir, eventually, nsclass, says, served,
};
use serde_json::{Value, json};

use crate::helpers::{markdown::blocks, plans::flags_of_the_guide};

const README: &str = include_str!("../../../README.md");
const GUIDE: &str = include_str!("../../../docs/plan.md");

const DNS: &str = "
apiVersion: v1
kind: Service
metadata: { name: kube-dns, namespace: kube-system }
spec: { clusterIP: None, selector: { k8s-app: kube-dns }, ports: [{ protocol: UDP, port: 53, targetPort: dns }] }
";
const LEDGER: &str = "
apiVersion: v1
kind: Namespace
metadata: { name: ledger }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: from-checkout, namespace: ledger }
spec: { ingress: [{ from: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: checkout } } }] }] }
";

/// All output of a plan that has this exit code, with the role of the example.
async fn plan(cp: &ControlPlane, manifest: &str, flags: &str, code: i32) -> Result<String> {
    let dir = ScratchDir::new("nsclass-network-")?;
    let file = dir.path().join("change.yaml");
    std::fs::write(&file, manifest)?;
    let mut plan = Program::named("nsclass").arg("plan").args(flags.split_whitespace());
    if !manifest.is_empty() {
        plan = plan.arg("-f").arg(file);
    }
    plan.env("KUBECONFIG", cp.kubeconfig("job", &Identity::user("job", &["nsclass-plan"]))?).exits_with(code).await
}

async fn add_dns_pod(cp: &ControlPlane, app: &str, port: u16) -> Result<()> {
    let ports = json!([{ "name": "dns", "protocol": "UDP", "containerPort": port }]);
    let pod = json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": { "name": format!("{app}-{port}"), "namespace": "kube-system", "labels": { "k8s-app": app } },
        "spec": { "containers": [{ "name": "dns", "image": "example.invalid/dns", "ports": ports }] },
    });
    eventually("kube-system accepts pods", async || cp.apply_yaml(&pod.to_string()).await.map(drop)).await
}

/// The section `Network` of the plan on a page.
fn shown(page: &str) -> Result<String> {
    let (_, rest) = page.split_once("\nNetwork\n\n").context("the page shows no findings")?;
    let lines: Vec<&str> = rest.lines().take_while(|line| line.starts_with("  ")).collect();
    Ok(format!("Network\n\n{}\n\n", lines.join("\n")))
}

#[tokio::test]
async fn c129_the_edit_of_the_readme_fails_the_check_of_the_guide() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let _operator = Operator::start(&cp, OperatorOptions::default()).await?;
    let class = blocks(README, "yaml").remove(0);
    for manifests in [class.as_str(), DNS, include_str!("../../../deploy/examples/pull-requests/plan-role.yaml")] {
        cp.apply_yaml(manifests).await?;
    }
    add_dns_pod(&cp, "kube-dns", 53).await?;
    for name in ["billing", "checkout", "payments"] {
        let metadata = json!({ "name": name, "labels": { "nsclass.io/name": "team-standard" } });
        cp.apply_yaml(&json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": metadata }).to_string()).await?;
        eventually("the namespace is ready", async || nsclass(&cp, &["explain", name]).await).await?;
    }
    let edited = class.replace("[Ingress]", "[Ingress, Egress]");
    eventually("the job can plan", async || says(&plan(&cp, &edited, "", 1).await?, &[&shown(README)?])).await?;

    cp.apply_yaml(LEDGER).await?;
    says(&plan(&cp, &edited, "--fail-on blocked,removals,workloads", 0).await?, &[&shown(GUIDE)?])?;
    says(&plan(&cp, &edited, "--fail-on losses", 3).await?, &["the plan has losses: cut: DNS"])?;
    // The check after a reviewer has accepted the losses.
    let flags = &flags_of_the_guide()?.replace(",removals,losses", "");
    says(&plan(&cp, &edited, flags, 3).await?, &["### Network", "cut: DNS", "traffic that would be cut"])?;
    let report: Value = serde_json::from_str(&plan(&cp, &edited, "-o json", 1).await?)?;
    let connection = json!({
        "severity": "Cut", "cause": "Connection", "from": "checkout", "policy": "from-checkout", "namespaces": ["ledger"],
        "message": "cut: checkout to ledger, which the policy from-checkout there expects",
    });
    ensure!(report["network"][1] == connection, "{report}");

    // The plan for one namespace knows the others too.
    cp.apply_yaml(&edited.replace("team-standard", "closed")).await?;
    says(&plan(&cp, "", "--namespace checkout --class closed --fail-on network", 3).await?, &["checkout to ledger"])?;

    add_dns_pod(&cp, "kube-dns", 5353).await?;
    says(&plan(&cp, &edited, flags, 3).await?, &["UDP 53 or 5353"])?;
    let harmless = class.replace("policyTypes: [Ingress]", "egress: [{ to: [{ namespaceSelector: {} }] }]");
    let said = plan(&cp, &harmless, flags, 0).await?;
    ensure!(said.contains("isolated for egress") && !said.contains("cut: "), "{said}");
    add_dns_pod(&cp, "node-local-dns", 53).await?;
    says(&plan(&cp, &harmless, flags, 0).await?, &["may be cut: DNS", "NodeLocal"])?;

    cp.install_crds(&[serde_json::from_value(served::definition("cilium.io", "CiliumNetworkPolicy"))?]).await?;
    eventually("the group is served", async || {
        says(&plan(&cp, &harmless, flags, 0).await?, &["cilium.io", "can override"])
    })
    .await?;
    let of_cilium = class.replace("networking.k8s.io", "cilium.io").replace("NetworkPolicy", "CiliumNetworkPolicy");
    says(&plan(&cp, &of_cilium, flags, 2).await?, &["error: the network is not checked in billing"])?;

    let resources = ["namespaces", "namespaceclasses", "namespaceclassbindings"];
    let fewer = json!({ "rules": [{ "apiGroups": ["", "nsclass.io"], "resources": resources, "verbs": ["list"] }] });
    Api::<ClusterRole>::all(cp.admin()).patch("nsclass-plan", &PatchParams::default(), &Patch::Merge(fewer)).await?;
    let said = eventually("the right is gone", async || plan(&cp, &harmless, flags, 2).await).await?;
    says(&said, &["the NetworkPolicies cannot be listed"])?;
    plan(&cp, &harmless, "--fail-on losses", 2).await?;
    plan(&cp, &harmless, "--fail-on blocked,removals,workloads", 0).await.map(drop)
}

#[tokio::test]
async fn c132_the_check_of_the_guide_fails_for_a_missing_class_and_for_wrong_values() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let _operator = Operator::start(&cp, OperatorOptions::default()).await?;
    let class = blocks(README, "yaml").remove(0);
    let namespace =
        "apiVersion: v1\nkind: Namespace\nmetadata: { name: shop, labels: { nsclass.io/name: team-standard } }";
    let role = include_str!("../../../deploy/examples/pull-requests/plan-role.yaml");
    for manifests in [&class, namespace, &DNS.replace("kube-dns", "coredns"), role] {
        cp.apply_yaml(manifests).await?;
    }
    add_dns_pod(&cp, "coredns", 53).await?;
    eventually("the namespace is ready", async || nsclass(&cp, &["explain", "shop"]).await).await?;

    let with_other = |spec: &str| {
        format!(
            "{class}\n---\n{{ apiVersion: nsclass.io/v1alpha1, kind: NamespaceClass, metadata: {{ name: other }}, spec: {{ {spec} }} }}"
        )
    };
    let counting = |resource: &str| {
        with_other(&format!(
            "resources: [{{ apiVersion: v1, kind: ResourceQuota, metadata: {{ name: q }}, spec: {{ hard: {{ count/{resource}: 5 }} }} }}]"
        ))
    };
    let wrong_version = "namespaceMetadata: { labels: { pod-security.kubernetes.io/enforce-version: v1.34.3 } }";
    let flags = format!("--prune {}", flags_of_the_guide()?.replace("-o markdown", ""));
    for (files, code, words) in [
        (counting("jobs.batch"), 0, "No namespace would change"),
        (counting("jobs"), 3, "did you mean count/jobs.batch?"),
        (with_other(wrong_version), 3, "is not latest or a version"),
        (class.replace("[Ingress]", "[ingress]"), 3, "is not Ingress or Egress"),
        (class.replace("[Ingress]", "[Egress]"), 3, "coredns listens on UDP 53"),
        (class.replace("team-standard", "renamed"), 3, "planned as deleted: NamespaceClass team-standard"),
        (namespace.to_owned(), 2, "there is no NamespaceClass in"),
        (format!("{class}\n---\n{}", namespace.replace("labels", "label")), 2, "unknown field; did you mean labels?"),
    ] {
        says(&plan(&cp, &files, &flags, code).await?, &[words])?;
    }

    // Beside a second name server, the plan does not guess which one pods use.
    cp.apply_yaml(&DNS.replace("kube-dns", "a-gateway")).await?;
    add_dns_pod(&cp, "a-gateway", 1053).await?;
    says(&plan(&cp, &class.replace("[Ingress]", "[Egress]"), &flags, 3).await?, &["no rule would allow UDP 53"])
}
