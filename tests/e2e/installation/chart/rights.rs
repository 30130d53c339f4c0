//! Least privilege: both processes and `nsclass release` run with only the chart's roles. The audit log shows that no request is denied,
//! and that no granted permission is unnecessary.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use kube::{
    Api,
    api::{DynamicObject, Patch, PatchParams, PostParams},
};
use nsclass_shared::{class::rights::own::Grant, config::Config, identity::RBAC_GROUP};
use nsclass_testkit::{
    ControlPlane, GENEROUS, Identity, Operator, Program, World,
    audit::Requests,
    eventually,
    helm::{Helm, RELEASE},
    rights::{for_kinds, unused},
    until_rule_denies,
    webhook::{ServingFiles, Webhook},
};
use serde_json::{Value, json};

use crate::installation::chart::{installed::helm, stage::Rendered};

const KINDS: &str = "rbac.kinds=[{\"apiGroups\":[\"\"],\"resources\":[\"configmaps\"]},{\"apiGroups\":[\"networking.k8s.io\"],\"resources\":[\"networkpolicies\"]},{\"apiGroups\":[\"rbac.authorization.k8s.io\"],\"resources\":[\"clusterroles\"]}]";

/// Permissions that this test does not use, and why they are granted.
const UNUSED_HERE: [(&str, &str); 21] = [
    ("delete leases.coordination.k8s.io", "some clusters require it to change the owners of the Lease"),
    ("create configmaps", "the first usage report, a minute after the election"),
    ("update configmaps", "every later usage report"),
    ("get configmaps", "the usage report and the template are both ConfigMaps"),
    ("manage namespaceclassbindings.nsclass.io", "checked by policies; no request"),
    ("get namespaceclassbindings.nsclass.io", "after a conflict"),
    ("create leases.coordination.k8s.io", "after the chart's Lease was deleted"),
    ("get namespaceclassrevisions.nsclass.io", "a class whose edits reach its namespaces in steps"),
    ("patch namespaceclassrevisions.nsclass.io", "a class that is as it was before"),
    ("delete namespaceclassrevisions.nsclass.io", "the eleventh revision of a class"),
    ("get namespaceteams.nsclass.io", "a namespace that names a team"),
    ("get controllerrevisions.apps", "a revision that was not moved yet"),
    ("delete controllerrevisions.apps", "a revision that an earlier version has stored"),
    ("patch events.events.k8s.io", "an event that repeats for minutes"),
    ("update secrets", "when a certificate is renewed"),
    ("get namespaces", "webhook: an object in a namespace that is not in the cache yet; release: a conflict"),
    ("get namespaceclasses.nsclass.io", "release: a conflict"),
    ("get customresourcedefinitions.apiextensions.k8s.io", "when a class is deleted while namespaces have it"),
    ("patch networkpolicies.networking.k8s.io", "needed by every apply; this kind is only an example"),
    ("patch namespaceclassbindings.nsclass.io", "release: remaining bindings"),
    ("delete namespaceclassbindings.nsclass.io", "a binding whose namespace is deleted"),
];

fn class(value: &str) -> Value {
    json!({ "optOutDelay": "0s", "resources": [
        { "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "about" }, "data": { "value": value } },
        { "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": "deny" },
          "spec": { "podSelector": {}, "policyTypes": ["Ingress"] } },
        { "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
          "metadata": { "name": "made-for-{{ .Namespace.Name }}" }, "rules": [] },
    ] })
}

/// Creates, edits and deletes a class with namespaces.
async fn basic_flow(world: &World) -> Result<()> {
    world.class("std", class("1")).await?;
    for short in ["pay", "tax"] {
        world.namespace(short).of_class("std").create().await?;
        world.ready(short, "std").await?;
    }
    let maps: Api<ConfigMap> = Api::namespaced(world.client(), &world.name("pay"));
    let is = async |wanted: &str| {
        eventually(format!("the ConfigMap has {wanted}"), async || {
            let data = maps.get("about").await?.data.unwrap_or_default();
            ensure!(data == BTreeMap::from([("value".to_owned(), wanted.to_owned())]), "{data:?}");
            Ok(())
        })
        .await
    };
    let drift = Patch::Merge(json!({ "data": { "value": "theirs" } }));
    maps.patch("about", &PatchParams::default(), &drift).await?;
    is("1").await?;
    world.class("std", class("2")).await?;
    is("2").await?;
    world.delete_namespace("tax").await?;
    world.gone("tax").await?;
    world.leave("pay").await?;
    world.unbound("pay").await?;
    world.join("pay", "std").await?;
    world.ready("pay", "std").await?;
    Ok(())
}

/// The accounts and roles of the hooks, which Helm creates only while a hook runs.
pub(super) async fn install_hook_rights(cp: &ControlPlane, rendered: &Rendered) -> Result<()> {
    for object in rendered.all() {
        let is_hook = object["metadata"]["annotations"]["helm.sh/hook"].is_string();
        if is_hook && object["kind"] != "Job" {
            cp.apply_yaml(&object.to_string()).await?;
        }
    }
    Ok(())
}

fn ensure_all_used(who: &str, grants: &[Grant], config: &Config, requests: &Requests) -> Result<()> {
    let own = config.own_objects("nsclass-default");
    let mut rules: Vec<_> = grants.iter().flat_map(|grant| grant.rules(&own)).collect();
    if grants.contains(&Grant::ControllerCluster) {
        let kinds = [("", "configmaps"), ("networking.k8s.io", "networkpolicies"), (RBAC_GROUP, "clusterroles")];
        rules.extend(kinds.map(|(group, resource)| for_kinds(group, &[resource])));
    }
    let mut left = unused(&rules, requests);
    left.retain(|right| !UNUSED_HERE.iter().any(|(allowed, _)| allowed == right));
    ensure!(left.is_empty(), "{who} may do what no test does: {left:#?}");
    Ok(())
}

#[tokio::test]
async fn with_the_charts_roles_nothing_is_denied_and_no_permission_is_unused() -> Result<()> {
    let cp = ControlPlane::exclusive_without_crds().await?;
    let mark = cp.audit().mark().await?;
    let admin = Helm::find()?.on(cp.kubeconfig("helm", &Identity::Admin)?);
    super::check::before(&cp).await?;
    helm(&admin, &["install"], RELEASE, &[KINDS])?;
    let account = async |name: &str| cp.service_account(RELEASE[1], name).await;

    // Pods do not run here, and no Service leads anywhere: the API server reaches the webhook by a URL.
    let files = ServingFiles::empty()?;
    let secrets: Api<Secret> = Api::namespaced(cp.admin(), RELEASE[1]);
    let _mount = files.mount(secrets.clone(), "nsclass-webhook-tls".to_owned());
    let text = Rendered::with(&[KINDS])?.config()?;
    let webhook = Webhook::start_unready_as(&cp, &files, &text, &account("nsclass-webhook").await?).await?;
    let url = format!("webhook.url=\"https://{}\"", webhook.address());
    // No slice of the Service names the webhook here, so that the leader does not see it serve.
    let values = [KINDS, url.as_str(), "certificates.settleSeconds=2"];
    helm(&admin, &["upgrade"], RELEASE, &values)?;
    let rendered = Rendered::with(&values)?;
    let text = rendered.config()?;
    let kubeconfig = cp.kubeconfig("controller", &account("nsclass-controller").await?)?;
    let operator = Operator::start_with(kubeconfig, &text, &[]).await?;
    webhook.until_ready().await?;

    let world = World::new(&cp, "rights");
    let bad: DynamicObject = serde_json::from_value(json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": world.name("bad") },
        "spec": { "resources": [{ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": "x" } }] },
    }))?;
    let dry = PostParams { dry_run: true, ..PostParams::default() };
    until_rule_denies("denied the request", async || world.classes().create(&dry, &bad).await).await?;
    basic_flow(&world).await?;
    // The configuration of an upgrade is applied.
    helm(&admin, &["upgrade"], RELEASE, &[KINDS, &url, "webhook.timeoutSeconds=2"])?;
    let config = Config::parse(&text)?;
    eventually("the webhook configuration is the upgraded one", async || {
        let written = cp.audit().since(mark).await?.verb("update").on(CONFIGURATIONS);
        ensure!(!written.is_empty(), "it was not written");
        Ok(())
    })
    .await?;

    // The check is also tried while the webhook may not review access. Until then, no review must be denied.
    let denied_reviews = cp.audit().since(mark).await?.on(REVIEWS).filter(|request| request.code == 403);
    ensure!(denied_reviews.is_empty(), "denied:\n{denied_reviews}");
    super::check::installed(&cp, &world).await?;

    install_hook_rights(&cp, &rendered).await?;
    let kubeconfig = cp.kubeconfig("hooks", &account("nsclass-hooks").await?)?;
    let release = ["release", "--delete-certificates-of", "nsclass-webhook"];
    let program = Program::named("nsclass").args(release).env("KUBECONFIG", &kubeconfig).start().await?;
    let status = program.wait(GENEROUS).await?;
    ensure!(status.success(), "{}{}", program.stdout()?, program.stderr()?);
    operator.program().wait(GENEROUS).await?;
    for name in ["nsclass-webhook-ca", "nsclass-webhook-tls"] {
        ensure!(secrets.get_opt(name).await?.is_none(), "Secret {name} is left behind");
    }
    super::check::released(&cp).await?;
    let undo = Program::named("nsclass").args(["release", "--undo"]).env("KUBECONFIG", kubeconfig).start().await?;
    ensure!(undo.wait(GENEROUS).await?.success(), "{}{}", undo.stdout()?, undo.stderr()?);

    let requests = cp.audit().since(mark).await?;
    let by = |name: &str| requests.by_user(&format!("system:serviceaccount:{}:{name}", RELEASE[1]));
    for (name, grants) in [
        ("nsclass-controller", &Grant::CONTROLLER[..]),
        ("nsclass-webhook", &[Grant::Webhook]),
        ("nsclass-hooks", &[Grant::ReleaseCluster, Grant::ReleaseNamespace]),
    ] {
        let all = by(name);
        ensure!(!all.is_empty(), "{name} asked for nothing");
        let denied = all.filter(|request| matches!(request.code, 401 | 403));
        let denied = denied.filter(|request| name != "nsclass-webhook" || request.resource != REVIEWS);
        ensure!(denied.is_empty(), "denied:\n{denied}");
        ensure_all_used(name, grants, &config, &all)?;
    }
    Ok(())
}

const REVIEWS: &str = "subjectaccessreviews.authorization.k8s.io";
const CONFIGURATIONS: &str = "validatingwebhookconfigurations.admissionregistration.k8s.io";
