//! The decision of the command, and the classes that it writes, against the operator and an API server in memory.

mod account;
mod laws;
mod pace;
mod rules;
mod world;

use std::{collections::BTreeSet, sync::Arc};

use kube::ResourceExt;
use nsclass_histories::{model::NAMESPACES, operator::Operator};
use nsclass_reconcile::{catalog::Catalog, namespace::Requeue};
use nsclass_shared::api::Revision;
use serde_json::Value;

use super::{
    decide::{Pace, decide},
    facts::Facts,
    history::History,
    listed,
    report::{advice, changes, unrestored_fields},
    write::restored,
};
use crate::{commands::rollout::revision::RevisionName, revisions::hash};

/// What an undo has reported.
#[derive(Clone, Debug)]
struct Restored {
    revision: Revision,
    pace: Pace,
    /// How to go on.
    advice: String,
    /// What changes.
    difference: Vec<String>,
    /// What stays.
    warnings: Vec<String>,
}

/// The rows of `nsclass rollout history`: the number, whether it is finished, and whether an undo would restore it.
fn history(operator: &Operator, class: &str) -> Vec<(i64, bool, bool)> {
    listed(&facts(operator, class))
        .iter()
        .map(|row| (row.stored.spec.number, row.is_finished, row.is_undo_target))
        .collect()
}

fn facts(operator: &Operator, class: &str) -> Facts {
    let classes = operator.classes.all().into_iter().map(Arc::unwrap_or_clone).collect();
    let mut facts = Facts { name: class.to_owned(), classes, ..Facts::default() };
    for (name, stored) in &operator.history {
        facts.revisions.insert(name.clone(), stored.iter().cloned().map(Arc::unwrap_or_clone).collect());
    }
    facts
}

/// Runs `nsclass rollout undo` as an admin. The error is the message of a refusal.
fn undo(operator: &mut Operator, class: &str, named: Option<RevisionName>) -> Result<Restored, String> {
    let facts = facts(operator, class);
    let histories = History::of_all(&facts);
    let undo = decide(&facts, &histories, named).map_err(|refusal| refusal.message(class))?;
    for change in &undo.changes {
        operator.classes.change(&change.name, |class| {
            *class = restored(&undo, class.clone(), change.spec(), undo.pace == Pace::Lifted);
        });
        apply(operator, &change.name, change.spec().clone());
    }
    let advice = advice(&facts, &histories, &undo, &BTreeSet::new(), "").join("\n");
    let difference = changes(&facts, &undo);
    let warnings = unrestored_fields(&histories, &undo);
    Ok(Restored { revision: hash(undo.target).unwrap(), pace: undo.pace, advice, difference, warnings })
}

/// Creates or edits a class.
fn apply(operator: &mut Operator, name: &str, spec: Value) {
    operator.classes.write(name, spec, operator.now);
    operator.classes.change(name, |class| class.metadata.uid = Some(name.to_owned()));
}

/// Reconciles until the classes no longer change.
fn settle(operator: &mut Operator) {
    for round in 0.. {
        let before = operator.classes.all();
        for class in &before {
            operator.reconcile_class(&class.name_any(), &operator.scope());
        }
        if round > 0 && before == operator.classes.all() {
            break;
        }
        assert!(round < 9, "the classes do not come to rest");
        for name in NAMESPACES {
            while operator.reconcile_namespace(name, usize::MAX, None).report().requeue == Requeue::Now {}
        }
    }
}
