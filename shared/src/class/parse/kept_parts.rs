//! Which optional parts of an item a namespace gets, and which keys decide that. `optional.rs` reads those parts.

use std::{collections::BTreeSet, sync::Arc};

use super::{
    CompiledClass, CompiledItem, Leaf, Repeat,
    condition::{Condition, Holds},
    list::List,
    template::Input,
    variables::Variables,
};
use crate::{class::path::FieldPath, identity::rank::Rank};

/// What a namespace gets of an item. An element whose condition depends on a bad value is not left out.
pub(in crate::class) struct KeptParts<'i> {
    item: &'i CompiledItem<'i>,
    variables: Variables<'i>,
    /// The outermost elements that are left out.
    pub(in crate::class) left_out: Vec<&'i Repeat>,
}

impl CompiledItem<'_> {
    pub(in crate::class) fn kept<'i>(&'i self, variables: &Variables<'i>) -> KeptParts<'i> {
        let mut kept = KeptParts { item: self, variables: *variables, left_out: Vec::new() };
        for element in self.optional.iter().filter(|element| element.when.matches(variables) == Holds::No) {
            if kept.has(&element.place.path) {
                kept.left_out.push(&element.place);
            }
        }
        kept
    }

    /// The elements of its lists that repeat or have a condition.
    pub fn marked_elements(&self) -> impl Iterator<Item = &Repeat> {
        self.repeats().iter().chain(self.optional.iter().map(|element| &element.place))
    }

    /// Whether a namespace can lack the entry of a map at this path.
    pub fn is_optional(&self, path: &[&str]) -> bool {
        self.leaves().iter().any(|leaf| leaf.path.matches(path) && leaf.template.is_optional())
    }
}

impl<'i> KeptParts<'i> {
    /// Whether the part at this path is in no element that is left out.
    pub(in crate::class) fn has(&self, path: &FieldPath) -> bool {
        self.left_out.iter().all(|element| path.below(&element.path).is_none())
    }

    /// The templates that give a value.
    pub(in crate::class) fn leaves(&self) -> impl Iterator<Item = &'i Leaf> {
        let gives = |leaf: &&Leaf| self.has(&leaf.path) && !leaf.template.is_left_out(&|key| self.variables.get(key));
        self.item.leaves().iter().filter(gives)
    }

    /// The list of the item, and those of its repeated elements.
    pub(in crate::class) fn lists(&self) -> impl Iterator<Item = &'i List> {
        let repeated = self.item.repeated_lists().filter(|(repeat, _)| self.has(&repeat.path));
        repeated.map(|(_, list)| list).chain([self.item.list()])
    }

    /// The inputs that its lists and templates need.
    pub(in crate::class) fn content_inputs(&self) -> impl Iterator<Item = &'i Arc<Input>> {
        let of_lists = self.lists().flat_map(|list| &list.0).filter_map(|operand| operand.input());
        of_lists.chain(self.leaves().flat_map(|leaf| leaf.template.inputs()))
    }

    /// The inputs that the conditions of its elements read.
    pub(in crate::class) fn condition_inputs(&self) -> impl Iterator<Item = &'i Arc<Input>> {
        let elements = self.item.optional.iter().filter(|element| self.has(&element.place.path));
        elements.flat_map(|element| element.when.inputs())
    }
}

impl CompiledClass<'_> {
    /// The keys of the inputs that decide whether a namespace gets an item, an element, or an entry of a guardrail.
    ///
    /// A list does not count for a grant that needs its elements, because a shorter list can only end that grant. It
    /// does count if another item would then take the place of the grant.
    pub fn deciding_keys(&self) -> BTreeSet<String> {
        let mut keys = BTreeSet::new();
        for item in self.items() {
            let rank = Rank::of(&item.gvk().group, &item.gvk().kind);
            let of_item = item.when.inputs().filter(|input| rank != Rank::Grant || !item.when.needs_elements_of(input));

            let of_elements = item.optional.iter().map(|element| &element.when);
            let of_earlier_items = item.yields_to.iter().map(|earlier| &earlier.when);
            let of_conditions = of_elements.chain(of_earlier_items).flat_map(Condition::inputs);

            let entries = item.leaves().iter().filter(|leaf| rank == Rank::Restriction && leaf.template.is_optional());
            let of_entries = entries.flat_map(|leaf| leaf.template.inputs());

            keys.extend(of_item.chain(of_conditions).chain(of_entries).map(|input| input.key()));
        }
        keys
    }
}
