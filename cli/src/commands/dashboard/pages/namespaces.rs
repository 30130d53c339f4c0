//! A list of namespaces: those that match a search, or have a class, a team, a state or a reason.

use std::collections::HashMap;

use maud::{Markup, html};

use super::{
    super::{
        cluster::{Cluster, Edit, Namespace, State},
        summary::Counts,
    },
    Page, View,
    overview::legend,
    parts::{count, icon, number, row_with_class},
};

/// Namespaces on one page.
const PAGE: usize = 100;

/// Which namespaces to show. An empty text matches all.
#[derive(Default)]
pub(in super::super) struct Filter {
    search: String,
    class: String,
    team: String,
    state: String,
    reason: String,
    edit: String,
    page: usize,
}

impl Filter {
    /// The filter in the fields of an address.
    pub(in super::super) fn of(fields: &HashMap<String, String>) -> Self {
        let field = |name: &str| fields.get(name).cloned().unwrap_or_default();
        Self {
            search: field("q").trim().to_lowercase(),
            class: field("class"),
            team: field("team"),
            state: field("state"),
            reason: field("reason"),
            edit: field("edit"),
            page: field("page").parse().unwrap_or(0),
        }
    }

    fn fields(&self) -> [(&'static str, &str); 6] {
        [
            ("q", &self.search),
            ("class", &self.class),
            ("team", &self.team),
            ("state", &self.state),
            ("reason", &self.reason),
            ("edit", &self.edit),
        ]
    }

    fn matches(&self, cluster: &Cluster, namespace: &Namespace) -> bool {
        let edit = if cluster.lacks_edit(namespace) { Edit::Pending } else { Edit::Arrived };
        let is = |wanted: &str, value: &str| wanted.is_empty() || wanted == value;
        let state = if self.class.is_empty() { namespace.state } else { namespace.state_in_class() };
        let team = cluster.team_of(&namespace.summary.namespace).unwrap_or_default();
        is(&self.class, &namespace.class)
            && is(&self.team, team)
            && is(&self.state, state.word())
            && (self.edit.is_empty() || (self.edit == edit.word() && namespace.state != State::OutOfScope))
            && is(&self.reason, &namespace.summary.reason)
            && [&namespace.summary.namespace, &namespace.class, team].iter().any(|name| name.contains(&self.search))
    }
}

pub(in super::super) fn namespaces(view: &View<'_>, filter: &Filter) -> Page {
    let mut found: Vec<&Namespace> =
        view.cluster.namespaces().filter(|namespace| filter.matches(view.cluster, namespace)).collect();
    // Those with the text in their own name first, then the urgent ones.
    found.sort_by_key(|namespace| (!namespace.summary.namespace.contains(&filter.search), namespace.state));
    let is_search = !filter.search.is_empty();
    let classes = view.cluster.classes.by_name.keys().filter(|class| is_search && class.contains(&filter.search));
    let is_only_search = is_search && filter.fields()[1..].iter().all(|(_, value)| value.is_empty());
    let is_only_team = filter.fields().iter().all(|(name, value)| (*name == "team") != value.is_empty());
    let without_class = view.cluster.without_class().filter(|name| {
        (is_only_search && name.contains(&filter.search))
            || (is_only_team && view.cluster.team_of(name) == Some(&filter.team))
    });
    let without_class: Vec<&String> = without_class.collect();
    let total = found.len() + without_class.len();
    let page = filter.page.min(total.saturating_sub(1) / PAGE);
    let rows = found.iter().map(|namespace| row_with_class(view, namespace));
    let rows = rows.chain(without_class.iter().map(|name| row_without_class(view, name)));
    let link = |page: usize| view.list(&[&filter.fields()[..], &[("page", &page.to_string())]].concat());
    let content = html! {
        h1 { (count(total, "namespace")) }
        (chosen(view, filter))
        @if filter.state.is_empty() && filter.reason.is_empty() && filter.edit.is_empty() && filter.team.is_empty() && !is_search {
            @let all = found.iter().copied();
            (legend(view, if filter.class.is_empty() { Counts::of(all) } else { Counts::of_class(all) }, &filter.class))
        }
        ul.rows {
            @for class in classes {
                li {
                    a.row data-row href=(view.class(class)) { span.tag { "Class" } strong { (class) } }
                }
            }
            @for row in rows.skip(page * PAGE).take(PAGE) { (row) }
        }
        @if total == 0 { p.soft { "No namespace matches." } }
        @if total > PAGE {
            nav.pages {
                @if page > 0 { a rel="prev" href=(link(page - 1)) { "← Previous" } }
                span.soft { (number(page * PAGE + 1)) " to " (number(total.min((page + 1) * PAGE))) }
                @if (page + 1) * PAGE < total { a rel="next" href=(link(page + 1)) { "Next →" } }
            }
        }
    };
    Page { search: filter.search.clone(), ..Page::new("Namespaces", content).below(view.home(), "Overview") }
}

fn row_without_class(view: &View<'_>, name: &str) -> Markup {
    html! {
        li {
            a.row data-row href=(view.namespace(name)) {
                (icon(State::OutOfScope.word())) strong title=(name) { (name) } span.soft {} span.kind { "no class" }
            }
        }
    }
}

/// What the list is limited to, each with a link that removes the limit.
fn chosen(view: &View<'_>, filter: &Filter) -> Markup {
    let fields = filter.fields();
    let without = |name: &str| {
        let others: Vec<(&str, &str)> = fields.into_iter().filter(|(field, _)| *field != name).collect();
        view.list(&others)
    };
    let word = |value: &str| State::ALL.into_iter().find(|state| state.word() == value).map(|state| view.word(state));
    html! {
        ul.legend {
            @for (name, value) in fields.iter().filter(|(name, value)| *name != "q" && !value.is_empty()) {
                li {
                    a href=(without(name)) title="Remove this filter" {
                        @if let Some(word) = word(value) { (icon(word)) (word) } @else { (value) }
                        " ×"
                    }
                }
            }
        }
    }
}
