//! The message of a commit (folders.md F57, F59).

use super::prepare::Prepared;
use crate::{
    change::batch::{Batch, Work},
    spec::message::{Contents, MessageTemplate, default_message},
};

/// The maximum number of overwritten edits to list in a message.
const MAX_LISTED: usize = 20;

/// Builds the commit message. `overwritten` lists manual edits, as `path#document object`, that the live objects
/// replace.
pub(crate) fn message(
    template: Option<&MessageTemplate>,
    batch: &Batch,
    prepared: &Prepared,
    overwritten: &[String],
) -> String {
    let contents = match (&batch.work, prepared.written.as_slice()) {
        (Work::Resync(_), written) => Contents::Resync(written.len()),
        (Work::Changes(_), [one]) => Contents::One { operation: one.operation, object: one.object.clone() },
        (Work::Changes(_), written) => Contents::Several(written.len().max(1)),
    };
    let (target, author) = (batch.target.to_string(), batch.author.to_string());
    let mut message = match template {
        Some(template) => template.render(&contents, &target, &author),
        None => default_message(&contents, &target, &author),
    };
    if !overwritten.is_empty() {
        message += "\n\nThe live object replaces these manual edits:\n";
        let named = overwritten.iter().take(MAX_LISTED);
        message.extend(named.map(|one| format!("- {}\n", one.replace(char::is_control, " "))));
        let more = overwritten.len().saturating_sub(MAX_LISTED);
        message.extend((more > 0).then(|| format!("- and {more} more\n")));
    }
    message
}
