//! A folder and its agreed state.

use std::{
    collections::{BTreeMap, HashSet},
    sync::Arc,
    time::{Duration, Instant},
};

use nsclass_manifests::{
    edit,
    folder::{self, Folder},
    identity::LiveId,
    judge,
    kinds::{KindTable, Scope},
    limits::Limits,
    path::FolderPath,
    plan::Policy,
    scan::scan,
    source::MapSource,
};
use nsclass_shared::{
    api::Add,
    class::render::exception::Exceptions,
    names::{ADD_ANNOTATION, PRUNE_ANNOTATION},
    scope::Selector,
};
use serde_json::{Value, json};

use crate::{
    branch::{prepare::prepare, seal::AllSealed},
    change::{
        Basis, Prune, Resync, Streamed, TargetKey, What,
        batch::{Author, Step, Work},
    },
    merge::{Agreed, Inputs, Key, Options, Origin, Present, Records, decide},
    spec::world::Selection,
    store::lines,
};

pub(super) const FLUX: &str = "kustomize-controller";

pub(super) const WINDOW: Duration = Duration::from_secs(5);

/// Objects by name.
pub(super) type Objects = BTreeMap<String, Value>;

pub(super) struct World {
    pub(super) git: Objects,
    pub(super) agreed: Agreed,
    pub(super) options: Options,
    pub(super) prune: Prune,
    pub(super) now: Instant,
    /// The messages about refused objects.
    pub(super) refused: Vec<String>,
    pub(super) notes: Vec<String>,
    pub(super) not_written: Vec<String>,
    pub(super) not_pruned: Vec<LiveId>,
    pub(super) left_to_class: Vec<LiveId>,
    /// The exceptions of the namespace, if it has a class.
    pub(super) class_exceptions: Option<Exceptions>,
    pub(super) basis: Basis,
    pub(super) autoscaled: Option<Vec<(String, String)>>,
    /// The kustomization of the folder, if it has one.
    pub(super) kustomization: Option<Value>,
    /// The second of the last edit of an object that was given without `managedFields`.
    clock: i64,
    kinds: KindTable,
}

pub(super) fn map(name: &str, data: &Value) -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, "namespace": "pay"}, "data": data})
}

pub(super) fn id(object: &Value) -> LiveId {
    LiveId {
        group: object["apiVersion"].as_str().unwrap().split_once('/').map_or("", |(group, _)| group).into(),
        resource: format!("{}s", object["kind"].as_str().unwrap().to_lowercase()).into(),
        namespace: object["metadata"]["namespace"].as_str().map(Into::into),
        name: object["metadata"]["name"].as_str().unwrap().into(),
    }
}

pub(super) fn with_request_to_prune(object: &Value) -> Value {
    let mut object = object.clone();
    object["metadata"]["annotations"][PRUNE_ANNOTATION] = json!("true");
    object
}

pub(super) fn with_request_to_add(object: &Value) -> Value {
    let mut object = object.clone();
    object["metadata"]["annotations"][ADD_ANNOTATION] = json!("true");
    object
}

/// An entry of `managedFields`.
pub(super) fn manager(name: &str, second: i64, fields: &Value) -> Value {
    json!({"manager": name, "operation": "Apply", "time": jiff::Timestamp::from_second(second).unwrap(), "fieldsV1": fields})
}

/// A complete list of the kind of `sample`.
pub(super) fn list(sample: &Value, objects: &[Value]) -> Resync {
    let LiveId { group, resource, namespace, .. } = id(sample);
    Resync {
        target: TargetKey { namespace: "pay".into(), name: "prod".into() },
        objects: objects.iter().map(|object| (id(object), Arc::new(object.clone()))).collect(),
        unselected: vec![],
        refused: vec![],
        streamed: vec![Streamed { group, resource, namespace }],
        basis: None,
    }
}

impl World {
    /// A folder with these documents, and no agreed state. Hand-made objects need no request.
    pub(super) fn new(documents: &[Value]) -> Self {
        let mut kinds = KindTable::builtin();
        kinds.insert_if_unknown("example.com", "Release", "releases", Scope::Namespaced);
        Self {
            git: documents.iter().map(|document| (id(document).name.to_string(), document.clone())).collect(),
            agreed: Agreed::default(),
            options: Options { add: Add::Always, ..Options::default() },
            prune: Prune::OnEvent,
            now: Instant::now(),
            refused: vec![],
            notes: vec![],
            not_written: vec![],
            not_pruned: vec![],
            left_to_class: vec![],
            class_exceptions: None,
            basis: Basis { namespace_uid: Some("first".into()), selection: Selection(vec![Selector::default()]) },
            autoscaled: Some(vec![]),
            kustomization: None,
            clock: 1,
            kinds,
        }
    }

    /// A folder whose documents are all live.
    pub(super) fn agreed_on(documents: &[Value]) -> Self {
        let mut world = Self::new(documents);
        for document in documents {
            world.put(document);
        }
        world
    }

    pub(super) fn folder(&self) -> Folder {
        let file = |(name, document)| {
            (FolderPath::new(&format!("{name}.yaml")).unwrap(), edit::new_file(document).as_bytes().into())
        };
        let name = "kustomization".to_owned();
        let files = self.git.iter().chain(self.kustomization.iter().map(|value| (&name, value)));
        let tree = scan(&MapSource::new(files.map(file)), &Limits::default());
        judge(tree, &self.kinds, &folder::Options::default())
    }

    /// Does with a batch what a worker does.
    pub(super) fn run(&mut self, work: &Work) {
        self.run_before(work, &[]);
    }

    /// Does what a worker does when it fetches a commit.
    pub(super) fn fetch(&mut self) {
        let orphans = self.agreed.orphans.clone();
        self.agreed.follow(&Key::new(b"key"), &self.folder(), None, self.now);
        self.agreed.orphans = orphans;
    }

    /// Runs a batch while later ones are queued, and then its deletions as if they had waited.
    pub(super) fn run_before(&mut self, work: &Work, later: &[Work]) {
        self.refused.clear();
        self.run_batch(&Author::Operator, work, later);

        self.agreed.end_waits(self.now);
        self.run_due_deletions(later);
    }

    /// Runs the deletions that are due. Returns the names of the removed documents, with the authors of their commits.
    pub(super) fn run_due_deletions(&mut self, later: &[Work]) -> BTreeMap<String, Author> {
        let mut removed = BTreeMap::new();
        for (author, steps) in self.agreed.due_deletions(self.now) {
            let before = self.git.clone();
            self.run_batch(&author, &Work::Deletions(steps), later);
            let names = before.into_keys().filter(|name| !self.git.contains_key(name));
            removed.extend(names.map(|name| (name, author.clone())));
        }
        removed
    }

    /// Runs only this batch, so its deletions wait.
    pub(super) fn run_batch(&mut self, author: &Author, work: &Work, later: &[Work]) {
        let work = &self.with_managers(work);
        let later: Vec<_> = later.iter().map(|work| self.with_managers(work)).collect();
        self.fetch();
        let folder = self.folder();
        let key = Key::new(b"key");
        let mut present = Present::default();
        let options = &self.options;
        let prune = self.prune;
        let now = self.now;
        for work in [work].into_iter().chain(&later) {
            match work {
                Work::Changes(steps) | Work::Deletions(steps) => steps.iter().for_each(|step| present.change(step)),
                Work::Resync(list) => present.list(list),
            }
        }
        present.window = WINDOW;
        present.namespaces.insert("pay".into(), self.basis.namespace_uid.clone());
        present.autoscaled.insert("pay".into(), self.autoscaled.clone());
        present.class_exceptions.extend(self.class_exceptions.clone().map(|exceptions| ("pay".into(), exceptions)));
        let present = &present;
        let basis = Arc::new(self.basis.clone());
        let inputs = Inputs {
            folder: &folder,
            options,
            key: &key,
            prune,
            watched: None,
            recipients: "",
            now,
            present,
            author,
            basis: Some(&basis),
        };
        let decided = decide(&inputs, self.agreed.clone(), work, &HashSet::new());
        let prepared =
            prepare(&folder, &self.kinds, &folder::Options::default(), Policy::default(), &decided, &AllSealed::new());
        let after = prepared.folder.as_deref().unwrap_or(&folder);
        self.agreed = decided.agreed(&key, after, &prepared.refused.iter().map(|(id, _)| id).collect());
        self.notes.extend(decided.undone.iter().map(|warning| format!("warning: {warning}")).chain(decided.notes));
        self.not_written.extend(decided.not_written);
        self.not_pruned.extend(decided.not_pruned);
        self.left_to_class.extend(decided.left_to_class);
        self.refused.extend(prepared.refused.iter().map(|(id, refused)| format!("{id}: {}", refused.message)));
        let documents = after.tree().files().flat_map(|file| after.values(&file.path).unwrap());
        self.git = documents.map(|(_, document)| (id(&document).name.to_string(), document)).collect();
    }

    /// Makes each version without `managedFields` the result of a `kubectl edit` that can have set any field. An empty
    /// list of managers stays empty.
    fn with_managers(&mut self, work: &Work) -> Work {
        let mut edited = |object: &Arc<Value>| {
            let mut origin = Origin::attached(object);
            if !origin.managers.is_empty() || object["metadata"]["managedFields"].is_array() {
                return object.clone();
            }
            self.clock += 1;
            let mut entry = manager("kubectl-edit", self.clock, &json!({}));
            entry["apiVersion"] = json!("other");
            origin.managers.push(serde_json::from_value(entry).unwrap());
            let mut object = Value::clone(object);
            object["metadata"]["managedFields"] = json!(origin).to_string().into();
            Arc::new(object)
        };

        match work {
            Work::Changes(steps) => {
                let step = |step: &Step| match &step.what {
                    What::Put(object) => Step { what: What::Put(edited(object)), ..step.clone() },
                    _ => step.clone(),
                };
                Work::Changes(steps.iter().map(step).collect())
            }
            Work::Resync(list) => {
                let objects = list.objects.iter().map(|(id, object)| (id.clone(), edited(object))).collect();
                Work::Resync(Resync { objects, ..list.clone() })
            }
            Work::Deletions(steps) => Work::Deletions(steps.clone()),
        }
    }

    pub(super) fn put(&mut self, object: &Value) {
        self.run(&Work::Changes(vec![Step { id: id(object), what: What::Put(Arc::new(object.clone())), seen: None }]));
    }

    /// Annotates an object so that its document is removed with it, and deletes it.
    pub(super) fn prune(&mut self, object: &Value) {
        self.put(&with_request_to_prune(object));
        self.delete(object);
    }

    pub(super) fn delete(&mut self, object: &Value) {
        self.run(&Work::Changes(vec![Step { id: id(object), what: What::Delete, seen: None }]));
    }

    pub(super) fn list_maps(&mut self, objects: &[Value]) {
        self.run(&Work::Resync(list(&map("any", &json!({})), objects)));
    }

    /// Keeps only what is stored.
    pub(super) fn restart(&mut self) {
        let mut stored = Records::default();
        for part in lines::encode(&Records::default(), &self.agreed.records, true) {
            lines::decode(&mut stored, &part).unwrap();
        }
        self.agreed = Agreed::restore(&stored, "tip");
    }

    pub(super) fn conflicts(&self) -> String {
        self.agreed.conflict_message().unwrap_or_default()
    }
}
