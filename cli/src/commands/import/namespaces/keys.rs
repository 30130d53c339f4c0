//! Gives guarded keys names that a person would choose, and recognises the keys of tools.

use std::collections::BTreeSet;

use kube::ResourceExt;
use nsclass_shared::{
    class::path::{FieldPath, Step},
    names::{GUARDED_PREFIX, MANAGED_LABEL},
    scope::WatchedNamespace,
};

use super::votes::{NAME, replace_inputs};

/// Words of a path that say nothing about a value.
const FILLERS: [&str; 9] =
    ["spec", "hard", "data", "matchLabels", "matchExpressions", "values", "ports", "ipBlock", "roleRef"];
/// Leaves room for a number within the 63 characters of a key.
const LONGEST: usize = 58;
/// The prefixes of labels by which controllers recognise what they have created.
const CONTROLLER_LABEL_PREFIXES: [&str; 8] = [
    MANAGED_LABEL,
    "generate.kyverno.io/",
    "hnc.x-k8s.io/inherited-from",
    "capsule.clastix.io/",
    "olm.owner",
    "authz.cluster.cattle.io/",
    "cattle.io/creator",
    "addonmanager.kubernetes.io/mode",
];
/// Parts of the labels and annotations by which other tools track their objects. Files have no field managers to tell.
const OF_TOOLS: [&str; 14] = [
    "fluxcd.io/",
    "kapp.k14s.io/",
    "tanka.dev/",
    "applyset.kubernetes.io/",
    "config.k8s.io/",
    "configmanagement.gke.io/",
    "configsync.gke.io/",
    "argocd.argoproj.io/",
    "helm.sh/",
    "kubectl.kubernetes.io/",
    "nsclass.io/",
    "openshift.io/",
    "app.kubernetes.io/managed-by",
    "app.kubernetes.io/instance",
];

/// The keys that are taken.
#[derive(Clone, Default)]
pub(super) struct Keys(pub(super) BTreeSet<String>);

impl Keys {
    /// The keys that these Namespaces have already.
    pub(super) fn of<'n>(namespaces: impl Iterator<Item = &'n WatchedNamespace>) -> Self {
        let keys = namespaces.flat_map(|namespace| namespace.labels().keys().chain(namespace.annotations().keys()));
        Self(keys.cloned().collect())
    }

    /// A key for a field of an object, such as `quota-pods` or `default-request-cpu`.
    pub(super) fn for_field(&mut self, kind: &str, name: &str, path: &FieldPath) -> String {
        let words =
            path.steps().iter().filter_map(|step| if let Step::Key(key) = step { Some(key.as_str()) } else { None });
        let words: Vec<&str> = words.filter(|word| !FILLERS.contains(word)).collect();
        // The domain of a label or a resource is long, and the rest says enough.
        let last = |count: usize| {
            let words = words[words.len().saturating_sub(count)..].iter().filter_map(|word| word.rsplit('/').next());
            words.collect::<Vec<_>>().join("-")
        };
        let short = match kind {
            "ResourceQuota" => format!("quota-{}", last(1)),
            "LimitRange" => last(2),
            _ => format!("{name}-{}", last(1)),
        };
        self.take(&[&short, &format!("{name}-{}", last(2))])
    }

    /// The first of these names that is free, or else the first with a number.
    pub(super) fn take(&mut self, names: &[&str]) -> String {
        let keys: Vec<String> = names.iter().map(|name| format!("{GUARDED_PREFIX}{}", kebab(name))).collect();
        let numbered = (2..=self.0.len() + 2).map(|number| format!("{}-{number}", keys[0]));
        let key = keys.iter().cloned().chain(numbered).find(|key| !self.0.contains(key)).unwrap_or_default();
        self.0.insert(key.clone());
        key
    }
}

pub(super) fn is_of_tool(key: &str) -> bool {
    OF_TOOLS.iter().any(|part| key.contains(part))
}

pub(super) fn is_of_controller(key: &str) -> bool {
    CONTROLLER_LABEL_PREFIXES.iter().any(|prefix| key.starts_with(prefix))
}

/// `team` for `example.com/team`.
pub(super) fn without_domain(key: &str) -> &str {
    key.rsplit_once('/').map_or(key, |(_, name)| name)
}

/// Lower-case words with hyphens, without the variables.
fn kebab(template: &str) -> String {
    let text = replace_inputs(template, |_| Some(" ".to_owned())).unwrap_or_default();
    let mut spaced = String::new();
    let mut is_in_word = false;
    for c in text.replace(NAME, " ").chars() {
        spaced.extend((c.is_ascii_uppercase() && is_in_word).then_some(' '));
        spaced.push(if c.is_ascii_alphanumeric() { c.to_ascii_lowercase() } else { ' ' });
        is_in_word = c.is_ascii_lowercase();
    }
    let all = spaced.split_whitespace().collect::<Vec<_>>().join("-");
    let name = all[all.len().saturating_sub(LONGEST)..].trim_start_matches('-');
    if name.is_empty() { "value" } else { name }.to_owned()
}

/// How an item names the input with this key.
pub(super) fn reference(key: &str) -> String {
    format!(".Inputs.{}", input_name(key))
}

/// The template that gives the value of the input with this key.
pub(super) fn expression(key: &str) -> String {
    format!("{{{{ {} }}}}", reference(key))
}

pub(super) fn input_name(key: &str) -> &str {
    key.strip_prefix(GUARDED_PREFIX).unwrap_or(key)
}
