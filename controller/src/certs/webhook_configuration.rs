//! The webhook configuration. The leader renders it from a template and repairs changes (admission.md A14–A16, A24).
//!
//! [`Template`] and [`Reach`] decide its content, and [`Keeper`] reads and writes it. A write replaces the whole
//! configuration, so it also removes what others added.

mod keeper;
mod reach;
mod template;

pub(crate) use keeper::{Keeper, Live, Wrote};
pub(crate) use reach::Following;
pub use reach::Reach;
pub(crate) use template::TemplateError;
pub use template::{Filling, Template};
