//! A namespace: what is wrong, its inputs, access and quotas, its objects as a tree, and its last events.

use std::collections::BTreeMap;

use anyhow::Result;
use k8s_openapi::api::core::v1::Event;
use maud::{Markup, html};
use nsclass_reconcile::object::Failure;
use nsclass_shared::class::parse::{
    inputs::{InputSource, InputValue},
    secret_values::{HIDDEN, SecretValues},
};

use super::{
    super::{
        advice,
        cluster::{Namespace, State},
    },
    Page, View,
    parts::{badge, callout, command, icon, remedy, sentence, time, without_remedy},
};
use crate::explanation::{
    Explained, Explanation, Verdict,
    entitlements::{Row, Table},
};

pub(in super::super) fn namespace(view: &View<'_>, name: &str, explanation: &Result<Explanation>) -> Option<Page> {
    let watched = view.cluster.namespace(name);
    let is_missing =
        |error: &anyhow::Error| matches!(error.downcast_ref(), Some(kube::Error::Api(status)) if status.code == 404);
    let content = match explanation {
        Err(error) if is_missing(error) => return None,
        Err(error) => callout(
            "failing",
            &html! { strong { "The namespace cannot be read." } p { (nsclass_runtime::sentence(error.as_ref())) } },
        ),
        Ok(explanation) => details(view, explanation, watched),
    };

    let content = html! {
        h1 {
            (name)
            @if let Some(namespace) = watched {
                // The binding can be out of date.
                @let is_refuted = namespace.state == State::Ready && !explanation.as_ref().is_ok_and(Explanation::is_fine);
                @if !is_refuted { " " (badge(view, namespace.state)) }
                @if let Some(at) = namespace.removal { " " small.soft { (time(view, at)) } }
            } @else if explanation.as_ref().is_ok_and(|explanation| explanation.ready.is_some() && explanation.is_fine()) {
                " " (badge(view, State::Ready))
            }
        }
        (content)
        h2 { "In a terminal" }
        (command(&format!("nsclass explain {}", crate::escape::shell(name))))
    };

    let class = watched.map(|namespace| namespace.class.as_str()).filter(|class| !class.is_empty());
    let (path, above) = class.map_or((view.home(), "Overview"), |class| (view.class(class), class));
    Some(Page { needs_watches: false, ..Page::new(name, content).below(path, above) })
}

fn details(view: &View<'_>, explanation: &Explanation, watched: Option<&Namespace>) -> Markup {
    let Explanation { name, class: choice, revision, objects, .. } = explanation;
    let events = explanation.other_events();

    html! {
        p.soft {
            @if let Some(choice) = choice { "Class: " (choice) }
            @if let Some(team) = &explanation.team { " · Team " a.link href=(view.list(&[("team", team)])) { (team) } }
            @if let Some((revision, is_earlier)) = revision {
                " · Revision " (revision) @if *is_earlier { ", until the rollout of the class reaches this namespace" }
            }
        }
        (problems(view, explanation, watched))
        (inputs(explanation))
        @if explanation.has_class() || !explanation.access.entries.is_empty() {
            (table(&explanation.access, &explanation.secrets))
            p.soft { "ClusterRoleBindings that no class manages are left out." }
        }
        @if explanation.has_class() { (table(&explanation.quotas, &explanation.secrets)) }
        @if !explanation.overrides.is_empty() {
            h2 { "Overrides" }
            @for entry in &explanation.overrides { p { strong { (entry.subject()) } " " span.soft { (entry.effect()) } } }
        }
        h2 { "Objects" }
        @if objects.is_empty() {
            p.soft { "The namespace has no objects of a class." }
        } @else {
            (tree(view, name, objects))
        }
        @if !explanation.skipped.is_empty() {
            h2 { "Items that are left out" }
            ul.rows.facts {
                @for item in &explanation.skipped { li.row { strong { (item.name) } span.soft { (explanation.secrets.hide(&item.why)) } span.kind { (item.kind.kind) } } }
            }
        }
        @if let Some(verdicts) = &explanation.guardrails { (super::audit::of_namespace(verdicts)) }
        @if !explanation.exceptions.is_empty() {
            h2 { "Exceptions" }
            @for exception in &explanation.exceptions {
                p { strong { (exception.object) } " " span.soft { (exception.meaning()) } }
            }
        }
        (super::homes::claims(view, &explanation.claims))
        @if !events.is_empty() {
            h2 { "Last events" }
            ol.events { @for event in events.iter().rev() { (self::event(view, event)) } }
        }
        @if let Some(rights) = &explanation.lacking_rights { p.soft { (sentence(rights)) } }
    }
}

/// Why the namespace is not ready, its failures, the halt that it causes, and the notes.
fn problems(view: &View<'_>, explanation: &Explanation, watched: Option<&Namespace>) -> Markup {
    let Explanation { name, ready, failures, notes, .. } = explanation;
    let problem = ready.as_ref().filter(|ready| ready.status != "True");
    let fallback_state =
        if problem.is_some_and(|ready| ready.status == "False") { State::Failing } else { State::Waiting };
    let requested_class = explanation.class_name.as_deref().unwrap_or_default();
    let state = watched.map_or(fallback_state, |namespace| namespace.state);
    let class = watched.map_or(requested_class, |namespace| namespace.class.as_str());

    html! {
        @if let Some(ready) = problem {
            (callout(state.word(), &html! {
                strong { (without_remedy(&ready.message, &ready.reason)) }
                @if let Some(advice) = advice::of_namespaces(view.cluster, &ready.reason, &ready.message, class, &[name]) {
                    (remedy(&advice))
                }
                @for input in explanation.inputs.iter().filter(|input| input.bad.is_some() && input.source != InputSource::Unknown) {
                    (command(&advice::of_input(view.cluster, name, input)))
                }
            }))
        }
        (failed(failures, problem.map_or("", |ready| &ready.message)))
        @if let Some(halt) = &explanation.halt {
            @let commands = view.cluster.classes.by_name.get(class).map(|it| advice::of_halt(class, &it.status));
            (callout("failing", &html! { strong { (halt) } @for text in commands.iter().flatten() { (command(text)) } }))
        }
        @for note in notes { (callout("waiting", &html! { p { (sentence(&explanation.secrets.hide(note))) } })) }
    }
}

fn inputs(explanation: &Explanation) -> Markup {
    let inputs = &explanation.inputs;
    html! {
        @if !inputs.is_empty() {
            h2 { "Inputs" }
            ul.rows.facts {
                @for input in inputs {
                    @let InputValue { name, description, value, source, bad, .. } = input;
                    li.row {
                        // An empty value counts as set, and can still make an item fail.
                        @let is_empty = value.as_deref() == Some("");
                        (icon(if bad.is_some() { "failing" } else if is_empty || *source == InputSource::Unknown { "unknown" } else { "ready" }))
                        strong { (name) }
                        @if is_empty { span { "empty" } } @else if let Some(value) = value {
                            code { @if explanation.fills_secret(input) { (HIDDEN) } @else { (value) } }
                        }
                        span.soft { (description) }
                        span.kind { (source) }
                    }
                }
            }
        }
    }
}

fn table<T: Row>(table: &Table<T>, secrets: &SecretValues) -> Markup {
    html! {
        h2 { (T::TITLE) }
        ul.rows.facts {
            @for entry in &table.entries {
                @let (name, value) = entry.row.cells();
                li.row { strong { (secrets.hide_words(name)) } span { (secrets.hide_words(&value)) } span.kind { (entry.source()) } }
            }
        }
        @if let Some(remark) = table.remark() { p.soft { (sentence(&remark)) } }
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
    let Explained { identity, verdict, faults, remarks, others, is_leaving, .. } = object;
    let state = match verdict {
        _ if *is_leaving => "leaving",
        Verdict::Ok => "ready",
        Verdict::Failing => "failing",
        Verdict::Differs => "differs",
        Verdict::Unknown => "unknown",
    };
    html! {
        li {
            div.node.object {
                (icon(state))
                span.kind { (identity.kind) }
                strong { (identity.name) (identity.place(home)) }
                @for fault in faults.iter().chain(remarks) { p { (sentence(fault)) } }
                @for other in others { p.soft { (other) } }
            }
        }
    }
}

/// The failures that are not in `ready_message`, as when the operator does not run. Those with the same remedy stand
/// together.
fn failed(failures: &[Failure], ready_message: &str) -> Markup {
    let mut by_remedy: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    // The API server and our own check can find the same fault, in different words.
    let is_said = |failure: &Failure| {
        let is_named =
            failure.object.as_ref().is_some_and(|it| ready_message.contains(&format!("{}: ", it.readable())));
        ready_message.contains(&failure.message) || (is_named && ready_message.contains(failure.remedy()))
    };
    for failure in failures.iter().filter(|failure| !is_said(failure)) {
        by_remedy.entry(failure.remedy()).or_default().push(failure.phrase());
    }
    html! {
        @for (remedy, causes) in by_remedy {
            (callout("failing", &html! {
                @for cause in causes { div { strong { (cause) } } }
                @if !ready_message.contains(remedy) { p.remedy { (sentence(remedy)) } }
            }))
        }
    }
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

#[cfg(test)]
mod tests {
    use nsclass_reconcile::namespace::failure_message;
    use nsclass_shared::{
        identity::{GroupKind, ObjectIdentity},
        reason::Reason,
    };

    use super::*;

    #[test]
    fn c101_a_fault_that_the_binding_has_in_other_words_is_shown_once() {
        let failure = |name: &str, words: &str| {
            let kind = GroupKind { group: String::new(), kind: "ConfigMap".to_owned() };
            Failure::of(&ObjectIdentity::new(&kind, Some("shop"), name), Reason::InvalidManifest, words.to_owned())
        };
        let ready_message = failure_message(&[failure("about", "refused by the API server")]).unwrap();

        let page = failed(&[failure("about", "first fault"), failure("other", "second fault")], &ready_message).0;

        assert!(!page.contains("first fault") && page.contains("ConfigMap other: second fault"), "{page}");
    }
}
