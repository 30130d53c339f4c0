//! `nsclass render`: renders classes for namespaces without a cluster, with the same code as the operator.

mod input;
mod run;

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Result;
use clap::Args as ClapArgs;
use nsclass_manifests::kinds::{KindTable, Kinds, Scope as Place};
use nsclass_shared::identity::Gvk;
use nsclass_shared::kinds::Scope;

use crate::escape::comment;
use crate::output::{Output, Style, has_warned};
pub(crate) use input::Input;
pub(crate) use run::render_all;

#[derive(Debug, ClapArgs)]
#[command(
    override_usage = "nsclass render [OPTIONS] --filename <FILE>",
    after_help = "\
Examples:
  nsclass render -f class.yaml -n namespace.yaml
  nsclass render -f class.yaml -n namespace.yaml --config nsclass.yaml | kubectl diff -f -
  kubectl get namespace payments -o yaml | nsclass render -f class.yaml -n -
  cat class.yaml namespace.yaml | nsclass render -f -

Each namespace gets the class of its label, or the one that selects it. One class is rendered
for one namespace also without that.

The objects are printed to standard output, without the labels and annotations that the operator
adds. Errors and warnings are printed to standard error, all of them at once. To check pull
requests, use nsclass validate.

Exit code 0: rendered; 1: a class is not valid for a namespace, or --strict found a warning;
2: a file could not be read."
)]
pub(crate) struct Render {
    /// Files, directories or URLs with the classes and those that they include, which can contain other objects too; - for standard input
    #[arg(short = 'f', long = "filename", value_name = "FILE", required_unless_present = "namespace")]
    class: Vec<PathBuf>,
    #[command(flatten)]
    recursion: crate::input::Recursion,
    /// Files, directories or URLs with the namespaces; - for standard input. By default, they are in the same files as the classes
    #[arg(short, long, value_name = "FILE")]
    namespace: Vec<PathBuf>,
    /// Fail on warnings too. If the files have no namespace, only check the classes
    #[arg(long)]
    strict: bool,
    #[command(flatten)]
    knowledge: Knowledge,
}

/// The flags that describe the cluster to a command that does not read it.
#[derive(Debug, ClapArgs)]
pub(crate) struct Knowledge {
    /// A file with the operator's configuration, for its policy and guarded keys; by default, the default settings
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// A file with the output of `kubectl api-resources`, for kinds that are not built into Kubernetes
    #[arg(long, value_name = "FILE")]
    api_resources: Option<PathBuf>,
}

/// How much is checked.
#[derive(Clone, Copy)]
pub(crate) enum Mode<'a> {
    Render,
    Strict,
    /// Also finds the keys that nothing reads, and gives each finding its file and line.
    Validate {
        other_keys: &'a [String],
    },
}

impl Mode<'_> {
    fn is_strict(self) -> bool {
        !matches!(self, Self::Render)
    }

    fn is_validate(self) -> bool {
        matches!(self, Self::Validate { .. })
    }
}

/// Renders the classes, or prints why that is not possible.
pub(crate) fn run(command: &Render, out: &mut Output) -> Result<ExitCode> {
    let mode = if command.strict { Mode::Strict } else { Mode::Render };
    let input = Input::read(&command.class, &command.namespace, command.recursion, mode)?;
    let result = render_all(&input, &command.knowledge, mode, out)?;
    if result.has_errors {
        return Ok(ExitCode::from(1));
    }
    if command.strict && has_warned() {
        out.complain(Style::Bad, "error", "there are warnings (--strict)");
        return Ok(ExitCode::from(1));
    }
    let (titles, manifests): (Vec<_>, Vec<_>) = result.objects.into_iter().unzip();
    out.objects(&manifests)?;
    for (title, manifest) in titles.iter().zip(&manifests) {
        out.line(format!("---\n{}\n{}", comment(title), nsclass_manifests::edit::new_file(manifest).trim_end()))?;
    }
    Ok(ExitCode::from(u8::from(result.is_incomplete)))
}

/// Whether a kind is namespaced, according to a table.
pub(crate) fn scope(kinds: &KindTable, gvk: &Gvk) -> Scope {
    match kinds.find(&gvk.group, &gvk.kind).map(|kind| kind.scope) {
        Some(Place::Namespaced) => Scope::Namespaced,
        Some(Place::Cluster) => Scope::ClusterScoped,
        None => Scope::NotServed,
    }
}
