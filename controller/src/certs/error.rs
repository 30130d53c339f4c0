//! Errors while reconciling certificates and the webhook configuration.

use nsclass_certs::authority::AuthorityError;
use thiserror::Error;

use crate::certs::webhook_configuration::TemplateError;

/// Why a reconcile failed. The message names the object and the fix.
#[derive(Error, Debug)]
pub enum CertsError {
    /// A request failed.
    #[error("{purpose}: {source}")]
    Request {
        /// What the request was for.
        purpose: String,
        /// The error response of the API server, or the error of the connection.
        source: kube::Error,
    },
    /// The template cannot be used.
    #[error("ConfigMap {config_map}: {why}")]
    Template {
        /// The name of the `ConfigMap`.
        config_map: String,
        /// What is wrong.
        why: TemplateError,
    },
    /// The certificate authority cannot be read. It is not replaced automatically, because its certificates may be in
    /// use.
    #[error(
        "Secret {secret}, {key}: {why}; certificates are not rotated. Restore the Secret from a backup, or delete it \
         to create a new authority (classes then cannot be written until all webhook replicas have the new certificate)"
    )]
    Authority {
        /// The `Secret`.
        secret: String,
        /// Its key.
        key: &'static str,
        /// What is wrong.
        why: AuthorityError,
    },
    /// The `Secret` exists but has no certificate authority.
    #[error(
        "Secret {secret} has no key {key}, so it cannot be the certificate authority; delete it to create a new one"
    )]
    NoAuthority {
        /// The `Secret`.
        secret: String,
        /// The missing key.
        key: &'static str,
    },
    /// A certificate or key could not be created.
    #[error("could not create a certificate: {0}")]
    Make(AuthorityError),
}

impl CertsError {
    /// Returns a function for `map_err` of a request.
    pub(crate) fn request(purpose: impl Into<String>) -> impl FnOnce(kube::Error) -> Self {
        let purpose = purpose.into();
        move |source| Self::Request { purpose, source }
    }

    /// Whether another client changed the object, so that a retry is enough.
    pub(crate) fn is_conflict(&self) -> bool {
        matches!(self, Self::Request { source: kube::Error::Api(status), .. } if status.code == 409)
    }

    /// Every [`Self::category`].
    pub const CATEGORIES: [&'static str; 4] = ["request", "template", "authority", "make"];

    /// The label of this error in metrics.
    pub(crate) fn category(&self) -> &'static str {
        match self {
            Self::Request { .. } => "request",
            Self::Template { .. } => "template",
            Self::Authority { .. } | Self::NoAuthority { .. } => "authority",
            Self::Make(_) => "make",
        }
    }
}
