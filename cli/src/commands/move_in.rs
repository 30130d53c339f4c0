//! `nsclass move-in`: gives namespaces the class label and the keys from an import (class.md C93).

use std::{collections::BTreeMap, path::PathBuf, process::ExitCode};

use anyhow::{Context, Result, bail, ensure};
use k8s_openapi::api::core::v1::Namespace;
use kube::{Api, ResourceExt, api::Patch};
use nsclass_runtime::GetIfExists;
use nsclass_shared::text::counted;
use serde::Serialize;
use serde_json::json;

use crate::{
    cluster::{at_once, block_on},
    conflict::write_while_unchanged,
    connection::connect,
    errors, input,
    managers::by_hand,
    namespace_keys::{self, Decision, KIND, NamespaceKeys},
    output::{Output, Style},
};

#[derive(Debug, clap::Args)]
#[command(after_help = "\
Example:
  nsclass import namespaces > move.yaml
  nsclass plan --adopt -f move.yaml
  sed '/^---$/,$d' move.yaml | kubectl apply --server-side -f -
  nsclass move-in -f move.yaml

Each namespace gets its class label and its keys in one write, which removes nothing. The command does not apply the \
class. It skips a namespace in which the label or a key has another value, and one that has the class but lacks a key. \
A namespace that has lost both its class and its keys gets them again, so delete the file afterwards.

Exit code 0: all namespaces have the label and the keys; 1: some were skipped; 2: an error.")]
pub(crate) struct MoveIn {
    /// Files, directories or URLs with the output of nsclass import namespaces; - for standard input
    #[arg(short = 'f', long = "filename", value_name = "FILE", required = true)]
    files: Vec<PathBuf>,
    #[command(flatten)]
    recursion: input::Recursion,
}

/// The namespaces, by what has happened to them.
#[derive(Default, Serialize)]
struct Outcome<'a> {
    moved: Vec<&'a str>,
    unchanged: Vec<&'a str>,
    skipped: BTreeMap<&'a str, String>,
    failed: Vec<&'a str>,
}

/// One namespace that fails does not keep the others out.
pub(crate) fn run(command: &MoveIn, out: &mut Output) -> Result<ExitCode> {
    let all_keys = read_keys(command)?;
    let results = block_on(async {
        let client = connect().await?;
        // A cluster that cannot be reached is one error, and not one for each namespace.
        client.apiserver_version().await?;
        let api = Api::<Namespace>::all(client);
        at_once("moving in", all_keys.iter().collect(), async |keys| Ok(move_in(&api, keys).await)).await
    })?;

    let mut outcome = Outcome::default();
    for (keys, result) in all_keys.iter().zip(results) {
        let name = keys.namespace.as_str();
        match result {
            Ok(Decision::Set) => outcome.moved.push(name),
            Ok(Decision::Unchanged) => outcome.unchanged.push(name),
            Ok(Decision::Skip(why)) => {
                out.complain(Style::Warning, "skipped", &format!("namespace {name}: {why}"));
                outcome.skipped.insert(name, why);
            }
            Err(error) => {
                out.complain(Style::Bad, "error", &errors::describe(&error.context(format!("namespace {name}"))));
                outcome.failed.push(name);
            }
        }
    }

    print(&outcome, out)?;
    if !outcome.failed.is_empty() {
        return Ok(ExitCode::from(2));
    }
    Ok(if outcome.skipped.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Reads all files before anything is written.
fn read_keys(command: &MoveIn) -> Result<Vec<NamespaceKeys>> {
    let documents = input::read(&command.files, command.recursion)?;
    let mut by_namespace = BTreeMap::new();
    for document in documents.iter().filter(|document| namespace_keys::is_keys(document)) {
        let keys = NamespaceKeys::read(document)?;
        if let Some(earlier) = by_namespace.insert(keys.namespace.clone(), keys) {
            bail!("{}: {KIND} {} comes twice; pass one import at a time", document.place(""), earlier.namespace);
        }
    }

    ensure!(
        !by_namespace.is_empty(),
        "there is no {KIND} in {}; pass the output of nsclass import namespaces, without --write",
        input::all_shown(&command.files)
    );
    Ok(by_namespace.into_values().collect())
}

async fn move_in(api: &Api<Namespace>, keys: &NamespaceKeys) -> Result<Decision> {
    let name = &keys.namespace;
    let live = api.get_if_exists(name).await?;
    let decision = keys.decide(live.as_ref());

    if let (Decision::Set, Some(live)) = (&decision, live) {
        let write = async |live: Namespace| {
            api.patch(name, &by_hand(), &Patch::Merge(keys.patch(live.resource_version().as_deref()))).await
        };
        let basis = |live: &Namespace| keys.decide(Some(live));
        write_while_unchanged(live, async || api.get(name).await, basis, write).await.context("it was not changed")?;
    }
    Ok(decision)
}

fn print(outcome: &Outcome<'_>, out: &mut Output) -> Result<()> {
    let mut sentences =
        vec![format!("{} got the class label and the keys.", counted(outcome.moved.len(), "namespace"))];
    if !outcome.unchanged.is_empty() {
        sentences.push(format!("{} had them already.", outcome.unchanged.len()));
    }
    if !outcome.skipped.is_empty() {
        sentences.push(format!("Skipped {}; the file may be older than the cluster.", outcome.skipped.len()));
    }

    out.line(sentences.join(" "))?;
    out.data(&json!(outcome))
}
