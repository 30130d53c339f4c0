//! Amounts of resources, as the API server rounds them.

use std::collections::BTreeSet;

use nsclass_manifests::live::nanos;
use nsclass_reconcile::claims::Amounts;
use serde::{Deserialize, Deserializer};
use serde_json::Value;

/// An amount of 1, in billionths.
pub(crate) const ONE: i128 = 1_000_000_000;
/// The API server rounds amounts up to thousandths.
pub(crate) const MILLI: i128 = ONE / 1000;
/// The API server caps amounts at this.
const MOST: i128 = i64::MAX as i128 * ONE;

/// Reads a map of quantities. One that is too large to read counts as the largest, so that it hides no other object of
/// a list.
pub(crate) fn amounts<'de, D: Deserializer<'de>>(map: D) -> Result<Amounts, D::Error> {
    let map = serde_json::Map::deserialize(map)?;
    Ok(map.into_iter().map(|(resource, quantity)| (resource, amount(&quantity))).collect())
}

pub(crate) fn amount(quantity: &Value) -> i128 {
    nanos(quantity).map_or(MOST, |nanos| (nanos.clamp(0, MOST) + MILLI - 1) / MILLI * MILLI)
}

/// Adds each amount to the sum for its resource.
pub(crate) fn add(sums: &mut Amounts, amounts: &Amounts) {
    for (resource, amount) in amounts {
        *sums.entry(resource.clone()).or_default() += amount;
    }
}

/// Gives `amounts` the defaults for the resources that it lacks.
pub(crate) fn fill(amounts: &mut Amounts, defaults: &Amounts) {
    for (resource, default) in defaults {
        amounts.entry(resource.clone()).or_insert(*default);
    }
}

#[derive(Clone, Debug, Default, Deserialize, PartialEq)]
#[serde(default)]
pub(crate) struct Resources {
    #[serde(deserialize_with = "amounts")]
    pub(crate) requests: Amounts,
    #[serde(deserialize_with = "amounts")]
    pub(crate) limits: Amounts,
}

/// What an object costs in the quotas whose scopes select it.
#[derive(Debug, Default)]
pub(crate) struct Usage {
    /// By the names that quotas have for them.
    pub(crate) amounts: Amounts,
    /// The scopes that the object is in, each with its value or an empty one.
    pub(crate) scopes: BTreeSet<(&'static str, String)>,
}
