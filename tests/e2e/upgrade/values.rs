//! Deprecated values of the chart.

use std::fs;

use anyhow::{Result, ensure};
use k8s_openapi::{ByteString, api::admissionregistration::v1::ValidatingWebhookConfiguration};
use kube::{
    Api,
    api::{ListParams, Patch, PatchParams},
};
use nsclass_shared::api::namespace_class_crd;
use nsclass_testkit::{
    ControlPlane, Identity, ScratchDir, World,
    helm::{CHART, Helm, set},
    install::ensure_namespace,
    released::{releases, run},
};
use serde_json::json;

const FILES: &str = r#"certificates={"source":"Files","files":{"secret":"pair","bundleConfigMap":"trust"}}"#;

/// The warnings of a rendered chart, and the other lines.
fn split(rendered: &str) -> (Vec<&str>, Vec<&str>) {
    rendered.lines().partition(|line| line.starts_with("# Warning: "))
}

#[test]
fn deprecated_values_render_what_their_replacements_render() -> Result<()> {
    let helm = Helm::find()?;
    for (old, new, advice) in [
        (r#"git={"enabled":true,"pollSeconds":7}"#, r#"writeback={"enabled":true,"pollSeconds":7}"#, "writeback"),
        ("policies.lock.enabled=true", r#"policies.lock="All""#, "uses All"),
        ("policies.lock.enabled=false", r#"policies.lock="None""#, "uses None"),
        (r#"policies.lock={"exemptUsers":["robot"],"exemptGroups":["ops"]}"#, "git=null", "verb manage"),
    ] {
        let (before, after) = (helm.template(&[old])?.ok()?, helm.template(&[new])?.ok()?);
        let (warnings, objects) = split(&before);
        ensure!(warnings.iter().any(|warning| warning.contains(advice)), "{old}: {warnings:?}");
        ensure!(split(&after) == (Vec::new(), objects), "{old} and {new} render different objects");
    }
    Ok(())
}

#[test]
fn the_values_of_every_release_work_with_and_without_the_current_defaults() -> Result<()> {
    let (helm, dir) = (Helm::find()?, ScratchDir::new("nsclass-chart-")?);
    // `helm upgrade --reuse-values` replaces the defaults of the chart with those of the installed one.
    let bare = dir.path().join("chart").display().to_string();
    run("cp".as_ref(), ["-R", CHART, &bare])?;
    for release in releases()? {
        let values = release.join("values.json").display().to_string();
        fs::copy(&values, format!("{bare}/values.yaml"))?;
        let (with, without) = (helm.run(["template", CHART, "-f", &values])?, helm.run(["template", &bare])?);
        ensure!(with.ok()? == without.ok()?, "{values}: a newer value needs a default in _deprecated.tpl");
    }
    Ok(())
}

#[test]
fn without_a_cluster_the_bundle_config_map_is_accepted_only_if_the_webhook_fails_closed() -> Result<()> {
    let helm = Helm::find()?;
    ensure!(helm.template(&[FILES])?.ok()?.contains("cannot be read without a cluster"));
    let open = helm.template(&[FILES, r#"webhook.failurePolicy="Ignore""#])?;
    ensure!(!open.is_success && open.complaints.contains("set files.caBundle"), "{open}");
    Ok(())
}

#[tokio::test]
async fn an_upgrade_reads_the_bundle_config_map_and_waits_for_held_removals() -> Result<()> {
    let cp = ControlPlane::exclusive_without_crds().await?;
    let helm = Helm::find()?.on(cp.kubeconfig("helm", &Identity::Admin)?);
    let upgrade = || {
        let command = ["upgrade", "--install", "nsclass", CHART, "--namespace=nsclass-system", "--no-hooks"];
        helm.run(command.into_iter().chain(["--take-ownership", "--force-conflicts"]).chain(set(&[FILES])))
    };
    ensure_namespace(&cp.admin(), "nsclass-system").await?;
    let said = upgrade()?;
    ensure!(!said.is_success && said.complaints.contains("set files.caBundle"), "{said}");
    let bundle = rcgen::generate_simple_self_signed(["localhost".to_owned()])?.cert.pem();
    let map = json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": { "name": "trust", "namespace": "nsclass-system" }, "data": { "ca.crt": bundle },
    });
    cp.apply_yaml(&map.to_string()).await?;

    let mut crd = json!(namespace_class_crd());
    crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["status"]["properties"]["guard"] =
        json!({ "type": "object", "x-kubernetes-preserve-unknown-fields": true });
    cp.apply_yaml(&crd.to_string()).await?;
    let world = World::new(&cp, "upgrade");
    world.class("team", json!({})).await?;
    let hold = async |held| {
        let status = Patch::Merge(json!({ "status": { "guard": { "held": held } } }));
        world.classes().patch_status(&world.name("team"), &PatchParams::default(), &status).await
    };
    hold(json!([{ "cause": "LabelsLost", "namespaces": 40 }])).await?;
    let said = upgrade()?;
    ensure!(!said.is_success && said.complaints.contains("wait for confirmation"), "{said}");

    hold(json!([])).await?;
    let notes = upgrade()?.ok()?;
    ensure!(notes.contains("Warning: certificates.files.bundleConfigMap is deprecated"), "{notes}");
    let all = Api::<ValidatingWebhookConfiguration>::all(cp.admin()).list(&ListParams::default()).await?;
    let mut bundles: Vec<_> =
        all.into_iter().flat_map(|it| it.webhooks.unwrap_or_default()).map(|it| it.client_config.ca_bundle).collect();
    bundles.dedup();
    assert_eq!(bundles, [Some(ByteString(bundle.into_bytes()))]);
    Ok(())
}
