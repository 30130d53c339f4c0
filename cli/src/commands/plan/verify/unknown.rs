//! Says what the files cannot tell, so that no check passes for lack of knowledge.

use std::collections::{BTreeMap, BTreeSet};

use clap::ValueEnum;
use kube::{ResourceExt, api::DynamicObject};
use nsclass_reconcile::{catalog::Catalog, claims::is_home};
use nsclass_shared::{
    api::{conditions, get_condition},
    class::parse::{CompiledItem, ReadClass},
    names::{SELECTED_ANNOTATION, WHEN_ANNOTATION},
    scope::{Selector, WatchedNamespace},
    text::first_few,
};
use serde_json::Value;

use super::dry_runs;
use crate::{
    commands::plan::{
        change::Input,
        effects::Effects,
        entry::{Entry, FailOn, Gap, Kind, notes},
        findings::network::Finding,
        read::sides::Sides,
    },
    guardrails::{
        limits::{QUOTA, RANGE},
        traffic::policy::filters_traffic,
    },
    preview::{
        classes::{Classes, class_of},
        items::items_of,
    },
};

/// `network` is what the check of the network has found.
pub(super) fn entries(
    effects: &Effects,
    network: &[Finding],
    input: &Input,
    sides: &Sides,
    next: &Classes<'_>,
) -> Vec<Entry> {
    let now = Classes::new(&input.cluster.classes, &input.environment);
    let mut entries = Vec::new();
    for doubt in sides.base.errors.iter().cloned().chain(doubts_about_base(input, &now)) {
        entries.push(gap(format!("the base does not tell what the cluster has: {doubt}"), |_| true));
    }
    for name in input.edit.classes() {
        let class = EditedClass { name: &name, input, now: &now, next };
        entries.extend(of_class(effects, &class, sides));
    }

    let has_assumptions = entries.iter().any(|entry| matches!(entry.kind, Kind::Assumed(_)));
    if input.cluster.namespaces.is_empty() && !has_assumptions {
        let words = "the files have no Namespace, so an edit of a namespace is not checked".to_owned();
        entries.push(Entry::assumed(FailOn::value_variants(), "no Namespace changes", words));
    }

    let new_namespaces = input.cluster.new_namespaces();
    if !new_namespaces.is_empty() {
        let names = first_few(&new_namespaces, ", ");
        entries.push(Entry::assumed(
            &[FailOn::Removals, FailOn::Workloads, FailOn::Network, FailOn::Losses],
            format!("{names} {} new", if new_namespaces.len() == 1 { "is" } else { "are" }),
            format!("not in the base, so assumed to be new and to lose nothing: {names}"),
        ));
    }

    if !network.iter().any(Finding::is_cut) && effects.network_changes.concerns_others_than(&new_namespaces) {
        let words = "the network is checked only in part: the files lack the DNS pods and the policies of teams";
        // A new label alone changes no traffic that the files know of.
        let gap = if network.is_empty() { Gap::Quiet } else { Gap::Plain };
        entries.push(Entry::gap(gap, &[FailOn::Network], words.to_owned()));
    }

    if input.cluster.namespaces.iter().chain(input.edit.namespaces.values()).any(is_home) {
        entries.push(Entry::note("claimed namespaces, and their budgets and expiry, are not covered".to_owned()));
    }
    entries.extend(notes(input.note_on_adoption("plan against the cluster with --adopt")));
    entries.extend(notes(dry_runs::unchecked_recreations(&effects.groups).map(|note| note + " in place of --base")));
    entries
}

fn of_class(effects: &Effects, class: &EditedClass<'_>, sides: &Sides) -> Vec<Entry> {
    let name = class.name;
    let unused =
        |what: &str, words| Entry::assumed(FailOn::value_variants(), format!("no namespace has {what}"), words);

    let mut entries = Vec::new();
    if class.spec(class.now)["namespaceSelector"] != class.spec(class.next)["namespaceSelector"] {
        let words = format!("the selector of NamespaceClass {name} changes, also for namespaces that the files lack");
        entries.push(Entry::note(words));
    } else if class.spec(class.now).is_null() && !class.is_used() {
        let words = format!("no namespace of the files has the new NamespaceClass {name}");
        entries.push(unused(&format!("NamespaceClass {name}"), words));
    }

    if let Some(what) = class.unreached_part() {
        let words = format!(
            "{what} is not checked, because no namespace of the files has it; add a sample Namespace to both sides"
        );
        entries.push(gap(words.clone(), |is_kind| class.has_labels_or(is_kind)));
        entries.push(unused(&what, words));
    }

    if let Some(verb) = class.unseen_selection() {
        let words = format!(
            "the selector of NamespaceClass {name} is not checked, because no namespace of the files {verb} the \
             class through it; add such a sample Namespace to both sides"
        );
        entries.push(gap(words, |is_kind| class.has_labels_or(is_kind)));
    }

    if let Some(item) = class.unseen_condition() {
        let words = format!(
            "the new condition of {item} of NamespaceClass {name} is not checked, because every namespace of the \
             files that had the item meets it; add a sample Namespace that loses the item to both sides, or a \
             last item of that name without a condition"
        );
        entries.push(gap(words, |_| false));
    }

    if let Some(role) = class.unseen_role(effects, sides) {
        let words = format!(
            "ClusterRole {role} loses permissions, and no namespace of the files shows whom NamespaceClass {name} \
             binds to it; add a sample Namespace to both sides"
        );
        entries.push(Entry::not_checked(&[FailOn::Losses], words));
    }
    entries
}

/// `concerns` says whether the gap can be about certain kinds.
fn gap(words: String, concerns: impl Fn(fn(&str) -> bool) -> bool) -> Entry {
    let mut checks = vec![FailOn::Removals, FailOn::Losses];
    if concerns(filters_traffic) {
        checks.push(FailOn::Network);
    }
    if concerns(|kind| [QUOTA, RANGE].contains(&kind)) {
        checks.push(FailOn::Workloads);
    }
    Entry::not_checked(&checks, words)
}

fn doubts_about_base(input: &Input, now: &Classes<'_>) -> Vec<String> {
    let mut doubts = Vec::new();
    for name in &now.names {
        doubts.extend(now.catalog.errors(name).first().map(|error| format!("NamespaceClass {name}: {error}")));
    }
    // The oldest class wins, and files have no age.
    let is_contested = |namespace: &&WatchedNamespace| {
        namespace.annotations().contains_key(SELECTED_ANNOTATION) && now.selecting(namespace).count() > 1
    };
    let contested = first_few(input.cluster.namespaces.iter().filter(is_contested).map(ResourceExt::name_any), ", ");
    if !contested.is_empty() {
        doubts.push(format!("several classes select {contested}; write the class label into the manifests"));
    }
    // What fails keeps the objects of an earlier version, and the base does not have that version.
    let failing = first_few(input.cluster.namespaces.iter().filter_map(|namespace| failure(input, namespace)), ", ");
    if !failing.is_empty() {
        doubts.push(format!("it cannot be applied in {failing}"));
    }
    doubts
}

/// The name of a namespace that the base leaves failing, with the reason.
fn failure(input: &Input, namespace: &WatchedNamespace) -> Option<String> {
    let name = namespace.name_any();
    let status = input.cluster.bindings.get(&name)?.status.as_ref()?;
    let ready = get_condition(&status.conditions, conditions::READY)?;
    (ready.status == "False").then(|| format!("{name} ({})", ready.reason))
}

/// Whether a class selects all that it would select with another selector. Without one, it selects nothing.
fn selects_all_of(wider: Option<&Selector>, narrower: Option<&Selector>) -> bool {
    let Some(narrower) = narrower else { return true };
    wider.is_some_and(|wider| wider.includes(narrower))
}

fn has_condition(item: &CompiledItem<'_>) -> bool {
    item.manifest().at(&["metadata", "annotations", WHEN_ANNOTATION]).is_some()
}

/// A class of either side.
struct EditedClass<'a> {
    name: &'a str,
    input: &'a Input,
    now: &'a Classes<'a>,
    next: &'a Classes<'a>,
}

impl EditedClass<'_> {
    fn is_used(&self) -> bool {
        self.input.cluster.namespaces.iter().any(|namespace| self.reaches(self.next, &self.after(namespace)))
    }

    /// `leaves` or `joins`, if the edit of the selector can do that to a namespace, and no existing namespace shows it.
    fn unseen_selection(&self) -> Option<&'static str> {
        let Self { name, input, now, next } = *self;
        let [old, new] = [now, next].map(|classes| self.selector(classes));
        if old == new {
            return None;
        }

        let mut has_left = false;
        let mut has_joined = false;
        for before in input.cluster.namespaces.iter().filter(|namespace| namespace.creation_timestamp().is_some()) {
            let after = self.after(before);
            let was_member = class_of(before) == Some(name);
            let has_class = class_of(&after) == Some(name);
            // The other selector gets the same labels, so that an edit of a Namespace does not count.
            let [was_selected, stays_selected] = [now, next].map(|classes| self.selects(classes, before));
            let [would_be_selected, is_selected] = [now, next].map(|classes| self.selects(classes, &after));
            has_left |= was_member && !has_class && was_selected && !stays_selected;
            has_joined |= has_class && !was_member && is_selected && !would_be_selected;
        }

        // A namespace that leaves is a removal. One that joins must not hide that others can leave.
        if has_left {
            None
        } else if !selects_all_of(new.as_ref(), old.as_ref()) {
            Some("leaves")
        } else {
            (!has_joined).then_some("joins")
        }
    }

    fn selector(&self, classes: &Classes<'_>) -> Option<Selector> {
        let written = serde_json::from_value(self.spec(classes)["namespaceSelector"].clone()).ok()?;
        Selector::with_patterns(&written).ok()
    }

    fn selects(&self, classes: &Classes<'_>, namespace: &WatchedNamespace) -> bool {
        classes.selecting(namespace).any(|class| class == self.name)
    }

    /// A `ClusterRole` that stays and loses permissions, if the class binds it and no namespace shows to whom.
    fn unseen_role(&self, effects: &Effects, sides: &Sides) -> Option<String> {
        let class = ReadClass::of_value(self.name, self.spec(self.now)).ok()?;
        let bound = class.compiled.cluster_roles();
        let removed = &sides.base.cluster_roles() - &sides.new.cluster_roles();

        let reduced = effects.protection.reduced_roles.iter();
        let edited = reduced.filter(|(role, _)| role.namespace.is_none() && !removed.contains(role.name.as_str()));
        let mut of_class = edited.filter(|(role, _)| bound.iter().any(|(name, _)| *name == role.name));
        let (unseen, _) = of_class.find(|(_, is_held)| !**is_held || !self.is_used())?;
        Some(unseen.name.clone())
    }

    /// The class, or one of its items with a condition, if it changes and no existing namespace shows the effect.
    fn unreached_part(&self) -> Option<String> {
        let Self { name, input: Input { cluster, edit, .. }, now, next } = *self;
        let is_deleted = !edit.changed.contains_key(name);
        if self.spec(now).is_null() || (!is_deleted && self.spec(now) == self.spec(next)) {
            return None;
        }
        let before = cluster.namespaces.iter().filter(|namespace| self.reaches(now, namespace));
        let witnesses = before.filter(|namespace| is_deleted || self.reaches(next, &self.after(namespace)));
        if witnesses.clone().next().is_none() {
            return Some(format!("NamespaceClass {name}"));
        }
        if is_deleted {
            return None;
        }

        let mut old = self.conditional_items(&cluster.classes, &edit.changed);
        old.retain(|item| !witnesses.clone().any(|namespace| self.gives(now, item, namespace)));
        // Of the new items, only a policy can take something away.
        let mut new = self.conditional_items(&edit.changed, &cluster.classes);
        new.retain(|item| filters_traffic(&item.gvk().kind));
        new.retain(|item| !witnesses.clone().any(|namespace| self.gives(next, item, &self.after(namespace))));
        old.first().or(new.first()).map(|item| format!("{} of NamespaceClass {name}", item.item_ref().label))
    }

    /// An existing item that gets a narrower condition, if no existing namespace shows what happens without that item.
    fn unseen_condition(&self) -> Option<String> {
        let Self { name, input: Input { cluster, edit, .. }, now, next } = *self;
        let old_items = items_of(name, cluster.classes.get(name)?);
        let new_items = items_of(name, edit.changed.get(name)?);

        // Several items can have one name, each with its own condition.
        let is_narrowed = |old: &&CompiledItem<'_>| {
            let mut successors = new_items.iter().filter(|new| new.item_ref().label == old.item_ref().label);
            !successors.any(|new| new.when_selector().includes(old.when_selector()))
        };

        for item in &new_items {
            let label = &item.item_ref().label;
            let predecessors = old_items.iter().filter(|old| old.item_ref().label == *label);
            let has_old_condition = predecessors.clone().any(|old| old.when_selector() == item.when_selector());
            let narrowed_items: Vec<_> = predecessors.filter(is_narrowed).collect();
            if has_old_condition || narrowed_items.is_empty() {
                continue;
            }

            // Every namespace had such an object, so a sample that only gets another of that name shows too little.
            let was_everywhere = !narrowed_items.iter().copied().all(has_condition);
            let same_name = new_items.iter().filter(|new| new.item_ref().label == *label);
            let successors = if was_everywhere { same_name.collect() } else { vec![item] };

            let loses_item = |namespace: &WatchedNamespace| {
                self.reaches(now, namespace)
                    && narrowed_items.iter().any(|old| self.gives(now, old, namespace))
                    && !successors.iter().any(|new| self.gives(next, new, &self.after(namespace)))
            };
            if !cluster.namespaces.iter().any(loses_item) {
                return Some(label.clone());
            }
        }
        None
    }

    /// The items with a condition that the class has on one side, and not on the other.
    fn conditional_items(
        &self,
        side: &BTreeMap<String, DynamicObject>,
        other_side: &BTreeMap<String, DynamicObject>,
    ) -> Vec<CompiledItem<'static>> {
        let others = items_of(self.name, &other_side[self.name]);
        let mut items = items_of(self.name, &side[self.name]);

        // Of several items with one name, the last needs no condition: it is for the namespaces that meet no other.
        let conditional = items.iter().filter(|item| has_condition(item));
        let labels: BTreeSet<_> = conditional.map(|item| item.item_ref().label.clone()).collect();
        items.retain(|item| labels.contains(&item.item_ref().label));
        items.retain(|item| !others.iter().any(|other| other.is_same_as(item)));
        items
    }

    /// Whether a namespace gets an object from an item of this class.
    fn gives(&self, classes: &Classes<'_>, item: &CompiledItem<'_>, namespace: &WatchedNamespace) -> bool {
        let class = class_of(namespace).unwrap_or_default();
        let version = classes.version(class, namespace, None);
        let objects = classes.rendered(&version, namespace, None);
        objects.keys().filter_map(|object| classes.item(&version, namespace, object)).any(|source| {
            source.included_class().unwrap_or(class) == self.name && source.item_ref().index == item.item_ref().index
        })
    }

    fn reaches(&self, classes: &Classes<'_>, namespace: &WatchedNamespace) -> bool {
        classes.is_in_scope(namespace)
            && class_of(namespace).is_some_and(|class| classes.has_part(class, &BTreeSet::from([self.name.to_owned()])))
    }

    fn after(&self, namespace: &WatchedNamespace) -> WatchedNamespace {
        self.next.labelled(self.input.edit.relabel(namespace).as_ref().unwrap_or(namespace)).into_owned()
    }

    /// Null if that side lacks the class.
    fn spec(&self, classes: &Classes<'_>) -> Value {
        classes.catalog.get(self.name).map(|class| class.data["spec"].clone()).unwrap_or_default()
    }

    /// Whether the class sets labels or has such a kind, on either side, itself or through an included class.
    fn has_labels_or(&self, is_kind: fn(&str) -> bool) -> bool {
        let guarded = &self.input.environment.settings.guarded;
        let composed =
            |classes: &Classes<'_>| classes.catalog.composed(&*classes.catalog.get(self.name)?, guarded).compiled.ok();
        [self.now, self.next].into_iter().filter_map(composed).any(|class| {
            !class.namespace_metadata().labels.is_empty() || class.items().iter().any(|item| is_kind(&item.gvk().kind))
        })
    }
}
