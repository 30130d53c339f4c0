//! Decides about one version of a live object (folders.md F37, F57).
//!
//! It compares three things: the live object, its document in Git, and its [`Record`], which is the state in which the
//! two last agreed. An applier is a tool that applies the documents, such as Flux.

use std::mem::take;

use nsclass_manifests::{field_path::FieldPath, live, plan::stamp};
use nsclass_shared::api::Add;
use serde_json::{Value, json};

use super::{
    classes::is_reserved,
    conflict::Conflict,
    documents::{IDENTITY, content, document_hash, is_secret},
    fields::{Merge, MergeFindings, Sides},
    hidden::{escape, words::AppliedWords},
    key::{ABSENT, UNKNOWN},
    managers::Role,
    options::Inputs,
    origin::Origin,
    present::LiveVersion,
    record::{ROOT, Record},
    shape::{PathStep, substituted},
    writers::{Writer, Writers},
};

/// The decision about an object.
#[derive(Default)]
#[allow(clippy::struct_excessive_bools, reason = "they are independent findings")]
pub(super) struct Outcome {
    /// What the document must become, if it changes.
    pub(super) write: Option<Value>,
    /// The same with the live values of its variables. The folder engine keeps the variables, and needs their values to
    /// refuse a change that copies one (F42).
    pub(super) substituted: Option<Value>,
    /// The agreed state once that is written. An object that has no document and gets none has no state.
    pub(super) record: Option<Record>,
    /// The state of an object without a document.
    pub(super) foreign: Option<Record>,
    /// What the merge of its fields has found to report and to hide.
    pub(super) found: MergeFindings,
    pub(super) conflict: Option<Conflict>,
    /// Whether it asks for a document that it cannot get, because nobody has made it by hand.
    pub(super) is_request_refused: bool,
    /// Whether it has a change that is not written, because nothing shows who writes the object.
    pub(super) has_anonymous_edit: bool,
    /// Whether the live object has won a conflict.
    pub(super) overwrites: bool,
    /// Whether Git stays although the live object differs.
    pub(super) differs: bool,
    /// If it was compared field by field: whether a tool has written this version.
    pub(super) is_applied: Option<bool>,
}

/// Compares a version with the rendered document and the agreed state. `foreign` is the state without a document.
pub(super) fn compare(
    inputs: &Inputs<'_>,
    version: LiveVersion<'_>,
    document: Option<&Value>,
    record: Option<&Record>,
    foreign: Option<&Record>,
    words: &AppliedWords,
) -> Outcome {
    let LiveVersion { id, object, later, is_healed, .. } = version;
    let origin = Origin::attached(object);
    let uid = inputs.key.text(ROOT, &origin.uid);
    // An object that was created again and has no document is a new one, so the old record does not count.
    let record = record.filter(|record| document.is_some() || record.uid == uid || record.fields.is_empty());
    let empty_record = Record::default();
    let before = record.unwrap_or(&empty_record);

    let cleaned = |object| comparable(inputs, live::clean(object, None), None);
    let live = cleaned(object);
    let writers = Writers::new(inputs, version, &live, &origin, before);

    let later_origin = later.map(Origin::attached);
    let written_later =
        |has_role| later_origin.as_ref().map(|later| inputs.options.managers.last_write(later, has_role));
    let is_overwritten = is_healed || written_later(Role::is_tool) > Some(writers.applied_at);
    // If the author is known, each person's change keeps its commit, unless it was taken back (F52).
    let is_undone = |present: &Value| inputs.key.value(ROOT, Some(present)) == before.root().live;
    let present = later.map(cleaned).filter(|present| !inputs.has_author() || is_overwritten || is_undone(present));
    let present = present.as_ref().unwrap_or(&live);

    let is_untouched_default_account =
        origin.is_default_account && (origin.managers.is_empty() || live == json!({"metadata": {}}));
    let is_derived = origin.is_derived || is_untouched_default_account || is_reserved(inputs.present, object);
    let is_made_by_hand = !is_derived && !origin.is_tracked && writers.is_made_by_hand();
    let may_add = is_made_by_hand && (origin.asks_to_add || inputs.options.add == Add::Always);
    // A document that a commit has deleted comes back only for a new request.
    let is_asked_again = origin.asks_to_add && !before.asks_to_add && !before.fields.is_empty();
    // A later version can have taken back the request, or a password. Only a known author gets a commit before that.
    let is_edited_later = written_later(|role| role == Role::Person) > Some(writers.edited_at);
    let is_final = !is_healed && (later.is_none() || (inputs.has_author() && is_edited_later));

    let is_secret = is_secret(id);
    let comparison =
        Comparison { inputs, version, live: &live, present, before, writers: &writers, words, uid, is_secret };
    let mut outcome = match document {
        None if may_add && is_final && (record.is_none() || is_asked_again) => comparison.write_whole(),
        None if record.is_some() => comparison.without_document(may_add),
        None if is_derived => Outcome::default(),
        None => {
            let is_edited = foreign.filter(|earlier| earlier.uid == uid).is_some_and(|before| {
                let writers = &Writers::new(inputs, version, &live, &origin, before);
                Comparison { before, writers, ..comparison }.merge(&live, &live).2.is_edited
            });
            let found = MergeFindings { is_edited, ..MergeFindings::default() };
            Outcome { foreign: comparison.foreign_record(), found, differs: true, ..Outcome::default() }
        }
        // The folder engine refuses an object of another API version, and says why.
        Some(document) if document["apiVersion"] != object["apiVersion"] => comparison.write_whole(),
        Some(document) if comparison.is_secret || document["sops"].is_object() => comparison.encrypted(document),
        Some(document) => comparison.by_field(document),
    };

    if let Some(record) = &mut outcome.record {
        record.is_from_gitops = origin.is_from_gitops();
        record.asks_to_add = origin.asks_to_add && (is_final || before.asks_to_add);
        record.asks_to_prune = origin.asks_to_prune;
    }
    // Controllers copy annotations, and such a copy is nobody's request.
    let is_asked_by_hand = origin.asks_to_add && writers.edited_at > 0;
    outcome.is_request_refused = is_asked_by_hand && !is_made_by_hand && document.is_none() && record.is_none();
    outcome.has_anonymous_edit = origin.managers.is_empty()
        && document.is_some()
        && outcome.differs
        && inputs.key.value(ROOT, Some(&live)) != before.root().live;
    // An undone change is reported only if a tool has undone it, not if a person has.
    if !is_overwritten {
        outcome.found.undone.clear();
    }
    outcome
}

/// The content of a live object, with the ignored fields as the document has them.
fn comparable(inputs: &Inputs<'_>, mut live: Value, document: Option<&Value>) -> Value {
    inputs.options.fields.iter().for_each(|pattern| pattern.reset(&mut live, document));
    content(live)
}

/// The inputs for comparing one version with its document.
struct Comparison<'a> {
    inputs: &'a Inputs<'a>,
    version: LiveVersion<'a>,
    /// The [`comparable`] content of this version.
    live: &'a Value,
    /// The comparable content of the version that counts as current, which is usually the latest one.
    present: &'a Value,
    /// The last agreed state.
    before: &'a Record,
    writers: &'a Writers<'a>,
    words: &'a AppliedWords,
    uid: u64,
    is_secret: bool,
}

impl Comparison<'_> {
    /// The live object as this document would state it.
    fn wanted(&self, document: Option<&Value>) -> Value {
        let mut wanted = live::for_document(self.version.object, document);
        if self.writers.is_complete {
            live::restore_ports(&mut wanted, self.version.object);
        }
        if self.version.escapes {
            escape(&mut wanted, document.as_slice());
        }
        comparable(self.inputs, wanted, document)
    }

    fn by_field(&self, document: &Value) -> Outcome {
        let wanted = self.wanted(Some(document));
        let (merged, record, mut found) = self.merge(&content(document.clone()), &wanted);

        let conflict = if !found.with_applied_words.is_empty() {
            Some(Conflict::AppliedWords(take(&mut found.with_applied_words)))
        } else if found.conflicts.len() > found.removed.len() {
            Some(Conflict::Fields(take(&mut found.conflicts)))
        } else if !found.removed.is_empty() {
            Some(Conflict::Removed(take(&mut found.removed)))
        } else {
            found.is_scaled.then_some(Conflict::Replicas)
        };

        Outcome {
            substituted: found.is_changed.then(|| self.with_identity(substituted(&merged, Some(&wanted)))),
            write: found.is_changed.then(|| self.with_identity(merged)),
            record: Some(record),
            conflict,
            overwrites: found.overwrites,
            differs: found.differs,
            is_applied: Some(self.writers.applied_at > self.before.applied && !self.version.is_listed),
            found,
            ..Outcome::default()
        }
    }

    /// Writes the whole object.
    fn write_whole(&self) -> Outcome {
        let writers = self.writers.with_commands_as_people();
        let mut wanted = self.wanted(None);
        let keys = ["spec", "replicas"];
        let replicas = FieldPath::keys(&keys);
        let scaled_by = writers.of(&keys.map(|key| PathStep::Key(key.into())), replicas.find(&wanted));
        if scaled_by != Writer::Person {
            replicas.remove(&mut wanted);
        }

        let new_content = writers.owned(&mut Vec::new(), &wanted, Some(self.live));
        let (_, mut record, MergeFindings { injected, .. }) = self.merge(&new_content, &wanted);
        let found = MergeFindings { injected, ..MergeFindings::default() };
        let replicas_path = keys.iter().fold(ROOT, |path, key| self.inputs.key.text(path, key));
        for field in record.fields.iter_mut().filter(|field| field.path == replicas_path) {
            field.is_equal = false;
        }

        // A Secret is encrypted as it is, with its defaults.
        let new_content = if self.is_secret { self.live.clone() } else { new_content };
        Outcome { write: Some(self.with_identity(new_content)), record: Some(record), found, ..Outcome::default() }
    }

    /// The state of an object that has never had a document. If one comes with other values, the live ones must not
    /// pass for those of an earlier commit (F63).
    fn foreign_record(&self) -> Option<Record> {
        let mut record = self.write_whole().record?;
        for field in record.fields.iter_mut().filter(|field| field.git != ABSENT) {
            field.git = UNKNOWN;
        }
        Some(record)
    }

    /// A commit has deleted the document, and the object still exists.
    fn without_document(&self, may_add: bool) -> Outcome {
        let (_, mut record, found) = self.merge(self.live, self.live);
        if found.is_edited {
            return self.conflict(Conflict::DocumentDeleted, may_add);
        }
        for field in &mut record.fields {
            // The deleted document says nothing about a value that has changed since.
            let unchanged = self.before.field(field.path).filter(|before| before.live == field.live);
            field.git = unchanged.map_or(UNKNOWN, |before| before.git);
            field.is_equal = false;
        }
        record.document = self.before.document;
        Outcome { record: Some(record), differs: true, ..Outcome::default() }
    }

    /// The document can only be replaced as a whole (F39).
    fn encrypted(&self, document: &Value) -> Outcome {
        let (_, mut record, found) = self.merge(self.live, self.live);
        let hash = document_hash(self.inputs.key, document);

        let metadata = |key: &str| self.version.object["metadata"][key].as_str().unwrap_or_default();
        let version = format!("{}@{} ", metadata("uid"), metadata("resourceVersion"));
        let mark = stamp(document);
        let is_stamped_with_this_version =
            self.before.fields.is_empty() && mark.is_some_and(|mark| mark.starts_with(&version));

        let git_changed = !is_stamped_with_this_version && hash != self.before.document;
        let live_changed = !is_stamped_with_this_version && record.root().live != self.before.root().live;
        // A removed key has no manager.
        let remover = if found.is_changed_by_tool { Writer::Applier } else { self.writers.remover };
        let is_edited = live_changed && (found.is_edited || remover == Writer::Person);
        let has_other_recipients = mark.is_some_and(|mark| !mark.ends_with(self.inputs.recipients));

        if is_edited && self.inputs.key.value(ROOT, Some(self.present)) == self.before.root().live {
            let found = MergeFindings { undone: vec!["its content".into()], ..MergeFindings::default() };
            return Outcome { record: Some(self.before.kept()), found, ..Outcome::default() };
        }
        // The folder engine refuses to replace a document without our mark, and says why.
        if is_edited && git_changed && mark.is_some() {
            return self.conflict(Conflict::Encrypted, true);
        }
        if is_edited || (has_other_recipients && !git_changed && !live_changed) {
            return self.write_whole();
        }

        if live_changed && !git_changed && remover == Writer::Unrecorded {
            return Outcome { overwrites: false, ..self.conflict(Conflict::Removed(vec!["a key".into()]), true) };
        }

        let is_applied = live_changed || matches!(self.writers.remover, Writer::Applier | Writer::Unclear);
        record.document = if git_changed && !is_applied { self.before.document } else { hash };
        let mut outcome = Outcome { record: Some(record), differs: live_changed, ..Outcome::default() };
        if live_changed && !git_changed {
            outcome.found.unlisted.extend(self.writers.unlisted(&[], false));
        }
        outcome
    }

    /// A conflict about the whole object.
    fn conflict(&self, conflict: Conflict, may_write: bool) -> Outcome {
        if may_write && self.inputs.options.keeps_live() {
            return Outcome { overwrites: true, ..self.write_whole() };
        }
        Outcome { record: Some(self.before.kept()), conflict: Some(conflict), differs: true, ..Outcome::default() }
    }

    fn merge(&self, git: &Value, wanted: &Value) -> (Value, Record, MergeFindings) {
        let Self { inputs, version, before, writers, words, uid, .. } = *self;
        let merge =
            Merge { inputs, version, before, writers, words, path: Vec::new(), found: MergeFindings::default() };
        let (merged, mut found) = merge.run(Sides {
            git: Some(git),
            live: Some(self.live),
            wanted: Some(wanted),
            present: Some(self.present),
        });

        let fields = take(&mut found.fields).into();
        let is_held = before.is_held && before.uid == uid;
        let mut record = Record {
            uid,
            applied: writers.applied_at,
            edited: writers.edited_at,
            // The write that has made an open change must still look new when that change is decided again.
            writes: if found.has_open_edit { before.writes.clone() } else { writers.writes() },
            seen_writes: writers.writes(),
            is_held,
            fields,
            ..Record::default()
        };
        record.document = if record.root().git == UNKNOWN { before.document } else { record.root().git };

        let is_live = |path: &u64| record.field(*path).is_some_and(|field| field.live != ABSENT);
        record.withdrawn = before.withdrawn.iter().copied().filter(is_live).collect();
        record.earlier.clone_from(&before.earlier);
        record.remember(take(&mut found.replaced));
        // The merge does not visit the fields inside an item that a side has lost.
        let lost = before.fields.iter().filter(|field| field.shape == 0 && record.field(field.path).is_none());
        record.remember(lost.map(|field| field.git).collect::<Vec<_>>());
        (merged, record, found)
    }

    /// Adds the identity of the live object, and for a Secret the version that its document records.
    fn with_identity(&self, mut content: Value) -> Value {
        if !content["metadata"].is_object() {
            content["metadata"] = json!({});
        }
        let version: &[&[&str]] =
            if self.is_secret { &[&["metadata", "uid"], &["metadata", "resourceVersion"]] } else { &[] };
        for path in IDENTITY.iter().chain(version).map(|path| FieldPath::keys(path)) {
            if let Some(value) = path.find(self.version.object) {
                path.set(&mut content, value.clone());
            }
        }
        live::state_ports(&mut content);
        content
    }
}
