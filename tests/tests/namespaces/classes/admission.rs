//! Quotas, policies and webhooks deny the controller's requests (class.md C37, fault 14).

use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

use anyhow::{Result, ensure};
use k8s_openapi::{ByteString, api::core::v1::Event};
use kube::{
    Api, ResourceExt,
    api::{ApiResource, DeleteParams, DynamicObject, GroupVersionKind, ListParams, Patch, PatchParams},
};
use nsclass_testkit::{eventually, until_rule_denies};
use serde_json::{Value, json};

use crate::helpers::{
    classes::{Stage, config_map, ensure_maps, follows, items, maps, objects, says},
    denier::Denier,
};

const ADMISSION: &str = "admissionregistration.k8s.io";

/// Applies a cluster-scoped object and returns its API.
async fn cluster_object(
    world: &Stage,
    group: &str,
    kind: &str,
    name: &str,
    mut object: Value,
) -> Result<Api<DynamicObject>> {
    let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, "v1", kind));
    let api = Api::all_with(world.client(), &resource);
    object["apiVersion"] = json!(format!("{group}/v1"));
    object["kind"] = json!(kind);
    object["metadata"]["name"] = json!(name);
    api.patch(name, &PatchParams::apply("test-admin").force(), &Patch::Apply(object)).await?;
    Ok(api)
}

/// Matches new `ConfigMap`s in the namespace `pay` of the world.
fn new_config_maps(world: &Stage) -> Value {
    json!({
        "namespaceSelector": { "matchLabels": { "kubernetes.io/metadata.name": world.name("pay") } },
        "resourceRules": [{ "apiGroups": [""], "apiVersions": ["v1"], "resources": ["configmaps"], "operations": ["CREATE"] }],
    })
}

/// Waits until a `ConfigMap` of that name cannot be created in `pay`.
async fn until_denied(world: &Stage, rule: &str, name: &str) -> Result<()> {
    let dry = PatchParams { dry_run: true, ..PatchParams::apply("test-admin") };
    let map = Patch::Apply(config_map(name, &json!({})));
    until_rule_denies(rule, async || maps(world, "pay").patch(name, &dry, &map).await).await.map(drop)
}

#[tokio::test]
async fn c37_an_exhausted_quota_is_reported_and_the_apply_retried() -> Result<()> {
    let world = Stage::open("c37-quota").await?;
    world.namespace("pay").create().await?;
    let quotas = objects(&world, "pay", "v1", "ResourceQuota", "resourcequotas");
    let quota = |services: &str| {
        Patch::Apply(
            json!({ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "few" }, "spec": { "hard": { "count/services": services } } }),
        )
    };
    let params = PatchParams::apply("test-admin").force();
    quotas.patch("few", &params, &quota("0")).await?;
    eventually("the quota is counted", async || {
        let used = quotas.get("few").await?.data["status"]["used"].clone();
        ensure!(used.is_object(), "{used}");
        Ok(())
    })
    .await?;
    let service = json!({ "apiVersion": "v1", "kind": "Service", "metadata": { "name": "web" }, "spec": { "ports": [{ "port": 80 }] } });
    world.class("std", items(&[service, config_map("a", &json!({}))])).await?;
    world.join("pay", "std").await?;
    says(&world.not_ready("pay", "QuotaExceeded").await?, &["Service web", "exceeded quota: few", "raise the quota"])?;
    ensure_maps(&world, "pay", &["a"]).await?;
    quotas.patch("few", &params, &quota("1")).await?;
    world.ready("pay", "std").await?;
    Ok(())
}

#[tokio::test]
async fn c37_a_denial_by_a_policy_is_reported_and_the_apply_retried() -> Result<()> {
    let world = Stage::open("c37-policy").await?;
    let name = world.name("policy");
    world.namespace("pay").create().await?;
    let validation = json!({ "expression": "object.metadata.name != 'denied'", "message": "no such config map here" });
    let spec = json!({ "spec": { "matchConstraints": new_config_maps(&world), "validations": [validation] } });
    cluster_object(&world, ADMISSION, "ValidatingAdmissionPolicy", &name, spec).await?;
    let binding = json!({ "spec": { "policyName": name, "validationActions": ["Deny"] } });
    let bindings = cluster_object(&world, ADMISSION, "ValidatingAdmissionPolicyBinding", &name, binding).await?;
    until_denied(&world, "no such config map here", "denied").await?;
    world.class("std", items(&[config_map("denied", &json!({})), config_map("other", &json!({}))])).await?;
    world.join("pay", "std").await?;
    let message = world.not_ready("pay", "AdmissionDenied").await?;
    says(
        &message,
        &[
            "ConfigMap denied",
            &name,
            "no such config map here",
            "change the item so that the webhook or policy accepts it",
        ],
    )?;
    ensure_maps(&world, "pay", &["other"]).await?;
    bindings.delete(&name, &DeleteParams::default()).await?;
    world.ready("pay", "std").await?;
    ensure_maps(&world, "pay", &["denied", "other"]).await
}

#[tokio::test]
async fn fault14_a_webhook_denial_affects_only_the_denied_object() -> Result<()> {
    let world = Stage::open("fault14").await?;
    let name = world.name("webhook");
    let denier = Denier::start()?;
    world.namespace("pay").create().await?;
    let rules = new_config_maps(&world);
    let hook = json!({
        "name": "denier.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None", "failurePolicy": "Fail",
        "clientConfig": { "url": format!("https://127.0.0.1:{}/message", denier.port), "caBundle": ByteString(denier.ca.into_bytes()) },
        "namespaceSelector": rules["namespaceSelector"], "rules": rules["resourceRules"],
        "matchConditions": [{ "name": "three", "expression": "object.metadata.name == 'm3'" }],
    });
    let hooks =
        cluster_object(&world, ADMISSION, "ValidatingWebhookConfiguration", &name, json!({ "webhooks": [hook] }))
            .await?;
    until_denied(&world, "denier.example.com", "m3").await?;
    let five: Vec<Value> = (1..=5).map(|i| config_map(&format!("m{i}"), &json!({}))).collect();
    let class = world.class("std", items(&five)).await?;
    world.join("pay", "std").await?;
    let message = world.not_ready("pay", "AdmissionDenied").await?;
    says(
        &message,
        &[
            "ConfigMap m3",
            "admission webhook \"denier.example.com\" denied the request",
            "every ConfigMap needs an owner",
        ],
    )?;
    ensure!(!message.contains("m2") && !message.contains("m4"), "{message}");
    ensure_maps(&world, "pay", &["m1", "m2", "m4", "m5"]).await?;
    let before: Vec<_> =
        maps(&world, "pay").list(&ListParams::default()).await?.iter().map(ResourceExt::resource_version).collect();
    hooks.delete(&name, &DeleteParams::default()).await?;
    follows(&world, "pay", &class).await?;
    let after = maps(&world, "pay").list(&ListParams::default()).await?;
    let unchanged = after.iter().filter(|m| before.contains(&m.resource_version())).count();
    ensure!(unchanged == before.len(), "the others were written again");
    Ok(())
}

#[tokio::test]
async fn c38_a_denial_that_goes_on_writes_no_binding_and_no_event_again() -> Result<()> {
    let world = Stage::open("c38-quiet").await?;
    let (name, denials) = (world.name("webhook"), Arc::new([0, 0].map(AtomicUsize::new)));
    let counted = denials.clone();
    let denier = Denier::answering(move |_, _, review| {
        let request = &review["request"];
        counted[usize::from(request["kind"]["kind"] != "ConfigMap")].fetch_add(1, Ordering::Relaxed);
        let response = json!({ "uid": request["uid"], "allowed": false, "status": { "message": format!("no, request {}", request["uid"]) } });
        json!({ "apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "response": response })
    })?;
    let rule = json!({ "apiGroups": ["", "nsclass.io"], "apiVersions": ["*"], "resources": ["configmaps", "namespaceclassbindings"], "operations": ["CREATE"] });
    let ours = format!(
        "(object.metadata.name == 'denied' && request.namespace == '{}') || object.metadata.name == '{}'",
        world.name("pay"),
        world.name("tax")
    );
    let hook = json!({
        "name": "quiet.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None", "rules": [rule],
        "clientConfig": { "url": format!("https://127.0.0.1:{}/", denier.port), "caBundle": ByteString(denier.ca.into_bytes()) },
        "matchConditions": [{ "name": "ours", "expression": ours }],
    });
    world.namespace("pay").create().await?;
    let hooks =
        cluster_object(&world, ADMISSION, "ValidatingWebhookConfiguration", &name, json!({ "webhooks": [hook] }))
            .await?;
    until_denied(&world, "quiet.example.com", "denied").await?;
    world.class("std", items(&[config_map("denied", &json!({}))])).await?;
    world.join("pay", "std").await?;
    world.namespace("tax").of_class("std").create().await?;
    let first = world.not_ready("pay", "AdmissionDenied").await?;
    let before = denials.each_ref().map(|count| count.load(Ordering::Relaxed));
    eventually("both are denied three more times", async || {
        ensure!(denials.iter().zip(before).all(|(count, before)| count.load(Ordering::Relaxed) >= before + 3));
        Ok(())
    })
    .await?;
    ensure!(world.not_ready("pay", "AdmissionDenied").await? == first);
    let about_tax = ListParams::default().fields(&format!("involvedObject.name={}", world.name("tax")));
    eventually("the refused binding has one event", async || {
        let events = Api::<Event>::all(world.client()).list(&about_tax).await?.items;
        ensure!(events.len() == 1 && events[0].series.is_none(), "{events:?}");
        Ok(())
    })
    .await?;
    Ok(hooks.delete(&name, &DeleteParams::default()).await.map(drop)?)
}

/// Makes a policy refuse that the Role `reader` in the namespace `pay` is deleted. Returns the APIs of that role, and of
/// the binding `policy`.
async fn refuse_deletion_of_roles(world: &Stage) -> Result<(Api<DynamicObject>, Api<DynamicObject>)> {
    let (name, rbac) = (world.name("policy"), "rbac.authorization.k8s.io");
    let mut constraints = new_config_maps(world);
    constraints["resourceRules"] =
        json!([{ "apiGroups": [rbac], "apiVersions": ["v1"], "resources": ["roles"], "operations": ["DELETE"] }]);
    let spec = json!({ "spec": { "matchConstraints": constraints, "validations": [{ "expression": "false", "message": "it stays" }] } });
    cluster_object(world, ADMISSION, "ValidatingAdmissionPolicy", &name, spec).await?;
    let binding = json!({ "spec": { "policyName": name, "validationActions": ["Deny"] } });
    let bindings = cluster_object(world, ADMISSION, "ValidatingAdmissionPolicyBinding", &name, binding).await?;
    let (roles, dry) =
        (objects(world, "pay", &format!("{rbac}/v1"), "Role", "roles"), DeleteParams::default().dry_run());
    until_rule_denies("it stays", async || roles.delete("reader", &dry).await).await?;
    Ok((roles, bindings))
}

#[tokio::test]
async fn c32_guardrails_stay_while_the_deletion_of_a_grant_is_refused() -> Result<()> {
    let world = Stage::open("c32-refused").await?;
    let (name, rbac) = (world.name("policy"), "rbac.authorization.k8s.io");
    let role = json!({ "apiVersion": format!("{rbac}/v1"), "kind": "Role", "metadata": { "name": "reader" } });
    let range =
        json!({ "apiVersion": "v1", "kind": "LimitRange", "metadata": { "name": "a" }, "spec": { "limits": [] } });
    let (level, resources) = ("pod-security.kubernetes.io/enforce", [role, range, config_map("a", &json!({}))]);
    let metadata = json!({ "labels": { level: "restricted", format!("{level}-version"): "latest", "tier": "gold" } });
    world.class("std", json!({ "optOutDelay": "0s", "namespaceMetadata": metadata, "resources": resources })).await?;
    // Two of the labels, and the annotation that locks them.
    let keys = async || {
        let metadata = json!(world.namespaces().get(&world.name("pay")).await?.metadata);
        let lock = &metadata["annotations"][nsclass_shared::names::LOCKED_KEYS_ANNOTATION];
        anyhow::Ok(json!([metadata["labels"][level], metadata["labels"]["tier"], lock]))
    };
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let (roles, bindings) = refuse_deletion_of_roles(&world).await?;

    world.label("pay", nsclass_shared::names::CLASS_LABEL, None).await?;
    world.not_ready("pay", "DeleteFailed").await?;
    ensure_maps(&world, "pay", &[]).await?;
    let ranges = objects(&world, "pay", "v1", "LimitRange", "limitranges");
    ranges.get("a").await?;
    ensure!(keys().await? == json!(["restricted", null, format!("{level},{level}-version")]));
    bindings.delete(&name, &DeleteParams::default()).await?;
    eventually("the guardrail goes after the grant", async || {
        ensure!(ranges.get_opt("a").await?.is_none() && roles.get_opt("reader").await?.is_none(), "not yet");
        ensure!(keys().await? == json!([null, null, null]));
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c32_a_lower_pod_security_level_waits_until_the_old_grants_are_gone() -> Result<()> {
    let world = Stage::open("c32-lower").await?;
    let (level, version) = ("pod-security.kubernetes.io/enforce", "pod-security.kubernetes.io/enforce-version");
    let role =
        json!({ "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role", "metadata": { "name": "reader" } });
    let strict = json!({ "labels": { level: "restricted", "tier": "gold" } });
    let loose = json!({ "labels": { level: "privileged", version: "v1.25", "tier": "system" } });
    world.class("strict", json!({ "namespaceMetadata": strict, "resources": [role] })).await?;
    world.class("loose", json!({ "namespaceMetadata": loose })).await?;
    let labels = async || {
        let labels = json!(world.namespaces().get(&world.name("pay")).await?.metadata.labels);
        anyhow::Ok(json!([labels[level], labels[version], labels["tier"]]))
    };
    world.namespace("pay").of_class("strict").create().await?;
    world.ready("pay", "strict").await?;
    let (roles, bindings) = refuse_deletion_of_roles(&world).await?;

    world.join("pay", "loose").await?;
    world.not_ready("pay", "DeleteFailed").await?;
    let while_refused = labels().await?;
    ensure!(while_refused == json!(["restricted", null, "system"]), "{while_refused}");

    bindings.delete(&world.name("policy"), &DeleteParams::default()).await?;
    world.ready("pay", "loose").await?;
    ensure!(roles.get_opt("reader").await?.is_none());
    let afterwards = labels().await?;
    ensure!(afterwards == json!(["privileged", "v1.25", "system"]), "{afterwards}");
    Ok(())
}
