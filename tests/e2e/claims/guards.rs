//! What the API server refuses to teams and to the controller.

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::Namespace;
use kube::{
    Api,
    api::{DeleteParams, Patch, PatchParams},
};
use nsclass_testkit::{
    Identity, OPERATOR_NAMESPACE, Program, claims::claim, install::ensure_namespace, says, until_rule_denies,
};
use serde_json::{Value, json};

use crate::helpers::claims::{CONFIG, DRY, Team, shared};

fn refused<T>(answer: kube::Result<T>, words: &str) -> Result<()> {
    says(&answer.err().with_context(|| format!("not refused: {words}"))?.to_string(), &[words])
}

fn guarded_changes() -> [Patch<Value>; 4] {
    [
        json!({ "labels": { "claims.nsclass.io/claimed-preview": null } }),
        json!({ "labels": { "nsclass.io/home": "other" } }),
        json!({ "annotations": { "nsclass.io/budget": "cpu=99" } }),
        json!({ "annotations": { "nsclass.io/ttl": "1s" } }),
    ]
    .map(|metadata| Patch::Merge(json!({ "metadata": metadata })))
}

#[tokio::test]
async fn c110_c111_a_team_keeps_to_its_names_classes_and_limits() -> Result<()> {
    let (cp, _) = shared().await?;
    let team = Team::new(cp, "pink", 0, "cpu=1").await?;
    for name in ["other--a", "pink-a", "pink--a.b", &format!("pink--{}", "a".repeat(58))] {
        until_rule_denies("pink--ANYTHING", async || team.claims.create(&DRY, &claim(name, "1h")).await).await?;
    }
    let mut other = claim("pink--a", "1h");
    other.spec.class_name = "preview".into();
    refused(team.claims.create(&DRY, &other).await, "claims.nsclass.io/preview=COUNT")?;
    ensure_namespace(&cp.admin(), "pink--b").await?;
    let nested = Api::namespaced(cp.admin(), "pink--b");
    until_rule_denies("cannot be a home", async || nested.create(&DRY, &claim("pink--b--c", "1h")).await).await?;
    team.claim("a", "1h").await?;
    let params = PatchParams::default();
    for spec in [json!({ "ttl": null }), json!({ "className": "preview" })] {
        refused(team.claims.patch("pink--a", &params, &Patch::Merge(json!({ "spec": spec }))).await, "cannot change")?;
    }
    refused(team.claims.patch_status("pink--a", &params, &Patch::Merge(json!({}))).await, "forbidden")?;

    cp.apply_yaml(
        "
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: pink }
rules: [{ apiGroups: ['', nsclass.io], resources: [namespaces, namespaceclassbindings], resourceNames: [pink], verbs: [patch, manage] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: pink }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: pink }
subjects: [{ kind: ServiceAccount, name: ci, namespace: pink }]",
    ).await?;
    let (own, dry) = (Api::<Namespace>::all(cp.client(&team.pipeline)), params.dry_run());
    let annotated = |key: &str, value: &str| Patch::Merge(json!({ "metadata": { "annotations": { key: value } } }));
    for change in guarded_changes().into_iter().chain([annotated("nsclass.io/suspend", "true")]) {
        until_rule_denies("manage on all", async || own.patch("pink", &dry, &change).await).await?;
    }
    own.patch("pink", &dry, &annotated("var.nsclass.io/a", &"x".repeat(60_000))).await?;
    refused(own.patch("pink", &dry, &annotated("var.nsclass.io/a", &"ä".repeat(40_000))).await, "at most 64 KiB")?;
    for budget in ["", "cpu", "cpu=plenty", "cpu=-1", "cpu=1,requests.cpu=2", "cpu=1,", "a b=1"] {
        refused(
            team.namespaces.patch("pink", &dry, &annotated("nsclass.io/budget", budget)).await,
            "RESOURCE=QUANTITY",
        )?;
    }
    team.namespaces
        .patch("pink", &dry, &annotated("nsclass.io/budget", "cpu=0.5, count/jobs.batch = 3,memory=1Gi"))
        .await?;
    for (key, typo) in
        [("ttl", "14d"), ("ttl", "0s"), ("expires-at", "2027-02-01"), ("expires-at", "2027-02-01T00:00:00")]
    {
        let typo = annotated(&format!("nsclass.io/{key}"), typo);
        refused(team.namespaces.patch("pink--b", &dry, &typo).await, "such as")?;
    }
    let old = json!({ "nsclass.io/expires-at": "2020-01-01T00:00:00Z", "nsclass.io/renewal": "", "nsclass.io/known-ttls": "1h,1h" });
    team.set("pink--b", json!({ "annotations": old })).await?;
    for ttl in ["1h", "60m", "168h"] {
        let again = annotated("nsclass.io/ttl", ttl);
        refused(team.namespaces.patch("pink--b", &dry, &again).await, "expiry of its last ttl")?;
    }
    let remedy = json!({ "metadata": { "annotations": { "nsclass.io/ttl": "1h", "nsclass.io/expires-at": null } } });
    team.namespaces.patch("pink--b", &dry, &Patch::Merge(remedy)).await?;
    Ok(())
}

#[tokio::test]
async fn c116_the_controller_cannot_touch_other_namespaces() -> Result<()> {
    let (cp, _) = shared().await?;
    let team = Team::new(cp, "teal", 1, "cpu=1").await?;
    let api = Api::<Namespace>::all(cp.client(&cp.service_account(OPERATOR_NAMESPACE, "nsclass-controller").await?));
    let owners = json!([{ "apiVersion": "v1", "kind": "Namespace", "name": "none", "uid": "1" }]);
    let labels = json!({ "nsclass.io/home": "teal" });
    for metadata in [
        json!({ "name": "teal--a" }),
        json!({ "name": "other--a", "labels": labels }),
        json!({ "name": "teal--a", "labels": labels, "ownerReferences": owners }),
    ] {
        refused(api.create(&DRY, &serde_json::from_value(json!({ "metadata": metadata }))?).await, "creates only")?;
    }
    ensure_namespace(&cp.admin(), "teal--kept").await?;
    team.set("teal--kept", json!({ "labels": labels })).await?;
    for name in ["teal", "teal--kept"] {
        refused(api.delete(name, &DeleteParams::default()).await, "deletes only")?;
    }
    for change in
        guarded_changes().into_iter().chain([Patch::Merge(json!({ "metadata": { "ownerReferences": owners } }))])
    {
        refused(api.patch("teal", &PatchParams::default(), &change).await, "does not change")?;
    }
    Ok(())
}

#[tokio::test]
async fn c116_the_controller_changes_only_the_ttl_of_a_claim_and_only_with_a_renewal() -> Result<()> {
    let (cp, _) = shared().await?;
    let api = Api::<Namespace>::all(cp.client(&cp.service_account(OPERATOR_NAMESPACE, "nsclass-controller").await?));
    for (name, known, ttl, renewal, is_allowed) in [
        ("navy--a", "1h,1h", Some("2h"), "b", true),
        ("navy--b", "1h,1h", Some("2h"), "a", false),
        ("navy--c", "1h,1h", None, "b", false),
        ("navy--d", "3h,1h", Some("2h"), "b", false),
    ] {
        let old = json!({ "nsclass.io/ttl": "1h", "nsclass.io/known-ttls": known, "nsclass.io/renewal": "a" });
        let metadata = json!({ "name": name, "annotations": old });
        cp.apply_yaml(&json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": metadata }).to_string()).await?;
        let new = json!({ "metadata": { "annotations": { "nsclass.io/ttl": ttl, "nsclass.io/renewal": renewal } } });
        let answer = api.patch(name, &PatchParams::default(), &Patch::Merge(new)).await;
        if is_allowed { drop(answer?) } else { refused(answer, "does not change")? }
    }
    Ok(())
}

#[tokio::test]
async fn c117_nothing_is_kept_by_accident_and_a_backup_can_be_restored() -> Result<()> {
    let (cp, _) = shared().await?;
    let team = Team::new(cp, "plum", 0, "cpu=1").await?;
    ensure_namespace(&cp.admin(), "plum--a").await?;
    let dry = PatchParams::default().dry_run();
    for (name, key, value, words) in [
        ("plum--b", "nsclass.io/expires-at", "2020-01-01T00:00:00Z", "never expires"),
        ("plum--c", "nsclass.io/kept", "false", "the only value is true"),
    ] {
        let change = Patch::Merge(json!({ "metadata": { "annotations": { key: value } } }));
        until_rule_denies(words, async || team.namespaces.patch("plum--a", &dry, &change).await).await?;
        let metadata = json!({ "name": name, "annotations": { key: value } });
        cp.apply_yaml(&json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": metadata }).to_string()).await?;
        team.set(name, json!({ "annotations": { "example.com/other": "change" } })).await?;
    }
    team.set("plum--a", json!({ "annotations": { "nsclass.io/kept": "true" } })).await?;
    let mut marked = claim("plum--a", "1h");
    marked.metadata.annotations = Some([("nsclass.io/kept".to_owned(), "false".to_owned())].into());
    let claims = Api::namespaced(cp.admin(), "plum");
    until_rule_denies("the only value is true", async || claims.create(&DRY, &marked).await).await.map(drop)
}

#[tokio::test]
async fn c114_deleting_a_claim_warns_that_its_namespace_stays() -> Result<()> {
    let (cp, _) = shared().await?;
    let team = Team::new(cp, "lime", 1, "cpu=1").await?;
    for (short, reason, warns) in [("a", "Usable", true), ("b", "OverBudget", false)] {
        team.claim(short, "1h").await?;
        team.says(short, reason).await?;
        let request = http::Request::delete(format!("{}/lime--{short}", team.claims.resource_url()));
        let answer = cp.client(&team.pipeline).send(request.body(Vec::new().into())?).await?;
        let warning = answer.headers().get("warning").map_or(Ok(""), |it| it.to_str())?;
        ensure!(answer.status().is_success() && warning.contains("stays and still counts") == warns, "{warning}");
    }
    Ok(())
}

#[tokio::test]
async fn c117_marking_a_claim_as_kept_warns_that_its_namespace_still_expires() -> Result<()> {
    let (cp, _) = shared().await?;
    let team = Team::new(cp, "rust", 1, "cpu=1").await?;
    team.claim("a", "1h").await?;
    team.says("a", "Usable").await?;
    for (key, warns) in [("nsclass.io/kept", true), ("example.com/other", false)] {
        let request = http::Request::patch(format!("{}/rust--a?dryRun=All", team.claims.resource_url()))
            .header("content-type", "application/merge-patch+json");
        let patch = json!({ "metadata": { "annotations": { key: "true" } } });
        let answer = cp.admin().send(request.body(patch.to_string().into_bytes().into())?).await?;
        let warning = answer.headers().get("warning").map_or(Ok(""), |it| it.to_str())?;
        ensure!(answer.status().is_success() && warning.is_empty() != warns, "{warning}");
        ensure!(warning.contains("kubectl annotate namespace rust--a nsclass.io/ttl-") == warns, "{warning}");
    }
    Ok(())
}

#[tokio::test]
async fn c116_check_finds_an_instance_with_claims_that_is_not_confined() -> Result<()> {
    let (cp, _) = shared().await?;
    for (instance, words) in [
        ("default", "the admission policies are installed"),
        ("loose", "denies: nsclass-loose-claims, nsclass-loose-confined, nsclass-loose-own-webhook\n"),
    ] {
        let labels = json!({ "app.kubernetes.io/name": "nsclass" });
        let map = json!({
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": { "name": instance, "namespace": "kube-public", "labels": labels },
            "data": { "nsclass.yaml": format!("{CONFIG}\ninstance: {instance}") },
        });
        cp.apply_yaml(&map.to_string()).await?;
        let check = Program::named("nsclass").args(["check", "-n", "kube-public", "--instance", instance]);
        says(&check.env("KUBECONFIG", cp.kubeconfig("check", &Identity::Admin)?).exits_with(1).await?, &[words])?;
    }
    Ok(())
}
