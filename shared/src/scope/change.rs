//! Changes of namespaces between two snapshots.

use std::sync::Arc;

use super::Verdict;

/// A namespace that differs from the previous snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// The name of the namespace.
    pub namespace: Arc<str>,
    /// Whether the namespace entered or left the scope (scope.md S21).
    pub direction: Option<Direction>,
    /// True if a watch event for this namespace caused the change. False if a list or a new rule caused it, because
    /// those affect many namespaces at once.
    pub is_urgent: bool,
    /// The sequence number of the first snapshot with this change.
    pub epoch: u64,
}

/// How a namespace entered or left the scope.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Direction {
    /// The namespace is in scope and was unknown before.
    Appeared,
    /// The namespace is in scope and was outside before.
    Entered,
    /// The namespace is outside the scope and was inside before.
    Left,
}

impl Direction {
    /// All directions.
    pub const ALL: [Self; 3] = [Self::Appeared, Self::Entered, Self::Left];

    /// The direction of a change between two verdicts. Other changes, such as from unknown to out of scope, have none.
    pub(crate) fn between(before: Verdict, after: Verdict) -> Option<Self> {
        match (before, after) {
            (Verdict::Unknown, Verdict::InScope) => Some(Self::Appeared),
            (Verdict::OutOfScope, Verdict::InScope) => Some(Self::Entered),
            (Verdict::InScope, Verdict::OutOfScope) => Some(Self::Left),
            _ => None,
        }
    }

    /// The name in metrics and messages.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Appeared => "Appeared",
            Self::Entered => "Entered",
            Self::Left => "Left",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn s21_only_entering_and_leaving_the_scope_have_a_direction() {
        let told: Vec<_> = Verdict::ALL
            .iter()
            .flat_map(|before| Verdict::ALL.iter().map(move |after| (*before, *after)))
            .filter_map(|(before, after)| Direction::between(before, after).map(|d| format!("{before}-{after}: {d:?}")))
            .collect();
        assert_eq!(told, ["InScope-OutOfScope: Left", "OutOfScope-InScope: Entered", "Unknown-InScope: Appeared"]);
    }
}
