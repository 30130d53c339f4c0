//! Verifies the result of every edit (F32).

use super::{
    refused::{Reason, Refused},
    walk::same,
};
use crate::yaml::{Document, FeatureKind, File, Reader, parse};
use serde_json::Value;

pub(super) fn whole(reason: Reason) -> Refused {
    Refused { path: String::new(), position: None, reason }
}

/// Checks that document `number` of `edited` has the value `wanted`, and that everything else is as in `file`.
pub(super) fn edited(
    file: &File<'_>,
    number: usize,
    edited: &str,
    reader: Reader,
    wanted: &Value,
) -> Result<(), Refused> {
    let mismatch = || whole(Reason::Mismatch);

    // An edit can only change how its neighbours are read. If they are as before, so are the documents beyond them.
    let first = number.saturating_sub(2);
    let near = &file.documents[first..file.documents.len().min(number + 1)];
    let start = if first == 0 { 0 } else { near[0].range.start as usize };
    let end = file.documents.get(number + 1).map_or(file.text.len(), |beyond| beyond.range.start as usize);
    let text_of_near = edited.strip_prefix(&file.text[..start]).and_then(|rest| rest.strip_suffix(&file.text[end..]));

    let result = parse(text_of_near.ok_or_else(mismatch)?.as_bytes()).map_err(|_| mismatch())?;
    if result.documents.len() != near.len() || result.bom != (file.bom && start == 0) {
        return Err(mismatch());
    }
    for (before, after) in near.iter().zip(&result.documents) {
        if before.number != number {
            if file.slice(before.range) != result.slice(after.range) {
                return Err(mismatch());
            }
            continue;
        }
        let says = after.to_value(reader).map_err(|_| mismatch())?;
        // An edit must not add anchors, aliases, tags or directives.
        if after.unknown_layout.is_some()
            || !same(&says, wanted)
            || !same(wanted, &says)
            || shared(after) > shared(before)
        {
            return Err(mismatch());
        }
    }
    Ok(())
}

fn shared(document: &Document<'_>) -> usize {
    let is_shared = |kind: &FeatureKind| {
        matches!(kind, FeatureKind::Anchor(_) | FeatureKind::Alias | FeatureKind::Tag(_) | FeatureKind::Directive)
    };
    document.features().iter().filter(|feature| is_shared(&feature.kind)).count()
}

/// Checks that `rest` is `file` without document `number`.
pub(super) fn removed(file: &File<'_>, number: usize, rest: &str) -> Result<(), Refused> {
    let mismatch = || whole(Reason::Mismatch);
    let result = parse(rest.as_bytes()).map_err(|_| mismatch())?;
    let kept: Vec<_> = file.documents.iter().filter(|document| document.number != number).collect();
    let same = kept.len() == result.documents.len()
        && kept
            .iter()
            .zip(&result.documents)
            .all(|(before, after)| file.slice(before.range) == result.slice(after.range));
    if same && result.bom == file.bom { Ok(()) } else { Err(mismatch()) }
}
