//! A verdict names what it depends on (class.md C142, C150).

use super::{
    ALL, SHOP, class, expect,
    guardrails::{PASSED, RBAC, binding, role},
    output, quota, team,
};

const NEEDS_RIGHTS: &str = "Passed, if the controller has the new rights: blocked";

fn with_role(name: &str) -> String {
    team(&format!("{}, {}", role("Role", name, "get"), binding("Role", name)))
}

#[test]
fn c150_a_renamed_role_needs_a_new_right_unless_the_files_give_it() {
    let [old, new] = ["reader", "pod-reader"].map(with_role);
    let verdict = format!(
        "{NEEDS_RIGHTS}\nNote: the controller needs new rights (bind roles.rbac.authorization.k8s.io/pod-reader); "
    );
    expect(&old, &new, "--fail-on blocked", 0, &verdict);
    expect(&old, &new, "", 1, "Note: the controller needs new rights");

    let rights = |instance: &str| {
        let metadata = format!("{{ name: rights, labels: {{ rbac.nsclass.io/aggregate-to-controller: {instance} }} }}");
        let rule = "{ apiGroups: [rbac.authorization.k8s.io], resources: [roles], verbs: [bind] }";
        format!("{new}---\n{{ {RBAC}, kind: ClusterRole, metadata: {metadata}, rules: [{rule}] }}\n")
    };
    expect(&old, &rights("default"), "--fail-on blocked", 0, PASSED);
    expect(&old, &rights("other"), "--fail-on blocked", 0, NEEDS_RIGHTS);
}

#[test]
fn c150_a_right_that_any_old_class_needed_is_not_new() {
    let old = with_role("reader") + &class("other", &quota(5));
    let new = old.replacen("resources: [{", &format!("resources: [{}, {{", quota(5)), 1);
    expect(&old, &new, "--fail-on blocked", 0, PASSED);
    expect(&with_role("reader"), &new, "--fail-on blocked", 0, "Passed, if ");
}

#[test]
fn c142_a_new_namespace_is_in_the_verdict_and_not_below_the_diff() {
    let old = team(&quota(5));
    let new = old.clone() + &SHOP.replace("shop", "monitoring");
    let words = "not in the base, so assumed to be new and to lose nothing: monitoring";

    let (_, text) = output(&old, &new, ALL);
    let verdict = format!("Passed, if monitoring is new: blocked, removals, losses\nNote: {words}\n\n");
    assert!(text.starts_with(&verdict) && text.matches(words).count() == 1, "{text}");
    expect(&old, &new, "--fail-on blocked", 0, PASSED);

    let (_, json) = output(&old, &new, &format!("{ALL} -o json"));
    let json: serde_json::Value = serde_json::from_str(&json).unwrap();
    assert_eq!(
        json["verdict"][2],
        serde_json::json!({ "check": "losses", "result": "Passed", "assumptions": [words] })
    );
    assert_eq!(json["notes"][0], words);
}

#[test]
fn c142_a_class_that_no_namespace_has_is_in_the_verdict() {
    let with_other = |pods| team(&quota(5)) + &class("other", &quota(pods));
    let passed = "Passed, if no namespace has NamespaceClass other: blocked";
    expect(&with_other(5), &with_other(4), "--fail-on blocked", 0, passed);
    expect(&team(&quota(5)), &with_other(4), ALL, 0, passed);
}

#[test]
fn c142_files_without_a_namespace_say_so_in_the_verdict() {
    let only_class = class("team", &quota(5));
    expect(&only_class, &only_class, ALL, 0, "Passed, if no Namespace changes: ");
}

#[test]
fn c142_only_markdown_has_no_note_about_default_settings() {
    let side = team(&quota(5));
    for (flags, has_note) in [("-o markdown", false), ("-o text", true), ("-o json", true)] {
        assert_eq!(output(&side, &side, flags).1.contains("default settings"), has_note, "{flags}");
    }
}
