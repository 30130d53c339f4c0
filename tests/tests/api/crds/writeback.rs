//! The write-back kinds: stored objects, refusals by the server, and columns.

use anyhow::{Result, ensure};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::{
    Api, Client, Resource,
    api::{Patch, PatchParams, PostParams, Request},
};
use nsclass_shared::api::{ClusterWatchRule, GitProvider, GitTarget, WatchRule};
use nsclass_testkit::{ControlPlane, eventually};
use serde_json::{Value, json};

use super::{client, columns::table_in, create, ensure_refused};

fn object(kind: &str, name: &str, spec: &Value) -> Value {
    json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": kind, "metadata": { "name": name }, "spec": spec })
}

async fn create_in<K: Resource<DynamicType = ()>>(client: &Client, object: &Value) -> kube::Result<Value> {
    let url = K::url_path(&(), Some("default"));
    let request = Request::new(url).create(&PostParams::default(), object.to_string().into_bytes());
    client.request(request.map_err(kube::Error::BuildRequest)?).await
}

fn target(path: &str) -> Value {
    json!({ "providerRef": { "name": "origin" }, "branch": "main", "path": path })
}

#[tokio::test]
async fn a_provider_and_a_target_get_their_defaults() -> Result<()> {
    let client = client().await?;
    let url = json!({ "url": "https://git.example.com/team/apps.git" });
    let provider = create_in::<GitProvider>(&client, &object("GitProvider", "defaults", &url)).await?;
    ensure!(provider["spec"]["branches"] == json!(["main"]), "{provider:#}");
    ensure!(provider["spec"]["commit"]["window"] == "5s", "{provider:#}");
    let target = create_in::<GitTarget>(&client, &object("GitTarget", "defaults", &target("apps"))).await?;
    ensure!(target["spec"]["prune"] == "OnEvent" && target["spec"]["newFiles"] == "Explicit", "{target:#}");
    ensure!(target["spec"]["add"] == "OnRequest", "{target:#}");
    Ok(())
}

#[tokio::test]
async fn bad20_the_server_refuses_urls_with_credentials_and_invalid_urls() -> Result<()> {
    let client = client().await?;
    for (url, words) in [
        ("https://me:hunter2@example.com/a", "spec.secretRef"),
        ("https://token@example.com/a", "spec.secretRef"),
        ("ssh://git:hunter2@example.com/a", "spec.secretRef"),
        ("http://example.com/a", "is not the address of a repository"),
        ("/srv/git", "is not the address of a repository"),
        ("ext::sh -c x", "is not the address of a repository"),
        ("-oProxyCommand=x", "is not the address of a repository"),
    ] {
        let answer = create_in::<GitProvider>(&client, &object("GitProvider", "bad-url", &json!({ "url": url }))).await;
        ensure_refused(answer, &["spec.url", words])?;
    }
    for (index, url) in ["ssh://git@example.com:22/a", "git@example.com:a/b.git", "file:///srv/git"].iter().enumerate()
    {
        let good = object("GitProvider", &format!("good-url-{index}"), &json!({ "url": url }));
        create_in::<GitProvider>(&client, &good).await?;
    }
    Ok(())
}

#[tokio::test]
async fn bad20_the_server_refuses_paths_outside_the_repository_and_invalid_branches() -> Result<()> {
    let client = client().await?;
    for path in [
        "",
        "/a",
        "a/",
        "a//b",
        "..",
        "../a",
        "a/../b",
        "./a",
        ".git",
        "a/.git/b",
        "a\\b",
        "a\u{1}b",
        "a\u{85}b",
        "apps/git~1",
        ".git ",
        "a/.GIT./b",
        ".git:x",
        ".g\u{200c}it",
        ".gitmodules/a",
    ] {
        let answer = create_in::<GitTarget>(&client, &object("GitTarget", "bad-path", &target(path))).await;
        ensure_refused(answer, &["spec.path"])?;
        ensure!(
            nsclass_writeback::spec::path::check(path).is_some(),
            "our check accepts {path:?}, the server does not"
        );
    }
    for (index, path) in [".", "a", "clusters/prod", ".github/x", "a..b", "a~b", "a.git", "für"].iter().enumerate() {
        create_in::<GitTarget>(&client, &object("GitTarget", &format!("good-path-{index}"), &target(path))).await?;
        ensure!(
            nsclass_writeback::spec::path::check(path).is_none(),
            "the server accepts {path:?}, our check does not"
        );
    }
    for branch in ["-x", "a..b", "a/", "a.lock", "a b", "HEAD", "a:b", ".a", "a/.b", "a."] {
        let mut spec = target("a");
        spec["branch"] = json!(branch);
        let answer = create_in::<GitTarget>(&client, &object("GitTarget", "bad-branch", &spec)).await;
        ensure_refused(answer, &["spec.branch"])?;
        ensure!(
            !nsclass_writeback::spec::branch::is_branch(branch),
            "our check accepts {branch:?}, the server does not"
        );
    }
    Ok(())
}

#[tokio::test]
async fn fields_that_pending_commits_depend_on_are_immutable() -> Result<()> {
    let client = client().await?;
    let url = json!({ "url": "https://git.example.com/team/apps.git" });
    create_in::<GitProvider>(&client, &object("GitProvider", "fixed", &url)).await?;
    create_in::<GitTarget>(&client, &object("GitTarget", "fixed", &target("apps"))).await?;
    let providers: Api<GitProvider> = Api::namespaced(client.clone(), "default");
    let targets: Api<GitTarget> = Api::namespaced(client.clone(), "default");
    let merge = |spec: Value| Patch::Merge(json!({ "spec": spec }));
    let params = PatchParams::default();
    let other = merge(json!({ "url": "https://git.example.com/team/other.git" }));
    ensure_refused(providers.patch("fixed", &params, &other).await, &["spec.url", "create another GitProvider"])?;
    for (field, spec) in [
        ("spec.path", json!({ "path": "other" })),
        ("spec.branch", json!({ "branch": "next" })),
        ("spec.providerRef", json!({ "providerRef": { "name": "other" } })),
    ] {
        ensure_refused(targets.patch("fixed", &params, &merge(spec)).await, &[field, "create another GitTarget"])?;
    }
    targets.patch("fixed", &params, &merge(json!({ "prune": "Always" }))).await?;
    Ok(())
}

#[tokio::test]
async fn a_rule_needs_an_author_and_a_cluster_rule_a_target_namespace() -> Result<()> {
    let client = client().await?;
    let rules = json!([{ "apiGroups": [""], "resources": ["configmaps"] }]);
    let without = json!({ "targetRef": { "name": "prod" }, "rules": rules });
    ensure_refused(create_in::<WatchRule>(&client, &object("WatchRule", "none", &without)).await, &["spec.author"])?;
    let spec = json!({ "targetRef": { "name": "prod" }, "author": { "user": "jane" }, "rules": rules });
    create_in::<WatchRule>(&client, &object("WatchRule", "good", &spec)).await?;
    let answer = create::<ClusterWatchRule>(&client, &object("ClusterWatchRule", "none", &spec)).await;
    ensure_refused(answer, &["spec.targetRef", "namespace: required"])?;
    Ok(())
}

#[tokio::test]
async fn f20_a_target_shows_its_conditions() -> Result<()> {
    let client = client().await?;
    create_in::<GitTarget>(&client, &object("GitTarget", "columns", &target("apps"))).await?;
    let targets: Api<GitTarget> = Api::namespaced(client.clone(), "default");
    let condition = |kind: &str, status: &str, reason: &str| json!({ "type": kind, "status": status, "reason": reason, "message": "", "lastTransitionTime": "2026-11-29T12:00:00Z" });
    let conditions =
        json!([condition("RepositoryValid", "False", "UnsupportedKey"), condition("Ready", "False", "UnsupportedKey")]);
    let status = Patch::Merge(json!({ "status": { "commit": "abc", "conditions": conditions } }));
    targets.patch_status("columns", &PatchParams::default(), &status).await?;
    let (names, cells) = table_in::<GitTarget>(&client, Some("default"), "columns").await?;
    ensure!(names == ["Name", "Provider", "Branch", "Path", "Valid", "Ready", "Reason", "Commit", "Age"], "{names:?}");
    ensure!(
        cells[1..7]
            == [json!("origin"), json!("main"), json!("apps"), json!("False"), json!("False"), json!("UnsupportedKey")],
        "{cells:?}"
    );
    Ok(())
}

#[tokio::test]
async fn c75_a_new_object_says_that_it_has_not_been_processed() -> Result<()> {
    let client = client().await?;
    let url = json!({ "url": "https://git.example.com/team/apps.git" });
    let rule = json!({
        "targetRef": { "name": "new", "namespace": "default" }, "author": { "user": "author" },
        "rules": [{ "apiGroups": [""], "resources": ["configmaps"] }],
    });
    for created in [
        create_in::<GitProvider>(&client, &object("GitProvider", "new", &url)).await?,
        create_in::<GitTarget>(&client, &object("GitTarget", "new", &target("new"))).await?,
        create_in::<WatchRule>(&client, &object("WatchRule", "new", &rule)).await?,
        create::<ClusterWatchRule>(&client, &object("ClusterWatchRule", "new", &rule)).await?,
    ] {
        ensure!(created["status"]["observedGeneration"] == -1, "{created:#}");
    }
    Ok(())
}

#[tokio::test]
async fn f37_a_new_pattern_in_person_managers_is_refused_by_name_and_a_stored_one_is_kept() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let client = cp.admin();
    let mut spec = target("apps");
    spec["personManagers"] = json!(["dashboard", "kubectl-*"]);
    let with_pattern = object("GitTarget", "pattern", &spec);
    ensure_refused(create_in::<GitTarget>(&client, &with_pattern).await, &["kubectl-* is a pattern", "exact name"])?;

    // The schema of an earlier release had no such rule.
    let definitions = Api::<CustomResourceDefinition>::all(client.clone());
    let params = PatchParams::default();
    let current = json!({ "spec": definitions.get("gittargets.nsclass.io").await?.spec });
    let mut earlier = current.clone();
    let schema = &mut earlier["spec"]["versions"][0]["schema"]["openAPIV3Schema"];
    schema["properties"]["spec"]["properties"]["personManagers"]["items"] = json!({ "type": "string" });
    definitions.patch("gittargets.nsclass.io", &params, &Patch::Merge(earlier)).await?;
    eventually("it is stored", async || Ok(create_in::<GitTarget>(&client, &with_pattern).await?)).await?;
    definitions.patch("gittargets.nsclass.io", &params, &Patch::Merge(current)).await?;

    let targets: Api<GitTarget> = Api::namespaced(client, "default");
    let another = Patch::Merge(json!({ "spec": { "personManagers": ["oc?"] } }));
    let dry_run = PatchParams::default().dry_run();
    eventually("the rule is back", async || {
        ensure_refused(targets.patch("pattern", &dry_run, &another).await, &["oc?"])
    })
    .await?;
    targets.patch("pattern", &params, &Patch::Merge(json!({ "spec": { "add": "Always" } }))).await?;
    targets.patch_status("pattern", &params, &Patch::Merge(json!({ "status": { "commit": "abc" } }))).await?;
    Ok(())
}
