//! The API server judges which random LimitRanges the plan calls invalid.

use anyhow::{Context, Result, ensure};
use fastrand::Rng;
use kube::api::PostParams;
use nsclass_shared::class::budget::MAX_ITEMS;
use nsclass_testkit::{Identity, size};
use serde_json::{Value, json};

use crate::helpers::{
    classes::{Stage, objects},
    plans::plan,
};

const TYPES: [&str; 5] = ["Container", "Container", "Pod", "PersistentVolumeClaim", "example.com/disk"];
const ODD_TYPES: [&str; 4] = ["PVC", "container", "", "a/b/c"];
const RESOURCES: [&str; 5] = ["cpu", "memory", "hugepages-2Mi", "example.com/gpu", "kubernetes.io/widget"];
const ODD_RESOURCES: [&str; 10] = [
    "limits.memory",
    "requests.storage",
    "limits.storage",
    "requests.hugepages-2Mi",
    "limits.hugepages-2Mi",
    "requests.example.com/gpu",
    "storage",
    "pods",
    "gpu",
    "example.com/",
];
/// Each field with its amounts. They overlap, and some are equal only after rounding.
const AMOUNTS: [(&str, [&str; 4]); 5] = [
    ("min", ["0", "500m", "1", "1.0009"]),
    ("defaultRequest", ["500m", "1", "1.0001", "2"]),
    ("default", ["1", "1001m", "2", "2000m"]),
    ("max", ["1", "2", "2", "1Ki"]),
    ("maxLimitRequestRatio", ["900m", "1", "2", "4"]),
];

fn pick<'a>(rng: &mut Rng, words: &[&'a str]) -> &'a str {
    words[rng.usize(..words.len())]
}

fn entry(rng: &mut Rng) -> Value {
    let limit_type = if rng.u8(..20) == 0 { pick(rng, &ODD_TYPES) } else { pick(rng, &TYPES) };
    let resource = if rng.u8(..4) == 0 { pick(rng, &ODD_RESOURCES) } else { pick(rng, &RESOURCES) };
    let mut entry = json!({ "type": limit_type });
    if limit_type == "PersistentVolumeClaim" {
        entry[pick(rng, &["min", "max", "default"])]["storage"] = json!("1");
    }
    for (field, amounts) in AMOUNTS {
        if rng.bool() {
            entry[field][resource] = json!(pick(rng, &amounts));
        }
    }
    entry
}

fn limit_range(name: &str, rng: &mut Rng) -> Value {
    let count = if rng.u8(..4) == 0 { 2 } else { 1 };
    let limits: Vec<Value> = (0..count).map(|_| entry(rng)).collect();
    json!({ "apiVersion": "v1", "kind": "LimitRange", "metadata": { "name": name }, "spec": { "limits": limits } })
}

#[tokio::test]
async fn c80_the_plan_blocks_the_limit_ranges_that_the_api_server_refuses() -> Result<()> {
    let seed = std::env::var("PROPTEST_RNG_SEED").map_or(Ok(1), |seed| seed.parse())?;
    let mut rng = Rng::with_seed(seed);
    let stage = Stage::open("c80-ranges").await?;
    stage.namespace("any").create().await?;
    let ranges: Vec<Value> = (0..size(500, 5000)).map(|index| limit_range(&format!("r{index}"), &mut rng)).collect();
    let classes = ranges.chunks(MAX_ITEMS).enumerate().map(|(index, items)| {
        let name = stage.name(&format!("c{index}"));
        json!({
            "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": name },
            "spec": { "resources": items },
        })
    });
    let change = json!({ "apiVersion": "v1", "kind": "List", "items": classes.collect::<Vec<_>>() });
    let report: Value = serde_json::from_str(&plan(&stage, &Identity::Admin, &change, "-o json", 0).await?)?;
    let blocked = report["blockedItems"].as_array().context("nothing is blocked")?;

    let api = objects(&stage, "any", "v1", "LimitRange", "limitranges");
    let dry_run = PostParams { dry_run: true, ..PostParams::default() };
    for (index, range) in ranges.iter().enumerate() {
        let refusal = match api.create(&dry_run, &serde_json::from_value(range.clone())?).await {
            Ok(_) => None,
            Err(kube::Error::Api(status)) if status.code == 422 => Some(status.message),
            Err(error) => return Err(error.into()),
        };
        let label = format!("LimitRange r{index})");
        let finding = blocked.iter().filter_map(|item| item["message"].as_str()).find(|text| text.contains(&label));
        ensure!(finding.is_some() == refusal.is_some(), "seed {seed}: {range}\nplan: {finding:?}\nserver: {refusal:?}");
    }
    ensure!(blocked.len() * 4 < ranges.len() * 3, "too few LimitRanges are valid");
    // Other seeds can miss one of these.
    let messages = json!(blocked).to_string();
    for rule in [
        "has two entries",
        "cannot have defaults",
        "must limit storage",
        "is not a type",
        "is not a resource",
        "keep the order",
        "cannot be shared",
        "is less than 1",
        "max divided by min",
    ] {
        ensure!(seed != 1 || messages.contains(rule), "no message says: {rule}");
    }
    Ok(())
}
