//! The values that platforms need.

use std::fs;

use anyhow::{Context, Result, ensure};
use nsclass_shared::config::Config;
use nsclass_testkit::ScratchDir;
use serde_json::{Value, json};

use super::{
    stage::{Rendered, helm, title},
    values::{EXTRAS, HOST_NETWORK},
};

fn pods(chart: &Rendered) -> Vec<&Value> {
    chart.all().iter().filter_map(|object| object.pointer("/spec/template/spec")).collect()
}

#[test]
fn pods_have_a_user_id_only_if_the_values_set_one() -> Result<()> {
    for (values, user) in [(&[][..], Value::Null), (EXTRAS, json!(1_000_680_000))] {
        let chart = Rendered::with(values)?;
        ensure!(pods(&chart).len() == 4);
        for security in pods(&chart).iter().map(|pod| &pod["securityContext"]) {
            ensure!(security["runAsUser"] == user && security["runAsGroup"].is_null(), "{security}");
        }
    }
    let chart = Rendered::with(&["controller.containerSecurityContext.readOnlyRootFilesystem=false"])?;
    let security = &pods(&chart)[0]["containers"][0]["securityContext"];
    ensure!(security["readOnlyRootFilesystem"] == false && security["allowPrivilegeEscalation"] == false, "{security}");
    Ok(())
}

#[test]
fn extra_values_are_added_to_our_own() -> Result<()> {
    let chart = Rendered::with(EXTRAS)?;
    for name in ["nsclass-controller", "nsclass-webhook"] {
        let pod = &chart.get("Deployment", name)?["spec"]["template"]["spec"];
        let container = &pod["containers"][0];
        for list in [&pod["volumes"], &container["volumeMounts"], &container["env"]] {
            let list = list.as_array().context("no list")?;
            ensure!(list.len() > 1 && list[list.len() - 1]["name"] == "extra", "{list:?}");
        }
        ensure!(container["args"][1] == "--log-format=text" && container["envFrom"].is_array(), "{container}");
        ensure!(chart.get("ServiceAccount", name)?["metadata"]["annotations"]["a"] == "b");
    }
    let unlabelled = chart.all().iter().filter(|object| object["metadata"]["labels"]["team"] != "platform");
    ensure!(unlabelled.map(title).collect::<Vec<_>>() == ["ConfigMap /nsclass-extra"]);
    let without = Rendered::with(&["lease.create=false", "lease.flowSchema=false"])?;
    ensure!(without.kind("Lease").is_empty() && without.kind("FlowSchema").is_empty());
    Ok(())
}

#[test]
fn the_webhook_can_use_other_ports_on_the_node() -> Result<()> {
    let chart = Rendered::with(HOST_NETWORK)?;
    let config = Config::parse(&chart.config()?)?.webhook;
    ensure!([config.address, config.admin_address].map(|it| it.to_string()) == ["[::]:10260", "[::]:10261"]);
    let spec = &chart.get("Deployment", "nsclass-webhook")?["spec"];
    let ports = &spec["template"]["spec"]["containers"][0]["ports"];
    ensure!(ports[0]["containerPort"] == 10260 && ports[1]["containerPort"] == 10261, "{ports}");
    ensure!(spec["template"]["spec"]["hostNetwork"] == true && spec["strategy"]["rollingUpdate"]["maxSurge"] == 0);
    Ok(())
}

#[test]
fn both_forms_of_the_webhook_configuration_opt_out_of_the_enforcer_of_aks() -> Result<()> {
    let (built_in, external) = (Rendered::with(&[])?, Rendered::with(&["certificates.source=\"CertManager\""])?);
    let template = &built_in.get("ConfigMap", "nsclass-webhook-configuration")?["data"]["webhook-configuration.yaml"];
    let template: Value = serde_saphyr::from_str(template.as_str().context("no template")?)?;
    for configuration in [&template, external.get("ValidatingWebhookConfiguration", "nsclass-default")?] {
        ensure!(configuration["metadata"]["labels"]["admissions.enforcer/disabled"] == "true");
    }
    Ok(())
}

#[test]
fn the_chart_works_as_a_subchart() -> Result<()> {
    let parent = ScratchDir::new("nsclass-parent-")?;
    let dependency = json!({ "name": "nsclass", "version": env!("CARGO_PKG_VERSION"), "condition": "nsclass.enabled" });
    let chart = json!({ "apiVersion": "v2", "name": "platform", "version": "1.0.0", "dependencies": [dependency] });
    fs::write(parent.path().join("Chart.yaml"), chart.to_string())?;
    helm()?.package(&parent.path().join("charts"))?;
    for (value, deployments) in [("nsclass.enabled=true,global.any=thing", 2), ("nsclass.enabled=false", 0)] {
        let text = helm()?.run(["template", &parent.path().display().to_string(), "--set", value])?.ok()?;
        ensure!(Rendered::parse(&text)?.kind("Deployment").len() == deployments, "{value}");
    }
    Ok(())
}

#[test]
fn names_that_yaml_reads_as_a_boolean_or_a_number_stay_text() -> Result<()> {
    let values = [
        r#"fullnameOverride="on""#,
        r#"instance="123""#,
        r#"image.pullSecrets=["7"]"#,
        r#"controller.priorityClassName="8""#,
        r#"certificates={ "source": "CertManager", "extraNames": ["*.example.com"] }"#,
        "metrics.serviceMonitor.enabled=true",
    ];
    let text = helm()?.template_as(["no", "no"], &values)?.ok()?;
    for line in text.lines().filter(|line| !line.trim_start().starts_with('#')) {
        let is_bare =
            |name: &str| [",", " }", "\n"].iter().any(|end| format!("{line}\n").contains(&format!(": {name}{end}")));
        ensure!(!["no", "on", "123"].into_iter().any(is_bare), "{line}");
    }

    let chart = Rendered::parse(&text)?;
    let pod = &chart.get("Deployment", "on-controller")?["spec"]["template"]["spec"];
    ensure!(pod["priorityClassName"] == "8" && pod["imagePullSecrets"][0]["name"] == "7", "{pod}");
    ensure!(chart.get("Certificate", "on-webhook")?["spec"]["dnsNames"][1] == "*.example.com");
    Ok(())
}

#[test]
fn the_notes_say_who_can_become_cluster_admin_and_when_the_controller_reads_every_secret() -> Result<()> {
    let notes = |value: &str| {
        let install = ["install", "nsclass", nsclass_testkit::helm::CHART, "--dry-run=client", "--set-json"];
        let text = helm()?.run(install.into_iter().chain([value]))?.ok()?;
        anyhow::Ok(text.rsplit("NOTES:").next().unwrap_or_default().to_owned())
    };
    let said = |text: &str| {
        ["check of authors keeps", "can become cluster admin", "every Secret"].map(|words| text.contains(words))
    };
    ensure!(said(&notes("rbac.grants=true")?) == [true, false, false]);
    ensure!(said(&notes("rbac.grants=true,webhook.authorChecks=false")?) == [false, true, false]);
    ensure!(said(&notes(r#"rbac.kinds=[{"apiGroups":[""],"resources":["secrets"]}]"#)?) == [false, false, true]);
    Ok(())
}
