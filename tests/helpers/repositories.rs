//! The fixture: simulated live objects, workers that write them, and a recorder for the workers' reports.

use std::{
    collections::BTreeMap,
    path::PathBuf,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use jiff::Timestamp;
use nsclass_manifests::{
    identity::LiveId, kinds::KindTable, limits::Limits, overlay::Kustomize, path::FolderPath, plan::Policy,
};
pub(crate) use nsclass_testkit::git_server::SETTINGS;
use nsclass_testkit::{
    eventually,
    git_server::{Https, Origin, Right},
};
use nsclass_writeback::{
    author::Audit,
    branch::{Assigned, BranchRemote, Message, Settings, Worker, Workers, seal::Sealer},
    change::{Change, ObjectKey, Prune, Remote, RepositoryKey, Resync, Streamed, Target, TargetKey, What},
    git::{Budget, SigningKey},
    metrics::WritebackMetrics,
    report::{Leadership, Notice, Reports, RepositoryReport, TargetReport},
    spec::{credentials::Credentials, person::Person, url::RepositoryUrl},
};
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use nsclass_shared::{api::Add, mutex::lock};

/// The folder of most tests.
pub(crate) const KUSTOMIZATION: &str = "# Team A\nnamespace: team-a\nresources:\n- settings.yaml\n";
pub(crate) const FILES: &[(&str, &str)] =
    &[("apps/kustomization.yaml", KUSTOMIZATION), ("apps/settings.yaml", SETTINGS), ("README.md", "Hands off.\n")];

/// The settings of a fixture.
pub(crate) struct Wanted {
    pub(crate) window: Duration,
    pub(crate) poll: Duration,
    pub(crate) repository_bytes: u64,
    pub(crate) transfer: Duration,
    pub(crate) limits: Limits,
    pub(crate) pending_bytes: usize,
    pub(crate) window_bytes: usize,
    pub(crate) audit: Option<Arc<Audit>>,
    pub(crate) sealer: Option<Sealer>,
    pub(crate) signing_key: Option<SigningKey>,
    pub(crate) directory: Option<PathBuf>,
    pub(crate) prune: Prune,
    pub(crate) creates_branches: bool,
    pub(crate) branch: &'static str,
    pub(crate) path: &'static str,
    /// Whether the folder can be an overlay, and can get new patches.
    pub(crate) overlays: bool,
    pub(crate) git: PathBuf,
    pub(crate) kustomize: PathBuf,
    pub(crate) leads: Arc<Leads>,
}

impl Default for Wanted {
    fn default() -> Self {
        Self {
            window: Duration::from_millis(100),
            poll: Duration::from_millis(500),
            repository_bytes: 1 << 30,
            transfer: Duration::from_mins(1),
            limits: Limits::default(),
            pending_bytes: 64 << 20,
            window_bytes: 8 << 20,
            audit: None,
            sealer: None,
            signing_key: None,
            directory: None,
            // The objects of `Live` have no annotation that asks to prune them.
            prune: Prune::Always,
            creates_branches: false,
            branch: "main",
            path: "apps",
            overlays: false,
            git: nsclass_testkit::git_server::git_program(),
            kustomize: "kustomize".into(),
            leads: Arc::new(Leads(AtomicBool::new(true))),
        }
    }
}

/// The fixture. Dropping it ends the worker, as SIGKILL would.
pub(crate) struct Stage {
    pub(crate) live: Arc<Live>,
    pub(crate) recorder: Arc<Recorder>,
    pub(crate) worker: Worker,
    target: Target,
    workers: Workers,
    running: JoinHandle<anyhow::Result<()>>,
    shutdown: CancellationToken,
    /// Last, so that it outlives its users.
    _directory: Option<TempDir>,
}

/// The leader check of these tests, which can be switched.
pub(crate) struct Leads(pub(crate) AtomicBool);

impl Leadership for Leads {
    fn begin(&self) -> Option<Box<dyn Send>> {
        self.0.load(Ordering::SeqCst).then(|| Box::new(()) as Box<dyn Send>)
    }
}

/// The message for a target whose objects need no request to be added. Its agreed state is only kept in memory.
fn assigned(target: Target) -> Message {
    let mut assigned = Assigned { spec: Arc::new(target), options: Arc::default() };
    Arc::make_mut(&mut assigned.options).add = Add::Always;
    Message::Target(assigned)
}

impl Stage {
    /// Starts a worker for `remote` with one target and the live objects.
    pub(crate) async fn start(remote: Remote, live: &Arc<Live>, wanted: Wanted) -> Result<Self> {
        let directory = if wanted.directory.is_none() { Some(tempfile::tempdir()?) } else { None };
        let path = directory.as_ref().map(|dir| dir.path().to_owned()).or(wanted.directory).context("a directory")?;
        let recorder = Arc::new(Recorder { live: live.clone(), ..Recorder::default() });
        let kinds = Arc::new(KindTable::builtin().ready(true));
        let settings = Settings {
            program: wanted.git,
            kustomize: Arc::new(Kustomize::new(wanted.kustomize, &path)),
            directory: path,
            budget: Budget {
                repository: wanted.repository_bytes,
                transfer: wanted.transfer,
                local: Duration::from_mins(2),
            },
            limits: wanted.limits,
            poll: wanted.poll,
            window_bytes: wanted.window_bytes,
            pending_bytes: wanted.pending_bytes,
            audit: wanted.audit,
            sealer: wanted.sealer,
            leadership: wanted.leads,
            kinds: Arc::new(move || kinds.clone()),
            reports: recorder.clone(),
            metrics: WritebackMetrics::new(&prometheus::Registry::new())?,
        };
        let workers = Workers::new(settings, None);
        let shutdown = CancellationToken::new();
        let running = tokio::spawn(workers.clone().run(shutdown.clone()));
        let key = RepositoryKey {
            provider: ObjectKey { namespace: "team-a".into(), name: "apps".into() },
            branch: wanted.branch.into(),
        };
        let remote = Remote { window: wanted.window, creates_branches: wanted.creates_branches, ..remote };
        let remote = BranchRemote { remote, base: None, push_options: Vec::new(), signing_key: wanted.signing_key };
        let worker = workers.worker(&key, remote);
        *lock(&recorder.worker) = Some(worker.clone());
        let target = Target {
            key: target(),
            generation: 1,
            path: FolderPath::new(wanted.path)?,
            prune: wanted.prune,
            policy: Policy { new_patches: wanted.overlays, ..Policy::default() },
            overlays: wanted.overlays,
            fixed: None,
            rules: Vec::new(),
        };
        worker.send(assigned(target.clone())).await?;
        let stage =
            Self { live: live.clone(), recorder, worker, target, workers, running, shutdown, _directory: directory };
        // A worker without a cluster keeps its agreed state in memory. So it learns the earlier one first.
        let agreed = lock(&live.agreed).clone();
        for change in agreed {
            stage.worker.send(Message::Change(change)).await?;
        }
        stage.worker.send(live.resync()).await?;
        Ok(stage)
    }

    /// Gives the worker other credentials or another address.
    pub(crate) fn correct(&self, remote: Remote) {
        let key = RepositoryKey {
            provider: ObjectKey { namespace: "team-a".into(), name: "apps".into() },
            branch: "main".into(),
        };
        let remote = Remote { window: Duration::from_millis(100), ..remote };
        self.workers.worker(&key, BranchRemote { remote, base: None, push_options: Vec::new(), signing_key: None });
    }

    /// Changes a live `ConfigMap`, and sends the worker a watch event.
    pub(crate) async fn set(&self, name: &str, level: &str) -> Result<()> {
        let change = self.live.set(name, level);
        Ok(self.worker.send(Message::Change(change)).await?)
    }

    /// Deletes one.
    pub(crate) async fn delete(&self, name: &str) -> Result<()> {
        let change = self.live.delete(name).context("it was not live")?;
        Ok(self.worker.send(Message::Change(change)).await?)
    }

    /// Waits until every live object has its current level in `origin`.
    pub(crate) async fn arrived(&self, origin: &Origin) -> Result<()> {
        let recorder = self.recorder.clone();
        eventually("the folder matches the live objects", async || {
            let files = origin.files()?;
            let all: String =
                files.iter().filter(|(path, _)| path.contains(".yaml")).map(|(_, text)| text.as_str()).collect();
            for (id, value) in self.live.all() {
                let level = value["data"]["level"].as_str().unwrap_or_default();
                ensure!(says(&all, &id.name, level), "{id} is not {level:?}; {:?}\n{all}", recorder.last());
            }
            Ok(())
        })
        .await
    }

    /// Waits until `is_so` accepts the target's report.
    pub(crate) async fn report(&self, what: &str, is_so: impl Fn(&TargetReport) -> bool) -> Result<Arc<TargetReport>> {
        eventually(what, async || {
            let last = self.recorder.last().context("no report yet")?;
            ensure!(is_so(&last), "{last:?}");
            Ok(last)
        })
        .await
    }

    /// Waits until the worker has handled all messages: it answers a new target only after the earlier ones.
    pub(crate) async fn taken(&self) -> Result<()> {
        let generation = self.target.generation + 1;
        self.worker.send(assigned(Target { generation, ..self.target.clone() })).await?;
        self.report("all messages are handled", |report| report.generation == generation).await?;
        Ok(())
    }

    /// Ends it like SIGTERM: pending changes are pushed.
    pub(crate) async fn stop(mut self) -> Result<()> {
        self.shutdown.cancel();
        (&mut self.running).await?
    }

    /// Ends it like SIGKILL, and waits until the task has ended.
    pub(crate) async fn kill(mut self) {
        self.running.abort();
        // The task returns an error because it was aborted.
        let _ = (&mut self.running).await;
    }
}

impl Drop for Stage {
    fn drop(&mut self) {
        self.running.abort();
    }
}

/// Whether the documents contain a `ConfigMap` of that name with that level, in any YAML style.
fn says(text: &str, name: &str, level: &str) -> bool {
    text.split("\n---").any(|document| {
        let plain = document.replace(['\'', '"'], "");
        let has_name = plain
            .lines()
            .any(|line| line.trim() == format!("name: {name}") || line.contains(&format!("{{name: {name}}}")));
        has_name
            && plain.lines().any(|line| {
                let line = line.split(" #").next().unwrap_or_default().trim();
                line == format!("level: {level}") || line == format!("data: {{level: {level}}}")
            })
    })
}

/// The one target.
pub(crate) fn target() -> TargetKey {
    ObjectKey { namespace: "team-a".into(), name: "prod".into() }
}

/// A remote behind HTTPS, for the user `bot`, who may push.
pub(crate) fn https(server: &Https) -> Result<Remote> {
    server.admit("bot", "sesame", Right::Write);
    let credentials = Credentials {
        basic: Some(("bot".into(), "sesame".into())),
        ca: Some(server.ca().to_owned()),
        ..Credentials::default()
    };
    remote(&server.url(), credentials)
}

/// A remote in this file system.
pub(crate) fn local(origin: &Origin) -> Result<Remote> {
    remote(&format!("file://{}", origin.path().display()), Credentials::default())
}

pub(crate) fn remote(url: &str, credentials: Credentials) -> Result<Remote> {
    Ok(Remote {
        url: RepositoryUrl::parse(url, true).map_err(|fault| anyhow::anyhow!("{fault}"))?,
        credentials,
        creates_branches: false,
        window: Duration::from_millis(100),
        committer: Person::new("Namespace Class", "nsclass@localhost"),
        message: None,
    })
}

/// The live objects in the namespace `team-a`.
#[derive(Default)]
pub(crate) struct Live {
    objects: Mutex<BTreeMap<LiveId, Arc<Value>>>,
    version: AtomicU64,
    /// The objects as they were when they last agreed with the folder, if they have changed since.
    agreed: Mutex<Vec<Change>>,
}

impl Live {
    /// With these objects, by name and level.
    pub(crate) fn with(objects: &[(&str, &str)]) -> Arc<Self> {
        let live = Arc::new(Self::default());
        for (name, level) in objects {
            live.set(name, level);
        }
        live
    }

    /// The objects of [`FILES`], after `one` has changed to `debug`.
    pub(crate) fn changed() -> Arc<Self> {
        let live = Self::with(&[("one", "info"), ("two", "info")]);
        live.change_unseen("info", "debug");
        live
    }

    /// Changes the level of `one` from what the folder has, while no worker runs.
    pub(crate) fn change_unseen(&self, from: &str, to: &str) {
        *lock(&self.agreed) = vec![self.set("one", from)];
        self.set("one", to);
    }

    pub(crate) fn set(&self, name: &str, level: &str) -> Change {
        let value = json!({
            "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": name, "namespace": "team-a" },
            "data": { "level": level },
        });
        self.put(id("configmaps", name), value)
    }

    /// Writes an object as a `kubectl edit` that can have set any field.
    pub(crate) fn put(&self, id: LiveId, mut value: Value) -> Change {
        let time = Timestamp::UNIX_EPOCH + Duration::from_secs(self.version.load(Ordering::SeqCst) + 1);
        value["metadata"]["managedFields"] =
            json!([{ "manager": "kubectl-edit", "apiVersion": "any", "time": time, "fieldsV1": {} }]);
        let value = Arc::new(value);
        self.lock().insert(id.clone(), value.clone());
        self.change(id, What::Put(value))
    }

    pub(crate) fn delete(&self, name: &str) -> Option<Change> {
        self.remove(&id("configmaps", name))
    }

    pub(crate) fn remove(&self, id: &LiveId) -> Option<Change> {
        self.lock().remove(id)?;
        Some(self.change(id.clone(), What::Delete))
    }

    fn change(&self, id: LiveId, what: What) -> Change {
        let version = self.version.fetch_add(1, Ordering::SeqCst) + 1;
        let (uid, resource_version) = (format!("uid-{}", id.name).into(), version.to_string().into());
        Change { target: target(), id, what, uid, resource_version }
    }

    pub(crate) fn all(&self) -> Vec<(LiveId, Arc<Value>)> {
        self.lock().iter().map(|(id, value)| (id.clone(), value.clone())).collect()
    }

    /// The complete set.
    pub(crate) fn resync(&self) -> Message {
        let streamed = Streamed { group: "".into(), resource: "configmaps".into(), namespace: Some("team-a".into()) };
        let objects = self.all();
        Message::Resync(Resync {
            target: target(),
            objects,
            unselected: vec![],
            refused: vec![],
            streamed: vec![streamed],
            basis: None,
        })
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, BTreeMap<LiveId, Arc<Value>>> {
        lock(&self.objects)
    }
}

/// An object of the core group in `team-a`.
pub(crate) fn id(resource: &str, name: &str) -> LiveId {
    LiveId { group: "".into(), resource: resource.into(), namespace: Some("team-a".into()), name: name.into() }
}

/// Records the workers' reports.
#[derive(Default)]
pub(crate) struct Recorder {
    live: Arc<Live>,
    worker: Mutex<Option<Worker>>,
    targets: Mutex<Vec<Arc<TargetReport>>>,
    repositories: Mutex<Vec<Arc<RepositoryReport>>>,
    notices: Mutex<Vec<Notice>>,
    resyncs: Mutex<Vec<&'static str>>,
}

impl Recorder {
    pub(crate) fn last(&self) -> Option<Arc<TargetReport>> {
        lock(&self.targets).last().cloned()
    }

    pub(crate) fn reports(&self) -> usize {
        lock(&self.targets).len()
    }

    pub(crate) fn repository(&self) -> Option<Arc<RepositoryReport>> {
        lock(&self.repositories).last().cloned()
    }

    pub(crate) fn notices(&self) -> Vec<Notice> {
        lock(&self.notices).clone()
    }

    pub(crate) fn resyncs(&self) -> Vec<&'static str> {
        lock(&self.resyncs).clone()
    }

    /// All reports as text.
    pub(crate) fn everything(&self) -> String {
        let targets = lock(&self.targets);
        let repositories = lock(&self.repositories);
        format!("{targets:?} {repositories:?} {:?}", self.notices())
    }
}

impl Reports for Recorder {
    fn target(&self, _: &TargetKey, report: Arc<TargetReport>) {
        lock(&self.targets).push(report);
    }

    fn repository(&self, _: &RepositoryKey, report: Arc<RepositoryReport>) {
        lock(&self.repositories).push(report);
    }

    fn resync(&self, _: &TargetKey, why: &'static str) {
        lock(&self.resyncs).push(why);
        let (live, worker) = (self.live.clone(), lock(&self.worker).clone());
        tokio::spawn(async move {
            if let Some(worker) = worker {
                // It has ended when a test is over.
                let _ = worker.send(live.resync()).await;
            }
        });
    }

    fn notice(&self, _: &TargetKey, notice: Notice) {
        lock(&self.notices).push(notice);
    }
}
