//! What happens to the objects of a namespace.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use kube::ResourceExt;
use nsclass_shared::{api::Revision, identity::ObjectIdentity, scope::WatchedNamespace};
use serde::Serialize;

use crate::{
    guardrails::grant::Grant,
    preview::classes::{General, with_variables, without_variables},
};

/// The effect of a change on a namespace. Namespaces with the same effect are shown together.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Effect {
    /// The class that the namespace has afterwards, or else the one that it leaves.
    pub(crate) class: String,
    /// The class that it had, if that is another one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) previous_class: Option<String>,
    pub(crate) changes: Vec<Change>,
    /// What would be removed, if nothing held that back.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) kept: Vec<Kept>,
    /// What cannot be applied because of the change.
    pub(crate) problems: Vec<String>,
    /// For each problem that says that a manifest is wrong, the class and the index of its item.
    #[serde(skip)]
    pub(crate) wrong_items: BTreeMap<String, (String, usize)>,
    /// The class whose pace of removals applies.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) paced: Option<String>,
    /// How long the operator waits before it removes anything.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) delay: Option<String>,
    /// What happens instead of `changes`, unless the rollout reaches the namespace at once.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) earlier_revision: Option<EarlierRevision>,
}

/// An object that leaves its class, and stays for now.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Kept {
    pub(crate) object: String,
    pub(crate) reason: &'static str,
}

/// A namespace gets an earlier revision of its class until a rollout reaches it (class.md C70).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct EarlierRevision {
    pub(crate) revision: Revision,
    /// What that revision does.
    pub(crate) changes: Vec<Change>,
    /// What the latest revision does after it.
    pub(crate) then: Vec<Change>,
    /// What cannot be applied only on this way.
    pub(crate) problems: Vec<String>,
}

impl Effect {
    /// All changes that can happen.
    pub(crate) fn all_changes(&self) -> impl Iterator<Item = &Change> {
        self.changes
            .iter()
            .chain(self.earlier_revision.iter().flat_map(|earlier| earlier.changes.iter().chain(&earlier.then)))
    }

    /// Whether something cannot be applied, at any time.
    pub(crate) fn is_blocked(&self) -> bool {
        !self.problems.is_empty() || self.earlier_revision.as_ref().is_some_and(|earlier| !earlier.problems.is_empty())
    }
}

/// The change of an object.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[allow(clippy::struct_excessive_bools, reason = "independent facts, each with its own name")]
pub(crate) struct Change {
    /// Kind and name, without variables of the namespace.
    pub(crate) object: String,
    pub(crate) action: Action,
    /// The changed lines, with the one before and after them. For a new object, these are all of its content.
    #[serde(skip_serializing_if = "str::is_empty")]
    pub(crate) diff: Arc<str>,
    /// How many fields of an adopted object change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) fields: Option<usize>,
    /// Why an object is deleted or released.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) reason: Option<&'static str>,
    /// Whether `--check` has found that the object is deleted and created again.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) recreated: bool,
    /// Whether `--check` cannot rule that out, because the API server has not judged the whole of an edit with two writes.
    #[serde(rename = "possiblyRecreated", skip_serializing_if = "std::ops::Not::not")]
    pub(crate) possibly_recreated: bool,
    /// Whether its item or its class allows that, with `immutable: Recreate`.
    #[serde(skip)]
    pub(crate) may_be_recreated: bool,
    #[serde(skip)]
    pub(crate) is_edited_copy: bool,
    /// Kind and name as its item has them, if the name has a variable.
    #[serde(skip)]
    pub(crate) item: Option<String>,
    /// If this stands for the changes of several namespaces: a line for each value that differs between them.
    #[serde(skip)]
    pub(crate) values: Vec<String>,
}

impl Change {
    /// Whether this is the change of that object of a namespace.
    pub(crate) fn is_of(&self, object: &ObjectIdentity, namespace: &WatchedNamespace) -> bool {
        without_variables(&self.object, namespace) == title(object, None, &namespace.name_any())
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) enum Action {
    Create,
    Update,
    Adopt,
    Delete,
    Release,
}

/// What a change does to namespaces, as one of its parts. No class can have this name.
pub(crate) const NAMESPACES: &str = "the Namespaces";
/// The same for its teams.
pub(crate) const TEAMS: &str = "the NamespaceTeams";

/// Objects and roles that go and come back if one part of a change is applied before others.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct WrongOrder {
    /// A class, [`NAMESPACES`] or [`TEAMS`].
    pub(crate) part: String,
    /// Whether the change deletes that class.
    pub(crate) deleted: bool,
    /// The parts to apply first, in this order.
    pub(crate) after: Vec<String>,
    pub(crate) objects: Vec<String>,
    /// The roles that subjects lose meanwhile, if no object goes.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) access: BTreeSet<Grant>,
    /// Whether a role, a network policy, a limit or a level of Pod Security is among what goes meanwhile.
    #[serde(skip)]
    pub(crate) is_loss: bool,
}

/// Kind and name of an object, without variables of the namespace.
pub(crate) fn title(object: &ObjectIdentity, general: Option<&General>, home: &str) -> String {
    let name = general.and_then(|general| general.manifest["metadata"]["name"].as_str());
    format!("{} {}{}", object.kind, with_variables(name.unwrap_or(&object.name)), object.place(home))
}
