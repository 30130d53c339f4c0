//! Errors as sentences. The errors of kube print Rust structures, and repeat their causes.

use std::error::Error;

/// An error with its causes.
pub fn sentence(error: &(dyn Error + 'static)) -> String {
    let mut parts: Vec<String> = Vec::new();
    for cause in std::iter::successors(Some(error), |error| (*error).source()) {
        let text = match cause.downcast_ref() {
            Some(kube::Error::Api(status)) => {
                // A proxy can answer with a whole page, or with nothing.
                let is_sentence = !status.message.is_empty() && !status.message.starts_with('<');
                parts.push(if is_sentence { status.message.clone() } else { format!("HTTP status {}", status.code) });
                break;
            }
            Some(kube::Error::Service(_) | kube::Error::HyperError(_)) => continue,
            _ if cause.is::<hyper_util::client::legacy::Error>() && cause.source().is_some() => continue,
            _ => crate::text::without_debug(&cause.to_string()).into_owned(),
        };
        if !parts.last().is_some_and(|last| last.contains(&text)) {
            parts.push(text);
        }
    }
    parts.join(": ")
}
