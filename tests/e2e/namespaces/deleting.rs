//! Deletions amid crashes and outages, and the periodic pass.

mod crashes;
mod periodic;
