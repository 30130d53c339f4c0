//! The template of the webhook configuration. It is validated, then filled with values.

mod rules;

use nsclass_shared::names;
use serde_json::{Value, json};
use thiserror::Error;

use super::Reach;

/// Why a template is invalid. The message names the field and the fix.
#[derive(Error, Debug, Clone, PartialEq, Eq)]
pub enum TemplateError {
    /// The text is not valid YAML.
    #[error("{0}")]
    Syntax(String),
    /// A field is invalid.
    #[error("{path}: {rule}")]
    Field {
        /// The path of the field.
        path: String,
        /// What the field must be, and why.
        rule: &'static str,
    },
}

/// A valid template, according to admission.md A14 and A15.
#[derive(Debug, Clone, PartialEq)]
pub struct Template(Value);

/// The values that are filled into a template.
#[derive(Debug, Clone, PartialEq)]
pub struct Filling<'a> {
    /// The name of the operator instance.
    pub instance: &'a str,
    /// The namespace of the operator and its Service.
    pub operator_namespace: &'a str,
    /// The controller's user name if it is a `ServiceAccount`. Its own writes are not validated.
    pub own_user: Option<&'a str>,
    /// The namespaces whose objects are validated.
    pub reach: &'a Reach,
    /// The trusted certificate authorities, as base64 of PEM.
    pub bundle: &'a str,
}

impl Template {
    /// Parses and validates a template.
    ///
    /// # Errors
    /// The first problem.
    pub fn parse(text: &str) -> Result<Self, TemplateError> {
        let value: Value = serde_saphyr::from_str(text).map_err(|error| {
            let text = error.to_string();
            TemplateError::Syntax(text.lines().next().unwrap_or("not YAML").trim_start_matches("error: ").to_owned())
        })?;
        rules::check(&value)?;
        Ok(Self(value))
    }

    /// The name of the configuration.
    pub fn name(&self) -> &str {
        self.0["metadata"]["name"].as_str().unwrap_or_default()
    }

    /// The desired configuration.
    pub fn render(&self, filling: &Filling<'_>) -> Value {
        let mut configuration = self.0.clone();
        configuration["metadata"]["labels"][names::MANAGED_BY_LABEL] = json!("nsclass");
        configuration["metadata"]["labels"][names::INSTANCE_LABEL] = json!(filling.instance);
        for webhook in configuration["webhooks"].as_array_mut().into_iter().flatten() {
            fill(webhook, filling);
        }
        configuration
    }
}

fn fill(webhook: &mut Value, filling: &Filling<'_>) {
    let client = &mut webhook["clientConfig"];
    client["caBundle"] = json!(filling.bundle);
    if client["service"].is_object() {
        client["service"]["namespace"] = json!(filling.operator_namespace);
    }
    if rules::follows_scope(webhook) {
        webhook["namespaceSelector"] = filling.reach.selector(["kube-system", filling.operator_namespace]);
    }
    if let Some(user) = filling.own_user {
        // The user name of a ServiceAccount has only letters, digits, `:`, `-` and `.`, so it needs no escaping.
        let own = json!({ "name": "not-the-operator", "expression": format!("request.userInfo.username != '{user}'") });
        match webhook["matchConditions"].as_array_mut() {
            Some(conditions) => conditions.push(own),
            None => webhook["matchConditions"] = json!([own]),
        }
    }
}

#[cfg(test)]
mod tests;
