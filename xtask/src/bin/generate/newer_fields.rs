//! The fields that the pinned Kubernetes has, and the oldest supported version lacks. They are from its `OpenAPI` document.

use std::{fs, path::Path, process::Command};

use anyhow::{Context, Result, ensure};
use nsclass_shared::class::check::schema::Schemas;
use serde_json::{Map, Value, json};

use crate::{defaults::MODULE, tree::GeneratedFile};

pub(crate) fn list() -> Result<Vec<GeneratedFile>> {
    let pinned = pinned_types()?;
    let oldest = Schemas::oldest_types();

    let mut newer = Map::new();
    let mut referenced = Vec::new();
    for (name, schema) in &oldest {
        let mut fields = pinned[name]["properties"].as_object().cloned().unwrap_or_default();
        fields.retain(|field, _| schema["properties"].get(field).is_none());
        if !fields.is_empty() {
            newer.insert(name.clone(), shape(&json!({ "properties": fields }), &mut referenced));
        }
    }
    while let Some(name) = referenced.pop() {
        if !oldest.contains_key(&name) && !newer.contains_key(&name) {
            let schema = shape(&pinned[&name], &mut referenced);
            newer.insert(name, schema);
        }
    }

    let lines: Vec<String> = newer.iter().map(|(name, schema)| format!("  \"{name}\": {schema}")).collect();
    Ok(vec![GeneratedFile { name: "newer_fields.json".to_owned(), text: format!("{{\n{}\n}}\n", lines.join(",\n")) }])
}

fn pinned_types() -> Result<Value> {
    let mut go = Command::new("go");
    go.args(["mod", "download", "-json", "k8s.io/kubernetes"]).current_dir(MODULE).env("GOWORK", "off");
    let output = go.output().context("cannot run `go`; install Go 1.26 or later")?;
    ensure!(output.status.success(), "`go mod download` failed:\n{}", String::from_utf8_lossy(&output.stderr));

    let module: Value = serde_json::from_slice(&output.stdout)?;
    let file =
        Path::new(module["Dir"].as_str().context("Go names no directory")?).join("api/openapi-spec/swagger.json");
    let mut document: Value = serde_json::from_slice(&fs::read(&file).with_context(|| file.display().to_string())?)?;
    Ok(document["definitions"].take())
}

/// The part of a schema that says which fields and types there are. Adds the types that it refers to.
fn shape(schema: &Value, referenced: &mut Vec<String>) -> Value {
    let mut kept = Map::new();
    for (key, value) in schema.as_object().into_iter().flatten() {
        let value = match key.as_str() {
            "type" => value.clone(),
            "$ref" => {
                referenced.extend(value.as_str().and_then(|path| path.rsplit('/').next()).map(str::to_owned));
                value.clone()
            }
            "items" | "additionalProperties" => shape(value, referenced),
            "properties" => {
                let fields = value.as_object().into_iter().flatten();
                fields.map(|(name, field)| (name.clone(), shape(field, referenced))).collect()
            }
            _ => continue,
        };
        kept.insert(key.clone(), value);
    }
    Value::Object(kept)
}
