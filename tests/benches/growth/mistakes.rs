//! Inputs with mistakes, which must cost no more than their size.

use std::path::Path;

use anyhow::Result;
use serde_json::{Map, Value, json};

use crate::cost::{Costs, Directory};

const RUNS: usize = 5;
const NAMESPACES: usize = 50;

/// `size` is the number of inputs, and a hundredth of the references.
pub(crate) async fn measure(size: usize) -> Result<Costs> {
    let dir = Directory::new().await?;
    dir.write("before.yaml", &mistyped_keys(size, "old"))?;
    dir.write("after.yaml", &mistyped_keys(size, "new"))?;
    dir.write("references.yaml", &references_to_a_long_value(100 * size))?;

    let commands = [
        ("validate_mistyped_keys", "validate -f after.yaml"),
        ("plan_mistyped_keys", "plan --base before.yaml -f after.yaml"),
        ("validate_long_value", "validate -f references.yaml"),
    ];
    commands
        .into_iter()
        .map(|(name, arguments)| Ok((name, dir.run(arguments, Path::new("no-kubeconfig"), RUNS)?)))
        .collect()
}

/// Each namespace has a mistyped key for each input.
fn mistyped_keys(count: usize, edition: &str) -> String {
    let mut inputs = Map::new();
    let mut data = Map::from_iter([("edition".to_owned(), json!(edition))]);
    let mut keys = Map::new();
    for number in 0..count {
        inputs.insert(format!("setting{number}"), json!({ "default": "a" }));
        data.insert(format!("key{number}"), json!(format!("{{{{ .Inputs.setting{number} }}}}")));
        keys.insert(format!("var.nsclass.io/settnig{number}"), json!("b"));
    }
    file(&inputs.into(), &data.into(), &keys.into(), NAMESPACES)
}

/// The object would be far too large, so the class is refused.
fn references_to_a_long_value(count: usize) -> String {
    let data = json!({ "text": "{{ .Inputs.long }}".repeat(count) });
    file(&json!({ "long": {} }), &data, &json!({ "var.nsclass.io/long": "x".repeat(250_000) }), 1)
}

fn file(inputs: &Value, data: &Value, annotations: &Value, namespaces: usize) -> String {
    let item = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "about" }, "data": data });
    let mut documents = vec![json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": "team" },
        "spec": { "inputs": inputs, "resources": [item] },
    })];
    for number in 0..namespaces {
        let metadata = json!({ "name": format!("team-{number}"), "labels": { "nsclass.io/name": "team" }, "annotations": annotations });
        documents.push(json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": metadata }));
    }
    documents.iter().map(Value::to_string).collect::<Vec<_>>().join("\n---\n")
}
