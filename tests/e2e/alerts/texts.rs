//! The texts and links of alerts.

use std::{collections::BTreeSet, path::Path};

use anyhow::{Context, Result, ensure};
use nsclass_controller::certs::CertsError;
use nsclass_webhook::failure::Failure;

use crate::{
    alerts::rules::{alerts, name},
    guide::anchors,
};

#[test]
fn every_alert_has_a_summary_a_severity_and_a_documented_remedy() -> Result<()> {
    let mut names = BTreeSet::new();
    for alert in alerts()? {
        let name = name(&alert);
        ensure!(names.insert(name.to_owned()), "{name} exists twice");
        let severity = alert["labels"]["severity"].as_str().unwrap_or_default();
        ensure!(["critical", "warning"].contains(&severity), "{name}: severity {severity:?}");
        let annotation = |key: &str| alert["annotations"][key].as_str().with_context(|| format!("{name}: no {key}"));
        for key in ["summary", "description", "runbook"] {
            ensure!(annotation(key)?.ends_with('.'), "{name}: {key} is not a sentence");
        }
        let (path, anchor) =
            annotation("runbook_section")?.split_once('#').with_context(|| format!("{name}: no anchor"))?;
        let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path);
        ensure!(anchors(&page)?.contains(anchor), "{name}: {path} has no section {anchor}");
        // If it refers to another alert, that alert exists.
        let runbook = annotation("runbook")?;
        let others = runbook.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| word.starts_with("Nsclass"));
        for word in others {
            ensure!(alerts()?.iter().any(|alert| self::name(alert) == word), "{name} leads to {word}");
        }
    }
    Ok(())
}

/// The values in an alert's matcher for a label.
fn matched(alert: &str, label: &str) -> Result<BTreeSet<String>> {
    let all = alerts()?;
    let found = all.iter().find(|one| name(one) == alert).with_context(|| format!("no {alert}"))?;
    let expression = found["expr"].as_str().context("no expr")?;
    let words = expression.split_once(label).and_then(|(_, rest)| rest.split('"').nth(1));
    Ok(words.with_context(|| format!("{alert}: no matcher for {label}"))?.split('|').map(str::to_owned).collect())
}

#[test]
fn only_errors_of_the_operator_raise_an_alert() -> Result<()> {
    let expected: BTreeSet<String> = Failure::OURS.map(str::to_owned).into();
    ensure!(matched("NsclassWebhookErrors", "category=~")? == expected, "they are {expected:?}");
    Ok(())
}

#[test]
fn only_intended_and_passing_states_of_a_namespace_raise_no_alert() -> Result<()> {
    let excluded = Vec::from_iter(matched("NsclassNamespacesFailing", "reason!~")?).join(" ");
    ensure!(
        excluded
            == "Applying BindingRecorded LicenceRequired NamespaceTerminating OptingOut OutOfScope Suspended unknown",
        "{excluded}"
    );
    Ok(())
}

#[test]
fn the_runbook_for_certificates_explains_every_category() -> Result<()> {
    let all = alerts()?;
    let alert = all.iter().find(|one| name(one) == "NsclassCertificatesNotInOrder").context("no alert")?;
    let runbook = alert["annotations"]["runbook"].as_str().context("no runbook")?;
    for category in CertsError::CATEGORIES {
        ensure!(runbook.contains(&format!("{category}: ")), "{category} is not explained");
    }
    Ok(())
}
