//! Two controllers of one instance, of which one leads (scope.md S23, S40–S42; faults 3 to 7).

mod candidates;
mod clocks;
mod first_lists;
mod hand_edits;
mod lost;
mod rollout;
mod standby;
mod takeover;
