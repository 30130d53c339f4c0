//! Finds the revision that an undo takes from a namespace, and what it has given there (class.md C47).
//!
//! In doubt there is none, and removals keep their pace.

use nsclass_shared::{
    api::{FieldId, Host},
    class::parse::CompiledClass,
    config::Settings,
};

use super::version::{History, Version};
use crate::{
    catalog::Catalog,
    namespace::input::{
        situation::edit::Undone,
        target::{Lookups, Target},
    },
    rollout::undo::UndoMark,
};

/// The revision that the namespace has, if only undos lead from there to the one that is `due`.
pub(super) fn revision<E>(
    catalog: &dyn Catalog,
    history: &History<'_, E>,
    settings: &Settings,
    target: Target<'_>,
    due: &Version,
) -> Result<Option<Version>, E> {
    let Version::Whole(facts, class) = due else { return Ok(None) };
    let binding_status = target.status_for(class.name());
    let Some(old_revision) = binding_status.and_then(|status| status.undone_revision.or(status.revision)) else {
        return Ok(None);
    };

    // Without a mark, no revision is read.
    let mark = |part: &String| UndoMark::of(&*catalog.get(part)?);
    if facts.revision == Some(old_revision) || class.specs.keys().all(|part| mark(part).is_none()) {
        return Ok(None);
    }
    let Some(stored_class) = history(class.name(), old_revision)? else { return Ok(None) };
    let Ok((old_facts, old_class)) = stored_class.usable(&settings.guarded) else { return Ok(None) };

    // A class that only one of the revisions has came or went with an edit of `includes`, and that edit is checked
    // here.
    let is_undo = class.specs.iter().all(|(part, to)| {
        old_class
            .specs
            .get(part)
            .is_none_or(|from| from == to || mark(part).is_some_and(|mark| mark.covers(*from, *to)))
    });
    Ok(is_undo.then_some(Version::Whole(old_facts, old_class)))
}

/// What the namespace would keep without the undo. Today's keys count, because what a changed key removes is no part of
/// the undo.
pub(super) fn contents(
    undone: &Version,
    target: Target<'_>,
    lookups: &Lookups<'_>,
    settings: &Settings,
) -> Option<Undone> {
    let metadata = undone.class().map(CompiledClass::namespace_metadata)?;
    let keys = [("labels", &metadata.labels), ("annotations", &metadata.annotations)].into_iter();
    let keys = keys.flat_map(|(field, map)| map.keys().map(move |key| FieldId::new(Host::Namespace, field, key)));
    let objects = undone.rendered(target, lookups, settings).objects.into_iter().filter_map(|object| object.identity);
    Some(Undone { revision: undone.revision()?, objects: objects.collect(), keys: keys.collect() })
}
