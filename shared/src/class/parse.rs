//! Turns the text of a class into a [`CompiledClass`], with all findings that depend only on that text.
//!
//! Admission checks it, and the controller renders it. Both therefore accept the same classes (admission.md A04), and a
//! class is parsed once, not once for each of its namespaces.

pub(super) mod annotations;
pub(super) mod compose;
pub(super) mod condition;
pub mod copy;
pub(super) mod duplicates;
pub mod guarded;
pub mod inputs;
pub(super) mod item;
pub(super) mod kept_parts;
pub(super) mod leaf;
pub(super) mod leaves;
pub mod list;
pub(super) mod metadata;
pub mod missing;
pub(super) mod namespace_metadata;
pub(super) mod object_name;
pub(super) mod optional;
mod overrides;
pub(super) mod read;
pub(super) mod repeat;
mod rollout_source;
pub mod secret_values;
pub(super) mod settings;
pub(super) mod size;
pub mod team;
pub mod template;
pub mod variables;
pub mod wait_for;

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use serde_json::Value;

pub use annotations::is_item_annotation;
pub use compose::{Find, compose};
pub use item::CompiledItem;
pub(crate) use item::{bad_name, too_large};
pub use leaf::Leaf;
pub use read::{MAX_AT_ONCE, ReadClass, Spec, Unreadable};
pub(crate) use repeat::Repeat;
pub use rollout_source::{OwnRollout, rollout_source};
pub use settings::{IncludedKeys, ItemSettings};

use crate::{
    api::{ClassSpec, FieldId, NamespaceMetadata, Revision, Rollout},
    class::{
        budget::{MAX_CLASS_BYTES, MAX_CLIENT_SIDE_BYTES, MAX_ITEMS, MAX_LEVELS, MAX_OBJECT_BYTES, MAX_TEMPLATE_PATHS},
        finding::{Finding, ItemRef, Reason, Severity},
        parse::{
            guarded::GuardedKeys,
            template::{Declarations, Template, Variable},
        },
        path::FieldPath,
    },
    json::Json,
    scope::Selector,
    text::excerpt,
};

/// The longest name of a class. Namespaces use the name as the value of a label (class.md C06).
pub(crate) const MAX_CLASS_NAME: usize = 63;

/// A class with parsed templates, and all findings that depend only on its text. It can borrow from that text.
#[derive(Debug, Clone)]
pub struct CompiledClass<'t> {
    pub(super) name: String,
    pub(super) includes: Vec<String>,
    /// The fields of the spec that are not compiled. The others are empty.
    pub(super) settings: ClassSpec,
    pub(super) items: Vec<CompiledItem<'t>>,
    pub(super) namespace_metadata: NamespaceMetadata,
    /// The values in `namespace_metadata` that have variables.
    pub(super) key_templates: Vec<(FieldId, Template)>,
    included_keys: IncludedKeys,
    pub(super) inputs: Vec<inputs::UsedInput>,
    selector: Option<Selector>,
    canary: Option<Selector>,
    /// The included class from which it has `rollout` and `canary`.
    rollout_from: Option<String>,
    findings: Vec<Finding>,
    /// The hash of its own spec, and of that of each class that it includes. Only a `ParsedClass` knows them.
    pub specs: BTreeMap<String, Revision>,
}

impl CompiledClass<'static> {
    /// Parses the items of a class. Errors are in [`CompiledClass::findings`].
    pub fn compile(name: &str, resources: &[Value]) -> Self {
        Self::of_items(
            name,
            resources.iter().map(|resource| Json::copied(resource, MAX_LEVELS)).collect(),
            &Declarations::default(),
        )
    }
}

impl<'t> CompiledClass<'t> {
    /// A class that exceeds a limit. Its items are not parsed.
    fn over_budget(name: &str, broken: Finding) -> Self {
        Self::of_parts(name, Vec::new(), name_too_long(name).into_iter().chain([broken]).collect())
    }

    fn of_parts(name: &str, items: Vec<CompiledItem<'t>>, findings: Vec<Finding>) -> Self {
        Self {
            name: name.to_owned(),
            includes: Vec::new(),
            settings: ClassSpec::default(),
            included_keys: IncludedKeys::new(),
            items,
            namespace_metadata: NamespaceMetadata::default(),
            key_templates: Vec::new(),
            inputs: Vec::new(),
            selector: None,
            canary: None,
            rollout_from: None,
            findings,
            specs: BTreeMap::new(),
        }
    }

    fn of_items(name: &str, mut resources: Vec<Json<'t>>, declared: &Declarations) -> Self {
        if let Some(error) = too_many_items(resources.len()) {
            return Self::over_budget(name, error);
        }

        for resource in &mut resources {
            item::fill(resource, declared);
        }
        // An exact count reads every byte, and few classes come near a limit.
        let must_count_bytes = resources.iter().map(Json::most_bytes).sum::<usize>() > MAX_OBJECT_BYTES;

        let mut findings: Vec<Finding> = name_too_long(name).into_iter().collect();
        let mut items = Vec::with_capacity(resources.len());
        let mut bytes = 0;
        let mut room_for_paths = MAX_TEMPLATE_PATHS;
        for (index, resource) in resources.into_iter().enumerate() {
            let parsed = item::compile(index, resource, declared, must_count_bytes, &mut room_for_paths);
            bytes += parsed.bytes;
            items.extend(parsed.item);
            findings.extend(parsed.findings);
        }

        if bytes > MAX_CLASS_BYTES {
            findings.push(too_many_bytes(bytes));
        } else if bytes > MAX_CLIENT_SIDE_BYTES && findings.is_empty() {
            findings.push(too_many_bytes_for_client_side_apply(bytes));
        }
        findings.extend(duplicates::resolve(&mut items, |_, _| false));
        findings.sort_by_key(|finding| finding.item.as_ref().map(|item| item.index));
        Self::of_parts(name, items, findings)
    }

    /// The name of the class.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The names of the classes whose items it has too.
    pub fn includes(&self) -> &[String] {
        &self.includes
    }

    /// The items that could be parsed, in the order of the class. For each missing item there is a finding.
    pub fn items(&self) -> &[CompiledItem<'t>] {
        &self.items
    }

    /// The item that a finding is about, if it could be parsed.
    pub fn item_of(&self, finding: &Finding) -> Option<&CompiledItem<'t>> {
        let wanted = finding.item.as_ref()?;
        self.items.iter().find(|item| item.item_ref() == wanted)
    }

    /// The labels and annotations for the namespace itself, with their variables.
    pub fn namespace_metadata(&self) -> &NamespaceMetadata {
        &self.namespace_metadata
    }

    /// The keys of `namespaceMetadata` that come from included classes.
    pub fn included_keys(&self) -> &IncludedKeys {
        &self.included_keys
    }

    /// The namespaces that get this class without asking for it.
    pub fn selector(&self) -> Option<&Selector> {
        self.selector.as_ref()
    }

    /// How its edits reach the namespaces.
    pub fn rollout(&self) -> Option<&Rollout> {
        self.settings.rollout.as_ref()
    }

    /// The included class whose `rollout` it has, because it has none of its own.
    pub fn rollout_from(&self) -> Option<&str> {
        self.rollout_from.as_deref()
    }

    /// The namespaces that get an edit first.
    pub fn canary(&self) -> Option<&Selector> {
        self.canary.as_ref()
    }

    /// Whether an item has the annotation `nsclass.io/wait-for`.
    pub fn waits_for_health(&self) -> bool {
        self.items.iter().any(|item| item.wait_for.is_some())
    }

    /// A warning about the items with `nsclass.io/wait-for` that give no object to a canary.
    pub fn unchecked_items(&self, is_in_a_canary: impl Fn(&ItemRef) -> bool) -> Option<String> {
        let awaited = self.items.iter().filter(|item| item.wait_for.is_some()).map(CompiledItem::item_ref);
        let unchecked =
            crate::text::first_few(awaited.filter(|item| !is_in_a_canary(item)).map(|item| &item.label), ", ");
        (!unchecked.is_empty())
            .then(|| format!("nsclass.io/wait-for checks nothing for {unchecked}, which no canary has"))
    }

    fn with_selectors(mut self, selector: Option<&LabelSelector>, canary: Option<&LabelSelector>) -> Self {
        self.selector = self.compile_selector(&FieldPath::of(["spec", "namespaceSelector"]), selector);
        self.canary = self.compile_selector(&FieldPath::of(["spec", "rollout", "canary"]), canary);
        self
    }

    fn compile_selector(&mut self, path: &FieldPath, selector: Option<&LabelSelector>) -> Option<Selector> {
        match Selector::with_patterns(selector?) {
            Ok(compiled) => Some(compiled),
            Err(error) => {
                let finding = Finding::of_class(Reason::ClassInvalid, path, error.to_string(), "correct the selector");
                self.findings.insert(0, finding);
                None
            }
        }
    }

    /// Whether the spec is empty. An item that cannot be read has a finding.
    fn defines_nothing(&self) -> bool {
        self.items.is_empty()
            && self.findings.is_empty()
            && self.includes.is_empty()
            && self.namespace_metadata.is_empty()
    }

    pub(super) fn templates(&self) -> impl Iterator<Item = &Template> {
        let of_items = self.items.iter().flat_map(CompiledItem::leaves).map(|leaf| &leaf.template);
        of_items.chain(self.key_templates.iter().map(|(_, template)| template))
    }

    /// Whether the name or the UID of the namespace goes through a function, or into the default of an input.
    pub fn transforms_identity(&self) -> bool {
        let mut defaults = self.inputs.iter().flat_map(|used| used.input.default.iter().flatten());
        defaults.any(|default| default.constant().is_none())
            || self
                .templates()
                .flat_map(Template::transformed)
                .any(|variable| matches!(variable, Variable::NamespaceName | Variable::NamespaceUid))
    }

    /// Whether an input, a template or a list uses an annotation of the namespace.
    pub fn reads_annotations(&self) -> bool {
        let mut variables =
            self.templates().flat_map(Template::variables).chain(self.items.iter().flat_map(CompiledItem::holders));
        self.has_inputs() || variables.any(|variable| matches!(variable, Variable::NamespaceAnnotation(_)))
    }

    /// Findings that do not depend on the namespace, the policy or the kinds of the cluster. Findings about the whole
    /// class come first, then those of each item.
    pub fn findings(&self) -> &[Finding] {
        &self.findings
    }

    /// Errors that stop the whole class: those without an item, and those of an item whose kind cannot be read.
    pub fn faults(&self, guarded: &GuardedKeys) -> Vec<Finding> {
        let is_readable = |item: &ItemRef| self.items.iter().any(|readable| readable.item_ref() == item);
        let concerns_all = |error: &&Finding| error.item.as_ref().is_none_or(|item| !is_readable(item));
        let faults = self.errors().filter(concerns_all).cloned();
        faults.chain(namespace_metadata::check(self, guarded)).collect()
    }

    /// The errors in the text of one item.
    pub(crate) fn errors_of<'c>(&'c self, item: &CompiledItem<'_>) -> impl Iterator<Item = &'c Finding> {
        let item = item.item_ref().clone();
        self.errors().filter(move |error| error.item.as_ref() == Some(&item))
    }

    pub(super) fn errors(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(|finding| finding.is_error())
    }
}

/// Reports a class name that is too long.
fn name_too_long(name: &str) -> Option<Finding> {
    (name.len() > MAX_CLASS_NAME).then(|| {
        let path = FieldPath::of(["metadata", "name"]);
        let message =
            format!("{} has more than {MAX_CLASS_NAME} characters, the limit for label values", excerpt(name));
        Finding::of_class(Reason::ClassInvalid, &path, message, "choose a shorter name")
    })
}

/// Reports a class that has too many items.
fn too_many_items(count: usize) -> Option<Finding> {
    (count > MAX_ITEMS).then(|| {
        let message = format!("{count} items, but a class can have at most {MAX_ITEMS}");
        Finding::of_class(Reason::RenderFailed, &FieldPath::of(["spec", "resources"]), message, "split the class")
    })
}

/// Reports a class that is too large, as written or as rendered.
pub(crate) fn too_many_bytes(bytes: usize) -> Finding {
    Finding::of_class(
        Reason::RenderFailed,
        &FieldPath::of(["spec", "resources"]),
        format!("{bytes} bytes in total, but a class can have at most {MAX_CLASS_BYTES}"),
        "split the class",
    )
}

/// Client-side `kubectl apply` stores the whole class in an annotation, whose size is limited.
fn too_many_bytes_for_client_side_apply(bytes: usize) -> Finding {
    Finding {
        severity: Severity::Warning,
        ..Finding::of_class(
            Reason::ClassInvalid,
            &FieldPath::of(["spec", "resources"]),
            format!("{bytes} bytes are too many for client-side kubectl apply; use kubectl apply --server-side"),
            "",
        )
    }
}

#[cfg(test)]
mod tests;
