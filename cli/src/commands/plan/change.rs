//! What a plan compares: a cluster, and an edit of it.

pub(super) mod homes;
pub(super) mod state;

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    num::NonZero,
    panic::resume_unwind,
    sync::Arc,
    thread::{self, available_parallelism},
};

use anyhow::{Context, Result};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::{ResourceExt, api::DynamicObject};
use nsclass_shared::{
    api::{ClassSpec, NamespaceClassBinding},
    class::{
        parse::team::{Team, Teams, team_of},
        render::exception,
    },
    identity::ObjectIdentity,
    scope::WatchedNamespace,
    text::first_few,
};
use serde::Deserialize;
use serde_json::Value;

use crate::{
    guardrails::Objects,
    preview::{
        classes::{Environment, class_of, with_class},
        existing::ExistingObjects,
    },
};

/// What is compared. It can come from a cluster or from files.
pub(crate) struct Input {
    pub(crate) cluster: Cluster,
    pub(crate) edit: Edit,
    pub(crate) environment: Environment,
    /// The labels and annotations that the Namespace manifests remove, each with its namespaces.
    pub(crate) removed_keys: BTreeMap<String, BTreeSet<String>>,
    pub(crate) existing: ExistingObjects,
    /// The kinds of guardrail that the cluster was asked for.
    pub(crate) listed_kinds: BTreeSet<String>,
}

impl Input {
    pub(crate) fn note_on_adoption(&self, remedy: &str) -> Option<String> {
        let may_adopt = self.cluster.namespaces.iter().any(|namespace| self.edit.may_adopt(namespace));
        let why = "namespaces get a class, or their exceptions change";
        may_adopt.then(|| format!("{why}. An object that is shown as new may exist; to compare it, {remedy}"))
    }
}

/// What exists before the change.
#[derive(Clone, Default)]
pub(crate) struct Cluster {
    pub(crate) classes: BTreeMap<String, DynamicObject>,
    pub(crate) namespaces: Vec<WatchedNamespace>,
    pub(crate) bindings: HashMap<String, Arc<NamespaceClassBinding>>,
    /// Why each of the other bindings cannot be read.
    pub(crate) unreadable_bindings: BTreeMap<String, String>,
    /// The guardrails that were listed, or the plain manifests of the base.
    pub(crate) objects: Objects,
    /// The manifests of the base that name their namespace, of any kind.
    pub(crate) manifests: Objects,
    /// Whether `objects` has every role binding that exists.
    pub(crate) has_all_role_bindings: bool,
    pub(crate) is_from_files: bool,
}

impl Cluster {
    /// The namespaces that the files create. They are in the list already, without keys.
    pub(crate) fn new_namespaces(&self) -> BTreeSet<String> {
        let new = self.namespaces.iter().filter(|namespace| namespace.creation_timestamp().is_none());
        new.map(ResourceExt::name_any).collect()
    }
}

/// A change of the cluster.
#[derive(Clone, Default)]
pub(crate) struct Edit {
    pub(crate) changed: BTreeMap<String, DynamicObject>,
    pub(crate) deleted: Vec<String>,
    /// The teams that are new or edited.
    pub(crate) teams: BTreeMap<String, Team>,
    pub(crate) deleted_teams: BTreeSet<String>,
    /// The namespaces whose manifests the change removes.
    pub(crate) removed_namespaces: BTreeSet<String>,
    /// The namespaces whose labels, annotations or team change, as they are afterwards.
    pub(crate) namespaces: HashMap<String, WatchedNamespace>,
    /// A namespace and its new class.
    pub(crate) labelled: Option<(String, String)>,
    /// The plain guardrails of the files, changed or not. One without a manifest is deleted.
    pub(crate) objects: BTreeMap<ObjectIdentity, Option<Arc<Value>>>,
    /// The manifests of the files that name their namespace, of any kind.
    pub(crate) manifests: Objects,
}

impl Edit {
    /// The classes after the change.
    pub(crate) fn apply(
        &self,
        classes: &BTreeMap<String, DynamicObject>,
        environment: &Environment,
    ) -> Result<BTreeMap<String, DynamicObject>> {
        let mut next = classes.clone();
        let now = Time(environment.now);
        for (name, class) in &self.changed {
            let mut metadata = class.metadata.clone();
            let old = classes.get(name).map(|class| &class.metadata);
            metadata.creation_timestamp = old.map_or(Some(now.clone()), |old| old.creation_timestamp.clone());
            metadata.generation = old.and_then(|old| old.generation).map(|generation| generation + 1);
            // An apply keeps the status. A spec that differs only by the defaults of the API server is no new revision.
            let mut data = classes.get(name).map(|old| old.data.clone()).unwrap_or_default();
            let spec = |data: &Value| ClassSpec::deserialize(&data["spec"]).ok();
            if spec(&data).is_none_or(|old| Some(old) != spec(&class.data)) {
                data["spec"] = class.data["spec"].clone();
            }
            next.insert(name.clone(), DynamicObject { metadata, data, types: class.types.clone() });
        }
        for name in &self.deleted {
            let class = next.get_mut(name).with_context(|| format!("NamespaceClass {name} does not exist"))?;
            class.metadata.deletion_timestamp = Some(now.clone());
        }
        Ok(next)
    }

    /// Deletes the `stored` classes that the files lack. Returns a note that names them.
    pub(crate) fn prune(&mut self, stored: &BTreeMap<String, DynamicObject>) -> Option<String> {
        let planned = self.classes();
        let staying = stored.iter().filter(|(_, class)| class.metadata.deletion_timestamp.is_none());
        let lacking: Vec<String> =
            staying.map(|(name, _)| name.clone()).filter(|name| !planned.contains(name)).collect();
        let names = first_few(&lacking, ", ");
        self.deleted.extend(lacking);
        (!names.is_empty()).then(|| format!("not in the files, so planned as deleted: NamespaceClass {names}"))
    }

    /// Adds the `written` teams that differ from the `stored` ones. An edit of a team acts like an edit of the keys of
    /// its namespaces, so these count as changed too.
    pub(crate) fn change_teams(&mut self, written: &Teams, stored: &Teams, namespaces: &[WatchedNamespace]) {
        let changed = written.iter().filter(|team| stored.get(team.name()) != Some(team));
        self.teams = changed.map(|team| (team.name().to_owned(), team.clone())).collect();
        for namespace in namespaces {
            if team_of(namespace.labels()).is_some_and(|team| self.teams.contains_key(team)) {
                self.namespaces.entry(namespace.name_any()).or_insert_with(|| namespace.clone());
            }
        }
    }

    /// Deletes the `stored` teams that the files lack.
    pub(crate) fn prune_teams(&mut self, written: &Teams, stored: &Teams) {
        self.deleted_teams
            .extend(stored.iter().map(Team::name).filter(|name| written.get(name).is_none()).map(str::to_owned));
    }

    /// The classes that change.
    pub(crate) fn classes(&self) -> BTreeSet<String> {
        self.changed.keys().chain(&self.deleted).cloned().collect()
    }

    /// The namespace after the change, if it is changed itself.
    pub(crate) fn relabel(&self, namespace: &WatchedNamespace) -> Option<WatchedNamespace> {
        let written = self.namespaces.get(&namespace.name_any());
        match self.labelled.as_ref().filter(|(name, _)| *name == namespace.name_any()) {
            Some((_, class)) => Some(with_class(written.unwrap_or(namespace), class)),
            None => written.cloned(),
        }
    }

    /// Whether the manifest of an existing namespace can make a class take objects over.
    pub(crate) fn may_adopt(&self, namespace: &WatchedNamespace) -> bool {
        let Some(after) = self.namespaces.get(&namespace.name_any()) else { return false };
        if namespace.creation_timestamp().is_none() {
            return false;
        }

        let gets_first_class = class_of(namespace).is_none() && class_of(after).is_some();
        let mut exceptions = namespace.annotations().iter().filter(|(key, _)| exception::resembles_key(key));
        gets_first_class || exceptions.any(|(key, old)| after.annotations().get(key) != Some(old))
    }
}

/// Gives each processor a part of the namespaces. The results are in the order of the parts.
pub(crate) fn in_parallel<T: Send>(
    namespaces: &[WatchedNamespace],
    work: impl Fn(&[WatchedNamespace]) -> T + Sync,
) -> Vec<T> {
    let threads = available_parallelism().map_or(1, NonZero::get);
    let size = namespaces.len().div_ceil(threads).max(1);
    thread::scope(|scope| {
        let parts: Vec<_> = namespaces.chunks(size).map(|part| scope.spawn(|| work(part))).collect();
        parts.into_iter().map(|part| part.join().unwrap_or_else(|panic| resume_unwind(panic))).collect()
    })
}
