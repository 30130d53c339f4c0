//! Renders a class for a namespace: each item becomes an object, independently of the others (class.md C10–C19).

mod copies;
mod lists;
mod unnamed;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::Value;

use crate::class::budget::{self, MAX_CLASS_BYTES, MAX_OBJECT_BYTES};
use crate::class::copy::{Content, Source};
use crate::class::duplicates;
use crate::class::finding::{Finding, ItemRef, Reason, most_of};
use crate::class::guarded::GuardedKeys;
use crate::class::path::FieldPath;
use crate::class::placement;
use crate::class::policy::Policy;
use crate::class::rank::Rank;
use crate::class::template::{EvaluateError, Template};
use crate::class::trust;
use crate::class::variables::Variables;
use crate::class::{CompiledClass, CompiledItem, ItemSettings, bad_name, list, too_large};
use crate::identity::{GroupKind, Gvk, ObjectIdentity};
use crate::kinds::{Kinds, Scope};

/// The result of rendering a class for a namespace.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Rendered {
    /// The objects, in the order of the class.
    pub objects: Vec<RenderedObject>,
    /// Items that should give an object for this namespace but currently cannot, in the order of the class.
    pub withheld: Vec<Withheld>,
    /// Errors that concern the whole class. If there are any, existing objects can be repaired, but nothing new applied.
    pub faults: Vec<Finding>,
    /// The used variables that the namespace has, by name, for `status.values` of the binding. For a withheld item that
    /// could be rendered before, these are the values of that time.
    ///
    /// Missing variables are not included, even if there is a default. Rendering again with [`Variables::recorded`]
    /// therefore gives the same result, also if two places have different defaults.
    pub values: BTreeMap<String, String>,
    /// Kind and name of the grants whose elements left their lists since the previous rendering.
    pub revoked: BTreeSet<(GroupKind, String)>,
    /// The grants that can be those of a withheld item without a name: the kind, and a name in which `*` is any text.
    pub unnamed_grants: BTreeSet<(GroupKind, String)>,
}

/// An item as rendered for a namespace, without the operator's labels and annotations.
#[derive(Debug, Clone, PartialEq)]
pub struct RenderedObject {
    /// The item, for messages.
    pub item: ItemRef,
    /// The kind.
    pub gvk: Gvk,
    /// Whether the kind is namespaced.
    pub scope: Scope,
    /// `metadata.name`.
    pub name: String,
    /// The identity of the object. Nothing while it is unknown whether the kind is namespaced.
    pub identity: Option<ObjectIdentity>,
    /// How the object is managed.
    pub settings: ItemSettings,
    /// The manifest to apply. It has a namespace if the kind is known to be namespaced, or if the class sets one. The data
    /// of a copy is not in it.
    pub manifest: Value,
    /// The object that it copies.
    pub source: Option<Source>,
    /// The content of that object, after [`Rendered::copy`].
    pub content: Option<Arc<Content>>,
}

/// An item that currently gives no object.
#[derive(Debug, Clone, PartialEq)]
pub struct Withheld {
    /// The item.
    pub item: ItemRef,
    /// Its kind.
    pub gvk: Gvk,
    /// The name of its object, if it can be determined. For a withdrawn grant, it is the name of the existing object.
    pub name: Option<String>,
    /// Why. Never empty.
    pub findings: Vec<Finding>,
    /// Whether it is a grant that uses a guarded key which the namespace no longer has. Only trusted users can remove
    /// such a key, so the grant is removed with it.
    pub withdrawn: bool,
    /// The object as last rendered.
    pub last: Option<RenderedObject>,
}

impl CompiledClass<'_> {
    /// Renders every item for one namespace. An item that cannot be rendered does not affect the others. `last` has the
    /// values of the previous rendering, if there was one.
    ///
    /// The policy is checked afterwards ([`Rendered::denials`]).
    pub fn render(
        &self,
        variables: &Variables<'_>,
        last: Option<&Variables<'_>>,
        kinds: &dyn Kinds,
        guarded: &GuardedKeys,
    ) -> Rendered {
        let items: Vec<_> = self.items().iter().filter(|item| trust::applies(item, variables, guarded)).collect();
        let mut all = Rendered { faults: self.faults(guarded), values: self.values(variables), ..Rendered::default() };
        let (mut objects, mut room) = (Vec::with_capacity(items.len()), None);
        for item in &items {
            let (now, last) = (item.variables(variables), last.map(|last| item.variables(last)));
            let scope = kinds.scope(item.gvk());
            let mut findings: Vec<Finding> = self.errors_of(item).cloned().collect();
            let is_sound = findings.is_empty();
            if is_sound {
                findings.extend(trust::check(item, scope, guarded));
                findings.extend(placement::check(item, scope));
            }
            let mut attempt = Attempt { item, scope, now, last, findings, is_sound };
            let mut elements = vec![None];
            if !item.list().is_empty() {
                let revoked = last
                    .iter()
                    .filter(|_| item.list().iter().all(|it| guarded.trusts(it)))
                    .flat_map(|last| lists::revoked(item, &now, last));
                all.revoked.extend(revoked.map(|name| (item.gvk().group_kind(), name)));
                match room.get_or_insert_with(|| lists::Room::beside(&items)).take(item, &now) {
                    Ok(taken) if attempt.findings.is_empty() => elements = taken.into_iter().map(Some).collect(),
                    taken => {
                        attempt.findings.extend(taken.err().into_iter().flatten());
                        attempt.is_sound = false;
                    }
                }
            }
            let made = elements.iter().filter_map(|element| attempt.make(element.as_deref(), &mut all));
            objects.extend(made.map(|object| (Precedence::of(item), object)));
        }
        // The next rendering compares each list with the last one that could be read.
        for holders in items.iter().map(|item| item.list()).filter(|holders| !holders.is_empty()) {
            let readable = if list::elements(holders, variables).is_ok() { Some(variables) } else { last };
            for holder in holders {
                all.values.remove(&holder.to_string());
                all.values.extend(readable.and_then(|it| Some((holder.to_string(), it.get(holder)?.to_owned()))));
            }
        }
        all.objects = within_budget(objects, &mut all.withheld);
        all.withheld.sort_by_key(|withheld| withheld.item.index);
        all
    }

    /// The item that gives this object to a namespace with these values.
    pub fn item_for(
        &self,
        object: &ObjectIdentity,
        variables: &Variables<'_>,
        guarded: &GuardedKeys,
    ) -> Option<&CompiledItem<'_>> {
        self.items().iter().find(|item| {
            let gives = |element: Option<&str>| {
                name(item, &item.variables(variables).at(element)).as_ref() == Some(&object.name)
            };
            let elements = || list::elements(item.list(), variables).unwrap_or_default();
            (&item.gvk().kind, &item.gvk().group) == (&object.kind, &object.group)
                && trust::applies(item, variables, guarded)
                && (gives(None) || elements().iter().any(|element| gives(Some(element))))
        })
    }

    /// The values of the variables that the class uses, without missing ones. Besides the name and the UID of the
    /// namespace, a rendering depends only on them.
    pub fn values(&self, variables: &Variables<'_>) -> BTreeMap<String, String> {
        values(self.items(), variables)
    }
}

/// One item for one namespace.
struct Attempt<'a> {
    item: &'a CompiledItem<'a>,
    scope: Scope,
    now: Variables<'a>,
    last: Option<Variables<'a>>,
    /// The errors that are known before it is rendered.
    findings: Vec<Finding>,
    /// Whether it can be rendered in spite of them, to find more.
    is_sound: bool,
}

impl Attempt<'_> {
    /// The object of the item, or of one element of its list. If that fails, it is withheld in `all`.
    fn make(&self, element: Option<&str>, all: &mut Rendered) -> Option<RenderedObject> {
        let Self { item, scope, is_sound, .. } = *self;
        let (now, last, mut findings) =
            (self.now.at(element), self.last.map(|last| last.at(element)), self.findings.clone());
        match is_sound.then(|| object(item, scope, &now)) {
            Some(Ok(object)) if findings.is_empty() => return Some(object).filter(|it| !it.is_source()),
            Some(Err(errors)) => findings.extend(errors),
            _ => {}
        }
        let withdrawn = trust::is_withdrawn(item, &now, last.as_ref());
        let before = last.filter(|_| is_sound).and_then(|last| object(item, scope, &last).ok());
        if let Some(last) = self.last.filter(|_| before.is_some()) {
            all.values.extend(values(std::slice::from_ref(item), &last));
        }
        let name = name(item, &now).or_else(|| name(item, &last.filter(|_| withdrawn)?));
        if name.is_none() && !withdrawn && Rank::of(&item.gvk().group, &item.gvk().kind) == Rank::Grant {
            let names = unnamed::possible_names(item, &self.now, self.last.as_ref());
            all.unnamed_grants.extend(names.into_iter().map(|name| (item.gvk().group_kind(), name)));
        }
        all.withheld.push(Withheld {
            item: item.item_ref().clone(),
            gvk: item.gvk().clone(),
            name,
            findings: most_of(findings),
            withdrawn,
            last: before,
        });
        None
    }
}

impl Rendered {
    /// The objects that the policy denies (class.md C23).
    pub fn denials(&self, policy: &Policy) -> Vec<Finding> {
        self.objects.iter().filter_map(|object| object.denial(policy)).collect()
    }
}

impl RenderedObject {
    /// Whether it would be its own source, which is not copied.
    fn is_source(&self) -> bool {
        let (source, identity) = (self.source.as_ref(), self.identity.as_ref());
        source.zip(identity).is_some_and(|(source, identity)| {
            identity.name == source.name && identity.namespace.as_ref() == Some(&source.namespace)
        })
    }

    /// Why the policy denies it, if it does.
    pub fn denial(&self, policy: &Policy) -> Option<Finding> {
        policy.finding(&self.item, &self.gvk, &self.manifest)
    }
}

/// Which objects are kept if not all of them can be. Values that a tenant sets must not displace a guardrail, or take
/// its name.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Precedence {
    rank: Rank,
    is_named_by_variable: bool,
    index: usize,
}

impl Precedence {
    fn of(item: &CompiledItem<'_>) -> Self {
        Self {
            rank: Rank::of(&item.gvk().group, &item.gvk().kind),
            is_named_by_variable: item.leaves().iter().any(|leaf| leaf.path.matches(&NAME)),
            index: item.item_ref().index,
        }
    }
}

/// Keeps the objects that fit into the size limit, each identity once. The others are withheld.
fn within_budget(mut objects: Vec<(Precedence, RenderedObject)>, withheld: &mut Vec<Withheld>) -> Vec<RenderedObject> {
    objects.sort_by_key(|(precedence, _)| *precedence);
    let (mut kept, mut left) = (Vec::with_capacity(objects.len()), MAX_CLASS_BYTES);
    let mut first: BTreeMap<_, ItemRef> = BTreeMap::new();
    for (_, object) in objects {
        let key = (object.gvk.group_kind(), object.name.clone());
        let size = budget::json_bytes(&object.manifest);
        let finding = if let Some(other) = first.get(&key) {
            duplicates::finding(&object.item, other)
        } else if let Some(rest) = left.checked_sub(size) {
            left = rest;
            first.insert(key, object.item.clone());
            kept.push(object);
            continue;
        } else {
            let message = format!("with this object, the class would exceed its limit of {MAX_CLASS_BYTES} bytes");
            let remedy = "shorten the values on the namespace, or split the class";
            object.item.error(Reason::RenderFailed, &FieldPath::default(), message, remedy)
        };
        withheld.push(Withheld {
            item: object.item.clone(),
            gvk: object.gvk.clone(),
            name: Some(object.name.clone()),
            findings: vec![finding],
            withdrawn: false,
            last: None,
        });
    }
    kept.sort_by_key(|object| object.item.index);
    kept
}

/// The values of the variables that these items use, without missing ones.
fn values(items: &[CompiledItem<'_>], variables: &Variables<'_>) -> BTreeMap<String, String> {
    let used = items.iter().flat_map(CompiledItem::leaves).flat_map(|leaf| leaf.template.variables().cloned());
    let used =
        used.chain(items.iter().flat_map(trust::conditions)).chain(items.iter().flat_map(CompiledItem::list).cloned());
    used.filter_map(|variable| Some((variable.to_string(), variables.get(&variable)?.to_owned()))).collect()
}

const NAME: [&str; 2] = ["metadata", "name"];

/// The name of the object with these values, if it is valid.
fn name(item: &CompiledItem<'_>, variables: &Variables<'_>) -> Option<String> {
    let name = match item.leaves().iter().find(|leaf| leaf.path.matches(&NAME)) {
        Some(leaf) => {
            let value = leaf.template.evaluate(MAX_OBJECT_BYTES, |variable| variables.get(variable)).ok()?;
            value.as_str()?.to_owned()
        }
        None => item.manifest().at(&NAME)?.as_text()?.to_string(),
    };
    bad_name(item.item_ref(), item.gvk(), &name).is_none().then_some(name)
}

/// Renders an item with these values, or returns all errors.
fn object(item: &CompiledItem<'_>, scope: Scope, variables: &Variables<'_>) -> Result<RenderedObject, Vec<Finding>> {
    let manifest = manifest(item, variables)?;
    let mut findings: Vec<Finding> = too_large(item.item_ref(), budget::json_bytes(&manifest)).into_iter().collect();
    findings.extend(judge(item, &manifest, variables.namespace()));
    if findings.is_empty() { Ok(place(item, scope, manifest, variables.namespace())) } else { Err(findings) }
}

/// Replaces each template in the manifest with its value.
fn manifest(item: &CompiledItem<'_>, variables: &Variables<'_>) -> Result<Value, Vec<Finding>> {
    let mut manifest = item.manifest().to_value();
    let mut findings = Vec::new();
    // Sizes are checked before values are built, because a long annotation that is used a thousand times could fill the
    // memory.
    let mut left = MAX_OBJECT_BYTES;
    for leaf in item.leaves() {
        match leaf.template.evaluate(left, |variable| variables.get(variable)) {
            Ok(value) => {
                left -= value.as_str().map_or(0, str::len);
                // The path is always found: it comes from this manifest, and templates do not contain each other.
                if let Some(place) = leaf.path.find_mut(&mut manifest) {
                    *place = value;
                }
            }
            Err(errors) => {
                let stop = errors.iter().any(|error| matches!(error, EvaluateError::TooLong { .. }));
                findings.extend(errors.iter().map(|error| refused(item, &leaf.path, &leaf.template, error)));
                if stop {
                    break;
                }
            }
        }
    }
    if findings.is_empty() { Ok(manifest) } else { Err(findings) }
}

fn refused(item: &CompiledItem<'_>, path: &FieldPath, template: &Template, error: &EvaluateError) -> Finding {
    let (message, remedy) = match error {
        EvaluateError::Missing(variable) => (
            format!("the namespace has no {variable}"),
            format!("set it on the namespace, or give a default: {{{{ {variable} | default \"…\" }}}}"),
        ),
        EvaluateError::NotInt(_) | EvaluateError::NotBool(_) => {
            let names: Vec<String> = template.variables().map(ToString::to_string).collect();
            (format!("{error} (from {})", names.join(", ")), "correct it on the namespace".to_owned())
        }
        EvaluateError::TooLong { .. } => (
            format!("the rendered object has more than {MAX_OBJECT_BYTES} bytes"),
            "shorten the values on the namespace, or use them less often".to_owned(),
        ),
    };
    item.item_ref().error(Reason::RenderFailed, path, message, remedy)
}

/// Errors that can only be found in the rendered manifest.
fn judge(item: &CompiledItem<'_>, manifest: &Value, target: &str) -> Vec<Finding> {
    let name = manifest["metadata"]["name"].as_str().unwrap_or_default();
    let mut findings = trust::system_names(item, manifest);
    findings.extend(bad_name(item.item_ref(), item.gvk(), name));
    findings.extend(placement::check_rendered(item, manifest, target));
    findings
}

fn place(item: &CompiledItem<'_>, scope: Scope, mut manifest: Value, target: &str) -> RenderedObject {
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
    let (settings, gvk) = (item.settings(), item.gvk().clone());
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

#[cfg(test)]
mod tests;
