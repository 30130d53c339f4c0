//! Reads the CEL expressions of a `GeneratingPolicy`.
//!
//! Each expression becomes a [`Term`], which a class can write as a template:
//!
//! ```text
//! object.metadata.name + "-quota"   becomes   {{ .Namespace.Name }}-quota
//! ```

use std::collections::BTreeMap;

use cel::{
    IdedExpr,
    common::ast::{CallExpr, ComprehensionExpr, EntryExpr, Expr, LiteralValue, operators as op},
    parser::Parser,
};
use nsclass_shared::class::parse::template::Variable;
use serde_json::{Value, json};

use super::{
    condition::Condition,
    items::copy_manifest,
    term::{Term, Test},
};

const MAX_DEPTH: u16 = 48;

/// The names that expressions can use.
pub(super) type Names = BTreeMap<String, Term>;

/// `None` if a class cannot give the result. `generator.Apply` gives the list of its arguments.
pub(super) fn read(text: &str, names: &Names) -> Option<Term> {
    let parsed = Parser::new().enable_optional_syntax(true).max_recursion_depth(MAX_DEPTH).parse(text).ok()?;
    evaluate(&parsed, names, MAX_DEPTH)?.bounded()
}

/// Why a rule with such an expression is not imported.
pub(super) fn unknown(what: &str) -> String {
    format!("a class cannot evaluate {what}; use only literals and the metadata of the namespace")
}

fn evaluate(expression: &IdedExpr, names: &Names, depth: u16) -> Option<Term> {
    let depth = depth.checked_sub(1)?;
    let term_of = |expression| evaluate(expression, names, depth);

    match &expression.expr {
        Expr::Literal(value) => Term::literal(&literal(value)?),
        Expr::Ident(name) => names.get(name).cloned(),
        // This is `has(operand.field)`.
        Expr::Select(select) if select.test => exists(&term_of(&select.operand)?.field(&select.field)?),
        Expr::Select(select) => term_of(&select.operand)?.field(&select.field),
        Expr::List(list) if list.optional_indices.is_empty() => {
            list.elements.iter().map(term_of).collect::<Option<_>>().map(Term::List)
        }
        Expr::Map(map) => {
            let entries = map.entries.iter().map(|entry| match &entry.expr {
                EntryExpr::MapEntry(entry) if !entry.optional => {
                    let key = term_of(&entry.key)?.texts()?.pop()?;
                    Some((key, term_of(&entry.value)?))
                }
                _ => None,
            });
            entries.collect::<Option<_>>().map(Term::Map)
        }
        Expr::Call(call) => evaluate_call(call, names, depth),
        // A macro inside of another one would multiply the work.
        Expr::Comprehension(comprehension)
            if comprehension.iter_var2.is_none() && !names.contains_key(&comprehension.accu_var) =>
        {
            unrolled(comprehension, names.clone(), depth)
        }
        _ => None,
    }
}

fn evaluate_call(expression: &CallExpr, names: &Names, depth: u16) -> Option<Term> {
    let mut function = expression.func_name.clone();
    let mut arguments = Vec::new();
    if let Some(target) = &expression.target {
        match &target.expr {
            // In `generator.Apply(…)`, the target is a library of Kyverno, and not a value.
            Expr::Ident(library) if !names.contains_key(library) => {
                function = format!("{library}.{}", function.to_lowercase());
            }
            _ => arguments.push(evaluate(target, names, depth)?),
        }
    }
    for argument in &expression.args {
        arguments.push(evaluate(argument, names, depth)?);
    }

    call(&function, &arguments)
}

/// A macro such as `exists` or `map`, on a list of known length.
fn unrolled(comprehension: &ComprehensionExpr, mut names: Names, depth: u16) -> Option<Term> {
    let Term::List(elements) = evaluate(&comprehension.iter_range, &names, depth)? else { return None };
    let initial_value = evaluate(&comprehension.accu_init, &names, depth)?;
    names.insert(comprehension.accu_var.clone(), initial_value);

    for element in elements {
        names.insert(comprehension.iter_var.clone(), element);
        let next_value = evaluate(&comprehension.loop_step, &names, depth)?.bounded()?;
        names.insert(comprehension.accu_var.clone(), next_value);
    }

    evaluate(&comprehension.result, &names, depth)
}

fn literal(value: &LiteralValue) -> Option<Value> {
    Some(match value {
        LiteralValue::String(text) => json!(text.inner()),
        LiteralValue::Int(number) => json!(number.inner()),
        LiteralValue::Double(number) => json!(number.inner()),
        LiteralValue::Boolean(holds) => json!(holds.inner()),
        LiteralValue::Null => Value::Null,
        LiteralValue::Bytes(_) | LiteralValue::UInt(_) => return None,
    })
}

fn exists(field: &Term) -> Option<Term> {
    let yes = match field {
        Term::Variable(Variable::NamespaceLabel(key), None, _) => Condition::exists(key),
        Term::Keys(".Namespace.Labels.") => Condition::constant(true),
        _ => return None,
    };
    Some(Term::Test(Test { no: yes.not().ok()?, yes }))
}

/// The target of a method is its first argument.
fn call(function: &str, arguments: &[Term]) -> Option<Term> {
    use Term::{Joined, Keys, List, Text};
    match (function, arguments) {
        ("dyn", [term]) => Some(term.clone()),
        (op::ADD, [List(a), List(b)]) => Some(List([&a[..], b].concat())),
        ("string", [_]) | (op::ADD, [Text(_) | Joined(_) | Term::Variable(..), _]) => {
            Some(Term::joined(arguments.to_vec()))
        }
        (op::INDEX | op::OPT_INDEX | op::OPT_SELECT, [term, Text(key)]) => term.field(key),
        ("orValue", [term, default]) => term.clone().or(default, false),
        ("replace", [term, rest @ ..]) if rest.len() == 2 => term.piped("replace", rest),
        ("lowerAscii", [term]) => term.piped("lower", &[]),
        ("upperAscii", [term]) => term.piped("upper", &[]),
        (op::IN, [Text(key), keys @ Keys(_)]) => exists(&keys.field(key)?),
        (op::EQUALS, [term, texts @ Text(_)] | [texts @ Text(_), term]) | (op::IN, [term, texts @ List(_)]) => {
            term.is_one_of(texts)
        }
        (op::NOT_EQUALS, _) => call(op::LOGICAL_NOT, &[call(op::EQUALS, arguments)?]),
        ("startsWith", [term, text @ Text(_)]) => term.starts_with(text),
        ("endsWith", [term, text @ Text(_)]) => term.ends_with(text),
        ("contains", [term, text @ Text(_)]) => term.contains(text),
        (op::LOGICAL_NOT, [term]) => Some(Term::Test(term.as_test()?.not())),
        (op::LOGICAL_AND, [a, b]) => a.as_test()?.and(&b.as_test()?).map(Term::Test),
        (op::LOGICAL_OR, [a, b]) => {
            let neither = a.as_test()?.not().and(&b.as_test()?.not())?;
            Some(Term::Test(neither.not()))
        }
        (op::CONDITIONAL, [test, yes, no]) => Some(Term::Choice(test.as_test()?, Box::new([yes.clone(), no.clone()]))),
        ("generator.apply", [_, _]) => Some(List(arguments.to_vec())),
        ("resource.get", [Text(version), Text(resource), Text(namespace), Text(name)]) if version == "v1" => {
            let kind = match resource.as_str() {
                "secrets" => "Secret",
                "configmaps" => "ConfigMap",
                _ => return None,
            };
            Term::literal(&copy_manifest(kind, name, namespace, name).ok()?)
        }
        _ => None,
    }
}
