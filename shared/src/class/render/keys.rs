//! Finds slips and bad values among the keys of a namespace, for the webhook and the commands (class.md C123).
//!
//! - A *key* is a label or an annotation.
//! - A *slip* is a key that nothing reads, and that resembles one that the class reads: `var.nsclass.io/gruops` for
//!   `var.nsclass.io/groups`, or a label where the class reads the annotation.
//! - A *bad value* does not fit the declaration of its input.
//! - A *home* is a namespace from which a team claims other namespaces. Those inherit its keys.

mod overrides;
mod similar;
mod teams;

use std::{
    cell::LazyCell,
    collections::{BTreeMap, BTreeSet},
    fmt,
    hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash},
    sync::Arc,
};

use super::{
    exception::{self, ItemName, UnmatchedException},
    left_out::left_out_elements,
    overrides::key_of,
    unknown_keys::{self, UnknownKey},
};
use crate::{
    class::parse::{
        CompiledClass, CompiledItem,
        condition::Condition,
        guarded::GuardedKeys,
        inputs::{self, BadValue, InputSource},
        namespace_metadata,
        template::{Input, Operand, Template, Variable},
        variables::Variables,
    },
    names::{CLAIMS_PREFIX, CLASS_LABEL, GUARDED_PREFIX, INHERITED_ANNOTATION},
    scope::Selector,
    validity::is_qualified_name,
};
use similar::SimilarKeys;
pub use teams::UnreadInput;

/// The most labels, the most annotations and the most exceptions that are compared with a class.
const MAX_CHECKED: usize = 200;

/// What one class reads of its namespaces. It is small, because it has few manifests or none.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct ClassKeys {
    name: String,
    includes: Vec<String>,
    read: BTreeSet<Variable>,
    /// The labels that are read only if the annotation with their key is absent.
    fallback_labels: BTreeSet<Variable>,
    /// The labels of `namespaceSelector`, which it reads in every namespace.
    selected_by: BTreeSet<Variable>,
    readers: Vec<InputReader>,
    item_names: Vec<ItemName>,
}

/// An item, or a key of `namespaceMetadata`. If an including class replaces it, its inputs do not count.
#[derive(Debug, Clone, PartialEq)]
struct InputReader {
    /// A hash of what it defines.
    object: u64,
    when: Condition,
    inputs: Vec<Arc<Input>>,
    /// Set by [`ClassKeys::with_lists`], if the item can leave out an invalid element of a list, or has amounts.
    item: Option<ComparableItem>,
}

#[derive(Debug, Clone)]
struct ComparableItem(CompiledItem<'static>);

impl PartialEq for ComparableItem {
    fn eq(&self, other: &Self) -> bool {
        self.0.is_same_as(&other.0)
    }
}

impl ClassKeys {
    /// The keys of a class, without those of the classes that it includes.
    pub fn of(class: &CompiledClass<'_>) -> Self {
        let labels = |selector: Option<&Selector>| {
            selector.into_iter().flat_map(Selector::keys).map(|key| Variable::NamespaceLabel(key.to_owned())).collect()
        };
        let mut keys = Self {
            name: class.name.clone(),
            includes: class.includes.clone(),
            read: labels(class.canary()),
            selected_by: labels(class.selector()),
            item_names: class.items.iter().map(ItemName::of).collect(),
            ..Self::default()
        };
        keys.read.extend(class.templates().flat_map(Template::variables).cloned());

        for item in &class.items {
            keys.add_item(item);
        }

        for (field, (key, _)) in namespace_metadata::entries(&class.namespace_metadata) {
            let inputs = class.key_template(field, key).into_iter().flat_map(Template::inputs).cloned().collect();
            keys.readers.push(InputReader {
                object: hash((field, key)),
                when: Condition::default(),
                inputs,
                item: None,
            });
        }
        keys
    }

    /// Adds what the conditions and lists of an item read, and its inputs.
    fn add_item(&mut self, item: &CompiledItem<'_>) {
        let conditions = item.optional.iter().map(|element| &element.when).chain([&item.when]);
        self.read.extend(conditions.flat_map(Condition::variables).cloned());

        for list in item.lists() {
            if let [Operand::Variable(annotation), Operand::Variable(label)] = &list.0[..]
                && annotation.key() == label.key()
            {
                self.read.insert(annotation.clone());
                self.fallback_labels.insert(label.clone());
            } else {
                self.read.extend(list.holders().cloned());
            }
        }

        let inputs = item.inputs().into_iter().cloned().collect();
        self.readers.push(InputReader {
            object: hash((item.static_key(), item.target())),
            when: item.when.clone(),
            inputs,
            item: None,
        });
    }

    /// As [`Self::of`], with what [`KeyCatalog::left_out_elements`] and [`KeyCatalog::bad_overrides`] need.
    pub fn with_lists(class: &CompiledClass<'_>) -> Self {
        let mut keys = Self::of(class);
        for (reader, item) in keys.readers.iter_mut().zip(&class.items) {
            let has_amounts = item.gvk().group.is_empty() && key_of(&item.gvk().kind, "").is_some();
            reader.item = (item.can_leave_out() || has_amounts).then(|| ComparableItem(item.owned()));
        }
        keys
    }

    fn all(&self) -> impl Iterator<Item = &Variable> {
        let on_namespaces = self.read.iter().filter(|variable| !matches!(variable, Variable::TeamValue(_)));
        on_namespaces.chain(&self.fallback_labels).chain(&self.selected_by)
    }
}

fn hash(value: impl Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(value)
}

/// A key under `var.nsclass.io/` that nothing reads, and that was probably meant to be read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Slip {
    /// The label or annotation.
    pub key: Variable,
    /// Its value.
    pub value: String,
    /// What the class reads instead.
    pub meant: Variable,
    /// The class of the namespace.
    pub class: String,
}

impl fmt::Display for Slip {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [key, meant] = [&self.key, &self.meant].map(|variable| variable.key().unwrap_or_default());
        let [place, right_place] = [&self.key, &self.meant].map(place);
        write!(f, "class {} does not read ", self.class)?;
        match (key == meant, place == right_place) {
            (true, _) => write!(f, "the {place} {key}; did you mean the {right_place}?"),
            (false, true) => write!(f, "{key}; did you mean {meant}?"),
            (false, false) => write!(f, "{key}; did you mean the {right_place} {meant}?"),
        }
    }
}

fn place(variable: &Variable) -> &'static str {
    if matches!(variable, Variable::NamespaceLabel(_)) { "label" } else { "annotation" }
}

/// The keys of all classes.
#[derive(Debug, Clone)]
pub struct KeyCatalog<'c>(BTreeMap<&'c str, &'c ClassKeys>);

impl<'c> FromIterator<&'c ClassKeys> for KeyCatalog<'c> {
    fn from_iter<I: IntoIterator<Item = &'c ClassKeys>>(classes: I) -> Self {
        Self(classes.into_iter().map(|class| (class.name.as_str(), class)).collect())
    }
}

type KeyValues = BTreeMap<String, String>;

impl<'c> KeyCatalog<'c> {
    /// The slips of a namespace that has this class.
    pub fn slips(&self, class: &str, labels: &KeyValues, annotations: &KeyValues, guarded: &GuardedKeys) -> Vec<Slip> {
        self.unread(class, labels, annotations, guarded).into_iter().filter_map(|(_, slip)| slip).collect()
    }

    /// Its other keys under `var.nsclass.io/` that nothing reads. A home has none while it can claim an unknown class.
    pub fn unread_keys(
        &self,
        class: &str,
        labels: &KeyValues,
        annotations: &KeyValues,
        guarded: &GuardedKeys,
    ) -> Vec<Variable> {
        if claimable(labels).any(|class| !self.0.contains_key(class)) {
            return Vec::new();
        }
        let unread_keys = self.unread(class, labels, annotations, guarded).into_iter();
        unread_keys.filter_map(|(key, slip)| slip.is_none().then_some(key)).collect()
    }

    /// Its keys under `nsclass.io/` that neither the operator nor a class reads.
    pub fn unknown_keys(
        &self,
        class: &str,
        labels: &KeyValues,
        annotations: &KeyValues,
        guarded: &GuardedKeys,
    ) -> Vec<UnknownKey> {
        unknown_keys::find(labels, annotations, |key| self.reads(class, key) || guarded.selects_scope(key))
    }

    /// Whether the class, or one that it includes, reads a label or an annotation with this key.
    pub fn reads(&self, class: &str, key: &str) -> bool {
        self.with_included([class]).iter().flat_map(|class| class.all()).any(|variable| variable.key() == Some(key))
    }

    fn unread(
        &self,
        class: &str,
        labels: &KeyValues,
        annotations: &KeyValues,
        guarded: &GuardedKeys,
    ) -> Vec<(Variable, Option<Slip>)> {
        let variables = Variables::live("", "", labels, annotations, class);
        let own_classes = self.with_included([class]);
        // A home has keys for the classes that it can claim, and its namespaces inherit all of them.
        let claimable_classes = self.with_included(claimable(labels));
        let inherited_keys: BTreeSet<&str> = inherited_keys(annotations).collect();
        let is_read = |variable: &Variable, key: &str| {
            let reads = |class: &&ClassKeys| {
                class.read.contains(variable)
                    || (class.fallback_labels.contains(variable) && !annotations.contains_key(key))
            };
            own_classes.iter().chain(&claimable_classes).any(reads)
                || self.0.values().any(|class| class.selected_by.contains(variable))
                || guarded.selects_scope(key)
                || inherited_keys.contains(key)
        };

        let class_keys = LazyCell::new(|| SimilarKeys::of(own_classes.iter().flat_map(|class| class.all()).collect()));
        let namespace_keys = keys_with_guarded_prefix(labels)
            .map(Variable::NamespaceLabel)
            .chain(keys_with_guarded_prefix(annotations).map(Variable::NamespaceAnnotation));
        let mut unread_keys = Vec::new();
        for variable in namespace_keys {
            let Some(key) = variable.key() else { continue };
            if is_read(&variable, key) {
                continue;
            }

            let meant = class_keys.nearest(&variable, |key| labels.contains_key(key) || annotations.contains_key(key));
            let Some(value) = variables.get(&variable) else { continue };
            // A label that repeats its annotation, or the reverse, does no harm.
            let is_copy = meant.is_some_and(|meant| meant.key() == Some(key) && variables.get(meant) == Some(value));
            if is_copy {
                continue;
            }

            let slip = meant.map(|meant| Slip {
                key: variable.clone(),
                value: value.to_owned(),
                meant: meant.clone(),
                class: class.to_owned(),
            });
            unread_keys.push((variable, slip));
        }
        unread_keys
    }

    /// The same as [`CompiledClass::bad_values`], for a caller that has no items and no teams.
    pub fn bad_values(&self, class: &str, labels: &KeyValues, annotations: &KeyValues) -> Vec<BadValue> {
        let used: BTreeSet<_> = self.readers(class).into_iter().flat_map(|reader| &reader.inputs).collect();
        let mut bad_values = inputs::bad_values(used, &Variables::live("", "", labels, annotations, class));
        bad_values.retain(|bad| bad.source != InputSource::Unknown);
        bad_values
    }

    /// The same as [`CompiledClass::left_out_elements`], for classes that were read [with their
    /// lists](ClassKeys::with_lists).
    pub fn left_out_elements(&self, class: &str, variables: &Variables<'_>, guarded: &GuardedKeys) -> Vec<BadValue> {
        let items = self.readers(class).into_iter().filter_map(|reader| Some(&reader.item.as_ref()?.0));
        left_out_elements(items, variables, guarded)
    }

    /// The exceptions of a namespace that no item of its class could match. There are none while the class, or one that
    /// it includes, is unknown.
    pub fn unmatched_exceptions(
        &self,
        class: &str,
        namespace: &str,
        annotations: &KeyValues,
    ) -> Vec<UnmatchedException> {
        let entries = exception::entries(annotations);
        if entries.is_empty() {
            return Vec::new();
        }

        let Some(items) = self.item_names(class, namespace) else { return Vec::new() };
        entries
            .into_iter()
            .take(MAX_CHECKED)
            .filter_map(|(entry, _)| UnmatchedException::of(entry, class, &items))
            .collect()
    }

    /// The items that a namespace can get. `None` while the class, or one that it includes, is unknown.
    fn item_names(&self, class: &str, namespace: &str) -> Option<Vec<ItemName>> {
        let parts = self.with_included([class]);
        let mut included = parts.iter().flat_map(|part| &part.includes);
        if parts.is_empty() || included.any(|name| !self.0.contains_key(name.as_str())) {
            return None;
        }
        Some(parts.iter().flat_map(|part| &part.item_names).filter_map(|item| item.in_namespace(namespace)).collect())
    }

    /// The readers of a class and of those that it includes, if they have inputs or lists.
    fn readers(&self, class: &str) -> Vec<&'c InputReader> {
        let parts = self.with_included([class]);
        let is_replaced = |reader: &InputReader, from: &ClassKeys| {
            let hides = |other: &InputReader| {
                other.object == reader.object && (other.when.selector.is_everything() || other.when == reader.when)
            };
            let mut rivals = parts.iter().filter(|part| part.name != from.name && part.readers.iter().any(hides));
            rivals.any(|rival| {
                self.with_included([rival.name.as_str()]).iter().any(|included| included.name == from.name)
            })
        };

        let readers = parts.iter().copied().flat_map(|part| part.readers.iter().map(move |reader| (reader, part)));
        let readers = readers.filter(|(reader, _)| !reader.inputs.is_empty() || reader.item.is_some());
        readers.filter(|(reader, part)| !is_replaced(reader, part)).map(|(reader, _)| reader).collect()
    }

    fn with_included<'n>(&self, names: impl IntoIterator<Item = &'n str>) -> Vec<&'c ClassKeys> {
        let mut to_visit: Vec<&ClassKeys> = names.into_iter().filter_map(|name| self.0.get(name).copied()).collect();
        let mut classes = BTreeMap::new();
        while let Some(class) = to_visit.pop() {
            let is_new = classes.insert(&class.name, class).is_none();
            if is_new {
                to_visit.extend(class.includes.iter().filter_map(|name| self.0.get(name.as_str())));
            }
        }
        classes.into_values().collect()
    }
}

/// The class of a namespace with these labels, and the classes that it can claim.
pub fn classes_that_read_keys(labels: &BTreeMap<String, String>) -> impl Iterator<Item = &str> {
    labels.get(CLASS_LABEL).map(String::as_str).filter(|class| !class.is_empty()).into_iter().chain(claimable(labels))
}

fn claimable(labels: &KeyValues) -> impl Iterator<Item = &str> {
    labels.keys().filter_map(|key| key.strip_prefix(CLAIMS_PREFIX))
}

fn keys_with_guarded_prefix(keys: &KeyValues) -> impl Iterator<Item = String> {
    keys.keys().filter(|key| key.starts_with(GUARDED_PREFIX) && is_qualified_name(key)).take(MAX_CHECKED).cloned()
}

/// How an entry of `nsclass.io/inherited-keys` begins if its key no longer has the value of the former home
/// (class.md C112).
pub const LAGGING_MARK: &str = "withdrawn:";

/// The keys that a claimed namespace has as copies from its home.
pub fn inherited_keys(annotations: &BTreeMap<String, String>) -> impl Iterator<Item = &str> {
    let entries = annotations.get(INHERITED_ANNOTATION).into_iter().flat_map(|keys| keys.split(','));
    entries.filter(|entry| !entry.is_empty() && !entry.contains(':'))
}

/// The inherited keys of a claimed namespace that are marked as [`LAGGING_MARK`].
pub fn lagging_keys(annotations: &BTreeMap<String, String>) -> impl Iterator<Item = &str> {
    let entries = annotations.get(INHERITED_ANNOTATION).into_iter().flat_map(|keys| keys.split(','));
    entries.filter_map(|entry| entry.strip_prefix(LAGGING_MARK))
}

#[cfg(test)]
mod tests;
