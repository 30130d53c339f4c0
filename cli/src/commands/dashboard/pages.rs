//! The pages, as functions of what is known. All text is escaped by the macro `html!`.

mod audit;
mod class;
mod history;
mod homes;
mod namespace;
mod namespaces;
mod operator;
mod overview;
mod parts;

use jiff::Timestamp;
use maud::{DOCTYPE, Markup, html};

use super::{
    cluster::{Cluster, State},
    operator::Health,
};
pub(super) use audit::audit;
pub(super) use class::class;
pub(super) use history::{Revisions, history};
pub(super) use homes::homes;
pub(super) use namespace::namespace;
pub(super) use namespaces::{Filter, namespaces};
pub(super) use overview::overview;
use parts::{callout, icon, number};

/// Keys and what they do.
const KEYS: [(&str, &str); 6] = [
    ("/", "Search namespaces and classes"),
    ("j or ↓", "Next row"),
    ("k or ↑", "Previous row"),
    ("Enter", "Open the row"),
    ("Esc", "Leave the search, or go up one level"),
    ("?", "Show these keys"),
];

/// What every page can use.
pub(super) struct View<'a> {
    /// What the paths of all pages begin with.
    pub(super) root: &'a str,
    /// The context of the kubeconfig. Empty if there is none.
    pub(super) context: &'a str,
    pub(super) cluster: &'a Cluster,
    pub(super) now: Timestamp,
}

/// The content of a page.
pub(super) struct Page {
    title: String,
    /// The page above it: path and name.
    up: Option<(String, String)>,
    /// The text of the search field.
    search: String,
    /// Whether it shows what the watches have seen, and not only what was read for it.
    needs_watches: bool,
    content: Markup,
}

impl Page {
    fn new(title: impl Into<String>, content: Markup) -> Self {
        Self { title: title.into(), up: None, search: String::new(), needs_watches: true, content }
    }

    fn below(self, path: String, name: &str) -> Self {
        Self { up: Some((path, name.to_owned())), ..self }
    }
}

/// The page for an address that leads nowhere.
pub(super) fn missing(view: &View<'_>) -> Page {
    let content = html! {
        h1 { "Not found" }
        p.soft { "This class or namespace does not exist, or no longer." }
    };
    Page::new("Not found", content).below(view.home(), "Overview")
}

/// The fields as a query string, without empty ones.
fn query(fields: &[(&str, &str)]) -> String {
    let fields = fields.iter().filter(|(_, value)| !value.is_empty());
    form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish()
}

impl View<'_> {
    fn home(&self) -> String {
        format!("{}/", self.root)
    }

    fn class(&self, name: &str) -> String {
        format!("{}/classes/{name}", self.root)
    }

    fn namespace(&self, name: &str) -> String {
        format!("{}/namespaces/{name}", self.root)
    }

    /// The list of namespaces with these fields.
    fn list(&self, fields: &[(&str, &str)]) -> String {
        format!("{}/namespaces?{}", self.root, query(fields))
    }

    /// The word for a state, which also chooses its shape and colour. As in the audit, nothing is ready unless a controller
    /// is known to lead.
    fn word(&self, state: State) -> &'static str {
        match (state, &self.cluster.processes.controller) {
            (State::Ready, Health::Down(_)) => "stale",
            (State::Ready, Health::Unknown(_)) => "unknown",
            _ => state.word(),
        }
    }

    /// Why the states cannot be trusted, if they cannot.
    fn doubt(&self) -> Option<&'static str> {
        self.cluster.processes.trust().1
    }

    /// The whole document.
    pub(super) fn render(&self, page: Page) -> Markup {
        let Page { title, up, search, needs_watches, content } = page;
        let (state, doubt) = self.cluster.processes.trust();

        html! {
            (DOCTYPE)
            html lang="en" {
                head {
                    meta charset="utf-8";
                    meta name="viewport" content="width=device-width, initial-scale=1";
                    title { (title) " · Namespace Class" }
                    link rel="icon" href={ (self.root) "/icon.svg" };
                    link rel="stylesheet" href={ (self.root) "/style.css" };
                    script src={ (self.root) "/script.js" } defer {}
                }
                body {
                    header {
                        a.brand href=(self.home()) {
                            img src={ (self.root) "/icon.svg" } alt="" width="20" height="20";
                            "Namespace Class"
                        }
                        @if !self.context.is_empty() {
                            span.context title="The context of your kubeconfig" { (self.context) }
                        }
                        form role="search" action={ (self.root) "/namespaces" } {
                            input type="search" name="q" value=(search) placeholder="Search namespaces and classes"
                                aria-label="Search" autocomplete="off" spellcheck="false";
                            kbd { "/" }
                        }
                        span #live role="status" { span.on { "Live" } span.stale { "Stale" } span.off { "Disconnected" } }
                        button #keys type="button" title="Keys" aria-label="Keys" { "?" }
                    }
                    p #restarted role="alert" {
                        "The dashboard was restarted, so this page is stale. Open the address that nsclass dashboard has printed."
                    }
                    main data-pulse={ (self.root) "/pulse" } data-state=(state) {
                        @if let Some(doubt) = doubt { p #doubt role="status" { (icon("unknown")) (doubt) } }
                        (operator::operator(&self.cluster.processes, up.is_none()))
                        @if needs_watches { (self.trouble()) }
                        @if let Some((path, name)) = up { nav { a rel="up" href=(path) { "← " (name) } } }
                        (content)
                    }
                    dialog #help aria-label="Keys" {
                        h2 { "Keys" }
                        dl { @for (key, what) in KEYS { dt { kbd { (key) } } dd { (what) } } }
                        form method="dialog" { button { "Close" } }
                    }
                }
            }
        }
    }

    /// Why the page may be incomplete.
    fn trouble(&self) -> Markup {
        let Cluster { classes, bindings, labelled, .. } = self.cluster;
        let errors = [("namespaceclasses", &classes.error), ("namespaceclassbindings", &bindings.error)];
        html! {
            @for (kind, error) in errors {
                @if let Some(error) = error {
                    (callout("failing", &html! {
                        strong { "The " (kind) " of the cluster cannot be read." }
                        p { (error) }
                    }))
                }
            }
            @if let Some(error) = &labelled.error {
                (callout("unknown", &html! {
                    strong { "It is unknown whether namespaces lack a class or a binding." }
                    p { (error) }
                }))
            }
            @if !self.cluster.is_complete() && errors.iter().all(|(_, error)| error.is_none()) {
                (callout("waiting", &html! {
                    strong { "Reading the cluster: " (number(bindings.by_name.len())) " namespaces so far." }
                }))
            }
        }
    }
}
