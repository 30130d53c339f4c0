//! Errors as sentences. The errors of kube print Rust structures, and repeat their causes.

use std::error::Error;

use nsclass_shared::text::without_debug;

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
            _ => without_debug(&cause.to_string()).into_owned(),
        };
        if !parts.last().is_some_and(|last| last.contains(&text)) {
            parts.push(text);
        }
    }
    parts.join(": ")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn c55_the_errors_of_kube_lose_their_debug_output() {
        let causes = json!({ "name": "a", "causes": [{ "reason": "x", "message": "y", "field": "z" }] });
        for details in [json!(null), causes] {
            let status = json!({ "status": "Failure", "code": 403, "metadata": {}, "message": "no \"a\"", "reason": "Forbidden", "details": details });
            let error = kube::Error::Api(serde_json::from_value(status).unwrap());
            let text = format!("first: {error}; second: {error}.");
            assert_eq!(
                without_debug(&text),
                "first: ApiError: no \"a\": Forbidden; second: ApiError: no \"a\": Forbidden."
            );
        }
        assert_eq!(without_debug("a (Status { status: of a user"), "a (Status { status: of a user");
    }
}
