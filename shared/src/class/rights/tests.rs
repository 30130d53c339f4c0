mod laws;

use jiff::Timestamp;
use serde_json::{Value, json};

use super::*;
use crate::{
    class::{finding::sentences, parse::ReadClass},
    testing::{RBAC, config_map, manifest},
};

fn class(items: &[Value]) -> State<'static> {
    with(items, &json!({}))
}

/// A class with these items and settings.
fn with(items: &[Value], settings: &Value) -> State<'static> {
    let mut spec = settings.clone();
    spec["resources"] = json!(items);
    let class = ReadClass::of_value("standard", spec);
    State { class, suspended: false, has_finalizer: true, owners: None, removals_until: Ok(None) }
}

/// `verb kind/name <- items` on each line.
fn lines(needed: &[Needed]) -> String {
    let line = |Needed { right, items, gone, .. }: &Needed| {
        let object = match &right.object {
            Object::Kind { gvk, namespace, name } => {
                let place = namespace.as_ref().map_or(String::new(), |namespace| format!(" in {namespace}"));
                let name = name.as_ref().map_or(String::new(), |name| format!(" {name:?}"));
                format!("{}{name}{place}", gvk.group_kind())
            }
            Object::Everything => "everything".to_owned(),
        };
        let there = items.iter().map(|item| item.index.to_string());
        let items: Vec<_> = there.chain(gone.iter().map(|item| format!("-{}", item.index))).collect();
        format!("{} {object} <- {}", right.verb.as_str(), items.join(" "))
    };
    needed.iter().map(line).collect::<Vec<_>>().join("\n")
}

fn rights(old: Option<&[Value]>, new: &[Value]) -> String {
    lines(&needed(old.map(class).as_ref(), Some(&class(new))))
}

fn role(name: &str) -> Value {
    manifest(RBAC, "Role", name, json!({ "rules": [] }))
}

fn binding(kind: &str, role_ref: Value) -> Value {
    let mut binding = manifest(RBAC, kind, "team", json!({}));
    binding["roleRef"] = role_ref;
    binding
}

#[test]
fn a01_a_policy_of_calico_needs_rights_for_its_tier() {
    for (name, spec, tier) in [
        ("deny-{{ .Namespace.Name }}", json!({}), Some("default")),
        ("security.deny", json!({ "tier": "security" }), Some("security")),
        ("security.deny", json!({}), None),
        ("deny", json!({ "tier": "{{ .Namespace.Labels.var.nsclass.io/tier }}" }), None),
    ] {
        let all = needed(
            None,
            Some(&class(&[manifest("projectcalico.org/v3", "NetworkPolicy", name, json!({ "spec": spec }))])),
        );
        let of_tier = all.iter().filter_map(|Needed { right, .. }| match &right.object {
            Object::Kind { gvk, name, .. } => Some((right.verb, unlisted_resource(gvk)?, name.clone())),
            Object::Everything => None,
        });
        let writes = WRITES.map(|verb| (verb, "tier.networkpolicies".to_owned(), tier.map(|tier| format!("{tier}.*"))));
        assert_eq!(
            of_tier.collect::<Vec<_>>(),
            [&writes[..], &[(Verb::Get, "tiers".to_owned(), tier.map(str::to_owned))]].concat()
        );
    }
}

#[test]
fn a01_each_kind_is_checked_once_and_rbac_requires_escalate_and_bind() {
    let items = [
        config_map("a", json!({})),
        role("reader"),
        config_map("b", json!({})),
        binding("RoleBinding", json!({ "kind": "ClusterRole", "name": "edit" })),
    ];
    insta::assert_snapshot!(rights(None, &items), @r#"
    create ConfigMap <- 0 2
    patch ConfigMap <- 0 2
    delete ConfigMap <- 0 2
    bind rbac.authorization.k8s.io/ClusterRole "edit" <- 3
    create rbac.authorization.k8s.io/Role <- 1
    patch rbac.authorization.k8s.io/Role <- 1
    delete rbac.authorization.k8s.io/Role <- 1
    escalate rbac.authorization.k8s.io/Role <- 1
    create rbac.authorization.k8s.io/RoleBinding <- 3
    patch rbac.authorization.k8s.io/RoleBinding <- 3
    delete rbac.authorization.k8s.io/RoleBinding <- 3
    "#);
}

#[test]
fn a01_a_role_binding_requires_bind_on_its_role_or_on_all_roles_for_a_template() {
    let bind = |role_ref: Value| {
        let all = rights(None, &[binding("ClusterRoleBinding", role_ref)]);
        all.lines().filter(|line| line.starts_with("bind")).collect::<Vec<_>>().join("\n")
    };
    insta::assert_snapshot!(bind(json!({ "kind": "ClusterRole", "name": "edit" })), @r#"bind rbac.authorization.k8s.io/ClusterRole "edit" <- 0"#);
    insta::assert_snapshot!(bind(json!({ "kind": "Role", "name": "{{ \"edit\" }}" })), @r#"bind rbac.authorization.k8s.io/Role "edit" <- 0"#);
    insta::assert_snapshot!(bind(json!({ "kind": "Role", "name": "edit-{{ .Namespace.Name }}" })), @"bind rbac.authorization.k8s.io/Role <- 0");
    insta::assert_snapshot!(bind(json!({ "kind": "{{ .Class.Name }}", "name": "edit" })), @r#"
    bind rbac.authorization.k8s.io/ClusterRole "edit" <- 0
    bind rbac.authorization.k8s.io/Role "edit" <- 0
    "#);
    insta::assert_snapshot!(bind(json!({ "kind": "ClusterRole", "name": "" })), @"bind rbac.authorization.k8s.io/ClusterRole <- 0");
    insta::assert_snapshot!(bind(json!(null)), @"
    bind rbac.authorization.k8s.io/ClusterRole <- 0
    bind rbac.authorization.k8s.io/Role <- 0
    ");
}

#[test]
fn a01_c49_an_enum_that_is_the_whole_name_of_a_role_requires_bind_only_on_its_entries() {
    let with_role = |name: &str, choices: &[&str]| {
        let item = binding("RoleBinding", json!({ "kind": "ClusterRole", "name": name }));
        with(&[item], &json!({ "inputs": { "role": { "enum": choices, "default": "view" } } }))
    };
    let bound = |old: Option<&State<'_>>, new: &State<'_>| {
        let all = lines(&needed(old, Some(new)));
        let roles = all.lines().filter_map(|line| line.strip_prefix("bind rbac.authorization.k8s.io/ClusterRole "));
        roles.collect::<Vec<_>>().join(", ")
    };
    let role = "{{ .Inputs.role }}";
    let two = ["view", "edit"];
    assert_eq!(bound(None, &with_role(role, &two)), r#""edit" <- 0, "view" <- 0"#);
    let added = bound(Some(&with_role(role, &two)), &with_role(role, &["view", "edit", "admin"]));
    assert!(added.contains(r#""admin""#), "{added}");
    for name in ["team-{{ .Inputs.role }}", "{{ .Inputs.role | upper }}", "{{ .Inputs.role }}{{ .Inputs.role }}"] {
        assert_eq!(bound(None, &with_role(name, &two)), "<- 0", "{name}");
    }
}

#[test]
fn a01_unchanged_items_require_nothing_in_any_order() {
    let old = [config_map("a", json!({ "x": "1" })), role("reader"), manifest("v1", "Secret", "s", json!({}))];
    let new = [manifest("v1", "Secret", "s", json!({})), config_map("a", json!({ "x": "2" })), role("reader")];
    insta::assert_snapshot!(rights(Some(&old), &new), @"
    create ConfigMap <- 1
    patch ConfigMap <- 1
    delete ConfigMap <- 1 -0
    ");
    assert_eq!(rights(Some(&old), &old), "");
}

#[test]
fn a01_removing_an_item_or_the_class_requires_delete() {
    let old = [config_map("a", json!({})), role("reader")];
    insta::assert_snapshot!(rights(Some(&old), &old[..1]), @"delete rbac.authorization.k8s.io/Role <- -1");
    insta::assert_snapshot!(lines(&needed(Some(&class(&old)), None)), @"
    delete ConfigMap <- -0
    delete rbac.authorization.k8s.io/Role <- -1
    ");
}

#[test]
fn a01_changing_how_objects_are_managed_requires_permission_to_change_them() {
    let items = [config_map("a", json!({})), role("reader")];
    let old = class(&items);
    let settings = [
        json!({ "drift": "Ignore" }),
        json!({ "adoption": "Adopt" }),
        json!({ "onDelete": "Orphan" }),
        json!({ "immutable": "Recreate" }),
        json!({ "optOutDelay": "0s" }),
    ];
    let mut changes: Vec<_> = settings.iter().map(|settings| with(&items, settings)).collect();
    changes.push(State { suspended: true, ..old.clone() });
    changes.push(State { has_finalizer: false, ..old.clone() });
    for new in changes {
        for (old, new) in [(&old, &new), (&new, &old)] {
            assert_eq!(
                lines(&needed(Some(old), Some(new))),
                "\
create ConfigMap <- 0
patch ConfigMap <- 0
delete ConfigMap <- 0
create rbac.authorization.k8s.io/Role <- 1
patch rbac.authorization.k8s.io/Role <- 1
delete rbac.authorization.k8s.io/Role <- 1"
            );
        }
    }
    let defaults = json!({ "drift": "Repair", "optOutDelay": "60s" });
    assert_eq!(needed(Some(&old), Some(&with(&items, &defaults))), [], "written out, a default is no change");
}

#[test]
fn c47_allowing_faster_removals_requires_delete() {
    let items = [config_map("a", json!({}))];
    let until =
        |second: i64| State { removals_until: Ok(Some(Timestamp::from_second(second).unwrap())), ..class(&items) };
    for (old, new) in [(class(&items), until(1)), (until(1), until(2))] {
        assert_eq!(lines(&needed(Some(&old), Some(&new))), "delete ConfigMap <- 0");
        assert_eq!(needed(Some(&new), Some(&old)), [], "slowing removals down requires nothing");
    }
}

#[test]
fn a01_changing_the_owners_requires_as_much_as_deleting_the_class() {
    let old = class(&[config_map("a", json!({})), role("reader")]);
    let owned = State { owners: Some(r#"[{"uid":"u"}]"#), ..old.clone() };
    for (old, new) in [(&old, &owned), (&owned, &old)] {
        assert_eq!(
            lines(&needed(Some(old), Some(new))),
            "delete ConfigMap <- 0\ndelete rbac.authorization.k8s.io/Role <- 1"
        );
    }
}

#[test]
fn a01_changing_an_unreadable_class_requires_all_permissions() {
    let unreadable = with(&[], &json!({ "drift": "Mend" }));
    let sound = class(&[config_map("a", json!({}))]);
    for new in [Some(&sound), None] {
        assert_eq!(lines(&needed(Some(&unreadable), new)), "* everything <- ");
    }
}

#[test]
fn a01_a_class_with_too_many_kinds_requires_all_permissions() {
    let kinds = |count: usize| -> Vec<Value> {
        (0..count).map(|index| manifest("example.com/v1", &format!("Kind{index}"), "x", json!({}))).collect()
    };
    assert_eq!(needed(None, Some(&class(&kinds(21)))).len(), 63);
    assert_eq!(rights(None, &kinds(22)), "* everything <- ");
}

#[test]
fn a05_each_missing_permission_is_named_with_its_remedy() {
    let items =
        [role("reader"), binding("RoleBinding", json!({ "kind": "ClusterRole", "name": "edit" })), role("writer")];
    let lacking: Vec<Missing> = needed(None, Some(&class(&items)))
        .into_iter()
        .filter(|needed| needed.right.verb != Verb::Patch)
        .map(|needed| {
            let Object::Kind { gvk, .. } = &needed.right.object else { panic!("too many rights") };
            let resource = format!("{}s.{}", gvk.kind.to_lowercase(), gvk.group);
            Missing { needed, resource }
        })
        .collect();
    let findings = missing("jane", &lacking);
    insta::assert_snapshot!(sentences(&findings).replace(". spec", ".\nspec"), @r#"
    spec.resources[0] (rbac.authorization.k8s.io/v1/Role reader): user "jane" cannot create, delete, escalate roles.rbac.authorization.k8s.io in all namespaces, which this change requires; ask a cluster admin to make the change, or to grant you a ClusterRole with this rule by a ClusterRoleBinding (apiGroups "rbac.authorization.k8s.io", resources roles, verbs create, delete, escalate).
    spec.resources[1] (rbac.authorization.k8s.io/v1/RoleBinding team): user "jane" cannot bind clusterroles.rbac.authorization.k8s.io/edit in all namespaces, which this change requires; ask a cluster admin to make the change, or to grant you a ClusterRole with this rule by a ClusterRoleBinding (apiGroups "rbac.authorization.k8s.io", resources clusterroles, resourceNames edit, verbs bind).
    spec.resources[1] (rbac.authorization.k8s.io/v1/RoleBinding team): user "jane" cannot create, delete rolebindings.rbac.authorization.k8s.io in all namespaces, which this change requires; ask a cluster admin to make the change, or to grant you a ClusterRole with this rule by a ClusterRoleBinding (apiGroups "rbac.authorization.k8s.io", resources rolebindings, verbs create, delete).
    spec.resources[2] (rbac.authorization.k8s.io/v1/Role writer): user "jane" cannot create, delete, escalate roles.rbac.authorization.k8s.io in all namespaces, which this change requires; ask a cluster admin to make the change, or to grant you a ClusterRole with this rule by a ClusterRoleBinding (apiGroups "rbac.authorization.k8s.io", resources roles, verbs create, delete, escalate)
    "#);
    let everything = Needed::new(Right { object: Object::Everything, verb: Verb::Any });
    let everything = Missing { needed: everything, resource: "*".to_owned() };
    insta::assert_snapshot!(sentences(&missing("jane", &[everything])), @r#"spec.resources: this change cannot be checked kind by kind, so it requires all permissions, which user "jane" does not have; change fewer kinds at a time, or ask a cluster admin to make the change"#);
}

#[test]
fn a05_an_edited_item_is_named_once_and_a_removed_one_without_its_index() {
    let old = [config_map("a", json!({})), config_map("b", json!({}))];
    let new = [config_map("b", json!({ "x": "1" }))];
    let lacking =
        needed(Some(&class(&old)), Some(&class(&new))).into_iter().filter(|one| one.right.verb == Verb::Delete);
    let lacking: Vec<_> = lacking.map(|needed| Missing { needed, resource: "configmaps".to_owned() }).collect();
    insta::assert_snapshot!(sentences(&missing("jane", &lacking)).replace(". spec", ".\nspec"), @r#"
    spec.resources[0] (v1/ConfigMap b): user "jane" cannot delete configmaps in all namespaces, which this change requires; ask a cluster admin to make the change, or to grant you a ClusterRole with this rule by a ClusterRoleBinding (apiGroups "", resources configmaps, verbs delete).
    spec.resources (v1/ConfigMap a): user "jane" cannot delete configmaps in all namespaces, which this change requires; ask a cluster admin to make the change, or to grant you a ClusterRole with this rule by a ClusterRoleBinding (apiGroups "", resources configmaps, verbs delete)
    "#);
}

#[test]
fn c62_including_a_class_requires_use_as_does_every_change_that_concerns_all_items() {
    let includes = |names: &[&str]| with(&[], &json!({ "includes": names }));
    let none = includes(&[]);
    let one = includes(&["a"]);
    let two = includes(&["a", "b"]);
    let rights = |old: Option<&State<'_>>, new: Option<&State<'_>>| lines(&needed(old, new));
    let a = "use nsclass.io/NamespaceClass \"a\" <- ";
    let b = "use nsclass.io/NamespaceClass \"b\" <- ";
    for (old, new) in [(Some(&none), Some(&one)), (Some(&one), Some(&none)), (None, Some(&one)), (Some(&one), None)] {
        assert_eq!(rights(old, new), a);
    }
    assert_eq!((rights(Some(&one), Some(&two)), rights(Some(&one), Some(&one))), (b.to_owned(), String::new()));
    for changed in [
        State { suspended: true, ..two.clone() },
        State { owners: Some("[1]"), ..two.clone() },
        with(&[], &json!({ "includes": ["a", "b"], "optOutDelay": "0s" })),
    ] {
        assert_eq!(rights(Some(&two), Some(&changed)), format!("{a}\n{b}"));
    }
}

#[test]
fn c58_metadata_of_namespaces_requires_permission_to_patch_them() {
    let items = [config_map("a", json!({}))];
    let metadata = |level: &str| json!({ "namespaceMetadata": { "labels": { "level": level } } });
    let none = class(&items);
    let low = with(&items, &metadata("low"));
    let high = with(&items, &metadata("high"));
    for (old, new) in [(&none, Some(&low)), (&low, Some(&high)), (&low, Some(&none)), (&low, None)] {
        assert!(lines(&needed(Some(old), new)).contains("patch Namespace <- "));
    }
    assert_eq!(lines(&needed(Some(&low), Some(&low))), "");
    let mut adopting = metadata("low");
    adopting["adoption"] = json!("Adopt");
    assert!(lines(&needed(Some(&low), Some(&with(&items, &adopting)))).contains("patch Namespace <- "));
    let needed = needed(Some(&none), Some(&low)).remove(0);
    let findings = missing("ann", &[Missing { needed, resource: "namespaces".to_owned() }]);
    insta::assert_snapshot!(sentences(&findings), @r#"spec.namespaceMetadata: user "ann" cannot patch namespaces in all namespaces, which this change requires; ask a cluster admin to make the change, or to grant you a ClusterRole with this rule by a ClusterRoleBinding (apiGroups "", resources namespaces, verbs patch)"#);
}

#[test]
fn c65_a_copy_requires_permission_to_read_its_source() {
    let mut copy = manifest("v1", "Secret", "regcred", json!({}));
    copy["metadata"]["annotations"] = json!({ "nsclass.io/from": "platform/regcred" });
    insta::assert_snapshot!(rights(None, &[copy]), @r#"
    create Secret <- 0
    patch Secret <- 0
    delete Secret <- 0
    get Secret "regcred" in platform <- 0
    "#);
}

#[test]
fn c66_every_change_of_a_selector_requires_permission_to_patch_namespaces() {
    let selecting =
        |env: &str| with(&[], &json!({ "namespaceSelector": { "matchLabels": { "var.nsclass.io/env": env } } }));
    let none = class(&[]);
    let test = selecting("test");
    let prod = selecting("prod");
    for (old, new) in [(None, &test), (Some(&none), &test), (Some(&test), &prod), (Some(&test), &none)] {
        assert_eq!(
            lines(&needed(old, Some(new))),
            "patch Namespace <- \nuse nsclass.io/NamespaceClass \"standard\" <- "
        );
    }
    assert_eq!(lines(&needed(Some(&test), None)), "patch Namespace <- ");
    assert_eq!(needed(Some(&test), Some(&test)), []);
}

/// The `RoleBinding` `team` for namespaces that have this guarded key.
fn grant_when(key: &str, role: &str) -> Value {
    let mut grant = binding("RoleBinding", json!({ "kind": "ClusterRole", "name": role }));
    grant["metadata"]["annotations"] = json!({ "nsclass.io/when": format!("var.nsclass.io/{key}") });
    grant
}

#[test]
fn a01_an_item_is_edited_when_other_items_for_its_object_come_before_it() {
    let view = || grant_when("a", "view");
    let admin = || grant_when("b", "admin");
    let map = || config_map("a", json!({}));
    let bound = |new: &[Value]| -> Vec<&str> {
        let all = rights(Some(&[view(), admin(), map()]), new);
        ["admin", "edit", "view"].into_iter().filter(|role| all.contains(&format!("ClusterRole {role:?}"))).collect()
    };
    assert_eq!(bound(&[admin(), view(), map()]), ["admin", "view"]);
    assert_eq!(bound(&[admin(), map()]), ["admin"], "namespaces with both keys get it now");
    assert_eq!(bound(&[grant_when("c", "view"), admin(), map()]), ["admin", "view"]);
    assert_eq!(bound(&[grant_when("a", "edit"), admin(), map()]), ["edit"]);
    assert_eq!(rights(Some(&[view(), admin(), map()]), &[view(), map(), admin()]), "");
}
