//! The plan of a change with overrides (class.md C160).

use super::{
    ALL, expect,
    guardrails::{LOSSES, PASSED},
};

const CLASS: &str = "---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: project }
spec:
  resources:
    - { apiVersion: v1, kind: ResourceQuota, metadata: { name: compute }, spec: { hard: { requests.cpu: '4', pods: '10' } } }
    - { apiVersion: v1, kind: LimitRange, metadata: { name: defaults }, spec: { limits: [{ type: Container, max: { memory: 2Gi } }] } }
---
{ apiVersion: v1, kind: Namespace, metadata: { name: plain, labels: { nsclass.io/name: project } } }
";
const MORE: &str = "quota.nsclass.io/compute: requests.cpu=96";

fn with(annotations: &str) -> String {
    let metadata = format!("name: shop, labels: {{ nsclass.io/name: project }}, annotations: {{ {annotations} }}");
    format!("{CLASS}---\n{{ apiVersion: v1, kind: Namespace, metadata: {{ {metadata} }} }}\n")
}

#[test]
fn c160_an_override_is_an_ordinary_change_and_none_is_a_loss() {
    expect(&with(""), &with(MORE), "", 1, "+    requests.cpu: \"96\"");
    expect(&with(""), &with(MORE), LOSSES, 0, PASSED);
    expect(&with(""), &with("quota.nsclass.io/compute: pods=none"), LOSSES, 3, "pods");
    expect(&with(""), &with("quota.nsclass.io/compute: pods=lots"), ALL, 3, r#""pods=lots" has no valid value"#);
    expect(
        &with(""),
        &with("quota.nsclass.io/compute: pods=1 until 2020-01-01T00:00:00Z"),
        "",
        0,
        "No object of a class",
    );
}

#[test]
fn c160_a_default_that_follows_a_maximum_is_named() {
    let words = "shop: Container.default.memory of LimitRange defaults is not set, so it follows to 4Gi";

    expect(&with(""), &with("limits.nsclass.io/defaults: Container.max.memory=4Gi"), "", 1, words);
}

#[test]
fn c160_a_namespace_that_an_edited_amount_does_not_reach_is_named() {
    let words = "shop: the new amount 6 does not reach requests.cpu of ResourceQuota compute";

    expect(&with(MORE), &with(MORE).replace("'4'", "'6'"), LOSSES, 0, words);
}

#[test]
fn c160_a_rename_passes_only_with_the_override_under_both_names() {
    let renamed = |annotations: &str| with(annotations).replace("name: compute", "name: amounts");
    let both = format!("{MORE}, quota.nsclass.io/amounts: requests.cpu=96");

    expect(&with(MORE), &renamed(MORE), LOSSES, 3, "the override quota.nsclass.io/compute loses its item");
    expect(&with(MORE), &renamed(&both), "--fail-on blocked,losses", 0, PASSED);
}
