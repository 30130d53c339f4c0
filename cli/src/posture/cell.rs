//! A cell of the table: what one guardrail of one namespace is, in words and as a grade.
//!
//! Only a full [`Coverage`] passes. The lower ones are all a gap, and differ so that an accepted gap cannot grow unseen.

use serde::Serialize;

use super::objects::OtherKind;

/// Whether a check passes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Grade {
    Pass,
    Gap,
    Uncertain,
    /// A gap or a doubt that is intended. Only a row says this: its cells keep their true grades.
    Accepted,
}

impl Grade {
    pub(super) fn pass_if(passes: bool) -> Self {
        if passes { Self::Pass } else { Self::Gap }
    }
}

/// How much of a guardrail is there. The worst comes last.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Coverage {
    Full,
    Partial,
    /// A quota that limits neither CPU, memory nor pods.
    Slight,
    Absent,
}

/// One guardrail of one namespace.
#[derive(Serialize)]
pub(crate) struct Cell {
    /// The words in the table, such as `open` or `cpu 4`.
    pub(crate) verdict: String,
    pub(crate) result: Grade,
    /// `None` if something could not be read. Such a verdict cannot be accepted.
    #[serde(skip)]
    pub(super) coverage: Option<Coverage>,
}

impl Cell {
    pub(super) fn new(verdict: &str, coverage: Coverage) -> Self {
        Self {
            verdict: verdict.to_owned(),
            result: Grade::pass_if(coverage == Coverage::Full),
            coverage: Some(coverage),
        }
    }

    pub(super) fn add_doubt_of(&mut self, kind: &OtherKind) {
        self.add_doubt();
        if !kind.is_listed {
            self.coverage = None;
        }
    }

    pub(super) fn add_doubt(&mut self) {
        if self.result != Grade::Uncertain {
            self.verdict.push('?');
            self.result = Grade::Uncertain;
        }
    }
}

impl Default for Cell {
    fn default() -> Self {
        Self { verdict: "unknown".to_owned(), result: Grade::Uncertain, coverage: None }
    }
}
