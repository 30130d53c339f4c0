//! `nsclass rollout undo` (class.md C74). It reads each class once, and changes it only while its spec is the one that was read.

use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitCode;

use anyhow::{Context, Result, bail};
use k8s_openapi::api::apps::v1::ControllerRevision;
use kube::api::{DynamicObject, PostParams};
use kube::{Client, ResourceExt};
use nsclass_shared::api::{ClassStatus, FullClassStatus, Revision};
use nsclass_shared::names::{RESTORED_ANNOTATION, SUSPEND_ANNOTATION};
use nsclass_shared::rollout::promote_command;
use nsclass_shared::wanted::{Catalog, spec_of_revision};
use serde_json::Value;

use super::appliers::{UNDO_MANAGER, gitops_tool, hand_back};
use super::including::Known;
use super::revision::{Named, hash, title, was_taken_back};
use super::{Class, classes, manifest, object, revisions, specs};
use crate::cluster::with_managers;
use crate::conflict::write_while_unchanged;
use crate::escape::one_line;
use crate::output::{Output, Style};
use crate::pages::{self, ignore_not_found};

/// The classes that were read, by name. `None` for those that do not exist.
type Live = BTreeMap<String, Option<DynamicObject>>;

/// The revision to restore.
async fn target<'r>(
    client: &Client,
    own: &str,
    named: Option<Named>,
    all: &'r [ControllerRevision],
    live: &mut Live,
) -> Result<&'r ControllerRevision> {
    let status = live[own].as_ref().and_then(ClassStatus::of).unwrap_or_default();
    let target = match (named, &status.rollout) {
        (Some(named), _) => named.find(all),
        // An edit that has not reached all namespaces is taken back completely.
        (None, Some(progress)) => Named::Hash(progress.previous).find(all),
        // An edit has no revision if it is not accepted, or not yet.
        (None, None) => {
            let last = all.last().map(specs).unwrap_or_default();
            read(client, last.keys(), live).await?;
            let is_current = last.iter().all(|(name, spec)| live[name].as_ref().is_some_and(|it| has_spec(it, spec)));
            all.iter().rev().nth(usize::from(is_current))
        }
    };
    let Some(target) = target else {
        bail!("NamespaceClass {own} has no such revision; see nsclass rollout history {own}")
    };
    let current = Known::with_includes(client, own).await.ok().map(|known| known.revision(own));
    if named.is_none() && was_taken_back(target, all, current) {
        let is_going = current.filter(|current| status.rollout.is_some() && status.revision == Some(*current));
        let finish = is_going.map(|current| {
            format!(" To finish the rollout that is going, run: {} --full", promote_command(own, current))
        });
        bail!(
            "revision {} of NamespaceClass {own} was taken back, so nothing was changed. To bring it back, add --to-revision {}.{}",
            title(target),
            target.revision,
            finish.unwrap_or_default()
        );
    }
    // An edit without a revision leaves no trace in the history, and neither does its undo.
    let is_restored = |now: &Revision| {
        live.values().flatten().any(|class| class.annotations().get(RESTORED_ANNOTATION) == Some(&now.to_string()))
    };
    if named.is_none() && current.as_ref().is_some_and(is_restored) && current != hash(target) {
        bail!(
            "the last edit of NamespaceClass {own} was undone already, so nothing was changed. To go further back, add --to-revision {}.",
            target.revision
        );
    }
    Ok(target)
}

pub(super) async fn run(
    client: &Client,
    class: &Class,
    named: Option<Named>,
    dry_run: bool,
    out: &mut Output,
) -> Result<ExitCode> {
    let Class { name: own, operator_namespace } = class;
    let all = revisions(client, operator_namespace, own).await?;
    let now = with_managers(client, &classes(client), own).await.with_context(|| format!("NamespaceClass {own}"))?;
    let (mut live, last) = (Live::from([(own.clone(), Some(now))]), all.last().map(specs).unwrap_or_default());
    let target = target(client, own, named, &all, &mut live).await?;
    let params = PostParams { dry_run, field_manager: Some(UNDO_MANAGER.to_owned()) };
    let (wanted, mut is_to_commit) = (specs(target), false);
    read(client, wanted.keys(), &mut live).await?;
    // This is only for the advice, so the undo does not need the right to list classes.
    let others = pages::all(async |page| classes(client).list(&page).await).await.unwrap_or_default();
    let mut restored = Vec::new();
    for (name, spec) in &wanted {
        let what = || format!("NamespaceClass {name}");
        let Some(class) = &live[name] else {
            let class = serde_json::from_value(object(name, spec))?;
            restored.push(classes(client).create(&params, &class).await.with_context(what)?);
            out.line(format!("NamespaceClass {name} created again{}", mark(&params)))?;
            continue;
        };
        if named.is_none() && !last.contains_key(name) {
            // Its edits since then were no edits of this class.
            out.line(format!("NamespaceClass {name} stays as it is, because it was no longer included"))?;
        } else if !has_spec(class, spec) {
            is_to_commit |= restore(client, (own, target), class, spec, &params, out).await.with_context(what)?;
            let mut after = class.clone();
            after.data["spec"] = with_other_fields(spec.clone(), class);
            restored.push(after);
        }
    }
    let unchanged = if restored.is_empty() { "; it has that already, so nothing was changed" } else { mark(&params) };
    out.line(format!("NamespaceClass {own}: revision {}{unchanged}", title(target)))?;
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
            let when = if is_to_commit { " once the commit is applied" } else { "" };
            out.line(format!("The undo reaches the namespaces of {name} in steps. To skip these{when}, run:"))?;
            out.line(format!("  {} --full", promote_command(&name, after.revision(&name))))?;
        }
    }
    Ok(ExitCode::from(u8::from(is_to_commit)))
}

fn mark(params: &PostParams) -> &'static str {
    if params.dry_run { " (dry run)" } else { "" }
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

/// Restores the spec of a class, or prints it if another tool would undo that. Returns whether it was printed.
async fn restore(
    client: &Client,
    (of, revision): (&str, &ControllerRevision),
    class: &DynamicObject,
    spec: &Value,
    params: &PostParams,
    out: &mut Output,
) -> Result<bool> {
    let (api, name, spec) = (classes(client), class.name_any(), with_other_fields(spec.clone(), class));
    if let Some(tool) = gitops_tool(class) {
        out.line(format!("# {tool} manages NamespaceClass {name}. Commit this:\n{}", manifest(&name, &spec)))?;
        return Ok(true);
    }
    let replace = async |mut class: DynamicObject| {
        (class.data["spec"], class.metadata.managed_fields) = (spec.clone(), None);
        class.annotations_mut().extend(hash(revision).map(|hash| (RESTORED_ANNOTATION.to_owned(), hash.to_string())));
        api.replace(&name, params, &class).await
    };
    let basis = |class: &DynamicObject| (class.data["spec"].clone(), gitops_tool(class));
    write_while_unchanged(class.clone(), async || with_managers(client, &api, &name).await, basis, replace).await?;
    out.line(format!("NamespaceClass {name} restored{}", mark(params)))?;
    if let Some(note) = hand_back(client, class, params.dry_run).await {
        out.line(format!("{}: {}", out.paint(Style::Warning, "Note"), one_line(&note)))?;
    }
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
