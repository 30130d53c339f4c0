//! Helm installs, upgrades and uninstalls the chart on a real API server. No pods run there, so hooks are disabled.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use k8s_openapi::{
    api::{
        coordination::v1::Lease, core::v1::ConfigMap, flowcontrol::v1::PriorityLevelConfiguration,
        rbac::v1::ClusterRole,
    },
    apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition,
};
use kube::{
    Api, Client, ResourceExt,
    api::{ApiResource, DynamicObject, GroupVersionKind, ListParams},
    client::Body,
};
use nsclass_shared::names::controller_lease;
use nsclass_testkit::{
    ControlPlane, Identity, eventually,
    helm::{CHART, Helm, RELEASE, set},
    install::ensure_accepted,
};

use crate::installation::chart::{
    stage::{Rendered, title},
    values::COMBINATIONS,
};

/// The kinds of a release that the control plane serves.
const KINDS: [(&str, &str, &str); 15] = [
    ("", "v1", "ConfigMap"),
    ("", "v1", "Service"),
    ("", "v1", "ServiceAccount"),
    ("apps", "v1", "Deployment"),
    ("batch", "v1", "Job"),
    ("coordination.k8s.io", "v1", "Lease"),
    ("flowcontrol.apiserver.k8s.io", "v1", "FlowSchema"),
    ("networking.k8s.io", "v1", "NetworkPolicy"),
    ("policy", "v1", "PodDisruptionBudget"),
    ("rbac.authorization.k8s.io", "v1", "Role"),
    ("rbac.authorization.k8s.io", "v1", "RoleBinding"),
    ("rbac.authorization.k8s.io", "v1", "ClusterRole"),
    ("rbac.authorization.k8s.io", "v1", "ClusterRoleBinding"),
    ("admissionregistration.k8s.io", "v1", "ValidatingAdmissionPolicy"),
    ("admissionregistration.k8s.io", "v1", "ValidatingAdmissionPolicyBinding"),
];

/// Every object of a release, by its label.
async fn objects(client: &Client, release: &str) -> Result<Vec<String>> {
    let mut found = Vec::new();
    for (group, version, kind) in KINDS {
        let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind));
        let ours = ListParams::default().labels(&format!("app.kubernetes.io/instance={release}"));
        let list = Api::<DynamicObject>::all_with(client.clone(), &resource).list_metadata(&ours).await?;
        found.extend(
            list.items
                .iter()
                .map(|object| format!("{kind} {}/{}", object.namespace().unwrap_or_default(), object.name_any())),
        );
    }
    found.sort();
    Ok(found)
}

/// `helm COMMAND` of the release `[name, namespace]` with these values.
pub(crate) fn helm(helm: &Helm, command: &[&str], [name, namespace]: [&str; 2], values: &[&str]) -> Result<String> {
    let arguments = [name, CHART, "--namespace", namespace, "--create-namespace", "--no-hooks"];
    helm.run(command.iter().copied().chain(arguments).chain(set(values)))?.ok()
}

async fn rules(client: &Client, role: &str) -> Result<usize> {
    let roles: Api<ClusterRole> = Api::all(client.clone());
    Ok(roles.get(role).await?.rules.unwrap_or_default().len())
}

/// The API server names the priority level of a request in its response.
async fn lease_has_its_own_queue(cp: &ControlPlane) -> Result<()> {
    let controller = cp.client(&cp.service_account(RELEASE[1], "nsclass-controller").await?);
    let lease =
        format!("/apis/coordination.k8s.io/v1/namespaces/{}/leases/{}", RELEASE[1], controller_lease("default"));
    let levels: Api<PriorityLevelConfiguration> = Api::all(cp.admin());
    for (method, path, level) in [
        ("GET", &*lease, "leader-election"),
        ("PATCH", &*lease, "leader-election"),
        ("GET", "/api/v1/namespaces/default", "workload-low"),
    ] {
        let uid = levels.get(level).await?.uid().context("a UID")?;
        eventually(format!("{method} {path} has the level {level}"), async || {
            let response =
                controller.send(http::Request::builder().method(method).uri(path).body(Body::empty())?).await?;
            ensure!(response.headers().get("x-kubernetes-pf-prioritylevel-uid").is_some_and(|it| it == &uid));
            Ok(())
        })
        .await?;
    }
    Ok(())
}

#[tokio::test]
async fn the_chart_is_installed_upgraded_and_uninstalled_except_for_the_crds() -> Result<()> {
    let cp = ControlPlane::exclusive_without_crds().await?;
    let client = cp.admin();
    let admin = Helm::find()?.on(cp.kubeconfig("helm", &Identity::Admin)?);
    helm(&admin, &["install"], RELEASE, &[])?;
    let installed = objects(&client, RELEASE[0]).await?;
    let rendered = Rendered::parse(&admin.manifests()?)?;
    let expected = rendered.names().into_iter().filter(|name| !name.starts_with("CustomResourceDefinition")).count();
    ensure!(installed.len() == expected, "{expected} rendered, and there are {installed:#?}");

    lease_has_its_own_queue(&cp).await?;

    // If the API server accepts the defaults, it accepts every combination, for the kinds that it serves. Most objects are the same in many
    // combinations; each is checked once.
    let mut asked = BTreeSet::new();
    for (name, values) in COMBINATIONS {
        for object in Rendered::with(values)?.all() {
            let version = object["apiVersion"].as_str().unwrap_or_default();
            let is_foreign = version.starts_with("cert-manager.io/") || version.starts_with("monitoring.coreos.com/");
            // Done in full above, and slow.
            if !is_foreign && object["kind"] != "CustomResourceDefinition" && asked.insert(object.to_string()) {
                let mut new = object.clone();
                if new["kind"] == "Deployment" {
                    // Otherwise its ports would be merged with those that Helm has applied.
                    new["metadata"]["name"] = "new".into();
                }
                ensure_accepted(&client, &new).await.with_context(|| format!("{name}: {}", title(object)))?;
            }
        }
    }
    helm(&admin, &["upgrade", "--reset-values"], RELEASE, &["rbac.grants=true", "policies.lock=\"All\""])?;
    helm(&admin, &["upgrade", "--reset-values"], RELEASE, &[])?;
    ensure!(objects(&client, RELEASE[0]).await? == installed, "upgrades leave objects behind");

    // The API server aggregates the permissions for classes; an upgrade must not remove them.
    let kinds = ["rbac.kinds=[{\"apiGroups\":[\"\"],\"resources\":[\"configmaps\"]}]"];
    helm(&admin, &["upgrade", "--reset-values"], RELEASE, &kinds)?;
    let summed_up = async || {
        eventually("the permissions are aggregated", async || {
            ensure!(rules(&client, "nsclass-default-kinds").await? == 1, "they are not");
            Ok(())
        })
        .await
    };
    summed_up().await?;
    helm(&admin, &["upgrade"], RELEASE, &["scope.namespaces=[\"a\"]", kinds[0]])?;
    summed_up().await?;
    let maps: Api<ConfigMap> = Api::namespaced(client.clone(), RELEASE[1]);
    let config = maps.get("nsclass-config").await?.data.unwrap_or_default().remove("nsclass.yaml").unwrap_or_default();
    ensure!(config.contains("namespaces: [\"a\"]"), "{config}");

    admin.run(["uninstall", RELEASE[0], "--namespace", RELEASE[1], "--no-hooks"])?.ok()?;
    let left = objects(&client, RELEASE[0]).await?;
    ensure!(left.is_empty(), "left behind: {left:?}");
    let definitions: Api<CustomResourceDefinition> = Api::all(client.clone());
    ensure!(definitions.get_opt("namespaceclasses.nsclass.io").await?.is_some(), "the CRDs are deleted");

    // Installed again under another name: one command moves the CRDs to the new release.
    let other = ["other", RELEASE[1]];
    let refused = admin.run(["install", other[0], CHART, "--namespace", other[1], "--no-hooks"])?;
    ensure!(!refused.is_success && refused.complaints.contains("CustomResourceDefinition"), "{refused}");
    helm(&admin, &["install", "--take-ownership"], other, &[])?;
    let leases: Api<Lease> = Api::namespaced(client, other[1]);
    leases.get("nsclass-controller-default").await?;
    Ok(())
}

#[tokio::test]
async fn the_committed_manifests_are_valid() -> Result<()> {
    let cp = ControlPlane::shared("installation").await?;
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../deploy/manifests.yaml");
    let applied = cp.apply_file(path).await?;
    ensure!(applied.len() > 20, "{}", applied.len());
    Ok(())
}
