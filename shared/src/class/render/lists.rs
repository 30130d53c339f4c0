//! Expands the lists of a class within its limits (class.md C69).

use std::collections::BTreeSet;

use crate::{
    class::{
        budget::{MAX_ITEMS, MAX_VALUES},
        finding::{Finding, Reason},
        parse::{CompiledItem, list, variables::Variables},
        path::FieldPath,
    },
    json::Json,
};

/// What the limits of a class leave for its lists.
pub(super) struct Room {
    objects: usize,
    values: usize,
}

impl Room {
    /// Items without a list come first, so that no list displaces them.
    pub(super) fn beside(items: &[&CompiledItem<'_>]) -> Self {
        let single = || items.iter().filter(|item| item.list().is_none());
        let values = single().map(|item| count(item.manifest())).sum();
        Self { objects: MAX_ITEMS.saturating_sub(single().count()), values: MAX_VALUES.saturating_sub(values) }
    }

    /// The elements of an item, if all their objects fit.
    pub(super) fn take(
        &mut self,
        item: &CompiledItem<'_>,
        variables: &Variables<'_>,
    ) -> Result<BTreeSet<String>, Vec<Finding>> {
        let error = |message: String, remedy: &str| {
            vec![item.item_ref().error(Reason::RenderFailed, &FieldPath::of(list::PATH), message, remedy)]
        };
        let elements = item.list().elements(variables).map_err(|why| error(why, list::REMEDY))?;
        let length = elements.len();
        let each = count(item.manifest());
        let most = self.objects.min(self.values / each);
        if length > most {
            let limits = format!("{MAX_ITEMS} objects and {MAX_VALUES} values");
            let message = format!("the list has {length} elements, but the limits of {limits} leave room for {most}");
            return Err(error(message, "shorten the list"));
        }
        self.objects -= length;
        self.values -= length * each;
        Ok(elements)
    }
}

fn count(value: &Json<'_>) -> usize {
    1 + match value {
        Json::Map(map) => map.iter().map(|(_, inner)| count(inner)).sum(),
        Json::List(list) => list.iter().map(count).sum(),
        _ => 0,
    }
}
