//! Reads the stored revisions of a class, and turns their specs back into manifests.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use jiff::Timestamp;
use kube::{Api, Client, ResourceExt, api::ListParams};
use nsclass_reconcile::rollout::latest::BecameLatest;
use nsclass_shared::{
    api::{NamespaceClassRevision, Revision},
    names::{FIRST_NUMBER_ANNOTATION, REVISION_LABEL},
};
use serde_json::{Value, json};

/// The revisions of a class, the last one at the end.
pub(crate) async fn revisions(client: &Client, home: &str, class: &str) -> Result<Vec<NamespaceClassRevision>> {
    let api: Api<NamespaceClassRevision> = Api::namespaced(client.clone(), home);
    let of_class = ListParams::default().labels(&format!("{REVISION_LABEL}={class}"));
    let mut all = api.list(&of_class).await.context("the revisions cannot be listed")?.items;
    all.sort_by_key(|revision| revision.spec.number);
    Ok(all)
}

/// The hash of a revision, which is the end of the object's name.
pub(crate) fn hash(stored: &NamespaceClassRevision) -> Option<Revision> {
    stored.metadata.name.as_ref()?.rsplit('-').next()?.parse().ok()
}

/// The number that a revision had when it was first stored.
pub(crate) fn first_number(stored: &NamespaceClassRevision) -> i64 {
    let number = stored.annotations().get(FIRST_NUMBER_ANNOTATION).and_then(|number| number.parse().ok());
    number.unwrap_or(stored.spec.number)
}

/// When it last became the latest revision. Without a record, that is known only if it was never used again.
pub(crate) fn latest_since(stored: &NamespaceClassRevision) -> Option<Timestamp> {
    match BecameLatest::of(stored) {
        Some(record) => Some(record.at()),
        None if first_number(stored) == stored.spec.number => stored.first_stored_at(),
        None => None,
    }
}

/// The revision that was the latest before this one, if that is certain. One that is used again gets a new number, and
/// remembers only its first one.
pub(crate) fn previous<'r>(
    revision: &NamespaceClassRevision,
    all: &'r [NamespaceClassRevision],
) -> Option<&'r NamespaceClassRevision> {
    let wanted = revision.spec.number - 1;
    let others = || all.iter().filter(|other| other.spec.number != revision.spec.number);
    let known = |number: i64| others().find(|other| [first_number(other), other.spec.number].contains(&number));
    known(wanted).or_else(|| {
        // No revision follows itself.
        let is_neighbour =
            |other: &NamespaceClassRevision| known(wanted - 1).is_some_and(|it| it.spec.number == other.spec.number);
        let mut reused =
            others().filter(|other| first_number(other) < wanted && wanted < other.spec.number && !is_neighbour(other));
        reused.next().filter(|_| reused.next().is_none())
    })
}

/// The specs of a revision, by class.
pub(crate) fn specs(revision: &NamespaceClassRevision) -> BTreeMap<String, Value> {
    revision.spec.classes.clone().into_iter().collect()
}

pub(crate) fn manifest(name: &str, spec: &Value) -> String {
    nsclass_manifests::edit::new_file(&object(name, spec))
}

pub(crate) fn object(name: &str, spec: &Value) -> Value {
    json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": name }, "spec": spec })
}
