//! Reads the exceptions that a binding records (class.md C77).

use nsclass_shared::{
    api::{
        BindingStatus,
        ExceptionState::{Active, Ending},
    },
    class::render::exception::names,
    identity::ObjectIdentity,
};

/// Whether an entry of the form `KIND/NAME` names this object.
pub(crate) fn names_object(entry: &str, object: &ObjectIdentity) -> bool {
    names(entry, &object.group_kind(), &object.name)
}

/// The recorded exceptions whose objects others may have changed.
pub(crate) fn released(status: Option<&BindingStatus>) -> impl Iterator<Item = &str> + Clone {
    let recorded = status.into_iter().flat_map(|status| &status.exceptions);
    recorded.filter(|exception| matches!(exception.state, Active | Ending)).map(|exception| exception.object.as_str())
}
