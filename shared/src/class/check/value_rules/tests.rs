//! What the rules do with templates. A test on the API server judges the rules themselves.

use serde_json::json;

use super::*;
use crate::class::parse::ReadClass;

fn found_in([version, kind]: [&str; 2], spec: &Value) -> Vec<Finding> {
    let item = json!({ "apiVersion": version, "kind": kind, "metadata": { "name": "a" }, "spec": spec });
    let class = ReadClass::of_value("std", json!({ "inputs": { "any": {} }, "resources": [item] })).unwrap();
    check_item(&class.compiled.items()[0])
}

fn brief(findings: &[Finding]) -> Vec<String> {
    findings.iter().map(Finding::brief).collect()
}

const POLICY: [&str; 2] = ["networking.k8s.io/v1", "NetworkPolicy"];

#[test]
fn c132_a_template_is_skipped_but_hides_no_mistake_beside_it() {
    let rule = json!({
        "ports": [{ "protocol": "udp", "port": "{{ .Inputs.any | int }}", "endPort": 60 }],
        "to": [{ "ipBlock": { "cidr": "{{ .Inputs.any }}", "except": ["192.0.2.0/25"] } }],
    });
    assert_eq!(
        brief(&found_in(POLICY, &json!({ "egress": [rule] }))),
        [r#"spec.resources[0].spec.egress[0].ports[0].protocol: "udp" is not TCP or UDP or SCTP"#]
    );
    let hard = json!({ "pods": "{{ .Inputs.any }}", "request.cpu": "{{ .Inputs.any }}" });
    assert_eq!(
        brief(&found_in(["v1", "ResourceQuota"], &json!({ "hard": hard }))),
        ["spec.resources[0].spec.hard[request.cpu]: a quota cannot limit a resource of this name"]
    );
}

#[test]
fn c132_a_range_that_only_newer_versions_refuse_is_a_note() {
    for cidr in ["192.0.2.5/24", "192.0.02.0/24"] {
        let findings = found_in(POLICY, &json!({ "egress": [{ "to": [{ "ipBlock": { "cidr": cidr } }] }] }));
        assert!(findings[0].is_note() && findings[0].message.contains("means 192.0.2.0/24"), "{findings:?}");
    }
}

#[test]
fn c132_the_pod_security_labels_of_a_class_need_known_names_and_values() {
    let labels = json!({
        "pod-security.kubernetes.io/audit": "{{ .Inputs.any }}",
        "pod-security.kubernetes.io/enforce": "Restricted",
        "pod-security.kubernetes.io/enforce-version": "v1.34.3",
        "pod-security.kubernetes.io/warns": "baseline",
    });
    let spec = json!({ "inputs": { "any": {} }, "namespaceMetadata": { "labels": labels } });
    let findings = check_class_labels(&ReadClass::of_value("std", spec).unwrap().compiled);
    assert_eq!(
        findings.iter().map(|finding| finding.message.as_str()).collect::<Vec<_>>(),
        [
            r#""Restricted" is not privileged, baseline or restricted"#,
            r#""v1.34.3" is not latest or a version such as v1.34"#,
            "has no effect (did you mean warn?)",
        ]
    );
}
