//! Warns about mistakes that a request introduces in the labels and annotations of a namespace (admission.md A29):
//!
//! - The class label names a class that does not exist.
//! - A **slip** is a label or annotation that looks meant for the class but has no effect, such as a misspelled key.
//! - A **bad value** is a value that the class reads but does not accept.
//! - A key that was copied from the home is changed, which the operator undoes.
//! - The namespace moves to another team, and has own keys that hide the values of that team.
//! - An override is bad, or names no item.
//! - An exception names no object that the class could give, or its time cannot be read or is over.
//!
//! This is not a [`Validator`](crate::validator::Validator), because it must be unable to deny a request.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use arc_swap::ArcSwap;
use nsclass_shared::{
    class::{
        parse::{team::team_of, variables::Variables},
        render::{
            exception::{UnmatchedException, passed_ends, unreadable_ends},
            keys::{KeyCatalog, Slip, inherited_keys},
            overrides::Overrides,
        },
    },
    config::Settings,
    names::{CLASS_LABEL, GUARDED_PREFIX, HOME_LABEL},
    scope::Verdict,
    text::first_few,
};
use serde::Deserialize;
use serde_json::value::RawValue;

use crate::{
    classes::StoredClasses,
    review::{Operation, Request},
};

/// The path for reviews of namespaces.
pub(crate) const PATH: &str = "/admit/namespaces";

/// The most bytes of labels, and of annotations, that are read. Parsed, short keys take fifteen times their size.
pub(crate) const MAX_KEY_BYTES: usize = 256 * 1024;
/// The longest warning, in characters. The usual 120 are too few for two keys and a class.
pub(crate) const LONGEST_WARNING: usize = 256;
/// The most mistakes that are shown. With a last line that counts the rest, their warnings
/// fit into the 4,096 characters that the API server passes on.
pub(crate) const MAX_WARNINGS: usize = 15;

/// A namespace before and after a request.
pub(crate) struct NamespaceWrite<'a> {
    name: &'a str,
    old: Option<Keys>,
    new: Keys,
}

impl<'a> NamespaceWrite<'a> {
    /// `None` if the request writes no namespace, or one that cannot be read.
    pub(crate) fn of(request: &'a Request<'_>) -> Option<Self> {
        if !request.sub_resource.is_empty() {
            return None;
        }
        let old = match request.operation {
            Operation::Create => None,
            Operation::Update => Some(Keys::of(request.old_object?)?),
            Operation::Delete | Operation::Connect => return None,
        };
        Some(Self { name: &request.name, old, new: Keys::of(request.object?)? })
    }
}

/// The labels and annotations of a namespace.
struct Keys {
    labels: BTreeMap<String, String>,
    annotations: BTreeMap<String, String>,
}

impl Keys {
    /// `None` if the JSON is invalid, or if the labels or annotations exceed [`MAX_KEY_BYTES`].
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
    /// The problem without its remedy. The remedy would reveal the allowed values to any pod that calls the webhook.
    BadValue(String),
    Slip(Slip),
    Exception(UnmatchedException),
    EndOfException(String),
    UnknownKey(String),
    WithoutEffect(String),
}

/// Compares the keys of a namespace with the stored classes, without a request to the API server.
pub(crate) struct NamespaceWarnings {
    pub(crate) settings: Arc<ArcSwap<Settings>>,
    pub(crate) classes: StoredClasses,
}

impl NamespaceWarnings {
    /// Whether the namespace is in scope. Uses the labels in the request, because the snapshot cannot have them yet.
    pub(crate) fn verdict(&self, write: &NamespaceWrite<'_>) -> Verdict {
        self.settings.load().scope.judge(write.name, &write.new.labels)
    }

    /// One warning for each mistake that the namespace did not have before.
    pub(crate) fn about(&self, write: &NamespaceWrite<'_>) -> Vec<String> {
        let NamespaceWrite { name, old, new } = write;
        let settings = self.settings.load();
        let Some(class) = new.labels.get(CLASS_LABEL) else { return Vec::new() };
        if settings.is_reserved(name) {
            return Vec::new();
        }

        let sets_class = old.as_ref().is_none_or(|old| old.labels.get(CLASS_LABEL) != Some(class));
        if sets_class && !class.is_empty() && self.classes.lacks(class) {
            // Suggest no other class, because that would reveal class names to any pod that calls the webhook.
            let problem = format!("the label {CLASS_LABEL} names the class {class:?}, which does not exist");
            return warnings(name, &[Mistake::BadValue(problem)]);
        }

        let classes = self.classes.keys();
        let catalog: KeyCatalog<'_> = classes.iter().map(Arc::as_ref).collect();
        let mut introduced = find_mistakes(name, new, class, &catalog, &settings);

        // Leave out old mistakes, unless the namespace gets this class or enters the scope with this request.
        if let Some(old) = old
            && !sets_class
            && settings.scope.judge(name, &old.labels) == Verdict::InScope
        {
            let old_mistakes = find_mistakes(name, old, class, &catalog, &settings);
            introduced.retain(|mistake| !old_mistakes.contains(mistake));
        }
        introduced.extend(old.iter().flat_map(|old| changed_copies(old, new)));
        introduced.extend(old.as_ref().and_then(|old| keys_that_hide_new_team(old, new, &catalog.inputs(class))));
        introduced.dedup();
        warnings(name, &introduced)
    }
}

/// The own keys for these inputs, in a namespace that moves from one team to another.
fn keys_that_hide_new_team(old: &Keys, new: &Keys, inputs: &BTreeSet<&str>) -> Option<Mistake> {
    let (former, team) = (team_of(&old.labels)?, team_of(&new.labels)?);
    let keys = new.labels.keys().chain(new.annotations.keys());
    let own = first_few(
        keys.filter(|key| key.strip_prefix(GUARDED_PREFIX).is_some_and(|input| inputs.contains(input))),
        ", ",
    );
    (former != team && !own.is_empty()).then(|| {
        Mistake::WithoutEffect(format!(
            "own keys hide the values of the new team, and can keep the access of the former one: {own}"
        ))
    })
}

/// The copies from the home that a request changes or removes, in a namespace that keeps its home.
fn changed_copies(old: &Keys, new: &Keys) -> Vec<Mistake> {
    let Some(home) = new.labels.get(HOME_LABEL) else { return Vec::new() };
    let is_changed = |key: &&str| {
        (old.labels.get(*key), old.annotations.get(*key)) != (new.labels.get(*key), new.annotations.get(*key))
    };
    let describe = |key| {
        Mistake::WithoutEffect(format!(
            "{key} is a copy from the home {home}, so the operator undoes this. Change it there; a value from a \
             NamespaceTeam can be overridden here"
        ))
    };
    inherited_keys(&old.annotations).filter(is_changed).map(describe).collect()
}

/// The mistakes of a namespace that has these keys and this class.
fn find_mistakes(
    namespace: &str,
    keys: &Keys,
    class: &str,
    catalog: &KeyCatalog<'_>,
    settings: &Settings,
) -> Vec<Mistake> {
    let Keys { labels, annotations } = keys;
    let slips = catalog.slips(class, labels, annotations, &settings.guarded);

    let mut bad_values = catalog.bad_values(class, labels, annotations);
    let variables = Variables::live(namespace, "uid", labels, annotations, class);
    bad_values.extend(catalog.left_out_elements(class, &variables, &settings.guarded));

    let mut mistakes: Vec<Mistake> = slips.into_iter().map(Mistake::Slip).collect();
    mistakes.extend(bad_values.into_iter().map(|bad| Mistake::BadValue(bad.problem)));
    mistakes.extend(catalog.unmatched_exceptions(class, namespace, annotations).into_iter().map(Mistake::Exception));
    let ends = [unreadable_ends(annotations), passed_ends(annotations, jiff::Timestamp::now())];
    mistakes.extend(ends.into_iter().flatten().map(Mistake::EndOfException));
    let overrides = Overrides::of(annotations, jiff::Timestamp::now());
    let bad_overrides = catalog.bad_overrides(class, &overrides, &variables, &settings.guarded);
    mistakes.extend(bad_overrides.iter().map(|bad| Mistake::BadValue(bad.to_string())));
    let mut unknown_keys = catalog.unknown_keys(class, labels, annotations, &settings.guarded);
    unknown_keys.extend(catalog.unmatched_overrides(class, namespace, &overrides));
    mistakes.extend(unknown_keys.into_iter().map(|unknown| Mistake::UnknownKey(unknown.words)));
    mistakes
}

/// Formats mistakes as warnings, within the limits for their number and length.
fn warnings(namespace: &str, mistakes: &[Mistake]) -> Vec<String> {
    let advice = format!("see nsclass explain {namespace}");
    let mut lines = Vec::new();
    for mistake in mistakes.iter().take(MAX_WARNINGS) {
        lines.push(match mistake {
            Mistake::BadValue(problem) => format!("{problem}; {advice}"),
            Mistake::Slip(slip) => slip.to_string(),
            Mistake::Exception(exception) => exception.to_string(),
            Mistake::EndOfException(problem) | Mistake::UnknownKey(problem) | Mistake::WithoutEffect(problem) => {
                problem.clone()
            }
        });
    }

    let more = mistakes.len().saturating_sub(MAX_WARNINGS);
    if more > 0 {
        lines.push(format!("and {more} more; {advice}"));
    }
    lines.iter().map(|warning| warning.chars().take(LONGEST_WARNING).collect()).collect()
}

#[cfg(test)]
mod tests;
