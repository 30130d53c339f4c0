use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::{
    ResourceExt,
    core::{ApiResource, DynamicObject},
};
use nsclass_shared::{
    api::{ClaimSpec, NamespaceClass},
    config::Config,
};
use serde_json::json;

use super::*;
use crate::{
    catalog::ClassSnapshot,
    testing::{manifest, scope},
};

fn quota(name: &str, spec: &Value) -> Value {
    manifest("v1", "ResourceQuota", name, json!({ "spec": spec }))
}

fn home(budget: &str, claims: &[&str]) -> Home {
    let labels = json!({ "claims.nsclass.io/std": "9", "var.nsclass.io/cpu": "1500m", "zone": "a", "other": "x" });
    let metadata = json!({ "name": "blue", "labels": labels, "annotations": { "nsclass.io/budget": budget } });
    let spec = ClaimSpec { class_name: "std".into(), ttl: "2h".parse().ok(), ..ClaimSpec::default() };
    let claims = claims.iter().map(|name| ((*name).to_owned(), NamespaceClaim::new(name, spec.clone()))).collect();
    Home {
        name: "blue".into(),
        namespace: serde_json::from_value(json!({ "metadata": metadata })).ok(),
        claims,
        ..Home::default()
    }
}

fn decide(home: &Home, spec: &Value, config: &str, hours: i64) -> Decision {
    let settings = &Config::parse(config).unwrap().settings().unwrap();
    let class = DynamicObject::new("std", &ApiResource::erase::<NamespaceClass>(&())).data(json!({ "spec": spec }));
    let catalog = &ClassSnapshot::new([class], settings, &scope, "");
    home.decide(Rules {
        catalog,
        settings,
        teams: &nsclass_shared::class::parse::team::Teams::default(),
        now: Timestamp::from_second(hours * 3600).unwrap(),
    })
}

fn class() -> Value {
    let guarded = json!({ "hard": { "cpu": "{{ .Namespace.Labels.var.nsclass.io/cpu }}", "memory": "1Gi" } });
    let open = json!({ "hard": { "pods": r#"{{ .Namespace.Labels.pods | default "1" }}"# } });
    let scoped = json!({ "hard": { "cpu": 0, "limits.cpu": 1 }, "scopes": ["Terminating"] });
    json!({ "resources": [quota("a", &guarded), quota("b", &json!({ "hard": { "requests.cpu": 8 } })), quota("c", &open), quota("d", &scoped)] })
}

fn said(decision: &Decision) -> String {
    decision.statuses.values().map(|status| status.conditions[0].message.as_str()).collect()
}

#[test]
fn c113_a_namespace_costs_its_smallest_firm_quota() {
    for (budget, admitted, words) in [
        ("requests.cpu=3", 2, "it needs 1500m requests.cpu: 3 of 3 used, by blue--a with 1500m, blue--b with 1500m"),
        ("cpu=9, memory=2G", 1, "1Gi of 2G used"),
        ("pods=9", 0, "does not limit it"),
        ("limits.cpu=9", 0, "does not limit it"),
        ("cpu=1,requests.cpu=9", 0, "twice"),
        ("cpu=-1", 0, "cannot be read"),
        ("cpu=1e2147483647", 0, "cannot be read"),
        ("", 0, "cannot be read"),
    ] {
        let decision = decide(&home(budget, &["blue--a", "blue--b", "blue--c"]), &class(), "", 0);
        assert!(decision.writes.len() == admitted && said(&decision).contains(words), "{budget}: {decision:?}");
    }
}

#[test]
fn c113_c128_an_optional_entry_of_a_quota_limits_nothing_for_a_budget() {
    let hard = json!({ "hard": { "cpu": "{{ .Inputs.cpu | optional }}", "memory": "1Gi" } });
    let class = json!({ "inputs": { "cpu": { "type": "quantity" } }, "resources": [quota("a", &hard)] });
    for (budget, admitted) in [("cpu=9", 0), ("memory=9Gi", 1)] {
        let decision = decide(&home(budget, &["blue--a"]), &class, "", 0);
        assert_eq!(decision.writes.len(), admitted, "{budget}: {decision:?}");
    }
}

#[test]
fn c110_c111_the_controller_refuses_without_the_policies_too() {
    let with = |field: &str, value: Value| json!({ "resources": class()["resources"], field: value });
    let usual = || home("cpu=9", &["blue--a"]);
    for (home, class, config, words) in [
        (home("cpu=9", &["red--a", "blue--a.b", "blue"]), class(), "", "HOME--ANYTHING"),
        (usual(), with("claims", json!({ "maxTTL": "1h" })), "", "at most 1h"),
        (usual(), with("drift", json!("Report")), "", "does not limit it"),
        (usual(), with("includes", json!(["none"])), "", "not accepted"),
        (usual(), class(), "scope: { namespaces: [blue] }", "does not manage"),
        (Home { is_in_doubt: true, ..usual() }, class(), "", "no answer"),
    ] {
        let decision = decide(&home, &class, config, 0);
        assert!(decision.writes.is_empty() && said(&decision).contains(words), "{words}: {decision:?}");
    }
}

#[test]
fn c112_c114_a_namespace_gets_the_keys_of_its_home_and_its_claim_goes_a_week_after_it() {
    let mut home = home("cpu=9", &["blue--a"]);
    let config = "scope: { namespaceSelector: { matchLabels: { zone: a } } }";
    let (name, Write::Create(metadata)) = decide(&home, &class(), config, 0).writes.remove(0) else { panic!() };
    let namespace = WatchedNamespace { metadata: *metadata, ..WatchedNamespace::default() };
    let keys = ["kubernetes.io/metadata.name", "nsclass.io/home", "nsclass.io/name", "var.nsclass.io/cpu", "zone"];
    assert!(namespace.labels().keys().eq(keys));
    home.members.insert(name.clone(), namespace);
    let mut early = decide(&home, &class(), config, 1);
    assert_eq!(Vec::from_iter(early.times), [Timestamp::from_second(5400).unwrap()]);
    home.claims.get_mut(&name).unwrap().status = early.statuses.remove(&name);
    assert_eq!(decide(&home, &class(), config, 2).writes, [(name.clone(), Write::Expire)]);
    home.members.clear();
    assert_eq!(decide(&home, &class(), config, 169).writes, []);
    assert_eq!(decide(&home, &class(), config, 170).writes, [(name, Write::Forget)]);
    home.unlicensed = Some(Unlicensed::All(String::new()));
    assert_eq!(decide(&home, &class(), config, 170).writes, []);
}

#[test]
fn c38_a_claim_keeps_the_text_of_a_denial_until_it_is_changed() {
    let mut home = home("cpu=9", &["blue--a"]);
    for (generation, denial, shown) in [(1, "no, ref abc", "abc"), (1, "no, ref xyz", "abc"), (2, "no, ref new", "new")]
    {
        home.failed.insert("blue--a".into(), denial.into());
        home.claims.get_mut("blue--a").unwrap().metadata.generation = Some(generation);
        let decision = settle(&mut home, &class(), 0);
        assert_eq!((said(&decision), decision.is_waiting), (format!("no, ref {shown}"), true));
    }
}

/// Carries out the writes and statuses of a decision.
fn settle(home: &mut Home, spec: &Value, hours: i64) -> Decision {
    loop {
        let decision = decide(home, spec, "", hours);
        for (name, write) in &decision.writes {
            match write {
                Write::Create(metadata) => {
                    home.members
                        .insert(name.clone(), WatchedNamespace { metadata: *metadata.clone(), ..Default::default() });
                }
                Write::Patch(patch) => {
                    let member = home.members.get_mut(name).unwrap();
                    merge(member.labels_mut(), &patch["metadata"]["labels"]);
                    merge(member.annotations_mut(), &patch["metadata"]["annotations"]);
                }
                Write::Expire => drop(home.members.remove(name)),
                Write::Forget => drop(home.claims.remove(name)),
            }
        }
        if decision.writes.is_empty() {
            for (name, claim) in &mut home.claims {
                merge(claim.annotations_mut(), decision.marks.get(name).unwrap_or(&Value::Null));
                claim.status = decision.statuses.get(name).cloned();
            }
            return decision;
        }
    }
}

fn merge(map: &mut BTreeMap<String, String>, patch: &Value) {
    for (key, value) in patch.as_object().into_iter().flatten() {
        map.remove(key);
        map.extend(value.as_str().map(|value| (key.clone(), value.to_owned())));
    }
}

#[test]
fn c112_a_home_removes_only_the_keys_that_it_has_copied() {
    let mut home = home("cpu=9", &["blue--a"]);
    let key = "var.nsclass.io/team";
    merge(home.namespace.as_mut().unwrap().annotations_mut(), &json!({ key: "home" }));
    settle(&mut home, &class(), 0);
    merge(home.members.get_mut("blue--a").unwrap().labels_mut(), &json!({ key: "own" }));
    for (label, annotation, expected) in [
        (None, Some("home"), Some("own")),
        (None, None, Some("own")),
        (Some("x"), Some("y"), Some("x")),
        (None, Some("y"), None),
    ] {
        merge(home.namespace.as_mut().unwrap().labels_mut(), &json!({ key: label }));
        merge(home.namespace.as_mut().unwrap().annotations_mut(), &json!({ key: annotation }));
        settle(&mut home, &class(), 0);
        let member = &home.members["blue--a"];
        assert_eq!(
            [member.labels(), member.annotations()].map(|keys| keys.get(key).map(String::as_str)),
            [expected, annotation]
        );
    }
}

#[test]
fn c113_a_namespace_counts_after_an_admin_gave_it_another_class() {
    let mut home = home("cpu=9", &["blue--a"]);
    merge(home.namespace.as_mut().unwrap().labels_mut(), &json!({ "claims.nsclass.io/std": "1" }));
    settle(&mut home, &class(), 0);
    merge(home.members.get_mut("blue--a").unwrap().labels_mut(), &json!({ "nsclass.io/name": "other" }));
    let claim = home.claims["blue--a"].clone();
    home.claims.insert("blue--b".into(), NamespaceClaim::new("blue--b", claim.spec));
    for _ in 0..2 {
        assert!(said(&settle(&mut home, &class(), 0)).contains("class std: 1 of 1 namespace used"));
        home.claims.remove("blue--a");
    }
}

#[test]
fn c115_only_an_admin_mends_a_namespace_with_a_class_that_the_home_cannot_claim() {
    let mut home = home("cpu=9", &["blue--a"]);
    merge(home.namespace.as_mut().unwrap().labels_mut(), &json!({ "claims.nsclass.io/second": "1" }));
    settle(&mut home, &class(), 0);
    for (label, words) in [
        (Some("second"), "create the claim again"),
        (Some("other"), "ask an admin to give it the class"),
        (None, "ask an admin to give it the class"),
        (Some("std"), "the objects of its class are being created"),
    ] {
        merge(home.members.get_mut("blue--a").unwrap().labels_mut(), &json!({ "nsclass.io/name": label }));
        let said = said(&settle(&mut home, &class(), 0));
        assert!(said.contains(words), "{label:?}: {said}");
    }
}

#[test]
fn c114_waiting_ends_with_the_ttl_and_a_restored_expired_claim_stays_expired() {
    let mut home = home("cpu=1500m", &["blue--a", "blue--b"]);
    for hours in [0, 1, 2, 3] {
        let said = said(&settle(&mut home, &class(), hours));
        assert_eq!(
            (home.members.len(), said.matches("the ttl ended").count()),
            if hours < 2 { (1, 0) } else { (0, 2) }
        );
        if hours == 2 {
            for claim in home.claims.values_mut() {
                claim.status = None;
            }
        }
    }
    home.claims.get_mut("blue--b").unwrap().spec.renewal = "again".into();
    settle(&mut home, &class(), 3);
    assert!(home.members.keys().eq(["blue--b"]));
}

#[test]
fn c117_a_restored_claim_has_the_mark_kept_until_its_namespace_has_come_and_gone() {
    let mut home = home("cpu=1", &["blue--a"]);
    merge(home.claims.get_mut("blue--a").unwrap().annotations_mut(), &json!({ "nsclass.io/kept": "true" }));
    for (hours, words) in [(0, "it needs 1500m"), (2, "the ttl ended")] {
        assert!(said(&settle(&mut home, &class(), hours)).contains(words));
        assert_eq!(decide(&home, &class(), "", hours).marks, BTreeMap::new());
    }
    merge(home.namespace.as_mut().unwrap().annotations_mut(), &json!({ "nsclass.io/budget": "cpu=9" }));
    for (renewal, expected) in [("first", true), ("second", false)] {
        home.claims.get_mut("blue--a").unwrap().spec.renewal = renewal.into();
        settle(&mut home, &class(), 3);
        assert_eq!(is_kept(&home.members.remove("blue--a").unwrap()), expected);
        assert!(said(&settle(&mut home, &class(), 3)).contains("the namespace was deleted"));
    }
}

#[test]
fn c117_an_admin_can_mark_a_namespace_without_a_ttl_as_kept() {
    let mut home = home("cpu=9", &["blue--a"]);
    home.claims.get_mut("blue--a").unwrap().spec.ttl = None;
    settle(&mut home, &class(), 0);
    assert!(!is_kept(&home.members["blue--a"]));
    merge(home.members.get_mut("blue--a").unwrap().annotations_mut(), &json!({ "nsclass.io/kept": "true" }));
    settle(&mut home, &class(), 0);
    assert!(is_kept(&home.members["blue--a"]) && home.claims["blue--a"].annotations().contains_key("nsclass.io/kept"));
}

#[test]
fn c117_a_renewal_that_cannot_be_written_counts_once() {
    let mut home = home("cpu=9", &["blue--a"]);
    settle(&mut home, &class(), 0);
    home.claims.get_mut("blue--a").unwrap().spec.renewal = "again".into();
    home.failed.insert("blue--a".into(), String::new());
    settle(&mut home, &class(), 1);
    home.failed.clear();
    assert!(matches!(decide(&home, &class(), "", 2).writes[..], [(_, Write::Patch(_))]));
    assert!(matches!(decide(&home, &class(), "", 3).writes[..], [(_, Write::Expire)]));
}

#[test]
fn c112_a_former_home_only_withdraws_unless_it_is_newer_than_the_namespace() {
    let key = "var.nsclass.io/readers";
    let new = "var.nsclass.io/new";
    for (before, created, value, expected) in [
        ("a, b", 0, Some("a, b"), Some("a, b")),
        ("a, b", 0, Some("c,b,a"), Some("a,b")),
        ("a, b", 1, Some("b\nc"), Some("b")),
        (r#"["a","b,c"]"#, 0, Some(r#"["b,c","d"]"#), Some(r#"["b,c"]"#)),
        ("a", 0, Some("c"), None),
        ("a", 0, None, None),
        ("a", 2, None, Some("a")),
    ] {
        let mut home = home("cpu=9", &["blue--a"]);
        merge(home.namespace.as_mut().unwrap().annotations_mut(), &json!({ key: before }));
        settle(&mut home, &class(), 0);
        let at = |second| Some(Time(Timestamp::from_second(second).unwrap()));
        home.members.get_mut("blue--a").unwrap().metadata.creation_timestamp = at(1);
        let own = home.namespace.as_mut().unwrap();
        own.metadata.creation_timestamp = at(created);
        merge(own.labels_mut(), &json!({ "claims.nsclass.io/std": null, new: "x" }));
        merge(own.annotations_mut(), &json!({ key: value }));
        settle(&mut home, &class(), 0);
        let member = &home.members["blue--a"];
        assert_eq!(member.annotations().get(key).map(String::as_str), expected, "{value:?}");
        assert!(member.labels().contains_key("var.nsclass.io/cpu") && !member.labels().contains_key(new));
    }
}

#[test]
fn c112_a_former_home_gives_no_default_and_withdraws_neither_a_setting_nor_an_unreadable_list() {
    let mut class = class();
    class["inputs"] = json!({ "readers": { "type": "list", "default": ["everyone"] }, "zone": {}, "mail": {} });
    let rule = json!({ "spec": { "egress": [{ "nsclass.io/when": ".Inputs.mail!=a" }] } });
    class["resources"].as_array_mut().unwrap().push(manifest("networking.k8s.io/v1", "NetworkPolicy", "out", rule));
    let metadata = json!({ "name": "zoned", "annotations": { "nsclass.io/when": ".Inputs.zone=a" } });
    class["resources"]
        .as_array_mut()
        .unwrap()
        .push(json!({ "apiVersion": "v1", "kind": "LimitRange", "metadata": metadata }));
    let readers = "var.nsclass.io/readers";
    let zone = "var.nsclass.io/zone";
    for (key, value, expected) in [
        (readers, Some("b"), ""),
        (readers, None, ""),
        (readers, Some(r#"["a""#), "a"),
        (zone, Some("A"), "a"),
        (zone, None, "a"),
        ("var.nsclass.io/mail", None, "a"),
    ] {
        let mut home = home("cpu=9", &["blue--a"]);
        merge(home.namespace.as_mut().unwrap().annotations_mut(), &json!({ key: "a" }));
        settle(&mut home, &class, 0);
        home.members.get_mut("blue--a").unwrap().metadata.creation_timestamp = Some(Time(Timestamp::UNIX_EPOCH));
        let own = home.namespace.as_mut().unwrap();
        own.metadata.creation_timestamp = Some(Time(Timestamp::UNIX_EPOCH));
        merge(own.labels_mut(), &json!({ "claims.nsclass.io/std": null }));
        merge(own.annotations_mut(), &json!({ key: value }));
        settle(&mut home, &class, 0);
        assert_eq!(home.members["blue--a"].annotations()[key], expected);
        let withdrawn = nsclass_shared::class::render::keys::lagging_keys(home.members["blue--a"].annotations());
        assert_eq!(withdrawn.collect::<Vec<_>>(), [key], "{value:?}");
    }
}

#[test]
fn c112_a_former_home_withdraws_the_elements_of_a_list_that_only_a_grant_tests() {
    let readers = "var.nsclass.io/readers";
    let mut class = class();
    class["inputs"] = json!({ "readers": { "type": "list" } });
    let mut grant = crate::testing::role_binding("auditors");
    grant["metadata"]["annotations"] = json!({ "nsclass.io/when": ".Inputs.readers" });
    class["resources"].as_array_mut().unwrap().push(grant);

    let mut home = home("cpu=9", &["blue--a"]);
    merge(home.namespace.as_mut().unwrap().annotations_mut(), &json!({ readers: "a,b" }));
    settle(&mut home, &class, 0);
    home.members.get_mut("blue--a").unwrap().metadata.creation_timestamp = Some(Time(Timestamp::UNIX_EPOCH));

    let former_home = home.namespace.as_mut().unwrap();
    former_home.metadata.creation_timestamp = Some(Time(Timestamp::UNIX_EPOCH));
    merge(former_home.labels_mut(), &json!({ "claims.nsclass.io/std": null }));
    merge(former_home.annotations_mut(), &json!({ readers: "b,c" }));
    settle(&mut home, &class, 0);

    assert_eq!(home.members["blue--a"].annotations()[readers], "b");
}

/// Changes the claim `blue--a`, whose class allows 9 hours. Returns the ttl of its namespace, the hour of its end, and
/// the reason.
fn push(home: &mut Home, ttl: &str, renewal: &str, hours: i64) -> String {
    let spec = &mut home.claims.get_mut("blue--a").unwrap().spec;
    spec.ttl = ttl.parse().ok();
    spec.renewal = renewal.into();
    let decision = settle(home, &json!({ "resources": class()["resources"], "claims": { "maxTTL": "9h" } }), hours);
    let life = Life::of(&home.members["blue--a"]).unwrap();
    let reason = &decision.statuses["blue--a"].conditions[0].reason;
    format!("{} until {}: {reason}", life.ttl, life.expires.unwrap().as_second() / 3600)
}

#[test]
fn c116_c117_a_new_ttl_counts_from_the_next_renewal_and_brings_nothing_forward() {
    let mut home = home("cpu=9", &["blue--a"]);
    for (ttl, renewal, hours, expected) in [
        ("2h", "a", 0, "2h until 2: Creating"),
        ("8h", "a", 1, "2h until 2: Creating"),
        ("8h", "b", 1, "8h until 9: Creating"),
        ("3h", "c", 2, "3h until 9: Creating"),
        ("3h", "d", 7, "3h until 10: Creating"),
        ("10h", "e", 8, "3h until 11: NotAllowed"),
    ] {
        assert_eq!(push(&mut home, ttl, renewal, hours), expected);
    }
    // The limit of another class does not count.
    merge(home.members.get_mut("blue--a").unwrap().labels_mut(), &json!({ "nsclass.io/name": "other" }));
    assert_eq!(push(&mut home, "9h", "f", 8), "3h until 11: Mismatch");
}

#[test]
fn c116_a_claim_never_overrides_the_ttl_of_an_admin() {
    for ttls in [&[Some("5h")][..], &[Some("5h"), Some("2h")], &[None, Some("2h")]] {
        let mut home = home("cpu=9", &["blue--a"]);
        settle(&mut home, &class(), 0);
        for ttl in ttls {
            merge(home.members.get_mut("blue--a").unwrap().annotations_mut(), &json!({ "nsclass.io/ttl": ttl }));
            settle(&mut home, &class(), 0);
        }
        let of_admin = ttls.last().unwrap().unwrap();
        for ttl in ["1h", of_admin, "7h"] {
            let said = push(&mut home, ttl, ttl, 0);
            assert!(said.starts_with(of_admin) && said.ends_with("Creating"), "{ttls:?}: {said}");
        }
    }
}

#[test]
fn c116_a_namespace_of_an_earlier_release_follows_its_claim_if_their_ttls_were_equal() {
    for (stored, expected) in [("2h", "7h until 7: Creating"), ("3h", "3h until 3: Creating")] {
        let mut home = home("cpu=9", &["blue--a"]);
        settle(&mut home, &class(), 0);
        let old = json!({ "nsclass.io/ttl": stored, "nsclass.io/known-ttls": null });
        merge(home.members.get_mut("blue--a").unwrap().annotations_mut(), &old);
        settle(&mut home, &class(), 0);
        assert_eq!(push(&mut home, "7h", "again", 0), expected);
    }
}

#[test]
fn c117_a_stored_time_without_a_ttl_deletes_nothing() {
    for stored in [json!({ "nsclass.io/expires-at": "1970-01-01T00:00:00Z" }), json!({ "nsclass.io/kept": "false" })] {
        let mut home = home("cpu=9", &["blue--a"]);
        home.claims.get_mut("blue--a").unwrap().spec.ttl = None;
        settle(&mut home, &class(), 0);
        merge(home.members.get_mut("blue--a").unwrap().annotations_mut(), &stored);
        settle(&mut home, &class(), 1);
        assert!(is_kept(&home.members["blue--a"]));
    }
}

#[test]
fn c117_a_time_that_has_passed_in_a_backup_starts_again_and_that_of_an_admin_deletes() {
    let mut home = home("cpu=9", &["blue--a"]);
    let create = |home: &mut Home, uid: &str, hours: i64| {
        let metadata = &mut home.members.get_mut("blue--a").unwrap().metadata;
        metadata.uid = Some(uid.to_owned());
        metadata.creation_timestamp = Some(Time(Timestamp::from_second(hours * 3600).unwrap()));
    };
    settle(&mut home, &class(), 0);
    create(&mut home, "first", 0);
    settle(&mut home, &class(), 0);

    create(&mut home, "restored", 48);
    assert_eq!(push(&mut home, "2h", "", 48), "2h until 50: Creating");
    assert_eq!(push(&mut home, "2h", "", 49), "2h until 50: Creating");

    let past = json!({ "nsclass.io/expires-at": "1970-01-01T00:00:00Z" });
    merge(home.members.get_mut("blue--a").unwrap().annotations_mut(), &past);
    assert_eq!(decide(&home, &class(), "", 49).writes, [("blue--a".to_owned(), Write::Expire)]);
}
