//! Renders a class for a namespace: each item becomes an object, independently of the others (class.md C10–C19).
//!
//! There are two steps. `attempt.rs` renders with today's keys, and knows nothing of the past. `fallback.rs` then
//! decides, with the keys that the binding has recorded, what a failed item keeps and loses (C50).

mod access;
mod attempt;
mod cilium;
mod copies;
pub mod elsewhere;
mod emptied;
pub mod exception;
mod fallback;
pub mod keys;
mod left_out;
mod lists;
mod object;
mod only_optional;
pub mod outline;
pub mod overrides;
mod peers;
pub mod skipped;
pub mod unknown_keys;
mod unnamed;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use serde_json::Value;

use crate::{
    class::{
        budget::MAX_OBJECT_BYTES,
        check::policy::Policy,
        finding::{Finding, ItemRef},
        parse::{
            CompiledClass, CompiledItem, ItemSettings, bad_name,
            condition::Holds,
            copy::{Content, Source},
            guarded::GuardedKeys,
            variables::Variables,
        },
        path::{FieldPath, Step},
    },
    identity::{GroupKind, Gvk, ObjectIdentity},
    kinds::{Kinds, Scope},
    names::FOR_EACH_ANNOTATION,
};
pub use access::gives_access;
pub use fallback::{Fallback, Fallbacks};

/// The items of a class with the values of one namespace, before the policy is checked and marks are added.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct RenderedItems {
    /// The objects, in the order of the class.
    pub objects: Vec<RenderedObject>,
    /// Items that should give an object for this namespace but currently cannot, in the order of the class.
    pub withheld: Vec<Withheld>,
    /// Errors that concern the whole class. If there are any, existing objects can be repaired, but nothing new
    /// applied.
    pub faults: Vec<Finding>,
    /// The used variables that the namespace has, by name, for `status.values` of the binding. For a withheld item that
    /// could be rendered before, these are the values of that time.
    ///
    /// Missing variables are not included, even if there is a default. Rendering again with [`Variables::recorded`]
    /// therefore gives the same result, also if two places have different defaults.
    pub values: BTreeMap<String, String>,
    /// Kind and name of the grants from which guarded keys have taken something since the previous rendering, such as
    /// their element of a list. Those that are not rendered any more must go.
    pub revoked: BTreeSet<(GroupKind, String)>,
    /// The grants that can be those of a withheld item without a name: the kind, and a name in which `*` is any text.
    pub unnamed_grants: BTreeSet<(GroupKind, String)>,
    /// The grants in `objects` that lack a subject or a rule, because an element of a list is not valid.
    pub left_out: Vec<Withheld>,
    /// Those of the `objects` for which the namespace has overrides, after [`RenderedItems::apply_overrides`].
    pub overridden: Vec<overrides::Overridden>,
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
    /// The identity of the object. `None` while it is unknown whether the kind is namespaced.
    pub identity: Option<ObjectIdentity>,
    /// How the object is managed.
    pub settings: ItemSettings,
    /// The manifest to apply. It has a namespace if the kind is known to be namespaced, or if the class sets one. The
    /// data of a copy is not in it.
    pub manifest: Value,
    /// The object that it copies.
    pub source: Option<Source>,
    /// The content of that object, after [`RenderedItems::copy`].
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
    /// Renders every item for one namespace. An item that cannot be rendered does not affect the others. `recorded` has
    /// the values of the previous rendering, if there was one.
    ///
    /// `policy` says which objects may be in other namespaces. Its denials are checked afterwards
    /// ([`RenderedItems::denials`]).
    pub fn render_under(
        &self,
        policy: &Policy,
        today: &Variables<'_>,
        recorded: Option<&Variables<'_>>,
        kinds: &dyn Kinds,
        guarded: &GuardedKeys,
    ) -> RenderedItems {
        Renderer {
            class: self,
            policy,
            kinds,
            guarded,
            today: *today,
            keys_in_binding: recorded.copied(),
            has_recorded_all: &|_, _| true,
            latest: None,
        }
        .render(recorded)
        .0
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
            let elements = || item.list().elements(variables).unwrap_or_default();
            (&item.gvk().kind, &item.gvk().group) == (&object.kind, &object.group)
                && object
                    .namespace
                    .as_ref()
                    .is_none_or(|namespace| namespace == item.target().as_deref().unwrap_or(variables.namespace()))
                && item.applies(variables, guarded) == Holds::Yes
                && (gives(None) || elements().iter().any(|element| gives(Some(element))))
        })
    }

    /// The recorded `values`, without the elements that their lists have lost since, and without the deleted keys of peers.
    pub fn without_additions(
        &self,
        values: &BTreeMap<String, String>,
        today: &Variables<'_>,
    ) -> BTreeMap<String, String> {
        let mut narrowed = values.clone();
        let recorded = today.with_recorded(values);
        for item in self.items() {
            for list in item.lists() {
                list.narrow(&item.variables(today), &item.variables(&recorded), &mut narrowed);
            }
            for (_, leaf) in peers::lost_leaves(item, &item.variables(today), &item.variables(&recorded)) {
                for key in leaf.template.variables().filter(|key| key.key().is_some() && today.get(key).is_none()) {
                    narrowed.remove(&key.to_string());
                }
            }
        }
        narrowed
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

/// What both steps work with.
#[derive(Clone, Copy)]
pub struct Renderer<'a> {
    /// The class.
    pub class: &'a CompiledClass<'a>,
    /// What a class may contain.
    pub policy: &'a Policy,
    /// The kinds that the cluster serves.
    pub kinds: &'a dyn Kinds,
    /// The keys that only trusted users can set.
    pub guarded: &'a GuardedKeys,
    /// The keys that the namespace has now.
    pub today: Variables<'a>,
    /// The recorded keys, also those of the previous class. They show whether a key has changed.
    pub keys_in_binding: Option<Variables<'a>>,
    /// Whether the binding has all keys that the object with this kind and name was made from.
    pub has_recorded_all: &'a dyn Fn(&Gvk, &str) -> bool,
    /// The revision or the class that the namespace gets next.
    pub latest: Option<&'a CompiledClass<'a>>,
}

impl Renderer<'_> {
    /// Renders the class with today's keys. The `recorded` keys give what the failed items keep.
    pub fn render(&self, recorded: Option<&Variables<'_>>) -> (RenderedItems, Fallbacks<RenderedObject>) {
        let attempt = self.render_with_todays_keys();
        self.decide_what_failed_items_keep(attempt, recorded)
    }
}

impl RenderedItems {
    /// The objects that the policy denies (class.md C23).
    pub fn denials(&self, policy: &Policy) -> Vec<Finding> {
        self.objects.iter().filter_map(|object| object.denial(policy)).collect()
    }
}

impl RenderedObject {
    fn withheld(&self, findings: Vec<Finding>) -> Withheld {
        let item = self.item.clone();
        let gvk = self.gvk.clone();
        let name = Some(self.name.clone());
        Withheld { item, gvk, name, findings, withdrawn: false, last: None }
    }

    /// Whether it would be its own source, which is not copied.
    fn is_source(&self) -> bool {
        let source = self.source.as_ref();
        let identity = self.identity.as_ref();
        source.zip(identity).is_some_and(|(source, identity)| {
            identity.name == source.name && identity.namespace.as_ref() == Some(&source.namespace)
        })
    }

    /// Why the policy denies it, if it does.
    pub fn denial(&self, policy: &Policy) -> Option<Finding> {
        policy.finding(&self.item, &self.gvk, &self.manifest)
    }
}

/// The values of the variables that these items use, without missing ones.
fn values(items: &[CompiledItem<'_>], variables: &Variables<'_>) -> BTreeMap<String, String> {
    // A long value can be used thousands of times, and is copied once.
    let used: BTreeSet<_> = items.iter().flat_map(CompiledItem::variables_read).collect();
    used.into_iter().filter_map(|variable| Some((variable.to_string(), variables.get(variable)?.to_owned()))).collect()
}

const NAME: [&str; 2] = ["metadata", "name"];

/// The name of the object with these values, if it is valid.
pub(super) fn name(item: &CompiledItem<'_>, variables: &Variables<'_>) -> Option<String> {
    let name = match item.leaves().iter().find(|leaf| leaf.path.matches(&NAME)) {
        Some(leaf) => {
            let value = leaf.template.evaluate(MAX_OBJECT_BYTES, |variable| variables.get(variable)).ok()?;
            value.as_str()?.to_owned()
        }
        None => item.manifest().at(&NAME)?.as_text()?.to_string(),
    };
    bad_name(item.item_ref(), item.gvk(), &name).is_none().then_some(name)
}

/// The part of an item at `path`, with its templates filled in.
fn filled(item: &CompiledItem<'_>, path: &FieldPath, mut part: Value, variables: &Variables<'_>) -> Option<Value> {
    if let Some(fields) = part.as_object_mut() {
        fields.remove(FOR_EACH_ANNOTATION);
    }
    for leaf in item.leaves() {
        if let Some(below) = leaf.path.below(path) {
            *Step::find_mut(below, &mut part)? =
                leaf.template.evaluate(MAX_OBJECT_BYTES, |variable| variables.get(variable)).ok()?;
        }
    }
    Some(part)
}

#[cfg(test)]
mod tests;
