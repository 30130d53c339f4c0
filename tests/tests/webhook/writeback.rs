//! Validation of the write-back kinds, called by the real API server.

use anyhow::{Context, Result, ensure};
use kube::{
    Api, ResourceExt,
    api::{Patch, PatchParams, PostParams},
};
use nsclass_shared::api::{GitProvider, GitTarget, WatchRule};
use nsclass_testkit::eventually;
use serde_json::{Value, json};

use crate::helpers::webhook::{Stage, denied, says};

impl Stage {
    fn object<K: serde::de::DeserializeOwned>(&self, kind: &str, spec: &Value) -> Result<K> {
        let object = json!({
            "apiVersion": "nsclass.io/v1alpha1", "kind": kind, "metadata": { "name": self.name("x") }, "spec": spec,
        });
        Ok(serde_json::from_value(object)?)
    }
}

#[tokio::test]
async fn bad20_an_invalid_provider_is_denied_with_all_errors() -> Result<()> {
    let stage = Stage::open("bad20-provider").await?;
    let namespace = stage.namespace("pay").create().await?.name_any();
    let providers: Api<GitProvider> = Api::namespaced(stage.cp.admin(), &namespace);
    let bad = json!({ "url": "file:///srv/git/apps", "commit": { "message": "{what}" } });
    let status = denied(providers.create(&PostParams::default(), &stage.object("GitProvider", &bad)?).await)?;
    says(&status.message, &["spec.url", "writeback.allowLocal", "spec.commit.message", "{what}", "{operation}"])?;
    let good = json!({ "url": "https://git.example.com/team/apps", "commit": { "message": "{operation} {object}" } });
    providers.create(&PostParams::default(), &stage.object("GitProvider", &good)?).await?;
    Ok(())
}

#[tokio::test]
async fn bad20_an_invalid_name_of_an_allowed_namespace_is_denied() -> Result<()> {
    let stage = Stage::open("bad20-target").await?;
    let namespace = stage.namespace("pay").create().await?.name_any();
    let targets: Api<GitTarget> = Api::namespaced(stage.cp.admin(), &namespace);
    let bad = json!({ "providerRef": { "name": "origin" }, "branch": "main", "path": "a", "allowedNamespaces": ["*"] });
    let status = denied(targets.create(&PostParams::default(), &stage.object("GitTarget", &bad)?).await)?;
    says(&status.message, &["spec.allowedNamespaces", "by name"])
}

#[tokio::test]
async fn f58_the_author_of_a_rule_must_be_allowed_to_read_its_objects() -> Result<()> {
    let stage = Stage::open("f58-rule").await?;
    let namespace = stage.namespace("pay").create().await?.name_any();
    let user = stage.name("jane");
    let role = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role", "metadata": { "name": "writes-rules", "namespace": namespace },
        "rules": [{ "apiGroups": ["nsclass.io"], "resources": ["watchrules"], "verbs": ["create", "get", "patch"] }],
    });
    let bind = |role: &str| {
        json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": role, "namespace": namespace },
            "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": role },
            "subjects": [{ "apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": user }],
        })
    };
    stage.cp.apply_yaml(&role.to_string()).await?;
    stage.cp.apply_yaml(&bind("writes-rules").to_string()).await?;
    let rules: Api<WatchRule> = Api::namespaced(stage.cp.impersonate(&user, &[]), &namespace);
    let spec = json!({
        "targetRef": { "name": "prod" }, "author": { "user": user },
        "rules": [{ "apiGroups": [""], "resources": ["secrets", "configmaps"] }],
    });
    let written: WatchRule = stage.object("WatchRule", &spec)?;
    let denial = eventually("the rule is denied", async || {
        denied(rules.create(&PostParams { dry_run: true, ..PostParams::default() }, &written).await)
    });
    says(
        &denial.await?.message,
        &["may not get, list, watch secrets", "configmaps", &namespace, "grant this access to the user"],
    )?;

    let reads = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role", "metadata": { "name": "reads", "namespace": namespace },
        "rules": [{ "apiGroups": [""], "resources": ["secrets", "configmaps"], "verbs": ["get", "list", "watch"] }],
    });
    stage.cp.apply_yaml(&reads.to_string()).await?;
    stage.cp.apply_yaml(&bind("reads").to_string()).await?;
    eventually("with the permission, the user may write the rule", async || {
        rules.create(&PostParams::default(), &written).await.context("not yet")
    })
    .await?;

    // Another author is denied by the webhook too, not only by the policy.
    let name = stage.name("x");
    let other = Patch::Merge(json!({ "spec": { "author": { "user": "root" } } }));
    let status = denied(rules.patch(&name, &PatchParams::default(), &other).await)?;
    says(&status.message, &["spec.author.user", "writes the rule"])?;
    let kinds = json!([{ "apiGroups": [""], "resources": ["events"] }, { "apiGroups": ["nsclass.io"], "resources": ["gittargets"] }]);
    let noise = Patch::Merge(json!({ "spec": { "rules": kinds } }));
    let status = denied(rules.patch(&name, &PatchParams::default(), &noise).await)?;
    says(
        &status.message,
        &[
            "spec.rules[0].resources",
            "each would cause a commit",
            "spec.rules[1].resources",
            "the operator's own kinds",
        ],
    )?;
    ensure!(rules.get(&name).await?.spec.author.user == user, "the rule was changed");

    // A backup tool brings the rule back, but cannot give its author more to read.
    let restored: Api<WatchRule> = Api::namespaced(stage.cp.admin(), &namespace);
    restored.delete(&name, &kube::api::DeleteParams::default()).await?;
    let mut stranger = written.clone();
    stranger.spec.author.user = stage.name("stranger");
    says(&denied(restored.create(&PostParams::default(), &stranger).await)?.message, &["may not get"])?;
    says(&denied(rules.create(&PostParams::default(), &stranger).await)?.message, &["writes the rule"])?;
    restored.create(&PostParams::default(), &written).await?;

    // The same holds when Flux edits the rule.
    let reading =
        |resource: &str| Patch::Merge(json!({ "spec": { "rules": [{ "apiGroups": [""], "resources": [resource] }] } }));
    restored.patch(&name, &PatchParams::default(), &reading("configmaps")).await?;
    let status = denied(restored.patch(&name, &PatchParams::default(), &reading("services")).await)?;
    says(&status.message, &["may not get"])?;
    Ok(())
}
