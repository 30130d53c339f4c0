use nsclass_reconcile::{
    namespace::{Repair, Requeue},
    object::Failure,
};
use nsclass_shared::{config::Config, reason::Reason};

use super::*;

fn object(name: &str) -> ObjectIdentity {
    ObjectIdentity { group: String::new(), kind: "ConfigMap".into(), namespace: Some("pay".into()), name: name.into() }
}

fn rest() -> Report {
    Report {
        failures: vec![],
        notes: vec![],
        requeue: Requeue::Rest,
        lost: false,
        created: vec![],
        deleted: vec![],
        kept_with_data: vec![],
        repairs: vec![],
        cleared: vec![],
    }
}

fn text(report: &Report, before: Option<&str>) -> Option<String> {
    summary(report, before).map(|summary| format!("{} {}", summary.reason, summary.note))
}

#[test]
fn c38_a_reconcile_has_at_most_one_event() {
    assert_eq!(text(&rest(), None), None);
    let made: Vec<_> = ["a", "b", "c", "d", "e"].map(object).into();
    let mut report = Report { created: made, deleted: vec![object("old")], ..rest() };
    let all = text(&report, None).unwrap();
    assert_eq!(all, "Created created ConfigMap a, ConfigMap b, ConfigMap c and 2 more; deleted ConfigMap old");
    let what = "\"edit\" changed .data.k".to_owned();
    report.repairs = vec![Repair { object: object("a"), what, done: true }];
    assert_eq!(
        text(&report, None).unwrap(),
        "Repaired deleted ConfigMap old; repaired ConfigMap a: \"edit\" changed .data.k"
    );
    report.failures = vec![Failure::of(&object("a"), Reason::NotOwned, "it is there already".into())];
    assert!(
        text(&report, None)
            .unwrap()
            .starts_with("NotOwned deleted ConfigMap old; ConfigMap a: it is there already. Remedy: ")
    );
}

#[test]
fn c38_c50_a_deleted_grant_is_in_the_event_whatever_else_happens() {
    let grant = |name: &str| ObjectIdentity {
        group: "rbac.authorization.k8s.io".into(),
        kind: "RoleBinding".into(),
        ..object(name)
    };
    let deleted = ["a", "b", "c"].map(object).into_iter().chain(["d", "e", "f", "g"].map(grant)).collect();
    let failures = vec![Failure::of(&object("a"), Reason::NotOwned, "it is there already. ".repeat(100))];
    let repairs = vec![Repair { object: object("a"), what: "it was deleted".into(), done: true }];
    let all = Report { deleted, failures, repairs, ..rest() };
    let without_repairs = Report { repairs: vec![], ..all.clone() };
    for (report, before) in [(&all, None), (&all, Some("NotOwned")), (&without_repairs, Some("NotOwned"))] {
        let note = text(report, before).unwrap();
        assert!(note.contains("deleted RoleBinding d, RoleBinding e, RoleBinding f, RoleBinding g"), "{note}");
        assert!(note.contains("ConfigMap a, ConfigMap b, ConfigMap c"), "{note}");
    }
}

#[test]
fn c38_a_failure_that_the_binding_already_reports_gets_no_event() {
    let failures = vec![Failure::of(&object("a"), Reason::NotOwned, "it is there already".into())];
    let report = Report { failures, ..rest() };
    assert_eq!(text(&report, Some("NotOwned")), None);
    assert!(text(&report, Some("BindingRecorded")).is_some());
}

#[test]
fn c38_a_note_is_never_longer_than_the_api_server_accepts() {
    let failures = vec![Failure { object: None, reason: Reason::ApplyFailed, message: "ü".repeat(5000) }];
    assert!(summary(&Report { failures, ..rest() }, None).unwrap().note.len() <= LONGEST_NOTE);
}

fn pending(reason: &str, is_warning: bool) -> Pending {
    let about = reference("v1", "Namespace", "pay", None);
    Pending { about, class: None, summary: summary_of(reason, "Apply", is_warning, String::new()) }
}

#[tokio::test]
async fn c38_warnings_are_written_before_other_events() {
    let metrics = crate::metrics::Metrics::new().unwrap();
    let snapshot = nsclass_shared::scope::Index::new(Config::default().settings().unwrap().scope).snapshot();
    let events = Events::new(ScopeHandle::new(snapshot), metrics.events);
    events.others.try_send(pending("Created", false)).unwrap();
    events.warnings.try_send(pending("Forbidden", true)).unwrap();
    events.warnings.try_send(pending("Repaired", true)).unwrap();
    let mut waiting = events.waiting.lock().unwrap().take().unwrap();
    drop(events);
    let mut order = Vec::new();
    while let Some(pending) = waiting.next().await {
        order.push(pending.summary.reason);
    }
    assert_eq!(order, ["Forbidden", "Repaired", "Created"]);
}

#[test]
fn c38_only_events_that_are_not_warnings_are_slowed_down_while_thousands_of_namespaces_are_queued() {
    assert_eq!([pause(false, 0), pause(true, 10_000)], [PAUSE; 2]);
    assert_eq!(pause(false, 10_000), PAUSE_AMID_MANY);
}

#[test]
fn c38_only_the_mere_creation_in_one_of_many_namespaces_gets_no_event() {
    let is_left_out = |report: &Report, depth| is_routine(&summary(report, None).unwrap(), report, depth);
    let created = Report { created: vec![object("a")], ..rest() };
    assert!(is_left_out(&created, MANY_NAMESPACES) && !is_left_out(&created, MANY_NAMESPACES - 1));
    assert!(!is_left_out(&Report { deleted: vec![object("b")], ..created.clone() }, MANY_NAMESPACES));
    let failures = vec![Failure::of(&object("b"), Reason::NotOwned, "it is there already".into())];
    assert!(!is_left_out(&Report { failures, ..created }, MANY_NAMESPACES));
}

#[test]
fn c38_a_class_gets_each_reason_once_a_minute() {
    let mut last = LastEvents::default();
    let start = Instant::now();
    let mut is_due = |uid: &str, reason, seconds| {
        let class = reference("v1", "NamespaceClass", "std", Some(uid.to_owned()));
        last.record_if_due(&class, reason, start + Duration::from_secs(seconds))
    };
    assert!(is_due("u", "Created", 0) && is_due("u", "Forbidden", 1) && is_due("made again", "Created", 2));
    assert!(!is_due("u", "Created", 59) && is_due("u", "Created", 60) && !is_due("u", "Created", 61));
}
