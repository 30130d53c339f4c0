//! The items of a class that create what a rule generates.

use std::collections::BTreeSet;

use anyhow::Result;
use nsclass_manifests::kinds::{KindTable, Kinds, Scope};
use nsclass_shared::class::rank::Rank;
use nsclass_shared::class::template::{OPEN, Variable};
use nsclass_shared::names::{FOR_EACH_ANNOTATION, FROM_ANNOTATION};
use nsclass_shared::runtime::sentence;
use nsclass_shared::scope::Selector;
use nsclass_shared::validity::is_dns_label;
use serde_json::{Value, json};

use super::condition::Condition;
use super::namespaces::meeting;
use super::policy::{CloneList, Generate, Source};
use super::term::Term;
use super::variables::Context;

/// Lists the names of the objects of a kind in a namespace that match a selector.
pub(super) type List<'l> = &'l dyn Fn(&str, &str, &Selector) -> Result<Vec<String>>;

/// Items, each with the namespaces that get it.
pub(super) type Items = Vec<(Condition, Value)>;

const OWN_NAMESPACE: &str = "{{ .Namespace.Name }}";

/// The versions in which built-in kinds are looked for.
const VERSIONS: [&str; 11] = [
    "v1",
    "apps/v1",
    "autoscaling/v2",
    "batch/v1",
    "coordination.k8s.io/v1",
    "discovery.k8s.io/v1",
    "networking.k8s.io/v1",
    "policy/v1",
    "rbac.authorization.k8s.io/v1",
    "scheduling.k8s.io/v1",
    "storage.k8s.io/v1",
];

/// The items, or why a class cannot create the objects.
pub(super) fn items(
    generate: &Generate,
    context: &Context,
    kinds: &KindTable,
    list: Option<List<'_>>,
) -> Result<Items, String> {
    if generate.foreach.is_empty() {
        return Ok(objects(generate, context, kinds, list)?
            .into_iter()
            .map(|object| (Condition::constant(true), object))
            .collect());
    }
    let mut items = Items::new();
    for entry in &generate.foreach {
        let (passing, elements) = match context.expression(&entry.list)? {
            Term::Choice(test, lists) if lists[1] == Term::List(Vec::new()) => (test.yes, lists[0].clone()),
            whole => (Condition::constant(true), whole),
        };
        let (elements, holder) = match elements {
            Term::List(elements) => (elements, None),
            Term::Elements(holder) => (vec![Term::variable(Variable::Item)], Some(holder)),
            _ => return Err(format!("{} is neither a constant list nor one in a label or an annotation", entry.list)),
        };
        for (index, element) in elements.into_iter().enumerate() {
            let index = holder.is_none().then(|| Term::Scalar(json!(index)));
            let context =
                context.clone().with("element", Some(element)).with("elementIndex", index).with_entries(&entry.context);
            let namespaces = meeting(&entry.preconditions, &context)?.and(&passing)?;
            for mut item in objects(entry, &context, kinds, list)? {
                if let Some(holder) = &holder {
                    item["metadata"]["annotations"][FOR_EACH_ANNOTATION] = json!(holder.to_string());
                }
                items.push((namespaces.clone(), item));
            }
        }
    }
    Ok(items)
}

fn objects(
    generate: &Generate,
    context: &Context,
    kinds: &KindTable,
    list: Option<List<'_>>,
) -> Result<Vec<Value>, String> {
    let Generate { kind, namespace, clone, clone_list, .. } = generate;
    let data = json!(generate.data);
    let find = |version: &str| kinds.find(version.split_once('/').unwrap_or_default().0, kind);
    let stated =
        Some(generate.api_version.as_str()).filter(|version| !version.is_empty()).or(data["apiVersion"].as_str());
    let version = stated.or_else(|| VERSIONS.into_iter().find(|version| find(version).is_some()));
    let is_cluster_scoped = version.and_then(find).is_some_and(|kind| kind.scope == Scope::Cluster);
    let target = if is_cluster_scoped { String::new() } else { context.in_text(namespace)? };
    let place = |item| placed(item, &target, kinds);
    if *clone_list != CloneList::default() {
        return copies(clone_list, list)?.into_iter().map(place).collect();
    }
    let version = version.ok_or("it has no generate.apiVersion; add it to the policy, and import it again")?;
    let name = context.in_text(&generate.name)?;
    if *clone != Source::default() {
        return Ok(vec![place(copy(
            kind,
            &name,
            &context.in_text(&clone.namespace)?,
            &context.in_text(&clone.name)?,
        )?)?]);
    }
    let mut item = without_namespace(context.in_value(&data)?)?;
    // Kyverno ignores the name and the namespace in the data, too.
    item["metadata"]["name"] = json!(name);
    item["apiVersion"] = json!(version);
    item["kind"] = json!(kind);
    Ok(vec![place(item)?])
}

/// The item for an object that Kyverno generates in the namespace `target`.
pub(super) fn placed(mut item: Value, target: &str, kinds: &KindTable) -> Result<Value, String> {
    let [group, kind, _, name] = identity(&item);
    if target == OWN_NAMESPACE || kinds.find(group, kind).is_some_and(|kind| kind.scope == Scope::Cluster) {
        return Ok(item);
    }
    let why = if target.is_empty() {
        return Err(format!("it names no namespace for its {kind}; write the item by hand"));
    } else if !is_dns_label(target) {
        "a class only in a constant one, or in the one that has it"
    } else if Rank::of(group, kind) == Rank::Restriction {
        "a class puts a guardrail only into the namespace that has it"
    } else if !name.contains(OPEN) {
        "a class needs a name there that differs for each namespace"
    } else {
        item["metadata"]["namespace"] = json!(target);
        return Ok(item);
    };
    Err(format!("it generates objects in namespace {target}, but {why}"))
}

/// The group, kind, target and name of an item.
pub(super) fn identity(item: &Value) -> [&str; 4] {
    let [version, kind, target, name] = ["/apiVersion", "/kind", "/metadata/namespace", "/metadata/name"]
        .map(|path| item.pointer(path).and_then(Value::as_str).unwrap_or_default());
    [version.split_once('/').unwrap_or_default().0, kind, target, name]
}

/// The entries of `policy.permit` that the items for other namespaces need.
pub(super) fn permits<'i>(items: impl IntoIterator<Item = &'i (Condition, Value)>) -> Vec<String> {
    let permit = |[group, kind, target, _]: [&str; 4]| {
        (!target.is_empty()).then(|| format!("{group}/*/{kind} in {target}").trim_start_matches('/').to_owned())
    };
    let all: BTreeSet<_> = items.into_iter().filter_map(|(_, item)| permit(identity(item))).collect();
    all.into_iter().collect()
}

/// An object as an item, to which annotations can be added.
pub(super) fn without_namespace(mut object: Value) -> Result<Value, String> {
    if ![&object, &object["metadata"], &object["metadata"]["annotations"]]
        .iter()
        .all(|field| field.is_null() || field.is_object())
    {
        return Err("an object, its metadata or its annotations are not a map".to_owned());
    }
    object["metadata"].as_object_mut().map(|metadata| metadata.remove("namespace"));
    Ok(object)
}

pub(super) fn copy(kind: &str, name: &str, namespace: &str, source: &str) -> Result<Value, String> {
    if !["Secret", "ConfigMap"].contains(&kind) {
        return Err(format!(
            "it copies the {kind} {namespace}/{source}, but a class can copy only Secrets and ConfigMaps; write the object \
             as an item"
        ));
    }
    let from = json!({ FROM_ANNOTATION: format!("{namespace}/{source}") });
    Ok(json!({ "apiVersion": "v1", "kind": kind, "metadata": { "name": name, "annotations": from } }))
}

/// A copy of each object that exists now.
fn copies(sources: &CloneList, list: Option<List<'_>>) -> Result<Vec<Value>, String> {
    let CloneList { namespace, kinds, selector } = sources;
    let selector = Selector::compile(selector).map_err(|error| format!("cloneList.selector: {error}"))?;
    let list = list.ok_or("it copies every object with certain labels (cloneList); to list them, use --cluster")?;
    let mut items = Vec::new();
    for kind in kinds.iter().filter_map(|kind| kind.rsplit('/').next()) {
        // Checked first, because other kinds cannot be listed.
        copy(kind, "", namespace, "*")?;
        for name in list(kind, namespace, &selector).map_err(|error| sentence(error.as_ref()))? {
            items.push(copy(kind, &name, namespace, &name)?);
        }
    }
    Ok(items)
}
