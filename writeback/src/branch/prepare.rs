//! Computes the changed files for a batch with the folder engine, without I/O (folders.md F30 to F39).

use std::{
    collections::{BTreeMap, HashSet},
    sync::Arc,
};

use nsclass_manifests::{
    folder::{Folder, Options},
    identity::LiveId,
    kinds::Kinds,
    path::FolderPath,
    plan::{self, Override, Plan, Policy, Refusal},
};

use super::{
    seal::{AllSealed, Sealed},
    written::{self, Written},
};
use crate::{
    change::What,
    merge::Decided,
    report::RefusedObject,
    spec::{message::Operation, path::unsafe_name},
};

/// How many objects are planned together. Each needs a copy of its value during that time.
const CHUNK: usize = 500;

/// The result of a batch.
#[derive(Debug, Default)]
pub(crate) struct Prepared {
    /// The folder after the batch, or `None` if nothing changes.
    pub(crate) folder: Option<Arc<Folder>>,
    /// The changed files, with `None` for deleted ones.
    pub(crate) files: BTreeMap<FolderPath, Option<Arc<[u8]>>>,
    /// The objects whose documents change.
    pub(crate) written: Vec<Written>,
    /// The objects that cannot be written.
    pub(crate) refused: Vec<(LiveId, RefusedObject)>,
    /// Notes for users, for example about fields that are kept or files that nothing deploys.
    pub(crate) notes: Vec<String>,
    /// The values of a base that a patch overrides for the first time.
    pub(crate) overrides: Vec<Override>,
    /// Warnings about edits that an applier has undone.
    pub(crate) undone: Vec<String>,
    /// Warnings about edits that the next apply can take back.
    pub(crate) not_written: Vec<String>,
    /// Deleted objects whose documents stay, because nobody has asked to remove them.
    pub(crate) not_pruned: Vec<LiveId>,
    /// Objects with a document that a class has begun to manage.
    pub(crate) left_to_class: Vec<LiveId>,
}

/// Plans a batch for a valid folder. The engine validates and renders the result before it returns (F21, F33).
pub(crate) fn prepare(
    folder: &Folder,
    kinds: &dyn Kinds,
    options: &Options,
    policy: Policy,
    decided: &Decided,
    sealed: &AllSealed,
) -> Prepared {
    let mut planner =
        Planner { current: None, folder, kinds, options, policy, literal: &decided.literal, out: Prepared::default() };
    for chunk in decided.steps.chunks(CHUNK) {
        let changes: Vec<_> = chunk.iter().filter_map(|step| planner.change(&step.id, &step.what, sealed)).collect();
        planner.plan(&changes);
    }
    planner.finish()
}

/// Refuses a plan with an unsafe file name, because the commit could not be checked out. New files are named after
/// objects.
fn with_safe_names(plan: Plan) -> Result<Plan, Refusal> {
    let new = plan.files.iter().filter(|(_, file)| file.before.is_none()).map(|(path, _)| path);
    match new.into_iter().find_map(|path| Some((path.clone(), path.components().find_map(unsafe_name)?))) {
        Some((path, why)) => {
            Err(Refusal::NewFile { path, what: format!("the path {why}; write the document by hand") })
        }
        None => Ok(plan),
    }
}

struct Planner<'w> {
    /// The folder after the changes that were planned so far.
    current: Option<Folder>,
    folder: &'w Folder,
    kinds: &'w dyn Kinds,
    options: &'w Options,
    policy: Policy,
    literal: &'w HashSet<LiveId>,
    out: Prepared,
}

impl Planner<'_> {
    fn folder(&self) -> &Folder {
        self.current.as_ref().unwrap_or(self.folder)
    }

    /// Converts a change for the folder engine. Returns `None` for a Secret whose document is up to date.
    fn change(&mut self, id: &LiveId, what: &What, sealed: &AllSealed) -> Option<(LiveId, plan::Change)> {
        let change = match (what, sealed.get(id)) {
            (What::Delete, _) => plan::Change::Delete(id.clone()),
            (What::Refuse(unfit), _) => {
                self.refuse(id, unfit.category(), unfit.to_string());
                return None;
            }
            (What::Put(_), Some(Sealed::UpToDate)) => return None,
            (What::Put(_), Some(Sealed::Encrypted(value))) | (What::Put(value), None) => {
                plan::Change::Put((**value).clone())
            }
        };
        Some((id.clone(), change))
    }

    /// Plans these changes together. If one of them would make the folder invalid, plans them one by one, so that only
    /// that one is refused.
    fn plan(&mut self, changes: &[(LiveId, plan::Change)]) {
        if changes.is_empty() {
            return;
        }
        let all: Vec<plan::Change> = changes.iter().map(|(_, change)| change.clone()).collect();
        let planned = plan::plan(self.folder(), self.kinds, self.options, self.policy, &all, self.literal);
        match planned.and_then(with_safe_names) {
            Ok(plan) => self.take(changes, plan),
            Err(refusal) if changes.len() == 1 => {
                self.refuse(&changes[0].0, refusal.category(), refusal.to_string());
            }
            Err(_) => changes.iter().for_each(|one| self.plan(std::slice::from_ref(one))),
        }
    }

    fn take(&mut self, changes: &[(LiveId, plan::Change)], plan: Plan) {
        self.out.overrides.extend(plan.overrides);
        for (at, refusal) in &plan.refused {
            match refusal {
                // The object to delete has no document, so there is nothing to do.
                Refusal::NotFound(_) => {}
                refusal => self.refuse(&changes[*at].0, refusal.category(), refusal.to_string()),
            }
        }
        self.out.notes.extend(plan.kept.iter().map(|(_, kept)| kept.to_string()));
        self.out.notes.extend(plan.notes.iter().map(ToString::to_string));
        let Some(after) = plan.folder else { return };
        let written = written::written(self.folder(), &after, plan.files.keys());
        self.out.written.extend(written);
        self.out.files.extend(plan.files.into_iter().map(|(path, file)| (path, file.after)));
        self.current = Some(after);
    }

    fn refuse(&mut self, id: &LiveId, category: &'static str, message: String) {
        self.out.refused.push((id.clone(), RefusedObject { object: id.to_string(), category, message }));
    }

    fn finish(mut self) -> Prepared {
        // Drop files that the batch changed and changed back.
        let before = |path: &FolderPath| written::bytes(self.folder, path);
        self.out.files.retain(|path, after| before(path).as_ref() != after.as_ref());
        if self.out.files.is_empty() {
            self.out.written.clear();
        } else {
            self.out.folder = self.current.map(Arc::new);
        }
        let mut seen: BTreeMap<LiveId, Written> = BTreeMap::new();
        for one in std::mem::take(&mut self.out.written) {
            let operation = match (seen.get(&one.id).map(|was| was.operation), one.operation) {
                (Some(Operation::Create), Operation::Update) => Operation::Create,
                (Some(Operation::Delete), Operation::Create) => Operation::Update,
                (_, last) => last,
            };
            seen.insert(one.id.clone(), Written { operation, ..one });
        }
        self.out.written = seen.into_values().collect();
        self.out
    }
}
