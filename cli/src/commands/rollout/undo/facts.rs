//! Reads all that an undo depends on, once.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result, ensure};
use kube::{Client, ResourceExt};
use nsclass_reconcile::catalog::{Catalog, spec_of_revision};
use nsclass_runtime::sentence;
use nsclass_shared::api::NamespaceClassRevision;
use serde_json::Value;

use crate::{
    classes::{classes, including::RelatedClasses},
    cluster::with_managers,
    commands::rollout::Class,
    pages::{self, ignore_not_found},
    revisions::{revisions, specs},
};

/// The specs of a class and of the classes that it includes, by name.
pub(super) type Specs = BTreeMap<String, Value>;

/// The cluster before the undo.
#[derive(Default)]
pub(super) struct Facts {
    /// The class that the user has named.
    pub(super) name: String,
    /// The classes that the user may read. Those that the undo can change have their field managers.
    pub(super) classes: RelatedClasses,
    /// The revisions of each class that the undo can concern, the latest at the end.
    pub(super) revisions: BTreeMap<String, Vec<NamespaceClassRevision>>,
    /// The classes that a revision has and that the user may not read, each with the answer of the API server.
    pub(super) forbidden: BTreeMap<String, String>,
    /// Why the classes cannot be listed. The undo works without that right.
    pub(super) list_error: Option<String>,
}

impl Facts {
    pub(super) async fn read(client: &Client, class: &Class) -> Result<Self> {
        let Class { name, operator_namespace } = class;
        let api = classes(client);
        let history = revisions(client, operator_namespace, name).await?;
        let named_class = with_managers(client, &api, name).await.with_context(|| format!("NamespaceClass {name}"))?;
        ensure!(
            !history.is_empty(),
            "NamespaceClass {name} has no revisions in the namespace {operator_namespace}; \
             if the operator runs elsewhere, pass --operator-namespace"
        );

        let mut facts = Self { name: name.clone(), ..Self::default() };
        match pages::all(async |page| api.list(&page).await).await {
            Ok(listed) => facts.classes = listed.into_iter().collect(),
            Err(error) => facts.list_error = Some(sentence(&*error)),
        }
        facts.classes.extend([named_class]);
        let stored_specs: Vec<(String, Value)> = history.iter().flat_map(specs).collect();
        let included: BTreeSet<_> = stored_specs.iter().map(|(part, _)| part).filter(|part| *part != name).collect();
        for part in included {
            match with_managers(client, &api, part).await {
                Err(kube::Error::Api(status)) if status.code == 403 => {
                    facts.forbidden.insert(part.clone(), status.message.clone());
                }
                answer => facts.classes.extend(ignore_not_found(answer)?),
            }
        }

        let edited = stored_specs.iter().filter(|(part, spec)| !facts.has_spec(part, spec));
        let edited: BTreeSet<String> = edited.map(|(part, _)| part.clone()).collect();
        for other in facts.classes.all().iter().map(|other| other.name_any()) {
            if other != *name && !facts.classes.included_in(&other).is_disjoint(&edited) {
                let stored = revisions(client, operator_namespace, &other).await?;
                facts.revisions.insert(other, stored);
            }
        }
        facts.revisions.insert(name.clone(), history);
        Ok(facts)
    }

    /// Whether the class exists, and has this spec.
    pub(super) fn has_spec(&self, name: &str, spec: &Value) -> bool {
        self.classes.get(name).is_some_and(|class| is_same_spec(&class.data["spec"], spec))
    }

    /// The classes that no longer have the spec which they had in this revision.
    pub(super) fn edited_since(&self, revision: &NamespaceClassRevision) -> Vec<String> {
        specs(revision).into_iter().filter(|(name, spec)| !self.has_spec(name, spec)).map(|(name, _)| name).collect()
    }
}

/// Whether two specs make the same revision.
pub(super) fn is_same_spec(one: &Value, other: &Value) -> bool {
    spec_of_revision(one) == spec_of_revision(other)
}

/// Whether a revision has this spec for the class.
pub(super) fn contains_spec(revision: &Specs, class: &str, spec: &Value) -> bool {
    revision.get(class).is_some_and(|stored| is_same_spec(stored, spec))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn c74_a_class_with_integers_has_the_revision_in_which_they_are_quoted() {
        let spec = |cpu: Value| json!({ "values": { "cpu": cpu }, "inputs": { "cpu": { "default": cpu } } });
        assert!(is_same_spec(&spec(json!(8)), &spec(json!("8"))));
        assert!(!is_same_spec(&spec(json!(8)), &spec(json!("9"))));
    }
}
