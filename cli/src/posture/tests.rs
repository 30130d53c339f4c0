//! The row of the namespace `shop`, from different objects and with different knowledge.

mod accept;

use nsclass_shared::config::Config;
use serde_json::{Value, json};

use super::{
    management::{Binding, Management},
    *,
};
use crate::{
    guardrails::traffic::policy::is_other_policy,
    posture::objects::{Listed, LiveObjects, OtherKind},
};

const DENY: &str = "policyTypes: [Ingress, Egress]";

fn listed(specs: &[&str]) -> Listed {
    let object = |(index, spec)| {
        let spec: Value = serde_saphyr::from_str(&format!("{{{spec}}}")).unwrap();
        let object = json!({ "metadata": { "name": format!("p{index}"), "namespace": "shop" }, "spec": spec });
        serde_json::from_str(&object.to_string()).unwrap()
    };
    Listed::new(specs.iter().enumerate().map(object).collect())
}

/// At first, the namespace passes every check.
struct Scene {
    metadata: Value,
    binding: Value,
    objects: LiveObjects,
    management: Management,
}

impl Scene {
    fn table(edit: impl FnOnce(&mut Self)) -> Table {
        let labels =
            json!({ "nsclass.io/name": "team", "env": "prod", "pod-security.kubernetes.io/enforce": "baseline" });
        let time = "2027-01-01T00:00:00Z";
        let ready = json!({ "type": "Ready", "status": "True", "reason": "BindingRecorded", "message": "", "lastTransitionTime": time });
        let config = Config::parse("scope: { namespaceSelector: { matchLabels: { env: prod } } }").unwrap();
        let mut scene = Self {
            metadata: json!({ "name": "shop", "uid": "1", "labels": labels }),
            binding: json!({
                "metadata": {}, "spec": { "namespaceName": "shop", "className": "team", "instance": "default" },
                "status": { "requestedClass": "team", "observedNamespaceUID": "1", "conditions": [ready] },
            }),
            objects: LiveObjects {
                policies: listed(&[DENY]),
                quotas: listed(&["hard: {cpu: 8}"]),
                ..LiveObjects::default()
            },
            management: Management {
                settings: config.settings().unwrap(),
                is_absent: false,
                knows_scope: true,
                bindings: Some([].into()),
                has_leader: Some(true),
                notes: Vec::new(),
            },
        };
        edit(&mut scene);

        if let Some(bindings) = &mut scene.management.bindings {
            bindings.insert("shop".to_owned(), Binding::of(serde_json::from_value(scene.binding).unwrap(), "default"));
        }
        let namespace = serde_json::from_value(json!({ "metadata": scene.metadata })).unwrap();
        Table::new(&[namespace], &scene.objects, &scene.management)
    }
}

/// Checks the text of a column, and the exit code for all checks.
#[track_caller]
fn expect(column: Check, text: &str, code: u8, edit: impl FnOnce(&mut Scene)) {
    let table = Scene::table(edit);
    assert_eq!((table.rows[0].text(column), table.judge(&Check::ALL).0), (text, code));
}

#[test]
fn c144_all_policies_together_decide_and_the_notes_name_what_opens() {
    let opens = "ingress by p1 (in no class)";
    for (specs, verdicts, note) in [
        (&[][..], ["open", "open"], ""),
        (&["podSelector: {matchLabels: {app: a}}"], ["open", "open"], "no ingress policy selects all pods"),
        (&[DENY, "ingress: [{}]"], ["open", "limited"], opens),
        (
            &[DENY, "ingress: [{from: [{namespaceSelector: {}, podSelector: {matchLabels: {a: b}}}]}]"],
            ["open", "limited"],
            opens,
        ),
        (&[DENY, "ingress: [{ports: [{port: 53}]}]"], ["exposed", "limited"], "ingress by p1 (in no class) on TCP 53"),
        (
            &[DENY, "podSelector: {matchLabels: {app: a}}, ingress: [{}]"],
            ["exposed", "limited"],
            "ingress by p1 (in no class) on all ports of some pods",
        ),
        (
            &[DENY, "egress: [{ports: [{port: 53}, {port: 443}]}, {to: [{podSelector: {}}]}]"],
            ["limited", "exposed"],
            "egress by p1 (in no class) on TCP 443",
        ),
        (
            &[DENY, "egress: [{ports: [{port: 80}, {port: 81}, {port: 82}, {port: 1000, endPort: 9000}]}]"],
            ["limited", "exposed"],
            "egress by p1 (in no class) on TCP 1000-9000, TCP 80, TCP 81 and 1 more",
        ),
        (&[DENY, "egress: [{ports: [{port: 53}]}]"], ["limited", "limited"], ""),
        (
            &[DENY, "egress: [{to: [{ipBlock: {cidr: 192.0.2.0/24}}]}]"],
            ["limited", "limited"],
            "egress to 192.0.2.0/24",
        ),
    ] {
        let row = &Scene::table(|scene| scene.objects.policies = listed(specs)).rows[0];
        assert_eq!([row.text(Check::Ingress), row.text(Check::Egress)], verdicts, "{specs:?}");
        assert_eq!(row.verdicts.notes.concat(), note);
    }
}

#[test]
fn c146_only_a_quota_without_a_scope_for_cpu_or_memory_passes_and_only_two_levels() {
    for (specs, text, code) in [
        (&["hard: {cpu: 8, memory: 16Gi}", "hard: {requests.cpu: 4}"][..], "cpu 4, memory 16Gi", 0),
        (&["hard: {limits.memory: 1Gi, pods: 5}"], "limits.memory 1Gi, pods 5", 0),
        (&["hard: {cpu: 8}, scopes: [Terminating]"], "only others", 3),
        (&["hard: {cpu: 8, limits.cpu: 9, memory: 1Gi, pods: 5, secrets: 1}"], "cpu 8, memory 1Gi, pods 5", 0),
        (&["hard: {pods: 5}"], "only pods 5", 3),
        (&[""], "none", 3),
    ] {
        expect(Check::Quota, text, code, |scene| scene.objects.quotas = listed(specs));
    }
    for (level, code) in [("restricted", 0), ("privileged", 3), ("Restricted", 3)] {
        expect(Check::PodSecurity, level, code, |scene| {
            scene.metadata["labels"]["pod-security.kubernetes.io/enforce"] = json!(level);
        });
    }
}

#[test]
fn c143_a_namespace_is_ready_only_with_a_current_binding_and_a_leader() {
    let state = Check::NotReady;
    expect(state, "ready", 0, |_| {});
    expect(state, "stale", 3, |scene| scene.management.has_leader = Some(false));
    expect(state, "waiting", 3, |scene| scene.metadata["labels"]["nsclass.io/name"] = json!("other"));
    expect(state, "waiting", 3, |scene| scene.metadata["uid"] = json!("2"));
    expect(state, "failing", 3, |scene| scene.binding["status"]["inventory"] = json!("damaged"));
    expect(state, "no-class", 3, |scene| scene.metadata["labels"]["nsclass.io/name"] = json!(""));
    expect(state, "suspended", 3, |scene| scene.metadata["annotations"] = json!({ "nsclass.io/suspend": "true" }));
}

#[test]
fn c146_only_namespaces_in_scope_and_those_that_left_it_with_a_class_are_judged() {
    let state = Check::NotReady;
    expect(state, "out-of-scope", 3, |scene| scene.metadata["labels"]["env"] = json!("dev"));
    expect(state, "out-of-scope", 2, |scene| scene.metadata = json!({ "name": "lab" }));
    expect(state, "ready", 0, |scene| {
        scene.management.knows_scope = false;
        scene.metadata["labels"]["env"] = json!("dev");
    });
    expect(state, "reserved", 2, |scene| scene.metadata["name"] = json!("default"));
    expect(state, "other-instance", 2, |scene| scene.binding["spec"]["instance"] = json!("blue"));
    expect(state, "terminating", 2, |scene| scene.metadata["deletionTimestamp"] = json!("2027-01-01T00:00:00Z"));
}

#[test]
fn c145_what_is_not_known_never_passes_and_hides_no_gap() {
    expect(Check::NotReady, "unknown", 2, |scene| scene.management.has_leader = None);
    expect(Check::NotReady, "unknown", 2, |scene| scene.management.bindings = None);
    expect(Check::Egress, "limited?", 2, |scene| {
        scene.objects.policies = listed(&[DENY, "policyTypes: [Ingress], egress: [{}]"]);
    });
    expect(Check::Quota, "unknown", 2, |scene| scene.objects.quotas = Listed::default());
    expect(Check::Egress, "unknown", 2, |scene| scene.objects.policies = listed(&[DENY, "newerField: 1"]));
    expect(Check::Egress, "unknown", 3, |scene| {
        scene.objects = LiveObjects { quotas: listed(&[]), ..LiveObjects::default() }
    });

    let without_scope = Scene::table(|scene| {
        scene.management.knows_scope = false;
        scene.metadata["name"] = json!("default");
    });
    assert_eq!(without_scope.judge(&[Check::Quota]), (2, vec!["quota is uncertain in default".to_owned()]));

    for (place, is_only_for_egress, ingress, code) in [
        (Some("shop"), false, "limited?", 2),
        (None, false, "limited?", 2),
        (None, true, "limited", 2),
        (Some("lab"), false, "limited", 0),
    ] {
        let namespaces = place.map(|name| [name.to_owned()].into());
        let kind = OtherKind { name: "others".to_owned(), is_only_for_egress, is_listed: true, namespaces };
        expect(Check::Ingress, ingress, code, |scene| scene.objects.other_kinds.push(kind));
    }
}

#[test]
fn c145_a_mistyped_instance_hides_no_gap() {
    let table = Scene::table(|scene| {
        scene.management.knows_scope = false;
        scene.binding["spec"]["instance"] = json!("blue");
        scene.objects.quotas = listed(&[]);
    });

    assert_eq!(table.judge(&[Check::Quota]), (2, vec!["quota is uncertain in shop".to_owned()]));
}

#[test]
fn c146_a_namespace_that_has_left_its_class_and_the_scope_fails_only_no_class() {
    let table = Scene::table(|scene| scene.metadata["labels"] = json!({}));

    assert_eq!(table.judge(&[Check::NoClass, Check::NotReady]), (3, vec!["no-class fails in shop".to_owned()]));
}

#[test]
fn c143_json_names_the_limits_that_the_table_leaves_out() {
    let row = &Scene::table(|scene| scene.objects.quotas = listed(&["hard: {secrets: 5}"])).rows[0];

    assert_eq!(row.text(Check::Quota), "only others");
    assert_eq!(json!(row)["quota"]["verdict"], "only secrets 5");
}

#[test]
fn c145_a_kind_that_is_only_named_like_a_policy_adds_no_doubt() {
    assert!(!is_other_policy("controlplane.antrea.io", "NetworkPolicy"));
    assert!(!is_other_policy("spdx.softwarecomposition.kubescape.io", "GeneratedNetworkPolicy"));
    assert!(!is_other_policy("constraints.gatekeeper.sh", "K8sRequireNetworkPolicy"));
    assert!(is_other_policy("crd.antrea.io", "NetworkPolicy"));
}

#[tokio::test]
async fn c145_a_discovery_without_any_group_is_a_failure() {
    let server = tower::service_fn(|_: http::Request<kube::client::Body>| {
        let body = kube::client::Body::from(br#"{"metadata": {}, "items": []}"#.to_vec());
        std::future::ready(Ok::<_, std::io::Error>(http::Response::new(body)))
    });
    let client = Client::new(server, "default");
    let objects = read::Lists::new(&client, None).await.objects(false).await;

    assert!(objects.notes.concat().contains("discovery shows no API group"), "{:?}", objects.notes);
    assert!(!objects.other_kinds[0].is_listed);
}
