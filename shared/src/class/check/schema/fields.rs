//! Finds unknown fields, wrong types and wrong quantities, which make every server-side apply of an item fail.

use super::{
    distance,
    document::{Document, Shape},
};
use crate::{
    class::{
        finding::{Finding, ItemRef, Reason},
        parse::{CompiledItem, leaves, metadata, template::Cast},
        path::{FieldPath, Step},
    },
    json::Json,
    names::{FOR_EACH_ANNOTATION, WHEN_ANNOTATION},
    text::excerpt,
    validity::is_quantity,
};

/// The most mistakes of one item. The search for the nearest word is too slow for thousands.
const MAX_MISTAKES: usize = 10;

const ADD_CAST: &str = "write the function after the input";

/// These have their own rules.
const CHECKED_ELSEWHERE: [&str; 3] = ["apiVersion", "kind", "metadata"];

/// The first mistakes in the fields of an item.
pub(super) fn check(item: &CompiledItem<'_>, document: &Document) -> Vec<Finding> {
    let error = |Mistake { path, message, remedy }| {
        // Stored classes can lack `| int` or `| bool` and must stay valid, so that is only a warning.
        let finding = if remedy == ADD_CAST { ItemRef::warning } else { ItemRef::error };
        finding(item.item_ref(), Reason::InvalidManifest, &path, message, remedy)
    };
    mistakes(item, item.manifest(), LookFor::LikelyMistakes, document).into_iter().map(error).collect()
}

/// The first fields of an item that the API server is certain to refuse.
pub(super) fn refusals(item: &CompiledItem<'_>, document: &Document) -> Vec<Finding> {
    let error =
        |Mistake { path, message, remedy }| item.item_ref().error(Reason::InvalidManifest, &path, message, remedy);
    mistakes(item, item.manifest(), LookFor::Refusals, document).into_iter().map(error).collect()
}

/// The first wrong values in an object that was rendered from an item.
pub(super) fn wrong_values(item: &CompiledItem<'_>, object: &Json<'_>, document: &Document) -> Vec<Mistake> {
    mistakes(item, object, LookFor::WrongValues, document)
}

/// What to look for in a manifest.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LookFor {
    LikelyMistakes,
    Refusals,
    WrongValues,
}

fn mistakes(item: &CompiledItem<'_>, manifest: &Json<'_>, search: LookFor, document: &Document) -> Vec<Mistake> {
    let shape = document.kinds.get(item.gvk()).and_then(|name| document.shapes.get(name));
    let (Some(Shape::Map { fields, others }), Json::Map(manifest)) = (shape, manifest) else {
        return Vec::new();
    };

    let is_template = search != LookFor::WrongValues && metadata::is_template(item.manifest());
    let mut walk = SchemaWalk { document, is_template, search, item, path: Vec::new(), mistakes: Vec::new() };
    for (key, value) in manifest.iter().filter(|(key, _)| !CHECKED_ELSEWHERE.contains(key)) {
        walk.entry(key, value, fields, others.as_deref());
    }
    walk.mistakes
}

pub(super) struct Mistake {
    pub(super) path: FieldPath,
    /// It has the nearest word, because a warning of the API server has no room for the remedy.
    pub(super) message: String,
    remedy: &'static str,
}

struct SchemaWalk<'a> {
    document: &'a Document,
    is_template: bool,
    search: LookFor,
    item: &'a CompiledItem<'a>,
    /// Borrowed, because few paths are reported.
    path: Vec<SchemaStep<'a>>,
    mistakes: Vec<Mistake>,
}

enum SchemaStep<'a> {
    Key(&'a str),
    Index(usize),
}

impl<'a> SchemaWalk<'a> {
    fn entry(&mut self, key: &'a str, value: &'a Json<'_>, fields: &[(String, Shape)], others: Option<&Shape>) {
        let is_repeat =
            key == FOR_EACH_ANNOTATION && self.item.repeats().iter().any(|repeat| repeat.path == self.here());
        let is_condition =
            key == WHEN_ANNOTATION && self.is_template && matches!(self.path.last(), Some(SchemaStep::Index(_)));
        if is_repeat || is_condition {
            return;
        }

        self.path.push(SchemaStep::Key(key));
        match fields.iter().find(|(name, _)| name == key).map(|(_, shape)| shape).or(others) {
            Some(shape) => self.value(value, shape),
            None if self.search == LookFor::WrongValues => {}
            None if key == FOR_EACH_ANNOTATION => self.report("use {{ .Item }}, or remove the key", || {
                "repeats only an element of a list that uses .Item".to_owned()
            }),
            None => self.report("correct or remove the field", || {
                let near = fields.iter().filter_map(|(name, _)| Some((distance(key, name)?, name)));
                let hint = near.min().map(|(_, name)| format!(" (did you mean {name}?)"));
                format!("unknown field{}", hint.unwrap_or_default())
            }),
        }
        self.path.pop();
    }

    fn value(&mut self, value: &'a Json<'_>, shape: &Shape) {
        let document = self.document;
        if let (Shape::Named(name), Json::Text(text)) = (shape, value)
            && name.ends_with(".resource.Quantity")
            && !is_quantity(text)
            && !(self.is_template && leaves::has_open(text))
        {
            return self.report("correct the value", || {
                format!("{} is not a quantity such as 64Gi, 64G or 500m", excerpt(text))
            });
        }

        let is_int_or_name = matches!(shape, Shape::Named(name) if name.ends_with(".IntOrString"));
        let shape = if let Shape::Named(name) = shape { document.shapes.get(name) } else { Some(shape) };
        if let Some(cast) = self.lacking_cast(value, shape, is_int_or_name) {
            return self.report(ADD_CAST, || format!("needs | {cast}, because the field refuses this input as text"));
        }

        let wanted_type = match (shape.unwrap_or(&Shape::Any), value) {
            (Shape::Any | Shape::Named(_), _)
            | (_, Json::Null)
            | (Shape::Text | Shape::TextOrNumber, Json::Text(_))
            | (Shape::Number | Shape::TextOrNumber, Json::Number(_))
            | (Shape::Bool, Json::Bool(_)) => return,
            (_, Json::Text(text)) if self.is_template && leaves::has_open(text) => return,
            (Shape::Map { fields, others }, Json::Map(map)) => {
                for (key, inner) in map.iter() {
                    self.entry(key, inner, fields, others.as_deref());
                }
                return;
            }
            (Shape::List(element), Json::List(list)) => {
                for (index, inner) in list.iter().enumerate() {
                    self.path.push(SchemaStep::Index(index));
                    self.value(inner, element);
                    self.path.pop();
                }
                return;
            }
            (Shape::Text, _) => "a string",
            (Shape::Number, _) => "a number",
            (Shape::TextOrNumber, _) => "a string or a number",
            (Shape::Bool, _) => "a boolean",
            (Shape::List(_), _) => "a list",
            (Shape::Map { .. }, _) => "a map",
        };

        let found_type = match value {
            Json::Text(_) => "a string",
            Json::Number(_) => "a number",
            Json::List(_) => "a list",
            Json::Map(_) => "a map",
            Json::Bool(_) | Json::Null => "a boolean",
        };
        let needs_quotes = matches!((shape, value), (Some(Shape::Text), Json::Number(_) | Json::Bool(_)));
        let remedy = if needs_quotes { "put the value in double quotes" } else { "correct the value" };
        self.report(remedy, || format!("must be {wanted_type}, not {found_type}"));
    }

    /// The function that a template lacks in a field of this shape. A port can have a name, but no name is only digits.
    fn lacking_cast(&self, value: &Json<'_>, shape: Option<&Shape>, is_int_or_name: bool) -> Option<Cast> {
        let text = value.as_text()?;
        if !self.is_template || !leaves::has_open(text) {
            return None;
        }

        let is_port =
            || matches!(self.path.last(), Some(SchemaStep::Key(key)) if key.to_ascii_lowercase().ends_with("port"));
        let needed_cast = match shape? {
            Shape::Number => Cast::Int,
            Shape::TextOrNumber if is_int_or_name => Cast::Int,
            // The API server can accept digits as the name of a port in a custom kind.
            Shape::TextOrNumber if self.search == LookFor::LikelyMistakes && is_port() => Cast::Int,
            Shape::Bool => Cast::Bool,
            _ => return None,
        };

        let here = self.here();
        let leaf = self.item.leaves().iter().find(|leaf| leaf.path == here)?;
        if self.search == LookFor::Refusals && !is_int_or_name && !leaf.template.is_typed() {
            // The field takes no text at all, whatever the template reads.
            return Some(needed_cast);
        }
        leaf.template.lacking_cast().filter(|cast| *cast == needed_cast)
    }

    fn report(&mut self, remedy: &'static str, message: impl FnOnce() -> String) {
        if self.mistakes.len() < MAX_MISTAKES {
            self.mistakes.push(Mistake { path: self.here(), message: message(), remedy });
        }
    }

    fn here(&self) -> FieldPath {
        self.path.iter().fold(FieldPath::default(), |path, at| match at {
            SchemaStep::Key(key) => path.key(key),
            SchemaStep::Index(index) => path.then(Step::Index(*index)),
        })
    }
}
