//! The API server judges the plan: for random workloads and edits, the plan names what dry runs then find.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result, bail, ensure};
use futures::future::try_join_all;
use kube::{
    Api, ResourceExt,
    api::{DeleteParams, DynamicObject, ListParams, Patch, PatchParams, PostParams},
};
use nsclass_reconcile::claims::amount;
use nsclass_testkit::{Identity, eventually, size};
use serde_json::{Value, json};

use super::cases::{Case, Limits, PRIORITY, Workload};
use crate::helpers::{
    classes::{Stage, config_map, follows, objects},
    plans::plan,
};

/// Every quota has this entry, with the number of the phase. Kubernetes counts a quota again only if its limits change.
const MARKER: &str = "count/podtemplates";

/// For each thing that was tried, why the API server refused it, if it did.
type Answers = BTreeMap<String, Option<String>>;

#[tokio::test]
async fn c127_the_plan_agrees_with_the_api_server() -> Result<()> {
    let seed = std::env::var("PROPTEST_RNG_SEED").map_or(Ok(1), |seed| seed.parse())?;
    let (stage, mut rng) = (Stage::open("c127-agree").await?, fastrand::Rng::with_seed(seed));
    let priority = json!({ "apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": { "name": PRIORITY }, "value": 1 });
    stage.cp.apply_yaml(&priority.to_string()).await?;
    let trial = |index| Trial { stage: &stage, short: format!("n{index}"), case: Case::random(&mut rng) };
    let trials: Vec<Trial<'_>> = (0..size(24, 100)).map(trial).collect();

    let before = try_join_all(trials.iter().map(Trial::set_up)).await?;
    let classes = trials.iter().map(|trial| {
        let (metadata, spec) = (json!({ "name": trial.namespace() }), class_spec(&trial.case.after, 2));
        json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": metadata, "spec": spec })
    });
    let change = json!({ "apiVersion": "v1", "kind": "List", "items": classes.collect::<Vec<_>>() });
    let said = plan(&stage, &Identity::Admin, &change, "-o json", 1).await?;
    let report: Value = serde_json::from_str(&said)?;
    ensure!(report["workloadsNotChecked"].is_null(), "{}", report["workloadsNotChecked"]);
    ensure!(!said.contains("hush"), "the report shows the environment of a pod");

    let findings = report["workloads"].as_array().map_or(&[][..], Vec::as_slice);
    let compared = trials.iter().zip(before).map(async |(trial, before)| {
        let own: Vec<&Value> = findings.iter().filter(|finding| finding["namespace"] == trial.namespace()).collect();
        trial
            .compare(&before, &own)
            .await
            .with_context(|| format!("seed {seed}: {:?}\nthe plan: {}", trial.case, json!(own)))
    });
    let outcomes: BTreeSet<String> = try_join_all(compared).await?.into_iter().flatten().collect();
    // Other seeds can miss one of these.
    let all = ["admitted", "Default", "Minimum", "Maximum", "Ratio", "Unstated", "Room", "Quota"];
    ensure!(seed != 1 || all.iter().all(|outcome| outcomes.contains(*outcome)), "only these were seen: {outcomes:?}");
    Ok(())
}

/// A namespace with a class of the same name.
struct Trial<'a> {
    stage: &'a Stage,
    short: String,
    case: Case,
}

impl Trial<'_> {
    fn namespace(&self) -> String {
        self.stage.name(&self.short)
    }

    fn api(&self, object: &Value) -> Api<DynamicObject> {
        let [version, kind] = ["apiVersion", "kind"].map(|field| object[field].as_str().unwrap_or_default());
        objects(self.stage, &self.short, version, kind, &format!("{}s", kind.to_lowercase()))
    }

    fn core(&self, kind: &str) -> Api<DynamicObject> {
        self.api(&json!({ "apiVersion": "v1", "kind": kind }))
    }

    /// Creates an object. Returns the message if a quota, a LimitRange or the validation of resources refuses it.
    async fn create(&self, object: &Value, dry_run: bool) -> Result<Option<String>> {
        let (params, body) = (PostParams { dry_run, ..PostParams::default() }, serde_json::from_value(object.clone())?);
        let refusals = ["exceeded quota", "failed quota", "usage per", "ratio per", ".resources."];
        eventually("the API server decides", async || match self.api(object).create(&params, &body).await {
            Ok(_) => Ok(None),
            Err(kube::Error::Api(status)) if refusals.iter().any(|words| status.message.contains(words)) => {
                Ok(Some(status.message))
            }
            Err(error) => Err(error.into()),
        })
        .await
    }

    /// Gives the namespace its limits and workloads, and tries these.
    async fn set_up(&self) -> Result<Answers> {
        self.stage.namespace(&self.short).of_class(&self.short).create().await?;
        self.enforce(&self.case.before, 0).await?;
        for workload in &self.case.workloads {
            let is_admitted = self.create(&core("Pod", "next", &workload.pod), true).await?.is_none();
            let runs = workload.runs && is_admitted;
            if runs || !["Pod", "Finished"].contains(&workload.kind) {
                let refusal = self.create(&manifest(workload, runs), false).await?;
                ensure!(refusal.is_none(), "{refusal:?}");
            }
            if runs {
                eventually("the pod exists", async || self.pod_of(workload).await?.context("not yet")).await?;
                self.wait_for_caches(0).await?;
            }
        }
        // Last, because Kubernetes then counts the quotas again, and could miss a pod that is being created.
        if let Some(pod) = self.pod_of(&self.case.workloads[0]).await? {
            let finished = Patch::Merge(json!({ "status": { "phase": "Succeeded" } }));
            self.core("Pod").patch_status(&pod, &PatchParams::default(), &finished).await?;
        }
        for object in service_and_claim("own").iter().filter(|_| self.case.has_service_and_claim) {
            ensure!(self.create(object, false).await?.is_none());
        }
        self.wait_for_caches(0).await?;
        self.enforce(&self.case.before, 1).await?;
        self.try_all().await
    }

    async fn pod_of(&self, workload: &Workload) -> Result<Option<String>> {
        let pods = self.core("Pod").list(&ListParams::default()).await?;
        Ok(pods.iter().map(ResourceExt::name_any).find(|name| name.starts_with(&workload.name)))
    }

    /// Edits the class, and waits until the API server enforces that.
    async fn enforce(&self, limits: &Limits, phase: u8) -> Result<()> {
        let Limits { quota, range } = &self.case.others;
        let mut range = if range.is_null() { json!({ "limits": [] }) } else { range.clone() };
        let marker = json!({ "type": "PersistentVolumeClaim", "max": { "storage": format!("{}Ti", phase + 1) } });
        range["limits"].as_array_mut().context("no list")?.push(marker);
        follows(self.stage, &self.short, &self.stage.class(&self.short, class_spec(limits, phase)).await?).await?;
        // These come last, so the API server has seen all others once it enforces them.
        for mut object in [core("ResourceQuota", "other", &marked(quota, phase)), core("LimitRange", "other", &range)] {
            object["metadata"]["namespace"] = json!(self.namespace());
            self.stage.cp.apply_yaml(&object.to_string()).await?;
        }
        self.wait_for_caches(phase).await
    }

    /// Waits until the controller of quotas knows all pods, and admission knows all quotas and LimitRanges.
    async fn wait_for_caches(&self, phase: u8) -> Result<()> {
        let quotas = self.core("ResourceQuota");
        let counted = async || {
            let all = quotas.list(&ListParams::default()).await?.items;
            ensure!(all.iter().all(|quota| quota.data["status"]["hard"] == quota.data["spec"]["hard"]), "{all:?}");
            Ok(all)
        };
        eventually("the quotas are counted", &counted).await?;
        let mut attempt = 0;
        eventually("the caches are current", async || {
            attempt += 1;
            let name = format!("probe-{phase}-{attempt}-{}", fastrand::u32(..));
            let hard = json!({ "pods": "99", "count/pods": "99", "services": "99", "persistentvolumeclaims": "99", "replicationcontrollers": "0" });
            quotas.create(&PostParams::default(), &serde_json::from_value(core("ResourceQuota", &name, &json!({ "hard": hard })))?).await?;
            let all = eventually("the probe is counted", &counted).await?;
            let used = &all.iter().find(|quota| quota.name_any() == name).context("no probe")?.data["status"]["used"];
            let template = json!({ "metadata": { "labels": { "a": "b" } }, "spec": { "containers": [{ "name": "a", "image": "a" }] } });
            let refusal = self.create(&core("ReplicationController", "probe", &json!({ "template": template })), true).await?;
            quotas.delete(&name, &DeleteParams::default()).await?;
            ensure!(refusal.is_some_and(|message| message.contains(&name)), "admission lags behind");
            let pods = self.core("Pod").list(&ListParams::default()).await?.items;
            let running = pods.iter().filter(|pod| pod.data["status"]["phase"] != "Succeeded").count();
            let services = self.core("Service").list(&ListParams::default()).await?.items.len();
            let expected = [running, pods.len(), services, services].map(|count| json!(count.to_string()));
            ensure!(["pods", "count/pods", "services", "persistentvolumeclaims"].map(|key| used[key].clone()) == expected, "{used}");
            Ok(())
        })
        .await?;
        eventually("admission has the LimitRanges", async || {
            let refusal = self.create(&claim("probe", "1Pi"), true).await?.unwrap_or_default();
            ensure!(!refusal.is_empty() && !refusal.contains(&format!("is {phase}Ti")), "the last phase: {refusal}");
            Ok(())
        })
        .await
    }

    /// Dry runs of the next pod of each workload that exists, and of another Service and volume claim.
    async fn try_all(&self) -> Result<Answers> {
        let mut answers = Answers::new();
        for workload in &self.case.workloads[1..] {
            if workload.kind != "Pod" || self.pod_of(workload).await?.is_some() {
                answers.insert(workload.name.clone(), self.create(&core("Pod", "next", &workload.pod), true).await?);
            }
        }
        for (name, object) in ["Services", "volume claims"].into_iter().zip(service_and_claim("next")) {
            if self.case.has_service_and_claim {
                answers.insert(name.to_owned(), self.create(&object, true).await?);
            }
        }
        Ok(answers)
    }

    /// Makes the edit, and compares what the API server then refuses with the plan. Returns the outcomes that were confirmed.
    async fn compare(&self, before: &Answers, findings: &[&Value]) -> Result<Vec<String>> {
        let (mut before, last) = (before.clone(), self.case.workloads.last().context("no workloads")?);
        let is_replaced = self.pod_of(last).await?.is_some();
        if is_replaced {
            // Its pod goes before the next one comes. That makes room for the others too, so they are not compared.
            let none = Patch::Merge(json!({ "spec": { "replicas": 0 } }));
            self.api(&manifest(last, false)).patch(&last.name, &PatchParams::default(), &none).await?;
            eventually("the pod is gone", async || self.pod_of(last).await?.map_or(Ok(()), |pod| bail!(pod))).await?;
            self.wait_for_caches(1).await?;
            before = [(last.name.clone(), None)].into();
        }
        self.enforce(&self.case.after, 2).await?;
        let (after, mut outcomes) = (self.try_all().await?, Vec::new());
        for (name, was) in &before {
            let is_about = |finding: &&&Value| {
                finding["name"] == **name
                    || finding["refused"] == **name
                    || (name == "volume claims" && finding["name"] == "own")
            };
            let named: Vec<_> = findings.iter().filter(is_about).collect();
            match (was, &after[name], named.is_empty()) {
                (None, Some(refusal), true) => bail!("the plan has missed {name}: {refusal}"),
                (_, None, false) => bail!("the plan names {name}, but the API server admits it"),
                (_, None, true) => outcomes.push("admitted".to_owned()),
                (Some(_), Some(_), _) => {}
                (None, Some(_), false) => {
                    outcomes.extend(named.iter().filter_map(|finding| finding["rule"].as_str()).map(str::to_owned));
                }
            }
        }
        for finding in findings.iter().filter(|finding| finding["cause"] == "Quota" && !is_replaced) {
            let [quota, resource] = ["quota", "resource"].map(|field| finding[field].as_str().unwrap_or_default());
            let live = self.core("ResourceQuota").get(quota).await?;
            let mut used = live.data["status"]["used"].as_object().into_iter().flatten();
            ensure!(
                used.any(|(name, used)| amount(name, used) == amount(resource, &finding["used"])),
                "{}",
                live.data["status"]
            );
            outcomes.push("Quota".to_owned());
        }
        Ok(outcomes)
    }
}

fn core(kind: &str, name: &str, spec: &Value) -> Value {
    json!({ "apiVersion": "v1", "kind": kind, "metadata": { "name": name }, "spec": spec })
}

fn marked(quota: &Value, phase: u8) -> Value {
    let mut quota = quota.clone();
    quota["hard"][MARKER] = json!((phase + 100).to_string());
    quota
}

fn class_spec(Limits { quota, range }: &Limits, phase: u8) -> Value {
    // The scopes of a quota cannot change, so other scopes get another name.
    let name = format!("q-{}", quota["scopes"][0].as_str().unwrap_or("all").to_lowercase());
    let mut items = vec![config_map("about", &json!({ "phase": phase.to_string() }))];
    items.extend(quota.is_object().then(|| core("ResourceQuota", &name, &marked(quota, phase))));
    items.extend(range.is_object().then(|| core("LimitRange", "own", range)));
    json!({ "resources": items })
}

fn manifest(Workload { kind, name, pod, .. }: &Workload, runs: bool) -> Value {
    let labels = json!({ "app": name });
    let template = json!({ "metadata": { "labels": labels }, "spec": pod });
    let mut spec = json!({ "selector": { "matchLabels": labels }, "template": template });
    let (version, kind) = match *kind {
        "Pod" | "Finished" => return core("Pod", name, pod),
        "CronJob" => {
            spec = json!({ "schedule": "0 3 * * *", "suspend": true, "jobTemplate": { "spec": { "template": template } } });
            ("batch/v1", "CronJob")
        }
        "Recreate" => {
            spec["strategy"] = json!({ "type": "Recreate" });
            ("apps/v1", "Deployment")
        }
        kind => ("apps/v1", kind),
    };
    if ["Deployment", "StatefulSet"].contains(&kind) {
        spec["replicas"] = json!(u8::from(runs));
    }
    json!({ "apiVersion": version, "kind": kind, "metadata": { "name": name }, "spec": spec })
}

fn claim(name: &str, size: &str) -> Value {
    let spec = json!({ "accessModes": ["ReadWriteOnce"], "storageClassName": "fast", "resources": { "requests": { "storage": size } } });
    core("PersistentVolumeClaim", name, &spec)
}

fn service_and_claim(name: &str) -> [Value; 2] {
    [core("Service", name, &json!({ "type": "LoadBalancer", "ports": [{ "port": 80 }] })), claim(name, "1Gi")]
}
