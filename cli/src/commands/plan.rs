//! `nsclass plan`: shows what a change of classes or namespaces would do (class.md C80).
//!
//! It runs the code of the operator over the namespaces, the bindings and the classes, with and without the change.
//!
//! ```text
//! read ──▶ a change ──▶ compare ──▶ effects ──▶ verify, found ──▶ entries ──▶ verdict ──▶ report
//! ```
//!
//! A check reads the effects, and returns [entries](entry). It never sees the list of the others, so it cannot undo them.
//!
//! This file has the flags and that flow. Its parts import nothing from it.

mod change;
mod compare;
mod details;
mod effects;
mod entry;
mod findings;
mod found;
mod read;
mod report;
mod summary;
mod verdict;
mod verify;

use std::{path::PathBuf, process::ExitCode};

use anyhow::Result;
use clap::{Args as ClapArgs, ValueEnum};

use crate::{
    cluster::block_on,
    connection::connect,
    output::{Color, Output, Style},
    preview::reader::{Operator, Reader},
    words,
};
use details::Details;
use effects::{Effects, FromFiles};
use entry::{Entry, FailOn, notes};
use read::{Request, files::Files};
use report::{Report, json::Json, print};
use verdict::Accept;
use verify::{cluster::Verified, dry_runs::Check};

#[derive(Debug, ClapArgs)]
#[command(after_help = "\
Examples:
  # New or changed classes; also a directory
  nsclass plan -f team-standard.yaml

  # New labels and keys: who gains and loses a role
  nsclass plan -f namespaces/payments.yaml

  # Also ask the API server about each namespace that changes
  nsclass plan -f classes/ --check

  # Which existing objects are taken over
  nsclass plan -f classes/ --adopt

  nsclass plan --delete team-standard
  nsclass plan --namespace payments --class team-large

  # Without a cluster: compare two versions of the files
  nsclass plan --base old/ -f new/ -R

  # For a comment in a pull request
  nsclass plan -f classes/ -o markdown

  # For a pipeline, if the directory has all classes
  nsclass plan -R -f classes/ --prune --fail-on blocked,removals,losses

  # The same, after a reviewer has accepted the losses
  nsclass plan -R -f classes/ --prune --fail-on blocked,losses --accept losses

  # Fail if the change would stop workloads
  nsclass plan -f classes/ --check --fail-on workloads

  # Fail if it would cut DNS or an expected connection
  nsclass plan -f classes/ --fail-on network

The command only reads, with your own permissions: it lists namespaces, bindings, classes, teams and ClusterRoles, during \
a rollout also the revisions in the operator's namespace, and says what it could not see.

If a quota gets stricter or a LimitRange changes, it also lists the workloads, and judges the next pod of each. If \
a NetworkPolicy or a label of a namespace changes, it lists all NetworkPolicies, and the DNS Service with its \
pods. It lists roles, role bindings, quotas and LimitRanges if the change or the files have them. If the \
controller needs new rights, it asks whether the controller has them.

It assumes that nobody changed the objects by hand, and that the API server accepts every change. With --check, it \
sends the changes as dry runs. This requires the permission to write the objects, and the verb manage on \
namespaceclassbindings. It also asks what nsclass rbac-check asks, and counts the roles in the files. Where the \
Pod Security level changes, it shows the pods that violate it, which needs patch on namespaces. With --adopt, it \
also reads the objects that the classes would create, and sends dry runs for those that differ.

Exit code 0: the operator changes nothing; 1: it does; 2: the plan failed, or a class is not valid.

With --fail-on, 0: nothing that it names was found; 3: something was. The exit code is 2 if one of them \
could not be checked. The first lines of the plan say which, and why.")]
pub(crate) struct Plan {
    /// Files, directories or URLs with new or changed classes, teams and Namespaces, which can contain other objects too; -
    /// for standard input
    #[arg(short = 'f', long = "filename", value_name = "FILE", required_unless_present_any = ["delete", "namespace", "adopt"])]
    files: Vec<PathBuf>,
    #[command(flatten)]
    recursion: crate::input::Recursion,
    /// Compare with the classes, teams and Namespaces in these files or directories, and read no cluster; implies --prune
    #[arg(long, value_name = "FILE", requires = "files", conflicts_with_all = ["check", "adopt", "delete", "namespace"])]
    base: Vec<PathBuf>,
    /// With --base, a file with the output of `kubectl api-resources`, for kinds that are not built into Kubernetes
    #[arg(long, value_name = "FILE", requires = "base")]
    api_resources: Option<PathBuf>,
    /// Plan each class of the cluster that the files lack as deleted, and each team if the files have teams
    #[arg(long, requires = "files")]
    prune: bool,
    /// A class to delete
    #[arg(long, value_name = "CLASS", value_parser = words::class)]
    delete: Vec<String>,
    /// A namespace that gets another class
    #[arg(short, long, value_name = "NAME", requires = "class", value_parser = words::namespace)]
    namespace: Option<String>,
    /// The new class of that namespace; an empty text for none
    #[arg(long, value_name = "CLASS", requires = "namespace", value_parser = words::class)]
    class: Option<String>,
    /// Show the existing objects that the classes take over, assuming `adoption: Adopt` where it is not set; without -f, those of all classes
    #[arg(long)]
    adopt: bool,
    /// Also send the changes to the API server as dry runs: for all namespaces, or for one of each group
    #[arg(long, value_enum, value_name = "WHICH", num_args = 0..=1, require_equals = true, default_missing_value = "all")]
    check: Option<Check>,
    /// Exit with 3 if the plan has one of these, and with 0 for other changes
    #[arg(long, value_enum, value_name = "WHAT", value_delimiter = ',')]
    fail_on: Vec<FailOn>,
    /// Pass what was found or not checked for these values of --fail-on, and print it as accepted; never blocked, or a cut
    #[arg(long, value_enum, value_name = "WHAT", value_delimiter = ',', requires = "fail_on")]
    accept: Vec<Accept>,
    /// Show all groups of a large plan, and whole differences
    #[arg(long)]
    all: bool,
    #[command(flatten)]
    operator: Operator,
    /// The output format
    #[arg(short, long, value_enum, default_value_t = Format::Text)]
    output: Format,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Format {
    Text,
    Markdown,
    Json,
    Yaml,
}

impl Plan {
    fn request(&self) -> Request<'_> {
        Request {
            files: &self.files,
            base: &self.base,
            recursion: self.recursion,
            api_resources: self.api_resources.as_deref(),
            prune: self.prune,
            delete: &self.delete,
            labelled: self.namespace.clone().zip(self.class.clone()),
            adopt: self.adopt,
            operator: &self.operator,
        }
    }
}

/// The effects of a change, and what the checks say about them.
struct Checked {
    effects: Effects,
    details: Details,
    entries: Vec<Entry>,
}

impl Checked {
    fn into_report(self, fail_on: &[FailOn], accept: &[Accept]) -> Report {
        let Self { effects, mut details, entries } = self;
        details.blocked_items.sort_by(|a, b| a.class.cmp(&b.class));

        let mut all = found::entries(&effects, &details);
        all.extend(notes(effects.notes.clone()));
        all.extend(entries);
        Report { verdict: verdict::decide(&all, fail_on, accept), effects, details, entries: all }
    }
}

/// Prints the plan.
pub(crate) fn run(command: &Plan, out: &mut Output) -> Result<ExitCode> {
    let request = command.request();
    let mut checked = if command.base.is_empty() {
        block_on(against_cluster(&request, command.check))?
    } else {
        from_files(&request)?
    };
    let paths = [command.base.as_slice(), &command.files].concat();
    checked.entries.extend(notes(crate::input::notes_on_unread_files(&paths, command.recursion)));
    let report = checked.into_report(&command.fail_on, &command.accept);

    match command.output {
        Format::Text => out.line(print::readable(&report, false, command.all, out))?,
        Format::Markdown => out.line(print::readable(&report, true, command.all, &Output::stdout(Color::Never)))?,
        Format::Json | Format::Yaml => out.data(&Json::of(&report))?,
    }

    if command.fail_on.is_empty() {
        return Ok(ExitCode::from(u8::from(report.effects.has_changes())));
    }
    let Some(failure) = &report.verdict.failure else { return Ok(ExitCode::SUCCESS) };
    out.flush_now()?;
    out.complain(Style::Bad, "error", &format!("{} (--fail-on)", crate::escape::one_line(&failure.message)));
    Ok(ExitCode::from(failure.exit_code))
}

async fn against_cluster(request: &Request<'_>, check: Option<Check>) -> Result<Checked> {
    let files = Files::read(request.files, request.recursion)?;
    if request.prune {
        files.require_a_class(request.files)?;
    }

    let mut reader = Reader::new(connect().await?);
    let mut input = read::cluster::read(request, &files, &mut reader).await?;
    files.require_no_emptied_selector(&input.cluster.classes)?;
    reader.notes.extend(files.notes_on_missing_values());
    let server = verify::cluster::server(check, &files, &reader, &input).await;
    if request.adopt {
        let found = verify::adopt::find(&server, &input.cluster, &input.edit, &input.environment).await?;
        input.existing = found.existing;
        reader.notes.extend(found.warnings);
    }

    let in_files = files.plain.keys().map(|object| object.kind.clone()).collect();
    let mut gaps = read::listed::add(&reader.client, &in_files, &files, &mut input).await;
    gaps.extend(read::listed::left_out(&files, &input));

    // Only the comparison shows which kinds the operator would write.
    let (mut effects, next) = loop {
        let (effects, next) = compare::in_any_order(&input, &files)?;
        if effects.protection.needs.iter().all(|kind| input.listed_kinds.contains(kind)) {
            break (effects, next);
        }
        drop(next);
        gaps.extend(read::listed::add(&reader.client, &effects.protection.needs, &files, &mut input).await);
    };

    let Verified { groups, details, mut entries } =
        verify::cluster::verify(&effects, request, check, &server, &input, &files, &next).await?;
    if let Some(groups) = groups {
        effects.groups = groups;
    }
    entries.extend(gaps);
    entries.extend(verify::cluster::unreadable_inputs(&effects, reader.settings_error.as_ref(), &input, &next));
    entries.extend(notes(reader.notes));
    Ok(Checked { effects, details, entries })
}

fn from_files(request: &Request<'_>) -> Result<Checked> {
    let base = read::base::read(request)?;
    base.sides.new.require_no_emptied_selector(&base.input.cluster.classes)?;
    let (mut effects, next) = compare::in_any_order(&base.input, &base.sides.new)?;
    effects.from_files = Some(FromFiles {
        namespaces: base.input.cluster.namespaces.len(),
        removed_namespaces: base.removed_namespaces.clone(),
        edits_namespaces: !base.input.edit.namespaces.is_empty(),
    });

    let (details, of_checks) = verify::files::verify(&effects, request, &base, &next);
    let entries = notes(base.sides.new.notes_on_missing_values()).chain(of_checks).collect();
    Ok(Checked { effects, details, entries })
}

#[cfg(test)]
mod tests;
