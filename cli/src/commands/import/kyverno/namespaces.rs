//! The new namespaces that a rule of a `ClusterPolicy` is for.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use nsclass_shared::names::NAMESPACE_NAME_LABEL;
use serde_json::Value;
use wildmatch::WildMatch;

use super::condition::Condition;
use super::fields::is_empty;
use super::policy::{Filter, Filters, RuleSpec};
use super::term::{Term, Test};
use super::variables::Context;

/// The namespaces that trigger a rule, or why label selectors cannot express them.
pub(super) fn triggering(rule: &RuleSpec) -> Result<Condition, String> {
    filtered(&rule.matches)?.and(&filtered(&rule.exclude)?.not()?)
}

/// Whether namespaces trigger a rule, perhaps among other kinds.
pub(super) fn is_for_namespaces(rule: &RuleSpec) -> bool {
    let Filters { any, all, only } = &rule.matches;
    any.iter().chain(all).chain([only]).any(has_namespaces)
}

fn has_namespaces(filter: &Filter) -> bool {
    let forms = ["Namespace", "v1/Namespace", "/v1/Namespace"];
    filter.resources.kinds.iter().any(|kind| forms.iter().any(|form| WildMatch::new(kind).matches(form)))
}

fn filtered(Filters { any, all, only }: &Filters) -> Result<Condition, String> {
    match (any.is_empty(), all.is_empty(), *only == Filter::default()) {
        (true, true, _) => criteria(only),
        (false, true, true) => Condition::any(any.iter().map(criteria)),
        (true, false, true) => Condition::all(all.iter().map(criteria)),
        _ => Err("it has several of any, all and resources side by side; use one of them".to_owned()),
    }
}

fn criteria(filter: &Filter) -> Result<Condition, String> {
    let Filter { resources, roles, cluster_roles, subjects } = filter;
    let lacks = |operation: &str| {
        !resources.operations.is_empty() && !resources.operations.iter().any(|listed| listed == operation)
    };
    if *filter == Filter::default()
        || !(resources.kinds.is_empty() || has_namespaces(filter))
        || (lacks("CREATE") && lacks("UPDATE"))
    {
        return Ok(Condition::constant(false));
    }
    let refusals = [
        (
            !(roles.is_empty() && cluster_roles.is_empty() && subjects.is_empty()),
            "it depends on the user who creates the namespace, but a class is for every namespace with its label; \
             set a guarded label on the namespaces that are meant",
        ),
        (
            !is_empty(&resources.annotations),
            "it matches annotations, but a class selects namespaces by labels; use a guarded label",
        ),
        (lacks("CREATE"), "it has the operation UPDATE without CREATE, but a class does not wait for an update"),
    ];
    if let Some((_, why)) = refusals.iter().find(|(applies, _)| *applies) {
        return Err((*why).to_owned());
    }
    let name = Vec::from_iter(Some(resources.name.clone()).filter(|name| !name.is_empty()));
    let names = [&name, &resources.names, &resources.namespaces].into_iter().filter(|names| !names.is_empty());
    Condition::all(
        names
            .map(|names| Condition::matches(NAMESPACE_NAME_LABEL, names))
            .chain(resources.selector.iter().map(selected)),
    )
}

/// The namespaces that a selector matches. Only the values of `matchLabels` can be patterns.
pub(super) fn selected(selector: &LabelSelector) -> Result<Condition, String> {
    nsclass_shared::scope::Selector::compile(&LabelSelector { match_labels: None, ..selector.clone() })
        .map_err(|error| error.to_string())?;
    let labels =
        selector.match_labels.iter().flatten().map(|(key, value)| Condition::matches(key, std::slice::from_ref(value)));
    let expressions = selector.match_expressions.iter().flatten().map(|expression| {
        let has = match expression.values.as_deref() {
            None | Some([]) => Condition::exists(&expression.key),
            Some(values) => Condition::matches(&expression.key, values)?,
        };
        if expression.operator.contains("Not") { has.not() } else { Ok(has) }
    });
    Condition::all(labels.chain(expressions))
}

/// The namespaces that meet preconditions when they are created.
pub(super) fn meeting(preconditions: &Value, context: &Context) -> Result<Condition, String> {
    let tests = |list: &Value| {
        let list: Option<Vec<Value>> =
            serde_json::from_value(list.clone()).map_err(|error| format!("preconditions: {error}"))?;
        let why = |precondition: &Value| {
            let [key, operator] = ["key", "operator"].map(|field| {
                precondition[field].as_str().map_or_else(|| precondition[field].to_string(), str::to_owned)
            });
            format!(
                "a class cannot evaluate the precondition {key} {operator}; compare the name or a guarded label with strings"
            )
        };
        list.iter()
            .flatten()
            .map(|precondition| test(precondition, context).ok_or_else(|| why(precondition)))
            .collect::<Result<Vec<_>, _>>()
    };
    let is_grouped =
        preconditions.as_object().is_some_and(|groups| groups.keys().all(|key| key == "any" || key == "all"));
    let all = tests(if is_grouped { &preconditions["all"] } else { preconditions })?;
    // Kyverno stops at the first test that holds or fails.
    let none = Condition::constant(preconditions["any"].is_null());
    let any = tests(&preconditions["any"])?.iter().try_rfold(none, |later, test| test.yes.or(&test.no.and(&later)?));
    Condition::all(all.into_iter().map(|test| Ok(test.yes)).chain([any]))
}

fn test(precondition: &Value, context: &Context) -> Option<Test> {
    let key = context.term(&precondition["key"]).ok()?;
    let value = context.term(&precondition["value"]).ok()?;
    let operator = precondition["operator"].as_str()?.to_lowercase();
    let test = match (operator.replacen("not", "", 1).as_str(), &key, &value) {
        ("equal" | "equals", Term::Test(test), Term::Scalar(Value::Bool(true))) => test.clone(),
        ("equal" | "equals", Term::Test(test), Term::Scalar(Value::Bool(false))) => test.clone().not(),
        // Kyverno reads such a string as a list or as a range.
        ("in" | "anyin" | "allin", _, Term::Text(text))
            if text.starts_with(|c: char| c == '[' || c.is_ascii_digit()) =>
        {
            return None;
        }
        ("equal" | "equals", _, Term::Text(_)) | ("in" | "anyin" | "allin", ..) => key.matches(&value.texts()?)?,
        _ => return None,
    };
    Some(if operator.contains("not") { test.not() } else { test })
}
