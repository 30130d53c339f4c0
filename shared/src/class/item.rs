//! One item of a class: a manifest and the templates in it.

use std::borrow::Cow;

use super::{
    CompiledClass, ItemSettings,
    copy::{self, Source},
    leaves::{self, Found},
    list, metadata,
    repeat::{self, Repeat},
    wait_for::{self, WaitFor},
};
use crate::api::OnDelete;
use crate::class::budget::{MAX_LEVELS, MAX_OBJECT_BYTES};
use crate::class::finding::{Finding, ItemRef, Reason, most_of_many};
use crate::class::object_name::NameRule;
use crate::class::path::FieldPath;
use crate::class::template::{EvaluateError, Template, Values, Variable};
use crate::class::variables::Variables;
use crate::identity::Gvk;
use crate::json::{Json, Map};
use crate::manifest::Manifest;
use crate::names::ON_DELETE_ANNOTATION;
use crate::scope::Selector;
use crate::text::{excerpt, is_plain_name};

/// An item that can be rendered: its manifest and its templates.
#[derive(Debug, Clone)]
pub struct CompiledItem<'t> {
    item: ItemRef,
    gvk: Gvk,
    /// Nothing if the name is missing or cannot be read.
    name: Option<Name<'t>>,
    manifest: Json<'t>,
    leaves: Vec<Leaf>,
    when: Selector,
    list: Vec<Variable>,
    repeats: Vec<Repeat>,
    pub(crate) wait_for: Option<WaitFor>,
    /// The items for the same object that come before this one.
    pub(super) yields_to: Vec<Earlier>,
    pub(super) settings: ItemSettings,
    /// The class that it is from, if another class includes it.
    included_from: Option<String>,
}

/// When an earlier item gives the same object.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Earlier {
    pub(super) when: Selector,
    /// If only one of the two items names a namespace, they are the same object only there.
    pub(super) only_in: Option<String>,
}

/// The name of an item.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Name<'t> {
    /// The same in every namespace.
    Constant(Cow<'t, str>),
    /// Contains variables.
    Made(Template),
}

/// A string of a manifest that is a template.
#[derive(Debug, Clone)]
pub struct Leaf {
    /// The path in the manifest.
    pub path: FieldPath,
    /// The parsed string.
    pub template: Template,
}

impl Leaf {
    pub(super) fn uses_item(&self) -> bool {
        self.template.variables().any(|variable| *variable == Variable::Item)
    }
}

impl<'t> CompiledItem<'t> {
    /// Index, kind and name, for messages.
    pub fn item_ref(&self) -> &ItemRef {
        &self.item
    }

    /// The kind. It cannot be a template.
    pub fn gvk(&self) -> &Gvk {
        &self.gvk
    }

    /// The manifest as written in the class, without the fields that are ignored (class.md C15). Templates are not
    /// replaced.
    pub fn manifest(&self) -> &Json<'t> {
        &self.manifest
    }

    /// The templates in it.
    pub fn leaves(&self) -> &[Leaf] {
        &self.leaves
    }

    /// The keys of the labels and annotations that it needs, and that a namespace lacks.
    pub fn lacking_keys(&self, variables: &Variables<'_>) -> Vec<String> {
        let errors = self.leaves.iter().filter_map(|leaf| leaf.template.evaluate(0, |it| variables.get(it)).err());
        let key =
            |error| if let EvaluateError::Missing(variable) = error { variable.key().map(str::to_owned) } else { None };
        errors.flatten().filter_map(key).collect()
    }

    /// The text of a field, if it is the same in every namespace, and not empty.
    pub(crate) fn constant(&self, path: &[&str]) -> Option<String> {
        let text = match self.leaves.iter().find(|leaf| leaf.path.matches(path)) {
            Some(leaf) => leaf.template.constant(),
            None => self.manifest.text(path).map(str::to_owned),
        };
        text.filter(|text| !text.is_empty())
    }

    /// The namespace that it names without variables. For every other namespace, its object is elsewhere (class.md C26).
    pub fn target(&self) -> Option<String> {
        self.constant(&["metadata", "namespace"])
    }

    /// The labels of the namespaces that get it.
    pub fn when(&self) -> &Selector {
        &self.when
    }

    /// The variables that can hold its list. Empty if it gives one object.
    pub(crate) fn list(&self) -> &[Variable] {
        &self.list
    }

    /// The marked elements of its lists.
    pub fn repeats(&self) -> &[Repeat] {
        &self.repeats
    }

    /// The variables that can hold its own list, or that of a marked element.
    pub fn holders(&self) -> impl Iterator<Item = &Variable> {
        self.list.iter().chain(self.repeats.iter().flat_map(|repeat| &repeat.holders))
    }

    /// The object that it copies, if it is a copy.
    pub fn source(&self) -> Option<Source> {
        Source::of(&self.gvk, &self.manifest)
    }

    /// The class that it is from, if another class includes it.
    pub fn included_class(&self) -> Option<&str> {
        self.included_from.as_deref()
    }

    /// The variables for this item. `.Class.Name` is the class that it is from, because the author of another class could
    /// otherwise choose a name that the item grants rights to (class.md C62).
    pub(super) fn variables<'a>(&'a self, variables: &Variables<'a>) -> Variables<'a> {
        self.included_from.as_ref().map_or(*variables, |class| variables.in_class(class))
    }

    /// How its object is managed.
    pub fn settings(&self) -> ItemSettings {
        self.settings
    }

    /// The item in a class that includes this one. A claim still decides for itself (class.md C48).
    pub(super) fn included_from(&self, class: &CompiledClass<'t>) -> Self {
        let mut item = self.clone();
        item.item.label = format!("{} in NamespaceClass {}", item.item.label, class.name);
        let is_claim = item.gvk.group_kind().is("", "PersistentVolumeClaim");
        item.settings.on_delete = (!is_claim).then_some(class.on_delete);
        item.included_from = Some(class.name.clone());
        item
    }

    /// Whether every namespace that would get `other` gets this item for the same object.
    pub(super) fn hides(&self, other: &Self) -> bool {
        self.name.is_some()
            && self.static_key() == other.static_key()
            && self.target() == other.target()
            && (self.when.is_everything() || self.when == other.when)
    }

    /// Its annotation `nsclass.io/on-delete`.
    pub fn on_delete(&self) -> Option<OnDelete> {
        match self.manifest.text(&["metadata", "annotations", ON_DELETE_ANNOTATION])? {
            "Orphan" => Some(OnDelete::Orphan),
            "Delete" => Some(OnDelete::Delete),
            _ => None,
        }
    }

    /// Two items with the same key and the same target are the same object in every namespace.
    pub(super) fn static_key(&self) -> Option<impl Ord> {
        Some((self.name.as_ref()?, &self.gvk.kind, &self.gvk.group, &self.list))
    }
}

impl<'t> Name<'t> {
    /// Nothing if the name is an invalid template.
    fn of(text: &Cow<'t, str>, is_template: bool) -> Option<Self> {
        if !is_template || !leaves::has_open(text) {
            return Some(Self::Constant(text.clone()));
        }
        let template = Template::parse(text).ok()?;
        Some(template.constant().map_or(Self::Made(template), |constant| Self::Constant(Cow::Owned(constant))))
    }

    /// An example of the rendered name, to check its form: `x` replaces each variable. Nothing if the result is not
    /// text.
    fn example(&self) -> Option<Cow<'_, str>> {
        match self {
            Self::Constant(text) => Some(Cow::Borrowed(text)),
            Self::Made(template) => template.example().map(Cow::Owned),
        }
    }
}

/// The result of parsing one item.
pub(super) struct Outcome<'t> {
    /// Nothing if the kind cannot be read, or if the item is nested too deeply.
    pub(super) item: Option<CompiledItem<'t>>,
    pub(super) findings: Vec<Finding>,
    /// The size as written, or 0 if it was not counted.
    pub(super) bytes: usize,
}

/// Writes the values of its class into an item, where that can have variables.
pub(super) fn fill(manifest: &mut Json<'_>, values: &Values) {
    if metadata::is_template(manifest) {
        let fields = manifest.as_map_mut().into_iter().flat_map(Map::entries_mut);
        fields.filter(|(key, _)| !["apiVersion", "kind"].contains(key)).for_each(|(_, field)| values.fill(field));
    }
}

/// Parses one item. Its bytes are `counted` only if it can be too large. `room` is how many bytes the paths of further
/// templates can take.
pub(super) fn compile<'t>(
    index: usize,
    mut manifest: Json<'t>,
    values: &Values,
    counted: bool,
    room: &mut usize,
) -> Outcome<'t> {
    let mut item = ItemRef { index, label: String::new() };
    // This must come before all functions that recurse.
    if manifest.is_deeper_than(MAX_LEVELS) {
        return Outcome { item: None, findings: vec![too_deep(&item)], bytes: 0 };
    }
    let mut findings = Vec::new();
    let gvk = Gvk::of_manifest(&manifest);
    let name = manifest.at(&["metadata", "name"]).and_then(Json::as_text).filter(|name| !name.is_empty()).cloned();
    item.label = label(gvk.as_ref().ok(), name.as_deref());
    let bytes = if counted { manifest.bytes() } else { 0 };
    findings.extend(too_large(&item, bytes));
    if manifest.has_private_key() {
        let message = "a key begins with $serde_json::private::, which the operator cannot read";
        findings.push(item.error(Reason::InvalidManifest, &FieldPath::default(), message, "rename the key"));
    }
    if let Err(error) = &gvk {
        let remedy = "write apiVersion and kind without variables, such as apps/v1 and Deployment";
        let path = FieldPath::of([error.field()]);
        findings.push(item.error(Reason::InvalidManifest, &path, error.to_string(), remedy));
    }
    findings.extend(metadata::check(&item, &manifest));
    findings.extend(gvk.iter().flat_map(|gvk| copy::check(&item, gvk, &manifest)));
    if manifest.is_set(&["status"]) {
        let message = "ignored, because a class cannot set the status";
        let path = FieldPath::of(["status"]);
        findings.push(item.warning(Reason::InvalidManifest, &path, message, "remove the field"));
    }
    let is_template = metadata::is_template(&manifest);
    let wait_for = wait_for::read(&item, &manifest, &mut findings);
    metadata::strip(&mut manifest);
    let found = if is_template { leaves::find(&item, &manifest, values, room) } else { Found::default() };
    let Found { leaves, findings: mistakes, warning, uncounted } = found;
    let (repeats, misplaced) = repeat::find(&item, gvk.as_ref().map_or("", |gvk| &gvk.group), &manifest, &leaves);
    let (list, wrong) = match list::holders(&item, &manifest) {
        Ok(list) if list.is_empty() => (list, None),
        Ok(list) => (list, list::check_name(&item, &leaves)),
        Err(finding) => (Vec::new(), Some(finding)),
    };
    findings.extend(wrong.or(misplaced).filter(|_| mistakes.is_empty()));
    findings.extend(mistakes.into_iter().chain(warning));
    let name = name.and_then(|name| Name::of(&name, is_template));
    let compiled = gvk.ok().map(|gvk| {
        let example = name.as_ref().and_then(Name::example);
        findings.extend(example.and_then(|example| bad_name(&item, &gvk, &example)));
        CompiledItem {
            item,
            gvk,
            name,
            when: metadata::when(&manifest),
            list,
            repeats,
            wait_for,
            yields_to: Vec::new(),
            manifest,
            leaves,
            settings: ItemSettings::default(),
            included_from: None,
        }
    });
    Outcome { item: compiled, findings: most_of_many(findings, uncounted), bytes }
}

/// Reports an item that is nested too deeply to be processed recursively.
pub(super) fn too_deep(item: &ItemRef) -> Finding {
    let message = format!("maps and lists are nested more than {MAX_LEVELS} levels deep");
    item.error(Reason::RenderFailed, &FieldPath::default(), message, "flatten the manifest")
}

/// Reports an object that is too large, as written or as rendered.
pub(crate) fn too_large(item: &ItemRef, bytes: usize) -> Option<Finding> {
    (bytes > MAX_OBJECT_BYTES).then(|| {
        let message = format!("{bytes} bytes as JSON, but an object can have at most {MAX_OBJECT_BYTES}");
        item.error(Reason::RenderFailed, &FieldPath::default(), message, "split the object")
    })
}

/// Reports a name that is not valid for the kind (class.md C16).
pub(crate) fn bad_name(item: &ItemRef, gvk: &Gvk, name: &str) -> Option<Finding> {
    let rule = NameRule::of(gvk);
    (!rule.admits(name)).then(|| {
        let message = format!("{} is not {rule}", excerpt(name));
        let remedy = format!("change the name or its variables so that every {} gets a valid name", gvk.kind);
        item.error(Reason::RenderFailed, &FieldPath::of(["metadata", "name"]), message, remedy)
    })
}

/// Kind and name for messages, as far as they can be read.
fn label(gvk: Option<&Gvk>, name: Option<&str>) -> String {
    let mut label = gvk.map_or(String::new(), Gvk::to_text);
    if let Some(name) = name {
        if !label.is_empty() {
            label.push(' ');
        }
        if is_plain_name(name) { label.push_str(name) } else { label.push_str(&excerpt(name)) }
    }
    label
}
