//! What the records of objects and of fields have in common: how they leave their class.

use nsclass_shared::api::OnDelete;

use super::fate::{Decision, Fate};

/// What decides when and how an object or a field leaves its class.
#[derive(Clone, Debug, Default)]
pub(crate) struct Lifecycle {
    /// Stored as `onDelete` and `from`.
    pub(crate) retention: Retention,
    /// Stored as `going` and `class`.
    pub(crate) removal: Removal,
    /// Whether the class is known not to have it. Not stored.
    pub(crate) is_stale: bool,
    /// Whether the namespace names it as an exception. Not stored.
    pub(crate) is_exception: bool,
    /// Whether it is stale only because of an undo. Not stored.
    pub(crate) is_undone: bool,
    /// What this pass does with it. Not stored.
    pub(crate) decision: Decision,
}

impl Lifecycle {
    /// From the stored fields, which the entries of objects and of fields share.
    pub(crate) fn read(on_delete: Option<OnDelete>, from: &str, going: bool, class: &str) -> Self {
        let named = |class: &str| (!class.is_empty()).then(|| class.to_owned());
        let retention = Retention::new(on_delete, named(from));
        let removal = Removal::new(going, named(class));
        Self { retention, removal, ..Self::default() }
    }

    /// The stored fields `onDelete`, `from`, `going` and `class`, in this order.
    pub(crate) fn write(&self) -> (Option<OnDelete>, String, bool, String) {
        let Self { retention, removal, .. } = self;
        let [from, class] = [retention.class(), removal.class()].map(|class| class.unwrap_or_default().to_owned());
        (retention.rule(), from, removal.has_begun(), class)
    }

    pub(crate) fn fate(&self) -> Fate {
        self.decision.fate()
    }
}

/// Whether something is deleted or stays when it leaves its class, as far as that is recorded.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Retention {
    /// Nothing is recorded. The class that it leaves decides then.
    #[default]
    Open,
    /// No class has a say any more. Usually this is the annotation of its item.
    Fixed(OnDelete),
    /// This class decides, and `rule` is what it said last. It is asked again before a deletion, and can still say
    /// `Orphan`.
    OfClass { class: String, rule: Option<OnDelete> },
}

impl Retention {
    pub(crate) fn new(rule: Option<OnDelete>, class: Option<String>) -> Self {
        match (class, rule) {
            (Some(class), rule) => Self::OfClass { class, rule },
            (None, Some(rule)) => Self::Fixed(rule),
            (None, None) => Self::Open,
        }
    }

    pub(crate) fn rule(&self) -> Option<OnDelete> {
        match self {
            Self::Open => None,
            Self::Fixed(rule) => Some(*rule),
            Self::OfClass { rule, .. } => *rule,
        }
    }

    /// The class that is asked again.
    pub(crate) fn class(&self) -> Option<&str> {
        if let Self::OfClass { class, .. } = self { Some(class) } else { None }
    }

    /// Records `rule`. If it is the first one, `class` is asked again from now on.
    pub(crate) fn record(&mut self, rule: OnDelete, class: Option<&str>) {
        let class = if self.rule().is_none() { class.or(self.class()) } else { self.class() };
        *self = Self::new(Some(rule), class.map(str::to_owned));
    }
}

/// How far a removal has come.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Removal {
    /// There is none, or it has neither waited nor begun.
    #[default]
    None,
    /// It waits for the turn of its namespace, at the pace of this class.
    Waiting(String),
    /// It has begun, so it is finished without a second turn. It has the class with which it waited, if it did.
    Begun(Option<String>),
}

impl Removal {
    fn new(has_begun: bool, class: Option<String>) -> Self {
        if has_begun { Self::Begun(class) } else { class.map_or(Self::None, Self::Waiting) }
    }

    /// The class at whose pace it waits, or has waited.
    pub(crate) fn class(&self) -> Option<&str> {
        match self {
            Self::None => None,
            Self::Waiting(class) => Some(class),
            Self::Begun(class) => class.as_deref(),
        }
    }

    pub(crate) fn has_begun(&self) -> bool {
        matches!(self, Self::Begun(_))
    }

    pub(crate) fn set_begun(&mut self, has_begun: bool) {
        *self = Self::new(has_begun, self.class().map(str::to_owned));
    }
}
