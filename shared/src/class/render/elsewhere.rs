//! Which elements the lists of objects in other namespaces have lost (class.md C126).
//!
//! An object is *elsewhere* if its item names another namespace than the one that has the class. Such an object can
//! give access through a repeated list, such as a list of groups. If the binding has recorded `a,b` for that list and
//! the namespace has `a` today, the element rendered from `b` is *lost*. It *remains* while the live object has it.

use std::collections::BTreeMap;

use serde_json::Value;

use super::{filled, name};
use crate::{
    api::LostElement,
    class::{
        parse::{CompiledClass, CompiledItem, condition::Holds, guarded::GuardedKeys, variables::Variables},
        path::Step,
    },
    identity::ObjectIdentity,
};

/// Stands for any index in the path of a list. Others can add and move the elements above it.
const ANY_INDEX: &str = "[]";

/// The repeated lists of one object, whether its item can be applied or not.
#[derive(Clone, Debug, Default)]
pub struct Lists {
    /// The elements that the recorded keys gave, and today's do not.
    pub lost: Vec<LostElement>,
    /// The manifest with today's lists, also empty ones. Its other templates are not filled in.
    pub wanted: Value,
}

impl CompiledClass<'_> {
    /// The lists of each object that the class puts into another namespace.
    pub fn lists_elsewhere(
        &self,
        today: &Variables<'_>,
        recorded: &Variables<'_>,
        guarded: &GuardedKeys,
    ) -> BTreeMap<ObjectIdentity, Lists> {
        let mut all = BTreeMap::new();
        let has_lists =
            |item: &&CompiledItem<'_>| !item.repeats().is_empty() && item.is_plain_elsewhere(today.namespace());
        for item in self.items().iter().filter(has_lists).filter(|item| item.applies(today, guarded) != Holds::No) {
            let recorded = item.variables(recorded);
            let item_elements = item.list().in_order(&recorded).unwrap_or_default();
            let names = [None]
                .into_iter()
                .chain(item_elements.iter().map(|element| Some(element.as_str())))
                .filter_map(|element| name(item, &recorded.at(element)));
            let lists = Lists::of(item, today, &recorded);
            for name in names {
                let identity = ObjectIdentity::new(&item.gvk().group_kind(), item.target().as_deref(), &name);
                all.entry(identity).or_insert_with(|| lists.clone());
            }
        }
        all
    }
}

impl Lists {
    fn of(item: &CompiledItem<'_>, today: &Variables<'_>, recorded: &Variables<'_>) -> Self {
        let mut lists = Self { lost: Vec::new(), wanted: item.manifest().to_value() };
        // From the end, so that the paths of the others stay right.
        for (repeat, list) in item.repeated_lists().rev() {
            let Some((Step::Index(index), above)) = repeat.path.steps().split_last() else { continue };
            let Some(siblings) = Step::find_mut(above, &mut lists.wanted).and_then(Value::as_array_mut) else {
                continue;
            };
            let marked = siblings[*index].take();
            let render_element =
                |element: &String| filled(item, &repeat.path, marked.clone(), &recorded.at(Some(element)));
            let current_elements = list.in_order(today).or_else(|_| list.in_order(recorded)).unwrap_or_default();
            let path: Vec<String> =
                above.iter().map(|step| if let Step::Key(key) = step { key } else { ANY_INDEX }.to_owned()).collect();
            let gone = list.last_given(recorded).into_iter().filter(|element| !current_elements.contains(element));
            lists.lost.extend(
                gone.filter_map(|element| Some(LostElement { list: path.clone(), value: render_element(&element)? })),
            );
            siblings.splice(*index..=*index, current_elements.iter().filter_map(render_element));
        }
        lists
    }
}

impl LostElement {
    /// Whether the live object has it in a list where the wanted one does not.
    pub fn remains(&self, live: &Value, wanted: &Value) -> bool {
        self.remains_below(&self.list, live, wanted)
    }

    fn remains_below(&self, path: &[String], live: &Value, wanted: &Value) -> bool {
        let has_element =
            |list: &Value| list.as_array().into_iter().flatten().any(|element| contains(element, &self.value));
        match (path, live) {
            ([], _) => has_element(live) && !has_element(wanted),
            ([_, rest @ ..], Value::Array(all)) => {
                all.iter().enumerate().any(|(index, live)| self.remains_below(rest, live, &wanted[index]))
            }
            ([key, rest @ ..], _) => self.remains_below(rest, &live[key], &wanted[key]),
        }
    }
}

/// Whether `whole` is `part` with further fields, such as defaults.
fn contains(whole: &Value, part: &Value) -> bool {
    match part {
        Value::Object(fields) => fields.iter().all(|(key, part)| contains(&whole[key], part)),
        Value::Array(all) => all.iter().enumerate().all(|(index, part)| contains(&whole[index], part)),
        _ => whole == part,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn c126_an_element_remains_wherever_it_is_not_wanted() {
        let lost = LostElement {
            list: ["roles", ANY_INDEX, "groups"].map(str::to_owned).into(),
            value: json!({ "name": "a" }),
        };
        let in_role = |index: usize| {
            let mut object = json!({ "roles": [{ "groups": [{ "name": "b" }] }, {}] });
            object["roles"][index]["groups"] = json!([{ "name": "a", "kind": "a default" }]);
            object
        };
        assert!(lost.remains(&in_role(1), &Value::Null));
        assert!(lost.remains(&in_role(0), &in_role(1)), "it still has its old role");
        assert!(!lost.remains(&in_role(1), &in_role(1)));
        assert!(!lost.remains(&json!({ "roles": [{ "groups": [{ "name": "b" }] }] }), &Value::Null));
    }
}
