//! A class as the controller needs it: parsed, with its revision.

use std::sync::Arc;

use nsclass_shared::{
    api::{Revision, Rollout},
    class::{self, CompiledClass},
    plan::ClassFacts,
};
use serde_json::Value;

/// A parsed class. If it was stored before the current schema, it may be unreadable.
#[derive(Clone, Debug)]
pub struct ReadClass {
    /// The fields of its spec except the items, or `None` if the spec cannot be read.
    pub facts: Option<ClassFacts>,
    /// Its own compiled items, or why the spec cannot be read.
    pub compiled: Result<Arc<CompiledClass<'static>>, String>,
    /// How its edits reach the namespaces.
    pub rollout: Option<Rollout>,
    /// Its revision.
    pub revision: Revision,
}

/// Parses a class.
pub fn read_class(name: &str, generation: i64, spec: Option<&Value>) -> ReadClass {
    let revision = Revision::of_spec(&spec.map(spec_of_revision).unwrap_or_default());
    match class::ReadClass::of_value(name, spec.cloned().unwrap_or_default()) {
        Err(error) => ReadClass { facts: None, compiled: Err(error.to_string()), rollout: None, revision },
        Ok(class::ReadClass { spec, compiled }) => {
            let facts = ClassFacts::of(generation, &spec);
            ReadClass { facts: Some(facts), compiled: Ok(Arc::new(compiled)), rollout: spec.rollout, revision }
        }
    }
}

/// The part of a spec that belongs to its revision.
pub fn spec_of_revision(spec: &Value) -> Value {
    let mut spec = spec.clone();
    if let Some(fields) = spec.as_object_mut() {
        fields.retain(|field, _| !Revision::OTHER_FIELDS.contains(&field.as_str()));
    }
    spec
}
