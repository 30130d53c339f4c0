//! Guesses one item from the objects that have its name.
//!
//! - An **item** is one manifest in the new class. Its **members** are the existing objects that it should reproduce.
//! - The **shape** of an object is its structure without the values. Only objects of the commonest shape stay members.
//! - A **key** is an annotation in which a namespace stores its value for a field that differs between the members.

use std::collections::BTreeMap;

use nsclass_reconcile::live::content::content;
use nsclass_shared::{
    api::InputType,
    class::path::{FieldPath, Step},
    identity::GroupKind,
    names::{FOR_EACH_ANNOTATION, GUARDED_PREFIX},
};
use serde_json::{Value, json};

use super::{
    keys::{Keys, expression, is_of_tool, reference},
    paths::scalars,
    patterns, peers,
    platform::{Member, Place},
    sharing::{Candidate, Shared},
    stored::{has_quantities, quantity},
    subjects,
    votes::{LONGEST_VALUE, NAME, commonest, elect, literal, readable, replace_inputs, spellings_of},
};
use crate::applier::Applier;

/// Fields that say what the other values mean. An object in which one of them differs has another shape.
const OF_SHAPE: [&str; 8] = ["type", "kind", "apiGroup", "protocol", "operator", "key", "scopeName", "rules"];

/// A value that differs between namespaces.
pub(super) struct Key {
    pub(super) name: String,
    pub(super) kind: InputType,
    pub(super) default: Option<String>,
    pub(super) purpose: Purpose,
}

/// What a key holds, and so which items can share it.
#[derive(PartialEq, Eq)]
pub(super) enum Purpose {
    /// One field or list of one item.
    Field,
    /// This label of the objects.
    Label(String),
    /// A copy of a label or an annotation of the Namespace. It has no default, which would be the value of another team.
    Origin,
}

impl Purpose {
    fn of_field(path: &FieldPath) -> Self {
        match path.steps() {
            [_, _, Step::Key(label)] if path.starts_with(&["metadata", "labels"]) => Self::Label(label.clone()),
            _ => Self::Field,
        }
    }
}

/// What a namespace gets that lacks the key of a field.
#[derive(Clone, Copy, PartialEq, Eq)]
enum FallbackRule {
    /// The commonest value.
    Default,
    /// No object.
    NoDefault,
    /// The object without this peer, which repeats for the list in the key.
    List,
}

impl FallbackRule {
    /// `peer` is the peer of a network policy that has the field.
    fn of(kind: &GroupKind, path: &FieldPath, peer: Option<&Value>) -> Self {
        if peer.is_some_and(|peer| peer[FOR_EACH_ANNOTATION].is_null()) {
            return Self::List;
        }

        let is_port = path.steps().contains(&Step::Key("ports".to_owned()));
        let is_address = peers::has_addresses(kind) && !path.starts_with(&["metadata"]) && !is_port;
        // The annotations of a ServiceAccount give it an identity in a cloud.
        let gives_access = kind.kind == "ServiceAccount" || path.matches(&["roleRef", "name"]);
        if is_address || gives_access { Self::NoDefault } else { Self::Default }
    }
}

/// Which namespaces get an item.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum When {
    /// The others have an exception.
    Always,
    /// Those whose label is `true`.
    Only(String),
    /// Those whose label is not `false`, so that a new namespace gets a guardrail without asking.
    Unless(String),
    /// Those that have elements in this list, so that one key gives a role binding and its subjects.
    Filled(String),
}

impl When {
    /// The text of the condition, with its key as `spell` writes it.
    pub(super) fn condition(&self, spell: fn(&str) -> String) -> Option<String> {
        match self {
            Self::Always => None,
            Self::Only(key) => Some(format!("{}=true", spell(key))),
            Self::Unless(key) => Some(format!("{}!=false", spell(key))),
            Self::Filled(key) => Some(spell(key)),
        }
    }

    /// Whether a namespace without keys gets the item.
    pub(super) fn is_on_by_default(&self) -> bool {
        matches!(self, Self::Always | Self::Unless(_))
    }
}

pub(super) struct Item<'p> {
    pub(super) kind: GroupKind,
    /// A template.
    pub(super) name: String,
    pub(super) manifest: Value,
    /// By namespace.
    pub(super) members: BTreeMap<&'p str, Member<'p>>,
    pub(super) keys: Vec<Key>,
    pub(super) when: When,
    pub(super) candidates: Vec<Candidate>,
}

impl<'p> Item<'p> {
    /// The item for the objects with the commonest shape. `None` if there are none.
    pub(super) fn of(
        kind: &GroupKind,
        name: &str,
        mut members: Vec<Member<'p>>,
        shared: &Shared,
        key_names: &mut Keys,
    ) -> Option<Self> {
        keep_commonest_shape(kind, &mut members);
        let mut manifest = body(kind, members.first()?.object)?;

        let mut paths = scalars(&manifest);
        // Fields that cannot vary narrow the members, so they come first.
        paths.sort_by_key(can_vary);

        let mut keys = Vec::new();
        for path in &paths {
            if let Some(pattern) = pattern_for_field(&mut members, path) {
                *path.find_mut(&mut manifest)? = json!(pattern);
                continue;
            }

            let mut peer = peers::peer_of(kind, path);
            if peer.is_some() && members.iter().any(|member| peers::is_negated(member.object, path)) {
                peer = None;
            }
            let peer_value = peer.as_ref().and_then(|peer| peer.find(&manifest));
            let rule = FallbackRule::of(kind, path, peer_value);

            let new_key_index = keys.len();
            let value = template_for_field(&mut members, path, rule, |kind_of_key, default| {
                let field = if path.matches(&["roleRef", "name"]) { &FieldPath::of(["role"]) } else { path };
                keys.push(Key {
                    name: key_names.for_field(&kind.kind, name, field),
                    kind: kind_of_key,
                    default,
                    purpose: Purpose::of_field(path),
                });
                keys[keys.len() - 1].name.clone()
            });
            *path.find_mut(&mut manifest)? = value?;
            if let (FallbackRule::List, Some(peer), Some(key)) = (rule, peer, keys.get(new_key_index)) {
                peer.find_mut(&mut manifest)?[FOR_EACH_ANNOTATION] = json!(reference(&key.name));
            }
        }

        let mut candidates = Vec::new();
        if subjects::has_subjects(kind) {
            (manifest["subjects"], candidates) = subjects::elements(&mut members, shared, |what, default| {
                keys.push(Key {
                    name: key_names.take(&[&format!("{name}-{what}")]),
                    kind: InputType::List,
                    default,
                    purpose: Purpose::Field,
                });
                keys[keys.len() - 1].name.clone()
            });
        }

        let first_object = members.first()?.object;
        manifest["apiVersion"] = first_object["apiVersion"].clone();
        manifest["kind"] = first_object["kind"].clone();
        manifest["metadata"]["name"] = json!(name);
        copy_argo_cd_options(&members, &mut manifest);
        keys.extend(keys_of_patterns(&mut members, &manifest));

        let members = members.into_iter().map(|member| (member.namespace, member)).collect();
        Some(Self {
            kind: kind.clone(),
            name: name.to_owned(),
            manifest,
            members,
            keys,
            when: When::Always,
            candidates,
        })
    }

    /// `Kind name`, for people.
    pub(super) fn title(&self) -> String {
        format!("{} {}", self.kind.kind, readable(&self.name))
    }

    /// How many of its members set this key.
    pub(super) fn holders(&self, key: &Key) -> usize {
        self.members.values().filter(|member| member.keys.iter().any(|(name, _)| *name == key.name)).count()
    }

    /// The name of its object in a namespace. `None` if the namespace lacks an input that the name has.
    pub(super) fn name_in(&self, place: &Place) -> Option<String> {
        let value_of = |input: &str| place.values.get(&format!("{GUARDED_PREFIX}{input}")).cloned();
        let name = replace_inputs(&self.name.replace(NAME, &place.name), value_of)?;
        Some(name.replace(r#"{{ "{{" }}"#, "{{"))
    }

    /// The entry of `nsclass.io/except` for its object in a namespace. `None` if no entry can name the object.
    pub(super) fn exception_in(&self, place: &Place) -> Option<String> {
        let name = self.name_in(place).filter(|name| !name.contains([',', '\n']))?;
        Some(format!("{}/{name}", self.kind.kind))
    }
}

/// The keys that the patterns in a manifest read. Each member gets its values. There must be a member.
fn keys_of_patterns(members: &mut [Member<'_>], manifest: &Value) -> Vec<Key> {
    let text = manifest.to_string();
    let first_place = members[0].place;

    let mut keys = Vec::new();
    for name in first_place.values.keys().filter(|name| text.contains(&expression(name))) {
        for member in members.iter_mut() {
            member.keys.extend(member.place.values.get(name).map(|value| (name.clone(), value.clone())));
        }
        keys.push(Key { name: name.clone(), kind: InputType::String, default: None, purpose: Purpose::Origin });
    }
    keys
}

/// The content, labels and annotations of an object, without the subjects of a binding and the marks of other tools.
fn body(kind: &GroupKind, object: &Value) -> Option<Value> {
    let mut body = content(object);
    body.as_object_mut()?.retain(|field, _| field != "subjects" || !subjects::has_subjects(kind));

    for map in ["labels", "annotations"] {
        let entries = object["metadata"][map].as_object().into_iter().flatten();
        for (key, value) in entries.filter(|(key, _)| !is_of_tool(key)) {
            body["metadata"][map][key] = value.clone();
        }
    }
    Some(body)
}

fn keep_commonest_shape(kind: &GroupKind, members: &mut Vec<Member<'_>>) {
    let shape_of = |member: &Member<'_>| {
        let body_shape = body(kind, member.object).as_ref().map(shape);
        json!([member.object["apiVersion"], body_shape]).to_string()
    };
    let shapes: Vec<String> = members.iter().map(shape_of).collect();
    let Some((usual_shape, _)) = commonest(&shapes) else { return };

    // `retain` visits each member once, in order.
    let mut member_shapes = shapes.iter();
    members.retain(|_| member_shapes.next() == Some(usual_shape));
}

/// Gives the manifest the options of Argo CD on which all members agree. There must be a member.
fn copy_argo_cd_options(members: &[Member<'_>], manifest: &mut Value) {
    for (key, _) in Applier::ArgoCd.protections() {
        let options_of = |member: &Member<'_>| member.object["metadata"]["annotations"][key].clone();
        if let Some(options) = options_of(&members[0]).as_str()
            && members.iter().all(|member| options_of(member) == options)
        {
            manifest["metadata"]["annotations"][key] = json!(literal(options));
        }
    }
}

/// The value with only the types of what a key can hold.
pub(super) fn shape(value: &Value) -> Value {
    match value {
        Value::Object(fields) => fields.iter().map(|(key, value)| (key.clone(), shape(value))).collect(),
        Value::Array(items) => items.iter().map(shape).collect(),
        Value::String(_) => json!(""),
        Value::Bool(_) => json!(true),
        Value::Number(number) if number.is_i64() => json!(0),
        other => other.clone(),
    }
}

fn can_vary(path: &FieldPath) -> bool {
    let is_one_of = |step: &Step, words: &[&str]| matches!(step, Step::Key(key) if words.contains(&key.as_str()));
    match path.steps() {
        [.., map, _] if is_one_of(map, &["matchLabels", "data", "values"]) => true,
        [first, ..] if is_one_of(first, &["rules"]) => false,
        [.., last] => matches!(last, Step::Key(_)) && !is_one_of(last, &OF_SHAPE),
        [] => false,
    }
}

/// The pattern that gives a text field in nine tenths of the members. The other members are dropped.
fn pattern_for_field(members: &mut Vec<Member<'_>>, path: &FieldPath) -> Option<String> {
    // An amount keeps an input of its own, with a type and a default.
    if is_amount(members.first()?.object, path) {
        return None;
    }

    let spellings_in =
        |member: &Member<'_>| Some(patterns::spellings(path.find(member.object)?.as_str()?, member.place));
    let spellings: Vec<_> = members.iter().map(spellings_in).collect::<Option<_>>()?;
    let pattern = patterns::elect(&spellings)?.template;

    // `retain` visits each member once, in order.
    let mut member_spellings = spellings.iter();
    members.retain(|_| member_spellings.next().is_some_and(|spellings| spellings.contains(&pattern)));
    Some(pattern)
}

fn is_amount(object: &Value, path: &FieldPath) -> bool {
    has_quantities(object) && (path.matches(&["spec", "hard", "*"]) || path.matches(&["spec", "limits", "*", "*", "*"]))
}

/// The value or template for one field. Members get the key that `new_key` names for a type and a default, or are
/// dropped.
fn template_for_field(
    members: &mut Vec<Member<'_>>,
    path: &FieldPath,
    rule: FallbackRule,
    new_key: impl FnOnce(InputType, Option<String>) -> String,
) -> Option<Value> {
    let value_of = |member: &Member<'_>| path.find(member.object).cloned().unwrap_or_default();
    let text = |value: Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let is_quantity = is_amount(members.first()?.object, path);

    let votes = |member: &Member<'_>| spellings_of(&value_of(member), member.namespace);
    let (usual_template, _) = elect(members.iter().map(votes))?;
    let usual_value: Value = serde_json::from_str(&usual_template).ok()?;
    let is_usual = |member: &Member<'_>| {
        votes(member).contains(&usual_template) || (is_quantity && is_same_amount(&value_of(member), &usual_value))
    };

    let unusual_count = members.iter().filter(|member| !is_usual(member)).count();
    let is_role = path.matches(&["roleRef", "name"]);
    // A default cannot have a variable, and a role gets none. Then every namespace would need the key for a few.
    let is_for_few = (is_role || usual_template.contains(NAME)) && unusual_count * 10 <= members.len();
    let is_too_long = |member: &Member<'_>| text(value_of(member)).len() > LONGEST_VALUE;
    if unusual_count == 0 || is_for_few || !can_vary(path) || members.iter().any(is_too_long) {
        members.retain(is_usual);
        return Some(usual_value);
    }

    // Of two amounts that are equally common, the smaller one wins.
    let with_amount = |value: Value| (if is_quantity { quantity(&value) } else { None }, text(value));
    let ((_, commonest_text), count) = commonest(members.iter().map(|member| with_amount(value_of(member))))?;
    // A value that only one namespace has is that of its team, and no default for new ones.
    let has_default = rule == FallbackRule::Default && (count > 1 || is_quantity);
    let default = has_default.then_some(commonest_text);
    let (kind, cast) = match usual_value {
        _ if rule == FallbackRule::List => (InputType::List, ""),
        _ if is_quantity => (InputType::Quantity, ""),
        Value::Number(_) => (InputType::Integer, " | int"),
        Value::Bool(_) => (InputType::Boolean, " | bool"),
        _ => (InputType::String, ""),
    };

    let key = new_key(kind, default.clone());
    for member in members.iter_mut() {
        let is_default = |default: &String| {
            *default == text(value_of(member)) || (is_quantity && is_same_amount(&json!(default), &value_of(member)))
        };
        if !default.as_ref().is_some_and(is_default) {
            member.keys.push((key.clone(), text(value_of(member))));
        }
    }

    let variable = if kind == InputType::List { ".Item".to_owned() } else { reference(&key) };
    Some(json!(format!("{{{{ {variable}{cast} }}}}")))
}

fn is_same_amount(one: &Value, other: &Value) -> bool {
    quantity(one).is_some() && quantity(one) == quantity(other)
}
