//! Measures the depth and size of a value (class.md C18) without building text.

use std::fmt::{self, Write};

use super::{Json, is_private_key};

impl Json<'_> {
    /// Whether maps and lists are nested more than `levels` deep. The recursion stops there.
    pub(crate) fn is_deeper_than(&self, levels: usize) -> bool {
        match self {
            Self::List(_) | Self::Map(_) if levels == 0 => true,
            Self::List(list) => list.iter().any(|value| value.is_deeper_than(levels - 1)),
            Self::Map(map) => map.iter().any(|(_, value)| value.is_deeper_than(levels - 1)),
            _ => false,
        }
    }

    /// Whether it contains a key that `serde_json` [reserves](is_private_key).
    pub(crate) fn has_private_key(&self) -> bool {
        match self {
            Self::List(list) => list.iter().any(Self::has_private_key),
            Self::Map(map) => map.iter().any(|(key, value)| is_private_key(key) || value.has_private_key()),
            _ => false,
        }
    }

    /// An upper limit for [`Self::bytes`], computed without reading the text.
    pub(crate) fn most_bytes(&self) -> usize {
        // A byte takes at most 6 characters (`\u0000`), a number at most 25, and each value is followed by a comma or
        // colon.
        let text = |text: &str| 3 + 6 * text.len();
        match self {
            Self::Null | Self::Bool(_) | Self::Number(_) => 26,
            Self::Text(here) => text(here),
            Self::List(list) => 3 + list.iter().map(Self::most_bytes).sum::<usize>(),
            Self::Map(map) => 3 + map.iter().map(|(key, value)| text(key) + value.most_bytes()).sum::<usize>(),
        }
    }

    /// The size as compact JSON, in bytes. The value must not be [deeply nested](Self::is_deeper_than).
    pub fn bytes(&self) -> usize {
        match self {
            Self::Null | Self::Bool(true) => 4,
            Self::Bool(false) => 5,
            Self::Number(number) => {
                let mut counter = Counter(0);
                // invariant: this writer never fails.
                let _ = write!(counter, "{number}");
                counter.0
            }
            Self::Text(text) => text_bytes(text),
            Self::List(list) => punctuation_bytes(list.len()) + list.iter().map(Self::bytes).sum::<usize>(),
            Self::Map(map) => {
                let entry = |(key, value): (&str, &Self)| text_bytes(key) + 1 + value.bytes();
                punctuation_bytes(map.len()) + map.iter().map(entry).sum::<usize>()
            }
        }
    }
}

/// The size of the brackets and commas of a map or list.
pub(super) fn punctuation_bytes(count: usize) -> usize {
    2 + count.saturating_sub(1)
}

/// The size of a string with quotes and escapes.
pub(super) fn text_bytes(text: &str) -> usize {
    let is_escaped = |byte: &u8| *byte < 0x20 || *byte == b'"' || *byte == b'\\';
    // Counting all of them is faster than searching for the first, and there are usually none.
    let escaped = text.as_bytes().iter().filter(|byte| is_escaped(byte)).count();
    let long = |byte: &u8| *byte < 0x20 && !b"\x08\t\n\x0c\r".contains(byte);
    let long = if escaped == 0 { 0 } else { text.as_bytes().iter().filter(|byte| long(byte)).count() };
    2 + text.len() + escaped + 4 * long
}

struct Counter(usize);

impl Write for Counter {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.0 += text.len();
        Ok(())
    }
}
