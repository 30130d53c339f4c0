//! Says each thing once, for all namespaces that it is true of.

use std::collections::BTreeMap;

use kube::ResourceExt;
use nsclass_shared::scope::WatchedNamespace;

use crate::alike::places;

/// Sentences, each with the namespaces that it is about.
#[derive(Default)]
pub(super) struct Sentences(BTreeMap<String, Vec<String>>);

impl Sentences {
    pub(super) fn add(&mut self, sentence: String, namespace: &WatchedNamespace) {
        self.0.entry(sentence).or_default().push(namespace.name_any());
    }

    pub(super) fn with_places(self) -> Vec<String> {
        self.0.into_iter().map(|(sentence, names)| format!("{}: {sentence}", places(&names))).collect()
    }
}
