//! The facts that the rotation plan is based on.

use std::collections::BTreeSet;

use jiff::Timestamp;

use crate::{
    authority::{Authority, AuthorityInfo, BACKDATE},
    certificate::Certificate,
    fingerprint::Fingerprint,
    pair::Pair,
    verify::verify,
};

/// The serving certificate in the `Secret`, which all replicas should use.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LeafInfo {
    /// Its fingerprint.
    pub id: Fingerprint,
    /// The CA in [`Material`] that issued it, if any.
    pub authority: Option<Fingerprint>,
    /// When it was issued.
    pub issued: Timestamp,
    /// When it expires.
    pub not_after: Timestamp,
    /// Whether it is valid for exactly the required names.
    pub fits: bool,
}

impl LeafInfo {
    /// Reads the pair from the contents of its two files, and finds the CA in `authorities` that issued it for `names`.
    /// Returns `None` if the pair is invalid.
    pub fn of(chain: &[u8], key: &[u8], authorities: &[&Authority], names: &[String]) -> Option<Self> {
        let certificates = crate::bundle::certificates(chain).ok()?;
        let not_before = Certificate::read(certificates.first()?).ok()?.not_before;
        // Validate as of the first valid second, because the plan also needs the dates of an expired pair.
        let pair = Pair::parse(chain, key, not_before).ok()?;
        let issued = not_before + BACKDATE;
        let has_name = |name: &String| pair.leaf.names.contains(name);
        let fits = names.iter().all(has_name) && names.len() == pair.leaf.names.len();
        let signer = authorities.iter().find(|authority| {
            let trusted = [authority.certificate().clone()];
            names.first().is_some_and(|name| verify(&pair.key.cert, &trusted, name, issued).is_ok())
        });
        Some(Self {
            id: Fingerprint::of(pair.leaf_der()?),
            authority: signer.map(|authority| authority.info().id),
            issued,
            not_after: pair.leaf.not_after,
            fits,
        })
    }

    /// When it is due for renewal.
    pub(crate) fn renewal(&self) -> Timestamp {
        renewal(self.issued, self.not_after)
    }
}

/// The time at which two thirds of a lifetime have passed.
pub(super) fn renewal(issued: Timestamp, not_after: Timestamp) -> Timestamp {
    not_after - issued.duration_until(not_after) / 3
}

/// The contents of the two `Secret`s.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Material {
    /// The CA that issues certificates, until a next one is trusted everywhere.
    pub current: Option<AuthorityInfo>,
    /// The CA that will replace the current one.
    pub next: Option<AuthorityInfo>,
    /// The serving certificate.
    pub leaf: Option<LeafInfo>,
}

impl Material {
    /// The CAs that every configuration must trust: all of ours, and no others.
    pub fn trusted(&self) -> BTreeSet<Fingerprint> {
        self.current.iter().chain(&self.next).map(|authority| authority.id).collect()
    }
}

/// The CA bundle of a webhook configuration, as read from the API server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Published {
    /// The CAs that it trusts.
    pub authorities: BTreeSet<Fingerprint>,
    /// Since when the caller has continuously seen these CAs. After a restart this is the first read.
    pub since: Timestamp,
}

/// The certificates that the webhook replicas serve.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Served {
    /// The list of replicas could not be read.
    Unknown,
    /// The serving certificate of each replica, or `None` if the replica could not be reached.
    Replicas(Vec<Option<Fingerprint>>),
}
