//! Says which items and fields an undo brings back, removes or changes (class.md C74).
//!
//! It compares two versions of a class, each with its includes and values, and reads no object. It shows no content but
//! roles and their subjects, because other content can be the data of a Secret.

use std::collections::{BTreeMap, BTreeSet};

use nsclass_reconcile::catalog::spec_of_revision;
use nsclass_shared::class::render::outline::{GivenRole, ItemOutline, Outline};
use serde_json::{Value, json};

use super::facts::Specs;
use crate::escape::one_line;

/// The fields of a spec whose keys are compared one by one.
const MAPS: [&str; 4] = ["values", "inputs", "namespaceMetadata.labels", "namespaceMetadata.annotations"];

/// One indented line for each difference between a class as it is `now`, and as it is `restored`.
pub(super) fn describe(class: &str, now: &Specs, restored: &Specs) -> Vec<String> {
    let comparison = Comparison::new(class, now, restored);
    let mut lines = comparison.item_lines();

    let fields_now = comparison.fields(&comparison.now, now);
    let fields_restored = comparison.fields(&comparison.restored, restored);
    for field in fields_now.keys().chain(fields_restored.keys()).collect::<BTreeSet<_>>() {
        let verb = match (fields_now.get(field), fields_restored.get(field)) {
            (now, restored) if now == restored => continue,
            (None, _) => "comes back",
            (_, None) => "goes",
            _ => "changes",
        };
        lines.push(format!("{field} {verb}"));
    }

    lines.iter().map(|line| format!("  {}", one_line(line))).collect()
}

/// Whether the class has an item now that it lacks when it is restored.
pub(super) fn removes_items(class: &str, now: &Specs, restored: &Specs) -> bool {
    let Comparison { now, restored, .. } = Comparison::new(class, now, restored);
    now.items.iter().any(|item| counterpart(item, &now, &restored).is_none())
}

struct Comparison {
    now: Outline,
    restored: Outline,
    has_includes: bool,
}

impl Comparison {
    fn new(class: &str, now: &Specs, restored: &Specs) -> Self {
        let has_includes = now.keys().chain(restored.keys()).any(|part| part != class);
        Self { now: Outline::of(class, now), restored: Outline::of(class, restored), has_includes }
    }

    fn item_lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for item in &self.restored.items {
            let item_now = counterpart(item, &self.restored, &self.now);
            let mut access = self.gains(item);
            access.extend(item_now.into_iter().flat_map(|item_now| self.losses(item_now)));

            match change(item_now, item) {
                Some(verb) => lines.push(self.line(item, &verb, &access)),
                None if access.is_empty() => {}
                None => lines.push(self.line(item, "can change", &access)),
            }
        }

        for item in self.now.items.iter().filter(|item| counterpart(item, &self.now, &self.restored).is_none()) {
            let verb = if item.has_orphan { "goes from the class, and Orphan keeps its object" } else { "goes" };
            lines.push(self.line(item, verb, &self.losses(item)));
        }
        lines.sort();
        lines
    }

    fn line(&self, item: &ItemOutline, verb: &str, access: &[String]) -> String {
        let condition = match &item.condition {
            Some(condition) => format!(" (conditional: {condition})"),
            None if item.can_be_replaced => " (conditional: unless another item replaces it)".to_owned(),
            None => String::new(),
        };
        let line = format!("{}{condition}{} {verb}", item.title, self.place(&item.class));
        if access.is_empty() { line } else { format!("{line}: {}", access.join(", ")) }
    }

    fn place(&self, class: &str) -> String {
        if self.has_includes { format!(" of class {class}") } else { String::new() }
    }

    /// The roles of a restored item that no item gives now.
    fn gains(&self, item: &ItemOutline) -> Vec<String> {
        let gain = |role: &GivenRole| {
            // The edit can have left a role binding with `Orphan` behind, which still gives the role.
            let may_be_left_behind = self.restored.items.iter().any(|item| leaves_behind(item, role, &self.now));
            let is_certain = self.is_certain(role, &self.now) && !may_be_left_behind;
            sentence(role, if is_certain { "gets" } else { "can get" })
        };
        item.roles.iter().filter(|role| !gives(&self.now, role)).map(gain).collect()
    }

    /// The roles of a present item that nothing gives after the undo.
    fn losses(&self, item: &ItemOutline) -> Vec<String> {
        let stays = |role: &GivenRole| {
            gives(&self.restored, role) || self.now.items.iter().any(|item| leaves_behind(item, role, &self.restored))
        };
        let loss = |role| sentence(role, if self.is_certain(role, &self.restored) { "loses" } else { "can lose" });
        item.roles.iter().filter(|role| !stays(role)).map(loss).collect()
    }

    /// Whether every namespace with default inputs has the role in one version, and lacks it in the `other` one.
    fn is_certain(&self, role: &GivenRole, other: &Outline) -> bool {
        self.now.is_valid
            && !role.is_conditional()
            && !role.is_any_element
            && !roles(other).any(|other| other.is_same_access(role))
    }

    /// All but the items, by their titles.
    fn fields(&self, outline: &Outline, specs: &Specs) -> BTreeMap<String, Value> {
        let mut fields = BTreeMap::new();
        add_fields("namespaceMetadata.", &json!(outline.namespace_metadata), "", &mut fields);
        for (class, spec) in specs {
            add_fields("", &spec_of_revision(spec), &self.place(class), &mut fields);
        }
        fields
    }
}

/// The same item in another version of the class. Items of different API groups can share a title, so an unchanged one
/// is preferred.
fn counterpart<'o>(item: &ItemOutline, own: &Outline, other: &'o Outline) -> Option<&'o ItemOutline> {
    let is_alike = |other: &ItemOutline| other.title == item.title && other.condition == item.condition;
    // Two classes can have such an item side by side, because each reads its own inputs in the condition.
    let is_taken = |class: &str| class != item.class && own.items.iter().any(|own| is_alike(own) && own.class == class);

    let candidates = other.items.iter().filter(|other| is_alike(other) && !is_taken(&other.class));
    candidates.max_by_key(|other| other.has_same_text(item))
}

fn change(now: Option<&ItemOutline>, restored: &ItemOutline) -> Option<String> {
    let Some(now) = now else { return Some("comes back".to_owned()) };
    if !now.has_same_text(restored) {
        return Some("changes".to_owned());
    }

    // Only the keys of a namespace tell whether such an item changes there.
    let inputs = Vec::from_iter(now.differing_inputs(restored));
    (!inputs.is_empty()).then(|| format!("can change, because it reads the input {}", inputs.join(" and ")))
}

fn roles(outline: &Outline) -> impl Iterator<Item = &GivenRole> {
    outline.items.iter().flat_map(|item| &item.roles)
}

fn gives(outline: &Outline, role: &GivenRole) -> bool {
    roles(outline).any(|other| other.covers(role))
}

/// Whether `Orphan` can keep a role binding of this item that gives the role, when the class becomes `next`.
fn leaves_behind(item: &ItemOutline, role: &GivenRole, next: &Outline) -> bool {
    let is_managed = |binding: &str| roles(next).any(|other| other.binding == binding && !other.is_conditional());
    item.has_orphan && item.roles.iter().any(|own| own.is_same_access(role) && !is_managed(&own.binding))
}

fn sentence(given: &GivenRole, verb: &str) -> String {
    let GivenRole { subject, role, defaults, .. } = given;
    if defaults.is_empty() {
        return format!("{subject} {verb} {role}");
    }
    let inputs: Vec<&str> = defaults.iter().map(String::as_str).collect();
    format!("{subject} {verb} {role} (default of the input {})", inputs.join(" and "))
}

fn add_fields(prefix: &str, map: &Value, place: &str, fields: &mut BTreeMap<String, Value>) {
    for (key, value) in map.as_object().into_iter().flatten() {
        let path = format!("{prefix}{key}");
        if MAPS.contains(&path.as_str()) {
            add_fields(&format!("{path}."), value, place, fields);
        } else if path != "resources" && path != "namespaceMetadata" {
            fields.insert(format!("spec.{path}{place}"), value.clone());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn binding(name: &str, group: &str) -> Value {
        json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": name },
            "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "edit" },
            "subjects": [{ "kind": "Group", "name": group }],
        })
    }

    fn class(team: &str, password: &str, item: &Value) -> Specs {
        let data = json!({ "password": password });
        let login =
            json!({ "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "login" }, "stringData": data });
        let items = json!([binding("team", "{{ .Values.team }}"), binding("same", "ops"), login, item]);
        [("std".to_owned(), json!({ "values": { "team": team }, "resources": items }))].into()
    }

    #[test]
    fn c74_the_difference_names_items_and_subjects_and_has_no_data() {
        let about = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "about" } });
        assert_eq!(
            describe("std", &class("blue", "new", &about), &class("red", "old", &binding("vendor", "vendor"))),
            [
                "  ConfigMap about goes",
                "  RoleBinding team changes: Group red gets ClusterRole edit, Group blue loses ClusterRole edit",
                "  RoleBinding vendor comes back: Group vendor gets ClusterRole edit",
                "  Secret login changes",
                "  spec.values.team changes",
            ]
        );
    }

    #[test]
    fn c74_the_difference_names_the_items_that_read_an_edited_input() {
        let with_default = |team: &str| -> Specs {
            let items = [binding("team", "{{ .Inputs.team }}"), binding("same", "ops")];
            [("std".to_owned(), json!({ "inputs": { "team": { "default": team } }, "resources": items }))].into()
        };
        assert_eq!(
            describe("std", &with_default("blue"), &with_default("red")),
            [
                "  RoleBinding team can change, because it reads the input team: \
                 Group red gets ClusterRole edit (default of the input team), \
                 Group blue loses ClusterRole edit (default of the input team)",
                "  spec.inputs.team changes"
            ]
        );
    }

    #[test]
    fn c74_an_included_item_that_was_replaced_is_compared_with_its_replacement() {
        let mut both = binding("team", "devs");
        both["subjects"] = json!([{ "kind": "Group", "name": "devs" }, { "kind": "Group", "name": "vendor" }]);
        let layered = |items: Value| -> Specs {
            let own = json!({ "includes": ["base"], "resources": items });
            [("base".to_owned(), json!({ "resources": [both] })), ("std".to_owned(), own)].into()
        };

        let [now, restored] = [json!([binding("team", "devs")]), json!([])].map(layered);
        assert_eq!(
            describe("std", &now, &restored),
            ["  RoleBinding team of class base changes: Group vendor gets ClusterRole edit"]
        );
        assert!(!removes_items("std", &now, &restored));
    }

    #[test]
    fn c74_an_item_goes_although_an_included_class_keeps_one_with_its_name_and_condition() {
        let item = json!({
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": { "name": "about", "annotations": { "nsclass.io/when": ".Inputs.size=large" } },
        });
        let inputs = |default: &str| json!({ "size": { "default": default } });
        let [now, restored] = [json!([item]), json!([])].map(|items| -> Specs {
            let base = json!({ "inputs": inputs("small"), "resources": [item] });
            let own = json!({ "includes": ["base"], "inputs": inputs("large"), "resources": items });
            [("base".to_owned(), base), ("std".to_owned(), own)].into()
        });

        assert_eq!(
            describe("std", &now, &restored),
            [
                "  ConfigMap about (conditional: .Inputs.size=large) of class base can change, \
                 because it reads the input size",
                "  ConfigMap about (conditional: .Inputs.size=large) of class std goes",
            ]
        );
    }

    #[test]
    fn c74_a_repeated_and_conditional_item_names_its_input_and_its_default() {
        let mut item = binding("{{ .Item }}", "{{ .Item }}");
        item["metadata"]["annotations"] =
            json!({ "nsclass.io/for-each": ".Inputs.groups", "nsclass.io/when": "var.nsclass.io/env=dev" });
        let [now, restored] = [json!([item]), json!([])].map(|items| -> Specs {
            let inputs = json!({ "groups": { "type": "list", "default": ["devs"] } });
            [("std".to_owned(), json!({ "inputs": inputs, "resources": items }))].into()
        });

        assert_eq!(
            describe("std", &now, &restored),
            ["  RoleBinding <each of the input groups> (conditional: var.nsclass.io/env=dev) goes: \
              Group devs can lose ClusterRole edit (default of the input groups), \
              Group <each of the input groups> can lose ClusterRole edit"]
        );
        assert!(removes_items("std", &now, &restored));
    }
}
