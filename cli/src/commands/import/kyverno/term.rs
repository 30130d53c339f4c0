//! The value of an expression in a policy, as far as it is known without a namespace. Both languages of Kyverno, CEL
//! and `JMESPath`, are evaluated to a [`Term`]. A method returns `None` if a class cannot express the result.

use std::collections::BTreeMap;

use nsclass_shared::{
    class::{
        budget::MAX_CLASS_BYTES,
        parse::template::{OPEN, Variable},
    },
    names::NAMESPACE_NAME_LABEL,
};
use serde_json::{Value, json};
use wildmatch::WildMatch;

use super::condition::{Condition, WILDCARDS};

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Term {
    Text(String),
    /// A number, a boolean or null.
    Scalar(Value),
    /// A variable of a class, its default, and the functions that it is piped through, such as `trunc 3`.
    Variable(Variable, Option<Fallback>, Vec<String>),
    /// Texts and variables, one after the other.
    Joined(Vec<Term>),
    List(Vec<Term>),
    Map(BTreeMap<String, Term>),
    /// All labels or all annotations. It holds the prefix of their variables, such as `.Namespace.Labels.`.
    Keys(&'static str),
    /// The list in a label or an annotation.
    Elements(Variable),
    Test(Test),
    /// The first term where the test holds, and the second where it does not.
    Choice(Test, Box<[Term; 2]>),
}

/// The value of a missing variable.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Fallback {
    text: String,
    replaces_empty: bool,
    /// Unless it is made part of a text, Kyverno writes a number or a boolean, which our variables never are.
    is_text: bool,
}

/// The namespaces in which a test is true, and those in which it is false.
///
/// A namespace that lacks the tested label can be in neither set. Kyverno gets an error there, and generates nothing.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Test {
    pub(super) yes: Condition,
    pub(super) no: Condition,
}

impl Test {
    pub(super) fn constant(holds: bool) -> Self {
        Self { yes: Condition::constant(holds), no: Condition::constant(!holds) }
    }

    pub(super) fn not(self) -> Self {
        Self { yes: self.no, no: self.yes }
    }

    pub(super) fn and(&self, other: &Self) -> Option<Self> {
        Some(Self { yes: self.yes.and(&other.yes).ok()?, no: self.no.or(&other.no).ok()? })
    }
}

impl Term {
    pub(super) fn variable(variable: Variable) -> Self {
        Self::Variable(variable, None, Vec::new())
    }

    fn map<const N: usize>(fields: [(&str, Self); N]) -> Self {
        Self::Map(fields.map(|(key, term)| (key.to_owned(), term)).into())
    }

    pub(super) fn namespace() -> Self {
        let metadata = Self::map([
            ("name", Self::variable(Variable::NamespaceName)),
            ("uid", Self::variable(Variable::NamespaceUid)),
            ("labels", Self::Keys(".Namespace.Labels.")),
            ("annotations", Self::Keys(".Namespace.Annotations.")),
        ]);
        Self::map([("kind", Self::Text("Namespace".to_owned())), ("metadata", metadata)])
    }

    /// The request that creates a namespace. It has the name in two fields.
    pub(super) fn request() -> Self {
        let name = Self::variable(Variable::NamespaceName);
        let operation = Self::Text("CREATE".to_owned());
        Self::map([
            ("name", name.clone()),
            ("namespace", name),
            ("operation", operation),
            ("object", Self::namespace()),
        ])
    }

    /// Converts JSON to a term. `convert_text` converts each string, which can have expressions in it.
    pub(super) fn of(value: &Value, convert_text: &dyn Fn(&str) -> Result<Self, String>) -> Result<Self, String> {
        let convert_field = |(key, value): (&String, _)| match convert_text(key) {
            Ok(Self::Text(key)) => Ok((key, Self::of(value, convert_text)?)),
            _ => Err(format!("the key {key} has a variable, but in a class only values can have variables")),
        };

        match value {
            Value::String(string) => convert_text(string),
            Value::Array(list) => {
                list.iter().map(|element| Self::of(element, convert_text)).collect::<Result<_, _>>().map(Self::List)
            }
            Value::Object(map) => map.iter().map(convert_field).collect::<Result<_, _>>().map(Self::Map),
            scalar => Ok(Self::Scalar(scalar.clone())),
        }
    }

    pub(super) fn literal(value: &Value) -> Option<Self> {
        Self::of(value, &|text| Ok(Self::Text(text.to_owned()))).ok()
    }

    /// `None` if it is too large for a class. Terms that are built from each other can double with every step.
    pub(super) fn bounded(self) -> Option<Self> {
        (format!("{self:?}").len() <= MAX_CLASS_BYTES).then_some(self)
    }

    pub(super) fn field(&self, name: &str) -> Option<Self> {
        match self {
            Self::Map(fields) => fields.get(name).cloned(),
            Self::Keys(prefix) => Variable::parse(&format!("{prefix}{name}")).ok().map(Self::variable),
            _ => None,
        }
    }

    /// The constant, as it is written inside of a longer text.
    fn constant(&self) -> Option<String> {
        match self {
            Self::Text(text) => Some(text.clone()),
            Self::Scalar(value) if !value.is_null() => Some(value.to_string()),
            _ => None,
        }
    }

    pub(super) fn joined(parts: Vec<Self>) -> Self {
        match parts.iter().map(Self::constant).collect::<Option<String>>() {
            Some(text) => Self::Text(text),
            None => Self::Joined(parts.into_iter().map(Self::into_text).collect()),
        }
    }

    /// A variable whose default is written as text.
    pub(super) fn into_text(mut self) -> Self {
        if let Self::Variable(_, Some(fallback), _) = &mut self {
            fallback.is_text = true;
        }
        self
    }

    /// Gives a variable the default `other`. A term that cannot be missing stays as it is.
    pub(super) fn or(self, other: &Self, replaces_empty: bool) -> Option<Self> {
        match self {
            Self::Variable(variable, None, functions) if functions.is_empty() => {
                let is_text = matches!(other, Self::Text(_));
                let fallback = Fallback { text: other.constant()?, replaces_empty, is_text };
                Some(Self::Variable(variable, Some(fallback), functions))
            }
            Self::Text(ref text) if !text.is_empty() => Some(self),
            Self::Keys(_) if *other == Self::map([]) => Some(self),
            _ => None,
        }
    }

    /// Pipes a variable through a function of class templates, such as `lower`.
    pub(super) fn piped(&self, function: &str, arguments: &[Self]) -> Option<Self> {
        let Self::Variable(variable, fallback, functions) = self else { return None };

        let mut call = vec![function.to_owned()];
        for argument in arguments {
            call.push(match argument {
                Self::Text(text) => json!(text).to_string(),
                Self::Scalar(number) => number.as_u64()?.to_string(),
                _ => return None,
            });
        }

        let mut functions = functions.clone();
        functions.push(call.join(" "));
        Some(Self::Variable(variable.clone(), fallback.clone(), functions))
    }

    /// The list in a variable. Its default can only be the text for an empty list.
    pub(super) fn elements(&self, empty: &str) -> Option<Self> {
        let Self::Variable(variable, fallback, functions) = self else { return None };
        let is_plain = functions.is_empty() && fallback.as_ref().is_none_or(|fallback| fallback.text == empty);
        is_plain.then(|| Self::Elements(variable.clone()))
    }

    /// One text, or those of a list.
    pub(super) fn texts(&self) -> Option<Vec<String>> {
        let list = if let Self::List(list) = self { list } else { std::slice::from_ref(self) };
        list.iter().map(|element| if let Self::Text(text) = element { Some(text.clone()) } else { None }).collect()
    }

    /// Whether it matches one of the patterns. Only the name and labels can be tested.
    pub(super) fn matches(&self, patterns: &[String]) -> Option<Test> {
        match self {
            Self::Text(text) => Some(Test::constant(matches_any(text, patterns))),
            Self::Variable(_, _, functions) if !functions.is_empty() => None,
            Self::Variable(Variable::NamespaceName, ..) => label_test(NAMESPACE_NAME_LABEL, None, patterns).ok(),
            Self::Variable(Variable::NamespaceLabel(key), fallback, _) => {
                label_test(key, fallback.as_ref(), patterns).ok()
            }
            _ => None,
        }
    }

    pub(super) fn is_one_of(&self, texts: &Self) -> Option<Self> {
        self.matches_between("", texts, "")
    }

    pub(super) fn starts_with(&self, text: &Self) -> Option<Self> {
        self.matches_between("", text, "*")
    }

    pub(super) fn ends_with(&self, text: &Self) -> Option<Self> {
        self.matches_between("*", text, "")
    }

    pub(super) fn contains(&self, text: &Self) -> Option<Self> {
        self.matches_between("*", text, "*")
    }

    /// Tests for one of the texts, with the patterns `before` and `after` around it.
    fn matches_between(&self, before: &str, texts: &Self, after: &str) -> Option<Self> {
        let mut patterns = Vec::new();
        for text in texts.texts()? {
            // A pattern cannot match a literal `*` or `?`.
            if text.contains(WILDCARDS) {
                return None;
            }
            patterns.push(format!("{before}{text}{after}"));
        }
        self.matches(&patterns).map(Self::Test)
    }

    pub(super) fn as_test(&self) -> Option<Test> {
        match self {
            Self::Test(test) => Some(test.clone()),
            Self::Scalar(value) => value.as_bool().map(Test::constant),
            _ => None,
        }
    }

    /// How a class writes it.
    pub(super) fn manifest(&self) -> Option<Value> {
        Some(match self {
            Self::Text(text) => json!(text.replace(OPEN, r#"{{ "{{" }}"#)),
            Self::Scalar(value) => value.clone(),
            Self::Variable(variable, fallback, functions) => {
                let mut steps = vec![variable.to_string()];
                // Only a variable with a key, such as a label, can be missing and needs its default.
                if let Some(fallback) = fallback
                    && variable.key().is_some()
                {
                    if !fallback.is_text {
                        return None;
                    }
                    steps.push(format!("default {}", json!(fallback.text)));
                }
                steps.extend_from_slice(functions);
                json!(format!("{{{{ {} }}}}", steps.join(" | ")))
            }
            Self::Joined(parts) => {
                let text = |part: &Self| part.manifest()?.as_str().map(str::to_owned).or_else(|| part.constant());
                json!(parts.iter().map(text).collect::<Option<String>>()?)
            }
            Self::List(list) => list.iter().map(Self::manifest).collect::<Option<_>>()?,
            Self::Map(map) => {
                map.iter().map(|(key, term)| Some((key.clone(), term.manifest()?))).collect::<Option<_>>()?
            }
            Self::Keys(_) | Self::Elements(_) | Self::Test(_) | Self::Choice(..) => return None,
        })
    }
}

fn matches_any(text: &str, patterns: &[String]) -> bool {
    patterns.iter().any(|pattern| WildMatch::new(pattern).matches(text))
}

/// Tests whether a label, or else its fallback, matches one of the patterns.
fn label_test(key: &str, fallback: Option<&Fallback>, patterns: &[String]) -> Result<Test, String> {
    let empty_is_missing = fallback.is_some_and(|fallback| fallback.replaces_empty);
    let any_value = if empty_is_missing { "?*" } else { "*" };
    let has_value = Condition::matches(key, &[any_value.to_owned()])?;

    let yes = has_value.and(&Condition::matches(key, patterns)?)?;
    let no = has_value.and(&yes.not()?)?;

    // The namespaces without a value get the same answer as the fallback.
    Ok(match fallback {
        None => Test { yes, no },
        Some(fallback) if matches_any(&fallback.text, patterns) => Test { yes: no.not()?, no },
        Some(_) => Test { no: yes.not()?, yes },
    })
}
