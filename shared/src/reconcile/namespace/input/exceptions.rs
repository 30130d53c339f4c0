//! Objects that a class does not manage in one namespace (class.md C77).
//!
//! An exception is taken out of the rendering before the pass begins, so it is neither applied nor repaired.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use jiff::Timestamp;

use crate::{
    api::{Adoption, BindingStatus},
    class::exception::{entries, names, unreadable_ends},
    identity::{GroupKind, ObjectIdentity},
    names::HOME_LABEL,
    reconcile::namespace::{
        ClassState, Rendering,
        record::exceptions::{names_object, released},
    },
};

/// The exceptions of a namespace at one time.
#[derive(Clone, Debug, Default)]
pub struct Exceptions {
    /// Those that are not over, each with its end if it has one. Each has the form `KIND/NAME` or `KIND.GROUP/NAME`.
    pub(crate) entries: BTreeMap<String, Option<Timestamp>>,
    /// Those whose time is over.
    pub(crate) over: BTreeSet<String>,
    /// A sentence for each whose time cannot be read.
    pub(crate) unreadable: Vec<String>,
    /// Whether a claim has created the namespace. Its exceptions are then ignored.
    pub(crate) is_claimed: bool,
    /// The name of the namespace. An exception does not reach into another namespace, whose own binding decides who may
    /// unlock an object there.
    namespace: String,
}

impl Exceptions {
    /// Reads them from the metadata of a namespace.
    pub fn of(labels: &BTreeMap<String, String>, annotations: &BTreeMap<String, String>, now: Timestamp) -> Self {
        let is_claimed = labels.contains_key(HOME_LABEL);
        let (over, open): (Vec<_>, Vec<_>) = entries(annotations).into_iter().partition(|(_, end)| end.has_passed(now));
        Self {
            entries: open.into_iter().map(|(entry, end)| (entry.to_owned(), end.time())).collect(),
            over: over.into_iter().map(|(entry, _)| entry.to_owned()).collect(),
            unreadable: if is_claimed { Vec::new() } else { unreadable_ends(annotations) },
            is_claimed,
            namespace: String::new(),
        }
    }

    /// The names of their objects, whatever the kind.
    pub fn names(&self) -> BTreeSet<&str> {
        self.entries.keys().filter_map(|entry| Some(entry.split_once('/')?.1)).collect()
    }

    /// When the next one ends.
    pub(crate) fn next_end(&self) -> Option<Timestamp> {
        self.entries.values().flatten().min().copied()
    }

    /// Whether this object is an exception.
    pub fn covers(&self, kind: &GroupKind, name: &str) -> bool {
        !self.is_claimed && self.entries.keys().any(|entry| names(entry, kind, name))
    }

    /// The same for an object that can be in another namespace.
    pub fn covers_object(&self, object: &ObjectIdentity) -> bool {
        !self.entries.is_empty()
            && object.elsewhere(&self.namespace).is_none()
            && self.covers(&object.group_kind(), &object.name)
    }

    /// Names their namespace, for [`Self::covers_object`].
    #[must_use]
    pub fn in_namespace(self, namespace: &str) -> Self {
        Self { namespace: namespace.to_owned(), ..self }
    }

    /// What the namespace should have, without these exceptions. `status` is that of its binding.
    pub(super) fn taken_out_of(&self, mut class: ClassState, status: Option<&BindingStatus>) -> ClassState {
        let mut released = released(status).peekable();
        let has_exceptions = !self.entries.is_empty() || released.peek().is_some();

        if let ClassState::Accepted(_, rendering) = &mut class
            && has_exceptions
        {
            let Rendering { desired, waiting, left_out, account, excepted, excepted_hashes, .. } =
                Arc::make_mut(rendering);
            let covered = desired.iter().filter(|object| self.covers_object(&object.identity));
            excepted_hashes.extend(covered.map(|object| (object.identity.clone(), object.hash.clone())));

            // Returns whether the object stays in the rendering. If not, it is recorded in `excepted`.
            let mut keep_or_record = |kind: GroupKind, name: &str| {
                let is_excepted = self.covers(&kind, name);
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
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::names::EXCEPT_ANNOTATION;

    #[test]
    fn c77_an_exception_names_kind_and_name_and_has_no_effect_in_a_claimed_namespace() {
        let policy = GroupKind { group: "networking.k8s.io".into(), kind: "NetworkPolicy".into() };
        let covers = |labels: &BTreeMap<String, String>, text: &str| {
            Exceptions::of(labels, &[(EXCEPT_ANNOTATION.to_owned(), text.to_owned())].into(), Timestamp::UNIX_EPOCH)
                .covers(&policy, "a.b")
        };
        for text in ["NetworkPolicy/a.b", "Role/x,\n networkpolicy/a.b ,", "NetworkPolicy.networking.k8s.io/a.b"] {
            assert!(covers(&BTreeMap::new(), text), "{text}");
            assert!(!covers(&[(HOME_LABEL.to_owned(), "web".to_owned())].into(), text), "{text}");
        }
        for text in
            ["", "a.b", "NetworkPolicy", "NetworkPolicy/*", "NetworkPolicy/A.b", "NetworkPolicy.example.com/a.b"]
        {
            assert!(!covers(&BTreeMap::new(), text), "{text}");
        }
    }
}
