//! Warns a user who deletes a class that namespaces still use (class.md C47).

use nsclass_shared::{
    api::OnDelete,
    class::{
        finding::{Finding, Reason, Severity},
        parse::ReadClass,
        rights::State,
    },
};
use serde::{Deserialize, de::IgnoredAny};
use serde_json::value::RawValue;

use crate::failure::Failure;

/// The fields of a stored class that count its namespaces. They can be missing in old classes.
#[derive(Deserialize)]
struct Stored {
    metadata: Metadata,
    #[serde(default)]
    status: Status,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Metadata {
    #[serde(default)]
    deletion_timestamp: Option<IgnoredAny>,
}

#[derive(Deserialize, Default)]
struct Status {
    #[serde(default)]
    namespaces: Namespaces,
}

#[derive(Deserialize, Default)]
struct Namespaces {
    #[serde(default)]
    total: usize,
}

/// How many namespaces use the class, as last counted by the controller. `None` if the class is already being deleted.
pub(super) fn namespace_count(class: &RawValue) -> Result<Option<usize>, Failure> {
    let class: Stored =
        serde_json::from_str(class.get()).map_err(|error| Failure::Malformed(format!("request.oldObject: {error}")))?;
    if class.metadata.deletion_timestamp.is_some() {
        return Ok(None);
    }
    Ok(Some(class.status.namespaces.total))
}

/// Describes what will happen to the objects of the class, and how to prevent it.
pub(super) fn warning(namespaces: usize, class: &State<'_>) -> Finding {
    let spec = class.class.as_ref().map(ReadClass::settings).cloned().unwrap_or_default();
    let (fate, keep) = match spec.on_delete {
        OnDelete::Delete => ("deleted", "keep"),
        OnDelete::Orphan => ("orphaned", "manage"),
    };
    let delay = spec.opt_out_delay;
    let plural = if namespaces == 1 { "" } else { "s" };
    Finding {
        severity: Severity::Warning,
        reason: Reason::OptingOut,
        item: None,
        path: "spec.onDelete".to_owned(),
        message: format!(
            "its objects in {namespaces} namespace{plural} will be {fate} after {delay}; to {keep} them, create the \
             class again before that"
        ),
        remedy: String::new(),
    }
}
