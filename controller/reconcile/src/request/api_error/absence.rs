//! 404: something does not exist. Only one form of this response is about the object itself (class.md C03).

use nsclass_shared::reason::Reason;

use super::{Action, ApiError, Reading};

/// The message for a path that no API serves, and the message for a resource that its API group does not have.
const ROUTER: &str = "404 page not found";
const GROUP: &str = "the server could not find the requested resource";

pub(super) fn rule(reading: Reading<'_>) -> Option<ApiError> {
    if reading.code() != 404 {
        return None;
    }

    let Reading { status, asked } = reading;
    let (name, kind) = reading.named();
    if status.reason != "NotFound" || name.is_empty() {
        // Any other 404 comes from a proxy and proves nothing.
        let kind_gone = status.message == ROUTER || (status.reason == "NotFound" && status.message == GROUP);
        return kind_gone.then_some(ApiError::KindGone);
    }

    if kind == "namespaces" && asked.resource != "namespaces" && asked.object.namespace.as_deref() == Some(name) {
        return Some(ApiError::NamespaceGone);
    }

    match asked.action {
        // An apply gets this only for an object that the manifest refers to. For a RoleBinding whose role is missing,
        // the response has the resource of the binding and the name of the role, which can be equal to that of the
        // binding.
        Action::Create | Action::Update => {
            let message = if kind.ends_with("rolebindings") {
                format!("its role {name} does not exist")
            } else {
                format!("the object refers to something that does not exist: {}", status.message)
            };
            Some(ApiError::failed(Reason::ApplyFailed, &message))
        }
        // It must be the plural, because the response must come from the requested resource.
        Action::Read | Action::Delete | Action::Record => {
            (reading.names_the_object() && kind == asked.resource).then_some(ApiError::NotFound)
        }
    }
}
