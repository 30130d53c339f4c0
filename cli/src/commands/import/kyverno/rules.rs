//! Finds the generate rules in policies, and converts each.

use nsclass_manifests::kinds::KindTable;
use serde::Deserialize;
use serde_json::Value;
use wildmatch::WildMatch;

use super::condition::Condition;
use super::generating::{self, OTHER_TRIGGER};
use super::items::{Items, List, items};
use super::policy::{RuleSpec, title};
use super::variables::Context;
use super::{fields, namespaces};

/// A generate rule.
pub(super) struct Rule<'p> {
    pub(super) policy: &'p Value,
    /// Its index in `spec.rules`. `None` for a `GeneratingPolicy`.
    index: Option<usize>,
}

impl<'p> Rule<'p> {
    /// The generate rules of a policy. Other objects have none.
    pub(super) fn all_of(policy: &'p Value) -> Vec<Self> {
        let rules = policy["spec"]["rules"].as_array().into_iter().flatten().enumerate();
        match policy["kind"].as_str().unwrap_or_default() {
            "GeneratingPolicy" | "NamespacedGeneratingPolicy" => vec![Self { policy, index: None }],
            "ClusterPolicy" | "Policy" => rules
                .filter(|(_, rule)| !fields::is_empty(&rule["generate"]))
                .map(|(index, _)| Self { policy, index: Some(index) })
                .collect(),
            _ => Vec::new(),
        }
    }

    fn name(&self) -> Option<&str> {
        self.policy["spec"]["rules"][self.index?]["name"].as_str()
    }

    /// Policy and rule, for messages.
    pub(super) fn title(&self) -> String {
        self.name().map_or_else(|| title(self.policy), |name| format!("{}, rule {name}", title(self.policy)))
    }

    /// The path of the field that makes Kyverno synchronize the objects, if it does.
    pub(super) fn synchronized_by(&self) -> Option<String> {
        let path = self.index.map_or("/spec/evaluation/synchronize/enabled".to_owned(), |index| {
            format!("/spec/rules/{index}/generate/synchronize")
        });
        (self.policy.pointer(&path)? == true).then_some(path)
    }

    /// Whether an object is a `PolicyException` for this rule.
    pub(super) fn is_narrowed_by(&self, object: &Value) -> bool {
        let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
        let is_meant = |entry: &Value| {
            entry.as_str().zip(self.name()).is_some_and(|(pattern, name)| WildMatch::new(pattern).matches(name))
        };
        let policy = &self.policy["metadata"]["name"];
        object["kind"] == "PolicyException"
            && (list(&object["spec"]["policyRefs"]).iter().any(|reference| reference["name"] == *policy)
                || list(&object["spec"]["exceptions"]).iter().any(|exception| {
                    exception["policyName"] == *policy && list(&exception["ruleNames"]).iter().any(is_meant)
                }))
    }

    /// Its items, or why a class cannot replace it.
    pub(super) fn convert(&self, kinds: &KindTable, list: Option<List<'_>>) -> Result<Items, String> {
        let spec = &self.policy["spec"];
        // These kinds see only objects in their own namespace.
        if ["Policy", "NamespacedGeneratingPolicy"].iter().any(|kind| self.policy["kind"] == *kind) {
            return Err(OTHER_TRIGGER.to_owned());
        } else if spec["admission"] == false || spec["evaluation"]["admission"]["enabled"] == false {
            return Err("admission is turned off, so new namespaces do not trigger it".to_owned());
        }
        let (namespaces, mut items) =
            self.index.map_or_else(|| generating::convert(spec, kinds), |index| convert(spec, index, kinds, list))?;
        if namespaces.is_never() {
            return Err(
                "no new namespace matches it; a class cannot wait for an operation such as UPDATE or DELETE".to_owned()
            );
        }
        for (own, _) in &mut items {
            *own = own.and(&namespaces)?;
        }
        items.retain(|(namespaces, _)| !namespaces.is_never());
        if items.is_empty() { Err("it generates no object".to_owned()) } else { Ok(items) }
    }
}

fn convert(
    spec: &Value,
    index: usize,
    kinds: &KindTable,
    list: Option<List<'_>>,
) -> Result<(Condition, Items), String> {
    let path = format!("spec.rules[{index}]");
    let written = &spec["rules"][index];
    let rule = RuleSpec::deserialize(written).map_err(|error| format!("{path}: {error}"))?;
    if !namespaces::is_for_namespaces(&rule) {
        return Err(OTHER_TRIGGER.to_owned());
    }
    fields::check(spec, "ClusterPolicy", "spec")?;
    fields::check(written, "rule", &path)?;
    if index > 0 && spec.get("applyRules").is_some_and(|apply_rules| apply_rules != "All") {
        return Err(
            "spec.applyRules skips it where an earlier rule applies; remove that field, and exclude these namespaces"
                .to_owned(),
        );
    }
    let context = Context::new().with_entries(&rule.context);
    match (
        namespaces::triggering(&rule),
        items(&rule.generate, &context, kinds, list),
        namespaces::meeting(&rule.preconditions, &context),
    ) {
        (Ok(triggering), Ok(items), Ok(meeting)) => Ok((triggering.and(&meeting)?, items)),
        (a, b, c) => Err([a.err(), b.err(), c.err()].into_iter().flatten().collect::<Vec<_>>().join("; also, ")),
    }
}
