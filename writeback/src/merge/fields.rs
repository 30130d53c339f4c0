//! Merges the fields of a live object into its document (folders.md F57).
//!
//! This is a three-way merge. For each field, `before` has the hashes of both sides when they last agreed, and `now`
//! has their current hashes. If the sides differ, the usual cases are:
//!
//! | changed in Git | changed live by a person | result |
//! | --- | --- | --- |
//! | no | yes | the live value is written |
//! | yes | no | Git stays, and waits for the applier, such as Flux |
//! | yes | yes | a conflict, which the live value wins only with `keeps_live` |
//! | no | removed, by anybody | the same |

use std::collections::BTreeMap;

use nsclass_manifests::{env, live::means_the_same};
use serde_json::{Value, json};

use super::{
    hidden::{substituted_keys, variable_texts, words::AppliedWords},
    key::{ABSENT, REMOVED, UNKNOWN},
    managers::Role,
    options::Inputs,
    present::LiveVersion,
    record::{Field, Record},
    shape::{Children, PathStep, Shape, display, has_labels, interleave, is_blank, is_collection, is_replicas},
    unseen::{OfApplier, Unseen, new_texts, only_adds_keys, texts},
    writers::{Writer, Writers},
};

/// The values of one field.
#[derive(Clone, Copy)]
pub(super) struct Sides<'v> {
    pub(super) git: Option<&'v Value>,
    /// The live value. It tells what changed live, because it does not depend on the document.
    pub(super) live: Option<&'v Value>,
    /// The live value as this document would state it, for example without defaults.
    pub(super) wanted: Option<&'v Value>,
    /// The live value in the latest version of the object.
    pub(super) present: Option<&'v Value>,
}

/// What a merge has found.
#[derive(Default)]
#[allow(clippy::struct_excessive_bools, reason = "they are independent findings")]
pub(super) struct MergeFindings {
    /// The new agreed state.
    pub(super) fields: Vec<Field>,
    /// The paths of the fields in conflict.
    pub(super) conflicts: Vec<String>,
    /// Those among them that were removed, and nothing shows by whom.
    pub(super) removed: Vec<String>,
    /// Those among them that a person has changed, and that still have words of an applier.
    pub(super) with_applied_words: Vec<String>,
    /// The commands and unknown managers whose changes are not written.
    pub(super) unlisted: BTreeMap<String, Role>,
    /// The paths of changes that a later version has undone.
    pub(super) undone: Vec<String>,
    /// The paths of changes that only gave a variable another value.
    pub(super) variables: Vec<String>,
    /// The paths at which a null cannot be written or removed.
    pub(super) nulls: Vec<String>,
    /// The paths of elements that admission has added, and that a change of a person would have written.
    pub(super) injected: Vec<String>,
    /// The paths of fields that Git has changed, and to which a person may have given their old value again.
    pub(super) rolled_back: Vec<String>,
    /// Whether the replicas have changed, and nothing shows who did it.
    pub(super) is_scaled: bool,
    /// Whether a change of a person stays open, and is decided again with the next version.
    pub(super) has_open_edit: bool,
    /// Whether a live value was taken.
    pub(super) is_changed: bool,
    /// Whether a live value has won a conflict.
    pub(super) overwrites: bool,
    /// Whether the sides still differ.
    pub(super) differs: bool,
    /// Whether a person changed a field in which the sides are equal.
    pub(super) is_edited: bool,
    /// Whether a controller or an applier changed such a field.
    pub(super) is_changed_by_tool: bool,
    pub(super) of_applier: OfApplier,
    /// The hashes of the values that the document no longer has.
    pub(super) replaced: Vec<u64>,
    /// How many changes of Git are not live yet.
    pub(super) unapplied: usize,
}

/// One merge.
pub(super) struct Merge<'a> {
    pub(super) inputs: &'a Inputs<'a>,
    pub(super) version: LiveVersion<'a>,
    pub(super) before: &'a Record,
    pub(super) writers: &'a Writers<'a>,
    pub(super) words: &'a AppliedWords,
    pub(super) path: Vec<PathStep>,
    pub(super) found: MergeFindings,
}

impl Merge<'_> {
    /// Merges whole objects. Returns the new document.
    pub(super) fn run(mut self, sides: Sides<'_>) -> (Value, MergeFindings) {
        let before = self.before.root();
        let merged = self.merge_field(sides, before, self.hashes(before.path, sides));
        self.found.fields.sort_unstable_by_key(|field| field.path);
        (merged.unwrap_or_default(), self.found)
    }

    fn hashes(&self, path: u64, sides: Sides<'_>) -> Field {
        let live = self.inputs.key.value(path, sides.live);
        let git = if sides.git == sides.live { live } else { self.inputs.key.value(path, sides.git) };
        Field { path, live, git, shape: 0, is_equal: true }
    }

    /// Merges one field. Returns its value in the new document, or `None` if it is absent there.
    fn merge_field(&mut self, sides: Sides<'_>, mut before: Field, now: Field) -> Option<Value> {
        if before.git != now.git && before.shape == 0 {
            self.found.replaced.extend([before.git, before.live]);
        }
        // A commit that states what was live is an agreement.
        if now.git == before.live {
            before.git = now.git;
        }

        if let Some(shape) = self.shape(sides) {
            return self.merge_structure(shape, sides, before, now);
        }

        let is_same = means_the_same(sides.git, sides.wanted);
        let variables = variable_texts(sides.git);
        let is_verbatim = variables.is_empty() || {
            let live_texts = texts(sides.live);
            variables.iter().all(|text| live_texts.contains(text))
        };
        let is_applied =
            (!is_same || !variables.is_empty()) && self.writers.of(&self.path, sides.live) == Writer::Applier;
        // kubectl sends a file as it is, which says nothing about the tool that usually applies it.
        if is_applied && self.writers.is_applied_by(Role::is_tool, &self.path) {
            self.found.of_applier.is_substituted |= is_same && !is_verbatim;
            if is_verbatim {
                self.found.of_applier.literals.extend(variables);
            }
        }
        if is_applied && !is_same {
            self.note_applied_value(sides, before, now);
        }

        if is_same && (is_verbatim || !self.version.is_literal) {
            let is_edited = self.is_edited(before, now, sides);
            self.found.is_edited |= is_edited;
            self.found.is_changed_by_tool |=
                matches!(self.changed_by(before, now, sides), Some(Writer::Controller | Writer::Applier));
            let is_variable = is_edited && before.live != UNKNOWN && sides.git.is_some_and(Value::is_string);
            if is_variable && sides.git != sides.wanted {
                self.found.variables.push(display(&self.path));
            }
            self.found.fields.push(now);
            return sides.git.cloned();
        }

        // It is hidden like what an applier has added, or the next edit of this field would commit it (F63).
        if self.is_changed_by_admission(before, now, sides.live) {
            self.found.injected.push(format!("a part of {}", display(&self.path)));
            let texts = sides.wanted.map(|wanted| new_texts(sides.git, wanted)).unwrap_or_default();
            let texts = if has_labels(&self.path) { Vec::new() } else { texts };
            self.found.of_applier.unseen.push(Unseen { path: self.path.clone(), texts, is_certain: false });
        }

        // A list is one value, so a person's next edit would also commit what a controller has put into it.
        if sides.wanted.is_some_and(Value::is_array) && self.writers.of(&self.path, sides.live) == Writer::Controller {
            self.found.of_applier.unseen.push(Unseen { path: self.path.clone(), texts: Vec::new(), is_certain: false });
        }

        if self.before.unproven.contains(&now.path) {
            self.found.of_applier.other_fields.push(self.path.clone());
        }

        let is_current = sides.present == sides.live;
        let takes_live = self.takes_live(before, now, sides.live, is_current);
        if !takes_live {
            return sides.git.cloned();
        }
        self.replace_with_live(sides, before, now)
    }

    /// Replaces the value of Git with the live one, and records the new state of the field.
    fn replace_with_live(&mut self, sides: Sides<'_>, before: Field, now: Field) -> Option<Value> {
        self.found.replaced.extend([now.git, before.live]);
        let taken = sides.wanted.map(|wanted| self.writers.owned(&mut self.path, wanted, sides.live));
        if taken.as_ref().is_some_and(Value::is_array) && taken.as_ref() != sides.wanted {
            self.found.injected.push(format!("a part of {}", display(&self.path)));
        }

        let sides = Sides { git: taken.as_ref(), ..sides };
        let now = self.hashes(now.path, sides);
        if let Some(shape) = self.shape(sides) {
            return self.merge_structure(shape, sides, before, now);
        }
        self.found.fields.push(now);
        taken
    }

    /// Hides what an applier has made of this field, and notes the managers to report.
    fn note_applied_value(&mut self, sides: Sides<'_>, before: Field, now: Field) {
        let is_default = self.version.is_custom()
            && match (sides.git, sides.wanted) {
                (Some(own), Some(wanted)) => only_adds_keys(own, wanted),
                (Some(_), None) => false,
                (None, _) => matches!(self.path.last(), Some(PathStep::Key(_))) && !self.writers.has_sent(&self.path),
            };
        let is_of_deployer = self.writers.is_applied_by(|role| role == Role::Deployer, &self.path);
        if is_of_deployer && !is_default {
            let unseen = self.unseen(sides, before, now);
            self.found.of_applier.unseen.extend(unseen);
        }

        let is_metadata = matches!(self.path.first(), Some(PathStep::Key(key)) if key == "metadata");
        if is_default && !is_metadata {
            return;
        }
        let has_changed = before.live != now.live;
        if has_changed {
            self.found.unlisted.extend(self.writers.unlisted(&self.path, sides.live.is_none()));
        }
        if !is_of_deployer && (has_changed || before.git == UNKNOWN) {
            self.found.of_applier.other_fields.push(self.path.clone());
        }
    }

    /// The difference in a field that Flux, Argo CD or Helm owns, unless it is a value that the document had earlier.
    fn unseen(&self, sides: Sides<'_>, before: Field, now: Field) -> Option<Unseen> {
        let wanted = sides.wanted.filter(|wanted| !is_blank(Some(wanted)))?;

        let is_behind = before.live == now.live && before.git != now.git && before.git != UNKNOWN;
        let was_stated = [now.live, self.inputs.key.value(now.path, Some(wanted))]
            .iter()
            .any(|hash| self.before.earlier.contains(hash));

        let has_changed_alone = before.git == now.git && before.live != now.live && before.live != UNKNOWN;
        // What replaces a text of the document can be the value of a placeholder.
        let is_added_label =
            has_labels(&self.path) && texts(sides.git).iter().all(|own| texts(Some(wanted)).contains(own));

        if is_behind || was_stated {
            return None;
        }
        Some(Unseen {
            path: self.path.clone(),
            texts: if is_added_label { Vec::new() } else { new_texts(sides.git, wanted) },
            is_certain: has_changed_alone && !is_replicas(&self.path),
        })
    }

    fn is_edited(&self, before: Field, now: Field, sides: Sides<'_>) -> bool {
        self.changed_by(before, now, sides) == Some(Writer::Person)
    }

    fn changed_by(&self, before: Field, now: Field, sides: Sides<'_>) -> Option<Writer> {
        (before.live != now.live && (before.live != REMOVED || sides.live.is_some()))
            .then(|| self.writers.of(&self.path, sides.live))
    }

    /// A structure that one side lacks is one field, because a part of it would not be valid.
    fn shape(&self, sides: Sides<'_>) -> Option<Shape> {
        let shape = Shape::of(&[sides.git, sides.wanted, sides.live])?;
        let may_lack =
            shape != Shape::Mapping || matches!(self.path.last(), Some(PathStep::Key(key)) if is_collection(key));
        let has_git = sides.git.is_some();
        let has_live = sides.wanted.is_some();
        (has_git && has_live || may_lack && (has_git || has_live)).then_some(shape)
    }

    /// Whether the live value replaces a different one in Git. If Git stays, records the state of the field.
    /// `is_current` says that the latest version of the object still has this live value.
    fn takes_live(&mut self, before: Field, now: Field, live: Option<&Value>, is_current: bool) -> bool {
        let git_changed = before.git != now.git;
        let keeps_live = self.inputs.options.keeps_live();
        let only_replicas = self.version.only_replicas;
        // A default that came from a field that was just written, such as `targetPort`, must be stated now.
        let is_implied = before.live == now.live && before.is_equal && !git_changed && self.found.is_changed;
        if is_implied && !only_replicas && !self.writers.is_injected(&self.path) {
            return true;
        }

        let writer = self.writer_of_change(before, now, live);
        if writer == Some(Writer::Nobody) && self.writers.has_edited(&self.path) && self.writers.is_injected(&self.path)
        {
            self.found.injected.push(display(&self.path));
        }

        // With this state the change stays open: the next version of the object is decided again.
        let left_open = Field { shape: 0, ..before };
        let mut after = Field { git: before.git, is_equal: false, ..now };
        match writer {
            // The default of a custom resource, for example. No apply would end that conflict.
            Some(Writer::Nobody) if before.live == UNKNOWN => after.git = now.git,
            // Nothing shows who has scaled the object. Kubernetes records no manager for a scaling to or from zero.
            Some(Writer::Nobody) if is_replicas(&self.path) => {
                self.found.is_scaled = true;
                after = left_open;
            }
            // The edit is no longer live.
            Some(Writer::Person | Writer::Unclear | Writer::Unrecorded)
                if !is_current || (self.version.is_healed && git_changed) =>
            {
                self.found.undone.push(display(&self.path));
                self.found.has_open_edit = true;
                after = left_open;
            }
            // This is recorded at once, or the next write of a person would count as the removal.
            Some(Writer::Unrecorded) if now.live == ABSENT && !git_changed && (!keeps_live || only_replicas) => {
                self.found.conflicts.push(display(&self.path));
                self.found.removed.push(display(&self.path));
                after.live = REMOVED;
            }
            Some(Writer::Person | Writer::Unclear | Writer::Unrecorded)
                if only_replicas && !is_replicas(&self.path) =>
            {
                self.found.has_open_edit = true;
                after = left_open;
            }
            Some(Writer::Person | Writer::Unclear | Writer::Unrecorded) if self.has_applied_words(now, live) => {
                self.found.conflicts.push(display(&self.path));
                self.found.with_applied_words.push(display(&self.path));
                self.found.has_open_edit = true;
                after = left_open;
            }
            // An autoscaler never agrees with the document, so there is no agreement to wait for.
            Some(Writer::Controller) if before.git == UNKNOWN => after.git = now.git,
            // The live value looks unchanged, but somebody may have set it again after the commit was applied.
            None if git_changed
                && self.version.is_listed
                && self.writers.is_only_by_hand_since(&self.path, self.before) =>
            {
                self.found.rolled_back.push(display(&self.path));
            }
            None | Some(Writer::Applier | Writer::Controller | Writer::Nobody) => {}
            Some(writer @ (Writer::Person | Writer::Unclear | Writer::Unrecorded)) => {
                let is_conflict = git_changed || writer != Writer::Person;
                // What an applier set can contain the values of variables that the document no longer names.
                let would_restore = now.git == ABSENT && (is_conflict || !before.is_equal) && self.has_unhidden_part();
                let is_removed_by_commit = live.is_none() && self.before.withdrawn.contains(&now.path);
                // `keeps_live` lets no change of an applier win. A missing field counts only if it was seen to go.
                let may_be_person = writer != Writer::Unclear && (live.is_some() || before.live != UNKNOWN);
                let wins = !is_conflict || (keeps_live && may_be_person);
                if !would_restore && !is_removed_by_commit && wins {
                    self.found.is_changed = true;
                    self.found.overwrites |= git_changed;
                    return true;
                }
                self.found.conflicts.push(display(&self.path));
                after = Field::unknown(now.path);
            }
        }

        self.found.differs = true;
        self.found.unapplied += usize::from(after.git != now.git);
        self.found.fields.push(after);
        false
    }

    /// Whether the live value has a part of what an applier has set in this field.
    fn has_applied_words(&self, now: Field, live: Option<&Value>) -> bool {
        let has_words = |value| self.words.are_in(self.inputs.key, &self.path, self.writers.object, value);
        live.is_some_and(|value| has_words(value) || self.before.unproven.contains(&now.path))
    }

    /// Whether an applier has set a part of this field whose words may not be known.
    fn has_unhidden_part(&self) -> bool {
        let is_of_deployer = self.writers.is_applied_by(|role| role == Role::Deployer, &self.path);
        self.writers.has_applied(&self.path) && (is_of_deployer || self.version.is_custom())
    }

    /// Who has changed the live value of a field whose sides differ. `None` if that value has not changed.
    fn writer_of_change(&self, before: Field, now: Field, live: Option<&Value>) -> Option<Writer> {
        if before.live == now.live {
            return None;
        }
        if before.live == REMOVED && now.live == ABSENT {
            return Some(Writer::Unrecorded);
        }
        if self.is_changed_by_admission(before, now, live) {
            return Some(Writer::Nobody);
        }
        Some(self.writers.of(&self.path, live))
    }

    /// Whether a value that a person owns has changed during the write of another manager.
    fn is_changed_by_admission(&self, before: Field, now: Field, live: Option<&Value>) -> bool {
        live.is_some()
            && ![now.live, UNKNOWN].contains(&before.live)
            && self.writers.is_changed_by_admission(&self.path)
            && self.writers.of(&self.path, live) == Writer::Person
    }

    fn merge_structure(&mut self, shape: Shape, sides: Sides<'_>, before: Field, now: Field) -> Option<Value> {
        let now = Field { shape: shape.number(), ..now };
        let conflicts_before = self.found.conflicts.len();
        let unapplied_before = self.found.unapplied;

        let [git, wanted, live] = [sides.git, sides.wanted, sides.live].map(|side| shape.children(side));
        let later = (sides.present != sides.live).then(|| shape.children(sides.present));
        let present = later.as_ref().unwrap_or(&live);
        let mut merged = self.merge_children(shape, sides, [&git, &wanted, &live, present], before, now);

        let is_absent = merged.is_empty() && (sides.git.is_none() || (sides.wanted.is_none() && !git.names.is_empty()));
        let value = if shape == Shape::Mapping {
            Value::Object(merged.into_iter().map(|(name, value)| (name.clone(), value)).collect())
        } else {
            let order = if self.is_unordered_env([&git, &wanted]) {
                self.order_of_env([&git, &wanted], &merged, now)
            } else {
                self.merge_order([&git, &wanted], present.names == live.names, &merged, before, now)
            };
            order.into_iter().filter_map(|name| merged.remove(name)).collect()
        };
        let value = if is_absent { None } else { Some(value) };

        let git = if self.found.unapplied > unapplied_before {
            UNKNOWN
        } else if value.as_ref() == sides.git {
            now.git
        } else {
            self.inputs.key.value(now.path, value.as_ref())
        };
        let live = if self.found.conflicts.len() > conflicts_before { UNKNOWN } else { now.live };
        self.found.fields.push(Field { live, git, is_equal: false, ..now });
        value
    }

    /// Merges each child of a mapping or a list. Returns the children that have a value afterwards, by name.
    fn merge_children<'c>(
        &mut self,
        shape: Shape,
        sides: Sides<'c>,
        [git, wanted, live, present]: [&'c Children<'_>; 4],
        before: Field,
        now: Field,
    ) -> BTreeMap<&'c String, Value> {
        let mut merged = BTreeMap::new();

        // A key with a variable has another name live. It stays, and the live key is never written (F62).
        let renamed = sides.git.zip(sides.wanted).map(|(git, wanted)| substituted_keys(git, wanted));
        let mut renamed = renamed.unwrap_or_default();
        renamed.retain(|(git_name, _)| live.get(git_name).is_none());
        for &(git_name, name) in &renamed {
            if !merged.contains_key(git_name) && means_the_same(git.get(git_name), wanted.get(name)) {
                self.path.push(live.step(shape, name));
                let [wanted, live, present] = [wanted, live, present].map(|side| side.get(name));
                merged.insert(
                    git_name,
                    self.merge_child(git_name, Sides { git: git.get(git_name), live, wanted, present }, before, now),
                );
                merged.insert(name, None);
                self.path.pop();
            }
        }
        for (git_name, _) in renamed {
            merged.entry(git_name).or_insert_with(|| git.get(git_name).cloned());
        }

        for name in git.names.iter().chain(&wanted.names).chain(&live.names) {
            if merged.contains_key(name) {
                continue;
            }
            self.path.push(live.step(shape, name));
            let [git, wanted, live, present] = [git, wanted, live, present].map(|side| side.get(name));
            merged.insert(name, self.merge_child(name, Sides { git, live, wanted, present }, before, now));
            self.path.pop();
        }

        merged.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }

    /// Absent, `null`, `[]` and `{}` count as the same, unless a person has changed one into another.
    fn merge_child(&mut self, name: &str, whole: Sides<'_>, parent_before: Field, parent_now: Field) -> Option<Value> {
        let [git, wanted] = [whole.git, whole.wanted].map(|side| side.filter(|value| !value.is_null()));
        let sides = Sides { git, wanted, ..whole };
        let now = self.hashes(self.inputs.key.text(parent_now.path, name), sides);
        let before = self.state_of(now, parent_before, parent_now);
        let value = self.merge_field(sides, before, now).or_else(|| whole.git.filter(|own| own.is_null()).cloned());

        let is_blank = is_blank(value.as_ref()) && is_blank(whole.wanted) && !is_collection(name);
        if is_blank && before.live != UNKNOWN && whole.present == whole.live && self.is_edited(before, now, whole) {
            // The folder engine never removes a null, and in a patch it means a removal.
            match (whole.git, whole.wanted) {
                (Some(Value::Null), None) => self.found.nulls.push(display(&self.path)),
                (_, Some(Value::Null)) if self.inputs.folder.is_overlay() => self.found.nulls.push(display(&self.path)),
                _ => {
                    self.found.is_changed |= whole.wanted != whole.git;
                    return whole.wanted.cloned();
                }
            }
        }
        value
    }

    /// The agreed state of a child. If its parent was divided in another way, it follows from that of the parent.
    fn state_of(&self, child: Field, before: Field, now: Field) -> Field {
        if before.shape == now.shape {
            return self.before.field(child.path).unwrap_or(Field { live: ABSENT, git: ABSENT, ..child });
        }
        let side = |before, now, child| match before {
            ABSENT => ABSENT,
            _ if before == now => child,
            _ => UNKNOWN,
        };
        let live = side(before.live, now.live, child.live);
        let git = side(before.git, now.git, child.git);
        Field { live, git, is_equal: before.is_equal, ..child }
    }

    /// Whether this field has the variables of a container, in an order that kustomize has chosen and that means
    /// nothing.
    fn is_unordered_env(&self, [git, wanted]: [&Children<'_>; 2]) -> bool {
        let [.., PathStep::Key(containers), PathStep::Item { .. }, PathStep::Key(key)] = &self.path[..] else {
            return false;
        };
        self.inputs.folder.is_overlay()
            && env::is_env(&[containers, key])
            && !git.names.is_empty()
            && mean_the_same_in_both_orders([git, wanted], |name| git.get(name).cloned())
    }

    /// The order of such variables is no change and no conflict. The live order is taken as soon as it matters.
    fn order_of_env<'c>(
        &mut self,
        [git, wanted]: [&'c Children<'_>; 2],
        merged: &BTreeMap<&String, Value>,
        list: Field,
    ) -> Vec<&'c String> {
        let order_matters = !mean_the_same_in_both_orders([git, wanted], |name| merged.get(name).cloned());
        let mut order = if order_matters { interleave(wanted, git) } else { interleave(git, wanted) };
        order.retain(|name| merged.contains_key(name));
        self.found.fields.push(self.order_field(list, &order, &wanted.names));
        order
    }

    /// The agreed state of the order of a list.
    fn order_field(&self, list: Field, git: &[&String], live: &[String]) -> Field {
        let path = self.inputs.key.text(list.path, "");
        let [git, live] = [json!(git), json!(live)].map(|names| self.inputs.key.text(path, &names.to_string()));
        Field { path, live, git, shape: 0, is_equal: false }
    }

    /// Merges the order of a list like one more field.
    fn merge_order<'c>(
        &mut self,
        [git, wanted]: [&'c Children<'_>; 2],
        is_current: bool,
        merged: &BTreeMap<&String, Value>,
        list_before: Field,
        list_now: Field,
    ) -> Vec<&'c String> {
        let now = self.order_field(list_now, &git.names.iter().collect::<Vec<_>>(), &wanted.names);
        let is_same = git.names.iter().filter_map(|name| wanted.index(name)).is_sorted();
        let takes_live = if is_same {
            false
        } else {
            let before = self.state_of(now, list_before, list_now);
            self.takes_live(before, now, None, is_current)
        };

        let mut order = if takes_live { interleave(wanted, git) } else { interleave(git, wanted) };
        order.retain(|name| merged.contains_key(name));
        if is_same || takes_live {
            self.found.fields.push(self.order_field(list_now, &order, &wanted.names));
        }
        order
    }
}

/// Whether some variables get the same values in the order of Git, and in the live order.
fn mean_the_same_in_both_orders(
    [git, wanted]: [&Children<'_>; 2],
    variable: impl Fn(&String) -> Option<Value>,
) -> bool {
    let in_order = |names: Vec<&String>| names.into_iter().filter_map(&variable).collect::<Vec<_>>();
    env::are_equal_orders(&in_order(interleave(git, wanted)), &in_order(interleave(wanted, git)))
}
