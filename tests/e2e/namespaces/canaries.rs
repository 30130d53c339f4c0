//! A rollout waits for the health of its canaries, and the commands count including classes (class.md C75, C78).

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::{ConfigMap, Event};
use kube::{
    Api, ResourceExt,
    api::{DynamicObject, ListParams, Patch, PatchParams},
};
use nsclass_shared::api::{ClassStatus, get_condition};
use nsclass_testkit::{ControlPlane, Identity, Operator, OperatorOptions, Program, World, eventually, holds_for};
use serde_json::{Value, json};

use crate::helpers::{
    classes::{Stage, class_says, config_map, follows, items, objects, of_controller, says},
    plans::nsclass,
};

const GAUGES: &str = "
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: gauges.canaries.example.com }
spec:
  group: canaries.example.com
  scope: Namespaced
  names: { kind: Gauge, plural: gauges }
  versions:
  - name: v1
    served: true
    storage: true
    subresources: { status: {} }
    schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
";
/// The controller reads the objects of canaries every five seconds.
const TWO_READS: Duration = Duration::from_secs(11);

fn rollout(pause: &str) -> Value {
    json!({ "canary": { "matchLabels": { "var.nsclass.io/stage": "canary" } }, "pause": pause })
}

fn spec(value: u8, timeout: &str, pause: &str) -> Value {
    let metadata =
        json!({ "name": "g", "annotations": { "nsclass.io/wait-for": "Ready", "nsclass.io/wait-timeout": timeout } });
    let gauge = json!({ "apiVersion": "canaries.example.com/v1", "kind": "Gauge", "metadata": metadata, "spec": { "v": value } });
    json!({ "resources": [gauge], "rollout": rollout(pause) })
}

/// Gives the namespace `canary` and these others the class `std`.
async fn fill(cp: &ControlPlane, world: &World, spec: Value, others: &[&str]) -> Result<()> {
    cp.apply_yaml(GAUGES).await?;
    let class = world.class("std", spec).await?;
    world.namespace("canary").of_class("std").label("var.nsclass.io/stage", "canary").create().await?;
    for short in others {
        world.namespace(short).of_class("std").create().await?;
        follows(world, short, &class).await?;
    }
    follows(world, "canary", &class).await.map(drop)
}

fn gauges(world: &World, short: &str) -> Api<DynamicObject> {
    objects(world, short, "canaries.example.com/v1", "Gauge", "gauges")
}

async fn has(world: &World, short: &str, value: u8) -> Result<()> {
    let gauge = gauges(world, short).get("g").await?;
    ensure!(gauge.data["spec"]["v"] == value, "{short}: {}", gauge.data);
    Ok(())
}

async fn report(world: &World, status: &str, message: &str) -> Result<()> {
    let conditions = json!([{ "type": "Ready", "status": status, "reason": "Probed", "message": message }]);
    let patch = Patch::Merge(json!({ "status": { "conditions": conditions } }));
    Ok(gauges(world, "canary").patch_status("g", &PatchParams::default(), &patch).await.map(drop)?)
}

async fn rolled_out(world: &World, reason: &str, words: &str) -> Result<ClassStatus> {
    class_says(world, "std", |status| {
        let said = get_condition(&status.conditions, "RolledOut").context("no condition")?;
        ensure!(said.reason == reason && said.message.contains(words), "{}: {}", said.reason, said.message);
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c78_an_unhealthy_canary_halts_the_rollout_until_it_recovers_and_no_other_namespace_counts() -> Result<()> {
    let world = Stage::open("c78-halt").await?;
    fill(world.cp, &world, spec(1, "3s", "0s"), &["other"]).await?;
    report(&world, "False", "no such path").await?;
    let class = world.class("std", spec(2, "3s", "0s")).await?;
    rolled_out(&world, "RolloutHalted", r#"Ready=False with the reason "Probed": "no such path""#).await?;
    follows(&world, "canary", &class).await?;
    let (code, said) = nsclass(world.cp, &Identity::Admin, &["rollout", "status", &class.name_any()]).await?;
    ensure!(code == 1 && said.contains("no such path"), "{said}");

    let (code, said) = nsclass(world.cp, &Identity::Admin, &["explain", &world.name("canary")]).await?;
    ensure!(code == 1 && said.contains("!! Rollout halted: Gauge g"), "{said}");

    let (mark, mut attempt) = (world.mark().await?, 0);
    holds_for(TWO_READS, "the other namespace keeps its revision", async || {
        attempt += 1;
        report(&world, "False", &format!("attempt {attempt}")).await?;
        has(&world, "other", 1).await
    })
    .await?;
    let writes = of_controller(&world.cp.audit().since(mark).await?).writes();
    ensure!(
        writes.named(&class.name_any()).is_empty() && writes.in_namespace(&world.name("canary")).is_empty(),
        "{writes}"
    );
    ensure!(world.asked(mark, "other").await?.is_empty(), "{}", world.asked(mark, "other").await?);

    let halts = ListParams::default().fields(&format!("reason=RolloutHalted,involvedObject.name={}", class.name_any()));
    eventually("the halt has one event", async || {
        let events = Api::<Event>::namespaced(world.client(), "default").list(&halts).await?.items;
        ensure!(matches!(&events[..], [only] if only.series.is_none()), "{events:?}");
        Ok(())
    })
    .await?;

    let label = async |stage: &str| {
        let patch = Patch::Merge(json!({ "metadata": { "labels": { "var.nsclass.io/stage": stage } } }));
        world.namespaces().patch(&world.name("canary"), &PatchParams::default(), &patch).await
    };
    label("other").await?;
    rolled_out(&world, "RolloutHalted", "is no longer a canary").await?;
    label("canary").await?;
    report(&world, "True", "").await?;
    let status = rolled_out(&world, "RolledOut", "").await?;
    ensure!(get_condition(&status.conditions, "CanariesHealthy").is_none(), "{status:?}");
    eventually("the other namespace gets the edit", async || has(&world, "other", 2).await).await?;
    let mark = world.mark().await?;
    holds_for(TWO_READS, "nothing is read any more", async || {
        let asked = world.asked(mark, "canary").await?;
        ensure!(asked.is_empty(), "{asked}");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c78_the_wait_ends_a_pause_survives_a_restart_begins_again_with_an_edit_and_holds_no_undo() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let (operator, world) = (Operator::start(&cp, OperatorOptions::default()).await?, World::new(&cp, "c78"));
    fill(&cp, &world, spec(1, "1h", "1h"), &[]).await?;
    report(&world, "True", "").await?;
    world.class("std", spec(2, "1h", "1h")).await?;
    rolled_out(&world, "RollingOut", "the next step begins").await?;
    let waits_since = async |words: &str| {
        let status = rolled_out(&world, "RollingOut", words).await?;
        ensure!(status.rollout.as_ref().is_some_and(|progress| progress.ready_since.is_none()), "{status:?}");
        Ok(get_condition(&status.conditions, "CanariesHealthy").context("no condition")?.last_transition_time.0)
    };
    report(&world, "False", "").await?;
    let first = waits_since("Ready=False").await?;

    operator.kill_for_good(&cp).await?;
    report(&world, "Unknown", "").await?;
    // Conditions have whole seconds.
    tokio::time::sleep(Duration::from_secs(1)).await;
    let _operator = Operator::start(&cp, OperatorOptions::default()).await?;
    ensure!(waits_since("Ready=Unknown").await? == first);

    world.class("std", spec(3, "1h", "1h")).await?;
    ensure!(waits_since("Ready=Unknown").await? > first);
    has(&world, "canary", 3).await?;
    world.class("std", spec(1, "1h", "1h")).await?;
    rolled_out(&world, "RolledOut", "").await?;
    eventually("the canary has the first revision", async || has(&world, "canary", 1).await).await
}

#[tokio::test]
async fn c50_c72_a_rollout_that_a_missing_role_has_halted_finishes_when_the_role_comes() -> Result<()> {
    let world = Stage::open("c72-role").await?;
    let (version, role) = ("rbac.authorization.k8s.io/v1", world.name("late"));
    let with = |role: &str| {
        let binding = json!({
            "apiVersion": version, "kind": "RoleBinding", "metadata": { "name": "team" }, "subjects": [{ "kind": "Group", "name": "devs" }],
            "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role },
        });
        json!({ "resources": [binding], "rollout": rollout("0s") })
    };
    fill(world.cp, &world, with("view"), &["other"]).await?;
    let class = world.class("std", with(&role)).await?;
    rolled_out(&world, "RolloutHalted", "").await?;
    world
        .cp
        .apply_yaml(&json!({ "apiVersion": version, "kind": "ClusterRole", "metadata": { "name": role } }).to_string())
        .await?;
    follows(&world, "other", &class).await.map(drop)
}

#[tokio::test]
async fn c75_the_status_of_a_class_counts_the_namespaces_of_those_that_include_it() -> Result<()> {
    let world = Stage::open("c75-includes").await?;
    let base = async |value: &str| world.class("base", items(&[config_map("a", &json!({ "v": value }))])).await;
    let name = base("1").await?.name_any();
    fill(world.cp, &world, json!({ "includes": [name], "rollout": rollout("0s") }), &["other"]).await?;
    let status = async || nsclass(world.cp, &Identity::Admin, &["rollout", "status", &name]).await;
    base("{{ .Namespace.Labels.absent }}").await?;
    let (code, said) = status().await?;
    ensure!(code == 1 && !said.contains("all namespaces have"), "{said}");
    says(
        &said,
        &[&format!(
            "{}, which includes it: Rollout halted: {} lacks the label absent.",
            world.name("std"),
            world.name("canary")
        )],
    )?;
    base("2").await?;
    let (code, said) = status().await?;
    let map = objects(&world, "other", "v1", "ConfigMap", "configmaps").get("a").await?;
    ensure!(code == 0 && map.data["data"]["v"] == "2", "{said}");
    let kubeconfig = world.cp.kubeconfig("c75-includes", &Identity::Admin)?;
    for (command, code) in [(["rollout", "pause", &name], 2), (["allow-removals", "--for=0s", &name], 0)] {
        let said = Program::named("nsclass").args(command).env("KUBECONFIG", &kubeconfig).exits_with(code).await?;
        says(&said, &[&format!("run it for each: {}", world.name("std"))])?;
    }
    Ok(())
}

/// Writes the class `base`, which has canaries and a pause of an hour.
async fn write_base(world: &World, value: &str) -> Result<DynamicObject> {
    let resources = [config_map("a", &json!({ "v": value }))];
    world.class("base", json!({ "resources": resources, "rollout": rollout("1h") })).await
}

async fn has_value(world: &World, short: &str, value: &str) -> Result<()> {
    let map = objects(world, short, "v1", "ConfigMap", "configmaps").get("a").await?;
    ensure!(map.data["data"]["v"] == value, "{short} has {}", map.data["data"]);
    Ok(())
}

#[tokio::test]
async fn c70_an_edit_of_an_included_class_reaches_the_canaries_first_unless_a_class_opts_out() -> Result<()> {
    let world = Stage::open("c70-inherited").await?;
    let base = write_base(&world, "1").await?.name_any();
    fill(world.cp, &world, json!({ "includes": [base] }), &["other"]).await?;
    let opted_out = world.class("lab", json!({ "includes": [base], "rollout": {} })).await?;
    world.namespace("lab").of_class("lab").create().await?;
    follows(&world, "lab", &opted_out).await?;

    write_base(&world, "2").await?;

    for short in ["canary", "lab"] {
        eventually(format!("{short} gets the edit"), async || has_value(&world, short, "2").await).await?;
    }
    rolled_out(&world, "RollingOut", "the next step begins at").await?;
    has_value(&world, "other", "1").await?;

    let (code, said) = nsclass(world.cp, &Identity::Admin, &["rollout", "promote", &world.name("std")]).await?;
    ensure!(code == 0, "{said}");
    eventually("the promotion delivers the edit", async || has_value(&world, "other", "2").await).await
}

#[tokio::test]
async fn c70_c131_a_halt_for_lack_of_canaries_names_the_class_whose_rollout_applies() -> Result<()> {
    let world = Stage::open("c70-no-canary").await?;
    let base = write_base(&world, "1").await?.name_any();
    let class = world.class("std", json!({ "includes": [base] })).await?;
    world.namespace("other").of_class("std").create().await?;
    follows(&world, "other", &class).await?;

    write_base(&world, "2").await?;

    rolled_out(&world, "RolloutHalted", "no namespace is a canary").await?;
    rolled_out(&world, "RolloutHalted", &format!("so that of NamespaceClass {base} applies")).await?;
    has_value(&world, "other", "1").await
}

#[tokio::test]
async fn c70_an_inherited_rollout_is_paused_and_resumed_in_the_class_that_has_it() -> Result<()> {
    let world = Stage::open("c70-pause").await?;
    let (base, name) = (write_base(&world, "1").await?.name_any(), world.name("std"));
    fill(world.cp, &world, json!({ "includes": [base] }), &["other"]).await?;
    write_base(&world, "2").await?;
    let kubeconfig = world.cp.kubeconfig("c70-pause", &Identity::Admin)?;
    let run = async |command: &str, class: &str, code| {
        let program = Program::named("nsclass").args(["rollout", command, class]);
        program.env("KUBECONFIG", &kubeconfig).exits_with(code).await
    };

    // A `rollout` with only `paused` would replace the inherited one, and so drop the canaries.
    says(&run("pause", &name, 2).await?, &[&format!("run nsclass rollout pause {base}")])?;
    ensure!(world.classes().get(&name).await?.data["spec"]["rollout"].is_null());

    says(&run("pause", &base, 0).await?, &[&format!("the classes that have its rollout: {name}")])?;
    let remedy = format!("run nsclass rollout resume {base}");
    rolled_out(&world, "RolloutPaused", &remedy).await?;
    for command in ["resume", "promote"] {
        says(&run(command, &name, 2).await?, &[&remedy])?;
    }

    run("resume", &base, 0).await?;
    rolled_out(&world, "RollingOut", "the next step begins at").await.map(drop)
}

#[tokio::test]
async fn c78_a_class_names_an_awaited_item_that_no_canary_has() -> Result<()> {
    let world = Stage::open("c78-unchecked").await?;
    let not_for_canaries = |value| {
        let mut spec = spec(value, "1h", "1h");
        spec["resources"][0]["metadata"]["annotations"]["nsclass.io/when"] = json!("var.nsclass.io/stage!=canary");
        spec
    };
    fill(world.cp, &world, not_for_canaries(1), &["other"]).await?;
    world.class("std", not_for_canaries(2)).await?;
    rolled_out(&world, "RollingOut", "Gauge g, which no canary has").await.map(drop)
}

#[tokio::test]
async fn c125_an_undo_prints_its_promotion_and_the_edit_that_it_takes_back_cannot_be_promoted() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let (operator, world) = (Operator::start(&cp, OperatorOptions::default()).await?, World::new(&cp, "c125"));
    cp.apply_yaml(GAUGES).await?;
    let base = async |value| world.class("base", json!({ "resources": spec(value, "1s", "")["resources"] })).await;
    let including = json!({ "includes": [base(1).await?.name_any()], "rollout": rollout("1h") });
    fill(&cp, &world, including, &["other"]).await?;
    let (name, kubeconfig) = (world.name("std"), cp.kubeconfig("c125", &Identity::Admin)?);
    let refused = async |line: String| {
        Program::named("nsclass").args(line.split(' ')).env("KUBECONFIG", &kubeconfig).exits_with(2).await
    };
    let succeeds = async |line: &str| {
        let (code, said) = nsclass(&cp, &Identity::Admin, &line.split(' ').collect::<Vec<_>>()).await?;
        ensure!(code == 0, "{said}");
        Ok(said)
    };

    base(2).await?;
    let bad = rolled_out(&world, "RolloutHalted", "rollout undo").await?.revision.context("no revision")?;
    says(&succeeds(&format!("rollout promote {name}")).await?, &[&world.name("canary"), "promoted to all namespaces"])?;
    eventually("the other namespace gets the edit", async || has(&world, "other", 2).await).await?;

    operator.kill_for_good(&cp).await?;
    let said = succeeds(&format!("rollout undo {name}")).await?;
    let command = said.lines().find_map(|line| line.strip_prefix("  nsclass ")).with_context(|| said.clone())?;
    let mark = cp.audit().mark().await?;
    let edit_during_the_wait = async {
        eventually("promote waits for the controller", async || {
            ensure!(cp.audit().since(mark).await?.verb("get").named(&name).len() > 2);
            Ok(())
        })
        .await?;
        base(3).await
    };
    let (refusal, _) = tokio::try_join!(refused(format!("rollout promote {name} --full")), edit_during_the_wait)?;
    says(&refusal, &["nothing was promoted"])?;
    base(1).await?;
    says(&refused(format!("rollout promote {name} --revision {bad}")).await?, &["nothing was promoted"])?;

    let _operator = Operator::start(&cp, OperatorOptions::default()).await?;
    rolled_out(&world, "RolloutHalted", command).await?;
    succeeds(command).await?;
    eventually("the other namespace gets the undo", async || has(&world, "other", 1).await).await?;
    says(&succeeds(command).await?, &["no rollout in progress"])?;
    ensure!(world.classes().get(&name).await?.metadata.generation == Some(1), "a promotion has changed the spec");
    Ok(())
}

#[tokio::test]
async fn c75_the_status_waits_for_a_namespace_that_the_class_has_not_counted() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let operator = Operator::start(&cp, OperatorOptions::default()).await?;
    let world = World::new(&cp, "c75-uncounted");
    let base = world.class("base", items(&[config_map("a", &json!({}))])).await?.name_any();
    let selector = json!({ "matchLabels": { "tier": "shared" } });
    world.class("std", json!({ "includes": [base], "namespaceSelector": selector })).await?;
    let status = async |timeout| nsclass(&cp, &Identity::Admin, &["rollout", "status", &base, timeout]).await;
    ensure!(status("--timeout=3m").await?.0 == 0);

    // While the Lease has not expired, the command takes the stored status for the current one.
    operator.kill_for_good(&cp).await?;
    let now = format!("{:.6}", jiff::Timestamp::now());
    let lease = json!({
        "apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
        "metadata": { "name": "nsclass-controller-default", "namespace": "nsclass-system" },
        "spec": { "holderIdentity": "stalled", "leaseDurationSeconds": 3600, "renewTime": now },
    });
    cp.apply_yaml(&lease.to_string()).await?;
    world.namespace("late").of_class("std").create().await?;
    let (code, said) = status("--timeout=1s").await?;
    ensure!(code == 0, "the scope is unknown: {said}");

    let labels = json!({ "app.kubernetes.io/name": "nsclass" });
    let metadata = json!({ "name": "nsclass-config", "namespace": "nsclass-system", "labels": labels });
    let config =
        json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": { "nsclass.yaml": "{}" } });
    cp.apply_yaml(&config.to_string()).await?;
    let (code, said) = status("--timeout=1s").await?;
    ensure!(code == 1, "{said}");
    says(&said, &[&format!("namespace {} is not ready with the latest revision yet", world.name("late"))])?;

    let mark = cp.audit().mark().await?;
    let delete_during_the_wait = async {
        eventually("the command has read the namespace", async || {
            ensure!(!cp.audit().since(mark).await?.verb("get").named(&world.name("late")).is_empty());
            Ok(())
        })
        .await?;
        world.delete_namespace("late").await
    };
    let ((code, said), ()) = tokio::try_join!(status("--timeout=3m"), delete_during_the_wait)?;
    ensure!(code == 0, "{said}");

    world.namespace("selected").label("tier", "shared").create().await?;
    let (code, said) = status("--timeout=1s").await?;
    ensure!(code == 1, "{said}");
    says(&said, &[&format!("namespace {} is not ready with the latest revision yet", world.name("selected"))])
}

#[tokio::test]
async fn c131_without_a_canary_only_a_promotion_ships_an_edit() -> Result<()> {
    let world = Stage::open("c131-untried").await?;
    let spec =
        |value: Value| json!({ "resources": [config_map("a", &json!({ "v": value }))], "rollout": rollout("1h") });
    let failing = || spec(json!("{{ .Namespace.Labels.owner }}"));
    let class = world.class("std", spec(json!("1"))).await?;
    world.namespace("canary").of_class("std").label("var.nsclass.io/stage", "canary").create().await?;
    world.namespace("prod").of_class("std").label("owner", "shop").create().await?;

    let name = class.name_any();
    let kubeconfig = world.cp.kubeconfig("c131-untried", &Identity::Admin)?;
    let run = async |command, code| {
        Program::named("nsclass")
            .args(["rollout", command, &name])
            .env("KUBECONFIG", &kubeconfig)
            .exits_with(code)
            .await
    };
    follows(&world, "canary", &class).await?;
    follows(&world, "prod", &class).await?;

    world.class("std", failing()).await?;
    rolled_out(&world, "RolloutHalted", "").await?;
    world.delete_namespace("canary").await?;
    rolled_out(&world, "RolloutHalted", "is now deleted").await?;
    run("resume", 0).await?;
    rolled_out(&world, "RolloutHalted", "no namespace is a canary").await?;
    says(&run("resume", 2).await?, &["resuming does not end this halt", "nsclass rollout promote"])?;

    run("undo", 0).await?;
    run("status", 0).await?;
    let edited = world.class("std", spec(json!("2"))).await?;
    rolled_out(&world, "RolloutHalted", "no namespace is a canary").await?;
    run("promote", 0).await?;
    follows(&world, "prod", &edited).await?;
    Ok(())
}

#[tokio::test]
async fn c131_a_canary_that_leaves_out_an_edited_value_has_not_tried_the_edit() -> Result<()> {
    let world = Stage::open("c131-left-out").await?;
    let spec = |held: &str, free: &str| {
        let item = config_map("a", &json!({ "held": held, "free": free }));
        json!({ "drift": "Ignore", "resources": [item], "rollout": rollout("0s") })
    };
    let class = world.class("std", spec("1", "1")).await?;
    world.namespace("canary").of_class("std").label("var.nsclass.io/stage", "canary").create().await?;
    world.namespace("prod").of_class("std").create().await?;
    follows(&world, "canary", &class).await?;
    follows(&world, "prod", &class).await?;
    let own_value = Patch::Merge(json!({ "data": { "held": "own" } }));
    let maps = Api::<ConfigMap>::namespaced(world.client(), &world.name("canary"));
    maps.patch("a", &PatchParams::default(), &own_value).await?;

    // The team's value is not the one that these edits change.
    for free in ["2", "3"] {
        follows(&world, "prod", &world.class("std", spec("1", free)).await?).await?;
    }

    world.class("std", spec("2", "3")).await?;
    rolled_out(&world, "RolloutHalted", "has left an edited value out of ConfigMap a").await?;
    let replacing = world.class("std", spec("2", "4")).await?;
    follows(&world, "canary", &replacing).await?;
    rolled_out(&world, "RolloutHalted", "has left an edited value out of ConfigMap a").await?;

    world.namespace("other").of_class("std").label("var.nsclass.io/stage", "canary").create().await?;
    follows(&world, "prod", &replacing).await?;
    Ok(())
}

#[tokio::test]
async fn c131_a_canary_has_not_tried_the_edit_of_its_exception() -> Result<()> {
    let world = Stage::open("c131-excepted").await?;
    let spec = |excepted: &str, other: &str| {
        let items = [config_map("a", &json!({ "v": excepted })), config_map("b", &json!({ "v": other }))];
        json!({ "resources": items, "rollout": rollout("0s") })
    };
    let class = world.class("std", spec("1", "1")).await?;
    let canary = world.namespace("canary").of_class("std").label("var.nsclass.io/stage", "canary");
    canary.annotation("nsclass.io/except", "ConfigMap/a").create().await?;
    world.namespace("prod").of_class("std").create().await?;
    follows(&world, "canary", &class).await?;
    follows(&world, "prod", &class).await?;

    follows(&world, "prod", &world.class("std", spec("1", "2")).await?).await?;
    world.class("std", spec("2", "2")).await?;
    rolled_out(&world, "RolloutHalted", "has left an edited value out of the exception ConfigMap/a").await.map(drop)
}

#[tokio::test]
async fn c131_a_canary_has_not_tried_an_edit_that_its_override_hides() -> Result<()> {
    let world = Stage::open("c131-override").await?;
    let spec = |pods: &str, secrets: &str| {
        let spec = json!({ "hard": { "pods": pods, "secrets": secrets } });
        let quota = json!({ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "q" }, "spec": spec });
        json!({ "resources": [quota], "rollout": rollout("0s") })
    };
    let class = world.class("std", spec("1", "1")).await?;
    let canary = world.namespace("canary").of_class("std").label("var.nsclass.io/stage", "canary");
    canary.annotation("quota.nsclass.io/q", "pods=9").create().await?;
    world.namespace("prod").of_class("std").create().await?;
    follows(&world, "canary", &class).await?;
    follows(&world, "prod", &class).await?;

    follows(&world, "prod", &world.class("std", spec("1", "2")).await?).await?;
    world.class("std", spec("2", "2")).await?;
    rolled_out(&world, "RolloutHalted", "out of the override for pods of ResourceQuota q").await.map(drop)
}
