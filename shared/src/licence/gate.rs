//! What the operator does without a valid licence.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::State;

/// What the operator does without a valid licence.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum GateMode {
    /// No licence is needed.
    #[default]
    None,
    /// Existing namespaces are reconciled, and new ones wait.
    Hybrid,
    /// All namespaces wait.
    Strict,
}

impl GateMode {
    /// Whether a namespace waits for a licence. `installed` is when the operator was installed, `created` when the
    /// namespace was created.
    pub fn waits(self, state: &State, installed: Timestamp, created: Option<Timestamp>, has_class: bool) -> bool {
        match (self, state) {
            (Self::None, _) | (_, State::Valid(_)) => false,
            (Self::Hybrid, _) => !has_class && created >= Some(state.expiry().unwrap_or(installed)),
            (Self::Strict, _) => true,
        }
    }

    /// What the operator does in this state, for people.
    pub fn effect(self, state: &State) -> &'static str {
        match (self, state) {
            (Self::None, _) | (_, State::Valid(_)) => "all namespaces are reconciled",
            (Self::Hybrid, _) => "existing namespaces are reconciled, and new ones wait for a licence",
            (Self::Strict, _) => {
                "reconciling is paused; existing objects are kept, and namespaces can still leave their class"
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::licence::Licence;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    /// A state without a valid licence, and the first second in which a new namespace is created.
    fn invalid() -> [(State, i64); 2] {
        let licence = Licence { holder: "Blue".into(), not_before: at(0), expiry: at(100) };
        [(State::Absent("none".into()), 50), (State::Expired(licence), 100)]
    }

    #[test]
    fn s60_hybrid_lets_a_namespace_wait_only_if_it_is_new_and_has_no_class() {
        for (state, first) in invalid() {
            let waits = |created, has_class| GateMode::Hybrid.waits(&state, at(50), Some(at(created)), has_class);
            assert_eq!([waits(first - 1, false), waits(first, false), waits(first, true)], [false, true, false]);
        }
    }

    #[test]
    fn s61_strict_lets_all_namespaces_wait_and_a_valid_licence_or_none_lets_none_wait() {
        let licence = Licence { holder: "Blue".into(), not_before: at(0), expiry: at(100) };
        for has_class in [false, true] {
            let waits = |mode: GateMode, state: &State| mode.waits(state, at(0), Some(at(500)), has_class);
            for (state, _) in invalid() {
                assert!(waits(GateMode::Strict, &state) && !waits(GateMode::None, &state));
            }
            let valid = State::Valid(licence.clone());
            assert!(![GateMode::None, GateMode::Hybrid, GateMode::Strict].iter().any(|mode| waits(*mode, &valid)));
        }
    }
}
