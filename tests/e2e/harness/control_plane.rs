//! The control plane as a whole.

use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use k8s_openapi::api::{
    core::v1::{ConfigMap, Namespace, ServiceAccount},
    rbac::v1::ClusterRole,
};
use kube::{
    Api, ResourceExt,
    api::{ListParams, ObjectMeta, PostParams},
};
use nsclass_testkit::{ControlPlane, Options, World, eventually, eventually_within, says, until_rule_denies};
use rustix::process::{Pid, Signal, kill_process};

use crate::harness::ps;

#[tokio::test]
async fn the_operator_supports_the_version_of_the_server() -> Result<()> {
    let version = ControlPlane::shared("harness").await?.admin().apiserver_version().await?;
    ensure!(version.major == "1" && version.minor.parse::<u32>()? >= 33, "{version:?}");
    Ok(())
}

#[tokio::test]
async fn a_namespace_gets_its_default_objects_and_can_be_deleted() -> Result<()> {
    let world = World::new(ControlPlane::shared("harness").await?, "lifecycle");
    let namespace = world.namespace("a").create().await?.name_any();
    let accounts: Api<ServiceAccount> = Api::namespaced(world.client(), &namespace);
    let config_maps: Api<ConfigMap> = Api::namespaced(world.client(), &namespace);
    eventually("what every namespace gets", async || {
        accounts.get("default").await?;
        config_maps.get("kube-root-ca.crt").await?;
        Ok(())
    })
    .await?;
    world.delete_namespace("a").await?;
    eventually("the namespace is gone", async || match world.namespaces().get_opt(&namespace).await? {
        None => Ok(()),
        Some(namespace) => bail!("{:?}", namespace.status),
    })
    .await
}

#[tokio::test]
async fn a_restarted_api_server_keeps_its_data_port_and_flags() -> Result<()> {
    let flag = "--runtime-config=autoscaling/v1=false";
    let mut cp = ControlPlane::start(Options::default().api_server_flag(flag)).await?;
    let (url, client) = (cp.url().to_owned(), cp.admin());
    let objects: Api<ConfigMap> = Api::namespaced(client.clone(), "default");
    let metadata = ObjectMeta { name: Some("kept".to_owned()), ..ObjectMeta::default() };
    let uid = objects.create(&PostParams::default(), &ConfigMap { metadata, ..ConfigMap::default() }).await?.uid();

    cp.stop_api_server()?;
    ensure!(objects.get("kept").await.is_err(), "a stopped server answered");
    ensure!(cp.stop_api_server().is_err(), "it was stopped twice");
    cp.start_api_server().await?;
    ensure!(cp.start_api_server().await.is_err(), "it was started twice");

    ensure!(cp.url() == url && objects.get("kept").await?.uid() == uid, "another server or other data");
    let answer = client.list_api_group_resources("autoscaling/v1").await;
    ensure!(matches!(&answer, Err(kube::Error::Api(status)) if status.code == 404), "{answer:?}");
    let audit = cp.audit().all().await?;
    let kept = audit.writes().on("configmaps").named("kept");
    ensure!(kept.len() == 1, "the audit log must continue after a restart: {kept}");
    Ok(())
}

#[tokio::test]
async fn a_paused_api_server_does_not_respond_until_it_is_resumed() -> Result<()> {
    let mut cp = ControlPlane::start(Options::default()).await?;
    let client = cp.admin();
    cp.pause_api_server()?;
    let look = async || Ok(client.apiserver_version().await?);
    let answer = eventually_within(Duration::from_secs(1), "an answer", look).await;
    ensure!(answer.is_err(), "a paused server answered {answer:?}");
    cp.resume_api_server()?;
    eventually("an answer", look).await?;
    Ok(())
}

#[tokio::test]
async fn the_error_of_a_failed_start_has_the_end_of_the_log() -> Result<()> {
    let Err(error) = ControlPlane::start(Options::default().api_server_flag("--no-such-flag=1")).await else {
        bail!("it started with an unknown flag");
    };
    let message = format!("{error:#}");
    ensure!(message.contains("kube-apiserver ended") && message.contains("unknown flag: --no-such-flag"), "{message}");
    Ok(())
}

#[tokio::test]
async fn a_dropped_control_plane_leaves_nothing() -> Result<()> {
    let cp = ControlPlane::start(Options::default()).await?;
    let (pids, dir) = (cp.pids(), cp.dir().to_owned());
    ensure!(ps::still_running(&pids)?.len() == 3 && dir.is_dir(), "{pids:?} in {}", dir.display());
    drop(cp);
    let left = ps::still_running(&pids)?;
    ensure!(left.is_empty() && !dir.exists(), "left: {left:?}, {}", dir.display());
    Ok(())
}

#[tokio::test]
async fn a_suite_keeps_what_it_has_set_up_for_its_next_test() -> Result<()> {
    // A test with its own thread.
    let test = async |number: u8| {
        let thread = std::thread::spawn(move || {
            tokio::runtime::Builder::new_current_thread()
                .enable_all()
                .build()?
                .block_on(async { ControlPlane::shared("harness").await?.once("number", async || Ok(number)).await })
        });
        tokio::task::spawn_blocking(|| thread.join().unwrap()).await?
    };
    ensure!((*test(1).await?, *test(2).await?) == (1, 1), "it was set up twice");
    Ok(())
}

/// Objects that no request can delete: one has a finalizer, and a webhook and a policy refuse every change of a `ConfigMap`.
const LEFT_BEHIND: &str = "
apiVersion: v1
kind: Namespace
metadata: { name: left }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: left, namespace: left, finalizers: [example.com/never] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: view, labels: { left: behind } }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: left }
spec:
  matchConstraints: { resourceRules: [{ apiGroups: [''], apiVersions: [v1], operations: ['*'], resources: [configmaps] }] }
  validations: [{ expression: 'false', message: left behind }]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: left }
spec: { policyName: left, validationActions: [Deny] }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: { name: left }
webhooks:
  - name: left.example.com
    admissionReviewVersions: [v1]
    sideEffects: None
    clientConfig: { url: 'https://127.0.0.1:1' }
    rules: [{ apiGroups: [''], apiVersions: [v1], operations: ['*'], resources: [configmaps] }]
";

#[tokio::test]
async fn the_next_test_finds_nothing_of_the_previous_one() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let (maps, roles) = (Api::<ConfigMap>::namespaced(cp.admin(), "default"), Api::<ClusterRole>::all(cp.admin()));
    let metadata = ObjectMeta { generate_name: Some("new-".to_owned()), ..ObjectMeta::default() };
    let (map, how) = (ConfigMap { metadata, ..ConfigMap::default() }, PostParams::default());
    cp.apply_yaml(LEFT_BEHIND).await?;
    until_rule_denies("left behind", async || maps.create(&how, &map).await).await?;

    let cp = cp.reset_without_crds(true).await?;
    ensure!(cp.audit().all().await?.named("left").is_empty(), "the audit log has earlier requests");
    maps.create(&how, &map).await?;
    ensure!(Api::<Namespace>::all(cp.admin()).get_opt("left").await?.is_none());
    ensure!(Api::<ConfigMap>::namespaced(cp.admin(), "left").get_opt("left").await?.is_none());
    ensure!(!roles.get("view").await?.labels().contains_key("left"));
    ensure!(!cp.admin().list_api_groups().await?.groups.iter().any(|group| group.name == "nsclass.io"));
    Ok(())
}

#[tokio::test]
async fn a_reset_removes_ten_megabytes() -> Result<()> {
    let cp = ControlPlane::exclusive_without_crds().await?;
    let maps = Api::<ConfigMap>::namespaced(cp.admin(), "default");
    let map = ConfigMap {
        metadata: ObjectMeta { generate_name: Some("large-".to_owned()), ..ObjectMeta::default() },
        data: Some([("text".to_owned(), "x".repeat(40_000))].into()),
        ..ConfigMap::default()
    };
    // The keys of these objects also need more than one page.
    for _ in 0..250 {
        maps.create(&PostParams::default(), &map).await?;
    }

    let _cp = cp.reset_without_crds(true).await?;
    let left: Vec<String> =
        maps.list_metadata(&ListParams::default()).await?.iter().map(ResourceExt::name_any).collect();
    ensure!(left == ["kube-root-ca.crt"], "{left:?}");
    Ok(())
}

#[tokio::test]
async fn a_failed_reset_ends_the_control_plane_and_is_an_error_only_in_a_strict_run() -> Result<()> {
    let kill_etcd = |cp: &ControlPlane| {
        let etcd = cp.pids().pop().context("no process runs")?;
        anyhow::Ok(kill_process(Pid::from_raw(etcd.try_into()?).context("no process id")?, Signal::KILL)?)
    };
    let first = ControlPlane::exclusive_without_crds().await?;
    let mut pids = first.pids();
    kill_etcd(&first)?;
    let second = first.reset_without_crds(false).await?;
    Api::<Namespace>::all(second.admin()).get("default").await?;

    pids.extend(second.pids());
    kill_etcd(&second)?;
    let Err(error) = second.reset_without_crds(true).await else { bail!("a strict run got no error") };
    says(&error.to_string(), &["cannot be reset"])?;
    let left = ps::still_running(&pids)?;
    ensure!(left.is_empty(), "still running: {left:?}");
    Ok(())
}
