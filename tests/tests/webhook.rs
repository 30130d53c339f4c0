//! The webhook on the real control plane, called by the real API server.

mod classes;
mod deletion;
mod includes;
mod items;
mod namespaces;
mod process;
mod raw;
mod selectors;
mod sizes;
mod teams;
mod unauthenticated;
mod writeback;
