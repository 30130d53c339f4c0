//! Removes Rust's debug output from errors (class.md C55).

use std::borrow::Cow;

/// kube appends the whole response to the text of an API error. These are the beginning and the possible ends of that.
const START: &str = " (Status { status: ";
const ENDS: [&str; 2] = [", details: None })", " }) })"];

/// The text without these responses.
pub(crate) fn without_debug(text: &str) -> Cow<'_, str> {
    let mut plain = String::new();
    let mut rest = text;
    while let Some((before, response)) = rest.split_once(START) {
        let Some(end) = ENDS.iter().filter_map(|end| Some(response.find(end)? + end.len())).min() else { break };
        plain.push_str(before);
        rest = &response[end..];
    }
    if rest.len() == text.len() { Cow::Borrowed(text) } else { Cow::Owned(plain + rest) }
}

#[cfg(all(test, feature = "runtime"))]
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
