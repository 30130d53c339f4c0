//! What the webhook and the commands refuse, warn of or skip (admission.md A06, A19; class.md C124, C132).

/// Who reviews a class.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reviewer {
    /// The admission webhook.
    Webhook,
    /// `nsclass render`, which refuses only what it cannot render.
    Render,
    /// `nsclass validate`, which also fails for a warning, unless that is a note.
    Validate,
    /// `nsclass plan`. What it refuses is `blocked`, and a warning is a note there.
    Plan,
}

/// The sorts of findings. Each is a row of the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Check {
    /// The controller does not accept the class. The plan ends with these errors before it reviews anything.
    Accepted,
    /// A guardrail reads a key that tenants can set.
    GuardrailKeys,
    /// An item can be applied, but does not do what its author wants.
    Item,
    /// What may well be right: a warning about the whole class, a kind that is not served yet, or a note.
    Advice,
    /// A field does not fit the schema of its kind.
    Fields,
    /// The API server refuses such a field in every namespace, also of a custom kind.
    Refusals,
    /// A wrong value in a guardrail, a grant or a label of Pod Security.
    Values,
    /// The defaults of inputs give a wrong label of Pod Security.
    DefaultLevels,
    /// A namespace can get no element of a list, and the item then fails.
    OptionalLists,
    /// A `count/` key of a quota nearly spells a resource.
    Counts,
}

/// What a reviewer does with a sort of findings. What it does not refuse is a warning.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Treatment {
    Skip,
    Warn,
    /// It refuses an error that an edit certainly brings in. A class that is created can come from a backup.
    IfEdited,
    /// It refuses a new error.
    IfNew,
    /// It refuses every error.
    Refuse,
    /// It refuses a new error, and a new warning that is no note.
    Block,
}

#[allow(clippy::match_same_arms, reason = "one row for each check")]
pub(super) fn treatment(reviewer: Reviewer, check: Check) -> Treatment {
    use Treatment::{Block, IfEdited, IfNew, Refuse, Skip, Warn};

    #[rustfmt::skip]
    let row = match check {
        //                      Webhook   Render  Validate  Plan
        Check::Accepted      => [IfNew,    Refuse, Refuse,   Skip],
        Check::GuardrailKeys => [IfNew,    Refuse, Refuse,   Block],
        Check::Item          => [Warn,     Warn,   Warn,     Block],
        Check::Advice        => [Warn,     Warn,   Warn,     Skip],
        Check::Fields        => [IfEdited, Warn,   Warn,     Warn],
        Check::Refusals      => [Skip,     Skip,   Skip,     Block],
        Check::Values        => [Warn,     Warn,   Refuse,   Block],
        Check::DefaultLevels => [Skip,     Skip,   Refuse,   Block],
        Check::OptionalLists => [Skip,     Warn,   Warn,     Block],
        Check::Counts        => [Skip,     Warn,   Refuse,   Block],
    };
    row[reviewer as usize]
}
