//! The homes of teams, and what each has claimed.

use std::collections::BTreeMap;

use anyhow::Result;
use kube::ResourceExt;
use maud::{Markup, html};
use nsclass_runtime::sentence;
use nsclass_shared::{names::HOME_LABEL, scope::WatchedNamespace};

use super::{
    Page, View,
    parts::{callout, count},
};
use crate::explanation::claims::Claims;

pub(in super::super) fn homes(view: &View<'_>, members: &Result<Vec<WatchedNamespace>>) -> Page {
    let mut counts = BTreeMap::new();
    for home in members.iter().flatten().filter_map(|member| member.labels().get(HOME_LABEL)) {
        *counts.entry(home).or_insert(0) += 1;
    }
    let content = html! {
        h1 { "Homes" }
        @if let Err(error) = members {
            (callout("failing", &html! { strong { "The namespaces cannot be listed." } p { (sentence(error.as_ref())) } }))
        } @else if counts.is_empty() {
            p.soft { "No team has claimed a namespace." }
        }
        @for (home, number) in counts {
            p { a data-row href=(view.namespace(home)) { (home) } " " span.soft { (count(number, "namespace")) } }
        }
    };
    Page::new("Homes", content).below(view.home(), "Overview")
}

/// The part on the page of a home, or of a claimed namespace.
pub(super) fn claims(view: &View<'_>, claims: &Claims) -> Markup {
    html! {
        @if !claims.lines.is_empty() { h2 { "Claims" } }
        @for line in &claims.lines { p { (line) } }
        @for claimed in &claims.namespaces {
            p {
                @if claimed.exists { a data-row href=(view.namespace(&claimed.name)) { (claimed.name) } } @else { (claimed.name) }
                " " span.soft { (claimed.state) }
            }
        }
    }
}
