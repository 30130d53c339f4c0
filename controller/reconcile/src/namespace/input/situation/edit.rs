//! The edit that a namespace gets, and those before it. They tell the failures of an edit from older ones.

use std::{collections::BTreeSet, sync::Arc};

use nsclass_shared::{
    api::{FieldId, Revision},
    class::parse::CompiledClass,
    identity::ObjectIdentity,
};

use crate::{catalog::Catalog, live::fields::PathStep, namespace::input::version::Version, object::Desired};

#[derive(Clone, Debug, Default)]
pub(crate) struct Edit {
    /// The revision of the requested class that is due, if all of it can be applied.
    pub(crate) class: Option<Arc<CompiledClass<'static>>>,
    /// The unfinished edits that the rollout of the requested class has replaced (class.md C72).
    pub(crate) replaced: Vec<Revision>,
    /// During a rollout of the requested class: the revisions that all its namespaces had, and that were not taken back.
    pub(crate) finished: Option<Vec<Revision>>,
    pub(crate) undone: Option<Undone>,
    /// The revision that is due, if the namespace is a canary.
    pub(crate) of_canary: Option<Revision>,
    /// The objects as they were last applied, if they get an edit and may have drifted, or are in a canary.
    pub(crate) previous: Vec<Desired>,
}

/// The revision that an undo takes from the namespace, and what it gives there. That does not wait for the pace
/// (class.md C47).
#[derive(Clone, Debug)]
pub(crate) struct Undone {
    pub(crate) revision: Revision,
    pub(crate) objects: BTreeSet<ObjectIdentity>,
    /// The labels and annotations of the namespace.
    pub(crate) keys: BTreeSet<FieldId>,
}

impl Edit {
    pub(crate) fn of(catalog: &dyn Catalog, requested: Option<&(&str, Version)>, undone: Option<Undone>) -> Self {
        let Some((name, Version::Whole(_, class))) = requested else { return Self { undone, ..Self::default() } };
        let stored = catalog.get(name);
        let status = stored.as_ref().map_or(&serde_json::Value::Null, |stored| &stored.data["status"]);

        let recorded = |list: &str| serde_json::from_value(status["rolloutRecord"][list].clone()).unwrap_or_default();
        let previous = serde_json::from_value(status["rollout"]["previous"].clone()).ok();
        Self {
            class: Some(Arc::clone(class)),
            replaced: recorded("replaced"),
            finished: previous.map(|previous| [recorded("earlierRevisions"), vec![previous]].concat()),
            undone,
            of_canary: None,
            previous: Vec::new(),
        }
    }

    /// The revision with which an object of a canary has left out an edited value, after a write that has left out the
    /// values at `paths` (class.md C131). Without the previous manifest, each value counts as edited.
    pub(crate) fn left_out(
        &self,
        desired: &Desired,
        paths: &[Vec<String>],
        before: Option<Revision>,
    ) -> Option<Revision> {
        fn at<'a>(manifest: &'a serde_json::Value, path: &[String]) -> Option<&'a serde_json::Value> {
            path.iter().try_fold(manifest, |parent, key| PathStep::parse(key).of(parent))
        }

        let revision = self.of_canary.filter(|_| !paths.is_empty())?;
        let previous = self.previous_manifest(&desired.identity);
        let is_edited =
            |path: &Vec<String>| previous.is_none_or(|previous| at(previous, path) != at(&desired.manifest, path));
        if paths.iter().any(is_edited) { Some(revision) } else { before }
    }

    pub(crate) fn previous_manifest(&self, object: &ObjectIdentity) -> Option<&serde_json::Value> {
        self.previous.iter().find(|previous| previous.identity == *object).map(|previous| &*previous.manifest)
    }
}
