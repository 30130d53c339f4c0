//! Sends the writes that were decided for a home.
//!
//! A **home** is the namespace in which a team creates its `NamespaceClaim`s. Each claim asks for a namespace, which
//! becomes a **member** of the home. A claim and its member have the same `name`.
//!
//! The **marks** of a claim are the annotations `nsclass.io/expired` and `nsclass.io/kept`. Unlike the status, they
//! survive a restore from a backup.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::{api::core::v1::Namespace, apimachinery::pkg::apis::meta::v1::Time};
use kube::{
    Api, Resource, ResourceExt,
    api::{ObjectMeta, Patch, PatchParams, PostParams},
    core::PartialObjectMetaExt,
};
use nsclass_reconcile::claims::{Decision, Home, Life, Write, undone_keys};
use nsclass_runtime::{Unscoped, deletion, sentence};
use nsclass_shared::{
    api::{ClaimStatus, NamespaceClaim},
    identity::{GroupKind, ObjectIdentity},
    names::{CLASS_LABEL, FIELD_MANAGER, GROUP, HOME_USAGE_ANNOTATION, KEPT_ANNOTATION, STATUS_MANAGER},
    text::first_few,
};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::read::in_scope;
use crate::{
    api::requests::found,
    change_log::{Change, ChangedObject, log_namespace_change},
    namespace::observe::now,
    state::{context::Context, homes::Memory},
};

/// How long a namespace may still appear after a create request with an unknown result. This is longer than the API
/// server's default request timeout.
const LATE_CREATION_WINDOW: Duration = Duration::from_secs(70);

/// Sends a write, and notes its result in the home.
pub(super) async fn execute(context: &Context, home: &mut Home, memory: &mut Memory, name: &str, write: Write) {
    let creates = matches!(write, Write::Create(_));
    let Err(error) = send(context, home, name, write).await else {
        memory.waits = 0;
        return;
    };

    let is_refused = matches!(error.downcast_ref(), Some(kube::Error::Api(status)) if status.code < 500);
    if creates && !is_refused {
        memory.in_doubt_until = Some(Instant::now() + LATE_CREATION_WINDOW);
    }

    let error = sentence(error.as_ref());
    let is_first_failure = memory.failed.insert(name.to_owned());
    if is_first_failure {
        tracing::warn!(namespace = name, error, "could not write a claimed namespace; retrying");
    }
    home.failed.insert(name.to_owned(), format!("{error}; the operator tries again"));
}

async fn send(context: &Context, home: &mut Home, name: &str, write: Write) -> Result<()> {
    let api = Api::<Namespace>::all(context.client.clone());
    if matches!(write, Write::Expire | Write::Forget) {
        context.scope.timeline().settled().await?;
    }

    let written = match write {
        Write::Create(metadata) => {
            let namespace = Namespace { metadata: *metadata, ..Namespace::default() };
            let params = PostParams { field_manager: Some(FIELD_MANAGER.to_owned()), dry_run: false };
            let created = api.create(&params, &namespace).await?;
            log_namespace(&created, Change::Created, "created a claimed namespace");
            created.metadata
        }
        Write::Patch(patch) => {
            let patched = api.patch_metadata(name, &patch_params(), &Patch::Merge(&patch)).await?;
            let undone = home.members.get(name).map(|member| undone_keys(member, &patch)).unwrap_or_default();
            if !undone.is_empty() {
                let keys = first_few(undone, ", ");
                let note =
                    format!("set {keys} of namespace {name} back, because that is a copy from the home {}", home.name);
                announce(context, home, name, "KeyRestored", &note);
            }
            if patched.resource_version() != home.members.get(name).and_then(ResourceExt::resource_version) {
                log_namespace(&patched, Change::Updated, "updated a claimed namespace");
            }
            patched.metadata
        }
        Write::Expire => expire(context, &api, home, name).await?,
        Write::Forget => {
            claims(context, home).delete(name, &deletion::if_unchanged(&home.claims[name].metadata)).await?;
            log_claim(home, name, Change::Deleted, "deleted an expired claim");
            home.claims.remove(name);
            return Ok(());
        }
    };

    home.members.insert(name.to_owned(), written.into_response_partial());
    Ok(())
}

/// Deletes an expired namespace. Returns its metadata, marked as deleted.
async fn expire(context: &Context, api: &Api<Namespace>, home: &Home, name: &str) -> Result<ObjectMeta> {
    let namespace = &home.members[name];
    let life = Life::of(namespace).context("the namespace has no ttl")?;

    // Other writes can have taken a while since the claims were listed.
    if home.namespace.is_some()
        && let Some(claim) = found(context.scoped().get::<NamespaceClaim>(&home.name, name).await, name)?
    {
        let listed_renewal = home.claims.get(name).map_or(life.renewal, |claim| &claim.spec.renewal);
        ensure!(in_scope(claim)?.spec.renewal == listed_renewal, "the claim was renewed at the last moment");
    }

    api.delete(name, &deletion::if_unchanged(&namespace.metadata)).await?;
    log_namespace(namespace, Change::Expired(life.ttl), "deleted an expired namespace");
    context.metrics.homes.expired.inc();
    let note = format!("deleted namespace {name}, because its ttl of {} is over", life.ttl);
    announce(context, home, name, "Expired", &note);

    Ok(ObjectMeta { deletion_timestamp: Some(Time(now())), ..namespace.metadata.clone() })
}

fn log_namespace(namespace: &impl ResourceExt, change: Change<'_>, message: &str) {
    let class = namespace.labels().get(CLASS_LABEL).map(String::as_str);
    log_namespace_change(&namespace.name_any(), class, change, message);
}

fn log_claim(home: &Home, name: &str, change: Change<'_>, message: &str) {
    let kind = GroupKind { group: GROUP.to_owned(), kind: NamespaceClaim::kind(&()).into_owned() };
    let identity = &ObjectIdentity::new(&kind, Some(&home.name), name);
    let class = home.claims.get(name).map(|claim| claim.spec.class_name.as_str());
    ChangedObject { identity, owner: &home.name, class, revision: None, reason: None }.log(change, message);
}

fn claims(context: &Context, home: &Home) -> Api<NamespaceClaim> {
    Unscoped::Write.api(context.client.clone(), &home.name)
}

/// Writes the changed statuses and marks of the claims, and the usage annotation of the home. Continues after a
/// failure, and returns the first error.
pub(super) async fn statuses(context: &Context, home: &Home, decision: &Decision) -> Result<()> {
    let api = claims(context, home);
    let mut result = Ok(());
    for (name, status) in &decision.statuses {
        let written = update_claim(&api, home, name, status, decision.marks.get(name)).await;
        result =
            result.and(ignore_outdated(written).with_context(|| format!("cannot write the status of claim {name}")));
    }

    if let Some(usage) = &decision.usage {
        let written = annotate_usage(context, home, usage).await;
        result = result.and(ignore_outdated(written).context("cannot write the use of the home"));
    }
    result
}

/// Writes the marks of a claim, and then its status.
async fn update_claim(
    api: &Api<NamespaceClaim>,
    home: &Home,
    name: &str,
    status: &ClaimStatus,
    marks: Option<&Value>,
) -> kube::Result<()> {
    let claim = &home.claims[name];
    let mut version = claim.resource_version();

    // Write the marks first, so that an outdated mark is gone before the status changes.
    if let Some(marks) = marks {
        let patch = json!({ "metadata": { "resourceVersion": version, "annotations": marks } });
        let loses_kept_mark = status.namespace.is_none() && marks.get(KEPT_ANNOTATION).is_some();
        match api.patch(name, &patch_params(), &Patch::Merge(patch)).await {
            Ok(marked) if marked.resource_version() == version => {}
            Ok(marked) => {
                log_claim(home, name, Change::Updated, "updated the annotations of a claim");
                version = marked.resource_version();
            }
            Err(error) if status.served_renewal.is_none() || loses_kept_mark => return Err(error),
            Err(error) => tracing::warn!(claim = name, %error, "could not mark a claim"),
        }
    }

    if claim.status.as_ref() != Some(status) {
        let patch = json!({ "metadata": { "resourceVersion": version }, "status": status });
        api.patch_status(name, &PatchParams::apply(STATUS_MANAGER), &Patch::Merge(patch)).await?;
    }
    Ok(())
}

async fn annotate_usage(context: &Context, home: &Home, usage: &Value) -> kube::Result<()> {
    let Some(namespace) = &home.namespace else { return Ok(()) };
    let api = Api::<Namespace>::all(context.client.clone());
    let patch = json!({ "metadata": { "uid": namespace.uid(), "annotations": { HOME_USAGE_ANNOTATION: usage } } });
    let patched = api.patch_metadata(&home.name, &patch_params(), &Patch::Merge(patch)).await?;
    if patched.resource_version() != namespace.resource_version() {
        log_namespace(namespace, Change::Updated, "updated the annotation with the usage of a home");
    }
    Ok(())
}

fn patch_params() -> PatchParams {
    PatchParams { field_manager: Some(FIELD_MANAGER.to_owned()), ..PatchParams::default() }
}

/// Treats `NotFound` and `Conflict` as success, because the watch reports the change and enqueues the home again.
fn ignore_outdated(answer: kube::Result<()>) -> kube::Result<()> {
    match answer {
        Err(kube::Error::Api(status)) if [404, 409].contains(&status.code) => Ok(()),
        answer => answer,
    }
}

/// Queues an event for a namespace and for its claim.
pub(super) fn announce(context: &Context, home: &Home, name: &str, reason: &str, note: &str) {
    let namespace = home.members.get(name).map(|member| member.object_ref(&()));
    let claim = home.claims.get(name).map(|claim| claim.object_ref(&()));
    for about in claim.into_iter().chain(namespace) {
        context.events.record(about, reason, true, note.to_owned());
    }
}
