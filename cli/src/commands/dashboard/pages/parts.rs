//! What several pages show.

use jiff::{SignedDuration, Timestamp};
use maud::{Markup, PreEscaped, html};
use nsclass_shared::{reason::Reason, text::before_remedy};

use super::{
    super::{
        advice::Advice,
        cluster::{Namespace, State},
        summary::Counts,
    },
    View,
};

/// The shape of a state, for people who cannot tell the colours apart.
fn shape(state: &str) -> &'static str {
    match state {
        "ready" => r#"<path d="M4.5 8.5l2.4 2.4 4.6-5"/>"#,
        "failing" => r#"<path d="M8 4.2v4.4M8 11.2v.3"/>"#,
        "leaving" => r#"<path d="M4.5 8h7M8.7 5.2L11.5 8l-2.8 2.8"/>"#,
        "out-of-scope" | "differs" => r#"<path d="M5 8h6"/>"#,
        "unknown" | "stale" => r#"<path d="M6 6.2a2 2 0 1 1 2 2v.6M8 11.4v.2"/>"#,
        _ => r#"<path d="M8 4.6V8l2.2 1.6"/>"#,
    }
}

/// The icon of a state.
pub(super) fn icon(state: &str) -> Markup {
    // The shapes are constants, so they need no escaping.
    html! {
        svg.icon.(state) viewBox="0 0 16 16" aria-hidden="true" {
            circle cx="8" cy="8" r="7" {}
            (PreEscaped(shape(state)))
        }
    }
}

/// Icon and word of a state.
pub(super) fn badge(view: &View<'_>, state: State) -> Markup {
    let word = view.word(state);
    html! { span.badge.(word) { (icon(word)) (capital(word)) } }
}

/// How many namespaces have each state, as a bar.
pub(super) fn bar(view: &View<'_>, counts: Counts) -> Markup {
    let widths = State::ALL.map(|state| width(counts.get(state), counts.total()));
    let all = widths.iter().sum::<f64>().max(1.0);
    let mut end = 0.0;
    let parts = State::ALL.iter().zip(widths).filter(|(_, width)| *width > 0.0).map(|(state, width)| {
        let start = end;
        end += 100.0 * width / all;
        (view.word(*state), format!("{start:.2}"), format!("{:.2}", end - start))
    });
    let label = State::ALL.iter().filter(|state| counts.get(**state) > 0);
    let label: Vec<String> =
        label.map(|state| format!("{} {}", number(counts.get(*state)), view.word(*state))).collect();
    html! {
        svg.bar viewBox="0 0 100 1" preserveAspectRatio="none" role="img" aria-label=(label.join(", ")) {
            @for (state, start, width) in parts { rect.(state) x=(start) width=(width) height="1" {} }
        }
    }
}

/// A percentage. Even one of 10,000 is visible.
#[expect(clippy::cast_precision_loss, reason = "the width of a bar")]
fn width(count: usize, total: usize) -> f64 {
    if count == 0 { 0.0 } else { (100.0 * count as f64 / total as f64).max(2.0) }
}

/// A box with something to notice.
pub(super) fn callout(state: &str, content: &Markup) -> Markup {
    html! { section.callout.(state) { (icon(state)) div { (content) } } }
}

/// What to do, with the command to copy.
pub(super) fn remedy(advice: &Advice) -> Markup {
    html! {
        p.remedy { (sentence(advice.remedy)) }
        @for command in &advice.commands { (self::command(command)) }
    }
}

/// A command with a button that copies it.
pub(super) fn command(text: &str) -> Markup {
    let text = with_flags(text, &crate::connection::this_cluster());
    html! {
        div.command {
            code { (text) }
            button type="button" data-copy=(text) { span { "Copy" } span { "Copied" } }
        }
    }
}

/// The command with these flags in each part of its pipe. They stand before a document that it reads.
fn with_flags(command: &str, flags: &[String]) -> String {
    let (pipe, document) = command.split_at(command.find(" <<").unwrap_or(command.len()));
    let flags = flags.iter().map(|flag| format!(" {}", crate::escape::shell(flag))).collect::<Vec<_>>().concat();
    pipe.replace(" | kubectl ", &format!("{flags} | kubectl ")) + &flags + document
}

/// A row for a namespace, with what is wrong there.
pub(super) fn row(view: &View<'_>, namespace: &Namespace) -> Markup {
    row_with(view, namespace, problem(namespace))
}

/// The same for a list with several classes.
pub(super) fn row_with_class(view: &View<'_>, namespace: &Namespace) -> Markup {
    linked_row(view, namespace, &html! { span.soft { (problem(namespace)) } span.kind { (namespace.class) } })
}

fn problem(namespace: &Namespace) -> &str {
    if namespace.state == State::Ready { "" } else { without_remedy(&namespace.message, &namespace.summary.reason) }
}

pub(super) fn row_with(view: &View<'_>, namespace: &Namespace, text: &str) -> Markup {
    linked_row(view, namespace, &html! { span.soft { (text) } })
}

fn linked_row(view: &View<'_>, namespace: &Namespace, details: &Markup) -> Markup {
    let name = &namespace.summary.namespace;
    html! {
        li {
            a.row data-row href=(view.namespace(name)) {
                (icon(view.word(namespace.state)))
                strong title=(name) { (name) }
                (details)
                @if let Some(removal) = namespace.removal { (time(view, removal)) }
            }
        }
    }
}

/// The message of a binding or of an event up to the remedy of its reason, which is shown once for many.
pub(super) fn without_remedy<'a>(message: &'a str, reason: &str) -> &'a str {
    Reason::named(reason).map_or(message, |reason| before_remedy(message, reason.remedy_in(message)))
}

/// A text that begins with a small letter, as a sentence.
pub(super) fn sentence(text: &str) -> String {
    format!("{}{}", capital(text), if text.ends_with(['.', '?']) { "" } else { "." })
}

/// With a capital letter at the beginning.
pub(super) fn capital(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().map(|first| first.to_uppercase().chain(letters).collect()).unwrap_or_default()
}

/// A number with separators: `12,345`.
pub(super) fn number(number: usize) -> String {
    let digits = number.to_string();
    let groups: Vec<&str> =
        digits.as_bytes().rchunks(3).rev().filter_map(|group| std::str::from_utf8(group).ok()).collect();
    groups.join(",")
}

/// `1 namespace`, `12,345 namespaces`.
pub(super) fn count(count: usize, one: &str) -> String {
    format!("{} {one}{}", number(count), if count == 1 { "" } else { "s" })
}

/// A time, as its distance from now.
pub(super) fn time(view: &View<'_>, time: Timestamp) -> Markup {
    let distance = time.duration_since(view.now);
    let text =
        if distance.is_negative() { format!("{} ago", span(distance)) } else { format!("in {}", span(distance)) };
    html! { time datetime=(time) title=(time) { (text) } }
}

/// A duration in its largest unit, rounded.
fn span(distance: SignedDuration) -> String {
    match distance.unsigned_abs().as_secs() {
        // A page is updated only every few seconds.
        seconds @ ..50 => format!("{} s", seconds / 10 * 10 + 10),
        seconds @ ..3_570 => format!("{} min", (seconds + 30) / 60),
        seconds @ ..84_600 => format!("{} h", (seconds + 1_800) / 3_600),
        seconds => count(usize::try_from((seconds + 43_200) / 86_400).unwrap_or(usize::MAX), "day"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c101_the_flags_of_a_command_stand_before_its_document() {
        let flags = ["--context=a b".to_owned()];
        assert_eq!(with_flags("nsclass check", &flags), "nsclass check '--context=a b'");
        assert_eq!(
            with_flags("nsclass a | kubectl b", &flags),
            "nsclass a '--context=a b' | kubectl b '--context=a b'"
        );
        assert_eq!(with_flags("kubectl apply <<'END'\nEND", &flags), "kubectl apply '--context=a b' <<'END'\nEND");
    }

    #[test]
    fn numbers_and_durations_are_readable() {
        assert_eq!([number(0), number(999), number(1_000), number(12_345_678)], ["0", "999", "1,000", "12,345,678"]);
        let spans = [5, -49, 50, 7_199, -90_000, 200_000].map(|seconds| span(SignedDuration::from_secs(seconds)));
        assert_eq!(spans, ["10 s", "50 s", "1 min", "2 h", "1 day", "2 days"]);
        assert_eq!(sentence("nothing to do"), "Nothing to do.");
    }
}
