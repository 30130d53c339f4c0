//! `nsclass rollout undo` (class.md C74). It reads each class once, and changes it only while its spec is the one that was read.

use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitCode;

use anyhow::{Context, Result, bail};
use kube::api::{DynamicObject, PostParams};
use kube::{Client, ResourceExt};
use nsclass_shared::api::{ClassStatus, FullClassStatus, Revision};
use nsclass_shared::names::SUSPEND_ANNOTATION;
use nsclass_shared::rollout::promote_command;
use nsclass_shared::wanted::{Catalog, spec_of_revision};
use serde_json::Value;

use super::including::Known;
use super::{Class, classes, manifest, object, revisions, specs};
use crate::cluster::with_managers;
use crate::conflict::write_while_unchanged;
use crate::output::{Output, Style};
use crate::pages::{self, ignore_not_found};

/// Field managers of tools that would undo a change of the class.
const GITOPS: [(&str, &str); 3] =
    [("argocd-controller", "Argo CD"), ("kustomize-controller", "Flux"), ("helm-controller", "Flux")];

/// The classes that were read, by name. `None` for those that do not exist.
type Live = BTreeMap<String, Option<DynamicObject>>;

pub(super) async fn run(client: &Client, class: &Class, number: Option<i64>, out: &mut Output) -> Result<ExitCode> {
    let Class { name: own, operator_namespace } = class;
    let all = revisions(client, operator_namespace, own).await?;
    let now = with_managers(client, &classes(client), own).await.with_context(|| format!("NamespaceClass {own}"))?;
    let (status, last) = (ClassStatus::of(&now).unwrap_or_default(), all.last().map(specs).unwrap_or_default());
    let mut live = Live::from([(own.clone(), Some(now))]);
    let target = match (number, status.rollout) {
        (Some(number), _) => all.iter().find(|revision| revision.revision == number),
        // An edit that has not reached all namespaces is taken back completely.
        (None, Some(progress)) => all.iter().find(|revision| revision.name_any() == progress.previous.object_name(own)),
        // An edit has no revision if it is not accepted, or not yet.
        (None, None) => {
            read(client, last.keys(), &mut live).await?;
            let is_current = last.iter().all(|(name, spec)| live[name].as_ref().is_some_and(|it| has_spec(it, spec)));
            all.iter().rev().nth(usize::from(is_current))
        }
    };
    let Some(target) = target else {
        bail!("NamespaceClass {own} has no such revision; see nsclass rollout history {own}")
    };
    let (wanted, mut is_to_commit) = (specs(target), false);
    read(client, wanted.keys(), &mut live).await?;
    // This is only for the advice, so the undo does not need the right to list classes.
    let others = pages::all(async |page| classes(client).list(&page).await).await.unwrap_or_default();
    let mut restored = Vec::new();
    for (name, spec) in &wanted {
        let what = || format!("NamespaceClass {name}");
        let Some(class) = &live[name] else {
            let class = serde_json::from_value(object(name, spec))?;
            restored.push(classes(client).create(&PostParams::default(), &class).await.with_context(what)?);
            out.line(format!("NamespaceClass {name} created again"))?;
            continue;
        };
        if number.is_none() && !last.contains_key(name) {
            // Its edits since then were no edits of this class.
            out.line(format!("NamespaceClass {name} stays as it is, because it was no longer included"))?;
        } else if !has_spec(class, spec) {
            is_to_commit |= restore(client, own, class, spec, out).await.with_context(what)?;
            let mut after = class.clone();
            after.data["spec"] = with_other_fields(spec.clone(), class);
            restored.push(after);
        }
    }
    out.line(format!("NamespaceClass {own}: revision {}", target.revision))?;
    let changed: BTreeSet<String> = restored.iter().map(ResourceExt::name_any).collect();
    let after: Known = others.into_iter().chain(live.into_values().flatten()).chain(restored).collect();
    for class in after.all() {
        let name = class.name_any();
        if wanted.contains_key(&name)
            && class.annotations().get(SUSPEND_ANNOTATION).is_some_and(|value| value == "true")
        {
            out.line(format!("NamespaceClass {name} is suspended, so the undo waits for nsclass resume {name}"))?;
        }
        if !after.included_in(&name).is_disjoint(&changed) && goes_in_steps(&class, after.revision(&name)) {
            if class.data["spec"]["rollout"]["paused"] == true {
                out.line(format!("The rollout of {name} is paused. To go on, run nsclass rollout resume {name}"))?;
            }
            let record = FullClassStatus::of(&class).and_then(|status| status.rollout_record).unwrap_or_default();
            if !record.earlier_revisions.contains(&after.revision(&name)) {
                let doubt =
                    "this may be an edit that was taken back, as after a second undo; see nsclass rollout history";
                out.line(format!("{}: {doubt} {name}", out.paint(Style::Warning, "Note")))?;
            }
            let when = if is_to_commit { " once the commit is applied" } else { "" };
            out.line(format!("The undo reaches the namespaces of {name} in steps. To skip these{when}, run:"))?;
            out.line(format!("  {} --full", promote_command(&name, after.revision(&name))))?;
        }
    }
    Ok(ExitCode::from(u8::from(is_to_commit)))
}

/// Only the revision that last reached all namespaces comes back at once.
fn goes_in_steps(class: &DynamicObject, revision: Revision) -> bool {
    let status = FullClassStatus::of(class).unwrap_or_default();
    let completed = status.rollout.as_ref().map(|progress| progress.previous).or(status.revision);
    let has_namespaces = status.namespaces.total > 0 || status.out_of_scope.is_some();
    class.data["spec"].get("rollout").is_some() && has_namespaces && completed != Some(revision)
}

/// Adds the classes that were not read yet.
async fn read(client: &Client, names: impl Iterator<Item = &String>, live: &mut Live) -> Result<()> {
    for name in names {
        if !live.contains_key(name) {
            live.insert(name.clone(), ignore_not_found(with_managers(client, &classes(client), name).await)?);
        }
    }
    Ok(())
}

fn has_spec(class: &DynamicObject, spec: &Value) -> bool {
    spec_of_revision(&class.data["spec"]) == spec_of_revision(spec)
}

/// The spec of a revision, with the fields of the class that are in no revision.
fn with_other_fields(mut spec: Value, class: &DynamicObject) -> Value {
    for field in Revision::OTHER_FIELDS {
        if let Some(value) = class.data["spec"].get(field) {
            spec[field] = value.clone();
        }
    }
    spec
}

/// The tool that would undo a change of the class.
fn gitops_tool(class: &DynamicObject) -> Option<&'static str> {
    let is_by = |manager: &str| class.managed_fields().iter().any(|entry| entry.manager.as_deref() == Some(manager));
    GITOPS.iter().find(|(manager, _)| is_by(manager)).map(|(_, tool)| *tool)
}

/// Restores the spec of a class, or prints it if another tool would undo that. Returns whether it was printed.
async fn restore(client: &Client, of: &str, class: &DynamicObject, spec: &Value, out: &mut Output) -> Result<bool> {
    let (api, name, spec) = (classes(client), class.name_any(), with_other_fields(spec.clone(), class));
    if let Some(tool) = gitops_tool(class) {
        out.line(format!("# {tool} manages NamespaceClass {name}. Commit this:\n{}", manifest(&name, &spec)))?;
        return Ok(true);
    }
    let replace = async |mut class: DynamicObject| {
        (class.data["spec"], class.metadata.managed_fields) = (spec.clone(), None);
        api.replace(&name, &PostParams::default(), &class).await
    };
    let basis = |class: &DynamicObject| (class.data["spec"].clone(), gitops_tool(class));
    write_while_unchanged(class.clone(), async || with_managers(client, &api, &name).await, basis, replace).await?;
    out.line(format!("NamespaceClass {name} restored"))?;
    if name != of {
        let includes = |class: &&DynamicObject| {
            let includes = class.data["spec"]["includes"].as_array();
            includes.is_some_and(|all| all.iter().any(|it| *it == name)) && class.name_any() != of
        };
        let all = pages::all(async |page| api.list(&page).await).await?;
        let others: Vec<String> = all.iter().filter(includes).map(ResourceExt::name_any).collect();
        if !others.is_empty() {
            out.line(format!("{}: {} also include it", out.paint(Style::Warning, "Note"), others.join(", ")))?;
        }
    }
    Ok(false)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn c74_a_class_with_integers_has_the_revision_in_which_they_are_quoted() {
        let spec = |cpu: Value| json!({ "values": { "cpu": cpu }, "inputs": { "cpu": { "default": cpu } } });
        let class = serde_json::from_value(object("team", &spec(json!(8)))).unwrap();
        assert!(has_spec(&class, &spec(json!("8"))) && !has_spec(&class, &spec(json!("9"))));
    }
}
