//! Items are checked against the schemas of the API server (admission.md A19).

use anyhow::{Result, ensure};
use http::{Method, Request, header::CONTENT_TYPE};
use k8s_openapi::api::rbac::v1::{ClusterRole, PolicyRule};
use kube::{
    Api, Client,
    api::{ApiResource, DynamicObject, GroupVersionKind, Patch, PatchParams},
    core::TypeMeta,
};
use nsclass_shared::{class::rights::own::Grant, config::Config};
use nsclass_testkit::{
    ControlPlane, World, eventually,
    rights::{for_kinds, manifests},
    served,
    webhook::{ServingFiles, Webhook, ask_about_classes},
};
use serde_json::{Value, json};

use crate::helpers::webhook::{Stage, config_map, denied, says};

const CLASSES: &str = "/apis/nsclass.io/v1alpha1/namespaceclasses";
const TYPO: &str = "spec.resources[0].spec.podSelecter: unknown field (did you mean podSelector?)";

fn item(api_version: &str, kind: &str, mut fields: Value) -> Value {
    fields["apiVersion"] = json!(api_version);
    fields["kind"] = json!(kind);
    fields["metadata"] = json!({ "name": "a" });
    fields
}

fn policy(spec: &Value) -> Value {
    item("networking.k8s.io/v1", "NetworkPolicy", json!({ "spec": spec }))
}

fn typo() -> Value {
    policy(&json!({ "podSelecter": {} }))
}

fn grant([kind, role]: [&str; 2], subject: &str) -> Value {
    let fields = json!({ "roleRef": { "kind": kind, "name": role }, "subjects": [{ "kind": subject, "name": "a" }] });
    item("rbac.authorization.k8s.io/v1", "RoleBinding", fields)
}

/// The warnings of a request that must be allowed.
pub(super) async fn warnings(client: Client, method: Method, uri: String, body: &Value) -> Result<String> {
    let media = if method == Method::PATCH { "application/merge-patch+json" } else { "application/json" };
    let request = Request::builder().method(method).uri(uri).header(CONTENT_TYPE, media);
    let response = client.send(request.body(serde_json::to_vec(body)?.into())?).await?;
    ensure!(response.status().is_success(), "{response:?}");
    let warnings = response.headers().get_all("warning").iter().filter_map(|warning| warning.to_str().ok());
    Ok(warnings.collect::<Vec<_>>().join("\n"))
}

/// The warnings about a dry run that gives the class `std` these items.
async fn warnings_of_edit(world: &World, items: &[Value]) -> Result<String> {
    let uri = format!("{CLASSES}/{}?dryRun=All", world.name("std"));
    warnings(world.client(), Method::PATCH, uri, &json!({ "spec": { "resources": items } })).await
}

/// Waits until such a dry run is denied with these words.
async fn edit_is_refused(world: &World, items: &[Value], words: &[&str]) -> Result<()> {
    // A merge patch would drop fields that are null.
    let class =
        json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "spec": { "resources": items } });
    let (edit, params) = (Patch::Apply(class), PatchParams::apply("test").force().dry_run());
    eventually(format!("the edit is refused with {words:?}"), async || {
        let answer = world.classes().patch(&world.name("std"), &params, &edit).await;
        says(&denied(answer)?.message, words)
    })
    .await
}

/// Whether the API server itself accepts the item.
async fn can_be_applied(world: &World, item: &Value) -> Result<bool> {
    let kind = GroupVersionKind::try_from(&serde_json::from_value::<TypeMeta>(item.clone())?)?;
    let api = Api::<DynamicObject>::namespaced_with(world.client(), &world.name("pay"), &ApiResource::from_gvk(&kind));
    Ok(api.patch("a", &PatchParams::apply("test").dry_run(), &Patch::Apply(item)).await.is_ok())
}

#[tokio::test]
async fn a19_an_edit_is_refused_only_if_the_api_server_would_refuse_its_item() -> Result<()> {
    let stage = Stage::open("a19-edit").await?;
    stage.namespace("pay").create().await?;
    stage.create("std", &[config_map("a")]).await??;
    let wrong = [
        (typo(), "unknown field (did you mean podSelector?)"),
        (policy(&json!({ "egres": null })), "unknown field (did you mean egress?)"),
        (policy(&json!({ "podSelector": [] })), "must be a map, not a list"),
        (item("v1", "ConfigMap", json!({ "data": { "port": 80 } })), "not a number; put the value in double quotes"),
        (item("v1", "ResourceQuota", json!({ "spec": { "hard": { "pods": true } } })), "must be a string or a number"),
        (item("v1", "ResourceQuota", json!({ "spec": { "hard": { "memory": "64GB" } } })), "is not a quantity"),
        (item("networking.k8s.io/v1", "Networkpolicy", json!({})), "did you mean NetworkPolicy?"),
        (grant(["Clusterrole", "view"], "Group"), "is not ClusterRole or Role"),
        (grant(["ClusterRole", "view"], "group"), "is not Group or User or ServiceAccount"),
        (item("v1", "NetworkPolicy", json!({})), "did you mean networking.k8s.io/v1?"),
    ];
    for (item, words) in wrong {
        ensure!(!can_be_applied(&stage, &item).await?, "the API server accepts {item}");
        edit_is_refused(&stage, &[item], &["spec.resources[0].", words]).await?;
    }
    let right = [
        policy(
            &json!({ "podSelector": {}, "egress": null, "ingress": [{ "ports": [{ "port": 80 }, { "port": "web" }] }] }),
        ),
        item("v1", "ResourceQuota", json!({ "spec": { "hard": { "pods": 9, "cpu": 0.5, "memory": "1Gi" } } })),
        item("v1", "Secret", json!({ "stringData": { "a": "b" }, "data": { "c": "MQ==" }, "immutable": true })),
        item("v1", "ServiceAccount", json!({ "imagePullSecrets": [{ "name": "registry" }] })),
        item("apps/v1", "ControllerRevision", json!({ "revision": 1, "data": { "any": [{ "thing": 1 }] } })),
    ];
    for item in right {
        ensure!(can_be_applied(&stage, &item).await?, "the API server refuses {item}");
        let said = warnings_of_edit(&stage, &[item]).await?;
        ensure!(said.is_empty(), "{said}");
    }
    Ok(())
}

#[tokio::test]
async fn a19_a_new_class_and_an_unchanged_item_only_get_a_warning() -> Result<()> {
    let stage = Stage::open("a19-stored").await?;
    let class = json!(stage.new_class("std", &[typo()])?);
    eventually("a new class gets the warning", async || {
        says(&warnings(stage.client(), Method::POST, format!("{CLASSES}?dryRun=All"), &class).await?, &[TYPO])
    })
    .await?;
    stage.create("std", &[typo()]).await??;
    says(&warnings_of_edit(&stage, &[config_map("b"), typo()]).await?, &["spec.resources[1].spec.podSelecter"])?;
    let changed = policy(&json!({ "podSelecter": {}, "policyTypes": ["Ingress"] }));
    edit_is_refused(&stage, &[changed], &["spec.resources[0].spec.podSelecter"]).await
}

#[tokio::test]
async fn a19_custom_kinds_and_other_versions_only_get_a_warning() -> Result<()> {
    let stage = Stage::open("a19-custom").await?;
    stage.create("std", &[config_map("a")]).await??;
    let group = format!("{}.example", stage.name("group"));
    let mut definition = served::definition(&group, "Widget");
    definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"] =
        json!({ "type": "object", "properties": { "size": { "type": "integer" } } });
    stage.cp.apply_yaml(&definition.to_string()).await?;
    let items = [
        item(&format!("{group}/v1"), "Widget", json!({ "sise": 1 })),
        item("policy/v1beta1", "PodDisruptionBudget", json!({})),
    ];
    eventually("both items get a warning", async || {
        says(&warnings_of_edit(&stage, &items).await?, &["(did you mean size?)", "(did you mean policy/v1?)"])
    })
    .await
}

#[tokio::test]
async fn a19_nothing_is_refused_while_the_schemas_cannot_be_read() -> Result<()> {
    let (cp, files) = (ControlPlane::exclusive().await?, ServingFiles::new()?);
    let (own, revisions) = (Config::default().own_objects(""), for_kinds("nsclass.io", &["namespaceclassrevisions"]));
    let identity = cp.service_account("default", "webhook").await?;
    cp.apply_yaml(&manifests(&[Grant::Webhook], &own, ["default", "webhook"], &[revisions])).await?;
    let webhook = Webhook::start_unready_as(&cp, &files, "", &identity).await?;
    webhook.until_ready().await?;
    ask_about_classes(&cp, "a19-", webhook.address(), files.ca()).await?;
    let world = World::new(&cp, "a19");
    world.class("std", json!({ "resources": [config_map("a")] })).await?;
    edit_is_refused(&world, &[typo()], &["podSelecter"]).await?;

    let rules = json!([{ "nonResourceURLs": ["/api", "/api/*", "/apis", "/apis/*"], "verbs": ["get"] }]);
    let without_schemas = Patch::Merge(json!({ "rules": rules }));
    Api::<ClusterRole>::all(cp.admin()).patch("system:discovery", &PatchParams::default(), &without_schemas).await?;
    eventually("the edit only gets warnings", async || {
        says(&warnings_of_edit(&world, &[typo()]).await?, &[TYPO, "not fully checked"])
    })
    .await?;
    let (status, body) = webhook.get("/readyz?verbose").await?;
    ensure!(status == 200, "{body}");
    says(&body, &["wrong items only get warnings", "403"])
}

#[tokio::test]
async fn a27_a_class_gets_a_warning_while_the_controller_lacks_a_right_for_it() -> Result<()> {
    let (cp, files) = (ControlPlane::exclusive().await?, ServingFiles::new()?);
    let webhook = Webhook::start(&cp, &files, "").await?;
    ask_about_classes(&cp, "a27-", webhook.address(), files.ca()).await?;
    let world = World::new(&cp, "a27");
    world.class("std", json!({ "resources": [config_map("a")] })).await?;
    let grant = async |rules: &[PolicyRule]| {
        let (api, metadata) = ("rbac.authorization.k8s.io/v1", json!({ "name": "controller" }));
        let role = json!({ "apiVersion": api, "kind": "ClusterRole", "metadata": metadata, "rules": rules });
        let binding = json!({
            "apiVersion": api, "kind": "ClusterRoleBinding", "metadata": metadata,
            "roleRef": { "kind": "ClusterRole", "name": "controller" },
            "subjects": [{ "kind": "ServiceAccount", "namespace": "nsclass-system", "name": "nsclass-controller" }],
        });
        cp.apply_yaml(&format!("{role}\n---\n{binding}")).await
    };
    let edit = [config_map("a"), policy(&json!({ "podSelector": {} }))];
    ensure!(warnings_of_edit(&world, &edit).await?.is_empty(), "an account without `manage` is not the controller");

    let manage = PolicyRule { verbs: vec!["manage".into()], ..for_kinds("nsclass.io", &["namespaceclassbindings"]) };
    let rules = [manage, for_kinds("", &["configmaps"]), for_kinds("networking.k8s.io", &["networkpolicies"])];
    grant(&rules[..2]).await?;
    eventually("the warning has the kind and the whole command", async || {
        let command = "may not get networkpolicies; run: nsclass rbac-check -f FILE --for-apply | kubectl apply -f -";
        says(&warnings_of_edit(&world, &edit).await?, &[command])
    })
    .await?;
    grant(&rules).await?;
    eventually("there is no warning", async || {
        let said = warnings_of_edit(&world, &edit).await?;
        ensure!(said.is_empty(), "{said}");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn a27_a_missing_cluster_role_is_only_a_warning() -> Result<()> {
    let stage = Stage::open("a27-role").await?;
    stage.create("std", &[config_map("a")]).await??;
    let items = [grant(["ClusterRole", "view"], "Group"), grant(["ClusterRole", "admn,a=b"], "Group")];
    ensure!(!warnings_of_edit(&stage, &items[..1]).await?.contains("does not exist"));
    eventually("the webhook warns", async || {
        says(&warnings_of_edit(&stage, &items[1..]).await?, &["roleRef.name", "admn,a=b", "does not exist"])
    })
    .await
}
