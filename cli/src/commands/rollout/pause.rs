//! `nsclass rollout pause` and `nsclass rollout resume` (class.md C72, C74).

use std::{process::ExitCode, time::Duration};

use anyhow::{Context, Result, bail, ensure};
use kube::{
    Api, Client, ResourceExt,
    api::{DynamicObject, Patch, PatchParams},
};
use nsclass_reconcile::{
    catalog::{Catalog, own_rollout},
    rollout::undo::UndoMark,
};
use nsclass_shared::{api::ClassStatus, names::UNDO_ANNOTATION, text::first_few};
use serde_json::{Value, json};

use super::appliers::{Applied, PAUSED};
use crate::{
    classes::{
        classes,
        including::{RelatedClasses, warn_of},
        is_paused,
    },
    cluster::with_managers,
    managers::by_hand,
    output::{Output, Style},
};

pub(super) async fn run(client: &Client, name: &str, paused: bool, out: &mut Output) -> Result<ExitCode> {
    let result = pause_or_resume(client, name, paused, out).await;
    if let Ok(related) = RelatedClasses::list(client, name, out).await {
        name_including_classes(&related, name, result.is_ok().then_some(paused), out)?;
    }
    result.map(|()| ExitCode::SUCCESS)
}

async fn pause_or_resume(client: &Client, name: &str, paused: bool, out: &mut Output) -> Result<()> {
    let api = classes(client);
    let title = || format!("NamespaceClass {name}");
    let class = with_managers(client, &api, name).await.with_context(title)?;
    if !own_rollout(&class).is_set {
        check_inherited_rollout(client, &class, paused, out).await?;
    }

    let was_paused = is_paused(&class);
    let lifts_halt = !paused && has_halt_to_lift(&class);
    if !paused
        && !was_paused
        && !lifts_halt
        && let Some(status) = ClassStatus::of(&class)
        && let Some(halt) = status.halt()
    {
        bail!("resuming does not end this halt of NamespaceClass {name}. {halt}");
    }
    ensure!(
        was_paused != paused || lifts_halt,
        "NamespaceClass {name} is {} paused",
        if paused { "already" } else { "not" }
    );

    if was_paused != paused {
        api.patch(name, &by_hand(), &Patch::Merge(pause_patch(&class, paused))).await.with_context(title)?;
        if let Some(warning) = gitops_warning(&class, paused) {
            out.complain(Style::Warning, "warning", &warning);
        }
    }

    if lifts_halt {
        // The controller adds those again that still fail.
        let patch = Patch::Merge(json!({ "status": { "haltedBy": null } }));
        let patched = api.patch_status(name, &PatchParams::default(), &patch).await;
        let note = match patched {
            // Ending a pause needs no right on the status.
            Err(kube::Error::Api(status)) if was_paused && status.code == 403 => {
                "the rollout stays halted; to lift that, you need patch on namespaceclasses/status"
            }
            lifted => {
                until_written_again(&api, &lifted.with_context(title)?).await;
                "the rollout halts again while namespaces fail, or no canary has tried the edit"
            }
        };
        out.line(format!("{}: {note}", out.paint(Style::Warning, "Note")))?;
    }

    let verb = if paused { "paused" } else { "resumed" };
    out.data(&json!({ "class": name, "paused": paused }))?;
    out.line(format!("NamespaceClass {name} {verb}"))?;

    let related = RelatedClasses::with_includes(client, name).await;
    if !paused
        && let Ok(related) = related
        && let Some(part) = related.suspended_part(name)
    {
        out.line(format!("Its rollout still takes no step until you run nsclass resume {part}"))?;
    }
    Ok(())
}

fn has_halt_to_lift(class: &DynamicObject) -> bool {
    class.data["status"]["haltedBy"].is_array()
}

/// For a class without a `rollout` of its own, only its halt can be lifted. Setting `rollout.paused` in its spec would
/// replace the inherited rollout, with its canaries.
async fn check_inherited_rollout(client: &Client, class: &DynamicObject, paused: bool, out: &mut Output) -> Result<()> {
    let name = class.name_any();
    let related = RelatedClasses::with_includes(client, &name).await?;
    let source = related.require_rollout(&name)?;
    let inherited = format!("NamespaceClass {name} has no spec.rollout, so that of NamespaceClass {source} applies");

    let is_source_paused = related.paused_by(&name).is_some();
    if paused {
        ensure!(!is_source_paused, "{inherited}, which is already paused");
        bail!(
            "{inherited}. To pause all classes that have this rollout, run nsclass rollout pause {source}. \
             To stop only {name}, and its repairs too, run nsclass suspend {name}"
        );
    }

    if !is_source_paused {
        return out.line(inherited);
    }
    let remedy = format!("{inherited}, which is paused. To go on, run nsclass rollout resume {source}");
    ensure!(has_halt_to_lift(class), "{remedy}");
    out.line(remedy)
}

/// Says which of the including classes the command has reached. `paused` is `None` if it has failed.
fn name_including_classes(related: &RelatedClasses, name: &str, paused: Option<bool>, out: &mut Output) -> Result<()> {
    // A halt is in the status of each class, so a resume of this one does not lift it there.
    let is_reached = |other: &&str| {
        let stays_halted = paused != Some(true) && related.get(other).is_some_and(|other| has_halt_to_lift(&other));
        related.rollout_source(other).is_some_and(|source| source == name) && !stays_halted
    };
    let (reached, others): (Vec<&str>, Vec<&str>) = related.including(name).partition(is_reached);

    if paused.is_some() && !reached.is_empty() {
        out.line(format!("This also applies to the classes that have its rollout: {}", first_few(reached, ", ")))?;
    }
    warn_of(name, others, out);
    Ok(())
}

/// Also keeps the mark of an undo in effect. Whoever may pause a class has the rights for that.
pub(super) fn pause_patch(class: &DynamicObject, paused: bool) -> Value {
    let mut patch = json!({ "spec": { "rollout": { "paused": paused } } });
    if let Some(mark) = UndoMark::of(class) {
        patch["metadata"]["annotations"][UNDO_ANNOTATION] = mark.renewed().to_string().into();
    }
    patch
}

/// What to say if Git has the other value, or may have it.
fn gitops_warning(class: &DynamicObject, paused: bool) -> Option<String> {
    let applied = Applied::of(class)?;
    let verb = match applied.value(&PAUSED) {
        Some(in_git) if *in_git != paused => "manages",
        None if paused && applied.may_have_lost_pause(class) => "may manage",
        _ => return None,
    };
    let tool = applied.tool.name;
    let name = class.name_any();
    let suspend = format!(". To stop the rollout until then, run nsclass suspend {name}");
    Some(format!(
        "{tool} {verb} spec.rollout.paused of NamespaceClass {name}, and can take this back at any time. \
         Commit spec.rollout.paused: {paused}{}",
        if paused { &suspend } else { "" }
    ))
}

/// Gives the controller ten seconds to answer, so that the next `rollout status` does not report the old halt.
async fn until_written_again(api: &Api<DynamicObject>, class: &DynamicObject) {
    for _ in 0..50 {
        if !api.get(&class.name_any()).await.is_ok_and(|now| now.data["status"] == class.data["status"]) {
            return;
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}
