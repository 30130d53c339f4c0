//! One item of a class: a manifest and the templates in it.

use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
    hash::Hash,
    sync::Arc,
};

use super::{
    CompiledClass, ItemSettings, Leaf,
    condition::{Condition, Holds},
    copy::{self, Source},
    guarded::GuardedKeys,
    leaves::{self, ItemTemplates},
    list::List,
    metadata,
    optional::{self, OptionalElement},
    repeat::{self, Repeat},
    wait_for::{self, WaitFor},
};
use crate::{
    api::OnDelete,
    class::{
        budget::{MAX_LEVELS, MAX_OBJECT_BYTES},
        finding::{Finding, ItemRef, Reason, most_of_many},
        parse::{
            object_name::NameRule,
            template::{Declarations, EvaluateError, Input, Operand, Template, Variable},
            variables::Variables,
        },
        path::FieldPath,
    },
    identity::{Gvk, rank::Rank},
    json::{Json, Map},
    manifest::Manifest,
    names::ON_DELETE_ANNOTATION,
    scope::Selector,
    text::{excerpt, is_plain_name},
};

/// An item that can be rendered: its manifest and its templates.
#[derive(Debug, Clone)]
pub struct CompiledItem<'t> {
    item: ItemRef,
    gvk: Gvk,
    /// `None` if the name is missing or cannot be read.
    name: Option<Name<'t>>,
    manifest: Json<'t>,
    leaves: Vec<Leaf>,
    pub(in crate::class) when: Condition,
    /// The source list, if the whole item repeats (see `repeat.rs`).
    list: List,
    repeats: Vec<Repeat>,
    /// The source list of each entry of `repeats`.
    repeat_lists: Vec<List>,
    /// The elements that have `nsclass.io/when`, sorted by path.
    pub(in crate::class) optional: Vec<OptionalElement>,
    /// The condition that a canary waits for.
    pub wait_for: Option<WaitFor>,
    /// The items for the same object that come before this one.
    pub(in crate::class) yields_to: Vec<Earlier>,
    pub(in crate::class) settings: ItemSettings,
    /// The class that it is from, if another class includes it.
    included_from: Option<String>,
}

/// When an earlier item gives the same object.
#[derive(Debug, Clone, PartialEq)]
pub(in crate::class) struct Earlier {
    pub(in crate::class) when: Condition,
    /// If only one of the two items names a namespace, they are the same object only there.
    pub(super) only_in: Option<String>,
}

/// The name of an item.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Name<'t> {
    /// The same in every namespace.
    Constant(Cow<'t, str>),
    /// Contains variables. The text is compared, because two classes can declare an input differently.
    Templated { text: String, example: Option<String> },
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
        let kept_parts = self.kept(variables);
        let errors =
            kept_parts.leaves().filter_map(|leaf| leaf.template.evaluate(0, |variable| variables.get(variable)).err());
        let key =
            |error| if let EvaluateError::Missing(variable) = error { variable.key().map(str::to_owned) } else { None };
        errors.flatten().filter_map(key).collect()
    }

    /// A label that it needs and that a namespace lacks, if the keys in the binding give it to that namespace.
    pub fn lacking_label(
        &self,
        recorded: &Variables<'_>,
        labels: &BTreeMap<String, String>,
        guarded: &GuardedKeys,
    ) -> Option<String> {
        if self.applies(recorded, guarded) != Holds::Yes {
            return None;
        }

        let lookup = |variable: &Variable| match variable {
            Variable::NamespaceLabel(key) => labels.get(key).map(String::as_str),
            other => recorded.get(other),
        };
        let kept_parts = self.kept(recorded);
        let leaves = kept_parts.leaves().filter(|leaf| leaf.template.inputs().next().is_none());
        leaves.filter_map(|leaf| leaf.template.evaluate(0, lookup).err()).flatten().find_map(|error| match error {
            EvaluateError::Missing(Variable::NamespaceLabel(key)) => Some(key),
            _ => None,
        })
    }

    /// The text of a field, if it is the same in every namespace, and not empty.
    pub fn constant(&self, path: &[&str]) -> Option<String> {
        let text = match self.leaves.iter().find(|leaf| leaf.path.matches(path)) {
            Some(leaf) => leaf.template.constant(),
            None => self.manifest.text(path).map(str::to_owned),
        };
        text.filter(|text| !text.is_empty())
    }

    /// The namespace that it names without variables. For every other namespace, its object is elsewhere
    /// (class.md C26).
    pub fn target(&self) -> Option<String> {
        self.constant(&["metadata", "namespace"])
    }

    /// Whether it gives this namespace an object in another one that is not a grant. Its lists can still give access.
    pub fn is_plain_elsewhere(&self, home: &str) -> bool {
        Rank::of(&self.gvk.group, &self.gvk.kind) == Rank::Plain && self.target().is_some_and(|target| target != home)
    }

    /// The namespaces that get it. A key of this selector is a label, or `.Inputs.NAME`.
    pub(crate) fn when(&self) -> &Selector {
        &self.when.selector
    }

    /// Whether a namespace gets it: its condition holds, and that of no earlier item for the same object (class.md C17,
    /// C60).
    pub(in crate::class) fn applies(&self, variables: &Variables<'_>, guarded: &GuardedKeys) -> Holds {
        let earlier = self
            .yields_to
            .iter()
            .filter(|earlier| earlier.only_in.as_ref().is_none_or(|only| only == variables.namespace()));
        let no_earlier_item_applies = match earlier.map(|earlier| earlier.when.holds(variables, guarded)).max() {
            Some(Holds::Yes) => Holds::No,
            Some(Holds::Undecided) => Holds::Undecided,
            Some(Holds::No) | None => Holds::Yes,
        };
        no_earlier_item_applies.min(self.when.holds(variables, guarded))
    }

    /// The inputs that decide whether a namespace gets it.
    pub(in crate::class) fn condition_inputs(&self) -> impl Iterator<Item = &Arc<Input>> {
        self.when.inputs().chain(self.yields_to.iter().flat_map(|earlier| earlier.when.inputs()))
    }

    /// The inputs that its objects are made from.
    pub(in crate::class) fn content_inputs(&self) -> impl Iterator<Item = &Arc<Input>> {
        let of_lists = self.lists().flat_map(|list| &list.0).filter_map(Operand::input);
        let of_elements = self.optional.iter().flat_map(|element| element.when.inputs());
        of_lists.chain(self.leaves.iter().flat_map(|leaf| leaf.template.inputs())).chain(of_elements)
    }

    /// The variables that its objects are made from, with duplicates.
    pub fn content_variables(&self) -> impl Iterator<Item = &Variable> {
        let of_elements = self.optional.iter().flat_map(|element| &element.place.holders);
        self.leaves.iter().flat_map(|leaf| leaf.template.variables()).chain(self.holders()).chain(of_elements)
    }

    /// The variables in its templates, its lists and its conditions, with duplicates.
    pub fn variables_read(&self) -> impl Iterator<Item = &Variable> {
        self.content_variables().chain(self.when.variables())
    }

    /// The keys of the inputs that its objects are made from.
    pub fn input_keys(&self) -> BTreeSet<String> {
        self.content_inputs().map(|input| input.key()).collect()
    }

    /// All inputs that it reads.
    pub(in crate::class) fn inputs(&self) -> BTreeSet<&Arc<Input>> {
        self.condition_inputs().chain(self.content_inputs()).collect()
    }

    /// What [`Self::is_same_as`] compares, for a hash.
    pub fn definition(&self) -> serde_json::Value {
        serde_json::json!([self.manifest.to_value(), format!("{:?}", self.inputs())])
    }

    /// Whether its content or its condition depends on the input with this name.
    pub fn reads_input(&self, name: &str) -> bool {
        self.inputs().iter().any(|input| input.name == name)
    }

    /// Whether both have the same manifest, and read inputs with the same declarations.
    pub fn is_same_as(&self, other: &CompiledItem<'_>) -> bool {
        self.manifest == other.manifest && self.inputs() == other.inputs()
    }

    /// The selector of its annotation `nsclass.io/when`. Without that annotation, it matches everything.
    pub fn when_selector(&self) -> &Selector {
        &self.when.selector
    }

    /// The list for whose elements it gives one object each.
    pub fn list(&self) -> &List {
        &self.list
    }

    /// The source lists of the whole item and of its repeated elements.
    pub(in crate::class) fn lists(&self) -> impl Iterator<Item = &List> {
        [&self.list].into_iter().chain(&self.repeat_lists)
    }

    /// Each element that repeats, with its source list.
    pub fn repeated_lists(&self) -> impl DoubleEndedIterator<Item = (&Repeat, &List)> {
        self.repeats.iter().zip(&self.repeat_lists)
    }

    /// The marked elements of its lists.
    pub(crate) fn repeats(&self) -> &[Repeat] {
        &self.repeats
    }

    /// The variables that can hold its own list, or that of a marked element.
    pub fn holders(&self) -> impl Iterator<Item = &Variable> {
        self.lists().flat_map(List::holders)
    }

    /// The object that it copies, if it is a copy.
    pub fn source(&self) -> Option<Source> {
        Source::of(&self.gvk, &self.manifest)
    }

    /// The class that it is from, if another class includes it.
    pub fn included_class(&self) -> Option<&str> {
        self.included_from.as_deref()
    }

    /// The variables for this item. `.Class.Name` is the class that it is from, because the author of another class
    /// could otherwise choose a name that the item grants rights to (class.md C62).
    pub(in crate::class) fn variables<'a>(&'a self, variables: &Variables<'a>) -> Variables<'a> {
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
        item.settings.on_delete = (!is_claim).then_some(class.settings.on_delete);
        item.included_from = Some(class.name.clone());
        item
    }

    /// A copy that borrows nothing.
    pub(in crate::class) fn owned(&self) -> CompiledItem<'static> {
        let name = self.name.clone().map(|name| match name {
            Name::Constant(text) => Name::Constant(text.into_owned().into()),
            Name::Templated { text, example } => Name::Templated { text, example },
        });
        let manifest = Json::copied(&self.manifest.to_value(), MAX_LEVELS);
        let Self { item, gvk, leaves, when, list, repeats, repeat_lists, wait_for, yields_to, included_from, .. } =
            self.clone();
        CompiledItem {
            item,
            gvk,
            name,
            manifest,
            leaves,
            when,
            list,
            repeats,
            repeat_lists,
            optional: self.optional.clone(),
            wait_for,
            yields_to,
            settings: self.settings,
            included_from,
        }
    }

    /// Whether every namespace that would get `other` gets this item for the same object.
    pub(in crate::class) fn hides(&self, other: &Self) -> bool {
        self.name.is_some()
            && self.static_key() == other.static_key()
            && self.target() == other.target()
            && (self.when().is_everything() || self.when == other.when)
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
    pub(in crate::class) fn static_key(&self) -> Option<impl Ord + Hash> {
        // A list is the same whether an item reads its key or the input of that name.
        let keys = self.list.holders().filter(|holder| !matches!(holder, Variable::TeamValue(_)));
        Some((self.name.as_ref()?, &self.gvk.kind, &self.gvk.group, keys.collect::<Vec<_>>()))
    }
}

impl<'t> Name<'t> {
    /// `None` if the name is an invalid template.
    fn of(text: &Cow<'t, str>, is_template: bool, declared: &Declarations) -> Option<Self> {
        if !is_template || !leaves::has_open(text) {
            return Some(Self::Constant(text.clone()));
        }
        let template = Template::parse_with(text, declared).ok()?;
        let made = || Self::Templated { text: template.to_string(), example: template.example() };
        Some(template.constant().map_or_else(made, |constant| Self::Constant(Cow::Owned(constant))))
    }

    /// An example of the rendered name, to check its form: `x` replaces each variable. `None` if the result is not
    /// text.
    fn example(&self) -> Option<Cow<'_, str>> {
        match self {
            Self::Constant(text) => Some(Cow::Borrowed(text)),
            Self::Templated { example, .. } => example.as_deref().map(Cow::Borrowed),
        }
    }
}

/// The result of parsing one item.
pub(super) struct ParsedItem<'t> {
    /// `None` if the kind cannot be read, or if the item is nested too deeply.
    pub(in crate::class) item: Option<CompiledItem<'t>>,
    pub(in crate::class) findings: Vec<Finding>,
    /// The size as written, or 0 if it was not counted.
    pub(in crate::class) bytes: usize,
}

/// Writes the values of its class into an item, where that can have variables.
pub(in crate::class) fn fill(manifest: &mut Json<'_>, declared: &Declarations) {
    if metadata::is_template(manifest) {
        let fields = manifest.as_map_mut().into_iter().flat_map(Map::entries_mut);
        for (key, field) in fields {
            if !["apiVersion", "kind"].contains(&key) {
                declared.fill(field);
            }
        }
    }
}

/// Parses one item. Its bytes are `counted` only if it can be too large. `room` is how many bytes the paths of further
/// templates can take.
pub(super) fn compile<'t>(
    index: usize,
    mut manifest: Json<'t>,
    declared: &Declarations,
    counted: bool,
    room: &mut usize,
) -> ParsedItem<'t> {
    let mut item = ItemRef { index, label: String::new() };
    // This must come before all functions that recurse.
    if manifest.is_deeper_than(MAX_LEVELS) {
        return ParsedItem { item: None, findings: vec![too_deep(&item)], bytes: 0 };
    }

    let gvk = Gvk::of_manifest(&manifest);
    let name = manifest.at(&["metadata", "name"]).and_then(Json::as_text).filter(|name| !name.is_empty()).cloned();
    item.label = label(gvk.as_ref().ok(), name.as_deref());
    let bytes = if counted { manifest.bytes() } else { 0 };

    let mut findings = Vec::new();
    findings.extend(too_large(&item, bytes));
    findings.extend(reserved_key(&item, &manifest));
    if let Err(error) = &gvk {
        let remedy = "write apiVersion and kind without variables, such as apps/v1 and Deployment";
        let path = FieldPath::of([error.field()]);
        findings.push(item.error(Reason::InvalidManifest, &path, error.to_string(), remedy));
    }
    findings.extend(metadata::check(&item, &manifest));
    let when = match Condition::of(&item, &manifest, declared) {
        Ok(condition) => condition,
        Err(mistake) => {
            findings.push(mistake);
            Condition::default()
        }
    };
    if let Ok(gvk) = &gvk {
        findings.extend(copy::check(&item, gvk, &manifest));
    }
    findings.extend(ignored_status(&item, &manifest));

    let is_template = metadata::is_template(&manifest);
    let wait_for = wait_for::read(&item, &manifest, &mut findings);
    metadata::strip(&mut manifest);

    let templates = if is_template { leaves::find(&item, &manifest, declared, room) } else { ItemTemplates::default() };
    let ItemTemplates { leaves, conditions, findings: template_mistakes, warning, uncounted } = templates;
    let ItemLists { list, repeats, repeat_lists, optional, first_mistake } =
        read_lists(&item, gvk.as_ref().ok(), &manifest, &leaves, conditions, declared);
    if template_mistakes.is_empty() {
        findings.extend(first_mistake);
    }
    findings.extend(template_mistakes);
    findings.extend(warning);

    let name = name.and_then(|name| Name::of(&name, is_template, declared));
    let Ok(gvk) = gvk else {
        return ParsedItem { item: None, findings: most_of_many(findings, uncounted), bytes };
    };
    if let Some(example) = name.as_ref().and_then(Name::example) {
        findings.extend(bad_name(&item, &gvk, &example));
    }

    let compiled = CompiledItem {
        item,
        gvk,
        name,
        when,
        list,
        repeats,
        repeat_lists,
        optional,
        wait_for,
        yields_to: Vec::new(),
        manifest,
        leaves,
        settings: ItemSettings::default(),
        included_from: None,
    };
    ParsedItem { item: Some(compiled), findings: most_of_many(findings, uncounted), bytes }
}

/// The list of an item, and the elements in its manifest that repeat or have a condition.
struct ItemLists {
    list: List,
    repeats: Vec<Repeat>,
    repeat_lists: Vec<List>,
    optional: Vec<OptionalElement>,
    first_mistake: Option<Finding>,
}

/// `conditions` are the paths of the elements that have `nsclass.io/when`.
fn read_lists(
    item: &ItemRef,
    gvk: Option<&Gvk>,
    manifest: &Json<'_>,
    leaves: &[Leaf],
    conditions: Vec<FieldPath>,
    declared: &Declarations,
) -> ItemLists {
    let group = gvk.map_or("", |gvk| &gvk.group);
    let (repeats, repeat_mistake) = repeat::find(item, group, manifest, leaves, declared);
    let (repeats, repeat_lists): (Vec<_>, _) = repeats.into_iter().unzip();

    let mut optional = Vec::new();
    let mut optional_mistake = None;
    if let Some(gvk) = gvk {
        let reader = optional::PartsReader { item, gvk, manifest, declared };
        match reader.read(conditions, leaves, &repeats) {
            Ok(elements) => optional = elements,
            Err(mistake) => optional_mistake = Some(mistake),
        }
    }

    let (list, list_mistake) = List::of_item(item, manifest, leaves, declared);

    let marked_elements = repeats.iter().chain(optional.iter().map(|element| &element.place));
    let first_mistake = list_mistake
        .or(repeat_mistake)
        .or(optional_mistake)
        .or_else(|| repeat::check_allowed_empty(item, group, manifest, marked_elements));
    ItemLists { list, repeats, repeat_lists, optional, first_mistake }
}

/// Reports a key that `serde_json` reserves.
fn reserved_key(item: &ItemRef, manifest: &Json<'_>) -> Option<Finding> {
    if !manifest.has_private_key() {
        return None;
    }
    let message = "a key begins with $serde_json::private::, which the operator cannot read";
    Some(item.error(Reason::InvalidManifest, &FieldPath::default(), message, "rename the key"))
}

/// Warns about a manifest that has a status.
fn ignored_status(item: &ItemRef, manifest: &Json<'_>) -> Option<Finding> {
    if !manifest.is_set(&["status"]) {
        return None;
    }
    let message = "ignored, because a class cannot set the status";
    Some(item.warning(Reason::InvalidManifest, &FieldPath::of(["status"]), message, "remove the field"))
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
