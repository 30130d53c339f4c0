//! Tests of the decisions, with the real folder engine and the stored form of the agreed state.

mod admission;
mod appliers;
mod bursts;
mod classes;
mod cluster;
mod deletions;
mod fields;
mod hidden_values;
mod histories;
mod named;
mod not_written;
mod people;
mod requests;
mod rules;
mod tools;
mod world;
