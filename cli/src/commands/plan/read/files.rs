//! Reads the classes and namespaces of a plan, and refuses classes that the API server would refuse, with file and
//! line.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    path::PathBuf,
    sync::Arc,
};

use anyhow::{Context, Error, Result, anyhow, ensure};
use kube::{
    Api, Client,
    api::{ApiResource, DynamicObject, Patch, PatchParams},
};
use nsclass_shared::{
    api::NamespaceClass,
    class::{
        check::schema::Schemas,
        finding::Finding,
        parse::{missing::SelectorField, team::Teams},
    },
    identity::ObjectIdentity,
    json::ApplyBody,
    scope::WatchedNamespace,
};
use serde_json::{Value, json};

use crate::{
    guardrails::{
        Objects,
        object::{self, Topic},
    },
    input::{self, Document, Recursion, namespace_mistakes, schema},
    namespace_keys::{self, NamespaceKeys},
    output::print_warning,
    preview::items::BlockedItem,
};

/// The classes, teams and namespaces in files, by name.
#[derive(Default)]
pub(crate) struct Files {
    classes: BTreeMap<String, Document>,
    teams: BTreeMap<String, Document>,
    namespaces: BTreeMap<String, Document>,
    /// What an import gives to existing namespaces.
    pub(crate) keys: BTreeMap<String, NamespaceKeys>,
    /// The guardrails that are no items. Several manifests can have one identity, above all without a namespace.
    pub(crate) plain: BTreeMap<ObjectIdentity, Vec<Arc<Value>>>,
    /// All other objects that name their namespace, guardrails included.
    pub(crate) manifests: Objects,
    /// The schemas of the CRDs, also of those that are items of a class.
    pub(crate) schemas: Schemas,
    /// These CRDs themselves.
    pub(crate) definitions: Vec<Value>,
    /// The mistakes in the manifests of classes and Namespaces. These manifests are left out.
    pub(crate) errors: Vec<String>,
    /// A sentence for each class or Namespace that comes twice.
    pub(crate) duplicates: Vec<String>,
    /// The number of other documents, by kind.
    pub(crate) skipped: BTreeMap<String, usize>,
}

/// Classes with an error each.
#[derive(Debug)]
pub(crate) struct InvalidClasses(pub(crate) Vec<(String, Finding)>);

impl fmt::Display for InvalidClasses {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|(name, error)| writeln!(f, "NamespaceClass {name}: {error}"))
    }
}

impl std::error::Error for InvalidClasses {}

impl Files {
    pub(crate) fn read(paths: &[PathBuf], recursion: Recursion) -> Result<Self> {
        let files = Self::of(input::read(paths, recursion)?);
        for duplicate in &files.duplicates {
            print_warning(duplicate);
        }
        files.require_no_error()?;
        let has_some = paths.is_empty()
            || !(files.classes.is_empty()
                && files.teams.is_empty()
                && files.namespaces.is_empty()
                && files.keys.is_empty());
        ensure!(has_some, "there is no NamespaceClass in {}, and no Namespace", input::all_shown(paths));
        Ok(files)
    }

    pub(crate) fn of(documents: Vec<Document>) -> Self {
        let definitions: Vec<Value> = input::definitions(&documents).cloned().collect();
        let schemas = input::defined_schemas(&documents);
        let mut files = Self { schemas, definitions, ..Self::default() };
        for document in documents {
            files.add(document);
        }
        files
    }

    fn add(&mut self, document: Document) {
        let Some(kind) = document.value["kind"].as_str().map(str::to_owned) else { return };
        let name = document.value["metadata"]["name"].as_str().unwrap_or_default().to_owned();
        let mut errors = Vec::new();
        let same_kind = if document.is_class() {
            errors.extend(schema::errors(&document.value).iter().map(|error| document.locate_field(&name, error)));
            // The class stays: in the base of a pull request, it is what the cluster has.
            let nulls = document.missing_values.iter().filter(|finding| finding.is_error());
            self.errors.extend(nulls.map(|finding| document.locate_finding(&name, finding)));
            &mut self.classes
        } else if document.is_team() {
            errors.extend(document.team_errors());
            &mut self.teams
        } else if document.is_namespace() {
            match document.namespace() {
                Ok(_) => errors.extend(namespace_mistakes(&document)),
                Err(error) => errors.push(error.to_string()),
            }
            &mut self.namespaces
        } else if namespace_keys::is_keys(&document) {
            return self.add_keys(&document);
        } else {
            return self.add_other(kind, document.value);
        };
        if !errors.is_empty() {
            self.errors.extend(errors);
        } else if let Some(earlier) = same_kind.insert(name.clone(), document) {
            self.duplicates.push(format!("{}: a later document replaces {kind} {name}", earlier.place("")));
        }
    }

    fn add_keys(&mut self, document: &Document) {
        match NamespaceKeys::read(document) {
            Ok(keys) => {
                if let Some(earlier) = self.keys.insert(keys.namespace.clone(), keys) {
                    let place = document.place("");
                    self.duplicates.push(format!("{place}: this replaces earlier keys of {}", earlier.namespace));
                }
            }
            Err(error) => self.errors.push(error.to_string()),
        }
    }

    fn add_other(&mut self, kind: String, manifest: Value) {
        let manifest = Arc::new(manifest);
        if let Some(object) = object::identity_of_any_kind(&manifest).filter(|object| object.namespace.is_some()) {
            self.manifests.insert(object, manifest.clone());
        }
        if let Some(object) = object::identity(&manifest) {
            let is_placed = object::is_placed(&object);
            let manifests = self.plain.entry(object).or_default();
            let is_repeated = is_placed && manifests.last().is_some_and(|earlier| *earlier == manifest);
            if !is_repeated {
                manifests.push(manifest);
            }
        }
        *self.skipped.entry(kind).or_default() += 1;
    }

    pub(crate) fn require_no_error(&self) -> Result<()> {
        ensure!(self.errors.is_empty(), "{}", self.errors.join("\nerror: "));
        Ok(())
    }

    /// Fails if a class that has a narrower selector in `before` is left with `matchLabels: {}` (class.md C152).
    pub(crate) fn require_no_emptied_selector(&self, before: &BTreeMap<String, DynamicObject>) -> Result<()> {
        let mut errors = Vec::new();
        for (name, document) in &self.classes {
            let Some(old) = before.get(name) else { continue };
            let emptied = SelectorField::ALL.map(|field| field.emptied(&old.data["spec"], &document.value["spec"]));
            errors.extend(emptied.iter().flatten().map(|finding| document.locate_finding(name, finding)));
        }
        ensure!(errors.is_empty(), "{}", errors.join("\nerror: "));
        Ok(())
    }

    pub(crate) fn notes_on_missing_values(&self) -> impl Iterator<Item = String> {
        self.classes.iter().flat_map(|(name, document)| {
            document.missing_values.iter().map(|finding| document.locate_finding(name, finding))
        })
    }

    /// A wrong path or a failed build must not stand for a cluster without classes.
    pub(crate) fn require_a_class(&self, paths: &[PathBuf]) -> Result<()> {
        let place = input::all_shown(paths);
        ensure!(
            !self.classes.is_empty(),
            "there is no NamespaceClass in {place}, but --prune and --base need all of them; only -R reads subdirectories"
        );
        Ok(())
    }

    pub(crate) fn cluster_roles(&self) -> BTreeSet<&str> {
        self.plain.keys().filter(|object| object.kind == "ClusterRole").map(|role| role.name.as_str()).collect()
    }

    /// The plain roles and role bindings.
    pub(crate) fn rbac(&self) -> Vec<Value> {
        let of_access = self.plain.iter().filter(|(object, _)| Topic::of(object) == Some(Topic::Access));
        of_access.flat_map(|(_, manifests)| manifests).map(|manifest| Value::clone(manifest)).collect()
    }

    /// The names of the CRDs, such as `routes.example.com`.
    pub(crate) fn defined_resources(&self) -> BTreeSet<String> {
        self.definitions.iter().filter_map(|crd| crd["metadata"]["name"].as_str()).map(str::to_owned).collect()
    }

    pub(crate) fn teams(&self) -> Teams {
        input::teams(self.teams.values())
    }

    pub(crate) fn namespaces(&self) -> Result<Vec<WatchedNamespace>> {
        self.namespaces.values().map(Document::namespace).collect()
    }

    pub(crate) fn objects(&self) -> Result<BTreeMap<String, DynamicObject>> {
        let object = |document: &Document| {
            serde_json::from_value(document.value.clone()).with_context(|| document.place("metadata"))
        };
        self.classes.iter().map(|(name, document)| Ok((name.clone(), object(document)?))).collect()
    }

    /// Adds file and line to an error about classes.
    pub(crate) fn locate(&self, error: Error) -> Error {
        let Some(InvalidClasses(errors)) = error.downcast_ref() else { return error };
        let lines: Option<Vec<_>> =
            errors.iter().map(|(name, error)| Some(self.classes.get(name)?.locate_finding(name, error))).collect();
        lines.map_or(error, |lines| anyhow!(lines.join("\nerror: ")))
    }

    /// Applies each class in a dry run. Returns a note for those that the user cannot try. Classes with `blocked` items
    /// are left out, because a refusal by the webhook would hide the rest of the plan.
    pub(crate) async fn dry_run(&self, client: &Client, blocked: &[BlockedItem]) -> Result<Vec<String>> {
        let api = Api::<DynamicObject>::all_with(client.clone(), &ApiResource::erase::<NamespaceClass>(&()));
        let params = PatchParams::apply("nsclass-plan").force().dry_run();
        let mut notes = Vec::new();
        for (name, document) in self.classes.iter().filter(|(name, _)| blocked.iter().all(|item| item.class != **name))
        {
            let mut class = document.value.clone();
            class["metadata"] = json!({ "name": name });
            match api.patch(name, &params, &Patch::Apply(ApplyBody(&class))).await {
                Err(kube::Error::Api(status)) if matches!(status.code, 403 | 404) => {
                    notes.push(format!(
                        "the API server has not checked NamespaceClass {name} itself: {}",
                        status.message
                    ));
                }
                result => drop(result.with_context(|| format!("{}: NamespaceClass {name}", document.place("")))?),
            }
        }
        Ok(notes)
    }
}
