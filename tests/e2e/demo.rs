//! Runs the demo, and checks that it removes its objects from an existing cluster.

use std::{
    process::{Command, ExitStatus},
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use k8s_openapi::{
    api::{
        admissionregistration::v1::{ValidatingAdmissionPolicy, ValidatingWebhookConfiguration},
        coordination::v1::Lease,
        core::v1::Namespace,
        rbac::v1::ClusterRole,
    },
    apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition,
};
use kube::{
    Api, Client, ResourceExt,
    api::{ApiResource, DynamicObject, ListParams},
};
use nsclass_shared::api::{NamespaceClass, NamespaceClassBinding, crds};
use nsclass_testkit::{
    ControlPlane, Exclusive, Identity, OPERATOR_NAMESPACE, Program, World,
    assets::{PS, find_debian},
    install::ensure_namespace,
};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;

/// Far longer than a demo takes, even on a busy machine.
const DEADLINE: Duration = Duration::from_mins(10);

const TOUR_HEADLINES: [&str; 8] = [
    "The operator starts",
    "A label gives a namespace its objects",
    "The objects stay as the class says",
    "Another class replaces them",
    "An edit is planned, halts at its canary, and is undone",
    "A namespace leaves the scope and returns",
    "The leader is killed",
    "A live change goes back to Git",
];

/// The headline of each step of `--all`.
const HEADLINES: [&str; 20] = [
    "A control plane",
    "The operator",
    "Labelled namespaces get their objects",
    "A CRD that is installed later",
    "A class is switched",
    "A class is edited, and every namespace follows",
    "A namespace is unlabelled",
    "A namespace with a cluster-scoped object is deleted",
    "A class is deleted by mistake",
    "A tenant asks for a class",
    "A class with five errors",
    "An edit is planned, tried in one namespace, and taken back",
    "A password is changed once, for 50 namespaces",
    "A namespace gets its project in Argo CD",
    "No pod before its guardrails",
    "A team claims its own namespaces",
    "Namespaces that were kept by hand move in",
    "A namespace leaves the scope and comes back",
    "All processes agree",
    "The leader is killed",
];

/// The headlines of the licence demo.
const LICENCE_HEADLINES: [&str; 6] = [
    "A control plane",
    "An operator that needs a licence",
    "Without a licence, new namespaces wait",
    "A licence takes effect at once",
    "The licence expires",
    "Usage is reported, and stays in the cluster",
];

/// The headlines of the write-back demo.
const WRITEBACK_HEADLINES: [&str; 6] = [
    "A control plane",
    "The operator",
    "A folder in Git, and its objects in the cluster",
    "What is written, and where to",
    "A live object is changed",
    "A commit adds an unsupported key to the kustomization",
];

/// Steps that run only on a control plane of the demo's own, because they need a webhook or policies.
const ONLY_ON_OWN_CONTROL_PLANE: [&str; 8] = [
    "A tenant asks for a class",
    "A class with five errors",
    "An edit is planned, tried in one namespace, and taken back",
    "A password is changed once, for 50 namespaces",
    "A namespace gets its project in Argo CD",
    "No pod before its guardrails",
    "A team claims its own namespaces",
    "Namespaces that were kept by hand move in",
];

/// An existing cluster for the demo.
struct Host {
    cp: Exclusive,
    before: Vec<String>,
}

impl Host {
    async fn new() -> Result<Self> {
        let cp = ControlPlane::exclusive_without_crds().await?;
        let before = everything(&cp.admin()).await?;
        Ok(Self { cp, before })
    }

    async fn visit(&self, args: &[&str]) -> Result<Program> {
        let kubeconfig = self.cp.kubeconfig("demo", &Identity::Admin)?;
        Program::named("demo").arg("--kubeconfig").arg(kubeconfig).args(args).start().await
    }

    async fn ensure_nothing_is_left(&self) -> Result<()> {
        let after = everything(&self.cp.admin()).await?;
        ensure!(after == self.before, "before: {:?}\nafter: {after:?}", self.before);
        Ok(())
    }
}

/// Every object that a demo could leave behind: kind and name.
async fn everything(client: &Client) -> Result<Vec<String>> {
    let mut all = Vec::new();
    for resource in [
        ApiResource::erase::<Namespace>(&()),
        ApiResource::erase::<ClusterRole>(&()),
        ApiResource::erase::<CustomResourceDefinition>(&()),
        ApiResource::erase::<ValidatingAdmissionPolicy>(&()),
        ApiResource::erase::<ValidatingWebhookConfiguration>(&()),
        ApiResource::erase::<NamespaceClass>(&()),
        ApiResource::erase::<NamespaceClassBinding>(&()),
    ] {
        let objects: Api<DynamicObject> = Api::all_with(client.clone(), &resource);
        let found = match objects.list_metadata(&ListParams::default()).await {
            Err(kube::Error::Api(status)) if status.code == 404 => continue,
            found => found?.items,
        };
        all.extend(found.iter().map(|object| format!("{} {}", resource.kind, object.name_any())));
    }
    let leases: Api<Lease> = Api::namespaced(client.clone(), OPERATOR_NAMESPACE);
    all.extend(leases.list(&ListParams::default()).await?.iter().map(|lease| format!("Lease {}", lease.name_any())));
    all.sort();
    Ok(all)
}

async fn end_of(demo: &Program) -> Result<(ExitStatus, String, String)> {
    let status = demo.wait(DEADLINE).await.with_context(|| demo.stdout().unwrap_or_default())?;
    Ok((status, demo.stdout()?, demo.stderr()?))
}

/// Waits until the demo has written `text`.
async fn until_it_says(demo: &Program, text: &str) -> Result<()> {
    demo.eventually(format!("the demo says {text:?}"), async || {
        let out = demo.stdout()?;
        ensure!(out.contains(text), "{out}");
        Ok(())
    })
    .await
}

/// The two controllers that a demo has started.
fn controllers_of(demo: &Program) -> Result<[Pid; 2]> {
    let listing = Command::new(find_debian(&PS)?.join("ps")).args(["-A", "-o", "pid=,ppid=,comm="]).output()?.stdout;
    let listing = String::from_utf8(listing)?;
    let parent = demo.pid().to_string();
    let mut controllers = Vec::new();
    for line in listing.lines() {
        if let [pid, ppid, command] = line.split_whitespace().collect::<Vec<_>>()[..]
            && ppid == parent
            && command.contains("nsclass-control")
        {
            controllers.push(Pid::from_raw(pid.parse()?).context("not a process id")?);
        }
    }
    controllers.try_into().map_err(|found| anyhow::anyhow!("the demo has controllers {found:?}, not two"))
}

/// Sends `signal` to both controllers.
fn send(controllers: [Pid; 2], signal: Signal) -> Result<()> {
    Ok(controllers.into_iter().try_for_each(|controller| kill_process(controller, signal))?)
}

fn ensure_all_steps(out: &str, headlines: &[&str]) -> Result<()> {
    let at = |index: usize| out.find(&format!("\n{}  {}\n", index + 1, headlines[index]));
    let places = (0..headlines.len()).map(at).collect::<Option<Vec<_>>>();
    let mut places = places.with_context(|| format!("a headline is missing:\n{out}"))?;
    ensure!(places.is_sorted(), "the steps are out of order:\n{out}");
    places.push(out.len());
    for (index, step) in places.windows(2).enumerate() {
        ensure!(out[step[0]..step[1]].contains("✓ "), "{} checks nothing:\n{out}", headlines[index]);
    }
    let sum = format!("{} steps, {} checks passed", headlines.len(), out.matches("✓ ").count() - 1);
    ensure!(out.contains(&sum), "no {sum:?}:\n{out}");
    ensure!(!out.contains('\x1b'), "colours without a terminal:\n{out}");
    Ok(())
}

/// What a demo prints on a control plane of its own. It must succeed.
async fn play(args: &[&str]) -> Result<String> {
    let _slot = ControlPlane::reserve().await?;
    let demo = Program::named("demo").args(args).start().await?;
    let (status, out, err) = end_of(&demo).await?;
    ensure!(status.success(), "{status}\n{out}\n{err}");
    Ok(out)
}

#[tokio::test]
async fn the_tour_is_short_and_checks_each_step() -> Result<()> {
    let out = play(&[]).await?;
    // A busy machine adds lines about long waits.
    let lines = out.lines().filter(|line| !line.trim_start().starts_with('…')).count();
    ensure!(lines <= 180, "{lines} lines:\n{out}");
    ensure_all_steps(&out, &TOUR_HEADLINES)?;

    // The full demo mostly repeats the tour and the demo on an existing cluster.
    let is_long_run = nsclass_testkit::size(false, true);
    if is_long_run {
        ensure_all_steps(&play(&["--all"]).await?, &HEADLINES)?;
    }
    Ok(())
}

#[tokio::test]
async fn s60_the_licence_demo_shows_namespaces_that_wait_for_a_licence() -> Result<()> {
    let out = play(&["--licence"]).await?;
    ensure_all_steps(&out, &LICENCE_HEADLINES)
}

#[tokio::test]
async fn f43_the_writeback_demo_plays_all_steps() -> Result<()> {
    let out = play(&["--writeback"]).await?;
    ensure_all_steps(&out, &WRITEBACK_HEADLINES)
}

#[tokio::test]
async fn the_demo_removes_its_objects_from_an_existing_cluster() -> Result<()> {
    let host = Host::new().await?;
    let demo = host.visit(&[]).await?;
    let (status, out, err) = end_of(&demo).await?;
    ensure!(status.success(), "{status}\n{out}\n{err}");
    let mut headlines: Vec<&str> = HEADLINES.into_iter().filter(|it| !ONLY_ON_OWN_CONTROL_PLANE.contains(it)).collect();
    headlines[0] = "An existing cluster";
    headlines.push("Cleaning up");
    ensure_all_steps(&out, &headlines)?;
    ensure!(out.contains("Only the two controllers run here"), "it does not say what is skipped:\n{out}");
    host.ensure_nothing_is_left().await
}

#[tokio::test]
async fn a_failed_check_ends_the_demo_which_cleans_up() -> Result<()> {
    let host = Host::new().await?;
    // The steps before the pause must pass in that time, also on a busy machine.
    let demo = host.visit(&["--patience", "40"]).await?;
    until_it_says(&demo, "7  A namespace is unlabelled").await?;
    let controllers = controllers_of(&demo)?;
    send(controllers, Signal::STOP)?;
    until_it_says(&demo, "Cleaning up").await?;
    send(controllers, Signal::CONT)?;
    let (status, out, err) = end_of(&demo).await?;
    ensure!(status.code() == Some(1), "{status}\n{out}\n{err}");
    ensure!(err.contains("check failed: ") && err.contains("last result: "), "{err}");
    ensure!(!out.contains("checks passed"), "{out}");
    host.ensure_nothing_is_left().await
}

#[tokio::test]
async fn an_interrupted_demo_cleans_up_and_keeps_existing_crds_and_namespaces() -> Result<()> {
    let mut host = Host::new().await?;
    host.cp.install_crds(&crds()).await?;
    ensure_namespace(&host.cp.admin(), OPERATOR_NAMESPACE).await?;
    host.before = everything(&host.cp.admin()).await?;
    let demo = host.visit(&[]).await?;
    until_it_says(&demo, "7  A namespace is unlabelled").await?;
    kill_process(Pid::from_raw(demo.pid().try_into()?).context("no process id")?, Signal::INT)?;
    let (status, out, err) = end_of(&demo).await?;
    ensure!(status.code() == Some(130), "{status}\n{out}\n{err}");
    host.ensure_nothing_is_left().await
}

#[tokio::test]
async fn the_demo_cleans_up_without_its_controllers() -> Result<()> {
    let host = Host::new().await?;
    let demo = host.visit(&[]).await?;
    until_it_says(&demo, "7  A namespace is unlabelled").await?;
    send(controllers_of(&demo)?, Signal::KILL)?;
    let (status, out, err) = end_of(&demo).await?;
    ensure!(status.code() == Some(1), "{status}\n{out}\n{err}");
    ensure!(err.contains("nsclass-controller ended"), "{err}");
    host.ensure_nothing_is_left().await
}

#[tokio::test]
async fn the_demo_changes_nothing_if_it_would_conflict() -> Result<()> {
    let cp = ControlPlane::exclusive_without_crds().await?;
    let kubeconfig = cp.kubeconfig("demo", &Identity::Admin)?;
    let refusal = async |found: &str| {
        let before = everything(&cp.admin()).await?;
        let demo = Program::named("demo").arg("--kubeconfig").arg(&kubeconfig).start().await?;
        let (status, out, err) = end_of(&demo).await?;
        ensure!(status.code() == Some(1), "{status}\n{out}\n{err}");
        let last = err.lines().last().unwrap_or_default();
        ensure!(last.starts_with("cargo demo: ") && last.contains(found), "{err}");
        ensure!(everything(&cp.admin()).await? == before, "something was changed");
        Ok(())
    };
    let namespace = |name: &str, labels| {
        json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name, "labels": labels } }).to_string()
    };
    cp.apply_yaml(&namespace("pay", json!({ "nsclass.io/name": "gold" }))).await?;
    refusal("Namespace pay has the label nsclass.io/name").await?;
    cp.apply_yaml(&namespace("nsclass-demo-payments", json!({}))).await?;
    refusal("Namespace nsclass-demo-payments exists already").await?;
    cp.install_crds(&crds()).await?;
    let items = json!([{ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "a" } }]);
    World::new(&cp, "demo").class("gold", json!({ "resources": items })).await?;
    refusal("NamespaceClass demo-gold-").await
}
