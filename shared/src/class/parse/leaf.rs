//! A string of a manifest that is a template.

use super::template::{Template, Variable};
use crate::class::path::FieldPath;

/// A string of a manifest that is a template.
#[derive(Debug, Clone)]
pub struct Leaf {
    /// The path in the manifest.
    pub path: FieldPath,
    /// The parsed string.
    pub template: Template,
}

impl Leaf {
    pub(in crate::class) fn uses_item(&self) -> bool {
        self.template.variables().any(|variable| *variable == Variable::Item)
    }
}
