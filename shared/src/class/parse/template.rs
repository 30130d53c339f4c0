//! Templates in the string values of a class (class.md C10–C13).
//!
//! ```text
//! {{ .Namespace.Labels.team | default "none" }}
//! ```
//! A [`Template`] is parsed once per class and evaluated once per namespace. The result is a single value that is never
//! parsed again, so labels and annotations cannot change the structure of a manifest (C11).

mod error;
mod evaluate;
mod fill;
mod function;
mod helm;
mod input;
mod parse;
mod values;
mod variable;

use std::{fmt, sync::Arc};

use crate::api::InputType;
pub use error::TemplateError;
pub(crate) use error::TemplateErrorKind;
pub(crate) use evaluate::EvaluateError;
use function::Function;
pub use helm::helm_block;
pub(crate) use input::{Input, Operand};
pub(crate) use values::Declarations;
pub use variable::Variable;
pub(crate) use variable::VariableError;

/// The start of an expression.
pub const OPEN: &str = "{{";
/// The end of an expression.
pub const CLOSE: &str = "}}";
/// How a template names a value of its class.
const VALUES_PREFIX: &str = ".Values.";

/// A parsed string value.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Template {
    segments: Vec<Segment>,
}

/// Text, or an expression.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Segment {
    /// Literal text. Never empty, and never twice in a row.
    Text(String),
    /// `{{ "…" }}`: the quoted text.
    Quoted(String),
    /// `{{ .Variable … }}`.
    Expression(Expression),
}

impl Segment {
    fn constant(&self) -> Option<&str> {
        match self {
            Self::Text(text) | Self::Quoted(text) => Some(text),
            Self::Expression(_) => None,
        }
    }
}

/// A variable with its functions.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Expression {
    /// Never text.
    variable: Operand,
    /// The value if the variable is missing. An empty variable is not missing.
    default: Option<Operand>,
    functions: Vec<Function>,
    /// How many of the functions come before the default, and therefore do not change it.
    before_default: usize,
    /// Allowed only if the expression is the whole string.
    cast: Option<Cast>,
    /// `| each`: the variable or its default is a list, and the functions get one of its elements.
    is_list: bool,
    /// `| optional`: the variable is an input, and without its value the entry of the map is left out.
    is_optional: bool,
}

impl Expression {
    /// The first of these that has a value counts.
    fn operands(&self) -> impl Iterator<Item = &Operand> {
        [&self.variable].into_iter().chain(&self.default)
    }

    fn variables(&self) -> impl Iterator<Item = &Variable> {
        self.operands().flat_map(Operand::variables)
    }
}

/// The type to convert a value to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Cast {
    /// `| int`: a 64-bit integer in plain decimal form. `0644` is refused, because it could be octal.
    Int,
    /// `| bool`: `true` or `false`.
    Bool,
}

impl Template {
    /// Parses a string.
    ///
    /// # Errors
    /// All errors in the string, with their positions.
    pub fn parse(source: &str) -> Result<Self, Vec<TemplateError>> {
        Self::parse_with(source, &Declarations::default())
    }

    /// Parses a string of a class that has these values and inputs.
    pub(super) fn parse_with(source: &str, declared: &Declarations) -> Result<Self, Vec<TemplateError>> {
        parse::template(source, declared).map(|(template, _)| template)
    }

    /// A template that gives this text, whatever is in it.
    pub(in crate::class) fn of_text(text: String) -> Self {
        Self { segments: vec![Segment::Quoted(text)] }
    }

    /// Where the list of `each` comes from. Empty if it has no `each`.
    pub(in crate::class) fn operands_of_each(&self) -> Vec<Operand> {
        self.expressions().filter(|expression| expression.is_list).flat_map(Expression::operands).cloned().collect()
    }

    /// What it reads, without the list of `each`.
    pub(in crate::class) fn single_operands(&self) -> impl Iterator<Item = &Operand> {
        self.expressions().filter(|expression| !expression.is_list).flat_map(Expression::operands)
    }

    pub(in crate::class) fn inputs(&self) -> impl Iterator<Item = &Arc<Input>> {
        self.expressions().flat_map(Expression::operands).filter_map(Operand::input)
    }

    /// The result, if it is the same for every namespace.
    pub fn constant(&self) -> Option<String> {
        self.segments.iter().map(Segment::constant).collect()
    }

    /// Whether some values of its variables would give this text.
    pub(in crate::class) fn can_give(&self, text: &str) -> bool {
        let pattern: String = self.segments.iter().map(|segment| segment.constant().unwrap_or("*")).collect();
        wildmatch::WildMatch::new(&pattern).matches(text)
    }

    /// The text at the beginning of every result.
    pub(crate) fn constant_prefix(&self) -> String {
        self.segments.iter().map_while(Segment::constant).collect()
    }

    /// The variables, in order and with duplicates. An input counts as its annotation and its label.
    pub fn variables(&self) -> impl Iterator<Item = &Variable> {
        self.expressions().flat_map(Expression::variables)
    }

    /// The variables that go through a function.
    pub(crate) fn transformed(&self) -> impl Iterator<Item = &Variable> {
        self.expressions().filter(|expression| !expression.functions.is_empty()).flat_map(Expression::variables)
    }

    /// What the functions of each expression make of each text.
    pub(super) fn transformations(&self, texts: &[String]) -> impl Iterator<Item = String> {
        self.expressions().filter(|expression| !expression.functions.is_empty()).flat_map(
            |Expression { functions, .. }| {
                texts
                    .iter()
                    .filter_map(|text| functions.iter().try_fold(text.clone(), |text, function| function.apply(&text)))
            },
        )
    }

    /// The form of the result: `x` replaces each expression. `None` if the result is not text.
    pub(in crate::class) fn example(&self) -> Option<String> {
        (!self.is_typed()).then(|| self.segments.iter().map(|segment| segment.constant().unwrap_or("x")).collect())
    }

    /// Whether the result is a number or a boolean.
    pub(crate) fn is_typed(&self) -> bool {
        self.expressions().any(|expression| expression.cast.is_some())
    }

    /// All values that it can have, if it is nothing but an input with an `enum`. A default outside the `enum` makes
    /// the class invalid.
    pub(in crate::class) fn choices(&self) -> Option<&[String]> {
        self.whole_input().map(|input| &input.choices[..]).filter(|choices| !choices.is_empty())
    }

    /// The input, if the result is nothing but its text.
    fn whole_input(&self) -> Option<&Input> {
        let [Segment::Expression(expression)] = &self.segments[..] else { return None };
        let Expression { variable, default: None, functions, cast: None, is_list: false, .. } = expression else {
            return None;
        };
        if !functions.is_empty() {
            return None;
        }
        variable.input().map(AsRef::as_ref)
    }

    /// The function that it lacks to give a number or a boolean, if it is nothing but an input of such a type.
    pub fn lacking_cast(&self) -> Option<Cast> {
        match self.whole_input()?.kind {
            InputType::Integer => Some(Cast::Int),
            InputType::Boolean => Some(Cast::Bool),
            _ => None,
        }
    }

    /// Whether the result is always the name of the namespace with other text around it.
    pub(in crate::class) fn extends_namespace_name(&self) -> bool {
        let is_name = |expression: &Expression| {
            expression.variable == Operand::Variable(Variable::NamespaceName) && expression.functions.is_empty()
        };
        self.expressions().any(is_name)
            && self.segments.iter().filter_map(Segment::constant).any(|text| !text.is_empty())
    }

    pub(in crate::class) fn is_optional(&self) -> bool {
        self.expressions().any(|expression| expression.is_optional)
    }

    /// Whether an optional input of it has no value. A required input that is missing is a bad value instead.
    pub(in crate::class) fn is_left_out(&self, lookup: input::Lookup<'_, '_>) -> bool {
        let mut optional = self
            .expressions()
            .filter(|expression| expression.is_optional)
            .filter_map(|expression| expression.variable.input());
        optional.any(|input| !input.is_required && input.value(lookup).is_none())
    }

    fn expressions(&self) -> impl Iterator<Item = &Expression> {
        self.segments.iter().filter_map(|segment| match segment {
            Segment::Expression(expression) => Some(expression),
            Segment::Text(_) | Segment::Quoted(_) => None,
        })
    }
}

/// The source text. Parsing it gives the same template.
impl fmt::Display for Template {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for segment in &self.segments {
            match segment {
                Segment::Text(text) => f.write_str(text)?,
                Segment::Quoted(text) => write!(f, "{OPEN} {} {CLOSE}", quote(text))?,
                Segment::Expression(expression) => write!(f, "{OPEN} {expression} {CLOSE}")?,
            }
        }
        Ok(())
    }
}

/// The source text between the braces.
impl fmt::Display for Expression {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.variable)?;
        if self.is_optional {
            f.write_str(" | optional")?;
        }

        let (before_default, after_default) = self.functions.split_at(self.before_default);
        for function in before_default {
            write!(f, " | {function}")?;
        }
        if let Some(default) = &self.default {
            write!(f, " | default {default}")?;
        }
        if self.is_list {
            f.write_str(" | each")?;
        }
        for function in after_default {
            write!(f, " | {function}")?;
        }

        if let Some(cast) = self.cast {
            write!(f, " | {cast}")?;
        }
        Ok(())
    }
}

impl fmt::Display for Cast {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Int => "int",
            Self::Bool => "bool",
        })
    }
}

/// A string literal, with the escapes of JSON.
fn quote(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

#[cfg(test)]
mod tests;
