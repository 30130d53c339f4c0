//! Checks the keys of a namespace against the inputs that its class declares (class.md C120, C121).
//!
//! An *input* is a typed parameter in `spec.inputs`. A namespace sets the input `size` with the annotation or label
//! `var.nsclass.io/size`, or gets it from its team. A *bad value* has the wrong type, is not in the `enum` or within its bounds, is required but missing, or differs
//! between the label and the annotation.

mod declare;

use std::{cell::LazyCell, fmt, sync::Arc};

use nsclass_quantity::nanos;

use super::{
    CompiledClass, list,
    secret_values::SecretValues,
    team::{Absence, TeamValue},
    template::{Cast, Input},
    variables::Variables,
};
use crate::{
    api::InputType,
    class::{
        finding::{Finding, Reason},
        path::FieldPath,
    },
    names::GUARDED_PREFIX,
    text::{excerpt, few},
    validity::is_quantity,
};
pub(in crate::class) use declare::declare;

/// The most entries of an `enum` in a message.
const MAX_SHOWN_CHOICES: usize = 10;

/// An input that something in a class reads.
#[derive(Debug, Clone)]
pub(in crate::class) struct UsedInput {
    pub(in crate::class) class: String,
    pub(in crate::class) input: Arc<Input>,
    description: String,
}

/// A key that does not fit its input.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BadValue {
    /// The name of the input.
    pub name: String,
    /// What is wrong, with key and value. It reveals no default and no allowed value.
    pub problem: String,
    /// What is allowed.
    pub remedy: String,
    /// Where the value is from.
    pub source: InputSource,
}

impl BadValue {
    /// The reason of the condition `Ready`.
    pub fn reason(&self) -> Reason {
        if self.source == InputSource::Unknown { Reason::TeamNotFound } else { Reason::RenderFailed }
    }

    /// The same as an error of the class for this namespace.
    pub fn finding(&self) -> Finding {
        Finding::of_class(self.reason(), &FieldPath::of(["spec", "inputs", &self.name]), &self.problem, &self.remedy)
    }
}

impl fmt::Display for BadValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}; {}", self.problem, self.remedy)
    }
}

/// An input in one namespace.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InputValue {
    /// The name of the input.
    pub name: String,
    /// The class that declares it.
    pub class: String,
    /// The description in that class.
    pub description: String,
    /// Its value, also a bad one.
    pub value: Option<String>,
    /// Where that is from.
    pub source: InputSource,
    /// What is wrong with it.
    pub bad: Option<BadValue>,
}

/// Where the value of an input is from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum InputSource {
    /// The annotation of the namespace.
    Annotation,
    /// The label of the namespace.
    Label,
    /// The team of the namespace.
    Team,
    /// That team is missing, or cannot be read.
    Unknown,
    /// The class.
    Default,
    /// It has no value.
    Unset,
}

impl fmt::Display for InputSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Annotation => "annotation",
            Self::Label => "label",
            Self::Team => "team",
            Self::Unknown => "unknown",
            Self::Default => "default",
            Self::Unset => "unset",
        })
    }
}

impl CompiledClass<'_> {
    /// Whether something in it reads an input.
    pub fn has_inputs(&self) -> bool {
        !self.inputs.is_empty()
    }

    /// The type of an input, if it reads one with this name.
    pub fn input_type(&self, name: &str) -> Option<InputType> {
        self.inputs.iter().find(|used| used.input.name == name).map(|used| used.input.kind)
    }

    /// The inputs that it reads, as they are in a namespace.
    pub fn input_values(&self, variables: &Variables<'_>) -> Vec<InputValue> {
        let value = |UsedInput { class, input, description }: &UsedInput| InputValue {
            name: input.name.clone(),
            class: class.clone(),
            description: description.clone(),
            value: variables.input(input).map(String::from).filter(|_| !input.is_unknown(variables)),
            source: input.source(variables),
            bad: input.check(variables),
        };
        let mut values: Vec<InputValue> = self.inputs.iter().map(value).collect();
        self.hide_secret_values(values.iter_mut().filter_map(|value| value.bad.as_mut()), variables);
        values
    }

    /// The keys of a namespace that do not fit these inputs. The namespace is not ready while there is one.
    pub fn bad_values(&self, variables: &Variables<'_>) -> Vec<BadValue> {
        let mut all = bad_values(self.inputs.iter().map(|used| &used.input), variables);
        self.hide_secret_values(&mut all, variables);
        all
    }

    fn hide_secret_values<'b>(&self, all: impl IntoIterator<Item = &'b mut BadValue>, variables: &Variables<'_>) {
        let secrets = LazyCell::new(|| SecretValues::of([self], variables));
        for bad in all {
            bad.problem = secrets.hide(&bad.problem);
        }
    }

    /// Whether it accepts the value that a namespace has for an input of another revision or class.
    pub(in crate::class) fn allows(&self, other: &Input, variables: &Variables<'_>) -> bool {
        self.inputs.iter().all(|used| used.input.name != other.name || !used.input.is_bad(variables))
    }

    /// Forgets the inputs that nothing reads, because they have no effect.
    pub(super) fn keep_used_inputs(&mut self, declared: impl IntoIterator<Item = UsedInput>) {
        let of_keys = self.key_templates.iter().flat_map(|(_, template)| template.inputs());
        let used: Vec<_> = self.items.iter().flat_map(super::CompiledItem::inputs).chain(of_keys).collect();
        self.inputs = declared.into_iter().filter(|declared| used.contains(&&declared.input)).collect();
    }
}

pub(in crate::class) fn bad_values<'i>(
    inputs: impl IntoIterator<Item = &'i Arc<Input>>,
    variables: &Variables<'_>,
) -> Vec<BadValue> {
    let mut all: Vec<_> = inputs.into_iter().filter_map(|input| input.check(variables)).collect();
    // A missing team is named first, and once.
    all.sort_by_cached_key(|bad| (bad.source != InputSource::Unknown, bad.name.clone()));
    all.dedup_by(|one, other| one.to_string() == other.to_string());
    all
}

impl Input {
    pub(in crate::class) fn key(&self) -> String {
        format!("{GUARDED_PREFIX}{}", self.name)
    }

    /// Why something that reads this input fails. The [`BadValue`] has the details, once for all.
    pub(in crate::class) fn why_readers_fail(&self) -> String {
        format!("needs a valid {}", self.key())
    }

    /// Whether the items that read this input fail. A list that is missing or set twice is still used, so that removing
    /// a group from the list always ends its access.
    pub(in crate::class) fn is_bad(&self, variables: &Variables<'_>) -> bool {
        self.check(variables).is_some()
            && (self.kind != InputType::List || variables.input(self).is_some_and(|text| !self.allows(&text)))
    }

    /// Whether its value is that of a missing team.
    pub(in crate::class) fn is_unknown(&self, variables: &Variables<'_>) -> bool {
        self.missing_team(variables).is_some()
    }

    fn missing_team<'v>(&self, variables: &Variables<'v>) -> Option<(&'v str, Absence)> {
        let [.., of_team] = &self.keys;
        variables.missing_team(of_team)
    }

    pub(in crate::class) fn is_missing(&self, variables: &Variables<'_>) -> bool {
        self.check(variables).is_some() && variables.keys_of(self) == [None; 3]
    }

    /// Whether a condition that reads this input is undecided. A required list that is missing does not count as empty
    /// here, because a mistyped key would then remove a guardrail.
    pub(in crate::class) fn leaves_condition_open(&self, variables: &Variables<'_>) -> bool {
        self.is_bad(variables) || self.is_missing(variables)
    }

    /// Whether a change to today's value ends the grants whose condition reads this input. A list that cannot be read
    /// takes nothing away (class.md C50).
    pub(in crate::class) fn ends_conditional_grants(&self, variables: &Variables<'_>) -> bool {
        if self.kind == InputType::List { self.is_missing(variables) } else { self.is_bad(variables) }
    }

    fn check(&self, variables: &Variables<'_>) -> Option<BadValue> {
        if variables.are_recorded() {
            return None;
        }

        let (problem, remedy) = self.problem_of_team(variables).or_else(|| self.problem_of_keys(variables))?;
        Some(BadValue { name: self.name.clone(), problem, remedy, source: self.source(variables) })
    }

    fn problem_of_team(&self, variables: &Variables<'_>) -> Option<(String, String)> {
        if let Some((team, absence)) = self.missing_team(variables) {
            return Some((format!("NamespaceTeam {team} {}", absence.words()), absence.remedy().to_owned()));
        }
        let (team, value) = variables.team_value(self)?;
        let write = || format!("write {}", self.allowed());
        let (problem, remedy) = match value {
            TeamValue::Unusable(problem, remedy) => ((*problem).to_owned(), (*remedy).to_owned()),
            TeamValue::List(_) if self.kind != InputType::List => ("cannot be a list".to_owned(), write()),
            TeamValue::Text(text) if !self.allows(text) || !self.is_set_by(text) => {
                (format!("cannot be {}", excerpt(text)), write())
            }
            TeamValue::Text(_) | TeamValue::List(_) => return None,
        };
        Some((format!("{} of NamespaceTeam {team} {problem}", self.name), remedy))
    }

    fn problem_of_keys(&self, variables: &Variables<'_>) -> Option<(String, String)> {
        let write = || format!("write {}", self.allowed());
        Some(match variables.keys_of(self) {
            [None, None, None] if self.is_required => {
                let has_key = self.keys.iter().any(|key| variables.get(key).is_some());
                let state = if has_key { "empty" } else { "not set" };
                (format!("{} is required, but {state}", self.key()), write())
            }
            [Some(annotation), Some(label), _] if annotation != label => (
                format!(
                    "{} is {} as a label, but {} as an annotation",
                    self.key(),
                    excerpt(label),
                    excerpt(annotation)
                ),
                if self.kind == InputType::List {
                    "the annotation counts, so edit that and remove the label"
                } else {
                    "remove one of them"
                }
                .to_owned(),
            ),
            [Some(text), ..] | [_, Some(text), _] if !self.allows(text) => {
                (format!("the {} {} cannot be {}", self.source(variables), self.key(), excerpt(text)), write())
            }
            _ => return None,
        })
    }

    fn source(&self, variables: &Variables<'_>) -> InputSource {
        match variables.keys_of(self) {
            [Some(_), ..] => InputSource::Annotation,
            [_, Some(_), _] => InputSource::Label,
            _ if self.is_unknown(variables) => InputSource::Unknown,
            _ if variables.team_value(self).is_some() => InputSource::Team,
            _ if self.default.is_some() => InputSource::Default,
            _ => InputSource::Unset,
        }
    }

    pub(in crate::class) fn allows(&self, text: &str) -> bool {
        self.has_type(text) && self.is_within_bounds(text)
    }

    /// A value that is too large to be read is outside of any bound.
    fn is_within_bounds(&self, text: &str) -> bool {
        if self.min.is_none() && self.max.is_none() {
            return true;
        }
        let [value, min, max] = [Some(text), self.min.as_deref(), self.max.as_deref()].map(|text| nanos(&text?.into()));
        value.is_some_and(|value| min.is_none_or(|min| min <= value) && max.is_none_or(|max| value <= max))
    }

    fn has_type(&self, text: &str) -> bool {
        match self.kind {
            _ if !self.choices.is_empty() => self.choices.iter().any(|choice| choice == text),
            InputType::String => true,
            InputType::Integer => Cast::Int.apply(text).is_ok(),
            InputType::Boolean => Cast::Bool.apply(text).is_ok(),
            // Kubernetes reads "Gi" as zero, and refuses a quota with a negative limit.
            InputType::Quantity => {
                is_quantity(text)
                    && text.trim() == text
                    && text.trim_start_matches(['+', '.']).starts_with(|first: char| first.is_ascii_digit())
            }
            InputType::List => list::split_input(text).is_some(),
        }
    }

    /// What [`Self::allows`] accepts, in words.
    pub(in crate::class) fn allowed(&self) -> String {
        if !self.choices.is_empty() {
            return format!(
                "one of {}",
                few(self.choices.iter().map(|choice| excerpt(choice)), MAX_SHOWN_CHOICES, ", ")
            );
        }
        let noun = if self.kind == InputType::Integer { "an integer" } else { "a quantity" };
        match (&self.min, &self.max) {
            (Some(min), Some(max)) => return format!("{noun} from {min} to {max}"),
            (Some(min), None) => return format!("{noun} of at least {min}"),
            (None, Some(max)) => return format!("{noun} of at most {max}"),
            (None, None) => {}
        }
        let words = match self.kind {
            InputType::String => "a string",
            InputType::Integer => "an integer such as 10",
            InputType::Boolean => "true or false",
            InputType::Quantity => "a quantity such as 8, 500m or 16Gi",
            InputType::List => r#"a list such as a,b or ["a", "b"]"#,
        };
        words.to_owned()
    }
}

#[cfg(test)]
mod tests;
