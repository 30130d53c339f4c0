//! `nsclass rollout`: shows, pauses, promotes and takes back edits of a class, like `kubectl rollout` (class.md C74).

mod appliers;
mod namespaces;
mod pause;
mod progress;
mod promote;
mod revision;
mod status;
mod undo;

use std::{process::ExitCode, time::Duration};

use anyhow::{Context, Result, bail};
use clap::{Args as ClapArgs, Subcommand};
use kube::{Api, Client, ResourceExt};
use nsclass_reconcile::rollout::left_scope_note;
use nsclass_shared::api::{ClassStatus, NamespaceClassBinding, NamespaceClassRevision};
use serde_json::json;

use crate::{
    classes::{self, including},
    cluster::block_on,
    connection::connect,
    installation::Installation,
    output::{Output, Style},
    pages,
    revisions::{latest_since, manifest, object, revisions, specs},
};
use revision::RevisionName;

#[derive(Debug, Subcommand)]
pub(crate) enum Rollout {
    /// Show how far the last edit has come, and wait until all namespaces have it
    #[command(after_help = "\
Example:
  nsclass rollout status team-standard --timeout 10m

It also waits for namespaces that were just labelled, and for those of the classes that include this one. \
It does not wait for namespaces that have \
left the scope, and does not succeed while no controller leads. It does not wait for paced removals either, but \
says how many namespaces still wait for their turn.

Exit code 0: all namespaces have it, or it is on its way and --watch is false; 1: namespaces fail, the class is \
suspended or not accepted, the rollout is halted or all its namespaces have left the scope, no controller leads, \
or the time is over; 2: an error.")]
    Status {
        #[command(flatten)]
        class: Class,
        /// The instance of the operator that must have a leader
        #[arg(long, env = "NSCLASS_INSTANCE", value_name = "NAME", default_value = "default")]
        instance: String,
        /// Whether to wait until the rollout is over
        #[arg(short, long, default_value_t = true, action = clap::ArgAction::Set, value_name = "BOOL")]
        #[arg(num_args = 0..=1, default_missing_value = "true")]
        watch: bool,
        /// How long to wait, in seconds or such as 5m; 0 for no limit
        #[arg(long, value_name = "DURATION", value_parser = crate::words::duration, default_value = "0")]
        timeout: Duration,
    },
    /// List the revisions of a class, or show one
    #[command(after_help = "\
Examples:
  # The number and the hash of each revision
  nsclass rollout history team-standard

  nsclass rollout history team-standard --revision 3

A revision keeps its hash. It gets a new number when it becomes the latest one again. It is finished when its \
rollout has taken the last step. The column UNDO marks the revision that an undo without --to-revision would \
restore. No row is marked if that undo would refuse.")]
    History {
        #[command(flatten)]
        class: Class,
        /// Show the classes as they were in this revision; its number or its hash
        #[arg(long, value_name = "REVISION", value_parser = RevisionName::parse)]
        revision: Option<RevisionName>,
    },
    /// Take no further step
    #[command(after_help = "Example:\n  nsclass rollout pause team-standard")]
    Pause(Class),
    /// Go on after a pause, or after the namespaces that halted the rollout are gone
    #[command(after_help = "Example:\n  nsclass rollout resume team-standard")]
    Resume(Class),
    /// End the current step, also if the rollout is halted
    #[command(after_help = "\
Examples:
  nsclass rollout promote team-standard
  nsclass rollout promote team-standard --revision 3 --full

Right after an edit, it waits up to 20 seconds for the controller. If another edit comes meanwhile, it promotes nothing.

The namespaces that have halted the rollout no longer count, and new failures do. The command changes no spec, and \
needs patch on namespaceclasses/status. It does not override a pause, a suspension or the pace of removals.

Exit code 0: promoted, or no rollout is in progress; 1: the controller has not taken the step; 2: an error.")]
    Promote {
        #[command(flatten)]
        class: Class,
        /// Skip all further steps too
        #[arg(long)]
        full: bool,
        /// Promote only this revision; its number or its hash
        #[arg(long, value_name = "REVISION", value_parser = RevisionName::parse)]
        revision: Option<RevisionName>,
    },
    /// Restore the previous revision of a class
    #[command(after_help = "\
Examples:
  nsclass rollout undo team-standard --dry-run
  nsclass rollout undo team-standard --to-revision 3

A revision that was taken back, or whose rollout did not finish, comes back only with --to-revision. So a second \
undo changes nothing.

What the edit has added is removed without the pace of removals, if you have the rights for nsclass allow-removals \
and no undone revision adopts objects.

If an included class was edited, it is restored too, which also concerns other classes that include it. Without \
rollout, edits of different classes within ten seconds may be one change. The command then changes nothing, and \
prints the commands that take back all of them, or only the last.

The fields rollout, namespaceSelector and claims stay as they are. If the last edit changed only these, the command \
changes nothing; edit them back yourself.

During a rollout of this class, it takes back all edits \
that have not reached every namespace. So name the class that has the rollout, also after an edit of one that it \
includes.

If Argo CD or Flux manages a class, the command does not change it, and says what to revert. Standard output then \
has only the manifest, which you can commit instead.

Exit code 0: restored; 1: there is something to commit; 2: an error, or no revision can be chosen.")]
    Undo {
        #[command(flatten)]
        class: Class,
        /// The number or the hash of the revision to restore; by default the last finished one before the edit
        #[arg(long, value_name = "REVISION", value_parser = RevisionName::parse)]
        to_revision: Option<RevisionName>,
        /// Say what would be restored, and change nothing
        #[arg(long)]
        dry_run: bool,
    },
}

#[derive(Debug, ClapArgs)]
pub(crate) struct Class {
    /// The name of the class
    #[arg(value_name = "CLASS", value_parser = crate::words::class)]
    name: String,
    /// The operator's namespace
    #[arg(long, env = "NSCLASS_OPERATOR_NAMESPACE", value_name = "NAME", default_value = "nsclass-system")]
    operator_namespace: String,
}

pub(crate) fn run(command: &Rollout, out: &mut Output) -> Result<ExitCode> {
    block_on(async {
        let client = connect().await?;

        match command {
            Rollout::Status { class, instance, watch, timeout } => {
                let installation =
                    Installation { instance: instance.clone(), operator_namespace: class.operator_namespace.clone() };
                status::run(&client, &class.name, &installation, *watch, *timeout, out).await
            }
            Rollout::History { class, revision } => history(&client, class, *revision, out).await,
            Rollout::Pause(class) | Rollout::Resume(class) => {
                pause::run(&client, &class.name, matches!(command, Rollout::Pause(_)), out).await
            }
            Rollout::Promote { class, full, revision } => {
                let hash = match *revision {
                    Some(RevisionName::Hash(hash)) => Some(hash),
                    Some(number) => {
                        let stored = revisions(&client, &class.operator_namespace, &class.name).await?;
                        crate::revisions::hash(find(&stored, class, number)?)
                    }
                    None => None,
                };
                let result = promote::run(&client, &class.name, hash, *full, out).await;
                including::warn(&client, &class.name, out).await;
                result
            }
            Rollout::Undo { class, to_revision, dry_run } => {
                undo::run(&client, class, *to_revision, *dry_run, out).await
            }
        }
    })
}

fn find<'r>(
    all: &'r [NamespaceClassRevision],
    Class { name, .. }: &Class,
    named: RevisionName,
) -> Result<&'r NamespaceClassRevision> {
    named
        .find(all)
        .with_context(|| format!("NamespaceClass {name} has no revision {named}; see nsclass rollout history {name}"))
}

/// What to add to a sentence about all namespaces of a class.
fn left_scope(status: &ClassStatus) -> String {
    left_scope_note(status.out_of_scope.unwrap_or_default() as usize)
}

async fn history(client: &Client, class: &Class, named: Option<RevisionName>, out: &mut Output) -> Result<ExitCode> {
    let all = revisions(client, &class.operator_namespace, &class.name).await?;
    if all.is_empty() {
        let Class { name, operator_namespace } = class;
        classes::class(client, name).await?;
        bail!(
            "namespace {operator_namespace} has no revision of NamespaceClass {name}; check that the class is accepted, or pass --operator-namespace"
        );
    }

    if let Some(named) = named {
        let found = find(&all, class, named)?;
        out.objects(&specs(found).iter().map(|(name, spec)| object(name, spec)).collect::<Vec<_>>())?;
        for (name, spec) in specs(found) {
            out.line(format!("---\n{}", manifest(&name, &spec)))?;
        }
        return Ok(ExitCode::SUCCESS);
    }

    let bindings: Api<NamespaceClassBinding> = Api::all(client.clone());
    let of_class = format!("spec.className={}", class.name);
    let bindings = pages::all(async |page| bindings.list(&page.fields(&of_class)).await).await?;

    out.line(out.paint(
        Style::Strong,
        &format!("{:<10} {:<10} {:<22} {:<8} {:>10}   UNDO", "REVISION", "HASH", "CREATED", "FINISHED", "NAMESPACES"),
    ))?;
    let mut rows = Vec::new();
    for undo::Listed { stored: revision, is_finished, is_undo_target } in undo::list(client, class, all, out).await {
        // A restored revision is as new as its number. Programs get a time also if the revision lacks `nsclass.io/became-latest`.
        let since = latest_since(&revision).map(|time| format!("{time:.0}"));
        let created = since.clone().or(revision.first_stored_at().map(|time| time.to_string()));
        let since = since.as_deref().unwrap_or("unknown");

        let applied_revisions = bindings.iter().filter_map(|binding| binding.status.as_ref()?.revision);
        let count = applied_revisions.filter(|applied| applied.object_name(&class.name) == revision.name_any()).count();
        let hash = crate::revisions::hash(&revision).map(|hash| hash.to_string()).unwrap_or_default();
        let number = revision.spec.number;
        let finished = if is_finished { "yes" } else { "no" };
        let mark = if is_undo_target { "   restores this" } else { "" };
        out.line(format!("{number:<10} {hash:<10} {since:<22} {finished:<8} {count:>10}{mark}"))?;
        rows.push(json!({
            "revision": number, "hash": hash, "created": created, "finished": is_finished, "namespaces": count,
            "undoTarget": is_undo_target,
        }));
    }

    out.data(&json!({ "class": class.name, "revisions": rows }))?;
    Ok(ExitCode::SUCCESS)
}
