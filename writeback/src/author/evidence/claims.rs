//! Keeps the strongest claim for each recent change. A claim is an audit event's indication that a user made it.

use std::{
    collections::{HashMap, VecDeque},
    sync::Arc,
};

use super::{Claim, Strength};

/// What is known about the author of a change.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Authorship {
    /// This user made the change.
    Certain(Arc<str>),
    /// This user has the strongest claim so far. Use it if that is still true after the wait.
    Probable(Arc<str>),
    /// Several users have equally strong claims.
    Ambiguous,
    /// There is no claim yet.
    Unknown,
}

/// A change: the UID of the object, and its new `resourceVersion` or `None` for a deletion.
type ClaimKey = (Arc<str>, Option<Arc<str>>);

#[derive(Debug)]
struct Best {
    user: Arc<str>,
    strength: Strength,
    /// Whether another user has an equally strong claim.
    disputed: bool,
}

/// The claims of recent changes, at most `capacity`. The oldest are removed first.
#[derive(Debug)]
pub(crate) struct Claims {
    best: HashMap<ClaimKey, Best>,
    order: VecDeque<ClaimKey>,
    capacity: usize,
}

impl Claims {
    /// Creates a store for the claims of `capacity` changes.
    pub fn new(capacity: usize) -> Self {
        Self { best: HashMap::new(), order: VecDeque::new(), capacity }
    }

    /// Adds a claim. The API server may send an event twice; this has no effect.
    pub fn add(&mut self, claim: Claim) {
        let key = (claim.uid, claim.version);
        let Some(known) = self.best.get_mut(&key) else {
            while self.best.len() >= self.capacity.max(1) {
                let Some(oldest) = self.order.pop_front() else { break };
                self.best.remove(&oldest);
            }
            self.order.push_back(key.clone());
            self.best.insert(key, Best { user: claim.user, strength: claim.strength, disputed: false });
            return;
        };
        let is_other = known.user != claim.user;
        match claim.strength.cmp(&known.strength) {
            std::cmp::Ordering::Greater => {
                *known = Best { user: claim.user, strength: claim.strength, disputed: false };
            }
            std::cmp::Ordering::Equal => known.disputed |= is_other,
            std::cmp::Ordering::Less => {}
        }
    }

    /// The author of this version of an object.
    pub fn author(&self, uid: &str, version: &str) -> Authorship {
        self.answer(&(uid.into(), Some(version.into())))
    }

    /// The user who deleted an object.
    pub fn deleter(&self, uid: &str) -> Authorship {
        self.answer(&(uid.into(), None))
    }

    /// Whether there are no claims.
    pub fn is_empty(&self) -> bool {
        self.best.is_empty()
    }

    fn answer(&self, key: &ClaimKey) -> Authorship {
        match self.best.get(key) {
            None => Authorship::Unknown,
            Some(known) if known.disputed => Authorship::Ambiguous,
            Some(Best { user, strength: Strength::Proved, .. }) => Authorship::Certain(user.clone()),
            Some(Best { user, .. }) => Authorship::Probable(user.clone()),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::{Value, json};

    use super::*;
    use crate::author::evidence::AuditEvent;

    fn event(changes: Value) -> AuditEvent {
        let mut event = json!({
            "stage": "ResponseComplete", "verb": "patch", "requestURI": "/api/v1/namespaces/a/configmaps/x",
            "user": { "username": "ann" }, "responseStatus": { "code": 200 },
            "requestReceivedTimestamp": "2026-11-30T10:00:05.900000Z",
            "responseObject": { "kind": "ConfigMap", "metadata": {
                "uid": "u", "resourceVersion": "7", "managedFields": [{ "time": "2026-11-30T10:00:06Z" }],
            } },
        });
        let Value::Object(changes) = changes else { panic!("an object") };
        event.as_object_mut().unwrap().extend(changes);
        serde_json::from_str(&event.to_string()).unwrap()
    }

    fn answer(events: &[AuditEvent]) -> Authorship {
        let mut claims = Claims::new(100);
        events.iter().filter_map(AuditEvent::claim).for_each(|claim| claims.add(claim));
        claims.author("u", "7")
    }

    fn no_op(user: &str) -> AuditEvent {
        event(json!({ "user": { "username": user }, "requestReceivedTimestamp": "2026-11-30T10:00:08.000000Z" }))
    }

    #[test]
    fn f52_a_patch_is_never_certain_at_once_because_another_request_may_have_had_no_effect() {
        assert_eq!(answer(&[event(json!({}))]), Authorship::Probable("ann".into()));
        assert_eq!(answer(&[no_op("bob")]), Authorship::Probable("bob".into()));
        assert_eq!(answer(&[event(json!({})), event(json!({ "user": { "username": "bob" } }))]), Authorship::Ambiguous);
    }

    #[test]
    fn f52_a_request_without_effect_never_replaces_the_author_in_any_order() {
        for events in [[event(json!({})), no_op("bob")], [no_op("bob"), event(json!({}))]] {
            assert_eq!(answer(&events), Authorship::Probable("ann".into()));
        }
        assert_eq!(answer(&[no_op("bob"), no_op("carl")]), Authorship::Ambiguous);
    }

    #[test]
    fn f52_an_update_of_an_older_version_and_a_create_are_certain() {
        let metadata = |old: &str| {
            json!({ "verb": "update", "requestObject": { "metadata": { "resourceVersion": old } },
            "responseObject": { "metadata": { "uid": "u", "resourceVersion": "7" } } })
        };
        assert_eq!(answer(&[event(metadata("6"))]), Authorship::Certain("ann".into()));
        assert_eq!(answer(&[event(metadata("7"))]), Authorship::Probable("ann".into()));
        let created = json!({ "verb": "create", "responseStatus": { "code": 201 },
            "responseObject": { "metadata": { "uid": "u", "resourceVersion": "7" } } });
        assert_eq!(answer(&[event(created)]), Authorship::Certain("ann".into()));
    }

    #[test]
    fn f52_dry_runs_failures_reads_and_responses_without_a_version_are_no_claims() {
        for changes in [
            json!({ "requestURI": "/api/v1/namespaces/a/configmaps/x?dryRun=All" }),
            json!({ "responseStatus": { "code": 409 } }),
            json!({ "verb": "get" }),
            json!({ "stage": "RequestReceived" }),
            json!({ "responseObject": null }),
            json!({ "user": {} }),
        ] {
            assert_eq!(answer(&[event(changes)]), Authorship::Unknown);
        }
    }

    #[test]
    fn f52_the_impersonated_user_is_the_author() {
        assert_eq!(
            answer(&[event(json!({ "impersonatedUser": { "username": "bob" } }))]),
            Authorship::Probable("bob".into())
        );
    }

    #[test]
    fn f52_a_deletion_is_claimed_by_uid() {
        let delete = |user: &str, body: Value| {
            event(json!({ "verb": "delete", "user": { "username": user }, "responseObject": body }))
        };
        let mut claims = Claims::new(100);
        claims.add(delete("ann", json!({ "kind": "Status", "details": { "uid": "u" } })).claim().unwrap());
        assert_eq!(claims.deleter("u"), Authorship::Probable("ann".into()));
        claims.add(delete("bob", json!({ "kind": "ConfigMap", "metadata": { "uid": "u" } })).claim().unwrap());
        assert_eq!(claims.deleter("u"), Authorship::Ambiguous);
        assert_eq!(delete("ann", json!({ "kind": "Status" })).claim(), None);
    }

    proptest! {
        #[test]
        fn f52_the_order_and_repetition_of_claims_do_not_matter_and_memory_is_limited(
            seen in prop::collection::vec((0_u8..3, 0_u8..4, any::<bool>()), 0..40), twist in any::<u64>(),
        ) {
            let claims: Vec<Claim> = seen.iter().map(|(version, user, proved)| Claim {
                uid: "u".into(), version: Some(version.to_string().into()), user: user.to_string().into(),
                strength: if *proved { Strength::Proved } else { Strength::Possible },
            }).collect();
            let mut twisted: Vec<Claim> = claims.iter().chain(&claims).cloned().collect();
            twisted.sort_by_key(|claim| {
                let text = format!("{claim:?}{twist}");
                text.bytes().fold(twist, |hash, byte| hash.wrapping_mul(31).wrapping_add(u64::from(byte)))
            });
            let answers = |claims: &[Claim]| {
                let mut known = Claims::new(10);
                claims.iter().cloned().for_each(|claim| known.add(claim));
                (0..3).map(|version| known.author("u", &version.to_string())).collect::<Vec<_>>()
            };
            prop_assert_eq!(answers(&claims), answers(&twisted));
            // If two users have proof, neither is certain.
            for (version, answer) in answers(&claims).into_iter().enumerate() {
                let proved = claims.iter().filter(|c| c.strength == Strength::Proved && c.version.as_deref() == Some(&version.to_string()));
                let users: std::collections::HashSet<_> = proved.map(|claim| claim.user.clone()).collect();
                match answer {
                    Authorship::Certain(user) => prop_assert!(users.len() == 1 && users.contains(&user)),
                    Authorship::Probable(_) | Authorship::Unknown => prop_assert!(users.is_empty()),
                    Authorship::Ambiguous => {}
                }
            }
            let mut small = Claims::new(2);
            for claim in claims {
                small.add(claim);
            }
            prop_assert!(small.best.len() <= 2);
        }
    }
}
