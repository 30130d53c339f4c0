//! Orders the items for one object, and finds duplicates (class.md C17, C61).

use std::collections::BTreeMap;

use super::item::{CompiledItem, Earlier};
use crate::class::{
    finding::{Finding, ItemRef, Reason},
    path::FieldPath,
};

/// Lets each item yield to those for the same object that come before it: the earlier ones of its class, and those of
/// classes that include its class. Reports the items that can never count, and those between which there is no order.
///
/// `is_above` says whether the class of the first item includes that of the second.
pub(super) fn resolve<'t>(
    items: &mut [CompiledItem<'t>],
    is_above: impl Fn(&CompiledItem<'t>, &CompiledItem<'t>) -> bool,
) -> Vec<Finding> {
    let mut keys: Vec<_> =
        items.iter().enumerate().filter_map(|(index, item)| Some((item.static_key()?, index))).collect();
    keys.sort_unstable();

    let mut findings = BTreeMap::new();
    let mut yields = Vec::new();
    for same_object in keys.chunk_by(|a, b| a.0 == b.0).filter(|same_object| same_object.len() > 1) {
        let pairs = same_object.iter().flat_map(|a| same_object.iter().map(|b| (a.1, b.1))).filter(|(a, b)| a < b);
        for (first, second) in pairs {
            let a = &items[first];
            let b = &items[second];
            let only_in = match (a.target(), b.target()) {
                (Some(one), Some(other)) if one != other => continue,
                (one, other) => one.xor(other),
            };

            if is_above(b, a) {
                yields.push((first, Earlier { when: b.when.clone(), only_in }));
            } else if is_above(a, b) || (a.included_class() == b.included_class() && !a.hides(b)) {
                yields.push((second, Earlier { when: a.when.clone(), only_in }));
            } else if only_in.is_none() {
                findings.entry(second).or_insert_with(|| finding(b.item_ref(), a.item_ref()));
            }
        }
    }
    drop(keys);

    for (index, earlier) in yields {
        if !items[index].yields_to.contains(&earlier) {
            items[index].yields_to.push(earlier);
        }
    }
    findings.into_values().collect()
}

/// Reports that two items are the same object.
pub(crate) fn finding(item: &ItemRef, other: &ItemRef) -> Finding {
    if item == other {
        let message = "two elements of its list give the same name";
        let remedy = "remove one of them from the namespace";
        return item.error(Reason::DuplicateResource, &FieldPath::default(), message, remedy);
    }
    let message = format!("is the same object as {} ({})", other.root(), other.label);
    let remedy = "remove one of the two items, or rename it";
    item.error(Reason::DuplicateResource, &FieldPath::default(), message, remedy)
}
