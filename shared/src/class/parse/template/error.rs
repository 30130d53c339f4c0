//! Syntax errors in templates.

use thiserror::Error;

use super::{
    Cast, EvaluateError, Input, VALUES_PREFIX,
    function::MAX_FUNCTIONS,
    helm,
    variable::{KNOWN, VariableError},
};

/// An error with its position.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("{kind} (at character {column})")]
pub struct TemplateError {
    /// The position in characters, starting at 1.
    pub column: usize,
    /// The kind of error.
    pub kind: TemplateErrorKind,
}

/// The kinds of syntax errors.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum TemplateErrorKind {
    /// The closing braces are missing.
    #[error("{{{{ is not closed")]
    Unclosed,
    /// `{{ }}`
    #[error("the braces are empty")]
    Empty,
    /// The expression does not begin with a variable.
    #[error(transparent)]
    Variable(#[from] VariableError),
    /// An unknown function.
    #[error("{0} is not a function")]
    Function(String),
    /// An invalid or unclosed string literal.
    #[error("the string literal is not closed, or has an invalid escape")]
    Literal,
    /// `| default` without a string literal.
    #[error("default needs a string in double quotes, or a variable")]
    DefaultWithoutText,
    /// A second `default`, a `default` after a type, a second type, or a function on a literal.
    #[error("{0} is not allowed here")]
    Misplaced(String),
    /// Neither `|` nor the end of the expression.
    #[error("expected | or }}}}, found {0}")]
    Unexpected(String),
    /// A type, although the expression is not the whole string.
    #[error("| {0} works only if the expression is the whole value")]
    CastNotAlone(Cast),
    /// The default does not have the requested type.
    #[error("the default is invalid: {0}")]
    Default(EvaluateError),
    /// A function lacks an argument. The text is its right form.
    #[error("an argument is missing or invalid")]
    Argument(&'static str),
    /// An expression has too many functions.
    #[error("an expression can have at most {MAX_FUNCTIONS} functions")]
    TooManyFunctions,
}

impl TemplateError {
    /// How to fix it in the string that was parsed.
    pub(crate) fn remedy(&self, source: &str) -> String {
        helm::our_spelling(source, self.column).map_or_else(|| self.kind.remedy(), |ours| format!("write {ours}"))
    }
}

impl TemplateErrorKind {
    /// How to fix it.
    pub fn remedy(&self) -> String {
        match self {
            Self::Unclosed | Self::Empty => {
                "close the expression with }}, or write {{ \"{{\" }} for two literal braces".to_owned()
            }
            Self::Variable(VariableError::Unknown { meant: Some(meant), .. }) => format!("write {meant}"),
            Self::Variable(VariableError::Unknown { name, .. }) if name.contains(VALUES_PREFIX) => {
                "add it to spec.values, even if it has a default here".to_owned()
            }
            Self::Variable(VariableError::Unknown { name, .. }) if name.contains(Input::PREFIX) => {
                "declare it in spec.inputs".to_owned()
            }
            Self::Variable(VariableError::Unknown { meant: None, .. }) => format!(
                "the variables are {KNOWN}; for the braces of another tool write {{{{ \"{{{{\" }}}}, because \
                 nsclass.io/template: \"false\" also turns off these variables"
            ),
            Self::Variable(VariableError::Key { .. }) => {
                "write prefix/name or name, as in the metadata of the namespace".to_owned()
            }
            Self::Function(_) => {
                "the functions are default, optional, each, lower, upper, replace, trimPrefix, trimSuffix, trunc, b64enc, \
                sha256sum, int and bool"
                    .to_owned()
            }
            Self::Argument(form) => format!("write | {form}"),
            Self::TooManyFunctions => "use fewer functions".to_owned(),
            Self::Literal => "close it with a double quote and escape as in JSON: \\\" \\\\ \\n \\u0041".to_owned(),
            Self::DefaultWithoutText => "write | default \"text\"".to_owned(),
            Self::Misplaced(_) | Self::Unexpected(_) => {
                "write {{ .Variable | default \"text\" | int }}, where default and the type are optional".to_owned()
            }
            Self::CastNotAlone(_) => "remove the type, or the text around the expression".to_owned(),
            Self::Default(_) => "change the default, or remove the type".to_owned(),
        }
    }
}
