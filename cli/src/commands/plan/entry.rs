//! What a check of the plan returns. The verdict, the exit code and the notes come from the list of all entries.

use clap::ValueEnum;

use crate::guardrails::object::Topic;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub(crate) enum FailOn {
    /// An object cannot be applied, a class can reach it before its new exception does, the operator would undo the
    /// apply of its manifest, or a team is deleted that a namespace still names
    Blocked,
    /// An object or a namespace is deleted, also if only a wrong order does that or if it is held back for now, --check
    /// finds that an object is deleted and created again, a namespace loses its Pod Security level, a subject loses a
    /// role that it gets back later, or an edit of a class takes the last subject from a role binding or empties a
    /// repeated list
    Removals,
    /// A quota or a LimitRange would refuse the next pod of a workload, a new or lower limit is reached by what is in
    /// use, or a pod violates a new Pod Security level, which needs --check
    Workloads,
    /// Pods lose DNS, a connection is cut that a network policy expects, or a selector of a policy is left without a
    /// namespace
    Network,
    /// An existing namespace loses allowed traffic, a role, a permission, a limit, the isolation of pods or a level of
    /// Pod Security, or isolated pods are opened to everybody; also if that lasts only for a while. Or an exception or an own key keeps access
    /// that the change takes away, or an override loses its item
    Losses,
}

impl FailOn {
    /// The checks that depend on the objects of a topic.
    pub(crate) fn of(topic: Topic) -> &'static [Self] {
        match topic {
            Topic::Access => &[Self::Losses],
            Topic::Limits => &[Self::Workloads, Self::Losses],
            Topic::Traffic => &[Self::Network, Self::Losses],
        }
    }
}

/// One thing that the plan has to say.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    pub(crate) kind: Kind,
    /// The values of `--fail-on` that it concerns.
    pub(crate) checks: Vec<FailOn>,
    /// A sentence for people.
    pub(crate) words: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// Its checks fail.
    Found(Found),
    /// The plan could not look at something.
    NotChecked(Gap),
    /// The plan takes something to be true, and a pass depends on it (class.md C142). This has the words after
    /// "Passed, if".
    Assumed(String),
    Note,
}

/// What was found. The verdict names what comes first here.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Found {
    BlockedItem,
    /// Access that an exception or an own key keeps, or an override that loses its item.
    KeptAccess,
    /// Traffic that a policy expects is cut.
    Cut,
    /// The same from files. They never show the whole network, so this outranks what is not checked of it.
    CutInFiles,
    /// Other traffic is certainly lost.
    LostTraffic,
    /// Isolated pods gain everybody as a peer.
    Opening,
    /// A namespace is deleted with all its content.
    DeletedNamespace,
    Other,
    /// Traffic may be lost.
    PossibleLoss,
}

/// How something that was not checked is shown, and whether its checks can pass.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Gap {
    Plain,
    /// It is too common to be a note.
    Quiet,
    /// It is about objects that the plan leaves out. The verdict says "Not compared".
    LeftOut,
    /// The same, but its checks can still pass.
    Tolerated,
}

impl Entry {
    pub(crate) fn found(found: Found, checks: &[FailOn], words: String) -> Self {
        Self { kind: Kind::Found(found), checks: checks.to_vec(), words }
    }

    pub(crate) fn not_checked(checks: &[FailOn], words: String) -> Self {
        Self::gap(Gap::Plain, checks, words)
    }

    pub(crate) fn gap(gap: Gap, checks: &[FailOn], words: String) -> Self {
        Self { kind: Kind::NotChecked(gap), checks: checks.to_vec(), words }
    }

    /// `clause` has the words after "Passed, if".
    pub(crate) fn assumed(checks: &[FailOn], clause: impl Into<String>, words: String) -> Self {
        Self { kind: Kind::Assumed(clause.into()), checks: checks.to_vec(), words }
    }

    pub(crate) fn note(words: String) -> Self {
        Self { kind: Kind::Note, checks: Vec::new(), words }
    }

    /// Whether it is about objects that the plan leaves out.
    pub(crate) fn is_left_out(&self) -> bool {
        matches!(self.kind, Kind::NotChecked(Gap::LeftOut | Gap::Tolerated))
    }

    /// The sentence, as it stands by itself.
    pub(crate) fn line(&self) -> String {
        match self.kind {
            Kind::Found(Found::Opening) => format!("opening: {}", self.words),
            _ if self.is_left_out() => format!("not compared: {}", self.words),
            _ => self.words.clone(),
        }
    }
}

pub(crate) fn notes(texts: impl IntoIterator<Item = String>) -> impl Iterator<Item = Entry> {
    texts.into_iter().map(Entry::note)
}
