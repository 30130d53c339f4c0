//! What a change of the cluster does in one namespace.
//!
//! It compares up to three simulations of the operator:
//!
//! - `anyway`: without the change. What happens here is not an effect of the change.
//! - `meanwhile`: with the change, before its rollout has reached the namespace.
//! - `then`: with the change, after its rollout.

use std::{
    cell::LazyCell,
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::Arc,
};

use kube::ResourceExt;
use nsclass_reconcile::{
    inventory::fate::Decision,
    live::role_binding::is_role_binding,
    namespace::{ClassState, Version},
};
use nsclass_shared::{
    api::{Host, Immutable, NamespaceClassBinding, Revision, conditions, get_condition},
    class::parse::CompiledItem,
    identity::{ObjectIdentity, rank::Rank},
    names::{FROM_ANNOTATION, RENDERED_ANNOTATION},
    scope::WatchedNamespace,
};
use serde_json::{Value, json};
use similar::TextDiff;

use super::{
    groups::{Compared, Groups},
    lists,
};
use crate::{
    alike::NAME_VARIABLE,
    commands::plan::{
        change::state::Write,
        findings::{
            access,
            effect::{Action, Change, EarlierRevision, Effect, Kept, title},
        },
    },
    guardrails::object::Topic,
    preview::{
        classes::{Classes, General, class_of, with_variables},
        existing::ExistingObjects,
        simulation::{self, Simulation},
    },
    secrets::DATA_FIELDS,
};

/// The cluster before and after a change.
pub(crate) struct Comparison<'a> {
    pub(crate) now: &'a Classes<'a>,
    /// Before the rollouts of the change have reached a namespace, if there are any.
    pub(crate) meanwhile: Option<&'a Classes<'a>>,
    pub(crate) next: &'a Classes<'a>,
    pub(crate) existing: &'a ExistingObjects,
    /// The differences that were found so far, by the hashes of the two manifests.
    pub(crate) diffs: HashMap<(u64, u64), Arc<str>>,
}

/// The earlier revision that a namespace has until the rollout of the change reaches it, and what that does.
struct Interim<'n> {
    revision: Revision,
    version: Version,
    simulation: Simulation<'n>,
}

/// One namespace and the version of its class, before and after the change.
struct Sides<'s> {
    before: &'s WatchedNamespace,
    after: &'s WatchedNamespace,
    binding: Option<&'s NamespaceClassBinding>,
    old: &'s Version,
    new: &'s Version,
}

impl Comparison<'_> {
    /// What the change does in a namespace, whose class label can change with it. Both are
    /// [labelled](Classes::labelled). Its labels and its writes of guardrails go into `groups`.
    pub(crate) fn effect(
        &mut self,
        before: &WatchedNamespace,
        after: &WatchedNamespace,
        binding: Option<&Arc<NamespaceClassBinding>>,
        groups: &mut Groups,
    ) -> Compared {
        let stored = binding.map(Arc::as_ref);
        let now = self.now;
        let existing = self.existing;

        // `then` is what the operator does after the change, and `anyway` what it does without the change.
        let anyway = LazyCell::new(|| now.simulation(before, binding).run(existing));
        let is_edited = |object: &_| matches!(anyway.changes.get(object), Some(simulation::Change::Updated(_)));
        let then = self.next.simulation(after, binding).with_blocked_repairs(is_edited).run(self.existing);
        let interim = self.interim(after, binding);

        let meanwhile = interim.as_ref().map_or(&then, |interim| &interim.simulation);
        if then.changes.is_empty() && meanwhile.changes.is_empty() {
            groups.add_labels(before, after, after);
        } else {
            groups.add_labels(anyway.namespace(), meanwhile.namespace(), then.namespace());
            groups.writes[0].extend(writes(meanwhile, &anyway, now));
            groups.writes[1].extend(writes(&then, &anyway, now));
        }

        let interim = interim.filter(|interim| !interim.simulation.changes.is_empty());
        if let Some(interim) = &interim {
            groups.restrictions.add_labels(before, interim.simulation.namespace());
        }
        groups.restrictions.add_labels(before, then.namespace());
        if then.changes.is_empty() && then.failures.is_empty() && interim.is_none() {
            return Compared::default();
        }

        let is_pending = then.changes.iter().any(|(object, change)| {
            anyway.changes.contains_key(object) && !change.is_copy() && !may_unblock(object, &then, &anyway)
        });
        let pending = is_pending.then(|| reason(stored));
        Compared { pending, ..self.caused_effect([before, after], stored, &anyway, interim, &then) }
    }

    /// What happens in `then` and in the interim, but would not happen `anyway`.
    fn caused_effect(
        &mut self,
        [before, after]: [&WatchedNamespace; 2],
        binding: Option<&NamespaceClassBinding>,
        anyway: &Simulation<'_>,
        interim: Option<Interim<'_>>,
        then: &Simulation<'_>,
    ) -> Compared {
        let mut known_problems = anyway.problems();
        let problems = new_problems(then.problems(), &mut known_problems);
        let changes = caused(then, anyway);
        let interim = interim.filter(|interim| !caused(&interim.simulation, anyway).is_empty());
        let held_back = newly_held_back(then, anyway);
        if changes.is_empty() && problems.is_empty() && held_back.is_empty() && interim.is_none() {
            return Compared::default();
        }

        let bound_class = binding.map(|binding| binding.spec.class_name.as_str()).filter(|class| !class.is_empty());
        let old_class = bound_class.or(class_of(before));
        let new_class = class_of(after);
        let no_version = || Version::Unusable(ClassState::Absent);
        let old = old_class.map_or_else(no_version, |class| self.now.version(class, before, binding));
        let new = new_class.map_or_else(no_version, |class| self.next.version(class, after, binding));
        let sides = Sides { before, after, binding, old: &old, new: &new };

        let orphans = access::orphans(&changes, || self.now.in_effect(&old, before, binding));

        let mut paced = then.paced.clone();
        let mut earlier_revision = None;
        if let Some(Interim { revision, version: earlier, simulation: first }) = interim {
            let first_changes = caused(&first, anyway);
            let second = self.next.simulation(first.namespace(), first.binding()).after(&first).run(self.existing);
            paced = paced.or(first.paced.clone()).or(second.paced.clone());
            let mut interim_problems = new_problems(first.problems(), &mut known_problems);
            interim_problems.extend(new_problems(second.problems(), &mut known_problems));
            earlier_revision = Some(EarlierRevision {
                revision,
                changes: self.describe_all(&first, first_changes, [&old, &earlier], [before, after]),
                then: self.describe_all(&second, second.changes.iter().collect(), [&earlier, &new], [after, after]),
                problems: interim_problems,
            });
        }

        let edits = if old_class == new_class { &changes[..] } else { &[] };
        let (emptied, emptied_lists) = self.emptied_bindings_and_lists(&sides, edits);
        let has_canaries = new.class().is_some_and(|class| class.canary().is_some());
        let items = if has_canaries { self.edited_items(&sides, edits) } else { BTreeSet::new() };

        let switches_class = new_class.is_some() && new_class != old_class;
        let kept = self.describe_kept(&sides, held_back);
        let effect = Effect {
            class: new_class.or(old_class).unwrap_or_default().to_owned(),
            previous_class: if switches_class { old_class.map(str::to_owned) } else { None },
            changes: self.describe_all(then, changes, [&old, &new], [before, after]),
            kept,
            wrong_items: then.wrong_items(&problems),
            problems,
            paced,
            delay: then.delay.map(|delay| format!("{:#}", delay.round(jiff::Unit::Second).unwrap_or(delay))),
            earlier_revision,
        };
        Compared { effect: Some(effect), pending: None, orphans, emptied, emptied_lists, items }
    }

    /// The role bindings that lose their last subject, and the repeated lists of other objects that become empty.
    fn emptied_bindings_and_lists(
        &self,
        sides: &Sides<'_>,
        edits: &[(&ObjectIdentity, &simulation::Change)],
    ) -> (Vec<String>, BTreeSet<String>) {
        let Sides { before, after, binding, old, new } = *sides;
        let rendered =
            LazyCell::new(|| [self.now.rendered(old, before, binding), self.next.rendered(new, before, binding)]);
        let emptied_bindings = access::emptied(edits, || (*rendered).clone());

        let mut emptied_lists = BTreeSet::new();
        for &(object, change) in edits {
            if !is_role_binding(object)
                && let simulation::Change::Updated(applied) = change
                && let Some(old_item) = self.now.item(old, before, object)
                && let Some(new_item) = self.next.item(new, after, object)
            {
                let manifests = || rendered.each_ref().map(|objects| objects.get(object).cloned());
                emptied_lists.extend(lists::emptied([old_item, new_item], applied, manifests));
            }
        }

        (emptied_bindings, emptied_lists)
    }

    /// The names of the items that make these objects.
    fn edited_items(&self, sides: &Sides<'_>, edits: &[(&ObjectIdentity, &simulation::Change)]) -> BTreeSet<String> {
        let Sides { before, after, old, new, .. } = *sides;
        let mut names = BTreeSet::new();
        for (object, _) in edits {
            let item = self.next.item(new, after, object).or_else(|| self.now.item(old, before, object));
            names.insert(match item {
                Some(item) => format!("{} ({})", item.item_ref().root(), item.item_ref().label),
                None => "namespaceMetadata".to_owned(),
            });
        }
        names
    }

    fn describe_kept(&self, sides: &Sides<'_>, held_back: Vec<(&ObjectIdentity, &Decision)>) -> Vec<Kept> {
        if held_back.is_empty() {
            return Vec::new();
        }

        let old_manifests = self.now.manifests([sides.old, sides.new], sides.before);
        let kept = |(object, decision): (&ObjectIdentity, &Decision)| Kept {
            object: title(object, old_manifests.get(object), &sides.after.name_any()),
            reason: decision.reason(),
        };
        held_back.into_iter().map(kept).collect()
    }

    /// `None` if the namespace gets the latest revision at once.
    fn interim<'n>(
        &self,
        namespace: &'n WatchedNamespace,
        binding: Option<&Arc<NamespaceClassBinding>>,
    ) -> Option<Interim<'n>> {
        let meanwhile = self.meanwhile?;
        let class = class_of(namespace)?;
        let [earlier, last] =
            [meanwhile, self.next].map(|classes| classes.version(class, namespace, binding.map(Arc::as_ref)));
        let revision = earlier.revision().filter(|revision| Some(*revision) != last.revision())?;

        let simulation = meanwhile.simulation(namespace, binding).run(self.existing);
        Some(Interim { revision, version: earlier, simulation })
    }

    fn describe_all(
        &mut self,
        simulation: &Simulation<'_>,
        changes: Vec<(&ObjectIdentity, &simulation::Change)>,
        [old, new]: [&Version; 2],
        [before, after]: [&WatchedNamespace; 2],
    ) -> Vec<Change> {
        let next = self.next;
        let recreates = |item: &CompiledItem<'_>| item.settings().immutable == Immutable::Recreate;
        let has_such_items = new.class().is_some_and(|class| class.items().iter().any(recreates));
        let may_be_recreated = |object: &ObjectIdentity, change: &simulation::Change| {
            has_such_items
                && matches!(change, simulation::Change::Updated(_))
                && !is_always_replaced(object, change)
                && next.item(new, after, object).is_some_and(recreates)
        };

        // Only such an item gives namespaces one object with different names.
        let variable_name = |item: &CompiledItem<'_>| {
            let name = item.leaves().iter().find(|leaf| leaf.path.to_string() == "metadata.name")?;
            item.holders().next().is_none().then(|| format!("{} {}", item.gvk().kind, name.template))
        };
        let has_variable_names =
            new.class().is_some_and(|class| class.items().iter().any(|item| variable_name(item).is_some()));
        let item_title =
            |object| if has_variable_names { next.item(new, after, object).and_then(variable_name) } else { None };

        let old_manifests = self.now.manifests([old, new], before);
        let new_manifests = self.next.manifests([new, old], after);
        let describe = |(object, change)| Change {
            reason: simulation
                .decisions
                .get(object)
                .filter(|decision| decision.fate().leaves())
                .map(|decision| decision.reason()),
            may_be_recreated: may_be_recreated(object, change),
            item: item_title(object),
            ..self.describe(object, &after.name_any(), change, &old_manifests, &new_manifests)
        };
        changes.into_iter().map(describe).collect()
    }

    fn describe(
        &mut self,
        object: &ObjectIdentity,
        home: &str,
        change: &simulation::Change,
        old: &BTreeMap<ObjectIdentity, General>,
        new: &BTreeMap<ObjectIdentity, General>,
    ) -> Change {
        let old = old.get(object);
        let new = new.get(object);
        let action = match change {
            simulation::Change::Created(_) => Action::Create,
            simulation::Change::Updated(_) => Action::Update,
            simulation::Change::Adopted(_) => Action::Adopt,
            simulation::Change::Deleted => Action::Delete,
            simulation::Change::Released => Action::Release,
        };

        let adopted = if action == Action::Adopt { self.existing.get(object) } else { None };
        let fields = adopted.map(|existing| existing.fields);
        let diff = match adopted {
            Some(existing) => existing.diff.clone(),
            None => self.cached_diff(object, home, action, old, new),
        };

        Change {
            object: title(object, new.or(old), home),
            action,
            diff,
            fields,
            reason: None,
            recreated: false,
            possibly_recreated: false,
            may_be_recreated: false,
            item: None,
            values: Vec::new(),
            is_edited_copy: action == Action::Update && change.is_copy(),
        }
    }

    /// The difference between two manifests of an object. Many namespaces have the same, so it is computed once.
    fn cached_diff(
        &mut self,
        object: &ObjectIdentity,
        home: &str,
        action: Action,
        old: Option<&General>,
        new: Option<&General>,
    ) -> Arc<str> {
        // The account `default` exists without the class, so a new or removed item only updates it.
        let updates_account = action == Action::Update && Host::of(object) == Some(Host::ServiceAccount);

        match (old, new) {
            (Some(old), Some(new)) if action == Action::Update => {
                let mut diff_from = |old: &General| {
                    let entry = self.diffs.entry((old.hash, new.hash));
                    entry
                        .or_insert_with(|| diff(Value::clone(&old.manifest), Value::clone(&new.manifest)).into())
                        .clone()
                };
                // A text that begins or ceases to read the name of the namespace can keep its value.
                let general = diff_from(old);
                let changes_name = general.lines().any(|line| !line.starts_with(' ') && line.contains(NAME_VARIABLE));
                if changes_name { diff_from(&old.aligned_with(new, home)) } else { general }
            }
            (_, Some(new)) if action == Action::Create || updates_account => self
                .diffs
                .entry((0, new.hash))
                .or_insert_with(|| content(Value::clone(&new.manifest), '+').into())
                .clone(),
            (Some(old), None) if updates_account => self
                .diffs
                .entry((old.hash, 0))
                .or_insert_with(|| content(Value::clone(&old.manifest), '-').into())
                .clone(),
            _ => Arc::default(),
        }
    }
}

/// Role bindings and copies are replaced whatever their class says. Nothing is lost with them, so that is no removal.
pub(crate) fn is_always_replaced(object: &ObjectIdentity, change: &simulation::Change) -> bool {
    is_role_binding(object) || change.is_copy()
}

/// The changes that would not happen `anyway`.
fn caused<'s>(then: &'s Simulation<'_>, anyway: &Simulation<'_>) -> Vec<(&'s ObjectIdentity, &'s simulation::Change)> {
    then.changes.iter().filter(|(object, _)| is_caused(object, then, anyway)).collect()
}

fn is_caused(object: &ObjectIdentity, then: &Simulation<'_>, anyway: &Simulation<'_>) -> bool {
    then.changes.get(object) != anyway.changes.get(object) || may_unblock(object, then, anyway)
}

/// A simulation assumes that each write succeeds. But one that fails today can succeed with other settings. If an object
/// exists, only a class that adopts writes it. And the first grants wait while a guardrail is refused, so an edit of that guardrail can bring them (class.md C50).
fn may_unblock(object: &ObjectIdentity, then: &Simulation<'_>, anyway: &Simulation<'_>) -> bool {
    let is_missing = |object: &ObjectIdentity, rank: Rank| {
        Rank::of(&object.group, &object.kind) == rank
            && matches!(anyway.changes.get(object), Some(simulation::Change::Created(_)))
    };
    if is_missing(object, Rank::Grant) {
        let mut missing_guardrails = anyway.changes.keys().filter(|other| is_missing(other, Rank::Restriction));
        if missing_guardrails.any(|guardrail| is_caused(guardrail, then, anyway)) {
            return true;
        }
    }

    let settings = |simulation: &Simulation<'_>| simulation.desired(object).map(|desired| desired.settings);
    let gets_another_try =
        then.changes.contains_key(object) && settings(then) != settings(anyway) && anyway.fails_today(object);
    gets_another_try || (then.creates_or_adopts(object) && !anyway.creates_or_adopts(object))
}

/// The objects whose removal is held back in `then`, but not `anyway`.
fn newly_held_back<'s>(then: &'s Simulation<'_>, anyway: &Simulation<'_>) -> Vec<(&'s ObjectIdentity, &'s Decision)> {
    let is_held_anyway =
        |object: &ObjectIdentity| anyway.decisions.get(object).is_some_and(|decision| decision.is_held_back());
    then.decisions.iter().filter(|(object, decision)| decision.is_held_back() && !is_held_anyway(object)).collect()
}

/// What a simulation does to guardrails.
fn writes(simulation: &Simulation<'_>, anyway: &Simulation<'_>, now: &Classes<'_>) -> Vec<Write> {
    let before = anyway.namespace();
    let after = simulation.namespace();
    let adopts = |object: &ObjectIdentity| {
        // When an exception ends, the class takes its object back.
        now.exceptions(before).covers(&object.group_kind(), &object.name) || simulation.creates_or_adopts(object)
    };

    let guardrails = simulation.changes.iter().filter(|(object, _)| Topic::of(object).is_some());
    let writes = guardrails.map(|(object, change)| Write {
        object: object.clone(),
        change: change.clone(),
        home: Some(after.name_any()),
        is_caused: is_caused(object, simulation, anyway),
        only_if_absent: matches!(change, simulation::Change::Created(_)) && !adopts(object),
        has_failed: simulation.failures.iter().any(|failure| failure.object.as_ref() == Some(object)),
        paced: simulation.paced.clone(),
    });
    writes.collect()
}

/// Returns the problems that are not among the `known_problems`, and adds them there.
fn new_problems(mut problems: Vec<String>, known_problems: &mut Vec<String>) -> Vec<String> {
    problems.retain(|problem| !known_problems.contains(problem));
    known_problems.extend_from_slice(&problems);
    problems
}

/// Why a namespace does not have the current version of its class yet.
fn reason(binding: Option<&NamespaceClassBinding>) -> String {
    let status = binding.and_then(|binding| binding.status.as_ref());
    let ready = status.and_then(|status| get_condition(&status.conditions, conditions::READY));
    ready.filter(|ready| ready.status == "False").map_or_else(|| "Applying".to_owned(), |ready| ready.reason.clone())
}

/// The changed lines of a manifest, with the one before and after them.
pub(crate) fn diff(mut old: Value, mut new: Value) -> String {
    for manifest in [&mut old, &mut new] {
        // It changes with everything else.
        if let Some(annotations) = manifest.pointer_mut("/metadata/annotations").and_then(Value::as_object_mut) {
            annotations.remove(RENDERED_ANNOTATION);
        }
    }
    if new["kind"] == "Secret" {
        hide_secrets(&mut old, &mut new);
    }

    let [old, new] = [old, new].map(|manifest| with_variables(&nsclass_manifests::edit::new_file(&manifest)));
    let diff = TextDiff::from_lines(&old, &new).unified_diff().context_radius(1).to_string();
    let lines = diff.lines().map(|line| if line.starts_with("@@") { "…" } else { line });
    lines.skip(1).collect::<Vec<_>>().join("\n")
}

/// The lines of a manifest, each after `sign`, without its identity and our marks.
fn content(mut manifest: Value, sign: char) -> String {
    let is_secret = manifest["kind"] == "Secret";
    let Some(fields) = manifest.as_object_mut() else { return String::new() };

    if let Some(Value::Object(metadata)) = fields.get_mut("metadata") {
        for keys in metadata.values_mut().filter_map(Value::as_object_mut) {
            keys.retain(|key, _| !key.starts_with("nsclass.io/") || key == FROM_ANNOTATION);
        }
        metadata.retain(|_, keys| keys.as_object().is_some_and(|keys| !keys.is_empty()));
    }
    fields.retain(|key, value| key != "apiVersion" && key != "kind" && (key != "metadata" || *value != json!({})));
    if fields.is_empty() {
        return String::new();
    }

    if is_secret {
        hide_secrets(&mut manifest.clone(), &mut manifest);
    }
    let text = with_variables(&nsclass_manifests::edit::new_file(&manifest));
    text.lines().map(|line| format!("{sign}{line}")).collect::<Vec<_>>().join("\n")
}

/// Replaces the values of Secrets, as `kubectl diff` does.
fn hide_secrets(old: &mut Value, new: &mut Value) {
    for field in DATA_FIELDS {
        let before = old[field].clone();
        let after = new[field].clone();
        for (secret, other, mark) in [(&mut *old, &after, "before"), (&mut *new, &before, "after")] {
            for (key, value) in secret.get_mut(field).and_then(Value::as_object_mut).into_iter().flatten() {
                let is_same = other.get(key) == Some(value);
                *value = if is_same { json!("***") } else { json!(format!("*** ({mark})")) };
            }
        }
    }
}
