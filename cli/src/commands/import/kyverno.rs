//! `nsclass import kyverno`: turns generate rules into classes (class.md C90).
//!
//! ```text
//! policies ──▶ Rule ──▶ namespaces + items ──(the rules of the operator)──▶ Imported ──▶ classes as YAML
//!                └────▶ why not, in a sentence
//! ```

mod cel;
mod classes;
mod condition;
mod fields;
mod generating;
mod items;
mod list;
mod namespaces;
mod policy;
mod rules;
mod template;
mod term;
mod variables;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Result, ensure};
use clap::Args as ClapArgs;
use nsclass_manifests::kinds::KindTable;
use nsclass_shared::class::ReadClass;
use nsclass_shared::class::budget::MAX_ITEMS;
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
use crate::rendering::scope;
use classes::Imported;
use items::{Items, List, identity, permits};
use policy::title;
use rules::Rule;

#[derive(Debug, ClapArgs)]
#[command(after_help = "\
Examples:
  kubectl get clusterpolicies -o yaml |
    nsclass import kyverno -f - > classes.yaml
  nsclass import kyverno -f policies/ --name team-standard \\
    --guarded-key example.com/tenant

The classes are printed to standard output. Rules that no class can replace are printed to standard error, each \
with the reason, and what to do next. The guide has all steps in \"From Kyverno\".

Exit code 0: all generate rules are in the classes; 1: some are not; 2: the import failed.")]
pub(crate) struct Kyverno {
    /// Files, directories or URLs with the policies, which can contain other objects too; - for standard input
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
pub(crate) fn run(command: &Kyverno, out: &mut Output) -> Result<ExitCode> {
    let objects: Vec<Value> =
        input::read(&command.files, command.recursion)?.into_iter().map(|document| document.value).collect();
    if command.cluster {
        // A cluster that cannot be reached is an error of the command, not of one rule.
        crate::cluster::block_on(crate::connection::connect())?;
    }
    let list: List<'_> = &list::names;
    let import = import(&objects, &GuardedKeys::new(&command.guarded_keys)?, command.cluster.then_some(list));
    ensure!(import.rules() > 0, "there is no generate rule in these files; pass the ClusterPolicies of Kyverno");
    for (title, why) in &import.refused {
        out.complain(Style::Warning, "not imported", &format!("{title}: {why}"));
    }
    for rule in &import.imported {
        rule.differences()
            .for_each(|difference| out.complain(Style::Warning, "differs", &format!("{}: {difference}", rule.title)));
    }
    let yaml = import.yaml(&command.name);
    out.line(yaml.trim_end())?;
    out.objects(&input::parse("the classes", &yaml)?.into_iter().map(|document| document.value).collect::<Vec<_>>())?;
    out.complain(Style::Strong, "imported", &import.summary(&command.name));
    Ok(ExitCode::from(u8::from(!import.refused.is_empty())))
}

/// The result for all rules.
#[derive(Default)]
struct Imports {
    imported: Vec<Imported>,
    /// Policy and rule, and why no class can replace it.
    refused: Vec<(String, String)>,
    /// The fields that make Kyverno synchronize imported rules, by policy.
    synchronized: BTreeMap<String, Vec<String>>,
}

fn import(objects: &[Value], guarded: &GuardedKeys, list: Option<List<'_>>) -> Imports {
    let mut all = Imports::default();
    let kinds = KindTable::builtin();
    for rule in objects.iter().flat_map(Rule::all_of) {
        let converted = rule.convert(&kinds, list).and_then(|items| {
            if let Some(exception) = objects.iter().find(|object| rule.is_narrowed_by(object)) {
                return Err(format!("{} narrows it; exclude these namespaces in the rule instead", title(exception)));
            }
            check(&items, &kinds, guarded)?;
            fits(&items, &all.imported).map(|()| items)
        });
        match converted {
            Ok(items) => {
                let field = rule.synchronized_by();
                all.imported.push(Imported { title: rule.title(), items, synchronize: field.is_some() });
                if let Some(field) = field {
                    all.synchronized.entry(title(rule.policy)).or_default().push(field);
                }
            }
            Err(why) => all.refused.push((rule.title(), why)),
        }
    }
    all
}

/// Checks the items as the operator does.
fn check(items: &Items, kinds: &KindTable, guarded: &GuardedKeys) -> Result<(), String> {
    for selector in classes::selectors(items) {
        let selector = Selector::with_patterns(&selector).map_err(|error| error.to_string())?;
        let is_open = |key: &&str| !guarded.trusts(&Variable::NamespaceLabel((*key).to_owned()));
        if let Some(key) = selector.keys().find(is_open) {
            return Err(format!(
                "it matches the label {key}, which tenants can set; add {key} to the value policy.guardedKeys, and import the \
                 rule with --guarded-key {key}"
            ));
        }
    }
    let spec = json!({ "resources": classes::written(items, false) });
    let class = ReadClass::of_value("imported", spec).map_err(|error| error.to_string())?;
    let policy = Policy::new(&[], &[], &permits(items)).map_err(|error| error.to_string())?;
    let findings = class.validate(&policy, &|gvk: &Gvk| scope(kinds, gvk), guarded);
    let error = findings.into_iter().find(Finding::is_error);
    error.map_or(Ok(()), |Finding { message, remedy, .. }| Err(format!("{message}; {remedy}")))
}

/// Refuses a rule for which the class has no room, or that can give a namespace an object of an earlier rule.
fn fits(items: &Items, earlier: &[Imported]) -> Result<(), String> {
    for (namespaces, item) in items {
        let overlaps = |(others, other): &(_, Value)| {
            identity(other) == identity(item) && !namespaces.and(others).is_ok_and(|both| both.is_never())
        };
        if let Some(other) = earlier.iter().find(|rule| rule.items.iter().any(overlaps)) {
            let [_, kind, _, name] = identity(item);
            return Err(format!("it generates {kind} {name}, as {} does; combine the two items by hand", other.title));
        }
    }
    if earlier.iter().map(|rule| &rule.items).chain([items]).flat_map(classes::selectors).count() > MAX_ITEMS {
        return Err(format!("the class would have more than {MAX_ITEMS} items"));
    }
    Ok(())
}

impl Imports {
    fn rules(&self) -> usize {
        self.imported.len() + self.refused.len()
    }

    fn permits(&self) -> Vec<String> {
        permits(self.imported.iter().flat_map(|rule| &rule.items))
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
        if !self.permits().is_empty() {
            lines.insert(1, format!("- Add to the value policy.permit: {}", json!(self.permits())));
        }
        if !self.synchronized.is_empty() {
            lines.push("- Stop Kyverno from changing and deleting these objects:".to_owned());
        }
        for (policy, paths) in &self.synchronized {
            let off = |path| json!({ "op": "replace", "path": path, "value": false });
            let patch: Value = paths.iter().map(off).collect();
            let (kind, name) = policy.split_once(' ').unwrap_or_default();
            lines.push(format!("  kubectl patch {} {} --type=json -p '{patch}'", kind.to_lowercase(), shell(name)));
        }
        lines.push("- Switch: kubectl apply -f FILE".to_owned());
        lines.push(
            "The namespaces default and kube-*, and that of the operator, are out of scope and get nothing.".to_owned(),
        );
        lines.push("To change that, list them in the value scope.allowReserved.".to_owned());
        lines.push("The class leaves out the namespace kyverno. If Kyverno runs in another one, or its".to_owned());
        lines.push("resourceFilters name more namespaces, leave these out too, in spec.namespaceSelector.".to_owned());
        lines.join("\n")
    }
}

#[cfg(test)]
mod tests;
