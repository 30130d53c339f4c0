//! The steps of the tour about classes.

use anyhow::{Context, Result};

use crate::{demo::Demo, shell::Shell};

const README: &str = include_str!("../../../../README.md");
const OBJECTS: &str = "kubectl get networkpolicy,configmap,quota -n checkout -l nsclass.io/managed -o name";
const ABOUT: &str = "kubectl get configmap about -n checkout -o jsonpath={.data}";
const PRODUCTION: &str = "\
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: production }
spec:
  rollout: { canary: { matchLabels: { kubernetes.io/metadata.name: checkout } } }
  resources:
    - apiVersion: v1
      kind: ResourceQuota
      metadata:
        name: compute
      spec: { hard: { requests.cpu: '8' } }
";
/// A pod that uses most of the quota of its namespace.
const POD: &str = "\
apiVersion: v1
kind: Pod
metadata: { name: api, namespace: payments }
spec: { containers: [{ name: api, image: api, resources: { requests: { cpu: '6' } } }] }
";

pub(super) async fn fill(demo: &Demo<'_>, shell: &Shell<'_>) -> Result<()> {
    demo.screen.step("A label gives a namespace its objects", "A class is a list of ordinary manifests.");
    let mut manifests = README.split("```yaml\n").skip(1).filter_map(|rest| rest.split("```").next());
    shell.write("class.yaml", manifests.next().context("the README has no class")?)?;
    shell.run("kubectl create namespace checkout").await?;
    shell.show("cat class.yaml && kubectl apply -f class.yaml").await?;
    shell.show("kubectl label namespace checkout nsclass.io/name=team-standard").await?;
    shell.check("the namespace has its objects", OBJECTS, &["default-deny", "compute", "about"]).await?;

    shell.write("team.yaml", manifests.next().context("the README has no team")?)?;
    shell.show("cat team.yaml && kubectl apply -f team.yaml").await?;
    shell.show("kubectl label namespace checkout nsclass.io/team=shop").await?;
    shell.check("the input has the value of its team", ABOUT, &[r#""owner":"shop-devs""#]).await
}

pub(super) async fn guard(demo: &Demo<'_>, shell: &Shell<'_>) -> Result<()> {
    demo.screen.step("The objects stay as the class says", "The tenant tess is an admin of that namespace.");
    shell.run("kubectl create rolebinding tess -n checkout --clusterrole admin --user tess").await?;
    shell.until("tess is an admin", "kubectl auth can-i delete networkpolicy -n checkout --as tess").await?;
    let delete = "kubectl delete networkpolicy default-deny -n checkout --as tess";
    shell.check("the network policy is locked", delete, &["denied request", "team-standard"]).await?;
    shell.show(r#"kubectl patch configmap about -n checkout --as tess -p '{"data": {"owner": "tess"}}'"#).await?;
    shell.check("the ConfigMap is repaired", ABOUT, &[r#""owner":"shop-devs""#]).await?;
    // A dry run can be repeated if the API server drops a late warning.
    let typo = "kubectl annotate namespace checkout var.nsclass.io/onwer=shop --dry-run=server";
    shell.check("a typo gets a warning", typo, &["did you mean var.nsclass.io/owner?"]).await?;

    let row = "checkout team-standard ready limited open cpu 4 unset";
    shell.check("the audit shows which guardrails are missing", "nsclass audit checkout", &[row]).await
}

pub(super) async fn switch(demo: &Demo<'_>, shell: &Shell<'_>) -> Result<()> {
    demo.screen.step("Another class replaces them", "The class production has a quota of 8 CPUs, and nothing else.");
    shell.write("production.yaml", PRODUCTION)?;
    shell.run("kubectl apply -f production.yaml").await?;
    shell.show("kubectl label namespace checkout nsclass.io/name=production nsclass.io/team- --overwrite").await?;
    shell.until("the old objects are gone", &format!("test \"$({OBJECTS})\" = resourcequota/compute")).await?;
    let words = ["Class: production", "Ready: True", "ok ResourceQuota compute"];
    shell.check("only the quota is left", "nsclass explain checkout | grep -E '^Class|^Ready|  ok '", &words).await
}

pub(super) async fn edit(demo: &Demo<'_>, shell: &Shell<'_>) -> Result<()> {
    demo.screen.step(
        "An edit is planned, halts at its canary, and is undone",
        "It lowers the quota, and reads a label that checkout lacks. That namespace is the canary: it gets an edit first.",
    );
    let quota = |field: &str, cpu: &str| {
        format!(r#"kubectl get quota compute -n payments -o jsonpath={{.{field}}} | grep '"requests.cpu":"{cpu}"'"#)
    };
    shell.run("kubectl create namespace payments\nkubectl label namespace payments nsclass.io/name=production cost-centre=42").await?;
    // A pod that is created together with its quota can stay uncounted for minutes.
    shell.until("payments has its quota", &quota("status.used", "0")).await?;
    shell.write("pod.yaml", POD)?;
    shell.until("its pod exists", "kubectl apply -f pod.yaml").await?;
    shell.until("its quota counts it", &quota("status.used", "6")).await?;
    shell.run("nsclass rollout status production").await?;
    let labelled = "name: compute\n        labels: { cost-centre: '{{ .Namespace.Labels.cost-centre }}' }";
    shell.write("edited.yaml", &PRODUCTION.replace("'8'", "'4'").replace("name: compute", labelled))?;
    let shown = shell.run("diff production.yaml edited.yaml | grep '^[<>]'").await?;
    demo.screen.command("diff production.yaml edited.yaml");
    demo.screen.output(&shown);
    let words = ["payments: requests.cpu would be 4, but 6 are in use"];
    let plan = "nsclass plan -f edited.yaml | grep -A2 ^Workloads";
    shell.check("the plan names the team that the new quota would stop", plan, &words).await?;
    shell.show("kubectl apply -f edited.yaml").await?;
    let status = "nsclass rollout status production --watch=false";
    shell.check("the rollout halts", status, &["halted: checkout lacks the label cost-centre"]).await?;
    shell.show("nsclass rollout undo production").await?;
    shell.run("nsclass rollout status production").await?;
    let kept = async || shell.run(&quota("spec.hard", "8")).await.map(drop);
    demo.check_now("both namespaces are ready, and payments has kept its quota", kept).await
}
