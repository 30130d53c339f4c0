//! Deletes everything that this run created. If the operator does not run, its finalizers are removed here.

use std::time::Duration;

use anyhow::Result;
use k8s_openapi::api::rbac::v1::ClusterRole;
use kube::{Api, ResourceExt};
use nsclass_runtime::{GetIfExists, deletion};

use super::trial::{Trial, patching};
use crate::{
    checks::{
        failure::message_of,
        wait::{Observed, until},
    },
    conflict::remove_finalizer,
    pages::ignore_not_found,
};

/// How long to wait until the operator removes its finalizer. That takes seconds, unless the operator is down.
const FINALIZER_TIMEOUT: Duration = Duration::from_secs(15);
/// How long the deletion of an almost empty namespace can take.
const NAMESPACE_TIMEOUT: Duration = Duration::from_mins(2);

/// What could not be deleted, and how to delete it manually.
type Leftovers = Vec<(String, String)>;

impl Trial<'_> {
    /// Deletes everything that was created. Returns what could not be deleted.
    pub(super) async fn clean_up(&self) -> Leftovers {
        let mut leftovers = Leftovers::new();
        let mut note = |what: String, result: Result<Observed<()>>| match result {
            Ok(Ok(())) => {}
            Ok(Err(seen)) => leftovers.push((format!("{what} still exists: {seen}"), self.manual_cleanup())),
            Err(error) => {
                leftovers.push((format!("{what} may still exist: {}", message_of(&error)), self.manual_cleanup()));
            }
        };
        if self.created.namespace.get() {
            note(format!("Namespace {}", self.name), self.delete_namespace().await);
        }
        if self.created.class.get() {
            note(format!("NamespaceClass {}", self.name), self.delete_class().await);
            note(format!("NamespaceClassBinding {}", self.name), self.delete_binding().await);
        }
        if self.created.role.get() {
            note(format!("ClusterRole {}", self.name), self.delete_role().await);
        }
        leftovers
    }

    /// The commands that delete what was created.
    pub(super) fn manual_cleanup(&self) -> String {
        let name = &self.name;
        let mut commands = Vec::new();
        if self.created.namespace.get() {
            commands.push(format!("kubectl delete namespace {name}"));
        }
        if self.created.class.get() {
            commands.push(format!("kubectl delete namespaceclass {name}"));
            commands.push(format!("kubectl delete namespaceclassbinding {name}"));
        }
        if self.created.role.get() {
            commands.push(format!("kubectl delete clusterrole {name}"));
        }
        if commands.is_empty() {
            return "nothing was created".to_owned();
        }
        let finalizer =
            "if an object is not deleted because no controller runs, remove its finalizer nsclass.io/finalizer";
        format!("{}; {finalizer}", commands.join("; "))
    }

    async fn delete_namespace(&self) -> Result<Observed<()>> {
        let api = self.namespaces();
        ignore_not_found(api.delete(&self.name, &deletion::of_own_object()).await)?;
        // The class creates no cluster-scoped objects, so the operator does not delay this.
        until(NAMESPACE_TIMEOUT, async || {
            let found = api.get_if_exists(&self.name).await?;
            let conditions = found.map(|found| found.status.and_then(|status| status.conditions).unwrap_or_default());
            Ok(conditions.map_or(Ok(()), |conditions| {
                let messages: Vec<String> = conditions.into_iter().filter_map(|condition| condition.message).collect();
                Err(format!("it is being deleted; {}", messages.join("; ")))
            }))
        })
        .await
    }

    async fn delete_class(&self) -> Result<Observed<()>> {
        let api = self.classes();
        ignore_not_found(api.delete(&self.name, &deletion::of_own_object()).await)?;
        let is_gone = async || {
            let found = ignore_not_found(api.get_metadata(&self.name).await)?;
            Ok(found.map_or(Ok(()), |found| Err(format!("its finalizers are {}", found.finalizers().join(", ")))))
        };
        if until(FINALIZER_TIMEOUT, is_gone).await?.is_ok() {
            return Ok(Ok(()));
        }
        let Some(found) = ignore_not_found(api.get_metadata(&self.name).await)? else { return Ok(Ok(())) };
        remove_finalizer(&api, found, &patching()).await?;
        until(FINALIZER_TIMEOUT, is_gone).await
    }

    /// The controller deletes the binding with its namespace. If no controller leads, delete it here.
    async fn delete_binding(&self) -> Result<Observed<()>> {
        let api = self.bindings();
        let is_gone = async || {
            let found = ignore_not_found(api.get_metadata(&self.name).await)?;
            Ok(if found.is_none() { Ok(()) } else { Err("it still exists".to_owned()) })
        };
        if until(FINALIZER_TIMEOUT, is_gone).await?.is_ok() {
            return Ok(Ok(()));
        }
        ignore_not_found(api.delete(&self.name, &deletion::of_own_object()).await)?;
        until(FINALIZER_TIMEOUT, is_gone).await
    }

    async fn delete_role(&self) -> Result<Observed<()>> {
        let roles: Api<ClusterRole> = Api::all(self.client.clone());
        ignore_not_found(roles.delete(&self.name, &deletion::of_own_object()).await)?;
        Ok(Ok(()))
    }
}
