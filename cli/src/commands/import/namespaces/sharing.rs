//! What the admin has said with `--shared`: whom every new namespace should admit.
//!
//! No count of namespaces can tell the group of a platform from that of one team. So a subject, a peer or an annotation
//! of a service account that the objects of an item have in common is only a **candidate**, until the admin names it.

use std::collections::BTreeSet;

use anyhow::{Result, bail};
use nsclass_shared::text::few;

use super::votes::readable;
use crate::escape::{one_line, shell};

/// The most candidates in an error.
const MAX_NAMED: usize = 10;

/// The values of `--shared`.
#[derive(Default)]
pub(super) struct Shared(BTreeSet<String>);

/// A subject, a peer or an annotation of a service account that nine tenths of the objects of an item have.
pub(super) struct Candidate {
    /// The value of `--shared` that names it, such as `Group:on-call`.
    pub(super) name: String,
    pub(super) treatment: Treatment,
}

/// How an item has a candidate.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Treatment {
    /// The admin has named it, so it is a constant or a default.
    Shared,
    /// Each namespace that has it says so in a key.
    InKeys,
    /// No variable can make it, so it stays a constant, and its item is off by default.
    BehindSwitch,
}

impl Shared {
    pub(super) fn new(names: &[String]) -> Self {
        Self(names.iter().cloned().collect())
    }

    /// The candidate whose name is this template. `otherwise` is its treatment unless the admin has named it.
    pub(super) fn candidate(&self, template: &str, otherwise: Treatment) -> Candidate {
        let name = one_line(&readable(template));
        let treatment = if self.0.contains(&name) { Treatment::Shared } else { otherwise };
        Candidate { name, treatment }
    }

    /// Fails if a value names none of these candidates. New namespaces would lack what the admin wants them to get.
    pub(super) fn ensure_all_match<'c>(&self, candidates: impl Iterator<Item = &'c Candidate>) -> Result<()> {
        let known: BTreeSet<&String> = candidates.map(|candidate| &candidate.name).collect();
        let Some(unknown) = self.0.iter().find(|name| !known.contains(name)) else { return Ok(()) };

        let remedy = if known.is_empty() {
            "there is none, so leave the flag out".to_owned()
        } else {
            format!("write one of {}", few(known.iter().map(|name| shell(name)), MAX_NAMED, ", "))
        };
        bail!(
            "--shared {} names no subject, peer or annotation that the objects of an item have in common; {remedy}",
            shell(unknown)
        )
    }
}

impl Candidate {
    pub(super) fn is_shared(&self) -> bool {
        self.treatment == Treatment::Shared
    }
}
