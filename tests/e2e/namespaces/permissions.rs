//! The API server judges what the plan says about the rules of roles, with access reviews (class.md C141).

use std::{collections::BTreeSet, fs};

use anyhow::{Context, Result, ensure};
use fastrand::Rng;
use k8s_openapi::api::authorization::v1::SubjectAccessReview;
use kube::{Api, api::PostParams};
use nsclass_testkit::{Program, ScratchDir, size};
use serde_json::{Value, json};

use crate::helpers::classes::Stage;

const RBAC: &str = "rbac.authorization.k8s.io/v1";

/// The rules of two roles that one user has.
type Side = [Vec<Value>; 2];

fn any_rule(rng: &mut Rng) -> Value {
    let mut some = |words: &[&'static str], least: usize| {
        let count = rng.usize(least..=least + 1);
        rng.choose_multiple(words.iter().copied(), count)
    };
    json!({
        "verbs": some(&["get", "patch", "*"], 1),
        "apiGroups": some(&["apps", "*"], 1),
        "resources": some(&["deployments", "deployments/scale", "*/scale", "*"], 1),
        "resourceNames": some(&["web", "*"], 0),
    })
}

/// Two sides that differ in one field of one rule. That rule can also move to the other role.
fn any_edit(rng: &mut Rng) -> [Side; 2] {
    let staying = any_rule(rng);
    let old_rule = any_rule(rng);
    let mut new_rule = old_rule.clone();
    let field = ["verbs", "apiGroups", "resources", "resourceNames"][rng.usize(..4)];
    new_rule[field] = any_rule(rng)[field].take();

    let mut new = [Vec::new(), vec![staying.clone()]];
    new[rng.usize(..2)].push(new_rule);
    [[vec![old_rule], vec![staying]], new]
}

fn objects(side: &Side, user: &str) -> Vec<Value> {
    let mut objects = Vec::new();
    for (index, rules) in side.iter().enumerate() {
        let name = format!("{user}-{index}");
        objects.push(json!({ "apiVersion": RBAC, "kind": "Role", "metadata": { "name": name }, "rules": rules }));
        objects.push(json!({
            "apiVersion": RBAC, "kind": "RoleBinding", "metadata": { "name": name },
            "roleRef": { "kind": "Role", "name": name }, "subjects": [{ "kind": "User", "name": user }],
        }));
    }
    objects
}

/// A request for each word of the rules, and for a word that only `*` covers.
fn requests(namespace: &str) -> Vec<Value> {
    let fields: [(&str, &[&str]); 5] = [
        ("verb", &["get", "patch", "other"]),
        ("group", &["apps", "other"]),
        ("resource", &["deployments", "other"]),
        ("subresource", &["", "scale"]),
        ("name", &["web", "*", "other"]),
    ];
    let mut requests = vec![json!({ "namespace": namespace })];
    for (field, words) in fields {
        for mut request in std::mem::take(&mut requests) {
            for word in words {
                request[field] = json!(word);
                requests.push(request.clone());
            }
        }
    }
    requests
}

/// Gives the roles to a new user, and returns the requests that the API server allows.
async fn allowed(stage: &Stage, side: &Side, user: &str) -> Result<BTreeSet<String>> {
    let namespace = stage.name("any");
    let mut documents = Vec::new();
    for mut object in objects(side, user) {
        object["metadata"]["namespace"] = json!(namespace);
        documents.push(object.to_string());
    }
    stage.cp.apply_yaml(&documents.join("\n---\n")).await?;

    let reviews = Api::<SubjectAccessReview>::all(stage.client());
    let mut allowed = BTreeSet::new();
    for request in requests(&namespace) {
        let review = serde_json::from_value(json!({ "spec": { "user": user, "resourceAttributes": request } }))?;
        if reviews.create(&PostParams::default(), &review).await?.status.context("no status")?.allowed {
            allowed.insert(request.to_string());
        }
    }
    Ok(allowed)
}

async fn plan(old: &Side, new: &Side) -> Result<Value> {
    let dir = ScratchDir::new("nsclass-permissions-")?;
    let namespace = "{ apiVersion: v1, kind: Namespace, metadata: { name: shop, labels: { nsclass.io/name: team } } }";
    let mut plan = Program::named("nsclass").args(["plan", "-o", "json", "--fail-on", "blocked"]);
    for (flag, file, side) in [("--base", "old.yaml", old), ("-f", "new.yaml", new)] {
        let class = json!({
            "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": "team" },
            "spec": { "resources": objects(side, "dev") },
        });
        fs::write(dir.path().join(file), format!("---\n{namespace}\n---\n{class}"))?;
        plan = plan.arg(flag).arg(dir.path().join(file));
    }
    Ok(serde_json::from_str(&plan.exits_with(0).await?)?)
}

#[tokio::test]
async fn c141_a_permission_is_called_lost_or_gained_exactly_if_the_api_server_answers_differently() -> Result<()> {
    let seed = std::env::var("PROPTEST_RNG_SEED").map_or(Ok(1), |seed| seed.parse())?;
    let mut rng = Rng::with_seed(seed);
    let stage = Stage::open("c141-rules").await?;
    stage.namespace("any").create().await?;

    for round in 0..size(25, 300) {
        let [old, new] = any_edit(&mut rng);
        let before = allowed(&stage, &old, &format!("old-{round}")).await?;
        let after = allowed(&stage, &new, &format!("new-{round}")).await?;

        let report = plan(&old, &new).await?;
        let has_gain = report["permissions"].as_array().into_iter().flatten().any(|entry| entry["change"] == "Gains");
        let context = format!("seed {seed}: {} to {}: {}", json!(old), json!(new), report["permissions"]);
        ensure!(report["losses"].is_null() == before.is_subset(&after), "{context}; lost {:?}", &before - &after);
        ensure!(has_gain != after.is_subset(&before), "{context}; gained {:?}", &after - &before);
    }
    Ok(())
}
