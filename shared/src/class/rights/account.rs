//! The user and the groups with which the API server authorizes a request.

use k8s_openapi::api::authorization::v1::SubjectAccessReviewSpec;

/// The groups that the API server adds to a user or a `ServiceAccount`.
pub fn implied_groups(user: &str) -> Vec<String> {
    let mut groups = Vec::from_iter((user != "system:anonymous").then(|| "system:authenticated".to_owned()));
    if let Some((namespace, _)) = user.strip_prefix("system:serviceaccount:").and_then(|rest| rest.split_once(':')) {
        groups.extend(["system:serviceaccounts".to_owned(), format!("system:serviceaccounts:{namespace}")]);
    }
    groups
}

/// A review for a `ServiceAccount`, still without its question.
pub fn account_review(namespace: &str, name: &str) -> SubjectAccessReviewSpec {
    let user = format!("system:serviceaccount:{namespace}:{name}");
    SubjectAccessReviewSpec { groups: Some(implied_groups(&user)), user: Some(user), ..Default::default() }
}
