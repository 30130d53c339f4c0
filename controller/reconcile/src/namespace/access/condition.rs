//! The words of the condition `AccessRemains`.

use nsclass_shared::{
    api::{LONGEST_MESSAGE, LostElement},
    identity::ObjectIdentity,
    scope::HomeState,
    text::{excerpt, few, shell_word},
};
use serde_json::Value;

use crate::{live::role_binding::role_of, object::Refusal};

/// The most objects in the message, and the most subjects of each.
const MAX_NAMED: usize = 10;

/// The one reason that `Ready` does not have, because such a namespace is ready.
const FORMER_HOME: &str = "FormerHome";

/// Subjects that have a role.
#[derive(Clone, Debug, Default)]
pub(crate) struct Holders {
    subjects: Vec<String>,
    role: String,
}

impl Holders {
    /// Some subjects of a live role binding.
    pub(crate) fn new<'v>(binding: &Value, subjects: impl IntoIterator<Item = &'v Value>) -> Self {
        let readable = |subject: &Value| {
            let [kind, name] = ["kind", "name"].map(|field| subject[field].as_str().unwrap_or_default());
            format!("{kind} {}", excerpt(name))
        };
        Self { subjects: subjects.into_iter().map(readable).collect(), role: role_of(binding).readable() }
    }

    /// Such as `ClusterRole view to Group "devs"`.
    pub(crate) fn phrase(&self) -> Option<String> {
        (!self.subjects.is_empty()).then(|| format!("{} to {}", self.role, few(&self.subjects, MAX_NAMED, ", ")))
    }

    pub(super) fn excess(&self) -> Option<Excess> {
        (!self.subjects.is_empty()).then(|| Excess::Holders(self.clone()))
    }
}

/// What an object gives beyond its class.
pub(super) enum Excess {
    Holders(Holders),
    /// An object in another namespace has these elements, which its keys have lost.
    Elements(Vec<LostElement>),
    Unknown,
}

/// What the condition says about one object.
#[derive(Clone, Debug)]
pub(crate) struct Remaining {
    /// A reason of `Ready`, or [`FORMER_HOME`].
    pub(crate) reason: &'static str,
    fact: String,
    /// The cause, and the remedy if there is one.
    details: String,
}

impl Remaining {
    pub(super) fn new(object: &ObjectIdentity, excess: &Excess, why: &Refusal, can_be_deleted: bool) -> Self {
        let element = |lost: &LostElement| {
            format!("{:.200} in {}", lost.value.to_string(), lost.list.join(".").replace(".[]", "[]"))
        };
        let what = match excess {
            Excess::Holders(holders) => format!(" still gives {}", holders.phrase().unwrap_or_default()),
            Excess::Elements(elements) => {
                format!("{} still has {}", object.place(""), few(elements.iter().map(element), MAX_NAMED, ", "))
            }
            Excess::Unknown => " may still give access that its class does not".to_owned(),
        };
        let mut details = format!("Cause: {}.", why.message);
        if can_be_deleted {
            let place = object.namespace.as_ref().map(|namespace| format!(" -n {namespace}")).unwrap_or_default();
            let kind = object.kind.to_lowercase();
            let name = shell_word(&object.name);
            details = format!(
                "{details} Fix that, or undo the change. To end the access now, also for the subjects that should keep it: \
                 kubectl delete {kind}{place} -- {name}"
            );
        }
        Self { reason: why.reason.as_str(), fact: format!("{}{what}.", object.readable()), details }
    }

    pub(super) fn of_former_home(object: &ObjectIdentity, home: &str, key: &str) -> Self {
        Self {
            reason: FORMER_HOME,
            fact: format!("{} depends on {key}, which the former home {home} has deleted or changed.", object.readable()),
            details: "A namespace without a label under claims.nsclass.io/ does not pass that on. Change the key in this namespace too."
                .to_owned(),
        }
    }

    pub(super) fn of_unserved_home(object: &ObjectIdentity, home: &str, state: HomeState) -> Self {
        let (why, details) = if state == HomeState::Gone {
            ("is gone", "Subjects that read nsclass.io/home are left out. Restore the home, or delete this namespace.")
        } else {
            (
                "is out of scope, or belongs to another instance",
                "Bring the home and this namespace under one instance, or change the keys in this namespace too.",
            )
        };
        let fact = format!("{} does not follow the home {home}, which {why}.", object.readable());
        Self { reason: FORMER_HOME, fact, details: details.to_owned() }
    }
}

/// One line for each object. Where room is short, the later ones lose their details, so that these hide no object.
pub(crate) fn message(all: &[Remaining]) -> String {
    let with_details = |count: usize| {
        let line = |(index, Remaining { fact, details, .. }): (usize, &Remaining)| {
            if index < count { format!("{fact} {details}") } else { fact.clone() }
        };
        few(all.iter().enumerate().map(line), MAX_NAMED, "\n")
    };
    let mut longest_first = (2..=MAX_NAMED).rev().map(with_details);
    longest_first.find(|message| message.len() <= LONGEST_MESSAGE).unwrap_or_else(|| with_details(1))
}
