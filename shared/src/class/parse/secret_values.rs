//! Decides which keys of a namespace can fill a Secret, and keeps their values out of messages (class.md C38).

use std::collections::BTreeSet;

use super::{CompiledClass, CompiledItem, list, template::Variable, variables::Variables};
use crate::text::excerpt;

/// Stands for a value that is not shown.
pub const HIDDEN: &str = "***";

/// A shorter value is hidden only where it is quoted by itself, because it is a part of many words.
const SHORTEST_PART: usize = 6;

impl CompiledClass<'_> {
    /// The labels and annotations that the data of a Secret reads, also through an input or `.Item`.
    pub fn keys_of_secrets(&self) -> BTreeSet<&Variable> {
        let mut keys = BTreeSet::new();
        for item in self.items().iter().filter(|item| item.gvk().group_kind().is("", "Secret")) {
            let of_data = item
                .leaves()
                .iter()
                .filter(|leaf| leaf.path.starts_with(&["data"]) || leaf.path.starts_with(&["stringData"]));
            for leaf in of_data {
                keys.extend(leaf.template.variables());
                if leaf.uses_item() {
                    keys.extend(item.holders());
                }
            }
        }
        keys.retain(|variable| variable.key().is_some());
        keys
    }
}

/// The values of a namespace that can fill a Secret.
#[derive(Clone, Default)]
pub struct SecretValues(BTreeSet<String>);

impl std::fmt::Debug for SecretValues {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(HIDDEN)
    }
}

impl SecretValues {
    /// Those for the Secrets of these classes, with the elements of those that are lists, and with what the functions of
    /// the classes make of them.
    pub fn of<'c>(classes: impl IntoIterator<Item = &'c CompiledClass<'c>>, variables: &Variables<'_>) -> Self {
        let mut texts = BTreeSet::new();
        for class in classes {
            let values = class.keys_of_secrets().into_iter().filter_map(|key| variables.get(key));
            let with_elements = |value: &str| list::split(value.trim()).into_iter().flatten().chain([value.to_owned()]);
            let plain: Vec<String> = values.flat_map(with_elements).collect();
            let leaves = class.items().iter().flat_map(CompiledItem::leaves).filter(|_| !plain.is_empty());
            texts.extend(leaves.flat_map(|leaf| leaf.template.transformations(&plain)));
            texts.extend(plain);
        }
        texts.remove("");
        Self(texts)
    }

    /// A short text without quotes, such as `Group admins`, without the words that are such a value.
    pub fn hide_words(&self, text: &str) -> String {
        let words = text.split(' ').map(|word| if self.0.contains(word) { HIDDEN } else { word });
        words.collect::<Vec<_>>().join(" ")
    }

    /// The message without these values. Only quotes are replaced, so that the names of objects stay readable.
    pub fn hide(&self, message: &str) -> String {
        let texts = &self.0;
        if texts.is_empty() {
            return message.to_owned();
        }
        let whole_quotes: BTreeSet<String> = texts.iter().map(|text| excerpt(text)).collect();
        let beginnings: Vec<String> = texts.iter().filter_map(|text| beginning(text)).collect();

        let mut hidden = String::new();
        let mut rest = message;
        while let Some((before, quote, after)) = next_quote(rest) {
            let is_secret = whole_quotes.contains(quote) || beginnings.iter().any(|text| quote.contains(text));
            hidden.extend([before, if is_secret { HIDDEN } else { quote }]);
            rest = after;
        }
        hidden + rest
    }
}

/// How a value begins inside a quote, which can be cut short.
fn beginning(text: &str) -> Option<String> {
    let (last, letter) = text.char_indices().nth(SHORTEST_PART - 1)?;
    let quoted = format!("{:?}", &text[..last + letter.len_utf8()]);
    Some(quoted[1..quoted.len() - 1].to_owned())
}

/// The text before the first quote, that quote with its quotation marks, and the text after it.
fn next_quote(text: &str) -> Option<(&str, &str, &str)> {
    let start = text.find('"')?;
    let mut is_escaped = false;
    for (at, letter) in text.char_indices().skip_while(|(at, _)| *at <= start) {
        if letter == '"' && !is_escaped {
            return Some((&text[..start], &text[start..=at], &text[at + 1..]));
        }
        is_escaped = letter == '\\' && !is_escaped;
    }
    Some((&text[..start], &text[start..], ""))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde_json::json;

    use super::*;
    use crate::class::parse::ReadClass;

    fn hidden(message: &str) -> String {
        let each = json!({ "name": "code-{{ .Item }}", "annotations": { "nsclass.io/for-each": ".Inputs.codes" } });
        let spec = json!({
            "inputs": { "pin": {}, "codes": { "type": "list" }, "team": {} },
            "resources": [
                { "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "{{ .Inputs.team }}" }, "stringData": { "a": "{{ .Inputs.pin }}" } },
                { "apiVersion": "v1", "kind": "Secret", "metadata": each, "stringData": { "a": "{{ .Item | upper }}", "b": "{{ .Inputs.pin | b64enc }}" } },
            ],
        });
        let class = ReadClass::of_value("std", spec).unwrap().compiled;
        let keys = [("pin", "47"), ("codes", r#"["Sesame 1", "b"]"#), ("team", "payments")];
        let annotations = keys.map(|(name, value)| (format!("var.nsclass.io/{name}"), value.to_owned())).into();
        SecretValues::of([&class], &Variables::live("a", "", &BTreeMap::new(), &annotations, "std")).hide(message)
    }

    #[test]
    fn c38_a_quote_is_hidden_if_it_has_a_value_that_can_fill_a_secret() {
        for (message, expected) in [
            (r#"pin cannot be "47"; write 47"#, "pin cannot be ***; write 47"),
            (r#""code-Sesame 1" is not a name, and "b" neither"#, "*** is not a name, and *** neither"),
            (r#"codes is "[\"Sesame 1\", \"b\"]", but"#, "codes is ***, but"),
            (r#""code-SESAME 1" and "NDc=" are wrong"#, "*** and *** are wrong"),
            (r#"team cannot be "payments""#, r#"team cannot be "payments""#),
        ] {
            assert_eq!(hidden(message), expected);
        }
    }
}
