//! Judges a write that creates or changes a selector of a class (class.md C152).
//!
//! A client-side `kubectl apply` drops a null, so the API server sees only a wider selector. The annotation in which
//! kubectl records the manifest still has the null.

use nsclass_shared::{
    class::{
        finding::{Finding, Reason, Severity},
        parse::missing::SelectorField,
        path::FieldPath,
        rights::State,
    },
    scope::Selector,
};
use serde::Deserialize;
use serde_json::{Value, json, value::RawValue};

use crate::review::Request;

/// The parts of a class that these checks read.
#[derive(Deserialize, Default)]
#[serde(default)]
struct Written {
    metadata: Option<Metadata>,
    spec: Option<Spec>,
}

#[derive(Deserialize)]
struct Metadata {
    annotations: Option<Annotations>,
}

#[derive(Deserialize)]
struct Annotations {
    #[serde(rename = "kubectl.kubernetes.io/last-applied-configuration")]
    last_applied: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Spec {
    namespace_selector: Option<Value>,
    rollout: Option<Rollout>,
}

#[derive(Deserialize)]
struct Rollout {
    canary: Option<Value>,
}

impl Written {
    /// Text that is no class has no selector.
    fn parse(text: Option<&str>) -> Self {
        text.and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default()
    }

    fn last_applied(&self) -> Option<&str> {
        self.metadata.as_ref()?.annotations.as_ref()?.last_applied.as_deref()
    }

    /// A spec with only the selectors.
    fn selectors(&self) -> Value {
        let Some(Spec { namespace_selector, rollout }) = &self.spec else { return Value::Null };
        let canary = rollout.as_ref().map(|rollout| &rollout.canary);
        json!({ "namespaceSelector": namespace_selector, "rollout": { "canary": canary } })
    }
}

/// The findings about the selectors of a new or edited class.
pub(super) fn check(request: &Request<'_>, old: Option<&State<'_>>, new: &State<'_>) -> Vec<Finding> {
    let Ok(class) = &new.class else { return Vec::new() };
    if class.compiled.selector().is_none() && class.compiled.canary().is_none() {
        return Vec::new();
    }

    let [before, after] = [request.old_object, request.object].map(|object| Written::parse(object.map(RawValue::get)));
    let mut findings = dropped_nulls(&before, &after);
    // A backup has the annotation too, and a refusal would leave the namespaces without their class.
    let is_restore = old.is_none() && new.has_finalizer;
    if is_restore {
        for finding in &mut findings {
            finding.severity = Severity::Warning;
        }
    }

    if selects_everything(new) && !old.is_some_and(selects_everything) {
        let path = FieldPath::of(["spec", "namespaceSelector"]);
        let message = "selects every namespace that has no class";
        findings.push(Finding {
            severity: Severity::Warning,
            ..Finding::of_class(Reason::ClassInvalid, &path, message, "")
        });
    }
    findings
}

fn selects_everything(state: &State<'_>) -> bool {
    let selector = state.class.as_ref().ok().and_then(|class| class.compiled.selector());
    selector.is_some_and(Selector::is_everything)
}

/// The nulls in the manifest of this write, in the selectors that it changes.
fn dropped_nulls(before: &Written, after: &Written) -> Vec<Finding> {
    if before.last_applied() == after.last_applied() {
        return Vec::new();
    }
    let manifest = Written::parse(after.last_applied()).selectors();
    let old = before.selectors();
    let new = after.selectors();
    let changed = SelectorField::ALL.into_iter().filter(|field| field.of(&old) != field.of(&new));
    changed.flat_map(|field| field.nulls(&manifest)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn class(stored: &Value, applied: &Value) -> Written {
        let spec = |labels: &Value| json!({ "namespaceSelector": { "matchLabels": labels } });
        let record = json!({ "spec": spec(applied) }).to_string();
        let annotations = json!({ "kubectl.kubernetes.io/last-applied-configuration": record });
        Written::parse(Some(&json!({ "metadata": { "annotations": annotations }, "spec": spec(stored) }).to_string()))
    }

    #[test]
    fn c152_a_null_counts_only_if_the_write_changes_both_the_selector_and_the_annotation() {
        let (dev, unset, none) = (json!({ "env": "dev" }), json!({ "env": null }), json!({}));
        let widened = class(&none, &unset);
        assert_eq!(dropped_nulls(&Written::default(), &widened).len(), 1);
        assert_eq!(dropped_nulls(&class(&dev, &dev), &widened).len(), 1);

        assert_eq!(dropped_nulls(&widened, &class(&dev, &unset)), [], "kubectl edit repairs the selector");
        assert_eq!(dropped_nulls(&class(&none, &none), &widened), [], "the selector stays as it is");
    }
}
