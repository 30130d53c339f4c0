//! What can happen to a recorded object or field. `namespace/record/rules.rs` decides it.

/// What a pass does with something that the binding records.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Fate {
    /// It stays, and so does its record.
    #[default]
    Keep,
    /// The same, until it is the turn of its namespace. The binding says that it waits.
    Wait,
    /// It stays and is no longer managed: it loses our marks and its record.
    Release,
    /// It is deleted, whatever the pace of removals says.
    DeleteNow,
    /// It is deleted. If many such things go together, the pass first asks whether it is the turn of the namespace.
    DeleteInTurn,
}

/// A fate, and the reason for it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Decision {
    pub(crate) fate: Fate,
    pub(crate) reason: &'static str,
    pub(crate) awaited: Option<Awaited>,
}

/// What something that has left its class is kept for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Awaited {
    KnownKinds,
    NewGuardrails,
    NewObject,
}

impl Awaited {
    /// The decision to keep it until then.
    pub(crate) const fn because(self, reason: &'static str) -> Decision {
        Decision { fate: Fate::Keep, reason, awaited: Some(self) }
    }
}

impl Decision {
    /// What happens.
    pub fn fate(self) -> Fate {
        self.fate
    }

    /// Why, in words that follow "because".
    pub fn reason(self) -> &'static str {
        self.reason
    }

    /// Whether it has left its class, and stays only until something else can be applied.
    pub fn is_held_back(self) -> bool {
        self.awaited.is_some()
    }
}

impl Fate {
    pub(crate) const fn because(self, reason: &'static str) -> Decision {
        Decision { fate: self, reason, awaited: None }
    }

    /// Whether the pass takes it out of the binding.
    pub fn leaves(self) -> bool {
        matches!(self, Self::Release | Self::DeleteNow | Self::DeleteInTurn)
    }
}
