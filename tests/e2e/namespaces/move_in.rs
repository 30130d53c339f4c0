//! Existing namespaces move into a class, and a pull request changes one of them (class.md C86, C93, C94).

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::rbac::v1::RoleBinding;
use kube::{
    Api, ResourceExt,
    api::{ListParams, Patch, PatchParams},
};
use nsclass_testkit::{
    Identity, Program, ScratchDir, World, assets, eventually,
    hand_kept::{self, LABEL, TEAMS},
};
use serde_json::{Value, json};

use crate::helpers::{
    classes::{Stage, says},
    plans::nsclass,
};

/// The namespaces, as Flux has applied them. Returns their prefix.
async fn create(world: &Stage) -> Result<String> {
    let prefix = world.name("old");
    for team in TEAMS {
        let tracked = "metadata: { labels: { kustomize.toolkit.fluxcd.io/name: teams }, name:";
        world.cp.apply_yaml(&hand_kept::file(&prefix, team).replace("metadata: { name:", tracked)).await?;
    }
    Ok(prefix)
}

async fn all_ready(world: &World, prefix: &str) -> Result<()> {
    eventually("all namespaces are ready", async || {
        for team in TEAMS {
            let status = world.bindings().get(&format!("{prefix}-{team}")).await?.status.context("no status")?;
            ensure!(status.conditions.iter().any(|it| it.type_ == "Ready" && it.status == "True"), "{status:?}");
        }
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c93_c94_the_cluster_and_its_files_give_a_class_that_changes_nothing() -> Result<()> {
    let (world, dir) = (Stage::open("c93").await?, ScratchDir::new("nsclass-move-in-")?);
    let (prefix, class) = (create(&world).await?, world.name("std"));
    let (before, mark) = (hand_kept::state(&world.client(), &prefix).await?, world.mark().await?);
    let run = async |arguments: &[&str]| anyhow::Ok(nsclass(world.cp, &Identity::Admin, arguments).await?.1);
    let path = |name: &str| dir.path().join(name).display().to_string();
    let import = ["import", "namespaces", "-l", &format!("{LABEL}={prefix}"), "--name", &class];
    let from_cluster = run(&import).await?;
    std::fs::write(path("old.yaml"), TEAMS.map(|team| hand_kept::file(&prefix, team)).join("---\n"))?;
    let from_files = run(&[&import[..], &["-f", &path("old.yaml"), "--applier", "flux"]].concat()).await?;
    let as_stored = from_files.replace("1000m", "\"1\"").replace("1024Mi", "1Gi");
    let [as_stored, as_read] = [&as_stored, &from_cluster].map(|text| serde_saphyr::from_multiple::<Value>(text));
    ensure!(as_stored? == as_read?, "{from_files}\n{from_cluster}");

    for (text, is_protected) in
        [(from_files.replace("prune: disabled", "reviewed: ok"), false), (from_files.clone(), true)]
    {
        std::fs::write(path("move.yaml"), text)?;
        let plan = run(&["plan", "--adopt", "-f", &path("move.yaml")]).await?;
        ensure!(plan.contains("Flux deletes 15 objects") != is_protected, "{plan}");
        ensure!(plan.contains("15 objects in 4 namespaces are taken over, 0 fields change") == is_protected, "{plan}");
        ensure!(!["is new", "gains", "loses"].iter().any(|words| plan.contains(words)), "{plan}");
    }
    let asked = world.cp.audit().since(mark).await?.by_agent("nsclass/").filter(|it| it.namespace.starts_with(&prefix));
    ensure!(asked.writes().is_empty(), "{asked}");

    hand_kept::apply(world.cp, &from_files).await?;
    all_ready(&world, &prefix).await?;
    let after = hand_kept::state(&world.client(), &prefix).await?;
    ensure!(after == before, "{before:#?}\n{after:#?}");
    let again = nsclass(world.cp, &Identity::Admin, &import).await.err().context("the class would be replaced")?;
    says(&again.to_string(), &["choose another --name"])
}

/// Imports the namespaces of [`create_releases`] into `move.yaml`, and returns that file.
async fn import_releases(world: &Stage, dir: &ScratchDir) -> Result<String> {
    let selector = create_releases(world).await?;
    let import = ["import", "namespaces", "-l", &selector, "--name", &world.name("std")];
    let (_, output) = nsclass(world.cp, &Identity::Admin, &import).await?;

    let file = dir.path().join("move.yaml");
    std::fs::write(&file, output)?;
    Ok(file.display().to_string())
}

#[tokio::test]
async fn c93_kubectl_deletes_no_namespace_with_the_output_of_an_import() -> Result<()> {
    let (world, dir) = (Stage::open("c93-delete").await?, ScratchDir::new("nsclass-move-in-")?);
    let file = import_releases(&world, &dir).await?;

    let mut kubectl = std::process::Command::new(assets::find(&assets::KUBECTL)?.join("kubectl"));
    kubectl.env("HOME", dir.path()).env("KUBECONFIG", world.cp.kubeconfig("c93-delete", &Identity::Admin)?);
    let refused = kubectl.args(["delete", "--wait=false", "-f", &file]).output()?;

    says(&String::from_utf8(refused.stderr)?, &["no matches for kind \"NamespaceKeys\""])?;
    for team in TEAMS {
        ensure!(world.namespaces().get(&world.name(team)).await?.metadata.deletion_timestamp.is_none(), "{team}");
    }
    Ok(())
}

#[tokio::test]
async fn c93_a_namespace_gets_label_and_keys_in_one_write_that_removes_nothing() -> Result<()> {
    let (world, dir) = (Stage::open("c93-one-write").await?, ScratchDir::new("nsclass-move-in-")?);
    let file = import_releases(&world, &dir).await?;
    let name = world.name("search");
    let before = world.namespaces().get(&name).await?;
    let mark = world.mark().await?;

    // The second run finds nothing to do.
    for _ in 0..2 {
        let (code, said) = nsclass(world.cp, &Identity::Admin, &["move-in", "-f", &file]).await?;
        ensure!(code == 0, "{said}");
    }

    let writes = world.cp.audit().since(mark).await?.by_agent("nsclass/").writes().named(&name);
    ensure!(writes.len() == 1, "{writes}");
    let after = world.namespaces().get(&name).await?;
    let mut expected = before;
    expected.labels_mut().insert("nsclass.io/name".to_owned(), world.name("std"));
    expected.annotations_mut().insert("var.nsclass.io/team".to_owned(), "search".to_owned());
    ensure!((after.labels(), after.annotations()) == (expected.labels(), expected.annotations()), "{after:?}");
    Ok(())
}

#[tokio::test]
async fn c93_an_old_file_gives_no_old_access() -> Result<()> {
    let (world, dir) = (Stage::open("c93-old").await?, ScratchDir::new("nsclass-move-in-")?);
    let file = import_releases(&world, &dir).await?;
    hand_kept::apply(world.cp, &std::fs::read_to_string(&file)?).await?;
    let name = world.name("search");
    let other_team = json!({ "metadata": { "annotations": { "var.nsclass.io/team": "red" } } });
    world.ready("search", "std").await?;
    world.namespaces().patch(&name, &PatchParams::default(), &Patch::Merge(other_team)).await?;
    admits_only(&world, "search", "red").await?;

    let (_, plan) = nsclass(world.cp, &Identity::Admin, &["plan", "-f", &file]).await?;
    let move_in = Program::named("nsclass").args(["move-in", "-f", &file]);
    let said = move_in.env("KUBECONFIG", world.cp.kubeconfig("c93-old", &Identity::Admin)?).exits_with(1).await?;

    says(&plan, &[&format!("nsclass move-in skips {name}: var.nsclass.io/team has another value there")])?;
    says(&said, &[&format!("namespace {name}: var.nsclass.io/team has another value there"), "3 had them already"])?;
    ensure!(world.namespaces().get(&name).await?.annotations()["var.nsclass.io/team"] == "red");
    Ok(())
}

/// Four namespaces as Helm has made them from a chart, with the team in a label. Returns their selector.
async fn create_releases(world: &Stage) -> Result<String> {
    for team in TEAMS {
        let name = world.name(team);
        let labels =
            json!({ LABEL: world.name("chart"), "example.com/team": team, "app.kubernetes.io/managed-by": "Helm" });
        let annotations = json!({
            "meta.helm.sh/release-name": team, "helm.sh/resource-policy": "keep", "contact": "\"Zoë\": #ops\nat night",
        });
        let metadata = json!({ "name": name, "labels": labels, "annotations": annotations });
        let namespace = json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": metadata });
        world.namespaces().patch(&name, &PatchParams::apply("helm"), &Patch::Apply(namespace)).await?;

        let binding = json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding",
            "metadata": { "name": format!("{team}-admins"), "namespace": name },
            "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "admin" },
            "subjects": [{ "kind": "Group", "name": format!("{team}-devs") }],
        });
        world.cp.apply_yaml(&binding.to_string()).await?;
    }
    Ok(format!("{LABEL}={}", world.name("chart")))
}

/// Waits until the only role binding of a namespace is that of this team.
async fn admits_only(world: &Stage, short: &str, team: &str) -> Result<()> {
    let bindings = Api::<RoleBinding>::namespaced(world.client(), &world.name(short));
    eventually(format!("{short} admits only {team}"), async || {
        let found = json!(bindings.list(&ListParams::default()).await?.items);
        ensure!(found[1].is_null() && found[0]["metadata"]["name"] == format!("{team}-admins"), "{found}");
        let subjects = &found[0]["subjects"];
        ensure!(subjects[1].is_null() && subjects[0]["name"] == format!("{team}-devs"), "{found}");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c93_the_class_from_a_chart_serves_a_new_team_with_one_key() -> Result<()> {
    let world = Stage::open("c93-chart").await?;
    let selector = create_releases(&world).await?;
    let import = ["import", "namespaces", "-l", &selector, "--name", &world.name("std")];
    let (_, output) = nsclass(world.cp, &Identity::Admin, &import).await?;

    hand_kept::apply(world.cp, &output).await?;
    for team in TEAMS {
        world.ready(team, "std").await?;
        admits_only(&world, team, team).await?;
    }

    world.namespace("new").of_class("std").annotation("var.nsclass.io/team", "blue").create().await?;
    admits_only(&world, "new", "blue").await?;

    // The report says that a change of the input replaces the object. `onDelete: Orphan` must not keep the old team in.
    let other_team = json!({ "metadata": { "annotations": { "var.nsclass.io/team": "red" } } });
    world.namespaces().patch(&world.name("search"), &PatchParams::default(), &Patch::Merge(other_team)).await?;
    admits_only(&world, "search", "red").await
}

#[tokio::test]
async fn c60_c93_the_list_of_an_optional_role_binding_is_its_only_key() -> Result<()> {
    let world = Stage::open("c93-list").await?;
    let selector = create_releases(&world).await?;
    for team in ["billing", "catalog", "search"] {
        let binding = json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding",
            "metadata": { "name": "audit", "namespace": world.name(team) },
            "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view" },
            "subjects": [{ "kind": "Group", "name": "auditors" }],
        });
        world.cp.apply_yaml(&binding.to_string()).await?;
    }
    let import = ["import", "namespaces", "-l", &selector, "--name", &world.name("std")];
    let (_, output) = nsclass(world.cp, &Identity::Admin, &import).await?;
    hand_kept::apply(world.cp, &output).await?;
    world.ready("search", "std").await?;
    let set_groups = async |groups: &str| {
        let patch = Patch::Merge(json!({ "metadata": { "annotations": { "var.nsclass.io/audit-groups": groups } } }));
        world.namespaces().patch(&world.name("search"), &PatchParams::default(), &patch).await
    };

    // A list that cannot be read takes nothing away.
    set_groups("- auditors").await?;
    world.not_ready("search", "RenderFailed").await?;
    let audit = json!(Api::<RoleBinding>::namespaced(world.client(), &world.name("search")).get("audit").await?);
    ensure!(audit["subjects"][0]["name"] == "auditors", "{audit}");

    // An empty list leaves no empty role binding behind.
    set_groups("").await?;
    admits_only(&world, "search", "search").await
}

/// Runs the guide's command that writes the manifests of Namespaces, for those that also match `selector`.
fn write_manifests(world: &Stage, directory: &std::path::Path, selector: &str) -> Result<()> {
    let page = include_str!("../../../docs/reference/rare-changes.md");
    let (_, section) = page.split_once("## Write manifests for existing Namespaces").context("no such section")?;
    let block = section.split("```").nth(1).and_then(|block| block.strip_prefix("sh\n")).context("no command")?;
    // Other tests have namespaces on this control plane.
    let script = block.replacen("selector='", &format!("selector='{selector},"), 1);

    let path = format!("{}:{}", assets::find(&assets::KUBECTL)?.display(), std::env::var("PATH")?);
    let mut shell = std::process::Command::new("sh");
    shell.env("PATH", path).env("HOME", directory);
    shell.env("KUBECONFIG", world.cp.kubeconfig("c94-manifests", &Identity::Admin)?);
    let done = shell.current_dir(directory).args(["-ec", &script]).output()?;
    ensure!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
    Ok(())
}

#[tokio::test]
async fn c94_the_guide_writes_namespaces_without_what_helm_or_the_controller_has_set() -> Result<()> {
    let world = Stage::open("c94-manifests").await?;
    let dir = ScratchDir::new("nsclass-move-in-")?;
    let selector = create_releases(&world).await?;
    let import = ["import", "namespaces", "-l", &selector, "--name", &world.name("std")];
    let (_, output) = nsclass(world.cp, &Identity::Admin, &import).await?;
    let with_label = output.replacen("\nspec:\n", "\nspec:\n  namespaceMetadata: { labels: { mesh: enabled } }\n", 1);
    hand_kept::apply(world.cp, &with_label).await?;
    for team in TEAMS {
        world.ready(team, "std").await?;
    }
    let live = json!(world.namespaces().get(&world.name("search")).await?);
    ensure!(live["metadata"]["labels"]["mesh"] == "enabled", "{live}");

    write_manifests(&world, dir.path(), &selector)?;

    let folder = dir.path().join("namespaces");
    ensure!(std::fs::read_dir(&folder)?.count() == TEAMS.len());
    let text = std::fs::read_to_string(folder.join(format!("{}.yaml", world.name("search"))))?;
    let metadata = json!({
        "name": world.name("search"),
        "labels": { LABEL: world.name("chart"), "example.com/team": "search", "nsclass.io/name": world.name("std") },
        "annotations": {
            "kustomize.toolkit.fluxcd.io/prune": "disabled",
            "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
            "argocd.argoproj.io/compare-options": "IgnoreExtraneous",
            "contact": live["metadata"]["annotations"]["contact"],
            "var.nsclass.io/team": "search",
        },
    });
    let expected = json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": metadata });
    ensure!(serde_saphyr::from_str::<Value>(&text)? == expected, "{text}");

    let plan = ["plan", "-R", "-f", folder.to_str().context("a path")?];
    let (code, said) = nsclass(world.cp, &Identity::Admin, &plan).await?;
    ensure!(code == 0, "{said}");
    Ok(())
}

#[tokio::test]
async fn c86_a_plan_says_who_gains_and_loses_a_role_when_the_manifest_of_a_namespace_changes() -> Result<()> {
    let (world, dir) = (Stage::open("c86").await?, ScratchDir::new("nsclass-move-in-")?);
    let (key, name) = ("var.nsclass.io/admins", world.name("pay"));
    let binding = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": "admins" },
        "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "admin" },
        "subjects": [{ "nsclass.io/for-each": key, "kind": "Group", "name": "{{ .Item }}" }],
    });
    world.class("std", json!({ "resources": [binding] })).await?;
    let manifest = |name: &str, annotations: Value| {
        let metadata =
            json!({ "name": name, "labels": { "nsclass.io/name": world.name("std") }, "annotations": annotations });
        json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": metadata })
    };
    let applied = Patch::Apply(manifest(&name, json!({ key: "web,api" })));
    world.namespaces().patch(&name, &PatchParams::apply("kustomize-controller"), &applied).await?;
    world.ready("pay", "std").await?;

    let home = |group: &str| {
        let metadata = json!({ "name": world.name("home"), "labels": { "claims.nsclass.io/any": "1" }, "annotations": { key: group } });
        json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": metadata })
    };
    world.cp.apply_yaml(&home("ops").to_string()).await?;
    let claimed = world.namespace("claimed").of_class("std").label("nsclass.io/home", world.name("home"));
    claimed.annotation(key, "ops").create().await?;
    world.ready("claimed", "std").await?;
    let (claimed, mut suspended) = (world.name("claimed"), home("dev"));
    suspended["metadata"]["annotations"]["nsclass.io/suspend"] = json!("true");

    let (file, new) = (dir.path().join("pay.json"), world.name("new"));
    let map = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "other" } });
    for (namespace, expected) in [
        (manifest(&name, json!({ key: "web,api" })), vec![]),
        (manifest(&name, json!({ key: "web,all" })), vec![("Gains", "all", &name), ("Loses", "api", &name)]),
        (manifest(&name, json!({})), vec![("Loses", "api", &name), ("Loses", "web", &name)]),
        (manifest(&new, json!({ key: "web" })), vec![("Gains", "web", &new)]),
        (home("ops"), vec![]),
        (suspended, vec![]),
        (home("dev"), vec![("Gains", "dev", &claimed), ("Loses", "ops", &claimed)]),
    ] {
        std::fs::write(&file, format!("{namespace}{map}"))?;
        let plan = ["plan", "-f", file.to_str().context("a path")?, "-o", "json"];
        let (code, report) = nsclass(world.cp, &Identity::Admin, &plan).await?;
        let report: Value = serde_json::from_str(&report)?;
        let access = expected.iter().map(|(change, group, namespace)| {
            json!({ "change": change, "subject": format!("Group {group}"), "role": "ClusterRole admin", "namespaces": [namespace] })
        });
        ensure!(report["access"].as_array().into_iter().flatten().cloned().eq(access), "{report}");
        ensure!(code == i32::from(!expected.is_empty()) && report["skipped"] == json!({ "ConfigMap": 1 }), "{report}");
    }

    // A key that has changed during a suspension takes effect when that ends.
    let held = Patch::Apply(manifest(&name, json!({ key: "web,all", "nsclass.io/suspend": "true" })));
    world.namespaces().patch(&name, &PatchParams::apply("kustomize-controller"), &held).await?;
    world.not_ready("pay", "Suspended").await?;
    std::fs::write(&file, manifest(&name, json!({ key: "web,all" })).to_string())?;
    let plan = ["plan", "-f", file.to_str().context("a path")?, "-o", "json"];
    let report: Value = serde_json::from_str(&nsclass(world.cp, &Identity::Admin, &plan).await?.1)?;
    let access = report["access"].as_array().into_iter().flatten().map(|it| json!([it["change"], it["subject"]]));
    ensure!(access.eq([json!(["Gains", "Group all"]), json!(["Loses", "Group api"])]), "{report}");
    Ok(())
}
