//! Templates in the string values of a class (class.md C10–C13).
//!
//! ```text
//! {{ .Namespace.Labels.team | default "none" }}
//! ```
//! A [`Template`] is parsed once per class and evaluated once per namespace. The result is a single value that is never
//! parsed again, so labels and annotations cannot change the structure of a manifest (C11).

mod error;
mod evaluate;
mod function;
mod parse;
mod values;
mod variable;

use std::fmt;

pub use error::{TemplateError, TemplateErrorKind};
pub use evaluate::EvaluateError;
use function::Function;
pub(crate) use values::Values;
pub use variable::{Variable, VariableError};

/// The start of an expression.
pub const OPEN: &str = "{{";
/// The end of an expression.
pub const CLOSE: &str = "}}";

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
    variable: Variable,
    /// The value if the variable is missing. An empty variable is not missing.
    default: Option<Operand>,
    functions: Vec<Function>,
    /// How many of the functions come before the default, and therefore do not change it.
    before_default: usize,
    /// Allowed only if the expression is the whole string.
    cast: Option<Cast>,
    /// `| each`: the variable or its default is a list, and the functions get one of its elements.
    is_list: bool,
}

/// What an expression begins with, or what follows `default`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Operand {
    /// A literal, or a value of the class.
    Text(String),
    Variable(Variable),
}

impl Expression {
    /// The first of these that a namespace has counts.
    fn variables(&self) -> impl Iterator<Item = &Variable> {
        let default = if let Some(Operand::Variable(variable)) = &self.default { Some(variable) } else { None };
        [&self.variable].into_iter().chain(default)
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
        Self::parse_with(source, &Values::default())
    }

    /// Parses a string of a class that has these values.
    pub(super) fn parse_with(source: &str, values: &Values) -> Result<Self, Vec<TemplateError>> {
        parse::template(source, values).map(|(template, _)| template)
    }

    /// The variables that can hold the list of `each`. Empty if it has no `each`.
    pub(super) fn list(&self) -> Vec<Variable> {
        self.expressions().filter(|it| it.is_list).flat_map(Expression::variables).cloned().collect()
    }

    /// The list of `each` for a namespace that lacks its key.
    pub(super) fn default_list(&self) -> Option<&str> {
        if let Operand::Text(text) = self.expressions().find(|it| it.is_list)?.default.as_ref()? {
            Some(text)
        } else {
            None
        }
    }

    /// The variables, without those that hold a list.
    pub(super) fn single_variables(&self) -> impl Iterator<Item = &Variable> {
        self.expressions().filter(|it| !it.is_list).flat_map(Expression::variables)
    }

    /// The result, if it is the same for every namespace.
    pub fn constant(&self) -> Option<String> {
        self.segments.iter().map(Segment::constant).collect()
    }

    /// The text at the beginning of every result.
    pub fn constant_prefix(&self) -> String {
        self.segments.iter().map_while(Segment::constant).collect()
    }

    /// The variables, in order and with duplicates.
    pub fn variables(&self) -> impl Iterator<Item = &Variable> {
        self.expressions().flat_map(Expression::variables)
    }

    /// The variables that go through a function.
    pub fn transformed(&self) -> impl Iterator<Item = &Variable> {
        self.expressions().filter(|it| !it.functions.is_empty()).flat_map(Expression::variables)
    }

    /// The form of the result: `x` replaces each expression. Nothing if the result is not text.
    pub(super) fn example(&self) -> Option<String> {
        (!self.is_typed()).then(|| self.segments.iter().map(|it| it.constant().unwrap_or("x")).collect())
    }

    /// Whether the result is a number or a boolean.
    pub fn is_typed(&self) -> bool {
        self.expressions().any(|expression| expression.cast.is_some())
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
                Segment::Expression(Expression { variable, default, functions, before_default, cast, is_list }) => {
                    write!(f, "{OPEN} {variable}")?;
                    let (before, after) = functions.split_at(*before_default);
                    before.iter().try_for_each(|function| write!(f, " | {function}"))?;
                    match default {
                        Some(Operand::Text(text)) => write!(f, " | default {}", quote(text))?,
                        Some(Operand::Variable(variable)) => write!(f, " | default {variable}")?,
                        None => {}
                    }
                    f.write_str(if *is_list { " | each" } else { "" })?;
                    after.iter().try_for_each(|function| write!(f, " | {function}"))?;
                    if let Some(cast) = cast {
                        write!(f, " | {cast}")?;
                    }
                    write!(f, " {CLOSE}")?;
                }
            }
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
