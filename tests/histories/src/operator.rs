//! What the controller does around its decisions: it reads its caches, and sends the requests.

use std::{
    collections::{BTreeMap, BTreeSet},
    convert::Infallible,
    sync::Arc,
};

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::{
    ResourceExt,
    core::{ApiResource, DynamicObject},
};
use nsclass_reconcile::{
    catalog::{Catalog, ParsedClass, parse_revision, selecting},
    class::{Awaited, Caches, ClassPass, KeptRevisions, LeaderFacts, status::FinalizerChange},
    namespace::{
        Basis, Cluster, Confirmation, Lookups, Paces, Progress, RuntimeFacts, Search, Situation, Subject, Suspect,
        Trial, Wanted, damage, reconcile,
    },
    object::{Desired, ObjectRef},
    request::{Outcome, Step},
    rollout::history::RolloutHistory,
};
use nsclass_shared::{
    api::{Host, NamespaceClass, NamespaceClassBinding, NamespaceClassRevision, Revision, RevisionSpec},
    class::{
        check::selection::Selecting,
        parse::{
            copy::{Content, Source, Sources},
            team::Teams,
        },
    },
    config::{Config, Settings},
    identity::Gvk,
    kinds::Scope,
    names::{CLASS_LABEL, FINALIZER, FIRST_NUMBER_ANNOTATION, RENDERED_ANNOTATION, SELECTED_ANNOTATION},
    scope::{Index, Snapshot, Verdict, WatchedNamespace},
};
use serde_json::{Value, json};

use crate::{
    at_once,
    model::{Item, MISSING_ROLE, NAMESPACES, OUTSIDE, TARGET},
    server::{Server, answer::invalid, is_in},
};

/// The stored classes.
#[derive(Clone, Default)]
pub struct Classes {
    pub objects: BTreeMap<String, Arc<DynamicObject>>,
    parsed: BTreeMap<String, ParsedClass>,
    /// Grows with each change.
    version: u32,
}

/// The versions of what the reconcile of a namespace reads.
pub(crate) type Input = (u32, u32, bool, Timestamp);

/// The cluster, and the memory of the leader.
#[derive(Clone)]
pub struct Operator {
    pub settings: Arc<Settings>,
    pub now: Timestamp,
    pub classes: Classes,
    pub teams: Teams,
    pub revisions: BTreeMap<String, BTreeMap<Revision, ParsedClass>>,
    /// The revisions of each class as the API server has them, the latest at the end.
    pub history: BTreeMap<String, Vec<Arc<NamespaceClassRevision>>>,
    pub servers: BTreeMap<&'static str, Server>,
    /// The namespaces whose objects have the condition `Ready=False`, and since when.
    pub unhealthy: BTreeMap<&'static str, Timestamp>,
    paces: Paces,
    /// The namespaces whose binding was lost.
    to_search: BTreeSet<&'static str>,
}

/// The kinds that the API server serves.
pub fn kinds(gvk: &Gvk) -> Scope {
    if gvk.kind.starts_with(char::is_uppercase) { Scope::Namespaced } else { Scope::NotServed }
}

/// The configuration of the operator.
pub fn settings() -> Settings {
    let managed = json!({ "matchExpressions": [{ "key": OUTSIDE, "operator": "DoesNotExist" }] });
    let policy = json!({ "permit": [format!("argoproj.io/*/AppProject in {TARGET}")] });
    Config::parse(&json!({ "scope": { "namespaceSelector": managed }, "policy": policy }).to_string())
        .unwrap()
        .settings()
        .unwrap()
}

impl Catalog for Classes {
    fn get(&self, name: &str) -> Option<Arc<DynamicObject>> {
        self.objects.get(name).cloned()
    }

    fn all(&self) -> Vec<Arc<DynamicObject>> {
        self.objects.values().cloned().collect()
    }

    fn parsed(&self, class: &DynamicObject) -> ParsedClass {
        self.parsed[&class.name_any()].clone()
    }
}

impl Classes {
    pub fn write(&mut self, name: &str, spec: Value, now: Timestamp) {
        let new = || DynamicObject::new(name, &ApiResource::erase::<NamespaceClass>(&())).into();
        let class = Arc::make_mut(self.objects.entry(name.to_owned()).or_insert_with(new));
        class.metadata.creation_timestamp.get_or_insert(Time(now));
        let generation = class.metadata.generation.insert(class.metadata.generation.unwrap_or_default() + 1);
        self.parsed.insert(name.to_owned(), ParsedClass::of(name, *generation, &spec));
        class.data["spec"] = spec;
        self.version += 1;
    }

    /// Changes a class, if it exists. A deleted one goes with its last finalizer.
    pub fn change(&mut self, name: &str, change: impl FnOnce(&mut DynamicObject)) {
        self.version += 1;
        self.objects.get_mut(name).map(Arc::make_mut).map(change);
        self.objects.retain(|_, it| it.metadata.deletion_timestamp.is_none() || !it.finalizers().is_empty());
    }
}

impl Operator {
    #[allow(clippy::new_without_default, reason = "it creates a cluster")]
    pub fn new() -> Self {
        Self {
            settings: settings().into(),
            now: "2027-01-01T00:00:00Z".parse().unwrap(),
            classes: Classes::default(),
            teams: Teams::default(),
            revisions: BTreeMap::new(),
            history: BTreeMap::new(),
            servers: NAMESPACES.map(|name| (name, Server::new(name))).into(),
            unhealthy: BTreeMap::new(),
            paces: Paces::default(),
            to_search: BTreeSet::new(),
        }
    }

    /// Another replica leads. It knows only what the API server has.
    pub fn change_leader(&mut self) {
        let bindings = self.servers.values().filter_map(Server::known_binding);
        let Config { instance, removals, .. } = &self.settings.config;
        self.paces = Paces::resumed(|visit| bindings.for_each(|it| visit(it)), instance, removals.pace_percent);
        self.to_search.clear();
    }

    /// The cluster is as it was in `backup`. The leader does not know yet, and time goes on.
    pub(crate) fn rewind(&mut self, backup: Self) {
        (self.classes, self.revisions, self.history) = (backup.classes, backup.revisions, backup.history);
        self.servers = backup.servers;
    }

    fn has_source(&self) -> bool {
        self.servers["n0"].objects.contains_key(&Item::Login.identity("n0"))
    }

    /// The objects that classes can copy.
    pub fn sources(&self) -> Sources {
        let login = json!({ "data": { "user": "YQ==", "password": "Yg==" } });
        let source = |namespace: &str| {
            let source = Source { kind: "Secret".into(), namespace: namespace.into(), name: "login".into() };
            (source, Ok(Content::of(namespace, "1", &login).into()))
        };
        ["vault"].into_iter().chain(self.has_source().then_some("n0")).map(source).collect()
    }

    fn selecting(&self) -> BTreeMap<String, Selecting> {
        let all = self.classes.objects.values().filter_map(|class| selecting(&self.classes, &self.settings, class));
        all.map(|class| (class.name.clone(), class)).collect()
    }

    fn verdict(&self, namespace: Option<&WatchedNamespace>) -> Verdict {
        namespace.map_or(Verdict::Unknown, |it| self.settings.scope.judge(&it.name_any(), it.labels()))
    }

    /// Grows with each change in the cluster.
    pub(crate) fn version(&self) -> u32 {
        self.classes.version + self.servers.values().map(|server| server.version).sum::<u32>()
    }

    pub(crate) fn input_of(&self, namespace: &str) -> Input {
        (self.servers[namespace].version, self.classes.version, self.has_source(), self.now)
    }

    /// The namespaces as the watch has them.
    pub fn scope(&self) -> Arc<Snapshot> {
        let mut index = Index::new(self.settings.scope.clone());
        self.servers.values().filter_map(Server::namespace).for_each(|namespace| index.relist_holds(namespace));
        index.relist_done();
        index.publish(self.now);
        index.snapshot()
    }

    pub fn reconcile_class(&mut self, name: &str, scope: &Snapshot) {
        let Some(class) = self.classes.get(name) else { return };
        let caches = Caches { catalog: &self.classes, scope, settings: &self.settings };
        let bindings = self.servers.values().filter_map(Server::known_binding);
        let pass = ClassPass::begin(caches, &class, |visit| bindings.for_each(|binding| visit(binding)));
        let mut leader =
            LeaderFacts { removals: self.paces.waits(name), selecting: self.selecting(), ..LeaderFacts::default() };
        if pass.needs_checkpoint() {
            leader.history = RolloutHistory::of(self.history.get(name).into_iter().flatten().map(Arc::as_ref));
        }
        let judge = |awaited: &Awaited| {
            let mut live = self.servers[&*awaited.namespace]
                .objects
                .get(&awaited.object.identity)
                .map(|object| object.json.clone());
            let since = self.unhealthy.get(&*awaited.namespace);
            let ready = json!({ "type": "Ready", "status": if since.is_some() { "False" } else { "True" }, "reason": "Probed", "lastTransitionTime": since });
            if let Some(live) = &mut live {
                live["status"] = json!({ "conditions": [ready] });
            }
            awaited.judge(live.ok_or_else(|| "not found".to_owned()))
        };
        leader.unhealthy = pass.awaited(&kinds, &leader).iter().filter_map(judge).collect();
        let (finalizer, outcome) = (pass.finalizer(false), pass.outcome(&kinds, &leader, self.now));
        if let Some(last) = outcome.revisions.last {
            let history = self.history.entry(name.to_owned()).or_default();
            store_revision(history, &last.object_name(name), &pass, &outcome.revisions, self.now);
            annotate(history, name, &outcome.revisions);
            if !self.revisions.get(name).is_some_and(|stored| stored.contains_key(&last)) {
                let parts = parse_revision(&pass.specs().into_iter().collect());
                let stored = ParsedClass::of_revision(name, last, &parts, &self.settings.guarded).unwrap();
                self.revisions.entry(name.to_owned()).or_default().insert(last, stored);
                self.classes.version += 1;
            }
        }
        match finalizer {
            FinalizerChange::Protect => self.classes.change(name, |it| it.finalizers_mut().push(FINALIZER.into())),
            FinalizerChange::Release => self.classes.change(name, |it| it.finalizers_mut().clear()),
            FinalizerChange::Keep => {}
        }
        if let Some(status) = outcome.status {
            self.classes.change(name, |class| class.data["status"] = json!(status));
        }
    }

    /// Reconciles a namespace. After so many `requests`, no further one gets through. The caches of namespaces and classes
    /// are those of `cached`, if that is given.
    pub fn reconcile_namespace(&mut self, name: &'static str, requests: usize, cached: Option<&Self>) -> Progress {
        let classes = cached.unwrap_or(self).classes.clone();
        let basis = |operator: &Self, cached: &Self| {
            let binding = operator.servers[name].known_binding().cloned();
            let namespace = cached.servers[name].namespace().or_else(|| operator.servers[name].namespace());
            Basis::cached(&cached.classes, namespace, binding)
        };
        // A cached namespace that is out of date fails the precondition of the patch, or is read again.
        if cached.is_none_or(|cached| self.new_label(&basis(self, cached), &classes).is_some()) {
            self.assign(name, &classes);
        }
        let used = basis(self, cached.unwrap_or(self));
        let situation = self.observe(name, &used, &classes);
        let mut cluster = InMemory { operator: self, name, used, classes, requests, has_old_caches: cached.is_some() };
        let pass = at_once(reconcile(&mut cluster, &situation)).unwrap();
        self.paces.reconciled(name, &pass);
        self.to_search.extend(pass.report().lost.then_some(name));
        pass
    }

    /// What the API server says.
    fn read(&self, name: &str, used: Option<&Basis>) -> Basis {
        let mut live = Basis::new(self.servers[name].namespace(), self.servers[name].binding.clone());
        while let Some(class) = live.missing_class(used) {
            live.add_class(class.clone(), self.classes.get(&class));
        }
        live
    }

    fn new_label(&self, basis: &Basis, cached: &Classes) -> Option<Value> {
        basis.class_label_at(cached, &self.settings, self.verdict(basis.namespace.as_ref()), self.now)
    }

    /// Sets or removes the class label, if the selectors say so.
    fn assign(&mut self, name: &str, cached: &Classes) {
        let Some(label) = self.new_label(&self.read(name, None), cached) else { return };
        let metadata = json!({ "labels": { CLASS_LABEL: label }, "annotations": { SELECTED_ANNOTATION: label } });
        self.servers.get_mut(name).unwrap().patch(&Host::Namespace.identity(name), &json!({ "metadata": metadata }));
    }

    fn observe(&mut self, name: &'static str, basis: &Basis, cached: &Classes) -> Situation {
        let is_search_due = self.to_search.remove(name);
        let (server, catalog) = (&self.servers[name], basis.over(cached));
        let (namespace, binding) = (&basis.namespace, basis.binding.as_ref());
        // What the watches report: objects with our marks that are not as the inventory says.
        let marked = || server.objects.iter().filter(|(_, object)| object.is_marked());
        let changed = marked().filter(|(identity, object)| {
            let hash = server.entry(identity).and_then(|entry| entry.rendered_hash());
            hash.is_some_and(|hash| object.json["metadata"]["annotations"][RENDERED_ANNOTATION] != hash)
        });
        let missing = server.seen_deleted.iter().filter(|identity| !server.objects.contains_key(identity));
        let reported = changed.map(|(identity, _)| identity).chain(missing);
        let suspects: BTreeMap<_, _> = reported.map(|it| (it.clone(), Suspect { seen: true, waits: false })).collect();
        let reference = |identity: &_| ObjectRef { identity: Clone::clone(identity), version: "v1".into() };

        let (scope, has_suspects) = (self.verdict(namespace.as_ref()), !suspects.is_empty());
        let subject = Subject { name, namespace: namespace.as_ref(), scope, binding, has_suspects };
        let history = |class: &str, revision: Revision| {
            Ok::<_, Infallible>(self.revisions.get(class).and_then(|all| all.get(&revision)).cloned())
        };
        let Ok(wanted) = Wanted::of(&catalog, &history, &self.settings, subject);
        let (sources, annotations) =
            (&self.sources(), &namespace.as_ref().map(ResourceExt::annotations).cloned().unwrap_or_default());
        let lookups = Lookups {
            kinds: &kinds,
            sources,
            annotations,
            teams: &self.teams,
            budget: None,
            now: self.now,
            definition_is_going: false,
        };
        let unrecorded = marked().map(|it| it.0).filter(|it| server.entry(it).is_none()).map(reference).collect();
        let mut runtime = RuntimeFacts { suspects, unrecorded, ..RuntimeFacts::default() };
        if is_search_due || binding.is_some_and(|binding| damage(binding).is_some()) {
            let of_others = self.servers.values().filter(|it| it.name != name).flat_map(|it| &it.objects);
            let found = marked()
                .chain(of_others.filter(|(identity, _)| is_in(identity, name)))
                .map(|(identity, object)| (reference(identity), object.live(identity)));
            runtime.search = Some(Search::Found(found.collect()));
        }
        wanted.situation(&lookups, runtime)
    }
}

/// Makes the revision with this name the latest one.
fn store_revision(
    history: &mut Vec<Arc<NamespaceClassRevision>>,
    name: &str,
    pass: &ClassPass<'_>,
    kept: &KeptRevisions,
    now: Timestamp,
) {
    let number = history.last().map_or(1, |last| last.spec.number + 1);
    let mut revision = NamespaceClassRevision::new(name, RevisionSpec::default());
    match history.iter().position(|stored| stored.name_any() == name) {
        Some(place) if place + 1 == history.len() => return,
        Some(place) => {
            revision = Arc::unwrap_or_clone(history.remove(place));
            let first_number = revision.spec.number.to_string();
            revision.annotations_mut().entry(FIRST_NUMBER_ANNOTATION.to_owned()).or_insert(first_number);
        }
        None => {
            revision.metadata.creation_timestamp = Some(Time(now));
            revision.spec.classes = pass.specs().into_iter().collect();
        }
    }
    revision.spec.number = number;
    revision.annotations_mut().extend(kept.became_latest.as_ref().map(|record| record.annotation(number)));
    history.push(revision.into());
}

fn annotate(history: &mut [Arc<NamespaceClassRevision>], class: &str, kept: &KeptRevisions) {
    for revision in kept.unfinished.iter().chain(&kept.last) {
        let name = revision.object_name(class);
        let Some(stored) = history.iter_mut().rfind(|stored| stored.name_any() == name) else { continue };
        let annotations = Arc::make_mut(stored).annotations_mut();
        for (key, value) in kept.annotations(*revision) {
            match value {
                Some(value) => annotations.insert(key.to_owned(), value),
                None => annotations.remove(key),
            };
        }
    }
}

/// The cluster of one reconcile.
struct InMemory<'a> {
    operator: &'a mut Operator,
    name: &'static str,
    /// What the reconcile began with, and the classes in its cache.
    used: Basis,
    classes: Classes,
    /// How many more get through.
    requests: usize,
    has_old_caches: bool,
}

impl Cluster for InMemory<'_> {
    async fn send(&mut self, step: &Step) -> Outcome {
        let Some(left) = self.requests.checked_sub(1) else { return Outcome::Stale };
        self.requests = left;
        let Operator { servers, paces, settings, now, .. } = self.operator;
        let Step::AskPace { class } = step else { return servers.get_mut(self.name).unwrap().answer(step) };
        let bindings = servers.values().filter_map(Server::known_binding);
        let having = || bindings.filter(|binding| binding.has_objects_of(class)).count();
        let percent = settings.config.removals.pace_percent;
        paces.ask(self.name, class, having, percent, *now).map_or(Outcome::Done, Outcome::Wait)
    }

    async fn lacks_cluster_role(&mut self, name: &str) -> bool {
        name == MISSING_ROLE
    }

    async fn try_role_binding(&mut self, Desired { manifest, .. }: &Desired) -> Trial {
        if manifest["roleRef"]["name"] == MISSING_ROLE {
            return Trial::NoRole;
        }
        invalid(manifest).map_or(Trial::Passed, Trial::from)
    }

    async fn confirm(&mut self, binding: Option<&NamespaceClassBinding>) -> Confirmation {
        if self.requests == 0 {
            return Confirmation::Unknown;
        }
        let live = self.operator.read(self.name, Some(&self.used));
        if self.used.holds(&live, binding) {
            return Confirmation::Confirmed;
        }
        assert!(self.has_old_caches, "{} is reconciled twice, although the caches are right", self.name);
        Confirmation::Changed(self.operator.observe(self.name, &live, &self.classes).into())
    }
}
