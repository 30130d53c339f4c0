//! Reads a configuration file that has deprecated keys.
//!
//! Keys are translated while the text is parsed. A detour through untyped YAML would change other settings: the label
//! value `yes` would become `true`.

use std::{fmt, marker::PhantomData};

use serde::de::{
    Deserialize, DeserializeSeed, Deserializer, Error, IntoDeserializer, MapAccess, Visitor,
    value::MapAccessDeserializer,
};
use serde_json::{Map, Value};

const KEYS: [(&str, &str); 3] = [
    ("/git", "git is deprecated; rename it to writeback, and set writeback.directory to the path of your volume"),
    (
        "/certificates/certificate",
        "certificates.certificate is deprecated and ignored; with cert-manager, name the Certificate in the annotation \
         cert-manager.io/inject-ca-from of the webhook configuration",
    ),
    (
        "/certificates/bundleFile",
        "certificates.bundleFile is deprecated and ignored; with your own CA, set caBundle in the webhook \
         configuration, or the chart value certificates.files.caBundle",
    ),
];

/// A warning for each deprecated setting in the text of a configuration file.
pub fn config_warnings(text: &str) -> Vec<&'static str> {
    // `Config::parse` reports syntax errors.
    let file: Value = serde_saphyr::from_str(text).unwrap_or_default();
    let source = is_external(&file["certificates"]["source"]).then_some(
        "certificates.source CertManager and Files are deprecated; use External. The controller no longer writes the \
         webhook configuration for them, so install it with the chart",
    );
    KEYS.iter().filter(|(path, _)| file.pointer(path).is_some()).map(|(_, warning)| *warning).chain(source).collect()
}

fn is_external(source: &Value) -> bool {
    source == "CertManager" || source == "Files"
}

fn translate_git(git: &mut Map<String, Value>) {
    // A pod with this key has its volume at the earlier default.
    git.entry("directory").or_insert("/var/lib/nsclass/git".into());
}

fn translate_certificates(certificates: &mut Map<String, Value>) {
    certificates.remove("certificate");
    certificates.remove("bundleFile");
    if let Some(source) = certificates.get_mut("source").filter(|source| is_external(source)) {
        *source = "External".into();
    }
}

/// A configuration that was read with its deprecated keys translated.
pub(crate) struct Translated<T>(pub(crate) T);

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Translated<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(FileVisitor(PhantomData)).map(Self)
    }
}

struct FileVisitor<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Visitor<'de> for FileVisitor<T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a mapping")
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<T, A::Error> {
        T::deserialize(MapAccessDeserializer::new(Sections { map, key: String::new() }))
    }
}

/// The top-level entries of the file, and the key that was read last.
struct Sections<A> {
    map: A,
    key: String,
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for Sections<A> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, A::Error> {
        let Some(key) = self.map.next_key()? else { return Ok(None) };
        self.key = key;
        let current = if self.key == "git" { "writeback" } else { &self.key };
        seed.deserialize(current.into_deserializer()).map(Some)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        let translate = match self.key.as_str() {
            "git" => translate_git,
            "certificates" => translate_certificates,
            _ => return self.map.next_value_seed(seed),
        };
        let mut section = self.map.next_value::<Option<Map<String, Value>>>()?.unwrap_or_default();
        translate(&mut section);
        seed.deserialize(Value::Object(section)).map_err(|error| Error::custom(format!("{}: {error}", self.key)))
    }
}
