//! The address ranges that the API server has refused in the network policies of a namespace (class.md C27).
//!
//! Only a refusal can tell: the rules depend on the version of Kubernetes, and a policy may keep a range that it has.

use std::collections::BTreeSet;

use kube::core::response::StatusCause;
use nsclass_shared::{
    identity::{Gvk, ObjectIdentity},
    kinds::{Kinds, Scope},
};

/// The group and name of a policy, and a range.
pub(crate) type Ranges = BTreeSet<[String; 3]>;

/// The ranges of peers that this error refuses.
pub(crate) fn refused(policy: &ObjectIdentity, error: &kube::Error) -> Ranges {
    let kube::Error::Api(status) = error else { return Ranges::new() };
    let ranges = status.details.iter().flat_map(|details| &details.causes).filter_map(range);
    ranges.map(|range| [policy.group.clone(), policy.name.clone(), range]).collect()
}

fn range(cause: &StatusCause) -> Option<String> {
    let field = cause.field.rsplit('.').next()?.split('[').next()?;
    if !["cidr", "fromCIDR", "toCIDR"].contains(&field) {
        return None;
    }
    let value = cause.message.strip_prefix("Invalid value: ")?;
    serde_json::Deserializer::from_str(value).into_iter().next()?.ok()
}

/// What the API server serves, and the ranges that it has refused.
pub(crate) struct Refusing<'a>(pub(crate) &'a dyn Kinds, pub(crate) Ranges);

impl Kinds for Refusing<'_> {
    fn scope(&self, kind: &Gvk) -> Scope {
        self.0.scope(kind)
    }

    fn refuses_range(&self, kind: &Gvk, name: &str, range: &str) -> bool {
        self.1.iter().any(|refused| *refused == [&*kind.group, name, range])
    }
}
