//! The steps, in their order.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use kube::{
    ResourceExt,
    api::{DeleteParams, Patch, PatchParams},
};
use nsclass_testkit::{holds_for, nsclass};
use serde_json::{Value, json};

use crate::stage::{NAMESPACE, PATIENCE, Stage};

const FILE: &str = "apps/web.yaml";
const CLASS: &str = "\
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: team }
spec:
  resources: [{ apiVersion: v1, kind: ServiceAccount, metadata: { name: deployer } }]
";
const SOURCE: &str = "\
apiVersion: v1
kind: Namespace
metadata: { name: copier, labels: { nsclass.io/name: copying } }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: source, namespace: pay }
";
const COPYING_CLASS: &str = "\
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: copying }
spec:
  resources: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: copy, annotations: { nsclass.io/from: pay/source } } }]
";
/// Flux checks the health of objects every five seconds.
const TWO_HEALTH_CHECKS: Duration = Duration::from_secs(11);

pub async fn play(stage: &Stage) -> Result<()> {
    crate::kyverno::play(&stage.screen).await?;
    deploy(stage).await?;
    wait_for_a_class(stage).await?;
    protected_branch(stage).await?;
    squash_merges(stage).await?;
    late_applier(stage).await?;
    crate::deletions::play(stage).await?;
    signed_commits(stage).await?;
    crate::move_in::play(stage).await?;
    keys_set_by_hand(stage).await?;
    value_of_a_cluster(stage).await?;
    crate::example::play(stage).await?;
    crate::tenant::play(stage).await?;
    crate::canary::play(stage).await?;
    class_beside_its_source(stage).await?;
    stage.screen.end_step();
    let (steps, checks, seconds) = stage.screen.count();
    stage.screen.say(&format!("{steps} steps, {checks} checks passed, {seconds:.0} s."));
    Ok(())
}

async fn deploy(stage: &Stage) -> Result<()> {
    stage.screen.step("Flux applies a folder", "source-controller reads it from Gitea.");
    stage.repository.commit("apps/kustomization.yaml", "namespace: pay\nresources:\n- web.yaml\n").await?;
    stage.repository.commit(FILE, &web("v1", "info", "small")).await?;
    let url = stage.repository.url();
    let source = json!({ "url": url, "secretRef": { "name": "git" }, "ref": { "branch": "main" }, "interval": "3s" });
    stage.apply("GitRepository", "origin", source).await?;
    stage.apply("Kustomization", "apps", kustomization("apps")).await?;
    until_applied(stage).await
}

async fn wait_for_a_class(stage: &Stage) -> Result<()> {
    stage.screen.step("wait: true", "Flux applies a class whose namespace is suspended.");
    let metadata = json!({ "labels": { "nsclass.io/name": "team" }, "annotations": { "nsclass.io/suspend": "true" } });
    stage.patch("Namespace", NAMESPACE, json!({ "metadata": metadata })).await?;
    stage.repository.commit("awaited/team.yaml", CLASS).await?;
    until_applied(stage).await?;
    stage.apply("Kustomization", "awaited", kustomization("awaited")).await?;
    stage.check("the class exists", async || Ok(stage.api("NamespaceClass").get("team").await?)).await?;
    let status = async |status| stage.ready_says("Kustomization", "awaited", "status", status).await;
    holds_for(TWO_HEALTH_CHECKS, "Flux waits", async || status("Unknown").await).await?;
    stage.screen.tick("Flux waits");
    stage
        .patch("Namespace", NAMESPACE, json!({ "metadata": { "annotations": { "nsclass.io/suspend": null } } }))
        .await?;
    stage.check("Flux is ready after the namespace is resumed", async || status("True").await).await?;
    let exists = async || Ok(stage.api("ServiceAccount").get("deployer").await.map(drop)?);
    stage.screen.check_now("the object of the class exists by then", exists).await
}

async fn protected_branch(stage: &Stage) -> Result<()> {
    stage.screen.step("A protected branch", "Only the reviewer may push to main.");
    let provider = json!({
        "url": stage.repository.url(), "secretRef": { "name": "git" }, "commit": { "window": "1s", "email": "robot@example.com" },
        "branches": ["main", "live"], "baseBranches": ["main"],
    });
    stage.apply("GitProvider", "origin", provider).await?;
    for branch in ["main", "live"] {
        let mut target = json!({ "providerRef": { "name": "origin" }, "branch": branch, "path": "apps" });
        if branch == "live" {
            target["baseBranch"] = json!("main");
        }
        stage.apply("GitTarget", branch, target).await?;
        let rule = json!({
            "targetRef": { "name": branch }, "author": { "user": "test-admin", "groups": ["system:masters"] },
            "rules": [{ "apiGroups": ["", "apps"], "resources": ["configmaps", "deployments"] }],
        });
        stage.apply("WatchRule", branch, rule).await?;
        let ready = async || stage.ready_says("GitTarget", branch, "reason", "Pushed").await;
        stage.check(&format!("the target for {branch} is ready"), ready).await?;
    }
    edit(stage, "level", "debug").await?;
    let refused = async || stage.ready_says("GitTarget", "main", "reason", "PushRefused").await;
    stage.check("after a live change, the target for main reports PushRefused", refused).await?;
    stage.api("GitTarget").delete("main", &DeleteParams::default()).await?;
    proposes(stage, "the branch live has the change, and no label of Flux", &web("v1", "debug", "small")).await
}

async fn squash_merges(stage: &Stage) -> Result<()> {
    stage.screen.step("Squash merges", "Two pull requests change the same line. Gitea refuses forced pushes.");
    stage.repository.squash().await?;
    until_applied(stage).await?;
    edit(stage, "level", "trace").await?;
    proposes(stage, "live follows main, and has the second change", &web("v1", "trace", "small")).await?;
    stage.repository.squash().await?;
    until_applied(stage).await
}

async fn late_applier(stage: &Stage) -> Result<()> {
    stage.screen.step("Flux is late", "A commit sets a new image while Flux is suspended.");
    stage.patch("Kustomization", "apps", json!({ "spec": { "suspend": true } })).await?;
    stage.repository.commit(FILE, &web("v2", "trace", "small")).await?;
    edit(stage, "level", "warn").await?;
    proposes(stage, "a live change is written, and the new image stays", &web("v2", "warn", "small")).await?;
    stage.patch("Kustomization", "apps", json!({ "spec": { "suspend": false } })).await?;
    until_applied(stage).await?;
    let live = stage.api("ConfigMap").get("web").await?.data;
    ensure!(live["data"] == json!({ "image": "v2", "level": "trace", "size": "small" }), "{live}");
    edit(stage, "size", "large").await?;
    proposes(stage, "Flux has reset the unmerged change, and the branch keeps it", &web("v2", "warn", "large")).await
}

async fn signed_commits(stage: &Stage) -> Result<()> {
    stage.screen.step("Signed commits", "The branch live begins to require signatures.");
    stage.repository.require_signatures().await?;
    edit(stage, "size", "huge").await?;
    let refused = async || stage.ready_says("GitTarget", "live", "reason", "PushRefused").await;
    stage.check("without a key, the target reports PushRefused", refused).await?;
    let asks = async || stage.ready_says("GitTarget", "live", "message", "add signing.key").await;
    stage.check("its remedy is a key", asks).await?;
    stage.patch("Secret", "git", json!({ "stringData": { "signing.key": stage.key.private } })).await?;
    proposes(stage, "with the key, the branch gets the change", &web("v2", "warn", "huge")).await
}

async fn keys_set_by_hand(stage: &Stage) -> Result<()> {
    stage.screen.step("Keys that a person sets", "Flux applies a Namespace and a class again after each command.");
    let apply = async |round: u8| {
        let namespace =
            format!("apiVersion: v1\nkind: Namespace\nmetadata: {{ name: held, labels: {{ round: r{round} }} }}\n");
        let class = CLASS.replace("name: team", &format!("name: held, labels: {{ round: r{round} }}"));
        stage.repository.commit("held/all.yaml", &format!("{namespace}---\n{class}")).await
    };
    apply(1).await?;
    let mut held = kustomization("held");
    held["wait"] = json!(false);
    stage.apply("Kustomization", "held", held).await?;
    has_applied(stage, "held").await?;
    let annotations =
        async |kind: &str| anyhow::Ok(stage.api(kind).get("held").await?.metadata.annotations.unwrap_or_default());

    nsclass(&stage.cp, &["suspend", "--namespace", "held"]).await?;
    let annotation = |key: &str| json!({ "metadata": { "annotations": { key: "Role/a" } } });
    let as_in_the_guide = PatchParams { field_manager: Some("nsclass".to_owned()), ..PatchParams::default() };
    stage.api("Namespace").patch("held", &as_in_the_guide, &Patch::Merge(annotation("nsclass.io/except"))).await?;
    stage.patch("Namespace", "held", annotation("var.nsclass.io/control")).await?;
    apply(2).await?;
    has_applied(stage, "held").await?;
    let found = annotations("Namespace").await?;
    ensure!(found.keys().eq(["nsclass.io/except", "nsclass.io/suspend"]), "{found:?}");
    stage.screen.tick("the suspension and the exception stay, and a key from a manager of kubectl is gone");

    // Flux waits in vain for a suspended class, so only the class itself shows that it was applied.
    nsclass(&stage.cp, &["suspend", "held"]).await?;
    apply(3).await?;
    let stays = async || {
        let class = stage.api("NamespaceClass").get("held").await?;
        ensure!(class.labels()["round"] == "r3" && class.annotations().contains_key("nsclass.io/suspend"), "{class:?}");
        Ok(())
    };
    stage.check("the class stays suspended", stays).await?;
    nsclass(&stage.cp, &["resume", "held"]).await?;
    ensure!(annotations("NamespaceClass").await?.is_empty(), "the class is not resumed");
    Ok(())
}

async fn value_of_a_cluster(stage: &Stage) -> Result<()> {
    stage.screen.step("A value that differs by cluster", "Flux applies the class of the first recipe.");
    let mut blocks =
        include_str!("../../../../docs/recipes.md").split("```yaml\n").skip(1).filter_map(|it| it.split("```").next());
    let (class, post_build) = blocks.next().zip(blocks.next()).context("the recipe is gone")?;
    stage.repository.commit("regional/class.yaml", class).await?;
    let mut regional = kustomization("regional");
    regional["postBuild"] = serde_saphyr::from_str::<Value>(post_build)?["postBuild"].take();
    stage.apply("Kustomization", "regional", regional).await?;
    let is_filled = async || {
        let class = stage.api("NamespaceClass").get("regional").await?.data;
        ensure!(class["spec"]["values"]["region"] == "north", "{class}");
        ensure!(class["spec"]["namespaceMetadata"]["annotations"]["region"] == "{{ .Values.region }}", "{class}");
        Ok(())
    };
    stage.check("it has the region, and still its own variable", is_filled).await?;

    for value in ["012345678901", "0042", "1.10", "no"] {
        let post_build = json!({ "substitute": { "REGION": value } });
        stage.patch("Kustomization", "regional", json!({ "spec": { "postBuild": post_build } })).await?;
        let is_unchanged = async || {
            let class = stage.api("NamespaceClass").get("regional").await?.data;
            ensure!(class["spec"]["values"]["region"] == value, "{class}");
            Ok(())
        };
        stage.check(&format!("the value {value} arrives unchanged"), is_unchanged).await?;
    }
    Ok(())
}

async fn class_beside_its_source(stage: &Stage) -> Result<()> {
    stage.screen.step("A class beside the source of its copy", "Flux applies the class first, and waits for it.");
    stage.repository.commit("copies/all.yaml", &format!("{SOURCE}---\n{COPYING_CLASS}")).await?;
    until_applied(stage).await?;
    let mut together = kustomization("copies");
    (together["wait"], together["timeout"]) = (json!(false), json!("10m"));
    stage.apply("Kustomization", "copies", together).await?;
    let gives_up = async || {
        stage.ready_says("Kustomization", "copies", "message", "timeout waiting for: [NamespaceClass/copying").await
    };
    stage.screen.check_within(3 * PATIENCE, "it gives up, in spite of wait: false and timeout: 10m", gives_up).await?;
    ensure!(stage.api("ConfigMap").get_opt("source").await?.is_none(), "Flux has applied the source");
    stage.screen.tick("the source is not applied");

    let of_classes = &crate::example::applications()?[0];
    let spec = json!({ "healthCheckExprs": of_classes["spec"]["healthCheckExprs"] });
    stage.patch("Kustomization", "copies", json!({ "spec": spec })).await?;
    let works = async || {
        stage.ready_says("Kustomization", "copies", "status", "True").await?;
        stage.ready_says("NamespaceClass", "copying", "status", "True").await
    };
    stage.screen.check_within(3 * PATIENCE, "with the health check of the example, both are ready", works).await
}

fn web(image: &str, level: &str, size: &str) -> String {
    format!(
        "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: web\n\
         data:\n  image: {image}\n  level: {level} # of the log\n  size: {size}\n"
    )
}

/// With this interval, Flux applies only after a commit.
pub fn kustomization(path: &str) -> Value {
    let source = json!({ "kind": "GitRepository", "name": "origin" });
    json!({ "sourceRef": source, "path": path, "interval": "1h", "prune": true, "wait": true })
}

async fn edit(stage: &Stage, key: &str, value: &str) -> Result<()> {
    stage.patch("ConfigMap", "web", json!({ "data": { key: value } })).await
}

async fn proposes(stage: &Stage, check: &str, text: &str) -> Result<()> {
    stage.check(check, async || stage.repository.ensure_proposes(FILE, text).await).await
}

async fn until_applied(stage: &Stage) -> Result<()> {
    has_applied(stage, "apps").await
}

pub async fn has_applied(stage: &Stage, kustomization: &str) -> Result<()> {
    let message = format!("Applied revision: main@sha1:{}", stage.repository.tip().await?);
    stage
        .check("Flux has applied main", async || {
            stage.ready_says("Kustomization", kustomization, "message", &message).await
        })
        .await
}
