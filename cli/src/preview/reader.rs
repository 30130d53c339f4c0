//! Reads the cluster with the rights of the user.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap, btree_map::Entry},
    path::PathBuf,
    sync::Arc,
};

use anyhow::{Context, Result};
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Namespace;
use kube::{
    Api, Client, ResourceExt,
    api::{ApiResource, DynamicObject, ListParams},
};
use nsclass_reconcile::catalog::{ParsedClass, parse_revision};
use nsclass_runtime::{ServedKinds, sentence};
use nsclass_shared::{
    api::{NamespaceClass, NamespaceClassBinding, NamespaceClassRevision, NamespaceTeam, Revision},
    class::parse::{
        CompiledItem, ReadClass,
        copy::{Content, Source, Sources},
        team::{Absence, Team, Teams},
    },
    config::Settings,
    names::REVISION_LABEL,
    reason::Reason,
    scope::WatchedNamespace,
};
use serde_json::{Map, Value};

use super::classes::{Environment, Revisions, is_behind};
use crate::{
    input,
    installation::{Installation, note_on_copies},
    pages,
    preview::roles::KnownRoles,
};

/// The operator whose configuration applies.
#[derive(Debug, Clone, clap::Args)]
pub(crate) struct Operator {
    #[command(flatten)]
    pub(crate) installation: Installation,
    /// A file with the operator's configuration; by default, it is read from the operator's namespace
    #[arg(long, value_name = "FILE")]
    pub(crate) config: Option<PathBuf>,
}

/// Reads from a cluster, and notes what it could not see.
#[derive(Clone)]
pub(crate) struct Reader {
    pub(crate) client: Client,
    pub(crate) kinds: ServedKinds,
    pub(crate) notes: Vec<String>,
    /// If this is set, it gets the rights that the user lacks, in place of a note for each.
    pub(crate) lacking_rights: Option<Vec<String>>,
    /// Whether the operator's configuration could not be read, so that the defaults stand in for it.
    pub(crate) assumes_settings: bool,
    /// Why a configuration that may exist could not be used, unless a right is missing.
    pub(crate) settings_error: Option<String>,
    /// Whether to read the data of objects that classes copy.
    pub(crate) with_data: bool,
    /// If set, only these sources get a note if they cannot be read.
    pub(crate) noted_sources: Option<BTreeSet<Source>>,
}

impl Reader {
    pub(crate) fn new(client: Client) -> Self {
        let kinds = ServedKinds::new(client.clone());
        Self {
            kinds,
            client,
            notes: Vec::new(),
            lacking_rights: None,
            assumes_settings: false,
            settings_error: None,
            with_data: false,
            noted_sources: None,
        }
    }

    /// Notes what is assumed because of an error, or else the right that would help.
    fn assume(&mut self, error: &kube::Error, right: String, note: String) {
        match (&mut self.lacking_rights, error) {
            (Some(rights), kube::Error::Api(status)) if status.code == 403 => rights.push(right),
            _ => self.notes.push(note),
        }
    }

    /// Lists the namespaces, or only one.
    pub(crate) async fn namespaces(&self, only: Option<&str>) -> Result<Vec<WatchedNamespace>> {
        let api: Api<Namespace> = Api::all(self.client.clone());
        let namespaces = pages::all(async |page| api.list_metadata(&named(page, only)).await).await;
        namespaces.context("cannot list namespaces")
    }

    /// Lists the bindings, or only one. Also returns a note for each that cannot be read, by its name.
    pub(crate) async fn bindings(
        &self,
        only: Option<&str>,
    ) -> Result<(HashMap<String, Arc<NamespaceClassBinding>>, BTreeMap<String, String>)> {
        let api =
            Api::<DynamicObject>::all_with(self.client.clone(), &ApiResource::erase::<NamespaceClassBinding>(&()));
        let mut bindings = HashMap::new();
        let mut notes = BTreeMap::new();
        // They are decoded one by one, because a damaged one must not hide the others.
        let all = pages::all(async |page| api.list(&named(page, only)).await).await.context("cannot list bindings")?;
        for object in all {
            let name = object.name_any();
            match binding(object) {
                Ok(binding) => drop(bindings.insert(name, binding.into())),
                Err(error) => {
                    notes.insert(name.clone(), format!("NamespaceClassBinding {name} cannot be read: {error}"));
                }
            }
        }
        Ok((bindings, notes))
    }

    /// Lists the classes. They are untyped, so that one that is not valid does not hide the others.
    pub(crate) async fn classes(&self) -> Result<BTreeMap<String, DynamicObject>> {
        let api = Api::<DynamicObject>::all_with(self.client.clone(), &ApiResource::erase::<NamespaceClass>(&()));
        let classes = pages::all(async |page| api.list(&page).await).await.context("cannot list classes")?;
        Ok(classes.into_iter().map(|class| (class.name_any(), class)).collect())
    }

    /// Lists the teams. Without their CRD there are none, and without the right they are unknown.
    pub(crate) async fn teams(&self) -> Result<Teams> {
        let api = Api::<NamespaceTeam>::all(self.client.clone());
        let error = match pages::all(async |page| api.list(&page).await).await {
            Ok(teams) => return Ok(Teams::new(teams.iter().map(Team::of), Absence::DoesNotExist)),
            Err(error) => error,
        };
        match error.downcast_ref() {
            Some(kube::Error::Api(status)) if status.code == 404 => Ok(Teams::default()),
            Some(kube::Error::Api(status)) if status.code == 403 => Ok(Teams::new([], Absence::Unreadable)),
            _ => Err(error.context("cannot list teams")),
        }
    }

    /// Leaves out the notes about the sources of other classes, which a change of these does not concern.
    pub(crate) fn note_only_sources_of<'c>(&mut self, classes: impl Iterator<Item = &'c DynamicObject>) {
        let read = classes.filter_map(|class| ReadClass::of_value("", class.data["spec"].clone()).ok());
        let sources =
            |class: ReadClass<'_>| class.compiled.items().iter().filter_map(CompiledItem::source).collect::<Vec<_>>();
        self.noted_sources = Some(read.flat_map(sources).collect());
    }

    /// What the operator knows besides, for all of these classes. It has no teams yet.
    pub(crate) async fn environment<'c>(
        &mut self,
        operator: &Operator,
        classes: impl Iterator<Item = &'c DynamicObject>,
    ) -> Result<Environment> {
        let classes: Vec<&DynamicObject> = classes.collect();
        let settings = self.settings(operator).await?;

        let mut specs: Vec<&Value> = classes.iter().map(|class| &class.data["spec"]).collect();
        let stored_by_class = self.revisions(&settings.config.operator_namespace, &classes).await;
        let mut revisions = Revisions::new();
        for (class, stored_revisions) in &stored_by_class {
            specs.extend(stored_revisions.values().flat_map(Map::values));
            let parse = |(id, specs): (&Revision, _)| {
                Some((*id, ParsedClass::of_revision(class, *id, &parse_revision(specs), &settings.guarded)?))
            };
            revisions.insert(class.clone(), stored_revisions.iter().filter_map(parse).collect());
        }

        let mut kinds = BTreeSet::new();
        let mut sources = Sources::new();
        for class in specs.into_iter().filter_map(|spec| ReadClass::of_value("", spec.clone()).ok()) {
            kinds.extend(class.compiled.items().iter().map(|item| item.gvk().clone()));
            for source in class.compiled.items().iter().filter_map(CompiledItem::source).collect::<Vec<_>>() {
                if let Entry::Vacant(entry) = sources.entry(source) {
                    let found = self.source(entry.key()).await;
                    entry.insert(found);
                }
            }
        }
        self.kinds.learn(kinds).await.context("cannot discover the kinds of the API server")?;

        Ok(Environment {
            roles: KnownRoles::default(),
            teams: Arc::default(),
            budgets: BTreeMap::new(),
            settings,
            kinds: Box::new(self.kinds.clone()),
            sources,
            revisions,
            now: Timestamp::now(),
        })
    }

    /// The specs in the stored revisions of each class whose namespaces may have an earlier one.
    async fn revisions(
        &mut self,
        home: &str,
        classes: &[&DynamicObject],
    ) -> BTreeMap<String, BTreeMap<Revision, Map<String, Value>>> {
        let api: Api<NamespaceClassRevision> = Api::namespaced(self.client.clone(), home);
        let classes_behind: BTreeSet<String> =
            classes.iter().filter(|class| is_behind(class)).map(|class| class.name_any()).collect();
        let specs = |stored: NamespaceClassRevision| {
            let specs = stored.spec.classes;
            (Revision::of_classes(specs.iter().map(|(name, spec)| (name.as_str(), Revision::of_spec(spec)))), specs)
        };

        let mut by_class = BTreeMap::new();
        for class in classes_behind {
            match api.list(&ListParams::default().labels(&format!("{REVISION_LABEL}={class}"))).await {
                Ok(list) => drop(by_class.insert(class, list.into_iter().map(specs).collect())),
                Err(error) => {
                    let why = sentence(&error);
                    let note = format!(
                        "all namespaces of NamespaceClass {class} are assumed to have its latest revision, because the earlier ones cannot be read: {why}"
                    );
                    self.assume(&error, format!("list namespaceclassrevisions in {home}"), note);
                }
            }
        }
        by_class
    }

    /// Whether a source exists, and its data if that is needed.
    async fn source(&mut self, source: &Source) -> Result<Arc<Content>, (Reason, String)> {
        let Source { kind, namespace, name } = source;
        let api = Api::<DynamicObject>::namespaced_with(self.client.clone(), namespace, &Source::resource_of(kind));
        let found = if self.with_data {
            api.get(name).await.map(|found| (found.metadata, found.data))
        } else {
            api.get_metadata(name).await.map(|found| (found.metadata, Value::Null))
        };

        let (uid, version, fields) = match found {
            Ok((found, fields)) => (found.uid.unwrap_or_default(), found.resource_version.unwrap_or_default(), fields),
            Err(kube::Error::Api(status)) if status.code == 404 => {
                return Err((Reason::SourceNotFound, format!("{source} does not exist")));
            }
            Err(error) => {
                let note = format!("{source} is assumed to exist, because it cannot be read: {}", sentence(&error));
                if self.noted_sources.as_ref().is_none_or(|noted| noted.contains(source)) {
                    self.assume(&error, format!("get {source}"), note);
                }
                (String::new(), String::new(), Value::Null)
            }
        };
        Ok(Arc::new(Content::of(&uid, &version, &fields)))
    }

    /// The configuration of the operator.
    pub(crate) async fn settings(&mut self, operator: &Operator) -> Result<Settings> {
        let Operator { installation, config } = operator;
        if let Some(path) = config {
            return input::settings(path);
        }

        let Installation { instance, operator_namespace: home } = installation;
        let note = |why: String| format!("default settings are assumed, because {why}. Pass --config with its file");
        let mut own = Vec::new();
        let mut failure = None;
        match installation.configurations(&self.client).await {
            Ok(all) => {
                for (config, map) in all {
                    match config {
                        Ok(config) if config.instance == *instance => own.push((config, map)),
                        Ok(_) => {}
                        // It can be that of this instance.
                        Err(error) => failure = Some(format!("ConfigMap {} cannot be read: {error}", map.name_any())),
                    }
                }
            }
            Err(error) => {
                let why = format!("the operator's configuration cannot be read: {}", sentence(&error));
                self.assumes_settings = true;
                if pages::is_forbidden(&error) {
                    self.assume(&error, format!("list configmaps in {home}"), note(why));
                    return Ok(installation.defaults().settings()?);
                }
                failure = Some(why);
            }
        }

        match own.first().map(|(config, _)| config.clone().settings()) {
            Some(Ok(settings)) => {
                self.notes.extend(note_on_copies(&own));
                return Ok(settings);
            }
            Some(Err(error)) => failure = Some(format!("the operator's configuration is invalid: {error}")),
            None => {}
        }

        let absence = format!("namespace {home} has no configuration of instance {instance}");
        self.notes.push(note(failure.clone().unwrap_or(absence)));
        self.settings_error = failure;
        Ok(installation.defaults().settings()?)
    }
}

/// Decodes a binding.
pub(crate) fn binding(object: DynamicObject) -> serde_json::Result<NamespaceClassBinding> {
    let DynamicObject { metadata, mut data, .. } = object;
    let spec = serde_json::from_value(data["spec"].take())?;
    Ok(NamespaceClassBinding { metadata, spec, status: serde_json::from_value(data["status"].take())? })
}

fn named(page: ListParams, only: Option<&str>) -> ListParams {
    match only {
        Some(name) => page.fields(&format!("metadata.name={name}")),
        None => page,
    }
}
