//! What worked with a released version keeps working. `tests/releases` has a record of each release.

mod names;
mod refusals;
mod restore;
mod revisions;
mod stored;
mod values;
