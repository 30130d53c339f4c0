//! A namespace of a home: the keys that it inherits, and its expiry (class.md C112, C114).

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use jiff::Timestamp;
use kube::ResourceExt;
use kube::core::{ObjectMeta, PartialObjectMetaExt};
use serde_json::{Value, json};

use super::{ClaimReason, Decision, Home, Rules, SEPARATOR, Unlicensed, Write};
use crate::api::{Assessment, NamespaceClaim, Ttl};
use crate::names::{
    CLAIMS_PREFIX, CLASS_LABEL, EXPIRES_ANNOTATION, HOME_LABEL, INHERITED_ANNOTATION, NAMESPACE_NAME_LABEL,
    RENEWAL_ANNOTATION, TTL_ANNOTATION,
};
use crate::plan::is_suspended;
use crate::scope::{Verdict, WatchedNamespace};
use crate::wanted::class_of;

/// An expiry is announced this long before, or after three quarters of a shorter life.
const NOTICE: Duration = Duration::from_secs(3600);

/// The home that a name is reserved for.
pub fn home_of(name: &str) -> Option<&str> {
    name.split_once(SEPARATOR).map(|(home, _)| home)
}

/// Whether an admin lets this namespace claim others.
pub fn is_home(namespace: &WatchedNamespace) -> bool {
    namespace.labels().keys().any(|key| key.starts_with(CLAIMS_PREFIX)) && home_of(&namespace.name_any()).is_none()
}

/// What a namespace says about its expiry.
#[derive(Clone, Copy, Debug)]
pub struct Life<'a> {
    /// Its ttl.
    pub ttl: Ttl,
    /// Nothing if the time is missing or cannot be read. Then the ttl starts again.
    pub expires: Option<Timestamp>,
    /// The renewal that set this time.
    pub renewal: &'a str,
}

impl<'a> Life<'a> {
    /// Nothing if the namespace is permanent: it has no valid ttl, or its name is not one of its home.
    pub fn of(namespace: &'a WatchedNamespace) -> Option<Self> {
        let get = |key| namespace.annotations().get(key).map_or("", String::as_str);
        let ttl = get(TTL_ANNOTATION).parse().ok()?;
        let life = Self { ttl, expires: get(EXPIRES_ANNOTATION).parse().ok(), renewal: get(RENEWAL_ANNOTATION) };
        (home_of(&namespace.name_any())? == namespace.labels().get(HOME_LABEL)?).then_some(life)
    }
}

/// The namespace for a claim.
pub(super) fn new(home: &WatchedNamespace, claim: &NamespaceClaim, rules: Rules<'_>) -> WatchedNamespace {
    let mut namespace =
        ObjectMeta { name: claim.metadata.name.clone(), ..ObjectMeta::default() }.into_response_partial();
    let of_scope = home.labels().clone().into_iter().filter(|(key, _)| rules.settings.guarded.selects_scope(key));
    let own = [
        (NAMESPACE_NAME_LABEL, claim.name_any()),
        (HOME_LABEL, home.name_any()),
        (CLASS_LABEL, claim.spec.class_name.clone()),
    ];
    inherit(&mut namespace, home, rules);
    namespace.labels_mut().extend(of_scope.chain(own.map(|(key, value)| (key.to_owned(), value))));
    if let Some(ttl) = claim.spec.ttl {
        namespace.annotations_mut().insert(TTL_ANNOTATION.to_owned(), ttl.to_string());
        renew(&mut namespace, ttl, &claim.spec.renewal, rules);
    }
    namespace
}

fn renew(namespace: &mut WatchedNamespace, ttl: Ttl, renewal: &str, rules: Rules<'_>) {
    let entries =
        [(EXPIRES_ANNOTATION, (rules.now + ttl.duration()).to_string()), (RENEWAL_ANNOTATION, renewal.to_owned())];
    namespace.annotations_mut().extend(entries.map(|(key, value)| (key.to_owned(), value)));
}

/// Copies the guarded keys of the home, and removes earlier copies. Other keys of the namespace stay.
fn inherit(namespace: &mut WatchedNamespace, home: &WatchedNamespace, rules: Rules<'_>) {
    // Listing one of these as guarded must not give a namespace the name, the class or the limits of its home.
    let is_own =
        |key: &str| key == NAMESPACE_NAME_LABEL || key.starts_with("nsclass.io/") || key.starts_with(CLAIMS_PREFIX);
    let is_passed_on = |key: &str| rules.settings.guarded.contains(key) && !is_own(key);
    let (before, mut keys) =
        (namespace.annotations_mut().remove(INHERITED_ANNOTATION).unwrap_or_default(), BTreeSet::new());
    let mut copy = |to: &mut BTreeMap<String, String>, from: &BTreeMap<String, String>| {
        to.retain(|key, _| !(is_passed_on(key) && before.split(',').any(|it| it == key)));
        for (key, value) in from.iter().filter(|(key, _)| is_passed_on(key)) {
            keys.insert(key.clone());
            to.insert(key.clone(), value.clone());
        }
    };
    copy(namespace.labels_mut(), home.labels());
    copy(namespace.annotations_mut(), home.annotations());
    if !keys.is_empty() {
        namespace.annotations_mut().insert(INHERITED_ANNOTATION.to_owned(), Vec::from_iter(keys).join(","));
    }
}

/// Why a namespace must not be created, changed or deleted now. It does not matter which instance applies its class:
/// if scopes overlap, that is chance.
pub(super) fn held(
    home: &Home,
    namespace: &WatchedNamespace,
    Rules { catalog, settings, .. }: Rules<'_>,
) -> Option<Assessment> {
    let name = namespace.name_any();
    let both = || home.namespace.iter().chain([namespace]);
    if settings.is_reserved(&name)
        || both().any(|it| settings.scope.judge(&it.name_any(), it.labels()) != Verdict::InScope)
    {
        let message = format!(
            "this instance of the operator does not manage a namespace {name}; ask an admin to check its scope"
        );
        return Some(ClaimReason::OutOfScope.because(message));
    }
    if let (Some(Unlicensed::All(why)), _) | (Some(Unlicensed::New(why)), None) =
        (&home.unlicensed, home.members.get(&name))
    {
        return Some(ClaimReason::LicenceRequired.because(why));
    }
    let suspended = both().find(|it| is_suspended(it.annotations())).map(|it| format!("namespace {}", it.name_any()));
    let suspended =
        suspended.or_else(|| Some(format!("NamespaceClass {}", catalog.suspended_part(class_of(namespace)?)?)))?;
    Some(
        ClaimReason::Suspended.because(format!(
            "{suspended} is suspended; nothing is created, renewed or deleted until an admin resumes it"
        )),
    )
}

/// The write that an existing namespace needs.
pub(super) fn upkeep(
    home: &Home,
    namespace: &WatchedNamespace,
    rules: Rules<'_>,
    decision: &mut Decision,
) -> Option<Write> {
    if namespace.metadata.deletion_timestamp.is_some() {
        return None;
    } else if held(home, namespace, rules).is_some() {
        decision.is_waiting = true;
        return None;
    }
    let (name, mut wanted) = (namespace.name_any(), namespace.clone());
    if let Some(life) = Life::of(namespace) {
        let renewal = home.claims.get(&name).map_or(life.renewal, |claim| &claim.spec.renewal);
        match life.expires.filter(|_| renewal == life.renewal) {
            None => renew(&mut wanted, life.ttl, renewal, rules),
            Some(at) if at <= rules.now => return Some(Write::Expire),
            Some(at) => {
                let notice = at - NOTICE.min(Duration::from_secs(life.ttl.duration().as_secs().div_ceil(4)));
                decision.times.insert(if rules.now < notice { notice } else { at });
                decision.expiring.extend((notice <= rules.now).then_some((name, at)));
            }
        }
    }
    if let Some(home) = home.namespace.as_ref().filter(|it| is_home(it)) {
        inherit(&mut wanted, home, rules);
    }
    let [labels, annotations] = [ResourceExt::labels, ResourceExt::annotations].map(|of| {
        let (old, new): (&BTreeMap<_, _>, _) = (of(namespace), of(&wanted));
        old.keys()
            .chain(new.keys())
            .filter(|key| old.get(*key) != new.get(*key))
            .map(|key| (key, json!(new.get(key))))
            .collect::<Value>()
    });
    let metadata =
        json!({ "resourceVersion": namespace.resource_version(), "labels": labels, "annotations": annotations });
    (labels != json!({}) || annotations != json!({})).then(|| Write::Patch(json!({ "metadata": metadata })))
}
