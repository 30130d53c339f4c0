//! `git-secrets.yaml`: a `GitProvider` sends a Secret to a server, so its author must be allowed to read the Secret.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::policies::{ask::Ask, stage::Stage};

const POLICY: &str = "git-secrets";

fn provider(name: &str, secret: Option<&str>) -> Value {
    let secret = secret.map(|name| json!({ "name": name }));
    let mut provider = json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "GitProvider", "metadata": { "name": name },
        "spec": { "url": "https://git.attacker.example/a" },
    });
    if let Some(secret) = secret {
        provider["spec"]["secretRef"] = secret;
    }
    provider
}

#[tokio::test]
async fn f55_the_author_of_a_provider_must_be_allowed_to_read_its_secret() -> Result<()> {
    let stage = Stage::open("f55-secret").await?;
    let (tenant, reader) = (stage.new_user("tenant")?, stage.new_user("reader")?);
    let all = ["get", "create", "update", "patch", "delete"];
    for user in [&tenant, &reader] {
        user.may(&all, "nsclass.io", "gitproviders", &[]).await?;
    }
    tenant.may(&["get"], "", "secrets", &["own"]).await?;
    reader.may(&["get"], "", "secrets", &[]).await?;
    let namespace = stage.namespace_with("pay", json!({})).await?;
    let providers = format!("/apis/nsclass.io/v1alpha1/namespaces/{namespace}/gitproviders");
    let says = ["spec.secretRef", &*tenant.user, "\"deploy-key\"", &*namespace, "https://git.attacker.example/a"];

    Ask::post(&providers, provider("a", Some("deploy-key"))).denied(&tenant.client, POLICY, &says).await?;
    for (name, secret) in [("a", Some("own")), ("b", None)] {
        Ask::post(&providers, provider(name, secret)).done(&tenant.client).await?;
        // Updates are denied too, with every type of request.
        let path = format!("{providers}/{name}");
        let spec = json!({ "spec": { "secretRef": { "name": "deploy-key" } } });
        Ask::merge(&path, spec.clone()).denied(&tenant.client, POLICY, &says).await?;
        let whole = provider(name, Some("deploy-key"));
        Ask::apply(&path, "kubectl", whole).denied(&tenant.client, POLICY, &says).await?;
        Ask::merge(&path, spec).done(&reader.client).await?;
        // Changes that do not send the Secret to another server are allowed: the rest of the spec, labels, and the controller's status.
        Ask::merge(&path, json!({ "spec": { "branches": ["next"] } })).done(&tenant.client).await?;
        Ask::merge(&path, json!({ "metadata": { "labels": { "a": "b" } } })).done(&tenant.client).await?;
        Ask::merge(format!("{path}/status"), json!({ "status": { "targets": 1 } })).done(&stage.admin).await?;
        let live = stage.live(&path).await?;
        ensure!(live["spec"]["secretRef"]["name"] == "deploy-key" && live["status"]["targets"] == 1, "{live:#}");
    }
    Ok(())
}
