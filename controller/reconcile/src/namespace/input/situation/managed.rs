//! What most parts of a situation are computed from.

use nsclass_shared::{
    api::InventoryEntry,
    class::parse::{CompiledClass, variables::Variables},
    config::Settings,
    scope::WatchedNamespace,
};

use crate::{
    catalog::Catalog,
    namespace::input::{
        observed::Observed,
        target::{Lookups, Target},
    },
};

/// A namespace that exists, and that this instance manages.
#[derive(Clone, Copy)]
pub(crate) struct Managed<'a> {
    pub(crate) catalog: &'a dyn Catalog,
    pub(crate) settings: &'a Settings,
    pub(crate) lookups: &'a Lookups<'a>,
    pub(crate) namespace: &'a WatchedNamespace,
    pub(crate) target: Target<'a>,
    /// Its rendering no longer has the exceptions.
    pub(crate) observed: &'a Observed,
    /// The class that is applied, or else the own revision.
    pub(crate) class: Option<&'a CompiledClass<'static>>,
}

impl<'a> Managed<'a> {
    /// Today's keys, without the name of a class.
    pub(super) fn today(self) -> Variables<'a> {
        self.target.variables(self.lookups, "")
    }

    pub(super) fn inventory(self) -> impl Iterator<Item = &'a InventoryEntry> {
        self.observed.status().into_iter().flat_map(|status| &status.inventory)
    }
}
