//! The finished plan, and how it is printed. Nothing here decides anything.

pub(super) mod json;
pub(super) mod print;
mod variants;

use std::collections::HashSet;

use super::{
    details::Details,
    effects::Effects,
    entry::{Entry, Gap, Kind},
    verdict::Verdict,
};

#[derive(Debug)]
pub(crate) struct Report {
    pub(crate) verdict: Verdict,
    pub(crate) effects: Effects,
    pub(crate) details: Details,
    pub(crate) entries: Vec<Entry>,
}

impl Report {
    /// What else to know. What is not checked or assumed is a note too, for plans without a verdict.
    pub(crate) fn notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        let mut said = HashSet::new();
        for entry in &self.entries {
            let is_note = match entry.kind {
                Kind::Found(_) | Kind::NotChecked(Gap::Quiet) => false,
                Kind::Assumed(_) => !said.contains(&entry.words),
                Kind::NotChecked(_) | Kind::Note => true,
            };
            if is_note {
                said.insert(&entry.words);
                notes.push(entry.line());
            }
        }
        notes
    }

    /// The assumptions on which a value of the verdict has passed, each as its clause and its sentence.
    fn assumptions(&self) -> impl Iterator<Item = (&String, &String)> {
        let is_in_verdict = |words| self.verdict.results.iter().any(|result| result.assumptions.contains(words));
        self.entries.iter().filter_map(move |entry| match &entry.kind {
            Kind::Assumed(clause) if is_in_verdict(&entry.words) => Some((clause, &entry.words)),
            _ => None,
        })
    }
}
