use proptest::{prelude::*, sample::select};

use super::{amounts::amounts, *};

const NOW: &str = "2027-01-15T00:00:00Z";

fn quota() -> Value {
    json!({ "kind": QUOTA, "spec": { "hard": { "requests.cpu": "4", "memory": "8Gi", "pods": 10 } } })
}

fn range() -> Value {
    json!({ "kind": RANGE, "spec": { "limits": [{ "type": "Container", "max": { "memory": "2Gi" }, "default": { "memory": "256Mi" } }] } })
}

fn overrides(annotations: &[(&str, &str)]) -> Overrides {
    let annotations = annotations.iter().map(|(key, text)| ((*key).to_owned(), (*text).to_owned())).collect();
    Overrides::of(&annotations, NOW.parse().unwrap())
}

/// The amounts afterwards, or why the override is bad.
fn applied(mut manifest: Value, text: &str) -> String {
    let before = manifest.clone();
    let key = key_of(manifest["kind"].as_str().unwrap(), "a").unwrap();
    let result =
        overrides(&[(&key, text)]).within_budget(Some("limits.cpu=8, memory=9Gi")).apply(&key, "a", &mut manifest);
    if let Some(Err(bad)) = result {
        assert_eq!(manifest, before);
        return bad.why;
    }
    let mut all: Vec<String> = amounts(&manifest).iter().map(|(name, value)| format!("{name}={value}")).collect();
    all.sort();
    all.join(" ")
}

#[test]
fn c157_an_entry_sets_adds_or_removes_one_amount() {
    for (manifest, text, expected) in [
        (quota(), "cpu=16\r\n pods = none,", "cpu=16 memory=8Gi"),
        (
            quota(),
            "requests.memory=1Gi, count/jobs.batch=2",
            "count/jobs.batch=2 pods=10 requests.cpu=4 requests.memory=1Gi",
        ),
        (range(), "Container.max.memory=none, Pod.max.cpu=2", "Container.default.memory=256Mi Pod.max.cpu=2"),
        (range(), "Container.max.memory=none, Container.default.memory=none, Pod.min.cpu=none", ""),
    ] {
        assert_eq!(applied(manifest, text), expected);
    }
}

#[test]
fn c158_the_entry_that_ends_first_counts_until_then() {
    let text = "pods=20, pods=30 until 2027-03-01T00:00:00Z, pods=40 until 2027-02-01T01:00:00+01:00, pods=50 until "
        .to_owned()
        + NOW;

    assert_eq!(applied(quota(), &text), "memory=8Gi pods=40 requests.cpu=4");
    assert_eq!(overrides(&[("quota.nsclass.io/a", &text)]).next_end(), "2027-02-01T00:00:00Z".parse().ok());
}

#[test]
fn c159_a_bad_override_changes_nothing_and_names_its_entry() {
    for (manifest, text, expected) in [
        (quota(), "pods=5, cpu=lots", r#""cpu=lots" has no valid value"#),
        (quota(), "cpu=Gi", r#""cpu=Gi" has no valid value"#),
        (quota(), "cpu=-1", r#""cpu=-1" has no valid value"#),
        (quota(), "requests.memroy=none", r#""requests.memroy=none" names no resource"#),
        (quota(), "cpu: 8", r#""cpu: 8" is not AMOUNT=VALUE"#),
        (quota(), "cpu=8 pods=2", r#""cpu=8 pods=2" is not AMOUNT=VALUE"#),
        (quota(), "cpu=8 until 2027-02-01", r#""cpu=8 until 2027-02-01" has no valid time"#),
        (quota(), "cpu=8, requests.cpu=9", r#""cpu=8" and "requests.cpu=9" set the same amount"#),
        (quota(), "pods=5, request.cpu=8", r#"with "request.cpu=8", the API server would refuse"#),
        (quota(), "requests.memory=none", r#""requests.memory=none" lifts a limit that the budget"#),
        (range(), "max.memory=1Gi", r#""max.memory=1Gi" names no amount"#),
        (range(), "Container.max.memory=1Mi", r#"with "Container.max.memory=1Mi", the API server would refuse"#),
    ] {
        let why = applied(manifest, text);
        assert!(why.starts_with(expected), "{why}");
    }
}

#[test]
fn c159_an_override_without_an_item_is_excused_by_the_same_one_with_an_item() {
    let all = overrides(&[
        ("quota.nsclass.io/new", "pods=1"),
        ("quota.nsclass.io/old", "pods=1"),
        ("quota.nsclass.io/typo", "pods=2"),
    ]);

    assert_eq!(all.without_item(|key| key.ends_with("new")), ["quota.nsclass.io/typo"]);
}

proptest! {
    #[test]
    fn c157_the_order_of_entries_does_not_matter_and_other_amounts_stay(
        entries in prop::sample::subsequence(vec!["cpu=1", "cpu=2 until 2028-01-01T00:00:00Z", "secrets=3", "pods=none"], 0..=4).prop_shuffle(),
        separator in select(vec![",", "\n", " , "]),
    ) {
        let mut sorted = entries.clone();
        sorted.sort_unstable();

        let result = applied(quota(), &entries.join(separator));

        prop_assert_eq!(&result, &applied(quota(), &sorted.join(",")));
        prop_assert!(result.contains("memory=8Gi"));
    }
}
