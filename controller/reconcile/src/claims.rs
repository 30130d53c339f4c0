//! Decides what becomes of the claims and namespaces of one home (class.md C110 to C117). There is no I/O.
//!
//! A *home* is a namespace in which a team may create `NamespaceClaim`s. Each admitted claim gets a namespace, which is
//! a *member* of that home.
//!
//! ```text
//! Home ──upkeep──▶ patches, deletions ──admit──▶ new namespaces ──▶ the status of each claim
//! ```
//! The namespaces with the label `nsclass.io/home` are the only record. The caller reads them live, carries out the
//! writes of a [`Decision`], notes their results in [`Home`], and decides again until there is no write.

mod admit;
mod amounts;
mod class;
mod life;
mod member;
mod reason;
mod status;
mod usage;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use jiff::Timestamp;
use kube::{ResourceExt, core::ObjectMeta};
use nsclass_shared::{
    api::{Assessment, ClaimStatus, ClassStatus, NamespaceClaim, NamespaceClassBinding, Revision},
    class::parse::team::Teams,
    config::Settings,
    names::{BUDGET_ANNOTATION, HOME_USAGE_ANNOTATION},
    scope::WatchedNamespace,
};
use serde_json::{Value, json};

use crate::catalog::{Catalog, ParsedClass, class_of};

pub use amounts::{Amounts, amount, in_units, written as quantity};
pub use life::{Life, home_of, is_kept};
pub use member::{home_state, is_home, undone_keys};
pub use reason::ClaimReason;
pub use usage::Usage;

/// Separates the home from the rest of a name. With one hyphen, `a-b-c` could belong to `a` or to `a-b`.
pub const SEPARATOR: &str = "--";

/// What is known about a home. All maps are by the name of a claim or its namespace.
#[derive(Clone, Debug, Default)]
pub struct Home {
    /// Its name.
    pub name: String,
    /// `None` if it is proved to be gone.
    pub namespace: Option<WatchedNamespace>,
    /// The namespaces that belong to it, also those that are being deleted.
    pub members: BTreeMap<String, WatchedNamespace>,
    /// Its claims.
    pub claims: BTreeMap<String, NamespaceClaim>,
    /// The names of claims that other namespaces have.
    pub taken: BTreeSet<String>,
    /// The bindings of its namespaces.
    pub bindings: BTreeMap<String, Arc<NamespaceClassBinding>>,
    /// The earlier revisions that its namespaces can have, by class. [`Self::earlier_revisions`] names them.
    pub revisions: BTreeMap<(String, Revision), ParsedClass>,
    /// The finalizers that hold a namespace which is being deleted.
    pub finalizers: BTreeMap<String, String>,
    /// Why a quota is not known to be enforced.
    pub unenforced: BTreeMap<String, String>,
    /// The errors of writes that failed. These are not tried again.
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
    /// The teams of the homes and of their namespaces.
    pub teams: &'a Teams,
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
    /// A merge patch of the annotations of a claim. It comes before its status.
    pub marks: BTreeMap<String, Value>,
    /// The new annotation `nsclass.io/usage` of the home, if it changes. Null removes it.
    pub usage: Option<Value>,
    /// The namespaces that expire soon, and when.
    pub expiring: BTreeSet<(String, Timestamp)>,
    /// When something is due.
    pub times: BTreeSet<Timestamp>,
    /// Whether something waits that can change without an event of the home.
    pub is_waiting: bool,
}

impl Home {
    /// The revisions that the costs can depend on, besides the last one of each class.
    pub fn earlier_revisions(&self, Rules { catalog, settings, .. }: Rules<'_>) -> BTreeSet<(String, Revision)> {
        if !self.namespace.iter().any(|home| home.annotations().contains_key(BUDGET_ANNOTATION)) {
            return BTreeSet::new();
        }

        let applied_revisions = self
            .bindings
            .values()
            .filter_map(|binding| Some((&*binding.spec.class_name, binding.status.as_ref()?.revision?)));
        let mut revisions: BTreeSet<_> = applied_revisions.collect();

        let classes =
            self.members.values().filter_map(class_of).chain(self.claims.values().map(|claim| &*claim.spec.class_name));
        for class in classes.collect::<BTreeSet<_>>() {
            let status = catalog.get(class).and_then(|object| ClassStatus::of(&object)).unwrap_or_default();
            let previous = status.rollout.map(|rollout| rollout.previous);
            revisions.extend(status.revision.into_iter().chain(previous).map(|revision| (class, revision)));
        }

        let latest = |class| catalog.get(class).map(|object| catalog.composed(&object, &settings.guarded));
        revisions.retain(|(class, revision)| {
            latest(class).is_some_and(|latest| latest.rollout.is_some() && latest.revision != *revision)
        });
        revisions.into_iter().map(|(class, revision)| (class.to_owned(), revision)).collect()
    }

    /// Gives its namespaces the keys that they will inherit.
    pub fn pass_keys_on(&mut self, rules: Rules<'_>) {
        let Some(home) = &self.namespace else { return };
        for namespace in self.members.values_mut() {
            member::inherit(namespace, home, rules);
        }
    }

    /// Updates the existing namespaces. Once these need no write, admits the claims, the oldest first.
    pub fn decide(&self, rules: Rules<'_>) -> Decision {
        let mut decision = Decision { is_waiting: !self.failed.is_empty(), ..Decision::default() };
        for (name, namespace) in self.members.iter().filter(|(name, _)| !self.failed.contains_key(*name)) {
            let write = member::upkeep(self, namespace, rules, &mut decision);
            if let Some(write) = write {
                decision.writes.push((name.clone(), write));
            }
        }
        // Keys of the home can change what its namespaces cost, so they come first.
        if !decision.writes.is_empty() {
            return decision;
        }

        let mut claims: Vec<_> =
            self.claims.iter().filter(|(_, claim)| claim.metadata.deletion_timestamp.is_none()).collect();
        claims.sort_by_key(|(_, claim)| &claim.metadata.creation_timestamp);

        let mut usage = Usage::of(self, rules);
        for (name, claim) in claims {
            let status = status::of_served(self, claim, &usage, rules, &mut decision).unwrap_or_else(|| {
                let ready: Assessment = match admit::admit(self, claim, &mut usage, rules) {
                    Ok(metadata) => {
                        decision.writes.push((name.clone(), Write::Create(metadata.into())));
                        ClaimReason::Creating.because("the namespace is being created")
                    }
                    Err(why) => why,
                };
                status::of_waiting(claim, &ready, rules, &mut decision)
            });
            if let Some(marks) = status::marks(self, claim, &status) {
                decision.marks.insert(name.clone(), marks);
            }
            decision.statuses.insert(name.clone(), status);
        }

        if let Some(home) = &self.namespace
            && home.metadata.deletion_timestamp.is_none()
            && member::why_blocked(self, home, rules).is_none()
        {
            let text = is_home(home).then(|| usage.data().to_string());
            if home.annotations().get(HOME_USAGE_ANNOTATION) != text.as_ref() {
                decision.usage = Some(json!(text));
            }
        }
        decision
    }
}

#[cfg(test)]
mod tests;
