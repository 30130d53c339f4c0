//! Evaluates a template for a namespace.

use std::borrow::Cow;

use serde_json::Value;
use thiserror::Error;

use crate::text::excerpt;

use super::{Cast, Operand, Segment, Template, Variable};

static ITEM: Operand = Operand::Variable(Variable::Item);

/// Why a template has no value for a namespace.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum EvaluateError {
    /// The namespace has no such label or annotation, and there is no default.
    #[error("{0} is missing")]
    Missing(Variable),
    /// `| int` on another value.
    #[error("{0} is not a 64-bit integer in plain decimal form")]
    NotInt(String),
    /// `| bool` on another value.
    #[error("{0} is neither true nor false")]
    NotBool(String),
    /// The text would exceed the limit.
    #[error("the text is longer than {limit} bytes")]
    TooLong {
        /// The limit, in bytes.
        limit: usize,
    },
}

impl Template {
    /// The value for one namespace: a string, or a number or boolean if the expression has a type.
    ///
    /// # Errors
    /// Missing variables, each once; a value that does not have the requested type; or a text of more than `limit`
    /// bytes, which is detected before the text is built.
    pub fn evaluate<'v>(
        &self,
        limit: usize,
        lookup: impl Fn(&Variable) -> Option<&'v str>,
    ) -> Result<Value, Vec<EvaluateError>> {
        let mut parts = Vec::with_capacity(self.segments.len());
        let mut bytes = 0_usize;
        let mut errors = Vec::new();
        let mut cast = None;
        let mut fits = true;
        for segment in &self.segments {
            let (text, functions) = match segment {
                Segment::Text(text) | Segment::Quoted(text) => (Cow::from(text), &[][..]),
                Segment::Expression(expression) => {
                    cast = expression.cast;
                    let variable = if expression.is_list { &ITEM } else { &expression.variable };
                    let default = expression.default.as_ref().and_then(|default| default.value(&lookup));
                    match (variable.value(&lookup), default) {
                        (Some(text), _) => (text, &expression.functions[..]),
                        (None, Some(text)) => (text, &expression.functions[expression.before_default..]),
                        (None, None) => {
                            let missing = variable.variables().first().cloned().map(EvaluateError::Missing);
                            if let Some(error) = missing
                                && !errors.contains(&error)
                            {
                                errors.push(error);
                            }
                            continue;
                        }
                    }
                }
            };

            if fits {
                let part = functions.iter().try_fold(text, |text, function| function.apply(&text).map(Cow::Owned));
                bytes += part.as_deref().map_or(0, str::len);
                fits = part.is_some() && bytes <= limit;
                parts.extend(part);
            }
        }

        if !errors.is_empty() {
            return Err(errors);
        }
        if !fits {
            return Err(vec![EvaluateError::TooLong { limit }]);
        }

        let text = parts.concat();
        match cast {
            // The parser accepts a type only if the expression is the whole string.
            Some(cast) => cast.apply(&text).map_err(|error| vec![error]),
            None => Ok(Value::String(text)),
        }
    }
}

impl Cast {
    /// Converts the text.
    ///
    /// # Errors
    /// When the text does not have this type.
    pub fn apply(self, text: &str) -> Result<Value, EvaluateError> {
        match (self, text) {
            // Accept only the canonical form: a leading zero could mean octal, and `1e3` is a float.
            (Self::Int, _) => match text.parse::<i64>() {
                Ok(number) if number.to_string() == text => Ok(Value::from(number)),
                _ => Err(EvaluateError::NotInt(excerpt(text))),
            },
            (Self::Bool, "true") => Ok(Value::Bool(true)),
            (Self::Bool, "false") => Ok(Value::Bool(false)),
            (Self::Bool, _) => Err(EvaluateError::NotBool(excerpt(text))),
        }
    }
}
