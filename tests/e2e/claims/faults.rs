//! A killed leader, failing requests, and a deleted home or definition.

use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

use anyhow::{Result, ensure};
use axum::response::IntoResponse;
use futures::future::try_join_all;
use http::{StatusCode, Uri};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::{
    Api, ResourceExt,
    api::{DeleteParams, ListParams, Patch, PatchParams},
};
use nsclass_testkit::{ControlPlane, Operator, Options, claims::install, eventually, says, until_rule_denies};
use serde_json::json;
use tokio::{runtime::Handle, task::block_in_place};

use crate::helpers::claims::{CONFIG, DRY, Team};

#[tokio::test]
async fn c113_c114_forty_claims_get_five_places_which_outlive_leader_home_and_definition() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let kubeconfig = cp.kubeconfig("controller", &install(&cp).await?)?;
    let first = Operator::start_with(kubeconfig.clone(), CONFIG, &[]).await?;
    let (blue, red) = (Team::new(&cp, "blue", 5, "cpu=99").await?, Team::new(&cp, "red", 99, "cpu=5").await?);
    let names: Vec<String> = (0..40).map(|number| number.to_string()).collect();
    let claiming = try_join_all(names.iter().flat_map(|name| [blue.claim(name, "1h"), red.claim(name, "1h")]));
    let killing = async {
        first
            .program()
            .eventually("it has begun", async || says(&first.log()?, &["created a claimed namespace"]))
            .await?;
        first.kill_for_good(&cp).await
    };
    tokio::try_join!(claiming, killing)?;
    let second = Operator::start_with(kubeconfig, CONFIG, &[]).await?;
    for team in [&blue, &red] {
        eventually("five are ready, and the others wait", async || {
            let claims = team.claims.list(&ListParams::default()).await?;
            let counts = ["Usable", "OverBudget"]
                .map(|reason| claims.iter().filter(|it| it.ready().is_some_and(|it| it.reason == reason)).count());
            ensure!(counts == [5, 35], "{counts:?}");
            Ok(())
        })
        .await?;
    }

    let definitions = Api::<CustomResourceDefinition>::all(cp.admin());
    blue.namespaces.delete("blue", &DeleteParams::default()).await?;
    eventually("the home is gone", async || {
        ensure!(blue.namespaces.get_opt("blue").await?.is_none());
        Ok(())
    })
    .await?;
    definitions.delete("namespaceclaims.nsclass.io", &DeleteParams::default()).await?;
    eventually("the definition is gone", async || {
        ensure!(red.claims.list(&ListParams::default()).await.is_err());
        Ok(())
    })
    .await?;
    let seen = second.log()?.len();
    red.age(&red.alive().await?[0]).await?;
    second
        .program()
        .eventually("the controller has tried", async || says(&second.log()?[seen..], &["cannot list the claims"]))
        .await?;
    let writes = cp.audit().all().await?.by_agent("nsclass-controller").on("namespaces").accepted();
    ensure!(
        writes.verb("delete").is_empty() && blue.alive().await?.len() == 5 && red.alive().await?.len() == 5,
        "{writes}"
    );
    Ok(())
}

const NO_NAMESPACES: &str = "
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: closed }
spec:
  matchConstraints:
    resourceRules: [{ apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [namespaces] }]
  validations: [{ expression: 'false', message: the cluster is full }]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: closed }
spec: { policyName: closed, validationActions: [Deny] }
";

#[tokio::test]
async fn c55_a_claimed_namespace_that_is_denied_has_one_line_in_the_log() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let operator = Operator::start_with(cp.kubeconfig("controller", &install(&cp).await?)?, CONFIG, &[]).await?;
    let team = Team::new(&cp, "blue", 1, "cpu=1").await?;
    cp.apply_yaml(NO_NAMESPACES).await?;
    let trial = serde_json::from_value(json!({ "metadata": { "name": "trial" } }))?;
    until_rule_denies("the cluster is full", async || team.namespaces.create(&DRY, &trial).await).await?;
    let mark = cp.audit().mark().await?;
    team.claim("a", "1h").await?;
    says(&team.says("a", "WriteFailed").await?, &["the cluster is full"])?;
    eventually("the controller has tried three times", async || {
        let tries = cp.audit().since(mark).await?.by_agent("nsclass-controller").on("namespaces").verb("create");
        ensure!(tries.len() >= 3, "{tries}");
        Ok(())
    })
    .await?;
    let log = operator.log()?;
    ensure!(log.matches("could not write a claimed namespace").count() == 1, "{log}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn c114_c115_a_last_renewal_wins_and_a_quota_without_status_is_not_ready() -> Result<()> {
    let cp = ControlPlane::start(Options::default().controller_manager_flag("--controllers=*,-resourcequota")).await?;
    let controller = install(&cp).await?;
    let team = Team::new(&cp, "blue", 1, "cpu=1").await?;
    // The controller reads a single claim only just before it deletes. The first read fails, and a renewal overtakes the second.
    let (reads, claims) = (Arc::new(AtomicUsize::new(0)), team.claims.clone());
    let answer = move |uri: &Uri| {
        uri.path().strip_suffix("/namespaceclaims/blue--a")?;
        if reads.fetch_add(1, Ordering::Relaxed) == 0 {
            return Some(StatusCode::NOT_FOUND.into_response());
        }
        let (params, patch) = (PatchParams::default(), Patch::Merge(json!({ "spec": { "renewal": "late" } })));
        block_in_place(|| Handle::current().block_on(claims.patch("blue--a", &params, &patch))).unwrap();
        None
    };
    let url = crate::helpers::front::start(cp.client(&controller), answer).await?;
    let kubeconfig = cp.kubeconfig("front", &controller)?;
    std::fs::write(&kubeconfig, std::fs::read_to_string(&kubeconfig)?.replace(cp.url(), &url))?;
    let _operator = Operator::start_with(kubeconfig, CONFIG, &[]).await?;
    team.claim("a", "1h").await?;
    says(&team.says("a", "QuotaNotEnforced").await?, &["ResourceQuota cheap"])?;
    let aged = team.age("a").await?;
    eventually("the same namespace is renewed", async || {
        let namespace = team.namespaces.get("blue--a").await?;
        ensure!(namespace.annotations()["nsclass.io/renewal"] == "late" && namespace.uid() == aged.uid());
        Ok(())
    })
    .await?;
    ensure!(team.alive().await? == ["a"]);

    cp.apply_yaml("{ apiVersion: nsclass.io/v1alpha1, kind: NamespaceClass, metadata: { name: preview }, spec: { includes: [none] } }").await?;
    team.says("a", "ClassInvalid").await.map(drop)
}
