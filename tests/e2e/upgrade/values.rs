//! The values that Helm has stored for an installed release, and the values that the chart no longer has.

use anyhow::{Result, ensure};
use nsclass_testkit::{
    ControlPlane, Identity,
    helm::{CHART, Helm, RELEASE},
    released::RELEASES,
    says,
};
use serde_json::Value;

/// A value that the chart no longer has, and the message of the schema for it.
struct OldValue {
    setting: &'static str,
    message: &'static str,
}

const LOCK_IS_NO_MAP: &str = "at '/policies/lock': value must be one of 'Guardrails', 'All', 'None'";

const OLD_VALUES: [OldValue; 5] = [
    OldValue { setting: "git.enabled=true", message: "at '/git': got object, want null" },
    OldValue { setting: "policies.lock.enabled=true", message: LOCK_IS_NO_MAP },
    OldValue { setting: r#"policies.lock.exemptUsers=["robot"]"#, message: LOCK_IS_NO_MAP },
    OldValue { setting: r#"policies.lock.exemptGroups=["ops"]"#, message: LOCK_IS_NO_MAP },
    OldValue {
        setting: r#"certificates.files.bundleConfigMap="trust""#,
        message: "at '/certificates/files': additional properties 'bundleConfigMap' not allowed",
    },
];

/// If the chart ignored them, an upgrade would turn write-back off, or weaken the lock.
#[test]
fn an_old_value_is_refused_by_name() -> Result<()> {
    let helm = Helm::find()?;
    for OldValue { setting, message } in OLD_VALUES {
        let said = helm.template(&[setting])?;

        ensure!(!said.is_success, "the chart accepts {setting}");
        says(&said.complaints, &[message])?;
    }
    Ok(())
}

#[tokio::test]
async fn an_upgrade_accepts_the_stored_values_of_the_last_release() -> Result<()> {
    let cp = ControlPlane::exclusive_without_crds().await?;
    let helm = Helm::find()?.on(cp.kubeconfig("helm", &Identity::Admin)?);
    let [name, namespace] = RELEASE;
    let release = [name, CHART, "--namespace", namespace, "--no-hooks"];

    // A null removes a stored key. If there is no such key, as in an install, Helm stores the null itself.
    let values = format!("{RELEASES}/14187149/values.json");
    let install = ["install", "--create-namespace", "--values", values.as_str(), "--set", "git=null"];
    helm.run(install.into_iter().chain(release))?.ok()?;
    let before = stored_values(&helm)?;
    ensure!(before.get("git").is_some_and(Value::is_null), "Helm has not stored `git: null`: {before}");

    helm.run(["upgrade", "--reset-then-reuse-values"].into_iter().chain(release))?.ok()?;

    assert_eq!(stored_values(&helm)?["policies"], before["policies"]);
    Ok(())
}

/// The values that Helm passes to the next upgrade.
fn stored_values(helm: &Helm) -> Result<Value> {
    let [name, namespace] = RELEASE;
    let json = helm.run(["get", "values", name, "--namespace", namespace, "--output", "json"])?.ok()?;
    Ok(serde_json::from_str(&json)?)
}
