//! Drift that goes on, and kinds that stay unavailable.

mod damped;
mod unavailable;
