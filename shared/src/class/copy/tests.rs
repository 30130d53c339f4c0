use serde_json::json;

use super::*;
use crate::{
    class::{CompiledClass, finding::sentences, policy::Policy},
    reconcile::namespace::{Rendering, marks::Owner},
    testing::{Blue, config_map, manifest},
};

fn copy(kind: &str, from: &str) -> Value {
    let mut item = manifest("v1", kind, "regcred", json!({}));
    item["metadata"]["annotations"] = json!({ FROM_ANNOTATION: from });
    item
}

/// The copy of `platform/regcred` in the namespace `blue`, whose source has this content.
fn applied(found: &Result<Content, (Reason, String)>) -> Rendering {
    let mut rendered = Blue::default().render(&[copy("Secret", "platform/regcred")]).unwrap();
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
fn c64_the_source_is_not_a_copy_of_itself() {
    let rendered = Blue::default().render(&[copy("ConfigMap", "blue/regcred"), copy("Secret", "blue/other")]).unwrap();
    assert_eq!(rendered.objects.len(), 1);
}

#[test]
fn c64_what_cannot_be_copied_is_refused() {
    let mut with_data = config_map("ca", json!({ "a": "1" }));
    with_data["metadata"]["annotations"] = json!({ FROM_ANNOTATION: "platform/ca" });
    let items = [
        copy("Secret", "regcred"),
        copy("ConfigMap", "platform/{{ .Namespace.Name }}"),
        copy("LimitRange", "platform/regcred"),
        with_data,
    ];
    let findings = CompiledClass::compile("std", &items);
    insta::assert_snapshot!(sentences(findings.findings()), @r#"spec.resources[0].metadata.annotations[nsclass.io/from] (v1/Secret regcred): "regcred" does not name an object; write NAMESPACE/NAME, without variables. spec.resources[1].metadata.annotations[nsclass.io/from] (v1/ConfigMap regcred): "platform/{{ .Namespace.Name }}" does not name an object; write NAMESPACE/NAME, without variables. spec.resources[2].metadata.annotations[nsclass.io/from] (v1/LimitRange regcred): only a Secret or a ConfigMap can be a copy; remove the annotation. spec.resources[3].data (v1/ConfigMap ca): a copy takes this field from platform/ca; remove the field"#);
}

#[test]
fn c68_keys_are_checked_and_keep_their_field() {
    for text in ["", "a,", "a=b=c", "a=..b", "a=c,b=c", "{{ .Item }}"] {
        assert!(keys::parse(text).is_err(), "{text}");
    }
    let source = Content::of("uid", "7", &json!({ "data": { "a": "1", "b": "2" }, "binaryData": { "c": "Mw==" } }));
    let data = source.only("a, a=b, c = d").unwrap().data;
    assert_eq!(json!(data), json!({ "data": { "a": "1", "b": "1" }, "binaryData": { "d": "Mw==" } }));
    assert_eq!(source.only("a,x,y=z"), Err("x, y".to_owned()));
}

#[test]
fn c68_another_type_does_not_hide_a_token_from_the_policy() {
    let token = json!({ "type": "kubernetes.io/service-account-token" });
    let mut manifest = json!({ "kind": "Secret", "type": "Opaque" });
    Content::of("uid", "7", &token).add_settings(&mut manifest);
    assert_eq!(manifest["type"], token["type"]);
}
