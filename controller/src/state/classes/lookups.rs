//! The requests behind [`nsclass_reconcile::namespace::Wanted`]. They are sent only for what was not read yet: earlier revisions,
//! kinds, sources, and the annotations of a namespace if a template uses them.

use std::collections::BTreeMap;

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Namespace;
use kube::Api;
use nsclass_reconcile::{
    catalog::ParsedClass,
    namespace::{History, Lookups},
};
use nsclass_runtime::{Scopes, ServedKinds};
use nsclass_shared::{
    api::Revision,
    class::parse::{CompiledClass, CompiledItem, copy::Sources, team::Teams},
    config::Settings,
};

use super::{Classes, definition_is_going, gvks};

/// The name of a class, and one of its revisions.
type RevisionKey = (String, Revision);

/// The results of the requests for one class in one namespace.
pub(crate) struct LookedUp {
    kinds: Scopes,
    sources: Sources,
    annotations: BTreeMap<String, String>,
    /// Read only together with the annotations.
    pub(crate) labels: BTreeMap<String, String>,
    definition_is_going: bool,
}

impl LookedUp {
    pub(crate) fn lookups<'a>(&'a self, teams: &'a Teams, budget: Option<&'a str>, now: Timestamp) -> Lookups<'a> {
        let Self { kinds, sources, annotations, definition_is_going, .. } = self;
        Lookups { kinds, sources, annotations, teams, budget, now, definition_is_going: *definition_is_going }
    }
}

impl Classes {
    /// Runs `decide`, which does no I/O, with access to earlier revisions. If `decide` needs a revision that is not
    /// loaded, it returns the key as its error. This loads the revision and calls `decide` again. Usually one call is
    /// enough.
    pub(crate) async fn with_history<T>(
        &self,
        settings: &Settings,
        decide: impl Fn(&History<'_, RevisionKey>) -> Result<T, RevisionKey>,
    ) -> Result<T, kube::Error> {
        let mut loaded: BTreeMap<RevisionKey, Option<ParsedClass>> = BTreeMap::new();
        loop {
            let decided = decide(&|class, revision| {
                let key = (class.to_owned(), revision);
                loaded.get(&key).cloned().ok_or(key)
            });
            let (class, revision) = match decided {
                Ok(decided) => return Ok(decided),
                Err(missing) => missing,
            };
            let parts = self.revisions.get(&settings.config.operator_namespace, &class, revision).await?;
            let found = parts.and_then(|parts| ParsedClass::of_revision(&class, revision, &parts, &settings.guarded));
            loaded.insert((class, revision), found);
        }
    }

    /// Looks up what is needed to render classes for a namespace.
    pub(crate) async fn look_up(
        &self,
        (classes, reads_annotations): (&[&CompiledClass<'static>], bool),
        is_deleting: bool,
        namespace: &str,
        kinds: &ServedKinds,
    ) -> Result<LookedUp, kube::Error> {
        let used_kinds: Vec<_> = classes.iter().copied().flat_map(gvks).collect();
        let sources = classes.iter().copied().flat_map(CompiledClass::items).filter_map(CompiledItem::source).collect();
        let mut metadata = kube::core::ObjectMeta::default();
        if reads_annotations || classes.iter().copied().any(CompiledClass::reads_annotations) {
            metadata = Api::<Namespace>::all(self.client.clone()).get_metadata(namespace).await?.metadata;
        }
        Ok(LookedUp {
            kinds: kinds.learn(used_kinds).await?,
            sources: self.sources.read_while_watched(sources).await?,
            annotations: metadata.annotations.unwrap_or_default(),
            labels: metadata.labels.unwrap_or_default(),
            definition_is_going: is_deleting && definition_is_going(&self.client).await?,
        })
    }
}
