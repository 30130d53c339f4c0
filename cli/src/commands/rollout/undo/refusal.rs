//! Why an undo changes nothing, and what the user can do instead.
//!
//! - A **revision** is a stored version of a class and of the classes that it includes.
//! - The **target** is the revision that the undo would have restored.
//! - A revision is **finished** once its rollout has taken the last step.
//! - A revision was **taken back** if an undo or a revert has returned to an older revision.

use nsclass_reconcile::rollout::promote_command;
use nsclass_shared::api::{NamespaceClassRevision, Revision};

use crate::commands::rollout::revision::title;

/// A reason to refuse an undo. `--to-revision` avoids all of them but `NoSuchRevision` and `Forbidden`.
pub(super) enum Refusal<'a> {
    /// `--to-revision` names a revision that is not stored.
    NoSuchRevision,
    /// No revision before the last edit is finished, so there is no target.
    NothingFinished,
    /// The user may not read one of the classes in the target. `answer` is the API server's message.
    Forbidden { answer: &'a str },
    /// The target was taken back, so it may be a mistake. While that rollback is still in progress, `rolling_back_to`
    /// is the older revision that it delivers.
    TakenBack { target: &'a NamespaceClassRevision, rolling_back_to: Option<Revision> },
    /// The undo would bring back an edit that was taken back. That edit is in `revision` of `class`.
    EditTakenBack { target: &'a NamespaceClassRevision, class: &'a str, revision: &'a NamespaceClassRevision },
    /// The last edit was undone already. A repeated command must not take back the edit before it.
    UndoneAlready { target: &'a NamespaceClassRevision },
    /// The undo would give `class` a `revision` that is not finished.
    Unfinished { target: &'a NamespaceClassRevision, class: &'a str, revision: &'a NamespaceClassRevision },
    /// The last edit changed only `fields` that no revision stores, such as `rollout`. So the undo would take back an
    /// earlier edit instead. `difference` says what that would change.
    LastEditHasNoRevision { fields: Vec<&'static str>, target: &'a NamespaceClassRevision, difference: Vec<String> },
    /// The `namespaceSelector` has changed since the target, and an undo cannot restore it. So the old items could
    /// reach namespaces that never had them.
    OtherSelector { target: &'a NamespaceClassRevision, difference: Vec<String> },
    /// Several classes were edited within seconds, perhaps as one change. The undo would take back only the last edit.
    HalfAChange { all: Choice<'a>, last: Choice<'a> },
}

/// A revision to suggest for `--to-revision`, and the classes whose edits an undo to it takes back.
pub(super) struct Choice<'a> {
    pub(super) target: &'a NamespaceClassRevision,
    pub(super) classes: Vec<String>,
}

impl Refusal<'_> {
    /// `name` is the class that the user has named.
    pub(super) fn message(&self, name: &str) -> String {
        let history = format!("nsclass rollout history {name}");
        match self {
            Self::NoSuchRevision => format!("NamespaceClass {name} has no such revision; see {history}"),
            Self::NothingFinished => format!(
                "NamespaceClass {name} has no earlier revision whose rollout has finished, so nothing was changed. \
                 Choose one from {history}, and pass it to --to-revision"
            ),
            Self::Forbidden { answer } => format!("an included class cannot be read, so nothing was changed: {answer}"),
            Self::TakenBack { target, rolling_back_to } => {
                let otherwise = match rolling_back_to {
                    Some(older) => {
                        format!("To finish the rollout that is going, run: {} --full", promote_command(name, *older))
                    }
                    None => format!("To choose another revision, see {history}"),
                };
                format!(
                    "revision {} of NamespaceClass {name} was taken back, so nothing was changed. \
                     To bring it back, add --to-revision {}. {otherwise}",
                    title(target),
                    target.spec.number
                )
            }
            Self::EditTakenBack { target, class, revision } => format!(
                "the undo would restore an edit that was taken back with revision {} of NamespaceClass {class}, \
                 so nothing was changed. To bring it back, add --to-revision {}. \
                 To choose another revision, see {history}",
                title(revision),
                target.spec.number
            ),
            Self::UndoneAlready { target } => format!(
                "the last edit of NamespaceClass {name} was undone already, so nothing was changed. \
                 To go further back, add --to-revision {}.",
                target.spec.number
            ),
            Self::Unfinished { target, class, revision } => format!(
                "NamespaceClass {class} would get revision {}, whose rollout did not finish, so nothing was changed. \
                 Run nsclass rollout undo {class}, or add --to-revision {} to restore it anyway.",
                title(revision),
                target.spec.number
            ),
            Self::LastEditHasNoRevision { fields, target, difference } => format!(
                "the last edit of NamespaceClass {name} changed only {fields}, which no revision stores, so nothing was \
                 changed.\n\
                 To take that edit back, give {fields} the earlier value, in the file of the class or with:\n  \
                 kubectl edit namespaceclass {name}\n\
                 To take back the edit before it instead, add --to-revision {}. That changes:\n{}",
                target.spec.number,
                difference.join("\n"),
                fields = fields.join(" and ")
            ),
            Self::OtherSelector { target, difference } => format!(
                "NamespaceClass {name} had another namespaceSelector with revision {}, and an undo cannot restore that field. \
                 The old items would reach today's namespaces, so nothing was changed.\n\
                 If you do not want that, first give namespaceSelector its earlier value, in the file of the class or with:\n  \
                 kubectl edit namespaceclass {name}\n\
                 Then, or to keep today's selector, add --to-revision {}. That changes:\n{}",
                title(target),
                target.spec.number,
                difference.join("\n")
            ),
            Self::HalfAChange { all, last } => format!(
                "the last edits of NamespaceClass {name} were made in different classes within seconds. \
                 They may be one change, so nothing was changed.\n\
                 To take back the edits of {}, run:\n  nsclass rollout undo {name} --to-revision {}\n\
                 To take back only the edit of {}, run:\n  nsclass rollout undo {name} --to-revision {}",
                all.classes.join(", "),
                all.target.spec.number,
                last.classes.join(", "),
                last.target.spec.number
            ),
        }
    }
}
