//! The size limits of a class (class.md C18).

use std::io;

use serde_json::Value;

/// Most levels of nested maps and lists in one manifest.
pub const MAX_LEVELS: usize = 64;
/// Most bytes of one object, as compact JSON.
pub(crate) const MAX_OBJECT_BYTES: usize = 256 * 1024;
/// Most bytes of all objects of a class for one namespace, as compact JSON.
pub const MAX_CLASS_BYTES: usize = 1024 * 1024;
/// The limit of Kubernetes for the annotations of an object. Client-side `kubectl apply` stores the applied object in
/// one.
pub const MAX_CLIENT_SIDE_BYTES: usize = 256 * 1024;
/// Most items of a class.
pub const MAX_ITEMS: usize = 100;
/// Most values of a class: maps, lists and scalars. Each value takes about fifty bytes of memory, however short its
/// text is. Real manifests have one value in twenty bytes.
pub const MAX_VALUES: usize = 100_000;
/// Most bytes of the paths to all templates of a class. Each template stores its path, so templates that are deeply
/// nested or have long keys take much more memory than their text. The limit allows about twenty thousand ordinary
/// templates.
pub(crate) const MAX_TEMPLATE_PATHS: usize = 4 * 1024 * 1024;

/// The size of a value as compact JSON, in bytes. The value must not be deeply nested
/// ([`Json::is_deeper_than`](crate::json::Json::is_deeper_than)).
pub(crate) fn json_bytes(value: &Value) -> usize {
    let mut counter = Counter(0);
    // Writing a `Value` fails only if the writer fails, and this one never does.
    let _ = serde_json::to_writer(&mut counter, value);
    counter.0
}

struct Counter(usize);

impl io::Write for Counter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0 += bytes.len();
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn c18_bytes_are_those_of_compact_json() {
        let value = json!({ "a": ["ü\n", 1.5, null], "b": {} });
        assert_eq!(json_bytes(&value), serde_json::to_string(&value).unwrap().len());
    }
}
