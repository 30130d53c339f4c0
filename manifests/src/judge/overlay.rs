//! Evaluates the objects that kustomize renders for an overlay (F70).

use std::sync::Arc;

use super::{Case, judge};
use crate::{
    folder::{Folder, Options, Users},
    kinds::{KindTable, Kinds},
    kustomization::EntryError,
    limits::Limits,
    overlay::{Kustomize, Overlay, PatchingKustomizations, REFUSED, Repository},
    path::FolderPath,
    source::Source,
    verdict::{Finding, Reason, Verdict},
};

/// Evaluates a folder again as an overlay, if it is not valid by itself. Otherwise, finds the applications that its
/// edits must not break. `source` is the whole repository, and `directory` the folder in it. Adds the kinds of CRDs
/// that the overlay renders.
pub fn or_overlay(
    folder: Folder,
    source: &dyn Source,
    limits: &Limits,
    directory: &FolderPath,
    kustomize: Arc<Kustomize>,
    kinds: &mut KindTable,
    options: &Options,
) -> Folder {
    let repository = Repository::scan(source, limits)
        .map_err(|error| Finding::new(&FolderPath::root(), Reason::Unreadable, error.to_string(), ""));
    if folder.verdict().is_valid() {
        let applications =
            repository.and_then(|repository| Overlay::around(source, limits, &repository, directory, kustomize));
        let is_patched = PatchingKustomizations::scan(source, limits).refusal(directory).is_some();
        return Folder { users: Some(Arc::new(Users { applications, is_patched })), ..folder };
    }
    let overlay = match repository {
        // Without a kustomization, the findings about the folder itself say what is wrong.
        Ok(repository) if !repository.has(directory) => return folder,
        found => found.and_then(|repository| Overlay::read(source, limits, &repository, directory, kustomize)),
    };
    match overlay {
        Ok(overlay) => {
            for kind in overlay.tree().definitions() {
                kinds.insert_if_unknown(&kind.group, &kind.kind, &kind.resource, kind.scope);
            }
            judge_overlay(overlay, kinds, options)
        }
        Err(finding) => Folder { verdict: Arc::new(Verdict::new(vec![finding])), ..folder },
    }
}

/// The refusals that `overlays: Allowed` lifts advise it, and come first. The others often only follow from them: a
/// patch looks like an object that nothing lists.
pub(super) fn verdict_with_advice(mut case: Case<'_>) -> Verdict {
    if !case.graph.by_directory.contains_key(&FolderPath::root()) {
        return Verdict::new(case.findings);
    }

    let is_lifted = |Finding { reason, what, .. }: &Finding| match reason {
        Reason::UnsupportedKustomization => !REFUSED.iter().any(|key| what.starts_with(key)),
        Reason::InvalidEntry => {
            [EntryError::Remote, EntryError::LeavesFolder].iter().any(|error| what.ends_with(&error.to_string()))
        }
        _ => matches!(reason, Reason::AmbiguousNamespace | Reason::ConflictingNamespace | Reason::ReachedTwice),
    };
    for finding in case.findings.iter_mut().filter(|finding| is_lifted(finding)) {
        finding.remedy = format!("set overlays to Allowed (--overlays), or else {}", finding.remedy);
    }
    Verdict::new(case.findings).with_refusals_first(is_lifted)
}

/// Determines the live objects of an overlay. An object that cannot be identified is refused alone.
pub fn judge_overlay(overlay: Overlay, kinds: &dyn Kinds, options: &Options) -> Folder {
    let folder = judge(overlay.tree(), kinds, options);
    let mut findings = folder.verdict().findings().to_vec();
    if !folder.by_live.is_empty() {
        for finding in &mut findings {
            if matches!(finding.reason, Reason::NoNamespace | Reason::Substituted) {
                finding.reason = Reason::NotManaged;
            }
        }
    }
    findings.extend(overlay.own.hidden.iter().cloned());
    Folder { verdict: Arc::new(Verdict::new(findings)), overlay: Some(Arc::new(overlay)), ..folder }
}
