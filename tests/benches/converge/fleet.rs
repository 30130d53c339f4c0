//! The control plane, the controller, and many namespaces.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use futures::{StreamExt, TryStreamExt, stream};
use k8s_openapi::api::core::v1::{ConfigMap, ServiceAccount};
use kube::{
    Api, ResourceExt,
    api::{DeleteParams, ListParams, PartialObjectMeta, Resource},
};
use nsclass_shared::api::{NamespaceClassBinding, get_condition};
use nsclass_testkit::{
    ControlPlane, Identity, Operator, Options, World, cpu,
    helm::{CHART, Helm, RELEASE, set},
    program,
};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::{
    Args,
    class::{self, Revision},
    cost::Cost,
    figure,
};

/// How many namespaces are created at the same time.
const CREATED_AT_ONCE: usize = 24;
/// The label for the part to which a namespace belongs.
const PART: &str = "part";
/// The control plane and the controller are at rest if they use less than a fifth of a core for so long.
const REST: Duration = Duration::from_secs(3);
/// The longest wait.
const PATIENCE: Duration = Duration::from_mins(30);

/// The kinds of the benchmark's classes.
const KINDS: &str = r#"rbac.kinds=[
    {"apiGroups":[""],"resources":["configmaps","limitranges","resourcequotas","secrets","serviceaccounts"]},
    {"apiGroups":["networking.k8s.io"],"resources":["networkpolicies"]}]"#;

/// How the controller is started.
struct Start {
    program: PathBuf,
    kubeconfig: PathBuf,
    config: String,
    args: Vec<String>,
}

/// Where the defaults of the chart differ from those of the program.
fn controller_settings() -> Value {
    json!({ "markProtected": true })
}

/// The control plane, the controller and its namespaces.
pub(crate) struct Fleet {
    pub(crate) cp: ControlPlane,
    pub(crate) world: World,
    operator: Option<Operator>,
    start: Start,
    /// Parts that are not in the scope yet.
    closed: BTreeSet<String>,
    /// The value of `--log`.
    pub(crate) log_filter: &'static str,
    /// `policy.permit`.
    pub(crate) permit: Vec<String>,
    /// Namespaces in scope that have the class.
    pub(crate) bound: usize,
    /// Memory of the leader without namespaces, and its maximum, in megabytes.
    base: Option<f64>,
    peak: f64,
}

impl Fleet {
    /// Installs the chart of this version, or of the one in another checkout. No pods run, so there is no webhook.
    pub(crate) async fn begin(args: &Args, checkout: Option<&Path>) -> Result<Self> {
        // `garbage` needs profiling.
        let cp = ControlPlane::start(Options::default().api_server_flag("--profiling=true")).await?;
        let (chart, program) = match checkout {
            Some(checkout) => (checkout.join("deploy/chart"), checkout.join("target/dist/nsclass-controller")),
            None => (CHART.into(), program::path("nsclass-controller".to_owned()).await?),
        };
        let (chart, policies) = (chart.to_string_lossy(), format!("policies.enabled={}", !args.without_policies));
        let install = ["install", RELEASE[0], &chart, "--namespace", RELEASE[1], "--create-namespace", "--no-hooks"];
        let helm = Helm::find()?.on(cp.kubeconfig("helm", &Identity::Admin)?);
        helm.run(install.into_iter().chain(set(&[KINDS, "rbac.grants=true", &policies])))?.ok()?;
        // One of them is the template of the webhook configuration, which the controller would publish.
        let ours = ListParams::default().labels("app.kubernetes.io/name=nsclass");
        Api::<ConfigMap>::namespaced(cp.admin(), RELEASE[1]).delete_collection(&DeleteParams::default(), &ours).await?;
        let kubeconfig = cp.kubeconfig("controller", &cp.service_account(RELEASE[1], "nsclass-controller").await?)?;
        let workers = args.workers.into_iter().flat_map(|workers| ["--workers".to_owned(), workers.to_string()]);
        // With 10,000 namespaces, the periodic checks would keep the control plane from resting.
        let period = (args.memory_only || args.elsewhere).then_some("--periodic-pass-seconds=86400");
        let args = ["--log-format=json"].into_iter().chain(period).map(str::to_owned).chain(workers).collect();
        let config = json!({ "controller": controller_settings() }).to_string();
        let (world, start) = (World::new(&cp, "fleet"), Start { program, kubeconfig, config, args });
        Ok(Self {
            cp,
            world,
            operator: None,
            start,
            closed: BTreeSet::new(),
            log_filter: "info",
            permit: Vec::new(),
            bound: 0,
            base: None,
            peak: 0.0,
        })
    }

    /// Starts the controller, unless it runs; returns how long it took to become ready.
    pub(crate) async fn start(&mut self) -> Result<Duration> {
        let start = Instant::now();
        if self.operator.is_none() {
            let Start { program, kubeconfig, config, args } = &self.start;
            let args = &[args.clone(), vec!["--log".to_owned(), self.log_filter.to_owned()]].concat();
            self.operator = Some(Operator::start_program(program, kubeconfig.clone(), config, args).await?);
            if self.base.is_none() {
                self.base = Some(cpu::memory(self.pid()?, "VmRSS")?);
            }
        }
        Ok(start.elapsed())
    }

    /// Waits until the controller, which is started if necessary, has reconciled every namespace and nothing is busy any more. After a
    /// start, the drift watches list all objects, which would count as the cost of what follows.
    pub(crate) async fn rest(&mut self) -> Result<()> {
        self.start().await?;
        let (operator, end) = (self.operator()?, Instant::now() + PATIENCE);
        loop {
            tokio::time::sleep(Duration::from_secs(1)).await;
            operator.program().ensure_running()?;
            ensure!(Instant::now() < end, "still busy after {PATIENCE:?}");
            let passes = operator.metric("nsclass_passes_total{end=\"rest\"}").await.unwrap_or(0.0);
            #[allow(clippy::cast_precision_loss, reason = "a count of namespaces")]
            if passes >= self.bound as f64 && self.is_queue_empty().await.unwrap_or(false) {
                break;
            }
        }
        loop {
            let before = self.cost()?;
            tokio::time::sleep(REST).await;
            ensure!(Instant::now() < end, "still busy after {PATIENCE:?}");
            if self.cost()?.since(&before).seconds() < REST.as_secs_f64() / 5.0 {
                return Ok(());
            }
        }
    }

    /// Whether no namespace waits for a reconcile. This is cheaper than any list, but up to two seconds old.
    pub(crate) async fn is_queue_empty(&self) -> Result<bool> {
        Ok(self.operator()?.metric("nsclass_queue_depth{queue=\"namespaces\"}").await? < 0.5)
    }

    /// Adds a part from [`Self::namespaces`] to the scope, so that all its namespaces need the class at once.
    pub(crate) fn open(&mut self, part: &str, namespaces: usize) -> Result<()> {
        self.closed.remove(part);
        self.start.config = self.config();
        self.operator()?.reconfigure(&self.start.config)?;
        self.bound += namespaces;
        Ok(())
    }

    /// The configuration, whose scope has all namespaces except the parts that are not open.
    fn config(&self) -> String {
        let closed: Vec<_> = self.closed.iter().collect();
        let but = json!({ "key": PART, "operator": "NotIn", "values": closed });
        let all_but: Vec<_> = (!closed.is_empty()).then_some(but).into_iter().collect();
        let policy = json!({ "permit": self.permit });
        let scope = json!({ "namespaceSelector": { "matchExpressions": all_but } });
        json!({ "controller": controller_settings(), "scope": scope, "policy": policy }).to_string()
    }

    /// Stops the controller.
    pub(crate) async fn stop(&mut self) -> Result<()> {
        self.note_memory()?;
        let Some(operator) = self.operator.take() else { return Ok(()) };
        operator.program().terminate().await?;
        Ok(())
    }

    pub(crate) fn operator(&self) -> Result<&Operator> {
        self.operator.as_ref().context("the controller does not run")
    }

    pub(crate) fn pid(&self) -> Result<u32> {
        Ok(self.operator()?.program().pid())
    }

    /// The processor time of the control plane and the controller so far.
    pub(crate) fn cost(&self) -> Result<Cost> {
        Cost::so_far(&[self.cp.pids(), vec![self.pid()?]].concat())
    }

    /// Creates namespaces `PART-I` and waits until the control plane is done with them; returns names and UIDs. Those with the class are
    /// out of scope until [`Self::open`].
    pub(crate) async fn namespaces(
        &mut self,
        part: &str,
        count: usize,
        of_class: bool,
    ) -> Result<Vec<(String, String)>> {
        let (accounts, maps) = (self.count::<ServiceAccount>().await?, self.count::<ConfigMap>().await?);
        if of_class {
            self.closed.insert(part.to_owned());
            self.start.config = self.config();
        }
        let world = &self.world;
        let made = (0..count).map(|i| async move {
            let namespace = world.namespace(&format!("{part}-{i}"));
            let namespace = if of_class { namespace.label(PART, part).of_class("std") } else { namespace };
            let made = namespace.create().await?;
            Ok::<_, anyhow::Error>((made.name_any(), made.uid().context("a UID")?))
        });
        let made: Vec<_> = stream::iter(made).buffer_unordered(CREATED_AT_ONCE).try_collect().await?;
        // The controller-manager creates a ServiceAccount and a certificate for each, which also loads the API server.
        let end = Instant::now() + PATIENCE;
        while self.count::<ServiceAccount>().await? < accounts + count
            || self.count::<ConfigMap>().await? < maps + count
        {
            ensure!(Instant::now() < end, "the controller-manager is not done with {count} namespaces");
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
        tokio::time::sleep(Duration::from_secs(2)).await;
        Ok(made)
    }

    /// Updates the class to a revision of its objects; returns its generation.
    pub(crate) async fn revise(&self, revision: impl Into<Revision>, settings: Value) -> Result<i64> {
        let mut spec = json!({ "resources": class::items(revision.into()) });
        for (key, value) in settings.as_object().into_iter().flatten() {
            spec[key] = value.clone();
        }
        let class = self.world.class("std", spec).await?;
        class.metadata.generation.context("a generation")
    }

    /// Waits until every namespace of the class follows this generation.
    pub(crate) async fn settled(&self, generation: i64) -> Result<()> {
        let (operator, end) = (self.operator()?, Instant::now() + PATIENCE);
        // Listing all bindings is expensive.
        loop {
            tokio::time::sleep(Duration::from_secs(3)).await;
            operator.program().ensure_running()?;
            ensure!(Instant::now() < end, "not settled within {PATIENCE:?}");
            if !self.is_queue_empty().await? {
                continue;
            }
            let bindings: Api<NamespaceClassBinding> = self.world.bindings();
            let follows = |binding: &NamespaceClassBinding| {
                let Some(status) = &binding.status else { return false };
                let ready = get_condition(&status.conditions, "Ready").is_some_and(|c| c.status == "True");
                ready && status.observed_class_generation == Some(generation)
            };
            let selector = format!("spec.className={}", self.world.name("std"));
            let (mut page, mut there) = (ListParams::default().limit(500).fields(&selector), 0);
            loop {
                let list = bindings.list(&page).await?;
                there += list.iter().filter(|binding| follows(binding)).count();
                match list.metadata.continue_.filter(|token| !token.is_empty()) {
                    Some(token) => page = page.continue_token(&token),
                    None => break,
                }
            }
            if there == self.bound {
                return Ok(());
            }
        }
    }

    /// Reads the leader's memory.
    pub(crate) fn note_memory(&mut self) -> Result<()> {
        if let Some(operator) = &self.operator {
            self.peak = self.peak.max(operator.program().peak_memory()?);
        }
        Ok(())
    }

    #[allow(clippy::cast_precision_loss, reason = "figures of a benchmark")]
    pub(crate) fn memory_figures(&self) {
        let base = self.base.unwrap_or_default();
        let growth = (self.peak - base) * 1024.0 / self.bound.max(1) as f64;
        eprintln!("memory of the leader: {base:.1} MiB at first, {:.1} MiB at most", self.peak);
        figure("leader_rss_mb", format!("{:.1}", self.peak), "MiB");
        figure("leader_kib_per_namespace", format!("{growth:.1}"), "KiB");
    }

    /// Counts the objects of a kind with a list of one object.
    async fn count<K>(&self) -> Result<usize>
    where
        K: Resource<DynamicType = ()> + Clone + DeserializeOwned + std::fmt::Debug,
    {
        let api: Api<PartialObjectMeta<K>> = Api::all(self.world.client());
        let list = api.list(&ListParams::default().limit(1)).await?;
        let more = usize::try_from(list.metadata.remaining_item_count.unwrap_or(0))?;
        Ok(list.items.len() + more)
    }
}
