//! Values that the chart refuses, each with one sentence.

use anyhow::{Result, ensure};
use nsclass_testkit::helm::CHART;

use crate::installation::chart::stage::helm;

/// The message with which the chart refuses these values.
fn refusal(values: &[&str]) -> Result<String> {
    let said = helm()?.template(values)?;
    ensure!(!said.is_success, "{values:?} render");
    let complaint = said.complaints.trim();
    // `fail` prefixes the message with the place in the template, the schema with the chart's name.
    let sentence = sentence_of_fail(complaint);
    let sentence = sentence.rsplit_once("nsclass:\n").map_or(sentence, |(_, sentence)| sentence);
    let sentence = sentence.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with("Use --debug"));
    Ok(sentence.collect::<Vec<_>>().join("\n"))
}

/// The message of `fail` in a template; all of the error if it has another cause.
pub(crate) fn sentence_of_fail(complaint: &str) -> &str {
    let place = complaint.strip_prefix("Error: ").and_then(|rest| rest.split_once("execution error at ("));
    place.and_then(|(_, rest)| rest.split_once("): ")).map_or(complaint, |(_, sentence)| sentence)
}

fn refused(values: &[&str]) -> String {
    refusal(values).unwrap_or_else(|error| format!("{error:#}"))
}

#[test]
fn s02_a_scope_by_list_and_by_selector_is_refused() {
    insta::assert_snapshot!(refused(&["scope.namespaces=[\"a\"]", "scope.namespaceSelector={}"]), @"scope: both namespaces and namespaceSelector are set; keep one of the two, or none for every namespace");
}

#[test]
fn s36_a_selector_value_that_no_label_can_have_is_refused() {
    for selector in [
        r#"{"matchLabels":{"env":"prod,stage"}}"#,
        r#"{"matchExpressions":[{"key":"env","operator":"In","values":["dev","prod,stage"]}]}"#,
    ] {
        assert_eq!(
            refused(&[&format!("scope.namespaceSelector={selector}")]),
            r#"scope: namespaceSelector has "prod,stage", which no label can have as its value; a scope has no patterns, so list each value by itself, under the operator In"#
        );
    }
}

#[test]
fn bad13_the_secret_of_an_admin_cannot_have_a_name_that_the_controller_writes() {
    for name in ["nsclass-webhook-tls", "nsclass-webhook-ca"] {
        let secret = format!("certificates.files.secret={name:?}");
        let bundle = "certificates.files.caBundle=\"-----BEGIN CERTIFICATE-----\"";
        let message = refused(&["certificates.source=\"Files\"", &secret, bundle]);
        assert!(message.contains(name) && message.contains("copy the Secret to another name first"), "{message}");
    }
}

#[test]
fn bad13_contradictory_values_are_refused_with_a_remedy() {
    insta::assert_snapshot!(refused(&["webhook.replicas=0"]), @"webhook: replicas is 0 and failurePolicy is Fail, so classes could not be written; run at least one replica, or set failurePolicy to Ignore");
    insta::assert_snapshot!(refused(&["leaderElection.renewDeadlineSeconds=15"]), @"leaderElection: renewDeadlineSeconds is 15 and leaseDurationSeconds is 15; the deadline must be shorter, or two replicas could lead at once");
    insta::assert_snapshot!(refused(&["leaderElection.requestTimeoutSeconds=8"]), @"leaderElection: renewDeadlineSeconds is 10; it must be more than retryPeriodSeconds and requestTimeoutSeconds together (10), or one lost request ends leadership");
    insta::assert_snapshot!(refused(&["certificates.source=\"Files\""]), @"certificates: source is Files, which needs files.secret (the name of a Secret) and files.caBundle (certificates as PEM); set both");
    insta::assert_snapshot!(refused(&["certificates.files.secret=\"pair\""]), @"certificates: files is set and source is BuiltIn; set source to Files, or leave files empty");
    insta::assert_snapshot!(refused(&["certificates.certManager.issuerRef.name=\"internal\""]), @"certificates: certManager.issuerRef is set and source is BuiltIn; set source to CertManager, or leave it empty");
    insta::assert_snapshot!(refused(&["certificates.authoritySeconds=100", "certificates.servingSeconds=51"]), @"certificates: servingSeconds is 51 and authoritySeconds is 100; servingSeconds must be at most half of authoritySeconds");
    insta::assert_snapshot!(refused(&["certificates.servingSeconds=60", "certificates.settleSeconds=20"]), @"certificates: settleSeconds is 20 and servingSeconds is 60; settleSeconds must be less than a third of servingSeconds");
    insta::assert_snapshot!(refused(&["policies.enabled=false", "policies.lock=\"All\""]), @"policies: lock is All, protectFirst is Enforce, or requireClass is set, and enabled is false; set enabled to true, or set them in the release that installs the policies");
    insta::assert_snapshot!(refused(&["gate.mode=\"Hybrid\""]), @"gate: mode is Hybrid and publicKeys is empty; add the public key that your licences are signed with");
}

#[test]
fn bad13_an_invalid_value_is_refused_with_its_path() {
    insta::assert_snapshot!(refused(&["certificates.source=\"Magic\""]), @"- at '/certificates/source': value must be one of 'BuiltIn', 'CertManager', 'Files'");
    insta::assert_snapshot!(refused(&["policies.lock=\"Some\""]), @"- at '/policies/lock': value must be one of 'Guardrails', 'All', 'None'");
    insta::assert_snapshot!(refused(&["instanze=\"blue\""]), @"- at '': additional properties 'instanze' not allowed");
    insta::assert_snapshot!(refused(&["instance=\"Team_A\""]), @r#"instance: "Team_A" is not a DNS label: lower-case letters, digits and dashes, at most 63"#);
    insta::assert_snapshot!(refused(&["scope.selector={}"]), @"- at '/scope': additional properties 'selector' not allowed");
    insta::assert_snapshot!(refused(&["scope.namespaceSelector={\"matchLables\":{}}"]), @"- at '/scope/namespaceSelector': additional properties 'matchLables' not allowed");
    insta::assert_snapshot!(refused(&["scope.namespaceSelector={\"matchExpressions\":[{\"key\":\"k\",\"operator\":\"Equals\"}]}"]), @"- at '/scope/namespaceSelector/matchExpressions/0/operator': value must be one of 'In', 'NotIn', 'Exists', 'DoesNotExist'");
    insta::assert_snapshot!(refused(&["scope.namespaceSelector={\"matchExpressions\":[{\"key\":\"k\",\"operator\":\"In\"}]}"]), @r#"scope: namespaceSelector has operator In for "k" without values; list at least one"#);
    insta::assert_snapshot!(refused(&["webhook.timeoutSeconds=10"]), @"- at '/webhook/timeoutSeconds': maximum: got 10, want 3");
    insta::assert_snapshot!(refused(&["webhook.url=\"http://hook\""]), @r#"webhook: url is "http://hook"; write https://HOST or https://HOST:PORT, without a path"#);
    insta::assert_snapshot!(refused(&["controller.replicas=\"2\""]), @"- at '/controller/replicas': got string, want integer");
}

#[test]
fn c49_wildcard_permissions_are_refused() {
    insta::assert_snapshot!(refused(&["rbac.kinds=[{\"apiGroups\":[\"*\"],\"resources\":[\"configmaps\"]}]"]), @"rbac: kinds has a *, which is not allowed; list the groups and resources that your classes use");
    insta::assert_snapshot!(refused(&["rbac.kinds=[{\"apiGroups\":[\"\"],\"resources\":[\"*\"]}]"]), @"rbac: kinds has a *, which is not allowed; list the groups and resources that your classes use");
}

#[test]
fn a_release_that_gives_no_valid_name_of_a_service_needs_another_prefix() -> Result<()> {
    let helm = helm()?;
    let template_for = |version: &str| helm.run(["template", "123", CHART, "--kube-version", version]);
    template_for("1.36.0")?.ok()?;

    let said = template_for("1.35.0")?;
    ensure!(!said.is_success && said.complaints.contains("set fullnameOverride"), "{}", said.complaints);
    helm.run(["template", "123", CHART, "--kube-version", "1.35.0", "--set", "fullnameOverride=nsclass"])?
        .ok()
        .map(drop)
}
