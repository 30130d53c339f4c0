//! The kinds that the lock covers: the rules of its binding, and their list in the guide.

use std::fs;

use anyhow::{Context, Result};
use nsclass_shared::identity::rank::{RANKED_KINDS, Rank, RankedKind};

use crate::{
    markdown::{code, table},
    tree::GeneratedFile,
};

const POLICY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../deploy/policies/lock.yaml");
/// The rest of the file after this line is generated.
const MARK: &str = "    # `cargo generate` writes these rules from shared/src/identity/rank.rs.\n";

pub(crate) fn policy() -> Result<Vec<GeneratedFile>> {
    let text = fs::read_to_string(POLICY).with_context(|| format!("cannot read {POLICY}"))?;
    let (before, _) = text.split_once(MARK).with_context(|| format!("{POLICY} has no line {:?}", MARK.trim()))?;
    let rules: String = groups().map(rule).collect();
    Ok(vec![GeneratedFile { name: "lock.yaml".to_owned(), text: format!("{before}{MARK}    resourceRules:\n{rules}") }])
}

/// The table for the guide.
pub(crate) fn kinds() -> String {
    let row = |kinds: &[RankedKind]| {
        let RankedKind { rank, group, .. } = kinds[0];
        [
            if rank == Rank::Grant { "grants" } else { "guardrails" }.to_owned(),
            kinds.iter().map(|ranked| ranked.kind).collect::<Vec<_>>().join(", "),
            if group.is_empty() { "core".to_owned() } else { code(group) },
        ]
    };
    table(["what", "kinds", "API group"], groups().map(row))
}

fn groups() -> impl Iterator<Item = &'static [RankedKind]> {
    RANKED_KINDS.chunk_by(|one, next| (one.rank, one.group) == (next.rank, next.group))
}

fn rule(kinds: &[RankedKind]) -> String {
    // The API server enforces the limits in the status of a quota.
    let resources = kinds.iter().map(|ranked| match ranked.plural {
        "resourcequotas" => "resourcequotas, resourcequotas/status",
        plural => plural,
    });
    let (group, resources) = (kinds[0].group, resources.collect::<Vec<_>>().join(", "));
    format!(
        r#"    - apiGroups: ["{group}"]
      apiVersions: ["*"]
      operations: ["*"]
      resources: [{resources}]
"#
    )
}
