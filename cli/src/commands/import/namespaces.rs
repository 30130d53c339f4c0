//! `nsclass import namespaces`: turns what existing namespaces have in common into a class (class.md C93).
//!
//! ```text
//! files, cluster ──▶ Platform ──▶ items ──▶ class as YAML ──(the operator renders it)──▶ all equal? ──▶ report
//!                                   ▲                                                        │
//!                                   └────────────── without the objects that differ ─────────┘
//! ```
//! Items are guesses. Only the proof decides which objects the class takes over.

mod amounts;
mod class;
mod conditions;
mod files;
mod groups;
mod inputs;
mod item;
mod keys;
mod kinds;
mod labels;
mod omissions;
mod origins;
mod outsiders;
mod paths;
mod patterns;
mod peers;
mod platform;
mod proof;
mod read;
mod report;
mod selection;
mod sharing;
mod stored;
mod subjects;
mod votes;
mod write;

use std::{
    collections::{BTreeMap, HashSet},
    path::PathBuf,
    process::ExitCode,
};

use anyhow::{Result, ensure};
use nsclass_shared::{
    scope::Selector,
    validity::{is_dns_subdomain, is_label_value},
};
use serde_json::{Value, json};

use crate::{
    applier::Applier,
    input,
    output::{Output, Style},
    words,
};
use files::Files;
use platform::Platform;
use proof::Import;
use sharing::Shared;

const DEFAULT_NAME: &str = "imported";

/// The comment between the class and the keys.
const ABOUT_KEYS: &str =
    "# kubectl refuses the documents below. To set these keys, run nsclass move-in -f FILE. For Git, use --write.";

#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  # From the cluster
  nsclass import namespaces > move.yaml

  nsclass import namespaces -l stage=prod --name prod \\
    --kind configmap > move.yaml

  # Give every new namespace a group that the report has listed
  nsclass import namespaces --shared Group:on-call > move.yaml

  # From files, without a cluster
  nsclass import namespaces -R -f namespaces/ > move.yaml

  kustomize build | nsclass import namespaces -f - > move.yaml
  nsclass import namespaces --cluster -R -f namespaces/ --write > class.yaml

The class and the keys of each namespace are printed to standard output, and a report to standard error. nsclass move-in sets these keys. Nothing \
is changed without --write, and the operator need not be installed. The guide has all steps in \"Move existing \
namespaces in\".

Exit code 0: there is a class; 1: the namespaces have nothing in common; 2: the import failed.")]
pub(crate) struct Namespaces {
    /// Files, directories or URLs with the namespaces and their objects; - for standard input. By default, the cluster
    /// is read
    #[arg(short = 'f', long = "filename", value_name = "FILE")]
    files: Vec<PathBuf>,
    #[command(flatten)]
    recursion: input::Recursion,
    /// Read the objects from the cluster, and use the files only to find their manifests
    #[arg(long)]
    cluster: bool,
    /// Import only the namespaces with these labels
    #[arg(short = 'l', long, value_name = "SELECTOR")]
    selector: Option<Selector>,
    /// Also look at this kind, besides guardrails, roles, role bindings and service accounts
    #[arg(long = "kind", value_name = "KIND", value_delimiter = ',')]
    kinds: Vec<String>,
    /// The name of the class
    #[arg(long, value_name = "CLASS", default_value = DEFAULT_NAME, value_parser = words::class)]
    name: String,
    /// Give every new namespace this subject, peer or annotation of a service account, as the report names it. By
    /// default, only the namespaces that have it keep it. Repeat the flag for each
    #[arg(long, value_name = "NAME")]
    shared: Vec<String>,
    /// The tool that must not prune the objects. By default, those that live objects name; for other files, flux and
    /// argocd
    #[arg(long = "applier", value_enum, value_name = "TOOL", value_delimiter = ',')]
    appliers: Vec<Applier>,
    /// Put the class label and the keys into the Namespace manifests in the files, instead of printing them
    #[arg(long, requires = "files")]
    write: bool,
}

impl Namespaces {
    fn reads_cluster(&self) -> bool {
        self.cluster || self.files.is_empty()
    }
}

/// Prints the class, the keys and the report.
pub(crate) fn run(command: &Namespaces, out: &mut Output) -> Result<ExitCode> {
    let Namespaces { name, kinds, .. } = command;
    ensure!(
        is_dns_subdomain(name) && is_label_value(name),
        "--name: use at most 63 lower-case letters, digits, - and ."
    );
    let is_secret = |word: &String| words::means(word, ["", "Secret", "secrets"]);
    ensure!(!kinds.iter().any(is_secret), "--kind: Secrets are never read; a class can copy one with nsclass.io/from");

    let mut skipped = Vec::new();
    let documents = input::read_or_skip(&command.files, command.recursion, Some(&mut skipped))?;
    let files = Files::new(&documents);
    let platform = read_platform(command, &files, !documents.is_empty())?;

    let shared = Shared::new(&command.shared);
    let import = proof::import(&platform, name, &shared)?;
    shared.ensure_all_match(import.items.iter().flat_map(|item| &item.candidates))?;
    let mut patches = import.patches(name);
    ensure_plain_manifests(&files, &import)?;

    let mut report = report::Report::of(&platform, &import, name);
    if let Some(input::Skipped { file, .. }) = skipped.iter().find(|skipped| files::may_change_others(skipped)) {
        let doubt =
            format!("{file} is not YAML, and may change your manifests. If it does not, import without its directory.");
        ensure!(!command.write, "{doubt} Nothing was written");
        report.gives_up_no_file(&doubt);
    }

    if command.write && !import.items.is_empty() {
        report.written = Some(write::write(&files, &platform.places, &mut patches)?);
        // The output is committed, and no cluster accepts the documents with keys.
        let without_manifest: Vec<String> = std::mem::take(&mut patches).into_keys().collect();
        report.lacks_manifests(&without_manifest);
    }

    print(&import, &patches, &report, out)?;
    Ok(if import.items.is_empty() { ExitCode::FAILURE } else { ExitCode::SUCCESS })
}

/// The selected namespaces with their objects, from the cluster or from the files.
fn read_platform(command: &Namespaces, files: &Files<'_>, has_documents: bool) -> Result<Platform> {
    let Namespaces { name, kinds, .. } = command;
    let is_live = command.reads_cluster();
    let mut source =
        if is_live { crate::cluster::block_on(read::cluster(kinds, name))? } else { read::files(files, kinds)? };
    if is_live && has_documents {
        source.manifests = files.listed();
    }

    let mut platform = Platform::new(source, &command.selector.clone().unwrap_or_default(), name)?;
    amounts::conform(&mut platform.places);
    if !command.appliers.is_empty() {
        platform.choose(&command.appliers);
    }
    Ok(platform)
}

/// Fails if the manifest of an adopted object, or of its Namespace, can yield something other than it says.
fn ensure_plain_manifests(files: &Files<'_>, import: &Import<'_>) -> Result<()> {
    let adopted: HashSet<_> = import.places.iter().flat_map(|place| import.adopted(place)).collect();
    for manifest in files.manifests.iter().filter(|manifest| adopted.contains(&manifest.identity)) {
        files.ensure_plain(manifest)?;
    }

    let names: HashSet<_> = import.places.iter().map(|place| &place.name).collect();
    for manifest in &files.manifests {
        if manifest.document.is_namespace() && names.contains(&manifest.identity.name) {
            files.ensure_unchanged(manifest.document)?;
        }
    }
    Ok(())
}

fn print(
    import: &Import<'_>,
    patches: &BTreeMap<String, Value>,
    report: &report::Report,
    out: &mut Output,
) -> Result<()> {
    let class = if import.items.is_empty() { None } else { Some(&import.class) };
    if let Some(class) = class {
        out.line(class.text.trim_end())?;
    }
    for (index, patch) in patches.values().enumerate() {
        out.line(if index == 0 { format!("---\n{ABOUT_KEYS}") } else { "---".to_owned() })?;
        out.line(nsclass_manifests::edit::new_file(patch).trim_end())?;
    }

    let items: Vec<&Value> = class.map(|class| &class.object).into_iter().chain(patches.values()).collect();
    out.data(&json!({ "apiVersion": "v1", "kind": "List", "items": items, "report": report }))?;
    out.flush_now()?;

    let (style, word) = if class.is_some() { (Style::Strong, "imported") } else { (Style::Warning, "not imported") };
    out.complain(style, word, &report.text(!patches.is_empty(), out));
    Ok(())
}

#[cfg(test)]
mod tests;
