//! When a namespace of a home expires (class.md C114, C117).
//!
//! Annotations of the claimed namespace record its expiry:
//!
//! ```yaml
//! nsclass.io/ttl: 8h                             # its lifetime after each renewal; an admin can change it
//! nsclass.io/expires-at: "2030-01-01T18:00:00Z"
//! nsclass.io/renewal: run-7                      # the spec.renewal of the claim that set this time
//! nsclass.io/known-ttls: 2h,8h                   # the ttl from the claim, and the ttl that set the expiry
//! nsclass.io/known-uid: 5f0c…                    # its UID, which differs after a restore
//! ```
//!
//! A team *renews* the namespace by changing `spec.renewal` of its claim. If an admin removes the ttl, the namespace is
//! *kept*: it gets the mark `nsclass.io/kept`, and does not expire.

use std::time::Duration;

use jiff::Timestamp;
use kube::ResourceExt;
use nsclass_shared::{
    api::{NamespaceClaim, Ttl},
    names::{
        EXPIRES_ANNOTATION, HOME_LABEL, KEPT_ANNOTATION, KNOWN_UID_ANNOTATION, RENEWAL_ANNOTATION, TTL_ANNOTATION,
        TTLS_ANNOTATION,
    },
    scope::WatchedNamespace,
};

use super::{Decision, Rules, SEPARATOR, class};
use crate::catalog::class_of;

/// An expiry is announced this long before, or after three quarters of a shorter life.
const NOTICE: Duration = Duration::from_hours(1);

/// The home that a name is reserved for.
pub fn home_of(name: &str) -> Option<&str> {
    name.split_once(SEPARATOR).map(|(home, _)| home)
}

/// What a namespace says about its expiry.
#[derive(Clone, Copy, Debug)]
pub struct Life<'a> {
    /// Its ttl.
    pub ttl: Ttl,
    /// `None` if the time is missing or cannot be read. Then the ttl starts again.
    pub expires: Option<Timestamp>,
    /// The renewal that set this time.
    pub renewal: &'a str,
}

fn annotation<'a>(namespace: &'a WatchedNamespace, key: &str) -> Option<&'a str> {
    namespace.annotations().get(key).map(String::as_str)
}

fn ttl(namespace: &WatchedNamespace) -> Option<Ttl> {
    annotation(namespace, TTL_ANNOTATION)?.parse().ok()
}

fn is_claimed(namespace: &WatchedNamespace) -> bool {
    namespace.labels().get(HOME_LABEL).is_some_and(|home| home_of(&namespace.name_any()) == Some(home))
}

impl<'a> Life<'a> {
    /// `None` if the namespace is permanent: it has no valid ttl, is kept, or its name is not one of its home.
    pub fn of(namespace: &'a WatchedNamespace) -> Option<Self> {
        let get = |key| annotation(namespace, key).unwrap_or_default();
        let life = Self {
            ttl: ttl(namespace)?,
            expires: get(EXPIRES_ANNOTATION).parse().ok(),
            renewal: get(RENEWAL_ANNOTATION),
        };
        (is_claimed(namespace) && !is_kept(namespace)).then_some(life)
    }
}

/// Whether an admin has removed the ttl of a claimed namespace, and has set no new one.
///
/// The operator removes the ttl, the expiry and the renewal when it sets the mark. So an admin has set a ttl that
/// stands beside the mark, unless a restore has brought that ttl back together with a renewal.
pub fn is_kept(namespace: &WatchedNamespace) -> bool {
    let has_annotation = |key| annotation(namespace, key).is_some();
    is_claimed(namespace)
        && match ttl(namespace) {
            Some(_) => has_annotation(KEPT_ANNOTATION) && has_annotation(RENEWAL_ANNOTATION),
            None => [KEPT_ANNOTATION, RENEWAL_ANNOTATION, EXPIRES_ANNOTATION].into_iter().any(has_annotation),
        }
}

/// The last ttl that the namespace got from its claim, and the one that its expiry was computed from.
fn known_ttls(namespace: &WatchedNamespace) -> Option<[Option<Ttl>; 2]> {
    let (claimed, counted) = annotation(namespace, TTLS_ANNOTATION)?.split_once(',')?;
    Some([claimed, counted].map(|ttl| ttl.parse().ok()))
}

fn note_ttls(namespace: &mut WatchedNamespace, ttls: [Option<Ttl>; 2]) {
    let text = ttls.map(|ttl| ttl.map(String::from).unwrap_or_default()).join(",");
    namespace.annotations_mut().insert(TTLS_ANNOTATION.to_owned(), text);
}

/// Whether the namespace and the claim both have a ttl or both have none, or did until an admin removed it.
pub(super) fn fits(namespace: &WatchedNamespace, claim: &NamespaceClaim) -> bool {
    let was_claimed_with_ttl = matches!(known_ttls(namespace), Some([Some(_), _]));
    is_kept(namespace)
        || Life::of(namespace).is_some() == claim.spec.ttl.is_some()
        || (was_claimed_with_ttl && claim.spec.ttl.is_some())
}

/// Whether the claim has changed its ttl, and no admin has set that of the namespace. The policy that confines the
/// controller compares the same texts.
pub(super) fn asks_for_other_ttl(namespace: &WatchedNamespace, claim: &NamespaceClaim) -> bool {
    let namespace_ttl = annotation(namespace, TTL_ANNOTATION).unwrap_or_default();
    annotation(namespace, TTLS_ANNOTATION) == Some(&format!("{namespace_ttl},{namespace_ttl}"))
        && class_of(namespace) == Some(&claim.spec.class_name)
        && Life::of(namespace).zip(claim.spec.ttl).is_some_and(|(life, asked)| life.ttl != asked)
}

/// The other ttl that a renewal brings, if the class allows it.
fn next_ttl(namespace: &WatchedNamespace, claim: Option<&NamespaceClaim>, rules: Rules<'_>) -> Option<Ttl> {
    let claim = claim.filter(|claim| asks_for_other_ttl(namespace, claim) && class::check(claim, rules).is_ok())?;
    let is_renewed = Life::of(namespace).is_some_and(|life| life.renewal != claim.spec.renewal);
    if is_renewed { claim.spec.ttl } else { None }
}

fn take_ttl(namespace: &mut WatchedNamespace, of_claim: Ttl) {
    namespace.annotations_mut().insert(TTL_ANNOTATION.to_owned(), of_claim.to_string());
    note_ttls(namespace, [Some(of_claim); 2]);
}

fn mark_as_kept(namespace: &mut WatchedNamespace, claim: Option<&NamespaceClaim>) {
    // A ttl that cannot be read stays, so that its author finds the typo.
    if ttl(namespace).is_some() {
        namespace.annotations_mut().remove(TTL_ANNOTATION);
    }
    namespace.annotations_mut().remove(EXPIRES_ANNOTATION);
    namespace.annotations_mut().remove(RENEWAL_ANNOTATION);
    namespace.annotations_mut().insert(KEPT_ANNOTATION.to_owned(), "true".to_owned());

    let claimed_ttl =
        known_ttls(namespace).map_or(claim.and_then(|claim| claim.spec.ttl), |[claimed_ttl, _]| claimed_ttl);
    note_ttls(namespace, [claimed_ttl, None]);
}

fn renew(namespace: &mut WatchedNamespace, at: Timestamp, renewal: &str) {
    let entries = [(EXPIRES_ANNOTATION, at.to_string()), (RENEWAL_ANNOTATION, renewal.to_owned())];
    namespace.annotations_mut().extend(entries.map(|(key, value)| (key.to_owned(), value)));
    namespace.annotations_mut().remove(KEPT_ANNOTATION);
}

/// Whether a restore has brought the claim of a kept namespace, and not that namespace. The mark of any other claim
/// ends with its namespace.
pub(super) fn awaits_kept(claim: &NamespaceClaim) -> bool {
    claim.annotations().contains_key(KEPT_ANNOTATION) && claim.status.iter().all(|status| status.namespace.is_none())
}

/// Gives a new namespace its expiry.
pub(super) fn begin(namespace: &mut WatchedNamespace, claim: &NamespaceClaim, rules: Rules<'_>) {
    if awaits_kept(claim) {
        mark_as_kept(namespace, Some(claim));
    } else if let Some(ttl) = claim.spec.ttl {
        take_ttl(namespace, ttl);
        renew(namespace, rules.now + ttl.duration(), &claim.spec.renewal);
    }
}

/// When a namespace expires, also if its last renewal or ttl is not written to it yet. Neither brings the time forward.
pub(super) fn expiry(
    namespace: &WatchedNamespace,
    claim: Option<&NamespaceClaim>,
    rules: Rules<'_>,
) -> Option<Timestamp> {
    let life = Life::of(namespace)?;
    let ttl = next_ttl(namespace, claim, rules).unwrap_or(life.ttl);
    let has_new_ttl = known_ttls(namespace).is_some_and(|[_, counted]| counted != Some(life.ttl));

    let mut starts_now = has_new_ttl || life.expires.is_none_or(|expires| has_passed_in_backup(namespace, expires));
    let mut renewed_expiry = None;
    if let Some(claim) = claim
        && claim.spec.renewal != life.renewal
    {
        let status = claim.status.as_ref().filter(|status| status.served_renewal.as_ref() == Some(&claim.spec.renewal));
        let recorded_expiry = status.and_then(|status| Some(status.expires_at.as_ref()?.0));
        if recorded_expiry > life.expires {
            renewed_expiry = recorded_expiry;
        } else {
            starts_now = true;
        }
    }

    // A time that cannot be read does not undo the one that the claim has announced.
    let current_expiry = life.expires.or_else(|| announced_expiry(claim?));
    let restarted_expiry = starts_now.then(|| rules.now + ttl.duration());
    current_expiry.max(renewed_expiry).max(restarted_expiry)
}

/// Whether the time was over before a restore created the namespace. The team may have renewed it since the backup. Once
/// the UID is noted, such a time is that of an admin.
fn has_passed_in_backup(namespace: &WatchedNamespace, expires: Timestamp) -> bool {
    namespace.creation_timestamp().is_some_and(|created| expires <= created.0)
        && annotation(namespace, KNOWN_UID_ANNOTATION) != namespace.metadata.uid.as_deref()
}

/// The expiry in the status of a claim that has a namespace.
fn announced_expiry(claim: &NamespaceClaim) -> Option<Timestamp> {
    let status = claim.status.as_ref().filter(|status| status.namespace.is_some())?;
    Some(status.expires_at.as_ref()?.0)
}

/// Brings the annotations up to date. Returns whether the time is over.
pub(super) fn upkeep(
    namespace: &mut WatchedNamespace,
    claim: Option<&NamespaceClaim>,
    rules: Rules<'_>,
    decision: &mut Decision,
) -> bool {
    if is_kept(namespace) {
        mark_as_kept(namespace, claim);
    }
    let Some(life) = Life::of(namespace) else { return false };
    let Some(expires_at) = expiry(namespace, claim, rules) else { return false };

    let renewed_ttl = next_ttl(namespace, claim, rules);
    let ttl = renewed_ttl.unwrap_or(life.ttl);
    let renewal = claim.map_or(life.renewal, |claim| &claim.spec.renewal).to_owned();
    let [claimed_ttl, counted_ttl] =
        known_ttls(namespace).unwrap_or([claim.and_then(|claim| claim.spec.ttl), Some(ttl)]);
    let is_counted = counted_ttl == Some(ttl);

    if life.expires != Some(expires_at) || renewal != life.renewal || !is_counted {
        renew(namespace, expires_at, &renewal);
    }
    match renewed_ttl {
        Some(ttl) => take_ttl(namespace, ttl),
        // The ttl of an admin must not look like that of the claim, also if the two are equal.
        None => note_ttls(namespace, [claimed_ttl.filter(|claimed_ttl| is_counted || *claimed_ttl != ttl), Some(ttl)]),
    }
    if let Some(uid) = namespace.uid() {
        namespace.annotations_mut().insert(KNOWN_UID_ANNOTATION.to_owned(), uid);
    }

    if rules.now < expires_at {
        let quarter_of_ttl = Duration::from_secs(ttl.duration().as_secs().div_ceil(4));
        let notice_at = expires_at - NOTICE.min(quarter_of_ttl);
        if rules.now < notice_at {
            decision.times.insert(notice_at);
        } else {
            decision.times.insert(expires_at);
            decision.expiring.insert((namespace.name_any(), expires_at));
        }
    }
    expires_at <= rules.now
}
