//! The real controller on the real control plane: which class a namespace has, and what is rendered, applied and reported.

mod admission;
mod budgets;
mod choosing;
mod configuration;
mod conflicts;
mod copies;
mod deletion;
mod failing;
mod few_rights;
mod immutable;
mod includes;
mod item_settings;
mod kinds;
mod language;
mod late_kind;
mod left_class;
mod namespace_metadata;
mod own_control_plane;
mod ownership;
mod policy;
mod rendering;
mod rest;
mod selection;
mod slow_kind;
mod status;
mod when;
