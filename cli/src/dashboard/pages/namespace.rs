//! A namespace: what is wrong, its objects as a tree, and its last events.

use std::collections::BTreeMap;

use anyhow::Result;
use k8s_openapi::api::core::v1::Event;
use maud::{Markup, html};
use nsclass_shared::plan::Failure;

use super::super::advice;
use super::super::cluster::{Namespace, State};
use super::parts::{badge, callout, command, icon, remedy, sentence, time, without_remedy};
use super::{Page, View};
use crate::explain::{Explained, Explanation};

pub(in super::super) fn namespace(view: &View<'_>, name: &str, explanation: &Result<Explanation>) -> Option<Page> {
    let known = view.cluster.namespaces.by_name.get(name);
    let is_missing =
        |error: &anyhow::Error| matches!(error.downcast_ref(), Some(kube::Error::Api(status)) if status.code == 404);
    let content = match explanation {
        Err(error) if is_missing(error) => return None,
        Err(error) => callout(
            "failing",
            &html! { strong { "The namespace cannot be read." } p { (nsclass_shared::runtime::sentence(error.as_ref())) } },
        ),
        Ok(explanation) => details(view, explanation, known),
    };
    let content = html! {
        h1 {
            (name)
            @if let Some(namespace) = known {
                " " (badge(namespace.state))
                @if let Some(at) = namespace.removal { " " small.soft { (time(view, at)) } }
            }
        }
        (content)
        h2 { "In a terminal" }
        (command(&format!("nsclass explain {}", crate::escape::shell(name))))
    };
    let class = known
        .map(|namespace| namespace.class.as_str())
        .filter(|class| view.cluster.classes.by_name.contains_key(*class));
    let (path, above) = class.map_or((view.home(), "Overview"), |class| (view.class(class), class));
    Some(Page { namespace: Some(name.to_owned()), ..Page::new(name, content).below(path, above) })
}

fn details(view: &View<'_>, explanation: &Explanation, known: Option<&Namespace>) -> Markup {
    let Explanation { name, class: choice, revision, ready, objects, failures, events, notes, .. } = explanation;
    let problem = ready.as_ref().filter(|ready| ready.status != "True");
    let (state, class) = known.map_or((State::Waiting, ""), |known| (known.state, known.class.as_str()));
    html! {
        p.soft {
            @if let Some(choice) = choice { "Class: " (choice) }
            @if let Some((revision, is_earlier)) = revision {
                " · Revision " (revision) @if *is_earlier { ", until the rollout of the class reaches this namespace" }
            }
        }
        @if let Some(ready) = problem {
            (callout(state.word(), &html! {
                strong { (sentence(without_remedy(&ready.message, &ready.reason))) }
                @if let Some(advice) = advice::of_namespace(&ready.reason, class, name) {
                    (remedy(&advice))
                }
            }))
        }
        h2 { "Objects" }
        @if objects.is_empty() {
            p.soft { "The namespace has no objects of a class." }
        } @else {
            (tree(view, name, objects))
        }
        // The condition has the same problems, unless the operator does not run.
        @if problem.is_none() { @for failure in failures { (failed(failure)) } }
        @if !explanation.exceptions.is_empty() {
            h2 { "Exceptions" }
            @for exception in &explanation.exceptions {
                p { strong { (exception.object) } " " span.soft { (exception.state.meaning()) } }
            }
        }
        (super::homes::claims(view, &explanation.claims))
        @if !events.is_empty() {
            h2 { "Last events" }
            ol.events { @for event in events.iter().rev() { (self::event(view, event)) } }
        }
        @for note in notes { (callout("waiting", &html! { p { (sentence(note)) } })) }
    }
}

/// The namespace, its class with the classes that this includes, and their objects.
fn tree(view: &View<'_>, name: &str, objects: &[Explained]) -> Markup {
    let mut classes: BTreeMap<&str, Vec<&Explained>> = BTreeMap::new();
    for object in objects {
        classes.entry(&object.class).or_default().push(object);
    }
    html! {
        ul.tree { li {
            span.node { span.kind { "Namespace" } (name) }
            ul {
                @for (class, objects) in classes {
                    li {
                        a.node data-row href=(view.class(class)) { span.kind { "Class" } (class) }
                        ul { @for object in objects { (leaf(object, name)) } }
                    }
                }
            }
        } }
    }
}

fn leaf(object: &Explained, home: &str) -> Markup {
    let Explained { identity, faults, others, is_leaving, .. } = object;
    let state = match (is_leaving, faults.is_empty()) {
        (true, _) => State::Leaving,
        (_, false) => State::Failing,
        _ => State::Ready,
    };
    html! {
        li #{ "object-" (identity) } {
            div.node.object {
                (icon(state.word()))
                span.kind { (identity.kind) }
                strong { (identity.name) (identity.place(home)) }
                @for fault in faults { p { (sentence(fault)) } }
                @for other in others { p.soft { (other) } }
            }
        }
    }
}

fn failed(failure: &Failure) -> Markup {
    let Failure { object, reason, message } = failure;
    callout(
        "failing",
        &html! {
            strong { @if let Some(object) = object { (object.readable()) ": " } (message) }
            p.remedy { (sentence(reason.remedy())) }
        },
    )
}

fn event(view: &View<'_>, event: &Event) -> Markup {
    let repeated = event.series.as_ref().and_then(|series| series.last_observed_time.as_ref()).map(|time| time.0);
    let reason = event.reason.as_deref().unwrap_or_default();
    let last = repeated.or(event.metadata.creation_timestamp.as_ref().map(|time| time.0));
    html! {
        li {
            @if let Some(last) = last { (time(view, last)) }
            strong { (reason) }
            span { (without_remedy(event.message.as_deref().unwrap_or_default(), reason)) }
        }
    }
}
