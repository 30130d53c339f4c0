//! Makes one object of an item: fills in its templates, and repeats or leaves out the marked elements of its lists
//! (class.md C76, C128).
//!
//! `repeat.rs` and `optional.rs` show how elements are marked. In a *fallback*, the item has already failed with
//! today's keys, and is rendered again with some of the values that the binding has recorded (see `fallback.rs`).

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::{
    RenderedObject,
    access::{bad_label, bad_peer, refused_range, subject_of, subjects_of_absent_home, unnamed_subjects},
    cilium,
    emptied::EmptyRules,
    peers,
};
use crate::{
    class::{
        budget::{self, MAX_OBJECT_BYTES},
        check::{placement, trust},
        finding::{Finding, Reason},
        parse::{
            CompiledItem, Leaf, Repeat, annotations, bad_name, list, repeat,
            template::{EvaluateError, Template, Variable},
            too_large,
            variables::Variables,
        },
        path::{FieldPath, Step},
    },
    identity::{Gvk, ObjectIdentity, RBAC_GROUP, is_built_in, rank::Rank},
    kinds::{Kinds, Scope},
    names::{ALLOW_EMPTY_ANNOTATION, FOR_EACH_ANNOTATION, WHEN_ANNOTATION},
    text::{excerpt, first_few},
    validity::is_dns_subdomain,
};

/// An element of a list that an object does without, because the element itself is not valid.
pub(super) struct Element {
    pub(super) list: list::List,
    pub(super) text: String,
    pub(super) why: Finding,
}

/// The result for one object.
#[derive(Default)]
pub(super) struct Made {
    /// `None` if there are errors.
    pub(super) object: Option<RenderedObject>,
    pub(super) errors: Vec<Finding>,
    /// Why subjects or rules are left out.
    pub(super) left_out: Vec<Finding>,
    /// Those of them that are left out whatever other keys the namespace has.
    pub(super) invalid_elements: Vec<Element>,
    /// Whether a list has ended up empty that must not.
    pub(super) is_emptied: bool,
    /// The elements that such lists keep in an object elsewhere, as entries for `status.values`.
    pub(super) kept_lists: Vec<(String, String)>,
}

/// What happens to one element of a list of the item.
enum Change<'a> {
    Repeat(&'a Repeat, &'a list::List),
    LeaveOut(&'a Repeat),
    RemovePeer,
}

/// Renders an item with these values.
///
/// `today` is set only in the fallback of an item that gives access. Then the lists are today's if they can be
/// read, and a label or an annotation that cannot be rendered is left out. So is a subject whose key is missing,
/// and an allowed peer whose key was deleted.
pub(super) fn make(
    item: &CompiledItem<'_>,
    kinds: &dyn Kinds,
    variables: &Variables<'_>,
    today: Option<&Variables<'_>>,
) -> Made {
    let mut manifest = item.manifest().to_value();
    annotations::spell_out_inputs(&mut manifest);
    let empty_rules = EmptyRules::of(item, &manifest);
    let mut filler = Filler { item, kinds, bytes_left: Some(MAX_OBJECT_BYTES), made: Made::default(), empty_rules };

    let lost_peers = today.map(|today| peers::lost(item, today, variables)).unwrap_or_default();
    let mut subjects_without_key = today.map(|today| unnamed_subjects(item, today)).unwrap_or_default();
    subjects_without_key.extend(subjects_of_absent_home(item, variables));
    for subject in &subjects_without_key {
        filler.empty_rules.take(&mut manifest, subject);
    }
    for element in &item.optional {
        remove_key(&mut manifest, element.place.path.steps(), WHEN_ANNOTATION);
    }

    let kept_parts = item.kept(variables);
    let is_kept = |path: &FieldPath| {
        let lacks_key = subject_of(path).is_some_and(|subject| subjects_without_key.contains(&subject));
        !lacks_key && kept_parts.has(path)
    };
    for leaf in item.leaves() {
        let is_repeated = item.repeats().iter().any(|repeat| leaf.path.below(&repeat.path).is_some());
        if !is_repeated && is_kept(&leaf.path) {
            filler.fill_leaf(&mut manifest, leaf, variables, today.is_some());
        }
    }

    let repeated_lists = item.repeated_lists().filter(|(repeat, _)| is_kept(&repeat.path));
    let mut changes: Vec<_> =
        repeated_lists.map(|(repeat, list)| (&repeat.path, Change::Repeat(repeat, list))).collect();
    changes.extend(kept_parts.left_out.iter().map(|element| (&element.path, Change::LeaveOut(element))));
    changes.extend(lost_peers.iter().filter(|peer| kept_parts.has(peer)).map(|peer| (peer, Change::RemovePeer)));
    changes.sort_by_key(|(path, _)| *path);
    // From the end, so that the paths of the others stay right.
    for (path, change) in changes.into_iter().rev() {
        match change {
            Change::Repeat(element, list) => filler.repeat(&mut manifest, element, list, variables, today),
            Change::LeaveOut(element) => filler.replace(&mut manifest, element, Vec::new()),
            Change::RemovePeer => _ = filler.splice(&mut manifest, path, Vec::new()),
        }
    }

    filler.empty_rules.remove(&mut manifest);
    remove_limits_without_amounts(item, &mut manifest);

    let mut made = filler.made;
    if !made.errors.is_empty() {
        return made;
    }
    let name = manifest["metadata"]["name"].as_str().unwrap_or_default();
    made.errors.extend(too_large(item.item_ref(), budget::json_bytes(&manifest)));
    made.errors.extend(bad_name(item.item_ref(), item.gvk(), name));
    made.errors.extend(placement::check_rendered(item, &manifest, variables.namespace()));

    if made.errors.is_empty() {
        let target = item.target();
        let namespace = target.as_deref().unwrap_or(variables.namespace());
        made.object = Some(into_object(item, kinds.scope(item.gvk()), manifest, namespace));
    }
    made
}

/// What is wrong with these fields of an item.
pub(super) fn check_fields<'l>(
    item: &CompiledItem<'_>,
    leaves: impl Iterator<Item = &'l Leaf>,
    variables: &Variables<'_>,
) -> Vec<Finding> {
    let kinds = &|_: &Gvk| Scope::Namespaced;
    let empty_rules = EmptyRules::of(item, &Value::Null);
    let mut filler = Filler { item, kinds, bytes_left: Some(MAX_OBJECT_BYTES), made: Made::default(), empty_rules };
    filler.fill(&mut Value::Null, 0, leaves, variables)
}

/// A role binding that has only its name and these subjects.
pub(super) fn of_subjects(
    item: &CompiledItem<'_>,
    kinds: &dyn Kinds,
    name: &str,
    subjects: Vec<Value>,
    variables: &Variables<'_>,
) -> RenderedObject {
    let mut manifest = json!({ "metadata": { "name": name } });
    manifest["subjects"] = subjects.into();
    into_object(item, kinds.scope(item.gvk()), manifest, item.target().as_deref().unwrap_or(variables.namespace()))
}

/// What a repeated element is, or is a part of.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ElementKind {
    Subject,
    RoleRule,
    NetworkRule,
    CiliumRule,
    /// The object may allow more without such an element, so an invalid one fails the item.
    Other,
}

struct Filler<'a> {
    item: &'a CompiledItem<'a>,
    kinds: &'a dyn Kinds,
    /// The bytes that values can still take; nothing once they were too many. Sizes are checked before values are
    /// built, because a long annotation that is used a thousand times could fill the memory.
    bytes_left: Option<usize>,
    made: Made,
    empty_rules: EmptyRules,
}

impl Filler<'_> {
    /// Replaces templates with their values, in the part of the manifest that is `depth` steps below its root.
    fn fill<'l>(
        &mut self,
        part: &mut Value,
        depth: usize,
        leaves: impl Iterator<Item = &'l Leaf>,
        variables: &Variables<'_>,
    ) -> Vec<Finding> {
        let mut findings = Vec::new();
        for leaf in leaves {
            let Some(bytes_left) = self.bytes_left else { break };
            if leaf.template.is_left_out(&|variable| variables.get(variable)) {
                remove_entry(part, &leaf.path.steps()[depth..]);
                continue;
            }

            match leaf.template.evaluate(bytes_left, |variable| variables.get(variable)) {
                Ok(value) => {
                    let text = value.as_str().unwrap_or_default();
                    self.bytes_left = Some(bytes_left - text.len());
                    findings.extend(trust::system_name(self.item, leaf, text));
                    findings.extend(refused_label(self.item, leaf, text));
                    // The path is always found: it comes from this manifest, and templates do not contain each other.
                    if let Some(place) = Step::find_mut(&leaf.path.steps()[depth..], part) {
                        *place = value;
                    }
                }
                Err(errors) => {
                    if matches!(errors[..], [EvaluateError::TooLong { .. }]) {
                        self.bytes_left = None;
                    }
                    findings.extend(
                        errors.iter().map(|error| evaluation_error(self.item, &leaf.path, &leaf.template, error)),
                    );
                }
            }
        }
        findings
    }

    /// Fills in a template that is in no repeated element. A fallback leaves out a label or an annotation that fails.
    fn fill_leaf(&mut self, manifest: &mut Value, leaf: &Leaf, variables: &Variables<'_>, is_fallback: bool) {
        let errors = self.fill(manifest, 0, [leaf].into_iter(), variables);
        if errors.is_empty() {
            return;
        }

        let may_leave_out = is_fallback && self.bytes_left.is_some();
        match leaf.path.steps() {
            [Step::Key(root), Step::Key(map), Step::Key(key)] if may_leave_out && root == "metadata" => {
                if let Some(entries) = manifest[root][map].as_object_mut() {
                    entries.remove(key);
                }
            }
            _ => self.made.errors.extend(errors),
        }
    }

    /// Replaces a marked element with one copy for each element of its list.
    fn repeat(
        &mut self,
        manifest: &mut Value,
        repeat: &Repeat,
        list: &list::List,
        variables: &Variables<'_>,
        today: Option<&Variables<'_>>,
    ) {
        let item = self.item;
        let path = &repeat.path;
        let error = |message: String, remedy: &str| item.item_ref().error(Reason::RenderFailed, path, message, remedy);
        let Some((Step::Index(index), above)) = path.steps().split_last() else { return };
        let element_kind = self.element_kind(manifest, path, above);
        let name = manifest["metadata"]["name"].as_str().unwrap_or_default().to_owned();
        let leaves: Vec<&Leaf> = item.leaves().iter().filter(|leaf| leaf.path.below(path).is_some()).collect();
        let Some(siblings) = Step::find_mut(above, manifest).and_then(Value::as_array_mut) else { return };

        let is_only_element = siblings.len() == 1;
        let elements = match self.choose_elements(repeat, list, is_only_element, variables, today) {
            Ok(elements) => elements,
            Err(why) => return self.made.errors.push(error(why, list::REMEDY)),
        };

        let mut marked_element = siblings[*index].take();
        if let Some(fields) = marked_element.as_object_mut() {
            fields.remove(FOR_EACH_ANNOTATION);
        }
        let bytes_per_copy = budget::json_bytes(&marked_element);

        let mut copies = Vec::new();
        for element in &elements {
            let variables = variables.at(Some(element));
            let mut copy = marked_element.clone();
            self.bytes_left = self.bytes_left.and_then(|bytes| bytes.checked_sub(bytes_per_copy));
            let mut findings = self.fill(&mut copy, above.len() + 1, leaves.iter().copied(), &variables);
            if self.bytes_left.is_none() {
                let message = format!("with this list, the object has more than {MAX_OBJECT_BYTES} bytes");
                return self.made.errors.push(error(message, "shorten the list"));
            }

            if findings.is_empty()
                && let Some(why) = self.why_refused(&copy, element_kind, &name)
            {
                findings.push(error(why, "correct the list on the namespace"));
            }

            if findings.is_empty() {
                copies.push(copy);
            } else if element_kind == ElementKind::Other {
                return self.made.errors.append(&mut findings);
            } else {
                // The object gives less without it, and the rest must still follow its key.
                if !leaves.iter().any(|leaf| trust::lacks_key(leaf, &variables)) {
                    let invalid = Element { list: list.clone(), text: element.clone(), why: findings[0].clone() };
                    self.made.invalid_elements.push(invalid);
                }
                self.made.left_out.append(&mut findings);
            }
        }

        self.replace(manifest, repeat, copies);
    }

    /// The elements of `list` for which a marked element is repeated, or why the list cannot be read.
    fn choose_elements(
        &mut self,
        repeat: &Repeat,
        list: &list::List,
        is_only_element: bool,
        variables: &Variables<'_>,
        today: Option<&Variables<'_>>,
    ) -> Result<Vec<String>, String> {
        let mut elements = match today.map(|today| list.in_order(today)) {
            Some(Ok(todays_elements)) => todays_elements,
            Some(Err(_)) | None => list.in_order(variables)?,
        };

        if elements.is_empty()
            && variables.are_recorded()
            && is_only_element
            && !may_be_empty(self.item, repeat)
            && self.item.is_plain_elsewhere(variables.namespace())
        {
            // This empty list made the item fail, so keep its last elements. Its other lists must still follow their
            // keys.
            elements = list.last_given(variables);
            self.made.kept_lists.push((list.kept_key(), Value::from(elements.clone()).to_string()));
        }
        Ok(elements)
    }

    /// The kind of the element at `path`, which is in the list at `list_path`.
    fn element_kind(&self, manifest: &mut Value, path: &FieldPath, list_path: &[Step]) -> ElementKind {
        let is_rbac = self.item.gvk().group == RBAC_GROUP;
        let is_allowing = self.empty_rules.allowing(manifest, path).is_some();
        if is_rbac && path.matches(&["subjects", "*"]) {
            ElementKind::Subject
        } else if is_rbac && (is_allowing || path.matches(&["rules", "*"])) {
            ElementKind::RoleRule
        } else if is_allowing {
            ElementKind::NetworkRule
        } else if cilium::Allowing::at(self.item.gvk(), list_path, manifest).is_some() {
            ElementKind::CiliumRule
        } else {
            ElementKind::Other
        }
    }

    /// Why a rendered element is not valid in the object with this name.
    fn why_refused(&self, element: &Value, kind: ElementKind, object_name: &str) -> Option<String> {
        let is_refused = |range: &str| self.kinds.refuses_range(self.item.gvk(), object_name, range);
        match kind {
            ElementKind::Subject => bad_subject(element),
            ElementKind::NetworkRule => match element.as_str() {
                Some(label_value) => bad_label(label_value),
                None => bad_peer(element).or_else(|| refused_range(element, &is_refused)),
            },
            ElementKind::CiliumRule => refused_range(element, &is_refused),
            ElementKind::RoleRule | ElementKind::Other => None,
        }
    }

    /// Puts these elements in the place of a marked one.
    fn replace(&mut self, manifest: &mut Value, repeat: &Repeat, elements: Vec<Value>) {
        let may_allow_everything = self.splice(manifest, &repeat.path, elements);
        if may_allow_everything {
            self.refuse_empty(repeat);
        }
    }

    /// Puts these elements in the place of the one at `path`, and follows the rules for a list that this empties. Returns
    /// whether the list is empty, and has no such rule.
    fn splice(&mut self, manifest: &mut Value, path: &FieldPath, elements: Vec<Value>) -> bool {
        let kind = self.item.gvk();
        let Some((Step::Index(index), above)) = path.steps().split_last() else { return false };
        let allowing = self.empty_rules.allowing(manifest, path);
        let of_cilium = cilium::Allowing::at(kind, above, manifest);
        let Some(siblings) = Step::find_mut(above, manifest).and_then(Value::as_array_mut) else { return false };
        siblings.splice(*index..=*index, elements);

        if !siblings.is_empty() || (kind.group == RBAC_GROUP && path.matches(&["subjects", "*"])) {
            return false;
        }
        match (allowing, of_cilium) {
            (Some(part), _) => self.empty_rules.take(manifest, part),
            (_, Some(list)) => _ = list.close(manifest),
            _ => return true,
        }
        false
    }

    /// Fails the item because of an empty list, unless its author has asked for that.
    fn refuse_empty(&mut self, repeat: &Repeat) {
        let item = self.item;
        let list = repeat.array_path();
        if may_be_empty(item, repeat) {
            return;
        }

        let key = repeat.holders.iter().find_map(|holder| holder.key()).unwrap_or_default();
        // A grant is deleted instead.
        let old = if item.gvk().group == RBAC_GROUP { "" } else { "; its old elements are still in effect" };
        let message =
            format!("the list would be empty, which can mean everything, because {key} gives no element{old}");
        let remedy = if needs_fixed_element(item) {
            "set it on the namespace, or add a fixed element".to_owned()
        } else {
            format!("set it on the namespace, or annotate the item with {ALLOW_EMPTY_ANNOTATION}: {list}")
        };
        self.made.errors.push(item.item_ref().error(Reason::RenderFailed, &repeat.path, message, remedy));
        self.made.is_emptied = true;
    }
}

/// Returns whether the map at `path` is empty afterwards.
fn remove_key(root: &mut Value, path: &[Step], key: &str) -> bool {
    let Some(map) = Step::find_mut(path, root).and_then(Value::as_object_mut) else { return false };
    let removed_value = map.remove(key);
    removed_value.is_some() && map.is_empty()
}

/// Removes an entry of a map. The map goes with its last entry, because the API server would not store it.
fn remove_entry(root: &mut Value, path: &[Step]) {
    let [above @ .., Step::Key(map), Step::Key(key)] = path else { return };
    let was_last_entry = remove_key(root, &path[..=above.len()], key);
    if was_last_entry {
        remove_key(root, above, map);
    }
}

/// The API server refuses a whole LimitRange for an element that has lost all its optional amounts.
fn remove_limits_without_amounts(item: &CompiledItem<'_>, manifest: &mut Value) {
    if item.gvk().group_kind().is("", "LimitRange")
        && item.leaves().iter().any(|leaf| leaf.template.is_optional())
        && let Some(Value::Array(limits)) = manifest.pointer_mut("/spec/limits")
    {
        limits.retain(|limit| limit.as_object().is_none_or(|fields| fields.keys().any(|field| field != "type")));
    }
}

/// Whether `nsclass.io/allow-empty` is no remedy for an empty list of this item, because it is refused or unsafe.
pub(super) fn needs_fixed_element(item: &CompiledItem<'_>) -> bool {
    let Gvk { group, kind, .. } = item.gvk();
    is_built_in(group) || Rank::of(group, kind) == Rank::Restriction
}

fn may_be_empty(item: &CompiledItem<'_>, repeat: &Repeat) -> bool {
    repeat::allowed_empty(item.manifest()).any(|allowed| allowed == repeat.array_path())
}

/// Why the API server would refuse a subject, and its whole binding with it.
fn bad_subject(subject: &Value) -> Option<String> {
    let [kind, name] = ["kind", "name"].map(|field| subject[field].as_str().unwrap_or_default());
    match kind {
        "User" | "Group" if !name.is_empty() => None,
        "ServiceAccount" if is_dns_subdomain(name) => None,
        "User" | "Group" | "ServiceAccount" => Some(format!("{} is not a valid name for a {kind}", excerpt(name))),
        _ => Some(format!("{} is not a kind of subject", excerpt(kind))),
    }
}

/// Reports a label of the object that the API server would refuse, and names the keys that it is made from.
fn refused_label(item: &CompiledItem<'_>, leaf: &Leaf, text: &str) -> Option<Finding> {
    if !leaf.path.matches(&["metadata", "labels", "*"]) {
        return None;
    }
    let why = bad_label(text)?;
    let keys: BTreeSet<&str> = leaf.template.variables().filter_map(Variable::key).collect();
    let remedy = if keys.is_empty() {
        "correct the template".to_owned()
    } else {
        format!("correct {} on the namespace, or use an annotation", first_few(keys, ", "))
    };
    Some(item.item_ref().error(Reason::RenderFailed, &leaf.path, why, remedy))
}

fn evaluation_error(item: &CompiledItem<'_>, path: &FieldPath, template: &Template, error: &EvaluateError) -> Finding {
    let (message, remedy) = match error {
        EvaluateError::Missing(variable) if template.inputs().any(|input| input.keys.contains(variable)) => (
            format!("the namespace has no {}", variable.key().unwrap_or_default()),
            "set it on the namespace, or give the input a default".to_owned(),
        ),
        EvaluateError::Missing(variable) => (
            format!("the namespace has no {variable}"),
            format!("set it on the namespace, or give a default: {{{{ {variable} | default \"…\" }}}}"),
        ),
        EvaluateError::NotInt(_) | EvaluateError::NotBool(_) => {
            let names: Vec<String> = template
                .single_operands()
                .chain(&template.operands_of_each())
                .filter(|operand| !operand.variables().is_empty())
                .map(ToString::to_string)
                .collect();
            (format!("{error} (from {})", names.join(", ")), "correct it on the namespace".to_owned())
        }
        EvaluateError::TooLong { .. } => (
            format!("the rendered object has more than {MAX_OBJECT_BYTES} bytes"),
            "shorten the values on the namespace, or use them less often".to_owned(),
        ),
    };
    item.item_ref().error(Reason::RenderFailed, path, message, remedy)
}

fn into_object(item: &CompiledItem<'_>, scope: Scope, mut manifest: Value, target: &str) -> RenderedObject {
    let name = manifest["metadata"]["name"].as_str().unwrap_or_default().to_owned();
    let kind = item.gvk().group_kind();
    let identity = match scope {
        Scope::Namespaced => {
            // Metadata is a map, because compiling refuses all other items.
            manifest["metadata"]["namespace"] = Value::from(target);
            Some(ObjectIdentity::new(&kind, Some(target), &name))
        }
        Scope::ClusterScoped => Some(ObjectIdentity::new(&kind, None, &name)),
        Scope::NotServed | Scope::Unreachable | Scope::Unknown => None,
    };

    let settings = item.settings();
    let gvk = item.gvk().clone();
    let source = item.source();
    RenderedObject {
        item: item.item_ref().clone(),
        gvk,
        scope,
        name,
        identity,
        settings,
        manifest,
        source,
        content: None,
    }
}
