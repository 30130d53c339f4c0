//! Failed checks and their remedies.

use std::fmt;

use anyhow::Error;

/// A failed check.
#[derive(Debug)]
pub(crate) struct Failure {
    what: String,
    remedy: String,
}

impl Failure {
    /// Creates the error. Both texts have no full stop at the end.
    pub(crate) fn error(what: impl Into<String>, remedy: impl Into<String>) -> Error {
        Error::new(Self { what: what.into(), remedy: remedy.into() })
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.what)
    }
}

impl std::error::Error for Failure {}

/// The message of an error. For a response of the API server, only the message in it.
pub(crate) fn message_of(error: &Error) -> String {
    nsclass_runtime::sentence(error.as_ref())
}

/// The remedy for an error, with a general one for unexpected errors.
pub(crate) fn remedy_of(error: &Error) -> String {
    if let Some(wrong) = error.downcast_ref::<Failure>() {
        return wrong.remedy.clone();
    }
    match error.downcast_ref::<kube::Error>() {
        Some(kube::Error::Api(status)) if status.code == 403 => {
            "run this with the permissions of a cluster admin, or change the policy or webhook in the message"
                .to_owned()
        }
        Some(kube::Error::Api(status)) if status.code == 409 => {
            "choose another name with --name, or delete the existing object if nobody uses it".to_owned()
        }
        Some(other) => crate::errors::remedy(other).to_owned(),
        None => "check that the API server is available, and run this again".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use anyhow::Context;
    use kube::{api::GetParams, core::Status};

    use super::*;

    #[test]
    fn every_error_has_a_remedy_and_api_errors_keep_their_message() {
        let status = Status::failure("namespaces \"x\" already exists", "AlreadyExists").with_code(409);
        let error = Err::<(), _>(kube::Error::Api(status.boxed())).context("Namespace x").unwrap_err();
        assert_eq!(message_of(&error), "Namespace x: namespaces \"x\" already exists");
        assert!(remedy_of(&error).contains("--name"));
        let wrong = Failure::error("it is not", "make it so");
        assert_eq!((message_of(&wrong), remedy_of(&wrong)), ("it is not".to_owned(), "make it so".to_owned()));
        let unnamed = kube::core::Request::new("/api/v1/namespaces").get("", &GetParams::default()).unwrap_err();
        assert_eq!(remedy_of(&kube::Error::BuildRequest(unnamed).into()), "correct the name");
        assert!(remedy_of(&anyhow::anyhow!("else")).contains("run this again"));
    }
}
