//! The revisions of a class, and how each differs from the one before it.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use kube::ResourceExt;
use maud::{Markup, html};
use nsclass_runtime::sentence;
use nsclass_shared::api::NamespaceClassRevision;
use serde_json::Value;
use similar::TextDiff;

use super::{
    Page, View,
    class::heading,
    parts::{self, callout, command, count, time},
};
use crate::{
    revisions::{first_number, hash, latest_since, manifest, previous, specs},
    secrets,
};

/// The stored revisions of a class, and those of the classes that include it.
pub(in super::super) struct Revisions {
    pub(in super::super) own: Vec<NamespaceClassRevision>,
    pub(in super::super) including: Vec<NamespaceClassRevision>,
}

/// The specs of each revision by class, by the name of its object.
type Specs = BTreeMap<String, BTreeMap<String, Value>>;

/// What the entries of one page share.
struct History<'a> {
    view: &'a View<'a>,
    class: &'a str,
    own: &'a [NamespaceClassRevision],
    specs: Specs,
    /// The same without what fills a Secret.
    shown: Specs,
}

pub(in super::super) fn history(view: &View<'_>, name: &str, revisions: &Result<Revisions>) -> Option<Page> {
    let class = view.cluster.classes.by_name.get(name)?;
    let content = html! {
        (heading(view, name, class, true))
        @match revisions {
            Err(error) => (callout("failing", &html! {
                strong { "The revisions cannot be read." }
                p { (sentence(error.as_ref())) }
            })),
            Ok(all) if all.own.is_empty() => p.soft { "The operator has not recorded a revision yet." },
            Ok(all) => {
                @let history = History::new(view, name, all);
                @for (index, revision) in all.own.iter().rev().enumerate() { (history.entry(revision, index == 0)) }
            },
        }
    };
    Some(Page::new(format!("Revisions of {name}"), content).below(view.home(), "Overview"))
}

/// A revision is named by its hash, as in the status of a class and on the page of a namespace.
fn title(revision: &NamespaceClassRevision) -> String {
    hash(revision).map_or_else(|| revision.spec.number.to_string(), |hash| hash.to_string())
}

impl<'a> History<'a> {
    fn new(view: &'a View<'a>, class: &'a str, Revisions { own, including }: &'a Revisions) -> Self {
        let specs: Specs = own.iter().chain(including).map(|revision| (revision.name_any(), specs(revision))).collect();
        let mut shown = specs.clone();
        secrets::hide(shown.values_mut().flat_map(BTreeMap::values_mut));
        Self { view, class, own, specs, shown }
    }

    fn entry(&self, revision: &NamespaceClassRevision, is_last: bool) -> Markup {
        let number = revision.spec.number;
        let undo =
            format!("nsclass rollout undo {} --to-revision {}", crate::escape::shell(self.class), title(revision));
        html! {
            details.revision #{ "revision-" (number) } open[is_last] {
                summary data-row {
                    strong { "Revision " (title(revision)) }
                    span.soft { "number " (number) }
                    @if let Some(since) = latest_since(revision) { span.soft { (time(self.view, since)) } }
                    span.total { (count(self.count_namespaces(revision), "namespace")) }
                }
                @if first_number(revision) != number { p.soft { "It is back. It first had the number " (first_number(revision)) "." } }
                @match previous(revision, self.own) {
                    Some(before) => { (self.hidden_changes(before, revision)) (self.difference(before, revision)) },
                    None if self.own.iter().all(|other| first_number(other) >= number) => p.soft { "This is the first recorded revision." },
                    None => p.soft { "The revision before this one is not known." },
                }
                @if !is_last { (command(&undo)) }
            }
        }
    }

    /// How many namespaces have this revision, also as a part of the revision of a class that includes it.
    fn count_namespaces(&self, revision: &NamespaceClassRevision) -> usize {
        let parts = &self.specs[&revision.name_any()];
        let has_parts =
            |specs: &BTreeMap<String, Value>| parts.iter().all(|(class, spec)| specs.get(class) == Some(spec));
        let with_parts: BTreeSet<&String> =
            self.specs.iter().filter(|(_, specs)| has_parts(specs)).map(|(name, _)| name).collect();
        let applied = self.view.cluster.namespaces().filter_map(|it| Some(it.summary.revision?.object_name(&it.class)));
        applied.filter(|name| with_parts.contains(name)).count()
    }

    fn hidden_changes(&self, before: &NamespaceClassRevision, after: &NamespaceClassRevision) -> Markup {
        let (before, shown) = (&self.specs[&before.name_any()], &self.shown[&after.name_any()]);
        html! {
            @for (class, spec) in &self.specs[&after.name_any()] {
                @for change in before.get(class).iter().flat_map(|old| secrets::hidden_changes(old, spec, &shown[class])) {
                    p { (parts::sentence(&if class == self.class { change } else { format!("in class {class}, {change}") })) }
                }
            }
        }
    }

    /// The lines that differ, with those around them.
    fn difference(&self, before: &NamespaceClassRevision, after: &NamespaceClassRevision) -> Markup {
        let [before, after] = [before, after].map(|revision| {
            let specs = self.shown[&revision.name_any()].iter();
            specs.map(|(name, spec)| manifest(name, spec)).collect::<Vec<_>>().join("---\n")
        });
        let diff = TextDiff::from_lines(&before, &after).unified_diff().context_radius(3).to_string();
        if diff.is_empty() {
            return html! {};
        }
        html! {
            pre.diff {
                @for line in diff.lines() {
                    @match line.as_bytes().first() {
                        Some(b'+') => ins { (line) "\n" },
                        Some(b'-') => del { (line) "\n" },
                        Some(b'@') => span { "…\n" },
                        _ => { (line) "\n" },
                    }
                }
            }
        }
    }
}
