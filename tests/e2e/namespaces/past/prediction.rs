//! What `nsclass plan --check=all` says of an edit, for the law.

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{ControlPlane, Identity};
use serde_json::Value;

use super::{
    fields::is_within,
    model::{Kind, NAME},
};
use crate::helpers::plans::nsclass;

/// A plan in JSON.
#[derive(Default)]
pub(super) struct Prediction(Value);

impl Prediction {
    pub(super) async fn of(cp: &ControlPlane, classes: &[Value]) -> Result<Self> {
        let file = tempfile::NamedTempFile::new()?;
        std::fs::write(&file, classes.iter().map(|class| format!("---\n{class}\n")).collect::<Vec<_>>().concat())?;
        let arguments = ["plan", "--check=all", "-o", "json", "-f", file.path().to_str().context("a path")?];
        let (code, plan) = nsclass(cp, &Identity::Admin, &arguments).await?;
        ensure!(code == 1, "{code}: {plan}");
        Ok(Self(serde_json::from_str(&plan)?))
    }

    pub(super) fn refusal(&self, namespace: &str, kind: &Kind) -> Option<&str> {
        let start = format!("{} {NAME}: ", kind.name());
        let problems = self.of_namespace("groups", namespace).flat_map(|group| elements(&group["problems"]));
        problems.filter_map(Value::as_str).find(|problem| problem.starts_with(&start))
    }

    pub(super) fn is_recreated(&self, namespace: &str, kind: &Kind) -> bool {
        let mut changes = self.of_namespace("groups", namespace).flat_map(|group| elements(&group["changes"]));
        changes.any(|change| is_about(change, kind) && change["recreated"] == true)
    }

    /// Whether it names the field at this path, or one around it.
    pub(super) fn is_overwritten(&self, namespace: &str, kind: &Kind, path: &str) -> bool {
        let fields = self.of_namespace("overwritten", namespace).filter(|field| is_about(field, kind));
        fields.filter_map(|field| field["field"].as_str()).any(|field| {
            let field = field.replace(r#",protocol="TCP""#, "").replace(['.', '['], "/").replace([']', '"'], "");
            is_within(path, field.trim_start_matches('/'))
        })
    }

    fn of_namespace(&self, list: &str, namespace: &str) -> impl Iterator<Item = &Value> {
        elements(&self.0[list]).filter(move |entry| elements(&entry["namespaces"]).any(|name| name == namespace))
    }
}

fn is_about(entry: &Value, kind: &Kind) -> bool {
    entry["object"] == format!("{} {NAME}", kind.name())
}

fn elements(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}
