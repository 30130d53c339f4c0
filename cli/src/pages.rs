//! Lists objects in pages, and handles objects that do not exist.

use anyhow::Result;
use kube::api::{ListParams, ObjectList};

/// The number of objects in a page.
const PAGE: u32 = 500;
/// Up to so many objects are read one by one, because a list can have thousands of others.
pub(crate) const FEW: usize = 4;

/// Lists all objects. The list is empty if the API server does not serve the kind.
pub(crate) async fn all<K: Clone>(list: impl AsyncFn(ListParams) -> kube::Result<ObjectList<K>>) -> Result<Vec<K>> {
    Ok(ignore_not_found(served(list).await)?.unwrap_or_default())
}

/// Lists all objects of a kind that must be served.
pub(crate) async fn served<K: Clone>(
    list: impl AsyncFn(ListParams) -> kube::Result<ObjectList<K>>,
) -> kube::Result<Vec<K>> {
    let mut all = Vec::new();
    let mut next = None::<String>;
    loop {
        let mut params = ListParams::default().limit(PAGE);
        if let Some(token) = &next {
            params = params.continue_token(token);
        }
        let page = list(params).await?;
        next = page.metadata.continue_.filter(|token| !token.is_empty());
        all.extend(page.items);
        if next.is_none() {
            return Ok(all);
        }
    }
}

/// The response, or `None` if the object or its kind does not exist.
pub(crate) fn ignore_not_found<T>(answer: kube::Result<T>) -> Result<Option<T>> {
    match answer {
        Ok(answer) => Ok(Some(answer)),
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(None),
        Err(error) => Err(error.into()),
    }
}

/// Whether the user lacks the right for a request.
pub(crate) fn is_forbidden(error: &kube::Error) -> bool {
    matches!(error, kube::Error::Api(status) if status.code == 403)
}
