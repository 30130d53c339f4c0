//! Some keys of a copy, lists, functions and name patterns.

use std::fs;

use anyhow::{Result, ensure};
use k8s_openapi::api::{core::v1::Namespace, rbac::v1::ClusterRole};
use kube::{
    Api, ResourceExt,
    api::{ListParams, Patch, PatchParams},
};
use nsclass_shared::class::parse::template::Template;
use nsclass_testkit::{ScratchDir, eventually, helm::Helm};
use serde_json::{Value, json};

use crate::helpers::classes::{Stage, config_map, ensure_maps, follows, items, objects, says};

const RBAC: &str = "rbac.authorization.k8s.io/v1";
const ADMINS: &str = "var.nsclass.io/admins";

#[tokio::test]
async fn c68_a_copy_loses_the_keys_that_it_no_longer_names() -> Result<()> {
    let world = Stage::open("c68").await?;
    world.namespace("vault").create().await?;
    let vault = world.name("vault");
    let source = json!({
        "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "ca", "namespace": vault },
        "type": "kubernetes.io/tls", "data": { "tls.crt": "YQ==", "tls.key": "Yg==" },
    });
    world.cp.apply_yaml(&source.to_string()).await?;
    let metadata = json!({ "name": "ca", "annotations": { "nsclass.io/from": format!("{vault}/ca") } });
    let mut item = json!({ "apiVersion": "v1", "kind": "Secret", "metadata": metadata });
    world.class("std", items(&[item.clone()])).await?;
    world.namespace("a").of_class("std").create().await?;
    world.ready("a", "std").await?;
    let copies = objects(&world, "a", "v1", "Secret", "secrets");
    for (keys, own_type, data) in [
        ("tls.crt, tls.key", None, source["data"].clone()),
        ("tls.crt=bundle.pem", None, json!({ "bundle.pem": "YQ==" })),
        ("tls.crt", Some("example.com/ca"), json!({ "tls.crt": "YQ==" })),
    ] {
        item["metadata"]["annotations"]["nsclass.io/keys"] = json!(keys);
        if let Some(own) = own_type {
            item["type"] = json!(own);
        }
        follows(&world, "a", &world.class("std", items(&[item.clone()])).await?).await?;
        let copy = copies.get("ca").await?.data;
        ensure!(copy["data"] == data && copy["type"] == own_type.unwrap_or("Opaque"), "{keys}: {copy}");
    }
    item["metadata"]["annotations"]["nsclass.io/keys"] = json!("ca.crt");
    world.class("std", items(&[item, config_map("beside", &json!({}))])).await?;
    says(&world.not_ready("a", "SourceNotFound").await?, &["v1/Secret ca", "has no key ca.crt"])?;
    ensure!(copies.get("ca").await?.data["data"] == json!({ "tls.crt": "YQ==" }));
    ensure_maps(&world, "a", &["beside"]).await
}

#[tokio::test]
async fn c69_grants_follow_their_list_at_once_in_all_namespaces() -> Result<()> {
    let world = Stage::open("c69").await?;
    let grant = json!({
        "apiVersion": RBAC, "kind": "RoleBinding",
        "metadata": { "name": "admin-{{ .Item | lower }}", "annotations": { "nsclass.io/for-each": ADMINS } },
        "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view" },
        "subjects": [{ "apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": "{{ .Item }}" }],
    });
    world.class("std", json!({ "resources": [grant], "onDelete": "Orphan" })).await?;
    // More than the pace of removals would allow.
    let names = ["a", "b", "c", "d", "e"];
    for name in names {
        world.namespace(name).of_class("std").create().await?;
    }
    for (list, users) in [
        (json!("A, B,C"), json!(["A", "B", "C"])),
        (json!("[A"), json!(["A", "B", "C"])),
        (json!(r#"["B", "no/name"]"#), json!(["B"])),
        (Value::Null, json!([])),
    ] {
        let patch = Patch::Merge(json!({ "metadata": { "annotations": { ADMINS: list } } }));
        for name in names {
            Api::<Namespace>::all(world.client()).patch(&world.name(name), &PatchParams::default(), &patch).await?;
            if list == "[A" {
                says(&world.not_ready(name, "RenderFailed").await?, &[ADMINS, "not a JSON array"])?;
            }
            eventually(format!("{name} has grants for {users}"), async || {
                let grants =
                    objects(&world, name, RBAC, "RoleBinding", "rolebindings").list(&ListParams::default()).await?;
                let found: Value = grants.iter().map(|it| it.data["subjects"][0]["name"].clone()).collect();
                ensure!(found == users, "{found}");
                Ok(())
            })
            .await?;
        }
    }
    world.ready("e", "std").await.map(drop)
}

#[tokio::test]
async fn c24_namespaces_whose_names_collide_do_not_take_each_others_object() -> Result<()> {
    let world = Stage::open("c24").await?;
    let name = r#"{{ .Namespace.Name | replace "-dev-" "-" }}"#;
    let role = json!({ "apiVersion": RBAC, "kind": "ClusterRole", "metadata": { "name": name } });
    world.class("std", json!({ "resources": [role], "adoption": "Adopt", "optOutDelay": "0s" })).await?;
    world.namespace("shop").of_class("std").create().await?;
    world.ready("shop", "std").await?;
    let (roles, shop) = (Api::<ClusterRole>::all(world.client()), world.name("shop"));
    let version = roles.get(&shop).await?.resource_version();
    world.namespace("shop-dev").of_class("std").create().await?;
    says(&world.not_ready("shop-dev", "NotOwned").await?, &["ClusterRole", &shop])?;
    world.label("shop-dev", "nsclass.io/name", None).await?;
    eventually("the second namespace has left", async || {
        ensure!(world.binding("shop-dev").await?.is_none());
        Ok(())
    })
    .await?;
    ensure!(roles.get(&shop).await?.resource_version() == version);
    Ok(())
}

#[tokio::test]
async fn c25_patterns_select_namespaces_and_items() -> Result<()> {
    let world = Stage::open("c25").await?;
    let key = "kubernetes.io/metadata.name";
    let mut debug = config_map("debug", &json!({}));
    debug["metadata"]["annotations"] = json!({ "nsclass.io/when": format!("{key}!=*-prod-*") });
    let selector = json!({ "matchExpressions": [
        { "key": key, "operator": "In", "values": [world.name("team-*")] },
        { "key": key, "operator": "NotIn", "values": ["*-old-*"] },
    ] });
    world
        .class("std", json!({ "resources": [config_map("all", &json!({})), debug], "namespaceSelector": selector }))
        .await?;
    for name in ["other", "team-old", "team-dev", "team-prod"] {
        world.namespace(name).create().await?;
    }
    for (name, maps) in [("team-dev", &["all", "debug"][..]), ("team-prod", &["all"])] {
        world.ready(name, "std").await?;
        ensure_maps(&world, name, maps).await?;
    }
    ensure!(world.binding("other").await?.is_none() && world.binding("team-old").await?.is_none());
    Ok(())
}

#[test]
fn c24_functions_give_what_they_give_in_helm() -> Result<()> {
    let functions = r#"lower,upper,b64enc,sha256sum,trunc 0,trunc 2,trunc -2,trunc 99,trunc -99,replace "a" "bb",replace "" "-",trimPrefix "a",trimSuffix "a""#;
    let cases = || functions.split(',').flat_map(|function| ["", "aa-Baa", "Größe İ ΑΣ"].map(|text| (text, function)));
    let calls: Vec<String> = cases().map(|(text, function)| format!("({} | {function})", json!(text))).collect();
    let chart = ScratchDir::new("nsclass-functions-")?;
    fs::create_dir(chart.path().join("templates"))?;
    fs::write(chart.path().join("Chart.yaml"), "{ apiVersion: v2, name: functions, version: 1.0.0 }")?;
    fs::write(chart.path().join("templates/all.yaml"), format!("all: {{{{ list {} | toJson }}}}", calls.join(" ")))?;
    let helms: Value =
        serde_saphyr::from_str(&Helm::find()?.run(["template".as_ref(), chart.path().as_os_str()])?.ok()?)?;
    for (index, (text, function)) in cases().enumerate() {
        let ours =
            Template::parse(&format!("{{{{ .Class.Name | {function} }}}}")).unwrap().evaluate(1000, |_| Some(text));
        assert_eq!(ours.as_ref(), Ok(&helms["all"][index]), "{text} | {function}");
    }
    Ok(())
}
