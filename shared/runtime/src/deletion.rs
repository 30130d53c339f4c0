//! The options of every deletion that the controller, the writer or `nsclass` sends.
//!
//! Between a read and a deletion, a user can create another object with the same name. So a deletion names the UID that
//! was read (class.md C40). A test of the repository keeps other code from making its own options.

use kube::api::{DeleteParams, ObjectMeta, Preconditions};

/// Deletes only the object with this UID. Its dependents are deleted afterwards.
pub fn with_uid(uid: &str) -> DeleteParams {
    guarded(uid, None)
}

/// Deletes only the version of the object that was read.
pub fn if_unchanged(read: &ObjectMeta) -> DeleteParams {
    guarded(read.uid.as_deref().unwrap_or_default(), Some(read.resource_version.clone().unwrap_or_default()))
}

/// Deletes whatever has the name. Only for objects that we make and name for ourselves, such as revisions.
pub fn of_own_object() -> DeleteParams {
    DeleteParams::default()
}

fn guarded(uid: &str, resource_version: Option<String>) -> DeleteParams {
    DeleteParams::background().preconditions(Preconditions { uid: Some(uid.to_owned()), resource_version })
}
