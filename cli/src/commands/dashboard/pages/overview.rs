//! The whole cluster: what needs attention first, and all classes.

use maud::{Markup, html};
use nsclass_reconcile::claims::home_of;
use nsclass_shared::{reason::Reason, text::first_few};

use super::{
    super::{
        cluster::{Class, Namespace, State},
        summary::{Counts, Notice, attention},
    },
    Page, View,
    parts::{bar, callout, command, count, icon, number, row_with, sentence, without_remedy},
};

/// How many notices are shown. The pages of the classes have the others.
const MAX_ROWS: usize = 8;

/// A class for those who have none yet.
const FIRST_CLASS: &str = "\
kubectl apply -f - <<'END'
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: team-standard }
spec:
  resources:
    - apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata: { name: default-deny }
      spec: { podSelector: {}, policyTypes: [Ingress] }
END";

pub(in super::super) fn overview(view: &View<'_>) -> Page {
    let cluster = view.cluster;
    let all = Counts::of(cluster.namespaces());
    let notices = attention(cluster);

    let content = html! {
        @if all.total() == 0 && !cluster.bindings.is_complete {
            h1 { "Namespaces: unknown" }
        } @else {
            h1 { (count(all.total(), "namespace")) }
        }
        @if all.total() > 0 { (bar(view, all)) (legend(view, all, "")) }
        (without_class(view))
        (left_scope(view))
        @if !notices.is_empty() {
            h2 { "Needs attention" }
            ul.rows { @for notice in notices.iter().take(MAX_ROWS) { (row(view, notice)) } }
            @if notices.len() > MAX_ROWS {
                p.soft { "And " (notices.len() - MAX_ROWS) " more. They are on the pages of the classes." }
            }
        }
        (slips(view, cluster.namespaces()))
        @if !cluster.classes.by_name.is_empty() {
            h2 { "Classes" }
            ul.rows { @for (name, class) in &cluster.classes.by_name { (class_row(view, name, class)) } }
        } @else if cluster.is_complete() {
            (first_steps())
        }
        @if cluster.homes().next().is_some() || cluster.bindings.by_name.keys().any(|name| home_of(name).is_some()) {
            h2 { "Claims" }
            p { a.link data-row href={ (view.home()) "homes" } { "Homes and their budgets" } }
        }
        @if all.total() == 0 && cluster.is_complete() && !cluster.classes.by_name.is_empty() {
            h2 { "Give a namespace a class" }
            p { "A namespace gets the objects of a class with a label. Replace NAMESPACE with the name of yours." }
            @for class in cluster.classes.by_name.keys().take(1) {
                (command(&format!("kubectl label namespace NAMESPACE nsclass.io/name={class} --field-manager=nsclass")))
            }
        }
    };
    Page::new("Overview", content)
}

/// How many namespaces have no class, with the way to the audit.
fn without_class(view: &View<'_>) -> Markup {
    html! {
        p.soft #guardrails {
            @if let Some(lacking @ 1..) = view.cluster.count_without_class() {
                strong { (count(lacking, "namespace")) " without a class" }
                @if view.cluster.processes.knows_scope { " in the scope. " } @else { ", but the scope is unknown. " }
            }
            a.link data-row href={ (view.home()) "audit" } { "See the guardrails of every namespace" }
        }
    }
}

/// How many namespaces have left the scope with their objects.
fn left_scope(view: &View<'_>) -> Markup {
    let left = view.cluster.bindings.by_name.values().filter(|namespace| namespace.state == State::OutOfScope).count();
    html! {
        @if left > 0 {
            (callout("waiting", &html! {
                a href=(view.list(&[("state", State::OutOfScope.word())])) {
                    strong { (count(left, "namespace")) @if left == 1 { " has" } @else { " have" } " left the scope." }
                }
                p { "Nothing is updated there, and removed groups keep their roles." }
            }))
        }
    }
}

/// The namespaces with mistyped keys.
pub(super) fn slips<'c>(view: &View<'_>, namespaces: impl Iterator<Item = &'c Namespace>) -> Markup {
    let all: Vec<_> = namespaces.filter_map(|namespace| Some((namespace, namespace.slips.as_ref()?))).collect();
    html! {
        @if !all.is_empty() {
            section.group #slips {
                h3 { "Mistyped keys" span.reason { (count(all.len(), "namespace")) } }
                ul.rows { @for (namespace, slips) in all.iter().take(MAX_ROWS) { (row_with(view, namespace, slips)) } }
                @if all.len() > MAX_ROWS {
                    (command(r#"kubectl get nscb -o custom-columns='NAME:metadata.name,SLIPS:status.conditions[?(@.type=="MistypedKeys")].message'"#))
                }
            }
        }
    }
}

/// Each state with its number, as a link to these namespaces.
pub(super) fn legend(view: &View<'_>, counts: Counts, class: &str) -> Markup {
    // Only a class counts them as failing.
    let suspended = if view.cluster.classes.by_name.contains_key(class) {
        view.cluster.of_class(class).filter(|namespace| namespace.summary.says(&[Reason::Suspended])).count()
    } else {
        0
    };

    html! {
        ul.legend {
            @for state in State::ALL.into_iter().filter(|state| counts.get(*state) > 0) {
                li { a href=(view.list(&[("class", class), ("state", state.word())])) {
                    (icon(view.word(state))) strong { (number(counts.get(state))) } " " (view.word(state))
                    @if state == State::Failing && suspended > 0 { ", " (number(suspended)) " of them suspended" }
                } }
            }
        }
    }
}

fn row(view: &View<'_>, notice: &Notice<'_>) -> Markup {
    let Notice { state, class, reason, advice, message, namespaces, .. } = notice;
    let path = match reason {
        // A single namespace needs no list.
        Some(_) if namespaces.len() == 1 => view.namespace(namespaces[0]),
        _ => format!("{}#{}", view.class(class), reason.unwrap_or_default()),
    };

    html! {
        li {
            a.row.notice data-row href=(path) {
                (icon(state.word()))
                strong { (sentence(advice.meaning)) }
                span.soft {
                    (first_few(namespaces, ", "))
                    @match namespaces[..] {
                        [_] if !message.is_empty() => ": ",
                        [first, ..] if !message.is_empty() => { ". In " (first) ": " },
                        _ => {},
                    }
                    (without_remedy(message, reason.unwrap_or_default()))
                }
                span.class { (class) }
            }
        }
    }
}

fn class_row(view: &View<'_>, name: &str, class: &Class) -> Markup {
    let counts = Counts::of(view.cluster.of_class(name));
    let through_includes = view.cluster.count_through_includes(name);
    let total = counts.total() + through_includes;
    let behind = view.cluster.of_class(name).filter(|namespace| view.cluster.is_behind(namespace)).count();

    html! {
        li {
            a.row.class-row data-row href=(view.class(name)) {
                strong title=(name) { (name) }
                span.soft { (about(view, name, class)) }
                span.numbers {
                    @for state in State::ALL {
                        @if state != State::Ready && counts.get(state) > 0 {
                            span.(state.word()) { (number(counts.get(state))) " " (state.word()) }
                        }
                    }
                    @if class.status.rollout.is_some() { span.waiting { (number(behind)) " to be rolled out" } }
                    @if through_includes > 0 { span.soft { (number(through_includes)) " through includes" } }
                }
                (bar(view, counts))
                span.total { @if view.cluster.bindings.is_complete { (number(total)) } @else { "unknown" } }
            }
        }
    }
}

/// `5 items, includes baseline`.
pub(super) fn about(view: &View<'_>, name: &str, class: &Class) -> String {
    let classes = view.cluster.classes.by_name.iter();
    let including = classes
        .filter(|(_, class)| class.includes.iter().any(|included| included == name))
        .map(|(including, _)| including);
    let relations = [("includes", first_few(&class.includes, ", ")), ("included by", first_few(including, ", "))];
    let relations =
        relations.iter().filter(|(_, names)| !names.is_empty()).map(|(word, names)| format!(", {word} {names}"));
    count(class.items.len(), "item") + &relations.collect::<String>()
}

fn first_steps() -> Markup {
    html! {
        section.empty {
            h2 { "There are no classes yet" }
            p { "A class lists what a namespace needs. Create one, and label a namespace with its name." }
            (command(FIRST_CLASS))
            (command("kubectl label namespace NAMESPACE nsclass.io/name=team-standard --field-manager=nsclass"))
            p.soft { "This page shows them as soon as they exist." }
        }
    }
}
