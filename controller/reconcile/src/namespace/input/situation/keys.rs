//! What today's labels and annotations of a namespace mean for its class and its recorded objects.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use kube::{ResourceExt, core::DynamicObject};
use nsclass_shared::{
    api::InventoryEntry,
    class::{
        parse::{
            CompiledClass, inputs::BadValue, secret_values::SecretValues, team::team_of, template::Variable,
            variables::Variables,
        },
        render::keys::{ClassKeys, KeyCatalog, Slip, lagging_keys},
    },
    identity::{ObjectIdentity, RBAC_GROUP},
    names::{GUARDED_PREFIX, HOME_LABEL, POD_SECURITY_LABEL, TEAM_LABEL},
    scope::HomeState,
};

use super::managed::Managed;
use crate::catalog::Catalog;

#[derive(Clone, Debug, Default)]
pub(crate) struct Keys {
    /// Whether a guarded key has another value than the binding has recorded. No grant then waits for its turn, because
    /// nothing can tell any more whether it was built from that key (class.md C47).
    pub(crate) has_changed: bool,
    /// The recorded guarded keys that have kept their values, and that the class does not use.
    pub(crate) unchanged: BTreeMap<String, String>,
    /// The keys that do not fit the inputs of the class (class.md C121).
    pub(crate) bad_values: Vec<BadValue>,
    /// What no message may quote.
    pub(crate) secrets: SecretValues,
    /// A sentence for each key, and each input of the team, that looks mistyped (class.md C123, C155).
    pub(crate) slips: Vec<String>,
    /// The level of Pod Security that the namespace enforces.
    pub(crate) pod_security: Option<String>,
    /// The home of a claimed namespace.
    pub(crate) home: Option<String>,
    pub(crate) home_state: HomeState,
    /// The grants that depend on a lagging key, each with that key (class.md C112).
    pub(crate) of_former_home: BTreeMap<ObjectIdentity, String>,
}

impl Keys {
    /// The bad values `of_requested` class take precedence over those of the own revision.
    pub(crate) fn of(
        managed: Managed<'_>,
        requested: Option<&CompiledClass<'static>>,
        of_requested: Vec<BadValue>,
        classes_of_team: &[String],
    ) -> Self {
        let Managed { namespace, target, class, .. } = managed;
        let today = managed.today();
        let (unchanged, has_changed) = compare(managed, &today);

        let home = namespace.labels().get(HOME_LABEL);
        let lagging: BTreeSet<&str> = home.into_iter().flat_map(|_| lagging_keys(namespace.annotations())).collect();
        let bad_values = match class {
            Some(class) if of_requested.is_empty() => class.bad_values(&today),
            Some(_) => of_requested,
            None => Vec::new(),
        };
        let with_cause = |bad: BadValue| match home {
            Some(home) if lagging.contains(&*format!("{GUARDED_PREFIX}{}", bad.name)) => {
                caused_by_former_home(bad, home)
            }
            _ => bad,
        };

        Self {
            has_changed,
            unchanged,
            bad_values: bad_values.into_iter().map(with_cause).collect(),
            secrets: SecretValues::of(class.into_iter().chain(requested), &today),
            slips: slips(managed)
                .iter()
                .map(ToString::to_string)
                .chain(unread_inputs(managed, classes_of_team))
                .chain(unmatched_overrides(managed))
                .collect(),
            pod_security: target.labels.get(POD_SECURITY_LABEL).cloned(),
            home: home.cloned(),
            home_state: target.home,
            of_former_home: grants_with_lagging_keys(managed, &lagging, &today),
        }
    }
}

/// Compares the guarded keys that the binding has recorded with those of today. Returns those that are unchanged and
/// unused, and whether one has changed.
fn compare(Managed { settings, observed, .. }: Managed<'_>, today: &Variables<'_>) -> (BTreeMap<String, String>, bool) {
    let mut unchanged = BTreeMap::new();
    let mut has_changed = false;
    for (key, value) in observed.status().into_iter().flat_map(|status| &status.values) {
        let is_current = observed.rendering().is_some_and(|rendering| rendering.values.get(key) == Some(value));
        if is_current {
            continue;
        }
        let Some(variable) = Variable::of_record(key) else { continue };
        if variable == Variable::ClassName || !settings.guarded.trusts(&variable) {
            continue;
        }

        if today.get(&variable) == Some(value) || today.missing_team(&variable).is_some() {
            unchanged.insert(key.clone(), value.clone());
        } else {
            has_changed = true;
        }
    }
    (unchanged, has_changed)
}

fn caused_by_former_home(mut bad: BadValue, home: &str) -> BadValue {
    bad.problem = format!("{}, because the former home {home} has deleted or changed it", bad.problem);
    bad.remedy = format!("give it the value that {home} has, or make {home} a home again");
    bad
}

/// An emptied key gives nothing, so it does not count.
fn grants_with_lagging_keys(
    managed: Managed<'_>,
    lagging: &BTreeSet<&str>,
    today: &Variables<'_>,
) -> BTreeMap<ObjectIdentity, String> {
    let Some((class, rendering)) = managed.class.zip(managed.observed.rendering()) else { return BTreeMap::new() };
    if lagging.is_empty() {
        return BTreeMap::new();
    }

    let with_lagging_key = |grant: ObjectIdentity| {
        let item = class.item_for(&grant, today, &managed.settings.guarded)?;
        let is_emptied = |key: &str| {
            item.variables_read().any(|variable| variable.key() == Some(key) && today.get(variable) == Some(""))
        };
        let of_team =
            item.variables_read().any(|read| matches!(read, Variable::TeamValue(_)) && today.get(read).is_some());
        let mut keys = item.variables_read().filter_map(Variable::key).chain(of_team.then_some(TEAM_LABEL));
        let key = keys.find(|key| lagging.contains(key) && !is_emptied(key))?;
        Some((grant, key.to_owned()))
    };
    let recorded = managed.inventory().map(InventoryEntry::identity);
    let desired = rendering.desired.iter().map(|object| object.identity.clone());
    recorded.chain(desired).filter(|identity| identity.group == RBAC_GROUP).filter_map(with_lagging_key).collect()
}

/// The inputs of its team that none of the team's classes reads.
fn unread_inputs(Managed { catalog, lookups, target, class, .. }: Managed<'_>, classes: &[String]) -> Vec<String> {
    let Some((team, class)) = team_of(target.labels).and_then(|name| lookups.teams.get(name)).zip(class) else {
        return Vec::new();
    };
    if classes.is_empty() || team.inputs().all(|input| class.input_type(input).is_some()) {
        return Vec::new();
    }

    let classes: Vec<&str> = classes.iter().map(String::as_str).chain([class.name()]).collect();
    let keys = keys_of_classes(catalog, &classes);
    KeyCatalog::from_iter(&keys).unread_inputs(team, &classes).into_iter().map(|unread| unread.words).collect()
}

fn unmatched_overrides(Managed { catalog, lookups, target, observed, .. }: Managed<'_>) -> Vec<String> {
    let overrides = target.overrides(lookups);
    let Some((class, _)) = observed.requested.as_ref().filter(|_| !overrides.is_empty()) else { return Vec::new() };
    let keys = keys_of_classes(catalog, &[class]);
    let unmatched = KeyCatalog::from_iter(&keys).unmatched_overrides(class, target.name, &overrides);
    unmatched.into_iter().map(|unmatched| unmatched.words).collect()
}

/// What these classes read, and those that they include.
fn keys_of_classes(catalog: &dyn Catalog, classes: &[&str]) -> Vec<ClassKeys> {
    let parts: BTreeSet<String> = classes.iter().flat_map(|class| catalog.included_in(class)).collect();
    let compiled = parts.iter().filter_map(|part| catalog.parsed(&*catalog.get(part)?).compiled.ok());
    compiled.map(|class| ClassKeys::of(&class)).collect()
}

/// Finds the mistyped keys from the caches alone.
fn slips(Managed { catalog, settings, namespace, observed, .. }: Managed<'_>) -> Vec<Slip> {
    let Some((class, _)) = &observed.requested else { return Vec::new() };
    let labels = namespace.labels();
    let annotations = namespace.annotations();
    if !labels.keys().chain(annotations.keys()).any(|key| key.starts_with(GUARDED_PREFIX)) {
        return Vec::new();
    }
    let among = |classes: Vec<Arc<DynamicObject>>| {
        let compiled = classes.iter().filter_map(|class| catalog.parsed(class).compiled.ok());
        let keys: Vec<_> = compiled.map(|class| ClassKeys::of(&class)).collect();
        KeyCatalog::from_iter(&keys).slips(class, labels, annotations, &settings.guarded)
    };
    // Other classes can only excuse a key, so few namespaces need all of them.
    let suspects = among(catalog.included_in(class).iter().filter_map(|name| catalog.get(name)).collect());
    if suspects.is_empty() { suspects } else { among(catalog.all()) }
}
