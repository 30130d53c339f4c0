use std::collections::BTreeMap;

use nsclass_shared::{
    class::parse::{CompiledClass, copy::Content, guarded::GuardedKeys, variables::Variables},
    config::Config,
    identity::Gvk,
    names::{FROM_ANNOTATION, SOURCE_VERSION_ANNOTATION},
};
use serde_json::json;

use super::*;
use crate::testing::{manifest, scope};

#[test]
fn c34_string_data_of_a_secret_is_applied_as_data() {
    let encoded = |mut secret: Value| {
        encode_string_data(&mut secret);
        secret
    };
    let secret = json!({ "data": { "a": "MA==", "b": "Mg==" }, "stringData": { "a": "1" } });
    assert_eq!(encoded(secret), json!({ "data": { "a": "MQ==", "b": "Mg==" } }));
    assert_eq!(encoded(json!({ "stringData": { "a": "1" } })), json!({ "data": { "a": "MQ==" } }));
    for as_it_is in
        [json!({ "type": "Opaque" }), json!({ "stringData": { "a": 1 } }), json!({ "stringData": {}, "data": 1 })]
    {
        assert_eq!(encoded(as_it_is.clone()), as_it_is);
    }
}

/// The copy of `platform/regcred` in the namespace `blue`, whose source has this content.
fn applied(found: &Result<Content, (Reason, String)>) -> Rendering {
    let copy = json!({ "metadata": { "annotations": { FROM_ANNOTATION: "platform/regcred" } } });
    let class = CompiledClass::compile("standard", &[manifest("v1", "Secret", "regcred", copy)]);
    let no_keys = BTreeMap::new();
    let blue = Variables::live("blue", "u-1", &no_keys, &no_keys, "standard");
    let mut rendered = class.render_under(&Policy::default(), &blue, None, &scope, &GuardedKeys::default());
    let sources = rendered.sources();
    assert_eq!(sources.iter().map(ToString::to_string).collect::<Vec<_>>(), ["Secret platform/regcred"]);
    rendered.copy(&sources.into_iter().map(|source| (source, found.clone().map(Arc::new))).collect());
    assert!(!format!("{rendered:?}").contains("aHVudGVyMg=="), "data in debug output");
    let mut rendering = Rendering::default();
    rendering.add(rendered, &Policy::default(), &Owner { class: "std", namespace: "blue", uid: "u" });
    rendering
}

fn content(version: &str, data: &str) -> Content {
    let fields = json!({
        "type": "kubernetes.io/dockerconfigjson", "data": { ".dockerconfigjson": data }, "immutable": null,
        "metadata": { "labels": { "argocd.argoproj.io/instance": "platform" } },
    });
    Content::of("uid", version, &fields)
}

#[test]
fn c64_a_copy_has_the_content_of_its_source_and_its_own_metadata() {
    let copy = applied(&Ok(content("7", "aHVudGVyMg=="))).desired.remove(0);
    assert_eq!(copy.manifest["type"], "kubernetes.io/dockerconfigjson");
    assert_eq!(copy.manifest["data"], json!({ ".dockerconfigjson": "aHVudGVyMg==" }));
    assert_eq!(copy.manifest["metadata"]["annotations"][SOURCE_VERSION_ANNOTATION], "uid/7");
    assert!(copy.manifest["metadata"]["labels"].get("argocd.argoproj.io/instance").is_none());
    assert!(copy.manifest.get("immutable").is_none());
}

#[test]
fn c64_the_hash_depends_on_the_version_of_the_source_and_not_on_its_data() {
    let hash = |version: &str, data: &str| applied(&Ok(content(version, data))).desired.remove(0).hash;
    assert_eq!(hash("7", "YQ=="), hash("7", "Yg=="));
    assert_ne!(hash("7", "YQ=="), hash("8", "YQ=="));
}

#[test]
fn c64_the_policy_judges_the_real_type() {
    let token = json!({ "type": "kubernetes.io/service-account-token", "data": { "token": "YQ==" } });
    let all = applied(&Ok(Content::of("uid", "7", &token)));
    assert!(all.desired.is_empty() && all.waiting[0].reason == Reason::GVKDenied, "{all:?}");
}

#[test]
fn c64_a_copy_waits_for_its_source_and_stays() {
    let all = applied(&Err((Reason::SourceNotFound, "Secret platform/regcred does not exist".into())));
    assert!(all.desired.is_empty() && all.waiting[0].name.as_deref() == Some("regcred"));
    insta::assert_snapshot!(all.waiting[0].message, @"spec.resources[0].metadata.annotations[nsclass.io/from] (v1/Secret regcred): Secret platform/regcred does not exist");
}

#[test]
fn c26_a_permit_covers_one_kind_in_one_constant_target_and_lifts_no_other_rule() {
    let permit = ["Secret", "ResourceQuota", "ServiceAccount"].map(|kind| format!("*/{kind} in hub"));
    let settings = Config::parse(&json!({ "policy": { "permit": permit } }).to_string()).unwrap().settings().unwrap();
    let labels = BTreeMap::from(["free", "var.nsclass.io/hub"].map(|key| (key.to_owned(), "hub".to_owned())));
    for (kind, target, field, refusal) in [
        ("Secret", "hub", "{{ .Namespace.Labels.var.nsclass.io/hub }}", None),
        ("Secret", "hub", "{{ .Namespace.Labels.free }}", Some("an object in another namespace can use only")),
        ("Secret", "hub", "kubernetes.io/service-account-token", Some("Denied")),
        ("Secret", "{{ .Namespace.Labels.var.nsclass.io/hub }}", "", Some("is not pay")),
        ("Secret", "other", "", Some("*/Secret in other")),
        ("ConfigMap", "hub", "", Some("*/ConfigMap in hub")),
        ("ResourceQuota", "hub", "", Some("a guardrail works only in its own namespace")),
        ("ServiceAccount", "hub", "", Some("is not pay")),
    ] {
        let mut item =
            json!({ "apiVersion": "v1", "kind": kind, "metadata": { "name": "default", "namespace": target } });
        if !field.is_empty() {
            item["type"] = json!(field);
        }
        let variables = Variables::live("pay", "uid", &labels, &labels, "std");
        let kinds = |_: &Gvk| Scope::Namespaced;
        let rendered = CompiledClass::compile("std", &[item]).render_under(
            &settings.policy,
            &variables,
            None,
            &kinds,
            &settings.guarded,
        );
        let mut given = Rendering::default();
        given.add(rendered, &settings.policy, &Owner { class: "std", namespace: "pay", uid: "uid" });
        let places: Vec<_> =
            given.desired.iter().chain(&given.account).map(|object| object.identity.elsewhere("pay")).collect();
        assert_eq!(places, Vec::from_iter(refusal.is_none().then_some(Some("hub"))), "{kind} in {target}");
        assert!(format!("{:?}", given.waiting).contains(refusal.unwrap_or("[]")), "{:?}", given.waiting);
    }
}
