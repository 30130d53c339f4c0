//! `nsclass explain` names each cause, once, and the word that a typo may mean (class.md C81).

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::{
    core::v1::{ConfigMap, Namespace},
    networking::v1::NetworkPolicy,
    rbac::v1::RoleBinding,
};
use kube::{
    Api,
    api::{DeleteParams, Patch, PatchParams},
};
use nsclass_shared::{api::get_condition, names::CLASS_LABEL};
use nsclass_testkit::{ControlPlane, Identity, Operator, OperatorOptions, Program, World, eventually};
use serde_json::json;

use crate::helpers::{
    classes::{Stage, class_says, config_map, items, says},
    plans::nsclass,
};

async fn explained(cp: &ControlPlane, arguments: &[&str], code: i32) -> Result<String> {
    let kubeconfig = cp.kubeconfig(&format!("explain-{}", arguments[0]), &Identity::Admin)?;
    Program::named("nsclass").arg("explain").args(arguments).env("KUBECONFIG", kubeconfig).exits_with(code).await
}

#[tokio::test]
async fn c81_a_cause_and_its_remedy_are_said_once() -> Result<()> {
    let world = Stage::open("c81-once").await?;
    let mut copy = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "copy" } });
    copy["metadata"]["annotations"] = json!({ "nsclass.io/from": "default/nowhere" });
    world.class("std", items(&[copy])).await?;
    world.namespace("pay").of_class("std").create().await?;
    let message = world.not_ready("pay", "SourceNotFound").await?;
    let said = explained(world.cp, &[&world.name("pay")], 1).await?;
    for text in [message, said] {
        let times = ["default/nowhere does not exist", "copied as soon as"].map(|words| text.matches(words).count());
        ensure!(times == [1, 1], "{text}");
    }
    Ok(())
}

#[tokio::test]
async fn c81_it_shows_the_default_account_and_its_fields() -> Result<()> {
    let world = Stage::open("c81-account").await?;
    let account = json!({
        "apiVersion": "v1", "kind": "ServiceAccount", "metadata": { "name": "default" },
        "automountServiceAccountToken": false,
    });
    world.class("std", items(&[account])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let name = world.name("pay");
    says(&explained(world.cp, &[&name], 0).await?, &["ok ServiceAccount default"])?;
    says(&explained(world.cp, &[&name, "sa/default"], 0).await?, &["automountServiceAccountToken: false"])
}

#[tokio::test]
async fn c81_it_shows_access_and_quotas_and_calls_only_what_follows_its_class_ok() -> Result<()> {
    let world = Stage::open("c81-facts").await?;
    world.namespace("hub").create().await?;
    let metadata = json!({ "name": "source", "namespace": world.name("hub") });
    world
        .cp
        .apply_yaml(
            &json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": { "a": "1" } }).to_string(),
        )
        .await?;
    let source = format!("{}/source", world.name("hub"));
    let resources = json!([
        {
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": "readers" },
            "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view" },
            "subjects": [{ "kind": "Group", "name": "support" }],
        },
        { "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "compute" }, "spec": { "hard": { "pods": "7" } } },
        { "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "login" }, "stringData": { "word": "opens-sesame" } },
        config_map("about", &json!({ "team": "{{ .Namespace.Labels.team }}" })),
        { "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "copy", "annotations": { "nsclass.io/from": source } } },
        config_map("loose", &json!({ "level": "info" })),
    ]);
    world.class("std", json!({ "drift": "Ignore", "resources": resources })).await?;
    world.namespace("pay").of_class("std").label("team", "blue").create().await?;
    world.ready("pay", "std").await?;
    let name = world.name("pay");
    let maps = Api::<ConfigMap>::namespaced(world.cp.admin(), &name);
    maps.patch("loose", &PatchParams::default(), &Patch::Merge(json!({ "data": { "level": "debug" } }))).await?;
    let said = explained(world.cp, &[&name], 0).await? + &explained(world.cp, &[&name, "secret/login"], 0).await?;
    says(
        &said,
        &[
            "Group support: ClusterRole view (RoleBinding readers)",
            "pods: 7",
            "ok RoleBinding readers",
            "ok Secret login",
        ],
    )?;
    says(
        &said,
        &["ok ConfigMap about", "ok ConfigMap copy", "-- ConfigMap loose", "differs from its class in .data.level"],
    )?;
    ensure!(!said.contains("sesame") && !said.contains("b3BlbnM"), "{said}");

    let namespaces = Api::<Namespace>::all(world.cp.admin());
    maps.patch("copy", &PatchParams::default(), &Patch::Merge(json!({ "data": { "a": "2" } }))).await?;
    let except = json!({ "nsclass.io/except": "RoleBinding/readers" });
    for (metadata, reason, marks) in [
        (
            json!({ "labels": { "team": null }, "annotations": except }),
            "RenderFailed",
            ["!! ConfigMap about", "ok ResourceQuota", "?? ConfigMap copy"],
        ),
        (
            json!({ "annotations": { "nsclass.io/suspend": "true" } }),
            "Suspended",
            ["Group support: ClusterRole view", "-- Secret", "-- ResourceQuota"],
        ),
    ] {
        namespaces.patch(&name, &PatchParams::default(), &Patch::Merge(json!({ "metadata": metadata }))).await?;
        world.not_ready("pay", reason).await?;
        says(&explained(world.cp, &[&name], 1).await?, &marks)?;
    }
    Ok(())
}

#[tokio::test]
async fn c81_a_guardrail_with_an_added_rule_is_not_ok_and_nor_is_an_object_without_a_class() -> Result<()> {
    let world = Stage::open("c81-added").await?;
    let deny = json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": "deny" },
        "spec": { "podSelector": {}, "policyTypes": ["Ingress"] },
    });
    world
        .class("std", json!({ "drift": "Ignore", "resources": [deny, config_map("about", &json!({ "a": "1" }))] }))
        .await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let (name, params) = (world.name("pay"), PatchParams::default());
    says(&explained(world.cp, &[&name], 0).await?, &["ok NetworkPolicy deny"])?;

    let policies = Api::<NetworkPolicy>::namespaced(world.cp.admin(), &name);
    policies.patch("deny", &params, &Patch::Merge(json!({ "spec": { "ingress": [{}] } }))).await?;
    let maps = Api::<ConfigMap>::namespaced(world.cp.admin(), &name);
    maps.patch("about", &params, &Patch::Merge(json!({ "data": { "b": "2" } }))).await?;
    let marks = ["-- NetworkPolicy deny", "differs from its class in .spec.ingress", "ok ConfigMap about"];
    says(&explained(world.cp, &[&name], 0).await?, &marks)?;

    world.join("pay", "sdt").await?;
    world.not_ready("pay", "ClassNotFound").await?;
    says(&explained(world.cp, &[&name], 1).await?, &["-- ConfigMap about"])
}

#[tokio::test]
async fn c81_a_cause_that_only_the_binding_knows_is_said_beside_another() -> Result<()> {
    let world = Stage::open("c81-two").await?;
    let mut copy = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "copy" } });
    copy["metadata"]["annotations"] = json!({ "nsclass.io/from": "default/nowhere" });
    world.class("std", items(&[copy, config_map("refused", &json!({ "no key": "a" }))])).await?;
    world.namespace("pay").of_class("std").create().await?;
    eventually("each cause is said once", async || {
        let said = explained(world.cp, &[&world.name("pay")], 1).await?;
        let times = ["default/nowhere does not exist", "a valid config key"].map(|words| said.matches(words).count());
        ensure!(times == [1, 1], "{said}");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c81_a_mistyped_class_label_key_or_kind_gets_the_nearest_word() -> Result<()> {
    let world = Stage::open("c81-typos").await?;
    let (class, team) = (world.name("std"), json!({ "team": "{{ .Namespace.Labels.example.com/team }}" }));
    let misspelt = json!({ "apiVersion": "v1", "kind": "ConfgMap", "metadata": { "name": "b" } });
    world.class("std", items(&[config_map("a", &team), misspelt, config_map("about", &json!({}))])).await?;
    world.namespace("class").label(CLASS_LABEL, class.replace("std", "sdt")).create().await?;
    world.namespace("label").label("nsclass.io/nmae", &class).create().await?;
    world.namespace("key").of_class("std").label("example.com/taem", "blue").create().await?;
    for (short, code, words) in [
        ("class", 1, format!("did you mean {class}?")),
        ("label", 0, "it has the label nsclass.io/nmae; did you mean nsclass.io/name?".to_owned()),
        (
            "key",
            1,
            "an item needs the key example.com/team, and it has example.com/taem; did you mean the same key?"
                .to_owned(),
        ),
        ("key", 1, "did you mean ConfigMap?".to_owned()),
    ] {
        says(&explained(world.cp, &[&world.name(short)], code).await?, &[&words])?;
    }
    eventually("an object with a similar name is offered", async || {
        says(
            &explained(world.cp, &[&world.name("key"), "confgmap/about"], 2).await?,
            &["did you mean ConfigMap/about?"],
        )
    })
    .await
}

#[tokio::test]
async fn c81_a_namespace_without_a_binding_is_told_why() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let world = World::new(&cp, "c81");
    world.class("std", json!({ "namespaceSelector": {}, "resources": [config_map("a", &json!({}))] })).await?;
    world.namespace("pay").create().await?;
    says(
        &explained(&cp, &["default"], 1).await?,
        &[&world.name("std"), "out of the operator's scope", "allowReserved"],
    )?;
    says(&explained(&cp, &[&world.name("pay")], 1).await?, &["has not begun", "nsclass check"])
}

#[tokio::test]
async fn c81_a_namespace_that_a_selector_cannot_label_is_told_why() -> Result<()> {
    // One refusal shows in every class with a selector, so no other test may share this operator.
    let cp = ControlPlane::exclusive().await?;
    let _operator = Operator::start(&cp, OperatorOptions::default()).await?;
    let world = World::new(&cp, "c81-selected");
    let (name, key) = (world.name("pay"), "var.nsclass.io/refused");
    world.namespace("pay").label(key, &name).create().await?;
    let rule = json!({ "apiGroups": [""], "apiVersions": ["v1"], "operations": ["UPDATE"], "resources": ["namespaces"], "resourceNames": [name] });
    let policy = json!({
        "matchConstraints": { "resourceRules": [rule] },
        "validations": [{ "expression": "false", "message": "this namespace is frozen" }],
    });
    let binding = json!({ "policyName": name, "validationActions": ["Deny"] });
    for (kind, spec) in [("ValidatingAdmissionPolicy", policy), ("ValidatingAdmissionPolicyBinding", binding)] {
        let object = json!({ "apiVersion": "admissionregistration.k8s.io/v1", "kind": kind, "metadata": { "name": name }, "spec": spec });
        cp.apply_yaml(&object.to_string()).await?;
    }
    eventually("the policy is in force", async || {
        let (dry, change) = (PatchParams::default().dry_run(), json!({ "metadata": { "labels": { "a": "b" } } }));
        let changed = Api::<Namespace>::all(cp.admin()).patch(&name, &dry, &Patch::Merge(change)).await;
        ensure!(changed.is_err(), "not yet");
        Ok(())
    })
    .await?;
    let selector = json!({ "matchLabels": { key: name } });
    world.class("std", json!({ "namespaceSelector": selector, "resources": [config_map("a", &json!({}))] })).await?;
    class_says(&world, "std", |status| says(&format!("{:?}", status.conditions), &["SelectionRefused"])).await?;
    says(&explained(&cp, &[&name], 1).await?, &["selects it, but", "this namespace is frozen"])
}

#[tokio::test]
async fn c81_an_object_that_outlives_its_item_has_the_reason() -> Result<()> {
    let world = Stage::open("c81-kept").await?;
    world.class("std", items(&[config_map("a", &json!({}))])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    world
        .class("std", items(&[json!({ "apiVersion": "v1", "kind": "ConfgMap", "metadata": { "name": "a" } })]))
        .await?;
    world.not_ready("pay", "KindNotFound").await?;
    says(
        &explained(world.cp, &[&world.name("pay")], 1).await?,
        &["it is kept, because it may be replaced by an item of an unknown kind"],
    )
}

#[tokio::test]
async fn c38_c81_a_tenant_sees_why_something_is_missing_but_no_secret_and_no_other_namespace() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let (_operator, world) = (Operator::start(&cp, OperatorOptions::default()).await?, World::new(&cp, "c38"));
    cp.apply_yaml(include_str!("../../../deploy/policies/lock.yaml")).await?;
    let admins = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": "team" },
        "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "admin" },
        "subjects": [{ "kind": "Group", "name": "devs" }],
    });
    world.class("base", items(&[admins])).await?;
    let failing = json!([
        config_map("costs", &json!({ "centre": "{{ .Namespace.Labels.costcentre }}" })),
        { "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "key" }, "stringData": { "a": "{{ swordfish }}" } },
        { "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "copy", "annotations": { "nsclass.io/from": "vault/root" } } },
    ]);
    world.class("std", json!({ "includes": [world.name("base")], "resources": failing })).await?;
    world.namespace("pay").of_class("std").create().await?;
    let (tenant, name) = (Identity::user("tenant", &["devs"]), world.name("pay"));
    let sees = async |words: &str| {
        eventually(format!("the tenant sees {words}"), async || {
            let (code, said) = nsclass(&cp, &tenant, &["explain", &name]).await?;
            ensure!(
                (code == 0) == said.contains("has everything") && said.contains("RoleBinding team: locked"),
                "{said}"
            );
            says(&said, &[words]).map(|()| said)
        })
        .await
    };
    let said = sees("ConfigMap costs (the namespace lacks costcentre); Secret copy; Secret key").await?;
    ensure!(!said.contains("swordfish") && !said.contains("vault"), "{said}");
    world.class("std", json!({ "includes": [world.name("base")] })).await?;
    ensure!(!sees("has everything").await?.contains("costcentre"));

    let bindings = Api::<RoleBinding>::namespaced(cp.client(&tenant), &name);
    eventually("the lock names the class that has the item", async || {
        let refusal = bindings.delete("team", &DeleteParams::default().dry_run()).await.err().context("not locked")?;
        says(&refusal.to_string(), &[&world.name("base")])
    })
    .await
}

#[tokio::test]
async fn c81_c123_a_tenant_who_may_get_the_class_and_the_binding_sees_inputs_slips_and_every_item() -> Result<()> {
    let world = Stage::open("c81-by-name").await?;
    let (name, tenant) = (world.name("pay"), world.name("tenant"));
    let mut debug = config_map("debug", &json!({}));
    debug["metadata"]["annotations"] = json!({ "nsclass.io/when": ".Inputs.tier=dev" });
    let secret = json!({ "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "login" } });
    world.class("base", json!({ "inputs": { "tier": { "default": "prod" } }, "resources": [debug] })).await?;
    world
        .class(
            "std",
            json!({ "includes": [world.name("base")], "resources": [config_map("about", &json!({})), secret] }),
        )
        .await?;
    world.namespace("pay").of_class("std").annotation("var.nsclass.io/teir", "dev").create().await?;
    world.ready("pay", "std").await?;
    let conditions = world.binding("pay").await?.and_then(|binding| binding.status).context("no status")?.conditions;
    let slips = get_condition(&conditions, "MistypedKeys").context("no condition")?;
    says(&slips.message, &["does not read var.nsclass.io/teir; did you mean var.nsclass.io/tier?"])?;

    let (rbac, names) =
        ("rbac.authorization.k8s.io/v1", [&name, &world.name("std"), &world.name("base")].map(String::clone));
    let allowed = json!({
        "apiGroups": ["nsclass.io"], "resources": ["namespaceclasses", "namespaceclassbindings"], "resourceNames": names, "verbs": ["get"],
    });
    let grant = |kind: &str, namespace: Option<&str>, role: &str| {
        json!({
            "apiVersion": rbac, "kind": kind, "metadata": { "name": tenant, "namespace": namespace },
            "roleRef": { "kind": "ClusterRole", "name": role }, "subjects": [{ "kind": "User", "name": tenant }],
        })
    };
    let role = json!({ "apiVersion": rbac, "kind": "ClusterRole", "metadata": { "name": tenant }, "rules": [allowed] });
    for object in [role, grant("ClusterRoleBinding", None, &tenant), grant("RoleBinding", Some(&name), "view")] {
        world.cp.apply_yaml(&object.to_string()).await?;
    }
    let kubeconfig = world.cp.kubeconfig(&tenant, &Identity::user(&tenant, &[]))?;
    let said = eventually("a healthy namespace has the exit code 0", async || {
        Program::named("nsclass").args(["explain", &name]).env("KUBECONFIG", &kubeconfig).exits_with(0).await
    })
    .await?;
    let left_out = "the namespace does not meet nsclass.io/when: .Inputs.tier=dev";
    says(
        &said,
        &[r#"ok tier: "prod""#, "ok ConfigMap about", "?? Secret login", &format!("ConfigMap debug: {left_out}")],
    )?;
    ensure!(said.matches("permission").count() == 1 && !said.contains("forbidden"), "{said}");
    says(&explained(world.cp, &[&name, "cm/debug"], 2).await?, &[left_out])?;

    let corrected = json!({ "metadata": { "annotations": { "var.nsclass.io/teir": null } } });
    world.namespaces().patch(&name, &PatchParams::default(), &Patch::Merge(corrected)).await?;
    eventually("the condition is gone", async || {
        let status = world.binding("pay").await?.and_then(|binding| binding.status).context("no status")?;
        ensure!(get_condition(&status.conditions, "MistypedKeys").is_none(), "{status:?}");
        Ok(())
    })
    .await
}
