//! What a class asks of a claim (class.md C110).

use nsclass_shared::api::{Assessment, ClaimRules, NamespaceClaim};
use serde::Deserialize;

use super::{
    ClaimReason::{ClassNotReady, NotAllowed},
    Rules,
};

/// Checks that the class of a claim is accepted, and allows its ttl.
pub(super) fn check(claim: &NamespaceClaim, Rules { catalog, .. }: Rules<'_>) -> Result<(), Assessment> {
    let name = &claim.spec.class_name;
    let unusable = |why: &str| ClassNotReady.because(format!("NamespaceClass {name} {why}; ask an admin"));
    let class = catalog
        .get(name)
        .filter(|class| class.metadata.deletion_timestamp.is_none())
        .ok_or_else(|| unusable("does not exist"))?;
    let own =
        Option::<ClaimRules>::deserialize(&class.data["spec"]["claims"]).ok().filter(|_| catalog.is_accepted(&class));
    let remedy =
        claim.spec.ttl.map_or("delete the claim, and create it with such a ttl", |_| "lower the ttl of the claim");
    match own.ok_or_else(|| unusable("is not accepted"))?.and_then(|claim_rules| claim_rules.max_ttl) {
        Some(most) if claim.spec.ttl.is_none_or(|ttl| ttl > most) => {
            Err(NotAllowed.because(format!("NamespaceClass {name} needs a ttl of at most {most}; {remedy}")))
        }
        _ => Ok(()),
    }
}
