//! Events about repairs of the webhook configuration, and about errors that need manual action.

use k8s_openapi::api::core::v1::ObjectReference;
use kube::{
    Client,
    runtime::events::{Event, EventType, Recorder, Reporter},
};

use super::error::CertsError;

/// Writes events. Errors are only logged.
pub struct CertificateEvents(Recorder);

impl CertificateEvents {
    /// Writes events with this client.
    pub(crate) fn new(client: Client) -> Self {
        let reporter = Reporter { controller: "nsclass-controller".into(), instance: None };
        Self(Recorder::new(client, reporter))
    }

    /// Reports that the webhook configuration was restored.
    pub(crate) async fn repaired(&self, name: &str, was_edited: bool) {
        let what = if was_edited { "was edited" } else { "was deleted" };
        let note = format!("{what}; restored it. The operator owns this object; change its template instead");
        let configuration = ObjectReference {
            api_version: Some("admissionregistration.k8s.io/v1".into()),
            kind: Some("ValidatingWebhookConfiguration".into()),
            name: Some(name.to_owned()),
            ..ObjectReference::default()
        };
        self.publish("WebhookConfigurationRepaired", "Repair", note, &configuration).await;
    }

    /// Reports that the certificate authority cannot be used. Other errors are ignored, because they need no manual
    /// action.
    pub(crate) async fn authority_failed(&self, namespace: &str, error: &CertsError) {
        let (CertsError::Authority { secret, .. } | CertsError::NoAuthority { secret, .. }) = error else { return };
        let secret = ObjectReference {
            api_version: Some("v1".into()),
            kind: Some("Secret".into()),
            name: Some(secret.clone()),
            namespace: Some(namespace.to_owned()),
            ..ObjectReference::default()
        };
        self.publish("CertificateAuthorityUnreadable", "Rotate", error.to_string(), &secret).await;
    }

    async fn publish(&self, reason: &str, action: &str, note: String, regarding: &ObjectReference) {
        let event = Event {
            type_: EventType::Warning,
            reason: reason.into(),
            note: Some(note),
            action: action.into(),
            secondary: None,
        };
        if let Err(error) = self.0.publish(&event, regarding).await {
            tracing::debug!(%error, reason, "could not write an event");
        }
    }
}
