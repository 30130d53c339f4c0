//! `nsclass plan --base`, as a user runs it (class.md C134).

mod assumptions;
mod guardrails;
mod overrides;
mod sources;
mod teams;

use std::{fs, process::Command};

const ALL: &str = "--fail-on blocked,removals,losses";
const SHOP: &str =
    "---\n{ apiVersion: v1, kind: Namespace, metadata: { name: shop, labels: { nsclass.io/name: team } } }\n";

fn class(name: &str, items: &str) -> String {
    format!(
        "---\n{{ apiVersion: nsclass.io/v1alpha1, kind: NamespaceClass, metadata: {{ name: {name} }}, spec: {{ resources: [{items}] }} }}\n"
    )
}

fn team(items: &str) -> String {
    class("team", items) + SHOP
}

fn policy(spec: &str) -> String {
    format!("{{ apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {{ name: p }}, spec: {{ {spec} }} }}")
}

fn quota(pods: u8) -> String {
    format!("{{ apiVersion: v1, kind: ResourceQuota, metadata: {{ name: q }}, spec: {{ hard: {{ pods: {pods} }} }} }}")
}

/// The exit code of a plan, and all that it prints.
fn output(old: &str, new: &str, flags: &str) -> (Option<i32>, String) {
    let directory = tempfile::tempdir().unwrap();
    fs::write(directory.path().join("old.yaml"), old).unwrap();
    fs::write(directory.path().join("new.yaml"), new).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_nsclass"));
    command.args(["plan", "--base", "old.yaml", "-f", "new.yaml"]).args(flags.split_whitespace());
    let output = command.env("KUBECONFIG", "missing").current_dir(&directory).output().unwrap();
    (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[track_caller]
fn expect(old: &str, new: &str, flags: &str, code: i32, words: &str) {
    let (found_code, said) = output(old, new, flags);
    assert!(found_code == Some(code) && said.contains(words), "{found_code:?}: {said}\nold:\n{old}\nnew:\n{new}");
}

#[test]
fn c134_the_edit_of_the_readme_cuts_dns() {
    let (_, rest) = include_str!("../../../README.md").split_once("```yaml\n").unwrap();
    let old = rest.split("```").next().unwrap().to_owned() + &SHOP.replace("team", "team-standard");
    for flags in [ALL, "--fail-on network"] {
        expect(&old, &old.replace("[Ingress]", "[Ingress, Egress]"), flags, 3, "cut: DNS in shop");
    }
}

#[test]
fn c134_equal_sides_pass_and_each_format_says_that_the_plan_is_from_files() {
    let side = team(&format!("{}, {}", quota(5), policy("podSelector: {}")));
    for (flags, words) in [
        ("--fail-on blocked,removals,losses,workloads,network", "from files, for 1 namespace"),
        ("-o markdown", "from files, for 1 namespace"),
        ("-o json", "\"fromFiles\""),
        ("-o yaml", "namespaces: 1"),
    ] {
        expect(&side, &side, flags, 0, words);
    }
}

#[test]
fn c134_a_class_or_an_item_that_no_namespace_has_is_not_checked() {
    let used = team(&quota(5));
    let with_other = |pods| used.clone() + &class("other", &quota(pods));
    for flags in ["--fail-on removals", "--fail-on losses", "--fail-on workloads"] {
        expect(&with_other(5), &with_other(4), flags, 2, "add a sample Namespace");
    }
    expect(&with_other(5), &with_other(4), "--fail-on blocked,network", 0, "NamespaceClass other is not checked");
    expect(&with_other(5), &used, ALL, 2, "NamespaceClass other is not checked");
    expect(&used, &with_other(5), ALL, 0, "the new NamespaceClass other");

    let conditional =
        |pods| team(&quota(pods).replace("name: q", "name: q, annotations: { nsclass.io/when: var.nsclass.io/gpu }"));
    expect(&conditional(5), &conditional(6), ALL, 2, "ResourceQuota q of NamespaceClass team is not checked");
    let sampled = |pods| conditional(pods).replace("labels: {", "labels: { var.nsclass.io/gpu: large,");
    expect(&sampled(5), &sampled(6), ALL, 0, "ResourceQuota q changes");
}

#[test]
fn c134_a_lost_selector_is_a_loss_although_it_matches_no_namespace_of_the_files() {
    let admit = |roles: &str| {
        let selector = format!("matchExpressions: [{{ key: role, operator: In, values: [{roles}] }}]");
        team(&policy(&format!("ingress: [{{ from: [{{ namespaceSelector: {{ {selector} }} }}] }}]")))
    };
    expect(&admit("edge, metrics"), &admit("edge"), ALL, 3, "lose part of their ingress from namespaces with role in");
    expect(&admit("edge"), &admit("edge, metrics"), ALL, 0, "gain ingress");
    expect(&admit("edge"), &admit("edge, metrics"), "--fail-on network", 2, "checked only in part");
}

#[test]
fn c133_a_cidr_that_only_some_versions_refuse_hides_no_cut() {
    let open = team(&policy("policyTypes: [Egress], egress: [{}]"));
    for cidr in ["192.0.002.0/24", "192.0.2.0/024", "192.0.2.7/24"] {
        let rule = format!("{{ to: [{{ ipBlock: {{ cidr: {cidr} }} }}], ports: [{{ port: 443 }}] }}");
        let narrow = team(&policy(&format!("policyTypes: [Egress], egress: [{rule}]")));
        expect(&open, &narrow, "--fail-on network", 3, "cut: DNS in shop");
    }
}

#[test]
fn c132_a_mistyped_label_of_pod_security_in_a_namespace_fails_the_plan() {
    let old = team(&quota(5));
    let new = old.replace("labels: {", "labels: { pod-security.kubernetes.io/enforc: restricted,");
    expect(&old, &new, "--fail-on blocked", 2, "has no effect (did you mean enforce?)");
}

#[test]
fn c134_workloads_are_not_checked_if_a_limit_gets_stricter() {
    expect(&team(&quota(5)), &team(&quota(4)), "--fail-on workloads", 2, "workloads are not checked in shop");
    expect(&team(&quota(5)), &team(&quota(6)), "--fail-on workloads,network", 0, "ResourceQuota q changes");
}

#[test]
fn c134_a_namespace_that_leaves_the_files_is_a_removal() {
    expect(&team(&quota(5)), &class("team", &quota(5)), "--fail-on removals", 3, "shop with all content");
}

#[test]
fn c133_a_subject_loses_a_role_that_is_renamed_without_its_binding() {
    let side = |role: &str, bound: &str| {
        let version = "apiVersion: rbac.authorization.k8s.io/v1";
        let grant = format!("roleRef: {{ kind: Role, name: {bound} }}, subjects: [{{ kind: Group, name: devs }}]");
        team(&format!(
            "{{ {version}, kind: Role, metadata: {{ name: {role} }} }}, {{ {version}, kind: RoleBinding, metadata: {{ name: b }}, {grant} }}"
        ))
    };
    expect(
        &side("reader", "reader"),
        &side("viewer", "reader"),
        "--fail-on losses",
        3,
        "devs loses Role reader in shop",
    );
    expect(&side("unused", "reader"), &side("spare", "reader"), "--fail-on losses", 0, "Role unused is deleted");
}

#[test]
fn c134_a_bound_cluster_role_that_leaves_the_files_is_a_loss() {
    let header = "apiVersion: rbac.authorization.k8s.io/v1, metadata: { name: dev }";
    let new = team(&format!("{{ {header}, kind: RoleBinding, roleRef: {{ kind: ClusterRole, name: dev }} }}"));
    expect(&format!("{new}---\n{{ {header}, kind: ClusterRole }}"), &new, ALL, 3, "ClusterRole dev leaves the files");
}

#[test]
fn c134_a_broken_base_is_not_checked_but_does_not_block_its_repair() {
    let good = team(&quota(5));
    let broken = good.replace("resources", "resource");
    expect(&broken, &good, "--fail-on blocked", 0, "ResourceQuota q is new");
    expect(&broken, &good, ALL, 2, "the base does not tell");
}

#[test]
fn c134_a_namespace_that_fails_in_the_base_can_have_earlier_objects_and_is_not_checked() {
    let refused = team(&policy("ingress: [{ ports: [{ port: 80, protocol: tcp }] }]"));
    expect(&refused, &team(&quota(5)), ALL, 2, "it cannot be applied in shop (InvalidManifest)");

    let with_label = |label: &str| class("team", &quota(5)) + &SHOP.replace("nsclass.io/name: team", label);
    expect(&with_label("nsclass.io/name: taem"), &with_label(""), ALL, 2, "in shop (ClassNotFound)");
}

#[test]
fn c129_an_edited_policy_that_is_in_no_class_is_compared() {
    let side = |types: &str| {
        let own = policy(&format!("policyTypes: [{types}]")).replace("name: p", "name: p, namespace: shop");
        format!("{}---\n{own}\n", team(&quota(5)))
    };
    for flags in ["--fail-on losses", "--fail-on network"] {
        expect(&side("Ingress"), &side("Ingress, Egress"), flags, 3, "cut: DNS in shop");
        expect(&side("Ingress"), &side("Ingress"), flags, 0, "from files");
    }
}

#[test]
fn c134_files_that_are_not_what_a_cluster_gets_are_refused() {
    let good = team(&quota(5));
    let kustomization = "---\n{ apiVersion: kustomize.config.k8s.io/v1beta1, kind: Kustomization }";
    expect(SHOP, &good, "", 2, "there is no NamespaceClass in old.yaml");
    expect(&good, "", "", 2, "there is no NamespaceClass in new.yaml");
    expect(&good, &good.repeat(2), "", 2, "one cluster at a time");
    expect(&good, &(good.clone() + kustomization), "", 2, "kustomize build");
    expect(
        &good,
        &team("{ apiVersion: example.com/v1, kind: Probe, metadata: { name: p } }"),
        "",
        2,
        "--api-resources",
    );
    expect(&good, &good, "--base - --config -", 2, "standard input can be read only once");
    expect(&good, &good, "--check", 2, "cannot be used with");
    expect(&good, &good, "--context prod", 2, "--base reads no cluster");
}
