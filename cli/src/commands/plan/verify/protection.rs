//! Says where lost roles, limits and levels could not be checked (class.md C133).

use nsclass_shared::text::first_few;

use crate::commands::plan::{
    entry::{Entry, FailOn},
    findings::protection::Protection,
};

pub(crate) fn gaps(protection: &Protection) -> Vec<Entry> {
    let mut gaps = Vec::new();
    for (cause, namespaces) in protection.gaps.iter().chain(&protection.unreadable_limits) {
        let places = if namespaces.is_empty() { "the cluster".to_owned() } else { first_few(namespaces, ", ") };
        let words = format!("lost roles, limits and levels are not checked in {places}: {cause}");
        gaps.push(Entry::not_checked(&[FailOn::Losses], words));
    }
    gaps
}
