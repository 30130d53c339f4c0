//! What a leader says on its Lease while the API server keeps refusing one of its watches (scope.md S45).

use std::fmt;

use k8s_openapi::api::coordination::v1::Lease;
use kube::ResourceExt;
use serde::{Deserialize, Serialize};

use crate::names::REFUSED_WATCH_ANNOTATION;

/// The value of [`REFUSED_WATCH_ANNOTATION`], as JSON.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefusedWatch {
    holder: String,
    resource: String,
    code: u16,
}

impl RefusedWatch {
    /// The API server answers the requests of `holder` for `resource` with this status code.
    pub fn new(holder: &str, resource: &str, code: u16) -> Self {
        Self { holder: holder.to_owned(), resource: resource.to_owned(), code }
    }

    /// What the holder of this Lease has said. The annotation of an earlier holder does not count.
    pub fn of(lease: &Lease) -> Option<Self> {
        let said: Self = serde_json::from_str(lease.annotations().get(REFUSED_WATCH_ANNOTATION)?).ok()?;
        (lease.spec.as_ref()?.holder_identity.as_ref() == Some(&said.holder)).then_some(said)
    }
}

impl fmt::Display for RefusedWatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { holder, resource, code } = self;
        let cause = if *code == 401 { "its token is not accepted" } else { "it lacks the permission" };
        write!(f, "{holder} holds the Lease, but cannot watch {resource}, because {cause} ({code})")
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn s45_the_annotation_counts_only_while_its_author_holds_the_lease() {
        let said = |holder: Option<&str>| {
            let annotations =
                json!({ REFUSED_WATCH_ANNOTATION: r#"{"holder":"a","resource":"namespaces","code":403}"# });
            let lease = json!({ "metadata": { "annotations": annotations }, "spec": { "holderIdentity": holder } });
            RefusedWatch::of(&serde_json::from_value(lease).unwrap()).map(|refused| refused.to_string())
        };
        let expected = "a holds the Lease, but cannot watch namespaces, because it lacks the permission (403)";
        assert_eq!([said(Some("a")), said(Some("b")), said(None)], [Some(expected.to_owned()), None, None]);
    }
}
