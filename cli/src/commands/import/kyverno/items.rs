//! The items of a class that create what a rule generates.

use std::collections::BTreeSet;

use anyhow::Result;
use nsclass_manifests::kinds::{KindTable, Kinds, Scope};
use nsclass_runtime::sentence;
use nsclass_shared::{
    class::parse::template::{OPEN, Variable},
    identity::rank::Rank,
    names::{FOR_EACH_ANNOTATION, FROM_ANNOTATION},
    scope::Selector,
    validity::is_dns_label,
};
use serde_json::{Value, json};

use super::{
    condition::Condition,
    namespaces::meeting_preconditions,
    policy::{CloneList, Generate, Source},
    term::Term,
    variables::Context,
};

/// Lists the names of the objects of a kind in a namespace that match a selector.
pub(super) type ListNames<'l> = &'l dyn Fn(&str, &str, &Selector) -> Result<Vec<String>>;

/// An item of the class, with the namespaces that get it.
pub(super) struct Item {
    pub(super) namespaces: Condition,
    pub(super) manifest: Value,
}

impl Item {
    pub(super) fn for_all_namespaces(manifest: Value) -> Self {
        Self { namespaces: Condition::constant(true), manifest }
    }
}

pub(super) type Items = Vec<Item>;

/// What a rule generates, and when.
pub(super) struct Generated {
    /// The namespaces that trigger the rule. The conditions of the items do not include this condition yet.
    pub(super) trigger: Condition,
    pub(super) items: Items,
}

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
    list: Option<ListNames<'_>>,
) -> Result<Items, String> {
    if generate.foreach.is_empty() {
        let manifests = manifests(generate, context, kinds, list)?;
        return Ok(manifests.into_iter().map(Item::for_all_namespaces).collect());
    }

    let mut items = Items::new();
    for entry in &generate.foreach {
        let foreach = ForeachList::read(&entry.list, context)?;
        for (index, element) in foreach.elements.into_iter().enumerate() {
            // A class has no variable for the index, so only a constant list can use it.
            let index = if foreach.variable.is_none() { Some(Term::Scalar(json!(index))) } else { None };
            let context =
                context.clone().with("element", Some(element)).with("elementIndex", index).with_entries(&entry.context);
            let namespaces = meeting_preconditions(&entry.preconditions, &context)?.and(&foreach.namespaces)?;

            for mut manifest in manifests(entry, &context, kinds, list)? {
                if let Some(variable) = &foreach.variable {
                    manifest["metadata"]["annotations"][FOR_EACH_ANNOTATION] = json!(variable.to_string());
                }
                items.push(Item { namespaces: namespaces.clone(), manifest });
            }
        }
    }
    Ok(items)
}

/// The list of one entry of `foreach`.
struct ForeachList {
    /// In all other namespaces, a filter leaves the list empty.
    namespaces: Condition,
    /// The elements of a constant list. For a list in a variable: one placeholder, which the operator fills in.
    elements: Vec<Term>,
    /// The label or annotation that holds the list, unless the list is constant.
    variable: Option<Variable>,
}

impl ForeachList {
    fn read(expression: &str, context: &Context) -> Result<Self, String> {
        let mut namespaces = Condition::constant(true);
        let list = match context.expression(expression)? {
            Term::Choice(test, lists) if lists[1] == Term::List(Vec::new()) => {
                namespaces = test.yes;
                lists[0].clone()
            }
            unfiltered => unfiltered,
        };

        match list {
            Term::List(elements) => Ok(Self { namespaces, elements, variable: None }),
            Term::Elements(variable) => {
                Ok(Self { namespaces, elements: vec![Term::variable(Variable::Item)], variable: Some(variable) })
            }
            _ => Err(format!("{expression} is neither a constant list nor one in a label or an annotation")),
        }
    }
}

/// The manifests for the three ways to generate: `cloneList`, `clone` and `data`.
fn manifests(
    generate: &Generate,
    context: &Context,
    kinds: &KindTable,
    list: Option<ListNames<'_>>,
) -> Result<Vec<Value>, String> {
    let Generate { kind, namespace, clone, clone_list, .. } = generate;
    let data = json!(generate.data);
    let version = if generate.api_version.is_empty() {
        data["apiVersion"].as_str().or_else(|| built_in_version(kind, kinds))
    } else {
        Some(generate.api_version.as_str())
    };

    let has_no_namespace = version.is_some_and(|version| is_cluster_scoped(group_of(version), kind, kinds));
    let target = if has_no_namespace { String::new() } else { context.in_text(namespace)? };
    let in_target_namespace = |manifest| with_target_namespace(manifest, &target, kinds);
    if *clone_list != CloneList::default() {
        return copies(clone_list, list)?.into_iter().map(in_target_namespace).collect();
    }

    let version = version.ok_or("it has no generate.apiVersion; add it to the policy, and import it again")?;
    let name = context.in_text(&generate.name)?;
    if *clone != Source::default() {
        let source_namespace = context.in_text(&clone.namespace)?;
        let source_name = context.in_text(&clone.name)?;
        let manifest = copy_manifest(kind, &name, &source_namespace, &source_name)?;
        return Ok(vec![in_target_namespace(manifest)?]);
    }

    let mut item = without_namespace(context.in_value(&data)?)?;
    // Kyverno ignores the name and the namespace in the data, too.
    item["metadata"]["name"] = json!(name);
    item["apiVersion"] = json!(version);
    item["kind"] = json!(kind);
    Ok(vec![in_target_namespace(item)?])
}

fn built_in_version(kind: &str, kinds: &KindTable) -> Option<&'static str> {
    VERSIONS.into_iter().find(|version| kinds.find(group_of(version), kind).is_some())
}

/// Empty for the core group, whose `apiVersion` has no slash.
fn group_of(api_version: &str) -> &str {
    api_version.split_once('/').map_or("", |(group, _)| group)
}

fn is_cluster_scoped(group: &str, kind: &str, kinds: &KindTable) -> bool {
    kinds.find(group, kind).is_some_and(|kind| kind.scope == Scope::Cluster)
}

/// Sets `metadata.namespace` if Kyverno generates the object outside the namespace that triggers the rule. Fails if a
/// class cannot create the object there.
pub(super) fn with_target_namespace(mut manifest: Value, target: &str, kinds: &KindTable) -> Result<Value, String> {
    let ItemIdentity { group, kind, name, .. } = identity(&manifest);
    if target == OWN_NAMESPACE || is_cluster_scoped(group, kind, kinds) {
        return Ok(manifest);
    }

    if target.is_empty() {
        return Err(format!("it names no namespace for its {kind}; write the item by hand"));
    }
    let refusal = |reason: &str| format!("it generates objects in namespace {target}, but {reason}");
    if !is_dns_label(target) {
        return Err(refusal("a class can create objects in another namespace only if that namespace has a fixed name"));
    }
    if Rank::of(group, kind) == Rank::Restriction {
        return Err(refusal("a class puts a guardrail only into the namespace that has it"));
    }
    if !name.contains(OPEN) {
        return Err(refusal("a class needs a name there that differs for each namespace"));
    }

    manifest["metadata"]["namespace"] = json!(target);
    Ok(manifest)
}

/// Which object an item creates. The name can have variables.
#[derive(PartialEq, Eq)]
pub(super) struct ItemIdentity<'m> {
    group: &'m str,
    pub(super) kind: &'m str,
    /// Empty unless the object is created in another namespace.
    namespace: &'m str,
    pub(super) name: &'m str,
}

pub(super) fn identity(manifest: &Value) -> ItemIdentity<'_> {
    ItemIdentity {
        group: group_of(manifest["apiVersion"].as_str().unwrap_or_default()),
        kind: manifest["kind"].as_str().unwrap_or_default(),
        namespace: manifest["metadata"]["namespace"].as_str().unwrap_or_default(),
        name: manifest["metadata"]["name"].as_str().unwrap_or_default(),
    }
}

/// The entries of `policy.permit` that the items for other namespaces need.
pub(super) fn permits<'i>(items: impl IntoIterator<Item = &'i Item>) -> Vec<String> {
    let mut permits = BTreeSet::new();
    for item in items {
        let ItemIdentity { group, kind, namespace, .. } = identity(&item.manifest);
        if !namespace.is_empty() {
            let api_version = if group.is_empty() { "*".to_owned() } else { format!("{group}/*") };
            permits.insert(format!("{api_version}/{kind} in {namespace}"));
        }
    }
    permits.into_iter().collect()
}

/// Removes `metadata.namespace`. Also checks the shape of the object, so that callers can add annotations to it.
pub(super) fn without_namespace(mut object: Value) -> Result<Value, String> {
    for map in [&object, &object["metadata"], &object["metadata"]["annotations"]] {
        if !map.is_null() && !map.is_object() {
            return Err("an object, its metadata or its annotations are not a map".to_owned());
        }
    }
    if let Some(metadata) = object["metadata"].as_object_mut() {
        metadata.remove("namespace");
    }
    Ok(object)
}

/// Fails for a kind that a class cannot copy. `namespace` and `source` are only for the message.
fn check_copyable(kind: &str, namespace: &str, source: &str) -> Result<(), String> {
    if !["Secret", "ConfigMap"].contains(&kind) {
        return Err(format!(
            "it copies the {kind} {namespace}/{source}, but a class can copy only Secrets and ConfigMaps; write the object \
             as an item"
        ));
    }
    Ok(())
}

/// The manifest of an item with this `name`, which copies the object `namespace/source`.
pub(super) fn copy_manifest(kind: &str, name: &str, namespace: &str, source: &str) -> Result<Value, String> {
    check_copyable(kind, namespace, source)?;
    let from = json!({ FROM_ANNOTATION: format!("{namespace}/{source}") });
    Ok(json!({ "apiVersion": "v1", "kind": kind, "metadata": { "name": name, "annotations": from } }))
}

/// A copy of each object that exists now.
fn copies(sources: &CloneList, list: Option<ListNames<'_>>) -> Result<Vec<Value>, String> {
    let CloneList { namespace, kinds, selector } = sources;
    let selector = Selector::compile(selector).map_err(|error| format!("cloneList.selector: {error}"))?;
    let list = list.ok_or("it copies every object with certain labels (cloneList); to list them, use --cluster")?;

    let mut items = Vec::new();
    for kind in kinds.iter().filter_map(|kind| kind.rsplit('/').next()) {
        // Checked first, because other kinds cannot be listed.
        check_copyable(kind, namespace, "*")?;
        for name in list(kind, namespace, &selector).map_err(|error| sentence(error.as_ref()))? {
            items.push(copy_manifest(kind, &name, namespace, &name)?);
        }
    }
    Ok(items)
}
