//! An edit of a class reaches its namespaces in steps (class.md C70 to C75).

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use kube::{
    Api, ResourceExt,
    api::{DeleteParams, ListParams, Patch, PatchParams, PostParams},
};
use nsclass_shared::{
    api::{ClassStatus, NamespaceClassRevision, get_condition},
    names::{REVISION_LABEL, SUSPEND_ANNOTATION},
};
use nsclass_testkit::{GENEROUS, Identity, OPERATOR_NAMESPACE, Program, ScratchDir, assets, eventually, holds_for};
use serde_json::{Value, json};

use crate::helpers::{
    classes::{Stage, class_says, config_map, follows, maps, says},
    plans::nsclass,
};

const SHORTS: [&str; 4] = ["canary", "a", "b", "c"];

/// A class whose items have this value, with `rollout`.
fn spec(value: &str, more: &[Value], rollout: &Value) -> Value {
    let mut resources = vec![config_map("one", &json!({ "v": value })), config_map("two", &json!({ "v": value }))];
    resources.extend(more.iter().cloned());
    json!({ "resources": resources, "rollout": rollout })
}

async fn open(prefix: &str, rollout: &Value) -> Result<Stage> {
    let world = Stage::open(prefix).await?;
    let class = world.class("std", spec("1", &[], rollout)).await?;
    for short in SHORTS {
        let namespace = world.namespace(short).of_class("std");
        let namespace = if short == "canary" { namespace.label("var.nsclass.io/stage", "canary") } else { namespace };
        namespace.create().await?;
    }
    for short in SHORTS {
        follows(&world, short, &class).await?;
    }
    class_says(&world, "std", |status| {
        ensure!(status.revision.is_some() && status.namespaces.total > 0, "it has no revision, or counts no namespace");
        Ok(())
    })
    .await?;
    Ok(world)
}

/// Waits until these namespaces have the value in both objects.
async fn have(world: &Stage, shorts: &[&str], value: &str) -> Result<()> {
    for short in shorts {
        eventually(format!("{short} has {value}"), async || {
            for name in ["one", "two"] {
                let data = maps(world, short).get(name).await?.data.context("no data")?;
                ensure!(data["v"] == value, "{name}: {data:?}");
            }
            Ok(())
        })
        .await?;
    }
    Ok(())
}

/// Runs `nsclass rollout` for the class; returns the exit code and the output.
async fn rollout(world: &Stage, command: &str) -> Result<(i32, String)> {
    nsclass(world.cp, &Identity::Admin, &["rollout", command, &world.name("std")]).await
}

/// Waits until the conditions `Ready`, `Reconciling` and `Stalled` of the class have these values.
async fn health(world: &Stage, expected: [&str; 3]) -> Result<ClassStatus> {
    class_says(world, "std", |status| {
        let said = ["Ready", "Reconciling", "Stalled"]
            .map(|kind| get_condition(&status.conditions, kind).map(|it| &*it.status));
        ensure!(said == expected.map(Some), "{status:?}");
        Ok(())
    })
    .await
}

/// Checks that exactly so many namespaces have the value now.
async fn ensure_count(world: &Stage, value: &str, expected: usize) -> Result<()> {
    let mut count = 0;
    for short in SHORTS {
        count += usize::from(maps(world, short).get("one").await?.data.context("no data")?["v"] == value);
    }
    ensure!(count == expected, "{count} namespaces have {value}");
    Ok(())
}

#[tokio::test]
async fn c70_c72_c74_a_failing_canary_halts_the_rollout_and_undo_takes_it_back() -> Result<()> {
    let canary = json!({ "canary": { "matchLabels": { "var.nsclass.io/stage": "canary" } }, "pause": "0s" });
    let world = open("c72", &canary).await?;
    let theirs = serde_json::from_value(config_map("new", &json!({})))?;
    maps(&world, "canary").create(&PostParams::default(), &theirs).await?;
    let mark = world.mark().await?;
    world.class("std", spec("2", &[config_map("new", &json!({}))], &canary)).await?;
    let status = class_says(&world, "std", |status| {
        let said = get_condition(&status.conditions, "RolledOut").context("no condition")?;
        ensure!(said.reason == "RolloutHalted", "{}: {}", said.reason, said.message);
        Ok(())
    })
    .await?;
    let said = &get_condition(&status.conditions, "RolledOut").context("no condition")?.message;
    says(said, &[&world.name("canary"), "nsclass rollout undo"])?;
    health(&world, ["False", "False", "True"]).await?;
    have(&world, &["canary"], "2").await?;

    // The others keep the previous revision, and are repaired to it.
    let changed = Patch::Merge(json!({ "data": { "v": "mine" } }));
    maps(&world, "a").patch("one", &PatchParams::default(), &changed).await?;
    have(&world, &["a", "b", "c"], "1").await?;
    world.namespace("late").of_class("std").create().await?;
    have(&world, &["late"], "1").await?;
    ensure!(world.asked(mark, "b").await?.writes().is_empty(), "{:?}", world.asked(mark, "b").await?);

    let (code, said) = rollout(&world, "status").await?;
    ensure!(code == 1, "{said}");
    let (_, said) = nsclass(world.cp, &Identity::Admin, &["explain", &world.name("b")]).await?;
    says(&said, &["an earlier one, until the rollout", "ok ConfigMap one"])?;
    let (code, said) = rollout(&world, "undo").await?;
    ensure!(code == 0, "{said}");
    have(&world, &SHORTS, "1").await?;
    let class = world.classes().get(&world.name("std")).await?;
    ensure!(class.data["spec"]["rollout"]["canary"] == canary["canary"], "the rollout was undone too");
    let (code, said) = rollout(&world, "status").await?;
    ensure!(code == 0, "{said}");
    Ok(())
}

#[tokio::test]
async fn c72_ending_the_pause_of_a_halted_rollout_needs_no_right_on_the_status() -> Result<()> {
    let paused = json!({ "canary": { "matchLabels": { "var.nsclass.io/stage": "canary" } }, "paused": true });
    let world = open("c72-rights", &paused).await?;
    let theirs = config_map("new", &json!({}));
    maps(&world, "canary").create(&PostParams::default(), &serde_json::from_value(theirs.clone())?).await?;
    world.class("std", spec("2", &[theirs], &paused)).await?;
    health(&world, ["False", "False", "True"]).await?;

    let (name, rbac) = (world.name("author"), "rbac.authorization.k8s.io");
    let allowed = json!({ "apiGroups": ["nsclass.io"], "resources": ["namespaceclasses"], "verbs": ["get", "patch"] });
    let (api_version, metadata) = (format!("{rbac}/v1"), json!({ "name": name }));
    let role = json!({ "apiVersion": api_version, "kind": "ClusterRole", "metadata": metadata, "rules": [allowed] });
    let binding = json!({
        "apiVersion": api_version, "kind": "ClusterRoleBinding", "metadata": metadata,
        "roleRef": { "apiGroup": rbac, "kind": "ClusterRole", "name": name }, "subjects": [{ "kind": "User", "name": name }],
    });
    world.cp.apply_yaml(&format!("{role}\n---\n{binding}")).await?;
    let author = Identity::user(&name, &[]);
    let classes = nsclass_testkit::World::on(world.cp.client(&author), "author").classes();
    eventually("the author has the rights", async || Ok(classes.get(&world.name("std")).await?)).await?;

    let resume = Program::named("nsclass").args(["rollout", "resume", &world.name("std")]);
    let resume = resume.env("KUBECONFIG", world.cp.kubeconfig(&name, &author)?).start().await?;
    ensure!(resume.wait(GENEROUS).await?.success(), "{}", resume.stderr()?);
    says(&resume.stdout()?, &["stays halted", "resumed"])?;
    let class = world.classes().get(&world.name("std")).await?;
    ensure!(class.data["spec"]["rollout"]["paused"] == false, "{}", class.data["spec"]);
    ensure!(class.data["status"]["haltedBy"] == json!([world.name("canary")]), "{}", class.data["status"]);
    Ok(())
}

#[tokio::test]
async fn c70_c71_two_edits_in_a_row_reach_all_and_leave_a_history() -> Result<()> {
    let steps = json!({ "steps": [1, "50%"], "pause": "0s" });
    let world = open("c70", &steps).await?;
    rollout(&world, "pause").await?;
    let mut paused = steps.clone();
    paused["paused"] = json!(true);
    for value in ["2", "3"] {
        world.class("std", spec(value, &[], &paused)).await?;
    }
    class_says(&world, "std", |status| {
        let said = get_condition(&status.conditions, "RolledOut").context("no condition")?;
        ensure!(said.reason == "RolloutPaused", "{}: {}", said.reason, said.message);
        Ok(())
    })
    .await?;
    have(&world, &SHORTS, "1").await?;
    rollout(&world, "resume").await?;
    have(&world, &SHORTS, "3").await?;
    let (code, said) = rollout(&world, "status").await?;
    ensure!(code == 0, "{said}");
    let (_, history) = rollout(&world, "history").await?;
    ensure!(history.lines().last().is_some_and(|last| last.trim().ends_with('4')), "{history}");

    // A class that is created again finds its history.
    let before = history.lines().count();
    world.delete_class("std").await?;
    let class = world.class("std", spec("1", &[], &json!({}))).await?;
    let of_class = class.name_any();
    eventually("the first revision is the last one again", async || {
        let (_, history) = rollout(&world, "history").await?;
        ensure!(history.lines().count() == before, "{of_class}: {history}");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c74_undo_takes_back_only_the_last_edit_also_if_it_has_no_revision() -> Result<()> {
    let steps = json!({ "steps": [1], "pause": "0s" });
    let world = open("c74-invalid", &steps).await?;
    let mut edit = spec("2", &[], &steps);
    world.class("std", edit.clone()).await?;
    have(&world, &SHORTS, "2").await?;
    health(&world, ["True", "False", "False"]).await?;
    edit["includes"] = json!(["absent"]);
    world.class("std", edit.clone()).await?;
    let (code, said) = rollout(&world, "undo").await?;
    ensure!(code == 0, "{said}");
    let again = Program::named("nsclass").args(["rollout", "undo", &world.name("std")]);
    let again = again.env("KUBECONFIG", world.cp.kubeconfig("c74-again", &Identity::Admin)?);
    says(&again.exits_with(2).await?, &["was undone already"])?;
    let now = world.classes().get(&world.name("std")).await?;
    let now = &now.data["spec"];
    ensure!(now["resources"] == edit["resources"] && now["includes"].is_null(), "{now}");
    Ok(())
}

#[tokio::test]
async fn c74_undo_outlasts_other_writes_but_overwrites_no_other_edit() -> Result<()> {
    let at_once = json!({ "steps": ["100%"], "pause": "0s" });
    let world = open("c74-race", &at_once).await?;
    let undo = async |rival: fn(usize) -> Value, code| {
        world.class("std", spec("2", &[], &at_once)).await?;
        have(&world, &SHORTS, "2").await?;
        let kubeconfig = crate::helpers::front::racing(world.client(), http::Method::PUT, rival).await?;
        let undo = Program::named("nsclass").args(["rollout", "undo", &world.name("std")]);
        undo.env("KUBECONFIG", kubeconfig.path()).exits_with(code).await?;
        anyhow::Ok(world.classes().get(&world.name("std")).await?)
    };
    let class = undo(|number| json!({ "metadata": { "annotations": { "seen": number.to_string() } } }), 0).await?;
    ensure!(class.annotations()["seen"] == "2", "{class:?}");
    have(&world, &SHORTS, "1").await?;
    let class = undo(|_| json!({ "spec": { "drift": "Report" } }), 2).await?;
    let now = &class.data["spec"];
    ensure!(now["drift"] == "Report" && now["resources"][0]["data"]["v"] == "2", "{now}");
    Ok(())
}

#[tokio::test]
async fn c125_a_promotion_is_refused_if_an_edit_overtakes_it() -> Result<()> {
    let canary = json!({ "canary": { "matchLabels": { "var.nsclass.io/stage": "canary" } }, "pause": "1h" });
    let world = open("c125-race", &canary).await?;
    world.class("std", spec("2", &[], &canary)).await?;
    have(&world, &["canary"], "2").await?;

    let rival = |_| json!({ "spec": { "rollout": { "pause": "2h" } } });
    let kubeconfig = crate::helpers::front::racing(world.client(), http::Method::PATCH, rival).await?;
    let promote = Program::named("nsclass").args(["rollout", "promote", &world.name("std"), "--full"]);
    says(&promote.env("KUBECONFIG", kubeconfig.path()).exits_with(2).await?, &["was not promoted"])
}

#[tokio::test]
async fn c74_undo_changes_no_class_that_is_no_longer_included() -> Result<()> {
    let world = Stage::open("c74-left").await?;
    let with = |value: &str| json!({ "resources": [config_map("one", &json!({ "v": value }))] });
    world.class("base", with("1")).await?;
    let including = json!({ "includes": [world.name("base")] });
    let revisions: Api<NamespaceClassRevision> = Api::namespaced(world.client(), OPERATOR_NAMESPACE);
    let of_class = ListParams::default().labels(&format!("{REVISION_LABEL}={}", world.name("std")));
    for (before, spec) in [including.clone(), with("own")].into_iter().enumerate() {
        world.class("std", spec).await?;
        eventually("the revision is stored", async || {
            ensure!(revisions.list(&of_class).await?.items.len() == before + 1);
            Ok(())
        })
        .await?;
    }
    let base = world.class("base", with("2")).await?;
    let (code, said) = rollout(&world, "undo").await?;
    ensure!(code == 0 && said.contains("no longer included"), "{said}");
    ensure!(world.classes().get(&world.name("std")).await?.data["spec"]["includes"] == including["includes"]);
    ensure!(world.classes().get(&world.name("base")).await?.metadata.generation == base.metadata.generation);
    Ok(())
}

#[tokio::test]
async fn c74_undo_restores_included_classes_but_not_those_of_a_gitops_tool() -> Result<()> {
    let world = Stage::open("c74").await?;
    let base = |value: &str| json!({ "resources": [config_map("one", &json!({ "v": value })), config_map("two", &json!({ "v": value }))] });
    world.class("base", base("1")).await?;
    let including = json!({ "includes": [world.name("base")] });
    world.class("other", including.clone()).await?;
    let class = world.class("std", including).await?;
    world.namespace("a").of_class("std").create().await?;
    follows(&world, "a", &class).await?;
    let first = class_says(&world, "std", |status| status.revision.map(drop).context("no revision")).await?.revision;
    world.class("base", base("2")).await?;
    have(&world, &["a"], "2").await?;
    class_says(&world, "std", |status| {
        ensure!(status.revision.is_some() && status.revision != first, "{:?}", status.revision);
        Ok(())
    })
    .await?;
    let (code, said) = rollout(&world, "undo").await?;
    says(
        &said,
        &[&format!("NamespaceClass {} restored", world.name("base")), &world.name("other"), "also included by"],
    )?;
    ensure!(code == 0, "{said}");
    have(&world, &["a"], "1").await?;

    // Argo CD would undo the change.
    let mut with_new_item = base("3");
    with_new_item["resources"].as_array_mut().context("no items")?.push(json!({
        "apiVersion": "v1", "kind": "ServiceAccount", "metadata": { "name": "added" },
    }));
    let apply = json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "spec": with_new_item,
        "metadata": { "name": world.name("base"), "annotations": { "argocd.argoproj.io/sync-options": "Prune=false" } },
    });
    let params = PatchParams::apply("argocd-controller").force();
    world.classes().patch(&world.name("base"), &params, &Patch::Apply(&apply)).await?;
    have(&world, &["a"], "3").await?;
    let kubeconfig = world.cp.kubeconfig("c74-gitops", &Identity::Admin)?;
    let undo = Program::named("nsclass").args(["rollout", "undo", &world.name("std")]);
    let undo = undo.env("KUBECONFIG", &kubeconfig).start().await?;
    ensure!(undo.wait(GENEROUS).await?.code() == Some(1), "{}", undo.stderr()?);
    let allow = format!("nsclass allow-removals {}", world.name("std"));
    says(&undo.stderr()?, &["Argo CD manages NamespaceClass", "Revert the commit", "v: \"3\"", &allow])?;
    says(&undo.stderr()?, &["gave the controller rights, keep them"])?;
    let printed: Value = serde_saphyr::from_str(&undo.stdout()?)?;
    ensure!(printed["metadata"] == apply["metadata"], "{printed}");
    ensure!(printed["spec"]["resources"] == base("1")["resources"], "{printed}");
    have(&world, &["a"], "3").await?;

    // The class moves to Helm, and the field manager of Argo CD keeps its annotation.
    let helm = PatchParams { field_manager: Some("helm".to_owned()), ..PatchParams::default() };
    world.classes().patch(&world.name("base"), &helm, &Patch::Merge(json!({ "spec": base("4") }))).await?;
    have(&world, &["a"], "4").await?;
    let undo = Program::named("nsclass").args(["rollout", "undo", &world.name("std")]).env("KUBECONFIG", &kubeconfig);
    let said = undo.clone().exits_with(1).await?;
    let patch =
        said.split_once("--patch='").and_then(|(_, rest)| rest.split_once('\'')).with_context(|| said.clone())?;
    let patch = Patch::Json::<()>(serde_json::from_str(patch.0)?);
    world.classes().patch(&world.name("base"), &PatchParams::default(), &patch).await?;
    says(&undo.exits_with(0).await?, &["restored", "helm applies", "Correct its file"])?;
    have(&world, &["a"], "3").await
}

#[tokio::test]
async fn c74_undo_skips_an_edit_that_was_corrected_at_its_canary() -> Result<()> {
    let canary = json!({ "canary": { "matchLabels": { "var.nsclass.io/stage": "canary" } }, "pause": "1h" });
    let world = open("c74-skip", &canary).await?;
    let (name, kubeconfig) = (world.name("std"), world.cp.kubeconfig("c74-skip", &Identity::Admin)?);
    let run = async |line: String, code| {
        let command = Program::named("nsclass").arg("rollout").args(line.split(' '));
        command.env("KUBECONFIG", &kubeconfig).exits_with(code).await
    };
    says(&run(format!("undo {name}"), 2).await?, &["no earlier revision whose rollout has finished"])?;
    let base =
        async |value: &str| world.class("base", json!({ "resources": spec(value, &[], &canary)["resources"] })).await;
    let included = base("1").await?.name_any();
    let first = health(&world, ["True", "False", "False"]).await?.revision;
    world.class("std", json!({ "includes": [included], "rollout": canary })).await?;
    class_says(&world, "std", |status| (status.revision != first).then_some(()).context("no new revision")).await?;
    run(format!("promote {name} --full"), 0).await?;
    for value in ["broken", "corrected"] {
        base(value).await?;
        have(&world, &["canary"], value).await?;
    }
    run(format!("promote {name} --revision 4 --full"), 0).await?;

    let history: Value = serde_json::from_str(&run(format!("history {name} -o json"), 0).await?)?;
    let finished: Vec<_> = history["revisions"].as_array().into_iter().flatten().map(|row| &row["finished"]).collect();
    ensure!(finished == [true, true, false, true], "{history}");
    says(&run(format!("undo {included}"), 2).await?, &["did not finish", &format!("nsclass rollout undo {name}")])?;
    says(&run(format!("undo {name} --to-revision 3 --dry-run"), 0).await?, &["does not lift the pace"])?;
    says(&run(format!("undo {name}"), 0).await?, &["Revision 3 (", "is skipped", "revision 2 ("])?;
    have(&world, &["canary"], "1").await
}

#[tokio::test]
async fn c74_after_an_edit_during_an_undo_the_next_undo_restores_the_same_revision() -> Result<()> {
    let canary = json!({ "canary": { "matchLabels": { "var.nsclass.io/stage": "canary" } }, "pause": "1h" });
    let world = open("c74-again", &canary).await?;
    let name = world.name("std");
    world.class("std", spec("broken", &[], &canary)).await?;
    have(&world, &["canary"], "broken").await?;
    nsclass(world.cp, &Identity::Admin, &["rollout", "promote", &name, "--full"]).await?;
    have(&world, &SHORTS, "broken").await?;
    health(&world, ["True", "False", "False"]).await?;
    for edit in ["other", "broken"] {
        let (code, said) = rollout(&world, "undo").await?;
        ensure!(code == 0 && !said.contains("does not lift the pace"), "{said}");
        have(&world, &["canary"], "1").await?;
        world.class("std", spec(edit, &[], &canary)).await?;
        have(&world, &["canary"], edit).await?;
    }
    Ok(())
}

#[tokio::test]
async fn c74_an_edit_stays_taken_back_if_the_history_of_the_class_lacks_its_undo() -> Result<()> {
    let steps = json!({ "pause": "0s" });
    let world = open("c74-unseen", &steps).await?;
    let (name, kubeconfig) = (world.name("std"), world.cp.kubeconfig("c74-unseen", &Identity::Admin)?);
    let run = async |line: String, code| {
        Program::named("nsclass").args(line.split(' ')).env("KUBECONFIG", &kubeconfig).exits_with(code).await
    };
    world.class("std", spec("broken", &[], &steps)).await?;
    run(format!("rollout status {name}"), 0).await?;

    // The controller stores no revision of a suspended class that has a rollout.
    run(format!("suspend {name}"), 0).await?;
    health(&world, ["False", "False", "False"]).await?;
    run(format!("rollout undo {name}"), 0).await?;
    for edit in ["other", "third"] {
        world.class("std", spec(edit, &[], &steps)).await?;
    }
    run(format!("resume {name}"), 0).await?;
    run(format!("rollout status {name}"), 0).await?;
    says(&run(format!("rollout undo {name} --dry-run"), 0).await?, &["revision 1 ("])?;
    says(&run(format!("rollout undo {name} --to-revision 2"), 0).await?, &["does not lift the pace"])?;
    have(&world, &SHORTS, "broken").await?;

    // For the including class, the undo of an included one can make a revision that it has never had.
    let base =
        async |value| world.class("base", json!({ "resources": [config_map("base", &json!({ "v": value }))] })).await;
    let included = base("good").await?.name_any();
    run(format!("rollout status {included}"), 0).await?;
    base("bad").await?;
    let mut including = spec("4", &[], &steps);
    including["includes"] = json!([included]);
    world.class("std", including).await?;
    run(format!("rollout status {included}"), 0).await?;
    run(format!("rollout undo {included}"), 0).await?;
    run(format!("rollout status {included}"), 0).await?;
    says(&run(format!("rollout undo {name}"), 2).await?, &[&included, "was taken back"])
}

#[tokio::test]
async fn c74_a_client_side_apply_can_remove_a_field_that_an_undo_has_brought_back() -> Result<()> {
    let world = Stage::open("c74-client").await?;
    let (name, kubeconfig) = (world.name("std"), world.cp.kubeconfig("c74-client", &Identity::Admin)?);
    let (dir, kubectl) = (ScratchDir::new("nsclass-c74-")?, assets::find(&assets::KUBECTL)?.join("kubectl"));
    let apply = async |spec: Value| {
        let class = json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": name }, "spec": spec });
        std::fs::write(dir.path().join("class.json"), class.to_string())?;
        let mut command = tokio::process::Command::new(&kubectl);
        command.args(["apply", "-f", "class.json"]).current_dir(dir.path());
        let output = command.env("KUBECONFIG", &kubeconfig).env("HOME", dir.path()).output().await?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let (code, said) = rollout(&world, "status").await?;
        ensure!(code == 0, "{said}");
        Ok(())
    };
    let includes = async || anyhow::Ok(world.classes().get(&name).await?.data["spec"]["includes"].clone());
    let base = world.class("base", json!({ "resources": [config_map("base", &json!({}))] })).await?.name_any();
    let edited = json!({ "resources": [config_map("one", &json!({}))] });
    apply(json!({ "includes": [base], "resources": edited["resources"] })).await?;
    apply(edited.clone()).await?;
    let (code, said) = rollout(&world, "undo").await?;
    ensure!(code == 0 && includes().await? == json!([base]), "{said}");
    apply(edited).await?;
    ensure!(includes().await?.is_null(), "the class still includes {base}");
    Ok(())
}

#[tokio::test]
async fn c47_an_undo_of_a_class_that_adopts_keeps_the_pace() -> Result<()> {
    let world = open("c47-adopts", &json!({})).await?;
    let resources = &spec("2", &[], &json!({}))["resources"];
    world.class("std", json!({ "resources": resources, "adoption": "Adopt" })).await?;
    have(&world, &SHORTS, "2").await?;
    says(&rollout(&world, "undo").await?.1, &["may have adopted", "nsclass allow-removals"])?;
    let class = world.classes().get(&world.name("std")).await?;
    ensure!(!class.annotations().contains_key("nsclass.io/undo"), "{:?}", class.annotations());
    Ok(())
}

#[tokio::test]
async fn c74_pause_and_resume_warn_if_git_has_the_other_value() -> Result<()> {
    let world = Stage::open("c74-pause").await?;
    let (name, kubeconfig) = (world.name("std"), world.cp.kubeconfig("c74-pause", &Identity::Admin)?);
    for (in_git, command, warning) in [
        (json!({}), "pause", None),
        (
            json!({ "paused": false }),
            "pause",
            Some("paused: true. To stop the rollout until then, run nsclass suspend"),
        ),
        (json!({ "paused": true }), "resume", Some("Commit spec.rollout.paused: false")),
    ] {
        let (metadata, spec) = (json!({ "name": name }), spec("1", &[], &in_git));
        let class = json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": metadata, "spec": spec });
        world.classes().patch(&name, &PatchParams::apply("kustomize-controller").force(), &Patch::Apply(class)).await?;
        let run =
            Program::named("nsclass").args(["rollout", command, &name]).env("KUBECONFIG", &kubeconfig).start().await?;
        ensure!(run.wait(GENEROUS).await?.success(), "{}", run.stderr()?);
        let said = run.stderr()?;
        ensure!(warning.map_or(said.is_empty(), |warning| said.contains(warning)), "{in_git}: {said}");
        ensure!(world.classes().get(&name).await?.data["spec"]["rollout"]["paused"] == (command == "pause"));
    }
    // The command owns the field now.
    let run =
        Program::named("nsclass").args(["rollout", "pause", &name]).env("KUBECONFIG", &kubeconfig).start().await?;
    ensure!(run.wait(GENEROUS).await?.success(), "{}", run.stderr()?);
    says(&run.stderr()?, &["may manage spec.rollout.paused"])?;
    Ok(())
}

#[tokio::test]
async fn c39_a_rollout_takes_no_step_while_an_included_class_is_suspended() -> Result<()> {
    let world = open("c39-rollout", &json!({ "steps": [1], "pause": "1h" })).await?;
    world.class("base", json!({ "resources": [config_map("base", &json!({}))] })).await?;
    let edit = async |pause: &str| {
        let mut spec = spec("2", &[], &json!({ "steps": [1], "pause": pause, "maxFailing": 4 }));
        spec["includes"] = json!([world.name("base")]);
        world.class("std", spec).await
    };
    let suspend = async |value: Value| {
        let patch = Patch::Merge(json!({ "metadata": { "annotations": { SUSPEND_ANNOTATION: value } } }));
        world.classes().patch(&world.name("base"), &PatchParams::default(), &patch).await
    };
    edit("1h").await?;
    eventually("one namespace has the edit", async || ensure_count(&world, "2", 1).await).await?;
    suspend(json!("true")).await?;
    edit("0s").await?;
    holds_for(Duration::from_secs(11), "the rollout stays at its step", async || {
        let status = health(&world, ["False", "False", "False"]).await?;
        ensure!(status.rollout.as_ref().is_some_and(|progress| progress.step == 1), "{status:?}");
        Ok(())
    })
    .await?;
    let (code, said) = rollout(&world, "status").await?;
    ensure!(code == 1 && said.contains(SUSPEND_ANNOTATION), "{said}");
    suspend(Value::Null).await?;
    health(&world, ["True", "False", "False"]).await?;
    ensure_count(&world, "2", 4).await
}

#[tokio::test]
async fn c75_ready_and_rollout_status_wait_until_every_namespace_has_the_edit() -> Result<()> {
    let world = Stage::open("c75").await?;
    let class = |count: usize| {
        let items: Vec<Value> = (0..count).map(|n| config_map(&format!("m{n}"), &json!({}))).collect();
        json!({ "resources": items, "namespaceSelector": { "matchLabels": { "var.nsclass.io/test": "c75" } } })
    };
    let all_have = async |count: usize| {
        for short in SHORTS {
            let found =
                maps(&world, short).list(&ListParams::default().labels("nsclass.io/managed")).await?.items.len();
            ensure!(found == count, "{short} has {found} of {count} objects");
        }
        Ok(())
    };
    for short in SHORTS {
        world.namespace(short).label("var.nsclass.io/test", "c75").create().await?;
    }
    for count in [10, 20] {
        world.class("std", class(count)).await?;
        let ready = async {
            health(&world, ["True", "False", "False"]).await?;
            all_have(count).await
        };
        let status = async {
            let (code, said) = rollout(&world, "status").await?;
            ensure!(code == 0, "{said}");
            all_have(count).await
        };
        tokio::try_join!(ready, status)?;
    }

    let theirs = serde_json::from_value(config_map("m20", &json!({})))?;
    maps(&world, "a").create(&PostParams::default(), &theirs).await?;
    world.class("std", class(21)).await?;
    let (code, said) = rollout(&world, "status").await?;
    ensure!(code == 1 && said.contains("(NotOwned)"), "{said}");
    world.class("std", json!({ "includes": [world.name("missing")] })).await?;
    let (code, said) = rollout(&world, "status").await?;
    ensure!(code == 1 && said.contains("does not exist"), "{said}");
    health(&world, ["False", "False", "True"]).await.map(drop)
}

#[tokio::test]
async fn c71_a_class_that_is_created_again_continues_its_rollout() -> Result<()> {
    let steps = json!({ "steps": [1], "pause": "1h" });
    let world = open("c71-again", &steps).await?;
    world.class("std", spec("2", &[], &steps)).await?;
    let before = health(&world, ["Unknown", "True", "False"]).await?.rollout.context("no rollout")?;
    eventually("one namespace has the edit", async || ensure_count(&world, "2", 1).await).await?;
    create_again(&world, spec("2", &[], &steps)).await?;
    let after = health(&world, ["Unknown", "True", "False"]).await?.rollout.context("no rollout")?;
    ensure!((after.previous, after.step, after.below) == (before.previous, 1, before.below), "{after:?}");
    for short in SHORTS {
        world.ready(short, "std").await?;
    }
    ensure_count(&world, "2", 1).await?;

    create_again(&world, spec("1", &[], &steps)).await?;
    health(&world, ["True", "False", "False"]).await?;
    ensure_count(&world, "1", 4).await
}

async fn create_again(world: &Stage, spec: Value) -> Result<()> {
    world.delete_class("std").await?;
    eventually("the class is deleted", async || {
        ensure!(world.classes().get_opt(&world.name("std")).await?.is_none(), "it still exists");
        Ok(())
    })
    .await?;
    world.class("std", spec).await.map(drop)
}

#[tokio::test]
async fn c71_the_last_ten_revisions_are_kept_and_those_that_namespaces_have() -> Result<()> {
    let paused = json!({ "steps": [1], "paused": true });
    let world = open("c71-kept", &paused).await?;
    let class = world.name("std");
    for number in 2..=12 {
        world.class("std", spec(&number.to_string(), &[], &paused)).await?;
        class_says(&world, "std", |status| {
            ensure!(status.observed_generation == Some(number));
            Ok(())
        })
        .await?;
    }

    let revisions: Api<NamespaceClassRevision> = Api::namespaced(world.client(), OPERATOR_NAMESPACE);
    let kept = revisions.list(&ListParams::default().labels(&format!("{REVISION_LABEL}={class}"))).await?;
    let deleted: Vec<i64> = (1..=12).filter(|number| kept.iter().all(|stored| stored.spec.number != *number)).collect();
    ensure!(deleted == [2]);
    Ok(())
}

#[tokio::test]
async fn c71_a_deleted_revision_is_recorded_again() -> Result<()> {
    let world = open("c71-deleted", &json!({ "steps": [1], "pause": "1h" })).await?;
    let revisions: Api<NamespaceClassRevision> = Api::namespaced(world.client(), OPERATOR_NAMESPACE);
    let own = ListParams::default().labels(&format!("{REVISION_LABEL}={}", world.name("std")));
    let first = revisions.list(&own).await?.items.pop().context("no revision")?;
    revisions.delete(&first.name_any(), &DeleteParams::default()).await?;
    eventually("the revision is back", async || {
        let again = revisions.get(&first.name_any()).await?;
        ensure!(again.uid() != first.uid() && again.spec.classes == first.spec.classes, "{again:?}");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c71_characters_that_the_api_server_escapes_stop_no_rollout_and_no_undo() -> Result<()> {
    let (steps, value) = (json!({ "steps": [1], "pause": "0s" }), "a && b > c < d \\u0026 é");
    let world = open("c71-escapes", &steps).await?;
    for value in [value, "plain"] {
        world.class("std", spec(value, &[], &steps)).await?;
        have(&world, &SHORTS, value).await?;
        health(&world, ["True", "False", "False"]).await?;
    }

    let (code, said) = rollout(&world, "undo").await?;
    ensure!(code == 0, "{said}");
    have(&world, &SHORTS, value).await?;
    health(&world, ["True", "False", "False"]).await?;
    Ok(())
}

#[tokio::test]
async fn c74_a_second_undo_changes_nothing_and_the_tool_that_applied_the_class_still_can() -> Result<()> {
    let world = Stage::open("c74-twice").await?;
    let (name, kubeconfig) = (world.name("std"), world.cp.kubeconfig("c74-twice", &Identity::Admin)?);
    let run = async |line: &str, code| {
        let command = Program::named("nsclass").arg("rollout").args(line.split(' ')).arg(&name);
        command.env("KUBECONFIG", &kubeconfig).exits_with(code).await
    };
    let apply = async |value: &str| {
        let metadata = json!({ "name": name, "labels": { "chart": "teams" } });
        let spec = spec(value, &[], &json!({ "steps": [1], "pause": "1h" }));
        let class = json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": metadata, "spec": spec });
        world.classes().patch(&name, &PatchParams::apply("helm"), &Patch::Apply(class)).await
    };
    let has = async |value: &str| {
        let class = world.classes().get(&name).await?;
        ensure!(
            class.data["spec"]["resources"][0]["data"]["v"] == value && class.labels().contains_key("chart"),
            "{class:?}"
        );
        Ok(())
    };
    apply("good").await?;
    for short in ["a", "b"] {
        world.namespace(short).of_class("std").create().await?;
    }
    health(&world, ["True", "False", "False"]).await?;
    have(&world, &["a", "b"], "good").await?;
    apply("bad").await?;
    let bad = health(&world, ["Unknown", "True", "False"]).await?.revision.context("no revision")?;
    says(&run("history", 0).await?, &[&format!("2          {bad}")])?;
    run("promote --revision 2 --full", 0).await?;
    says(&run("status", 0).await?, &[&format!("Revision 2 ({bad})")])?;

    says(&run("undo --dry-run", 0).await?, &["restored (dry run)", "revision 1 ("])?;
    has("bad").await?;

    // Another client sets a field while the undo hands its own fields to Helm.
    let rival = |_| json!({ "metadata": { "annotations": { "seen": "true" } } });
    let racing = crate::helpers::front::racing(world.client(), http::Method::PATCH, rival).await?;
    let undo = Program::named("nsclass").args(["rollout", "undo", &name]);
    says(&undo.env("KUBECONFIG", racing.path()).exits_with(0).await?, &["helm applies"])?;
    says(&json!(world.classes().get(&name).await?.managed_fields()).to_string(), &["f:seen"])?;

    says(&run("undo", 2).await?, &["was taken back", "--to-revision 2"])?;
    health(&world, ["Unknown", "True", "False"]).await?;
    says(&run("undo", 2).await?, &["nsclass rollout promote"])?;
    has("good").await?;
    run(&format!("undo --to-revision {bad}"), 0).await?;
    has("bad").await?;
    apply("corrected").await?;
    has("corrected").await
}

#[tokio::test]
async fn c72_c74_c131_a_canary_with_an_old_failure_still_judges_edits_and_an_undo_skips_none() -> Result<()> {
    let world = Stage::open("c131").await?;
    let canary = json!({ "canary": { "matchLabels": { "var.nsclass.io/stage": "canary" } }, "pause": "0s" });
    let spec = |taken: &str, own: Value| json!({ "rollout": canary, "resources": [config_map("taken", &json!({ "v": taken })), config_map("own", &own)] });
    let halts_with = async |words: &str| {
        class_says(&world, "std", |status| says(status.halt().context("it is not halted")?, &[words])).await
    };
    world.namespace("canary").label("var.nsclass.io/stage", "canary").create().await?;
    let of_team = Patch::Apply(config_map("taken", &json!({ "v": "team" })));
    maps(&world, "canary").patch("taken", &PatchParams::apply("team"), &of_team).await?;
    let first = world.class("std", spec("1", json!({ "v": "1" }))).await?;
    world.join("canary", "std").await?;
    world.namespace("a").of_class("std").create().await?;
    world.not_ready("canary", "NotOwned").await?;
    follows(&world, "a", &first).await?;
    health(&world, ["False", "False", "False"]).await?;

    world.class("std", spec("1", json!({ "not a key": "2" }))).await?;
    halts_with("has begun to fail with ConfigMap own (InvalidManifest)").await?;
    world.class("std", spec("2", json!({ "v": "1" }))).await?;
    halts_with("cannot apply ConfigMap taken (NotOwned)").await?;
    let mut good = spec("1", json!({ "v": "2" }));
    follows(&world, "a", &world.class("std", good.clone()).await?).await?;

    let undo = Program::named("nsclass").args(["rollout", "undo", &world.name("std"), "--dry-run"]);
    let undo = undo.env("KUBECONFIG", world.cp.kubeconfig("c131", &Identity::Admin)?);
    says(&undo.clone().exits_with(0).await?, &["The last edit is ", "  ConfigMap own changes"])?;
    good["rollout"]["pause"] = json!("1h");
    world.class("std", good).await?;
    says(&undo.exits_with(2).await?, &["changed only rollout", "--to-revision 1", "  ConfigMap own changes"])
}
