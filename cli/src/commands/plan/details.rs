//! What the checks have found, in more detail than an entry has. The report lists it.

use serde::Serialize;

use super::{
    effects::Adoption,
    findings::{network, workloads::Finding},
};
use crate::preview::items::BlockedItem;

#[derive(Debug, Default)]
pub(crate) struct Details {
    /// New and changed items that can never be applied, by class.
    pub(crate) blocked_items: Vec<BlockedItem>,
    /// The workloads that the change would stop, the worst first.
    pub(crate) workloads: Vec<Finding>,
    /// What the change does to the traffic between pods, the worst first.
    pub(crate) network: Vec<network::Finding>,
    /// The values of other managers that `--check` has found to change or go.
    pub(crate) overwritten: Vec<Overwritten>,
    /// The objects that exist already and are taken over, if they were looked for.
    pub(crate) adoption: Option<Adoption>,
    /// What `--check` has asked the API server about.
    pub(crate) check: Option<Asked>,
}

/// A field that another manager holds and the operator does not. Its value can be secret.
#[derive(Debug, Serialize)]
pub(crate) struct Overwritten {
    pub(crate) object: String,
    pub(crate) field: String,
    pub(crate) manager: String,
    pub(crate) namespaces: Vec<String>,
}

/// The namespaces with changes that got dry runs, and the number of the others.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Asked {
    pub(crate) asked: Vec<String>,
    pub(crate) not_asked: usize,
}
