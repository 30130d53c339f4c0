//! The webhook configuration of `deploy/`, with another URL and restricted to some names.

use std::net::SocketAddr;

use anyhow::{Context, Result};
use k8s_openapi::ByteString;
use kube::{
    Api,
    api::{ApiResource, DynamicObject, GroupVersionKind, PostParams},
};
use serde_json::{Value, json};

use crate::{ControlPlane, until_rule_denies};

const TEMPLATE: &str = include_str!("../../../deploy/webhook-configuration.yaml");

/// How long the API server waits for a webhook.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Timeout {
    /// As in the chart. The webhook for namespaces has one second, so a busy machine can lose its warnings.
    Shipped,
    /// Long enough for a debug build on a busy machine. The controller does not accept that in its template.
    Generous,
}

impl Timeout {
    fn set_in(self, hook: &mut Value) {
        if self == Self::Generous {
            hook["timeoutSeconds"] = json!(20);
        }
    }
}

/// The template of `deploy/`, for a webhook that the API server reaches at `address` instead of through a Service.
///
/// # Errors
/// When the file does not have the expected structure.
pub fn template_at(address: SocketAddr, timeout: Timeout) -> Result<Value> {
    let mut template: Value = serde_saphyr::from_str(TEMPLATE)?;
    for hook in template["webhooks"].as_array_mut().context("no webhooks")? {
        let path = hook["clientConfig"]["service"]["path"].as_str().context("no path")?;
        hook["clientConfig"] = json!({ "url": format!("https://{address}{path}") });
        timeout.set_in(hook);
    }
    Ok(template)
}

/// Makes the API server call the webhook at `address` for classes whose names begin with `prefix`, and waits until it does.
///
/// # Errors
/// When it does not call the webhook in time.
pub async fn ask_about_classes(cp: &ControlPlane, prefix: &str, address: SocketAddr, ca: &str) -> Result<()> {
    let mut configuration = template_at(address, Timeout::Generous)?;
    let name = format!("nsclass-{}", prefix.trim_end_matches('-'));
    configuration["metadata"]["name"] = json!(name);
    for hook in configuration["webhooks"].as_array_mut().context("no webhooks")? {
        hook["clientConfig"]["caBundle"] = json!(ByteString(ca.as_bytes().to_vec()));
        // When a collection is deleted, the request has no name, only the object.
        let of = "(has(request.name) ? request.name : oldObject.metadata.name)";
        let mine = json!({ "name": "mine", "expression": format!("{of}.startsWith('{prefix}')") });
        hook["matchConditions"].as_array_mut().context("no conditions")?.push(mine);
    }
    cp.apply_yaml(&configuration.to_string()).await?;
    let classes = ApiResource::from_gvk_with_plural(
        &GroupVersionKind::gvk("nsclass.io", "v1alpha1", "NamespaceClass"),
        "namespaceclasses",
    );
    let classes: Api<DynamicObject> = Api::all_with(cp.admin(), &classes);
    let probe: DynamicObject = serde_json::from_value(json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": format!("{prefix}probe") },
        "spec": { "resources": [{ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": "probe" } }] },
    }))?;
    let dry = PostParams { dry_run: true, ..PostParams::default() };
    until_rule_denies("a class cannot create namespaces", async || classes.create(&dry, &probe).await).await?;
    Ok(())
}

/// Registers only the webhook for namespaces, at `url`. Returns when the API server uses it.
///
/// # Errors
/// When the server refuses.
pub async fn ask_about_namespaces(cp: &ControlPlane, url: &str, ca: &str, timeout: Timeout) -> Result<()> {
    ask_only(cp, "namespaces.nsclass.io", url, ca, timeout).await
}

/// The same for teams.
///
/// # Errors
/// As [`ask_about_namespaces`].
pub async fn ask_about_teams(cp: &ControlPlane, url: &str, ca: &str, timeout: Timeout) -> Result<()> {
    ask_only(cp, "namespaceteams.nsclass.io", url, ca, timeout).await
}

async fn ask_only(cp: &ControlPlane, name: &str, url: &str, ca: &str, timeout: Timeout) -> Result<()> {
    let mut configuration: Value = serde_saphyr::from_str(TEMPLATE)?;
    let hooks = configuration["webhooks"].as_array_mut().context("no webhooks")?;
    hooks.retain(|hook| hook["name"] == name);
    let hook = hooks.first_mut().with_context(|| format!("no webhook {name}"))?;
    hook["clientConfig"] = json!({ "url": url, "caBundle": ByteString(ca.as_bytes().to_vec()) });
    timeout.set_in(hook);
    cp.apply_yaml(&configuration.to_string()).await?;
    Ok(())
}
