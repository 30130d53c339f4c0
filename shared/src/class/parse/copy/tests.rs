use serde_json::json;

use super::*;
use crate::{
    class::{finding::sentences, parse::CompiledClass},
    testing::{Blue, config_map, manifest},
};

fn copy(kind: &str, from: &str) -> Value {
    let mut item = manifest("v1", kind, "regcred", json!({}));
    item["metadata"]["annotations"] = json!({ FROM_ANNOTATION: from });
    item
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
