//! Warns about the unknown class, the slips and the bad values that a write of a namespace introduces (admission.md A29).
//!
//! This is not a [`Validator`](crate::validator::Validator), because it must be unable to deny a request.

use std::{collections::BTreeMap, sync::Arc};

use arc_swap::ArcSwap;
use nsclass_shared::{
    class::{
        keys::{KeyCatalog, Slip},
        variables::Variables,
    },
    config::Settings,
    names::CLASS_LABEL,
    scope::Verdict,
};
use serde::Deserialize;
use serde_json::value::RawValue;

use crate::{
    classes::StoredClasses,
    review::{Operation, Request},
};

/// The path for reviews of namespaces.
pub(crate) const PATH: &str = "/admit/namespaces";

/// The most bytes of labels, and of annotations, that are read. Short keys take fifteen times as much memory.
const MAX_KEY_BYTES: usize = 256 * 1024;
/// The longest warning, in characters. The usual 120 are too few for two keys and a class.
const LONGEST_WARNING: usize = 256;
/// With the line that counts the others, they fit into the 4,096 characters that the API server passes on.
const MAX_WARNINGS: usize = 15;

/// A namespace before and after a request.
pub(crate) struct NamespaceWrite<'a> {
    name: &'a str,
    old: Option<Keys>,
    new: Keys,
}

impl<'a> NamespaceWrite<'a> {
    /// `None` if the request writes no namespace, or one that cannot be read.
    pub(crate) fn of(request: &'a Request<'_>) -> Option<Self> {
        let old = match request.operation {
            _ if !request.sub_resource.is_empty() => return None,
            Operation::Create => None,
            Operation::Update => Some(Keys::of(request.old_object?)?),
            Operation::Delete | Operation::Connect => return None,
        };
        Some(Self { name: &request.name, old, new: Keys::of(request.object?)? })
    }
}

struct Keys {
    labels: BTreeMap<String, String>,
    annotations: BTreeMap<String, String>,
}

impl Keys {
    fn of(namespace: &RawValue) -> Option<Self> {
        #[derive(Deserialize)]
        struct Object<'a> {
            #[serde(borrow)]
            metadata: Metadata<'a>,
        }
        #[derive(Deserialize)]
        struct Metadata<'a> {
            #[serde(borrow)]
            labels: Option<&'a RawValue>,
            #[serde(borrow)]
            annotations: Option<&'a RawValue>,
        }
        let Object { metadata } = serde_json::from_str(namespace.get()).ok()?;
        let parse = |keys: Option<&RawValue>| {
            let text = keys.map_or("{}", RawValue::get);
            if text.len() > MAX_KEY_BYTES { None } else { serde_json::from_str(text).ok() }
        };
        Some(Self { labels: parse(metadata.labels)?, annotations: parse(metadata.annotations)? })
    }
}

#[derive(PartialEq)]
enum Mistake {
    /// Only the problem. The remedy has the allowed values, and any pod may call the webhook.
    BadValue(String),
    Slip(Slip),
}

/// Compares the keys of a namespace with the stored classes, without a request to the API server.
pub(crate) struct NamespaceWarnings {
    pub(crate) settings: Arc<ArcSwap<Settings>>,
    pub(crate) classes: StoredClasses,
}

impl NamespaceWarnings {
    /// By the labels of the request, because the snapshot cannot have them yet.
    pub(crate) fn verdict(&self, write: &NamespaceWrite<'_>) -> Verdict {
        self.settings.load().scope.judge(write.name, &write.new.labels)
    }

    /// One warning for each mistake that the namespace did not have before.
    pub(crate) fn about(&self, NamespaceWrite { name, old, new }: &NamespaceWrite<'_>) -> Vec<String> {
        let settings = self.settings.load();
        let Some(class) = new.labels.get(CLASS_LABEL).filter(|_| !settings.is_reserved(name)) else {
            return Vec::new();
        };
        let sets_class = old.as_ref().is_none_or(|old| old.labels.get(CLASS_LABEL) != Some(class));
        if sets_class && !class.is_empty() && self.classes.lacks(class) {
            // It suggests no other class, because any pod may call the webhook.
            let problem = format!("the label {CLASS_LABEL} names the class {class:?}, which does not exist");
            return warnings(name, &[Mistake::BadValue(problem)]);
        }
        let classes = self.classes.keys();
        let catalog: KeyCatalog<'_> = classes.iter().map(Arc::as_ref).collect();
        let mistakes = |Keys { labels, annotations }: &Keys| -> Vec<Mistake> {
            let slips = catalog.slips(class, labels, annotations, &settings.guarded).into_iter().map(Mistake::Slip);
            let mut bad_values = catalog.bad_values(class, labels, annotations);
            let variables = Variables::live(name, "uid", labels, annotations, class);
            bad_values.extend(catalog.left_out_elements(class, &variables, &settings.guarded));
            slips.chain(bad_values.into_iter().map(|bad| Mistake::BadValue(bad.problem))).collect()
        };
        // All mistakes are new to a namespace that gets this class or enters the scope.
        let had_class = |old: &&Keys| {
            old.labels.get(CLASS_LABEL) == Some(class) && settings.scope.judge(name, &old.labels) == Verdict::InScope
        };
        let known = old.as_ref().filter(had_class).map(mistakes).unwrap_or_default();
        let mut introduced = mistakes(new);
        introduced.retain(|mistake| !known.contains(mistake));
        introduced.dedup();
        warnings(name, &introduced)
    }
}

fn warnings(namespace: &str, mistakes: &[Mistake]) -> Vec<String> {
    let advice = format!("see nsclass explain {namespace}");
    let shown = mistakes.iter().take(MAX_WARNINGS).map(|mistake| match mistake {
        Mistake::BadValue(problem) => format!("{problem}; {advice}"),
        Mistake::Slip(slip) => slip.to_string(),
    });
    let more = mistakes.len().saturating_sub(MAX_WARNINGS);
    let all = shown.chain((more > 0).then(|| format!("and {more} more; {advice}")));
    all.map(|warning| warning.chars().take(LONGEST_WARNING).collect()).collect()
}

#[cfg(test)]
mod tests;
