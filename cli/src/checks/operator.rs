//! Checks that the operator is installed and that a controller leads.

use anyhow::{Context, Result};
use k8s_openapi::{
    api::coordination::v1::Lease, apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition,
};
use kube::{Api, ResourceExt};
use nsclass_runtime::GetIfExists;
use nsclass_shared::{
    api::{crds, lacking},
    lease::RefusedWatch,
    names::{RELEASED_ANNOTATION, controller_lease, writeback_lease},
};

use super::{Subject, failure::Failure, report::Outcome, wait::until};
use crate::{escape::one_line, installation::Installation};

impl Subject<'_> {
    pub(crate) async fn definitions_are_current(&self) -> Result<Outcome> {
        let api: Api<CustomResourceDefinition> = Api::all(self.client.clone());
        for needed in crds() {
            let name = needed.name_any();
            let live = api
                .get_if_exists(&name)
                .await
                .with_context(|| format!("cannot read CustomResourceDefinition {name}"))?;
            let Some(live) = live else {
                return Err(Failure::error(
                    format!(
                        "the API server does not serve {}: its CustomResourceDefinition is not installed",
                        needed.spec.names.kind
                    ),
                    "install the chart, or run kubectl apply -f deploy/crds",
                ));
            };

            if let Some(lacking) = lacking(&needed, &live) {
                return Ok(Outcome::Warning(format!(
                    "CustomResourceDefinition {name} is older than this tool: it has no {lacking}; upgrade the chart, or use the \
                     tool of the installed version"
                )));
            }
        }
        Ok(Outcome::Passed("the CustomResourceDefinitions are installed and up to date".to_owned()))
    }

    /// Before an install: fails if `nsclass release` has left its annotation on the Lease, which would stop the new
    /// controller.
    pub(crate) async fn is_not_released(&self) -> Result<Outcome> {
        self.lease(&controller_lease(&self.installation.instance)).await?;
        Ok(Outcome::Passed("no earlier installation has left a released Lease".to_owned()))
    }

    /// Reads a Lease. Fails if `nsclass release` has annotated it to stop this instance.
    async fn lease(&self, name: &str) -> Result<Option<Lease>> {
        let Installation { instance, operator_namespace: namespace } = self.installation;
        let lease = Api::<Lease>::namespaced(self.client.clone(), namespace)
            .get_if_exists(name)
            .await
            .with_context(|| format!("cannot read Lease {namespace}/{name}"))?;
        match lease.as_ref().and_then(|lease| lease.annotations().get(RELEASED_ANNOTATION)) {
            None => Ok(lease),
            Some(since) => Err(Failure::error(
                format!("instance {instance} was released at {since}, so its controllers do nothing"),
                format!("run nsclass release --undo --instance {instance} --operator-namespace {namespace}"),
            )),
        }
    }

    pub(crate) async fn controller_leads(&self) -> Result<Outcome> {
        let instance = &self.installation.instance;
        let holder = self.leader(&controller_lease(instance), "controller", "controller").await?;
        Ok(Outcome::Passed(format!("{holder} leads instance {instance}")))
    }

    pub(crate) async fn writer_leads(&self) -> Result<Outcome> {
        let holder = self.leader(&writeback_lease(&self.installation.instance), "writer", "writeback").await?;
        Ok(Outcome::Passed(format!("{holder} writes back")))
    }

    /// A lease with a holder is not enough: a dead process still holds its lease, but does not renew it.
    async fn leader(&self, name: &str, process: &str, component: &str) -> Result<String> {
        let Installation { instance, operator_namespace: namespace } = self.installation;
        let title = format!("Lease {namespace}/{name}");

        let mut first_sighting: Option<(String, String)> = None;
        let leader = until(self.timeout, async || {
            let Some(lease) = self.lease(name).await? else {
                return Err(Failure::error(
                    format!("{title} does not exist: no {process} of instance {instance} has ever run in {namespace}"),
                    "install the chart, or set the correct ones with --instance and --operator-namespace",
                ));
            };

            if let Some(refused) = RefusedWatch::of(&lease) {
                return Ok(Err(one_line(&refused.to_string())));
            }

            let version = lease.resource_version().unwrap_or_default();
            let holder = lease.spec.and_then(|spec| spec.holder_identity).filter(|holder| !holder.is_empty());
            Ok(match (holder, &first_sighting) {
                (None, _) => Err("it has no holder".to_owned()),
                (Some(holder), Some((first_holder, first_version)))
                    if *first_holder == holder && *first_version != version =>
                {
                    Ok(holder)
                }
                (Some(holder), Some((first_holder, _))) if *first_holder == holder => {
                    Err(format!("{holder} holds it but does not renew it"))
                }
                (Some(holder), _) => {
                    first_sighting = Some((holder.clone(), version));
                    Err(format!("{holder} holds it"))
                }
            })
        });

        match leader.await? {
            Ok(holder) => Ok(holder),
            Err(problem) => Err(Failure::error(
                format!("no {process} leads instance {instance} ({title}: {problem})"),
                format!(
                    "run kubectl get pods -n {namespace} -l app.kubernetes.io/component={component}; the last line of its log shows \
                     why a pod failed, and /readyz?verbose why it is not ready"
                ),
            )),
        }
    }
}
