//! The quotas and LimitRanges of a namespace.

mod tightening;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use nsclass_manifests::live::nanos;
use nsclass_reconcile::{claims, claims::Amounts};
use nsclass_shared::identity::ObjectIdentity;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::amounts::{Resources, Usage, amount, amounts, fill};
pub(crate) use tightening::Tightening;

pub(crate) const QUOTA: &str = "ResourceQuota";
pub(crate) const RANGE: &str = "LimitRange";

/// The kinds that a quota counts both as `KIND` and as `count/KIND`. Pods are not among them, because `pods` leaves out
/// finished ones.
const TWO_SPELLINGS: [&str; 6] =
    ["configmaps", "persistentvolumeclaims", "replicationcontrollers", "resourcequotas", "secrets", "services"];

/// Whether the object is a `ResourceQuota` or a `LimitRange`.
pub(crate) fn is_limit(object: &ObjectIdentity) -> bool {
    object.group.is_empty() && [QUOTA, RANGE].contains(&&*object.kind)
}

/// Each by its name.
#[derive(Clone, Debug, Default)]
pub(crate) struct Limits {
    pub(crate) quotas: BTreeMap<String, Quota>,
    pub(crate) ranges: BTreeMap<String, Range>,
}

impl Limits {
    /// Parses the quotas and LimitRanges among these objects.
    pub(crate) fn of<'o>(
        objects: impl IntoIterator<Item = (&'o ObjectIdentity, &'o Arc<Value>)>,
    ) -> serde_json::Result<Self> {
        let mut limits = Self::default();
        for (object, manifest) in objects.into_iter().filter(|(object, _)| is_limit(object)) {
            limits.set(&object.kind, &object.name, Some(manifest))?;
        }
        Ok(limits)
    }

    /// Adds a quota or a LimitRange, or without a manifest removes it.
    pub(crate) fn set(&mut self, kind: &str, name: &str, manifest: Option<&Value>) -> serde_json::Result<()> {
        let spec =
            |manifest: &Value| if manifest["spec"].is_null() { json!({}) } else { without_nulls(&manifest["spec"]) };
        match (kind, manifest.map(spec)) {
            (QUOTA, Some(spec)) => drop(self.quotas.insert(name.to_owned(), Quota::deserialize(spec)?)),
            (QUOTA, None) => drop(self.quotas.remove(name)),
            (_, Some(spec)) => drop(self.ranges.insert(name.to_owned(), Range::deserialize(spec)?)),
            (_, None) => drop(self.ranges.remove(name)),
        }
        Ok(())
    }

    /// The lowest limit for a resource in the quotas with these scopes.
    pub(crate) fn lowest(&self, scopes: &BTreeSet<Scope>, key: &str) -> Option<i128> {
        self.strictest(scopes, key).map(|limit| limit.amount)
    }

    fn strictest(&self, scopes: &BTreeSet<Scope>, key: &str) -> Option<&Limit> {
        let limits = self.quotas.values().filter(|quota| quota.scopes == *scopes).flat_map(|quota| &quota.hard);
        limits.filter(|limit| limit.key == key).min_by_key(|limit| limit.amount)
    }

    /// The limits that are new, or lower than `before`. Each comes with its quota and the name of that.
    pub(crate) fn stricter_than<'a>(
        &'a self,
        before: &'a Self,
    ) -> impl Iterator<Item = (&'a str, &'a Quota, &'a Limit)> {
        let all =
            self.quotas.iter().flat_map(|(name, quota)| quota.hard.iter().map(move |limit| (&**name, quota, limit)));
        all.filter(|(_, quota, limit)| before.lowest(&quota.scopes, &limit.key).is_none_or(|old| limit.amount < old))
    }

    /// In words, what is limited here and has no limit in `other`. The amounts do not matter.
    pub(crate) fn lacking_in(&self, other: &Self) -> BTreeSet<String> {
        let mut lacking = BTreeSet::new();
        for quota in self.quotas.values() {
            for limit in &quota.hard {
                let successors: Vec<&Quota> = other.quotas.values().filter(|next| next.limits(&limit.key)).collect();
                if successors.is_empty() {
                    lacking.insert(format!("no quota limits {} any more", limit.resource));
                } else if !successors.iter().any(|next| next.selects_all_of(quota)) {
                    lacking.insert(format!("a scope exempts objects from the quota for {}", limit.resource));
                }
            }
        }

        for Bounds { of, max, .. } in self.all_bounds() {
            for resource in max.keys() {
                if !other.bounds(of).any(|next| next.max.contains_key(resource)) {
                    lacking.insert(format!("no LimitRange has a maximum of {resource} for a {of} any more"));
                }
            }
        }
        lacking
    }

    pub(crate) fn all_bounds(&self) -> impl Iterator<Item = &Bounds> {
        self.ranges.values().flat_map(|range| &range.limits)
    }

    /// The entries of all LimitRanges for one type of object.
    pub(crate) fn bounds<'a>(&'a self, of: &'a str) -> impl Iterator<Item = &'a Bounds> {
        self.all_bounds().filter(move |bounds| bounds.of == of)
    }
}

/// The first entry of a quota or a LimitRange that is no quantity. A server-side apply makes a blank one zero.
pub(crate) fn bad_amount(manifest: &Value) -> Option<(&String, &Value)> {
    let entries = manifest["spec"]["limits"].as_array().into_iter().flatten().filter_map(Value::as_object);
    let maps = entries.flat_map(Map::values).chain([&manifest["spec"]["hard"]]).filter_map(Value::as_object);
    maps.flatten().find(|(_, quantity)| nanos(quantity).is_none())
}

/// A field without a value counts as absent (class.md C83).
fn without_nulls(value: &Value) -> Value {
    match value {
        Value::Object(fields) => {
            let set = fields.iter().filter(|(_, field)| !field.is_null());
            set.map(|(key, field)| (key.clone(), without_nulls(field))).collect()
        }
        Value::Array(elements) => elements.iter().map(without_nulls).collect(),
        other => other.clone(),
    }
}

/// The spec of a quota.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(from = "QuotaSpec")]
pub(crate) struct Quota {
    /// From both of the fields in which they can be written.
    pub(crate) scopes: BTreeSet<Scope>,
    pub(crate) hard: Vec<Limit>,
}

impl Quota {
    /// `count/pods` counts all that `pods` counts, and the finished pods too.
    fn limits(&self, key: &str) -> bool {
        self.hard.iter().any(|limit| limit.key == key || (limit.key == "count/pods" && key == "pods"))
    }

    fn selects_all_of(&self, other: &Self) -> bool {
        self.scopes.iter().all(|scope| other.scopes.iter().any(|narrower| scope.includes(narrower)))
    }

    pub(crate) fn selects(&self, usage: &Usage) -> bool {
        self.scopes.iter().all(|Scope { name, operator, values }| {
            let mut own = usage.scopes.iter().filter(|(scope, _)| scope == name).map(|(_, value)| value);
            match operator.as_str() {
                "In" => own.any(|value| values.contains(value)),
                "NotIn" => !own.any(|value| values.contains(value)),
                "DoesNotExist" => own.next().is_none(),
                _ => own.next().is_some(),
            }
        })
    }

    /// How much of a resource an object takes from this quota.
    pub(crate) fn takes(&self, usage: &Usage, key: &str) -> i128 {
        usage.amounts.get(key).filter(|_| self.selects(usage)).copied().unwrap_or_default()
    }
}

#[derive(Clone, Debug, Default, Deserialize, Serialize, PartialEq, Eq, PartialOrd, Ord)]
#[serde(default)]
pub(crate) struct Scope {
    #[serde(rename = "scopeName")]
    pub(crate) name: String,
    operator: String,
    values: BTreeSet<String>,
}

impl Scope {
    fn includes(&self, other: &Self) -> bool {
        let has_values = match (self.operator.as_str(), other.operator.as_str()) {
            ("In", "In") => self.values.is_superset(&other.values),
            ("NotIn", "NotIn") => self.values.is_subset(&other.values),
            ("NotIn", "In") => self.values.is_disjoint(&other.values),
            ("Exists", "In") | ("NotIn", "DoesNotExist") => true,
            (own, others) => own == others,
        };
        self.name == other.name && has_values
    }
}

/// An entry of a quota.
#[derive(Clone, Debug)]
pub(crate) struct Limit {
    /// Its name for people, with `requests.` if that was left out.
    pub(crate) resource: String,
    /// The one name for all spellings of the resource.
    pub(crate) key: String,
    pub(crate) amount: i128,
    pub(crate) written: String,
}

impl Limit {
    pub(crate) fn is_cpu_or_memory(&self) -> bool {
        ["requests.cpu", "requests.memory", "limits.cpu", "limits.memory"].contains(&self.key.as_str())
    }

    pub(crate) fn new(resource: &str, quantity: &Value) -> Self {
        let resource = claims::amount(resource, &json!(0)).map_or_else(|| resource.to_owned(), |(name, _)| name);
        let key = if TWO_SPELLINGS.contains(&&*resource) { format!("count/{resource}") } else { resource.clone() };
        let written = quantity.as_str().map_or_else(|| quantity.to_string(), str::to_owned);
        Self { resource, key, amount: amount(quantity), written }
    }
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct QuotaSpec {
    hard: Map<String, Value>,
    scopes: Vec<String>,
    scope_selector: ScopeSelector,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct ScopeSelector {
    match_expressions: Vec<Scope>,
}

impl From<QuotaSpec> for Quota {
    fn from(QuotaSpec { hard, scopes, scope_selector }: QuotaSpec) -> Self {
        let scopes = scopes.into_iter().map(|name| Scope { name, operator: "Exists".into(), values: BTreeSet::new() });
        Self {
            scopes: scopes.chain(scope_selector.match_expressions).collect(),
            hard: hard.iter().map(|(resource, quantity)| Limit::new(resource, quantity)).collect(),
        }
    }
}

/// The spec of a LimitRange.
#[derive(Clone, Debug, Default, Deserialize, PartialEq)]
pub(crate) struct Range {
    #[serde(default, deserialize_with = "list_or_null")]
    limits: Vec<Bounds>,
}

fn list_or_null<'de, D: serde::Deserializer<'de>>(list: D) -> Result<Vec<Bounds>, D::Error> {
    Ok(Option::deserialize(list)?.unwrap_or_default())
}

impl Range {
    /// What a container gets. A manifest has not had the defaults of the API server yet: the maximum gives the default
    /// limit, and that or the minimum gives the default request.
    pub(crate) fn defaults(&self) -> Resources {
        let mut all = Resources::default();
        for bounds in self.limits.iter().filter(|bounds| bounds.of == "Container") {
            let mut requests = bounds.default_request.clone();
            let mut limits = bounds.default.clone();
            fill(&mut limits, &bounds.max);
            fill(&mut requests, &limits);
            fill(&mut requests, &bounds.min);
            all.requests.extend(requests);
            all.limits.extend(limits);
        }
        all
    }
}

/// An entry of a LimitRange.
#[derive(Clone, Debug, Default, Deserialize, PartialEq)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Bounds {
    #[serde(rename = "type")]
    of: String,
    #[serde(deserialize_with = "amounts")]
    pub(crate) min: Amounts,
    #[serde(deserialize_with = "amounts")]
    pub(crate) max: Amounts,
    #[serde(deserialize_with = "amounts")]
    pub(crate) max_limit_request_ratio: Amounts,
    #[serde(deserialize_with = "amounts")]
    default: Amounts,
    #[serde(deserialize_with = "amounts")]
    default_request: Amounts,
}
