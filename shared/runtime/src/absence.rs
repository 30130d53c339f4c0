//! Reads an object that may not exist.
//!
//! kube's own method for this takes every 404 for a missing object, also the error page of a proxy and the answer for a
//! kind that is not served. Callers act on an absence, so here only the API server's reason `NotFound` counts. A test of
//! the repository keeps the product from using kube's method.

use std::fmt::Debug;

use kube::{Api, api::PartialObjectMeta, core::response::reason};
use serde::de::DeserializeOwned;

/// Reads that return `None` only if the API server says that the object does not exist.
pub trait GetIfExists<K> {
    /// Reads the object.
    fn get_if_exists(&self, name: &str) -> impl Future<Output = kube::Result<Option<K>>>;

    /// Reads only its metadata.
    fn get_metadata_if_exists(&self, name: &str) -> impl Future<Output = kube::Result<Option<PartialObjectMeta<K>>>>;
}

impl<K: Clone + Debug + DeserializeOwned> GetIfExists<K> for Api<K> {
    async fn get_if_exists(&self, name: &str) -> kube::Result<Option<K>> {
        unless_absent(self.get(name).await)
    }

    async fn get_metadata_if_exists(&self, name: &str) -> kube::Result<Option<PartialObjectMeta<K>>> {
        unless_absent(self.get_metadata(name).await)
    }
}

fn unless_absent<T>(answer: kube::Result<T>) -> kube::Result<Option<T>> {
    match answer {
        Err(kube::Error::Api(status)) if status.reason == reason::NOT_FOUND => Ok(None),
        answer => answer.map(Some),
    }
}

#[cfg(test)]
mod tests {
    use kube::core::Status;

    use super::*;

    #[test]
    fn c03_only_the_reason_not_found_is_an_absence() {
        let read = |reason: &str| {
            let status = Status::failure("not found", reason).with_code(404);
            unless_absent::<()>(Err(kube::Error::Api(status.boxed())))
        };

        assert_eq!(read("NotFound").unwrap(), None);
        // kube gives this reason to an answer that is no `Status`, such as the error page of a proxy.
        assert!(read("Failed to parse error data").is_err());
    }
}
