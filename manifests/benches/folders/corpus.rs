//! Measures how much of real repositories can be managed: `cargo bench --bench folders -- --corpus DIR`, where each
//! directory in DIR is a repository.
//!
//! An application is a kustomization that no other one uses and that is no Component. It is manageable if the operator
//! would accept it as the path of a target, with `namespaceContext` where it sets no namespace.

use std::{
    collections::{BTreeMap, HashSet},
    fs,
    path::{Path, PathBuf},
    process::Command,
    sync::Arc,
};

use nsclass_manifests::{
    folder::{Folder, Options},
    judge::{judge, judge_overlay},
    kinds::KindTable,
    kustomization::FILE_NAMES,
    limits::Limits,
    overlay::{Kustomize, Overlay, PatchingKustomizations, Repository},
    path::FolderPath,
    plan::{Change, FileChange, Policy, plan},
    scan::scan,
    source::DirSource,
};
use serde_json::Value;

use crate::support::{kustomize, world};

/// What was counted.
#[derive(Default)]
struct Counts {
    applications: usize,
    strict: usize,
    manageable: usize,
    /// Applications that kustomize itself renders without a network.
    reachable: usize,
    compared: usize,
    equal: usize,
    objects: usize,
    changed: usize,
    edits: usize,
    accepted: usize,
    one_hunk: usize,
    refused: BTreeMap<String, usize>,
}

/// One application, and the settings of its target.
struct Application {
    folder: Folder,
    kinds: KindTable,
    options: Options,
}

/// Prints the figures for every repository in `corpus`.
pub(crate) fn measure(corpus: &Path) {
    let program = kustomize::find();
    let mut counts = Counts::default();
    let mut repositories: Vec<_> = fs::read_dir(corpus).unwrap().map(|entry| entry.unwrap().path()).collect();
    repositories.sort();
    for directory in repositories.iter().filter(|directory| directory.is_dir()) {
        let before = (counts.applications, counts.strict, counts.manageable, counts.reachable);
        repository(directory, program, &mut counts);
        let name = directory.file_name().unwrap().to_string_lossy();
        let (all, strict, manageable, reachable) = (
            counts.applications - before.0,
            counts.strict - before.1,
            counts.manageable - before.2,
            counts.reachable - before.3,
        );
        println!(
            "{name:32} {all:5} applications, {strict:4} without overlays, {manageable:4} with, {reachable:4} rendered"
        );
    }
    println!("refused:");
    let mut refused: Vec<_> = counts.refused.iter().collect();
    refused.sort_by_key(|(_, count)| std::cmp::Reverse(**count));
    for (reason, count) in refused {
        println!("{count:6} {reason}");
    }
    let accepted = share(counts.accepted, counts.edits);
    println!(
        "{} edits of one value, {:.1} % accepted; {} objects put back",
        counts.edits,
        accepted * 100.0,
        counts.objects
    );
    println!("figure folders.strict {:.3} share", share(counts.strict, counts.applications));
    println!("figure folders.manageable {:.3} share", share(counts.manageable, counts.applications));
    println!("figure folders.reachable {:.3} share", share(counts.reachable, counts.applications));
    println!("figure folders.renders_equal {:.4} share", share(counts.equal, counts.compared));
    println!("figure folders.one_hunk {:.3} share", share(counts.one_hunk, counts.accepted));
    println!("figure folders.untouched_changes {:.4} share", share(counts.changed, counts.objects));
}

/// Counts the directories with a kustomization that are valid by themselves, and those of them that nobody patches.
pub(crate) fn count_plain_folders(corpus: &Path) {
    let mut folders = 0;
    let mut valid = 0;
    let mut accepted = 0;
    for root in directories_in(corpus) {
        let patching = PatchingKustomizations::scan(&DirSource::open(&root).unwrap(), &Limits::default());
        let mut pending = vec![root.clone()];
        while let Some(directory) = pending.pop() {
            pending.extend(directories_in(&directory));
            if !FILE_NAMES.iter().any(|name| directory.join(name).is_file()) {
                continue;
            }

            folders += 1;
            if strict(&directory).is_ok() {
                let path = FolderPath::new(directory.strip_prefix(&root).unwrap().to_str().unwrap()).unwrap();
                valid += 1;
                accepted += usize::from(patching.refusal(&path).is_none());
            }
        }
    }
    println!("{folders} folders, {valid} valid by themselves, {accepted} of those not patched from outside");
    println!("figure folders.accepted {:.3} share", share(accepted, folders));
}

fn directories_in(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).unwrap().map(Result::unwrap);
    entries.filter(|entry| entry.file_type().unwrap().is_dir()).map(|entry| entry.path()).collect()
}

#[allow(clippy::cast_precision_loss, reason = "sizes far below 2^52")]
fn share(part: usize, all: usize) -> f64 {
    part as f64 / all.max(1) as f64
}

fn repository(directory: &Path, program: &Path, counts: &mut Counts) {
    let source = DirSource::open(directory).unwrap();
    let repository = Repository::scan(&source, &Limits::default()).unwrap();
    let runner = Arc::new(Kustomize::new(program, std::env::temp_dir()));
    for path in repository.applications() {
        counts.applications += 1;
        let built = build(program, &directory.join(path.as_str()));
        counts.reachable += usize::from(built.is_some());
        let strict = strict(&directory.join(path.as_str()));
        counts.strict += usize::from(strict.is_ok());
        let evaluated = strict.or_else(|_| {
            let overlay = Overlay::read(&source, &Limits::default(), &repository, path, runner.clone());
            overlay.map_err(|finding| finding.what).and_then(|overlay| as_overlay(&overlay))
        });
        match evaluated {
            Ok(application) => {
                counts.manageable += 1;
                compare(&application, built, directory, path, counts);
                edit(&application, directory, path, counts);
            }
            Err(what) => *counts.refused.entry(general(&what)).or_default() += 1,
        }
    }
}

/// The settings that a user would try: none, and a fixed namespace.
fn settings() -> [Options; 2] {
    [Options::default(), Options { fixed: Some("team-a".into()), ..Options::default() }]
}

/// Evaluates with each of the settings. Returns the first valid result, or what is wrong.
fn first_valid(evaluate: impl Fn(&mut KindTable, &Options) -> Folder) -> Result<Application, String> {
    let mut wrong = String::new();
    for options in settings() {
        let mut kinds = KindTable::builtin().ready(true);
        let folder = evaluate(&mut kinds, &options);
        match folder.verdict().refusals().first() {
            None => return Ok(Application { folder, kinds, options }),
            Some(first) => wrong.clone_from(&first.what),
        }
    }
    Err(wrong)
}

fn strict(directory: &Path) -> Result<Application, String> {
    let source = DirSource::open(directory).unwrap();
    let tree = scan(&source, &Limits::default());
    first_valid(|kinds, options| {
        for kind in tree.definitions() {
            kinds.insert_if_unknown(&kind.group, &kind.kind, &kind.resource, kind.scope);
        }
        judge(tree.clone(), kinds, options)
    })
}

fn as_overlay(overlay: &Overlay) -> Result<Application, String> {
    first_valid(|kinds, options| {
        for kind in overlay.tree().definitions() {
            kinds.insert_if_unknown(&kind.group, &kind.kind, &kind.resource, kind.scope);
        }
        judge_overlay(overlay.clone(), kinds, options)
    })
}

/// The documents that kustomize renders from the directory as it is, without a network and other programs.
fn build(program: &Path, directory: &Path) -> Option<Vec<Value>> {
    let proxies = ["HTTP_PROXY", "HTTPS_PROXY"].map(|name| (name, "http://127.0.0.1:1"));
    let mut command = Command::new(program);
    command.arg("build").arg(directory).env_clear().envs(proxies).env("PATH", "/nonexistent").env("HOME", "/");
    let output = command.output().unwrap();
    output.status.success().then(|| kustomize::documents(&String::from_utf8(output.stdout).unwrap()))
}

/// Compares our objects with those that kustomize renders.
fn compare(
    application: &Application,
    built: Option<Vec<Value>>,
    directory: &Path,
    path: &FolderPath,
    counts: &mut Counts,
) {
    let folder = &application.folder;
    let Some(built) = built else { return };
    let ours = if folder.is_overlay() {
        world::comparable(objects(folder))
    } else {
        let own = folder.renders().iter().find(|render| folder.graph().node(render.root).directory.is_root());
        own.map(|render| world::rendered(folder, render)).unwrap_or_default()
    };
    counts.compared += 1;
    if ours == world::comparable(built) {
        counts.equal += 1;
    } else {
        println!("  renders differently: {}/{path}", directory.display());
    }
}

/// Every object of the folder as it is written.
fn objects(folder: &Folder) -> Vec<Value> {
    let files = folder.tree().files().filter_map(|file| nsclass_manifests::yaml::parse(&file.bytes).ok());
    files
        .flat_map(|file| {
            file.documents
                .iter()
                .filter(|document| !document.is_empty())
                .map(|document| document.to_value(nsclass_manifests::yaml::Reader::Kubernetes).unwrap())
                .collect::<Vec<_>>()
        })
        .collect()
}

/// Puts every object back as it is, and then one with another value.
fn edit(application: &Application, directory: &Path, path: &FolderPath, counts: &mut Counts) {
    let Application { folder, kinds, options } = application;
    let values = folder.tree().files().flat_map(|file| folder.values(&file.path).unwrap_or_default());
    let live = values.filter(|(index, value)| folder.documents()[*index].live.is_some() && value["kind"] != "Secret");
    let live: Vec<Value> = live.map(|(_, value)| value).collect();
    let policy = Policy { new_patches: true, ..Policy::default() };
    counts.objects += live.len();
    for object in &live {
        let unchanged = plan(folder, kinds, options, policy, &[Change::Put(object.clone())], &HashSet::new());
        if !unchanged.is_ok_and(|plan| plan.is_empty()) {
            counts.changed += 1;
            println!(
                "  changes although untouched: {}/{path}: {} {}",
                directory.display(),
                object["kind"],
                object["metadata"]["name"]
            );
        }
    }
    // Which object is arbitrary, but the same in every run.
    let Some(object) = live.get(path.as_str().len() % live.len().max(1)) else { return };
    let mut edited = object.clone();
    if !change(&mut edited, 0) {
        return;
    }
    counts.edits += 1;
    let planned = plan(folder, kinds, options, policy, &[Change::Put(edited)], &HashSet::new());
    match planned {
        Ok(plan) if plan.refused.is_empty() && !plan.is_empty() => {
            counts.accepted += 1;
            let is_one = plan.files.values().all(is_one_hunk);
            counts.one_hunk += usize::from(is_one);
            if !is_one {
                println!(
                    "  more than one hunk: {}/{path}: {}",
                    directory.display(),
                    plan.to_string().replace('\n', ", ")
                );
            }
        }
        Ok(plan) => println!("  not edited: {}/{path}: {:?}", directory.display(), plan.refused),
        Err(refusal) => println!("  not edited: {}/{path}: {refusal}", directory.display()),
    }
}

/// Changes the last value in the object that is no name or selector. Returns whether there is one.
fn change(value: &mut Value, depth: usize) -> bool {
    match value {
        Value::Object(map) => {
            let skipped = |key: &str| matches!(key, "apiVersion" | "kind" | "metadata" | "selector" | "name");
            map.iter_mut().rev().any(|(key, value)| !skipped(key) && change(value, depth + 1))
        }
        Value::Array(items) => items.iter_mut().rev().any(|value| change(value, depth + 1)),
        Value::String(text) if !text.contains("${") && !text.contains('\n') && depth > 0 => {
            text.push('1');
            true
        }
        Value::Number(number) => {
            *value = Value::from(number.as_i64().unwrap_or_default() + 1);
            true
        }
        _ => false,
    }
}

/// Whether at most one line was replaced, or lines were only added at one place. A new file is no hunk.
fn is_one_hunk(change: &FileChange) -> bool {
    let (Some(before), Some(after)) = (&change.before, &change.after) else { return change.before.is_none() };
    let before: Vec<&[u8]> = before.split(|byte| *byte == b'\n').collect();
    let after: Vec<&[u8]> = after.split(|byte| *byte == b'\n').collect();
    let head = before.iter().zip(&after).take_while(|(before, after)| before == after).count();
    let tail = before.iter().rev().zip(after.iter().rev()).take_while(|(before, after)| before == after).count();
    before.len().saturating_sub(head + tail) <= 1
}

/// A message without names, to count equal ones.
fn general(what: &str) -> String {
    let words = what.split_whitespace().take(9);
    words.map(|word| if word.contains(['/', '"', '.']) { "…" } else { word }).collect::<Vec<_>>().join(" ")
}
