//! The version, and its tag.

use anyhow::{Result, ensure};
use serde_json::Value;

pub(crate) const VERSION: &str = env!("CARGO_PKG_VERSION");
const CHART: &str = include_str!("../../../../deploy/chart/Chart.yaml");

/// Fails unless the tag, the workspace and the chart have the same version.
pub(crate) fn check(tag: &str) -> Result<()> {
    ensure!(tag.strip_prefix('v') == Some(VERSION), "the tag is {tag}, but the version in Cargo.toml needs v{VERSION}");
    let chart: Value = serde_saphyr::from_str(CHART)?;
    for field in ["version", "appVersion"] {
        ensure!(chart[field] == VERSION, "Chart.yaml has the {field} {}, but Cargo.toml {VERSION}", chart[field]);
    }
    Ok(())
}

/// Whether a version is a release candidate, or otherwise comes before its release.
pub(crate) fn is_candidate(version: &str) -> bool {
    version.split('+').next().is_some_and(|it| it.contains('-'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_tag_of_this_version_is_accepted() {
        check(&format!("v{VERSION}")).unwrap();
        for tag in [VERSION.to_owned(), format!("v{VERSION}-rc.99"), "v0.0.1".to_owned()] {
            assert!(check(&tag).unwrap_err().to_string().contains("Cargo.toml"));
        }
    }

    #[test]
    fn a_candidate_has_a_suffix() {
        assert_eq!(["1.0.0", "1.0.0-rc1", "1.0.0-rc.1", "1.0.0+a-b"].map(is_candidate), [false, true, true, false]);
    }
}
