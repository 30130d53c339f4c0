//! Converts a `GeneratingPolicy`, which is one rule.

use k8s_openapi::api::admissionregistration::v1::{MatchResources, NamedRuleWithOperations};
use serde::Deserialize;
use serde_json::Value;

use super::cel::{self, Names};
use super::condition::Condition;
use super::fields;
use super::items::{Items, OWN_NAMESPACE, elsewhere, without_namespace};
use super::namespaces::selected;
use super::term::Term;

pub(super) const OTHER_TRIGGER: &str = "namespaces do not trigger it, and a class creates objects only for namespaces";

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Spec {
    match_constraints: MatchResources,
    match_conditions: Vec<Expression>,
    variables: Vec<Expression>,
    generate: Vec<Expression>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Expression {
    #[serde(default)]
    name: String,
    expression: String,
}

/// The namespaces that trigger the policy, and its items.
pub(super) fn convert(spec: &Value) -> Result<(Condition, Items), String> {
    fields::check(spec, "GeneratingPolicy", "spec")?;
    let spec = Spec::deserialize(spec).map_err(|error| format!("spec: {error}"))?;
    if !spec.match_constraints.resource_rules.iter().flatten().any(is_for_new_namespaces) {
        return Err(OTHER_TRIGGER.to_owned());
    }
    let unknown =
        |what: String| format!("a class cannot evaluate {what}; use only literals and the metadata of the namespace");
    let mut names: Names = [("object".to_owned(), Term::namespace()), ("request".to_owned(), Term::request())].into();
    let mut variables = Names::new();
    for Expression { name, expression } in &spec.variables {
        let term = cel::read(expression, &names).ok_or_else(|| unknown(format!("the variable {name}")))?;
        variables.insert(name.clone(), term);
        names.insert("variables".to_owned(), Term::Map(variables.clone()));
    }
    let conditions = spec.match_conditions.iter().map(|it| {
        let test = cel::read(&it.expression, &names).and_then(|term| term.as_test());
        test.map(|test| test.yes).ok_or_else(|| unknown(format!("the match condition {}", it.name)))
    });
    let namespaces = Condition::all(conditions.chain(spec.match_constraints.object_selector.iter().map(selected)))?;
    let mut items = Items::new();
    for (index, it) in spec.generate.iter().enumerate() {
        let why = || unknown(format!("spec.generate[{index}]"));
        let Some(Term::List(arguments)) = cel::read(&it.expression, &names) else { return Err(why()) };
        let [place, objects] = &arguments[..] else { return Err(why()) };
        let place = place.manifest().ok_or_else(why)?;
        for (namespaces, object) in branches(objects, &Condition::constant(true)).ok_or_else(why)? {
            if let Some(other) =
                [&place, &object["metadata"]["namespace"]].iter().find(|it| !it.is_null() && ***it != OWN_NAMESPACE)
            {
                return Err(elsewhere(&other.to_string()));
            }
            items.push((namespaces, without_namespace(object)?));
        }
    }
    Ok((namespaces, items))
}

fn is_for_new_namespaces(rule: &NamedRuleWithOperations) -> bool {
    let lists = [
        (&rule.api_groups, ""),
        (&rule.api_versions, "v1"),
        (&rule.resources, "namespaces"),
        (&rule.operations, "CREATE"),
    ];
    rule.scope.as_deref() != Some("Namespaced")
        && lists.iter().all(|(list, word)| list.iter().flatten().any(|it| it == word || it == "*"))
}

/// The objects of a list, or of both lists of a choice.
fn branches(objects: &Term, namespaces: &Condition) -> Option<Items> {
    match objects {
        Term::List(list) => list.iter().map(|object| Some((namespaces.clone(), object.manifest()?))).collect(),
        Term::Choice(test, lists) => {
            let branch = |list, condition| branches(list, &namespaces.and(condition).ok()?);
            Some([branch(&lists[0], &test.yes)?, branch(&lists[1], &test.no)?].concat())
        }
        _ => None,
    }
}
