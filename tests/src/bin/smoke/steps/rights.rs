//! The controller and the webhook use all permissions that the chart grants, and need no others.

use anyhow::{Context, Result, ensure};
use nsclass_testkit::audit::{
    Requests,
    grants::{Grant, granted, unused},
};
use serde_json::Value;

use crate::{components::NAMESPACE, outside::TAG, stage::Stage, steps::install};

/// A permission that this run does not use, and why the chart grants it.
struct Exception {
    /// The last part of the account's name.
    account: &'static str,
    verb: &'static str,
    resource: &'static str,
    why: &'static str,
    /// Some runs use it, depending on the timing.
    at_times: bool,
}

const fn but(account: &'static str, verb: &'static str, resource: &'static str, why: &'static str) -> Exception {
    Exception { account, verb, resource, why, at_times: false }
}

const fn at_times(account: &'static str, verb: &'static str, resource: &'static str, why: &'static str) -> Exception {
    Exception { account, verb, resource, why, at_times: true }
}

const BINDINGS: &str = "namespaceclassbindings.nsclass.io";
const EVENTS: &str = "events.events.k8s.io";
const LEASES: &str = "leases.coordination.k8s.io";
const REVISIONS: &str = "namespaceclassrevisions.nsclass.io";
const OLD_REVISIONS: &str = "controllerrevisions.apps";
const NO_REQUEST: &str = "the authorizer checks it for other requests";
const CONFLICT: &str = "after a conflict";
const LEASE_DELETED: &str = "the chart creates it; used only after it was deleted";

const EXCEPTIONS: [Exception; 22] = [
    but("hooks", "delete", LEASES, NO_REQUEST),
    but("undo", "delete", LEASES, NO_REQUEST),
    but("undo", "patch", LEASES, "only if the instance is released"),
    but("controller", "manage", BINDINGS, NO_REQUEST),
    but("hooks", "manage", BINDINGS, NO_REQUEST),
    but("controller", "escalate", "roles.rbac.authorization.k8s.io", NO_REQUEST),
    but("controller", "escalate", "clusterroles.rbac.authorization.k8s.io", NO_REQUEST),
    but("controller", "bind", "roles.rbac.authorization.k8s.io", NO_REQUEST),
    but("controller", "bind", "clusterroles.rbac.authorization.k8s.io", NO_REQUEST),
    at_times("controller", "get", BINDINGS, "after a conflict, or a write without a response"),
    but("controller", "create", LEASES, LEASE_DELETED),
    but("hooks", "create", LEASES, LEASE_DELETED),
    but("controller", "create", EVENTS, "in its own namespace, only for problems with certificates"),
    but("controller", "patch", EVENTS, "in its own namespace, only for repeated problems with certificates"),
    at_times("controller", "get", REVISIONS, "for a class whose edits reach its namespaces in steps"),
    at_times("controller", "patch", REVISIONS, "when a class is as it was before"),
    at_times("controller", "delete", REVISIONS, "the eleventh revision of a class"),
    at_times("controller", "get", OLD_REVISIONS, "for a revision that was not moved yet"),
    at_times("controller", "delete", OLD_REVISIONS, "a revision that an earlier version has stored"),
    at_times("hooks", "get", "namespaces", CONFLICT),
    at_times("hooks", "get", "namespaceclasses.nsclass.io", CONFLICT),
    at_times("webhook", "get", "namespaces", "for a rule in a namespace that is not in the cache yet"),
];

impl Exception {
    fn is_for(&self, grant: &Grant) -> bool {
        grant.user.ends_with(&format!("-{}", self.account))
            && grant.verb == self.verb
            && grant.resource == self.resource
    }
}

/// The requests until `helm uninstall` deletes the Deployments. Helm deletes the roles next, and does not wait for the pods to end.
fn while_installed(requests: &Requests) -> Result<Requests> {
    let deletions = requests.verb("delete").on("deployments.apps").in_namespace(NAMESPACE);
    let end = deletions.iter().map(|request| request.received).min().context("Helm has deleted no Deployment")?;
    Ok(requests.filter(|request| request.answered < end))
}

pub async fn play(stage: &Stage<'_>) -> Result<()> {
    stage.screen.step("Rights", "Compares the API server's audit log of all steps with the chart's roles.");
    let rendered = stage.helm_template(&install::values(TAG)).await?;
    let documents: Vec<Value> = serde_saphyr::from_multiple(&rendered)?;
    let grants = granted(&documents)?;
    let mut users: Vec<&str> = grants.iter().map(|grant| &*grant.user).collect();
    users.dedup();
    let all = stage.plane().audit().since(stage.before).await?;
    let requests = while_installed(&all)?.filter(|request| users.contains(&&*request.user));
    let check = format!("none of {} requests of {} accounts lacked a right", requests.len(), users.len());
    let enough = async || {
        ensure!(!requests.is_empty(), "the log has no requests of the operator");
        let forbidden = requests.forbidden();
        ensure!(forbidden.is_empty(), "\n{forbidden}");
        Ok(())
    };
    stage.screen.check_now(check, enough).await?;

    let idle = unused(&grants, &requests);
    let check =
        format!("each of {} permissions was used, except {} with a known reason", grants.len(), EXCEPTIONS.len());
    let none_too_many = async || {
        let is_excused = |grant: &Grant| EXCEPTIONS.iter().any(|exception| exception.is_for(grant));
        let lines: Vec<_> =
            idle.iter().filter(|grant| !is_excused(grant)).map(|grant| format!("\n    {grant}")).collect();
        ensure!(lines.is_empty(), "{} unused permissions:{}", lines.len(), lines.concat());
        Ok(())
    };
    stage.screen.check_now(check, none_too_many).await?;
    let still_one = async || {
        for exception in EXCEPTIONS.iter().filter(|exception| !exception.at_times) {
            let Exception { account, verb, resource, .. } = exception;
            let is_needed = idle.iter().any(|grant| exception.is_for(grant));
            ensure!(is_needed, "{account}: {verb} {resource} was used, or is no longer granted");
        }
        Ok(())
    };
    stage.screen.check_now("each exception is still needed", still_one).await?;
    let row = |it: &Exception| [it.account, it.verb, it.resource, it.why].map(str::to_owned).to_vec();
    let rows: Vec<_> = EXCEPTIONS.iter().map(row).collect();
    stage.screen.table(&["ACCOUNT", "VERB", "RESOURCE", "NOT USED HERE, BECAUSE"], &rows);
    Ok(())
}
