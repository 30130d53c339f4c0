//! Which guardrails each namespace has, by its live objects (class.md C143 to C146).
//!
//! `read` does all I/O. `verdicts` judges the objects of a namespace, `management` says what the operator does there,
//! and `table` joins both into rows and totals. `accept` marks the gaps that are intended.

mod accept;
mod cell;
mod management;
mod objects;
mod read;
mod table;
mod verdicts;

use anyhow::Result;
use kube::{Client, ResourceExt};
use nsclass_shared::scope::WatchedNamespace;

use crate::preview::reader::Operator;
pub(crate) use accept::IntendedGaps;
pub(crate) use cell::Grade;
pub(crate) use read::Selection;
pub(crate) use table::{Check, Row, Table};
pub(crate) use verdicts::Verdicts;

/// The number of requests does not depend on the number of namespaces, apart from the pages of lists.
pub(crate) async fn of_cluster(client: &Client, operator: &Operator, selection: &Selection<'_>) -> Result<Table> {
    // A namespace that is created after the lists of objects would seem to have none.
    let namespaces = read::namespaces(client, selection).await?;

    let lists = read::Lists::new(client, selection.only()).await;
    let (objects, management) = tokio::join!(lists.objects(selection.with_details), lists.management(operator));
    Ok(Table::new(&namespaces, &objects, &management?))
}

pub(crate) async fn of_namespace(client: &Client, namespace: &WatchedNamespace) -> Verdicts {
    let name = namespace.name_any();
    let objects = read::Lists::new(client, Some(&name)).await.objects(false).await;

    let mut verdicts = Verdicts::of(namespace, &objects);
    verdicts.notes.extend(objects.notes);
    verdicts
}

#[cfg(test)]
mod tests;
