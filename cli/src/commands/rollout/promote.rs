//! `nsclass rollout promote` (class.md C125). It stores a request in the status of the class, and the controller acts
//! on it.

use std::{process::ExitCode, time::Duration};

use anyhow::{Context, Result, bail, ensure};
use kube::{
    Client, ResourceExt,
    api::{DynamicObject, Patch, PatchParams},
};
use nsclass_reconcile::catalog::Catalog;
use nsclass_shared::api::{ClassStatus, Promotion, Revision, conditions, get_condition};
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::left_scope;
use crate::{
    classes::{class, classes, including::RelatedClasses},
    conflict::write_while_unchanged,
    escape::one_line,
    output::{Output, Style},
};

/// How long the command waits for the controller, which looks at a class every five seconds.
const PATIENCE: Duration = Duration::from_secs(20);
const POLL_EVERY: Duration = Duration::from_millis(250);

pub(super) async fn run(
    client: &Client,
    name: &str,
    wanted: Option<Revision>,
    full: bool,
    out: &mut Output,
) -> Result<ExitCode> {
    let (class, related) = promotable(client, name, wanted).await?;
    let Some(promotion) = promotion_of(&class, full) else {
        out.data(
            &json!({ "class": name, "revision": class.data["status"]["revision"], "promoted": false, "passed": [] }),
        )?;
        out.line(format!(
            "NamespaceClass {name} has no rollout in progress: all its namespaces get the latest revision{}",
            left_scope(&ClassStatus::of(&class).unwrap_or_default())
        ))?;
        return Ok(ExitCode::SUCCESS);
    };
    if let Some(source) = related.paused_by(name) {
        bail!("the rollout of NamespaceClass {name} is paused; run nsclass rollout resume {source} first");
    }

    store_request(client, name, class, &promotion, full).await?;
    let status = answer(client, name).await?;
    print_outcome(name, &promotion, &status, out)
}

fn promotion_of(class: &DynamicObject, full: bool) -> Option<Promotion> {
    Promotion::of(&ClassStatus::of(class)?, full)
}

/// Writes the promotion to the status, unless the spec or the rollout has changed since the class was read.
async fn store_request(
    client: &Client,
    name: &str,
    class: DynamicObject,
    promotion: &Promotion,
    full: bool,
) -> Result<()> {
    let api = classes(client);
    let write = async |class: DynamicObject| {
        let patch = json!({ "metadata": { "resourceVersion": class.resource_version() }, "status": { "promotion": promotion } });
        api.patch_status(name, &PatchParams::default(), &Patch::Merge(patch)).await
    };
    let basis = |class: &DynamicObject| (class.metadata.generation, promotion_of(class, full));

    let written = write_while_unchanged(class, async || api.get(name).await, basis, write).await;
    let written = written.with_context(|| format!("NamespaceClass {name} was not promoted"))?;
    ensure!(
        written.data["status"]["promotion"].is_object(),
        "the CRD of NamespaceClass lacks status.promotion; upgrade the operator and its CRDs"
    );
    Ok(())
}

fn print_outcome(name: &str, promotion: &Promotion, status: &ClassStatus, out: &mut Output) -> Result<ExitCode> {
    let Promotion { revision, step, passes, .. } = promotion;
    let is_promoted =
        status.revision == Some(*revision) && status.rollout.as_ref().is_none_or(|rollout| rollout.step > *step);
    let passed = if is_promoted { passes.as_slice() } else { &[] };
    out.data(&json!({ "class": name, "revision": revision, "promoted": is_promoted, "passed": passed }))?;

    if !is_promoted {
        let why = match status.halt() {
            _ if status.promotion.is_some() => {
                "the controller has not answered yet. The request is stored and will take effect, so do not run this again; see nsclass check"
            }
            Some(halt) => halt,
            None => "the class was edited meanwhile",
        };
        out.complain(Style::Bad, "error", &format!("NamespaceClass {name} is not promoted: {}", one_line(why)));
        return Ok(ExitCode::FAILURE);
    }

    if !passed.is_empty() {
        out.line(format!(
            "These namespaces had halted the rollout, and no longer count: {}",
            one_line(&passed.join(", "))
        ))?;
    }
    let destination =
        status.rollout.as_ref().map_or_else(|| "all namespaces".to_owned(), |rollout| format!("step {}", rollout.step));
    out.line(format!("NamespaceClass {name}: revision {revision} promoted to {destination}{}", left_scope(status)))?;
    Ok(ExitCode::SUCCESS)
}

/// The class and its includes, once its status is about the wanted revision. By default, that is the latest one at the first read, so an
/// edit during the wait is never promoted. An older status can still be about the edit that was just taken back.
async fn promotable(
    client: &Client,
    name: &str,
    mut wanted: Option<Revision>,
) -> Result<(DynamicObject, RelatedClasses)> {
    let deadline = Instant::now() + PATIENCE;
    loop {
        let related = RelatedClasses::with_includes(client, name).await?;
        let class = related.get(name).with_context(|| format!("NamespaceClass {name} was deleted"))?;
        related.require_rollout(name)?;
        if let Some(part) = related.suspended_part(name) {
            bail!("NamespaceClass {part} is suspended; run nsclass resume {part} first");
        }

        let latest = related.revision(name);
        let wanted = *wanted.get_or_insert(latest);
        ensure!(
            wanted == latest,
            "the latest revision of NamespaceClass {name} is {latest}, not {wanted}; nothing was promoted"
        );
        if related.is_accepted(&class) && ClassStatus::of(&class).is_some_and(|status| status.revision == Some(latest))
        {
            return Ok((DynamicObject::clone(&class), related));
        }

        if Instant::now() >= deadline {
            let state = if is_rejected(&class) { "has not accepted" } else { "has not yet processed" };
            bail!(
                "the controller {state} the latest edit of NamespaceClass {name} or of a class that it includes; see nsclass rollout status {name}"
            );
        }
        sleep(POLL_EVERY).await;
    }
}

/// Whether the controller has seen this generation of the class, and has found an error.
fn is_rejected(class: &DynamicObject) -> bool {
    let Some(status) = ClassStatus::of(class) else { return false };
    let accepted = get_condition(&status.conditions, conditions::ACCEPTED);
    status.observed_generation == class.metadata.generation
        && accepted.is_some_and(|condition| condition.status == "False")
}

/// The status once the controller has taken the request, or the time is over.
async fn answer(client: &Client, name: &str) -> Result<ClassStatus> {
    let deadline = Instant::now() + PATIENCE;
    loop {
        let status = ClassStatus::of(&class(client, name).await?).unwrap_or_default();
        if status.promotion.is_none() || Instant::now() >= deadline {
            return Ok(status);
        }
        sleep(POLL_EVERY).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn second_generation(observed: i64, accepted: &str) -> DynamicObject {
        let condition = json!({
            "type": "Accepted", "status": accepted, "reason": "", "message": "",
            "lastTransitionTime": "2026-12-01T00:00:00Z",
        });
        let status = json!({ "observedGeneration": observed, "conditions": [condition] });
        serde_json::from_value(json!({ "metadata": { "generation": 2 }, "status": status })).unwrap()
    }

    #[test]
    fn c125_an_edit_that_is_not_processed_yet_is_not_called_rejected() {
        assert!(is_rejected(&second_generation(2, "False")));
        assert!(!is_rejected(&second_generation(1, "False")));
        assert!(!is_rejected(&second_generation(2, "True")));
    }
}
