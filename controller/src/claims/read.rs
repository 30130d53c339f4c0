//! Reads a home from the API server. A cache could miss the namespace that was created last, or a renewal.
//!
//! A **home** is the namespace in which a team creates its `NamespaceClaim`s. Each claim asks for a namespace, which
//! becomes a **member** of the home.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, bail, ensure};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{Namespace, ResourceQuota};
use kube::{
    Api, ResourceExt,
    api::{ListParams, ObjectMeta},
};
use nsclass_reconcile::claims::{Home, Unlicensed, is_home};
use nsclass_runtime::{PAGE, Scoped, sentence};
use nsclass_shared::{
    api::{NamespaceClaim, NamespaceClassBinding, conditions, get_condition},
    names::{EXPIRED_ANNOTATION, HOME_LABEL, KEPT_ANNOTATION},
    reason::Reason,
    scope::{Verdict, WatchedNamespace},
};

use crate::{api::requests::found, namespace::home::has_other_instance, state::context::Context};

/// A deletion that takes longer than this probably waits for finalizers.
const SLOW_DELETION: SignedDuration = SignedDuration::from_secs(5);

/// Reads a home with its claims and members. Returns `None` if this instance does not manage the namespace, or if the
/// namespace is not a home and has neither claims nor members.
pub(super) async fn home(context: &Context, name: &str) -> Result<Option<Home>> {
    if !is_ours(context, name) {
        return Ok(None);
    }

    let api = Api::<Namespace>::all(context.client.clone());
    let member_selector = ListParams::default().labels(&format!("{HOME_LABEL}={name}"));
    let (namespace, members, claims) =
        tokio::join!(api.get_metadata(name), api.list_metadata(&member_selector), claims(context, name));
    let namespace = found(namespace, name)?;
    let claims = if namespace.is_some() { claims.context("cannot list the claims")? } else { BTreeMap::new() };
    let members = members?
        .into_iter()
        .map(|member| (member.name_any(), member))
        .filter(|(member_name, _)| member_name != name)
        .collect();

    let mut home =
        Home { name: name.to_owned(), namespace, members, claims, unlicensed: unlicensed(context), ..Home::default() };
    for member in home.members.keys() {
        if let Ok(Some(binding)) = context.bindings.get(member) {
            home.bindings.insert(member.clone(), binding);
        }
    }
    check_claims(context, &mut home).await;
    read_finalizers(&api, &mut home).await;

    let is_needed = !home.members.is_empty() || !home.claims.is_empty() || home.namespace.as_ref().is_some_and(is_home);
    Ok(is_needed.then_some(home))
}

/// False if the namespace is out of scope, or another instance manages it.
fn is_ours(context: &Context, name: &str) -> bool {
    context.scoped().verdict(name) != Verdict::OutOfScope && !has_other_instance(context, name)
}

/// Notes the claims whose name is taken, and those whose quotas are not enforced yet.
async fn check_claims(context: &Context, home: &mut Home) {
    for (name, claim) in &home.claims {
        if context.namespace(name).is_some_and(|namespace| namespace.labels().get(HOME_LABEL) != Some(&home.name)) {
            home.taken.insert(name.clone());
        }

        if let Some(binding) = home.bindings.get(name)
            && claim.ready().is_none_or(|ready| ready.status != "True")
            && let Err(error) = ensure_enforced(context, binding).await
        {
            home.unenforced.insert(name.clone(), sentence(error.as_ref()));
        }
    }
}

/// Notes the finalizers of the members whose deletion is slow.
async fn read_finalizers(api: &Api<Namespace>, home: &mut Home) {
    for (name, member) in &home.members {
        // The finalizers only appear in a message, so a failed read is ignored.
        if is_deletion_slow(member)
            && let Ok(namespace) = api.get(name).await
            && let Some(finalizers) = finalizers(&namespace)
        {
            home.finalizers.insert(name.clone(), finalizers);
        }
    }
}

fn is_deletion_slow(member: &WatchedNamespace) -> bool {
    member.metadata.deletion_timestamp.as_ref().is_some_and(|since| since.0 + SLOW_DELETION < Timestamp::now())
}

/// The finalizers of others on a namespace and on its objects.
fn finalizers(namespace: &Namespace) -> Option<String> {
    let conditions = namespace.status.iter().flat_map(|status| status.conditions.iter().flatten());
    let on_objects =
        conditions.filter(|condition| condition.type_ == "NamespaceFinalizersRemaining" && condition.status == "True");
    let on_objects = on_objects.filter_map(|condition| Some(condition.message.as_ref()?.split_once(": ")?.1));

    let on_namespace =
        namespace.finalizers().iter().chain(namespace.spec.iter().flat_map(|spec| spec.finalizers.iter().flatten()));
    let on_namespace =
        on_namespace.map(String::as_str).filter(|name| *name != "kubernetes" && !name.starts_with("nsclass.io/"));

    let names = on_namespace.chain(on_objects).collect::<Vec<_>>().join(", ");
    if names.is_empty() { None } else { Some(names) }
}

/// Which work on claims must wait for a licence, if any.
fn unlicensed(context: &Context) -> Option<Unlicensed> {
    // Ask about a namespace that is newer than the installation: first with a class, then without one.
    let why_waiting = |has_class| context.licence.why_waiting(Some(Timestamp::MAX), has_class);
    why_waiting(true).map(Unlicensed::All).or_else(|| why_waiting(false).map(Unlicensed::New))
}

pub(super) fn in_scope<T>(answer: Scoped<T>) -> Result<T> {
    let Scoped::InScope(answer) = answer else { bail!("the namespace is not known to be in scope") };
    Ok(answer)
}

/// Lists the claims in a home, and drops metadata that no decision needs.
async fn claims(context: &Context, home: &str) -> Result<BTreeMap<String, NamespaceClaim>> {
    let mut claims = BTreeMap::new();
    let mut params = ListParams::default().limit(PAGE);
    loop {
        let page = in_scope(context.scoped().list::<NamespaceClaim>(&(), Some(home), &params).await?)?;
        for mut claim in page.items {
            claim
                .annotations_mut()
                .retain(|key, value| [EXPIRED_ANNOTATION, KEPT_ANNOTATION].contains(&&**key) && value.len() < 1024);
            claim.metadata = ObjectMeta { labels: None, finalizers: None, owner_references: None, ..claim.metadata };
            claims.insert(claim.name_any(), claim);
        }

        params.continue_token = page.metadata.continue_.filter(|token| !token.is_empty());
        if params.continue_token.is_none() {
            return Ok(claims);
        }
    }
}

/// Fails if a `ResourceQuota` of the binding is not enforced yet. The API server enforces `status.hard`, which
/// kube-controller-manager copies from the spec. Only bindings that are ready or `Applying` are checked.
async fn ensure_enforced(context: &Context, binding: &NamespaceClassBinding) -> Result<()> {
    let Some(status) = &binding.status else { return Ok(()) };
    let is_ready_or_applying = get_condition(&status.conditions, conditions::READY)
        .is_some_and(|ready| ready.status == "True" || ready.reason == Reason::Applying.as_str());
    if !is_ready_or_applying {
        return Ok(());
    }

    for entry in &status.inventory {
        if entry.group_kind().is("", "ResourceQuota") && entry.has_uid() {
            let quota: ResourceQuota = in_scope(context.scoped().get(&entry.namespace, &entry.name).await?)?;
            let is_enforced = quota.spec.and_then(|spec| spec.hard) == quota.status.and_then(|status| status.hard);
            ensure!(
                is_enforced,
                "ResourceQuota {} has no status yet; if that lasts, check kube-controller-manager",
                entry.name
            );
        }
    }
    Ok(())
}
