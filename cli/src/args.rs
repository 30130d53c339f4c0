//! The command line: the list of commands, and the flags that they have in common.

use clap::{
    Arg, ArgMatches, Parser, Subcommand, ValueEnum,
    error::{ContextKind, ContextValue},
    value_parser,
};
use clap_complete::Shell;

use crate::{
    commands::{
        allow_removals::AllowRemovals, audit::Audit, check::Check, claim::Claim, dashboard::Dashboard,
        explain::Explain, folder::FolderCommand, import::Import, licence::LicenceCommand, move_in::MoveIn, plan::Plan,
        rbac_check::RbacCheck, release::Release, render::Render, rollout::Rollout, smoke::Smoke, suspend, usage::Usage,
        validate::Validate,
    },
    output::{Color, Format},
};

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
    ("Everyday", &["validate", "plan", "explain", "audit", "render", "rollout", "claim", "dashboard"]),
    ("Emergency", &["suspend", "resume", "allow-removals"]),
    ("Set-up", &["check", "rbac-check", "import", "move-in", "smoke", "release"]),
];

/// Lists the commands in groups, which clap cannot do.
pub(crate) fn with_groups(command: clap::Command) -> clap::Command {
    let named = GROUPS.map(|(title, names)| {
        (title, names.iter().filter_map(|name| command.find_subcommand(name)).map(list_entry).collect::<String>())
    });
    let others = command.get_subcommands().filter(|one| GROUPS.iter().all(|group| !group.1.contains(&one.get_name())));
    let groups = named.into_iter().chain([("Other", others.map(list_entry).collect())]);
    let groups: Vec<String> = groups.map(|(title, lines)| format!("{title} Commands:\n{lines}")).collect();
    let groups = groups.join("\n");
    command.help_template(format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{groups}\nOptions:\n{{options}}"
    ))
}

/// The name and the description of a command, wrapped for a small terminal. clap does not wrap the text of a template.
fn list_entry(command: &clap::Command) -> String {
    const WIDTH: usize = 80;
    const NAME_WIDTH: usize = 15;

    let description = command.get_about().unwrap_or_default().to_string();
    let mut lines = Vec::new();
    let mut line = format!("  {:<NAME_WIDTH$}", command.get_name());
    for word in description.split_whitespace() {
        if line.len() + 1 + word.len() > WIDTH {
            lines.push(line);
            line = " ".repeat(2 + NAME_WIDTH);
        }
        line.push(' ');
        line.push_str(word);
    }
    lines.push(line);
    lines.join("\n") + "\n"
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

/// Points to the right command if the user has typed a command that other tools have.
pub(crate) fn with_tip(mut error: clap::Error, program: &str) -> clap::Error {
    let Some(ContextValue::String(unknown)) = error.get(ContextKind::InvalidSubcommand) else { return error };
    let tips = match unknown.as_str() {
        "undo" | "rollback" => vec![format!("to take back an edit of a class, run '{program} rollout undo CLASS'")],
        "status" => vec![
            format!("for a class, run '{program} rollout status CLASS'"),
            format!("for a namespace, run '{program} explain NAMESPACE'"),
            format!("for the operator, run '{program} check'"),
        ],
        "diff" => vec![format!("to see what an edit of a class would change, run '{program} plan -f FILE'")],
        _ => return error,
    };
    // clap suggests commands by their spelling, such as `rbac-check` for `rollback`.
    error.remove(ContextKind::SuggestedSubcommand);
    error.insert(ContextKind::Suggested, ContextValue::StyledStrs(tips.into_iter().map(Into::into).collect()));
    error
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
    /// Show which guardrails each namespace has, with or without the operator
    Audit(Audit),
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
    /// Give existing namespaces the class label and the keys from an import
    MoveIn(MoveIn),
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
