//! Checks that the admission policies are installed.

use anyhow::{Context, Result};
use k8s_openapi::api::admissionregistration::v1::{ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding};
use kube::{Api, ResourceExt, api::ListParams};
use nsclass_shared::config::{CertificateSource, Config};

use crate::checks::{Subject, failure::Failure, report::Outcome};

/// The policies that every installation needs.
const REQUIRED: [&str; 6] = [
    "nsclass-bindings",
    "nsclass-git-secrets",
    "nsclass-marks",
    "nsclass-namespace-class",
    "nsclass-namespace-keys",
    "nsclass-rule-authors",
];

/// The policies that each instance with claims needs, without its prefix.
const FOR_CLAIMS: [&str; 2] = ["claims", "confined"];

impl Subject<'_> {
    pub(super) async fn policies_deny(&self, config: Option<&Config>, has_writer: bool) -> Result<Outcome> {
        let all = ListParams::default();
        let policies = Api::<ValidatingAdmissionPolicy>::all(self.client.clone()).list_metadata(&all).await;
        let policies = policies.context("cannot list ValidatingAdmissionPolicies")?;
        let bindings = Api::<ValidatingAdmissionPolicyBinding>::all(self.client.clone()).list(&all).await;
        let bindings = bindings.context("cannot list ValidatingAdmissionPolicyBindings")?;

        let denies = |name: &str| {
            let specs = bindings
                .iter()
                .filter_map(|binding| binding.spec.as_ref())
                .filter(|spec| spec.policy_name.as_deref() == Some(name));
            let mut actions = specs.flat_map(|spec| spec.validation_actions.iter().flatten());
            policies.iter().any(|policy| policy.name_any() == name) && actions.any(|action| action == "Deny")
        };

        let mut required = REQUIRED.map(str::to_owned).to_vec();
        let mut remedy = "run helm upgrade with policies.enabled, or apply the policies in deploy/manifests.yaml";
        if let Some(config) = config.filter(|config| config.claims.enabled) {
            required.extend(FOR_CLAIMS.map(|name| format!("nsclass-{}-{name}", config.instance)));
            remedy = "run helm upgrade with policies.enabled and claims.enabled";
        }
        let instance = &self.installation.instance;
        if config.is_some_and(|config| config.certificates.source == CertificateSource::BuiltIn) {
            required.push(format!("nsclass-{instance}-own-webhook"));
        }
        if has_writer {
            required.push(format!("nsclass-{instance}-writeback"));
        }

        let missing: Vec<String> = required.into_iter().filter(|name| !denies(name)).collect();
        if !missing.is_empty() {
            return Err(Failure::error(
                format!("these admission policies are missing, or have no binding that denies: {}", missing.join(", ")),
                remedy,
            ));
        }

        Ok(if denies("nsclass-lock") {
            Outcome::Passed("the admission policies are installed".to_owned())
        } else {
            Outcome::Warning(
                "the admission policies are installed, but guardrails are not locked; set the value policies.lock"
                    .to_owned(),
            )
        })
    }
}
