//! Finds the values of a namespace that the API server would refuse, and names the keys that they are from.

use serde_json::Value;

use super::{
    Schemas,
    fields::{self, Mistake},
};
use crate::{
    class::{
        budget::{MAX_LEVELS, MAX_OBJECT_BYTES},
        check::value_rules,
        finding::{Finding, Reason},
        parse::{CompiledClass, CompiledItem, Leaf, template::Variable, variables::Variables},
        path::{FieldPath, Step},
    },
    json::Json,
    text::first_few,
};

impl Schemas {
    /// The errors in the fields of an object that its item fills from variables. [`Self::check`] finds those in the
    /// other fields.
    pub fn check_rendered(&self, item: &CompiledItem<'_>, object: &Value, variables: &Variables<'_>) -> Vec<Finding> {
        if item.leaves().is_empty() {
            return Vec::new();
        }
        let Some(document) = self.0.get(item.gvk()) else { return Vec::new() };
        let variables = item.variables(variables);
        let error = |Mistake { path, message, .. }| {
            let gives_value = |leaf: &&Leaf| {
                let value = leaf.template.evaluate(MAX_OBJECT_BYTES, |variable| variables.get(variable));
                value.ok().as_ref() == path.find(object)
            };
            // Repeated elements move those behind them, so indexes are not compared.
            let leaves = || item.leaves().iter().filter(|leaf| keys(&leaf.path).eq(keys(&path)));
            let leaf = leaves().find(gives_value).or_else(|| leaves().find(|leaf| leaf.uses_item()))?;
            let repeat = item.repeats().iter().find(|repeat| leaf.path.below(&repeat.path).is_some());
            let lists = repeat.into_iter().flat_map(|repeat| &repeat.holders).chain(item.list().holders());
            let used = leaf.template.variables().chain(lists.filter(|_| leaf.uses_item()));
            Some(item.item_ref().error(Reason::RenderFailed, &leaf.path, message, remedy(used, &variables)))
        };
        fields::wrong_values(item, &Json::copied(object, MAX_LEVELS), document).into_iter().filter_map(error).collect()
    }
}

impl CompiledClass<'_> {
    /// The errors in the levels and versions of Pod Security that it fills from variables.
    /// [`value_rules::check_class_labels`] finds those in its other labels.
    pub fn check_security_levels(&self, variables: &Variables<'_>) -> Vec<Finding> {
        let mut errors = Vec::new();
        for (key, value) in &self.render_metadata(variables).0.labels {
            if let Some(template) = self.key_template("labels", key)
                && let Some(message) = value_rules::pod_security_refusal(key, value)
            {
                let path = FieldPath::of(["spec", "namespaceMetadata", "labels", key]);
                errors.push(Finding::of_class(
                    Reason::RenderFailed,
                    &path,
                    message,
                    remedy(template.variables(), variables),
                ));
            }
        }
        errors
    }
}

fn keys(path: &FieldPath) -> impl Iterator<Item = &Step> {
    path.steps().iter().filter(|step| matches!(step, Step::Key(_)))
}

fn remedy<'v>(used: impl Iterator<Item = &'v Variable>, variables: &Variables<'_>) -> String {
    let named = used.filter(|variable| variables.get(variable).is_some()).filter_map(|variable| match variable {
        Variable::NamespaceLabel(key) => Some(format!("the label {key}")),
        Variable::NamespaceAnnotation(key) => Some(format!("the annotation {key}")),
        Variable::TeamValue(key) => Some(format!("the value of the team for {key}")),
        _ => None,
    });
    let mut named: Vec<String> = named.collect();
    named.dedup();
    if named.is_empty() {
        "correct the template or its default".to_owned()
    } else {
        format!("correct {}, or the template", first_few(named, ", "))
    }
}
