//! Many teams, which one change edits all at once.

use std::path::Path;

use anyhow::Result;
use serde_json::{Value, json};

use crate::cost::{Costs, Directory};

const RUNS: usize = 3;
const STAGES: [&str; 3] = ["dev", "test", "prod"];

pub(crate) async fn measure(teams: usize) -> Result<Costs> {
    let dir = Directory::new().await?;
    dir.write("before.yaml", &file(teams, 8))?;
    dir.write("after.yaml", &file(teams, 12))?;

    let commands = [
        ("validate_teams", "validate -f after.yaml"),
        ("render_teams", "render -f after.yaml"),
        ("plan_teams", "plan --base before.yaml -f after.yaml"),
    ];
    commands
        .into_iter()
        .map(|(name, arguments)| Ok((name, dir.run(arguments, Path::new("no-kubeconfig"), RUNS)?)))
        .collect()
}

fn file(teams: usize, cpu: u8) -> String {
    let ours = |kind: &str, name: &str, spec: Value| json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": kind, "metadata": { "name": name }, "spec": spec });
    let resources = json!([
        { "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "q" }, "spec": { "hard": { "cpu": "{{ .Inputs.cpu }}" } } },
        {
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": "b" },
            "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "edit" },
            "subjects": [{ "nsclass.io/for-each": ".Inputs.groups", "kind": "Group", "name": "{{ .Item }}" }],
        },
    ]);
    let inputs = json!({ "cpu": { "type": "quantity", "default": 2 }, "groups": { "type": "list" } });

    let mut documents = vec![ours("NamespaceClass", "project", json!({ "inputs": inputs, "resources": resources }))];
    for team in (0..teams).map(|number| format!("team-{number}")) {
        documents.push(ours("NamespaceTeam", &team, json!({ "inputs": { "cpu": cpu, "groups": [team] } })));
        for stage in STAGES {
            let labels = json!({ "nsclass.io/name": "project", "nsclass.io/team": team });
            let annotations = if stage == "prod" { json!({ "var.nsclass.io/cpu": "32" }) } else { json!({}) };
            let metadata = json!({ "name": format!("{team}-{stage}"), "labels": labels, "annotations": annotations });
            documents.push(json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": metadata }));
        }
    }
    documents.iter().map(Value::to_string).collect::<Vec<_>>().join("\n---\n")
}
