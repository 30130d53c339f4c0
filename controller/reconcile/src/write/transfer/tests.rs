use nsclass_shared::names::{DRIFT_ANNOTATION, EXACT_ANNOTATION, FIELD_MANAGER};
use proptest::prelude::*;
use serde_json::json;

use super::*;
use crate::live::fields::paths;

/// Fields from paths such as `spec/containers/web=/image`, where `web=` is the element with that name.
fn fields(paths: &[&str]) -> Value {
    let mut fields = json!({});
    for path in paths {
        let mut node = &mut fields;
        for step in path.split('/') {
            let key = match step.strip_suffix('=') {
                Some(name) => format!("k:{}", json!({ "name": name })),
                None if step == "." => step.to_owned(),
                None => format!("f:{step}"),
            };
            node = node.as_object_mut().unwrap().entry(key).or_insert(json!({}));
        }
    }
    fields
}

fn entry(manager: &str, operation: &str, paths: &[&str]) -> Value {
    json!({ "manager": manager, "operation": operation, "fieldsV1": fields(paths) })
}

fn ours(paths: &[&str]) -> Value {
    entry(FIELD_MANAGER, "Apply", paths)
}

fn updated(paths: &[&str]) -> Value {
    entry("velero", "Update", paths)
}

fn live(mut content: Value, entries: &[Value]) -> Value {
    content["metadata"] = json!({ "uid": "u", "resourceVersion": "7", "managedFields": entries });
    content
}

/// A manifest of a class with `drift: Repair`.
fn repaired(mut content: Value) -> Value {
    content["metadata"]["annotations"][DRIFT_ANNOTATION] = json!("Repair");
    content
}

fn edit(entries: &[Value], content: Value) -> Transfer {
    Transfer::for_edit(&live(json!({}), entries), &repaired(content), None)
}

fn entries_after(transfer: &Transfer) -> Option<Vec<Value>> {
    transfer.patch()?["metadata"]["managedFields"].as_array().cloned()
}

#[test]
fn c148_only_the_dropped_key_leaves_the_other_entry_and_the_patch_has_preconditions() {
    let our_entry = ours(&["data/old", "data/kept"]);
    let theirs = updated(&["data/.", "data/old", "data/kept", "data/mine"]);
    let transfer = edit(&[theirs, our_entry.clone()], json!({ "data": { "kept": "1" } }));

    let rest = [updated(&["data/.", "data/kept", "data/mine"]), our_entry];
    let expected = json!({ "metadata": { "uid": "u", "resourceVersion": "7", "managedFields": rest } });
    assert_eq!(transfer.patch(), Some(&expected));
    assert_eq!(transfer.warning(), None);
}

#[test]
fn c148_updates_and_deploying_tools_give_way_and_other_managers_keep_their_fields() {
    let our_entry = ours(&["spec/replicas"]);
    let applied = |manager| entry(manager, "Apply", &["spec/replicas"]);
    let giving_way = DEPLOYING.map(applied).into_iter().chain([entry(FIELD_MANAGER, "Update", &["spec/replicas"])]);
    for theirs in giving_way {
        assert_eq!(entries_after(&edit(&[our_entry.clone(), theirs], json!({}))), Some(vec![our_entry.clone()]));
    }

    let mut scaled = entry("kubectl", "Update", &["spec/replicas"]);
    scaled["subresource"] = json!("scale");
    for (theirs, manager) in [(scaled, "kubectl"), (applied("autoscaler"), "autoscaler")] {
        let transfer = edit(&[our_entry.clone(), theirs, applied("helm")], json!({}));
        assert_eq!(transfer.patch(), None);
        let warning = format!("what the class no longer sets stays, because \"{manager}\" holds .spec.replicas");
        assert_eq!(transfer.warning(), Some(warning));
    }
}

const DEPLOYING: [&str; 10] = [
    "kubectl",
    "helm",
    "kustomize-controller",
    "helm-controller",
    "argocd-controller",
    "Terraform",
    "pulumi-kubernetes-0a1b2c3d",
    "configsync.gke.io",
    "fleetagent",
    "flux-operator",
];

#[test]
fn c148_an_object_that_we_have_not_applied_loses_nothing() {
    assert_eq!(edit(&[updated(&["data/old"])], json!({})).patch(), None);
}

#[test]
fn c148_a_probe_goes_with_its_defaults_unless_the_class_leaves_drift_alone() {
    let our_entry = ours(&["readinessProbe/httpGet/port"]);
    let entries = [our_entry.clone(), updated(&["readinessProbe/httpGet/port", "readinessProbe/timeoutSeconds"])];
    assert_eq!(entries_after(&edit(&entries, json!({}))), Some(vec![our_entry]));

    let ignoring = Transfer::for_edit(&live(json!({}), &entries), &json!({}), None);
    assert_eq!(ignoring.patch(), None);
    assert!(ignoring.warning().unwrap().ends_with("\"velero\" holds .readinessProbe"));
}

#[test]
fn c148_what_a_team_has_in_a_dropped_element_keeps_its_manager_until_the_apply() {
    let our_entry = ours(&["containers/web=/.", "containers/web=/image"]);
    let theirs = updated(&["containers/web=/.", "containers/web=/image", "containers/web=/env/MINE="]);
    let transfer = edit(&[our_entry.clone(), theirs], json!({ "containers": [{ "name": "wbe" }] }));
    assert_eq!(entries_after(&transfer), Some(vec![our_entry, updated(&["containers/web=/env/MINE="])]));
}

#[test]
fn c148_an_element_stays_whole_if_another_manager_keeps_a_part() {
    let whole = ["containers/proxy=/.", "containers/proxy=/image"];
    let injector = entry("injector", "Apply", &["containers/proxy=/.", "containers/proxy=/args"]);
    let transfer = edit(&[ours(&whole), updated(&whole), injector], json!({}));
    assert_eq!(transfer.patch(), None);
    assert!(transfer.warning().unwrap().ends_with(r#""injector" holds .containers[name="proxy"]"#));
}

#[test]
fn c148_a_port_without_a_protocol_is_the_one_for_tcp() {
    let ports = |protocols: &[&str]| {
        let port = |protocol| (format!("k:{}", json!({ "port": 53, "protocol": protocol })), json!({}));
        json!({ "f:ports": protocols.iter().map(port).collect::<serde_json::Map<_, _>>() })
    };
    let with = |mut entry: Value, protocols| {
        entry["fieldsV1"] = ports(protocols);
        entry
    };
    let both = &["TCP", "UDP"];
    let transfer = edit(&[with(ours(&[]), both), with(updated(&[]), both)], json!({ "ports": [{ "port": 53 }] }));
    assert_eq!(entries_after(&transfer).unwrap()[1]["fieldsV1"], ports(&["TCP"]));
}

#[test]
fn c148_a_refused_patch_leaves_a_warning_and_for_an_exact_item_only_of_its_metadata() {
    let shared = ["data/old", "metadata/labels/old"];
    let entries = [ours(&shared), updated(&shared)];
    let exact = json!({ "metadata": { "annotations": { EXACT_ANNOTATION: "true" } } });
    for (content, held) in [(json!({}), "holds .data.old, .metadata.labels.old"), (exact, "holds .metadata.labels.old")]
    {
        let mut transfer = edit(&entries, content);
        transfer.give_up();
        assert!(transfer.warning().unwrap().ends_with(held), "{transfer:?}");
    }
}

#[test]
fn c148_a_rolling_update_goes_unless_another_manager_has_chosen_a_value() {
    let manifest =
        json!({ "apiVersion": "apps/v1", "kind": "Deployment", "spec": { "strategy": { "type": "Recreate" } } });
    let surge = ["spec/strategy/rollingUpdate/maxSurge"];
    for (value, theirs, goes) in [
        ("25%", updated(&["spec/paused"]), true),
        ("25%", updated(&surge), true),
        ("50%", updated(&surge), false),
        ("25%", entry("tuner", "Apply", &surge), false),
    ] {
        let content =
            json!({ "spec": { "strategy": { "type": "RollingUpdate", "rollingUpdate": { "maxSurge": value } } } });
        let transfer = Transfer::for_edit(&live(content, &[ours(&["spec/strategy/type"]), theirs]), &manifest, None);
        let taken = ours(&["spec/strategy/type", "spec/strategy/rollingUpdate"]);
        assert_eq!(entries_after(&transfer).map(|entries| entries[0].clone()), goes.then_some(taken), "{value}");
    }
}

#[test]
fn c149_a_repair_takes_only_what_is_in_the_place_of_a_field_of_the_class() {
    let manifest = json!({ "readinessProbe": { "httpGet": {} }, "env": [{ "name": "A", "value": "1" }] });
    let content = json!({
        "readinessProbe": { "tcpSocket": { "port": 80 }, "timeoutSeconds": 5 },
        "env": [{ "name": "MINE", "value": "1" }],
    });
    let additions = ["readinessProbe/timeoutSeconds", "env/MINE=/.", "env/MINE=/value"];
    let theirs = updated(&[&additions[..], &["readinessProbe/tcpSocket/port"]].concat());

    let transfer = Transfer::for_repair(&live(content, &[ours(&["image"]), theirs]), &manifest);
    assert_eq!(entries_after(&transfer), Some(vec![ours(&["image", "readinessProbe/tcpSocket"]), updated(&additions)]));
}

#[test]
fn c149_a_repair_takes_the_request_of_a_changed_limit_and_the_file_of_a_changed_profile() {
    let manifest = json!({
        "resources": { "limits": { "memory": "256Mi", "cpu": "1" } },
        "seccompProfile": { "type": "RuntimeDefault" },
    });
    let content = json!({
        "resources": { "limits": { "memory": "512Mi", "cpu": "1" }, "requests": { "memory": "512Mi", "cpu": "1" } },
        "seccompProfile": { "type": "Localhost", "localhostProfile": "mine.json" },
    });
    let in_the_way = ["resources/requests/memory", "seccompProfile/localhostProfile"];
    let others = ["resources/requests/cpu", "resources/limits/memory", "seccompProfile/type"];
    let theirs = updated(&[&others[..], &in_the_way].concat());

    let transfer = Transfer::for_repair(&live(content, &[ours(&[]), theirs]), &manifest);
    assert_eq!(entries_after(&transfer), Some(vec![ours(&in_the_way), updated(&others)]));
}

#[test]
fn c148_a_probe_of_a_team_stays_when_the_class_stops_tuning_it() {
    let probe = ["livenessProbe/.", "livenessProbe/exec/command", "livenessProbe/periodSeconds"];
    let our_entry = ours(&["livenessProbe/timeoutSeconds"]);
    let theirs = updated(&[&probe[..], &["livenessProbe/timeoutSeconds"]].concat());

    let transfer = edit(&[our_entry.clone(), theirs], json!({}));
    assert_eq!(entries_after(&transfer), Some(vec![our_entry, updated(&probe)]));
}

fn without_repair(content: Value, entries: &[Value], mut manifest: Value, ignores: bool) -> (Transfer, Value) {
    let transfer = Transfer::for_edit_beside_others(&live(content, entries), &mut manifest, ignores, false);
    (transfer, manifest)
}

#[test]
fn c34_under_ignore_an_element_of_a_team_is_not_applied() {
    let content = json!({ "env": [{ "name": "A", "value": "1" }, { "name": "MINE", "value": "team" }] });
    let manifest = json!({ "env": [{ "name": "A", "value": "2" }, { "name": "MINE", "value": "class" }] });
    let entries = [ours(&["env/A=/.", "env/A=/name", "env/A=/value"]), updated(&["env/MINE=/.", "env/MINE=/value"])];

    let (transfer, body) = without_repair(content, &entries, manifest, true);
    assert_eq!(body, json!({ "env": [{ "name": "A", "value": "2" }] }));
    assert_eq!(
        transfer.warning().unwrap(),
        r#"a value of the class is not set, because "velero" holds .env[name="MINE"]"#
    );
}

#[test]
fn c34_without_repair_a_dropped_element_stays_if_we_hold_only_its_key() {
    let key = ["env/A=/.", "env/A=/name"];
    let theirs = updated(&["env/A=/value"]);

    let (transfer, _) = without_repair(json!({}), &[ours(&key), theirs.clone()], json!({}), false);
    assert_eq!(entries_after(&transfer).unwrap()[1], updated(&["env/A=/.", "env/A=/name", "env/A=/value"]));
    assert!(transfer.protects());

    // It goes if we hold a value in it, or if no other manager has anything in it.
    for entries in [[ours(&[&key[..], &["env/A=/more"]].concat()), theirs], [ours(&key), updated(&["other"])]] {
        let (transfer, _) = without_repair(json!({}), &entries, json!({ "env": [] }), false);
        assert_eq!((transfer.patch(), transfer.warning()), (None, None));
    }
}

#[test]
fn c34_without_repair_a_dropped_probe_that_a_team_has_tuned_stays_with_its_handler() {
    let entries = [ours(&["readinessProbe/httpGet/port"]), updated(&["readinessProbe/timeoutSeconds"])];
    let (transfer, _) = without_repair(json!({}), &entries, json!({}), false);
    assert_eq!(
        entries_after(&transfer).unwrap()[1],
        updated(&["readinessProbe/httpGet/port", "readinessProbe/timeoutSeconds"])
    );
}

#[test]
fn c34_under_report_an_element_of_a_team_is_applied_only_to_conflict() {
    let content = json!({ "env": [{ "name": "MINE", "value": "team" }] });
    let entries = [ours(&["name"]), updated(&["env/MINE=/.", "env/MINE=/value"])];
    let other = json!({ "env": [{ "name": "MINE", "value": "class" }] });

    assert_eq!(without_repair(content.clone(), &entries, content.clone(), false).1, json!({ "env": [] }));
    assert_eq!(without_repair(content, &entries, other.clone(), false).1, other);
}

#[test]
fn c34_a_shared_value_follows_an_edit_unless_its_manager_keeps_its_fields() {
    let both = ["data/changed", "data/same"];
    let content = json!({ "data": { "changed": "1", "same": "1" } });
    let manifest = json!({ "data": { "changed": "2", "same": "1" } });

    let (transfer, body) = without_repair(content.clone(), &[ours(&both), updated(&both)], manifest.clone(), true);
    assert_eq!(entries_after(&transfer), Some(vec![ours(&both), updated(&["data/same"])]));
    assert_eq!(body, manifest);

    let entries = [ours(&both), updated(&both), entry("tuner", "Apply", &both)];
    let (transfer, body) = without_repair(content, &entries, manifest, true);
    assert_eq!(transfer.patch(), None);
    assert_eq!(body, json!({ "data": { "same": "1" } }));
}

#[test]
fn c34_an_empty_map_is_a_value_of_others_only_after_a_conflict() {
    let object = live(json!({ "selector": {} }), &[ours(&["name"]), updated(&["selector"])]);
    let manifest = json!({ "selector": { "app": "web" } });
    for (after_conflict, expected) in [(false, manifest.clone()), (true, json!({}))] {
        let mut body = manifest.clone();
        Transfer::for_edit_beside_others(&object, &mut body, true, after_conflict);
        assert_eq!(body, expected);
    }
}

#[test]
fn c34_replicas_that_no_entry_holds_are_a_teams_unless_they_are_the_default() {
    let workload = |replicas: u8| json!({ "apiVersion": "apps/v1", "spec": { "replicas": replicas, "paused": false } });
    let applied =
        |replicas| without_repair(workload(replicas), &[ours(&["spec/paused"])], workload(2), true).1["spec"].take();
    assert_eq!([applied(1), applied(5)], [json!({ "replicas": 2, "paused": false }), json!({ "paused": false })]);
}

#[test]
fn c80_without_managed_fields_each_changed_value_is_overwritten() {
    let live = json!({ "metadata": { "resourceVersion": "1", "labels": { "a": "1" } }, "rules": [1], "same": 1 });
    let result = json!({ "metadata": { "resourceVersion": "2", "labels": { "a": "2" } }, "rules": [2], "same": 1 });
    let paths: Vec<String> = overwritten(&live, &result).into_iter().map(|(_, path)| path).collect();
    assert_eq!(paths, [".metadata.labels.a", ".rules"]);
}

#[test]
fn c80_under_report_a_key_of_string_data_conflicts_only_after_the_patch() {
    let secret = |value: &str| json!({ "kind": "Secret", "data": { "old": value } });
    let entries = [ours(&["data/old"]), entry("helm", "Apply", &["stringData/old"])];
    let conflicts =
        |ignores| without_repair(secret("team"), &entries, secret("class"), ignores).0.conflicts_after_patch();
    assert_eq!([conflicts(false), conflicts(true)], [Some(r#""helm" holds .data.old"#.to_owned()), None]);
}

fn in_version(version: &str, mut entry: Value) -> Value {
    entry["apiVersion"] = json!(version);
    entry
}

#[test]
fn c148_in_a_transfer_an_entry_gets_the_new_version_only_if_the_object_has_all_its_fields() {
    let content = json!({ "apiVersion": "v2", "spec": { "old": 1, "kept": 1 } });
    let renamed = in_version("v1", entry("tuner", "Apply", &["spec/renamed"]));
    let both = ["spec/old", "spec/kept"];
    let object = live(content, &[in_version("v1", ours(&both)), in_version("v1", updated(&both)), renamed.clone()]);

    let mut transfer = Transfer::for_edit(&object, &json!({ "spec": { "kept": 1 } }), None);
    let moved = [in_version("v2", ours(&both)), in_version("v2", updated(&["spec/kept"]))];
    assert_eq!(entries_after(&transfer).unwrap(), [&moved[..], std::slice::from_ref(&renamed)].concat());

    assert!(!transfer.move_to_version_of(&object, Forced::Ours));
    transfer.move_to_version_of(&object, Forced::All);
    assert_eq!(entries_after(&transfer).unwrap()[2], in_version("v2", renamed));
}

#[test]
fn c148_the_updates_of_one_manager_in_two_versions_become_one_entry() {
    let entries = [in_version("v1", updated(&["spec/a"])), in_version("v2", updated(&["spec/b"]))];
    let mut transfer = Transfer::default();
    transfer.move_to_version_of(&live(json!({ "apiVersion": "v2" }), &entries), Forced::All);
    assert_eq!(entries_after(&transfer), Some(vec![in_version("v2", updated(&["spec/a", "spec/b"]))]));
}

#[test]
fn c148_our_keys_are_removed_first_only_from_a_map_that_nothing_else_fills() {
    let content = json!({ "spec": { "alone": { "a": 1 }, "beside": { "a": 1, "mine": 1 }, "port": 80 } });
    let object =
        live(content, &[ours(&["spec/alone/a", "spec/beside/a", "spec/port"]), updated(&["spec/beside/mine"])]);
    let manifest = json!({ "spec": { "alone": {}, "beside": {}, "port": 53 } });

    let mut transfer = Transfer::for_edit(&object, &manifest, None);
    assert!(transfer.empty_maps(&object, &manifest));
    assert_eq!(transfer.patch().unwrap()["spec"], json!({ "alone": { "a": null } }));
    assert_eq!(transfer.patch().unwrap()["metadata"]["resourceVersion"], "7");

    let whole = json!({ "alone": { "a": null }, "beside": { "a": null }, "port": 53 });
    assert_eq!(transfer.whole_edit(&object, &manifest)["spec"], whole);
}

#[test]
fn c148_the_whole_edit_keeps_the_elements_of_a_team_in_its_lists() {
    let variable = |name: &str, value: &str| json!({ "name": name, "value": value });
    let content = json!({ "env": [variable("OLD", "1"), variable("MINE", "1"), variable("A", "1")] });
    let entries = [ours(&["env/OLD=/.", "env/A=/.", "env/A=/value"]), updated(&["env/OLD=/.", "env/MINE=/."])];
    let object = live(content, &entries);
    let manifest = repaired(json!({ "env": [variable("A", "2"), variable("NEW", "2")] }));

    let patch = Transfer::for_edit(&object, &manifest, None).whole_edit(&object, &manifest);
    assert_eq!(patch["env"], json!([variable("MINE", "1"), variable("A", "2"), variable("NEW", "2")]));
}

#[test]
fn c80_a_value_is_overwritten_if_it_changes_and_only_another_manager_holds_it() {
    let content = json!({
        "nodeSelector": { "pool": "team" }, "image": "one", "replicas": 3,
        "containers": [{ "name": "side", "env": [{ "name": "MINE", "value": "secret" }] }],
    });
    let theirs = updated(&["nodeSelector", "image", "replicas", "containers/side=/env/MINE=/value"]);
    let object = live(content, &[ours(&["image", "containers/side=/."]), theirs]);

    let result = json!({ "nodeSelector": { "os": "linux" }, "image": "two", "replicas": 3 });
    let fields: Vec<_> =
        overwritten(&object, &result).into_iter().map(|(manager, field)| format!("{manager} {field}")).collect();
    assert_eq!(fields, [r#"velero .containers[name="side"].env"#, "velero .nodeSelector"]);
}

/// Keys of maps, some of them nested.
const KEYS: [&str; 6] = ["data/a", "data/b", "spec/x/a", "spec/x/b", "spec/y/z/a", "size"];

fn some_keys() -> impl Strategy<Value = Vec<&'static str>> {
    proptest::sample::subsequence(KEYS.to_vec(), 0..=KEYS.len())
}

proptest! {
    #[test]
    fn c148_an_entry_loses_exactly_the_dropped_keys(before in some_keys(), after in some_keys(), theirs in some_keys()) {
        let mut manifest = json!({});
        for key in &after {
            *key.split('/').fold(&mut manifest, |map, name| &mut map[name]) = json!("1");
        }
        let our_entry = ours(&[&before[..], &["name"]].concat());
        let entries = [our_entry.clone(), updated(&theirs)];
        let transfer = edit(&entries, manifest);

        let mut expected = theirs.clone();
        expected.retain(|key| after.contains(key) || !before.contains(key));
        let found = entries_after(&transfer).unwrap_or_else(|| entries.to_vec());
        let their_fields = found.get(1).map(|entry| paths(&entry["fieldsV1"], usize::MAX));
        prop_assert_eq!(their_fields.unwrap_or_default(), paths(&fields(&expected), usize::MAX));
        prop_assert_eq!(&found[0], &our_entry);

        // Only shared objects are read before an edit.
        let is_shared = shares_fields(&our_entry["fieldsV1"], &fields(&theirs));
        prop_assert_eq!(is_shared, theirs.iter().any(|key| before.contains(key)));
    }
}
