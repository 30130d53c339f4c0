//! Remedies that take a minute to show their effect.

mod remedies;
