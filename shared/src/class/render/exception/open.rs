//! The exceptions that the annotations of a namespace give at one time (class.md C77).

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use super::{End, entries, entries_of_mistyped_keys, names, unreadable_ends};
use crate::{
    identity::{GroupKind, ObjectIdentity},
    names::HOME_LABEL,
};

/// The exceptions of a namespace at one time.
#[derive(Clone, Debug, Default)]
pub struct Exceptions {
    /// Those that are not over, each with its end if it has one. Each has the form `KIND/NAME` or `KIND.GROUP/NAME`.
    pub entries: BTreeMap<String, Option<Timestamp>>,
    /// Those of the `entries` that the annotations now have only in a mistyped form. The reconcile adds them.
    pub mistyped: BTreeSet<String>,
    /// The entries of an annotation whose key is mistyped, unless they are over. They keep an exception, but begin none.
    pub under_mistyped_keys: BTreeMap<String, Option<Timestamp>>,
    /// Those of the `entries` that are meant to end, also if their time cannot be read.
    pub temporary: BTreeSet<String>,
    /// Those whose time is over.
    pub over: BTreeSet<String>,
    /// A sentence for each whose time cannot be read.
    pub unreadable: Vec<String>,
    /// Whether a claim has created the namespace. Its exceptions are then ignored.
    pub is_claimed: bool,
    /// The name of the namespace. An exception does not reach into another namespace, whose own binding decides who may
    /// unlock an object there.
    namespace: String,
}

impl Exceptions {
    /// Reads them from the metadata of a namespace.
    pub fn of(labels: &BTreeMap<String, String>, annotations: &BTreeMap<String, String>, now: Timestamp) -> Self {
        let is_claimed = labels.contains_key(HOME_LABEL);
        let (over, open): (Vec<_>, Vec<_>) = entries(annotations).into_iter().partition(|(_, end)| end.has_passed(now));
        let temporary = open.iter().filter(|(_, end)| *end != End::Never);
        Self {
            temporary: temporary.map(|(entry, _)| (*entry).to_owned()).collect(),
            entries: open.into_iter().map(|(entry, end)| (entry.to_owned(), end.time())).collect(),
            over: over.into_iter().map(|(entry, _)| entry.to_owned()).collect(),
            unreadable: if is_claimed { Vec::new() } else { unreadable_ends(annotations) },
            mistyped: BTreeSet::new(),
            under_mistyped_keys: entries_of_mistyped_keys(annotations)
                .filter(|(_, end)| !end.has_passed(now))
                .map(|(entry, end)| (entry.to_owned(), end.time()))
                .collect(),
            is_claimed,
            namespace: String::new(),
        }
    }

    /// The names of their objects, whatever the kind.
    pub fn names(&self) -> BTreeSet<&str> {
        self.entries.keys().filter_map(|entry| Some(entry.split_once('/')?.1)).collect()
    }

    /// When the next one ends.
    pub fn next_end(&self) -> Option<Timestamp> {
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
