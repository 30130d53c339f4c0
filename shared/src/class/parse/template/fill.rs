//! Writes the values of a class into its strings (class.md C28).

use super::{Declarations, OPEN, Segment, Template, TemplateError, VALUES_PREFIX, parse};
use crate::json::Json;

impl Declarations {
    /// Writes the values into each string that has no error.
    pub(crate) fn fill(&self, part: &mut Json<'_>) {
        match part {
            _ if self.by_key.is_empty() => {}
            Json::Text(text) if text.contains(VALUES_PREFIX) && text.contains(OPEN) => {
                if let Ok(filled) = self.filled(text) {
                    *part = filled;
                }
            }
            Json::Map(map) => map.entries_mut().for_each(|(_, inner)| self.fill(inner)),
            Json::List(list) => list.iter_mut().for_each(|inner| self.fill(inner)),
            _ => {}
        }
    }

    /// What an author would have written without values. Their braces are quoted, so that they are never read as a
    /// template.
    pub(crate) fn filled(&self, source: &str) -> Result<Json<'static>, Vec<TemplateError>> {
        let (template, cast) = parse::template(source, self)?;
        let Some(text) = template.constant().filter(|text| !text.contains(OPEN)) else {
            return Ok(Json::Text(without_needless_quotes(template).to_string().into()));
        };
        let typed = cast.and_then(|cast| cast.apply(&text).ok());
        Ok(typed.map_or(Json::Text(text.into()), |value| Json::copied(&value, 1)))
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
