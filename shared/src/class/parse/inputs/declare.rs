//! Reads `spec.values` and `spec.inputs`. A mistake in either makes the whole class invalid.
//!
//! ```yaml
//! values: # Constants of the class.
//!   registry: example.com
//! inputs: # Parameters that each namespace can set.
//!   size: { enum: [small, large], default: small }
//!   admins: { type: list, default: ["{{ .Namespace.Name }}-admins"] }
//! ```

use std::{collections::BTreeMap, sync::Arc};

use nsclass_quantity::nanos;
use serde_json::Value;

use super::UsedInput;
use crate::{
    api::{InputSpec, InputType, Literal, MAX_DECLARATIONS, MAX_VALUE_LENGTH},
    class::{
        finding::{Finding, Reason, Severity},
        parse::{
            CompiledClass, list,
            template::{Declarations, Input, Template, Variable},
        },
        path::FieldPath,
    },
    names::GUARDED_PREFIX,
    text::excerpt,
    validity::is_qualified_name,
};

/// What the templates of a class can use, or the first mistake.
pub(in crate::class) fn declare(
    values: &BTreeMap<String, Literal>,
    inputs: &BTreeMap<String, InputSpec>,
) -> Result<Declarations, Finding> {
    if inputs.len() > MAX_DECLARATIONS {
        return Err(mistake(
            &FieldPath::of(["spec", "inputs"]),
            format!("a class can have {MAX_DECLARATIONS} inputs"),
            "use fewer",
        ));
    }

    let values = values
        .iter()
        .map(|(key, value)| Ok((key.clone(), literal_text(&FieldPath::of(["spec", "values", key]), value)?)));
    let mut declared = Declarations::of_values(values.collect::<Result<_, Finding>>()?);

    let inputs = inputs.iter().map(|(name, spec)| Ok((name.clone(), Arc::new(read_input(name, spec, &declared)?))));
    declared.inputs = inputs.collect::<Result<_, Finding>>()?;
    Ok(declared)
}

fn read_input(name: &str, spec: &InputSpec, declared: &Declarations) -> Result<Input, Finding> {
    let path = FieldPath::of(["spec", "inputs", name]);
    let key = format!("{GUARDED_PREFIX}{name}");
    if !is_qualified_name(&key) {
        let remedy = "use at most 63 letters, digits and inner -, _ or ., without var.nsclass.io/";
        return Err(mistake(
            &FieldPath::of(["spec", "inputs"]),
            format!("{} is not a valid name", excerpt(name)),
            remedy,
        ));
    }

    let mut input = Input {
        name: name.to_owned(),
        keys: [Variable::NamespaceAnnotation, Variable::NamespaceLabel, Variable::TeamValue]
            .map(|place| place(key.clone())),
        kind: spec.type_.unwrap_or_default(),
        is_required: spec.required,
        default: None,
        choices: Vec::new(),
        min: None,
        max: None,
    };
    input.min = read_bound(&path.key("min"), &input, spec.min.as_ref())?;
    input.max = read_bound(&path.key("max"), &input, spec.max.as_ref())?;
    input.choices = read_choices(&path.key("enum"), &input, &spec.enum_)?;
    if let Some(written) = &spec.default {
        input.default = Some(read_default(&path.key("default"), &input, &written.0, declared)?);
    }
    Ok(input)
}

/// `input` has its `min` already when its `max` is read, so that is not smaller.
fn read_bound(path: &FieldPath, input: &Input, written: Option<&Literal>) -> Result<Option<String>, Finding> {
    let Some(written) = written else { return Ok(None) };
    if ![InputType::Integer, InputType::Quantity].contains(&input.kind) {
        return Err(mistake(path, "only an integer or a quantity can have a bound", "set the type of the input"));
    }
    let text = require_allowed(path, input, literal_text(path, written)?)?;
    if nanos(&text.as_str().into()).is_none() {
        return Err(mistake(path, "this is too large", "remove it"));
    }
    Ok(Some(text))
}

fn read_choices(path: &FieldPath, input: &Input, written: &[Literal]) -> Result<Vec<String>, Finding> {
    if input.kind == InputType::List && !written.is_empty() {
        return Err(mistake(path, "a list cannot have an enum", "remove it"));
    }
    if written.len() > MAX_DECLARATIONS {
        return Err(mistake(path, format!("an enum can have {MAX_DECLARATIONS} values"), "use fewer"));
    }
    written.iter().map(|choice| require_allowed(path, input, literal_text(path, choice)?)).collect()
}

/// The templates of a default, which gives a valid value in every namespace.
fn read_default(
    path: &FieldPath,
    input: &Input,
    written: &Value,
    declared: &Declarations,
) -> Result<Vec<Template>, Finding> {
    if input.is_required {
        return Err(mistake(path, "a required input cannot have a default", "remove one of them"));
    }

    let template = |value: &Value| default_template(path, value, declared);
    let templates = match written {
        Value::Array(elements) if input.kind == InputType::List => {
            elements.iter().take(MAX_VALUE_LENGTH + 1).map(template).collect::<Result<_, _>>()?
        }
        Value::Array(_) => return Err(mistake(path, "this is a list", "add type: list to the input")),
        single => vec![template(single)?],
    };

    let length: usize = templates.iter().map(|template| template.to_string().chars().count().max(1)).sum();
    if length > MAX_VALUE_LENGTH {
        return Err(mistake(path, format!("this has more than {MAX_VALUE_LENGTH} characters"), "shorten it"));
    }

    if written.is_array() {
        return Ok(templates);
    }
    let [single] = &templates[..] else { return Ok(templates) };
    match (single.constant(), input.kind) {
        (Some(text), InputType::List) => {
            let elements = list::split_input(&require_allowed(path, input, text)?).unwrap_or_default();
            Ok(elements.into_iter().map(Template::of_text).collect())
        }
        (Some(text), _) => require_allowed(path, input, text).map(|_| templates),
        (None, InputType::String) if input.choices.is_empty() => Ok(templates),
        (None, InputType::List) if !single.to_string().contains([',', '\n', '[']) => Ok(templates),
        (None, InputType::List) => Err(mistake(path, "this has several elements and a variable", "write a YAML list")),
        (None, _) => Err(mistake(
            path,
            "the name of a namespace may not be a valid value",
            &format!("write {}", input.allowed()),
        )),
    }
}

fn default_template(path: &FieldPath, written: &Value, declared: &Declarations) -> Result<Template, Finding> {
    let source =
        if written.is_boolean() { written.to_string() } else { literal_text(path, &Literal(written.clone()))? };
    let only_name = |template: &Template| {
        !template.is_typed() && template.variables().all(|variable| *variable == Variable::NamespaceName)
    };
    match Template::parse_with(&source, declared) {
        Ok(template) if only_name(&template) => Ok(template),
        Err(errors) if !source.contains(Input::PREFIX) => {
            Err(mistake(path, errors[0].to_string(), &errors[0].remedy(&source)))
        }
        _ => Err(mistake(path, "a default can use only text, .Values and .Namespace.Name", "correct it")),
    }
}

fn require_allowed(path: &FieldPath, input: &Input, text: String) -> Result<String, Finding> {
    if input.allows(&text) {
        return Ok(text);
    }
    Err(mistake(path, format!("the input cannot be {}", excerpt(&text)), &format!("write {}", input.allowed())))
}

fn literal_text(path: &FieldPath, literal: &Literal) -> Result<String, Finding> {
    literal.text().ok_or_else(|| mistake(path, "this is neither a string nor an integer", "put the value in quotes"))
}

fn mistake(path: &FieldPath, message: impl Into<String>, remedy: &str) -> Finding {
    Finding::of_class(Reason::ClassInvalid, path, message, remedy)
}

impl CompiledClass<'_> {
    /// Keeps the inputs that the class reads, and warns of the values and inputs that it does not.
    pub(in crate::class) fn note_declarations(&mut self, declared: &Declarations, specs: BTreeMap<String, InputSpec>) {
        let class = self.name.clone();
        self.keep_used_inputs(specs.into_iter().filter_map(|(name, spec)| {
            Some(UsedInput {
                class: class.clone(),
                input: declared.inputs.get(&name)?.clone(),
                description: spec.description,
            })
        }));

        // A template with an error may be meant to read them.
        if self.errors().next().is_some() {
            return;
        }
        let unread_values = declared.unread_values().map(|key| ("values", key));
        let unread_inputs =
            declared.inputs.keys().filter(|name| self.inputs.iter().all(|used| used.input.name != **name));
        for (field, name) in unread_values.chain(unread_inputs.map(|name| ("inputs", name))) {
            let unread = mistake(
                &FieldPath::of(["spec", field, name]),
                "nothing in this class reads it, so it has no effect",
                "use it, or remove it",
            );
            self.findings.push(Finding { severity: Severity::Warning, ..unread });
        }
    }
}
