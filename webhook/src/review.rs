//! Parses an `AdmissionReview`. The result borrows from the body, and objects are parsed only when they are needed.

use std::borrow::Cow;

use serde::Deserialize;
use serde_json::value::RawValue;

use crate::failure::Failure;

/// The only supported version of reviews.
pub(crate) const API_VERSION: &str = "admission.k8s.io/v1";
/// The kind of a review.
pub(crate) const KIND: &str = "AdmissionReview";

/// The request of a review. The fields have the names of the API.
#[derive(Deserialize, Debug)]
#[serde(rename_all = "camelCase")]
pub struct Request<'a> {
    /// The ID of the request, which the response repeats.
    #[serde(borrow)]
    pub uid: Cow<'a, str>,
    /// The kind of the object, in the version that the webhook is configured for.
    #[serde(borrow)]
    pub kind: Kind<'a>,
    /// The subresource, such as `status`. Empty for the object itself.
    #[serde(borrow, default)]
    pub sub_resource: Cow<'a, str>,
    /// The name of the object. Empty if the API server will generate it.
    #[serde(borrow, default)]
    pub name: Cow<'a, str>,
    /// The namespace of the object. Empty for cluster-scoped objects.
    #[serde(borrow, default)]
    pub namespace: Cow<'a, str>,
    /// The operation.
    pub operation: Operation,
    /// The user.
    #[serde(borrow, default)]
    pub user_info: Option<&'a RawValue>,
    /// The new object. Absent when it is deleted.
    #[serde(borrow, default)]
    pub object: Option<&'a RawValue>,
    /// The existing object. Absent when it is created.
    #[serde(borrow, default)]
    pub old_object: Option<&'a RawValue>,
}

/// A kind.
#[derive(Deserialize, Debug, Clone, PartialEq, Eq)]
pub struct Kind<'a> {
    /// Group. Empty for the core group.
    #[serde(borrow, default)]
    pub group: Cow<'a, str>,
    /// Version.
    #[serde(borrow, default)]
    pub version: Cow<'a, str>,
    /// Kind.
    #[serde(borrow)]
    pub kind: Cow<'a, str>,
}

/// The operation on the object.
#[derive(Deserialize, Debug, Clone, Copy, PartialEq, Eq)]
#[serde(rename_all = "UPPERCASE")]
pub enum Operation {
    /// The object is created.
    Create,
    /// The object is changed.
    Update,
    /// The object is deleted.
    Delete,
    /// A client connects to the object.
    Connect,
}

/// The envelope of a request. `R` is the parsed [`Request`], or its JSON text.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Review<'a, R> {
    #[serde(borrow, default)]
    api_version: Cow<'a, str>,
    #[serde(borrow, default)]
    kind: Cow<'a, str>,
    request: Option<R>,
}

/// Parses a body. Objects are skipped without recursion, so deep nesting is safe.
///
/// # Errors
/// [`Failure::Malformed`] if the body is not a v1 review whose request has a uid.
pub(crate) fn decode(body: &[u8]) -> Result<Request<'_>, Failure> {
    let text = std::str::from_utf8(body).map_err(|_| malformed("the body is not UTF-8".to_owned()))?;
    // Parse everything in one pass. If that fails, the parts are parsed one by one, to report where the error is.
    let request = if let Ok(review) = serde_json::from_str::<Review<'_, Request<'_>>>(text) {
        review.request()?
    } else {
        let review: Review<'_, &RawValue> = serde_json::from_str(text)
            .map_err(|error| malformed(format!("the body is not an admission review: {error}")))?;
        serde_json::from_str(review.request()?.get()).map_err(|error| malformed(format!("request: {error}")))?
    };

    if request.uid.is_empty() {
        return Err(malformed("request.uid: missing or empty".to_owned()));
    }
    request.check()?;
    Ok(request)
}

/// The longest name, in bytes. The API server has no longer names, and the response repeats some names.
const LONGEST_NAME: usize = 1024;
/// The longest `userInfo`, in bytes. Each permission check repeats it.
const LONGEST_USER: usize = 64 * 1024;

impl Request<'_> {
    /// Refuses values that an API server never sends, because any client can connect to the port.
    fn check(&self) -> Result<(), Failure> {
        let names = [
            ("uid", &self.uid),
            ("kind.group", &self.kind.group),
            ("kind.kind", &self.kind.kind),
            ("subResource", &self.sub_resource),
            ("name", &self.name),
            ("namespace", &self.namespace),
        ];
        for (field, name) in names {
            check_length(field, name.len(), LONGEST_NAME)?;
        }

        let user_bytes = self.user_info.map_or(0, |user| user.get().len());
        check_length("userInfo", user_bytes, LONGEST_USER)
    }
}

fn check_length(field: &str, bytes: usize, most: usize) -> Result<(), Failure> {
    if bytes > most {
        return Err(malformed(format!("request.{field}: {bytes} bytes, but at most {most} are allowed")));
    }
    Ok(())
}

impl<R> Review<'_, R> {
    /// Checks the version and kind of the review, and returns its request.
    fn request(self) -> Result<R, Failure> {
        if self.api_version != API_VERSION || self.kind != KIND {
            return Err(malformed(format!("the body is not an {API_VERSION} {KIND}; send that version")));
        }
        self.request.ok_or_else(|| malformed("request: missing".to_owned()))
    }
}

fn malformed(why: String) -> Failure {
    Failure::Malformed(why)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(body: &str) -> String {
        decode(body.as_bytes()).unwrap_err().to_string()
    }

    fn review(request: &str) -> String {
        format!(r#"{{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","request":{request}}}"#)
    }

    #[test]
    fn bad01_an_invalid_review_is_refused_with_an_explanation() {
        insta::assert_snapshot!(refused(""), @"the body is not an admission review: EOF while parsing a value at line 1 column 0");
        insta::assert_snapshot!(refused("[1]"), @"the body is not an admission review: invalid type: integer `1`, expected a string at line 1 column 2");
        insta::assert_snapshot!(refused("{}"), @"the body is not an admission.k8s.io/v1 AdmissionReview; send that version");
        insta::assert_snapshot!(refused(r#"{"apiVersion":"admission.k8s.io/v1beta1","kind":"AdmissionReview","request":{"uid":"u"}}"#), @"the body is not an admission.k8s.io/v1 AdmissionReview; send that version");
        insta::assert_snapshot!(refused(&review("null")), @"request: missing");
        insta::assert_snapshot!(refused(&review(r#"{"kind":{"kind":"A"},"operation":"CREATE"}"#)), @"request: missing field `uid` at line 1 column 42");
        insta::assert_snapshot!(refused(&review(r#"{"uid":"","kind":{"kind":"A"},"operation":"CREATE"}"#)), @"request.uid: missing or empty");
        insta::assert_snapshot!(refused(&review(r#"{"uid":"u","kind":{"kind":"A"},"operation":"LOOK"}"#)), @"request: unknown variant `LOOK`, expected one of `CREATE`, `UPDATE`, `DELETE`, `CONNECT` at line 1 column 49");
        assert!(decode(b"{\"apiVersion\":\"\xff\"}").is_err());
    }

    #[test]
    fn values_that_are_repeated_in_other_messages_are_short() {
        let long = "x".repeat(70_000);
        let with =
            |field: &str| review(&format!(r#"{{"uid":"u","kind":{{"kind":"A"}},"operation":"CREATE",{field}}}"#));
        insta::assert_snapshot!(refused(&with(&format!(r#""namespace":"{long}""#))), @"request.namespace: 70000 bytes, but at most 1024 are allowed");
        insta::assert_snapshot!(refused(&with(&format!(r#""userInfo":{{"groups":["{long}"]}}"#))), @"request.userInfo: 70015 bytes, but at most 65536 are allowed");
        assert!(decode(with(&format!(r#""userInfo":{{"groups":["{}"]}}"#, &long[..60_000])).as_bytes()).is_ok());
    }

    #[test]
    fn a11_strings_and_objects_are_borrowed_from_the_body() {
        let body = review(
            r#"{"uid":"u","kind":{"group":"g","version":"v","kind":"A"},"operation":"UPDATE","object":{"a":[1]},"oldObject":null,"options":{"x":[[]]}}"#,
        );
        let request = decode(body.as_bytes()).unwrap();
        assert!(matches!(request.uid, Cow::Borrowed("u")) && matches!(request.kind.kind, Cow::Borrowed("A")));
        assert_eq!(request.object.unwrap().get(), r#"{"a":[1]}"#);
        assert!(request.old_object.is_none() && request.operation == Operation::Update);
    }

    #[test]
    fn bad03_objects_of_any_depth_are_skipped_without_recursion() {
        for depth in [130, 9_000, 1_000_000] {
            let deep = format!("{}{}", "[".repeat(depth), "]".repeat(depth));
            let inside =
                review(&format!(r#"{{"uid":"u","kind":{{"kind":"A"}},"operation":"CREATE","object":{deep}}}"#));
            assert_eq!(decode(inside.as_bytes()).unwrap().uid, "u");
            let outside =
                review(&format!(r#"{{"uid":"u","kind":{{"kind":"A"}},"operation":"CREATE","options":{deep}}}"#));
            assert_eq!(decode(outside.as_bytes()).unwrap().uid, "u");
            assert!(decode(format!(r#"{{"x":{deep}}}"#).as_bytes()).is_err());
            assert!(decode(deep.as_bytes()).is_err());
        }
    }
}
