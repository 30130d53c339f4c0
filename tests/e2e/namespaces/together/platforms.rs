//! The classes in `deploy/examples/platforms`, with the permits that their comments name.

use std::fs;

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::authorization::v1::SubjectAccessReview;
use kube::{
    Api,
    api::{ApiResource, DynamicObject, GroupVersionKind, PostParams},
};
use nsclass_testkit::{ControlPlane, Operator, OperatorOptions, World, eventually, install::STAND_INS};
use serde_json::{Value, json};

use super::life::annotate;
use crate::helpers::{argo_cd::ensure_argocd_server_impersonates_only, classes::follows};

const EXAMPLES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../deploy/examples/platforms");

#[tokio::test]
async fn c26_c27_c28_the_examples_give_a_namespace_its_objects_in_other_products() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    cp.apply_yaml(STAND_INS).await?;
    let (mut permit, mut classes) = (Vec::new(), Vec::new());
    for file in fs::read_dir(EXAMPLES)? {
        let text = fs::read_to_string(file?.path())?;
        let line = text.lines().find_map(|line| line.strip_prefix("#   policy.permit: ")).context("no permit")?;
        permit.extend(serde_json::from_str::<Vec<String>>(line)?);
        classes.push(text);
    }
    let config = json!({ "policy": { "permit": permit } }).to_string();
    let _operator = Operator::start(&cp, OperatorOptions { config, ..OperatorOptions::default() }).await?;
    cp.apply_yaml(&classes.join("---\n")).await?;
    let world = World::new(&cp, "all");
    let class =
        world.class("std", json!({ "includes": ["argo-project", "flux-tenant", "gateway-certificate"] })).await?;
    world.namespace("pay").of_class("std").annotation("var.nsclass.io/repos", "shop, ledger").create().await?;
    follows(&world, "pay", &class).await?;

    let name = world.name("pay");
    let has = async |[group, version, kind, target]: [&str; 4], field: &str, value: Value| {
        let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind));
        let api = Api::<DynamicObject>::namespaced_with(world.client(), target, &resource);
        eventually(format!("{kind} has {field}: {value}"), async || {
            let live = api.get(&format!("team-{name}")).await?.data;
            ensure!(live["spec"][field] == value, "{live}");
            Ok(())
        })
        .await
    };
    let project = ["argoproj.io", "v1alpha1", "AppProject", "argocd"];
    let certificate = ["cert-manager.io", "v1", "Certificate", "istio-system"];
    has(project, "sourceRepos", json!(["https://git.example.com/shop.git", "https://git.example.com/ledger.git"]))
        .await?;
    has(
        ["kustomize.toolkit.fluxcd.io", "v1", "Kustomization", "flux-system"],
        "path",
        json!(format!("./{name}/staging")),
    )
    .await?;
    has(certificate, "dnsNames", json!([format!("{name}.apps.example.com")])).await?;
    has(
        project,
        "destinationServiceAccounts",
        json!([{ "server": "*", "namespace": name, "defaultServiceAccount": "argo-cd" }]),
    )
    .await?;
    for (group, resource, is_allowed) in [
        ("apps", "deployments", true),
        ("", "services", true),
        ("", "resourcequotas", false),
        ("", "limitranges", false),
        ("networking.k8s.io", "networkpolicies", false),
        ("rbac.authorization.k8s.io", "rolebindings", false),
        ("rbac.authorization.k8s.io", "roles", false),
        ("", "namespaces", false),
    ] {
        for verb in ["create", "patch", "delete"] {
            let asked = json!({ "namespace": name, "group": group, "resource": resource, "verb": verb });
            let spec = json!({ "user": format!("system:serviceaccount:{name}:argo-cd"), "resourceAttributes": asked });
            let review: SubjectAccessReview = serde_json::from_value(json!({ "spec": spec }))?;
            eventually(format!("whether the account of Argo CD may {verb} {resource} is {is_allowed}"), async || {
                let answer = Api::all(world.client()).create(&PostParams::default(), &review).await?;
                ensure!(answer.status.is_some_and(|status| status.allowed == is_allowed));
                Ok(())
            })
            .await?;
        }
    }
    ensure_argocd_server_impersonates_only(&cp, &name, "argo-cd").await?;
    for (key, value) in [("repos", ""), ("hosts", "a,b"), ("other-names", "example.org")] {
        annotate(&world, "pay", &format!("var.nsclass.io/{key}"), value).await?;
    }
    has(project, "sourceRepos", json!([])).await?;
    has(certificate, "dnsNames", json!(["a.apps.example.com", "b.apps.example.com", "example.org"])).await
}
