//! Decides about one version of a live object (folders.md F37, F57).
//!
//! It compares three things: the live object, its document in Git, and its [`Record`], which is the state in which the
//! two last agreed. An applier is a tool that applies the documents, such as Flux.

use std::mem::take;

use nsclass_manifests::{field_path::FieldPath, identity::LiveId, live, plan::stamp};
use serde_json::{Value, json};

use super::{
    classes::is_reserved,
    conflict::Conflict,
    documents::{IDENTITY, content, document_hash, is_secret},
    fields::{Merge, MergeFindings, Sides},
    going_back::{GoingBack, can_be_rolled_back, note_stated},
    hidden::escape,
    key::{ABSENT, UNKNOWN},
    managers::Role,
    options::Inputs,
    origin::{Manager, Origin},
    record::{ROOT, Record},
    shape::{PathStep, substituted},
    unseen::OfApplier,
    writers::{Writer, Writers, owns_any},
};

/// The groups with a dot whose defaults the folder engine knows.
const BUILT_IN: [&str; 2] = ["networking.k8s.io", "rbac.authorization.k8s.io"];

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
    /// The state of an applier's object without a document.
    pub(super) foreign: Option<Record>,
    /// The paths of a person's changes that an applier has undone since.
    pub(super) undone: Vec<String>,
    /// The paths at which a person has only changed the value of a variable.
    pub(super) variables: Vec<String>,
    /// The paths at which a null cannot be written or removed.
    pub(super) nulls: Vec<String>,
    /// The paths of elements that are left out, because admission has added them.
    pub(super) injected: Vec<String>,
    /// The paths at which a person may have rolled back a commit while the object was not watched.
    pub(super) rolled_back: Vec<String>,
    pub(super) conflict: Option<Conflict>,
    /// Whether it gets no document only because it has the marks of an applier that has not written it.
    pub(super) is_copy: bool,
    /// The field managers that have set some of its content, and that are on no list.
    pub(super) unknown_managers: Vec<String>,
    /// Whether it has a change that is not written, because nothing shows who writes the object.
    pub(super) has_anonymous_edit: bool,
    /// Whether the live object has won a conflict.
    pub(super) overwrites: bool,
    /// Whether Git stays although the live object differs.
    pub(super) differs: bool,
    /// What the comparison with the document has shown of the applier, and whether that has written this version.
    pub(super) of_applier: Option<(OfApplier, bool)>,
}

/// One version of a live object, from an event or a list.
#[derive(Clone, Copy)]
#[allow(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub(super) struct LiveVersion<'a> {
    pub(super) id: &'a LiveId,
    pub(super) object: &'a Value,
    /// The latest version, if this one is not.
    pub(super) later: Option<&'a Value>,
    pub(super) is_listed: bool,
    /// Whether its texts must be escaped, because its document is substituted.
    pub(super) escapes: bool,
    /// Whether nothing replaces a `${NAME}` in its document.
    pub(super) is_literal: bool,
    /// Whether an applier has reset the object within the commit window. Then `later` is the last version before that.
    pub(super) is_healed: bool,
    /// Whether this target has removed a document of an earlier object with its name.
    pub(super) had_document: bool,
    /// Whether all changes but that of `spec.replicas` stay open.
    pub(super) only_replicas: bool,
}

/// Compares a version with the rendered document and the agreed state.
pub(super) fn compare(
    inputs: &Inputs<'_>,
    version: LiveVersion<'_>,
    document: Option<&Value>,
    record: Option<&Record>,
) -> Outcome {
    let LiveVersion { id, object, later, is_listed, is_healed, .. } = version;
    let origin = Origin::attached(object);
    let uid = inputs.key.text(ROOT, &origin.uid);
    // An object that was created again and has no document is a new one, so the old record does not count.
    let record = record.filter(|record| document.is_some() || record.uid == uid || record.fields.is_empty());
    let empty_record = Record::default();
    let before = record.unwrap_or(&empty_record);

    let cleaned = |object| comparable(inputs, live::clean(object, None), None);
    let live = cleaned(object);
    let writers = Writers::new(&live, &origin, &inputs.options.managers, before.applied, is_listed)
        .with_version_and_autoscaler(&object["apiVersion"], inputs.present.is_autoscaled(id, object));

    let is_overwritten = is_healed
        || later.is_some_and(|later| {
            let origin = Origin::attached(later);
            Writers::new(later, &origin, &inputs.options.managers, writers.applied_at, false).remover != Writer::Person
        });
    // If the author is known, each person's change keeps its commit, unless it was taken back (F52).
    let is_undone = |present: &Value| inputs.key.value(ROOT, Some(present)) == before.root().live;
    let present = later.map(cleaned).filter(|present| !inputs.has_author() || is_overwritten || is_undone(present));
    let present = present.as_ref().unwrap_or(&live);

    let is_untouched_default_account = origin.is_default_account && live == json!({"metadata": {}});
    let is_derived = origin.is_derived || is_untouched_default_account || is_reserved(inputs.present, object);
    let is_copy = origin.is_tracked && !version.had_document && !writers.is_from_applier();
    let may_create = !is_derived && !is_copy && !writers.is_from_applier() && writers.shows_person();

    let is_secret = is_secret(id);
    let comparison = Comparison { inputs, version, live: &live, present, before, writers: &writers, uid, is_secret };
    let mut outcome = match document {
        None if record.is_some() => comparison.without_document(may_create),
        None if may_create => comparison.write_whole(),
        None if is_derived => Outcome::default(),
        None => {
            // No document has stated its values, so a rollback must not count them as seen.
            let foreign = comparison.write_whole().record.map(|record| Record { stated: Vec::new(), ..record });
            Outcome { foreign, is_copy, differs: true, ..Outcome::default() }
        }
        // The folder engine refuses an object of another API version, and says why.
        Some(document) if document["apiVersion"] != object["apiVersion"] => comparison.write_whole(),
        Some(document) if comparison.is_secret || document["sops"].is_object() => comparison.encrypted(document),
        Some(document) => comparison.by_field(document),
    };

    if let Some(record) = &mut outcome.record {
        record.is_from_gitops = origin.is_from_gitops();
        record.asks_to_prune = origin.asks_to_prune;
    }
    if document.is_some() || !is_derived {
        let is_unknown = |manager: &&Manager| inputs.options.managers.role(manager, &origin) == Role::Unknown;
        let unknown = origin.managers.iter().filter(is_unknown).filter(|manager| owns_any(&manager.fields, &live));
        outcome.unknown_managers = unknown.map(|manager| manager.name.clone()).collect();
    }
    outcome.has_anonymous_edit =
        origin.is_anonymous() && outcome.differs && inputs.key.value(ROOT, Some(&live)) != before.root().live;
    // An undone change is reported only if an applier has undone it, not if a person has.
    if !is_overwritten {
        outcome.undone.clear();
    }
    outcome
}

/// Whether a person has changed an object without a document, since it had this state.
pub(super) fn is_edited_since(inputs: &Inputs<'_>, version: LiveVersion<'_>, before: &Record) -> bool {
    let LiveVersion { id, object, is_listed, .. } = version;
    let origin = Origin::attached(object);
    let uid = inputs.key.text(ROOT, &origin.uid);
    let live = &comparable(inputs, live::clean(object, None), None);
    if uid != before.uid || inputs.key.value(ROOT, Some(live)) == before.root().live {
        return false;
    }

    let writers = &Writers::new(live, &origin, &inputs.options.managers, before.applied, is_listed)
        .with_version_and_autoscaler(&object["apiVersion"], inputs.present.is_autoscaled(id, object));
    let comparison =
        Comparison { inputs, version, live, present: live, before, writers, uid, is_secret: is_secret(id) };
    let (.., found) = comparison.merge(live, live);
    shows_edit(&found, writers)
}

/// Whether a person has made the change that a merge of an object with itself has found.
fn shows_edit(found: &MergeFindings, writers: &Writers<'_>) -> bool {
    // A removal has no manager.
    found.is_edited || (writers.remover == Writer::Person && !found.is_changed_by_tool)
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
        let (outcome, going_back) = self.merge_fields(document);
        let conflicts = if let Some(Conflict::Fields(paths)) = &outcome.conflict { &paths[..] } else { &[] };
        let Some(conflict) = going_back.conflict(conflicts) else { return outcome };

        // An older state is written whole or not at all. The number of replicas depends on no other field.
        let only_replicas = Comparison { version: LiveVersion { only_replicas: true, ..self.version }, ..*self };
        let (mut held, _) = only_replicas.merge_fields(document);
        let is_scaled = held.write.as_ref().is_some_and(|new| new["spec"]["replicas"] != document["spec"]["replicas"]);
        if !is_scaled {
            held = Outcome { record: Some(self.before.clone()), of_applier: held.of_applier, ..Outcome::default() };
        }
        if let Some(record) = &mut held.record {
            record.unproven = going_back.unproven.iter().map(|(path, _)| *path).collect();
        }
        Outcome { conflict: Some(conflict), differs: true, ..held }
    }

    fn merge_fields(&self, document: &Value) -> (Outcome, GoingBack) {
        let wanted = self.wanted(Some(document));
        let stated = content(document.clone());
        let (merged, mut record, mut found) = self.merge(&stated, &wanted);
        self.note_stated(&mut record, &stated);
        if found.is_changed {
            self.note_stated(&mut record, &merged);
        }

        let conflicts = take(&mut found.conflicts);
        let conflict = if !conflicts.is_empty() {
            Some(Conflict::Fields(conflicts))
        } else if found.is_scaled {
            Some(Conflict::Replicas)
        } else {
            None
        };

        let outcome = Outcome {
            substituted: found.is_changed.then(|| self.with_identity(substituted(&merged, Some(&wanted)))),
            write: found.is_changed.then(|| self.with_identity(merged)),
            record: Some(record),
            undone: take(&mut found.undone),
            variables: take(&mut found.variables),
            nulls: take(&mut found.nulls),
            injected: take(&mut found.injected),
            rolled_back: if self.version.is_listed { take(&mut found.rolled_back) } else { Vec::new() },
            conflict,
            overwrites: found.overwrites,
            differs: found.differs,
            of_applier: Some((found.of_applier, self.writers.remover == Writer::Applier)),
            ..Outcome::default()
        };
        (outcome, found.going_back)
    }

    fn note_stated(&self, record: &mut Record, document: &Value) {
        if can_be_rolled_back(self.version.id) {
            note_stated(self.inputs.key, record, document);
        }
    }

    /// Writes the whole object.
    fn write_whole(&self) -> Outcome {
        let mut wanted = self.wanted(None);
        let keys = ["spec", "replicas"];
        let replicas = FieldPath::keys(&keys);
        let scaled_by = self.writers.of(&keys.map(|key| PathStep::Key(key.into())), replicas.find(&wanted));
        if scaled_by != Writer::Person {
            replicas.remove(&mut wanted);
        }

        let new_content = self.writers.owned(&mut Vec::new(), &wanted, Some(self.live));
        let (_, mut record, MergeFindings { injected, .. }) = self.merge(&new_content, &wanted);
        self.note_stated(&mut record, &new_content);
        let replicas_path = keys.iter().fold(ROOT, |path, key| self.inputs.key.text(path, key));
        for field in record.fields.iter_mut().filter(|field| field.path == replicas_path) {
            field.is_equal = false;
        }

        // A Secret is encrypted as it is, with its defaults.
        let new_content = if self.is_secret { self.live.clone() } else { new_content };
        Outcome { write: Some(self.with_identity(new_content)), record: Some(record), injected, ..Outcome::default() }
    }

    /// A commit has deleted the document, and the object still exists.
    fn without_document(&self, may_create: bool) -> Outcome {
        let (_, mut record, found) = self.merge(self.live, self.live);
        if found.is_edited {
            return self.conflict(Conflict::DocumentDeleted, may_create);
        }
        for field in &mut record.fields {
            field.git = self.before.field(field.path).map_or(UNKNOWN, |before| before.git);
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
        let is_edited = live_changed && shows_edit(&found, self.writers);
        let has_other_recipients = mark.is_some_and(|mark| !mark.ends_with(self.inputs.recipients));

        if is_edited && self.inputs.key.value(ROOT, Some(self.present)) == self.before.root().live {
            return Outcome {
                record: Some(self.before.clone()),
                undone: vec!["its content".into()],
                ..Outcome::default()
            };
        }
        // The folder engine refuses to replace a document without our mark, and says why.
        if is_edited && git_changed && mark.is_some() {
            return self.conflict(Conflict::Encrypted, true);
        }
        if is_edited || (has_other_recipients && !git_changed && !live_changed) {
            return self.write_whole();
        }

        let is_applied = live_changed || self.writers.remover != Writer::Person;
        record.document = if git_changed && !is_applied { self.before.document } else { hash };
        Outcome { record: Some(record), differs: live_changed, ..Outcome::default() }
    }

    /// A conflict about the whole object.
    fn conflict(&self, conflict: Conflict, may_write: bool) -> Outcome {
        if may_write && self.inputs.options.keeps_live() {
            return Outcome { overwrites: true, ..self.write_whole() };
        }
        Outcome { record: Some(self.before.clone()), conflict: Some(conflict), differs: true, ..Outcome::default() }
    }

    fn merge(&self, git: &Value, wanted: &Value) -> (Value, Record, MergeFindings) {
        let Self { inputs, before, writers, uid, .. } = *self;
        let keeps_live = inputs.options.keeps_live();
        let merge = Merge {
            key: inputs.key,
            before,
            writers,
            keeps_live,
            is_overlay: inputs.folder.is_overlay(),
            is_literal: self.version.is_literal,
            is_healed: self.version.is_healed,
            is_custom: self.version.id.group.contains('.') && !BUILT_IN.contains(&&*self.version.id.group),
            can_be_rolled_back: can_be_rolled_back(self.version.id),
            only_replicas: self.version.only_replicas,
            path: Vec::new(),
            found: MergeFindings::default(),
        };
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
            edited: writers.edited_at(),
            // The write that has made an open change must still look new when that change is decided again.
            writes: if found.has_open_edit { before.writes.clone() } else { writers.writes(inputs.key) },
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
        record.stated.clone_from(&before.stated);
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
