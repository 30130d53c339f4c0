//! The plan of a change with teams (class.md C156).

use super::{
    ALL, expect,
    guardrails::{LOSSES, PASSED},
};

const CLASS: &str = "---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: project }
spec:
  inputs: { cpu: { type: quantity, default: 2 }, groups: { type: list } }
  resources:
    - { apiVersion: v1, kind: ResourceQuota, metadata: { name: q }, spec: { hard: { cpu: '{{ .Inputs.cpu }}' } } }
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: { name: b }
      roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit }
      subjects: [{ nsclass.io/for-each: .Inputs.groups, kind: Group, name: '{{ .Item }}' }]
";
const OWN_GROUPS: &str = "var.nsclass.io/groups: 'devs,interns'";

fn heron(inputs: &str) -> String {
    format!(
        "{CLASS}---\n{{ apiVersion: nsclass.io/v1alpha1, kind: NamespaceTeam, metadata: {{ name: heron }}, spec: {{ inputs: {{ {inputs} }} }} }}\n"
    )
}

fn shop(keys: &str) -> String {
    let labels = "nsclass.io/name: project, nsclass.io/team: heron";
    format!(
        "---\n{{ apiVersion: v1, kind: Namespace, metadata: {{ name: shop, labels: {{ {labels} }}, annotations: {{ {keys} }} }} }}\n"
    )
}

#[test]
fn c156_an_edit_of_a_team_is_planned_like_an_edit_of_keys() {
    let old = heron("groups: [devs, interns], cpu: 8") + &shop("");

    expect(&old, &old.replace("cpu: 8", "cpu: 12"), "", 1, "+    cpu: \"12\"");
    expect(&old, &old.replace(", interns", ""), LOSSES, 3, "Group interns loses ClusterRole edit in shop");
    expect(&old, &old.replace("cpu: 8", "cpu: lots"), ALL, 3, "cpu of NamespaceTeam heron cannot be");
    expect(
        &old,
        &old.replace("cpu: 8", "cpu: 8, cpus: 9"),
        ALL,
        0,
        "no class of NamespaceTeam heron reads its input cpus",
    );
}

#[test]
fn c156_an_own_key_that_hides_an_edit_is_named_and_is_a_loss_if_it_keeps_access() {
    let old = heron("groups: [devs, interns, guests]") + &shop(OWN_GROUPS);

    expect(
        &old,
        &old.replace(", guests", ""),
        LOSSES,
        0,
        "shop: the own key var.nsclass.io/groups hides the edited value",
    );
    expect(&old, &old.replace(", interns,", ","), LOSSES, 3, r#"keeps "interns", which NamespaceTeam heron removes"#);
}

#[test]
fn c156_an_own_key_that_keeps_the_access_of_the_former_team_is_a_loss() {
    let teams = heron("groups: [devs]") + &heron("groups: [others]").replace(CLASS, "").replace("heron", "ibis");
    let moved = |keys: &str| teams.clone() + &shop(keys).replace("heron", "ibis");

    expect(
        &(teams.clone() + &shop(OWN_GROUPS)),
        &moved(OWN_GROUPS),
        LOSSES,
        3,
        r#"keeps "devs" of its former team heron"#,
    );
    let unrelated = "var.nsclass.io/groups: guests";
    expect(&(teams.clone() + &shop(unrelated)), &moved(unrelated), LOSSES, 0, PASSED);
}

#[test]
fn c156_a_team_is_deleted_only_with_its_namespaces() {
    let old = heron("groups: []") + &shop("");

    expect(&old, &(CLASS.to_owned() + &shop("")), "--fail-on blocked", 3, "NamespaceTeam heron cannot be deleted");
    expect(&old, CLASS, "--fail-on blocked", 0, PASSED);
}

#[test]
fn c156_a_team_that_the_files_lack_is_not_checked() {
    let old = CLASS.to_owned() + &shop("");

    expect(&old, &old.replace("name: edit", "name: view"), LOSSES, 2, "NamespaceTeam heron is not in the files");
    expect(&old, &old, LOSSES, 2, "it cannot be applied in shop (TeamNotFound)");
}

#[test]
fn c156_a_key_leaves_its_namespace_only_after_the_team_has_its_value() {
    let with_value = heron("groups: [devs, interns]");

    expect(
        &(heron("") + &shop(OWN_GROUPS)),
        &(with_value.clone() + &shop("")),
        LOSSES,
        3,
        "First apply the NamespaceTeams",
    );
    expect(&(with_value.clone() + &shop(OWN_GROUPS)), &(with_value + &shop("")), ALL, 0, PASSED);
}
