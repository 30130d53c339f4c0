//! The state of one target in its worker.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::{Duration, Instant},
};

use jiff::Timestamp;
use nsclass_manifests::{
    folder::{Folder, Options},
    identity::LiveId,
    kinds::KindTable,
    verdict::{Finding, Verdict},
};
use nsclass_shared::text::few;

use super::shared_images::SharedImages;
use crate::{
    change::{Prune, Streamed, Target},
    git::Listing,
    merge::{self, Agreed, Key},
    report::{Refused, RefusedObject, State, TargetReport, verdict},
    store::Stored,
};

/// Limits the lists for a watch that keeps failing.
const RELIST_INTERVAL: Duration = Duration::from_mins(5);

/// The maximum number of refused objects in a report.
const MAX_SHOWN: usize = 10;

/// A target with its folder at the current tip.
#[derive(Debug)]
pub(crate) struct TargetState {
    pub(crate) spec: Arc<Target>,
    /// The validated folder, or `None` if it has not been read yet or does not exist.
    pub(crate) judged: Option<Judged>,
    /// Whether the spec has changed since the folder was validated.
    pub(crate) is_stale: bool,
    pub(crate) valid: State,
    pub(crate) verdict: Verdict,
    pub(crate) options: Arc<merge::Options>,
    pub(crate) agreed: Agreed,
    /// What is stored of the agreed state, once it is loaded.
    pub(crate) stored: Option<Stored>,
    /// Why the agreed state could not be loaded or saved.
    pub(crate) store_error: Option<String>,
    /// What the rules watch, if that is known.
    pub(crate) watched: Option<Arc<BTreeSet<Streamed>>>,
    /// When the ages of documents without an object were last checked.
    orphans_checked: Instant,
    pub(crate) refused: BTreeMap<LiveId, RefusedObject>,
    pub(crate) shared_images: SharedImages,
    /// What was resynced since changes were last dropped. Only there does the commit for a change contain nothing from
    /// other authors.
    pub(crate) resynced: BTreeSet<Streamed>,
    /// The kinds whose watch has failed, or whose changes were dropped, since their last list.
    pub(crate) interrupted: BTreeSet<Streamed>,
    /// The earliest time at which these are listed again for a waiting deletion.
    next_relist: Instant,
    /// The resync that is needed before the folder matches the live objects again.
    pub(crate) needed_resync: Option<NeededResync>,
    pub(crate) last_push: Option<(String, Timestamp)>,
    pub(crate) reported: Option<Reported>,
}

/// What was last reported about a target.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Reported {
    /// The report without the edits that wait.
    pub(crate) report: TargetReport,
    /// Whether its message has also said that edits wait for their commit.
    pub(crate) has_waiting_edits: bool,
}

/// A resync that a target needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct NeededResync {
    /// The reason.
    pub(crate) why: &'static str,
    /// Whether it was already requested.
    pub(crate) is_requested: bool,
}

/// A validated folder, with the inputs of the validation.
#[derive(Debug)]
pub(crate) struct Judged {
    pub(crate) folder: Arc<Folder>,
    pub(crate) listing: Arc<Listing>,
    /// The files of the whole repository, if the folder can be an overlay.
    pub(crate) repository: Option<Arc<Listing>>,
    /// The refusal for a kustomization that patches the folder from outside.
    pub(crate) patching_refusal: Option<Finding>,
    /// The kinds that the API server serves.
    pub(crate) served: Arc<KindTable>,
    /// These kinds, and those of the CRDs in the folder.
    pub(crate) kinds: Arc<KindTable>,
    pub(crate) options: Arc<Options>,
}

impl TargetState {
    pub(crate) fn new(spec: Arc<Target>, options: Arc<merge::Options>) -> Self {
        Self {
            spec,
            judged: None,
            is_stale: true,
            valid: verdict::scanning(),
            verdict: Verdict::unknown(),
            options,
            agreed: Agreed::default(),
            stored: None,
            store_error: None,
            watched: None,
            orphans_checked: Instant::now(),
            refused: BTreeMap::new(),
            shared_images: SharedImages::default(),
            resynced: BTreeSet::new(),
            interrupted: BTreeSet::new(),
            next_relist: Instant::now(),
            needed_resync: None,
            last_push: None,
            reported: None,
        }
    }

    /// The folder, if it is valid and may be written.
    pub(crate) fn writable(&self) -> Option<&Judged> {
        let is_loaded = self.stored.is_some() || self.options.owner.is_none();
        self.judged
            .as_ref()
            .filter(|judged| is_loaded && self.valid.status == Some(true) && judged.folder.verdict().is_valid())
    }

    /// Sets a changed spec. The folder must then be validated again.
    pub(crate) fn set_spec(&mut self, spec: Arc<Target>, options: Arc<merge::Options>) {
        self.options = options;
        // All watches start again.
        self.agreed.listed.clear();
        self.spec = spec;
        self.judged = None;
        self.is_stale = true;
    }

    /// The key for the agreed state. A state that never leaves the process needs no secret one.
    pub(crate) fn key(&self) -> Key {
        self.stored.as_ref().map_or_else(|| Key::new(&[]), |stored| stored.key.clone())
    }

    /// Tells the agreed state about a new folder, with the objects that have changed in it if these are known.
    pub(crate) fn follow_folder(&mut self, edited: Option<&[LiveId]>) {
        if let Some(folder) = self.writable().map(|judged| judged.folder.clone()) {
            self.agreed.follow(&self.key(), &folder, edited, Instant::now());
        }
    }

    /// Sets what the rules watch. Refusals and conflicts end with their rule.
    pub(crate) fn set_watched(&mut self, watched: &Arc<BTreeSet<Streamed>>) {
        self.refused.retain(|id, _| watched.iter().any(|streamed| streamed.covers(id)));
        self.agreed.retain_watched(watched);
        self.interrupted.retain(|kind| watched.contains(kind));
        let before = self.watched.replace(watched.clone());
        if watched.is_empty() {
            // No watch would answer, and each new one begins with a list.
            self.needed_resync = None;
        } else if !self.agreed.missing.is_empty() && before.is_some_and(|before| !before.is_subset(watched)) {
            self.need_resync("deletions were waiting for a kind that is no longer watched");
        }
    }

    /// Whether an object waits for something that a commit can resolve.
    pub(crate) fn waits_for_commit(&self) -> bool {
        !self.agreed.conflicts.is_empty() || self.refused.values().any(|refused| refused.category != "secret")
    }

    /// Whether the commit for a change of this object contains nothing from other authors.
    pub(crate) fn has_single_author(&self, id: &LiveId) -> bool {
        self.needed_resync.is_none()
            && !self.refused.contains_key(id)
            && self.resynced.iter().any(|streamed| streamed.covers(id))
    }

    /// Records that a resync is needed.
    pub(crate) fn need_resync(&mut self, why: &'static str) {
        self.resynced.clear();
        self.needed_resync = Some(NeededResync { why, is_requested: false });
    }

    /// Returns the reason for a resync that must be requested now, and marks it as requested. The folder must be
    /// writable.
    pub(crate) fn take_resync_request(&mut self) -> Option<&'static str> {
        let since = std::mem::replace(&mut self.orphans_checked, Instant::now());
        if self.spec.prune == Prune::Always && self.agreed.has_new_orphans(since, self.orphans_checked) {
            self.need_resync("a document has had no object for an hour");
        }

        // A watch can resume without a list, and nothing then tells when it has caught up.
        if self.agreed.waits_for_list() && !self.interrupted.is_empty() && self.next_relist <= Instant::now() {
            self.next_relist = Instant::now() + RELIST_INTERVAL;
            self.need_resync("a deletion waits for a kind whose watch has failed");
        }

        let is_writable = self.writable().is_some();
        let needed = self.needed_resync.as_mut().filter(|needed| is_writable && !needed.is_requested)?;
        needed.is_requested = true;
        Some(needed.why)
    }

    /// Says how many of the watched objects have a document.
    pub(crate) fn coverage(&self) -> String {
        self.judged.as_ref().map(|judged| self.agreed.coverage(&judged.folder)).unwrap_or_default()
    }

    /// Names the files of live objects that the folder does not build, if there are any (folders.md F35).
    pub(crate) fn unbuilt_message(&self) -> Option<String> {
        let unbuilt = self.judged.as_ref()?.folder.unbuilt().filter(|(id, ..)| self.agreed.is_live(id));
        let sentences: Vec<_> =
            unbuilt.map(|(_, file, kustomization)| format!("{kustomization} does not list {file}")).collect();
        if sentences.is_empty() {
            return None;
        }
        Some(format!(
            "the folder does not build every object: {}. List each file there, and set newFiles: Contextual, so that \
             later files are listed",
            few(sentences, MAX_SHOWN, "; ")
        ))
    }

    /// The refused objects for a report.
    pub(crate) fn refusals(&self) -> Refused {
        let mut all: Vec<&RefusedObject> = self.refused.values().collect();
        all.sort();
        Refused {
            count: all.len(),
            secrets: all.iter().filter(|refused| refused.category == "secret").count(),
            first: all.into_iter().take(MAX_SHOWN).cloned().collect(),
        }
    }
}
