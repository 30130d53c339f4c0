//! Converts the scope into the `namespaceSelector` of the webhook configuration (admission.md A16).
//!
//! The **scope** is the set of namespaces that the operator manages. The **reach** is the set for which the API server
//! calls the webhook. While the scope changes, the reach covers both the old and the new scope.

use std::collections::BTreeSet;

use jiff::{SignedDuration, Timestamp};
use nsclass_shared::{
    config::{LabelSelectorConfig, RequirementConfig, ScopeConfig},
    names::NAMESPACE_NAME_LABEL,
};
use serde_json::{Value, json};

/// A set of namespaces that a label selector can express.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reach {
    /// All namespaces.
    Every,
    /// The namespaces with these names.
    Named(BTreeSet<String>),
    /// The namespaces that the selector matches.
    Selected(LabelSelectorConfig),
}

impl Reach {
    /// The namespaces in the configured scope.
    pub fn of(scope: &ScopeConfig) -> Self {
        match &scope.namespace_selector {
            Some(selector) if *selector != LabelSelectorConfig::default() => Self::Selected(selector.clone()),
            None if !scope.namespaces.is_empty() => Self::Named(scope.namespaces.iter().cloned().collect()),
            _ => Self::Every,
        }
    }

    /// A set that contains both. It may be larger, because a label selector cannot express the union of two selectors.
    #[must_use]
    pub(crate) fn or(&self, other: &Self) -> Self {
        match (self, other) {
            (one, two) if one == two => one.clone(),
            (Self::Named(one), Self::Named(two)) => Self::Named(one | two),
            _ => Self::Every,
        }
    }

    /// The `namespaceSelector`. It excludes the namespaces in `never`, which must work while the webhook is down
    /// (admission.md A15). It may match too many namespaces, because the webhook allows all requests from outside the
    /// scope.
    pub(crate) fn selector(&self, never: [&str; 2]) -> Value {
        let mut labels = json!({});
        let mut expressions = Vec::new();
        match self {
            Self::Every => {}
            Self::Named(names) => {
                expressions.push(json!({ "key": NAMESPACE_NAME_LABEL, "operator": "In", "values": names }));
            }
            Self::Selected(LabelSelectorConfig { match_labels, match_expressions }) => {
                labels = json!(match_labels);
                expressions.extend(match_expressions.iter().map(requirement));
            }
        }
        expressions.push(json!({ "key": NAMESPACE_NAME_LABEL, "operator": "NotIn", "values": never }));
        let mut selector = json!({ "matchExpressions": expressions });
        if labels.as_object().is_some_and(|labels| !labels.is_empty()) {
            selector["matchLabels"] = labels;
        }
        selector
    }
}

fn requirement(RequirementConfig { key, operator, values }: &RequirementConfig) -> Value {
    if values.is_empty() {
        json!({ "key": key, "operator": operator })
    } else {
        json!({ "key": key, "operator": operator, "values": values })
    }
}

/// Decides which selector to publish while the scope changes. It is widened immediately, and narrowed only when all
/// replicas have the new scope. Each replica reloads the configuration file by itself, so that takes some time.
#[derive(Debug, Clone, Default)]
pub struct Following {
    state: Option<ReachState>,
}

#[derive(Debug, Clone)]
struct ReachState {
    published: Reach,
    wanted: Reach,
    wanted_since: Timestamp,
}

impl Following {
    /// Starts with all namespaces. This is needed if a new leader finds another selector than its own, because the last
    /// leader may have been in the middle of a change.
    pub(crate) fn begin_wide(&mut self, now: Timestamp) {
        self.state = Some(ReachState { published: Reach::Every, wanted: Reach::Every, wanted_since: now });
    }

    /// Whether nothing was published yet.
    pub(crate) fn is_new(&self) -> bool {
        self.state.is_none()
    }

    /// When the published selector will be narrowed, or `None` if it will not.
    pub(crate) fn narrows_at(&self, settle: SignedDuration) -> Option<Timestamp> {
        self.state.as_ref().filter(|state| state.published != state.wanted).map(|state| state.wanted_since + settle)
    }

    /// The set to publish at `now` if the current scope is `wanted`.
    pub(crate) fn publish(&mut self, wanted: &Reach, now: Timestamp, settle: SignedDuration) -> Reach {
        let (published, wanted_since) = match self.state.take() {
            None => (wanted.clone(), now),
            // The scope has changed, so cover both the old and the new scope.
            Some(state) if state.wanted != *wanted => (state.published.or(wanted), now),
            // Some replicas may still have the old scope.
            Some(state) if now < state.wanted_since + settle => (state.published, state.wanted_since),
            Some(state) => (wanted.clone(), state.wanted_since),
        };

        self.state = Some(ReachState { published: published.clone(), wanted: wanted.clone(), wanted_since });
        published
    }
}

#[cfg(test)]
mod tests {
    use nsclass_shared::config::Config;

    use super::*;

    const NOW: Timestamp = Timestamp::constant(1_800_000_000, 0);
    const SETTLE: SignedDuration = SignedDuration::from_secs(60);
    const SECOND: SignedDuration = SignedDuration::from_secs(1);

    fn reach(scope: &str) -> Reach {
        Reach::of(&Config::parse(&format!("scope: {scope}")).unwrap().scope)
    }

    fn selector(scope: &str) -> Value {
        reach(scope).selector(["kube-system", "ops"])
    }

    #[test]
    fn a16_the_selector_matches_the_scope_without_namespaces_that_must_work_while_the_webhook_is_down() {
        let never = json!({ "key": NAMESPACE_NAME_LABEL, "operator": "NotIn", "values": ["kube-system", "ops"] });
        assert_eq!(selector("{}"), json!({ "matchExpressions": [never] }));
        assert_eq!(selector("{ namespaceSelector: {} }"), json!({ "matchExpressions": [never] }));
        let named = json!({ "key": NAMESPACE_NAME_LABEL, "operator": "In", "values": ["a", "b"] });
        assert_eq!(selector("{ namespaces: [b, a] }"), json!({ "matchExpressions": [named, never] }));
        let text =
            "{ namespaceSelector: { matchLabels: { team: x }, matchExpressions: [{ key: k, operator: Exists }] } }";
        let exists = json!({ "key": "k", "operator": "Exists" });
        let expected = json!({ "matchLabels": { "team": "x" }, "matchExpressions": [exists, never] });
        assert_eq!(selector(text), expected);
    }

    #[test]
    fn a16_the_selector_is_widened_immediately_and_narrowed_after_all_replicas_have_the_new_scope() {
        let scopes = [
            reach("{ namespaces: [a] }"),
            reach("{ namespaces: [a, b] }"),
            reach("{ namespaceSelector: { matchLabels: { t: x } } }"),
            reach("{ namespaceSelector: { matchLabels: { t: y } } }"),
            reach("{}"),
        ];
        for old in &scopes {
            let mut following = Following::default();
            following.begin_wide(NOW);
            assert_eq!(following.publish(old, NOW, SETTLE), Reach::Every);
            assert_eq!(following.publish(old, NOW + SETTLE, SETTLE), *old);
            for new in &scopes {
                let mut following = Following::default();
                assert_eq!(following.publish(old, NOW, SETTLE), *old, "nothing to widen at the start");
                let wide = following.publish(new, NOW, SETTLE);
                assert!(wide == old.or(new) && wide.or(old) == wide && wide.or(new) == wide, "{old:?} to {new:?}");
                assert_eq!(following.narrows_at(SETTLE), (wide != *new).then(|| NOW + SETTLE));
                assert_eq!(following.publish(new, NOW + SETTLE - SECOND, SETTLE), wide);
                assert_eq!(following.publish(new, NOW + SETTLE, SETTLE), *new);
                assert_eq!(following.narrows_at(SETTLE), None);
                // If the scope changes again meanwhile, publish the union until it stays the same.
                let wider = following.publish(old, NOW, SETTLE);
                assert_eq!(following.publish(new, NOW + SECOND, SETTLE), wider.or(new));
                assert_eq!(following.publish(new, NOW + SETTLE, SETTLE), wider.or(new));
                assert_eq!(following.publish(new, NOW + SETTLE + SECOND, SETTLE), *new);
            }
        }
    }
}
