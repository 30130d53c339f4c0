//! No failure locks a team out, and access that should be gone is reported (class.md C50).

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::{core::v1::Event, rbac::v1::ClusterRole};
use kube::{
    Api,
    api::{DeleteParams, ListParams, Patch, PatchParams},
};
use nsclass_testkit::{Identity, World, eventually, until_rule_denies};
use serde_json::{Value, json};

use super::{
    GRANT, Object, POLICY, item,
    life::{RBAC, TEAMS, annotate, crew, groups},
};
use crate::helpers::{
    classes::{Stage, follows, items, says},
    plans::{nsclass, planned},
};

/// The namespace `pay`, whose teams `former` and `stays` have the role `view`.
async fn open(prefix: &str) -> Result<Stage> {
    let world = Stage::open(prefix).await?;
    let class = world.class("std", items(&[crew("view")])).await?;
    world.namespace("pay").of_class("std").annotation(TEAMS, "former,stays").create().await?;
    follows(&world, "pay", &class).await?;
    Ok(world)
}

/// Waits until the condition `AccessRemains` has these words. Without words, until it is gone.
async fn remains(world: &World, words: &[&str]) -> Result<()> {
    eventually("the binding reports the access", async || {
        let status = world.binding("pay").await?.and_then(|binding| binding.status).context("no status")?;
        ensure!(status.remaining_access().is_none() == words.is_empty(), "{:?}", status.conditions);
        says(status.remaining_access().unwrap_or_default(), words)
    })
    .await
}

fn role(kind: &str, name: &str) -> Value {
    json!({ "apiVersion": format!("{RBAC}/v1"), "kind": kind, "metadata": { "name": name } })
}

#[tokio::test]
async fn c50_a_failing_webhook_locks_no_team_out_and_the_access_that_it_keeps_is_reported() -> Result<()> {
    let world = open("c50-down").await?;
    let name = world.name("pay");
    let webhook = |operations: &[&str]| {
        let webhook = json!({
            "name": "down.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None",
            "clientConfig": { "service": { "namespace": name, "name": "absent" } },
            "namespaceSelector": { "matchLabels": { "kubernetes.io/metadata.name": name } },
            "rules": [{ "apiGroups": [RBAC], "apiVersions": ["v1"], "operations": operations, "resources": ["rolebindings"] }],
        });
        let (version, kind) = ("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration");
        json!({ "apiVersion": version, "kind": kind, "metadata": { "name": name }, "webhooks": [webhook] }).to_string()
    };
    world.cp.apply_yaml(&webhook(&["CREATE", "UPDATE"])).await?;
    let (grant, dry_run) = (Object(&world, "pay", GRANT, "crew"), PatchParams::default().dry_run());
    eventually("the webhook fails", async || {
        let answer = grant.api().patch("crew", &dry_run, &Patch::Merge(json!({ "subjects": [] }))).await;
        ensure!(answer.is_err_and(|error| error.to_string().contains("failed calling webhook")));
        Ok(())
    })
    .await?;

    annotate(&world, "pay", TEAMS, "stays").await?;
    let command = format!("kubectl delete rolebinding -n {name} -- crew");
    let words = [r#"RoleBinding crew still gives ClusterRole view to Group "former"."#, "down.example.com", &command];
    remains(&world, &words).await?;
    says(&nsclass(world.cp, &Identity::Admin, &["explain", &name]).await?.1, &words)?;
    let about = ListParams::default().fields(&format!("involvedObject.name={name},reason=AccessRemains"));
    eventually("there is one event, and the metric", async || {
        let events = Api::<Event>::all(world.client()).list(&about).await?.items;
        ensure!(matches!(&events[..], [event] if event.series.is_none()), "{events:?}");
        ensure!(world.operator.metric("nsclass_access_remains").await? >= 1.0);
        Ok(())
    })
    .await?;
    let before = grant.has("/subjects", groups(&["former", "stays"])).await?;
    world.cp.apply_yaml(&webhook(&["CONNECT"])).await?;
    ensure!(grant.has("/subjects", groups(&["stays"])).await?["metadata"]["uid"] == before["metadata"]["uid"]);
    remains(&world, &[]).await
}

#[tokio::test]
async fn c50_a_role_binding_that_may_not_be_changed_goes_only_with_its_last_wanted_subject() -> Result<()> {
    let world = open("c50-frozen").await?;
    let name = world.name("pay");
    let rule =
        json!({ "apiGroups": [RBAC], "apiVersions": ["v1"], "operations": ["*"], "resources": ["rolebindings"] });
    let policy = json!({
        "matchConstraints": { "namespaceSelector": { "matchLabels": { "frozen": name } }, "resourceRules": [rule] },
        "validations": [{ "expression": "request.operation == 'DELETE'", "message": "frozen" }],
    });
    for (kind, spec) in
        [("Policy", policy), ("PolicyBinding", json!({ "policyName": name, "validationActions": ["Deny"] }))]
    {
        let (version, kind) = ("admissionregistration.k8s.io/v1", format!("ValidatingAdmission{kind}"));
        let object = json!({ "apiVersion": version, "kind": kind, "metadata": { "name": name }, "spec": spec });
        world.cp.apply_yaml(&object.to_string()).await?;
    }
    let (namespaces, now) = (world.namespaces(), PatchParams::default());
    let frozen = |value: Option<&str>| Patch::Merge(json!({ "metadata": { "labels": { "frozen": value } } }));
    namespaces.patch(&name, &now, &frozen(Some(&name))).await?;
    let (grant, dry_run) = (Object(&world, "pay", GRANT, "crew"), PatchParams::default().dry_run());
    until_rule_denies("denied request: frozen", async || grant.api().patch("crew", &dry_run, &frozen(None)).await)
        .await?;

    // New access only waits.
    annotate(&world, "pay", TEAMS, "former,stays,new").await?;
    world.not_ready("pay", "AdmissionDenied").await?;
    grant.has("/subjects", groups(&["former", "stays"])).await?;
    remains(&world, &[]).await?;
    world.class("std", items(&[crew("edit")])).await?;
    remains(&world, &[r#"ClusterRole view to Group "former", Group "stays"."#, "frozen"]).await?;
    annotate(&world, "pay", TEAMS, "new").await?;
    eventually("the role binding is deleted", async || {
        ensure!(grant.api().get_opt("crew").await?.is_none(), "it exists");
        Ok(())
    })
    .await?;
    namespaces.patch(&name, &now, &frozen(None)).await?;
    grant.has("/subjects", groups(&["new"])).await.map(drop)
}

#[tokio::test]
async fn c50_a_role_binding_keeps_its_role_until_the_new_one_exists_and_is_not_ready_without_it() -> Result<()> {
    let world = open("c50-missing").await?;
    let (late, grant) = (world.name("late"), Object(&world, "pay", GRANT, "crew"));
    let (plan, _) = planned(&world, "std", &items(&[crew(&late)]), &[]).await?;
    says(&plan["blockedItems"].to_string(), &[&late, "does not exist"])?;
    ensure!(plan["access"].is_null(), "{plan}");
    world.class("std", items(&[crew(&late)])).await?;
    says(&world.not_ready("pay", "ApplyFailed").await?, &[&format!("ClusterRole {late} does not exist")])?;
    annotate(&world, "pay", TEAMS, "stays,new").await?;
    ensure!(grant.has("/subjects", groups(&["stays"])).await?["roleRef"]["name"] == "view");
    remains(&world, &[r#"still gives ClusterRole view to Group "stays"."#]).await?;
    world.namespace("new").of_class("std").annotation(TEAMS, "a").create().await?;
    world.not_ready("new", "ApplyFailed").await?;
    Object(&world, "new", GRANT, "crew").has("/roleRef/name", json!(late)).await?;

    world.cp.apply_yaml(&role("ClusterRole", &late).to_string()).await?;
    ensure!(grant.has("/roleRef/name", json!(late)).await?["subjects"] == groups(&["stays", "new"]));
    remains(&world, &[]).await?;
    world.ready("new", "std").await?;
    Api::<ClusterRole>::all(world.client()).delete(&late, &DeleteParams::default()).await?;
    world.not_ready("new", "ApplyFailed").await.map(drop)
}

#[tokio::test]
async fn c50_a_role_of_the_class_comes_before_its_binding() -> Result<()> {
    let world = open("c50-own").await?;
    let (own, mark) = ("{{ .Namespace.Name }}-own", world.mark().await?);
    follows(&world, "pay", &world.class("std", items(&[crew(own), role("ClusterRole", own)])).await?).await?;
    let patches = world.asked(mark, "pay").await?.on("rolebindings.rbac.authorization.k8s.io").verb("patch");
    ensure!(patches.len() == 2, "more than the refused update and the creation: {patches:?}");
    Ok(())
}

#[tokio::test]
async fn c50_a_missing_role_and_a_full_quota_keep_no_old_role_but_fail_the_namespace() -> Result<()> {
    let world = open("c50-tenants").await?;
    let (mut local, mut theirs, grant) = (crew("theirs"), role("Role", "theirs"), Object(&world, "pay", GRANT, "crew"));
    (local["roleRef"]["kind"], theirs["metadata"]["namespace"]) = (json!("Role"), json!(world.name("pay")));
    world.class("std", items(&[local])).await?;
    says(&world.not_ready("pay", "ApplyFailed").await?, &["its Role theirs does not exist"])?;
    grant.has("/roleRef/name", json!("theirs")).await?;
    world.cp.apply_yaml(&theirs.to_string()).await?;
    world.ready("pay", "std").await?;

    let quota = json!({
        "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "none", "namespace": world.name("pay") },
        "spec": { "hard": { "count/rolebindings.rbac.authorization.k8s.io": "0" } },
    });
    world.cp.apply_yaml(&quota.to_string()).await?;
    let probe = super::item(GRANT, "probe", json!({ "roleRef": crew("view")["roleRef"] }));
    let (dry_run, probe) = (PatchParams::apply("test").dry_run(), Patch::Apply(probe));
    until_rule_denies("exceeded quota", async || grant.api().patch("probe", &dry_run, &probe).await).await?;
    world.class("std", items(&[crew("view")])).await?;
    world.not_ready("pay", "QuotaExceeded").await?;
    ensure!(grant.api().get_opt("crew").await?.is_none(), "it still gives the old role");
    Ok(())
}

#[tokio::test]
async fn c86_a_plan_counts_the_last_subject_as_a_removal_and_offers_the_nearest_key() -> Result<()> {
    let world = open("c86-typo").await?;
    let mut typo = crew("view");
    typo["subjects"][0]["nsclass.io/for-each"] = json!("var.nsclass.io/teamss");
    let (plan, _) = planned(&world, "std", &items(&[typo]), &[]).await?;
    ensure!(plan["emptied"] == json!({ "RoleBinding crew": [world.name("pay")] }), "{plan}");
    says(&plan["notes"].to_string(), &["did you mean var.nsclass.io/teams?"])
}

#[tokio::test]
async fn c50_a_subject_whose_key_is_missing_takes_no_other_with_it() -> Result<()> {
    let (world, key) = (open("c50-no-key").await?, "var.nsclass.io/lead");
    let (grant, mut wider) = (Object(&world, "pay", GRANT, "crew"), crew("view"));
    let before = grant.has("/subjects", groups(&["former", "stays"])).await?;
    wider["subjects"] =
        json!([{ "kind": "Group", "name": "{{ .Namespace.Labels.var.nsclass.io/lead }}" }, wider["subjects"][0]]);
    world.class("std", items(&[wider])).await?;
    says(&world.not_ready("pay", "RenderFailed").await?, &[key])?;
    annotate(&world, "pay", TEAMS, "stays").await?;
    grant.has("/subjects", groups(&["stays"])).await?;
    world.label("pay", key, Some("lead")).await?;
    grant.has("/subjects", groups(&["lead", "stays"])).await?;
    world.label("pay", key, None).await?;
    ensure!(grant.has("/subjects", groups(&["stays"])).await?["metadata"]["uid"] == before["metadata"]["uid"]);
    Ok(())
}

#[tokio::test]
async fn c50_a_network_policy_that_cannot_follow_its_lists_is_reported() -> Result<()> {
    let (world, key) = (open("c50-stuck").await?, "var.nsclass.io/except");
    let block =
        json!({ "cidr": "192.0.2.0/24", "except": ["{{ .Namespace.Annotations.var.nsclass.io/except | each }}"] });
    let policy =
        item(POLICY, "in", json!({ "spec": { "podSelector": {}, "ingress": [{ "from": [{ "ipBlock": block }] }] } }));
    let class = world.class("std", items(&[crew("view"), policy])).await?;
    world.not_ready("pay", "RenderFailed").await?;
    remains(&world, &[]).await?;
    annotate(&world, "pay", key, "192.0.2.1/32").await?;
    follows(&world, "pay", &class).await?;
    annotate(&world, "pay", key, "").await?;
    remains(&world, &["NetworkPolicy in may still give access", key]).await?;
    annotate(&world, "pay", key, "192.0.2.2/32").await?;
    remains(&world, &[]).await
}

#[tokio::test]
async fn c50_a_network_policy_that_a_typo_keeps_is_reported() -> Result<()> {
    let world = open("c50-kept").await?;
    let peer = json!({ "nsclass.io/for-each": TEAMS, "podSelector": { "matchLabels": { "team": "{{ .Item }}" } } });
    let policy = item(POLICY, "in", json!({ "spec": { "podSelector": {}, "ingress": [{ "from": [peer] }] } }));
    let right = items(&[crew("view"), policy]);
    for (field, typo, reason) in [
        ("kind", json!("NetworkPolcy"), "KindNotFound"),
        ("apiVersion", json!("networking.k8s.io/v2"), "KindNotFound"),
        (
            "metadata",
            json!({ "name": "new", "labels": { "a": "{{ .Namespace.Labels.var.nsclass.io/none }}" } }),
            "RenderFailed",
        ),
    ] {
        follows(&world, "pay", &world.class("std", right.clone()).await?).await?;
        remains(&world, &[]).await?;
        let mut wrong = right.clone();
        wrong["resources"][1][field] = typo;
        world.class("std", wrong).await?;
        world.not_ready("pay", reason).await?;
        remains(&world, &["NetworkPolicy in may still give access"]).await?;
    }
    Ok(())
}

#[tokio::test]
async fn c50_a_switch_waits_for_valid_inputs_and_a_group_leaves_meanwhile() -> Result<()> {
    let (world, key) = (open("c50-switch").await?, "var.nsclass.io/size");
    // It has none of the kinds of the old class.
    let mut next = items(&[item(super::MAP, "size", json!({ "data": { "size": "{{ .Inputs.size }}" } }))]);
    next["inputs"] = json!({ "size": { "enum": ["small"], "required": true } });
    world.class("next", next).await?;
    world.join("pay", "next").await?;
    says(&world.not_ready("pay", "RenderFailed").await?, &["waits for valid inputs", key])?;
    annotate(&world, "pay", TEAMS, "stays,auditors").await?;
    let grant = Object(&world, "pay", GRANT, "crew");
    grant.has("/subjects", groups(&["stays"])).await?;
    remains(&world, &[r#"RoleBinding crew still gives ClusterRole view to Group "stays"."#, "waits for valid inputs"])
        .await?;
    annotate(&world, "pay", key, "small").await?;
    grant.goes().await?;
    remains(&world, &[]).await
}

#[tokio::test]
async fn c50_a_deleted_role_binding_is_not_created_again_while_a_switch_waits() -> Result<()> {
    let world = open("c50-left").await?;
    world.join("pay", "typo").await?;
    remains(&world, &["RoleBinding crew still gives", "kubectl delete rolebinding"]).await?;
    let grant = Object(&world, "pay", GRANT, "crew");
    grant.delete().await?;
    remains(&world, &[]).await?;
    ensure!(grant.get().await?.is_null(), "it was created again");
    world.join("pay", "std").await?;
    grant.has("/subjects", groups(&["former", "stays"])).await.map(drop)
}

#[tokio::test]
async fn c50_c51_c81_a_role_binding_that_is_left_behind_is_announced_listed_and_reported_when_a_class_names_it()
-> Result<()> {
    let world = open("c51-left").await?;
    let (name, mut orphaning) = (world.name("pay"), items(&[crew("view")]));
    orphaning["resources"][0]["metadata"]["annotations"] = json!({ "nsclass.io/on-delete": "Orphan" });
    follows(&world, "pay", &world.class("std", orphaning).await?).await?;
    let empty = world.class("empty", json!({ "namespaceMetadata": { "labels": { "a": "b" } } })).await?;
    world.join("pay", "empty").await?;
    follows(&world, "pay", &empty).await?;
    let about = ListParams::default().fields(&format!("involvedObject.name={name},reason=GrantsLeftBehind"));
    eventually("an event names the subjects", async || {
        let event = Api::<Event>::all(world.client()).list(&about).await?.items.pop().context("no event")?;
        says(
            &event.message.unwrap_or_default(),
            &[r#"RoleBinding crew gives ClusterRole view to Group "former", Group "stays""#],
        )
    })
    .await?;
    let (code, said) = nsclass(world.cp, &Identity::Admin, &["explain", &name]).await?;
    says(&said, &["Group former: ClusterRole view (RoleBinding crew, not managed by the class)"])?;
    ensure!(code == 0, "{said}");

    annotate(&world, "pay", TEAMS, "stays").await?;
    world.join("pay", "std").await?;
    remains(&world, &[r#"RoleBinding crew still gives ClusterRole view to Group "former"."#, "already exists"]).await?;
    annotate(&world, "pay", TEAMS, "former,stays").await?;
    remains(&world, &[]).await
}
