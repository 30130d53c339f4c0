//! The rules for the labels of Pod Security. For one invalid value, the API server refuses all labels of the write.

use super::field::{Field, Mistakes};
use crate::{
    class::parse::optional::POD_SECURITY_PREFIX,
    text::{excerpt, nearest},
};

/// The levels of Pod Security. The strictest comes last.
pub const POD_SECURITY_LEVELS: [&str; 3] = ["privileged", "baseline", "restricted"];

const LEVEL_LABELS: [&str; 3] = ["enforce", "audit", "warn"];
const VERSION_LABELS: [&str; 3] = ["enforce-version", "audit-version", "warn-version"];

/// Whether `level` admits pods that `other` refuses. False if one of them is no level.
pub fn is_weaker_level(level: &str, other: &str) -> bool {
    let strictness = |level: &str| POD_SECURITY_LEVELS.iter().position(|known| *known == level);
    strictness(level).zip(strictness(other)).is_some_and(|(level, other)| level < other)
}

/// Whether `version` lacks checks that `other` has. Kubernetes takes an invalid version for `latest`.
pub fn is_older_version(version: &str, other: &str) -> bool {
    minor(version).unwrap_or(u32::MAX) < minor(other).unwrap_or(u32::MAX)
}

fn minor(version: &str) -> Option<u32> {
    version.strip_prefix("v1.")?.parse().ok()
}

pub(super) fn check(labels: &Field<'_>, mistakes: &mut Mistakes) {
    for (key, label) in labels.entries() {
        let Some(name) = key.strip_prefix(POD_SECURITY_PREFIX) else { continue };
        let known = [LEVEL_LABELS, VERSION_LABELS].concat();
        if !known.contains(&name) {
            let hint = nearest(name, known).map(|meant| format!(" (did you mean {meant}?)")).unwrap_or_default();
            mistakes.warn(&label, format!("has no effect{hint}"), "correct or remove the label");
        } else if let Some(message) = label.text().and_then(|value| refusal(key, value)) {
            mistakes.refuse(&label, message, "correct the value");
        }
    }
}

/// Why Pod Security refuses this label of a namespace, if it does.
pub(crate) fn refusal(key: &str, value: &str) -> Option<String> {
    let name = key.strip_prefix(POD_SECURITY_PREFIX)?;
    if LEVEL_LABELS.contains(&name) && !POD_SECURITY_LEVELS.contains(&value) {
        Some(format!("{} is not privileged, baseline or restricted", excerpt(value)))
    } else if VERSION_LABELS.contains(&name) && !is_version(value) {
        Some(format!("{} is not latest or a version such as v1.34", excerpt(value)))
    } else {
        None
    }
}

fn is_version(text: &str) -> bool {
    text == "latest" || minor(text).is_some_and(|minor| text == format!("v1.{minor}"))
}
