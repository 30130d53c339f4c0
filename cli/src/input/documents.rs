//! Splits a file into objects. Each object keeps its text, so that a message can name the line of a field.

use std::{
    collections::BTreeMap,
    fmt::Display,
    ops::Range,
    sync::{Arc, LazyLock, OnceLock},
};

use anyhow::{Result, anyhow, bail, ensure};
use kube::core::{ObjectMeta, PartialObjectMetaExt};
use nsclass_manifests::yaml::{self, ErrorKind, Reader, ValueErrorKind};
use nsclass_shared::{
    api::crds,
    class::{
        finding::Finding,
        parse::{missing, template::helm_block},
    },
    names::{GROUP, NAMESPACE_NAME_LABEL},
    scope::WatchedNamespace,
    validity::is_dns_label,
};
use serde::Deserialize;
use serde_json::{Deserializer, Value, json};

use super::{outline::Outline, schema::FieldError};
use crate::output::print_warning;

/// How much larger than its text a file can become through aliases, in values and bytes.
const MAX_GROWTH: usize = 16 << 20;

/// An object of a file.
#[derive(Clone, Debug)]
pub(crate) struct Document {
    pub(crate) value: Value,
    /// The errors and notes about the fields of a class that have no value. `value` lacks those fields.
    pub(crate) missing_values: Vec<Finding>,
    source: Arc<DocumentText>,
    /// The steps from the root of the source to this object, such as `items` and `2`. Empty unless it is in a List.
    steps_from_root: Vec<String>,
}

/// The text of one document.
#[derive(Debug)]
struct DocumentText {
    file: String,
    lines_before: usize,
    bytes_before: usize,
    text: String,
    /// Read when the first message needs it. `None` if our own parser refuses the text.
    outline: OnceLock<Option<Outline>>,
}

/// Reads YAML documents, or JSON objects that follow each other.
pub(crate) fn parse(file: &str, text: &str) -> Result<Vec<Document>> {
    let mut documents = Vec::new();
    let mut lines_before = 0;
    let mut expanded_size = 0;
    let mut rest = text;

    while !rest.is_empty() {
        let json = leading_json_object(rest);
        let length = match &json {
            Some(object) => object.length,
            None => end_of_yaml_document(rest),
        };
        let (part, after) = rest.split_at(length);
        let bytes_before = text.len() - rest.len();
        let source = Arc::new(DocumentText {
            file: file.to_owned(),
            lines_before,
            bytes_before,
            text: part.to_owned(),
            outline: OnceLock::new(),
        });

        let values = match json {
            Some(object) => vec![object.value],
            None => source.parse_yaml()?,
        };
        for value in values {
            expanded_size += size(&value);
            ensure!(
                expanded_size <= 16 * text.len() + MAX_GROWTH,
                "{}: the aliases of this file expand too far; use fewer",
                source.at(1)
            );
            Document::new(value, &source, Vec::new()).add_to(&mut documents);
        }

        lines_before += part.matches('\n').count();
        rest = after;
    }
    Ok(documents)
}

struct JsonObject {
    value: Value,
    /// The number of bytes in its text.
    length: usize,
}

/// The JSON object with which the text begins, if there is one.
fn leading_json_object(text: &str) -> Option<JsonObject> {
    if !text.trim_start().starts_with('{') {
        return None;
    }
    let mut stream = Deserializer::from_str(text).into_iter::<Value>();
    let value = stream.next()?.ok()?;
    Some(JsonObject { value, length: stream.byte_offset() })
}

/// The offset of the `---` that begins the second document, or the end of the text.
fn end_of_yaml_document(text: &str) -> usize {
    // After a directive such as `%YAML 1.2`, the first `---` only begins the content of the first document.
    let mut in_directives = text.starts_with('%');
    for (newline, marker) in text.match_indices("\n---") {
        let after = &text[newline + marker.len()..];
        let is_separator = after.is_empty() || after.starts_with(char::is_whitespace);
        if !is_separator {
            continue;
        }
        if !in_directives {
            return newline + 1;
        }
        in_directives = false;
    }
    text.len()
}

/// The API server drops the fields of a class that have no value. It keeps those within lists, and so within items.
pub(crate) fn drop_empty_fields(value: &mut Value) {
    if let Some(fields) = value.as_object_mut() {
        fields.retain(|_, field| !field.is_null());
        fields.values_mut().for_each(drop_empty_fields);
    }
}

/// An estimate of the memory that a value takes, in bytes.
fn size(value: &Value) -> usize {
    16 + match value {
        Value::String(text) => text.len(),
        Value::Array(items) => items.iter().map(size).sum(),
        Value::Object(fields) => fields.iter().map(|(key, value)| key.len() + size(value)).sum(),
        _ => 0,
    }
}

impl DocumentText {
    /// `FILE:LINE` for a line of this document, counted from 1.
    fn at(&self, line: usize) -> String {
        format!("{}:{}", self.file, self.lines_before + line)
    }

    /// Tries our own parser first, because it reads scalars exactly as Kubernetes does. That parser was made for
    /// editing files, so it also refuses some YAML that is safe to read, such as a duplicate key.
    fn parse_yaml(&self) -> Result<Vec<Value>> {
        let file = match yaml::parse(self.text.as_bytes()) {
            Ok(file) => file,
            Err(error) => {
                let is_tolerable = matches!(
                    error.kind,
                    ErrorKind::Character('\r' | '\u{85}' | '\u{2028}'..)
                        | ErrorKind::ContentAfterEnd
                        | ErrorKind::SeparatorContent
                );
                return self.recover(is_tolerable, error.position.line, &error.kind);
            }
        };
        let values: Result<_, _> =
            file.documents.iter().map(|document| document.to_value(Reader::Kubernetes)).collect();
        values.or_else(|error: yaml::ValueError| {
            let is_tolerable = matches!(
                error.kind,
                ValueErrorKind::DuplicateKey(_)
                    | ValueErrorKind::Key(_)
                    | ValueErrorKind::Tag(_)
                    | ValueErrorKind::Merge
            );
            self.recover(is_tolerable, file.position(error.offset).line, &error)
        })
    }

    /// Handles a problem that our own parser has found. If the problem is tolerable, a lenient parser reads the text,
    /// and the user gets a warning. Otherwise this fails with the most helpful message.
    fn recover(&self, is_tolerable: bool, line: usize, problem: &dyn Display) -> Result<Vec<Value>> {
        if !is_tolerable && self.text.contains("NamespaceClass") {
            self.refuse_helm_blocks()?;
        }
        self.refuse_unquoted_variable(line)?;

        let problem = &format!("{}: {problem}", self.at(line));
        ensure!(is_tolerable, "{problem}");
        let options = serde_saphyr::options! { legacy_octal_numbers: true, duplicate_keys: serde_saphyr::DuplicateKeyPolicy::LastWins };
        let values = serde_saphyr::from_multiple_with_options(&self.text, options).map_err(|_| anyhow!("{problem}"))?;
        print_warning(problem);
        Ok(values)
    }

    /// Fails at the first line such as `{{ if … }}`, which Helm understands and a class does not.
    fn refuse_helm_blocks(&self) -> Result<()> {
        for (index, text) in self.text.lines().enumerate() {
            if text.trim_start().starts_with("{{")
                && let Some((message, remedy)) = helm_block(text)
            {
                bail!("{}: {message}; {remedy}", self.at(index + 1));
            }
        }
        Ok(())
    }

    /// Fails for a line such as `name: {{ .Namespace.Name }}`, in which YAML reads the braces as maps.
    fn refuse_unquoted_variable(&self, line: usize) -> Result<()> {
        let text = self.text.lines().nth(line.saturating_sub(1)).unwrap_or_default();
        let Some((before, _)) = text.split_once("{{") else { return Ok(()) };
        let begins_value = before.trim_end().ends_with([':', '-', '[', ',']);
        let is_quoted = before.contains(['"', '\'']);
        if begins_value && !is_quoted {
            bail!(
                "{}: a value that begins with a variable needs quotes, as in \"{{{{ .Namespace.Name }}}}\"",
                self.at(line)
            );
        }
        Ok(())
    }
}

impl Document {
    fn new(value: Value, source: &Arc<DocumentText>, steps_from_root: Vec<String>) -> Self {
        Self { value, missing_values: Vec::new(), source: source.clone(), steps_from_root }
    }

    /// Adds this object, or its items if it is a List. An empty document adds nothing.
    fn add_to(mut self, all: &mut Vec<Self>) {
        if self.value.is_null() {
            return;
        }
        let kind = self.value["kind"].as_str().unwrap_or_default().to_owned();
        if let Some(item_kind) = kind.strip_suffix("List")
            && let Some(Value::Array(items)) = self.value.get_mut("items")
        {
            let items = std::mem::take(items);
            self.add_list_items(items, item_kind, all);
            return;
        }
        if kind == "NamespaceClass" {
            self.missing_values = missing::check(&self.value["spec"]);
            drop_empty_fields(&mut self.value);
        }
        all.push(self);
    }

    /// `kind` is `Role` for a `RoleList`, and empty for a plain `List`.
    fn add_list_items(&self, items: Vec<Value>, kind: &str, all: &mut Vec<Self>) {
        for (index, mut value) in items.into_iter().enumerate() {
            // The API server leaves these out in a list of one kind.
            if let Some(fields) = value.as_object_mut()
                && !kind.is_empty()
            {
                fields.entry("kind").or_insert(json!(kind));
                fields.entry("apiVersion").or_insert(self.value["apiVersion"].clone());
            }
            let mut steps_from_root = self.steps_from_root.clone();
            steps_from_root.extend(["items".to_owned(), index.to_string()]);
            Self::new(value, &self.source, steps_from_root).add_to(all);
        }
    }

    /// The name of its file, as messages show it.
    pub(crate) fn file(&self) -> &str {
        &self.source.file
    }

    /// Its bytes in the text of that file. The items of a list share them.
    pub(crate) fn range(&self) -> Range<usize> {
        self.source.bytes_before..self.source.bytes_before + self.source.text.len()
    }

    /// Its place in a List as a JSON pointer, such as `/items/2`. Empty if it is not in a List.
    pub(crate) fn pointer(&self) -> String {
        self.steps_from_root.iter().flat_map(|step| ["/", step.as_str()]).collect()
    }

    pub(crate) fn is_namespace(&self) -> bool {
        self.value["kind"] == "Namespace" && self.value["apiVersion"] == "v1"
    }

    /// Whether it is a class, also if its kind is misspelt.
    pub(crate) fn is_class(&self) -> bool {
        static KINDS: LazyLock<Vec<String>> =
            LazyLock::new(|| crds().into_iter().map(|crd| crd.spec.names.kind).collect());
        let Some(kind) = self.value["kind"].as_str() else { return false };
        let is_ours =
            self.value["apiVersion"].as_str().is_some_and(|api_version| api_version.split('/').next() == Some(GROUP));
        kind == "NamespaceClass" || (is_ours && KINDS.iter().all(|known| known != kind))
    }

    /// Its labels or its annotations. The API server stores one without a value as an empty one.
    pub(crate) fn keys(&self, field: &str) -> Result<BTreeMap<String, String>> {
        let map = &self.value["metadata"][field];
        let path = format!("metadata.{field}");
        ensure!(map.is_null() || map.is_object(), "{}: {path} is not a map of strings", self.place(&path));
        let mut entries = BTreeMap::new();
        for (key, value) in map.as_object().into_iter().flatten() {
            let text = match value {
                Value::String(text) => text.clone(),
                Value::Null => String::new(),
                _ => {
                    let path = format!("{path}[{key}]");
                    bail!("{}: {path} is not a string; put its value in double quotes", self.place(&path));
                }
            };
            entries.insert(key.clone(), text);
        }
        Ok(entries)
    }

    /// The metadata of a Namespace, with the label that the API server adds.
    pub(crate) fn namespace(&self) -> Result<WatchedNamespace> {
        let mut written = self.value["metadata"].clone();
        for field in ["labels", "annotations"] {
            if let Some(map) = written.get_mut(field) {
                *map = json!(self.keys(field)?);
            }
        }
        let metadata = ObjectMeta::deserialize(written);
        let mut metadata = metadata.map_err(|error| anyhow!("{}: metadata: {error}", self.place("metadata")))?;
        let name = metadata.name.clone().unwrap_or_default();
        ensure!(is_dns_label(&name), "{}: {name:?} is not a valid name for a Namespace", self.place("metadata.name"));
        metadata.labels.get_or_insert_default().insert(NAMESPACE_NAME_LABEL.to_owned(), name);
        Ok(metadata.into_response_partial())
    }

    /// A warning for each value, default and entry of an enum in a class that YAML does not read as it is written, such
    /// as `010`.
    pub(crate) fn changed_spellings(&self) -> Vec<String> {
        let paths = paths_of_values_and_inputs(&self.value["spec"]);
        if self.value["kind"] != "NamespaceClass" || paths.is_empty() {
            return Vec::new();
        }
        let Some(class) = self.as_written() else { return Vec::new() };

        let mut warnings = Vec::new();
        for path in paths {
            let Some(field) = class.at(path.iter().copied()) else { continue };
            let value = path.iter().fold(&self.value, |value, key| &value[key]);
            let mut check = |field: &Outline, value: &Value| {
                if let Some(change) = changed_spelling(field, value) {
                    warnings.push(format!("{}: {}: {change}", self.source.at(field.line), path.join(".")));
                }
            };
            match field.items() {
                Some(items) => items.iter().enumerate().for_each(|(index, item)| check(item, &value[index])),
                None => check(field, value),
            }
        }
        warnings
    }

    /// Puts file, line and class before an error in a field of this class.
    pub(crate) fn locate_field(&self, class: &str, error: &FieldError) -> String {
        format!("{}: NamespaceClass {class}: {error}", self.place(&error.path))
    }

    /// The same for a finding about this class.
    pub(crate) fn locate_finding(&self, class: &str, finding: &Finding) -> String {
        format!("{}: NamespaceClass {class}: {finding}", self.place(&finding.path))
    }

    /// `FILE:LINE` of a field such as `spec.resources[0].kind`, or of its nearest parent that exists.
    pub(crate) fn place(&self, path: &str) -> String {
        self.source.at(self.line_of(path).unwrap_or(1))
    }

    /// `None` if our own parser refuses the source.
    fn line_of(&self, path: &str) -> Option<usize> {
        let mut field = self.as_written()?;
        for step in split_path(path) {
            let Some(child) = field.child(step) else { break };
            field = child;
        }
        Some(field.line)
    }

    /// This object in the outline of its source.
    fn as_written(&self) -> Option<&Outline> {
        let root = self.source.outline.get_or_init(|| Outline::of(&self.source.text)).as_ref()?;
        root.at(self.steps_from_root.iter().map(String::as_str))
    }
}

/// The paths of each value of a class, and of the `default` and the `enum` of each input.
fn paths_of_values_and_inputs(spec: &Value) -> Vec<Vec<&str>> {
    let mut paths = Vec::new();
    for (name, _) in spec["values"].as_object().into_iter().flatten() {
        paths.push(vec!["spec", "values", name.as_str()]);
    }
    for (name, _) in spec["inputs"].as_object().into_iter().flatten() {
        paths.push(vec!["spec", "inputs", name.as_str(), "default"]);
        paths.push(vec!["spec", "inputs", name.as_str(), "enum"]);
    }
    paths
}

/// A warning if the field was read as a number or a boolean that is spelt differently, such as `yes` as `true`.
fn changed_spelling(field: &Outline, value: &Value) -> Option<String> {
    if !value.is_number() && !value.is_boolean() {
        return None;
    }
    let written = field.text()?;
    let read = value.to_string();
    if written == read {
        return None;
    }
    Some(format!("YAML reads {written} as {read}; write {read}, or \"{written}\" in quotes"))
}

/// Splits `metadata.labels[example.com/team]` into its three steps. A key in brackets keeps its dots.
fn split_path(path: &str) -> Vec<&str> {
    let mut steps = Vec::new();
    let mut in_brackets = false;
    for part in path.split(['[', ']']) {
        if in_brackets {
            steps.push(part);
        } else {
            steps.extend(part.split('.'));
        }
        in_brackets = !in_brackets;
    }
    steps.retain(|step| !step.is_empty());
    steps
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c83_values_are_those_of_kubernetes() {
        let text =
            "{\"a\": \"\\ud83c\\udf89\"}{\"a\": 1}\n--- # next\na: [123e4567, 0644, yes]\n---\n---\na: 1\na: 2\n";
        let values: Vec<_> =
            parse("f", text).unwrap().into_iter().map(|document| document.value["a"].clone()).collect();
        assert_eq!(json!(values), json!(["🎉", 1, ["123e4567", 420, true], 2]));
    }

    #[test]
    fn c83_fields_and_errors_have_their_line() {
        let all = parse("f", "a: 1\n---\nkind: RoleList\nitems:\n- a: 1\n- a: 1\n  b:\n    c: 1\n").unwrap();
        assert_eq!([all[1].place(""), all[2].place("b"), all[2].place("b.c.d")], ["f:5", "f:7", "f:8"]);
        assert_eq!(all[2].value["kind"], "Role");
        assert!(parse("f", "a: 1\n---\nb: 1\nc: .inf\n").unwrap_err().to_string().starts_with("f:4: "));
    }

    #[test]
    fn c83_aliases_cannot_fill_the_memory() {
        let document = |length, count| format!("---\na: &a {}\nb: [{}]\n", "x".repeat(length), "*a,".repeat(count));
        for text in [document(100_000, 1000), document(10_000, 1000).repeat(3)] {
            assert!(parse("f", &text).unwrap_err().to_string().contains("aliases"));
        }
    }
}
