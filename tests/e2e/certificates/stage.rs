//! The fixture: a shared control plane, and for each test an operator with its own namespace and webhook configuration.

use anyhow::{Context, Result, ensure};
use k8s_openapi::{ByteString, api::core::v1::Secret};
use kube::{
    Api,
    api::{ApiResource, DynamicObject, GroupVersionKind, PostParams},
};
use nsclass_certs::{bundle, fingerprint::Fingerprint};
use nsclass_testkit::{ControlPlane, Operator, OperatorOptions, eventually};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Validates a kind that does not exist, so that tests do not affect each other.
pub(crate) fn harmless(name: &str) -> Value {
    json!({
        "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration", "metadata": { "name": name },
        "webhooks": [{
            "name": "things.nsclass.io", "failurePolicy": "Fail", "sideEffects": "None", "matchPolicy": "Equivalent",
            "timeoutSeconds": 3, "admissionReviewVersions": ["v1"],
            "clientConfig": { "service": { "name": "nsclass-webhook", "path": "/admit/things" } },
            "rules": [{ "apiGroups": ["nsclass.io"], "apiVersions": ["*"], "resources": ["things"],
                "operations": ["CREATE", "UPDATE"], "scope": "Namespaced" }],
        }],
    })
}

/// For operators without a webhook replica: the first webhook configuration waits this long for one.
pub(crate) const ALONE: &str = "certificates: { settleSeconds: 1 }";

/// An operator's namespace, and the names of its objects.
pub(crate) struct Stage {
    pub(crate) cp: &'static ControlPlane,
    pub(crate) name: String,
}

impl Stage {
    /// Creates the namespace.
    pub(crate) async fn open(prefix: &str) -> Result<Self> {
        let cp = ControlPlane::shared("certificates").await?;
        let name = format!("ops-{prefix}");
        let namespace = json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name } });
        cp.apply_yaml(&namespace.to_string()).await?;
        Ok(Self { cp, name })
    }

    /// The configuration file of an operator in this namespace.
    pub(crate) fn config(&self, instance: &str, more: &str) -> String {
        format!("instance: {instance}\noperatorNamespace: {}\n{more}\n", self.name)
    }

    /// Starts an operator in this namespace; it leads if its instance has no other controller.
    pub(crate) async fn operator(&self, instance: &str, more: &str) -> Result<Operator> {
        let config = self.config(instance, more);
        Operator::start(self.cp, OperatorOptions { config, ..OperatorOptions::default() }).await
    }

    /// Creates the template where the operator reads it.
    pub(crate) async fn template(&self, template: &Value) -> Result<()> {
        let map = json!({ "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": { "name": "nsclass-webhook-configuration", "namespace": self.name },
            "data": { "webhook-configuration.yaml": template.to_string() } });
        self.cp.apply_yaml(&map.to_string()).await?;
        Ok(())
    }

    pub(crate) fn configurations(&self) -> Api<DynamicObject> {
        let gvk = GroupVersionKind::gvk("admissionregistration.k8s.io", "v1", "ValidatingWebhookConfiguration");
        Api::all_with(self.cp.admin(), &ApiResource::from_gvk_with_plural(&gvk, "validatingwebhookconfigurations"))
    }

    pub(crate) fn secrets(&self) -> Api<Secret> {
        Api::namespaced(self.cp.admin(), &self.name)
    }

    /// One file of a `Secret`.
    pub(crate) async fn file(&self, secret: &str, key: &str) -> Result<Vec<u8>> {
        let secret = self.secrets().get(secret).await?;
        let data = secret.data.unwrap_or_default();
        Ok(data.get(key).with_context(|| format!("no {key}"))?.0.clone())
    }

    /// Creates or replaces a `Secret` with these files.
    pub(crate) async fn put(&self, name: &str, files: &[(&str, &str)]) -> Result<()> {
        let data = files.iter().map(|(key, text)| ((*key).to_owned(), ByteString(text.as_bytes().to_vec()))).collect();
        let mut secret = Secret { data: Some(data), ..Secret::default() };
        secret.metadata.name = Some(name.to_owned());
        match self.secrets().get_opt(name).await? {
            None => self.secrets().create(&PostParams::default(), &secret).await?,
            Some(old) => {
                secret.type_ = old.type_;
                self.secrets().replace(name, &PostParams::default(), &secret).await?
            }
        };
        Ok(())
    }

    /// The CA bundle of the configuration, as PEM.
    pub(crate) async fn bundle(&self, configuration: &str) -> Result<Vec<u8>> {
        let found = self.configurations().get(configuration).await?;
        let bundle = found.data["webhooks"][0]["clientConfig"]["caBundle"].clone();
        Ok(serde_json::from_value::<ByteString>(bundle).context("no caBundle")?.0)
    }

    /// Waits until the configuration trusts exactly the CA in the `Secret`, and a serving certificate exists.
    pub(crate) async fn in_order(&self, configuration: &str) -> Result<BTreeSet<Fingerprint>> {
        eventually("the configuration trusts the CA, and a serving certificate is issued", async || {
            let trusted = bundle::trusted(&self.bundle(configuration).await?);
            let authority = bundle::trusted(&self.file("nsclass-webhook-ca", "current.crt").await?);
            ensure!(trusted == authority && trusted.len() == 1, "{trusted:?} instead of {authority:?}");
            self.file("nsclass-webhook-tls", "tls.crt").await?;
            Ok(trusted)
        })
        .await
    }
}

/// Waits until `check` accepts the value of the operator's metric.
pub(crate) async fn metric(operator: &Operator, series: &str, check: impl Fn(f64) -> bool) -> Result<()> {
    eventually(format!("the metric {series}"), async || {
        let value = operator.metric(series).await?;
        ensure!(check(value), "{value}");
        Ok(())
    })
    .await
}
