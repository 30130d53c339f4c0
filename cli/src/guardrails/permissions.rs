//! Who may do what, by the rules of the roles that are bound.

pub(crate) mod aggregation;

use std::collections::{BTreeMap, BTreeSet};

use nsclass_reconcile::live::role_binding::is_role_binding;
use nsclass_shared::identity::ObjectIdentity;
use serde_json::Value;

use super::{
    Objects,
    grant::{Grant, bound_role},
};

const ANY: &str = "*";

/// The most permissions that the changed rules of one role may give. A short rule can multiply into millions.
pub(crate) const MAX_PERMISSIONS: usize = 100_000;

/// One verb on one target. Either can be `*`, which includes future verbs and kinds. So only `*` covers `*`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Permission<'a> {
    verb: &'a str,
    target: Target<'a>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Target<'a> {
    /// Without a name, all objects of the resource.
    Resource {
        group: &'a str,
        resource: &'a str,
        name: Option<&'a str>,
    },
    Url(&'a str),
}

impl Permission<'_> {
    fn is_given_by(self, rule: &Value) -> bool {
        let has = |list: &str, wanted: &str| texts(&rule[list]).any(|text| text == ANY || text == wanted);
        if !has("verbs", self.verb) {
            return false;
        }

        match self.target {
            Target::Resource { group, resource, name } => {
                let has_subresource = |(_, subresource)| has("resources", &format!("*/{subresource}"));
                let has_resource = has("resources", resource) || resource.split_once('/').is_some_and(has_subresource);
                let names = &rule["resourceNames"];
                let has_name = names[0].is_null() || texts(names).any(|allowed| Some(allowed) == name);
                has("apiGroups", group) && has_resource && has_name
            }
            Target::Url(url) => texts(&rule["nonResourceURLs"])
                .any(|allowed| allowed == url || allowed.strip_suffix(ANY).is_some_and(|start| url.starts_with(start))),
        }
    }
}

impl<'a> Target<'a> {
    fn all_in(rule: &'a Value) -> Vec<Self> {
        let mut names: Vec<Option<&str>> = texts(&rule["resourceNames"]).map(Some).collect();
        if names.is_empty() {
            names.push(None);
        }

        let mut targets: Vec<Self> = texts(&rule["nonResourceURLs"]).map(Self::Url).collect();
        for group in texts(&rule["apiGroups"]) {
            for resource in texts(&rule["resources"]) {
                targets.extend(names.iter().map(|&name| Self::Resource { group, resource, name }));
            }
        }
        targets
    }

    /// Such as `deployments.apps/scale`.
    fn in_words(self) -> String {
        match self {
            Self::Resource { group, resource, name } => {
                let (plural, subresource) = resource.split_at(resource.find('/').unwrap_or(resource.len()));
                let dot = if group.is_empty() { "" } else { "." };
                let named = name.map(|name| format!(" named {name}")).unwrap_or_default();
                format!("{plural}{dot}{group}{subresource}{named}")
            }
            Self::Url(url) => format!("the URL {url}"),
        }
    }
}

fn texts(list: &Value) -> impl Iterator<Item = &str> {
    list.as_array().into_iter().flatten().filter_map(Value::as_str)
}

/// Phrases such as `get, list on pods, secrets`, one for each set of verbs.
pub(crate) fn in_words(permissions: &BTreeSet<Permission<'_>>) -> Vec<String> {
    let mut verbs_by_target: BTreeMap<Target<'_>, Vec<&str>> = BTreeMap::new();
    for permission in permissions {
        verbs_by_target.entry(permission.target).or_default().push(permission.verb);
    }

    let mut targets_by_verbs: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (target, verbs) in verbs_by_target {
        targets_by_verbs.entry(verbs.join(", ")).or_default().push(target.in_words());
    }
    targets_by_verbs.into_iter().map(|(verbs, targets)| format!("{verbs} on {}", targets.join(", "))).collect()
}

/// The rules of one role.
#[derive(Default)]
pub(crate) struct Rules<'a>(Vec<&'a Value>);

impl<'a> Rules<'a> {
    /// Those that the manifest of a role lists.
    pub(crate) fn of(role: &'a Value) -> Self {
        Self(role["rules"].as_array().into_iter().flatten().collect())
    }

    /// What these rules give, and the `others` do not. `None` beyond [`MAX_PERMISSIONS`].
    pub(crate) fn without(&self, others: &Rules<'_>) -> Option<BTreeSet<Permission<'a>>> {
        let changed: Vec<&Value> = self.0.iter().copied().filter(|rule| !others.0.contains(rule)).collect();
        if changed.iter().copied().map(count_permissions).fold(0, usize::saturating_add) > MAX_PERMISSIONS {
            return None;
        }

        let mut permissions = BTreeSet::new();
        for rule in changed {
            for target in Target::all_in(rule) {
                let given = texts(&rule["verbs"]).map(|verb| Permission { verb, target });
                permissions.extend(given.filter(|permission| !others.give(*permission)));
            }
        }
        Some(permissions)
    }

    pub(crate) fn give(&self, permission: Permission<'_>) -> bool {
        self.0.iter().any(|rule| permission.is_given_by(rule))
    }
}

fn count_permissions(rule: &Value) -> usize {
    let lists = ["verbs", "apiGroups", "resources", "resourceNames", "nonResourceURLs"];
    lists.into_iter().map(|list| texts(&rule[list]).count().max(1)).fold(1, usize::saturating_mul)
}

/// One subject of one role binding.
pub(crate) struct Holder<'a> {
    pub(crate) subject: String,
    /// The subject with the namespace that a binding can leave out for its own service accounts.
    full_name: String,
    pub(crate) binding: &'a ObjectIdentity,
    pub(crate) role: ObjectIdentity,
}

impl<'a> Holder<'a> {
    pub(crate) fn all_in(objects: &'a Objects) -> impl Iterator<Item = Self> {
        objects.iter().filter(|(object, _)| is_role_binding(object)).flat_map(|(binding, manifest)| {
            let holder = move |Grant { subject, .. }| {
                let full_name = match (subject.strip_prefix("ServiceAccount "), &binding.namespace) {
                    (Some(name), Some(namespace)) if !name.contains('/') => {
                        format!("ServiceAccount {namespace}/{name}")
                    }
                    _ => subject.clone(),
                };
                Self { subject, full_name, binding, role: bound_role(binding, manifest) }
            };
            Grant::all_in(manifest).into_iter().map(holder)
        })
    }

    /// `None` for the whole cluster.
    pub(crate) fn namespace(&self) -> Option<&'a str> {
        self.binding.namespace.as_deref()
    }
}

/// The known roles and role bindings at one time.
pub(crate) struct Access<'a> {
    pub(crate) rules: BTreeMap<&'a ObjectIdentity, Rules<'a>>,
    /// Sorted by subject and namespace.
    pub(crate) holders: Vec<Holder<'a>>,
}

impl<'a> Access<'a> {
    pub(crate) fn new(objects: &'a Objects) -> Self {
        let mut holders: Vec<_> = Holder::all_in(objects).collect();
        holders.sort_by(|a, b| (&a.full_name, a.namespace()).cmp(&(&b.full_name, b.namespace())));
        Self { rules: aggregation::rules_by_role(objects), holders }
    }

    /// Whether any binding gives the same role to the same subject in the same place.
    pub(crate) fn has(&self, holder: &Holder<'_>) -> bool {
        self.roles_of(&holder.full_name, holder.namespace()).any(|role| *role == holder.role)
    }

    pub(crate) fn has_in_whole_cluster(&self, holder: &Holder<'_>) -> bool {
        self.roles_of(&holder.full_name, None).any(|role| *role == holder.role)
    }

    /// Those of the `permissions` that can apply in the place of a holder, and that no other role gives it there.
    pub(crate) fn lacking<'p>(
        &self,
        holder: &Holder<'_>,
        permissions: &BTreeSet<Permission<'p>>,
    ) -> BTreeSet<Permission<'p>> {
        let mut lacking = permissions.clone();
        // A binding in a namespace gives no URL.
        lacking.retain(|permission| holder.namespace().is_none() || !matches!(permission.target, Target::Url(_)));

        let roles = self.roles_of(&holder.full_name, holder.namespace()).chain(self.roles_of(&holder.full_name, None));
        for rules in roles.filter(|role| **role != holder.role).filter_map(|role| self.rules.get(role)) {
            lacking.retain(|permission| !rules.give(*permission));
        }
        lacking
    }

    fn roles_of(&self, subject: &str, namespace: Option<&str>) -> impl Iterator<Item = &ObjectIdentity> {
        let order = |holder: &Holder<'_>| (holder.full_name.as_str(), holder.namespace()).cmp(&(subject, namespace));
        let start = self.holders.partition_point(|holder| order(holder).is_lt());
        let end = self.holders.partition_point(|holder| order(holder).is_le());
        self.holders[start..end].iter().map(|holder| &holder.role)
    }
}
