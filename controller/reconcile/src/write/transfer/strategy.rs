//! The API server gives a workload the field `rollingUpdate` by default, and refuses it beside another type of strategy.

use serde_json::{Value, json};

use super::entries::{Entries, below};

const ROLLING_UPDATE: &str = "rollingUpdate";

/// Whether this is the manifest of a workload whose strategy leaves no room for `rollingUpdate`.
pub(crate) fn ends_rolling_updates(manifest: &Value) -> bool {
    let strategy = &manifest["spec"][field(manifest)];
    manifest["apiVersion"] == "apps/v1"
        && strategy["type"].as_str().is_some_and(|name| ["Recreate", "OnDelete"].contains(&name))
        && strategy[ROLLING_UPDATE].is_null()
}

/// The path of the live `rollingUpdate`, if the manifest changes the type of the strategy.
pub(super) fn unfitting(live: &Value, manifest: &Value) -> Option<Vec<String>> {
    let field = field(manifest);
    let strategy = &live["spec"][field];
    if !ends_rolling_updates(manifest) || strategy["type"] != "RollingUpdate" || strategy[ROLLING_UPDATE].is_null() {
        return None;
    }
    Some(["spec", field, ROLLING_UPDATE].map(|name| format!("f:{name}")).to_vec())
}

/// Takes an unfitting `rollingUpdate`, unless another manager has chosen a value in it. The entry of the client that
/// has created the object also holds the defaults, which is no choice.
pub(super) fn take_defaults(entries: &mut Entries<'_>, live: &Value, manifest: &Value) {
    let Some(path) = unfitting(live, manifest) else { return };
    let defaults = match manifest["kind"].as_str() {
        Some("Deployment") => json!({ "maxSurge": "25%", "maxUnavailable": "25%" }),
        _ => json!({ "maxSurge": 0, "maxUnavailable": 1, "partition": 0 }),
    };

    let mut values = live["spec"][field(manifest)][ROLLING_UPDATE].as_object().into_iter().flatten();
    let is_chosen = |(name, value): (&String, &Value)| {
        *value != defaults[name] && entries.others_at(&below(&path, &format!("f:{name}"))).next().is_some()
    };
    let is_wanted = values.any(is_chosen) || entries.others_at(&path).any(|(entry, _)| entry.keeps_its_fields());
    if !is_wanted {
        entries.take(&path);
    }
}

fn field(manifest: &Value) -> &'static str {
    if manifest["kind"] == "Deployment" { "strategy" } else { "updateStrategy" }
}
