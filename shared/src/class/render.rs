//! Renders a class for a namespace: each item becomes an object, independently of the others (class.md C10–C19).

mod access;
mod cilium;
mod copies;
mod emptied;
mod lists;
mod object;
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
use crate::class::rights::RBAC_GROUP;
use crate::class::roles::is_role_binding;
use crate::class::template::Variable;
use crate::class::trust;
use crate::class::variables::Variables;
use crate::class::{CompiledClass, CompiledItem, ItemSettings, bad_name, list};
use crate::identity::{GroupKind, Gvk, ObjectIdentity};
use crate::kinds::{Kinds, Scope};
pub(crate) use access::gives_access;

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
    /// Kind and name of the grants from which guarded keys have taken something since the previous rendering, such as their element
    /// of a list. Those that are not rendered any more must go.
    pub revoked: BTreeSet<(GroupKind, String)>,
    /// The grants that can be those of a withheld item without a name: the kind, and a name in which `*` is any text.
    pub unnamed_grants: BTreeSet<(GroupKind, String)>,
    /// The grants in `objects` that lack a subject or a rule, because an element of a list is not valid.
    pub left_out: Vec<Withheld>,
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
    /// The policy is checked afterwards ([`Rendered::denials`]). Items for other namespaces are withheld.
    pub fn render(
        &self,
        variables: &Variables<'_>,
        last: Option<&Variables<'_>>,
        kinds: &dyn Kinds,
        guarded: &GuardedKeys,
    ) -> Rendered {
        self.render_under(&Policy::default(), variables, last, kinds, guarded)
    }

    /// The same with the objects in other namespaces that `policy` permits.
    pub(crate) fn render_under(
        &self,
        policy: &Policy,
        variables: &Variables<'_>,
        last: Option<&Variables<'_>>,
        kinds: &dyn Kinds,
        guarded: &GuardedKeys,
    ) -> Rendered {
        let items: Vec<_> = self.items().iter().filter(|item| trust::applies(item, variables, guarded)).collect();
        let mut all = Rendered { faults: self.faults(guarded), values: self.values(variables), ..Rendered::default() };
        let (mut objects, mut room) = (Vec::with_capacity(items.len()), None);
        for repeat in items.iter().flat_map(|item| item.repeats()) {
            all.record_list(&repeat.holders, variables, last);
        }
        if let Some(last) = last.filter(|last| self.values(last) != all.values) {
            // An unknown kind can be a mistyped one.
            let may_grant = |kind: &Gvk| kind.group == RBAC_GROUP || !kinds.scope(kind).is_served();
            for item in self.items().iter().filter(|item| may_grant(item.gvk())) {
                if trust::applies(item, last, guarded) && item.holders().all(|holder| guarded.trusts(holder)) {
                    let applies = trust::applies(item, variables, guarded);
                    let names = access::revoked(item, applies, &item.variables(variables), &item.variables(last));
                    all.revoked.extend(names.into_iter().map(|name| (item.gvk().group_kind(), name)));
                }
            }
        }
        for item in &items {
            let (now, last) = (item.variables(variables), last.map(|last| item.variables(last)));
            let scope = kinds.scope(item.gvk());
            let mut findings: Vec<Finding> = self.errors_of(item).cloned().collect();
            let is_sound = findings.is_empty();
            let is_elsewhere = scope != Scope::ClusterScoped && item.target().is_some_and(|it| it != now.namespace());
            let refusal = is_elsewhere.then(|| placement::refusal(item, policy)).flatten();
            if is_sound {
                findings.extend(trust::check(item, scope, is_elsewhere, guarded));
                findings.extend(placement::check(item, scope));
            }
            let mut attempt = Attempt { item, kinds, scope, now, last, findings, is_sound, refusal };
            let mut elements = vec![None];
            if !item.list().is_empty() {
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
        for item in &items {
            // What fails keeps its last values, but access follows its lists.
            let repeats = item.repeats().iter().filter(|_| gives_access(&item.gvk().group, &item.gvk().kind));
            for holders in repeats.map(|repeat| &repeat.holders[..]).chain([item.list()]) {
                all.record_list(holders, variables, last);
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
                && object
                    .namespace
                    .as_ref()
                    .is_none_or(|it| it == item.target().as_deref().unwrap_or(variables.namespace()))
                && trust::applies(item, variables, guarded)
                && (gives(None) || elements().iter().any(|element| gives(Some(element))))
        })
    }

    /// The values of the variables that the class uses, without missing ones. Besides the name and the UID of the
    /// namespace, a rendering depends only on them.
    pub fn values(&self, variables: &Variables<'_>) -> BTreeMap<String, String> {
        let of_keys = self.key_templates.iter().flat_map(|(_, template)| template.variables());
        let mut all = values(self.items(), variables);
        all.extend(of_keys.filter_map(|variable| Some((variable.to_string(), variables.get(variable)?.to_owned()))));
        all
    }
}

/// One item for one namespace.
struct Attempt<'a> {
    item: &'a CompiledItem<'a>,
    kinds: &'a dyn Kinds,
    scope: Scope,
    now: Variables<'a>,
    last: Option<Variables<'a>>,
    /// The errors that are known before it is rendered.
    findings: Vec<Finding>,
    /// Whether it can be rendered in spite of them, to find more.
    is_sound: bool,
    /// Why its objects may not be in their target.
    refusal: Option<Finding>,
}

impl Attempt<'_> {
    /// The object of the item, or of one element of its list. If that fails, it is withheld in `all`.
    fn make(&self, element: Option<&str>, all: &mut Rendered) -> Option<RenderedObject> {
        let Self { item, kinds, scope, is_sound, .. } = *self;
        let (now, last, mut findings) =
            (self.now.at(element), self.last.map(|last| last.at(element)), self.findings.clone());
        let made = if is_sound { object::make(item, kinds, scope, &now, None) } else { object::Made::default() };
        if let Some(object) = made.object.filter(|_| findings.is_empty()) {
            if let Some(refusal) = self.refusal.clone() {
                // A role binding that is there already must still lose the subjects that this one lacks.
                let last = is_role_binding(item).then(|| object.clone());
                all.withheld.push(Withheld { last, ..object.withheld(vec![refusal]) });
                return None;
            }
            all.left_out.extend((!made.left_out.is_empty()).then(|| object.withheld(most_of(made.left_out))));
            return Some(object).filter(|it| !it.is_source());
        }
        let (is_grant, follows) = (item.gvk().group == RBAC_GROUP, gives_access(&item.gvk().group, &item.gvk().kind));
        // An existing object that gives access is updated to this one, so its recorded values must not be a tenant's.
        // After a switch of classes, there are none yet.
        let last_of_item = last.or(follows.then_some(now)).filter(|_| is_sound && (!follows || findings.is_empty()));
        let earlier = last_of_item.map(|last| object::make(item, kinds, scope, &last, follows.then_some(&now)));
        let object::Made { object: before, is_emptied, .. } = earlier.unwrap_or_default();
        let withdrawn = access::is_withdrawn(item, &now, last.as_ref(), before.as_ref())
            || (is_grant && (made.is_emptied || is_emptied));
        findings.extend(made.errors.into_iter().chain(self.refusal.clone()));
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
            last: before.filter(|_| self.refusal.is_none() || is_role_binding(item)),
        });
        None
    }
}

impl Rendered {
    /// Records the last value of a list that could be read. The next rendering compares the list with that.
    fn record_list(&mut self, holders: &[Variable], now: &Variables<'_>, last: Option<&Variables<'_>>) {
        let readable = if list::in_order(holders, now).is_ok() { Some(now) } else { last };
        for holder in holders {
            self.values.remove(&holder.to_string());
            self.values.extend(readable.and_then(|it| Some((holder.to_string(), it.get(holder)?.to_owned()))));
        }
    }

    /// The objects that the policy denies (class.md C23).
    pub fn denials(&self, policy: &Policy) -> Vec<Finding> {
        self.objects.iter().filter_map(|object| object.denial(policy)).collect()
    }
}

impl RenderedObject {
    fn withheld(&self, findings: Vec<Finding>) -> Withheld {
        let (item, gvk, name) = (self.item.clone(), self.gvk.clone(), Some(self.name.clone()));
        Withheld { item, gvk, name, findings, withdrawn: false, last: None }
    }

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
        let namespace = object.manifest["metadata"]["namespace"].as_str().map(str::to_owned);
        let key = (object.gvk.group_kind(), namespace, object.name.clone());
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
        // Otherwise a tenant could keep a subject by making other objects large.
        let follows = object.gvk.group == RBAC_GROUP && finding.reason == Reason::RenderFailed;
        withheld.push(Withheld { last: follows.then(|| object.clone()), ..object.withheld(vec![finding]) });
    }
    kept.sort_by_key(|object| object.item.index);
    kept
}

/// The values of the variables that these items use, without missing ones.
fn values(items: &[CompiledItem<'_>], variables: &Variables<'_>) -> BTreeMap<String, String> {
    let used = items.iter().flat_map(CompiledItem::leaves).flat_map(|leaf| leaf.template.variables().cloned());
    let used = used
        .chain(items.iter().flat_map(trust::conditions))
        .chain(items.iter().flat_map(CompiledItem::holders).cloned());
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

#[cfg(test)]
mod tests;
