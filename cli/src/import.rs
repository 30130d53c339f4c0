//! `nsclass import`: turns the policies of another tool into classes (class.md C90).
//!
//! ```text
//! policies ──▶ Rule ──▶ namespaces + items ──(the rules of the operator)──▶ Imported ──▶ classes as YAML
//!                └────▶ why not, in a sentence
//! ```

mod classes;
mod items;
mod list;
mod namespaces;
mod policy;
mod variables;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Result, ensure};
use clap::{Args as ClapArgs, Subcommand};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use nsclass_manifests::kinds::KindTable;
use nsclass_shared::class::ReadClass;
use nsclass_shared::class::finding::Finding;
use nsclass_shared::class::guarded::GuardedKeys;
use nsclass_shared::class::policy::Policy;
use nsclass_shared::class::template::Variable;
use nsclass_shared::identity::Gvk;
use nsclass_shared::scope::Selector;
use serde_json::{Value, json};

use crate::escape::{comment, shell};
use crate::input;
use crate::output::{Output, Style};
use crate::render::scope;
use classes::Imported;
use items::{List, items};
use policy::{Rule, title};

#[derive(Debug, Subcommand)]
pub(crate) enum Import {
    /// Turn the generate rules of Kyverno into classes
    #[command(after_help = "\
Examples:
  kubectl get clusterpolicies -o yaml | nsclass import kyverno -f - > classes.yaml
  nsclass import kyverno -f policies/ --name team-standard --guarded-key example.com/tenant

The classes are printed to standard output. Rules that no class can replace are printed to standard
error, each with the reason, and what to do next. The guide has all steps in \"From Kyverno\".

Exit code 0: all generate rules are in the classes; 1: some are not; 2: the import failed.")]
    Kyverno(Kyverno),
}

#[derive(Debug, ClapArgs)]
pub(crate) struct Kyverno {
    /// Files or directories with the policies, which can contain other objects too; - for standard input
    #[arg(short = 'f', long = "filename", value_name = "FILE", required = true)]
    files: Vec<PathBuf>,
    #[command(flatten)]
    recursion: crate::input::Recursion,
    /// The name of the class
    #[arg(long, value_name = "CLASS", default_value = "from-kyverno")]
    name: String,
    /// A label or annotation that tenants cannot set, because the value policy.guardedKeys has it
    #[arg(long = "guarded-key", value_name = "KEY")]
    guarded_keys: Vec<String>,
    /// List the objects that cloneList copies, in the cluster of the current context
    #[arg(long)]
    cluster: bool,
}

/// Prints the classes, and what to do next.
pub(crate) fn run(command: &Import, out: &mut Output) -> Result<ExitCode> {
    let Import::Kyverno(command) = command;
    let objects: Vec<Value> = input::read(&command.files, command.recursion)?.into_iter().map(|it| it.value).collect();
    if command.cluster {
        // A cluster that cannot be reached is an error of the command, not of one rule.
        crate::cluster::block_on(crate::connection::connect())?;
    }
    let list: List<'_> = &list::names;
    let import = import(&objects, &GuardedKeys::new(&command.guarded_keys)?, command.cluster.then_some(list))?;
    ensure!(import.rules() > 0, "there is no generate rule in these files; pass the ClusterPolicies of Kyverno");
    for (title, why) in &import.refused {
        out.complain(Style::Warning, "not imported", &format!("{title}: {why}"));
    }
    let yaml = import.yaml(&command.name);
    out.line(yaml.trim_end())?;
    out.objects(&input::parse("the classes", &yaml)?.into_iter().map(|it| it.value).collect::<Vec<_>>())?;
    out.complain(Style::Strong, "imported", &import.summary(&command.name));
    Ok(ExitCode::from(u8::from(!import.refused.is_empty())))
}

/// The result for all rules.
#[derive(Default)]
struct Imports {
    imported: Vec<Imported>,
    /// Policy and rule, and why no class can replace it.
    refused: Vec<(String, String)>,
    /// The indexes of the imported rules that Kyverno synchronizes, by policy.
    synchronized: BTreeMap<String, Vec<usize>>,
}

fn import(objects: &[Value], guarded: &GuardedKeys, list: Option<List<'_>>) -> Result<Imports> {
    let mut all = Imports::default();
    // `kubectl get` prints a list.
    let objects = objects.iter().flat_map(|object| match object["items"].as_array() {
        Some(items) => items.iter().collect(),
        None => vec![object],
    });
    let (kinds, mut makers) = (KindTable::builtin(), BTreeMap::new());
    for object in objects {
        if object["kind"].as_str().is_some_and(|kind| kind.ends_with("GeneratingPolicy")) {
            let why = "it is written in CEL, which cannot be translated; write the objects that it generates as items";
            all.refused.push((title(object), why.to_owned()));
        }
        for rule in Rule::all_of(object)? {
            match convert(&rule, &kinds, guarded, list).and_then(|rule| unique(rule, &mut makers)) {
                Ok(imported) => {
                    if imported.synchronize {
                        all.synchronized.entry(rule.policy.clone()).or_default().push(rule.index);
                    }
                    all.imported.push(imported);
                }
                Err(why) => all.refused.push((rule.title(), why)),
            }
        }
    }
    Ok(all)
}

/// Converts one rule, or says in a sentence why that is not possible.
fn convert(rule: &Rule, kinds: &KindTable, guarded: &GuardedKeys, list: Option<List<'_>>) -> Result<Imported, String> {
    let spec = &rule.spec;
    // A Policy sees only objects in its own namespace.
    if !namespaces::is_for_namespaces(spec) || rule.policy.starts_with("Policy ") {
        return Err("namespaces do not trigger it, and a class creates objects only for namespaces".to_owned());
    }
    let (namespaces, items) = (namespaces::selector(spec), items(&spec.generate, kinds, list));
    let conditions = has_conditions(&spec.preconditions).then(|| {
        "it has preconditions, which a class cannot evaluate; match a guarded label of the namespace instead".to_owned()
    });
    let (namespaces, items) = match (namespaces, items, conditions) {
        (Ok(namespaces), Ok(items), None) => (namespaces, items),
        (namespaces, items, conditions) => {
            let all: Vec<String> = namespaces.err().into_iter().chain(items.err()).chain(conditions).collect();
            return Err(all.join("; also, "));
        }
    };
    check(&namespaces, &items, kinds, guarded)?;
    Ok(Imported { title: rule.title(), namespaces, items, synchronize: spec.generate.synchronize })
}

/// Whether a rule has conditions. Those on the operation do not count, because a class does not wait for an operation.
fn has_conditions(preconditions: &Value) -> bool {
    match preconditions {
        Value::Object(fields) if fields.contains_key("key") => {
            !fields["key"].as_str().is_some_and(|key| key.contains("request.operation"))
        }
        Value::Object(fields) => fields.values().any(has_conditions),
        Value::Array(conditions) => conditions.iter().any(has_conditions),
        _ => false,
    }
}

/// Checks the items as the operator does.
fn check(namespaces: &LabelSelector, items: &[Value], kinds: &KindTable, guarded: &GuardedKeys) -> Result<(), String> {
    let selector = Selector::compile(namespaces).map_err(|error| error.to_string())?;
    let is_open = |key: &&str| !guarded.trusts(&Variable::NamespaceLabel((*key).to_owned()));
    if let Some(key) = selector.keys().find(is_open) {
        return Err(format!(
            "it matches the label {key}, which tenants can set; add {key} to the value policy.guardedKeys, and import the \
             rule with --guarded-key {key}"
        ));
    }
    let class = ReadClass::of_value("imported", json!({ "resources": items })).map_err(|error| error.to_string())?;
    let findings = class.validate(&Policy::default(), &|gvk: &Gvk| scope(kinds, gvk), guarded);
    let error = findings.into_iter().find(Finding::is_error);
    error.map_or(Ok(()), |Finding { message, remedy, .. }| Err(format!("{message}; {remedy}")))
}

/// Refuses a rule that generates an object of an earlier one, because a class has each object only once.
fn unique(rule: Imported, makers: &mut BTreeMap<[String; 3], String>) -> Result<Imported, String> {
    let identity = |item: &Value| {
        let [version, kind, name] = [&item["apiVersion"], &item["kind"], &item["metadata"]["name"]]
            .map(|text| text.as_str().unwrap_or_default().to_owned());
        [version.split_once('/').map_or("", |(group, _)| group).to_owned(), kind, name]
    };
    for item in &rule.items {
        let identity = identity(item);
        if let Some(other) = makers.get(&identity) {
            let [_, kind, name] = identity;
            return Err(format!("it generates {kind} {name}, as {other} does; combine the two items by hand"));
        }
    }
    makers.extend(rule.items.iter().map(|item| (identity(item), rule.title.clone())));
    Ok(rule)
}

impl Imports {
    fn rules(&self) -> usize {
        self.imported.len() + self.refused.len()
    }

    /// The classes, below comments with the rules that are not in them.
    fn yaml(&self, name: &str) -> String {
        let refused = self.refused.iter().map(|(title, why)| comment(&format!("Not imported: {title}: {why}.")) + "\n");
        let classes = if self.imported.is_empty() { Vec::new() } else { classes::write(name, &self.imported) };
        refused.collect::<String>() + &classes.join("---\n")
    }

    /// What is in the class, and what to do next.
    fn summary(&self, name: &str) -> String {
        let count = format!("{} of {} generate rules", self.imported.len(), self.rules());
        if self.imported.is_empty() {
            return count;
        }
        let mut lines = vec![
            format!("{count} are in NamespaceClass {name}. Next, with the output in FILE:"),
            "- See what would change: nsclass plan --adopt -f FILE".to_owned(),
            "- Let the controller do it: set the value rbac.namespaceSelectors: true, and run".to_owned(),
            "  nsclass rbac-check -f FILE | kubectl apply -f -".to_owned(),
        ];
        if !self.synchronized.is_empty() {
            lines.push("- Stop Kyverno from changing and deleting these objects:".to_owned());
        }
        for (policy, indexes) in &self.synchronized {
            let off = |index| {
                let path = format!("/spec/rules/{index}/generate/synchronize");
                json!({ "op": "replace", "path": path, "value": false })
            };
            let patch: Value = indexes.iter().map(off).collect();
            let (kind, name) = policy.split_once(' ').unwrap_or_default();
            lines.push(format!("  kubectl patch {} {} --type=json -p '{patch}'", kind.to_lowercase(), shell(name)));
        }
        lines.push("- Switch: kubectl apply -f FILE".to_owned());
        lines.join("\n")
    }
}

#[cfg(test)]
mod tests;
