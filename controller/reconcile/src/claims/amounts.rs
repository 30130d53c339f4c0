//! Budgets, and what a namespace costs.
//!
//! A *budget*, such as `cpu=8,memory=16Gi`, limits the sum of the quotas of the namespaces that a team claims. The
//! *cost* of a namespace is what the quotas of its class allow it to use.

use std::{collections::BTreeMap, convert::Infallible, sync::Arc};

use kube::ResourceExt;
use nsclass_quantity::nanos;
use nsclass_shared::{
    api::Drift,
    class::{
        check::policy::Policy,
        parse::{CompiledClass, guarded::GuardedKeys, variables::Variables},
        render::{
            RenderedObject,
            overrides::{Overrides, amounts::long_name},
        },
    },
    identity::Gvk,
    kinds::Scope,
    names::BUDGET_ANNOTATION,
    scope::WatchedNamespace,
    text::excerpt,
    validity::is_qualified_name,
};
use serde_json::{Value, json};

use super::{Home, Rules};
use crate::{
    catalog::class_of,
    namespace::{Target, Version},
};

/// Quantities in billionths, by resource.
pub type Amounts = BTreeMap<String, i128>;

const ONE: i128 = 1_000_000_000;

/// Reads the annotation `nsclass.io/budget`.
pub(super) fn budget(text: &str) -> Result<Amounts, String> {
    let mut amounts = Amounts::new();
    for entry in text.split(',') {
        let parsed =
            entry.split_once('=').and_then(|(resource, quantity)| amount(resource.trim(), &json!(quantity.trim())));
        let (resource, amount) = parsed.ok_or_else(|| format!("{} is not RESOURCE=QUANTITY", excerpt(entry)))?;
        let earlier_amount = amounts.insert(resource.clone(), amount);
        if earlier_amount.is_some() {
            return Err(format!("it has {resource} twice"));
        }
    }
    Ok(amounts)
}

/// Reads an entry of a quota. A quota has two names for some resources, so this returns the longer one.
pub fn amount(resource: &str, quantity: &Value) -> Option<(String, i128)> {
    let name = long_name(resource);
    let amount = nanos(quantity)?;
    (amount >= 0 && is_qualified_name(resource)).then_some((name, amount))
}

/// The most that a namespace can have of each resource: with the latest revision of its class, with the one that it
/// has, or with the one that a rollout gives it.
pub(super) fn cost(home: &Home, namespace: &WatchedNamespace, rules: Rules<'_>) -> Amounts {
    let Rules { catalog, settings, .. } = rules;
    let Some(name) = class_of(namespace) else { return Amounts::new() };
    let class = catalog.get(name).filter(|class| catalog.is_accepted(class));
    let Some(latest_class) = class.and_then(|class| catalog.composed(&class, &settings.guarded).compiled.ok()) else {
        return Amounts::new();
    };

    let mut cost = smallest_limits(&latest_class, home, namespace, rules);
    if home.revisions.is_empty() {
        return cost;
    }

    let stored = |class: &str, revision| home.revisions.get(&(class.to_owned(), revision)).cloned();
    let binding = home.bindings.get(&namespace.name_any()).map(Arc::as_ref);
    let applied_class =
        binding.and_then(|binding| stored(&binding.spec.class_name, binding.status.as_ref()?.revision?)?.compiled.ok());
    let history = |class: &str, revision| Ok::<_, Infallible>(stored(class, revision));
    let Ok(due_version) = Version::of(catalog, &history, settings, name, Target::of(namespace, binding));

    for class in applied_class.as_deref().into_iter().chain(due_version.class()) {
        let limits = smallest_limits(class, home, namespace, rules);
        cost.retain(|resource, _| limits.contains_key(resource));
        for (resource, most) in &mut cost {
            *most = limits[resource].max(*most);
        }
    }
    cost
}

/// The smallest limits in the quotas that a class gives a namespace. Only quotas count that a tenant cannot get around.
fn smallest_limits(class: &CompiledClass<'_>, home: &Home, namespace: &WatchedNamespace, rules: Rules<'_>) -> Amounts {
    let guarded = &rules.settings.guarded;
    let name = namespace.name_any();
    let variables =
        Variables::live(&name, "", namespace.labels(), namespace.annotations(), class.name()).with_teams(rules.teams);
    let mut rendered = class.render_under(&Policy::default(), &variables, None, &|_: &Gvk| Scope::Namespaced, guarded);

    let budget = home.namespace.as_ref().and_then(|home| home.annotations().get(BUDGET_ANNOTATION));
    let overrides = Overrides::of(namespace.annotations(), rules.now).within_budget(budget.map(String::as_str));
    rendered.apply_overrides(&overrides, &[], &name);
    // An object with a bad override stays as it is.
    let recorded = home.bindings.get(&name).and_then(|binding| binding.status.as_ref());
    for bad in rendered.overridden.iter().filter(|it| it.result.is_err()) {
        for object in rendered.objects.iter_mut().filter(|object| **object == bad.of_class) {
            object.restore_overrides(recorded.map_or(&[], |status| &status.overrides), &name);
        }
    }

    let mut cost = Amounts::new();
    for quota in rendered.objects.iter().filter(|object| is_firm_quota(object, class, guarded)) {
        let item = class.items().iter().find(|item| *item.item_ref() == quota.item);
        let is_optional = |resource: &str| item.is_some_and(|item| item.is_optional(&["spec", "hard", resource]));
        let limits = quota.manifest["spec"]["hard"].as_object().into_iter().flatten();
        let limits = limits.filter(|(resource, _)| !is_optional(resource));
        for (resource, limit) in limits.filter_map(|(resource, quantity)| amount(resource, quantity)) {
            cost.entry(resource).and_modify(|least| *least = limit.min(*least)).or_insert(limit);
        }
    }
    cost
}

/// Whether the object is a quota that a tenant cannot get around.
fn is_firm_quota(object: &RenderedObject, class: &CompiledClass<'_>, guarded: &GuardedKeys) -> bool {
    let items = class.items().iter().filter(|item| *item.item_ref() == object.item);
    let leaves = items.flat_map(nsclass_shared::class::parse::CompiledItem::leaves);
    let spec = &object.manifest["spec"];
    object.gvk.group_kind().is("", "ResourceQuota")
        && object.settings.drift == Drift::Repair
        && spec["scopes"][0].is_null()
        && spec["scopeSelector"].is_null()
        && leaves.flat_map(|leaf| leaf.template.variables()).all(|variable| guarded.trusts(variable))
}

/// An amount as a quantity, such as `500m` or `6Gi`.
pub fn written(amount: i128) -> String {
    let units = [
        ("Ti", ONE << 40),
        ("Gi", ONE << 30),
        ("Mi", ONE << 20),
        ("G", ONE * ONE),
        ("M", ONE * 1_000_000),
        ("", ONE),
        ("m", 1_000_000),
        ("n", 1),
    ];
    let (suffix, unit) = units.into_iter().find(|(_, unit)| amount >= *unit && amount % unit == 0).unwrap_or(("", 1));
    format!("{}{suffix}", amount / unit)
}

/// An amount in cores, bytes or objects, for metrics.
#[allow(clippy::cast_precision_loss, reason = "metrics are floats")]
pub fn in_units(amount: i128) -> f64 {
    amount as f64 / 1e9
}
