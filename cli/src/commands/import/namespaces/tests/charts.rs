//! Namespaces that a chart has made from a few values, which are labels of the Namespace.

use std::collections::BTreeSet;

use super::*;

const TEAM: &str = "example.com/team";

fn with_labels(mut object: Value, labels: &Value) -> Value {
    object["metadata"]["labels"] = labels.clone();
    object
}

/// The namespaces `app-0`, `app-1` and so on, of the teams `team0`, `team1` and so on. Each has a quota, and the
/// objects that `make` gives for its index, its name and its team.
fn releases(count: usize, make: impl Fn(usize, &str, &str) -> Vec<Value>) -> Vec<Value> {
    let mut all = Vec::new();
    for index in 0..count {
        let name = format!("app-{index}");
        let team = format!("team{index}");
        all.extend([namespace(&name, &json!({ TEAM: team })), quota(&name, &json!("1"))]);
        all.extend(make(index, &name, &team));
    }
    all
}

fn editors(namespace: &str, team: &str) -> Value {
    binding(namespace, &format!("{team}-editors"), "edit", &[&format!("Group {team}-devs")])
}

fn annotations<'i>(imported: &'i Imported, namespace: &str) -> &'i Value {
    &imported.patches[namespace]["metadata"]["annotations"]
}

#[test]
fn c93_a_label_of_the_namespaces_is_one_input_for_names_subjects_peers_and_labels() {
    let all = releases(4, |index, name, team| {
        let mut subjects = vec![format!("Group {team}-devs"), "Group on-call".to_owned()];
        subjects.extend((index == 0).then(|| "User ann".to_owned()));
        let subjects: Vec<&str> = subjects.iter().map(String::as_str).collect();
        vec![
            binding(name, &format!("{team}-editors"), "edit", &subjects),
            with_labels(policy(name, "from-tools", &format!("{team}-tools")), &json!({ "owner": team })),
        ]
    });

    let imported = import_sharing(&all, &["Group:on-call"]);

    let spec = &imported.object["spec"];
    assert_eq!(
        spec["inputs"],
        json!({ "team": { "type": "string", "required": true }, "editors-users": { "type": "list" } })
    );
    let [_, policy, binding] = [0, 1, 2].map(|index| &spec["resources"][index]);
    assert_eq!(policy["metadata"]["labels"]["owner"], "{{ .Inputs.team }}");
    assert!(policy["spec"].to_string().contains("{{ .Inputs.team }}-tools"), "{policy}");
    assert_eq!(binding["metadata"]["name"], "{{ .Inputs.team }}-editors");
    assert_eq!(
        [0, 1, 2].map(|index| &binding["subjects"][index]["name"]),
        ["{{ .Inputs.team }}-devs", "on-call", "{{ .Item }}"]
    );
    assert_eq!(*annotations(&imported, "app-1"), json!({ "var.nsclass.io/team": "team1" }));
    assert!(!for_new_namespace(&imported.object).contains("team0"));
}

#[test]
fn c93_the_report_says_what_an_input_from_a_label_means() {
    let with_label = |name: &str, team: &str| with_labels(policy(name, "deny", name), &json!({ TEAM: team }));
    let text = import(&releases(4, |_, name, team| vec![editors(name, team), with_label(name, team)])).text;

    assert_eq!(text.matches("  team: no default; 4 values in 4 namespaces\n").count(), 1, "{text}");
    for words in [
        "Every new namespace gets RoleBinding TEAM-editors for Group TEAM-devs, once it has the keys",
        "team (from example.com/team). A new Namespace needs the input, and still needs the original label",
        "Inputs in the names of objects: team. Changing such an input replaces the object",
    ] {
        assert!(text.contains(words), "{text}");
    }
}

#[test]
fn c93_a_pattern_needs_four_namespaces_and_nine_tenths_of_the_objects() {
    for (count, odd_count, is_pattern) in [(3, 0, false), (4, 0, true), (10, 1, true), (10, 2, false)] {
        let imported = import(&releases(count, |index, name, team| {
            let group = if index < odd_count { "Group others".to_owned() } else { format!("Group {team}-devs") };
            vec![binding(name, "editors", "edit", &[&group])]
        }));

        assert_eq!(imported.class.contains("{{ .Inputs.team }}-devs"), is_pattern, "{}", imported.class);
        let has_exception = annotations(&imported, "app-0")["nsclass.io/except"] == "RoleBinding/editors";
        assert_eq!(has_exception, is_pattern && odd_count > 0);
    }
}

#[test]
fn c93_of_two_equally_common_amounts_the_smaller_is_the_default() {
    let objects = ["16", "16", "4", "4"].into_iter().enumerate().flat_map(|(index, cpu)| {
        let name = format!("app-{index}");
        [namespace(&name, &json!({})), quota(&name, &json!(cpu))]
    });
    let inputs = import(&objects.collect::<Vec<_>>()).object["spec"]["inputs"].take();
    let defaults: Vec<&Value> = inputs.as_object().unwrap().values().map(|input| &input["default"]).collect();
    assert_eq!(defaults, ["4"]);
}

#[test]
fn c93_a_role_that_differs_is_required_although_its_binding_has_a_list() {
    let imported = import(&releases(4, |index, name, team| {
        let role = if index < 2 { "edit" } else { "view" };
        vec![binding(name, "devs", role, &[&format!("Group {team}-devs"), &format!("Group guest{index}")])]
    }));

    assert_eq!(imported.object["spec"]["inputs"]["devs-role"], json!({ "type": "string", "required": true }));
}

#[test]
fn c93_an_exception_has_the_name_that_the_input_gives() {
    let imported = import(&releases(10, |index, name, team| Vec::from_iter((index > 0).then(|| editors(name, team)))));

    let expected = json!({ "var.nsclass.io/team": "team0", "nsclass.io/except": "RoleBinding/team0-editors" });
    assert_eq!(*annotations(&imported, "app-0"), expected);
}

#[test]
fn c93_a_namespace_without_the_label_in_a_name_turns_the_item_off() {
    // No exception can name the binding in `old`, and the import must not invent a team for it.
    let mut all = releases(9, |_, name, team| vec![editors(name, team)]);
    all.extend([namespace("old", &json!({})), quota("old", &json!("1"))]);

    let Imported { object, patches, .. } = import(&all);

    let inputs = json!({ "team": { "type": "string" }, "editors": { "type": "boolean", "default": true } });
    assert_eq!(object["spec"]["inputs"], inputs);
    assert_eq!(patches["old"]["metadata"]["labels"]["var.nsclass.io/editors"], "false");
    assert!(!for_new_namespace(&object).contains("RoleBinding"));
}

#[test]
fn c93_neither_a_copy_of_the_name_nor_a_key_of_a_tool_becomes_an_input() {
    let mut all = Vec::new();
    for index in 0..5 {
        let name = format!("team{index}-dev");
        let release = format!("release{index}");
        let mut own = namespace(&name, &json!({ "name": name, "app.kubernetes.io/instance": release }));
        own["metadata"]["annotations"] = json!({ "meta.helm.sh/release-name": release, TEAM: format!("team{index}") });
        all.extend([own, binding(&name, &format!("{name}-admin"), "admin", &[&format!("Group {release}")])]);
    }

    let spec = &import(&all).object["spec"];

    assert_eq!(spec["resources"][0]["metadata"]["name"], "{{ .Namespace.Name }}-admin");
    assert_eq!(spec["inputs"], json!({ "admin-groups": { "type": "list", "required": true } }));
}

#[test]
fn c93_a_name_that_most_namespaces_have_is_no_pattern() {
    // Each namespace has both policies, but the last two have only that of their stage. So `allow-STAGE` is commonest.
    let mut all = Vec::new();
    for (index, stage) in ["prod", "dev"].into_iter().cycle().take(12).enumerate() {
        let name = format!("app-{index}");
        all.push(namespace(&name, &json!({ "stage": stage })));
        for allowed in ["dev", "prod"].into_iter().filter(|allowed| index < 10 || *allowed == stage) {
            all.push(policy(&name, &format!("allow-{allowed}"), "gateway"));
        }
    }

    let Imported { class, report, .. } =
        import_sharing(&all, &["from:namespaceSelector(kubernetes.io/metadata.name=gateway)"]);

    assert!(!class.contains("Inputs"), "{class}");
    assert_eq!(report["notTakenOver"], json!([]));
}

#[test]
fn c93_objects_that_share_only_the_pattern_of_their_name_stay_separate_items() {
    let mut all = Vec::new();
    for (index, stage) in ["prod", "dev"].into_iter().cycle().take(12).enumerate() {
        let name = format!("app-{index}");
        let mut policy = policy(&name, &format!("{stage}-access"), "gateway");
        if stage == "prod" {
            policy["spec"]["podSelector"] = json!({ "matchLabels": { "app": "web" } });
        }
        all.extend([namespace(&name, &json!({ "stage": stage })), policy]);
    }

    let Imported { class, report, .. } = import(&all);

    assert!(class.contains("name: dev-access") && class.contains("name: prod-access"), "{class}");
    assert_eq!(report["notTakenOver"], json!([]));
}

#[test]
fn c93_a_label_on_several_objects_is_one_input_and_other_equal_values_stay_apart() {
    for (kind, default) in [("Role", json!("gold")), ("ServiceAccount", Value::Null)] {
        let mut all = Vec::new();
        for (name, tier, cpu) in [("a", "gold", "1"), ("b", "gold", "1"), ("c", "silver", "2")] {
            let labels = json!({ "example.com/tier": tier });
            let version = if kind == "Role" { "rbac.authorization.k8s.io/v1" } else { "v1" };
            let mut quota = with_labels(quota(name, &json!(cpu)), &labels);
            quota["spec"]["hard"]["limits.cpu"] = json!(cpu);
            let group = format!("Group of{name}");
            all.extend([
                namespace(name, &json!({})),
                quota,
                with_labels(object(version, kind, name, "app", json!({})), &labels),
                with_labels(binding(name, "view", "view", &[&group]), &json!({ "example.com/tier": cpu })),
                binding(name, "edit", "edit", &[&group]),
            ]);
        }

        let Imported { object, report, .. } = import(&all);

        let inputs = object["spec"]["inputs"].as_object().unwrap();
        let names = inputs.keys().map(String::as_str).collect::<BTreeSet<_>>();
        let expected = ["tier", "view-tier", "quota-limits-cpu", "quota-requests-cpu", "edit-groups", "view-groups"];
        assert_eq!(names, expected.into());
        assert_eq!(inputs["tier"]["default"], default);
        assert_eq!(report["notTakenOver"], json!([]));
    }
}

#[test]
fn c93_the_report_counts_what_is_not_taken_over_also_for_helm() {
    // Nothing explains the names of the bindings, so only the five quotas are taken over.
    let mut all = releases(5, |index, name, _| {
        let mut objects = vec![editors(name, &format!("x{index}")), editors(name, &format!("y{index}"))];
        objects.extend((index < 2).then(|| policy(name, &format!("p{index}"), "shop")));
        objects
    });
    for object in &mut all {
        object["metadata"]["annotations"] = json!({ "meta.helm.sh/release-name": "tenant" });
    }

    let text = import(&all).text;

    let expected = "Not taken over: 10 RoleBindings in 5 namespaces, 2 NetworkPolicies in 2 namespaces.";
    assert_eq!(text.lines().nth(2), Some(expected));
    assert!(text.contains("Helm deletes 17 objects"), "{text}");
}

#[test]
fn c93_items_that_differ_only_by_name_make_no_kinds_of_namespace() {
    let mut all = Vec::new();
    for (index, app) in ["shop", "mail", "feed"].into_iter().cycle().take(12).enumerate() {
        let name = format!("n{index}");
        let mut quota = quota(&name, &json!(app.len() + index / 11));
        quota["metadata"]["name"] = json!(app);
        all.extend([namespace(&name, &json!({})), quota, editors(&name, app)]);
    }

    assert_eq!(import(&all).report["kinds"], json!([]));
}

/// A Namespace and its objects. Now and then the label is missing or odd, or an object is that of another team.
fn release(index: usize) -> impl Strategy<Value = Vec<Value>> {
    let teams = || select(vec!["red", "blue", "green", "red-blue", "editors", "app", "devs"]);
    let stray_team = || prop::option::weighted(0.04, teams());
    let odd_label = prop::option::weighted(0.04, select(vec!["", "a,b", "{{ .Inputs.team }}", "Red", "system:red"]));
    let is_rare = || prop::bool::weighted(0.05);

    (teams(), odd_label, [stray_team(), stray_team(), stray_team()], [is_rare(), is_rare()]).prop_map(
        move |(team, odd_label, strays, [lacks_binding, has_guest])| {
            let name = format!("app-{index}");
            let [in_name, in_subject, in_peer] = strays.map(|stray| stray.unwrap_or(team));
            let mut own = namespace(&name, &json!({}));
            own["metadata"]["annotations"] = json!({ TEAM: odd_label.unwrap_or(team) });

            let group = format!("Group {in_subject}-devs");
            let subjects = if has_guest { vec![&*group, "Group guests"] } else { vec![&*group] };
            let mut all = vec![own, quota(&name, &json!("1")), policy(&name, "p", &format!("{in_peer}-tools"))];
            all.extend((!lacks_binding).then(|| binding(&name, &format!("{in_name}-editors"), "edit", &subjects)));
            all
        },
    )
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(nsclass_testkit::size(32, 256)))]

    /// The comparison is one of its own: equal JSON, without the normal form and the proof of the import.
    #[test]
    fn c93_a_class_with_patterns_creates_nothing_and_admits_no_team_to_a_new_namespace(
        all in (0..20).map(release).collect::<Vec<_>>(),
    ) {
        let Imported { object, patches, report, .. } = import(&all.concat());
        let class = ReadClass::of_value("team", object["spec"].clone()).unwrap().compiled;

        let mut adopted = 0;
        for objects in &all {
            let name = objects[0]["metadata"]["name"].as_str().unwrap();
            let Some(patch) = patches.get(name) else { continue };
            let keys = |map: &str| serde_json::from_value(patch["metadata"][map].clone()).unwrap_or_default();
            let [labels, annotations]: [BTreeMap<String, String>; 2] = ["labels", "annotations"].map(keys);
            let variables = Variables::live(name, "", &labels, &annotations, "team");
            prop_assert_eq!(class.bad_values(&variables), []);

            let rendered = class.render_under(&Policy::default(), &variables, None, &|_: &Gvk| Scope::Namespaced, &GuardedKeys::default());
            let exceptions: Vec<&str> = annotations.get("nsclass.io/except").iter().flat_map(|list| list.split(',')).collect();
            let is_managed = |gvk: &Gvk, name: &str| !exceptions.contains(&format!("{}/{name}", gvk.kind).as_str());
            let mut failing = rendered.withheld.iter().chain(&rendered.left_out);
            prop_assert!(!failing.any(|item| item.name.as_ref().is_none_or(|name| is_managed(&item.gvk, name))));
            for mut object in rendered.objects.into_iter().filter(|object| is_managed(&object.gvk, &object.name)) {
                object.manifest["metadata"].as_object_mut().unwrap().remove("annotations");
                prop_assert!(objects.contains(&object.manifest), "{} in {name}", object.manifest);
                adopted += 1;
            }
        }

        let remainders = report["notTakenOver"].as_array().unwrap().iter();
        let remaining: u64 = remainders.map(|kind| kind["objects"].as_u64().unwrap()).sum();
        prop_assert_eq!(adopted + remaining, all.iter().map(|objects| objects.len() as u64 - 1).sum::<u64>());
        prop_assert_eq!(patches.len(), all.len(), "each namespace has the quota, so each must get the class");

        let new = for_new_namespace(&object);
        prop_assert!(!new.contains("-devs") && !new.contains("-tools"), "{new}");
    }
}
