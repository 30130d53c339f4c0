//! Finds out what a simulation cannot know: `cluster` asks the API server, and `files` says what stays `unknown`.

pub(super) mod adopt;
mod by_name;
pub(super) mod cluster;
pub(super) mod dry_runs;
pub(super) mod files;
mod new_rights;
pub(super) mod protection;
mod rights;
mod takeover;
mod unknown;
mod writes;
