//! The items that give a namespace no object, for `nsclass explain` (class.md C81).

use crate::{
    class::parse::{CompiledClass, CompiledItem, condition::Holds, guarded::GuardedKeys, variables::Variables},
    identity::GroupKind,
    manifest::Manifest,
    names::{FOR_EACH_ANNOTATION, WHEN_ANNOTATION},
};

/// An item that a condition or an empty list leaves out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Skipped {
    /// Its kind.
    pub kind: GroupKind,
    /// The name that its object would have, or else the name as the class has it.
    pub name: String,
    /// Why it gives no object.
    pub why: String,
}

impl CompiledClass<'_> {
    /// The items that give a namespace no object although nothing is wrong with them.
    pub fn skipped_items(&self, variables: &Variables<'_>, guarded: &GuardedKeys) -> Vec<Skipped> {
        let skipped = |item: &CompiledItem<'_>| {
            let why = if item.when.holds(variables, guarded) == Holds::No {
                format!("the namespace does not meet {WHEN_ANNOTATION}: {}", item.when().as_written())
            } else if item.applies(variables, guarded) == Holds::No {
                "an earlier item gives this object".to_owned()
            } else {
                let list = item.list().0.first()?;
                item.list().in_order(variables).ok().filter(Vec::is_empty)?;
                format!("the list of {FOR_EACH_ANNOTATION} is empty: {list}")
            };
            let written = || item.manifest().text(&["metadata", "name"]).unwrap_or_default().to_owned();
            let name = super::name(item, &item.variables(variables)).unwrap_or_else(written);
            Some(Skipped { kind: item.gvk().group_kind(), name, why })
        };
        self.items.iter().filter_map(skipped).collect()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::{class::parse::ReadClass, testing::Blue};

    #[test]
    fn c81_each_item_without_an_object_has_its_cause() {
        let item = |name: &str, annotations| json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": name, "annotations": annotations } });
        let resources = [
            item("debug-{{ .Namespace.Name }}", json!({ WHEN_ANNOTATION: ".Inputs.env=dev" })),
            item("size", json!({ WHEN_ANNOTATION: ".Inputs.env!=dev" })),
            item("size", json!({})),
            item("for-{{ .Item }}", json!({ FOR_EACH_ANNOTATION: ".Inputs.apps" })),
        ];
        let inputs = json!({ "env": { "default": "prod" }, "apps": { "type": "list" } });
        let class = ReadClass::of_value("std", json!({ "inputs": inputs, "resources": resources })).unwrap();
        let skipped = class.compiled.skipped_items(&Blue::labelled([]).variables(), &GuardedKeys::default());
        let lines: Vec<_> = skipped.iter().map(|item| format!("{}: {}", item.name, item.why)).collect();
        insta::assert_snapshot!(lines.join("\n"), @r"
        debug-blue: the namespace does not meet nsclass.io/when: .Inputs.env=dev
        size: an earlier item gives this object
        for-{{ .Item }}: the list of nsclass.io/for-each is empty: .Inputs.apps
        ");
    }
}
