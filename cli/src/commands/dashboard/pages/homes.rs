//! The homes of teams, and what each has claimed.

use std::collections::BTreeMap;

use anyhow::Result;
use kube::ResourceExt;
use maud::{Markup, html};
use nsclass_runtime::sentence;
use nsclass_shared::{api::NamespaceClaim, names::HOME_LABEL};
use serde_json::Value;

use super::{
    Page, View,
    parts::{callout, count, icon},
};
use crate::explanation::claims::{Claims, is_refused};

/// What the page says about one home.
#[derive(Default)]
struct Home {
    namespaces: usize,
    refused: usize,
    limits: Vec<String>,
}

pub(in super::super) fn homes(view: &View<'_>, claims: &Result<Vec<NamespaceClaim>>) -> Page {
    let mut homes: BTreeMap<String, Home> = BTreeMap::new();
    for (name, home) in view.cluster.homes() {
        homes.entry(name.clone()).or_default().limits = home.usage.as_deref().map(limits).unwrap_or_default();
    }
    for home in view.cluster.labelled.by_name.values().filter_map(|member| member.labels.get(HOME_LABEL)) {
        homes.entry(home.clone()).or_default().namespaces += 1;
    }
    for home in claims.iter().flatten().filter(|claim| is_refused(claim)).filter_map(ResourceExt::namespace) {
        homes.entry(home).or_default().refused += 1;
    }

    let content = html! {
        h1 { "Homes" }
        @if let Err(error) = claims {
            (callout("unknown", &html! { strong { "It is unknown whether claims are refused." } p { (sentence(error.as_ref())) } }))
        }
        @if homes.is_empty() { p.soft { "No team can claim a namespace." } }
        ul.rows.facts {
            @for (name, home) in homes {
                li { a.row data-row href=(view.namespace(&name)) {
                    strong.link { (name) }
                    span { (count(home.namespaces, "namespace")) }
                    @if home.refused > 0 { (icon("failing")) span { (count(home.refused, "refused claim")) } }
                    span.kind { (home.limits.join(", ")) }
                } }
            }
        }
    };
    Page::new("Homes", content).below(view.home(), "Overview")
}

/// The counts and the budget in the annotation `nsclass.io/usage`, such as `requests.cpu: 2 of 8`.
fn limits(usage: &str) -> Vec<String> {
    let usage: Value = serde_json::from_str(usage).unwrap_or_default();
    let amount =
        |value: &Value| if value.is_null() { "unknown".to_owned() } else { value.to_string().replace('"', "") };
    let entries = ["classes", "budget"].into_iter().filter_map(|field| usage[field].as_object()).flatten();
    entries.map(|(name, entry)| format!("{name}: {} of {}", amount(&entry["used"]), amount(&entry["limit"]))).collect()
}

/// The part on the page of a home, or of a claimed namespace.
pub(super) fn claims(view: &View<'_>, claims: &Claims) -> Markup {
    html! {
        @if !claims.lines.is_empty() { h2 { "Claims" } }
        @for line in &claims.lines { p { (line) } }
        @for claimed in &claims.namespaces {
            p {
                @if claimed.is_refused { span.mark role="img" aria-label="refused" { (icon("failing")) } }
                @if claimed.exists { a.link data-row href=(view.namespace(&claimed.name)) { (claimed.name) } } @else { (claimed.name) }
                " " span.soft { (claimed.state) }
            }
        }
    }
}
