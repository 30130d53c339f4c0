//! Helpers to run `nsclass smoke`.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::{core::v1::Namespace, rbac::v1::ClusterRole};
use kube::{
    Api, ResourceExt,
    api::{ApiResource, DynamicObject, ListParams},
};
use nsclass_shared::api::{NamespaceClass, NamespaceClassBinding};
use nsclass_testkit::{ControlPlane, Identity, Program};

/// The longest duration of a run: the sum of its deadlines.
const LONGEST: Duration = Duration::from_mins(5);

/// Starts `nsclass smoke` as the admin.
pub(crate) async fn start(cp: &ControlPlane, arguments: &[&str]) -> Result<Program> {
    let kubeconfig = cp.kubeconfig("nsclass-smoke", &Identity::Admin)?;
    Program::named("nsclass").arg("smoke").args(arguments).env("KUBECONFIG", kubeconfig).start().await
}

/// Waits until it ends; returns its exit code and output.
pub(crate) async fn end(program: &Program) -> Result<(i32, String)> {
    let status = program.wait(LONGEST).await?;
    Ok((status.code().context("killed")?, format!("{}{}", program.stdout()?, program.stderr()?)))
}

/// Runs it to its end.
pub(crate) async fn smoke(cp: &ControlPlane, arguments: &[&str]) -> Result<(i32, String)> {
    end(&start(cp, arguments).await?).await
}

/// All objects in the cluster that a run has created.
pub(crate) async fn made(cp: &ControlPlane) -> Result<Vec<String>> {
    let client = cp.admin();
    let all = ListParams::default();
    let mut found = Vec::new();
    let mut note = |kind: &str, names: Vec<String>| {
        found.extend(
            names.into_iter().filter(|name| name.starts_with("nsclass-smoke")).map(|name| format!("{kind} {name}")),
        );
    };
    let namespaces: Api<Namespace> = Api::all(client.clone());
    note("Namespace", namespaces.list_metadata(&all).await?.iter().map(ResourceExt::name_any).collect());
    let roles: Api<ClusterRole> = Api::all(client.clone());
    note("ClusterRole", roles.list_metadata(&all).await?.iter().map(ResourceExt::name_any).collect());
    let ours = [ApiResource::erase::<NamespaceClass>(&()), ApiResource::erase::<NamespaceClassBinding>(&())];
    for kind in ours {
        let objects: Api<DynamicObject> = Api::all_with(client.clone(), &kind);
        match objects.list_metadata(&all).await {
            Ok(list) => note(&kind.kind, list.iter().map(ResourceExt::name_any).collect()),
            // The kind is not served, so there are no objects.
            Err(kube::Error::Api(status)) if status.code == 404 => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(found)
}

/// Checks that a run has left nothing.
pub(crate) async fn ensure_clean(cp: &ControlPlane) -> Result<()> {
    let left = made(cp).await?;
    ensure!(left.is_empty(), "left behind: {left:?}");
    Ok(())
}

/// Checks the exit code, and that the output contains all of these words.
pub(crate) fn ensure_says((code, said): &(i32, String), expected: i32, words: &[&str]) -> Result<()> {
    ensure!(*code == expected, "{code}: {said}");
    let missing: Vec<&&str> = words.iter().filter(|word| !said.contains(**word)).collect();
    ensure!(missing.is_empty(), "it does not say {missing:?}: {said}");
    Ok(())
}
