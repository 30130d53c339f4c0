//! `nsclass claim create`: creates or renews a claim in the **home**, the namespace of the team. The operator answers
//! in the status of the claim, and creates the namespace.

use std::{
    process::ExitCode,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use clap::Args as ClapArgs;
use jiff::Timestamp;
use kube::{
    Api, ResourceExt,
    api::{Patch, PatchParams, PostParams},
};
use nsclass_reconcile::claims::ClaimReason;
use nsclass_runtime::{GetIfExists, deletion};
use nsclass_shared::{
    api::{ClaimSpec, NamespaceClaim, Ttl},
    backoff::Backoff,
    names::KEPT_ANNOTATION,
};
use serde_json::json;

use super::{ClaimAddress, Named};
use crate::{
    conflict::write_while_unchanged,
    output::{Output, Style},
    pages, words,
};

const POLL: Backoff = Backoff { first: Duration::from_millis(100), longest: Duration::from_secs(1) };
/// Kubernetes takes a moment to subtract a deleted claim from a quota. These polls take about half a minute.
const QUOTA_POLLS: u32 = 30;
/// `--wait` gives up at once for these reasons, because waiting does not change them.
const FINAL_REASONS: [ClaimReason; 5] =
    [ClaimReason::NotAllowed, ClaimReason::NameTaken, ClaimReason::Mismatch, ClaimReason::Lost, ClaimReason::Expired];

#[derive(Debug, ClapArgs)]
#[command(after_help = "\
Examples:
  # Prints blue--pr-42
  nsclass claim create pr-42 -n blue --class preview --ttl 24h --wait

  # A permanent namespace
  nsclass claim create staging -n blue --class team

  nsclass claim create --branch Feature/ABC_1 --class preview --ttl 7d

If the claim exists, it takes this ttl, which starts again. If its namespace is gone, it gets a new one. If a \
quota refuses a new claim, the oldest expired claim of the home is deleted.

Exit code 0: claimed, and with --wait ready; 1: not ready; 2: the command failed.")]
pub(crate) struct Create {
    #[command(flatten)]
    named: Named,
    /// The class of the namespace
    #[arg(long, value_parser = words::class)]
    class: String,
    /// Delete the namespace this long after the last renewal, such as 24h or 7d; by default, never
    #[arg(long, value_name = "DURATION", value_parser = ttl)]
    ttl: Option<Ttl>,
    /// Renew only if this text differs from the last one; by default, the current time
    #[arg(long, value_name = "TEXT")]
    renewal: Option<String>,
    /// Wait until the namespace can be used
    #[arg(long)]
    wait: bool,
    /// How long to wait; 0 for no limit
    #[arg(long, value_name = "DURATION", default_value = "5m", value_parser = words::duration)]
    timeout: Duration,
}

/// Parses a ttl that can begin with days, such as `7d` or `1d12h`.
fn ttl(text: &str) -> Result<Ttl, &'static str> {
    let Some((days, rest)) = text.split_once('d').and_then(|(days, rest)| Some((days.parse::<u16>().ok()?, rest)))
    else {
        return text.parse();
    };
    let rest = if rest.is_empty() { 0 } else { rest.parse::<Ttl>()?.duration().as_secs() };
    format!("{}s", u64::from(days) * 86_400 + rest).parse()
}

/// Whether the namespace can be used. An existing namespace stays usable while its home is over budget.
fn is_usable(claim: &NamespaceClaim) -> bool {
    let has_namespace = claim.status.as_ref().is_some_and(|status| status.namespace.is_some());
    claim.ready().is_some_and(|ready| {
        ready.status == "True" || (has_namespace && ready.reason == ClaimReason::OverBudget.word())
    })
}

pub(super) async fn run(command: &Create, out: &mut Output) -> Result<ExitCode> {
    let address = command.named.find().await?;
    let mut claim =
        write(command, &address, out).await.with_context(|| format!("cannot claim namespace {}", address.name))?;

    let began = Instant::now();
    let mut polls = 0;
    let mut printed_reason = String::new();
    while command.wait && !is_usable(&claim) {
        let no_answer =
            "the operator has not answered; it must run with claims.enabled, and have the home in its scope";
        let reason = claim.ready().map_or(no_answer.to_owned(), |ready| format!("{}: {}", ready.reason, ready.message));
        let is_final = claim.ready().is_some_and(|ready| FINAL_REASONS.map(ClaimReason::word).contains(&ready.reason));
        if is_final || (!command.timeout.is_zero() && began.elapsed() >= command.timeout) {
            out.complain(Style::Bad, "not ready", &reason);
            out.data(&claim)?;
            return Ok(ExitCode::from(1));
        }

        if reason != printed_reason && claim.ready().is_some_and(|ready| ready.status == "False") {
            out.complain(Style::Warning, "waiting", &reason);
            printed_reason = reason;
        }

        polls += 1;
        tokio::time::sleep(POLL.after(polls)).await;
        claim = address.claims.get(&address.name).await.context("cannot read the claim")?;
    }

    if command.wait
        && let Some(ready) = claim.ready()
        && ready.status != "True"
    {
        out.complain(Style::Warning, "warning", &ready.message);
    }
    out.data(&claim)?;
    out.line(&address.name)?;
    Ok(ExitCode::SUCCESS)
}

async fn write(
    command: &Create,
    ClaimAddress { claims, name, .. }: &ClaimAddress,
    out: &Output,
) -> Result<NamespaceClaim> {
    let renewal = command.renewal.clone().unwrap_or_else(|| format!("{:.3}", Timestamp::now()));
    let new = NamespaceClaim::new(name, ClaimSpec { class_name: command.class.clone(), ttl: command.ttl, renewal });

    // It is read first, because a home that may no longer claim a class can still renew.
    let old = match claims.get_if_exists(name).await? {
        Some(old) => old,
        None => match create(claims, &PostParams::default(), &new, out).await {
            Err(kube::Error::Api(status)) if status.code == 409 => claims.get(name).await?,
            created => return Ok(created?),
        },
    };

    if old.spec.class_name != command.class || old.spec.ttl.is_some() != command.ttl.is_some() {
        let ttl = old.spec.ttl.map_or("no ttl".to_owned(), |ttl| format!("ttl {ttl}"));
        ensure!(
            is_unused(&old),
            "its claim has class {} and {ttl}; the class cannot change, and a ttl cannot be added or removed; pass these, choose another name, or delete the claim first",
            old.spec.class_name
        );

        // The old claim has no use. It stays if the new one would be refused.
        match create(claims, &PostParams { dry_run: true, field_manager: None }, &new, out).await {
            Err(kube::Error::Api(status)) if status.code == 409 => {}
            tried => drop(tried?),
        }
        delete_while(claims, &old, is_unused).await?;
        return Ok(claims.create(&PostParams::default(), &new).await?);
    }

    let mut spec = json!({ "renewal": new.spec.renewal });
    if old.spec.ttl != command.ttl {
        spec["ttl"] = json!(command.ttl);
    }
    Ok(claims.patch(name, &PatchParams::default(), &Patch::Merge(json!({ "spec": spec }))).await?)
}

/// Creates a claim. If a quota refuses it, one expired claim makes room.
async fn create(
    claims: &Api<NamespaceClaim>,
    params: &PostParams,
    new: &NamespaceClaim,
    out: &Output,
) -> kube::Result<NamespaceClaim> {
    let mut created = claims.create(params, new).await;
    if !is_over_quota(&created) {
        return created;
    }

    let has_made_room = delete_oldest_expired(claims, out).await?;
    if has_made_room {
        let mut polls = 0;
        while is_over_quota(&created) && polls < QUOTA_POLLS {
            polls += 1;
            tokio::time::sleep(POLL.after(polls)).await;
            created = claims.create(params, new).await;
        }
    }
    created
}

fn is_over_quota(answer: &kube::Result<NamespaceClaim>) -> bool {
    matches!(answer, Err(kube::Error::Api(status)) if status.code == 403 && status.message.contains("is forbidden: exceeded quota: "))
}

/// Returns whether a claim was deleted.
async fn delete_oldest_expired(claims: &Api<NamespaceClaim>, out: &Output) -> kube::Result<bool> {
    let mut expired = pages::served(async |page| claims.list(&page).await).await?;
    expired.retain(is_expired);
    expired.sort_by_key(|claim| claim.status.as_ref().and_then(|status| status.expires_at.clone()));
    for claim in expired {
        match delete_while(claims, &claim, is_expired).await {
            // Another pipeline has deleted or renewed it.
            Err(kube::Error::Api(status)) if [404, 409].contains(&status.code) => continue,
            deleted => deleted?,
        }
        out.complain(Style::Warning, "quota", &format!("deleted the expired claim {} to make room", claim.name_any()));
        return Ok(true);
    }
    Ok(false)
}

/// A claim with the mark `kept` does not count, because it waits for the restore of its namespace.
fn is_expired(claim: &NamespaceClaim) -> bool {
    claim.ready().is_some_and(|ready| ready.reason == ClaimReason::Expired.word())
        && !claim.annotations().contains_key(KEPT_ANNOTATION)
}

/// Whether the operator has seen the claim, and has given it no namespace.
fn is_unused(claim: &NamespaceClaim) -> bool {
    let has_no_namespace = claim.status.iter().all(|status| status.namespace.is_none());
    claim.ready().is_some_and(|ready| has_no_namespace || ready.reason == ClaimReason::Mismatch.word())
}

/// Deletes a claim, unless its spec has changed or the reason for the deletion no longer holds.
async fn delete_while(
    claims: &Api<NamespaceClaim>,
    claim: &NamespaceClaim,
    holds: fn(&NamespaceClaim) -> bool,
) -> kube::Result<()> {
    let name = claim.name_any();
    let delete =
        async |read: NamespaceClaim| claims.delete(&name, &deletion::if_unchanged(&read.metadata)).await.map(drop);
    let basis = |claim: &NamespaceClaim| (claim.spec.clone(), holds(claim));
    write_while_unchanged(claim.clone(), async || claims.get(&name).await, basis, delete).await
}
