//! Budgets, and what a namespace costs.

use std::collections::BTreeMap;

use kube::ResourceExt;
use nsclass_manifests::live::nanos;
use serde_json::{Value, json};

use super::Rules;
use crate::api::Drift;
use crate::class::render::RenderedObject;
use crate::class::variables::Variables;
use crate::identity::Gvk;
use crate::kinds::Scope;
use crate::scope::WatchedNamespace;
use crate::text::excerpt;
use crate::validity::is_qualified_name;
use crate::wanted::class_of;

/// Quantities in billionths, by resource.
pub type Amounts = BTreeMap<String, i128>;

const ONE: i128 = 1_000_000_000;

/// Reads the annotation `nsclass.io/budget`.
pub(super) fn budget(text: &str) -> Result<Amounts, String> {
    let mut all = Amounts::new();
    for entry in text.split(',') {
        let read =
            entry.split_once('=').and_then(|(resource, quantity)| amount(resource.trim(), &json!(quantity.trim())));
        let (resource, amount) = read.ok_or_else(|| format!("{} is not RESOURCE=QUANTITY", excerpt(entry)))?;
        if all.insert(resource.clone(), amount).is_some() {
            return Err(format!("it has {resource} twice"));
        }
    }
    Ok(all)
}

/// A quota has two names for some resources.
fn amount(resource: &str, quantity: &Value) -> Option<(String, i128)> {
    let is_request = ["cpu", "memory", "ephemeral-storage"].contains(&resource) || resource.starts_with("hugepages-");
    let name = if is_request { format!("requests.{resource}") } else { resource.to_owned() };
    Some((name, nanos(quantity).filter(|amount| *amount >= 0 && is_qualified_name(resource))?))
}

/// The smallest limits in the quotas that the class gives a namespace. Only quotas count that a tenant cannot get around.
pub(super) fn cost(namespace: &WatchedNamespace, Rules { catalog, settings, .. }: Rules<'_>) -> Amounts {
    let (mut cost, guarded, name) = (Amounts::new(), &settings.guarded, namespace.name_any());
    let class = class_of(namespace).and_then(|class| catalog.get(class)).filter(|class| catalog.is_accepted(class));
    let Some(class) = class.and_then(|class| catalog.composed(&class, guarded).compiled.ok()) else { return cost };
    let variables = Variables::live(&name, "", namespace.labels(), namespace.annotations(), class.name());
    let is_firm = |object: &&RenderedObject| {
        let leaves = class
            .items()
            .iter()
            .filter(|item| *item.item_ref() == object.item)
            .flat_map(crate::class::CompiledItem::leaves);
        let spec = &object.manifest["spec"];
        object.gvk.group_kind().is("", "ResourceQuota")
            && object.settings.drift == Drift::Repair
            && spec["scopes"][0].is_null()
            && spec["scopeSelector"].is_null()
            && leaves.flat_map(|leaf| leaf.template.variables()).all(|variable| guarded.trusts(variable))
    };
    for quota in class.render(&variables, None, &|_: &Gvk| Scope::Namespaced, guarded).objects.iter().filter(is_firm) {
        let limits = quota.manifest["spec"]["hard"].as_object().into_iter().flatten();
        for (resource, limit) in limits.filter_map(|(resource, quantity)| amount(resource, quantity)) {
            cost.entry(resource).and_modify(|least| *least = limit.min(*least)).or_insert(limit);
        }
    }
    cost
}

/// An amount as a quantity.
pub(super) fn written(amount: i128) -> String {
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
