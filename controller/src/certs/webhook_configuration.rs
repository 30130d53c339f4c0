//! The webhook configuration. The leader renders it from a template and repairs changes (admission.md A14–A16, A24).
//!
//! [`Template`] and [`Reach`] decide its content, and [`Keeper`] reads and writes it. A write replaces the whole
//! configuration, so it also removes what others added.

mod keeper;
mod reach;
mod template;

pub use keeper::{Keeper, Live, Wrote};
pub use reach::{Following, Reach};
pub use template::{Filling, Template, TemplateError};
