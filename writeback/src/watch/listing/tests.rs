use nsclass_shared::{identity::GroupResource, scope::Selector};

use super::*;
use crate::spec::world::Selection;

fn listing(selector: &Value) -> StreamListing {
    let kind = GroupResource { group: String::new(), resource: "configmaps".to_owned() };
    let id = StreamId { kind, namespace: Some("pay".to_owned()) };
    let resource = ApiResource {
        group: String::new(),
        version: "v1".to_owned(),
        api_version: "v1".to_owned(),
        kind: "ConfigMap".to_owned(),
        plural: "configmaps".to_owned(),
    };
    let selector = Selector::compile(&serde_json::from_value(selector.clone()).unwrap()).unwrap();
    let target = TargetKey { namespace: "pay".into(), name: "prod".into() };
    let basis = Basis { namespace_uid: None, selection: Selection(vec![selector]) };
    StreamListing::new(target, id, resource, Arc::new(basis))
}

/// Lists these objects and returns the message to the worker as text.
fn list(listing: &mut StreamListing, objects: &[TextObject]) -> String {
    let all = objects.iter().cloned().map(Event::InitApply);
    let events = [Event::Init].into_iter().chain(all).chain([Event::InitDone]);
    events.filter_map(|event| listing.take(event)).map(|message| describe(Some(message))).collect()
}

fn map(name: &str, version: &str, tier: &str, data: &str) -> TextObject {
    serde_json::from_value(json!({
            "metadata": { "namespace": "pay", "name": name, "uid": name, "resourceVersion": version, "labels": { "tier": tier } },
            "data": { "a": data },
        }))
        .unwrap()
}

fn describe(message: Option<Message>) -> String {
    match message {
        None => "nothing".to_owned(),
        Some(Message::Change(change)) => {
            let what = match change.what {
                What::Delete => "delete",
                What::Put(_) => "put",
                What::Refuse(_) => "refuse",
            };
            format!("{what} {} at {}", change.id.name, change.resource_version)
        }
        Some(Message::Resync(resync)) => {
            let objects = resync.objects.into_iter().map(|(id, _)| id).collect();
            let sets = [
                ("resync", objects),
                (" unselected", resync.unselected),
                (" refused", resync.refused.into_iter().map(|(id, _)| id).collect()),
            ];
            let said =
                sets.into_iter().filter(|(what, ids)| *what == "resync" || !ids.is_empty()).map(|(what, ids)| {
                    let mut names: Vec<_> = ids.iter().map(|id| &*id.name).collect();
                    names.sort_unstable();
                    format!("{what} [{}]", names.join(" "))
                });
            said.collect()
        }
        Some(other) => format!("{other:?}"),
    }
}

#[test]
fn f50_an_incomplete_list_sends_no_message() {
    let mut listing = listing(&json!({}));
    assert_eq!(describe(listing.take(Event::Init)), "nothing");
    assert_eq!(describe(listing.take(Event::InitApply(map("a", "1", "x", "1")))), "nothing");
    // The list fails and starts again.
    assert_eq!(describe(listing.take(Event::Init)), "nothing");
    assert_eq!(describe(listing.take(Event::InitApply(map("b", "1", "x", "1")))), "nothing");
    assert_eq!(describe(listing.take(Event::InitDone)), "resync [b]");
}

#[test]
fn f50_a_list_names_the_objects_that_exist_but_are_not_selected() {
    let mut listing = listing(&json!({ "matchLabels": { "tier": "y" } }));
    let objects = [map("a", "1", "x", "1"), map("b", "1", "y", "1")];
    assert_eq!(list(&mut listing, &objects), "resync [b] unselected [a]");
    assert_eq!(list(&mut listing, &[]), "resync []");
}

#[test]
fn s34_a_list_is_incomplete_if_the_scope_filter_held_objects_back() {
    let mut listing = listing(&json!({}));
    let mut counts = listing.counts();
    let events = [Event::Init, Event::InitApply(map("a", "1", "x", "1")), Event::InitApply(map("b", "1", "x", "1"))];
    events.iter().for_each(&mut counts);
    let [init, a, b] = events;
    listing.take(init);
    listing.take(a);
    assert!(!listing.is_complete());
    listing.take(b);
    assert!(listing.is_complete());
}

#[test]
fn bad21_objects_beyond_the_memory_limit_of_a_list_are_refused_by_name() {
    let mut listing = listing(&json!({}));
    let large = |name: &str| map(name, "1", "x", &"x".repeat(MAX_LISTED / 2));
    let small = map("d", "1", "x", "1");
    let first = list(&mut listing, &[large("a"), large("b"), large("c"), small.clone()]);
    assert_eq!(first, "resync [a d] refused [b c]");
    // A refused object still exists, and its deletion is noticed.
    assert_eq!(list(&mut listing, &[large("a"), large("b"), small]), "resync [a d] refused [b]");
    assert_eq!(describe(listing.take(Event::Delete(large("b")))), "delete b at 1");
}

#[test]
fn bad21_an_object_that_is_unreadable_or_too_large_is_refused_without_affecting_others() {
    let mut listing = listing(&json!({}));
    let object = |name: &str, spec: &str| -> TextObject {
        serde_json::from_str(&format!(r#"{{"metadata":{{"namespace":"pay","name":"{name}"}},"spec":{spec}}}"#)).unwrap()
    };
    let tiny = format!("[{}1]", r#"{"a":1},"#.repeat(30_000));
    for (name, spec, why) in [
        ("key", r#"{"$serde_json::private::RawValue?":1}"#, Unfit::Key),
        ("number", "1e999", Unfit::Unreadable),
        ("text", r#""\ud800""#, Unfit::Unreadable),
        ("tiny", &tiny, Unfit::Large),
    ] {
        let object = object(name, spec);
        let Some(Message::Change(change)) = listing.take(Event::Apply(object.clone())) else { panic!("a change") };
        assert!(matches!(change.what, What::Refuse(unfit) if unfit == why), "{change:?}");
        assert_eq!(list(&mut listing, &[object, map("a", "1", "x", "1")]), format!("resync [a] refused [{name}]"));
        listing.alive.clear();
    }
}

#[test]
fn f37_managers_reach_the_worker_and_an_unreadable_one_is_left_out() {
    let text = r#"{"metadata":{"name":"a","managedFields":[{"manager":"bad","fieldsV1":1e999},{"manager":"good"}]}}"#;
    let message = format!("{:?}", listing(&json!({})).take(Event::Apply(serde_json::from_str(text).unwrap())));
    assert!(message.contains("good") && !message.contains("bad"), "{message}");
}

#[test]
fn f37_a_change_that_git_does_not_contain_sends_no_message() {
    let mut listing = listing(&json!({}));
    assert_eq!(describe(listing.take(Event::Apply(map("a", "1", "x", "1")))), "put a at 1");
    assert_eq!(describe(listing.take(Event::Apply(map("a", "2", "x", "1")))), "nothing");
    assert_eq!(describe(listing.take(Event::Apply(map("a", "3", "x", "2")))), "put a at 3");
    assert_eq!(describe(listing.take(Event::Delete(map("a", "4", "x", "2")))), "delete a at 4");
    assert_eq!(describe(listing.take(Event::Delete(map("a", "4", "x", "2")))), "nothing");
}

#[test]
fn f50_documents_of_objects_that_no_rule_selects_or_selects_any_longer_are_kept() {
    let mut listing = listing(&json!({ "matchLabels": { "tier": "x" } }));
    listing.take(Event::Init);
    listing.take(Event::InitApply(map("a", "1", "x", "1")));
    listing.take(Event::InitApply(map("b", "1", "y", "1")));
    assert_eq!(describe(listing.take(Event::InitDone)), "resync [a] unselected [b]");
    assert_eq!(describe(listing.take(Event::Apply(map("a", "2", "y", "1")))), "resync [] unselected [a]");
    assert_eq!(describe(listing.take(Event::Delete(map("a", "3", "y", "1")))), "nothing");
    assert_eq!(describe(listing.take(Event::Apply(map("b", "2", "x", "1")))), "put b at 2");
}

#[test]
fn a_written_object_has_its_kind_and_no_fields_of_the_server() {
    let mut listing = listing(&json!({}));
    let Some(Message::Change(Change { what: What::Put(value), .. })) =
        listing.take(Event::Apply(map("a", "1", "x", "1")))
    else {
        panic!("a change");
    };
    let mut value = Arc::unwrap_or_clone(value);
    assert!(value["metadata"].as_object_mut().unwrap().remove("managedFields").unwrap().is_string());
    assert_eq!(
        value,
        json!({
            "apiVersion": "v1", "kind": "ConfigMap", "data": { "a": "1" },
            "metadata": { "namespace": "pay", "name": "a", "labels": { "tier": "x" } },
        })
    );
}
