//! Finds the repeated lists that an edit of a class empties, as a mistyped key does.

use std::{collections::BTreeSet, sync::Arc};

use nsclass_shared::{
    class::{budget::MAX_LEVELS, parse::CompiledItem, path::Step},
    json::Json,
};
use serde_json::Value;

/// The emptied lists of one object, each with its item. `rendered` gives the object before and after the edit, both
/// with the old keys of the namespace, so that a removed key does not count. `applied` has the new keys.
pub(super) fn emptied(
    [old, new]: [&CompiledItem<'_>; 2],
    applied: &Value,
    rendered: impl Fn() -> [Option<Arc<Value>>; 2],
) -> BTreeSet<String> {
    let mut emptied = BTreeSet::new();
    for repeat in old.marked_elements().chain(new.marked_elements()) {
        let mut path = repeat.path.clone();
        path.pop();
        let filled = |object: &Value| count(&Json::copied(object, MAX_LEVELS), path.steps(), 1);
        // An empty list can take its rule with it, and that moves the other rules. So lists are counted, not compared.
        if filled(applied) < count(new.manifest(), path.steps(), 0)
            && let [Some(before), Some(after)] = rendered()
            && filled(applied).max(filled(&after)) < filled(&before)
        {
            let keys = path
                .steps()
                .iter()
                .filter_map(|step| if let Step::Key(key) = step { Some(key.as_str()) } else { None });
            emptied.insert(format!("{} of {}", keys.collect::<Vec<_>>().join("."), new.item_ref().label));
        }
    }
    emptied
}

/// The number of lists with at least `min_length` elements at a path, in which an index stands for every index.
fn count(value: &Json<'_>, path: &[Step], min_length: usize) -> usize {
    match (path, value) {
        ([], Json::List(list)) => usize::from(list.len() >= min_length),
        ([Step::Index(_), rest @ ..], Json::List(list)) => {
            list.iter().map(|inner| count(inner, rest, min_length)).sum()
        }
        ([Step::Key(key), rest @ ..], _) => value.at(&[key]).map_or(0, |inner| count(inner, rest, min_length)),
        _ => 0,
    }
}
