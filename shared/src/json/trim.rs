//! Removes parts of the API server's responses that can make parsing fail, while they are streamed.
//!
//! `serde_json` reads at most 127 levels of maps and lists. One object that is nested deeper makes a whole list
//! unreadable. Anybody who can change an object's metadata can put such a value into `managedFields`, and also invalid
//! times and bytes that are not text. `managedFields` are therefore replaced by `null`, or made valid text if the
//! client needs them, and maps and lists below [`MOST_LEVELS`] become empty. `serde_json` also fails on maps whose
//! first key is one that it reserves ([`is_private_key`]). Such keys get a `?` at the end. Nothing else is changed.
//!
//! [`is_private_key`]: super::is_private_key

use super::PRIVATE;

/// Most levels of maps and lists that are kept, including those around the object. Our other limits are lower
/// (`budget::MAX_LEVELS` for classes, `MAX_DEPTH` of `nsclass-manifests` for Git), so an object that is truncated here
/// is refused there.
pub(crate) const MOST_LEVELS: usize = 110;

/// How many bytes of a key are stored. This is enough to recognise reserved keys even if each character is escaped.
const KEY_BYTES: usize = 6 * PRIVATE.len();

/// The role of an open map or list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Container {
    /// The whole response: an object, a list, or a watch event.
    Response,
    /// The `items` of a list.
    Items,
    /// An object in a list or an event.
    Object,
    /// The `metadata` of an object.
    Metadata,
    /// Any other map.
    Map,
    /// Any other list.
    List,
}

/// The context of the next byte.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Next {
    OutsideString,
    InString,
    BehindBackslash,
}

/// The state of the filter within a stream of JSON texts.
#[derive(Debug)]
pub struct Trimmer {
    keeps_managed_fields: bool,
    byte: Next,
    /// The beginning of the last string. It is a key if a colon follows.
    key: Vec<u8>,
    /// The open maps and lists, from the outside to the inside.
    open: Vec<Container>,
    /// The role of the value after the last key, if it is a map or list. `None` if no value has started, so that a
    /// string in a map is a key.
    value: Option<Container>,
    /// Set while output is suppressed: the number of open maps and lists when that began.
    hidden_from_depth: Option<usize>,
    /// Whether the current value is that of `managedFields`.
    in_managed_fields: bool,
    /// The bytes of `managedFields` since the last ASCII byte. They are copied when the next one comes.
    unchecked: Vec<u8>,
}

impl Trimmer {
    /// A filter for a new stream.
    pub fn new(keeps_managed_fields: bool) -> Self {
        let key = Vec::with_capacity(KEY_BYTES);
        let open = Vec::new();
        Self {
            keeps_managed_fields,
            byte: Next::OutsideString,
            key,
            open,
            value: None,
            hidden_from_depth: None,
            in_managed_fields: false,
            unchecked: Vec::new(),
        }
    }

    /// Filters the next bytes.
    pub fn pass(&mut self, bytes: &[u8]) -> Vec<u8> {
        let mut output = Vec::with_capacity(if self.hidden_from_depth.is_some() { 0 } else { bytes.len() });
        // The start of the bytes that are kept but not copied yet.
        let mut pending_from = 0;

        for (at, byte) in bytes.iter().enumerate() {
            if !self.unchecked.is_empty() && byte.is_ascii() {
                self.copy_unchecked(&mut output);
            }

            let was_hidden = self.hidden_from_depth.is_some();
            let ends_private_key = *byte == b'"' && self.ends_private_key();
            self.take(*byte);

            match (was_hidden, self.hidden_from_depth.is_some()) {
                (false, true) => {
                    output.extend_from_slice(&bytes[pending_from..=at]);
                    if *byte == b':' {
                        output.extend_from_slice(b"null");
                    }
                }
                (true, false) => pending_from = at,
                (false, false) if ends_private_key => {
                    output.extend_from_slice(&bytes[pending_from..at]);
                    output.push(b'?');
                    pending_from = at;
                }
                // The API server does not check that this is valid UTF-8.
                (false, false) if self.in_managed_fields && !byte.is_ascii() => {
                    output.extend_from_slice(&bytes[pending_from..at]);
                    self.unchecked.push(*byte);
                    pending_from = at + 1;
                }
                _ => {}
            }
        }

        if self.hidden_from_depth.is_none() {
            output.extend_from_slice(&bytes[pending_from..]);
        }
        output
    }

    /// Copies what is valid UTF-8, and a `?` for each other byte.
    fn copy_unchecked(&mut self, output: &mut Vec<u8>) {
        for chunk in std::mem::take(&mut self.unchecked).utf8_chunks() {
            output.extend_from_slice(chunk.valid().as_bytes());
            output.extend(chunk.invalid().iter().map(|_| b'?'));
        }
    }

    fn take(&mut self, byte: u8) {
        if self.byte != Next::OutsideString {
            self.byte = match (self.byte, byte) {
                (Next::InString, b'"') => Next::OutsideString,
                (Next::InString, b'\\') => Next::BehindBackslash,
                _ => Next::InString,
            };
            if self.byte != Next::OutsideString && self.key.len() < KEY_BYTES {
                self.key.push(byte);
            }
            return;
        }

        match byte {
            b'"' => {
                self.byte = Next::InString;
                self.key.clear();
            }
            b':' => self.begin_value(),
            b'{' | b'[' => self.open_container(byte == b'['),
            b'}' | b']' => {
                self.resume_output();
                let closed_container = self.open.pop();
                if closed_container == Some(Container::Metadata) {
                    self.in_managed_fields = false;
                }
            }
            b',' => {
                self.value = None;
                if self.open.last() == Some(&Container::Metadata) {
                    self.resume_output();
                    self.in_managed_fields = false;
                }
            }
            _ => {}
        }
    }

    /// Whether a quote at this position ends a key that `serde_json` reserves.
    fn ends_private_key(&self) -> bool {
        let is_in_map = !matches!(self.open.last(), None | Some(Container::Items | Container::List));
        self.byte == Next::InString && is_in_map && self.value.is_none() && begins_private(&self.key)
    }

    fn begin_value(&mut self) {
        let place = self.open.last().copied().unwrap_or(Container::Map);
        self.value = Some(match (place, self.key.as_slice()) {
            (Container::Response | Container::Object, b"metadata") => Container::Metadata,
            (Container::Response, b"items") => Container::Items,
            (Container::Response, b"object") => Container::Object,
            _ => Container::Map,
        });
        if place == Container::Metadata && self.key == b"managedFields" {
            self.in_managed_fields = true;
            if !self.keeps_managed_fields {
                self.suppress_output();
            }
        }
    }

    fn open_container(&mut self, is_list: bool) {
        let place = match (self.open.last(), self.value.take()) {
            (None, _) => Container::Response,
            (_, Some(Container::Items)) if is_list => Container::Items,
            _ if is_list => Container::List,
            (Some(Container::Items), _) => Container::Object,
            (_, Some(Container::Items) | None) => Container::Map,
            (_, Some(place)) => place,
        };
        self.open.push(place);
        if self.open.len() > MOST_LEVELS {
            self.suppress_output();
        }
    }

    /// Suppresses the output until [`Self::resume_output`] is called at the same level.
    fn suppress_output(&mut self) {
        self.hidden_from_depth.get_or_insert(self.open.len());
    }

    fn resume_output(&mut self) {
        if self.hidden_from_depth == Some(self.open.len()) {
            self.hidden_from_depth = None;
        }
    }
}

/// Whether the text of a key begins with [`PRIVATE`], escaped or not.
fn begins_private(key: &[u8]) -> bool {
    let mut rest = key;
    PRIVATE.bytes().all(|byte| {
        let is_escaped = rest.first() == Some(&b'\\');
        let is_next = if is_escaped {
            rest.get(..6).is_some_and(|escaped| escaped.eq_ignore_ascii_case(format!("\\u{byte:04x}").as_bytes()))
        } else {
            rest.first() == Some(&byte)
        };
        rest = rest.get(if is_escaped { 6 } else { 1 }..).unwrap_or_default();
        is_next
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::{Value, json};

    use super::*;
    use crate::testing::json_value;

    /// Filters a text in chunks.
    fn trimmed(text: &str, keeps_managed_fields: bool, piece: usize) -> String {
        let mut trimmer = Trimmer::new(keeps_managed_fields);
        let passed = text.as_bytes().chunks(piece).flat_map(|piece| trimmer.pass(piece)).collect();
        String::from_utf8(passed).unwrap()
    }

    /// Nested maps or lists, built as text because a `Value` of that depth overflows the stack.
    fn nested(levels: usize, is_list: bool, inner: &str) -> String {
        let (open, close) = if is_list { ("[", "]") } else { (r#"{"a":"#, "}") };
        format!("{}{inner}{}", open.repeat(levels), close.repeat(levels))
    }

    /// An object as the API server writes it.
    fn object(managed: &str, spec: &str) -> String {
        let labels = r#"{"managedFields":"a,\"}"}"#;
        format!(r#"{{"kind":"X","metadata":{{"name":"x","managedFields":{managed},"labels":{labels}}},"spec":{spec}}}"#)
    }

    fn list(objects: &[String; 2]) -> String {
        format!(r#"{{"metadata":{{"continue":"x"}},"items":[{}]}}"#, objects.join(","))
    }

    #[test]
    fn managed_fields_are_removed_from_objects_lists_and_events_only() {
        let managed = r#"[{"fieldsV1":{"f:a":{"k:{\"x\":\"]\"}":{}}},"time":"9999-12-31T23:59:59Z"}]"#;
        let spec = r#"{"metadata":{"managedFields":[1]}}"#;
        let before = object(managed, spec);
        let after = object("null", spec);
        let event = |object: &str| format!("{{\"type\":\"ADDED\",\"object\":{object}}}\n");
        for (before, after) in [
            (before.clone(), after.clone()),
            (event(&before).repeat(2), event(&after).repeat(2)),
            (list(&[before.clone(), before]), list(&[after.clone(), after])),
        ] {
            assert_eq!(trimmed(&before, false, 7), after);
            assert_eq!(trimmed(&before, true, 7), before);
        }
    }

    #[test]
    fn managed_fields_that_are_kept_are_always_valid_text() {
        let text = list(&[object(r#"[{"fieldsV1":{"f:größe~~€":{}}}]"#, r#""ü""#), object("null", "7")]);
        let (before, after) = text.split_once("~~").unwrap();
        let bytes = [before.as_bytes(), b"\xff\xc3", after.as_bytes()].concat();
        let mut trimmer = Trimmer::new(true);
        let passed = bytes.chunks(5).flat_map(|piece| trimmer.pass(piece)).collect();
        assert_eq!(String::from_utf8(passed), Ok(format!("{before}??{after}")));
    }

    #[test]
    fn a_key_that_serde_json_reserves_is_renamed_and_values_do_not_change() {
        let spec = |key: &str| {
            format!(
                r#"{{"a":["$serde_json::private::RawValue",{{"{key}":"$serde_json::private::RawValue"}}],"{key}":1}}"#
            )
        };
        for (before, after) in [
            ("$serde_json::private::RawValue", "$serde_json::private::RawValue?"),
            ("$serde_json::private::Number", "$serde_json::private::Number?"),
            ("\\u0024serde_json::priv\\u0061te\\u003A:Number", "\\u0024serde_json::priv\\u0061te\\u003A:Number?"),
            ("$serde_json::private", "$serde_json::private"),
            ("$ref", "$ref"),
        ] {
            let [before, after] = [before, after].map(|key| list(&[object("null", &spec(key)), object("null", "7")]));
            for piece in [1, 7, 1000] {
                assert_eq!(trimmed(&before, false, piece), after);
            }
            assert!(serde_json::from_str::<Value>(&after).is_ok());
        }
    }

    #[test]
    fn a_value_that_is_too_deep_becomes_empty_and_the_rest_does_not_change() {
        // The list, its items and the object are levels, too.
        let most = MOST_LEVELS - 3;
        let with = |levels| list(&[object("[]", &nested(levels, false, "1")), object("[]", "7")]);
        assert_eq!(trimmed(&with(most), true, 99), with(most));
        for levels in [most + 1, 200, 100_000] {
            let read: Value = serde_json::from_str(&trimmed(&with(levels), true, 99)).unwrap();
            assert_eq!(read.pointer(&format!("/items/0/spec{}", "/a".repeat(most))), Some(&json!({})));
            assert_eq!(read["items"][1]["spec"], 7);
        }
    }

    /// JSON as an attacker can write it: much too deep, much too long, or invalid for `serde_json`.
    fn hostile() -> impl Strategy<Value = String> {
        let leaf = prop_oneof![
            json_value().prop_map(|value| value.to_string()),
            "[a-z,:{}\\[\\]\"\\\\]{0,3000}".prop_map(|text| json!(text).to_string()),
            Just(r#""\ud800""#.to_owned()),
            Just("1e999".to_owned()),
        ];
        let levels = prop_oneof![0..4_usize, 100..140_usize, 5_000..20_000_usize];
        (levels, any::<bool>(), leaf).prop_map(|(levels, is_list, leaf)| nested(levels, is_list, &leaf))
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]

        /// Whatever is in the managedFields of an object, the rest of the list does not change.
        #[test]
        fn no_managed_fields_stop_a_list(managed in hostile(), spec in json_value(), piece in 1..300_usize) {
            let with = |managed: &str| list(&[object(managed, &spec.to_string()), object("null", "{}")]);
            prop_assert_eq!(trimmed(&with(&managed), false, piece), trimmed(&with("null"), false, piece));
        }

        /// However deep an object is, and whatever its keys are, its list can be parsed.
        #[test]
        fn no_depth_stops_a_list(levels in 0..400_usize, is_list in any::<bool>(), inner in json_value(), piece in 1..300_usize) {
            let spec = nested(levels, is_list, &inner.to_string());
            let passed = trimmed(&list(&[object(&spec, &spec), object("null", "7")]), true, piece);
            let read: Result<Value, _> = serde_json::from_str(&passed);
            prop_assert_eq!(&read.unwrap()["items"][1]["spec"], &json!(7));
        }
    }
}
