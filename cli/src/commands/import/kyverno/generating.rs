//! Converts a `GeneratingPolicy`, which is one rule.

use k8s_openapi::api::admissionregistration::v1::{MatchResources, NamedRuleWithOperations};
use nsclass_manifests::kinds::KindTable;
use serde::Deserialize;
use serde_json::Value;

use super::cel::{self, Names, unknown};
use super::condition::Condition;
use super::fields;
use super::items::{Items, placed, without_namespace};
use super::namespaces::selected;
use super::template::Template;
use super::term::Term;

pub(super) const OTHER_TRIGGER: &str = "namespaces do not trigger it, and a class creates objects only for namespaces";

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Spec {
    match_constraints: MatchResources,
    match_conditions: Vec<Expression>,
    variables: Vec<Expression>,
    generate: Vec<Generation>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Generation {
    expression: String,
    template: Option<Template>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Expression {
    #[serde(default)]
    name: String,
    expression: String,
}

/// The namespaces that trigger the policy, and its items.
pub(super) fn convert(spec: &Value, kinds: &KindTable) -> Result<(Condition, Items), String> {
    fields::check(spec, "GeneratingPolicy", "spec")?;
    let spec = Spec::deserialize(spec).map_err(|error| format!("spec: {error}"))?;
    if !spec.match_constraints.resource_rules.iter().flatten().any(is_for_new_namespaces) {
        return Err(OTHER_TRIGGER.to_owned());
    }
    let mut names: Names = [("object".to_owned(), Term::namespace()), ("request".to_owned(), Term::request())].into();
    let mut variables = Names::new();
    for Expression { name, expression } in &spec.variables {
        let term = cel::read(expression, &names).ok_or_else(|| unknown(&format!("the variable {name}")))?;
        variables.insert(name.clone(), term);
        names.insert("variables".to_owned(), Term::Map(variables.clone()));
    }
    let conditions = spec.match_conditions.iter().map(|condition| {
        let test = cel::read(&condition.expression, &names).and_then(|term| term.as_test());
        test.map(|test| test.yes).ok_or_else(|| unknown(&format!("the match condition {}", condition.name)))
    });
    // For a namespace, both selectors look at its own labels.
    let MatchResources { object_selector, namespace_selector, .. } = &spec.match_constraints;
    let namespaces = Condition::all(conditions.chain(object_selector.iter().chain(namespace_selector).map(selected)))?;
    let mut items = Items::new();
    for (index, Generation { expression, template }) in spec.generate.iter().enumerate() {
        let path = format!("spec.generate[{index}]");
        let objects = match template {
            None => applied(expression, &names).ok_or_else(|| unknown(&path))?,
            Some(_) if !expression.is_empty() => return Err(format!("{path} has an expression and a template")),
            Some(template) => {
                template.objects(&names)?.into_iter().map(|object| (Condition::constant(true), object)).collect()
            }
        };
        for (namespaces, object) in objects {
            let target = object["metadata"]["namespace"].as_str().unwrap_or_default().to_owned();
            items.push((namespaces, placed(without_namespace(object)?, &target, kinds)?));
        }
    }
    Ok((namespaces, items))
}

/// The objects of `generator.Apply`, with their namespace.
fn applied(expression: &str, names: &Names) -> Option<Items> {
    let Term::List(arguments) = cel::read(expression, names)? else { return None };
    let [place, objects] = &arguments[..] else { return None };
    let place = place.manifest()?;
    let mut objects = branches(objects, &Condition::constant(true))?;
    for (_, object) in &mut objects {
        let stated = object.get_mut("metadata")?.as_object_mut()?.insert("namespace".to_owned(), place.clone());
        stated.is_none_or(|namespace| namespace.is_null() || namespace == place).then_some(())?;
    }
    Some(objects)
}

fn is_for_new_namespaces(rule: &NamedRuleWithOperations) -> bool {
    let lists = [
        (&rule.api_groups, ""),
        (&rule.api_versions, "v1"),
        (&rule.resources, "namespaces"),
        (&rule.operations, "CREATE"),
    ];
    rule.scope.as_deref() != Some("Namespaced")
        && lists.iter().all(|(list, word)| list.iter().flatten().any(|entry| entry == word || entry == "*"))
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
