//! Checks that the API server reaches the webhook, and the certificates between them.

use anyhow::{Context, Result};
use jiff::Timestamp;
use k8s_openapi::api::{
    admissionregistration::v1::ValidatingWebhookConfiguration, apps::v1::Deployment, core::v1::Secret,
};
use kube::{
    Api, ResourceExt,
    api::{ApiResource, DynamicObject, ListParams, PostParams},
};
use nsclass_certs::{bundle, certificate::Certificate, verify::verify};
use nsclass_runtime::GetIfExists;
use nsclass_shared::{
    api::NamespaceClass,
    config::{CertificateSource, Config},
    names::INSTANCE_LABEL,
};
use serde_json::json;

use super::{Subject, failure::Failure, report::Outcome, wait::until};

impl Subject<'_> {
    pub(crate) async fn webhook_configuration(&self) -> Result<Option<ValidatingWebhookConfiguration>> {
        let api: Api<ValidatingWebhookConfiguration> = Api::all(self.client.clone());
        let ours = ListParams::default().labels(&format!("{INSTANCE_LABEL}={}", self.installation.instance));
        Ok(api.list(&ours).await.context("cannot list ValidatingWebhookConfigurations")?.into_iter().next())
    }

    pub(crate) async fn invalid_class_is_rejected(
        &self,
        configuration: &ValidatingWebhookConfiguration,
    ) -> Result<Outcome> {
        let configuration = configuration.name_any();
        let kind = ApiResource::erase::<NamespaceClass>(&());
        let item = json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": "invalid" } });
        let invalid_class = DynamicObject::new("nsclass-check", &kind).data(json!({ "spec": { "resources": [item] } }));
        let classes = Api::<DynamicObject>::all_with(self.client.clone(), &kind);
        let dry_run = PostParams { dry_run: true, ..PostParams::default() };

        // If the webhook has just started, the API server may not call it yet.
        let refusal = until(self.timeout, async || {
            Ok(match classes.create(&dry_run, &invalid_class).await {
                Ok(_) => Err(format!(
                    "a class that creates Namespaces was accepted, although ValidatingWebhookConfiguration {configuration} exists: \
                     the webhook is not called, or it does not respond and failurePolicy is Ignore"
                )),
                Err(kube::Error::Api(status)) if is_denial(&status.message) => Ok(status.message),
                Err(kube::Error::Api(status)) if status.message.contains("failed calling webhook") => {
                    Err(status.message)
                }
                Err(error) => return Err(error).context("cannot create a class in a dry run"),
            })
        });

        match refusal.await? {
            Ok(message) => {
                Ok(Outcome::Passed(format!("the webhook rejects an invalid class: {}", shortened(&message))))
            }
            Err(problem) if problem.contains("x509: ") => {
                let configuration = self.installation.configuration(&self.client).await.ok().flatten();
                let config = configuration.map_or_else(|| self.installation.defaults(), |(config, _)| config);
                let remedy = remedy_for_refused_certificate(&problem, &config);
                Err(Failure::error(problem, remedy))
            }
            Err(problem) => Err(Failure::error(problem, self.remedy_for_unreachable_webhook().await)),
        }
    }

    async fn remedy_for_unreachable_webhook(&self) -> String {
        let namespace = &self.installation.operator_namespace;
        let look_at_pods = format!(
            "run kubectl get pods -n {namespace} -l app.kubernetes.io/component=webhook; /readyz?verbose of a pod shows why it is \
             not ready, and its log shows a missing permission. If the pods are ready and log no error, let the API \
             server through the firewall, or set the value webhook.port or webhook.hostNetwork (docs/platforms.md)"
        );
        let configuration = self.installation.configuration(&self.client).await.ok().flatten();
        let Some(client_ca) = configuration.and_then(|(config, _)| config.webhook.client_ca) else {
            return look_at_pods;
        };
        format!(
            "the webhook accepts only client certificates of the CA in {}, from the value webhook.clientCAConfigMap. Give \
             the API server such a certificate (docs/certificates.md), or unset the CA: helm upgrade RELEASE CHART -n \
             {namespace} --reset-then-reuse-values --set webhook.clientCAConfigMap=\"\". If the CA is right, {look_at_pods}",
            client_ca.display()
        )
    }

    /// The Secret with the certificate. If the admin provides it, only the Deployment has its name.
    async fn mounted_secret(&self, config: &Config) -> Option<String> {
        let deployments = Api::<Deployment>::namespaced(self.client.clone(), &config.operator_namespace);
        let pod = deployments.get(&config.certificates.service).await.ok()?.spec?.template.spec?;
        pod.volumes?.into_iter().find(|volume| volume.name == "pair")?.secret?.secret_name
    }

    pub(crate) async fn certificate_is_trusted(
        &self,
        config: &Config,
        configuration: &ValidatingWebhookConfiguration,
    ) -> Result<Outcome> {
        let certificates = &config.certificates;
        let namespace = &config.operator_namespace;
        let is_external = certificates.source == CertificateSource::External;
        let remedy = remedy_for_certificate(config);
        let name = self.mounted_secret(config).await.unwrap_or_else(|| certificates.serving_secret());
        let now = Timestamp::now();
        let fail = |what: String| Failure::error(what, remedy);

        let ca_bundle = configuration.webhooks.iter().flatten().find_map(|hook| hook.client_config.ca_bundle.clone());
        let trusted_cas = bundle::certificates(&ca_bundle.unwrap_or_default().0)
            .map_err(|why| fail(format!("the caBundle of the webhook {why}")))?;

        let secret = Api::<Secret>::namespaced(self.client.clone(), namespace).get_if_exists(&name).await;
        let secret = secret.with_context(|| format!("cannot read Secret {namespace}/{name}"))?;
        let Some(pem) = secret.and_then(|secret| secret.data?.remove("tls.crt")) else {
            let missing = format!("there is no certificate in Secret {namespace}/{name}");
            return if is_external {
                Ok(Outcome::Skipped(format!("{missing}; check the expiry of your own")))
            } else {
                Err(fail(missing))
            };
        };
        let chain = bundle::certificates(&pem.0).map_err(|why| fail(format!("Secret {namespace}/{name} {why}")))?;

        // The API server checks the dates of a CA, but `verify` does not.
        let ca_end = trusted_cas.iter().flat_map(Certificate::read).map(|ca| ca.not_after).max();
        if let Some(end) = ca_end
            && end < now
        {
            return Err(fail(format!("the CA in the caBundle of the webhook has expired at {end}")));
        }

        let leaf = Certificate::read(&chain[0])?;
        let ca_starts = trusted_cas.iter().flat_map(Certificate::read).map(|ca| ca.not_before);
        let start = ca_starts.min().unwrap_or(leaf.not_before).max(leaf.not_before);
        if start > now {
            let problem = format!("the webhook's certificate or its CA is not valid before {start}");
            return Err(Failure::error(problem, remedy_for_future_certificate(config)));
        }

        let expiry = ca_end.unwrap_or(leaf.not_after).min(leaf.not_after);
        if expiry < now {
            return Err(fail(format!("the webhook's certificate has expired at {expiry}")));
        }

        // The API server trusts a certificate that is in the caBundle itself, but `verify` refuses it if it is a CA.
        if !trusted_cas.contains(&chain[0]) {
            // The dry run has checked the name that the API server uses.
            let host = leaf.names.iter().find(|name| !name.starts_with('*')).cloned();
            let host = host.unwrap_or_else(|| format!("{}.{namespace}.svc", certificates.service));
            verify(&chain, &trusted_cas, &host, now)
                .map_err(|why| fail(format!("the webhook's certificate is not trusted: {why}")))?;
        }

        let lifetime = leaf.not_after.duration_since(leaf.not_before);
        Ok(if expiry.duration_since(now) < lifetime / 10 {
            Outcome::Warning(format!("the webhook's certificate expires soon, at {expiry}; {remedy}"))
        } else {
            Outcome::Passed(format!("the webhook's certificate is trusted, and valid until {expiry}"))
        })
    }
}

fn remedy_for_certificate(config: &Config) -> &'static str {
    if config.certificates.source == CertificateSource::External {
        "renew the certificate, and its CA if that ends too. Check the value certificates.files.caBundle or the CA injector of cert-manager"
    } else {
        "the leading controller issues certificates and writes the caBundle; its /readyz?verbose shows why it has not"
    }
}

/// The controller does not replace such a CA by itself, because two replicas with different clocks would take turns.
fn remedy_for_future_certificate(config: &Config) -> String {
    let renew = if config.certificates.source == CertificateSource::External {
        "issue the certificate and its CA again".to_owned()
    } else {
        let secret = config.certificates.authority_secret();
        format!("get a new CA: kubectl delete secret {secret} -n {}", config.operator_namespace)
    };
    format!(
        "compare the clocks of this machine and the nodes. If the issuer's clock was ahead, correct it, and {renew}"
    )
}

/// The remedy for an x509 error of the API server.
fn remedy_for_refused_certificate(error: &str, config: &Config) -> String {
    let remedy = if error.contains(" is before ") {
        remedy_for_future_certificate(config)
    } else if ["is valid for", "not valid for any names", "SANs"].iter().any(|words| error.contains(words)) {
        "the certificate must have the name that the API server calls, which this error shows".to_owned()
    } else {
        remedy_for_certificate(config).to_owned()
    };
    format!("the API server reaches the webhook, but refuses its certificate: {remedy}")
}

/// Whether a webhook rejected the request, as opposed to a webhook that cannot be called or a missing permission.
fn is_denial(message: &str) -> bool {
    message.contains("admission webhook") && message.contains("denied the request")
}

/// Shortens a message that may be very long.
fn shortened(message: &str) -> String {
    const LONGEST: usize = 200;
    match message.char_indices().nth(LONGEST) {
        Some((end, _)) => format!("{}…", &message[..end]),
        None => message.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn denials_unavailable_webhooks_and_missing_permissions_are_distinguished() {
        assert!(is_denial(
            "admission webhook \"namespaceclasses.nsclass.io\" denied the request: spec.resources[0]: …"
        ));
        assert!(!is_denial("Internal error occurred: failed calling webhook \"namespaceclasses.nsclass.io\": refused"));
        assert!(!is_denial("namespaceclasses.nsclass.io is forbidden: User \"x\" cannot create resource"));
    }

    #[test]
    fn a31_each_x509_error_has_its_own_remedy() {
        let mut external = Config::default();
        external.certificates.source = CertificateSource::External;
        let built_in = Config::default();

        let validity = |side| format!("x509: certificate has expired or is not yet valid: current time A is {side} B");
        for (error, config, expected) in [
            ("x509: certificate signed by unknown authority", &external, "certificates.files.caBundle"),
            ("x509: certificate signed by unknown authority", &built_in, "the leading controller"),
            ("x509: certificate is valid for a.svc, not b.svc", &external, "the name that the API server calls"),
            (&validity("after"), &external, "renew the certificate"),
            (&validity("before"), &external, "issue the certificate and its CA again"),
            (&validity("before"), &built_in, "kubectl delete secret nsclass-webhook-ca -n nsclass-system"),
        ] {
            let remedy = remedy_for_refused_certificate(error, config);
            assert!(remedy.contains(expected), "{error}: {remedy}");
        }
    }

    #[test]
    fn a_long_message_is_cut_between_characters() {
        assert_eq!(shortened(&"ü".repeat(200)).chars().count(), 200);
        assert_eq!(shortened(&"ü".repeat(201)).chars().count(), 201);
    }
}
