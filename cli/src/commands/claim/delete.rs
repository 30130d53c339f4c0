//! `nsclass claim delete`: deletes a claimed namespace, and then its claim.
//!
//! A **claim** is a request for a namespace of the same name. It is stored in the **home**, the namespace of the team.
//! A claim or a namespace without a ttl is **permanent**.

use std::{
    io::{IsTerminal, stdin},
    process::ExitCode,
};

use anyhow::{Context, Result, ensure};
use clap::Args as ClapArgs;
use k8s_openapi::api::core::v1::Namespace;
use kube::{Api, ResourceExt};
use nsclass_reconcile::claims::{Life, SEPARATOR, is_kept};
use nsclass_runtime::{GetIfExists, deletion};
use nsclass_shared::{api::NamespaceClaim, names::HOME_LABEL, scope::WatchedNamespace};
use serde_json::json;

use super::{ClaimAddress, Named};
use crate::{
    output::{Output, Style},
    pages::ignore_not_found,
};

#[derive(Debug, ClapArgs)]
#[command(after_help = "\
Examples:
  nsclass claim delete pr-42 -n blue

  # In a pipeline
  nsclass claim delete pr-42 -n blue --yes --ignore-not-found

You need the permission to get and delete that namespace. Its class can grant it. A namespace that an admin keeps \
for good stays. So does a permanent one that is named like the branch of --branch.

Exit code 0: deleted; 1: you did not confirm; 2: the command failed.")]
pub(crate) struct Delete {
    #[command(flatten)]
    named: Named,
    /// Do not ask
    #[arg(short, long)]
    yes: bool,
    /// Succeed if there is nothing to delete
    #[arg(long)]
    ignore_not_found: bool,
}

pub(super) async fn run(command: &Delete, out: &mut Output) -> Result<ExitCode> {
    let ClaimAddress { client, claims, home, name } = command.named.find().await?;
    let claim = claims.get_if_exists(&name).await.with_context(|| format!("cannot read claim {name}"))?;
    let namespaces = Api::<Namespace>::all(client);
    let namespace = claimed_namespace(&namespaces, &name, &home, claim.as_ref(), out).await?;
    ensure!(
        claim.is_some() || namespace.is_some() || command.ignore_not_found,
        "{home} has no claim {name}, and no such namespace that you may see"
    );

    let mut to_delete = ToDelete { claim, namespace };
    if let Some(branch) = &command.named.branch
        && may_be_named_by_hand(&name, &home, branch)
    {
        to_delete.spare_permanent(&name, out);
    }
    to_delete.spare_kept_by_admin(&name, out);
    let ToDelete { claim, namespace } = to_delete;

    // The claim goes last, so that `nsclass claim list` still shows a namespace that cannot be deleted.
    if let Some(namespace) = &namespace {
        if !command.yes && !confirms(&name, out)? {
            return Ok(ExitCode::from(1));
        }
        let deleted = namespaces.delete(&name, &deletion::with_uid(&namespace.uid().unwrap_or_default())).await;
        ignore_not_found(deleted).with_context(|| format!("cannot delete namespace {name}"))?;
        out.line(format!("namespace {name} deleted"))?;
    }
    if let Some(claim) = &claim {
        ignore_not_found(claims.delete(&name, &deletion::with_uid(&claim.uid().unwrap_or_default())).await)
            .with_context(|| format!("cannot delete claim {name}"))?;
        out.line(format!("claim {name} deleted"))?;
    }

    out.data(&json!({ "name": name, "namespaceDeleted": namespace.is_some(), "claimDeleted": claim.is_some() }))?;
    Ok(ExitCode::SUCCESS)
}

/// Whether the name for a branch could also be a name that the team has chosen itself.
///
/// In the home `blue`, the branch `staging` gives `blue--staging`, as `nsclass claim create staging` does. A branch
/// that is not a valid name, such as `Feature/ABC`, gives `blue--feature-abc-HASH`, which nobody would choose.
fn may_be_named_by_hand(name: &str, home: &str, branch: &str) -> bool {
    name == [home, SEPARATOR, branch].concat()
}

/// What the command deletes. A field is `None` if its object was not found, or must stay.
struct ToDelete {
    claim: Option<NamespaceClaim>,
    namespace: Option<WatchedNamespace>,
}

impl ToDelete {
    /// A pipeline that cleans up after a branch must not delete a permanent namespace that happens to have its name.
    fn spare_permanent(&mut self, name: &str, out: &Output) {
        if self.claim.as_ref().is_some_and(|claim| claim.spec.ttl.is_none()) {
            self.claim = None;
            self.namespace = None;
        } else if self.namespace.as_ref().is_some_and(is_permanent) {
            // A claim with a ttl is still deleted.
            self.namespace = None;
        } else {
            return;
        }

        let message =
            format!("{name} stays, because it is permanent; to delete it, pass its name in place of --branch");
        out.complain(Style::Warning, "kept", &message);
    }

    /// A namespace that an admin has marked as kept always stays. The mark does not protect its claim.
    fn spare_kept_by_admin(&mut self, name: &str, out: &Output) {
        if self.namespace.as_ref().is_some_and(is_kept) {
            self.namespace = None;
            let message = format!("namespace {name} stays, because an admin keeps it for good");
            out.complain(Style::Warning, "kept", &message);
        }
    }
}

/// Whether the namespace has no ttl. A namespace that an admin keeps does not count, because it gets another message.
fn is_permanent(namespace: &WatchedNamespace) -> bool {
    Life::of(namespace).is_none() && !is_kept(namespace)
}

/// The namespace, if it belongs to the home and is not being deleted.
async fn claimed_namespace(
    namespaces: &Api<Namespace>,
    name: &str,
    home: &str,
    claim: Option<&NamespaceClaim>,
    out: &Output,
) -> Result<Option<WatchedNamespace>> {
    let claim_status = claim.and_then(|claim| claim.status.as_ref());
    let has_no_namespace = claim_status.is_none_or(|status| status.namespace.is_none());
    let namespace = match namespaces.get_metadata_if_exists(name).await {
        // A team has no permissions for a namespace that does not exist.
        Err(kube::Error::Api(status)) if status.code == 403 && has_no_namespace => {
            if claim.is_some_and(|claim| claim.ready().is_none()) {
                let message =
                    "the operator has not answered this claim; if it has just created the namespace, run this again";
                out.complain(Style::Warning, "warning", message);
            }
            None
        }
        found => found.with_context(|| format!("cannot read namespace {name}"))?,
    };

    Ok(namespace.filter(|namespace| {
        let belongs_to_home = namespace.labels().get(HOME_LABEL).is_some_and(|label| label == home);
        belongs_to_home && namespace.metadata.deletion_timestamp.is_none()
    }))
}

fn confirms(name: &str, out: &Output) -> Result<bool> {
    ensure!(
        stdin().is_terminal(),
        "this deletes namespace {name} with everything in it; to confirm without a terminal, pass --yes"
    );
    out.complain(Style::Warning, "confirm", &format!("delete namespace {name} with everything in it? (y/N)"));
    let mut answer = String::new();
    stdin().read_line(&mut answer)?;
    Ok(["y", "yes"].contains(&answer.trim().to_lowercase().as_str()))
}
