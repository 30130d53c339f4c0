//! What is wrong with the labels and annotations of a namespace.

use std::sync::{Arc, LazyLock};

use kube::ResourceExt;
use nsclass_reconcile::{
    catalog::Catalog,
    namespace::{Target, Version},
    object::Refusal,
    request::Step,
};
use nsclass_shared::{
    api::Host,
    class::{
        check::{schema::Schemas, value_rules, wrong_default_levels},
        finding::Finding,
        parse::{CompiledClass, guarded::GuardedKeys, team::Teams, template::Variable, variables::Variables},
        render::{
            exception::UnmatchedException,
            keys::{ClassKeys, KeyCatalog, Slip},
            unknown_keys::UnknownKey,
        },
    },
    identity::ObjectIdentity,
    names::{CLASS_LABEL, GUARDED_PREFIX, HOME_LABEL, OBJECT_CLASS_LABEL, PROTECTED_LABEL, TEAM_LABEL},
    scope::WatchedNamespace,
    text::{first_few, nearest},
};

/// The type of a built-in field never changes, so these can judge values for every version of Kubernetes.
pub(crate) static SCHEMAS: LazyLock<Schemas> = LazyLock::new(Schemas::compiled_in);

pub(super) fn variables<'a>(
    namespace: &'a WatchedNamespace,
    class: &'a CompiledClass<'_>,
    teams: &'a Teams,
) -> Variables<'a> {
    let Target { name, uid, labels, .. } = Target::of(namespace, None);
    Variables::live(name, uid, labels, namespace.annotations(), class.name()).with_teams(teams)
}

/// The keys that each class reads.
pub(crate) struct ReadKeys(Vec<ClassKeys>);

impl ReadKeys {
    pub(crate) fn of(catalog: &impl Catalog) -> Self {
        let classes = catalog.all().into_iter().filter_map(|class| catalog.parsed(&class).compiled.ok());
        Self(classes.map(|class| ClassKeys::of(&class)).collect())
    }

    pub(crate) fn catalog(&self) -> KeyCatalog<'_> {
        KeyCatalog::from_iter(&self.0)
    }

    pub(crate) fn slips(&self, class: &str, namespace: &WatchedNamespace, guarded: &GuardedKeys) -> Vec<Slip> {
        self.catalog().slips(class, namespace.labels(), namespace.annotations(), guarded)
    }

    pub(crate) fn unread(&self, class: &str, namespace: &WatchedNamespace, guarded: &GuardedKeys) -> Vec<Variable> {
        self.catalog().unread_keys(class, namespace.labels(), namespace.annotations(), guarded)
    }

    pub(crate) fn unknown(&self, class: &str, namespace: &WatchedNamespace, guarded: &GuardedKeys) -> Vec<UnknownKey> {
        self.catalog().unknown_keys(class, namespace.labels(), namespace.annotations(), guarded)
    }

    pub(crate) fn unmatched_exceptions(&self, class: &str, namespace: &WatchedNamespace) -> Vec<UnmatchedException> {
        self.catalog().unmatched_exceptions(class, &namespace.name_any(), namespace.annotations())
    }

    pub(crate) fn reads(&self, class: &str, key: &str) -> bool {
        self.catalog().reads(class, key)
    }

    /// The one of these keys that was probably meant to be the `wanted` one. A key that the class reads is meant as it
    /// is.
    pub(crate) fn written_for<'k>(
        &self,
        class: &str,
        wanted: &str,
        keys: impl Iterator<Item = &'k str>,
    ) -> Option<&'k str> {
        let catalog = self.catalog();
        nearest(wanted, keys.filter(|key| !catalog.reads(class, key)))
    }
}

/// Names the key that was probably meant to be the class label.
pub(crate) fn mistyped_class_label(namespace: &WatchedNamespace) -> Option<String> {
    if namespace.labels().contains_key(CLASS_LABEL) {
        return None;
    }
    if namespace.annotations().contains_key(CLASS_LABEL) {
        return Some(format!("{CLASS_LABEL} is an annotation here; did you mean a label?"));
    }
    let labels = namespace.labels().keys().map(String::as_str).filter(|key| !key.starts_with(GUARDED_PREFIX));
    // The objects of a class have this label, so it is easily copied.
    let of_objects = namespace.labels().contains_key(OBJECT_CLASS_LABEL).then_some(OBJECT_CLASS_LABEL);
    let written = of_objects
        .or(nearest(CLASS_LABEL, labels.filter(|key| ![HOME_LABEL, PROTECTED_LABEL, TEAM_LABEL].contains(key))))?;
    Some(format!("it has the label {written}; did you mean {CLASS_LABEL}?"))
}

/// Refuses the writes of a simulation that have a bad value. The API server would too, but
/// only `--check` asks it, and it cannot name the key.
pub(crate) struct ValueCheck {
    pub(super) version: Version,
    pub(super) guarded: GuardedKeys,
    pub(super) teams: Arc<Teams>,
}

impl ValueCheck {
    /// The class and the index of the item that gives this object.
    pub(super) fn item_of(&self, object: &ObjectIdentity, namespace: &WatchedNamespace) -> Option<(String, usize)> {
        let class = self.version.class()?;
        let item = class.item_for(object, &variables(namespace, class, &self.teams), &self.guarded)?;
        Some((item.included_class().unwrap_or(class.name()).to_owned(), item.item_ref().index))
    }

    pub(super) fn refusal(&self, step: &Step, namespace: &WatchedNamespace) -> Option<Refusal> {
        let class = self.version.class()?;
        let variables = variables(namespace, class, &self.teams);
        let mut errors = match step {
            Step::Apply { object, manifest, .. } => {
                let item = class.item_for(&object.identity, &variables, &self.guarded)?;
                let errors = SCHEMAS.check_rendered(item, manifest, &variables);
                if errors.is_empty() { value_rules::check_object(item, manifest) } else { errors }
            }
            Step::Patch { object, .. } if Host::of(&object.identity) == Some(Host::Namespace) => {
                let mut from_keys = class.check_security_levels(&variables);
                from_keys.retain(|error| !wrong_default_levels(class, variables.namespace()).contains(error));
                [from_keys, value_rules::check_class_labels(class)].concat()
            }
            _ => return None,
        };
        errors.retain(Finding::is_error);
        let sentences = errors.iter().map(|error| format!("{}: {}; {}", error.path, error.message, error.remedy));
        Some(Refusal { reason: errors.first()?.reason, message: first_few(sentences, ". ") })
    }
}
