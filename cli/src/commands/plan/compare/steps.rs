//! Describes the rollout that an edit would start (class.md C80).
//!
//! The controller skips a step that has no namespace, and its pause too. So the steps are not read from the spec: the
//! controller's own decision is played through, with namespaces that become ready at once.

use std::time::Duration;

use jiff::Timestamp;
use kube::ResourceExt;
use nsclass_reconcile::{
    catalog::{Catalog, spec_of_revision},
    class::status::NamespaceSummary,
    rollout::RolloutState,
};
use nsclass_shared::{
    api::{ClassStatus, Revision, Rollout},
    scope::Selector,
    text::counted,
};

use crate::{
    classes::is_paused,
    commands::plan::change::{Cluster, Edit},
    input::schema::with_defaults,
    preview::classes::{Classes, class_of},
};

/// How an edit reaches the namespaces of a class. `None` if the class has no rollout, or gets no new revision.
pub(super) fn note(class: &str, cluster: &Cluster, edit: &Edit, [now, next]: [&Classes<'_>; 2]) -> Option<String> {
    let guarded = &next.rules().settings.guarded;
    let stored = now.catalog.get(class)?;
    let old_revision = revision_when_stored(class, now);
    let revision = revision_when_stored(class, next);
    let edited = next.catalog.get(class)?;
    let new = next.catalog.composed(&edited, guarded);
    let mut rollout = new.rollout.clone()?;
    // An apply does not remove the field that `nsclass rollout pause` has set.
    let source = new.rollout_from().unwrap_or(class);
    if next.catalog.get(source)?.data["spec"]["rollout"]["paused"].is_null() {
        rollout.paused = now.catalog.get(source).is_some_and(|source| is_paused(&source));
    }
    let namespaces = namespaces_of(class, new.compiled.as_ref().ok()?.canary(), cluster, edit, next);
    if old_revision == revision || namespaces.is_empty() {
        return None;
    }
    let status = ClassStatus::of(&stored).unwrap_or_default();
    // A return to a finished revision waits for no canary.
    let is_return = status.rollout_record.as_ref().is_some_and(|record| record.earlier_revisions.contains(&revision));
    rollout.canary.take_if(|_| is_return);
    let mut state = RolloutState::of(&status);
    state.revision = state.revision.or(Some(old_revision));
    Some(Start { class, rollout_from: new.rollout_from(), rollout: &rollout, revision, state, namespaces }.describe())
}

/// A file lacks the defaults of the API server. Without them, a revert would look like a new revision.
fn revision_when_stored(class: &str, classes: &Classes<'_>) -> Revision {
    let names = classes.catalog.included_in(class);
    Revision::of_classes(names.iter().filter_map(|name| {
        let spec = with_defaults(&classes.catalog.get(name)?.data["spec"]);
        Some((name.as_str(), Revision::of_spec(&spec_of_revision(&spec))))
    }))
}

/// The namespaces that the controller counts for the steps. One that has left the scope still has its place.
fn namespaces_of(
    class: &str,
    canary: Option<&Selector>,
    cluster: &Cluster,
    edit: &Edit,
    next: &Classes<'_>,
) -> Vec<NamespaceSummary> {
    let mut summaries = Vec::new();
    for namespace in cluster.namespaces.iter().filter(|namespace| namespace.metadata.deletion_timestamp.is_none()) {
        let relabelled = edit.relabel(namespace);
        let after = next.labelled(relabelled.as_ref().unwrap_or(namespace));
        let is_managed = next.is_in_scope(&after) && !next.is_reserved(&after);
        if class_of(&after) == Some(class) && (is_managed || cluster.bindings.contains_key(&after.name_any())) {
            summaries.push(NamespaceSummary {
                namespace: after.name_any(),
                ready: Some(true),
                is_canary: canary.is_some_and(|selector| selector.matches(after.labels())),
                ..NamespaceSummary::default()
            });
        }
    }
    summaries
}

/// A class at the moment of its edit.
struct Start<'a> {
    class: &'a str,
    /// The included class whose rollout it has.
    rollout_from: Option<&'a str>,
    rollout: &'a Rollout,
    revision: Revision,
    state: RolloutState,
    namespaces: Vec<NamespaceSummary>,
}

impl Start<'_> {
    fn describe(&self) -> String {
        let canaries = self.namespaces.iter().filter(|namespace| namespace.is_canary).count();
        let of_source = self.rollout_from.map(|source| format!(" of NamespaceClass {source}")).unwrap_or_default();
        let way = match &self.step_sizes(false)[..] {
            [] if canaries == 0 => {
                return format!(
                    "the rollout of NamespaceClass {} will halt before any namespace gets the change, because \
                     spec.rollout.canary{of_source} matches no namespace of the class. Label a canary, or run nsclass rollout promote",
                    self.class
                );
            }
            [first, further @ .., last] => {
                let mut steps = vec![counted(first, if canaries > 0 { "canary namespace" } else { "namespace" })];
                steps.extend(further.iter().map(|size| format!("{size} more")));
                steps.push(format!("the last {last}"));
                format!("in steps: {}. Each step must be ready for {}", steps.join(", then "), self.rollout.pause)
            }
            _ => format!("to {} all at once", counted(self.namespaces.len(), "namespace")),
        };
        let mut sentences = vec![format!("a rollout delivers the change of NamespaceClass {} {way}", self.class)];
        sentences
            .extend(self.rollout_from.map(|source| format!("The spec.rollout of NamespaceClass {source} applies")));
        if self.rollout.paused {
            let waiting = self.namespaces.len() - self.step_sizes(true).iter().sum::<usize>();
            if waiting > 0 {
                sentences.push(format!(
                    "The rollout is paused, so {} will wait until you resume it",
                    counted(waiting, "namespace")
                ));
            }
        }
        sentences.join(". ")
    }

    /// How many namespaces get the edit in each step, until the rollout ends or rests.
    fn step_sizes(&self, paused: bool) -> Vec<usize> {
        let mut rollout = Rollout { paused, ..self.rollout.clone() };
        rollout.pause.0 = Duration::ZERO;
        let latest = Some(self.revision);
        let mut state = self.state.clone();
        let mut namespaces = self.namespaces.clone();
        let mut sizes = Vec::new();
        loop {
            (state, _) = state.next(self.class, Some(&rollout), self.revision, &namespaces, Timestamp::UNIX_EPOCH);
            let mut size = 0;
            for summary in namespaces.iter_mut().filter(|summary| summary.revision != latest) {
                if state.wanted(self.class, &summary.namespace, summary.is_canary, None) == latest {
                    summary.revision = latest;
                    size += 1;
                }
            }
            if size == 0 {
                return sizes;
            }
            sizes.push(size);
        }
    }
}
