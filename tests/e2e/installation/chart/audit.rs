//! The chart's port for audit events.

use anyhow::{Context, Result};
use nsclass_shared::config::Config;
use serde_json::json;

use super::stage::Rendered;

#[test]
fn f52_the_service_the_pod_and_the_configuration_agree_on_the_audit_port() -> Result<()> {
    let audit = r#"writeback.audit={"enabled":true,"secret":"events","port":9000,"waitSeconds":7}"#;
    let rendered = Rendered::with(&[
        "writeback.enabled=true",
        "writeback.deployment.enabled=true",
        "writeback.allowLocal=true",
        audit,
    ])?;
    let config = Config::parse(&rendered.config()?)?.writeback;
    let audit = config.audit.context("no audit in the configuration")?;
    assert_eq!((config.allow_local, audit.address.port(), audit.wait_seconds), (true, 9000, 7));
    assert_eq!(audit.token_file, audit.certificate_directory.join("token"));

    let deployment = &rendered.get("Deployment", "nsclass-writeback")?["spec"];
    let pod = &deployment["template"]["spec"];
    assert_eq!(pod["containers"][0]["ports"][1], json!({ "name": "audit", "containerPort": 9000 }));
    assert_eq!(pod["containers"][0]["volumeMounts"][2]["mountPath"], json!(audit.certificate_directory));
    assert_eq!(pod["volumes"][2], json!({ "name": "audit", "secret": { "secretName": "events" } }));

    let service = &rendered.get("Service", "nsclass-audit")?["spec"];
    assert_eq!(service["ports"], json!([{ "name": "audit", "port": 9000, "targetPort": "audit" }]));
    assert_eq!(service["selector"], deployment["selector"]["matchLabels"]);
    let policy = &rendered.get("NetworkPolicy", "nsclass-writeback")?["spec"];
    assert_eq!(policy["ingress"][0], json!({ "ports": [{ "port": "audit" }] }));
    Ok(())
}
