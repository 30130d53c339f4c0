//! `nsclass plan` and `nsclass explain` on a real API server (class.md C80, C81).

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use kube::{ResourceExt, api::PostParams};
use nsclass_testkit::Identity;
use serde_json::json;

use crate::helpers::{
    classes::{Stage, config_map, follows, for_objects, maps, says},
    plans::{class, nsclass, plan, planned},
};

/// Namespaces of the class whose edit is planned.
const MANY: usize = 60;

#[tokio::test]
async fn c80_every_planned_change_happens_and_no_other() -> Result<()> {
    let world = Stage::open("c80").await?;
    let base = |value: &str| json!({ "resources": [config_map("base", &json!({ "v": value }))] });
    let team = |value: &str, gone: &str| {
        let mut some = config_map("some", &json!({ "v": value }));
        some["metadata"]["annotations"] = json!({ "nsclass.io/when": "var.nsclass.io/env=prod" });
        let own = config_map(
            "own-{{ .Namespace.Name }}",
            &json!({ "tier": "{{ .Namespace.Labels.tier | default \"small\" }}" }),
        );
        let size =
            config_map("size", &json!({ "size": format!("{{{{ .Namespace.Labels.tier | default \"{value}\" }}}}") }));
        let mut resources = vec![config_map("same", &json!({})), some, own, size];
        resources.extend([gone].iter().filter(|name| !name.is_empty()).map(|name| config_map(name, &json!({}))));
        json!({ "includes": [world.name("base")], "resources": resources })
    };
    world.class("base", base("1")).await?;
    let first = world.class("team", team("1", "old")).await?;
    world.class("other", json!({ "resources": [config_map("same", &json!({}))] })).await?;
    for index in 0..MANY {
        let namespace = world.namespace(&format!("n{index}"));
        let namespace = if index % 3 == 0 { namespace.label("var.nsclass.io/env", "prod") } else { namespace };
        let namespace = if index % 4 == 0 { namespace.label("tier", "large") } else { namespace };
        namespace.of_class(if index % 10 == 9 { "other" } else { "team" }).create().await?;
    }
    let shorts: Vec<String> = (0..MANY).filter(|index| index % 10 != 9).map(|index| format!("n{index}")).collect();
    for short in &shorts {
        follows(&world, short, &first).await?;
    }
    let (report, none) = planned(&world, "team", &team("1", "old"), &[]).await?;
    ensure!(none.is_empty(), "the same class changes something: {report}");

    // The edit of a class, then that of an included one.
    for (short, spec) in [("team", team("2", "")), ("base", base("2"))] {
        let (_, planned) = planned(&world, short, &spec, &[]).await?;
        let mark = world.mark().await?;
        let edited = world.class(short, spec).await?;
        for short in &shorts {
            if edited.name_any() == world.name("team") {
                follows(&world, short, &edited).await?;
            } else {
                nsclass_testkit::eventually("the included item is new", async || {
                    let data = maps(&world, short).get("base").await?.data.context("data")?;
                    ensure!(data["v"] == "2", "{data:?}");
                    Ok(())
                })
                .await?;
            }
        }
        let asked = world.cp.audit().since(mark).await?.by_agent("nsclass-controller").writes().accepted();
        let suffix = world.name("");
        let suffix = suffix.rsplit('-').next().context("a suffix")?;
        let happened: BTreeSet<_> = for_objects(&asked)
            .filter(|request| request.namespace.ends_with(suffix) && request.resource == "configmaps")
            .iter()
            .map(|request| (request.namespace.clone(), request.name.clone(), request.verb == "delete"))
            .collect();
        ensure!(!planned.is_empty(), "{short}: nothing is planned");
        let (missing, more): (Vec<_>, Vec<_>) =
            (planned.difference(&happened).collect(), happened.difference(&planned).collect());
        ensure!(missing.is_empty() && more.is_empty(), "{short}: planned only: {missing:?}; happened only: {more:?}");
    }
    Ok(())
}

#[tokio::test]
async fn c80_check_asks_the_api_server() -> Result<()> {
    let world = Stage::open("c80-check").await?;
    let spec = |names: &[&str]| json!({ "resources": names.iter().map(|name| config_map(name, &json!({}))).collect::<Vec<_>>() });
    let class = world.class("std", spec(&["a"])).await?;
    for short in ["x", "y", "z"] {
        world.namespace(short).of_class("std").create().await?;
        follows(&world, short, &class).await?;
    }
    let theirs = serde_json::from_value(config_map("b", &json!({ "v": "1" })))?;
    maps(&world, "y").create(&PostParams::default(), &theirs).await?;
    let mut edited = spec(&["a", "b"]);
    edited["namespaceMetadata"] = json!({ "labels": { "planned": "true" } });
    let mark = world.cp.audit().mark().await?;
    let (report, _) = planned(&world, "std", &edited, &["--check=all"]).await?;
    ensure!(world.classes().get(&class.name_any()).await?.metadata.generation == class.metadata.generation);
    let of_namespace = world.cp.audit().since(mark).await?.on("namespaces").named(&world.name("x"));
    ensure!(of_namespace.writes().is_empty(), "{of_namespace}");
    ensure!(!of_namespace.dry_runs().is_empty(), "{of_namespace}");
    let groups = report["groups"].as_array().context("groups")?;
    let blocked =
        groups.iter().find(|group| group["namespaces"] == json!([world.name("y")])).context("no group of y")?;
    says(&blocked["problems"].to_string(), &["ConfigMap b: it already exists", "nsclass-tests", "NotOwned"])?;
    ensure!(groups.len() == 2 && groups.iter().any(|group| group["problems"] == json!([])), "{report}");
    ensure!(maps(&world, "x").get_opt("b").await?.is_none(), "the plan has changed something");
    let (code, said) =
        nsclass(world.cp, &Identity::Admin, &["plan", "--delete", &world.name("std"), "--fail-on=removals"]).await?;
    ensure!(code == 3, "{said}");
    Ok(())
}

#[tokio::test]
async fn c80_check_says_which_objects_are_deleted_and_created_again() -> Result<()> {
    let world = Stage::open("c80-recreate").await?;
    let spec = |value: &str, role: &str| {
        let mut fixed = config_map("of-{{ .Namespace.Name }}", &json!({ "v": value }));
        fixed["immutable"] = json!(true);
        let binding = json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": "team" },
            "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role },
            "subjects": [{ "apiGroup": "rbac.authorization.k8s.io", "kind": "Group", "name": "team" }],
        });
        json!({ "immutable": "Recreate", "resources": [fixed, binding, config_map("plain", &json!({ "v": role }))] })
    };
    let first = world.class("std", spec("1", "view")).await?;
    for short in ["x", "y"] {
        world.namespace(short).of_class("std").create().await?;
        follows(&world, short, &first).await?;
    }
    let admin = &Identity::Admin;
    plan(&world, admin, &class(&world, &spec("1", "edit")), "--check --fail-on removals", 0).await?;
    let edited = class(&world, &spec("2", "edit"));
    says(&plan(&world, admin, &edited, "--fail-on removals", 0).await?, &["immutable: Recreate", "add --check"])?;
    says(
        &plan(&world, admin, &edited, "--check --fail-on removals", 3).await?,
        &[
            "Removals: ConfigMap of-{{ .Namespace.Name }} is deleted and created again in 2 namespaces",
            "4 objects to change, 2 objects to recreate",
        ],
    )?;
    let (report, _) = planned(&world, "std", &edited["spec"], &["--check=all"]).await?;
    let change = &report["groups"][0]["changes"][0];
    ensure!(change["action"] == "Update" && change["recreated"] == true, "{report}");
    Ok(())
}

#[tokio::test]
async fn c81_explain_shows_objects_fields_and_other_managers() -> Result<()> {
    let world = Stage::open("c81").await?;
    world
        .class(
            "base",
            json!({ "resources": [config_map("about", &json!({ "team": "{{ .Namespace.Labels.team }}" }))] }),
        )
        .await?;
    let class = world
        .class("std", json!({ "includes": [world.name("base")], "resources": [config_map("a", &json!({}))] }))
        .await?;
    world.namespace("pay").of_class("std").label("team", "blue").create().await?;
    follows(&world, "pay", &class).await?;
    let foreign =
        kube::api::Patch::Apply(json!({ "apiVersion": "v1", "kind": "ConfigMap", "data": { "theirs": "3" } }));
    maps(&world, "pay").patch("about", &kube::api::PatchParams::apply("kubectl-edit"), &foreign).await?;
    let name = world.name("pay");

    let (code, said) = nsclass(world.cp, &Identity::Admin, &["explain", &name]).await?;
    says(
        &said,
        &[&world.name("std"), "chosen with the label", "ConfigMap about", "\"kubectl-edit\" also sets .data.theirs"],
    )?;
    ensure!(code == 0, "{said}");
    let (_, said) = nsclass(world.cp, &Identity::Admin, &["explain", "-n", &name, "cm/about"]).await?;
    let from = format!("v1/ConfigMap about in NamespaceClass {}", world.name("base"));
    says(
        &said,
        &[&from, "data.team: \"blue\"   from {{ .Namespace.Labels.team }}", "\"kubectl-edit\" sets .data.theirs"],
    )?;

    // A tenant sees her objects, and which permission would show more.
    let tenant = world.name("tenant");
    let binding = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": "view", "namespace": name },
        "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view" },
        "subjects": [{ "apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": tenant }],
    });
    world.cp.apply_yaml(&binding.to_string()).await?;
    nsclass_testkit::eventually("the tenant sees her objects", async || {
        let (code, said) = nsclass(world.cp, &Identity::user(tenant.clone(), &[]), &["explain", &name]).await?;
        ensure!(code == 0 && !said.contains("??") && said.matches("cannot").count() == 1, "{said}");
        let class = format!("ask a cluster admin who manages NamespaceClass {}", world.name("std"));
        says(&said, &["ConfigMap about: changes are undone", &class, "get namespaceclassbinding "])
    })
    .await
}
