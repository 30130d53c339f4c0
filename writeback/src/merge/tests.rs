//! Tests of the decisions, with the real folder engine and the stored form of the agreed state.

mod admission;
mod appliers;
mod deletions;
mod fields;
mod histories;
mod rules;
mod world;
