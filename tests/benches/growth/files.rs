//! The commands that need no cluster.

use std::path::Path;

use anyhow::Result;
use serde_json::json;

use crate::{
    cost::{Costs, Directory},
    shape::Shape,
};

/// Short commands take only a few ticks of the clock, so each runs several times.
const RUNS: usize = 5;

const COMMANDS: [(&str, &str); 11] = [
    ("validate", "validate -f old.yaml -f namespaces.yaml"),
    ("validate_list", "validate -f list.yaml"),
    ("render", "render -f old.yaml -f namespaces.yaml"),
    ("plan_files", "plan --base before -f after"),
    ("rbac_check_roles", "rbac-check -f old.yaml --roles roles.yaml"),
    ("import", "import namespaces -f plain"),
    ("folder_check", "folder check plain"),
    ("folder_render", "folder render plain"),
    ("folder_put", "folder put plain --dry-run -f edited.yaml"),
    ("folder_put_new", "folder put empty --dry-run --new-files contextual -f edited.yaml"),
    ("folder_put_unlisted", "folder put empty --dry-run -f edited.yaml"),
];

pub(crate) async fn measure(shape: &Shape) -> Result<Costs> {
    let dir = Directory::new().await?;
    let no_cluster = Path::new("no-kubeconfig");
    let namespaces = shape.namespaces(true);
    let items = [shape.classes(0), namespaces.clone()].concat();
    let list = json!({ "apiVersion": "v1", "kind": "List", "items": items });

    dir.write("old.yaml", &shape.file(&shape.classes(0)))?;
    dir.write("namespaces.yaml", &shape.file(&namespaces))?;
    dir.write("list.yaml", &shape.file(&[list]))?;
    dir.write("before/all.yaml", &shape.file(&items))?;
    dir.write("after/all.yaml", &shape.file(&[shape.classes(1), namespaces].concat()))?;
    dir.write("plain/all.yaml", &shape.file(&[shape.namespaces(false), shape.objects(0)].concat()))?;
    dir.write("edited.yaml", &shape.file(&shape.objects(1)))?;
    dir.write("empty/kustomization.yaml", "resources: []\n")?;

    // The command prints the roles that it then checks.
    dir.write(
        "roles.yaml",
        "{ apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: { name: none } }",
    )?;
    dir.run("rbac-check -f old.yaml --roles roles.yaml", no_cluster, 1)?;
    dir.write("roles.yaml", &dir.output()?)?;

    COMMANDS.into_iter().map(|(name, arguments)| Ok((name, dir.run(arguments, no_cluster, RUNS)?))).collect()
}
