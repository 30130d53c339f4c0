//! Turns a batch of live objects into the changes that are written.
//!
//! The **agreed state** has a record for each object: the state in which the object and its document last agreed. A
//! change **stays open** if its record is not advanced, so that it is decided again. An **applier**, such as Flux, has
//! **healed** an object if it has reset a person's edit within the commit window.

use std::{
    cell::LazyCell,
    collections::{BTreeMap, BTreeSet, HashMap, HashSet},
    sync::Arc,
};

use nsclass_manifests::{folder::Folder, identity::LiveId};
use nsclass_shared::{names::ADD_ANNOTATION, text::first_few};
use serde_json::Value;

use super::{
    agreed::Agreed,
    classes::{is_managed, was_managed},
    conflict::Conflict,
    deletions,
    documents::{Documents, document_hash, includers, is_secret, is_unlisted},
    fields::MergeFindings,
    hidden::{Hidden, SUBSTITUTE_KEY, values::HiddenValues, words::AppliedWords},
    key::{Key, UNKNOWN},
    managers::Role,
    object::{Outcome, compare},
    options::Inputs,
    origin::Origin,
    present::{Afterwards, LiveVersion},
    record::{ROOT, Record},
};
use crate::change::{
    Prune, Resync, Streamed, What,
    batch::{Step, Work},
};

/// The maximum number of notes about one batch.
const MAX_NOTES: usize = 10;
/// How many objects one warning about a field manager names, so that it fits into an event.
const OBJECTS_PER_WARNING: usize = 5;
/// The maximum number of warnings about one batch.
const MAX_WARNINGS: usize = 100;

/// The decision about a batch.
#[derive(Default)]
pub(crate) struct Decided {
    /// What to write, with at most one step for each object.
    pub(crate) steps: Vec<Step>,
    /// The objects whose live state replaces a commit.
    pub(crate) overwritten: HashSet<LiveId>,
    /// The objects in whose documents nothing replaces a `${NAME}`.
    pub(crate) literal: HashSet<LiveId>,
    /// Whether Git stays somewhere although the live object differs. A newer commit could explain that.
    pub(crate) differs: bool,
    /// Changes of people that are not written, and need no remedy.
    pub(crate) notes: Vec<String>,
    /// Changes of people that are neither live nor in Git, because an applier has undone them.
    pub(crate) undone: Vec<String>,
    /// Changes of people that are live, and that the next apply can take back because they are not written.
    pub(crate) not_written: Vec<String>,
    /// Deleted objects that the next apply creates again, because nobody has asked to remove their documents.
    pub(crate) not_pruned: Vec<LiveId>,
    /// Objects that a class manages although they have a document, unless that was reported before.
    pub(crate) left_to_class: Vec<LiveId>,
    /// The state of an object that an applier has healed, in case its edit is refused. Nothing stays open then.
    healed: HashMap<LiveId, Record>,
    before: Agreed,
    after: Agreed,
}

/// Decides what to write of a batch. The other changes of the objects in `only_replicas` stay open.
pub(crate) fn decide(inputs: &Inputs<'_>, agreed: Agreed, work: &Work, only_replicas: &HashSet<LiveId>) -> Decided {
    let is_substituted = inputs.options.is_substituted || agreed.is_substituted();
    let hidden_values = HiddenValues::new(inputs.folder, agreed.all_hidden().flat_map(Hidden::values).collect());
    let documents = Documents::new(inputs.folder);
    let out = Decided { before: agreed.clone(), after: agreed, ..Decided::default() };
    let unlisted = BTreeMap::new();
    let mut decider = Decider { inputs, documents, is_substituted, hidden_values, only_replicas, unlisted, out };
    match work {
        Work::Changes(steps) => decider.changes(steps),
        Work::Resync(list) => decider.list(list),
        Work::Deletions(steps) => decider.due_deletions(steps),
    }
    decider.report_unlisted();
    decider.out.not_written.truncate(MAX_WARNINGS);
    decider.out
}

impl Decided {
    /// The agreed state after the steps were written to `folder`. The changes of refused objects stay open.
    pub(crate) fn agreed(&self, key: &Key, folder: &Folder, refused: &HashSet<&LiveId>) -> Agreed {
        let mut agreed = self.after.clone();
        let mut documents = Documents::new(folder);
        for Step { id, .. } in &self.steps {
            let mut hash = || documents.take(id).map(|document| document_hash(key, &document));
            if refused.contains(id) {
                // The record needs the namespace's UID, to tell a deleted namespace from a deleted object (F50).
                let namespace_uid =
                    self.after.bases.get(&Streamed::around(id)).and_then(|basis| basis.namespace_uid.as_ref());
                let namespace = namespace_uid.map(|uid| key.text(ROOT, uid));
                let first_record = || hash().map(|document| Record { document, namespace, ..Record::default() });
                let kept_record =
                    self.healed.get(id).cloned().or_else(|| self.before.records.get(id).map(Record::kept));
                agreed.set(id, kept_record.or_else(first_record));
                // The request to prune is that of the latest version, whatever has become of its edits.
                if let Some(latest) = self.after.records.get(id) {
                    agreed.update(id, |record| record.asks_to_prune = latest.asks_to_prune);
                }
                // A refused edit must not release the document of an object that was deleted after it.
                if let Some(conflict @ Conflict::ManyDeleted) = self.after.conflicts.get(id) {
                    agreed.hold(id, conflict.clone());
                }
            } else if is_secret(id) {
                agreed.update(id, |record| record.document = hash().unwrap_or_default());
            } else if folder.is_overlay()
                && agreed.records.get(id).is_some_and(|record| record.root().git != UNKNOWN)
                && let Some(rendered) = hash()
            {
                // kustomize can render the variables of a container in another order, which is no edit of the document.
                agreed.update(id, |record| record.document = rendered);
            }
        }
        agreed
    }
}

/// Where a change comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Source {
    Watch,
    List,
    /// A deletion that has waited, and has passed the guard.
    Guard,
}

struct Decider<'a> {
    inputs: &'a Inputs<'a>,
    documents: Documents<'a>,
    /// Whether the target says, or an object has shown, that the variables of the folder are replaced.
    is_substituted: bool,
    hidden_values: HiddenValues<'a>,
    only_replicas: &'a HashSet<LiveId>,
    /// The objects with changes that are not written, by the command or the unknown manager that has made them.
    unlisted: BTreeMap<(String, Role), BTreeSet<LiveId>>,
    out: Decided,
}

impl Decider<'_> {
    fn changes(&mut self, steps: &[Step]) {
        self.merge_all(steps.iter().map(|step| (&step.id, step.what.clone())), Source::Watch);

        let folder = self.inputs.folder;
        if steps.iter().any(|step| step.what.is_deletion() && folder.find(&step.id).is_some()) {
            self.guard_deletions();
        }
    }

    fn list(&mut self, list: &Resync) {
        if let Some(basis) = self.inputs.basis {
            self.out.after.bases.extend(list.streamed.iter().map(|streamed| (streamed.clone(), basis.clone())));
        }
        self.merge_all(list.objects.iter().map(|(id, object)| (id, What::Put(object.clone()))), Source::List);
        self.merge_all(list.refused.iter().map(|(id, unfit)| (id, What::Refuse(*unfit))), Source::List);

        let deleted = deletions::find(self.inputs, &mut self.out.after, list);
        self.merge_all(deleted.iter().map(|id| (id, What::Delete)), Source::List);
        self.guard_deletions();
    }

    fn due_deletions(&mut self, steps: &[Step]) {
        // More deletions can have come since these were queued.
        self.guard_deletions();

        let Inputs { present, now, .. } = self.inputs;
        let agreed = &mut self.out.after;
        let due = steps.iter().map(|step| &step.id).filter(|id| agreed.is_due(id, *now));
        let (terminating, gone): (Vec<_>, Vec<_>) = due.partition(|id| {
            agreed.terminating.contains_key(*id) || present.objects.get(*id).is_some_and(What::is_terminating)
        });

        for id in terminating {
            agreed.missing.remove_mut(id);
        }
        self.merge_all(gone.into_iter().map(|id| (id, What::Delete)), Source::Guard);
    }

    fn guard_deletions(&mut self) {
        self.out.differs |= deletions::guard(self.inputs, &mut self.out.after);
    }

    fn merge_all<'i>(&mut self, changes: impl Iterator<Item = (&'i LiveId, What)>, source: Source) {
        let folder = self.inputs.folder;
        let mut changes: Vec<_> = changes.collect();
        // Objects with hidden places come first and new objects last, because the earlier ones show which values are
        // hidden, and whether the folder is substituted. Then by file, so that few are parsed twice. The changes of an
        // object keep their order.
        changes.sort_by_cached_key(|(id, _)| {
            let path = folder.find(id).map(|placed| &placed.file.path);
            let hides = self.out.after.hidden(id).is_some_and(Hidden::hides);
            (path.is_none(), !hides, path, *id)
        });
        for changes in changes.chunk_by(|one, next| one.0 == next.0) {
            self.merge_object(changes[0].0, changes, source);
        }
    }

    /// Merges every version of an object, because only the versions tell who removed a field.
    fn merge_object(&mut self, id: &LiveId, changes: &[(&LiveId, What)], source: Source) {
        // Whoever can decrypt the folder could otherwise push to it, and sign as the operator (F69).
        if self.inputs.present.credentials.contains(id) {
            self.out.after.clear_findings(id);
            return self.out.notes.push(format!("{id} is never written, because it is the Secret of a GitProvider"));
        }

        // What happened before a class took the object no longer holds. A later batch can show that it has.
        if self.inputs.present.objects.get(id).is_some_and(is_managed) {
            return self.leave_to_class(id);
        }
        let mut changes = changes;
        if let Some(last_managed) = changes.iter().rposition(|(_, what)| is_managed(what)) {
            self.forget(id);
            changes = &changes[last_managed + 1..];
        }

        if self.out.after.missing.contains_key(id) && changes.first().is_some_and(|(_, what)| !what.is_deletion()) {
            note(&mut self.out.notes, id, &["its existence".into()], "it exists again");
        }

        let is_listed = source == Source::List;
        let mut document = self.documents.take(id);
        let mut step = None;
        self.remember_healed_state(id, changes, document.as_ref());

        for (index, (_, what)) in changes.iter().enumerate() {
            self.note_request_to_prune(id, what);

            // Only the first version of a terminating object tells when its deletion began.
            let terminating_uid = terminating_uid(what);
            if terminating_uid.is_some() && self.out.after.terminating.get(id) == terminating_uid.as_ref() {
                continue;
            }

            let foreign = self.out.after.foreign.get(id).cloned();
            self.out.after.clear_findings(id);
            match what {
                What::Put(object) if !what.is_terminating() => {
                    step = self.put(id, object, &mut document, foreign.as_ref(), is_listed).or(step);
                }
                // An object that is deleted and created again was replaced, and keeps its document.
                What::Delete | What::Put(_) if document.is_some() && self.inputs.present.exists(id) => {
                    note(&mut self.out.notes, id, &["its existence".into()], "it exists again");
                }
                // A later change of this object decides about its document.
                _ if index + 1 < changes.len() && document.is_some() => {}
                What::Delete | What::Put(_) => {
                    let removes_document = self.delete(id, document.as_ref(), source);
                    if removes_document {
                        step = Some(What::Delete);
                    } else if let Some(uid) = terminating_uid
                        && self.out.after.missing.contains_key(id)
                    {
                        self.out.after.terminating.insert_mut(id.clone(), uid);
                    }
                }
                What::Refuse(_) => step = Some(what.clone()),
            }
        }

        self.out.steps.extend(step.map(|what| Step { id: id.clone(), what, seen: None }));
    }

    /// Records whether this version asks that its document be removed with it, also if it is not compared.
    fn note_request_to_prune(&mut self, id: &LiveId, what: &What) {
        let asks_to_prune = match what {
            What::Put(object) => Origin::attached(object).asks_to_prune,
            What::Refuse(_) => false,
            What::Delete => return,
        };
        self.out.after.update(id, |record| record.asks_to_prune = asks_to_prune);
    }

    /// Ignores an object that a class manages, and reports once that its document no longer decides (F79).
    fn leave_to_class(&mut self, id: &LiveId) {
        let is_reported = self.out.after.left_to_class.contains(id);
        self.forget(id);
        if self.inputs.folder.find(id).is_none() {
            return;
        }

        self.out.after.left_to_class.insert_mut(id.clone());
        if !is_reported {
            self.out.left_to_class.push(id.clone());
            // A newer commit can have removed the document.
            self.out.differs = true;
        }
    }

    /// Makes the object one that the target has never seen. Its hidden places have a record of their own, and stay.
    fn forget(&mut self, id: &LiveId) {
        self.out.after.clear_findings(id);
        self.out.after.set(id, None);
    }

    /// If an applier has healed the object, keeps the record of its last version in [`Decided::healed`].
    fn remember_healed_state(&mut self, id: &LiveId, changes: &[(&LiveId, What)], document: Option<&Value>) {
        let [edits @ .., (_, What::Put(object))] = changes else { return };
        let Inputs { present, options, .. } = self.inputs;
        let is_healed = edits
            .iter()
            .any(|(_, what)| matches!(what, What::Put(edit) if present.after(id, edit, &options.managers).is_healed));
        if !is_healed {
            return;
        }

        let before = self.out.after.records.get(id);
        let outcome = self.compare(LiveVersion::of(id, object), document, before, None);
        if outcome.write.is_none()
            && let Some(record) = outcome.record
        {
            let record = self.with_location(id, record, before);
            self.out.healed.insert(id.clone(), record);
        }
    }

    /// Updates the document, and returns what to write if it has changed.
    fn put(
        &mut self,
        id: &LiveId,
        object: &Arc<Value>,
        document: &mut Option<Value>,
        foreign: Option<&Record>,
        is_listed: bool,
    ) -> Option<What> {
        let Inputs { key, present, .. } = self.inputs;
        let Afterwards { later, is_healed } = present.after(id, object, &self.inputs.options.managers);
        let object = &**present.converted.get(id).unwrap_or(object);
        if let Some(document) = document {
            self.out.after.observe(key, id, document, Some(object));
        }
        let is_literal = document.as_ref().is_some_and(|document| self.is_literal(id, document));

        // Nothing is agreed in a namespace that was made again.
        let namespace_uid =
            self.out.after.bases.get(&Streamed::around(id)).and_then(|basis| basis.namespace_uid.as_ref());
        let moved_here = if document.is_some() { foreign } else { None };
        let mut before = self.out.after.records.get(id).or(moved_here).cloned();
        let is_of_former_namespace = |record: &mut Record| namespace_uid.is_some_and(|uid| !record.is_in(key, uid));
        let former_record = before.take_if(is_of_former_namespace);

        let version = LiveVersion {
            id,
            object,
            later,
            is_listed,
            escapes: !is_literal && self.is_substituted && can_be_substituted(id, object),
            is_literal,
            is_healed,
            only_replicas: self.only_replicas.contains(id),
        };
        let mut outcome = self.compare(version, document.as_ref(), before.as_ref(), foreign);
        if let Some((is_applied, document)) = outcome.is_applied.zip(document.as_ref()) {
            let found = &outcome.found.of_applier;
            self.out.after.learn(id, |hidden| hidden.observe_applier(key, [document, object], found, is_applied));
            self.is_substituted |= found.is_substituted;
        }

        self.hidden_values.extend(self.out.after.hidden(id).into_iter().flat_map(Hidden::values));

        // Its document must get the field by which the object has deleted itself.
        let is_gone = present.is_deleted(id) && !deletions::deletes_itself(key, Some(object), None);
        if outcome.write.is_some() && is_gone && !self.inputs.has_author() {
            return None;
        }

        for manager in std::mem::take(&mut outcome.found.unlisted) {
            self.unlisted.entry(manager).or_default().insert(id.clone());
        }
        self.hide(version, document.as_ref(), before.as_ref(), &mut outcome);
        // The history of the document outlives the namespace, because the applier can still apply an old commit.
        if let (Some(record), Some(former_record)) = (&mut outcome.record, former_record) {
            record.remember(former_record.earlier);
            record.withdrawn.extend(former_record.withdrawn);
        }
        self.record_outcome(version, &mut outcome, before.as_ref());

        let new_document = document.insert(outcome.write?);
        if is_literal {
            self.out.after.learn(id, |hidden| hidden.stays_literal(key, new_document));
            self.out.literal.insert(id.clone());
        }
        Some(What::Put(Arc::new(outcome.substituted.unwrap_or_else(|| new_document.clone()))))
    }

    fn compare(
        &self,
        version: LiveVersion<'_>,
        document: Option<&Value>,
        before: Option<&Record>,
        foreign: Option<&Record>,
    ) -> Outcome {
        let no_words = AppliedWords::default();
        let words = self.out.after.hidden(version.id).map_or(&no_words, |hidden| &hidden.words);
        compare(self.inputs, version, document, before, foreign, words)
    }

    /// Whether nothing replaces a `${NAME}` in the document.
    fn is_literal(&self, id: &LiveId, document: &Value) -> bool {
        let Some(hidden) = self.out.after.hidden(id) else { return false };
        hidden.is_literal(self.inputs.key, document) && !self.inputs.folder.is_overlay()
    }

    /// Reports the findings of an outcome, and moves its records and its conflict into the agreed state.
    fn record_outcome(&mut self, version: LiveVersion<'_>, outcome: &mut Outcome, before: Option<&Record>) {
        let id = version.id;

        // The applier's reset ends this conflict before anybody sees it.
        if version.is_healed
            && let Some((paths, why)) = outcome.conflict.as_ref().and_then(Conflict::withheld)
        {
            note(&mut self.out.undone, id, paths, &format!("{why}, and an applier has undone it"));
        }
        if outcome.overwrites {
            self.out.overwritten.insert(id.clone());
        }
        self.add_notes(id, outcome);
        self.out.differs |= outcome.differs;

        if is_secret(id)
            && let Some(record) = &mut outcome.record
            && let Some(new_document) = &outcome.write
        {
            record.document = document_hash(self.inputs.key, new_document);
        }
        let record = outcome.record.take().map(|record| self.with_location(id, record, before));
        self.out.after.set(id, record);

        if let Some(record) = outcome.foreign.take() {
            self.out.after.foreign.insert_mut(id.clone(), record);
        }
        if let Some(conflict) = outcome.conflict.take() {
            self.out.after.conflicts.insert_mut(id.clone(), conflict);
        }
    }

    fn add_notes(&mut self, id: &LiveId, outcome: &Outcome) {
        let found = &outcome.found;
        let notes = &mut self.out.notes;
        note(&mut self.out.undone, id, &found.undone, "an applier has undone it");
        note(notes, id, &found.variables, "the document has a variable there; change the value of the variable");
        note(notes, id, &found.nulls, "this null can only be added or removed by hand");
        note(notes, id, &found.injected, "admission has added that element");

        let warning = if outcome.is_request_refused {
            format!(
                "{id} gets no document in spite of {ADD_ANNOTATION}, because a tool, a controller or a class has made \
                 it, or it has the tracking marks of one; add its manifest in Git, and remove the annotation"
            )
        } else if outcome.foreign.is_some() && found.is_edited {
            format!(
                "the edits of {id} are not written, because the folder has no document for it. To add a hand-made object, \
                 annotate it with {ADD_ANNOTATION}=true. Otherwise check that spec.path is the folder with its manifest"
            )
        } else if outcome.has_anonymous_edit {
            format!(
                "the edit of {id} is not written, because the object has no managedFields that would show who made it; \
                 to keep the edit, make it in Git"
            )
        } else if !found.rolled_back.is_empty() {
            format!(
                "{id} may have been rolled back while it was not watched: Git has changed {:.300}, but a person has set \
                 the old value. The next apply brings the value of Git; to prevent that, revert its commit",
                first_few(&found.rolled_back, ", ")
            )
        } else {
            return;
        };
        self.out.not_written.push(warning);
    }

    /// Names the objects that a command or an unknown manager has changed.
    fn report_unlisted(&mut self) {
        for ((name, role), objects) in &self.unlisted {
            let advice = if *role == Role::Command {
                "only kubectl edit, patch, set, label, annotate and scale name their change. To keep it, make it in Git"
            } else {
                "it is not known as a person. If people use it, add it to spec.personManagers, and commit its earlier \
                 edits by hand. If it is a tool, add it to spec.ignoreManagers"
            };
            let objects: Vec<_> = objects.iter().map(LiveId::to_string).collect();
            for objects in objects.chunks(OBJECTS_PER_WARNING).map(|objects| objects.join(", ")) {
                self.out.not_written.push(format!(
                    "the field manager {name:?} has changed {objects}, and the change is not written to Git, because {advice}"
                ));
            }
        }
    }

    /// Whether Flux applies the object, and nothing has shown that it replaces the variables of the folder.
    fn may_be_substituted(&self, LiveVersion { id, object, .. }: LiveVersion<'_>) -> bool {
        !self.is_substituted && can_be_substituted(id, object) && Origin::attached(object).is_from_flux()
    }

    /// Withholds a write that would show what the target has hidden, or add a variable by accident (F62).
    fn hide(&self, version: LiveVersion<'_>, document: Option<&Value>, before: Option<&Record>, outcome: &mut Outcome) {
        let id = version.id;
        let key = self.inputs.key;
        let nothing_hidden = Hidden::default();
        let hidden = self.out.after.hidden(id).unwrap_or(&nothing_hidden);
        let revealed = |new: &Value| hidden.revealed(key, &self.hidden_values, document, new);

        // The folder engine refuses to edit a document that somebody else has encrypted, and says why.
        let is_refused = !is_secret(id) && document.is_some_and(|document| document["sops"].is_object());
        let new_document = if is_refused { None } else { outcome.write.as_ref() };
        let can_reveal = hidden.hides() || !self.hidden_values.is_empty();
        let revealed_paths = if can_reveal { new_document.map(revealed).unwrap_or_default() } else { Vec::new() };
        let new_variables = match new_document {
            Some(new) if self.may_be_substituted(version) => hidden.new_variables(key, document, new),
            _ => Vec::new(),
        };
        if !hidden.hides() && revealed_paths.is_empty() && new_variables.is_empty() {
            return;
        }

        // A key or a name that only the live object has can be the value of a variable.
        let document_text = LazyCell::new(|| document.map(Value::to_string).unwrap_or_default());
        let safe_path = |path: &String| {
            let is_stated = path.split(['.', '[', ']', '=', '"']).all(|part| document_text.contains(part));
            if is_stated { path.clone() } else { "a field that the document lacks".to_owned() }
        };

        let write_nothing = || {
            let record = if document.is_some() { before.map(Record::kept) } else { None };
            Outcome { record, differs: true, ..Outcome::default() }
        };
        // The number of replicas depends on no other field, so it need not wait for them (F63).
        let write_only_replicas = || {
            let scaled = self.compare(LiveVersion { only_replicas: true, ..version }, document, before, None);
            let is_safe = scaled.write.as_ref().zip(document).is_some_and(|(new, old)| {
                new["spec"]["replicas"] != old["spec"]["replicas"] && revealed(new).is_empty()
            });
            if is_safe { scaled } else { write_nothing() }
        };

        if new_document.is_some_and(|new| hidden.are_all_replaced(key, new, &revealed_paths)) {
            *outcome = Outcome { conflict: Some(Conflict::Replaced(revealed_paths)), ..write_only_replicas() };
        } else if !revealed_paths.is_empty() {
            *outcome = Outcome { conflict: Some(Conflict::Hidden(revealed_paths)), ..write_nothing() };
        } else if !new_variables.is_empty() {
            *outcome = Outcome { conflict: Some(Conflict::NewVariables(new_variables)), ..write_only_replicas() };
        } else if let Some(Conflict::Fields(paths)) = &outcome.conflict {
            let kind = if hidden.has_unseen() { Conflict::FieldsNearReplaced } else { Conflict::FieldsNearHidden };
            let conflict = Some(kind(paths.iter().map(safe_path).collect()));
            // The other half of a rename, or of a switch to `valueFrom`, would make the document invalid.
            if hidden.has_unseen() && outcome.write.is_some() {
                *outcome = write_only_replicas();
            }
            outcome.conflict = conflict;
        } else if let Some(Conflict::AppliedWords(paths)) = &mut outcome.conflict {
            *paths = paths.iter().map(safe_path).collect();
        }

        let MergeFindings { undone, variables, nulls, injected, rolled_back, .. } = &mut outcome.found;
        for paths in [undone, variables, nulls, injected, rolled_back] {
            *paths = paths.iter().map(safe_path).collect();
            paths.dedup();
        }
    }

    /// Adds where the object and its document are, as the proof for a later deletion (F50).
    fn with_location(&self, id: &LiveId, mut record: Record, before: Option<&Record>) -> Record {
        let Inputs { key, folder, .. } = self.inputs;
        if let Some(basis) = self.out.after.bases.get(&Streamed::around(id)) {
            record.namespace = basis.namespace_uid.as_ref().map(|uid| key.text(ROOT, uid));
            record.selection = Some(key.text(ROOT, &basis.selectors()));
        }

        let includers = includers(key, folder, id);
        let includer = match before {
            Some(before) if before.uid == record.uid && before.is_switched_off(&includers) => before.includer,
            _ => includers.last().copied(),
        };
        Record { includer, ..record }
    }

    /// Whether the document of a deleted object is removed now (F50).
    fn delete(&mut self, id: &LiveId, document: Option<&Value>, source: Source) -> bool {
        let Inputs { key, folder, present, options, prune, watched, .. } = self.inputs;
        // Its rule is gone. If another one selects the object, its first list finds the deletion.
        if watched.is_some_and(|watched| !watched.contains(&Streamed::around(id))) {
            return false;
        }
        let record = self.out.after.records.get(id).cloned();
        if document.is_some_and(|document| deletions::deletes_itself(key, Some(document), record.as_ref())) {
            return false;
        }

        self.out.after.set(id, None);
        let Some(document) = document else { return false };
        if record.as_ref().is_some_and(|record| was_managed(key, record, document)) {
            return false;
        }
        if *prune == Prune::Never {
            self.report_kept_document(id, record.as_ref());
            return false;
        }
        // Without a record, the document is newer than the object, unless a list has found that it is an old orphan.
        let Some(record) = record else { return source == Source::Guard };
        if record.is_switched_off(&includers(key, folder, id)) {
            note(
                &mut self.out.notes,
                id,
                &["its existence".into()],
                "a commit has taken its file out of the kustomization",
            );
            return false;
        }

        // A document that this batch has added is not in Git yet, so dropping it needs no request.
        if folder.find(id).is_some() && !deletions::is_requested(*prune, Some(&record)) {
            if source == Source::Guard {
                self.report_kept_document(id, Some(&record));
            } else {
                // It waits like any other deletion, so that it counts with those that have a request.
                self.out.after.set(id, Some(record));
                self.out.after.begin_wait(self.inputs, id);
            }
            return false;
        }

        let namespace = id.namespace.as_ref().and_then(|name| present.namespaces.get(name));
        let is_namespace_deleted = namespace.is_some_and(|uid| !uid.as_ref().is_some_and(|uid| record.is_in(key, uid)));
        let hash = document_hash(key, document);
        let is_unchanged = hash == record.document || hash == record.root().live;

        if is_namespace_deleted {
            self.out.after.set(id, Some(record));
            self.out.after.hold(id, Conflict::NamespaceDeleted);
        } else if record.is_held || (!is_unchanged && !options.keeps_live()) {
            self.out.after.set(id, Some(record));
            self.out.after.conflicts.insert_mut(id.clone(), Conflict::ObjectDeleted);
        } else if source != Source::Guard && folder.find(id).is_some() {
            self.out.after.set(id, Some(record));
            self.out.after.begin_wait(self.inputs, id);
        } else {
            if !is_unchanged {
                self.out.overwritten.insert(id.clone());
            }
            return true;
        }

        self.out.differs = true;
        false
    }

    /// Reports the document of a deleted object, if an apply would create the object again.
    fn report_kept_document(&mut self, id: &LiveId, record: Option<&Record>) {
        let Inputs { key, folder, .. } = self.inputs;
        let is_applied = record.is_some_and(|record| !record.is_switched_off(&includers(key, folder, id)));
        if is_applied && !is_unlisted(folder, id) {
            self.out.not_pruned.push(id.clone());
            // Usually a commit that is not fetched yet has removed the document, and an applier has pruned the object.
            self.out.differs = true;
        }
    }
}

/// Whether Flux would replace a `${NAME}` in this object, if it does so in the folder (F62).
fn can_be_substituted(id: &LiveId, object: &Value) -> bool {
    let is_off = |map: &str| object["metadata"][map][SUBSTITUTE_KEY] == "disabled";
    !(is_secret(id) || is_off("labels") || is_off("annotations"))
}

fn terminating_uid(what: &What) -> Option<String> {
    match what {
        What::Put(object) if what.is_terminating() => Some(Origin::attached(object).uid),
        _ => None,
    }
}

fn note(all: &mut Vec<String>, id: &LiveId, paths: &[String], why: &str) {
    if !paths.is_empty() && all.len() < MAX_NOTES {
        all.push(format!("{id}: the change of {:.300} is not written, because {why}", first_few(paths, ", ")));
    }
}
