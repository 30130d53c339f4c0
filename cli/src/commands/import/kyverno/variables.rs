//! Reads the variables of a `ClusterPolicy`, which are `JMESPath` expressions.
//!
//! ```text
//! {{ request.object.metadata.name }}   becomes   {{ .Namespace.Name }}
//! {{ to_upper(request.name) }}         becomes   {{ .Namespace.Name | upper }}
//! ```

use std::collections::BTreeMap;

use jmespath::ast::{Ast, Comparator};
use nsclass_shared::class::parse::template::{CLOSE, OPEN, Variable};
use serde_json::{Value, json};

use super::term::Term;

/// The parser calls itself for each level, so the length limits its depth.
const MAX_EXPRESSION: usize = 500;

/// The names that expressions can use. A name whose value a class cannot express is left out, so that a rule is
/// refused only if it uses that name.
#[derive(Clone)]
pub(super) struct Context(BTreeMap<String, Term>);

impl Context {
    pub(super) fn new() -> Self {
        Self([("request".to_owned(), Term::request())].into())
    }

    /// Defines a name. `None` hides an earlier definition.
    pub(super) fn with(mut self, name: &str, term: Option<Term>) -> Self {
        self.0.remove(name);
        self.0.extend(term.map(|term| (name.to_owned(), term)));
        self
    }

    /// Adds the entries of a field `context`.
    pub(super) fn with_entries(mut self, entries: &[Value]) -> Self {
        for entry in entries {
            let term = self.entry(&entry["variable"]).and_then(Term::bounded);
            self = self.with(entry["name"].as_str().unwrap_or_default(), term);
        }
        self
    }

    fn entry(&self, variable: &Value) -> Option<Term> {
        let term = match (variable.get("value"), variable["jmesPath"].as_str()) {
            (Some(value), Some(path)) => evaluate(&parse(path)?, &self.term(value).ok()?)?,
            (Some(value), None) => self.term(value).ok()?,
            (None, path) => self.expression(path?).ok()?,
        };
        let Some(default) = variable.get("default") else { return Some(term) };
        term.or(&self.term(default).ok()?, false)
    }

    /// Translates every string in a manifest, or names the first variable that a class does not have.
    pub(super) fn in_value(&self, value: &Value) -> Result<Value, String> {
        let written = |text: &str| {
            let term = self.text(text)?;
            if term.manifest().is_some() { Ok(term) } else { Err(unknown(text.trim_matches(['{', '}', ' ']))) }
        };
        Ok(Term::of(value, &written)?.manifest().unwrap_or_default())
    }

    pub(super) fn in_text(&self, text: &str) -> Result<String, String> {
        self.in_value(&json!(text))?.as_str().map(str::to_owned).ok_or_else(|| format!("{text} does not give a string"))
    }

    pub(super) fn term(&self, value: &Value) -> Result<Term, String> {
        Term::of(value, &|text| self.text(text))
    }

    pub(super) fn expression(&self, text: &str) -> Result<Term, String> {
        parse(text).and_then(|ast| evaluate(&ast, &Term::Map(self.0.clone()))).ok_or_else(|| unknown(text))
    }

    /// Reads a string with expressions in `{{ }}`. An expression that is the whole string keeps its type.
    fn text(&self, text: &str) -> Result<Term, String> {
        let text = without_escapes(text)?;
        let mut rest = text.as_str();
        let mut parts = Vec::new();
        while let Some((before, after)) = rest.split_once(OPEN) {
            if let Some(before) = before.strip_suffix('\\') {
                // Kyverno leaves these braces as they are.
                parts.push(Term::Text(format!("{before}{OPEN}")));
                rest = after;
                continue;
            }
            let end = end_of_expression(after).ok_or("a variable is too long, or not closed")?;
            parts.extend([Term::Text(before.to_owned()), self.expression(after[..end].trim())?]);
            rest = &after[end + CLOSE.len()..];
        }
        parts.push(Term::Text(rest.to_owned()));
        parts.retain(|part| *part != Term::Text(String::new()));
        Ok(if parts.len() == 1 { parts.remove(0) } else { Term::joined(parts) })
    }
}

/// The offset of the `}}` that closes an expression, which can have other expressions in it. `text` begins after `{{`.
fn end_of_expression(text: &str) -> Option<usize> {
    for (inner_closed, (offset, _)) in text.match_indices(CLOSE).enumerate() {
        if offset > MAX_EXPRESSION {
            break;
        }
        let inner_opened = text[..offset].matches(OPEN).count();
        if inner_opened == inner_closed {
            return Some(offset);
        }
    }
    None
}

/// Kyverno reads `$(…)` without a space in it as a reference to another field, unless a backslash is before it.
fn without_escapes(text: &str) -> Result<String, String> {
    let mut plain = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once("$(") {
        let is_reference =
            after.chars().skip(1).take_while(|character| *character != ' ').any(|character| character == ')');
        let before = if is_reference { before.strip_suffix('\\') } else { Some(before) };
        plain +=
            before.ok_or("it refers to another field with $(…); write the value itself, or \\$(…) for the text")?;
        plain += "$(";
        rest = after;
    }
    Ok(plain + rest)
}

fn parse(text: &str) -> Option<Ast> {
    // Read a nested expression, as in `to_upper('{{ request.name }}')`, as a plain argument.
    let text = text.replace("'{{", "(").replace("}}'", ")");
    if text.len() > MAX_EXPRESSION || text.contains(OPEN) {
        return None;
    }
    jmespath::parse(&text).ok()
}

fn evaluate(ast: &Ast, current: &Term) -> Option<Term> {
    let all = |list: &[Ast]| list.iter().map(|element| evaluate(element, current)).collect::<Option<Vec<_>>>();
    match ast {
        Ast::Identity { .. } => Some(current.clone()),
        Ast::Field { name, .. } => current.field(name),
        Ast::Literal { value, .. } => Term::literal(&json!(value)),
        Ast::Subexpr { lhs, rhs, .. } => evaluate(rhs, &evaluate(lhs, current)?),
        Ast::Or { lhs, rhs, .. } => evaluate(lhs, current)?.or(&evaluate(rhs, current)?, true),
        Ast::MultiList { elements, .. } => Term::List(all(elements)?).bounded(),
        Ast::Function { name, args, .. } => call(name, &all(args)?),
        Ast::Projection { lhs, rhs, .. } => filtered(evaluate(lhs, current)?, rhs),
        _ => None,
    }
}

/// A list after a filter that leaves out some texts.
fn filtered(list: Term, filter: &Ast) -> Option<Term> {
    let Ast::Condition { predicate, then, .. } = filter else { return None };
    if !matches!(**then, Ast::Identity { .. }) {
        return None;
    }
    let texts = left_out(predicate)?;
    match &list {
        // A class leaves out empty elements anyway.
        Term::Elements(_) if texts.iter().all(String::is_empty) => Some(list),
        // A label cannot have a comma, so it is its only element.
        Term::Elements(label @ Variable::NamespaceLabel(_)) => {
            let is_left_out = Term::variable(label.clone()).is_one_of(&Term::literal(&json!(texts))?)?.as_test()?;
            Some(Term::Choice(is_left_out.not(), Box::new([list, Term::List(Vec::new())])))
        }
        _ => None,
    }
}

/// The texts in `@ != 'a' && @ != 'b'`.
fn left_out(predicate: &Ast) -> Option<Vec<String>> {
    match predicate {
        Ast::And { lhs, rhs, .. } => Some([left_out(lhs)?, left_out(rhs)?].concat()),
        Ast::Comparison { comparator: Comparator::NotEqual, lhs, rhs, .. } => match (&**lhs, &**rhs) {
            (Ast::Identity { .. }, Ast::Literal { value, .. }) => Some(vec![value.as_string()?.clone()]),
            _ => None,
        },
        _ => None,
    }
}

fn call(function: &str, arguments: &[Term]) -> Option<Term> {
    let (first, rest) = arguments.split_first()?;
    match (function, first, rest) {
        ("to_string", Term::Text(_) | Term::Variable(..), []) => Some(first.clone().into_text()),
        ("to_lower", _, []) => first.piped("lower", rest),
        ("to_upper", _, []) => first.piped("upper", rest),
        ("base64_encode", _, []) => first.piped("b64enc", rest),
        ("sha256", _, []) => first.piped("sha256sum", rest),
        ("replace_all", _, [_, _]) => first.piped("replace", rest),
        ("trim_prefix", _, [_]) => first.piped("trimPrefix", rest),
        ("truncate", _, [_]) => first.piped("trunc", rest),
        ("starts_with", _, [text @ Term::Text(_)]) => first.starts_with(text),
        ("ends_with", _, [text @ Term::Text(_)]) => first.ends_with(text),
        ("contains", Term::List(_), [element]) => element.is_one_of(first),
        ("contains", _, [text @ Term::Text(_)]) => first.contains(text),
        ("split", Term::Text(text), [Term::Text(by)]) if !by.is_empty() => Term::literal(&text.split(by).collect()),
        ("split", _, [Term::Text(by)]) if by == "," => first.elements(""),
        ("parse_json", Term::Text(text), []) => Term::literal(&serde_json::from_str(text).ok()?),
        ("parse_json", _, []) => first.elements("[]"),
        _ => None,
    }
}

fn unknown(expression: &str) -> String {
    let remedy = if expression.contains("request.userInfo") || expression.contains("serviceAccount") {
        "write the user into a guarded annotation of the namespace, such as var.nsclass.io/owner, and use \
         {{ .Namespace.Annotations.var.nsclass.io/owner }}"
    } else if expression.contains("|| `") {
        "its variables are always text, so write a default in single quotes, or one rule for each value"
    } else {
        "use a label or an annotation of the namespace"
    };
    format!("a class has no variable for {OPEN}{expression}{CLOSE}; {remedy}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c90_variables_with_a_counterpart_are_translated() {
        for (theirs, ours) in [
            ("plain", "plain"),
            ("{{ to_upper('{{ request.name }}') | truncate(@, `3`) }}", "{{ .Namespace.Name | upper | trunc 3 }}"),
            ("{{ replace_all(request.name, '-', '_') }}", r#"{{ .Namespace.Name | replace "-" "_" }}"#),
            ("{{request.object.metadata.name}}", "{{ .Namespace.Name }}"),
            ("a-{{ request.namespace }}-{{request.name}}", "a-{{ .Namespace.Name }}-{{ .Namespace.Name }}"),
            ("{{ request.object.metadata.labels.team }}", "{{ .Namespace.Labels.team }}"),
            (r#"{{request.object.metadata.labels."a.io/team"}}"#, "{{ .Namespace.Labels.a.io/team }}"),
            (
                "{{request.object.metadata.annotations.x || 'it\"s'}}",
                r#"{{ .Namespace.Annotations.x | default "it\"s" }}"#,
            ),
            ("{{ request.object.metadata.labels.x || `\"1\"` }}", r#"{{ .Namespace.Labels.x | default "1" }}"#),
            (r"\$(POD) \$(date +%s) $(date +%s) \\$(A)", r"$(POD) \$(date +%s) $(date +%s) \$(A)"),
            ("n={{ request.object.metadata.labels.x || `1` }}", r#"n={{ .Namespace.Labels.x | default "1" }}"#),
            (r"\{{ .Values.x }}", r#"{{ "{{" }} .Values.x }}"#),
        ] {
            assert_eq!(Context::new().in_text(theirs).as_deref(), Ok(ours), "{theirs}");
        }
    }

    #[test]
    fn c90_other_variables_are_named() {
        for text in [
            "{{ element }}",
            "{{ time_now() }}",
            "{{ request.object.metadata.labels.a.b }}",
            "{{ request[99999999999] }}",
            "{{ request.object.metadata.labels }}",
            "{{ request.name || other }}",
            "{{ request.object.metadata.labels.x || `1` }}",
            "{{ request.object.metadata.labels.x || `false` }}",
        ] {
            let error = Context::new().in_text(text).unwrap_err();
            assert!(error.contains(&text.replace("{{ ", "{{").replace(" }}", "}}")), "{error}");
        }
    }
}
