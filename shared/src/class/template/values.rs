//! `spec.values`: constants of a class (class.md C28).
//!
//! They are written into the strings of the class before anything else reads those. So for the rights of authors, for the checks and
//! for the plan, an edit of a value is an edit of the items that use it.

use std::cell::Cell;
use std::collections::BTreeMap;

use serde::Deserialize;

use super::{Function, OPEN, Segment, Template, TemplateError, VariableError, parse};
use crate::api::{MAX_CLASS_VALUES, MAX_VALUE_LENGTH};
use crate::class::budget::MAX_CLASS_BYTES;
use crate::class::finding::{Finding, Reason};
use crate::class::path::FieldPath;
use crate::json::Json;
use crate::text::{excerpt, nearest};

/// The values of one class, while it is compiled.
#[derive(Debug, Default, Deserialize)]
#[serde(transparent)]
pub(crate) struct Values {
    by_key: BTreeMap<String, String>,
    /// The bytes that they have given so far. A long value that is used very often could fill the memory.
    #[serde(skip)]
    used: Cell<usize>,
}

impl Values {
    pub(super) const PREFIX: &str = ".Values.";

    /// Writes the values into each string that has no error.
    pub(crate) fn fill(&self, part: &mut Json<'_>) {
        match part {
            _ if self.by_key.is_empty() => {}
            Json::Text(text) if text.contains(Self::PREFIX) && text.contains(OPEN) => {
                if let Ok(filled) = self.filled(text) {
                    *part = filled;
                }
            }
            Json::Map(map) => map.entries_mut().for_each(|(_, inner)| self.fill(inner)),
            Json::List(list) => list.iter_mut().for_each(|inner| self.fill(inner)),
            _ => {}
        }
    }

    /// What an author would have written without values. Their braces are quoted, so that they are never read as a template.
    pub(crate) fn filled(&self, source: &str) -> Result<Json<'static>, Vec<TemplateError>> {
        let (template, cast) = parse::template(source, self)?;
        let Some(text) = template.constant().filter(|text| !text.contains(OPEN)) else {
            return Ok(Json::Text(without_needless_quotes(template).to_string().into()));
        };
        let typed = cast.and_then(|cast| cast.apply(&text).ok());
        Ok(typed.map_or(Json::Text(text.into()), |value| Json::copied(&value, 1)))
    }

    /// What is wrong with the values, after they were used.
    pub(crate) fn error(&self) -> Option<Finding> {
        let path = FieldPath::of(["spec", "values"]);
        let is_key = |key: &str| {
            (1..=63).contains(&key.len()) && key.bytes().all(|it| it.is_ascii_alphanumeric() || b"-_".contains(&it))
        };
        let (message, remedy) = if self.by_key.len() > MAX_CLASS_VALUES
            || self.by_key.values().any(|it| it.chars().count() > MAX_VALUE_LENGTH)
        {
            (
                format!("a class can have {MAX_CLASS_VALUES} values of {MAX_VALUE_LENGTH} characters each"),
                "use fewer or shorter ones",
            )
        } else if self.used.get() > MAX_CLASS_BYTES {
            (format!("the values add more than {MAX_CLASS_BYTES} bytes to the class"), "use them less often")
        } else {
            let key = self.by_key.keys().find(|key| !is_key(key))?;
            (format!("{} is not a valid key", excerpt(key)), "use at most 63 letters, digits, dashes and underscores")
        };
        Some(Finding::of_class(Reason::ClassInvalid, &path, message, remedy))
    }

    pub(super) fn get(&self, key: &str) -> Result<String, VariableError> {
        self.by_key.get(key).map(|text| self.counted(|| Some(text.clone()))).ok_or_else(|| {
            let meant = nearest(key, self.by_key.keys().take(MAX_CLASS_VALUES).map(String::as_str));
            let spelled = |key: &str| format!("{}{key}", Self::PREFIX);
            VariableError::Unknown { name: excerpt(&spelled(key)), meant: meant.map(spelled) }
        })
    }

    pub(super) fn apply(&self, value: String, functions: &[Function]) -> String {
        functions.iter().fold(value, |text, function| self.counted(|| function.apply(&text)))
    }

    /// Beyond the limit, the text is empty, and [`Self::error`] refuses the class.
    fn counted(&self, make: impl FnOnce() -> Option<String>) -> String {
        let text = (self.used.get() <= MAX_CLASS_BYTES).then(make).flatten();
        self.used.set(text.as_ref().map_or(usize::MAX, |text| self.used.get() + text.len()));
        text.unwrap_or_default()
    }
}

/// Names are compared as templates, so `{{ "north" }}-` must become `north-`.
fn without_needless_quotes(mut template: Template) -> Template {
    for segment in &mut template.segments {
        if let Segment::Quoted(text) = segment
            && !text.contains('{')
        {
            *segment = Segment::Text(std::mem::take(text));
        }
    }
    template
}

#[cfg(test)]
mod tests;
