//! A class as it is parsed once for all its namespaces.

use std::{collections::HashMap, sync::Arc};

use nsclass_shared::{
    api::{Assessment, Literal, Revision, Rollout},
    class::{
        finding::{Finding, sentences},
        parse::{CompiledClass, ReadClass, Unreadable, compose, guarded::GuardedKeys},
    },
    config::Settings,
    kinds::Kinds,
    reason::Remark,
};
use serde_json::{Map, Value};

use crate::catalog::ClassFacts;

/// A parsed class. If it was stored before the current schema, it may be unreadable.
#[derive(Clone, Debug)]
pub struct ParsedClass {
    /// The fields of its spec except the items, or `None` if the spec cannot be read.
    pub facts: Option<ClassFacts>,
    /// Its compiled items, or why the spec cannot be read.
    pub compiled: Result<Arc<CompiledClass<'static>>, Unreadable>,
    /// How its edits reach the namespaces.
    pub rollout: Option<Rollout>,
    /// Its revision.
    pub revision: Revision,
}

/// The classes of one revision, by name.
pub type Parts = HashMap<String, ParsedClass>;

impl ParsedClass {
    /// Parses a class, without those that it includes.
    pub fn of(name: &str, generation: i64, spec: &Value) -> Self {
        let revision = Revision::of_spec(&spec_of_revision(spec));
        match ReadClass::of_value(name, spec.clone()) {
            Err(error) => Self { facts: None, compiled: Err(error), rollout: None, revision },
            Ok(mut class) => {
                class.compiled.specs.insert(name.to_owned(), revision);
                let facts = Some(ClassFacts::of_spec(generation, class.settings()));
                let rollout = class.settings().rollout.clone();
                Self { facts, compiled: Ok(Arc::new(class.compiled)), rollout, revision }
            }
        }
    }

    /// The class `name` of a stored revision, with those that it includes.
    pub fn of_revision(name: &str, revision: Revision, parts: &Parts, guarded: &GuardedKeys) -> Option<Self> {
        Some(
            parts
                .get(name)?
                .clone()
                .with_includes(revision, guarded, &|name| parts.get(name).cloned().ok_or("does not exist")),
        )
    }

    /// Adds the classes that it includes. Together they have this revision.
    pub(super) fn with_includes(
        self,
        revision: Revision,
        guarded: &GuardedKeys,
        find: &dyn Fn(&str) -> Result<Self, &'static str>,
    ) -> Self {
        let find = |name: &str| find(name)?.compiled.map_err(|why| format!("is invalid: {why}"));
        let facts = self.facts.map(|facts| ClassFacts { revision: Some(revision), ..facts });
        let compiled = self.compiled.map(|own| compose(&own, guarded, &find));
        let rollout = compiled.as_ref().ok().and_then(|class| class.rollout().cloned());
        Self { facts, compiled, rollout, revision }
    }

    /// The included class whose rollout it has, because it has none of its own.
    pub fn rollout_from(&self) -> Option<&str> {
        self.compiled.as_ref().ok()?.rollout_from()
    }

    /// The condition `Accepted`, of a class with those that it includes.
    pub fn accepted(&self, settings: &Settings, kinds: &dyn Kinds) -> Assessment {
        let errors = self.errors(settings, kinds);
        let (status, reason, message) = if errors.is_empty() {
            let message =
                "the class, its templates and its kinds are allowed; fields are checked when they are applied";
            (true, Remark::Valid, message.to_owned())
        } else {
            (false, Remark::Invalid, sentences(&errors))
        };
        Assessment { status: Some(status), reason: reason.to_string(), message }
    }

    /// Its items, if it has a rollout that waits for the condition of an object (class.md C78).
    pub fn waiting_for_health(&self) -> Option<&CompiledClass<'static>> {
        self.compiled.as_deref().ok().filter(|class| self.rollout.is_some() && class.waits_for_health())
    }

    /// Why the class is not accepted: the errors in it, or why it cannot be read.
    pub(crate) fn errors(&self, settings: &Settings, kinds: &dyn Kinds) -> Vec<Finding> {
        match &self.compiled {
            Ok(class) => {
                let findings = class.validate(&settings.policy, kinds, &settings.guarded);
                findings.into_iter().filter(Finding::is_error).collect()
            }
            Err(unreadable) => vec![unreadable.clone().into()],
        }
    }

    /// Its settings and items, or the errors that stop the whole class.
    pub(crate) fn usable(&self, guarded: &GuardedKeys) -> Result<(ClassFacts, Arc<CompiledClass<'static>>), String> {
        let class = self.compiled.clone().map_err(|unreadable| unreadable.to_string())?;
        let faults = class.faults(guarded);
        if faults.is_empty() { Ok((self.facts.unwrap_or_default(), class)) } else { Err(sentences(&faults)) }
    }
}

/// Parses the classes of a `NamespaceClassRevision`.
pub fn parse_revision(specs: &Map<String, Value>) -> Parts {
    specs.iter().map(|(class, spec)| (class.clone(), ParsedClass::of(class, 0, spec))).collect()
}

/// The part of a spec that belongs to its revision.
pub fn spec_of_revision(spec: &Value) -> Value {
    let mut spec = spec.clone();
    if let Some(fields) = spec.as_object_mut() {
        fields.retain(|field, _| !Revision::OTHER_FIELDS.contains(&field.as_str()));
        // Tools add and drop the quotes of numbers, which must start no rollout.
        for (_, constants) in fields.iter_mut().filter(|(field, _)| ["values", "inputs"].contains(&field.as_str())) {
            *constants = Literal::quoted(constants);
        }
    }
    spec
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn c28_the_quotes_of_a_number_make_no_revision() {
        let revision = |number: Value| {
            ParsedClass::of("a", 1, &json!({ "values": { "n": number }, "inputs": { "x": { "default": number } } }))
                .revision
        };
        assert_eq!(revision(json!(8)), revision(json!("8")));
        assert_ne!(revision(json!(8)), revision(json!(9)));
    }
}
