use std::path::PathBuf;

use clap::{Arg, ArgMatches, Args as ClapArgs, Parser, Subcommand, ValueEnum, value_parser};
use clap_complete::Shell;

use crate::allow_removals::AllowRemovals;
use crate::check::Check;
use crate::claim::Claim;
use crate::dashboard::Dashboard;
use crate::explain::Explain;
use crate::import::Import;
use crate::input::Recursion;
use crate::licence::LicenceCommand;
use crate::output::{Color, Format};
use crate::plan::Plan;
use crate::rbac_check::RbacCheck;
use crate::release::Release;
use crate::render::Render;
use crate::rollout::Rollout;
use crate::smoke::Smoke;
use crate::suspend;
use crate::usage::Usage;
use crate::validate::Validate;

/// The command-line tool of Namespace Class
#[derive(Debug, Parser)]
#[command(version, propagate_version = true, max_term_width = 100)]
pub(crate) struct Args {
    #[command(subcommand)]
    pub(crate) command: Command,
    /// When to use colours
    #[arg(long, global = true, value_enum, default_value_t = Color::Auto)]
    pub(crate) color: Color,
    #[command(flatten)]
    pub(crate) connection: crate::connection::Flags,
}

/// The commands for `--help`, the everyday ones first. Those that are not named here come last.
const GROUPS: [(&str, &[&str]); 3] = [
    ("Everyday", &["validate", "plan", "explain", "render", "rollout", "claim", "dashboard"]),
    ("Emergency", &["suspend", "resume", "allow-removals"]),
    ("Set-up", &["check", "rbac-check", "import", "smoke", "release"]),
];

/// Lists the commands in groups, which clap cannot do.
pub(crate) fn with_groups(command: clap::Command) -> clap::Command {
    let line = |one: &clap::Command| format!("  {:<16}{}\n", one.get_name(), one.get_about().unwrap_or_default());
    let named = GROUPS.map(|(title, names)| {
        (title, names.iter().filter_map(|name| command.find_subcommand(name)).map(line).collect::<String>())
    });
    let others = command.get_subcommands().filter(|one| GROUPS.iter().all(|it| !it.1.contains(&one.get_name())));
    let groups = named.into_iter().chain([("Other", others.map(line).collect())]);
    let groups: Vec<String> = groups.map(|(title, lines)| format!("{title} Commands:\n{lines}")).collect();
    let groups = groups.join("\n");
    command.help_template(format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{groups}\nOptions:\n{{options}}"
    ))
}

/// Gives every command with a result `--output`. `-n` names the operator's namespace where it has no other meaning.
pub(crate) fn with_common_flags(mut command: clap::Command) -> clap::Command {
    if command.has_subcommands() {
        return command.mut_subcommands(with_common_flags);
    }
    let has = |command: &clap::Command, id: &str| command.get_arguments().any(|arg| arg.get_id() == id);
    if has(&command, "operator_namespace") && !has(&command, "namespace") {
        command = command.mut_arg("operator_namespace", |arg| arg.short('n').visible_alias("namespace"));
    }
    if has(&command, "output") || ["dashboard", "completions", "validate"].contains(&command.get_name()) {
        return command;
    }
    let output = Arg::new("output").short('o').long("output").value_name("OUTPUT").help("The output format");
    command.arg(output.value_parser(value_parser!(Format)).default_value("text"))
}

/// The value of `--output`. Formats that only one command has count as text.
pub(crate) fn format(matches: &ArgMatches) -> Format {
    if let Some((_, inner)) = matches.subcommand() {
        return format(inner);
    }
    let word = matches.try_get_raw("output").ok().flatten().and_then(|mut values| values.next()?.to_str());
    word.and_then(|word| Format::from_str(word, false).ok()).unwrap_or(Format::Text)
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Check, render and edit a directory of manifests
    Folder {
        #[command(subcommand)]
        command: FolderCommand,
    },
    /// Check classes and Namespaces in files, as for a pull request, without a cluster
    Validate(Validate),
    /// Print the objects of classes for namespaces, without a cluster
    Render(Render),
    /// Show what a change of classes or namespaces would do, without changing anything
    Plan(Plan),
    /// Explain why a namespace has its objects, and what is wrong with them
    Explain(Explain),
    /// Show classes and namespaces in your browser, without installing or changing anything
    Dashboard(Dashboard),
    /// Show, pause, promote and take back the rollout of an edited class
    Rollout {
        #[command(subcommand)]
        command: Rollout,
    },
    /// Stop the operator's writes for a class or for namespaces
    Suspend(suspend::Target),
    /// Let the operator write again after `nsclass suspend`
    Resume(suspend::Target),
    /// Claim a namespace for your team, renew it, or delete it
    Claim {
        #[command(subcommand)]
        command: Claim,
    },
    /// Turn existing namespaces, or the policies of another tool, into classes
    Import {
        #[command(subcommand)]
        command: Import,
    },
    /// Check whether the controller has the permissions that classes need, and print missing roles
    RbacCheck(RbacCheck),
    /// Temporarily allow many namespaces to lose their objects at once
    AllowRemovals(AllowRemovals),
    /// Prepare to uninstall: stop the controller and remove finalizers
    Release(Release),
    /// Check a cluster before or after an install, without changing anything
    Check(Check),
    /// Test an installation on a cluster, with a temporary class and namespace
    Smoke(Smoke),
    /// Issue, verify and show licences, which gate.mode Hybrid and Strict require
    #[command(alias = "license")]
    Licence {
        #[command(subcommand)]
        command: LicenceCommand,
    },
    /// Print the last usage report: the numbers of namespaces, classes and objects
    Usage(Usage),
    /// Print the version of this tool
    Version,
    /// Print the completion script for a shell
    #[command(
        alias = "completion",
        after_help = "Example:\n  nsclass completions bash > /etc/bash_completion.d/nsclass"
    )]
    Completions {
        /// The shell
        shell: Shell,
    },
}

#[derive(Debug, Subcommand)]
pub(crate) enum FolderCommand {
    /// Check whether live objects can be written back to the folder, and list all problems
    #[command(after_help = "\
Examples:
  nsclass folder check clusters/prod/team-a
  nsclass folder check . --api-resources <(kubectl api-resources)
  nsclass folder check . -o json | jq .findings

Exit code 0: valid; 1: not valid; 2: the folder could not be read.")]
    Check(Target),
    /// List all documents with their identity and the source of their namespace
    #[command(after_help = "\
Examples:
  nsclass folder identify clusters/prod/team-a
  nsclass folder identify . -o json | jq '.[] | select(.source == \"None\")'")]
    Identify(Target),
    /// Print the objects of the folder as kustomize renders them, as YAML or JSON
    #[command(after_help = "\
Examples:
  nsclass folder render clusters/prod/team-a | kubectl diff -f -
  nsclass folder render . -o json")]
    Render(Target),
    /// Write live objects into their documents, in place
    #[command(after_help = "\
Examples:
  kubectl get deployment web -n team-a -o yaml | nsclass folder put . -f - --dry-run
  nsclass folder put clusters/prod/team-a -f web.yaml
  nsclass folder put . -f new.yaml --new-files contextual
  nsclass folder put apps/prod -f web.yaml --overlays --new-patches --dry-run

Exit code 0: written, or nothing to write; 1: refused; 2: another error.")]
    Put {
        #[command(flatten)]
        target: Target,
        /// Files, directories or URLs with live objects; - for standard input
        #[arg(short = 'f', long = "filename", value_name = "FILE", required = true)]
        files: Vec<PathBuf>,
        #[command(flatten)]
        recursion: Recursion,
        #[command(flatten)]
        write: Write,
        /// How to write objects that have no document yet
        #[arg(long, value_enum, default_value_t = NewFilesArg::Explicit)]
        new_files: NewFilesArg,
        /// What to do with a namespace that a kustomization or the namespace context sets
        #[arg(long, value_enum, default_value_t = ExistingArg::Preserve)]
        existing: ExistingArg,
        /// Allow an overlay to get a patch in a new file, for fields that come from a base
        #[arg(long)]
        new_patches: bool,
    },
    /// Remove the document of a deleted object
    #[command(after_help = "\
Examples:
  nsclass folder delete . deployment/web -n team-a --dry-run
  nsclass folder delete . clusterroles.rbac.authorization.k8s.io/reader")]
    Delete {
        #[command(flatten)]
        target: Target,
        /// The object, as KIND/NAME, RESOURCE/NAME or RESOURCE.GROUP/NAME
        #[arg(value_name = "KIND/NAME")]
        object: String,
        /// The namespace of the object
        #[arg(short, long)]
        namespace: Option<String>,
        #[command(flatten)]
        write: Write,
        /// Allow an overlay to get a patch in a new file, which deletes an object that comes from a base
        #[arg(long)]
        new_patches: bool,
    },
}

/// The folder, and what is needed to evaluate it.
#[derive(Debug, ClapArgs)]
pub(crate) struct Target {
    /// The directory
    #[arg(value_name = "DIR")]
    pub(crate) directory: PathBuf,
    /// A file with the output of `kubectl api-resources`, for all kinds of the cluster and their scope
    #[arg(long, value_name = "FILE", conflicts_with = "cluster")]
    pub(crate) api_resources: Option<PathBuf>,
    /// Get the kinds from the cluster
    #[arg(long)]
    pub(crate) cluster: bool,
    /// The namespace for documents that get no other one (`namespaceContext: {type: Fixed}`)
    #[arg(long, value_name = "NAMESPACE")]
    pub(crate) namespace_context: Option<String>,
    /// The path of the folder in its repository, to resolve paths in Flux and Argo CD objects
    #[arg(long, value_name = "PATH")]
    pub(crate) repository_path: Option<String>,
    /// Accept an overlay: a kustomization with bases, patches, images and the like. Runs the program `kustomize`. Bases
    /// are searched in the Git repository of the directory, or from where --repository-path begins
    #[arg(long)]
    pub(crate) overlays: bool,
}

#[derive(Debug, ClapArgs)]
pub(crate) struct Write {
    /// Show the changes as a unified diff, without writing them
    #[arg(long)]
    pub(crate) dry_run: bool,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum NewFilesArg {
    /// With their namespace, in a file that no kustomization has to list
    Explicit,
    /// In a file that a kustomization lists, and without the namespace if the context supplies it
    Contextual,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum ExistingArg {
    /// Keep it where it is set
    Preserve,
    /// Write it into the document with the next update
    Explicit,
}
