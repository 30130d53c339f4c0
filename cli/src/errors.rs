//! Describes the error that ends a command (class.md C85).

use nsclass_runtime::sentence;

use crate::connection;

/// The error. For a failed request, also the server, the user and the remedy.
pub(crate) fn describe(error: &anyhow::Error) -> String {
    let what = sentence(&**error);
    let Some((request, cluster)) = error.downcast_ref::<kube::Error>().zip(connection::found()) else { return what };
    let config = &cluster.config;
    let server = config.cluster_url.to_string();
    let context = if cluster.context.is_empty() { String::new() } else { format!(" (context {})", cluster.context) };
    // The URL of a proxy can have a password.
    let proxy = config.proxy_url.as_ref().and_then(|url| url.host()).map(|host| format!(", through the proxy {host}"));
    let other = config.auth_info.impersonate.as_ref().map(|user| format!(", acting as {user}"));
    let source = if cluster.context.is_empty() { String::new() } else { format!(" in {}", cluster.source) };
    format!(
        "{what}\n  Server: {}{context}{}\n  User:   {}{source}{}\n  Remedy: {}.",
        server.trim_end_matches('/'),
        proxy.unwrap_or_default(),
        cluster.user,
        other.unwrap_or_default(),
        remedy(request)
    )
}

/// What to do about a failed request.
pub(crate) fn remedy(error: &kube::Error) -> &'static str {
    const LOG_IN: &str = "log in again, or choose other credentials with --context";
    match error {
        kube::Error::Api(status) => match status.code {
            401 => LOG_IN,
            403 => "ask a cluster admin for the permission in the message, or choose another user with --context",
            404 if status.details.as_ref().is_some_and(|details| !details.name.is_empty()) => {
                "check the name, and that this is the right cluster"
            }
            404 => {
                "check that this is the right cluster, and run nsclass check to see whether the operator is installed"
            }
            409 => "another client has written the object; look at it, and run this again",
            429 | 500.. => "run this again later; if it keeps failing, check the API server and run nsclass check",
            _ => "correct what the message names",
        },
        kube::Error::BuildRequest(_) => "correct the name",
        kube::Error::Service(cause) if cause.is::<kube::client::AuthError>() => LOG_IN,
        _ => "check that the API server is available, and that its address, its certificate and the proxy are right",
    }
}
