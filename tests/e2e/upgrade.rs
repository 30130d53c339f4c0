//! What worked with a released version keeps working. `tests/releases` has a record of each release.

mod config;
mod flags;
mod names;
mod restore;
mod stored;
mod values;
