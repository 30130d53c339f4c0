//! The metrics of homes. Only the leader has values.
//!
//! A **home** is the namespace in which a team creates its `NamespaceClaim`s.
//!
//! ```text
//! nsclass_home_namespaces{home="shop",class="preview",type="limit"} 5
//! nsclass_home_namespaces{home="shop",class="preview",type="used"} 2
//! ```

use std::collections::BTreeMap;

use nsclass_reconcile::claims::{Decision, Usage, in_units};
use prometheus::{GaugeVec, IntCounter, Opts, Registry};

/// The values of one home, by gauge and the labels after `home`.
pub(crate) type Series = BTreeMap<(Gauge, Vec<String>), f64>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Gauge {
    Claims,
    Namespaces,
    Budget,
}

/// Claims, and the limits of homes.
#[derive(Clone, Debug)]
pub struct HomeMetrics {
    /// In the order of [`Gauge`].
    gauges: [GaugeVec; 3],
    pub(crate) expired: IntCounter,
}

impl HomeMetrics {
    pub(super) fn new(registry: &Registry) -> prometheus::Result<Self> {
        let register = |name: &str, help: &str, labels: &[&str]| {
            let gauge = GaugeVec::new(Opts::new(name, help), labels)?;
            registry.register(Box::new(gauge.clone())).map(|()| gauge)
        };
        let gauges = [
            register(
                "nsclass_claims",
                "Claims, by home and the reason of their condition Ready.",
                &["home", "reason"],
            )?,
            register(
                "nsclass_home_namespaces",
                "Namespaces of a home, by class; the type is limit or used.",
                &["home", "class", "type"],
            )?,
            register(
                "nsclass_home_budget",
                "The budget of a home in cores, bytes or objects; the type is limit or used.",
                &["home", "resource", "type"],
            )?,
        ];

        let expired =
            IntCounter::new("nsclass_namespaces_expired_total", "Namespaces deleted because their ttl was over.")?;
        registry.register(Box::new(expired.clone()))?;
        Ok(Self { gauges, expired })
    }

    /// Replaces the series of a home.
    pub(crate) fn replace(&self, home: &str, old: &mut Series, new: Series) {
        for key @ (gauge, other_labels) in old.keys().chain(new.keys()) {
            let gauge = &self.gauges[*gauge as usize];
            let labels = [&[home.to_owned()], &other_labels[..]].concat();
            match new.get(key) {
                Some(value) => gauge.with_label_values(&labels).set(*value),
                None => drop(gauge.remove_label_values(&labels)),
            }
        }
        *old = new;
    }
}

/// The current series of a home. A limit or usage that cannot be read is left out.
pub(crate) fn series(usage: &Usage, decision: &Decision) -> Series {
    let mut all = Series::new();
    for condition in decision.statuses.values().flat_map(|status| &status.conditions) {
        *all.entry((Gauge::Claims, vec![condition.reason.clone()])).or_default() += 1.0;
    }
    let mut add = |gauge, name: &str, values: [Option<f64>; 2]| {
        let values_by_type = ["limit", "used"].into_iter().zip(values);
        all.extend(
            values_by_type.filter_map(|(kind, value)| Some(((gauge, vec![name.to_owned(), kind.to_owned()]), value?))),
        );
    };
    for (class, limit) in &usage.limits {
        add(Gauge::Namespaces, class, [limit.map(f64::from), Some(usage.count(class).into())]);
    }
    for (resource, limit) in usage.budgeted() {
        add(Gauge::Budget, resource, [Some(in_units(limit)), usage.used(resource).ok().map(in_units)]);
    }
    all
}
