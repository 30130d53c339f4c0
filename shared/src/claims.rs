//! Decides what becomes of the claims and namespaces of one home (class.md C110 to C116). There is no I/O.
//!
//! ```text
//! Home ──upkeep──▶ patches, deletions ──admit──▶ new namespaces ──▶ the status of each claim
//! ```
//! The namespaces with the label `nsclass.io/home` are the only record. The caller reads them live, carries out the writes of a
//! [`Decision`], notes their results in [`Home`], and decides again until there is no write.

mod admit;
mod amounts;
mod member;
mod reason;
mod status;
mod usage;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use jiff::Timestamp;
use kube::core::ObjectMeta;
use serde_json::Value;

use crate::api::{Assessment, ClaimStatus, NamespaceClaim, NamespaceClassBinding};
use crate::config::Settings;
use crate::scope::WatchedNamespace;
use crate::wanted::Catalog;

pub use amounts::{Amounts, in_units};
pub use member::{Life, home_of, is_home};
pub use reason::ClaimReason;
pub use usage::Usage;

/// Separates the home from the rest of a name. With one hyphen, `a-b-c` could belong to `a` or to `a-b`.
pub const SEPARATOR: &str = "--";

/// What is known about a home. All maps are by the name of a claim or its namespace.
#[derive(Clone, Debug, Default)]
pub struct Home {
    /// Its name.
    pub name: String,
    /// Nothing if it is proved to be gone.
    pub namespace: Option<WatchedNamespace>,
    /// The namespaces that belong to it, also those that are being deleted.
    pub members: BTreeMap<String, WatchedNamespace>,
    /// Its claims.
    pub claims: BTreeMap<String, NamespaceClaim>,
    /// The names of claims that other namespaces have.
    pub taken: BTreeSet<String>,
    /// The bindings of its namespaces.
    pub bindings: BTreeMap<String, Arc<NamespaceClassBinding>>,
    /// Why a quota is not known to be enforced.
    pub unenforced: BTreeMap<String, String>,
    /// The errors of writes that failed. These are not planned again.
    pub failed: BTreeMap<String, String>,
    /// Whether a namespace may still appear, because a request to create it got no answer.
    pub is_in_doubt: bool,
    /// What waits for a licence.
    pub unlicensed: Option<Unlicensed>,
}

/// What waits for a licence, and why (scope.md S60, S61).
#[derive(Clone, Debug)]
pub enum Unlicensed {
    /// No namespace is created, because it would not get its quotas.
    New(String),
    /// Nothing is created, renewed or deleted.
    All(String),
}

/// What all homes have in common.
#[derive(Clone, Copy)]
pub struct Rules<'a> {
    /// The classes.
    pub catalog: &'a dyn Catalog,
    /// The configuration.
    pub settings: &'a Settings,
    /// The time, in whole seconds.
    pub now: Timestamp,
}

/// A change of a namespace or a claim. It is valid only for the version that was read.
#[derive(Clone, Debug, PartialEq)]
pub enum Write {
    /// Creates the namespace.
    Create(Box<ObjectMeta>),
    /// A merge patch of its metadata.
    Patch(Value),
    /// Deletes the expired namespace, unless its claim was renewed in the meantime.
    Expire,
    /// Deletes a claim that expired long ago.
    Forget,
}

/// What to do now.
#[derive(Clone, Debug, Default)]
pub struct Decision {
    /// The writes, in order.
    pub writes: Vec<(String, Write)>,
    /// The status of each claim. It counts only if there are no writes.
    pub statuses: BTreeMap<String, ClaimStatus>,
    /// The namespaces that expire soon, and when.
    pub expiring: BTreeSet<(String, Timestamp)>,
    /// When something is due.
    pub times: BTreeSet<Timestamp>,
    /// Whether something waits that can change without an event of the home.
    pub is_waiting: bool,
}

impl Home {
    /// Decides.
    pub fn decide(&self, rules: Rules<'_>) -> Decision {
        let mut decision = Decision { is_waiting: !self.failed.is_empty(), ..Decision::default() };
        for (name, namespace) in self.members.iter().filter(|(name, _)| !self.failed.contains_key(*name)) {
            let write = member::upkeep(self, namespace, rules, &mut decision);
            decision.writes.extend(write.map(|write| (name.clone(), write)));
        }
        // Keys of the home can change what its namespaces cost, so they come first.
        if !decision.writes.is_empty() {
            return decision;
        }
        let mut claims: Vec<_> =
            self.claims.iter().filter(|(_, it)| it.metadata.deletion_timestamp.is_none()).collect();
        claims.sort_by_key(|(_, claim)| &claim.metadata.creation_timestamp);
        let mut usage = None;
        for (name, claim) in claims {
            let status = status::of_served(self, claim, rules, &mut decision).unwrap_or_else(|| {
                let usage = usage.get_or_insert_with(|| Usage::of(self, rules));
                let ready: Assessment = match admit::admit(self, claim, usage, rules) {
                    Ok(metadata) => {
                        decision.writes.push((name.clone(), Write::Create(metadata.into())));
                        ClaimReason::Creating.because("the namespace is being created")
                    }
                    Err(why) => why,
                };
                decision.is_waiting = true;
                status::with(claim, ClaimStatus::default(), &ready, rules)
            });
            decision.statuses.insert(name.clone(), status);
        }
        decision
    }
}

#[cfg(test)]
mod tests;
