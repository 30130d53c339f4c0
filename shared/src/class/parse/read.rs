//! Decodes the spec of a class, for the controller and for admission (admission.md A04).

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use serde::Deserialize;
use serde_json::Value;
use thiserror::Error;

use super::{CompiledClass, ItemSettings, inputs, namespace_metadata, size::Budgets};
use crate::{
    api::{
        Adoption, ClaimRules, ClassSpec, Drift, Immutable, InputSpec, Literal, NamespaceMetadata, OnDelete,
        OptOutDelay, Rollout,
    },
    class::{
        budget::MAX_OBJECT_BYTES,
        finding::{Finding, Reason},
        parse::template::Declarations,
        path::FieldPath,
    },
    json::Json,
};

/// The spec cannot be decoded. This is possible for a class that was stored before a rule existed (admission.md A06).
#[derive(Error, Debug, Clone, PartialEq, Eq)]
#[error("spec: {0}; correct the class")]
pub struct Unreadable(String);

impl From<serde_json::Error> for Unreadable {
    /// Removes line and column, which refer to JSON text that users do not see.
    fn from(error: serde_json::Error) -> Self {
        let text = error.to_string();
        let place = format!(" at line {} column {}", error.line(), error.column());
        Self(text.strip_suffix(&place).unwrap_or(&text).to_owned())
    }
}

impl From<Unreadable> for Finding {
    fn from(Unreadable(why): Unreadable) -> Self {
        Self::of_class(Reason::ClassInvalid, &FieldPath::of(["spec"]), why, "correct the class")
    }
}

impl Unreadable {
    /// The error, without path and remedy.
    pub fn why(&self) -> &str {
        &self.0
    }
}

/// A decoded and compiled class.
#[derive(Debug, Clone)]
pub struct ReadClass<'t> {
    /// The items.
    pub compiled: CompiledClass<'t>,
}

/// A [`ClassSpec`] whose items borrow the parsed text. Use it only for [short](MAX_AT_ONCE) texts.
pub type Spec<'t> = SpecOf<Vec<Json<'t>>>;

/// The longest spec that is parsed directly, in bytes. A longer one is measured first, because a few megabytes of tiny
/// values would take hundreds of megabytes of memory, and exceed a limit anyway.
pub const MAX_AT_ONCE: usize = MAX_OBJECT_BYTES;

/// A [`ClassSpec`] with another type for its items.
#[derive(Deserialize, Debug)]
#[serde(rename_all = "camelCase", expecting = "the spec of a class")]
pub struct SpecOf<R> {
    #[serde(default)]
    includes: Vec<String>,
    #[serde(default)]
    resources: R,
    #[serde(default)]
    values: BTreeMap<String, Literal>,
    #[serde(default)]
    inputs: BTreeMap<String, InputSpec>,
    #[serde(default)]
    namespace_metadata: NamespaceMetadata,
    #[serde(default)]
    namespace_selector: Option<LabelSelector>,
    #[serde(default)]
    adoption: Adoption,
    #[serde(default)]
    drift: Drift,
    #[serde(default)]
    on_delete: OnDelete,
    #[serde(default)]
    immutable: Immutable,
    #[serde(default)]
    opt_out_delay: OptOutDelay,
    #[serde(default)]
    rollout: Option<Rollout>,
    #[serde(default)]
    claims: Option<ClaimRules>,
}

impl ReadClass<'static> {
    /// Decodes the value of `spec`.
    ///
    /// # Errors
    /// When it is not the spec of a class.
    pub fn of_value(name: &str, spec: Value) -> Result<Self, Unreadable> {
        Ok(Self::of_spec(name, Spec::deserialize(spec)?))
    }
}

impl<'t> ReadClass<'t> {
    /// Decodes the JSON text of `spec`, with the same result as [`ReadClass::of_value`] but without copies. If the spec
    /// exceeds a limit, the result has only the finding that says so.
    ///
    /// # Errors
    /// When it is not the spec of a class.
    pub fn of_text(name: &str, spec: &'t str) -> Result<Self, Unreadable> {
        if spec.len() <= MAX_AT_ONCE
            && let Ok(spec) = serde_json::from_str(spec)
        {
            return Ok(Self::of_spec(name, spec));
        }

        let measured: SpecOf<Budgets> = serde_json::from_str(spec)?;
        match measured.resources.broken() {
            None => Ok(Self::of_spec(name, serde_json::from_str(spec)?)),
            Some(broken) => Ok(Self::of(measured, |_, _| CompiledClass::over_budget(name, broken))),
        }
    }

    /// Compiles a spec that was decoded as part of a larger text. If decoding fails there, [`Self::of_text`] returns
    /// the error.
    pub fn of_spec(name: &str, spec: Spec<'t>) -> Self {
        Self::of(spec, |resources, values| CompiledClass::of_items(name, resources, values))
    }

    /// How the objects are managed. The fields that are compiled, such as `resources`, are empty.
    pub fn settings(&self) -> &ClassSpec {
        &self.compiled.settings
    }

    fn of<R>(spec: SpecOf<R>, compile: impl FnOnce(R, &Declarations) -> CompiledClass<'t>) -> Self {
        let SpecOf {
            includes,
            resources,
            values,
            inputs,
            mut namespace_metadata,
            namespace_selector,
            adoption,
            drift,
            on_delete,
            immutable,
            opt_out_delay,
            rollout,
            claims,
        } = spec;

        let (declared, mistake) = match inputs::declare(&values, &inputs) {
            Ok(declared) => (declared, None),
            Err(mistake) => (Declarations::default(), Some(mistake)),
        };
        let mut compiled =
            compile(resources, &declared).with_settings(ItemSettings { adoption, drift, immutable, on_delete: None });
        let metadata_errors = namespace_metadata::fill(&mut namespace_metadata, &declared);
        compiled.findings.splice(..0, metadata_errors);
        if let Some(error) = mistake.or_else(|| declared.error()) {
            compiled = CompiledClass::over_budget(&compiled.name, error);
        }

        let key_templates = namespace_metadata::templates(&namespace_metadata, &declared);
        let canary = rollout.as_ref().and_then(|rollout| rollout.canary.as_ref());
        let compiled = compiled.with_selectors(namespace_selector.as_ref(), canary);
        let settings =
            ClassSpec { adoption, drift, on_delete, immutable, opt_out_delay, rollout, claims, ..ClassSpec::default() };
        let mut compiled = CompiledClass { includes, settings, namespace_metadata, key_templates, ..compiled };

        if compiled.defines_nothing() {
            let remedy = "set resources, includes or namespaceMetadata";
            compiled.findings.push(Finding::of_class(
                Reason::ClassInvalid,
                &FieldPath::of(["spec"]),
                "is empty",
                remedy,
            ));
        }
        compiled.note_declarations(&declared, inputs);
        Self { compiled }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;
    use crate::{class::parse::guarded::GuardedKeys, testing::json_value};

    #[test]
    fn a06_a_spec_that_cannot_be_decoded_is_reported_with_its_field() {
        let refused = |spec: Value| ReadClass::of_text("std", &spec.to_string()).unwrap_err().to_string();
        insta::assert_snapshot!(refused(json!({ "resources": [], "drift": "Mend" })), @"spec: unknown variant `Mend`, expected one of `Repair`, `Report`, `Ignore`; correct the class");
        insta::assert_snapshot!(refused(json!({ "resources": {} })), @"spec: invalid type: map, expected a sequence; correct the class");
        insta::assert_snapshot!(refused(json!({ "resources": [], "optOutDelay": "soon" })), @r#"spec: "soon" is not a valid duration: write whole hours, minutes and seconds in that order, such as 90s or 1h30m, up to 720h; correct the class"#);
    }

    fn over_budget(resources: &str) -> String {
        let text = format!(r#"{{"resources":{resources},"drift":"Report"}}"#);
        let class = ReadClass::of_text("std", &text).unwrap();
        assert!(class.compiled.items().is_empty() && class.settings().drift == Drift::Report);
        crate::class::finding::sentences(class.compiled.findings())
    }

    #[test]
    fn c18_only_the_first_exceeded_limit_of_a_huge_class_is_reported() {
        let list = |item: &str, times: usize| format!("[{}{item}]", format!("{item},").repeat(times - 1));
        insta::assert_snapshot!(over_budget(&list("{}", 2_000_000)), @"spec.resources: 2000000 items, but a class can have at most 100; split the class");
        insta::assert_snapshot!(over_budget(&list(&list("0", 200_000), 3)), @"spec.resources[0]: 400001 bytes as JSON, but an object can have at most 262144; split the object");
        insta::assert_snapshot!(over_budget(&list(&list("[0]", 60_000), 5)), @"spec.resources: 1200005 bytes in total, but a class can have at most 1048576; split the class");
        insta::assert_snapshot!(over_budget(&list(&list("0", 60_000), 5)), @"spec.resources: 300005 values in total, but a class can have at most 100000; split the class");
        for levels in [65, 130, 1_000_000] {
            let deep = format!("[{}{}]", "[".repeat(levels), "]".repeat(levels));
            assert!(over_budget(&deep).contains("spec.resources[0]: maps and lists"), "{levels}");
        }
    }

    #[test]
    fn c18_a_large_class_within_its_limits_is_read_completely() {
        let value =
            json!({ "resources": vec![json!({ "a": ["<", 1.5, null, true, { "b": "x".repeat(150_000) }] }); 6] });
        let text = value.to_string().replace('<', "\\u003c");
        let text = ReadClass::of_text("std", &text).unwrap();
        let value = ReadClass::of_value("std", value).unwrap();
        assert_eq!(text.compiled.findings(), value.compiled.findings());
        assert!(!text.compiled.findings().is_empty());
    }

    #[test]
    fn bad21_an_item_with_a_reserved_key_of_serde_json_is_refused_by_admission_and_controller() {
        let class = |end: &str| {
            let key = format!("$serde_json::private::RawValue{end}");
            let item = |name: &str, data: Value| json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": name }, "data": data });
            json!({ "resources": [item("bad", json!({ key: "1" })), item("good", json!({}))] })
        };
        let admission = class("").to_string();
        let controller = ReadClass::of_value("std", class("?")).unwrap();
        let admission = ReadClass::of_text("std", &admission).unwrap();
        for class in [admission, controller] {
            assert!(class.compiled.faults(&GuardedKeys::default()).is_empty() && class.compiled.items().len() == 2);
            let said = crate::class::finding::sentences(class.compiled.findings());
            assert!(said.contains("a key begins with $serde_json::private::") && !said.contains("good"), "{said}");
        }
    }

    proptest! {
        #[test]
        fn a04_admission_and_the_controller_read_every_spec_alike(
            items in proptest::collection::vec(json_value(), 0..3),
            includes in proptest::collection::vec("[a-z]{1,3}", 0..3),
            fields in proptest::collection::btree_map("adoption|drift|onDelete|immutable|optOutDelay|else", "Adopt|Repair|Delete|Report|60s|[a-z]{3}", 0..4),
        ) {
            let mut spec = json!(fields);
            spec["includes"] = json!(includes);
            spec["resources"] = json!(items);
            let text = spec.to_string();
            let value = ReadClass::of_value("std", spec);
            let text = ReadClass::of_text("std", &text);
            let seen = |read: Result<ReadClass<'_>, Unreadable>| {
                read.map(|class| (class.settings().clone(), class.compiled.findings().to_vec(), format!("{:?}", class.compiled.items())))
            };
            prop_assert_eq!(seen(value), seen(text));
        }
    }
}
