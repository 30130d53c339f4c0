//! Objects that a class does not manage in one namespace (class.md C77).
//!
//! An exception is taken out of the rendering before the pass begins, so it is neither applied nor repaired.

use std::sync::Arc;

use nsclass_shared::{
    api::{Adoption, BindingStatus},
    class::exception::Exceptions,
    identity::GroupKind,
};

use crate::{
    inventory::exceptions::{names_object, released},
    namespace::input::observed::{ClassState, Rendering},
};

/// What the namespace should have, without its exceptions. `status` is that of its binding.
pub(super) fn without_exceptions(
    exceptions: &Exceptions,
    mut class: ClassState,
    status: Option<&BindingStatus>,
) -> ClassState {
    let mut released = released(status).peekable();
    let has_exceptions = !exceptions.entries.is_empty() || released.peek().is_some();

    if let ClassState::Accepted(_, rendering) = &mut class
        && has_exceptions
    {
        let Rendering { desired, waiting, left_out, account, excepted, excepted_hashes, .. } = Arc::make_mut(rendering);
        let covered = desired.iter().filter(|object| exceptions.covers_object(&object.identity));
        excepted_hashes.extend(covered.map(|object| (object.identity.clone(), object.hash.clone())));

        // Returns whether the object stays in the rendering. If not, it is recorded in `excepted`.
        let mut keep_or_record = |kind: GroupKind, name: &str| {
            let is_excepted = exceptions.covers(&kind, name);
            if is_excepted {
                excepted.push((kind, name.to_owned()));
            }
            !is_excepted
        };

        desired.retain(|object| {
            object.is_elsewhere() || keep_or_record(object.identity.group_kind(), &object.identity.name)
        });
        account.take_if(|object| !keep_or_record(object.identity.group_kind(), &object.identity.name));

        let inventory = status.into_iter().flat_map(|status| &status.inventory);
        let elsewhere = inventory.filter(|entry| entry.elsewhere);
        for items in [waiting, left_out] {
            items.retain(|item| {
                elsewhere.clone().any(|entry| item.is_named(&entry.identity()))
                    || item.name.as_ref().is_none_or(|name| keep_or_record(item.kind.clone(), name))
            });
        }

        if let Some(account) = account
            && released.any(|entry| names_object(entry, &account.identity))
        {
            account.settings.adoption = Adoption::Adopt;
        }
    }
    class
}
