use super::*;

fn gvk(version: &str) -> Gvk {
    Gvk { group: "example.com".into(), version: version.into(), kind: "Widget".into() }
}

fn key(version: &str) -> GroupVersion {
    ("example.com".into(), version.into())
}

fn widgets(version: &str, asked: Instant) -> DiscoveredVersion {
    let verbs = ["list".to_owned(), "watch".to_owned()];
    let kind = DiscoveredKind::new("example.com", version, "Widget".into(), "widgets".into(), true, &verbs);
    DiscoveredVersion { kinds: [kind].into(), ..DiscoveredVersion::not_served(asked) }
}

fn unreachable(asked: Instant) -> DiscoveredVersion {
    DiscoveredVersion {
        unreachable: Some(Status::failure("away", "ServiceUnavailable").boxed()),
        ..DiscoveredVersion::not_served(asked)
    }
}

fn resource() -> GroupResource {
    GroupResource { group: "example.com".into(), resource: "widgets".into() }
}

#[test]
fn not_served_is_cached_briefly_after_a_change_of_the_group() {
    assert_eq!(negative_ttl(None), NEGATIVE_TTL);
    assert_eq!(negative_ttl(Some(Duration::ZERO)), NEGATIVE_TTL_AFTER_CHANGE);
    assert_eq!(negative_ttl(Some(MAX_DISCOVERY_LAG)), NEGATIVE_TTL);
}

#[test]
fn a_kind_is_unknown_until_the_first_discovery() {
    let mut known = DiscoveryCache::default();
    let now = Instant::now();
    assert_eq!((known.scope(&gvk("v1")), known.scope_of_watched(&resource())), (Scope::Unknown, Scope::Unknown));
    known.add_all(&BTreeMap::new(), now);
    assert_eq!((known.scope(&gvk("v1")), known.scope_of_watched(&resource())), (Scope::NotServed, Scope::NotServed));
    assert_eq!(known.fresh_scope(&gvk("v1"), now), None, "a caller that can wait requests the kind itself");
}

#[test]
fn a_changed_group_is_requested_again_and_older_responses_are_ignored() {
    let mut known = DiscoveryCache::default();
    let now = Instant::now();
    let later = |millis| now + Duration::from_millis(millis);
    known.add(key("v1"), DiscoveredVersion::not_served(now));
    assert_eq!(known.fresh_scope(&gvk("v1"), later(1)), Some(Scope::NotServed));
    known.group_changed("example.com", later(2));
    assert_eq!(known.fresh_scope(&gvk("v1"), later(3)), None);
    known.add(key("v1"), widgets("v1", later(4)));
    // A list that was started before the CRD was installed.
    known.add_all(&BTreeMap::new(), later(1));
    assert_eq!(known.fresh_scope(&gvk("v1"), later(5)), Some(Scope::Namespaced));
    known.add_all(&BTreeMap::new(), later(6));
    assert_eq!(known.fresh_scope(&gvk("v1"), later(7)), Some(Scope::NotServed));
}

#[test]
fn f23_an_unreachable_api_does_not_count_as_a_missing_kind() {
    let mut known = DiscoveryCache::default();
    let now = Instant::now();
    known.add_all(&[(key("v1"), unreachable(now))].into(), now);
    assert_eq!(
        (known.scope(&gvk("v1")), known.scope_of_watched(&resource())),
        (Scope::Unreachable, Scope::Unreachable)
    );
    known.add_all(&[(key("v1"), widgets("v1", now))].into(), now);
    known.add_all(&[(key("v1"), unreachable(now))].into(), now);
    assert_eq!(known.scope(&gvk("v1")), Scope::Namespaced, "the list may be older than what is known");
    known.add(key("v1"), unreachable(now));
    assert_eq!((known.scope(&gvk("v1")), known.scope_of_watched(&resource())), (Scope::Unreachable, Scope::Namespaced));
    assert!(known.kind(&gvk("v1")).is_none() && known.unreachable(&gvk("v1")).is_some());
}

#[test]
fn a_name_without_a_version_means_the_most_stable_one() {
    let mut known = DiscoveryCache::default();
    let now = Instant::now();
    for version in ["v1beta1", "v1", "v2alpha1"] {
        known.add(key(version), widgets(version, now));
    }
    assert_eq!(known.preferred(&resource()).unwrap().resource.version, "v1");
    assert_eq!(known.all().next().unwrap().resource.version, "v1");
}
