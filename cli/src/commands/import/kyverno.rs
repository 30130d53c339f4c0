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

use std::{collections::BTreeMap, path::PathBuf, process::ExitCode};

use anyhow::{Result, ensure};
use clap::Args as ClapArgs;
use nsclass_manifests::kinds::KindTable;
use nsclass_shared::{
    class::{
        budget::MAX_ITEMS,
        check::policy::Policy,
        finding::Finding,
        parse::{ReadClass, guarded::GuardedKeys, template::Variable},
    },
    identity::Gvk,
    scope::Selector,
};
use serde_json::{Value, json};

use crate::{
    escape::{comment, shell},
    input,
    output::{Output, Style},
    rendering::scope,
};
use classes::{Imported, SelectorOn};
use items::{Item, ItemIdentity, Items, ListNames, identity, permits};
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

    let list: ListNames<'_> = &list::names;
    let import = import(&objects, &GuardedKeys::new(&command.guarded_keys)?, command.cluster.then_some(list));
    ensure!(import.rules() > 0, "there is no generate rule in these files; pass the ClusterPolicies of Kyverno");

    for RefusedRule { title, reason } in &import.refused {
        out.complain(Style::Warning, "not imported", &format!("{title}: {reason}"));
    }
    for rule in &import.imported {
        for difference in rule.differences() {
            out.complain(Style::Warning, "differs", &format!("{}: {difference}", rule.title));
        }
    }

    let yaml = import.yaml(&command.name);
    out.line(yaml.trim_end())?;
    let documents = input::parse("the classes", &yaml)?;
    let classes: Vec<Value> = documents.into_iter().map(|document| document.value).collect();
    out.objects(&classes)?;

    out.complain(Style::Strong, "imported", &import.summary(&command.name));
    Ok(if import.refused.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// The result for all rules.
#[derive(Default)]
struct Imports {
    imported: Vec<Imported>,
    refused: Vec<RefusedRule>,
    /// The fields that make Kyverno synchronize imported rules, as JSON pointers.
    synchronized: BTreeMap<PolicyName, Vec<String>>,
}

/// A rule that no class can replace.
#[derive(Debug, PartialEq, Eq)]
struct RefusedRule {
    /// Policy and rule.
    title: String,
    reason: String,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct PolicyName {
    kind: String,
    name: String,
}

impl PolicyName {
    fn of(policy: &Value) -> Self {
        Self {
            kind: policy["kind"].as_str().unwrap_or_default().to_owned(),
            name: policy["metadata"]["name"].as_str().unwrap_or_default().to_owned(),
        }
    }
}

/// Converts each generate rule in the objects. `list` is `None` without `--cluster`.
fn import(objects: &[Value], guarded: &GuardedKeys, list: Option<ListNames<'_>>) -> Imports {
    let mut imports = Imports::default();
    let kinds = KindTable::builtin();

    for rule in objects.iter().flat_map(Rule::all_of) {
        let converted = rule.convert(&kinds, list).and_then(|items| {
            if let Some(exception) = objects.iter().find(|object| rule.is_narrowed_by(object)) {
                return Err(format!("{} narrows it; exclude these namespaces in the rule instead", title(exception)));
            }
            validate(&items, &kinds, guarded)?;
            check_fits_in_class(&items, &imports.imported)?;
            Ok(items)
        });

        match converted {
            Ok(items) => {
                let synchronize_field = rule.synchronized_by();
                imports.imported.push(Imported {
                    title: rule.title(),
                    items,
                    synchronize: synchronize_field.is_some(),
                    uses_jmespath: rule.policy["kind"] == "ClusterPolicy",
                });
                if let Some(synchronize_field) = synchronize_field {
                    imports.synchronized.entry(PolicyName::of(rule.policy)).or_default().push(synchronize_field);
                }
            }
            Err(reason) => imports.refused.push(RefusedRule { title: rule.title(), reason }),
        }
    }

    imports
}

/// Checks the items as the operator does.
fn validate(items: &Items, kinds: &KindTable, guarded: &GuardedKeys) -> Result<(), String> {
    for selector in classes::selectors(items) {
        let selector = Selector::with_patterns(&selector).map_err(|error| error.to_string())?;
        let is_unguarded = |key: &&str| !guarded.trusts(&Variable::NamespaceLabel((*key).to_owned()));
        if let Some(key) = selector.keys().find(is_unguarded) {
            return Err(tenants_can_set("it matches the label", key));
        }
    }

    let spec = json!({ "resources": classes::resources(items, SelectorOn::Items) });
    let class = ReadClass::of_value("imported", spec).map_err(|error| error.to_string())?;
    if let Some(key) = class.compiled.items().iter().find_map(|item| item.keys_of_tenants(guarded).next()?.1.key()) {
        return Err(tenants_can_set("its guardrail reads the key", key));
    }

    let policy = Policy::new(&[], &[], &permits(items)).map_err(|error| error.to_string())?;
    let findings = class.validate(&policy, &|gvk: &Gvk| scope(kinds, gvk), guarded);
    match findings.into_iter().find(Finding::is_error) {
        Some(Finding { message, remedy, .. }) => Err(format!("{message}; {remedy}")),
        None => Ok(()),
    }
}

fn tenants_can_set(what: &str, key: &str) -> String {
    format!(
        "{what} {key}, which tenants can set; add {key} to the value policy.guardedKeys, and import the rule with \
         --guarded-key {key}"
    )
}

/// Refuses a rule for which the class has no room, or that can give a namespace an object of an earlier rule.
fn check_fits_in_class(items: &Items, earlier: &[Imported]) -> Result<(), String> {
    for item in items {
        if let Some(other) = earlier.iter().find(|rule| rule.items.iter().any(|other| may_collide(item, other))) {
            let ItemIdentity { kind, name, .. } = identity(&item.manifest);
            return Err(format!("it generates {kind} {name}, as {} does; combine the two items by hand", other.title));
        }
    }

    // The class repeats an item for each of its selectors.
    let earlier_count = earlier.iter().flat_map(|rule| classes::selectors(&rule.items)).count();
    if earlier_count + classes::selectors(items).count() > MAX_ITEMS {
        return Err(format!("the class would have more than {MAX_ITEMS} items"));
    }
    Ok(())
}

/// Whether some namespace could get the same object from both items.
fn may_collide(item: &Item, other: &Item) -> bool {
    if identity(&item.manifest) != identity(&other.manifest) {
        return false;
    }
    let are_disjoint = item.namespaces.and(&other.namespaces).is_ok_and(|both| both.is_never());
    !are_disjoint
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
        let mut yaml = String::new();
        for RefusedRule { title, reason } in &self.refused {
            yaml.push_str(&comment(&format!("Not imported: {title}: {reason}.")));
            yaml.push('\n');
        }
        if !self.imported.is_empty() {
            yaml.push_str(&classes::write(name, &self.imported).join("---\n"));
        }
        yaml
    }

    /// What is in the class, and what to do next.
    fn summary(&self, name: &str) -> String {
        let count = format!("{} of {} generate rules", self.imported.len(), self.rules());
        if self.imported.is_empty() {
            return count;
        }

        let mut lines = vec![format!("{count} are in NamespaceClass {name}. Next, with the output in FILE:")];
        let permits = self.permits();
        if !permits.is_empty() {
            lines.push(format!("- Add to the value policy.permit: {}", json!(permits)));
        }
        lines.extend([
            "- See what would change: nsclass plan --adopt -f FILE".to_owned(),
            "- Let the controller do it: set the value rbac.namespaceSelectors: true, and run".to_owned(),
            "  nsclass rbac-check -f FILE | kubectl apply -f -".to_owned(),
        ]);

        if !self.synchronized.is_empty() {
            lines.push("- Stop Kyverno from changing and deleting these objects:".to_owned());
        }
        for (policy, paths) in &self.synchronized {
            let turn_off = |path| json!({ "op": "replace", "path": path, "value": false });
            let patch: Value = paths.iter().map(turn_off).collect();
            lines.push(format!(
                "  kubectl patch {} {} --type=json -p '{patch}'",
                policy.kind.to_lowercase(),
                shell(&policy.name)
            ));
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
