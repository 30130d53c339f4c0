//! No command sends a request for each class or object where one answer does (class.md C82).

use std::fs;

use anyhow::{Result, ensure};
use nsclass_testkit::{ControlPlane, GENEROUS, Identity, Program, ScratchDir, audit::Requests};
use serde_json::{Value, json};

/// This user can do all that a plan needs, but cannot list `ConfigMap`s.
const WITHOUT_LIST: &str = "
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: without-list }
rules:
- { apiGroups: [''], resources: [configmaps], verbs: [get, patch] }
- { apiGroups: [''], resources: [namespaces], verbs: [get, list] }
- { apiGroups: [nsclass.io, apps, rbac.authorization.k8s.io], resources: ['*'], verbs: [get, list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: without-list }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: without-list }
subjects: [{ kind: User, name: without-list }]
";

fn class(name: &str) -> Value {
    let item =
        json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "about" }, "data": { "owner": "us" } });
    json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": name },
        "spec": { "adoption": "Adopt", "resources": [item] },
    })
}

/// What a command prints for a file with these objects, and its requests.
async fn run(cp: &ControlPlane, user: &Identity, command: &[&str], objects: &[Value]) -> Result<(String, Requests)> {
    let dir = ScratchDir::new("nsclass-requests-")?;
    let file = dir.path().join("objects.json");
    fs::write(&file, json!({ "apiVersion": "v1", "kind": "List", "items": objects }).to_string())?;
    let setup =
        Program::named("nsclass").args(command).arg("-f").arg(file).env("KUBECONFIG", cp.kubeconfig("user", user)?);

    let start = cp.audit().mark().await?;
    let program = setup.start().await?;
    ensure!(program.wait(GENEROUS).await?.code() == Some(1), "{}", program.stderr()?);
    let requests = cp.audit().since(start).await?.filter(|request| request.agent.starts_with("nsclass/"));
    Ok((program.stdout()?, requests))
}

#[tokio::test]
async fn c82_the_requests_of_a_command_do_not_grow_with_its_classes_or_objects() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    rbac_check_asks_each_question_once(&cp).await?;
    the_plan_lists_objects_by_name_if_it_may(&cp).await
}

async fn rbac_check_asks_each_question_once(cp: &ControlPlane) -> Result<()> {
    let classes: Vec<Value> = (0..20).map(|number| class(&format!("team-{number}"))).collect();

    let (_, for_one) = run(cp, &Identity::Admin, &["rbac-check"], &classes[..1]).await?;
    let (_, for_twenty) = run(cp, &Identity::Admin, &["rbac-check"], &classes).await?;

    ensure!(!for_one.is_empty());
    ensure!(for_twenty.len() == for_one.len(), "{for_twenty}");
    Ok(())
}

async fn the_plan_lists_objects_by_name_if_it_may(cp: &ControlPlane) -> Result<()> {
    cp.apply_yaml(WITHOUT_LIST).await?;
    let mut change = vec![class("team")];
    for number in 0..20 {
        let name = format!("team-{number}");
        let mut namespace = json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name } });
        let metadata = json!({ "name": "about", "namespace": name });
        let map = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": { "owner": "them" } });
        cp.apply_yaml(&format!("{namespace}\n---\n{map}")).await?;
        namespace["metadata"]["labels"] = json!({ "nsclass.io/name": "team" });
        change.push(namespace);
    }
    let single_reads = |requests: &Requests| requests.on("configmaps").named("about").verb("get").len();

    let (listed, by_admin) = run(cp, &Identity::Admin, &["plan", "--adopt"], &change).await?;
    let (read, by_user) = run(cp, &Identity::user("without-list", &[]), &["plan", "--adopt"], &change).await?;

    ensure!(single_reads(&by_admin) == 4, "{by_admin}");
    ensure!(single_reads(&by_user) == 20, "{by_user}");
    ensure!(listed.contains("owner: them"), "{listed}");
    let total = |plan: &str| plan.lines().find(|line| line.starts_with("Total for 20 namespaces")).map(str::to_owned);
    ensure!(total(&listed).is_some() && total(&listed) == total(&read), "{listed}\n{read}");
    Ok(())
}
