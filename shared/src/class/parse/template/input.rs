//! Where an expression gets its text. This is the only place that chooses between annotation, label, team and default.

use std::{borrow::Cow, fmt, sync::Arc};

use serde_json::Value;

use super::{Template, Variable, quote};
use crate::{api::InputType, class::budget::MAX_OBJECT_BYTES};

/// Looks up a variable for one namespace.
pub(crate) type Lookup<'l, 'v> = &'l dyn Fn(&Variable) -> Option<&'v str>;

/// A declared input (class.md C120). Everything that reads it holds the declaration of its own class.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Input {
    pub(crate) name: String,
    /// Its annotation, its label, and the value of the team.
    pub(crate) keys: [Variable; 3],
    pub(crate) kind: InputType,
    pub(crate) is_required: bool,
    /// One template, or one for each element of a list.
    pub(crate) default: Option<Vec<Template>>,
    /// Empty if it has no `enum`.
    pub(crate) choices: Vec<String>,
    pub(crate) min: Option<String>,
    pub(crate) max: Option<String>,
}

/// Bindings store hashes of this text in `status.failures`. So it must stay the same for the same declaration, or an old
/// failure would count as a new one after an upgrade.
impl std::fmt::Debug for Input {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { name, keys: [annotation, label, _], kind, is_required, default, choices, min, max } = self;
        let mut fields = f.debug_struct("Input");
        fields.field("name", name).field("keys", &[annotation, label]).field("kind", kind);
        fields.field("is_required", is_required).field("default", default).field("choices", choices);
        if min.is_some() || max.is_some() {
            fields.field("min", min).field("max", max);
        }
        fields.finish()
    }
}

impl Input {
    pub(crate) const PREFIX: &str = ".Inputs.";

    /// Whether a key with this text gives the input a value. A required string is missing if it is empty, because an
    /// empty string often means "everything", as in the host of an Ingress (class.md C121).
    pub(crate) fn is_set_by(&self, text: &str) -> bool {
        !(text.is_empty() && self.is_required && self.kind == InputType::String)
    }

    /// The annotation, or else the label, the value of the team or the default. It is not validated, because a recorded value must stay
    /// usable.
    pub(crate) fn value<'v>(&self, lookup: Lookup<'_, 'v>) -> Option<Cow<'v, str>> {
        if let Some(text) = self.keys.iter().find_map(lookup) {
            return self.is_set_by(text).then_some(text.into());
        }
        let text = |template: &Template| Some(template.evaluate(MAX_OBJECT_BYTES, lookup).ok()?.as_str()?.to_owned());
        let elements: Vec<String> = self.default.as_ref()?.iter().map(text).collect::<Option<_>>()?;
        let is_word = |element: &String| !element.contains([',', ' ', '\n', '[', '{', '"']);
        let needs_json = self.kind == InputType::List && !elements.iter().all(is_word);
        Some(if needs_json { Value::from(elements).to_string() } else { elements.join(",") }.into())
    }
}

/// What an expression begins with, or what follows `default`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Operand {
    /// A literal, or a value of the class.
    Text(String),
    Variable(Variable),
    Input(Arc<Input>),
}

impl Operand {
    pub(crate) fn value<'s, 'v: 's>(&'s self, lookup: Lookup<'_, 'v>) -> Option<Cow<'s, str>> {
        match self {
            Self::Text(text) => Some(text.into()),
            Self::Variable(variable) => lookup(variable).map(Cow::Borrowed),
            Self::Input(input) => input.value(lookup),
        }
    }

    /// The first of these that a namespace has counts.
    pub(crate) fn variables(&self) -> &[Variable] {
        match self {
            Self::Text(_) => &[],
            Self::Variable(variable) => std::slice::from_ref(variable),
            Self::Input(input) => &input.keys,
        }
    }

    pub(crate) fn input(&self) -> Option<&Arc<Input>> {
        if let Self::Input(input) = self { Some(input) } else { None }
    }

    /// Whether it is an input of another type than `list`.
    pub(crate) fn is_single_input(&self) -> bool {
        self.input().is_some_and(|input| input.kind != InputType::List)
    }
}

impl fmt::Display for Operand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Text(text) => f.write_str(&quote(text)),
            Self::Variable(variable) => variable.fmt(f),
            Self::Input(input) => write!(f, "{}{}", Input::PREFIX, input.name),
        }
    }
}
