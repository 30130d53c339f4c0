//! What a new namespace gets from an imported class: nothing of one team, and all that `--shared` names.

use super::*;

const ROUTER: &str = "from:namespaceSelector(kubernetes.io/metadata.name=router)";

/// The namespaces `app-0`, `app-1` and so on. Each has a quota, and the objects that `make` gives for its index and
/// its name.
fn estate(count: usize, make: impl Fn(usize, &str) -> Vec<Value>) -> Vec<Value> {
    let mut all = Vec::new();
    for index in 0..count {
        let name = format!("app-{index}");
        all.extend([namespace(&name, &json!({})), quota(&name, &json!("1"))]);
        all.extend(make(index, &name));
    }
    all
}

fn policy_with(namespace: &str, spec: &Value) -> Value {
    let mut spec = spec.clone();
    spec["podSelector"] = json!({});
    object("networking.k8s.io/v1", "NetworkPolicy", namespace, "allow", json!({ "spec": spec }))
}

fn from(namespace: &str, peer: &Value) -> Value {
    policy_with(namespace, &json!({ "ingress": [{ "from": [peer] }] }))
}

fn account(namespace: &str, cloud_role: &str) -> Value {
    object("v1", "ServiceAccount", namespace, "app", json!({ "metadata": { "annotations": { "cloud": cloud_role } } }))
}

fn reader_role(namespace: &str) -> Value {
    let rules = json!({ "rules": [{ "apiGroups": [""], "resources": ["pods"], "verbs": ["get"] }] });
    object(&format!("{RBAC}/v1"), "Role", namespace, "reader", rules)
}

fn reader_binding(namespace: &str, name: &str, subjects: &[&str]) -> Value {
    let mut binding = binding(namespace, name, "reader", subjects);
    binding["roleRef"]["kind"] = json!("Role");
    binding
}

impl Imported {
    fn candidates(&self) -> Vec<&str> {
        let candidates = self.report["candidates"].as_array().unwrap().iter();
        candidates.map(|candidate| candidate["name"].as_str().unwrap()).collect()
    }

    fn inputs(&self) -> &Value {
        &self.object["spec"]["inputs"]
    }

    fn key(&self, namespace: &str, input: &str) -> &Value {
        &self.patches[namespace]["metadata"]["annotations"][format!("var.nsclass.io/{input}")]
    }

    /// The conditions of the items of this kind.
    fn conditions(&self, kind: &str) -> Vec<&Value> {
        let items = self.object["spec"]["resources"].as_array().unwrap().iter().filter(|item| item["kind"] == kind);
        items.map(|item| &item["metadata"]["annotations"]["nsclass.io/when"]).collect()
    }

    #[track_caller]
    fn assert_takes_over_all(&self) {
        assert_eq!(self.report["notTakenOver"], json!([]), "{}", self.class);
    }
}

#[test]
fn c93_a_new_namespace_gets_what_all_others_have_only_if_the_flag_names_it() {
    struct Case {
        candidate: &'static str,
        make: fn(&str) -> Value,
    }
    let cases = [
        Case { candidate: "Group:blue", make: |name| binding(name, "admins", "admin", &["Group blue"]) },
        Case { candidate: "User:cn=blue,ou=a", make: |name| binding(name, "admins", "admin", &["User cn=blue,ou=a"]) },
        Case {
            candidate: "Group:system:serviceaccounts:blue",
            make: |name| binding(name, "admins", "admin", &["Group system:serviceaccounts:blue"]),
        },
        Case {
            candidate: "ServiceAccount:blue/NAMESPACE",
            make: |name| {
                let mut binding = binding(name, "admins", "admin", &[&format!("ServiceAccount {name}")]);
                binding["subjects"][0]["namespace"] = json!("blue");
                binding
            },
        },
        Case { candidate: "annotation:cloud=blue", make: |name| account(name, "blue") },
        Case {
            candidate: "from:namespaceSelector(stage=prod,team=blue)",
            make: |name| {
                from(name, &json!({ "namespaceSelector": { "matchLabels": { "stage": "prod", "team": "blue" } } }))
            },
        },
        Case {
            candidate: "from:namespaceSelector(blue=)",
            make: |name| from(name, &json!({ "namespaceSelector": { "matchLabels": { "blue": "" } } })),
        },
        Case {
            candidate: "from:namespaceSelector(matchExpressions(key=blue,operator=Exists))",
            make: |name| {
                let expression = json!({ "key": "blue", "operator": "Exists" });
                from(name, &json!({ "namespaceSelector": { "matchExpressions": [expression] } }))
            },
        },
        Case {
            candidate: "from:namespaceSelector(matchExpressions(key=name,operator=In,values(NAMESPACE,blue)))",
            make: |name| {
                let expression = json!({ "key": "name", "operator": "In", "values": [name, "blue"] });
                from(name, &json!({ "namespaceSelector": { "matchExpressions": [expression] } }))
            },
        },
        Case {
            candidate: "from:namespaceSelector(),podSelector(app=blue)",
            make: |name| {
                from(name, &json!({ "namespaceSelector": {}, "podSelector": { "matchLabels": { "app": "blue" } } }))
            },
        },
        Case {
            candidate: "toFQDNs:matchName=blue.example.com",
            make: |name| {
                let rule = json!({ "toFQDNs": [{ "matchName": "blue.example.com" }] });
                let spec = json!({ "spec": { "endpointSelector": {}, "egress": [rule] } });
                object("cilium.io/v2", "CiliumNetworkPolicy", name, "allow", spec)
            },
        },
    ];

    for Case { candidate, make } in cases {
        let all = estate(12, |_, name| vec![make(name)]);

        let unshared = import(&all);
        unshared.assert_takes_over_all();
        assert_eq!(unshared.candidates(), [candidate]);
        assert!(!for_new_namespace(&unshared.object).contains("blue"), "{}", unshared.class);

        let shared = import_sharing(&all, &[candidate]);
        shared.assert_takes_over_all();
        assert!(shared.candidates().is_empty(), "{candidate}");
        assert!(for_new_namespace(&shared.object).contains("blue"), "{}", shared.class);
        assert_eq!(*shared.inputs(), Value::Null, "{candidate}");
    }
}

#[test]
fn c93_what_belongs_to_no_team_stays_in_the_item() {
    type Object<'a> = &'a dyn Fn(&str) -> Value;

    let to = |name: &str, peer: Value| policy_with(name, &json!({ "egress": [{ "to": [peer] }] }));
    let dns_pods = json!({ "matchLabels": { "k8s-app": "kube-dns" } });
    let cases: [(&str, Object<'_>); 8] = [
        ("its own name", &|name| policy(name, "allow", name)),
        ("its own pods", &|name| from(name, &json!({ "podSelector": { "matchLabels": { "app": "web" } } }))),
        ("all namespaces", &|name| from(name, &json!({ "namespaceSelector": {} }))),
        ("all addresses", &|name| to(name, json!({ "ipBlock": { "cidr": "0.0.0.0/0", "except": ["192.0.2.0/24"] } }))),
        ("the pods of DNS", &|name| to(name, json!({ "namespaceSelector": {}, "podSelector": dns_pods }))),
        ("its own group", &|name| binding(name, "admins", "admin", &[&format!("Group {name}-admins")])),
        ("its own account", &|name| binding(name, "admins", "admin", &["ServiceAccount ci"])),
        ("its own cloud role", &|name| account(name, &format!("role/{name}"))),
    ];

    for (case, make) in cases {
        let imported = import(&estate(5, |_, name| vec![make(name)]));

        imported.assert_takes_over_all();
        assert_eq!(*imported.inputs(), Value::Null, "{case}");
        assert!(imported.candidates().is_empty(), "{case}");
    }
}

#[test]
fn c93_the_report_begins_with_the_candidates_and_their_flags() {
    let all = estate(4, |_, name| {
        vec![binding(name, "admins", "admin", &["Group Ann's team"]), policy(name, "in", "router")]
    });

    let text = import(&all).text;

    insta::assert_snapshot!(text.lines().skip(2).take(5).collect::<Vec<_>>().join("\n"), @r"
    Most namespaces have these, but a new one does not get them
      Group:Ann's team in RoleBinding admins
      from:namespaceSelector(kubernetes.io/metadata.name=router) in NetworkPolicy in
    Import again with the flags for those that belong to the platform, and not to one team:
      --shared 'Group:Ann'\''s team' --shared 'from:namespaceSelector(kubernetes.io/metadata.name=router)'
    ");
}

#[test]
fn c93_a_shared_subject_can_stand_between_others() {
    let all = estate(5, |index, name| {
        vec![binding(name, "admins", "admin", &[&format!("Group org{index}"), "Group on-call", "Group pilot"])]
    });

    let imported = import_sharing(&all, &["Group:on-call"]);

    imported.assert_takes_over_all();
    let new = for_new_namespace(&imported.object);
    assert!(new.contains("on-call") && !new.contains("pilot"), "{new}");
}

#[test]
fn c93_a_subject_that_is_not_shared_joins_the_list_beside_it_if_the_order_allows() {
    for (has_user, expected) in [(false, "org0,on-call"), (true, "org0")] {
        let imported = import(&estate(5, |index, name| {
            let own_group = format!("Group org{index}");
            let mut subjects = vec![&*own_group, "Group on-call"];
            if has_user && index == 0 {
                subjects.insert(1, "User ann");
            }
            vec![binding(name, "admins", "admin", &subjects)]
        }));

        imported.assert_takes_over_all();
        assert_eq!(imported.key("app-0", "admins-groups"), expected);
    }
}

#[test]
fn c93_what_nine_tenths_have_becomes_a_default_if_it_is_shared() {
    // Only the first namespace lacks the group, the peer and the cloud role of the platform.
    let all = estate(10, |index, name| {
        let own_group = format!("Group org{index}");
        let (subjects, peer) =
            if index == 0 { (vec![&*own_group], "other") } else { (vec![&*own_group, "Group on-call"], "router") };
        vec![binding(name, "admins", "admin", &subjects), policy(name, "in", peer), account(name, &format!("{peer}s"))]
    });
    let names = ["Group:on-call", "annotation:cloud=routers", ROUTER];
    assert_eq!(import(&all).candidates(), names);

    let imported = import_sharing(&all, &names);

    imported.assert_takes_over_all();
    let new = for_new_namespace(&imported.object);
    for word in [r#""on-call""#, r#""router""#, r#""routers""#] {
        assert!(new.contains(word), "{word}: {new}");
    }
    assert_eq!(imported.key("app-0", "admins-shared-groups"), "");
    assert_eq!(imported.patches["app-1"]["metadata"]["annotations"], json!({ "var.nsclass.io/admins-groups": "org1" }));
    assert!(
        imported.text.contains("Every new namespace gets RoleBinding admins for Group on-call."),
        "{}",
        imported.text
    );
}

#[test]
fn c93_a_shared_group_turns_on_only_the_commonest_of_its_role_bindings() {
    let all = estate(10, |index, name| {
        let mut bindings = Vec::new();
        bindings.extend((index < 8).then(|| binding(name, "viewers", "view", &["Group on-call"])));
        bindings.extend((index < 6).then(|| binding(name, "admins", "admin", &["Group on-call"])));
        bindings
    });

    let new = for_new_namespace(&import_sharing(&all, &["Group:on-call"]).object);

    assert!(new.contains("viewers") && !new.contains("admins"), "{new}");
}

#[test]
fn c93_a_policy_that_most_have_requires_its_peers_or_has_them() {
    let all = estate(30, |index, name| Vec::from_iter((index < 26).then(|| policy(name, "in", "router"))));

    let unshared = import(&all);
    assert_eq!(unshared.inputs()["in-metadata-name"], json!({ "type": "list", "required": true }));
    assert_eq!([unshared.key("app-0", "in-metadata-name"), unshared.key("app-29", "in-metadata-name")], ["router", ""]);
    assert_eq!(unshared.report["withoutException"], 30);

    let shared = import_sharing(&all, &[ROUTER]);
    assert!(for_new_namespace(&shared.object).contains("router"), "{}", shared.class);
}

#[test]
fn c93_a_list_is_required_if_nine_tenths_of_the_objects_fill_it() {
    for (with_user, is_required) in [(9, true), (8, false)] {
        let imported = import(&estate(10, |index, name| {
            let subjects = [format!("Group org{index}"), format!("User person{index}")];
            let subjects: Vec<&str> =
                subjects.iter().take(if index < with_user { 2 } else { 1 }).map(String::as_str).collect();
            vec![binding(name, "admins", "admin", &subjects)]
        }));

        assert_eq!(imported.inputs()["admins-users"]["required"] == true, is_required);
        assert_eq!(imported.key("app-9", "admins-users") == "", is_required);
    }
}

#[test]
fn c93_an_item_that_is_off_by_default_has_no_required_input() {
    let mut all = Vec::new();
    for index in 0..12 {
        let name = format!("app-{index}");
        let team = format!("org{index}");
        all.extend([namespace(&name, &json!({ "team": team })), quota(&name, &json!("1"))]);
        if index < 5 {
            all.extend([
                binding(&name, "devs", "edit", &[&format!("Group {team}-devs")]),
                policy(&name, "in", "router"),
            ]);
        }
    }

    let imported = import(&all);

    assert_eq!(imported.inputs()["team"], json!({ "type": "string" }));
    assert!(!imported.class.contains("required"), "{}", imported.class);
}

#[test]
fn c93_a_string_that_is_empty_somewhere_is_not_required() {
    let imported = import(&estate(4, |index, name| vec![account(name, &"x".repeat(index))]));

    imported.assert_takes_over_all();
    assert_eq!(*imported.inputs(), json!({ "app-cloud": { "type": "string" } }));
}

#[test]
fn c93_one_list_gives_an_optional_role_binding_with_its_subjects_and_its_role() {
    let imported = import(&estate(10, |index, name| {
        if index < 3 { vec![reader_role(name), reader_binding(name, "audit", &["Group auditors"])] } else { Vec::new() }
    }));

    imported.assert_takes_over_all();
    assert_eq!(*imported.inputs(), json!({ "audit-groups": { "type": "list" } }));
    assert_eq!([imported.conditions("Role"), imported.conditions("RoleBinding")], [[".Inputs.audit-groups"]; 2]);
    assert_eq!(imported.patches["app-0"]["metadata"]["labels"], json!({ "nsclass.io/name": "team" }));
}

#[test]
fn c93_emptying_a_list_takes_nothing_that_others_need() {
    // The account shares a role binding with the group, the Role has a second binding, and the policy also isolates.
    let imported = import(&estate(10, |index, name| {
        if index >= 3 {
            return Vec::new();
        }
        vec![
            reader_role(name),
            reader_binding(name, "audit", &["Group auditors"]),
            reader_binding(name, "deploy", &["ServiceAccount ci", "Group deployers"]),
            policy(name, "in", "router"),
        ]
    }));

    assert_eq!(imported.conditions("Role"), [".Inputs.reader=true"]);
    assert_eq!(imported.conditions("RoleBinding"), [".Inputs.audit-groups", ".Inputs.deploy=true"]);
    assert_eq!(imported.conditions("NetworkPolicy"), [".Inputs.in=true"]);
    assert!(imported.text.contains("gets NetworkPolicy in, once it has the keys of that item."), "{}", imported.text);
}

#[test]
fn c93_the_report_advises_a_selector_if_a_few_namespaces_make_every_item_conditional() {
    for (labels, expected) in [
        (json!({}), "'kubernetes.io/metadata.name notin (backup,dns,logs,mesh)'"),
        (json!({ "tenant": "yes" }), "tenant"),
    ] {
        let mut all = estate(30, |_, _| Vec::new());
        for object in all.iter_mut().filter(|object| object["kind"] == "Namespace") {
            object["metadata"]["labels"] = labels.clone();
        }
        assert_eq!(import(&all).report["narrowing"], Value::Null);
        all.extend(["backup", "dns", "logs", "mesh"].map(|name| namespace(name, &json!({}))));

        let text = import(&all).text;

        assert!(text.contains(&format!("use the selector -l {expected}\n")), "{text}");
    }
}

/// The subjects, the peer and the cloud role of a namespace. Most are those of the team `blue`.
fn access() -> impl Strategy<Value = (Vec<&'static str>, &'static str, &'static str)> {
    let mostly = |usual: &'static str, other: &'static str| prop_oneof![15 => Just(usual), 1 => Just(other)];
    let guests = prop::sample::subsequence(vec!["Group blue-guests", "User blue-ann", "ServiceAccount ci"], 0..=3);
    let subjects = (mostly("Group blue-devs", "Group blue-ops"), guests, mostly("Group blue-call", "User blue-bob"));
    let subjects = subjects.prop_map(|(first, guests, last)| [vec![first], guests, vec![last]].concat());
    (subjects, mostly("blue-apps", "blue-tools"), mostly("blue-storage", "blue-queue"))
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(nsclass_testkit::size(24, 256)))]

    #[test]
    fn c93_a_new_namespace_gets_exactly_the_candidates_that_the_flag_names(
        namespaces in prop::collection::vec(access(), 1..14),
        choices in prop::collection::vec(any::<bool>(), 16),
    ) {
        let all = estate(namespaces.len(), |index, name| {
            let (subjects, peer, cloud_role) = &namespaces[index];
            vec![binding(name, "admins", "admin", subjects), policy(name, "in", peer), account(name, cloud_role)]
        });
        let unshared = import(&all);
        prop_assert!(!for_new_namespace(&unshared.object).contains("blue"), "{}", unshared.class);

        let chosen = unshared.candidates().into_iter().zip(choices).filter(|(_, is_chosen)| *is_chosen);
        let names: Vec<&str> = chosen.map(|(name, _)| name).collect();
        let shared = import_sharing(&all, &names);

        let new = for_new_namespace(&shared.object);
        for word in ["devs", "ops", "guests", "ann", "call", "bob", "apps", "tools", "storage", "queue"] {
            let word = format!("blue-{word}");
            let is_named = names.iter().any(|name| name.contains(&word));
            prop_assert_eq!(new.contains(&word), is_named, "{}: {}", word, shared.class);
        }
    }
}
