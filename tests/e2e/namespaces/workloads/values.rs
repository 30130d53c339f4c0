//! The API server judges the rules for values (class.md C132), on valid objects with up to two random edits.

use anyhow::{Context, Result, ensure};
use fastrand::Rng;
use kube::{
    Api, Client,
    api::{ApiResource, DynamicObject, GroupVersionKind, PostParams},
};
use nsclass_shared::class::{check::value_rules, finding::Finding, parse::ReadClass};
use nsclass_testkit::size;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use crate::helpers::classes::Stage;

#[derive(Deserialize)]
struct Subject {
    valid: Value,
    /// Other values for some fields, by their JSON pointers. Some of them are valid.
    edits: Map<String, Value>,
    /// The labels and amounts for which null is a mistake, although the API server accepts it.
    #[serde(default)]
    blanks: Vec<String>,
}

impl Subject {
    fn all_edits(&self) -> Vec<(&String, &Value)> {
        let lists = self.edits.iter().filter_map(|(pointer, values)| Some((pointer, values.as_array()?)));
        lists.flat_map(|(pointer, values)| values.iter().map(move |value| (pointer, value))).collect()
    }

    fn with(&self, edits: &[(&String, &Value)]) -> Value {
        let mut object = self.valid.clone();
        for (pointer, value) in edits {
            // An earlier edit can have removed the field.
            if let Some(field) = object.pointer_mut(pointer) {
                field.clone_from(value);
            }
        }
        object
    }

    fn findings(&self, object: &Value) -> Result<Vec<Finding>> {
        if object["kind"] == "Namespace" {
            return Ok(value_rules::check_namespace(object));
        }
        let class = ReadClass::of_value("std", json!({ "resources": [self.valid] }))?;
        Ok(value_rules::check_object(&class.compiled.items()[0], object))
    }
}

async fn refusal(client: Client, namespace: &str, object: &Value) -> Result<Option<String>> {
    let object: DynamicObject = serde_json::from_value(object.clone())?;
    let resource = ApiResource::from_gvk(&GroupVersionKind::try_from(object.types.as_ref().context("no kind")?)?);
    let api = if resource.kind == "Namespace" {
        Api::all_with(client, &resource)
    } else {
        Api::namespaced_with(client, namespace, &resource)
    };
    match api.create(&PostParams { dry_run: true, ..PostParams::default() }, &object).await {
        Ok(_) => Ok(None),
        Err(kube::Error::Api(status)) if status.code == 422 => Ok(Some(status.message)),
        Err(error) => Err(error.into()),
    }
}

#[tokio::test]
async fn c132_the_rules_refuse_exactly_what_the_api_server_refuses() -> Result<()> {
    let seed = std::env::var("PROPTEST_RNG_SEED").map_or(Ok(1), |seed| seed.parse())?;
    let mut rng = Rng::with_seed(seed);
    let stage = Stage::open("c132-values").await?;
    stage.namespace("any").create().await?;
    let mut differences = Vec::new();
    for subject in serde_saphyr::from_str::<Vec<Subject>>(include_str!("values.yaml"))? {
        ensure!(subject.findings(&subject.valid)?.is_empty(), "not valid: {}", subject.valid);
        for pointer in &subject.blanks {
            let object = subject.with(&[(pointer, &Value::Null)]);
            let findings = subject.findings(&object)?;
            ensure!(matches!(&findings[..], [only] if !only.is_error() && !only.is_note()), "{pointer}: {findings:?}");
            let refusal = refusal(stage.client(), &stage.name("any"), &object).await?;
            ensure!(refusal.is_none(), "{pointer}: {refusal:?}");
        }

        let edits = subject.all_edits();
        let mut objects: Vec<Value> = edits.iter().map(|edit| subject.with(&[*edit])).collect();
        ensure!(!objects.contains(&subject.valid), "an edit changes nothing in {}", subject.valid);
        objects.extend((0..size(60, 1000)).map(|_| subject.with(&rng.choose_multiple(edits.iter().copied(), 2))));

        for object in objects {
            let findings = subject.findings(&object)?;
            let refusal = refusal(stage.client(), &stage.name("any"), &object).await?;
            let agrees = if findings.iter().any(Finding::is_error) {
                refusal.is_some()
            } else {
                // A note says that the verdict depends on the version.
                refusal.is_none() || findings.iter().any(Finding::is_note)
            };
            if !agrees {
                differences.push(format!("{object}\nrules: {findings:?}\nserver: {refusal:?}"));
            }
        }
    }
    ensure!(differences.is_empty(), "seed {seed}:\n{}", differences.join("\n"));
    Ok(())
}
