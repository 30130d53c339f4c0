//! Checks the size limits of a class (class.md C18) without storing its items.

use std::fmt;

use serde::de::{Deserialize, Deserializer, IgnoredAny, SeqAccess, Visitor};

use super::{
    item::{too_deep, too_large},
    too_many_bytes, too_many_items,
};
use crate::{
    class::{
        budget::{MAX_CLASS_BYTES, MAX_ITEMS, MAX_LEVELS, MAX_VALUES},
        finding::{Finding, ItemRef, Reason},
        path::FieldPath,
    },
    json::{Size, Sizing},
};

/// The measured size of a class.
#[derive(Debug, Default)]
pub(super) struct Budgets {
    items: usize,
    size: Size,
    /// The first item that exceeds a limit. Later items are only counted.
    item: Option<Finding>,
}

impl Budgets {
    /// The finding about the first exceeded limit.
    pub(in crate::class) fn broken(&self) -> Option<Finding> {
        let Size { bytes, values } = self.size;
        let all = || match () {
            () if bytes > MAX_CLASS_BYTES => Some(too_many_bytes(bytes)),
            () if values > MAX_VALUES => Some(too_many_values(values)),
            () => None,
        };
        too_many_items(self.items).or_else(|| self.item.clone()).or_else(all)
    }
}

fn too_many_values(values: usize) -> Finding {
    let path = FieldPath::of(["spec", "resources"]);
    let message = format!("{values} values in total, but a class can have at most {MAX_VALUES}");
    Finding::of_class(Reason::RenderFailed, &path, message, "split the class")
}

impl<'de> Deserialize<'de> for Budgets {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_seq(Items)
    }
}

struct Items;

impl<'de> Visitor<'de> for Items {
    type Value = Budgets;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a sequence")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Budgets, A::Error> {
        let mut all = Budgets::default();
        while all.item.is_none() && all.items < MAX_ITEMS {
            let Some(size) = list.next_element_seed(Sizing(MAX_LEVELS))? else { return Ok(all) };
            let item = ItemRef { index: all.items, label: String::new() };
            all.item = size.map_or_else(|| Some(too_deep(&item)), |size| too_large(&item, size.bytes));
            all.size = all.size.and(size.unwrap_or_default());
            all.items += 1;
        }
        while list.next_element::<IgnoredAny>()?.is_some() {
            all.items += 1;
        }
        Ok(all)
    }
}
