//! A class: its rollout, its namespaces by reason, and its items.

use maud::{Markup, html};
use serde_json::json;

use super::{
    super::{
        cluster::{Class, Edit, Namespace, State},
        summary::{Counts, MAX_ROWS, NamespaceGroup, groups, of_class},
    },
    Page, View,
    overview::{about, legend, slips},
    parts::{bar, callout, capital, command, count, icon, number, remedy, row, row_with, sentence},
};
use nsclass_shared::{
    api::{ExceptionCounts, conditions, get_condition},
    reason::Remark,
    text::first_few,
};

pub(in super::super) fn class(view: &View<'_>, name: &str) -> Option<Page> {
    let Some(class) = view.cluster.classes.by_name.get(name) else { return missing_class(view, name) };
    let total = view.cluster.of_class(name).count();
    let through_includes = view.cluster.count_through_includes(name);
    let counts = Counts::of_class(view.cluster.of_class(name));
    let content = html! {
        (heading(view, name, class, false))
        @for notice in of_class(view.cluster, name, class) {
            (callout(notice.state.word(), &html! {
                strong { (sentence(notice.advice.meaning)) }
                p { (capital(notice.message)) }
                (remedy(&notice.advice))
            }))
        }
        (halts_of_others(view, name))
        (rollout(view, name, class))
        @if through_includes > 0 {
            p { "This class reaches " (count(through_includes, "namespace")) " through the classes that include it." }
        }
        @if total > 0 {
            h2 { (count(total, "namespace")) }
            (bar(view, counts))
            (legend(view, counts, name))
        } @else if through_includes == 0 && view.cluster.is_complete() {
            p.soft { "No namespace has this class. To give it to one:" }
            (command(&format!("kubectl label namespace NAMESPACE nsclass.io/name={name} --field-manager=nsclass")))
        }
        @for group in groups(view.cluster.of_class(name)) { (self::group(view, &group)) }
        (slips(view, view.cluster.of_class(name)))
        (canaries(view, name))
        (exceptions(view, name))
        (items(view, class))
    };
    Some(Page::new(name, content).below(view.home(), "Overview"))
}

/// A class that does not exist has a page while namespaces name it, or have its objects.
fn missing_class(view: &View<'_>, name: &str) -> Option<Page> {
    view.cluster.of_class(name).next()?;
    let content = html! {
        h1 { (name) }
        p.soft { "This class does not exist, or no longer." }
        @for group in groups(view.cluster.of_class(name)) { (self::group(view, &group)) }
    };
    Some(Page::new(name, content).below(view.home(), "Overview"))
}

/// The halted rollouts of the classes that include this one.
fn halts_of_others(view: &View<'_>, name: &str) -> Markup {
    let including = view.cluster.including(name).into_iter();
    let halts = including.filter_map(|other| Some((other, view.cluster.classes.by_name.get(other)?.status.halt()?)));
    html! {
        @for (other, why) in halts {
            (callout("failing", &html! {
                strong { "The rollout of " a.link data-row href=(view.class(other)) { (other) } ", which includes this class, has halted." }
                p { (capital(why)) }
            }))
        }
    }
}

/// The name of the class, and the way to its other page.
pub(super) fn heading(view: &View<'_>, name: &str, class: &Class, is_history: bool) -> Markup {
    let current = |is_current: bool| is_current.then_some("page");
    html! {
        h1 { (name) }
        p.soft { (about(view, name, class)) }
        nav.tabs {
            a href=(view.class(name)) aria-current=[current(!is_history)] { "Namespaces" }
            a href={ (view.class(name)) "/revisions" } aria-current=[current(is_history)] { "Revisions" }
        }
    }
}

/// How far the last edit has come.
fn rollout(view: &View<'_>, name: &str, class: &Class) -> Markup {
    let rolled_out =
        get_condition(&class.status.conditions, conditions::ROLLED_OUT).filter(|_| class.status.rollout.is_some());
    let (behind, updated): (Vec<_>, Vec<_>) = view
        .cluster
        .of_class(name)
        .filter(|namespace| namespace.state != State::OutOfScope)
        .partition(|namespace| view.cluster.lacks_edit(namespace));
    html! {
        @if let Some(rolled_out) = rolled_out {
            section.rollout {
                h2 { "Rollout" }
                p {
                    (number(updated.len())) " of " (count(updated.len() + behind.len(), "namespace"))
                    " have the latest revision" @if let Some(revision) = class.status.revision { ", " (revision) } "."
                }
                (steps(view, name, class))
                progress.halted[rolled_out.reason == Remark::RolloutHalted.as_str()] max=(updated.len() + behind.len()) value=(updated.len()) {}
                // A halt or a pause has its own box above.
                @if rolled_out.reason == Remark::RollingOut.as_str() { p.soft { (sentence(&rolled_out.message)) } }
                (by_edit(view, name, Edit::Arrived, &updated))
                (by_edit(view, name, Edit::Pending, &behind))
            }
        }
    }
}

/// The namespaces that have the edit, or those that do not.
fn by_edit(view: &View<'_>, class: &str, edit: Edit, namespaces: &[&Namespace]) -> Markup {
    let title = if edit == Edit::Arrived { "With the edit" } else { "Without the edit" };
    html! {
        @if !namespaces.is_empty() {
            section.group.names #(edit.word()) {
                h3 { (title) span.reason { (count(namespaces.len(), "namespace")) } }
                ul.rows { @for namespace in namespaces.iter().take(MAX_ROWS) { (row_with(view, namespace, "")) } }
                (show_all(view, namespaces, &[("class", class), ("edit", edit.word())]))
            }
        }
    }
}

/// The way to the whole list, if a group shows only some of its namespaces.
fn show_all(view: &View<'_>, namespaces: &[&Namespace], filter: &[(&str, &str)]) -> Markup {
    html! {
        @if namespaces.len() > MAX_ROWS {
            a.more data-row href=(view.list(filter)) { "Show all " (number(namespaces.len())) }
        }
    }
}

/// All steps of the rollout, with a mark on the current one.
fn steps(view: &View<'_>, name: &str, class: &Class) -> Markup {
    let Some((_, rollout)) = view.cluster.rollout_of(name) else { return html! {} };
    let Some(progress) = &class.status.rollout else { return html! {} };
    let shares = (1..).zip(&rollout.steps).map(|(step, share)| (step, json!(share).to_string().replace('"', "")));
    let canaries = rollout.canary.as_ref().map(|_| (0, "canaries".to_owned()));
    html! {
        ol.steps {
            @for (step, word) in canaries.into_iter().chain(shares) {
                li aria-current=[(step == progress.step).then_some("step")] { (word) }
            }
            li { "all" }
        }
    }
}

/// The namespaces that get an edit first.
fn canaries(view: &View<'_>, class: &str) -> Markup {
    let namespaces = view.cluster.canaries(class);
    html! {
        @if !namespaces.is_empty() {
            section.group #canaries {
                h3 { "Canaries" span.reason { "get an edit first · " (count(namespaces.len(), "namespace")) } }
                ul.rows { @for namespace in namespaces.iter().take(MAX_ROWS) { (row_with(view, namespace, "")) } }
            }
        }
    }
}

fn items(view: &View<'_>, class: &Class) -> Markup {
    html! {
        section #items {
            h2 { "Items" }
            ul.rows {
                @for [kind, name, condition] in &class.items {
                    li.row { strong { (name) } span.kind { (kind) @if !condition.is_empty() { ", when " (condition) } } }
                }
                @for key in &class.values { li.row { strong { (key) } span.kind { "value" } } }
                @for key in &class.inputs { li.row { strong { (key) } span.kind { "input" } } }
                @for name in &class.includes {
                    li { a.row href=(view.class(name)) { strong { (name) } span.kind { "included class" } } }
                }
            }
        }
    }
}

/// The namespaces with exceptions, first those with one that has no effect.
fn exceptions(view: &View<'_>, class: &str) -> Markup {
    let has_some = |namespace: &&Namespace| namespace.summary.exceptions != ExceptionCounts::default();
    let mut namespaces: Vec<&Namespace> = view.cluster.of_class(class).filter(has_some).collect();
    namespaces.sort_by_key(|namespace| namespace.summary.exceptions.unused == 0);
    let ExceptionCounts { active, unused } = namespaces.iter().map(|namespace| namespace.summary.exceptions).sum();
    html! {
        @if !namespaces.is_empty() {
            section.group #exceptions {
                h3 {
                    "Exceptions"
                    span.reason { (active) " active · " (unused) " without effect · " (count(namespaces.len(), "namespace")) }
                }
                ul.rows {
                    @for namespace in namespaces.iter().take(MAX_ROWS) {
                        (row_with(view, namespace, &first_few(namespace.exceptions.iter().map(|it| it.object.clone() + &it.end()), ", ")))
                    }
                }
                @if namespaces.len() > MAX_ROWS {
                    (command("kubectl get nscb -o custom-columns='NAME:metadata.name,EXCEPTIONS:status.exceptions[*].object'"))
                }
            }
        }
    }
}

fn group(view: &View<'_>, group: &NamespaceGroup<'_>) -> Markup {
    let NamespaceGroup { state, class, reason, namespaces } = group;
    let advice = group.advice(view.cluster).filter(|_| *state != State::Ready);
    let other = match namespaces.iter().filter(|namespace| view.cluster.is_behind(namespace)).count() {
        _ if *state != State::Ready => "Nothing is known yet.".to_owned(),
        _ if view.doubt().is_some() => "Everything was applied when a controller last looked.".to_owned(),
        0 => "Everything is applied.".to_owned(),
        behind => format!("Ready. The rollout has yet to reach {}.", count(behind, "namespace")),
    };
    html! {
        section.group.(state.word()) #(reason) {
            h3 {
                (icon(view.word(*state))) (advice.as_ref().map_or(&*other, |advice| advice.meaning))
                span.reason { (reason) " · " (count(namespaces.len(), "namespace")) }
            }
            @if let Some(advice) = &advice { (remedy(advice)) }
            ul.rows { @for namespace in namespaces.iter().take(MAX_ROWS) { (row(view, namespace)) } }
            (show_all(view, namespaces, &[("class", class), ("reason", reason)]))
        }
    }
}
