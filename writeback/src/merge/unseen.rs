//! Finds what an applier has put into an object that its folder does not render (folders.md F63).
//!
//! A patch from another repository, or a plugin that fills in secrets, leaves no trace in the folder. It shows only as
//! a difference between the document and a value that the applier owns.

use serde_json::Value;

use super::shape::PathStep;

/// What the comparison of one version with its document has shown of the applier.
#[derive(Default)]
pub(super) struct OfApplier {
    /// What Flux, Argo CD, Helm or admission has set, and the document does not explain.
    pub(super) unseen: Vec<Unseen>,
    /// The fields to which any other applier has just given a value that the document lacks.
    pub(super) other_fields: Vec<Vec<PathStep>>,
    /// The texts with a `${NAME}` that it has left as they are.
    pub(super) literals: Vec<String>,
    /// Whether it has replaced a variable.
    pub(super) is_substituted: bool,
}

/// A field to which an applier has given another value than the document has.
pub(super) struct Unseen {
    pub(super) path: Vec<PathStep>,
    /// The texts in it that the document lacks. An added label has none, because its value is no secret.
    pub(super) texts: Vec<String>,
    /// Whether the two were seen to agree, and the document has not changed since. Otherwise the value can be that of a
    /// commit which was never fetched. That is always assumed of the replicas.
    pub(super) is_certain: bool,
}

/// The scalars of a value, as texts.
pub(super) fn texts(value: Option<&Value>) -> Vec<String> {
    match value {
        None | Some(Value::Null) => Vec::new(),
        Some(Value::Object(map)) => map.values().flat_map(|inner| texts(Some(inner))).collect(),
        Some(Value::Array(items)) => items.iter().flat_map(|inner| texts(Some(inner))).collect(),
        Some(Value::String(text)) => vec![text.clone()],
        Some(other) => vec![other.to_string()],
    }
}

/// The live texts that the document lacks. If one text has replaced another, the part in which they differ counts too.
pub(super) fn new_texts(own: Option<&Value>, live: &Value) -> Vec<String> {
    let mut own = texts(own);
    let mut live = texts(Some(live));
    let common: Vec<String> = own.iter().filter(|text| live.contains(text)).cloned().collect();
    own.retain(|text| !common.contains(text));
    live.retain(|text| !common.contains(text));
    if let ([own], [new]) = (&own[..], &live[..]) {
        let same = |pairs: &mut dyn Iterator<Item = (char, char)>| {
            pairs.take_while(|(a, b)| a == b).map(|(character, _)| character.len_utf8()).sum()
        };
        let start: usize = same(&mut own.chars().zip(new.chars()));
        let end: usize = same(&mut own[start..].chars().rev().zip(new[start..].chars().rev()));
        live.push(new[start..new.len() - end].to_owned());
    }
    live
}

/// Whether the live value only has more keys than the document. That is all that defaults can do.
pub(super) fn only_adds_keys(own: &Value, live: &Value) -> bool {
    match (own, live) {
        (Value::Object(own), Value::Object(live)) => {
            own.iter().all(|(key, own)| live.get(key).is_some_and(|live| only_adds_keys(own, live)))
        }
        (Value::Array(own), Value::Array(live)) => {
            own.len() == live.len() && own.iter().zip(live).all(|(own, live)| only_adds_keys(own, live))
        }
        _ => own == live,
    }
}
