//! Checks at startup that our CRDs are installed and have all fields that this version writes, and reports those
//! that are deleted later (class.md C03).

use std::collections::BTreeSet;

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::{Api, Client, ResourceExt, runtime::watcher::Event};
use nsclass_shared::{
    api::{crds, lacking},
    config::ClaimsConfig,
};
use thiserror::Error;

use crate::{
    api::requests::is_definitely_absent,
    state::context::{Context, WatchedDefinition},
};

/// Why the controller cannot start. The message names the CRD and the fix.
#[derive(Error, Debug)]
pub enum DefinitionError {
    /// The CRD is not installed.
    #[error("CustomResourceDefinition {0} is missing; apply deploy/crds, or install the chart with crds.enabled")]
    Missing(String),
    /// The CRD lacks fields, so the API server would drop them on a write.
    #[error(
        "CustomResourceDefinition {name} is older than this controller: it has no {lacking}; apply deploy/crds of this \
         version, or upgrade the release that has the definitions"
    )]
    Old {
        /// The name of the CRD.
        name: String,
        /// The missing fields.
        lacking: String,
    },
    /// The controller has no permission to read CRDs.
    #[error("{0}; grant the controller's ServiceAccount the rights that the chart gives it")]
    Forbidden(String),
    /// The request failed for another reason.
    #[error("could not read CustomResourceDefinition {name}: {why}")]
    Unknown {
        /// The name of the CRD.
        name: String,
        /// The error response of the API server, or the error of the connection.
        why: kube::Error,
    },
}

fn needed(claims: ClaimsConfig) -> impl Iterator<Item = CustomResourceDefinition> {
    crds().into_iter().filter(move |crd| claims.enabled || crd.spec.names.kind != "NamespaceClaim")
}

/// Follows which of our CRDs are missing.
#[derive(Default)]
pub(super) struct Missing {
    needed_names: BTreeSet<String>,
    absent: BTreeSet<String>,
    not_listed_yet: BTreeSet<String>,
}

impl Missing {
    pub(super) fn note(&mut self, context: &Context, event: &Event<WatchedDefinition>) {
        let absent_before = self.absent.clone();
        match event {
            Event::Init => {
                self.needed_names = needed(context.settings().config.claims).map(|crd| crd.name_any()).collect();
                self.not_listed_yet.clone_from(&self.needed_names);
            }
            Event::InitApply(crd) => drop(self.not_listed_yet.remove(&crd.name_any())),
            Event::InitDone => self.absent.clone_from(&self.not_listed_yet),
            Event::Apply(crd) => drop(self.absent.remove(&crd.name_any())),
            Event::Delete(crd) => self.absent.extend(self.needed_names.get(&crd.name_any()).cloned()),
        }
        for name in self.absent.difference(&absent_before) {
            tracing::error!("{}", DefinitionError::Missing(name.clone()));
        }
        context.metrics.definitions_missing.set(i64::try_from(self.absent.len()).unwrap_or(i64::MAX));
    }
}

/// Checks all CRDs of the operator.
///
/// # Errors
/// The first problem.
pub async fn ensure(client: &Client, claims: ClaimsConfig) -> Result<(), DefinitionError> {
    let definitions: Api<CustomResourceDefinition> = Api::all(client.clone());
    for needed in needed(claims) {
        let name = needed.name_any();
        let live = match definitions.get(&name).await {
            Ok(live) => live,
            // Without it, every team is missing, and that stops nothing else (class.md C154).
            Err(kube::Error::Api(status)) if status.code == 404 && needed.spec.names.kind == "NamespaceTeam" => {
                continue;
            }
            Err(kube::Error::Api(status)) if is_definitely_absent(&status, &name) => {
                return Err(DefinitionError::Missing(name));
            }
            Err(kube::Error::Api(status)) if status.code == 403 => {
                return Err(DefinitionError::Forbidden(status.message.clone()));
            }
            Err(why) => return Err(DefinitionError::Unknown { name, why }),
        };
        if let Some(lacking) = lacking(&needed, &live) {
            return Err(DefinitionError::Old { name, lacking });
        }
    }
    Ok(())
}
