//! What a class gives to its namespaces, as far as that can be said without a namespace (class.md C74).
//!
//! Values are filled in, and inputs have their defaults. What only a namespace can supply is shown in angle brackets.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use serde_json::Value;

use crate::{
    api::{NamespaceMetadata, OnDelete},
    class::{
        budget::MAX_OBJECT_BYTES,
        parse::{
            CompiledClass, CompiledItem, ReadClass, compose,
            condition::Condition,
            guarded::GuardedKeys,
            item::Earlier,
            list::List,
            template::{Operand, Template, Variable},
            variables::Variables,
        },
        path::{FieldPath, Step},
    },
    identity::RBAC_GROUP,
    manifest::Manifest,
    names::WHEN_ANNOTATION,
};

const ANY_NAMESPACE: &str = "<namespace>";
static NO_KEYS: BTreeMap<String, String> = BTreeMap::new();

/// A class together with the classes that it includes.
#[derive(Debug, Default)]
pub struct Outline {
    /// Its items, without those that an including class replaces.
    pub items: Vec<ItemOutline>,
    /// The labels and annotations that it sets on a namespace.
    pub namespace_metadata: NamespaceMetadata,
    /// Whether it has no error. Otherwise namespaces can lack its items, or keep earlier ones.
    pub is_valid: bool,
}

/// One item.
#[derive(Debug)]
pub struct ItemOutline {
    /// Its kind and name, such as `ConfigMap tools/<namespace>`.
    pub title: String,
    /// The class that defines it.
    pub class: String,
    /// Its annotation `nsclass.io/when`.
    pub condition: Option<String>,
    /// Whether an item with a condition replaces it in some namespaces.
    pub can_be_replaced: bool,
    /// Whether its object stays when the item is removed.
    pub has_orphan: bool,
    /// What it gives, if it is a role binding.
    pub roles: Vec<GivenRole>,
    item: CompiledItem<'static>,
}

/// A role that a role binding gives to one subject.
#[derive(Debug, Clone)]
pub struct GivenRole {
    /// Such as `Group devs`, or `Group <each of the input groups>`.
    pub subject: String,
    /// Such as `ClusterRole edit`.
    pub role: String,
    /// The kind and the name of the role binding.
    pub binding: String,
    /// The inputs whose defaults have given the subject or the role.
    pub defaults: BTreeSet<String>,
    /// Whether it stands for the elements of a list that a namespace sets. Some of them can have the role anyway.
    pub is_any_element: bool,
    /// The kind of the role binding, and the namespace that it names.
    place: (String, Option<String>),
    /// The condition of the item.
    condition: Option<Condition>,
    replaced_by: Vec<Earlier>,
}

impl Outline {
    /// The outline of the class `name`. `specs` has that class and those that it includes, by name.
    pub fn of(name: &str, specs: &BTreeMap<String, Value>) -> Self {
        let mut parts = BTreeMap::new();
        for (part, spec) in specs {
            if let Ok(class) = ReadClass::of_value(part, spec.clone()) {
                parts.insert(part.as_str(), Arc::new(class.compiled));
            }
        }
        let Some(own) = parts.get(name) else { return Self::default() };

        let find = |part: &str| parts.get(part).cloned().ok_or_else(|| "cannot be read".to_owned());
        let class = compose(own, &assumed_guarded_keys(parts.values()), &find);
        Self {
            items: class.items().iter().map(|item| ItemOutline::of(name, item)).collect(),
            namespace_metadata: class.namespace_metadata().clone(),
            is_valid: class.errors().next().is_none(),
        }
    }
}

/// The configuration is not known here. An accepted class reads only guarded keys in its `namespaceMetadata`.
fn assumed_guarded_keys<'c>(classes: impl Iterator<Item = &'c Arc<CompiledClass<'static>>>) -> GuardedKeys {
    let templates = classes.flat_map(|class| &class.key_templates);
    let keys: Vec<&str> = templates.flat_map(|(_, template)| template.variables()).filter_map(Variable::key).collect();
    GuardedKeys::new(&keys).unwrap_or_default()
}

impl ItemOutline {
    fn of(class: &str, item: &CompiledItem<'static>) -> Self {
        let class = item.included_class().unwrap_or(class);
        let variables = Variables::live(ANY_NAMESPACE, "<UID>", &NO_KEYS, &NO_KEYS, class);
        let manifest = filled(item, &variables.at(any_element(item.list()).as_deref()));

        Self {
            title: object_title(&manifest),
            class: class.to_owned(),
            condition: item.manifest().text(&["metadata", "annotations", WHEN_ANNOTATION]).map(str::to_owned),
            can_be_replaced: !item.yields_to.is_empty(),
            has_orphan: item.on_delete().or(item.settings().on_delete) == Some(OnDelete::Orphan),
            roles: given_roles(item, &manifest, &variables),
            item: item.clone(),
        }
    }

    /// Whether both are from the same class, and have the same manifest.
    pub fn has_same_text(&self, other: &Self) -> bool {
        self.class == other.class && self.item.manifest() == other.item.manifest()
    }

    /// The names of the inputs that the two items do not read with the same declaration.
    pub fn differing_inputs(&self, other: &Self) -> BTreeSet<String> {
        self.item.inputs().symmetric_difference(&other.item.inputs()).map(|input| input.name.clone()).collect()
    }
}

impl GivenRole {
    /// Whether only some namespaces get it.
    pub fn is_conditional(&self) -> bool {
        self.condition.is_some() || !self.replaced_by.is_empty()
    }

    /// Whether both give the same access in a namespace that gets both.
    pub fn is_same_access(&self, other: &Self) -> bool {
        self.subject == other.subject && self.role == other.role && self.place == other.place
    }

    /// Whether it gives the access of `other` in every namespace that gets `other`.
    pub fn covers(&self, other: &Self) -> bool {
        self.is_same_access(other)
            && self.defaults.is_subset(&other.defaults)
            && (self.condition.is_none() || self.condition == other.condition)
            && self.replaced_by.iter().all(|earlier| other.replaced_by.contains(earlier))
    }
}

fn given_roles(item: &CompiledItem<'_>, manifest: &Value, variables: &Variables<'_>) -> Vec<GivenRole> {
    let subjects = manifest["subjects"].as_array().map_or(0, Vec::len);
    if item.gvk().group != RBAC_GROUP {
        return Vec::new();
    }
    (0..subjects).flat_map(|index| roles_of_subject(item, index, variables)).collect()
}

/// A repeated subject gives a role for each element of the default of its list, and one that stands for other lists.
fn roles_of_subject(item: &CompiledItem<'_>, index: usize, variables: &Variables<'_>) -> Vec<GivenRole> {
    let path = FieldPath::of(["subjects"]).then(Step::Index(index));
    let own_list = item.repeated_lists().find(|(repeat, _)| repeat.path == path);
    let list = own_list.map_or(item.list(), |(_, list)| list);

    let condition = if item.when.selector.is_everything() { None } else { Some(&item.when) };

    let role_path = FieldPath::of(["roleRef"]);
    let leaves = item.leaves().iter().filter(|leaf| leaf.path.below(&path).or(leaf.path.below(&role_path)).is_some());
    let inputs = leaves.flat_map(|leaf| leaf.template.inputs()).filter(|input| input.default.is_some());
    let defaults: BTreeSet<String> = inputs.map(|input| input.name.clone()).collect();

    let role_for = |element: Option<&str>| {
        let manifest = filled(item, &variables.at(element));
        let subject = &manifest["subjects"][index];
        GivenRole {
            subject: title(&subject["kind"], subject),
            role: title(&manifest["roleRef"]["kind"], &manifest["roleRef"]),
            binding: object_title(&manifest),
            defaults: defaults.clone(),
            is_any_element: false,
            place: (item.gvk().kind.clone(), item.target()),
            condition: condition.cloned(),
            replaced_by: item.yields_to.clone(),
        }
    };

    let mut roles = Vec::new();
    for element in list.in_order(variables).unwrap_or_default() {
        let mut role = role_for(Some(&element));
        role.defaults.extend(list.0.iter().filter_map(Operand::input).map(|input| input.name.clone()));
        roles.push(role);
    }
    roles.push(GivenRole { is_any_element: !list.is_none(), ..role_for(any_element(list).as_deref()) });
    roles
}

/// What stands for `.Item`. `None` if there is no list.
fn any_element(list: &List) -> Option<String> {
    list.0.first().map(|operand| format!("<each of {}>", source(operand)))
}

fn source(operand: &Operand) -> String {
    match operand.input() {
        Some(input) => format!("the input {}", input.name),
        None => format!("the key {}", operand.variables().first().and_then(Variable::key).unwrap_or_default()),
    }
}

fn filled(item: &CompiledItem<'_>, variables: &Variables<'_>) -> Value {
    let mut manifest = item.manifest().to_value();
    for leaf in item.leaves() {
        if let Some(field) = leaf.path.find_mut(&mut manifest) {
            *field = evaluated(&leaf.template, variables);
        }
    }
    manifest
}

/// The value of a template, with a placeholder for each input or key that has no default.
fn evaluated(template: &Template, variables: &Variables<'_>) -> Value {
    let mut placeholders = BTreeMap::new();
    for operand in template.single_operands().filter(|operand| operand.value(&|key| variables.get(key)).is_none()) {
        placeholders.extend(operand.variables().first().map(|key| (key, format!("<{}>", source(operand)))));
    }

    let with_placeholders = |key: &Variable| variables.get(key).or(placeholders.get(key).map(String::as_str));
    let with_defaults = template.evaluate(MAX_OBJECT_BYTES, |key| variables.get(key));
    with_defaults.or_else(|_| template.evaluate(MAX_OBJECT_BYTES, with_placeholders)).unwrap_or_default()
}

fn object_title(manifest: &Value) -> String {
    title(&manifest["kind"], &manifest["metadata"])
}

/// Such as `Group devs` or `ServiceAccount tools/deployer`. The namespace of the class itself is left out.
fn title(kind: &Value, named: &Value) -> String {
    let kind = kind.as_str().unwrap_or_default();
    let name = named["name"].as_str().unwrap_or_default();
    match named["namespace"].as_str() {
        None | Some(ANY_NAMESPACE) => format!("{kind} {name}"),
        Some(namespace) => format!("{kind} {namespace}/{name}"),
    }
}
